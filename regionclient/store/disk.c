/*
 * disk.c
 *		Where the files of a snapshot lie, and their bytes.
 *
 * They are read, never mapped: a mapped file that is cut short would end the process.
 * Upstream: HFileLink, RegionInfo.createRegionName.
 */
#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <md5.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file moves through the first three at any time, and a restored one may come back. */
static const char *const folders[] = {"data", ".tmp/data", "archive/data", "data", "archive/data"};

rc_status
rc_disk_damaged(rc_error *err, const char *path, const char *reason,...)
{
	char		words[160];
	va_list		args;

	va_start(args, reason);
	vsnprintf(words, sizeof(words), reason, args);
	va_end(args);
	return rc_error_set(err, RC_FILE_DAMAGED, "file \"%s\" is damaged: %s", path, words);
}

/* By errno. */
static rc_status
failure(const char *path, rc_error *err)
{
	rc_status	status = errno == ENOENT || errno == ENOTDIR ? RC_FILE_MISSING : errno == EACCES ? RC_FILE_FORBIDDEN : RC_FILE_UNREADABLE;

	return rc_error_set(err, status, "could not read file \"%s\": %s", path, strerror(errno));
}

/* Opening a pipe would wait for ever. */
static rc_status
open_file(const char *path, int *fd, uint64_t *size, rc_error *err)
{
	struct stat about;

	*fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (*fd < 0)
		return failure(path, err);
	if (fstat(*fd, &about) == 0 && S_ISREG(about.st_mode))
	{
		*size = (uint64_t) about.st_size;
		return RC_OK;
	}
	close(*fd);
	*fd = -1;
	return rc_disk_damaged(err, path, "it is no regular file");
}

/* The hash of "table,start,id". */
static rc_bytes
encode_region(rc_bytes table, const rc_storeregion *region, char *hash)
{
	char		id[24];
	MD5_CTX		md5;

	snprintf(id, sizeof(id), ",%" PRId64, (int64_t) region->id);
	MD5Init(&md5);
	MD5Update(&md5, table.data, table.len);
	MD5Update(&md5, (const uint8_t *) ",", 1);
	MD5Update(&md5, region->range.start.data, region->range.start.len);
	MD5Update(&md5, (const uint8_t *) id, strlen(id));
	return rc_bytes_cstr(MD5End(&md5, hash));
}

rc_status
rc_disk_find(const rc_snapshot *snapshot, const rc_storeregion *region, const rc_storefile *file,
			 char *path, int *fd, uint64_t *size, rc_error *err)
{
	char		hash[MD5_DIGEST_STRING_LENGTH];
	rc_bytes	table = file->table.len > 0 ? file->table : snapshot->info.table;
	const uint8_t *sign = memchr(table.data, file->table.len > 0 ? '=' : ':', table.len);
	rc_bytes	name_space = sign != NULL ? rc_bytes_of(table.data, sign - table.data) : rc_bytes_cstr("default");
	rc_bytes	encoded = file->region.len > 0 ? file->region : encode_region(table, region, hash);
	rc_status	status = RC_FILE_MISSING;

	if (sign != NULL)
		table = rc_bytes_of(sign + 1, table.len - name_space.len - 1);
	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]) && status == RC_FILE_MISSING; i++)
	{
		int			len = snprintf(path, RC_PATH_SIZE, "%s/%s/%.*s/%.*s/%.*s/%.*s/%.*s", snapshot->storage.root, folders[i],
								   RC_TEXT(name_space), RC_TEXT(table), RC_TEXT(encoded), RC_TEXT(file->family->name), RC_TEXT(file->name));

		errno = ENAMETOOLONG;
		status = len < RC_PATH_SIZE ? open_file(path, fd, size, err) : failure(path, err);
	}
	return status;
}

rc_status
rc_disk_read(int fd, const char *path, uint64_t offset, size_t len, rc_buf *out, rc_error *err)
{
	uint8_t    *to = rc_buf_reserve(out, len);

	if (to == NULL)
		return rc_store_no_memory(err);
	for (size_t at = 0; at < len;)
	{
		ssize_t		n = pread(fd, to + at, len - at, (off_t) (offset + at));

		if (n == 0)
			return rc_disk_damaged(err, path, "it is cut short");
		if (n < 0 && errno != EINTR)
			return failure(path, err);
		at += n > 0 ? (size_t) n : 0;
	}
	out->len += len;
	return RC_OK;
}

rc_status
rc_disk_read_all(const char *path, size_t limit, rc_buf *out, rc_error *err)
{
	uint64_t	size = 0;
	int			fd;
	rc_status	status = open_file(path, &fd, &size, err);

	if (status != RC_OK)
		return status;
	status = size <= limit ? rc_disk_read(fd, path, 0, size, out, err) : rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" is too large", path);
	close(fd);
	return status;
}
