/*
 * mirror_probe.c
 *		Finds out which server's sink listens at the address of a peer.
 *
 * The address alone is not enough: a copy of the server may have the same setting, and our own sink may have
 * several host names.  So a sink sends its identity to a client that shuts down its side without sending a
 * byte: a hash of the peer's id, and a random number of the running server.  Sinks before release 1.4 accept
 * such a connection, and send nothing.
 */
#include "mirror_workers.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/hashfn.h"

/* Timeout for probing one IP address, long enough for one lost SYN. */
#define SINK_PROBE_TIMEOUT_MS	1500

/* Interval at which a non-blocking connect is polled. */
#define CONNECT_POLL_INTERVAL_MS	2

/* A sink's identity is hexadecimal: 8 digits for the hash of the peer's id, then 16 for the server instance. */
#define PEER_HASH_HEX_DIGITS	8
#define SINK_IDENTITY_HEX_DIGITS	(PEER_HASH_HEX_DIGITS + 16)

char *
htable_sink_identity(const char *peer)
{
	return psprintf("%08x%016llx", hash_bytes((const unsigned char *) peer, (int) strlen(peer)),
					(unsigned long long) htable_server_instance_id());
}

static bool
try_connect(int fd, const struct addrinfo *address, TimestampTz deadline)
{
	while (connect(fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EISCONN)
	{
		if ((errno != EINPROGRESS && errno != EALREADY && errno != EINTR) || GetCurrentTimestamp() >= deadline)
			return false;
		htable_worker_wait_latch_or_socket(CONNECT_POLL_INTERVAL_MS, -1);
	}
	return true;
}

static HtableSinkOwner
ask_sink_for_identity(int fd, const struct addrinfo *address, const rc_sink_peer *peer)
{
	const char *ours = htable_sink_identity(peer->id);
	TimestampTz deadline = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), SINK_PROBE_TIMEOUT_MS);
	char		identity[SINK_IDENTITY_HEX_DIGITS];

	if (!try_connect(fd, address, deadline))
		return HTABLE_SINK_NONE;
	shutdown(fd, SHUT_WR);
	/* A proxy closes the connection if its sink is gone, whereas a timeout may mean that a sink is only slow. */
	if (htable_worker_receive(fd, identity, SINK_IDENTITY_HEX_DIGITS, deadline) != SINK_IDENTITY_HEX_DIGITS)
		return peer->tells_identity && GetCurrentTimestamp() < deadline ? HTABLE_SINK_NONE : HTABLE_SINK_UNKNOWN;
	if (memcmp(identity, ours, PEER_HASH_HEX_DIGITS) != 0)
		return HTABLE_SINK_NONE;
	return memcmp(identity, ours, SINK_IDENTITY_HEX_DIGITS) == 0 ? HTABLE_SINK_OURS : HTABLE_SINK_OTHER;
}

static HtableSinkOwner
probe_sink_at_address(const struct addrinfo *address, const rc_sink_peer *peer)
{
	int			fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	volatile HtableSinkOwner owner = HTABLE_SINK_NONE;

	if (fd < 0 && errno == EAFNOSUPPORT)
		return HTABLE_SINK_NONE;
	if (fd < 0)
		ereport(ERROR, (errcode(ERRCODE_SYSTEM_ERROR), errmsg("could not create a socket: %m")));
	PG_TRY();
	{
		owner = ask_sink_for_identity(fd, address, peer);
	}
	PG_FINALLY();
	{
		close(fd);
	}
	PG_END_TRY();
	return owner;
}

static void
free_addresses(void *addresses)
{
	freeaddrinfo(addresses);
}

HtableSinkOwner
htable_sink_probe(const rc_sink_peer *peer)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	HtableSinkOwner owner = HTABLE_SINK_NONE;

	if (getaddrinfo(peer->sink.host, psprintf("%u", peer->sink.port), &hints, &found) != 0)
		return HTABLE_SINK_NONE;
	htable_at_reset(CurrentMemoryContext, free_addresses, found);
	for (const struct addrinfo *address = found; address != NULL && owner == HTABLE_SINK_NONE;
		 address = address->ai_next)
		owner = probe_sink_at_address(address, peer);
	return owner;
}
