/*
 * ddl.c
 *		Functions that make, change, split and delete HBase's tables, and its
 *		namespaces.
 *
 * The master does all of it, and ROLLBACK undoes none.  So these are for
 * transactions that may write, on servers that may be written to; when one
 * fails or is cancelled on the way, a WARNING says how HBase may have the table
 * then.  What the session knows of the table is forgotten in any case.
 */
#include "ddl.h"
#include "fdw/core/base/library_version.h"
#include "fdw/xact/backup_log/backup_log.h"
#include "fdw/write/journal/journal.h"
#include "fdw/core/phoenix/phoenix.h"

#include "access/relation.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(htable_create_namespace);
PG_FUNCTION_INFO_V1(htable_drop_namespace);
PG_FUNCTION_INFO_V1(htable_create_table);
PG_FUNCTION_INFO_V1(htable_set_endpoint);
PG_FUNCTION_INFO_V1(htable_drop_table);
PG_FUNCTION_INFO_V1(htable_alter_family);
PG_FUNCTION_INFO_V1(htable_split);

/* Snapshots that a hint names. */
#define MAX_NAMED_SNAPSHOTS	100

static const HtableTableChange namespace_creation;

/* ---- what all have in common ---- */

void
htable_require_argument(FunctionCallInfo fcinfo, int position, const char *name)
{
	if (PG_ARGISNULL(position))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("\"%s\" must not be NULL", name)));
}

void
htable_ddl_check_writable(const char *function)
{
	PreventCommandIfReadOnly(function);
	PreventCommandDuringRecovery(function);
	htable_require_complete_upgrade();
}

HtableConnection *
htable_ddl_acquire(const char *server_name)
{
	HtableConnection *connection;

	htable_refuse_if_read_only("a change to HBase");
	connection = htable_session_acquire(htable_server_for_use(server_name), GetUserId());
	htable_session_own(connection);
	if (!htable_session_options(connection)->tables.updatable)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("foreign server \"%s\" does not allow changes", server_name),
				 errdetail("Its option \"updatable\" is off.")));
	return connection;
}

HtableMapping *
htable_ddl_readable(Oid foreign)
{
	Relation	relation = htable_open_relation(foreign);

	if (pg_class_aclcheck(foreign, GetUserId(), ACL_SELECT) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FOREIGN_TABLE, RelationGetRelationName(relation));
	(void) htable_may_name_partition(foreign, GetUserId(), ACL_SELECT, true);
	relation_close(relation, NoLock);
	return htable_mapping_make(foreign);
}

static void
forget(HtableConnection *connection, const char *table_name)
{
	HtableConnection *sibling = NULL;
	rc_bytes	name = {(const uint8_t *) table_name, strlen(table_name)};

	while ((sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		rc_client_forget_table(htable_session_client(sibling), name);
		htable_phoenix_forget(sibling, table_name);
		htable_families_forget(sibling, table_name);
		for (HtableEndpointKind kind = 0; kind < HTABLE_ENDPOINT_KINDS; kind++)
			htable_endpoint_forget(sibling, table_name, kind);
	}
	htable_sizes_forget(connection, table_name);
}

/* Without access control HBase would let anybody break the cluster. */
void
htable_ddl_check_not_system(const char *table_name)
{
	if (strncmp(table_name, "hbase:", strlen("hbase:")) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change HBase table \"%s\"", htable_host_text(table_name)),
				 errdetail("The namespace \"hbase\" is for HBase's own tables.")));
}

static void
change_and_forget(HtableConnection *connection, const char *name, const HtableTableChange *how, void *what)
{
	/* A copy may prepare the namespace for its restore. */
	if (name[strlen(name) - 1] != ':')
		htable_raise_if_fenced(NULL, htable_why_base_is_fenced(false));
	PG_TRY();
	{
		htable_table_change(connection, name, how, what);
	}
	PG_CATCH();
	{
		forget(connection, name);
		PG_RE_THROW();
	}
	PG_END_TRY();
	forget(connection, name);
	if (how->creates)
		htable_forget_original(htable_session_server(connection), name);
}

/* Changes a table, or the namespace "name:", on the server that argument 0 names. */
static void
run_change(FunctionCallInfo fcinfo, const char *name, const HtableTableChange *how, void *what)
{
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	/* The next restore may need a new namespace.  A fenced copy gets the fence's error. */
	if (how != &namespace_creation && htable_why_base_is_fenced(false) == NULL)
		htable_refuse_change_of_original(htable_session_server(connection), name, HTABLE_ORIGINAL_ALTER);
	if (how->creates && htable_own_namespace(htable_session_server(connection)) != NULL)
		htable_ddl_ensure_namespace(connection, name);
	change_and_forget(connection, name, how, what);
	htable_session_release_owned(connection);
}

/* Argument 1 is the table's name. */
static void
change(FunctionCallInfo fcinfo, const HtableTableChange *how, void *what)
{
	const char *table_name = htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1)));

	htable_ddl_check_not_system(table_name);
	run_change(fcinfo, table_name, how, what);
}

/* Changes that wait for COMMIT were made for the table as it is. */
static void
refuse_while_waiting(FunctionCallInfo fcinfo, const char *action, bool may_lose_rows)
{
	Oid			serverid = get_foreign_server_oid(text_to_cstring(PG_GETARG_TEXT_PP(0)), false);
	const char *table_name = htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1)));

	htable_pending_refuse(serverid, table_name, action);
	if (may_lose_rows)
		htable_moved_back_refuse(table_name, false, action);
}

static void
refuse_with_index(FunctionCallInfo fcinfo, const char *obstacle)
{
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	htable_index_refuse_bypass(connection, htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1))), obstacle);
	htable_session_release_owned(connection);
}

/*
 * Refuses to remove cells of a family that a foreign table with own indexes or foreign keys shows.  For keys that
 * includes a new family, since a column may be declared before its family exists.
 */
static void
refuse_loss_of_cells(FunctionCallInfo fcinfo, rc_bytes family, bool is_new)
{
	const char *table_name = htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));
	Oid			relid = InvalidOid;

	htable_fkeys_before_family_loss(connection, table_name, family);
	if (!is_new)
	{
		relid = htable_table_with_other_index(connection, table_name, InvalidOid);
		htable_refuse_if_indexes_in_doubt(htable_session_server(connection), table_name);
	}
	htable_session_release_owned(connection);
	if (!OidIsValid(relid))
		return;
	relation_close(htable_open_relation(relid), NoLock);
	if (htable_mapping_reads_family(htable_mapping_make(relid), family))
		htable_refuse_bypass_of_indexes(relid, "Rows would lose cells without getting new entries.", "Drop the indexes first.");
}

static void
warn_of_foreign_keys(FunctionCallInfo fcinfo)
{
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	htable_fkeys_before_drop(connection, htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1))));
	htable_session_release_owned(connection);
}

/* ---- namespaces ---- */

const char *
htable_ddl_namespace_name(const char *name)
{
	const char *must;
	const char *reason = htable_check_namespace(name, &must);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" is not %s", name, must),
				 errdetail_internal("%s", reason)));
	return (const char *) htable_mapping_name(name).data;
}

/* Argument 1 is the namespace's name. */
static void
change_namespace(FunctionCallInfo fcinfo, const HtableTableChange *how)
{
	run_change(fcinfo, psprintf("%s:", htable_ddl_namespace_name(text_to_cstring(PG_GETARG_TEXT_PP(1)))), how, NULL);
}

static rc_status
create_namespace(rc_admin *admin, rc_bytes name, void *what, rc_stage *stage, rc_error *err)
{
	name.len--;					/* the colon */
	return rc_admin_create_namespace(admin, name, stage, err);
}

static const HtableTableChange namespace_creation = {
	.run = create_namespace,
	.remains = {[RC_STAGE_ASKED] = "HBase was asked to create it, and may be doing so still."},
};

void
htable_ddl_ensure_namespace(HtableConnection *connection, const char *table_name)
{
	Size		len = strcspn(table_name, ":");

	if (table_name[len] == ':' && htable_master_tables(connection, pnstrdup(table_name, len), true) == NULL)
		change_and_forget(connection, pnstrdup(table_name, len + 1), &namespace_creation, NULL);
}

/*
 * htable_create_namespace(server_name, namespace).
 */
Datum
htable_create_namespace(PG_FUNCTION_ARGS)
{
	htable_ddl_check_writable("htable_create_namespace()");
	change_namespace(fcinfo, &namespace_creation);
	PG_RETURN_VOID();
}

static rc_status
drop_namespace(rc_admin *admin, rc_bytes name, void *what, rc_stage *stage, rc_error *err)
{
	name.len--;
	return rc_admin_drop_namespace(admin, name, stage, err);
}

/* The database that would have dropped them may be gone, and they would pin their files for ever. */
static void
refuse_while_snapshots_remain(const char *server_name, const char *name_space)
{
	HtableConnection *connection = htable_ddl_acquire(server_name);
	const char *prefix = psprintf("%s:", htable_ddl_namespace_name(name_space));
	StringInfo	names = makeStringInfo();
	int			n = 0;
	ListCell   *lc;

	/* No hint may offer the snapshots of tables that are in use.  HBase refuses such a namespace. */
	if (htable_master_tables(connection, htable_ddl_namespace_name(name_space), false)->n == 0)
	{
		foreach(lc, htable_master_snapshots(connection))
		{
			const HtableSnapshot *snapshot = lfirst(lc);

			if (strncmp(snapshot->table, prefix, strlen(prefix)) == 0 &&
				htable_is_snapshot_of_backup(snapshot->name) && ++n <= MAX_NAMED_SNAPSHOTS)
				appendStringInfo(names, ", %s", quote_literal_cstr(htable_host_text(snapshot->name)));
		}
	}
	if (n > 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("backups have left %d snapshots of the tables of namespace \"%s\"", n, name_space),
				 errhint("If no backup of PostgreSQL needs them, run: SELECT htable_drop_snapshot(%s, "
						 "unnest(ARRAY[%s]));", quote_literal_cstr(server_name), names->data + 2)));
	htable_session_release_owned(connection);
}

/*
 * htable_drop_namespace(server_name, namespace): one without tables.
 */
Datum
htable_drop_namespace(PG_FUNCTION_ARGS)
{
	static const HtableTableChange deletion = {
		.run = drop_namespace,
		.remains = {[RC_STAGE_ASKED] = "HBase was asked to delete it, and may be doing so still."},
	};

	htable_ddl_check_writable("htable_drop_namespace()");
	refuse_while_snapshots_remain(text_to_cstring(PG_GETARG_TEXT_PP(0)), text_to_cstring(PG_GETARG_TEXT_PP(1)));
	change_namespace(fcinfo, &deletion);
	PG_RETURN_VOID();
}

/* ---- tables ---- */

typedef struct NewTable
{
	rc_family_spec *families;
	int			nfamilies;
	rc_bytes   *split_keys;
	int			nsplit_keys;
	const char *endpoint;		/* Its class, or NULL. */
	bool		may_lack_endpoint;
} NewTable;

static rc_status
create_table(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	NewTable   *new = what;
	rc_status	status = rc_admin_create_table(admin, table, new->families, new->nfamilies,
											   new->split_keys, new->nsplit_keys, new->endpoint, stage, err);

	if (new->endpoint == NULL || !new->may_lack_endpoint || (status != RC_BAD_SCHEMA && status != RC_ACCESS_DENIED) || *stage != RC_STAGE_UNTOUCHED)
		return status;
	new->endpoint = NULL;
	return create_table(admin, table, what, stage, err);
}

static rc_bytes
bytea_bytes(Datum value)
{
	bytea	   *bytes = DatumGetByteaPP(value);

	return (rc_bytes) {(const uint8_t *) VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)};
}

static void
check_split_key(rc_bytes key)
{
	/* HConstants.MAX_ROW_LENGTH */
	if (key.len == 0 || key.len > PG_INT16_MAX)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a split key must have between 1 and %d bytes", PG_INT16_MAX)));
}

/* The keys in order: HBase takes what comes, and would make regions that overlap. */
static void
read_split_keys(ArrayType *array, NewTable *new)
{
	Datum	   *values;
	bool	   *nulls;

	deconstruct_array(array, BYTEAOID, -1, false, TYPALIGN_INT, &values, &nulls, &new->nsplit_keys);
	new->split_keys = palloc(sizeof(rc_bytes) * Max(new->nsplit_keys, 1));
	for (int i = 0; i < new->nsplit_keys; i++)
	{
		if (nulls[i])
			ereport(ERROR,
					(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					 errmsg("a split key must not be null")));
		new->split_keys[i] = bytea_bytes(values[i]);
		check_split_key(new->split_keys[i]);
	}
	qsort(new->split_keys, new->nsplit_keys, sizeof(rc_bytes), htable_bytes_order);
	for (int i = 1; i < new->nsplit_keys; i++)
	{
		if (rc_bytes_equal(new->split_keys[i - 1], new->split_keys[i]))
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("a split key is given twice")));
	}
}

static const HtableTableChange table_creation = {
	.run = create_table,
	.gap = "it was created anew",
	.creates = true,
	.remains = {[RC_STAGE_ASKED] = "HBase was asked to create it, and may be doing so still."},
};

void
htable_ddl_create_table(HtableConnection *connection, const char *table_name, rc_family_spec *families, int nfamilies, ArrayType *split_keys)
{
	NewTable	new = {families, nfamilies,.may_lack_endpoint = true};

	if (htable_is_index_table_name(table_name))
		htable_refuse_change_of_original(htable_session_server(connection), table_name, HTABLE_ORIGINAL_WRITE);
	new.endpoint = htable_endpoints_reveal_cells(connection) ? NULL : HTABLE_ROWS_CLASS;
	read_split_keys(split_keys, &new);
	change_and_forget(connection, table_name, &table_creation, &new);
}

static rc_status
clone_snapshot(rc_admin *admin, rc_bytes table, void *snapshot, rc_stage *stage, rc_error *err)
{
	return rc_admin_clone_snapshot(admin, table, snapshot, stage, err);
}

void
htable_ddl_clone_snapshot(HtableConnection *connection, const char *table_name, const char *snapshot)
{
	change_and_forget(connection, table_name, &(HtableTableChange) {clone_snapshot,.creates = true},
					  unconstify(char *, snapshot));
}

/* The multi-row endpoint would let writers guess values, and ignores quotas, whose table exists if they are on. */
static bool
endpoint_is_harmless(FunctionCallInfo fcinfo)
{
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));
	const rc_table_list *own =
		htable_endpoints_reveal_cells(connection) ? NULL : htable_master_tables(connection, "hbase", true);
	bool		is_harmless = own != NULL;

	for (size_t i = 0; is_harmless && i < own->n; i++)
		is_harmless = !rc_bytes_equal(own->names[i], htable_text_bytes("hbase:quota"));
	htable_session_release_owned(connection);
	return is_harmless;
}

/* Checks an endpoint that the table of the first two arguments has got. */
static void
review_endpoint(FunctionCallInfo fcinfo, const char *class)
{
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	htable_endpoint_review(connection, htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1))), class);
	htable_session_release_owned(connection);
}

/*
 * htable_create_table(server_name, table_name, families jsonb, split_keys bytea[]).
 */
Datum
htable_create_table(PG_FUNCTION_ARGS)
{
	Jsonb	   *given = PG_GETARG_JSONB_P(2);
	NewTable	new = {0};
	Jsonb	   *families = htable_endpoint_take(given, &new.endpoint);

	htable_ddl_check_writable("htable_create_table()");
	new.families = htable_family_read_all(families, &new.nfamilies);
	read_split_keys(PG_GETARG_ARRAYTYPE_P(3), &new);
	if ((new.may_lack_endpoint = families == given) && endpoint_is_harmless(fcinfo))
		new.endpoint = HTABLE_ROWS_CLASS;
	change(fcinfo, &table_creation, &new);
	if (new.endpoint != NULL && !new.may_lack_endpoint)
		review_endpoint(fcinfo, new.endpoint);
	PG_RETURN_VOID();
}

static rc_status
drop_table(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	return rc_admin_drop_table(admin, table, *(bool *) what, stage, err);
}

static const HtableTableChange table_deletion = {
	.run = drop_table,
	.gap = "it was dropped",
	.removes_rows = true,
	.remains = {
		[RC_STAGE_DISABLING] = "It has its rows, but may be disabled.",
		[RC_STAGE_ASKED] = "HBase was asked to delete it, and may be doing so still.",
	},
};

void
htable_ddl_drop_table(HtableConnection *connection, const char *table_name, bool disable)
{
	htable_moved_back_refuse(table_name, false, "drop");
	change_and_forget(connection, table_name, &table_deletion, &disable);
}

/*
 * htable_drop_table(server_name, table_name, disable): as in HBase a table must
 * be disabled to be deleted, which is done here only when asked for.
 */
Datum
htable_drop_table(PG_FUNCTION_ARGS)
{
	bool		disable = PG_GETARG_BOOL(2);

	htable_ddl_check_writable("htable_drop_table()");
	refuse_while_waiting(fcinfo, "drop", true);
	refuse_with_index(fcinfo, "It would keep the rows of the dropped table.");
	warn_of_foreign_keys(fcinfo);
	change(fcinfo, &table_deletion, &disable);
	PG_RETURN_VOID();
}

/* ---- families ---- */

typedef struct FamilyChange
{
	rc_family_change change;
	rc_family_spec *family;
} FamilyChange;

static rc_status
change_family(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	FamilyChange *wanted = what;

	return rc_admin_change_family(admin, table, wanted->change, wanted->family, stage, err);
}

static rc_family_change
read_action(const char *action)
{
	static const char *const actions[] = {
		[RC_FAMILY_ADD] = "add",
		[RC_FAMILY_ALTER] = "alter",
		[RC_FAMILY_DROP] = "drop",
	};

	for (int i = 0; i < lengthof(actions); i++)
	{
		if (pg_strcasecmp(action, actions[i]) == 0)
			return i;
	}
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("\"%s\" must be one of: %s", "action", "add, alter, drop")));
}

static const HtableTableChange table_alteration = {
	.run = change_family,
	.remains = {[RC_STAGE_ASKED] = "HBase was asked to change its column families, and may be doing so still."},
};

void
htable_ddl_change_family(HtableConnection *connection, const char *table_name, rc_family_change action, rc_family_spec *family)
{
	FamilyChange wanted = {action, family};

	change_and_forget(connection, table_name, &table_alteration, &wanted);
}

/*
 * htable_alter_family(server_name, table_name, action, family, attributes jsonb).
 */
Datum
htable_alter_family(PG_FUNCTION_ARGS)
{
	FamilyChange wanted;
	HtableTableChange how = table_alteration;

	htable_ddl_check_writable("htable_alter_family()");
	wanted.change = read_action(text_to_cstring(PG_GETARG_TEXT_PP(2)));
	wanted.family = htable_family_read(text_to_cstring(PG_GETARG_TEXT_PP(3)), PG_GETARG_JSONB_P(4));
	if (wanted.change == RC_FAMILY_DROP && wanted.family->nattributes + wanted.family->nsettings > 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a column family that is dropped takes no attributes")));
	refuse_while_waiting(fcinfo, "alter", wanted.change != RC_FAMILY_ADD);
	if (wanted.change == RC_FAMILY_DROP)
	{
		refuse_with_index(fcinfo, "It would keep the values of the dropped family.");
		refuse_loss_of_cells(fcinfo, wanted.family->name, false);
	}
	for (size_t i = 0; i < wanted.family->nattributes; i++)
	{
		if (!rc_bytes_equal(wanted.family->attributes[i].name, htable_text_bytes("TTL")))
			continue;
		if (wanted.change == RC_FAMILY_ALTER)
			refuse_with_index(fcinfo, "Its entries and their rows would expire at different times.");
		if (atoi((const char *) wanted.family->attributes[i].value.data) != RC_TTL_FOREVER)
			refuse_loss_of_cells(fcinfo, wanted.family->name, wanted.change == RC_FAMILY_ADD);
	}
	how.removes_rows = wanted.change == RC_FAMILY_DROP;
	how.family = wanted.family->name;
	how.gap = "its column families were changed";
	change(fcinfo, &how, &wanted);
	PG_RETURN_VOID();
}

/* ---- endpoints ---- */

typedef struct EndpointChange
{
	const char *class;
	bool		enabled;
} EndpointChange;

static rc_status
set_endpoint(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	return rc_admin_set_coprocessor(admin, table, ((EndpointChange *) what)->class, ((EndpointChange *) what)->enabled, stage, err);
}

/*
 * htable_set_endpoint(server_name, table_name, endpoint, enabled).
 */
Datum
htable_set_endpoint(PG_FUNCTION_ARGS)
{
	static const HtableTableChange setting = {
		.run = set_endpoint,
		.remains = {[RC_STAGE_ASKED] = "HBase was asked to change its coprocessors, and may be doing so still."},
	};
	EndpointChange wanted = {htable_endpoint_class(text_to_cstring(PG_GETARG_TEXT_PP(2))), PG_GETARG_BOOL(3)};

	htable_ddl_check_writable("htable_set_endpoint()");
	if (wanted.enabled)
	{
		HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

		htable_endpoint_require_class(connection, wanted.class);
		htable_session_release_owned(connection);
	}
	change(fcinfo, &setting, &wanted);
	if (wanted.enabled)
		review_endpoint(fcinfo, wanted.class);
	PG_RETURN_VOID();
}

/* ---- regions ---- */

static rc_status
split_region(rc_admin *admin, rc_bytes table, void *what, rc_stage *stage, rc_error *err)
{
	return rc_admin_split_region(admin, table, *(rc_bytes *) what, stage, err);
}

/*
 * htable_split(server_name, table_name, split_key): the region that holds the
 * key becomes two, of which the second begins with it.
 */
Datum
htable_split(PG_FUNCTION_ARGS)
{
	static const HtableTableChange splitting = {
		.run = split_region,
		.remains = {[RC_STAGE_ASKED] = "HBase was asked to split a region of it, and may be doing so still."},
	};
	rc_bytes	key = bytea_bytes(PG_GETARG_DATUM(2));

	htable_ddl_check_writable("htable_split()");
	check_split_key(key);
	change(fcinfo, &splitting, &key);
	PG_RETURN_VOID();
}
