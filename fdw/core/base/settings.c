/*
 * settings.c
 *		Defines the settings.  Each htable_fdw.enable_* turns off one optimization, for diagnosing a plan or a result.
 *		The others give consent, limit the row cache and the row locks, and monitor RPCs.
 */
#include "base.h"

#include "miscadmin.h"
#include "utils/guc.h"

/*
 * Default limit of the row cache: 10 GB, in kB.  A database's disk has that much space, and sorting it takes
 * minutes.
 */
#define DEFAULT_KEEP_ROWS_LIMIT_KB	(10 * 1024 * 1024)

/* Row locks that take about 10 MB of shared memory, and the most that COMMIT can sort in one allocation. */
#define DEFAULT_SHARED_ROW_LOCKS	100000
#define MAX_SHARED_ROW_LOCKS		10000000

bool		htable_is_preloaded = false;
bool		htable_allow_unpublished = false;
bool		htable_allow_current_rows = false;
bool		htable_consistent_reads = false;
int			htable_keep_rows_limit = DEFAULT_KEEP_ROWS_LIMIT_KB;
int			htable_shared_row_locks = DEFAULT_SHARED_ROW_LOCKS;
bool		htable_track_calls = true;
int			htable_log_min_duration = -1;
int			htable_commit_spread = HTABLE_SPREAD_OVER_SERVERS;

static const struct config_enum_entry spread_values[] = {
	{"off", HTABLE_SPREAD_NEVER}, {"on", HTABLE_SPREAD_OVER_SERVERS}, {"always", HTABLE_SPREAD_ALWAYS}, {NULL}
};

#define DEFINE_VARIABLE(name, description)	bool htable_enable_##name = true;
HTABLE_SWITCHES(DEFINE_VARIABLE)

/* EXPLAIN (SETTINGS) shows a switch that is off. */
#define DEFINE_SWITCH(name, description) \
	DefineCustomBoolVariable("htable_fdw.enable_" #name, description, NULL, &htable_enable_##name, true, \
							 PGC_USERSET, GUC_EXPLAIN, NULL, NULL, NULL);

/* PostgreSQL does not tell a hook which setting it is called for, so each needs hooks of its own. */
#define ROLE_SWITCH(name) \
	static bool name = true; \
	static bool check_##name(bool *value, void **extra, GucSource source) \
	{ \
		return htable_role_setting_check(&htable_switch_##name, *value, extra, source); \
	} \
	static void assign_##name(bool value, void *extra) \
	{ \
		htable_switch_##name.current = extra; \
	} \
	HtableRoleSetting htable_switch_##name

ROLE_SWITCH(computed_key);
ROLE_SWITCH(increment);
ROLE_SWITCH(blind_upsert);
ROLE_SWITCH(merge_as_upsert);
ROLE_SWITCH(insert_buffer);

static void
define_role_scoped_enable_guc(const char *name, const char *description, HtableRoleSetting *setting, bool *variable,
							  GucBoolCheckHook check, GucBoolAssignHook assign)
{
	DefineCustomBoolVariable(name, description, NULL, variable, true, PGC_USERSET, GUC_EXPLAIN, check, assign, NULL);
	htable_role_setting_finish_define(setting, name);
}

bool
htable_placeholder_has_initial_value(const char *name)
{
	const char *initial;

	if (!IsUnderPostmaster || GetConfigOption(name, true, false) == NULL)
		return false;
	initial = GetConfigOptionResetString(name);
	if (initial == NULL || initial[0] != '\0')
		return initial != NULL;

	/*
	 * An empty value looks like none, but differs in that a new default does not replace it.  GUC_ACTION_SAVE is the
	 * only action that is allowed in parallel mode.
	 */
	(void) set_config_option(name, "off", PGC_SUSET, PGC_S_DEFAULT, GUC_ACTION_SAVE, true, ERROR, false);
	return GetConfigOptionResetString(name)[0] == '\0';
}

void
htable_require_preloading(const char *what)
{
	if (unlikely(!htable_is_preloaded))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("%s needs htable_fdw in \"shared_preload_libraries\"", what),
				 errhint("Add it to that setting, also on standbys, and restart PostgreSQL.")));
}

void
htable_settings_init(void)
{
	htable_is_preloaded = process_shared_preload_libraries_in_progress;
	HTABLE_SWITCHES(DEFINE_SWITCH)
	DefineCustomEnumVariable("htable_fdw.enable_commit_spread",
							 "Lets a large COMMIT draw each batch from all over a table's keys.",
							 "With \"always\" it does so even on one region server.",
							 &htable_commit_spread, HTABLE_SPREAD_OVER_SERVERS, spread_values, PGC_USERSET,
							 GUC_EXPLAIN, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.allow_unpublished",
							 "Lets publications and logical replication slots omit the changes of moved tables.",
							 NULL, &htable_allow_unpublished, false, PGC_USERSET, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.allow_current_rows",
							 "Lets a standby read tables with mvcc, without a snapshot.",
							 NULL, &htable_allow_current_rows, false, PGC_USERSET, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.consistent_reads",
							 "Makes a statement see each COMMIT of exclusive tables wholly or not at all.",
							 "These COMMITs then wait until the statement ends.",
							 &htable_consistent_reads, false, PGC_USERSET, 0, NULL, NULL, NULL);
	define_role_scoped_enable_guc("htable_fdw.enable_computed_key",
								  "Computes row key parts that are generated columns from predicates on other parts.",
								  &htable_switch_computed_key, &computed_key, check_computed_key, assign_computed_key);
	define_role_scoped_enable_guc("htable_fdw.enable_increment",
								  "Lets HBase add to numbers of rows whose keys an UPDATE fixes.",
								  &htable_switch_increment, &increment, check_increment, assign_increment);
	define_role_scoped_enable_guc("htable_fdw.enable_blind_upsert",
								  "Writes the rows of an upsert that overwrites them without reading them first.",
								  &htable_switch_blind_upsert, &blind_upsert, check_blind_upsert, assign_blind_upsert);
	define_role_scoped_enable_guc("htable_fdw.enable_merge_as_upsert",
								  "Runs a MERGE as the INSERT ... ON CONFLICT that is equal to it.",
								  &htable_switch_merge_as_upsert, &merge_as_upsert, check_merge_as_upsert,
								  assign_merge_as_upsert);
	define_role_scoped_enable_guc("htable_fdw.enable_insert_buffer",
								  "Collects inserted rows into batches where no trigger can miss them.",
								  &htable_switch_insert_buffer, &insert_buffer, check_insert_buffer,
								  assign_insert_buffer);
	DefineCustomIntVariable("htable_fdw.keep_rows_limit",
							"Limits the size of the rows that a process caches for repeated scans.",
							"-1 means no limit.", &htable_keep_rows_limit, DEFAULT_KEEP_ROWS_LIMIT_KB,
							-1, INT_MAX, PGC_USERSET, GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.shared_row_locks",
							"Row locks that all transactions together may take beyond their own limits.",
							NULL, &htable_shared_row_locks, DEFAULT_SHARED_ROW_LOCKS, 0, MAX_SHARED_ROW_LOCKS,
							PGC_SUSET, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.track_calls", "Collects statistics about the RPCs to each region server.",
							 "htable_stat_servers and htable_stat_activity show them.", &htable_track_calls, true,
							 PGC_SUSET, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.log_min_duration", "Logs RPCs to HBase that take at least this long.",
							"0 logs all RPCs, -1 none.", &htable_log_min_duration, -1, -1, INT_MAX, PGC_SUSET,
							GUC_UNIT_MS, NULL, NULL, NULL);
}
