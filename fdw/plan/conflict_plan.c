/*
 * conflict_plan.c
 *		Gets INSERT … ON CONFLICT (key) past the planner.
 *
 * Core looks for a unique index on the columns that the statement names, and foreign
 * tables have none (42P10).  If these columns are a row key that is unique (unique_key.c),
 * they are taken out of the statement, and core then looks for no index.
 */
#include "plan.h"

#include "access/table.h"
#include "optimizer/planner.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

/* The names of the columns in ON CONFLICT (…); NIL if it has more than columns. */
static List *
named_columns(const OnConflictExpr *conflict, Oid relid)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, conflict->arbiterElems)
	{
		const InferenceElem *element = lfirst_node(InferenceElem, lc);
		const Var  *column = (const Var *) element->expr;

		if (!IsA(column, Var) || column->varattno <= 0 || OidIsValid(element->inferopclass) ||
			(OidIsValid(element->infercollid) && element->infercollid != column->varcollid))
			return NIL;
		names = lappend(names, makeString(get_attname(relid, column->varattno, false)));
	}
	return names;
}

/* The message is core's, which would not know the way out. */
static void
refuse_columns(const HtableUniqueKey *key)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_COLUMN_REFERENCE),
			 errmsg("there is no unique or exclusion constraint matching the ON CONFLICT specification"),
			 errhint("In HBase only the row key is unique: ON CONFLICT (%s).", htable_unique_key_show(key))));
}

/* Core refuses this for an UPDATE, but never learns that an upsert has updated a row. */
void
htable_conflict_refuse_transition_tables(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	const TriggerDesc *triggers = rel->trigdesc;
	bool		found = triggers != NULL &&
		(triggers->trig_insert_new_table || triggers->trig_update_old_table || triggers->trig_update_new_table);

	table_close(rel, NoLock);
	if (found)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot collect transition tuples from child foreign tables"),
				 errdetail("A trigger on table \"%s\" has a transition table.", get_rel_name(relid))));
}

static void
accept_key(PlannerInfo *root, Oid relid)
{
	OnConflictExpr *conflict = root->parse->onConflict;
	const HtableUniqueKey *key = htable_unique_key(relid);

	if (key == NULL)
		return;
	if (!htable_unique_key_is(key, named_columns(conflict, relid)))
		refuse_columns(key);
	if (key->obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ON CONFLICT (%s) is not supported for relation \"%s\"", htable_unique_key_show(key), get_rel_name(relid)),
				 errdetail_internal("%s", key->obstacle)));
	if (conflict->action == ONCONFLICT_UPDATE && compat_returns_old((Node *) root->parse->returningList, NULL))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("RETURNING cannot show what rows of foreign table \"%s\" were before ON CONFLICT DO UPDATE",
						get_rel_name(relid)),
				 errdetail("PostgreSQL takes only the new row from foreign tables.")));
	if (conflict->action == ONCONFLICT_UPDATE)
		htable_conflict_refuse_transition_tables(relid);
	conflict->arbiterElems = NIL;
	/* The predicate only admits partial indexes; a key of the whole table satisfies any. */
	conflict->arbiterWhere = NULL;
	root->glob->relationOids = list_concat(root->glob->relationOids, key->relids);
}

void
htable_conflict_plan(PlannerInfo *root)
{
	const OnConflictExpr *conflict = root->parse->onConflict;

	if (unlikely(conflict != NULL) && conflict->arbiterElems != NIL &&
		(conflict->action == ONCONFLICT_UPDATE || conflict->action == ONCONFLICT_NOTHING))
		accept_key(root, planner_rt_fetch(root->parse->resultRelation, root)->relid);
}
