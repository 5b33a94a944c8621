/*
 * detect_report.c
 *		Reports the result of an import with types 'detect': evidence in column comments, and examples in a notice.
 *
 * Every role can read column comments, so they contain no sampled values.
 */
#include "import.h"
#include "sample.h"

#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Maximum number of columns that the notice lists, and length at which the hint ends, so that both fit a screen. */
#define MAX_COLUMNS_IN_NOTICE	20
#define MAX_ALTERATIONS_BYTES	500

typedef struct TypeDetectionReport
{
	Oid			relid;
	int			columns;
	StringInfoData lines;
	StringInfoData alterations;	/* Subcommands that give columns the types that fit, but were not chosen. */
	bool		omits_alterations;
} TypeDetectionReport;

static bool
all_values_are_json(const HtableEvidence *evidence)
{
	const HtableColumnOptions options = {.encoding = HTABLE_ENCODING_TEXT};
	HtableCodec *codec = htable_codec_make(&options, JSONOID, -1, "");
	HtableBadValue bad;
	Datum		ignored;

	for (const rc_bytes *value = evidence->seen; value < evidence->seen + evidence->values; value++)
	{
		if (!codec->decode(codec, (const char *) value->data, value->len, &ignored, &bad))
			return false;
	}
	return true;
}

static void
propose_declined_type(TypeDetectionReport *report, const char *name, const HtableEvidence *evidence)
{
	HtableGuess guess = htable_guess(&(HtableEvidence) {.class = evidence->declined}, HTABLE_TYPES_DETECT);
	const char *column = quote_identifier(name);
	const char *separator = report->alterations.len > 0 ? ", " : "";
	bool		is_json = evidence->class.may_be_json && all_values_are_json(evidence);

	if (report->alterations.len > MAX_ALTERATIONS_BYTES)
		report->omits_alterations |= is_json;
	else if (is_json)
		appendStringInfo(&report->alterations, "%sALTER %s TYPE json", separator, column);
	else if (evidence->declined.type != RC_VALUE_UNKNOWN)
		appendStringInfo(&report->alterations, "%sALTER %s OPTIONS (%s), ALTER %s TYPE %s", separator, column,
						 guess.options + strlen(", "), column, guess.type);
}

static void
report_detected_column_type(TypeDetectionReport *report, const char *name, const HtableEvidence *evidence,
							const char *noun)
{
	AttrNumber	attnum = get_attnum(report->relid, name);
	const rc_value_class *class = &evidence->class;

	CreateComments(report->relid, RelationRelationId, attnum,
				   psprintf("sampled %s", htable_sample_words(evidence, noun)));
	propose_declined_type(report, name, evidence);
	if (evidence->values == 0 || ++report->columns > MAX_COLUMNS_IN_NOTICE)
		return;
	if (report->columns > 1)
		appendStringInfoChar(&report->lines, '\n');
	appendStringInfo(&report->lines, "%s %s: %s", quote_identifier(name),
					 format_type_be(get_atttype(report->relid, attnum)), htable_evidence_example(evidence));
	if (class->doubt != NULL)
		appendStringInfo(&report->lines, " (%s)", class->doubt);
	else if (!evidence->text && class->type == RC_VALUE_UNKNOWN && evidence->min_length < evidence->max_length &&
			 strcmp(noun, "cell") == 0)
		appendStringInfoString(&report->lines, " (a record in encoding avro or protobuf?)");
	if (class->null != NULL)
		appendStringInfo(&report->lines, " (\"%s\" is NULL)", class->null);
	if (evidence->text && class->format[0] == '\0' && class->type != RC_VALUE_UNKNOWN)
		appendStringInfoString(&report->lines, " (no single format, so no filter; new values get PostgreSQL's)");
}

void
htable_report_detected(const HtableDeclaration *declaration, Oid relid)
{
	const HtableEvidence *keys = &declaration->sample->key;
	TypeDetectionReport report = {relid};

	initStringInfo(&report.lines);
	initStringInfo(&report.alterations);
	report_detected_column_type(&report, get_attname(relid, 1, false), keys, "key");
	if (declaration->qualifiers.values > 0)
		report_detected_column_type(&report, "qualifier", &declaration->qualifiers, "qualifier");
	if (declaration->shape == HTABLE_SHAPE_CELLS)
		report_detected_column_type(&report, "value", &declaration->values, "cell");
	for (int i = 0; i < declaration->ncolumns; i++)
		if (declaration->columns[i].name != NULL)
			report_detected_column_type(&report, declaration->columns[i].name,
										&declaration->columns[i].sampled->evidence, "cell");
	foreach_ptr(const HtableDeclaredMap, map, declaration->maps)
		report_detected_column_type(&report, map->name, &map->evidence, "member");
	if (report.columns > MAX_COLUMNS_IN_NOTICE)
		appendStringInfo(&report.lines, "\n... and %d more; see their comments",
						 report.columns - MAX_COLUMNS_IN_NOTICE);
	if (keys->values > 0)
		ereport(NOTICE,
				(errmsg("detected the types of foreign table \"%s\" from %s", get_rel_name(relid),
						declaration->sample->is_complete ? "all rows" : "a sample"),
				 errdetail_internal("%s", report.lines.data)));
	htable_report_key_parts(declaration, relid);
	if (report.alterations.len > 0)
		ereport(NOTICE,
				(errmsg("some columns of foreign table \"%s\" could have more specific types", get_rel_name(relid)),
				 errdetail("As imported, they are compared byte by byte, so that '100' is less than '20'. With these "
						   "types, a row key loses its ranges, its order or max(), and JSON loses equality.%s",
						   report.omits_alterations ? " The comments show further columns that may be JSON." : ""),
				 errhint("To use the types, run: ALTER FOREIGN TABLE %s %s;",
						 DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(relid))),
						 report.alterations.data)));
}
