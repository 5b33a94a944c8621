/*
 * direct.h
 *		UPDATE of one column in rows whose keys the statement fixes: HBase changes them
 *		without a scan before it.
 *
 * direct_plan.c finds such statements, direct.c runs them.  How a row is changed is the
 * business of increment.c (SET n = n + k) and overwrite.c (SET c = a value).
 */
#ifndef HTABLE_DIRECT_H
#define HTABLE_DIRECT_H

#include "modify.h"

/* ---- direct_plan.c: is an UPDATE such a statement? ---- */

/* Places in the private list's item HTABLE_PRIVATE_DIRECT. */
typedef enum HtableDirectPlan
{
	HTABLE_DIRECT_ATTNO,		/* Integer: the column */
	HTABLE_DIRECT_SIGN,			/* Integer: 1: n + k, -1: n - k, 0: the value is given */
	HTABLE_DIRECT_PLACE,		/* Integer: that of k, or of the value, in fdw_exprs */
	HTABLE_DIRECT_SET_TAG		/* Boolean: its rows are those of the statement */
} HtableDirectPlan;

extern bool htablePlanDirectModify(PlannerInfo *root, ModifyTable *plan, Index rti,
								   int subplan_index);

/* increment_plan.c: k, if the column is a counter and becomes n + k, or n - k; else NULL. */
extern Expr *htable_increment_amount(PlannerInfo *root, const HtableColumn *column, Node *expr, Index rti,
									 int *sign);

/* ---- direct.c ---- */

typedef enum HtableKeyState
{
	HTABLE_KEY_SENT,
	HTABLE_KEY_REFUSED,			/* its row must be looked at */
	HTABLE_KEY_DONE,
	HTABLE_KEY_MISSING
} HtableKeyState;

typedef struct HtableDirectKey
{
	rc_bytes	key;
	HtableKeyState state;

	/* increment.c's */
	bool		isnull;
	int64		number;			/* the sum */
	uint8_t		seen[8];		/* the cell when it was looked at */
	bool		was_seen;
	bool		too_old;		/* Its server takes no condition with an Increment, so the sum is put. */
	uint8_t		sum[8];			/* These are the bytes of that Put. */
} HtableDirectKey;

typedef struct HtableDirect HtableDirect;

/* A way to change rows. */
typedef struct HtableDirectWay
{
	/* Changes the rows of all keys, of which there is one at least; their states tell what became of them. */
	void		(*run) (HtableDirect *direct);

	/* What the column of a changed row has, for RETURNING. */
	Datum		(*value) (const HtableDirect *direct, const HtableDirectKey *key, bool *isnull);

	/* Hears of single rows; the rest of it is direct.c's. */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/* What HBase is told, for EXPLAIN; column: its name. */
	char	   *(*mutation) (const HtableDirect *direct, const char *column);
} HtableDirectWay;

/* A statement; each way adds to it what it needs. */
struct HtableDirect
{
	const HtableDirectWay *way;
	HtableModify *modify;
	const HtableColumn *column;
	ExprState  *expr;			/* k, or the value */
	ExprContext *econtext;
	TupleTableSlot *slot;		/* of the relation's rows */
	int			sign;			/* as in HTABLE_DIRECT_SIGN */
	bool		sets_tag;
	bool		done;
	MemoryContext context;		/* of the keys */
	HtableDirectKey *keys;		/* ascending */
	int			nkeys;
	int			next;			/* to be returned */
	const HtableTest *test;		/* what their rows must pass; NULL: nothing */
	Bitmapset  *tested;			/* attribute numbers of the columns that it looks at */
	HtableListener listener;
	int64		looks;			/* rows that were looked at */
};

extern void htableBeginDirectModify(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateDirectModify(ForeignScanState *node);
extern void htableEndDirectModify(ForeignScanState *node);
extern void htableExplainDirectModify(ForeignScanState *node, ExplainState *es);

/* Reserves the rows until they have been changed; gives back their keys, in the current memory context. */
extern rc_bytes *htable_direct_lock(const HtableDirect *direct);

/* 23502 where the column of a row that is there must not become NULL. */
extern void htable_direct_check_null(const HtableDirect *direct);

/* ---- increment.c and overwrite.c ---- */

/* In the current memory context. */
extern HtableDirect *htable_increment_make(void);
extern HtableDirect *htable_overwrite_make(void);

#endif							/* HTABLE_DIRECT_H */
