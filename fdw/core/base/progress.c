/*
 * progress.c
 *		Shows the progress of a long statement in the process title.
 */
#include "base.h"

#include "utils/ps_status.h"

#define PROCESS_TITLE_SEPARATOR	" - "

/* The title of a step is updated after this many rows. */
#define ROWS_PER_TITLE_UPDATE	1000

static const char *current_step = NULL;
static uint64 rows_of_step;

void
htable_show_in_process_title(const char *text)
{
	char		title[256];
	int			len;
	const char *present = get_ps_display(&len);
	char	   *shown;

	if (!update_process_title)
		return;
	snprintf(title, sizeof(title), "%.*s", len, present);
	if ((shown = strstr(title, PROCESS_TITLE_SEPARATOR)) != NULL)
		*shown = '\0';
	else if (text == NULL)
		return;
	if (text != NULL)
		snprintf(title + strlen(title), sizeof(title) - strlen(title), PROCESS_TITLE_SEPARATOR "%s", text);
	set_ps_display(title);
}

static void
end_step(void *unused)
{
	current_step = NULL;
	htable_show_in_process_title(NULL);
}

void
htable_progress_begin(const char *step)
{
	htable_at_reset(CurrentMemoryContext, end_step, NULL);
	current_step = step;
	rows_of_step = 0;
	htable_show_in_process_title(step);
}

void
htable_progress_add(uint64 rows)
{
	char		text[128];

	if (likely(current_step == NULL))
		return;
	rows_of_step += rows;
	if (rows_of_step % ROWS_PER_TITLE_UPDATE >= rows)
		return;
	snprintf(text, sizeof(text), "%s: " UINT64_FORMAT " rows", current_step, rows_of_step);
	htable_show_in_process_title(text);
}
