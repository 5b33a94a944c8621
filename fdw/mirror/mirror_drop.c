/*
 * mirror_drop.c
 *		Ends mirrors, and warns of or refuses the DROP commands that affect them.
 *
 * The follower ends a mirror whose foreign table is gone.  Its local table looks unchanged
 * afterwards, so DROP emits a warning.  Without its database the follower could not remove
 * the peer, so DROP DATABASE is refused, as it is for a subscription.
 */
#include "mirror_peer.h"

#include "catalog/pg_database.h"
#include "commands/dbcommands.h"

/*
 * Number of polls, 100 ms apart, for which DROP DATABASE waits for the replication peer's removal; PostgreSQL waits
 * equally long for other sessions to exit.
 */
#define DROP_DATABASE_MAX_PEER_POLLS	50

void
htable_check_mirror_may_be_dropped(const char *command_name)
{
	if (htable_is_mirror_database() && !htable_peer_must_not_be_changed())
		htable_refuse_if_read_only(command_name);
}

void
htable_mirror_delete(HtableMirror *mirror)
{
	htable_mirror_delete_list_row(mirror);
	htable_private_list_clear(mirror->local, HTABLE_LIST_POSTPONED);
	htable_private_list_clear(mirror->local, HTABLE_LIST_COMPARISONS);
	htable_failed_rows_clear(mirror->local);
	htable_noncanonical_keys_clear(mirror->local);
}

/* Checks the drop of a table.  htable_mirror_list counts too, since DROP EXTENSION may drop it before the mirrors. */
static void
check_drop_of_mirrored_table(Oid table)
{
	bool		checks = htable_is_read_only();
	bool		warns = get_rel_relkind(table) == RELKIND_FOREIGN_TABLE && htable_worker_is_running(HTABLE_FOLLOWER);
	List	   *mirrors;

	if (!checks && !warns)
		return;
	mirrors = htable_mirrors_with_both_tables();
	foreach_ptr(const HtableMirror, mirror, mirrors)
	{
		if (checks && (mirror->local == table || mirror->foreign == table || htable_is_mirror_list_table(table)))
			htable_check_mirror_may_be_dropped("DROP of a mirror");
		if (warns && mirror->foreign == table)
			ereport(WARNING,
					(errmsg("mirror \"%s\" ends with foreign table \"%s\"",
							get_rel_name(mirror->local), get_rel_name(table)),
					 errdetail("The table keeps its rows, and gets no more changes.")));
	}
}

static void
refuse_drop_while_peer_exists(void)
{
	for (int i = 0; i < DROP_DATABASE_MAX_PEER_POLLS && htable_peer_file_exists(); i++)
		htable_worker_wait_latch_or_socket(100, -1);
	if (htable_peer_file_exists())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("database \"%s\" has a peer in HBase", htable_mirror_database),
				 errhint("End its mirrors with htable_mirror_end(), or drop the extension htable_fdw.")));
}

void
htable_mirror_before_drop(Oid class, Oid object)
{
	if (class == DatabaseRelationId && object == get_database_oid(htable_mirror_database, true))
		refuse_drop_while_peer_exists();
	if (class == RelationRelationId)
		check_drop_of_mirrored_table(object);
}
