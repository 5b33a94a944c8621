/*
 * tablename.h
 *		Converts byte strings, table names and region names to protobuf-c request fields.
 */
#ifndef RC_TABLENAME_H
#define RC_TABLENAME_H

#include <string.h>

#include "frame.h"
#include "regionclient/wire/wire.pb-c.h"

/* Wraps bytes as a protobuf-c field, without copying them. */
static inline ProtobufCBinaryData
rc_binary_data(rc_bytes b)
{
	ProtobufCBinaryData data = {b.len, (uint8_t *) b.data};

	return data;
}

/* Returns a RegionSpecifier that points to the region's name. */
static inline Htable__Wire__RegionSpecifier
rc_region_specifier(rc_bytes name)
{
	Htable__Wire__RegionSpecifier specifier = HTABLE__WIRE__REGION_SPECIFIER__INIT;

	specifier.type = HTABLE__WIRE__REGION_SPECIFIER__TYPE__REGION_NAME;
	specifier.value = rc_binary_data(name);
	return specifier;
}

/* Returns the table name as HBase writes it, without a "default:" prefix. */
static inline rc_bytes
rc_table_name_bare(rc_bytes table)
{
	size_t		skip = strlen("default:");

	if (table.len > skip && memcmp(table.data, "default:", skip) == 0)
		return rc_bytes_of(table.data + skip, table.len - skip);
	return table;
}

/* Fills in a TableName from "table" or "namespace:table".  The message points into that string. */
static inline void
rc_table_name_set(Htable__Wire__TableName *message, rc_bytes table)
{
	const uint8_t *colon = table.len > 0 ? memchr(table.data, ':', table.len) : NULL;

	htable__wire__table_name__init(message);
	message->has_namespace_ = message->has_qualifier = true;
	if (colon != NULL)
	{
		size_t		len = (size_t) (colon - table.data);

		message->namespace_ = rc_binary_data(rc_bytes_of(table.data, len));
		message->qualifier = rc_binary_data(rc_bytes_of(colon + 1, table.len - len - 1));
	}
	else
	{
		message->namespace_ = rc_binary_data(rc_bytes_cstr("default"));
		message->qualifier = rc_binary_data(table);
	}
}

/* Appends a TableName as a field. */
static inline void
rc_table_name_put(rc_buf *out, uint32_t number, rc_bytes table)
{
	Htable__Wire__TableName name;

	rc_table_name_set(&name, table);
	rc_frame_put_field(out, number, &name.base);
}

#endif							/* RC_TABLENAME_H */
