/*
 * mirror_settings.c
 *		The settings of mirrors, and the configuration of htable_sink.
 *
 * They are settings rather than foreign server options because they describe this machine: a
 * standby has another address, key and certificate.  They exist only if the library is
 * preloaded, so that sessions which load it themselves do not pay for them.
 */
#include "mirror.h"

#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"

#define DEFAULT_COMPARE_ROWS_PER_SEC	100000
#define DEFAULT_MAX_APPLY_WORKERS	4
#define DEFAULT_QUEUE_MAX_ROWS	10000000

char	   *htable_mirror_database = NULL;
int			htable_mirror_compare_interval = SECS_PER_DAY;
int			htable_mirror_compare_rate = DEFAULT_COMPARE_ROWS_PER_SEC;
int			htable_mirror_warn_after = SECS_PER_MINUTE;
int			htable_mirror_workers = DEFAULT_MAX_APPLY_WORKERS;
int			htable_mirror_queue_limit = DEFAULT_QUEUE_MAX_ROWS;
bool		htable_enable_mirror_direct_delete = true;
bool		htable_enable_mirror_row_count = true;

static char *address;
static char *listen_address;
static char *principal;
static char *keytab;
static char *tls_cert;
static char *tls_key;

/* Parses "host:port".  IPv6 addresses are rejected, since HBase's server names cannot contain their colons. */
static bool
parse_host_and_port(const char *text, rc_server_name *name)
{
	size_t		len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
	char	   *end;
	long		port;

	if (len == 0 || len >= sizeof(name->host) || text[len] != ':')
		return false;
	port = strtol(text + len + 1, &end, 10);
	strlcpy(name->host, text, len + 1);
	name->port = (uint16) port;
	return *end == '\0' && port > 0 && port <= PG_UINT16_MAX;
}

static bool
check_mirror_address_guc(char **value, void **extra, GucSource source)
{
	rc_server_name ignored;

	if (**value == '\0' || parse_host_and_port(*value, &ignored))
		return true;
	GUC_check_errdetail("An address is a host name or IPv4 address, a colon and a port.");
	return false;
}

static void
define_string_guc(const char *name, const char *description, char **variable, GucStringCheckHook check)
{
	DefineCustomStringVariable(name, description, NULL, variable, "", PGC_SIGHUP, GUC_SUPERUSER_ONLY,
							   check, NULL, NULL);
}

void
htable_mirror_define_settings(void)
{
	DefineCustomStringVariable("htable_fdw.mirror_database", "The database that may have mirrors.", NULL,
							   &htable_mirror_database, "", PGC_POSTMASTER, GUC_IS_NAME, NULL, NULL, NULL);
	define_string_guc("htable_fdw.mirror_address",
					  "Where region servers reach this machine, as host:port with a name or an IPv4 address.",
					  &address, check_mirror_address_guc);
	define_string_guc("htable_fdw.mirror_listen",
					  "The address on which PostgreSQL listens for region servers, if that differs.",
					  &listen_address, check_mirror_address_guc);
	define_string_guc("htable_fdw.mirror_principal", "The principal to which region servers log in.", &principal, NULL);
	define_string_guc("htable_fdw.mirror_keytab", "The keytab file of the mirrors' principal.", &keytab, NULL);
	define_string_guc("htable_fdw.mirror_tls_cert", "The certificate that region servers are shown.", &tls_cert, NULL);
	define_string_guc("htable_fdw.mirror_tls_key", "The private key file of the mirrors' certificate.", &tls_key, NULL);
	DefineCustomIntVariable("htable_fdw.mirror_compare_interval", "Time after which all rows of a mirror are compared.",
							"0 is never.", &htable_mirror_compare_interval, SECS_PER_DAY, 0, INT_MAX,
							PGC_SIGHUP, GUC_UNIT_S, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.mirror_warn_after", "The replication lag at which a mirror raises a warning.",
							NULL, &htable_mirror_warn_after, SECS_PER_MINUTE, 1, INT_MAX / 1000, PGC_SIGHUP,
							GUC_UNIT_S, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.mirror_compare_rate", "Rows a second that a worker compares for one mirror.",
							"0 is no limit.", &htable_mirror_compare_rate, DEFAULT_COMPARE_ROWS_PER_SEC, 0, INT_MAX,
							PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.mirror_workers", "Maximum number of workers that apply changes to mirrors.",
							NULL, &htable_mirror_workers, DEFAULT_MAX_APPLY_WORKERS, 1, HTABLE_MAX_APPLY_WORKERS,
							PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("htable_fdw.mirror_queue_limit",
							"Changed rows that may wait for a mirror before a comparison replaces them.", NULL,
							&htable_mirror_queue_limit, DEFAULT_QUEUE_MAX_ROWS, 1, INT_MAX, PGC_SIGHUP,
							0, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.enable_mirror_direct_delete",
							 "Deletes a mirror's row without a search for other row keys, where a value has only one.",
							 NULL, &htable_enable_mirror_direct_delete, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("htable_fdw.enable_mirror_row_count",
							 "Lets a comparison in a session conclude from the number of local rows that none is to be "
							 "deleted.", NULL, &htable_enable_mirror_row_count, true, PGC_USERSET, 0, NULL, NULL, NULL);
}

bool
htable_is_mirror_database(void)
{
	return htable_mirror_database != NULL && !IsBinaryUpgrade &&
		get_database_oid(htable_mirror_database, true) == MyDatabaseId;
}

static void
raise_missing_setting(const char *setting, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("mirrors need the setting \"%s\"", setting),
			 errdetail_internal("%s", reason)));
}

rc_server_name
htable_mirror_address(void)
{
	rc_server_name name = {.port = 0};

	if (!parse_host_and_port(address, &name) || strcmp(name.host, "0.0.0.0") == 0)
		raise_missing_setting("htable_fdw.mirror_address",
							  "It says at which host and port region servers reach this machine.");
	return name;
}

bool
htable_is_own_mirror_address(const rc_server_name *name)
{
	rc_server_name ours;

	return parse_host_and_port(address, &ours) && ours.port == name->port && strcmp(ours.host, name->host) == 0;
}

static const char *
guc_value_or_server_option(const char *setting, const char *option)
{
	return setting[0] != '\0' ? pstrdup(setting) : option;
}

rc_sink_config
htable_mirror_sink_config(const HtableServerOptions *options)
{
	rc_sink_config config = {.program = htable_install_path("htable_sink"),.protection = options->protection};

	config.address = htable_mirror_address();
	if (!parse_host_and_port(listen_address, &config.listen))
		config.listen = config.address;
	if (options->auth == HTABLE_AUTH_KERBEROS)
	{
		config.principal = guc_value_or_server_option(principal, options->principal);
		config.keytab = guc_value_or_server_option(keytab, options->keytab);
		if (strchr(config.principal, '/') == NULL || strchr(config.principal, '@') == NULL)
			raise_missing_setting("htable_fdw.mirror_principal",
								  "Region servers log in only to a principal of the form service/host@REALM.");
	}
	if (options->tls)
	{
		config.tls_cert = guc_value_or_server_option(tls_cert, options->tls_cert);
		config.tls_key = guc_value_or_server_option(tls_key, options->tls_key);
		if (config.tls_cert == NULL || config.tls_key == NULL)
			raise_missing_setting(config.tls_cert == NULL ? "htable_fdw.mirror_tls_cert" : "htable_fdw.mirror_tls_key",
								  "The foreign server uses TLS, so this machine needs a certificate for the region "
								  "servers.");
	}
	return config;
}
