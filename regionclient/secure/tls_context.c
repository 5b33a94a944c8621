/*
 * tls_context.c
 *		Loads the trusted CAs, the certificate and the private key for TLS connections from files.
 *
 * Replaced files take effect for the next connection; established connections are unaffected.
 * Upstream: org.apache.hadoop.hbase.io.crypto.tls.X509Util.
 */
#include "tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Indexes into rc_tls.paths and rc_tls.stamps. */
enum
{
	FILE_CA,
	FILE_CERT,
	FILE_KEY,
	NUM_TLS_FILES
};

/* The attributes of a file by which a replacement is detected. */
typedef struct file_stamp
{
	ino_t		inode;
	off_t		size;
	struct timespec changed;
} file_stamp;

struct rc_tls
{
	const rc_host *host;
	char	   *paths[NUM_TLS_FILES];	/* NULL if not configured */
	file_stamp	stamps[NUM_TLS_FILES];
	SSL_CTX    *context;
};

const rc_host *
rc_tls_host(const rc_tls *tls)
{
	return tls->host;
}

rc_status
rc_tls_error(rc_error *err, rc_status status, const char *what)
{
	unsigned long code = ERR_get_error();
	const char *reason = code != 0 ? ERR_reason_error_string(code) : NULL;

	if (ERR_GET_LIB(code) == ERR_LIB_SYS)
		reason = strerror(ERR_GET_REASON(code));
	ERR_clear_error();
	return rc_error_set(err, status, "%s: %s", what, reason ? reason : "no reason given");
}

/* Updates the files' stamps, and returns whether any has changed. */
static bool
have_tls_files_changed(rc_tls *tls)
{
	bool		changed = false;

	for (int i = 0; i < NUM_TLS_FILES; i++)
	{
		file_stamp	stamp;
		struct stat st;

		memset(&stamp, 0, sizeof(stamp));
		if (tls->paths[i] != NULL && stat(tls->paths[i], &st) == 0)
		{
			stamp.inode = st.st_ino;
			stamp.size = st.st_size;
			stamp.changed = st.st_mtim;
		}
		if (memcmp(&stamp, &tls->stamps[i], sizeof(stamp)) != 0)
			changed = true;
		tls->stamps[i] = stamp;
	}
	return changed;
}

static rc_status
tls_file_error(rc_error *err, const char *what, const char *path)
{
	char		text[300];

	snprintf(text, sizeof(text), "could not load the %s in \"%.200s\"", what, path);
	return rc_tls_error(err, RC_INVALID, text);
}

static rc_status
configure_ssl_context(rc_tls *tls, SSL_CTX *context, rc_error *err)
{
	const char *ca = tls->paths[FILE_CA];
	const char *cert = tls->paths[FILE_CERT];
	const char *key = tls->paths[FILE_KEY];

	/* Every server since HBase 2.6 supports TLS 1.2. */
	SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	/* The send buffer may have moved when a write is retried. */
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					 SSL_MODE_RELEASE_BUFFERS);
	/* Read several records per system call.  A larger buffer would be mmap'ed anew each time. */
	SSL_CTX_set_read_ahead(context, 1);
	SSL_CTX_set_default_read_buffer_len(context, 64 * 1024);
	if (ca == NULL && SSL_CTX_set_default_verify_paths(context) != 1)
		return tls_file_error(err, "authorities", "the system's directory");
	if (ca != NULL && SSL_CTX_load_verify_locations(context, ca, NULL) != 1)
		return tls_file_error(err, "authorities", ca);
	if (cert != NULL && SSL_CTX_use_certificate_chain_file(context, cert) != 1)
		return tls_file_error(err, "certificate", cert);
	if (key != NULL && SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1)
		return tls_file_error(err, "private key", key);
	if (key != NULL && SSL_CTX_check_private_key(context) != 1)
		return tls_file_error(err, "private key for the certificate", key);
	return RC_OK;
}

/* A key with a passphrase is refused: OpenSSL would ask the terminal for it. */
static int
refuse_passphrase_prompt(char *buf, int size, int rwflag, void *userdata)
{
	(void) buf;
	(void) size;
	(void) rwflag;
	(void) userdata;
	return 0;
}

SSL_CTX *
rc_tls_context(rc_tls *tls, rc_error *err)
{
	SSL_CTX    *context;

	ERR_clear_error();
	if (!have_tls_files_changed(tls) && tls->context != NULL)
		return tls->context;
	context = SSL_CTX_new(TLS_method());
	if (context == NULL)
	{
		rc_tls_error(err, RC_NO_MEMORY, "could not begin with TLS");
		return NULL;
	}
	SSL_CTX_set_default_passwd_cb(context, refuse_passphrase_prompt);
	if (configure_ssl_context(tls, context, err) != RC_OK)
	{
		SSL_CTX_free(context);
		/* Forget the files' inodes, sizes and times, so that the files are read again next time. */
		memset(tls->stamps, 0xFF, sizeof(tls->stamps));
		return NULL;
	}
	SSL_CTX_free(tls->context);
	tls->context = context;
	return context;
}

static bool
copy_tls_file_path(rc_tls *tls, int file, const char *path)
{
	rc_bytes	copy;

	if (path == NULL)
		return true;
	if (!rc_bytes_copy(tls->host, rc_bytes_of(path, strlen(path) + 1), &copy))
		return false;
	tls->paths[file] = (char *) copy.data;
	return true;
}

rc_status
rc_tls_open(const rc_host *host, const rc_security *security, rc_tls **tls, rc_error *err)
{
	rc_tls	   *new = host->alloc(host->ctx, sizeof(rc_tls));

	if (new == NULL)
		return rc_no_memory(err);
	memset(new, 0, sizeof(*new));
	new->host = host;
	if (!copy_tls_file_path(new, FILE_CA, security->tls_ca) ||
		!copy_tls_file_path(new, FILE_CERT, security->tls_cert) ||
		!copy_tls_file_path(new, FILE_KEY, security->tls_key))
	{
		rc_tls_close(new);
		return rc_no_memory(err);
	}
	*tls = new;
	return RC_OK;
}

void
rc_tls_close(rc_tls *tls)
{
	if (tls == NULL)
		return;
	SSL_CTX_free(tls->context);
	for (int i = 0; i < NUM_TLS_FILES; i++)
		tls->host->free(tls->host->ctx, tls->paths[i]);
	tls->host->free(tls->host->ctx, tls);
}
