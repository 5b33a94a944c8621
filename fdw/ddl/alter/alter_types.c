/*
 * alter_types.c
 *		ALTER COLUMN TYPE: accepted if the stored bytes mean the same, refused otherwise.
 *
 * A local table would cast each value.  The cells are not rewritten, so reading a cell as the
 * new type must give exactly the cast of its value as the old type.  A few type changes are
 * known to do so for all values.  For any other change every row is decoded with both types
 * and compared, which needs no knowledge of the encodings.  A row key must also be written
 * as before, or a later INSERT could store an equal key a second time.
 *
 * alter_using.c has removed or refused any USING clause.
 */
#include "alter.h"

#include "fdw/read/plan/plan.h"

#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"

#define USE_ALTER_FOREIGN_TABLE_HINT	"To read the same bytes as the new type, use ALTER FOREIGN TABLE."

/* One column before and after ALTER COLUMN TYPE. */
typedef struct ColumnTypeChange
{
	const HtableColumn *before;
	const HtableColumn *after;
	ExprState  *cast;			/* Cast from the old type to the new; its input is a CaseTestExpr. */
} ColumnTypeChange;

/* State of the scan that compares each row as decoded with the old and with the new column types. */
typedef struct OldAndNewTypeScan
{
	const HtableMigration *migration;
	HtableMapping *before;
	HtableMapping *after;
	List	   *changes;		/* The column changes that need the scan. */
	const ColumnTypeChange *key_change;	/* One of the changes of key columns, or NULL. */
	ExprContext *econtext;
	const ColumnTypeChange *first_differing;	/* The first change for which a row differs, or NULL. */
} OldAndNewTypeScan;

static void
refuse_type_change(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change)
{
	const HtableColumn *column = change->after;
	const char *remedy;

	if (column->kind == HTABLE_COLUMN_KEY)
		remedy = "Copy the rows into a new table with INSERT ... SELECT.";
	else
		remedy = "Add a column of the new type, fill it with UPDATE, drop the old column, and rename the new one. "
			"Unless that is one transaction, a trigger must copy the values that are written meanwhile.";
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
					column->name, comparison->after->relname),
			 errdetail("The stored bytes of some %s value do not mean the same as type %s.",
					   format_type_with_typemod(change->before->typid, change->before->typmod),
					   format_type_with_typemod(column->typid, column->typmod)),
			 errhint("%s %s", remedy,
					 htable_migrate_refusal_hint(comparison->after->relid, USE_ALTER_FOREIGN_TABLE_HINT))));
}

/* ---- changes that need no scan ---- */

static bool
is_string_type(Oid typid)
{
	return typid == TEXTOID || typid == VARCHAROID;
}

/* Does every value of the old type keep its bytes and fit the new type? */
static bool
new_type_keeps_all_values(const HtableMapping *mapping, const HtableColumn *before, const HtableColumn *after)
{
	int32		typmod = before->typmod;
	Oid			typid = getBaseTypeAndTypmod(before->typid, &typmod);
	HtableEncoding encoding;

	if (before->typid == after->typid && before->typmod == after->typmod)
		return true;
	/* With a wider type, bytes that did not decode and gave NULL or a skipped row may become values. */
	if (after->kind == HTABLE_COLUMN_KEY && mapping->options->on_bad_key != HTABLE_ON_BAD_ERROR)
		return false;
	if (after->kind != HTABLE_COLUMN_KEY && after->on_bad != HTABLE_ON_BAD_ERROR)
		return false;
	if (typid == after->typid && typmod == after->typmod)
		return true;
	if (is_string_type(typid) && is_string_type(after->typid))
		return after->typmod < 0 || (typmod >= 0 && after->typmod >= typmod);
	if (after->codec == NULL || !htable_type_is_integer(typid) || !htable_type_is_integer(after->typid) ||
		get_typlen(after->typid) < get_typlen(typid))
		return false;
	encoding = after->codec->encoding;
	return before->codec->is_wide ||
		encoding == HTABLE_ENCODING_TEXT || encoding == HTABLE_ENCODING_HIVE || encoding == HTABLE_ENCODING_JSON;
}

/* Refuses a key column whose equal values could become different row keys. */
static void
check_key_stays_unique(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change)
{
	const HtableColumn *before = change->before;
	const HtableColumn *after = change->after;

	if (after->kind == HTABLE_COLUMN_KEY &&
		htable_type_gives_unique_keys(before->typid, before->typmod,
									  comparison->migration->collations[before->attnum - 1], before->codec->encoding) &&
		!htable_type_gives_unique_keys(after->typid, after->typmod, after->collation, after->codec->encoding))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
						after->name, comparison->after->relname),
				 errdetail("Equal values of type %s may be different row keys, so the key would no longer be unique.",
						   format_type_with_typemod(after->typid, after->typmod)),
				 errhint("%s", htable_migrate_refusal_hint(comparison->after->relid, USE_ALTER_FOREIGN_TABLE_HINT))));
}

/* ---- casts ---- */

/* Returns the assignment cast that a local table would apply.  Errors: 42804. */
static Expr *
make_assignment_cast(Oid relid, const HtableColumn *before, const HtableColumn *after)
{
	CaseTestExpr *operand = makeNode(CaseTestExpr);
	Node	   *cast;

	operand->typeId = before->typid;
	operand->typeMod = before->typmod;
	operand->collation = get_typcollation(before->typid);
	cast = coerce_to_target_type(NULL, (Node *) operand, before->typid, after->typid, after->typmod,
								 COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
	if (cast == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("column \"%s\" cannot be cast automatically to type %s",
						after->name, format_type_be(after->typid)),
				 errhint("Add a column of the new type, and fill it with UPDATE. %s",
						 htable_migrate_refusal_hint(relid, USE_ALTER_FOREIGN_TABLE_HINT))));
	assign_expr_collations(NULL, cast);
	return (Expr *) cast;
}

/* Casts a value in place. */
static void
apply_cast(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change, Datum *value, bool *is_null)
{
	comparison->econtext->caseValue_datum = *value;
	comparison->econtext->caseValue_isNull = *is_null;
	*value = ExecEvalExprSwitchContext(change->cast, comparison->econtext, is_null);
}

/* ---- the option `missing` ---- */

/* Re-encodes the option `missing` for the column's new type.  Returns false if the value would be stored as NULL. */
static bool
recode_missing_option(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change)
{
	const HtableColumn *before = change->before;
	bool		is_null = false;
	Datum		value = (Datum) 0;

	if (htable_codec_is_null(before->codec, before->missing))
		return true;
	before->codec->decode(before->codec, (const char *) before->missing.data, before->missing.len, &value, NULL);
	apply_cast(comparison, change, &value, &is_null);
	return !is_null && htable_migrate_set_missing_option(comparison->after->relid, change->after, value);
}

/* Arguments and result of recode_missing_option, for a call through htable_attempt. */
typedef struct MissingOptionRecoding
{
	const OldAndNewTypeScan *comparison;
	const ColumnTypeChange *change;
	bool		succeeded;
} MissingOptionRecoding;

static bool
recode_missing_option_callback(void *arg)
{
	MissingOptionRecoding *conversion = arg;

	conversion->succeeded = recode_missing_option(conversion->comparison, conversion->change);
	return true;
}

/*
 * Re-encodes the option `missing` for the column's new type. Returns false, rather than raising an error, if the new
 * type does not accept the value, or stores it as NULL.
 */
static bool
try_recode_missing_option(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change)
{
	MissingOptionRecoding conversion = {comparison, change, false};
	ErrorData  *error = htable_attempt(recode_missing_option_callback, &conversion, true);

	if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION &&
		ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION)
		ReThrowError(error);
	return conversion.succeeded;
}

/*
 * Converts the option `missing` to the column's new type.  The option is kept, since other writers and time travel
 * may need it.  It is removed only if the new type does not accept its value and every row has the cell.
 */
static void
migrate_missing_option(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change)
{
	Oid			relid = comparison->after->relid;
	AttrNumber	attnum = change->after->attnum;

	if (try_recode_missing_option(comparison, change))
	{
		HtableColumn *column = htable_mapping_column(comparison->after, attnum);
		rc_bytes	recoded = htable_option_bytes(htable_migrate_get_option(relid, attnum, "missing"));

		if (!rc_bytes_equal(recoded, column->missing))
			htable_migrate_refuse_new_default_in_indexes(comparison->migration, comparison->after, column);
		column->missing = recoded;
	}
	else if (!htable_migration_any_row_lacks_cell(comparison->migration, attnum))
	{
		htable_migrate_set_option(relid, attnum, "missing", NULL);
		htable_mapping_column(comparison->before, attnum)->missing.data =
			htable_mapping_column(comparison->after, attnum)->missing.data = NULL;
	}
	else if (!recode_missing_option(comparison, change))
		refuse_type_change(comparison, change);
}

/* ---- rows ---- */

static bool
value_differs_after_type_change(const OldAndNewTypeScan *comparison, const ColumnTypeChange *change,
								TupleTableSlot *slot, TupleTableSlot *earlier)
{
	int			i = change->after->attnum - 1;
	Form_pg_attribute att = htable_migration_attribute(comparison->migration, i + 1);
	Datum		value = earlier->tts_values[i];
	bool		is_null = earlier->tts_isnull[i];

	/* The cast runs first, so that its error is the one that a local table gives. */
	apply_cast(comparison, change, &value, &is_null);
	if (slot == NULL || is_null != slot->tts_isnull[i])
		return true;
	return !is_null && !datum_image_eq(value, slot->tts_values[i], att->attbyval, att->attlen);
}

/* A slot is NULL if the row does not exist with those column types. */
static bool
key_differs_after_type_change(const OldAndNewTypeScan *comparison, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	return slot == NULL || earlier == NULL ||
		!rc_bytes_equal(htable_key_of_slot(comparison->before, earlier, NULL),
						htable_key_of_slot(comparison->after, slot, NULL));
}

static bool
row_differs_after_type_change(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	OldAndNewTypeScan *comparison = arg;

	ResetExprContext(comparison->econtext);
	if (earlier != NULL)
	{
		foreach_ptr(const ColumnTypeChange, change, comparison->changes)
		{
			if (value_differs_after_type_change(comparison, change, slot, earlier) &&
				comparison->first_differing == NULL && slot != NULL)
				comparison->first_differing = change;
		}
	}
	if (comparison->first_differing == NULL && comparison->key_change != NULL &&
		key_differs_after_type_change(comparison, slot, earlier))
		comparison->first_differing = comparison->key_change;
	return comparison->first_differing != NULL;
}

/*
 * Scans all rows, and refuses the type change if one differs between the old and new types.  Bytes that do not decode
 * become NULL or a skipped row, which counts as a difference.
 */
static void
verify_rows_read_same_as_cast(OldAndNewTypeScan *comparison)
{
	HtableRowSearch search = {comparison->after, comparison->before, NIL, row_differs_after_type_change, comparison};

	foreach_ptr(const ColumnTypeChange, change, comparison->changes)
	{
		int			i = change->after->attnum - 1;

		if (change->after->missing.data != NULL)
			migrate_missing_option(comparison, change);
		if (change->after->kind == HTABLE_COLUMN_KEY)
			comparison->key_change = change;
		comparison->before->columns[i]->on_bad = comparison->after->columns[i]->on_bad = HTABLE_ON_BAD_NULL;
		search.attnos = lappend_int(search.attnos, i + 1);
	}

	/* With on_bad_key 'skip', a scan decodes all parts of the row key. */
	if (comparison->key_change != NULL)
		comparison->before->options->on_bad_key = comparison->after->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	if (htable_migrate_any_row_matches(comparison->migration->rel, &search))
		refuse_type_change(comparison, comparison->first_differing);
}

static bool
is_wide_key_of_moved_table(Oid relid, AttrNumber attnum, Oid typid)
{
	return htable_table_was_moved_to_hbase(relid) && htable_type_is_integer(getBaseType(typid)) &&
		htable_migrate_get_option(relid, attnum, "length") != NULL;
}

/*
 * A column whose width changes cannot stay in its packed cell, since later columns would leave their positions.  If it
 * is NULL in all rows, it gets a cell of its own.  Otherwise htable_migrate_verify_types refuses the change.  Likewise,
 * only in a table without rows can a key column with the bytes of a bigint become another type than an integer.
 */
void
htable_migrate_unpack_resized_columns(HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);
	List	   *resized = NIL;

	if (migration->redeclares)
		return;
	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);
		const HtableColumnType *before = &migration->before[i];

		if (att->attisdropped || !OidIsValid(before->typid) || before->typid == att->atttypid)
			continue;
		if (is_wide_key_of_moved_table(relid, i + 1, before->typid) &&
			!htable_type_is_integer(getBaseType(att->atttypid)))
		{
			htable_migrate_set_option(relid, i + 1, "length", NULL);
			migration->resized_keys = bms_add_member(migration->resized_keys, i + 1);
		}
		if (htable_migrate_get_option(relid, i + 1, "position") == NULL ||
			htable_width_at_position(before->typid) == htable_width_at_position(att->atttypid))
			continue;
		htable_migrate_set_option(relid, i + 1, "position", NULL);
		resized = lappend_int(resized, i + 1);
	}
	foreach_int(attnum, resized)
	{
		if (htable_migration_any_row_has_cell(migration, attnum))
			continue;
		htable_migrate_set_option(relid, attnum, "element", NULL);
		htable_migrate_set_option(relid, attnum, "column", NULL);
		htable_migrate_assign_cell(migration, attnum);
	}
}

/* Returns the current mapping with the old types of the columns `attnos`, or NULL if that is invalid. */
static HtableMapping *
mapping_with_old_column_types(const HtableMigration *migration, const HtableMapping *after, List *attnos)
{
	HtableColumnType *types = palloc0(sizeof(HtableColumnType) * after->natts);

	for (int i = 0; i < after->natts; i++)
	{
		const HtableColumn *column = after->columns[i];

		if (list_member_int(attnos, i + 1))
			types[i] = migration->before[i];
		else if (column != NULL)
			types[i] = (HtableColumnType) {column->typid, column->typmod, column->not_null};
	}
	return htable_mapping_try_as(after->relid, types);
}

void
htable_migrate_verify_types(HtableMigration *migration, List *attnos)
{
	OldAndNewTypeScan comparison = {.migration = migration};
	EState	   *estate;

	if (attnos == NIL)
		return;
	comparison.after = htable_migration_mapping(migration);
	comparison.before = mapping_with_old_column_types(migration, comparison.after, attnos);

	/* The table could not be read with the earlier types, so it had no values to keep. */
	if (comparison.before == NULL)
		return;
	estate = CreateExecutorState();
	comparison.econtext = GetPerTupleExprContext(estate);
	foreach_int(attno, attnos)
	{
		ColumnTypeChange *change = palloc(sizeof(ColumnTypeChange));

		change->before = htable_mapping_column(comparison.before, attno);
		change->after = htable_mapping_column(comparison.after, attno);

		/* A virtual generated column has no bytes. */
		if (change->after == NULL)
			continue;
		if (!new_type_keeps_all_values(comparison.after, change->before, change->after))
		{
			change->cast = ExecPrepareExpr(make_assignment_cast(comparison.after->relid, change->before, change->after),
										   estate);
			comparison.changes = lappend(comparison.changes, change);
		}
		check_key_stays_unique(&comparison, change);
		if (bms_is_member(attno, migration->resized_keys) && htable_migration_has_rows(migration))
			refuse_type_change(&comparison, change);
	}
	if (comparison.changes != NIL)
		verify_rows_read_same_as_cast(&comparison);
	FreeExecutorState(estate);
}
