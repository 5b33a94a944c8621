/*
 * phoenix.h
 *		What Apache Phoenix's catalog says of an HBase table now, and whether a foreign table still fits it.
 */
#ifndef HTABLE_PHOENIX_H
#define HTABLE_PHOENIX_H

#include "phoenix_catalogue.h"

/* ---- definition_cache.c ---- */

typedef struct HtablePhoenixIndexColumn
{
	const HtablePhoenixColumn *own; /* The index's column, with its type, order and cell there. */
	const HtablePhoenixColumn *of_table;	/* The table's column, or NULL for an expression. */
} HtablePhoenixIndexColumn;

typedef struct HtablePhoenixIndex
{
	const char *name;			/* "SCHEMA.NAME", or "NAME" without a schema. */
	const HtablePhoenixTable *table;	/* Its own rows of the catalog, resolved. */
	bool		is_uncovered;
	List	   *key;			/* HtablePhoenixIndexColumns of its row key in order, with the tenant but without the salt. */
	List	   *covered;		/* Those of its cells. */
	bool		is_maintained;	/* Phoenix's own clients update it in its present state, or that state is unknown. */
	const char *write_obstacle; /* A sentence that says why writes from here cannot update it, or NULL. */
	const char *read_obstacle;	/* A sentence that says why it may lack the entry of a row, or NULL. */
	bool		is_opt_in;		/* The only read obstacle is that overwritten rows of an immutable table lack entries. */
	uint64		fingerprint;	/* Of its layout and identity; equal in all sessions. */
} HtablePhoenixIndex;

typedef struct HtablePhoenixDefinition
{
	const HtablePhoenixTable *table;	/* The base table or mapped view, resolved. */
	List	   *indexes;		/* HtablePhoenixIndexes of the table and of all its views, in any state. */
	const rc_bytes *families;	/* Those of the columns of the table and its views, and the row marker's; sorted UTF-8. */
	int			nfamilies;
	List	   *views;			/* HtablePhoenixTables, resolved. */
	int			hbase_ttl;		/* Seconds in the table descriptor; 0 for none, -1 if unknown. */
	bool		has_old_indexer;	/* The descriptor names the coprocessor Indexer. */
} HtablePhoenixDefinition;

/* Does the declaration suggest a live table of Phoenix?  Only then is the catalog consulted.  Takes no I/O. */
extern bool htable_phoenix_concerns(const HtableMapping *mapping);

/* Is the declared row marker one that Phoenix writes? */
extern bool htable_phoenix_has_its_marker(const HtableMapping *mapping);

/*
 * Returns the definition of an HBase table, which is at most about a second old, or NULL if the cluster has no
 * catalog, the catalog lacks the table, or the user may not read it.  The result lives until the transaction ends,
 * and is the same pointer while the definition is unchanged.  Unless `valid_until` is NULL, it gets the time by
 * htable_session_now() at which the answer expires; that is always in the future.  A catalog that is disabled
 * or unreachable raises an error.
 */
extern const HtablePhoenixDefinition *htable_phoenix_definition(HtableConnection *connection, const char *table_name,
																int64 *valid_until);

/* Does the same for the planner: it waits only briefly, and in place of an error returns what it knew before. */
extern const HtablePhoenixDefinition *htable_phoenix_definition_to_plan(HtableConnection *connection, const char *table_name);

/* Makes the next call read the catalog.  Raises nothing. */
extern void htable_phoenix_forget(HtableConnection *connection, const char *table_name);

/* ---- declaration_check.c ---- */

/*
 * Returns the definition of a foreign table that Phoenix concerns, or NULL.  Raises 55000 if the declaration does
 * not fit it.  With `writes` it also refuses tables that cannot be written for other reasons than their indexes,
 * and warns once in a session if the catalog cannot be read.  Runs no code of users.  Without `writes` the result
 * may lack what belongs to views, and is NULL while the catalog is disabled.
 */
extern const HtablePhoenixDefinition *htable_phoenix_check(HtableConnection *connection, const HtableMapping *mapping, bool writes);

/* Checks a read of the cells before `time_to` in ms.  An older declaration may read the time before a change. */
extern void htable_phoenix_check_read(HtableConnection *connection, const HtableMapping *mapping, int64 time_to);

/* ---- difference.c ---- */

/* Returns the column of the base table that a key or cell column shows with Phoenix's own encoding, or NULL. */
extern const HtablePhoenixColumn *htable_phoenix_column_of(const HtablePhoenixDefinition *definition, const HtableMapping *mapping,
														   const HtableColumn *column);

#endif							/* HTABLE_PHOENIX_H */
