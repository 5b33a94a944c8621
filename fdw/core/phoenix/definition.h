/*
 * definition.h
 * Internal interface of the cache of Phoenix's table definitions.
 */
#ifndef HTABLE_PHOENIX_DEFINITION_H
#define HTABLE_PHOENIX_DEFINITION_H

#include "phoenix.h"

/* ---- definition_cache.c ---- */

/* A connection's cached Phoenix definition of one HBase table. */
typedef struct HtablePhoenixCacheEntry
{
	char	   *table_name;		/* Cache key; must be the first field, for htable_cache_enter. */
	const HtablePhoenixDefinition *definition;
	const char *moved_to;		/* If there is no definition: the HBase table that Phoenix uses instead, or NULL. */
	rc_error	failure;		/* RC_OK, or the error if the catalog is missing, disabled or forbidden. */
	bool		in_namespace;	/* Whether the catalog was last found as SYSTEM:CATALOG, not SYSTEM.CATALOG. */
	bool		is_plain;		/* Whether the master has confirmed that the table has no Phoenix coprocessor. */
	/* Whether to skip that question: the table has a coprocessor or row marker of Phoenix, or the user may not ask. */
	bool		needs_catalog;
	/* Whether to read the views too.  There may be thousands, so they are read only once a caller needs them. */
	bool		with_views;
	/* Hashes (uint64) of the foreign table declarations found to match the definition since its last refresh. */
	List	   *fitting;
	int64		valid_until;	/* Expiry time of the entry, in ms by htable_session_now(). */
	/* Earliest time to ask the HBase master for the table descriptor again, in ms by htable_session_now(). */
	int64		ask_master_at;
	bool		is_in_plans;	/* Whether the planner has used the definition. */
	uint64		digest;			/* Hash of all data that the definition was built from. */
	MemoryContext context;		/* Memory context of `definition` and `moved_to`. */
	MemoryContextCallback at_close;
} HtablePhoenixCacheEntry;

/*
 * Returns the table's entry, refreshed if it has expired.  Raises an error if the catalog is unreachable.  `has_marker`
 * says whether the caller's declaration has Phoenix's row marker.
 */
extern HtablePhoenixCacheEntry *htable_phoenix_get_cache_entry(HtableConnection *connection, const char *table_name,
															   bool has_marker, bool with_views);

/* ---- difference.c ---- */

/* Returns a sentence that says how the declaration contradicts the definition, or NULL. */
extern const char *htable_phoenix_describe_mismatch(HtableCatalogue *catalogue,
													const HtablePhoenixDefinition *definition,
													const HtableMapping *mapping, bool writes);

/* Returns a hash of all properties of a declaration that htable_phoenix_describe_mismatch examines. */
extern uint64 htable_phoenix_hash_declaration(const HtableMapping *mapping);

/* ---- index_definition.c ---- */

/* Builds the description of the index whose catalog entry is `own`.  `parent` is the indexed table or view. */
extern HtablePhoenixIndex *htable_phoenix_describe_index(const HtablePhoenixDefinition *definition,
														 const HtablePhoenixTable *parent,
														 const HtablePhoenixTable *own);

#endif							/* HTABLE_PHOENIX_DEFINITION_H */
