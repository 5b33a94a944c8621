/*
 * move_target.c
 *		Creates the HBase table of a move, and distinguishes a table left by a failed move from all other tables.
 *
 * HBase does not roll back, so an attribute of the table's column family, the "mark", records the state of the move:
 *
 *		<state> <system identifier>/<database OID>/<HBase table> <attempt>
 *
 * The state is "loading" at first, and "complete" from just before the local commit on.  Only a table of this database
 * that is still loading is replaced.  Transaction IDs could not decide this, because a copy of the database that was
 * restored to an earlier time has not seen the commit.  A lock on the name keeps other attempts of this database away.
 *
 * If COMMIT fails after it has changed the state, only this session knows that the table is unused.  It remembers the
 * attempt, so that it can repeat the call.
 *
 * The table of a concurrent move is "copying" in place of "loading", and so is never replaced (move_state.c).
 */
#include "table_move.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "common/hashfn.h"
#include "storage/lock.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* The states that the attribute HTABLE_MOVE_ATTRIBUTE records. */
#define MOVE_STATE_LOADING	"loading"
#define MOVE_STATE_COPYING	"copying"
#define MOVE_STATE_COMPLETE	"complete"

/* One call of htable_move in the current transaction. */
typedef struct MoveAttempt
{
	Oid			relid;
	Oid			serverid;
	Oid			userid;
	char	   *hbase_name;
	/* Database, HBase table and attempt, as recorded in the column family's attribute HTABLE_MOVE_ATTRIBUTE. */
	char	   *identity;
	SubTransactionId subtransaction;
	bool		marking_complete;	/* COMMIT has begun to mark the HBase table as complete. */
} MoveAttempt;

/* The moves of the current transaction, oldest first; in TopTransactionContext. */
static List *attempts = NIL;

/* Identities of the moves that COMMIT has marked as complete but that have not committed; in TopMemoryContext. */
static List *uncommitted_marks = NIL;

/* ---- the attribute ---- */

char *
htable_move_concurrent_mark(const char *hbase_name, bool is_complete)
{
	return psprintf("%s %s", is_complete ? MOVE_STATE_COMPLETE : MOVE_STATE_COPYING,
					htable_mover_identity(hbase_name));
}

static rc_family_spec *
family_spec_with_mark(const char *mark)
{
	rc_family_spec *family = palloc0(sizeof(rc_family_spec));
	rc_attribute *attribute = palloc(sizeof(rc_attribute));

	*attribute = (rc_attribute) {htable_text_bytes(HTABLE_MOVE_ATTRIBUTE), htable_text_bytes(mark)};
	family->name = htable_text_bytes(HTABLE_MOVE_FAMILY);
	family->attributes = attribute;
	family->nattributes = 1;
	return family;
}

void
htable_move_create_marked_table(HtableConnection *connection, const char *hbase_name, const char *mark,
								ArrayType *split_keys)
{
	rc_family_spec *family = family_spec_with_mark(mark);

	htable_family_use_server_compression(family, connection);
	htable_ddl_create_table(connection, hbase_name, family, 1, split_keys);
}

void
htable_move_change_mark(HtableConnection *connection, const char *hbase_name, const char *mark)
{
	htable_ddl_change_family(connection, hbase_name, RC_FAMILY_ALTER, family_spec_with_mark(mark));
}

static bool
has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- claiming the name ---- */

/* Does this value of the move attribute show that a failed move of this database has left the HBase table? */
static bool
is_left_by_failed_move(const char *mark, const char *hbase_name)
{
	foreach_ptr(MoveAttempt, attempt, attempts)
	{
		if (strcmp(mark, psprintf(MOVE_STATE_LOADING " %s", attempt->identity)) == 0)
			return false;
	}
	foreach_ptr(char, identity, uncommitted_marks)
	{
		if (strcmp(mark, psprintf(MOVE_STATE_COMPLETE " %s", identity)) == 0)
			return has_prefix(identity, psprintf("%s ", htable_mover_identity(hbase_name)));
	}
	return has_prefix(mark, psprintf(MOVE_STATE_LOADING " %s ", htable_mover_identity(hbase_name)));
}

bool
htable_move_claim_table_name(HtableConnection *connection, const char *hbase_name)
{
	uint64		hash = hash_bytes_extended((const unsigned char *) hbase_name, (int) strlen(hbase_name), 0);
	const char *mark;
	const char *reason;
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_MOVE, MyDatabaseId, hash);
	List	   *users;

	htable_ddl_check_not_system(hbase_name);
	htable_refuse_change_of_original(htable_session_server(connection), hbase_name, HTABLE_ORIGINAL_ALTER);
	/* A restore that has cloned nothing on this cluster has only named the copy's namespace. */
	if (htable_own_namespace(htable_session_server(connection)) != NULL)
		htable_ddl_ensure_namespace(connection, hbase_name);
	htable_pending_refuse(htable_session_server(connection), hbase_name, "move a table to");
	LockAcquire(&tag, ExclusiveLock, false, false);
	mark = htable_family_attribute(connection, hbase_name, HTABLE_MOVE_ATTRIBUTE, true);
	if (mark == NULL)
		return false;
	/* A move takes its snapshots while the table is still loading, so their clones have that state too. */
	if (!is_left_by_failed_move(mark, hbase_name) || htable_is_restored_table(connection, hbase_name))
	{
		if (has_prefix(mark, MOVE_STATE_COMPLETE))
			reason = "An earlier move that reached its COMMIT has created it.";
		else if (has_prefix(mark, MOVE_STATE_COPYING))
			reason = "A concurrent move has created it, and may still use it.";
		else
			reason = "It was not left by a failed move of this database.";
	}
	else if ((users = htable_foreign_tables_naming(htable_session_server(connection), hbase_name)) != NIL)
		reason = psprintf("A failed move has left it, but foreign table \"%s\" names it.",
						  get_rel_name(linitial_oid(users)));
	else
		return true;
	ereport(ERROR,
			(errcode(ERRCODE_DUPLICATE_TABLE),
			 errmsg("HBase table \"%s\" already exists", htable_host_text(hbase_name)),
			 errdetail_internal("%s", reason),
			 errhint("Give another \"table_name\". Or, if nothing uses the HBase table, drop it with its rows: %s",
					 htable_drop_table_statement(htable_session_server_name(connection), hbase_name))));
}

void
htable_move_create_hbase_table(HtableConnection *connection, const HtableTableMove *move, const char *hbase_name,
							   bool replaces, ArrayType *split_keys)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	MoveAttempt *attempt = palloc0(sizeof(MoveAttempt));

	attempt->relid = move->relid;
	attempt->serverid = get_foreign_server_oid(htable_session_server_name(connection), false);
	attempt->userid = move->owner;
	attempt->hbase_name = pstrdup(hbase_name);
	attempt->identity = psprintf("%s " UINT64_FORMAT, htable_mover_identity(hbase_name),
								 htable_random_number());
	attempt->subtransaction = GetCurrentSubTransactionId();
	attempts = lappend(attempts, attempt);
	MemoryContextSwitchTo(caller);

	if (replaces)
		htable_ddl_drop_table(connection, hbase_name, true);
	htable_move_create_marked_table(connection, hbase_name, psprintf(MOVE_STATE_LOADING " %s", attempt->identity),
									split_keys);
}

bool
htable_move_is_uncommitted(Oid relid, const char *hbase_name)
{
	foreach_ptr(const MoveAttempt, attempt, attempts)
	{
		if (attempt->relid == relid && strcmp(attempt->hbase_name, hbase_name) == 0 &&
			attempt->subtransaction >= GetCurrentSubTransactionId())
			return true;
	}
	return false;
}

/* ---- COMMIT ---- */

/* Does the relation still use the attempt's HBase table?  It may have been dropped, or moved back and out again. */
static bool
relation_still_uses_hbase_table(const MoveAttempt *attempt)
{
	const MoveAttempt *last = NULL;

	foreach_ptr(MoveAttempt, other, attempts)
	{
		if (other->relid == attempt->relid)
			last = other;
	}
	return last == attempt && get_rel_relkind(attempt->relid) == RELKIND_FOREIGN_TABLE;
}

static void
mark_hbase_table_complete(HtableConnection *connection, MoveAttempt *attempt)
{
	const char *mark = htable_family_attribute(connection, attempt->hbase_name, HTABLE_MOVE_ATTRIBUTE, false);
	MemoryContext caller;

	if (mark == NULL || strcmp(mark, psprintf(MOVE_STATE_LOADING " %s", attempt->identity)) != 0)
	{
		if (!relation_still_uses_hbase_table(attempt))
			return;
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("HBase table \"%s\" was dropped or changed before the move of table \"%s\" was committed",
						htable_host_text(attempt->hbase_name), get_rel_name(attempt->relid)),
				 errdetail("The local table keeps its rows.")));
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	uncommitted_marks = lappend(uncommitted_marks, pstrdup(attempt->identity));
	attempt->marking_complete = true;
	MemoryContextSwitchTo(caller);
	htable_move_change_mark(connection, attempt->hbase_name, psprintf(MOVE_STATE_COMPLETE " %s", attempt->identity));
}

static void
connect_and_mark_move_complete(MoveAttempt *attempt)
{
	HtableConnection *connection;

	/* Do not mark the HBase table as complete if DROP SERVER has dropped the server and its foreign table. */
	if (!SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(attempt->serverid)) &&
		!relation_still_uses_hbase_table(attempt))
		return;
	connection = htable_session_acquire(attempt->serverid, attempt->userid);
	htable_session_own(connection);
	mark_hbase_table_complete(connection, attempt);
	htable_session_release_owned(connection);
}

void
htable_move_mark_tables_complete(void)
{
	foreach_ptr(MoveAttempt, attempt, attempts)
		connect_and_mark_move_complete(attempt);
}

void
htable_move_at_transaction_end(bool committed)
{
	foreach_ptr(MoveAttempt, attempt, attempts)
	{
		if (committed && attempt->marking_complete)
		{
			pfree(llast(uncommitted_marks));
			uncommitted_marks = list_delete_last(uncommitted_marks);
		}
	}
	attempts = NIL;
	htable_copy_of_current_move = InvalidOid;
	htable_move_forget_moved_tables();
}

/* Subtransaction IDs increase, so the moves of this subtransaction and of its children are at the end of the list. */
void
htable_move_at_subabort(SubTransactionId id)
{
	while (attempts != NIL && ((MoveAttempt *) llast(attempts))->subtransaction >= id)
		attempts = list_delete_last(attempts);
}
