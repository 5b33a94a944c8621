/*
 * bulk_checks.c
 *		Decides whether a table can be loaded in bulk.
 *
 * A load bypasses the region server's write path.  So the table must have nothing that relies on that path: only the
 * coprocessors that are listed here, no index of Phoenix, and no replication peer that would miss the rows.
 */
#include "bulk_parts.h"

#include "catalog/pg_authid.h"
#include "fdw/core/phoenix/phoenix.h"
#include "regionclient/peer.h"
#include "utils/builtins.h"

/* Prefix of the table attributes that declare coprocessors (HBase's TableDescriptorBuilder). */
#define COPROCESSOR_ATTRIBUTE_PREFIX		"coprocessor$"

/* Prefix of the class names of Phoenix's coprocessors. */
#define PHOENIX_CLASS_PREFIX	"org.apache.phoenix."

void
htable_bulk_refuse_load(const char *table_name, const char *reason, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot load HBase table \"%s\" in bulk", htable_host_text(table_name)),
			 errdetail_internal("%s", reason),
			 errhint("%s", hint != NULL ? hint : "Use another \"write_mode\".")));
}

/* The owner of the storage server decides where files are written, and therefore needs pg_write_server_files. */
Oid
htable_bulk_storage_server_oid(HtableConnection *connection)
{
	const HtableServerOptions *options = htable_session_options(connection);
	ForeignServer *server;

	if (options->bulk_storage == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("foreign server \"%s\" has no option \"bulk_storage\"", options->server_name),
				 errdetail("A bulk load stages its files in the storage of another foreign server."),
				 errhint("Use ALTER SERVER %s OPTIONS (ADD bulk_storage 'name').",
						 quote_identifier(options->server_name))));
	server = GetForeignServerByName(options->bulk_storage, false);
	if (server->fdwid != GetForeignServerByName(options->server_name, false)->fdwid ||
		htable_option_given(server->options, "storage") == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("foreign server \"%s\" has no option \"storage\"", server->servername),
				 errdetail("The option \"bulk_storage\" of foreign server \"%s\" names it.", options->server_name)));
	if (!has_privs_of_role(server->owner, ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("foreign server \"%s\" may not be used for bulk loads", server->servername),
				 errdetail("Its owner lacks the privileges of \"pg_write_server_files\".")));
	return server->serverid;
}

/* ---- attributes ---- */

static char *
bytes_to_message_text(rc_bytes bytes)
{
	return htable_host_text(pnstrdup((const char *) bytes.data, bytes.len));
}

/* Returns the value of the named attribute, or "" if it is not set. */
static const char *
find_attribute_value(const rc_attribute *attributes, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
	{
		if (rc_bytes_equal(attributes[i].name, htable_text_bytes(name)))
			return bytes_to_message_text(attributes[i].value);
	}
	return "";
}

static const char *
family_attribute_value(const rc_family_desc *family, const char *name)
{
	return find_attribute_value(family->attributes, family->nattributes, name);
}

const rc_family_desc *
htable_bulk_family_descriptor(const rc_table_desc *desc, rc_bytes name)
{
	for (size_t i = 0; i < desc->nfamilies; i++)
	{
		if (rc_bytes_equal(desc->families[i].name, name))
			return &desc->families[i];
	}
	ereport(ERROR,
			(errcode(ERRCODE_FDW_COLUMN_NAME_NOT_FOUND),
			 errmsg("column family \"%s\" of HBase table \"%s\" does not exist",
					bytes_to_message_text(name), bytes_to_message_text(desc->name))));
}

/* ---- Phoenix ---- */

/* Refuses a Phoenix table that has an index or is transactional, or whose catalog entry cannot be read. */
static void
check_phoenix_allows_bulk_load(HtableConnection *connection, const char *table_name)
{
	const HtablePhoenixDefinition *definition =
		htable_index_refuse_bypass(connection, table_name, "A bulk load would bypass it.");
	rc_error	err;

	if (definition == NULL && htable_catalogue_open(connection, &err) == NULL)
		htable_bulk_refuse_load(table_name,
								"It belongs to Apache Phoenix, "
								"whose catalog cannot be read to see whether it has indexes.",
								NULL);
	if (definition != NULL && definition->table->transactional)
		htable_bulk_refuse_load(table_name, "Apache Phoenix writes it by transactions.",
								"Use Phoenix's own bulk loader.");
}

/* ---- the table ---- */

/* Is the coprocessor a known endpoint?  Endpoints serve only their own RPCs, and do not observe writes. */
static bool
is_known_endpoint_coprocessor(const char *coprocessor)
{
	return strstr(coprocessor, HTABLE_ROWS_CLASS) != NULL ||
		strstr(coprocessor, HTABLE_AGGREGATE_ENDPOINT_CLASS) != NULL ||
		strstr(coprocessor, "org.apache.hadoop.hbase.coprocessor.Export") != NULL;
}

void
htable_bulk_check_table(HtableConnection *connection, const char *table_name, const rc_table_desc *desc)
{
	bool		is_phoenix_table = false;

	if (!desc->enabled)
		htable_host_raise(&(rc_error) {.status = RC_TABLE_DISABLED}, htable_session_server_name(connection),
						  table_name);
	if (strncmp(table_name, "hbase:", strlen("hbase:")) == 0)
		htable_bulk_refuse_load(table_name, "The namespace \"hbase\" is for HBase's own tables.", NULL);
	/* Refuse a READONLY table here, since HBase would accept a bulk load into it. */
	if (pg_strcasecmp(find_attribute_value(desc->attributes, desc->nattributes, "READONLY"), "true") == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("HBase table \"%s\" is read-only", htable_host_text(table_name))));
	for (size_t i = 0; i < desc->nattributes; i++)
	{
		const char *value = bytes_to_message_text(desc->attributes[i].value);

		if (pg_strncasecmp(bytes_to_message_text(desc->attributes[i].name), COPROCESSOR_ATTRIBUTE_PREFIX,
						   strlen(COPROCESSOR_ATTRIBUTE_PREFIX)) != 0 || is_known_endpoint_coprocessor(value))
			continue;
		if (strstr(value, PHOENIX_CLASS_PREFIX) == NULL)
			htable_bulk_refuse_load(table_name, psprintf("Its coprocessor \"%s\" would not see the rows.", value),
									NULL);
		is_phoenix_table = true;
	}
	if (is_phoenix_table)
		check_phoenix_allows_bulk_load(connection, table_name);
	htable_refuse_other_indexes(connection, table_name, InvalidOid);
}

/* ---- families ---- */

static rc_status
list_replication_peers(rc_admin *admin, rc_bytes name, void *peers, rc_error *err)
{
	return rc_admin_list_peers(admin, peers, err);
}

/*
 * Refuses the load if a replication peer would miss the rows of this family.  The peer of this database's mirrors is
 * exempt, since the write observer passes the rows to them.
 */
static void
refuse_load_if_family_replicated(HtableConnection *connection, const char *table_name, const rc_family_desc *family)
{
	static const char hint[] = "If peers need not get the rows, or hbase.replication.bulkload.enabled is on, "
		"set the option \"bulk_skips_peers\".";
	const char *own = htable_write_observer != NULL ? htable_write_observer->own_peer() : NULL;
	rc_peers   *peers = NULL;
	rc_error	err;
	rc_status	status = htable_master_ask(connection, list_replication_peers, NULL, 0, &peers, &err);
	char		other[NAMEDATALEN * 4] = "";
	const char *receiving_peer;

	if (status == RC_ACCESS_DENIED)
		htable_bulk_refuse_load(table_name, psprintf("Column family \"%s\" is replicated, and HBase does "
													 "not tell this user to which peers.",
													 bytes_to_message_text(family->name)), hint);
	if (status != RC_OK)
		htable_raise(connection, table_name, &err);
	if ((receiving_peer = rc_peers_find_peer_of_feed(peers, &(rc_feed) {table_name, family->name}, own)) != NULL)
		strlcpy(other, receiving_peer, sizeof(other));
	rc_peers_free(peers);
	if (receiving_peer != NULL)
		htable_bulk_refuse_load(table_name,
								psprintf("Column family \"%s\" is replicated to peer \"%s\", "
										 "which would miss the rows.",
										 bytes_to_message_text(family->name), htable_host_text(other)), hint);
}

/* Refuses a column family with MOB, encryption or NEW_VERSION_BEHAVIOR, or one that is replicated to a peer. */
static void
check_family_allows_bulk_load(HtableConnection *connection, const HtablePendingBulkLoad *load,
							  const rc_family_desc *family)
{
	const char *scope = family_attribute_value(family, "REPLICATION_SCOPE");
	const char *what = NULL;

	if (family->is_mob)
		what = "keeps long values in MOB files";
	else if (family_attribute_value(family, "ENCRYPTION")[0] != '\0')
		what = "is encrypted";
	else if (pg_strcasecmp(family_attribute_value(family, "NEW_VERSION_BEHAVIOR"), "true") == 0)
		what = "has NEW_VERSION_BEHAVIOR, which depends on the order of writes";
	if (what != NULL)
		htable_bulk_refuse_load(load->table_name,
								psprintf("Column family \"%s\" %s.", bytes_to_message_text(family->name), what), NULL);
	if (scope[0] != '\0' && strcmp(scope, "0") != 0 && !load->skips_peers)
		refuse_load_if_family_replicated(connection, load->table_name, family);
}

const rc_table_desc *
htable_bulk_describe_checked_table(HtableConnection *connection, const HtablePendingBulkLoad *load)
{
	rc_error	err;
	rc_table_desc *desc = htable_master_try_describe(connection, load->table_name, 0, &err);

	if (desc == NULL)
		htable_raise(connection, load->table_name, &err);
	htable_bulk_check_table(connection, load->table_name, desc);
	foreach_ptr(rc_bytes, name, load->families)
		check_family_allows_bulk_load(connection, load, htable_bulk_family_descriptor(desc, *name));
	return desc;
}

/* ---- the beginning of a statement ---- */

static int
family_position_in_list(const List *families, rc_bytes name)
{
	for (int i = 0; i < list_length(families); i++)
	{
		if (rc_bytes_equal(*(rc_bytes *) list_nth(families, i), name))
			return i;
	}
	return -1;
}

/*
 * Checks column families and adds them to the load.  The load changes only if the check passes, since a failed
 * statement must not fail the COMMIT.
 */
static void
check_and_add_load_families(HtableConnection *connection, HtablePendingBulkLoad *load, const rc_bytes *names, int n,
							bool skips_peers)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk checks",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtablePendingBulkLoad	checked = {.table_name = load->table_name,.skips_peers = skips_peers};

	for (int i = 0; i < n; i++)
		checked.families = lappend(checked.families, unconstify(rc_bytes *, &names[i]));
	htable_bulk_describe_checked_table(connection, &checked);
	MemoryContextSwitchTo(TopTransactionContext);
	MemoryContextDelete(context);
	for (int i = 0; i < n; i++)
	{
		rc_bytes   *copy;

		if (family_position_in_list(load->families, names[i]) >= 0)
			continue;
		copy = palloc(sizeof(rc_bytes));
		*copy = htable_bytes_copy(names[i]);
		load->families = lappend(load->families, copy);
	}
	MemoryContextSwitchTo(caller);
}

/*
 * Usually the family is known already; only a table with one SQL row per cell and no declared family can add one here.
 */
int
htable_bulk_family_index(HtablePendingBulkLoad *load, rc_bytes name)
{
	int			family_index = family_position_in_list(load->families, name);
	HtableConnection *connection;

	if (likely(family_index >= 0))
		return family_index;
	connection = htable_session_acquire(load->serverid, load->userid);
	htable_session_own(connection);
	check_and_add_load_families(connection, load, &name, 1, load->skips_peers);
	htable_session_release_owned(connection);
	return list_length(load->families) - 1;
}

/* Each foreign table is checked by the transaction's first statement that loads it.  COMMIT repeats the checks. */
HtablePendingBulkLoad *
htable_bulk_find_or_begin_load(HtableConnection *connection, const HtableMapping *mapping, Oid userid)
{
	HtablePendingBulkLoad *load = htable_load_find(mapping->serverid, mapping->table_name);
	MemoryContext caller;

	htable_storage_options(htable_bulk_storage_server_oid(connection), userid);
	if (load == NULL)
		load = htable_create_bulk_load(mapping->serverid, mapping->table_name);
	if (list_member_oid(load->relids, mapping->relid))
		return load;
	check_and_add_load_families(connection, load, mapping->families, mapping->nfamilies,
								mapping->options->bulk_skips_peers);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	load->relids = lappend_oid(load->relids, mapping->relid);
	load->skips_peers |= mapping->options->bulk_skips_peers;
	MemoryContextSwitchTo(caller);
	return load;
}
