/*
 * alter_partitions.c
 *		Keeps partitioned tables right when DDL changes them beside their foreign partitions.
 *
 * A unique index of a partitioned table is invalid while a partition is in HBase, as after ALTER TABLE ONLY.  New local
 * partitions still get it, and pg_dump restores it.
 */
#include "alter.h"
#include "fdw/write/index/maintain.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* index_set_state_flags would also end the index's role as the replica identity. */
void
htable_set_partitioned_index_valid(Oid index, bool is_valid)
{
	Relation	catalog = table_open(IndexRelationId, RowExclusiveLock);
	HeapTuple	tuple = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));

	Assert(htable_holds_lock(IndexGetRelation(index, false), ShareUpdateExclusiveLock));
	((Form_pg_index) GETSTRUCT(tuple))->indisvalid = is_valid;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(IndexGetRelation(index, false));
	CommandCounterIncrement();
}

/* Makes an index valid if each partition has a valid one attached, and then tries its parent. */
static void
validate_if_complete(Oid index)
{
	LockRelationOid(IndexGetRelation(index, false), ShareUpdateExclusiveLock);
	if (htable_query(index, "SELECT 1 FROM pg_index p WHERE indexrelid = $1 AND NOT indisvalid "
					 "AND (SELECT count(*) FROM pg_inherits WHERE inhparent = p.indrelid) = (SELECT count(*) "
					 "FROM pg_inherits JOIN pg_index ON indexrelid = inhrelid "
					 "WHERE inhparent = $1 AND indisvalid)") == NIL)
		return;
	htable_set_partitioned_index_valid(index, true);
	if (get_rel_relispartition(index))
		validate_if_complete(get_partition_parent(index, true));
}

/* A dropped partition no longer names its parent, but has locked it. */
void
htable_validate_partitioned_indexes(void)
{
	List	   *invalid = htable_query_oids(InvalidOid, "SELECT indexrelid FROM pg_partitioned_table "
											"JOIN pg_index ON indrelid = partrelid WHERE NOT indisvalid");

	foreach_oid(index, invalid)
	{
		if (htable_holds_lock(IndexGetRelation(index, true), ShareUpdateExclusiveLock))
			validate_if_complete(index);
	}
}

List *
htable_columns_of_unique_index(Oid index)
{
	return htable_query(index, "SELECT attname FROM pg_index, unnest(indkey) WITH ORDINALITY k (a, n), pg_attribute "
						"WHERE indexrelid = $1 AND indisunique AND n <= indnkeyatts "
						"AND (attrelid, attnum) = (indrelid, a) ORDER BY n");
}

/* Returns the expressions and the predicate of a definition, as pg_get_expr shows those of a local index. */
static char *
expressions_and_predicate(const HtableIndexDefinition *index)
{
	StringInfo	text = makeStringInfo();

	foreach_ptr(const char, sql, index->elements)
	{
		if (htable_element_is_expression(sql))
			appendStringInfo(text, "%s%.*s", text->len > 0 ? ", " : "", (int) strlen(sql) - 2, sql + 1);
	}
	return psprintf("%s;%s", text->data, index->predicate != NULL ? index->predicate : "");
}

const char *
htable_copy_of_unique_index(Oid partition, Oid index)
{
	List	   *columns = htable_columns_of_unique_index(index);
	int			level = htable_use_index_literals();
	const char *rest = linitial(htable_query(index, "SELECT concat(pg_get_expr(indexprs, indrelid), ';', "
											 "pg_get_expr(indpred, indrelid)) FROM (SELECT) AS one "
											 "LEFT JOIN pg_index ON indexrelid = $1"));

	AtEOXact_GUC(false, level);
	if (OidIsValid(htable_added_parent(partition)))
		return NULL;
	foreach_ptr(const HtableIndexDefinition, copy, htable_load_index_definitions(partition))
	{
		bool		is_same = copy->is_unique && list_length(copy->columns) == list_length(columns) &&
			columns != NIL && strcmp(expressions_and_predicate(copy), rest) == 0;

		for (int i = 0; is_same && i < list_length(columns); i++)
			is_same = strcmp(list_nth(columns, i), list_nth(copy->columns, i)) == 0;
		if (is_same)
			return copy->name;
	}
	return NULL;
}

void
htable_refuse_drop_of_index_copy(Oid relid, const HtableIndexDefinition *index)
{
	List	   *ancestor_indexes;

	if (!index->is_unique)
		return;
	ancestor_indexes = htable_query_oids(relid, "SELECT indexrelid FROM pg_partition_ancestors($1) "
										 "JOIN pg_index ON indrelid = relid");
	foreach_oid(original, ancestor_indexes)
	{
		const char *name = htable_copy_of_unique_index(relid, original);

		if (name != NULL && strcmp(name, index->name) == 0)
			ereport(ERROR,
					(errcode(index->is_constraint ? ERRCODE_INVALID_TABLE_DEFINITION :
							 ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					 errmsg("cannot drop index %s because index %s requires it", name, get_rel_name(original)),
					 errhint("You can drop that index or its constraint instead.")));
	}
}

void
htable_after_foreign_detach(Oid parent)
{
	htable_validate_partitioned_indexes();
	if (!InSecurityRestrictedOperation() &&
		htable_query(parent, "SELECT 1 FROM pg_index WHERE indrelid = $1 AND indisunique") != NIL)
		ereport(WARNING,
				(errmsg("a foreign table cannot be attached again while table \"%s\" has a unique index",
						get_rel_name(parent)),
				 errhint("To attach it, first call htable_move_back() for it.")));
}

void
htable_check_partition_of_added_parent(Oid parent, Oid added)
{
	Oid			first = get_default_partition_oid(parent);

	if (first == added || htable_added_parent(first) != parent ||
		list_length(find_inheritance_children(parent, NoLock)) != 2)
		return;
	foreach_ptr(const HtableIndexDefinition, index, htable_load_index_definitions(first))
	{
		if (index->is_unique)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot add a second partition to table \"%s\"", get_rel_name(parent)),
					 errdetail("Unique index \"%s\" would hold only within foreign table \"%s\".",
							   index->name, get_rel_name(first)),
					 errhint("Drop it first.")));
	}
	ereport(NOTICE,
			(errmsg("index commands on table \"%s\" no longer reach foreign table \"%s\"",
					get_rel_name(parent), get_rel_name(first)),
			 errdetail("With a second partition, aggregates are not pushed down, and the parent cannot be removed.")));
}

/* PostgreSQL takes no invalid index as a replica identity, so it publishes changes without one. */
static void
warn_of_lost_replica_identity(const char *condition)
{
	const char *query = psprintf(
		"SELECT DISTINCT c.oid FROM pg_publication p, pg_get_publication_tables(pubname::text) t "
		"JOIN pg_class c ON c.oid = t.relid JOIN pg_index ON indrelid = c.oid, pg_partition_tree(c.oid) l "
		"JOIN pg_foreign_table ON ftrelid = l.relid WHERE %s AND pubviaroot AND (pubupdate OR pubdelete) "
		"AND NOT indisvalid AND (relreplident = 'd' AND indisprimary OR indisreplident) "
		"AND (NOT EXISTS (SELECT FROM pg_options_to_table(ftoptions) WHERE option_name = 'added_parent') OR "
		"EXISTS (SELECT FROM pg_partition_tree(c.oid) JOIN pg_class o ON o.oid = relid WHERE o.relkind = 'r')) "
		"ORDER BY 1", condition);

	foreach_oid(relid, htable_query_oids(InvalidOid, query))
		ereport(WARNING,
				(errmsg("subscribers will stop at the first UPDATE or DELETE of table \"%s\"", get_rel_name(relid)),
				 errdetail("A table with a foreign partition cannot use its key as its replica identity."),
				 errhint("Give the table REPLICA IDENTITY FULL, or turn off publish_via_partition_root.")));
}

/*
 * Returns a query for the foreign tables that a publication p would include if they were local, or with `are_excepted`
 * for those that it names after EXCEPT.  Nobody expects others than partitions and moved tables.  The condition may
 * also use c, the table or ancestor that the publication includes, and `schema`, which is 0 if it names that table, and
 * NULL if it has all tables.
 */
static char *
published_tables_query(const char *condition, bool are_excepted)
{
	return psprintf(
		"SELECT DISTINCT ftrelid FROM pg_publication p, pg_foreign_table, "
		"LATERAL (SELECT relid FROM pg_partition_ancestors(ftrelid) WHERE relid <> ftrelid UNION ALL "
		"SELECT ftrelid FROM pg_options_to_table(ftoptions) WHERE option_name = 'local_definition') whole "
		"JOIN pg_class c ON c.oid = relid, LATERAL (SELECT NULL::oid WHERE puballtables "
		"UNION ALL SELECT 0 FROM pg_publication_rel WHERE (prpubid, prrelid) = (p.oid, c.oid) UNION ALL "
		"SELECT pnnspid FROM pg_publication_namespace WHERE (pnpubid, pnnspid) = (p.oid, relnamespace)) "
		"AS m (schema) WHERE %s AND relnamespace <> 'pg_catalog'::regnamespace AND %s (puballtables AND "
		"EXISTS (SELECT FROM pg_publication_rel WHERE (prpubid, prrelid) = (p.oid, pg_partition_root(ftrelid)))) "
		"ORDER BY 1", condition, are_excepted ? "" : "NOT");
}

static List *
find_published_tables(const char *condition)
{
	return htable_query_oids(InvalidOid, published_tables_query(condition, false));
}

/* PostgreSQL omits a foreign table without a message. */
static void
report_unpublished_tables(const List *relids, bool refuses)
{
	foreach_oid(relid, relids)
	{
		int			elevel = WARNING;
		int			sqlstate = ERRCODE_WARNING;
		const char *how_to_omit = "";

		if (refuses && !htable_allow_unpublished && htable_table_was_moved_to_hbase(relid))
		{
			elevel = ERROR;
			sqlstate = ERRCODE_FEATURE_NOT_SUPPORTED;
			how_to_omit = " To omit the table, run: SET htable_fdw.allow_unpublished = on;";
		}
		if (htable_is_hbase_foreign_table(relid))
			ereport(elevel,
					(errcode(sqlstate),
					 get_rel_relispartition(relid) ?
					 errmsg("the changes of foreign partition \"%s\" are not published", get_rel_name(relid)) :
					 errmsg("the changes of moved table \"%s\" are not published", get_rel_name(relid)),
					 errdetail("Its rows are in HBase, and not in PostgreSQL's WAL."),
					 errhint("Publish a mirror of it, which htable_mirror() creates.%s", how_to_omit)));
	}
}

void
htable_warn_of_unpublished_table(Oid relid)
{
	warn_of_lost_replica_identity(psprintf("ftrelid = %u", relid));
	report_unpublished_tables(find_published_tables(psprintf("ftrelid = %u", relid)), false);
}

/* Only a statement that adds a table is refused, since an earlier one has had the consent for the others. */
void
htable_check_publications_after(const Node *stmt)
{
	const List *commands = IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL;
	const AlterTableCmd *command = commands != NIL ? linitial(commands) : NULL;
	const char *name = NULL;
	Oid			attached = InvalidOid;

	if (IsA(stmt, CreatePublicationStmt))
		name = ((const CreatePublicationStmt *) stmt)->pubname;
	else if (IsA(stmt, AlterPublicationStmt))
		name = ((const AlterPublicationStmt *) stmt)->pubname;
	else if (command != NULL && command->subtype == AT_AttachPartition)
		attached = RangeVarGetRelid(((PartitionCmd *) command->def)->name, NoLock, true);

	if (name != NULL)
	{
		const char *named = psprintf("pubname = %s", quote_literal_cstr(name));
		CommandId	start = GetActiveSnapshot()->curcid;
		List	   *before = htable_query_oids_before(start, published_tables_query(named, false));

		report_unpublished_tables(list_difference_oid(find_published_tables(named), before), true);
		warn_of_lost_replica_identity(named);
	}
	else if (IsA(stmt, AlterObjectSchemaStmt))
	{
		const char *in_new_schema = "schema <> 0 AND c.oid IN (SELECT objid FROM pg_event_trigger_ddl_commands())";

		report_unpublished_tables(find_published_tables(in_new_schema), true);
	}
	else if (OidIsValid(attached) && htable_hbase_tables_among_inheritors(attached) != NIL)
	{
		const char *by_new_ancestors = psprintf("ftrelid IN (SELECT relid FROM pg_partition_tree(%1$u)) AND "
												"c.oid NOT IN (SELECT relid FROM pg_partition_tree(%1$u)) AND "
												"schema <> %2$u", attached, get_rel_namespace(attached));

		report_unpublished_tables(find_published_tables(by_new_ancestors), true);
	}
}

/* This precedes the statement, since DETACH CONCURRENTLY commits half of its work before it ends. */
void
htable_check_publications_before(const AlterTableStmt *stmt)
{
	const AlterTableCmd *command = stmt->cmds != NIL ? linitial(stmt->cmds) : NULL;
	Oid			detached;
	const char *in_partition;

	if (command == NULL || command->subtype != AT_DetachPartition)
		return;
	detached = RangeVarGetRelid(((PartitionCmd *) command->def)->name, NoLock, true);
	if (!OidIsValid(detached) || htable_hbase_tables_among_inheritors(detached) == NIL)
		return;
	/* pg_partition_tree would lock the partition before PostgreSQL locks its parent. */
	in_partition = psprintf("%u IN (SELECT relid::oid FROM pg_partition_ancestors(ftrelid))", detached);
	report_unpublished_tables(htable_query_oids(InvalidOid, published_tables_query(in_partition, true)), true);
}

/* A subscription that changes only local partitions is right, so this is no error. */
void
htable_warn_of_subscribed_partitions(const char *subscription)
{
	const char *query = psprintf(
		"SELECT DISTINCT ftrelid FROM pg_subscription s JOIN pg_subscription_rel ON srsubid = s.oid, "
		"pg_foreign_table, pg_partition_ancestors(ftrelid) WHERE relid = srrelid AND subdbid = $1 AND subname = %s "
		"ORDER BY 1", quote_literal_cstr(subscription));

	foreach_oid(partition, htable_query_oids(MyDatabaseId, query))
	{
		if (htable_is_hbase_foreign_table(partition))
			ereport(WARNING,
					(errmsg("subscription \"%s\" will stop at the first change of foreign partition \"%s\"",
							subscription, get_rel_name(partition)),
					 errdetail("PostgreSQL applies changes only to local tables. All tables of the subscription then "
							   "stop, and the publisher retains its WAL."),
					 errhint("Omit the table from the publication, or move it back.")));
	}
}
