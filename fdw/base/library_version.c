/*
 * library_version.c
 *		Recognizes the plans and sessions of other releases.
 *
 * A parallel worker would misread the plan of another release, so the version must remain the
 * last item of fdw_private.  Plans before 1.4 have none.
 */
#include "library_version.h"

#include <sys/mman.h>
#include <unistd.h>

#include "access/parallel.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/procarray.h"

/*
 * Name of an empty memory mapping by which other sessions see, in /proc, that this process has release 1.4 or later,
 * which records its row lock protocol.  Later releases must keep the name.
 */
#define RELEASE_MARKER_MMAP_NAME	"htable_fdw_records_protocol"

ForeignScan *
htable_stamp_plan_with_version(ForeignScan *plan)
{
	plan->fdw_private = lappend(plan->fdw_private, makeString(pstrdup(HTABLE_FDW_VERSION)));
	return plan;
}

void
htable_check_plan_version_stamp(const ForeignScan *plan)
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

/*
 * Creates the empty mapping RELEASE_MARKER_MMAP_NAME, since shared memory may not exist yet.  After a failure the
 * process merely counts as an old release.
 */
void
htable_release_init(void)
{
#if defined(COMPAT_LACKS_DSM_REGISTRY) && defined(MFD_CLOEXEC)
	int			fd = memfd_create(RELEASE_MARKER_MMAP_NAME, MFD_CLOEXEC);

	if (fd < 0)
		return;
	(void) mmap(NULL, 1, PROT_NONE, MAP_PRIVATE, fd, 0);
	close(fd);
#endif
}

/* Returns the inode of the htable_fdw.so that a process has mapped, or 0.  See proc_pid_maps(5). */
static unsigned long long
inode_of_library_in_process(int pid, bool *has_marker)
{
	char		line[2 * MAXPGPATH];
	unsigned long long inode = 0;
	FILE	   *maps;

	*has_marker = false;
	snprintf(line, sizeof(line), "/proc/%d/maps", pid);
	maps = AllocateFile(line, "r");
	if (maps == NULL)
		return 0;
	while (fgets(line, sizeof(line), maps) != NULL)
	{
		*has_marker |= strstr(line, RELEASE_MARKER_MMAP_NAME) != NULL;
		if (inode == 0 && strstr(line, "/htable_fdw.so") != NULL)
			(void) sscanf(line, "%*s %*s %*s %*s %llu", &inode);
	}
	FreeFile(maps);
	return inode;
}

bool
htable_other_library_is_loaded(void)
{
	bool		has_marker;
	unsigned long long own = inode_of_library_in_process(MyProcPid, &has_marker);
	DIR		   *processes = own != 0 ? AllocateDir("/proc") : NULL;
	const struct dirent *entry;
	bool		found = false;

	if (processes == NULL)
		return false;
	while (!found && (entry = ReadDirExtended(processes, "/proc", DEBUG1)) != NULL)
	{
		int			pid = atoi(entry->d_name);
		unsigned long long inode = IsBackendPid(pid) ? inode_of_library_in_process(pid, &has_marker) : 0;

		found = inode != 0 && inode != own && !has_marker;
	}
	FreeDir(processes);
	return found;
}
