/*
 * rights.c
 *		May the user read all that a foreign table shows?
 *
 * HBase's ACLs refuse a scan only if the user may read nothing of it.  Else they
 * leave cells out, and rows that have no others, without a word.  So the master is
 * asked before a table is read: once for each connection and table, and again after
 * some minutes, since nothing tells of a right that was taken away.  Option
 * partial_reads says what a read gets that would be short.
 *
 * Who may read some columns of a family sees no row that has only others.  That does
 * no harm where each row has a cell that he may read, the row_marker.
 *
 * Only with Kerberos: without it nobody can be sure who he is to HBase.  Many clusters
 * with Kerberos check no permissions; their master says so, once for each connection.
 */
#include "session.h"

#include "access/xact.h"

/* ms after which the master is asked again, though all could be read. */
#define LASTING		(5 * 60 * 1000)

/* ... and after which one that did not answer is, by who can do without. */
#define PATIENCE	30000

/* What a connection remembers of a foreign table, or of the cluster. */
struct HtableRights
{
	struct HtableRights *next;
	Oid			relid;			/* InvalidOid: of the cluster */
	bool		exist;			/* of the cluster: it may hide cells */
	char	   *hidden;			/* words for what may not be read; NULL: nothing */
	bool		unknown;		/* the master did not answer */
	int64		asked;			/* ms of the connection's clock */
	TimestampTz statement;		/* the one that asked */
};

/* What is asked of a table: its families, or columns of one of them. */
typedef struct Question
{
	HtableConnection *connection;
	const HtableMapping *mapping;
	rc_column  *columns;
	bool	   *may;
	int			n;
	bool		unknown;		/* there was no answer: *may is what is hoped for */
} Question;

static void
question_begin(Question *q, HtableConnection *connection, const HtableMapping *mapping)
{
	int			most = Max(mapping->natts, mapping->nfamilies) + 2;

	q->connection = connection;
	q->mapping = mapping;
	q->columns = palloc0(sizeof(rc_column) * most);
	q->may = palloc0(sizeof(bool) * most);
	q->n = 0;
	q->unknown = false;
}

/* Who would read what is left gets a warning where the master does not answer, else it is an error. */
static void
question_ask(Question *q)
{
	rc_error	err;

	if (htable_master_may(q->connection, q->mapping->table_name, false, q->columns, q->n, q->may, &err))
		return;
	if (q->mapping->options->partial_reads == HTABLE_PARTIAL_READS_ERROR)
		htable_raise(q->connection, q->mapping->table_name, &err);
	ereport(WARNING,
			(errcode(ERRCODE_WARNING),
			 errmsg("it is not known whether HBase shows the user all of table \"%s\"", q->mapping->table_name),
			 errdetail_internal("%s", htable_host_text(err.message))));
	memset(q->may, true, sizeof(bool) * q->n);
	q->unknown = true;
}

/* May all columns of the family be read that the table declares, and one that every row has? */
static bool
columns_suffice(HtableConnection *connection, const HtableMapping *mapping, rc_bytes family, bool *unknown)
{
	Question	q;

	if (!mapping->has_marker || mapping->options->shape != HTABLE_SHAPE_ROW)
		return false;
	question_begin(&q, connection, mapping);
	q.columns[q.n++] = (rc_column) {.family = mapping->marker_family,.qualifier = mapping->marker_qualifier};
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !rc_bytes_equal(column->family, family))
			continue;
		if (column->kind == HTABLE_COLUMN_MAP)
			return false;
		if (column->kind == HTABLE_COLUMN_CELL)
			q.columns[q.n++] = (rc_column) {.family = family,.qualifier = column->qualifier};
	}
	question_ask(&q);
	*unknown |= q.unknown;
	for (int i = 0; i < q.n; i++)
	{
		if (!q.may[i])
			return false;
	}
	return true;
}

/* Finds out what of the table may not be read. */
static void
learn(struct HtableRights *rights, HtableConnection *connection, const HtableMapping *mapping)
{
	StringInfoData words;
	Question	q;

	question_begin(&q, connection, mapping);
	for (int i = 0; i < mapping->nfamilies; i++)
		q.columns[q.n++] = (rc_column) {.family = mapping->families[i],.any_qualifier = true};
	/* a table that declares no family shows all of them */
	if (q.n == 0)
		q.columns[q.n++] = (rc_column) {.any_qualifier = true};
	question_ask(&q);
	initStringInfo(&words);
	for (int i = 0; i < q.n; i++)
	{
		rc_bytes	family = q.columns[i].family;

		if (q.may[i] || (family.len > 0 && columns_suffice(connection, mapping, family, &q.unknown)))
			continue;
		if (words.len > 0)
			appendStringInfoString(&words, ", ");
		if (family.len == 0)
			appendStringInfoString(&words, "all column families");
		else
			appendStringInfo(&words, "column family \"%s\"", htable_show_bytes((const char *) family.data, family.len));
	}
	if (rights->hidden != NULL)
		pfree(rights->hidden);
	rights->hidden = words.len > 0 ? MemoryContextStrdup(htable_session_context(connection), words.data) : NULL;
	rights->unknown = q.unknown;
	rights->asked = htable_session_now(connection);
	rights->statement = GetCurrentStatementStartTimestamp();
}

static struct HtableRights *
get_rights(HtableConnection *connection, Oid relid)
{
	struct HtableRights **all = htable_session_rights(connection);
	struct HtableRights *rights = *all;

	while (rights != NULL && rights->relid != relid)
		rights = rights->next;
	if (rights != NULL)
		return rights;
	rights = MemoryContextAllocZero(htable_session_context(connection), sizeof(struct HtableRights));
	rights->relid = relid;
	rights->next = *all;
	*all = rights;
	return rights;
}

void
htable_rights_forget(struct HtableRights *rights, Oid relid)
{
	for (; rights != NULL; rights = rights->next)
		if (!OidIsValid(relid) || rights->relid == relid)
			rights->statement = 0;
}

/* Rights that were missing may have been granted since: the next statement asks. */
static bool
is_known(const struct HtableRights *rights, HtableConnection *connection)
{
	if (rights->statement == 0 || htable_session_now(connection) - rights->asked > LASTING)
		return false;
	return rights->statement == GetCurrentStatementStartTimestamp() || (rights->hidden == NULL && !rights->unknown);
}

bool
htable_rights_exist(HtableConnection *connection, int timeout)
{
	struct HtableRights *cluster = get_rights(connection, InvalidOid);
	int64		age = htable_session_now(connection) - cluster->asked;
	rc_error	ignored;

	if (cluster->statement != 0 &&
		(cluster->unknown ? cluster->statement == GetCurrentStatementStartTimestamp() || (timeout > 0 && age <= PATIENCE) :
		 age <= LASTING))
		return cluster->exist;
	cluster->exist = true;
	cluster->unknown = !htable_master_hides_cells(connection, timeout, &cluster->exist, &ignored);
	cluster->asked = htable_session_now(connection);
	cluster->statement = GetCurrentStatementStartTimestamp();
	return cluster->exist;
}

void
htable_rights_check(HtableConnection *connection, const HtableMapping *mapping, bool decides)
{
	bool		refuse = decides || mapping->options->partial_reads == HTABLE_PARTIAL_READS_ERROR;
	struct HtableRights *rights;
	bool		known;

	/* A storage hides nothing of a file that it lets the user read. */
	if (htable_session_options(connection)->auth != HTABLE_AUTH_KERBEROS || htable_session_options(connection)->storage != NULL ||
		(mapping->options->partial_reads == HTABLE_PARTIAL_READS_ALLOW && !decides) || !htable_rights_exist(connection, 0))
		return;
	rights = get_rights(connection, mapping->relid);
	known = is_known(rights, connection);
	if (!known)
		learn(rights, connection, mapping);
	/* a join may begin to read the table once for each row: one WARNING will do */
	if (rights->hidden == NULL || (known && !refuse))
		return;
	ereport(refuse ? ERROR : WARNING,
			(errcode(refuse ? ERRCODE_INSUFFICIENT_PRIVILEGE : ERRCODE_WARNING),
			 errmsg("HBase does not show the user all of table \"%s\"", mapping->table_name),
			 errdetail("There is no permission to read %s.", rights->hidden),
			 decides ? errhint("Grant the read permission in HBase. Without it, cells that the user cannot see would be overwritten.") :
			 errhint("Grant the permission in HBase. Set the option \"partial_reads\" to \"allow\" to read only the visible cells, or if Apache Ranger manages the permissions, which HBase does not report.")));
}

void
htable_rights_check_write(HtableConnection *connection, const char *table_name, const rc_column *columns, int ncolumns)
{
	bool	   *allowed = palloc0(sizeof(bool) * Max(ncolumns, 1));
	rc_error	err;

	if (!htable_rights_exist(connection, 0))
		return;
	if (!htable_master_may(connection, table_name, true, columns, ncolumns, allowed, &err))
		htable_raise(connection, table_name, &err);
	for (int i = 0; i < ncolumns; i++)
	{
		if (!allowed[i])
			ereport(ERROR,
					(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					 errmsg("HBase does not let the user write column family \"%s\" of table \"%s\"",
							htable_show_bytes((const char *) columns[i].family.data, columns[i].family.len), table_name),
					 errdetail("Another HBase user has changed the same row in this transaction, and would write it.")));
	}
}
