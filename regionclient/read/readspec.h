/*
 * readspec.h
 *		A private copy of an rc_read, with prebuilt parts of its protobuf requests.
 */
#ifndef RC_READSPEC_H
#define RC_READSPEC_H

#include "regionclient/cluster/locate.h"
#include "regionclient/wire/tablename.h"
#include "regionclient/wire/wire.pb-c.h"

#define RC_MAX_READ_ATTRIBUTES	8

struct rc_memory;

typedef struct rc_readspec
{
	rc_client  *client;
	rc_bytes	table;			/* as in hbase:meta: without "default:" */
	bool		meta;			/* the table is hbase:meta, whose rows have an order of their own */
	rc_range   *ranges;			/* non-empty ranges, with keys truncated to the legal length */
	size_t		nranges;
	bool		(*more_ranges) (void *ctx, rc_range *range);	/* optional callback that supplies further ranges */
	void	   *more_ctx;
	bool		reversed;
	uint64_t	limit;			/* maximum total rows; 0 means no limit */
	bool		whole;			/* this and the next four fields are as in rc_read */
	bool		dense;
	bool		any_order;
	size_t		scan_window;
	int			scan_concurrency;
	size_t		scan_width;		/* this and the next two fields are as in rc_read */
	bool		small_rows;
	bool		skips_silent;
	rc_locate_ahead ahead;		/* region read-ahead hint; enabled if the read has many ranges */
	size_t		fetch_bytes;	/* target size of one scan response */
	uint32_t	first_rows;		/* rows that may suffice, so responses start small; 0 for the default */
	bool		one_by_one;		/* request no response until the previous one's rows are consumed */
	int			salt_buckets;	/* this and the next field are as in rc_read */
	bool		as_listed;
	bool		filtered;
	bool		filter_ranges;	/* lists of ranges may be put into a filter */
	float	   *key_distances;	/* one for each of `ranges`, or NULL */
	rc_expected_rows expected;
	bool		omits_metrics;	/* the returned rows count as the examined ones */
	bool		jumps;			/* the filter skips far ahead, so the server should not read ahead */
	bool		(*accept) (void *ctx, const rc_row *row);	/* optional client-side row filter */
	void	   *accept_ctx;
	int64_t		(*charge) (uint64_t rows);	/* as in rc_read; budget.c sets this and the next two fields */
	bool		reopens;		/* a scanner is replaced when the server cuts its response short */
	uint32_t	sampled_rows;	/* if the filter passes samples, the maximum rows of a response; otherwise 0 */

	/* Prebuilt fields of Scan and Get requests. */
	Htable__Wire__Column **columns;
	size_t		ncolumns;
	Htable__Wire__Filter *filter;	/* NULL if there is no filter */
	Htable__Wire__TimeRange time_range;
	bool		has_time_range;
	uint32_t	max_versions;
	uint32_t	store_limit;
	bool		cache_blocks;
	int			patience;
	bool		is_raw;			/* delete markers are wanted */
	bool		gets_counts;	/* A coprocessor returns cells of its own. */
	Htable__Wire__NameBytesPair flags[RC_MAX_READ_ATTRIBUTES];	/* storage for the request attributes */
	Htable__Wire__NameBytesPair *attributes[RC_MAX_READ_ATTRIBUTES];
	size_t		nattributes;

	struct rc_memory *memory;	/* owns the memory of the fields above */
	struct rc_selection *selection; /* set for a read of a snapshot; NULL for a read from servers */
} rc_readspec;

extern rc_status rc_readspec_init(rc_readspec *spec, rc_client *client,
								  const rc_read *read, rc_error *err);
extern void rc_readspec_free(rc_readspec *spec);

/* Returns the read-ahead hint for a scan's next region lookup.  `goes_on` means that the scan has finished a region. */
extern rc_locate_ahead rc_readspec_ahead(const rc_readspec *spec, const rc_range *range, bool goes_on);

/* Does the read ask for cells of this family? */
extern bool rc_readspec_wants(const rc_readspec *spec, rc_bytes family);

/* Applies the caller's `accept` callback to a row that has passed the filter. */
static inline bool
rc_readspec_accepts(const rc_readspec *spec, const rc_row *row)
{
	return spec->accept == NULL || spec->accept(spec->accept_ctx, row);
}

/*
 * Returns true if the client must discard rows outside the range.  The server cannot, because the range is bytewise
 * and the table's keys sort differently.
 */
extern bool rc_readspec_picks(const rc_readspec *spec, const rc_range *range);

extern bool rc_range_holds(const rc_range *range, rc_bytes key);

/*
 * Truncates the range's keys to the legal length, without copying them.  Returns false if the range can contain no
 * row.
 */
extern bool rc_range_prepare(rc_range *range);

/* Are the ranges sorted and disjoint?  For assertions. */
extern bool rc_ranges_ascend(const rc_range *ranges, size_t n);

/* Returns whether the range is a single key.  The empty key does not count, since HBase has no such row. */
extern bool rc_range_is_point(const rc_range *range);

#endif							/* RC_READSPEC_H */
