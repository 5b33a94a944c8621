/*
 * session.h
 *		Connections of this backend to HBase, and what becomes of its errors.
 *
 * In come a server and a role; out comes a connection, which lives as long as the
 * session likes.  host.c lends regionclient memory, a clock and the one place that
 * waits; raise.c turns its statuses into SQLSTATEs.  Read session.c first, then host.c.
 */
#ifndef HTABLE_SESSION_H
#define HTABLE_SESSION_H

#include "fdw/table/table.h"

/* ---- shared_cluster.c: what the sessions of this server share ---- */

/*
 * The keys under which the options of a server share what is known of its cluster, and
 * tickets of Kerberos, palloc'd; NULL: nothing is shared.
 */
extern char *htable_shared_cluster_key(const HtableServerOptions *options);
extern char *htable_shared_login_key(const HtableServerOptions *options);

/* As rc_host's hooks: raise nothing, wait for nothing. */
extern rc_shared htable_shared_cluster_look(const char *key, uint64 stale, rc_cluster *cluster,
											uint64 *generation);
extern void htable_shared_cluster_publish(const char *key, const rc_cluster *cluster, uint64 *generation);
extern rc_shared htable_shared_login_look(const char *key, uint64 stale, const rc_host *host, char **text,
										  uint64 *generation);
extern void htable_shared_login_publish(const char *key, const char *text, uint64 *generation);

/* ---- activity.c: what sessions do with each region server ---- */

/* Before anything is counted.  Errors: no memory. */
extern void htable_activity_attach(void);

/* As rc_host's hooks: raise nothing, wait for nothing. */
extern void htable_activity_call(Oid serverid, const rc_call_report *report);
extern void htable_activity_link(Oid serverid, const rc_server_name *server, bool up, int64 waited);

/* Calls that fail with this status are probes and not errors, until RC_OK is given. */
extern void htable_activity_expect(rc_status failure);

/* ---- host.c: hooks for regionclient ---- */

typedef struct HtableHost HtableHost;

/* A host whose client's memory all lies in a child of `context`, for a foreign server with these options. */
extern HtableHost *htable_host_make(MemoryContext context, Oid serverid, const HtableServerOptions *options);
extern const rc_host *htable_host_hooks(HtableHost *host);
extern void htable_host_free(HtableHost *host);

/* The next row or region, or all of an aggregate, as regionclient has it; waits let interrupts in, whose errors are raised. */
extern rc_status htable_host_next_row(rc_scanner *scanner, const rc_row **row, rc_error *err);
extern rc_status htable_host_next_region(rc_regionwalk *walk, const rc_bytes **start, rc_error *err);
extern rc_status htable_host_run_aggregate(rc_aggregate *aggregate, rc_error *err);

/* Waits until a time of the hooks' clock.  Errors: those of interrupts. */
extern void htable_host_pause(HtableHost *host, int64 until);

/*
 * Where sessions share nothing (before PostgreSQL 17), a parallel worker is told
 * by its leader where the cluster is.  get: false when this process has not
 * asked itself, or shares what it knows.
 */
extern void htable_host_set_cluster(HtableHost *host, const rc_cluster *cluster);
extern bool htable_host_get_cluster(const HtableHost *host, rc_cluster *cluster);

/*
 * The filter's bytes in the current context; frees the filter, of which NULL is
 * one that there was no memory for.  Errors: 53200.
 */
extern rc_bytes htable_host_filter_encode(rc_filter *filter, HtableHost *host);

/* ---- raise.c: rc_error -> ereport ---- */

/* Text of a server's as it can be shown: palloc'd, bytes that are no text here replaced. */
extern char *htable_host_text(const char *text);

/* For messages: a table with its name, or a namespace, which is given as "name:". */
extern char *htable_host_subject(const char *name);

/* Raises err as an ERROR with the SQLSTATE and words of docs/problems.md. */
extern void htable_host_raise(const rc_error *err, const char *server_name,
							  const char *table_name) pg_attribute_noreturn();

/* ---- session.c: connections of this backend ---- */

typedef struct HtableConnection HtableConnection;

/*
 * The connection of a server for a role; makes one when needed (no I/O).  It
 * stays valid until htable_session_release.  In shape of a reference count:
 * ALTER SERVER during a scan leaves the scan its connection.
 */
extern HtableConnection *htable_session_acquire(Oid serverid, Oid userid);

/*
 * These make a connection that the session does not keep, and that ends when it is released.  Between the two
 * calls the current memory context is the connection's.  The options complete `config`, and errors name the subject.
 */
extern HtableConnection *htable_session_begin(Oid userid);
extern HtableConnection *htable_session_open(HtableConnection *connection, HtableServerOptions *options, rc_config config,
											 const char *subject);

/* Is there a user mapping for the role or for PUBLIC? */
extern bool htable_has_user_mapping(Oid serverid, Oid userid);

/* Would htable_session_acquire work?  Not for a role without a mapping, or a server without servers. */
extern bool htable_session_can_connect(Oid serverid, Oid userid);
extern void htable_session_release(HtableConnection *connection);

/* The same for a function that is given a server's name.  Errors: 42704, 42501 without USAGE. */
extern HtableConnection *htable_session_acquire_by_name(const char *server_name);

/* The session's connections to the same server, one after the other; NULL: the first, no more. */
extern HtableConnection *htable_session_sibling(const HtableConnection *of, HtableConnection *after);
extern const HtableServerOptions *htable_session_options(const HtableConnection *connection);

/* As whom its role comes to HBase; "" for none. */
extern const char *htable_session_user(const HtableConnection *connection);
extern bool htable_session_updatable(const HtableConnection *connection);
extern rc_client *htable_session_client(HtableConnection *connection);
extern HtableHost *htable_session_host(HtableConnection *connection);
extern const char *htable_session_server_name(HtableConnection *connection);
extern int	htable_session_connect_timeout(const HtableConnection *connection);	/* ms */
extern void htable_session_set_deadline(HtableConnection *connection);

/* ms of the connection's clock. */
extern int64 htable_session_now(HtableConnection *connection);

/* What begins now takes so many ms at most, until the next htable_session_set_deadline. */
extern void htable_session_hurry(HtableConnection *connection, int timeout);

/* tablefamilies.c's own: what it knows of tables, and the memory that lives as long as the connection. */
extern List **htable_session_families(HtableConnection *connection);
extern struct HtableRights **htable_session_rights(HtableConnection *connection);	/* rights.c's */
extern struct HtableTableSizes **htable_session_sizes(HtableConnection *connection);	/* sizes.c's */
extern struct HtableEndpoint **htable_session_endpoints(HtableConnection *connection);	/* endpoints.c's */
extern MemoryContext htable_session_context(const HtableConnection *connection);
extern void htable_session_init(void);

/* May the current role see what another one does? */
extern bool htable_session_may_see(Oid role);

/* This transaction has changed what HBase has, for good: it cannot be prepared. */
extern void htable_session_has_written(void);

/* Rows of a statement that has succeeded: a ROLLBACK is to tell that they stay. */
extern void htable_session_leaves_rows(void);

/* From here on COMMIT writes what the transaction has changed. */
extern void htable_session_commits(void);

/* What time the statement has left has changed. */
extern void htable_session_renew_deadlines(void);

/* ---- endpoints.c: which of HBase's own coprocessor endpoints a table has ---- */

typedef enum HtableEndpointKind
{
	HTABLE_ENDPOINT_ROWS,		/* MultiRowMutationService */
	HTABLE_ENDPOINT_AGGREGATE	/* AggregateService */
} HtableEndpointKind;

/* Has somebody found out lately?  Else *there is what was so before. */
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

/* Tells in NOTICEs what the master lacks, and the region servers where these ranges begin. */
extern void htable_releases_report(HtableConnection *connection, const char *table_name, const rc_range *ranges, int n);

/* ---- master.c: questions to the active master ---- */

/* One try to get an answer, which ends with RC_INTERRUPTED when the backend is wanted. */
typedef rc_status (*HtableQuestion) (rc_admin *admin, rc_bytes name, void *answer, rc_error *err);

/* How the question ends: RC_OK, or what *err tells.  timeout: ms, 0: the operation's. */
extern rc_status htable_master_ask(HtableConnection *connection, HtableQuestion q, const char *name, int timeout,
								   void *answer, rc_error *err);

/*
 * What HBase says of a table ("table" or "namespace:table", UTF-8); NULL and
 * *err where it does not.  Takes at most operation_timeout, and at most
 * `timeout` ms unless that is 0.  The answer is memory of the connection's:
 * free it with rc_table_desc_free before the connection is released.
 */
extern rc_table_desc *htable_master_try_describe(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/*
 * The same in half the time; `enabled` says nothing, and a missing table is
 * RC_ACCESS_DENIED.
 */
extern rc_table_desc *htable_master_try_families(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/*
 * The same, but NULL only where HBase's ACLs do not let the user see the
 * descriptor.  Other failures are raised, as errors of the table.
 */
extern rc_table_desc *htable_master_describe_if_allowed(HtableConnection *connection,
														const char *table_name);

/* The tables of a namespace (NULL: all but HBase's own), to be freed by rc_table_list_free.  HV00Q: there is none. */
extern rc_table_list *htable_master_tables(HtableConnection *connection, const char *name_space);

/* The same, but NULL where there is no such namespace. */
extern rc_table_list *htable_master_tables_if_any(HtableConnection *connection,
												  const char *name_space);

/* Which of the columns may be read, or written, as rc_admin_may; false and *err: it is not told. */
extern bool htable_master_may(HtableConnection *connection, const char *table_name, bool write,
							  const rc_column *columns, int ncolumns, bool *allowed, rc_error *err);

/* Does the cluster hide cells from anybody, as rc_admin_hides_cells; false and *err: it is not told, in so many ms (0: the operation's time-out). */
extern bool htable_master_hides_cells(HtableConnection *connection, int timeout, bool *hides, rc_error *err);

/* The servers of the cluster, to be freed by rc_server_list_free. */
extern rc_server_list *htable_master_servers(HtableConnection *connection);

/*
 * A change of a table by the master: one try, which ends with RC_INTERRUPTED
 * when the backend is wanted, and what the WARNING says that comes with an error
 * after it was begun: how HBase may have the table now, by stage; NULL: nothing.
 */
typedef struct HtableTableChange
{
	rc_status	(*run) (rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err);
	const char *remains[RC_STAGE_DONE + 1];
} HtableTableChange;

/* Errors are about the table, or the namespace "name:", and come with the WARNING. */
extern void htable_master_change(HtableConnection *connection, const char *table_name,
								 const HtableTableChange *change, void *what);

/* Empties a table, which keeps its regions; likewise. */
extern void htable_master_truncate(HtableConnection *connection, const char *table_name);

/* ---- secure.c: Kerberos and TLS ---- */

/*
 * What the options want of connections; false: neither.  Loads the library that has
 * them.  Errors: 58P01 when it is not there.
 */
extern bool htable_secure_config(const HtableServerOptions *options, rc_security *security);

/* Who a client is to HBase, and how its bytes are kept, for EXPLAIN; NULL: all is open. */
extern char *htable_secure_show(const HtableServerOptions *options, const rc_client *client);

/* ---- rights.c: what HBase shows the user ---- */

/*
 * Raises or warns, as option partial_reads says, when HBase would leave out a part
 * of the table; always raises if what is read decides on what is written.
 * Errors: 42501, and what becomes of asking the master.
 */
extern void htable_rights_check(HtableConnection *connection, const HtableMapping *mapping, bool decides);

/* 42501 if the user may not write all of these columns. */
extern void htable_rights_check_write(HtableConnection *connection, const char *table_name,
									  const rc_column *columns, int ncolumns);

/* May HBase hide cells from anybody?  Also where the master does not say, in so many ms. */
extern bool htable_rights_exist(HtableConnection *connection, int timeout);

/* The declaration of a foreign table has changed (InvalidOid: of any).  Raises nothing. */
extern void htable_rights_forget(struct HtableRights *rights, Oid relid);

/* ---- tablefamilies.c: the column families of tables, known to a connection ---- */

typedef struct HtableFamily
{
	rc_bytes	name;
	int			max_versions;	/* kept of a column */
	int			min_versions;	/* ... also when older than ttl */
	int			ttl;			/* seconds, or RC_TTL_FOREVER */
	rc_keep_deleted keep_deleted;
	bool		is_mob;			/* longer values than this are kept in files of their own */
	int			mob_threshold;	/* bytes */
} HtableFamily;

typedef struct HtableFamilies
{
	int			n;
	HtableFamily *families;
} HtableFamilies;

/*
 * The families of a table ("table" or "namespace:table", UTF-8), valid as long as
 * the connection.  The master is asked when the connection does not know them, in
 * at most `timeout` ms.  NULL and *err when it does not tell, which is remembered
 * for a while; who must know gives 0 for the operation's time-out, and asks in any
 * case.  Errors: a cancel.
 */
extern const HtableFamilies *htable_families_learn(HtableConnection *connection,
												   const char *table_name, int timeout,
												   rc_error *err);

/* The same as they are at this moment, in the current memory context. */
extern const HtableFamilies *htable_families_now(HtableConnection *connection,
												 const char *table_name, int timeout,
												 rc_error *err);

/* NULL: the table has no such family. */
extern const HtableFamily *htable_families_find(const HtableFamilies *families, rc_bytes name);

/* What is known of the table's families is no longer so. */
extern void htable_families_forget(HtableConnection *connection, const char *table_name);

#endif							/* HTABLE_SESSION_H */
