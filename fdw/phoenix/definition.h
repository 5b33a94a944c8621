/*
 * definition.h
 *		What the cache of definitions shares with the files that fill and use it.
 */
#ifndef HTABLE_PHOENIX_DEFINITION_H
#define HTABLE_PHOENIX_DEFINITION_H

#include "phoenix.h"

/* ---- definition_cache.c ---- */

/* What a connection knows of an HBase table. */
typedef struct HtablePhoenixEntry
{
	char	   *table_name;		/* First, for htable_cache_enter. */
	const HtablePhoenixDefinition *definition;
	const char *moved_to;		/* Without a definition: the HBase table that Phoenix uses instead, or NULL. */
	rc_error	failure;		/* RC_OK, or why the catalog is missing, disabled or forbidden. */
	bool		in_namespace;	/* The catalog was last found as SYSTEM:CATALOG. */
	bool		with_views;		/* Somebody has needed the views, which may be thousands. */
	List	   *fitting;		/* Hashes (uint64) of the declarations that were found to fit since the last refresh. */
	int64		valid_until;	/* By htable_session_now(), as is the next. */
	int64		ask_master_at;
	bool		is_in_plans;	/* The planner has asked for the definition. */
	int			patience;		/* Of the refresh under way, as in rc_read. */
	uint64		digest;			/* Of all that the definition was made of. */
	MemoryContext context;		/* Holds definition and moved_to. */
	MemoryContextCallback at_close;
} HtablePhoenixEntry;

/* Returns the table's entry, refreshed if it has expired.  Raises an error if the catalog is unreachable. */
extern HtablePhoenixEntry *htable_phoenix_entry(HtableConnection *connection, const char *table_name, bool with_views);

/* ---- difference.c ---- */

/* Returns a sentence that says how the declaration contradicts the definition, or NULL. */
extern const char *htable_phoenix_difference(HtableCatalogue *catalogue, const HtablePhoenixDefinition *definition,
											 const HtableMapping *mapping, bool writes);

/* Returns a hash of all that the function above uses of a declaration. */
extern uint64 htable_phoenix_hash_declaration(const HtableMapping *mapping);

/* ---- index_definition.c ---- */

/* Describes the resolved index `own` of `parent`, which is the definition's table or one of its views. */
extern HtablePhoenixIndex *htable_phoenix_describe_index(const HtablePhoenixDefinition *definition, const HtablePhoenixTable *parent,
														 const HtablePhoenixTable *own);

#endif							/* HTABLE_PHOENIX_DEFINITION_H */
