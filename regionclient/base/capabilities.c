/*
 * capabilities.c
 *		The first Apache HBase release with each capability, and the error reported when a server lacks it.
 */
#include "capabilities.h"

#include <stdio.h>
#include <stdlib.h>

static const struct
{
	const char *release;
	bool		by_version;		/* derived from the master's version, because no probe can detect it */
	const char *operation;		/* operation that needs the capability, for the error message */
}			table[] = {
	[RC_CAN_HBASE_2] = {"2.0", true, NULL},
	[RC_CAN_FILTER_CONDITIONS] = {"2.3", false, "a write that tests several cells"},
	[RC_CAN_BATCH_CONDITIONS] = {"2.4", false, "an Increment with a condition or other mutations"},
	[RC_CAN_ATOMIC_NONCES] = {"2.4.4", false, "sending a conditional Increment again"},
	[RC_CAN_ENDPOINT_CONDITIONS] = {"2.4.5", false, "writing several rows atomically"},
	[RC_CAN_PEER_PROCEDURES] = {"2.1", true, "waiting for the change of a replication peer"},
	[RC_CAN_STOP_STARTING_PEERS] = {"2.4.13", true, "changing a replication peer twice without a pause"},
	[RC_CAN_TELL_PERMISSIONS] = {"2.2", false, "asking the master for permissions"},
	[RC_CAN_SNAPSHOT_TTL] = {"2.3", true, "a snapshot with a ttl"},
	[RC_CAN_REGISTRY_CLASS] = {"2.3", true, "a replication peer that names its connection registry"},
	[RC_CAN_SNAPSHOT_NONCES] = {"2.6", true, "requesting a snapshot again"},
	[RC_CAN_CLAIM_IN_PROCEDURE] = {"2.5", true, "telling when the WAL of a dead region server is taken over"},
	[RC_CAN_OMIT_EXPIRED_CELLS] = {"2.0", false, "a raw read without expired cells"},
};

const char *
rc_capability_min_hbase_version(rc_capability capability)
{
	return table[capability].release;
}

rc_status
rc_capability_error(rc_capability capability, const rc_server_name *server, rc_error *err)
{
	if (capability == RC_CAN_HBASE_2)
		rc_error_set(err, RC_TOO_OLD, "HBase 1.x is not supported: HBase 2.0 or later is required");
	else
		rc_error_set(err, RC_TOO_OLD, "%s requires HBase %s or later",
					 table[capability].operation, table[capability].release);
	if (server != NULL)
		snprintf(err->server, sizeof(err->server), "%s:%u", server->host, server->port);
	return RC_TOO_OLD;
}

void
rc_capabilities_set(rc_capabilities *can, rc_capability capability, bool present)
{
	uint32_t	bit = UINT32_C(1) << capability;

	can->known |= bit;
	if (present)
		can->present |= bit;
	else
		can->present &= ~bit;
}

/* Parses the leading "major.minor[.patch]" of a version string. */
static bool
parse_version(const char *text, unsigned long numbers[3])
{
	int			n = 0;

	numbers[0] = numbers[1] = numbers[2] = 0;
	while (n < 3 && *text >= '0' && *text <= '9')
	{
		char	   *end;

		numbers[n++] = strtoul(text, &end, 10);
		if (*end != '.')
			break;
		text = end + 1;
	}
	return n >= 2;
}

static bool
is_version_at_least(const unsigned long has[3], const unsigned long needs[3])
{
	int			i = 0;

	while (i < 2 && has[i] == needs[i])
		i++;
	return has[i] >= needs[i];
}

/* From 2.5.14, 2.6.5 and 3.0.0 on, raw reads return expired cells (ScanQueryMatcher.preCheckRaw). */
static bool
raw_reads_omit_expired_cells(const unsigned long has[3])
{
	return !is_version_at_least(has, (unsigned long[]) {2, 5, 14}) || (has[0] == 2 && has[1] == 6 && has[2] <= 4);
}

void
rc_capabilities_set_version(rc_capabilities *can, const char *version)
{
	unsigned long has[3];
	bool		is_known = parse_version(version, has);

	rc_capabilities_set(can, RC_CAN_OMIT_EXPIRED_CELLS, is_known && raw_reads_omit_expired_cells(has));
	if (!is_known)
		(void) parse_version(table[RC_CAN_HBASE_2].release, has);
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
	{
		unsigned long needs[3];

		if (table[i].by_version && parse_version(table[i].release, needs))
			rc_capabilities_set(can, (rc_capability) i, is_version_at_least(has, needs));
	}
}
