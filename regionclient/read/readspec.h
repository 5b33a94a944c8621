/*
 * readspec.h
 *		A private copy of an rc_read, with the parts that requests are made of.
 */
#ifndef RC_READSPEC_H
#define RC_READSPEC_H

#include "regionclient/cluster/locate.h"
#include "regionclient/wire/tablename.h"
#include "regionclient/wire/wire.pb-c.h"

struct rc_memory;

typedef struct rc_readspec
{
	rc_client  *client;
	rc_bytes	table;			/* as in hbase:meta: without "default:" */
	bool		meta;			/* the table is hbase:meta, whose rows have an order of their own */
	rc_range   *ranges;			/* no empty ones, keys of legal length */
	size_t		nranges;
	bool		(*more_ranges) (void *ctx, rc_range *range);	/* see rc_read */
	void	   *more_ctx;
	bool		reversed;
	uint64_t	limit;			/* rows in all, 0 = no limit */
	bool		whole;			/* see rc_read, as for the next four */
	bool		dense;
	bool		any_order;
	size_t		scan_window;
	int			scan_concurrency;
	size_t		scan_width;		/* see rc_read, as for the next two */
	bool		small_rows;
	bool		skips_silent;
	rc_locate_ahead ahead;		/* It is wanted if the read has many ranges. */
	size_t		fetch_bytes;	/* wanted in one answer of a scan */
	uint32_t	first_rows;		/* that may be enough: small answers come first; 0: as ever */
	bool		one_by_one;		/* no answer is asked for before the rows of the last are out */
	int			salt_buckets;	/* see rc_read, as for the next */
	bool		as_listed;
	bool		filtered;
	bool		filter_ranges;	/* lists of ranges may be put into a filter */
	bool		jumps;			/* the filter jumps far: what lies between is not to be read ahead */
	bool		(*accept) (void *ctx, const rc_row *row);	/* see rc_read */
	void	   *accept_ctx;

	/* ready for Scan and Get */
	Htable__Wire__Column **columns;
	size_t		ncolumns;
	Htable__Wire__Filter *filter;	/* NULL: none */
	Htable__Wire__TimeRange time_range;
	bool		has_time_range;
	uint32_t	max_versions;
	uint32_t	store_limit;
	bool		cache_blocks;
	int			patience;
	bool		is_raw;			/* delete markers are wanted */
	bool		gets_counts;	/* A coprocessor returns cells of its own. */
	Htable__Wire__NameBytesPair flags[8];	/* attributes that are set */
	Htable__Wire__NameBytesPair *attributes[8];
	size_t		nattributes;

	struct rc_memory *memory;	/* all of the above */
	struct rc_selection *selection; /* of a snapshot; NULL: servers are asked */
} rc_readspec;

extern rc_status rc_readspec_init(rc_readspec *spec, rc_client *client,
								  const rc_read *read, rc_error *err);
extern void rc_readspec_free(rc_readspec *spec);

/* Returns which regions a scan will want after its next one.  `goes_on` means that it has left a region. */
extern rc_locate_ahead rc_readspec_ahead(const rc_readspec *spec, const rc_range *range, bool goes_on);

/* Does the read ask for cells of this family? */
extern bool rc_readspec_wants(const rc_readspec *spec, rc_bytes family);

/* Is the row wanted that the filter let pass? */
static inline bool
rc_readspec_accepts(const rc_readspec *spec, const rc_row *row)
{
	return spec->accept == NULL || spec->accept(spec->accept_ctx, row);
}

/*
 * Must who reads the range leave out rows that are not in it?  A server cannot:
 * the range is one of bytes, and the table's keys have another order.
 */
extern bool rc_readspec_picks(const rc_readspec *spec, const rc_range *range);

extern bool rc_range_holds(const rc_range *range, rc_bytes key);

/*
 * Cuts the keys of a range to legal length; false: no row lies in it.  The
 * views stay the caller's.
 */
extern bool rc_range_prepare(rc_range *range);

/* Are the ranges sorted and disjoint?  For assertions. */
extern bool rc_ranges_ascend(const rc_range *ranges, size_t n);

/* A range of one key; an empty key is none (HBase has no such row). */
extern bool rc_range_is_point(const rc_range *range);

#endif							/* RC_READSPEC_H */
