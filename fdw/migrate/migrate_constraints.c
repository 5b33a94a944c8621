/*
 * migrate_constraints.c
 *		Verifies NOT NULL constraints, CHECK constraints and partition bounds on existing rows.
 *
 * The messages and SQLSTATEs are those of ATRewriteTable in PostgreSQL's tablecmds.c.  As
 * there, the expressions run with the privileges of the role that alters the table.
 */
#include "migrate.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "commands/tablecmds.h"
#include "executor/spi.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "partitioning/partbounds.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/syscache.h"

/* A condition that no row may violate. */
typedef struct Condition
{
	Node	   *expression;
	const char *name;			/* The name of a CHECK constraint, or NULL. */
	AttrNumber	attnum;			/* The column of a NOT NULL constraint, or 0. */
	ExprState  *state;
} Condition;

typedef struct Verification
{
	List	   *conditions;
	ExprContext *econtext;
	const Condition *violated;
} Verification;

/*
 * Is a dump being restored?  Its constraints held in the original database, and neither HBase
 * nor the user mappings need be there yet.  pg_dump and pg_restore make both of these
 * settings; migration tools often make the first one alone.
 */
bool
htable_migrate_is_restoring(void)
{
	return !check_function_bodies && namespace_search_path[0] == '\0';
}

static Condition *
make_condition(Relation rel, Node *expression, const char *name, AttrNumber attnum)
{
	Condition  *condition = palloc(sizeof(Condition));

	*condition = (Condition) {compat_expand_virtual_columns(expression, rel), name, attnum, NULL};
	return condition;
}

/* Adds the columns that an expression reads. */
static Bitmapset *
add_columns(Bitmapset *attnos, Node *expression, Relation rel)
{
	Bitmapset  *offsets = NULL;

	pull_varattnos(expression, 1, &offsets);
	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		if (bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, offsets) ||
			bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, offsets))
			attnos = bms_add_member(attnos, attnum);
	}
	return attnos;
}

static bool
violates(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	Verification *verification = arg;
	ListCell   *lc;

	ResetExprContext(verification->econtext);
	verification->econtext->ecxt_scantuple = slot;
	foreach(lc, verification->conditions)
	{
		const Condition *condition = lfirst(lc);

		if (!ExecCheck(condition->state, verification->econtext))
		{
			verification->violated = condition;
			return true;
		}
	}
	return false;
}

/* Returns a condition that some row violates, or NULL.  One scan tests them all. */
static const Condition *
find_violation(Relation rel, HtableMapping *mapping, List *conditions)
{
	EState	   *estate = CreateExecutorState();
	Verification verification = {conditions, GetPerTupleExprContext(estate), NULL};
	HtableRowSearch search = {.mapping = mapping,.matches = violates,.arg = &verification};
	Bitmapset  *attnos = NULL;
	ListCell   *lc;

	foreach(lc, conditions)
	{
		Condition  *condition = lfirst(lc);

		condition->state = ExecPrepareExpr((Expr *) condition->expression, estate);
		attnos = add_columns(attnos, condition->expression, rel);
	}
	for (int attnum = bms_next_member(attnos, 0); attnum > 0; attnum = bms_next_member(attnos, attnum))
		search.attnos = lappend_int(search.attnos, attnum);
	htable_migrate_find_row(rel, &search);
	FreeExecutorState(estate);
	return verification.violated;
}

/* ---- NOT NULL and CHECK ---- */

static List *
new_not_nulls(const HtableMigration *migration)
{
	TupleDesc	desc = RelationGetDescr(migration->rel);
	List	   *conditions = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		NullTest   *test;

		if (att->attisdropped || !compat_attribute_not_null(desc, i) || migration->before[i].not_null ||
			bms_is_member(att->attnum, migration->redeclared))
			continue;

		/* The option `missing` gives every row of a new column a value. */
		if (!OidIsValid(migration->before[i].typid) && htable_migrate_option(att->attrelid, att->attnum, "missing") != NULL)
			continue;
		test = makeNode(NullTest);
		test->arg = (Expr *) makeVar(1, att->attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
		test->nulltesttype = IS_NOT_NULL;
		test->location = -1;
		conditions = lappend(conditions, make_condition(migration->rel, (Node *) test, NULL, att->attnum));
	}
	return conditions;
}

static void
add_new_check(HtableMigration *migration, HeapTuple tuple, void *arg)
{
	Form_pg_constraint constraint = (Form_pg_constraint) GETSTRUCT(tuple);
	List	  **conditions = arg;
	bool		is_null;
	Node	   *expression;

	if (constraint->contype != CONSTRAINT_CHECK || !constraint->convalidated ||
		list_member_oid(migration->valid_checks, constraint->oid))
		return;
	expression = stringToNode(TextDatumGetCString(SysCacheGetAttr(CONSTROID, tuple, Anum_pg_constraint_conbin, &is_null)));
	if (!bms_overlap(add_columns(NULL, expression, migration->rel), migration->redeclared))
		*conditions = lappend(*conditions, make_condition(migration->rel, expression, pstrdup(NameStr(constraint->conname)), 0));
}

void
htable_migrate_constraints(HtableMigration *migration)
{
	Relation	rel = migration->rel;
	List	   *conditions;
	const Condition *violated;

	if (htable_migrate_is_restoring())
		return;
	conditions = new_not_nulls(migration);
	htable_migration_constraints(migration, NULL, add_new_check, &conditions);
	if (migration->redeclares && conditions != NIL)
	{
		htable_migrate_tell_unverified(rel, ((Condition *) linitial(conditions))->name != NULL ? "its new check constraint" : "its new NOT NULL constraint");
		return;
	}
	violated = conditions != NIL ? find_violation(rel, htable_migration_mapping(migration), conditions) : NULL;
	if (violated != NULL && violated->name != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_CHECK_VIOLATION),
				 errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
						violated->name, RelationGetRelationName(rel)),
				 errtableconstraint(rel, violated->name)));
	if (violated != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("column \"%s\" of relation \"%s\" contains null values",
						NameStr(htable_migration_attribute(migration, violated->attnum)->attname), RelationGetRelationName(rel)),
				 errtablecol(rel, violated->attnum)));
}

/* ---- partition bounds ---- */

/* Verifies the foreign tables against a bound that refers to the columns of their ancestor. */
static void
verify_bound(List *tables, List *bound, Relation ancestor, bool is_default)
{
	ListCell   *lc;

	if (bound == NIL)
		return;
	bound = list_make1(make_ands_explicit((List *) eval_const_expressions(NULL, (Node *) bound)));
	foreach(lc, tables)
	{
		Relation	rel = table_open(lfirst_oid(lc), AccessShareLock);
		List	   *mapped = map_partition_varattnos(bound, 1, rel, ancestor);

		if (!PartConstraintImpliedByRelConstraint(rel, mapped) &&
			find_violation(rel, htable_mapping_make(lfirst_oid(lc)), list_make1(make_condition(rel, linitial(mapped), NULL, 0))) != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_CHECK_VIOLATION),
					 is_default ?
					 errmsg("updated partition constraint for default partition \"%s\" would be violated by some row",
							RelationGetRelationName(rel)) :
					 errmsg("partition constraint of relation \"%s\" is violated by some row", RelationGetRelationName(rel)),
					 errtable(rel)));
		table_close(rel, NoLock);
	}
}

static PartitionBoundSpec *
bound_of(Oid partition)
{
	HeapTuple	tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(partition));
	bool		is_null;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", partition);
	return stringToNode(TextDatumGetCString(SysCacheGetAttr(RELOID, tuple, Anum_pg_class_relpartbound, &is_null)));
}

Oid
htable_migrate_find_partition_key(Oid relid, bool (*test) (Oid typid, char strategy))
{
	Oid			found = InvalidOid;
	ListCell   *lc;

	foreach(lc, get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL)
	{
		Relation	ancestor = table_open(lfirst_oid(lc), AccessShareLock);
		PartitionKey key = RelationGetPartitionKey(ancestor);

		for (int i = 0; i < key->partnatts; i++)
		{
			if (test(key->parttypid[i], key->strategy))
				found = lfirst_oid(lc);
		}
		table_close(ancestor, AccessShareLock);
	}
	return found;
}

static bool
routes_by_locale(Oid typid, char strategy)
{
	return strategy != PARTITION_STRATEGY_LIST && htable_contains_type(typid, type_is_collatable);
}

/* Has the table been moved in a database with another encoding or collation?  The search_path must be that of a restore. */
static bool
was_moved_in_other_locale(Oid relid)
{
	const char *definition = htable_migrate_option(relid, 0, "local_definition");

	return definition != NULL &&
		SPI_execute(psprintf("SELECT WHERE substring(%s, '\"locale\": \"([^\"]*)') <> " HTABLE_DATABASE_LOCALE, quote_literal_cstr(definition)),
					true, 0) == SPI_OK_SELECT && SPI_processed > 0;
}

/* A restore routes or verifies local rows again, but the rows in HBase stay in their partition. */
static void
check_bound_is_portable(Oid relid)
{
	bool		by_oid = OidIsValid(htable_migrate_find_partition_key(relid, htable_migrate_routes_by_oid));

	if (htable_migrate_is_restoring() &&
		(by_oid || (OidIsValid(htable_migrate_find_partition_key(relid, routes_by_locale)) && was_moved_in_other_locale(relid))))
		ereport(WARNING,
				(errmsg("rows of foreign table \"%s\" may violate its partition bound in this database", get_rel_name(relid)),
				 errdetail("The bound depends on %s, which the restore has changed. Queries miss such rows.", by_oid ? "OIDs" : "the encoding or collation"),
				 errhint("Detach the partition and attach it again, which verifies its rows.")));
	else if (by_oid)
		ereport(htable_migrate_is_moved(relid) ? ERROR : WARNING,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("the partition bound of foreign table \"%s\" would not hold after a restore", get_rel_name(relid)),
				 errdetail("It depends on the OIDs of enum labels or other objects."),
				 errhint("Partition by list instead.")));
}

void
htable_migrate_partition(Oid parent, Oid attached)
{
	Oid			fallback = get_default_partition_oid(parent);
	List	   *tables = htable_migrate_tables_below(attached);
	Relation	rel;
	ListCell   *lc;

	foreach(lc, tables)
		check_bound_is_portable(lfirst_oid(lc));
	if (htable_migrate_is_restoring())
		return;
	if (tables != NIL)
	{
		rel = table_open(attached, NoLock);
		verify_bound(tables, RelationGetPartitionQual(rel), rel, false);
		table_close(rel, NoLock);
	}
	tables = OidIsValid(fallback) && fallback != attached ? htable_migrate_tables_below(fallback) : NIL;
	if (tables != NIL)
	{
		rel = table_open(parent, NoLock);
		verify_bound(tables, get_proposed_default_constraint(get_qual_from_partbound(rel, bound_of(attached))), rel, true);
		table_close(rel, NoLock);
	}
}
