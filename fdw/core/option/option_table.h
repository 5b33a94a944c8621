/*
 * option_table.h
 *		Declarations shared by the files of this directory: option.c (the table of options, and parsing),
 *		option_check.c (syntax checks of strings) and option_validator.c (validation in CREATE and ALTER).
 */
#ifndef HTABLE_OPTION_TABLE_H
#define HTABLE_OPTION_TABLE_H

#include "option.h"

#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "utils/guc.h"

/* Option context for IMPORT FOREIGN SCHEMA, whose options PostgreSQL does not pass to the validator. */
#define HTABLE_IMPORT_CONTEXT	NamespaceRelationId

/* Option contexts for a foreign table, and for an import, that have the option "path". */
#define HTABLE_FILE_CONTEXT		RelationRelationId
#define HTABLE_FILE_IMPORT_CONTEXT	TypeRelationId

typedef enum HtableOptionKind
{
	HTABLE_OPTION_STRING,		/* Stored as char *; NULL if not given. */
	HTABLE_OPTION_BOOLEAN,		/* Stored as bool. */
	HTABLE_OPTION_INTEGER,		/* Stored as int. */
	HTABLE_OPTION_TIME,			/* Stored as int, in ms; accepts the units of postgresql.conf. */
	HTABLE_OPTION_SECONDS,		/* Stored as int, in seconds; accepts the units of postgresql.conf. */
	HTABLE_OPTION_SIZE,			/* Stored as Size, in bytes; accepts the units of postgresql.conf. */
	HTABLE_OPTION_CHOICE		/* Stored as an enum. */
} HtableOptionKind;

/*
 * Returns why a string value is malformed, or NULL if it is valid.  Sets *must to a description of the valid
 * values, which completes the sentence `"option" must be ...`.
 */
typedef const char *(*HtableOptionCheck) (const char *value, const char **must);

typedef struct HtableOption
{
	Oid			context;		/* OID of the catalog of the objects that have this option. */
	const char *name;
	HtableOptionKind kind;
	const char *default_value;	/* NULL if there is no default, or only the description states it. */
	Size		offset;			/* Offset of the option's field in the resolved struct. */
	const char *description;
	int			min;			/* Bounds for integers, times and sizes. */
	int			max;
	const struct config_enum_entry *choices;	/* Allowed values of an HTABLE_OPTION_CHOICE. */
	HtableOptionCheck check;	/* Syntax check of an HTABLE_OPTION_STRING. */
	const char *superusers;		/* Why only superusers may set the option; NULL if any role may. */
	bool		names_files;	/* Only roles that may read the server's files may set the option. */
	bool		writes_files;	/* Only roles that may write the server's files may set the option. */
	bool		inherited;		/* A server option that tables also have, with the server's value as default. */
} HtableOption;

/* The parsed value of an option. */
typedef union HtableOptionValue
{
	bool		boolean;
	int			number;			/* Also holds times, and the enum value of a choice. */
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
extern const char *htable_check_original_tables(const char *value, const char **must);
extern const char *htable_check_definition(const char *value, const char **must);
extern const char *htable_check_families(const char *value, const char **must);
extern const char *htable_check_entries(const char *value, const char **must);
extern const char *htable_check_key(const char *value, const char **must);
extern const char *htable_check_indexes(const char *value, const char **must);
extern const char *htable_check_index_definitions(const char *value, const char **must);
extern const char *htable_check_widths(const char *value, const char **must);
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
extern const char *htable_check_codec(const char *value, const char **must);
extern bool htable_storage_uses_tls(const HtableServerOptions *server);

/* Returns the first of `names` that is among the given options, or NULL.  `names` ends with NULL. */
extern const char *htable_option_first_given(List *given, const char *const *names);

/* Return why the options of a server, or of a table with a snapshot, conflict with each other; or NULL. */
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

/* Returns the options of a context in the order of the reference page, in the current memory context. */
extern const HtableOption **htable_options_of(Oid context, int *n);

extern const HtableOption *htable_option_find(Oid context, const char *name);

/* Returns an option's choices as text for messages, each enclosed in `quote`. */
extern char *htable_option_choices(const HtableOption *option, const char *quote);

/* Parses a value into a field of the option's kind, or an HtableOptionValue.  Errors: 22023. */
extern void htable_option_parse(const HtableOption *option, const char *value, void *field);

/*
 * Sets the struct fields of a context's options to the given value, or else to the default.  Fields of options with
 * neither are left unchanged.
 */
extern void htable_option_resolve(Oid context, List *given, void *result);

/* White space that may surround the members of quorum, bootstrap and hosts, as in hbase-site.xml. */
#define HTABLE_LIST_SPACE	" \t\r\n"

/* ---- option_records.c ---- */

/* A column's option "schema" that refers to the table's.  PostgreSQL limits only a column's options to about 8 kB. */
#define HTABLE_SCHEMA_OF_TABLE	":table"

extern const char *htable_check_schema_text(const char *value, const char **must);
extern const char *htable_check_schema_ids(const char *value, const char **must);

/* Raises 54000 if this array of a column's options, with "schema", cannot be stored.  Warns near that limit. */
extern void htable_check_schema_fits_column(Datum options);

/* Returns why the `given` options of a column, as far as they concern records, conflict; otherwise NULL. */
extern const char *htable_record_options_conflict(const HtableColumnOptions *options, List *given);

#endif							/* HTABLE_OPTION_TABLE_H */
