/*
 * index.c
 *		Finds the secondary indexes of a foreign table, and decides whether one can be read.
 *
 * Phoenix's come from its catalog, and others from the option `indexes`.  Its names are resolved at each use, so
 * the order of a restore does not matter.  As with a local index, a reader needs no privilege on it in PostgreSQL;
 * it must therefore have the table's owner, or another role could hide rows.
 */
#include "index.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* In ms: how long plans avoid an index that HBase has refused, and how long its permissions are trusted, as in rights.c. */
#define AVOIDANCE			10000
#define PERMISSION_LIFETIME	(5 * 60 * 1000)

#define OPTION_HINT			"Correct the index, or remove it from the option \"indexes\" of the foreign table."

/* What a connection knows of an index's HBase table.  The times are by htable_session_now(). */
typedef struct Access
{
	char	   *table_name;
	uint64		identity;		/* Of the index that the other fields are about. */
	int64		avoided_until;
	int64		permitted_until;
} Access;

static Access *
access_of(HtableConnection *connection, const HtableIndex *index)
{
	Access	   *access = htable_cache_enter(connection, HTABLE_CACHE_INDEXES, index->entries->table_name, sizeof(Access));
	uint64		identity = OidIsValid(index->relid) ? index->relid : index->fingerprint;

	if (access->identity != identity)
		*access = (Access) {access->table_name, identity};
	return access;
}

/* ---- the option ---- */

/* One name of the option.  At most one of the last three fields is set. */
typedef struct Named
{
	Oid			relid;
	const HtablePhoenixIndex *of_phoenix;
	HtableIndex *of_application;
	const char *obstacle;
} Named;

static Oid
owner_of(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	Oid			owner;

	if (!HeapTupleIsValid(tuple))
		return InvalidOid;
	owner = ((Form_pg_class) GETSTRUCT(tuple))->relowner;
	ReleaseSysCache(tuple);
	return owner;
}

static bool
shows_live_rows(const HtableMapping *mapping)
{
	return mapping->options->can->has_servers && mapping->options->shape == HTABLE_SHAPE_ROW && mapping->as_of_option < 0 && mapping->nkeys > 0;
}

static const char *
relation_obstacle(const HtableMapping *table, Oid relid)
{
	if (get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE || relid == table->relid)
		return "The table's schema has no other foreign table of this name.";
	if (owner_of(relid) != owner_of(table->relid))
		return "It has another owner than the table.";
	return GetForeignServerIdByRelId(relid) != table->serverid ? "It has another foreign server than the table." : NULL;
}

/* The definition is the table's, or NULL. */
static Named
resolve_name(const HtableMapping *table, const char *name, const HtablePhoenixDefinition *definition)
{
	Named		named = {get_relname_relid(name, get_rel_namespace(table->relid))};
	HtableMapping *entries;
	ListCell   *lc;

	/* Nobody may lock another role's relation by naming it. */
	if ((named.obstacle = relation_obstacle(table, named.relid)) != NULL)
		return named;
	LockRelationOid(named.relid, AccessShareLock);
	if ((named.obstacle = relation_obstacle(table, named.relid)) != NULL)
		return named;
	entries = htable_mapping_try(named.relid);
	if (entries == NULL || !shows_live_rows(entries))
	{
		named.obstacle = "It is no valid declaration of current rows with their key.";
		return named;
	}
	foreach(lc, definition != NULL ? definition->indexes : NIL)
	{
		const HtablePhoenixIndex *index = lfirst(lc);

		if (index->table->hbase_name != NULL && strcmp(index->table->hbase_name, entries->options->table_name) == 0 &&
			strcmp(entries->table_name, table->table_name) != 0)
			named.of_phoenix = index;
	}
	if (named.of_phoenix == NULL)
		named.of_application = htable_index_of_application(table, entries, &named.obstacle);
	return named;
}

/* A second column or a map may show the same cell. */
static bool
may_change(const HtableMapping *table, const HtableColumn *column, const Bitmapset *written)
{
	for (int i = 0; i < table->natts && column->kind == HTABLE_COLUMN_CELL; i++)
	{
		const HtableColumn *other = bms_is_member(i + 1, written) ? table->columns[i] : NULL;

		if (other != NULL && rc_bytes_equal(other->family, column->family) &&
			(other->kind == HTABLE_COLUMN_MAP ? htable_map_has(other, column->qualifier) :
			 rc_bytes_equal(other->qualifier, column->qualifier) && (other->element == column->element || other->element * column->element == 0)))
			return true;
	}
	return bms_is_member(column->attnum, written);
}

void
htable_indexes_check_write(const HtableMapping *table, Oid userid, CmdType operation, const Bitmapset *written)
{
	const HtablePhoenixDefinition *definition = NULL;
	ListCell   *lc;

	if (likely(table->options->indexes == NULL) || operation == CMD_DELETE)
		return;
	if (htable_phoenix_concerns(table))
	{
		HtableConnection *connection = htable_session_acquire(table->serverid, userid);

		htable_session_own(connection);
		definition = htable_phoenix_definition(connection, table->table_name, NULL);
		htable_session_release_owned(connection);
	}
	foreach(lc, htable_option_key_names(table->options->indexes))
	{
		const char *name = lfirst(lc);
		Named		named = resolve_name(table, name, definition);
		const char *reason = named.obstacle;

		if (named.of_application != NULL && operation == CMD_INSERT)
			reason = "The statement inserts rows.";
		for (int i = 0; named.of_application != NULL && i < table->natts && reason == NULL; i++)
		{
			if (named.of_application->entries->columns[i] != NULL && may_change(table, table->columns[i], written))
				reason = psprintf("The statement or a trigger may change column \"%s\".", table->columns[i]->name);
		}
		if (reason != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot maintain index \"%s\" of foreign table \"%s\"", name, table->relname),
					 errdetail_internal("%s", reason),
					 named.obstacle != NULL ? errhint(OPTION_HINT) :
					 errhint("Write the entries first, and then the rows through a foreign table without the option \"indexes\".")));
	}
}

/* ---- planning ---- */

static List *
add_index(List *indexes, HtableConnection *connection, HtableIndex *index)
{
	return htable_session_now(connection) < access_of(connection, index)->avoided_until ? indexes : lappend(indexes, index);
}

/* `alias` is the name under which the option lists the index, or NULL. */
static List *
add_of_phoenix(List *indexes, HtableConnection *connection, const HtableMapping *table, const HtablePhoenixDefinition *definition,
			   const HtablePhoenixIndex *index, const char *alias)
{
	List	   *layout = NIL;

	if (index->read_obstacle == NULL || (index->is_opt_in && alias != NULL))
		layout = htable_index_phoenix_layout(table, definition, index);
	if (layout == NIL)
		return indexes;
	return add_index(indexes, connection, htable_index_of_phoenix(table, alias != NULL ? alias : index->name, index->fingerprint, layout));
}

static List *
find_indexes(HtableConnection *connection, const HtableMapping *table, List **relids)
{
	const HtablePhoenixDefinition *definition =
		htable_phoenix_concerns(table) ? htable_phoenix_definition_to_plan(connection, table->table_name) : NULL;
	List	   *unnamed = definition != NULL ? list_copy(definition->indexes) : NIL;
	List	   *indexes = NIL;
	ListCell   *lc;

	foreach(lc, htable_option_key_names(table->options->indexes))
	{
		const char *name = lfirst(lc);
		Named		named = resolve_name(table, name, definition);

		if (OidIsValid(named.relid))
			*relids = lappend_oid(*relids, named.relid);
		if (named.of_application != NULL)
			indexes = add_index(indexes, connection, named.of_application);
		else if (named.of_phoenix != NULL)
		{
			indexes = add_of_phoenix(indexes, connection, table, definition, named.of_phoenix, name);
			unnamed = list_delete_ptr(unnamed, (void *) named.of_phoenix);
		}
		else
			ereport(WARNING,
					(errmsg("index \"%s\" of foreign table \"%s\" is not used", name, table->relname),
					 errdetail_internal("%s", named.obstacle),
					 errhint(OPTION_HINT)));
	}
	foreach(lc, unnamed)
		indexes = add_of_phoenix(indexes, connection, table, definition, lfirst(lc), NULL);
	return indexes;
}

List *
htable_indexes_find(const HtableMapping *table, Oid userid, List **relids)
{
	HtableConnection *connection;
	List	   *indexes;

	if (!shows_live_rows(table) || (table->options->indexes == NULL && !htable_phoenix_concerns(table)) ||
		!htable_session_can_connect(table->serverid, userid))
		return NIL;
	connection = htable_session_acquire(table->serverid, userid);
	htable_session_own(connection);
	indexes = find_indexes(connection, table, relids);
	htable_session_release_owned(connection);
	return indexes;
}

/* ---- execution ---- */

HtableIndex *
htable_index_restore(const HtableMapping *table, const List *planned)
{
	const char *name = strVal(list_nth(planned, HTABLE_INDEX_NAME));
	const List *identity = list_nth(planned, HTABLE_INDEX_IDENTITY);
	List	   *layout = list_nth(planned, HTABLE_INDEX_LAYOUT);
	HtableIndex *index;

	if (!OidIsValid((Oid) linitial_int(identity)))
		return htable_index_of_phoenix(table, name, (uint64) (uint32) lsecond_int(identity) << 32 | (uint32) lthird_int(identity), layout);
	/* A cached plan has not locked the index, so it may have missed an invalidation. */
	index = resolve_name(table, name, NULL).of_application;
	return index != NULL && equal(index->layout, layout) ? index : NULL;
}

/* HBase's ACLs may leave entries out silently.  As in rights.c, that is checked only with Kerberos. */
static bool
may_read_all(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtableMapping *entries = index->entries;
	Access	   *access = access_of(connection, index);

	if (htable_session_options(connection)->auth != HTABLE_AUTH_KERBEROS || table->options->partial_reads == HTABLE_PARTIAL_READS_ALLOW ||
		htable_session_now(connection) < access->permitted_until || !htable_rights_exist(connection, 0))
		return true;
	for (int i = 0; i < Max(entries->nfamilies, 1); i++)
	{
		rc_column	column = {.family = entries->nfamilies > 0 ? entries->families[i] : (rc_bytes) {NULL, 0},.any_qualifier = true};
		bool		allowed;
		rc_error	ignored;

		if (!htable_master_may(connection, entries->table_name, false, &column, 1, &allowed, &ignored) || !allowed)
			return false;
	}
	access->permitted_until = htable_session_now(connection) + PERMISSION_LIFETIME;
	return true;
}

static bool
is_active(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtablePhoenixDefinition *definition = htable_phoenix_check(connection, table, false);
	ListCell   *lc;

	foreach(lc, definition != NULL ? definition->indexes : NIL)
	{
		const HtablePhoenixIndex *now = lfirst(lc);

		/* A plan has opted in if it has the index under the name of a foreign table. */
		if (now->fingerprint == index->fingerprint)
			return now->read_obstacle == NULL || (now->is_opt_in && htable_option_key_place(table->options->indexes, index->name) >= 0);
	}
	return false;
}

/* DROP INDEX may leave the HBase table behind, which the option must not turn into an application's index. */
static bool
is_left_by_phoenix(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtablePhoenixDefinition *own;

	if (!htable_phoenix_concerns(index->entries) || htable_phoenix_check(connection, table, false) == NULL)
		return false;
	own = htable_phoenix_definition(connection, index->entries->table_name, NULL);
	return own == NULL || (own->table->kind != HTABLE_PHOENIX_TABLE && own->table->kind != HTABLE_PHOENIX_VIEW);
}

const char *
htable_index_obstacle(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	bool		is_left = OidIsValid(index->relid) && is_left_by_phoenix(connection, table, index);

	if (!OidIsValid(index->relid) && !is_active(connection, table, index))
		return "Apache Phoenix has dropped or disabled the index.";
	if (!is_left && may_read_all(connection, table, index))
		return NULL;
	htable_index_avoid(connection, table, index);
	return is_left ? "Phoenix's catalog lacks the index." : "HBase does not show the user all of the index.";
}

void
htable_index_avoid(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	access_of(connection, index)->avoided_until = htable_session_now(connection) + AVOIDANCE;
	htable_phoenix_forget(connection, table->table_name);
}
