/*
 * phoenix_index.h
 *		The attributes by which a mutation makes Apache Phoenix's coprocessor update global indexes.  Public.
 *
 * The region server trusts them: it writes entries of this layout into whichever tables they name.
 */
#ifndef REGIONCLIENT_PHOENIX_INDEX_H
#define REGIONCLIENT_PHOENIX_INDEX_H

#include "encode_phoenix.h"

/* A row key of a table or index has at most so many parts here, with its salt. */
#define RC_PHOENIX_MOST_PARTS	64

/* A column of the indexed table.  It is no array, and has no default. */
typedef struct rc_phoenix_column
{
	rc_phoenix_type type;
	int			length;			/* Or -1. */
	int			scale;			/* Or -1. */
	bool		nullable;
	bool		descending;		/* In the row key that it is listed for. */
	int			key_part;		/* Its place in the table's key from 1, with the tenant; 0 for a cell. */
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	index_family;	/* The cell of a covered column in the index. */
	rc_bytes	index_qualifier;
} rc_phoenix_column;

/* A table or an index, with one cell for each column. */
typedef struct rc_phoenix_layout
{
	rc_bytes	name;			/* As Phoenix calls it. */
	rc_bytes	hbase_name;
	rc_bytes	marker_family;
	int			salt_buckets;
	int			qualifier_bytes;	/* ENCODING_SCHEME */
	int			nfamilies;
	bool		separates_by_order; /* ROW_KEY_ORDER_OPTIMIZABLE */
	bool		multi_tenant;
	bool		wal_disabled;
	bool		uncovered;
	const rc_phoenix_column *key;	/* With the tenant, but without the salt. */
	size_t		nkey;
	const rc_phoenix_column *covered;
	size_t		ncovered;
} rc_phoenix_layout;

/* Makes Phoenix's description of these indexes in the host's memory.  Returns false if there is none. */
extern bool rc_phoenix_index_metadata(const rc_host *host, const rc_phoenix_layout *table, const rc_phoenix_layout *indexes,
									  size_t nindexes, rc_bytes *made);

/* Likewise makes the attributes for rc_write_gate, which contain it. */
extern bool rc_phoenix_index_attributes(const rc_host *host, const rc_phoenix_layout *table, const rc_phoenix_layout *indexes,
										size_t nindexes, rc_bytes *attributes);

#endif							/* REGIONCLIENT_PHOENIX_INDEX_H */
