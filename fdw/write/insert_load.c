/*
 * insert_load.c
 *		Gives the rows of INSERT and COPY to a bulk load.
 *
 * A row without a timestamp removes its NULL columns by delete markers of the load's time.  Such markers would hide
 * cells that are written later with an earlier time.  So a row that has its own timestamp and a NULL is looked up, as
 * for any upsert, and gets markers only for the cells that are there.
 */
#include "insert_common.h"

#include "utils/rls.h"

static void
refuse(const HtableModify *modify, const char *reason)
{
	htable_bulk_refuse(modify->mapping->table_name, reason, NULL);
}

static void
refuse_column(const HtableModify *modify, const HtableColumn *column)
{
	refuse(modify, psprintf(column->kind == HTABLE_COLUMN_MAP ? "Column \"%s\" is a map, which replaces cells that are not known beforehand." :
							"Column \"%s\" gives cells a TTL of their own.", column->name));
}

/*
 * Any role can choose the mode by the setting, and INSERT then overwrites rows.  Unless the table's options allow that,
 * the role must be allowed to update every row of the table that the statement names.
 */
static void
check_may_overwrite(const HtableModify *modify)
{
	const ResultRelInfo *named = modify->relinfo->ri_RootResultRelInfo != NULL ? modify->relinfo->ri_RootResultRelInfo : modify->relinfo;
	Oid			relid = RelationGetRelid(named->ri_RelationDesc);
	Oid			roles[] = {GetUserId(), modify->userid};

	if (modify->mapping->options->write_mode == HTABLE_WRITE_BULK || modify->mapping->options->insert_mode == HTABLE_INSERT_MODE_UPSERT)
		return;
	for (int i = 0; i < lengthof(roles); i++)
	{
		if (pg_class_aclcheck(relid, roles[i], ACL_UPDATE) != ACLCHECK_OK || check_enable_rls(relid, roles[i], true) == RLS_ENABLED)
			ereport(ERROR,
					(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					 errmsg("permission denied to load table \"%s\" in bulk", RelationGetRelationName(named->ri_RelationDesc)),
					 errdetail("A bulk load overwrites rows, so it needs the privilege UPDATE without row security."),
					 errhint("The owner can allow it by the foreign table's option \"insert_mode\" or \"write_mode\".")));
	}
}

void
htable_load_begin(HtableModify *modify, OnConflictAction on_conflict, const Bitmapset *named)
{
	const HtableMapping *mapping = modify->mapping;
	TupleDesc	desc = RelationGetDescr(modify->relinfo->ri_RelationDesc);

	if (on_conflict != ONCONFLICT_NONE)
		refuse(modify, "ON CONFLICT and MERGE need to know which rows exist.");
	if (modify->insert->stamps)
		refuse(modify, psprintf("RETURNING cannot show column \"%s\", since COMMIT chooses the timestamp.", mapping->timestamp->name));
	if (mapping->options->shape != HTABLE_SHAPE_ROW && mapping->timestamp == NULL)
		refuse(modify, "Versions and cells need a column \":timestamp\".");
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && (column->kind == HTABLE_COLUMN_MAP || column == mapping->ttl) &&
			(bms_is_member(column->attnum, named) || TupleDescAttr(desc, i)->atthasdef))
			refuse_column(modify, column);
	}
	check_may_overwrite(modify);
	if (modify->sender != NULL)
		modify->load = htable_bulk_begin(htable_sender_connection(modify->sender), mapping, modify->userid);
}

/* A trigger, or the default of a domain or partitioned table, may have set a column that the statement does not name. */
void
htable_load_check_row(const HtableModify *modify, const HtableRow *row)
{
	const HtableMapping *mapping = modify->mapping;

	if (row->ttl > 0)
		refuse_column(modify, mapping->ttl);
	if (row->replaced != 0)
		refuse(modify, "The row has a map, which replaces cells that are not known beforehand.");
	if (row->timestamp < 0 && mapping->options->shape != HTABLE_SHAPE_ROW)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("column \"%s\" of foreign table \"%s\" must not be null in a bulk load", mapping->timestamp->name, mapping->relname),
				 errdetail("Versions and cells need a time of their own.")));
	htable_insert_check_time(modify, row);
}

static void
add_row(HtableModify *modify, const HtableRow *row, const rc_cell *deletes, int ndeletes)
{
	HtableBulkRow bulk = {
		.userid = modify->userid,
		.key = row->key,
		.timestamp = row->timestamp,
		.is_version = modify->mapping->options->shape != HTABLE_SHAPE_ROW,
		.markers = deletes,.nmarkers = ndeletes,
		.cells = row->cells,.ncells = row->ncells,
		.nulls = row->cells + row->ncells,.nnulls = row->nnulls
	};

	htable_bulk_add(modify->load, &bulk);
}

void
htable_load_insert(HtableModify *modify, int place, HtableKnown *known)
{
	add_row(modify, &modify->insert->rows.rows[place], known != NULL ? known->deletes : NULL, known != NULL ? known->ndeletes : 0);
}

bool
htable_load_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known)
{
	HtableInsert *insert = modify->insert;
	int		   *wanted = palloc(sizeof(int) * n);
	int			nwanted = 0;

	for (int i = 0; i < n; i++)
	{
		const HtableRow *row = &insert->rows.rows[order[i]];

		known[order[i]] = (HtableKnown) {0};
		if (row->timestamp >= 0 && row->nnulls > 0)
			wanted[nwanted++] = order[i];
	}
	if (nwanted > 0)
		htable_insert_probe(modify, &insert->rows, wanted, nwanted, insert->encoder, known);
	for (int i = 0; i < n; i++)
		htable_load_insert(modify, order[i], &known[order[i]]);
	return false;
}

void
htable_load_parts(HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes)
{
	for (int i = 0; i < n; i++)
		add_row(modify, &modify->insert->rows.rows[places[i]], deletes, i == 0 ? ndeletes : 0);
}
