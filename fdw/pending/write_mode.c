/*
 * write_mode.c
 *		When changes are written: by COMMIT, or while their statement runs.
 */
#include "pending.h"

#include "utils/guc.h"

/* The setting has this value, or an HtableWriteMode that replaces the option. */
#define MODE_OF_OPTIONS	(-1)

static const struct config_enum_entry mode_settings[] = {
	{"options", MODE_OF_OPTIONS},
	{"through", HTABLE_WRITE_THROUGH},
	{"transaction", HTABLE_WRITE_TRANSACTION},
	{"bulk", HTABLE_WRITE_BULK},
	{NULL}
};

static int	mode_setting = MODE_OF_OPTIONS;
static HtableRoleSetting setting;

HtableWriteMode
htable_write_mode(const HtableMapping *mapping, EState *estate, Oid userid)
{
	/* What a trigger writes with the caller's privileges must be rolled back with the caller's statement. */
	int			mode = htable_role_setting(&setting, mode_setting == HTABLE_WRITE_TRANSACTION ? InvalidOid : mapping->relid);

	if (mode != setting.default_value && !htable_role_setting_passes_views(&setting, estate, userid))
		mode = setting.default_value;
	return mode == MODE_OF_OPTIONS ? mapping->options->write_mode : mode;
}

bool
htable_writes_by_commit(const HtableMapping *mapping, EState *estate, Oid userid)
{
	return htable_write_mode(mapping, estate, userid) != HTABLE_WRITE_THROUGH;
}

static bool
check_setting(int *value, void **extra, GucSource source)
{
	return htable_role_setting_check(&setting, *value, extra, source);
}

static void
assign_setting(int value, void *extra)
{
	setting.current = extra;
}

void
htable_write_mode_init(void)
{
	DefineCustomEnumVariable("htable_fdw.write_mode",
							 "Overrides the option write_mode of foreign servers and tables.",
							 NULL, &mode_setting, MODE_OF_OPTIONS, mode_settings, PGC_USERSET, 0,
							 check_setting, assign_setting, NULL);
	htable_role_setting_defined(&setting, "htable_fdw.write_mode");
}
