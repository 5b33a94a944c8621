/*
 * sign_stage.c
 *		The stage that returns the cells of one row in the order of their signed qualifiers.
 *
 * HBase sorts negative numbers behind the others, so they are read first, by a read of their own.
 */
#include "source.h"

typedef struct SignStage
{
	HtableSource source;
	HtableRequest request;
	MemoryContext context;		/* Lasts until the next rescan. */
	bool		is_negative;	/* The open read is that of the negative qualifiers. */
	rc_row		row;
} SignStage;

static bool
open_read_of_sign(SignStage *stage, bool is_negative)
{
	MemoryContext caller = MemoryContextSwitchTo(stage->context);
	HtableRequest request = stage->request;
	bool		is_open;

	stage->is_negative = is_negative;
	request.test = htable_filterplan_limit_to_sign(request.test, stage->source.desc->mapping->qualifier, is_negative);
	is_open = request.test != NULL && htable_source_open(stage->source.input, &request);
	MemoryContextSwitchTo(caller);
	return is_open;
}

static bool
sign_stage_open(HtableSource *source, HtableRequest *request)
{
	SignStage  *stage = (SignStage *) source;

	stage->request = *request;
	stage->context = CurrentMemoryContext;
	return open_read_of_sign(stage, true) || open_read_of_sign(stage, false);
}

/* Uncommitted cells, and those of a read without a filter, have either sign. */
static const rc_row *
cells_of_current_sign(SignStage *stage, const rc_row *whole)
{
	size_t		n = 0;

	while (n < whole->ncells &&
		   (whole->cells[n].qualifier.len == 0 || !IS_HIGHBIT_SET(whole->cells[n].qualifier.data[0])))
		n++;
	stage->row = *whole;
	if (stage->is_negative)
	{
		stage->row.cells += n;
		stage->row.ncells -= n;
	}
	else
		stage->row.ncells = n;
	return &stage->row;
}

static bool
sign_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	SignStage  *stage = (SignStage *) source;

	do
	{
		while (htable_source_next(source->input, row))
		{
			if ((row->cells = cells_of_current_sign(stage, row->cells))->ncells > 0)
				return true;
		}
		if (row->awaited != NULL || !stage->is_negative)
			return false;
		htable_source_each(source->input, close, HTABLE_CLOSE_RUN);
	} while (open_read_of_sign(stage, false));
	return false;
}

const HtableSourceOps htable_sign_stage = {sizeof(SignStage),.open = sign_stage_open,.next = sign_stage_next_row};
