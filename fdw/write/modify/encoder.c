/*
 * encoder.c
 *		Encodes the rows that a statement writes: slots -> row keys (rowkey.c) and
 *		cells.
 *
 * Everything goes straight into one buffer that is used again and again; only
 * what codecs make on the way is in the caller's memory, which is reset.  NULL
 * is no cell.
 *
 * While rows are added the buffer may move, so views into it are offsets until
 * the batch is complete.  The writer then copies the bytes into its frames.
 */
#include "modify.h"

#include "access/detoast.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

/* As HtableRow.replaced has bits. */
#define MAX_MAPS		64

/* In row.len of a cell whose views are offsets yet: which of them are. */
#define FAMILY_IS_OFFSET	1
#define QUALIFIER_IS_OFFSET	2

struct HtableEncoder
{
	const HtableMapping *mapping;
	HtableColumn **cells;		/* columns that are a cell each, in the order of the table's */
	int			ncells;
	bool	   *clears;			/* by column: it is to be NULL where it is */
	bool	   *nulls;			/* ... and whether it is, in the row under way */
	Bitmapset  *shared;			/* Places in `cells` of columns that show one cell.  They must agree, so none keeps its bytes. */
	HtableTimeColumns times;
	List	   *strings;		/* HtableColumn *: columns whose cells are at least as long as their values */
	List	   *packed;			/* HtablePackedCell *: cells that are several columns */
	HtableColumn **maps;
	bool	   *clears_map;
	bool		overwrites;		/* The row may exist, and keeps the cells of the other columns. */
	int			nmaps;
	bool		adds_marker;	/* no column shows it */
	rc_bytes	marker_value;
	bool		erases_dropped;	/* The values of dropped columns are removed. */
	bool		knows_writers;	/* is_only_writer is set. */
	bool		is_only_writer;
	bool		may_collide;	/* two columns may be the same cell */
};

/* ---- buffers ---- */

void
htable_rows_init(HtableRows *rows)
{
	memset(rows, 0, sizeof(*rows));
	initStringInfo(&rows->bytes);
	rows->max_cells = 64;
	rows->cells = palloc(sizeof(rc_cell) * rows->max_cells);
	rows->max_rows = 16;
	rows->rows = palloc(sizeof(HtableRow) * rows->max_rows);
}

void
htable_rows_reset(HtableRows *rows)
{
	resetStringInfo(&rows->bytes);
	rows->ncells = 0;
	rows->nrows = 0;
}

void
htable_rows_fix(HtableRows *rows)
{
	const uint8_t *base = (const uint8_t *) rows->bytes.data;

	for (int i = 0; i < rows->ncells; i++)
	{
		rc_cell    *cell = &rows->cells[i];

		cell->value.data = base + (uintptr_t) cell->value.data;
		if (cell->row.len & FAMILY_IS_OFFSET)
			cell->family.data = base + (uintptr_t) cell->family.data;
		if (cell->row.len & QUALIFIER_IS_OFFSET)
			cell->qualifier.data = base + (uintptr_t) cell->qualifier.data;
		cell->row.len = 0;
	}
	for (int i = 0; i < rows->nrows; i++)
	{
		HtableRow  *row = &rows->rows[i];

		row->key.data = base + (uintptr_t) row->key.data;
		row->cells = &rows->cells[row->first_cell];
	}
}

static rc_bytes
offset_view(const HtableRows *rows, int begin)
{
	return (rc_bytes) {(const uint8_t *) (uintptr_t) begin, rows->bytes.len - begin};
}

/* Appends bytes to the buffer, and returns their offset view. */
static inline rc_bytes
append_bytes(HtableRows *rows, rc_bytes bytes)
{
	int			begin = rows->bytes.len;

	appendBinaryStringInfo(&rows->bytes, (const char *) bytes.data, (int) bytes.len);
	return offset_view(rows, begin);
}

static HtableRow *
add_row(HtableRows *rows)
{
	HtableRow  *row;

	if (rows->nrows == rows->max_rows)
	{
		rows->max_rows *= 2;
		rows->rows = repalloc_huge(rows->rows, sizeof(HtableRow) * rows->max_rows);
	}
	row = &rows->rows[rows->nrows++];
	memset(row, 0, sizeof(*row));
	row->timestamp = -1;
	row->first_cell = rows->ncells;
	return row;
}

static rc_cell *
add_cell(HtableRows *rows, rc_bytes family, rc_bytes qualifier)
{
	rc_cell    *cell;

	if (rows->ncells == rows->max_cells)
	{
		rows->max_cells *= 2;
		rows->cells = repalloc_huge(rows->cells, sizeof(rc_cell) * rows->max_cells);
	}
	cell = &rows->cells[rows->ncells++];
	cell->row = (rc_bytes) {NULL, 0};
	cell->family = family;
	cell->qualifier = qualifier;
	cell->value = (rc_bytes) {NULL, 0};
	cell->timestamp = RC_TIMESTAMP_LATEST;
	cell->type = RC_CELL_PUT;
	return cell;
}

/* ---- the encoder ---- */

bool
htable_has_column_of_kind(const HtableMapping *mapping, HtableColumnKind kind)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->kind == kind)
			return true;
	}
	return false;
}

static bool
same_cell(rc_bytes family, rc_bytes qualifier, const HtableColumn *column)
{
	return rc_bytes_equal(family, column->family) && rc_bytes_equal(qualifier, column->qualifier);
}

static bool
in_map(const HtableColumn *map, rc_bytes family, rc_bytes qualifier)
{
	return rc_bytes_equal(family, map->family) && htable_map_has(map, qualifier);
}

static Bitmapset *
find_shared(const HtableEncoder *encoder)
{
	Bitmapset  *shared = NULL;

	for (int i = 0; i < encoder->ncells; i++)
	{
		for (int j = 0; j < i; j++)
		{
			if (same_cell(encoder->cells[i]->family, encoder->cells[i]->qualifier, encoder->cells[j]))
				shared = bms_add_member(bms_add_member(shared, i), j);
		}
	}
	return shared;
}

/* Could a map have the cell of another column, or the marker? */
static bool
may_collide(const HtableEncoder *encoder)
{
	const HtableMapping *mapping = encoder->mapping;

	for (int m = 0; m < encoder->nmaps; m++)
	{
		const HtableColumn *map = encoder->maps[m];

		if (mapping->has_marker && in_map(map, mapping->marker_family, mapping->marker_qualifier))
			return true;
		for (int i = 0; i < encoder->ncells; i++)
		{
			if (in_map(map, encoder->cells[i]->family, encoder->cells[i]->qualifier))
				return true;
		}
		for (int i = 0; i < m; i++)
		{
			if (rc_bytes_equal(map->family, encoder->maps[i]->family))
				return true;
		}
	}
	return false;
}

static bool
may_collide_with_packed_cell(const HtableEncoder *encoder)
{
	ListCell   *lc;

	foreach(lc, encoder->packed)
	{
		for (int i = 0; i < encoder->ncells; i++)
		{
			if (same_cell(encoder->cells[i]->family, encoder->cells[i]->qualifier,
						  ((HtablePackedCell *) lfirst(lc))->first))
				return true;
		}
	}
	return encoder->packed != NIL && encoder->nmaps > 0;
}

/* Does the column's cell have at least as many bytes as its value?  A conversion to UTF-8 may shorten a text. */
static bool
is_string_in_cell(const HtableColumn *column)
{
	bool		is_utf8 = (column->typid == TEXTOID || column->typid == VARCHAROID) && GetDatabaseEncoding() == PG_UTF8;

	return (column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_VALUE) &&
		(is_utf8 || column->typid == BYTEAOID) && !htable_encoding_is_record(column->codec->encoding);
}

HtableEncoder *
htable_encoder_make(const HtableMapping *mapping, Bitmapset *attnos, Bitmapset *cleared)
{
	static const char plain_marker = HTABLE_MARKER_VALUE;
	HtableEncoder *encoder = palloc0(sizeof(HtableEncoder));
	rc_cell		marker = {.family = mapping->marker_family,.qualifier = mapping->marker_qualifier};

	encoder->mapping = mapping;
	encoder->cells = palloc(sizeof(HtableColumn *) * Max(mapping->natts, 1));
	encoder->maps = palloc(sizeof(HtableColumn *) * Max(mapping->natts, 1));
	encoder->clears = palloc0(sizeof(bool) * Max(mapping->natts, 1));
	encoder->nulls = palloc0(sizeof(bool) * Max(mapping->natts, 1));
	encoder->clears_map = palloc0(sizeof(bool) * Max(mapping->natts, 1));
	encoder->overwrites = cleared != NULL;
	encoder->adds_marker = mapping->has_marker && !htable_cell_is_declared(mapping, &marker);
	encoder->marker_value = encoder->adds_marker && mapping->options->element_widths != NULL &&
		(mapping->options->element_widths[0] != '\0' || mapping->options->former_columns != NULL) ?
		htable_packed_cell_of_dropped_elements(mapping) : htable_bytes_view(&plain_marker, 1);
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];

		if (column == NULL || (attnos != NULL && !bms_is_member(i + 1, attnos)))
			continue;
		if (column->codec != NULL && htable_codec_finer_unit(column->codec) != NULL)
			encoder->times.unix_times = lappend(encoder->times.unix_times, column);
		if (column->codec != NULL && is_string_in_cell(column))
			encoder->strings = lappend(encoder->strings, column);
		if (column->kind == HTABLE_COLUMN_CELL && column->element > 0)
			htable_packed_cell_add(mapping, &encoder->packed, column);
		else if (column->kind == HTABLE_COLUMN_CELL)
		{
			encoder->clears[encoder->ncells] = bms_is_member(i + 1, cleared);
			encoder->cells[encoder->ncells++] = column;
		}
		else if (column->kind == HTABLE_COLUMN_MAP)
		{
			encoder->clears_map[encoder->nmaps] = bms_is_member(i + 1, cleared);
			encoder->maps[encoder->nmaps++] = column;
		}
		else if (column->kind == HTABLE_COLUMN_TIMESTAMP)
			encoder->times.writes_timestamp = true;
		else if (column->kind == HTABLE_COLUMN_TTL)
			encoder->times.writes_ttl = true;
	}
	if (encoder->nmaps > MAX_MAPS)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("foreign table \"%s\" has more than %d maps, which cannot be written",
						mapping->relname, MAX_MAPS)));
	encoder->shared = find_shared(encoder);
	encoder->may_collide = encoder->shared != NULL || may_collide(encoder) || may_collide_with_packed_cell(encoder);
	return encoder;
}

void
htable_encoder_set_cleared(HtableEncoder *encoder, AttrNumber attnum, bool cleared)
{
	for (int i = 0; i < encoder->ncells; i++)
	{
		if (encoder->cells[i]->attnum == attnum)
			encoder->clears[i] = cleared;
	}
}

void
htable_encoder_erase_dropped_values(HtableEncoder *encoder)
{
	encoder->erases_dropped = true;
}

/* A dropped column may only have shown the cell of another writer.  The catalog is searched once such a cell is met. */
static bool
erases_dropped_cell(HtableEncoder *encoder, const rc_cell *cell)
{
	ListCell   *lc;

	foreach(lc, encoder->mapping->dropped_cells)
	{
		if (htable_column_order(lfirst(lc), &(rc_column) {cell->family, cell->qualifier}) != 0)
			continue;
		if (!encoder->knows_writers)
			encoder->is_only_writer = !htable_has_other_writable_table(encoder->mapping);
		encoder->knows_writers = true;
		return encoder->is_only_writer;
	}
	return false;
}

bool
htable_encoder_removes(const HtableEncoder *encoder, HtableRow *row, const rc_cell *cell)
{
	bool		shown = false;
	int			place;

	if (htable_cell_is_marker(encoder->mapping, cell))
		return false;
	place = htable_row_find(row, cell->family, cell->qualifier);
	if (place >= 0)
		return place >= row->ncells;
	for (int m = 0; m < encoder->nmaps && !shown; m++)
		shown = (row->replaced & (UINT64CONST(1) << m)) != 0 &&
			in_map(encoder->maps[m], cell->family, cell->qualifier);
	return shown || (encoder->erases_dropped && erases_dropped_cell(unconstify(HtableEncoder *, encoder), cell));
}

/* ---- columns ---- */

/* False: it is no cell, since no bytes are NULL in the column's encoding. */
static bool
encode_cell(const HtableEncoder *encoder, const HtableColumn *column, Datum value, const HtableStoredRow *stored, HtableRows *rows)
{
	const rc_cell *old = stored != NULL ? htable_rowstore_cell(stored, column->family, column->qualifier) : NULL;
	rc_cell    *cell = add_cell(rows, column->family, column->qualifier);
	int			begin = rows->bytes.len;

	if (old == NULL || old->value.data == NULL || !htable_codec_keep(column->codec, old->value, value, &rows->bytes))
		column->codec->encode(column->codec, value, &rows->bytes);
	cell->value = offset_view(rows, begin);
	if (likely(cell->value.len > 0) || htable_empty_value_is_stored(encoder->mapping, column))
		return true;
	rows->ncells--;
	return false;
}

static void
encode_map(const HtableColumn *column, Datum value, HtableRows *rows)
{
	HtableMapReader *reader = htable_map_read(column, value);
	StringInfoData qualifier;
	StringInfoData bytes;

	initStringInfo(&qualifier);
	initStringInfo(&bytes);
	while (htable_map_next(reader, &qualifier, &bytes))
	{
		rc_cell    *cell = add_cell(rows, column->family, (rc_bytes) {NULL, 0});

		cell->row.len = QUALIFIER_IS_OFFSET;
		cell->qualifier = append_bytes(rows, htable_bytes_view(qualifier.data, qualifier.len));
		cell->value = append_bytes(rows, htable_bytes_view(bytes.data, bytes.len));
		resetStringInfo(&qualifier);
		resetStringInfo(&bytes);
	}
}

static rc_bytes
resolved(const HtableRows *rows, const rc_cell *cell, rc_bytes view, size_t flag)
{
	if (cell->row.len & flag)
		view.data = (const uint8_t *) rows->bytes.data + (uintptr_t) view.data;
	return view;
}

static bool
same_place(const HtableRows *rows, const rc_cell *a, const rc_cell *b)
{
	return rc_bytes_equal(resolved(rows, a, a->qualifier, QUALIFIER_IS_OFFSET),
						  resolved(rows, b, b->qualifier, QUALIFIER_IS_OFFSET)) &&
		rc_bytes_equal(a->family, b->family);
}

/* Cells by column; those of one as they came. */
static int
compare_columns(const void *a, const void *b, void *arg)
{
	const HtableRows *rows = arg;
	const rc_cell *x = *(const rc_cell *const *) a;
	const rc_cell *y = *(const rc_cell *const *) b;
	int			cmp = htable_bytes_compare(x->family, y->family);

	if (cmp == 0)
		cmp = htable_bytes_compare(resolved(rows, x, x->qualifier, QUALIFIER_IS_OFFSET),
								   resolved(rows, y, y->qualifier, QUALIFIER_IS_OFFSET));
	return cmp != 0 ? cmp : x < y ? -1 : 1;
}

static void
check_same_value(const HtableEncoder *encoder, const HtableRows *rows, const rc_cell *a, const rc_cell *b)
{
	if (a->value.len != b->value.len ||
		memcmp(rows->bytes.data + (uintptr_t) a->value.data,
			   rows->bytes.data + (uintptr_t) b->value.data, a->value.len) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("columns of foreign table \"%s\" give one cell two values",
						encoder->mapping->relname),
				 errdetail("The cell is \"%s:%s\".",
						   htable_show_bytes((const char *) a->family.data, a->family.len),
						   htable_show_bytes((const char *) resolved(rows, a, a->qualifier, QUALIFIER_IS_OFFSET).data,
											 a->qualifier.len))));
}

/* Of columns that are one cell all must say the same; NULL says nothing then. */
static void
settle_collisions(const HtableEncoder *encoder, HtableRows *rows, HtableRow *row)
{
	rc_cell    *cells = &rows->cells[row->first_cell];
	int			n = row->ncells + row->nnulls;
	rc_cell   **order = palloc(sizeof(rc_cell *) * Max(n, 1));
	bool	   *again = palloc0(sizeof(bool) * Max(n, 1));
	int			kept = 0;
	int			nputs = 0;

	for (int i = 0; i < n; i++)
		order[i] = &cells[i];
	qsort_arg(order, n, sizeof(rc_cell *), compare_columns, rows);
	for (int i = 1, first = 0; i < n; i++)
	{
		int			place = (int) (order[i] - cells);

		if (!same_place(rows, order[i], order[first]))
		{
			first = i;
			continue;
		}
		again[place] = true;
		if (place < row->ncells)
			check_same_value(encoder, rows, order[i], order[first]);
	}
	for (int i = 0; i < n; i++)
	{
		if (again[i])
			continue;
		cells[kept++] = cells[i];
		nputs += i < row->ncells;
	}
	rows->ncells = row->first_cell + kept;
	row->ncells = nputs;
	row->nnulls = kept - nputs;
}

static void
add_marker(const HtableEncoder *encoder, HtableRows *rows)
{
	rc_cell    *cell = add_cell(rows, encoder->mapping->marker_family,
								encoder->mapping->marker_qualifier);

	cell->value = append_bytes(rows, encoder->marker_value);
}

/* NULL is an absent cell, which has a value in this column. */
static void
refuse_null(const HtableEncoder *encoder, const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 errmsg("column \"%s\" of foreign table \"%s\" cannot be set to NULL",
					column->name, encoder->mapping->relname),
			 errdetail("Its option \"missing\" gives rows without the cell a value."),
			 errhint("Write the cell into all rows, as UPDATE %s SET %s = %s does, and drop the option.",
					 quote_identifier(encoder->mapping->relname), quote_identifier(column->name),
					 quote_identifier(column->name))));
}

/*
 * NULL is a cell with the option "null", unless another column may give this cell a value.  In encoding "phoenix" it is
 * the empty cell if the column has a default.  An upsert that does not name the column must not overwrite its value.
 * A stored NULL, such as Hive's \N, stays.
 */
static void
encode_null(HtableEncoder *encoder, int i, const HtableStoredRow *stored, HtableRows *rows)
{
	const HtableColumn *column = encoder->cells[i];
	const rc_cell *old = stored != NULL ? htable_rowstore_cell(stored, column->family, column->qualifier) : NULL;
	bool		is_cell = column->codec->declares_null || (old != NULL && old->value.len > 0 && htable_codec_is_null(column->codec, old->value));
	bool		may_write = !column->not_null && (!encoder->overwrites || encoder->clears[i]);

	if (column->missing.data != NULL)
	{
		if (!may_write || !(is_cell || htable_codec_empty_is_null(column->codec)))
			refuse_null(encoder, column);
	}
	else if (!is_cell || !may_write || encoder->may_collide || encoder->mapping->options->shape != HTABLE_SHAPE_ROW ||
			 htable_column_is_in_marker(encoder->mapping, column))
		return;
	add_cell(rows, column->family, column->qualifier)->value = append_bytes(rows, column->codec->null_form);
	encoder->nulls[i] = false;
}

/* stored: the row as it was read, or NULL. */
static void
encode_columns(HtableEncoder *encoder, TupleTableSlot *slot, const HtableStoredRow *stored,
			   HtableRows *rows, HtableRow *row)
{
	ListCell   *lc;

	for (int i = 0; i < encoder->ncells; i++)
	{
		HtableColumn *column = encoder->cells[i];
		bool		may_keep = !bms_is_member(i, encoder->shared) || htable_encoding_is_record(column->codec->encoding);

		encoder->nulls[i] = slot->tts_isnull[column->attnum - 1] ||
			!encode_cell(encoder, column, slot->tts_values[column->attnum - 1], may_keep ? stored : NULL, rows);
		if (encoder->nulls[i])
			encode_null(encoder, i, stored, rows);
	}
	foreach(lc, encoder->packed)
	{
		const HtablePackedCell *packed = lfirst(lc);
		rc_bytes	value = append_bytes(rows, htable_packed_cell_encode(encoder->mapping, packed, slot, stored,
																		 encoder->erases_dropped));

		add_cell(rows, packed->first->family, packed->first->qualifier)->value = value;
	}
	for (int i = 0; i < encoder->nmaps; i++)
	{
		HtableColumn *column = encoder->maps[i];

		if (!slot->tts_isnull[column->attnum - 1])
			encode_map(column, slot->tts_values[column->attnum - 1], rows);
		else if (!encoder->clears_map[i])
			continue;
		row->replaced |= UINT64CONST(1) << i;
	}
	if (encoder->adds_marker)
		add_marker(encoder, rows);
	row->ncells = rows->ncells - row->first_cell;
	for (int i = 0; i < encoder->ncells; i++)
	{
		HtableColumn *column = encoder->cells[i];

		if (encoder->clears[i] && encoder->nulls[i])
			add_cell(rows, column->family, column->qualifier);
	}
	row->nnulls = rows->ncells - row->first_cell - row->ncells;
	if (unlikely(encoder->may_collide))
		settle_collisions(encoder, rows, row);
}

/* ---- shape cells ---- */

static void
check_type(const HtableColumn *column, TupleTableSlot *slot)
{
	char	   *word;

	if (!htable_is_given(column, slot))
		return;
	word = TextDatumGetCString(slot->tts_values[column->attnum - 1]);
	if (strcmp(word, "Put") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cells of type \"%s\" cannot be inserted", word),
				 errdetail("DELETE writes delete markers.")));
}

/* The bytes of a name column in `rows`; false: it is not given. */
static bool
encode_name(const HtableColumn *column, TupleTableSlot *slot, HtableRows *rows, rc_bytes *name)
{
	int			begin = rows->bytes.len;

	if (!htable_is_given(column, slot))
		return false;
	column->codec->encode(column->codec, slot->tts_values[column->attnum - 1], &rows->bytes);
	*name = offset_view(rows, begin);
	return true;
}

/* The value: of several columns that show it those given must agree. */
static bool
encode_value(const HtableMapping *mapping, TupleTableSlot *slot, HtableRows *rows, rc_bytes *value)
{
	const HtableColumn *first = NULL;
	const HtableColumn *nullable = NULL;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		int			begin = rows->bytes.len;
		rc_bytes	bytes;

		if (column != NULL && column->kind == HTABLE_COLUMN_VALUE && column->codec->declares_null)
			nullable = column;
		if (column == NULL || column->kind != HTABLE_COLUMN_VALUE || !htable_is_given(column, slot))
			continue;
		column->codec->encode(column->codec, slot->tts_values[i], &rows->bytes);
		bytes = offset_view(rows, begin);
		if (first == NULL)
			*value = bytes;
		else if (bytes.len != value->len ||
				 memcmp(rows->bytes.data + begin,
						rows->bytes.data + (uintptr_t) value->data, bytes.len) != 0)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("columns \"%s\" and \"%s\" give one cell two values",
							first->name, column->name)));
		if (first == NULL)
			first = column;
	}
	if (first == NULL && nullable != NULL)
		*value = append_bytes(rows, nullable->codec->null_form);
	return first != NULL || nullable != NULL;
}

const char *
htable_encoder_missing_part(const HtableMapping *mapping)
{
	if (mapping->family == NULL && mapping->nfamilies == 0)
		return ":family";
	if (mapping->qualifier == NULL)
		return ":qualifier";
	return htable_has_column_of_kind(mapping, HTABLE_COLUMN_VALUE) ? NULL : ":value";
}

void
htable_encoder_refuse_part(const HtableMapping *mapping, const char *word)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 errmsg("a cell of foreign table \"%s\" has no \"%s\"", mapping->relname, word)));
}

static void
encode_one_cell(const HtableEncoder *encoder, TupleTableSlot *slot, HtableRows *rows,
				HtableRow *row)
{
	const HtableMapping *mapping = encoder->mapping;
	rc_cell    *cell = add_cell(rows, (rc_bytes) {NULL, 0}, (rc_bytes) {NULL, 0});

	check_type(mapping->type, slot);
	cell->row.len = FAMILY_IS_OFFSET | QUALIFIER_IS_OFFSET;
	if (!encode_name(mapping->family, slot, rows, &cell->family))
	{
		if (mapping->nfamilies == 0)
			htable_encoder_refuse_part(mapping, ":family");
		cell->family = mapping->families[0];
		cell->row.len = QUALIFIER_IS_OFFSET;
	}
	else if (mapping->nfamilies > 0 &&
			 (cell->family.len != mapping->families[0].len ||
			  memcmp(rows->bytes.data + (uintptr_t) cell->family.data,
					 mapping->families[0].data, cell->family.len) != 0))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("foreign table \"%s\" shows column family \"%s\" only", mapping->relname,
						htable_show_bytes((const char *) mapping->families[0].data,
										  mapping->families[0].len))));
	if (!encode_name(mapping->qualifier, slot, rows, &cell->qualifier))
		htable_encoder_refuse_part(mapping, ":qualifier");
	if (!encode_value(mapping, slot, rows, &cell->value))
		htable_encoder_refuse_part(mapping, ":value");
	row->ncells = 1;
}

/* ---- rows ---- */

static rc_bytes
resolved_key(const HtableRows *rows, const HtableRow *row)
{
	return htable_bytes_view(rows->bytes.data + (uintptr_t) row->key.data, row->key.len);
}

/* Refuses a string that cannot fit into a cell, before it is detoasted and copied. */
static void
check_string_sizes(const HtableEncoder *encoder, const TupleTableSlot *slot, rc_bytes key)
{
	const HtableMapping *mapping = encoder->mapping;
	ListCell   *lc;

	foreach(lc, encoder->strings)
	{
		const HtableColumn *column = lfirst(lc);
		Datum		value = slot->tts_values[column->attnum - 1];
		Size		size = htable_is_given(column, slot) ? toast_raw_datum_size(value) : 0;

		if (unlikely(size > VARHDRSZ + RC_MAX_CELL_SIZE))
			ereport(ERROR,
					(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					 errmsg("a value of %zu bytes is too large for column \"%s\" of foreign table \"%s\"",
							size - VARHDRSZ, column->name, mapping->relname),
					 errdetail("HBase takes cells of up to %zu bytes. The row has the key %s.",
							   RC_MAX_CELL_SIZE, htable_key_show(mapping, key)),
					 errhint("Split the value, or store it outside HBase.")));
	}
}

/* Fails the statement, which a savepoint can undo, rather than its COMMIT. */
static void
check_cell_sizes(const HtableMapping *mapping, const HtableRows *rows, const HtableRow *row)
{
	for (int i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &rows->cells[row->first_cell + i];

		htable_check_cell_size(mapping->table_name, mapping, resolved_key(rows, row),
							   resolved(rows, cell, cell->family, FAMILY_IS_OFFSET),
							   resolved(rows, cell, cell->qualifier, QUALIFIER_IS_OFFSET), cell->value.len);
	}
}

rc_bytes
htable_encode_slot_key(const HtableMapping *mapping, TupleTableSlot *slot)
{
	slot_getallattrs(slot);
	return htable_key_of_slot(mapping, slot, NULL);
}

HtableRow *
htable_encode_row(HtableEncoder *encoder, TupleTableSlot *slot, HtableRows *rows)
{
	HtableRow  *row = add_row(rows);
	int			begin = rows->bytes.len;

	slot_getallattrs(slot);
	htable_encode_key(encoder->mapping, slot->tts_values, slot->tts_isnull, NULL, &rows->bytes);
	row->key = offset_view(rows, begin);
	htable_encode_times(encoder->mapping, &encoder->times, slot, row);
	check_string_sizes(encoder, slot, resolved_key(rows, row));
	if (encoder->mapping->options->shape == HTABLE_SHAPE_CELLS)
		encode_one_cell(encoder, slot, rows, row);
	else
		encode_columns(encoder, slot, NULL, rows, row);
	check_cell_sizes(encoder->mapping, rows, row);
	return row;
}

HtableRow *
htable_encode_changes(HtableEncoder *encoder, TupleTableSlot *slot, const HtableStoredRow *stored,
					  HtableRows *rows)
{
	HtableRow  *row = add_row(rows);

	row->key = append_bytes(rows, stored->key);
	htable_encode_times(encoder->mapping, &encoder->times, slot, row);
	check_string_sizes(encoder, slot, stored->key);
	encode_columns(encoder, slot, stored, rows, row);
	check_cell_sizes(encoder->mapping, rows, row);
	return row;
}
