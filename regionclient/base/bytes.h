/*
 * bytes.h
 *		Bounded readers and writers over bytes.
 *
 * A reader that would pass its end, and a writer that gets no memory, set a
 * sticky flag and then do nothing more: callers check once, at the end.
 * Fixed-width integers are big-endian, varints are protobuf's.
 */
#ifndef RC_BYTES_H
#define RC_BYTES_H

#include <strings.h>

#include "regionclient/regionclient.h"

/*
 * States an invariant of the library.  Unit tests, fuzz targets and the sandbox of --assert define RC_ASSERTIONS.  A
 * production build never evaluates the condition, since one abort() makes PostgreSQL restart all its sessions.
 */
#ifdef RC_ASSERTIONS
#include <assert.h>
#define RC_ASSERT(condition)	assert(condition)
#else
#define RC_ASSERT(condition)	((void) sizeof(!(condition)))
#endif

/* A growing buffer in host memory. */
typedef struct rc_buf
{
	const rc_host *host;
	uint8_t    *data;
	size_t		len;
	size_t		cap;
	bool		failed;			/* out of memory, or a size limit was exceeded; the contents are invalid */
} rc_buf;

/* Access an rc_buf as an array of `type`: its first element, and its number of elements. */
#define RC_ITEMS(buf, type)		((type *) (buf).data)
#define RC_COUNT(buf, type)		((buf).len / sizeof(type))

/* Expands an rc_bytes to the two arguments of printf's "%.*s". */
#define RC_TEXT(bytes)			(int) (bytes).len, (const char *) (bytes).data

static inline uint64_t
rc_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t
rc_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Big-endian loads and stores; compilers make one instruction of each. */
static inline uint16_t
rc_load_u16(const uint8_t *p)
{
	return (uint16_t) (p[0] << 8 | p[1]);
}

static inline uint32_t
rc_load_u32(const uint8_t *p)
{
	return (uint32_t) p[0] << 24 | (uint32_t) p[1] << 16 |
		(uint32_t) p[2] << 8 | (uint32_t) p[3];
}

static inline uint64_t
rc_load_u64(const uint8_t *p)
{
	return (uint64_t) rc_load_u32(p) << 32 | rc_load_u32(p + 4);
}

static inline void
rc_store_u16(uint8_t *p, uint16_t v)
{
	p[0] = (uint8_t) (v >> 8);
	p[1] = (uint8_t) v;
}

static inline void
rc_store_u32(uint8_t *p, uint32_t v)
{
	rc_store_u16(p, (uint16_t) (v >> 16));
	rc_store_u16(p + 2, (uint16_t) v);
}

static inline void
rc_store_u64(uint8_t *p, uint64_t v)
{
	rc_store_u32(p, (uint32_t) (v >> 32));
	rc_store_u32(p + 4, (uint32_t) v);
}

extern void rc_buf_init(rc_buf *buf, const rc_host *host);
extern void rc_buf_reset(rc_buf *buf);	/* empties the buffer and clears `failed`, but keeps its memory */
extern void rc_buf_free(rc_buf *buf);
/* Makes space for `more` bytes after the contents, without changing len.  Returns that space, or NULL on failure. */
extern uint8_t *rc_buf_reserve(rc_buf *buf, size_t more);
extern void rc_buf_put_varint(rc_buf *buf, uint64_t v);

static inline void
rc_buf_put(rc_buf *buf, const void *data, size_t len)
{
	uint8_t    *to;

	if (!buf->failed && len < buf->cap - buf->len)
		to = buf->data + buf->len;
	else
		to = rc_buf_reserve(buf, len);
	if (to == NULL || len == 0)
		return;
	memcpy(to, data, len);
	buf->len += len;
}

static inline void
rc_buf_put_u8(rc_buf *buf, uint8_t v)
{
	rc_buf_put(buf, &v, 1);
}

static inline void
rc_buf_put_u16(rc_buf *buf, uint16_t v)
{
	uint8_t		b[2];

	rc_store_u16(b, v);
	rc_buf_put(buf, b, sizeof(b));
}

static inline void
rc_buf_put_u32(rc_buf *buf, uint32_t v)
{
	uint8_t		b[4];

	rc_store_u32(b, v);
	rc_buf_put(buf, b, sizeof(b));
}

static inline void
rc_buf_put_u64(rc_buf *buf, uint64_t v)
{
	uint8_t		b[8];

	rc_store_u64(b, v);
	rc_buf_put(buf, b, sizeof(b));
}

/* Appends a varint length and the bytes, as rc_reader_delimited reads them. */
static inline void
rc_buf_put_delimited(rc_buf *buf, rc_bytes bytes)
{
	rc_buf_put_varint(buf, bytes.len);
	rc_buf_put(buf, bytes.data, bytes.len);
}

/*
 * Grows an array in host memory, whose capacity is `cap` items, to a capacity of at least n.  Returns false, and
 * changes nothing, if out of memory.  The arguments are evaluated more than once.
 */
#define RC_ARRAY_RESERVE(host, array, cap, n) \
	((n) <= (cap) || rc_array_grow(host, &(array), &(cap), n, sizeof(*(array))))

extern bool rc_array_grow(const rc_host *host, void *array_pointer, size_t *cap, size_t n, size_t item_size);

/* A cursor over received bytes. */
typedef struct rc_reader
{
	const uint8_t *at;
	const uint8_t *end;
	bool		failed;			/* a read went past the end of the input */
} rc_reader;

extern void rc_reader_init(rc_reader *r, rc_bytes in);
extern uint64_t rc_reader_varint(rc_reader *r); /* reads a varint of at most 10 bytes */
extern rc_bytes rc_reader_delimited(rc_reader *r);	/* reads a varint length, then that many bytes */

static inline size_t
rc_reader_left(const rc_reader *r)
{
	return (size_t) (r->end - r->at);
}

/* Reads the next len bytes.  If fewer remain, sets r->failed and returns an empty view. */
static inline rc_bytes
rc_reader_bytes(rc_reader *r, size_t len)
{
	rc_bytes	view = {r->at, 0};

	if (r->failed || len > rc_reader_left(r))
	{
		r->failed = true;
		return view;
	}
	if (len > 0)
		r->at += len;
	view.len = len;
	return view;
}

static inline uint8_t
rc_reader_u8(rc_reader *r)
{
	rc_bytes	b = rc_reader_bytes(r, 1);

	return b.len == 1 ? b.data[0] : 0;
}

static inline uint16_t
rc_reader_u16(rc_reader *r)
{
	rc_bytes	b = rc_reader_bytes(r, 2);

	return b.len == 2 ? rc_load_u16(b.data) : 0;
}

static inline uint32_t
rc_reader_u32(rc_reader *r)
{
	rc_bytes	b = rc_reader_bytes(r, 4);

	return b.len == 4 ? rc_load_u32(b.data) : 0;
}

static inline uint64_t
rc_reader_u64(rc_reader *r)
{
	rc_bytes	b = rc_reader_bytes(r, 8);

	return b.len == 8 ? rc_load_u64(b.data) : 0;
}

/* Consumes the string `word` and returns true if the input continues with it. */
static inline bool
rc_reader_skip_if_next(rc_reader *r, const char *word)
{
	size_t		len = strlen(word);

	if (r->failed || rc_reader_left(r) < len || memcmp(r->at, word, len) != 0)
		return false;
	r->at += len;
	return true;
}

static inline rc_bytes
rc_bytes_of(const void *data, size_t len)
{
	rc_bytes	b = {(const uint8_t *) data, len};

	return b;
}

static inline rc_bytes
rc_buf_bytes(const rc_buf *buf)
{
	return rc_bytes_of(buf->data, buf->len);
}

extern rc_bytes rc_bytes_cstr(const char *s);

/* Replaces the contents of the buffer; returns false if there is no memory. */
static inline bool
rc_buf_set(rc_buf *buf, rc_bytes bytes)
{
	rc_buf_reset(buf);
	rc_buf_put(buf, bytes.data, bytes.len);
	return !buf->failed;
}

/* Returns what follows the first len bytes, which must exist. */
static inline rc_bytes
rc_bytes_after(rc_bytes bytes, size_t len)
{
	RC_ASSERT(len <= bytes.len);
	return len > 0 ? rc_bytes_of(bytes.data + len, bytes.len - len) : bytes;
}

static inline bool
rc_bytes_is(rc_bytes bytes, const char *text)
{
	return rc_bytes_equal(bytes, rc_bytes_of(text, strlen(text)));
}

static inline bool
rc_bytes_is_any_case(rc_bytes bytes, const char *text)
{
	return bytes.len == strlen(text) && strncasecmp((const char *) bytes.data, text, bytes.len) == 0;
}

static inline bool
rc_bytes_start_with(rc_bytes bytes, rc_bytes prefix)
{
	return bytes.len >= prefix.len && rc_bytes_equal(rc_bytes_of(bytes.data, prefix.len), prefix);
}

/* Decodes the zigzag form, in which the varints of Avro and Protocol Buffers hold signed numbers. */
static inline int64_t
rc_unzigzag(uint64_t bits)
{
	return (int64_t) ((bits >> 1) ^ (0 - (bits & 1)));
}

/*
 * Compares in HBase's order (Bytes.compareTo): as unsigned bytes, with a prefix sorting first.  Equal lengths have a
 * fast path, because a scan compares keys for every row and most keys have the same length.
 */
static inline int
rc_bytes_compare(rc_bytes a, rc_bytes b)
{
	size_t		len = a.len < b.len ? a.len : b.len;
	int			cmp = 0;

	if (len >= 8 && a.len == b.len)
	{
		uint64_t	x = 0;
		uint64_t	y = 0;

		for (size_t i = 0; i + 8 <= len && x == y; i += 8)
		{
			x = rc_load_u64(a.data + i);
			y = rc_load_u64(b.data + i);
		}
		if (x == y)
		{
			x = rc_load_u64(a.data + len - 8);
			y = rc_load_u64(b.data + len - 8);
		}
		return (x > y) - (x < y);
	}
	/* Most qualifiers differ in the first byte, and most family names are one byte long. */
	if (len > 0)
	{
		if (a.data[0] != b.data[0] || len == 1)
			cmp = a.data[0] - b.data[0];
		else
			cmp = memcmp(a.data, b.data, len);
	}
	return cmp != 0 ? cmp : (a.len > b.len) - (a.len < b.len);
}

/* Compares two rc_bytes for qsort and bsearch. */
static inline int
rc_bytes_order(const void *a, const void *b)
{
	return rc_bytes_compare(*(const rc_bytes *) a, *(const rc_bytes *) b);
}

/* Tests a key against a bound: is a < b, or a <= b if the bound is inclusive? */
static inline bool
rc_bytes_precede(rc_bytes a, rc_bytes b, bool inclusive)
{
	int			cmp = rc_bytes_compare(a, b);

	return cmp < 0 || (cmp == 0 && inclusive);
}

/* Copies the bytes, whose pointer may be NULL if they are empty, and returns the end of the copy. */
static inline uint8_t *
rc_bytes_append(uint8_t *to, rc_bytes bytes)
{
	if (bytes.len > 0)
		memcpy(to, bytes.data, bytes.len);
	return to + bytes.len;
}

/* Copies the bytes to *to, which is advanced, and returns the copy. */
static inline rc_bytes
rc_bytes_place(uint8_t **to, rc_bytes bytes)
{
	*to = rc_bytes_append(*to, bytes);
	return rc_bytes_of(*to - bytes.len, bytes.len);
}

/* Constants of the 64-bit FNV-1a hash.  Pass rc_bytes_hash the basis to start a hash, or a result to continue it. */
#define RC_FNV_BASIS	UINT64_C(0xCBF29CE484222325)
#define RC_FNV_PRIME	UINT64_C(0x100000001B3)

static inline uint64_t
rc_bytes_hash(uint64_t hash, rc_bytes bytes)
{
	for (size_t i = 0; i < bytes.len; i++)
		hash = (hash ^ bytes.data[i]) * RC_FNV_PRIME;
	return hash;
}

extern bool rc_bytes_contain(rc_bytes text, const char *part);
extern bool rc_bytes_copy(const rc_host *host, rc_bytes in, rc_bytes *out); /* returns false if out of memory */

/* Returns the value of a hexadecimal digit, or -1. */
static inline int
rc_text_hex_digit(int c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c |= 0x20;
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return -1;
}

/* Reads a decimal number of at most 18 digits, and nothing else. */
extern bool rc_text_number(rc_bytes text, uint64_t *number);

/*
 * Copies text received from a server into a C string of `size` bytes.  Control characters become spaces, invalid
 * UTF-8 becomes '?', and truncation never splits a character.
 */
extern void rc_text_copy(char *out, size_t size, rc_bytes text);

/*
 * Fills in err, which may be NULL, and returns status.  `message` is a printf format whose arguments may point into
 * err itself.  The other fields of err are cleared.
 */
extern rc_status rc_error_set(rc_error *err, rc_status status, const char *message,...)
			__attribute__((format(printf, 3, 4)));

/* Fills in err from a printf format, whose single "%s" receives `name`, truncated and escaped to ASCII. */
extern rc_status rc_error_set_with_name(rc_error *err, rc_status status, const char *format, rc_bytes name);

/* Reports a failed allocation.  The constant result shows the compiler that the caller fails. */
static inline rc_status
rc_no_memory(rc_error *err)
{
	rc_error_set(err, RC_NO_MEMORY, "out of memory");
	return RC_NO_MEMORY;
}

#endif							/* RC_BYTES_H */
