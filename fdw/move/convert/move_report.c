/*
 * move_report.c
 *		Notices and warnings after a move, about the table's size and behavior that differs from before.
 */
#include "table_move.h"
#include "fdw/read/plan/plan.h"

#include "catalog/partition.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define BYTES_PER_MB		(1024 * 1024)

/* Local size from which a move reports the sizes.  HBase tells them only in whole megabytes. */
#define LARGE_TABLE_BYTES	(8 * BYTES_PER_MB)

/* Adds to the current ereport the hint on how to give a key column the collation "C". */
static int
errhint_collate_c(const HtableTableMove *move, const HtableColumn *column)
{
	if (htable_table_options(move->relid)->added_parent != NULL)
		return errhint("If byte order is acceptable, remove the parent, and declare the column COLLATE \"C\".");
	if (get_rel_relispartition(move->relid))
		return errhint("If byte order is acceptable, declare the column COLLATE \"C\" in the partitioned table.");
	return errhint("If byte order is acceptable, run: ALTER TABLE %s ALTER %s TYPE %s COLLATE \"C\";",
				   move->qualified, quote_identifier(column->name),
				   format_type_with_typemod(column->typid, column->typmod));
}

static void
warn_if_key_sorts_differently(const HtableTableMove *move, const HtableColumn *column)
{
	bool		by_type = column->codec->key_order == HTABLE_KEY_OPAQUE || column->codec->equality_only;

	if (!by_type && (!OidIsValid(column->collation) || htable_collation_is_bytewise(column->collation)))
		return;
	ereport(WARNING,
			(errmsg("HBase does not sort key column \"%s\" of table \"%s\" as its %s does",
					column->name, move->relname, by_type ? "type" : "collation"),
			 errdetail("Ranges, ORDER BY and pagination on this column cannot use the row key."),
			 by_type ? 0 : errhint_collate_c(move, column)));
}

/*
 * PostgreSQL cannot rebuild the unique index of a table with foreign partitions.  The type of a partition key could not
 * be changed before the move either.
 */
static void
warn_if_key_cannot_widen(const HtableTableMove *move, const HtableColumn *column)
{
	List	   *in_parent = NIL;
	bool		loses_widening;

	if (get_rel_relispartition(move->relid) && htable_table_options(move->relid)->added_parent == NULL)
		in_parent = htable_move_run_sql(move, "SELECT attnum = ANY (partattrs) FROM pg_inherits "
										"JOIN pg_partitioned_table ON partrelid = inhparent "
										"JOIN pg_attribute ON attrelid = inhparent AND attname = %s "
										"WHERE inhrelid = $1 AND (attnum = ANY (partattrs) OR "
										"EXISTS (SELECT FROM pg_index WHERE indrelid = inhparent "
										"AND indisunique AND attnum = ANY (indkey)))",
										quote_literal_cstr(get_attname(move->relid, column->attnum, false)));
	if (in_parent != NIL)
		loses_widening = strcmp(linitial(in_parent), "f") == 0;
	else
		loses_widening = !column->codec->is_wide;
	if (loses_widening && htable_move_key_may_run_out(move, column->attnum))
		ereport(WARNING,
				(errmsg("key column \"%s\" of table \"%s\" can no longer become a bigint", column->name, move->relname),
				 errdetail("If it runs out of values, the table must be moved back, which locks it."),
				 move->packs || in_parent != NIL ? errhint("Change its type before the move.") :
				 errhint("Change its type before the move, or use the server option move_layout 'packed'.")));
}

static void
report_columns_with_own_cells(const HtableTableMove *move, const HtableMapping *mapping)
{
	List	   *attnums = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->kind == HTABLE_COLUMN_CELL &&
			mapping->columns[i]->element == 0)
			attnums = lappend_int(attnums, i + 1);
	}
	if (attnums != NIL)
		ereport(NOTICE,
				(errmsg("these columns of table \"%s\" keep their own cells: %s", move->relname,
						htable_move_column_names(move->relid, attnums)),
				 errdetail("They are mostly NULL, or have or are meant for large values.")));
}

static void
report_upserts_through_parent(const HtableTableMove *move)
{
	List	   *parents = htable_move_run_sql(move, "SELECT indrelid::regclass FROM pg_inherits "
											  "JOIN pg_index ON indrelid = inhparent "
											  "WHERE inhrelid = $1 AND indisunique");

	if (list_length(parents) > 1 ||
		(parents != NIL && htable_describe_unique_row_key(get_partition_parent(move->relid, true), true) == NULL))
		ereport(WARNING,
				(errmsg("ON CONFLICT can no longer name a constraint of table %s", (char *) linitial(parents)),
				 errdetail("With a foreign partition, no local partition may have a second unique index."),
				 errhint("Use ON CONFLICT DO NOTHING, or insert into the partition itself.")));
	else if (parents != NIL)
		ereport(NOTICE,
				(errmsg("table %s keeps its key, which psql now shows as invalid", (char *) linitial(parents))));
}

void
htable_move_report_behavior_changes(const HtableTableMove *move)
{
	const HtableMapping *mapping = htable_mapping_make(move->relid);

	if (move->packs)
		report_columns_with_own_cells(move, mapping);
	for (int i = 0; i < mapping->nkeys; i++)
	{
		warn_if_key_sorts_differently(move, mapping->keys[i].column);
		warn_if_key_cannot_widen(move, mapping->keys[i].column);
	}
	foreach_int(column, htable_move_stored_columns(move->relid))
		htable_warn_of_object_references(move->relid, column);
	report_upserts_through_parent(move);
	htable_move_report_foreign_keys(move, mapping);
}

static char *
pretty_size(int64 bytes)
{
	return TextDatumGetCString(DirectFunctionCall1(pg_size_pretty, Int64GetDatum(bytes)));
}

int64
htable_move_megabytes_in_hbase(Oid relid, HtableConnection *connection, int64 local_bytes)
{
	const HtableMapping *mapping = htable_mapping_make(relid);
	int64		megabytes;

	if (!htable_migrate_notices_enabled() || local_bytes < LARGE_TABLE_BYTES)
		return -1;
	megabytes = htable_table_megabytes(connection, mapping->table_name);
	if (megabytes < 0)
		return -1;
	foreach_ptr(const HtableIndexDefinition, index, mapping->own_indexes)
	{
		int64		size = htable_table_megabytes(connection, htable_index_table_name(mapping->table_name, index));

		if (size < 0)
			return -1;
		megabytes += size;
	}
	return megabytes;
}

void
htable_move_report_size(const HtableTableMove *move, HtableConnection *connection, int64 local_bytes, int64 megabytes)
{
	const char *further_options = move->packs ? "" : "s move_layout 'packed' and";
	bool		could_be_smaller;

	if (megabytes < 0)
		return;
	could_be_smaller = megabytes * BYTES_PER_MB > local_bytes &&
		(!move->packs || htable_session_options(connection)->compression == NULL);
	ereport(NOTICE,
			(errmsg("table \"%s\" took %s in PostgreSQL, and takes about %s in HBase", move->relname,
					pretty_size(local_bytes), pretty_size(Max(megabytes, 1) * BYTES_PER_MB)),
			 errdetail("Both sizes include indexes, but no replicas."),
			 could_be_smaller ? errhint("With the server option%s compression 'GZ', a move gives a far smaller table.",
										further_options) : 0));
}
