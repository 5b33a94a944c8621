/*
 * s3_program.c
 *		Gets the keys for S3 from the program that a profile names in credential_process.
 *
 * The program runs only while a transfer is awaited.  Its keys are kept until shortly before they expire, or until S3
 * refuses them.  Messages quote neither the command nor its output, since both may have secrets.
 * Upstream: "Process credential provider" in the AWS SDKs and Tools Reference Guide.
 */
#include "storage_parts.h"

#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>

#include "regionclient/wire/markup.h"

/* Limit on the program's output.  A session token has only a few kB. */
#define MAX_OUTPUT_BYTES		((size_t) 64 * 1024)

/* Keys are renewed this long before they expire, or after half their lifetime if that is later. */
#define KEY_RENEWAL_MARGIN_SECS	300

/* The wrapper script appends the exit code, and the line "end" that terminates a helper program's output. */
#define SHELL					"/bin/sh"
#define WRAPPER_SCRIPT			SHELL " -c \"$0\"; printf '\\n%03d\\nend\\n' $?"
#define EXIT_STATUS_TRAILER_BYTES	(sizeof("\n000\nend\n") - 1)

static bool
find_json_member(rc_bytes answer, const char *name, rc_bytes *value)
{
	return rc_json_find(answer, name, value) && !rc_bytes_equal(*value, rc_bytes_cstr("null"));
}

/*
 * Copies a string member of the JSON output into *key, which stays empty if it is absent.  Returns false if it is
 * invalid.
 */
static bool
copy_key_from_json(rc_bytes answer, const char *name, rc_buf *key)
{
	rc_bytes	value;

	key->len = 0;
	if (find_json_member(answer, name, &value) && !rc_json_decode_string(value, key))
		return false;
	rc_text_append_bytes(key, rc_bytes_cstr(""));
	return !key->failed && rc_s3_is_header_safe(rc_buf_bytes(key));
}

const char *
rc_s3_parse_credential_process_json(rc_s3_keys *keys, rc_bytes answer, int64_t now)
{
	rc_bytes	value;
	int64_t		expires = INT64_MAX;
	bool		are_well_formed;

	if (!find_json_member(answer, "Version", &value) || !rc_bytes_equal(value, rc_bytes_cstr("1")))
		return "no JSON object with \"Version\": 1";
	are_well_formed = copy_key_from_json(answer, "AccessKeyId", &keys->id) &&
		copy_key_from_json(answer, "SecretAccessKey", &keys->secret) &&
		copy_key_from_json(answer, "SessionToken", &keys->session);
	if (!are_well_formed || keys->id.len == 0 || keys->secret.len == 0)
		return "no valid AccessKeyId, SecretAccessKey or SessionToken";
	if (find_json_member(answer, "Expiration", &value) &&
		(value.len < 2 || !rc_listing_parse_iso_time(rc_bytes_of(value.data + 1, value.len - 2), &expires)))
		return "an Expiration that is not a time of RFC 3339";
	expires /= 1000;
	if (expires <= now)
		return "keys that have expired";
	keys->renew_at = expires - (int64_t) rc_min(KEY_RENEWAL_MARGIN_SECS, (uint64_t) (expires - now) / 2);
	return NULL;
}

static rc_status
start_credential_process(rc_storage *storage, rc_error *err)
{
	const rc_config *config = &storage->client->config;
	char	   *argv[] = {"sh", "-c", WRAPPER_SCRIPT, (char *) storage->keys.command.data, NULL};
	rc_helper_run run = {
		.program = SHELL,.argv = argv,.timeout = (int64_t) rc_min(config->rpc_timeout, config->operation_timeout),
		.max_output = MAX_OUTPUT_BYTES
	};

	/*
	 * The program's orphans must not be reparented to process 1.  In a container that is the postmaster, which treats
	 * a killed child as a crash.
	 */
	prctl(PR_SET_CHILD_SUBREAPER, 1L);
	storage->program_started = rc_helper_begin(&storage->program, &run, err) == RC_OK;
	return storage->program_started ? RC_OK : err->status;
}

static rc_status
take_keys_from_program_output(rc_storage *storage, const char *output, rc_error *err)
{
	size_t		len = strlen(output) - rc_min(strlen(output), EXIT_STATUS_TRAILER_BYTES);
	long		code = output[len] == '\n' ? strtol(output + len, NULL, 10) : 0;
	const char *fault;

	if (code != 0)
		return rc_error_set(err, RC_STORAGE_LOGIN, "credential_process ended with exit code %ld", code);
	if ((fault = rc_s3_parse_credential_process_json(&storage->keys, rc_bytes_of(output, len), time(NULL))) != NULL)
		return rc_error_set(err, RC_STORAGE_LOGIN, "credential_process printed %s", fault);
	storage->program_answers++;
	return RC_OK;
}

rc_status
rc_s3_ensure_keys_from_process(rc_transfer *transfer, rc_error *err)
{
	rc_storage *storage = transfer->file->storage;
	char	   *output;
	rc_status	status;

	if (time(NULL) < storage->keys.renew_at)
		return RC_OK;
	if (!transfer->awaited)
		return RC_AGAIN;
	if (!storage->program_started && start_credential_process(storage, err) != RC_OK)
		return err->status;
	rc_helper_tick(&storage->program, rc_client_now(storage->client));
	status = rc_helper_poll(&storage->program, RC_WAIT_STORAGE, &output, err);
	if (status == RC_AGAIN)
		return status;
	if (status == RC_OK)
		status = take_keys_from_program_output(storage, output, err);
	else if (status != RC_NO_MEMORY)
		status = err->status = RC_STORAGE_LOGIN;
	rc_s3_stop_credential_process(storage);
	return status;
}

void
rc_s3_stop_credential_process(rc_storage *storage)
{
	rc_helper_stop(&storage->program);
	rc_helper_wipe_output(&storage->program);
	storage->program_started = false;
}
