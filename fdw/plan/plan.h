/*
 * plan.h
 *		Turns the clauses of a query into conditions for HBase, and into paths with their costs.
 *
 * A plan says what HBase does and what is checked here.  clause.c takes a clause apart, plan.c puts paths and
 * plans together, and cost.c prices them; read them in this order.  fdw/pushdown applies values to conditions.
 */
#ifndef HTABLE_PLAN_H
#define HTABLE_PLAN_H

#include "fdw/statistics/statistics.h"

/* ---- mapuse.c: which members of maps a query uses ---- */

typedef enum HtableMapUse
{
	HTABLE_MAPUSE_NONE,
	HTABLE_MAPUSE_TEXT,			/* This is map->>'key'. */
	HTABLE_MAPUSE_JSON,			/* This is map->'key' or map['key']. */
	HTABLE_MAPUSE_EXISTS		/* This is map ? 'key'. */
} HtableMapUse;

/* Is the node such a use, of which map and with what key? */
extern HtableMapUse htable_mapuse_match(Node *node, Index relid, const HtableMapping *mapping,
										HtableColumn **column, char **key);
extern List *htable_mapuse_find(PlannerInfo *root, RelOptInfo *rel,
								const HtableMapping *mapping, List *clauses);
extern List *htable_mapuse_find_read(PlannerInfo *root, RelOptInfo *rel,
									 const HtableMapping *mapping, List *targets);

/* ---- clause.c: one clause -> exact / superset / local, with the reason ---- */

typedef struct HtableClause
{
	HtableClauseState state;
	HtableTarget target;
	List	   *cond;			/* It is NIL if the clause is local. */
	const char *reason;			/* EXPLAIN shows these words. */
	int			first_expr;		/* Its right sides are these of HtableClauses.exprs. */
	int			nexprs;
	bool		skips;			/* It narrows the key ranges only as HtableClauses.skip says. */
} HtableClause;

typedef struct HtableClauseContext
{
	PlannerInfo *root;
	RelOptInfo *rel;
	HtableMapping *mapping;
	List	   *exprs;			/* This collects the right sides. */
	List	   *computed;		/* clause_parts.c keeps the conditions that compute parts here. */

	/* These belong to clause.c. */
	bool		as_cells;		/* Conditions on cells are looked for, and not those on keys and times. */
	int			depth;			/* So many ANDs and ORs are around. */
} HtableClauseContext;

/* ---- clause_operand.c ---- */

/*
 * Has the expression a hashed sub-select that may change from one run of the scan to the next?
 * All copies of the expression share its plan, and PostgreSQL 18.6 rebuilds only the hash table of
 * the copy that runs first.  So the scan must not have a second copy, or run beside its siblings.
 */
extern bool htable_has_changing_hash(Node *node, PlannerInfo *root);

/* ---- clause_parts.c: clauses that must all hold, with those on the parts of the key ---- */

/* This tells how clauses on later parts of the key narrow the ranges, although earlier parts are not fixed. */
typedef struct HtableSkip
{
	List	   *levels;			/* The scan looks for the values of these parts; computed parts need none. */
	List	   *computed;		/* These conditions compute parts, besides HtableClauses.computed. */
	double		part;			/* This fraction of the rows in the ranges is read. */
	Cost		cost;			/* Looking for the values costs this. */
	int			budget;			/* So many values are worth it. */
} HtableSkip;

typedef struct HtableClauses
{
	List	   *rinfos;
	HtableClause *clauses;		/* There is one for each of rinfos. */
	List	   *exprs;			/* The right sides of the conditions become fdw_exprs. */
	double		keys;			/* They leave about so many keys; 0 means that they set no such bound. */
	bool	   *single;			/* This tells for each key part whether it has one value, in one form. */
	List	   *computed;		/* These conditions compute parts from the clauses on others. */
	bool		leaves_parts;	/* A clause is on a part of the key that the others do not reach. */
	HtableSkip *skip;			/* It is NULL unless a clause skips. */
} HtableClauses;

/* Classifies each set of a relation's clauses once, so the result may have them in another order. */
extern const HtableClauses *htable_clauses_classify(PlannerInfo *root, RelOptInfo *rel, List *rinfos);

/* Classifies clauses for the key of a secondary index. */
extern const HtableClauses *htable_clauses_for_index(PlannerInfo *root, RelOptInfo *rel, HtableMapping *entries, List *rinfos);

/* ---- clause_computed.c: parts of the key that are generated columns of other parts ---- */

/* Returns a condition HTABLE_COND_COMPUTED for each part that a scan can compute. */
extern List *htable_computed_find(PlannerInfo *root, const HtableMapping *mapping);

/* ---- clause_asof.c: conditions on ':as_of' ---- */

extern void htable_asof_check(PlannerInfo *root, RelOptInfo *rel, HtableMapping *mapping);
extern bool htable_asof_clause(HtableClauseContext *cx, Node *clause, HtableClause *found);

/* ---- order.c: the order that a scan gives for free ---- */

/* Do scans of the table return its row keys in the order of their bytes? */
extern bool htable_order_is_usable(const HtableMapping *mapping);

typedef struct HtableScanOrder
{
	List	   *pathkeys;
	bool		reversed;
	List	   *signed_parts;	/* IntList for HTABLE_SEEK_SIGNED. */
} HtableScanOrder;

/*
 * Returns the leading part of the wanted order that a scan can give, in either direction.  Without `may_probe`, it ends
 * before a signed part that follows a part with several values.
 */
extern HtableScanOrder htable_order_find(PlannerInfo *root, RelOptInfo *rel, List *wanted, const bool *single, bool may_probe);

/* Is this sort key the column, compared in the way its bytes are? */
extern bool htable_order_pathkey_is_column(PathKey *pathkey, RelOptInfo *rel,
										   const HtableColumn *column);

/* Returns the order of the keys that merge joins can use, where the query itself asks for none. */
extern List *htable_order_for_joins(PlannerInfo *root, RelOptInfo *rel,
									const HtableMapping *mapping, bool *reversed);

/* Returns the order that a scan in one direction has, whether or not the query asks for it. */
extern HtableScanOrder htable_order_of_keys(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping, const bool *single,
										bool reversed);

/* ---- seek_plan.c: paths that read their key ranges in pieces ---- */

/*
 * Returns the number of leading key parts whose groups the query needs one row of, or 0.  The relation must be all that
 * the query reads.  *within is the order in which that row comes first.
 */
extern int	htable_distinct_parts(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder *within);

/* These turn the path of a plain scan into one that seeks, with its cost. */
extern void htable_seek_for_order(PlannerInfo *root, ForeignPath *path, List *signed_parts);
extern void htable_seek_for_distinct(PlannerInfo *root, ForeignPath *path, List *promised, List *within, int nparts);

/* ---- selectivity.c: which part of a table's rows clauses let through ---- */

extern double htable_selectivity(PlannerInfo *root, RelOptInfo *rel, List *rinfos);

/* Does the same without what is known of keys. */
extern double htable_selectivity_of_core(PlannerInfo *root, RelOptInfo *rel, List *rinfos);

/* ---- cost.c: sizes of relations, rows and costs of their scans ---- */

/* This describes one row of a scan. */
typedef struct HtableRowCost
{
	Cost		read;			/* The source reads and tests it. */
	Cost		send;			/* It passes, and comes here. */
	double		stored_bytes;
	double		bytes;			/* So many bytes are sent. */
} HtableRowCost;

/* This is rel->fdw_private. */
typedef struct HtableRelInfo
{
	HtableMapping *mapping;
	HtableClauses restrictions; /* These are the clauses of baserestrictinfo, in its order. */
	List	   *classified;		/* This has the HtableClauses of all sets of clauses so far. */
	List	   *computable;		/* This is the result of htable_computed_find. */
	List	   *indexes;		/* The HtableIndexes that may be read. */
	bool		may_skip;		/* Size and row costs are known, so a skip scan can be priced. */
	bool		by_keys;		/* They fix the row keys. */
	bool		has_rows;		/* rel->rows is what they leave. */
	bool		has_changing_hash;	/* htable_has_changing_hash holds for an expression that the scan may get. */
	bool		analyzed;		/* PostgreSQL has statistics. */
	struct HtableTableSize *size;	/* Without them HBase has told this, or it is NULL. */

	/* selectivity.c sets these when it is first asked. */
	bool		has_key_part;
	List	   *key_clauses;	/* These restrictions make key ranges that are known while planning. */
	double		key_part;		/* The ranges hold this part of the rows. */

	/* rowcost.c sets these. */
	HtableRowCost row;
	double		tests;			/* The restrictions make about so many comparisons of cells. */
	List	   *unsent;			/* These restrictions compare their bytes here, and not by a filter. */
} HtableRelInfo;

extern void htableGetForeignRelSize(PlannerInfo *root, RelOptInfo *rel, Oid relid);

/* Prices the scan by the restrictions of the relation, and by those of param_info unless it is NULL. */
extern void htable_cost_scan(PlannerInfo *root, RelOptInfo *rel, ParamPathInfo *param_info,
							 double *rows, Cost *startup, Cost *total);

/* Does the same for a scan by so many entries of an index. */
extern void htable_cost_index_scan(PlannerInfo *root, RelOptInfo *rel, ParamPathInfo *param_info, const HtableMapping *index,
								   double entries, double *rows, Cost *startup, Cost *total);

/* These return the rows in the key ranges that the clauses leave, and those of them that pass the filter. */
extern double htable_cost_rows_read(PlannerInfo *root, RelOptInfo *rel, const HtableClauses *classified);
extern double htable_cost_rows_sent(PlannerInfo *root, RelOptInfo *rel, const HtableClauses *classified, const List *unsent);

/* Returns the fraction of all rows that passes the filter, which is not rounded up to one row. */
extern double htable_cost_part_sent(PlannerInfo *root, RelOptInfo *rel, const HtableClauses *classified, const List *unsent);

/* Prices a path for one outer row of a join when it reads for so many rows, in batches. */
extern Cost htable_cost_lookup(const Path *path, double rows, double at_a_time);

/* Does the expression use a value that may differ from one run of the relation's scan to the next? */
extern bool htable_varies_by_run(Node *node, Index *relid);

/* Returns HTABLE_PRIVATE_SPOOL for the scan by these clauses. */
extern List *htable_cost_spool(PlannerInfo *root, RelOptInfo *rel, const HtableClauses *classified);

/* Prices the aggregates that HBase computes, in so many passes, of the rows that the restrictions leave. */
extern void htable_cost_compute(PlannerInfo *root, RelOptInfo *rel, int passes, Cost *startup, Cost *total);

/* Returns how many times faster region servers are for so many processes. */
extern double htable_cost_servers_gain(double processes);

/* Would region servers have much to do again if each process ran the scan for itself? */
extern bool htable_cost_is_large(PlannerInfo *root, RelOptInfo *rel);

/* These return how many workers may help with the scan, which is 0 if it is too small, and what each process has. */
extern int	htable_cost_workers(PlannerInfo *root, RelOptInfo *rel);
extern void htable_cost_shared_scan(PlannerInfo *root, RelOptInfo *rel, int workers,
									double *rows, Cost *startup, Cost *total);

/* Returns the average bytes of a column's cells. */
extern int	htable_cost_cell_bytes(const HtableMapping *mapping, const HtableColumn *column);

/* Returns the bytes of a row's first cell.  Before ANALYZE they are those of the whole row, or 0 if that is unknown. */
extern double htable_cost_first_cell_bytes(const HtableRelInfo *info);

/* ---- index_plan.c: scans that find their rows by a secondary index ---- */

typedef struct HtableIndexUse
{
	const struct HtableIndex *index;
	const HtableClauses *classified;
	List	   *rinfos;			/* The clauses that narrow the index's ranges, and their conditions. */
	List	   *conds;
	double		entries;		/* Estimated entries in these ranges. */
} HtableIndexUse;

/* Sets HtableRelInfo.indexes.  Before ANALYZE it may lower rel->rows. */
extern void htable_index_plan_begin(PlannerInfo *root, RelOptInfo *rel);

/* Returns the use of an index for these clauses, without an estimate; NULL unless one of the `wanted` narrows it. */
extern HtableIndexUse *htable_index_use(PlannerInfo *root, RelOptInfo *rel, const struct HtableIndex *index, List *rinfos, List *wanted);

/* Returns the best use of an index for the restrictions and the join clauses, of which it must use one; or NULL. */
extern HtableIndexUse *htable_index_choose(PlannerInfo *root, RelOptInfo *rel, List *join_clauses);

/* Returns HTABLE_PRIVATE_INDEX, and appends the right sides to *exprs. */
extern List *htable_index_plan(const HtableIndexUse *use, const HtableMapping *table, List **exprs);

/* ---- rowcost.c: what one row costs, and which conditions are worth a filter ---- */

/* Fills its part of HtableRelInfo. */
extern void htable_rowcost_find(PlannerInfo *root, RelOptInfo *rel);

/* Returns the bytes of the cells of one row that the query uses. */
extern double htable_rowcost_used_bytes(PlannerInfo *root, RelOptInfo *rel);

/* ---- columns.c: which columns a scan decodes, and how it sees every row ---- */

/* Returns the columns of the target list and of the clauses. */
extern Bitmapset *htable_columns_wanted(PlannerInfo *root, RelOptInfo *rel, List *clauses);

/* Returns the target list without the columns that nobody wants. */
extern List *htable_columns_shown(const Path *path, List *tlist);

extern HtableMarkerRule htable_columns_rule(PlannerInfo *root, const RelOptInfo *rel, List *clauses, Bitmapset *wanted,
											AttrNumber *marker_attno);

/*
 * Returns HTABLE_PRIVATE_PREFILTER.  `local` has the clauses that are checked here, and `deciding` adds those
 * on cells.
 */
extern List *htable_columns_prefilter(PlannerInfo *root, RelOptInfo *rel, List *local, List *deciding);

/* ---- syscolumns.c: system columns, of which rows have none but tableoid ---- */

/* Returns the relation that the statement names, which is this one or its ancestor. */
extern Index htable_named_relation(PlannerInfo *root, Index rti);

/* Raises 0A000 if a set of pull_varattnos has a system column. */
extern void htable_syscolumns_refuse(Bitmapset *offsets, const HtableMapping *mapping);

/* Does so for all that the query does with a relation that it reads. */
extern void htable_syscolumns_check(PlannerInfo *root, RelOptInfo *rel,
									const HtableMapping *mapping);

/* ---- target_plan.c: what an UPDATE or DELETE reads ---- */

extern void htableAddForeignUpdateTargets(PlannerInfo *root, Index rti, RangeTblEntry *rte,
										  Relation rel);

/* Returns the columns that the statement reads of a relation that it names, as pull_varattnos would. */
extern Bitmapset *htable_target_words(PlannerInfo *root, Index top);

/* Returns what the statement needs of the relation's rows, or NIL if it does not change them. */
extern List *htable_target_plan(PlannerInfo *root, Index rti, const HtableMapping *mapping);

/* Adds to attnos the attribute numbers of `relid` that such a set stands for, by the names of `top`. */
extern Bitmapset *htable_target_translate(Bitmapset *offsets, Oid top, Oid relid, int natts, Bitmapset *attnos);

/* Returns such a list for an INSERT that changes a row, which reads and writes these columns. */
extern List *htable_target_list(Relation rel, const HtableMapping *mapping, Bitmapset *compared, Bitmapset *written);

/* Does FOR UPDATE, SHARE or the like name the relation? */
extern bool htable_target_is_locked(PlannerInfo *root, Index rti);

/* Does nothing of the rows' values need to be read? */
extern bool htable_target_wants_times_only(List *planned, Bitmapset *wanted,
										   const HtableMapping *mapping);

/* ---- lookup_plan.c: scans that read for many rows of a join at a time ---- */

/* The two sides of a lookup join share this while they are planned. */
typedef struct HtableLookupPlan
{
	int			param;			/* They meet at this parameter of the executor. */
	CustomScan *ahead;			/* This is the outer side's node, which is planned first. */
} HtableLookupPlan;

/* These return a copy of a path that belongs to such a join, and the join of a path or NULL. */
extern ForeignPath *htable_lookup_path(const ForeignPath *path, HtableLookupPlan *lookup);
extern HtableLookupPlan *htable_lookup_of_path(const ForeignPath *path);

/* Is the clause about rows of the join?  Then it holds for one of them only. */
extern bool htable_lookup_differs(const HtableLookupPlan *lookup, const RelOptInfo *rel, const RestrictInfo *rinfo);

/* Returns HTABLE_PRIVATE_LOOKUP, and lets the outer side show the right sides that differ from row to row. */
extern List *htable_lookup_plan(PlannerInfo *root, HtableLookupPlan *lookup, List *exprs);

/* ---- unique_key.c: is the row key unique, as a primary key would be? ---- */

typedef struct HtableUniqueKey
{
	List	   *names;			/* These String nodes name the key's columns. */
	List	   *nullable;		/* In these of them, NULL is a valid part of a key. */
	List	   *early_names;	/* Core reads these before it inserts, for partitions and generated columns. */
	const char *obstacle;		/* This sentence says why equal keys may be in several rows, or it is NULL. */
	bool		has_insert_triggers;	/* One of the foreign tables has a BEFORE INSERT row trigger. */
	List	   *relids;			/* A plan must depend on these: the relation and all its partitions. */
} HtableUniqueKey;

/*
 * Returns NULL unless the relation is a foreign table of htable_fdw in shape "row", or all
 * its partitions are, with the same columns as their row key.
 */
extern HtableUniqueKey *htable_unique_key(Oid relid);

/* Are these the names of the key's columns, in any order? */
extern bool htable_unique_key_is(const HtableUniqueKey *key, const List *names);

/* Returns the columns as ON CONFLICT names them. */
extern const char *htable_unique_key_show(const HtableUniqueKey *key);

/* ---- merge_source.c: the values of a MERGE that are computed only for the action that needs them ---- */

/* Does the upsert stand for a MERGE with such values?  They are NULL in the rows that it proposes. */
extern bool htable_merge_defers(const ModifyTable *upsert);

/* Fills them in for the source's current row: all if the row is inserted, else those that the UPDATE uses. */
extern void htable_merge_compute(ModifyTableState *upsert, TupleTableSlot *proposed, bool inserts);

/* ---- conflict_plan.c: ON CONFLICT (key) ---- */

/* Accepts the row key as the query's conflict target, if it has one, before PostgreSQL looks for a unique index. */
extern void htable_conflict_plan(PlannerInfo *root);

/* Raises 0A000 if a trigger on the locked relation wants a transition table of inserted or updated rows. */
extern void htable_conflict_refuse_transition_tables(Oid relid);

/* ---- merge_plan.c: MERGE ---- */

/* Strips the casts that leave a value as it is. */
extern Node *htable_without_labels(Node *node);

/* ---- plan.c: paths, the plan's private list ---- */

/* Prices a query's final paths so that a prepared statement keeps its plan whatever its LIMIT is. */
extern void htable_price_pages(PlannerInfo *root, RelOptInfo *final);

/* Are all rows wanted, as far as is known?  Cursors and LIMIT begin with a few. */
extern bool htable_takes_whole(PlannerInfo *root);
extern void htableGetForeignPaths(PlannerInfo *root, RelOptInfo *rel, Oid relid);
extern ForeignScan *htableGetForeignPlan(PlannerInfo *root, RelOptInfo *rel, Oid relid,
										 ForeignPath *path, List *tlist, List *clauses,
										 Plan *outer_plan);
extern bool htableIsForeignPathAsyncCapable(ForeignPath *path);

#endif							/* HTABLE_PLAN_H */
