/*
 * storage.h
 *		Access to local files, HDFS and S3.  Public; see regionclient.h for the general rules.
 *
 * A client with rc_config.storage accesses files instead of HBase servers.  Each operation on a file is a "transfer".
 * Remote transfers start at once and run concurrently whenever the client waits or is polled, but are retried only
 * while they are awaited.  Local transfers run when they are awaited.
 *
 * HTTP is in a separate library, htable_http, which the host loads and passes in rc_storage_config.http.
 */
#ifndef REGIONCLIENT_STORAGE_H
#define REGIONCLIENT_STORAGE_H

#include "host.h"

/* The function table of htable_http, for programs that link it directly. */
extern const struct rc_http_library rc_http_curl;

typedef enum rc_storage_kind
{
	RC_STORAGE_LOCAL,			/* file:///path */
	RC_STORAGE_HDFS,			/* webhdfs://host[:port],.../path, or swebhdfs:// for TLS */
	RC_STORAGE_S3				/* s3://bucket/prefix */
} rc_storage_kind;

/* The settings of a storage.  The strings must outlive the client; unset ones are NULL. */
typedef struct rc_storage_config
{
	const char *url;
	const char *endpoint;		/* S3 server, http[s]://host[:port]; NULL means Amazon's for the region */
	const char *region;			/* AWS region; NULL means us-east-1. */
	bool		bucket_in_host; /* put the bucket's name before the endpoint's host, not in the path */
	const char *headers;		/* additional S3 headers: "name: value, ..." */

	/* File with S3 keys, or with a program to run for them.  If NULL, requests are not signed. */
	const char *credentials_file;
	const char *profile;		/* profile in credentials_file; NULL means "default". */
	const char *proxy;			/* HTTP proxy, in the same form as `endpoint` */
	const char *tls_ca;
	const char *tls_cert;
	const char *tls_key;
	const struct rc_http_library *http; /* not needed for local files */
} rc_storage_config;

/* Validate a setting.  Return NULL, or a sentence that says why it is malformed and never quotes it. */
extern const char *rc_storage_check_url(const char *url, rc_storage_kind *kind, bool *tls);
extern const char *rc_storage_check_endpoint(const char *url, bool *tls);
extern const char *rc_storage_check_headers(const char *text);

/* Makes the client read its credentials again. */
extern void rc_storage_renew(rc_client *client);

/* Advances remote transfers, without waiting. */
extern void rc_storage_poll(rc_client *client);

/*
 * Test for an HDFS delegation token, and cancel it within timeout_ms, ignoring interrupts.  HDFS otherwise keeps a
 * token for a day.  The client remains usable.
 */
extern bool rc_storage_has_token(const rc_client *client);
extern void rc_storage_cancel_token(rc_client *client, int timeout_ms);

/* ----- files ----- */

typedef struct rc_file rc_file;

typedef struct rc_traffic
{
	uint64_t	requests;		/* includes retries; a request and its redirect count as one */
	uint64_t	bytes;			/* bytes received of files and listings */
} rc_traffic;

#define RC_SIZE_UNKNOWN		UINT64_MAX
#define RC_FILE_VERSION_SIZE	192

/* A file's metadata.  Any transfer may fill in some fields; rc_file_stat fills in all. */
typedef struct rc_file_status
{
	uint64_t	size;
	int64_t		modified;		/* ms since 1970, or 0 if the server does not report it */
	char		version[RC_FILE_VERSION_SIZE];	/* changes when the file is replaced or modified */
} rc_file_status;

/*
 * Creates a handle for a file or directory, by its path under the storage's URL, without I/O.  Its transfers are
 * counted in *traffic unless that is NULL.  Returns NULL if out of memory.  Close its transfers before the handle.
 */
extern rc_file *rc_file_open(rc_client *client, const char *path, rc_traffic *traffic);
extern void rc_file_close(rc_file *file);	/* NULL is allowed. */
extern const rc_file_status *rc_file_known_status(const rc_file *file);

/* Returns the file's name for messages: its path if it is local, else its URL. */
extern const char *rc_file_name(const rc_file *file);

/* ----- transfers ----- */

typedef struct rc_transfer rc_transfer;

/*
 * Callback that copies a byte range of the content to write, or returns false.  It may be asked for a range again, and
 * must not raise.
 */
typedef bool (*rc_file_source) (void *ctx, uint64_t offset, uint8_t *to, size_t len);

/* Each rc_file_* function from here on starts a transfer, and returns NULL if out of memory. */
extern rc_transfer *rc_file_stat(rc_file *file);

/* Reads exactly `len` bytes, at least one.  A shorter file gives RC_FILE_DAMAGED. */
extern rc_transfer *rc_file_read(rc_file *file, uint64_t offset, size_t len, uint8_t *to);

/* Reads `len` bytes, or up to the end of the file.  An offset other than 0 must be before the end. */
extern rc_transfer *rc_file_read_at_most(rc_file *file, uint64_t offset, size_t len, uint8_t *to);

/* Lists a directory.  S3 has no directories, so there a missing one is empty. */
extern rc_transfer *rc_file_list(rc_file *directory);

/*
 * Lists one page of all S3 keys under a directory, starting after the path `after` unless that is empty.  The entries
 * are in the server's order, and their names are paths.  rc_transfer_next_page makes the finished transfer replace
 * them with the next page, or returns false after the last page.
 */
extern rc_transfer *rc_file_list_flat(rc_file *directory, const char *after);
extern bool rc_transfer_next_page(rc_transfer *transfer);

/* Creates or replaces a file, with its directories.  In HDFS, a partial file is visible until the transfer succeeds. */
extern rc_transfer *rc_file_write(rc_file *file, uint64_t size, rc_file_source source, void *ctx);

/* Deletes a file or an empty directory.  It is no error if there is none. */
extern rc_transfer *rc_file_delete(rc_file *file);

/* Waits for the end of a transfer.  After RC_INTERRUPTED it may be called again; other failures are final. */
extern rc_status rc_transfer_await(rc_transfer *transfer, rc_error *err);

/*
 * Waits until a read has received `bytes` bytes.  At time `until` it returns RC_OPERATION_TIMEOUT, but the transfer
 * continues.
 */
extern rc_status rc_transfer_await_bytes(rc_transfer *transfer, size_t bytes, int64_t until, rc_error *err);

/* Returns RC_AGAIN unless the transfer has ended. */
extern rc_status rc_transfer_status(const rc_transfer *transfer);
extern size_t rc_transfer_received_bytes(const rc_transfer *transfer);

typedef struct rc_file_entry
{
	const char *name;			/* contains no slash; in S3, "a//b" has a directory with an empty name */
	bool		is_directory;
	uint64_t	size;			/* size and modified are 0 for a directory */
	int64_t		modified;		/* ms since 1970 */
} rc_file_entry;

/* Returns the entries of a finished listing, sorted bytewise by name. */
extern const rc_file_entry *rc_transfer_entries(const rc_transfer *transfer, size_t *n);

/* Turns a failed or unwanted write into the removal of its partial data.  Await the transfer again afterward. */
extern void rc_transfer_abandon(rc_transfer *transfer);

/* Ends a transfer in any state, without waiting.  NULL is allowed. */
extern void rc_transfer_close(rc_transfer *transfer);

#endif							/* REGIONCLIENT_STORAGE_H */
