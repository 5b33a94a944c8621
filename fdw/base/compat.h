/*
 * compat.h
 *		Every difference between PostgreSQL versions that the project meets.
 *		No other file but compat_ddl.h, which it includes, tests PG_VERSION_NUM.
 */
#ifndef HTABLE_COMPAT_H
#define HTABLE_COMPAT_H

#include "postgres.h"

#if PG_VERSION_NUM < 150000
#error "htable_fdw needs PostgreSQL 15 or later"
#endif

#include "commands/trigger.h"
#include "commands/vacuum.h"
#include "common/jsonapi.h"
#include "executor/executor.h"
#include "lib/dshash.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "parser/parse_type.h"
#include "rewrite/rewriteHandler.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_proc.h"
#include "utils/acl.h"
#include "utils/date.h"
#include "utils/jsonb.h"
#include "utils/memutils.h"
#include "utils/selfuncs.h"
#include "utils/pg_locale.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"
#include "utils/tuplesort.h"
#include "utils/wait_event.h"

/*
 * 16: extensions are built with hidden visibility, so what PostgreSQL loads is
 * marked.  Before, the marks were empty and functions had none.
 */
#if PG_VERSION_NUM < 160000
#undef PGDLLEXPORT
#define PGDLLEXPORT __attribute__((visibility("default")))
#undef PG_FUNCTION_INFO_V1
#define PG_FUNCTION_INFO_V1(funcname) \
extern PGDLLEXPORT Datum funcname(PG_FUNCTION_ARGS); \
extern PGDLLEXPORT const Pg_finfo_record *CppConcat(pg_finfo_, funcname) (void); \
const Pg_finfo_record * \
CppConcat(pg_finfo_, funcname) (void) \
{ \
	static const Pg_finfo_record info = {1}; \
	return &info; \
} \
extern int	no_such_variable
#endif

/* 18: pg_noreturn goes before the declaration instead */
#if PG_VERSION_NUM >= 180000
#define pg_attribute_noreturn() __attribute__((noreturn))
#endif

#if PG_VERSION_NUM >= 160000
#include "nodes/miscnodes.h"

/* input functions report bad values without an error */
#define HTABLE_HAVE_SOFT_INPUT 1
#endif
#include "utils/datetime.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#if PG_VERSION_NUM >= 180000
#include "commands/explain_format.h"
#include "commands/explain_state.h"
#endif

/* 16: PG_RETURN in SRFs and InitMaterializedSRF were renamed from SetSingleFuncCall */
#if PG_VERSION_NUM < 160000
#define InitMaterializedSRF(fcinfo, flags) SetSingleFuncCall(fcinfo, flags)
#endif

/* 17: extensions name their own wait events */
static inline uint32
compat_wait_event(const char *name)
{
#if PG_VERSION_NUM >= 170000
	return WaitEventExtensionNew(name);
#else
	(void) name;
	return PG_WAIT_EXTENSION;
#endif
}

/* 17: wait event sets belong to a resource owner (NULL: the session) */
static inline WaitEventSet *
compat_create_wait_event_set(int nevents)
{
#if PG_VERSION_NUM >= 170000
	return CreateWaitEventSet(NULL, nevents);
#else
	return CreateWaitEventSet(TopMemoryContext, nevents);
#endif
}

/* 16: a repalloc that returns NULL when memory is short */
static inline void *
compat_repalloc_no_oom(MemoryContext context, void *ptr, Size size)
{
#if PG_VERSION_NUM >= 160000
	(void) context;
	return repalloc_extended(ptr, size, MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
#else
	/* the chunk's space counts its header, which is aset.c's AllocChunkData */
#ifdef MEMORY_CONTEXT_CHECKING
	Size		header = MAXALIGN(2 * sizeof(Size) + sizeof(void *));
#else
	Size		header = MAXALIGN(sizeof(Size) + sizeof(void *));
#endif
	Size		old = GetMemoryChunkSpace(ptr) - header;
	void	   *bigger;

	bigger = MemoryContextAllocExtended(context, size, MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
	if (bigger == NULL)
		return NULL;
	memcpy(bigger, ptr, Min(old, size));
	pfree(ptr);
	return bigger;
#endif
}

/* 16: what a setting's check hook leaves behind has an allocator of its own; NULL: out of memory */
static inline void *
compat_guc_alloc(Size size)
{
#if PG_VERSION_NUM >= 160000
	return guc_malloc(LOG, size);
#else
	return malloc(size);
#endif
}

/* 16: DecodeDateTime tells more of what is wrong */
static inline int
compat_decode_date_time(char **field, int *ftype, int nf, int *dtype, struct pg_tm *tm,
						fsec_t *fsec, int *zone)
{
#if PG_VERSION_NUM >= 160000
	DateTimeErrorExtra extra;

	return DecodeDateTime(field, ftype, nf, dtype, tm, fsec, zone, &extra);
#else
	return DecodeDateTime(field, ftype, nf, dtype, tm, fsec, zone);
#endif
}

/* 18: locale objects say it themselves */
static inline bool
compat_collate_is_c(Oid collation)
{
#if PG_VERSION_NUM >= 180000
	return pg_newlocale_from_collation(collation)->collate_is_c;
#else
	return lc_collate_is_c(collation);
#endif
}

/* 16: who runs the scan is in the plan node, before it was in the range table */
static inline Oid
compat_scan_user(ForeignScanState *node)
{
	ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
#if PG_VERSION_NUM >= 160000
	Oid			user = plan->checkAsUser;
#else
	Oid			user = exec_rt_fetch(plan->scan.scanrelid, node->ss.ps.state)->checkAsUser;
#endif

	return OidIsValid(user) ? user : GetUserId();
}

/* 16: likewise for what is written */
static inline Oid
compat_result_user(ResultRelInfo *relinfo, EState *estate)
{
#if PG_VERSION_NUM >= 160000
	Oid			user = ExecGetResultRelCheckAsUser(relinfo, estate);
#else
	Index		rti = relinfo->ri_RangeTableIndex;
	Oid			user;

	if (rti == 0)
		rti = relinfo->ri_RootResultRelInfo->ri_RangeTableIndex;
	user = exec_rt_fetch(rti, estate)->checkAsUser;
#endif

	return OidIsValid(user) ? user : GetUserId();
}

/* 16: the privileges that a statement needs on a relation have left the range table */
static inline AclMode
compat_required_privileges(EState *estate, RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 160000
	return rte->perminfoindex == 0 ? 0 : list_nth_node(RTEPermissionInfo, estate->es_rteperminfos, rte->perminfoindex - 1)->requiredPerms;
#else
	return rte->rtekind == RTE_RELATION ? rte->requiredPerms : 0;
#endif
}

/* 17: an estimate that looks at statistics too */
static inline double
compat_estimate_array_length(PlannerInfo *root, Node *array)
{
#if PG_VERSION_NUM >= 170000
	return estimate_array_length(root, array);
#else
	(void) root;
	return estimate_array_length(array);
#endif
}

/* 16: one object_aclcheck for every catalogue */
static inline AclResult
compat_foreign_server_aclcheck(Oid serverid, Oid roleid, AclMode mode)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(ForeignServerRelationId, serverid, roleid, mode);
#else
	return pg_foreign_server_aclcheck(serverid, roleid, mode);
#endif
}

static inline AclResult
compat_function_aclcheck(Oid function, Oid roleid, AclMode mode)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(ProcedureRelationId, function, roleid, mode);
#else
	return pg_proc_aclcheck(function, roleid, mode);
#endif
}

/* 17: fdw_restrictinfo; 18: disabled_nodes */
static inline ForeignPath *
compat_create_foreignscan_path(PlannerInfo *root, RelOptInfo *rel, double rows,
							   Cost startup_cost, Cost total_cost, List *pathkeys,
							   Relids required_outer)
{
#if PG_VERSION_NUM >= 180000
	return create_foreignscan_path(root, rel, NULL, rows, 0, startup_cost, total_cost,
								   pathkeys, required_outer, NULL, NIL, NIL);
#elif PG_VERSION_NUM >= 170000
	return create_foreignscan_path(root, rel, NULL, rows, startup_cost, total_cost,
								   pathkeys, required_outer, NULL, NIL, NIL);
#else
	return create_foreignscan_path(root, rel, NULL, rows, startup_cost, total_cost,
								   pathkeys, required_outer, NULL, NIL);
#endif
}

static inline ForeignPath *
compat_create_foreign_upper_path(PlannerInfo *root, RelOptInfo *rel, PathTarget *target, double rows,
								 Cost startup_cost, Cost total_cost, Path *outer, List *private)
{
#if PG_VERSION_NUM >= 180000
	return create_foreign_upper_path(root, rel, target, rows, 0, startup_cost, total_cost, NIL, outer, NIL, private);
#elif PG_VERSION_NUM >= 170000
	return create_foreign_upper_path(root, rel, target, rows, startup_cost, total_cost, NIL, outer, NIL, private);
#else
	return create_foreign_upper_path(root, rel, target, rows, startup_cost, total_cost, NIL, outer, private);
#endif
}

/* 18: the members for partitions and arms of UNION ALL are kept apart from the others */
static inline List *
compat_eclass_members(EquivalenceClass *ec, const RelOptInfo *rel)
{
#if PG_VERSION_NUM >= 180000
	EquivalenceMemberIterator iterator;
	EquivalenceMember *member;
	List	   *members = NIL;

	setup_eclass_member_iterator(&iterator, ec, rel->relids);
	while ((member = eclass_member_iterator_next(&iterator)) != NULL)
		members = lappend(members, member);
	return members;
#else
	return ec->ec_members;
#endif
}

/* 18: paths count what is disabled below them, before it was in their costs */
static inline void
compat_copy_disabled(Path *path, const Path *below)
{
#if PG_VERSION_NUM >= 180000
	path->disabled_nodes = below->disabled_nodes;
#endif
}

/* 19: whether nested loops are wanted is said of each join */
static inline bool
compat_wants_nestloop(const JoinPathExtraData *extra)
{
#if PG_VERSION_NUM >= 190000
	return (extra->pgs_mask & PGS_NESTLOOP_PLAIN) != 0;
#else
	return enable_nestloop;
#endif
}

/* 19: ... and which kind of them it is */
static inline void
compat_initial_cost_nestloop(PlannerInfo *root, JoinCostWorkspace *workspace, JoinType type,
							 Path *outer, Path *inner, JoinPathExtraData *extra)
{
#if PG_VERSION_NUM >= 190000
	initial_cost_nestloop(root, workspace, type, PGS_NESTLOOP_PLAIN, outer, inner, extra);
#else
	initial_cost_nestloop(root, workspace, type, outer, inner, extra);
#endif
}

/*
 * 19: the outer side of a JOIN_UNIQUE_OUTER has each row once.  Before, that is
 * for who joins it to see to; NULL: its rows cannot be told apart.
 */
static inline Path *
compat_unique_path(PlannerInfo *root, RelOptInfo *outer, SpecialJoinInfo *sjinfo)
{
#if PG_VERSION_NUM >= 190000
	return outer->cheapest_total_path;
#else
	return (Path *) create_unique_path(root, outer, outer->cheapest_total_path, sjinfo);
#endif
}

/* 16: columns say which outer joins may make them NULL.  The first is to be the same as the other, also in that. */
static inline bool
compat_take_nulling(Node *to, const Node *from)
{
	if (IsA(to, Var) && IsA(from, Var) && ((Var *) to)->varno == ((const Var *) from)->varno &&
		((Var *) to)->varattno == ((const Var *) from)->varattno)
	{
#if PG_VERSION_NUM >= 160000
		((Var *) to)->varnullingrels = bms_copy(((const Var *) from)->varnullingrels);
#endif
		return true;
	}
	if (IsA(to, PlaceHolderVar) && IsA(from, PlaceHolderVar) &&
		((PlaceHolderVar *) to)->phid == ((const PlaceHolderVar *) from)->phid)
	{
#if PG_VERSION_NUM >= 160000
		((PlaceHolderVar *) to)->phnullingrels = bms_copy(((const PlaceHolderVar *) from)->phnullingrels);
#endif
		return true;
	}
	return false;
}

/* 17: transactions may have a time-out */
static inline void
compat_disable_transaction_timeout(void)
{
#if PG_VERSION_NUM >= 170000
	disable_timeout(TRANSACTION_TIMEOUT, false);
#endif
}

/* 18: a query's plan is run once */
#if PG_VERSION_NUM >= 180000
#define COMPAT_EXECUTOR_RUN_PARAMS	QueryDesc *queryDesc, ScanDirection direction, uint64 count
#define COMPAT_EXECUTOR_RUN_ARGS	queryDesc, direction, count
#else
#define COMPAT_EXECUTOR_RUN_PARAMS	QueryDesc *queryDesc, ScanDirection direction, uint64 count, bool execute_once
#define COMPAT_EXECUTOR_RUN_ARGS	queryDesc, direction, count, execute_once
#endif

/* 16: nullable_relids went away */
static inline List *
compat_build_expression_pathkey(PlannerInfo *root, Expr *expr, Oid opno, Relids rel, bool create)
{
#if PG_VERSION_NUM >= 160000
	return build_expression_pathkey(root, expr, opno, rel, create);
#else
	return build_expression_pathkey(root, expr, NULL, opno, rel, create);
#endif
}

/* 18: a sort key holds the comparison type, before it was btree's strategy */
static inline bool
compat_pathkey_is_ascending(PathKey *pathkey)
{
#if PG_VERSION_NUM >= 180000
	return pathkey->pk_cmptype == COMPARE_LT;
#else
	return pathkey->pk_strategy == BTLessStrategyNumber;
#endif
}

/*
 * 16: find_nonnullable_vars returns sets of attribute numbers instead of Vars.
 * Is column attno of relation relid one that makes the clauses not true when
 * it is NULL?
 */
static inline bool
compat_clauses_reject_null(List *clauses, Index relid, AttrNumber attno)
{
	List	   *found = find_nonnullable_vars((Node *) clauses);
#if PG_VERSION_NUM >= 160000
	Bitmapset  *attnos;

	if ((int) relid >= list_length(found))
		return false;
	attnos = list_nth(found, relid);
	return bms_is_member(attno - FirstLowInvalidHeapAttributeNumber, attnos);
#else
	ListCell   *lc;

	foreach(lc, found)
	{
		Var		   *var = lfirst_node(Var, lc);

		if (var->varno == (int) relid && var->varattno == attno)
			return true;
	}
	return false;
#endif
}

/* 16: the closest match for a hint, as core's own */
#if PG_VERSION_NUM < 160000
typedef struct ClosestMatchState
{
	const char *source;
	int			min_d;			/* distance of the best match, -1 for none */
	int			max_d;
	const char *match;
} ClosestMatchState;

static inline void
initClosestMatch(ClosestMatchState *state, const char *source, int max_d)
{
	state->source = source;
	state->min_d = -1;
	state->max_d = max_d;
	state->match = NULL;
}

static inline void
updateClosestMatch(ClosestMatchState *state, const char *candidate)
{
	int			dist;

	/* what varstr_levenshtein takes at most, checked first because it raises */
	if (state->source[0] == '\0' || strlen(state->source) > 255)
		return;
	dist = varstr_levenshtein_less_equal(state->source, strlen(state->source),
										 candidate, strlen(candidate), 1, 1, 1,
										 state->max_d, true);
	if (dist <= state->max_d && dist <= (int) strlen(state->source) / 2 &&
		(state->min_d == -1 || dist < state->min_d))
	{
		state->min_d = dist;
		state->match = candidate;
	}
}

static inline const char *
getClosestMatch(ClosestMatchState *state)
{
	return state->match;
}
#endif

/* 17: domain checks that report without an error */
#if PG_VERSION_NUM >= 170000
#define HTABLE_HAVE_SOFT_DOMAIN 1
#endif

/* ... before, what may fail runs in a subtransaction, which parallel queries cannot have */
#define COMPAT_SOFT_ERRORS_IN_PARALLEL (PG_VERSION_NUM >= 170000)

/* 19: for a description of rows that was made by hand, before it is used */
static inline void
compat_finish_tuple_desc(TupleDesc desc)
{
#if PG_VERSION_NUM >= 190000
	TupleDescFinalize(desc);
#endif
}

/* 18: a NOT NULL that is NOT VALID promises nothing yet */
static inline bool
compat_attribute_not_null(TupleDesc desc, int i)
{
#if PG_VERSION_NUM >= 180000
	return TupleDescCompactAttr(desc, i)->attnullability == ATTNULLABLE_VALID;
#else
	return TupleDescAttr(desc, i)->attnotnull;
#endif
}

/* 18: check constraints may be NOT ENFORCED */
#if PG_VERSION_NUM >= 180000
#define compat_check_is_enforced(check) ((check)->ccenforced)
#else
#define compat_check_is_enforced(check) true
#endif

/* 18: generated columns that are computed when read, and stored nowhere */
static inline bool
compat_attribute_is_virtual(Form_pg_attribute att)
{
#if PG_VERSION_NUM >= 180000
	return att->attgenerated == ATTRIBUTE_GENERATED_VIRTUAL;
#else
	(void) att;
	return false;
#endif
}

/*
 * 17: memory that all sessions share can be had without preloading; before, segment.c
 * does it.  NULL: there is none.  Errors: out of memory.  19: the initializer has another
 * argument, and tranches of locks are named when they are made.
 */
#if PG_VERSION_NUM >= 170000
#include "storage/dsm_registry.h"

#if PG_VERSION_NUM >= 190000
static inline void
compat_segment_init(void *ptr, void *init)
{
	((void (*) (void *)) init) (ptr);
}
#endif

static inline void *
compat_shared_segment(const char *name, Size size, void (*init) (void *ptr))
{
	bool		found;

#if PG_VERSION_NUM >= 190000
	return GetNamedDSMSegment(name, size, compat_segment_init, &found, (void *) init);
#else
	return GetNamedDSMSegment(name, size, init, &found);
#endif
}
#else
#define COMPAT_SEGMENTS_BY_FILE 1

extern void *compat_shared_segment(const char *name, Size size, void (*init) (void *ptr));
#endif

/* For the initializer, then for each session. */
static inline void
compat_lwlock_init(LWLock *lock, const char *name)
{
#if PG_VERSION_NUM >= 190000
	LWLockInitialize(lock, LWLockNewTrancheId(name));
#else
	LWLockInitialize(lock, LWLockNewTrancheId());
#endif
}

static inline void
compat_lwlock_attach(LWLock *lock, const char *name)
{
#if PG_VERSION_NUM < 190000
	LWLockRegisterTranche(lock->tranche, name);
#endif
}

/* 17: a shared hash table needs a function that copies its keys. */
static inline dshash_parameters
compat_dshash_parameters(size_t key_size, size_t entry_size, int tranche)
{
	return (dshash_parameters) {
		.key_size = key_size,
		.entry_size = entry_size,
		.compare_function = dshash_memcmp,
		.hash_function = dshash_memhash,
#if PG_VERSION_NUM >= 170000
		.copy_function = dshash_memcpy,
#endif
		.tranche_id = tranche
	};
}

/* The next Datum of a sort without NULLs, as a copy.  16: it need not be one. */
static inline bool
compat_sorted_datum(Tuplesortstate *sort, Datum *value)
{
	bool		isnull;

#if PG_VERSION_NUM >= 160000
	return tuplesort_getdatum(sort, true, true, value, &isnull, NULL);
#else
	return tuplesort_getdatum(sort, true, value, &isnull, NULL);
#endif
}

/* 19: values of jsonb are put together in one struct */
#if PG_VERSION_NUM >= 190000
typedef JsonbInState CompatJsonbState;
#else
typedef struct CompatJsonbState
{
	JsonbValue *result;
	JsonbParseState *parse_state;
} CompatJsonbState;
#endif

static inline void
compat_jsonb_push(CompatJsonbState *state, JsonbIteratorToken token, JsonbValue *value)
{
#if PG_VERSION_NUM >= 190000
	pushJsonbValue(state, token, value);
#else
	state->result = pushJsonbValue(&state->parse_state, token, value);
#endif
}

/* 17: the caller may provide the memory of a lexer.  This one takes UTF-8, and leaves the escapes in strings. */
static inline JsonLexContext *
compat_json_lexer(const char *json, Size len)
{
#if PG_VERSION_NUM >= 170000
	return makeJsonLexContextCstringLen(NULL, json, len, PG_UTF8, false);
#else
	return makeJsonLexContextCstringLen(unconstify(char *, json), len, PG_UTF8, false);
#endif
}

/* 18: it is said whether VACUUM or ANALYZE is to be delayed */
static inline void
compat_analyze_delay_point(void)
{
#if PG_VERSION_NUM >= 180000
	vacuum_delay_point(true);
#else
	vacuum_delay_point();
#endif
}

/* 16: the last argument is a context for soft errors, in place of missing_ok. */
#if PG_VERSION_NUM >= 160000
#define compat_parse_type(name, typid, typmod) ((void) parseTypeString(name, typid, typmod, NULL))
#else
#define compat_parse_type(name, typid, typmod) parseTypeString(name, typid, typmod, false)
#endif

/*
 * 19: by soft errors.  A date, or a timestamp, as a timestamp with or without time zone;
 * *overflow: its sign, where it is beyond all that are finite.
 */
static inline int64
compat_moment(Datum value, bool is_date, bool with_zone, int *overflow)
{
#if PG_VERSION_NUM >= 190000
	ErrorSaveContext context = {T_ErrorSaveContext};
	int64		moment = !is_date ? timestamp2timestamptz_safe(DatumGetTimestamp(value), (Node *) &context) :
		with_zone ? date2timestamptz_safe(DatumGetDateADT(value), (Node *) &context) :
		date2timestamp_safe(DatumGetDateADT(value), (Node *) &context);

	*overflow = !context.error_occurred ? 0 : TIMESTAMP_IS_NOBEGIN(moment) ? -1 : 1;
	return moment;
#else
	*overflow = 0;
	return !is_date ? timestamp2timestamptz_opt_overflow(DatumGetTimestamp(value), overflow) :
		with_zone ? date2timestamptz_opt_overflow(DatumGetDateADT(value), overflow) :
		date2timestamp_opt_overflow(DatumGetDateADT(value), overflow);
#endif
}

/* 16: other arguments, and 18 one more.  False: a trigger does not want the row changed. */
static inline bool
compat_before_update(EState *estate, EPQState *epqstate, ResultRelInfo *relinfo, HeapTuple old, TupleTableSlot *slot)
{
#if PG_VERSION_NUM >= 180000
	return ExecBRUpdateTriggers(estate, epqstate, relinfo, NULL, old, slot, NULL, NULL, false);
#elif PG_VERSION_NUM >= 160000
	return ExecBRUpdateTriggers(estate, epqstate, relinfo, NULL, old, slot, NULL, NULL);
#else
	return ExecBRUpdateTriggers(estate, epqstate, relinfo, NULL, old, slot, NULL);
#endif
}

/* 18: RETURNING knows the row as it was, too.  This walker also enters sub-selects. */
static inline bool
compat_returns_old(Node *node, void *context)
{
#if PG_VERSION_NUM >= 180000
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varreturningtype == VAR_RETURNING_OLD;
	if (IsA(node, ReturningExpr) && ((ReturningExpr *) node)->retold)
		return true;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, compat_returns_old, context, 0);
	return expression_tree_walker(node, compat_returns_old, context);
#else
	return false;
#endif
}

/* 19: ON CONFLICT may select, too; and EXPLAIN comes along to planner_hook. */
#if PG_VERSION_NUM >= 190000
#define OnConflictSetState OnConflictActionState
#define COMPAT_PLANNER_PARAMETERS Query *query, const char *text, int options, ParamListInfo params, ExplainState *explain
#define COMPAT_PLANNER_ARGUMENTS query, text, options, params, explain
#else
#define COMPAT_PLANNER_PARAMETERS Query *query, const char *text, int options, ParamListInfo params
#define COMPAT_PLANNER_ARGUMENTS query, text, options, params
#endif

/* 17: the join condition of MERGE has a field of its own.  Returns NULL if the target is a view with WHERE. */
static inline Node *
compat_merge_condition(const Query *query)
{
#if PG_VERSION_NUM >= 170000
	return query->jointree->quals == NULL ? query->mergeJoinCondition : NULL;
#else
	return query->jointree->quals;
#endif
}

/* 17: an UPDATE may be of rows that the source has not. */
static inline bool
compat_action_matched(const MergeAction *action)
{
#if PG_VERSION_NUM >= 170000
	return action->matchKind == MERGE_WHEN_MATCHED;
#else
	return action->matched;
#endif
}

/* 17: RETURNING of MERGE may tell what was done.  This walker also enters sub-selects. */
static inline bool
compat_names_action(Node *node, void *context)
{
#if PG_VERSION_NUM >= 170000
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, compat_names_action, context, 0);
	return IsA(node, MergeSupportFunc) || expression_tree_walker(node, compat_names_action, context);
#else
	return false;
#endif
}

/* Takes away what is only of a MERGE. */
static inline void
compat_forget_merge(Query *query)
{
	query->mergeActionList = NIL;
	query->jointree->quals = NULL;
#if PG_VERSION_NUM >= 170000
	query->mergeJoinCondition = NULL;
	query->mergeTargetRelation = 0;
#else
	query->mergeUseOuterJoin = false;
#endif
}

/* 16: rights that a statement needs stand apart from the range table. */
static inline void
compat_need_no_rights(RangeTblEntry *entry)
{
#if PG_VERSION_NUM >= 160000
	entry->perminfoindex = 0;
#else
	entry->requiredPerms = 0;
	entry->selectedCols = entry->insertedCols = entry->updatedCols = NULL;
#endif
}

#include "compat_ddl.h"

#endif							/* HTABLE_COMPAT_H */
