/*
 * mirror_calls.c
 *		The SQL functions that begin, compare, retry and end a mirror.
 *
 * The first copy and a comparison that is asked for run in the caller's transaction: he
 * sees their errors, and may cancel them.  HBase sends changes from before the first row is
 * read, and they queue up meanwhile.  After a ROLLBACK the follower takes back what the peer
 * has too much.
 */
#include "mirror_peer.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/dbcommands.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(htable_mirror);
PG_FUNCTION_INFO_V1(htable_mirror_compare);
PG_FUNCTION_INFO_V1(htable_mirror_retry);
PG_FUNCTION_INFO_V1(htable_mirror_end);

/* What is held of HBase ends with the context. */
static MemoryContext
enter_context(void)
{
	return MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirror", ALLOCSET_DEFAULT_SIZES));
}

static void
leave_context(MemoryContext caller)
{
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

static void
check_owner(Oid local)
{
	const char *name = get_rel_name(local);

	if (name == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", local)));
	if (!has_privs_of_role(GetUserId(), htable_mirror_owner(local)))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_TABLE, name);
}

/* With its lock; NULL: the table is no mirror. */
static HtableMirror *
find_own(Oid local)
{
	HtableMirror *mirror;

	check_owner(local);
	htable_mirror_lock(HTABLE_LOCK_MIRROR, local, true);
	mirror = htable_mirror_find(local);
	return mirror != NULL && htable_mirror_is_whole(mirror) ? mirror : NULL;
}

static HtableMirror *
get_own(Oid local)
{
	HtableMirror *mirror = find_own(local);

	if (mirror == NULL)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE), errmsg("\"%s\" is not a mirror", get_rel_name(local))));
	/* its own trigger may have called */
	if (InSecurityRestrictedOperation())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("cannot change a mirror within security-restricted operation")));
	return mirror;
}

static int64
compare_all(HtableMirror *mirror, bool is_first)
{
	HtableMirrorRel *mrel = htable_mirror_rel_open(mirror);

	htable_comparison_run(mrel, is_first);
	htable_mirror_rel_close(mrel);
	htable_failures_warn(mirror->local);
	return mirror->healed;
}

/* ---- the beginning ---- */

static void
check_served(void)
{
	if (htable_mirror_database == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("mirrors need htable_fdw in \"shared_preload_libraries\""),
				 errdetail("Their workers must start with the server; otherwise HBase retains its WAL for them."),
				 errhint("Set it with \"htable_fdw.mirror_database\" and \"htable_fdw.mirror_address\", and restart the server.")));
	if (!htable_mirror_is_served())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("database \"%s\" cannot have mirrors", get_database_name(MyDatabaseId)),
				 errhint("Name it in the setting \"htable_fdw.mirror_database\", and restart the server.")));
}

static void
check_server(const HtableMapping *mapping, List *others)
{
	Oid			theirs = others != NIL ? ((HtableMirror *) linitial(others))->serverid : mapping->serverid;

	if (theirs != mapping->serverid)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot mirror foreign table \"%s\"", mapping->relname),
				 errdetail("All mirrors share one peer, which is of foreign server \"%s\".", GetForeignServer(theirs)->servername)));
	htable_session_release(htable_ddl_acquire(GetForeignServer(mapping->serverid)->servername));
}

/* This runs before HBase is changed.  The relations that it returns are closed. */
static HtableMirrorRel *
check_fit(HtableMirror *mirror, bool is_new)
{
	HtableMirror *ended;
	HtableMirrorRel *mrel;

	if (find_own(mirror->local) != NULL)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT), errmsg("\"%s\" is a mirror already", get_rel_name(mirror->local))));
	/* The table may have been the mirror of a foreign table that was dropped a moment ago. */
	if ((ended = htable_mirror_find(mirror->local)) != NULL)
		htable_mirror_delete(ended);
	mrel = htable_mirror_rel_open(mirror);
	if (!is_new)
		htable_mirror_rel_same_key(mrel);
	htable_mirror_rel_close(mrel);
	return mrel;
}

typedef struct FirstCopy
{
	HtableMirror mirror;		/* This is a copy, so that a failure leaves the caller's as it was. */
	int64		rows;
} FirstCopy;

/* The key comes last, since an index is built faster than it is filled. */
static bool
copy_into_new(void *arg)
{
	FirstCopy  *copy = arg;
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw first copy", ALLOCSET_DEFAULT_SIZES));
	HtableMirrorRel *mrel = htable_mirror_rel_open(&copy->mirror);

	copy->rows = htable_mirror_rel_copy(mrel);
	htable_comparison_note_complete(mrel);
	htable_mirror_rel_close(mrel);
	htable_mirror_rel_add_key(mrel->mapping, copy->mirror.local);
	leave_context(caller);
	return true;
}

/* After the error of a row the copy is made again in the slower way that sets such rows aside. */
static int64
fill_new(HtableMirrorRel *closed)
{
	HtableMirror *mirror = closed->mirror;
	FirstCopy	copy = {*mirror};
	ErrorData  *error = htable_mirror_try(copy_into_new, &copy);

	/* Two row keys decode to the same value. */
	if (error != NULL && htable_error_is_duplicate(error))
		ReThrowError(error);
	if (error != NULL)
		htable_mirror_rel_add_key(closed->mapping, mirror->local);
	if (error != NULL || copy.rows < 0)
		return compare_all(mirror, true);
	copy.mirror.table_name = mirror->table_name;
	copy.mirror.followed = mirror->followed;
	*mirror = copy.mirror;
	return copy.rows;
}

/* htable_mirror(foreign_table, local_table, force): the rows that it has written. */
Datum
htable_mirror(PG_FUNCTION_ARGS)
{
	MemoryContext caller = enter_context();
	RangeVar   *name = makeRangeVarFromNameList(textToQualifiedNameList(PG_GETARG_TEXT_PP(1)));
	HtableMirror mirror = {.foreign = PG_GETARG_OID(0),.creator = GetUserId(),.forced = PG_GETARG_BOOL(2),.search_path = pstrdup(namespace_search_path)};
	HtableMirrorRel *mrel;
	const HtableMapping *mapping;
	List	   *others;
	bool		is_new;
	int64		rows;

	htable_ddl_check_writable("htable_mirror()");
	htable_refuse_if_read_only("htable_mirror()");
	mapping = htable_mirror_rel_mapping(mirror.foreign);
	mirror.serverid = mapping->serverid;
	check_served();
	htable_mirror_lock(HTABLE_LOCK_PEER, 0, true);
	others = htable_mirror_whole();
	check_server(mapping, others);
	mirror.peer = htable_peer_id(others);
	mirror.local = RangeVarGetRelidExtended(name, RowExclusiveLock, RVR_MISSING_OK, RangeVarCallbackOwnsRelation, NULL);
	is_new = !OidIsValid(mirror.local);
	if (is_new)
		mirror.local = htable_mirror_rel_create(mapping, name);
	mrel = check_fit(&mirror, is_new);

	if (others == NIL)
		htable_worker_need_checks(false);
	htable_session_has_written();
	htable_queue_hold(mirror.table_name);
	htable_worker_start(HTABLE_FOLLOWER);
	if (!htable_schedule_add(mirror.local, mirror.table_name, true))
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED), errmsg("there are too many mirrors")));
	htable_peer_extend(others, &mirror);
	rows = is_new ? fill_new(mrel) : compare_all(&mirror, true);
	htable_mirror_store(&mirror);
	leave_context(caller);
	PG_RETURN_INT64(rows);
}

/* ---- later ---- */

/* htable_mirror_compare(local_table): the rows that differed. */
Datum
htable_mirror_compare(PG_FUNCTION_ARGS)
{
	MemoryContext caller = enter_context();
	HtableMirror *mirror;
	int64		rows;

	htable_ddl_check_writable("htable_mirror_compare()");
	mirror = get_own(PG_GETARG_OID(0));
	rows = compare_all(mirror, false);
	htable_mirror_store(mirror);
	leave_context(caller);
	PG_RETURN_INT64(rows);
}

/* htable_mirror_retry(local_table): the rows that are still set aside. */
Datum
htable_mirror_retry(PG_FUNCTION_ARGS)
{
	MemoryContext caller = enter_context();
	HtableMirror *mirror;
	HtableMirrorRel *mrel;

	htable_ddl_check_writable("htable_mirror_retry()");
	mirror = get_own(PG_GETARG_OID(0));
	mrel = htable_mirror_rel_open(mirror);
	htable_comparison_retry_all(mrel);
	if (mrel->changed > 0)
		mirror->changed_at = GetCurrentTimestamp();
	htable_mirror_rel_close(mrel);
	htable_mirror_store(mirror);
	leave_context(caller);
	PG_RETURN_INT64(htable_failures_count(PG_GETARG_OID(0)));
}

/*
 * htable_mirror_end(local_table).  The last one takes the peer along at once, so that the
 * server may be stopped next.  After BEGIN that is left to the follower, since a ROLLBACK
 * would cost a comparison.
 */
Datum
htable_mirror_end(PG_FUNCTION_ARGS)
{
	MemoryContext caller = enter_context();
	HtableMirror *mirror;
	const char *failure = NULL;

	htable_ddl_check_writable("htable_mirror_end()");
	mirror = get_own(PG_GETARG_OID(0));
	htable_mirror_check_may_end("htable_mirror_end()");
	htable_mirror_delete(mirror);
	/* this may be a copy of the server whose peer it is */
	if (htable_mirror_whole() == NIL && !htable_mirror_is_served())
		failure = psprintf("peer \"%s\" stays in HBase, since no workers run here; unless this server is a copy, remove it in the HBase shell", mirror->peer);
	else if (htable_mirror_whole() == NIL && !IsTransactionBlock())
	{
		htable_mirror_lock(HTABLE_LOCK_PEER, 0, true);
		if (htable_mirror_whole() == NIL)
			failure = htable_peer_remove();
	}
	if (failure != NULL)
		ereport(WARNING, (errmsg_internal("%s", failure)));
	htable_worker_wake(HTABLE_FOLLOWER);
	leave_context(caller);
	PG_RETURN_VOID();
}
