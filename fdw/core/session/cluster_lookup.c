/*
 * cluster_lookup.c
 *		Locates a table or a connection's cluster, without reading rows.
 */
#include "session.h"

#include "miscadmin.h"

bool
htable_locate_table(HtableConnection *connection, const char *table_name, void (*poll) (void), rc_error *err)
{
	rc_regionwalk *walk;
	const rc_bytes *start;
	volatile rc_status status;

	htable_session_set_deadline(connection);
	if (rc_regionwalk_open(htable_session_client(connection), htable_text_bytes(table_name), &walk, err) != RC_OK)
		return false;
	PG_TRY();
	{
		int64		patience = 0;

		while ((status = rc_regionwalk_next(walk, &start, err)) == RC_INTERRUPTED)
		{
			htable_host_check_interrupts(&patience);
			if (poll != NULL)
				poll();
		}
	}
	PG_FINALLY();
	{
		rc_regionwalk_close(walk);
		htable_session_set_deadline(connection);
	}
	PG_END_TRY();
	return status == RC_OK;
}

HtableRegionPlace
htable_locate_region(HtableConnection *connection, const char *table_name, rc_bytes key, bool prefetches)
{
	HtableRegionPlace *place = palloc_object(HtableRegionPlace);
	rc_regionwalk *walk;
	const rc_bytes *start;
	rc_error	err;

	htable_session_set_deadline(connection);
	if (rc_regionwalk_open(htable_session_client(connection), htable_text_bytes(table_name), &walk, &err) != RC_OK)
		htable_raise(connection, table_name, &err);
	PG_TRY();
	{
		if (rc_regionwalk_seek(walk, key, prefetches ? (rc_bytes) {0} : key, &err) != RC_OK)
			htable_raise(connection, table_name, &err);
		if (prefetches)
			rc_regionwalk_expect_seeks(walk);
		if (htable_host_next_region(walk, &start, &err) != RC_OK)
			htable_raise(connection, table_name, &err);
		place->start = htable_bytes_copy(*start);
		place->end = htable_bytes_copy(rc_regionwalk_end(walk));
		place->server = rc_regionwalk_server(walk);
	}
	PG_FINALLY();
	{
		rc_regionwalk_close(walk);
	}
	PG_END_TRY();
	return *place;
}

/* Locating hbase:meta takes only the answer that any other operation needs first. */
const HtableCluster *
htable_try_identify_cluster(HtableConnection *connection, void (*poll) (void), rc_error *err)
{
	HtableCluster *cluster = htable_host_cluster(htable_session_host(connection));

	htable_cluster_update(cluster, "");
	if (cluster->id == 0 && !htable_locate_table(connection, "hbase:meta", poll, err))
		return NULL;
	return cluster;
}

const HtableCluster *
htable_cluster_of(HtableConnection *connection, const char *table_name)
{
	HtableCluster *cluster = htable_host_cluster(htable_session_host(connection));
	rc_error	err;

	if (likely(cluster->was_located))
		return cluster;
	if (!htable_cluster_ids_attach())
		htable_report_no_shared_memory(ERROR, "row locks");
	if (htable_try_identify_cluster(connection, NULL, &err) == NULL)
		htable_raise(connection, table_name, &err);
	cluster->was_located = true;
	return cluster;
}

uint64
htable_find_cluster_id(Oid serverid)
{
	uint64		id = htable_cluster_of_server(serverid).id;
	HtableConnection *connection;
	const HtableCluster *cluster;
	rc_error	ignored;

	if (id != 0 || GetForeignServerExtended(serverid, FSV_MISSING_OK) == NULL ||
		!htable_session_can_connect(serverid, GetUserId()))
		return id;
	htable_session_own(connection = htable_session_acquire_before_update(serverid, GetUserId()));
	cluster = htable_try_identify_cluster(connection, NULL, &ignored);
	if (cluster != NULL)
		id = cluster->id;
	htable_session_release_owned(connection);
	return id;
}
