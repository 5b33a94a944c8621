/*
 * check.c
 *		htable_check_table(): does what HBase has fit what a foreign table declares?
 *
 * Rows are decoded as scans do it, but whatever is bad is counted instead of
 * raised, whichever column it is in and whatever on_bad_value and on_bad_key
 * say.  A row whose key is bad is decoded once more without it, for the sake of
 * its other columns.
 */
#include "audit.h"

#include "access/relation.h"
#include "catalog/pg_class.h"
#include "executor/tuptable.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#define CHECK_COLUMNS	6

/* Regions that are read for a sample, each from its beginning. */
#define CHECK_REGIONS	100

/* Bytes after which a sample is large enough, whatever rows were asked for. */
#define CHECK_BYTES		(64.0 * 1024 * 1024)

/* At least so many rows are searched for undeclared cells, one of which an absent column may mean. */
#define SIMILAR_ROWS	1000

/* Names are similar if they differ in at most one of so many characters. */
#define SIMILAR_RATIO	4

/* Length at which the list of undeclared cells ends, since qualifiers may be data. */
#define UNDECLARED_BYTES	1000

PG_FUNCTION_INFO_V1(htable_check_table);

typedef struct CheckedColumn
{
	int64		good;
	int64		absent;
	int64		bad;
	bool		bad_here;		/* in the row of SQL at hand */
	char	   *reason;			/* of the first bad one; NULL: there is none */
	Datum		key;			/* ... and its row key */
	int			distance;		/* If `reason` names a similar cell, how much it differs. */
} CheckedColumn;

typedef struct Check
{
	HtableUnplanned *table;
	HtableAudit *audit;
	TupleTableSlot *slot;
	CheckedColumn *columns;		/* [attnum - 1] */
	int			sample_rows;	/* 0: all */
	double		bytes;
	bool		is_owner;		/* the role has the privileges of the table's owner */
	StringInfoData undeclared;	/* quoted names of the cells that no column shows */
	uint64		partly_shown_rows;	/* Rows that have such cells, and others. */
	uint64		hidden_rows;	/* Rows that have no cell in a declared family. */
	MemoryContext context;		/* of what is kept */
} Check;

/* ---- rows ---- */

/* The decoder's: something does not decode. */
static void
note_bad(void *arg, const HtableColumn *column, const HtableBadValue *bad)
{
	Check	   *check = arg;
	/* A wrong salt belongs to no column, and counts for the first part. */
	CheckedColumn *checked = &check->columns[(column != NULL ? column : check->table->mapping->keys[0].column)->attnum - 1];
	MemoryContext caller;
	rc_bytes	key = check->table->decoder->row->key;

	checked->bad_here = true;
	if (checked->reason != NULL)
		return;
	caller = MemoryContextSwitchTo(check->context);
	checked->reason = bad == NULL ? pstrdup("a qualifier or value is no text") :
		psprintf("%s: %s", unpack_sql_state(bad->sqlerrcode), bad->message);
	checked->key = htable_bytes_datum(key);
	MemoryContextSwitchTo(caller);
}

static void
count(CheckedColumn *checked, bool absent)
{
	if (checked->bad_here)
		checked->bad++;
	else if (absent)
		checked->absent++;
	else
		checked->good++;
	checked->bad_here = false;
}

/* Decodes the row's rows of SQL, with the columns of the key or without; false: the key is bad. */
static bool
check_slots(Check *check, const rc_row *row, bool with_key)
{
	HtableDecoder *decoder = check->table->decoder;
	int64		bad_keys = decoder->bad_keys;

	decoder->want_key = with_key && decoder->mapping->nkeys > 0;
	htable_decoder_load(decoder, row);
	while (htable_decoder_next(decoder, check->slot))
	{
		Bitmapset  *unknown = NULL;

		for (int i = 0; i < decoder->mapping->natts; i++)
		{
			const HtableColumn *column = decoder->mapping->columns[i];
			bool		is_decoded = column != NULL && (with_key || column->kind != HTABLE_COLUMN_KEY);

			if (column != NULL && (!is_decoded || check->columns[i].bad_here))
				unknown = bms_add_member(unknown, i + 1);
			if (is_decoded)
				count(&check->columns[i], check->slot->tts_isnull[i]);
		}
		htable_audit_row(check->audit, row, check->slot, unknown);
	}
	return decoder->bad_keys == bad_keys;
}

static bool
check_row(void *arg, size_t range, const rc_row *row)
{
	Check	   *check = arg;
	const HtableMapping *mapping = check->table->mapping;
	MemoryContext caller = MemoryContextSwitchTo(check->table->row_context);

	if (!check_slots(check, row, true))
	{
		/* the part that is at fault; the others are not known */
		for (int i = 0; i < mapping->nkeys; i++)
		{
			CheckedColumn *part = &check->columns[mapping->keys[i].column->attnum - 1];

			if (part->bad_here)
				count(part, false);
		}
		check_slots(check, row, false);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(check->table->row_context);
	check->bytes += htable_probe_bytes(row);
	return check->sample_rows == 0 || check->bytes <= CHECK_BYTES;
}

/* ---- undeclared cells, and columns that are always absent ---- */

static bool
is_always_absent(const Check *check, int i)
{
	const HtableColumn *column = check->table->mapping->columns[i];

	return column != NULL && (column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP) && column->element == 0 &&
		check->columns[i].good + check->columns[i].bad == 0;
}

/* Returns the letters and digits of a qualifier in lower case, up to Hive's "#". */
static char *
folded(rc_bytes name)
{
	char	   *out = palloc0(NAMEDATALEN);

	for (size_t i = 0, n = 0; i < name.len && n < NAMEDATALEN - 1 && name.data[i] != '#'; i++)
	{
		if (!IS_HIGHBIT_SET(name.data[i]) && isalnum(name.data[i]))
			out[n++] = pg_ascii_tolower(name.data[i]);
	}
	return out;
}

/* Returns the edit distance of the qualifiers, or -1 if they are not similar. */
static int
distance_of(const HtableColumn *column, const rc_cell *cell)
{
	const char *declared = folded(column->qualifier);
	const char *stored = folded(cell->qualifier);
	int			len = strlen(declared);
	int			distance;

	if (len == 0)
		return -1;
	if (column->kind == HTABLE_COLUMN_MAP)
		return strncmp(declared, stored, len) == 0 ? 0 : -1;
	distance = varstr_levenshtein(declared, len, stored, strlen(stored), 1, 1, 1, true);
	return distance <= len / SIMILAR_RATIO ? distance : -1;
}

static void
note_if_similar(Check *check, int i, const rc_row *row, const char *name, const rc_cell *cell)
{
	CheckedColumn *checked = &check->columns[i];
	int			distance = distance_of(check->table->mapping->columns[i], cell);
	MemoryContext caller = MemoryContextSwitchTo(check->context);

	if (distance >= 0 && (checked->reason == NULL || distance < checked->distance))
	{
		checked->distance = distance;
		checked->key = htable_bytes_datum(row->key);
		checked->reason = psprintf("always absent, but rows have the cell %s: check the option \"column\"", name);
	}
	MemoryContextSwitchTo(caller);
}

/* Notes a cell that is not that of a plain column.  Returns whether no other kind of column shows it either. */
static bool
note_undeclared(Check *check, const rc_row *row, const rc_cell *cell)
{
	const HtableMapping *mapping = check->table->mapping;
	MemoryContext caller = MemoryContextSwitchTo(check->table->row_context);
	char	   *name = psprintf("\"%s:%s\"", htable_show_bytes((const char *) cell->family.data, cell->family.len),
								htable_show_bytes((const char *) cell->qualifier.data, cell->qualifier.len));
	bool		is_used = mapping->options->shape == HTABLE_SHAPE_CELLS ?
		htable_mapping_reads_family(mapping, cell->family) : htable_cell_is_marker(mapping, cell);

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->kind == HTABLE_COLUMN_MAP &&
			rc_bytes_equal(cell->family, mapping->columns[i]->family))
			is_used |= htable_map_has(mapping->columns[i], cell->qualifier);
		if (is_always_absent(check, i))
			note_if_similar(check, i, row, name, cell);
	}
	if (!is_used && check->undeclared.len < UNDECLARED_BYTES && strstr(check->undeclared.data, name) == NULL)
		appendStringInfo(&check->undeclared, " %s", name);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(check->table->row_context);
	return !is_used;
}

/* Notes the elements of a declared cell that no column shows, and returns whether there are any. */
static bool
note_undeclared_elements(Check *check, const rc_cell *cell)
{
	const HtableMapping *mapping = check->table->mapping;
	Bitmapset  *declared = NULL;
	rc_phoenix_row packed;
	bool		found = false;

	if (!mapping->is_packed || !rc_phoenix_row_open(&packed, cell->value))
		return false;
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && rc_bytes_equal(mapping->columns[i]->qualifier, cell->qualifier) &&
			rc_bytes_equal(mapping->columns[i]->family, cell->family))
			declared = bms_add_member(declared, mapping->columns[i]->element);
	}
	for (int i = 1; i <= rc_phoenix_row_last(&packed) && !bms_is_member(0, declared); i++)
	{
		char		name[32];

		if (bms_is_member(i, declared) || rc_phoenix_row_get(&packed, i, &(bool) {0}).data == NULL)
			continue;
		found = true;
		snprintf(name, sizeof(name), "(element %d)", i);
		if (check->undeclared.len < UNDECLARED_BYTES && strstr(check->undeclared.data, name) == NULL)
			appendStringInfo(&check->undeclared, " %s", name);
	}
	bms_free(declared);
	return found;
}

static bool
find_undeclared(void *arg, size_t range, const rc_row *row)
{
	Check	   *check = arg;
	bool		has_undeclared = false;
	bool		is_shown = false;

	for (size_t c = 0; c < row->ncells; c++)
	{
		CHECK_FOR_INTERRUPTS();
		if (htable_cell_is_declared(check->table->mapping, &row->cells[c]))
			has_undeclared |= note_undeclared_elements(check, &row->cells[c]);
		/* The families "L#..." hold Phoenix's local indexes. */
		else if (row->cells[c].family.len < 2 || memcmp(row->cells[c].family.data, "L#", 2) != 0)
			has_undeclared |= note_undeclared(check, row, &row->cells[c]);
		is_shown = is_shown || htable_mapping_reads_family(check->table->mapping, row->cells[c].family);
	}
	check->partly_shown_rows += has_undeclared && is_shown;
	check->hidden_rows += has_undeclared && !is_shown;
	htable_progress_add(1);
	check->bytes += htable_probe_bytes(row);
	return check->sample_rows == 0 || check->bytes <= CHECK_BYTES;
}

/* Reads the rows again, with the values of packed cells only, and fills check->undeclared. */
static void
search_undeclared_cells(Check *check, bool in_all_families)
{
	rc_read    *read = &check->table->read;
	const HtableMapping *mapping = check->table->mapping;
	List	   *packed = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && htable_column_is_packed(mapping->columns[i]) &&
			!htable_column_repeats_cell(mapping->columns[i]))
			packed = lappend(packed, &mapping->columns[i]->qualifier);
	}
	read->references &= packed == NIL;
	htable_columnset_select_families(read, htable_declared_families(mapping));
	if (in_all_families)
		read->ncolumns = 0;
	read->max_versions = 1;
	read->store_limit = 2 * MaxHeapAttributeNumber; /* An undeclared family may be too wide for a response. */
	read->limit = check->sample_rows == 0 ? 0 : Max(read->limit, (SIMILAR_ROWS - 1) / read->nranges + 1);
	if (mapping->options->can->filters)
		read->filter = packed == NIL ? htable_fetch_no_values_filter(check->table->connection) :
			htable_value_stripping_filter(packed, htable_session_host(check->table->connection));
	check->bytes = 0;
	initStringInfo(&check->undeclared);
	htable_probe_table(check->table, find_undeclared, check);
	if (check->undeclared.len >= UNDECLARED_BYTES)
		appendStringInfoString(&check->undeclared, " ...");
}

void
htable_warn_of_undeclared_cells(Oid relid)
{
	HtableMapping *mapping = htable_mapping_make(relid);
	Check		check = {.columns = palloc0_array(CheckedColumn, mapping->natts)};

	/* No column is to be compared with similar names. */
	for (int i = 0; i < mapping->natts; i++)
		check.columns[i].good = 1;
	htable_progress_begin("searching for undeclared cells");
	check.table = htable_unplanned_open(htable_unplanned_decoder(mapping, NIL), GetUserId(), "move back",
										HTABLE_SKIP_RETENTION_CHECK);
	check.table->read.references = mapping->options->can->has_servers;
	search_undeclared_cells(&check, mapping->options->can->has_servers);
	if (check.undeclared.len > 0)
		ereport(WARNING,
				(errmsg("HBase table \"%s\" has cells that are not copied to \"%s\"",
						mapping->table_name, mapping->relname),
				 errdetail("Rows copied in part: " UINT64_FORMAT ". Rows not copied: " UINT64_FORMAT ". Cells:%s",
						   check.partly_shown_rows, check.hidden_rows, check.undeclared.data),
				 errhint("Before you drop the HBase table, copy these cells through another foreign table.")));
	htable_unplanned_close(check.table);
}

/*
 * A table may declare a subset on purpose, so undeclared cells get a notice, and no row of the result.  Only its owner
 * gets it, since qualifiers may be data.  The second read has all families, since the family may be the mistake.  But a
 * snapshot may have families that cannot be read, so there that needs an absent column.
 */
static void
report_undeclared_cells(Check *check)
{
	const HtableMapping *mapping = check->table->mapping;
	bool		any_absent = false;

	for (int i = 0; i < mapping->natts; i++)
		any_absent |= is_always_absent(check, i);
	if (!any_absent && !check->is_owner)
		return;
	search_undeclared_cells(check, any_absent || mapping->options->can->has_servers);
	if (check->is_owner && check->undeclared.len > 0)
		ereport(NOTICE,
				(errmsg("rows have cells that no column of foreign table \"%s\" shows", mapping->relname),
				 errdetail("Cells:%s", check->undeclared.data)));
	for (int i = 0; i < mapping->natts && mapping->nkeys == 0; i++)
	{
		if (is_always_absent(check, i) && check->columns[i].absent > 0 && check->columns[i].reason == NULL)
			check->columns[i].reason = pstrdup("always absent: if it is the row key, set the option \"column\" to \":key\"");
	}
}

/* ---- the table ---- */

/* Restricts the read to regions at equal distances, and to the rows of the sample. */
static void
choose_ranges(const Check *check)
{
	HtableUnplanned *table = check->table;
	HtableRangeSet *keys = htable_ranges_prefix(table->mapping->key_prefix);
	HtableRangeSet *regions = htable_pieces_make(table->connection, table->mapping, keys, 0, 1);
	rc_range   *ranges = htable_fetch_ranges(regions);
	int			n = regions->nranges;

	if (check->sample_rows > 0)
		n = Min(Min(n, CHECK_REGIONS), check->sample_rows);
	for (int i = 0; i < n; i++)
		ranges[i] = ranges[(int64) i * regions->nranges / n];
	table->read.ranges = ranges;
	table->read.nranges = n;
	table->read.limit = (check->sample_rows + n - 1) / n;
}

static void
suggest_endpoint(HtableConnection *connection, const HtableMapping *mapping)
{
	rc_bytes	key = htable_bytes_view("", 1);
	const char *table_name = htable_host_text(mapping->table_name);

	if (mapping->options->write_mode != HTABLE_WRITE_THROUGH && mapping->options->updatable &&
		htable_endpoint_is_missing(connection, mapping->table_name, (rc_bytes) {0}) &&
		htable_servers_can(connection, mapping->table_name, RC_CAN_BATCH_CONDITIONS, &key, 1)[0])
		ereport(NOTICE,
				(errmsg("COMMIT writes the rows of HBase table \"%s\" one by one", table_name),
				 errdetail("With HBase's MultiRowMutationEndpoint it writes those of a region atomically, and faster."),
				 errhint("Run SELECT htable_set_endpoint(%s, %s, 'multirow'). If HBase checks permissions, see that function's warnings.",
						 quote_literal_cstr(htable_session_server_name(connection)),
						 quote_literal_cstr(table_name))));
}

static void
read_rows(Check *check)
{
	HtableUnplanned *table = check->table;

	choose_ranges(check);
	if (table->mapping->options->can->has_servers)
	{
		htable_releases_report(table->connection, table->mapping->table_name, table->read.ranges, table->read.nranges);
		suggest_endpoint(table->connection, table->mapping);
	}
	if (table->decoder->as_of.time_to == PG_INT64_MAX)
		htable_audit_add_indexes(check->audit, table->connection, GetUserId(), true);
	htable_probe_table(table, check_row, check);
	htable_audit_flush(check->audit);
	report_undeclared_cells(check);
}

static void
put_result(ReturnSetInfo *result, const char *name, const CheckedColumn *counts)
{
	bool		nulls[CHECK_COLUMNS] = {name == NULL, false, false, false, counts->reason == NULL, DatumGetPointer(counts->key) == NULL};
	Datum		values[CHECK_COLUMNS] = {
		name == NULL ? (Datum) 0 : CStringGetTextDatum(name), Int64GetDatum(counts->good), Int64GetDatum(counts->absent),
		Int64GetDatum(counts->bad), counts->reason == NULL ? (Datum) 0 : CStringGetTextDatum(counts->reason), counts->key
	};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* A violated assumption gets a row without a column name.  Another spelling is valid, and only a remark on its column. */
static void
put_results(Check *check, ReturnSetInfo *result)
{
	const HtableMapping *mapping = check->table->mapping;
	ListCell   *lc;

	foreach(lc, check->audit->assumptions)
	{
		const HtableAssumption *assumption = lfirst(lc);
		CheckedColumn *column = assumption->example != NULL ? &check->columns[assumption->column->attnum - 1] : NULL;

		if (column != NULL && column->reason == NULL)
		{
			column->reason = pstrdup(assumption->example);
			column->key = htable_bytes_datum(assumption->key);
		}
		else if (column == NULL && assumption->violations > 0)
		{
			CheckedColumn counts = {
				.good = assumption->tested - assumption->violations,.bad = assumption->violations,
				.reason = psprintf("rows contradict %s", assumption->subject),.key = htable_bytes_datum(assumption->key)
			};

			put_result(result, NULL, &counts);
		}
	}
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			put_result(result, mapping->columns[i]->name, &check->columns[i]);
	}
}

static void
check_table(Relation relation, int sample_rows, ReturnSetInfo *result)
{
	HtableMapping *mapping = htable_mapping_make(RelationGetRelid(relation));
	Check	   *check = palloc0(sizeof(Check));

	/* bad ones are to be counted */
	mapping->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			mapping->columns[i]->on_bad = HTABLE_ON_BAD_NULL;
	}
	check->table = htable_unplanned_open(htable_unplanned_decoder(mapping, htable_stored_attnos(mapping)), GetUserId(),
										 "check", 0);
	check->table->decoder->tolerates_misread_time = true;
	check->is_owner = has_privs_of_role(GetUserId(), relation->rd_rel->relowner);
	check->audit = htable_audit_begin(relation, mapping);
	check->table->decoder->note_bad = note_bad;
	check->table->decoder->note_arg = check;
	check->slot = MakeSingleTupleTableSlot(RelationGetDescr(relation), &TTSOpsVirtual);
	check->columns = palloc0(sizeof(CheckedColumn) * Max(mapping->natts, 1));
	check->sample_rows = sample_rows;
	check->context = CurrentMemoryContext;
	read_rows(check);
	htable_report_misread_time(check->table->decoder, WARNING);
	ExecDropSingleTupleTableSlot(check->slot);
	put_results(check, result);
	htable_audit_end(check->audit, WARNING);
	htable_unplanned_close(check->table);
}

static bool
is_loaded_by(const char *libraries)
{
	return libraries != NULL && strstr(libraries, "htable_fdw") != NULL;
}

/* Upserts need the library before their plan is made, and nothing may have loaded it by then. */
void
htable_tell_of_preloading(void)
{
	if (htable_is_preloaded ||
		is_loaded_by(session_preload_libraries_string) || is_loaded_by(local_preload_libraries_string))
		return;
	ereport(NOTICE,
			(errmsg("htable_fdw is not preloaded, so INSERT ... ON CONFLICT (key) fails as the first statement of a "
					"session"),
			 errhint("Add it to \"shared_preload_libraries\", and restart PostgreSQL.")));
}

Relation
htable_open_relation(Oid relid)
{
	Relation	relation = try_relation_open(relid, AccessShareLock);

	if (relation == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", relid)));
	if (!htable_has_relation(relid))
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is not a foreign table over HBase", RelationGetRelationName(relation)),
				 relation->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ? errhint("Name each of its foreign partitions.") : 0));
	return relation;
}

/*
 * htable_check_table(foreign_table, sample_rows): a row for each column, with
 * how many of its values decode, are absent, or are bad; sample_rows NULL: of
 * all rows.
 */
Datum
htable_check_table(PG_FUNCTION_ARGS)
{
	Oid			relid = PG_GETARG_OID(0);
	int			sample_rows = PG_ARGISNULL(1) ? 0 : PG_GETARG_INT32(1);
	const HtableTableOptions *options;
	Relation	relation;

	if (PG_ARGISNULL(0))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				 errmsg("\"%s\" must not be null", "foreign_table")));
	if (!PG_ARGISNULL(1) && sample_rows < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be greater than 0", "sample_rows")));
	InitMaterializedSRF(fcinfo, 0);
	if (pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, get_relkind_objtype(get_rel_relkind(relid)), get_rel_name(relid));
	relation = htable_open_relation(relid);
	(void) htable_may_name_partition(relid, GetUserId(), ACL_SELECT, true);
	options = htable_table_options(relid);
	check_table(relation, sample_rows, (ReturnSetInfo *) fcinfo->resultinfo);
	if (options->updatable && options->shape == HTABLE_SHAPE_ROW)
		htable_tell_of_preloading();
	relation_close(relation, AccessShareLock);
	return (Datum) 0;
}
