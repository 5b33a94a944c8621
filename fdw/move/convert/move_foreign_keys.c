/*
 * move_foreign_keys.c
 *		Drops the foreign keys of a table that changes its kind, and adds them again in the form that it then needs.
 *
 * Dropping a key keeps writers out of both its tables, so no row can violate it in between.
 */
#include "table_move.h"

#include "catalog/pg_constraint.h"
#include "commands/comment.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

/* Returns why the move to HBase cannot keep the key, or NULL. */
static const char *
why_key_cannot_move(const HtableTableMove *move, const HtableForeignKey *key, const Constraint *constraint)
{
	bool		refers_to_row_key = list_length(key->to.columns) == list_length(move->key);
	const char *reason;

	if ((reason = htable_why_key_is_unsupported(key, constraint)) != NULL ||
		(reason = htable_why_table_cannot_have_keys(key->from.relid)) != NULL ||
		(reason = htable_why_table_cannot_have_keys(key->to.relid)) != NULL)
		return reason;
	if (constraint != NULL && (get_rel_relkind(key->from.relid) != RELKIND_RELATION ||
							   get_rel_relkind(key->to.relid) != RELKIND_RELATION))
		return "One of its tables is partitioned.";
	foreach_node(String, column, key->to.columns)
		refers_to_row_key &= list_member_int(move->key, get_attnum(move->relid, strVal(column)));
	if (move->drops_indexes && htable_fkey_storage(key->to.relid) == move->relid && !refers_to_row_key)
		return "The argument drop_indexes would drop the unique index that it needs.";
	return NULL;
}

static bool
can_keep_key(HtableTableMove *move, const HtableForeignKey *key, const Constraint *constraint)
{
	const char *reason = why_key_cannot_move(move, key, constraint);
	const char *table = htable_fkey_table_sql(key->from.relid);

	if (reason == NULL && move->only_checks)
	{
		(void) htable_check_caller_owns_table(key->from.relid);
		(void) htable_check_caller_owns_table(key->to.relid);
	}
	if (reason == NULL)
		return true;
	move->obstacles = lappend(move->obstacles,
							  psprintf("Foreign key %s of table %s refers to table %s. %s Without the key and its ON "
									   "DELETE %s, referring rows will stay when their referenced row is deleted.",
									   quote_identifier(key->name), table, htable_fkey_table_sql(key->to.relid), reason,
									   htable_fkey_action_sql(key->on_delete)));
	move->remedies = lappend(move->remedies, makeString(psprintf("ALTER TABLE %s DROP CONSTRAINT %s", table,
																 quote_identifier(key->name))));
	return false;
}

static void
lift_constraint(HtableTableMove *move, Oid oid)
{
	Oid			from = GetSysCacheOid1(CONSTROID, Anum_pg_constraint_conrelid, ObjectIdGetDatum(oid));
	Oid			to = GetSysCacheOid1(CONSTROID, Anum_pg_constraint_confrelid, ObjectIdGetDatum(oid));
	const AlterTableStmt *stmt;
	const Constraint *constraint;
	HtableForeignKey *key;
	List	   *sql;

	LockRelationOid(from, AccessShareLock);
	LockRelationOid(to, AccessShareLock);
	sql = htable_query(oid, "SELECT format('ALTER TABLE t ADD CONSTRAINT %I ', conname) || pg_get_constraintdef(oid) "
					   "FROM pg_constraint WHERE oid = $1");
	/* That function uses the transaction's snapshot. */
	if (sql == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("a foreign key of table \"%s\" has been changed concurrently", move->relname)));
	stmt = castNode(AlterTableStmt, linitial_node(RawStmt, raw_parser(linitial(sql), RAW_PARSE_DEFAULT))->stmt);
	constraint = castNode(Constraint, linitial_node(AlterTableCmd, stmt->cmds)->def);
	key = htable_fkey_of_constraint(from, to, constraint);
	key->id = htable_new_key_id(oid);
	key->comment = GetComment(oid, ConstraintRelationId, 0);
	if (!can_keep_key(move, key, constraint) || move->only_checks)
		return;
	htable_drop_key_constraint(key, oid);
	move->foreign_keys = lappend(move->foreign_keys, key);
}

static int
compare_ids(const ListCell *a, const ListCell *b)
{
	return strcmp(((HtableForeignKey *) lfirst(a))->id, ((HtableForeignKey *) lfirst(b))->id);
}

void
htable_move_lift_foreign_keys(HtableTableMove *move, bool moves_to_hbase)
{
	LOCKMODE	mode = move->only_checks ? AccessShareLock : ShareRowExclusiveLock;

	/* The names in the keys are current only once their tables are locked. */
	foreach_ptr(HtableForeignKey, key, htable_fkeys_of_table(move->relid))
	{
		LockRelationOid(key->from.relid, mode);
		LockRelationOid(key->to.relid, mode);
	}
	foreach_ptr(HtableForeignKey, key, htable_fkeys_of_table(move->relid))
	{
		if (!moves_to_hbase || can_keep_key(move, key, NULL))
			move->foreign_keys = lappend(move->foreign_keys, key);
		if (!move->only_checks)
			htable_drop_key(key);
	}
	if (moves_to_hbase)
	{
		const char *query = "WITH RECURSIVE keys (oid) AS (SELECT oid FROM pg_constraint "
			"WHERE contype = 'f' AND $1 IN (conrelid, confrelid) UNION SELECT conparentid "
			"FROM keys JOIN pg_constraint USING (oid)) SELECT oid FROM keys "
			"JOIN pg_constraint USING (oid) WHERE conparentid = 0 ORDER BY conname, oid";

		foreach_oid(constraint, htable_query_oids(move->relid, query))
			lift_constraint(move, constraint);
	}
	list_sort(move->foreign_keys, compare_ids);
}

void
htable_move_restore_foreign_keys(const HtableTableMove *move, Oid successor)
{
	foreach_ptr(HtableForeignKey, key, move->foreign_keys)
	{
		if (key->from.relid == move->relid)
			key->from.relid = successor;
		if (key->to.relid == move->relid)
			key->to.relid = successor;
		if (get_rel_relkind(key->from.relid) != RELKIND_RELATION || get_rel_relkind(key->to.relid) != RELKIND_RELATION)
		{
			htable_add_key(key, NULL);
			continue;
		}
		htable_move_run_sql(move, "ALTER TABLE %s ADD CONSTRAINT %s %s", htable_fkey_table_sql(key->from.relid),
							quote_identifier(key->name), htable_fkey_definition_sql(key));
		CreateComments(get_relation_constraint_oid(key->from.relid, key->name, false), ConstraintRelationId, 0,
					   key->comment);
	}
}

/* Does the row key or an index begin with one of these columns? */
static bool
can_search_by(const HtableMapping *table, const List *columns)
{
	bool		is_found = list_member(columns, makeString(pstrdup(table->keys[0].column->name)));

	foreach_ptr(const HtableIndexDefinition, index, table->own_indexes)
	{
		List	   *plain = list_concat_copy(index->leading, index->columns);

		is_found |= plain != NIL && list_member(columns, makeString(linitial(plain)));
	}
	return is_found;
}

void
htable_move_report_foreign_keys(const HtableTableMove *move, const HtableMapping *table)
{
	List	   *dependents = NIL;

	foreach_ptr(const HtableForeignKey, key, move->foreign_keys)
	{
		bool		refers = htable_fkey_storage(key->from.relid) == move->relid;
		Oid			other = refers ? key->to.relid : key->from.relid;

		if (get_rel_relkind(htable_fkey_storage(other)) == RELKIND_RELATION)
			dependents = list_append_unique_oid(dependents, other);
		if (refers && !can_search_by(table, key->from.columns))
			ereport(WARNING,
					(errmsg("foreign key \"%s\" of table \"%s\" has no index", key->name, move->relname),
					 errdetail("Each DELETE from table \"%s\" reads the whole HBase table.", get_rel_name(other)),
					 errhint("Create an index on the referring columns.")));
	}
	foreach_oid(dependent_oid, dependents)
		ereport(NOTICE,
				(errmsg("writes to local table \"%s\" now depend on HBase", get_rel_name(dependent_oid)),
				 errdetail("A foreign key connects it with table \"%s\".", move->relname)));
}
