/*
 * file_prune.c
 *		Skips partition directories whose values refute a qual.
 *
 * Only a directory listing shows which columns are partition keys, so all quals are also tested on each row.  A column
 * does not prune if a field of the records overrides its directory, which partition_fields.c decides.
 */
#include "partitions.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/nodeSubplan.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

/* Result of a qual on a directory's partition values.  In this order, AND is the minimum and OR the maximum. */
typedef enum QualResult
{
	QUAL_FALSE,
	QUAL_UNKNOWN,
	QUAL_TRUE
} QualResult;

/* A qual, or an argument of one.  AND and OR are split up, so that the values of an upper directory can refute them. */
typedef struct PruningCondition
{
	Expr	   *expr;
	List	   *arguments;		/* For AND and OR: a PruningCondition for each argument. */
	Bitmapset  *columns;		/* Attribute numbers, offset as by pull_varattnos. */
	Bitmapset  *parameters;		/* IDs of the PARAM_EXEC parameters in the expression. */
	ExprState  *state;			/* Initialized on first use; NULL until then. */
	ExprContext *econtext;
	bool		was_decided;	/* Whether some directory's path had values for all columns of this condition. */
} PruningCondition;

/* A column that the quals use, and that may be a partition key. */
typedef struct PruningColumn
{
	int			field;			/* Index in table->fields. */
	int			member;			/* Attribute number, offset as in PruningCondition.columns. */
	HtableFileType *type;		/* The base type; domain constraints are checked only on rows. */
	bool		is_in_records;	/* The records' field overrides the directory, so the column must not prune. */
	const HtableHivePartition *partition;	/* The column's partition in the directory being tested. */
	NullableDatum value;		/* That partition's value as a Datum. */
} PruningColumn;

struct HtablePruner
{
	MemoryContext context;
	HtableFileTable *table;
	ExprContext *econtext;
	List	   *conditions;
	List	   *columns;
	bool		has_tested;
};

/* ---- quals ---- */

static bool
collect_exec_param_ids(Node *node, Bitmapset **found)
{
	if (node != NULL && IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*found = bms_add_member(*found, ((Param *) node)->paramid);
	return expression_tree_walker(node, collect_exec_param_ids, found);
}

static List *
make_pruning_conditions(List *exprs, Index varno)
{
	List	   *conditions = NIL;

	check_stack_depth();
	foreach_ptr(Expr, expr, exprs)
	{
		PruningCondition *condition = palloc0(sizeof(PruningCondition));

		condition->expr = expr;
		pull_varattnos((Node *) expr, varno, &condition->columns);
		collect_exec_param_ids((Node *) expr, &condition->parameters);
		if (is_andclause(condition->expr) || is_orclause(condition->expr))
			condition->arguments = make_pruning_conditions(((BoolExpr *) condition->expr)->args, varno);
		conditions = lappend(conditions, condition);
	}
	return conditions;
}

HtablePruner *
htable_pruner_create(HtableFileTable *table, List *quals, Index varno, ExprContext *econtext)
{
	HtablePruner *pruner = palloc(sizeof(HtablePruner));
	Bitmapset  *used = NULL;

	*pruner = (HtablePruner) {CurrentMemoryContext, table, econtext, make_pruning_conditions(quals, varno)};
	econtext->ecxt_scantuple =
		ExecStoreAllNullTuple(MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(table->rel)),
													   &TTSOpsVirtual));
	pull_varattnos((Node *) quals, varno, &used);
	for (int i = 0; i < table->nfields; i++)
	{
		const HtableFileType *type = table->fields[i].type;
		int			member = table->fields[i].index + 1 - FirstLowInvalidHeapAttributeNumber;
		PruningColumn *column;

		if (!bms_is_member(member, used) || type->kind == HTABLE_FILE_ARRAY || type->kind == HTABLE_FILE_COMPOSITE)
			continue;
		/* Skip a domain column that tolerates bad values: a value that the domain rejects becomes NULL in its rows. */
		if (table->fields[i].tolerant && type->codec->typid != type->base)
			continue;
		column = palloc(sizeof(PruningColumn));
		*column = (PruningColumn) {
			i, member, htable_file_type_create(type->base, type->base_typmod, table->options, table->fields[i].name)
		};
		column->type->unix_time = type->unix_time;
		pruner->columns = lappend(pruner->columns, column);
	}
	return pruner;
}

static bool
is_user_defined_function(Oid function, void *ignored)
{
	return function >= FirstNormalObjectId;
}

static bool
expr_runs_user_defined_code(Node *node, void *ignored)
{
	return node != NULL &&
		(IsA(node, CoerceToDomain) || check_functions_in_node(node, is_user_defined_function, NULL) ||
		 expression_tree_walker(node, expr_runs_user_defined_code, NULL));
}

static void *
evaluate_qual(void *arg)
{
	PruningCondition *condition = arg;

	return makeBoolean(ExecQual(condition->state, condition->econtext));
}

/*
 * Evaluates a condition on the `known` columns of a directory.  The result is unknown if the qual raises an error for a
 * value, since another qual might exclude the directory's rows first.
 */
static QualResult
evaluate_on_partition_values(HtablePruner *pruner, PruningCondition *condition, const Bitmapset *known)
{
	Boolean    *result;

	check_stack_depth();
	if (condition->arguments != NIL)
	{
		QualResult	decisive = is_orclause(condition->expr) ? QUAL_TRUE : QUAL_FALSE;
		QualResult	verdict = decisive == QUAL_TRUE ? QUAL_FALSE : QUAL_TRUE;

		for (int i = 0; i < list_length(condition->arguments) && verdict != decisive; i++)
		{
			QualResult	next = evaluate_on_partition_values(pruner, list_nth(condition->arguments, i), known);

			verdict = decisive == QUAL_TRUE ? Max(verdict, next) : Min(verdict, next);
		}
		return verdict;
	}
	if (!bms_is_subset(condition->columns, known))
		return QUAL_UNKNOWN;
	if (condition->state == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(pruner->context);

		condition->state = ExecInitQual(list_make1(condition->expr), NULL);
		condition->econtext = pruner->econtext;
		MemoryContextSwitchTo(caller);
	}
	/* Run the InitPlans now: they keep resources, so they must not start in the subtransaction below. */
	if (pruner->econtext->ecxt_param_exec_vals != NULL)
		ExecSetParamPlanMulti(condition->parameters, pruner->econtext);
	result = htable_try_evaluate(evaluate_qual, condition,
								 IsInParallelMode() && !expr_runs_user_defined_code((Node *) condition->expr, NULL),
								 NULL);
	if (result == NULL)
		return QUAL_UNKNOWN;
	return boolVal(result) ? QUAL_TRUE : QUAL_FALSE;
}

static bool
convert_partition_value(void *arg)
{
	PruningColumn *column = arg;

	return htable_partition_to_datum(column->type, column->partition, &column->value, NULL);
}

/* Stores a directory's partition values in the scan tuple, and returns the set of columns that got a value. */
static Bitmapset *
store_partition_values_in_slot(HtablePruner *pruner, const char *directory)
{
	TupleTableSlot *slot = pruner->econtext->ecxt_scantuple;
	List	   *partitions = htable_parse_path_partitions(directory);
	Bitmapset  *known = NULL;

	foreach_ptr(PruningColumn, column, pruner->columns)
	{
		int			index = pruner->table->fields[column->field].index;

		column->partition = htable_find_partition_of_column(pruner->table, column->field, partitions, NULL);
		if (column->partition == NULL || column->is_in_records ||
			!htable_run_ignoring_data_errors(convert_partition_value, column))
			continue;
		slot->tts_values[index] = column->value.value;
		slot->tts_isnull[index] = column->value.isnull;
		known = bms_add_member(known, column->member);
	}
	return known;
}

bool
htable_pruner_keeps_directory(void *arg, const char *directory)
{
	HtablePruner *pruner = arg;
	MemoryContext caller = MemoryContextSwitchTo(pruner->econtext->ecxt_per_tuple_memory);
	Bitmapset  *known = store_partition_values_in_slot(pruner, directory);
	Bitmapset  *refuting = NULL;
	bool		admits = true;

	for (int i = 0; i < list_length(pruner->conditions) && admits; i++)
	{
		PruningCondition *condition = list_nth(pruner->conditions, i);

		if (!bms_overlap(condition->columns, known))
			continue;
		pruner->has_tested = true;
		condition->was_decided |= bms_is_subset(condition->columns, known);
		admits = evaluate_on_partition_values(pruner, condition, known) != QUAL_FALSE;
		if (!admits)
			refuting = bms_intersect(condition->columns, known);
	}
	foreach_ptr(const PruningColumn, column, pruner->columns)
		pruner->table->fields[column->field].prunes |= bms_is_member(column->member, refuting);
	MemoryContextSwitchTo(caller);
	ResetExprContext(pruner->econtext);
	return admits;
}

bool
htable_pruner_tested_any_qual(const HtablePruner *pruner)
{
	return pruner->has_tested;
}

bool
htable_qual_was_decided_by_path(const HtablePruner *pruner, int nth)
{
	return ((PruningCondition *) list_nth(pruner->conditions, nth))->was_decided;
}

List *
htable_list_files_with_pruning(HtablePruner *pruner, HtableFileStorage *storage)
{
	HtableFileTable *table = pruner->table;
	bool		pruned_wrongly = false;
	List	   *files;

	for (int i = 0; i < table->nfields; i++)
		table->fields[i].prunes = false;
	files = htable_file_search(&(HtableFileSearch) {storage, table, pruner->econtext->ecxt_estate,
													htable_pruner_keeps_directory, pruner});
	foreach_ptr(PruningColumn, column, pruner->columns)
	{
		if (table->fields[column->field].prunes && !htable_column_is_partition_only(table, column->field) &&
			htable_field_overrides_partition(table, storage, column->field, files))
			pruned_wrongly = column->is_in_records = true;
	}
	if (pruned_wrongly)
		return htable_list_files_with_pruning(pruner, storage);
	return files;
}
