/*
 * mirror_receiver.c
 *		The worker that runs htable_sink, and commits the keys that it gets.
 *
 * It asks only ZooKeeper and touches no table of users, so region servers get their answers
 * whatever holds up a mirror.  For the same reason it is the one that empties the outbox, and
 * that starts another apply worker when all are busy.  It runs as long as a peer is recorded.
 */
#include "mirror_peer.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "storage/ipc.h"

/* ms between two looks at the record and the settings, and before a sink is started again. */
#define LOOK_PAUSE		1000

/* ms between two checks of the position while nothing arrives. */
#define CHECK_PAUSE		5000

/* HBase may never ship these, as after a bulk load, so they advance the position too. */
static bool has_queued_own_writes = false;

static pid_t sink = 0;			/* 0: none runs */
static int	line = -1;
static char *started_with = NULL;

PGDLLEXPORT void htable_receiver_main(Datum arg);

/* ---- the program ---- */

static void
stop_sink(int code, Datum arg)
{
	htable_worker_listens(false);
	if (sink == 0)
		return;
	kill(sink, SIGKILL);
	waitpid(sink, NULL, 0);
	close(line);
	pfree(started_with);
	sink = 0;
	line = -1;
}

static void
stop_programs(int code, Datum arg)
{
	stop_sink(code, arg);
	htable_position_stop();
}

static const char *
or_empty(const char *text)
{
	return text != NULL ? text : "";
}

/* Starts it, unless it runs as it should. */
static void
keep_sink(void *arg)
{
	const HtablePeerRecord *record = htable_record_read();
	rc_sink_config config;
	const char *wanted;
	rc_error	err;

	if (record == NULL)
		return;
	htable_position_use(record);
	/* HBase would discard the changes that the sink acknowledges. */
	if (htable_is_read_only())
	{
		stop_sink(0, 0);
		return;
	}
	config = htable_mirror_sink(&record->options);
	config.identity = htable_sink_identity(record->id);
	wanted = psprintf("%s %s %u %s %u %s %s %d %s %s", config.identity, config.address.host, config.address.port,
					  config.listen.host, config.listen.port, or_empty(config.principal),
					  or_empty(config.keytab), (int) config.protection, or_empty(config.tls_cert), or_empty(config.tls_key));
	if (sink != 0 && strcmp(wanted, started_with) == 0)
		return;
	stop_sink(0, 0);
	if (rc_sink_start(&config, &sink, &line, &err) != RC_OK)
		ereport(ERROR, (errcode(ERRCODE_SYSTEM_ERROR), errmsg_internal("%s", err.message)));
	started_with = MemoryContextStrdup(TopMemoryContext, wanted);
}

/* ---- its messages ---- */

/* False: the sink has ended. */
static bool
receive(uint8_t *to, size_t len)
{
	return htable_worker_receive(line, to, len, DT_NOEND) == len;
}

/* This is one message of the sink. */
typedef struct Shipment
{
	rc_changes *changes;
	int			n;
} Shipment;

static Shipment
read_shipment(rc_bytes message)
{
	Shipment	shipment = {.n = 0};
	rc_changes	some;
	int			n = 0;

	for (rc_bytes rest = message; rc_changes_next(&rest, &some);)
		n++;
	shipment.changes = palloc(sizeof(rc_changes) * n);
	while (shipment.n < n && rc_changes_next(&message, &shipment.changes[shipment.n]))
		shipment.n++;
	if (message.len > 0)
		elog(ERROR, "malformed message of htable_sink");
	return shipment;
}

/*
 * HBase forgets what it gets an answer for.  A standby is not waited for, which may be away:
 * after its promotion all rows are compared.
 */
static void
store(void *arg)
{
	const Shipment *shipment = arg;

	set_config_option("synchronous_commit", "local", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_LOCAL, true, 0, false);
	htable_queue_add(shipment->changes, shipment->n);
}

/* Returns NULL if HBase may forget the shipment.  Its mirrors need not wait for ZooKeeper. */
static const char *
keep_shipment(Shipment *shipment)
{
	int64		queued_at = htable_outbox_clock();
	const char *error = htable_worker_attempt(store, shipment);

	if (error != NULL)
		return error;
	for (int i = 0; i < shipment->n; i++)
	{
		htable_schedule_poke(shipment->changes[i].table);
		htable_outbox_note_shipped(&shipment->changes[i], queued_at);
	}
	return htable_position_advance();
}

static bool
take_changes(rc_bytes message)
{
	Shipment	shipment = read_shipment(message);
	const char *error = keep_shipment(&shipment);
	uint8_t		kept = error == NULL;
	bool		answered = send(line, &kept, 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;

	htable_trouble_set(HTABLE_TROUBLE_QUEUE, kept ? NULL : psprintf("HBase must keep its changes: %s", error));
	htable_trouble_set(HTABLE_TROUBLE_CALLER, NULL);
	return answered;
}

/* False: the sink has ended.  *listens: it has said so. */
static bool
take_message(bool *listens)
{
	uint8_t		head[RC_SINK_HEAD];
	uint8_t    *body;
	uint32		len;

	if (!receive(head, sizeof(head)))
		return false;
	memcpy(&len, head + 1, sizeof(len));
	body = palloc((Size) len + 1);
	body[len] = '\0';
	if (!receive(body, len))
		return false;
	if (head[0] == RC_SINK_CHANGES)
		return take_changes((rc_bytes) {body, len});
	if (head[0] == RC_SINK_TROUBLE)
		htable_trouble_set(*listens ? HTABLE_TROUBLE_CALLER : HTABLE_TROUBLE_SINK, htable_host_text((const char *) body));
	else
	{
		*listens = true;
		htable_worker_listens(true);
		htable_trouble_set(HTABLE_TROUBLE_SINK, NULL);
	}
	return true;
}

/* ---- the position ---- */

/* Another server's position keeps growing, so it is checked only once. */
static void
keep_position(void)
{
	static TimestampTz check_at = 0;
	bool		has_checked = htable_worker_checked_at() != DT_NOEND;
	bool		advances = has_checked && has_queued_own_writes;
	const char *error = NULL;

	if (GetCurrentTimestamp() < check_at && (!advances || htable_trouble_get(HTABLE_TROUBLE_POSITION) != NULL))
		return;
	if (!has_checked || !htable_peer_is_off_limits())
		error = advances ? htable_position_advance() : htable_position_check();
	if (advances && error == NULL)
		has_queued_own_writes = false;
	htable_trouble_set(HTABLE_TROUBLE_POSITION, error);
	check_at = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), CHECK_PAUSE);
}

/* ---- the outbox ---- */

static void
pass_outbox(void *pass)
{
	htable_outbox_pass(pass);
}

/* Returns false if there is more to do at once.  After an error the next look tries again. */
static bool
empty_outbox(void)
{
	uint64		request = htable_worker_flush_wanted();
	HtableOutboxPass pass = {.takes_all = request != 0,.context = CurrentMemoryContext};
	const char *error = htable_worker_attempt(pass_outbox, &pass);
	ListCell   *lc;

	htable_trouble_set(HTABLE_TROUBLE_OUTBOX, error != NULL ? psprintf("could not queue the writes of this database: %s", error) : NULL);
	if (error != NULL)
		return true;
	has_queued_own_writes |= pass.queued != NIL;
	foreach(lc, pass.queued)
		htable_schedule_poke(htable_text_bytes(strVal(lfirst(lc))));
	if (request != 0 && pass.is_complete)
		htable_worker_answer_flush(request);
	return pass.is_complete;
}

void
htable_receiver_main(Datum arg)
{
	TimestampTz looked = 0;
	bool		listens = false;
	bool		is_emptied = true;

	htable_worker_begin(HTABLE_RECEIVER);
	before_shmem_exit(stop_programs, 0);
	htable_trouble_set(HTABLE_TROUBLE_CALLER, NULL);
	htable_trouble_set(HTABLE_TROUBLE_QUEUE, NULL);
	while (htable_record_exists())
	{
		long		pause;

		MemoryContextReset(CurrentMemoryContext);
		if (TimestampDifferenceExceeds(looked, GetCurrentTimestamp(), LOOK_PAUSE))
		{
			pid_t		before = sink;
			const char *error = htable_worker_attempt(keep_sink, NULL);

			listens = listens && sink == before;
			if (error != NULL || listens)
				htable_trouble_set(HTABLE_TROUBLE_SINK, error);
			looked = GetCurrentTimestamp();
			is_emptied = false;
		}
		if (!is_emptied)
			is_emptied = empty_outbox();
		keep_position();
		if (htable_worker_flush_wanted() != 0 && htable_trouble_get(HTABLE_TROUBLE_OUTBOX) == NULL)
			is_emptied = false;
		pause = htable_schedule_supervise();
		if (htable_worker_wait(is_emptied ? pause : 0, line) && !take_message(&listens))
		{
			if (listens || htable_trouble_get(HTABLE_TROUBLE_SINK) == NULL)
				htable_trouble_set(HTABLE_TROUBLE_SINK, "htable_sink has ended, and is started again");
			stop_sink(0, 0);
			listens = false;
		}
	}
}
