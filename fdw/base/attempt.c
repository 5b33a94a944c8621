/*
 * attempt.c
 *		Runs a function and returns its error instead of raising it.
 */
#include "base.h"

#include "access/xact.h"
#include "utils/resowner.h"

ErrorData *
htable_attempt(bool (*run) (void *), void *arg, bool in_subtransaction)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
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
	return error;
}
