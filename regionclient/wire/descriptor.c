/*
 * descriptor.c
 *		What the master says of tables: descriptors, states, lists of names.
 *
 * An answer is walked twice: once to count, so that one block of memory is
 * enough, then to fill that.  The block ends with a copy of the answer, into
 * which all bytes of a descriptor point.  Attributes that a family does not
 * have stand for HBase's defaults.
 * Upstream: TableDescriptorBuilder, ColumnFamilyDescriptorBuilder, HBase.proto
 * (TableSchema, ColumnFamilySchema), MasterProtos.
 */
#include "descriptor.h"

#include <string.h>

#include "field.h"
#include "tablename.h"
#include "regionclient/wire/wire.pb-c.h"

/* Byte.MAX_VALUE */
#define MAX_FAMILY_NAME		127

/* ColumnFamilyDescriptorBuilder.DEFAULT_MAX_VERSIONS, _MIN_VERSIONS */
#define DEFAULT_MAX_VERSIONS	1
#define DEFAULT_MIN_VERSIONS	0

/* ColumnFamilyDescriptorBuilder.DEFAULT_MOB_THRESHOLD, bytes */
#define DEFAULT_MOB_THRESHOLD	(100 * 1024)

static rc_status
malformed(rc_error *err)
{
	return rc_error_set(err, RC_PROTOCOL, "malformed answer of the master");
}

/* ----- names ----- */

/* TableName as HBase writes it: without the namespace "default". */
static bool
parse_table_name(rc_bytes message, rc_bytes *ns, rc_bytes *qualifier)
{
	if (!rc_field_find_bytes(message, 1, ns) || !rc_field_find_bytes(message, 2, qualifier))
		return false;
	if (rc_bytes_equal(*ns, rc_bytes_cstr("default")))
		ns->len = 0;
	return qualifier->len > 0;
}

static bool
is_table(rc_bytes ns, rc_bytes qualifier, rc_bytes table)
{
	size_t		skip = ns.len > 0 ? ns.len + 1 : 0;

	table = rc_table_name_bare(table);
	return table.len == skip + qualifier.len &&
		(skip == 0 || (memcmp(table.data, ns.data, ns.len) == 0 && table.data[ns.len] == ':')) &&
		memcmp(table.data + skip, qualifier.data, qualifier.len) == 0;
}

/* ----- attributes ----- */

/* BytesBytesPair */
static bool
parse_pair(rc_bytes message, rc_attribute *attribute)
{
	return rc_field_find_bytes(message, 1, &attribute->name) && rc_field_find_bytes(message, 2, &attribute->value);
}

/* Integer.parseInt, of numbers that are not negative. */
static bool
parse_int(rc_bytes text, int32_t *value)
{
	uint64_t	n;

	if (text.len > 10 || !rc_text_number(text, &n))
		return false;
	*value = (int32_t) n;
	return n <= INT32_MAX;
}

/* KeepDeletedCells.getValue */
static bool
parse_keep_deleted(rc_bytes text, rc_keep_deleted *value)
{
	if (rc_bytes_is_any_case(text, "FALSE"))
		*value = RC_KEEP_DELETED_FALSE;
	else if (rc_bytes_is_any_case(text, "TRUE"))
		*value = RC_KEEP_DELETED_TRUE;
	else if (rc_bytes_is_any_case(text, "TTL"))
		*value = RC_KEEP_DELETED_TTL;
	else
		return false;
	return true;
}

/* Takes what reading needs to know out of an attribute. */
static bool
take_attribute(rc_family_desc *family, const rc_attribute *attribute)
{
	rc_bytes	name = attribute->name;

	if (rc_bytes_equal(name, rc_bytes_cstr("VERSIONS")))
		return parse_int(attribute->value, &family->max_versions);
	if (rc_bytes_equal(name, rc_bytes_cstr("MIN_VERSIONS")))
		return parse_int(attribute->value, &family->min_versions);
	/* HStore.determineTTLFromFamily takes -1 for ever. */
	if (rc_bytes_equal(name, rc_bytes_cstr("TTL")))
		return rc_bytes_equal(attribute->value, rc_bytes_cstr("-1")) || parse_int(attribute->value, &family->ttl);
	if (rc_bytes_equal(name, rc_bytes_cstr("KEEP_DELETED_CELLS")))
		return parse_keep_deleted(attribute->value, &family->keep_deleted);
	if (rc_bytes_equal(name, rc_bytes_cstr("IS_MOB")))
		family->is_mob = rc_bytes_is_any_case(attribute->value, "TRUE");	/* Boolean.valueOf */
	/* a number that is none of ours may mean any value */
	if (rc_bytes_equal(name, rc_bytes_cstr("MOB_THRESHOLD")) &&
		!parse_int(attribute->value, &family->mob_threshold))
		family->mob_threshold = 0;
	return true;
}

/* ----- TableSchema ----- */

/* The only message of a repeated field 1; false when malformed, *n says how many there are. */
static bool
only_message(rc_bytes message, rc_bytes *first, size_t *n)
{
	rc_reader	r;
	rc_bytes	found;

	*n = 0;
	rc_reader_init(&r, message);
	while (rc_field_next_bytes(&r, 1, &found))
		if ((*n)++ == 0)
			*first = found;
	return !r.failed;
}

/* Families and attributes of a TableSchema, and of one of its families. */
typedef struct counts
{
	size_t		families;
	size_t		attributes;
} counts;

static bool
count_schema(rc_bytes message, bool in_family, counts *n)
{
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
	{
		if (f.number == 2 && rc_field_is(&r, &f, RC_FIELD_BYTES))
			n->attributes++;
		else if (f.number == 3 && !in_family && rc_field_is(&r, &f, RC_FIELD_BYTES))
		{
			n->families++;
			if (!count_schema(f.bytes, true, n))
				return false;
		}
	}
	return !r.failed;
}

static bool
fill_family(rc_bytes message, rc_family_desc *family, rc_attribute **attributes)
{
	rc_reader	r;
	rc_field	f;

	family->max_versions = DEFAULT_MAX_VERSIONS;
	family->min_versions = DEFAULT_MIN_VERSIONS;
	family->ttl = RC_TTL_FOREVER;
	family->keep_deleted = RC_KEEP_DELETED_FALSE;
	family->mob_threshold = DEFAULT_MOB_THRESHOLD;
	family->attributes = *attributes;
	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
	{
		if (f.number == 1 && rc_field_is(&r, &f, RC_FIELD_BYTES))
			family->name = f.bytes;
		else if (f.number == 2)
		{
			rc_attribute *attribute = (*attributes)++;

			family->nattributes++;
			if (!parse_pair(f.bytes, attribute) || !take_attribute(family, attribute))
				return false;
		}
	}
	return !r.failed && family->name.len > 0 && family->name.len <= MAX_FAMILY_NAME;
}

/*
 * Fills in a counted schema.  The table's own attributes come first, whatever
 * their order in the message.
 */
static bool
fill_table(rc_bytes schema, rc_table_desc *desc, rc_family_desc *families, rc_attribute *attributes)
{
	rc_reader	r;
	rc_bytes	part;

	desc->attributes = attributes;
	rc_reader_init(&r, schema);
	while (rc_field_next_bytes(&r, 2, &part))
	{
		desc->nattributes++;
		if (!parse_pair(part, attributes++))
			return false;
	}
	desc->families = families;
	rc_reader_init(&r, schema);
	while (rc_field_next_bytes(&r, 3, &part))
		if (!fill_family(part, &families[desc->nfamilies++], &attributes))
			return false;
	return true;
}

static bool
schema_is_of(rc_bytes schema, rc_bytes table)
{
	rc_reader	r;
	rc_bytes	name;
	rc_bytes	ns;
	rc_bytes	qualifier;

	rc_reader_init(&r, schema);
	return rc_field_next_bytes(&r, 1, &name) && parse_table_name(name, &ns, &qualifier) &&
		is_table(ns, qualifier, table);
}

void *
rc_result_block_alloc(const rc_host *host, size_t limit, size_t size, rc_error *err)
{
	rc_host    *block;

	size += sizeof(rc_host);
	if (size > limit)
	{
		rc_error_set(err, RC_TOO_LARGE, "answer of the master takes %zu bytes of memory, more than "
					 "max_response_size of %zu bytes", size, limit);
		return NULL;
	}
	block = host->alloc(host->ctx, size);
	if (block == NULL)
	{
		rc_no_memory(err);
		return NULL;
	}
	memset(block, 0, size);
	*block = *host;
	return block + 1;
}

void
rc_result_block_free(void *result)
{
	rc_host    *host = result;

	if (host != NULL)
		host[-1].free(host[-1].ctx, host - 1);
}

/* The one schema of an answer, which must be the table's. */
rc_status
rc_descriptor_schema(rc_bytes table, rc_bytes message, rc_bytes *schema, rc_error *err)
{
	size_t		tables;

	if (!only_message(message, schema, &tables))
		return malformed(err);
	if (tables == 0)
		return rc_error_set(err, RC_TABLE_MISSING, "table \"%.*s\" does not exist", RC_TEXT(table));
	return tables > 1 || !schema_is_of(*schema, table) ? malformed(err) : RC_OK;
}

rc_status
rc_descriptor_parse(const rc_host *host, size_t limit, rc_bytes table, rc_bytes message,
					rc_table_desc **desc, rc_error *err)
{
	rc_bytes	schema = {NULL, 0};
	counts		n = {0, 0};
	size_t		arrays;
	rc_table_desc *block;
	uint8_t    *bytes;

	*desc = NULL;
	if (rc_descriptor_schema(table, message, &schema, err) != RC_OK)
		return err->status;
	if (!count_schema(schema, false, &n))
		return malformed(err);
	arrays = sizeof(rc_table_desc) + n.families * sizeof(rc_family_desc) +
		n.attributes * sizeof(rc_attribute);
	block = rc_result_block_alloc(host, limit, arrays + schema.len + table.len, err);
	if (block == NULL)
		return err->status;
	bytes = (uint8_t *) block + arrays;
	memcpy(bytes, schema.data, schema.len);
	memcpy(bytes + schema.len, table.data, table.len);
	block->name = rc_bytes_of(bytes + schema.len, table.len);
	*desc = block;
	if (fill_table(rc_bytes_of(bytes, schema.len), *desc, (rc_family_desc *) (block + 1),
				   (rc_attribute *) ((rc_family_desc *) (block + 1) + n.families)))
		return RC_OK;
	rc_table_desc_free(*desc);
	*desc = NULL;
	return malformed(err);
}

/* The name of a ColumnFamilySchema; false: malformed. */
static bool
family_name(rc_bytes schema, rc_bytes *name)
{
	return rc_field_find_bytes(schema, 1, name) && name->len > 0;
}

rc_status
rc_descriptor_find_family(rc_bytes table, rc_bytes message, rc_bytes family, rc_bytes *schema,
						  size_t *nfamilies, rc_error *err)
{
	rc_bytes	whole = {NULL, 0};
	rc_bytes	name;
	rc_bytes	one;
	rc_reader	r;

	*schema = rc_bytes_of(NULL, 0);
	*nfamilies = 0;
	if (rc_descriptor_schema(table, message, &whole, err) != RC_OK)
		return err->status;
	rc_reader_init(&r, whole);
	while (rc_field_next_bytes(&r, 3, &one))
	{
		if (!family_name(one, &name))
			return malformed(err);
		if (rc_bytes_equal(name, family))
			*schema = one;
		(*nfamilies)++;
	}
	return r.failed ? malformed(err) : RC_OK;
}

void
rc_table_desc_free(rc_table_desc *desc)
{
	rc_result_block_free(desc);
}

/* ----- states ----- */

rc_status
rc_descriptor_parse_state(rc_bytes message, bool *enabled, rc_error *err)
{
	rc_bytes	state = {NULL, 0};
	size_t		n;
	rc_field	f;

	if (!only_message(message, &state, &n) || n != 1)
		return malformed(err);
	if (!rc_field_find(state, 1, RC_FIELD_VARINT, &f) || f.number == 0)
		return malformed(err);
	*enabled = f.value == HTABLE__WIRE__TABLE_STATE__STATE__ENABLED ||
		f.value == HTABLE__WIRE__TABLE_STATE__STATE__ENABLING;
	return RC_OK;
}

/* ----- lists of names ----- */

/* A name's bytes are at most those of its message: two tags and lengths stand for the colon. */
static bool
fill_names(rc_bytes message, rc_bytes *names, uint64_t *created, uint8_t *bytes)
{
	rc_reader	r;
	rc_bytes	name;

	(void) created;
	rc_reader_init(&r, message);
	while (rc_field_next_bytes(&r, 1, &name))
	{
		rc_bytes	ns;
		rc_bytes	qualifier;

		if (!parse_table_name(name, &ns, &qualifier))
			return false;
		names->data = bytes;
		if (ns.len > 0)
		{
			bytes = rc_bytes_append(bytes, ns);
			*bytes++ = ':';
		}
		bytes = rc_bytes_append(bytes, qualifier);
		names->len = (size_t) (bytes - names->data);
		names++;
	}
	return true;
}

/* SnapshotDescription has the name in field 1, the table in field 2, and creation_time in field 3. */
static bool
fill_snapshots(rc_bytes message, rc_bytes *names, uint64_t *created, uint8_t *bytes)
{
	rc_reader	r;
	rc_bytes	snapshot;

	rc_reader_init(&r, message);
	while (rc_field_next_bytes(&r, 1, &snapshot))
	{
		if (!rc_field_find_varint(snapshot, 3, created))
			return false;
		for (uint32_t field = 1; field <= 2; field++, names++, created++)
		{
			rc_bytes	name;

			if (!rc_field_find_bytes(snapshot, field, &name))
				return false;
			*names = rc_bytes_of(bytes, name.len);
			bytes = rc_bytes_append(bytes, name);
		}
	}
	return true;
}

static rc_status
parse_list(const rc_host *host, size_t limit, rc_bytes message, size_t names_per_item,
		   bool (*fill) (rc_bytes, rc_bytes *, uint64_t *, uint8_t *), rc_table_list **list, rc_error *err)
{
	rc_bytes	first;
	size_t		n;
	size_t		arrays;
	rc_table_list *block;

	*list = NULL;
	if (!only_message(message, &first, &n))
		return malformed(err);
	n *= names_per_item;
	arrays = sizeof(rc_table_list) + n * (sizeof(rc_bytes) + sizeof(uint64_t));
	block = rc_result_block_alloc(host, limit, arrays + message.len, err);
	if (block == NULL)
		return err->status;
	block->names = (rc_bytes *) (block + 1);
	block->n = n;
	block->created = (uint64_t *) ((rc_bytes *) (block + 1) + n);
	*list = block;
	if (fill(message, (rc_bytes *) (block + 1), block->created, (uint8_t *) block + arrays))
		return RC_OK;
	rc_table_list_free(*list);
	*list = NULL;
	return malformed(err);
}

rc_status
rc_descriptor_parse_names(const rc_host *host, size_t limit, rc_bytes message, rc_table_list **list, rc_error *err)
{
	return parse_list(host, limit, message, 1, fill_names, list, err);
}

rc_status
rc_descriptor_parse_snapshots(const rc_host *host, size_t limit, rc_bytes message, rc_table_list **list, rc_error *err)
{
	return parse_list(host, limit, message, 2, fill_snapshots, list, err);
}

void
rc_table_list_free(rc_table_list *list)
{
	rc_result_block_free(list);
}
