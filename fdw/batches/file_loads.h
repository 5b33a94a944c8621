/*
 * file_loads.h
 *		CALL htable_load_new_files(): an INSERT that runs for each group of the files that its table has not received.
 *
 * A group's transaction also records its files in the table htable_loaded_files, the "log".  Each group is a run of
 * its own (batches.h), whose keys describe its files.  So the journal tells whether a failed COMMIT has written a part.
 *
 * Read load_new_files.c first.
 */
#ifndef HTABLE_FILE_LOADS_H
#define HTABLE_FILE_LOADS_H

#include "batches.h"
#include "fdw/files/files.h"

/* ---- allowed_loads.c ---- */

/* What an INSERT from files reads and writes, and what would happen if it met its own rows. */
typedef struct HtableLoad
{
	const char *statement;
	Oid			target;			/* For a parent of htable_add_parent, its partition. */
	const char *server;			/* Name of the foreign server of the files. */
	bool		is_local;		/* No partition of the target is a foreign table. */
	bool		is_empty;		/* It certainly has no rows. */
	bool		is_bulk;		/* All partitions are written in mode "bulk". */
	bool		is_upsert;		/* A record whose key exists makes neither an error nor a second row. */
	bool		depends_on_order;	/* Of two records with one key, the first or the last may win. */
	bool		is_repeatable;	/* A record has the same effect each time. */
	bool		can_complete;	/* Running it again completes a COMMIT that has written a part of the rows. */
} HtableLoad;

/*
 * Starts load->statement for htable_current_batch, unless its groups could differ from the whole, and fills in *load.
 * If load->target is set, it must stay.  With `completes`, the statement tolerates the rows that it has written before.
 */
extern QueryDesc *htable_start_allowed_load(HtableLoad *load, bool completes);

/* ---- load_log.c ---- */

/* A listed file that the log does not show as loaded in its current state, by the current statement. */
typedef struct HtableUnloadedFile
{
	HtableFileEntry entry;		/* Must be first, since lists of HtableFileEntry point to it. */
	bool		is_in_log;
	bool		has_failed;		/* The last call could not load it. */
	bool		is_interrupted;	/* The target may have a part of its rows. */
	bool		has_changed;	/* The target has rows of it, but its size or time has changed since. */
} HtableUnloadedFile;

/* Creates the log in the target's schema, unless it exists. */
extern void htable_create_load_log(const HtableLoad *load);

/*
 * Returns an HtableUnloadedFile for those of the listed HtableFileEntries that need one: the interrupted ones, and
 * then the others, oldest first.  Raises 55000 if another statement has loaded one of the files, or if the target may
 * replace a table that has received one.  Forgets the errors of files that are gone.
 */
extern List *htable_find_unloaded_files(const HtableLoad *load, const List *listing);

/* This takes a list of HtableUnloadedFile, and the others lists of HtableFileEntry. */
extern void htable_log_loaded_files(const HtableLoad *load, const List *files);
extern bool htable_files_are_loaded(const HtableLoad *load, const List *files, TimestampTz since);
extern void htable_log_interrupted_files(const HtableLoad *load, const List *files);
extern void htable_log_failed_files(const HtableLoad *load, const List *files, const char *error);

#endif							/* HTABLE_FILE_LOADS_H */
