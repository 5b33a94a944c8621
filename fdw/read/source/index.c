/*
 * index.c
 *		Finds the secondary indexes of a foreign table, and decides whether one can be read.
 *
 * Phoenix's indexes come from its catalog, and others from the option `indexes`.  The option's names are resolved at
 * each use, so the order of a restore does not matter.  As with a local index, a reader needs no privilege on the index
 * in PostgreSQL; the index must therefore have the table's owner, or another role could hide rows.
 */
#include "index.h"

#include "catalog/pg_class.h"
#include "storage/lmgr.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* How long plans avoid an index that HBase has refused to read. */
#define AVOID_UNREADABLE_INDEX_MS	10000

/* How long a successful check of an index's permissions is trusted, as in rights.c. */
#define PERMISSION_CACHE_TTL_MS	(5 * 60 * 1000)

#define INVALID_INDEX_HINT			"Correct the index, or remove it from the option \"indexes\" of the foreign table."

/* A connection's cached state of an index's HBase table.  The times are in ms of htable_session_now(). */
typedef struct IndexAccessCacheEntry
{
	char	   *table_name;
	uint64		identity;		/* OID or fingerprint of the index that the other fields describe. */
	int64		avoided_until;
	int64		permitted_until;
} IndexAccessCacheEntry;

static IndexAccessCacheEntry *
get_index_access_entry(HtableConnection *connection, const HtableIndex *index)
{
	IndexAccessCacheEntry *access = htable_cache_enter(connection, HTABLE_CACHE_INDEXES, index->entries->table_name,
													   sizeof(IndexAccessCacheEntry));
	uint64		identity = OidIsValid(index->relid) ? index->relid : index->fingerprint;

	if (access->identity != identity)
		*access = (IndexAccessCacheEntry) {access->table_name, identity};
	return access;
}

/* ---- the option ---- */

/* The index that one name in the option "indexes" refers to.  At most one of the last three fields is set. */
typedef struct IndexNameResolution
{
	Oid			relid;
	const HtablePhoenixIndex *phoenix_catalog_index;
	HtableIndex *application_index;
	const char *obstacle;
} IndexNameResolution;

static const char *
why_relation_cannot_be_index(const HtableMapping *table, Oid relid)
{
	if (get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE || relid == table->relid)
		return "The table's schema has no other foreign table of this name.";
	if (htable_owner_of_relation(relid) != htable_owner_of_relation(table->relid))
		return "It has another owner than the table.";
	if (GetForeignServerIdByRelId(relid) != table->serverid)
		return "It has another foreign server than the table.";
	return NULL;
}

/* Returns the indexes in Phoenix's catalog of a table, whose definition is NULL if Phoenix does not know it. */
static const List *
phoenix_indexes_of(const HtablePhoenixDefinition *definition)
{
	return definition != NULL ? definition->indexes : NIL;
}

/* Resolves one name of the option "indexes".  `definition` is the table's Phoenix definition, or NULL. */
static IndexNameResolution
resolve_index_name(const HtableMapping *table, const char *name, const HtablePhoenixDefinition *definition)
{
	IndexNameResolution resolved = {get_relname_relid(name, get_rel_namespace(table->relid))};
	HtableMapping *entries;

	/* Check the owner before locking the index, so that nobody can lock another role's relation by naming it. */
	if ((resolved.obstacle = why_relation_cannot_be_index(table, resolved.relid)) != NULL)
		return resolved;
	LockRelationOid(resolved.relid, AccessShareLock);
	if ((resolved.obstacle = why_relation_cannot_be_index(table, resolved.relid)) != NULL)
		return resolved;
	entries = htable_mapping_try(resolved.relid);
	if (entries == NULL || !htable_shows_current_rows_by_key(entries))
	{
		resolved.obstacle = "It is not a valid foreign table of shape \"row\" with a row key and without as_of.";
		return resolved;
	}
	foreach_ptr(const HtablePhoenixIndex, index, phoenix_indexes_of(definition))
	{
		if (index->table->hbase_name != NULL && strcmp(index->table->hbase_name, entries->options->table_name) == 0 &&
			strcmp(entries->table_name, table->table_name) != 0)
			resolved.phoenix_catalog_index = index;
	}
	if (resolved.phoenix_catalog_index == NULL)
		resolved.application_index = htable_make_application_index(table, entries, &resolved.obstacle);
	return resolved;
}

const rc_net_compared *
htable_find_compared_cell(const rc_netrow *net, const HtableColumn *column)
{
	if (net->ncompared == 0)
		return NULL;
	return bsearch(&((rc_net_compared) {column->family, column->qualifier}), net->compared, net->ncompared,
				   sizeof(rc_net_compared), htable_column_order);
}

/* Does `written` give the column the value that the change's condition on its cell requires? */
static bool
repeats_compared_value(const HtableColumn *column, const rc_netrow *net, rc_bytes written)
{
	const rc_net_compared *compared = htable_find_compared_cell(net, column);
	rc_bytes	old;

	if (compared == NULL)
		return false;
	old = compared->value;
	if (!htable_take_value_of_column(column, &old) || !htable_take_value_of_column(column, &written))
		return false;
	if (old.data == NULL || written.data == NULL)
		return old.data == written.data;
	return rc_bytes_equal(old, written);
}

bool
htable_change_may_write_columns(const List *columns, const rc_netrow *net, bool ignores_same_values)
{
	if (rc_netrow_has_any_family(&net->emptied) || net->nversions > 0)
		return true;
	/* The change may create the row. */
	if (net->ncells > 0 && (net->nexists == 0 || rc_netrow_has_any_family(&net->absent)))
		return true;
	foreach_ptr(const HtableColumn, column, columns)
	{
		const rc_net_cell *written = rc_net_find_cell(net, column->family, column->qualifier);

		if (written != NULL && !(ignores_same_values && repeats_compared_value(column, net, written->value)))
			return true;
	}
	return false;
}

Bitmapset *
htable_columns_read_for_indexes(const HtableMapping *table, CmdType operation, const Bitmapset *written)
{
	Bitmapset  *read = NULL;

	foreach_ptr(const HtableIndexDefinition, definition, table->own_indexes)
	{
		Bitmapset  *cells = NULL;
		bool		needs_old_values;

		foreach_ptr(HtableColumn, column, htable_indexed_columns(table, definition))
		{
			if (column->kind == HTABLE_COLUMN_CELL)
				cells = bms_add_member(cells, column->attnum);
		}
		needs_old_values = operation == CMD_DELETE ? definition->is_unique : bms_overlap(cells, written);
		if (needs_old_values)
			read = bms_join(read, cells);
	}
	return read;
}

/* Returns why an INSERT or UPDATE would need new entries in an application's index, or NULL. */
static const char *
why_write_needs_entries(const HtableMapping *table, const HtableIndex *index, CmdType operation,
						const Bitmapset *written)
{
	if (operation == CMD_INSERT)
		return "The statement inserts rows.";
	for (int i = 0; i < table->natts; i++)
	{
		if (index->entries->columns[i] != NULL && htable_write_may_change_column(table, table->columns[i], written))
			return psprintf("The statement or a trigger may change column \"%s\".", table->columns[i]->name);
	}
	return NULL;
}

void
htable_indexes_check_write(const HtableMapping *table, Oid userid, CmdType operation, const Bitmapset *written)
{
	const HtablePhoenixDefinition *definition = NULL;

	if (likely(table->options->indexes == NULL) || operation == CMD_DELETE || table->own_indexes != NIL)
		return;
	if (htable_may_be_phoenix_table(table))
	{
		HtableConnection *connection = htable_session_acquire(table->serverid, userid);

		htable_session_own(connection);
		definition = htable_phoenix_definition(connection, table->table_name, NULL);
		htable_session_release_owned(connection);
	}
	foreach_ptr(const char, name, htable_option_key_names(table->options->indexes))
	{
		IndexNameResolution resolved = resolve_index_name(table, name, definition);
		const char *reason = resolved.obstacle;

		if (resolved.application_index != NULL)
			reason = why_write_needs_entries(table, resolved.application_index, operation, written);
		if (reason != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot maintain index \"%s\" of foreign table \"%s\"", name, table->relname),
					 errdetail_internal("%s", reason),
					 resolved.obstacle != NULL ? errhint(INVALID_INDEX_HINT) :
					 errhint("Write the entries first, "
							 "and then the rows through a foreign table without the option \"indexes\".")));
	}
}

/* ---- planning ---- */

static List *
append_index_unless_avoided(List *indexes, HtableConnection *connection, HtableIndex *index)
{
	if (htable_session_now(connection) < get_index_access_entry(connection, index)->avoided_until)
		return indexes;
	return lappend(indexes, index);
}

/* Appends a Phoenix index to the list if it is usable. `alias` is its name in the option "indexes", or NULL. */
static List *
add_phoenix_index(List *indexes, HtableConnection *connection, const HtableMapping *table,
				  const HtablePhoenixDefinition *definition, const HtablePhoenixIndex *index, const char *alias)
{
	List	   *layout = NIL;

	if (index->read_obstacle == NULL || (index->is_opt_in && alias != NULL))
		layout = htable_index_phoenix_layout(table, definition, index);
	if (layout == NIL)
		return indexes;
	return append_index_unless_avoided(indexes, connection,
									   htable_make_phoenix_index(table, alias != NULL ? alias : index->name,
																 index->fingerprint, layout));
}

static void
warn_of_unused_index(const HtableMapping *table, const char *name, const char *obstacle, const char *hint)
{
	ereport(WARNING,
			(errmsg("index \"%s\" of foreign table \"%s\" is not used", name, table->relname),
			 errdetail_internal("%s", obstacle),
			 errhint("%s", hint)));
}

static List *
find_own_indexes(HtableConnection *connection, const HtableMapping *table)
{
	List	   *indexes = NIL;

	foreach_ptr(const HtableIndexDefinition, definition, table->own_indexes)
	{
		const char *obstacle;
		HtableIndex *index = htable_make_own_index(table, definition, &obstacle);

		if (index == NULL)
			warn_of_unused_index(table, definition->name, obstacle, HTABLE_REINDEX_HINT);
		else if (!definition->is_invalid)
			indexes = append_index_unless_avoided(indexes, connection, index);
	}
	return indexes;
}

static List *
find_usable_indexes(HtableConnection *connection, const HtableMapping *table, List **relids)
{
	const HtablePhoenixDefinition *definition = NULL;
	List	   *unnamed;
	List	   *indexes = NIL;

	if (htable_may_be_phoenix_table(table))
		definition = htable_phoenix_planner_definition(connection, table);
	unnamed = list_copy(phoenix_indexes_of(definition));
	foreach_ptr(const char, name, htable_option_key_names(table->options->indexes))
	{
		IndexNameResolution resolved = resolve_index_name(table, name, definition);

		if (OidIsValid(resolved.relid))
			*relids = lappend_oid(*relids, resolved.relid);
		if (resolved.application_index != NULL)
			indexes = append_index_unless_avoided(indexes, connection, resolved.application_index);
		else if (resolved.phoenix_catalog_index != NULL)
		{
			indexes = add_phoenix_index(indexes, connection, table, definition, resolved.phoenix_catalog_index, name);
			unnamed = list_delete_ptr(unnamed, (void *) resolved.phoenix_catalog_index);
		}
		else
			warn_of_unused_index(table, name, resolved.obstacle, INVALID_INDEX_HINT);
	}
	foreach_ptr(const HtablePhoenixIndex, index, unnamed)
		indexes = add_phoenix_index(indexes, connection, table, definition, index, NULL);
	return indexes;
}

List *
htable_indexes_find(const HtableMapping *table, Oid userid, List **relids)
{
	HtableConnection *connection;
	List	   *indexes;

	if (!htable_shows_current_rows_by_key(table) ||
		(table->options->indexes == NULL && !htable_may_be_phoenix_table(table)) ||
		!htable_session_can_connect(table->serverid, userid))
		return NIL;
	connection = htable_session_acquire(table->serverid, userid);
	htable_session_own(connection);
	if (table->own_indexes != NIL)
		indexes = find_own_indexes(connection, table);
	else
		indexes = find_usable_indexes(connection, table, relids);
	htable_session_release_owned(connection);
	return indexes;
}

/* ---- execution ---- */

HtableIndex *
htable_index_rebuild_from_plan(const HtableMapping *table, const HtablePlannedIndexSearch *planned)
{
	const char *name = planned->name;
	List	   *layout = planned->layout;
	const HtableIndexDefinition *own;
	const char *obstacle;
	HtableIndex *index;

	if (layout == NIL)
	{
		/* REINDEX does not wait for readers, and a transaction that has locked the table has not noticed it yet. */
		AcceptInvalidationMessages();
		own = htable_index_definition_named(htable_mapping_make(table->relid)->own_indexes, name);
		if (own == NULL || own->is_invalid)
			return NULL;
		index = htable_make_own_index(table, own, &obstacle);
		if (index == NULL || (uint32) index->fingerprint != (uint32) planned->fingerprint)
			return NULL;
		return index;
	}
	if (!OidIsValid(planned->relid))
		return htable_make_phoenix_index(table, name, planned->fingerprint, layout);
	/*
	 * A cached plan holds no lock on the index's foreign table, which may have changed unnoticed, so look it up again.
	 */
	index = resolve_index_name(table, name, NULL).application_index;
	if (index == NULL || !equal(index->layout, layout))
		return NULL;
	return index;
}

/* May the HBase user read all of the index table? HBase's ACLs would otherwise omit index rows silently. */
static bool
may_read_whole_index(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtableMapping *entries = index->entries;
	IndexAccessCacheEntry *access = get_index_access_entry(connection, index);
	bool		is_waived;

	if (index->definition != NULL)
		is_waived = htable_ignores_reported_permissions(table);
	else
		is_waived = table->options->partial_reads == HTABLE_PARTIAL_READS_ALLOW;
	if (is_waived || htable_session_options(connection)->storage != NULL ||
		htable_session_now(connection) < access->permitted_until)
		return true;
	/* A cluster without access control hides nothing. */
	if (!htable_cluster_has_acl_table(connection, table->table_name) || !htable_cluster_may_hide_cells(connection, 0))
		return true;
	for (int i = 0; i < Max(entries->nfamilies, 1); i++)
	{
		rc_column	column = {.any_qualifier = true};
		bool		allowed;
		rc_error	ignored;

		if (entries->nfamilies > 0)
			column.family = entries->families[i];
		if (!htable_may_read_columns(connection, entries->table_name, &column, 1, &allowed, &ignored) || !allowed)
			return false;
	}
	if (!htable_permissions_are_unconfirmed(connection))
		access->permitted_until = htable_session_now(connection) + PERMISSION_CACHE_TTL_MS;
	return true;
}

static bool
index_is_active_in_phoenix(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtablePhoenixDefinition *definition = htable_phoenix_check_declaration(connection, table, false);

	foreach_ptr(const HtablePhoenixIndex, current, phoenix_indexes_of(definition))
	{
		/* The user has opted in to the index if the plan knows it by a name in the option "indexes". */
		if (current->fingerprint == index->fingerprint)
			return current->read_obstacle == NULL ||
				(current->is_opt_in && htable_option_key_place(table->options->indexes, index->name) >= 0);
	}
	return false;
}

/*
 * Is the index's HBase table a leftover of Phoenix's DROP INDEX? Such a table must not be mistaken for an index that an
 * application maintains.
 */
static bool
is_dropped_phoenix_index(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	const HtablePhoenixDefinition *own;

	if (!htable_may_be_phoenix_table(index->entries) ||
		htable_phoenix_check_declaration(connection, table, false) == NULL)
		return false;
	own = htable_phoenix_definition(connection, index->entries->table_name, NULL);
	return own == NULL || (own->table->kind != HTABLE_PHOENIX_TABLE && own->table->kind != HTABLE_PHOENIX_VIEW);
}

const char *
htable_why_index_is_unreadable(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	bool		is_dropped = OidIsValid(index->relid) && is_dropped_phoenix_index(connection, table, index);

	if (!OidIsValid(index->relid) && index->definition == NULL && !index_is_active_in_phoenix(connection, table, index))
		return "Apache Phoenix has dropped or disabled the index.";
	if (!is_dropped && may_read_whole_index(connection, table, index))
		return NULL;
	htable_index_avoid_in_plans(connection, table, index);
	return is_dropped ? "Phoenix's catalog lacks the index." : "HBase does not show the user all of the index.";
}

void
htable_index_avoid_in_plans(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index)
{
	get_index_access_entry(connection, index)->avoided_until =
		htable_session_now(connection) + AVOID_UNREADABLE_INDEX_MS;
	htable_phoenix_forget(connection, table->table_name);
}
