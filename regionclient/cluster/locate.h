/*
 * locate.h
 *		Finding regions: the cache, then hbase:meta.
 */
#ifndef RC_LOCATE_H
#define RC_LOCATE_H

#include "prefetch.h"
#include "regions.h"

typedef enum rc_locate_mode
{
	RC_LOCATE_AT,				/* find the region that contains the key */
	RC_LOCATE_BEFORE,			/* find the region just before the key; an empty key means the last region */
	RC_LOCATE_RUN				/* like RC_LOCATE_AT for a region's start key; also caches the following regions */
} rc_locate_mode;

typedef enum rc_locate_phase
{
	RC_LOCATE_BEGIN,
	RC_LOCATE_META,				/* the registry is being asked for the server of hbase:meta */
	RC_LOCATE_PREFETCH,			/* Many regions are being read into the cache. */
	RC_LOCATE_REGION,			/* a scan of hbase:meta is in flight */
	RC_LOCATE_STATE				/* a Get of table:state is in flight */
} rc_locate_phase;

/* Read-ahead hint: which other regions the caller of a lookup will need, so that they are fetched together. */
typedef struct rc_locate_ahead
{
	bool		wanted;			/* Many keys will follow, in the direction of the lookup. */
	bool		all;			/* Every region will be needed. */
	rc_bytes	until;			/* greatest key needed (not copied); empty means the table's end */
} rc_locate_ahead;

/* Minimum number of keys or ranges for read-ahead; fewer are looked up individually. */
#define RC_LOCATE_MANY	8

/*
 * State of one region lookup.  It is idle between uses (all zero after rc_locate_init).  An interrupted lookup
 * continues when it is stepped again with the same key.
 */
typedef struct rc_locate
{
	rc_client  *client;

	/* Options that the caller may set. rc_locate_reset keeps them. */
	rc_locate_ahead ahead;
	bool		lenient;		/* return a region that is not open without a server, instead of waiting */
	bool		refresh;		/* The cache is not used until hbase:meta has answered once. */

	rc_locate_phase phase;
	unsigned	registry_run;
	rc_server_name server;		/* server that hosts hbase:meta */
	bool		check_state;	/* ask for the table's state before anything else */
	bool		state_known;	/* this lookup has found the table enabled */
	rc_buf		from;			/* row of hbase:meta after which the scan continues, or empty */
	int			prefetches;		/* number of prefetches started for this key */
	int64_t		deferred_at;	/* start of the wait for other clients' prefetches; 0 if not waiting */
	/*
	 * Time from which a cached location on an unresponsive server is used after all, unless hbase:meta has answered
	 * meanwhile (see meta_answers).
	 */
	int64_t		falls_back_at;
	uint64_t	meta_answers;
	rc_prefetch *prefetch;
	bool		owns_prefetch;	/* `prefetch` was started for this key */
	rc_metascan *scan;
	rc_call    *call;			/* Get of the table's state */
} rc_locate;

extern void rc_locate_init(rc_locate *locate, rc_client *client);

/* Abandons the lookup's RPCs and frees its memory.  The struct may be reused. */
extern void rc_locate_reset(rc_locate *locate);

/*
 * Advances a region lookup.  On RC_OK, *region has a reference that the caller owns.  Otherwise returns RC_AGAIN, or
 * a final error such as RC_TABLE_MISSING or RC_TABLE_DISABLED.  Transient failures are retried under `retry`.
 */
extern rc_status rc_locate_step(rc_locate *locate, rc_bytes table, rc_bytes key,
								rc_locate_mode mode, rc_retry *retry,
								rc_region **region, rc_error *err);

/*
 * Updates the location cache after a call to the region has failed with `why`.  A failure caused only by the retry's
 * own deadline is ignored.
 */
extern void rc_locate_learn(const rc_region *region, const rc_error *why, rc_retry *retry);

/* Likewise after a call to this server of hbase:meta. */
extern void rc_locate_learn_of_meta(const rc_server_name *server, const rc_error *why, rc_retry *retry);

#endif							/* RC_LOCATE_H */
