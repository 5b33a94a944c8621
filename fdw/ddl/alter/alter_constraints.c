/*
 * alter_constraints.c
 *		Verifies NOT NULL constraints, CHECK constraints and partition bounds on existing rows.
 *
 * The messages and SQLSTATEs are those of ATRewriteTable in PostgreSQL's tablecmds.c.  As
 * there, the expressions run with the privileges of the role that alters the table.
 */
#include "alter.h"

#include "access/htup_details.h"
#include "access/table.h"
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

/* State of a scan that tests rows against constraints. */
typedef struct ConstraintScan
{
	List	   *constraints;
	EState	   *estate;
	const HtableConstraint *violated;
} ConstraintScan;

static bool
row_violates_constraint(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	ConstraintScan *scan = arg;

	scan->violated = htable_first_violated_constraint(scan->constraints, scan->estate, slot);
	return scan->violated != NULL;
}

/* Returns a constraint that some row violates, or NULL.  One scan tests them all. */
static const HtableConstraint *
find_violated_constraint(Relation rel, HtableMapping *mapping, List *constraints)
{
	ConstraintScan scan = {constraints, CreateExecutorState()};
	HtableRowSearch search = {.mapping = mapping,.matches = row_violates_constraint,.arg = &scan};

	search.tests_constraints = true;
	search.attnos = htable_constraints_prepare(constraints, scan.estate);
	htable_migrate_any_row_matches(rel, &search);
	FreeExecutorState(scan.estate);
	return scan.violated;
}

/* ---- NOT NULL and CHECK ---- */

/*
 * Is a CHECK constraint a part of the options that the statement sets?  alter_options.c verifies it if it uses an
 * existing column with new options.  One that uses only added columns with options merely describes their cells.
 */
static bool
is_left_to_options(const HtableMigration *migration, const HtableConstraint *constraint)
{
	Bitmapset  *with_options = bms_intersect(constraint->attnos, migration->redeclared);
	int			attnum = -1;

	if (constraint->uses_virtual_columns || bms_is_empty(with_options))
		return false;
	while ((attnum = bms_next_member(with_options, attnum)) >= 0)
	{
		if (OidIsValid(migration->before[attnum - 1].typid))
			return true;
	}
	return bms_equal(with_options, constraint->attnos);
}

/*
 * Must the rows be verified against the constraint? True if the statement has made it valid, without changing how its
 * columns are read.
 */
static bool
constraint_needs_verification(const HtableMigration *migration, const HtableConstraint *constraint)
{
	Oid			relid = RelationGetRelid(migration->rel);
	const HtableColumnType *before;

	if (constraint->name != NULL)
		return !is_left_to_options(migration, constraint) &&
			!list_member_oid(migration->valid_checks, get_relation_constraint_oid(relid, constraint->name, false));
	before = &migration->before[constraint->attnum - 1];
	if (before->not_null || bms_is_member(constraint->attnum, migration->redeclared))
		return false;
	/* The option `missing` gives every row of a new column a value. */
	return OidIsValid(before->typid) || htable_migrate_get_option(relid, constraint->attnum, "missing") == NULL;
}

void
htable_migrate_verify_constraints(HtableMigration *migration)
{
	Relation	rel = migration->rel;
	List	   *constraints = NIL;
	const HtableConstraint *violated;

	if (htable_dump_is_being_restored())
		return;
	foreach_ptr(HtableConstraint, constraint, htable_constraints_list(rel))
	{
		if (constraint_needs_verification(migration, constraint))
			constraints = lappend(constraints, constraint);
	}
	if (constraints == NIL)
		return;
	if (migration->redeclares)
	{
		const HtableConstraint *first = linitial(constraints);

		if (first->name != NULL)
			htable_migrate_notice_unverified(rel, "its new check constraint");
		else
			htable_migrate_notice_unverified(rel, "its new NOT NULL constraint");
		return;
	}
	violated = find_violated_constraint(rel, htable_migration_mapping(migration), constraints);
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
						NameStr(htable_migration_attribute(migration, violated->attnum)->attname),
						RelationGetRelationName(rel)),
				 errtablecol(rel, violated->attnum)));
}

/* Shows by a query, which can use key ranges, that no row of a foreign table belongs to another partition. */
static bool
is_known_to_lack_rows_of(Oid relid, Oid partition)
{
	const List *query = htable_query(relid, psprintf("SELECT format('SELECT 1 FROM ONLY %%s WHERE %%s LIMIT 1', "
													 "$1::regclass, pg_get_partition_constraintdef(%u)) FROM pg_class "
													 "WHERE oid = $1 AND pg_get_userbyid(relowner) = current_user "
													 "AND has_schema_privilege(relnamespace, 'USAGE')", partition));

	return query != NIL && htable_table_options(relid)->full_scan == HTABLE_FULL_SCAN_ALLOW &&
		htable_query(relid, linitial(query)) == NIL;
}

/* ---- partition bounds ---- */

/* Verifies the rows of the foreign tables against a partition bound that refers to the columns of `ancestor`. */
static void
verify_rows_in_partition_bound(List *tables, List *bound, Relation ancestor, Oid new_sibling)
{
	bool		is_default = OidIsValid(new_sibling);

	if (bound == NIL)
		return;
	bound = list_make1(make_ands_explicit((List *) eval_const_expressions(NULL, (Node *) bound)));
	foreach_oid(table_oid, tables)
	{
		Relation	rel = table_open(table_oid, AccessShareLock);
		List	   *mapped = map_partition_varattnos(bound, 1, rel, ancestor);
		HtableConstraint *constraint = htable_constraint_make(rel, linitial(mapped), NULL);
		bool		is_known_to_hold = PartConstraintImpliedByRelConstraint(rel, mapped) ||
			(is_default && is_known_to_lack_rows_of(table_oid, new_sibling));

		if (!is_known_to_hold &&
			find_violated_constraint(rel, htable_mapping_make(table_oid), list_make1(constraint)) != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_CHECK_VIOLATION),
					 is_default ?
					 errmsg("updated partition constraint for default partition \"%s\" would be violated by some row",
							RelationGetRelationName(rel)) :
					 errmsg("partition constraint of relation \"%s\" is violated by some row",
							RelationGetRelationName(rel)),
					 errtable(rel)));
		table_close(rel, NoLock);
	}
}

static PartitionBoundSpec *
partition_bound_of(Oid partition)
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

	foreach_oid(ancestor_oid, htable_partition_ancestors(relid))
	{
		Relation	ancestor = table_open(ancestor_oid, AccessShareLock);
		PartitionKey key = RelationGetPartitionKey(ancestor);

		for (int i = 0; i < key->partnatts; i++)
		{
			if (test(key->parttypid[i], key->strategy))
				found = ancestor_oid;
		}
		table_close(ancestor, AccessShareLock);
	}
	return found;
}

/* Can the partition of a value of this type depend on the database's encoding or collation? */
static bool
partitioning_depends_on_locale(Oid typid, char strategy)
{
	return strategy != PARTITION_STRATEGY_LIST && htable_contains_type(typid, type_is_collatable);
}

/* Did htable_move run in a database with another encoding or collation?  Needs a restore's empty search_path. */
static bool
was_moved_in_other_locale(Oid relid)
{
	const char *definition = htable_migrate_get_option(relid, 0, "local_definition");

	return definition != NULL &&
		SPI_execute(psprintf("SELECT WHERE substring(%s, '\"locale\": \"([^\"]*)') <> " HTABLE_DATABASE_LOCALE_SUBQUERY,
							 quote_literal_cstr(definition)),
					true, 0) == SPI_OK_SELECT && SPI_processed > 0;
}

static bool
bound_depends_on_changed_locale(Oid relid)
{
	return OidIsValid(htable_migrate_find_partition_key(relid, partitioning_depends_on_locale)) &&
		was_moved_in_other_locale(relid);
}

/*
 * Reports a partition bound that depends on OIDs or on the locale, which a restore may change.  A restore routes or
 * verifies local rows again, but the rows in HBase stay in their partition.
 */
static void
check_bound_survives_restore(Oid relid)
{
	bool		by_oid = OidIsValid(htable_migrate_find_partition_key(relid, htable_partitioning_depends_on_oids));

	if (htable_dump_is_being_restored() && (by_oid || bound_depends_on_changed_locale(relid)))
		ereport(WARNING,
				(errmsg("rows of foreign table \"%s\" may violate its partition bound in this database",
						get_rel_name(relid)),
				 errdetail("The bound depends on %s, which the restore has changed. Queries miss such rows.",
						   by_oid ? "OIDs" : "the encoding or collation"),
				 errhint("Search it for rows that violate the condition of pg_get_partition_constraintdef().")));
	else if (by_oid)
		ereport(htable_table_was_moved_to_hbase(relid) ? ERROR : WARNING,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("the partition bound of foreign table \"%s\" would not hold after a restore",
						get_rel_name(relid)),
				 errdetail("It depends on the OIDs of enum labels or other objects."),
				 errhint("Partition by list instead.")));
}

void
htable_migrate_verify_partition(Oid parent, Oid attached)
{
	List	   *tables = htable_hbase_tables_among_inheritors(attached);
	Relation	rel;

	foreach_oid(table_oid, tables)
		check_bound_survives_restore(table_oid);
	if (htable_dump_is_being_restored())
		return;
	if (tables != NIL)
	{
		rel = table_open(attached, NoLock);
		verify_rows_in_partition_bound(tables, RelationGetPartitionQual(rel), rel, InvalidOid);
		table_close(rel, NoLock);
	}
	htable_migrate_verify_default_partition(parent, attached);
}

void
htable_migrate_verify_default_partition(Oid parent, Oid added)
{
	Oid			default_partition = get_default_partition_oid(parent);
	List	   *tables;
	Relation	rel;

	if (!OidIsValid(default_partition) || default_partition == added ||
		(tables = htable_hbase_tables_among_inheritors(default_partition)) == NIL)
		return;
	htable_check_partition_of_added_parent(parent, added);
	rel = table_open(parent, NoLock);
	verify_rows_in_partition_bound(tables,
			get_proposed_default_constraint(get_qual_from_partbound(rel, partition_bound_of(added))), rel, added);
	table_close(rel, NoLock);
}
