/*
 * pushdown.h
 *		Conditions with their values -> key ranges, a time range, a filter, columns.
 *
 * In come conditions, as the planner put them into the plan, and the values that
 * their right sides have in this scan; out comes what HBase is asked for.  Nothing
 * here plans.  Read pushdown_key.c (key ranges) and filterplan.c (filters) first;
 * keyrange.c is the algebra below them.
 */
#ifndef HTABLE_PUSHDOWN_H
#define HTABLE_PUSHDOWN_H

#include "fdw/session/session.h"
#include "keyrange.h"

/* ---- conditions: what planner and scan speak ---- */

/*
 * A condition on the row key, on the timestamp or on cells, as plain nodes for
 * the plan: a List whose first member is an Integer of this enum.
 */
typedef enum HtableCondTag
{
	HTABLE_COND_AND,			/* conditions */
	HTABLE_COND_OR,				/* conditions */
	HTABLE_COND_COMPARE,		/* HtableCompare, place of the right side in fdw_exprs */
	HTABLE_COND_ANY,			/* HtableCompare, place of an array in fdw_exprs */
	HTABLE_COND_PREFIX,			/* place of the prefix */
	HTABLE_COND_LIKE,			/* place of the pattern */
	HTABLE_COND_TRUNCATED,		/* HtableCompare, expression of the part, its time zone or "", place of a value or array */
	HTABLE_COND_NOTHING,		/* never true */
	HTABLE_COND_PART,			/* part of the key, condition on it alone */
	HTABLE_COND_NULL,			/* the part is the null of OrderedBytes */
	HTABLE_COND_NOT_NULL,
	HTABLE_COND_COMPUTED,		/* A part, the parts that it is computed from, the expression, and whether that is built in follow. */

	/* on cells; the second member is the column's attribute number */
	HTABLE_COND_CELL_COMPARE,	/* HtableCompare, place of the right side */
	HTABLE_COND_CELL_DIFFERS,	/* place: cell <> value */
	HTABLE_COND_CELL_ANY,		/* HtableCompare, place of an array */
	HTABLE_COND_CELL_NONE,		/* place of an array: cell <> ALL (array) */
	HTABLE_COND_CELL_PREFIX,	/* place of the prefix */
	HTABLE_COND_CELL_LIKE,		/* place of the pattern */
	HTABLE_COND_CELL_NULL,
	HTABLE_COND_CELL_NOT_NULL
} HtableCondTag;

/* What a condition is about: never several of them at once. */
typedef enum HtableTarget
{
	HTABLE_TARGET_KEY,
	HTABLE_TARGET_TIME,			/* ':timestamp' */
	HTABLE_TARGET_AS_OF,		/* ':as_of' */
	HTABLE_TARGET_CELLS			/* shape cells: on family and qualifier of each cell */
} HtableTarget;

typedef enum HtableClauseState
{
	HTABLE_CLAUSE_EXACT,		/* HBase returns what the clause asks for: dropped here */
	HTABLE_CLAUSE_SUPERSET,		/* narrows the scan, and is checked here again */
	HTABLE_CLAUSE_LOCAL			/* checked here only */
} HtableClauseState;

/* The evaluated right sides of a scan. */
typedef struct HtableValues
{
	int			n;
	Datum	   *values;
	bool	   *nulls;
	Oid		   *types;
	bool		tight;			/* A bound of a terminated key part may take a range for each of its bytes. */
} HtableValues;

/* ---- keyrange_part.c: byte ranges of the parts of a key ---- */

/*
 * The byte strings of a part (terminator included where it is terminated) for
 * whose values `value op b`, or which begin with a prefix: of parts whose
 * bytes are the value's own.
 */
extern HtableRangeSet *htable_ranges_part_compare(const HtableKeyPart *part, HtableCompare op,
												  HtableBytes b, bool tight);
extern HtableRangeSet *htable_ranges_part_prefix(const HtableKeyPart *part, HtableBytes prefix);

/* ---- keyrange_phoenix.c: the same of parts that end by Phoenix's separators ---- */

extern HtableRangeSet *htable_phoenix_compare(const HtableKeyPart *part, HtableCompare op,
											  HtableBytes b);
extern HtableRangeSet *htable_phoenix_prefix(const HtableKeyPart *part, HtableBytes prefix);
extern HtableRangeSet *htable_phoenix_null(const HtableKeyPart *part, bool is_null);

/*
 * The length of a key that ends with this string, of which all parts behind are
 * empty; `cut`: the same without the string.  The part may be of any encoding.
 */
extern size_t htable_phoenix_cut(const HtableKeyPart *part, size_t cut, HtableBytes string,
								 HtableBytes head);

/* As htable_ranges_behind, for strings of the part. */
extern HtableRangeSet *htable_phoenix_behind(const HtableKeyPart *part, HtableBytes head,
											 size_t cut, const HtableRangeSet *set);

/* ---- keyrange_widened.c: parts of Phoenix's index keys that have another type than their column ---- */

/* Returns at least the strings of a part with `narrow` for whose values the comparison holds. */
extern HtableRangeSet *htable_widened_compare(const HtableKeyPart *part, HtableCompare op, Datum value, Oid type);

/* ---- keyrange_truncated.c: predicates on a truncated date or timestamp ---- */

/*
 * Finds a value of the column's type such that all values that meet an HTABLE_COND_TRUNCATED are at or after it, or
 * with `upper` before it.  Returns false if there is no such bound.
 */
extern bool htable_truncated_bound(const HtableColumn *column, const List *cond, Datum value, Oid type, bool upper, Datum *bound);

/* ---- asof.c: as of which moment a scan reads ---- */

typedef struct HtableAsOf
{
	int64		time_to;		/* cells before this are read, ms; PG_INT64_MAX: all */
	Datum		shown;			/* in the column ':as_of' */
	bool		given;			/* some moment is asked for */
} HtableAsOf;

extern void htable_asof_init(void);
extern HtableAsOf htable_asof_declared(const HtableMapping *mapping);

/* Returns the setting for a scan that begins.  The scan keeps it as setting_ms, since another role may fetch its rows. */
extern int64 htable_asof_setting(ForeignScanState *node, const HtableMapping *mapping);
extern HtableAsOf htable_asof_with_setting(const HtableMapping *mapping, int64 setting_ms);

/* Might a worker read another moment than its leader?  It gets the setting's value, but not its origin or default. */
extern bool htable_asof_forbids_workers(const EState *estate);

/* Is it what the column shows without a condition?  Then it says nothing where it is written. */
extern bool htable_asof_is_read(const HtableMapping *mapping, Datum value);
extern bool htable_asof_resolve(List *conds, const HtableMapping *mapping, int64 setting_ms,
								const HtableValues *values, HtableAsOf *as_of);

/* ---- pushdown.c: conditions and their values -> byte ranges, time range ---- */

/* The byte strings with "bytes op value" true, of a column whose values have one length. */
extern HtableRangeSet *htable_pushdown_compare(const HtableColumn *column, HtableCompare op,
											   Datum value, Oid type);

/*
 * Where bytes of values are compared: a bound of another type as one of the column's, for
 * which *op lets no fewer pass.  Such bounds never come with "=".
 */
extern Datum htable_pushdown_own(const HtableColumn *column, HtableCompare *op, Datum value, Oid type);

/* The bytes that a value is compared by. */
extern HtableBytes htable_pushdown_bytes(const HtableColumn *column, Datum value);

/* The elements of an array: their type and number, values and nulls. */
extern int	htable_pushdown_elements(Datum array, Oid *type, Datum **elements, bool **nulls);

/*
 * Appends the literal head of a LIKE pattern; true: the pattern is nothing else.
 * (The clause saw to it that the database is UTF8.)
 */
extern bool htable_pushdown_like_head(Datum pattern, StringInfo head);

/* The first cell time (ms) for which every condition may hold; false: there is none. */
extern bool htable_pushdown_times(List *conds, const HtableColumn *timestamp,
								  const HtableValues *values, int64 *from);

/* ---- pushdown_key.c: conditions on the parts of the key -> key ranges ---- */

/* More ranges than these are not made of lists on several parts: later ones are left. */
#define HTABLE_KEY_RANGES_MAX	10000

/* Do the conditions compare so few single values that their bounds may be tight? */
extern bool htable_pushdown_has_few_values(const List *conds, const HtableMapping *mapping);

/* Keys for which every condition of the list may hold. */
extern HtableRangeSet *htable_pushdown_ranges(List *conds, const HtableMapping *mapping,
											  const HtableValues *values);

/* Does the same for the keys whose first parts are those of `key`.  Returns NULL if it lacks them. */
extern HtableRangeSet *htable_pushdown_ranges_behind(List *conds, const HtableMapping *mapping, const HtableValues *values,
													 HtableBytes key, int nparts);

/* Returns the range of all keys with the same first parts as this key, or NULL if the key lacks them. */
extern HtableRangeSet *htable_pushdown_head(const HtableMapping *mapping, HtableBytes key, int nparts);

/* Returns the bytes that follow a string of the part in a key.  The strings of a terminated part hold their terminator. */
static inline HtableBytes
htable_pushdown_behind(const HtableKeyPart *part)
{
	return part->end != HTABLE_PART_TERMINATED ? part->terminator : (HtableBytes) {NULL, 0};
}

/* Are these all the keys of the foreign table? */
extern bool htable_pushdown_is_all(const HtableRangeSet *set, const HtableMapping *mapping);

/* The parts that conditions are about. */
extern Bitmapset *htable_pushdown_parts(List *conds);

/* ---- keycompute.c: parts of the key that are generated columns of other parts ---- */

static inline int
htable_computed_part(const List *cond)
{
	return intVal(lsecond(cond));
}

static inline List *
htable_computed_sources(const List *cond)
{
	return lthird(cond);
}

static inline bool
htable_computed_is_built_in(const List *cond)
{
	return boolVal(llast(cond));
}

typedef struct HtableComputation HtableComputation;

extern HtableComputation *htable_computation_begin(const HtableMapping *mapping, List *cond);
extern void htable_computation_end(HtableComputation *computation);

/* Returns the strings of the part, or NULL if they are unknown.  The set of each source must be a single string. */
extern HtableRangeSet *htable_computation_run(HtableComputation *computation, HtableRangeSet *const *sets);

/* ---- keysalt.c: ranges of salted keys ---- */

/* The row keys of ranges of the key columns: in each bucket one, where keys are salted. */
extern HtableRangeSet *htable_salt_ranges(const HtableMapping *mapping, HtableRangeSet *set);

/* The same of single keys, in the order of the key columns. */
extern HtableRangeSet *htable_salt_points(const HtableMapping *mapping, const HtableRangeSet *points);

/* How many ranges of row keys these are. */
extern int	htable_salt_count(const HtableMapping *mapping, const HtableRangeSet *set);

/* Ranges of the key columns as those of the first bucket's row keys, and back. */
extern HtableRangeSet *htable_salt_first_bucket(const HtableRangeSet *set);
extern HtableRangeSet *htable_salt_strip(HtableRangeSet *set);

/* ---- filterplan.c: conditions on cells -> a filter that region servers run ---- */

/*
 * The most values one condition compares a cell with.  The server tries them
 * one by one on each row, some 80 ns each: a long list is cheaper to check here.
 */
#define HTABLE_FILTER_VALUES_MAX	32

/* AND and OR inside each other; a filter may be some 30 levels deep, a condition takes a few more. */
#define HTABLE_FILTER_DEPTH_MAX		16

/* NULL when cells of the column can be compared with values, else why not. */
extern const char *htable_filterplan_refusal(const HtableColumn *column);

/* What a test "cell op value" of a column is: exact or superset. */
extern HtableClauseState htable_filterplan_compare_state(const HtableColumn *column,
														 bool equality);

/* What a test for an absent (or present) cell is; local: there is none. */
extern HtableClauseState htable_filterplan_null_state(const HtableColumn *column, bool is_null);

/* What a row must pass, with the values of this (re)scan; in shape cells, what a cell must. */
typedef struct HtableTest HtableTest;

/* The conjunction of conditions, NULL when every row passes; *nothing: none does. */
extern HtableTest *htable_filterplan_make(List *conds, const HtableMapping *mapping,
										  const HtableValues *values, bool *nothing);

/* The places of their right sides among the values. */
extern Bitmapset *htable_filterplan_places(List *conds);

/*
 * Shape cells: the families (or qualifiers, by kind) of which a cell must have
 * one, as a List of rc_bytes *; *rest: what it must pass besides.  NIL: any.
 */
extern List *htable_filterplan_names(const HtableTest *test, HtableColumnKind kind,
									 const HtableTest **rest);

/* The filter in memory of the host; never raises; NULL: out of memory. */
extern rc_filter *htable_filterplan_build(const HtableTest *test, const rc_host *host);

/*
 * Does the row pass the test indeed?  The filter lets stand-ins for long values
 * pass.  Cells before `since` do not count.
 */
extern bool htable_filterplan_accepts(const HtableTest *test, const rc_row *row, int64 since);

/*
 * Does a cell that HBase has sent in shape cells really pass the test, which may be NULL?  The
 * QualifierFilter of HBase 2.0.0 to 2.0.2 and 2.1.0 passes every cell whose qualifier is empty, and
 * a raw read may have gone without its filter (htable_releases_fit_read).
 */
extern bool htable_filterplan_keeps_cell(const HtableTest *test, const HtableMapping *mapping, const rc_cell *cell);

/* ... or does no stand-in pass it? */
extern bool htable_filterplan_is_exact(const HtableTest *test);

/* Is it passed by cells with the values that it names, and no others? */
extern bool htable_filterplan_names_values(const HtableTest *test);

/*
 * The compared columns (HtableColumn *) whose longer values HBase keeps apart
 * from its filters, added to a list.
 */
extern List *htable_filterplan_mob_columns(List *conds, const HtableMapping *mapping,
										   const HtableFamilies *families, List *found);

/* ---- filtermerge.c: the same test of rows by fewer comparisons ---- */

/* NULL is allowed. */
extern HtableTest *htable_filterplan_merge(HtableTest *test);

/* ---- columnset.c: the columns and the filter of a read ---- */

/* Asks for all cells of the declared families. */
extern void htable_columnset_families(rc_read *read, const HtableMapping *mapping);

/* How a scan sees every row although it wants few columns (docs/architecture.md). */
typedef enum HtableMarkerRule
{
	HTABLE_MARKER_FAMILIES,		/* whole families are read */
	HTABLE_MARKER_TIMES,		/* ... but no values */
	HTABLE_MARKER_CLAUSE,		/* a wanted column is tested by a clause that is not true for NULL */
	HTABLE_MARKER_AGGREGATE,	/* the query's aggregates pass over rows without the wanted columns */
	HTABLE_MARKER_COLUMN,		/* a NOT NULL column or row_marker is read along */
	HTABLE_MARKER_FIRST_CELL,	/* no column is wanted: the first cell of each row */
	HTABLE_MARKER_FIRST_KEY,	/* ... without its value */
	HTABLE_MARKER_FILTER,		/* the first cell of each row, and the wanted columns */
	HTABLE_MARKER_DECLARED,		/* shape versions: every declared column is read */
	HTABLE_MARKER_CELLS			/* shape cells: each cell is a row of its own */
} HtableMarkerRule;

/*
 * The columns and the filter of a read; memory in the current context.  `test`
 * is what rows must pass, NULL for none.
 */
extern void htable_columnset_fill(rc_read *read, const HtableMapping *mapping,
								  HtableMarkerRule rule, Bitmapset *attnos,
								  AttrNumber marker_attno, const HtableTest *test,
								  HtableHost *host);

/* Lets the read pass over rows that fail another test than that of its filter. */
extern void htable_columnset_accept(rc_read *read, const HtableMapping *mapping, const HtableTest *test);

/*
 * As htable_columnset_fill in shape cells, where rows are cells: only what the query wants of
 * them.  `by_name`: families that the test names are asked for by name, and
 * true comes back; HBase then refuses those that the table has not.
 */
extern bool htable_columnset_fill_cells(rc_read *read, const HtableMapping *mapping,
										Bitmapset *attnos, const HtableTest *test,
										bool by_name, HtableHost *host);

/* Shape cells: must HBase send values, or only where cells are? */
extern bool htable_columnset_wants_values(const HtableMapping *mapping, Bitmapset *attnos);

#endif							/* HTABLE_PUSHDOWN_H */
