/*
 * filters.c
 *		Filter trees, and their bytes on the wire.
 *
 * On the wire every filter is an envelope {Java class, bytes of the filter's
 * own message}; the filters of a list are envelopes within its message.  A
 * filter owns its operand and its children.  Comparisons keep a cell when
 * "cell op constant", on unsigned bytes.  Upstream:
 * org.apache.hadoop.hbase.filter, Filter.proto, Comparator.proto.
 */
#include "filters.h"
#include "field.h"

#include <string.h>

#include "tablename.h"

#define JAVA_FILTER(name)	"org.apache.hadoop.hbase.filter." name
#define RANGES_CLASS		JAVA_FILTER("MultiRowRangeFilter")

/* FilterList.filters, SkipFilter.filter, TimestampsFilter.timestamps, MultiRowRangeFilter.row_range_list */
#define LIST_FILTER			2
#define SKIP_FILTER			1
#define PACKED_TIMESTAMPS	1
#define ROW_RANGE			1

/* RandomRowFilter.chance, a float */
#define CHANCE				1

/* MultipleColumnPrefixFilter.sorted_prefixes */
#define PREFIX				1

/* ColumnRangeFilter.min_column, min_column_inclusive, max_column, max_column_inclusive */
#define MIN_COLUMN			1
#define MIN_INCLUSIVE		2
#define MAX_COLUMN			3
#define MAX_INCLUSIVE		4

/*
 * What stands for a value in a MOB family: its length, as an int, and the name of
 * a file (MobFileName: two numbers of 32 hexadecimal digits, a date between them).
 * Flags of java.util.regex.Pattern: DOTALL.
 */
#define STAND_IN		"^\\x00.{3}[0-9a-f]{32}[0-9]{8}[0-9a-f]{32}"
#define PATTERN_FLAGS	32
#define BYTE_BY_BYTE	"ISO-8859-1"

/*
 * The server unpacks a filter by recursion on a stack of unknown size; 30
 * levels have been seen to work, and no plan comes near.
 */
#define MAX_DEPTH	30

typedef enum filter_kind
{
	FIRST_KEY_ONLY,
	KEY_ONLY,
	FAMILY,
	QUALIFIER,
	QUALIFIER_PATTERN,
	KEY_PATTERN,
	CELL,
	COLUMN_VALUE,
	COLUMN_PREFIX,
	COLUMN_COMPONENT,
	COLUMN_PATTERN,
	COLUMN_EXISTS,
	ONE_TIME,
	NTH_COLUMN,
	TIMESTAMPS,
	RANDOM_ROWS,
	PREFIXES,
	QUALIFIER_RANGE,
	ENCODED,
	SKIP,
	LIST
} filter_kind;

static const char *const java_classes[] = {
	[FIRST_KEY_ONLY] = JAVA_FILTER("FirstKeyOnlyFilter"),
	[KEY_ONLY] = JAVA_FILTER("KeyOnlyFilter"),
	[FAMILY] = JAVA_FILTER("FamilyFilter"),
	[QUALIFIER] = JAVA_FILTER("QualifierFilter"),
	[QUALIFIER_PATTERN] = JAVA_FILTER("QualifierFilter"),
	[KEY_PATTERN] = JAVA_FILTER("RowFilter"),
	[CELL] = JAVA_FILTER("ColumnValueFilter"),
	[COLUMN_VALUE] = JAVA_FILTER("SingleColumnValueFilter"),
	[COLUMN_PREFIX] = JAVA_FILTER("SingleColumnValueFilter"),
	[COLUMN_COMPONENT] = JAVA_FILTER("SingleColumnValueFilter"),
	[COLUMN_PATTERN] = JAVA_FILTER("SingleColumnValueFilter"),
	[COLUMN_EXISTS] = JAVA_FILTER("SingleColumnValueFilter"),
	[ONE_TIME] = JAVA_FILTER("DependentColumnFilter"),
	[NTH_COLUMN] = JAVA_FILTER("ColumnPaginationFilter"),
	[TIMESTAMPS] = JAVA_FILTER("TimestampsFilter"),
	[RANDOM_ROWS] = JAVA_FILTER("RandomRowFilter"),
	[PREFIXES] = JAVA_FILTER("MultipleColumnPrefixFilter"),
	[QUALIFIER_RANGE] = JAVA_FILTER("ColumnRangeFilter"),
	[SKIP] = JAVA_FILTER("SkipFilter"),
	[LIST] = JAVA_FILTER("FilterList"),
};

struct rc_filter
{
	const rc_host *host;
	filter_kind kind;
	rc_compare	op;				/* FAMILY, QUALIFIER, CELL, COLUMN_* */
	rc_bytes	operand;		/* FAMILY, QUALIFIER, CELL, COLUMN_VALUE, COLUMN_PREFIX, *_PATTERN;
								 * TIMESTAMPS: their varints; RANDOM_ROWS, PREFIXES, QUALIFIER_RANGE: its message;
								 * ENCODED: its envelope; our copy */
	rc_bytes	family;			/* CELL, COLUMN_*, ONE_TIME; our copy */
	rc_bytes	qualifier;		/* likewise */
	bool		filter_if_missing;	/* COLUMN_* */
	int32_t		before;			/* NTH_COLUMN: columns to skip; COLUMN_COMPONENT: bytes to skip */
	bool		must_pass_all;	/* LIST */
	rc_filter **children;		/* LIST, SKIP; NULL when there are none */
	size_t		nchildren;
};

static rc_filter *
filter_new(const rc_host *host, filter_kind kind)
{
	rc_filter  *filter = host->alloc(host->ctx, sizeof(*filter));

	if (filter == NULL)
		return NULL;
	memset(filter, 0, sizeof(*filter));
	filter->host = host;
	filter->kind = kind;
	return filter;
}

rc_filter *
rc_filter_first_key_only(const rc_host *host)
{
	return filter_new(host, FIRST_KEY_ONLY);
}

rc_filter *
rc_filter_key_only(const rc_host *host)
{
	return filter_new(host, KEY_ONLY);
}

static rc_filter *
compare_new(const rc_host *host, filter_kind kind, rc_compare op, rc_bytes operand)
{
	rc_filter  *filter = filter_new(host, kind);

	if (filter == NULL)
		return NULL;
	filter->op = op;
	if (rc_bytes_copy(host, operand, &filter->operand))
		return filter;
	rc_filter_free(filter);
	return NULL;
}

rc_filter *
rc_filter_family(const rc_host *host, rc_compare op, rc_bytes family)
{
	return compare_new(host, FAMILY, op, family);
}

rc_filter *
rc_filter_qualifier(const rc_host *host, rc_compare op, rc_bytes qualifier)
{
	return compare_new(host, QUALIFIER, op, qualifier);
}

rc_filter *
rc_filter_qualifier_pattern(const rc_host *host, const char *pattern, bool matches)
{
	return compare_new(host, QUALIFIER_PATTERN, matches ? RC_EQUAL : RC_NOT_EQUAL, rc_bytes_cstr(pattern));
}

rc_filter *
rc_filter_columns_after(const rc_host *host, int32_t before)
{
	rc_filter  *filter = filter_new(host, NTH_COLUMN);

	if (filter != NULL)
		filter->before = before;
	return filter;
}

static rc_filter *
column_new(const rc_host *host, filter_kind kind, rc_bytes family, rc_bytes qualifier,
		   rc_compare op, rc_bytes value, bool filter_if_missing)
{
	rc_filter  *filter = compare_new(host, kind, op, value);

	if (filter == NULL)
		return NULL;
	filter->filter_if_missing = filter_if_missing;
	if (rc_bytes_copy(host, family, &filter->family) &&
		rc_bytes_copy(host, qualifier, &filter->qualifier))
		return filter;
	rc_filter_free(filter);
	return NULL;
}

rc_filter *
rc_filter_column_value(const rc_host *host, rc_bytes family, rc_bytes qualifier,
					   rc_compare op, rc_bytes value, bool filter_if_missing)
{
	return column_new(host, COLUMN_VALUE, family, qualifier, op, value, filter_if_missing);
}

rc_filter *
rc_filter_cell(const rc_host *host, rc_bytes family, rc_bytes qualifier, rc_bytes value)
{
	return column_new(host, CELL, family, qualifier, RC_EQUAL, value, false);
}

rc_filter *
rc_filter_column_prefix(const rc_host *host, rc_bytes family, rc_bytes qualifier, rc_bytes prefix)
{
	return column_new(host, COLUMN_PREFIX, family, qualifier, RC_EQUAL, prefix, true);
}

rc_filter *
rc_filter_column_component(const rc_host *host, rc_bytes family, rc_bytes qualifier, int32_t offset, rc_compare op,
						   rc_bytes value)
{
	rc_filter  *filter = column_new(host, COLUMN_COMPONENT, family, qualifier, op, value, true);

	if (filter != NULL)
		filter->before = offset;
	return filter;
}

rc_filter *
rc_filter_column_stand_in(const rc_host *host, rc_bytes family, rc_bytes qualifier, bool stands_in)
{
	return rc_filter_column_pattern(host, family, qualifier, STAND_IN, stands_in);
}

/* Appends bytes as a pattern has them. */
static void
put_escaped(rc_buf *pattern, rc_bytes bytes)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < bytes.len; i++)
	{
		const char	escape[] = {'\\', 'x', digits[bytes.data[i] >> 4], digits[bytes.data[i] & 15]};

		rc_buf_put(pattern, escape, sizeof(escape));
	}
}

rc_filter *
rc_filter_column_either(const rc_host *host, rc_bytes family, rc_bytes qualifier,
						rc_bytes value, rc_bytes prefix)
{
	rc_filter  *filter = NULL;
	rc_buf		pattern;

	rc_buf_init(&pattern, host);
	rc_buf_put(&pattern, "^(?:", 4);
	put_escaped(&pattern, value);
	rc_buf_put(&pattern, "\\z|", 3);
	put_escaped(&pattern, prefix);
	rc_buf_put(&pattern, ")", 1);
	if (!pattern.failed)
		filter = column_new(host, COLUMN_PATTERN, family, qualifier, RC_EQUAL,
							rc_bytes_of(pattern.data, pattern.len), true);
	rc_buf_free(&pattern);
	return filter;
}

rc_filter *
rc_filter_column_pattern(const rc_host *host, rc_bytes family, rc_bytes qualifier, const char *pattern, bool matches)
{
	return column_new(host, COLUMN_PATTERN, family, qualifier, matches ? RC_EQUAL : RC_NOT_EQUAL, rc_bytes_cstr(pattern),
					  true);
}

rc_filter *
rc_filter_key_pattern(const rc_host *host, const char *pattern, bool matches)
{
	return compare_new(host, KEY_PATTERN, matches ? RC_EQUAL : RC_NOT_EQUAL, rc_bytes_cstr(pattern));
}

/* NullComparator equals no cell: "cell <> null" holds for all there are. */
rc_filter *
rc_filter_column_exists(const rc_host *host, rc_bytes family, rc_bytes qualifier, bool exists)
{
	return column_new(host, COLUMN_EXISTS, family, qualifier,
					  exists ? RC_NOT_EQUAL : RC_EQUAL, rc_bytes_of(NULL, 0), exists);
}

rc_filter *
rc_filter_of_one_time(const rc_host *host, rc_bytes family, rc_bytes qualifier)
{
	return column_new(host, ONE_TIME, family, qualifier, RC_EQUAL, rc_bytes_of(NULL, 0), false);
}

/* Copies the children into the list, or says that it cannot and leaves them alone. */
static bool
adopt(rc_filter *list, rc_filter **children, size_t nchildren)
{
	if (nchildren == 0)
		return true;
	for (size_t i = 0; i < nchildren; i++)
		if (children[i] == NULL)
			return false;
	list->children = list->host->alloc(list->host->ctx, nchildren * sizeof(*children));
	if (list->children == NULL)
		return false;
	memcpy(list->children, children, nchildren * sizeof(*children));
	list->nchildren = nchildren;
	return true;
}

static rc_filter *
parent_new(const rc_host *host, filter_kind kind, bool must_pass_all, rc_filter **children, size_t nchildren)
{
	rc_filter  *list = filter_new(host, kind);

	if (list != NULL)
	{
		list->must_pass_all = must_pass_all;
		if (adopt(list, children, nchildren))
			return list;
		rc_filter_free(list);
	}
	for (size_t i = 0; i < nchildren; i++)
		rc_filter_free(children[i]);
	return NULL;
}

rc_filter *
rc_filter_list(const rc_host *host, bool must_pass_all,
			   rc_filter **children, size_t nchildren)
{
	return parent_new(host, LIST, must_pass_all, children, nchildren);
}

rc_filter *
rc_filter_every_cell(const rc_host *host, rc_filter *test)
{
	return parent_new(host, SKIP, true, &test, 1);
}

rc_filter *
rc_filter_timestamps(const rc_host *host, const int64_t *times, size_t n)
{
	rc_filter  *filter = NULL;
	rc_buf		packed;

	rc_buf_init(&packed, host);
	for (size_t i = 0; i < n; i++)
		rc_buf_put_varint(&packed, (uint64_t) times[i]);
	if (!packed.failed)
		filter = compare_new(host, TIMESTAMPS, RC_EQUAL, rc_bytes_of(packed.data, packed.len));
	rc_buf_free(&packed);
	return filter;
}

rc_filter *
rc_filter_qualifier_prefixes(const rc_host *host, const rc_bytes *prefixes, size_t n)
{
	rc_filter  *filter = NULL;
	rc_buf		message;

	rc_buf_init(&message, host);
	for (size_t i = 0, greatest = 0; i < n; i++)
	{
		size_t		first = 0;

		if (rc_bytes_compare(prefixes[i], prefixes[greatest]) > 0)
			first = greatest = i;
		/* the server refuses a repeated prefix */
		while (!rc_bytes_equal(prefixes[first], prefixes[i]))
			first++;
		if (first == i)
			rc_field_put_bytes(&message, PREFIX, prefixes[i]);
	}
	if (!message.failed)
		filter = compare_new(host, PREFIXES, RC_EQUAL, rc_buf_bytes(&message));
	rc_buf_free(&message);
	return filter;
}

rc_filter *
rc_filter_qualifier_range(const rc_host *host, rc_bytes min, const rc_bytes *max)
{
	rc_filter  *filter = NULL;
	rc_buf		message;

	rc_buf_init(&message, host);
	rc_field_put_bytes(&message, MIN_COLUMN, min);
	rc_field_put_varint(&message, MIN_INCLUSIVE, true);
	if (max != NULL)
		rc_field_put_bytes(&message, MAX_COLUMN, *max);
	rc_field_put_varint(&message, MAX_INCLUSIVE, true);
	if (!message.failed)
		filter = compare_new(host, QUALIFIER_RANGE, RC_EQUAL, rc_buf_bytes(&message));
	rc_buf_free(&message);
	return filter;
}

rc_filter *
rc_filter_random_rows(const rc_host *host, float chance)
{
	uint8_t		message[5] = {CHANCE << 3 | RC_FIELD_FIXED32};
	uint32_t	bits;

	memcpy(&bits, &chance, sizeof(bits));
	for (int i = 0; i < 4; i++)
		message[1 + i] = (uint8_t) (bits >> 8 * i);
	return compare_new(host, RANDOM_ROWS, RC_EQUAL, rc_bytes_of(message, sizeof(message)));
}

rc_filter *
rc_filter_encoded(const rc_host *host, rc_bytes encoded)
{
	return compare_new(host, ENCODED, RC_EQUAL, encoded);
}

void
rc_filter_free(rc_filter *filter)
{
	const rc_host *host;

	if (filter == NULL)
		return;
	host = filter->host;
	for (size_t i = 0; i < filter->nchildren; i++)
		rc_filter_free(filter->children[i]);
	host->free(host->ctx, filter->children);
	host->free(host->ctx, (void *) filter->operand.data);
	host->free(host->ctx, (void *) filter->family.data);
	host->free(host->ctx, (void *) filter->qualifier.data);
	host->free(host->ctx, filter);
}

/* Bytes of a BinaryComparator, or BinaryPrefixComparator, for the filter's operand. */
static void
put_operand(const rc_filter *filter, rc_buf *out)
{
	Htable__Wire__BinaryComparator constant = HTABLE__WIRE__BINARY_COMPARATOR__INIT;
	Htable__Wire__ByteArrayComparable comparable = HTABLE__WIRE__BYTE_ARRAY_COMPARABLE__INIT;

	comparable.has_value = true;
	comparable.value = rc_binary_data(filter->operand);
	constant.comparable = &comparable;
	rc_frame_put_message(out, &constant.base);
}

/* Bytes of a RegexStringComparator. */
static void
put_pattern(rc_bytes pattern, rc_buf *out)
{
	rc_field_put_bytes(out, 1, pattern);
	rc_field_put_varint(out, 2, PATTERN_FLAGS);
	rc_field_put_bytes(out, 3, rc_bytes_cstr(BYTE_BY_BYTE));
}

/* FamilyFilter, QualifierFilter and RowFilter: CompareFilter{op, comparator}. */
static void
put_cell_filter(const rc_filter *filter, Htable__Wire__Comparator *comparator, rc_buf *body)
{
	Htable__Wire__ComparingFilter message = HTABLE__WIRE__COMPARING_FILTER__INIT;
	Htable__Wire__CompareFilter compare = HTABLE__WIRE__COMPARE_FILTER__INIT;

	compare.compare_op = (Htable__Wire__CompareType) filter->op;
	compare.comparator = comparator;
	message.compare_filter = &compare;
	rc_frame_put_message(body, &message.base);
}

/*
 * SingleColumnValueFilter, whose message begins as ColumnValueFilter's.  Of several
 * versions the newest decides: without that flag an older one may pass.
 */
static void
put_column_filter(const rc_filter *filter, Htable__Wire__Comparator *comparator, rc_buf *body)
{
	Htable__Wire__SingleColumnValueFilter message = HTABLE__WIRE__SINGLE_COLUMN_VALUE_FILTER__INIT;

	message.has_column_family = message.has_column_qualifier = true;
	message.column_family = rc_binary_data(filter->family);
	message.column_qualifier = rc_binary_data(filter->qualifier);
	message.compare_op = (Htable__Wire__CompareType) filter->op;
	message.comparator = comparator;
	if (filter->kind != CELL)
	{
		message.has_filter_if_missing = true;
		message.filter_if_missing = filter->filter_if_missing;
		message.has_latest_version_only = message.latest_version_only = true;
	}
	rc_frame_put_message(body, &message.base);
}

/* A filter with a comparator: one with an operand, or NullComparator. */
static void
put_comparing(const rc_filter *filter, rc_buf *body)
{
	Htable__Wire__Comparator comparator = HTABLE__WIRE__COMPARATOR__INIT;
	rc_buf		inner;

	rc_buf_init(&inner, filter->host);
	comparator.name = JAVA_FILTER("NullComparator");
	if (filter->kind == COLUMN_PATTERN || filter->kind == QUALIFIER_PATTERN || filter->kind == KEY_PATTERN)
	{
		comparator.name = JAVA_FILTER("RegexStringComparator");
		put_pattern(filter->operand, &inner);
	}
	else if (filter->kind == COLUMN_COMPONENT)
	{
		comparator.name = JAVA_FILTER("BinaryComponentComparator");
		rc_field_put_bytes(&inner, 1, filter->operand);
		rc_field_put_varint(&inner, 2, (uint64_t) filter->before);
	}
	else if (filter->kind != COLUMN_EXISTS)
	{
		comparator.name = filter->kind == COLUMN_PREFIX ? JAVA_FILTER("BinaryPrefixComparator")
			: JAVA_FILTER("BinaryComparator");
		put_operand(filter, &inner);
	}
	comparator.has_serialized_comparator = true;
	comparator.serialized_comparator = rc_binary_data(rc_bytes_of(inner.data, inner.len));
	if (inner.failed)
		body->failed = true;
	else if (filter->kind == FAMILY || filter->kind == QUALIFIER || filter->kind == QUALIFIER_PATTERN ||
			 filter->kind == KEY_PATTERN)
		put_cell_filter(filter, &comparator, body);
	else
		put_column_filter(filter, &comparator, body);
	rc_buf_free(&inner);
}

/* DependentColumnFilter without a comparator: whatever the column's value is. */
static void
put_one_time(const rc_filter *filter, rc_buf *body)
{
	Htable__Wire__DependentColumnFilter message = HTABLE__WIRE__DEPENDENT_COLUMN_FILTER__INIT;
	Htable__Wire__CompareFilter any = HTABLE__WIRE__COMPARE_FILTER__INIT;

	any.compare_op = HTABLE__WIRE__COMPARE_TYPE__NO_OP;
	message.compare_filter = &any;
	message.has_column_family = message.has_column_qualifier = message.has_drop_dependent_column = true;
	message.column_family = rc_binary_data(filter->family);
	message.column_qualifier = rc_binary_data(filter->qualifier);
	message.drop_dependent_column = false;
	rc_frame_put_message(body, &message.base);
}

static rc_status put_filter(const rc_filter *filter, rc_buf *out, int depth);

/* Appends the children of a FilterList or a SkipFilter as fields of this number. */
static rc_status
put_children(const rc_filter *parent, uint32_t number, rc_buf *body, int depth)
{
	rc_status	status = RC_OK;
	rc_buf		child;

	rc_buf_init(&child, parent->host);
	for (size_t i = 0; i < parent->nchildren && status == RC_OK; i++)
	{
		rc_buf_reset(&child);
		status = put_filter(parent->children[i], &child, depth + 1);
		rc_field_put_bytes(body, number, rc_buf_bytes(&child));
	}
	rc_buf_free(&child);
	return status;
}

/* Begins the FilterList message by hand: its filters are written straight into it. */
static void
put_list_head(rc_buf *body, bool must_pass_all)
{
	Htable__Wire__FilterList head = HTABLE__WIRE__FILTER_LIST__INIT;

	head.operator_ = must_pass_all ?
		HTABLE__WIRE__FILTER_LIST__OPERATOR__MUST_PASS_ALL :
		HTABLE__WIRE__FILTER_LIST__OPERATOR__MUST_PASS_ONE;
	rc_frame_put_message(body, &head.base);
}

static void
fill_envelope(Htable__Wire__Filter *envelope, const char *java_class, const rc_buf *body)
{
	htable__wire__filter__init(envelope);
	envelope->name = (char *) java_class;
	envelope->has_serialized_filter = true;
	envelope->serialized_filter = rc_binary_data(rc_bytes_of(body->data, body->len));
}

/* Appends the envelope of a filter. */
static rc_status
put_filter(const rc_filter *filter, rc_buf *out, int depth)
{
	Htable__Wire__Filter envelope;
	Htable__Wire__KeyOnlyFilter key_only = HTABLE__WIRE__KEY_ONLY_FILTER__INIT;
	rc_status	status = RC_OK;
	rc_buf		body;

	if (depth > MAX_DEPTH)
		return RC_INVALID;
	rc_buf_init(&body, filter->host);
	switch (filter->kind)
	{
		case FIRST_KEY_ONLY:
			break;				/* no fields */
		case KEY_ONLY:
			key_only.len_as_val = false;
			rc_frame_put_message(&body, &key_only.base);
			break;
		case FAMILY:
		case QUALIFIER:
		case QUALIFIER_PATTERN:
		case KEY_PATTERN:
		case CELL:
		case COLUMN_VALUE:
		case COLUMN_PREFIX:
		case COLUMN_COMPONENT:
		case COLUMN_PATTERN:
		case COLUMN_EXISTS:
			put_comparing(filter, &body);
			break;
		case ONE_TIME:
			put_one_time(filter, &body);
			break;
		case NTH_COLUMN:
			/* limit and offset, whose sum the server keeps in an int */
			rc_field_put_varint(&body, 1, (uint64_t) (INT32_MAX - filter->before));
			rc_field_put_varint(&body, 2, (uint64_t) filter->before);
			break;
		case TIMESTAMPS:
			rc_field_put_bytes(&body, PACKED_TIMESTAMPS, filter->operand);
			break;
		case RANDOM_ROWS:
		case PREFIXES:
		case QUALIFIER_RANGE:
			rc_buf_put(&body, filter->operand.data, filter->operand.len);
			break;
		case ENCODED:
			rc_buf_put(out, filter->operand.data, filter->operand.len);
			return out->failed ? RC_NO_MEMORY : RC_OK;
		case SKIP:
			status = put_children(filter, SKIP_FILTER, &body, depth);
			break;
		case LIST:
			put_list_head(&body, filter->must_pass_all);
			status = put_children(filter, LIST_FILTER, &body, depth);
			break;
	}
	if (status == RC_OK && body.failed)
		status = RC_NO_MEMORY;
	if (status == RC_OK)
	{
		fill_envelope(&envelope, java_classes[filter->kind], &body);
		rc_frame_put_message(out, &envelope.base);
		status = out->failed ? RC_NO_MEMORY : RC_OK;
	}
	rc_buf_free(&body);
	return status;
}

rc_status
rc_filter_encode(const rc_filter *filter, rc_bytes *encoded)
{
	rc_buf		out;
	rc_status	status;

	rc_buf_init(&out, filter->host);
	status = put_filter(filter, &out, 1);
	if (status == RC_OK)
		*encoded = rc_bytes_of(out.data, out.len);
	else
		rc_buf_free(&out);
	return status;
}

rc_status
rc_filter_encode_class(const rc_host *host, const char *java_class, rc_bytes *encoded)
{
	rc_buf		out;

	rc_buf_init(&out, host);
	rc_field_put_bytes(&out, 1, rc_bytes_cstr(java_class));
	*encoded = rc_buf_bytes(&out);
	if (!out.failed)
		return RC_OK;
	rc_buf_free(&out);
	return RC_NO_MEMORY;
}

/* ----- ranges of row keys ----- */

/* The MultiRowRangeFilter message by hand: a long list takes no memory but its bytes. */
static void
put_ranges(rc_buf *body, const rc_range *ranges, size_t n)
{
	for (size_t i = 0; i < n; i++)
	{
		Htable__Wire__RowRange range = HTABLE__WIRE__ROW_RANGE__INIT;

		/* all four always: what is missing is exclusive to the server */
		range.has_start_row = range.has_start_row_inclusive = true;
		range.has_stop_row = range.has_stop_row_inclusive = true;
		range.start_row = rc_binary_data(ranges[i].start);
		range.start_row_inclusive = ranges[i].start_inclusive;
		range.stop_row = rc_binary_data(ranges[i].stop);
		range.stop_row_inclusive = ranges[i].stop_inclusive;
		rc_frame_put_field(body, ROW_RANGE, &range.base);
	}
}

/*
 * The ranges come first.  So the server jumps from one to the next, where else
 * the other filter may drop a row between them, and have every one looked at.
 */
bool
rc_filter_of_ranges(const rc_range *ranges, size_t n, const Htable__Wire__Filter *also,
					rc_buf *body, Htable__Wire__Filter *filter)
{
	rc_buf		first;

	if (also == NULL)
	{
		put_ranges(body, ranges, n);
		fill_envelope(filter, RANGES_CLASS, body);
		return !body->failed;
	}
	rc_buf_init(&first, body->host);
	put_ranges(&first, ranges, n);
	fill_envelope(filter, RANGES_CLASS, &first);
	put_list_head(body, true);
	rc_frame_put_field(body, LIST_FILTER, &filter->base);
	rc_frame_put_field(body, LIST_FILTER, &also->base);
	if (first.failed)
		body->failed = true;
	rc_buf_free(&first);
	fill_envelope(filter, java_classes[LIST], body);
	return !body->failed;
}
