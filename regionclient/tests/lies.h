/*
 * lies.h
 *		Simulates a misbehaving region server.  A "lie" corrupts a correct response of the fake server.
 */
#ifndef LIES_H
#define LIES_H

#include "fake_server.h"

/* A correct response split into its parts, which a lie modifies. */
typedef struct lie_parts
{
	fake_request *request;
	uint32_t	call_id;
	rc_buf		header;			/* ResponseHeader */
	rc_buf		message;
	rc_buf		cells;
	rc_buf		frame;			/* if not empty, this frame is sent instead of the parts */
} lie_parts;

typedef struct liar liar;

typedef struct lie
{
	const char *name;
	void		(*tell) (liar *l, lie_parts *parts);
} lie;

struct liar
{
	fake_server server;
	const lie  *lie;			/* the corruption to apply; NULL for correct responses */
	unsigned	kinds;			/* kinds of request that get the lie: a mask of LIE_KIND() bits */
	int64_t		number;			/* the lie's argument as a number */
	char		text[256];		/* the lie's argument as text */
	int64_t		left;			/* number of responses still to be corrupted */
	bool		reset;			/* set by a lie: reset the connection after the answer */
	bool		silent;			/* set by a lie: send no response */
	uint64_t	told;
};

#define LIE_KIND(kind)	(1u << (kind))
#define LIE_SCAN		(LIE_KIND(FAKE_OPEN) | LIE_KIND(FAKE_NEXT))
#define LIE_ANY			(LIE_KIND(FAKE_KINDS) - 1)

extern const lie *lie_find(const char *name);

/* The hook of the fake server. */
extern bool lie_hook(fake_server *server, fake_request *request);

#endif							/* LIES_H */
