/*
 * read_avro.c
 *		Reads the records of Avro container files.
 *
 * Each file is decoded with its own schema, whose fields are matched to the columns once.  Only one block is in memory.
 * A corrupt file is an error whatever on_bad_value says, since the records after the damage cannot be found.
 *
 * If the schema is a union of records, each record shows the fields of its branch.  Any other schema that is not a
 * record counts as a record with the one field "value".
 */
#include "avro_values.h"

#include "catalog/pg_type.h"

#define NON_RECORD_FIELD_NAME		"value"
#define NO_COLUMN		(-1)

/* Maps the fields of an Avro record type to the wanted columns.  A column is an index into table->fields. */
typedef struct AvroFieldColumnMap
{
	int		   *first_column;	/* Per field: first column that shows it, or NO_COLUMN. */
	int		   *next_column;	/* Per column: next column that shows the same field, or NO_COLUMN. */
	List	   *ambiguous;		/* Columns that several fields match inexactly. */
} AvroFieldColumnMap;

typedef struct AvroReader
{
	rc_host		host;
	rc_avro_file *file;
	rc_bytes	input;			/* Bytes of the stream that have not been consumed yet. */
	const rc_avro_type *root;
	const rc_avro_type *row_type;	/* `root`, or a record that wraps it as the field "value". */
	AvroFieldColumnMap **layouts;		/* Per union branch of `row_type`; built at the branch's first record. */
	rc_avro_cursor cursor;
	int64		records_left;	/* Unread records in the current block. */
} AvroReader;

/* ---- errors ---- */

static void raise_avro_error(rc_status status, const char *fault) pg_attribute_noreturn();

static void
raise_avro_error(rc_status status, const char *fault)
{
	htable_codec_check_memory(status);
	if (status == RC_PROTOCOL)
		ereport(ERROR,
				(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				 errmsg("file is not an Avro container file"),
				 errhint("Check the options \"format\" and \"path\" of the foreign table.")));
	if (status == RC_UNSUPPORTED)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg_internal("%s", fault),
				 errhint("Write the file with the codec null, deflate, snappy, zstandard, bzip2 or xz.")));
	if (status == RC_TOO_LARGE)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("Avro file exceeds a limit: %s", fault)));
	if (status == RC_INVALID)
		ereport(ERROR,
				(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				 errmsg("invalid Avro schema: %s", fault)));
	ereport(ERROR,
			(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
			 errmsg("Avro file is damaged: %s", fault)));
}

static inline void
raise_if_cursor_failed(const rc_avro_cursor *cursor)
{
	if (unlikely(cursor->status != RC_OK))
		raise_avro_error(cursor->status, cursor->fault);
}

/* ---- schemas ---- */

static bool
is_record_or_union_of_records(const rc_avro_type *root)
{
	bool		found = false;

	if (root->kind != RC_AVRO_UNION)
		return root->kind == RC_AVRO_RECORD;
	for (int i = 0; i < root->count; i++)
	{
		if (root->parts[i]->kind == RC_AVRO_RECORD)
			found = true;
		else if (root->parts[i]->kind != RC_AVRO_NULL)
			return false;
	}
	return found;
}

/* Refuses a type whose values lose a union's branch, unless the user has chosen that. */
static void
check_ambiguous_union(const HtableFileReadState *read, const rc_avro_type *type)
{
	HtableUnionBranch choice = read->table->options->union_branch;

	/* An import does not declare ':record', which alone names the branch of a whole record. */
	if (read->table->rel == NULL && choice == HTABLE_BRANCH_NAMED && type->is_ambiguous &&
		is_record_or_union_of_records(type))
		choice = HTABLE_BRANCH_UNDECLARED;
	if (type->has_ambiguous && choice == HTABLE_BRANCH_UNDECLARED && !read->table->accepts_guesses)
		htable_file_value_error(NULL, ERRCODE_BAD_COPY_FILE_FORMAT,
								"With the table option union_branch 'named', a jsonb column for the field or for "
								"':record' shows the branch. Choose 'unnamed' if the branch does not matter.",
								"Avro schema has a union whose branches can look alike");
}

/* Returns the schema's root as a record, or a union of records and null, with the same binary encoding. */
static const rc_avro_type *
schema_root_as_record(const rc_avro_type *root)
{
	rc_avro_type *record;

	if (is_record_or_union_of_records(root))
		return root;
	record = palloc(sizeof(*record));
	*record = (rc_avro_type) {
		.kind = RC_AVRO_RECORD,.count = 1,.names = palloc(sizeof(rc_bytes)),.parts = palloc(sizeof(root))
	};
	record->names[0] = htable_text_bytes(NON_RECORD_FIELD_NAME);
	record->parts[0] = root;
	return record;
}

static AvroFieldColumnMap *
map_record_fields_to_columns(HtableFileReadState *read, const rc_avro_type *record)
{
	const HtableFileTable *table = read->table;
	MemoryContext caller = MemoryContextSwitchTo(read->context);
	AvroFieldColumnMap *layout = palloc0(sizeof(*layout));
	int		   *sources = palloc(table->nfields * sizeof(int));

	layout->first_column = palloc(record->count * sizeof(int));
	layout->next_column = palloc(table->nfields * sizeof(int));
	for (int i = 0; i < record->count; i++)
		layout->first_column[i] = NO_COLUMN;
	htable_match_fields_to_columns(read->index, record->names, record->count, sources);
	for (int i = table->nfields - 1; i >= 0; i--)
	{
		if (!table->fields[i].wanted || sources[i] == HTABLE_FIELD_ABSENT)
			continue;
		if (sources[i] == HTABLE_FIELD_AMBIGUOUS)
			layout->ambiguous = lcons_int(i, layout->ambiguous);
		else
		{
			check_ambiguous_union(read, record->parts[sources[i]]);
			layout->next_column[i] = layout->first_column[sources[i]];
			layout->first_column[sources[i]] = i;
		}
	}
	MemoryContextSwitchTo(caller);
	return layout;
}

/* ---- the header and the blocks ---- */

/* Reads the file's header.  Returns false for an empty file, which Hive writes for a task without rows. */
static bool
read_avro_file_header(HtableFileReadState *read, AvroReader *reader)
{
	rc_status	status = RC_AGAIN;
	rc_error	err;

	for (bool first = true; status == RC_AGAIN; first = false)
	{
		rc_bytes	piece = reader->input = htable_stream_next(read->stream);

		if (piece.len == 0 && first)
			return false;
		if (piece.len == 0)
			htable_raise_truncated_file("The file ends inside the Avro header.");
		status = rc_avro_file_read_header(reader->file, &reader->input, &reader->root, &err);
		if (status == RC_PROTOCOL && first)
			htable_reject_binary_file(piece);
	}
	if (status == RC_FILE_TOO_LARGE)
		htable_raise_record_too_large(read, "Avro header");
	if (status != RC_OK)
		raise_avro_error(status, err.message);
	return true;
}

static int
compare_types_by_address(const void *a, const void *b)
{
	uintptr_t	x = (uintptr_t) *(const rc_avro_type *const *) a;
	uintptr_t	y = (uintptr_t) *(const rc_avro_type *const *) b;

	return (x > y) - (x < y);
}

/* Rejects a union that has the same record type twice.  Avro forbids that, and each copy would need its own layout. */
static void
reject_duplicate_union_branches(const rc_avro_type *branches)
{
	const rc_avro_type **sorted = palloc(branches->count * sizeof(rc_avro_type *));

	memcpy(sorted, branches->parts, branches->count * sizeof(rc_avro_type *));
	qsort(sorted, branches->count, sizeof(rc_avro_type *), compare_types_by_address);
	for (int i = 1; i < branches->count; i++)
	{
		if (sorted[i] == sorted[i - 1] && sorted[i]->kind == RC_AVRO_RECORD)
			raise_avro_error(RC_INVALID, "a union has a record twice");
	}
}

static int
count_record_branches(const rc_avro_type *type)
{
	int			n = 0;

	if (type->kind != RC_AVRO_UNION)
		return 0;
	for (int i = 0; i < type->count; i++)
		n += type->parts[i]->kind == RC_AVRO_RECORD;
	return n;
}

static void *
avro_begin(HtableFileReadState *read)
{
	AvroReader *reader = palloc0(sizeof(*reader));
	int			nbranches;

	reader->host = htable_memory_host(CurrentMemoryContext);
	reader->file = rc_avro_file_open(&reader->host, read->storage->record_limit);
	if (reader->file == NULL)
		raise_avro_error(RC_NO_MEMORY, "");
	if (!read_avro_file_header(read, reader))
		return reader;
	reader->row_type = schema_root_as_record(reader->root);
	if (count_record_branches(reader->row_type) > 1)
		htable_mark_fields_optional(read->index->census);
	if (reader->row_type->kind == RC_AVRO_UNION)
		reject_duplicate_union_branches(reader->row_type);
	if (reader->row_type->is_ambiguous || read->table->record != NULL || read->table->rel == NULL)
		check_ambiguous_union(read, reader->root);
	nbranches = reader->row_type->kind == RC_AVRO_UNION ? reader->row_type->count : 1;
	reader->layouts = palloc0(nbranches * sizeof(AvroFieldColumnMap *));
	return reader;
}

static inline void
check_block_fully_consumed(const AvroReader *reader)
{
	if (unlikely(reader->records_left == 0) && reader->cursor.at != reader->cursor.end)
		raise_avro_error(RC_FILE_DAMAGED, "a block has bytes behind its last record");
}

/* Goes to the next block, or returns false at the end of the file. */
static bool
advance_to_next_block(HtableFileReadState *read, AvroReader *reader)
{
	rc_avro_block block;
	rc_status	status;
	rc_error	err;

	CHECK_FOR_INTERRUPTS();
	while ((status = rc_avro_file_read_block(reader->file, &reader->input, &block, &err)) == RC_AGAIN ||
		   status == RC_INTERRUPTED)
	{
		CHECK_FOR_INTERRUPTS();
		if (status == RC_INTERRUPTED)
			continue;
		reader->input = htable_stream_next(read->stream);
		if (reader->input.len > 0)
			continue;
		if (!rc_avro_file_is_at_block_end(reader->file))
			htable_raise_truncated_file("The file ends inside an Avro block.");
		return false;
	}
	if (status == RC_FILE_TOO_LARGE)
		htable_raise_record_too_large(read, "Avro block");
	if (status != RC_OK)
		raise_avro_error(status, err.message);
	reader->cursor = rc_avro_cursor_of(block.data);
	reader->records_left = block.count;
	check_block_fully_consumed(reader);
	return true;
}

/* ---- records ---- */

/* Sets read->record to the JSON of the record at the cursor, which does not move.  It shows invalid values too. */
static void
store_record_as_json(HtableFileReadState *read, const AvroReader *reader)
{
	HtableAvroStyle style = {read->table->options->union_branch == HTABLE_BRANCH_NAMED,.raw_fallback = true};
	rc_avro_cursor cursor = reader->cursor;
	rc_avro_value record;

	rc_avro_read(&cursor, reader->root, &record);
	raise_if_cursor_failed(&cursor);
	htable_avro_to_json(&record, read->storage->record_limit, style, &read->record, &(HtableBadValue) {0});
}

static void
decode_fields_into_columns(HtableFileReadState *read, rc_avro_cursor *cursor, const rc_avro_type *record,
						   const AvroFieldColumnMap *layout)
{
	const HtableFileTable *table = read->table;
	NullableDatum result = {0};
	HtableBadValue bad_buffer;

	for (int i = 0; i < record->count; i++)
	{
		rc_avro_value value;

		rc_avro_read(cursor, record->parts[i], &value);
		raise_if_cursor_failed(cursor);
		for (int column = layout->first_column[i]; column != NO_COLUMN; column = layout->next_column[column])
		{
			HtableBadValue *bad = htable_file_begin_column(read, &table->fields[column], &bad_buffer);
			bool		good = htable_avro_to_datum(table->fields[column].type, &value,
													read->storage->record_limit, &result, bad);

			htable_file_end_column(read, good, &result, bad);
		}
	}
	foreach_int(column, layout->ambiguous)
	{
		HtableBadValue *bad = htable_file_begin_column(read, &table->fields[column], &bad_buffer);

		htable_file_end_column(read, htable_report_ambiguous_field(table->field_names[column], bad), &result, bad);
	}
}

static bool
avro_next(HtableFileReadState *read, void *state)
{
	AvroReader *reader = state;
	rc_avro_value record;

	while (unlikely(reader->records_left == 0))
	{
		if (reader->root == NULL || !advance_to_next_block(read, reader))
			return false;
	}
	CHECK_FOR_INTERRUPTS();
	read->number++;
	reader->records_left--;
	reader->cursor.empty_left = RC_AVRO_MAX_ZERO_SIZE_VALUES;
	if (read->table->record != NULL)
		store_record_as_json(read, reader);
	rc_avro_begin_value(&reader->cursor, reader->row_type, &record);
	raise_if_cursor_failed(&reader->cursor);
	if (likely(record.type->kind == RC_AVRO_RECORD))
	{
		if (unlikely(reader->layouts[record.branch] == NULL))
			reader->layouts[record.branch] = map_record_fields_to_columns(read, record.type);
		decode_fields_into_columns(read, &reader->cursor, record.type, reader->layouts[record.branch]);
		if (unlikely(read->number == 1) && record.type == reader->row_type)
			htable_check_any_field_matches(read->index);
	}
	check_block_fully_consumed(reader);
	return true;
}

const HtableFileReader htable_avro_reader = {avro_begin, avro_next};

/* ---- fields for IMPORT FOREIGN SCHEMA ---- */

/*
 * If one of the first `count` fields has the name of `field`, widens its type to cover both, and returns true.  Union
 * branches can share field names.
 */
static bool
widen_field_of_same_name(List *fields, int count, const HtableFileField *field)
{
	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < count; i++)
	{
		HtableFileField *known = list_nth(fields, i);

		if (!rc_bytes_equal(known->name, field->name))
			continue;
		if (!OidIsValid(known->typid))
			*known = *field;
		else if (OidIsValid(field->typid) && known->typid != field->typid)
			known->typid = JSONBOID;
		return true;
	}
	return false;
}

static List *
append_record_fields(List *fields, const rc_avro_type *record)
{
	int			before = list_length(fields);

	for (int i = 0; i < record->count; i++)
	{
		HtableFileField *field = palloc0(sizeof(*field));

		htable_avro_check_utf8(record->names[i], NULL);
		field->name = htable_bytes_copy(record->names[i]);
		field->typid = htable_avro_column_type(record->parts[i]);
		if (!widen_field_of_same_name(fields, before, field))
			fields = lappend(fields, field);
	}
	return fields;
}

static List *
list_fields_of_row_type(const rc_avro_type *row_type)
{
	List	   *fields = NIL;

	if (row_type->kind == RC_AVRO_RECORD)
		return append_record_fields(NIL, row_type);
	for (int i = 0; i < row_type->count; i++)
		fields = append_record_fields(fields, row_type->parts[i]);
	return fields;
}

List *
htable_avro_file_fields(HtableFileReadState *read)
{
	AvroReader *reader = avro_begin(read);
	List	   *fields = reader->root != NULL ? list_fields_of_row_type(reader->row_type) : NIL;

	rc_avro_file_close(reader->file);
	return fields;
}

static void
warn_of_schema_evolution(const rc_avro_schema *schema)
{
	size_t		count;
	const rc_bytes *names = rc_avro_fields_with_alias_or_default(schema, &count);

	if (count > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("aliases and defaults of the Avro schema are not applied"),
				 errdetail("These fields are NULL in files that lack them: %s.",
						   htable_format_field_names(names, (int) count)),
				 errhint("Add a column for each former name, and use coalesce in the query.")));
}

List *
htable_avro_schema_fields(HtableFileReadState *read, rc_bytes text)
{
	rc_host		host = htable_memory_host(CurrentMemoryContext);
	rc_avro_schema *schema;
	rc_error	err;
	List	   *fields;

	if (rc_avro_schema_parse(&host, text, &schema, &err) != RC_OK)
		raise_avro_error(err.status, err.message);
	fields = list_fields_of_row_type(schema_root_as_record(rc_avro_schema_root(schema)));
	warn_of_schema_evolution(schema);
	check_ambiguous_union(read, rc_avro_schema_root(schema));
	rc_avro_schema_free(schema);
	return fields;
}
