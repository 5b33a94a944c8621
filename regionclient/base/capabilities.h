/*
 * capabilities.h
 *		Records which capabilities the server of one connection is known to have or lack.
 *
 * They end with the connection, which every upgrade of the server closes, and never expire before.
 */
#ifndef RC_CAPABILITIES_H
#define RC_CAPABILITIES_H

#include "bytes.h"

typedef struct rc_capabilities
{
	uint32_t	known;			/* one bit per rc_capability: set if its presence has been determined */
	uint32_t	present;		/* one bit per rc_capability: set if the server has it */
	bool		probing;		/* a capability probe is in flight on the connection */
} rc_capabilities;

static inline bool
rc_capabilities_know(const rc_capabilities *can, rc_capability capability)
{
	return (can->known >> capability & 1) != 0;
}

/* Returns true only if the server is known to have the capability. */
static inline bool
rc_capabilities_have(const rc_capabilities *can, rc_capability capability)
{
	return (can->present >> capability & 1) != 0;
}

/* Returns true only if the server is known to lack the capability. */
static inline bool
rc_capabilities_lack(const rc_capabilities *can, rc_capability capability)
{
	return rc_capabilities_know(can, capability) && !rc_capabilities_have(can, capability);
}

extern void rc_capabilities_set(rc_capabilities *can, rc_capability capability, bool present);

/*
 * Derives a master's capabilities from its version string, such as "2.4.17.7.1.9.0-387".  An unparsable version is
 * treated as 2.0, so that no newer request is sent.
 */
extern void rc_capabilities_set_version(rc_capabilities *can, const char *version);

#endif							/* RC_CAPABILITIES_H */
