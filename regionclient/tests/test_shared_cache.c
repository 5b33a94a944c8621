/*
 * test_shared_cache.c
 *		Clients find in the shared cache what others have learned, and nothing else.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "regionclient/cluster/regions.h"
#include "regionclient/cluster/shared_cache.h"
#include "tap.h"

#define NUM_TEST_KEYS	600

typedef struct client_with_shared_cache
{
	rc_host		host;
	rc_client  *client;
	uint64_t	cluster;
} client_with_shared_cache;

static void *memory;
static int64_t clock_now = 1;

static void *
cache_lock(void *ctx, bool exclusive, uint64_t *cluster)
{
	(void) exclusive;
	*cluster = ((client_with_shared_cache *) ctx)->cluster;
	return memory;
}

static void
cache_unlock(void *ctx)
{
	(void) ctx;
}

static int64_t
fake_clock_now(void *ctx)
{
	(void) ctx;
	return clock_now;
}

static void
init_shared_cache(size_t size)
{
	free(memory);
	memory = malloc(size);
	rc_shared_cache_init(memory, size);
}

static rc_client *
open_client_of_cluster(client_with_shared_cache *m, uint64_t cluster)
{
	rc_config	config = {.bootstrap = "127.0.0.1",.user = "tester",.quorum_program = ""};
	rc_error	err;

	m->cluster = cluster;
	m->host = rc_host_standalone;
	m->host.ctx = m;
	m->host.now = fake_clock_now;
	m->host.cache_lock = cache_lock;
	m->host.cache_unlock = cache_unlock;
	rc_client_open(&m->host, &config, &m->client, &err);
	return m->client;
}

/*
 * Returns the key with this number.  Keys differ in length, so that pages split at many positions.  The first and
 * the last key are empty.
 */
static rc_bytes
nth_test_key(int number, char *text)
{
	if (number == 0 || number == NUM_TEST_KEYS)
		return rc_bytes_of(NULL, 0);
	snprintf(text, 700, "%06d%0*d", number, number % 37 == 0 ? 600 : number % 29, 0);
	return rc_bytes_cstr(text);
}

typedef struct location_with_buffers
{
	rc_location location;
	char		start[700];
	char		end[700];
	char		name[800];
} location_with_buffers;

static const rc_location *
make_test_location(location_with_buffers *m, const char *table, int from, int to, uint16_t port, uint64_t seqnum)
{
	m->start[0] = '\0';
	m->location = (rc_location) {
		.table = rc_bytes_cstr(table),.start = nth_test_key(from, m->start),.end = nth_test_key(to, m->end),
		.server = {"host", port},.seqnum = seqnum
	};
	snprintf(m->name, sizeof(m->name), "%s,%s,%d.", table, m->start, to);
	m->location.name = rc_bytes_cstr(m->name);
	return &m->location;
}

static void
cache_test_region(rc_client *client, const char *table, int from, int to, uint16_t port, uint64_t seqnum)
{
	location_with_buffers m;

	rc_shared_cache_insert(client, make_test_location(&m, table, from, to, port, seqnum));
}

/* Returns the port of the region that holds the key, or 0. */
static int
cached_port_for_key(rc_client *client, const char *table, int number)
{
	rc_shared_location found;
	char		text[700];

	return rc_shared_cache_find(client, rc_bytes_cstr(table), nth_test_key(number, text), false, &found) ?
		found.location.server.port : 0;
}

/* ----- against a model ----- */

typedef struct model_region
{
	int			from;
	int			to;
	uint16_t	port;			/* the region server's port; 0 if no region is known */
} model_region;

static const char *const tables[] = {"t", "t2", "ns:t"};
static model_region model[3][NUM_TEST_KEYS];

static void
remove_region_from_model(model_region *regions, int at)
{
	model_region gone = regions[at];

	for (int i = gone.from; gone.port != 0 && i < gone.to; i++)
		regions[i].port = 0;
}

static void
change_cache_at_random(rc_client *client)
{
	int			table = rand() % 3;
	model_region *regions = model[table];
	int			from = rand() % NUM_TEST_KEYS;
	int			to = from + 1 + (rand() % 20 == 0 ? rand() % 100 : rand() % 2);
	model_region new = {from, to < NUM_TEST_KEYS ? to : NUM_TEST_KEYS, (uint16_t) (1 + rand() % 100)};
	location_with_buffers m;

	if (rand() % 5 == 0 && regions[from].port != 0)
	{
		rc_shared_cache_evict(client,
							  make_test_location(&m, tables[table], regions[from].from, regions[from].to,
												 regions[from].port, 1));
		remove_region_from_model(regions, from);
		return;
	}
	cache_test_region(client, tables[table], new.from, new.to, new.port, 1);
	for (int i = new.from; i < new.to; i++)
		remove_region_from_model(regions, i);
	for (int i = new.from; i < new.to; i++)
		regions[i] = new;
}

/*
 * Returns whether the cache agrees with the model.  With may_lack, for a cache that is too small, regions may be
 * missing.
 */
static bool
cache_agrees_with_model(rc_client *client, int table, int number, bool before, bool may_lack)
{
	const model_region *wanted = &model[table][number];
	rc_shared_location found;
	char		text[700];
	location_with_buffers m;

	if (!rc_shared_cache_find(client, rc_bytes_cstr(tables[table]), nth_test_key(number + before, text),
							  before, &found))
		return may_lack || wanted->port == 0;
	make_test_location(&m, tables[table], wanted->from, wanted->to, wanted->port, 1);
	return found.location.server.port == wanted->port && rc_bytes_equal(found.location.name, m.location.name) &&
		rc_bytes_equal(found.location.start, m.location.start) && rc_bytes_equal(found.location.end, m.location.end) &&
		strcmp(found.location.server.host, "host") == 0;
}

static void
test_random_changes(size_t size, bool may_lack, const char *name)
{
	client_with_shared_cache		m;
	rc_client  *client = open_client_of_cluster(&m, 1);
	bool		good = true;

	init_shared_cache(size);
	memset(model, 0, sizeof(model));
	srand(1);
	for (int round = 0; round < 20; round++)
	{
		for (int i = 0; i < 500; i++)
			change_cache_at_random(client);
		for (int i = 0; i < 3 * NUM_TEST_KEYS; i++)
			good = good && cache_agrees_with_model(client, i / NUM_TEST_KEYS, i % NUM_TEST_KEYS, false, may_lack) &&
				cache_agrees_with_model(client, i / NUM_TEST_KEYS, i % NUM_TEST_KEYS, true, may_lack);
	}
	ok(good, "%s", name);
	rc_client_close(client);
}

/* ----- single rules ----- */

static void
test_full_cache(bool descending)
{
	client_with_shared_cache		m;
	rc_client  *client = open_client_of_cluster(&m, 1);
	int			known = 0;

	init_shared_cache(2 * RC_SHARED_CACHE_MIN_SIZE);
	cache_test_region(client, "used", 0, NUM_TEST_KEYS, 1, 1);
	cache_test_region(client, "unused", 0, NUM_TEST_KEYS, 1, 1);
	for (int i = 0; i < 2 * NUM_TEST_KEYS; i++)
	{
		int			from = descending ? NUM_TEST_KEYS - 1 - i % NUM_TEST_KEYS : i % NUM_TEST_KEYS;

		cache_test_region(client, i < NUM_TEST_KEYS ? "first" : "second", from, from + 1, 1, 1);
		cached_port_for_key(client, "used", 1);
	}
	for (int i = 0; i < NUM_TEST_KEYS; i++)
		known += cached_port_for_key(client, "second", i);
	ok(cached_port_for_key(client, "used", 1) == 1 && cached_port_for_key(client, "unused", 1) == 0,
	   "a full cache drops what was used longest ago");
	ok(known > NUM_TEST_KEYS * 3 / 4, "regions in %s order fill their pages (%d)",
	   descending ? "descending" : "ascending", known);
	rc_client_close(client);
}

static void
test_sharing_between_clients(void)
{
	client_with_shared_cache		members[3];
	rc_client  *one = open_client_of_cluster(&members[0], 1);
	rc_client  *other = open_client_of_cluster(&members[1], 1);
	rc_client  *stranger = open_client_of_cluster(&members[2], 2);
	rc_bytes	t = rc_bytes_cstr("t");
	rc_region  *region;
	location_with_buffers m;

	init_shared_cache(RC_SHARED_CACHE_MIN_SIZE);
	rc_region_unref(rc_regions_learn(one->regions, make_test_location(&m, "t", 1, 2, 7, 5), true));
	region = rc_regions_at(other->regions, t, m.location.start);
	ok(region != NULL && region->server->name.port == 7 && region->seqnum == 5,
	   "a client finds what another has learned");
	ok(cached_port_for_key(stranger, "t", 1) == 0, "one of another cluster does not");
	cache_test_region(one, "t", 1, 2, 8, 4);
	ok(cached_port_for_key(other, "t", 1) == 7, "the greater seqnum wins");
	rc_shared_cache_evict(one, make_test_location(&m, "t", 1, 2, 8, 5));
	ok(cached_port_for_key(other, "t", 1) == 7, "a failure at another server does not evict a location");

	cache_test_region(one, "t", 2, 3, 7, 5);
	cache_test_region(one, "t", 3, 4, 9, 5);
	RC_ASSERT(region != NULL);
	rc_server_doubt(region->server);
	ok(cached_port_for_key(one, "t", 1) == 0 && cached_port_for_key(one, "t", 2) == 0 &&
	   cached_port_for_key(one, "t", 3) == 9,
	   "a doubt hides the regions of one server");
	cache_test_region(one, "t", 2, 3, 7, 5);
	ok(cached_port_for_key(other, "t", 1) == 0 && cached_port_for_key(other, "t", 2) == 7,
	   "... until each is confirmed");
	cache_test_region(one, "u", 3, 4, 9, 5);
	rc_client_forget_table(one, t);
	ok(cached_port_for_key(other, "t", 3) == 0 && cached_port_for_key(other, "u", 3) == 9,
	   "a table is forgotten for all, and no other");

	ok(rc_shared_cache_claim(one, t) && !rc_shared_cache_claim(other, t) && rc_shared_cache_claim(stranger, t),
	   "one client of a cluster has the claim of a table");
	rc_shared_cache_release_claim(other, t);
	ok(!rc_shared_cache_claim(other, t), "another cannot release it");
	clock_now += 1000;
	ok(rc_shared_cache_claim(other, t), "it ends by itself");
	for (int i = 0; i < 3; i++)
		rc_client_close(members[i].client);
}

int
main(void)
{
	test_random_changes(1024 * 1024, false,
						"the cache holds exactly the regions that were inserted and not replaced or evicted");
	test_random_changes(RC_SHARED_CACHE_MIN_SIZE, true, "one that is too small holds no others");
	test_full_cache(false);
	test_full_cache(true);
	test_sharing_between_clients();
	free(memory);
	return tap_done();
}
