/*
 * multirow.c
 *		Rows of one region that are changed together, by HBase's own endpoint.
 *
 * The region is looked up anew after each failure, and with it which rows it has: it
 * may have been split.  Failures that leave no doubt are tried again here.  Whether a
 * call without an answer was applied is the caller's to find out.
 *
 * Endpoints of old servers ignore conditions, and write regardless.  So each connection
 * first asks for the result of a condition that never holds, with nothing to be written.
 * Upstream: MultiRowMutationEndpoint, RSRpcServices.execService.
 */
#include "regionclient/cluster/client.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/base/status.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"
#include "regionclient/wire/tablename.h"

#define SERVICE			"ClientService"

/* The largest cell that servers take (hbase.server.keyvalue.maxsize). */
#define MAX_CELL_SIZE	((size_t) 10 * 1024 * 1024)

struct rc_multirow
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_buf		table;
	rc_durability durability;
	const rc_write_gate *gate;
	bool		interrupted;	/* the last call was */
	rc_retry	retry;
	rc_locate	locate;
	rc_region  *region;			/* NULL: to be looked up */
	rc_call    *call;
	size_t		n;				/* actions of the call */
	size_t		least;			/* ... if there are so many */
	bool		asks;			/* The caller only wants to know whether the endpoint is there. */
	bool		probes;			/* The call is that question, which may also precede a write. */
	uintptr_t	checked_from;	/* The actions between these addresses have been checked. */
	uintptr_t	checked_to;
	rc_buf		message;
};

/* ----- opening and closing ----- */

static void
multirow_free(rc_child *child)
{
	rc_multirow *m = (rc_multirow *) child;

	rc_call_abandon(m->call, NULL);
	rc_locate_reset(&m->locate);
	rc_region_unref(m->region);
	rc_buf_free(&m->table);
	rc_buf_free(&m->message);
	rc_client_disown(&m->child);
	rc_client_free(m->client, m);
}

rc_status
rc_multirow_open(rc_client *client, rc_bytes table, rc_durability durability, rc_multirow **multirow, rc_error *err)
{
	rc_multirow *m = rc_client_alloc(client, sizeof(rc_multirow));

	*multirow = NULL;
	if (m == NULL)
		return rc_no_memory(err);
	m->client = client;
	m->durability = durability;
	rc_buf_init(&m->table, &client->host);
	rc_buf_init(&m->message, &client->host);
	rc_locate_init(&m->locate, client);
	m->child.close = multirow_free;
	rc_client_adopt(client, &m->child);
	table = rc_table_name_bare(table);
	rc_buf_put(&m->table, table.data, table.len);
	if (m->table.failed)
	{
		multirow_free(&m->child);
		return rc_no_memory(err);
	}
	*multirow = m;
	return RC_OK;
}

void
rc_multirow_close(rc_multirow *multirow)
{
	if (multirow != NULL)
		multirow_free(&multirow->child);
}

/* ----- one call ----- */

/* How many of the actions the region takes at a time: at least the first. */
static size_t
count_taken(const rc_region *region, const rc_action *actions, size_t n)
{
	size_t		total = 0;
	size_t		taken = 0;

	for (; taken < n && taken < RC_MULTIROW_ROWS && rc_region_holds(region, actions[taken].row); taken++)
	{
		size_t		bytes;

		rc_action_cells(&actions[taken], &bytes);
		total += bytes + actions[taken].condition.filter.len + actions[taken].condition.value.len;
		if (taken > 0 && total > RC_MULTIROW_BYTES)
			break;
	}
	return taken > 0 ? taken : 1;
}

static bool
changes_any(const rc_action *actions, size_t n)
{
	size_t		i = 0;

	while (i < n && actions[i].nmutations == 0)
		i++;
	return i < n;
}

static bool
needs_call(const rc_multirow *m, const rc_action *actions)
{
	return m->asks || (m->n >= m->least && changes_any(actions, m->n));
}

/* Appends the question whether the endpoint tests conditions.  No cell is of a family without a name. */
static void
put_question(rc_multirow *m, rc_bytes row)
{
	rc_filter  *filter = rc_filter_family(&m->client->host, RC_EQUAL, rc_bytes_of(NULL, 0));
	rc_action	question = {.row = row,.condition = {.kind = RC_CONDITION_FILTER}};

	if (filter != NULL && rc_filter_encode(filter, &question.condition.filter) == RC_OK)
		rc_mutate_rows_put(&m->message, m->region->name, &question, 1, m->durability, NULL);
	else
		m->message.failed = true;
	rc_filter_free(filter);
	rc_client_free(m->client, (void *) question.condition.filter.data);
}

/* Anything but a refusal of that condition means that conditions are not tested. */
static void
record_answer(rc_link *link, rc_call *call)
{
	bool		tested;
	bool		held;

	if (call->status == RC_OK)
		rc_capabilities_set(rc_link_capabilities(link), RC_CAN_ENDPOINT_CONDITIONS,
							rc_mutate_rows_answer(call->response.message, &tested, &held) && tested && !held);
}

static rc_status
send_call(rc_multirow *m, const rc_action *actions, rc_error *err)
{
	const rc_server_name *server = &m->region->server->name;
	rc_request	request = {.method = "ExecService",.once = true,.kind = RC_WAIT_WRITE,.region = m->region->name};
	rc_link    *link;
	rc_status	status = rc_link_get(m->client, server->host, server->port, SERVICE, &link, err);

	if (status != RC_OK)
		return status;
	if (!m->asks && rc_capabilities_lack(rc_link_capabilities(link), RC_CAN_ENDPOINT_CONDITIONS))
		return rc_capability_error(RC_CAN_ENDPOINT_CONDITIONS, server, err);
	m->probes = m->asks || !rc_capabilities_know(rc_link_capabilities(link), RC_CAN_ENDPOINT_CONDITIONS);
	rc_buf_reset(&m->message);
	if (m->probes)
		put_question(m, actions[0].row);
	else
		rc_mutate_rows_put(&m->message, m->region->name, actions, m->n, m->durability, m->gate);
	if (m->message.failed)
		return rc_no_memory(err);
	request.packed = rc_bytes_of(m->message.data, m->message.len);
	status = rc_link_send_retried(link, &request, &m->retry, &m->call, err);
	if (status == RC_OK && m->probes)
		m->call->on_done = record_answer;
	return status;
}

/* The call is over; after a failure the region is looked up anew. */
static void
end_call(rc_multirow *m, const rc_error *why)
{
	rc_call_free(m->call);
	m->call = NULL;
	if (why == NULL)
		return;
	rc_locate_learn(m->region, why, &m->retry);
	rc_region_unref(m->region);
	m->region = NULL;
}

/* RC_OK: a call is on its way, or none is needed. */
static rc_status
begin_call(rc_multirow *m, const rc_action *actions, size_t n, rc_error *err)
{
	rc_bytes	table = rc_bytes_of(m->table.data, m->table.len);
	rc_status	status = RC_OK;
	rc_error	why;

	do
	{
		if (m->region == NULL)
			status = rc_locate_step(&m->locate, table, actions[0].row, RC_LOCATE_AT, &m->retry, &m->region, err);
		if (status == RC_OK)
			status = rc_retry_ready(&m->retry, err);
		if (status != RC_OK)
			return status;
		m->n = count_taken(m->region, actions, n);
		if (rc_gate_holds(m->gate))
			return RC_AGAIN;
		if (!needs_call(m, actions) || send_call(m, actions, &why) == RC_OK)
			return RC_OK;
		end_call(m, &why);
		status = rc_retry_failed(&m->retry, &why, err);
	} while (status == RC_AGAIN);
	return status;
}

/*
 * RC_OK: there is an answer, or no call was needed; RC_AGAIN: one is waited for.
 * *lost: it failed when it had been sent, and nobody knows what became of it.
 */
static rc_status
step(rc_multirow *m, const rc_action *actions, size_t n, bool *lost, rc_error *err)
{
	rc_status	status;

	do
	{
		rc_error	why;

		status = m->call == NULL ? begin_call(m, actions, n, err) : RC_OK;
		if (status != RC_OK || m->call == NULL)
			return status;
		if (!m->call->done)
		{
			rc_client_want(m->client, rc_retry_deadline(&m->retry), rc_call_wait_kind(m->call));
			return RC_AGAIN;
		}
		if (m->call->status == RC_OK && m->probes && !m->asks)
		{
			end_call(m, NULL);
			status = RC_AGAIN;
			continue;
		}
		if (m->call->status == RC_OK)
			return RC_OK;
		why = m->call->error;
		*lost = !m->probes && !m->call->undelivered && !rc_status_lookup(why.status)->untouched;
		end_call(m, &why);
		if (*lost)
			*err = why;
		status = *lost ? why.status : rc_retry_failed(&m->retry, &why, err);
	} while (status == RC_AGAIN);
	return status;
}

static rc_status
take_answer(rc_multirow *m, bool *held, rc_error *err)
{
	const rc_server_name server = m->region->server->name;
	bool		tested;
	bool		good = rc_mutate_rows_answer(m->call->response.message, &tested, held);

	end_call(m, NULL);
	if (good && tested)
		return RC_OK;
	if (good && m->asks)
		return rc_capability_error(RC_CAN_ENDPOINT_CONDITIONS, &server, err);
	if (good)
		rc_error_set(err, RC_CONDITION_IGNORED, "answer about rows that are written together does not say whether their conditions held");
	else
		rc_error_set(err, RC_PROTOCOL, "malformed answer about rows that are written together");
	rc_link_blame(m->client, server.host, server.port, err);
	return err->status;
}

/* One call with its retries. */
static rc_status
run(rc_multirow *m, const rc_action *actions, size_t n, bool *lost, bool *held, rc_error *err)
{
	rc_status	status;

	*lost = false;
	*held = true;
	if (!m->interrupted)
		rc_retry_init(&m->retry, m->client);
	while ((status = step(m, actions, n, lost, err)) == RC_AGAIN)
	{
		status = rc_client_wait(m->client, err);
		if (status != RC_OK)
			break;
	}
	m->interrupted = status == RC_INTERRUPTED;
	if (m->interrupted)
		return status;
	if (status == RC_OK && m->call != NULL)
	{
		status = take_answer(m, held, err);
		*lost = status != RC_OK;
	}
	rc_region_unref(m->region);
	m->region = NULL;
	return status;
}

/* ----- what is asked, what is written ----- */

void
rc_multirow_set_gate(rc_multirow *multirow, const rc_write_gate *gate)
{
	multirow->gate = gate;
}

rc_status
rc_multirow_ask(rc_multirow *multirow, rc_bytes key, bool *there, rc_error *err)
{
	rc_action	question = {.row = key};
	bool		lost;
	bool		held;
	rc_status	status;

	multirow->asks = true;
	status = run(multirow, &question, 1, &lost, &held, err);
	/* The table has the endpoint, and the servers of its other regions may be newer. */
	*there = status == RC_TOO_OLD || (status == RC_OK && !held);
	return status == RC_NO_SUCH_SERVICE || status == RC_TOO_OLD ? RC_OK : status;
}

/* The rest of the actions that were checked before is not checked again. */
static rc_status
check_actions(rc_multirow *m, const rc_action *actions, size_t n, rc_error *err)
{
	if ((uintptr_t) actions > m->checked_from && (uintptr_t) (actions + n) == m->checked_to)
		return RC_OK;
	m->checked_to = 0;
	for (size_t i = 0; i < n; i++)
	{
		rc_status	status = actions[i].nmutations > 0 ? rc_action_check(&actions[i], MAX_CELL_SIZE, err) : RC_OK;

		if (status != RC_OK)
			return status;
	}
	m->checked_from = (uintptr_t) actions;
	m->checked_to = (uintptr_t) (actions + n);
	return RC_OK;
}

rc_status
rc_multirow_write(rc_multirow *multirow, const rc_action *actions, size_t n, size_t least, size_t *taken,
				  rc_outcome *outcome, rc_error *err)
{
	bool		lost;
	bool		held;
	rc_status	status;

	if (!multirow->interrupted)
	{
		multirow->n = 1;
		status = check_actions(multirow, actions, n, err);
		if (status != RC_OK)
			return status;
	}
	multirow->asks = false;
	multirow->least = least;
	status = run(multirow, actions, n, &lost, &held, err);
	*taken = status != RC_INTERRUPTED || (multirow->call != NULL && !multirow->probes) ? multirow->n : 0;
	if (status == RC_INTERRUPTED)
		return status;
	if (status != RC_OK)
		*outcome = lost ? RC_UNKNOWN : RC_FAILED;
	else if (multirow->n < least && changes_any(actions, multirow->n))
		*outcome = RC_NOT_SENT;
	else
		*outcome = held ? RC_APPLIED : RC_REFUSED;
	return RC_OK;
}
