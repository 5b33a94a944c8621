/*
 * migrate_stored_types.c
 *		Changes of enums, row types and domains whose values are stored in HBase.
 *
 * Cells and row keys hold labels and composite values as text, and reading a domain checks its constraints.  So a change
 * of such a type can hide stored values, shift their fields, or make them unreadable.  It is refused if a moved table has
 * such a value.  Other tables get a warning, since their types may have to follow what another program writes.
 *
 * The role that alters a type need not trust the owners of the tables.  So the rows are read as text and base types,
 * which runs no constraint of other domains.
 */
#include "migrate.h"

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
#define DELIMITERS	"{}()[],\"\\"

/* A foreign column that contains the altered type. */
typedef struct Use
{
	Oid			relid;
	AttrNumber	attnum;
	bool		is_nested;		/* The type is inside an array, a range or a composite value. */
} Use;

typedef struct TypeChange
{
	Oid			typid;
	const char *label;			/* The former label of an enum, or NULL. */
	bool		is_domain;

	/* The state of the search in one column. */
	const Use  *use;
	Oid			read_as;
	bool		is_in_missing;	/* The option "missing" has an affected value. */
	FmgrInfo	domain_input;
	void	   *domain_cache;
} TypeChange;

/* ---- the columns ---- */

static SysScanDesc
scan_dependents(Relation catalog, Oid typid)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(TypeRelationId));
	ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(typid));
	return systable_beginscan(catalog, DependReferenceIndexId, true, NULL, lengthof(keys), keys);
}

static List *
add_uses(List *uses, Oid typid, bool is_nested)
{
	Relation	catalog = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = scan_dependents(catalog, typid);
	HeapTuple	tuple;

	check_stack_depth();
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend user = (Form_pg_depend) GETSTRUCT(tuple);

		if (user->classid == TypeRelationId && get_typtype(user->objid) != TYPTYPE_DOMAIN)
			uses = add_uses(uses, user->objid, true);
		/* A domain also depends on the types in its default. */
		else if (user->classid == TypeRelationId && getBaseType(user->objid) == getBaseType(typid))
			uses = add_uses(uses, user->objid, is_nested);
		if (user->classid != RelationRelationId || get_atttype(user->objid, user->objsubid) != typid)
			continue;
		if (htable_migrate_is_our_table(user->objid))
		{
			Use		   *use = palloc(sizeof(Use));

			*use = (Use) {user->objid, user->objsubid, is_nested};
			uses = lappend(uses, use);
		}
		if (OidIsValid(get_rel_type_id(user->objid)))
			uses = add_uses(uses, get_rel_type_id(user->objid), true);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return uses;
}

/* Returns a type that reads the same bytes, and contains no enum, row type or domain of a user. */
static HtableColumnType
plain_type(Oid typid, int32 typmod, bool not_null)
{
	Oid			base = getBaseTypeAndTypmod(typid, &typmod);

	if (base < FirstNormalObjectId)
		return (HtableColumnType) {base, typmod, not_null};
	return (HtableColumnType) {type_is_array(base) ? TEXTARRAYOID : TEXTOID, -1, not_null};
}

/* Returns the declaration with plain types, or NULL if that is invalid. */
static HtableMapping *
plain_mapping(Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);
	HtableColumnType *types = palloc0(sizeof(HtableColumnType) * desc->natts);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped)
			types[i] = plain_type(att->atttypid, att->atttypmod, compat_attribute_not_null(desc, i));
	}
	return htable_mapping_try_as(RelationGetRelid(rel), types);
}

/* ---- the values ---- */

/* A string field that equals the label counts too.  So does any value, if the label would be escaped in it. */
static bool
may_contain_label(const char *text, const char *label)
{
	if (label[0] == '\0' || strpbrk(label, "\"\\") != NULL)
		return true;
	for (const char *at = strstr(text, label); at != NULL; at = strstr(at + 1, label))
	{
		if (at > text && strchr(DELIMITERS, at[-1]) != NULL && strchr(DELIMITERS, at[strlen(label)]) != NULL)
			return true;
	}
	return false;
}

static char *
text_of(const TypeChange *change, Datum value)
{
	Oid			output;
	bool		is_varlena;

	getTypeOutputInfo(change->read_as, &output, &is_varlena);
	return OidOutputFunctionCall(output, value);
}

/* A value that violates a domain raises the domain's own error.  Like PostgreSQL, this does not look for a nested domain. */
static bool
value_is_affected(TypeChange *change, Datum value, bool is_null)
{
	if (change->is_domain && !change->use->is_nested)
	{
		if (change->read_as == getBaseType(change->typid))
			domain_check(value, is_null, change->typid, &change->domain_cache, change->domain_input.fn_mcxt);
		else
			InputFunctionCall(&change->domain_input, is_null ? NULL : text_of(change, value), change->typid, -1);
		return false;
	}
	if (is_null || change->label == NULL)
		return !is_null;
	return change->use->is_nested ? may_contain_label(text_of(change, value), change->label) : strcmp(text_of(change, value), change->label) == 0;
}

static bool
row_is_affected(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	TypeChange *change = arg;

	return value_is_affected(change, slot->tts_values[change->use->attnum - 1], slot->tts_isnull[change->use->attnum - 1]);
}

static bool
column_is_affected(TypeChange *change, Relation rel)
{
	HtableRowSearch search = {plain_mapping(rel), NULL, list_make1_int(change->use->attnum), row_is_affected, change};
	const HtableColumn *column = search.mapping != NULL ? search.mapping->columns[change->use->attnum - 1] : NULL;
	Datum		missing;

	if (column == NULL)
		return search.mapping == NULL;
	change->read_as = column->typid;
	change->is_in_missing = column->missing.data != NULL && !htable_codec_is_null(column->codec, column->missing) &&
		column->codec->decode(column->codec, (const char *) column->missing.data, column->missing.len, &missing, NULL) &&
		value_is_affected(change, missing, false);
	return change->is_in_missing || htable_migrate_find_row(rel, &search);
}

/* ---- the changes ---- */

void
htable_migrate_lock_type(Oid typid)
{
	Oid			relid;

	if (typid < FirstNormalObjectId)
		return;
	check_stack_depth();
	LockDatabaseObject(TypeRelationId, typid, 0, ShareLock);
	htable_migrate_lock_type(GetSysCacheOid1(TYPEOID, Anum_pg_type_typbasetype, ObjectIdGetDatum(typid)));
	htable_migrate_lock_type(get_element_type(typid));
	htable_migrate_lock_type(get_range_subtype(typid));
	htable_migrate_lock_type(get_multirange_range(typid));
	relid = get_typ_typrelid(typid);
	for (AttrNumber attnum = 1; SearchSysCacheExists2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(attnum)); attnum++)
		htable_migrate_lock_type(get_atttype(relid, attnum));
}

static const char *
remedy(const TypeChange *change)
{
	if (change->label == NULL)
		return "Copy the values into a column of a new type.";
	if (change->is_in_missing)
		return "Add the new label with ADD VALUE, and UPDATE all rows. Then DROP NOT NULL removes the column's option \"missing\", and you can SET NOT NULL again.";
	return "Add the new label with ADD VALUE, and UPDATE the rows.";
}

static const char *
consequence(const TypeChange *change)
{
	if (change->label != NULL)
		return psprintf("Its rows and its option \"missing\" keep the label \"%s\", which can no longer be found or read.", change->label);
	return change->is_domain ? "Values that violate the domain's constraints can no longer be read." :
		"HBase keeps the former fields of composite values, which are then unreadable or shifted.";
}

static void
check_use(TypeChange *change, const Use *use)
{
	/* The lock waits for transactions that have encoded values with the former type. */
	Relation	rel = try_table_open(use->relid, htable_migrate_is_moved(use->relid) ? ShareLock : AccessShareLock);
	const char *column;

	if (rel == NULL)
		return;
	column = get_attname(use->relid, use->attnum, false);
	change->use = use;
	if (htable_migrate_is_our_table(use->relid) && !htable_migrate_is_moved(use->relid))
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" may have values that no longer fit type %s",
						column, RelationGetRelationName(rel), format_type_be(change->typid)),
				 errdetail_internal("%s", consequence(change)),
				 errhint("Find them with htable_check_table(), or undo the change.")));
	else if (htable_migrate_is_moved(use->relid) && column_is_affected(change, rel))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot alter type %s because column \"%s\" of foreign table \"%s\" stores its values",
						format_type_be(change->typid), column, RelationGetRelationName(rel)),
				 errdetail_internal("%s", consequence(change)),
				 errhint("%s %s", remedy(change), htable_migrate_hint(use->relid, ""))));
	/* A row type may have new fields. */
	if (htable_migrate_is_moved(use->relid) && get_typtype(change->typid) == TYPTYPE_COMPOSITE)
		htable_migrate_lock_type(change->typid);
	table_close(rel, NoLock);
}

void
htable_migrate_stored_type(Oid typid, const char *label)
{
	TypeChange	change = {typid, label, get_typtype(typid) == TYPTYPE_DOMAIN};
	ListCell   *lc;

	/* This waits for the callers of htable_migrate_lock_type. */
	LockDatabaseObject(TypeRelationId, typid, 0, RowExclusiveLock);
	fmgr_info(F_DOMAIN_IN, &change.domain_input);
	foreach(lc, add_uses(NIL, typid, false))
		check_use(&change, lfirst(lc));
}

/* Is the row type, or its array, the type of anything? */
static bool
has_dependents(Oid typid)
{
	Relation	catalog = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = scan_dependents(catalog, typid);
	bool		found = false;
	HeapTuple	tuple;

	while (!found && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend user = (Form_pg_depend) GETSTRUCT(tuple);

		found = user->deptype == DEPENDENCY_NORMAL || (user->classid == TypeRelationId && has_dependents(user->objid));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

/* The names of fields are not stored, so only their number and types matter. */
void
htable_migrate_row_type(Oid relid, CommandId start)
{
	Oid			typid = get_rel_type_id(relid);
	HtableMigration *migration;
	bool		differs;

	if (!OidIsValid(typid))
		return;
	/* The first dependent may not be committed yet. */
	LockDatabaseObject(TypeRelationId, typid, 0, RowExclusiveLock);
	if (!has_dependents(typid))
		return;
	migration = htable_migration_begin(relid, start);
	differs = migration->dropped != NIL;
	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);

		differs |= !att->attisdropped && (att->atttypid != migration->before[i].typid || att->atttypmod != migration->before[i].typmod ||
										  att->attcollation != migration->collations[i]);
	}
	htable_migration_end(migration);
	if (differs)
		htable_migrate_stored_type(typid, NULL);
}

/* ---- values that refer to the database ---- */

static bool
is_object_name(Oid typid)
{
	return typid != MONEYOID && htable_is_session_type(typid);
}

static bool
is_hashed_by_oid(Oid typid)
{
	return type_is_enum(typid) || is_object_name(typid);
}

bool
htable_migrate_routes_by_oid(Oid typid, char strategy)
{
	return strategy != PARTITION_STRATEGY_LIST && htable_contains_type(typid, strategy == PARTITION_STRATEGY_HASH ? is_hashed_by_oid : is_object_name);
}

void
htable_migrate_warn_of_references(Oid relid, AttrNumber attnum)
{
	Oid			typid = get_atttype(relid, attnum);

	if (getBaseType(typid) == OIDOID)
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" must not refer to large objects", get_attname(relid, attnum, false), get_rel_name(relid)),
				 errdetail("vacuumlo does not read foreign tables, and would delete these objects.")));
	else if (htable_contains_type(typid, is_object_name))
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" stores objects by name", get_attname(relid, attnum, false), get_rel_name(relid)),
				 errdetail("A value cannot be read after its object has been renamed or dropped.")));
}
