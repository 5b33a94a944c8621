/*
 * store.h
 *		Rows from the files of a snapshot, as a region server would give them.
 *
 * snapshot_open.c gets the manifest, which tells the files of each region.  hfile_pool.c opens them, hfile.c
 * reads their blocks, cursor.c the rows in these, and merge.c decides which cells of a row are seen.  storescan.c
 * goes through ranges with all of them: read it first.  Files are trusted no more than servers.
 */
#ifndef RC_STORE_H
#define RC_STORE_H

#include "regionclient/base/bytes.h"

/* The lengths of key and value, with which a cell of a plain block begins. */
#define RC_CELL_HEAD			8

typedef struct rc_hfile rc_hfile;
typedef struct rc_store_cache rc_store_cache;

/* ----- places.c ----- */

typedef enum rc_place
{
	RC_PLACE_UNKNOWN,
	RC_PLACE_DATA,
	RC_PLACE_TEMPORARY,
	RC_PLACE_ARCHIVE
} rc_place;

typedef struct rc_search
{
	rc_place	place;			/* The file is taken to be here. */
	rc_place	closed;			/* Permission was denied here. */
	int			steps;			/* So many places have failed since it was read last. */
} rc_search;

/* Gives the file the handle and path of its search's place, without I/O.  The transfers of the old handle must be closed. */
extern rc_status rc_place_enter(rc_hfile *file, rc_error *err);

/* Chooses the next place after a failure, or returns false if the failure is final. */
extern bool rc_place_next(rc_search *search, rc_status failure);
extern void rc_place_found(rc_hfile *file);

/* RC_FILE_DAMAGED, with printf's words for the reason. */
extern rc_status rc_store_damaged(rc_error *err, const char *path, const char *reason,...) __attribute__((format(printf, 3, 4)));

/* ----- manifest.c ----- */

typedef struct rc_storefile
{
	const rc_family_desc *family;

	/* where it was written; empty: in this table, in this region */
	rc_bytes	table;			/* "table", "namespace=table" or "namespace:table" */
	rc_bytes	region;
	rc_bytes	name;
	uint64_t	size;			/* 0: not told */
	bool		top;			/* a reference to the upper half of it */
	rc_place	place;			/* It was found here last. */
	struct rc_part *parts;		/* The cache has these. */
} rc_storefile;

typedef struct rc_storeregion
{
	rc_range	range;
	uint64_t	id;
	size_t		first_file;
	size_t		nfiles;
} rc_storeregion;

typedef struct rc_manifest
{
	struct rc_manifest *next;
	rc_store_cache *cache;
	int			references;		/* The cache has one while it keeps the manifest. */
	uint64_t	serial;			/* No other manifest of this process has this number. */
	char		versions[2][RC_FILE_VERSION_SIZE];	/* These are of the two files. */

	rc_buf		description;	/* the two files, into which all points */
	rc_buf		message;
	rc_snapshot_info info;
	rc_table_desc *desc;
	rc_buf		regions;		/* rc_storeregion, by key */
	rc_buf		files;			/* rc_storefile */
	rc_storeregion mob_region;	/* Its files are sorted by name. */
	rc_place	place;			/* The last file was found here. */
	char		name[];
} rc_manifest;

/* Returns whether a name may stand between two slashes of a path, and lead nowhere else. */
extern bool rc_name_is_plain(rc_bytes name);

/* Returns whether both parts of "table", or of a namespace, the sign and a table, are plain. */
extern bool rc_name_is_table(rc_bytes table, char sign);

/* These parse the bytes that the manifest has, in this order.  The paths are for messages. */
extern rc_status rc_manifest_parse_description(rc_manifest *manifest, const char *path, rc_error *err);
extern rc_status rc_manifest_parse(rc_manifest *manifest, size_t limit, const char *path, rc_error *err);

/* Returns NULL if the snapshot has no such MOB file. */
extern rc_storefile *rc_manifest_find_mob(const rc_manifest *manifest, const rc_family_desc *family, rc_bytes name);

/* ----- store_cache.c ----- */

/* This is a block of a file's index or Bloom filter, or its rc_hfile_facts. */
typedef struct rc_part
{
	struct rc_part *next;		/* This is the next one of the owner. */
	struct rc_part *older;		/* These are its neighbors while nobody uses it. */
	struct rc_part *newer;
	rc_store_cache *cache;
	rc_storefile *owner;		/* It is NULL unless the cache keeps the part. */
	int			references;
	uint64_t	offset;
	uint64_t	magic;
	rc_buf		memory;
	rc_buf		entries;		/* These are rc_index_entry, which point into the memory. */
} rc_part;

/* All snapshots of a storage share the memory for reading ahead. */
typedef struct rc_store_load
{
	size_t		files_in_use;
	uint64_t	piece_bytes;
} rc_store_load;

/* The facts have this in place of an offset. */
#define RC_PART_FACTS	UINT64_MAX

/* The client is one of a storage.  Functions that make something return NULL if memory is lacking. */
extern rc_store_cache *rc_store_cache_of(rc_client *client);
extern void rc_store_cache_free(rc_client *client);
extern rc_store_load *rc_store_cache_load(rc_store_cache *cache);

/* The first two give a reference.  A part must not change once it is kept. */
extern rc_part *rc_part_create(rc_store_cache *cache, uint64_t offset, size_t size);
extern rc_part *rc_part_find(const rc_storefile *owner, uint64_t offset);
extern void rc_part_keep(rc_part *part, rc_storefile *owner);
extern void rc_part_release(rc_part **holder);	/* The holder may have NULL, and has it afterward. */
extern void rc_parts_forget(rc_storefile *owner);

/* Only the first gives a reference.  A manifest that is kept replaces one of the same name. */
extern rc_manifest *rc_manifest_create(rc_store_cache *cache, const char *name);
extern rc_manifest *rc_manifest_find(rc_store_cache *cache, const char *name);
extern void rc_manifest_keep(rc_manifest *manifest);
extern void rc_manifest_forget(rc_manifest *manifest);
extern void rc_manifest_release(rc_manifest *manifest); /* NULL is allowed. */

/* ----- snapshot_open.c ----- */

struct rc_snapshot
{
	const rc_host *host;
	rc_snapshot_config config;
	size_t		limit;			/* bytes of a manifest, a block or a row */
	bool		remote;
	struct rc_loading *loading;
	rc_manifest *manifest;		/* It is NULL until the snapshot is loaded. */
	rc_traffic	traffic;
	rc_buf		place;			/* the key of rc_snapshot_place */

	bool		omits_refused;

	/* rc_snapshot_skim describes these. */
	bool		skims;
	bool		has_overlooked;
	int64_t		until;

	rc_hfile   *idle;			/* those used last come first */
	rc_hfile   *prepared;		/* These have not been used yet. */
	size_t		files_in_use;
	size_t		scans;			/* So many are open. */
	struct rc_piece *spare_piece;
	struct rc_unlisted_file *unlisted;	/* Cells point to these MOB files, which the manifest lacks. */
};

/* One that has read nothing yet; NULL: out of memory. */
extern rc_snapshot *rc_snapshot_create(const rc_host *host, const rc_snapshot_config *config, size_t limit);
extern void rc_snapshot_free(rc_snapshot *snapshot);	/* NULL is allowed */

/* Returns whether a failure is to be passed over because the snapshot is only skimmed. */
extern bool rc_snapshot_overlooks(rc_snapshot *snapshot, rc_status status);

/* ----- inflate.c, decode.c: the bytes of a block; no I/O ----- */

/* The name of a compression that cannot be read; NULL: it can. */
extern const char *rc_inflate_lacks(uint64_t codec);

/* False: it does not give just so many bytes. */
extern bool rc_inflate(uint64_t codec, rc_bytes in, uint8_t *out, size_t len);

/* What follows the value of each cell in a file. */
typedef struct rc_cell_form
{
	bool		tags;
	bool		compressed_tags;
	bool		sequence;
} rc_cell_form;

/* Appends the cells of an encoded block as a plain one has them.  The message is just a reason. */
extern rc_status rc_block_decode(rc_bytes block, rc_cell_form form, size_t limit, rc_buf *out, rc_error *err);

/* A number as Hadoop's WritableUtils writes it. */
extern int64_t rc_reader_vlong(rc_reader *r);

/* The row of a cell's key; false: it has none. */
extern bool rc_key_row(rc_bytes key, rc_bytes *row);

/* ----- hfile.c ----- */

/* HFileBlockIndex makes no more. */
#define RC_INDEX_LEVELS	17

typedef struct rc_block
{
	rc_buf		memory;
	uint64_t	offset;
	uint64_t	end;			/* 0: none is read */
	uint64_t	magic;
	int64_t		previous;		/* The last block of its kind lies here, or this is -1. */
	rc_bytes	data;			/* neither compressed nor encoded */
} rc_block;

typedef struct rc_index_entry
{
	uint64_t	offset;
	uint32_t	size;
	rc_bytes	row;			/* not above the block's first, nor below the last of the one before */
} rc_index_entry;

/* A file says this of itself. */
typedef struct rc_hfile_facts
{
	uint64_t	size;
	uint64_t	codec;
	uint64_t	data_end;		/* no data block lies behind */
	uint64_t	ncells;
	double		cell_bytes;		/* of an average one */
	rc_cell_form form;
	int64_t		oldest;			/* times of its cells, and of what its markers hide */
	int64_t		newest;
	uint64_t	sequence;		/* files with a greater one are newer */
	bool		loaded_in_bulk; /* ... which is that of all its cells */
	int64_t		written_for_bulk;	/* A file for a bulk load was written at this time; others have INT64_MAX. */
	rc_bytes	last_row;
	uint64_t	nlevels;
	uint64_t	nroot_entries;
	uint64_t	bloom_offset;	/* The index of a Bloom filter of rows lies here, unless this is 0. */
	char		version[RC_FILE_VERSION_SIZE];
} rc_hfile_facts;

/* read_ahead.c keeps this of a remote file. */
typedef struct rc_ahead
{
	struct rc_piece *pieces;
	uint64_t	from;			/* The cursor expects to read these bytes. */
	uint64_t	to;
	uint64_t	needed_from;	/* Its row begins behind this offset, so it does not go back further after an interrupt. */
	uint64_t	streak;			/* The expected bytes have been close to the ones before for so many bytes. */
	bool		eager;			/* All of them will be read. */
	bool		reading_cells;
} rc_ahead;

struct rc_hfile
{
	struct rc_hfile *next;		/* among the idle or prepared ones, or those of a scan */
	rc_snapshot *snapshot;
	const rc_storeregion *region;
	rc_storefile *listed;
	rc_scanner_stats *stats;
	rc_search	search;
	rc_file    *handle;
	const char *path;			/* This is the handle's name. */
	rc_transfer *stat;
	rc_ahead	ahead;
	rc_buf		scratch;

	rc_hfile_facts facts;
	rc_part    *info;			/* The facts come from this, and point into it. */
	rc_part    *levels[RC_INDEX_LEVELS];	/* the root, and what was read last below it */
	rc_part    *bloom_index;
	rc_part    *bloom_chunk;

	/* selection.c's */
	const struct rc_selected *selected;
	bool		all_wanted;		/* neither columns nor times leave a cell of it out */

	/* cursor.c's */
	rc_block	block;
	rc_buf		held;			/* rc_buf: blocks before it, in which the row lies */
	rc_buf		spare;
	rc_bytes	rest;			/* of the block */
	rc_bytes	key;			/* of the row that begins there; empty: there is none */
	rc_buf		cells;			/* rc_cell: the row that was taken */
	size_t		passed;			/* ... how many, with those that have expired */
	bool		simple;			/* it has a Put for each of its columns, and nothing else */
	bool		has_references; /* Some of its cells point to MOB files. */
	uint64_t	target;			/* The next seek enters the block at this offset, unless it is UINT64_MAX. */
	uint64_t	stop_offset;	/* No row of the range lies behind this. */
	bool		paused;			/* There is no key because the range has no more rows, but the file may have. */
};

/* Appends bytes of it. */
extern rc_status rc_hfile_bytes(rc_hfile *file, uint64_t offset, size_t len, rc_buf *out, rc_error *err);

/* magic: what it must be; NULL: any.  Only data blocks and wanted ones have data. */
extern rc_status rc_hfile_read(rc_hfile *file, uint64_t offset, const char *magic, rc_block *block, rc_error *err);

/* Fills in the entries of a part, or returns false if it is malformed. */
typedef bool (*rc_part_parser) (const rc_hfile *file, rc_part *part);

/* Makes *holder the part of a block, from the cache or the file.  The size of the block is 0 if it is not known. */
extern rc_status rc_hfile_part(rc_hfile *file, const rc_index_entry *block, const char *magic, rc_part_parser parse,
							   rc_part **holder, rc_error *err);

/* ----- hfile_pool.c ----- */

/* The next regions of a scan are prepared with about so many bytes, and files. */
#define RC_PREPARED_BYTES	((uint64_t) 16 * 1024 * 1024)
#define RC_PREPARED_FILES	32

/* Requests what opening a remote file will need, and so many of its first bytes.  Failures show when it is taken. */
extern void rc_hfile_prepare(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, uint64_t head);
extern void rc_hfile_drop_prepared(rc_snapshot *snapshot);

/* A file of a region, until it is given back.  What it reads is added to *stats. */
extern rc_status rc_hfile_take(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, rc_scanner_stats *stats,
							   rc_hfile **taken, rc_error *err);
extern void rc_hfile_give_back(rc_hfile *file);

/* Gives it back with its requests in flight, for a caller that was interrupted and will take it again. */
extern void rc_hfile_set_aside(rc_hfile *file);

/* Frees the idle ones but so many. */
extern void rc_hfile_trim(rc_snapshot *snapshot, int keep);

/* Fails if the storage has told another size than the file should have. */
extern rc_status rc_hfile_check_size(const rc_hfile *file, rc_error *err);

/* ----- read_ahead.c: all but the last two do nothing for a local file ----- */

/* Requests bytes that will be read soon.  The second function drops them again. */
extern void rc_ahead_fetch(rc_hfile *file, uint64_t offset, uint64_t len);
extern void rc_ahead_forget(rc_hfile *file, uint64_t offset, uint64_t end);

/* Returns whether the storage's scans have left memory for more than they need next. */
extern bool rc_ahead_has_room(const rc_snapshot *snapshot);
extern void rc_ahead_free_spare(rc_snapshot *snapshot);

/* Drops the pieces that have none of these bytes. */
extern void rc_ahead_keep(rc_hfile *file, uint64_t from, uint64_t to);

/* Says which blocks the cursor will go through.  If it is not eager, it may stop early. */
extern void rc_ahead_expect(rc_hfile *file, uint64_t from, uint64_t to, bool eager);
extern rc_status rc_ahead_read(rc_hfile *file, uint64_t offset, size_t len, uint8_t *to, rc_error *err);

/* ----- bloom.c ----- */

/* Loads the index of the file's Bloom filter, if it has one and it is to be used. */
extern rc_status rc_bloom_load(rc_hfile *file, rc_error *err);
extern rc_status rc_bloom_test(rc_hfile *file, rc_bytes row, bool *may_have, rc_error *err);

/* ----- hfile_info.c, hfile_index.c ----- */

extern rc_status rc_hfile_load_info(rc_hfile *file, rc_error *err);
extern rc_status rc_index_load(rc_hfile *file, rc_error *err);

/*
 * The data block in which a row would begin, and the one that lies at an offset or next to
 * it.  The row is valid until the next call.  Of an empty file the offset is data_end.
 */
extern rc_status rc_index_find(rc_hfile *file, rc_bytes row, rc_index_entry *found, rc_error *err);
extern rc_status rc_index_at(rc_hfile *file, uint64_t offset, rc_index_entry *found, rc_error *err);

/* Finds an offset behind which no cell of this row or an earlier one lies. */
extern rc_status rc_index_end(rc_hfile *file, rc_bytes row, uint64_t *end, rc_error *err);

/* ----- cursor.c ----- */

/*
 * These go to the first row of a range.  The first finds its blocks and requests remote ones, so it is called for all
 * files before the second.  onward means that the cursor has not passed the start, and eager that all rows will be
 * taken.  After any failure of a cursor, also RC_INTERRUPTED, it must be aimed anew without onward.
 */
extern rc_status rc_cursor_aim(rc_hfile *file, const rc_range *range, bool onward, bool eager, rc_error *err);
extern rc_status rc_cursor_seek(rc_hfile *file, const rc_range *range, rc_error *err);

/* Takes the row of file->key, whose bytes stay until the next call. */
extern rc_status rc_cursor_take(rc_hfile *file, rc_error *err);
extern void rc_cursor_release(rc_hfile *file);

/* Of a cell of that row: which of two with the same key was written later. */
extern uint64_t rc_cursor_sequence(const rc_hfile *file, const rc_cell *cell);

/* Returns whether a cell of a row with references points to a MOB file.  *table is the table of that file, or empty. */
extern bool rc_cursor_is_reference(const rc_cell *cell, rc_bytes *table);

/* ----- selection.c: what a read wants ----- */

typedef struct rc_selected
{
	const rc_family_desc *family;
	const rc_column *columns;	/* ascending; none: all */
	size_t		ncolumns;
	int32_t		max_versions;
	bool		keeps_deleted;	/* A read of the past sees cells that were deleted later. */
	int64_t		alive_from;		/* older cells have expired */
} rc_selected;

typedef struct rc_selection
{
	rc_snapshot *snapshot;
	int64_t		time_from;
	int64_t		time_to;
	bool		raw;
	bool		references;		/* This and the next three are as in rc_read. */
	bool		whole;
	bool		(*uses_value) (const void *ctx, const rc_cell *cell);
	const void *uses_value_ctx;
	uint64_t	most_cells;
	size_t		nfamilies;
	rc_selected families[];		/* ascending */
} rc_selection;

/* One block of the host's memory.  RC_FAMILY_MISSING, RC_UNSUPPORTED. */
extern rc_status rc_selection_make(rc_snapshot *snapshot, const rc_read *read, rc_selection **selection, rc_error *err);

/* These are the bytes that the manifest names for the files of a selection, and for those that were looked into. */
typedef struct rc_coverage
{
	double		all;
	double		seen;
} rc_coverage;

/* The files of a region that may have such cells, as a list by families; also after an error. */
extern rc_status rc_selection_files(const rc_selection *selection, size_t region, rc_scanner_stats *stats,
									rc_hfile **files, rc_coverage *coverage, rc_error *err);

/* Prepares those files, with their first bytes if all of them will be read.  It returns about how many bytes that takes. */
extern uint64_t rc_selection_prepare(const rc_selection *selection, size_t region, bool from_start);
extern void rc_selection_give_back(rc_hfile **files);

/* ----- merge.c ----- */

/* Adds the row that a file has taken to those of its family. */
extern void rc_merge_add(rc_buf *stored, const rc_hfile *file);

/* The cell with this number in a row came from this file, and points to a MOB file. */
typedef struct rc_mob_reference
{
	size_t		cell;
	const rc_hfile *file;
	rc_bytes	table;
} rc_mob_reference;

/* Appends the cells of them that are seen and the references among these, and empties `stored`. */
extern void rc_merge_show(rc_buf *stored, const rc_selection *selection, const rc_selected *selected, rc_buf *cells, rc_buf *references);

/* ----- mob.c ----- */

typedef struct rc_mob_reader
{
	rc_snapshot *snapshot;
	rc_scanner_stats *stats;
	rc_hfile   *files;			/* The one that was used last is first. */
	rc_buf		values;
} rc_mob_reader;

/* Gives the cells their values, which are valid until the next call. */
extern rc_status rc_mob_resolve(rc_mob_reader *reader, const rc_buf *references, rc_cell *cells, rc_error *err);

/* Gives back its files and memory.  It may be used again. */
extern void rc_mob_close(rc_mob_reader *reader);

/* The snapshot must have no files left. */
extern void rc_mob_forget_unlisted(rc_snapshot *snapshot);

/* ----- row_queue.c ----- */

typedef struct rc_row_queue
{
	const rc_host *host;
	struct rc_queued_row *first;
	struct rc_queued_row *last;
	struct rc_queued_row *given;
	size_t		bytes;			/* So many were added since a row was taken. */
} rc_row_queue;

/* Appends a copy of a row, or returns false if memory is lacking. */
extern bool rc_row_queue_add(rc_row_queue *queue, const rc_row *row);

/* Takes the first row, which is valid until the next call.  Once it has returned NULL, the queue has no memory. */
extern const rc_row *rc_row_queue_next(rc_row_queue *queue);

/* ----- storescan.c ----- */

typedef struct rc_storescan rc_storescan;

/* It has no rows before its first range.  NULL: out of memory. */
extern rc_storescan *rc_storescan_create(const rc_selection *selection, rc_scanner_stats *stats);

/* The keys must live until the next range has begun. */
extern void rc_storescan_begin(rc_storescan *scan, const rc_range *range);

/* The next row of the range, or NULL; valid until the next call.  RC_INTERRUPTED: call again. */
extern rc_status rc_storescan_next(rc_storescan *scan, const rc_row **row, rc_error *err);

/* Gives back the files and the memory for reading ahead.  Call it when the range has no more rows, and no other follows. */
extern void rc_storescan_rest(rc_storescan *scan);
extern void rc_storescan_close(rc_storescan *scan); /* NULL is allowed */

#endif							/* RC_STORE_H */
