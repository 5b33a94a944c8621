/*
 * index.h
 *		Secondary indexes: HBase tables whose row keys (entries) contain column values and the row key of another
 *		table's rows.
 *
 * An entry is only a candidate, whose row is fetched and tested.  So surplus entries are harmless, and missing ones
 * are not.  index.c finds the indexes of a table, index_layout.c matches their keys with its columns, and
 * index_stage.c reads them, for a LIMIT in the batches that index_batches.c asks for.
 */
#ifndef HTABLE_INDEX_H
#define HTABLE_INDEX_H

#include "source.h"
#include "fdw/core/phoenix/phoenix.h"

/* Approximate bytes of work_mem for each row key that an index lists, not counting the key's own bytes. */
#define HTABLE_INDEX_KEY_OVERHEAD_BYTES	(sizeof(rc_range) + 16)

/* Factor by which the limit on the entries to read grows, if the previous limit was too low. */
#define HTABLE_INDEX_LIMIT_GROWTH	4

/* The compiled predicate and expressions of a computed index. */
typedef struct HtableIndexProgram
{
	ExprContext *context;		/* Has a parameter for each input column, which the caller sets. */
	ExprState  *condition;
	List	   *expressions;	/* ExprStates. */
	bool		has_values;		/* Output: the condition is true, and no expression is NULL. */
	Datum		values[INDEX_MAX_KEYS]; /* Output: the value of each expression. */
} HtableIndexProgram;

/* The part of a computed index's entries that follows the plain columns.  To readers, it is a bytea. */
typedef struct HtableComputedPart
{
	HtableKeyPart whole;
	/* The other fields are set when the first entry is made. */
	HtableIndexProgram *program;
	HtableKeyPart *results;		/* The encoding of each expression's value inside the bytea. */
	int			inputs[INDEX_MAX_KEYS]; /* For each input, its position in HtableIndex.columns. */
} HtableComputedPart;

typedef struct HtableIndex
{
	const char *name;
	/* Foreign table of an index that an application maintains; InvalidOid for others. */
	Oid			relid;
	uint64		fingerprint;	/* Identifies the definition of the index; 0 for an application's index. */
	List	   *layout;			/* The properties that a plan relies on, as copyable nodes; NIL for an own index. */
	/* Mapping of the index's row key; its columns have the attribute numbers of the indexed table. */
	HtableMapping *entries;
	int		   *parts;			/* For each part of the table's row key, its position in the index's row key. */
	bool		is_lost;		/* The index has become unusable, so all further rescans read the table instead. */
	const HtableIndexDefinition *definition;	/* NULL unless CREATE INDEX has made it (an "own" index). */
	List	   *columns;		/* The HtableColumns of the table on which an entry depends. */
	int			nplain;			/* For an own index, how many of the first `columns` are parts of an entry. */
	HtableComputedPart *computed;	/* NULL unless the definition is computed. */
} HtableIndex;

/* Maximum number of values of IN lists whose entries are merged for an order.  Each takes its own reads. */
#define HTABLE_MAX_MERGED_LISTS		16

/* A request for the rows of the first entries in some key ranges of an index. */
typedef struct HtableIndexBatch
{
	HtableRangeSet *ranges;
	int64		limit;			/* Maximum number of entries. */
	bool		reversed;
	bool		is_partial;		/* Output: the read has only the rows of these entries, rather than all rows. */
	rc_bytes	last_entry;		/* Output: the last entry, without salt; empty if the ranges have no further ones. */
} HtableIndexBatch;

/* ---- index_layout.c ---- */

/*
 * Returns the key parts of a Phoenix index as copyable nodes for a plan (HtableIndex.layout), or NIL if the table's row
 * keys cannot be rebuilt from the index's row keys.
 */
extern List *htable_index_phoenix_layout(const HtableMapping *table, const HtablePhoenixDefinition *definition,
										 const HtablePhoenixIndex *index);

/*
 * Builds a Phoenix index from the description of its key parts in a plan (`layout`). Does not read Phoenix's catalog,
 * so the plan can still compute its key ranges after the index is dropped.
 */
extern HtableIndex *htable_make_phoenix_index(const HtableMapping *table, const char *name,
											  uint64 fingerprint, List *layout);

/*
 * Builds the description of an application-maintained index from `entries`, the mapping of the index's foreign table,
 * which it takes over. If that mapping does not match the table, returns NULL and sets *obstacle to the reason.
 */
extern HtableIndex *htable_make_application_index(const HtableMapping *table, HtableMapping *entries,
												  const char **obstacle);

/*
 * Sets *key to the table's row key that an index entry refers to.  Returns false for a malformed entry.  Leaks into the
 * current memory context.
 */
extern bool htable_row_key_from_index_entry(const HtableIndex *index, const HtableMapping *table, rc_bytes entry,
											StringInfo key);

/* ---- index_expressions.c ---- */

/* Fix the settings that affect a definition's constants, and its results.  Return the level for AtEOXact_GUC. */
extern int	htable_use_index_literals(void);
extern int	htable_use_index_results(void);
extern int	htable_use_catalog_path(void);

/* Locks a function by the hash value of its OID in PROCOID, which is all that the planner tells of an inlined one. */
extern void htable_lock_function(uint32 hash, LOCKMODE mode);

/* For the object access hook: locks a function that folding evaluates, which the planner does not tell. */
extern void htable_lock_evaluated_function(Oid function);

/* Raises 55000 if the definition is stale. */
extern void htable_refuse_stale_index(Oid relid, const HtableIndexDefinition *index);
#define HTABLE_STALE_INDEX_HINT	"Delete the duplicates that its current definition shows, and run REINDEX; or drop it."

/* Returns SQL that means the same in any session.  The table has the range table index 1. */
extern char *htable_deparse_index_expression(Oid relid, Node *expression);

/* Returns the raw parse tree of a definition's predicate or element. */
extern Node *htable_parse_index_expression(const char *sql);

/*
 * These return a folded expression with a parameter for each of the named input columns, to which the first two append.
 * They take a folded expression on the table's columns, the SQL that the owner has written, and the folded SQL of a
 * definition.  The last raises 0A000 for anything that COMMIT must not run.
 */
extern Node *htable_replace_columns_by_inputs(Node *folded, Oid relid, List **inputs);
extern Node *htable_analyze_written_expression(Oid relid, const char *sql, List **inputs);
extern Node *htable_analyze_folded_expression(Oid relid, const char *sql, List *inputs);

/*
 * Simplifies such an expression as the planner simplifies those of the statement: from PostgreSQL 19 on, by the
 * NOT NULL constraints of its result relation.
 */
extern Node *htable_simplify_for_result_relation(PlannerInfo *root, Node *folded, List *inputs);

/* An error context callback, whose argument is the name of an index. */
extern void htable_index_error_context(void *name);

/* A run returns false and sets *bad if a function rejects the inputs.  It leaks into the current memory context. */
extern HtableIndexProgram *htable_index_program_make(Oid relid, const HtableIndexDefinition *index);
extern bool htable_index_program_run(HtableIndexProgram *program, HtableBadValue *bad);

/* ---- index_own.c ---- */

/* As in PostgreSQL.  An entry may become a region's start key, which must fit into a row key of hbase:meta. */
#define HTABLE_MAX_ENTRY_BYTES	8191

#define HTABLE_REINDEX_HINT		"Rebuild the index with REINDEX, or drop it."

/* An entry of an own index.  `key` is `value` followed by `row_key`, or is empty if there is no entry. */
typedef struct HtableIndexEntry
{
	rc_bytes	key;
	rc_bytes	value;
	rc_bytes	row_key;
	bool		has_null;
} HtableIndexEntry;

extern char *htable_index_table_name(const char *table_name, const HtableIndexDefinition *definition);

/* Returns the distinct HtableColumns on which the entries depend, in their order; or NIL if one is missing. */
extern List *htable_indexed_columns(const HtableMapping *table, const HtableIndexDefinition *definition);

/* Do the type's values mean the same in any database, and decode without a user's code?  A domain itself is skipped. */
extern bool htable_type_can_be_index_input(Oid type);

/* These return a sentence, or NULL if the index is possible. */
extern const char *htable_why_type_cannot_be_indexed(const char *column, Oid type, int32 typmod, Oid collation);
extern const char *htable_why_table_cannot_have_index(const HtableMapping *table,
													  const HtableIndexDefinition *definition);

/* Returns the ID for an index that the table can have. */
extern char *htable_index_id(const HtableMapping *table, const HtableIndexDefinition *definition, uint32 random);

/* Returns NULL and sets *obstacle if the definition does not match the table. */
extern HtableIndex *htable_make_own_index(const HtableMapping *table, const HtableIndexDefinition *definition,
										  const char **obstacle);

/*
 * Makes a row's entry in the current memory context.  `cells` has the stored value for each of index->columns, with
 * NULL data for an absent one.  Returns false and sets *bad if one does not decode, if an expression rejects it, or if
 * the entry is too long.  The second function takes the decoded values instead.
 */
extern bool htable_own_entry_make(const HtableIndex *index, const HtableMapping *table, rc_bytes row_key,
								  const rc_bytes *cells, HtableIndexEntry *entry, HtableBadValue *bad);
extern bool htable_own_entry_of_values(const HtableIndex *index, const HtableMapping *table, rc_bytes row_key,
									   const NullableDatum *values, HtableIndexEntry *entry, HtableBadValue *bad);
extern bool htable_own_entry_parse(const HtableIndex *index, rc_bytes key, HtableIndexEntry *entry);

/* Returns a mapping whose key has the elements of a unique index, and turns *value into such a key, for messages. */
extern HtableMapping htable_own_index_elements(const HtableIndex *index, const HtableMapping *table, rc_bytes *value);

/* Records an entry of a buffered change.  With only a row key, the row may have any values. */
extern void htable_uncommitted_entry_add(const HtableIndex *index, CommandId command, const HtableIndexEntry *entry);

/* Visits the recorded entries in `ranges`, or with NULL those without values.  Returns false once `visit` does. */
extern bool htable_uncommitted_entries_visit(const HtableIndex *index, const HtableRangeSet *ranges,
											 bool (*visit) (void *ctx, rc_bytes row_key), void *ctx);

/* Is another column or a map mapped to the same value? */
extern bool htable_column_has_alias(const HtableMapping *table, const HtableColumn *column);

/* May writing the `written` columns change `column`?  Another column or a map may be mapped to the same cell. */
extern bool htable_write_may_change_column(const HtableMapping *table, const HtableColumn *column,
										   const Bitmapset *written);

/* ---- index.c ---- */

static inline bool
htable_shows_current_rows_by_key(const HtableMapping *mapping)
{
	return mapping->options->can->has_servers && mapping->options->shape == HTABLE_SHAPE_ROW &&
		mapping->as_of_option < 0 && mapping->nkeys > 0;
}

/* Returns a change's condition on the column's cell, or NULL. */
extern const rc_net_compared *htable_find_compared_cell(const rc_netrow *net, const HtableColumn *column);

/*
 * May the change create or delete its row, or write one of these HtableColumns?  With `ignores_same_values`, a write
 * does not count if the change's conditions prove that it repeats the stored value, as for the other columns of a
 * packed cell.
 */
extern bool htable_change_may_write_columns(const List *columns, const rc_netrow *net, bool ignores_same_values);

/* Returns the cell columns that a statement must read for own indexes: for a DELETE, or an UPDATE of `written`. */
extern Bitmapset *htable_columns_read_for_indexes(const HtableMapping *table, CmdType operation,
												  const Bitmapset *written);

/*
 * Returns the HtableIndexes that a plan may use, and appends the OIDs of their foreign tables to *relids.  Warns of
 * invalid indexes in the option "indexes".
 */
extern List *htable_indexes_find(const HtableMapping *table, Oid userid, List **relids);

/*
 * Rebuilds a secondary index from its description in a plan.  Returns NULL if the index's foreign table has changed
 * since planning.
 */
extern HtableIndex *htable_index_rebuild_from_plan(const HtableMapping *table, const HtablePlannedIndexSearch *planned);

/* Returns why the index cannot be read now, or NULL. */
extern const char *htable_why_index_is_unreadable(HtableConnection *connection, const HtableMapping *table,
												  const HtableIndex *index);

/* Notes that HBase has refused to read the index, so that plans avoid it for a while. */
extern void htable_index_avoid_in_plans(HtableConnection *connection, const HtableMapping *table,
										const HtableIndex *index);

/*
 * Raises 0A000 if an INSERT, or an UPDATE of these columns, could leave a row without its entry in an
 * application's index.
 */
extern void htable_indexes_check_write(const HtableMapping *table, Oid userid, CmdType operation,
									   const Bitmapset *written);

/* ---- index_stage.c: for scans whose desc->index is set ---- */

/* Returns the unsalted key ranges to read in the scan's secondary index, given the current values of fdw_exprs. */
extern HtableRangeSet *htable_index_key_ranges_to_scan(const HtableScanDesc *desc, const HtableValues *values);

/* Returns the number of entries beyond which the scan reads the table instead, by the plan or by work_mem. */
extern int64 htable_index_max_entries(const HtableScanDesc *desc);

/* Returns the ranges of index keys whose leading parts, given by `used`, equal the slot's values. */
extern HtableRangeSet *htable_index_ranges_of_row(const HtableIndex *index, const HtableMapping *table,
												  const Bitmapset *used, const TupleTableSlot *slot);

/* Does this failure to read an index make the scan fall back to the table, rather than raise an error? */
static inline bool
htable_status_means_index_unreadable(rc_status status)
{
	bool		table_is_missing = status == RC_TABLE_MISSING || status == RC_NAMESPACE_MISSING;

	return table_is_missing || status == RC_FAMILY_MISSING || status == RC_TABLE_DISABLED || status == RC_ACCESS_DENIED;
}

/*
 * Sets *position to an index key for the slot's row, so that the row can be matched with key ranges of the index: the
 * key lies in the ranges of any operand values that the row satisfies. Returns false if no values can match the row.
 */
extern bool htable_index_key_for_row(const HtableScanDesc *desc, const TupleTableSlot *slot, rc_bytes *position);

#endif							/* HTABLE_INDEX_H */
