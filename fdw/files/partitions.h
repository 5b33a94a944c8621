/*
 * partitions.h
 *		Partition directories: their columns, and searches that skip them.
 *
 * The path of a directory ends with a slash, except the storage's own, which is empty.  A field is a place in table->fields.
 */
#ifndef HTABLE_PARTITIONS_H
#define HTABLE_PARTITIONS_H

#include "files.h"

/* ---- file_partitions.c ---- */

/* A directory "name=value", with its escapes resolved.  A zero byte follows both texts. */
typedef struct HtablePartition
{
	rc_bytes	name;
	rc_bytes	value;
	bool		is_null;
} HtablePartition;

extern List *htable_partitions_of(const char *path);

/* Returns whether a column asks for a directory by "name=". */
extern bool htable_partition_is_explicit(const HtableFileTable *table, int field);

/* Returns a column's outermost partition, or NULL.  It sets *is_ambiguous, if given, when another has a different value. */
extern const HtablePartition *htable_partition_find(const HtableFileTable *table, int field, const List *partitions, bool *is_ambiguous);
extern bool htable_partition_value(HtableFileType *type, const HtablePartition *partition, NullableDatum *value, HtableBadValue *bad);

/* The first runs for each file, in its memory context, and the second for each record, after the reader. */
extern void htable_partitions_open(HtableFileRead *read);
extern void htable_partitions_supply(HtableFileRead *read);

/*
 * Matches columns by position with records of so many fields, and returns how many columns got a position.  Partition
 * columns get none, unless the records have a field for every column.
 */
extern int	htable_partitions_number_fields(const HtableFileRead *read, int present, int *sources);

/* ---- file_list.c ---- */

typedef struct HtableFileSearch
{
	HtableFileStorage *storage;
	const HtableFileTable *table;
	EState	   *statement;		/* As for htable_file_list. */
	bool		(*admits) (void *arg, const char *directory);	/* NULL admits all. */
	void	   *arg;
	int			enough;			/* Unless it is 0, only files in partitions count, and so many suffice. */
	bool		missing_ok;
} HtableFileSearch;

/* Like htable_file_list, for the table's path. */
extern List *htable_file_search(const HtableFileSearch *request);

/*
 * Estimates the number and size of those files, in a remote storage from a sample of directories.  It returns false,
 * with what it has found, after `timeout` ms or an error of the storage.
 */
extern bool htable_file_estimate(const HtableFileSearch *request, int timeout, double *files, double *bytes);

/* ---- file_prune.c ---- */

typedef struct HtablePruner HtablePruner;

/* The quals must not be volatile or have SubPlans.  The pruner changes the scan tuple of `econtext`, and resets it. */
extern HtablePruner *htable_pruner(HtableFileTable *table, List *quals, Index varno, ExprContext *econtext);

/* Returns false if the partitions in a directory's path refute a qual. */
extern bool htable_pruner_admits(void *pruner, const char *directory);

/* These return whether any directory's values were tested, and whether they sufficed for the nth qual. */
extern bool htable_pruner_has_tested(const HtablePruner *pruner);
extern bool htable_pruner_has_decided(const HtablePruner *pruner, int nth);

/* Returns the table's files without the refuted directories, and sets `prunes` of its columns. */
extern List *htable_pruner_list(HtablePruner *pruner, HtableFileStorage *storage);

#endif							/* HTABLE_PARTITIONS_H */
