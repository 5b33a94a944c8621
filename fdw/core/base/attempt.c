/*
 * attempt.c
 *		Runs a function and returns its error instead of raising it.
 */
#include "base.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/resowner.h"

ErrorData *
htable_attempt(bool (*run) (void *), void *arg, bool in_subtransaction)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	uint32		holdoffs = InterruptHoldoffCount;
	ErrorData  *volatile error = NULL;

	if (in_subtransaction)
		BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(caller);
	PG_TRY();
	{
		bool		keep = run(arg);

		if (in_subtransaction && keep)
			ReleaseCurrentSubTransaction();
		else if (in_subtransaction)
			RollbackAndReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		if (in_subtransaction)
			RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	InterruptHoldoffCount = holdoffs;
	return error;
}

/* ---- expressions that may reject a value ---- */

static bool
sqlstate_is_value_rejection(int sqlerrcode)
{
	int			category = ERRCODE_TO_CATEGORY(sqlerrcode);

	return category == ERRCODE_DATA_EXCEPTION || category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION ||
		sqlerrcode == ERRCODE_RAISE_EXCEPTION;
}

bool
htable_sqlstate_must_end_query(int sqlerrcode)
{
	switch (ERRCODE_TO_CATEGORY(sqlerrcode))
	{
		case ERRCODE_OPERATOR_INTERVENTION:
		case ERRCODE_TRANSACTION_ROLLBACK:
		case ERRCODE_INSUFFICIENT_RESOURCES:
		case ERRCODE_SYSTEM_ERROR:
		case ERRCODE_INTERNAL_ERROR:
			return true;
		default:
			return sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
	}
}

typedef struct ValueCall
{
	void	   *(*run) (void *);
	void	   *arg;
	void	   *result;
} ValueCall;

static bool
call_and_store_result(void *arg)
{
	ValueCall  *call = arg;

	call->result = call->run(call->arg);
	return true;
}

/*
 * Evaluates an expression, and catches its rejection of a value.  Built-in functions leak nothing but memory when they
 * reject one.  Other functions need a subtransaction, which a parallel query cannot start, so there their errors end
 * the query.
 */
void *
htable_try_evaluate(void *(*run) (void *), void *arg, bool is_built_in, void *if_rejected)
{
	ValueCall	call = {run, arg};
	ErrorData  *error;

	if (!is_built_in && IsInParallelMode())
		return run(arg);
	error = htable_attempt(call_and_store_result, &call, !is_built_in);
	if (error == NULL)
		return call.result;
	if (sqlstate_is_value_rejection(error->sqlerrcode))
		return if_rejected;
	if (is_built_in || htable_sqlstate_must_end_query(error->sqlerrcode))
		ReThrowError(error);
	return NULL;
}
