/*
 * truncate.c
 *		TRUNCATE: the master makes the HBase table anew, with the same regions.
 *
 * That empties all of its families, is seen by everybody at once, and is not
 * rolled back, so it has to be allowed.
 */
#include "modify.h"
#include "fdw/xact/backup_log/backup_log.h"

#include <unistd.h>

#include "access/xlog.h"
#include "miscadmin.h"
#include "replication/logicalworker.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

/* initdb creates pg_control right after it has chosen the system identifier, whose time is rounded down. */
#define MAX_MS_TO_CREATE_CONTROL_FILE	3000

static void
check_truncatable(Relation rel, const HtableTableOptions *options)
{
	htable_refuse_if_read_only("TRUNCATE");
	if (!options->truncatable && options->can->writes)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("foreign table \"%s\" does not allow truncates",
						RelationGetRelationName(rel)),
				 errdetail("TRUNCATE would empty the whole HBase table \"%s\", for good.",
						   options->table_name),
				 errhint("Set the option \"truncatable\" of the foreign table or server to allow that.")));
	htable_modify_refuse_read_only(RelationGetRelationName(rel), options);
	if (options->key_prefix != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign table \"%s\" cannot be truncated", RelationGetRelationName(rel)),
				 errdetail("It shows the rows of one \"key_prefix\", and TRUNCATE would empty the whole HBase table \"%s\".",
						   options->table_name)));
}

/* The HBase tables, each once. */
static List *
tables_of(List *rels)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, rels)
	{
		Relation	rel = lfirst(lc);
		HtableTableOptions *options = htable_table_options(RelationGetRelid(rel));
		rc_bytes	name = htable_mapping_name(options->table_name);

		check_truncatable(rel, options);
		if (options->backup_identity != NULL)
			htable_raise_if_fenced((const char *) name.data,
								   htable_why_identity_is_fenced(options->backup_identity, RelationGetRelid(rel),
																 false));
		names = list_append_unique(names, makeString((char *) name.data));
	}
	return names;
}

/*
 * A physical copy has the same identity, but has a backup label, or is younger than its system identifier, whose upper
 * half is the time of initdb in seconds (BootStrapXLOG).
 */
static bool
was_moved_by_this_database(HtableConnection *connection, const char *name)
{
	const char *mark = htable_family_attribute(connection, name, HTABLE_MOVE_ATTRIBUTE, true);
	int64		initdb_at = (int64) (GetSystemIdentifier() >> 32) * 1000;

	return mark != NULL && access(BACKUP_LABEL_OLD, F_OK) != 0 &&
		llabs(htable_redo_inherits_before() - initdb_at) <= MAX_MS_TO_CREATE_CONTROL_FILE &&
		strstr(psprintf("%s ", mark), psprintf(" %s ", htable_mover_identity(name))) != NULL;
}

/*
 * A subscriber that has the publisher's schema declares the same HBase tables, and applies a TRUNCATE when the
 * publisher may have written them again.  A trigger's TRUNCATE is the subscriber's own.
 */
static void
refuse_replicated_truncate(HtableConnection *connection, const char *name)
{
	if (IsLogicalWorker() && !htable_replicated_truncate && DatumGetInt32(OidFunctionCall0(F_PG_TRIGGER_DEPTH)) == 0 &&
		!was_moved_by_this_database(connection, name))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a subscription cannot truncate HBase table \"%s\"", htable_host_text(name)),
				 errdetail("The publisher may use the same table, and have written it since."),
				 errhint("If the table is the subscriber's own, turn \"htable_fdw.replicated_truncate\" on. Otherwise do "
						 "not publish TRUNCATE, and create the subscription again.")));
}

/* Follows the truncation of the table, so that a failure leaves only surplus entries. */
static void
truncate_indexes(HtableConnection *connection, Relation rel)
{
	const HtableMapping *table = htable_mapping_try(RelationGetRelid(rel));
	ListCell   *lc;

	foreach(lc, table != NULL ? table->own_indexes : NIL)
	{
		const char *name = htable_index_table_name(table->table_name, lfirst(lc));

		if (htable_index_table_creator(connection, name) != NULL)
			htable_table_change(connection, name, &htable_truncation, NULL);
	}
}

void
htableExecForeignTruncate(List *rels, DropBehavior behavior, bool restart_seqs)
{
	List	   *names = tables_of(rels);
	Oid			serverid = GetForeignTable(RelationGetRelid((Relation) linitial(rels)))->serverid;
	HtableConnection *connection = htable_session_acquire(serverid, GetUserId());
	List	   *with_images = NIL;
	ListCell   *lc;

	htable_session_own(connection);
	foreach(lc, rels)
	{
		if (htable_table_options(RelationGetRelid((Relation) lfirst(lc)))->exclusive)
			htable_require_preloading("TRUNCATE of an exclusive table");
		htable_check_truncate_on_parent(RelationGetRelid((Relation) lfirst(lc)));
		htable_fkeys_before_truncate(connection, lfirst(lc));
		with_images = list_concat(with_images,
								  htable_images_before_truncate(connection, RelationGetRelid((Relation) lfirst(lc))));
	}
	foreach(lc, names)
	{
		htable_fence_change(serverid, strVal(lfirst(lc)));
		refuse_replicated_truncate(connection, strVal(lfirst(lc)));
		htable_pending_refuse(serverid, strVal(lfirst(lc)), "truncate");
		htable_moved_back_refuse(strVal(lfirst(lc)), false, "truncate");
		htable_index_refuse_bypass(connection, strVal(lfirst(lc)), "TRUNCATE would leave its entries.");
		htable_table_lock(strVal(lfirst(lc)), false);
	}
	foreach(lc, names)
	{
		htable_table_change(connection, strVal(lfirst(lc)), &htable_truncation, NULL);
		htable_table_unlock(strVal(lfirst(lc)));
		htable_sizes_forget(connection, strVal(lfirst(lc)));
		if (htable_write_observer != NULL)
			htable_write_observer->truncated(strVal(lfirst(lc)));
	}
	foreach(lc, with_images)
		htable_remove_row_images(lfirst(lc));
	foreach(lc, rels)
		truncate_indexes(connection, lfirst(lc));
	htable_session_release_owned(connection);
}
