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
#include "nodes/pg_list.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

/* Names of the columns that are no cells. */
#define KEY_NAME		"id"
#define TIMESTAMP_NAME	"timestamp"

/* Cells that are declared at most; the key and the timestamp come on top. */
#define MAX_CELLS		(MaxHeapAttributeNumber - 2)

/* Column families that a message names, so that it stays short. */
#define MAX_NAMED_FAMILIES	5

/* ---- names ---- */

char *
htable_declare_cell_name(const HtableCellName *name)
{
	return psprintf("%s:%s",
					htable_show_bytes((const char *) name->family.data, name->family.len),
					htable_show_bytes((const char *) name->qualifier.data, name->qualifier.len));
}

char *
htable_declare_family_names(const List *families)
{
	const char *names = "";

	for (int i = 0; i < Min(list_length(families), MAX_NAMED_FAMILIES); i++)
	{
		rc_bytes	name = ((HtableSampledFamily *) list_nth(families, i))->name;

		names = psprintf("%s%s\"%s\"", names, i > 0 ? ", " : "", htable_show_bytes((const char *) name.data, name.len));
	}
	return psprintf("column famil%s %s%s", list_length(families) > 1 ? "ies" : "y", names,
					list_length(families) > MAX_NAMED_FAMILIES ? " and others" : "");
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
	char	   *text = htable_text_or_null(qualifier);

	return text != NULL ? text : htable_declare_qualifier(qualifier);
}

/* Why a cell cannot be declared as a column, or NULL. */
static const char *
refusal(const HtableCellName *name)
{
	char	   *family = htable_text_or_null(name->family);

	if (name->qualifier.len == 0)
		return "the qualifier is empty";
	if (family == NULL)
		return "the name of the family is not text";
	return htable_option_refuses_column(psprintf("%s:%s", family, htable_declare_qualifier(name->qualifier)));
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

	if (!is_ambiguous(declaration, i) && !htable_column_name_is_taken(declaration->names, name))
		return name;
	full = psprintf("%s_%s", htable_import_case(declaration->name_case, htable_text_or_null(cell->family)),
					qualifier);
	return htable_import_column_name(declaration->names, full, "");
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
	for (int i = 0; i < lengthof(marker_names); i++)
	{
		if (rc_bytes_equal(column->name.qualifier, marker_names[i]))
			return htable_evidence_has_marker_values(&column->evidence);
	}
	return false;
}

bool
htable_sample_has_phoenix_marker(const HtableSample *sample)
{
	for (int i = 0; i < sample->ncolumns; i++)
		if (is_marker(sample->columns[i]) && sample->columns[i]->name.qualifier.len > strlen("_"))
			return true;
	return false;
}

/* Some of Phoenix's numbers cannot be told from Java's by their bytes, but its marker shows who wrote them. */
static void
forget_binary_types_beside_phoenix_marker(const HtableSample *sample)
{
	for (int i = 0; i < sample->ncolumns && sample->is_phoenix; i++)
		if (!sample->columns[i]->evidence.text)
			sample->columns[i]->evidence.class = (rc_value_class) {.doubt = "encoding phoenix?"};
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
	bool		has_only_empty_maps = declaration->maps == NIL || declaration->sample->ncolumns == 1;

	declaration->marker = has_only_empty_maps ? lone_marker(declaration) : NULL;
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
			sampled->evidence.values < declaration->sample->rows || htable_text_or_null(sampled->name.family) == NULL)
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
	if (n <= MAX_CELLS - list_length(declaration->maps))
		return;
	qsort(kept, n, sizeof(*kept), compare_frequency);
	for (int i = Max(MAX_CELLS - list_length(declaration->maps), 0); i < n; i++)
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

/* ---- maps ---- */

static void
add_map(HtableDeclaration *declaration, rc_bytes family, rc_bytes prefix)
{
	HtableDeclaredMap *map = palloc0(sizeof(HtableDeclaredMap));
	ListCell   *lc;

	if (htable_text_or_null(family) == NULL)
	{
		ereport(NOTICE,
				(errmsg("left out a column family whose name is not text: \"%s\"",
						htable_show_bytes((const char *) family.data, family.len))));
		return;
	}
	map->name = htable_import_column_name(declaration->names,
										  htable_import_case(declaration->name_case, htable_text_or_null(family)), "_map");
	declaration->names = lappend(declaration->names, map->name);
	map->cells = (HtableCellName) {family, prefix};
	foreach(lc, htable_family_columns(declaration->sample, family, prefix))
		htable_evidence_merge(&map->evidence, &((HtableSampledColumn *) lfirst(lc))->evidence);
	htable_evidence_classify(&map->evidence, htable_text_bytes("count"));
	htable_evidence_allow_for_postgres(declaration->sample, &map->evidence);
	/* Maps show no other types than counters, and have no option "null". */
	if (map->evidence.class.type != RC_VALUE_INT64 || map->evidence.class.form != RC_FORM_BINARY || map->evidence.class.null != NULL)
		map->evidence.class = (rc_value_class) {.form = map->evidence.text ? RC_FORM_TEXT : RC_FORM_BINARY};
	declaration->maps = lappend(declaration->maps, map);
}

static bool
have_text_qualifiers(List *columns)
{
	ListCell   *lc;

	foreach(lc, columns)
		if (htable_text_or_null(((HtableSampledColumn *) lfirst(lc))->name.qualifier) == NULL)
			return false;
	return true;
}

/* Do the family's qualifiers that are data get no columns?  Without types 'detect', a few of them do. */
static bool
keeps_data_from_columns(const HtableSampledFamily *family, const HtableImportOptions *options)
{
	bool		is_few = list_length(family->data) <= HTABLE_FEW_QUALIFIERS && !family->has_binary_data;

	return options->chooses_columns && options->shape == HTABLE_SHAPE_ROW && family->data != NIL &&
		(options->types == HTABLE_TYPES_DETECT || !is_few);
}

/* The empty qualifier cannot be a column either. */
static bool
all_qualifiers_are_data(const HtableSample *sample)
{
	for (int i = 0; i < sample->ncolumns; i++)
		if (!sample->columns[i]->is_data && sample->columns[i]->name.qualifier.len > 0)
			return false;
	return true;
}

bool
htable_sample_needs_cells(const HtableSample *sample, const HtableImportOptions *options)
{
	ListCell   *lc;

	foreach(lc, sample->families)
		if (options->chooses_shape && keeps_data_from_columns(lfirst(lc), options))
			return all_qualifiers_are_data(sample);
	return false;
}

/*
 * Adds a family's columns, or its map, or both.  An empty family gets a map, so that DELETE neither leaves its future
 * cells nor removes them unseen.
 */
static void
add_family(HtableDeclaration *declaration, HtableSampledFamily *family, const HtableImportOptions *options)
{
	List	   *columns = htable_family_columns(declaration->sample, family->name, htable_text_bytes(""));
	bool		omits_data = keeps_data_from_columns(family, options);
	bool		is_empty = family->rows == 0 && !family->is_denied && declaration->sample->rows > 0;
	ListCell   *lc;

	if (options->columns == HTABLE_IMPORT_MAPS ||
		(is_empty && options->chooses_columns && options->shape == HTABLE_SHAPE_ROW))
	{
		add_map(declaration, family->name, htable_text_bytes(""));
		return;
	}
	if (omits_data && have_text_qualifiers(columns))
		add_map(declaration, family->name, htable_data_prefix(declaration->sample, family, family->data));
	else if (omits_data)
		declaration->incomplete = lappend(declaration->incomplete, family);
	foreach(lc, columns)
	{
		const HtableSampledColumn *column = lfirst(lc);

		/* The few values of a rare qualifier, or of one among many, have a rival too often by chance. */
		if (column->evidence.class.rival != NULL && column->evidence.values * 2 > family->rows && !column->is_data)
			declaration->values.class.rival = column->evidence.class.rival;
		if (declaration->shape == HTABLE_SHAPE_CELLS)
			htable_evidence_merge(&declaration->values, &column->evidence);
		else if (!(omits_data && column->is_data))
			declaration->columns[declaration->ncolumns++] =
				(HtableDeclaredColumn) {column,.left_out = refusal(&column->name)};
	}
}

static bool
is_text_beyond_ascii(const HtableEvidence *evidence)
{
	for (const rc_bytes *value = evidence->seen; evidence->text && value < evidence->seen + evidence->values; value++)
	{
		for (size_t i = 0; i < value->len; i++)
		{
			if (IS_HIGHBIT_SET(value->data[i]))
				return true;
		}
	}
	return false;
}

HtableDeclaration *
htable_declare(const HtableSample *sample, const HtableImportOptions *options)
{
	HtableDeclaration *declaration = palloc0(sizeof(HtableDeclaration));

	forget_binary_types_beside_phoenix_marker(sample);
	declaration->sample = sample;
	declaration->shape = options->shape;
	declaration->name_case = options->name_case;
	declaration->types = options->types;
	declaration->collate = htable_import_collate_clause(options, !is_text_beyond_ascii(&sample->key));
	declaration->names = list_make1(KEY_NAME);
	if (options->shape == HTABLE_SHAPE_VERSIONS)
		declaration->names = lappend(declaration->names, TIMESTAMP_NAME);
	declaration->columns = palloc0(Max(sample->ncolumns, 1) * sizeof(HtableDeclaredColumn));
	for (int i = 0; i < list_length(sample->families); i++)
		add_family(declaration, list_nth(sample->families, i), options);
	htable_evidence_classify(&declaration->values, htable_text_bytes(""));
	htable_evidence_allow_for_postgres(sample, &declaration->values);
	if (options->shape == HTABLE_SHAPE_CELLS && options->types == HTABLE_TYPES_DETECT && !sample->may_be_postgres &&
		all_qualifiers_are_data(sample))
		declaration->qualifiers = htable_evidence_of_qualifiers(sample);
	leave_out_markers(declaration);
	leave_out_surplus(declaration);
	for (int i = 0; i < declaration->ncolumns; i++)
	{
		if (declaration->columns[i].left_out != NULL)
			declaration->nleft_out++;
		else
		{
			declaration->columns[i].name = choose_name(declaration, i);
			declaration->names = lappend(declaration->names, declaration->columns[i].name);
		}
	}
	declaration->common = common_family(declaration);
	if (declaration->common == NULL)
		declaration->common = declaration->marker;	/* that rows can be written */
	declaration->row_marker = find_row_marker(declaration);
	return declaration;
}

/* ---- SQL ---- */

static void
append_maps(StringInfo sql, const HtableDeclaration *declaration)
{
	ListCell   *lc;

	foreach(lc, declaration->maps)
	{
		const HtableDeclaredMap *map = lfirst(lc);
		const char *prefix = map->cells.qualifier.len > 0 ? psprintf("%s*", htable_declare_qualifier(map->cells.qualifier)) : "";
		bool		has_counters = declaration->types == HTABLE_TYPES_DETECT && map->evidence.class.type == RC_VALUE_INT64;

		appendStringInfo(sql, ",\n  %s jsonb OPTIONS (column %s%s)", quote_identifier(map->name),
						 quote_literal_cstr(psprintf("%s:%s", htable_text_or_null(map->cells.family), prefix)),
						 map->evidence.text ? "" : has_counters ? ", map_encoding 'bigint'" : ", map_encoding 'hex'");
	}
}

char *
htable_declare_key(const HtableDeclaration *declaration)
{
	const HtableEvidence *key = &declaration->sample->key;
	bool		is_plain = key->text && declaration->types != HTABLE_TYPES_DETECT;

	/* A guessed integer has no format, and so would have no ranges. */
	return htable_declare_key_part(KEY_NAME, htable_guess(key, is_plain ? HTABLE_TYPES_SAFE : declaration->types),
								   declaration->collate);
}

char *
htable_declare_key_part(const char *name, HtableGuess guess, const char *collate)
{
	return psprintf("%s %s OPTIONS (column ':key'%s)%s NOT NULL", name, guess.type, guess.options,
					strcmp(guess.type, "text") == 0 ? collate : "");
}

char *
htable_declare_column(const HtableDeclaration *declaration, int i)
{
	const HtableDeclaredColumn *column = &declaration->columns[i];
	const HtableCellName *cell = &column->sampled->name;
	HtableGuess guess = htable_guess(&column->sampled->evidence, declaration->types);

	return psprintf("%s %s OPTIONS (column %s%s)", quote_identifier(column->name), guess.type,
					quote_literal_cstr(psprintf("%s:%s", htable_text_or_null(cell->family),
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

static const char *
type_of_qualifiers(const HtableSample *sample)
{
	for (int i = 0; i < sample->ncolumns; i++)
	{
		if (htable_text_or_null(sample->columns[i]->name.qualifier) == NULL)
			return "bytea";
	}
	return sample->ncolumns > 0 ? "text" : "bytea";
}

/* What a cell is made of. */
static void
append_cell_parts(StringInfo sql, const HtableDeclaration *declaration)
{
	HtableGuess value = htable_guess(&declaration->values, declaration->types == HTABLE_TYPES_DETECT ? HTABLE_TYPES_DETECT : HTABLE_TYPES_SAFE);
	HtableGuess qualifier = declaration->qualifiers.values > 0 ?
		htable_guess(&declaration->qualifiers, HTABLE_TYPES_DETECT) :
		(HtableGuess) {type_of_qualifiers(declaration->sample), ""};

	appendStringInfo(sql, ",\n  family text OPTIONS (column ':family')%s"
					 ",\n  qualifier %s OPTIONS (column ':qualifier'%s)%s"
					 "%s,\n  value %s OPTIONS (column ':value'%s)",
					 declaration->collate, qualifier.type, qualifier.options,
					 declaration->is_wide && strcmp(qualifier.type, "text") == 0 ? declaration->collate : "",
					 declaration->is_wide ? "" :
					 ",\n  \"" TIMESTAMP_NAME "\" timestamp with time zone OPTIONS (column ':timestamp')",
					 value.type, value.options);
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

static void
make_read_only(StringInfo sql, const char *name, const char *reason, const char *remedy)
{
	appendStringInfo(sql, ", updatable 'off', read_only_reason %s", quote_literal_cstr(reason));
	ereport(NOTICE,
			(errmsg("foreign table \"%s\" is read-only", name),
			 errdetail_internal("%s", reason),
			 errhint("%s the options \"updatable\" and \"read_only_reason\".", remedy)));
}

/* Setting a map replaces all cells with its prefix.  If a column is among them, the owner must allow writes. */
static void
forbid_shared_writes(StringInfo sql, const HtableDeclaration *declaration, const char *name)
{
	ListCell   *lc;

	foreach(lc, declaration->maps)
	{
		const HtableDeclaredMap *map = lfirst(lc);
		List	   *members = htable_family_columns(declaration->sample, map->cells.family, map->cells.qualifier);

		for (int i = 0; i < declaration->ncolumns; i++)
		{
			const HtableDeclaredColumn *column = &declaration->columns[i];
			const char *reason;

			if (column->left_out != NULL || !list_member_ptr(members, column->sampled))
				continue;
			reason = psprintf("Map \"%s\" includes the cell of column \"%s\", which setting the map would replace.", map->name, column->name);
			make_read_only(sql, name, reason, "Drop either the map or the columns that it includes, and then");
			return;
		}
	}
}

char *
htable_declare_table(const HtableDeclaration *declaration, const char *name,
					 const char *table_name, const char *snapshot, const char *server_name)
{
	HtableShape shape = declaration->shape;
	const HtableSample *sample = declaration->sample;
	const char *family = declaration->common != NULL ? htable_text_or_null(declaration->common->family) : NULL;
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE FOREIGN TABLE %s (\n  %s", quote_identifier(name),
					 htable_declare_key(declaration));
	if (shape == HTABLE_SHAPE_VERSIONS)
		appendStringInfoString(&sql, ",\n  \"" TIMESTAMP_NAME "\" timestamp with time zone OPTIONS (column ':timestamp')");
	if (shape == HTABLE_SHAPE_CELLS)
		append_cell_parts(&sql, declaration);
	append_columns(&sql, declaration);
	append_maps(&sql, declaration);
	appendStringInfo(&sql, "\n) SERVER %s OPTIONS (table_name %s", quote_identifier(server_name),
					 quote_literal_cstr(table_name));
	if (snapshot != NULL)
		appendStringInfo(&sql, ", snapshot %s", quote_literal_cstr(snapshot));
	/* The qualifiers of a row are in order only within a family. */
	if (declaration->is_wide && list_length(sample->families) == 1 && !sample->may_lack_families)
		family = htable_text_or_null(((HtableSampledFamily *) linitial(sample->families))->name);
	if (family != NULL)
		appendStringInfo(&sql, ", family %s", quote_literal_cstr(family));
	/* Beside a map, the option "family" does not declare the family of a lone marker. */
	if (declaration->marker != NULL && declaration->maps != NIL)
		appendStringInfo(&sql, ", extra_families %s",
						 quote_literal_cstr(htable_text_or_null(declaration->marker->family)));
	/* who writes a row without it would write one that others do not see */
	if (shape == HTABLE_SHAPE_ROW && declaration->row_marker != NULL)
		appendStringInfo(&sql, ", row_marker %s",
						 quote_literal_cstr(psprintf("%s:%s", htable_text_or_null(declaration->row_marker->family),
													 htable_declare_qualifier(declaration->row_marker->qualifier))));
	if (declaration->incomplete != NIL)
		make_read_only(&sql, name,
					   psprintf("The import left out qualifiers that are data and not all text, in %s. DELETE would "
								"leave their cells, or remove them unseen.",
								htable_declare_family_names(declaration->incomplete)),
					   "To see all cells, import it into another schema with shape 'cells'. To write here, drop");
	else
		forbid_shared_writes(&sql, declaration, name);
	appendStringInfo(&sql, "%s)", shape_option(shape));
	return sql.data;
}
