/*
 * file_list.c
 * Expands a path or glob pattern into a list of files.
 *
 * Each component of a path is a name or a pattern, and "**" matches any number of directories.  A directory expands to
 * all files below it.  Temporary and marker files are skipped, unless the path explicitly has their prefix or suffix.
 *
 * In S3 the search reads ahead: a flat listing (one without a delimiter) yields many directories per request.  It stops
 * when a page ends in a directory that the search would not enter, and resumes at the next directory needed.
 *
 * A statement lists each directory once.  Otherwise a file that arrives meanwhile could be recorded as loaded by one of
 * its scans, and be missed by another.  A scan with another role or server lists the directory again, to check its own
 * permissions, but sees only the names that the first listing had.
 */
#include "partitions.h"

#include <fnmatch.h>

#include "common/hashfn.h"
#include "common/string.h"
#include "utils/hsearch.h"

/* Maximum directory depth.  Symbolic links can form a loop, and a server can invent endless subdirectories. */
#define MAX_DIRECTORY_DEPTH		64

/* Maximum number of paths that "{a,b}" groups may expand to; more than one for each hour of a year. */
#define MAX_BRACE_EXPANSIONS	10000

/* Number of remote listings after which a size estimate extrapolates the remaining directories from their siblings. */
#define ESTIMATE_MAX_LISTINGS	3

typedef struct Directory
{
	/* Hash key: server, role and path; or the URL, for the copy of a directory's first listing. */
	const char *key;
	bool		exists;
	rc_file_entry *entries;
	size_t		n;
	Size		bytes;			/* Memory used by `entries`; counted only during a flat S3 listing. */
} Directory;

/* Cache of the directories that a running statement has listed. */
typedef struct StatementListings
{
	dlist_node	node;
	EState	   *estate;
	HTAB	   *directories;
} StatementListings;

static dlist_head statements = DLIST_STATIC_INIT(statements);

typedef struct FileSearchState
{
	HtableFileStorage *storage;
	const HtableFileSearch *request;
	HTAB	   *directories;
	MemoryContext context;		/* Memory context of the cached directories. */
	int64		deadline;			/* Deadline of an estimate, in ms on the connection's clock; else INT64_MAX. */
	bool		gave_up;		/* Whether an estimate has hit its deadline or a storage error. */
	int			listings;
	List	   *files;
	double		count;			/* Number of files, including those that an estimate extrapolates. */
	double		bytes;			/* Total size of the files in `count`. */

	/* State of the read-ahead in S3. */
	const char *top;			/* Directory named by the path's components before the first pattern. */
	char	  **parts;			/* Remaining components of the path, terminated by NULL. */
	const char *stop;			/* Key at which the last flat listing stopped early, or NULL. */
	bool		needs_delimiter;	/* Whether flat listings are unusable: forbidden, or not sorted. */
} FileSearchState;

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
	HASHCTL		control = {
		.keysize = sizeof(char *),.entrysize = sizeof(Directory),.hash = hash_key,.match = compare_keys,
		.hcxt = context
	};

	return hash_create("htable_fdw directories", 16, &control, HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
}

static void
statement_at_end(void *arg)
{
	dlist_delete(&((StatementListings *) arg)->node);
}

/*
 * Returns a statement's directory cache, creating it if necessary.  The scans of an EvalPlanQual recheck have their own
 * EState, and so may list directories again.
 */
static HTAB *
statement_directories(EState *estate)
{
	StatementListings *statement;
	dlist_iter	iter;

	dlist_foreach(iter, &statements)
	{
		statement = dlist_container(StatementListings, node, iter.cur);
		if (statement->estate == estate)
			return statement->directories;
	}
	statement = MemoryContextAlloc(estate->es_query_cxt, sizeof(StatementListings));
	statement->estate = estate;
	statement->directories = make_directories(estate->es_query_cxt);
	htable_at_reset(estate->es_query_cxt, statement_at_end, statement);
	dlist_push_head(&statements, &statement->node);
	return statement->directories;
}

static bool
is_in_s3(const FileSearchState *search)
{
	return htable_storage_kind(htable_session_options(search->storage->connection)->storage) == RC_STORAGE_S3;
}

/*
 * Waits for the handle's transfer and returns its status.  A failure other than the two expected ones is raised as an
 * error, except in an estimate, where it sets search->gave_up.
 */
static rc_status
await_transfer(FileSearchState *search, HtableFileHandle *handle, rc_status expected, rc_status also_expected)
{
	rc_error	err;
	rc_status	status;

	if (search->deadline == PG_INT64_MAX)
		status = htable_file_await(handle, &err);
	else
	{
		htable_session_set_deadline(search->storage->connection);
		while ((status = rc_transfer_await_bytes(handle->transfer, SIZE_MAX, search->deadline, &err)) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
	}
	if (status == RC_OK || status == expected || status == also_expected)
		return status;
	if (search->deadline == PG_INT64_MAX)
		htable_raise(search->storage->connection, "", &err);
	search->gave_up = true;
	return status;
}

static int
compare_entries(const void *a, const void *b)
{
	const rc_file_entry *x = a;
	const rc_file_entry *y = b;
	int			order = strcmp(x->name, y->name);

	return order != 0 ? order : x->is_directory - y->is_directory;
}

/*
 * Removes the entries that the statement's first listing of the same URL lacked, or records this listing as the first.
 */
static void
intersect_with_first_listing(FileSearchState *search, const char *url, Directory *directory)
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

static char *
directory_cache_key(const FileSearchState *search, const char *path)
{
	return psprintf("%u %u %s", search->storage->serverid, search->storage->userid, path);
}

static const Directory *
cached_directory(const FileSearchState *search, const char *path)
{
	char	   *key = directory_cache_key(search, path);
	const Directory *directory = hash_search(search->directories, &key, HASH_FIND, NULL);

	pfree(key);
	return directory;
}

/* Opens a directory, whose path ends with a slash.  The slash is passed on only to S3, where it is significant. */
static HtableFileHandle *
open_directory(FileSearchState *search, const char *path)
{
	return htable_file_open(search->storage,
							is_in_s3(search) || path[0] == '\0' ? path : pnstrdup(path, strlen(path) - 1));
}

/* Stores a sorted copy of a directory's entries in the statement's cache. */
static const Directory *
cache_directory(FileSearchState *search, const char *path, bool exists, const rc_file_entry *entries, size_t n)
{
	HtableFileHandle *handle = htable_file_open(search->storage, path);
	Directory	fresh = {MemoryContextStrdup(search->context, directory_cache_key(search, path)), exists, NULL, n};
	Directory  *directory;

	fresh.entries = MemoryContextAllocHuge(search->context, n * sizeof(rc_file_entry));
	for (size_t i = 0; i < n; i++)
	{
		fresh.entries[i] = entries[i];
		fresh.entries[i].name = MemoryContextStrdup(search->context, entries[i].name);
	}
	qsort(fresh.entries, n, sizeof(rc_file_entry), compare_entries);
	intersect_with_first_listing(search, psprintf("%s%s", rc_file_name(handle->file),
												  pg_str_endswith(rc_file_name(handle->file), "/") ? "" : "/"), &fresh);
	htable_file_close(handle);
	directory = hash_search(search->directories, &fresh.key, HASH_ENTER, NULL);
	*directory = fresh;
	return directory;
}

/* Lists one directory and caches it.  In S3 only a bucket can be missing, and that is raised as an error. */
static const Directory *
read_directory(FileSearchState *search, const char *path)
{
	HtableFileHandle *handle = open_directory(search, path);
	const rc_file_entry *entries = NULL;
	const Directory *directory;
	size_t		n = 0;
	bool		exists;

	search->listings++;
	htable_file_set_transfer(handle, rc_file_list(handle->file));
	exists = await_transfer(search, handle, RC_OK, is_in_s3(search) ? RC_OK : RC_FILE_MISSING) == RC_OK;
	if (exists)
		entries = rc_transfer_entries(handle->transfer, &n);
	directory = cache_directory(search, path, exists, entries, n);
	htable_file_close(handle);
	return directory;
}

/* ---- patterns ---- */

static bool
is_pattern(const char *part)
{
	return strpbrk(part, "*?[\\") != NULL;
}

static bool
is_any_depth(char **parts)
{
	return *parts != NULL && strcmp(*parts, "**") == 0;
}

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/*
 * Returns whether a name is that of a temporary or marker file that the pattern does not explicitly ask for.  Hadoop's
 * shell ends unfinished files in "._COPYING_" and Flume in ".tmp"; EMRFS marks directories by "_$folder$".
 */
static bool
is_hidden(const char *pattern, const char *name, bool is_directory)
{
	static const char *const endings[] = {"._COPYING_", ".tmp", "_$folder$"};

	/* Kafka Connect keeps uncommitted records in "+tmp".  As in Spark, a partition's name may begin with "_". */
	if ((name[0] == '.' || name[0] == '_' || strcmp(name, "+tmp") == 0) && pattern[0] != name[0])
		return !is_directory || name[0] != '_' || strchr(name, '=') == NULL;
	for (int i = 0; i < (is_directory ? 1 : lengthof(endings)); i++)
	{
		if (pg_str_endswith(name, endings[i]) && strstr(pattern, endings[i]) == NULL)
			return true;
	}
	return false;
}

/*
 * Matches a directory entry against the first of the path components `parts`.  Returns the components left to match
 * below the entry, or NULL on a mismatch.  Two consecutive slashes in an S3 key count as one.
 */
static char **
match_component(char **parts, const char *name, bool is_directory)
{
	const char *pattern = *parts != NULL ? *parts : "*";
	locale_t	before;
	bool		matched;

	if (name[0] == '\0')
		return parts;
	if (is_hidden(pattern, name, is_directory))
		return NULL;
	before = uselocale(htable_unicode_locale());
	matched = fnmatch(pattern, name, 0) == 0;
	uselocale(before);
	return !matched ? NULL : *parts == NULL || is_any_depth(parts) ? parts : parts + 1;
}

/* Returns whether the pattern components `parts` match all directories of the relative `path`. */
static bool
matches_directories(char **parts, const char *path)
{
	for (const char *slash; parts != NULL && (slash = strchr(path, '/')) != NULL; path = slash + 1)
		parts = match_component(parts, pnstrdup(path, slash - path), true);
	return parts != NULL;
}

static bool
is_admitted(const FileSearchState *search, const char *directory)
{
	return search->request->admits == NULL || search->request->admits(search->request->arg, directory);
}

static void
check_depth(const char *path, int depth)
{
	if (depth > MAX_DIRECTORY_DEPTH)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("directory \"%s\" is more than %d levels deep", htable_host_text(path), MAX_DIRECTORY_DEPTH)));
}

/* ---- reading ahead in S3 ---- */

/*
 * Adds the entry named by the first `len` bytes of `path` to its directory in `tree`, and a new directory to its
 * parent.  If a key re-enters a directory that the `previous` key had left, the server does not sort its keys, and flat
 * listings are given up.
 */
static void
add_tree_entry(FileSearchState *search, HTAB *tree, const char *previous, const char *path, Size len,
			   rc_file_entry entry)
{
	Size		start = len;
	char	   *key;
	Directory  *directory;
	bool		found;

	check_stack_depth();
	while (start > 0 && path[start - 1] != '/')
		start--;
	key = pnstrdup(path, start);
	directory = hash_search(tree, &key, HASH_ENTER, &found);
	search->needs_delimiter |= found && !begins_with(previous, key);
	if (found)
		pfree(key);
	else
		*directory = (Directory) {key, true, palloc(sizeof(rc_file_entry))};
	if (!found && start > 0)
		add_tree_entry(search, tree, previous, path, start - 1, (rc_file_entry) {.is_directory = true});
	/* An object whose key ends with a slash only marks its directory. */
	if (start == len && !entry.is_directory)
		return;
	directory->bytes += sizeof(entry) + len - start + 1;
	if (directory->bytes > search->storage->record_limit)
		htable_file_too_large(&(HtableFileRead) {.storage = search->storage},
							  psprintf("listing of directory \"%s%s\"",
									   htable_host_text(search->top), htable_host_text(directory->key)));
	if (directory->n > 0 && (directory->n & (directory->n - 1)) == 0)
		directory->entries = repalloc_huge(directory->entries, 2 * directory->n * sizeof(rc_file_entry));
	entry.name = pnstrdup(path + start, len - start);
	directory->entries[directory->n++] = entry;
}

/*
 * Reads pages of a flat S3 listing into `tree`, starting at `from`.  Returns the key at which it stopped, or NULL if no
 * keys remain.  Keys are relative to search->top.
 */
static const char *
collect_pages(FileSearchState *search, HTAB *tree, MemoryContext context, const char *from)
{
	HtableFileHandle *handle = open_directory(search, search->top);
	bool		is_sample = search->deadline != PG_INT64_MAX || search->request->enough > 0;
	const char *last = from;
	rc_status	status;

	search->listings++;
	htable_file_set_transfer(handle, rc_file_list_flat(handle->file, from));
	/* A bucket's policy may demand a delimiter. */
	while ((status = await_transfer(search, handle, RC_OK, RC_FILE_FORBIDDEN)) == RC_OK)
	{
		size_t		n;
		const rc_file_entry *entries = rc_transfer_entries(handle->transfer, &n);
		MemoryContext caller = MemoryContextSwitchTo(context);
		bool		goes_on;

		for (size_t i = 0; i < n; i++)
			add_tree_entry(search, tree, i > 0 ? entries[i - 1].name : last, entries[i].name,
						   strlen(entries[i].name), entries[i]);
		MemoryContextSwitchTo(caller);
		CHECK_FOR_INTERRUPTS();
		last = n > 0 ? pstrdup(entries[n - 1].name) : last;
		goes_on = !is_sample && !search->needs_delimiter && matches_directories(search->parts, last) &&
			is_admitted(search, psprintf("%s%s", search->top, last));
		if (!rc_transfer_next_page(handle->transfer))
			last = NULL;
		if (last == NULL || !goes_on)
			break;
	}
	search->needs_delimiter |= status == RC_FILE_FORBIDDEN;
	htable_file_close(handle);
	return last;
}

/*
 * Caches the complete directories of a flat S3 listing that starts at `from`.  The keys of a directory are adjacent, so
 * it is complete unless the listing began or stopped inside it.
 */
static void
read_ahead(FileSearchState *search, const char *from)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw keys", ALLOCSET_DEFAULT_SIZES);
	HTAB	   *tree = make_directories(context);
	MemoryContext caller;
	HASH_SEQ_STATUS scan;
	Directory  *directory;

	search->stop = collect_pages(search, tree, context, from);
	caller = MemoryContextSwitchTo(context);
	hash_seq_init(&scan, tree);
	while ((directory = hash_seq_search(&scan)) != NULL)
	{
		const char *path = psprintf("%s%s", search->top, directory->key);

		if (!search->needs_delimiter && (strcmp(from, directory->key) == 0 || !begins_with(from, directory->key)) &&
			(search->stop == NULL || !begins_with(search->stop, directory->key)) &&
			cached_directory(search, path) == NULL)
			cache_directory(search, path, true, directory->entries, directory->n);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* ---- searching ---- */

static const Directory *
list_directory(FileSearchState *search, const char *path)
{
	static const Directory unlisted;
	const char *below = path + strlen(search->top);
	const Directory *directory = cached_directory(search, path);

	if (directory != NULL)
		return directory;
	search->gave_up |= htable_session_now(search->storage->connection) >= search->deadline;
	if (!search->gave_up && is_in_s3(search) && !search->needs_delimiter &&
		(search->stop == NULL || !begins_with(search->stop, below)))
		read_ahead(search, below);
	if ((directory = cached_directory(search, path)) != NULL)
		return directory;
	return search->gave_up ? &unlisted : read_directory(search, path);
}

static void
add_file(FileSearchState *search, const char *path, uint64 size, int64 modified)
{
	HtableFileEntry *file;

	if (search->request->enough > 0 && (size == 0 || htable_partitions_of(path) == NIL))
		return;
	file = palloc(sizeof(HtableFileEntry));
	*file = (HtableFileEntry) {path, size, modified};
	search->files = lappend(search->files, file);
	search->count++;
	search->bytes += size;
}

/* Returns whether a sampling search has seen enough files to skip the directory `path`. */
static bool
sample_is_complete(const FileSearchState *search, const char *path)
{
	if (search->request->enough > 0)
		return search->count >= search->request->enough;
	return search->deadline != PG_INT64_MAX && search->storage->local_root == NULL && search->count > 0 &&
		search->listings >= ESTIMATE_MAX_LISTINGS && cached_directory(search, path) == NULL;
}

static void search_below(FileSearchState *search, const char *path, char **parts, int depth);

static void
search_subdirectories(FileSearchState *search, const char *path, const Directory *directory, char **parts, int depth)
{
	double		count = search->count;
	double		bytes = search->bytes;
	int			entered = 0;
	int			omitted = 0;

	for (size_t i = 0; i < directory->n && !search->gave_up; i++)
	{
		char	  **rest = directory->entries[i].is_directory ?
			match_component(parts, directory->entries[i].name, true) : NULL;
		const char *below = rest != NULL ? psprintf("%s%s/", path, directory->entries[i].name) : NULL;

		CHECK_FOR_INTERRUPTS();
		if (below == NULL || !is_admitted(search, below))
			continue;
		if (entered > 0 && sample_is_complete(search, below))
			omitted++;
		else
		{
			search_below(search, below, rest, depth + 1);
			entered++;
		}
	}
	search->count += (search->count - count) * omitted / Max(entered, 1);
	search->bytes += (search->bytes - bytes) * omitted / Max(entered, 1);
}

/* Adds the files below directory `path` that match the NULL-terminated pattern components `parts`. */
static void
search_below(FileSearchState *search, const char *path, char **parts, int depth)
{
	const Directory *directory;

	CHECK_FOR_INTERRUPTS();
	check_depth(path, depth);
	if (is_any_depth(parts))
		search_below(search, path, parts + 1, depth);
	if (is_any_depth(parts) && parts[1] == NULL)
		return;
	/*
	 * Enter a literal component without listing its parent, which the role may not be allowed to list.  In S3 the role
	 * has listed search->top already.
	 */
	if (*parts != NULL && !is_pattern(*parts) && parts[1] != NULL && (!is_in_s3(search) || search->needs_delimiter))
	{
		path = psprintf("%s%s/", path, *parts);
		if (is_admitted(search, path))
			search_below(search, path, parts + 1, depth + 1);
		return;
	}
	directory = list_directory(search, path);
	search_subdirectories(search, path, directory, parts, depth);
	for (size_t i = 0; i < directory->n && (*parts == NULL || parts[1] == NULL); i++)
	{
		const rc_file_entry *entry = &directory->entries[i];

		if (!entry->is_directory && match_component(parts, entry->name, false) != NULL)
			add_file(search, psprintf("%s%s", path, entry->name), entry->size, entry->modified);
	}
}

/* Splits a path into a NULL-terminated array of components, omitting "." and empty ones. */
static char **
split_path(const char *path)
{
	char	  **parts = palloc0((strlen(path) + 1) * sizeof(char *));
	int			n = 0;

	for (const char *at = path; *at != '\0'; at += strspn(at, "/"))
	{
		Size		len = strcspn(at, "/");

		/* Brace expansion can produce paths that the validator of the option "path" would reject. */
		if (len == 0 || (len == 2 && begins_with(at, "..")))
			htable_file_value_error(NULL, ERRCODE_INVALID_PARAMETER_VALUE, NULL,
							  psprintf("path \"%s\" leads out of the storage", htable_host_text(path)));
		if (len != 1 || *at != '.')
			parts[n++] = pnstrdup(at, len);
		at += len;
	}
	return parts;
}

/* ---- whole paths ---- */

/* Adds `path` to the result and returns RC_OK if it is a file.  Returns RC_FILE_DAMAGED for a directory. */
static rc_status
find_file(FileSearchState *search, const char *path)
{
	HtableFileHandle *handle = htable_file_open(search->storage, path);
	rc_status	status;

	htable_file_set_transfer(handle, rc_file_stat(handle->file));
	status = await_transfer(search, handle, RC_FILE_MISSING, RC_FILE_DAMAGED);
	if (status == RC_OK)
		add_file(search, path, rc_file_about(handle->file)->size, rc_file_about(handle->file)->modified);
	htable_file_close(handle);
	return status;
}

/*
 * Returns whether the directory `name` does not exist.  S3 has no directories, so there a prefix without keys counts as
 * missing, unless `path` ends with a slash.
 */
static bool
is_missing(FileSearchState *search, const char *name, const char *path)
{
	const Directory *directory = list_directory(search, name);

	return !directory->exists ||
		(is_in_s3(search) && directory->n == 0 && name[0] != '\0' && !pg_str_endswith(path, "/"));
}

static int
compare_paths(const ListCell *a, const ListCell *b)
{
	return strcmp(((const HtableFileEntry *) lfirst(a))->path, ((const HtableFileEntry *) lfirst(b))->path);
}

/* Sorts files by path and removes duplicates, which arise because "**" can reach a file in several ways. */
static List *
sort_unique_files(List *files)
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

/* Returns the first comma or closing brace that is not nested or escaped, or the end of the text. */
static const char *
end_of_alternative(const char *at)
{
	for (int depth = 0; *at != '\0' && (depth > 0 || (*at != ',' && *at != '}')); at++)
	{
		depth += (*at == '{') - (*at == '}');
		at += at[0] == '\\' && at[1] != '\0';
	}
	return at;
}

/*
 * Appends the paths that result from expanding Hadoop's "{a,b}" syntax.  An unmatched brace is an ordinary character.
 */
static List *
expand_braces(List *paths, const char *path)
{
	check_stack_depth();
	for (const char *open = path; *open != '\0'; open += open[0] == '\\' && open[1] != '\0' ? 2 : 1)
	{
		const char *close = open;

		if (*open != '{')
			continue;
		do
			close = end_of_alternative(close + 1);
		while (*close == ',');
		if (*close != '}')
			continue;
		for (const char *at = open + 1; at <= close; at = end_of_alternative(at) + 1)
			paths = expand_braces(paths, psprintf("%.*s%.*s%s", (int) (open - path), path,
												  (int) (end_of_alternative(at) - at), at, close + 1));
		return paths;
	}
	if (list_length(paths) >= MAX_BRACE_EXPANSIONS)
		htable_file_value_error(NULL, ERRCODE_PROGRAM_LIMIT_EXCEEDED, NULL,
						  psprintf("braces in a path have more than %d alternatives", MAX_BRACE_EXPANSIONS));
	return lappend(paths, pstrdup(path));
}

static void
search_alternative(FileSearchState *search, const char *path)
{
	bool		has_pattern = is_pattern(path);
	const char *top = "";

	for (search->parts = split_path(path); *search->parts != NULL && !is_pattern(*search->parts); search->parts++)
		top = psprintf("%s%s/", top, *search->parts);
	search->top = top;
	search->stop = NULL;
	if (!has_pattern && top[0] != '\0' && !pg_str_endswith(path, "/") &&
		find_file(search, pnstrdup(top, strlen(top) - 1)) == RC_OK)
		return;
	if (is_admitted(search, top))
		search_below(search, top, search->parts, 0);
}

/*
 * Returns the sorted files that match `path`.  A pattern may match nothing, but a literal path must exist.  Braces are
 * tried both literally and expanded.
 */
static List *
search_path(FileSearchState *search, const char *path)
{
	List	   *alternatives = expand_braces(NIL, path);
	bool		has_braces = strcmp(linitial(alternatives), path) != 0;

	search_alternative(search, path);
	for (int i = 0; has_braces && i < list_length(alternatives) && !search->gave_up; i++)
		search_alternative(search, list_nth(alternatives, i));
	if (search->files != NIL || search->request->missing_ok || search->deadline != PG_INT64_MAX)
		return sort_unique_files(search->files);
	if (!is_in_s3(search) && find_file(search, "") != RC_FILE_DAMAGED)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_FILE),
				 errmsg("the storage of foreign server \"%s\" does not exist, or is no directory",
						htable_session_server_name(search->storage->connection))));
	if (!is_pattern(path) && !has_braces && is_missing(search, search->top, path))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_FILE),
				 errmsg("file or directory \"%s\" does not exist in the storage of foreign server \"%s\"",
						htable_host_text(path), htable_session_server_name(search->storage->connection)),
				 errhint("A path with a pattern, such as \"landing/*\", may match nothing.")));
	return NIL;
}

static FileSearchState
make_search(const HtableFileSearch *request)
{
	FileSearchState search = {request->storage, request,.deadline = PG_INT64_MAX};

	search.context = request->statement != NULL ? request->statement->es_query_cxt : CurrentMemoryContext;
	search.directories = request->statement != NULL ? statement_directories(request->statement) :
		make_directories(search.context);
	return search;
}

List *
htable_file_list(HtableFileStorage *storage, const char *path, EState *statement)
{
	HtableFileSearch request = {storage,.statement = statement};
	FileSearchState search = make_search(&request);

	return search_path(&search, path);
}

List *
htable_file_search(const HtableFileSearch *request)
{
	FileSearchState search = make_search(request);

	return search_path(&search, request->table->options->path);
}

bool
htable_file_estimate(const HtableFileSearch *request, int timeout, double *files, double *bytes)
{
	FileSearchState search = make_search(request);

	search.deadline = htable_session_now(search.storage->connection) + timeout;
	search_path(&search, request->table->options->path);
	*files = search.count;
	*bytes = search.bytes;
	return !search.gave_up;
}
