/*
 * release.c
 *		Recognizes the plans and sessions of other releases.
 *
 * A parallel worker would misread the plan of another release, so the version must remain the
 * last item of fdw_private.  Plans before 1.4 have none.
 */
#include "release.h"

#include "access/parallel.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/procarray.h"

ForeignScan *
htable_plan_add_release(ForeignScan *plan)
{
	plan->fdw_private = lappend(plan->fdw_private, makeString(pstrdup(HTABLE_FDW_VERSION)));
	return plan;
}

void
htable_plan_check_release(const ForeignScan *plan)
{
	Node	   *last;

	if (!IsParallelWorker())
		return;
	last = llast(plan->fdw_private);
	if (last == NULL || !IsA(last, String) || strcmp(strVal(last), HTABLE_FDW_VERSION) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("session and parallel worker have different versions of htable_fdw"),
				 errdetail("Version %s was installed after the session had loaded the library.", HTABLE_FDW_VERSION),
				 errhint("Reconnect, or restart PostgreSQL.")));
}

/* Returns the inode of the library that a process has mapped, or 0.  See proc_pid_maps(5). */
static unsigned long long
library_inode(int pid)
{
	char		line[2 * MAXPGPATH];
	unsigned long long inode = 0;
	FILE	   *maps;

	snprintf(line, sizeof(line), "/proc/%d/maps", pid);
	maps = AllocateFile(line, "r");
	if (maps == NULL)
		return 0;
	while (fgets(line, sizeof(line), maps) != NULL)
	{
		if (strstr(line, "/htable_fdw.so") != NULL && sscanf(line, "%*s %*s %*s %*s %llu", &inode) == 1)
			break;
	}
	FreeFile(maps);
	return inode;
}

bool
htable_other_library_is_loaded(void)
{
	unsigned long long own = library_inode(MyProcPid);
	DIR		   *processes = own != 0 ? AllocateDir("/proc") : NULL;
	const struct dirent *entry;
	bool		found = false;

	if (processes == NULL)
		return false;
	while (!found && (entry = ReadDirExtended(processes, "/proc", DEBUG1)) != NULL)
	{
		int			pid = atoi(entry->d_name);
		unsigned long long inode = IsBackendPid(pid) ? library_inode(pid) : 0;

		found = inode != 0 && inode != own;
	}
	FreeDir(processes);
	return found;
}
