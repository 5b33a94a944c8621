/*
 * segment.c
 *		Named memory that all sessions share, without preloading, for PostgreSQL versions that have no DSM registry.
 *
 * The first session that needs a segment creates it.  It lasts until the server stops or restarts after a crash.
 * Its handle is stored in an "anchor": a few bytes of the spare main shared memory that PostgreSQL leaves for small
 * allocations.
 *
 * A small file also has the handle, in case the spare memory is used up.  The segment begins with a copy of the file's
 * contents, so a stale, truncated or foreign file matches no segment, and is rewritten.  Backups and standbys omit it.
 *
 * Releases share a segment if its name is the same, so a changed layout needs a new name.
 */
#include "base.h"

#ifdef COMPAT_LACKS_DSM_REGISTRY

#include <sys/stat.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/dsm.h"
#include "storage/fd.h"
#include "storage/shmem.h"
#include "utils/resowner.h"

/* Identifies a segment.  It is both the content of the handle file and the header of the segment. */
typedef struct SegmentHeader
{
	char		name[32];
	uint64		size;			/* Usable bytes; another version of this library may ask for more. */
	TimestampTz started;		/* Start time of the server. */
	uint64		handle;
} SegmentHeader;

/* Offset in a segment at which the caller's memory begins. */
#define SEGMENT_HEADER_SIZE	MAXALIGN(sizeof(SegmentHeader))

static SegmentHeader
make_segment_header(const char *name, Size size, dsm_handle handle)
{
	SegmentHeader header;

	memset(&header, 0, sizeof(header));
	strlcpy(header.name, name, sizeof(header.name));
	header.size = size;
	header.started = PgStartTime;
	header.handle = handle;
	return header;
}

/* ---- the handle file ---- */

static void
handle_file_path(const char *name, char *path)
{
	snprintf(path, MAXPGPATH, "%s/%s.place", PG_STAT_TMP_DIR, name);
}

static bool
read_handle_file(const char *name, SegmentHeader *header)
{
	char		path[MAXPGPATH];
	int			fd;
	bool		complete;

	handle_file_path(name, path);
	fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	if (fd < 0)
		return false;
	complete = read(fd, header, sizeof(SegmentHeader)) == sizeof(SegmentHeader);
	CloseTransientFile(fd);
	return complete;
}

/* Writes the handle file and renames it into place, so that readers see either the old or the new file whole. */
static bool
write_handle_file(const char *name, const SegmentHeader *header)
{
	char		path[MAXPGPATH];
	char		temp_path[MAXPGPATH + 16];
	int			fd;
	bool		complete;

	handle_file_path(name, path);
	snprintf(temp_path, sizeof(temp_path), "%s.%d.new", path, MyProcPid);
	(void) unlink(temp_path);
	fd = OpenTransientFilePerm(temp_path, O_WRONLY | O_CREAT | O_EXCL | PG_BINARY, S_IRUSR | S_IWUSR);
	if (fd < 0)
		return false;
	complete = write(fd, header, sizeof(SegmentHeader)) == sizeof(SegmentHeader);
	complete = CloseTransientFile(fd) == 0 && complete && rename(temp_path, path) == 0;
	if (!complete)
		(void) unlink(temp_path);
	return complete;
}

/* ---- the segment ---- */

/*
 * Returns the place in main shared memory that stores the segment's handle; a new one refers to no segment.  Returns
 * NULL if PostgreSQL's lock table has taken all spare memory.
 */
static dsm_handle *
get_handle_slot_in_main_shmem(const char *name, Size size)
{
	MemoryContext context = CurrentMemoryContext;
	dsm_handle *volatile anchor = NULL;
	char		key[SHMEM_INDEX_KEYSIZE];
	bool		found;

	snprintf(key, sizeof(key), "%s %zu", name, size);
	PG_TRY();
	{
		anchor = ShmemInitStruct(key, sizeof(dsm_handle), &found);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		FlushErrorState();
	}
	PG_END_TRY();
	return anchor;
}

/* Attaches to a segment.  Returns NULL if the handle is not of this name and size, or is already mapped here. */
static dsm_segment *
attach_segment(const char *name, Size size, dsm_handle handle)
{
	SegmentHeader header = make_segment_header(name, size, handle);
	dsm_segment *segment;

	if (handle == DSM_HANDLE_INVALID || dsm_find_mapping(handle) != NULL)
		return NULL;
	segment = dsm_attach(handle);
	if (segment == NULL)
		return NULL;
	if (dsm_segment_map_length(segment) >= SEGMENT_HEADER_SIZE + size &&
		memcmp(dsm_segment_address(segment), &header, sizeof(SegmentHeader)) == 0)
		return segment;
	dsm_detach(segment);
	return NULL;
}

/* Attaches to an existing segment by the handle in *anchor or in the handle file; returns NULL if there is none. */
static dsm_segment *
attach_existing_segment(const char *name, Size size, const dsm_handle *anchor)
{
	dsm_segment *segment = anchor != NULL ? attach_segment(name, size, *anchor) : NULL;
	SegmentHeader header;

	if (segment == NULL && read_handle_file(name, &header) && header.started == PgStartTime)
		segment = attach_segment(name, size, (dsm_handle) header.handle);
	return segment;
}

static dsm_segment *
create_segment(const char *name, Size size, void (*init) (void *ptr), bool has_anchor)
{
	dsm_segment *segment = dsm_create(SEGMENT_HEADER_SIZE + size, DSM_CREATE_NULL_IF_MAXSEGMENTS);
	char	   *memory;
	SegmentHeader header;

	if (segment == NULL)
		return NULL;
	memory = dsm_segment_address(segment);
	header = make_segment_header(name, size, dsm_segment_handle(segment));
	memcpy(memory, &header, sizeof(SegmentHeader));
	init(memory + SEGMENT_HEADER_SIZE);
	if (!write_handle_file(name, &header) && !has_anchor)
	{
		dsm_detach(segment);
		return NULL;
	}
	dsm_pin_segment(segment);
	return segment;
}

/*
 * Finds the segment, or creates it if `init` is given; returns NULL on failure.  It uses its own resource owner to
 * clean up after an error, since the transaction continues.
 */
static dsm_segment *
try_get_segment(const char *name, Size size, void (*init) (void *ptr))
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner caller = CurrentResourceOwner;
	ResourceOwner owner = ResourceOwnerCreate(caller, "htable_fdw shared memory");
	dsm_handle *volatile anchor = get_handle_slot_in_main_shmem(name, size);
	dsm_segment *volatile segment = NULL;

	CurrentResourceOwner = owner;
	PG_TRY();
	{
		segment = attach_existing_segment(name, size, anchor);
		if (segment == NULL && init != NULL)
			segment = create_segment(name, size, init, anchor != NULL);
		if (segment != NULL && anchor != NULL)
			*anchor = dsm_segment_handle(segment);
		if (segment != NULL)
			dsm_pin_mapping(segment);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		FlushErrorState();
		segment = NULL;
	}
	PG_END_TRY();
	CurrentResourceOwner = caller;
	ResourceOwnerRelease(owner, RESOURCE_RELEASE_BEFORE_LOCKS, false, false);
	ResourceOwnerRelease(owner, RESOURCE_RELEASE_LOCKS, false, false);
	ResourceOwnerRelease(owner, RESOURCE_RELEASE_AFTER_LOCKS, false, false);
	ResourceOwnerDelete(owner);
	return segment;
}

void *
compat_shared_segment(const char *name, Size size, void (*init) (void *ptr))
{
	dsm_segment *segment = try_get_segment(name, size, NULL);

	if (segment == NULL)
	{
		LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_SEGMENT, InvalidOid,
										  hash_bytes((const unsigned char *) name, (int) strlen(name)));
		LOCKTAG		among_workers;

		/* The lock ensures that only one of several concurrent sessions creates the segment. */
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
		/* Parallel workers share their query's advisory locks, but a relation extension lock excludes them, too. */
		SET_LOCKTAG_RELATION_EXTEND(among_workers, InvalidOid, InvalidOid);
		(void) LockAcquire(&among_workers, ExclusiveLock, false, false);
		segment = try_get_segment(name, size, init);
		(void) LockRelease(&among_workers, ExclusiveLock, false);
		(void) LockRelease(&tag, ExclusiveLock, false);
	}
	return segment == NULL ? NULL : (char *) dsm_segment_address(segment) + SEGMENT_HEADER_SIZE;
}

#endif
