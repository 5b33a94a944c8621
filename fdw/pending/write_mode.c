/*
 * write_mode.c
 *		When changes are written: by COMMIT, or while their statement runs.
 */
#include "pending.h"

#include "utils/guc.h"

/* As options say, or what the setting says in place of them. */
typedef enum ModeSetting
{
	MODE_OF_OPTIONS,
	MODE_THROUGH,
	MODE_TRANSACTION
} ModeSetting;

static const struct config_enum_entry mode_settings[] = {
	{"options", MODE_OF_OPTIONS},
	{"through", MODE_THROUGH},
	{"transaction", MODE_TRANSACTION},
	{NULL}
};

static int	mode_setting = MODE_OF_OPTIONS;

bool
htable_writes_by_commit(const HtableMapping *mapping)
{
	return mode_setting == MODE_OF_OPTIONS ? mapping->options->write_mode == HTABLE_WRITE_TRANSACTION :
		mode_setting == MODE_TRANSACTION;
}

void
htable_write_mode_init(void)
{
	DefineCustomEnumVariable("htable_fdw.write_mode",
							 "Overrides the option write_mode of foreign servers and tables.",
							 NULL, &mode_setting, MODE_OF_OPTIONS, mode_settings, PGC_USERSET, 0, NULL, NULL, NULL);
}
