/*
 * mirror_view.c
 *		The view htable_mirrors.  It asks neither HBase nor the workers, so it answers
 *		whatever is stuck.
 */
#include "mirror.h"

#include "access/xlog.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

enum
{
	VIEW_LOCAL, VIEW_FOREIGN, VIEW_STATE, VIEW_WAITING, VIEW_DELAY, VIEW_CHANGED, VIEW_COMPARED, VIEW_HEALED, VIEW_PEER,
	VIEW_WARNING, VIEW_ERROR, VIEW_COLUMNS
};

PG_FUNCTION_INFO_V1(htable_mirrors);

static bool
runs(HtableWorker worker)
{
	return htable_mirror_is_served() && htable_worker_runs(worker);
}

static const char *
state_of(const HtableMirror *mirror)
{
	if (!RecoveryInProgress() && !runs(HTABLE_FOLLOWER))
		return "stopped";
	if (mirror->error != NULL)
		return "failed";
	return mirror->comparing ? "comparing" : "following";
}

static void
append_line(StringInfo out, const char *line)
{
	if (line != NULL)
		appendStringInfo(out, "%s%s", out->len > 0 ? "\n" : "", line);
}

static const char *
warnings_of(const HtableMirror *mirror)
{
	StringInfoData out;

	initStringInfo(&out);
	if (!RecoveryInProgress() && !runs(HTABLE_RECEIVER))
		append_line(&out, psprintf("HBase keeps its logs, since no receiver runs. In HBase's shell remove_peer '%s' frees them.", mirror->peer));
	for (int trouble = 0; trouble < HTABLE_TROUBLES && htable_mirror_is_served(); trouble++)
		append_line(&out, htable_trouble_get(trouble));
	append_line(&out, mirror->warning != NULL ? mirror->warning : htable_queue_warning(mirror));
	return out.data;
}

static void
put_mirror(const ReturnSetInfo *result, const HtableMirror *mirror)
{
	HtableWaiting waiting = htable_queue_count(mirror, PG_INT64_MAX);
	Interval	delay = {.time = waiting.rows > 0 ? GetCurrentTimestamp() - waiting.oldest : 0};
	const char *warnings = warnings_of(mirror);
	bool		nulls[VIEW_COLUMNS] = {
		[VIEW_CHANGED] = mirror->changed_at == 0,[VIEW_WARNING] = warnings[0] == '\0',[VIEW_ERROR] = mirror->error == NULL
	};
	Datum		values[VIEW_COLUMNS] = {
		[VIEW_LOCAL] = ObjectIdGetDatum(mirror->local),
		[VIEW_FOREIGN] = ObjectIdGetDatum(mirror->foreign),
		[VIEW_STATE] = CStringGetTextDatum(state_of(mirror)),
		[VIEW_WAITING] = Int64GetDatum(waiting.rows),
		[VIEW_DELAY] = PointerGetDatum(&delay),
		[VIEW_CHANGED] = TimestampTzGetDatum(mirror->changed_at),
		[VIEW_COMPARED] = TimestampTzGetDatum(mirror->compared_at),
		[VIEW_HEALED] = Int64GetDatum(mirror->healed),
		[VIEW_PEER] = CStringGetTextDatum(mirror->peer),
		[VIEW_WARNING] = CStringGetTextDatum(warnings),
		[VIEW_ERROR] = CStringGetTextDatum(mirror->error != NULL ? mirror->error : "")
	};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Errors may quote rows, so a mirror is shown to those who may see its owner's queries. */
Datum
htable_mirrors(PG_FUNCTION_ARGS)
{
	List	   *mirrors = htable_mirror_whole();
	ListCell   *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach(lc, mirrors)
		if (htable_session_may_see(htable_mirror_owner(((HtableMirror *) lfirst(lc))->local)))
			put_mirror((ReturnSetInfo *) fcinfo->resultinfo, lfirst(lc));
	return (Datum) 0;
}
