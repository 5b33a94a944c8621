/*
 * classifier.h
 *		Internal declarations of the classifier that infers column types.
 */
#ifndef RC_CLASSIFIER_H
#define RC_CLASSIFIER_H

#include "regionclient/base/bytes.h"
#include "regionclient/regionclient.h"
#include "regionclient/classify.h"

/* The kind of value that a column's name suggests. */
typedef enum rc_column_name_hint
{
	RC_NAME_NEUTRAL,
	RC_NAME_TIME,
	RC_NAME_NUMBER,				/* an identifier or a quantity, and hence not a time */
	RC_NAME_CODE				/* digits that are not a number, such as a postal code */
} rc_column_name_hint;

/* The distinct values of a column in ascending order.  There is at least one, and none is empty. */
typedef struct rc_value_set
{
	rc_bytes   *values;
	size_t		n;
	size_t		width;			/* common length of the values; 0 if their lengths differ */
	rc_column_name_hint name;
} rc_value_set;

extern size_t rc_values_count_matching(const rc_value_set *set, bool (*test) (rc_bytes));
extern bool rc_values_all_match(const rc_value_set *set, bool (*test) (rc_bytes));

/* Classifies 64-bit integers as plain integers or as epoch milliseconds. */
extern void rc_classify_int64_or_epoch_ms(const rc_value_set *set, int64_t (*read) (rc_bytes), rc_value_class *found);

extern void rc_classify_binary(const rc_value_set *set, rc_value_class *found);
extern void rc_classify_text(const rc_value_set *set, rc_value_class *found);

#endif							/* RC_CLASSIFIER_H */
