/*
 * shared_cluster.c
 *		What the sessions of this server share: where HBase clusters are, and tickets.
 *
 * One session asks ZooKeeper (or a bootstrap server) where hbase:meta and the
 * master are; the answer serves all others, without shared_preload_libraries.
 * Where there is no memory for it, each session asks by itself.
 *
 * Of clusters, addresses and ids are shared, never anything of a user.
 * An entry belongs to the whole text of the options that decide who is asked
 * (quorum or bootstrap, znode_parent, hosts, auth, tls): who writes another text, be it to
 * lead others astray, gets another entry; who writes the same text asks the
 * same servers.  A session publishes only what its own question was answered.
 *
 * Tickets of Kerberos belong to a keytab and a principal.  Any session with these options
 * would get the same from the KDC, since all read the keytab as the same user of the
 * system.  The keytab must still be there as it was: who takes it away, or another one's
 * place, ends the sharing, too.
 *
 * Connections and rows are never shared.
 */
#include "shared.h"

#include <sys/stat.h>

/* Clusters remembered: instances use a few. */
#define CLUSTERS		64

/* Logins remembered, and the most that htable_ticket may print for one: tickets for about 80 servers. */
#define LOGINS			8
#define LOGIN_BYTES		(256 * 1024)

/* So many sizes of tables are remembered. */
#define SIZES			64

/* Number of tables for which it is remembered which families keep deleted cells. */
#define KEPT_ANSWERS	256

HtableShared htable_shared_kept = {"htable_fdw_kept_families_4", KEPT_ANSWERS, sizeof(HtableKeptAnswer)};
HtableShared htable_shared_sizes = {"htable_fdw_sizes", SIZES, HTABLE_SHARED_SIZE_BYTES};
static HtableShared clusters = {"htable_fdw_clusters_2", CLUSTERS, sizeof(rc_cluster)};
static HtableShared logins = {"htable_fdw_logins_2", LOGINS, LOGIN_BYTES};

/* ---- clusters ---- */

char *
htable_shared_cluster_key(const HtableServerOptions *options)
{
	/* what was asked without a proof may come from anybody */
	char	   *key = psprintf("%d%d|%s|%s|%s|%s", options->auth, options->tls, options->quorum ? options->quorum : "",
							   options->bootstrap ? options->bootstrap : "",
							   options->quorum ? options->znode_parent : "",
							   options->hosts ? options->hosts : "");

	return strlen(key) < HTABLE_SHARED_KEY && htable_shared_attach(&clusters) ? key : NULL;
}

uint64
htable_shared_cluster_number(const char *key)
{
	htable_shared_attach(&htable_shared_sizes);
	htable_shared_attach(&htable_shared_kept);
	return htable_shared_number(&clusters, key);
}

rc_shared
htable_shared_cluster_look(const char *key, uint64 stale, rc_cluster *cluster, uint64 *generation)
{
	return htable_shared_look(&clusters, key, stale, cluster, generation);
}

void
htable_shared_cluster_publish(const char *key, const rc_cluster *cluster, uint64 *generation)
{
	htable_shared_publish(&clusters, key, cluster, sizeof(rc_cluster), generation);
}

/* ---- logins ---- */

char *
htable_shared_login_key(const HtableServerOptions *options)
{
	struct stat keytab;
	char	   *key;

	if (options->auth != HTABLE_AUTH_KERBEROS || options->keytab == NULL || options->principal == NULL ||
		stat(options->keytab, &keytab) != 0)
		return NULL;
	key = psprintf("%s|%s|%llu|%llu|%lld|%lld", options->principal, options->keytab,
				   (unsigned long long) keytab.st_dev, (unsigned long long) keytab.st_ino,
				   (long long) keytab.st_size, (long long) keytab.st_mtime);
	return strlen(key) < HTABLE_SHARED_KEY && htable_shared_attach(&logins) ? key : NULL;
}

rc_shared
htable_shared_login_look(const char *key, uint64 stale, const rc_host *host, char **text, uint64 *generation)
{
	rc_shared	shared;

	*text = host->alloc(host->ctx, LOGIN_BYTES);
	if (*text == NULL)
		return RC_SHARED_UNKNOWN;
	shared = htable_shared_look(&logins, key, stale, *text, generation);
	if (shared == RC_SHARED_KNOWN)
		return shared;
	host->free(host->ctx, *text);
	*text = NULL;
	return shared;
}

void
htable_shared_login_publish(const char *key, const char *text, uint64 *generation)
{
	Size		len = text != NULL ? strlen(text) + 1 : 0;

	htable_shared_publish(&logins, key, len <= LOGIN_BYTES ? text : NULL, len, generation);
}
