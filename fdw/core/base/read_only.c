/*
 * read_only.c
 *		The settings that keep a copy of a database from changing HBase.
 *
 * read_only is checked wherever the extension changes something: when it sends a row, makes a staging directory,
 * opens a connection for administration, asks the master for a change, or changes the replication peer.  Statements
 * and COMMIT also check it first, so that the error names them.  A process applies a reload only between commands,
 * so the value is constant during a COMMIT and the cleanup of its staged files.
 */
#include "base.h"

#include "utils/guc.h"

#define READ_ONLY_SETTING_NAME	"htable_fdw.read_only"

static bool read_only = false;
bool		htable_replicated_truncate = false;

/*
 * Until the library is loaded, any client can replace the configured value by a connection option.
 * PostgreSQL then rejects that option and falls back to "off".  Such a session must not write.
 */
static bool has_lost_initial_value = false;
static bool has_taken_initial_value = false;

static bool
record_value_source(bool *value, void **extra, GucSource source)
{
	has_taken_initial_value |= source > PGC_S_DEFAULT && source < PGC_S_INTERACTIVE;
	return true;
}

void
htable_read_only_init(void)
{
	bool		has_initial_value = htable_placeholder_has_initial_value(READ_ONLY_SETTING_NAME);

	DefineCustomBoolVariable(READ_ONLY_SETTING_NAME, "Refuses every change to HBase and its storage.", NULL, &read_only,
							 false, PGC_SUSET, COMPAT_GUC_ALLOW_IN_PARALLEL, record_value_source, NULL, NULL);
	has_lost_initial_value = has_initial_value && !has_taken_initial_value;
	DefineCustomBoolVariable("htable_fdw.replicated_truncate",
							 "Lets a subscription truncate HBase tables that its publisher might use too.", NULL,
							 &htable_replicated_truncate, false, PGC_SUSET, 0, NULL, NULL, NULL);
}

bool
htable_is_read_only(void)
{
	return read_only || has_lost_initial_value;
}

void
htable_refuse_if_read_only(const char *what)
{
	if (htable_is_read_only())
		ereport(ERROR,
				(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
				 errmsg("cannot execute %s while \"%s\" is on", what, READ_ONLY_SETTING_NAME),
				 read_only ? 0 :
				 errdetail("The session began with a value that was rejected, which counts as \"on\".")));
}
