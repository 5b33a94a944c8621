/*
 * raise.c
 *		What becomes of regionclient's errors: SQLSTATE, message, detail, hint.
 *
 * The words are those that an administrator would search for.  docs/operate/troubleshooting.md has
 * the remedies for failed connections and logins.
 */
#include "session.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "common/string.h"
#include "mb/pg_wchar.h"
#include "storage/proc.h"
#include "utils/builtins.h"

/*
 * SQLSTATE of a status.  Nothing maps to XX000: what a server says without our
 * knowing it is HV000, with its class in the DETAIL.
 */
static int
sqlstate_of(rc_status status)
{
	switch (status)
	{
		case RC_NO_MEMORY:
			return ERRCODE_OUT_OF_MEMORY;
		case RC_NO_DESCRIPTORS:
			return ERRCODE_INSUFFICIENT_RESOURCES;
		case RC_INVALID:
			return ERRCODE_INVALID_PARAMETER_VALUE;
		case RC_CONNECT_FAILED:
		case RC_NO_ZOOKEEPER:
		case RC_NO_REGISTRY:
		case RC_NO_HBASE:
		case RC_MASTER_UNAVAILABLE:
		case RC_CONNECTION_REFUSED_BY_SERVER:
		case RC_NO_KDC:
		case RC_NO_KERBEROS:
		case RC_NO_PROTECTION:
		case RC_NO_TLS:
		case RC_BAD_CERTIFICATE:
		case RC_STORAGE_UNREACHABLE:
		case RC_STORAGE_UNTRUSTED:
			return ERRCODE_SQLCLIENT_UNABLE_TO_ESTABLISH_SQLCONNECTION;
		case RC_BAD_KEYTAB:
		case RC_BAD_CLOCK:
		case RC_NO_SERVICE_PRINCIPAL:
		case RC_NO_TICKET:
		case RC_LOGIN_REFUSED:
		case RC_KERBEROS_WANTED:
		case RC_STORAGE_LOGIN:
			return ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION;
		case RC_DISCONNECTED:
		case RC_OPERATION_TIMEOUT:
		case RC_RPC_TIMEOUT:
		case RC_STORAGE_BUSY:
		case RC_STORAGE_FAILED:
			return ERRCODE_CONNECTION_FAILURE;
		case RC_PROTOCOL:
		case RC_CONDITION_IGNORED:
		case RC_STORAGE_PROTOCOL:
			return ERRCODE_PROTOCOL_VIOLATION;
		case RC_FILE_CHANGED:
			return ERRCODE_T_R_SERIALIZATION_FAILURE;
		case RC_TOO_LARGE:
		case RC_REQUEST_TOO_LARGE:
		case RC_FILE_TOO_LARGE:
			return ERRCODE_PROGRAM_LIMIT_EXCEEDED;
		case RC_FILE_MISSING:
			return ERRCODE_UNDEFINED_FILE;
		case RC_FILE_UNREADABLE:
			return ERRCODE_IO_ERROR;
		case RC_FILE_DAMAGED:
			return ERRCODE_DATA_CORRUPTED;
		case RC_UNSUPPORTED:
		case RC_TOO_OLD:
			return ERRCODE_FEATURE_NOT_SUPPORTED;
		case RC_SNAPSHOT_MISSING:
			return ERRCODE_UNDEFINED_OBJECT;
		case RC_BAD_REGION_INFO:
			return ERRCODE_FDW_INCONSISTENT_DESCRIPTOR_INFORMATION;
		case RC_HELPER_FAILED:
			return ERRCODE_SYSTEM_ERROR;
		case RC_TABLE_MISSING:
			return ERRCODE_FDW_TABLE_NOT_FOUND;
		case RC_NAMESPACE_MISSING:
			return ERRCODE_FDW_SCHEMA_NOT_FOUND;
		case RC_FAMILY_MISSING:
			return ERRCODE_FDW_COLUMN_NAME_NOT_FOUND;
		case RC_TABLE_DISABLED:
		case RC_TABLE_ENABLED:
		case RC_NOT_POSSIBLE:
		case RC_LOG_NEEDED:
			return ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE;
		case RC_NAMESPACE_EXISTS:
			return ERRCODE_DUPLICATE_SCHEMA;
		case RC_TABLE_EXISTS:
			return ERRCODE_DUPLICATE_TABLE;
		case RC_FAMILY_EXISTS:
			return ERRCODE_DUPLICATE_COLUMN;
		case RC_BOUNDARY:
		case RC_SNAPSHOT_EXISTS:
			return ERRCODE_DUPLICATE_OBJECT;
		case RC_BAD_SCHEMA:
			return ERRCODE_INVALID_PARAMETER_VALUE;
		case RC_ACCESS_DENIED:
		case RC_NOT_IMPERSONATED:
		case RC_FILE_FORBIDDEN:
			return ERRCODE_INSUFFICIENT_PRIVILEGE;
		case RC_QUOTA:
		case RC_THROTTLED:
			return ERRCODE_CONFIGURATION_LIMIT_EXCEEDED;
		default:
			return ERRCODE_FDW_ERROR;
	}
}

/*
 * Appends the text of a server, which should be UTF-8.  If it cannot be converted, as outside a transaction or in a
 * lock wait, bytes beyond ASCII are shown only if they are valid in the database's encoding.
 */
static void
append_foreign_text(StringInfo out, const char *text)
{
	const char *converted = NULL;
	bool		valid;

	if (GetDatabaseEncoding() != PG_UTF8 && !pg_is_ascii(text) && IsTransactionState() &&
		MyProc->waitLock == NULL && OidIsValid(FindDefaultConversionProc(PG_UTF8, GetDatabaseEncoding())))
		converted = htable_text_to_server(text, strlen(text), &(Size) {0}, &(HtableBadValue) {0});
	if (converted != NULL)
		text = converted;
	valid = pg_verifymbstr(text, strlen(text), true);
	for (; *text != '\0'; text++)
		appendStringInfoChar(out, valid || !IS_HIGHBIT_SET(*text) ? *text : '?');
}

/* The same as a string in the current memory context. */
char *
htable_host_text(const char *text)
{
	StringInfoData out;

	initStringInfo(&out);
	append_foreign_text(&out, text);
	return out.data;
}

/*
 * The family that NoSuchColumnFamilyException names, or NULL.  What it says
 * besides is the whole descriptor of the table.
 */
static char *
missing_family(const rc_error *err)
{
	static const char before[] = "Column family ";
	const char *name = strstr(err->message, before);
	const char *end = name ? strstr(name, " does not exist") : NULL;
	StringInfoData family;

	if (err->status != RC_FAMILY_MISSING || end == NULL)
		return NULL;
	name += strlen(before);
	initStringInfo(&family);
	append_foreign_text(&family, pnstrdup(name, end - name));
	return family.data;
}

/* What a message is about: a table, or a namespace, whose name ends in a colon here. */
char *
htable_host_subject(const char *name)
{
	Size		len = strlen(name);

	if (len > 0 && name[len - 1] == ':')
		return psprintf("namespace \"%.*s\"", (int) len - 1, name);
	return psprintf("table \"%s\"", name);
}

/* The client's words for these name the file, and are the message. */
static bool
is_about_files(rc_status status)
{
	return status >= RC_FILE_MISSING && status <= RC_UNSUPPORTED;
}

/* The primary message, in PostgreSQL's style; the reason goes to the DETAIL. */
static char *
message_of(const rc_error *err, const char *server, const char *table)
{
	if (is_about_files(err->status))
		return htable_host_text(err->message);
	switch (err->status)
	{
		case RC_SNAPSHOT_MISSING:
			return psprintf("HBase snapshot \"%s\" does not exist", table);
		case RC_SNAPSHOT_EXISTS:
			return psprintf("HBase snapshot \"%s\" already exists", table);
		case RC_CONNECT_FAILED:
		case RC_NO_ZOOKEEPER:
		case RC_NO_REGISTRY:
		case RC_NO_HBASE:
		case RC_MASTER_UNAVAILABLE:
		case RC_CONNECTION_REFUSED_BY_SERVER:
		case RC_NO_KDC:
		case RC_NO_KERBEROS:
		case RC_NO_PROTECTION:
		case RC_NO_TLS:
		case RC_BAD_CERTIFICATE:
			return psprintf("could not connect to HBase server \"%s\"", server);
		case RC_BAD_KEYTAB:
		case RC_BAD_CLOCK:
		case RC_NO_SERVICE_PRINCIPAL:
		case RC_NO_TICKET:
		case RC_LOGIN_REFUSED:
		case RC_KERBEROS_WANTED:
			return psprintf("could not log in to HBase server \"%s\"", server);
		case RC_NOT_IMPERSONATED:
			return psprintf("HBase server \"%s\" does not allow impersonating the user", server);
		case RC_DISCONNECTED:
			return psprintf("lost the connection to HBase server \"%s\"", server);
		case RC_OPERATION_TIMEOUT:
		case RC_RPC_TIMEOUT:
			return psprintf("HBase operation timed out after " INT64_FORMAT " ms",
							(int64) err->elapsed);
		case RC_PROTOCOL:
		case RC_CONDITION_IGNORED:
			return psprintf("protocol violation by HBase server \"%s\"", server);
		case RC_TOO_LARGE:
			return psprintf("answer of HBase server \"%s\" is too large", server);
		case RC_BAD_REGION_INFO:
			return psprintf("invalid region information for HBase table \"%s\"", table);
		case RC_TABLE_MISSING:
			return psprintf("HBase table \"%s\" does not exist", table);
		case RC_NAMESPACE_MISSING:
			return psprintf("HBase namespace \"%.*s\" does not exist", (int) strcspn(table, ":"), table);
		case RC_NAMESPACE_EXISTS:
			return psprintf("HBase %s already exists", htable_host_subject(table));
		case RC_FAMILY_MISSING:
			if (missing_family(err) != NULL)
				return psprintf("column family \"%s\" of HBase table \"%s\" does not exist",
								missing_family(err), table);
			return psprintf("column family of HBase table \"%s\" does not exist", table);
		case RC_TABLE_DISABLED:
			return psprintf("HBase table \"%s\" is disabled", table);
		case RC_TABLE_ENABLED:
			return psprintf("HBase table \"%s\" is enabled", table);
		case RC_TABLE_EXISTS:
			return psprintf("HBase table \"%s\" already exists", table);
		case RC_FAMILY_EXISTS:
			return psprintf("HBase table \"%s\" already has this column family", table);
		case RC_BOUNDARY:
			return psprintf("a region of HBase table \"%s\" already begins at this key", table);
		case RC_BAD_SCHEMA:
			return psprintf("HBase does not accept the definition of table \"%s\"", table);
		case RC_NOT_POSSIBLE:
			return psprintf("the state of %s in HBase does not allow this operation", htable_host_subject(table));
		case RC_ACCESS_DENIED:
			return psprintf("permission denied by HBase for %s", htable_host_subject(table));
		case RC_LOG_NEEDED:
			return psprintf("HBase table \"%s\" does not take writes that skip its WAL", table);
		case RC_LOAD_REFUSED:
			return psprintf("HBase did not load the files for table \"%s\"", table);
		case RC_NO_MEMORY:
			return pstrdup("out of memory");
		case RC_NO_DESCRIPTORS:
			return psprintf("out of file descriptors for HBase server \"%s\"", server);
		case RC_INVALID:
			return psprintf("invalid settings for HBase server \"%s\"", server);
		case RC_HELPER_FAILED:
			return psprintf("could not run program \"%s\"",
							strstr(err->message, "htable_ticket") ? "htable_ticket" : "htable_quorum");
		default:
			return psprintf("HBase server \"%s\" reported an error", server);
	}
}

static const char *
hint_of(rc_status status)
{
	switch (status)
	{
		case RC_NO_DESCRIPTORS:
			return "Raise max_files_per_process, and the limit on open files of PostgreSQL's processes (ulimit -n).";
		case RC_TOO_LARGE:
		case RC_FILE_TOO_LARGE:
			return "Raise the server option \"max_response_size\".";
		case RC_STORAGE_UNREACHABLE:
			return "Check the server options \"storage\", \"endpoint\", \"proxy\" and \"hosts\". With HDFS, the DataNodes must be reachable, too.";
		case RC_STORAGE_UNTRUSTED:
			return "The server option \"tls_ca\" names the authorities that are trusted. All servers of the storage must use TLS.";
		case RC_STORAGE_BUSY:
			return "The server options \"rpc_timeout\" and \"operation_timeout\" set how long a storage server is waited for.";
		case RC_STORAGE_LOGIN:
			return "For S3, check the user mapping's \"credentials_file\" and the server option \"region\". For HDFS, check \"auth\" and \"principal\", and hadoop.proxyuser.* of the NameNodes.";
		case RC_CONNECT_FAILED:
			return "PostgreSQL must reach each HBase server by the name and port that it publishes. If the server is running, map its name to a reachable address with the server option \"hosts\".";
		case RC_TABLE_MISSING:
			return "htable_list_tables() shows the tables, and htable_create_table() creates one. Names are case sensitive; the option \"table_name\" takes \"table\" or \"namespace:table\".";
		case RC_NAMESPACE_MISSING:
			return "htable_list_tables() shows the tables with their namespaces. Names are case sensitive; tables without a namespace are in \"default\".";
		case RC_FAMILY_MISSING:
			return "htable_describe() shows the table's column families. Names are case sensitive; check the options \"family\" and \"column\".";
		case RC_NO_HBASE:
			return "Check the server option \"znode_parent\", and that HBase is running.";
		case RC_NO_ZOOKEEPER:
			return "Check the server option \"quorum\".";
		case RC_NO_REGISTRY:
			return "Check the server option \"bootstrap\". It works with masters from HBase 2.3 on, and with region servers from 2.5 on. If they require TLS, set the option \"tls\".";
		case RC_OPERATION_TIMEOUT:
			return "The server option \"operation_timeout\" sets this limit.";
		case RC_CONNECTION_REFUSED_BY_SERVER:
			return "The server may require Kerberos or TLS: see the server options \"auth\" and \"tls\".";
		case RC_NO_KDC:
			return "Check the realm's \"kdc\" in krb5.conf, and that the KDC can be reached from here.";
		case RC_BAD_KEYTAB:
			return "Check the options \"keytab\" and \"principal\" as the user that PostgreSQL runs as: klist -kt KEYTAB; kinit -kt KEYTAB PRINCIPAL.";
		case RC_BAD_REGION_INFO:
			return "Check the table hbase:meta with HBase's hbck.";
		case RC_BAD_CLOCK:
			return "Synchronize the clock of this machine (NTP).";
		case RC_NO_SERVICE_PRINCIPAL:
			return "The principal is made of the server option \"service_principal\" and of the server's name, as HBase publishes it or as the option \"bootstrap\" gives it. Compare it and its realm with hbase.regionserver.kerberos.principal, or for a NameNode with dfs.web.authentication.kerberos.principal.";
		case RC_NO_TICKET:
			return "Check krb5.conf, and the options \"keytab\" and \"principal\" with: kinit -kt KEYTAB PRINCIPAL.";
		case RC_LOGIN_REFUSED:
			return "The log of the HBase server has the reason. Compare the clocks of both machines, and the server's principal and keytab.";
		case RC_NO_KERBEROS:
			return "Set the server option \"auth\" to \"simple\" if this cluster has no security.";
		case RC_KERBEROS_WANTED:
			return "Set the server option \"auth\" to \"kerberos\", with \"keytab\" and \"principal\".";
		case RC_NO_PROTECTION:
			return "Compare the server option \"protection\" with hbase.rpc.protection.";
		case RC_NO_TLS:
			return "Compare the server options \"tls\", \"tls_cert\" and \"tls_key\" with hbase.server.netty.tls.* of HBase.";
		case RC_BAD_CERTIFICATE:
			return "The server option \"tls_ca\" names the authorities that are trusted. The certificate must have the server's name, as HBase publishes it or as the option \"bootstrap\" gives it.";
		case RC_NOT_IMPERSONATED:
			return "Allow the principal to impersonate the user: set hadoop.proxyuser.NAME.users and .hosts in HBase's core-site.xml.";
		case RC_LOG_NEEDED:
			return "The table is replicated: set the option \"durability\" of the foreign table to another value than \"skip_wal\".";
		case RC_LOAD_REFUSED:
			return "The log of that region server has the reason. It must be able to read and write the staged files: check the server options \"bulk_storage\" and \"bulk_url\".";
		default:
			return NULL;
	}
}

/* An error that ends the retries keeps only the words of its cause, here those of link.c and address.c. */
static bool
is_unreachable(const rc_error *err)
{
	return (err->status == RC_OPERATION_TIMEOUT || err->status == RC_MASTER_UNAVAILABLE) &&
		(strstr(err->message, " at address ") != NULL || strstr(err->message, "could not resolve host name") != NULL);
}

/* Does the message of this status leave nothing to add? */
static bool
says_all(rc_status status)
{
	switch (status)
	{
		case RC_TABLE_MISSING:
		case RC_TABLE_DISABLED:
		case RC_NAMESPACE_MISSING:
		case RC_NAMESPACE_EXISTS:
		case RC_TABLE_ENABLED:
		case RC_TABLE_EXISTS:
		case RC_FAMILY_EXISTS:
		case RC_BOUNDARY:
			return true;
		default:
			return false;
	}
}

/* The client's message names the release that is needed. */
static void
raise_too_old(const rc_error *err, const char *server_name)
{
	ereport(ERROR,
			(errcode(sqlstate_of(err->status)),
			 errmsg_internal("%s", err->message),
			 err->server[0] != '\0' ?
			 errdetail("Foreign server \"%s\" leads to %s, which runs an older release.", server_name, htable_host_text(err->server)) :
			 errdetail("Foreign server \"%s\" leads to a cluster that runs an older release.", server_name)));
}

char *
htable_drop_table_statement(const char *server_name, const char *table_name)
{
	return psprintf("SELECT htable_drop_table(%s, %s, disable => true);", quote_literal_cstr(server_name),
					quote_literal_cstr(htable_host_text(table_name)));
}

void
htable_host_raise(const rc_error *err, const char *server_name, const char *table_name)
{
	StringInfoData detail;
	const char *shown = table_name != NULL ? htable_host_text(table_name) : NULL;
	const char *hint = hint_of(is_unreachable(err) ? RC_CONNECT_FAILED : err->status);
	bool		repeats = (err->java_class[0] == '\0' || err->status == RC_NAMESPACE_MISSING ||
						   err->status == RC_NAMESPACE_EXISTS ||
						   err->status == RC_TABLE_EXISTS) && says_all(err->status);
	bool		mute = err->status == RC_NO_MEMORY || repeats || missing_family(err) != NULL || is_about_files(err->status);

	if (err->status == RC_OVER_BUDGET)
		htable_budget_raise(shown);
	if (err->status == RC_TOO_OLD)
		raise_too_old(err, server_name);
	if (err->status == RC_TABLE_ENABLED && table_name != NULL)
		hint = psprintf("Only a disabled table can be deleted. To disable and delete it, run: %s",
						htable_drop_table_statement(server_name, table_name));
	initStringInfo(&detail);
	if (err->server[0] != '\0')
		appendStringInfo(&detail, "%s: ", err->server);
	append_foreign_text(&detail, err->message);
	if (err->java_class[0] != '\0')
		appendStringInfo(&detail, " (%s)", err->java_class);
	if (err->elapsed > 0 && err->status != RC_OPERATION_TIMEOUT)
		appendStringInfo(&detail, " [" INT64_FORMAT " ms]", (int64) err->elapsed);

	ereport(ERROR,
			(errcode(sqlstate_of(err->status)),
			 errmsg("%s", message_of(err, server_name, shown)),
			 mute || detail.len == 0 ? 0 : errdetail_internal("%s", detail.data),
			 hint == NULL ? 0 : errhint("%s", hint)));
	pg_unreachable();
}
