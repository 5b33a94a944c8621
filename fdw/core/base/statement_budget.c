/*
 * statement_budget.c
 *		The setting htable_fdw.examined_rows_limit, which bounds the rows that a statement makes HBase examine.
 *
 * A read counts only if its rc_read has the function that htable_budget returns.  These reads therefore cannot be
 * stopped: the lookups of rows that are being written, COMMIT and its replays, mirrors, catalogs, and size estimates.
 *
 * Each session has an account in shared memory, which its parallel workers share.  As for statement_timeout, a
 * statement includes the functions and procedures that it calls.
 */
#include "base.h"

#include "access/parallel.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "storage/spin.h"
#include "utils/guc.h"

typedef struct Account
{
	slock_t		mutex;
	TimestampTz statement;		/* Start of the statement to which `rows` belongs; workers have their leader's. */
	int64		rows;
} Account;

int			htable_examined_rows_limit = -1;

static Account *account = NULL;

/* Registry of the count (int64) of each EState that has returned only some of its rows. */
static dlist_head suspended_queries = DLIST_STATIC_INIT(suspended_queries);
static bool has_taken_initial_value = false;

static bool
record_value_source(int *value, void **extra, GucSource source)
{
	has_taken_initial_value |= source > PGC_S_DEFAULT && (source < PGC_S_INTERACTIVE || IsParallelWorker());
	return true;
}

void
htable_budget_init(void)
{
	/* A parallel worker gets only its leader's current value. */
	const char *of_leader = IsParallelWorker() ? GetConfigOption(HTABLE_BUDGET_SETTING_NAME, true, false) : NULL;
	bool		has_initial_value = (of_leader != NULL && of_leader[0] != '\0') ||
		htable_placeholder_has_initial_value(HTABLE_BUDGET_SETTING_NAME);

	DefineCustomIntVariable(HTABLE_BUDGET_SETTING_NAME, "Limits the rows that a statement may make HBase examine.",
							"-1 means no limit.", &htable_examined_rows_limit, -1, -1, INT_MAX, PGC_SUSET,
							COMPAT_GUC_ALLOW_IN_PARALLEL, record_value_source, NULL, NULL);
	/* Before the library is loaded, a client's value can displace the role's limit, and is then rejected itself. */
	if (has_initial_value && !has_taken_initial_value)
		(void) set_config_option(HTABLE_BUDGET_SETTING_NAME, "0", PGC_SUSET, PGC_S_CLIENT, GUC_ACTION_SAVE, true, ERROR,
								 false);
}

/* ---- the account ---- */

static void
init_accounts(void *accounts)
{
	memset(accounts, 0, sizeof(Account) * MaxBackends);
	for (int i = 0; i < MaxBackends; i++)
		SpinLockInit(&((Account *) accounts)[i].mutex);
}

static void
attach_account(void)
{
	const PGPROC *leader = MyProc->lockGroupLeader != NULL ? MyProc->lockGroupLeader : MyProc;
	Account    *accounts;

	if (account != NULL)
		return;
	accounts = htable_required_segment("htable_fdw budget", sizeof(Account) * MaxBackends, init_accounts,
									   "\"" HTABLE_BUDGET_SETTING_NAME "\"");
	/* The PGPROCs of all backends and background workers come first. */
	account = &accounts[leader - ProcGlobal->allProcs];
}

/* Adds rows to the current statement's count, raises that to at least `least`, and returns it. */
static int64
update_account(int64 rows, int64 least)
{
	TimestampTz statement = GetCurrentStatementStartTimestamp();

	SpinLockAcquire(&account->mutex);
	if (account->statement == statement)
		rows += account->rows;
	rows = Max(rows, least);
	account->statement = statement;
	account->rows = rows;
	SpinLockRelease(&account->mutex);
	return rows;
}

static int64_t
charge(uint64_t rows)
{
	int64		total = update_account((int64) rows, 0);

	/* A cursor's read may outlive the limit. */
	return htable_examined_rows_limit < 0 ? PG_INT64_MAX : htable_examined_rows_limit - total;
}

HtableCharge
htable_budget(void)
{
	if (likely(htable_examined_rows_limit < 0))
		return NULL;
	attach_account();
	return charge;
}

void
htable_budget_raise(const char *table_name)
{
	ereport(ERROR,
			(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
			 errmsg("statement exceeds \"%s\" (%d) in HBase table \"%s\"",
					HTABLE_BUDGET_SETTING_NAME, htable_examined_rows_limit, table_name),
			 errdetail("The statement was stopped after it had asked HBase to examine " INT64_FORMAT " rows.",
					   update_account(0, 0)),
			 errhint("Restrict the row key, use an index or a snapshot, or have a superuser raise the limit.")));
}

/* ---- where statements begin ---- */

void
htable_budget_next_statement(void)
{
	if (likely(htable_examined_rows_limit < 0))
		return;
	attach_account();
	(void) update_account(-update_account(0, 0), 0);
}

int64
htable_budget_resume_query(const EState *estate)
{
	const int64 *count = htable_registry_find(&suspended_queries, estate);

	if (account == NULL)
		return 0;
	return update_account(0, count != NULL ? *count : 0);
}

void
htable_budget_suspend_query(const EState *estate, int64 rows_before)
{
	int64		rows;
	int64	   *count;

	if (account == NULL)
		return;
	rows = update_account(0, 0) - rows_before;
	if (rows <= 0)
		return;
	count = htable_registry_find(&suspended_queries, estate);
	if (count == NULL)
	{
		count = MemoryContextAllocZero(estate->es_query_cxt, sizeof(int64));
		htable_registry_add(estate->es_query_cxt, &suspended_queries, estate, count);
	}
	*count += rows;
}

void
htable_waive_budget(void)
{
	(void) set_config_option(HTABLE_BUDGET_SETTING_NAME, "-1", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, 0, false);
}
