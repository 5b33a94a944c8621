/*
 * curl_library.c
 *		The library htable_http: runs requests through libcurl's multi interface, within the client's event loop.
 *
 * libcurl's sockets are in their own epoll set, which is a member of the client's set.  libcurl is given the address
 * of every host, so it starts no resolver thread.  It follows no redirect, and takes no proxy or credentials from the
 * environment.
 */
#include "regionclient/storage/http_library.h"

#include <curl/curl.h>
#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Maximum number of idle connections kept open. */
#define MAX_IDLE_CONNECTIONS	8

/*
 * Descriptors reserved regardless of requests: one for the epoll set, two for curl_multi_wakeup, and the idle
 * connections.  Each request reserves one more.  Sockets cannot be counted individually, because libcurl does not
 * report closing a socket that never connected.
 */
#define RESERVED_DESCRIPTORS		(3 + MAX_IDLE_CONNECTIONS)

/* Port of a proxy whose URL has none: HTTP's, instead of libcurl's default. */
#define DEFAULT_PROXY_PORT	80

/* Maximum bytes read from a socket at a time. */
#define RECEIVE_BUFFER_BYTES	(256 * 1024)

/* Maximum polls of the sockets in one call of run_curl_transfers, so that a fast server cannot keep it running. */
#define MAX_SOCKET_POLLS_PER_RUN	8
#define MAX_EVENTS_PER_POLL	32

struct rc_http
{
	rc_source	source;
	rc_client  *client;
	const rc_storage_config *config;
	CURLM	   *multi;
	int			descriptors;	/* how many of RESERVED_DESCRIPTORS are acquired */
	int64_t		timer;			/* time at which libcurl must be called, or INT64_MAX */
};

struct rc_http_call
{
	rc_http    *http;
	CURL	   *easy;
	struct curl_slist *headers;
	struct curl_slist *addresses;
	const rc_http_callbacks *callbacks;
	void	   *ctx;
	char		reason[CURL_ERROR_SIZE];
};

/* ----- libcurl's callbacks ----- */

static curl_socket_t
open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
	(void) arg;
	(void) purpose;
	return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

static int
watch_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *of_socket)
{
	const rc_http *http = arg;
	struct epoll_event event = {.events = 0,.data.fd = fd};

	(void) easy;
	(void) of_socket;
	if (what & CURL_POLL_IN)
		event.events |= EPOLLIN;
	if (what & CURL_POLL_OUT)
		event.events |= EPOLLOUT;
	/* If a socket cannot be watched, its request times out. */
	if (what == CURL_POLL_REMOVE)
		epoll_ctl(http->source.fd, EPOLL_CTL_DEL, fd, NULL);
	else if (epoll_ctl(http->source.fd, EPOLL_CTL_MOD, fd, &event) != 0 && errno == ENOENT)
		epoll_ctl(http->source.fd, EPOLL_CTL_ADD, fd, &event);
	return 0;
}

static int
on_curl_timer_change(CURLM *multi, long ms, void *arg)
{
	rc_http    *http = arg;

	(void) multi;

	/*
	 * The client's clock drops the fraction of a millisecond, and libcurl does not ask again if it is called too early.
	 */
	if (ms < 0)
		http->timer = INT64_MAX;
	else
		http->timer = rc_client_now(http->client) + ms + (ms > 0);
	return 0;
}

static size_t
on_header(char *data, size_t size, size_t n, void *arg)
{
	const rc_http_call *call = arg;

	if (!call->callbacks->header(call->ctx, rc_bytes_of(data, size * n)))
		return 0;
	return size * n;
}

static size_t
on_body(char *data, size_t size, size_t n, void *arg)
{
	const rc_http_call *call = arg;

	if (!call->callbacks->body(call->ctx, rc_bytes_of(data, size * n)))
		return 0;
	return size * n;
}

static size_t
supply_upload_bytes(char *to, size_t size, size_t n, void *arg)
{
	const rc_http_call *call = arg;
	size_t		len = size * n;

	if (!call->callbacks->upload(call->ctx, (uint8_t *) to, &len))
		return CURL_READFUNC_ABORT;
	return len;
}

/* ----- calls ----- */

static bool
append_to_curl_list(struct curl_slist **list, const char *line)
{
	struct curl_slist *longer = curl_slist_append(*list, line);

	if (longer != NULL)
		*list = longer;
	return longer != NULL;
}

static bool
build_header_and_address_lists(rc_http_call *call, const rc_http_request *request)
{
	/* An empty "Expect:" removes the header that makes an upload wait for "100 Continue". */
	bool		good = append_to_curl_list(&call->headers, "Expect:") &&
		(request->addresses == NULL || append_to_curl_list(&call->addresses, request->addresses));

	for (size_t at = 0; at < request->headers.len && good; at += strlen((const char *) request->headers.data + at) + 1)
		good = append_to_curl_list(&call->headers, (const char *) request->headers.data + at);
	return good;
}

/* Sets the string options.  libcurl copies them, which can fail, and the request must not run without them. */
static bool
set_string_options(rc_http_call *call, const rc_http_request *request)
{
	const rc_storage_config *config = call->http->config;
	const struct
	{
		CURLoption	option;
		const char *value;
	}			strings[] = {
		{CURLOPT_URL, request->url}, {CURLOPT_CUSTOMREQUEST, request->method}, {CURLOPT_USERAGENT, "htable_fdw"},
		{CURLOPT_PROXY, config->proxy != NULL ? config->proxy : ""}, {CURLOPT_NOPROXY, ""},
		{CURLOPT_CAINFO, config->tls_ca}, {CURLOPT_SSLCERT, config->tls_cert}, {CURLOPT_SSLKEY, config->tls_key},
		{CURLOPT_KEYPASSWD, ""}
	};

	for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++)
		if (strings[i].value != NULL && curl_easy_setopt(call->easy, strings[i].option, strings[i].value) != CURLE_OK)
			return false;
	/* Trust only the CA file, not the system's CA directory. */
	if (config->tls_ca != NULL)
		curl_easy_setopt(call->easy, CURLOPT_CAPATH, NULL);
	return true;
}

static void
set_non_string_options(rc_http_call *call, const rc_http_request *request)
{
	CURL	   *easy = call->easy;

	curl_easy_setopt(easy, CURLOPT_PRIVATE, call);
	curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call->reason);
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
	curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long) CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long) CURL_SSLVERSION_TLSv1_2);
	curl_easy_setopt(easy, CURLOPT_PROXYPORT, (long) DEFAULT_PROXY_PORT);
	curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
	curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
	curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long) call->http->client->config.connect_timeout);
	curl_easy_setopt(easy, CURLOPT_HTTPHEADER, call->headers);
	curl_easy_setopt(easy, CURLOPT_RESOLVE, call->addresses);
	curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket);
	curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(easy, CURLOPT_HEADERDATA, call);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, call);
	curl_easy_setopt(easy, CURLOPT_READFUNCTION, supply_upload_bytes);
	curl_easy_setopt(easy, CURLOPT_READDATA, call);
	if (request->expected > CURL_MAX_WRITE_SIZE)
		curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, (long) rc_min(request->expected, RECEIVE_BUFFER_BYTES));
	if (request->has_body)
	{
		curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
		curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t) request->body_size);
	}
}

static void
end_http_call(rc_http *http, rc_http_call *call)
{
	if (call->easy != NULL)
	{
		curl_multi_remove_handle(http->multi, call->easy);
		curl_easy_cleanup(call->easy);
	}
	curl_slist_free_all(call->headers);
	curl_slist_free_all(call->addresses);
	rc_client_free(http->client, call);
	http->client->host.fd_release(http->client->host.ctx);
}

static rc_status
begin_http_call(rc_http *http, const rc_http_request *request, rc_http_call **call, rc_error *err)
{
	rc_http_call *new = rc_client_alloc(http->client, sizeof(rc_http_call));

	if (new == NULL)
		return rc_no_memory(err);
	if (!rc_client_fd_acquire(http->client, false))
	{
		rc_client_free(http->client, new);
		return rc_error_set(err, RC_NO_DESCRIPTORS, "too many open files");
	}
	*new = (rc_http_call) {.http = http,.easy = curl_easy_init(),.callbacks = request->callbacks,.ctx = request->ctx};
	if (new->easy != NULL && build_header_and_address_lists(new, request) && set_string_options(new, request))
	{
		set_non_string_options(new, request);
		if (curl_multi_add_handle(http->multi, new->easy) == CURLM_OK)
		{
			*call = new;
			return RC_OK;
		}
	}
	end_http_call(http, new);
	return rc_no_memory(err);
}

static rc_status
status_of_curl_code(CURLcode code)
{
	switch (code)
	{
		case CURLE_OK:
			return RC_OK;
		case CURLE_OUT_OF_MEMORY:
			return RC_NO_MEMORY;
		case CURLE_COULDNT_RESOLVE_PROXY:
		case CURLE_COULDNT_RESOLVE_HOST:
		case CURLE_COULDNT_CONNECT:
		case CURLE_OPERATION_TIMEDOUT:
		case CURLE_SSL_CONNECT_ERROR:
			return RC_CONNECT_FAILED;
		case CURLE_PEER_FAILED_VERIFICATION:
		case CURLE_SSL_CACERT_BADFILE:
		case CURLE_SSL_CERTPROBLEM:
			return RC_BAD_CERTIFICATE;
		case CURLE_UNSUPPORTED_PROTOCOL:
		case CURLE_WEIRD_SERVER_REPLY:
		case CURLE_URL_MALFORMAT:
			return RC_PROTOCOL;
		default:
			return RC_DISCONNECTED;
	}
}

static void
report_finished_requests(rc_http *http)
{
	const CURLMsg *message;
	int			left;

	while ((message = curl_multi_info_read(http->multi, &left)) != NULL)
	{
		CURLcode	code = message->data.result;
		char	   *private;
		rc_http_call *call;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private);
		call = (rc_http_call *) private;
		call->callbacks->done(call->ctx, status_of_curl_code(code),
							  call->reason[0] != '\0' ? call->reason : curl_easy_strerror(code));
	}
}

static void
run_curl_transfers(rc_http *http)
{
	struct epoll_event events[MAX_EVENTS_PER_POLL];
	int			running;
	int			n = 1;

	for (int round = 0; round < MAX_SOCKET_POLLS_PER_RUN && n > 0; round++)
	{
		if (http->timer <= rc_client_now(http->client))
		{
			http->timer = INT64_MAX;
			curl_multi_socket_action(http->multi, CURL_SOCKET_TIMEOUT, 0, &running);
		}
		n = epoll_wait(http->source.fd, events, MAX_EVENTS_PER_POLL, 0);
		for (int i = 0; i < n; i++)
			curl_multi_socket_action(http->multi, events[i].data.fd, 0, &running);
	}
	report_finished_requests(http);
}

static int64_t
next_curl_timer_time(const rc_http *http)
{
	return http->timer;
}

/* ----- the connections ----- */

/* Event callback that does nothing, because the client calls run_curl_transfers after every wait anyway. */
static void
ignore_events(rc_source *source, uint32_t events)
{
	(void) source;
	(void) events;
}

static void
close_http(rc_http *http)
{
	rc_client  *client = http->client;

	if (http->multi != NULL)
		curl_multi_cleanup(http->multi);
	if (http->source.fd >= 0)
		close(http->source.fd);
	while (http->descriptors-- > 0)
		client->host.fd_release(client->host.ctx);
	rc_client_free(client, http);
}

static rc_status
open_http(rc_client *client, const rc_storage_config *config, rc_http **http, rc_error *err)
{
	static bool initialized = false;
	rc_http    *new;

	if (!initialized && curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return rc_error_set(err, RC_NO_MEMORY, "could not initialize libcurl");
	initialized = true;
	if ((new = rc_client_alloc(client, sizeof(rc_http))) == NULL)
		return rc_no_memory(err);
	*new = (rc_http) {.source = {-1, ignore_events},.client = client,.config = config,.timer = INT64_MAX};
	while (new->descriptors < RESERVED_DESCRIPTORS && rc_client_fd_acquire(client, false))
		new->descriptors++;
	if (new->descriptors < RESERVED_DESCRIPTORS || (new->source.fd = epoll_create1(EPOLL_CLOEXEC)) < 0 ||
		!rc_client_watch(client, &new->source, EPOLLIN) || (new->multi = curl_multi_init()) == NULL)
	{
		close_http(new);
		return rc_error_set(err, RC_NO_DESCRIPTORS, "too many open files");
	}
	curl_multi_setopt(new->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
	curl_multi_setopt(new->multi, CURLMOPT_SOCKETDATA, new);
	curl_multi_setopt(new->multi, CURLMOPT_TIMERFUNCTION, on_curl_timer_change);
	curl_multi_setopt(new->multi, CURLMOPT_TIMERDATA, new);
	curl_multi_setopt(new->multi, CURLMOPT_MAXCONNECTS, (long) MAX_IDLE_CONNECTIONS);
	*http = new;
	return RC_OK;
}

const rc_http_library rc_http_curl = {
	open_http, close_http, begin_http_call, end_http_call, run_curl_transfers, next_curl_timer_time
};
