/*
 * s3_keys.c
 *		Reads the keys for S3 from a file in the format of AWS's shared credentials file.
 *
 * Nothing else is ever consulted: neither the environment, nor the metadata of an instance, nor a program that
 * the file names.  Messages quote nothing of the file.
 */
#include "storage_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PROFILE	"default"
#define MOST_FILE_SIZE	((size_t) 1024 * 1024)

static rc_bytes
trim(const uint8_t *from, const uint8_t *to)
{
	while (from < to && *from <= ' ')
		from++;
	while (from < to && to[-1] <= ' ')
		to--;
	return rc_bytes_of(from, (size_t) (to - from));
}

static bool
is_name(rc_bytes text, const char *name)
{
	return text.len == strlen(name) && strncasecmp((const char *) text.data, name, text.len) == 0;
}

/* The keys go into headers, so they must be printable and have no blank.  A comment may follow them. */
static bool
take_setting(rc_s3_keys *keys, rc_bytes line)
{
	const uint8_t *sign = memchr(line.data, '=', line.len);
	rc_bytes	name = trim(line.data, sign != NULL ? sign : line.data);
	rc_buf	   *key = is_name(name, "aws_access_key_id") ? &keys->id : is_name(name, "aws_secret_access_key") ? &keys->secret :
		is_name(name, "aws_session_token") ? &keys->session : NULL;
	rc_bytes	value;
	rc_bytes	rest;
	size_t		len = 0;

	if (key == NULL)
		return true;
	value = trim(sign + 1, line.data + line.len);
	while (len < value.len && value.data[len] > ' ' && value.data[len] < 0x7F)
		len++;
	rest = trim(value.data + len, value.data + value.len);
	key->len = 0;
	rc_text_append_bytes(key, rc_bytes_of(value.data, len));
	return rest.len == 0 || rest.data[0] == '#' || rest.data[0] == ';';
}

bool
rc_s3_keys_parse(rc_s3_keys *keys, rc_bytes text, const char *profile)
{
	const uint8_t *end = text.data + text.len;
	const uint8_t *at = text.len >= 3 && memcmp(text.data, "\xEF\xBB\xBF", 3) == 0 ? text.data + 3 : text.data;
	bool		inside = false;

	rc_s3_keys_free(keys);
	while (at < end)
	{
		const uint8_t *line_end = memchr(at, '\n', (size_t) (end - at));
		rc_bytes	line = trim(at, line_end != NULL ? line_end : end);
		const uint8_t *bracket = line.len > 0 && line.data[0] == '[' ? memchr(line.data, ']', line.len) : NULL;

		if (bracket != NULL)
			inside = rc_bytes_equal(trim(line.data + 1, bracket), rc_bytes_cstr(profile));
		else if (inside && !take_setting(keys, line))
			return false;
		at = line_end != NULL ? line_end + 1 : end;
	}
	return keys->id.len > 0 && keys->secret.len > 0 && !keys->session.failed;
}

static void
erase(rc_buf *secret)
{
	if (secret->data != NULL)
		explicit_bzero(secret->data, secret->cap);
	rc_buf_free(secret);
}

void
rc_s3_keys_free(rc_s3_keys *keys)
{
	erase(&keys->id);
	erase(&keys->secret);
	erase(&keys->session);
	keys->current = false;
}

/* Returns why the file cannot be read, or NULL. */
static const char *
read_text(int fd, rc_buf *text)
{
	struct stat about;
	ssize_t		n = 1;

	if (fd < 0 || fstat(fd, &about) != 0)
		return strerror(errno);
	if (!S_ISREG(about.st_mode) || (size_t) about.st_size > MOST_FILE_SIZE)
		return "it is not a regular file of at most 1 MB";
	if (rc_buf_reserve(text, (size_t) about.st_size + 1) == NULL)
		return "out of memory";
	while (text->len < (size_t) about.st_size && (n = read(fd, text->data + text->len, (size_t) about.st_size - text->len)) > 0)
		text->len += (size_t) n;
	return n < 0 ? strerror(errno) : NULL;
}

rc_status
rc_s3_keys_load(rc_storage *storage, rc_error *err)
{
	const char *path = storage->config.credentials_file;
	const char *profile = storage->config.profile != NULL ? storage->config.profile : DEFAULT_PROFILE;
	rc_buf		text = {.host = &storage->client->host};
	const char *reason;
	int			fd;

	if (storage->keys.current)
		return RC_OK;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	reason = read_text(fd, &text);
	if (fd >= 0)
		close(fd);
	storage->keys.current = reason == NULL && rc_s3_keys_parse(&storage->keys, rc_buf_bytes(&text), profile);
	erase(&text);
	if (reason != NULL)
		return rc_error_set(err, RC_STORAGE_LOGIN, "could not read credentials file \"%s\": %s", path, reason);
	if (!storage->keys.current)
		return rc_error_set(err, RC_STORAGE_LOGIN, "credentials file \"%s\" has no valid aws_access_key_id and aws_secret_access_key in profile \"%s\"",
							path, profile);
	return RC_OK;
}
