/*
 * migrate_cells.c
 *		Which cell a column shows after RENAME, DROP COLUMN and ADD COLUMN.
 *
 * By default a column shows the cell of its name, and a table the HBase table of its name.
 * So a rename first writes the old name into an option.  A dropped column leaves its cells in
 * HBase, so a later column must not get them.  The table's option `former_columns` remembers
 * them, also through pg_dump.  Its entries have the syntax of the option `column`:
 *
 *	- Each dropped column has exactly one entry with a colon.  If the catalog has more dropped
 *	  columns than that, some were dropped without a record, for example by version 1.2.
 *	- An entry without a colon is the former name of a column that showed another cell.
 */
#include "migrate.h"

#include "fdw/import/sample.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* The master has so many milliseconds to say that a family does not exist. */
#define FAMILIES_PATIENCE	2000

/* The cells that a value of the option `column` names. */
typedef struct Place
{
	rc_bytes	family;			/* It is empty for words such as ":key". */
	rc_bytes	qualifier;		/* For a map this is the prefix. */
	bool		is_map;
} Place;

/* ---- places ---- */

/* Returns a column's name as a qualifier in the syntax of options, without a colon. */
static char *
escaped_name(const char *name)
{
	StringInfoData escaped;

	initStringInfo(&escaped);
	for (const char *c = htable_declare_qualifier(htable_mapping_name(name)); *c != '\0'; c++)
	{
		if (*c == ':')
			appendStringInfoString(&escaped, "\\x3A");
		else
			appendStringInfoChar(&escaped, *c);
	}
	return escaped.data;
}

/* Adds the table's family to a plain qualifier.  The result always has a colon. */
static const char *
with_family(Oid relid, const char *column)
{
	const char *family = htable_migrate_option(relid, 0, "family");

	return strchr(column, ':') != NULL ? column : psprintf("%s:%s", family != NULL ? family : "", column);
}

static Place
parse_place(const char *column)
{
	const char *colon = strchr(column, ':');
	bool		has_prefix = colon[strlen(colon) - 1] == '*';
	Place		place = {
		.family = htable_option_bytes(pnstrdup(column, colon - column)),
		.qualifier = htable_option_bytes(colon + 1),
		.is_map = has_prefix || colon[1] == '\0'
	};

	place.qualifier.len -= has_prefix ? 1 : 0;
	return place;
}

static bool
is_in_key(Oid relid, const char *name)
{
	return htable_option_key_place(htable_migrate_option(relid, 0, "key"), name) >= 0;
}

/* Returns what a column with this name and these options shows, with a colon. */
static const char *
shown_by(Oid relid, const char *name, List *options)
{
	const char *column = htable_migrate_value(options, "column");

	if (column == NULL && is_in_key(relid, name))
		return ":key";

	/* A plain qualifier is never a map, even if it ends with an asterisk. */
	if (column != NULL && strchr(column, ':') == NULL)
		column = htable_declare_qualifier(htable_option_bytes(column));
	return with_family(relid, column != NULL ? column : escaped_name(name));
}

static bool
covers(Place place, Place cell)
{
	if (place.is_map)
		cell.qualifier.len = Min(cell.qualifier.len, place.qualifier.len);
	return rc_bytes_equal(place.family, cell.family) && rc_bytes_equal(place.qualifier, cell.qualifier);
}

/* Returns the places of the stored columns, except for one, as strings. */
static List *
places_in_use(const HtableMigration *migration, AttrNumber except)
{
	Oid			relid = RelationGetRelid(migration->rel);
	List	   *places = NIL;

	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(migration->rel); attnum++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, attnum);

		if (attnum != except && !att->attisdropped && !compat_attribute_is_virtual(att))
			places = lappend(places, pstrdup(shown_by(relid, NameStr(att->attname), GetForeignColumnOptions(relid, attnum))));
	}
	return places;
}

/* ---- lists in options ---- */

static List *
entries_of(Oid relid, const char *option)
{
	return htable_option_entries(htable_migrate_option(relid, 0, option));
}

static void
append_entry(Oid relid, const char *option, const char *entry)
{
	const char *before = htable_migrate_option(relid, 0, option);
	StringInfoData list;

	initStringInfo(&list);
	if (before != NULL)
		appendStringInfo(&list, "%s,", before);
	for (const char *c = entry; *c != '\0'; c++)
	{
		if (*c == ',')
			appendStringInfoString(&list, "\\x2C");
		else
			appendStringInfoChar(&list, *c);
	}
	htable_migrate_set_option(relid, 0, option, list.data);
}

/* Does one of the entries or places cover the cell? */
static bool
any_covers(Oid relid, List *places, Place cell)
{
	ListCell   *lc;

	foreach(lc, places)
	{
		if (covers(parse_place(with_family(relid, lfirst(lc))), cell))
			return true;
	}
	return false;
}

/* Records a name that a column has given up, unless the name's cell is the one that the column shows or is recorded. */
static void
remember_name(Oid relid, const char *name, const char *shown)
{
	Place		cell = parse_place(shown_by(relid, name, NIL));

	if (!any_covers(relid, lappend(entries_of(relid, "former_columns"), pstrdup(shown)), cell))
		append_entry(relid, "former_columns", escaped_name(name));
}

/* ---- RENAME ---- */

void
htable_migrate_key_name(Oid relid, const char *old_name, const char *new_name)
{
	StringInfoData key;
	ListCell   *lc;

	if (!is_in_key(relid, old_name))
		return;
	initStringInfo(&key);
	foreach(lc, htable_option_key_names(htable_migrate_option(relid, 0, "key")))
	{
		const char *name = strcmp(lfirst(lc), old_name) == 0 ? new_name : lfirst(lc);

		if (name != NULL)
			appendStringInfo(&key, "%s%s", key.len > 0 ? ", " : "", quote_identifier(name));
	}
	htable_migrate_set_option(relid, 0, "key", key.len > 0 ? key.data : NULL);
}

void
htable_migrate_renamed_table(Oid relid, const char *old_name)
{
	const char *ignored;

	if (htable_migrate_option(relid, 0, "table_name") == NULL && htable_check_table_name(old_name, &ignored) == NULL)
		htable_migrate_set_option(relid, 0, "table_name", old_name);
}

void
htable_migrate_renamed_column(Oid relid, AttrNumber attnum, const char *old_name)
{
	List	   *options = GetForeignColumnOptions(relid, attnum);
	const char *family = htable_migrate_option(relid, 0, "family");
	const char *cell = htable_declare_qualifier(htable_mapping_name(old_name));

	if (is_in_key(relid, get_attname(relid, attnum, false)))
		remember_name(relid, old_name, ":key");
	else if (htable_migrate_value(options, "column") != NULL)
		remember_name(relid, old_name, shown_by(relid, old_name, options));
	else if (strchr(cell, ':') == NULL)
		htable_migrate_set_option(relid, attnum, "column", cell);
	else
		htable_migrate_set_option(relid, attnum, "column", family != NULL ? psprintf("%s:%s", family, cell) : escaped_name(old_name));
}

void
htable_migrate_renamed_field(Oid relid, AttrNumber attnum, const char *old_name)
{
	if (attnum > 0 && htable_migrate_option(relid, attnum, "column") == NULL)
		htable_migrate_set_option(relid, attnum, "column", escaped_name(old_name));
}

/* ---- DROP COLUMN ---- */

static bool
has_shape(Oid relid, const char *shape)
{
	const char *given = htable_migrate_option(relid, 0, "shape");

	return pg_strcasecmp(given != NULL ? given : "row", shape) == 0;
}

static void
check_droppable(const HtableMigration *migration, const char *name, const char *shown)
{
	bool		is_key = strcmp(shown, ":key") == 0;

	if (is_key || (shown[0] != ':' && has_shape(RelationGetRelid(migration->rel), "versions")))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot drop column \"%s\" of foreign table \"%s\"", name, RelationGetRelationName(migration->rel)),
				 is_key ? errdetail("The column is part of the row key, which HBase cannot change.") :
				 errdetail("In shape \"versions\" the rows that have only this column's cell would disappear."),
				 errhint("Copy the rows into a new table with INSERT ... SELECT. %s",
						 htable_migrate_hint(RelationGetRelid(migration->rel), "To declare the same bytes without the column, use ALTER FOREIGN TABLE."))));
}

/* Does HBase say that the table lacks the family?  A column of such a family is dropped to repair the declaration. */
static bool
lacks_family(const HtableMigration *migration, rc_bytes family)
{
	const HtableMapping *mapping = htable_mapping_try(RelationGetRelid(migration->rel));
	HtableConnection *connection = mapping != NULL ? htable_migrate_try_connect(migration->rel) : NULL;
	const HtableFamilies *families = NULL;
	rc_error	ignored;

	if (connection == NULL)
		return false;
	htable_session_own(connection);
	families = htable_families_now(connection, mapping->table_name, FAMILIES_PATIENCE, &ignored);
	htable_session_release_owned(connection);
	return families != NULL && htable_families_find(families, family) == NULL;
}

/*
 * Keeps the family of a dropped column declared.  Otherwise rows that have cells only there
 * would disappear, and DELETE would leave cells behind.
 */
static void
keep_family(const HtableMigration *migration, const char *shown)
{
	Oid			relid = RelationGetRelid(migration->rel);
	char	   *name = pnstrdup(shown, strcspn(shown, ":"));
	const char *usual = htable_migrate_option(relid, 0, "family");
	rc_bytes	family = htable_option_bytes(name);
	ListCell   *lc;

	if (family.len == 0 || !has_shape(relid, "row"))
		return;
	foreach(lc, places_in_use(migration, 0))
	{
		if (rc_bytes_equal(parse_place(lfirst(lc)).family, family))
			return;
	}
	foreach(lc, entries_of(relid, "extra_families"))
	{
		if (rc_bytes_equal(htable_option_bytes(lfirst(lc)), family))
			return;
	}
	if ((usual != NULL && strcmp(usual, name) == 0) || !lacks_family(migration, family))
		append_entry(relid, "extra_families", name);
}

void
htable_migrate_dropped_columns(HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);
	ListCell   *lc;

	foreach(lc, migration->dropped)
	{
		const HtableDroppedColumn *column = lfirst(lc);
		const char *shown = shown_by(relid, column->name, column->options);

		if (!migration->redeclares && !column->is_virtual)
		{
			check_droppable(migration, column->name, shown);
			keep_family(migration, shown);
		}
		htable_migrate_key_name(relid, column->name, NULL);
		append_entry(relid, "former_columns", shown);
		remember_name(relid, column->name, shown);
	}
}

/* ---- ADD COLUMN ---- */

/* A table whose columns all name their family gets the first of these families as its default. */
static void
choose_family(Oid relid, List *places)
{
	ListCell   *lc;

	foreach(lc, list_concat_copy(places, entries_of(relid, "extra_families")))
	{
		const char *place = lfirst(lc);

		if (place[0] != ':' && htable_migrate_option(relid, 0, "family") == NULL)
			htable_migrate_set_option(relid, 0, "family", pnstrdup(place, strcspn(place, ":")));
	}
}

/*
 * Returns a qualifier that nobody has used.  A counter could repeat one that another foreign
 * table, an earlier declaration or another program has written, so the suffix is random.
 */
static char *
unused_qualifier(const char *name)
{
	uint32		suffix;

	if (!pg_strong_random(&suffix, sizeof(suffix)))
		elog(ERROR, "could not generate a random qualifier");
	return psprintf("%s_%08x", escaped_name(name), suffix);
}

static void
check_outside_maps(const HtableMigration *migration, const char *name, List *places, Place cell)
{
	ListCell   *lc;

	foreach(lc, places)
	{
		Place		place = parse_place(lfirst(lc));

		if (place.is_map && covers(place, cell))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("column \"%s\" of foreign table \"%s\" would share its cell with a map", name, RelationGetRelationName(migration->rel)),
					 errdetail("Another column shows all cells of \"%s\".", (const char *) lfirst(lc)),
					 errhint("Name a cell with OPTIONS (column 'family:qualifier'), or set the option \"family\" of the foreign table to another family.")));
	}
}

/* Encoding "text" takes over for a type that the table's encoding does not define. */
static void
choose_encoding(const HtableMigration *migration, AttrNumber attnum)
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
htable_migrate_place_column(HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	const char *name = pstrdup(NameStr(att->attname));
	const char *marker = htable_migrate_option(relid, 0, "row_marker");
	List	   *places;
	Place		cell;

	if (compat_attribute_is_virtual(att) || has_shape(relid, "cells") || is_in_key(relid, name))
		return;
	choose_family(relid, places_in_use(migration, attnum));
	places = places_in_use(migration, attnum);
	cell = parse_place(shown_by(relid, name, NIL));
	if (any_covers(relid, places, cell) || any_covers(relid, entries_of(relid, "former_columns"), cell) ||
		(marker != NULL && any_covers(relid, list_make1(pstrdup(marker)), cell)))
	{
		char	   *qualifier = unused_qualifier(name);

		check_outside_maps(migration, name, places, parse_place(with_family(relid, qualifier)));
		htable_migrate_set_option(relid, attnum, "column", qualifier);
	}
	choose_encoding(migration, attnum);
}

/* A stored generated column is written without being named, so it gets a cell of its own unless a map has them all. */
void
htable_migrate_declared_column(HtableMigration *migration, AttrNumber attnum)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	const char *name = pstrdup(NameStr(att->attname));
	Place		cell = parse_place(shown_by(relid, name, NIL));
	List	   *places = places_in_use(migration, attnum);
	bool		is_shared = any_covers(relid, places, cell);
	const char *own;

	if (compat_attribute_is_virtual(att) || htable_migrate_option(relid, attnum, "column") != NULL || is_in_key(relid, name))
		return;
	own = unused_qualifier(name);
	if (is_shared && att->attgenerated != '\0' && !any_covers(relid, places, parse_place(with_family(relid, own))))
		htable_migrate_set_option(relid, attnum, "column", own);
	else if (is_shared)
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" shows the same cell as another column", name, RelationGetRelationName(migration->rel)),
				 errdetail("A write to one of them changes both."),
				 errhint("Name a cell with the option \"column\", or add the column with ALTER TABLE and without options.")));
}

/* Are there rows in the column's family, if the table did not declare it before? */
static bool
family_adds_rows(const HtableMigration *migration, HtableMapping *mapping, HtableColumn *column)
{
	const HtableMapping *before = htable_mapping_try_as(mapping->relid, migration->before);
	HtableRowSearch search = {.mapping = mapping};

	if (before == NULL || htable_mapping_reads_family(before, column->family))
		return false;
	mapping->families = &column->family;
	mapping->nfamilies = 1;
	return htable_migrate_find_row(migration->rel, &search);
}

void
htable_migrate_check_same_rows(HtableMigration *migration, AttrNumber attnum)
{
	HtableMapping *mapping = htable_mapping_try(RelationGetRelid(migration->rel));
	HtableColumn *column = mapping != NULL ? mapping->columns[attnum - 1] : NULL;
	bool		of_versions = mapping != NULL && mapping->options->shape == HTABLE_SHAPE_VERSIONS;

	if (column != NULL && column->kind == HTABLE_COLUMN_CELL &&
		(of_versions ? htable_migration_has_cell(migration, attnum) : family_adds_rows(migration, mapping, column)))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("column \"%s\" may add rows to foreign table \"%s\"", column->name, mapping->relname),
				 of_versions ? errdetail("HBase has versions of its cell, and each timestamp is a row.") :
				 errdetail("Its column family \"%s\" has rows, and no other column uses it.",
						   htable_show_bytes((const char *) column->family.data, column->family.len)),
				 errhint("Name a cell with OPTIONS (column 'family:qualifier'), or use ALTER FOREIGN TABLE to show these cells.")));
}

static bool
has_unrecorded_drops(const HtableMigration *migration)
{
	int			unrecorded = 0;
	ListCell   *lc;

	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(migration->rel); attnum++)
		unrecorded += htable_migration_attribute(migration, attnum)->attisdropped ? 1 : 0;
	foreach(lc, entries_of(RelationGetRelid(migration->rel), "former_columns"))
		unrecorded -= strchr(lfirst(lc), ':') != NULL ? 1 : 0;
	return unrecorded > 0;
}

void
htable_migrate_check_unused(HtableMigration *migration, AttrNumber attnum)
{
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);

	/* Columns that were dropped before a move have no cells. */
	if (!compat_attribute_is_virtual(att) && !htable_migrate_is_moved(att->attrelid) && has_unrecorded_drops(migration) &&
		htable_migrate_option(att->attrelid, attnum, "column") == NULL && htable_migration_has_cell(migration, attnum))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("column \"%s\" of foreign table \"%s\" may show the values of a dropped column",
						NameStr(att->attname), RelationGetRelationName(migration->rel)),
				 errdetail("Some rows have a cell of this name, and the table has dropped columns whose cells are not recorded."),
				 errhint("List the cell of each dropped column as family:qualifier in the option \"former_columns\" of the foreign table.")));
}
