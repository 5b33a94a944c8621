/*
 * constraints.c
 *		Lists the constraints of a relation as expressions, and evaluates them as the current role.
 */
#include "constraints.h"

#include "access/sysattr.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "utils/partcache.h"

HtableConstraint *
htable_constraint_make(Relation rel, Expr *condition, const char *subject)
{
	HtableConstraint *constraint = palloc0(sizeof(HtableConstraint));
	Bitmapset  *offsets = NULL;

	constraint->condition = (Expr *) compat_expand_virtual_columns((Node *) condition, rel);
	constraint->uses_virtual_columns = !equal(constraint->condition, condition);
	constraint->subject = subject;
	pull_varattnos((Node *) constraint->condition, 1, &offsets);
	for (int attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		if (bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, offsets) ||
			bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, offsets))
			constraint->attnos = bms_add_member(constraint->attnos, attnum);
	}
	return constraint;
}

Expr *
htable_make_null_test(void *arg, NullTestType type)
{
	NullTest   *test = makeNode(NullTest);

	test->arg = arg;
	test->nulltesttype = type;
	test->location = -1;
	return (Expr *) test;
}

HtableConstraint *
htable_not_null_constraint(Relation rel, AttrNumber attnum)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	Var		   *var = makeVar(1, attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
	HtableConstraint *constraint;

	if (att->attisdropped || !compat_attribute_not_null(RelationGetDescr(rel), attnum - 1))
		return NULL;
	constraint = htable_constraint_make(rel, htable_make_null_test(var, IS_NOT_NULL), NULL);
	constraint->subject = psprintf("the NOT NULL constraint of column \"%s\"", NameStr(att->attname));
	constraint->attnum = attnum;
	return constraint;
}

HtableConstraint *
htable_partition_constraint(Relation rel)
{
	List	   *bound = RelationGetPartitionQual(rel);

	if (bound == NIL)
		return NULL;
	return htable_constraint_make(rel, make_ands_explicit(bound), "the partition constraint");
}

List *
htable_constraints_list(Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);
	List	   *constraints = NIL;
	HtableConstraint *constraint;

	for (int attnum = 1; attnum <= desc->natts; attnum++)
	{
		if ((constraint = htable_not_null_constraint(rel, attnum)) != NULL)
			constraints = lappend(constraints, constraint);
	}
	if (desc->constr == NULL)
		return constraints;
	for (int i = 0; i < desc->constr->num_check; i++)
	{
		const ConstrCheck *check = &desc->constr->check[i];

		if (!check->ccvalid)
			continue;
		constraint = htable_constraint_make(rel, stringToNode(check->ccbin), NULL);
		constraint->name = pstrdup(check->ccname);
		constraint->subject = psprintf("check constraint \"%s\"", constraint->name);
		constraints = lappend(constraints, constraint);
	}
	return constraints;
}

List *
htable_constraints_prepare(List *constraints, EState *estate)
{
	Bitmapset  *attnos = NULL;

	foreach_ptr(HtableConstraint, constraint, constraints)
	{
		constraint->state = ExecPrepareExpr(constraint->condition, estate);
		attnos = bms_add_members(attnos, constraint->attnos);
	}
	return htable_columns_list(attnos);
}

const HtableConstraint *
htable_first_violated_constraint(List *constraints, EState *estate, TupleTableSlot *slot)
{
	ExprContext *econtext = GetPerTupleExprContext(estate);

	ResetExprContext(econtext);
	econtext->ecxt_scantuple = slot;
	foreach_ptr(const HtableConstraint, constraint, constraints)
	{
		if (!ExecCheck(constraint->state, econtext))
			return constraint;
	}
	return NULL;
}
