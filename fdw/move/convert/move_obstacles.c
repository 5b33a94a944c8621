/*
 * move_obstacles.c
 *		Finds the reasons ("obstacles") why a table cannot be moved to HBase or back, before anything is changed.
 *
 * A moved table may have only properties that CREATE and ALTER FOREIGN TABLE accept, or its dump could not be restored.
 * Objects that depend on the table are allowed only if their kind is known to work with a foreign table.
 *
 * Each obstacle comes with the statements that remove it, unless it needs another argument, role or transaction.  They
 * are collected in an order in which they can run: foreign keys and dependent objects come before indexes.
 */
#include "table_move.h"

#include "fdw/mirror/mirror.h"

#include "access/table.h"
#include "catalog/catalog.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* WITH clause that defines "up": the relation $1 and all its partitioned or inheritance ancestors. */
#define SQL_WITH_ANCESTORS \
	"WITH RECURSIVE up (oid) AS (SELECT $1 UNION SELECT inhparent FROM pg_inherits JOIN up ON inhrelid = up.oid) "

/* WITH clause that also defines "whole": the relation $1 and its partitioned ancestors only. */
#define SQL_WITH_PARTITIONED_ANCESTORS \
	SQL_WITH_ANCESTORS ", whole AS (SELECT oid FROM up JOIN pg_class USING (oid) WHERE oid = $1 OR relkind = 'p') "

/* SQL expression that describes the dependent object of a pg_depend row; for a view's rule, the view itself. */
#define SQL_DESCRIBE_DEPENDENT \
	"coalesce((SELECT pg_describe_object('pg_class'::regclass, ev_class, 0) FROM pg_rewrite r " \
	"WHERE classid = 'pg_rewrite'::regclass AND r.oid = objid AND rulename = '_RETURN'), " \
	"pg_describe_object(classid, objid, 0))"

#define SQL_DEPENDS_ON_TABLE	"refclassid = 'pg_class'::regclass AND refobjid = $1"

/* SQL expression for the DROP of a pg_depend row's dependent object, which an earlier CASCADE may have dropped. */
#define SQL_DROP_DEPENDENT \
	"(SELECT CASE WHEN type ~ 'view$' THEN format('DROP %s IF EXISTS %s CASCADE', upper(type), identity) " \
	"  WHEN type IN ('function', 'procedure', 'rule', 'policy', 'trigger') " \
	"THEN format('DROP %s IF EXISTS %s', upper(type), identity) END FROM (SELECT min(ev_class) FROM pg_rewrite r " \
	"WHERE classid = r.tableoid AND r.oid = objid AND rulename = '_RETURN') AS v (view), " \
	"pg_identify_object(CASE WHEN view IS NULL THEN classid ELSE 'pg_class'::regclass END, coalesce(view, objid), 0))"

/* SQL expression for the statement that drops the index of a pg_index row, or the index's constraint. */
#define SQL_DROP_INDEX \
	"coalesce((SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) FROM pg_constraint " \
	"WHERE conindid = indexrelid AND contype <> 'f'), 'DROP INDEX ' || indexrelid::regclass)"

/* SQL expression for the DROP of a pg_trigger row's trigger.  A partition's trigger is dropped where it was created. */
#define SQL_DROP_TRIGGER \
	"format('DROP TRIGGER IF EXISTS %I ON %s', tgname, coalesce((SELECT relid " \
	"FROM pg_partition_ancestors(tgrelid) WITH ORDINALITY JOIN pg_trigger t ON t.tgrelid = relid " \
	"AND t.tgname = pg_trigger.tgname AND t.tgparentid = 0 ORDER BY ordinality LIMIT 1), tgrelid::regclass))"

/* FROM and WHERE clauses for the publications of all tables that name the relation $1 after EXCEPT. */
#define SQL_EXCEPTING_PUBLICATIONS \
	"FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid WHERE puballtables AND prrelid = $1"

#define SQL_ALTER_TABLE	"'ALTER TABLE ' || $1::regclass || "

/*
 * Queries for obstacles to a move in either direction.  Each row has a sentence that describes an obstacle, and a
 * statement that removes it; either may be NULL.
 */
static const char *const common_obstacle_queries[] = {
	"SELECT 'It is temporary.', NULL FROM pg_class WHERE oid = $1 AND relpersistence = 't'",

	"SELECT format('It belongs to %s.', pg_describe_object(refclassid, refobjid, 0)), "
	"format('ALTER EXTENSION %I DROP %s %s', extname, upper(type), identity) "
	"FROM pg_depend JOIN pg_extension e ON e.oid = refobjid, pg_identify_object(classid, objid, 0) "
	"WHERE classid = 'pg_class'::regclass AND objid = $1 AND deptype = 'e'",
};

/*
 * Queries for reasons why a local table cannot be moved to HBase.  Each row has a sentence that gives the reason, and a
 * statement that removes it; either may be NULL.
 */
static const char *const local_obstacle_queries[] = {
	"SELECT 'It is unlogged.', " SQL_ALTER_TABLE "' SET LOGGED' FROM pg_class WHERE oid = $1 AND relpersistence = 'u'",

	"SELECT format('It is a table of type %s.', reloftype::regtype), " SQL_ALTER_TABLE
	"' NOT OF' FROM pg_class WHERE oid = $1 AND reloftype <> 0",

	"SELECT format('It has the access method %I.', amname), " SQL_ALTER_TABLE "' SET ACCESS METHOD heap' "
	"FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE c.oid = $1 AND amname <> 'heap'",

	"SELECT 'It has row security.', " SQL_ALTER_TABLE "' DISABLE ROW LEVEL SECURITY, NO FORCE ROW LEVEL SECURITY' "
	"FROM pg_class WHERE oid = $1 AND (relrowsecurity OR relforcerowsecurity)",

	"SELECT format('It has the policy %I.', polname), format('DROP POLICY IF EXISTS %I ON %s', polname, $1::regclass) "
	"FROM pg_policy WHERE polrelid = $1",

	"SELECT format('It has the rule %I.', rulename), format('DROP RULE IF EXISTS %I ON %s', rulename, $1::regclass) "
	"FROM pg_rewrite WHERE ev_class = $1",

	"SELECT format('Column %I has a compression method.', attname), " SQL_ALTER_TABLE
	"format(' ALTER %I SET COMPRESSION default', attname) "
	"FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped AND attcompression <> ''",

	"SELECT format('It has the constraint trigger %I.', tgname), " SQL_DROP_TRIGGER
	" FROM pg_trigger WHERE tgrelid = $1 AND tgconstraint <> 0 AND NOT tgisinternal",

	SQL_WITH_ANCESTORS "SELECT format('Trigger %I of table %s has a transition table.', tgname, tgrelid::regclass), "
	SQL_DROP_TRIGGER " FROM pg_trigger "
	"WHERE tgrelid IN (TABLE up) AND num_nonnulls(tgoldtable, tgnewtable) > 0",

	SQL_WITH_PARTITIONED_ANCESTORS "SELECT format('Publication %I includes it.', pubname), CASE "
	"WHEN puballtables THEN format('DROP PUBLICATION %I', pubname) "
	"ELSE format('ALTER PUBLICATION %I DROP ', pubname) || member END FROM pg_publication p LEFT JOIN ("
	"  SELECT prpubid, 'TABLE ONLY ' || prrelid::regclass FROM pg_publication_rel WHERE prrelid IN (TABLE whole) UNION "
	"  SELECT pnpubid, 'TABLES IN SCHEMA ' || pnnspid::regnamespace FROM pg_publication_namespace "
	"JOIN pg_class c ON relnamespace = pnnspid "
	"  WHERE c.oid IN (TABLE whole)) AS m (oid, member) USING (oid) "
	"WHERE EXISTS (SELECT FROM pg_get_publication_tables(pubname::text) t WHERE t.relid IN (TABLE whole))",

	/* PostgreSQL accepts no foreign table after EXCEPT, so a dump could not restore the publication. */
	"SELECT format('Publication %I names it after EXCEPT.', pubname), format('DROP PUBLICATION %I', pubname) "
	SQL_EXCEPTING_PUBLICATIONS,

	/* The slots of pgoutput depend on publications, and those of REPACK CONCURRENTLY follow one other table. */
	"SELECT format('Replication slot %I would get none of its changes.', slot_name), "
	"'SET htable_fdw.allow_unpublished = on' FROM pg_replication_slots WHERE database = current_database() "
	"AND plugin NOT IN ('pgoutput', 'pgrepack') AND NOT current_setting('htable_fdw.allow_unpublished')::boolean",

	SQL_WITH_PARTITIONED_ANCESTORS
	"SELECT format('A subscription writes to table %s.', srrelid::regclass), format('DROP SUBSCRIPTION %I', subname) "
	"FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid WHERE srrelid IN (TABLE whole)",

	SQL_WITH_ANCESTORS "SELECT format('Its system column %I is used by %s.', attname, " SQL_DESCRIBE_DEPENDENT
	"), " SQL_DROP_DEPENDENT " FROM pg_depend "
	"JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid "
	"WHERE refclassid = 'pg_class'::regclass AND refobjid IN (TABLE up) AND refobjsubid < 0 AND attname <> 'tableoid'",

	SQL_WITH_PARTITIONED_ANCESTORS "SELECT format('Its constraint %I is needed by %s.', conname, "
	SQL_DESCRIBE_DEPENDENT "), " SQL_DROP_DEPENDENT " "
	"FROM pg_depend JOIN pg_constraint c ON c.oid = refobjid "
	"WHERE refclassid = 'pg_constraint'::regclass AND conrelid IN (TABLE whole) AND contype IN ('p', 'u') "
	"AND deptype = 'n' AND (conrelid = $1 OR condeferrable)",

	"SELECT format('Its index %s is needed by %s.', indexrelid::regclass, " SQL_DESCRIBE_DEPENDENT
	"), " SQL_DROP_DEPENDENT " "
	"FROM pg_depend JOIN pg_index ON indexrelid = refobjid "
	"WHERE refclassid = 'pg_class'::regclass AND indrelid = $1 AND deptype = 'n' "
	"AND classid <> 'pg_constraint'::regclass",

	"SELECT format('It is used by %s.', " SQL_DESCRIBE_DEPENDENT "), NULL FROM pg_depend WHERE " SQL_DEPENDS_ON_TABLE
	" AND classid::regclass <> ALL ("
	"'{pg_attrdef, pg_class, pg_constraint, pg_policy, pg_proc, pg_publication_rel, pg_rewrite, pg_statistic_ext, "
	"pg_trigger, pg_type}'::regclass[])",
};

/* Queries for reasons why a generated row key column cannot be added: adding it must not change any other object. */
static const char *const keyless_obstacle_queries[] = {
	"SELECT 'It has no primary key, and a key column cannot be added to a partition or an inheritance parent. "
	"Give \"key\".', NULL FROM pg_class "
	"WHERE oid = $1 AND (relispartition OR EXISTS (SELECT FROM pg_inherits WHERE inhparent = $1))",

	"SELECT format('It has no primary key, and a key column would change its row type, which is used by %s. "
	"Give \"key\".', " SQL_DESCRIBE_DEPENDENT "), NULL FROM pg_depend JOIN pg_type t ON refobjid IN (t.oid, typarray) "
	"WHERE refclassid = 'pg_type'::regclass AND typrelid = $1 AND deptype = 'n'",
};

static void
add_reason_to_refuse_move(HtableTableMove *move, char *sentence)
{
	move->obstacles = lappend(move->obstacles, sentence);
}

static void
add_suggested_statements(HtableTableMove *move, List *statements)
{
	foreach_ptr(char, statement, statements)
		move->remedies = list_append_unique(move->remedies, makeString(statement));
}

/* Runs a query that returns sentences and statements, and adds them to move->obstacles and move->remedies. */
static void
collect_obstacles_from_query(HtableTableMove *move, const char *query)
{
	const char *with = "";

	/* A mere check has not dropped the triggers of foreign keys, so it hides them. */
	if (move->only_checks)
		with = psprintf("WITH pg_trigger AS (SELECT * FROM pg_trigger WHERE tgfoid <> %u) ", htable_fkey_function());
	move->obstacles =
		list_concat(move->obstacles,
					htable_move_run_sql(move, "%sSELECT DISTINCT s COLLATE \"C\" FROM (%s) AS q (s, r) ORDER BY 1",
										with, query));
	add_suggested_statements(move, htable_move_run_sql(move, "%sSELECT r COLLATE \"C\" FROM (%s) AS q (s, r) "
													   "ORDER BY 1", with, query));
}

static void
collect_obstacles_from_queries(HtableTableMove *move, const char *const *queries, int n)
{
	for (int i = 0; i < n; i++)
		collect_obstacles_from_query(move, queries[i]);
}

/* Unless a publication includes the table by name, the remedy also removes others, and subscribers notice no gap. */
static void
caution_about_publications(HtableTableMove *move)
{
	if (htable_move_run_sql(move, SQL_WITH_PARTITIONED_ANCESTORS "SELECT 1 FROM pg_publication p, "
							"pg_get_publication_tables(pubname::text) t WHERE t.relid IN (TABLE whole) AND "
							"(p.oid, $1) NOT IN (SELECT prpubid, prrelid FROM pg_publication_rel) LIMIT 1") != NIL)
		move->caution = "Subscribers never get the changes of a moved table, nor those that are made while a "
			"publication omits their table. To keep the other tables replicated, restore it in the transaction of "
			"htable_move(), with its column lists and row filters, after SET LOCAL htable_fdw.allow_unpublished = on. ";
	if (htable_move_run_sql(move, "SELECT 1 " SQL_EXCEPTING_PUBLICATIONS) != NIL)
		move->caution = psprintf("%sEXCEPT can name the parent of a moved table. To keep the other tables replicated, "
								 "drop the publication, call htable_move() and htable_add_parent(), and create the "
								 "publication again, all in one transaction, which blocks the table. Without a parent, "
								 "SET LOCAL htable_fdw.allow_unpublished = on, and name each other excepted table, "
								 "also each child, with ONLY; a move back then publishes the rows. ",
								 move->caution != NULL ? move->caution : "");
}

/* ---- indexes ---- */

/*
 * Returns a unique index whose columns could be the row key, and suggests it in the refusal of the move; or InvalidOid.
 */
static Oid
suggest_unique_index_as_row_key(HtableTableMove *move)
{
	List	   *found = htable_move_run_sql(move, "SELECT indexrelid FROM pg_index "
											"WHERE indrelid = $1 AND indexprs IS NULL AND "
											HTABLE_SQL_INDEX_FITS_ROW_KEY
											"AND indnatts = (SELECT count(*) FROM pg_attribute "
											"WHERE attrelid = $1 AND attnum = ANY (indkey) AND attnotnull) ORDER BY 1");

	if (found == NIL)
		return InvalidOid;
	collect_obstacles_from_query(move, psprintf("SELECT format('It has the unique constraint or index %%s, "
												"which the row key replaces if you give key => %%L.', "
												"indexrelid::regclass, ARRAY(SELECT attname "
												"FROM unnest(indkey) WITH ORDINALITY AS k (num, n) "
												"JOIN pg_attribute ON attrelid = $1 AND attnum = num ORDER BY n)), "
												"NULL FROM pg_index WHERE indexrelid = %s", (char *) linitial(found)));
	return atooid(linitial(found));
}

char *
htable_move_keep_indexes(HtableTableMove *move, Oid key_index)
{
	char	   *kept = psprintf("%u", key_index);
	List	   *others;

	move->indexes = NIL;
	if (move->drops_indexes)
		return kept;
	others = htable_move_run_sql(move, "SELECT indexrelid FROM pg_index WHERE indrelid = $1 AND indexrelid <> %u "
								 "AND NOT indisprimary AND NOT indisexclusion ORDER BY 1", key_index);
	foreach_ptr(char, indexrelid, others)
	{
		const char *obstacle = htable_move_keep_index(move, atooid(indexrelid));

		if (obstacle == NULL)
			kept = psprintf("%s, %s", kept, indexrelid);
		else
			add_reason_to_refuse_move(move, psprintf("Index %s cannot be built in HBase: %s",
													 quote_identifier(get_rel_name(atooid(indexrelid))), obstacle));
	}
	return kept;
}

/*
 * Records the indexes that the table cannot keep as reasons to refuse the move.  The partitions of a unique index are
 * reported with their parent.
 */
static void
find_index_obstacles(HtableTableMove *move)
{
	const char *keeps = move->drops_indexes ? "false" : "true";
	Oid			key_index = move->key == NIL ? suggest_unique_index_as_row_key(move) : move->key_index;
	const char *kept = htable_move_keep_indexes(move, key_index);
	/* The ancestors' constraints that the table cannot enforce in HBase. */
	const char *with_lost = psprintf(SQL_WITH_ANCESTORS ", lost AS (SELECT i.*, relispartition FROM pg_index i "
									 "JOIN pg_class c ON c.oid = indexrelid WHERE indrelid IN (TABLE up) "
									 "AND relkind = 'I' AND (indisunique OR indisexclusion) AND c.oid NOT IN "
									 "(SELECT pg_partition_ancestors(unnest('{%s}'::oid[])))) ", kept);

	collect_obstacles_from_query(move,
								 psprintf("SELECT format(CASE "
										  "WHEN indisexclusion THEN 'It has the exclusion constraint %%I.' "
										  "WHEN indisprimary THEN 'The row key cannot replace primary key %%I, "
										  "which has other columns, has INCLUDE or is deferrable.' "
										  "WHEN indisunique THEN 'It has the unique constraint or index %%I.' "
										  "WHEN %s THEN 'It has the index %%I, which \"drop_indexes\" would drop.' "
										  "END, relname), CASE WHEN NOT relispartition "
										  "AND (indisunique OR indisexclusion OR %s) THEN %s END "
										  "FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = $1 "
										  "AND indexrelid NOT IN (%s) AND NOT (relispartition "
										  "AND (indisunique OR indisexclusion))",
										  keeps, keeps, SQL_DROP_INDEX, kept));

	/* Suggest dropping those, and recreating them on the partitions. */
	collect_obstacles_from_query(move, psprintf("%s SELECT format('Partitioned table %%s has the constraint or unique "
												"index %%s. If you drop that, future partitions will lack it.', "
												"indrelid::regclass, indexrelid::regclass), "
												"CASE WHEN NOT relispartition THEN %s END FROM lost",
												with_lost, SQL_DROP_INDEX));
	collect_obstacles_from_query(move, psprintf("%s "
												"SELECT NULL, coalesce((SELECT format('ALTER TABLE %%s "
												"ADD CONSTRAINT %%I %%s', conrelid::regclass, conname, "
												"pg_get_constraintdef(oid)) "
												"  FROM pg_constraint WHERE conindid = relid AND contype <> 'f'), "
												"pg_get_indexdef(relid)) "
												"|| (SELECT concat(CASE WHEN leaf.indisreplident THEN format('; "
												"ALTER TABLE %%s REPLICA IDENTITY "
												"USING INDEX %%I', leaf.indrelid::regclass, relname) END, "
												"  CASE WHEN leaf.indisclustered THEN format('; "
												"ALTER TABLE %%s CLUSTER ON %%I', "
												"leaf.indrelid::regclass, relname) END) "
												"  FROM pg_class WHERE oid = relid) "
												"FROM lost, pg_partition_tree(lost.indexrelid) JOIN pg_index leaf "
												"ON leaf.indexrelid = relid WHERE isleaf AND level > 0 "
												"AND leaf.indrelid <> $1", with_lost));

	/* Suggest adding a primary key on the row key's columns, or the next htable_move would generate a key column. */
	if (!OidIsValid(move->key_index) &&
		htable_move_run_sql(move, "SELECT 1 FROM pg_index WHERE indrelid = $1 AND indisprimary") != NIL)
		add_suggested_statements(move, list_make1(psprintf("ALTER TABLE %s ADD PRIMARY KEY (%s)",
														   move->qualified,
														   htable_move_column_names(move->relid, move->key))));
}

/* Records the parent's indexes that the caller does not own: only their owner may detach or attach a partition. */
static void
find_unowned_parent_indexes(HtableTableMove *move)
{
	collect_obstacles_from_query(move, psprintf("SELECT format('Its parent has the index %%s, which the "
												"caller does not own.', indexrelid::regclass), NULL FROM pg_inherits "
												"JOIN pg_index ON indrelid = inhparent "
												"JOIN pg_class c ON c.oid = indexrelid WHERE inhrelid = $1 "
												"AND relkind = 'I' AND NOT pg_has_role(%u, relowner, 'USAGE')",
												move->caller));
}

/* ---- values ---- */

/*
 * Adds the statements that the error suggests for altering a column: first DROP for the objects, such as views, that
 * use it anywhere in the inheritance tree, then ALTER COLUMN `action` in the table that defines the column.
 */
static void
suggest_alter_column(HtableTableMove *move, AttrNumber attnum, const char *action)
{
	const char *name = quote_literal_cstr(get_attname(move->relid, attnum, false));

	collect_obstacles_from_query(move, psprintf(SQL_WITH_ANCESTORS ", down (oid) AS "
												"(SELECT attrelid FROM pg_attribute WHERE attrelid IN (TABLE up) "
												"AND attname = %s UNION SELECT inhrelid FROM pg_inherits "
												"JOIN down ON inhparent = down.oid) SELECT NULL, %s FROM pg_depend "
												"JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid "
												"WHERE refclassid = 'pg_class'::regclass AND refobjid IN (TABLE down) "
												"AND attname = %s AND classid <> 'pg_trigger'::regclass",
												name, SQL_DROP_DEPENDENT, name));
	add_suggested_statements(move,
							 htable_move_run_sql(move, SQL_WITH_ANCESTORS
												 "SELECT format('ALTER TABLE %%s ALTER %%I %%s', "
												 "attrelid::regclass, attname, %s) FROM pg_attribute "
												 "WHERE attrelid IN (TABLE up) AND attname = %s AND attinhcount = 0",
												 quote_literal_cstr(action), name));
}

void
htable_move_add_column_obstacle(HtableTableMove *move, AttrNumber attnum, char *sentence)
{
	add_reason_to_refuse_move(move, sentence);
	suggest_alter_column(move, attnum, "TYPE text COLLATE \"C\"");
}

/* vacuumlo deletes the large objects to which no local table refers. */
void
htable_move_find_large_object_columns(HtableTableMove *move)
{
	foreach_int(column, htable_move_stored_columns(move->relid))
	{
		const char *name = quote_identifier(get_attname(move->relid, column, false));

		if (getBaseType(get_atttype(move->relid, column)) != OIDOID ||
			htable_move_run_sql(move, "SELECT 1 FROM ONLY %s t JOIN pg_largeobject_metadata l ON l.oid = t.%s LIMIT 1",
								move->qualified, name) == NIL)
			continue;
		add_reason_to_refuse_move(move,
								  psprintf("Column %s refers to large objects, which vacuumlo would delete.", name));
		suggest_alter_column(move, column, "DROP DEFAULT");
		suggest_alter_column(move, column,
							 psprintf("TYPE bytea USING CASE %s WHEN 0 THEN '' ELSE lo_get(%s) END", name, name));
	}
}

/* Records a reason to refuse the move if the table's partition bound depends on OIDs, which a restore changes. */
static void
find_oid_based_partition_bound(HtableTableMove *move)
{
	Oid			ancestor = htable_migrate_find_partition_key(move->relid, htable_partitioning_depends_on_oids);

	if (OidIsValid(ancestor))
		collect_obstacles_from_query(move, psprintf("SELECT format('Table %%s is partitioned by the "
													"OIDs of enum labels "
										 "or other objects, which a restore changes. After DETACH PARTITION that table "
										 "no longer shows or accepts the rows of this partition.', %u::regclass), "
										 "format('ALTER TABLE %%s DETACH PARTITION %%s', inhparent::regclass, "
										 "$1::regclass) FROM pg_inherits WHERE inhrelid = $1", ancestor));
}

/* ---- stored queries ---- */

/* The relations that query_samples_or_merges_table looks for in a stored query. */
typedef struct SampleAndMergeRelations
{
	List	   *tables;			/* The table and its ancestors, which TABLESAMPLE must not read. */
	List	   *targets;		/* The same tables and the views on them, which MERGE must not target. */
} SampleAndMergeRelations;

/* Does the query sample the table, or merge into it?  A foreign table would ignore TABLESAMPLE. */
static bool
query_samples_or_merges_table(Node *node, SampleAndMergeRelations *searched)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return ((RangeTblEntry *) node)->tablesample != NULL &&
			list_member_oid(searched->tables, ((RangeTblEntry *) node)->relid);
	if (IsA(node, Query))
	{
		Query	   *query = (Query *) node;

		return (query->commandType == CMD_MERGE &&
				list_member_oid(searched->targets, rt_fetch(query->resultRelation, query->rtable)->relid)) ||
			query_tree_walker(query, query_samples_or_merges_table, searched, QTW_EXAMINE_RTES_BEFORE);
	}
	return expression_tree_walker(node, query_samples_or_merges_table, searched);
}

static bool
references_whole_row_of_type(Node *node, Oid *row_type)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varattno == InvalidAttrNumber && ((Var *) node)->vartype == *row_type;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, references_whole_row_of_type, row_type, 0);
	return expression_tree_walker(node, references_whole_row_of_type, row_type);
}

/*
 * Finds the stored queries and expressions that depend on the relations.  Returns a flat list with three strings for
 * each: the name of its object, its node tree, and the statement that drops the object.
 */
static List *
find_dependent_node_trees(const HtableTableMove *move, const char *relations)
{
	return htable_move_run_sql(move,
							   "WITH trees (class, oid, tree) AS ("
							   "SELECT tableoid, oid, unnest(ARRAY[ev_qual::text, ev_action::text]) "
							   "FROM pg_rewrite UNION ALL "
							   "SELECT tableoid, oid, prosqlbody::text FROM pg_proc "
							   "WHERE prosqlbody IS NOT NULL UNION ALL "
							   "SELECT tableoid, oid, unnest(ARRAY[polqual::text, polwithcheck::text]) FROM pg_policy) "
							   "SELECT unnest(ARRAY[name, tree, remedy]) FROM (SELECT " SQL_DESCRIBE_DEPENDENT
							   " AS name, tree, %s AS remedy FROM (SELECT DISTINCT classid, objid FROM pg_depend "
							   "WHERE refclassid = 'pg_class'::regclass AND refobjid IN (%s)) AS d "
							   "JOIN trees ON class = classid AND trees.oid = objid WHERE tree IS NOT NULL "
							   "ORDER BY 1) AS q", SQL_DROP_DEPENDENT, relations);
}

static List *
objects_referencing_whole_row(const HtableTableMove *move)
{
	Oid			row_type = get_rel_type_id(move->relid);
	List	   *rows = find_dependent_node_trees(move, "$1");
	List	   *names = NIL;

	for (int i = 0; i + 2 < list_length(rows); i += 3)
	{
		if (references_whole_row_of_type(stringToNode(list_nth(rows, i + 1)), &row_type))
			names = lappend(names, list_nth(rows, i));
	}
	return names;
}

bool
htable_move_has_whole_row_refs(const HtableTableMove *move)
{
	return objects_referencing_whole_row(move) != NIL;
}

/* Records the views, rules, policies and SQL function bodies that would not work with the moved table. */
static void
find_incompatible_stored_queries(HtableTableMove *move)
{
	const char *with_views = SQL_WITH_ANCESTORS
		", above (oid) AS (TABLE up UNION SELECT ev_class FROM above JOIN pg_depend ON refobjid = above.oid "
		"JOIN pg_rewrite r ON r.oid = objid WHERE refclassid = 'pg_class'::regclass "
		"AND classid = 'pg_rewrite'::regclass AND rulename = '_RETURN') TABLE above";
	SampleAndMergeRelations searched = {
		htable_query_oids(move->relid, SQL_WITH_ANCESTORS "TABLE up"),
		htable_query_oids(move->relid, with_views)
	};
	List	   *rows = find_dependent_node_trees(move, with_views);

	for (int i = 0; i + 2 < list_length(rows); i += 3)
	{
		if (query_samples_or_merges_table(stringToNode(list_nth(rows, i + 1)), &searched))
		{
			add_reason_to_refuse_move(move, psprintf("It is used with TABLESAMPLE or as the target of MERGE by %s.",
													 (char *) list_nth(rows, i)));
			add_suggested_statements(move, list_make1(list_nth(rows, i + 2)));
		}
	}
	if (move->key != NIL)
		return;
	foreach_ptr(char, object, objects_referencing_whole_row(move))
		add_reason_to_refuse_move(move, psprintf("It has no primary key, and a key column would change its whole rows, "
												 "which are used by %s. Give \"key\".", object));
}

/* ---- mirrors, and the entry points ---- */

static void
add_mirror_obstacle(HtableTableMove *move, const HtableMirror *mirror, char *sentence)
{
	add_reason_to_refuse_move(move, sentence);
	add_suggested_statements(move, htable_move_run_sql(move, "SELECT format('SELECT %%s.htable_mirror_end(%%L)', "
													   "extnamespace::regnamespace, %u::regclass) "
													   "FROM pg_extension WHERE extname = 'htable_fdw'",
													   mirror->local));
}

static void
find_mirror_obstacles(HtableTableMove *move)
{
	List	   *tables = htable_query_oids(move->relid, SQL_WITH_PARTITIONED_ANCESTORS "TABLE whole");

	foreach_ptr(const HtableMirror, mirror, htable_mirrors_with_both_tables())
	{
		if (mirror->foreign == move->relid)
			add_mirror_obstacle(move, mirror, psprintf("Mirror \"%s\" follows it.", get_rel_name(mirror->local)));
		if (list_member_oid(tables, mirror->local))
			add_mirror_obstacle(move, mirror, psprintf("Table \"%s\" is a mirror.", get_rel_name(mirror->local)));
	}
}

void
htable_move_find_obstacles(HtableTableMove *move)
{
	Relation	rel = table_open(move->relid, NoLock);

	if (IsSystemRelation(rel))
		add_reason_to_refuse_move(move, "It is a system catalog.");
	/* Refuse a table whose files skip the WAL: only its relcache entry records that, and a move discards the entry. */
	if (RelationIsPermanent(rel) && !RelationNeedsWAL(rel))
		add_reason_to_refuse_move(move, "This transaction has created or rewritten it, and \"wal_level\" is "
								  "\"minimal\". So it can move only after COMMIT.");
	table_close(rel, NoLock);
	collect_obstacles_from_queries(move, common_obstacle_queries, lengthof(common_obstacle_queries));
	collect_obstacles_from_queries(move, local_obstacle_queries, lengthof(local_obstacle_queries));
	if (move->key == NIL)
		collect_obstacles_from_queries(move, keyless_obstacle_queries, lengthof(keyless_obstacle_queries));
	/* In the query, 32 is the bit TRIGGER_TYPE_TRUNCATE of tgtype. */
	if (!COMPAT_FOREIGN_TRUNCATE_TRIGGERS)
		collect_obstacles_from_query(move, "SELECT format('It has the TRUNCATE trigger %I.', tgname), " SQL_DROP_TRIGGER
									 " FROM pg_trigger WHERE tgrelid = $1 AND tgtype & 32 <> 0");
	/* The move makes key columns NOT NULL, which inheritance children would get too when a dump is restored. */
	foreach_int(attnum, move->key)
		collect_obstacles_from_query(move, psprintf("SELECT format('Key column %%I is not declared NOT NULL, "
													"and other tables inherit it.', attname), "
													SQL_ALTER_TABLE
													"format(' ALTER %%I SET NOT NULL', attname) FROM pg_attribute "
													"WHERE attrelid = $1 AND attnum = %d AND NOT attnotnull AND EXISTS "
													"(SELECT FROM pg_inherits WHERE inhparent = $1)", attnum));
	if (move->obstacles != NIL)
		caution_about_publications(move);
	find_unowned_parent_indexes(move);
	find_index_obstacles(move);
	find_incompatible_stored_queries(move);
	find_oid_based_partition_bound(move);
	if (!move->is_concurrent)
	{
		htable_move_find_large_object_columns(move);
		if (OidIsValid(htable_move_log_of(move->relid)))
			add_reason_to_refuse_move(move, "Its concurrent move is unfinished. Resume that, or call "
									  "htable_move_abandon().");
	}
	find_mirror_obstacles(move);
}

void
htable_move_back_find_obstacles(HtableTableMove *move)
{
	collect_obstacles_from_queries(move, common_obstacle_queries, lengthof(common_obstacle_queries));
	collect_obstacles_from_query(move, psprintf("SELECT format('Its indexes need the privilege CREATE on schema %%s.', "
												"relnamespace::regnamespace), format('GRANT CREATE "
												"ON SCHEMA %%s TO %%s', "
												"relnamespace::regnamespace, %u::regrole) FROM pg_class "
												"WHERE oid = $1 AND NOT has_schema_privilege(%u, "
												"relnamespace, 'CREATE')",
												move->caller, move->caller));
	find_unowned_parent_indexes(move);
	find_mirror_obstacles(move);
}

void
htable_parent_find_obstacles(HtableTableMove *move, const char *schema)
{
	collect_obstacles_from_queries(move, common_obstacle_queries, lengthof(common_obstacle_queries));
	collect_obstacles_from_query(move, psprintf("SELECT %s.htable_parent_obstacles($1), NULL", schema));
	find_mirror_obstacles(move);
}

void
htable_move_raise_if_obstacles(const HtableTableMove *move, const char *message)
{
	StringInfoData detail;
	StringInfoData hint;

	if (move->obstacles == NIL)
		return;
	initStringInfo(&detail);
	foreach_ptr(char, obstacle, move->obstacles)
		appendStringInfo(&detail, "%s%s", detail.len > 0 ? "\n" : "", obstacle);
	initStringInfo(&hint);
	if (move->consent != NULL)
		appendStringInfo(&hint, "%s\n", move->consent);
	if (move->caution != NULL)
		appendStringInfoString(&hint, move->caution);
	appendStringInfoString(&hint, "If you can do without what they remove, run these statements first:");
	foreach_node(String, remedy, move->remedies)
		appendStringInfo(&hint, "\n%s;", strVal(remedy));
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg_internal("%s", message),
			 errdetail_internal("%s", detail.data),
			 move->remedies != NIL ? errhint("%s", hint.data) : 0));
}
