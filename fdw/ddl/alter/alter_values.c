/*
 * alter_values.c
 *		Defaults and generated values of existing rows after ADD COLUMN, SET EXPRESSION and DROP NOT NULL.
 *
 * PostgreSQL would store a default in the rows of a local table.  Here the option `missing`
 * stands for it in rows that lack the cell.  That works only for one value, and only if NULL is
 * not an absent cell too: in a NOT NULL column, or in a moved table, which can give NULL a cell.
 * Any other default is accepted only while the table has no rows.
 * ALTER FOREIGN TABLE accepts it always, and reports the difference.
 */
#include "alter.h"

#include "fdw/ddl/import/sample.h"

#include "catalog/heap.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Why existing rows cannot have the value that a local table would give them. */
typedef enum BackfillObstacle
{
	OBSTACLE_PER_ROW,
	OBSTACLE_GENERATED,
	OBSTACLE_NULLABLE,
	OBSTACLE_SHAPE
} BackfillObstacle;

static const struct
{
	const char *detail;
	const char *hint;
}			obstacles[] = {
	[OBSTACLE_PER_ROW] = {
		"Its default is computed for each row, and ALTER TABLE does not write to HBase.",
		"Add the column without a default, fill it with UPDATE, and then set NOT NULL and the default or identity."
	},
	[OBSTACLE_GENERATED] = {
		"It is a stored generated column, and ALTER TABLE does not write to HBase.",
		"Use ALTER FOREIGN TABLE, and then UPDATE a column that the expression uses, as in SET a = a. "
		"Detach a partition for this."
	},
	[OBSTACLE_NULLABLE] = {
		"The column may be NULL, so an absent cell cannot stand for its default.",
		"Add the column NOT NULL. Or add it without a default, set the default, and fill it with UPDATE."
	},
	[OBSTACLE_SHAPE] = {
		"Only a table of shape \"row\" can show a default for an absent cell.",
		"Add the column without a default, and then set the default."
	}
};

static void
refuse_if_table_has_rows(const HtableMigration *migration, AttrNumber attnum, BackfillObstacle obstacle)
{
	if (htable_migration_has_rows(migration))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot fill column \"%s\" in the existing rows of foreign table \"%s\"",
						NameStr(htable_migration_attribute(migration, attnum)->attname),
						RelationGetRelationName(migration->rel)),
				 errdetail_internal("%s", obstacles[obstacle].detail),
				 errhint("%s", obstacles[obstacle].hint)));
}

/* Reports that existing rows cannot get an added column's default: as an error, a warning or a notice. */
static void
report_default_not_applied(const HtableMigration *migration, AttrNumber attnum, BackfillObstacle obstacle)
{
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	const char *relname = RelationGetRelationName(migration->rel);

	if (!migration->redeclares && (!migration->may_skip_backfill || att->attnotnull))
		refuse_if_table_has_rows(migration, attnum, obstacle);
	else if (obstacle == OBSTACLE_NULLABLE)
		ereport(NOTICE,
				(errmsg("existing rows of foreign table \"%s\" are NULL in column \"%s\"",
						relname, NameStr(att->attname)),
				 errhint("Write the default with UPDATE, or add the column as NOT NULL, "
						 "which gives existing rows the default.")));
	else if (obstacle != OBSTACLE_SHAPE)
		ereport(att->attnotnull ? WARNING : NOTICE,
				(errmsg("existing rows of foreign table \"%s\" have no value in column \"%s\"",
						relname, NameStr(att->attname)),
				 errdetail("Its default is computed for each row."),
				 att->attnotnull ?
				 errhint("Queries may miss these rows. Drop NOT NULL, UPDATE the rows, and set NOT NULL again.") :
				 errhint("Use UPDATE to give these rows a value.")));
}

bool
htable_migrate_set_missing_option(Oid relid, const HtableColumn *column, Datum value)
{
	StringInfoData buffer;
	rc_bytes	bytes;

	initStringInfo(&buffer);
	column->codec->encode(column->codec, value, &buffer);
	bytes = (rc_bytes) {(const uint8_t *) buffer.data, buffer.len};
	if (htable_codec_is_null(column->codec, bytes))
		return false;
	htable_migrate_set_option(relid, column->attnum, "missing", htable_declare_bytes(bytes));
	return true;
}

/*
 * Gives NULL a cell, so that an absent cell can stand for a default.  Returns false unless the column is in encoding
 * "postgres", and none of its values can be the byte FF.  Other programs' tables keep their form of NULL, and so do
 * indexed columns, since the checksum of an index covers it.
 */
static bool
try_to_store_null_as_cell(const HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	const HtableMapping *mapping = htable_mapping_make(relid);
	const HtableColumn *column = htable_mapping_column(mapping, attnum);
	Oid			type = getBaseType(column->typid);

	if (migration->may_skip_backfill || !htable_table_was_moved_to_hbase(relid))
		return false;
	if (column->codec->declares_null)
		return true;
	if (column->codec->encoding != HTABLE_ENCODING_POSTGRES)
		return false;
	/* A value of these types can be the byte FF. */
	if (type == BYTEAOID || type == CHAROID || (GetDatabaseEncoding() == PG_SQL_ASCII && type_is_collatable(type)))
		return false;
	if (htable_column_is_indexed_or_key(mapping, column))
		return false;
	htable_migrate_set_option(relid, attnum, "null", "\\xFF");
	return true;
}

/* ---- ADD COLUMN ---- */

/*
 * Returns the default of the ADD COLUMN sub-command, or NULL if there is none.  The catalog
 * does not have it if a later sub-command has set another.  With `checks_null`, a domain without
 * a default gets a NULL cast to the domain, so that evaluating it checks the domain's constraints.
 */
static Node *
default_given_in_add_column(Form_pg_attribute att, const ColumnDef *definition, bool checks_null)
{
	Node	   *value;

	if (definition->raw_default != NULL)
		return cookDefault(make_parsestate(NULL), copyObject(definition->raw_default), att->atttypid, att->atttypmod,
						   NameStr(att->attname), '\0');
	value = get_typdefault(att->atttypid);
	if (value == NULL && checks_null && get_typtype(att->atttypid) == TYPTYPE_DOMAIN)
		value = (Node *) makeNullConst(getBaseType(att->atttypid), -1, InvalidOid);
	if (value == NULL)
		return NULL;
	return coerce_to_target_type(NULL, value, exprType(value), att->atttypid, att->atttypmod,
								 COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
}

/* Stores an added column's constant default in its option `missing`, or reports why that is not possible. */
static void
store_default_in_missing_option(HtableMigration *migration, AttrNumber attnum, Datum value)
{
	Oid			relid = RelationGetRelid(migration->rel);
	const HtableMapping *mapping = migration->redeclares ? htable_mapping_try(relid) : htable_mapping_make(relid);

	if (mapping == NULL)
		return;
	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		report_default_not_applied(migration, attnum, OBSTACLE_SHAPE);
	else if (!htable_mapping_column(mapping, attnum)->not_null &&
			 (migration->may_skip_backfill || !htable_migration_has_rows(migration) ||
			  !try_to_store_null_as_cell(migration, attnum)))
		report_default_not_applied(migration, attnum, OBSTACLE_NULLABLE);
	else if (!htable_migrate_set_missing_option(relid, htable_mapping_column(mapping, attnum), value) &&
			 !migration->redeclares)
	{
		/*
		 * Encoding "phoenix" stores an empty string as NULL.  Encoding "text" keeps it, and has the same
		 * bytes otherwise.
		 */
		htable_migrate_set_option(relid, attnum, "encoding", "text");
		htable_migrate_set_missing_option(relid, htable_mapping_column(htable_mapping_make(relid), attnum), value);
	}
}

void
htable_migrate_apply_default(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition)
{
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	Node	   *expression;
	EState	   *estate;
	Datum		value;
	bool		is_null;

	if (compat_attribute_is_virtual(att))
		return;
	if (definition->generated != '\0')
	{
		report_default_not_applied(migration, attnum, OBSTACLE_GENERATED);
		return;
	}
	if (definition->identity != '\0')
	{
		report_default_not_applied(migration, attnum, OBSTACLE_PER_ROW);
		return;
	}
	expression = default_given_in_add_column(att, definition, !migration->redeclares);
	if (expression == NULL)
		return;
	expression = (Node *) expression_planner((Expr *) expression);
	if (contain_volatile_functions(expression))
	{
		report_default_not_applied(migration, attnum, OBSTACLE_PER_ROW);
		return;
	}

	/* The constraints of a domain are checked for each row, so an empty table passes them. */
	if (!migration->redeclares && IsA(expression, CoerceToDomain) && !htable_migration_has_rows(migration))
		return;
	estate = CreateExecutorState();
	value = ExecEvalExprSwitchContext(ExecPrepareExpr((Expr *) expression, estate),
									  GetPerTupleExprContext(estate), &is_null);
	if (!is_null)
		store_default_in_missing_option(migration, attnum, value);
	FreeExecutorState(estate);
}

void
htable_warn_default_not_applied(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition)
{
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	bool		has_default;

	if (migration->redeclares || !att->attnotnull || compat_attribute_is_virtual(att))
		return;
	has_default = definition->raw_default != NULL || get_typdefault(att->atttypid) != NULL;
	if (has_default && htable_migrate_get_option(att->attrelid, attnum, "missing") == NULL)
		ereport(WARNING,
				(errmsg("existing rows of foreign table \"%s\" do not get the default of column \"%s\"",
						RelationGetRelationName(migration->rel), NameStr(att->attname)),
				 errdetail("A column with options declares cells that HBase has. "
						   "Queries may leave out rows that lack a NOT NULL cell."),
				 errhint("Write the default with UPDATE, or give its bytes as the option \"missing\".")));
}

/* ---- SET EXPRESSION, DROP NOT NULL ---- */

void
htable_migrate_check_set_expression(HtableMigration *migration, AttrNumber attnum)
{
	/* A virtual column's values change immediately, so have its NOT NULL constraint verified again. */
	if (compat_attribute_is_virtual(htable_migration_attribute(migration, attnum)))
		migration->before[attnum - 1].not_null = false;
	else if (!migration->may_skip_backfill)
		refuse_if_table_has_rows(migration, attnum, OBSTACLE_GENERATED);
	else
		ereport(NOTICE,
				(errmsg("existing rows keep their values in column \"%s\"",
						NameStr(htable_migration_attribute(migration, attnum)->attname)),
				 errhint("UPDATE a column that the expression uses.")));
}

void
htable_drop_missing_option_if_nullable(HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);

	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(migration->rel); attnum++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, attnum);
		const char *name = NameStr(att->attname);
		bool		became_nullable = migration->before[attnum - 1].not_null && !att->attnotnull;

		if (!became_nullable || compat_attribute_is_virtual(att))
			continue;
		if (htable_column_is_only_reinterpreted(migration, attnum) ||
			htable_migrate_get_option(relid, attnum, "missing") == NULL)
			continue;
		if (!htable_migration_any_row_lacks_cell(migration, attnum))
			htable_migrate_set_option(relid, attnum, "missing", NULL);
		else if (!try_to_store_null_as_cell(migration, attnum))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot allow NULL in column \"%s\" of foreign table \"%s\"",
							name, RelationGetRelationName(migration->rel)),
					 errdetail("Some rows lack its cell and show the value of its option \"missing\"."),
					 errhint("First write the cell into all rows: UPDATE %s SET %s = %s.",
							 quote_identifier(RelationGetRelationName(migration->rel)), quote_identifier(name),
							 quote_identifier(name))));
	}
}
