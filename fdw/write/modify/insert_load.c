/*
 * insert_load.c
 *		Passes the rows of INSERT and COPY to a bulk load.
 *
 * COMMIT finds out which delete markers a row's NULLs need, and verifies the columns that were assumed to be NULL.  So
 * rows of shape "row" are not looked up here.
 */
#include "insert_common.h"

#include "utils/rls.h"

static void
refuse_bulk_load(const HtableModify *modify, const char *reason)
{
	htable_bulk_refuse_load(modify->mapping->table_name, reason, NULL);
}

static void
refuse_map_or_ttl_column(const HtableModify *modify, const HtableColumn *column)
{
	const char *reason;

	if (column->kind == HTABLE_COLUMN_MAP)
		reason = psprintf("Column \"%s\" is a map, which replaces cells that are not known beforehand.", column->name);
	else
		reason = psprintf("Column \"%s\" gives cells a TTL of their own.", column->name);
	refuse_bulk_load(modify, reason);
}

/* Does the relation have a trigger or rule on UPDATE, and does the role lack the privileges of its owner? */
static bool
would_bypass_update_triggers(Relation rel, Oid role)
{
	bool		guards = htable_has_user_trigger(rel, TRIGGER_TYPE_UPDATE, false);
	int			nrules = rel->rd_rules != NULL ? rel->rd_rules->numLocks : 0;

	for (int i = 0; i < nrules; i++)
		guards = guards || rel->rd_rules->rules[i]->event == CMD_UPDATE;
	return guards && !has_privs_of_role(role, rel->rd_rel->relowner);
}

/*
 * Raises 42501 unless the role may overwrite rows.  Any role can choose mode "bulk" by the setting, and INSERT then
 * overwrites rows.  Unless the table's options allow that, the role must be allowed to update every row of the table
 * that the statement names, and must bypass no trigger or rule.
 */
static void
check_role_may_overwrite_rows(const HtableModify *modify)
{
	const ResultRelInfo *named = modify->relinfo->ri_RootResultRelInfo != NULL ?
		modify->relinfo->ri_RootResultRelInfo : modify->relinfo;
	Oid			relid = RelationGetRelid(named->ri_RelationDesc);
	Oid			roles[] = {GetUserId(), modify->userid};

	if (modify->mapping->options->write_mode == HTABLE_WRITE_BULK ||
		modify->mapping->options->insert_mode == HTABLE_INSERT_MODE_UPSERT)
		return;
	for (int i = 0; i < lengthof(roles); i++)
	{
		if (pg_class_aclcheck(relid, roles[i], ACL_UPDATE) != ACLCHECK_OK ||
			check_enable_rls(relid, roles[i], true) == RLS_ENABLED ||
			would_bypass_update_triggers(named->ri_RelationDesc, roles[i]) ||
			would_bypass_update_triggers(modify->relinfo->ri_RelationDesc, roles[i]))
			ereport(ERROR,
					(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					 errmsg("permission denied to load table \"%s\" in bulk",
							RelationGetRelationName(named->ri_RelationDesc)),
					 errdetail("A bulk load overwrites rows, so it needs the privilege UPDATE without row security, "
							   "and must not bypass triggers or rules on UPDATE."),
					 errhint("The owner can allow it by the foreign table's option \"insert_mode\" "
							 "or \"write_mode\".")));
	}
}

void
htable_load_begin(HtableModify *modify, OnConflictAction on_conflict, const Bitmapset *named)
{
	const HtableMapping *mapping = modify->mapping;
	TupleDesc	desc = RelationGetDescr(modify->relinfo->ri_RelationDesc);

	if (on_conflict != ONCONFLICT_NONE)
		refuse_bulk_load(modify, "ON CONFLICT and MERGE need to know which rows exist.");
	if (modify->insert->returns_timestamp)
		refuse_bulk_load(modify, psprintf("RETURNING cannot show column \"%s\", since COMMIT chooses the timestamp.",
										  mapping->timestamp->name));
	if (mapping->options->shape != HTABLE_SHAPE_ROW && mapping->timestamp == NULL)
		refuse_bulk_load(modify, "Versions and cells need a column \":timestamp\".");
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || (column->kind != HTABLE_COLUMN_MAP && column != mapping->ttl))
			continue;
		if (bms_is_member(column->attnum, named) || TupleDescAttr(desc, i)->atthasdef)
			refuse_map_or_ttl_column(modify, column);
	}
	check_role_may_overwrite_rows(modify);
	if (modify->apply != NULL)
		modify->load = htable_bulk_find_or_begin_load(modify->apply->connection, mapping, modify->userid);
}

/*
 * A trigger, or the default of a domain or partitioned table, may have set a column that the statement does not name.
 */
void
htable_load_check_row(const HtableModify *modify, const HtableRow *row)
{
	const HtableMapping *mapping = modify->mapping;

	if (row->ttl > 0)
		refuse_map_or_ttl_column(modify, mapping->ttl);
	if (row->replaced != 0)
		refuse_bulk_load(modify, "The row has a map, which replaces cells that are not known beforehand.");
	if (row->timestamp < 0 && mapping->options->shape != HTABLE_SHAPE_ROW)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("column \"%s\" of foreign table \"%s\" must not be null in a bulk load",
						mapping->timestamp->name, mapping->relname),
				 errdetail("Versions and cells need a time of their own.")));
	htable_insert_check_timestamp(modify, row);
}

void
htable_add_row_to_bulk_load(HtableModify *modify, const HtableRow *row, const rc_cell *deletes, int ndeletes)
{
	rc_cell    *kept = NULL;
	HtableBulkRow bulk = {
		.userid = modify->userid,
		.key = row->key,
		.timestamp = row->timestamp,
		.is_version = modify->mapping->options->shape != HTABLE_SHAPE_ROW,
		.markers = deletes,.nmarkers = ndeletes,
		.cells = row->cells,.ncells = row->ncells,
		.nulls = row->cells + row->ncells,.nnulls = row->nnulls
	};

	if (row->assumed_nulls != NULL)
		bulk.kept = kept = palloc(sizeof(rc_cell) * bms_num_members(row->assumed_nulls));
	htable_route_check_first_row(modify);
	for (int attnum = -1; (attnum = bms_next_member(row->assumed_nulls, attnum)) >= 0;)
	{
		const HtableColumn *column = htable_mapping_column(modify->mapping, attnum);
		rc_bytes	value = htable_text_bytes("");

		if (column->kind != HTABLE_COLUMN_CELL)
			continue;
		if (column->codec->null_form.data != NULL && column->element == 0)
		{
			StringInfoData form;

			initStringInfo(&form);
			appendStringInfoChar(&form, '=');
			appendBinaryStringInfo(&form, (const char *) column->codec->null_form.data,
								   (int) column->codec->null_form.len);
			value = htable_bytes_view(form.data, form.len);
		}
		Assert(kept != NULL);
		kept[bulk.nkept++] = (rc_cell) {.family = column->family,.qualifier = column->qualifier,.value = value};
	}
	htable_bulk_add_row(modify->load, &bulk);
}
