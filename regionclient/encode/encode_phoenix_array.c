/*
 * encode_phoenix_array.c
 *		Phoenix's arrays, and the cells in which its immutable tables keep a
 *		family of columns.
 *
 * Elements of fixed width stand one after the other.  Elements of varying
 * width are followed by a table of where each begins, the place of that table,
 * their number and a version:
 *
 *	- 1, arrays: a separator ends each element, a run of NULLs is a zero byte
 *	  and its length, and two separators end them all.  That makes the bytes of
 *	  two arrays compare.
 *	- 3, rows: nothing but the elements; what is NULL has no length, what is
 *	  absent a negative place.
 *	- 2, rows of old versions: as 3, but runs of NULLs are written as in 1.
 *
 * The number is negative when places take 4 bytes.
 */
#include "regionclient/base/bytes.h"

#define VERSION_ARRAY	1
#define VERSION_OLD_ROW	2
#define VERSION_ROW		3

/* Place of the table, number, version. */
#define TAIL			9

/* 2 bytes hold the places of an array less this. */
#define ARRAY_BIAS		32767

/* A run of NULLs is counted by bytes: one of 01 for each so many, then the complement of the rest. */
#define FULL_RUN		255

#define SEPARATORS		2		/* at the end of an array */

/* ---- writing ---- */

typedef struct writer
{
	rc_buf		values;
	rc_buf		offsets;		/* 4 bytes each, for now */
} writer;

/* The next element begins here. */
static void
put_offset(writer *w, bool absent)
{
	uint32_t	at = (uint32_t) w->values.len;

	rc_buf_put_u32(&w->offsets, absent ? -at : at);
}

/* Appends the table and the tail, and gives the bytes away. */
static rc_status
writer_finish(writer *w, uint8_t version, rc_status status, rc_bytes *out)
{
	rc_buf	   *buf = &w->values;
	size_t		n = w->offsets.len / 4;
	uint32_t	position = (uint32_t) buf->len;
	int32_t		bias = version == VERSION_ARRAY ? ARRAY_BIAS : 0;
	bool		wide = false;

	for (size_t i = 0; i < n && !w->offsets.failed; i++)
	{
		int32_t		offset = (int32_t) rc_load_u32(w->offsets.data + 4 * i);

		wide |= offset - bias > INT16_MAX || offset < INT16_MIN;
	}
	if (status == RC_OK && buf->len > INT32_MAX)
		status = RC_TOO_LARGE;
	for (size_t i = 0; i < n && status == RC_OK && !w->offsets.failed; i++)
	{
		int32_t		offset = (int32_t) rc_load_u32(w->offsets.data + 4 * i);

		if (wide)
			rc_buf_put_u32(buf, (uint32_t) offset);
		else
			rc_buf_put_u16(buf, (uint16_t) (offset - bias));
	}
	rc_buf_put_u32(buf, position);
	rc_buf_put_u32(buf, wide ? -(uint32_t) n : (uint32_t) n);
	rc_buf_put_u8(buf, version);
	if (status == RC_OK && (buf->failed || w->offsets.failed))
		status = RC_NO_MEMORY;
	rc_buf_free(&w->offsets);
	if (status == RC_OK)
		*out = rc_bytes_of(buf->data, buf->len);
	else
		rc_buf_free(buf);
	return status;
}

/* Bytes of an element, in the array's order. */
static void
put_value(rc_buf *buf, rc_bytes value, bool descending)
{
	rc_buf_put(buf, value.data, value.len);
	if (descending && !buf->failed)
		rc_ordered_flip(buf->data + buf->len - value.len, value.len);
}

/* A run of NULLs in front of an element. */
static void
put_nulls(rc_buf *buf, size_t nulls)
{
	if (nulls == 0)
		return;
	rc_buf_put_u8(buf, 0);
	for (size_t i = 0; i < nulls / FULL_RUN; i++)
		rc_buf_put_u8(buf, 1);
	if (nulls % FULL_RUN > 0)
		rc_buf_put_u8(buf, (uint8_t) ~(nulls % FULL_RUN - 1));
}

static rc_status
write_fixed(const rc_host *host, const rc_bytes *elements, size_t n, size_t width,
			bool descending, rc_bytes *out)
{
	rc_buf		buf;

	rc_buf_init(&buf, host);
	for (size_t i = 0; i < n; i++)
	{
		if (elements[i].len != width)
		{
			rc_buf_free(&buf);
			return RC_INVALID;
		}
		put_value(&buf, elements[i], descending);
	}
	if (buf.failed)
	{
		rc_buf_free(&buf);
		return RC_NO_MEMORY;
	}
	*out = rc_bytes_of(buf.data, buf.len);
	return RC_OK;
}

rc_status
rc_phoenix_array_write(const rc_host *host, const rc_bytes *elements, size_t n, size_t width,
					   bool descending, rc_bytes *out)
{
	writer		w = {.values.host = host,.offsets.host = host};
	uint8_t		separator = descending ? 0xff : 0;
	size_t		nulls = 0;
	rc_status	status = RC_OK;

	*out = rc_bytes_of(NULL, 0);
	if (n == 0)
		return RC_OK;
	if (width > 0)
		return write_fixed(host, elements, n, width, descending, out);

	for (size_t i = 0; i < n && status == RC_OK; i++)
	{
		rc_bytes	value = elements[i];

		if (value.len == 0)
		{
			put_offset(&w, false);
			nulls++;
			continue;
		}
		if (value.data[0] == 0x00 || value.data[0] == 0xff)
			status = RC_INVALID;
		put_nulls(&w.values, nulls);
		nulls = 0;
		put_offset(&w, false);
		put_value(&w.values, value, descending);
		rc_buf_put_u8(&w.values, separator);
	}
	for (int i = 0; i < SEPARATORS; i++)
		rc_buf_put_u8(&w.values, separator);
	return writer_finish(&w, VERSION_ARRAY, status, out);
}

rc_status
rc_phoenix_row_write(const rc_host *host, const rc_bytes *elements, size_t n, rc_bytes *out)
{
	writer		w = {.values.host = host,.offsets.host = host};

	/* element 0 is no column: it lets every place but its own be negative */
	put_offset(&w, false);
	rc_buf_put_u8(&w.values, RC_PHOENIX_ROW_FIRST_BYTE);
	for (size_t i = 0; i < n; i++)
	{
		put_offset(&w, elements[i].data == NULL);
		if (elements[i].data != NULL)
			rc_buf_put(&w.values, elements[i].data, elements[i].len);
		for (size_t j = 0; elements[i].data == NULL && j < elements[i].len; j++)
			rc_buf_put_u8(&w.values, 0);
	}
	return writer_finish(&w, VERSION_ROW, RC_OK, out);
}

/* ---- reading ---- */

/* As it is stored: negative for an absent element of a row. */
static inline int64_t
signed_offset(const rc_phoenix_elements *e, size_t i)
{
	if (e->wide)
		return (int32_t) rc_load_u32(e->offsets + 4 * i);
	return (int16_t) rc_load_u16(e->offsets + 2 * i) +
		(e->version == VERSION_ARRAY ? ARRAY_BIAS : 0);
}

static inline size_t
offset_of(const rc_phoenix_elements *e, size_t i)
{
	int64_t		offset = i < e->n ? signed_offset(e, i) : (int64_t) e->end;

	return (size_t) (offset < 0 ? -offset : offset);
}

/* This runs for each packed row.  The copy of the struct can stay in registers. */
static inline bool
offsets_ascend(const rc_phoenix_elements e)
{
	int64_t		before = 0;
	bool		ascend = true;

	for (size_t i = 0; i < e.n; i++)
	{
		int64_t		offset = signed_offset(&e, i);

		if (e.version != VERSION_ARRAY && offset < 0)
			offset = -offset;
		ascend &= offset >= before;
		before = offset;
	}
	return ascend && before <= (int64_t) e.end;
}

/* Finds the parts.  Every place lies in the data and none before the one in front of it. */
static bool
open_elements(rc_phoenix_elements *e, rc_bytes in)
{
	int64_t		n;

	if (in.len < TAIL)
		return false;
	n = (int32_t) rc_load_u32(in.data + in.len - 5);
	e->wide = n < 0;
	e->n = (size_t) (n < 0 ? -n : n);
	e->version = in.data[in.len - 1];
	e->data = in.data;
	e->end = rc_load_u32(in.data + in.len - TAIL);
	if (e->end + (uint64_t) e->n * (e->wide ? 4 : 2) + TAIL != in.len)
		return false;
	e->offsets = in.data + e->end;
	if (e->version == VERSION_ARRAY)
	{
		if (e->end < SEPARATORS)
			return false;
		e->end -= SEPARATORS;
	}
	return offsets_ascend(*e);
}

/* NULLs at the end have no bytes; others point to the run that they are in. */
static bool
array_is_null(const rc_phoenix_elements *e, size_t i)
{
	size_t		offset = offset_of(e, i);

	return offset == e->end || e->data[offset] == 0;
}

bool
rc_phoenix_array_open(rc_phoenix_array *array, rc_bytes in, size_t width, bool descending)
{
	rc_phoenix_elements *e = &array->elements;

	array->width = width;
	if (width > 0)
	{
		e->data = in.data;
		array->n = in.len / width;
		return in.len % width == 0;
	}
	if (!open_elements(e, in) || e->version != VERSION_ARRAY)
		return false;
	array->n = e->n;
	/* in tables of old versions zeros part descending elements as well */
	if (e->data[e->end] != e->data[e->end + 1] ||
		(e->data[e->end] != 0 && !(descending && e->data[e->end] == 0xff)))
		return false;
	/* a byte at least and the separator */
	for (size_t i = 0; i < e->n; i++)
		if (!array_is_null(e, i) && offset_of(e, i + 1) < offset_of(e, i) + 2)
			return false;
	return true;
}

rc_bytes
rc_phoenix_array_get(const rc_phoenix_array *array, size_t i)
{
	const rc_phoenix_elements *e = &array->elements;
	size_t		offset;

	if (array->width > 0)
		return rc_bytes_of(e->data + i * array->width, array->width);
	if (array_is_null(e, i))
		return rc_bytes_of(NULL, 0);
	offset = offset_of(e, i);
	return rc_bytes_of(e->data + offset, offset_of(e, i + 1) - offset - 1);
}

bool
rc_phoenix_row_open(rc_phoenix_row *row, rc_bytes in)
{
	return open_elements(&row->elements, in) &&
		(row->elements.version == VERSION_ROW || row->elements.version == VERSION_OLD_ROW);
}

/*
 * In a row of old versions the bytes of a run of NULLs seem to be the value of
 * its last.  One NULL looks like a value of the same two bytes there; it is
 * NULL to Phoenix, too.
 */
static bool
is_null_run(const rc_phoenix_elements *e, size_t i, rc_bytes value)
{
	return value.len > 0 && value.data[0] == 0 &&
		((i > 0 && offset_of(e, i - 1) == offset_of(e, i)) ||
		 (value.len == 2 && value.data[1] == 0xff));
}

size_t
rc_phoenix_row_last(const rc_phoenix_row *row)
{
	return row->elements.n > 0 ? row->elements.n - 1 : 0;
}

size_t
rc_phoenix_row_offset(const rc_phoenix_row *row, size_t element)
{
	return offset_of(&row->elements, element);
}

rc_bytes
rc_phoenix_row_get(const rc_phoenix_row *row, size_t element, bool *present)
{
	const rc_phoenix_elements *e = &row->elements;
	rc_bytes	value;

	*present = element < e->n && signed_offset(e, element) >= 0;
	if (!*present)
		return rc_bytes_of(NULL, 0);
	value = rc_bytes_of(e->data + offset_of(e, element),
						offset_of(e, element + 1) - offset_of(e, element));
	if (e->version == VERSION_OLD_ROW && is_null_run(e, element, value))
		value.len = 0;
	return value;
}
