/*
 * asof.c
 * Time travel: determines the point in time as of which a scan reads.
 *
 * The column ":as_of" is a parameter rather than data: "as_of = expression" reads every cell as it was at that time, by
 * an HBase time range that ends there.  So the condition may occur only once, as an equality at the top level of WHERE,
 * and must not depend on a join or on the row itself.  Any other use would return other rows than the query asks for,
 * and is rejected during planning.  Without such a condition the foreign table's option "as_of" applies, then the
 * setting htable_fdw.as_of.  Without those the current data is read, and the column shows infinity.
 *
 * The option and the setting are evaluated when the scan begins, not when it is planned.
 */
#include "pushdown.h"

#include "access/parallel.h"
#include "access/relation.h"
#include "catalog/pg_type.h"
#include "rewrite/rowsecurity.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/guc.h"
#include "utils/rls.h"
#include "utils/timestamp.h"

/* Values of htable_fdw.as_of other than a time in ms: not set, and not parsable. */
#define AS_OF_UNSET		(-1)
#define AS_OF_INVALID	(-2)

#define AS_OF_FORMAT_HINT	"Write it as in \"2024-05-31 12:00:00+02\", or as milliseconds since 1970."

static char *setting_text;
static HtableRoleSetting setting;

/* ---- the setting ---- */

/*
 * Returns whether PostgreSQL would answer a rejected value with just a WARNING and keep the previous one, so that scans
 * would read current data.  It does so for values set before the library was loaded, and for those from roles,
 * databases and configuration files.
 */
static bool
guc_rejection_only_warns(GucSource source)
{
	return setting.name == NULL || source <= PGC_S_DATABASE_USER || InitializingParallelWorker;
}

static bool
check_as_of_setting(char **newval, void **extra, GucSource source)
{
	int64		ms = AS_OF_UNSET;
	const char *reason = NULL;

	if (*newval != NULL && **newval != '\0')
		reason = htable_instant_parse(*newval, &ms);
	if (reason == NULL)
		return htable_role_setting_check(&setting, ms, extra, source);
	if (guc_rejection_only_warns(source))
		return htable_role_setting_check(&setting, AS_OF_INVALID, extra, source);
	GUC_check_errdetail("%s", reason);
	GUC_check_errhint(AS_OF_FORMAT_HINT);
	return false;
}

static void
assign_as_of_setting(const char *newval, void *extra)
{
	setting.current = extra;
}

static void
raise_invalid_as_of_setting(void)
{
	const char *text = setting_text;
	const char *reason;
	int64		ms;

	if (setting.current->value != AS_OF_INVALID)
		text = GetConfigOptionResetString(setting.name);
	reason = htable_instant_parse(text, &ms);
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("invalid value for parameter \"%s\": \"%s\"", setting.name, text),
			 reason != NULL ? errdetail("%s", reason) : 0,
			 errhint(AS_OF_FORMAT_HINT)));
}

void
htable_asof_init(void)
{
	DefineCustomStringVariable("htable_fdw.as_of",
							   "Reads foreign tables as of this point in time, "
							   "unless the query or the table sets another.",
							   NULL, &setting_text, "", PGC_USERSET, 0,
							   check_as_of_setting, assign_as_of_setting, NULL);
	htable_role_setting_finish_define(&setting, "htable_fdw.as_of");
}

/* ---- the scans that the setting applies to ---- */

static bool
has_policy_with_subselect(const EState *estate)
{
	bool		found = false;

	foreach_ptr(const RangeTblEntry, rte, estate->es_range_table)
	{
		Relation	rel;

		if (rte->rtekind != RTE_RELATION || check_enable_rls(rte->relid, InvalidOid, true) != RLS_ENABLED)
			continue;
		rel = relation_open(rte->relid, AccessShareLock);
		if (rel->rd_rsdesc != NULL)
		{
			foreach_ptr(RowSecurityPolicy, policy, rel->rd_rsdesc->policies)
				found = found || policy->hassublinks;
		}
		relation_close(rel, AccessShareLock);
	}
	return found;
}

/*
 * Returns whether the scan being initialized may be in a sub-select of a row security policy.  Such a sub-select is
 * always a subplan, and the executor initializes subplans first.  The plan does not record their origin.
 */
static bool
scan_may_be_in_rls_policy(const EState *estate)
{
	return list_length(estate->es_subplanstates) < list_length(estate->es_plannedstmt->subplans) &&
		has_policy_with_subselect(estate);
}

int64
htable_asof_setting(ForeignScanState *node, const HtableMapping *mapping)
{
	EState	   *estate = node->ss.ps.state;
	int64		ms = htable_setting_for_current_role(&setting, mapping->relid);
	/*
	 * Warn if the session's as_of is ignored for another role's code, except in a trigger, which is expected to read
	 * current data.
	 */
	bool		is_withheld = ms != setting.current->value && htable_trigger_depth() <= setting.current->trigger_depth;

	/* The table's option overrides the setting, and the default applies to every role. */
	if (mapping->as_of_option >= 0 || (ms == setting.default_value && !is_withheld))
		return ms;
	if (!is_withheld && htable_role_setting_applies_via_view(&setting, estate, compat_scan_user(node)) &&
		!scan_may_be_in_rls_policy(estate))
		return ms;
	/* A function or a policy may need the present rows, but a view would show them in place of the past ones. */
	if (!is_withheld && !scan_may_be_in_rls_policy(estate))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("parameter \"%s\" cannot apply to foreign table \"%s\"", setting.name, mapping->relname),
				 errdetail("The table is read by another role's view or rule."),
				 errhint("Reset the parameter, or query the foreign table itself if your role may.")));
	if (!IsParallelWorker())
		ereport(WARNING,
				(errmsg("parameter \"%s\" is ignored for foreign table \"%s\"", setting.name, mapping->relname),
				 is_withheld ? errdetail("The table is read by another role's function or materialized view.") :
				 errdetail("The table is read by a sub-select under row security.")));
	return setting.default_value;
}

/*
 * Returns whether workers could read as of another time: a parallel worker assumes that htable_fdw.as_of was set by the
 * session, and that no trigger is running.
 */
bool
htable_asof_forbids_workers(const EState *estate)
{
	if (setting.current->source <= PGC_S_DATABASE)
		return false;
	if (setting.default_value != AS_OF_UNSET)
		return true;
	if (setting.current->value == AS_OF_UNSET)
		return false;
	return OidIsValid(setting.current->role) || htable_trigger_depth() > 0 || has_policy_with_subselect(estate);
}

/* ---- execution ---- */

/* Returns the exclusive end of the HBase time range for reading as of `ms`; 0 if no cell can be that old. */
static int64
time_range_end_for_as_of(int64 ms)
{
	if (ms < 0)
		return 0;
	return ms >= PG_INT64_MAX - 1 ? PG_INT64_MAX : ms + 1;
}

static HtableAsOf
as_of_from_unix_ms(const HtableColumn *column, int64 ms)
{
	HtableAsOf	as_of = {time_range_end_for_as_of(ms), 0, true};

	if (column != NULL)
		as_of.shown = htable_instant_show(column->typid, ms);
	return as_of;
}

static HtableAsOf
as_of_from_timestamptz(TimestampTz moment)
{
	HtableAsOf	as_of = {0, TimestampTzGetDatum(moment), true};

	if (TIMESTAMP_IS_NOEND(moment))
		as_of.time_to = PG_INT64_MAX;
	else if (!TIMESTAMP_IS_NOBEGIN(moment))
		as_of.time_to = time_range_end_for_as_of(htable_instant_floor(moment));
	return as_of;
}

/* Converts the value of a condition "as_of = value" to a point in time. */
static HtableAsOf
as_of_from_condition_value(const HtableColumn *column, Datum value, Oid type)
{
	switch (type)
	{
		case INT2OID:
			return as_of_from_unix_ms(column, DatumGetInt16(value));
		case INT4OID:
			return as_of_from_unix_ms(column, DatumGetInt32(value));
		case INT8OID:
			return as_of_from_unix_ms(column, DatumGetInt64(value));
		case TIMESTAMPOID:
			value = DirectFunctionCall1(timestamp_timestamptz, value);
			break;
		case DATEOID:
			value = DirectFunctionCall1(date_timestamptz, value);
			break;
		default:
			break;
	}
	return as_of_from_timestamptz(DatumGetTimestampTz(value));
}

/* Returns the point in time of a scan without a condition: the table's option, else `setting_ms`, else infinity. */
HtableAsOf
htable_asof_with_setting(const HtableMapping *mapping, int64 setting_ms)
{
	HtableAsOf	now = {PG_INT64_MAX, 0, false};
	int64		ms = mapping->as_of_option >= 0 ? mapping->as_of_option : setting_ms;

	if (ms == AS_OF_INVALID)
		raise_invalid_as_of_setting();
	if (ms >= 0)
		return as_of_from_unix_ms(mapping->as_of, ms);
	if (mapping->as_of != NULL)
		now.shown = htable_instant_show(mapping->as_of->typid, PG_INT64_MAX);
	return now;
}

HtableAsOf
htable_asof_declared(const HtableMapping *mapping)
{
	return htable_asof_with_setting(mapping, htable_setting_for_current_role(&setting, mapping->relid));
}

bool
htable_asof_is_read(const HtableMapping *mapping, Datum value)
{
	/* The value is a bigint or a timestamptz; both have 64 bits. */
	int64		moment = DatumGetInt64(value);

	return moment == DatumGetInt64(htable_instant_show(mapping->as_of->typid, PG_INT64_MAX)) ||
		moment == DatumGetInt64(htable_asof_declared(mapping).shown);
}

/* Sets *as_of for this scan or rescan.  Returns false if the condition's value is NULL, so that no row matches. */
bool
htable_asof_resolve_for_scan(List *conds, const HtableMapping *mapping, int64 setting_ms, const HtableValues *values,
							 HtableAsOf *as_of)
{
	int			expr_index;

	if (conds == NIL)
	{
		*as_of = htable_asof_with_setting(mapping, setting_ms);
		return true;
	}
	expr_index = intVal(llast((List *) linitial(conds)));
	if (values->nulls[expr_index])
		return false;
	*as_of = as_of_from_condition_value(mapping->as_of, values->values[expr_index], values->types[expr_index]);
	return true;
}
