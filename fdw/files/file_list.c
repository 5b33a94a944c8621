/*
 * file_list.c
 *		Finds the files that a path stands for.
 *
 * Each part of a path is a name or a pattern, and "**" stands for any number of directories.  A directory stands for
 * all files below it.  Names that Hadoop's jobs ignore are left out, unless the path spells out their beginning.
 *
 * A statement lists each directory once.  Otherwise a file that arrives meanwhile could be noted as loaded by one of
 * its scans, and be missed by another.  Another role or server lists it again, for its own permissions, but sees only
 * the names that the first has seen.
 */
#include "files.h"

#include <fnmatch.h>

#include "common/hashfn.h"
#include "common/string.h"
#include "utils/hsearch.h"

/* Symbolic links can form a loop, and a server can invent directories without an end. */
#define MOST_DEPTH		64

typedef struct Directory
{
	const char *key;			/* It has the server, the role and the path, or for the first listing the URL. */
	bool		exists;
	rc_file_entry *entries;
	size_t		n;
} Directory;

/* This holds the directories that a running statement has listed. */
typedef struct Statement
{
	dlist_node	node;
	EState	   *estate;
	HTAB	   *directories;
} Statement;

static dlist_head statements = DLIST_STATIC_INIT(statements);

typedef struct Search
{
	HtableFileStorage *storage;
	HTAB	   *directories;
	MemoryContext context;		/* The directories are kept in this. */
	int64		until;			/* A brief search ends at this time of the connection's clock.  Others have INT64_MAX. */
	bool		gave_up;
	List	   *files;
} Search;

/* ---- directories ---- */

static uint32
hash_key(const void *key, Size size)
{
	const char *text = *(const char *const *) key;

	return hash_bytes((const unsigned char *) text, (int) strlen(text));
}

static int
compare_keys(const void *a, const void *b, Size size)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

static HTAB *
make_directories(MemoryContext context)
{
	HASHCTL		control = {.keysize = sizeof(char *),.entrysize = sizeof(Directory),.hash = hash_key,.match = compare_keys,.hcxt = context};

	return hash_create("htable_fdw directories", 16, &control, HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
}

static void
statement_at_end(void *arg)
{
	dlist_delete(&((Statement *) arg)->node);
}

/* The scans of an EvalPlanQual recheck have their own EState, and may list anew. */
static HTAB *
directories_of(EState *estate)
{
	Statement  *statement;
	dlist_iter	iter;

	dlist_foreach(iter, &statements)
	{
		statement = dlist_container(Statement, node, iter.cur);
		if (statement->estate == estate)
			return statement->directories;
	}
	statement = MemoryContextAlloc(estate->es_query_cxt, sizeof(Statement));
	statement->estate = estate;
	statement->directories = make_directories(estate->es_query_cxt);
	htable_at_reset(estate->es_query_cxt, statement_at_end, statement);
	dlist_push_head(&statements, &statement->node);
	return statement->directories;
}

static bool
is_in_s3(const Search *search)
{
	return htable_storage_kind(htable_session_options(search->storage->connection)->storage) == RC_STORAGE_S3;
}

/* Returns RC_OK or one of the two failures that are expected.  A brief search gives up at others, and they are raised otherwise. */
static rc_status
await(Search *search, HtableFileHandle *handle, rc_status expected, rc_status also_expected)
{
	rc_error	err;
	rc_status	status;

	if (search->until == PG_INT64_MAX)
		status = htable_file_await(handle, &err);
	else
	{
		htable_session_set_deadline(search->storage->connection);
		while ((status = rc_transfer_await_bytes(handle->transfer, SIZE_MAX, search->until, &err)) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
	}
	if (status == RC_OK || status == expected || status == also_expected)
		return status;
	if (search->until == PG_INT64_MAX)
		htable_raise(search->storage->connection, "", &err);
	search->gave_up = true;
	return status;
}

static int
compare_entries(const void *a, const void *b)
{
	return strcmp(((const rc_file_entry *) a)->name, ((const rc_file_entry *) b)->name);
}

static void
agree_with_first(Search *search, const char *url, Directory *directory)
{
	const char *endpoint = htable_session_options(search->storage->connection)->endpoint;
	char	   *key = MemoryContextStrdup(search->context, psprintf("%s %s", url, endpoint != NULL ? endpoint : ""));
	bool		found;
	Directory  *first = hash_search(search->directories, &key, HASH_ENTER, &found);
	size_t		kept = 0;

	if (!found)
	{
		*first = (Directory) {key, directory->exists, directory->entries, directory->n};
		return;
	}
	for (size_t i = 0; i < directory->n && first->n > 0; i++)
	{
		if (bsearch(&directory->entries[i], first->entries, first->n, sizeof(rc_file_entry), compare_entries) != NULL)
			directory->entries[kept++] = directory->entries[i];
	}
	directory->n = kept;
}

/* In S3 only a bucket can be missing, which is an error. */
static void
read_directory(Search *search, const char *path, Directory *directory)
{
	HtableFileHandle *handle = htable_file_open(search->storage, path);

	htable_file_begin(handle, rc_file_list(handle->file));
	directory->exists = await(search, handle, RC_OK, is_in_s3(search) ? RC_OK : RC_FILE_MISSING) == RC_OK;
	if (directory->exists)
	{
		const rc_file_entry *entries = rc_transfer_entries(handle->transfer, &directory->n);

		directory->entries = MemoryContextAllocHuge(search->context, directory->n * sizeof(rc_file_entry));
		for (size_t i = 0; i < directory->n; i++)
		{
			directory->entries[i] = entries[i];
			directory->entries[i].name = MemoryContextStrdup(search->context, entries[i].name);
		}
	}
	agree_with_first(search, rc_file_name(handle->file), directory);
	htable_file_close(handle);
}

static const Directory *
list_directory(Search *search, const char *path)
{
	Directory	fresh = {psprintf("%u %u %s", search->storage->serverid, search->storage->userid, path)};
	Directory  *directory = hash_search(search->directories, &fresh.key, HASH_FIND, NULL);

	if (directory != NULL)
		return directory;
	CHECK_FOR_INTERRUPTS();
	search->gave_up |= htable_session_now(search->storage->connection) >= search->until;
	if (!search->gave_up)
		read_directory(search, path, &fresh);
	fresh.key = MemoryContextStrdup(search->context, fresh.key);
	directory = hash_search(search->directories, &fresh.key, HASH_ENTER, NULL);
	*directory = fresh;
	return directory;
}

/* ---- patterns ---- */

static bool
is_pattern(const char *part)
{
	return strpbrk(part, "*?[\\") != NULL;
}

/* Hadoop's shell gives this ending to a file that it is still writing. */
static bool
matches(const char *pattern, const char *name)
{
	locale_t	unicode = htable_unicode_locale();
	locale_t	before;
	bool		matched;

	if (((name[0] == '.' || name[0] == '_') && pattern[0] != name[0]) || pg_str_endswith(name, "._COPYING_"))
		return false;
	before = uselocale(unicode);
	matched = fnmatch(pattern, name, 0) == 0;
	uselocale(before);
	return matched;
}

static char *
join(const char *directory, const char *name)
{
	return directory[0] != '\0' ? psprintf("%s/%s", directory, name) : pstrdup(name);
}

static void
add_file(Search *search, const char *path, uint64 size, int64 modified)
{
	HtableFileEntry *file = palloc(sizeof(HtableFileEntry));

	*file = (HtableFileEntry) {path, size, modified};
	search->files = lappend(search->files, file);
}

static void search_below(Search *search, const char *path, char **parts, int depth);

/* Follows an entry that has matched a part.  `parts` are those behind it. */
static void
follow(Search *search, const char *directory, const rc_file_entry *entry, char **parts, int depth)
{
	if (entry->is_directory)
		search_below(search, join(directory, entry->name), parts, depth + 1);
	else if (*parts == NULL)
		add_file(search, join(directory, entry->name), entry->size, entry->modified);
}

/* `parts` ends with NULL. */
static void
search_below(Search *search, const char *path, char **parts, int depth)
{
	bool		any_depth = *parts != NULL && strcmp(*parts, "**") == 0;
	const Directory *directory;

	if (depth > MOST_DEPTH)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("directory \"%s\" is more than %d levels deep", htable_host_text(path), MOST_DEPTH)));
	if (any_depth)
		search_below(search, path, parts + 1, depth);
	if (any_depth && parts[1] == NULL)
		return;
	/* A role may be allowed to list a directory, but not those above it. */
	if (*parts != NULL && !is_pattern(*parts) && parts[1] != NULL)
	{
		search_below(search, join(path, *parts), parts + 1, depth + 1);
		return;
	}
	directory = list_directory(search, path);
	for (size_t i = 0; i < directory->n; i++)
	{
		if (matches(*parts == NULL ? "*" : *parts, directory->entries[i].name))
			follow(search, path, &directory->entries[i], *parts == NULL || any_depth ? parts : parts + 1, depth);
	}
}

/* Returns the parts of a path without those that are "." or empty, and NULL behind them. */
static char **
split_path(const char *path, bool *has_pattern)
{
	char	  **parts = palloc0((strlen(path) + 1) * sizeof(char *));
	int			n = 0;

	*has_pattern = is_pattern(path);
	for (const char *at = path; *at != '\0'; at += strspn(at, "/"))
	{
		Size		len = strcspn(at, "/");

		if (len != 1 || *at != '.')
			parts[n++] = pnstrdup(at, len);
		at += len;
	}
	return parts;
}

/* ---- whole paths ---- */

/* Adds a file and returns RC_OK.  The status of a directory is that of a damaged file. */
static rc_status
find_file(Search *search, const char *path)
{
	HtableFileHandle *handle = htable_file_open(search->storage, path);
	rc_status	status;

	htable_file_begin(handle, rc_file_stat(handle->file));
	status = await(search, handle, RC_FILE_MISSING, RC_FILE_DAMAGED);
	if (status == RC_OK)
		add_file(search, path, rc_file_about(handle->file)->size, rc_file_about(handle->file)->modified);
	htable_file_close(handle);
	return status;
}

/* S3 has no directories, so there a name that nothing begins with is missing unless it ends with a slash. */
static bool
is_missing(Search *search, const char *name, const char *path)
{
	const Directory *directory = list_directory(search, name);

	return !directory->exists || (is_in_s3(search) && directory->n == 0 && name[0] != '\0' && !pg_str_endswith(path, "/"));
}

static int
compare_paths(const ListCell *a, const ListCell *b)
{
	return strcmp(((const HtableFileEntry *) lfirst(a))->path, ((const HtableFileEntry *) lfirst(b))->path);
}

/* "**" can reach a file in several ways. */
static List *
sorted_once(List *files)
{
	List	   *result = NIL;
	ListCell   *lc;

	list_sort(files, compare_paths);
	foreach(lc, files)
	{
		if (result == NIL || compare_paths(list_last_cell(result), lc) != 0)
			result = lappend(result, lfirst(lc));
	}
	return result;
}

/* A pattern may match nothing, but a name without one must exist. */
static List *
search_path(Search *search, const char *path)
{
	bool		has_pattern;
	char	  **parts = split_path(path, &has_pattern);
	const char *name = "";

	for (; !has_pattern && *parts != NULL; parts++)
		name = join(name, *parts);
	if (!has_pattern && name[0] != '\0' && !pg_str_endswith(path, "/") && find_file(search, name) == RC_OK)
		return search->files;
	search_below(search, name, parts, 0);
	if (search->files != NIL || search->until != PG_INT64_MAX)
		return sorted_once(search->files);
	if (!is_in_s3(search) && find_file(search, "") != RC_FILE_DAMAGED)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_FILE),
				 errmsg("the storage of foreign server \"%s\" does not exist, or is no directory", htable_session_server_name(search->storage->connection))));
	if (!has_pattern && is_missing(search, name, path))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_FILE),
				 errmsg("file or directory \"%s\" does not exist in the storage of foreign server \"%s\"", htable_host_text(path),
						htable_session_server_name(search->storage->connection)),
				 errhint("A path with a pattern, such as \"landing/*\", may match nothing.")));
	return NIL;
}

List *
htable_file_list(HtableFileStorage *storage, const char *path, EState *statement)
{
	Search		search = {storage,.until = PG_INT64_MAX};

	search.context = statement != NULL ? statement->es_query_cxt : CurrentMemoryContext;
	search.directories = statement != NULL ? directories_of(statement) : make_directories(search.context);
	return search_path(&search, path);
}

bool
htable_file_list_briefly(HtableFileStorage *storage, const char *path, int timeout, List **files)
{
	Search		search = {storage, make_directories(CurrentMemoryContext), CurrentMemoryContext, htable_session_now(storage->connection) + timeout};

	*files = search_path(&search, path);
	return !search.gave_up;
}
