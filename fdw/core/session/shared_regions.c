/*
 * shared_regions.c
 *		The shared memory in which sessions keep the locations of regions, and its lock.
 *
 * regionclient manages the contents (cluster/shared_cache.c).  Locations belong to the key under which
 * the cluster's location is shared, so only sessions that ask the same servers share them.
 *
 * They are shared among all roles.  HBase lets every user read hbase:meta, and a location only decides
 * where a call goes, which the server then checks under the role's own login.  No function or view shows
 * what is kept here.
 */
#include "shared.h"

#include "storage/ipc.h"
#include "storage/lwlock.h"

/* Size of the shared cache, enough for about 140 000 regions with keys of 12 bytes. */
#define REGION_CACHE_BYTES		((Size) 16 * 1024 * 1024)

#define LWLOCK_TRANCHE_NAME		"htable_fdw regions"
#define CACHE_OFFSET_IN_SEGMENT	MAXALIGN(sizeof(LWLock))

static LWLock *lock = NULL;		/* Start of the segment, followed by the cache; NULL unless attached. */

static void
init_region_cache_segment(void *memory)
{
	compat_lwlock_init(memory, LWLOCK_TRANCHE_NAME);
	rc_shared_cache_init((char *) memory + CACHE_OFFSET_IN_SEGMENT, REGION_CACHE_BYTES - CACHE_OFFSET_IN_SEGMENT);
}

/*
 * Exit callback.  Runs after the abort of a terminated session, whose calls may still mark a server as suspect in the
 * cache.
 */
static void
detach_region_cache_at_exit(int code, Datum arg)
{
	lock = NULL;
}

uint64
htable_shared_regions_attach(const char *cluster_key)
{
	if (cluster_key == NULL)
		return 0;
	if (lock == NULL)
	{
		lock = compat_shared_segment("htable_fdw_regions", REGION_CACHE_BYTES, init_region_cache_segment);
		if (lock == NULL)
			return 0;
		compat_lwlock_attach(lock, LWLOCK_TRANCHE_NAME);
		on_shmem_exit(detach_region_cache_at_exit, (Datum) 0);
	}
	return htable_shared_cluster_number(cluster_key);
}

void *
htable_shared_regions_lock(bool exclusive)
{
	if (lock == NULL || !htable_enable_shared_cache)
		return NULL;
	LWLockAcquire(lock, exclusive ? LW_EXCLUSIVE : LW_SHARED);
	return (char *) lock + CACHE_OFFSET_IN_SEGMENT;
}

void
htable_shared_regions_unlock(void *ctx)
{
	LWLockRelease(lock);
}
