/*
 * store.h
 *		Rows from the files of a snapshot, as a region server would give them.
 *
 * manifest.c knows which files a region has.  hfile.c reads their blocks, cursor.c the rows in
 * these, and merge.c decides which cells of a row are seen.  storescan.c goes through ranges
 * with all of them: read it first.  Files are trusted no more than servers.
 */
#ifndef RC_STORE_H
#define RC_STORE_H

#include "regionclient/base/bytes.h"

/* An rc_buf as an array. */
#define RC_ITEMS(buf, type)		((type *) (buf).data)
#define RC_COUNT(buf, type)		((buf).len / sizeof(type))

/* For printf's "%.*s". */
#define RC_TEXT(bytes)			(int) (bytes).len, (const char *) (bytes).data

/* The lengths of key and value, with which a cell of a plain block begins. */
#define RC_CELL_HEAD			8

static inline rc_bytes
rc_buf_bytes(const rc_buf *buf)
{
	return rc_bytes_of(buf->data, buf->len);
}

static inline rc_status
rc_store_no_memory(rc_error *err)
{
	rc_error_set(err, RC_NO_MEMORY, "out of memory");
	return RC_NO_MEMORY;
}

/* ----- manifest.c ----- */

typedef struct rc_storefile
{
	const rc_family_desc *family;

	/* where it was written; empty: in this table, in this region */
	rc_bytes	table;			/* "table" or "namespace=table" */
	rc_bytes	region;
	rc_bytes	name;
	uint64_t	size;			/* 0: not told */
	bool		top;			/* a reference to the upper half of it */
} rc_storefile;

typedef struct rc_storeregion
{
	rc_range	range;
	uint64_t	id;
	size_t		first_file;
	size_t		nfiles;
} rc_storeregion;

struct rc_snapshot
{
	const rc_host *host;
	rc_storage	storage;
	size_t		limit;			/* bytes of a manifest, a block or a row */
	rc_buf		description;	/* the two files, into which all points */
	rc_buf		manifest;
	rc_snapshot_info info;
	rc_table_desc *desc;
	rc_buf		regions;		/* rc_storeregion, by key */
	rc_buf		files;			/* rc_storefile */
	rc_buf		place;			/* the key of rc_snapshot_place */
	struct rc_hfile *idle;		/* those used last come first */
	int			descriptors;	/* that files keep */
};

/* One that has read nothing yet; NULL: out of memory. */
extern rc_snapshot *rc_snapshot_create(const rc_host *host, const rc_storage *storage, size_t limit);
extern rc_status rc_snapshot_load(rc_snapshot *snapshot, rc_error *err);

/* The same where description and manifest have their bytes. */
extern rc_status rc_snapshot_parse(rc_snapshot *snapshot, rc_error *err);
extern void rc_snapshot_free(rc_snapshot *snapshot);	/* NULL is allowed */

/* ----- disk.c ----- */

#define RC_PATH_SIZE	4096

/* RC_FILE_DAMAGED, with printf's words for the reason. */
extern rc_status rc_disk_damaged(rc_error *err, const char *path, const char *reason,...) __attribute__((format(printf, 3, 4)));

/* Opens a store file wherever it lies at the moment, and says where. */
extern rc_status rc_disk_find(const rc_snapshot *snapshot, const rc_storeregion *region, const rc_storefile *file,
							  char *path, int *fd, uint64_t *size, rc_error *err);

/* Appends just so many bytes. */
extern rc_status rc_disk_read(int fd, const char *path, uint64_t offset, size_t len, rc_buf *out, rc_error *err);
extern rc_status rc_disk_read_all(const char *path, size_t limit, rc_buf *out, rc_error *err);

/* ----- inflate.c, decode.c: the bytes of a block; no I/O ----- */

#define RC_CODEC_NONE	2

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
	rc_bytes	data;			/* neither compressed nor encoded */
} rc_block;

typedef struct rc_index_entry
{
	uint64_t	offset;
	uint32_t	size;
	rc_bytes	row;			/* not above the block's first, nor below the last of the one before */
} rc_index_entry;

typedef struct rc_index_level
{
	rc_block	block;
	rc_buf		entries;		/* rc_index_entry */
} rc_index_level;

typedef struct rc_hfile
{
	struct rc_hfile *next;		/* among the idle ones, or those of a scan */
	rc_snapshot *snapshot;
	const rc_storeregion *region;
	const rc_storefile *listed;
	rc_scanner_stats *stats;
	int			fd;				/* -1: it is opened for each read */
	uint64_t	size;
	rc_buf		scratch;

	/* what it says of itself */
	uint64_t	codec;
	uint64_t	data_end;		/* no data block lies behind */
	uint64_t	ncells;
	double		cell_bytes;		/* of an average one */
	rc_cell_form form;
	int64_t		oldest;			/* times of its cells, and of what its markers hide */
	int64_t		newest;
	uint64_t	sequence;		/* files with a greater one are newer */
	bool		loaded_in_bulk; /* ... which is that of all its cells */
	rc_block	info;
	rc_bytes	last_row;
	uint64_t	nlevels;
	rc_index_level levels[RC_INDEX_LEVELS]; /* the root, and what was read last below it */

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

	char		path[RC_PATH_SIZE];
} rc_hfile;

/* The n-th file of a region, until it is given back.  What it reads is added to *stats. */
extern rc_status rc_hfile_take(rc_snapshot *snapshot, const rc_storeregion *region, size_t n, rc_scanner_stats *stats,
							   rc_hfile **file, rc_error *err);
extern void rc_hfile_give_back(rc_hfile *file);

/* Frees the idle ones but so many. */
extern void rc_hfile_trim(rc_snapshot *snapshot, int keep);

/* Appends bytes of it. */
extern rc_status rc_hfile_bytes(rc_hfile *file, uint64_t offset, size_t len, rc_buf *out, rc_error *err);

/* magic: what it must be; NULL: any.  Only data blocks and wanted ones have data. */
extern rc_status rc_hfile_read(rc_hfile *file, uint64_t offset, const char *magic, rc_block *block, rc_error *err);

/* ----- hfile_info.c, hfile_index.c ----- */

extern rc_status rc_hfile_load_info(rc_hfile *file, rc_error *err);
extern rc_status rc_index_load(rc_hfile *file, uint64_t count, rc_error *err);

/*
 * The data block in which a row would begin, and the one that lies at an offset or next to
 * it.  The row is valid until the next call.  Of an empty file the offset is data_end.
 */
extern rc_status rc_index_find(rc_hfile *file, rc_bytes row, rc_index_entry *found, rc_error *err);
extern rc_status rc_index_at(rc_hfile *file, uint64_t offset, rc_index_entry *found, rc_error *err);

/* ----- cursor.c ----- */

/* Goes to the first row from a key on.  onward: it has not passed that. */
extern rc_status rc_cursor_seek(rc_hfile *file, rc_bytes key, bool inclusive, bool onward, rc_error *err);

/* Takes the row of file->key, whose bytes stay until the next call. */
extern rc_status rc_cursor_take(rc_hfile *file, rc_error *err);
extern void rc_cursor_release(rc_hfile *file);

/* Of a cell of that row: which of two with the same key was written later. */
extern uint64_t rc_cursor_sequence(const rc_hfile *file, const rc_cell *cell);

/* ----- selection.c: what a read wants ----- */

typedef struct rc_selected
{
	const rc_family_desc *family;
	const rc_column *columns;	/* ascending; none: all */
	size_t		ncolumns;
	int32_t		max_versions;
	int64_t		alive_from;		/* older cells have expired */
} rc_selected;

typedef struct rc_selection
{
	rc_snapshot *snapshot;
	int64_t		time_from;
	int64_t		time_to;
	bool		raw;
	uint64_t	most_cells;
	size_t		nfamilies;
	rc_selected families[];		/* ascending */
} rc_selection;

/* One block of the host's memory.  RC_FAMILY_MISSING, RC_UNSUPPORTED. */
extern rc_status rc_selection_make(rc_snapshot *snapshot, const rc_read *read, rc_selection **selection, rc_error *err);

/* The files of a region that may have such cells, as a list by families; also after an error. */
extern rc_status rc_selection_files(const rc_selection *selection, size_t region, rc_scanner_stats *stats,
									rc_hfile **files, rc_error *err);
extern void rc_selection_give_back(rc_hfile **files);

/* ----- merge.c ----- */

/* Adds the row that a file has taken to those of its family. */
extern void rc_merge_add(rc_buf *stored, const rc_hfile *file);

/* Appends the cells of them that are seen, and empties `stored`. */
extern void rc_merge_show(rc_buf *stored, const rc_selection *selection, const rc_selected *selected, rc_buf *cells);

/* ----- storescan.c ----- */

typedef struct rc_storescan rc_storescan;

/* It has no rows before its first range.  NULL: out of memory. */
extern rc_storescan *rc_storescan_create(const rc_selection *selection, rc_scanner_stats *stats);

/* The keys must live until the next range has begun. */
extern void rc_storescan_begin(rc_storescan *scan, const rc_range *range);

/* The next row of the range, or NULL; valid until the next call.  RC_INTERRUPTED: call again. */
extern rc_status rc_storescan_next(rc_storescan *scan, const rc_row **row, rc_error *err);
extern void rc_storescan_close(rc_storescan *scan); /* NULL is allowed */

#endif							/* RC_STORE_H */
