/*
 * shared_cache.c
 *		Cache of region locations in memory shared by the clients of all processes.
 *
 * The memory contains no pointers, since each process maps it at a different address.  It is divided into pages.  A
 * page stores the records of adjacent regions of one table of one cluster, ordered by start key.  A directory lists
 * the used pages by cluster, table and first start key, followed by the free pages.  No used page is empty, and no
 * two records of a table overlap.  When no page is free, the least recently used one is evicted.
 *
 * Every entry is only a hint, because a server checks the region name in each call.  So needlessly evicting or
 * distrusting an entry costs only a lookup in hbase:meta.  Entries end for the same reasons as those of regions.c.
 */
#include "shared_cache.h"

#include <string.h>
#include <unistd.h>

#define PAGE_BYTES		4096

/* Hash slots that record which servers have failed to respond. A collision costs an extra lookup in hbase:meta. */
#define SUSPECT_SERVER_SLOTS	4096
/* Hash slots that record which client is prefetching a table's regions. A collision costs a lookup or a short wait. */
#define PREFETCH_CLAIM_SLOTS	64

/* Time after which a client's exclusive right to prefetch a table's regions expires, if it is not released. */
#define PREFETCH_CLAIM_TIMEOUT_MS	1000

typedef struct prefetch_claim
{
	uint64_t	table;			/* hash of the cluster and the table name */
	uint64_t	owner;
	int64_t		until;
} prefetch_claim;

typedef struct cache_page
{
	uint64_t	cluster;
	uint16_t	table_len;		/* length of the table name, with which `data` begins */
	uint16_t	len;
	uint8_t		data[PAGE_BYTES - 12];
} cache_page;

/* Header of the shared memory.  It is followed by each page's time of last use, the directory, and the pages. */
typedef struct shared_cache_header
{
	size_t		npages;
	size_t		nused;
	uint64_t	clock;			/* logical clock, advanced by every change */
	uint64_t	doubted_at[SUSPECT_SERVER_SLOTS];
	prefetch_claim claims[PREFETCH_CLAIM_SLOTS];
	uint64_t	used_at[];
} shared_cache_header;

/* Unaligned record header, followed by the region name without "<table>,", the end key and the host name. */
typedef struct __attribute__((packed)) record_head
{
	uint64_t	seqnum;
	uint64_t	learned_at;
	uint16_t	doubt;			/* index of the region's server in doubted_at */
	uint16_t	port;
	uint16_t	name_len;
	uint16_t	start_len;
	uint16_t	end_len;
	uint8_t		host_len;
} record_head;

typedef struct region_record
{
	record_head head;
	rc_bytes	name;
	rc_bytes	start;
	rc_bytes	end;
	rc_bytes	host;
	size_t		size;
} region_record;

/* Handle to the locked cache, for access to one table of one cluster. */
typedef struct locked_table_cache
{
	shared_cache_header *cache;
	uint32_t   *directory;
	cache_page *pages;
	uint64_t	cluster;
	rc_bytes	table;
} locked_table_cache;

/* Position of a record: the directory index of its page, and its offset in that page. */
typedef struct record_pos
{
	size_t		page;
	size_t		offset;
} record_pos;

/* ----- the memory ----- */

static void
locate_directory_and_pages(locked_table_cache *v)
{
	v->directory = (uint32_t *) (v->cache->used_at + v->cache->npages);
	v->pages = (cache_page *) (v->directory + v->cache->npages);
}

void
rc_shared_cache_init(void *memory, size_t size)
{
	locked_table_cache	v = {.cache = memory};

	memset(memory, 0, sizeof(shared_cache_header));
	/* An even number keeps the pages aligned. */
	v.cache->npages =
		(size - sizeof(shared_cache_header)) / (sizeof(cache_page) + sizeof(uint64_t) + sizeof(uint32_t)) / 2 * 2;
	locate_directory_and_pages(&v);
	for (size_t i = 0; i < v.cache->npages; i++)
		v.directory[i] = (uint32_t) i;
}

static bool
lock_cache_for_table(rc_client *client, rc_bytes table, bool exclusive, locked_table_cache *v)
{
	const rc_host *host = &client->host;

	v->cache = host->cache_lock != NULL ? host->cache_lock(host->ctx, exclusive, &v->cluster) : NULL;
	if (v->cache == NULL)
		return false;
	v->table = table;
	locate_directory_and_pages(v);
	if (exclusive)
		v->cache->clock++;
	return true;
}

static void
unlock_shared_cache(rc_client *client)
{
	client->host.cache_unlock(client->host.ctx);
}

/* ----- pages and records ----- */

static cache_page *
page_at_directory_index(const locked_table_cache *v, size_t i)
{
	return &v->pages[v->directory[i]];
}

/* Marks a page as recently used.  The store is atomic because readers have only a shared lock. */
static void
mark_page_recently_used(const locked_table_cache *v, size_t i)
{
	__atomic_store_n(&v->cache->used_at[v->directory[i]], v->cache->clock, __ATOMIC_RELAXED);
}

static region_record
decode_record_in_page(const cache_page *p, size_t offset)
{
	const uint8_t *at = p->data + offset;
	region_record r;

	memcpy(&r.head, at, sizeof(record_head));
	r.name = rc_bytes_of(at + sizeof(record_head), r.head.name_len);
	r.start = rc_bytes_of(r.name.data, r.head.start_len);
	r.end = rc_bytes_of(r.name.data + r.name.len, r.head.end_len);
	r.host = rc_bytes_of(r.end.data + r.end.len, r.head.host_len);
	r.size = sizeof(record_head) + r.name.len + r.end.len + r.host.len;
	return r;
}

static region_record
decode_record_at_position(const locked_table_cache *v, record_pos at)
{
	return decode_record_in_page(page_at_directory_index(v, at.page), at.offset);
}

static uint16_t
suspect_slot_of_server(const locked_table_cache *v, uint32_t server_hash)
{
	return (uint16_t) ((server_hash + v->cluster * 977) % SUSPECT_SERVER_SLOTS);
}

static bool
is_record_server_suspect(const locked_table_cache *v, const region_record *r)
{
	return v->cache->doubted_at[r->head.doubt] > r->head.learned_at;
}

static int
compare_page_by_cluster_and_table(const locked_table_cache *v, const cache_page *p)
{
	if (p->cluster != v->cluster)
		return p->cluster < v->cluster ? -1 : 1;
	return rc_bytes_compare(rc_bytes_of(p->data, p->table_len), v->table);
}

static bool
is_page_of_table(const locked_table_cache *v, size_t i)
{
	return i < v->cache->nused && compare_page_by_cluster_and_table(v, page_at_directory_index(v, i)) == 0;
}

/*
 * Tests whether the record starts at or before the key.  With `before`: strictly before, and an empty key is the end.
 */
static bool
region_starts_at_or_before_key(const region_record *r, rc_bytes key, bool before)
{
	if (before)
		return key.len == 0 || rc_bytes_compare(r->start, key) < 0;
	return rc_bytes_compare(r->start, key) <= 0;
}

/*
 * Finds the table's last record that starts at or before the key (with `before`: strictly before). If there is none,
 * returns false, and at->page is where the table's pages begin.
 */
static bool
seek_record_for_key(const locked_table_cache *v, rc_bytes key, bool before, record_pos *at)
{
	size_t		low = 0;
	size_t		high = v->cache->nused;
	const cache_page *p;
	region_record r;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;
		int			cmp = compare_page_by_cluster_and_table(v, p = page_at_directory_index(v, middle));

		r = decode_record_in_page(p, p->table_len);
		if (cmp < 0 || (cmp == 0 && region_starts_at_or_before_key(&r, key, before)))
			low = middle + 1;
		else
			high = middle;
	}
	*at = (record_pos) {low, v->table.len};
	if (low == 0 || !is_page_of_table(v, low - 1))
		return false;
	p = page_at_directory_index(v, --at->page);
	for (size_t offset = at->offset; offset < p->len; offset += r.size)
	{
		r = decode_record_in_page(p, offset);
		if (!region_starts_at_or_before_key(&r, key, before))
			break;
		at->offset = offset;
	}
	return true;
}

/* Advances to the table's next record.  Returns false if there is none. */
static bool
advance_to_next_record(const locked_table_cache *v, record_pos *at)
{
	at->offset += decode_record_at_position(v, *at).size;
	if (at->offset < page_at_directory_index(v, at->page)->len)
		return true;
	*at = (record_pos) {at->page + 1, v->table.len};
	return is_page_of_table(v, at->page);
}

static void
free_page_at_index(locked_table_cache *v, size_t i)
{
	uint32_t	number = v->directory[i];

	v->cache->nused--;
	memmove(v->directory + i, v->directory + i + 1, (v->cache->nused - i) * sizeof(uint32_t));
	v->directory[v->cache->nused] = number;
}

/* Allocates a free page to the table, and inserts it into the directory at index i. */
static cache_page *
add_page_at_index(locked_table_cache *v, size_t i)
{
	uint32_t	number = v->directory[v->cache->nused];
	cache_page *p = &v->pages[number];

	memmove(v->directory + i + 1, v->directory + i, (v->cache->nused - i) * sizeof(uint32_t));
	v->directory[i] = number;
	v->cache->nused++;
	p->cluster = v->cluster;
	p->len = p->table_len = (uint16_t) v->table.len;
	memcpy(p->data, v->table.data, v->table.len);
	mark_page_recently_used(v, i);
	return p;
}

static void
drop_oldest_page(locked_table_cache *v)
{
	size_t		oldest = 0;

	for (size_t i = 1; i < v->cache->nused; i++)
		if (v->cache->used_at[v->directory[i]] < v->cache->used_at[v->directory[oldest]])
			oldest = i;
	free_page_at_index(v, oldest);
}

static void
record_remove(locked_table_cache *v, record_pos at)
{
	cache_page *p = page_at_directory_index(v, at.page);
	size_t		size = decode_record_at_position(v, at).size;

	p->len = (uint16_t) (p->len - size);
	memmove(p->data + at.offset, p->data + at.offset + size, p->len - at.offset);
	if (p->len == p->table_len)
		free_page_at_index(v, at.page);
}

static bool
page_has_space(const locked_table_cache *v, size_t i, size_t size)
{
	return is_page_of_table(v, i) && page_at_directory_index(v, i)->len + size <= sizeof(v->pages->data);
}

/*
 * Makes space for a record at a position, which may be the end of a page, and returns that space.  Uses at most two
 * free pages.  Records inserted in ascending or descending order fill their pages completely.
 */
static uint8_t *
make_record_space(locked_table_cache *v, record_pos at, size_t size)
{
	cache_page *p;

	if (at.offset > v->table.len && !page_has_space(v, at.page, size) &&
		at.offset < page_at_directory_index(v, at.page)->len)
	{
		cache_page	   *tail = add_page_at_index(v, at.page + 1);

		p = page_at_directory_index(v, at.page);
		memcpy(tail->data + tail->len, p->data + at.offset, p->len - at.offset);
		tail->len = (uint16_t) (tail->len + p->len - at.offset);
		p->len = (uint16_t) at.offset;
	}
	if (at.offset > v->table.len && !page_has_space(v, at.page, size))
		at = (record_pos) {at.page + 1, v->table.len};
	if (page_has_space(v, at.page, size))
		p = page_at_directory_index(v, at.page);
	else
		p = add_page_at_index(v, at.page);
	mark_page_recently_used(v, at.page);
	RC_ASSERT(at.offset <= p->len && p->len + size <= sizeof(p->data));
	memmove(p->data + at.offset + size, p->data + at.offset, p->len - at.offset);
	p->len = (uint16_t) (p->len + size);
	return p->data + at.offset;
}

/* ----- lookups ----- */

static void
copy_record_to_location(const locked_table_cache *v, const region_record *r, rc_shared_location *found)
{
	rc_location *to = &found->location;
	uint8_t    *name = rc_bytes_append(rc_bytes_append(found->bytes, v->table), rc_bytes_cstr(","));
	uint8_t    *end = rc_bytes_append(name, r->name);

	rc_bytes_append(end, r->end);
	to->table = rc_bytes_of(found->bytes, v->table.len);
	to->name = rc_bytes_of(found->bytes, (size_t) (end - found->bytes));
	to->start = rc_bytes_of(name, r->start.len);
	to->end = rc_bytes_of(end, r->end.len);
	*rc_bytes_append((uint8_t *) to->server.host, r->host) = '\0';
	to->server.port = r->head.port;
	to->seqnum = r->head.seqnum;
}

bool
rc_shared_cache_find(rc_client *client, rc_bytes table, rc_bytes key, bool before, rc_shared_location *found)
{
	locked_table_cache	v;
	record_pos	at;
	bool		known = false;

	if (!lock_cache_for_table(client, table, false, &v))
		return false;
	if (seek_record_for_key(&v, key, before, &at))
	{
		region_record r = decode_record_at_position(&v, at);

		known = rc_region_end_reaches(r.end, key, before) && !is_record_server_suspect(&v, &r);
		if (known)
		{
			copy_record_to_location(&v, &r, found);
			mark_page_recently_used(&v, at.page);
		}
	}
	unlock_shared_cache(client);
	return known;
}

bool
rc_shared_cache_gap(rc_client *client, rc_bytes table, rc_bytes key, rc_gap *gap)
{
	locked_table_cache	v;
	record_pos	at;
	region_record r;
	bool		more;

	if (!lock_cache_for_table(client, table, false, &v))
		return false;
	if (seek_record_for_key(&v, key, false, &at))
	{
		rc_bytes	start;

		r = decode_record_at_position(&v, at);
		start = rc_region_end_reaches(r.end, key, false) ? r.start : r.end;
		rc_buf_put(&gap->start, start.data, start.len);
		more = advance_to_next_record(&v, &at);
	}
	else
		more = is_page_of_table(&v, at.page);
	while (more)
	{
		r = decode_record_at_position(&v, at);
		more = rc_gap_extend(gap, r.start, r.end, is_record_server_suspect(&v, &r)) && advance_to_next_record(&v, &at);
	}
	unlock_shared_cache(client);
	return true;
}

/* ----- changes ----- */

/* Returns the name without "<table>,". */
static rc_bytes
region_name_without_table(const rc_location *location)
{
	return rc_bytes_of(location->name.data + location->table.len + 1, location->name.len - location->table.len - 1);
}

static bool
location_fits_shared_cache(const rc_location *location)
{
	return rc_region_name_is_of(location->name, location->table) &&
		rc_bytes_equal(rc_region_name_start(location->name, location->table.len), location->start) &&
		location->name.len + location->end.len + strlen(location->server.host) <= RC_SHARED_LOCATION_BYTES;
}

/*
 * Removes the records that overlap a location, and sets *at to its position.  Returns false if a newer one is cached.
 */
static bool
remove_overlapping_records(locked_table_cache *v, const rc_location *location, record_pos *at)
{
	while (seek_record_for_key(v, location->end, true, at))
	{
		region_record r = decode_record_at_position(v, *at);

		if (!rc_region_end_reaches(r.end, location->start, false))
		{
			at->offset += r.size;
			break;
		}
		if (r.head.seqnum > location->seqnum && rc_bytes_equal(r.name, region_name_without_table(location)) &&
			!is_record_server_suspect(v, &r))
			return false;
		record_remove(v, *at);
	}
	return true;
}

static void
insert_location_record(locked_table_cache *v, const rc_location *location)
{
	const rc_server_name *server = &location->server;
	rc_bytes	name = region_name_without_table(location);
	rc_bytes	host = rc_bytes_cstr(server->host);
	record_head head = {
		.seqnum = location->seqnum,
		.learned_at = v->cache->clock,
		.doubt = suspect_slot_of_server(v, rc_server_hash(server->host, server->port)),
		.port = server->port,
		.name_len = (uint16_t) name.len,
		.start_len = (uint16_t) location->start.len,
		.end_len = (uint16_t) location->end.len,
		.host_len = (uint8_t) host.len
	};
	record_pos	at;
	uint8_t    *dest;

	while (v->cache->nused + 2 > v->cache->npages)
		drop_oldest_page(v);
	if (!remove_overlapping_records(v, location, &at))
		return;
	dest = make_record_space(v, at, sizeof(head) + name.len + location->end.len + host.len);
	dest = rc_bytes_append(dest, rc_bytes_of(&head, sizeof(head)));
	dest = rc_bytes_append(dest, name);
	dest = rc_bytes_append(dest, location->end);
	rc_bytes_append(dest, host);
}

bool
rc_shared_cache_insert(rc_client *client, const rc_location *location)
{
	locked_table_cache	v;

	if (!location_fits_shared_cache(location) || !lock_cache_for_table(client, location->table, true, &v))
		return false;
	insert_location_record(&v, location);
	unlock_shared_cache(client);
	return true;
}

void
rc_shared_cache_evict(rc_client *client, const rc_location *location)
{
	locked_table_cache	v;
	record_pos	at;

	if (!location_fits_shared_cache(location) || !lock_cache_for_table(client, location->table, true, &v))
		return;
	if (seek_record_for_key(&v, location->start, false, &at))
	{
		region_record r = decode_record_at_position(&v, at);

		/* Another client may already have cached a newer location. */
		if (rc_bytes_equal(r.name, region_name_without_table(location)) && r.head.seqnum <= location->seqnum &&
			r.head.port == location->server.port && rc_bytes_equal(r.host, rc_bytes_cstr(location->server.host)))
			record_remove(&v, at);
	}
	unlock_shared_cache(client);
}

void
rc_shared_cache_forget(rc_client *client, rc_bytes table)
{
	locked_table_cache	v;
	record_pos	at;

	if (!lock_cache_for_table(client, table, true, &v))
		return;
	while (seek_record_for_key(&v, rc_bytes_of(NULL, 0), true, &at))
		free_page_at_index(&v, at.page);
	unlock_shared_cache(client);
}

void
rc_shared_cache_doubt(const rc_server *server)
{
	locked_table_cache	v;

	if (!lock_cache_for_table(server->client, rc_bytes_of(NULL, 0), true, &v))
		return;
	v.cache->doubted_at[suspect_slot_of_server(&v, server->hash)] = v.cache->clock;
	unlock_shared_cache(server->client);
}

/* ----- claims ----- */

static uint64_t
hash_cluster_and_table(const locked_table_cache *v)
{
	return rc_bytes_hash(RC_FNV_BASIS ^ v->cluster, v->table);
}

static uint64_t
claim_owner_id_of_client(const rc_client *client)
{
	return (uint64_t) getpid() << 40 ^ (uint64_t) (uintptr_t) client;
}

bool
rc_shared_cache_claim(rc_client *client, rc_bytes table)
{
	int64_t		now = rc_client_now(client);
	locked_table_cache	v;
	prefetch_claim *c;
	bool		granted;

	if (!lock_cache_for_table(client, table, true, &v))
		return true;
	c = &v.cache->claims[hash_cluster_and_table(&v) % PREFETCH_CLAIM_SLOTS];
	granted = c->table != hash_cluster_and_table(&v) || c->until <= now || c->owner == claim_owner_id_of_client(client);
	if (granted)
		*c = (prefetch_claim) {
			hash_cluster_and_table(&v), claim_owner_id_of_client(client), now + PREFETCH_CLAIM_TIMEOUT_MS
		};
	unlock_shared_cache(client);
	return granted;
}

void
rc_shared_cache_release_claim(rc_client *client, rc_bytes table)
{
	locked_table_cache	v;
	prefetch_claim *c;

	if (!lock_cache_for_table(client, table, true, &v))
		return;
	c = &v.cache->claims[hash_cluster_and_table(&v) % PREFETCH_CLAIM_SLOTS];
	if (c->table == hash_cluster_and_table(&v) && c->owner == claim_owner_id_of_client(client))
		c->until = 0;
	unlock_shared_cache(client);
}
