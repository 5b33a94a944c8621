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
#define INDEX_SALT_BUCKETS_FIELD	1
#define MULTI_TENANT_FIELD			2
#define TABLE_COVERED_COLUMN_FIELD	6
#define INDEX_COVERED_COLUMN_FIELD	7
#define IS_LOCAL_INDEX_FIELD		8
#define INDEX_HBASE_NAME_FIELD		9
#define KEY_ORDER_OPTIMIZABLE_FIELD	10
#define TABLE_MARKER_FAMILY_FIELD	11
#define INDEX_MARKER_FAMILY_FIELD	12
#define INDEXED_EXPRESSIONS_FIELD	13
#define KEY_METADATA_FIELD			14
#define TABLE_FAMILY_COUNT_FIELD	15
#define WAL_DISABLED_FIELD			16
#define ESTIMATED_KEY_SIZE_FIELD	17
#define IMMUTABLE_ROWS_FIELD		18
#define INDEX_ENCODING_SCHEME_FIELD	20
#define INDEX_STORAGE_SCHEME_FIELD	21
#define TABLE_KEY_PARTS_FIELD		23
#define PARENT_TABLE_TYPE_FIELD		24
#define LOGICAL_INDEX_NAME_FIELD	25
#define TABLE_ENCODING_SCHEME_FIELD	26
#define TABLE_STORAGE_SCHEME_FIELD	27
#define IS_UNCOVERED_FIELD			28
#define TABLE_SALT_BUCKETS_FIELD	32

#define STORAGE_SCHEME_CELL_PER_COLUMN	1	/* value of Phoenix's enum ImmutableStorageScheme */
#define EXPRESSION_TYPE_KEY_VALUE	2	/* value of Phoenix's enum ExpressionType */
#define SORT_ORDER_ASCENDING		2	/* value of Phoenix's enum SortOrder */
#define KEY_POSITION_ENCODING_BIAS	127 /* IndexMaintainer.BYTE_OFFSET */

/* Estimated index key size in bytes.  The server uses it only to size a buffer. */
#define ESTIMATED_KEY_SIZE		64

/* Phoenix's PDataType.ordinal for each rc_phoenix_type. */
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
put_big_endian_number(rc_buf *out, uint64_t number, int width)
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

	if (number >= -112 && number <= 127)
	{
		rc_buf_put_u8(out, (uint8_t) number);
		return;
	}
	while (magnitude >> 8 * width != 0)
		width++;
	rc_buf_put_u8(out, (uint8_t) ((number < 0 ? -120 : -112) - width));
	put_big_endian_number(out, magnitude, width);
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
	int			width = 8;

	if (capacity <= 8)
		width = 1;
	else if (capacity <= 16)
		width = 2;
	else if (capacity <= 32)
		width = 4;
	put_big_endian_number(out, bits, width);
}

/* ---- the table's row key ---- */

static int
count_key_parts_with_salt(const rc_phoenix_layout *table)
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
	put_vint(out, count_key_parts_with_salt(table));
	put_vint(out, count_key_parts_with_salt(table) * (table->separates_by_order ? -1 : 1));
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
	size_t		begin = rc_field_begin(out, INDEX_MARKER_FAMILY_FIELD);

	rc_field_put_bytes(out, 1, family);
	rc_field_put_varint(out, 2, 0);
	rc_field_put_varint(out, 3, family.len);
	rc_field_end(out, begin);
}

static void
put_indexed_expressions(rc_buf *out, const rc_phoenix_layout *index)
{
	size_t		begin = rc_field_begin(out, INDEXED_EXPRESSIONS_FIELD);

	for (const rc_phoenix_column *part = index->key; part < index->key + index->nkey; part++)
	{
		if (part->key_part > 0)
			continue;
		put_vint(out, EXPRESSION_TYPE_KEY_VALUE);
		put_vint(out, ordinals[part->type] << 3 | (part->length >= 0) << 2 | (part->scale >= 0) << 1 | part->nullable);
		if (part->scale >= 0)
			put_vint(out, part->scale);
		if (part->length >= 0)
			put_vint(out, part->length);
		put_vint(out, SORT_ORDER_ASCENDING);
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
	size_t		begin = rc_field_begin(out, KEY_METADATA_FIELD);
	int			tenant = table->multi_tenant;
	size_t		n = index->nkey - (size_t) tenant;
	uint8_t		positions[RC_PHOENIX_MAX_KEY_PARTS] = {0};
	uint64_t	descending = 0;

	for (size_t i = 0; i < n; i++)
	{
		const rc_phoenix_column *part = &index->key[i + (size_t) tenant];

		descending |= (uint64_t) part->descending << i;
		if (part->key_part > tenant)
			positions[part->key_part - 1 - tenant] = (uint8_t) (i - KEY_POSITION_ENCODING_BIAS);
	}
	put_bit_set(out, descending, n);
	put_bit_set(out, 0, (size_t) count_key_parts_with_salt(table));
	rc_buf_put(out, positions, n);
	rc_field_end(out, begin);
}

static void
put_index_maintainer(rc_buf *out, const rc_phoenix_layout *table, const rc_phoenix_layout *index)
{
	rc_field_put_varint(out, INDEX_SALT_BUCKETS_FIELD, (uint64_t) index->salt_buckets);
	rc_field_put_varint(out, MULTI_TENANT_FIELD, table->multi_tenant);
	for (size_t i = 0; i < index->ncovered; i++)
		rc_field_put_pair(out, TABLE_COVERED_COLUMN_FIELD, index->covered[i].family, index->covered[i].qualifier);
	for (size_t i = 0; i < index->ncovered && index->qualifier_bytes > 0; i++)
		rc_field_put_pair(out, INDEX_COVERED_COLUMN_FIELD, index->covered[i].index_family,
						  index->covered[i].index_qualifier);
	rc_field_put_varint(out, IS_LOCAL_INDEX_FIELD, false);
	rc_field_put_bytes(out, INDEX_HBASE_NAME_FIELD, index->hbase_name);
	rc_field_put_varint(out, KEY_ORDER_OPTIMIZABLE_FIELD, index->separates_by_order);
	rc_field_put_bytes(out, TABLE_MARKER_FAMILY_FIELD, table->marker_family);
	put_marker_family(out, index->marker_family);
	put_indexed_expressions(out, index);
	put_key_metadata(out, table, index);
	rc_field_put_varint(out, TABLE_FAMILY_COUNT_FIELD, (uint64_t) table->nfamilies);
	rc_field_put_varint(out, WAL_DISABLED_FIELD, index->wal_disabled);
	rc_field_put_varint(out, ESTIMATED_KEY_SIZE_FIELD, ESTIMATED_KEY_SIZE);
	rc_field_put_varint(out, IMMUTABLE_ROWS_FIELD, false);
	rc_field_put_varint(out, INDEX_ENCODING_SCHEME_FIELD, (uint64_t) index->qualifier_bytes);
	rc_field_put_varint(out, INDEX_STORAGE_SCHEME_FIELD, STORAGE_SCHEME_CELL_PER_COLUMN);
	rc_field_put_varint(out, TABLE_KEY_PARTS_FIELD, (uint64_t) count_key_parts_with_salt(table));
	rc_field_put_bytes(out, PARENT_TABLE_TYPE_FIELD, rc_bytes_cstr("TABLE"));
	rc_field_put_bytes(out, LOGICAL_INDEX_NAME_FIELD, index->name);
	rc_field_put_varint(out, TABLE_ENCODING_SCHEME_FIELD, (uint64_t) table->qualifier_bytes);
	rc_field_put_varint(out, TABLE_STORAGE_SCHEME_FIELD, STORAGE_SCHEME_CELL_PER_COLUMN);
	rc_field_put_varint(out, IS_UNCOVERED_FIELD, index->uncovered);
	if (table->salt_buckets > 0)
		rc_field_put_varint(out, TABLE_SALT_BUCKETS_FIELD, (uint64_t) table->salt_buckets);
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
		put_index_maintainer(&out, table, &indexes[i]);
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
