/*
 * avro_cell.c
 *		Finds the Avro value in a cell, behind the framing that its writer has put around it.
 *
 * Upstream: "Single-object encoding" and "Parsing Canonical Form for Schemas" of the specification, and "Wire format"
 * in the manual of Confluent's Schema Registry.
 */
#include "avro_parts.h"

#include <inttypes.h>
#include <stdio.h>

#define SINGLE_OBJECT_MARKER	"\xC3\x01"
#define SINGLE_OBJECT_HEADER_BYTES	10
#define CONFLUENT_MAGIC			0
#define CONFLUENT_HEADER_BYTES	5

#define UNLISTED_ID				"its schema has the unlisted ID %" PRIu32

/* The fingerprint of an empty text in CRC-64-AVRO, which is also its polynomial. */
#define EMPTY_FINGERPRINT		UINT64_C(0xC15D213AA4D7A795)

/* ---- fingerprints ---- */

/* The canonical form is hashed while it is written. */
typedef struct fingerprinter
{
	uint64_t	hash;
	int32_t		defined;		/* Number of named types whose definition has been written. */
} fingerprinter;

static void
put_bytes(fingerprinter *f, rc_bytes bytes)
{
	for (size_t i = 0; i < bytes.len; i++)
	{
		f->hash ^= bytes.data[i];
		for (int bit = 0; bit < 8; bit++)
			f->hash = f->hash >> 1 ^ (f->hash & 1 ? EMPTY_FINGERPRINT : 0);
	}
}

/* Puts a name between two pieces of JSON. */
static void
put_name(fingerprinter *f, const char *before, rc_bytes name, const char *after)
{
	put_bytes(f, rc_bytes_cstr(before));
	put_bytes(f, name);
	put_bytes(f, rc_bytes_cstr(after));
}

/* Puts the full name of a record, enum or fixed between two pieces of JSON. */
static void
put_full_name(fingerprinter *f, const char *before, const rc_avro_type *type, const char *after)
{
	put_name(f, before, type->space, type->space.len > 0 ? "." : "");
	put_name(f, "", type->name, after);
}

/* Ends the canonical form of a type that is not primitive. */
static void
put_end_of_type(fingerprinter *f, const rc_avro_type *type)
{
	char		size[16];

	switch (type->kind)
	{
		case RC_AVRO_FIXED:
			snprintf(size, sizeof(size), "%" PRId32 "}", type->size);
			put_bytes(f, rc_bytes_cstr(size));
			break;
		case RC_AVRO_ENUM:
		case RC_AVRO_RECORD:
			put_bytes(f, rc_bytes_cstr("]}"));
			break;
		case RC_AVRO_UNION:
			put_bytes(f, rc_bytes_cstr("]"));
			break;
		default:
			put_bytes(f, rc_bytes_cstr("}"));
			break;
	}
}

static void
put_canonical_form(fingerprinter *f, const rc_avro_type *type)
{
	static const char *const before_parts[] = {
		[RC_AVRO_FIXED] = "\",\"size\":", [RC_AVRO_ENUM] = "\",\"symbols\":[", [RC_AVRO_RECORD] = "\",\"fields\":[",
		[RC_AVRO_ARRAY] = "\",\"items\":", [RC_AVRO_MAP] = "\",\"values\":"
	};
	bool		is_named = type->kind >= RC_AVRO_FIXED && type->kind <= RC_AVRO_RECORD;

	if (type->kind < RC_AVRO_FIXED)
	{
		put_name(f, "\"", rc_bytes_cstr(rc_avro_kind_names[type->kind]), "\"");
		return;
	}
	/* A type that is already defined is referred to by its name alone. */
	if (is_named && type->ordinal < f->defined)
	{
		put_full_name(f, "\"", type, "\"");
		return;
	}
	if (is_named)
	{
		put_full_name(f, "{\"name\":\"", type, "\",");
		put_name(f, "\"type\":\"", rc_bytes_cstr(rc_avro_kind_names[type->kind]), before_parts[type->kind]);
		f->defined++;
	}
	else if (type->kind == RC_AVRO_UNION)
		put_bytes(f, rc_bytes_cstr("["));
	else
		put_name(f, "{\"type\":\"", rc_bytes_cstr(rc_avro_kind_names[type->kind]), before_parts[type->kind]);
	for (int32_t i = 0; i < type->count; i++)
	{
		if (i > 0)
			put_bytes(f, rc_bytes_cstr(","));
		if (type->kind == RC_AVRO_ENUM)
			put_name(f, "\"", type->names[i], "\"");
		else if (type->kind == RC_AVRO_RECORD)
		{
			put_name(f, "{\"name\":\"", type->names[i], "\",\"type\":");
			put_canonical_form(f, type->parts[i]);
			put_bytes(f, rc_bytes_cstr("}"));
		}
		else
			put_canonical_form(f, type->parts[i]);
	}
	put_end_of_type(f, type);
}

/* Returns the CRC-64-AVRO of a schema's Parsing Canonical Form. */
static uint64_t
fingerprint_of(const rc_avro_type *root)
{
	fingerprinter f = {EMPTY_FINGERPRINT, 0};

	put_canonical_form(&f, root);
	return f.hash;
}

/* ---- framings ---- */

rc_status
rc_avro_cell_format_prepare(rc_avro_cell_format *format, rc_error *err)
{
	bool		has_fingerprints = format->framing == RC_AVRO_SINGLE_OBJECT;

	for (size_t i = 0; i < format->nversions; i++)
	{
		rc_avro_version *version = &format->versions[i];

		if (version->id != RC_AVRO_ANY_ID && format->framing == RC_AVRO_UNFRAMED)
			return rc_error_set(err, RC_INVALID, "numbered schemas need framing 'confluent' or 'single_object'");
		if (version->id != RC_AVRO_ANY_ID && format->nids > 0)
			return rc_error_set(err, RC_INVALID, "numbered schemas and \"schema_id\" exclude each other");
		version->fingerprint = has_fingerprints ? fingerprint_of(version->root) : 0;
		for (const rc_avro_version *other = format->versions; other < version; other++)
		{
			if (other->id == version->id)
				return rc_error_set(err, RC_INVALID, "schema %" PRId64 " is given twice", version->id);
			/* They may still differ in a logical type, such as the scale of a decimal. */
			if (has_fingerprints && other->fingerprint == version->fingerprint)
				return rc_error_set(err, RC_INVALID, "schemas %" PRId64 " and %" PRId64 " have the same fingerprint; "
									"keep only one", other->id, version->id);
		}
	}
	return RC_OK;
}

rc_status
rc_confluent_skip_header(const rc_avro_cell_format *format, rc_bytes *cell, uint32_t *id, rc_error *err)
{
	bool		is_listed = format->nids == 0;

	if (cell->len < CONFLUENT_HEADER_BYTES || cell->data[0] != CONFLUENT_MAGIC)
		return rc_error_set(err, RC_FILE_DAMAGED, "it does not begin with a zero byte and the ID of a schema");
	*id = rc_load_u32(cell->data + 1);
	*cell = rc_bytes_after(*cell, CONFLUENT_HEADER_BYTES);
	for (size_t i = 0; i < format->nids; i++)
		is_listed |= format->ids[i] == *id;
	if (!is_listed)
		return rc_error_set(err, RC_FILE_DAMAGED, UNLISTED_ID, *id);
	return RC_OK;
}

/* Removes Confluent's header from *cell, and sets *root to the schema of its ID. */
static rc_status
open_confluent(const rc_avro_cell_format *format, rc_bytes *cell, uint32_t *id, const rc_avro_type **root,
			   rc_error *err)
{
	rc_status	status = rc_confluent_skip_header(format, cell, id, err);

	if (status != RC_OK)
		return status;
	for (size_t i = 0; i < format->nversions; i++)
	{
		*root = format->versions[i].root;
		if (format->versions[i].id == *id || format->versions[i].id == RC_AVRO_ANY_ID)
			return RC_OK;
	}
	return rc_error_set(err, RC_FILE_DAMAGED, UNLISTED_ID, *id);
}

/* Removes the header of a single object from *cell, and sets *root to the schema of its fingerprint. */
static rc_status
open_single_object(const rc_avro_cell_format *format, rc_bytes *cell, const rc_avro_type **root, rc_error *err)
{
	uint64_t	fingerprint;

	if (cell->len < SINGLE_OBJECT_HEADER_BYTES || !rc_bytes_start_with(*cell, rc_bytes_cstr(SINGLE_OBJECT_MARKER)))
		return rc_error_set(err, RC_FILE_DAMAGED, "it does not begin with the marker of a single object");
	fingerprint = __builtin_bswap64(rc_load_u64(cell->data + strlen(SINGLE_OBJECT_MARKER)));
	*cell = rc_bytes_after(*cell, SINGLE_OBJECT_HEADER_BYTES);
	for (size_t i = 0; i < format->nversions; i++)
	{
		*root = format->versions[i].root;
		if (format->versions[i].fingerprint == fingerprint)
			return RC_OK;
	}
	return rc_error_set(err, RC_FILE_DAMAGED, "its schema has the fingerprint %016" PRIx64 ", not %016" PRIx64 "%s",
						fingerprint, format->versions[0].fingerprint,
						format->nversions > 1 ? " or that of another given schema" : "");
}

/* Replaces *bytes by the container's only value, and *root by its schema. */
static rc_status
open_container(rc_avro_file *file, rc_bytes *bytes, const rc_avro_type **root, rc_error *err)
{
	rc_avro_block block = {0};
	rc_status	status = rc_avro_file_read_header(file, bytes, root, err);

	while ((status == RC_OK && block.count == 0 && bytes->len > 0) || status == RC_INTERRUPTED)
		status = rc_avro_file_read_block(file, bytes, &block, err);
	if (status == RC_AGAIN)
		return rc_error_set(err, RC_FILE_DAMAGED, "its container is cut short");
	if (status == RC_OK && (block.count != 1 || bytes->len > 0))
		return rc_error_set(err, RC_FILE_DAMAGED, "its container does not have exactly one value");
	*bytes = block.data;
	return status;
}

rc_status
rc_avro_read_cell(const rc_avro_cell_format *format, rc_avro_file *container, rc_bytes cell, rc_avro_value *value,
				  rc_error *err)
{
	const rc_avro_type *root = NULL;
	rc_status	status = RC_OK;
	uint32_t	id = 0;
	rc_avro_cursor cursor;
	const char *fault;

	if (format->framing == RC_AVRO_CONFLUENT)
		status = open_confluent(format, &cell, &id, &root, err);
	else if (format->framing == RC_AVRO_SINGLE_OBJECT)
		status = open_single_object(format, &cell, &root, err);
	else if (format->framing == RC_AVRO_CONTAINER)
		status = open_container(container, &cell, &root, err);
	else
		root = format->versions[0].root;
	if (status != RC_OK)
		return status;
	cursor = rc_avro_cursor_of(cell);
	rc_avro_read(&cursor, root, value);
	if (cursor.status == RC_OK && cursor.at == cursor.end)
		return RC_OK;
	status = cursor.status == RC_OK ? RC_FILE_DAMAGED : cursor.status;
	if (cursor.status == RC_OK)
		fault = "it has bytes left over after the schema's last value";
	else if (cursor.fault == rc_avro_beyond_block)
		fault = "it is too short for the schema";
	else
		fault = cursor.fault;
	if (format->framing == RC_AVRO_CONFLUENT)
		return rc_error_set(err, status, "%s; its writer's schema has the ID %" PRIu32, fault, id);
	return rc_error_set(err, status, "%s", fault);
}
