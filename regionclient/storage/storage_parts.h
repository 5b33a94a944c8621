/*
 * storage_parts.h
 *		Internals of regionclient/storage.h, the common interface to local files, HDFS and S3.
 *
 * transfer.c drives the operations: read it first.  local_files.c runs the operations on local files.  For remote
 * files, webhdfs.c or s3.c builds each HTTP request and interprets its response, and exchange.c sends it.  The
 * responses of storage servers are untrusted input, like those of HBase.
 */
#ifndef RC_STORAGE_PARTS_H
#define RC_STORAGE_PARTS_H

#include "http_library.h"
#include "regionclient/base/helper.h"
#include "regionclient/wire/listing.h"

/* ----- storage_url.c ----- */

/* Maximum number of NameNodes in a URL.  HDFS allows five, and a federation may have more routers. */
#define RC_MAX_NAMENODES		8

/* Scheme, host and port of an HTTP server.  An IPv6 address is stored without brackets. */
typedef struct rc_origin
{
	char		host[256];
	uint16_t	port;
	bool		tls;
} rc_origin;

typedef struct rc_storage_url
{
	rc_storage_kind kind;
	rc_origin	origins[RC_MAX_NAMENODES];	/* the NameNodes, for HDFS */
	size_t		norigins;
	rc_bytes	bucket;
	rc_bytes	path;			/* empty, or with a leading slash and no trailing slash */
} rc_storage_url;

/* The URL parsers return NULL, or a sentence that says why the text is malformed.  *rest is the text after the port. */
extern const char *rc_url_parse_storage(const char *text, rc_storage_url *url);
extern const char *rc_url_parse_origin(const char *text, rc_origin *origin, const char **rest);

/* Append text to a buffer, followed by a zero byte that is not counted in out->len. */
extern void rc_text_append(rc_buf *out, const char *format,...) __attribute__((format(printf, 2, 3)));
extern void rc_text_append_bytes(rc_buf *out, rc_bytes bytes);

/* Appends bytes in percent-encoding.  Unreserved characters, and slashes if keep_slashes, stay as they are. */
extern void rc_url_append_encoded(rc_buf *out, rc_bytes bytes, bool keep_slashes);

/* Appends "host:port", or only the host if the port is the scheme's default. */
extern void rc_url_append_authority(rc_buf *out, const rc_origin *origin);

/* ----- the objects ----- */

typedef enum rc_file_operation
{
	RC_FILE_STAT,
	RC_FILE_READ,
	RC_FILE_LIST,
	RC_FILE_WRITE,
	RC_FILE_DELETE,
	RC_FILE_MAKE_DIRECTORY,		/* uses rc_file.mode; S3 has no directories */
	RC_FILE_GET_TOKEN,			/* gets an HDFS delegation token; RC_FILE_CANCEL_TOKEN cancels it */
	RC_FILE_CANCEL_TOKEN
} rc_file_operation;

/* The phases of writing a file. */
typedef enum rc_write_phase
{
	RC_WRITE_BEGINS,
	RC_WRITE_SENDS,
	RC_WRITE_PUBLISHES,
	RC_WRITE_CLEANS_UP
} rc_write_phase;

/* A cached result of host name resolution. */
typedef struct rc_dns_entry
{
	rc_origin	origin;
	int64_t		until;			/* expiry time in ms */
	char		addresses[400];
} rc_dns_entry;

/* Size of a storage's cache of resolved host names. */
#define RC_DNS_CACHE_ENTRIES	16

typedef struct rc_s3_keys
{
	bool		current;		/* the credentials file was read since the last rc_storage_renew */
	rc_buf		id;
	rc_buf		secret;
	rc_buf		session;
	rc_buf		command;		/* credential_process; empty if the file has keys */
	int64_t		renew_at;		/* when to rerun the command, in seconds since 1970 */
} rc_s3_keys;

typedef struct rc_hdfs_state
{
	size_t		namenode;		/* index in url.origins of the presumably active NameNode */
	rc_buf		token;
	uint64_t	token_number;	/* number of delegation tokens obtained so far */
	struct rc_transfer *token_transfer;
	rc_file    *root;			/* root directory, which owns the transfers for tokens */
	bool		lacks_pages;	/* the server has refused LISTSTATUS_BATCH */
} rc_hdfs_state;

typedef struct rc_storage
{
	rc_client  *client;
	rc_storage_config config;
	rc_storage_url url;
	const struct rc_storage_protocol_ops *backend;	/* WebHDFS or S3; NULL for local files */
	struct rc_transfer *running;	/* unfinished remote transfers, oldest first */
	int			requests;		/* number of HTTP requests in flight */
	bool		server_responded;	/* a server has responded at least once */
	int64_t		idle_since;
	rc_http    *http;			/* NULL until the first request */
	rc_dns_entry resolved[RC_DNS_CACHE_ENTRIES];
	rc_hdfs_state hdfs;
	rc_s3_keys	keys;
	rc_helper	program;		/* runs keys.command */
	bool		program_started;	/* the program was started, and its output is not yet read */
	uint64_t	program_answers;
} rc_storage;

struct rc_file
{
	rc_storage *storage;
	rc_traffic *traffic;
	rc_file_status status;
	int			handle;			/* handle of an open local file, or -1 */
	mode_t		mode;			/* If not 0, the mode of a written file, regardless of the umask.  Ignored by S3. */
	const char *path;			/* suffix of `name`: the path in the file system or bucket */
	char		name[];
};

/* One HTTP request and its response. */
typedef struct rc_exchange
{
	/* The request, filled in by the backend */
	const char *method;
	rc_origin	origin;
	rc_buf		target;			/* path and query */
	rc_buf		headers;
	rc_buf		text;			/* request body, unless the transfer's source supplies it */
	bool		has_body;
	uint64_t	body_offset;
	uint64_t	body_size;
	bool		redirected;

	rc_http_call *call;			/* NULL unless the request is in flight */
	uint64_t	sent;
	bool		done;
	rc_status	outcome;
	char		reason[256];

	/* The response */
	int			code;
	bool		body_is_content;	/* the body is file content, and goes to transfer->to */
	size_t		bytes_before;	/* transfer->received at the start of this request */
	rc_buf		body;			/* the response body, if it is not file content */
	rc_buf		location;
	char		etag[128];
	char		modified[48];
	char		bucket_region[48];
	uint64_t	length;			/* Content-Length and Content-Range; each may be RC_SIZE_UNKNOWN */
	uint64_t	range_start;
	uint64_t	range_total;
} rc_exchange;

struct rc_transfer
{
	struct rc_transfer *next;
	rc_file    *file;
	rc_file_operation operation;
	rc_status	status;			/* RC_AGAIN until the transfer has ended */
	rc_error	error;			/* the most recent failure */

	/* State of a read */
	uint64_t	offset;
	size_t		len;
	uint8_t    *to;
	size_t		received;
	bool		may_be_short;

	/* State of a write */
	uint64_t	size;
	uint64_t	written;
	uint64_t	max_sent;		/* bytes of the file that were sent at least once */
	rc_file_source source;
	void	   *source_ctx;
	rc_write_phase phase;
	bool		restarted;		/* the multipart upload has been restarted */
	rc_buf		parts;			/* XML list of the parts that S3 has accepted; else scratch space */

	rc_listing	listing;
	const char *after;			/* path after which a flat listing starts; owned by the caller */
	bool		unpaged;		/* the request was LISTSTATUS, which has no pages */
	size_t		listed;			/* number of entries on earlier pages */
	rc_buf		cursor;			/* token of the next page, upload ID, or path being written */

	/* Retry state of a remote transfer */
	bool		awaited;
	int64_t		progress_at;	/* time of the last progress, or of the start of the wait */
	int64_t		heard_at;		/* time of the last traffic, or of the start of the wait */
	int64_t		retry_at;		/* earliest time of the next attempt */
	int			failures;		/* failed attempts since the last progress */
	int			server_failures;	/* how many of `failures` had the status RC_STORAGE_FAILED */
	int			refused_logins;
	size_t		namenode;
	char		excluded[256];	/* address of a DataNode that the NameNode is asked to avoid */
	unsigned	ticket_run;
	uint64_t	token_number;	/* Value of hdfs.token_number or program_answers when the last request was made. */
	rc_exchange exchange;
};

/*
 * The protocol of a remote storage.  RC_STORAGE_UNREACHABLE and RC_STORAGE_BUSY are retried until a timeout,
 * RC_STORAGE_FAILED only a few times.  Error messages give only the reason, without the file name.
 */
typedef struct rc_storage_protocol_ops
{
	/* Builds the next request.  Returns RC_AGAIN if the request cannot be made yet. */
	rc_status	(*prepare) (rc_transfer *transfer, rc_error *err);

	/* Checks the headers of a successful response, before its body is accepted as file content. */
	rc_status	(*check_headers) (rc_transfer *transfer, rc_error *err);

	/* Interprets a complete response.  Returns RC_AGAIN if another request must follow. */
	rc_status	(*interpret_response) (rc_transfer *transfer, rc_error *err);

	/* Called when an attempt has failed and will be retried.  May be NULL. */
	void		(*failed) (rc_transfer *transfer);
} rc_storage_protocol_ops;

extern const rc_storage_protocol_ops rc_webhdfs, rc_s3;

/* ----- storage_client.c ----- */

extern rc_status rc_storage_create(rc_client *client, const rc_storage_config *config, rc_error *err);

/* Destroying requires that all files are closed.  The four functions do nothing for a client without storage. */
extern void rc_storage_destroy(rc_client *client);
extern int64_t rc_storage_next_tick(const rc_client *client);
extern int64_t rc_storage_idle_since(const rc_client *client);
extern bool rc_storage_close_idle(rc_client *client);

/* Cancels the fetching of a delegation token or of S3 keys, unless a transfer is being awaited. */
extern void rc_storage_cancel_unneeded_login(rc_storage *storage);

/* ----- transfer.c ----- */

extern rc_transfer *rc_transfer_begin(rc_file *file, const rc_transfer *model);

/* Marks a transfer as awaited, which starts its timeouts. */
extern void rc_transfer_mark_awaited(rc_transfer *transfer);

/* Records that the transfer has made progress, which resets its timeouts and failure counts. */
extern void rc_transfer_record_progress(rc_transfer *transfer);

/* Finishes a page of a listing.  The page's parser must have left the token of the next page in exchange.text. */
extern rc_status rc_transfer_finish_list_page(rc_transfer *transfer, bool well_formed, rc_error *err);

/* ----- local_files.c ----- */

/* Runs a transfer of a local file; call again after RC_INTERRUPTED.  Error messages give only the reason. */
extern rc_status rc_local_run_transfer(rc_transfer *transfer, rc_error *err);
extern void rc_local_close(rc_file *file);

/* ----- exchange.c ----- */

/* Empties the exchange for another request. */
extern void rc_exchange_reset(rc_transfer *transfer);
extern void rc_exchange_add_header(rc_exchange *exchange, const char *name, const char *value);
extern rc_status rc_exchange_send(rc_transfer *transfer, rc_error *err);

/* Returns the IPv4 address of the request's server if it is known, else its name.  *len is the length of the text. */
extern const char *rc_exchange_server_address(const rc_transfer *transfer, size_t *len);

/* Ends a request, whether in flight or done.  The response stays available. */
extern void rc_exchange_end(rc_transfer *transfer);
extern void rc_exchange_free(rc_transfer *transfer);

/* Sets an error from the server's message in `words`, with secrets masked, and frees `words`. */
extern rc_status rc_exchange_error(const rc_transfer *transfer, rc_status status, rc_buf *words, rc_error *err);

/* Maps an HTTP status code to an rc_status, for responses whose body gives no better reason. */
extern rc_status rc_status_from_http_code(int code);

/* ----- hdfs_token.c ----- */

/* Returns RC_OK once the storage has a delegation token.  If that fails, transfer->status is set to the failure. */
extern rc_status rc_hdfs_ensure_token(rc_transfer *transfer, rc_error *err);

/* Adds the header that authenticates a request by Kerberos. */
extern rc_status rc_hdfs_add_negotiate_header(rc_transfer *transfer, rc_error *err);

/* Ends the request for a token, if there is one. */
extern void rc_hdfs_stop_token_request(rc_hdfs_state *hdfs);

/* ----- s3_headers.c ----- */

/* Returns whether the text is printable ASCII without blanks, and thus usable as a signed header's value. */
extern bool rc_s3_is_header_safe(rc_bytes text);

/*
 * Adds the configured headers, which rc_storage_check_headers must have accepted.  `creates`: the request creates an
 * object.
 */
extern void rc_s3_add_headers(rc_exchange *exchange, const char *text, bool creates);

/* ----- s3_program.c ----- */

/* Returns RC_OK once the storage has unexpired keys from its command, and RC_AGAIN until then. */
extern rc_status rc_s3_ensure_keys_from_process(rc_transfer *transfer, rc_error *err);
extern void rc_s3_stop_credential_process(rc_storage *storage);

/*
 * Parses the program's output into *keys.  Returns NULL, or a description of the fault.  `now` is in seconds since
 * 1970.
 */
extern const char *rc_s3_parse_credential_process_json(rc_s3_keys *keys, rc_bytes answer, int64_t now);

/* ----- s3_keys.c, s3_signature.c ----- */

/* Parses one profile of a credentials file.  Returns false if it is malformed, or has neither keys nor a command. */
extern bool rc_s3_keys_parse(rc_s3_keys *keys, rc_bytes text, const char *profile);
extern rc_status rc_s3_keys_load(rc_storage *storage, rc_error *err);
extern void rc_s3_keys_free(rc_s3_keys *keys);

/* Adds the headers of AWS Signature Version 4.  The time is in seconds since 1970. */
extern void rc_s3_sign(rc_exchange *exchange, const rc_s3_keys *keys, const char *region, int64_t time);

#endif							/* RC_STORAGE_PARTS_H */
