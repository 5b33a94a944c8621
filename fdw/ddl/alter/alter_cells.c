/*
 * alter_cells.c
 *		Keeps columns mapped to the right cells after RENAME, DROP COLUMN and ADD COLUMN.
 *
 * By default a column maps to the cell of its name, and a table to the HBase table of its name.
 * So a rename writes the old name into an option.  A dropped column leaves its cells in
 * HBase, so a later column must not get them.  The table's option `former_columns` records
 * them, and survives pg_dump.  Its entries have the syntax of the option `column`:
 *
 *	- Each dropped column has exactly one entry with a colon.  If the catalog has more dropped
 *	  columns than that, some were dropped without a record, for example by version 1.2.
 *	- An entry without a colon is the former name of a column that was mapped to another cell.
 *
 * A "cell spec" in this file is a value in that syntax, such as "family:qualifier" or ":key".
 */
#include "alter.h"

#include "fdw/ddl/import/sample.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Timeout for asking the HBase master whether a column family exists. */
#define FAMILY_LOOKUP_TIMEOUT_MS	2000

/* A parsed value of the option `column`: one cell, or the cells of a map column. */
typedef struct CellSpec
{
	rc_bytes	family;			/* Column family; empty for special values such as ":key". */
	rc_bytes	qualifier;		/* Column qualifier; for a map, the prefix of its qualifiers. */
	bool		is_map;
} CellSpec;

/* ---- cell specs ---- */

/* Writes each occurrence of a separator as \xNN. */
static char *
escape_separator(const char *text, char separator)
{
	StringInfoData escaped;

	initStringInfo(&escaped);
	for (const char *c = text; *c != '\0'; c++)
	{
		if (*c == separator)
			appendStringInfo(&escaped, "\\x%02X", separator);
		else
			appendStringInfoChar(&escaped, *c);
	}
	return escaped.data;
}

/* Returns a column's name as a qualifier in the syntax of the option `column`, with colons escaped. */
static char *
name_as_escaped_qualifier(const char *name)
{
	return escape_separator(htable_declare_qualifier(htable_mapping_name(name)), ':');
}

/* Adds the table's family to a plain qualifier.  The result always has a colon. */
static const char *
prefix_with_default_family(Oid relid, const char *column)
{
	const char *family = htable_migrate_get_option(relid, 0, "family");

	if (strchr(column, ':') != NULL)
		return column;
	return psprintf("%s:%s", family != NULL ? family : "", column);
}

static CellSpec
parse_cell_spec(const char *column)
{
	const char *colon = strchr(column, ':');
	bool		has_prefix = colon[strlen(colon) - 1] == '*';
	CellSpec	spec = {
		.family = htable_option_bytes(pnstrdup(column, colon - column)),
		.qualifier = htable_option_bytes(colon + 1),
		.is_map = has_prefix || colon[1] == '\0'
	};

	if (has_prefix)
		spec.qualifier.len--;
	return spec;
}

static bool
column_is_in_key_option(Oid relid, const char *name)
{
	return htable_option_key_place(htable_migrate_get_option(relid, 0, "key"), name) >= 0;
}

/* Returns the cell spec ("family:qualifier", ":key" or the like) of a column with this name and these options. */
static const char *
cell_spec_of_column(Oid relid, const char *name, List *options)
{
	const char *column = htable_migrate_option_value(options, "column");

	if (column == NULL && column_is_in_key_option(relid, name))
		return ":key";

	if (column == NULL)
		return prefix_with_default_family(relid, name_as_escaped_qualifier(name));

	/* A plain qualifier is never a map, even if it ends with an asterisk. */
	if (strchr(column, ':') == NULL)
		column = htable_declare_qualifier(htable_option_bytes(column));
	return prefix_with_default_family(relid, column);
}

/* Does the parsed `column` option `spec` name this cell, or a map that includes it? */
static bool
cell_spec_covers_cell(CellSpec spec, CellSpec cell)
{
	if (spec.is_map)
		cell.qualifier.len = Min(cell.qualifier.len, spec.qualifier.len);
	return rc_bytes_equal(spec.family, cell.family) && rc_bytes_equal(spec.qualifier, cell.qualifier);
}

/* Returns the cells ("family:qualifier" or the like) of all stored columns but the column `except`, as strings. */
static List *
cell_specs_in_use(const HtableMigration *migration, AttrNumber except)
{
	Oid			relid = RelationGetRelid(migration->rel);
	List	   *specs = NIL;

	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(migration->rel); attnum++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, attnum);

		if (attnum != except && !att->attisdropped && !compat_attribute_is_virtual(att))
			specs = lappend(specs, pstrdup(cell_spec_of_column(relid, NameStr(att->attname),
															   GetForeignColumnOptions(relid, attnum))));
	}
	return specs;
}

/* ---- lists in options ---- */

static List *
split_table_option_into_list(Oid relid, const char *option)
{
	return htable_option_entries(htable_migrate_get_option(relid, 0, option));
}

static void
append_to_list_option(Oid relid, const char *option, const char *entry)
{
	const char *before = htable_migrate_get_option(relid, 0, option);
	const char *value = escape_separator(entry, ',');

	if (before != NULL)
		value = psprintf("%s,%s", before, value);
	htable_migrate_set_option(relid, 0, option, value);
}

/*
 * Does one of the strings in `specs`, which have the syntax of the option `column`, name the cell or a map that
 * includes it?
 */
static bool
any_cell_spec_covers_cell(Oid relid, List *specs, CellSpec cell)
{
	foreach_ptr(const char, spec, specs)
	{
		if (cell_spec_covers_cell(parse_cell_spec(prefix_with_default_family(relid, spec)), cell))
			return true;
	}
	return false;
}

/* Adds a column's old name to former_columns, unless `cell_spec` or an existing entry covers that name's cell. */
static void
record_former_column_name(Oid relid, const char *name, const char *cell_spec)
{
	CellSpec	cell = parse_cell_spec(cell_spec_of_column(relid, name, NIL));

	if (!any_cell_spec_covers_cell(relid, lappend(split_table_option_into_list(relid, "former_columns"),
												  pstrdup(cell_spec)), cell))
		append_to_list_option(relid, "former_columns", name_as_escaped_qualifier(name));
}

/* ---- RENAME ---- */

void
htable_rename_column_in_key_option(Oid relid, const char *old_name, const char *new_name)
{
	StringInfoData key;

	if (!column_is_in_key_option(relid, old_name))
		return;
	initStringInfo(&key);
	foreach_ptr(const char, column, htable_option_key_names(htable_migrate_get_option(relid, 0, "key")))
	{
		const char *name = strcmp(column, old_name) == 0 ? new_name : column;

		if (name != NULL)
			appendStringInfo(&key, "%s%s", key.len > 0 ? ", " : "", quote_identifier(name));
	}
	htable_migrate_set_option(relid, 0, "key", key.len > 0 ? key.data : NULL);
}

void
htable_keep_hbase_table_after_rename(Oid relid, const char *old_name)
{
	const char *ignored;

	if (htable_migrate_get_option(relid, 0, "table_name") == NULL &&
		htable_check_table_name(old_name, &ignored) == NULL)
		htable_migrate_set_option(relid, 0, "table_name", old_name);
}

void
htable_keep_cell_after_rename(Oid relid, AttrNumber attnum, const char *old_name)
{
	List	   *options = GetForeignColumnOptions(relid, attnum);
	const char *family = htable_migrate_get_option(relid, 0, "family");
	const char *cell = htable_declare_qualifier(htable_mapping_name(old_name));

	if (column_is_in_key_option(relid, get_attname(relid, attnum, false)))
		record_former_column_name(relid, old_name, ":key");
	else if (htable_migrate_option_value(options, "column") != NULL)
		record_former_column_name(relid, old_name, cell_spec_of_column(relid, old_name, options));
	else if (strchr(cell, ':') == NULL)
		htable_migrate_set_option(relid, attnum, "column", cell);
	else if (family != NULL)
		htable_migrate_set_option(relid, attnum, "column", psprintf("%s:%s", family, cell));
	else
		htable_migrate_set_option(relid, attnum, "column", name_as_escaped_qualifier(old_name));
}

void
htable_keep_file_field_after_rename(Oid relid, AttrNumber attnum, const char *old_name)
{
	if (attnum > 0 && htable_migrate_get_option(relid, attnum, "column") == NULL)
		htable_migrate_set_option(relid, attnum, "column", name_as_escaped_qualifier(old_name));
}

/* ---- DROP COLUMN ---- */

static bool
table_has_shape_option(Oid relid, const char *shape)
{
	const char *given = htable_migrate_get_option(relid, 0, "shape");

	return pg_strcasecmp(given != NULL ? given : "row", shape) == 0;
}

/* Refuses to drop a row key column, or a column with a cell in shape "versions" (0A000). */
static void
check_column_may_be_dropped(const HtableMigration *migration, const char *name, const char *cell_spec)
{
	bool		is_key = strcmp(cell_spec, ":key") == 0;

	if (is_key || (cell_spec[0] != ':' && table_has_shape_option(RelationGetRelid(migration->rel), "versions")))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot drop column \"%s\" of foreign table \"%s\"",
						name, RelationGetRelationName(migration->rel)),
				 is_key ? errdetail("The column is part of the row key, which HBase cannot change.") :
				 errdetail("In shape \"versions\" the rows that have only this column's cell would disappear."),
				 errhint("Copy the rows into a new table with INSERT ... SELECT. %s",
						 htable_migrate_refusal_hint(RelationGetRelid(migration->rel), "To declare the same "
													 "bytes without the column, use ALTER FOREIGN TABLE."))));
}

/* Does HBase confirm that the table lacks the family?  Users drop a column of such a family to fix the declaration. */
static bool
hbase_table_lacks_family(const HtableMigration *migration, rc_bytes family)
{
	const HtableMapping *mapping = htable_mapping_try(RelationGetRelid(migration->rel));
	Oid			serverid = GetForeignServerIdByRelId(RelationGetRelid(migration->rel));
	Oid			userid = htable_migrate_role_for_reading(migration->rel, serverid);
	HtableConnection *connection;
	const HtableFamilies *families;
	rc_error	ignored;

	if (mapping == NULL || !htable_session_can_connect(serverid, userid))
		return false;
	connection = htable_session_acquire(serverid, userid);
	htable_session_own(connection);
	families = htable_families_now(connection, mapping->table_name, FAMILY_LOOKUP_TIMEOUT_MS, &ignored);
	htable_session_release_owned(connection);
	return families != NULL && htable_families_find(families, family) == NULL;
}

/*
 * Keeps the family of a dropped column declared.  Otherwise rows that have cells only there
 * would disappear, and DELETE would leave cells behind.
 */
static void
keep_dropped_family_declared(const HtableMigration *migration, const char *cell_spec)
{
	Oid			relid = RelationGetRelid(migration->rel);
	char	   *name = pnstrdup(cell_spec, strcspn(cell_spec, ":"));
	const char *default_family = htable_migrate_get_option(relid, 0, "family");
	rc_bytes	family = htable_option_bytes(name);

	if (family.len == 0 || !table_has_shape_option(relid, "row"))
		return;
	foreach_ptr(const char, spec, cell_specs_in_use(migration, 0))
	{
		if (rc_bytes_equal(parse_cell_spec(spec).family, family))
			return;
	}
	foreach_ptr(const char, extra_family, split_table_option_into_list(relid, "extra_families"))
	{
		if (rc_bytes_equal(htable_option_bytes(extra_family), family))
			return;
	}
	if ((default_family != NULL && strcmp(default_family, name) == 0) || !hbase_table_lacks_family(migration, family))
		append_to_list_option(relid, "extra_families", name);
}

void
htable_migrate_record_dropped_columns(HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);

	foreach_ptr(const HtableDroppedColumn, column, migration->dropped)
	{
		const char *cell_spec = cell_spec_of_column(relid, column->name, column->options);

		if (!migration->redeclares && !column->is_virtual)
		{
			check_column_may_be_dropped(migration, column->name, cell_spec);
			keep_dropped_family_declared(migration, cell_spec);
		}
		htable_rename_column_in_key_option(relid, column->name, NULL);
		append_to_list_option(relid, "former_columns", cell_spec);
		record_former_column_name(relid, column->name, cell_spec);
	}
}

/* ---- ADD COLUMN ---- */

/* If the table has no option `family`, sets it to the first family that its columns or extra_families name. */
static void
choose_default_family(Oid relid, List *specs)
{
	foreach_ptr(const char, spec, list_concat_copy(specs, split_table_option_into_list(relid, "extra_families")))
	{
		if (spec[0] != ':' && htable_migrate_get_option(relid, 0, "family") == NULL)
			htable_migrate_set_option(relid, 0, "family", pnstrdup(spec, strcspn(spec, ":")));
	}
}

/*
 * Returns a qualifier that nobody has used.  A counter could repeat one that another foreign
 * table, an earlier declaration or another program has written, so the suffix is random.
 */
static char *
make_random_unused_qualifier(const char *name)
{
	uint32		suffix;

	if (!pg_strong_random(&suffix, sizeof(suffix)))
		elog(ERROR, "could not generate a random qualifier");
	return psprintf("%s_%08x", name_as_escaped_qualifier(name), suffix);
}

/* Refuses a new column whose cell lies within a map column (0A000). */
static void
check_cell_not_in_map_column(const HtableMigration *migration, const char *name, List *specs, CellSpec cell)
{
	foreach_ptr(const char, spec_text, specs)
	{
		CellSpec	spec = parse_cell_spec(spec_text);

		if (spec.is_map && cell_spec_covers_cell(spec, cell))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("column \"%s\" of foreign table \"%s\" would share its cell with a map",
							name, RelationGetRelationName(migration->rel)),
					 errdetail("Another column shows all cells of \"%s\".", spec_text),
					 errhint("Name a cell with OPTIONS (column 'family:qualifier'), "
							 "or set the option \"family\" of the foreign table to another family.")));
	}
}

/* Maps an added column to a cell that nobody has used.  `specs` are the cells of the other columns. */
static void
assign_unused_cell(const HtableMigration *migration, AttrNumber attnum, const char *name, List *specs)
{
	Oid			relid = RelationGetRelid(migration->rel);
	char	   *qualifier = make_random_unused_qualifier(name);

	check_cell_not_in_map_column(migration, name, specs, parse_cell_spec(prefix_with_default_family(relid, qualifier)));
	htable_migrate_set_option(relid, attnum, "column", qualifier);
}

/* Gives an added column the encoding "text" if the table's encoding does not support its type. */
static void
choose_added_column_encoding(const HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	Size		size = sizeof(HtableColumnType) * RelationGetNumberOfAttributes(migration->rel);
	HtableColumnType *types = memcpy(palloc(size), migration->before, size);

	types[attnum - 1] = (HtableColumnType) {att->atttypid, att->atttypmod, false};
	if (htable_mapping_try_as(relid, types) == NULL && htable_mapping_try_as(relid, migration->before) != NULL)
		htable_migrate_set_option(relid, attnum, "encoding", "text");
}

void
htable_migrate_assign_cell(HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	const char *name = pstrdup(NameStr(att->attname));
	const char *marker = htable_migrate_get_option(relid, 0, "row_marker");
	List	   *specs;
	CellSpec	cell;

	if (compat_attribute_is_virtual(att) || table_has_shape_option(relid, "cells") ||
		column_is_in_key_option(relid, name))
		return;
	choose_default_family(relid, cell_specs_in_use(migration, attnum));
	specs = cell_specs_in_use(migration, attnum);
	cell = parse_cell_spec(cell_spec_of_column(relid, name, NIL));
	if (any_cell_spec_covers_cell(relid, specs, cell) ||
		any_cell_spec_covers_cell(relid, split_table_option_into_list(relid, "former_columns"), cell) ||
		(marker != NULL && any_cell_spec_covers_cell(relid, list_make1(pstrdup(marker)), cell)))
		assign_unused_cell(migration, attnum, name, specs);
	choose_added_column_encoding(migration, attnum);
}

static bool
is_cell_of_single_column(List *specs, CellSpec cell)
{
	foreach_ptr(const char, spec_text, specs)
	{
		CellSpec	spec = parse_cell_spec(spec_text);

		if (!spec.is_map && cell_spec_covers_cell(spec, cell))
			return true;
	}
	return false;
}

/*
 * A column whose name is the cell of another one, as after a RENAME, gets its own, since a write would change both.
 * A member of a map may be meant, and the map would cover any other cell of that name too.
 */
void
htable_check_column_cell_is_unique(HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	const char *name = pstrdup(NameStr(att->attname));
	CellSpec	cell = parse_cell_spec(cell_spec_of_column(relid, name, NIL));
	List	   *specs = cell_specs_in_use(migration, attnum);
	bool		is_generated = att->attgenerated != '\0';

	if (compat_attribute_is_virtual(att) || htable_migrate_get_option(relid, attnum, "column") != NULL ||
		column_is_in_key_option(relid, name))
		return;
	if (is_cell_of_single_column(specs, cell))
	{
		assign_unused_cell(migration, attnum, name, specs);
		if (!is_generated)
			ereport(WARNING,
					(errmsg("column \"%s\" of foreign table \"%s\" gets a new, empty cell",
							name, RelationGetRelationName(migration->rel)),
					 errdetail("Another column shows the cell with its name."),
					 errhint("To show that cell in both, set the new column's option \"column\" to its name.")));
	}
	else if (any_cell_spec_covers_cell(relid, specs, cell))
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" shows the same cell as another column",
						name, RelationGetRelationName(migration->rel)),
				 errdetail("A write to one of them changes both."),
				 errhint("Name a cell with the option \"column\", "
						 "or add the column with ALTER TABLE and without options.")));
}

bool
htable_new_family_would_add_rows(const HtableMigration *migration, const HtableColumnType *types_before,
								 HtableMapping *mapping, HtableColumn *column)
{
	const HtableMapping *before = htable_mapping_try_as(mapping->relid, types_before);
	HtableRowSearch search = {.mapping = mapping};

	if (before == NULL || htable_mapping_reads_family(before, column->family))
		return false;
	mapping->families = &column->family;
	mapping->nfamilies = 1;
	return htable_migrate_any_row_matches(migration->rel, &search);
}

void
htable_check_column_adds_no_rows(HtableMigration *migration, AttrNumber attnum)
{
	HtableMapping *mapping = htable_mapping_try(RelationGetRelid(migration->rel));
	HtableColumn *column = mapping != NULL ? htable_mapping_column(mapping, attnum) : NULL;
	bool		of_versions;
	bool		adds_rows;

	if (column == NULL || column->kind != HTABLE_COLUMN_CELL)
		return;
	of_versions = mapping->options->shape == HTABLE_SHAPE_VERSIONS;
	if (of_versions)
		adds_rows = htable_migration_any_row_has_cell(migration, attnum);
	else
		adds_rows = htable_new_family_would_add_rows(migration, migration->before, mapping, column);
	if (adds_rows)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("column \"%s\" may add rows to foreign table \"%s\"", column->name, mapping->relname),
				 of_versions ? errdetail("HBase has versions of its cell, and each timestamp is a row.") :
				 errdetail("Its column family \"%s\" has rows, and no other column uses it.",
						   htable_show_bytes((const char *) column->family.data, column->family.len)),
				 errhint("Name a cell with OPTIONS (column 'family:qualifier'), "
						 "or use ALTER FOREIGN TABLE to show these cells.")));
}

static bool
has_unrecorded_dropped_columns(const HtableMigration *migration)
{
	int			unrecorded = 0;

	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(migration->rel); attnum++)
	{
		if (htable_migration_attribute(migration, attnum)->attisdropped)
			unrecorded++;
	}
	foreach_ptr(const char, entry, split_table_option_into_list(RelationGetRelid(migration->rel), "former_columns"))
	{
		if (strchr(entry, ':') != NULL)
			unrecorded--;
	}
	return unrecorded > 0;
}

void
htable_migrate_check_cell_unused(HtableMigration *migration, AttrNumber attnum)
{
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);

	if (compat_attribute_is_virtual(att))
		return;
	/* Columns that were dropped before htable_move have no cells in HBase. */
	if (htable_table_was_moved_to_hbase(att->attrelid))
		return;
	if (has_unrecorded_dropped_columns(migration) &&
		htable_migrate_get_option(att->attrelid, attnum, "column") == NULL &&
		htable_migration_any_row_has_cell(migration, attnum))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("column \"%s\" of foreign table \"%s\" may show the values of a dropped column",
						NameStr(att->attname), RelationGetRelationName(migration->rel)),
				 errdetail("Some rows have a cell of this name, "
						   "and the table has dropped columns whose cells are not recorded."),
				 errhint("List the cell of each dropped column as family:qualifier in the option \"former_columns\" "
						 "of the foreign table.")));
}
