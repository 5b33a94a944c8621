/*
 * store.h
 *		Reads rows from the files of a snapshot, as a region server would return them.
 *
 * snapshot_open.c loads the manifest, which lists the files of each region.  hfile_pool.c opens the files, hfile.c
 * reads their blocks, cursor.c parses the rows, and merge.c decides which cells of a row are visible.  storescan.c
 * uses all of them to scan key ranges: read it first.  File contents are untrusted input, like the responses of
 * servers.
 */
#ifndef RC_STORE_H
#define RC_STORE_H

#include "regionclient/base/bytes.h"

/* Bytes of the key length and value length that begin each cell of an unencoded block. */
#define RC_CELL_HEADER_SIZE			8

typedef struct rc_hfile rc_hfile;
typedef struct rc_store_cache rc_store_cache;

/* ----- file_locations.c ----- */

/* The directories through which HBase moves a store file. */
typedef enum rc_store_dir
{
	RC_DIR_UNKNOWN,
	RC_DIR_DATA,
	RC_DIR_TEMPORARY,
	RC_DIR_ARCHIVE
} rc_store_dir;

/* State of the search for a store file in those directories of HBase's root where it may be. */
typedef struct rc_store_file_dir_search
{
	rc_store_dir directory;		/* directory to try now */
	rc_store_dir denied;		/* directory in which permission was denied */
	int			steps;			/* directories that have failed since the last successful read */
} rc_store_file_dir_search;

/*
 * Points the file's handle and path to the directory that its search has reached, without I/O.  The transfers of the
 * old handle must be closed.
 */
extern rc_status rc_search_open_in_directory(rc_hfile *file, rc_error *err);

/* Chooses the next directory to try after a failure, or returns false if the failure is final. */
extern bool rc_search_next_directory(rc_store_file_dir_search *search, rc_status failure);

/* Ends the search, and records the directory as the first to try for this file and for others. */
extern void rc_search_remember_found_directory(rc_hfile *file);

/* Sets and returns the error RC_FILE_DAMAGED.  `reason` is a printf format. */
extern rc_status rc_store_damaged_file_error(rc_error *err, const char *path, const char *reason,
											 ...) __attribute__((format(printf, 3, 4)));

/* ----- manifest.c ----- */

/* A store file as the manifest lists it. */
typedef struct rc_storefile
{
	const rc_family_desc *family;

	/* Table and region in which the file was written; empty means the snapshot's table, or the listing region. */
	rc_bytes	table;			/* "table", "namespace=table" or "namespace:table" */
	rc_bytes	region;
	rc_bytes	name;
	uint64_t	size;			/* in bytes; 0 if the manifest omits the size */
	bool		top;			/* the entry is a reference to the upper half of the file */
	rc_store_dir directory;		/* directory in which the file was last found */
	struct rc_cached_hfile_part *parts;		/* list of the file's cached parts */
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
	int			references;		/* reference count, including the cache's own reference */
	uint64_t	serial;			/* unique among the manifests of this process */
	char		versions[2][RC_FILE_VERSION_SIZE];	/* rc_file_status.version of .snapshotinfo and data.manifest */

	rc_buf		description;	/* Contents of .snapshotinfo and data.manifest, into which the other fields point. */
	rc_buf		message;
	rc_snapshot_info info;
	rc_table_desc *desc;
	rc_buf		regions;		/* rc_storeregion array, sorted by start key */
	rc_buf		files;			/* rc_storefile array */
	rc_storeregion mob_region;	/* pseudo-region of the MOB files, sorted by family and name */
	rc_store_dir directory;		/* directory in which a file was found most recently */
	char		name[];
} rc_manifest;

/* Returns whether a name is safe as one component of a path: not empty, no leading dot, no slash or NUL. */
extern bool rc_name_is_path_safe(rc_bytes name);

/* Returns whether `table` is "table" or "namespace<sign>table", and each part is safe as a path component. */
extern bool rc_name_is_safe_table_name(rc_bytes table, char sign);

/* Parse manifest->description and manifest->message; call them in this order.  `path` is for error messages. */
extern rc_status rc_manifest_parse_description(rc_manifest *manifest, const char *path, rc_error *err);
extern rc_status rc_manifest_parse(rc_manifest *manifest, size_t limit, const char *path, rc_error *err);

/* Returns the manifest's entry for a MOB file, or NULL if it has none. */
extern rc_storefile *rc_manifest_find_mob(const rc_manifest *manifest, const rc_family_desc *family, rc_bytes name);

/* ----- store_cache.c ----- */

/* A cacheable part of a store file: a block of its index or Bloom filter, or its rc_hfile_metadata. */
typedef struct rc_cached_hfile_part
{
	struct rc_cached_hfile_part *next;		/* next cached part of the same file */
	struct rc_cached_hfile_part *older;		/* neighbors in the LRU list of unreferenced parts */
	struct rc_cached_hfile_part *newer;
	rc_store_cache *cache;
	rc_storefile *owner;		/* the part's file; NULL if the part is not in the cache */
	int			references;
	uint64_t	offset;
	uint64_t	magic;
	rc_buf		memory;
	rc_buf		entries;		/* rc_index_entry array, pointing into `memory` */
} rc_cached_hfile_part;

/* Use of read-ahead memory, which all snapshots of one storage share. */
typedef struct rc_read_ahead_usage
{
	size_t		files_in_use;
	uint64_t	piece_bytes;
} rc_read_ahead_usage;

/* Pseudo-offset under which a file's rc_hfile_metadata are cached. */
#define RC_HFILE_METADATA_CACHE_KEY	UINT64_MAX

/*
 * Returns the cache of a storage client, creating it on first use.  Like the other constructors below, returns NULL if
 * out of memory.
 */
extern rc_store_cache *rc_store_cache_of(rc_client *client);
extern void rc_store_cache_free(rc_client *client);
extern rc_read_ahead_usage *rc_store_cache_read_ahead_usage(rc_store_cache *cache);

/* Create and find return a part with a reference for the caller.  An inserted part must not change. */
extern rc_cached_hfile_part *rc_part_create(rc_store_cache *cache, uint64_t offset, size_t size);
extern rc_cached_hfile_part *rc_part_find(const rc_storefile *owner, uint64_t offset);
extern void rc_part_insert(rc_cached_hfile_part *part, rc_storefile *owner);
extern void rc_part_release(rc_cached_hfile_part **holder);	/* accepts a NULL *holder; sets it to NULL */
extern void rc_parts_evict(rc_storefile *owner);

/* Create returns a reference for the caller, find does not.  Insert replaces a cached manifest of the same name. */
extern rc_manifest *rc_manifest_create(rc_store_cache *cache, const char *name);
extern rc_manifest *rc_manifest_find(rc_store_cache *cache, const char *name);
extern void rc_manifest_insert(rc_manifest *manifest);
extern void rc_manifest_evict(rc_manifest *manifest);
extern void rc_manifest_release(rc_manifest *manifest); /* NULL is allowed. */

/* ----- snapshot_open.c ----- */

struct rc_snapshot
{
	const rc_host *host;
	rc_snapshot_config config;
	size_t		limit;			/* maximum bytes of a manifest, a block or a row */
	bool		remote;
	struct rc_snapshot_load_state *loading;
	rc_manifest *manifest;		/* NULL until the snapshot is loaded */
	rc_traffic	traffic;
	rc_buf		sample_key;		/* buffer for the key that rc_snapshot_row_key_near_nth_cell returns */

	bool		omits_unsupported;	/* omit families that only HBase can read; set by rc_snapshot_omit_refused */

	/* State for estimates; see rc_snapshot_limit_to_estimates. */
	bool		estimates_only;	/* only the largest files are read, and failures are ignored */
	bool		ignored_failure;	/* a failure was ignored */
	int64_t		until;			/* deadline of waits in ms, or INT64_MAX */

	rc_hfile   *idle;			/* released files, most recently used first */
	rc_hfile   *prepared;		/* prefetched files that no scan has acquired yet */
	size_t		files_in_use;
	size_t		scans;			/* number of open scans */
	struct rc_read_ahead_piece *spare_piece;
	struct rc_mob_file_not_in_manifest *unlisted;	/* MOB files that cells refer to but the manifest omits */
};

/* Returns a snapshot that is not loaded yet, or NULL if out of memory. */
extern rc_snapshot *rc_snapshot_create(const rc_host *host, const rc_snapshot_config *config, size_t limit);
extern void rc_snapshot_free(rc_snapshot *snapshot);	/* NULL is allowed */

/* ----- inflate.c, decode.c: decompression and decoding of blocks, without I/O ----- */

/* Returns the name of the codec if it is unsupported, or NULL if it is supported. */
extern const char *rc_unsupported_codec_name(uint64_t codec);

/* Decompresses a block into `out`.  Returns false unless that yields exactly `len` bytes. */
extern bool rc_decompress_hfile_block(uint64_t codec, rc_bytes in, uint8_t *out, size_t len);

/* The optional fields that follow the value of each cell in a file. */
typedef struct rc_cell_optional_fields
{
	bool		tags;
	bool		compressed_tags;
	bool		sequence;
} rc_cell_optional_fields;

/* Appends the cells of an encoded block in unencoded format.  Error messages lack the leading file name. */
extern rc_status rc_block_decode(rc_bytes block, rc_cell_optional_fields form, size_t limit,
								 rc_buf *out, rc_error *err);

/* Reads a variable-length integer in the format of Hadoop's WritableUtils. */
extern int64_t rc_reader_vlong(rc_reader *r);

/* Extracts the row key from a cell's key.  Returns false if the key is too short. */
extern bool rc_row_of_cell_key(rc_bytes key, rc_bytes *row);

/* ----- hfile.c ----- */

/* Maximum depth of a block index; HFileBlockIndex writes no more levels. */
#define RC_MAX_INDEX_LEVELS	17

typedef struct rc_block
{
	rc_buf		memory;
	uint64_t	offset;
	uint64_t	end;			/* offset after the block; 0 if no block is loaded */
	uint64_t	magic;
	int64_t		previous;		/* offset of the previous block of the same kind, or -1 */
	rc_bytes	data;			/* contents, decompressed and decoded */
} rc_block;

typedef struct rc_index_entry
{
	uint64_t	offset;
	uint32_t	size;
	rc_bytes	row;			/* row key: >= the previous block's last, <= this block's first */
} rc_index_entry;

/* Metadata of a store file, from its trailer and file info. */
typedef struct rc_hfile_metadata
{
	uint64_t	size;
	uint64_t	codec;
	uint64_t	data_end;		/* offset at which the data blocks have ended */
	uint64_t	ncells;
	double		cell_bytes;		/* average size of a cell */
	rc_cell_optional_fields form;
	int64_t		oldest;			/* timestamp range of the cells and of what delete markers cover */
	int64_t		newest;
	uint64_t	sequence;		/* sequence ID; higher in newer files */
	bool		loaded_in_bulk; /* bulk-loaded: `sequence` applies to all cells */
	int64_t		written_for_bulk;	/* BULKLOAD_TIMESTAMP, or INT64_MAX if absent */
	rc_bytes	last_row;
	uint64_t	nlevels;
	uint64_t	nroot_entries;
	uint64_t	bloom_offset;	/* offset of the index of a ROW Bloom filter; 0 if none */
	char		version[RC_FILE_VERSION_SIZE];
} rc_hfile_metadata;

/* Read-ahead state of a remote file; see read_ahead.c. */
typedef struct rc_hfile_read_ahead
{
	struct rc_read_ahead_piece *pieces;
	uint64_t	from;			/* byte range [from, to) that the cursor expects to read */
	uint64_t	to;

	/* Earliest offset that the cursor may read again after an interrupt; its current row begins after it. */
	uint64_t	needed_from;
	uint64_t	adjacent_bytes;	/* bytes covered by successive, nearly adjacent expected ranges */
	bool		eager;			/* the whole expected range will be read */
	bool		reading_cells;
} rc_hfile_read_ahead;

struct rc_hfile
{
	struct rc_hfile *next;		/* link in the list of idle files, prepared files, or a scan's files */
	rc_snapshot *snapshot;
	const rc_storeregion *region;
	rc_storefile *listed;
	rc_scanner_stats *stats;
	rc_store_file_dir_search search;
	rc_file    *handle;
	const char *path;			/* the file's path or URL, for messages */
	rc_transfer *stat;
	rc_hfile_read_ahead	ahead;
	rc_buf		scratch;

	rc_hfile_metadata facts;
	rc_cached_hfile_part    *info;			/* cached copy of `facts`, into which facts.last_row points */
	rc_cached_hfile_part    *levels[RC_MAX_INDEX_LEVELS];	/* the index root, and the last block read at each level */
	rc_cached_hfile_part    *bloom_index;
	rc_cached_hfile_part    *bloom_chunk;

	/* Fields that selection.c sets when it opens the file for a read. */
	const struct rc_family_selection *selected;
	bool		all_wanted;		/* the read's columns and time range exclude no cell of this file */

	/* State of cursor.c */
	rc_block	block;
	rc_buf		held;			/* rc_buf array: earlier blocks that contain cells of the row */
	rc_buf		spare;
	rc_bytes	rest;			/* unread bytes of the current block */
	rc_bytes	key;			/* row key of the next unread cell; empty if there is none */
	rc_buf		cells;			/* rc_cell array: the row that rc_cursor_read_row read last */
	size_t		ncells_read;	/* number of cells read for that row, including expired ones */
	bool		is_simple_row;	/* the row has exactly one Put for each column, and nothing else */
	bool		has_references; /* some cells of the row refer to MOB files */
	uint64_t	target;			/* offset of the block that the next seek loads, or UINT64_MAX */
	uint64_t	stop_offset;	/* no row of the range lies after this offset */
	bool		paused;			/* `key` is empty because the range has ended; the file may go on */
};

/* Appends `len` bytes of the file, starting at `offset`, to `out`. */
extern rc_status rc_hfile_read_bytes(rc_hfile *file, uint64_t offset, size_t len, rc_buf *out, rc_error *err);

/*
 * Reads and verifies the block at `offset`.  `magic` is the required kind of block; NULL accepts any, but then
 * block->data is set only for a data block.
 */
extern rc_status rc_hfile_read_block(rc_hfile *file, uint64_t offset, const char *magic,
									 rc_block *block, rc_error *err);

/* Fills in the entries of a part, or returns false if it is malformed. */
typedef bool (*rc_part_parser) (const rc_hfile *file, rc_cached_hfile_part *part);

/* Sets *holder to the parsed block, from the cache or from the file.  block->size is 0 if it is unknown. */
extern rc_status rc_hfile_get_parsed_block(rc_hfile *file, const rc_index_entry *block, const char *magic,
										   rc_part_parser parse, rc_cached_hfile_part **holder, rc_error *err);

/* ----- hfile_pool.c ----- */

/* Approximate limits, in bytes and in files, for prefetching the next regions of a scan. */
#define RC_MAX_PREFETCHED_BYTES	((uint64_t) 16 * 1024 * 1024)
#define RC_MAX_PREFETCHED_FILES	32

/* Prefetches the metadata of a remote file and its first `head` bytes.  Failures are reported by rc_hfile_acquire. */
extern void rc_hfile_prefetch(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, uint64_t head);
extern void rc_hfile_drop_prefetched(rc_snapshot *snapshot);

/* Opens a file of a region for the caller's use until rc_hfile_release.  Its reads are counted in *stats. */
extern rc_status rc_hfile_acquire(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed,
								  rc_scanner_stats *stats, rc_hfile **taken, rc_error *err);
extern void rc_hfile_release(rc_hfile *file);

/* Releases a file but keeps its requests in flight, for an interrupted caller that will acquire it again. */
extern void rc_hfile_release_for_resume(rc_hfile *file);

/* Frees all idle files except the `keep` most recently used. */
extern void rc_hfile_trim_idle_files(rc_snapshot *snapshot, int keep);

/*
 * ----- read_ahead.c: except for rc_ahead_set_expected_range and rc_ahead_read, these do nothing for a local file -----
 */

/* Requests bytes that will be read soon. */
extern void rc_ahead_prefetch_range(rc_hfile *file, uint64_t offset, uint64_t len);

/* Frees the read-ahead buffer that rc_ahead_prefetch_range requested for this byte range. */
extern void rc_ahead_free_range(rc_hfile *file, uint64_t offset, uint64_t end);

/* Returns whether the storage's read-ahead buffers are within their memory budget. */
extern bool rc_ahead_within_budget(const rc_snapshot *snapshot);
extern void rc_ahead_free_spare_buffer(rc_snapshot *snapshot);

/* Frees the file's read-ahead buffers that do not overlap the byte range [from, to). */
extern void rc_ahead_free_outside_range(rc_hfile *file, uint64_t from, uint64_t to);

/* Announces the byte range that the cursor will read.  Unless `eager`, the cursor may stop early. */
extern void rc_ahead_set_expected_range(rc_hfile *file, uint64_t from, uint64_t to, bool eager);
extern rc_status rc_ahead_read(rc_hfile *file, uint64_t offset, size_t len, uint8_t *to, rc_error *err);

/* Fails if the size that the storage reported differs from the file's expected size. */
extern rc_status rc_hfile_check_size(const rc_hfile *file, rc_error *err);

/* ----- bloom.c ----- */

/* Loads the index of the file's Bloom filter, if it has one and Bloom filters are enabled. */
extern rc_status rc_bloom_load(rc_hfile *file, rc_error *err);
extern rc_status rc_bloom_test_row(rc_hfile *file, rc_bytes row, bool *may_have, rc_error *err);

/* ----- hfile_info.c, hfile_index.c ----- */

extern rc_status rc_hfile_load_info(rc_hfile *file, rc_error *err);
extern rc_status rc_index_load(rc_hfile *file, rc_error *err);

/*
 * rc_index_find_block_of_row finds the data block in which a row would begin, rc_index_find_block_at_offset the
 * data block at or next to an offset.  found->row is valid until the next call.  For an empty file
 * found->offset is data_end.
 */
extern rc_status rc_index_find_block_of_row(rc_hfile *file, rc_bytes row, rc_index_entry *found, rc_error *err);
extern rc_status rc_index_find_block_at_offset(rc_hfile *file, uint64_t offset, rc_index_entry *found, rc_error *err);

/* Finds an offset after which the file has no cell of this row or of an earlier row. */
extern rc_status rc_index_find_offset_after_row(rc_hfile *file, rc_bytes row, uint64_t *end, rc_error *err);

/* ----- cursor.c ----- */

/*
 * Position the cursor on the first row of a range, in two steps.  rc_cursor_prepare_seek finds the blocks and requests
 * remote ones, so call it for all files before rc_cursor_seek.  `onward` means that the cursor has not passed the
 * range's start, `eager` that all rows will be read.  After any failure, including RC_INTERRUPTED, call
 * rc_cursor_prepare_seek again without `onward`.
 */
extern rc_status rc_cursor_prepare_seek(rc_hfile *file, const rc_range *range, bool onward, bool eager, rc_error *err);
extern rc_status rc_cursor_seek(rc_hfile *file, const rc_range *range, rc_error *err);

/* Reads the row file->key into file->cells.  The cells are valid until the next call. */
extern rc_status rc_cursor_read_row(rc_hfile *file, rc_error *err);
extern void rc_cursor_release(rc_hfile *file);

/* Returns the sequence ID of a cell of the current row.  Of two cells with equal keys, the higher ID is newer. */
extern uint64_t rc_cursor_cell_sequence_id(const rc_hfile *file, const rc_cell *cell);

/*
 * Returns whether a cell refers to a MOB file; call it only if file->has_references.  *table is set to the MOB file's
 * table, or empty.
 */
extern bool rc_cursor_is_mob_reference(const rc_cell *cell, rc_bytes *table);

/* ----- selection.c: the families, columns, versions and files that a read needs ----- */

/* The columns and versions that a read requests of one column family. */
typedef struct rc_family_selection
{
	const rc_family_desc *family;
	const rc_column *columns;	/* sorted by qualifier; ncolumns 0 selects all columns */
	size_t		ncolumns;
	int32_t		max_versions;
	bool		keeps_deleted;	/* a time-range read sees cells that were deleted later */
	int64_t		alive_from;		/* cells with a lower timestamp have expired by TTL */
} rc_family_selection;

typedef struct rc_selection
{
	rc_snapshot *snapshot;
	int64_t		time_from;
	int64_t		time_to;
	bool		raw;
	bool		references;		/* this field and the next three are as in rc_read */
	bool		whole;
	bool		(*uses_value) (const void *ctx, const rc_cell *cell);
	const void *uses_value_ctx;
	uint64_t	most_cells;
	size_t		nfamilies;
	rc_family_selection families[];	/* sorted by family name */
} rc_selection;

/* Builds the selection of a read as a single allocation.  May fail with RC_FAMILY_MISSING or RC_UNSUPPORTED. */
extern rc_status rc_selection_make(rc_snapshot *snapshot, const rc_read *read, rc_selection **selection, rc_error *err);

/* Total size in bytes, according to the manifest, of all files of a selection and of those that were opened. */
typedef struct rc_total_and_opened_bytes
{
	double		all;
	double		seen;
} rc_total_and_opened_bytes;

/*
 * Opens the files of a region that may contain selected cells, and lists them in *files by family.  The caller must
 * release the list even after an error.
 */
extern rc_status rc_selection_open_files(const rc_selection *selection, size_t region, rc_scanner_stats *stats,
										 rc_hfile **files, rc_total_and_opened_bytes *coverage, rc_error *err);

/*
 * Prefetches the selected files of a region; with from_start also their first blocks.  Returns about how many bytes of
 * memory that takes.
 */
extern uint64_t rc_selection_prefetch_files(const rc_selection *selection, size_t region, bool from_start);
extern void rc_selection_release_files(rc_hfile **files);

/* Returns whether to ignore a failure because the snapshot serves only estimates, and records that it was ignored. */
extern bool rc_snapshot_ignore_if_estimating(rc_snapshot *snapshot, rc_status status);

/* ----- merge.c ----- */

/* Merges the file's current row into `stored`, the sorted cells from other files of the same family. */
extern void rc_merge_add_file_row(rc_buf *stored, const rc_hfile *file);

/* A cell that refers to a MOB file: its index in the row, its store file, and the MOB file's table. */
typedef struct rc_mob_reference
{
	size_t		cell;
	const rc_hfile *file;
	rc_bytes	table;
} rc_mob_reference;

/* Appends the visible cells of `stored` to `cells`, lists their MOB references, and empties `stored`. */
extern void rc_merge_visible_cells(rc_buf *stored, const rc_selection *selection, const rc_family_selection *selected,
								   rc_buf *cells, rc_buf *references);

/* ----- mob.c ----- */

typedef struct rc_mob_reader
{
	rc_snapshot *snapshot;
	rc_scanner_stats *stats;
	rc_hfile   *files;			/* open MOB files, most recently used first */
	rc_buf		values;
} rc_mob_reader;

/* Replaces the MOB references in `cells` by their values, which are valid until the next call. */
extern rc_status rc_mob_resolve(rc_mob_reader *reader, const rc_buf *references, rc_cell *cells, rc_error *err);

/* Releases the reader's files and memory.  The reader remains usable. */
extern void rc_mob_close(rc_mob_reader *reader);

/* Frees the entries of MOB files that the manifest omits.  The snapshot must have no open files. */
extern void rc_mob_free_files_not_in_manifest(rc_snapshot *snapshot);

/* ----- row_queue.c ----- */

typedef struct rc_row_queue
{
	const rc_host *host;
	struct rc_queued_row *first;
	struct rc_queued_row *last;
	struct rc_queued_row *given;	/* row returned last; freed by the next call */
	size_t		bytes;			/* bytes added since a row was last removed */
} rc_row_queue;

/* Appends a copy of a row, or returns false if out of memory. */
extern bool rc_row_queue_add(rc_row_queue *queue, const rc_row *row);

/* Removes and returns the first row, valid until the next call.  Once NULL is returned, all memory is freed. */
extern const rc_row *rc_row_queue_next(rc_row_queue *queue);

/* ----- storescan.c ----- */

typedef struct rc_storescan rc_storescan;

/* Creates a scan, which returns no rows until rc_storescan_begin.  Returns NULL if out of memory. */
extern rc_storescan *rc_storescan_create(const rc_selection *selection, rc_scanner_stats *stats);

/* Starts scanning a range.  Its keys must remain valid until the next range has begun. */
extern void rc_storescan_begin(rc_storescan *scan, const rc_range *range);

/* Sets *row to the range's next row, valid until the next call, or to NULL.  Call again after RC_INTERRUPTED. */
extern rc_status rc_storescan_next(rc_storescan *scan, const rc_row **row, rc_error *err);

/* Releases the scan's files and read-ahead memory.  Call it when the last range has no more rows. */
extern void rc_storescan_rest(rc_storescan *scan);
extern void rc_storescan_close(rc_storescan *scan); /* NULL is allowed */

#endif							/* RC_STORE_H */
