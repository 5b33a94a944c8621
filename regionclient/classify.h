/*
 * classify.h
 *		Infers the type and encoding of a column from sample values.  Public.
 */
#ifndef REGIONCLIENT_CLASSIFY_H
#define REGIONCLIENT_CLASSIFY_H

#include "host.h"

/* Precision of decimals with a fixed scale: the greatest that Hive, Spark and most SQL clients have. */
#define RC_CLASS_PRECISION	38

typedef enum rc_value_type
{
	RC_VALUE_UNKNOWN,			/* plain text or bytes, or ambiguous */
	RC_VALUE_BOOLEAN,
	RC_VALUE_INT16,
	RC_VALUE_INT32,
	RC_VALUE_INT64,
	RC_VALUE_FLOAT,
	RC_VALUE_DOUBLE,
	RC_VALUE_DECIMAL,
	RC_VALUE_UUID,
	RC_VALUE_DATE,
	RC_VALUE_LOCAL_TIME,
	RC_VALUE_INSTANT
} rc_value_type;

typedef enum rc_value_form
{
	RC_FORM_BINARY,
	RC_FORM_TEXT,				/* UTF-8 without control characters other than tabs and line ends */
	RC_FORM_ORDERED,
	RC_FORM_ORDERED_DESCENDING
} rc_value_form;

typedef struct rc_value_class
{
	rc_value_type type;
	rc_value_form form;
	bool		is_epoch;		/* The instants are stored as 64-bit integers of milliseconds. */
	bool		is_reversed;	/* The integers are Long.MAX_VALUE minus the value.  Only the caller sets this. */
	const char *rival;			/* doubt that names another writer than Java's of such bytes, or NULL */
	bool		excludes_postgres;	/* The binary values would be implausible in the encoding "postgres". */
	bool		may_be_json;	/* The text values begin and end like JSON objects or arrays. */
	int			scale;			/* digits after the point, if all text values of a decimal have as many; else 0 */
	char		format[48];		/* value for the option "format" if all text values share one, else "" */
	const char *null;			/* the string that stands for NULL among values of a known type, or NULL */
	const char *doubt;			/* other possible interpretation, as text that quotes no data; or NULL */
} rc_value_class;

/*
 * Classifies n values, overwriting the array.  The column's name, which may be empty, breaks ties between types that
 * all fit.
 */
extern rc_value_class rc_classify(rc_bytes *values, size_t n, rc_bytes name);

/* Long.MAX_VALUE has so many digits, and so has that number minus a time. */
#define RC_LONG_MAX_DIGITS	19

/* How programs store a Java long in a row key.  Times are epoch milliseconds of the years 2000 to 2099. */
typedef enum rc_long_layout
{
	RC_LONG_OTHER,
	RC_LONG_TIME,				/* Bytes.toBytes(time) */
	RC_LONG_NEGATED_TIME,		/* Bytes.toBytes(-time) */
	RC_LONG_REVERSED_TIME,		/* Bytes.toBytes(Long.MAX_VALUE - time) */
	RC_LONG_REVERSED_TIME_AS_TEXT,	/* Long.toString(Long.MAX_VALUE - time) */
	RC_LONG_REVERSED_NUMBER		/* Bytes.toBytes(Long.MAX_VALUE - n), where n is from 0, and less than any time */
} rc_long_layout;

/* Returns the only layout that can explain the value. */
extern rc_long_layout rc_classify_long(rc_bytes value);

/* Returns the name of the type in SQL. */
extern const char *rc_class_sql_type(const rc_value_class *found);

#endif							/* REGIONCLIENT_CLASSIFY_H */
