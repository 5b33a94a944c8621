/*
 * manage.h
 *		Tables, their regions and the servers: looking at them, and changing tables.
 *		Public; comes with regionclient.h, which says the rules.
 *
 * Everything that changes a table is done by the master, in procedures that end
 * whether anybody waits or not.  So these functions tell how far it got, in
 * *stage, whatever they return, RC_INTERRUPTED too.  Nothing is undone here but
 * what is said.  After RC_INTERRUPTED the same call with the same arguments goes
 * on, or rc_admin_close gives up.
 */
#ifndef REGIONCLIENT_MANAGE_H
#define REGIONCLIENT_MANAGE_H

#include "capability.h"
#include "read.h"

/*
 * What the active master says of tables.  Everything here is asked of it anew:
 * who wants to remember an answer keeps it.
 */

/* An attribute of a table or family, as HBase writes it: mostly text. */
typedef struct rc_attribute
{
	rc_bytes	name;
	rc_bytes	value;
} rc_attribute;

typedef enum rc_keep_deleted
{
	RC_KEEP_DELETED_FALSE,
	RC_KEEP_DELETED_TRUE,		/* deleted cells are kept as others are */
	RC_KEEP_DELETED_TTL			/* ... until they expire */
} rc_keep_deleted;

#define RC_TTL_FOREVER	INT32_MAX

/* A column family: how long the past is kept, and every attribute it has. */
typedef struct rc_family_desc
{
	rc_bytes	name;
	int32_t		max_versions;	/* VERSIONS kept of a column */
	int32_t		min_versions;	/* ... also when older than ttl */
	int32_t		ttl;			/* seconds, or RC_TTL_FOREVER */
	rc_keep_deleted keep_deleted;
	bool		is_mob;			/* longer values than this are kept in files of their own */
	int32_t		mob_threshold;	/* bytes */
	const rc_attribute *attributes;
	size_t		nattributes;
} rc_family_desc;

typedef struct rc_table_desc
{
	rc_bytes	name;			/* "table" or "namespace:table" */
	bool		enabled;
	const rc_family_desc *families;
	size_t		nfamilies;
	const rc_attribute *attributes;
	size_t		nattributes;
} rc_table_desc;

typedef struct rc_table_list
{
	const rc_bytes *names;		/* "table" or "namespace:table" */
	size_t		n;
} rc_table_list;

/*
 * Asks the master one question after the other.  After RC_INTERRUPTED only
 * the same question may follow, or rc_admin_close.  A master that fails over
 * or is not ready is waited for, up to operation_timeout and at most `timeout`
 * ms for each question (0: no such limit); as long as the cluster was never
 * reached, a master that is not there is an error after connect_timeout:
 * RC_MASTER_UNAVAILABLE or RC_CONNECT_FAILED.
 */
typedef struct rc_admin rc_admin;

extern rc_status rc_admin_open(rc_client *client, int timeout, rc_admin **admin, rc_error *err);

/* Allocates descriptors, and lists of tables and servers, by this host instead of the client's. */
extern void rc_admin_set_result_host(rc_admin *admin, const rc_host *host);

/*
 * The descriptor of a table, which may be disabled; the caller's until
 * rc_table_desc_free, also after the client is closed.  RC_TABLE_MISSING;
 * RC_ACCESS_DENIED: HBase's ACLs want ADMIN or CREATE on the table.
 */
extern rc_status rc_admin_describe_table(rc_admin *admin, rc_bytes table,
										 rc_table_desc **desc, rc_error *err);

/*
 * The same in half the time, but `enabled` says nothing, and RC_ACCESS_DENIED comes
 * for a missing table, too.
 */
extern rc_status rc_admin_describe_families(rc_admin *admin, rc_bytes table,
											rc_table_desc **desc, rc_error *err);

/*
 * The tables of a namespace ("default" for those without), in no order; data
 * NULL: of all namespaces but HBase's own.  The caller's until rc_table_list_free.  HBase's ACLs leave out tables on which
 * the user has no rights.  RC_NAMESPACE_MISSING.
 */
extern rc_status rc_admin_list_tables(rc_admin *admin, rc_bytes name_space,
									  rc_table_list **list, rc_error *err);

/* Finds out whether the master has a capability that its version tells. */
extern rc_status rc_admin_can(rc_admin *admin, rc_capability capability, bool *present, rc_error *err);

/* Has the cluster permissions or labels, so that somebody may not see all cells?  Everybody may ask. */
extern rc_status rc_admin_hides_cells(rc_admin *admin, bool *hides, rc_error *err);

/*
 * Which of these columns the user may read, or write: single columns, families, or the whole
 * table, which has no name here.  Everybody may ask, where rc_admin_hides_cells says so.
 */
extern rc_status rc_admin_may(rc_admin *admin, rc_bytes table, bool write, const rc_column *columns,
							  size_t ncolumns, bool *may, rc_error *err);

/* Frees it without waiting; what is in flight is thrown away.  NULL is allowed. */
extern void rc_admin_close(rc_admin *admin);

extern void rc_table_desc_free(rc_table_desc *desc);	/* NULL is allowed */
extern void rc_table_list_free(rc_table_list *list);

/*
 * A walk over the regions of a table in key order, from the first to the last.
 * Reads nothing of the table itself.
 */
typedef struct rc_regionwalk rc_regionwalk;

extern rc_status rc_regionwalk_open(rc_client *client, rc_bytes table,
									rc_regionwalk **walk, rc_error *err);

/*
 * Where the next region begins, valid until the next call; NULL at the end.
 * After an error other than RC_INTERRUPTED only rc_regionwalk_close may follow.
 */
extern rc_status rc_regionwalk_next(rc_regionwalk *walk, const rc_bytes **start, rc_error *err);

/* Returns where the region given out last ends, or an empty key for the table's end.  It is valid as its start is. */
extern rc_bytes rc_regionwalk_end(const rc_regionwalk *walk);

/*
 * Goes to the region that holds the key, which is the next one given out.  Regions behind `until`, unless
 * that is empty, are not looked up in advance.
 */
extern rc_status rc_regionwalk_seek(rc_regionwalk *walk, rc_bytes key, rc_bytes until, rc_error *err);

/* Frees it without waiting.  NULL is allowed. */
extern void rc_regionwalk_close(rc_regionwalk *walk);

/*
 * How large the regions of a table are.  Region servers tell it without reading
 * anything: in whole MB, what is in files as if it were not compressed, and
 * what is in memory still.  A region that has little of either counts as 1,
 * and one that has nothing as 0.
 */
typedef struct rc_region_size
{
	rc_bytes	start;			/* where the region begins */
	bool		known;			/* its server told */
	uint64_t	stored_mb;
	uint64_t	memory_mb;
	double		regions;		/* About so many regions of this size lie between its start and the next one's. */
} rc_region_size;

typedef struct rc_table_sizes
{
	const rc_region_size *regions;	/* They are in key order. */
	size_t		n;
	size_t		listed;			/* So many of the first are single regions.  The others are a sample. */
	double		servers;		/* The regions are on about so many. */
} rc_table_sizes;

typedef struct rc_sizing_request
{
	rc_bytes	table;
	rc_bytes	start;			/* The regions with keys from here up to before the next are wanted. */
	rc_bytes	stop;			/* An empty key is the table's end. */
	int			servers;		/* At most so many are asked. */
	int			patience;		/* Once one has answered, the others have so many ms in all; 0 means no such limit. */
} rc_sizing_request;

typedef struct rc_sizing rc_sizing;

extern rc_status rc_sizing_open(rc_client *client, const rc_sizing_request *request, rc_sizing **sizing,
								rc_error *err);

/*
 * Gives the sizes, which are valid until rc_sizing_close.  Each server is asked once.  The regions of
 * those that are not asked or do not answer, and regions that are not open, are not known; no answer at
 * all is an error.  After an error (*sizes)->listed is 0 if hbase:meta has named no region, and unless
 * the error is RC_INTERRUPTED only rc_sizing_close may follow.
 */
extern rc_status rc_sizing_read(rc_sizing *sizing, const rc_table_sizes **sizes, rc_error *err);

/* Frees it without waiting; what is in flight is thrown away.  NULL is allowed. */
extern void rc_sizing_close(rc_sizing *sizing);

typedef enum rc_stage
{
	RC_STAGE_UNTOUCHED,			/* nothing was asked for, or it was refused: all is as it was */
	RC_STAGE_DISABLING,			/* the table has its rows, but is disabled, or about to be */
	RC_STAGE_ASKED,				/* asked for: it is done, or being done, or was not heard */
	RC_STAGE_DONE
} rc_stage;

/* What is known of regions is forgotten: the table's were changed. */
extern void rc_client_forget_table(rc_client *client, rc_bytes table);

/*
 * Empties an enabled table: disables it and has the master make it anew, with
 * the same regions if preserve_splits, which enables it again.  When emptying
 * fails after the table was disabled, it is enabled again first; *stage is then
 * RC_STAGE_UNTOUCHED if that succeeded.  Closing the admin in between (cancel)
 * in stage RC_STAGE_DISABLING asks for that too, without waiting.
 * RC_TABLE_MISSING, RC_TABLE_DISABLED: it was not enabled before;
 * RC_ACCESS_DENIED: HBase's ACLs want ADMIN or CREATE on the table.
 */
extern rc_status rc_admin_truncate_table(rc_admin *admin, rc_bytes table, bool preserve_splits,
										 rc_stage *stage, rc_error *err);

/*
 * Deletes a table that is disabled, or, when `disable`, disables it first, with
 * the same way back as truncation; else RC_TABLE_ENABLED.  RC_TABLE_MISSING,
 * RC_ACCESS_DENIED.
 */
extern rc_status rc_admin_drop_table(rc_admin *admin, rc_bytes table, bool disable,
									 rc_stage *stage, rc_error *err);

/*
 * A column family to be made, or what is to change of one: attributes and
 * settings by HBase's names, values as text.  What is not given is HBase's
 * default, or stays as it is.
 */
typedef struct rc_family_spec
{
	rc_bytes	name;
	const rc_attribute *attributes; /* VERSIONS, TTL ... */
	size_t		nattributes;
	const rc_attribute *settings;	/* of hbase-site.xml, for this family alone */
	size_t		nsettings;
} rc_family_spec;

/*
 * Makes a table whose regions begin at the split keys, which must be sorted,
 * unlike each other and not empty; returns when all regions are open.
 * RC_TABLE_EXISTS, RC_NAMESPACE_MISSING, RC_ACCESS_DENIED; RC_BAD_SCHEMA: HBase
 * does not take an attribute.  `coprocessor` is NULL, or as in the next function.
 */
extern rc_status rc_admin_create_table(rc_admin *admin, rc_bytes table,
									   const rc_family_spec *families, size_t nfamilies,
									   const rc_bytes *split_keys, size_t nsplit_keys,
									   const char *coprocessor, rc_stage *stage, rc_error *err);

/*
 * Adds a coprocessor to a table or removes it, which reopens its regions unless there is nothing to do.  A region
 * server that lacks the class aborts.
 */
extern rc_status rc_admin_set_coprocessor(rc_admin *admin, rc_bytes table, const char *class, bool enabled, rc_stage *stage, rc_error *err);

/*
 * Makes a namespace, and deletes one.  RC_NAMESPACE_EXISTS, RC_NAMESPACE_MISSING,
 * RC_ACCESS_DENIED; RC_NOT_POSSIBLE: it has tables, or is HBase's own.
 */
extern rc_status rc_admin_create_namespace(rc_admin *admin, rc_bytes name, rc_stage *stage,
										   rc_error *err);
extern rc_status rc_admin_drop_namespace(rc_admin *admin, rc_bytes name, rc_stage *stage,
										 rc_error *err);

typedef enum rc_family_change
{
	RC_FAMILY_ADD,
	RC_FAMILY_ALTER,			/* attributes that are not given stay as they are */
	RC_FAMILY_DROP				/* with its cells */
} rc_family_change;

/*
 * Changes the families of a table, and returns when its regions have been
 * opened anew with that.  RC_TABLE_MISSING, RC_FAMILY_EXISTS, RC_FAMILY_MISSING,
 * RC_ACCESS_DENIED, RC_BAD_SCHEMA; RC_NOT_POSSIBLE: it is the only family.
 */
extern rc_status rc_admin_change_family(rc_admin *admin, rc_bytes table, rc_family_change change,
										const rc_family_spec *family,
										rc_stage *stage, rc_error *err);

/*
 * Splits the region that holds the key, which becomes the first key of the
 * second half.  RC_BOUNDARY: a region begins there already; RC_NOT_POSSIBLE: HBase
 * does not want to, mostly since the region was split a short time ago.
 */
extern rc_status rc_admin_split_region(rc_admin *admin, rc_bytes table, rc_bytes key,
									   rc_stage *stage, rc_error *err);

/*
 * Flushes a table and takes a snapshot of it, which the master deletes after ttl seconds (0:
 * as its configuration says); and deletes one.  RC_SNAPSHOT_EXISTS, RC_SNAPSHOT_MISSING;
 * RC_ACCESS_DENIED: HBase's ACLs want ADMIN; RC_TOO_OLD: a ttl needs RC_CAN_SNAPSHOT_TTL.
 */
extern rc_status rc_admin_take_snapshot(rc_admin *admin, rc_bytes table, const char *name, int64_t ttl, rc_error *err);
extern rc_status rc_admin_drop_snapshot(rc_admin *admin, const char *name, rc_error *err);

/*
 * Which tables are enabled: all of them, in no order, but for hbase:meta, which
 * always is.  Needs no permission on them.
 */
typedef struct rc_table_state
{
	rc_bytes	name;			/* "table" or "namespace:table" */
	bool		enabled;		/* or about to be */
} rc_table_state;

typedef struct rc_tablestates rc_tablestates;

extern rc_status rc_tablestates_open(rc_client *client, rc_tablestates **states, rc_error *err);

/* The next one, valid until the next call; NULL at the end.  As rc_scanner_next. */
extern rc_status rc_tablestates_next(rc_tablestates *states, const rc_table_state **state,
									 rc_error *err);

/* Frees it without waiting.  NULL is allowed. */
extern void rc_tablestates_close(rc_tablestates *states);

/*
 * The servers of the cluster, as the master knows them.  What region servers
 * have to do is what they told it last, some seconds ago.
 */
typedef enum rc_server_role
{
	RC_SERVER_MASTER,			/* the active one */
	RC_SERVER_BACKUP_MASTER,
	RC_SERVER_REGION,
	RC_SERVER_DEAD				/* a region server that has died, and not come back */
} rc_server_role;

typedef struct rc_server_view
{
	rc_server_role role;
	rc_server_name name;
	uint64_t	started;		/* ms since 1970 */

	/* of region servers that live */
	bool		has_load;
	uint64_t	regions;
	uint64_t	requests;		/* since it started */
	uint64_t	requests_per_second;
	uint64_t	used_heap_mb;
	uint64_t	max_heap_mb;
} rc_server_view;

#define RC_VERSION_SIZE	64

typedef struct rc_server_list
{
	const rc_server_view *servers;
	size_t		n;
	char		version[RC_VERSION_SIZE];	/* of HBase, "" when it is not told */
} rc_server_list;

/* The caller's until rc_server_list_free, also after the client is closed. */
extern rc_status rc_admin_list_servers(rc_admin *admin, rc_server_list **list, rc_error *err);
extern void rc_server_list_free(rc_server_list *list);	/* NULL is allowed */

/*
 * The regions of a table as hbase:meta has them, open or not, with what their
 * servers tell of them.
 */
typedef struct rc_region_view
{
	rc_bytes	name;
	rc_bytes	start;
	rc_bytes	end;
	char		state[32];		/* OPEN, CLOSED, OPENING ... */
	rc_server_name server;		/* port 0: none */
	bool		has_load;		/* its server told the following */
	uint64_t	files;
	uint64_t	files_mb;
	uint64_t	memory_mb;
	uint64_t	reads;			/* requests since the region was opened */
	uint64_t	writes;
} rc_region_view;

typedef struct rc_regionlist rc_regionlist;

extern rc_status rc_regionlist_open(rc_client *client, rc_bytes table, rc_regionlist **list,
									rc_error *err);

/*
 * All regions in key order, valid until rc_regionlist_close.  Servers that do
 * not answer in `patience` ms leave their regions without load, which is no
 * error.  RC_TABLE_MISSING.  After an error other than RC_INTERRUPTED only
 * rc_regionlist_close may follow.
 */
extern rc_status rc_regionlist_read(rc_regionlist *list, int patience,
									const rc_region_view **regions, size_t *n, rc_error *err);

/* Frees it without waiting; what is in flight is thrown away.  NULL is allowed. */
extern void rc_regionlist_close(rc_regionlist *list);

/* Work that every region of a table is asked to do. */
typedef enum rc_chore_kind
{
	RC_CHORE_FLUSH,				/* write what is in memory into files */
	RC_CHORE_COMPACT,			/* merge files, if HBase finds that worth while */
	RC_CHORE_COMPACT_MAJOR		/* merge all files into one, without what is deleted or outdated */
} rc_chore_kind;

typedef struct rc_chore rc_chore;

extern rc_status rc_chore_open(rc_client *client, rc_bytes table, rc_chore_kind kind,
							   rc_chore **chore, rc_error *err);

/*
 * Does it in all regions, wherever they go meanwhile, and returns when the
 * servers have done it; compactions only when `wait`, else they go on by
 * themselves.  *asked: some region was asked to, also after an error.
 * After an error other than RC_INTERRUPTED only rc_chore_close may follow.
 */
extern rc_status rc_chore_run(rc_chore *chore, bool wait, bool *asked, rc_error *err);

/* Frees it without waiting.  NULL is allowed. */
extern void rc_chore_close(rc_chore *chore);

#endif							/* REGIONCLIENT_MANAGE_H */
