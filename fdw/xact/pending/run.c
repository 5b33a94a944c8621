/*
 * run.c
 *		Sorted runs on disk.
 *
 * Readers mostly move forward from key to key, so the last block that was read stays in memory, with the offset of
 * the next record.  A large transaction has many runs, so a block is read only when one of its records is needed, and a
 * buffer that large records have enlarged is freed when the run moves past them.
 */
#include "run.h"
#include "pending.h"

#include "lib/bloomfilter.h"
#include "utils/memutils.h"

#define RUN_BLOCK_TARGET_BYTES	(64 * 1024)	/* Bytes after which a new block begins. */
#define RUN_SMALL_RECORD_BYTES	1024	/* Blocks of such records keep their buffer. */

/* Minimum number of records for a Bloom filter.  A filter takes at least 1 MB, so smaller runs are just searched. */
#define BLOOM_FILTER_MIN_RECORDS	10000
#define BLOOM_FILTER_MAX_KB	4096	/* Memory limit of a Bloom filter. */

typedef struct RunBlock
{
	rc_bytes	first_key;		/* Key of the block's first record. */
	int64		offset;
} RunBlock;

typedef struct RunRecordHeader
{
	uint32		key_len;
	uint32		data_len;
} RunRecordHeader;

struct HtableRun
{
	HtableTempFile *file;
	RunBlock   *blocks;
	int			nblocks;
	int			max_blocks;
	int64		count;
	rc_bytes	last_key;		/* Key of the run's last record. */
	bloom_filter *filter;		/* Bloom filter of the keys; NULL for a small run. */
	StringInfoData buffer;		/* The block that is being written, or the one that was read last. */
	int			block;			/* Index of the next record's block; -1 before the first seek. */
	bool		is_in_buffer;	/* That block has been read. */
	int			read_offset;	/* Offset of the next record in `buffer`. */
};

/* ---- writing ---- */

HtableRun *
htable_create_sorted_run(int64 expected)
{
	HtableRun  *run = palloc0(sizeof(HtableRun));

	run->max_blocks = 16;
	run->blocks = palloc(sizeof(RunBlock) * run->max_blocks);
	run->block = -1;
	initStringInfo(&run->buffer);
	if (expected >= BLOOM_FILTER_MIN_RECORDS)
		run->filter = bloom_create(expected, BLOOM_FILTER_MAX_KB, 0);
	run->file = htable_temp_open(TopTransactionResourceOwner, 0);
	return run;
}

static void
write_block(HtableRun *run)
{
	htable_temp_append(run->file, run->buffer.data, run->buffer.len);
	resetStringInfo(&run->buffer);
}

static void
begin_block(HtableRun *run, rc_bytes key)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(run));

	if (run->nblocks == run->max_blocks)
	{
		run->max_blocks *= 2;
		run->blocks = repalloc_huge(run->blocks, sizeof(RunBlock) * run->max_blocks);
	}
	run->blocks[run->nblocks++] = (RunBlock) {htable_bytes_copy(key), htable_temp_length(run->file)};
	MemoryContextSwitchTo(caller);
}

void
htable_append_to_sorted_run(HtableRun *run, rc_bytes key, rc_bytes data)
{
	RunRecordHeader	head = {(uint32) key.len, (uint32) data.len};

	Assert(run->block == -1);
	Assert(run->nblocks == 0 || htable_bytes_compare(run->blocks[run->nblocks - 1].first_key, key) < 0);
	if (run->buffer.len >= RUN_BLOCK_TARGET_BYTES)
		write_block(run);
	if (run->buffer.len == 0)
		begin_block(run, key);
	appendBinaryStringInfo(&run->buffer, (const char *) &head, sizeof(head));
	appendBinaryStringInfo(&run->buffer, (const char *) key.data, (int) key.len);
	appendBinaryStringInfo(&run->buffer, (const char *) data.data, (int) data.len);
	if (run->filter != NULL)
		bloom_add_element(run->filter, (unsigned char *) key.data, key.len);
	run->count++;
}

/* Returns the key of the record at an offset in the buffer, and sets *head. */
static rc_bytes
record_key_at_offset(const HtableRun *run, int offset, RunRecordHeader *head)
{
	Assert(offset + sizeof(RunRecordHeader) <= run->buffer.len);
	memcpy(head, run->buffer.data + offset, sizeof(RunRecordHeader));
	Assert(offset + sizeof(RunRecordHeader) + head->key_len + head->data_len <= run->buffer.len);
	return (rc_bytes) {(const uint8_t *) run->buffer.data + offset + sizeof(RunRecordHeader), head->key_len};
}

/* Positions the run at the start of a block, without reading it. */
static void
go_to_block(HtableRun *run, int block)
{
	run->block = block;
	run->is_in_buffer = false;
	if (run->buffer.len > (block < run->nblocks ? RUN_BLOCK_TARGET_BYTES + RUN_SMALL_RECORD_BYTES : 0))
	{
		MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(run));
		char	   *old = run->buffer.data;

		initStringInfo(&run->buffer);
		pfree(old);
		MemoryContextSwitchTo(caller);
	}
}

void
htable_finish_writing_run(HtableRun *run)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(run));
	RunRecordHeader	head;

	for (int offset = 0; offset < run->buffer.len; offset += sizeof(head) + head.key_len + head.data_len)
		run->last_key = record_key_at_offset(run, offset, &head);
	run->last_key = htable_bytes_copy(run->last_key);
	write_block(run);
	pfree(run->buffer.data);
	initStringInfo(&run->buffer);
	MemoryContextSwitchTo(caller);
}

int64
htable_run_record_count(const HtableRun *run)
{
	return run->count;
}

bool
htable_run_surely_lacks_key(const HtableRun *run, rc_bytes key)
{
	if (run->nblocks == 0)
		return true;
	if (htable_bytes_compare(key, run->blocks[0].first_key) < 0 || htable_bytes_compare(key, run->last_key) > 0)
		return true;
	return run->filter != NULL && bloom_lacks_element(run->filter, (unsigned char *) key.data, key.len);
}

void
htable_run_close(HtableRun *run)
{
	htable_temp_close(run->file);
}

/* ---- reading ---- */

static void
read_block(HtableRun *run)
{
	int64		begin = run->blocks[run->block].offset;
	int64		end;

	if (run->is_in_buffer)
		return;
	if (run->block + 1 < run->nblocks)
		end = run->blocks[run->block + 1].offset;
	else
		end = htable_temp_length(run->file);
	resetStringInfo(&run->buffer);
	enlargeStringInfo(&run->buffer, (int) (end - begin));
	htable_temp_read(run->file, begin, run->buffer.data, end - begin);
	run->buffer.len = (int) (end - begin);
	run->is_in_buffer = true;
	run->read_offset = 0;
}

/* Returns the index of the last block whose first key is not greater than `key`, or -1. */
static int
find_block_for_key(const HtableRun *run, rc_bytes key)
{
	return HTABLE_COUNT_BELOW(run->blocks, run->nblocks, RunBlock, first_key, key, true) - 1;
}

void
htable_run_seek(HtableRun *run, rc_bytes key)
{
	int			block;
	rc_bytes	next;

	/* A key past the run's end is common, since runs often cover different key ranges. */
	if (run->nblocks == 0 || htable_bytes_compare(key, run->last_key) > 0)
		block = run->nblocks;
	else
		block = Max(find_block_for_key(run, key), 0);
	if (run->block != block)
		go_to_block(run, block);
	else if (htable_run_next_key(run, &next) && htable_bytes_compare(next, key) > 0)
		run->read_offset = 0;
	while (htable_run_next_key(run, &next) && htable_bytes_compare(next, key) < 0)
		htable_run_advance(run);
}

bool
htable_run_next_key(const HtableRun *run, rc_bytes *key)
{
	RunRecordHeader	head;

	if (run->block < 0 || run->block >= run->nblocks)
		return false;
	if (run->is_in_buffer)
		*key = record_key_at_offset(run, run->read_offset, &head);
	else
		*key = run->blocks[run->block].first_key;
	return true;
}

bool
htable_run_peek(HtableRun *run, rc_bytes key, HtableRunRecord *record)
{
	RunRecordHeader	head;

	if (!htable_run_next_key(run, &record->key) || !rc_bytes_equal(record->key, key))
		return false;
	read_block(run);
	record->key = record_key_at_offset(run, run->read_offset, &head);
	record->data = (rc_bytes) {record->key.data + head.key_len, head.data_len};
	return true;
}

void
htable_run_advance(HtableRun *run)
{
	RunRecordHeader	head;

	read_block(run);
	record_key_at_offset(run, run->read_offset, &head);
	run->read_offset += sizeof(head) + head.key_len + head.data_len;
	if (run->read_offset >= run->buffer.len)
		go_to_block(run, run->block + 1);
}

bool
htable_run_block_key_before(const HtableRun *run, rc_bytes key, rc_bytes *bound)
{
	int			block = run->nblocks - 1;

	if (key.len > 0)
		block = HTABLE_COUNT_BELOW(run->blocks, run->nblocks, RunBlock, first_key, key, false) - 1;
	if (block >= 0)
		*bound = run->blocks[block].first_key;
	return block >= 0;
}
