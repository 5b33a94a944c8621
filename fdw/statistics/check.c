/*
 * check.c
 *		htable_check_table(): does what HBase has fit what a foreign table declares?
 *
 * Rows are decoded as scans do it, but whatever is bad is counted instead of
 * raised, whichever column it is in and whatever on_bad_value and on_bad_key
 * say.  A row whose key is bad is decoded once more without it, for the sake of
 * its other columns.
 */
#include "statistics.h"
#include "fdw/phoenix/phoenix.h"

#include "access/table.h"
#include "catalog/pg_class.h"
#include "commands/dbcommands.h"
#include "executor/tuptable.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#define CHECK_COLUMNS	6

/* Regions that are read for a sample, each from its beginning. */
#define CHECK_REGIONS	100

/* Bytes after which a sample is large enough, whatever rows were asked for. */
#define CHECK_BYTES		(64.0 * 1024 * 1024)

PG_FUNCTION_INFO_V1(htable_check_table);

typedef struct CheckedColumn
{
	int64		good;
	int64		absent;
	int64		bad;
	bool		bad_here;		/* in the row of SQL at hand */
	char	   *reason;			/* of the first bad one; NULL: there is none */
	Datum		key;			/* ... and its row key */
	bool		only_spelling;	/* `reason` is of a valid key part, and gives way to a bad one. */
} CheckedColumn;

typedef struct Check
{
	HtableConnection *connection;
	HtableDecoder *decoder;
	TupleTableSlot *slot;
	CheckedColumn *columns;		/* [attnum - 1] */
	int			sample_rows;	/* 0: all */
	double		bytes;
	MemoryContext context;		/* of what is kept */
	MemoryContext row_context;
} Check;

/* ---- rows ---- */

/* The decoder's: something does not decode. */
static void
note_bad(void *arg, const HtableColumn *column, const HtableBadValue *bad)
{
	Check	   *check = arg;
	CheckedColumn *checked = &check->columns[column->attnum - 1];
	MemoryContext caller;
	rc_bytes	key = check->decoder->row->key;

	checked->bad_here = true;
	if (checked->reason != NULL && !checked->only_spelling)
		return;
	checked->only_spelling = false;
	caller = MemoryContextSwitchTo(check->context);
	checked->reason = bad == NULL ? pstrdup("a qualifier or value is no text") :
		psprintf("%s: %s", unpack_sql_state(bad->sqlerrcode), bad->message);
	checked->key = htable_bytes_datum(key);
	MemoryContextSwitchTo(caller);
}

/* Notes the first value of each key part that INSERT would store under another row key. */
static void
note_spellings(Check *check, rc_bytes key)
{
	const HtableMapping *mapping = check->decoder->mapping;
	const rc_bytes *parts = htable_key_parts(mapping, key);

	for (int i = 0; i < mapping->nkeys; i++)
	{
		int			place = mapping->keys[i].column->attnum - 1;
		CheckedColumn *checked = &check->columns[place];
		rc_bytes	usual;
		MemoryContext caller;

		if (checked->reason != NULL || check->slot->tts_isnull[place])
			continue;
		usual = htable_keypart_usual_spelling(&mapping->keys[i], check->slot->tts_values[place], parts[i]);
		if (rc_bytes_equal(parts[i], usual))
			continue;
		caller = MemoryContextSwitchTo(check->context);
		checked->reason = psprintf("\"%s\" is valid, but an INSERT of its value writes \"%s\"",
								   htable_show_bytes((const char *) parts[i].data, parts[i].len),
								   htable_show_bytes((const char *) usual.data, usual.len));
		checked->key = htable_bytes_datum(key);
		checked->only_spelling = true;
		MemoryContextSwitchTo(caller);
	}
}

static void
count(CheckedColumn *checked, bool absent)
{
	if (checked->bad_here)
		checked->bad++;
	else if (absent)
		checked->absent++;
	else
		checked->good++;
	checked->bad_here = false;
}

/* Decodes the row's rows of SQL, with the columns of the key or without; false: the key is bad. */
static bool
check_slots(Check *check, const rc_row *row, bool with_key)
{
	HtableDecoder *decoder = check->decoder;
	int64		bad_keys = decoder->bad_keys;

	decoder->want_key = with_key;
	htable_decoder_load(decoder, row);
	while (htable_decoder_next(decoder, check->slot))
	{
		if (with_key)
			note_spellings(check, row->key);
		for (int i = 0; i < decoder->mapping->natts; i++)
		{
			const HtableColumn *column = decoder->mapping->columns[i];

			if (column != NULL && (with_key || column->kind != HTABLE_COLUMN_KEY))
				count(&check->columns[i], check->slot->tts_isnull[i]);
		}
	}
	return decoder->bad_keys == bad_keys;
}

static bool
check_row(void *arg, size_t range, const rc_row *row)
{
	Check	   *check = arg;
	HtableMapping *mapping = check->decoder->mapping;
	MemoryContext caller = MemoryContextSwitchTo(check->row_context);

	if (!check_slots(check, row, true))
	{
		/* the part that is at fault; the others are not known */
		for (int i = 0; i < mapping->nkeys; i++)
		{
			CheckedColumn *part = &check->columns[mapping->keys[i].column->attnum - 1];

			if (part->bad_here)
				count(part, false);
		}
		check_slots(check, row, false);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(check->row_context);
	check->bytes += htable_probe_bytes(row);
	return check->sample_rows == 0 || check->bytes <= CHECK_BYTES;
}

/* ---- the table ---- */

/* The keys of the foreign table in regions at equal distances, or in all of them. */
static rc_range *
choose_ranges(const Check *check, int *n)
{
	const HtableMapping *mapping = check->decoder->mapping;
	HtableRangeSet *regions = htable_pieces_make(check->connection, mapping, htable_ranges_prefix(mapping->key_prefix), 0, 1);
	rc_range   *ranges = htable_fetch_ranges(regions);

	*n = check->sample_rows == 0 ? regions->nranges : Min(Min(regions->nranges, CHECK_REGIONS), check->sample_rows);
	for (int i = 0; i < *n; i++)
		ranges[i] = ranges[(int64) i * regions->nranges / *n];
	return ranges;
}

static void
read_rows(Check *check)
{
	HtableConnection *connection = check->connection;
	rc_scanner_stats stats = {0};
	rc_read		read = {0};
	rc_error	err;
	int			n;

	htable_phoenix_check_read(connection, check->decoder->mapping, check->decoder->as_of.time_to);
	htable_rights_check(connection, check->decoder->mapping, false);
	htable_past_check(connection, check->decoder->mapping, &check->decoder->as_of);
	htable_unplanned_read(connection, check->decoder, &read);
	read.ranges = choose_ranges(check, &n);
	read.nranges = n;
	read.limit = (check->sample_rows + n - 1) / n;
	if (!check->decoder->mapping->options->can->has_servers)
	{
		htable_files_rows(connection, &read, check_row, check, &stats);
		return;
	}
	htable_releases_report(connection, check->decoder->mapping->table_name, read.ranges, n);
	if (htable_probe_rows(connection, &read, check_row, check, &stats, &err) != RC_OK)
		htable_raise(connection, check->decoder->mapping->table_name, &err);
}

static void
check_table(Relation relation, int sample_rows, ReturnSetInfo *result)
{
	HtableMapping *mapping = htable_mapping_make(RelationGetRelid(relation));
	Check	   *check = palloc0(sizeof(Check));

	/* bad ones are to be counted */
	mapping->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			mapping->columns[i]->on_bad = HTABLE_ON_BAD_NULL;
	}
	check->decoder = htable_unplanned_make(mapping);
	check->decoder->note_bad = note_bad;
	check->decoder->note_arg = check;
	check->slot = MakeSingleTupleTableSlot(RelationGetDescr(relation), &TTSOpsVirtual);
	check->columns = palloc0(sizeof(CheckedColumn) * Max(mapping->natts, 1));
	check->sample_rows = sample_rows;
	check->context = CurrentMemoryContext;
	check->row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw checked row",
											   ALLOCSET_DEFAULT_SIZES);
	check->connection = htable_source_methods(mapping)->connect(mapping, GetUserId());
	htable_session_own(check->connection);
	read_rows(check);
	htable_session_release_owned(check->connection);
	ExecDropSingleTupleTableSlot(check->slot);
	for (int i = 0; i < mapping->natts; i++)
	{
		const CheckedColumn *column = &check->columns[i];
		Datum		values[CHECK_COLUMNS];
		bool		nulls[CHECK_COLUMNS] = {false};

		if (mapping->columns[i] == NULL)
			continue;
		values[0] = CStringGetTextDatum(mapping->columns[i]->name);
		values[1] = Int64GetDatum(column->good);
		values[2] = Int64GetDatum(column->absent);
		values[3] = Int64GetDatum(column->bad);
		nulls[4] = nulls[5] = column->reason == NULL;
		values[4] = nulls[4] ? (Datum) 0 : CStringGetTextDatum(column->reason);
		values[5] = column->key;
		tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
	}
}

static bool
is_loaded_by(const char *libraries)
{
	return libraries != NULL && strstr(libraries, "htable_fdw") != NULL;
}

/* Upserts need the library before their plan is made, and the first statement of a session may be one. */
static void
tell_of_upserts(const HtableTableOptions *options)
{
	if (!options->updatable || options->shape != HTABLE_SHAPE_ROW || is_loaded_by(shared_preload_libraries_string) ||
		is_loaded_by(session_preload_libraries_string) || is_loaded_by(local_preload_libraries_string))
		return;
	ereport(NOTICE,
			(errmsg("sessions that begin with INSERT ... ON CONFLICT (key) fail"),
			 errdetail("Nothing has loaded htable_fdw by then."),
			 errhint("ALTER DATABASE %s SET session_preload_libraries = 'htable_fdw';",
					 quote_identifier(get_database_name(MyDatabaseId)))));
}

/* Opens a foreign table of this wrapper that the user may read.  Errors: 42809, 42501. */
static Relation
open_table(Oid relid)
{
	Relation	relation = table_open(relid, AccessShareLock);
	AclResult	acl = pg_class_aclcheck(relid, GetUserId(), ACL_SELECT);

	if (acl != ACLCHECK_OK)
		aclcheck_error(acl, get_relkind_objtype(relation->rd_rel->relkind), RelationGetRelationName(relation));
	if (!htable_has_relation(relid))
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is not a foreign table over HBase", RelationGetRelationName(relation))));
	htable_loads_refuse(GetForeignServerIdByRelId(relid), htable_table_options(relid)->table_name, "check");
	return relation;
}

/*
 * htable_check_table(foreign_table, sample_rows): a row for each column, with
 * how many of its values decode, are absent, or are bad; sample_rows NULL: of
 * all rows.
 */
Datum
htable_check_table(PG_FUNCTION_ARGS)
{
	int			sample_rows = PG_ARGISNULL(1) ? 0 : PG_GETARG_INT32(1);
	Relation	relation;

	if (PG_ARGISNULL(0))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				 errmsg("\"%s\" must not be null", "foreign_table")));
	if (!PG_ARGISNULL(1) && sample_rows < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be greater than 0", "sample_rows")));
	InitMaterializedSRF(fcinfo, 0);
	relation = open_table(PG_GETARG_OID(0));
	check_table(relation, sample_rows, (ReturnSetInfo *) fcinfo->resultinfo);
	tell_of_upserts(htable_table_options(RelationGetRelid(relation)));
	table_close(relation, AccessShareLock);
	return (Datum) 0;
}
