/*
 * storage.h
 *		Files on this machine, in HDFS and in S3.  Public; comes with regionclient.h, which says the rules.
 *
 * A client with rc_config.storage has files in place of HBase's servers.  Each operation on a file is a
 * transfer.  Remote ones run side by side from their beginning, as long as the client waits or is polled,
 * and are retried only while they are awaited.  Local ones run when they are awaited.
 *
 * HTTP is in a library of its own, htable_http, which the host loads and hands over.
 */
#ifndef REGIONCLIENT_STORAGE_H
#define REGIONCLIENT_STORAGE_H

#include "host.h"

/* This is the content of htable_http, for programs that link it. */
extern const struct rc_http_library rc_http_curl;

typedef enum rc_storage_kind
{
	RC_STORAGE_LOCAL,			/* The URL is file:///path. */
	RC_STORAGE_HDFS,			/* It is webhdfs://host[:port],.../path, or swebhdfs:// for TLS. */
	RC_STORAGE_S3				/* It is s3://bucket/prefix. */
} rc_storage_kind;

/* The strings must live as long as the client.  Those that are not given are NULL. */
typedef struct rc_storage_config
{
	const char *url;
	const char *endpoint;		/* S3 is at http[s]://host[:port].  NULL means Amazon's server of the region. */
	const char *region;			/* NULL means us-east-1. */
	bool		bucket_in_host; /* The bucket's name goes before the endpoint's host, not into the path. */
	const char *headers;		/* S3 gets these, too: "name: value, ...". */
	const char *credentials_file;	/* Without it, requests to S3 are not signed.  It may name a program, which is run. */
	const char *profile;		/* NULL means "default". */
	const char *proxy;			/* It has the form of an endpoint. */
	const char *tls_ca;
	const char *tls_cert;
	const char *tls_key;
	const struct rc_http_library *http; /* Local files do not need it. */
} rc_storage_config;

/* These return a sentence that says why the URL is malformed, or NULL.  The sentence never quotes the URL. */
extern const char *rc_storage_check_url(const char *url, rc_storage_kind *kind, bool *tls);
extern const char *rc_storage_check_endpoint(const char *url, bool *tls);
extern const char *rc_storage_check_headers(const char *text);

/* Makes the client read its credentials again. */
extern void rc_storage_renew(rc_client *client);

/* Lets remote transfers go on, without waiting. */
extern void rc_storage_poll(rc_client *client);

/*
 * HDFS remembers a delegation token for a day unless it is canceled.  The second function does that
 * within so many ms, whatever interrupts come.  The client remains usable.
 */
extern bool rc_storage_has_token(const rc_client *client);
extern void rc_storage_cancel_token(rc_client *client, int patience);

/* ----- files ----- */

typedef struct rc_file rc_file;

typedef struct rc_traffic
{
	uint64_t	requests;		/* This includes retries.  A request and its redirect count as one. */
	uint64_t	bytes;			/* So many bytes of files and listings were received. */
} rc_traffic;

#define RC_SIZE_UNKNOWN		UINT64_MAX
#define RC_FILE_VERSION_SIZE	192

/* Transfers learn this of a file.  rc_file_stat learns all of it. */
typedef struct rc_file_status
{
	uint64_t	size;
	int64_t		modified;		/* This is in ms since 1970, or 0 if the server does not tell it. */
	char		version[RC_FILE_VERSION_SIZE];	/* This text changes when the file is replaced or changed. */
} rc_file_status;

/*
 * Names a file or directory by its path below the storage's URL, without I/O.  Its transfers are added to
 * *traffic unless that is NULL.  The result is NULL if memory is lacking.  Close its transfers before it.
 */
extern rc_file *rc_file_open(rc_client *client, const char *path, rc_traffic *traffic);
extern void rc_file_close(rc_file *file);	/* NULL is allowed. */
extern const rc_file_status *rc_file_about(const rc_file *file);

/* Returns its name for messages: the path of a local file, and otherwise a URL. */
extern const char *rc_file_name(const rc_file *file);

/* ----- transfers ----- */

typedef struct rc_transfer rc_transfer;

/* Copies bytes of what is to be written, or returns false.  It may be asked for them again, and must not raise. */
typedef bool (*rc_file_source) (void *ctx, uint64_t offset, uint8_t *to, size_t len);

/* These begin a transfer, and return NULL if memory is lacking. */
extern rc_transfer *rc_file_stat(rc_file *file);

/* Reads exactly so many bytes, at least one.  A shorter file is RC_FILE_DAMAGED. */
extern rc_transfer *rc_file_read(rc_file *file, uint64_t offset, size_t len, uint8_t *to);

/* Reads so many bytes, or up to the end of the file.  An offset other than 0 must lie before that. */
extern rc_transfer *rc_file_read_at_most(rc_file *file, uint64_t offset, size_t len, uint8_t *to);

/* Lists a directory.  S3 has no directories, so there a missing one is empty. */
extern rc_transfer *rc_file_list(rc_file *directory);

/*
 * Lists one page of all keys below a directory of S3, behind the path `after` unless that is empty.  The entries are in
 * the server's order, and their names are paths.  The second function makes the finished transfer fetch the next page
 * in their place, or returns false after the last.
 */
extern rc_transfer *rc_file_list_flat(rc_file *directory, const char *after);
extern bool rc_transfer_next_page(rc_transfer *transfer);

/* Creates or replaces a file, with its directories.  In HDFS a part of it is visible until the transfer has succeeded. */
extern rc_transfer *rc_file_write(rc_file *file, uint64_t size, rc_file_source source, void *ctx);

/* Deletes a file or an empty directory.  It is no error if there is none. */
extern rc_transfer *rc_file_delete(rc_file *file);

/* Waits for the end of a transfer.  After RC_INTERRUPTED it may be called again; other failures are final. */
extern rc_status rc_transfer_await(rc_transfer *transfer, rc_error *err);

/*
 * Waits only until a read has received so many bytes.  At the time `until` it gives up with
 * RC_OPERATION_TIMEOUT, and the transfer goes on.
 */
extern rc_status rc_transfer_await_bytes(rc_transfer *transfer, size_t bytes, int64_t until, rc_error *err);

/* Returns RC_AGAIN unless the transfer has ended. */
extern rc_status rc_transfer_status(const rc_transfer *transfer);
extern size_t rc_transfer_received(const rc_transfer *transfer);

typedef struct rc_file_entry
{
	const char *name;			/* It has no slash.  In S3, "a//b" has a directory with an empty name. */
	bool		is_directory;
	uint64_t	size;			/* This and the next are 0 for a directory. */
	int64_t		modified;		/* This is in ms since 1970. */
} rc_file_entry;

/* Returns what a finished listing has found, sorted by the bytes of the names. */
extern const rc_file_entry *rc_transfer_entries(const rc_transfer *transfer, size_t *n);

/* Turns a write that has failed, or is no longer wanted, into the removal of its leftovers.  Await it again. */
extern void rc_transfer_abandon(rc_transfer *transfer);

/* Ends a transfer in any state, without waiting.  NULL is allowed. */
extern void rc_transfer_close(rc_transfer *transfer);

#endif							/* REGIONCLIENT_STORAGE_H */
