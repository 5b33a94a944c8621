/*
 * unplanned.h
 *		Reads of a foreign table without a plan: ANALYZE, data checks, key samples, migrations and mirrors.
 */
#ifndef HTABLE_UNPLANNED_H
#define HTABLE_UNPLANNED_H

#include "source.h"

/* Flags by which a reader skips checks before a read. HBase's permissions are always checked. */
#define HTABLE_SKIP_BULK_LOAD_CHECK		0x01	/* Skip the check for a bulk load that waits for COMMIT (55006). */
#define HTABLE_SKIP_PHOENIX_CHECK	0x02	/* Skip the comparison of the declaration with Phoenix's catalog (55000). */
#define HTABLE_SKIP_RETENTION_CHECK	0x04	/* Skip the check that HBase still has the versions that as_of needs. */
#define HTABLE_SKIP_ROW_BUDGET	0x08	/* Do not count the read toward examined_rows_limit. */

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
extern void htable_init_read_from_decoder(HtableConnection *connection, const HtableDecoder *decoder, rc_read *read);

/*
 * Runs the checks before a read that need a connection, except for those in `waived` (HTABLE_SKIP_* flags). Planned
 * scans call this, too.
 */
extern void htable_check_table_is_readable(HtableConnection *connection, const HtableMapping *mapping,
										   const HtableAsOf *as_of, int waived);

/*
 * Connects, runs all checks except for the waived ones, and prepares the read.  `action` is the verb for the error
 * about a waiting bulk load.  Without htable_unplanned_close, the read ends with the current memory context.
 */
extern HtableUnplanned *htable_unplanned_open(HtableDecoder *decoder, Oid userid, const char *action, int waived);
extern void htable_unplanned_close(HtableUnplanned *table);

/* Opens the scanner of table->fetch, with the table's options for long scans. */
extern void htable_unplanned_open_scanner(HtableUnplanned *table);

#endif							/* HTABLE_UNPLANNED_H */
