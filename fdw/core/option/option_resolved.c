/*
 * option_resolved.c
 *		Resolves the options of a server, table or column, including inherited and implied values.
 */
#include "option_table.h"

#include "catalog/pg_attribute.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* Is `user` the principal, or HBase's short name for it: the part before "/" and "@"? */
static bool
user_name_matches_principal(const char *user, const char *principal)
{
	return strcmp(user, principal) == 0 ||
		(strlen(user) == strcspn(principal, "/@") && strncmp(user, principal, strlen(user)) == 0);
}

/*
 * Checks the options for a Kerberos login.  A user mapping's own principal is allowed only on a server that a
 * superuser owns.  Another owner could direct the login to a host that forwards requests in the role's name.
 */
static void
check_kerberos_login(const ForeignServer *server, List *mapping, const HtableServerOptions *options)
{
	if (htable_option_given(mapping, "principal") && !superuser_arg(server->owner))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("foreign server \"%s\" does not allow a user mapping's principal to log in",
						server->servername),
				 errdetail("Its owner is not a superuser, and could redirect the login to another host."),
				 errhint("Use ALTER SERVER %s OWNER TO a superuser.", quote_identifier(server->servername))));
	if (options->keytab == NULL || options->principal == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("foreign server \"%s\" has no \"principal\" to log in by Kerberos", server->servername),
				 errhint("A superuser must set the options \"keytab\" and \"principal\" of the server, "
						 "or of the role's user mapping.")));
}

static char *
list_without_white_space(const char *list)
{
	char	   *out;

	if (list == NULL)
		return NULL;
	out = palloc0(strlen(list) + 1);
	for (Size n = 0; *list != '\0'; list++)
	{
		if (strchr(HTABLE_LIST_SPACE, *list) == NULL)
			out[n++] = *list;
	}
	return out;
}

static HtableServerOptions *
resolve_server_options(const ForeignServer *server)
{
	HtableServerOptions *options = palloc0(sizeof(HtableServerOptions));

	options->server_name = server->servername;
	htable_option_resolve(ForeignServerRelationId, server->options, options);
	options->quorum = list_without_white_space(options->quorum);
	options->bootstrap = list_without_white_space(options->bootstrap);
	options->hosts = list_without_white_space(options->hosts);
	return options;
}

bool
htable_server_has_storage(Oid serverid)
{
	return htable_option_given(GetForeignServer(serverid)->options, "storage") != NULL;
}

bool
htable_has_user_mapping(Oid serverid, Oid userid)
{
	return SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(userid), ObjectIdGetDatum(serverid)) ||
		SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(InvalidOid), ObjectIdGetDatum(serverid));
}

/* Allows a credentials file only for S3, on a superuser's server: the owner decides where signed requests go. */
static void
check_credentials_file(const ForeignServer *server, const HtableServerOptions *options)
{
	if (options->credentials_file == NULL)
		return;
	if (options->storage == NULL || htable_storage_kind(options->storage) != RC_STORAGE_S3)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"credentials_file\" of the user mapping needs \"storage\" of foreign server "
						"\"%s\" to be in S3", server->servername)));
	if (!superuser_arg(server->owner))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("foreign server \"%s\" may not be used with a user mapping's credentials file",
						server->servername),
				 errdetail("Its owner is not a superuser, and could send the signed requests elsewhere."),
				 errhint("Use ALTER SERVER %s OWNER TO a superuser.", quote_identifier(server->servername))));
}

/* Determines the user name under which the role acts, from the options of its user mapping. */
static void
resolve_hbase_user_name(const ForeignServer *server, List *mapping, Oid userid, HtableServerOptions *options)
{
	check_credentials_file(server, options);
	if (options->auth == HTABLE_AUTH_KERBEROS)
		check_kerberos_login(server, mapping, options);
	else if (htable_option_given(mapping, "principal"))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"principal\" of the user mapping needs \"auth\" of foreign server \"%s\" to be \"kerberos\"",
						server->servername)));
	if (options->user == NULL && !htable_option_given(mapping, "principal"))
		options->user = GetUserNameFromId(userid, false);
	else if (options->auth == HTABLE_AUTH_KERBEROS && options->user != NULL &&
			 user_name_matches_principal(options->user, options->principal))
		options->user = NULL;	/* Otherwise HBase would treat the name as a different user. */
}

HtableServerOptions *
htable_storage_options(Oid serverid, Oid userid)
{
	ForeignServer *server = GetForeignServer(serverid);
	HtableServerOptions *options = resolve_server_options(server);
	List	   *mapping;

	if (options->storage == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("foreign server \"%s\" has no option \"storage\"", options->server_name),
				 errdetail("Snapshots and landing files are read from storage, not by region servers."),
				 errhint("Declare the table on a server with OPTIONS (storage 'file:///path').")));
	if (htable_storage_kind(options->storage) == RC_STORAGE_LOCAL)
		return options;
	mapping = htable_has_user_mapping(serverid, userid) ? GetUserMapping(userid, serverid)->options : NIL;
	htable_option_resolve(UserMappingRelationId, mapping, options);
	if (htable_option_given(server->options, "service_principal") == NULL)
		options->service_principal = "HTTP/_HOST";
	resolve_hbase_user_name(server, mapping, userid, options);
	return options;
}

HtableServerOptions *
htable_server_options(Oid serverid, Oid userid)
{
	ForeignServer *server = GetForeignServer(serverid);
	HtableServerOptions *options = resolve_server_options(server);
	UserMapping *mapping;

	if (options->storage != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign server \"%s\" only reads snapshots and files", server->servername),
				 errdetail("It has the option \"storage\" in place of a cluster."),
				 errhint("Its foreign tables need the option \"snapshot\" or \"path\".")));
	if (!htable_has_user_mapping(serverid, userid))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT),
				 errmsg("user mapping not found for user \"%s\", server \"%s\"",
						GetUserNameFromId(userid, false), server->servername),
				 errhint("Use CREATE USER MAPPING FOR %s SERVER %s. A mapping FOR PUBLIC serves all roles.",
						 quote_identifier(GetUserNameFromId(userid, false)), quote_identifier(server->servername))));
	mapping = GetUserMapping(userid, serverid);
	htable_option_resolve(UserMappingRelationId, mapping->options, options);
	if (options->quorum == NULL && options->bootstrap == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("foreign server \"%s\" has neither option \"quorum\" nor \"bootstrap\"", server->servername),
				 errdetail("One of them must name the servers through which HBase is found."),
				 errhint("Use ALTER SERVER %s OPTIONS (ADD quorum 'host[:port],...').",
						 quote_identifier(server->servername))));
	/* Only the default can exceed max_response_size; see htable_option_check_together. */
	options->fetch_bytes = Min(options->fetch_bytes, options->max_response_size);
	resolve_hbase_user_name(server, mapping->options, userid, options);
	return options;
}

/* Removes the namespace "default" from a table name, as HBase does. */
static const char *
strip_default_namespace(const char *name)
{
	static const char prefix[] = "default:";

	return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : name;
}

/* Returns a copy of a string value if it is valid for this table option, and otherwise raises 22023. */
static char *
validated_table_option(const char *option, const char *value)
{
	char	   *copy;

	htable_option_parse(htable_option_find(ForeignTableRelationId, option), value, &copy);
	return copy;
}

const char *
htable_option_table_name(const char *value)
{
	return strip_default_namespace(validated_table_option("table_name", value));
}

const char *
htable_checked_snapshot_name(const char *value)
{
	return pg_server_to_any(validated_table_option("snapshot", value), (int) strlen(value), PG_UTF8);
}

const char *
htable_option_refuses_column(const char *value)
{
	const char *ignored;

	return htable_check_column(value, &ignored);
}

HtableTableOptions *
htable_table_options(Oid relid)
{
	ForeignTable *table = GetForeignTable(relid);
	ForeignServer *server = GetForeignServer(table->serverid);
	HtableServerOptions server_options = {0};
	HtableTableOptions *options = palloc0(sizeof(HtableTableOptions));

	if (htable_option_given(table->options, "path") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign table \"%s\" shows files, which can only be read by queries", get_rel_name(relid)),
				 errdetail("It has the option \"path\" in place of an HBase table.")));
	htable_option_resolve(ForeignServerRelationId, server->options, &server_options);
	*options = server_options.tables;
	options->parallel_workers = -1;
	htable_option_resolve(ForeignTableRelationId, table->options, options);
	if (!htable_option_given(server->options, "batch_size") && !htable_option_given(table->options, "batch_size"))
		options->batch_size = 0;
	if (options->write_mode != HTABLE_WRITE_TRANSACTION && !htable_option_given(table->options, "mvcc"))
		options->mvcc = false;
	if (options->table_name == NULL)
		options->table_name = validated_table_option("table_name", get_rel_name(relid));
	options->table_name = strip_default_namespace(options->table_name);
	if (options->snapshot == NULL)
		options->can = &htable_server_capabilities;
	else if (server_options.storage != NULL && htable_storage_kind(server_options.storage) != RC_STORAGE_LOCAL)
		options->can = &htable_remote_snapshot_capabilities;
	else
		options->can = &htable_snapshot_capabilities;
	options->async_capable = options->async_capable && options->can->has_servers;
	if (!options->can->writes)
	{
		options->updatable = false;
		options->read_only_reason = unconstify(char *, options->can->why_read_only);
	}
	return options;
}

bool
htable_mvcc_is_declined(Oid relid)
{
	const ForeignTable *table = GetForeignTable(relid);
	const DefElem *option = htable_option_given(table->options, "mvcc");

	if (option == NULL)
		option = htable_option_given(GetForeignServer(table->serverid)->options, "mvcc");
	return option != NULL && !htable_option_is_on(option);
}

/* Returns the options of a column, with the `column ':key'` that the table's option `key` implies. */
static List *
column_options_with_implied_key(Oid relid, AttrNumber attnum, const char *key)
{
	List	   *given = GetForeignColumnOptions(relid, attnum);
	DefElem    *column = htable_option_given(given, "column");
	const char *name;
	bool		is_named;

	if (key == NULL)
		return given;
	name = get_attname(relid, attnum, false);
	is_named = htable_option_key_place(key, name) >= 0;
	if (column != NULL && is_named != (strcmp(defGetString(column), ":key") == 0))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 is_named ?
				 errmsg("option \"key\" of foreign table \"%s\" names column \"%s\"", get_rel_name(relid), name) :
				 errmsg("option \"key\" of foreign table \"%s\" does not name column \"%s\"",
						get_rel_name(relid), name),
				 errdetail("The column's option \"column\" is \"%s\".", defGetString(column))));
	if (column == NULL && is_named)
	{
		given = lappend(given, makeDefElem("column", (Node *) makeString(":key"), -1));
		htable_option_check_together(AttributeRelationId, given);
	}
	return given;
}

/* Returns the name of an option, or of a special column, that only tables of files may use; NULL if there is none. */
static const char *
first_file_only_option(const HtableColumnOptions *options)
{
	if (options->force_null)
		return "force_null";
	if (options->force_not_null)
		return "force_not_null";
	if (options->prefer != HTABLE_PREFER_AUTO)
		return "prefer";
	if (options->inferred)
		return "inferred";
	if (options->column != NULL && htable_file_special(options->column) >= 0)
		return options->column;
	return NULL;
}

HtableColumnOptions *
htable_column_options(Oid relid, AttrNumber attnum, const HtableTableOptions *table)
{
	HtableColumnOptions *options = palloc0(sizeof(HtableColumnOptions));
	const char *file_only_option;

	options->encoding = table->encoding;
	options->map_encoding = table->map_encoding;
	options->on_bad_value = table->on_bad_value;
	htable_option_resolve(AttributeRelationId, column_options_with_implied_key(relid, attnum, table->key), options);
	if (options->schema != NULL && strcmp(options->schema, HTABLE_SCHEMA_OF_TABLE) == 0 &&
		(options->schema = table->schema) == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column \"%s\" needs foreign table \"%s\" to have the option \"schema\"",
						get_attname(relid, attnum, false), get_rel_name(relid))));
	file_only_option = first_file_only_option(options);
	if (file_only_option != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_ATTRIBUTE_VALUE),
				 errmsg("column \"%s\" of foreign table \"%s\" has an option for files",
						get_attname(relid, attnum, false), get_rel_name(relid)),
				 errdetail("\"%s\" needs the table to have the option \"path\".", file_only_option)));
	return options;
}
