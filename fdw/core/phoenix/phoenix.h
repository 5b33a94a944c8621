/*
 * phoenix.h
 * Provides Apache Phoenix's current definition of an HBase table, and checks foreign tables against it.
 */
#ifndef HTABLE_PHOENIX_H
#define HTABLE_PHOENIX_H

#include "phoenix_catalogue.h"

/* ---- definition_cache.c ---- */

typedef struct HtablePhoenixIndexColumn
{
	const HtablePhoenixColumn *own; /* The column in the index, with its type, sort order and cell. */
	const HtablePhoenixColumn *of_table;	/* The indexed table's column, or NULL for an expression. */
} HtablePhoenixIndexColumn;

typedef struct HtablePhoenixIndex
{
	const char *name;			/* "SCHEMA.NAME", or "NAME" without a schema. */
	/* The index's own entry in Phoenix's catalog, completed by htable_catalogue_resolve. */
	const HtablePhoenixTable *table;
	bool		is_uncovered;
	bool		is_cdc;			/* Whether it is the log of a change data capture, which recreating it would lose. */
	/* HtablePhoenixIndexColumns of the index's row key, in order, with the tenant but without the salt. */
	List	   *key;
	List	   *covered;		/* HtablePhoenixIndexColumns of the covered columns. */
	/* Whether Phoenix's clients update the index in its current state, or that state is unknown. */
	bool		is_maintained;
	const char *write_obstacle; /* Error detail on why this extension cannot update the index, or NULL. */
	const char *read_obstacle;	/* Sentence on why the index may lack entries for some rows, or NULL. */
	/*
	 * Whether queries use the index only if the option "indexes" names it: its table is immutable, so overwritten rows
	 * lack entries.  There is no other reason against reading it.
	 */
	bool		is_opt_in;
	uint64		fingerprint;	/* Hash of the index's layout and identity; equal in all sessions. */
} HtablePhoenixIndex;

typedef struct HtablePhoenixDefinition
{
	const HtablePhoenixTable *table;	/* The base table or mapped view, completed by htable_catalogue_resolve. */
	List	   *indexes;		/* HtablePhoenixIndexes of the table and of all its views, in any state. */
	const rc_bytes *families;	/* Column families of the table, its views and the row marker; sorted, in UTF-8. */
	int			nfamilies;
	List	   *views;			/* The table's views (HtablePhoenixTable), completed by htable_catalogue_resolve. */
	int			hbase_ttl;		/* TTL of the HBase table descriptor, in seconds; 0 for none, -1 if unknown. */
	bool		has_old_indexer;	/* Whether the table has Phoenix's old coprocessor, Indexer. */
} HtablePhoenixDefinition;

/* Returns whether the declaration suggests a live Phoenix table, without I/O.  Only then is the catalog read. */
extern bool htable_may_be_phoenix_table(const HtableMapping *mapping);

/* Returns whether the option "row_marker" names a marker cell that Phoenix writes. */
extern bool htable_row_marker_is_phoenix_cell(const HtableMapping *mapping);

/*
 * Returns the definition of an HBase table, which is at most about a second old, or NULL if the cluster has no
 * catalog, the catalog lacks the table, or the user may not read it.  The result lives until the transaction ends,
 * and is the same pointer while the definition is unchanged.  Unless `valid_until` is NULL, it gets the time by
 * htable_session_now() at which the answer expires; that is always in the future.  A catalog that is disabled
 * or unreachable raises an error, unless the master confirms that the table is not Phoenix's.
 */
extern const HtablePhoenixDefinition *htable_phoenix_definition(HtableConnection *connection, const char *table_name,
																int64 *valid_until);

/* Like htable_phoenix_definition, for the planner: on failure returns the cached definition, and raises no error. */
extern const HtablePhoenixDefinition *htable_phoenix_planner_definition(HtableConnection *connection,
																		const HtableMapping *mapping);

/* Expires a table's cached definition, so that the next lookup reads the catalog.  Never raises an error. */
extern void htable_phoenix_forget(HtableConnection *connection, const char *table_name);

/* ---- declaration_check.c ---- */

/*
 * Checks a foreign table against Phoenix's definition and returns that, or NULL if it is not a Phoenix table.  Raises
 * 55000 if the declaration does not match.  With `writes`, also rejects tables that are not writable for reasons other
 * than indexes, and warns once per session if the catalog cannot be read.  Runs no user-defined code.  Without
 * `writes`, the result may lack the views' data, and is NULL while the catalog is disabled.
 */
extern const HtablePhoenixDefinition *htable_phoenix_check_declaration(HtableConnection *connection,
																	   const HtableMapping *mapping, bool writes);

/*
 * Like htable_phoenix_check_declaration, for reading cells older than `time_to` (ms).  An outdated declaration may
 * still read a point in time before the definition last changed.
 */
extern void htable_check_phoenix_table_for_read(HtableConnection *connection, const HtableMapping *mapping,
												int64 time_to);

/* ---- difference.c ---- */

/* Returns the base table's Phoenix column that a key or cell column shows with the same type and encoding, or NULL. */
extern const HtablePhoenixColumn *htable_matching_phoenix_column(const HtablePhoenixDefinition *definition,
																 const HtableMapping *mapping,
																 const HtableColumn *column);

#endif							/* HTABLE_PHOENIX_H */
