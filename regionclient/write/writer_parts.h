/*
 * writer_parts.h
 *		Internal declarations of the writer.
 *
 * Life of an action: rc_writer_add serializes it (mutation.h) and registers its row (writer_rows.c).  If an earlier
 * action on that row has no outcome yet, the new one is held behind it.  Otherwise it is queued in the lane of its
 * region, or in the list of actions whose region must be located (writer_lanes.c).  Each server is a target.  Its
 * lanes are drained into batches (writer_batch.c), each of which is one Multi in a form that the server supports
 * (writer_form.c), or one endpoint call (writer_joint.c).  A response or a failed call (writer_answer.c) gives each
 * action its outcome, or makes it back off until its retry (writer_outcome.c).
 *
 * Invariants:
 * - An action without an outcome is in exactly one place: held behind another, in a list (a lane, the actions to be
 *   located, or those backing off), or in a batch in flight.
 * - Of one row's actions, those not held are either a single action or peers of one group.  One of them represents
 *   the row in the row table, and owns the list of held actions.
 * - All memory needed for an outcome is allocated with the action, so running out of memory never loses an outcome.
 */
#ifndef RC_WRITER_H
#define RC_WRITER_H

#include "regionclient/link/link.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/wire/multi_answer.h"
#include "regionclient/base/retry.h"

typedef struct write_action write_action;
typedef struct write_target write_target;

/* FIFO queue of actions. */
typedef struct write_list
{
	write_action *first;
	write_action *last;
	size_t		n;
	size_t		bytes;
} write_list;

/* Reference-counted error, shared by several actions. */
typedef struct write_error
{
	int			refs;
	rc_error	error;
} write_error;

/* Retry state shared by actions that failed together. */
typedef struct write_retry
{
	struct write_retry *next;
	struct write_retry **link;	/* the list pointer that points to this entry */
	int			refs;
	rc_retry	retry;
	uint64_t	answer;			/* number of the last response whose failure was counted */
	rc_status	verdict;		/* decision on that failure: RC_AGAIN, or a final status */
	write_error *error;			/* the error, if the verdict is final */
	write_list	resting;		/* actions waiting for the backoff to end */
} write_retry;

/* A response's verdict on one action. */
typedef enum write_verdict
{
	VERDICT_MISSING,
	VERDICT_APPLIED,
	VERDICT_REFUSED,
	VERDICT_FAILED,				/* the error is in said_why */
	VERDICT_UNTESTED,			/* has results, but no word on whether its condition was true */
	VERDICT_INCONSISTENT				/* reported twice, or with an impossible result */
} write_verdict;

/* Header of a memory block shared by several actions, which follow it. */
typedef struct write_block
{
	size_t		refs;
	size_t		used;
} write_block;

struct write_action
{
	write_block *block;			/* NULL if the action was allocated separately */
	write_action *next;			/* next action in a write_list */
	write_error *said_why;		/* error for VERDICT_FAILED; NULL if out of memory */
	write_list	held;			/* later actions on the same row that wait for this one */
	write_action *peer;			/* ring of the row's actions that are not held; NULL if alone */
	write_action *peer_before;
	uint64_t	group;
	uint64_t	hash;			/* hash of the row key; set if in the row table, held or a peer */
	size_t		size;			/* total bytes allocated for the action */
	write_retry *retry;			/* NULL if the action has never failed */
	write_error *why;			/* error of the outcome, or the first that left it in doubt */
	write_target *sent_to;		/* server to which the action was sent, if it may have been applied */
	uint64_t	sent_seqnum;	/* open sequence number of the region it was sent to */
	uint64_t	tag;
	uint64_t	joint_call;		/* number of the endpoint call that last carried the action, or 0 */
	size_t		joint_bytes;	/* size counted against RC_MUTATE_ROWS_CALL_MAX_BYTES */
	rc_multi_row_call_mode	joining;
	rc_outcome	outcome;
	write_verdict said;
	bool		said_of_region;	/* the reported failure applies to the whole region */
	bool		entered;		/* registered in the row table */
	bool		conditional;
	bool		isolated;
	bool		may_part;
	bool		filtered;		/* Its condition is a filter. */
	bool		increments;		/* One of its mutations is an Increment. */
	bool		too_old;		/* failed because the server lacks a required capability */
	bool		resend;			/* the action is idempotent, so it may be resent */
	bool		nonce;			/* carries a nonce, so the server recognizes a resend */
	bool		want_result;
	bool		exposed;		/* counted as in flight */
	bool		doubtful;		/* in doubt: an earlier attempt may have been applied */
	bool		finished;		/* has its outcome; for assertions */
	uint8_t		lost_attempts;	/* see rc_result */
	uint32_t	nmutations;
	uint32_t	ncells;
	uint32_t	nrows;			/* number of rows it counts as in the statistics */
	rc_bytes	row;
	rc_bytes	cells;
	rc_bytes	mutations;
	rc_bytes	condition;
	rc_cell    *results;		/* result cells (capacity most_results), or NULL */
	uint32_t	most_results;	/* number of cells that its Increments must return */
	uint32_t	nresults;
	uint8_t    *amounts;		/* storage for the values of the result cells */
};

/* Queue of the actions for one region. */
typedef struct write_lane
{
	rc_region  *region;
	write_target *target;
	write_list	list;
	bool		ready;			/* linked into the target's `ready` list */
	struct write_lane *next_ready;
	int64_t		wake;			/* end of the lane's backoff; nothing is sent earlier */
} write_lane;

/* A region server, with the lanes that have actions for it. */
struct write_target
{
	write_target *next;
	write_target *next_in_bucket;
	rc_server  *server;			/* The target has a reference. */
	int64_t		lanes_wake;		/* latest end of a backoff among this server's regions */
	write_lane *ready;			/* this server's per-region queues that have actions */
	write_lane **ready_end;
	size_t		n;				/* number of actions queued for this server */
	size_t		bytes;
	size_t		atomic;			/* number of queued actions that need their own RegionAction */
	int			load;			/* Sum of the weights of the batches in flight. */
	int			most_calls;		/* limit on calls in flight; shrinks when the server is overloaded */
	int64_t		wake;
	bool		awaits_probe;	/* Nothing can be sent before a probe of the connection has ended. */
	rc_call    *probe;			/* the awaited probe if this writer sent it, else NULL */
	rc_region  *probed;			/* region to which `probe` was sent */
};

/* The slice of a batch's actions that forms one RegionAction. */
typedef struct write_part
{
	rc_region  *region;
	size_t		first;
	size_t		n;
	bool		atomic;			/* one action, with a condition or several mutations */
} write_part;

/* The actions sent in one Multi request or endpoint call. */
typedef struct write_batch
{
	struct write_batch *next;
	write_target *target;
	rc_call    *call;			/* NULL if sending failed; see send_error */
	rc_error	send_error;
	bool		single;			/* has one action, whose condition is sent for the whole Multi */
	bool		joint;			/* is an endpoint call with one part, not a Multi */
	int			weight;			/* the batch's share of target->load */
	size_t		cap;
	size_t		n;
	size_t		bytes;
	size_t		flying_bytes;	/* the batch's share of writer->flying_bytes */
	write_action **actions;
	size_t		nparts;
	write_part *parts;
	rc_bytes   *blocks;			/* cells of each action */
} write_batch;

typedef struct write_slot
{
	uint64_t	hash;			/* hash of the action's row key */
	write_action *action;		/* NULL if the slot is free */
} write_slot;

/*
 * Hash table of the row keys of unfinished actions.  While keys arrive in strictly ascending order there can be no
 * duplicates, so the table stays empty.
 */
typedef struct write_rows
{
	write_slot *slots;
	size_t		nslots;			/* a power of two */
	size_t		n;
	bool		ascending;
	rc_buf		last;			/* greatest row key so far, while `ascending` */
} write_rows;

/* Buckets in the hash table that maps servers to targets. */
#define WRITE_TARGET_BUCKETS	32

struct rc_writer
{
	rc_child	child;			/* must be first; the client may be closed before the writer */
	rc_client  *client;
	rc_bytes	table;
	rc_writer_config config;
	uint64_t	nonce_group;
	uint64_t	nonce;			/* last nonce assigned */
	rc_retry	retry;			/* for region lookups of actions that have never failed */
	bool		halted;
	bool		cancelled;		/* as given to rc_writer_close */
	bool		is_atomic;		/* the last action added, and hence all, have RC_JOIN_ATOMICALLY */
	bool		must_halt;		/* An action has failed that was to be applied atomically with others. */
	bool		is_flushing;	/* No action will be added before all have their outcomes. */
	bool		is_asking;		/* A probe in flight is to tell whether the table has the endpoint. */
	int64_t		left_at;		/* when responses and timeouts were last checked */
	size_t		unpolled;		/* bytes added since the last poll for responses */

	write_block *block;			/* block from which actions are being allocated, or NULL */
	write_rows	rows;
	size_t		open;			/* number of rows in unfinished actions */
	size_t		open_bytes;

	rc_locate	locate;
	write_list	unplaced;		/* actions whose regions must still be located */
	size_t		nsorted;		/* number of leading `unplaced` actions that are sorted by row key */
	size_t		lookups;		/* number of rows that missed the region cache */
	size_t		nlanes;
	size_t		most_lanes;		/* number of per-region queues at which the empty ones are dropped */
	size_t		lanes_cap;
	write_lane **lanes;			/* the per-region queues, sorted by region start key */
	write_lane *last_lane;
	write_target *targets;
	write_target *target_buckets[WRITE_TARGET_BUCKETS];
	int64_t		sent_at;		/* when the writer last checked for batches to send */
	size_t		flying_bytes;	/* the part of open_bytes that is in flight */
	bool		due;			/* some server has enough queued actions for a full batch */
	write_retry *retries;
	write_batch *flying;
	write_batch *spare;			/* batches for reuse */
	uint64_t	answer;			/* number of responses and failed calls processed so far */

	write_list	done;			/* finished actions whose results have yet to be returned */
	write_action *given;		/* action whose result was returned last */
	rc_result	result;
	rc_error	no_memory;		/* substitute for an error that could not be allocated */
	rc_buf		scratch;		/* a MultiRequest, or parts of an action */
	rc_writer_stats stats;
};

/* Returns whether the action needs a RegionAction of its own. */
static inline bool
write_is_atomic(const write_action *action)
{
	return action->conditional || action->isolated || action->nmutations > 1;
}

/* A batch's contribution to write_target.load.  A Multi with a single action weighs only 1. */
#define WRITE_BATCH_WEIGHT		8

/* Returns how many more batches the server may be sent now, which may be negative. */
static inline int
write_free_calls(const write_target *target)
{
	return target->most_calls - target->load / WRITE_BATCH_WEIGHT;
}

/* Returns the approximate number of bytes that the action adds to a request. */
static inline size_t
write_wire_bytes(const write_action *action)
{
	return action->cells.len + action->mutations.len + action->condition.len;
}

static inline void
write_list_put(write_list *list, write_action *action)
{
	action->next = NULL;
	if (list->first == NULL)
		list->first = action;
	else
		list->last->next = action;
	list->last = action;
	list->n++;
	list->bytes += write_wire_bytes(action);
}

/* Appends all actions of `other`, which the caller must then clear. */
static inline void
write_list_join(write_list *list, const write_list *other)
{
	if (other->first == NULL)
		return;
	if (list->first == NULL)
		list->first = other->first;
	else
		list->last->next = other->first;
	list->last = other->last;
	list->n += other->n;
	list->bytes += other->bytes;
}

/* Removes and returns the first action, or NULL if the list is empty. */
static inline write_action *
write_list_take(write_list *list)
{
	write_action *action = list->first;

	if (action == NULL)
		return NULL;
	RC_ASSERT(list->n > 0 && list->bytes >= write_wire_bytes(action));
	list->first = action->next;
	list->n--;
	list->bytes -= write_wire_bytes(action);
	return action;
}

/* ----- rows: writer_rows.c ----- */
extern uint64_t rc_write_row_hash(rc_bytes row);
extern write_action *rc_write_rows_find(const write_rows *rows, rc_bytes row, uint64_t hash);
extern bool rc_write_rows_put(rc_writer *writer, write_action *action);	/* returns false if out of memory */
extern void rc_write_rows_remove(write_rows *rows, write_action *action);

/* Returns true if ascending key order proves the row new without a table lookup.  The row then counts as pending. */
extern bool rc_write_rows_ascend(rc_writer *writer, rc_bytes row);

/*
 * Enters all pending rows into the table once key order is broken.  Returns false, changing nothing, if out of
 * memory.
 */
extern bool rc_write_rows_enter_all(rc_writer *writer);

/* ----- lanes: writer_lanes.c ----- */

/*
 * Maximum atomic actions per Multi.  One RPC handler runs them sequentially, so smaller batches spread them over more
 * handlers.
 */
#define WRITE_MOST_ATOMIC		250

/* Returns whether the actions queued for the server fill a batch. */
extern bool rc_write_is_full(const rc_writer *writer, const write_target *target);

/* Returns the queue of actions for the key's region, or NULL. */
extern write_lane *rc_write_lane_find(rc_writer *writer, rc_bytes key);

/* Queues an action in its region's lane, or in the list of actions whose region must be located. */
extern void rc_write_place(rc_writer *writer, write_action *action);

/* Locates the regions of unplaced actions, as far as possible without blocking. */
extern void rc_write_locate(rc_writer *writer);

/* Returns whether rows are being located for the first time, with no failure so far. */
extern bool rc_write_is_locating(const rc_writer *writer);

/* Requeues the actions that wait for servers that have failed to respond. */
extern void rc_write_lanes_doubt(rc_writer *writer);

/* Requeues the actions of a region that failed to serve a call, if its cached location has changed. */
extern void rc_write_lane_doubt(rc_writer *writer, const rc_region *region);

/* Pauses sending to the named region until the time `wake`. */
extern void rc_write_lane_rest(rc_writer *writer, rc_bytes region, int64_t wake);

/* Removes and returns the first action queued for a region, or NULL. */
extern write_action *rc_write_lane_take(write_lane *lane);
/* Takes a region's queue that has become empty off its server's list of queues with actions. */
extern void rc_write_lane_unready(write_lane *lane);

/* Removes and returns one action from any region's queue, or NULL if all are empty. */
extern write_action *rc_write_lanes_drain(rc_writer *writer);
extern void rc_write_lanes_free(rc_writer *writer);

/* ----- batches: writer_batch.c ----- */

/* Which partly filled batches to send in addition to the full ones. */
typedef enum write_push
{
	PUSH_NONE,
	PUSH_FULLEST,				/* the fullest, to free space in the write window */
	PUSH_ALL
} write_push;

/* Sends the batches that are due.  Returns whether any was sent. */
extern bool rc_write_send(rc_writer *writer, write_push push);

/* Fails the actions that were waiting for a capability probe, after that probe has failed. */
extern void rc_write_probe_failed(rc_writer *writer, write_target *target, const rc_region *region,
								  const rc_error *why);

/* Returns the time at which a call sent now times out. */
extern int64_t rc_write_call_expires(const rc_client *client);
extern void rc_write_batch_recycle(rc_writer *writer, write_batch *batch);
extern void rc_write_batches_free(rc_writer *writer, bool cancelled);

/* ----- forms: writer_form.c ----- */

typedef enum write_form
{
	FORM_BATCH,					/* The action may share a Multi with others. */
	FORM_SINGLE,				/* The action needs its own Multi, which carries its condition. */
	FORM_JOINT,					/* The action and those queued behind it go to the endpoint. */
	FORM_NEEDLESS,				/* The action has nothing to write. */
	FORM_UNKNOWN,				/* The server must be probed first. */
	FORM_NONE					/* The server cannot apply the action correctly. */
} write_form;

/*
 * Returns the form in which a lane's first action can be sent to a server.  *needed is the capability that is unknown
 * or missing.  If `can` is NULL the batch is bound to fail, and the form only determines which actions fail together.
 */
extern write_form rc_write_form(const rc_writer *writer, const rc_capabilities *can, const write_lane *lane,
								rc_capability *needed);

/*
 * Probes the server for a capability that the first action queued for a region needs. Returns false if sending to the
 * server must wait.
 */
extern bool rc_write_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_capability needed);

/* Processes the finished probes. */
extern void rc_write_take_probes(rc_writer *writer);

/* Finishes an action without sending it, because the server lacks the capability `missing_capability`. */
extern void rc_write_too_old(rc_writer *writer, const write_target *target, write_action *action,
							 rc_capability missing_capability);

/* ----- calls of the endpoint: writer_joint.c ----- */

static inline rc_multi_row_call_mode
write_joining(const rc_writer *writer, const write_action *action)
{
	if (action == NULL || action->doubtful || writer->config.endpoint == RC_ENDPOINT_ABSENT)
		return RC_JOIN_NEVER;
	return action->joining;
}

/* Returns whether a region's queue may still lack some of the actions that must be applied together. */
static inline bool
write_is_gathering(const rc_writer *writer)
{
	return writer->is_atomic && writer->config.endpoint != RC_ENDPOINT_ABSENT &&
		(!writer->is_flushing || writer->unplaced.first != NULL);
}

/* Allocate `size` bytes for an action with the struct zeroed (NULL if out of memory), and release an action. */
extern write_action *rc_write_action_alloc(rc_writer *writer, size_t size);
extern void rc_write_action_release(rc_writer *writer, write_action *action);

/*
 * Returns how many of the lane's actions go into the next endpoint call.
 * *has_mutations says whether any has a mutation.
 */
extern size_t rc_write_joint_count(const rc_writer *writer, const write_lane *lane, bool *has_mutations);

/* Returns whether an atomic action on this row would start a new endpoint call rather than join the queued actions. */
extern bool rc_write_joint_begins(rc_writer *writer, rc_bytes row);

/* Do the first n actions of a lane need the endpoint?  If not, a Multi costs the server less. */
extern bool rc_write_joint_is_needed(const write_lane *lane, size_t n);

/* Returns whether atomic actions in the lane's key range are backing off, or in flight to a region since merged. */
extern bool rc_write_joint_lacks_rows(const rc_writer *writer, const write_lane *lane);

/* Appends the batch's endpoint request to writer->scratch. */
extern void rc_write_joint_request(rc_writer *writer, const write_batch *batch);

/* Sends the RC_CAN_ENDPOINT_CONDITIONS probe to the lane's target, unless another server's probe is awaited. */
extern rc_status rc_write_send_endpoint_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_error *err);

/* Processes a finished endpoint probe.  Returns false if it failed without revealing whether the endpoint exists. */
extern bool rc_write_process_endpoint_probe(rc_writer *writer, const rc_call *probe);

/* ----- answers: writer_answer.c ----- */

/* Processes the responses that have arrived. */
extern void rc_write_take_answers(rc_writer *writer);

/* ----- outcomes: writer_outcome.c ----- */

/* Gives an action its outcome.  `why` is the error for RC_FAILED and RC_UNKNOWN; NULL stands for out of memory. */
extern void rc_write_finish(rc_writer *writer, write_action *action, rc_outcome outcome,
							write_error *why);

/* Finishes a failed action that will not be retried, as RC_FAILED or, if it is in doubt, as RC_UNKNOWN. */
extern void rc_write_give_up(rc_writer *writer, write_action *action, write_error *why);

/* State shared by the actions that failed in one response. */
typedef struct write_failures
{
	write_retry *fresh;			/* retry state of the actions that failed for the first time */
	write_error *last;			/* most recently created error, for reuse */
	bool		again;			/* some actions will be resent */
} write_failures;

/* Returns a copy of err, or failures->last if equal, without taking a reference.  Returns NULL if out of memory. */
extern write_error *rc_write_error(rc_writer *writer, const rc_error *err, write_failures *failures);

/* Assigns `error` to *to, adjusting the reference counts. */
extern void rc_write_error_set(rc_writer *writer, write_error **to, write_error *error);

/* How much of a failed action may have been applied. */
typedef enum write_doubt
{
	DOUBT_NONE,					/* certainly not applied */

	/*
	 * A region applies plain actions in mini-batches, and reports the failure of one for all.  The action is resent
	 * as if nothing was applied: at worst a cell gets another version with the same value.
	 */
	DOUBT_PARTS,
	DOUBT_ALL					/* may have been applied; resent only if that is harmless */
} write_doubt;

/* Handles an action's failure, by scheduling a retry or finishing the action. */
extern void rc_write_failed(rc_writer *writer, write_action *action, const rc_error *why,
							write_doubt doubt, write_failures *failures);
extern void rc_write_failures_end(rc_writer *writer, write_failures *failures);

/* Returns the retry state that governs the action's calls. */
extern rc_retry *rc_write_retry_of(rc_writer *writer, const write_action *action);

/* Returns whether two actions are in the same group, and so may be applied in any order. */
static inline bool
write_are_peers(const write_action *a, const write_action *b)
{
	return a->group != 0 && a->group == b->group;
}

/* Links `action` into the ring of actions on the same row that may be applied in any order, beside `beside`. */
extern void rc_write_join(write_action *beside, write_action *action);

/* Requeues the actions whose backoff has ended, and finishes those that have timed out. */
extern void rc_write_wake(rc_writer *writer);

/* Adds the action to the in-flight statistics, or removes it. */
extern void rc_write_expose(rc_writer *writer, write_action *action, bool exposed);

/* Excludes from the timeouts `ms` milliseconds in which the host did not call the writer. */
extern void rc_write_pause(rc_writer *writer, int64_t ms);
extern void rc_write_action_free(rc_writer *writer, write_action *action);

#endif							/* RC_WRITER_H */
