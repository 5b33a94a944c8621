/*
 * option_table.h
 *		What the files of the options share: option.c (the table, reading a
 *		value), option_check.c (strings of a certain form) and
 *		option_validator.c (what CREATE and ALTER let in).
 */
#ifndef HTABLE_OPTION_TABLE_H
#define HTABLE_OPTION_TABLE_H

#include "option.h"

#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "utils/guc.h"

/* Stands for IMPORT FOREIGN SCHEMA, whose options core does not let us validate. */
#define HTABLE_IMPORT_CONTEXT	NamespaceRelationId

/* These stand for a foreign table and for an import that have the option "path". */
#define HTABLE_FILE_CONTEXT		RelationRelationId
#define HTABLE_FILE_IMPORT_CONTEXT	TypeRelationId

typedef enum HtableOptionKind
{
	HTABLE_OPTION_STRING,		/* char *, NULL when not given */
	HTABLE_OPTION_BOOLEAN,		/* bool */
	HTABLE_OPTION_INTEGER,		/* int */
	HTABLE_OPTION_TIME,			/* int, ms; units as in postgresql.conf */
	HTABLE_OPTION_SECONDS,		/* int, s; likewise */
	HTABLE_OPTION_SIZE,			/* Size, bytes; units as in postgresql.conf */
	HTABLE_OPTION_CHOICE		/* an enum */
} HtableOptionKind;

/*
 * Says in words why a string value is malformed, or returns NULL.  *must is
 * what the value must be, and completes the sentence `"option" must be ...`.
 */
typedef const char *(*HtableOptionCheck) (const char *value, const char **must);

typedef struct HtableOption
{
	Oid			context;		/* catalogue of the object it belongs to */
	const char *name;
	HtableOptionKind kind;
	const char *default_value;	/* NULL: none, or what the description says */
	Size		offset;			/* of its field in the resolved struct */
	const char *description;
	int			min;			/* integers, times and sizes */
	int			max;
	const struct config_enum_entry *choices;	/* of a choice */
	HtableOptionCheck check;	/* of a string */
	const char *superusers;		/* why only they may set it; NULL: anybody may */
	bool		names_files;	/* only who may read the server's files may set it */
	bool		writes_files;	/* Only who may write the server's files may set it. */
	bool		inherited;		/* of a server: tables have it, too, and take the server's value unless they are given one */
} HtableOption;

/* A value of an option, parsed. */
typedef union HtableOptionValue
{
	bool		boolean;
	int			number;			/* of choices, too */
	Size		size;
	char	   *string;
} HtableOptionValue;

/* ---- option_check.c ---- */

extern const char *htable_check_servers(const char *value, const char **must);
extern const char *htable_check_znode_parent(const char *value, const char **must);
extern const char *htable_check_hosts(const char *value, const char **must);
extern const char *htable_check_user(const char *value, const char **must);
extern const char *htable_check_path(const char *value, const char **must);
extern const char *htable_check_snapshot(const char *value, const char **must);
extern const char *htable_check_principal(const char *value, const char **must);
extern const char *htable_check_service(const char *value, const char **must);
extern const char *htable_check_reason(const char *value, const char **must);
extern const char *htable_check_definition(const char *value, const char **must);
extern const char *htable_check_families(const char *value, const char **must);
extern const char *htable_check_entries(const char *value, const char **must);
extern const char *htable_check_key(const char *value, const char **must);
extern const char *htable_check_indexes(const char *value, const char **must);
extern const char *htable_check_row_marker(const char *value, const char **must);
extern const char *htable_check_as_of(const char *value, const char **must);
extern const char *htable_check_column(const char *value, const char **must);
extern const char *htable_check_phoenix_type(const char *value, const char **must);
extern const char *htable_check_bytes(const char *value, const char **must);
extern const char *htable_check_value(const char *value, const char **must);

/* ---- option_format.c ---- */

extern const char *htable_check_format(const char *value, const char **must);

/* ---- option_storage.c ---- */

extern const char *htable_check_storage(const char *value, const char **must);
extern const char *htable_check_endpoint(const char *value, const char **must);
extern const char *htable_check_s3_headers(const char *value, const char **must);
extern const char *htable_check_region(const char *value, const char **must);
extern const char *htable_check_profile(const char *value, const char **must);
extern const char *htable_check_bulk_storage(const char *value, const char **must);
extern const char *htable_check_bulk_url(const char *value, const char **must);
extern bool htable_storage_uses_tls(const HtableServerOptions *server);

/* Returns the first of the names that is given, or NULL.  The list ends with NULL. */
extern const char *htable_option_first_given(List *given, const char *const *names);

/* These return why the options of a server, or of a table with a snapshot, do not go together, or NULL. */
extern const char *htable_storage_conflict(List *given, const HtableServerOptions *server);
extern const char *htable_snapshot_conflict(List *given);

/* ---- option_files.c ---- */

extern const char *htable_check_pattern(const char *value, const char **must);
extern const char *htable_check_charset(const char *value, const char **must);
extern const char *htable_check_character(const char *value, const char **must);
extern const char *htable_check_quote(const char *value, const char **must);
extern const char *htable_check_null(const char *value, const char **must);
extern const char *htable_check_decimal_separator(const char *value, const char **must);

/* ---- option_validator.c ---- */

/* Checks an option's name and value, and whether the role may set it.  Errors: HV00D, 22023, 42501. */
extern void htable_option_validate(Oid context, DefElem *def);

/* Raises 22023 for options that are valid alone, but not together. */
extern void htable_option_check_together(Oid context, List *given);

/* Raises 42710 if the list has another option of this name. */
extern void htable_option_check_once(List *given, DefElem *def);

/* ---- option.c ---- */

/* The options of a context in the order of the reference page, in the current memory context. */
extern const HtableOption **htable_options_of(Oid context, int *n);

extern const HtableOption *htable_option_find(Oid context, const char *name);

/* The choices in words, each between two of `quote`. */
extern char *htable_option_choices(const HtableOption *option, const char *quote);

/* Parses a value into a field of the option's kind, or an HtableOptionValue.  Errors: 22023. */
extern void htable_option_parse(const HtableOption *option, const char *value, void *field);

/*
 * Fills the fields of a context's options: what is given, else the default.
 * Fields of options with neither are left as they are.
 */
extern void htable_option_resolve(Oid context, List *given, void *result);

/* These may surround the members of quorum, bootstrap and hosts, as in hbase-site.xml. */
#define HTABLE_LIST_SPACE	" \t\r\n"

#endif							/* HTABLE_OPTION_TABLE_H */
