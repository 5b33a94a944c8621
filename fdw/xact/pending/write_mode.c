/*
 * write_mode.c
 *		Decides when changes are written: at COMMIT, or while their statement runs.
 */
#include "pending.h"

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/guc.h"

/* Value of htable_fdw.write_mode that leaves the mode to the options.  Any other value is an HtableWriteMode. */
#define WRITE_MODE_FROM_OPTIONS	(-1)

static const struct config_enum_entry mode_settings[] = {
	{"options", WRITE_MODE_FROM_OPTIONS},
	{"through", HTABLE_WRITE_THROUGH},
	{"transaction", HTABLE_WRITE_TRANSACTION},
	{"bulk", HTABLE_WRITE_BULK},
	{NULL}
};

static int	mode_setting = WRITE_MODE_FROM_OPTIONS;
static HtableRoleSetting setting;

/*
 * Must code that runs as another role buffer its writes, as its caller does, although the options ask for "through"?
 * Its writes cannot overtake buffered changes, and a mirror's worker must be able to roll a statement back.
 */
static bool
other_role_must_buffer_writes(const HtableMapping *mapping)
{
	return (MyBgworkerEntry != NULL && InSecurityRestrictedOperation()) ||
		htable_pending_find(mapping->serverid, mapping->table_name) != NULL;
}

HtableWriteMode
htable_write_mode(const HtableMapping *mapping, EState *estate, Oid userid)
{
	int			mode = htable_setting_for_current_role(&setting, mapping->relid);

	if (mode != setting.default_value && !htable_role_setting_applies_via_view(&setting, estate, userid))
		mode = setting.default_value;
	if (mode == WRITE_MODE_FROM_OPTIONS)
		mode = mapping->options->write_mode;
	if (mode == HTABLE_WRITE_THROUGH &&
		((mode_setting == HTABLE_WRITE_TRANSACTION && other_role_must_buffer_writes(mapping)) ||
		 htable_rollback_would_restore_indexes(mapping->serverid, mapping->table_name)))
		return HTABLE_WRITE_TRANSACTION;
	return mode;
}

bool
htable_buffers_until_commit(const HtableMapping *mapping, EState *estate, Oid userid)
{
	return htable_write_mode(mapping, estate, userid) != HTABLE_WRITE_THROUGH;
}

const char *
htable_why_table_is_not_exclusive(const HtableMapping *mapping)
{
	if (!mapping->options->exclusive)
		return "The option \"exclusive\" is off.";
	if (!htable_enable_exclusive)
		return "\"htable_fdw.enable_exclusive\" is off.";
	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		return "The table does not have shape \"row\".";
	return NULL;
}

HtableChangeOrigin
htable_change_origin(const HtableMapping *mapping, Oid userid)
{
	HtableSentinel sentinel;

	if (mapping == NULL)
		return (HtableChangeOrigin) {.userid = userid};
	sentinel = htable_mapping_sentinel(mapping);
	return (HtableChangeOrigin) {
		.userid = userid,
		.relid = mapping->relid,
		.durability = mapping->options->durability,
		.is_exclusive = htable_why_table_is_not_exclusive(mapping) == NULL,
		.sentinel = {sentinel.family, sentinel.qualifier},
		.has_marker = mapping->has_marker && sentinel.column == NULL,
		.delete_timestamp = mapping->options->delete_timestamp,
		.has_ttl = mapping->ttl != NULL
	};
}

static bool
check_write_mode_guc(int *value, void **extra, GucSource source)
{
	return htable_role_setting_check(&setting, *value, extra, source);
}

static void
assign_write_mode_guc(int value, void *extra)
{
	setting.current = extra;
}

void
htable_write_mode_init(void)
{
	DefineCustomEnumVariable("htable_fdw.write_mode",
							 "Overrides the option write_mode of foreign servers and tables.",
							 NULL, &mode_setting, WRITE_MODE_FROM_OPTIONS, mode_settings, PGC_USERSET, 0,
							 check_write_mode_guc, assign_write_mode_guc, NULL);
	htable_role_setting_finish_define(&setting, "htable_fdw.write_mode");
}
