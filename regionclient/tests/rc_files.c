/*
 * rc_files.c
 *		Runs one operation on a file of a storage, for tests and for trying it by hand.
 *
 *		rc_files URL stat|read|list|write|abandon|delete PATH [--endpoint URL] [--credentials FILE] [--user NAME]
 *				 [--keytab FILE --principal NAME --ticket-program PATH] [--tls-ca FILE]
 *
 * `read` prints the file.  `write` takes it from standard input, which must be a file.  `abandon` begins to write it,
 * fails after three quarters, and removes the leftovers.  The exit code is 0, or 1 with the error on standard error.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "regionclient/base/bytes.h"
#include "rc_tool.h"

static rc_storage_config storage = {.http = &rc_http_curl};
static rc_security security = {.library = &rc_secure,.service_principal = "HTTP/_HOST"};
static rc_config config;
static rc_error err;

static bool
read_range_from_stdin(void *ctx, uint64_t offset, uint8_t *to, size_t len)
{
	return offset + len <= *(uint64_t *) ctx && pread(STDIN_FILENO, to, len, (off_t) offset) == (ssize_t) len;
}

static rc_status
await_despite_interrupts(rc_transfer *transfer)
{
	rc_status	status;

	while ((status = rc_transfer_await(transfer, &err)) == RC_INTERRUPTED)
		;
	return status;
}

static rc_status
await_and_close_transfer(rc_transfer *transfer)
{
	rc_status	status = await_despite_interrupts(transfer);

	rc_transfer_close(transfer);
	return status;
}

static rc_status
print_file(rc_file *file)
{
	size_t		size = rc_file_known_status(file)->size;
	uint8_t    *bytes = malloc(size + 1);
	rc_status	status = size > 0 ? await_and_close_transfer(rc_file_read(file, 0, size, bytes)) : RC_OK;

	if (status == RC_OK)
		fwrite(bytes, 1, size, stdout);
	free(bytes);
	return status;
}

static rc_status
print_listing(rc_file *file)
{
	rc_transfer *transfer = rc_file_list(file);
	rc_status	status = await_despite_interrupts(transfer);
	size_t		n = 0;
	const rc_file_entry *entries = status == RC_OK ? rc_transfer_entries(transfer, &n) : NULL;

	for (size_t i = 0; i < n; i++)
		printf("%s%s\t%llu\t%lld\n", entries[i].name, entries[i].is_directory ? "/" : "",
			   (unsigned long long) entries[i].size, (long long) entries[i].modified);
	rc_transfer_close(transfer);
	return status;
}

static rc_status
write_file(rc_file *file, bool abandons)
{
	uint64_t	size = (uint64_t) lseek(STDIN_FILENO, 0, SEEK_END);
	uint64_t	readable = abandons ? size / 4 * 3 : size;
	rc_transfer *transfer = rc_file_write(file, size, read_range_from_stdin, &readable);

	if (abandons && await_despite_interrupts(transfer) == RC_FILE_UNREADABLE)
		rc_transfer_abandon(transfer);
	return await_and_close_transfer(transfer);
}

static rc_status
run_file_operation(rc_file *file, const char *operation)
{
	if (strcmp(operation, "list") == 0)
		return print_listing(file);
	if (strcmp(operation, "write") == 0 || strcmp(operation, "abandon") == 0)
		return write_file(file, strcmp(operation, "abandon") == 0);
	if (strcmp(operation, "delete") == 0)
		return await_and_close_transfer(rc_file_delete(file));
	if (await_and_close_transfer(rc_file_stat(file)) != RC_OK)
		return err.status;
	if (strcmp(operation, "read") == 0)
		return print_file(file);
	printf("%llu\n", (unsigned long long) rc_file_known_status(file)->size);
	return RC_OK;
}

static bool
apply_command_line_option(const char *name, const char *value)
{
	const struct
	{
		const char *name;
		const char **value;
	}			options[] = {
		{"--headers", &storage.headers},
		{"--endpoint", &storage.endpoint}, {"--credentials", &storage.credentials_file}, {"--tls-ca", &storage.tls_ca},
		{"--user", &config.user}, {"--keytab", &security.keytab}, {"--principal", &security.principal},
		{"--ticket-program", &security.ticket_program}
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
		if (strcmp(options[i].name, name) == 0)
			return (*options[i].value = value) != NULL;
	return false;
}

int
main(int argc, char **argv)
{
	rc_client  *client = NULL;
	rc_file    *file = NULL;
	rc_status	status;
	bool		good = argc >= 4;

	tool_defaults(&config, "rc_files");
	for (int i = 4; i < argc && good; i += 2)
		good = apply_command_line_option(argv[i], argv[i + 1]);
	if (!good)
	{
		fprintf(stderr, "usage: rc_files URL stat|read|list|write|abandon|delete PATH [options]\n");
		return 2;
	}
	storage.url = argv[1];
	security.kerberos = security.keytab != NULL;
	config.storage = &storage;
	config.security = security.kerberos ? &security : NULL;
	status = rc_client_open(&rc_host_standalone, &config, &client, &err);
	if (status == RC_OK)
	{
		status = run_file_operation(file = rc_file_open(client, argv[3], NULL), argv[2]);
		rc_storage_cancel_token(client, config.connect_timeout);
	}
	rc_file_close(file);
	rc_client_close(client);
	return status == RC_OK ? 0 : tool_failed("rc_files", &err);
}
