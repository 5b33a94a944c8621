/*
 * schema.c
 *		Definitions of tables and families, as requests to the master hold them.
 *
 * A family is changed by sending all of it, so what stays is copied field by
 * field, fields that are unknown here too.
 * Upstream: HBase.proto (TableSchema, ColumnFamilySchema, BytesBytesPair,
 * NameStringPair), ProtobufUtil.toColumnFamilySchema.
 */
#include "schema.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "field.h"
#include "tablename.h"

#define TABLE_NAME		1
#define TABLE_ATTRIBUTE	2
#define TABLE_FAMILY	3
#define TABLE_SETTING	4

/* An attribute with this name and a number has the value "jar|class|priority|arguments". */
#define COPROCESSOR		"coprocessor$"

#define FAMILY_NAME			1
#define FAMILY_ATTRIBUTE	2
#define FAMILY_SETTING		3

static void
put_pairs(rc_buf *out, uint32_t number, const rc_attribute *pairs, size_t n)
{
	for (size_t i = 0; i < n; i++)
		rc_field_put_pair(out, number, pairs[i].name, pairs[i].value);
}

/* Is the pair's name among these? */
static bool
is_replaced(rc_reader *r, rc_bytes pair, const rc_attribute *pairs, size_t n)
{
	rc_reader	in;
	rc_field	f;
	bool		found = false;

	rc_reader_init(&in, pair);
	while (rc_field_next(&in, &f))
		for (size_t i = 0; f.number == 1 && i < n; i++)
			found |= rc_bytes_equal(f.bytes, pairs[i].name);
	r->failed |= in.failed;
	return found;
}

/* A field of the old definition, unless it is the name or replaced. */
static void
take_over(rc_buf *out, rc_reader *r, const rc_field *f, const uint8_t *begin,
		  const rc_family_spec *family)
{
	if (f->number == FAMILY_NAME ||
		(f->number == FAMILY_ATTRIBUTE &&
		 is_replaced(r, f->bytes, family->attributes, family->nattributes)) ||
		(f->number == FAMILY_SETTING &&
		 is_replaced(r, f->bytes, family->settings, family->nsettings)))
		return;
	rc_buf_put(out, begin, (size_t) (r->at - begin));
}

bool
rc_schema_put_family(rc_buf *out, const rc_family_spec *family, rc_bytes old)
{
	rc_reader	r;
	rc_field	f;
	const uint8_t *begin;

	rc_field_put_bytes(out, FAMILY_NAME, family->name);
	rc_reader_init(&r, old);
	for (begin = r.at; rc_field_next(&r, &f); begin = r.at)
		take_over(out, &r, &f, begin, family);
	put_pairs(out, FAMILY_ATTRIBUTE, family->attributes, family->nattributes);
	put_pairs(out, FAMILY_SETTING, family->settings, family->nsettings);
	return !r.failed;
}

void
rc_schema_put_table(rc_buf *out, rc_bytes table, const rc_family_spec *families, size_t nfamilies)
{
	rc_table_name_put(out, TABLE_NAME, table);
	for (size_t i = 0; i < nfamilies; i++)
	{
		size_t		begin = rc_field_begin(out, TABLE_FAMILY);

		rc_schema_put_family(out, &families[i], rc_bytes_of(NULL, 0));
		rc_field_end(out, begin);
	}
}

static bool
names_class(rc_bytes value, const char *class)
{
	const uint8_t *bar = value.len > 0 ? memchr(value.data, '|', value.len) : NULL;
	size_t		at = bar != NULL ? (size_t) (bar - value.data) + 1 : value.len;
	size_t		len = strlen(class);

	while (at < value.len && isspace(value.data[at]))
		at++;
	return value.len - at > len && memcmp(value.data + at, class, len) == 0 && (value.data[at + len] == '|' || isspace(value.data[at + len]));
}

bool
rc_schema_put_coprocessor(rc_buf *out, rc_bytes old, const char *class, bool enabled, bool *had)
{
	size_t		prefix = strlen(COPROCESSOR);
	uint64_t	highest = 0;
	char		name[64];
	char		value[256];
	rc_reader	r;
	rc_field	f;

	*had = false;
	rc_reader_init(&r, old);
	for (const uint8_t *begin = r.at; rc_field_next(&r, &f); begin = r.at)
	{
		rc_attribute pair;
		uint64_t	number = 0;
		bool		is_coprocessor = (f.number == TABLE_ATTRIBUTE || f.number == TABLE_SETTING) && rc_field_is(&r, &f, RC_FIELD_BYTES) &&
			rc_field_find_bytes(f.bytes, 1, &pair.name) && rc_field_find_bytes(f.bytes, 2, &pair.value) &&
			pair.name.len > prefix && strncasecmp((const char *) pair.name.data, COPROCESSOR, prefix) == 0 &&
			rc_text_number(rc_bytes_of(pair.name.data + prefix, pair.name.len - prefix), &number);

		highest = is_coprocessor && number > highest ? number : highest;
		if (is_coprocessor && names_class(pair.value, class))
			*had = true;
		else
			rc_buf_put(out, begin, (size_t) (r.at - begin));
	}
	snprintf(name, sizeof(name), COPROCESSOR "%llu", (unsigned long long) highest + 1);
	snprintf(value, sizeof(value), "|%s||", class);
	put_pairs(out, TABLE_ATTRIBUTE, &(rc_attribute) {rc_bytes_cstr(name), rc_bytes_cstr(value)}, enabled);
	return !r.failed;
}
