/*
 * segment.c
 *		Memory that all sessions share, without preloading, for versions of PostgreSQL
 *		that have no registry of it.
 *
 * The first session that needs it makes it.  It stays until the server stops, or begins
 * anew after a crash.  A small file tells the others its number.  The file begins the
 * memory, too: so one that is old, cut short or of somebody else finds nothing, and is
 * written anew.  It is where extensions keep what goes with the server: backups and
 * standbys leave it out.
 *
 * Where the file cannot be written, or there is no memory, nothing is shared.  That is no
 * error.
 */
#include "base.h"

#ifdef COMPAT_SEGMENTS_BY_FILE

#include <sys/stat.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/dsm.h"
#include "storage/fd.h"
#include "storage/lock.h"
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
	char		aside[MAXPGPATH + 4];
	int			fd;
	bool		whole;

	path_of(name, path);
	snprintf(aside, sizeof(aside), "%s.new", path);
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

/* NULL: there is none. */
static dsm_segment *
find(const char *name, Size size)
{
	Place		place;
	Place		wanted;
	dsm_segment *segment;

	if (!read_place(name, &place))
		return NULL;
	wanted = make_place(name, size, (dsm_handle) place.handle);
	if (memcmp(&place, &wanted, sizeof(Place)) != 0)
		return NULL;
	segment = dsm_attach((dsm_handle) place.handle);
	if (segment == NULL)
		return NULL;
	if (dsm_segment_map_length(segment) >= BEGINNING + size &&
		memcmp(dsm_segment_address(segment), &place, sizeof(Place)) == 0)
		return segment;
	dsm_detach(segment);
	return NULL;
}

static dsm_segment *
make(const char *name, Size size, void (*init) (void *ptr))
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
	if (!write_place(name, &place))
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
	dsm_segment *volatile segment = NULL;

	CurrentResourceOwner = owner;
	PG_TRY();
	{
		segment = find(name, size);
		if (segment == NULL && init != NULL)
			segment = make(name, size, init);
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

		/* of those who come at once one makes it */
		SET_LOCKTAG_ADVISORY(tag, InvalidOid, 0, hash_bytes((const unsigned char *) name, (int) strlen(name)), LOCK_SEGMENT);
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
		segment = attempt(name, size, init);
		(void) LockRelease(&tag, ExclusiveLock, false);
	}
	return segment == NULL ? NULL : (char *) dsm_segment_address(segment) + BEGINNING;
}

#endif
