/*
 * writer_privileges.c
 *		Checks privileges for rows that several HBase users change in one transaction, as through a view or a SECURITY
 *		DEFINER function.
 *
 * COMMIT writes a row once, as its last writer.  So that no user writes with another's privileges, each earlier
 * writer is checked for the permission to write the columns that it has changed.
 */
#include "pending_parts.h"

static rc_column *
alloc_column_array_for_change(const rc_netrow *net)
{
	return palloc0(sizeof(rc_column) * (net->emptied.n + net->ncells + net->nversions + 1));
}

/* Fills `columns` with those that `net` changes relative to `before`, which may be NULL.  Returns their number. */
static int
changed_columns(const rc_netrow *net, const rc_netrow *before, rc_column *columns)
{
	size_t		nbefore = before != NULL ? before->ncells : 0;
	int			n = 0;

	/* A column without a family name stands for the whole table. */
	if (net->emptied.all)
		columns[n++] = (rc_column) {.any_qualifier = true};
	for (size_t i = 0; i < net->emptied.n; i++)
		columns[n++] = (rc_column) {.family = net->emptied.names[i],.any_qualifier = true};
	for (size_t i = 0, j = 0; i < net->ncells; i++)
	{
		const rc_net_cell *cell = &net->cells[i];

		while (j < nbefore &&
			   htable_name_compare(before->cells[j].family, before->cells[j].qualifier, cell->family,
								   cell->qualifier) < 0)
			j++;
		if (j < nbefore && rc_bytes_equal(before->cells[j].family, cell->family) &&
			rc_bytes_equal(before->cells[j].qualifier, cell->qualifier) &&
			rc_bytes_equal(before->cells[j].value, cell->value))
			continue;
		columns[n++] = (rc_column) {.family = cell->family,.qualifier = cell->qualifier};
	}
	for (size_t i = 0; i < net->nversions; i++)
		columns[n++] = (rc_column) {.family = net->versions[i].family,.qualifier = net->versions[i].qualifier};
	return n;
}

static rc_netrow
unpack_version(const HtableVersion *version)
{
	rc_netrow	net;

	htable_arena_raise_if_failed(rc_netrow_unpack(&htable_arena,
												  (rc_bytes) {(const uint8_t *) (version + 1), version->len}, &net));
	return net;
}

/*
 * Finds the columns that the row's last writing role has changed, among the versions in memory; returns their
 * number.
 */
static int
columns_changed_by_last_role(const HtableVersion *last, rc_column **columns)
{
	const HtableVersion *before = last;
	rc_netrow	net = unpack_version(last);
	rc_netrow	other;

	while (before != NULL && before->writer_entry->writer.userid == last->writer_entry->writer.userid)
		before = before->older;
	if (before != NULL)
		other = unpack_version(before);
	*columns = alloc_column_array_for_change(&net);
	return changed_columns(&net, before != NULL ? &other : NULL, *columns);
}

/* Raises 42501 unless `role` has the same HBase user as `userid`, or one that may write these columns. */
static void
check_role_may_write_columns(const HtablePending *pending, Oid role, Oid userid, const rc_column *columns, int n)
{
	HtableConnection *mine = htable_session_acquire(pending->serverid, userid);
	HtableConnection *other;

	htable_session_own(mine);
	other = htable_session_acquire(pending->serverid, role);
	htable_session_own(other);
	if (strcmp(htable_session_user(mine), htable_session_user(other)) != 0)
		htable_check_write_permissions(other, pending->table_name, columns, n);
	htable_session_release_owned(other);
	htable_session_release_owned(mine);
}

void
htable_check_earlier_writer_acl(HtablePending *pending, rc_bytes key, Oid userid)
{
	const HtablePendingRow *row = htable_pending_find_row_in_memory(pending, key);
	rc_column  *columns = NULL;
	Oid			role = userid;
	int			n = 0;
	HtableVisibleChange seen;

	if (row != NULL && row->newest != NULL)
	{
		role = row->newest->writer_entry->writer.userid;
		if (role != userid)
			n = columns_changed_by_last_role(row->newest, &columns);
	}
	else if (pending->runs != NIL &&
			 htable_pending_read_in_key_order(pending, key, true, HTABLE_NEWEST, 1, &seen) == 1 &&
			 rc_bytes_equal(seen.key, key))
	{
		role = seen.writer->userid;
		columns = alloc_column_array_for_change(&seen.net);
		n = changed_columns(&seen.net, NULL, columns);
	}
	if (role != userid && n > 0)
		check_role_may_write_columns(pending, role, userid, columns, n);
}
