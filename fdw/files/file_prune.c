/*
 * file_prune.c
 *		Skips partition directories whose values refute a qual.
 *
 * Only a directory listing shows which columns are partition keys, so all quals are also tested on each row.  A field
 * in the records overrides the directory's value.  A column therefore prunes only if sampled records lack it, and
 * file_partitions.c raises an error if a later record contradicts its directory.
 */
#include "partitions.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/nodeSubplan.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

/* Number of records sampled from the beginning of a file, to see whether they have a partition key as a field. */
#define MAX_SAMPLED_RECORDS_PER_FILE		100

/*
 * Maximum number of files opened to see whether records have a partition key as a field.  The largest are tried first,
 * since part files are often empty.
 */
#define MAX_SAMPLED_FILES	4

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
	bool		is_sampled;		/* Records have been sampled for this field, or need not be. */
	bool		is_in_records;	/* Records may have this field, so the column must not prune. */
	const HtableHivePartition *partition;	/* The column's partition in the directory being tested. */
	NullableDatum value;		/* That partition's value as a Datum. */
} PruningColumn;

struct HtablePruner
{
	MemoryContext context;
	HtableFileTable *table;
	HtableFileStorage *storage;
	ExprContext *econtext;
	List	   *conditions;
	List	   *columns;
	bool		has_tested;

	/* State for sampling records, to see whether they have a partition key as a field. */
	List	   *candidates;
	const HtableFileEntry *file;
};

/*
 * Calls `run`, and returns false if it raises an error about data or storage.  The scan will raise that error again
 * if a row depends on that directory or file.
 */
static bool
run_ignoring_data_errors(bool (*run) (void *), void *arg)
{
	ErrorData  *error = htable_attempt(run, arg, !IsInParallelMode());
	int			category = error != NULL ? ERRCODE_TO_CATEGORY(error->sqlerrcode) : 0;

	if (error != NULL && category != ERRCODE_DATA_EXCEPTION && category != ERRCODE_SYSTEM_ERROR &&
		category != ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION && category != ERRCODE_FEATURE_NOT_SUPPORTED)
		ReThrowError(error);
	return error == NULL;
}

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
	ListCell   *lc;

	check_stack_depth();
	foreach(lc, exprs)
	{
		PruningCondition *condition = palloc0(sizeof(PruningCondition));

		condition->expr = lfirst(lc);
		pull_varattnos(lfirst(lc), varno, &condition->columns);
		collect_exec_param_ids(lfirst(lc), &condition->parameters);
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

	*pruner = (HtablePruner) {CurrentMemoryContext, table, NULL, econtext, make_pruning_conditions(quals, varno)};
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
			i, member, htable_file_type_create(type->base, type->base_typmod, table->options, table->fields[i].name),
			.is_sampled = htable_column_is_partition_only(table, i)
		};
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
	return result == NULL ? QUAL_UNKNOWN : boolVal(result) ? QUAL_TRUE : QUAL_FALSE;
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
	ListCell   *lc;

	foreach(lc, pruner->columns)
	{
		PruningColumn *column = lfirst(lc);
		int			index = pruner->table->fields[column->field].index;

		column->partition = htable_find_partition_of_column(pruner->table, column->field, partitions, NULL);
		if (column->partition == NULL || column->is_in_records ||
			!run_ignoring_data_errors(convert_partition_value, column))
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
	ListCell   *lc;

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
	foreach(lc, pruner->columns)
	{
		const PruningColumn *column = lfirst(lc);

		pruner->table->fields[column->field].prunes |= bms_is_member(column->member, refuting);
	}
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

/* ---- fields that override their directories ---- */

/*
 * Returns the columns that were used for pruning, but whose field has not been looked for in sample records yet.  With
 * `path`, returns only those that are partition keys in that path.
 */
static List *
pruning_columns_not_sampled(const HtablePruner *pruner, const char *path)
{
	List	   *columns = NIL;
	ListCell   *lc;

	foreach(lc, pruner->columns)
	{
		PruningColumn *column = lfirst(lc);

		if (pruner->table->fields[column->field].prunes && !column->is_sampled &&
			(path == NULL ||
			 htable_find_partition_of_column(pruner->table, column->field, htable_parse_path_partitions(path),
											 NULL) != NULL))
			columns = lappend(columns, column);
	}
	return columns;
}

/* Returns a copy of the table's declaration that reads only these columns, as text without constraints. */
static HtableFileTable *
table_with_only_columns(const HtableFileTable *table, List *columns)
{
	HtableFileTable *copy = htable_file_table_from_relation(table->rel);
	ListCell   *lc;

	htable_file_set_needed_columns(copy, NIL, NIL);
	foreach(lc, columns)
	{
		HtableFileColumn *column = &copy->fields[((PruningColumn *) lfirst(lc))->field];

		column->wanted = true;
		column->not_null = column->is_generated = column->tolerant = false;
		column->type = htable_file_type_create(TEXTOID, -1, table->options, column->name);
	}
	return copy;
}

static bool
look_for_partition_keys_in_file(void *arg)
{
	HtablePruner *pruner = arg;
	List	   *columns = pruning_columns_not_sampled(pruner, pruner->file->path);
	HtableFileRows *rows = htable_file_rows_create(table_with_only_columns(pruner->table, columns), pruner->storage);
	TupleTableSlot *slot = pruner->econtext->ecxt_scantuple;
	uint64		position;
	HtableFileReadState *read = unconstify(HtableFileReadState *, htable_file_rows_read_state(rows, &position));
	ListCell   *lc;

	htable_file_rows_open(rows, pruner->file, 0, 1);
	/* Do not fill in values from directories: only the records' own fields matter here. */
	read->supplies = NIL;
	for (int i = 0; i < MAX_SAMPLED_RECORDS_PER_FILE && htable_file_rows_next(rows, slot->tts_values, slot->tts_isnull);
		 i++)
	{
		foreach(lc, columns)
		{
			PruningColumn *column = lfirst(lc);

			column->is_sampled = true;
			column->is_in_records |= read->in_record[pruner->table->fields[column->field].index];
		}
	}
	htable_file_rows_open(rows, NULL, 0, 0);
	return true;
}

static int
compare_files_larger_first(const ListCell *a, const ListCell *b)
{
	const HtableFileEntry *x = lfirst(a);
	const HtableFileEntry *y = lfirst(b);

	return x->size != y->size ? (x->size < y->size) - (x->size > y->size) : strcmp(x->path, y->path);
}

static void
sample_files_for_partition_keys(HtablePruner *pruner, List *files)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw sample", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller;

	files = pruning_columns_not_sampled(pruner, NULL) != NIL ? list_copy(files) : NIL;
	list_sort(files, compare_files_larger_first);
	caller = MemoryContextSwitchTo(context);
	for (int i = 0, tried = 0; i < list_length(files) && tried < MAX_SAMPLED_FILES; i++)
	{
		pruner->file = list_nth(files, i);
		if (pruner->file->size > 0 && pruning_columns_not_sampled(pruner, pruner->file->path) != NIL)
		{
			run_ignoring_data_errors(look_for_partition_keys_in_file, pruner);
			tried++;
		}
		MemoryContextReset(context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* Lists a few files without pruning, for when the directories that remain have no record to sample. */
static bool
list_unpruned_files(void *arg)
{
	HtablePruner *pruner = arg;

	pruner->candidates = htable_file_search(&(HtableFileSearch) {pruner->storage, pruner->table,
																 pruner->econtext->ecxt_estate,
																 .enough = MAX_SAMPLED_FILES});
	return true;
}

List *
htable_list_files_with_pruning(HtablePruner *pruner, HtableFileStorage *storage)
{
	HtableFileTable *table = pruner->table;
	List	   *files;
	ListCell   *lc;

	pruner->storage = storage;
	for (int i = 0; i < table->nfields; i++)
		table->fields[i].prunes = false;
	files = htable_file_search(&(HtableFileSearch) {storage, table, pruner->econtext->ecxt_estate,
													htable_pruner_keeps_directory, pruner});
	sample_files_for_partition_keys(pruner, files);
	if (pruning_columns_not_sampled(pruner, NULL) != NIL && run_ignoring_data_errors(list_unpruned_files, pruner))
		sample_files_for_partition_keys(pruner, pruner->candidates);
	/* If no record could be sampled for a column, assume that the records have its field. */
	foreach(lc, pruning_columns_not_sampled(pruner, NULL))
		((PruningColumn *) lfirst(lc))->is_in_records = true;
	foreach(lc, pruner->columns)
	{
		const PruningColumn *column = lfirst(lc);

		if (column->is_in_records && table->fields[column->field].prunes)
			return htable_list_files_with_pruning(pruner, storage);
	}
	return files;
}
