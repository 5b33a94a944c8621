/*
 * phoenix_index.c
 *		Describes a table's row key and its indexes as Apache Phoenix's region observer reads them.
 *
 * Upstream: IndexMaintainer.serialize and toProto, ValueSchema.write, ColumnExpression.write, PhoenixIndexCodec.
 */
#include "regionclient/phoenix_index.h"

#include "field.h"
#include "mutation.h"

/* Field numbers of IndexMaintainer in ServerCachingService.proto */
#define SALT_BUCKETS			1
#define MULTI_TENANT			2
#define COVERED_IN_TABLE		6
#define COVERED_IN_INDEX		7
#define IS_LOCAL				8
#define HBASE_NAME				9
#define ORDER_OPTIMIZABLE		10
#define TABLE_MARKER_FAMILY		11
#define MARKER_FAMILY			12
#define EXPRESSIONS				13
#define KEY_METADATA			14
#define TABLE_FAMILIES			15
#define WAL_DISABLED			16
#define KEY_SIZE				17
#define IMMUTABLE				18
#define ENCODING_SCHEME			20
#define STORAGE_SCHEME			21
#define TABLE_KEY_PARTS			23
#define PARENT_TYPE				24
#define LOGICAL_NAME			25
#define TABLE_ENCODING_SCHEME	26
#define TABLE_STORAGE_SCHEME	27
#define UNCOVERED				28
#define TABLE_SALT_BUCKETS		32

#define ONE_CELL_PER_COLUMN		1	/* ImmutableStorageScheme */
#define KEY_VALUE_EXPRESSION	2	/* ExpressionType */
#define ASCENDING				2	/* SortOrder */
#define POSITION_OFFSET			127 /* IndexMaintainer.BYTE_OFFSET */

/* Estimated index key size in bytes.  The server uses it only to size a buffer. */
#define ESTIMATED_KEY_SIZE		64

/* PDataType.ordinal */
static const int ordinals[] = {
	[RC_PHOENIX_VARCHAR] = 0,[RC_PHOENIX_CHAR] = 1,[RC_PHOENIX_BIGINT] = 2,[RC_PHOENIX_INTEGER] = 3,
	[RC_PHOENIX_SMALLINT] = 4,[RC_PHOENIX_TINYINT] = 5,[RC_PHOENIX_FLOAT] = 6,[RC_PHOENIX_DOUBLE] = 7,
	[RC_PHOENIX_DECIMAL] = 8,[RC_PHOENIX_TIMESTAMP] = 9,[RC_PHOENIX_TIME] = 10,[RC_PHOENIX_DATE] = 11,
	[RC_PHOENIX_UNSIGNED_TIMESTAMP] = 12,[RC_PHOENIX_UNSIGNED_TIME] = 13,[RC_PHOENIX_UNSIGNED_DATE] = 14,
	[RC_PHOENIX_UNSIGNED_LONG] = 15,[RC_PHOENIX_UNSIGNED_INT] = 16,[RC_PHOENIX_UNSIGNED_SMALLINT] = 17,
	[RC_PHOENIX_UNSIGNED_TINYINT] = 18,[RC_PHOENIX_UNSIGNED_FLOAT] = 19,[RC_PHOENIX_UNSIGNED_DOUBLE] = 20,
	[RC_PHOENIX_BOOLEAN] = 21,[RC_PHOENIX_VARBINARY] = 22,[RC_PHOENIX_BINARY] = 23
};

static void
put_number(rc_buf *out, uint64_t number, int width)
{
	while (width-- > 0)
		rc_buf_put_u8(out, (uint8_t) (number >> 8 * width));
}

/*
 * Appends a number as Hadoop's WritableUtils.writeVInt does: -112 to 127 in one byte, else a sign and length byte
 * first.
 */
static void
put_vint(rc_buf *out, int number)
{
	uint64_t	magnitude = (uint64_t) (number < 0 ? ~number : number);
	int			width = 0;

	while ((number < -112 || number > 127) && magnitude >> 8 * width != 0)
		width++;
	rc_buf_put_u8(out, (uint8_t) (width == 0 ? number : (number < 0 ? -120 : -112) - width));
	put_number(out, magnitude, width);
}

static void
put_length_prefixed(rc_buf *out, rc_bytes bytes)
{
	put_vint(out, (int) bytes.len);
	rc_buf_put(out, bytes.data, bytes.len);
}

static void
put_bit_set(rc_buf *out, uint64_t bits, size_t capacity)
{
	put_number(out, bits, capacity <= 8 ? 1 : capacity <= 16 ? 2 : capacity <= 32 ? 4 : 8);
}

/* ---- the table's row key ---- */

static int
key_parts_with_salt(const rc_phoenix_layout *table)
{
	return (int) table->nkey + (table->salt_buckets > 0);
}

static void
put_key_part(rc_buf *out, const rc_phoenix_column *part)
{
	put_vint(out, (ordinals[part->type] + 1) * (part->nullable ? -1 : 1));
	put_vint(out, part->descending ? -1 : 1);
	if (part->type == RC_PHOENIX_CHAR || part->type == RC_PHOENIX_BINARY)
		put_vint(out, part->length);
}

static void
put_key_schema(rc_buf *out, const rc_phoenix_layout *table)
{
	put_vint(out, key_parts_with_salt(table));
	put_vint(out, key_parts_with_salt(table) * (table->separates_by_order ? -1 : 1));
	if (table->salt_buckets > 0)
		put_key_part(out, &(rc_phoenix_column) {.type = RC_PHOENIX_BINARY,.length = 1});
	for (size_t i = 0; i < table->nkey; i++)
		put_key_part(out, &table->key[i]);
}

/* ---- an index ---- */

/* Appends the index's marker family as an ImmutableBytesWritable: bytes, offset and length. */
static void
put_marker_family(rc_buf *out, rc_bytes family)
{
	size_t		begin = rc_field_begin(out, MARKER_FAMILY);

	rc_field_put_bytes(out, 1, family);
	rc_field_put_varint(out, 2, 0);
	rc_field_put_varint(out, 3, family.len);
	rc_field_end(out, begin);
}

static void
put_expressions(rc_buf *out, const rc_phoenix_layout *index)
{
	size_t		begin = rc_field_begin(out, EXPRESSIONS);

	for (const rc_phoenix_column *part = index->key; part < index->key + index->nkey; part++)
	{
		if (part->key_part > 0)
			continue;
		put_vint(out, KEY_VALUE_EXPRESSION);
		put_vint(out, ordinals[part->type] << 3 | (part->length >= 0) << 2 | (part->scale >= 0) << 1 | part->nullable);
		if (part->scale >= 0)
			put_vint(out, part->scale);
		if (part->length >= 0)
			put_vint(out, part->length);
		put_vint(out, ASCENDING);
		put_length_prefixed(out, part->family);
		put_length_prefixed(out, part->qualifier);
	}
	rc_field_end(out, begin);
}

/*
 * Appends the index key's metadata: its descending parts, a view's constants, and the positions of the table's key
 * parts in it.  Positions do not count the tenant id.
 */
static void
put_key_metadata(rc_buf *out, const rc_phoenix_layout *table, const rc_phoenix_layout *index)
{
	size_t		begin = rc_field_begin(out, KEY_METADATA);
	int			tenant = table->multi_tenant;
	size_t		n = index->nkey - (size_t) tenant;
	uint8_t		positions[RC_PHOENIX_MAX_KEY_PARTS] = {0};
	uint64_t	descending = 0;

	for (size_t i = 0; i < n; i++)
	{
		const rc_phoenix_column *part = &index->key[i + (size_t) tenant];

		descending |= (uint64_t) part->descending << i;
		if (part->key_part > tenant)
			positions[part->key_part - 1 - tenant] = (uint8_t) (i - POSITION_OFFSET);
	}
	put_bit_set(out, descending, n);
	put_bit_set(out, 0, (size_t) key_parts_with_salt(table));
	rc_buf_put(out, positions, n);
	rc_field_end(out, begin);
}

static void
put_maintainer(rc_buf *out, const rc_phoenix_layout *table, const rc_phoenix_layout *index)
{
	rc_field_put_varint(out, SALT_BUCKETS, (uint64_t) index->salt_buckets);
	rc_field_put_varint(out, MULTI_TENANT, table->multi_tenant);
	for (size_t i = 0; i < index->ncovered; i++)
		rc_field_put_pair(out, COVERED_IN_TABLE, index->covered[i].family, index->covered[i].qualifier);
	for (size_t i = 0; i < index->ncovered && index->qualifier_bytes > 0; i++)
		rc_field_put_pair(out, COVERED_IN_INDEX, index->covered[i].index_family, index->covered[i].index_qualifier);
	rc_field_put_varint(out, IS_LOCAL, false);
	rc_field_put_bytes(out, HBASE_NAME, index->hbase_name);
	rc_field_put_varint(out, ORDER_OPTIMIZABLE, index->separates_by_order);
	rc_field_put_bytes(out, TABLE_MARKER_FAMILY, table->marker_family);
	put_marker_family(out, index->marker_family);
	put_expressions(out, index);
	put_key_metadata(out, table, index);
	rc_field_put_varint(out, TABLE_FAMILIES, (uint64_t) table->nfamilies);
	rc_field_put_varint(out, WAL_DISABLED, index->wal_disabled);
	rc_field_put_varint(out, KEY_SIZE, ESTIMATED_KEY_SIZE);
	rc_field_put_varint(out, IMMUTABLE, false);
	rc_field_put_varint(out, ENCODING_SCHEME, (uint64_t) index->qualifier_bytes);
	rc_field_put_varint(out, STORAGE_SCHEME, ONE_CELL_PER_COLUMN);
	rc_field_put_varint(out, TABLE_KEY_PARTS, (uint64_t) key_parts_with_salt(table));
	rc_field_put_bytes(out, PARENT_TYPE, rc_bytes_cstr("TABLE"));
	rc_field_put_bytes(out, LOGICAL_NAME, index->name);
	rc_field_put_varint(out, TABLE_ENCODING_SCHEME, (uint64_t) table->qualifier_bytes);
	rc_field_put_varint(out, TABLE_STORAGE_SCHEME, ONE_CELL_PER_COLUMN);
	rc_field_put_varint(out, UNCOVERED, index->uncovered);
	if (table->salt_buckets > 0)
		rc_field_put_varint(out, TABLE_SALT_BUCKETS, (uint64_t) table->salt_buckets);
}

bool
rc_phoenix_index_metadata(const rc_host *host, const rc_phoenix_layout *table, const rc_phoenix_layout *indexes,
						  size_t nindexes, rc_bytes *made)
{
	rc_buf		metadata;
	rc_buf		out;
	bool		failed = false;

	rc_buf_init(&metadata, host);
	rc_buf_init(&out, host);
	put_vint(&metadata, (int) nindexes * (table->salt_buckets > 0 ? -1 : 1));
	put_key_schema(&metadata, table);
	for (size_t i = 0; i < nindexes; i++)
	{
		put_maintainer(&out, table, &indexes[i]);
		put_length_prefixed(&metadata, rc_buf_bytes(&out));
		failed |= out.failed;
		rc_buf_reset(&out);
	}
	failed |= metadata.failed;
	rc_buf_free(&out);
	if (failed)
		rc_buf_free(&metadata);
	*made = rc_buf_bytes(&metadata);
	return !failed;
}

bool
rc_phoenix_index_attributes(const rc_host *host, const rc_phoenix_layout *table, const rc_phoenix_layout *indexes,
							size_t nindexes, rc_bytes *attributes)
{
	/* Key of a server-side metadata cache, which is not consulted if the mutation carries the metadata. */
	static const uint8_t cache_id[8];
	rc_bytes	metadata;
	rc_buf		out;
	bool		failed;

	if (!rc_phoenix_index_metadata(host, table, indexes, nindexes, &metadata))
		return false;
	rc_buf_init(&out, host);
	rc_mutation_put_attribute(&out, "IdxUUID", cache_id, sizeof(cache_id));
	rc_mutation_put_attribute(&out, "IdxProtoMD", metadata.data, metadata.len);
	failed = out.failed;
	host->free(host->ctx, (void *) metadata.data);
	if (failed)
		rc_buf_free(&out);
	*attributes = rc_buf_bytes(&out);
	return !failed;
}
