/*
 * phoenix_index.h
 *		The attributes by which a mutation makes Apache Phoenix's coprocessor update global indexes.  Public.
 *
 * The region server trusts them: it writes entries of this layout into whichever tables they name.
 */
#ifndef REGIONCLIENT_PHOENIX_INDEX_H
#define REGIONCLIENT_PHOENIX_INDEX_H

#include "encode_phoenix.h"

/* Maximum number of parts in the row key of a table or index, including the salt. */
#define RC_PHOENIX_MAX_KEY_PARTS	64

/* A column of the indexed table.  Arrays and columns with a default are not supported. */
typedef struct rc_phoenix_column
{
	rc_phoenix_type type;
	int			length;			/* declared length, or -1 */
	int			scale;			/* declared scale, or -1 */
	bool		nullable;
	bool		descending;		/* DESC in the row key whose `key` array lists this column */
	int			key_part;		/* position in the table's key from 1, counting the tenant; 0 if not in the key */
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	index_family;	/* family and qualifier of a covered column in the index */
	rc_bytes	index_qualifier;
} rc_phoenix_column;

/* The layout of a table or index that stores each column in its own cell. */
typedef struct rc_phoenix_layout
{
	rc_bytes	name;			/* the name in Phoenix */
	rc_bytes	hbase_name;
	rc_bytes	marker_family;
	int			salt_buckets;
	int			qualifier_bytes;	/* Phoenix's ENCODING_SCHEME for the table's column qualifiers */
	int			nfamilies;
	bool		separates_by_order; /* Phoenix's ROW_KEY_ORDER_OPTIMIZABLE flag of the table */
	bool		multi_tenant;
	bool		wal_disabled;
	bool		uncovered;
	const rc_phoenix_column *key;	/* the key columns, including the tenant but not the salt */
	size_t		nkey;
	const rc_phoenix_column *covered;
	size_t		ncovered;
} rc_phoenix_layout;

/* Builds Phoenix's serialized metadata for these indexes, allocated by the host.  Returns false if out of memory. */
extern bool rc_phoenix_index_metadata(const rc_host *host, const rc_phoenix_layout *table,
									  const rc_phoenix_layout *indexes, size_t nindexes, rc_bytes *made);

/*
 * Builds the mutation attributes for rc_write_gate, which contain Phoenix's serialized metadata of these indexes.
 * Returns false if out of memory.
 */
extern bool rc_phoenix_index_attributes(const rc_host *host, const rc_phoenix_layout *table,
										const rc_phoenix_layout *indexes, size_t nindexes, rc_bytes *attributes);

#endif							/* REGIONCLIENT_PHOENIX_INDEX_H */
