/*
 * admin.h
 *		Internal declarations of rc_admin: sending requests to the master.
 */
#ifndef RC_ADMIN_H
#define RC_ADMIN_H

#include "regionclient/link/link.h"
#include "regionclient/cluster/quorum_run.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/base/retry.h"

#define RC_MASTER_SERVICE	"MasterService"

/* The step that an admin operation has reached. */
typedef enum admin_phase
{
	ADMIN_IDLE,
	ADMIN_STATE,
	ADMIN_DESCRIPTOR,
	ADMIN_NAMES,
	ADMIN_SERVERS,
	ADMIN_PERMISSIONS,
	ADMIN_REGION_PERMISSIONS,
	ADMIN_REGION,
	ADMIN_PEERS,
	ADMIN_PROCEDURES,

	/* The phases from here on change the cluster, and are refused to HBase 1.x. */

	/* Sending a request that starts a procedure, and waiting for the procedure to end. */
	ADMIN_CHANGE,
	ADMIN_CHANGING,
	ADMIN_PEER_STARTING,		/* The change has ended, and region servers get time to start the peer. */

	/* Requests and waits of an operation that disables the table first. */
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
	rc_child	child;			/* must be first; the client may be closed before the admin */
	rc_client  *client;
	const rc_host *results;		/* allocates descriptors, and lists of tables and servers */
	rc_retry	retry;
	admin_phase phase;			/* ADMIN_IDLE between API calls, unless one was interrupted */
	unsigned	registry_run;
	rc_server_name server;
	rc_call    *call;			/* the RPC in flight, or its response */
	bool		asks_version;	/* `call` fetches the master's version, which the request needs first */
	bool		wants_version;	/* the master did not know the method, so it may be HBase 1.x */
	rc_capabilities can;		/* the master's capabilities as known when the request was sent */
	size_t		columns_checked;	/* columns whose permissions have been checked (before HBase 2.2) */
	bool		by_column;		/* the combined check failed, so each column is checked separately */
	struct rc_metascan *meta_scan;	/* the search for the security tables, while it is in flight */
	bool		enabled;		/* table state fetched in ADMIN_STATE */
	rc_helper	quorum;			/* announces a peer; valid while `abandon` is end_peer_znode_update */

	/* State of operations that start procedures. */
	rc_stage	stage;
	bool		unheard;		/* the request may have reached the master although no response came */
	rc_bytes	table;			/* table name; a copy owned by the admin */
	rc_buf		built;			/* serialized part of a request, built from earlier responses */
	rc_region_call at_region;	/* locates the region to be split, or asks a region for permissions */
	uint64_t	nonce_group;	/* with `nonce`, lets the master recognize a resent request */
	uint64_t	nonce;
	uint64_t	procedure;
	int64_t		ask_at;			/* time of the next poll of the procedure */
	int64_t		pause;
	rc_error	why;			/* the error to report once the disabled table has been enabled again */

	/* Non-blocking cleanup to run when the admin is closed, or NULL. */
	void		(*abandon) (rc_admin *admin);
};

/* A request to the master, with the capabilities that it depends on. */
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
	bool		checks_version; /* fetch the master's version before sending */
	bool		may_be_unknown; /* if the master lacks the method, remember that it lacks `needs` */
	bool		has_no_procedure_in_2_0;	/* the request starts a procedure only with RC_CAN_PEER_PROCEDURES */
} rc_question;

/* Sets the admin's current nonce in a request.  A macro, because the request types share only the field names. */
#define RC_SET_NONCE(request, admin) \
	((request).has_nonce_group = (request).has_nonce = true, \
	 (request).nonce_group = (admin)->nonce_group, (request).nonce = (admin)->nonce)

/* Sends a request, with retries, until there is a response in admin->call, a final error, or RC_INTERRUPTED. */
extern rc_status rc_admin_ask(rc_admin *admin, const rc_question *q, rc_error *err);

/*
 * Finishes with a response whose parsing gave `status`, and moves the operation to `phase` (ADMIN_IDLE ends it).  A
 * protocol violation closes the connection.
 */
extern rc_status rc_admin_answered(rc_admin *admin, rc_status status, admin_phase phase, rc_error *err);

/* Starts an operation in `phase`, or resumes the current one after an interrupt. */
extern void rc_admin_begin(rc_admin *admin, admin_phase phase);

/* Ends the operation with `status`, unless that is RC_INTERRUPTED, which leaves it ready to resume. */
extern rc_status rc_admin_unanswered(rc_admin *admin, rc_status status);

/* Fetches a table's state into admin->enabled, and moves the operation to `phase`. */
extern rc_status rc_admin_ask_state(rc_admin *admin, rc_bytes table, admin_phase phase, rc_error *err);

/* Asks for the descriptor of a table: the answer is in admin->call. */
extern rc_status rc_admin_ask_descriptor(rc_admin *admin, rc_bytes table, rc_error *err);

/* ----- procedure_run.c ----- */

/* Moves to `phase` for a new request to the master, with a new nonce and a restarted timeout. */
extern void rc_admin_go_on(rc_admin *admin, admin_phase phase);

/* Waits until admin->ask_at. */
extern rc_status rc_admin_keep_pause(rc_admin *admin, rc_error *err);

/*
 * Poll the master until a request has completed. rc_admin_poll is rc_admin_ask after a delay that grows with each call.
 */
extern void rc_admin_begin_polls(rc_admin *admin);
extern rc_status rc_admin_poll(rc_admin *admin, const rc_question *q, rc_error *err);

/* Reads the procedure id from the response to a request, and prepares to wait for that procedure. */
extern rc_status rc_admin_started(rc_admin *admin, rc_status status, admin_phase phase,
								  rc_error *err);

/* Waits for the procedure to end.  Returns RC_OK, or the procedure's error. */
extern rc_status rc_admin_procedure_end(rc_admin *admin, rc_error *err);

/* Was the request refused, so that no procedure was started? */
extern bool rc_admin_refused(const rc_error *err);

/*
 * Runs an operation from phase ADMIN_CHANGE: sends a request that starts a procedure, and waits for the procedure to
 * end.  Keeps admin->stage up to date.
 */
extern rc_status rc_admin_run(rc_admin *admin, const rc_question *q, rc_error *err);

#endif							/* RC_ADMIN_H */
