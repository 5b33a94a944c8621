/*
 * cluster_ids.c
 *		Tells which foreign servers lead to the same HBase cluster.
 *
 * A server's address is the text of the options that locate its cluster.  Whenever a session learns where a cluster
 * is, it records the cluster's ID for that address in shared memory.  So comparing two servers needs no RPC.
 *
 * Entries are never removed, and only their IDs change, so the locks of a row keep their names until a restart.
 */
#include "session.h"

#include "commands/defrem.h"
#include "common/hashfn.h"
#include "storage/ipc.h"
#include "storage/spin.h"

/* Addresses beyond this number have no known ID in other sessions, and share row locks only by their text. */
#define MAX_ADDRESSES	1024

static struct KnownClusters
{
	slock_t		mutex;
	int			n;
	HtableCluster entries[MAX_ADDRESSES];
}		   *known = NULL;

static void
init_known_clusters(void *memory)
{
	SpinLockInit(&((struct KnownClusters *) memory)->mutex);
	((struct KnownClusters *) memory)->n = 0;
}

/* Connections are closed after the segment is detached, and may then still report a silent server. */
static void
forget_segment_at_exit(int code, Datum arg)
{
	known = NULL;
}

bool
htable_cluster_ids_attach(void)
{
	if (known == NULL &&
		(known = compat_shared_segment("htable_fdw_addresses", sizeof(*known), init_known_clusters)) != NULL)
		on_shmem_exit(forget_segment_at_exit, (Datum) 0);
	return known != NULL;
}

static uint64
hash_text(const char *text, uint64 seed)
{
	return hash_bytes_extended((const unsigned char *) text, (int) strlen(text), seed);
}

static const char *
server_option(const ForeignServer *server, const char *name, const char *otherwise)
{
	DefElem    *option = server != NULL ? htable_option_given(server->options, name) : NULL;

	return option != NULL ? defGetString(option) : otherwise;
}

/* The first address of a cluster names its locks for all later ones. */
static HtableCluster *
add_entry(const HtableCluster *cluster, uint64 id)
{
	HtableCluster *added = &known->entries[known->n];

	*added = *cluster;
	for (const HtableCluster *each = known->entries; each < added; each++)
	{
		if (each->id == id)
			added->lock_seed = each->lock_seed;
	}
	known->n++;
	return added;
}

void
htable_cluster_update(HtableCluster *cluster, const char *id)
{
	uint64		hash = id[0] != '\0' ? hash_text(id, 0) : 0;
	HtableCluster *entry = NULL;

	if (hash != 0)
		cluster->id = hash;
	if (known == NULL || cluster->address == 0)
		return;
	SpinLockAcquire(&known->mutex);
	for (int i = 0; i < known->n && entry == NULL; i++)
	{
		if (known->entries[i].address == cluster->address)
			entry = &known->entries[i];
	}
	if (entry == NULL && cluster->id != 0 && known->n < MAX_ADDRESSES)
		entry = add_entry(cluster, cluster->id);
	if (entry != NULL && hash != 0)
		entry->id = hash;
	if (entry != NULL)
		*cluster = *entry;
	SpinLockRelease(&known->mutex);
}

HtableCluster
htable_cluster_of_server(Oid serverid)
{
	const ForeignServer *server = GetForeignServerExtended(serverid, FSV_MISSING_OK);
	const char *bootstrap = server_option(server, "bootstrap", "");
	uint64		quorum = hash_text(server_option(server, "quorum", bootstrap), 0);
	uint64		address = hash_text(server_option(server, "znode_parent", "/hbase"), hash_text(bootstrap, quorum));
	HtableCluster cluster = {hash_text(server_option(server, "hosts", ""), address)};

	cluster.lock_seed = cluster.address;
	if (server != NULL)
		(void) htable_cluster_ids_attach();
	htable_cluster_update(&cluster, "");
	return cluster;
}

HtableClusterMatch
htable_compare_cluster(const HtableCluster *cluster, Oid serverid)
{
	HtableCluster other = htable_cluster_of_server(serverid);

	if (cluster->address == other.address)
		return HTABLE_SAME_ADDRESS;
	if (cluster->id != 0 && other.id != 0 && cluster->id != other.id)
		return HTABLE_OTHER_CLUSTER;
	return HTABLE_MAYBE_SAME;
}

HtableClusterMatch
htable_compare_servers(Oid one, Oid other)
{
	HtableCluster cluster = htable_cluster_of_server(one);

	return htable_compare_cluster(&cluster, other);
}
