/*
 * expiry.c
 *		Refuses rows that have expired before they are written.
 *
 * HBase accepts cells with any timestamp, but returns none that is older than the TTL
 * of its family or its own TTL.  Such a write would succeed and leave nothing, so
 * it is refused.  A family with MIN_VERSIONS keeps the newest versions however
 * old they are; in shape "row", a visible cell is always the newest version.
 * The family descriptors are fetched only when a past timestamp is written.  If the
 * master does not provide them, the rows are accepted.
 * Upstream: ScanQueryMatcher.isCellTTLExpired, ScanWildcardColumnTracker.
 */
#include "modify.h"

/* Smallest TTL that a column family can have. */
#define MIN_FAMILY_TTL_MS	1000

const HtableFamily *
htable_modify_find_family(HtableModify *modify, rc_bytes name)
{
	if (!modify->families_asked)
	{
		HtableConnection *connection = modify->apply->connection;
		rc_error	err;

		modify->families = htable_families_learn(connection, modify->mapping->table_name,
												 htable_session_connect_timeout(connection), &err);
		modify->families_asked = true;
	}
	if (modify->families == NULL)
		return NULL;
	return htable_families_find(modify->families, name);
}

static void refuse_expired_row(const HtableModify *modify, const HtableRow *row,
							   const char *why) pg_attribute_noreturn();

static void
refuse_expired_row(const HtableModify *modify, const HtableRow *row, const char *why)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("row of foreign table \"%s\" has expired before it is written",
					modify->mapping->relname),
			 errdetail("Key %s has a timestamp of " INT64_FORMAT " ms, and %s.",
					   htable_key_show(modify->mapping, row->key), row->timestamp, why),
			 errhint("HBase would accept the row, but no query would return it.")));
}

static bool
timestamp_exceeds_family_ttl(const HtableFamily *family, int64 time, int64 clock)
{
	return family != NULL && family->ttl != RC_TTL_FOREVER && time < clock - family->ttl * INT64CONST(1000);
}

void
htable_refuse_expired_row(HtableModify *modify, const HtableRow *row, rc_bytes family_name)
{
	const HtableFamily *family = htable_modify_find_family(modify, family_name);

	refuse_expired_row(modify, row, psprintf("column family \"%s\" keeps cells for %d s (TTL)",
											 htable_show_bytes((const char *) family->name.data, family->name.len),
											 family->ttl));
}

static void
check_row_not_expired(HtableModify *modify, const HtableRow *row, int64 clock)
{
	const HtableFamily *family = NULL;

	if (row->timestamp < 0 || row->timestamp >= clock - (row->ttl > 0 ? 0 : MIN_FAMILY_TTL_MS))
		return;
	if (row->ttl > 0 && row->ttl < clock - row->timestamp)
		refuse_expired_row(modify, row, psprintf("its cells live for " INT64_FORMAT " ms from then", row->ttl));
	for (int i = 0; i < row->ncells; i++)
	{
		if (i == 0 || !rc_bytes_equal(row->cells[i].family, row->cells[i - 1].family))
			family = htable_modify_find_family(modify, row->cells[i].family);
		if (timestamp_exceeds_family_ttl(family, row->timestamp, clock) && family->min_versions == 0)
			htable_refuse_expired_row(modify, row, row->cells[i].family);
	}
}

void
htable_expiry_check(HtableModify *modify, const HtableRows *rows)
{
	int64		clock = -1;

	for (int i = 0; i < rows->nrows; i++)
	{
		if (rows->rows[i].timestamp >= 0 || rows->rows[i].ttl > 0)
			htable_index_writes_forbid(modify->apply->phoenix, HTABLE_INDEX_SETS_TIMES);
		if (rows->rows[i].timestamp < 0)
			continue;
		if (modify->indexes != NULL)
			htable_refuse_bypass_of_indexes(modify->mapping->relid, "A cell with an explicit timestamp may be hidden.",
											"Leave the timestamp out, or drop the indexes.");
		if (clock < 0)
			clock = htable_instant_now();
		check_row_not_expired(modify, &rows->rows[i], clock);
	}
}

int
htable_versions_kept_despite_ttl(HtableModify *modify, const HtableRow *row, rc_bytes family_name)
{
	int64		clock = htable_instant_now();
	const HtableFamily *family;

	if (row->timestamp < 0 || row->timestamp >= clock - MIN_FAMILY_TTL_MS)
		return INT_MAX;
	family = htable_modify_find_family(modify, family_name);
	if (!timestamp_exceeds_family_ttl(family, row->timestamp, clock))
		return INT_MAX;
	return family->min_versions;
}
