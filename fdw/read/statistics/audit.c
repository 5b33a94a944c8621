/*
 * audit.c
 *		Lists what a foreign table's declaration assumes of its rows, and tests them.
 *
 * Expressions are the owner's code, so they run as the owner.  Their errors do not end the statement, since ANALYZE
 * of a local table evaluates no constraint.
 */
#include "audit.h"
#include "fdw/core/phoenix/phoenix.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#define VIOLATED_CONSTRAINT_HINT	"Drop the constraint, or correct these rows."

/* ---- the assumptions ---- */

/* Phoenix and the writers of a moved table write the marker, and the option row_ttl depends on it. */
bool
htable_most_rows_have_marker(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (!mapping->has_marker || options->shape != HTABLE_SHAPE_ROW)
		return false;
	if (mapping->row_ttl > 0 || options->local_definition != NULL || options->trust_row_marker == HTABLE_TRUST_ON)
		return true;
	return options->encoding == HTABLE_ENCODING_PHOENIX && htable_row_marker_is_phoenix_cell(mapping);
}

/* Phoenix's tables with the marker _0 have named columns, so that other programs can write them.  Those omit it. */
bool
htable_every_row_has_marker(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (!htable_most_rows_have_marker(mapping))
		return false;
	if (options->trust_row_marker != HTABLE_TRUST_AUTO)
		return options->trust_row_marker == HTABLE_TRUST_ON;
	return options->local_definition != NULL || !rc_bytes_equal(mapping->marker_qualifier, htable_text_bytes("_0"));
}

static char *
hint_for_missing_marker(const HtableMapping *mapping)
{
	const char *about_indexes = "";

	if (htable_row_marker_is_phoenix_cell(mapping))
		about_indexes = " Then drop and create the table's Phoenix indexes, which lack them.";
	return psprintf("Set \"trust_row_marker\" to off, or write the cell \"%s\" into these rows.%s",
					mapping->options->row_marker, about_indexes);
}

HtableAssumption *
htable_audit_add_assumption(HtableAudit *audit, HtableAssumptionKind kind, const char *subject, const char *hint)
{
	HtableAssumption *assumption = palloc(sizeof(HtableAssumption));

	*assumption = (HtableAssumption) {.kind = kind,.subject = subject,.hint = hint};
	audit->assumptions = lappend(audit->assumptions, assumption);
	return assumption;
}

static void
attach_column_to_assumption(HtableAssumption *assumption, const HtableColumn *column)
{
	assumption->column = column;
	assumption->attnos = bms_add_member(assumption->attnos, column->attnum);
}

static HtableAssumption *
add_constraint_to_audit(HtableAudit *audit, HtableConstraint *constraint, const char *hint)
{
	HtableAssumption *assumption = htable_audit_add_assumption(audit, HTABLE_ASSUME_CONDITION,
															   constraint->subject, hint);

	assumption->constraint = constraint;
	assumption->attnos = bms_copy(constraint->attnos);
	return assumption;
}

/*
 * Adds the assumption that a column is NULL only if its domain allows that; the decoder checks a domain only where
 * there is a cell.  The cast of NULL raises an error if the domain forbids it.
 */
static void
add_domain_null_check(HtableAudit *audit, const HtableColumn *column, Var *var)
{
	int32		typmod = column->typmod;
	Oid			base = getBaseTypeAndTypmod(column->typid, &typmod);
	Node	   *cast = coerce_to_domain((Node *) makeNullConst(base, typmod, column->collation), base,
										typmod, column->typid, COERCION_IMPLICIT, COERCE_IMPLICIT_CAST, -1, false);
	Expr	   *allowed = make_orclause(list_make2(htable_make_null_test(var, IS_NOT_NULL),
												   htable_make_null_test(cast, IS_NULL)));
	char	   *subject = psprintf("the not-null constraint of domain %s in column \"%s\"",
								   format_type_be(column->typid), column->name);

	attach_column_to_assumption(add_constraint_to_audit(audit, htable_constraint_make(audit->rel, allowed, subject),
														"Give the column a type that allows NULL, "
														"or correct these rows."), column);
}

static void
add_generated_key_part_check(HtableAudit *audit, const HtableColumn *column, Var *var)
{
	Oid			equals = lookup_type_cache(column->typid, TYPECACHE_EQ_OPR)->eq_opr;
	char	   *subject = psprintf("the generation expression of key column \"%s\"", column->name);
	const char *hint = "Correct the expression, or remove it with ALTER COLUMN ... DROP EXPRESSION.";
	Expr	   *differs;

	if (column->derived)
		hint = "Searches miss these rows. Correct them or the expression, or drop the column's option \"derived\".";
	if (!OidIsValid(equals))
		return;
	differs = make_opclause(equals, BOOLOID, false, (Expr *) var,
							(Expr *) build_column_default(audit->rel, column->attnum), InvalidOid, column->collation);
	NodeSetTag(differs, T_DistinctExpr);
	attach_column_to_assumption(add_constraint_to_audit(audit, htable_constraint_make(audit->rel,
																					  make_notclause(differs), subject),
														hint), column);
}

static void
add_checks_for_column(HtableAudit *audit, Form_pg_attribute att)
{
	const HtableColumn *column = htable_mapping_column(audit->mapping, att->attnum);
	Var		   *var = makeVar(1, att->attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
	HtableConstraint *not_null = htable_not_null_constraint(audit->rel, att->attnum);

	if (column == NULL)
	{
		if (not_null != NULL)
			add_constraint_to_audit(audit, not_null, VIOLATED_CONSTRAINT_HINT);
		return;
	}
	if (not_null != NULL && column->kind != HTABLE_COLUMN_KEY)
		attach_column_to_assumption(htable_audit_add_assumption(audit, HTABLE_ASSUME_NOT_NULL, not_null->subject,
																VIOLATED_CONSTRAINT_HINT), column);
	else if (not_null == NULL && get_typtype(column->typid) == TYPTYPE_DOMAIN)
		add_domain_null_check(audit, column, var);
	if (column->kind != HTABLE_COLUMN_KEY)
		return;
	if (column->generated)
		add_generated_key_part_check(audit, column, var);
	if (!column->codec->canonical)
		attach_column_to_assumption(htable_audit_add_assumption(audit, HTABLE_ASSUME_SPELLING,
																psprintf("the spelling of key column \"%s\"",
																		 column->name),
														"Declare the stored spelling with the option \"format\", "
																"or use a type that keeps it, such as text or bytea."),
									column);
}

HtableAudit *
htable_audit_begin(Relation rel, const HtableMapping *mapping)
{
	HtableAudit *audit = palloc(sizeof(HtableAudit));
	TupleDesc	desc = RelationGetDescr(rel);
	HtableConstraint *bound = htable_partition_constraint(rel);

	*audit = (HtableAudit) {.rel = rel,.mapping = mapping,.estate = CreateExecutorState()};
	audit->batch_context = AllocSetContextCreate(audit->estate->es_query_cxt, "htable_fdw expected entries",
												 ALLOCSET_DEFAULT_SIZES);
	if (htable_every_row_has_marker(mapping) &&
		(mapping->row_ttl > 0 || htable_mapping_reads_family(mapping, mapping->marker_family)))
		htable_audit_add_assumption(audit, HTABLE_ASSUME_MARKER, "the option \"row_marker\"",
									hint_for_missing_marker(mapping));
	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped)
			add_checks_for_column(audit, TupleDescAttr(desc, i));
	}
	foreach_ptr(HtableConstraint, constraint, htable_constraints_list(rel))
	{
		if (constraint->name != NULL)
			add_constraint_to_audit(audit, constraint, VIOLATED_CONSTRAINT_HINT);
	}
	if (bound != NULL)
		add_constraint_to_audit(audit, bound, "Attach the partition with a bound that fits, or move these rows.");
	return audit;
}

/* ---- one row ---- */

/* Arguments and result of testing one assumption on one row. */
typedef struct RowAssumptionCheck
{
	HtableAudit *audit;
	HtableAssumption *assumption;
	TupleTableSlot *slot;
	bool		is_satisfied;
	StringInfoData bytes;
} RowAssumptionCheck;

/*
 * Evaluates the constraint as the table's owner.  Runs in a subtransaction, whose abort restores the user and the
 * settings.
 */
static void *
evaluate_constraint_as_owner(void *arg)
{
	RowAssumptionCheck *check = arg;
	List	   *constraints = list_make1(check->assumption->constraint);
	Oid			owner = check->audit->rel->rd_rel->relowner;
	int			level = NewGUCNestLevel();
	Oid			user;
	int			security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(owner, security | SECURITY_RESTRICTED_OPERATION);
	if (user != owner)
		set_config_option("search_path", "pg_catalog, pg_temp", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
						  true, 0, false);
	if (check->assumption->constraint->state == NULL)
		htable_constraints_prepare(constraints, check->audit->estate);
	check->is_satisfied = htable_first_violated_constraint(constraints, check->audit->estate, check->slot) == NULL;
	AtEOXact_GUC(false, level);
	SetUserIdAndSecContext(user, security);
	return check;
}

/* Tests a constraint.  An error about the value counts as a violation, since INSERT would refuse the row. */
static bool
row_satisfies_constraint(RowAssumptionCheck *check)
{
	char		rejected;
	void	   *outcome = htable_try_evaluate(evaluate_constraint_as_owner, check, false, &rejected);

	check->assumption->is_abandoned = outcome != check;
	return outcome == NULL || check->is_satisfied;
}

static void *
encode_checked_key_part(void *arg)
{
	RowAssumptionCheck *check = arg;
	const HtableColumn *column = check->assumption->column;

	initStringInfo(&check->bytes);
	column->codec->encode(column->codec, check->slot->tts_values[column->attnum - 1], &check->bytes);
	return check;
}

/*
 * Is the key part stored as INSERT would encode its value?  A value that cannot be encoded passes, since INSERT cannot
 * create a duplicate of it.
 */
static bool
key_part_encoded_as_insert_does(RowAssumptionCheck *check, rc_bytes key)
{
	HtableAssumption *assumption = check->assumption;
	rc_bytes	stored = htable_key_parts(check->audit->mapping, key)[assumption->column->part];

	if (check->slot->tts_isnull[assumption->column->attnum - 1] ||
		htable_try_evaluate(encode_checked_key_part, check, false, NULL) == NULL ||
		rc_bytes_equal(stored, (rc_bytes) {(const uint8_t *) check->bytes.data, check->bytes.len}))
		return true;
	if (assumption->example == NULL)
		assumption->example = MemoryContextStrdup(check->audit->estate->es_query_cxt,
												  psprintf("\"%s\" is valid, but an INSERT of its value writes \"%s\"",
														   htable_show_bytes((const char *) stored.data, stored.len),
														   htable_show_bytes(check->bytes.data, check->bytes.len)));
	return false;
}

static bool
row_satisfies_assumption(RowAssumptionCheck *check, const rc_row *row)
{
	const HtableMapping *mapping = check->audit->mapping;
	const rc_column *marker = check->assumption->marker;

	switch (check->assumption->kind)
	{
		case HTABLE_ASSUME_MARKER:
			return rc_net_find_stored(row, mapping->marker_family, mapping->marker_qualifier) != NULL;
		case HTABLE_ASSUME_NOT_NULL:
			return !check->slot->tts_isnull[check->assumption->column->attnum - 1];
		case HTABLE_ASSUME_CONDITION:
			return row_satisfies_constraint(check);
		case HTABLE_ASSUME_SPELLING:
			return key_part_encoded_as_insert_does(check, row->key);
		case HTABLE_ASSUME_INDEX:
			if (marker == NULL || rc_net_find_stored(row, marker->family, marker->qualifier) == NULL)
				htable_audit_queue_index_check(check->audit, check->assumption, row->key, check->slot);
			return true;
	}
	pg_unreachable();
}

void
htable_audit_note_violation(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key)
{
	MemoryContext caller = MemoryContextSwitchTo(audit->estate->es_query_cxt);

	if (assumption->violations++ == 0)
		assumption->key = htable_bytes_copy(key);
	audit->has_failed |= assumption->kind != HTABLE_ASSUME_SPELLING;
	MemoryContextSwitchTo(caller);
}

void
htable_audit_row(HtableAudit *audit, const rc_row *row, TupleTableSlot *slot, const Bitmapset *unknown)
{
	slot->tts_tableOid = RelationGetRelid(audit->rel);
	foreach_ptr(HtableAssumption, assumption, audit->assumptions)
	{
		RowAssumptionCheck check = {audit, assumption, slot};

		if (assumption->is_abandoned || bms_overlap(assumption->attnos, unknown))
			continue;
		assumption->tested++;
		if (!row_satisfies_assumption(&check, row))
			htable_audit_note_violation(audit, assumption, row->key);
	}
}

/* ---- the report ---- */

/*
 * Reports a violated assumption.  The message shows no row key, since ANALYZE runs as the owner even for a caller who
 * may not read the table.
 */
static void
report_violation(const HtableAudit *audit, const HtableAssumption *assumption, int elevel)
{
	int			sqlstate = ERRCODE_WARNING;
	const char *consequence = "Queries can miss such rows.";
	const char *how_to_find = "htable_check_table() shows the key of one.";

	if (assumption->kind == HTABLE_ASSUME_SPELLING)
		consequence = "INSERT and ON CONFLICT do not find such rows, and add a second row with an equal key.";
	if (elevel >= ERROR)
	{
		if (assumption->kind == HTABLE_ASSUME_NOT_NULL || assumption->kind == HTABLE_ASSUME_MARKER)
			sqlstate = ERRCODE_NOT_NULL_VIOLATION;
		else
			sqlstate = ERRCODE_CHECK_VIOLATION;
		how_to_find = "ALTER FOREIGN TABLE skips this verification; htable_check_table() then shows the key of one.";
	}
	ereport(elevel,
			(errcode(sqlstate),
			 errmsg("rows of foreign table \"%s\" contradict %s", audit->mapping->relname, assumption->subject),
			 errdetail("%s %s", consequence, how_to_find),
			 errhint("%s", assumption->hint),
			 errtable(audit->rel)));
}

void
htable_audit_end(HtableAudit *audit, int elevel)
{
	foreach_ptr(const HtableAssumption, assumption, audit->assumptions)
	{
		if (assumption->violations == 0 && assumption->is_abandoned)
			ereport(WARNING,
					(errmsg("could not verify %s of foreign table \"%s\"",
							assumption->subject, audit->mapping->relname),
					 assumption->index != NULL ? errdetail("The index cannot be read.") :
					 errdetail("Its expression raised an error. A function may need its own search_path.")));
		else if (assumption->violations > 0 && assumption->kind != HTABLE_ASSUME_SPELLING)
			report_violation(audit, assumption, elevel);
		else if (assumption->violations > 0 && audit->mapping->options->updatable)
			report_violation(audit, assumption, WARNING);
	}
	FreeExecutorState(audit->estate);
}
