/*
 * source.c
 *		Makes and opens the stages of a pipeline, and finds the source of a foreign table.
 */
#include "source.h"

const HtableSourceMethods *
htable_source_methods(const HtableMapping *mapping)
{
	static const HtableSourceMethods *const methods[] = {
		[HTABLE_SOURCE_SERVERS] = &htable_server_source,
		[HTABLE_SOURCE_SNAPSHOT] = &htable_snapshot_source
	};

	return methods[mapping->options->can->kind];
}

HtableSource *
htable_stage_create(const HtableSourceOps *ops, HtableScanDesc *desc, HtableSource *input)
{
	HtableSource *source = palloc0(ops->size);

	*source = (HtableSource) {ops, desc, input};
	if (ops->begin != NULL)
		ops->begin(source);
	return source;
}

HtableSource *
htable_stages_create_like(const HtableSource *top)
{
	if (top == NULL)
		return NULL;
	return htable_stage_create(top->ops, top->desc, htable_stages_create_like(top->input));
}

bool
htable_source_open(HtableSource *source, HtableRequest *request)
{
	while (source->ops->open == NULL)
		source = source->input;
	return source->ops->open(source, request);
}
