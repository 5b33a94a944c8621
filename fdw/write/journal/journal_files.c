/*
 * journal_files.c
 *		The files of the commit journal: slots of running COMMITs, and the entries that are kept.
 *
 * A slot file is free if it begins with zeros.  A running COMMIT holds a file lock on its slot, which the kernel
 * releases when the process dies; so a used slot without a lock was left by a crash.  Overwriting a slot takes one
 * sync, where creating a file would take two.
 *
 * All names begin with PG_TEMP_FILE_PREFIX, which pg_basebackup and pg_rewind omit in every directory, while a
 * restart removes such files only from temporary directories.  Copies made by other means are recognized by
 * file_origin_fingerprint().
 */
#include "journal.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog.h"
#include "common/file_utils.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/xid8.h"

#define JOURNAL_DIR		HTABLE_JOURNAL_DIRECTORY
#define SLOT_FILE_PREFIX	PG_TEMP_FILE_PREFIX ".slot."
#define INCOMPLETE_FILE_PREFIX	PG_TEMP_FILE_PREFIX ".incomplete."
#define FINISHED_FILE_PREFIX	PG_TEMP_FILE_PREFIX ".finished."

/* Maximum number of slot files.  An entry's ID is a time in ms times this, plus the slot number, and thus unique. */
#define MAX_JOURNAL_SLOT_FILES	10000

/*
 * Maximum number of incomplete commits in the journal.  Beyond it the finished ones are dropped first, and then the
 * oldest.
 */
#define MAX_INCOMPLETE_COMMITS	1000

/* Maximum total size of the files of incomplete commits; finished ones are dropped first, and then the oldest. */
#define MAX_INCOMPLETE_TOTAL_BYTES	((int64) 512 * 1024 * 1024)

/* Time for which a finished entry stays readable, for the repair of local tables. */
#define FINISHED_ENTRY_RETENTION_SECS	SECS_PER_DAY

/* Size to which a slot file is truncated when it is freed. */
#define FREE_SLOT_FILE_MAX_BYTES	((off_t) 64 * 1024)

/* Maximum number of row keys of each table in the log message about an incomplete commit. */
#define MAX_LOGGED_KEYS_PER_TABLE	10

/* Maximum bytes of each row key in the log message about an incomplete commit. */
#define MAX_LOGGED_KEY_BYTES	64

/* Advisory lock key that lets only one process at a time collect the journal files of crashed COMMITs. */
#define SLOT_RECOVERY_LOCK_KEY	0

typedef struct FilePath
{
	char		text[96];
} FilePath;

/* Returns a journal file's path.  The number is zero-padded, so that names with one prefix sort by number. */
static FilePath
journal_file_path(const char *prefix, int64 number)
{
	FilePath	path;

	snprintf(path.text, sizeof(path.text), JOURNAL_DIR "/%s%018lld", prefix, (long long) number);
	return path;
}

/* Returns the number in a file's name, or -1 if the name does not have the prefix `prefix`. */
static int64
number_in_file_name(const char *prefix, const char *name)
{
	char	   *end;
	int64		number;

	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return -1;
	number = strtoi64(name + strlen(prefix), &end, 10);
	return *end == '\0' ? number : -1;
}

#ifdef USE_ASSERT_CHECKING
/* Does this backend hold the lock on an entry's ID, or on SLOT_RECOVERY_LOCK_KEY? */
static bool
holds_journal_lock(int64 id)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_JOURNAL, InvalidOid, id);

	return compat_lock_is_held(&tag, ExclusiveLock);
}
#endif

/* ---- I/O that raises no error ---- */

static int
open_journal_file(FilePath path, int flags)
{
	return BasicOpenFile(path.text, O_CLOEXEC | flags);
}

static void
close_preserving_errno(int fd)
{
	int			saved = errno;

	if (fd >= 0)
		close(fd);
	errno = saved;
}

static bool
sync_directory(const char *path)
{
	int			fd = BasicOpenFile(path, O_RDONLY | O_CLOEXEC);
	bool		synced = fd >= 0 && (pg_fsync(fd) == 0 || errno == EINVAL);

	close_preserving_errno(fd);
	return synced;
}

static bool
write_range_at_same_offset(int fd, const uint8 *data, size_t from, size_t size)
{
	/* A short write sets no errno. */
	errno = ENOSPC;
	return pwrite(fd, data + from, size, (off_t) from) == (ssize_t) size;
}

/*
 * Returns a fingerprint that changes when the file is copied or restored.  A copy has another inode or birth time,
 * and recovery from a snapshot of the volume renames a new backup label.
 */
static uint64
file_origin_fingerprint(int fd)
{
	struct statx file = {0};
	struct stat label = {0};

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &file) != 0 || (file.stx_mask & STATX_BTIME) == 0)
		file.stx_btime = (struct statx_timestamp) {0};
	(void) stat(BACKUP_LABEL_OLD, &label);
	return file.stx_ino + ((uint64) (file.stx_btime.tv_sec + label.st_mtime) << 32) + file.stx_btime.tv_nsec;
}

static bool
read_journal_entry(int fd, HtableIncompleteCommit *kept)
{
	off_t		size = lseek(fd, 0, SEEK_END);
	uint8	   *data;

	if (size < 0)
		return false;
	data = palloc_extended(size + RC_JOURNAL_HEADER_SIZE, MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
	if (data == NULL || (size = pread(fd, data, size, 0)) < 0)
		return false;
	kept->status = rc_journal_parse(data, size, &kept->entry);
	kept->is_copy = kept->entry.origin != file_origin_fingerprint(fd);
	return true;
}

/* ---- slots ---- */

static const uint8 free_header[RC_JOURNAL_HEADER_SIZE];

static bool
slot_file_is_free(int fd)
{
	uint8		header[RC_JOURNAL_HEADER_SIZE];
	ssize_t		size = pread(fd, header, sizeof(header), 0);

	return size >= 0 && memcmp(header, free_header, size) == 0;
}

/* Opens and locks a free slot.  A used slot is never locked here, since a lock on it must mean that its COMMIT runs. */
static bool
claim_free_slot_file(HtableJournalSlot *slot)
{
	for (int tries = 0; tries < MAX_JOURNAL_SLOT_FILES; tries++)
	{
		int			fd = open_journal_file(journal_file_path(SLOT_FILE_PREFIX, slot->number), O_RDWR | O_CREAT);

		if (fd < 0 && errno == ENOENT && (MakePGDirectory(JOURNAL_DIR) == 0 || errno == EEXIST))
			fd = open_journal_file(journal_file_path(SLOT_FILE_PREFIX, slot->number), O_RDWR | O_CREAT);
		if (fd < 0)
			return false;
		errno = EWOULDBLOCK;
		if (slot_file_is_free(fd) && flock(fd, LOCK_EX | LOCK_NB) == 0 && slot_file_is_free(fd))
		{
			slot->fd = fd;
			/* Before an empty journal file gets its first bytes, sync the directories, so that its name is durable. */
			return lseek(fd, 0, SEEK_END) > 0 || (sync_directory(JOURNAL_DIR) && sync_directory("."));
		}
		close_preserving_errno(fd);
		if (errno != EWOULDBLOCK)
			return false;
		slot->number = tries;
	}
	return false;
}

/*
 * Claims a free journal file and writes the entry to it.  The header comes last, so that the file is still free if the
 * process dies in between.
 */
bool
htable_journal_slot_store(HtableJournalSlot *slot, rc_journal_entry *entry, bool sync)
{
	Assert(slot->fd < 0 && entry->data != NULL && entry->nitems > 0);
	if (!claim_free_slot_file(slot))
		return false;
	entry->origin = file_origin_fingerprint(slot->fd);
	rc_journal_encode_header(entry);
	rc_journal_seal_trailer(entry);
	return write_range_at_same_offset(slot->fd, entry->data, RC_JOURNAL_HEADER_SIZE,
									  entry->body_size + rc_journal_trailer_size(entry)) &&
		write_range_at_same_offset(slot->fd, entry->data, 0, RC_JOURNAL_HEADER_SIZE) &&
		(!sync || pg_fdatasync(slot->fd) == 0);
}

bool
htable_journal_slot_update(const HtableJournalSlot *slot, const rc_journal_entry *entry, bool sync)
{
	Assert(slot->fd >= 0);
	rc_journal_seal_trailer(entry);
	return write_range_at_same_offset(slot->fd, entry->data, rc_journal_trailer(entry) - entry->data,
									  rc_journal_trailer_size(entry)) &&
		(!sync || pg_fdatasync(slot->fd) == 0);
}

void
htable_journal_raise_file_error(void)
{
	ereport(ERROR, (errcode_for_file_access(),
					errmsg("could not access the commit journal in directory \"%s\": %m", JOURNAL_DIR)));
}

static void
log_journal_file_error(void)
{
	htable_report_in_cleanup(LOG_SERVER_ONLY, errcode_for_file_access(),
							 errmsg("could not access the commit journal in directory \"%s\": %m", JOURNAL_DIR));
}

void
htable_journal_slot_clear(HtableJournalSlot *slot)
{
	off_t		size = lseek(slot->fd, 0, SEEK_END);
	bool		has_failed = false;

	if (size > 0 && !write_range_at_same_offset(slot->fd, free_header, 0, sizeof(free_header)))
		has_failed = ftruncate(slot->fd, 0) != 0;
	else if (size > FREE_SLOT_FILE_MAX_BYTES)
		has_failed = ftruncate(slot->fd, FREE_SLOT_FILE_MAX_BYTES) != 0;
	if (has_failed)
		log_journal_file_error();
	close_preserving_errno(slot->fd);
	slot->fd = -1;
}

/* ---- keeping an entry, which happens in an abort ---- */

static void
append_quoted_bytes(char *line, const char *before, rc_bytes bytes, size_t max_bytes)
{
	strlcat(line, before, HTABLE_LOG_LINE);
	strlcat(line, "\"", HTABLE_LOG_LINE);
	for (size_t i = 0, at = strlen(line); i < Min(bytes.len, max_bytes) && at < HTABLE_LOG_LINE; i++)
	{
		if (bytes.data[i] >= ' ' && bytes.data[i] <= '~')
			at += snprintf(line + at, HTABLE_LOG_LINE - at, "%c", bytes.data[i]);
		else
			at += snprintf(line + at, HTABLE_LOG_LINE - at, "\\x%02x", bytes.data[i]);
	}
	strlcat(line, bytes.len > max_bytes ? "...\"" : "\"", HTABLE_LOG_LINE);
}

static void
log_incomplete_commit(int64 id, const rc_journal_entry *entry)
{
	char		line[HTABLE_LOG_LINE] = "";
	rc_bytes	body = rc_journal_body(entry);
	rc_bytes	table = {0};
	rc_journal_item item;

	for (int keys = 0; rc_journal_next_item(&body, &item); keys++)
	{
		if (!rc_bytes_equal(item.table, table))
		{
			append_quoted_bytes(line, table.len > 0 ? "; HBase table " : "HBase table ", item.table, item.table.len);
			table = item.table;
			keys = 0;
		}
		if (keys < MAX_LOGGED_KEYS_PER_TABLE)
			append_quoted_bytes(line, keys > 0 ? ", " : ", keys ", item.key, MAX_LOGGED_KEY_BYTES);
		if (keys < MAX_LOGGED_KEYS_PER_TABLE && htable_journal_item_is_key_range(&item))
			append_quoted_bytes(line, " to ", item.last_key, MAX_LOGGED_KEY_BYTES);
		if (keys == MAX_LOGGED_KEYS_PER_TABLE)
			strlcat(line, " and more", sizeof(line));
	}
	if (entry->nitems == 0)
		strlcpy(line, "Its entry in the commit journal cannot be read", sizeof(line));
	htable_report_in_cleanup(LOG_SERVER_ONLY, errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN), errhidestmt(true),
							 errmsg("commit %lld in database %u is incomplete", (long long) id, entry->database),
							 errdetail_internal("%s.%s", line,
												entry->rolled_back ? " Its local changes were rolled back." : ""),
							 errhint("See the view htable_incomplete_commits."));
}

static bool
is_entry_of_run(FilePath path)
{
	uint8		header[RC_JOURNAL_HEADER_SIZE];
	int			fd = open_journal_file(path, O_RDONLY);
	bool		is_of_run = fd >= 0 && read(fd, header, sizeof(header)) == sizeof(header) &&
		rc_journal_header_has_run(header);

	close_preserving_errno(fd);
	return is_of_run;
}

/*
 * Removes kept entries beyond the limits of number, size and age; finished entries go first.  Allocates with
 * malloc, so that it raises no error.
 */
static void
enforce_retention_limits(void)
{
	struct dirent **names = NULL;
	int			entries = 0;
	int64		bytes = 0;

	for (int n = scandir(JOURNAL_DIR, &names, NULL, versionsort); n-- > 0; free(names[n]))
	{
		int64		id = number_in_file_name(INCOMPLETE_FILE_PREFIX, names[n]->d_name);
		FilePath	path;
		struct stat file;

		if (id >= 0)
			path = journal_file_path(INCOMPLETE_FILE_PREFIX, id);
		else
			path = journal_file_path(FINISHED_FILE_PREFIX, number_in_file_name(FINISHED_FILE_PREFIX, names[n]->d_name));
		if (stat(path.text, &file) != 0)
			continue;
		bytes += file.st_size;
		if (++entries <= MAX_INCOMPLETE_COMMITS && bytes <= MAX_INCOMPLETE_TOTAL_BYTES &&
			(id >= 0 || time(NULL) - file.st_mtime < FINISHED_ENTRY_RETENTION_SECS))
			continue;
		if (id >= 0 && is_entry_of_run(path))
			continue;
		if (unlink(path.text) == 0 && id >= 0)
			htable_report_in_cleanup(LOG_SERVER_ONLY, errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
									 errhidestmt(true),
									 errmsg("incomplete commit %lld was dropped, because the commit journal is full",
											(long long) id));
	}
	free(names);
}

/*
 * Renames a journal file to keep its entry as an incomplete commit.  Logs first, so that a crash in between reports
 * the entry twice rather than never.
 */
void
htable_journal_keep_as_incomplete(HtableJournalSlot *slot, rc_journal_entry *entry, bool writer_is_gone)
{
	int64		id = (entry->time > 0 ? entry->time : htable_instant_now()) * MAX_JOURNAL_SLOT_FILES + slot->number;

	entry->ended_at = htable_instant_now();
	entry->lookup = writer_is_gone ? RC_JOURNAL_LOOKUP_DUE : RC_JOURNAL_LOOKUP_NONE;
	if (entry->nitems > 0 && (slot->fd < 0 || !htable_journal_slot_update(slot, entry, true)))
		log_journal_file_error();
	while (access(journal_file_path(INCOMPLETE_FILE_PREFIX, id).text, F_OK) == 0)
		id += MAX_JOURNAL_SLOT_FILES;
	log_incomplete_commit(id, entry);
	if (slot->fd >= 0 && (rename(journal_file_path(SLOT_FILE_PREFIX, slot->number).text,
								 journal_file_path(INCOMPLETE_FILE_PREFIX, id).text) != 0 ||
						  !sync_directory(JOURNAL_DIR)))
		log_journal_file_error();
	close_preserving_errno(slot->fd);
	slot->fd = -1;
	enforce_retention_limits();
}

/* ---- after a crash ---- */

bool
htable_journal_all_have_progress(const rc_journal_entry *entry, rc_journal_progress progress)
{
	for (uint32 i = 0; i < entry->nitems; i++)
	{
		if (rc_journal_trailer(entry)[i] != progress && rc_journal_trailer(entry)[i] != RC_JOURNAL_LOCKED)
			return false;
	}
	return true;
}

/*
 * Did the COMMIT write nothing, or reach its end?  Otherwise sets rolled_back, unless the transaction is too old
 * for PostgreSQL to know.  A transaction ID that was not durable may be that of a later transaction by now.
 */
static bool
commit_ended_or_wrote_nothing(rc_journal_entry *entry)
{
	LOCAL_FCINFO(call, 1);
	bool		all_written = htable_journal_all_have_progress(entry, RC_JOURNAL_WRITTEN);
	Datum		status;

	if (htable_journal_all_have_progress(entry, RC_JOURNAL_NOT_WRITTEN))
		return true;
	if (entry->xid == 0)
		return all_written;
	if (entry->xid >= U64FromFullTransactionId(ReadNextFullTransactionId()) || !(entry->xid_is_durable || all_written))
		entry->rolled_back = true;
	if (entry->rolled_back)
		return false;
	InitFunctionCallInfoData(*call, NULL, 1, InvalidOid, NULL, NULL);
	call->args[0] = (NullableDatum) {FullTransactionIdGetDatum(FullTransactionIdFromU64(entry->xid)), false};
	status = pg_xact_status(call);
	entry->rolled_back = !call->isnull && strcmp(TextDatumGetCString(status), "committed") != 0;
	return !call->isnull && !entry->rolled_back;
}

/*
 * Locks a slot that a crash has left, and returns whether it did.  Rechecks afterwards, since the slot's COMMIT may
 * end, or rename the file, before the lock is granted.
 */
static bool
lock_slot_if_left_by_crash(const HtableJournalSlot *slot)
{
	struct stat opened;
	struct stat named;

	if (slot_file_is_free(slot->fd) || flock(slot->fd, LOCK_EX | LOCK_NB) != 0)
		return false;
	return !slot_file_is_free(slot->fd) && fstat(slot->fd, &opened) == 0 &&
		stat(journal_file_path(SLOT_FILE_PREFIX, slot->number).text, &named) == 0 && opened.st_ino == named.st_ino;
}

/* Frees or keeps the entry of a slot if a crash has left it.  Returns false, with errno set, on a file error. */
static bool
free_or_keep_crashed_slot(HtableJournalSlot *slot)
{
	HtableIncompleteCommit left;

	Assert(holds_journal_lock(SLOT_RECOVERY_LOCK_KEY));
	if (slot->fd < 0)
		return errno == ENOENT;
	errno = 0;
	if (!lock_slot_if_left_by_crash(slot))
		return errno != ENOLCK && errno != EIO;
	if (!read_journal_entry(slot->fd, &left))
		return false;
	if (left.status == RC_JOURNAL_OK && commit_ended_or_wrote_nothing(&left.entry))
		htable_journal_slot_clear(slot);
	else
		htable_journal_keep_as_incomplete(slot, &left.entry, true);
	pfree(left.entry.data);
	return true;
}

static int
list_file_numbers_with_prefix(const char *prefix, int elevel, int64 **numbers)
{
	StringInfo	found = makeStringInfo();
	DIR		   *directory = AllocateDir(JOURNAL_DIR);
	const struct dirent *file;

	while ((directory != NULL || errno != ENOENT) && (file = ReadDirExtended(directory, JOURNAL_DIR, elevel)) != NULL)
	{
		int64		number = number_in_file_name(prefix, file->d_name);

		if (number >= 0)
			appendBinaryStringInfo(found, (const char *) &number, sizeof(number));
	}
	FreeDir(directory);
	*numbers = (int64 *) found->data;
	qsort(*numbers, found->len / sizeof(int64), sizeof(int64), htable_int64_order);
	return found->len / (int) sizeof(int64);
}

static void
recover_slot_file_if_crashed(int number, int elevel)
{
	HtableJournalSlot *slot = palloc(sizeof(HtableJournalSlot));

	*slot = (HtableJournalSlot) {open_journal_file(journal_file_path(SLOT_FILE_PREFIX, number), O_RDWR), number};
	PG_TRY();
	{
		if (!free_or_keep_crashed_slot(slot))
		{
			if (elevel == ERROR)
				htable_journal_raise_file_error();
			log_journal_file_error();
		}
	}
	PG_FINALLY();
	{
		close_preserving_errno(slot->fd);
	}
	PG_END_TRY();
}

/*
 * Collects all abandoned slots.  Only one process does so at a time, since a second would mistake the first one's
 * lock on a slot for that of a running COMMIT.
 */
static void
recover_crashed_slot_files(int elevel, bool waits)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_JOURNAL, InvalidOid, SLOT_RECOVERY_LOCK_KEY);
	int64	   *numbers;
	int			n = list_file_numbers_with_prefix(SLOT_FILE_PREFIX, elevel, &numbers);

	if (n == 0 || LockAcquire(&tag, ExclusiveLock, false, !waits) == LOCKACQUIRE_NOT_AVAIL)
		return;
	for (int i = 0; i < n; i++)
		recover_slot_file_if_crashed((int) numbers[i], elevel);
	LockRelease(&tag, ExclusiveLock, false);
}

void
htable_journal_recover_crashed_slots(void)
{
	recover_crashed_slot_files(LOG_SERVER_ONLY, false);
}

/* ---- kept entries ---- */

static FilePath
incomplete_commit_path(const HtableIncompleteCommit *kept)
{
	return journal_file_path(kept->is_finished ? FINISHED_FILE_PREFIX : INCOMPLETE_FILE_PREFIX, kept->id);
}

int
htable_journal_list_incomplete(int elevel, int64 **ids)
{
	if (elevel == ERROR)
		enforce_retention_limits();
	recover_crashed_slot_files(elevel, true);
	return list_file_numbers_with_prefix(INCOMPLETE_FILE_PREFIX, elevel, ids);
}

HtableIncompleteCommit *
htable_journal_read_entry(int64 id, bool for_update)
{
	HtableIncompleteCommit *kept = palloc0(sizeof(HtableIncompleteCommit));
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_JOURNAL, InvalidOid, id);
	bool		is_read;
	int			fd;

	if (for_update)
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
	kept->id = id;
	fd = open_journal_file(incomplete_commit_path(kept), O_RDONLY);
	kept->is_finished = fd < 0 && errno == ENOENT;
	if (kept->is_finished)
		fd = open_journal_file(incomplete_commit_path(kept), O_RDONLY);
	is_read = fd >= 0 && read_journal_entry(fd, kept);
	close_preserving_errno(fd);
	if (!is_read && errno != ENOENT)
		htable_journal_raise_file_error();
	return is_read ? kept : NULL;
}

void
htable_journal_update_entry_file(const HtableIncompleteCommit *kept)
{
	HtableJournalSlot file = {open_journal_file(incomplete_commit_path(kept), O_RDWR)};
	bool		updated = file.fd >= 0 && htable_journal_slot_update(&file, &kept->entry, true);

	Assert(holds_journal_lock(kept->id));
	close_preserving_errno(file.fd);
	if (!updated)
		htable_journal_raise_file_error();
}

void
htable_journal_update_or_finish(HtableIncompleteCommit *kept)
{
	FilePath	path = incomplete_commit_path(kept);

	htable_journal_update_entry_file(kept);
	kept->is_finished = htable_journal_all_have_progress(&kept->entry, RC_JOURNAL_WRITTEN);
	if (kept->is_finished &&
		(rename(path.text, incomplete_commit_path(kept).text) != 0 || !sync_directory(JOURNAL_DIR)))
		htable_journal_raise_file_error();
}

void
htable_journal_remove(const HtableIncompleteCommit *kept)
{
	Assert(holds_journal_lock(kept->id));
	if (unlink(incomplete_commit_path(kept).text) != 0 || !sync_directory(JOURNAL_DIR))
		htable_journal_raise_file_error();
}
