/*
 * mirror_drop.c
 *		Ends mirrors, and warns of or refuses the DROP commands that affect them.
 *
 * The follower ends a mirror whose foreign table is gone.  Its local table looks the same
 * afterwards, so whoever drops is told.  Without its database the follower could not remove
 * the peer, so DROP DATABASE is refused, as it is for a subscription.
 */
#include "mirror_peer.h"

#include "catalog/pg_database.h"
#include "commands/dbcommands.h"

/* For a peer that is being removed DROP DATABASE waits as long as for sessions: so many times 100 ms. */
#define DROP_LOOKS		50

void
htable_mirror_check_may_end(const char *what)
{
	if (htable_mirror_is_served() && !htable_peer_is_off_limits())
		htable_refuse_if_read_only(what);
}

void
htable_mirror_delete(HtableMirror *mirror)
{
	htable_mirror_unlist(mirror);
	htable_own_clear(mirror->local, HTABLE_LIST_POSTPONED);
	htable_own_clear(mirror->local, HTABLE_LIST_COMPARISONS);
	htable_failures_clear(mirror->local);
	htable_spellings_clear(mirror->local);
}

/* DROP EXTENSION may take the list of mirrors before their tables. */
static void
before_drop_table(Oid table)
{
	bool		checks = htable_is_read_only();
	bool		warns = get_rel_relkind(table) == RELKIND_FOREIGN_TABLE && htable_worker_runs(HTABLE_FOLLOWER);
	List	   *mirrors = checks || warns ? htable_mirror_whole() : NIL;
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		const HtableMirror *mirror = lfirst(lc);

		if (checks && (mirror->local == table || mirror->foreign == table || htable_mirror_is_list(table)))
			htable_mirror_check_may_end("DROP of a mirror");
		if (warns && mirror->foreign == table)
			ereport(WARNING,
					(errmsg("mirror \"%s\" ends with foreign table \"%s\"",
							get_rel_name(mirror->local), get_rel_name(table)),
					 errdetail("The table keeps its rows, and gets no more changes.")));
	}
}

static void
refuse_with_peer(void)
{
	for (int i = 0; i < DROP_LOOKS && htable_record_exists(); i++)
		htable_worker_wait(100, -1);
	if (htable_record_exists())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("database \"%s\" has a peer in HBase", htable_mirror_database),
				 errhint("End its mirrors with htable_mirror_end(), or drop the extension htable_fdw.")));
}

void
htable_mirror_before_drop(Oid class, Oid object)
{
	if (class == DatabaseRelationId && object == get_database_oid(htable_mirror_database, true))
		refuse_with_peer();
	if (class == RelationRelationId)
		before_drop_table(object);
}
