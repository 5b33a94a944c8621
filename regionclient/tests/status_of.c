/*
 * status_of.c
 *		Prints the rc_status of each exception class on standard input.  Each is classified as the result of one
 *		action of a Multi, which has no do_not_retry flag.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "regionclient/base/bytes.h"
#include "regionclient/base/status.h"

int
main(void)
{
	char	   *line = NULL;
	size_t		size = 0;

	while (getline(&line, &size, stdin) > 0)
	{
		line[strcspn(line, "\n")] = '\0';
		printf("%s\t%s\n", line,
			   rc_status_name(rc_status_from_java(rc_bytes_cstr(line), rc_bytes_cstr(""), false)));
	}
	free(line);
	return 0;
}
