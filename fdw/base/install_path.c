/*
 * install_path.c
 *		Where the library's own programs and libraries are: beside it, in whichever of
 *		PostgreSQL's folders for libraries that is.
 */
#include "base.h"

#include <dlfcn.h>

char *
htable_beside(const char *name)
{
	Dl_info		self;
	char		path[MAXPGPATH];

	if (dladdr((void *) htable_beside, &self) == 0)
		elog(ERROR, "could not find the library's own file");
	strlcpy(path, self.dli_fname, sizeof(path));
	get_parent_directory(path);
	return psprintf("%s/%s", path, name);
}
