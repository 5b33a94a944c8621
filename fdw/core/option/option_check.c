/*
 * option_check.c
 *		Options that are strings of a certain form: why a value is malformed.
 */
#include "option_table.h"

#include <arpa/inet.h>

#include "access/htup_details.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#define MAX_PORT		65535

static bool
is_host_name(const char *name, Size len)
{
	for (Size i = 0; i < len; i++)
	{
		unsigned char c = name[i];

		if (IS_HIGHBIT_SET(c) || (!isalnum(c) && strchr(".-_", c) == NULL))
			return false;
	}
	return len > 0;
}

static bool
is_numeric_address(const char *address)
{
	struct in6_addr ignored;

	return inet_pton(AF_INET, address, &ignored) == 1 ||
		inet_pton(AF_INET6, address, &ignored) == 1;
}

static char *
trimmed(char *text)
{
	for (Size len = strlen(text); len > 0 && strchr(HTABLE_LIST_SPACE, text[len - 1]) != NULL; len--)
		text[len - 1] = '\0';
	return text + strspn(text, HTABLE_LIST_SPACE);
}

/* Why a member of a list of servers is malformed, or NULL. */
static const char *
check_member(char *member)
{
	char	   *port = strrchr(member, ':');
	char	   *end;
	long		number;

	if (strchr(member, '/') != NULL)
		return psprintf("A path like \"%s\" belongs in the option \"znode_parent\".",
						strchr(member, '/'));
	if (member[0] == '[')
	{
		end = strchr(member, ']');
		if (end == NULL || (end[1] != '\0' && end[1] != ':'))
			return psprintf("\"%s\" is not an address in brackets and a port.", member);
		*end = '\0';
		if (!is_numeric_address(member + 1))
			return psprintf("\"%s\" is not a numeric address.", member + 1);
		port = end[1] == ':' ? end + 1 : NULL;
	}
	else if (!is_host_name(member, port ? port - member : strlen(member)))
		return psprintf("\"%s\" is not a host name and a port.", member);
	if (port == NULL)
		return NULL;
	errno = 0;
	number = strtol(port + 1, &end, 10);
	if (!isdigit((unsigned char) port[1]) || *end != '\0' || errno != 0 ||
		number < 1 || number > MAX_PORT)
		return psprintf("The port \"%s\" is not an integer between 1 and %d.", port + 1, MAX_PORT);
	return NULL;
}

const char *
htable_check_servers(const char *value, const char **must)
{
	char	   *next = pstrdup(value);

	*must = "a list of \"host[:port]\" separated by commas";
	while (next != NULL)
	{
		char	   *member = trimmed(strsep(&next, ","));
		const char *reason = check_member(member);

		if (reason != NULL)
			return reason;
	}
	return NULL;
}

const char *
htable_check_hosts(const char *value, const char **must)
{
	char	   *next = pstrdup(value);
	List	   *names = NIL;

	*must = "a list of \"name=address\" separated by commas";
	while (next != NULL)
	{
		char	   *entry = trimmed(strsep(&next, ","));
		char	   *address = strchr(entry, '=');

		if (address == NULL || !is_host_name(entry, address - entry))
			return psprintf("\"%s\" is not a host name, \"=\" and an address.", entry);
		*address++ = '\0';
		if (!is_numeric_address(address))
			return psprintf("\"%s\" is not a numeric IPv4 or IPv6 address.", address);
		if (list_member(names, makeString(entry)))
			return psprintf("\"%s\" has two addresses.", entry);
		names = lappend(names, makeString(entry));
	}
	return NULL;
}

const char *
htable_check_znode_parent(const char *value, const char **must)
{
	*must = "a ZooKeeper path like \"/hbase\"";
	if (value[0] != '/')
		return "The value does not begin with \"/\".";
	if (value[strlen(value) - 1] == '/')
		return "The value ends with \"/\".";
	if (strstr(value, "//") != NULL)
		return "The value has an empty part.";
	return NULL;
}

const char *
htable_check_user(const char *value, const char **must)
{
	*must = "the name of an HBase user";
	return value[0] == '\0' ? "The value is empty." : NULL;
}

/* The server process has no folder of its own that a user would think of. */
const char *
htable_check_path(const char *value, const char **must)
{
	*must = "the absolute path of a file";
	return value[0] == '/' ? NULL : "The value does not begin with \"/\".";
}

/* A principal goes to a program line by line, and word by word. */
static const char *
check_principal(const char *value)
{
	for (const char *c = value; *c != '\0'; c++)
	{
		if (isspace((unsigned char) *c) || iscntrl((unsigned char) *c))
			return "The value has a blank or a control character.";
	}
	if (strchr(value, '@') != NULL && strchr(value, '@')[1] == '\0')
		return "The realm is empty.";
	return value[0] == '\0' || value[0] == '@' ? "The name is empty." : NULL;
}

const char *
htable_check_principal(const char *value, const char **must)
{
	*must = "a Kerberos principal, \"name@REALM\"";
	return check_principal(value);
}

const char *
htable_check_service(const char *value, const char **must)
{
	*must = "a Kerberos principal, \"service/_HOST@REALM\"";
	if (strchr(value, '/') == NULL)
		return "The value has no \"/\".";
	return check_principal(value);
}

const char *
htable_check_reason(const char *value, const char **must)
{
	*must = "a sentence";
	return value[0] == '\0' ? "The value is empty." : NULL;
}

/* backup_log/backup_originals.c describes the format.  A slip in editing it must not end the protection unnoticed. */
const char *
htable_check_original_tables(const char *value, const char **must)
{
	int			length = 1;

	*must = "a list that htable_restore has written";
	if (value[0] != '1')
		return "Its format is unknown.";
	for (const char *rest = value + 1; *rest != '\0' && length > 0; rest += length)
	{
		length = 0;
		(void) sscanf(rest, "; %*[0-9]%*[ ]%*[^; ]%*[ ]%*[^; ]%n", &length);
	}
	return length > 0 ? NULL : "Each entry must have a semicolon, a cluster ID, and the names of a table and its clone.";
}

/* htable_move_back parses the members. */
const char *
htable_check_definition(const char *value, const char **must)
{
	*must = "a JSON object";
	return value[0] != '{' || value[strlen(value) - 1] != '}' ? "The value is not enclosed in braces." : NULL;
}

/* Namespaces and tables: letters, digits and a few signs (org.apache.hadoop.hbase.TableName). */
static const char *
check_table_part(const char *part, Size len, const char *signs)
{
	if (len == 0)
		return "The name or its namespace is empty.";
	if (part[0] == '.' || part[0] == '-')
		return psprintf("A name must not begin with \"%c\".", part[0]);
	for (Size i = 0; i < len; i++)
	{
		unsigned char c = part[i];

		if (!IS_HIGHBIT_SET(c) && !isalnum(c) && strchr(signs, c) == NULL)
			return psprintf("A name must not hold \"%c\".", c);
	}
	return NULL;
}

const char *
htable_check_table_name(const char *value, const char **must)
{
	const char *colon = strchr(value, ':');
	const char *reason = NULL;

	*must = "the name of an HBase table, \"table\" or \"namespace:table\"";
	if (colon != NULL)
		reason = check_table_part(value, colon - value, "_");
	if (reason == NULL)
	{
		const char *table = colon ? colon + 1 : value;

		reason = check_table_part(table, strlen(table), "_-.");
	}
	return reason;
}

const char *
htable_check_namespace(const char *value, const char **must)
{
	*must = "the name of an HBase namespace";
	return check_table_part(value, strlen(value), "_");
}

const char *
htable_check_snapshot(const char *value, const char **must)
{
	*must = "the name of an HBase snapshot";
	return value[0] == '\0' ? "The name is empty." : check_table_part(value, strlen(value), "_-.");
}

/* ---- bytes in strings ---- */

/*
 * Takes escapes out of a string: \xNN is a byte, \\ a backslash, all else
 * stands for itself, in UTF-8.  Returns why it is malformed, or NULL.
 */
static const char *
unescape(const char *value, rc_bytes *bytes)
{
	const unsigned char *in = (unsigned char *) pg_server_to_any(value, strlen(value), PG_UTF8);
	uint8_t    *out = palloc(strlen((const char *) in) + 1);

	bytes->data = out;
	while (*in != '\0')
	{
		if (*in != '\\')
			*out++ = *in++;
		else if (in[1] == '\\')
		{
			*out++ = '\\';
			in += 2;
		}
		else if (in[1] == 'x' && isxdigit(in[2]) && isxdigit(in[3]))
		{
			out += hex_decode((const char *) in + 2, 2, (char *) out);
			in += 4;
		}
		else
			return "A backslash is not followed by \"x\" and two hexadecimal digits, nor by a backslash.";
	}
	bytes->len = out - bytes->data;
	return NULL;
}

/* Why a qualifier is malformed, or NULL. */
static const char *
check_qualifier(const char *qualifier)
{
	rc_bytes	ignored;

	return unescape(qualifier, &ignored);
}

/* Why bytes name no family (ColumnFamilyDescriptorBuilder.isLegalColumnFamilyName), or NULL. */
static const char *
check_family_name(const char *family, Size len)
{
	if (len == 0)
		return "The column family is empty.";
	if (family[0] == '.')
		return "A column family must not begin with \".\".";
	for (Size i = 0; i < len; i++)
	{
		if (iscntrl((unsigned char) family[i]) || strchr(":/\\", family[i]) != NULL)
			return "A column family must not hold \":\", \"/\", \"\\\" or control characters.";
	}
	return NULL;
}

const char *
htable_check_family(const char *value, const char **must)
{
	*must = "the name of a column family";
	return check_family_name(value, strlen(value));
}

List *
htable_option_entries(const char *value)
{
	char	   *next = value != NULL ? pstrdup(value) : NULL;
	List	   *entries = NIL;

	while (next != NULL)
		entries = lappend(entries, strsep(&next, ","));
	return entries;
}

/* Returns why an entry of a list is malformed, or NULL. */
static const char *
check_entries(const char *value, bool of_families)
{
	ListCell   *lc;

	foreach(lc, htable_option_entries(value))
	{
		rc_bytes	entry;
		const char *reason = unescape(lfirst(lc), &entry);

		if (reason == NULL && of_families)
			reason = check_family_name((const char *) entry.data, entry.len);
		if (reason != NULL || entry.len == 0)
			return reason != NULL ? reason : "An entry is empty.";
	}
	return NULL;
}

const char *
htable_check_entries(const char *value, const char **must)
{
	*must = "a list of cells and names separated by commas";
	return check_entries(value, false);
}

const char *
htable_check_families(const char *value, const char **must)
{
	*must = "a list of column families separated by commas";
	return check_entries(value, true);
}

List *
htable_option_key_names(const char *value)
{
	List	   *names;

	return value != NULL && SplitIdentifierString(pstrdup(value), ',', &names) ? names : NIL;
}

int
htable_option_key_place(const char *value, const char *name)
{
	ListCell   *lc;

	foreach(lc, htable_option_key_names(value))
	{
		if (strcmp(lfirst(lc), name) == 0)
			return foreach_current_index(lc);
	}
	return -1;
}

const char *
htable_check_key(const char *value, const char **must)
{
	List	   *names = htable_option_key_names(value);
	ListCell   *lc;

	*must = "a list of column names separated by commas";
	foreach(lc, names)
	{
		if (htable_option_key_place(value, lfirst(lc)) != foreach_current_index(lc))
			return psprintf("Column \"%s\" appears twice.", (const char *) lfirst(lc));
	}
	return names == NIL ? "Write the names as in SQL, in double quotes where necessary." : NULL;
}

const char *
htable_check_indexes(const char *value, const char **must)
{
	*must = "a list of foreign table names separated by commas";
	return htable_option_key_names(value) == NIL ? "Write the names as in SQL, without their schema." : NULL;
}

List *
htable_option_widths(const char *value)
{
	return value != NULL && value[0] != '\0' ? htable_option_entries(value) : NIL;
}

const char *
htable_check_widths(const char *value, const char **must)
{
	List	   *entries = htable_option_widths(value);
	ListCell   *lc;

	*must = "a list of widths from 1 to 99";
	if (list_length(entries) > MaxHeapAttributeNumber)
		return "It has more entries than a table can have columns.";
	foreach(lc, entries)
	{
		const char *entry = lfirst(lc);

		if (strlen(entry) > 2 || entry[strspn(entry, "0123456789")] != '\0' || atoi(entry) == 0)
			return psprintf("\"%s\" is no such width.", entry);
	}
	return NULL;
}

const char *
htable_check_row_marker(const char *value, const char **must)
{
	const char *colon = strchr(value, ':');
	const char *reason;

	*must = "\"family:qualifier\"";
	if (colon == NULL)
		return "The value has no \":\".";
	if (colon[1] == '\0')
		return "The qualifier is empty.";
	reason = check_family_name(value, colon - value);
	return reason != NULL ? reason : check_qualifier(colon + 1);
}

const char *
htable_check_as_of(const char *value, const char **must)
{
	int64		ms;

	*must = "a date and time with its zone, as \"2024-05-31 12:00:00+02\", or milliseconds since 1970";
	return htable_instant_parse(value, &ms);
}

/* Hive's HBaseSerDe accepts any prefix of "binary" and "string", and "-" for the table's default. */
static bool
is_hive_storage(const char *word, const char *name)
{
	return word[0] != '\0' && strncmp(word, name, strlen(word)) == 0;
}

const char *
htable_option_from_hive(const char *mapping)
{
	char	   *cell = pstrdup(mapping);
	char	   *mark = strrchr(cell, '#');

	/* A map has the form "#keys:values". */
	const char *storage = mark == NULL ? "" : strchr(mark, ':') != NULL ? strchr(mark, ':') + 1 : mark + 1;
	bool		is_binary = is_hive_storage(storage, "binary");
	bool		has_storage = mark != cell && (is_binary || is_hive_storage(storage, "string") || is_hive_storage(storage, "-"));
	Size		len = has_storage ? (Size) (mark - cell) : strlen(cell);
	bool		is_prefix = len > 2 && strncmp(cell + len - 2, ".*", 2) == 0;

	if (!has_storage && !is_prefix)
		return NULL;
	cell[is_prefix ? len - 2 : len] = '\0';
	if (is_prefix || cell[len - 1] == ':')
		return psprintf("as jsonb with OPTIONS (column %s%s)", quote_literal_cstr(is_prefix ? psprintf("%s*", cell) : cell),
						is_binary ? ", map_encoding 'hex'" : "");
	return psprintf("with OPTIONS (column %s, encoding '%s')", quote_literal_cstr(cell), is_binary ? "hive_binary" : "hive");
}

const char *
htable_check_column(const char *value, const char **must)
{
	const char *colon = strchr(value, ':');
	const char *reason = NULL;

	*must = "\":key\", \":timestamp\", \":as_of\", \":ttl\", \":family\", \":qualifier\", \":value\", \":type\", \"family:qualifier\", \"family:\", \"family:prefix*\" or a qualifier";
	if (value[0] == '\0')
		return "The value is empty.";
	if (value[0] == ':')
	{
		static const char *const words[] = {
			":key", ":timestamp", ":as_of", ":ttl", ":family", ":qualifier", ":value", ":type"
		};

		for (int i = 0; i < lengthof(words); i++)
		{
			if (strcmp(value, words[i]) == 0)
				return NULL;
		}
		if (htable_file_special(value) >= 0)
			return NULL;
		if (strncmp(value, ":key#", strlen(":key#")) == 0 && htable_option_from_hive(value) != NULL)
			return psprintf("\"%s\" is Hive's notation. Declare the column %s.", value, htable_option_from_hive(value));
		return psprintf("\"%s\" is not supported. Tables of files have \":file\", \":size\", \":modified\", \":number\", \":line\", \":record\" and \":error\".", value);
	}
	if (colon != NULL)
		reason = check_family_name(value, colon - value);
	return reason != NULL ? reason : check_qualifier(colon != NULL ? colon + 1 : value);
}

const char *
htable_check_phoenix_type(const char *value, const char **must)
{
	*must = "a type of Apache Phoenix without its length, as \"UNSIGNED_INT\"";
	if (rc_phoenix_by_name(value) == NULL)
		return psprintf("\"%s\" is not a supported type.", value);
	return NULL;
}

/* The value of a cell, which may be empty. */
const char *
htable_check_value(const char *value, const char **must)
{
	rc_bytes	ignored;

	*must = "bytes, as text or as \"\\xNN\"";
	return unescape(value, &ignored);
}

const char *
htable_check_bytes(const char *value, const char **must)
{
	const char *reason = htable_check_value(value, must);

	return value[0] == '\0' ? "The value is empty." : reason;
}

rc_bytes
htable_option_bytes(const char *value)
{
	rc_bytes	bytes;

	if (unescape(value, &bytes) != NULL)
		elog(ERROR, "malformed bytes in an option");
	return bytes;
}

char *
htable_option_escape(rc_bytes bytes, const char *text)
{
	StringInfoData buf;

	initStringInfo(&buf);
	if (text != NULL)
		bytes = (rc_bytes) {(const uint8_t *) text, strlen(text)};
	for (size_t i = 0; i < bytes.len; i++)
	{
		unsigned char c = bytes.data[i];

		if (c == '\\')
			appendStringInfoString(&buf, "\\\\");
		else if (c < 0x20 || c == 0x7F || (text == NULL && c > 0x7F))
			appendStringInfo(&buf, "\\x%02X", c);
		else
			appendStringInfoChar(&buf, c);
	}
	return buf.data;
}

void
htable_append_column(StringInfo out, rc_bytes family, rc_bytes qualifier)
{
	appendStringInfo(out, "%s%s:%s", out->len > 0 ? ", " : "", htable_option_escape(family, NULL), htable_option_escape(qualifier, NULL));
}
