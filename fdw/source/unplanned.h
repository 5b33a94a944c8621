/*
 * unplanned.h
 *		Reads of a foreign table without a plan: ANALYZE, data checks, key samples, migrations and mirrors.
 */
#ifndef HTABLE_UNPLANNED_H
#define HTABLE_UNPLANNED_H

#include "source.h"

/* Flags for the checks that a reader may waive.  HBase's permissions are always checked. */
#define HTABLE_WAIVE_LOADS		0x01	/* No bulk load of the table waits for this transaction's COMMIT (55006). */
#define HTABLE_WAIVE_PHOENIX	0x02	/* The declaration matches Phoenix's catalog (55000). */
#define HTABLE_WAIVE_RETENTION	0x04	/* HBase still has the versions that as_of needs (option past_reads). */

/* An open read of a foreign table without a plan.  The caller may change `read` before it fetches rows. */
typedef struct HtableUnplanned
{
	MemoryContext context;		/* Owns the connection and the scanner, and releases them when it is deleted. */
	MemoryContext row_context;	/* Memory for the caller's values of one row. */
	HtableDecoder *decoder;
	const HtableMapping *mapping;
	HtableConnection *connection;
	rc_read		read;			/* All row keys of the foreign table, with all their cells in its column families. */
	rc_scanner_stats stats;
	HtableFetch fetch;
} HtableUnplanned;

/* Returns a decoder of the given columns, as of the time that the option or the setting as_of names. */
extern HtableDecoder *htable_unplanned_decoder(HtableMapping *mapping, List *attnos);

/* Returns the attribute numbers of all columns that HBase stores. */
extern List *htable_stored_attnos(const HtableMapping *mapping);

/* Sets the table, columns, versions and time range of a read for the decoder. */
extern void htable_unplanned_fill(HtableConnection *connection, const HtableDecoder *decoder, rc_read *read);

/* Runs the checks that need a connection, except for the waived ones.  Scans call this, too. */
extern void htable_check_read(HtableConnection *connection, const HtableMapping *mapping, const HtableAsOf *as_of,
							  int waived);

/*
 * Connects, runs all checks except for the waived ones, and prepares the read.  `action` is the verb for the error
 * about a waiting bulk load.  Without htable_unplanned_close, the read ends with the current memory context.
 */
extern HtableUnplanned *htable_unplanned_open(HtableDecoder *decoder, Oid userid, const char *action, int waived);
extern void htable_unplanned_close(HtableUnplanned *table);

/* Opens the scanner of table->fetch, with the table's options for long scans. */
extern void htable_unplanned_scan(HtableUnplanned *table);

/* Hook that finishes the interrupted COMMITs of a table before it is read.  fdw/commit, a higher layer, provides it. */
extern void (*htable_before_unplanned_read) (const HtableMapping *mapping);

#endif							/* HTABLE_UNPLANNED_H */
