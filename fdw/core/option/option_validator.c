/*
 * option_validator.c
 *		What CREATE and ALTER let in, and htable_fdw_options().
 */
#include "option_table.h"
#include "option_records.h"

#include "access/reloptions.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "access/table.h"
#include "common/string.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/formatting.h"
#include "utils/tuplestore.h"

/* What the contexts are called, in messages and by htable_fdw_options(). */
static const struct
{
	Oid			context;
	const char *name;
	const char *words;			/* with an article */
}			contexts[] = {
	{ForeignServerRelationId, "server", "a foreign server"},
	{UserMappingRelationId, "user mapping", "a user mapping"},
	{ForeignTableRelationId, "table", "a foreign table"},
	{AttributeRelationId, "column", "a column of a foreign table"},
	{HTABLE_IMPORT_CONTEXT, "import", "IMPORT FOREIGN SCHEMA"},
	{HTABLE_FILE_CONTEXT, "file table", "a foreign table with the option \"path\""},
	{HTABLE_FILE_IMPORT_CONTEXT, "file import", "IMPORT FOREIGN SCHEMA with the option \"path\""},
};

PG_FUNCTION_INFO_V1(htable_fdw_validator);
PG_FUNCTION_INFO_V1(htable_fdw_options);

/* ---- the validator ---- */

/* Returns the remedy for a name from hbase-site.xml, Hive, Flink or another wrapper, or NULL. */
static const char *
hint_for_foreign_name(Oid context, const char *name)
{
	static const struct
	{
		Oid			context;
		const char *names;		/* Each stands between spaces. */
		const char *hint;
	}			known[] = {
		{ForeignServerRelationId, " host hostname hostaddr address server servers url zk zookeeper zookeeper_quorum zookeeper.quorum hbase.zookeeper.quorum ",
		"Name the ZooKeeper servers in the option \"quorum\", as in quorum 'zk1:2181,zk2:2181'."},
		{ForeignServerRelationId, " port clientport client_port hbase.zookeeper.property.clientport ",
		"Append ZooKeeper's port to each host in the option \"quorum\", as in quorum 'zk1:2181,zk2:2181'."},
		{ForeignServerRelationId, " config conf conf_dir config_file configuration hbase_conf_dir hbase_site ",
		"htable_fdw does not read hbase-site.xml. Copy its hbase.zookeeper.quorum and zookeeper.znode.parent, as in: CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum 'zk1:2181,zk2:2181', znode_parent '/hbase');"},
		{ForeignServerRelationId, " znode zookeeper.znode.parent ", "Use the option \"znode_parent\"."},
		{ForeignServerRelationId, " master masters hbase.masters hbase.client.bootstrap.servers ", "Use the option \"bootstrap\"."},
		{ForeignServerRelationId, " hbase.security.authentication ", "Use the option \"auth\"."},
		{ForeignServerRelationId, " hbase.rpc.protection ", "Use the option \"protection\"."},
		{ForeignServerRelationId, " hbase.regionserver.kerberos.principal ", "Use the option \"service_principal\"."},
		{ForeignServerRelationId, " hbase.master.kerberos.principal ", "Use the option \"master_principal\"."},
		{ForeignTableRelationId, " table namespace schema schema_name hbase.table.name ", "Use the option \"table_name\", as in table_name 'namespace:table'."},
		{ForeignTableRelationId, " cf column_family ", "Use the option \"family\"."},
		{ForeignTableRelationId, " mapping hbase.columns.mapping ", "Give each column the option \"column\", as in column ':key' or column 'family:qualifier'."},
		{AttributeRelationId, " column_name qualifier rowkey row_key ", "Use the option \"column\", as in column ':key' or column 'family:qualifier'."},
	};
	const char *word = psprintf(" %s ", asc_tolower(name, strlen(name)));

	for (int i = 0; i < lengthof(known); i++)
	{
		if (known[i].context == context && strstr(known[i].names, word) != NULL)
			return known[i].hint;
	}
	return NULL;
}

/* Unknown here: name the closest match, or all that is valid here. */
static void
reject_option(Oid context, const char *name)
{
	const char *belongs = NULL;
	const char *remedy = hint_for_foreign_name(context, name);
	const char *closest;
	ClosestMatchState match;
	StringInfoData valid;
	int			n;
	const HtableOption **options = htable_options_of(context, &n);

	initClosestMatch(&match, name, 4);
	initStringInfo(&valid);
	for (int i = 0; i < n; i++)
	{
		updateClosestMatch(&match, options[i]->name);
		appendStringInfo(&valid, "%s%s", i > 0 ? ", " : "", options[i]->name);
	}
	for (int c = 0; c < lengthof(contexts) && belongs == NULL; c++)
	{
		if (htable_option_find(contexts[c].context, name) != NULL)
			belongs = contexts[c].words;
	}
	if (context == HTABLE_FILE_CONTEXT && htable_option_find(ForeignTableRelationId, name) != NULL)
		belongs = "a foreign table without the option \"path\"";
	closest = belongs ? NULL : getClosestMatch(&match);
	ereport(ERROR,
			(errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
			 errmsg("invalid option \"%s\"", name),
			 belongs ? errdetail("It is an option of %s.", belongs) : 0,
			 remedy ? errhint("%s", remedy) :
			 closest ? errhint("Perhaps you meant the option \"%s\".", closest) :
			 valid.len > 0 ? errhint("Valid options in this context are: %s.", valid.data) :
			 errhint("There are no valid options in this context.")));
}

/* Is it "family:" or "family:prefix*"? */
static bool
word_is_map(const char *word)
{
	const char *colon = strchr(word, ':');

	return colon != NULL && colon != word &&
		(colon[1] == '\0' || pg_str_endswith(word, "*"));
}

/* Do the bytes of what a column shows have an encoding? */
static bool
word_has_encoding(const char *word)
{
	if (word_is_map(word))
		return false;
	return word[0] != ':' || strcmp(word, ":key") == 0 || strcmp(word, ":value") == 0 ||
		strcmp(word, ":qualifier") == 0;
}

/* May what a column shows be no value of its type, and then NULL? */
static bool
word_has_bad_values(const char *word)
{
	return word[0] != ':' || strcmp(word, ":value") == 0 ||
		strcmp(word, ":family") == 0 || strcmp(word, ":qualifier") == 0 || strcmp(word, ":record") == 0;
}

/* Why an option of a server has no effect beside the others, or NULL. */
static const char *
needless_option(List *given, const HtableServerOptions *server)
{
	static const char *const of_kerberos[] = {
		"keytab", "principal", "service_principal", "master_principal", "protection", NULL
	};
	static const char *const of_tls[] = {"tls_ca", "tls_cert", "tls_key", NULL};
	bool		uses_tls = server->storage != NULL ? htable_storage_uses_tls(server) : server->tls;
	const char *name;

	if (server->auth != HTABLE_AUTH_KERBEROS && (name = htable_option_first_given(given, of_kerberos)) != NULL)
		return psprintf("\"%s\" needs \"auth\" to be \"kerberos\"", name);
	if (!uses_tls && (name = htable_option_first_given(given, of_tls)) != NULL)
		return psprintf(server->storage != NULL ? "\"%s\" needs a \"storage\" with TLS" :
						"\"%s\" needs \"tls\" to be \"on\"", name);
	return NULL;
}

void
htable_option_check_reads_files(const char *option)
{
	if (!has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to set the option \"%s\"", option),
				 errdetail("Files are read without HBase's permissions. Only roles with privileges of \"pg_read_server_files\" may name them.")));
}

void
htable_option_check_together(Oid context, List *given)
{
	HtableServerOptions server = {0};
	HtableTableOptions table = {0};
	HtableColumnOptions of_column = {0};
	DefElem    *column = htable_option_given(given, "column");
	const char *word = column ? defGetString(column) : "";
	bool		is_qualifier = strcmp(word, ":qualifier") == 0;
	const char *reason = NULL;
	const char *hint = NULL;

	if (context == ForeignServerRelationId)
		htable_option_resolve(context, given, &server);
	if (context == ForeignTableRelationId)
		htable_option_resolve(context, given, &table);
	if (context == AttributeRelationId)
		htable_option_resolve(context, given, &of_column);

	if (context == ForeignServerRelationId && htable_storage_conflict(given, &server) != NULL)
		reason = htable_storage_conflict(given, &server);
	else if (table.snapshot != NULL && htable_snapshot_conflict(given) != NULL)
		reason = htable_snapshot_conflict(given);
	else if (htable_option_given(given, "profile") && !htable_option_given(given, "credentials_file"))
		reason = "\"profile\" needs \"credentials_file\"";
	else if (htable_option_given(given, "fetch_bytes") && server.fetch_bytes > server.max_response_size)
		reason = "\"fetch_bytes\" must not be greater than \"max_response_size\"";
	else if (htable_option_given(given, "bootstrap") && htable_option_given(given, "quorum"))
	{
		reason = "\"quorum\" and \"bootstrap\" exclude each other";
		hint = "Each is a way to find the cluster: use DROP for one and ADD for the other in the same ALTER SERVER.";
	}
	else if (htable_option_given(given, "bootstrap") && htable_option_given(given, "znode_parent"))
		reason = "\"znode_parent\" has no meaning with \"bootstrap\"";
	else if ((htable_option_given(given, "keytab") != NULL) != (htable_option_given(given, "principal") != NULL))
		reason = "\"keytab\" and \"principal\" need each other";
	else if ((htable_option_given(given, "tls_cert") != NULL) != (htable_option_given(given, "tls_key") != NULL))
		reason = "\"tls_cert\" and \"tls_key\" need each other";
	else if (context == ForeignServerRelationId && needless_option(given, &server) != NULL)
		reason = needless_option(given, &server);
	else if (htable_option_given(given, "max_versions") && table.shape == HTABLE_SHAPE_ROW)
		reason = "\"max_versions\" needs \"shape\" to be \"versions\" or \"cells\"";
	else if (table.raw && table.shape != HTABLE_SHAPE_CELLS)
		reason = "\"raw\" needs \"shape\" to be \"cells\"";
	else if (htable_option_given(given, "salt_buckets") && table.key_prefix != NULL)
	{
		reason = "\"salt_buckets\" and \"key_prefix\" exclude each other";
		hint = "Declare the prefix that follows the salt as a key column.";
	}
	else if (htable_option_given(given, "row_marker") && table.shape == HTABLE_SHAPE_CELLS)
		reason = "\"row_marker\" has no meaning with \"shape\" \"cells\"";
	else if (table.element_widths != NULL && table.row_marker == NULL)
		reason = "\"element_widths\" needs \"row_marker\"";
	else if (table.extra_families != NULL && table.shape == HTABLE_SHAPE_CELLS)
		reason = "\"extra_families\" has no meaning with \"shape\" \"cells\"";
	else if (htable_option_given(given, "row_ttl") && table.shape != HTABLE_SHAPE_ROW)
		reason = "\"row_ttl\" needs \"shape\" to be \"row\"";
	else if (htable_option_given(given, "row_ttl") && table.row_marker == NULL)
		reason = "\"row_ttl\" needs \"row_marker\"";
	else if (htable_option_given(given, "encoding") && !word_has_encoding(word))
		reason = psprintf("\"encoding\" has no meaning for \"%s\"", word);
	else if (is_qualifier && htable_option_given(given, "encoding") && of_column.encoding != HTABLE_ENCODING_TEXT &&
			 of_column.encoding != HTABLE_ENCODING_BINARY)
		reason = "\"encoding\" of \":qualifier\" must be \"text\" or \"binary\"";
	else if (htable_option_given(given, "order") && !word_has_encoding(word))
		reason = psprintf("\"order\" has no meaning for \"%s\"", word);
	else if (context == AttributeRelationId && htable_option_given(given, "map_encoding") &&
			 !word_is_map(word))
		reason = "\"map_encoding\" is for maps, \"family:\" or \"family:prefix*\"";
	else if (htable_option_given(given, "phoenix_type") && (!word_has_encoding(word) || is_qualifier))
		reason = psprintf("\"phoenix_type\" has no meaning for \"%s\"", word);
	else if (htable_option_given(given, "unsigned") && !word_has_encoding(word))
		reason = psprintf("\"unsigned\" has no meaning for \"%s\"", word);
	else if (htable_option_given(given, "format") && !word_has_encoding(word))
		reason = psprintf("\"format\" has no meaning for \"%s\"", word);
	else if (htable_option_given(given, "null") && (!word_has_encoding(word) || is_qualifier || strcmp(word, ":key") == 0))
		reason = psprintf("\"null\" has no meaning for \"%s\"", word);
	else if (table.null != NULL && htable_encoding_fixes_null(table.encoding))
		reason = "\"null\" has no meaning with an \"encoding\" that has its own NULL";
	else if (htable_option_given(given, "element") && (word[0] == ':' || word_is_map(word)))
		reason = psprintf("\"element\" has no meaning for \"%s\"", word);
	else if (htable_option_given(given, "missing") && (word[0] == ':' || word_is_map(word)))
		reason = psprintf("\"missing\" has no meaning for \"%s\"", word);
	else if ((htable_option_given(given, "force_null") || htable_option_given(given, "force_not_null")) && word[0] == ':')
		reason = psprintf("\"force_null\" and \"force_not_null\" have no meaning for \"%s\"", word);
	else if (htable_option_given(given, "prefer") && (word[0] == ':' || pg_str_endswith(word, "=")))
		reason = psprintf("\"prefer\" has no meaning for \"%s\"", word);
	else if (htable_option_given(given, "position") && !htable_option_given(given, "element"))
		reason = "\"position\" needs \"element\"";
	else if (htable_option_given(given, "missing") && htable_option_given(given, "element"))
		reason = "\"missing\" and \"element\" exclude each other";
	else if (htable_option_given(given, "length") && strcmp(word, ":key") != 0 &&
			 !htable_option_given(given, "phoenix_type") && !htable_option_given(given, "unsigned") && !htable_option_given(given, "format") &&
			 strcmp(defGetString(htable_option_given(given, "length")), "1") != 0)
		reason = "\"length\" needs \"column\" to be \":key\"";
	else if (htable_option_given(given, "terminator") && strcmp(word, ":key") != 0)
		reason = "\"terminator\" needs \"column\" to be \":key\"";
	else if (htable_option_given(given, "length_prefix") && htable_option_given(given, "length"))
		reason = "\"length_prefix\" and \"length\" exclude each other";
	else if (htable_option_given(given, "length_prefix") && strcmp(word, ":key") != 0)
		reason = "\"length_prefix\" needs \"column\" to be \":key\"";
	else if (htable_option_given(given, "on_bad_value") && !word_has_bad_values(word))
	{
		reason = psprintf("\"on_bad_value\" has no meaning for \"%s\"", word);
		if (strcmp(word, ":key") == 0)
			hint = "Use the option \"on_bad_key\" of the foreign table.";
	}
	else if (context == AttributeRelationId)
		reason = htable_record_options_conflict(&of_column, given);
	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg_internal("%s", reason),
				 hint ? errhint("%s", hint) : 0));
	if (of_column.schema != NULL && strcmp(of_column.schema, HTABLE_SCHEMA_OF_TABLE) != 0)
		htable_record_schema(&of_column, "");
	/* The framing of the columns is unknown here, and Confluent's accepts every form of schema. */
	if (table.schema != NULL)
		htable_record_schema(&(HtableColumnOptions) {
			.encoding = strchr("{[\"", table.schema[strspn(table.schema, " \t\r\n")]) != NULL ?
			HTABLE_ENCODING_AVRO : HTABLE_ENCODING_PROTOBUF,.schema = table.schema,.framing = RC_AVRO_CONFLUENT}, "");
}

void
htable_option_validate(Oid context, DefElem *def)
{
	const HtableOption *option = htable_option_find(context, def->defname);
	HtableOptionValue ignored;	/* of interest is whether there is one */

	if (option == NULL)
		reject_option(context, def->defname);
	if (option->superusers != NULL && !superuser())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("only superuser can set the option \"%s\"", option->name),
				 errdetail_internal("%s", option->superusers)));
	if (option->names_files)
		htable_option_check_reads_files(option->name);
	if (option->writes_files && !has_privs_of_role(GetUserId(), ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to set the option \"%s\"", option->name),
				 errdetail("Only roles with privileges of \"pg_write_server_files\" may say where files are written.")));
	htable_option_parse(option, defGetString(def), &ignored);
}

Datum
htable_fdw_validator(PG_FUNCTION_ARGS)
{
	List	   *given = untransformRelOptions(PG_GETARG_DATUM(0));
	Oid			context = PG_GETARG_OID(1);
	ListCell   *lc;

	if (context == ForeignTableRelationId && htable_option_given(given, "path") != NULL)
		context = HTABLE_FILE_CONTEXT;
	foreach(lc, given)
		htable_option_validate(context, lfirst_node(DefElem, lc));
	if (context == HTABLE_FILE_CONTEXT)
		htable_file_options(given);
	else
		htable_option_check_together(context, given);
	if (context == AttributeRelationId && htable_option_given(given, "schema") != NULL)
		htable_check_schema_fits_column(PG_GETARG_DATUM(0));
	PG_RETURN_VOID();
}

void
htable_option_check_once(List *given, DefElem *def)
{
	if (htable_option_given(given, def->defname) != def)
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("option \"%s\" provided more than once", def->defname)));
}

HtableImportOptions *
htable_import_options(List *given)
{
	HtableImportOptions *options = palloc0(sizeof(HtableImportOptions));
	ListCell   *lc;

	foreach(lc, given)
	{
		DefElem    *def = lfirst_node(DefElem, lc);

		if (htable_option_find(HTABLE_IMPORT_CONTEXT, def->defname) == NULL)
			reject_option(HTABLE_IMPORT_CONTEXT, def->defname);
		htable_option_check_once(given, def);
	}
	htable_option_resolve(HTABLE_IMPORT_CONTEXT, given, options);
	options->chooses_columns = !htable_option_given(given, "columns");
	options->chooses_shape = !htable_option_given(given, "shape");
	if (htable_option_given(given, "columns") && options->shape == HTABLE_SHAPE_CELLS)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"columns\" has no meaning with \"shape\" \"cells\"")));
	if (options->source == HTABLE_IMPORT_PHOENIX &&
		(options->shape != HTABLE_SHAPE_ROW || options->columns != HTABLE_IMPORT_QUALIFIERS))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"source\" \"phoenix\" needs \"shape\" to be \"row\" and \"columns\" to be \"qualifiers\"")));
	return options;
}

/* ---- htable_fdw_options() ---- */

static const char *
type_name(const HtableOption *option)
{
	static const char *const names[] = {
		[HTABLE_OPTION_STRING] = "string",[HTABLE_OPTION_BOOLEAN] = "boolean",[HTABLE_OPTION_INTEGER] = "integer",
		[HTABLE_OPTION_TIME] = "time",[HTABLE_OPTION_SECONDS] = "time",[HTABLE_OPTION_SIZE] = "size"
	};

	return option->kind == HTABLE_OPTION_CHOICE ? htable_option_choices(option, "") : names[option->kind];
}

Datum
htable_fdw_options(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	AttInMetadata *input;

	InitMaterializedSRF(fcinfo, 0);
	input = TupleDescGetAttInMetadata(result->setDesc);
	for (int c = 0; c < lengthof(contexts); c++)
	{
		int			n;
		const HtableOption **options = htable_options_of(contexts[c].context, &n);

		for (int i = 0; i < n; i++)
		{
			const HtableOption *option = options[i];
			bool		inherits = option->context != contexts[c].context;
			const char *unit = option->kind == HTABLE_OPTION_TIME ? "ms" :
				option->kind == HTABLE_OPTION_SECONDS ? "s" :
				option->kind == HTABLE_OPTION_SIZE ? "B" : NULL;
			const char *texts[7];

			texts[0] = contexts[c].name;
			texts[1] = option->name;
			texts[2] = type_name(option);
			texts[3] = unit;
			texts[4] = inherits ? NULL : option->default_value;
			texts[5] = option->superusers != NULL ? "t" : "f";
			texts[6] = inherits ? "Overrides the server's option." : option->description;
			tuplestore_puttuple(result->setResult, BuildTupleFromCStrings(input, (char **) texts));
		}
	}
	return (Datum) 0;
}
