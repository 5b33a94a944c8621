/*
 * capabilities.h
 *		What one connection knows of its server's capabilities.
 */
#ifndef RC_CAPABILITIES_H
#define RC_CAPABILITIES_H

#include "bytes.h"

typedef struct rc_capabilities
{
	uint32_t	known;			/* Each rc_capability has one bit here, and in `present`. */
	uint32_t	present;
	bool		probing;		/* A probe is in flight, whose answer will be recorded here. */
} rc_capabilities;

static inline bool
rc_capabilities_know(const rc_capabilities *can, rc_capability capability)
{
	return (can->known >> capability & 1) != 0;
}

/* Returns true only if the server is known to have it. */
static inline bool
rc_capabilities_have(const rc_capabilities *can, rc_capability capability)
{
	return (can->present >> capability & 1) != 0;
}

/* Returns true only if the server is known to lack it. */
static inline bool
rc_capabilities_lack(const rc_capabilities *can, rc_capability capability)
{
	return rc_capabilities_know(can, capability) && !rc_capabilities_have(can, capability);
}

extern void rc_capabilities_set(rc_capabilities *can, rc_capability capability, bool present);

/*
 * Records the capabilities of a master by its version, as "2.4.17.7.1.9.0-387".  A text that is no
 * version counts as 2.0, so that nothing newer is sent.
 */
extern void rc_capabilities_set_version(rc_capabilities *can, const char *version);

#endif							/* RC_CAPABILITIES_H */
