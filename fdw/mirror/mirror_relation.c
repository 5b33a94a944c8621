/*
 * mirror_relation.c
 *		Creates or checks a mirror's local table, and matches its columns to the foreign table's.
 *
 * Columns of the same name are mirrored.  The local table may have additional columns, unless they
 * were mirrored before: those would silently go stale.  Its triggers, defaults and indexes run code
 * of its owner, so everything is done under that role, as in REFRESH MATERIALIZED VIEW.
 */
#include "mirror_rows.h"

#include <sys/stat.h>

#include "access/genam.h"
#include "access/relation.h"
#include "access/xlog.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/ruleutils.h"

/* PostgreSQL's built-in search_path, used for mirrors created by version 1.2, which stored none. */
#define DEFAULT_SEARCH_PATH	"\"$user\", public"

/* ---- the foreign table ---- */

const char *
htable_why_table_cannot_be_mirrored(const HtableMapping *mapping)
{
	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		return "A row key identifies one row only in shape \"row\".";
	if (mapping->as_of_option >= 0)
		return "Its option \"as_of\" reads an earlier point in time.";
	if (mapping->options->can->why_no_mirror != NULL)
		return mapping->options->can->why_no_mirror;
	if (mapping->nkeys == 0)
		return "It has no column for the row key.";
	if (strncmp(mapping->table_name, "hbase:", strlen("hbase:")) == 0)
		return "HBase does not replicate its own tables.";
	if (get_rel_persistence(mapping->relid) == RELPERSISTENCE_TEMP)
		return "It is temporary.";
	if (find_inheritance_children(mapping->relid, NoLock) != NIL)
		return "Other tables inherit from it.";
	return NULL;
}

HtableMapping *
htable_mirrorable_mapping_or_raise(Oid foreign)
{
	HtableMapping *mapping = htable_ddl_readable(foreign);
	const char *reason = htable_why_table_cannot_be_mirrored(mapping);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot mirror foreign table \"%s\"", mapping->relname),
				 errdetail_internal("%s", reason)));
	return mapping;
}

/* ---- a new local table ---- */

static void
run_ddl(const char *sql)
{
	SPI_connect();
	if (SPI_execute(sql, false, 0) != SPI_OK_UTILITY)
		elog(ERROR, "could not run \"%s\"", sql);
	SPI_finish();
}

static char *
key_column_name_list(const HtableMapping *mapping)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < mapping->nkeys; i++)
		appendStringInfo(&out, "%s%s", i > 0 ? ", " : "", quote_identifier(mapping->keys[i].column->name));
	return out.data;
}

/*
 * Creates the local table.  NOT NULL and CHECK constraints are not copied: HBase does not enforce them, so its rows
 * could violate them.
 */
Oid
htable_mirror_rel_create(const HtableMapping *mapping, const RangeVar *name)
{
	Oid			schema = RangeVarGetCreationNamespace(name);
	const char *separator = "(";
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE TABLE %s ", quote_qualified_identifier(get_namespace_name(schema), name->relname));
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL)
			continue;
		appendStringInfo(&sql, "%s%s %s", separator, quote_identifier(column->name),
						 format_type_with_typemod(column->typid, column->typmod));
		if (OidIsValid(column->collation))
			appendStringInfo(&sql, " COLLATE %s", generate_collation_name(column->collation));
		separator = ", ";
	}
	appendStringInfoChar(&sql, ')');
	run_ddl(sql.data);
	return get_relname_relid(name->relname, schema);
}

void
htable_mirror_add_primary_key(const HtableMapping *mapping, Oid local)
{
	run_ddl(psprintf("ALTER TABLE %s ADD PRIMARY KEY (%s)",
					 quote_qualified_identifier(get_namespace_name(get_rel_namespace(local)), get_rel_name(local)),
					 key_column_name_list(mapping)));
}

/* ---- matching both tables ---- */

List *
htable_mirror_rel_partitions(const HtableMirrorRel *mrel)
{
	Relation	local = mrel->local;
	Oid			relid = RelationGetRelid(local);

	if (local->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
		return find_all_inheritors(relid, AccessShareLock, NULL);
	return list_make1_oid(relid);
}

static void
check_local_table_is_permanent(const HtableMirrorRel *mrel)
{
	List	   *parts = htable_mirror_rel_partitions(mrel);

	foreach_oid(relid, parts)
	{
		char		kind = get_rel_relkind(relid);
		bool		is_table = (kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE) &&
			!IsCatalogRelationOid(relid);

		if (!is_table)
			ereport(ERROR,
					(errcode(ERRCODE_WRONG_OBJECT_TYPE),
					 errmsg("\"%s\" cannot be a mirror", get_rel_name(relid)),
					 errdetail("It is not an ordinary local table.")));
		if (get_rel_persistence(relid) != RELPERSISTENCE_PERMANENT)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("\"%s\" cannot be a mirror", get_rel_name(relid)),
					 errdetail("A temporary or unlogged table loses its rows, and HBase sends no change twice.")));
	}
}

static void
raise_wrong_primary_key(const HtableMirrorRel *mrel)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_TABLE_DEFINITION),
			 errmsg("primary key of mirror \"%s\" must be (%s)", RelationGetRelationName(mrel->local),
					key_column_name_list(mrel->mapping)),
			 errdetail("That is the row key of foreign table \"%s\".", mrel->mapping->relname)));
}

/* Returns the local column that mirrors `column`, or NULL if there is none.  Raises 42804 if the types differ. */
static Form_pg_attribute
find_local_column(const HtableMirrorRel *mrel, const HtableColumn *column)
{
	AttrNumber	attnum = get_attnum(RelationGetRelid(mrel->local), column->name);
	Form_pg_attribute local = attnum > 0 ? TupleDescAttr(RelationGetDescr(mrel->local), attnum - 1) : NULL;

	if (local == NULL || local->attgenerated != '\0')
		return NULL;
	if (local->atttypid != column->typid || (local->atttypmod != column->typmod && local->atttypmod >= 0))
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("column \"%s\" of mirror \"%s\" has type %s",
						column->name, RelationGetRelationName(mrel->local),
						format_type_with_typemod(local->atttypid, local->atttypmod)),
				 errdetail("In foreign table \"%s\" it has type %s.", mrel->mapping->relname,
						   format_type_with_typemod(column->typid, column->typmod))));
	return local;
}

/* Returns a tuple descriptor for the first `n` local columns in `attnos`. */
static TupleDesc
tuple_desc_of_local_columns(const HtableMirrorRel *mrel, List *attnos, int n)
{
	TupleDesc	desc = CreateTemplateTupleDesc(n);

	for (int i = 0; i < n; i++)
		TupleDescCopyEntry(desc, (AttrNumber) (i + 1), RelationGetDescr(mrel->local),
						   (AttrNumber) list_nth_int(attnos, i));
	compat_finish_tuple_desc(desc);
	return desc;
}

/* Fills mrel->attnos, mrel->columns and mrel->keys.  Returns the attribute numbers of the mirrored local columns. */
static Bitmapset *
match_foreign_and_local_columns(HtableMirrorRel *mrel)
{
	const HtableMapping *mapping = mrel->mapping;
	Bitmapset  *mirrored_columns = NULL;
	List	   *attnos = NIL;
	int			nkeys = 0;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		Form_pg_attribute local = column != NULL ? find_local_column(mrel, column) : NULL;
		int			key_index;

		if (local == NULL)
			continue;
		if (column->kind == HTABLE_COLUMN_KEY)
			key_index = nkeys++;
		else
			key_index = list_length(attnos);
		mrel->attnos = list_insert_nth_int(mrel->attnos, key_index, column->attnum);
		attnos = list_insert_nth_int(attnos, key_index, local->attnum);
		mirrored_columns = bms_add_member(mirrored_columns, local->attnum);
	}
	if (nkeys != mapping->nkeys)
		raise_wrong_primary_key(mrel);
	mrel->columns = tuple_desc_of_local_columns(mrel, attnos, list_length(attnos));
	mrel->keys = tuple_desc_of_local_columns(mrel, attnos, nkeys);
	return mirrored_columns;
}

/* Raises an error if a column in `left`, which was mirrored but no longer is, still exists in the local table. */
static void
check_no_formerly_mirrored_columns(const HtableMirrorRel *mrel, const Bitmapset *left)
{
	TupleDesc	desc = RelationGetDescr(mrel->local);

	for (int i = 0; i < desc->natts; i++)
		if (bms_is_member(i + 1, left) && !TupleDescAttr(desc, i)->attisdropped)
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_COLUMN),
					 errmsg("foreign table \"%s\" has no column \"%s\"",
							mrel->mapping->relname, NameStr(TupleDescAttr(desc, i)->attname)),
					 errhint("Drop or rename it in mirror \"%s\", too.", RelationGetRelationName(mrel->local))));
}

static void
set_temporary_guc(const char *name, const char *value)
{
	set_config_option(name, value, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
}

HtableMirrorRel *
htable_mirror_rel_open(HtableMirror *mirror)
{
	HtableMirrorRel *mrel = palloc0(sizeof(HtableMirrorRel));
	Bitmapset  *mirrored_columns;

	mrel->mirror = mirror;
	mrel->local = relation_open(mirror->local, RowExclusiveLock);
	check_local_table_is_permanent(mrel);
	GetUserIdAndSecContext(&mrel->saved_user, &mrel->saved_sec_context);
	SetUserIdAndSecContext(mrel->local->rd_rel->relowner, mrel->saved_sec_context | SECURITY_RESTRICTED_OPERATION);
	mrel->saved_guc_level = NewGUCNestLevel();
	set_temporary_guc("search_path", mirror->search_path != NULL ? mirror->search_path : DEFAULT_SEARCH_PATH);
	set_temporary_guc("htable_fdw.as_of", "");
	set_temporary_guc("row_security", "off");	/* raise an error rather than filter rows */
	set_temporary_guc("jit", "off");
	/* Buffer a trigger's writes to HBase, so that they are rolled back when a statement fails and is split. */
	set_temporary_guc("htable_fdw.write_mode", "transaction");

	mrel->mapping = htable_mirrorable_mapping_or_raise(mirror->foreign);
	if (!htable_mirror_may_replicate_table(mirror, mrel->mapping->table_name))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("foreign table \"%s\" names another HBase table than mirror \"%s\" was made for",
						mrel->mapping->relname, RelationGetRelationName(mrel->local)),
				 errhint("Set its option \"table_name\" back, or end the mirror and call htable_mirror() again.")));
	mrel->foreign = relation_open(mirror->foreign, NoLock);
	mirrored_columns = match_foreign_and_local_columns(mrel);
	check_no_formerly_mirrored_columns(mrel, bms_difference(mirror->mirrored_columns, mirrored_columns));
	mirror->mirrored_columns = mirrored_columns;
	mirror->table_name = mrel->mapping->table_name;
	return mrel;
}

void
htable_mirror_rel_close_as_owner(HtableMirrorRel *mrel)
{
	relation_close(mrel->foreign, NoLock);
	relation_close(mrel->local, NoLock);
}

void
htable_mirror_rel_close(HtableMirrorRel *mrel)
{
	AtEOXact_GUC(false, mrel->saved_guc_level);
	SetUserIdAndSecContext(mrel->saved_user, mrel->saved_sec_context);
	htable_mirror_rel_close_as_owner(mrel);
}

char *
htable_mirror_local_table_sql(const HtableMirrorRel *mrel)
{
	return psprintf("%s%s AS l", mrel->local->rd_rel->relkind == RELKIND_RELATION ? "ONLY " : "",
					quote_qualified_identifier(get_namespace_name(RelationGetNamespace(mrel->local)),
											   RelationGetRelationName(mrel->local)));
}

HtableKeyColumn *
htable_mirror_primary_key_columns(const HtableMirrorRel *mrel)
{
	Oid			key = htable_mirror_primary_key(mrel->local);
	HtableKeyColumn *columns = palloc(sizeof(HtableKeyColumn) * mrel->keys->natts);
	Relation	index;

	if (!OidIsValid(key))
		raise_wrong_primary_key(mrel);
	index = index_open(key, AccessShareLock);
	if (IndexRelationGetNumberOfKeyAttributes(index) != mrel->keys->natts || index->rd_index->indisexclusion)
		raise_wrong_primary_key(mrel);
	for (int i = 0; i < mrel->keys->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(mrel->local), index->rd_index->indkey.values[i] - 1);
		Oid			type = index->rd_opcintype[i];

		columns[i] = (HtableKeyColumn) {
			.name = quote_identifier(pstrdup(NameStr(column->attname))),
			.key_index = SPI_fnumber(mrel->keys, NameStr(column->attname)) - 1,
			.type = column->atttypid,
			.equals = get_opfamily_member(index->rd_opfamily[i], type, type, BTEqualStrategyNumber),
			.greater = get_opfamily_member(index->rd_opfamily[i], type, type, BTGreaterStrategyNumber)
		};
		if (columns[i].key_index < 0)
			raise_wrong_primary_key(mrel);
	}
	index_close(index, NoLock);
	return columns;
}

char *
htable_mirror_key_join_sql(const HtableMirrorRel *mrel)
{
	const HtableKeyColumn *key = htable_mirror_primary_key_columns(mrel);
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < mrel->keys->natts; i++)
	{
		if (i > 0)
			appendStringInfoString(&out, " AND ");
		generate_operator_clause(&out, psprintf("l.%s", key[i].name), key[i].type, key[i].equals,
								 psprintf("h.%s", key[i].name), key[i].type);
	}
	return out.data;
}

/* ---- keys that have only one spelling ---- */

bool
htable_key_equality_is_binary(const HtableMirrorRel *mrel)
{
	static const Oid types[] = {
		BOOLOID, BYTEAOID, DATEOID, INT2OID, INT4OID, INT8OID, TEXTOID, TIMEOID, TIMESTAMPOID, TIMESTAMPTZOID,
		UUIDOID, VARCHAROID
	};

	for (int i = 0; i < mrel->keys->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(mrel->keys, i);
		Oid			type = getBaseType(column->atttypid);
		bool		is_listed = false;

		for (size_t j = 0; j < lengthof(types); j++)
			is_listed |= type == types[j];
		if (!is_listed || (OidIsValid(column->attcollation) && !get_collation_isdeterministic(column->attcollation)))
			return false;
	}
	return true;
}

bool
htable_row_keys_decode_uniquely(const HtableMirrorRel *mrel)
{
	for (int i = 0; i < mrel->mapping->nkeys; i++)
	{
		const HtableKeyPart *part = &mrel->mapping->keys[i];
		bool		is_always_terminated = part->end == HTABLE_PART_TERMINATED && !part->last && !part->cuts;
		bool		has_unique_end = part->end == HTABLE_PART_REST || part->end == HTABLE_PART_WIDTH ||
			is_always_terminated;

		if (!part->column->codec->canonical || part->column->codec->rough || !has_unique_end)
			return false;
	}
	return htable_enable_mirror_direct_delete && htable_key_equality_is_binary(mrel);
}

/* ---- detecting divergence that replication does not report ---- */

static void
append_options(StringInfo out, List *options)
{
	foreach_node(DefElem, def, options)
		appendStringInfo(out, " %s=%s", def->defname, defGetString(def));
}

static void
append_table_declaration(StringInfo out, const HtableMirrorRel *mrel)
{
	const HtableMapping *mapping = mrel->mapping;

	append_options(out, GetForeignTable(mapping->relid)->options);
	appendStringInfo(out, " %s %d %u", mapping->table_name, (int) mapping->options->encoding,
					 mrel->local->rd_rel->relowner);
	for (int i = 0; i < mapping->nfamilies; i++)
		appendBinaryStringInfo(out, (const char *) mapping->families[i].data, (int) mapping->families[i].len);
	foreach_int(attno, mrel->attnos)
	{
		const HtableColumn *column = htable_mapping_column(mapping, attno);

		appendStringInfo(out, " %s %u %d %d", column->name, column->typid, column->typmod,
						 get_attnum(RelationGetRelid(mrel->local), column->name));
		append_options(out, GetForeignColumnOptions(mapping->relid, column->attnum));
	}
}

uint64
htable_mirror_declaration_hash(const HtableMirrorRel *mrel)
{
	StringInfoData out;

	initStringInfo(&out);
	append_table_declaration(&out, mrel);
	return htable_hash_to_positive_bigint((rc_bytes) {(const uint8_t *) out.data, out.len});
}

/*
 * Hashes everything whose change requires comparing the mirror with HBase.  Do not change how the hash is computed, or
 * every mirror is compared after an upgrade.
 */
uint64
htable_mirror_resync_fingerprint(const HtableMirrorRel *mrel, uint64 source)
{
	List	   *parts = htable_mirror_rel_partitions(mrel);
	StringInfoData out;
	struct stat file;

	/* The timeline and inode reveal a promoted standby or a restored backup, which may lack acknowledged keys. */
	initStringInfo(&out);
	appendStringInfo(&out, "%u " UINT64_FORMAT, GetWALInsertionTimeLine(),
					 stat("PG_VERSION", &file) == 0 ? (uint64) file.st_ino : 0);
	append_table_declaration(&out, mrel);
	/* TRUNCATE gives a table a new relfilenode. */
	foreach_oid(part_oid, parts)
	{
		Relation	part = relation_open(part_oid, NoLock);

		appendStringInfo(&out, " %u", part->rd_rel->relfilenode);
		relation_close(part, NoLock);
	}
	return hash_bytes_extended((const unsigned char *) out.data, out.len, source);
}
