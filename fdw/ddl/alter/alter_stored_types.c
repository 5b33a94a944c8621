/*
 * alter_stored_types.c
 *		Changes of enums, row types and domains whose values are stored in HBase.
 *
 * Cells and row keys hold labels and composite values as text, and reading a domain checks its constraints.  So a
 * change of such a type can hide stored values, shift their fields, or make them unreadable.  It is refused if a moved
 * table has such a value.  Other tables get a warning, since their types may have to match the data that another
 * program writes.
 *
 * The role that alters a type need not trust the owners of the tables.  So the rows are read as text and base types,
 * which runs no constraint of other domains.
 */
#include "alter.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_type.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* The characters that can surround a label in the text of an array, a range or a composite value. */
#define ENUM_LABEL_DELIMITERS	"{}()[],\"\\"

/* A foreign column that contains the altered type. */
typedef struct DependentColumn
{
	Oid			relid;
	AttrNumber	attnum;
	bool		is_nested;		/* The type is inside an array, a range or a composite value. */
} DependentColumn;

/* An altered enum, domain or row type, and the state of the search for stored values that the change affects. */
typedef struct TypeChange
{
	Oid			typid;
	const char *label;			/* The former label of an enum, or NULL. */
	bool		is_domain;

	/* The state of the search in one column. */
	const DependentColumn *dependent;
	Oid			read_as;		/* Built-in type as which the column is decoded. */
	bool		is_in_missing;	/* The option "missing" has an affected value. */
	bool		is_not_null;
	FmgrInfo	domain_input;
	void	   *domain_cache;
} TypeChange;

/* ---- the columns ---- */

static SysScanDesc
begin_scan_of_type_dependents(Relation catalog, Oid typid)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(TypeRelationId));
	ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(typid));
	return systable_beginscan(catalog, DependReferenceIndexId, true, NULL, lengthof(keys), keys);
}

/* Appends the foreign columns that contain the type, directly or through other types, to the list. */
static List *
add_dependent_columns(List *columns, Oid typid, bool is_nested)
{
	Relation	catalog = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = begin_scan_of_type_dependents(catalog, typid);
	HeapTuple	tuple;

	check_stack_depth();
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend depend = (Form_pg_depend) GETSTRUCT(tuple);

		if (depend->classid == TypeRelationId && get_typtype(depend->objid) != TYPTYPE_DOMAIN)
			columns = add_dependent_columns(columns, depend->objid, true);
		/* A domain also depends on the types in its default. */
		else if (depend->classid == TypeRelationId && getBaseType(depend->objid) == getBaseType(typid))
			columns = add_dependent_columns(columns, depend->objid, is_nested);
		if (depend->classid != RelationRelationId || get_atttype(depend->objid, depend->objsubid) != typid)
			continue;
		if (htable_is_hbase_foreign_table(depend->objid))
		{
			DependentColumn *dependent = palloc(sizeof(DependentColumn));

			*dependent = (DependentColumn) {depend->objid, depend->objsubid, is_nested};
			columns = lappend(columns, dependent);
		}
		if (OidIsValid(get_rel_type_id(depend->objid)))
			columns = add_dependent_columns(columns, get_rel_type_id(depend->objid), true);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return columns;
}

/* Returns a built-in type that can read the same bytes: the base type, or else text or text[]. */
static HtableColumnType
builtin_type_for(Oid typid, int32 typmod, bool not_null)
{
	Oid			base = getBaseTypeAndTypmod(typid, &typmod);

	if (base < FirstNormalObjectId)
		return (HtableColumnType) {base, typmod, not_null};
	return (HtableColumnType) {type_is_array(base) ? TEXTARRAYOID : TEXTOID, -1, not_null};
}

/* Returns the table's mapping with built-in types in place of user-defined ones, or NULL if that is invalid. */
static HtableMapping *
mapping_with_builtin_types(Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);
	HtableColumnType *types = palloc0(sizeof(HtableColumnType) * desc->natts);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped)
			types[i] = builtin_type_for(att->atttypid, att->atttypmod, compat_attribute_not_null(desc, i));
	}
	return htable_mapping_try_as(RelationGetRelid(rel), types);
}

/* ---- the values ---- */

/*
 * Can the text of an array, range or composite value contain the enum label?  Errs towards true: for a string field
 * that equals the label, and for any value if the label would need escaping.
 */
static bool
text_may_contain_enum_label(const char *text, const char *label)
{
	if (label[0] == '\0' || strpbrk(label, "\"\\") != NULL)
		return true;
	for (const char *at = strstr(text, label); at != NULL; at = strstr(at + 1, label))
	{
		if (at > text && strchr(ENUM_LABEL_DELIMITERS, at[-1]) != NULL &&
			strchr(ENUM_LABEL_DELIMITERS, at[strlen(label)]) != NULL)
			return true;
	}
	return false;
}

static char *
value_to_text(const TypeChange *change, Datum value)
{
	Oid			output;
	bool		is_varlena;

	getTypeOutputInfo(change->read_as, &output, &is_varlena);
	return OidOutputFunctionCall(output, value);
}

/*
 * Does the type change affect this stored value?  A value that violates the altered domain raises the domain's own
 * error.  As in PostgreSQL, the constraints of a nested domain are not tested: any non-null value counts as affected.
 */
static bool
type_change_affects_value(TypeChange *change, Datum value, bool is_null)
{
	if (change->is_domain && !change->dependent->is_nested)
	{
		if (change->read_as == getBaseType(change->typid))
			domain_check(value, is_null, change->typid, &change->domain_cache, change->domain_input.fn_mcxt);
		else
			InputFunctionCall(&change->domain_input, is_null ? NULL : value_to_text(change, value), change->typid, -1);
		return false;
	}
	if (is_null || change->label == NULL)
		return !is_null;
	if (change->dependent->is_nested)
		return text_may_contain_enum_label(value_to_text(change, value), change->label);
	return strcmp(value_to_text(change, value), change->label) == 0;
}

static bool
type_change_affects_row(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	TypeChange *change = arg;

	return type_change_affects_value(change, slot->tts_values[change->dependent->attnum - 1],
									 slot->tts_isnull[change->dependent->attnum - 1]);
}

static bool
type_change_affects_column(TypeChange *change, Relation rel)
{
	HtableRowSearch search = {
		mapping_with_builtin_types(rel), NULL, list_make1_int(change->dependent->attnum),
		type_change_affects_row, change
	};
	const HtableColumn *column;
	Datum		missing;

	if (search.mapping == NULL)
		return true;
	column = htable_mapping_column(search.mapping, change->dependent->attnum);
	if (column == NULL)
		return false;
	change->read_as = column->typid;
	change->is_not_null = column->not_null;
	change->is_in_missing = column->missing.data != NULL && !htable_codec_is_null(column->codec, column->missing) &&
		column->codec->decode(column->codec, (const char *) column->missing.data, column->missing.len,
							  &missing, NULL) &&
		type_change_affects_value(change, missing, false);
	return change->is_in_missing || htable_migrate_any_row_matches(rel, &search);
}

/* ---- the changes ---- */

void
htable_migrate_lock_column_types(Oid relid)
{
	for (AttrNumber attnum = 1; SearchSysCacheExists2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(attnum)); attnum++)
		htable_migrate_lock_type(get_atttype(relid, attnum));
}

void
htable_migrate_lock_type(Oid typid)
{
	if (typid < FirstNormalObjectId)
		return;
	check_stack_depth();
	LockDatabaseObject(TypeRelationId, typid, 0, ShareLock);
	htable_migrate_lock_type(GetSysCacheOid1(TYPEOID, Anum_pg_type_typbasetype, ObjectIdGetDatum(typid)));
	htable_migrate_lock_type(get_element_type(typid));
	htable_migrate_lock_type(get_range_subtype(typid));
	htable_migrate_lock_type(get_multirange_range(typid));
	htable_migrate_lock_column_types(get_typ_typrelid(typid));
}

static const char *
type_change_hint(const TypeChange *change)
{
	if (change->label == NULL)
		return "Copy the values into a column of a new type.";
	if (change->is_in_missing && !change->is_not_null)
		return psprintf("Add the new label with ADD VALUE, and UPDATE the column in all rows. Then run ALTER FOREIGN "
						"TABLE %s ALTER %s OPTIONS (DROP missing).",
						DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(change->dependent->relid))),
						quote_identifier(get_attname(change->dependent->relid, change->dependent->attnum, false)));
	if (change->is_in_missing)
		return "Add the new label with ADD VALUE, and UPDATE all rows. "
			"Then DROP NOT NULL removes the column's option \"missing\", and you can SET NOT NULL again.";
	return "Add the new label with ADD VALUE, and UPDATE the rows.";
}

static const char *
type_change_detail(const TypeChange *change)
{
	if (change->label != NULL)
		return psprintf("Its rows and its option \"missing\" keep the label \"%s\", "
						"which can no longer be found or read.", change->label);
	if (change->is_domain)
		return "Values that violate the domain's constraints can no longer be read.";
	return "HBase keeps the former fields of composite values, which are then unreadable or shifted.";
}

/*
 * Refuses the type change if it affects a stored value of a table made by htable_move; for other foreign tables, only
 * warns.
 */
static void
check_dependent_column(TypeChange *change, const DependentColumn *dependent)
{
	/* The lock waits for transactions that have encoded values with the former type. */
	LOCKMODE	lockmode = htable_table_was_moved_to_hbase(dependent->relid) ? ShareLock : AccessShareLock;
	Relation	rel = try_table_open(dependent->relid, lockmode);
	const char *column;

	if (rel == NULL)
		return;
	column = get_attname(dependent->relid, dependent->attnum, false);
	change->dependent = dependent;
	if (change->label != NULL && htable_is_hbase_foreign_table(dependent->relid))
		htable_refuse_rename_of_indexed_label(dependent->relid, column, change->label);
	if (htable_is_hbase_foreign_table(dependent->relid) && !htable_table_was_moved_to_hbase(dependent->relid))
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" may have values that no longer fit type %s",
						column, RelationGetRelationName(rel), format_type_be(change->typid)),
				 errdetail_internal("%s", type_change_detail(change)),
				 errhint("Find them with htable_check_table(), or undo the change.")));
	else if (htable_table_was_moved_to_hbase(dependent->relid) && type_change_affects_column(change, rel))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot alter type %s because column \"%s\" of foreign table \"%s\" stores its values",
						format_type_be(change->typid), column, RelationGetRelationName(rel)),
				 errdetail_internal("%s", type_change_detail(change)),
				 errhint("%s %s", type_change_hint(change), htable_migrate_refusal_hint(dependent->relid, ""))));
	/* The altered row type may have new fields, whose types must be locked too. */
	if (htable_table_was_moved_to_hbase(dependent->relid) && get_typtype(change->typid) == TYPTYPE_COMPOSITE)
		htable_migrate_lock_type(change->typid);
	table_close(rel, NoLock);
}

void
htable_migrate_check_altered_type(Oid typid, const char *label)
{
	TypeChange	change = {typid, label, get_typtype(typid) == TYPTYPE_DOMAIN};

	/* Wait for the transactions that have called htable_migrate_lock_type on this type. */
	LockDatabaseObject(TypeRelationId, typid, 0, RowExclusiveLock);
	fmgr_info(F_DOMAIN_IN, &change.domain_input);
	foreach_ptr(const DependentColumn, dependent, add_dependent_columns(NIL, typid, false))
		check_dependent_column(&change, dependent);
}

/* Does any object depend on the row type, or on its array type? */
static bool
row_type_has_dependents(Oid typid)
{
	Relation	catalog = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = begin_scan_of_type_dependents(catalog, typid);
	bool		found = false;
	HeapTuple	tuple;

	while (!found && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend depend = (Form_pg_depend) GETSTRUCT(tuple);

		found = depend->deptype == DEPENDENCY_NORMAL ||
			(depend->classid == TypeRelationId && row_type_has_dependents(depend->objid));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

/* HBase does not store the field names of composite values, so only the number and types of fields matter. */
void
htable_migrate_check_row_type(Oid relid, CommandId start)
{
	Oid			typid = get_rel_type_id(relid);
	HtableMigration *migration;
	bool		differs;

	if (!OidIsValid(typid))
		return;
	/* Lock before looking for dependents: another transaction may not have committed the first one yet. */
	LockDatabaseObject(TypeRelationId, typid, 0, RowExclusiveLock);
	if (!row_type_has_dependents(typid))
		return;
	migration = htable_migration_begin(relid, start);
	differs = migration->dropped != NIL;
	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);

		differs |= !att->attisdropped &&
			(att->atttypid != migration->before[i].typid || att->atttypmod != migration->before[i].typmod ||
			 att->attcollation != migration->collations[i]);
	}
	htable_migration_end(migration);
	if (differs)
		htable_migrate_check_altered_type(typid, NULL);
}

/* ---- values that refer to the database ---- */

/* Is it a type such as regclass, whose text is the name of a database object? */
static bool
is_oid_alias_type(Oid typid)
{
	return typid != MONEYOID && htable_is_session_type(typid);
}

static bool
is_hashed_by_oid(Oid typid)
{
	return type_is_enum(typid) || is_oid_alias_type(typid);
}

bool
htable_partitioning_depends_on_oids(Oid typid, char strategy)
{
	if (strategy == PARTITION_STRATEGY_LIST)
		return false;
	if (strategy == PARTITION_STRATEGY_HASH)
		return htable_contains_type(typid, is_hashed_by_oid);
	return htable_contains_type(typid, is_oid_alias_type);
}

void
htable_warn_of_object_references(Oid relid, AttrNumber attnum)
{
	Oid			typid = get_atttype(relid, attnum);

	if (getBaseType(typid) == OIDOID)
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" must not refer to large objects",
						get_attname(relid, attnum, false), get_rel_name(relid)),
				 errdetail("vacuumlo does not read foreign tables, and would delete these objects.")));
	else if (htable_contains_type(typid, is_oid_alias_type))
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" stores objects by name",
						get_attname(relid, attnum, false), get_rel_name(relid)),
				 errdetail("A value cannot be read after its object has been renamed or dropped.")));
}
