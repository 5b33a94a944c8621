/*
 * rowkey.c
 *		Values -> row keys, and row keys as messages show them.
 *
 * A key is refused rather than cut: what a part cannot hold is in no key.
 */
#include "table.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* HConstants.MAX_ROW_LENGTH */
#define MAX_KEY			32767

/* Messages cut longer keys, and a part of a literal is useless. */
#define MAX_LITERAL		100

static void
refuse_null_key(const HtableMapping *mapping, const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 errmsg("null value in key column \"%s\" of foreign table \"%s\"",
					column->name, mapping->relname),
			 errdetail("HBase has no rows without a row key.")));
}

void
htable_encode_key(const HtableMapping *mapping, const Datum *values, const bool *nulls,
				  const rc_bytes *old_parts, StringInfo out)
{
	int			begin = out->len;
	int			salt = mapping->options->salt_buckets > 0 ? 1 : 0;
	int			kept;

	if (mapping->key_prefix.len > 0)
		appendBinaryStringInfo(out, (const char *) mapping->key_prefix.data,
							   mapping->key_prefix.len);
	if (salt > 0)
		appendStringInfoChar(out, '\0');
	kept = out->len;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		const HtableColumn *column = mapping->keys[i].column;

		if (!htable_keypart_put(&mapping->keys[i], values[column->attnum - 1], nulls[column->attnum - 1],
								old_parts != NULL ? &old_parts[i] : NULL, out, &kept))
			refuse_null_key(mapping, column);
	}
	out->len = kept;
	out->data[kept] = '\0';
	if (out->len == begin + salt || out->len - begin > MAX_KEY)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 out->len == begin + salt
				 ? errmsg("row key of foreign table \"%s\" must not be empty", mapping->relname)
				 : errmsg("row key of foreign table \"%s\" is too long", mapping->relname),
				 out->len == begin + salt
				 ? errdetail("HBase has no rows with an empty key.")
				 : errdetail("It has %d bytes, HBase's longest have %d.", out->len - begin, MAX_KEY)));
	if (salt > 0)
		htable_salt_put(mapping, out->data + begin, out->len - begin);
}

rc_bytes
htable_key_of_slot(const HtableMapping *mapping, const TupleTableSlot *slot, const rc_bytes *old_parts)
{
	StringInfoData key;

	initStringInfo(&key);
	htable_encode_key(mapping, slot->tts_values, slot->tts_isnull, old_parts, &key);
	return (rc_bytes) {(const uint8_t *) key.data, key.len};
}

rc_bytes *
htable_key_parts(const HtableMapping *mapping, rc_bytes key)
{
	size_t		head = mapping->key_prefix.len + (mapping->options->salt_buckets > 0);
	rc_bytes	rest = {key.data + head, key.len - head};
	rc_bytes   *parts = palloc_array(rc_bytes, mapping->nkeys);
	HtableBadValue bad;

	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (!htable_keypart_take(&mapping->keys[i], &rest, &parts[i], &bad))
			parts[i] = rest;
	}
	return parts;
}

static void
show_value(StringInfo out, const HtableColumn *column, rc_bytes bytes, bool nullable)
{
	HtableBadValue bad;
	Datum		value;
	Oid			output;
	bool		is_varlena;

	if (nullable && htable_codec_is_null(column->codec, bytes))
		appendStringInfoString(out, "null");
	else if (!htable_codec_decode_key(column->codec, bytes, &value, &bad))
		appendStringInfoString(out, htable_show_bytes((const char *) bytes.data, bytes.len));
	else
	{
		getTypeOutputInfo(column->typid, &output, &is_varlena);
		appendStringInfoString(out, OidOutputFunctionCall(output, value));
	}
}

char *
htable_key_show_with_cell(const HtableMapping *mapping, rc_bytes key, const rc_cell *cell)
{
	StringInfoData names;
	StringInfoData values;
	const rc_bytes *parts = htable_key_parts(mapping, key);

	if (!htable_may_read_key(mapping))
		return pstrdup(HTABLE_KEY_WITHHELD);
	initStringInfo(&names);
	initStringInfo(&values);
	for (int i = 0; i < mapping->nkeys; i++)
	{
		const HtableKeyPart *part = &mapping->keys[i];

		appendStringInfo(&names, "%s%s", i > 0 ? ", " : "", part->column->name);
		appendStringInfoString(&values, i > 0 ? ", " : "");
		show_value(&values, part->column, parts[i], part->nullable);
	}
	if (cell != NULL && !bms_is_member(mapping->qualifier->attnum, htable_unreadable_columns(mapping)))
	{
		appendStringInfo(&names, ", %s", mapping->qualifier->name);
		appendStringInfoString(&values, ", ");
		show_value(&values, mapping->qualifier, cell->qualifier, false);
	}
	return psprintf("(%s)=(%s)", names.data, values.data);
}

char *
htable_key_show(const HtableMapping *mapping, rc_bytes key)
{
	return htable_key_show_with_cell(mapping, key, NULL);
}

const char *
htable_key_literal(rc_bytes key)
{
	size_t		plain = 0;
	char		hex[2 * MAX_LITERAL + 1];

	while (plain < key.len && key.data[plain] >= ' ' && key.data[plain] <= '~' && key.data[plain] != '\\')
		plain++;
	if (plain == key.len || key.len > MAX_LITERAL)
		return "";
	hex[hex_encode((const char *) key.data, key.len, hex)] = '\0';
	return psprintf(" (bytea '\\x%s')", hex);
}

/* ---- the salt in front ---- */

/* Takes the salt off the head of a row key; false (and *bad), or an error: it is another key's. */
bool
htable_salt_take(const HtableMapping *mapping, rc_bytes *key, HtableBadValue *bad)
{
	rc_bytes	rest = htable_salt_skip(mapping, *key);
	uint8_t		salt = rc_phoenix_salt(rest, mapping->options->salt_buckets);

	if (unlikely(rest.len == 0))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the row key has only a salt byte");
	if (unlikely(key->data[0] != salt))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the row key begins with the salt \"\\x%02X\" in place of \"\\x%02X\"",
								key->data[0], salt);
	*key = rest;
	return true;
}

/* Puts the salt into the first byte of a row key, which was kept for it. */
void
htable_salt_put(const HtableMapping *mapping, char *key, Size len)
{
	rc_bytes	rest = {(const uint8_t *) key + 1, len - 1};

	key[0] = (char) rc_phoenix_salt(rest, mapping->options->salt_buckets);
}
