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

HtableWriteMode
htable_write_mode(const HtableMapping *mapping)
{
	return mode_setting == MODE_OF_OPTIONS ? mapping->options->write_mode : mode_setting;
}

bool
htable_writes_by_commit(const HtableMapping *mapping)
{
	return htable_write_mode(mapping) != HTABLE_WRITE_THROUGH;
}

void
htable_write_mode_init(void)
{
	DefineCustomEnumVariable("htable_fdw.write_mode",
							 "Overrides the option write_mode of foreign servers and tables.",
							 NULL, &mode_setting, MODE_OF_OPTIONS, mode_settings, PGC_USERSET, 0, NULL, NULL, NULL);
}
