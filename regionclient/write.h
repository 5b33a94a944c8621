/*
 * write.h
 *		Writing rows: batches of mutations, with or without conditions.  Public.
 *
 * See regionclient.h for the general rules.
 */
#ifndef REGIONCLIENT_WRITE_H
#define REGIONCLIENT_WRITE_H

#include "capability.h"
#include "read.h"

/* Timestamp of a cell to be written: the server's clock, in ms, when it is applied. */
#define RC_TIMESTAMP_LATEST	INT64_MAX

/* Bytes of a whole cell: the default of hbase.server.keyvalue.maxsize. */
#define RC_MAX_CELL_SIZE	((size_t) 10 * 1024 * 1024)

typedef enum rc_mutation_kind
{
	RC_PUT,
	RC_DELETE,
	RC_INCREMENT
} rc_mutation_kind;

/*
 * A change of one row, with at least one cell.  The cells' `row` is ignored.  Their `type` matters only in an
 * RC_DELETE, where it is one of the four delete marker types.  Markers have no value, and family markers have an empty
 * qualifier.  An RC_CELL_DELETE marker needs a timestamp, since the server would otherwise read before it writes.  In
 * an RC_INCREMENT the values are 8-byte amounts as from rc_binary_put_int64, and the timestamps are
 * RC_TIMESTAMP_LATEST.
 */
typedef struct rc_mutation
{
	rc_mutation_kind kind;
	const rc_cell *cells;
	size_t		ncells;
	int64_t		ttl;			/* RC_PUT, RC_INCREMENT: cell TTL in ms; 0 for none */
} rc_mutation;

typedef enum rc_condition_kind
{
	RC_CONDITION_NONE,
	RC_CONDITION_ABSENT,		/* the column has no cell, or its newest one is empty */
	RC_CONDITION_PRESENT,		/* the column's newest cell has a value that is not empty */
	RC_CONDITION_EMPTY,			/* The column has a cell, and its newest one is empty. */
	RC_CONDITION_COMPARE,		/* "newest cell op value"; false if the cell is missing */
	RC_CONDITION_FILTER			/* the row has a cell and passes the filter */
} rc_condition_kind;

/*
 * A condition that the row must satisfy, tested under its lock when it is changed.  HBase does not distinguish an
 * empty value from a missing one, so `value` must not be empty.  An action whose condition the server cannot test is
 * not sent, and fails with RC_TOO_OLD.
 */
typedef struct rc_condition
{
	rc_condition_kind kind;
	rc_bytes	family;			/* the tested column's family; unused for RC_CONDITION_FILTER */
	rc_bytes	qualifier;
	rc_compare	op;				/* comparison operator, for RC_CONDITION_COMPARE */
	rc_bytes	value;
	rc_bytes	filter;			/* FILTER: encoded by rc_filter_encode */
	int64_t		time_from;		/* only cells with time_from <= timestamp < time_to count */
	int64_t		time_to;		/* time_from and time_to both 0: all cells count */
} rc_condition;

/*
 * Whether an action is sent with others of its region in one call of HBase's MultiRowMutationEndpoint, which applies
 * all or none.  Such an action has no Increment and no group.  Unlike checkAndMutate, the endpoint does not raise a
 * Put's timestamp to that of a tested cell.  If the endpoint is missing or would ignore conditions, each action is
 * sent alone.
 */
typedef enum rc_multi_row_call_mode
{
	RC_JOIN_NEVER,
	RC_JOIN_FOR_SPEED,			/* Joined only to save RPCs: if the call is refused, each action is sent again alone. */

	/*
	 * The actions of a region share one outcome, up to RC_MUTATE_ROWS_CALL_MAX_ROWS and
	 * RC_MUTATE_ROWS_CALL_MAX_BYTES, and the first RC_FAILED halts the writer.  Between two flushes all actions must
	 * be of this kind, with ascending keys.  An action may have no mutations; it then counts as applied without a
	 * test, unless it shares a call with a mutation.
	 */
	RC_JOIN_ATOMICALLY
} rc_multi_row_call_mode;

/* Maximum rows and bytes in one call of MultiRowMutationEndpoint. */
#define RC_MUTATE_ROWS_CALL_MAX_ROWS	5000
#define RC_MUTATE_ROWS_CALL_MAX_BYTES	((size_t) 8 * 1024 * 1024)

typedef enum rc_endpoint_state
{
	RC_ENDPOINT_UNKNOWN,
	RC_ENDPOINT_PRESENT,
	RC_ENDPOINT_ABSENT
} rc_endpoint_state;

/*
 * An atomic change of one row.  Several mutations are applied in order at one instant (RowMutations), so that a Put
 * survives a delete marker that precedes it.
 */
typedef struct rc_action
{
	rc_bytes	row;
	const rc_mutation *mutations;
	size_t		nmutations;		/* at least 1 */
	rc_condition condition;

	/*
	 * The action is idempotent (explicit timestamps, no Increment), so it is resent after a lost connection or a
	 * timeout.  Its condition is then tested again, and if it is false the outcome is RC_UNKNOWN.  An action that is a
	 * single Increment is resent regardless of this flag, unless its region was reopened, because the server
	 * recognizes its nonce; with a condition, that requires RC_CAN_ATOMIC_NONCES.
	 */
	bool		resend;

	/*
	 * Consecutive actions on one row with the same nonzero group may be applied in any order: none writes a cell that
	 * another writes or tests.  With 0, the action keeps its order.
	 */
	uint64_t	group;
	rc_multi_row_call_mode	joining;
	bool		may_part;		/* With RC_JOIN_ATOMICALLY: it need not share the outcome of its region after all. */
	bool		isolated;		/* The server applies it apart from its batch, so it fails no other action. */
	uint32_t	rows;			/* number of rows it counts as in rc_writer_stats; 0 means 1 */
	bool		want_result;	/* return a result from rc_writer_next even if it is applied */
	uint64_t	tag;			/* chosen by the caller, and returned in the result */
} rc_action;

/* The final outcome of an action; each action gets exactly one. */
typedef enum rc_outcome
{
	RC_APPLIED,
	RC_REFUSED,					/* not applied, because its condition was false */
	RC_FAILED,					/* not applied, because of an error */
	RC_UNKNOWN,					/* an error occurred, and the action may have been applied */
	RC_NOT_SENT					/* not applied, because rc_writer_halt came first */
} rc_outcome;

typedef struct rc_result
{
	uint64_t	tag;
	rc_bytes	row;
	rc_outcome	outcome;
	const rc_error *error;		/* set for RC_FAILED and RC_UNKNOWN, else NULL */
	const rc_cell *cells;		/* new values of an applied Increment */
	size_t		ncells;
	uint64_t	joint_call;		/* Number of the endpoint's call that last carried the action, or 0. */
	bool		was_wanted;		/* the action's want_result */
	bool		too_old;		/* failed because an HBase 2 server lacks a required capability */
	int			lost_attempts;	/* number of earlier attempts that the server may have processed */
} rc_result;

typedef enum rc_durability		/* values as on the wire */
{
	RC_DURABILITY_USE_DEFAULT = 0,	/* the table's setting */
	RC_DURABILITY_SKIP_WAL = 1,
	RC_DURABILITY_ASYNC_WAL = 2,
	RC_DURABILITY_SYNC_WAL = 3,
	RC_DURABILITY_FSYNC_WAL = 4
} rc_durability;

/* The host's hook for approving each write RPC, including retries.  It must outlive the writers that use it. */
typedef struct rc_write_gate
{
	/* Returns whether the RPC may be sent now.  After returning false, the host must interrupt the next wait. */
	bool		(*may_send) (void *ctx);
	void	   *ctx;
	const rc_bytes *attributes; /* encoded attributes for all mutations, read when the RPC is sent */
} rc_write_gate;

/* The settings of a writer.  0 selects the default of a number. */
typedef struct rc_writer_config
{
	rc_durability durability;
	size_t		batch_bytes;	/* bytes per Multi; default 512 KiB */
	size_t		batch_actions;	/* actions per Multi; default 4000 (servers warn from 5000 on) */
	int			in_flight;		/* concurrent Multis per server; default 4 */
	size_t		window_bytes;	/* bytes of actions without an outcome; default 8 MiB */
	size_t		max_cell_size;	/* bytes of a whole cell; default RC_MAX_CELL_SIZE */
	bool		all_results;	/* rc_writer_next gives the results of all actions, wanted or not. */
	const rc_write_gate *gate;	/* may be NULL */

	/*
	 * Whether the table has MultiRowMutationEndpoint.  If unknown, the writer checks when it could first join actions.
	 */
	rc_endpoint_state endpoint;
} rc_writer_config;

/*
 * A writer accepts actions on one table, sends them to their region servers in concurrent Multis, and reports each
 * outcome.  Actions on one row take effect in the order added, each after the previous one has an outcome of any kind;
 * actions on different rows, or of one group, in any order.  Transient failures (moving regions, busy servers) are
 * retried within operation_timeout if certainly nothing was applied, or if rc_action.resend allows it.  A busy or
 * closing region may have applied some of several unconditional actions when it rejects them.  These are resent too,
 * and end as RC_UNKNOWN rather than RC_FAILED if that does not succeed.
 */
typedef struct rc_writer rc_writer;

/*
 * Counters of a writer.  Actions are weighted by rc_action.rows.  At all times, added = applied + refused + failed +
 * unknown + not_sent + in_flight + waiting.
 */
typedef struct rc_writer_stats
{
	uint64_t	added;
	uint64_t	applied;
	uint64_t	refused;
	uint64_t	failed;
	uint64_t	unknown;
	uint64_t	not_sent;
	uint64_t	in_flight;		/* sent, without an outcome; unknown if the writer stopped now */
	uint64_t	waiting;		/* no outcome yet, and surely not applied */

	uint64_t	mutations;		/* mutations in applied actions */
	uint64_t	cells;			/* cells in applied actions */
	uint64_t	rpcs;			/* Multis sent */
	uint64_t	retries;		/* Multis some of whose actions had to be sent again */
	uint64_t	bytes;			/* bytes of requests */
} rc_writer_stats;

/* Creates a writer, without I/O.  The arguments are copied. */
extern rc_status rc_writer_open(rc_client *client, rc_bytes table, const rc_writer_config *config,
								rc_writer **writer, rc_error *err);

/*
 * Adds a copy of an action, and sends batches that are due.  Waits while the window is full.  RC_OK means that the
 * action was added, and its result will give the outcome.  Otherwise it was not added, and the writer remains usable:
 * repeat the call after RC_INTERRUPTED; RC_INVALID or RC_TOO_LARGE means that HBase would reject the row, a cell or
 * the condition; RC_NO_MEMORY is possible, too.
 */
extern rc_status rc_writer_add(rc_writer *writer, const rc_action *action, rc_error *err);

/* Returns the RC_INVALID or RC_TOO_LARGE that rc_writer_add would, or RC_OK. */
extern rc_status rc_writer_check(const rc_writer *writer, const rc_action *action, rc_error *err);

/*
 * Returns the next available result without waiting, or NULL.  It is valid until the next call on the writer.  Results
 * are kept until fetched; applied actions without want_result have none.
 */
extern const rc_result *rc_writer_next(rc_writer *writer);

/*
 * Sends all added actions, and waits until each has an outcome.  Returns RC_OK even if actions failed.  Repeat the
 * call after RC_INTERRUPTED.
 */
extern rc_status rc_writer_flush(rc_writer *writer, rc_error *err);

/*
 * Flushes several writers at once, until one of them has all its outcomes, and stores its position in *done.  A NULL
 * writer counts as done.  Only the first writer's client is waited for, so the responses to other clients are noticed
 * when that wait ends.  Repeat the call after RC_INTERRUPTED.
 */
extern rc_status rc_writer_flush_any(rc_writer *const *writers, size_t n, size_t *done, rc_error *err);

/* Sends the added actions as far as that needs no wait, so that several writers can work at once. */
extern void rc_writer_start_flush(rc_writer *writer);

/* Returns whether the table has MultiRowMutationEndpoint, as far as the writer knows. */
extern rc_endpoint_state rc_writer_endpoint(const rc_writer *writer);

/* Tells an idle writer that does not know this yet, so that it need not ask. */
extern void rc_writer_set_endpoint(rc_writer *writer, rc_endpoint_state endpoint);

/*
 * Stops sending.  Queued actions end as RC_NOT_SENT, or RC_UNKNOWN if they were sent before; a flush collects the
 * outcomes of those in flight.  Only rc_writer_next, _flush, _get_stats and _close may follow.
 */
extern void rc_writer_halt(rc_writer *writer);

extern void rc_writer_get_stats(const rc_writer *writer, rc_writer_stats *stats);

/*
 * Frees the writer without waiting.  Queued actions are never sent, and responses in flight are discarded; if
 * `cancelled`, their connections are closed.  NULL is allowed.
 */
extern void rc_writer_close(rc_writer *writer, bool cancelled);

#endif							/* REGIONCLIENT_WRITE_H */
