/*
 * mutation.c
 *		Actions as messages.
 *
 * Written by hand, straight into the buffer: a load makes a message for each
 * row.  Cells are in the messages for endpoints only.  Else the server takes
 * associated_cell_count of them off the cell block, and trusts the number: one
 * too low drops cells silently.
 * Upstream: ProtobufUtil.toMutationNoData, toCondition, RequestConverter, Client.proto.
 */
#include "mutation.h"

#include <stdio.h>
#include <string.h>

#include "cells.h"
#include "field.h"

/* MutationProto */
#define MUTATION_ROW			1
#define MUTATION_TYPE			2
#define MUTATION_COLUMN			3
#define MUTATION_ATTRIBUTE		5
#define MUTATION_DURABILITY		6
#define MUTATION_CELL_COUNT		8
#define MUTATION_NONCE			9

/* MutationProto.MutationType */
#define TYPE_INCREMENT			1
#define TYPE_PUT				2
#define TYPE_DELETE				3

/* MutationProto.ColumnValue and its QualifierValue */
#define COLUMN_FAMILY			1
#define COLUMN_VALUE			2
#define VALUE_QUALIFIER			1
#define VALUE_VALUE				2
#define VALUE_TIMESTAMP			3
#define VALUE_DELETE_TYPE		4

/* MutationProto.DeleteType */
#define DELETE_ONE_VERSION		0
#define DELETE_ALL_VERSIONS		1
#define DELETE_FAMILY			2
#define DELETE_FAMILY_VERSION	3

/* Condition */
#define CONDITION_ROW			1
#define CONDITION_FAMILY		2
#define CONDITION_QUALIFIER		3
#define CONDITION_COMPARE_TYPE	4
#define CONDITION_COMPARATOR	5
#define CONDITION_TIME_RANGE	6

/* RegionAction, Action, MultiRequest, TimeRange */
#define MULTI_REGION_ACTION		1
#define MULTI_NONCE_GROUP		2
#define REGION_ACTION_REGION	1
#define REGION_ACTION_ATOMIC	2
#define REGION_ACTION_ACTION	3
#define REGION_ACTION_CONDITION	4	/* since HBase 2.4 */
#define ACTION_INDEX			1
#define ACTION_MUTATION			2
#define RANGE_FROM				1
#define RANGE_TO				2

#define COMPARATOR_CLASS	"org.apache.hadoop.hbase.filter.BinaryComparator"

/* Mutation.OP_ATTRIBUTE_TTL, Mutation.RETURN_RESULTS */
#define ATTRIBUTE_TTL		"_ttl"
#define ATTRIBUTE_RESULTS	"_rr_"

/* ----- checks ----- */

static bool
is_marker(uint8_t type)
{
	return type == RC_CELL_DELETE || type == RC_CELL_DELETE_FAMILY_VERSION ||
		type == RC_CELL_DELETE_COLUMN || type == RC_CELL_DELETE_FAMILY;
}

static rc_status
invalid(rc_error *err, const char *what)
{
	return rc_error_set(err, RC_INVALID, "%s", what);
}

static rc_status
check_marker(const rc_cell *cell, rc_error *err)
{
	bool		of_family = cell->type == RC_CELL_DELETE_FAMILY ||
		cell->type == RC_CELL_DELETE_FAMILY_VERSION;

	if (!is_marker(cell->type) || cell->value.len > 0 || (of_family && cell->qualifier.len > 0))
		return invalid(err, "invalid delete marker");
	if (cell->type == RC_CELL_DELETE && cell->timestamp == RC_TIMESTAMP_LATEST)
		return invalid(err, "a delete marker for one version needs a timestamp");
	return RC_OK;
}

static rc_status
refuse_large_cell(const rc_cell *cell, size_t max_size, rc_error *err)
{
	char		format[sizeof(err->message)];

	snprintf(format, sizeof(format), "a cell is larger than the %zu bytes that HBase takes; its qualifier is \"%%s\"",
			 max_size);
	return rc_error_set_with_name(err, RC_TOO_LARGE, format, cell->qualifier);
}

static rc_status
check_cell(const rc_action *action, const rc_mutation *mutation, const rc_cell *cell,
		   size_t max_size, rc_error *err)
{
	size_t		size;

	if (cell->family.len == 0 || cell->family.len > MAX_FAMILY)
		return invalid(err, "invalid length of a column family");
	if (cell->timestamp > INT64_MAX)
		return invalid(err, "invalid timestamp");
	if (cell->qualifier.len > max_size || cell->value.len > max_size)
		size = SIZE_MAX;
	else
		size = rc_cell_size(cell) - cell->row.len + action->row.len;
	if (size > max_size)
		return refuse_large_cell(cell, max_size, err);
	if (mutation->kind == RC_DELETE)
		return check_marker(cell, err);
	if (mutation->kind == RC_INCREMENT &&
		(cell->value.len != RC_AMOUNT || cell->timestamp != RC_TIMESTAMP_LATEST))
		return invalid(err, "invalid amount of an Increment");
	return RC_OK;
}

static rc_status
check_mutation(const rc_action *action, const rc_mutation *mutation, size_t max_size, rc_error *err)
{
	if (mutation->ncells == 0 || mutation->ncells > INT32_MAX)
		return invalid(err, "a mutation without cells");
	if (mutation->ttl < 0 || (mutation->ttl > 0 && mutation->kind == RC_DELETE))
		return invalid(err, "invalid time to live");
	for (size_t i = 0; i < mutation->ncells; i++)
	{
		rc_status	status = check_cell(action, mutation, &mutation->cells[i], max_size, err);

		if (status != RC_OK)
			return status;
	}
	return RC_OK;
}

static rc_status
check_condition(const rc_condition *c, rc_error *err)
{
	if (c->kind == RC_CONDITION_NONE)
		return RC_OK;
	if (c->time_from < 0 || c->time_to < c->time_from)
		return invalid(err, "invalid time range of a condition");
	if (c->kind == RC_CONDITION_FILTER)
		return c->filter.len > 0 ? RC_OK : invalid(err, "a condition without a filter");
	if (c->family.len == 0 || c->family.len > MAX_FAMILY)
		return invalid(err, "invalid length of a column family");
	/* the server would take it for "absent" */
	if (c->kind == RC_CONDITION_COMPARE && c->value.len == 0)
		return invalid(err, "a condition that compares with no value");
	return RC_OK;
}

rc_status
rc_action_check(const rc_action *action, size_t max_cell_size, rc_error *err)
{
	rc_status	status;

	if (action->row.len == 0 || action->row.len > MAX_ROW)
		return rc_error_set(err, RC_INVALID, "a row key has 1 to %d bytes", MAX_ROW);
	if (action->nmutations == 0 && action->joining != RC_JOIN_ATOMICALLY)
		return invalid(err, "an action without mutations");
	for (size_t i = 0; i < action->nmutations; i++)
	{
		status = check_mutation(action, &action->mutations[i], max_cell_size, err);
		if (status != RC_OK)
			return status;
	}
	return check_condition(&action->condition, err);
}

/* ----- cells ----- */

size_t
rc_action_cells(const rc_action *action, size_t *bytes)
{
	size_t		n = 0;

	*bytes = 0;
	for (size_t i = 0; i < action->nmutations; i++)
	{
		const rc_mutation *m = &action->mutations[i];

		n += m->ncells;
		for (size_t j = 0; j < m->ncells; j++)
			*bytes += rc_cell_size(&m->cells[j]) - m->cells[j].row.len + action->row.len;
	}
	return n;
}

void
rc_action_write_cells(const rc_action *action, uint8_t *to)
{
	for (size_t i = 0; i < action->nmutations; i++)
	{
		const rc_mutation *m = &action->mutations[i];

		for (size_t j = 0; j < m->ncells; j++)
		{
			rc_cell		cell = m->cells[j];

			cell.row = action->row;
			if (m->kind != RC_DELETE)
				cell.type = RC_CELL_PUT;
			to = rc_cell_write(to, &cell);
		}
	}
}

/* ----- mutations ----- */

void
rc_mutation_put_attribute(rc_buf *out, const char *name, const void *value, size_t len)
{
	rc_field_put_pair(out, MUTATION_ATTRIBUTE, rc_bytes_cstr(name), rc_bytes_of(value, len));
}

/*
 * HBase takes a cell for expired if its time and its TTL overflow together
 * (ScanQueryMatcher.isCellTTLExpired), so the TTL ends with the last time.
 */
static int64_t
bounded_ttl(const rc_mutation *mutation)
{
	int64_t		ttl = mutation->ttl;

	for (size_t i = 0; i < mutation->ncells; i++)
	{
		uint64_t	time = mutation->cells[i].timestamp;

		if (time < (uint64_t) RC_TIMESTAMP_LATEST && ttl > RC_TIMESTAMP_LATEST - (int64_t) time)
			ttl = RC_TIMESTAMP_LATEST - (int64_t) time;
	}
	return ttl;
}

static void
put_attributes(rc_buf *out, const rc_mutation *mutation, bool want_result)
{
	uint8_t		ttl[8];
	uint8_t		no = 0;

	if (mutation->ttl > 0)
	{
		rc_store_u64(ttl, (uint64_t) bounded_ttl(mutation));
		rc_mutation_put_attribute(out, ATTRIBUTE_TTL, ttl, sizeof(ttl));
	}
	if (mutation->kind == RC_INCREMENT && !want_result)
		rc_mutation_put_attribute(out, ATTRIBUTE_RESULTS, &no, 1);
}

static uint64_t
wire_type(rc_mutation_kind kind)
{
	return kind == RC_PUT ? TYPE_PUT : kind == RC_DELETE ? TYPE_DELETE : TYPE_INCREMENT;
}

void
rc_action_put_mutations(rc_buf *out, const rc_action *action,
						rc_durability durability, uint64_t nonce)
{
	for (size_t i = 0; i < action->nmutations; i++)
	{
		const rc_mutation *m = &action->mutations[i];
		size_t		begin = out->len;

		rc_field_put_bytes(out, MUTATION_ROW, action->row);
		rc_field_put_varint(out, MUTATION_TYPE, wire_type(m->kind));
		put_attributes(out, m, action->want_result);
		if (durability != RC_DURABILITY_USE_DEFAULT)
			rc_field_put_varint(out, MUTATION_DURABILITY, durability);
		rc_field_put_varint(out, MUTATION_CELL_COUNT, m->ncells);
		if (m->kind == RC_INCREMENT && nonce != 0)
			rc_field_put_varint(out, MUTATION_NONCE, nonce);
		rc_field_end(out, begin);
	}
}

static uint64_t
delete_type(uint8_t type)
{
	switch (type)
	{
		case RC_CELL_DELETE:
			return DELETE_ONE_VERSION;
		case RC_CELL_DELETE_COLUMN:
			return DELETE_ALL_VERSIONS;
		case RC_CELL_DELETE_FAMILY:
			return DELETE_FAMILY;
		default:
			return DELETE_FAMILY_VERSION;
	}
}

/* The server refuses a Put's cell without a value, also where that is empty. */
static void
put_column(rc_buf *out, rc_mutation_kind kind, const rc_cell *cell)
{
	size_t		column = rc_field_begin(out, MUTATION_COLUMN);
	size_t		value;

	rc_field_put_bytes(out, COLUMN_FAMILY, cell->family);
	value = rc_field_begin(out, COLUMN_VALUE);
	rc_field_put_bytes(out, VALUE_QUALIFIER, cell->qualifier);
	if (kind != RC_DELETE)
		rc_field_put_bytes(out, VALUE_VALUE, cell->value);
	if (cell->timestamp != (uint64_t) RC_TIMESTAMP_LATEST)
		rc_field_put_varint(out, VALUE_TIMESTAMP, cell->timestamp);
	if (kind == RC_DELETE)
		rc_field_put_varint(out, VALUE_DELETE_TYPE, delete_type(cell->type));
	rc_field_end(out, value);
	rc_field_end(out, column);
}

static void
put_whole(rc_buf *out, uint32_t number, const rc_action *action, const rc_mutation *m, uint64_t nonce)
{
	size_t		begin = rc_field_begin(out, number);

	rc_field_put_bytes(out, MUTATION_ROW, action->row);
	rc_field_put_varint(out, MUTATION_TYPE, wire_type(m->kind));
	for (size_t j = 0; j < m->ncells; j++)
		put_column(out, m->kind, &m->cells[j]);
	put_attributes(out, m, action->want_result);
	if (nonce != 0)
		rc_field_put_varint(out, MUTATION_NONCE, nonce);
	rc_field_end(out, begin);
}

/* The number of cells is the last field of a Put or Delete.  The cells take its place. */
void
rc_mutations_put_whole(rc_buf *out, uint32_t number, rc_bytes mutations, rc_bytes cells, const rc_write_gate *gate)
{
	rc_reader	all;

	rc_reader_init(&all, mutations);
	while (rc_reader_left(&all) > 0)
	{
		rc_bytes	mutation = rc_reader_delimited(&all);
		size_t		begin = rc_field_begin(out, number);
		size_t		kept = 0;
		rc_reader	fields;
		rc_field	field = {0};
		rc_cell		cell;

		rc_reader_init(&fields, mutation);
		while (rc_field_next(&fields, &field) && field.number != MUTATION_CELL_COUNT)
			kept = mutation.len - rc_reader_left(&fields);
		rc_buf_put(out, mutation.data, kept);
		for (uint64_t i = 0; i < field.value && rc_cell_read(&cells, &cell); i++)
			put_column(out, cell.type == RC_CELL_PUT ? RC_PUT : RC_DELETE, &cell);
		if (gate != NULL)
			rc_buf_put(out, gate->attributes->data, gate->attributes->len);
		rc_field_end(out, begin);
	}
}

/* ----- conditions ----- */

/* The server tests "value op cell". */
static rc_compare
reversed(rc_compare op)
{
	switch (op)
	{
		case RC_LESS:
			return RC_GREATER;
		case RC_LESS_OR_EQUAL:
			return RC_GREATER_OR_EQUAL;
		case RC_GREATER_OR_EQUAL:
			return RC_LESS_OR_EQUAL;
		case RC_GREATER:
			return RC_LESS;
		default:
			return op;
	}
}

/* Comparator{BinaryComparator{ByteArrayComparable{value}}} */
static void
put_comparator(rc_buf *out, rc_bytes value)
{
	size_t		comparator = rc_field_begin(out, CONDITION_COMPARATOR);
	size_t		serialized;
	size_t		comparable;

	rc_field_put_bytes(out, 1, rc_bytes_cstr(COMPARATOR_CLASS));
	serialized = rc_field_begin(out, 2);
	comparable = rc_field_begin(out, 1);
	rc_field_put_bytes(out, 1, value);
	rc_field_end(out, comparable);
	rc_field_end(out, serialized);
	rc_field_end(out, comparator);
}

/*
 * Before HBase 2.4.10 a comparison with no value means "absent", whatever its operator is.  So
 * "has a value" is sent as "is not less than the least value".
 */
static void
put_column_condition(rc_buf *out, const rc_condition *c)
{
	rc_compare	op = c->op;
	rc_bytes	value = c->value;

	if (c->kind == RC_CONDITION_ABSENT)
	{
		op = RC_EQUAL;
		value = rc_bytes_of(NULL, 0);
	}
	else if (c->kind == RC_CONDITION_PRESENT || c->kind == RC_CONDITION_EMPTY)
	{
		op = c->kind == RC_CONDITION_PRESENT ? RC_GREATER_OR_EQUAL : RC_LESS;
		value = rc_bytes_of("\0", 1);
	}
	rc_field_put_bytes(out, CONDITION_FAMILY, c->family);
	rc_field_put_bytes(out, CONDITION_QUALIFIER, c->qualifier);
	rc_field_put_varint(out, CONDITION_COMPARE_TYPE, reversed(op));
	put_comparator(out, value);
}

void
rc_action_put_condition(rc_buf *out, const rc_action *action)
{
	const rc_condition *c = &action->condition;

	if (c->kind == RC_CONDITION_NONE)
		return;
	rc_field_put_bytes(out, CONDITION_ROW, action->row);
	if (c->kind != RC_CONDITION_FILTER)
		put_column_condition(out, c);
	if (c->time_to > 0)
	{
		size_t		range = rc_field_begin(out, CONDITION_TIME_RANGE);

		rc_field_put_varint(out, RANGE_FROM, (uint64_t) c->time_from);
		rc_field_put_varint(out, RANGE_TO, (uint64_t) c->time_to);
		rc_field_end(out, range);
	}
	if (c->kind == RC_CONDITION_FILTER)
		rc_field_put_bytes(out, RC_CONDITION_FILTER_FIELD, c->filter);
}

/* ----- requests ----- */

size_t
rc_region_action_begin(rc_buf *out, rc_bytes region, bool atomic)
{
	size_t		begin = rc_field_begin(out, MULTI_REGION_ACTION);

	rc_field_put_region(out, REGION_ACTION_REGION, region);
	if (atomic)
		rc_field_put_varint(out, REGION_ACTION_ATOMIC, true);
	return begin;
}

void
rc_region_action_put(rc_buf *out, rc_bytes mutations, const rc_write_gate *gate, uint32_t *index)
{
	rc_bytes	attributes = gate != NULL ? *gate->attributes : rc_bytes_of(NULL, 0);
	rc_reader	r;

	rc_reader_init(&r, mutations);
	while (rc_reader_left(&r) > 0)
	{
		rc_bytes	mutation = rc_reader_delimited(&r);
		size_t		action = rc_field_begin(out, REGION_ACTION_ACTION);

		rc_field_put_varint(out, ACTION_INDEX, (*index)++);
		rc_buf_put_varint(out, ACTION_MUTATION << 3 | RC_FIELD_BYTES);
		rc_buf_put_varint(out, mutation.len + attributes.len);
		rc_buf_put(out, mutation.data, mutation.len);
		if (attributes.len > 0)
			rc_buf_put(out, attributes.data, attributes.len);
		rc_field_end(out, action);
	}
}

void
rc_region_action_put_whole(rc_buf *out, const rc_action *action, uint64_t nonce)
{
	size_t		begin = rc_field_begin(out, REGION_ACTION_ACTION);

	rc_field_put_varint(out, ACTION_INDEX, 0);
	put_whole(out, ACTION_MUTATION, action, action->mutations, nonce);
	rc_field_end(out, begin);
}

void
rc_region_action_end(rc_buf *out, size_t begin, rc_bytes condition)
{
	if (condition.len > 0)
		rc_field_put_bytes(out, REGION_ACTION_CONDITION, condition);
	rc_field_end(out, begin);
}

void
rc_multi_request_end(rc_buf *out, uint64_t nonce_group)
{
	rc_field_put_varint(out, MULTI_NONCE_GROUP, nonce_group);
}
