/*
 * derived_parts.c
 *		Parts of the row key that are generated from cells, such as md5(user).
 *
 * Any Put can change a cell, but none changes a row's key.  So a scan computes such a part only if the user vouches for
 * it by the option "derived".  Each cell that it is made from then becomes a "source": a further HtableKeyPart behind
 * those of the row key, which is in no key.  The planner and the scan collect its values from equalities as they do for
 * a real part, and compute the derived part from them.
 */
#include "table.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"

/* A source holds its values in an encoding that has one form for each, whatever the cell's own encoding is. */
static const HtableColumnOptions source_options = {.column = ":key",.encoding = HTABLE_ENCODING_POSTGRES};

bool
htable_column_keeps_exact_values(const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;

	switch (getBaseType(column->typid))
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case UUIDOID:
		case DATEOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return true;
		case TEXTOID:
		case VARCHAROID:
		case BYTEAOID:
			/* Phoenix pads the values of CHAR and BINARY. */
			return codec->encoding != HTABLE_ENCODING_PHOENIX || codec->width == 0;
		default:
			return false;
	}
}

/* Returns the numbers of the columns outside the row key that the expression of a generated column uses. */
static List *
inputs_outside_key(const HtableMapping *mapping, Relation rel, const HtableColumn *generated)
{
	Bitmapset  *offsets = NULL;
	List	   *attnums = NIL;

	pull_varattnos(build_column_default(rel, generated->attnum), 1, &offsets);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		bool		is_used = bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, offsets);

		if (is_used && column != NULL && column->kind != HTABLE_COLUMN_KEY)
			attnums = lappend_int(attnums, i + 1);
	}
	return attnums;
}

static const char *
source_obstacle(const HtableColumn *input)
{
	if (input->kind != HTABLE_COLUMN_CELL)
		return psprintf("Column \"%s\" is not a single cell.", input->name);
	if (!htable_column_keeps_exact_values(input))
		return psprintf("Equal values of column \"%s\" of type %s can give different keys.",
						input->name, format_type_be(input->typid));
	if (OidIsValid(input->collation) && !get_collation_isdeterministic(input->collation))
		return psprintf("Column \"%s\" has a nondeterministic collation.", input->name);
	/* Other programs hash UTF-8, but md5 hashes the bytes of the database's encoding. */
	if (OidIsValid(input->collation) && GetDatabaseEncoding() != PG_UTF8)
		return psprintf("In a database of encoding \"%s\", the text of column \"%s\" has other bytes than in HBase.",
						GetDatabaseEncodingName(), input->name);
	return NULL;
}

const char *
htable_derivation_obstacle(const HtableMapping *mapping, const HtableColumn *column)
{
	if (column->kind != HTABLE_COLUMN_KEY)
		return psprintf("Column \"%s\" is not part of the row key.", column->name);
	if (!column->generated)
		return psprintf("Key column \"%s\" is not a stored generated column.", column->name);
	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		return "Only in shape \"row\" does a row key have one value of each cell.";
	foreach_int(attnum, mapping->keys[column->part].cell_inputs)
	{
		const char *obstacle = source_obstacle(htable_mapping_column(mapping, attnum));

		if (obstacle != NULL)
			return obstacle;
	}
	return NULL;
}

const HtableKeyPart *
htable_source_of_column(const HtableMapping *mapping, AttrNumber attnum)
{
	for (int i = mapping->nkeys; i < htable_parts_and_sources(mapping); i++)
	{
		if (mapping->keys[i].column->attnum == attnum)
			return &mapping->keys[i];
	}
	return NULL;
}

/* mapping->keys has room for all columns. */
static void
add_source(HtableMapping *mapping, const HtableColumn *cell)
{
	HtableColumn *column = palloc(sizeof(HtableColumn));
	HtableKeyPart *source = &mapping->keys[htable_parts_and_sources(mapping)];

	*column = (HtableColumn) {
		.attnum = cell->attnum,
		.name = cell->name,
		.kind = HTABLE_COLUMN_KEY,
		.typid = cell->typid,
		.typmod = -1,
		.collation = cell->collation,
		.codec = htable_codec_make(&source_options, getBaseType(cell->typid), -1, cell->name),
		.part = htable_parts_and_sources(mapping)
	};
	*source = (HtableKeyPart) {.column = column};
	htable_keypart_init(source, mapping, &source_options, false);
	mapping->nsources++;
}

void
htable_complete_derived_parts(HtableMapping *mapping, Relation rel)
{
	for (int i = 0; i < mapping->nkeys; i++)
	{
		HtableKeyPart *part = &mapping->keys[i];

		if (part->column->generated)
			part->cell_inputs = inputs_outside_key(mapping, rel, part->column);
		part->is_derived = part->column->derived && htable_derivation_obstacle(mapping, part->column) == NULL;
		if (!part->is_derived)
			continue;
		foreach_int(attnum, part->cell_inputs)
		{
			if (htable_source_of_column(mapping, attnum) == NULL)
				add_source(mapping, htable_mapping_column(mapping, attnum));
		}
	}
}
