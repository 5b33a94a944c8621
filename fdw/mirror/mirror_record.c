/*
 * mirror_record.c
 *		HTABLE_PEER_FILE, a file in the data directory that names this server's replication peer and
 *		has the options for connecting to its cluster.
 *
 * A forgotten peer fills HBase's disks.  It must be removed precisely when the catalogs no longer
 * mention it: after DROP SERVER, DROP EXTENSION, or a first copy that was rolled back or has
 * crashed.  So the file is on disk before the peer is added, and stays until the peer is gone.  It
 * has the format of postgresql.conf, and contains the paths of key files, but no keys.
 */
#include "mirror_workers.h"

#include <unistd.h>

#include "storage/fd.h"

#define TEMP_PEER_FILE_PATH	HTABLE_PEER_FILE ".tmp"

typedef enum FieldKind
{
	FIELD_TEXT,
	FIELD_INT,					/* an int or an enum */
	FIELD_BOOL,
	FIELD_SIZE
} FieldKind;

#define OPTION(name, kind)	{#name, offsetof(HtablePeerRecord, options.name), kind}

static const struct
{
	const char *name;
	size_t		offset;
	FieldKind	kind;
}			fields[] = {
	{"peer", offsetof(HtablePeerRecord, id), FIELD_TEXT},
	OPTION(server_name, FIELD_TEXT),
	OPTION(quorum, FIELD_TEXT),
	OPTION(znode_parent, FIELD_TEXT),
	OPTION(hosts, FIELD_TEXT),
	OPTION(user, FIELD_TEXT),
	OPTION(auth, FIELD_INT),
	OPTION(keytab, FIELD_TEXT),
	OPTION(principal, FIELD_TEXT),
	OPTION(service_principal, FIELD_TEXT),
	OPTION(master_principal, FIELD_TEXT),
	OPTION(protection, FIELD_INT),
	OPTION(tls, FIELD_BOOL),
	OPTION(tls_ca, FIELD_TEXT),
	OPTION(tls_cert, FIELD_TEXT),
	OPTION(tls_key, FIELD_TEXT),
	OPTION(connect_timeout, FIELD_INT),
	OPTION(rpc_timeout, FIELD_INT),
	OPTION(operation_timeout, FIELD_INT),
	OPTION(max_response_size, FIELD_SIZE),
	OPTION(fetch_bytes, FIELD_SIZE)
};

bool
htable_peer_file_exists(void)
{
	return access(HTABLE_PEER_FILE, F_OK) == 0 || errno != ENOENT;
}

void
htable_peer_file_warn(void)
{
	if (htable_peer_file_exists())
		ereport(WARNING,
				(errmsg("HBase may retain its WAL for mirrors that this server does not run"),
				 errdetail("The file \"%s\" names their peer.", HTABLE_PEER_FILE),
				 errhint("Check the setting \"htable_fdw.mirror_database\". "
						 "On a copy of another server delete the file.")));
}

/* ---- reading ---- */

static void
parse_into_field(void *field, FieldKind kind, char *value)
{
	if (kind == FIELD_TEXT)
		*(char **) field = value;
	else if (kind == FIELD_INT)
		*(int *) field = (int) strtol(value, NULL, 10);
	else if (kind == FIELD_BOOL)
		*(bool *) field = value[0] == '1';
	else
		*(Size *) field = strtoull(value, NULL, 10);
}

static bool
record_has_required_fields(const HtablePeerRecord *record)
{
	const HtableServerOptions *options = &record->options;
	bool		has_cluster = options->server_name != NULL && options->quorum != NULL && options->znode_parent != NULL;
	bool		has_valid_numbers = options->protection <= RC_PROTECTION_PRIVACY && options->fetch_bytes > 0;

	if (record->id == NULL || !has_cluster || !has_valid_numbers)
		return false;
	if (options->auth == HTABLE_AUTH_KERBEROS)
		return options->keytab != NULL && options->principal != NULL && options->service_principal != NULL;
	return options->user != NULL;
}

HtablePeerRecord *
htable_peer_file_read(void)
{
	HtablePeerRecord *record = palloc0(sizeof(HtablePeerRecord));
	FILE	   *file = AllocateFile(HTABLE_PEER_FILE, "r");
	ConfigVariable *first = NULL;
	ConfigVariable *last = NULL;

	if (file == NULL && errno == ENOENT)
		return NULL;
	if (file == NULL)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not open file \"%s\": %m", HTABLE_PEER_FILE)));
	ParseConfigFp(file, HTABLE_PEER_FILE, 0, ERROR, &first, &last);
	FreeFile(file);
	for (const ConfigVariable *line = first; line != NULL; line = line->next)
		for (size_t i = 0; i < lengthof(fields); i++)
			if (strcmp(line->name, fields[i].name) == 0)
				parse_into_field((char *) record + fields[i].offset, fields[i].kind, line->value);
	if (!record_has_required_fields(record))
		ereport(ERROR,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("file \"%s\" is incomplete", HTABLE_PEER_FILE),
				 errhint("Delete the file. "
						 "If the database has no mirrors, remove its replication peer in the HBase shell.")));
	return record;
}

/* ---- writing ---- */

/* Returns a field's value as text, or NULL for a string that is not set. */
static const char *
format_field(const void *field, FieldKind kind)
{
	if (kind == FIELD_TEXT)
		return *(char *const *) field;
	if (kind == FIELD_SIZE)
		return psprintf("%zu", *(const Size *) field);
	if (kind == FIELD_INT)
		return psprintf("%d", *(const int *) field);
	return psprintf("%d", *(const bool *) field);
}

static char *
format_peer_file_contents(const HtablePeerRecord *record)
{
	StringInfoData out;

	initStringInfo(&out);
	appendStringInfoString(&out, "# The peer of HBase's replication for this server's mirrors.  htable_fdw "
						   "writes this file.\n");
	for (size_t i = 0; i < lengthof(fields); i++)
	{
		const char *value = format_field((const char *) record + fields[i].offset, fields[i].kind);

		if (value == NULL)
			continue;
		appendStringInfo(&out, "%s = '", fields[i].name);
		for (; *value != '\0'; value++)
			if (strchr("'\\\n\r", *value) != NULL)
				appendStringInfo(&out, "\\%03o", (unsigned) *value);
			else
				appendStringInfoChar(&out, *value);
		appendStringInfoString(&out, "'\n");
	}
	return out.data;
}

void
htable_peer_file_write(const HtablePeerRecord *record)
{
	const HtablePeerRecord *before = htable_peer_file_read();
	const char *text = format_peer_file_contents(record);
	FILE	   *file;

	if (before != NULL && strcmp(format_peer_file_contents(before), text) == 0)
		return;
	file = AllocateFile(TEMP_PEER_FILE_PATH, "w");
	if (file == NULL || fputs(text, file) == EOF || FreeFile(file) != 0)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not write file \"%s\": %m", TEMP_PEER_FILE_PATH)));
	durable_rename(TEMP_PEER_FILE_PATH, HTABLE_PEER_FILE, ERROR);
}

void
htable_peer_file_delete(void)
{
	durable_unlink(HTABLE_PEER_FILE, ERROR);
	unlink(HTABLE_POSITION_FILE);
}
