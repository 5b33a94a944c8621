/*
 * alter_options.c
 *		Verifies the rows after a change of options, or gives notice that they were not verified.
 *
 * Only what the statement touches is verified, so that a declaration can be corrected column by column.
 */
#include "alter.h"

#include "fdw/read/plan/plan.h"

#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* The parts of a table's declaration that a statement has changed, and that need verification. */
typedef struct VerificationScope
{
	Bitmapset  *attnos;			/* Numbers of the columns to verify. */
	bool		checks_row_marker;			/* Verify the option row_marker. */
	bool		indexes;		/* Verify the option indexes. */
} VerificationScope;

/*
 * Does the statement set options of all columns of some column family? Such a family may be new to the table, and add
 * rows to it.
 */
static bool
may_have_new_family(const HtableMigration *migration, const HtableMapping *mapping)
{
	if (mapping->nfamilies <= 1)
		return false;
	for (int f = 0; f < mapping->nfamilies; f++)
	{
		Bitmapset  *members = NULL;

		for (int i = 0; i < mapping->natts; i++)
		{
			if (mapping->columns[i] != NULL && rc_bytes_equal(mapping->columns[i]->family, mapping->families[f]))
				members = bms_add_member(members, i + 1);
		}
		if (members != NULL && bms_is_subset(members, migration->to_verify))
			return true;
	}
	return false;
}

bool
htable_null_may_violate_constraint(const HtableMigration *migration, AttrNumber attnum)
{
	const TupleConstr *constraints = RelationGetDescr(migration->rel)->constr;
	Form_pg_attribute att = htable_migration_attribute(migration, attnum);
	bool		has_conditions = migration->rel->rd_rel->relispartition ||
		(constraints != NULL && constraints->num_check > 0);

	return att->attnotnull || get_typtype(att->atttypid) == TYPTYPE_DOMAIN || has_conditions;
}

/* Could a bad value contradict a constraint if it were read as NULL? */
static bool
has_constrained_cell(const HtableMigration *migration, const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->kind != HTABLE_COLUMN_KEY && htable_null_may_violate_constraint(migration, i + 1))
			return true;
	}
	return false;
}

/* Returns the parts to verify.  Table options not listed here change neither the set of rows nor their values. */
static VerificationScope
find_what_needs_verification(const HtableMigration *migration, const HtableMapping *mapping, const AlterTableStmt *stmt)
{
	/* Without constraints, the options for bad data make no row wrong.  But ALTER TABLE promises readable rows. */
	bool		bad_values = htable_statement_sets_named_option(stmt, "on_bad_value") &&
		(!migration->redeclares || has_constrained_cell(migration, mapping));
	bool		bad_keys = !migration->redeclares && htable_statement_sets_named_option(stmt, "on_bad_key");
	bool		all = bad_values ||
		htable_statement_sets_named_option(stmt, "table_name, snapshot, family, extra_families, key_prefix, shape, "
										   "max_versions, as_of, raw, row_ttl, encoding, map_encoding, null, key, "
										   "schema");
	bool		key = bad_keys || htable_statement_sets_named_option(stmt, "salt_buckets");
	bool		adds_rows = may_have_new_family(migration, mapping);
	VerificationScope scope = {
		NULL,
		all || adds_rows || htable_statement_sets_named_option(stmt, "row_marker, trust_row_marker, local_definition"),
		htable_statement_sets_named_option(stmt, "indexes")
	};

	for (int i = 0; i < mapping->nkeys; i++)
		key |= bms_is_member(mapping->keys[i].column->attnum, migration->to_verify);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		bool		is_redeclared;

		if (column == NULL)
			continue;

		/*
		 * Added columns are skipped: rows get their cells only later, and alter_values.c warns of that.  But every
		 * row must have room for a column with a position.
		 */
		is_redeclared = (adds_rows || bms_is_member(i + 1, migration->to_verify)) &&
			(OidIsValid(migration->before[i].typid) || column->position > 0);
		if (all || is_redeclared || (key && column->kind == HTABLE_COLUMN_KEY))
			scope.attnos = bms_add_member(scope.attnos, i + 1);
	}
	scope.checks_row_marker = scope.checks_row_marker && htable_every_row_has_marker(mapping);
	scope.indexes = scope.indexes && mapping->options->indexes != NULL;
	return scope;
}

/* Removes the audit's assumptions that lie outside the scope, and returns the columns to decode. */
static List *
restrict_audit_to_scope(HtableAudit *audit, const VerificationScope *scope)
{
	Bitmapset  *attnos = scope->attnos;
	ListCell   *lc;

	foreach(lc, audit->assumptions)
	{
		const HtableAssumption *assumption = lfirst(lc);
		bool		kind_is_in_scope = (assumption->kind == HTABLE_ASSUME_MARKER && scope->checks_row_marker) ||
			(assumption->kind == HTABLE_ASSUME_INDEX && scope->indexes);

		/* An index that the declaration does not name is no reason to refuse a change of the declaration. */
		if (assumption->marker == NULL && (bms_overlap(assumption->attnos, scope->attnos) || kind_is_in_scope))
			attnos = bms_union(attnos, assumption->attnos);
		else
			audit->assumptions = foreach_delete_current(audit->assumptions, lc);
	}
	return htable_columns_list(attnos);
}

/* Verifies all rows, and raises an error on a violation.  Returns false if no user mapping allows a connection. */
static bool
verify_rows_against_options(Relation rel, HtableMapping *mapping, const VerificationScope *scope)
{
	Oid			userid = htable_migrate_role_for_reading(rel, mapping->serverid);
	HtableRowSearch search = {.mapping = mapping};
	HtableConnection *connection;

	if (mapping->options->can->has_servers && !htable_session_can_connect(mapping->serverid, userid))
		return false;
	connection = htable_source_methods(mapping)->connect(mapping, userid);
	htable_session_own(connection);
	search.audit = htable_audit_begin(rel, mapping);
	htable_audit_add_indexes(search.audit, connection, userid, false);
	search.attnos = restrict_audit_to_scope(search.audit, scope);
	htable_migrate_any_row_matches(rel, &search);
	htable_audit_flush(search.audit);
	htable_session_release_owned(connection);
	htable_audit_end(search.audit, ERROR);
	return true;
}

/* PostgreSQL trusts the primary key of htable_add_parent, so the row key must keep its columns, and stay unique. */
static void
check_key_of_added_parent(const HtableMapping *mapping)
{
	Oid			parent = get_partition_parent(mapping->relid, true);
	Oid			constraint;
	Bitmapset  *key = get_primary_key_attnos(parent, true, &constraint);
	const char *obstacle = htable_why_row_key_is_no_primary_key(mapping);

	for (int i = 0; i < mapping->nkeys && obstacle == NULL; i++)
	{
		if (!bms_is_member(get_attnum(parent, mapping->keys[i].column->name) - FirstLowInvalidHeapAttributeNumber, key))
			obstacle = psprintf("The row key would have the column \"%s\".", mapping->keys[i].column->name);
	}
	if (key != NULL && obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("these options of foreign table \"%s\" contradict its parent's primary key", mapping->relname),
				 errdetail_internal("%s", obstacle), errhint("Call htable_remove_parent first.")));
}

void
htable_migrate_verify_options(HtableMigration *migration, const AlterTableStmt *stmt)
{
	HtableMapping *mapping;
	VerificationScope scope;

	if (htable_dump_is_being_restored() || !htable_statement_sets_any_option(stmt))
		return;
	/* Other declarations may become valid by a later statement, but a table with this option is in use. */
	if (htable_option_is_on(htable_option_given(GetForeignTable(RelationGetRelid(migration->rel))->options, "mvcc")))
		(void) htable_mapping_read(RelationGetRelid(migration->rel));
	mapping = htable_mapping_or_null_if_invalid(RelationGetRelid(migration->rel));
	if (mapping == NULL)
	{
		/* The cause gets a warning.  Only ALTER TABLE would otherwise be taken to have verified the rows. */
		if (!migration->redeclares)
			htable_migrate_notice_unverified(migration->rel, "its new options, since the declaration is not valid yet");
		return;
	}
	if (htable_statement_sets_named_option(stmt, "mvcc, exclusive, write_mode, row_ttl, table_name, salt_buckets"))
		htable_images_begin(mapping->relid);
	if (mapping->options->added_parent != NULL && migration->rel->rd_rel->relispartition)
		check_key_of_added_parent(mapping);
	scope = find_what_needs_verification(migration, mapping, stmt);
	if (bms_overlap(scope.attnos, migration->redeclared) ||
		htable_statement_sets_named_option(stmt, "family, key, key_prefix, salt_buckets, encoding, map_encoding, null, "
										   "schema"))
		htable_outdate_images(mapping);
	if (scope.attnos == NULL && !scope.checks_row_marker && !scope.indexes)
		return;
	if (!migration->redeclares && verify_rows_against_options(migration->rel, mapping, &scope))
		return;
	if (scope.attnos != NULL)
		htable_migrate_notice_unverified(migration->rel, "its new options");
	else if (scope.checks_row_marker)
		htable_migrate_notice_unverified(migration->rel, "the option \"row_marker\"");
	else
		htable_migrate_notice_unverified(migration->rel, "the option \"indexes\"");
}
