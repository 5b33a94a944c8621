/*
 * relation.c
 *		Checks whether a relation may be written to, and whether a row is valid for it.
 *
 * Refusals are raised while the statement is planned, with their reasons.  PostgreSQL's
 * own message for an operation that IsForeignRelUpdatable denies gives no reason.
 */
#include "modify.h"

#include "executor/executor.h"
#include "optimizer/optimizer.h"

/* ---- is the relation writable? ---- */

/* Returns why the table's declaration allows no writes, and possibly sets a hint.  Returns NULL if it is writable. */
static const char *
why_table_is_not_writable(const HtableMapping *mapping, const char **hint)
{
	*hint = NULL;
	if (mapping->nkeys == 0)
	{
		*hint = "Name the key's columns in the table's option \"key\".";
		return "It has no column for the row key.";
	}
	if (mapping->options->raw)
		return "Its option \"raw\" shows delete markers and what they hide.";
	if (mapping->as_of_option >= 0)
		return "Its option \"as_of\" reads an earlier point in time.";
	if (mapping->options->shape != HTABLE_SHAPE_CELLS && mapping->nfamilies == 0 && !mapping->has_marker)
		return "It has no column that is stored in a cell.";
	if (mapping->has_marker && !htable_mapping_reads_family(mapping, mapping->marker_family))
	{
		*hint = "Declare a column of that family, or use another \"row_marker\".";
		return "None of its columns uses the column family of its row marker.";
	}
	return NULL;
}

/* Does the table have the columns, or a row marker, from which INSERT can build a cell? */
static bool
insert_can_produce_a_cell(const HtableMapping *mapping)
{
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		return htable_encoder_missing_part(mapping) == NULL;
	return mapping->has_marker || htable_has_column_of_kind(mapping, HTABLE_COLUMN_CELL) ||
		htable_has_column_of_kind(mapping, HTABLE_COLUMN_MAP);
}

/*
 * Returns the supported operations, which PostgreSQL reports to clients.  PostgreSQL refuses other operations
 * at executor startup without a reason, so htable_modify_check runs earlier.
 */
int
htableIsForeignRelUpdatable(Relation rel)
{
	int			events = 1 << CMD_INSERT | 1 << CMD_UPDATE | 1 << CMD_DELETE;
	HtableMapping *mapping;
	const char *hint;

	htable_refuse_outdated_arbiter(RelationGetRelid(rel));
	mapping = htable_mapping_try(RelationGetRelid(rel));
	if (mapping == NULL)
	{
		if (htable_is_file_table(RelationGetRelid(rel)) || !htable_table_options(RelationGetRelid(rel))->updatable)
			return 0;
		return events;
	}
	if (!mapping->options->updatable || why_table_is_not_writable(mapping, &hint) != NULL)
		return 0;
	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		events &= ~(1 << CMD_UPDATE);
	if (!insert_can_produce_a_cell(mapping))
		events &= ~(1 << CMD_INSERT);
	return events;
}

static void
refuse_write(const char *relname, const char *reason, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("foreign table \"%s\" cannot be written to", relname),
			 errdetail_internal("%s", reason),
			 hint ? errhint("%s", hint) : 0));
}

void
htable_modify_refuse_read_only(const char *relname, const HtableTableOptions *options)
{
	if (!options->updatable && options->read_only_reason != NULL)
		refuse_write(relname, options->read_only_reason, NULL);
}

void
htable_modify_refuse_empty(const HtableMapping *mapping, CmdType operation)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 operation == CMD_UPDATE
			 ? errmsg("row of foreign table \"%s\" would have no value besides its key", mapping->relname)
			 : errmsg("row of foreign table \"%s\" has no value besides its key", mapping->relname),
			 errdetail("HBase has no rows without cells."),
			 errhint("With the option \"row_marker\" of the foreign table, INSERT and UPDATE add a cell to each row "
					 "that they write. Other clients see that cell.")));
}

static const char *
hint_in_place_of_update(const HtableMapping *mapping)
{
	if (htable_has_unique_cells(mapping))
		return "INSERT with ON CONFLICT DO UPDATE gives a cell its new value.";
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		return "An INSERT gives a cell its new value.";
	return "DELETE and INSERT change single versions; a foreign table of shape \"row\" can be updated.";
}

void
htable_modify_check(const HtableMapping *mapping, CmdType operation)
{
	const char *hint;
	const char *obstacle;

	htable_modify_refuse_read_only(mapping->relname, mapping->options);
	if (!mapping->options->updatable)
		return;					/* PostgreSQL itself raises the error for this case. */
	obstacle = why_table_is_not_writable(mapping, &hint);
	if (obstacle != NULL)
		refuse_write(mapping->relname, obstacle, hint);
	if (operation == CMD_INSERT && !insert_can_produce_a_cell(mapping))
	{
		if (mapping->options->shape == HTABLE_SHAPE_CELLS)
			htable_encoder_refuse_part(mapping, htable_encoder_missing_part(mapping));
		htable_modify_refuse_empty(mapping, CMD_INSERT);
	}
	if (operation == CMD_UPDATE && mapping->options->shape != HTABLE_SHAPE_ROW)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign table \"%s\" cannot be updated", mapping->relname),
				 errdetail("Its rows are versions of cells, which HBase keeps as they are."),
				 errhint("%s", hint_in_place_of_update(mapping))));
}

void
htable_modify_check_row(HtableModify *modify, TupleTableSlot *slot)
{
	ResultRelInfo *relinfo = modify->relinfo;
	Relation	rel = relinfo->ri_RelationDesc;
	EState	   *estate = modify->estate;

	if (relinfo->ri_WithCheckOptions != NIL)
		ExecWithCheckOptions(modify->policy, relinfo, slot, estate);
	if (RelationGetDescr(rel)->constr != NULL)
		ExecConstraints(relinfo, slot, estate);
	if (modify->operation == CMD_INSERT && rel->rd_rel->relispartition)
	{
		bool		is_routed = relinfo->ri_RootResultRelInfo != NULL;
		bool		has_before_trigger = relinfo->ri_TrigDesc != NULL && relinfo->ri_TrigDesc->trig_insert_before_row;

		/* A routed row belongs to this partition, unless a trigger has changed it since. */
		if (!is_routed || has_before_trigger)
			ExecPartitionCheck(relinfo, slot, estate, true);
	}
	/* The executor checks views only after the row has been sent, which is too late. */
	if (relinfo->ri_WithCheckOptions != NIL)
		ExecWithCheckOptions(WCO_VIEW_CHECK, relinfo, slot, estate);
}

void
htable_modify_check_null(const HtableModify *modify, const HtableColumn *column)
{
	/* Raise the same error as PostgreSQL does for a local table. */
	if (column->not_null)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("null value in column \"%s\" of relation \"%s\" violates not-null constraint",
						column->name, modify->mapping->relname),
				 errtablecol(modify->relinfo->ri_RelationDesc, column->attnum)));
}

void
htable_insert_check_timestamp(const HtableModify *modify, const HtableRow *row)
{
	if (row->timestamp != RC_TIMESTAMP_LATEST)
		return;
	htable_sender_halt(modify->apply->sender);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("no later timestamp is left for a row of foreign table \"%s\"", modify->mapping->relname),
			 errdetail("Key %s has a cell or delete marker with the greatest possible timestamp.",
					   htable_key_show(modify->mapping, row->key))));
}

int
htable_modify_batch_size(const HtableModify *modify)
{
	if (modify->mapping->options->batch_size > 0)
		return modify->mapping->options->batch_size;
	if (modify->apply == NULL)
		return HTABLE_LEAST_BATCH;
	return htable_session_batch_rows(modify->apply->connection);
}

bool
htable_has_no_checks_or_generated(Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped && att->attgenerated != '\0' && !(compat_attribute_is_virtual(att) && !att->attnotnull))
			return false;
	}
	return desc->constr == NULL || desc->constr->num_check == 0;
}

/* Does RETURNING show the column, or the row as a whole? */
bool
htable_returns_column(List *returning, AttrNumber attnum)
{
	List	   *vars = pull_var_clause((Node *) returning,
									   PVC_RECURSE_AGGREGATES | PVC_RECURSE_WINDOWFUNCS |
									   PVC_RECURSE_PLACEHOLDERS);

	foreach_node(Var, var, vars)
	{
		if (var->varattno == attnum || var->varattno == 0)
			return true;
	}
	return false;
}

void
htable_return_timestamp(const HtableMapping *mapping, TupleTableSlot *slot, int64 timestamp)
{
	const HtableColumn *column = mapping->timestamp;

	ExecMaterializeSlot(slot);
	slot->tts_values[column->attnum - 1] = htable_instant_show(column->typid, timestamp);
	slot->tts_isnull[column->attnum - 1] = false;
}
