/*
 * local_files.c
 *		Runs the operations on local files.
 *
 * Files are read, never mapped: truncating a mapped file would kill the process.  A file being read stays open through
 * the host's hooks.  All other descriptors are closed before the call returns.
 */
#include "storage_parts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Opening a pipe without O_NONBLOCK would wait for ever. */
#define OPEN_FLAGS_FOR_READING	(O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)

/* Bytes written before control returns to the host. */
#define WRITE_CHUNK_BYTES	((size_t) 1024 * 1024)

/* Upper bound on the granularity of file system timestamps. */
#define FILE_TIMESTAMP_GRANULARITY_MS	20

static rc_status
file_error_from_errno(rc_error *err)
{
	rc_status	status = RC_FILE_UNREADABLE;

	if (errno == ENOENT || errno == ENOTDIR || errno == ESTALE)
		status = RC_FILE_MISSING;
	else if (errno == EACCES)
		status = RC_FILE_FORBIDDEN;
	return rc_error_set(err, status, "%s", strerror(errno));
}

static int64_t
timespec_to_ms(struct timespec time)
{
	return (int64_t) time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* ----- reading ----- */

/*
 * Sets file->status from stat().  A file changed within the last clock tick could change again with the same
 * timestamp, so it gets a random version that matches no other.
 */
static void
set_file_status(rc_file *file, const struct stat *about)
{
	struct timespec now;
	int64_t		age;
	uint32_t	salt = 0;

	clock_gettime(CLOCK_REALTIME, &now);
	age = timespec_to_ms(now) - timespec_to_ms(about->st_ctim);
	file->status.size = (uint64_t) about->st_size;
	file->status.modified = timespec_to_ms(about->st_mtim);
	if (age >= 0 && age < FILE_TIMESTAMP_GRANULARITY_MS)
		salt = rc_client_random(file->storage->client) | 1;
	snprintf(file->status.version, sizeof(file->status.version), "%llu %lld %lld.%ld %u",
			 (unsigned long long) about->st_ino,
			 (long long) about->st_size, (long long) about->st_ctim.tv_sec, about->st_ctim.tv_nsec, salt);
}

void
rc_local_close(rc_file *file)
{
	const rc_host *host = &file->storage->client->host;

	if (file->handle >= 0 && host->file_close != NULL)
		host->file_close(host->ctx, file->handle);
	else if (file->handle >= 0)
		close(file->handle);
	file->handle = -1;
}

static rc_status
open_file(rc_file *file, rc_error *err)
{
	const rc_host *host = &file->storage->client->host;
	struct stat about;
	int			fd;

	rc_local_close(file);
	if (host->file_open != NULL)
		file->handle = host->file_open(host->ctx, file->name, OPEN_FLAGS_FOR_READING, &fd);
	else
		file->handle = fd = open(file->name, OPEN_FLAGS_FOR_READING);
	if (file->handle < 0)
		return file_error_from_errno(err);
	if (fstat(fd, &about) != 0 || !S_ISREG(about.st_mode))
	{
		rc_local_close(file);
		return rc_error_set(err, RC_FILE_DAMAGED, "it is no regular file");
	}
	set_file_status(file, &about);
	return RC_OK;
}

static rc_status
read_file(rc_transfer *transfer, rc_error *err)
{
	rc_file    *file = transfer->file;
	const rc_host *host = &file->storage->client->host;

	if (file->handle < 0 && open_file(file, err) != RC_OK)
		return err->status;
	while (transfer->received < transfer->len)
	{
		uint8_t    *to = transfer->to + transfer->received;
		size_t		len = transfer->len - transfer->received;
		uint64_t	offset = transfer->offset + transfer->received;
		ssize_t		n;

		if (host->file_read != NULL)
			n = host->file_read(host->ctx, file->handle, to, len, offset);
		else
			n = pread(file->handle, to, len, (off_t) offset);
		if (n == 0)
			return transfer->may_be_short ? RC_OK : rc_error_set(err, RC_FILE_DAMAGED, "it is cut short");
		if (n < 0 && errno != EINTR)
			return file_error_from_errno(err);
		if (n > 0)
			transfer->received += (size_t) n;
	}
	return RC_OK;
}

/* ----- listing ----- */

/* Adds a directory entry to the listing, unless it has vanished or is neither a file nor a directory. */
static rc_status
add_entry_to_listing(rc_listing *listing, DIR *directory, const char *name, rc_error *err)
{
	int			fd = dirfd(directory);
	struct stat about;

	RC_ASSERT(fd >= 0);
	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return RC_OK;
	if (fstatat(fd, name, &about, 0) != 0)
	{
		if (errno == ENOENT || errno == ELOOP)
			return RC_OK;
		return file_error_from_errno(err);
	}
	if (S_ISREG(about.st_mode) || S_ISDIR(about.st_mode))
		rc_listing_add(listing, rc_bytes_cstr(name),
					   (rc_file_entry) {NULL, S_ISDIR(about.st_mode), (uint64_t) about.st_size,
										timespec_to_ms(about.st_mtim)});
	return RC_OK;
}

static rc_status
list_directory(rc_transfer *transfer, rc_error *err)
{
	DIR		   *directory = opendir(transfer->file->name);
	const struct dirent *entry;
	rc_status	status = RC_OK;

	if (directory == NULL)
		return file_error_from_errno(err);
	for (errno = 0; status == RC_OK && (entry = readdir(directory)) != NULL; errno = 0)
		status = add_entry_to_listing(&transfer->listing, directory, entry->d_name, err);
	if (status == RC_OK && errno != 0)
		status = file_error_from_errno(err);
	closedir(directory);
	return status;
}

/* ----- writing ----- */

/* Creates the parent directories of a path.  Errors are ignored here, since opening the file reports them. */
static void
make_parent_directories(char *path)
{
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/')
	{
		*slash = '\0';
		mkdir(path, 0777);
	}
}

static rc_status
write_next_chunk(rc_transfer *transfer, int fd, rc_error *err)
{
	rc_buf	   *bytes = &transfer->parts;
	size_t		len = rc_min(transfer->size - transfer->written, WRITE_CHUNK_BYTES);
	ssize_t		n;

	if (rc_buf_reserve(bytes, len + 1) == NULL)
		return rc_no_memory(err);
	if (len > 0 && !transfer->source(transfer->source_ctx, transfer->written, bytes->data, len))
		return rc_error_set(err, RC_FILE_UNREADABLE, "its content could not be read");
	if ((n = pwrite(fd, bytes->data, len, (off_t) transfer->written)) < 0 && errno != EINTR)
		return file_error_from_errno(err);
	transfer->written += n > 0 ? (uint64_t) n : 0;
	if (transfer->written < transfer->size)
		return RC_INTERRUPTED;
	return fsync(fd) == 0 ? RC_OK : file_error_from_errno(err);
}

static rc_status
write_file(rc_transfer *transfer, rc_error *err)
{
	rc_file    *file = transfer->file;
	bool		begins = transfer->cursor.len == 0;
	const char *temporary;
	rc_status	status;
	int			fd;

	if (begins)
		rc_text_append(&transfer->cursor, "%s.%08x._COPYING_", file->name, rc_client_random(file->storage->client));
	if (transfer->cursor.failed)
		return rc_no_memory(err);
	temporary = (const char *) transfer->cursor.data;
	if (transfer->phase == RC_WRITE_CLEANS_UP)
	{
		if (unlink(temporary) == 0 || errno == ENOENT)
			return RC_OK;
		return file_error_from_errno(err);
	}
	if (begins)
		make_parent_directories((char *) transfer->cursor.data);
	if ((fd = open(temporary, O_WRONLY | O_CLOEXEC | (begins ? O_CREAT | O_EXCL : 0), 0666)) < 0)
		return file_error_from_errno(err);
	if (begins && file->mode != 0 && fchmod(fd, file->mode) != 0)
		status = file_error_from_errno(err);
	else
		status = write_next_chunk(transfer, fd, err);
	if (close(fd) != 0 && (status == RC_OK || status == RC_INTERRUPTED))
		return file_error_from_errno(err);
	rc_local_close(file);
	if (status == RC_OK && rename(temporary, file->name) != 0)
		return file_error_from_errno(err);
	return status;
}

rc_status
rc_local_run_transfer(rc_transfer *transfer, rc_error *err)
{
	switch (transfer->operation)
	{
		case RC_FILE_STAT:
			return open_file(transfer->file, err);
		case RC_FILE_READ:
			return read_file(transfer, err);
		case RC_FILE_LIST:
			return list_directory(transfer, err);
		case RC_FILE_WRITE:
			return write_file(transfer, err);
		case RC_FILE_MAKE_DIRECTORY:
			if (mkdir(transfer->file->name, 0700) != 0 || chmod(transfer->file->name, transfer->file->mode) != 0)
				return file_error_from_errno(err);
			return RC_OK;
		default:
			rc_local_close(transfer->file);
			if (remove(transfer->file->name) == 0 || errno == ENOENT)
				return RC_OK;
			return file_error_from_errno(err);
	}
}
