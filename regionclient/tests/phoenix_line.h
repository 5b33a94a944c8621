/*
 * phoenix_line.h
 *		Checks encode_phoenix.c against lines of test vectors that Phoenix's own classes printed.
 *
 * A line has the fields family, type, order, input and hex, as in encodings.tsv, followed by the value that Phoenix
 * reads back if that differs from the input.  The families are "phoenix" and "salt".  A type is a plain type name,
 * CHAR(n) or BINARY(n); or one of these followed by " ARRAY", with an input such as "[a,null,b]"; or ROW, the
 * single cell of an immutable table, whose input may also contain the word "absent".
 */
#ifndef PHOENIX_LINE_H
#define PHOENIX_LINE_H

#include "regionclient/regionclient.h"

typedef enum phoenix_verdict
{
	PHOENIX_OTHER,				/* the line's family is neither "phoenix" nor "salt" */
	PHOENIX_WRONG,
	PHOENIX_RIGHT				/* correct in each supported direction (encoding, decoding) */
} phoenix_verdict;

/*
 * Checks one line, and modifies `line` in doing so.  `name` receives the type and order without the width, such as
 * "CHAR ARRAY desc".  Salts are only encoded.  A BOOLEAN of a descending column is only decoded, because Phoenix
 * itself writes two forms of it.
 */
#define PHOENIX_NAME_SIZE	64
extern phoenix_verdict phoenix_line_check(char *line, char *name);

#endif							/* PHOENIX_LINE_H */
