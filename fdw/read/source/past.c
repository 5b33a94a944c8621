/*
 * past.c
 *		Does HBase still know the past that a scan asks for (option as_of)?
 *
 * A family keeps so many versions of a cell, for so long, and forgets what was
 * deleted, each at a flush or compaction of its own choosing.  So a read as of
 * a moment is exact only where none of that is limited.  Option past_reads says
 * what a read of an uncertain past gets.
 */
#include "source.h"

#include "access/xact.h"
#include "utils/memutils.h"

/* The foreign tables that the current statement has been warned of. */
static TimestampTz warned_statement;
static List *warned_tables;

/* ---- what families forget ---- */

static void
append_limit(StringInfo limits, const char *words)
{
	appendStringInfo(limits, "%s%s", limits->len > 0 ? ", " : "", words);
}

/* What a family forgets of its past, in words; NULL: nothing. */
static char *
limits_of(const HtableFamily *family)
{
	StringInfoData limits;

	initStringInfo(&limits);
	if (family->max_versions != RC_ALL_VERSIONS)
		append_limit(&limits, psprintf("keeps %d %s of a cell (VERSIONS)", family->max_versions,
									   family->max_versions == 1 ? "version" : "versions"));
	if (family->keep_deleted == RC_KEEP_DELETED_FALSE)
		append_limit(&limits, "discards deleted cells (KEEP_DELETED_CELLS)");
	if (family->ttl != RC_TTL_FOREVER)
		append_limit(&limits, psprintf("keeps cells for %d s (TTL)", family->ttl));
	return limits.len > 0 ? limits.data : NULL;
}

/* ---- what a read gets ---- */

/* What the declared families forget, a line each; NULL: nothing. */
static char *
describe_limits(const HtableMapping *mapping, const HtableFamilies *families)
{
	StringInfoData lines;

	initStringInfo(&lines);
	for (int i = 0; i < families->n; i++)
	{
		const HtableFamily *family = &families->families[i];
		char	   *limits = limits_of(family);

		if (limits == NULL || !htable_mapping_reads_family(mapping, family->name))
			continue;
		appendStringInfo(&lines, "%sColumn family \"%s\" %s.", lines.len > 0 ? "\n" : "",
						 htable_show_bytes((const char *) family->name.data, family->name.len),
						 limits);
	}
	return lines.len > 0 ? lines.data : NULL;
}

/* Once for each statement and foreign table. */
static bool
first_warning(Oid relid)
{
	TimestampTz statement = GetCurrentStatementStartTimestamp();
	MemoryContext caller;

	if (warned_statement != statement)
	{
		list_free(warned_tables);
		warned_tables = NIL;
		warned_statement = statement;
	}
	if (list_member_oid(warned_tables, relid))
		return false;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	warned_tables = lappend_oid(warned_tables, relid);
	MemoryContextSwitchTo(caller);
	return true;
}

static void
report(const HtableMapping *mapping, const char *limits)
{
	bool		refuse = mapping->options->past_reads == HTABLE_PAST_READS_ERROR;

	if (!refuse && !first_warning(mapping->relid))
		return;
	ereport(refuse ? ERROR : WARNING,
			(errcode(refuse ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WARNING),
			 errmsg("HBase table \"%s\" may no longer have the cells of that time",
					htable_host_text(mapping->table_name)),
			 errdetail_internal("%s", limits),
			 errhint("Exact results need column families with unlimited VERSIONS, KEEP_DELETED_CELLS and no TTL, and "
					 "an HBase user who may see that. To accept possibly incomplete results, set the option "
					 "\"past_reads\" to \"allow\".")));
}

/*
 * A read of the past goes on, with a WARNING, or not, as option past_reads
 * says.  Errors: 0A000, and what becomes of asking the master.
 */
void
htable_past_check(HtableConnection *connection, const HtableMapping *mapping,
				  const HtableAsOf *as_of)
{
	bool		must_know = mapping->options->past_reads == HTABLE_PAST_READS_ERROR;
	int64		now = htable_instant_floor(GetCurrentStatementStartTimestamp());
	const HtableFamilies *families;
	rc_error	err;
	char	   *limits;

	if (!as_of->given || as_of->time_to > now ||
		mapping->options->past_reads == HTABLE_PAST_READS_ALLOW)
		return;
	families = htable_families_learn(connection, mapping->table_name,
									 must_know ? 0 : htable_session_connect_timeout(connection), &err);
	if (families == NULL && must_know && err.status != RC_ACCESS_DENIED)
		htable_raise(connection, mapping->table_name, &err);
	if (families == NULL && err.status == RC_TABLE_MISSING)
		return;					/* which is the read's to say */
	limits = families != NULL ? describe_limits(mapping, families)
		: psprintf("The descriptors of its column families could not be read: %s",
				   htable_host_text(err.message));
	if (limits != NULL)
		report(mapping, limits);
}
