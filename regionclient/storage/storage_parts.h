/*
 * storage_parts.h
 *		Files of this machine, of HDFS and of S3 behind one interface, which is regionclient/storage.h.
 *
 * transfer.c drives the operations: read it first.  local_files.c runs those on local files.  For remote
 * ones, webhdfs.c or s3.c says which HTTP request comes next and what its response means, and exchange.c
 * sends it.  Storage servers are trusted no more than HBase's.
 */
#ifndef RC_STORAGE_PARTS_H
#define RC_STORAGE_PARTS_H

#include "http_library.h"
#include "regionclient/base/helper.h"
#include "regionclient/wire/listing.h"

/* ----- storage_url.c ----- */

/* HDFS allows five NameNodes, and a federation may have more routers. */
#define RC_MOST_ORIGINS		8

/* An HTTP server has this scheme, host and port.  An IPv6 address has no brackets. */
typedef struct rc_origin
{
	char		host[256];
	uint16_t	port;
	bool		tls;
} rc_origin;

typedef struct rc_storage_url
{
	rc_storage_kind kind;
	rc_origin	origins[RC_MOST_ORIGINS];	/* These are the NameNodes. */
	size_t		norigins;
	rc_bytes	bucket;
	rc_bytes	path;			/* It is empty, or begins with a slash and ends without one. */
} rc_storage_url;

/* These return a sentence that says why the text is malformed, or NULL.  *rest follows the port. */
extern const char *rc_url_parse_storage(const char *text, rc_storage_url *url);
extern const char *rc_url_parse_origin(const char *text, rc_origin *origin, const char **rest);

/* These append text, and leave a zero byte behind it that the length does not count. */
extern void rc_text_append(rc_buf *out, const char *format,...) __attribute__((format(printf, 2, 3)));
extern void rc_text_append_bytes(rc_buf *out, rc_bytes bytes);

/* Appends bytes in which all but the unreserved characters, and optionally slashes, are percent-encoded. */
extern void rc_url_append_encoded(rc_buf *out, rc_bytes bytes, bool keep_slashes);

/* Appends "host:port", or only the host if the port is the scheme's default. */
extern void rc_url_append_authority(rc_buf *out, const rc_origin *origin);

/* ----- the objects ----- */

typedef enum rc_operation
{
	RC_FILE_STAT,
	RC_FILE_READ,
	RC_FILE_LIST,
	RC_FILE_WRITE,
	RC_FILE_DELETE,
	RC_FILE_MAKE_DIRECTORY,		/* It gets the mode of the rc_file.  S3 has no directories. */
	RC_FILE_GET_TOKEN,			/* This and the next concern a delegation token of HDFS. */
	RC_FILE_CANCEL_TOKEN
} rc_operation;

/* A write goes through these phases. */
typedef enum rc_write_phase
{
	RC_WRITE_BEGINS,
	RC_WRITE_SENDS,
	RC_WRITE_PUBLISHES,
	RC_WRITE_CLEANS_UP
} rc_write_phase;

/* A host name has been resolved to these addresses. */
typedef struct rc_resolved
{
	rc_origin	origin;
	int64_t		until;
	char		addresses[400];
} rc_resolved;

#define RC_RESOLVED_HOSTS	16

typedef struct rc_s3_keys
{
	bool		current;		/* The file has been read since rc_storage_renew. */
	rc_buf		id;
	rc_buf		secret;
	rc_buf		session;
	rc_buf		command;		/* credential_process; empty if the file has keys */
	int64_t		renew_at;		/* The command's keys are used until then, in seconds since 1970. */
} rc_s3_keys;

typedef struct rc_hdfs_state
{
	size_t		namenode;		/* This one of the origins is taken for the active NameNode. */
	rc_buf		token;
	uint64_t	token_number;	/* So many tokens have been issued. */
	struct rc_transfer *token_transfer;
	rc_file    *root;			/* The transfers of tokens belong to this. */
	bool		lacks_pages;	/* The server has refused LISTSTATUS_BATCH. */
} rc_hdfs_state;

typedef struct rc_storage
{
	rc_client  *client;
	rc_storage_config config;
	rc_storage_url url;
	const struct rc_backend *backend;	/* It is NULL for local files. */
	struct rc_transfer *running;	/* These remote transfers have not ended; the oldest is first. */
	int			requests;		/* So many are in flight. */
	bool		seen;			/* A server has answered once. */
	int64_t		idle_since;
	rc_http    *http;			/* It is NULL until a request needs it. */
	rc_resolved resolved[RC_RESOLVED_HOSTS];
	rc_hdfs_state hdfs;
	rc_s3_keys	keys;
	rc_helper	program;		/* runs keys.command */
	bool		program_started;	/* Its answer has not been taken yet. */
	uint64_t	program_answers;
} rc_storage;

struct rc_file
{
	rc_storage *storage;
	rc_traffic *traffic;
	rc_file_status status;
	int			handle;			/* A local file is open if this is not negative. */
	mode_t		mode;			/* Unless it is 0, a write gives the file this mode, whatever the umask is.  S3 has no modes. */
	const char *path;			/* This is the end of the name, from the root of the file system or bucket on. */
	char		name[];
};

/* This is one HTTP request and its response. */
typedef struct rc_exchange
{
	/* The backend fills these in. */
	const char *method;
	rc_origin	origin;
	rc_buf		target;			/* This is the path and the query. */
	rc_buf		headers;
	rc_buf		text;			/* This is the request's body unless it comes from the transfer's source. */
	bool		has_body;
	uint64_t	body_offset;
	uint64_t	body_size;
	bool		redirected;

	rc_http_call *call;			/* It is NULL unless the request is in flight. */
	uint64_t	sent;
	bool		done;
	rc_status	outcome;
	char		reason[256];

	/* The response has these. */
	int			code;
	bool		has_bytes;		/* Its body is a part of the file, and goes to the reader's memory. */
	size_t		bytes_before;	/* The transfer had received so many before this request. */
	rc_buf		body;			/* Otherwise it goes here. */
	rc_buf		location;
	char		etag[128];
	char		modified[48];
	char		bucket_region[48];
	uint64_t	length;			/* This and the next two may be RC_SIZE_UNKNOWN. */
	uint64_t	range_start;
	uint64_t	range_total;
} rc_exchange;

struct rc_transfer
{
	struct rc_transfer *next;
	rc_file    *file;
	rc_operation operation;
	rc_status	status;			/* It is RC_AGAIN until the transfer has ended. */
	rc_error	error;			/* This is the last failure. */

	/* A read has these. */
	uint64_t	offset;
	size_t		len;
	uint8_t    *to;
	size_t		received;
	bool		may_be_short;

	/* A write has these. */
	uint64_t	size;
	uint64_t	written;
	uint64_t	furthest;		/* So many bytes have been sent at least once. */
	rc_file_source source;
	void	   *source_ctx;
	rc_write_phase phase;
	bool		restarted;		/* An upload in parts has been begun again. */
	rc_buf		parts;			/* This is the XML of the parts that S3 has taken, or a buffer. */

	rc_listing	listing;
	const char *after;			/* A flat listing begins behind this path, which the caller owns. */
	bool		unpaged;		/* The request was LISTSTATUS. */
	size_t		listed;			/* The earlier pages had so many entries. */
	rc_buf		cursor;			/* This is the key of the next page, the id of an upload, or the path being written. */

	/* Remote transfers are retried. */
	bool		awaited;
	int64_t		progress_at;	/* Since this time it has been awaited without progress. */
	int64_t		heard_at;		/* Since this time it has been awaited without a byte of the server's. */
	int64_t		wake;			/* There is no new attempt before this time. */
	int			failures;		/* This counts them since the last progress. */
	int			grave_failures;
	int			refused_logins;
	size_t		namenode;
	char		excluded[256];	/* The NameNode is asked not to choose the DataNode at this address. */
	unsigned	ticket_run;
	uint64_t	token_number;	/* The last request had this token, or this answer of the program. */
	rc_exchange exchange;
};

/*
 * Failures with the status RC_STORAGE_UNREACHABLE and RC_STORAGE_BUSY are retried until a timeout, and those with
 * RC_STORAGE_FAILED a few times.  Their messages are only the reason.
 */
typedef struct rc_backend
{
	/* Fills in the next request.  RC_AGAIN means that this must wait. */
	rc_status	(*prepare) (rc_transfer *transfer, rc_error *err);

	/* Checks the headers of a successful response before its bytes are taken for the file's. */
	rc_status	(*admit) (rc_transfer *transfer, rc_error *err);

	/* Interprets a whole response.  RC_AGAIN means that another request follows. */
	rc_status	(*conclude) (rc_transfer *transfer, rc_error *err);

	/* Learns that an attempt has failed and will be retried.  It may be NULL. */
	void		(*failed) (rc_transfer *transfer);
} rc_backend;

extern const rc_backend rc_webhdfs, rc_s3;

/* ----- storage_client.c ----- */

extern rc_status rc_storage_create(rc_client *client, const rc_storage_config *config, rc_error *err);

/* The files must have been closed.  These four do nothing for a client without storage. */
extern void rc_storage_destroy(rc_client *client);
extern int64_t rc_storage_next_tick(const rc_client *client);
extern int64_t rc_storage_idle_since(const rc_client *client);
extern bool rc_storage_close_idle(rc_client *client);

/* Stops asking for a token or for keys if no transfer waits for them. */
extern void rc_storage_relax(rc_storage *storage);

/* ----- transfer.c ----- */

extern rc_transfer *rc_transfer_begin(rc_file *file, const rc_transfer *model);

/* Starts the clocks of a transfer that somebody now waits for. */
extern void rc_transfer_mark_awaited(rc_transfer *transfer);

/* Notes that the transfer has got further, so that its earlier failures no longer count. */
extern void rc_transfer_progress(rc_transfer *transfer);

/* Goes on after a page of a listing, whose parser has left the key of the next page in exchange.text. */
extern rc_status rc_transfer_take_page(rc_transfer *transfer, bool well_formed, rc_error *err);

/* ----- local_files.c ----- */

/* The message of a failure is only the reason.  After RC_INTERRUPTED it may be called again. */
extern rc_status rc_local_run(rc_transfer *transfer, rc_error *err);
extern void rc_local_close(rc_file *file);

/* ----- exchange.c ----- */

/* Empties the exchange for another request. */
extern void rc_exchange_reset(rc_transfer *transfer);
extern void rc_exchange_add_header(rc_exchange *exchange, const char *name, const char *value);
extern rc_status rc_exchange_send(rc_transfer *transfer, rc_error *err);

/* Returns the IPv4 address of the request's server if it is known, and otherwise its name.  The text has *len bytes. */
extern const char *rc_exchange_address(const rc_transfer *transfer, size_t *len);

/* Ends a request that is in flight or done.  The response remains. */
extern void rc_exchange_end(rc_transfer *transfer);
extern void rc_exchange_free(rc_transfer *transfer);

/* Fills in an error with the server's words, from which secrets are removed. */
extern rc_status rc_exchange_error(const rc_transfer *transfer, rc_status status, rc_buf *words, rc_error *err);

/* Returns the status that an HTTP code means where the body says nothing better. */
extern rc_status rc_exchange_status(int code);

/* ----- hdfs_token.c ----- */

/* Returns RC_OK once the storage has a delegation token.  If it gets none, transfer->status is that failure. */
extern rc_status rc_hdfs_token_need(rc_transfer *transfer, rc_error *err);

/* Adds the header that authenticates a request by Kerberos. */
extern rc_status rc_hdfs_token_negotiate(rc_transfer *transfer, rc_error *err);

/* Ends the request for a token, if there is one. */
extern void rc_hdfs_token_stop(rc_storage *storage);

/* ----- s3_headers.c ----- */

/* Returns whether the text can be a signed header's value as it is. */
extern bool rc_s3_is_word(rc_bytes text);

/* The text has passed rc_storage_check_headers. */
extern void rc_s3_add_headers(rc_exchange *exchange, const char *text, bool creates);

/* ----- s3_program.c ----- */

/* Returns RC_OK once the storage has unexpired keys from its command, and RC_AGAIN until then. */
extern rc_status rc_s3_program_need(rc_transfer *transfer, rc_error *err);
extern void rc_s3_program_stop(rc_storage *storage);

/* Returns what is wrong with a program's output, or NULL.  The time is in seconds since 1970. */
extern const char *rc_s3_program_parse(rc_s3_keys *keys, rc_bytes answer, int64_t now);

/* ----- s3_keys.c, s3_signature.c ----- */

/* Reads a profile of a credentials file from its text.  It returns false if that has neither keys nor a command, or is malformed. */
extern bool rc_s3_keys_parse(rc_s3_keys *keys, rc_bytes text, const char *profile);
extern rc_status rc_s3_keys_load(rc_storage *storage, rc_error *err);
extern void rc_s3_keys_free(rc_s3_keys *keys);

/* Adds the headers of AWS Signature Version 4.  The time is in seconds since 1970. */
extern void rc_s3_sign(rc_exchange *exchange, const rc_s3_keys *keys, const char *region, int64_t time);

#endif							/* RC_STORAGE_PARTS_H */
