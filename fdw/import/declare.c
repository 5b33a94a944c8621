/*
 * declare.c
 *		From a sample of rows to the declaration of a foreign table.
 *
 * Types are what cannot fail on what was seen (guess.c).
 * Names are the qualifiers; where they clash, family_qualifier.  Each column says
 * which cell it is, so that it may be renamed.  The table's option `family`, for
 * columns that are added later, is the family that most columns are in.
 */
#include "import.h"
#include "sample.h"

#include "access/htup_details.h"
#include "catalog/heap.h"
#include "nodes/pg_list.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

/* Names of the columns that are no cells. */
#define KEY_NAME		"id"
#define TIMESTAMP_NAME	"timestamp"

/* Cells that are declared at most; the key and the timestamp come on top. */
#define MAX_CELLS		(MaxHeapAttributeNumber - 2)

/* ---- names ---- */

/* UTF-8 bytes as a string of the database; NULL when they are no text here. */
static char *
to_server(rc_bytes bytes)
{
	HtableBadValue bad = {0};
	Size		len;
	const char *text = htable_text_to_server((const char *) bytes.data, bytes.len, &len, &bad);

	return text ? pnstrdup(text, len) : NULL;
}

char *
htable_declare_cell_name(const HtableCellName *name)
{
	return psprintf("%s:%s",
					htable_show_bytes((const char *) name->family.data, name->family.len),
					htable_show_bytes((const char *) name->qualifier.data, name->qualifier.len));
}

char *
htable_declare_bytes(rc_bytes bytes)
{
	return htable_option_escape(bytes, to_server(bytes));
}

char *
htable_declare_qualifier(rc_bytes qualifier)
{
	char	   *text = htable_declare_bytes(qualifier);
	Size		len = strlen(text);

	/* at the end it would mean a part of the family */
	return text[len - 1] == '*' ? psprintf("%.*s\\x2A", (int) len - 1, text) : text;
}

/* A qualifier as the name of a column: itself, or where it is no text, as the option writes it. */
static char *
shown_name(rc_bytes qualifier)
{
	char	   *text = to_server(qualifier);

	return text != NULL ? text : htable_declare_qualifier(qualifier);
}

/* Why a cell cannot be declared as a column, or NULL. */
static const char *
refusal(const HtableCellName *name)
{
	char	   *family = to_server(name->family);

	if (name->qualifier.len == 0)
		return "the qualifier is empty";
	if (family == NULL)
		return "the name of the family is not text";
	return htable_option_refuses_column(psprintf("%s:%s", family, htable_declare_qualifier(name->qualifier)));
}

static bool
is_taken(const HtableDeclaration *declaration, const char *name, int before)
{
	if (strcmp(name, KEY_NAME) == 0 || SystemAttributeByName(name) != NULL ||
		(declaration->shape == HTABLE_SHAPE_VERSIONS && strcmp(name, TIMESTAMP_NAME) == 0))
		return true;
	for (int i = 0; i < before; i++)
	{
		const char *other = declaration->columns[i].name;

		if (other != NULL && strcmp(other, name) == 0)
			return true;
	}
	return false;
}

/* Do other families have this qualifier too? */
static bool
is_ambiguous(const HtableDeclaration *declaration, int i)
{
	rc_bytes	qualifier = declaration->columns[i].sampled->name.qualifier;

	for (int k = 0; k < declaration->ncolumns; k++)
	{
		rc_bytes	other = declaration->columns[k].sampled->name.qualifier;

		if (k != i && declaration->columns[k].left_out == NULL &&
			htable_bytes_compare(qualifier, other) == 0)
			return true;
	}
	return false;
}

static char *
choose_name(const HtableDeclaration *declaration, int i)
{
	const HtableCellName *cell = &declaration->columns[i].sampled->name;
	char	   *qualifier = htable_import_case(declaration->name_case, shown_name(cell->qualifier));
	char	   *name = htable_import_clip(qualifier, 0);
	char	   *full;

	if (!is_ambiguous(declaration, i) && !is_taken(declaration, name, i))
		return name;
	full = psprintf("%s_%s", htable_import_case(declaration->name_case, to_server(cell->family)),
					qualifier);
	name = htable_import_clip(full, 0);
	for (int n = 2; is_taken(declaration, name, i); n++)
	{
		char	   *number = psprintf("_%d", n);

		name = psprintf("%s%s", htable_import_clip(full, strlen(number)), number);
	}
	return name;
}

/* ---- row markers ---- */

/* What row markers are called: Apache Phoenix's without and with encoded names, and the documentation's. */
static const rc_bytes marker_names[] = {
	{(const uint8_t *) "_0", 2},
	{(const uint8_t *) "\0\0\0\0", 4},
	{(const uint8_t *) "_", 1},
};

/* Both its name and its values must be those of a marker. */
static bool
is_marker(const HtableSampledColumn *column)
{
	const HtableEvidence *evidence = &column->evidence;

	if (evidence->max_length != 1 || evidence->header != HTABLE_MARKER_VALUE)
		return false;
	for (int i = 0; i < lengthof(marker_names); i++)
	{
		if (rc_bytes_equal(column->name.qualifier, marker_names[i]))
			return true;
	}
	return false;
}

/* Is there another column in the marker's family? */
static bool
has_company(const HtableDeclaration *declaration, const HtableCellName *marker)
{
	for (int i = 0; i < declaration->ncolumns; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];

		if (column->left_out == NULL && !is_marker(column->sampled) &&
			rc_bytes_equal(column->sampled->name.family, marker->family))
			return true;
	}
	return false;
}

/* The marker of a table that has nothing but row keys, or NULL. */
static const HtableCellName *
lone_marker(const HtableDeclaration *declaration)
{
	const HtableCellName *marker = NULL;

	for (int i = 0; i < declaration->ncolumns; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];

		if (column->left_out != NULL)
			continue;
		if (marker != NULL || !is_marker(column->sampled))
			return NULL;
		marker = &column->sampled->name;
	}
	return marker;
}

/*
 * Markers tell nothing but that the row is there.  One stays if it is all that
 * shows its family, and others have columns: rows with nothing else would not be
 * seen without it.
 */
static void
leave_out_markers(HtableDeclaration *declaration)
{
	declaration->marker = lone_marker(declaration);
	for (int i = 0; i < declaration->ncolumns; i++)
	{
		HtableDeclaredColumn *column = &declaration->columns[i];
		const HtableCellName *name = &column->sampled->name;

		if (column->left_out == NULL && is_marker(column->sampled) &&
			(name == declaration->marker || has_company(declaration, name)))
			column->left_out = "it is a row marker, for the option \"row_marker\"";
	}
}

/* A marker that every row has, in the family of most columns if there is one. */
static const HtableCellName *
find_row_marker(const HtableDeclaration *declaration)
{
	const HtableCellName *found = NULL;

	for (int i = 0; i < declaration->ncolumns; i++)
	{
		const HtableSampledColumn *sampled = declaration->columns[i].sampled;

		if (declaration->columns[i].left_out == NULL || !is_marker(sampled) ||
			sampled->evidence.values < declaration->sample->rows)
			continue;
		if (found == NULL || (declaration->common != NULL && rc_bytes_equal(sampled->name.family, declaration->common->family)))
			found = &sampled->name;
	}
	return found;
}

/* ---- which ones ---- */

static int
compare_frequency(const void *a, const void *b)
{
	const HtableDeclaredColumn *one = *(HtableDeclaredColumn *const *) a;
	const HtableDeclaredColumn *other = *(HtableDeclaredColumn *const *) b;

	if (one->sampled->evidence.values != other->sampled->evidence.values)
		return one->sampled->evidence.values > other->sampled->evidence.values ? -1 : 1;
	return one < other ? -1 : 1;
}

/* A foreign table has room for so many columns: the rarest are left out. */
static void
leave_out_surplus(HtableDeclaration *declaration)
{
	HtableDeclaredColumn **kept = palloc(Max(declaration->ncolumns, 1) * sizeof(*kept));
	int			n = 0;

	for (int i = 0; i < declaration->ncolumns; i++)
	{
		if (declaration->columns[i].left_out == NULL)
			kept[n++] = &declaration->columns[i];
	}
	if (n <= MAX_CELLS)
		return;
	qsort(kept, n, sizeof(*kept), compare_frequency);
	for (int i = MAX_CELLS; i < n; i++)
		kept[i]->left_out = "a foreign table cannot have more columns";
}

/* A cell of the family that has the most declared columns; they are in order of families. */
static const HtableCellName *
common_family(const HtableDeclaration *declaration)
{
	const HtableCellName *common = NULL;
	const HtableCellName *current = NULL;
	int			most = 0;
	int			n = 0;

	for (int i = 0; i < declaration->ncolumns; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];

		if (column->name == NULL)
			continue;
		if (current == NULL || htable_bytes_compare(current->family, column->sampled->name.family) != 0)
			n = 0;
		current = &column->sampled->name;
		if (++n > most)
		{
			most = n;
			common = current;
		}
	}
	return common;
}

HtableDeclaration *
htable_declare(const HtableSample *sample, const HtableImportOptions *options)
{
	HtableDeclaration *declaration = palloc0(sizeof(HtableDeclaration));

	declaration->sample = sample;
	declaration->shape = options->shape;
	declaration->name_case = options->name_case;
	declaration->types = options->types;
	declaration->ncolumns = sample->ncolumns;
	declaration->columns = palloc0(Max(sample->ncolumns, 1) * sizeof(HtableDeclaredColumn));
	for (int i = 0; i < sample->ncolumns; i++)
	{
		declaration->columns[i].sampled = sample->columns[i];
		declaration->columns[i].left_out = refusal(&sample->columns[i]->name);
	}
	leave_out_markers(declaration);
	leave_out_surplus(declaration);
	for (int i = 0; i < sample->ncolumns; i++)
	{
		if (declaration->columns[i].left_out != NULL)
			declaration->nleft_out++;
		else
			declaration->columns[i].name = choose_name(declaration, i);
	}
	declaration->common = common_family(declaration);
	if (declaration->common == NULL)
		declaration->common = declaration->marker;	/* that rows can be written */
	declaration->row_marker = find_row_marker(declaration);
	return declaration;
}

/* ---- maps ---- */

static HtableDeclaredFamily *
find_family(const HtableDeclaration *declaration, rc_bytes name)
{
	ListCell   *lc;

	foreach(lc, declaration->families)
	{
		HtableDeclaredFamily *family = lfirst(lc);

		if (htable_bytes_compare(family->name, name) == 0)
			return family;
	}
	return NULL;
}

static HtableDeclaredFamily *
add_family(HtableDeclaration *declaration, rc_bytes name)
{
	HtableDeclaredFamily *family = palloc0(sizeof(HtableDeclaredFamily));
	uint8	   *copy = palloc(name.len);

	memcpy(copy, name.data, name.len);
	family->name.data = copy;
	family->name.len = name.len;
	declaration->families = lappend(declaration->families, family);
	return family;
}

static int
compare_families(const ListCell *a, const ListCell *b)
{
	return htable_bytes_compare(((HtableDeclaredFamily *) lfirst(a))->name,
								((HtableDeclaredFamily *) lfirst(b))->name);
}

void
htable_declare_maps(HtableDeclaration *declaration, const rc_table_desc *desc)
{
	const HtableSample *sample = declaration->sample;

	for (int i = 0; i < sample->ncolumns; i++)
	{
		const HtableSampledColumn *column = sample->columns[i];
		HtableDeclaredFamily *family = find_family(declaration, column->name.family);

		if (family == NULL)
		{
			family = add_family(declaration, column->name.family);
			family->text = true;
		}
		family->text = family->text && column->evidence.text;
	}
	for (size_t i = 0; desc != NULL && i < desc->nfamilies; i++)
	{
		if (find_family(declaration, desc->families[i].name) == NULL)
			add_family(declaration, desc->families[i].name);
	}
	list_sort(declaration->families, compare_families);
}

/* A family is named as it is, but for the names of other columns. */
static char *
map_name(const HtableDeclaration *declaration, const char *family)
{
	char	   *name = htable_import_clip(htable_import_case(declaration->name_case, family), 0);

	return is_taken(declaration, name, 0) ? psprintf("%s_map", htable_import_clip(name, strlen("_map"))) : name;
}

static void
append_maps(StringInfo sql, const HtableDeclaration *declaration)
{
	ListCell   *lc;

	foreach(lc, declaration->families)
	{
		const HtableDeclaredFamily *family = lfirst(lc);
		char	   *name = to_server(family->name);

		if (name == NULL)
		{
			ereport(NOTICE,
					(errmsg("left out a column family whose name is not text: \"%s\"",
							htable_show_bytes((const char *) family->name.data, family->name.len))));
			continue;
		}
		appendStringInfo(sql, ",\n  %s jsonb OPTIONS (column %s%s)",
						 quote_identifier(map_name(declaration, name)),
						 quote_literal_cstr(psprintf("%s:", name)),
						 family->text ? "" : ", map_encoding 'hex'");
	}
}

/* ---- SQL ---- */

char *
htable_declare_key(const HtableDeclaration *declaration)
{
	const HtableEvidence *key = &declaration->sample->key;
	HtableGuess guess = {"text", ""};

	/* digits are text here: as numbers they would have no ranges */
	if (!key->text || key->values == 0)
		guess = htable_guess(key, declaration->types);
	return psprintf(KEY_NAME " %s OPTIONS (column ':key'%s)%s NOT NULL", guess.type, guess.options,
					strcmp(guess.type, "text") == 0 ? " COLLATE pg_catalog.\"C\"" : "");
}

char *
htable_declare_column(const HtableDeclaration *declaration, int i)
{
	const HtableDeclaredColumn *column = &declaration->columns[i];
	const HtableCellName *cell = &column->sampled->name;
	HtableGuess guess = htable_guess(&column->sampled->evidence, declaration->types);

	return psprintf("%s %s OPTIONS (column %s%s)", quote_identifier(column->name), guess.type,
					quote_literal_cstr(psprintf("%s:%s", to_server(cell->family),
												htable_declare_qualifier(cell->qualifier))),
					guess.options);
}

static void
append_columns(StringInfo sql, const HtableDeclaration *declaration)
{
	for (int i = 0; i < declaration->ncolumns; i++)
	{
		if (declaration->columns[i].name != NULL)
			appendStringInfo(sql, ",\n  %s", htable_declare_column(declaration, i));
	}
}

/* Is everything of one kind that was seen text, and was there something? */
static const char *
type_of_all(const HtableSample *sample, bool qualifiers)
{
	for (int i = 0; i < sample->ncolumns; i++)
	{
		const HtableSampledColumn *column = sample->columns[i];

		if (qualifiers ? to_server(column->name.qualifier) == NULL : !column->evidence.text)
			return "bytea";
	}
	return sample->ncolumns > 0 ? "text" : "bytea";
}

/* What a cell is made of. */
static void
append_cell_parts(StringInfo sql, const HtableSample *sample)
{
	appendStringInfo(sql, ",\n  family text OPTIONS (column ':family') COLLATE pg_catalog.\"C\""
					 ",\n  qualifier %s OPTIONS (column ':qualifier')"
					 ",\n  \"" TIMESTAMP_NAME "\" timestamp with time zone OPTIONS (column ':timestamp')"
					 ",\n  value %s OPTIONS (column ':value')",
					 type_of_all(sample, true), type_of_all(sample, false));
}

static const char *
shape_option(HtableShape shape)
{
	switch (shape)
	{
		case HTABLE_SHAPE_VERSIONS:
			return ", shape 'versions'";
		case HTABLE_SHAPE_CELLS:
			return ", shape 'cells'";
		default:
			return "";
	}
}

char *
htable_declare_table(const HtableDeclaration *declaration, const char *name,
					 const char *table_name, const char *snapshot, const char *server_name)
{
	HtableShape shape = declaration->shape;
	bool		by_name = shape != HTABLE_SHAPE_CELLS && declaration->families == NIL;
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE FOREIGN TABLE %s (\n  %s", quote_identifier(name),
					 htable_declare_key(declaration));
	if (shape == HTABLE_SHAPE_VERSIONS)
		appendStringInfoString(&sql, ",\n  \"" TIMESTAMP_NAME "\" timestamp with time zone OPTIONS (column ':timestamp')");
	if (shape == HTABLE_SHAPE_CELLS)
		append_cell_parts(&sql, declaration->sample);
	else if (by_name)
		append_columns(&sql, declaration);
	else
		append_maps(&sql, declaration);
	appendStringInfo(&sql, "\n) SERVER %s OPTIONS (table_name %s", quote_identifier(server_name),
					 quote_literal_cstr(table_name));
	if (snapshot != NULL)
		appendStringInfo(&sql, ", snapshot %s", quote_literal_cstr(snapshot));
	if (by_name && declaration->common != NULL)
		appendStringInfo(&sql, ", family %s", quote_literal_cstr(to_server(declaration->common->family)));
	/* who writes a row without it would write one that others do not see */
	if (by_name && shape == HTABLE_SHAPE_ROW && declaration->row_marker != NULL)
		appendStringInfo(&sql, ", row_marker %s",
						 quote_literal_cstr(psprintf("%s:%s", to_server(declaration->row_marker->family),
													 htable_declare_qualifier(declaration->row_marker->qualifier))));
	appendStringInfo(&sql, "%s)", shape_option(shape));
	return sql.data;
}
