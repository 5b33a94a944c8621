/*
 * master.c
 *		Questions to the active master of HBase.
 *
 * Each opens an rc_admin, asks until there is an answer, letting interrupts in
 * meanwhile, and closes it on every way out.
 */
#include "session.h"

#include "miscadmin.h"

static rc_status
describe(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	return rc_admin_describe_table(admin, name, answer, err);
}

static rc_status
describe_families(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	return rc_admin_describe_families(admin, name, answer, err);
}

static rc_status
list(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	return rc_admin_list_tables(admin, name, answer, err);
}

static rc_status
servers(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	return rc_admin_list_servers(admin, answer, err);
}

/* What htable_master_may asks, and gets. */
typedef struct RightsQuestion
{
	bool		write;
	const rc_column *columns;
	int			ncolumns;
	bool	   *may;
} RightsQuestion;

static rc_status
may(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	const RightsQuestion *q = answer;

	return rc_admin_may(admin, name, q->write, q->columns, q->ncolumns, q->may, err);
}

static rc_status
hides_cells(rc_admin *admin, rc_bytes name, void *answer, rc_error *err)
{
	return rc_admin_hides_cells(admin, answer, err);
}

rc_status
htable_master_ask(HtableConnection *connection, HtableQuestion q, const char *name, int timeout, void *answer,
				  rc_error *err)
{
	rc_host		results = htable_memory_host(CurrentMemoryContext);
	rc_admin   *admin;
	rc_status	status;

	htable_session_set_deadline(connection);
	status = rc_admin_open(htable_session_client(connection), timeout, &admin, err);
	if (status != RC_OK)
		return status;
	rc_admin_set_result_host(admin, &results);
	PG_TRY();
	{
		rc_bytes	bytes = {(const uint8_t *) name, name ? strlen(name) : 0};
		int64		patience = 0;

		while ((status = q(admin, bytes, answer, err)) == RC_INTERRUPTED)
			htable_host_check_interrupts(&patience);
	}
	PG_FINALLY();
	{
		rc_admin_close(admin);
	}
	PG_END_TRY();
	return status;
}

static rc_table_desc *
ask_descriptor(HtableConnection *connection, HtableQuestion q, const char *table_name, int timeout, rc_error *err)
{
	rc_table_desc *desc = NULL;

	return htable_master_ask(connection, q, table_name, timeout, &desc, err) == RC_OK ? desc : NULL;
}

rc_table_desc *
htable_master_try_describe(HtableConnection *connection, const char *table_name, int timeout,
						   rc_error *err)
{
	return ask_descriptor(connection, describe, table_name, timeout, err);
}

rc_table_desc *
htable_master_try_families(HtableConnection *connection, const char *table_name, int timeout,
						   rc_error *err)
{
	return ask_descriptor(connection, describe_families, table_name, timeout, err);
}

rc_table_desc *
htable_master_describe_if_allowed(HtableConnection *connection, const char *table_name)
{
	rc_error	err;
	rc_table_desc *desc = htable_master_try_describe(connection, table_name, 0, &err);

	if (desc == NULL && err.status != RC_ACCESS_DENIED)
		htable_raise(connection, table_name, &err);
	return desc;
}

rc_table_list *
htable_master_tables(HtableConnection *connection, const char *name_space, bool missing_ok)
{
	rc_table_list *tables = NULL;
	rc_error	err;

	if (htable_master_ask(connection, list, name_space, 0, &tables, &err) != RC_OK &&
		!(missing_ok && err.status == RC_NAMESPACE_MISSING))
		htable_raise(connection, name_space, &err);
	return tables;
}

static rc_status
list_snapshots(rc_admin *admin, rc_bytes unused, void *list, rc_error *err)
{
	return rc_admin_list_snapshots(admin, list, err);
}

List *
htable_master_snapshots(HtableConnection *connection)
{
	List	   *snapshots = NIL;
	rc_table_list *list;
	rc_error	err;

	if (htable_master_ask(connection, list_snapshots, NULL, 0, &list, &err) != RC_OK)
		htable_raise(connection, NULL, &err);
	for (const rc_bytes *pair = list->names; pair < list->names + list->n; pair += 2)
	{
		HtableSnapshot *snapshot = palloc_object(HtableSnapshot);

		*snapshot = (HtableSnapshot) {
			pnstrdup((const char *) pair[0].data, pair[0].len), pnstrdup((const char *) pair[1].data, pair[1].len),
			(int64) list->created[pair - list->names]
		};
		snapshots = lappend(snapshots, snapshot);
	}
	return snapshots;
}

bool
htable_master_hides_cells(HtableConnection *connection, int timeout, bool *hides, rc_error *err)
{
	return htable_master_ask(connection, hides_cells, NULL, timeout, hides, err) == RC_OK;
}

bool
htable_master_may(HtableConnection *connection, const char *table_name, bool write,
				  const rc_column *columns, int ncolumns, int timeout, bool *allowed, rc_error *err)
{
	RightsQuestion q = {write, columns, ncolumns, allowed};

	return htable_master_ask(connection, may, table_name, timeout, &q, err) == RC_OK;
}

rc_server_list *
htable_master_servers(HtableConnection *connection)
{
	rc_server_list *list = NULL;
	rc_error	err;

	if (htable_master_ask(connection, servers, NULL, 0, &list, &err) != RC_OK)
		htable_raise(connection, "", &err);
	return list;
}

/* ---- changes ---- */

/* What a change that did not end well leaves behind. */
static void
warn_of_remains(const HtableTableChange *change, rc_stage stage, const char *table_name)
{
	if (change->remains[stage] != NULL)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("HBase %s was left in an intermediate state",
						htable_host_subject(htable_host_text(table_name))),
				 errdetail_internal("%s", change->remains[stage])));
}

void
htable_master_change(HtableConnection *connection, const char *table_name,
					 const HtableTableChange *change, void *what, volatile bool *has_begun)
{
	volatile rc_stage stage = RC_STAGE_UNTOUCHED;
	rc_admin   *admin;
	rc_error	err;
	rc_status	status;

	htable_refuse_if_read_only("a change to HBase");
	htable_session_set_deadline(connection);
	status = rc_admin_open(htable_session_client(connection), 0, &admin, &err);
	if (status != RC_OK)
		htable_raise(connection, table_name, &err);
	PG_TRY();
	{
		rc_bytes	bytes = htable_text_bytes(table_name);
		rc_stage	now = RC_STAGE_UNTOUCHED;

		do
		{
			CHECK_FOR_INTERRUPTS();
			status = change->run(admin, bytes, what, &now, &err);
			stage = now;
			if (now != RC_STAGE_UNTOUCHED)
				htable_session_has_written();
		} while (status == RC_INTERRUPTED);
		if (status != RC_OK)
			htable_raise(connection, table_name, &err);
	}
	PG_CATCH();
	{
		rc_admin_close(admin);
		if (has_begun != NULL)
			*has_begun = stage != RC_STAGE_UNTOUCHED;
		warn_of_remains(change, stage, table_name);
		PG_RE_THROW();
	}
	PG_END_TRY();
	rc_admin_close(admin);
}

static rc_status
truncate_table(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	return rc_admin_truncate_table(admin, table, true, stage, err);
}

const HtableTableChange htable_truncation = {
	.run = truncate_table,
	.gap = "a TRUNCATE has failed or was rolled back",
	.removes_rows = true,
	.remains = {
		[RC_STAGE_DISABLING] = "It has its rows, but may be disabled.",
		[RC_STAGE_ASKED] = "It may be empty, and may be disabled until HBase is done.",
		[RC_STAGE_DONE] = "It is empty.",
	},
};
