/*
 * session.h
 *		Keeps this backend's connections to HBase, and raises their errors.
 *
 * There is a connection for each foreign server and role.  host.c lends regionclient memory, a clock and the
 * one place that waits; raise.c turns its statuses into SQLSTATEs.  Read session.c first, then host.c.
 */
#ifndef HTABLE_SESSION_H
#define HTABLE_SESSION_H

#include "fdw/table/table.h"

#include "lib/ilist.h"

/* ---- shared_cluster.c: what the sessions of this server share ---- */

/* These return the palloc'd keys under which sessions share a cluster's location and Kerberos tickets, or NULL. */
extern char *htable_shared_cluster_key(const HtableServerOptions *options);
extern char *htable_shared_login_key(const HtableServerOptions *options);

/* Returns the number that stands for a cluster's key in other shared memory, or 0. */
extern uint64 htable_shared_cluster_number(const char *key);

/* These are hooks of rc_host, so they neither raise nor wait. */
extern rc_shared htable_shared_cluster_look(const char *key, uint64 stale, rc_cluster *cluster,
											uint64 *generation);
extern void htable_shared_cluster_publish(const char *key, const rc_cluster *cluster, uint64 *generation);
extern rc_shared htable_shared_login_look(const char *key, uint64 stale, const rc_host *host, char **text,
										  uint64 *generation);
extern void htable_shared_login_publish(const char *key, const char *text, uint64 *generation);

/* ---- shared_regions.c: the locations of regions that sessions share ---- */

/* Returns the cluster's number, or 0 if nothing can be shared.  The key may be NULL. */
extern uint64 htable_shared_regions_attach(const char *cluster_key);

/* These work as rc_host.cache_lock and cache_unlock. */
extern void *htable_shared_regions_lock(bool exclusive);
extern void htable_shared_regions_unlock(void);

/* ---- descriptors.c: the file descriptors of all clients of this backend ---- */

typedef struct HtableDescriptorHolder
{
	dlist_node	node;
	rc_client  *client;			/* It is NULL unless the holder has joined. */
} HtableDescriptorHolder;

/* In between, the client's idle connections may be closed for others.  Nothing here raises or waits. */
extern void htable_descriptors_join(HtableDescriptorHolder *holder, rc_client *client);
extern void htable_descriptors_leave(HtableDescriptorHolder *holder);

/* Works as rc_host.fd_acquire, for a holder or for NULL.  ReleaseExternalFD gives the descriptor back. */
extern bool htable_descriptors_acquire(const HtableDescriptorHolder *asker, bool can_wait);

/* Closes the connections that have been idle for long.  The time is that of the hooks' clock. */
extern void htable_descriptors_close_unused(int64 now);

/* ---- activity.c: what sessions do with each region server ---- */

/* Call this before anything is counted.  It may raise for lack of memory. */
extern void htable_activity_attach(void);

/* These are hooks of rc_host, so they neither raise nor wait. */
extern void htable_activity_call(Oid serverid, const rc_call_report *report);
extern void htable_activity_link(Oid serverid, const rc_server_name *server, bool up, int64 waited);

/* Calls that fail with this status are probes and not errors, until RC_OK is given. */
extern void htable_activity_expect(rc_status failure);

/* ---- host.c: hooks for regionclient ---- */

typedef struct HtableHost HtableHost;

/* Makes the host for a foreign server.  All memory of its client lies in a child of `context`. */
extern HtableHost *htable_host_make(MemoryContext context, Oid serverid, const HtableServerOptions *options);
extern const rc_host *htable_host_hooks(HtableHost *host);
extern void htable_host_free(HtableHost *host);

/* Tells the host which client it serves, or with NULL that this is about to be closed. */
extern void htable_host_set_client(HtableHost *host, rc_client *client);

/* Returns the number that stands for the cluster in shared memory, or 0 if nothing is shared. */
extern uint64 htable_host_cluster_number(const HtableHost *host);

/* These get the next row or region, or all of an aggregate.  Their waits let interrupts in, which may raise. */
extern rc_status htable_host_next_row(rc_scanner *scanner, const rc_row **row, rc_error *err);
extern rc_status htable_host_next_region(rc_regionwalk *walk, const rc_bytes **start, rc_error *err);
extern rc_status htable_host_run_aggregate(rc_aggregate *aggregate, rc_error *err);

/* Waits until a time of the hooks' clock.  Interrupts may raise. */
extern void htable_host_pause(HtableHost *host, int64 until);

/*
 * Where sessions share nothing (before PostgreSQL 17), the leader tells a parallel worker where the cluster
 * is.  The second function returns false if this process has not asked itself, or shares what it knows.
 */
extern void htable_host_set_cluster(HtableHost *host, const rc_cluster *cluster);
extern bool htable_host_get_cluster(const HtableHost *host, rc_cluster *cluster);

/*
 * Returns the filter's bytes in the current memory context, and frees the filter.  It raises 53200 if the
 * filter is NULL, which means that there was no memory for it.
 */
extern rc_bytes htable_host_filter_encode(rc_filter *filter, HtableHost *host);

/*
 * An ereport of ASCII text that cannot raise an error.  It leaves a pending cancel for later, and omits the CONTEXT,
 * which might not convert to the client's encoding.
 */
#define htable_report_in_cleanup(elevel, ...) \
	do { \
		ErrorContextCallback *context_stack = error_context_stack; \
		HOLD_INTERRUPTS(); \
		error_context_stack = NULL; \
		ereport(elevel, __VA_ARGS__); \
		error_context_stack = context_stack; \
		RESUME_INTERRUPTS(); \
	} while (0)

/* Room for a region's name and a server's error message. */
#define HTABLE_LOG_LINE		2048

/* Likewise for any text, whose other bytes it replaces in place.  The client logs by it.  `sqlstate` may be 0, `detail` NULL. */
extern void htable_host_log(int elevel, int sqlstate, char *message, char *detail);

/* ---- raise.c: rc_error -> ereport ---- */

/* Returns a palloc'd copy of a server's text, in which bytes that are no text here are replaced. */
extern char *htable_host_text(const char *text);

/* Describes for messages a table, or a namespace, which is given as "name:". */
extern char *htable_host_subject(const char *name);

/* Raises err as an ERROR with the SQLSTATE and words of docs/problems.md. */
extern void htable_host_raise(const rc_error *err, const char *server_name,
							  const char *table_name) pg_attribute_noreturn();

/* ---- session.c: connections of this backend ---- */

/* A batch has at least so many rows by default. */
#define HTABLE_LEAST_BATCH	1000

typedef struct HtableConnection HtableConnection;

/*
 * Returns the connection of a server for a role, and makes one without I/O if needed.  It stays valid until
 * htable_session_release, so ALTER SERVER during a scan leaves the scan its connection.
 */
extern HtableConnection *htable_session_acquire(Oid serverid, Oid userid);

/*
 * These make a connection that the session does not keep, and that ends when it is released.  Between the two
 * calls the current memory context is the connection's.  The options complete `config`, and errors name the subject.
 */
extern HtableConnection *htable_session_begin(Oid userid);
extern HtableConnection *htable_session_open(HtableConnection *connection, HtableServerOptions *options, rc_config config,
											 const char *subject);

/* Works as htable_session_acquire, for a server with storage. */
extern HtableConnection *htable_session_acquire_storage(Oid serverid, Oid userid);

/* Works as htable_session_open, for a connection that reads the files of another one and keeps that open. */
extern HtableConnection *htable_session_open_within(HtableConnection *connection, HtableConnection *storage, rc_config config,
													const char *subject);

/* Would htable_session_acquire work?  It needs a user mapping, and a server that names a cluster. */
extern bool htable_session_can_connect(Oid serverid, Oid userid);
extern void htable_session_release(HtableConnection *connection);

/*
 * A function that needs an acquired connection only until it returns calls these around its work.  After an error
 * in between, the abort of the (sub)transaction releases the connection.  The calls must nest.
 */
extern void htable_session_own(HtableConnection *connection);
extern void htable_session_release_owned(HtableConnection *connection);

/* Returns an acquired connection, which is now released when the current memory context ends. */
extern HtableConnection *htable_session_hold(HtableConnection *connection);

/* Returns the foreign server that a function names.  It raises 42704, or 42501 without USAGE. */
extern Oid	htable_server_for_use(const char *server_name);

/* Returns the session's next connection to the same server's cluster, or NULL.  With `after` NULL it returns the first. */
extern HtableConnection *htable_session_sibling(const HtableConnection *of, HtableConnection *after);
extern const HtableServerOptions *htable_session_options(const HtableConnection *connection);

/* Returns the HBase user of its role, or "". */
extern const char *htable_session_user(const HtableConnection *connection);
extern rc_client *htable_session_client(HtableConnection *connection);
extern HtableHost *htable_session_host(HtableConnection *connection);
extern const char *htable_session_server_name(HtableConnection *connection);
extern Oid	htable_session_server(const HtableConnection *connection);
extern int	htable_session_connect_timeout(const HtableConnection *connection);	/* This is in ms. */
extern void htable_session_set_deadline(HtableConnection *connection);

/* Calls htable_host_raise with the connection's foreign server. */
extern void htable_raise(const HtableConnection *connection, const char *table_name,
						 const rc_error *err) pg_attribute_noreturn();

/* Returns how many rows are worth looking up together, which grows with the servers that the connection knows. */
extern int	htable_session_batch_rows(const HtableConnection *connection);

/* Returns the connection's clock in ms. */
extern int64 htable_session_now(HtableConnection *connection);

/* What begins now takes so many ms at most, until the next htable_session_set_deadline. */
extern void htable_session_hurry(HtableConnection *connection, int timeout);

/* What a connection caches for each HBase table.  The file that is named defines the entry and its expiry. */
typedef enum HtableCacheKind
{
	HTABLE_CACHE_FAMILIES,		/* tablefamilies.c */
	HTABLE_CACHE_ENDPOINTS,		/* endpoints.c */
	HTABLE_CACHE_INDEXES,		/* index.c */
	HTABLE_CACHE_SIZES,			/* sizes.c */
	HTABLE_CACHE_SIZING,		/* sizes.c: one entry for the whole cluster, named "" */
	HTABLE_CACHE_PHOENIX,		/* definition_cache.c */
	HTABLE_CACHE_KINDS
} HtableCacheKind;

/*
 * These return a table's entry, a struct that begins with `char *table_name` and lives as long as the connection.
 * If there is none, the first returns NULL and raises nothing; the second makes one whose other fields are zero.
 */
extern void *htable_cache_find(HtableConnection *connection, HtableCacheKind kind, const char *table_name);
extern void *htable_cache_enter(HtableConnection *connection, HtableCacheKind kind, const char *table_name, Size size);

/* These return the cache of privileges, and the memory that lives as long as the connection. */
extern struct HtableRights **htable_session_rights(HtableConnection *connection);
extern MemoryContext htable_session_context(const HtableConnection *connection);
extern void htable_session_init(void);

/* May the current role see what another one does? */
extern bool htable_session_may_see(Oid role);

/* Notes that this transaction has changed HBase for good, so that it cannot be prepared. */
extern void htable_session_has_written(void);
extern bool htable_session_transaction_has_written(void);

/* Notes that a statement has written rows, so that a ROLLBACK tells that they stay. */
extern void htable_session_leaves_rows(void);

/* These tell whether that was noted, and take the note back. */
extern bool htable_session_has_left_rows(void);
extern void htable_session_forget_left_rows(void);

/* Before COMMIT or PREPARE: finds the connections that end with the transaction, and cancels their delegation tokens. */
extern void htable_session_before_end(void);

/* Closes the connections that no scan holds and the session does not keep.  Raises nothing. */
extern void htable_session_at_end(void);

/* Notes that the time that the statement has left has changed. */
extern void htable_session_renew_deadlines(void);

/* ---- endpoints.c: which of HBase's own coprocessor endpoints a table has ---- */

typedef enum HtableEndpointKind
{
	HTABLE_ENDPOINT_ROWS,		/* This is MultiRowMutationService. */
	HTABLE_ENDPOINT_AGGREGATE,	/* This is AggregateService. */
	HTABLE_ENDPOINT_WRITES,		/* This is HBase's own service for mutations, which a table may refuse. */
	HTABLE_ENDPOINT_KINDS
} HtableEndpointKind;

#define HTABLE_ROWS_CLASS		"org.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint"
#define HTABLE_AGGREGATE_CLASS	"org.apache.hadoop.hbase.coprocessor.AggregateImplementation"

/* Asks the table's first region.  Returns true only if the user surely cannot call HTABLE_ENDPOINT_ROWS there. */
extern bool htable_endpoint_is_missing(HtableConnection *connection, const char *table_name);

/* Asks a row's region, without changing it.  Returns true if it refuses conditional writes of the column. */
extern bool htable_write_is_refused(HtableConnection *connection, const char *table_name, rc_bytes key, rc_column column, rc_error *why);

/* Has somebody found out lately?  Otherwise *there is what was so before. */
extern bool htable_endpoint_is_known(HtableConnection *connection, const char *table_name, HtableEndpointKind kind,
									 bool *there);
extern void htable_endpoint_learn(HtableConnection *connection, const char *table_name, HtableEndpointKind kind,
								  bool there);
extern void htable_endpoint_forget(HtableConnection *connection, const char *table_name, HtableEndpointKind kind);

/* ---- releases.c: what the servers of older HBase releases lack ---- */

/*
 * Returns an array that tells for each row key whether its region server has the capability.  It
 * takes no call where the connections know.  Errors: those of HBase, 0A000 for HBase 1.x.
 */
extern bool *htable_servers_can(HtableConnection *connection, const char *table_name, rc_capability capability,
								const rc_bytes *keys, int n);

/*
 * Takes the filters out of a raw read of several versions, if they would hide versions on the servers
 * where its ranges begin.  The caller must then test the cells itself.
 */
extern void htable_releases_fit_read(HtableConnection *connection, const char *table_name, rc_read *read);

/* Do the ranges of a read begin on servers of HBase 2.3 or later, whose filters have no known faults? */
extern bool htable_releases_filter_exactly(HtableConnection *connection, const char *table_name, const rc_read *read);

/* Tells in NOTICEs what the master lacks, and the region servers where these ranges begin. */
extern void htable_releases_report(HtableConnection *connection, const char *table_name, const rc_range *ranges, int n);

/* ---- master.c: questions to the active master ---- */

/* Makes one try to get an answer, which ends with RC_INTERRUPTED when the backend has an interrupt. */
typedef rc_status (*HtableQuestion) (rc_admin *admin, rc_bytes name, void *answer, rc_error *err);

/* Asks until there is an answer or an error.  The timeout is in ms; 0 means the operation's. */
extern rc_status htable_master_ask(HtableConnection *connection, HtableQuestion q, const char *name, int timeout,
								   void *answer, rc_error *err);

/*
 * Returns the descriptor of a table ("table" or "namespace:table" in UTF-8), or NULL and *err.  It takes at
 * most operation_timeout, and at most `timeout` ms unless that is 0.  The result is in the current memory
 * context, as are the lists below.
 */
extern rc_table_desc *htable_master_try_describe(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/* Does the same in half the time; `enabled` says nothing, and a missing table is RC_ACCESS_DENIED. */
extern rc_table_desc *htable_master_try_families(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/* Does the same, but returns NULL only if HBase's ACLs hide the descriptor.  Other failures are raised. */
extern rc_table_desc *htable_master_describe_if_allowed(HtableConnection *connection,
														const char *table_name);

/*
 * Lists the tables of a namespace, or with NULL all but HBase's own.  A missing namespace raises HV00Q, or
 * with missing_ok returns NULL.
 */
extern rc_table_list *htable_master_tables(HtableConnection *connection, const char *name_space, bool missing_ok);

/*
 * Asks which of the columns may be read or written, as rc_admin_may does.  It returns false and *err without
 * an answer.
 */
extern bool htable_master_may(HtableConnection *connection, const char *table_name, bool write,
							  const rc_column *columns, int ncolumns, bool *allowed, rc_error *err);

/* Asks likewise whether the cluster hides cells from anybody.  The timeout is as in htable_master_ask. */
extern bool htable_master_hides_cells(HtableConnection *connection, int timeout, bool *hides, rc_error *err);

/* Lists the servers of the cluster. */
extern rc_server_list *htable_master_servers(HtableConnection *connection);

/*
 * This describes a change of a table by the master.  `run` makes one try, as HtableQuestion does.  An error at
 * a stage comes with a WARNING of how HBase may have the table now, unless `remains` is NULL there.
 */
typedef struct HtableTableChange
{
	rc_status	(*run) (rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err);
	const char *remains[RC_STAGE_DONE + 1];
	bool		removes_rows;
	rc_bytes	family;			/* If it is not empty, only the cells of this family are removed. */
} HtableTableChange;

/* Errors are about the table, or the namespace "name:", and come with the WARNING. */
extern void htable_master_change(HtableConnection *connection, const char *table_name,
								 const HtableTableChange *change, void *what);

/* Empties a table, which keeps its regions. */
extern const HtableTableChange htable_truncation;

/* ---- secure.c: Kerberos and TLS ---- */

/* Fills in the security that the options want, and loads its library (58P01).  It returns false if they want none. */
extern bool htable_secure_config(const HtableServerOptions *options, rc_security *security);

/* Describes for EXPLAIN who a client is to HBase and how its bytes are protected, or returns NULL. */
extern char *htable_secure_show(const HtableServerOptions *options, const rc_client *client);

/* ---- storage_config.c: HDFS and S3 ---- */

/* Returns the client's configuration for a server with storage, and loads the library for HTTP if it is needed (58P01). */
extern rc_storage_config *htable_storage_config(const HtableServerOptions *options);

/* ---- rights.c: what HBase shows the user ---- */

/*
 * Raises or warns, as option partial_reads says, when HBase would leave out a part
 * of the table; always raises if what is read decides on what is written.
 * Errors: 42501, and what becomes of asking the master.
 */
extern void htable_rights_check(HtableConnection *connection, const HtableMapping *mapping, bool decides);

/* Raises 42501 if the user may not write all of these columns. */
extern void htable_rights_check_write(HtableConnection *connection, const char *table_name,
									  const rc_column *columns, int ncolumns);

/* May HBase hide cells from anybody?  That is assumed if the master does not answer in so many ms. */
extern bool htable_rights_exist(HtableConnection *connection, int timeout);

/* Notes that the declaration of a foreign table has changed, or with InvalidOid that of any.  It raises nothing. */
extern void htable_rights_forget(struct HtableRights *rights, Oid relid);

/* ---- tablefamilies.c: the column families of tables, known to a connection ---- */

typedef rc_family_desc HtableFamily;

typedef struct HtableFamilies
{
	int			n;
	const HtableFamily *families;
} HtableFamilies;

/*
 * Returns the families of a table, which are valid as long as the connection.  If that does not know them, the
 * master is asked for at most `timeout` ms.  Without an answer the result is NULL and *err, which is
 * remembered for a while.  A timeout of 0 is the operation's, and asks in any case.  Only a cancel raises.
 */
extern const HtableFamilies *htable_families_learn(HtableConnection *connection,
												   const char *table_name, int timeout,
												   rc_error *err);

/* Returns them as they are at this moment, in the current memory context. */
extern const HtableFamilies *htable_families_now(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/* Returns NULL if the table has no such family. */
extern const HtableFamily *htable_families_find(const HtableFamilies *families, rc_bytes name);

/* What is known of the table's families is no longer so. */
extern void htable_families_forget(HtableConnection *connection, const char *table_name);

#endif							/* HTABLE_SESSION_H */
