/*
 * describe.c
 *		htable_describe(): what HBase says of a table, what a sample of its rows
 *		shows, and how that may be declared.
 */
#include "import.h"
#include "sample.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_describe);

typedef struct Describer
{
	ReturnSetInfo *result;
	AttInMetadata *input;
	HtableConnection *connection;
	const char *table_name;		/* as HBase has it */
	int			sample_rows;
	rc_table_desc *desc;		/* NULL: HBase does not let the user see it */
} Describer;

/* ---- values ---- */

static char *
attributes_as_json(const rc_attribute *attributes, size_t n)
{
	StringInfoData json;

	initStringInfo(&json);
	appendStringInfoChar(&json, '{');
	for (size_t i = 0; i < n; i++)
	{
		if (i > 0)
			appendStringInfoChar(&json, ',');
		escape_json(&json, htable_import_text(attributes[i].name));
		appendStringInfoChar(&json, ':');
		escape_json(&json, htable_import_text(attributes[i].value));
	}
	appendStringInfoChar(&json, '}');
	return json.data;
}

/* ---- rows ---- */

static void
put(Describer *describer, const char *part, const char *family, const char *qualifier,
	const char *declaration, const char *evidence, const rc_attribute *attributes, size_t nattributes)
{
	const char *json = attributes != NULL ? attributes_as_json(attributes, nattributes) : NULL;
	const char *texts[] = {part, family, qualifier, declaration, evidence, json};

	tuplestore_puttuple(describer->result->setResult, BuildTupleFromCStrings(describer->input, (char **) texts));
}

/* How long a family keeps the past. */
static const char *
retention(const rc_family_desc *family)
{
	StringInfoData words;

	initStringInfo(&words);
	if (family->max_versions == INT_MAX)
		appendStringInfoString(&words, "keeps all versions");
	else if (family->max_versions == 1)
		appendStringInfoString(&words, "keeps 1 version");
	else
		appendStringInfo(&words, "keeps %d versions", family->max_versions);
	if (family->ttl != RC_TTL_FOREVER)
	{
		appendStringInfo(&words, " for %d seconds", family->ttl);
		if (family->min_versions > 0)
			appendStringInfo(&words, ", but %d for ever", family->min_versions);
	}
	if (family->keep_deleted != RC_KEEP_DELETED_FALSE)
		appendStringInfoString(&words, family->keep_deleted == RC_KEEP_DELETED_TRUE ?
							   ", also of deleted cells" : ", also of deleted cells until they expire");
	return words.data;
}

static void
put_descriptor(Describer *describer)
{
	const rc_table_desc *desc = describer->desc;

	if (desc == NULL)
	{
		put(describer, "table", NULL, NULL, NULL, "HBase does not let this user see the descriptor", NULL, 0);
		return;
	}
	put(describer, "table", NULL, NULL, NULL, desc->enabled ? "enabled" : "disabled",
		desc->attributes, desc->nattributes);
	for (size_t i = 0; i < desc->nfamilies; i++)
		put(describer, "family", htable_import_text(desc->families[i].name), NULL, NULL,
			retention(&desc->families[i]), desc->families[i].attributes, desc->families[i].nattributes);
}

static void
put_sample(Describer *describer)
{
	const HtableImportOptions options = {
		.shape = HTABLE_SHAPE_ROW,.types = HTABLE_TYPES_DETECT,.sample_rows = describer->sample_rows
	};
	HtableDeclaration *declaration;
	HtableSample *sample;
	rc_error	err;

	sample = htable_sample_make(describer->connection, describer->table_name, &options, &err);
	if (sample == NULL)
		htable_raise(describer->connection, describer->table_name, &err);
	declaration = htable_declare(sample, &options);
	put(describer, "key", NULL, NULL, htable_declare_key(declaration),
		htable_sample_words(&sample->key, "key"), NULL, 0);
	for (int i = 0; i < sample->ncolumns; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];
		const char *evidence = htable_sample_words(&column->sampled->evidence, "cell");

		if (column->left_out != NULL)
			evidence = psprintf("%s; left out: %s", evidence, column->left_out);
		put(describer, "column", htable_import_text(column->sampled->name.family),
			htable_import_text(column->sampled->name.qualifier),
			column->name ? htable_declare_column(declaration, i) : NULL, evidence, NULL, 0);
	}
}

/*
 * htable_describe(server_name, table_name, sample_rows): rows for the table,
 * its families, its key and the columns found in a sample.  Errors: 42704 for
 * an unknown server or user mapping, 42501 without USAGE on the server, those
 * of reading.
 */
Datum
htable_describe(PG_FUNCTION_ARGS)
{
	char	   *server_name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	char	   *table_name = text_to_cstring(PG_GETARG_TEXT_PP(1));
	Oid			serverid = htable_server_for_use(server_name);
	Describer  *describer = palloc0(sizeof(Describer));

	describer->table_name = htable_mapping_table_name(table_name);
	describer->sample_rows = PG_GETARG_INT32(2);
	if (describer->sample_rows < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be greater than 0", "sample_rows")));
	InitMaterializedSRF(fcinfo, 0);
	describer->result = (ReturnSetInfo *) fcinfo->resultinfo;
	describer->input = TupleDescGetAttInMetadata(describer->result->setDesc);
	describer->connection = htable_session_acquire(serverid, GetUserId());
	htable_session_own(describer->connection);
	describer->desc = htable_master_describe_if_allowed(describer->connection, describer->table_name);
	put_descriptor(describer);
	if (describer->desc == NULL || describer->desc->enabled)
		put_sample(describer);
	htable_session_release_owned(describer->connection);
	return (Datum) 0;
}
