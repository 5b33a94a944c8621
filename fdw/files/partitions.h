/*
 * partitions.h
 *		Partition directories: their columns, and searches that skip them.
 *
 * A directory's path ends with a slash, except for the storage's root, whose path is empty.  A parameter `field` is an
 * index into table->fields.
 */
#ifndef HTABLE_PARTITIONS_H
#define HTABLE_PARTITIONS_H

#include "files.h"

/* ---- file_partitions.c ---- */

/* A directory "name=value", with its escapes resolved.  Both strings are zero-terminated. */
typedef struct HtableHivePartition
{
	rc_bytes	name;
	rc_bytes	value;
	bool		is_null;
} HtableHivePartition;

extern List *htable_parse_path_partitions(const char *path);

/* Raises 0A000 if a file is in a directory of Hive's transactional tables that "path" does not name. */
extern void htable_refuse_transactional_directory(const HtableFileTable *table, const List *files);

/* Returns whether a column's field name ends in "=", so that the column shows only the partition directory. */
extern bool htable_column_is_partition_only(const HtableFileTable *table, int field);

/*
 * Returns the outermost partition directory that matches a column, or NULL.  Sets *is_ambiguous, unless that is NULL,
 * if another matching directory has a different value.
 */
extern const HtableHivePartition *htable_find_partition_of_column(const HtableFileTable *table, int field,
																  const List *partitions, bool *is_ambiguous);
extern bool htable_partition_to_datum(HtableFileType *type, const HtableHivePartition *partition, NullableDatum *value,
									  HtableBadValue *bad);

/* Matches the open file's partition directories to columns.  Call it once per file, in the file's memory context. */
extern void htable_match_file_partitions(HtableFileReadState *read);
/* Fills the current row's columns from the partition directories.  Call it for each record, after the reader. */
extern void htable_fill_partition_columns(HtableFileReadState *read);

/*
 * Matches columns by position to records of `present` fields, and returns how many columns got a position.  Partition
 * columns get none, unless the records have a field for every column.
 */
extern int	htable_assign_field_positions(const HtableFileReadState *read, int present, int *sources);

/* ---- file_paths.c ---- */

/* Returns whether a name is that of a temporary or marker file that the pattern does not explicitly ask for. */
extern bool htable_is_work_file(const char *pattern, const char *name, bool is_directory);

/* Splits a path into a NULL-terminated array of components, omitting "." and empty ones. */
extern char **htable_split_path(const char *path);

/* Appends the paths that result from Hadoop's "{a,b}" syntax.  An unmatched brace is an ordinary character. */
extern List *htable_expand_braces(List *paths, const char *path);

/* ---- spark_log.c ---- */

#define HTABLE_SPARK_FILE_PREFIX	"part-"

typedef struct HtableSparkLog HtableSparkLog;

/* Reads the log whose directory has `entries`.  Raises 22P04 if it is incomplete. */
extern HtableSparkLog *htable_read_spark_log(HtableFileStorage *storage, const char *directory,
											 const rc_file_entry *entries, size_t n);

/* Returns whether a file is named like those of the sink, but is not in the log. */
extern bool htable_spark_log_lacks(const HtableSparkLog *log, const char *name);

/*
 * Raises 22P04 if the log lacks files of a directory that need not be uncommitted.  `last_batch_job` is the time of the
 * newest marker that a batch job has left there or above, or -1.
 */
extern void htable_check_files_beside_spark_log(const HtableSparkLog *log, const char *directory,
												const rc_file_entry *entries, size_t n, int64 last_batch_job);

/* ---- file_list.c ---- */

/* A search for sample files stops at the first non-empty files in partition directories, or after a few directories. */
typedef enum HtableFileSample
{
	HTABLE_NO_SAMPLE,
	HTABLE_SAMPLE_FIRST_FILES,
	HTABLE_SAMPLE_LAST_FILES
} HtableFileSample;

typedef struct HtableFileSearch
{
	HtableFileStorage *storage;
	const HtableFileTable *table;
	EState	   *statement;		/* Statement whose cached listings are used, or NULL. */
	bool		(*admits) (void *arg, const char *directory);	/* Directory filter; NULL accepts all. */
	void	   *arg;
	HtableFileSample sample;
	bool		missing_ok;
} HtableFileSearch;

/*
 * Returns the files that match the table's option "path", sorted by path, outside the directories that request->admits
 * rejects.
 */
extern List *htable_file_search(const HtableFileSearch *request);

/*
 * Estimates the number and total size of the table's files; in a remote storage, from a sample of directories.  After
 * `timeout` ms or a storage error it returns false, with the totals so far.
 */
extern bool htable_estimate_files_and_bytes(const HtableFileSearch *request, int timeout, double *files, double *bytes);

/* ---- partition_fields.c ---- */

/*
 * Calls `run`, and returns false if it raises an error about data or storage.  The scan will raise that error again
 * if a row depends on that directory or file.
 */
extern bool htable_run_ignoring_data_errors(bool (*run) (void *), void *arg);

/* Reads up to `max_records` of a file, and raises found[field] for each column that has a partition in its path. */
extern void htable_sample_partition_fields(const HtableFileTable *table, HtableFileStorage *storage,
										   const HtableFileEntry *file, int64 max_records, HtablePartitionField *found);

/*
 * Returns whether a record's field overrides the partition directory of its name, after sampling records if the scan
 * has not yet.  `files`, which the scan reads, are sampled only if the usual sample is unreadable.
 */
extern bool htable_field_overrides_partition(const HtableFileTable *table, HtableFileStorage *storage, int field,
											 List *files);

/* ---- file_prune.c ---- */

typedef struct HtablePruner HtablePruner;

/*
 * Creates a pruner of partition directories.  The quals must not be volatile or have SubPlans.  The pruner changes the
 * scan tuple of `econtext`, and resets that context.
 */
extern HtablePruner *htable_pruner_create(HtableFileTable *table, List *quals, Index varno, ExprContext *econtext);

/* Returns false if the partitions in a directory's path refute a qual. */
extern bool htable_pruner_keeps_directory(void *pruner, const char *directory);

/* Returns whether the pruner has tested a qual against any directory. */
extern bool htable_pruner_tested_any_qual(const HtablePruner *pruner);
/* Returns whether some directory's path had values for all columns of the nth qual. */
extern bool htable_qual_was_decided_by_path(const HtablePruner *pruner, int nth);

/* Returns the table's files outside the pruned directories, and sets the columns' `prunes` flags. */
extern List *htable_list_files_with_pruning(HtablePruner *pruner, HtableFileStorage *storage);

#endif							/* HTABLE_PARTITIONS_H */
