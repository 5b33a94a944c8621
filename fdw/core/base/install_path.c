/*
 * install_path.c
 *		Finds the programs and libraries that are installed in the same directory as this library.
 */
#include "base.h"

#include <dlfcn.h>

char *
htable_install_path(const char *name)
{
	Dl_info		self;
	char		path[MAXPGPATH];

	if (dladdr((void *) htable_install_path, &self) == 0)
		elog(ERROR, "could not find the library's own file");
	strlcpy(path, self.dli_fname, sizeof(path));
	get_parent_directory(path);
	return psprintf("%s/%s", path, name);
}
