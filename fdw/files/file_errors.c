/*
 * file_errors.c
 *		Raises the errors of values, records and files, or counts those that on_bad_value tolerates.
 */
#include "file_values.h"

#include "utils/builtins.h"

/* Maximum bytes of a value that a message shows. */
#define MAX_VALUE_BYTES_IN_MESSAGE		100

char *
htable_excerpt_for_message(rc_bytes text)
{
	Size		len = Min(text.len, MAX_VALUE_BYTES_IN_MESSAGE);
	HtableBadValue ignored;
	const char *shown;
	bool		is_cut = len < text.len;

	while (len > 0 && len < text.len && (text.data[len] & 0xC0) == 0x80)
		len--;
	shown = htable_text_to_server((const char *) text.data, len, &len, &ignored);
	if (shown == NULL)
		return htable_show_bytes((const char *) text.data, text.len);
	return psprintf("%.*s%s", (int) len, shown, is_cut ? "..." : "");
}

bool
htable_refuse_text(const HtableFileType *type, rc_bytes text, int sqlerrcode, const char *why, const char *hint,
				   HtableBadValue *bad)
{
	return htable_file_value_error(bad, sqlerrcode, hint,
							 psprintf("invalid value for type %s: \"%s\" %s",
									  format_type_be(type->base), htable_excerpt_for_message(text), why));
}

static char *
describe_record_location(const HtableFileReadState *read)
{
	StringInfoData location;

	initStringInfo(&location);
	appendStringInfo(&location, "file \"%s\"", htable_host_text(read->entry->path));
	if (read->number > 0)
		appendStringInfo(&location, ", record " INT64_FORMAT, read->number);
	if (read->line > 0)
		appendStringInfo(&location, ", line " INT64_FORMAT, read->line);
	if (read->column != NULL)
		appendStringInfo(&location, ", column \"%s\"", read->column->name);
	return location.data;
}

void
htable_file_error_context(void *arg)
{
	const HtableFileReadState *read = arg;

	if (read->table->rel != NULL)
		errcontext("%s of foreign table \"%s\"", describe_record_location(read),
				   RelationGetRelationName(read->table->rel));
	else
		errcontext("%s", describe_record_location(read));
}

void
htable_file_count_tolerated_error(HtableFileReadState *read, const HtableBadValue *bad)
{
	if (read->has_failed != NULL && read->column != NULL)
		read->has_failed[read->column->index] = true;
	if (read->error != NULL)
		return;
	if (read->column != NULL)
		read->error = psprintf("column \"%s\": %s", read->column->name, bad->message);
	else
		read->error = bad->message;
	if (read->tolerated++ == 0)
		read->first_fault = MemoryContextStrdup(read->scan_context, psprintf("The first is in %s: %s",
																			 describe_record_location(read),
																			 bad->message));
}

void
htable_file_report_bad_record(HtableFileReadState *read, int sqlerrcode, const char *hint, const char *message)
{
	HtableBadValue bad;

	if (read->table->options->on_bad_value == HTABLE_ON_BAD_ERROR)
	{
		const char *advice = "With the option on_bad_value 'null', "
			"the columns \":record\" and \":error\" show bad records.";

		if (hint != NULL)
			advice = psprintf("%s %s", hint, advice);
		htable_file_value_error(NULL, sqlerrcode, advice, message);
	}
	htable_file_value_error(&bad, sqlerrcode, NULL, message);
	htable_file_count_tolerated_error(read, &bad);
}

void
htable_raise_truncated_file(const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
			 errmsg("file is cut short"),
			 errdetail_internal("%s", detail)));
}

void
htable_raise_record_too_large(const HtableFileReadState *read, const char *what)
{
	ereport(ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
			 errmsg("%s has more than %zu bytes", what, read->storage->record_limit),
			 read->table != NULL && read->table->options->format == HTABLE_FORMAT_CSV ?
			 errhint("If a quoted field has no end, correct the file, or set the option quote '' if fields are never "
					 "quoted. Otherwise raise the server option \"max_response_size\".") :
			 errhint("Raise the server option \"max_response_size\".")));
}
