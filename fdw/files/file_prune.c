/*
 * file_prune.c
 *		Skips partition directories whose values refute a qual.
 *
 * Only a listing shows which columns are partitions, so all quals are also tested on each row.  A field in the records
 * overrides its directory.  A column therefore prunes only if a sample of records lacks the field, and
 * file_partitions.c raises an error if a later record contradicts its directory.
 */
#include "partitions.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/nodeSubplan.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

/* The sample is the beginning of one file.  So many are tried, the largest first, since parts are often empty. */
#define SAMPLED_RECORDS		100
#define SAMPLED_FILES		4

typedef enum Verdict
{
	FAILS,
	UNKNOWN,
	HOLDS
} Verdict;

/* AND and OR are taken apart, so that an upper directory can refute them. */
typedef struct Condition
{
	Expr	   *expr;
	List	   *arguments;		/* The Conditions of AND or OR. */
	Bitmapset  *columns;		/* Attribute numbers, offset as by pull_varattnos. */
	Bitmapset  *parameters;		/* Those of kind PARAM_EXEC. */
	ExprState  *state;			/* NULL until it is needed. */
	ExprContext *econtext;
	bool		was_decided;
} Condition;

typedef struct PruningColumn
{
	int			field;
	int			member;			/* Its number in Condition.columns. */
	HtableFileType *type;		/* The base type: checking a domain is left to the rows. */
	bool		is_sampled;
	bool		is_in_records;
	const HtablePartition *partition;	/* This and the next belong to the directory that is being tested. */
	NullableDatum value;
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

	/* The state of sampling. */
	List	   *candidates;
	const HtableFileEntry *file;
};

/* Returns false after an error in data or storage.  The scan raises it if a row depends on that directory or file. */
static bool
succeeds(bool (*run) (void *), void *arg)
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
find_parameters(Node *node, Bitmapset **found)
{
	if (node != NULL && IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*found = bms_add_member(*found, ((Param *) node)->paramid);
	return expression_tree_walker(node, find_parameters, found);
}

static List *
make_conditions(List *exprs, Index varno)
{
	List	   *conditions = NIL;
	ListCell   *lc;

	check_stack_depth();
	foreach(lc, exprs)
	{
		Condition  *condition = palloc0(sizeof(Condition));

		condition->expr = lfirst(lc);
		pull_varattnos(lfirst(lc), varno, &condition->columns);
		find_parameters(lfirst(lc), &condition->parameters);
		if (is_andclause(condition->expr) || is_orclause(condition->expr))
			condition->arguments = make_conditions(((BoolExpr *) condition->expr)->args, varno);
		conditions = lappend(conditions, condition);
	}
	return conditions;
}

HtablePruner *
htable_pruner(HtableFileTable *table, List *quals, Index varno, ExprContext *econtext)
{
	HtablePruner *pruner = palloc(sizeof(HtablePruner));
	Bitmapset  *used = NULL;

	*pruner = (HtablePruner) {CurrentMemoryContext, table, NULL, econtext, make_conditions(quals, varno)};
	econtext->ecxt_scantuple = ExecStoreAllNullTuple(MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(table->rel)), &TTSOpsVirtual));
	pull_varattnos((Node *) quals, varno, &used);
	for (int i = 0; i < table->nfields; i++)
	{
		const HtableFileType *type = table->fields[i].type;
		int			member = table->fields[i].index + 1 - FirstLowInvalidHeapAttributeNumber;
		PruningColumn *column;

		if (!bms_is_member(member, used) || type->kind == HTABLE_FILE_ARRAY || type->kind == HTABLE_FILE_COMPOSITE)
			continue;
		/* A value that its domain refuses becomes NULL in such a column. */
		if (table->fields[i].tolerant && type->codec->typid != type->base)
			continue;
		column = palloc(sizeof(PruningColumn));
		*column = (PruningColumn) {i, member, htable_file_type(type->base, type->base_typmod, table->options, table->fields[i].name),
		.is_sampled = htable_partition_is_explicit(table, i)};
		pruner->columns = lappend(pruner->columns, column);
	}
	return pruner;
}

static bool
is_user_function(Oid function, void *ignored)
{
	return function >= FirstNormalObjectId;
}

static bool
runs_user_code(Node *node, void *ignored)
{
	return node != NULL &&
		(IsA(node, CoerceToDomain) || check_functions_in_node(node, is_user_function, NULL) || expression_tree_walker(node, runs_user_code, NULL));
}

static void *
evaluate(void *arg)
{
	Condition  *condition = arg;

	return makeBoolean(ExecQual(condition->state, condition->econtext));
}

/* A qual that rejects a value decides nothing, since another qual may exclude the directory's rows first. */
static Verdict
judge(HtablePruner *pruner, Condition *condition, const Bitmapset *known)
{
	Boolean    *holds;

	check_stack_depth();
	if (condition->arguments != NIL)
	{
		Verdict		final = is_orclause(condition->expr) ? HOLDS : FAILS;
		Verdict		verdict = final == HOLDS ? FAILS : HOLDS;

		for (int i = 0; i < list_length(condition->arguments) && verdict != final; i++)
		{
			Verdict		next = judge(pruner, list_nth(condition->arguments, i), known);

			verdict = final == HOLDS ? Max(verdict, next) : Min(verdict, next);
		}
		return verdict;
	}
	if (!bms_is_subset(condition->columns, known))
		return UNKNOWN;
	if (condition->state == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(pruner->context);

		condition->state = ExecInitQual(list_make1(condition->expr), NULL);
		condition->econtext = pruner->econtext;
		MemoryContextSwitchTo(caller);
	}
	/* An InitPlan keeps resources, so it must not begin in a subtransaction. */
	if (pruner->econtext->ecxt_param_exec_vals != NULL)
		ExecSetParamPlanMulti(condition->parameters, pruner->econtext);
	holds = htable_attempt_value(evaluate, condition, IsInParallelMode() && !runs_user_code((Node *) condition->expr, NULL), NULL);
	return holds == NULL ? UNKNOWN : boolVal(holds) ? HOLDS : FAILS;
}

static bool
convert(void *arg)
{
	PruningColumn *column = arg;

	return htable_partition_value(column->type, column->partition, &column->value, NULL);
}

/* Puts the values of a directory into the scan tuple, and returns their columns. */
static Bitmapset *
store_values(HtablePruner *pruner, const char *directory)
{
	TupleTableSlot *slot = pruner->econtext->ecxt_scantuple;
	List	   *partitions = htable_partitions_of(directory);
	Bitmapset  *known = NULL;
	ListCell   *lc;

	foreach(lc, pruner->columns)
	{
		PruningColumn *column = lfirst(lc);
		int			index = pruner->table->fields[column->field].index;

		column->partition = htable_partition_find(pruner->table, column->field, partitions, NULL);
		if (column->partition == NULL || column->is_in_records || !succeeds(convert, column))
			continue;
		slot->tts_values[index] = column->value.value;
		slot->tts_isnull[index] = column->value.isnull;
		known = bms_add_member(known, column->member);
	}
	return known;
}

bool
htable_pruner_admits(void *arg, const char *directory)
{
	HtablePruner *pruner = arg;
	MemoryContext caller = MemoryContextSwitchTo(pruner->econtext->ecxt_per_tuple_memory);
	Bitmapset  *known = store_values(pruner, directory);
	Bitmapset  *refuting = NULL;
	bool		admits = true;
	ListCell   *lc;

	for (int i = 0; i < list_length(pruner->conditions) && admits; i++)
	{
		Condition  *condition = list_nth(pruner->conditions, i);

		if (!bms_overlap(condition->columns, known))
			continue;
		pruner->has_tested = true;
		condition->was_decided |= bms_is_subset(condition->columns, known);
		admits = judge(pruner, condition, known) != FAILS;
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
htable_pruner_has_tested(const HtablePruner *pruner)
{
	return pruner->has_tested;
}

bool
htable_pruner_has_decided(const HtablePruner *pruner, int nth)
{
	return ((Condition *) list_nth(pruner->conditions, nth))->was_decided;
}

/* ---- fields that override their directories ---- */

/* Returns the columns that have pruned without a sample.  With a path, it returns only those that have a directory there. */
static List *
unsampled_columns(const HtablePruner *pruner, const char *path)
{
	List	   *columns = NIL;
	ListCell   *lc;

	foreach(lc, pruner->columns)
	{
		PruningColumn *column = lfirst(lc);

		if (pruner->table->fields[column->field].prunes && !column->is_sampled &&
			(path == NULL || htable_partition_find(pruner->table, column->field, htable_partitions_of(path), NULL) != NULL))
			columns = lappend(columns, column);
	}
	return columns;
}

/* Returns a declaration that reads only these columns, as text without constraints. */
static HtableFileTable *
sampling_table(const HtableFileTable *table, List *columns)
{
	HtableFileTable *copy = htable_file_table(table->rel);
	ListCell   *lc;

	htable_file_table_want(copy, NIL, NIL);
	foreach(lc, columns)
	{
		HtableFileColumn *column = &copy->fields[((PruningColumn *) lfirst(lc))->field];

		column->wanted = true;
		column->not_null = column->is_generated = column->tolerant = false;
		column->type = htable_file_type(TEXTOID, -1, table->options, column->name);
	}
	return copy;
}

static bool
read_sample(void *arg)
{
	HtablePruner *pruner = arg;
	List	   *columns = unsampled_columns(pruner, pruner->file->path);
	HtableFileRows *rows = htable_file_rows(sampling_table(pruner->table, columns), pruner->storage);
	TupleTableSlot *slot = pruner->econtext->ecxt_scantuple;
	uint64		position;
	HtableFileRead *read = unconstify(HtableFileRead *, htable_file_rows_read(rows, &position));
	ListCell   *lc;

	htable_file_rows_open(rows, pruner->file, 0, 1);
	/* Only the records' own fields are of interest. */
	read->supplies = NIL;
	for (int i = 0; i < SAMPLED_RECORDS && htable_file_rows_next(rows, slot->tts_values, slot->tts_isnull); i++)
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
larger_first(const ListCell *a, const ListCell *b)
{
	const HtableFileEntry *x = lfirst(a);
	const HtableFileEntry *y = lfirst(b);

	return x->size != y->size ? (x->size < y->size) - (x->size > y->size) : strcmp(x->path, y->path);
}

static void
sample_files(HtablePruner *pruner, List *files)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw sample", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller;

	files = unsampled_columns(pruner, NULL) != NIL ? list_copy(files) : NIL;
	list_sort(files, larger_first);
	caller = MemoryContextSwitchTo(context);
	for (int i = 0, tried = 0; i < list_length(files) && tried < SAMPLED_FILES; i++)
	{
		pruner->file = list_nth(files, i);
		if (pruner->file->size > 0 && unsampled_columns(pruner, pruner->file->path) != NIL)
		{
			succeeds(read_sample, pruner);
			tried++;
		}
		MemoryContextReset(context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* If no record is left for the sample, it must come from a refuted directory. */
static bool
find_candidates(void *arg)
{
	HtablePruner *pruner = arg;

	pruner->candidates = htable_file_search(&(HtableFileSearch) {pruner->storage, pruner->table, pruner->econtext->ecxt_estate,.enough = SAMPLED_FILES});
	return true;
}

List *
htable_pruner_list(HtablePruner *pruner, HtableFileStorage *storage)
{
	HtableFileTable *table = pruner->table;
	List	   *files;
	ListCell   *lc;

	pruner->storage = storage;
	for (int i = 0; i < table->nfields; i++)
		table->fields[i].prunes = false;
	files = htable_file_search(&(HtableFileSearch) {storage, table, pruner->econtext->ecxt_estate, htable_pruner_admits, pruner});
	sample_files(pruner, files);
	if (unsampled_columns(pruner, NULL) != NIL && succeeds(find_candidates, pruner))
		sample_files(pruner, pruner->candidates);
	/* Without a sampled record, any file may have the field. */
	foreach(lc, unsampled_columns(pruner, NULL))
		((PruningColumn *) lfirst(lc))->is_in_records = true;
	foreach(lc, pruner->columns)
	{
		const PruningColumn *column = lfirst(lc);

		if (column->is_in_records && table->fields[column->field].prunes)
			return htable_pruner_list(pruner, storage);
	}
	return files;
}
