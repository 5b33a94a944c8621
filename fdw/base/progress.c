/*
 * progress.c
 *		Shows the progress of a long statement in the process title.
 */
#include "base.h"

#include "utils/ps_status.h"

#define PROCESS_TITLE_SEPARATOR	" - "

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
