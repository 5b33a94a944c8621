/*
 * key_rules.c
 *		Lists the forms, tables and types that a foreign key may have, and adds keys.
 */
#include "foreign_keys.h"
#include "fdw/read/plan/plan.h"
#include "fdw/read/source/source.h"

#include "access/table.h"
#include "access/transam.h"
#include "catalog/catalog.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "parser/parse_coerce.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* Time limit for an answer of the master that can only lead to a warning. */
#define TTL_CHECK_TIMEOUT_MS	5000

void
htable_refuse_key(const char *name, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot enforce foreign key \"%s\" in HBase", name),
			 errdetail_internal("%s", reason)));
}

/* ---- tables ---- */

static const char *
why_declaration_has_no_keys(const HtableMapping *table)
{
	const HtableTableOptions *options = table->options;
	bool		accepts_partial_reads = options->partial_reads != HTABLE_PARTIAL_READS_ERROR &&
		!htable_ignores_reported_permissions(table);
	bool		shows_current_rows = options->as_of == NULL && !options->raw;
	bool		has_application_indexes = options->indexes != NULL && table->own_indexes == NIL;

	if (!options->exclusive)
		return "lacks the option \"exclusive\"";
	if (options->write_mode != HTABLE_WRITE_TRANSACTION || options->insert_mode != HTABLE_INSERT_MODE_INSERT)
		return "needs write_mode \"transaction\" and insert_mode \"insert\"";
	if (options->shape != HTABLE_SHAPE_ROW || table->nkeys == 0 || !options->can->writes || !shows_current_rows)
		return "does not show the current rows by their row keys";
	if (options->row_ttl > 0 || options->on_bad_key != HTABLE_ON_BAD_ERROR || accepts_partial_reads ||
		has_application_indexes)
		return "may hide rows by row_ttl, on_bad_key, partial_reads or an application's indexes";
	for (int i = 0; i < table->natts; i++)
	{
		if (table->columns[i] != NULL && table->columns[i]->kind != HTABLE_COLUMN_KEY &&
			table->columns[i]->kind != HTABLE_COLUMN_CELL)
			return psprintf("has the column \"%s\", which is neither a cell nor a part of the row key",
							table->columns[i]->name);
		if (table->columns[i] != NULL && table->columns[i]->on_bad != HTABLE_ON_BAD_ERROR)
			return "may hide values by on_bad_value";
	}
	return NULL;
}

const char *
htable_why_table_cannot_have_keys(Oid relid)
{
	Oid			storage = htable_fkey_storage(relid);
	const char *reason = NULL;

	LockRelationOid(storage, AccessShareLock);
	if (has_superclass(relid) || list_length(find_all_inheritors(relid, NoLock, NULL)) != (storage != relid ? 2 : 1) ||
		get_rel_relkind(storage) == RELKIND_PARTITIONED_TABLE)
		reason = "takes part in partitioning or inheritance, other than by htable_add_parent()";
	else if (get_rel_persistence(storage) != RELPERSISTENCE_PERMANENT)
		reason = "is temporary or unlogged";
	else if (htable_is_hbase_foreign_table(storage))
		reason = why_declaration_has_no_keys(htable_mapping_make(storage));
	else if (get_rel_relkind(storage) != RELKIND_RELATION)
		reason = "is neither an ordinary table nor in HBase";
	if (reason == NULL)
		return NULL;
	return psprintf("Table \"%s\" %s.", get_rel_name(relid), reason);
}

static List *
as_strings(const List *names)
{
	List	   *strings = NIL;

	for (int i = 0; i < list_length(names); i++)
		strings = lappend(strings, makeString(list_nth(names, i)));
	return strings;
}

static List *
columns_of_local_index(Oid index)
{
	return as_strings(htable_columns_of_unique_index(index));
}

static List *
unique_row_key(Oid relid)
{
	const HtableUniqueKey *key;

	if (!htable_is_hbase_foreign_table(relid))
		return NIL;
	key = htable_describe_unique_row_key(relid, true);
	if (key == NULL || key->obstacle != NULL)
		return NIL;
	return key->names;
}

static bool
are_same_columns(const List *a, const List *b)
{
	return list_length(a) == list_length(b) && list_difference(a, b) == NIL && list_difference(b, a) == NIL;
}

bool
htable_fkey_has_unique_index(const HtableForeignKey *key, const char *without)
{
	Oid			storage = htable_fkey_storage(key->to.relid);
	bool		is_found = are_same_columns(unique_row_key(storage), key->to.columns);
	List	   *local_indexes;

	if (htable_is_hbase_foreign_table(storage))
	{
		foreach_ptr(const HtableIndexDefinition, index, htable_load_index_definitions(storage))
		{
			if (!index->is_unique || index->is_invalid || strcmp(index->name, without) == 0)
				continue;
			is_found |= !htable_index_is_computed(index) &&
				are_same_columns(as_strings(index->columns), key->to.columns);
		}
	}
	if (is_found)
		return true;
	local_indexes = htable_query_oids(storage, "SELECT indexrelid FROM pg_index WHERE indrelid = $1 AND indisunique "
									  "AND indisvalid AND indimmediate AND NOT indisexclusion AND indpred IS NULL "
									  "AND indexprs IS NULL");
	foreach_oid(index, local_indexes)
		is_found |= strcmp(get_rel_name(index), without) != 0 &&
			are_same_columns(columns_of_local_index(index), key->to.columns);
	return is_found;
}

/* ---- columns ---- */

/* Types of one family are compared by built-in operators, without loss. */
static Oid
family_of_type(Oid type)
{
	type = getBaseType(type);
	if (type == INT2OID || type == INT4OID)
		return INT8OID;
	if (type == VARCHAROID)
		return TEXTOID;
	return type;
}

static FormData_pg_attribute
attribute_of(const HtableFkeyEnd *end, int place)
{
	const char *name = strVal(list_nth(end->columns, place));
	HeapTuple	tuple = SearchSysCacheCopyAttName(end->relid, name);
	FormData_pg_attribute att = {0};

	if (tuple == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
						errmsg("column \"%s\" referenced in foreign key constraint does not exist", name)));
	memcpy(&att, GETSTRUCT(tuple), ATTRIBUTE_FIXED_PART_SIZE);
	return att;
}

/* The key's triggers would not notice a value that is written through the other column. */
static const char *
why_cell_is_shared(const HtableMapping *table, const HtableFkeyEnd *end)
{
	if (htable_fkey_storage(end->relid) != table->relid)
		return NULL;
	foreach_node(String, name, end->columns)
	{
		const HtableColumn *column = htable_mapping_column(table, get_attnum(table->relid, strVal(name)));

		if (column != NULL && htable_column_has_alias(table, column))
			return psprintf("Another column shows the same cell as column \"%s\".", column->name);
	}
	return NULL;
}

static const char *
why_cells_are_shared(const HtableMapping *table, const HtableForeignKey *key)
{
	const char *reason = why_cell_is_shared(table, &key->from);

	return reason != NULL ? reason : why_cell_is_shared(table, &key->to);
}

static const char *
why_columns_are_unsupported(const HtableForeignKey *key, int place)
{
	FormData_pg_attribute from = attribute_of(&key->from, place);
	FormData_pg_attribute to = attribute_of(&key->to, place);
	Oid			type = family_of_type(to.atttypid);
	const TypeCacheEntry *entry = lookup_type_cache(type, TYPECACHE_EQ_OPR);

	if (from.attnum < 0 || compat_attribute_is_virtual(&from))
		return psprintf("Column \"%s\" is not stored.", NameStr(from.attname));
	if (family_of_type(from.atttypid) != type)
		return psprintf("Column \"%s\" has type %s, and the referenced column type %s.", NameStr(from.attname),
						format_type_be(from.atttypid), format_type_be(to.atttypid));
	if (type_is_rowtype(type) || (entry->eq_opr >= FirstNormalObjectId && entry->btree_opintype != type))
		return psprintf("Type %s has no equality operator of its own.", format_type_be(type));
	if (from.attcollation != to.attcollation &&
		!(get_collation_isdeterministic(from.attcollation) && get_collation_isdeterministic(to.attcollation)))
		return psprintf("The collations of \"%s\" and the referenced column disagree on equality.",
						NameStr(from.attname));
	return NULL;
}

/* Raises PostgreSQL's errors for a key that local tables could not have either. */
static void
check_columns(const HtableForeignKey *key)
{
	if (!htable_fkey_has_unique_index(key, ""))
		ereport(ERROR, (errcode(ERRCODE_INVALID_FOREIGN_KEY),
						errmsg("there is no unique constraint matching given keys for referenced table \"%s\"",
							   get_rel_name(key->to.relid))));
	for (int i = 0; i < list_length(key->from.columns); i++)
	{
		FormData_pg_attribute from = attribute_of(&key->from, i);
		FormData_pg_attribute to = attribute_of(&key->to, i);

		if (!can_coerce_type(1, &(Oid) {family_of_type(from.atttypid)}, &(Oid) {family_of_type(to.atttypid)},
							 COERCION_IMPLICIT))
			ereport(ERROR,
					(errcode(ERRCODE_DATATYPE_MISMATCH),
					 errmsg("foreign key constraint \"%s\" cannot be implemented", key->name),
					 errdetail("Key columns \"%s\" and \"%s\" are of incompatible types: %s and %s.",
							   NameStr(from.attname), NameStr(to.attname), format_type_be(from.atttypid),
							   format_type_be(to.atttypid))));
		if (from.attgenerated != '\0' &&
			(key->on_delete == FKCONSTR_ACTION_SETNULL || key->on_update == FKCONSTR_ACTION_SETNULL ||
			 key->on_update == FKCONSTR_ACTION_CASCADE))
			ereport(ERROR, (errcode(ERRCODE_SYNTAX_ERROR),
							errmsg("invalid action for foreign key constraint containing generated column")));
	}
}

/* ---- constraints ---- */

const char *
htable_why_key_is_unsupported(const HtableForeignKey *key, const Constraint *constraint)
{
	const char *reason;

	if (constraint != NULL && (constraint->fk_matchtype != FKCONSTR_MATCH_SIMPLE ||
							   constraint->fk_del_set_cols != NIL || !compat_is_plain_foreign_key(constraint)))
		return "MATCH FULL, PERIOD, NOT ENFORCED and a list of columns after SET NULL are not supported.";
	if (key->on_delete == FKCONSTR_ACTION_SETDEFAULT || key->on_update == FKCONSTR_ACTION_SETDEFAULT)
		return "The action SET DEFAULT is not supported.";
	if (htable_fkey_owner(key->from.relid) != htable_fkey_owner(key->to.relid))
		return "Its tables have different owners.";
	for (int i = 0; i < list_length(key->from.columns); i++)
	{
		if ((reason = why_columns_are_unsupported(key, i)) != NULL)
			return reason;
	}
	return NULL;
}

static bool
name_is_taken(Oid relid, const char *name)
{
	Oid			storage = htable_fkey_storage(relid);
	const HtableIndexDefinition *index = NULL;

	if (htable_is_hbase_foreign_table(storage))
		index = htable_index_definition_named(htable_load_index_definitions(storage), name);
	return ConstraintNameIsUsed(CONSTRAINT_RELATION, relid, name) || htable_fkey_named(relid, name) != NULL ||
		(index != NULL && index->is_constraint);
}

void
htable_claim_key_name(Oid relid, const char *name)
{
	if (name_is_taken(relid, name))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("constraint \"%s\" for relation \"%s\" already exists", name, get_rel_name(relid))));
}

static char *
choose_name(const HtableFkeyEnd *from)
{
	const char *columns = strVal(linitial(from->columns));
	List	   *tried = NIL;

	for (int i = 1; i < list_length(from->columns); i++)
		columns = psprintf("%s_%s", columns, strVal(list_nth(from->columns, i)));
	do
		tried = lappend(tried, ChooseConstraintName(get_rel_name(from->relid), columns, "fkey",
													get_rel_namespace(from->relid), tried));
	while (name_is_taken(from->relid, llast(tried)));
	return llast(tried);
}

/* The row key of a moved table may have another order than its primary key had (convert/move_definition.c). */
static List *
primary_key_columns(Oid relid)
{
	List	   *index = htable_query_oids(relid, "SELECT indexrelid FROM pg_index WHERE indrelid = $1 "
										  "AND indisprimary");
	List	   *columns = index != NIL ? columns_of_local_index(linitial_oid(index)) : unique_row_key(relid);
	List	   *reordered = NIL;
	List	   *positions;

	if (columns == NIL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("there is no primary key for referenced table \"%s\"", get_rel_name(relid))));
	positions = htable_query_oids(relid, "SELECT jsonb_array_elements_text(option_value::jsonb #> "
								  "'{constraint,columns}') FROM pg_foreign_table, pg_options_to_table(ftoptions) "
								  "WHERE ftrelid = $1 AND option_name = 'local_definition'");
	foreach_oid(position, positions)
	{
		if (position >= 1 && position <= list_length(columns))
			reordered = lappend(reordered, list_nth(columns, (int) position - 1));
	}
	return are_same_columns(columns, reordered) ? reordered : columns;
}

HtableForeignKey *
htable_fkey_of_constraint(Oid from, Oid to, const Constraint *constraint)
{
	HtableForeignKey *key = palloc_object(HtableForeignKey);

	*key = (HtableForeignKey) {
		htable_new_key_id(GetNewObjectId()), constraint->conname, {from, constraint->fk_attrs},
		{to, constraint->pk_attrs != NIL ? constraint->pk_attrs : primary_key_columns(to)},
		constraint->fk_del_action, constraint->fk_upd_action, constraint->deferrable, constraint->initdeferred,
		!constraint->skip_validation
	};
	if (list_length(key->from.columns) != list_length(key->to.columns))
		ereport(ERROR, (errcode(ERRCODE_INVALID_FOREIGN_KEY),
						errmsg("number of referencing and referenced columns for foreign key disagree")));
	for (int i = 0; i < list_length(key->to.columns); i++)
		(void) attribute_of(&key->to, i);
	if (key->name == NULL)
		key->name = choose_name(&key->from);
	return key;
}

static HtableConnection *
connect_as_owner(const HtableMapping *table)
{
	return htable_session_hold(htable_session_acquire(table->serverid, htable_check_caller_owns_table(table->relid)));
}

static const char *
family_name(const HtableFamily *family)
{
	return htable_show_bytes((const char *) family->name.data, family->name.len);
}

void
htable_warn_if_referenced_rows_expire(const HtableForeignKey *key)
{
	const HtableMapping *table = htable_mapping_make(htable_fkey_storage(key->to.relid));
	HtableConnection *connection = htable_session_acquire(table->serverid, htable_fkey_owner(key->to.relid));
	const HtableFamilies *families;
	const HtableFamily *expiring;

	htable_session_own(connection);
	htable_families_forget_failure(connection, table->table_name);
	families = htable_families_now(connection, table->table_name, TTL_CHECK_TIMEOUT_MS, &(rc_error) {0});
	if (families == NULL)
		ereport(NOTICE, (errmsg("could not check whether foreign table \"%s\" has a TTL", table->relname),
						 errdetail("The master does not describe its HBase table.")));
	else if ((expiring = htable_expiring_family(table, families)) != NULL)
		ereport(WARNING,
				(errmsg("rows of foreign table \"%s\" expire without the checks of foreign keys", table->relname),
				 errdetail("Column family \"%s\" has a TTL.", family_name(expiring)),
				 errhint("Remove the TTL, run REINDEX if the table has indexes, and validate all keys to it. "
						 "The view htable_foreign_keys lists them.")));
	htable_session_release_owned(connection);
}

static bool
split_row_key_alike(const HtableMapping *a, const HtableMapping *b)
{
	if (a->nkeys != b->nkeys)
		return false;
	for (int i = 0; i < a->nkeys; i++)
	{
		const HtableKeyPart *x = &a->keys[i];
		const HtableKeyPart *y = &b->keys[i];
		bool		end_alike = x->end == y->end && x->length == y->length && x->length_prefix == y->length_prefix;

		if (x->column->attnum != y->column->attnum || !end_alike || !rc_bytes_equal(x->terminator, y->terminator))
			return false;
	}
	return true;
}

/* The value of a key part depends on where the other parts end. */
void
htable_check_changed_columns(const HtableMapping *before, const HtableForeignKey *key)
{
	const HtableMapping *after = htable_mapping_make(before->relid);
	const char *reason = why_cells_are_shared(after, key);
	List	   *columns = htable_fkey_storage(key->from.relid) == after->relid ? key->from.columns : NIL;

	if (reason != NULL && why_cells_are_shared(before, key) == NULL)
		htable_refuse_key(key->name, reason);
	if (htable_fkey_storage(key->to.relid) == after->relid)
		columns = list_concat_copy(columns, key->to.columns);
	for (int i = 0; i < after->nkeys; i++)
	{
		if (list_member(columns, makeString(after->keys[i].column->name)) && !split_row_key_alike(before, after))
			htable_refuse_key(key->name, "The statement changes the row key, and so the values of the key's columns.");
	}
}

static bool
declare_same_families(const HtableMapping *a, const HtableMapping *b)
{
	bool		are_same = a->nfamilies == b->nfamilies;

	for (int i = 0; are_same && i < b->nfamilies; i++)
		are_same = htable_mapping_reads_family(a, b->families[i]);
	return are_same;
}

/* A row exists if it has a cell in a declared family.  So a lost family may hide rows, and a new one may show more. */
bool
htable_check_changed_families(const HtableMapping *before, const char *key_name)
{
	const HtableMapping *after = htable_mapping_make(before->relid);
	const HtableFamilies *families;
	bool		has_new_family = false;

	if (declare_same_families(before, after))
		return false;
	families = htable_fetch_families(connect_as_owner(after), after->table_name);
	for (int i = 0; i < families->n; i++)
	{
		const HtableFamily *family = &families->families[i];
		bool		is_read = htable_mapping_reads_family(after, family->name);

		if (is_read == htable_mapping_reads_family(before, family->name))
			continue;
		if (!is_read)
			htable_refuse_key(key_name, psprintf("The table would lose column family \"%s\", and the rows that have no "
												 "other. Drop the key first, or drop columns with ALTER TABLE, which "
												 "keeps their families.", family_name(family)));
		if (family->ttl != RC_TTL_FOREVER)
			htable_refuse_key(key_name, psprintf("Column family \"%s\" has a TTL.", family_name(family)));
		has_new_family = true;
	}
	return has_new_family;
}

/* Returns why the HBase table can have no key, or NULL.  Writers through other foreign tables are waited for. */
static const char *
prepare_hbase_table(Oid relid)
{
	const HtableMapping *table = htable_mapping_make(relid);
	HtableConnection *connection = connect_as_owner(table);

	foreach_oid(writer, htable_foreign_tables_naming(table->serverid, table->table_name))
	{
		if (htable_is_writable(writer))
			LockRelationOid(writer, ShareLock);
	}
	if (htable_may_be_phoenix_table(table) && htable_phoenix_definition(connection, table->table_name, NULL) != NULL)
		return psprintf("Apache Phoenix has table \"%s\".", table->relname);
	if (htable_expiring_family(table, htable_fetch_families(connection, table->table_name)) != NULL)
		return psprintf("A column family of table \"%s\" has a TTL.", table->relname);
	return NULL;
}

static void
prepare_table(const HtableForeignKey *key, Oid relid)
{
	Oid			storage = htable_fkey_storage(relid);
	bool		is_in_hbase = htable_is_hbase_foreign_table(storage);
	const char *reason;

	(void) htable_check_caller_owns_table(storage);
	LockRelationOid(storage, ShareRowExclusiveLock);
	reason = htable_why_table_cannot_have_keys(relid);
	if (reason == NULL && is_in_hbase)
		reason = why_cells_are_shared(htable_mapping_make(storage), key);
	if (reason == NULL && is_in_hbase)
		reason = prepare_hbase_table(storage);
	if (reason != NULL)
		htable_refuse_key(key->name, reason);
	if (is_in_hbase)
		htable_pin_exclusive_options(storage);
}

void
htable_add_key(const HtableForeignKey *key, const Constraint *constraint)
{
	const char *reason;

	htable_claim_key_name(key->from.relid, key->name);
	check_columns(key);
	if ((reason = htable_why_key_is_unsupported(key, constraint)) != NULL)
		htable_refuse_key(key->name, reason);
	prepare_table(key, key->from.relid);
	if (key->to.relid != key->from.relid)
		prepare_table(key, key->to.relid);
	htable_store_key(key);
}
