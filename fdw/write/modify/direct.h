/*
 * direct.h
 *		Direct UPDATE: sets one column without a scan, if the statement specifies the row keys.
 *
 * direct_plan.c finds such statements, and direct.c runs them.  increment.c (SET n = n + k) and overwrite.c
 * (SET c = a value) change the rows.
 */
#ifndef HTABLE_DIRECT_H
#define HTABLE_DIRECT_H

#include "modify.h"

/* ---- direct_plan.c: recognizing a direct UPDATE ---- */

/* Returns the reason why an UPDATE was planned with a scan instead of as a direct UPDATE. */
extern const char *htable_direct_obstacle(PlannerInfo *root, ModifyTable *plan, Index rti,
										  const HtableMapping *mapping);

extern bool htablePlanDirectModify(PlannerInfo *root, ModifyTable *plan, Index rti,
								   int subplan_index);

/* ---- increment_plan.c ---- */

extern bool htable_column_is_counter(const HtableColumn *column);

/* Returns k if the expression is n + k or n - k, and NULL otherwise.  With `is_coalesced`, n may be coalesce(n, 0). */
extern Expr *htable_increment_amount(Node *expr, Index rti, AttrNumber attno, int *sign, bool *is_coalesced);

/* ---- direct.c ---- */

typedef enum HtableKeyUpdateState
{
	HTABLE_KEY_OPEN,			/* The key's row has yet to be looked up. */
	HTABLE_KEY_DONE,			/* The row has been changed. */
	HTABLE_KEY_MISSING			/* The key has no row that satisfies the predicates, so nothing was changed. */
} HtableKeyUpdateState;

typedef struct HtableDirectKey
{
	rc_bytes	key;
	HtableKeyUpdateState state;

	/* Used only by increment.c: */
	bool		isnull;
	bool		has_old_server;	/* Its server has been too old for a conditional Increment. */
	uint8		doubt_level;	/* WARNING or ERROR if the value may be that of another update, or else 0 */
	int64		number;			/* the counter's new value */
} HtableDirectKey;

typedef struct HtableDirect HtableDirect;

/* Callbacks that implement one kind of direct UPDATE: increment or overwrite. */
typedef struct HtableDirectWay
{
	/* Evaluates the statement's expression. */
	void		(*evaluate) (HtableDirect *direct);

	/* Fills in the action that changes any row without a lookup.  Returns false if there is no such action. */
	bool		(*blind_action) (HtableDirect *direct, rc_action *action);

	/* Looks up the rows of `rest`, whose row keys are in `keys`, and changes those that exist. */
	void		(*change) (HtableDirect *direct, HtableDirectKey **rest, const rc_bytes *keys, int n);

	/* Returns the new value of the column in a changed row, for RETURNING. */
	Datum		(*value) (const HtableDirect *direct, const HtableDirectKey *key, bool *isnull);

	/*
	 * Called when HBase has applied an action (HtableListener.applied).  direct.c supplies the other
	 * listener callbacks.
	 */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/* Name of the HBase mutation that is sent without a lookup, for EXPLAIN. */
	const char *mutation;
} HtableDirectWay;

/* State of a direct UPDATE.  increment.c and overwrite.c extend this struct. */
struct HtableDirect
{
	const HtableDirectWay *way;
	HtableModify *modify;
	const HtableColumn *column;
	ExprState  *expr;			/* the increment, or the new value */
	ExprContext *econtext;
	TupleTableSlot *slot;		/* slot with the relation's tuple descriptor */
	int			sign;			/* 1 for SET n = n + k, -1 for n - k, 0 for SET c = value */
	bool		sets_tag;
	bool		tries_blindly;	/* Send mutations first; look a row up only if HBase rejects its mutation. */
	bool		done;
	MemoryContext context;		/* memory context of `keys` */
	HtableDirectKey *keys;		/* row keys, in ascending order */
	int			nkeys;
	int			next;			/* index of the next key for RETURNING */
	const HtableTest *test;		/* predicates on cells that the rows must satisfy, or NULL */
	Bitmapset  *tested;			/* attribute numbers of the columns that `test` reads */
	HtableListener listener;
	int64		looks;			/* number of rows looked up, for EXPLAIN */
};

extern void htableBeginDirectModify(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateDirectModify(ForeignScanState *node);
extern void htableEndDirectModify(ForeignScanState *node);
extern void htableExplainDirectModify(ForeignScanState *node, ExplainState *es);

/* ---- direct_keys.c ---- */

extern void htable_direct_begin(HtableDirect *direct, HtableModify *modify, const HtableColumn *column);

/* Looks up and changes the rows whose keys are open, once the mutations sent have their outcomes, until none is. */
extern void htable_direct_resolve_keys(HtableDirect *direct);

/* Warns or raises 40003 if a counter's value, which RETURNING shows, may be that of another update. */
extern void htable_direct_check_returned(const HtableDirect *direct);

/* ---- increment.c and overwrite.c ---- */

/* Each allocates the state for its kind of direct UPDATE in the current memory context. */
extern HtableDirect *htable_increment_make(void);
extern HtableDirect *htable_make_direct_overwrite(void);

/* ---- increment.c: ON CONFLICT DO UPDATE of a counter ---- */

/* Returns the state for HtableInsert.counter. */
extern HtableDirect *htable_counter_upsert_begin(HtableModify *modify, const HtableColumn *column);

/* Raises 0A000 unless SET adds the value that the row would insert. */
extern void htable_counter_check_row(const HtableDirect *direct, TupleTableSlot *proposed);

/* Adds the values of the batch to their counters.  The sums are then in direct->keys. */
extern void htable_counter_upsert_batch(HtableDirect *direct);

#endif							/* HTABLE_DIRECT_H */
