/*
 * direct.h
 *		HBase runs an UPDATE of one column without a scan if the statement fixes the row keys.
 *
 * direct_plan.c finds such statements, and direct.c runs them.  increment.c (SET n = n + k) and overwrite.c
 * (SET c = a value) change the rows.
 */
#ifndef HTABLE_DIRECT_H
#define HTABLE_DIRECT_H

#include "modify.h"

/* ---- direct_plan.c: is an UPDATE such a statement? ---- */

/* These are the items of HTABLE_PRIVATE_DIRECT. */
typedef enum HtableDirectPlan
{
	HTABLE_DIRECT_ATTNO,		/* An Integer has the column. */
	HTABLE_DIRECT_SIGN,			/* An Integer is 1 for n + k, -1 for n - k, and 0 if the value is given. */
	HTABLE_DIRECT_PLACE,		/* An Integer has the place of k, or of the value, in fdw_exprs. */
	HTABLE_DIRECT_SET_TAG		/* A Boolean says that its rows are those of the statement. */
} HtableDirectPlan;

/* Returns the reason for an UPDATE that was planned with a scan. */
extern const char *htable_direct_obstacle(PlannerInfo *root, ModifyTable *plan, Index rti, const HtableMapping *mapping);

extern bool htablePlanDirectModify(PlannerInfo *root, ModifyTable *plan, Index rti,
								   int subplan_index);

/* Returns k if the column is a counter and becomes n + k or n - k, and NULL otherwise (increment_plan.c). */
extern Expr *htable_increment_amount(PlannerInfo *root, const HtableColumn *column, Node *expr, Index rti,
									 int *sign);

/* ---- direct.c ---- */

typedef enum HtableKeyState
{
	HTABLE_KEY_OPEN,			/* Its row must be looked up. */
	HTABLE_KEY_DONE,
	HTABLE_KEY_MISSING
} HtableKeyState;

typedef struct HtableDirectKey
{
	rc_bytes	key;
	HtableKeyState state;

	/* These belong to increment.c. */
	bool		isnull;
	int64		number;			/* This is the sum. */
} HtableDirectKey;

typedef struct HtableDirect HtableDirect;

/* These callbacks are one way to change rows. */
typedef struct HtableDirectWay
{
	/* Evaluates the statement's expression. */
	void		(*evaluate) (HtableDirect *direct);

	/* Fills in the action that changes any row without a lookup, or returns false. */
	bool		(*blind_action) (HtableDirect *direct, rc_action *action);

	/* Looks up the rows of these keys, and changes those that exist.  `keys` are their row keys. */
	void		(*change) (HtableDirect *direct, HtableDirectKey **rest, const rc_bytes *keys, int n);

	/* Returns what the column of a changed row has, for RETURNING. */
	Datum		(*value) (const HtableDirect *direct, const HtableDirectKey *key, bool *isnull);

	/* This is HtableListener.applied; direct.c has the other callbacks. */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/* The name of the blind action's mutation, for EXPLAIN. */
	const char *mutation;
} HtableDirectWay;

/* This is a statement's state, to which each way adds what it needs. */
struct HtableDirect
{
	const HtableDirectWay *way;
	HtableModify *modify;
	const HtableColumn *column;
	ExprState  *expr;			/* This is k, or the value. */
	ExprContext *econtext;
	TupleTableSlot *slot;		/* It holds rows of the relation. */
	int			sign;			/* This is as in HTABLE_DIRECT_SIGN. */
	bool		sets_tag;
	bool		tries_blindly;	/* Rows are looked up only if HBase rejects the blind action. */
	bool		done;
	MemoryContext context;		/* It holds the keys. */
	HtableDirectKey *keys;		/* They ascend. */
	int			nkeys;
	int			next;			/* This key is returned next. */
	const HtableTest *test;		/* Their rows must pass it, unless it is NULL. */
	Bitmapset  *tested;			/* It looks at the columns with these attribute numbers. */
	HtableListener listener;
	int64		looks;			/* So many rows were looked at. */
};

extern void htableBeginDirectModify(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateDirectModify(ForeignScanState *node);
extern void htableEndDirectModify(ForeignScanState *node);
extern void htableExplainDirectModify(ForeignScanState *node, ExplainState *es);

/* ---- increment.c and overwrite.c ---- */

/* These make the state in the current memory context. */
extern HtableDirect *htable_increment_make(void);
extern HtableDirect *htable_overwrite_make(void);

#endif							/* HTABLE_DIRECT_H */
