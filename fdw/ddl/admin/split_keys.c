/*
 * split_keys.c
 *		Computes split keys for htable_create_table, from a number of regions or from the rows of a query.
 *
 * No request goes to HBase, so a foreign table may be given before its HBase table exists.
 */
#include "ddl.h"

#include "catalog/pg_type.h"
#include "common/pg_prng.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

/* Bytes of a small new table per HBase region, so that several servers share the load. */
#define SMALL_TABLE_TARGET_REGION_BYTES	(INT64CONST(8) * 1024 * 1024)

/* Maximum number of HBase regions created at the rate of one per SMALL_TABLE_TARGET_REGION_BYTES. */
#define MAX_REGIONS_OF_SMALL_TABLE	16

/* Bytes of a large new table per HBase region.  As cells they stay below the 10 GB at which HBase splits a region. */
#define LARGE_TABLE_TARGET_REGION_BYTES	(INT64CONST(2) * 1024 * 1024 * 1024)

PG_FUNCTION_INFO_V1(htable_split_keys);

/* Maximum number of regions; the extension is tested with clusters of this size. */
#define MAX_PRESPLIT_REGIONS	100000

/*
 * Maximum sampled keys per region; when a full sample is halved, at least half as many remain.  Region sizes then
 * differ by about 2%.
 */
#define MAX_SAMPLE_KEYS_PER_REGION	5000

/* Rows per fetch from the query's cursor.  Even with the longest keys they take only a few MB. */
#define ROWS_PER_CURSOR_FETCH	100

/*
 * A uniform sample of row keys.  Each key is kept with the same probability, which is halved when the sample is
 * full.
 */
typedef struct KeySample
{
	MemoryContext context;
	rc_bytes   *keys;
	int64		nkeys;
	int64		capacity;		/* Allocated length of `keys`. */
	int64		max_keys;
	Size		bytes;
	Size		max_bytes;
	double		probability;
	pg_prng_state random;
} KeySample;

/* State for converting the rows of a query to row keys. */
typedef struct KeyEncoder
{
	const HtableMapping *mapping;	/* NULL if the query's only column is the row key itself. */
	bool		is_text;		/* The query's row key column is text, not bytea. */
	EState	   *estate;
	TupleTableSlot *slot;
	ExprState **casts;			/* For each key column, the cast from the query's column. */
	Datum	   *values;			/* `values` and `nulls` are indexed by the foreign table's attnum - 1. */
	bool	   *nulls;
} KeyEncoder;

static void
add_split_key(ArrayBuildState *result, const void *key, Size len)
{
	text	   *value = cstring_to_text_with_len(key, (int) len);

	accumArrayResult(result, PointerGetDatum(value), false, BYTEAOID, result->mcontext);
	pfree(value);
}

/* ---- dividing the key space ---- */

/*
 * Adds split keys at equal distances in the key space.  A salt bucket is divided only if there are more regions
 * than buckets.  A table without salt counts as one bucket.
 */
static void
add_evenly_spaced_split_keys(int regions, const HtableMapping *mapping, ArrayBuildState *result)
{
	int			buckets = mapping != NULL ? mapping->options->salt_buckets : 0;
	StringInfoData key;

	initStringInfo(&key);
	for (int i = 1; i < regions; i++)
	{
		/* The upper 32 bits are the bucket number, and the lower 32 bits a fraction of the bucket. */
		uint64		position = ((uint64) i * Max(buckets, 1) << 32) / regions;

		resetStringInfo(&key);
		if (mapping != NULL && mapping->key_prefix.len > 0)
			appendBinaryStringInfo(&key, (const char *) mapping->key_prefix.data, mapping->key_prefix.len);
		if (buckets > 0)
			appendStringInfoChar(&key, (char) (position >> 32));
		if (regions > buckets)
		{
			for (uint32 fraction = (uint32) position; fraction != 0; fraction <<= 8)
				appendStringInfoChar(&key, (char) (fraction >> 24));
		}
		add_split_key(result, key.data, key.len);
	}
}

/* ---- the sample ---- */

/*
 * Initializes a sample of row keys.  The random seed is fixed, so that the same rows in the same order give the same
 * split keys.  Small memory blocks keep the context close to the size of its keys.
 */
static void
sample_init(KeySample *sample, int regions)
{
	*sample = (KeySample) {
		.capacity = MAX_SAMPLE_KEYS_PER_REGION,.max_keys = (int64) regions * MAX_SAMPLE_KEYS_PER_REGION,.probability = 1
	};
	/* With ALLOCSET_SMALL_SIZES, a recycled context could keep its larger chunks, and take twice the memory. */
	sample->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw split keys", 0,
											2 * ALLOCSET_SMALL_INITSIZE, ALLOCSET_SMALL_MAXSIZE);
	sample->keys = MemoryContextAlloc(sample->context, sizeof(rc_bytes) * sample->capacity);
	sample->max_bytes = (Size) maintenance_work_mem * 1024;
	pg_prng_seed(&sample->random, 0);
}

/* Returns the bytes that a sampled key takes.  The array may be half empty, so a key counts for two of its elements. */
static Size
sampled_key_bytes(rc_bytes key)
{
	return GetMemoryChunkSpace((void *) key.data) + 2 * sizeof(rc_bytes);
}

static void
discard_half_of_sample(KeySample *sample)
{
	int64		kept = 0;

	for (int64 i = 0; i < sample->nkeys; i++)
	{
		if (pg_prng_bool(&sample->random))
			sample->keys[kept++] = sample->keys[i];
		else
		{
			sample->bytes -= sampled_key_bytes(sample->keys[i]);
			pfree((void *) sample->keys[i].data);
		}
	}
	sample->nkeys = kept;
	sample->probability /= 2;
}

static void
sample_add_key(KeySample *sample, const char *key, Size len)
{
	rc_bytes	copy;

	if (pg_prng_double(&sample->random) >= sample->probability)
		return;
	if (sample->nkeys == sample->capacity)
	{
		sample->capacity *= 2;
		sample->keys = repalloc_huge(sample->keys, sizeof(rc_bytes) * sample->capacity);
	}
	copy = (rc_bytes) {memcpy(MemoryContextAlloc(sample->context, len), key, len), len};
	sample->keys[sample->nkeys++] = copy;
	sample->bytes += sampled_key_bytes(copy);
	while (sample->nkeys > sample->max_keys || sample->bytes > sample->max_bytes)
		discard_half_of_sample(sample);
}

static int
compare_keys_bytewise(const void *a, const void *b)
{
	CHECK_FOR_INTERRUPTS();
	return htable_bytes_order(a, b);
}

/*
 * Adds the sample's quantiles as split keys.  Skips one that equals the previous or the lowest key, since its
 * region would be empty.
 */
static void
add_quantiles_as_split_keys(KeySample *sample, int regions, ArrayBuildState *result)
{
	int64		last = 0;

	if (sample->nkeys == 0)
		return;
	qsort(sample->keys, sample->nkeys, sizeof(rc_bytes), compare_keys_bytewise);
	for (int i = 1; i < regions; i++)
	{
		int64		at = i * sample->nkeys / regions;

		if (!rc_bytes_equal(sample->keys[at], sample->keys[last]))
			add_split_key(result, sample->keys[at].data, sample->keys[at].len);
		last = at;
	}
}

/* ---- rows -> row keys ---- */

/* Converts a column of the query to the type of a key column, as INSERT would. */
static ExprState *
prepare_cast_to_key_column(Form_pg_attribute from, const HtableColumn *to, EState *estate)
{
	Var		   *var = makeVar(1, from->attnum, from->atttypid, from->atttypmod, from->attcollation, 0);
	Node	   *cast = coerce_to_target_type(NULL, (Node *) var, from->atttypid, to->typid, to->typmod,
											 COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);

	if (cast == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("key column \"%s\" is of type %s but column %d of the query is of type %s",
						to->name, format_type_be(to->typid), from->attnum, format_type_be(from->atttypid)),
				 errhint("The query must return the key columns in the order of the row key.")));
	assign_expr_collations(NULL, cast);
	return ExecPrepareExpr((Expr *) cast, estate);
}

static void
prepare_key_column_encoding(KeyEncoder *encoder, TupleDesc desc)
{
	const HtableMapping *mapping = encoder->mapping;

	if (desc->natts != mapping->nkeys || mapping->nkeys == 0)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("query must return the key columns of foreign table \"%s\"", mapping->relname),
				 errdetail("The number of key columns is %d, but the query returns %d.", mapping->nkeys, desc->natts)));
	encoder->casts = palloc(sizeof(ExprState *) * mapping->nkeys);
	encoder->values = palloc0(sizeof(Datum) * mapping->natts);
	encoder->nulls = palloc0(sizeof(bool) * mapping->natts);
	for (int i = 0; i < mapping->nkeys; i++)
		encoder->casts[i] = prepare_cast_to_key_column(TupleDescAttr(desc, i), mapping->keys[i].column,
													   encoder->estate);
}

static void
prepare_raw_key_encoding(KeyEncoder *encoder, TupleDesc desc)
{
	Oid			type = desc->natts == 1 ? getBaseType(TupleDescAttr(desc, 0)->atttypid) : InvalidOid;

	if (type != TEXTOID && type != VARCHAROID && type != BYTEAOID)
		ereport(ERROR,
				(errcode(ERRCODE_DATATYPE_MISMATCH),
				 errmsg("query must return one column of type text or bytea"),
				 errhint("For other keys, name the foreign table that encodes them in \"foreign_table\".")));
	encoder->is_text = type != BYTEAOID;
}

static void
encode_key_columns(KeyEncoder *encoder, ExprContext *econtext, StringInfo key)
{
	for (int i = 0; i < encoder->mapping->nkeys; i++)
	{
		int			at = encoder->mapping->keys[i].column->attnum - 1;

		encoder->values[at] = ExecEvalExpr(encoder->casts[i], econtext, &encoder->nulls[at]);
	}
	htable_encode_key(encoder->mapping, encoder->values, encoder->nulls, NULL, key);
}

static void
encode_raw_key(const KeyEncoder *encoder, StringInfo key)
{
	bool		is_null;
	Datum		datum = slot_getattr(encoder->slot, 1, &is_null);
	bytea	   *value;
	const char *data;

	if (is_null)
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("a row key must not be null")));
	value = DatumGetByteaPP(datum);
	data = VARDATA_ANY(value);
	if (encoder->is_text)
		data = pg_server_to_any(data, VARSIZE_ANY_EXHDR(value), PG_UTF8);
	appendBinaryStringInfo(key, data, data == VARDATA_ANY(value) ? VARSIZE_ANY_EXHDR(value) : strlen(data));
	if (key->len == 0 || key->len > PG_INT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("a row key must have between 1 and %d bytes", PG_INT16_MAX)));
}

/*
 * Encodes a query row as a row key.  Every row is encoded, so that an error does not depend on which rows the sample
 * takes.
 */
static void
encode_query_row_as_key(KeyEncoder *encoder, HeapTuple row, StringInfo key)
{
	ExprContext *econtext = GetPerTupleExprContext(encoder->estate);
	MemoryContext before = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);

	resetStringInfo(key);
	econtext->ecxt_scantuple = ExecStoreHeapTuple(row, encoder->slot, false);
	if (encoder->mapping != NULL)
		encode_key_columns(encoder, econtext, key);
	else
		encode_raw_key(encoder, key);
	ExecClearTuple(encoder->slot);
	MemoryContextSwitchTo(before);
	ResetExprContext(econtext);
}

/* ---- the query ---- */

static void
sample_keys_from_cursor(Portal cursor, const HtableMapping *mapping, KeySample *sample)
{
	KeyEncoder	encoder = {.mapping = mapping,.estate = CreateExecutorState()};
	StringInfoData key;
	uint64		nrows;

	encoder.slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(cursor->tupDesc), &TTSOpsHeapTuple);
	if (mapping != NULL)
		prepare_key_column_encoding(&encoder, cursor->tupDesc);
	else
		prepare_raw_key_encoding(&encoder, cursor->tupDesc);
	initStringInfo(&key);
	do
	{
		SPITupleTable *rows;

		SPI_cursor_fetch(cursor, true, ROWS_PER_CURSOR_FETCH);
		rows = SPI_tuptable;
		nrows = SPI_processed;
		for (uint64 i = 0; i < nrows; i++)
		{
			encode_query_row_as_key(&encoder, rows->vals[i], &key);
			sample_add_key(sample, key.data, key.len);
		}
		SPI_freetuptable(rows);
	} while (nrows == ROWS_PER_CURSOR_FETCH);
	ExecDropSingleTupleTableSlot(encoder.slot);
	FreeExecutorState(encoder.estate);
}

/*
 * Adds split keys at the quantiles of a query's rows.  The query runs as the caller, and read-only as in a STABLE
 * function.
 */
static void
add_split_keys_from_query(int regions, const char *query, const HtableMapping *mapping, ArrayBuildState *result)
{
	SPIParseOpenOptions options = {.cursorOptions = CURSOR_OPT_NO_SCROLL,.read_only = true};
	KeySample	sample;
	Portal		cursor;

	SPI_connect();
	sample_init(&sample, regions);
	cursor = SPI_cursor_parse_open(NULL, query, &options);
	sample_keys_from_cursor(cursor, mapping, &sample);
	SPI_cursor_close(cursor);
	add_quantiles_as_split_keys(&sample, regions, result);
	SPI_finish();
}

/* SQL function htable_split_keys(regions, query, foreign_table): returns the split keys for that number of regions. */
Datum
htable_split_keys(PG_FUNCTION_ARGS)
{
	ArrayBuildState *result = initArrayResult(BYTEAOID, CurrentMemoryContext, true);
	const HtableMapping *mapping;
	int			regions;

	/* A NULL result would make htable_create_table, which is strict, do nothing. */
	htable_require_argument(fcinfo, 0, "regions");
	regions = PG_GETARG_INT32(0);
	if (regions < 1 || regions > MAX_PRESPLIT_REGIONS)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("\"%s\" must be between 1 and %d", "regions", MAX_PRESPLIT_REGIONS)));
	mapping = PG_ARGISNULL(2) ? NULL : htable_ddl_readable(PG_GETARG_OID(2));
	if (PG_ARGISNULL(1))
		add_evenly_spaced_split_keys(regions, mapping, result);
	else
		add_split_keys_from_query(regions, text_to_cstring(PG_GETARG_TEXT_PP(1)), mapping, result);
	return makeArrayResult(result, CurrentMemoryContext);
}

int
htable_regions_for_new_table(int64 bytes)
{
	return (int) Max(Min(bytes / SMALL_TABLE_TARGET_REGION_BYTES + 1, MAX_REGIONS_OF_SMALL_TABLE),
					 bytes / LARGE_TABLE_TARGET_REGION_BYTES + 1);
}
