/*
 * json_split.c
 *		Validates the JSON of landing files, and finds its members or items, in one pass.
 *
 * As in PostgreSQL's type json, neither the encoding nor the code points of \u escapes are checked.  The functions
 * return the position after what they have skipped, or NULL if the text is invalid.
 */
#include "regionclient/encode.h"

#include <ctype.h>
#include <endian.h>

#define IN_EACH_BYTE(c)	((c) * UINT64_C(0x0101010101010101))

static inline uint8_t
peek(const uint8_t *at, const uint8_t *end)
{
	return at < end ? *at : '\0';
}

static inline bool
is_json_space(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

static inline const uint8_t *
skip_space(const uint8_t *at, const uint8_t *end)
{
	while (at < end && *at <= ' ' && is_json_space(*at))
		at++;
	return at;
}

static inline const uint8_t *
skip_digits(const uint8_t *at, const uint8_t *end)
{
	const uint8_t *from = at;

	while (at < end && *at >= '0' && *at <= '9')
		at++;
	return at > from ? at : NULL;
}

static inline __attribute__((always_inline)) const uint8_t *
skip_number(const uint8_t *at, const uint8_t *end)
{
	at += peek(at, end) == '-';
	at = peek(at, end) == '0' ? at + 1 : skip_digits(at, end);
	if (at != NULL && peek(at, end) == '.')
		at = skip_digits(at + 1, end);
	if (at != NULL && (peek(at, end) | 0x20) == 'e')
		at = skip_digits(at + 1 + (peek(at + 1, end) == '+' || peek(at + 1, end) == '-'), end);
	return at;
}

static const uint8_t *
skip_word(const uint8_t *at, const uint8_t *end, rc_json_parts *parts)
{
	static const char *const words[] = {"null", "true", "false", "NaN", "Infinity", "-Infinity"};
	const size_t first_nonfinite = 3;
	rc_bytes	word = {at, peek(at, end) == '-'};

	/* A word ends where PostgreSQL's token does, so that no part of an invalid token is masked. */
	for (uint8_t c; isalnum(c = peek(at + word.len, end)) || c == '_' || c >= 0x80;)
		word.len++;
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
	{
		if (!rc_bytes_equal(word, (rc_bytes) {(const uint8_t *) words[i], strlen(words[i])}))
			continue;
		parts->has_nonfinite |= i >= first_nonfinite;
		if (i >= first_nonfinite && parts->masks_nonfinite)
			memcpy((uint8_t *) at, "0        ", word.len);
		return at + word.len;
	}
	return NULL;
}

/*
 * Skips to the next quote, backslash or control character.  Flipping bit 1 moves the quote beside the control
 * characters, so that one comparison finds both.  A subtraction compares eight bytes at once: the lowest byte that
 * borrows is a match, and only the bytes above it can be wrong.
 */
static inline const uint8_t *
skip_plain_characters(const uint8_t *at, const uint8_t *end)
{
	for (uint64_t word; end - at >= (ptrdiff_t) sizeof(word); at += sizeof(word))
	{
		uint64_t	borrows;

		memcpy(&word, at, sizeof(word));
		word = le64toh(word);
		borrows = ((word ^ IN_EACH_BYTE(2)) - IN_EACH_BYTE(' ' + 1)) | ((word ^ IN_EACH_BYTE('\\')) - IN_EACH_BYTE(1));
		if ((borrows &= ~word & IN_EACH_BYTE(0x80)) != 0)
			return at + __builtin_ctzll(borrows) / 8;
	}
	while (at < end && (*at ^ 2) > ' ' && *at != '\\')
		at++;
	return at;
}

/* Skips a string, from after its opening quote. */
static inline const uint8_t *
skip_string(const uint8_t *at, const uint8_t *end, rc_json_parts *parts)
{
	for (;; at++)
	{
		if (peek(at = skip_plain_characters(at, end), end) != '\\')
			return peek(at, end) == '"' ? at + 1 : NULL;
		parts->has_escapes = true;
		if (peek(++at, end) == '\0' || strchr("\"\\/bfnrtu", *at) == NULL)
			return NULL;
		for (int digits = *at == 'u' ? 4 : 0; digits > 0; digits--)
			if (!isxdigit(peek(++at, end)))
				return NULL;
	}
}

static const uint8_t *skip_container(const uint8_t *at, const uint8_t *end, int depth, rc_json_parts *parts);

static inline __attribute__((always_inline)) const uint8_t *
skip_value(const uint8_t *at, const uint8_t *end, int depth, rc_json_parts *parts)
{
	const uint8_t *after;

	if (peek(at, end) == '"')
		return skip_string(at + 1, end, parts);
	if (peek(at, end) == '{' || peek(at, end) == '[')
	{
		parts->too_large = depth >= RC_JSON_MAX_DEPTH;
		if (parts->too_large)
			return NULL;
		return skip_container(at, end, depth, parts);
	}
	after = skip_number(at, end);
	if (after != NULL)
		return after;
	return skip_word(at, end, parts);
}

/* Skips an object or array.  The parts of the outermost one are stored. */
static const uint8_t *
skip_container(const uint8_t *at, const uint8_t *end, int depth, rc_json_parts *parts)
{
	uint8_t		closing = *at == '{' ? '}' : ']';

	if (peek(at = skip_space(at + 1, end), end) == closing)
		return at + 1;
	for (;; at = skip_space(at + 1, end))
	{
		const uint8_t *from = at;
		rc_bytes	name = {NULL, 0};

		if (closing == '}')
		{
			if (peek(at, end) != '"' || (at = skip_string(at + 1, end, parts)) == NULL)
				return NULL;
			name = (rc_bytes) {from + 1, at - from - 2};
			if (peek(at = skip_space(at, end), end) != ':')
				return NULL;
			from = skip_space(at + 1, end);
		}
		if ((at = skip_value(from, end, depth + 1, parts)) == NULL)
			return NULL;
		if (depth == 0 && parts->n < parts->capacity)
		{
			parts->names[parts->n] = name;
			parts->values[parts->n] = (rc_bytes) {from, at - from};
		}
		if (depth == 0 && (parts->too_large = ++parts->n > RC_JSON_MAX_PARTS))
			return NULL;
		if (peek(at = skip_space(at, end), end) != ',')
			return peek(at, end) == closing ? at + 1 : NULL;
	}
}

bool
rc_json_split(rc_bytes text, rc_json_parts *parts)
{
	const uint8_t *end = text.data + text.len;
	const uint8_t *at;

	parts->n = 0;
	parts->has_escapes = parts->has_nonfinite = parts->too_large = false;
	at = skip_value(skip_space(text.data, end), end, 0, parts);
	return at != NULL && skip_space(at, end) == end;
}
