/*
 * segment.c
 *		Memory that all sessions share, without preloading, for versions of PostgreSQL
 *		that have no registry of it.
 *
 * The first session that needs it makes it.  It stays until the server stops, or begins
 * anew after a crash.  Its handle is in an anchor: a few bytes of the main shared memory, where
 * PostgreSQL leaves room for small allocations.
 *
 * A small file has the handle, too, for releases before 1.4 and in case that room is used up.
 * The file begins the memory: so one that is old, cut short or of somebody else finds nothing,
 * and is written anew.  Backups and standbys leave it out.
 *
 * Releases share a segment if its name is the same, so a changed layout needs a new name.
 */
#include "release.h"

#ifdef COMPAT_SEGMENTS_BY_FILE

#include <sys/stat.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/dsm.h"
#include "storage/fd.h"
#include "storage/lock.h"
#include "storage/shmem.h"
#include "utils/resowner.h"

/* Who makes memory: a class of advisory locks beside those of rows (fdw/pending/locktable.c). */
#define LOCK_SEGMENT	6

typedef struct Place
{
	char		name[32];
	uint64		size;			/* another version of this library may want more */
	TimestampTz started;		/* the server */
	uint64		handle;
} Place;

#define BEGINNING		MAXALIGN(sizeof(Place))

static Place
make_place(const char *name, Size size, dsm_handle handle)
{
	Place		place;

	memset(&place, 0, sizeof(place));
	strlcpy(place.name, name, sizeof(place.name));
	place.size = size;
	place.started = PgStartTime;
	place.handle = handle;
	return place;
}

/* ---- the file ---- */

static void
path_of(const char *name, char *path)
{
	snprintf(path, MAXPGPATH, "%s/%s.place", PG_STAT_TMP_DIR, name);
}

static bool
read_place(const char *name, Place *place)
{
	char		path[MAXPGPATH];
	int			fd;
	bool		whole;

	path_of(name, path);
	fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	if (fd < 0)
		return false;
	whole = read(fd, place, sizeof(Place)) == sizeof(Place);
	CloseTransientFile(fd);
	return whole;
}

/* Others see the whole file or the one before. */
static bool
write_place(const char *name, const Place *place)
{
	char		path[MAXPGPATH];
	char		aside[MAXPGPATH + 16];
	int			fd;
	bool		whole;

	path_of(name, path);
	snprintf(aside, sizeof(aside), "%s.%d.new", path, MyProcPid);
	(void) unlink(aside);
	fd = OpenTransientFilePerm(aside, O_WRONLY | O_CREAT | O_EXCL | PG_BINARY, S_IRUSR | S_IWUSR);
	if (fd < 0)
		return false;
	whole = write(fd, place, sizeof(Place)) == sizeof(Place);
	whole = CloseTransientFile(fd) == 0 && whole && rename(aside, path) == 0;
	if (!whole)
		(void) unlink(aside);
	return whole;
}

/* ---- the memory ---- */

/* A new anchor leads to no segment.  NULL: PostgreSQL's lock table has taken all spare memory. */
static dsm_handle *
get_anchor(const char *name, Size size)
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

/* NULL: the handle belongs to no segment of this name and size, or this process has it already. */
static dsm_segment *
attach(const char *name, Size size, dsm_handle handle)
{
	Place		place = make_place(name, size, handle);
	dsm_segment *segment = handle == DSM_HANDLE_INVALID || dsm_find_mapping(handle) != NULL ? NULL : dsm_attach(handle);

	if (segment == NULL)
		return NULL;
	if (dsm_segment_map_length(segment) >= BEGINNING + size &&
		memcmp(dsm_segment_address(segment), &place, sizeof(Place)) == 0)
		return segment;
	dsm_detach(segment);
	return NULL;
}

/* NULL: there is none. */
static dsm_segment *
find(const char *name, Size size, const dsm_handle *anchor)
{
	dsm_segment *segment = anchor != NULL ? attach(name, size, *anchor) : NULL;
	Place		place;

	if (segment == NULL && read_place(name, &place) && place.started == PgStartTime)
		segment = attach(name, size, (dsm_handle) place.handle);
	return segment;
}

/* Does the file lead to a segment, of any size, that this process does not use? */
bool
htable_segment_exists(const char *name)
{
	Place		place;
	dsm_segment *segment;

	if (!read_place(name, &place) || place.started != PgStartTime)
		return false;
	segment = attach(name, place.size, (dsm_handle) place.handle);
	if (segment != NULL)
		dsm_detach(segment);
	return segment != NULL;
}

/* Lets the file lead to this segment, unless it leads to another.  False: it does not lead here. */
static bool
publish(const Place *place)
{
	Place		found;

	if (read_place(place->name, &found) && memcmp(&found, place, sizeof(Place)) == 0)
		return true;
	return !htable_segment_exists(place->name) && write_place(place->name, place);
}

bool
htable_segment_has_duplicate(const void *memory)
{
	const Place *place = (const Place *) ((const char *) memory - BEGINNING);

	return !publish(place) && htable_segment_exists(place->name);
}

static dsm_segment *
make(const char *name, Size size, void (*init) (void *ptr), bool has_anchor)
{
	dsm_segment *segment = dsm_create(BEGINNING + size, DSM_CREATE_NULL_IF_MAXSEGMENTS);
	char	   *memory;
	Place		place;

	if (segment == NULL)
		return NULL;
	memory = dsm_segment_address(segment);
	place = make_place(name, size, dsm_segment_handle(segment));
	memcpy(memory, &place, sizeof(Place));
	init(memory + BEGINNING);
	if (!publish(&place) && !has_anchor)
	{
		dsm_detach(segment);
		return NULL;
	}
	dsm_pin_segment(segment);
	return segment;
}

/*
 * Looks for it, and makes it if `init` is given.  What fails here is given back by an owner
 * of its own, since the transaction goes on.
 */
static dsm_segment *
attempt(const char *name, Size size, void (*init) (void *ptr))
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner caller = CurrentResourceOwner;
	ResourceOwner owner = ResourceOwnerCreate(caller, "htable_fdw shared memory");
	dsm_handle *volatile anchor = get_anchor(name, size);
	dsm_segment *volatile segment = NULL;

	CurrentResourceOwner = owner;
	PG_TRY();
	{
		segment = find(name, size, anchor);
		if (segment == NULL && init != NULL)
			segment = make(name, size, init, anchor != NULL);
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
	dsm_segment *segment = attempt(name, size, NULL);

	if (segment == NULL)
	{
		LOCKTAG		tag;
		LOCKTAG		among_workers;

		/* of those who come at once one makes it */
		SET_LOCKTAG_ADVISORY(tag, InvalidOid, 0, hash_bytes((const unsigned char *) name, (int) strlen(name)), LOCK_SEGMENT);
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
		/* Parallel workers share their query's advisory locks, but exclude each other by this kind. */
		SET_LOCKTAG_RELATION_EXTEND(among_workers, InvalidOid, InvalidOid);
		(void) LockAcquire(&among_workers, ExclusiveLock, false, false);
		segment = attempt(name, size, init);
		(void) LockRelease(&among_workers, ExclusiveLock, false);
		(void) LockRelease(&tag, ExclusiveLock, false);
	}
	return segment == NULL ? NULL : (char *) dsm_segment_address(segment) + BEGINNING;
}

#else

static void
init_nothing(void *memory)
{
}

/*
 * The registry cannot be asked for a name, but it refuses a second size.  If the name is free,
 * this takes it, and a session of the old release fails instead when it connects to HBase.
 */
bool
htable_segment_exists(const char *name)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool exists = false;

	PG_TRY();
	{
		(void) compat_shared_segment(name, 1, init_nothing);
	}
	PG_CATCH();
	{
		if (geterrcode() != ERRCODE_INTERNAL_ERROR)
			PG_RE_THROW();
		MemoryContextSwitchTo(context);
		FlushErrorState();
		exists = true;
	}
	PG_END_TRY();
	return exists;
}

bool
htable_segment_has_duplicate(const void *memory)
{
	return false;
}

#endif
