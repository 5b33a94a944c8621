/*
 * trouble.h
 *		Records of servers to which connecting has recently failed.
 */
#ifndef RC_TROUBLE_H
#define RC_TROUBLE_H

#include "regionclient/base/core.h"

struct rc_trouble
{
	rc_trouble *next;
	char		name[280];		/* host:port */
	int64_t		until;			/* no connection attempt is made before this time */
	int			early_ends;		/* consecutive connections closed without any response */
	rc_error	error;			/* error of the last attempt */
};

/* Returns the record of a server, or NULL if it has none. */
extern rc_trouble *rc_trouble_find(rc_client *client, const char *name);

/* Finds or creates the record of a server.  Returns NULL if out of memory; the failure then goes unrecorded. */
extern rc_trouble *rc_trouble_get(rc_client *client, const char *name);

/* Removes the record of a server that has responded. */
extern void rc_trouble_forget(rc_client *client, const char *name);

#endif							/* RC_TROUBLE_H */
