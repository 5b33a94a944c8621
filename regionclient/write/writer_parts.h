/*
 * writer_parts.h
 *		What the parts of a writer share.
 *
 * The way of an action: rc_writer_add packs it (mutation.h) and enters its row
 * (rows).  If an earlier action of that row has no outcome yet, it is held
 * behind that; else it is placed (lanes): into the lane of its region, or
 * among those whose region is to be located.  Each server is a target, whose
 * lanes are emptied into batches, one Multi each (batch), in a form that the
 * server understands (form), or one call of the endpoint (joint).
 * An answer, or the lack of one (answer), gives each
 * action its outcome or sends it to rest until it is tried again (outcome).
 *
 * Invariants:
 *	- An action without an outcome is in just one place: held, a list (of a
 *	  lane, of those to be located, of those that rest), or a batch in flight.
 *	- Of the actions of one row those that are not held are one, or of one group:
 *	  peers.  One of them stands for all in the table of rows, and has those that
 *	  are held.
 *	- All that an outcome needs was allocated with the action, so no lack of
 *	  memory loses one.
 */
#ifndef RC_WRITER_H
#define RC_WRITER_H

#include "regionclient/link/link.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/wire/multi_answer.h"
#include "regionclient/base/retry.h"

typedef struct write_action write_action;
typedef struct write_target write_target;

/* First in, first out. */
typedef struct write_list
{
	write_action *first;
	write_action *last;
	size_t		n;
	size_t		bytes;
} write_list;

/* An error that several actions have. */
typedef struct write_error
{
	int			refs;
	rc_error	error;
} write_error;

/* Actions that failed together, and are tried again under one clock. */
typedef struct write_retry
{
	struct write_retry *next;
	struct write_retry **link;	/* what points here */
	int			refs;
	rc_retry	retry;
	uint64_t	answer;			/* the last one whose failure was counted */
	rc_status	verdict;		/* of that: RC_AGAIN, or final: */
	write_error *error;
	write_list	resting;
} write_retry;

/* What an answer says of an action. */
typedef enum write_said
{
	SAID_NOTHING,
	SAID_APPLIED,
	SAID_REFUSED,
	SAID_FAILED,				/* said_why */
	SAID_UNTESTED,				/* It has results, but nothing is said of its condition. */
	SAID_NONSENSE				/* twice, or what cannot be */
} write_said;

/* Memory that several actions share, which follow this header. */
typedef struct write_block
{
	size_t		refs;
	size_t		used;
} write_block;

struct write_action
{
	write_block *block;			/* NULL if the action is an allocation of its own. */
	write_action *next;			/* in a list */
	write_error *said_why;		/* of SAID_FAILED; NULL: no memory for it */
	write_list	held;			/* actions of the same row, behind this one */
	write_action *peer;			/* a ring of those that are not held; NULL: alone */
	write_action *peer_before;
	uint64_t	group;
	uint64_t	hash;			/* of the row, when it is in the table, held or a peer */
	size_t		size;			/* bytes of all this */
	write_retry *retry;			/* NULL: never failed */
	write_error *why;			/* of its outcome, or the first one that cast doubt */
	write_target *sent_to;		/* of a doubtful one: where, and which opening of the region */
	uint64_t	sent_seqnum;
	uint64_t	tag;
	uint64_t	joint_call;		/* as in rc_result */
	size_t		joint_bytes;	/* What counts against RC_JOINT_BYTES. */
	rc_joining	joining;
	rc_outcome	outcome;
	write_said	said;
	bool		said_of_region;	/* ... and of all that its region was sent */
	bool		entered;		/* in the table of rows */
	bool		conditional;
	bool		filtered;		/* Its condition is a filter. */
	bool		increments;		/* One of its mutations is an Increment. */
	bool		too_old;		/* as in rc_result */
	bool		resend;			/* as in rc_action */
	bool		nonce;			/* the server knows it again */
	bool		want_result;
	bool		exposed;		/* counted as in flight */
	bool		doubtful;		/* an earlier try of it may have been carried out */
	bool		finished;		/* has its outcome; for assertions */
	uint32_t	nmutations;
	uint32_t	ncells;
	uint32_t	nrows;			/* that it counts for */
	rc_bytes	row;
	rc_bytes	cells;
	rc_bytes	mutations;
	rc_bytes	condition;
	rc_cell    *results;		/* room for most_results, or NULL */
	uint32_t	most_results;	/* what its Increments have to give back */
	uint32_t	nresults;
	uint8_t    *amounts;		/* ... and for their values */
};

/* What waits for one region. */
typedef struct write_lane
{
	rc_region  *region;
	write_target *target;
	write_list	list;
	bool		ready;			/* among the target's */
	struct write_lane *next_ready;
	int64_t		wake;			/* nothing is sent before */
} write_lane;

/* A server. */
struct write_target
{
	write_target *next;
	write_target *next_in_bucket;
	rc_server  *server;			/* The target has a reference. */
	int64_t		lanes_wake;		/* No lane rests beyond this time. */
	write_lane *ready;			/* lanes with actions */
	write_lane **ready_end;
	size_t		n;				/* actions in them */
	size_t		bytes;
	size_t		atomic;			/* actions that are RegionActions of their own */
	int			load;			/* Sum of the weights of the batches in flight. */
	int			most_calls;		/* shrinks when the server has too much to do */
	int64_t		wake;
	bool		awaits_probe;	/* Nothing can be sent before a probe of the connection has ended. */
	rc_call    *probe;			/* This writer has sent that probe; else NULL. */
	rc_region  *probed;			/* It went to this region. */
};

/* Members of a batch that are one RegionAction. */
typedef struct write_part
{
	rc_region  *region;
	size_t		first;
	size_t		n;
	bool		atomic;			/* one action, with a condition or several mutations */
} write_part;

/* One Multi. */
typedef struct write_batch
{
	struct write_batch *next;
	write_target *target;
	rc_call    *call;			/* NULL: send_error says why */
	rc_error	send_error;
	bool		single;			/* It has one action, whose condition is that of the whole Multi. */
	bool		joint;			/* It is a call of the endpoint instead, with one part. */
	int			weight;			/* Its share of the target's load. */
	size_t		cap;
	size_t		n;
	size_t		bytes;
	size_t		flying_bytes;	/* This is its part of the writer's. */
	write_action **actions;
	size_t		nparts;
	write_part *parts;
	rc_bytes   *blocks;			/* cells of each action */
} write_batch;

typedef struct write_slot
{
	uint64_t	hash;			/* of the action's row */
	write_action *action;		/* NULL: free */
} write_slot;

/*
 * The rows of actions without an outcome.  As long as each is greater than the
 * one before none can come twice, and the table stays empty.
 */
typedef struct write_rows
{
	write_slot *slots;
	size_t		nslots;			/* a power of two */
	size_t		n;
	bool		ascending;
	rc_buf		last;			/* while ascending: the greatest */
} write_rows;

/* Targets are found by their servers in so many buckets. */
#define WRITE_TARGET_BUCKETS	32

struct rc_writer
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_bytes	table;
	rc_writer_config config;
	uint64_t	nonce_group;
	uint64_t	nonce;			/* the last one given */
	rc_retry	retry;			/* of look-ups for actions that never failed */
	bool		halted;
	bool		cancelled;		/* as given to rc_writer_close */
	bool		is_atomic;		/* The last action that was added has RC_JOIN_ATOMICALLY, and so have all. */
	bool		must_halt;		/* An action has failed that was to be applied atomically with others. */
	bool		is_flushing;	/* No action will be added before all have their outcomes. */
	bool		is_asking;		/* A probe in flight is to tell whether the table has the endpoint. */
	int64_t		left_at;		/* when answers and clocks were last looked at */
	size_t		unpolled;		/* bytes added since arrivals were looked at */

	write_block *block;			/* The one that is being filled, or NULL. */
	write_rows	rows;
	size_t		open;			/* actions without an outcome, by their rows */
	size_t		open_bytes;

	rc_locate	locate;
	write_list	unplaced;		/* their regions are to be located */
	size_t		nsorted;		/* So many of the first are in the order of their rows. */
	size_t		lookups;		/* So many rows have not been in the cache. */
	size_t		nlanes;
	size_t		most_lanes;		/* Empty ones are dropped when there are so many. */
	size_t		lanes_cap;
	write_lane **lanes;			/* by where their regions start */
	write_lane *last_lane;
	write_target *targets;
	write_target *target_buckets[WRITE_TARGET_BUCKETS];
	int64_t		sent_at;		/* Batches were last looked for then. */
	size_t		flying_bytes;	/* These are of the actions in flight, as open_bytes counts them. */
	bool		due;			/* a target has a full batch */
	write_retry *retries;
	write_batch *flying;
	write_batch *spare;			/* batches for reuse */
	uint64_t	answer;			/* answers, and failures to get one, so far */

	write_list	done;			/* results to be given out */
	write_action *given;		/* the last one that was */
	rc_result	result;
	rc_error	no_memory;		/* stands for an error that there was no memory for */
	rc_buf		scratch;		/* a MultiRequest, or parts of an action */
	rc_writer_stats stats;
};

/* Is it a RegionAction of its own? */
static inline bool
write_is_atomic(const write_action *action)
{
	return action->conditional || action->nmutations > 1;
}

/* The weight of a batch.  A Multi of a single action weighs 1. */
#define WRITE_BATCH_WEIGHT		8

/* Returns how many more batches the server may be sent now, which may be negative. */
static inline int
write_free_calls(const write_target *target)
{
	return target->most_calls - target->load / WRITE_BATCH_WEIGHT;
}

/* What it adds to a request, about. */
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

/* Appends all of another list, which is then to be emptied. */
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

/* NULL when it is empty. */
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
extern bool rc_write_rows_put(rc_writer *writer, write_action *action);	/* false: no memory */
extern void rc_write_rows_remove(write_rows *rows, write_action *action);

/* Is the row new without a look at the table?  It counts as under way from now on. */
extern bool rc_write_rows_ascend(rc_writer *writer, rc_bytes row);

/* The row is not: enters all that are under way.  False: no memory, nothing has changed. */
extern bool rc_write_rows_enter_all(rc_writer *writer);

/* ----- lanes: writer_lanes.c ----- */

/*
 * One handler of the server does the atomic actions of a Multi one after the
 * other, so fewer of them go into one, and others get some too.
 */
#define WRITE_MOST_ATOMIC		250

/* Does what waits for the server make a batch? */
extern bool rc_write_is_full(const rc_writer *writer, const write_target *target);

/* Returns the lane of the key's region, or NULL. */
extern write_lane *rc_write_lane_find(rc_writer *writer, rc_bytes key);

/* Into its lane, or among those to be located. */
extern void rc_write_place(rc_writer *writer, write_action *action);

/* Locates regions as far as that goes without waiting. */
extern void rc_write_locate(rc_writer *writer);

/* Are rows being located for the first time, without trouble so far? */
extern bool rc_write_is_locating(const rc_writer *writer);

/* What waits for servers that are doubted is placed anew. */
extern void rc_write_lanes_doubt(rc_writer *writer);

/* Its region did not serve: what waits there is placed anew, if the cache says so now. */
extern void rc_write_lane_doubt(rc_writer *writer, const rc_region *region);

/* Nothing is sent to the region before. */
extern void rc_write_lane_rest(rc_writer *writer, rc_bytes region, int64_t wake);

/* For batches: the first action of a lane, or NULL; and that the lane has none left. */
extern write_action *rc_write_lane_take(write_lane *lane);
extern void rc_write_lane_unready(write_lane *lane);

/* Everything that waits in lanes, one after the other; NULL: there is no more. */
extern write_action *rc_write_lanes_drain(rc_writer *writer);
extern void rc_write_lanes_free(rc_writer *writer);

/* ----- batches: writer_batch.c ----- */

/* This tells which batches are sent besides the full ones. */
typedef enum write_push
{
	PUSH_NONE,
	PUSH_FULLEST,				/* The window needs room. */
	PUSH_ALL
} write_push;

/* Sends what is due.  True: something was. */
extern bool rc_write_send(rc_writer *writer, write_push push);

/* Fails the actions that have waited for a probe which has failed. */
extern void rc_write_probe_failed(rc_writer *writer, write_target *target, const rc_region *region,
								  const rc_error *why);

/* When a call sent now is given up. */
extern int64_t rc_write_call_expires(const rc_client *client);
extern void rc_write_batch_recycle(rc_writer *writer, write_batch *batch);
extern void rc_write_batches_free(rc_writer *writer, bool cancelled);

/* ----- forms: writer_form.c ----- */

typedef enum write_form
{
	FORM_BATCH,					/* The action may share a Multi with others. */
	FORM_SINGLE,				/* It needs a Multi of its own, which carries its condition. */
	FORM_JOINT,					/* It goes to the endpoint, with those behind it. */
	FORM_NEEDLESS,				/* It has nothing to write. */
	FORM_UNKNOWN,				/* The server must be probed first. */
	FORM_NONE					/* The server cannot apply it as it is meant. */
} write_form;

/*
 * Returns how the first action of a lane can be sent to a server.  *needed is what is unknown or absent.  Without
 * `can` the batch will only fail, and the result tells which actions fail together.
 */
extern write_form rc_write_form(const rc_writer *writer, const rc_capabilities *can, const write_lane *lane, rc_capability *needed);

/* Has the server probed for the first action of the lane.  False means that the target must wait now. */
extern bool rc_write_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_capability needed);

/* Takes in the probes that have ended. */
extern void rc_write_take_probes(rc_writer *writer);

/* Ends an action of FORM_NONE without sending it. */
extern void rc_write_too_old(rc_writer *writer, const write_target *target, write_action *action,
							 rc_capability needed);

/* ----- calls of the endpoint: writer_joint.c ----- */

static inline rc_joining
write_joining(const rc_writer *writer, const write_action *action)
{
	return action == NULL || action->doubtful || writer->config.endpoint == RC_ENDPOINT_ABSENT ? RC_JOIN_NEVER : action->joining;
}

/* May a lane still lack some of the actions that must be applied together? */
static inline bool
write_is_gathering(const rc_writer *writer)
{
	return writer->is_atomic && writer->config.endpoint != RC_ENDPOINT_ABSENT && (!writer->is_flushing || writer->unplaced.first != NULL);
}

/* These allocate an action of so many bytes, with a zeroed struct, and release it.  The first may return NULL. */
extern write_action *rc_write_action_alloc(rc_writer *writer, size_t size);
extern void rc_write_action_release(rc_writer *writer, write_action *action);

/* Returns how many of the lane's actions make the next call, and whether any of them has a mutation. */
extern size_t rc_write_joint_count(const rc_writer *writer, const write_lane *lane, bool *writes);

/* Would an atomic action for this row begin another call than those that wait? */
extern bool rc_write_joint_begins(rc_writer *writer, rc_bytes row);

/* Are atomic actions of the lane's region still in flight to a region that it was merged from, or do they rest? */
extern bool rc_write_joint_lacks_rows(const rc_writer *writer, const write_lane *lane);

/* Appends the batch's request to the writer's scratch. */
extern void rc_write_joint_request(rc_writer *writer, const write_batch *batch);

/* Sends the probe of RC_CAN_ENDPOINT_CONDITIONS as the target's, unless another server's is awaited. */
extern rc_status rc_write_joint_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_error *err);

/* Takes in such a probe.  Returns false if it has failed without telling whether there is an endpoint. */
extern bool rc_write_joint_probed(rc_writer *writer, const rc_call *probe);

/* ----- answers: writer_answer.c ----- */

/* Takes in the answers that have come.  True: there were some. */
extern bool rc_write_take_answers(rc_writer *writer);

/* ----- outcomes: writer_outcome.c ----- */

/* Ends an action; `why` is that of RC_FAILED and RC_UNKNOWN, NULL: no memory for it. */
extern void rc_write_finish(rc_writer *writer, write_action *action, rc_outcome outcome,
							write_error *why);

/* It failed, and is not tried again: failed, or unknown when it is doubtful. */
extern void rc_write_give_up(rc_writer *writer, write_action *action, write_error *why);

/* Failures of one answer: what their actions share. */
typedef struct write_failures
{
	write_retry *fresh;			/* of those that failed for the first time */
	write_error *last;			/* the last error that was made */
	bool		again;			/* some are to be sent again */
} write_failures;

/* A copy, or the last one if that is the same; no reference.  NULL: out of memory. */
extern write_error *rc_write_error(rc_writer *writer, const rc_error *err, write_failures *failures);

/* Sets a pointer to an error, which is counted. */
extern void rc_write_error_set(rc_writer *writer, write_error **to, write_error *error);

/* What a failure leaves open. */
typedef enum write_doubt
{
	DOUBT_NONE,					/* surely not applied */

	/*
	 * A region takes plain actions in parts, and tells the failure of one part of
	 * all of them.  To be sent again as if nothing was applied: at worst a cell
	 * has one more version of the same value.
	 */
	DOUBT_PARTS,
	DOUBT_ALL					/* sent again only where that does no harm */
} write_doubt;

/* The action failed: it rests, or ends. */
extern void rc_write_failed(rc_writer *writer, write_action *action, const rc_error *why,
							write_doubt doubt, write_failures *failures);
extern void rc_write_failures_end(rc_writer *writer, write_failures *failures);

/* The retry under which the action's calls are made. */
extern rc_retry *rc_write_retry_of(rc_writer *writer, const write_action *action);

/* Do the two need no order? */
static inline bool
write_are_peers(const write_action *a, const write_action *b)
{
	return a->group != 0 && a->group == b->group;
}

/* The action goes beside another of its row. */
extern void rc_write_join(write_action *beside, write_action *action);

/* Places those whose pause is over, ends those whose time is. */
extern void rc_write_wake(rc_writer *writer);

/* Counts it as in flight, or no longer. */
extern void rc_write_expose(rc_writer *writer, write_action *action, bool exposed);

/* The host was away for so long: that is not the servers' time. */
extern void rc_write_pause(rc_writer *writer, int64_t ms);
extern void rc_write_action_free(rc_writer *writer, write_action *action);

#endif							/* RC_WRITER_H */
