/*
 * rowchange_pack.c
 *		Serializes net changes, for memory, temporary files and the commit journal.
 *
 * The encoding is part of the journal's format (journal_format.h), so stored bytes must keep their meaning.
 */
#include "rowchange_parts.h"

#include <string.h>

/* Value length that stands for "no cell". */
#define ABSENT_VALUE_LENGTH_MARKER	UINT32_MAX

/* Flag bits for the rc_netrow fields unchecked, contradicted and exact. */
#define NETROW_FLAG_UNCHECKED		1
#define NETROW_FLAG_CONTRADICTED	2
#define NETROW_FLAG_EXACT			4

/* Flag bits for the rc_net_version fields compared, is_first and is_newest. */
#define VERSION_FLAG_COMPARED		1
#define VERSION_FLAG_FIRST			2
#define VERSION_FLAG_NEWEST			4

static void
put_length_and_bytes(rc_buf *out, rc_bytes bytes)
{
	rc_buf_put_u32(out, (uint32_t) bytes.len);
	rc_buf_put(out, bytes.data, bytes.len);
}

static void
put_families(rc_buf *out, const rc_net_families *families)
{
	rc_buf_put_u8(out, families->all);
	rc_buf_put_u32(out, (uint32_t) families->n);
	for (size_t i = 0; i < families->n; i++)
		put_length_and_bytes(out, families->names[i]);
}

static void
put_value_length(rc_buf *out, rc_bytes value)
{
	rc_buf_put_u32(out, value.data == NULL ? ABSENT_VALUE_LENGTH_MARKER : (uint32_t) value.len);
}

/* Appends the three lengths, then the family and qualifier contiguously, then the value. */
static void
put_column_and_value(rc_buf *out, rc_bytes family, rc_bytes qualifier, rc_bytes value)
{
	rc_buf_put_u32(out, (uint32_t) family.len);
	rc_buf_put_u32(out, (uint32_t) qualifier.len);
	put_value_length(out, value);
	rc_buf_put(out, family.data, family.len);
	rc_buf_put(out, qualifier.data, qualifier.len);
	rc_buf_put(out, value.data, value.len);
}

static uint8_t
flags_of_row(const rc_netrow *net)
{
	uint8_t		flags = 0;

	if (net->unchecked)
		flags |= NETROW_FLAG_UNCHECKED;
	if (net->contradicted)
		flags |= NETROW_FLAG_CONTRADICTED;
	if (net->exact)
		flags |= NETROW_FLAG_EXACT;
	return flags;
}

static uint8_t
flags_of_version(const rc_net_version *version)
{
	uint8_t		flags = 0;

	if (version->compared)
		flags |= VERSION_FLAG_COMPARED;
	if (version->is_first)
		flags |= VERSION_FLAG_FIRST;
	if (version->is_newest)
		flags |= VERSION_FLAG_NEWEST;
	return flags;
}

static void
put_conditions(rc_buf *out, const rc_netrow *net)
{
	put_families(out, &net->absent);
	rc_buf_put_u8(out, flags_of_row(net));
	rc_buf_put_u32(out, (uint32_t) net->nexists);
	for (size_t i = 0; i < net->nexists; i++)
		put_families(out, &net->exists[i]);
	rc_buf_put_u32(out, (uint32_t) net->ncompared);
	for (size_t i = 0; i < net->ncompared; i++)
	{
		put_column_and_value(out, net->compared[i].family, net->compared[i].qualifier, net->compared[i].value);
		rc_buf_put_u64(out, (uint64_t) net->compared[i].since);
		rc_buf_put_u64(out, (uint64_t) net->compared[i].timestamp);
	}
	rc_buf_put_u32(out, (uint32_t) net->nscopes);
	for (size_t i = 0; i < net->nscopes; i++)
	{
		const rc_net_scope *scope = &net->scopes[i];

		put_length_and_bytes(out, scope->family);
		put_length_and_bytes(out, scope->prefix);
		rc_buf_put_u64(out, (uint64_t) scope->since);
		rc_buf_put_u32(out, (uint32_t) scope->nknown);
		for (size_t j = 0; j < scope->nknown; j++)
		{
			put_length_and_bytes(out, scope->known[j].family);
			put_length_and_bytes(out, scope->known[j].qualifier);
		}
	}
}

bool
rc_netrow_pack(const rc_host *host, const rc_netrow *net, rc_bytes *packed)
{
	rc_buf		out;

	rc_buf_init(&out, host);
	put_families(&out, &net->emptied);
	rc_buf_put_u32(&out, (uint32_t) net->ncells);
	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *cell = &net->cells[i];

		put_column_and_value(&out, cell->family, cell->qualifier, cell->value);
		rc_buf_put_u64(&out, (uint64_t) cell->timestamp);
		rc_buf_put_u64(&out, (uint64_t) cell->shown);
		rc_buf_put_u64(&out, (uint64_t) cell->ttl);
	}
	rc_buf_put_u32(&out, (uint32_t) net->nversions);
	for (size_t i = 0; i < net->nversions; i++)
	{
		const rc_net_version *version = &net->versions[i];

		put_column_and_value(&out, version->family, version->qualifier, version->value);
		rc_buf_put_u64(&out, (uint64_t) version->timestamp);
		rc_buf_put_u64(&out, (uint64_t) version->ttl);
		rc_buf_put_u8(&out, flags_of_version(version));
		put_value_length(&out, version->seen);
		rc_buf_put(&out, version->seen.data, version->seen.len);
	}
	put_conditions(&out, net);
	*packed = rc_bytes_of(out.data, out.len);
	return !out.failed;
}

/*
 * Reads a count of items of at least `size` bytes each.  Fails the reader and returns 0 if they cannot fit the input.
 */
static size_t
read_bounded_item_count(rc_reader *in, size_t size)
{
	size_t		n = rc_reader_u32(in);

	if (n > rc_reader_left(in) / size)
		in->failed = true;
	return in->failed ? 0 : n;
}

static bool
read_families(const rc_host *host, rc_reader *in, rc_net_families *families)
{
	rc_bytes   *names;

	families->all = rc_reader_u8(in) != 0;
	families->n = read_bounded_item_count(in, 4);
	families->names = names = net_alloc_array(host, families->n, sizeof(rc_bytes));
	if (names == NULL)
		return false;
	for (size_t i = 0; i < families->n; i++)
		names[i] = rc_reader_bytes(in, rc_reader_u32(in));
	return true;
}

static rc_bytes
read_value(rc_reader *in, uint32_t len)
{
	if (len == ABSENT_VALUE_LENGTH_MARKER)
		return rc_bytes_of(NULL, 0);
	return rc_reader_bytes(in, len);
}

static void
read_column_and_value(rc_reader *in, rc_bytes *family, rc_bytes *qualifier, rc_bytes *value)
{
	size_t		family_len = rc_reader_u32(in);
	size_t		qualifier_len = rc_reader_u32(in);
	uint32_t	value_len = rc_reader_u32(in);

	*family = rc_reader_bytes(in, family_len);
	*qualifier = rc_reader_bytes(in, qualifier_len);
	*value = read_value(in, value_len);
}

static bool
read_versions(const rc_host *host, rc_reader *in, rc_netrow *net)
{
	rc_net_version *versions;

	net->nversions = read_bounded_item_count(in, 33);
	if (net->nversions == 0)
		return true;
	net->versions = versions = net_alloc_array(host, net->nversions, sizeof(rc_net_version));
	for (size_t i = 0; i < net->nversions && versions != NULL; i++)
	{
		uint8_t		flags;

		read_column_and_value(in, &versions[i].family, &versions[i].qualifier, &versions[i].value);
		versions[i].timestamp = (int64_t) rc_reader_u64(in);
		versions[i].ttl = (int64_t) rc_reader_u64(in);
		flags = rc_reader_u8(in);
		versions[i].compared = (flags & VERSION_FLAG_COMPARED) != 0;
		versions[i].is_first = (flags & VERSION_FLAG_FIRST) != 0;
		versions[i].is_newest = (flags & VERSION_FLAG_NEWEST) != 0;
		versions[i].seen = read_value(in, rc_reader_u32(in));
	}
	return versions != NULL;
}

static bool
read_known_columns_condition(const rc_host *host, rc_reader *in, rc_net_scope *scope)
{
	rc_net_column_name *known;

	scope->family = rc_reader_bytes(in, rc_reader_u32(in));
	scope->prefix = rc_reader_bytes(in, rc_reader_u32(in));
	scope->since = (int64_t) rc_reader_u64(in);
	scope->nknown = read_bounded_item_count(in, 8);
	scope->known = known = net_alloc_array(host, scope->nknown, sizeof(rc_net_column_name));
	for (size_t i = 0; i < scope->nknown && known != NULL; i++)
	{
		known[i].family = rc_reader_bytes(in, rc_reader_u32(in));
		known[i].qualifier = rc_reader_bytes(in, rc_reader_u32(in));
	}
	return known != NULL;
}

static bool
read_conditions(const rc_host *host, rc_reader *in, rc_netrow *net)
{
	bool		good = read_families(host, in, &net->absent);
	uint8_t		flags = rc_reader_u8(in);
	rc_net_families *exists;
	rc_net_compared *compared;
	rc_net_scope *scopes;

	net->unchecked = (flags & NETROW_FLAG_UNCHECKED) != 0;
	net->contradicted = (flags & NETROW_FLAG_CONTRADICTED) != 0;
	net->exact = (flags & NETROW_FLAG_EXACT) != 0;
	net->nexists = read_bounded_item_count(in, 5);
	net->exists = exists = net_alloc_array(host, net->nexists, sizeof(rc_net_families));
	for (size_t i = 0; i < net->nexists && exists != NULL && good; i++)
		good = read_families(host, in, &exists[i]);
	net->ncompared = read_bounded_item_count(in, 28);
	net->compared = compared = net_alloc_array(host, net->ncompared, sizeof(rc_net_compared));
	for (size_t i = 0; i < net->ncompared && compared != NULL; i++)
	{
		read_column_and_value(in, &compared[i].family, &compared[i].qualifier, &compared[i].value);
		compared[i].since = (int64_t) rc_reader_u64(in);
		compared[i].timestamp = (int64_t) rc_reader_u64(in);
	}
	net->nscopes = read_bounded_item_count(in, 20);
	net->scopes = scopes = net_alloc_array(host, net->nscopes, sizeof(rc_net_scope));
	for (size_t i = 0; i < net->nscopes && scopes != NULL && good; i++)
		good = read_known_columns_condition(host, in, &scopes[i]);
	return good && exists != NULL && compared != NULL && scopes != NULL;
}

bool
rc_netrow_unpack(const rc_host *host, rc_bytes packed, rc_netrow *net)
{
	rc_reader	in;
	rc_net_cell *cells;

	memset(net, 0, sizeof(*net));
	rc_reader_init(&in, packed);
	if (!read_families(host, &in, &net->emptied))
		return false;
	net->ncells = read_bounded_item_count(&in, 36);
	net->cells = cells = net_alloc_array(host, net->ncells, sizeof(rc_net_cell));
	for (size_t i = 0; i < net->ncells && cells != NULL; i++)
	{
		read_column_and_value(&in, &cells[i].family, &cells[i].qualifier, &cells[i].value);
		cells[i].timestamp = (int64_t) rc_reader_u64(&in);
		cells[i].shown = (int64_t) rc_reader_u64(&in);
		cells[i].ttl = (int64_t) rc_reader_u64(&in);
	}
	return cells != NULL && read_versions(host, &in, net) && read_conditions(host, &in, net) && !in.failed;
}
