/*
 * admin.h
 *		What the operations of an rc_admin share: asking the master.
 */
#ifndef RC_ADMIN_H
#define RC_ADMIN_H

#include "regionclient/link/link.h"
#include "regionclient/cluster/quorum_run.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/base/retry.h"

#define RC_MASTER_SERVICE	"MasterService"

/* What an operation has asked so far. */
typedef enum admin_phase
{
	ADMIN_IDLE,
	ADMIN_STATE,
	ADMIN_DESCRIPTOR,
	ADMIN_NAMES,
	ADMIN_SERVERS,
	ADMIN_RIGHTS,
	ADMIN_REGION_RIGHTS,
	ADMIN_REGION,
	ADMIN_PEERS,
	ADMIN_PROCEDURES,

	/* The phases from here on change the cluster, and are refused to HBase 1.x. */

	/* a request that starts a procedure, and the wait for its end */
	ADMIN_CHANGE,
	ADMIN_CHANGING,
	ADMIN_PEER_STARTING,		/* The change has ended, and region servers get time to start the peer. */

	/* the same where a table is disabled first */
	ADMIN_REMOVE_STATE,
	ADMIN_DISABLE,
	ADMIN_DISABLING,
	ADMIN_REMOVE,
	ADMIN_REMOVING,
	ADMIN_ENABLE,
	ADMIN_ENABLING
} admin_phase;

struct rc_admin
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	const rc_host *results;		/* allocates descriptors, and lists of tables and servers */
	rc_retry	retry;
	admin_phase phase;			/* not idle between calls: interrupted */
	unsigned	registry_run;
	rc_server_name server;
	rc_call    *call;			/* the question in flight, or its answer */
	bool		asks_version;	/* That call asks for the master's version, which the question needs. */
	bool		wants_version;	/* The master did not know the question, so it may be of HBase 1.x. */
	rc_capabilities can;		/* This was known of the master when the question was sent. */
	size_t		columns_checked;	/* Before HBase 2.2 permissions are asked for in this many columns so far. */
	bool		by_column;		/* Not all of them have the permission, so each is asked for alone. */
	bool		enabled;		/* the answer to ADMIN_STATE */
	rc_helper	quorum;			/* announces a peer; valid while `abandon` is end_announcement */

	/* of what starts procedures */
	rc_stage	stage;
	bool		unheard;		/* the request was sent, and may have been heard without an answer */
	rc_bytes	table;			/* ours */
	rc_buf		built;			/* what a request holds, made from answers before */
	rc_region_call at_region;	/* locates the region to be split, or asks a region for permissions */
	uint64_t	nonce_group;	/* the master knows a request again by these */
	uint64_t	nonce;
	uint64_t	procedure;
	int64_t		ask_at;			/* when to ask for it the next time */
	int64_t		pause;
	rc_error	why;			/* the failure after which the table is enabled again */

	/* What there is to do still, without waiting, when the admin is closed; NULL: nothing. */
	void		(*abandon) (rc_admin *admin);
};

/* A question: what is sent, and how the answer is taken. */
typedef struct rc_question
{
	const char *method;			/* NULL means that only the version is wanted. */
	const ProtobufCMessage *param;

	/*
	 * A master that is known to lack `needs` is not asked, and RC_TOO_OLD results.  One that lacks
	 * `wants` gets the parameter `older`.  Both are RC_CAN_HBASE_2 unless they are set.
	 */
	rc_capability needs;
	rc_capability wants;
	const ProtobufCMessage *older;
	bool		checks_version; /* The master's version is asked for first. */
	bool		may_be_unknown; /* A master that does not know the method is remembered to lack `needs`. */
	bool		has_no_procedure_in_2_0;	/* It starts one only with RC_CAN_PEER_PROCEDURES. */
} rc_question;

/* Gives a request the admin's current nonce.  The messages that have one share only the names of these fields. */
#define RC_SET_NONCE(request, admin) \
	((request).has_nonce_group = (request).has_nonce = true, \
	 (request).nonce_group = (admin)->nonce_group, (request).nonce = (admin)->nonce)

/* Asks until there is an answer, in admin->call, or a final error, or RC_INTERRUPTED. */
extern rc_status rc_admin_ask(rc_admin *admin, const rc_question *q, rc_error *err);

/*
 * The operation goes on to `phase`, whose answer has been read with this
 * status (ADMIN_IDLE: it ends).  An answer that broke the protocol ends the
 * connection.
 */
extern rc_status rc_admin_answered(rc_admin *admin, rc_status status, admin_phase phase, rc_error *err);

/* Begins with `phase`, or goes on after an interrupt. */
extern void rc_admin_begin(rc_admin *admin, admin_phase phase);

/* The question got no answer: an interrupt leaves all as it is. */
extern rc_status rc_admin_unanswered(rc_admin *admin, rc_status status);

/* Asks for the state of a table, into admin->enabled, and goes on to `phase`. */
extern rc_status rc_admin_ask_state(rc_admin *admin, rc_bytes table, admin_phase phase, rc_error *err);

/* Asks for the descriptor of a table: the answer is in admin->call. */
extern rc_status rc_admin_ask_descriptor(rc_admin *admin, rc_bytes table, rc_error *err);

/* ----- procedure_run.c ----- */

/* The next request is a new one to the master: another nonce, and the clock starts anew. */
extern void rc_admin_go_on(rc_admin *admin, admin_phase phase);

/* Waits until admin->ask_at. */
extern rc_status rc_admin_keep_pause(rc_admin *admin, rc_error *err);

/* rc_admin_ask after pauses that grow, for whether something has ended. */
extern void rc_admin_begin_polls(rc_admin *admin);
extern rc_status rc_admin_poll(rc_admin *admin, const rc_question *q, rc_error *err);

/* A request was answered with the number of its procedure, which is then waited for. */
extern rc_status rc_admin_started(rc_admin *admin, rc_status status, admin_phase phase,
								  rc_error *err);

/* Waits for the procedure to end; RC_OK, or why it failed. */
extern rc_status rc_admin_procedure_end(rc_admin *admin, rc_error *err);

/* Was the request refused, so that no procedure was started? */
extern bool rc_admin_refused(const rc_error *err);

/*
 * From phase ADMIN_CHANGE on: a request that starts a procedure, and the wait
 * for its end, which ends the operation.  Keeps admin->stage.
 */
extern rc_status rc_admin_run(rc_admin *admin, const rc_question *q, rc_error *err);

#endif							/* RC_ADMIN_H */
