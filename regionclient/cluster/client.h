/*
 * client.h
 *		The client's event loop, and the lifetime of its child objects.
 *
 * One epoll descriptor lives as long as the client; connections and the pipe of htable_quorum are registered in it.
 * rc_client_wait is the only function of the library that blocks (rc_host.wait). rc_client_pump, which runs after
 * each wait, is the only one that processes received bytes.
 */
#ifndef RC_CLIENT_H
#define RC_CLIENT_H

#include "regionclient/base/core.h"

/* Waits as the last steps requested, then processes received bytes.  Returns RC_OK or RC_INTERRUPTED. */
extern rc_status rc_client_wait(rc_client *client, rc_error *err);
extern void rc_client_pump(rc_client *client);

/* Processes received bytes without waiting, for an operation that has not been stepped for a while. */
extern void rc_client_look(rc_client *client);

/* Returns and clears the wake-up time requested by a step that returned RC_AGAIN. */
extern int64_t rc_client_wanted(rc_client *client);

/* Arms a timer that makes the client's epoll descriptor readable at `until`. */
extern rc_status rc_client_arm(rc_client *client, int64_t until, rc_error *err);

/* Allocates a zeroed object that begins with an rc_child, and lives until rc_child_free or the client's end. */
extern void *rc_child_alloc(rc_client *client, size_t size, void (*release) (rc_child *child));
extern void rc_child_free(rc_client *client, rc_child *child);

#endif							/* RC_CLIENT_H */
