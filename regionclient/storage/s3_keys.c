/*
 * s3_keys.c
 *		Reads the keys for S3 from a file in the format of AWS's shared credentials file.
 *
 * Neither the environment nor the metadata of an instance is ever consulted.  A profile without keys may name a
 * program, which s3_program.c runs.  Messages quote nothing of the file.
 */
#include "storage_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PROFILE				"default"
#define MAX_CREDENTIALS_FILE_BYTES	((size_t) 1024 * 1024)

static rc_bytes
trim_blanks(const uint8_t *from, const uint8_t *to)
{
	while (from < to && *from <= ' ')
		from++;
	while (from < to && to[-1] <= ' ')
		to--;
	return rc_bytes_of(from, (size_t) (to - from));
}

/* Returns the key that a setting of the credentials file gives, or NULL. */
static rc_buf *
key_of_setting(rc_s3_keys *keys, rc_bytes name)
{
	if (rc_bytes_is_any_case(name, "aws_access_key_id"))
		return &keys->id;
	if (rc_bytes_is_any_case(name, "aws_secret_access_key"))
		return &keys->secret;
	if (rc_bytes_is_any_case(name, "aws_session_token"))
		return &keys->session;
	return NULL;
}

/*
 * Parses a "name = value" line.  Keys go into headers, so they must be printable and without blanks; a comment may
 * follow.
 */
static bool
parse_credentials_line(rc_s3_keys *keys, rc_bytes line)
{
	const uint8_t *sign = memchr(line.data, '=', line.len);
	rc_bytes	name = trim_blanks(line.data, sign != NULL ? sign : line.data);
	rc_buf	   *key = key_of_setting(keys, name);
	rc_bytes	value;
	rc_bytes	rest;
	size_t		len = 0;

	if (sign == NULL)
		return true;
	if (rc_bytes_is_any_case(name, "credential_process"))
	{
		keys->command.len = 0;
		rc_text_append_bytes(&keys->command, trim_blanks(sign + 1, line.data + line.len));
	}
	if (key == NULL)
		return true;
	value = trim_blanks(sign + 1, line.data + line.len);
	while (len < value.len && value.data[len] > ' ' && value.data[len] < 0x7F)
		len++;
	rest = trim_blanks(value.data + len, value.data + value.len);
	key->len = 0;
	rc_text_append_bytes(key, rc_bytes_of(value.data, len));
	return rest.len == 0 || rest.data[0] == '#' || rest.data[0] == ';';
}

/*
 * Returns whether a section title names the profile.  AWS's config file, the usual home of credential_process, writes
 * "profile NAME".
 */
static bool
is_section_of_profile(rc_bytes title, const char *profile)
{
	rc_reader	r;

	rc_reader_init(&r, title);
	return rc_bytes_equal(title, rc_bytes_cstr(profile)) ||
		(rc_reader_skip_if_next(&r, "profile ") && rc_bytes_equal(trim_blanks(r.at, r.end), rc_bytes_cstr(profile)));
}

bool
rc_s3_keys_parse(rc_s3_keys *keys, rc_bytes text, const char *profile)
{
	const uint8_t *end = text.data + text.len;
	const uint8_t *at = text.data;
	bool		inside = false;

	rc_s3_keys_free(keys);
	/* Skip a byte order mark. */
	if (rc_bytes_start_with(text, rc_bytes_cstr("\xEF\xBB\xBF")))
		at += 3;
	while (at < end)
	{
		const uint8_t *line_end = memchr(at, '\n', (size_t) (end - at));
		rc_bytes	line = trim_blanks(at, line_end != NULL ? line_end : end);
		const uint8_t *bracket = NULL;

		if (line.len > 0 && line.data[0] == '[')
			bracket = memchr(line.data, ']', line.len);
		if (bracket != NULL)
			inside = is_section_of_profile(trim_blanks(line.data + 1, bracket), profile);
		else if (inside && !parse_credentials_line(keys, line))
			return false;
		at = line_end != NULL ? line_end + 1 : end;
	}
	if (keys->id.len == 0)
		return keys->command.len > 0;
	keys->command.len = 0;
	return keys->secret.len > 0 && !keys->session.failed;
}

static void
wipe_and_free(rc_buf *secret)
{
	if (secret->data != NULL)
		explicit_bzero(secret->data, secret->cap);
	rc_buf_free(secret);
}

void
rc_s3_keys_free(rc_s3_keys *keys)
{
	wipe_and_free(&keys->id);
	wipe_and_free(&keys->secret);
	wipe_and_free(&keys->session);
	wipe_and_free(&keys->command);
	keys->renew_at = 0;
	keys->current = false;
}

/* Reads a file.  Returns NULL, or the reason for failure.  *is_protected: only root and this user can change it. */
static const char *
read_credentials_file(int fd, rc_buf *text, bool *is_protected)
{
	struct stat about;
	ssize_t		n = 1;

	if (fd < 0 || fstat(fd, &about) != 0)
		return strerror(errno);
	*is_protected = (about.st_uid == 0 || about.st_uid == geteuid()) && (about.st_mode & (S_IWGRP | S_IWOTH)) == 0;
	if (!S_ISREG(about.st_mode) || (size_t) about.st_size > MAX_CREDENTIALS_FILE_BYTES)
		return "it is not a regular file of at most 1 MB";
	if (rc_buf_reserve(text, (size_t) about.st_size + 1) == NULL)
		return "out of memory";
	while (text->len < (size_t) about.st_size &&
		   (n = read(fd, text->data + text->len, (size_t) about.st_size - text->len)) > 0)
		text->len += (size_t) n;
	return n < 0 ? strerror(errno) : NULL;
}

/* Installs newly read keys, but keeps a program's keys if its command is unchanged.  Leaves the unused set in *read. */
static void
install_newly_read_keys(rc_storage *storage, rc_s3_keys *read)
{
	rc_s3_keys	old = storage->keys;

	if (read->command.len == 0 || !rc_bytes_equal(rc_buf_bytes(&read->command), rc_buf_bytes(&old.command)))
	{
		rc_s3_stop_credential_process(storage);
		storage->keys = *read;
		*read = old;
	}
	storage->keys.current = true;
}

rc_status
rc_s3_keys_load(rc_storage *storage, rc_error *err)
{
	const char *path = storage->config.credentials_file;
	const char *profile = storage->config.profile != NULL ? storage->config.profile : DEFAULT_PROFILE;
	rc_buf		text = {.host = &storage->client->host};
	rc_s3_keys	keys = {.id = text,.secret = text,.session = text,.command = text};
	bool		is_protected = false;
	const char *reason;
	int			fd;

	if (storage->keys.current)
		return RC_OK;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	reason = read_credentials_file(fd, &text, &is_protected);
	if (fd >= 0)
		close(fd);
	if (reason != NULL)
		rc_error_set(err, RC_STORAGE_LOGIN, "could not read credentials file \"%s\": %s", path, reason);
	else if (!rc_s3_keys_parse(&keys, rc_buf_bytes(&text), profile))
		rc_error_set(err, RC_STORAGE_LOGIN,
					 "credentials file \"%s\" has no valid aws_access_key_id and aws_secret_access_key, "
					 "or credential_process, in profile \"%s\"", path, profile);
	else if (keys.command.len > 0 && !is_protected)
		rc_error_set(err, RC_STORAGE_LOGIN, "credentials file \"%s\" has a credential_process, "
					 "so only root or the server's user may own and write it", path);
	else
		install_newly_read_keys(storage, &keys);
	wipe_and_free(&text);
	rc_s3_keys_free(&keys);
	return storage->keys.current ? RC_OK : RC_STORAGE_LOGIN;
}
