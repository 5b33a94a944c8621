/*
 * key_guards.c
 *		Keeps rows from changing without the triggers of their foreign keys (references/references.h).
 *
 * Not noticed, as for indexes: other databases and programs, and a TTL that they set.
 */
#include "maintain.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_trigger.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

static HtableStoredTrigger *
read_trigger(HeapTuple tuple, TupleDesc desc)
{
	Form_pg_trigger form = (Form_pg_trigger) GETSTRUCT(tuple);
	HtableStoredTrigger *trigger = palloc_object(HtableStoredTrigger);
	bool		is_null;
	char	   *argument = VARDATA(DatumGetByteaPCopy(heap_getattr(tuple, Anum_pg_trigger_tgargs, desc, &is_null)));
	Datum		condition = heap_getattr(tuple, Anum_pg_trigger_tgqual, desc, &is_null);

	*trigger = (HtableStoredTrigger) {
		form->oid, form->tgrelid, form->tgfoid, pstrdup(NameStr(form->tgname)),
		.is_clone = OidIsValid(form->tgparentid),.condition = is_null ? NULL : TextDatumGetCString(condition)
	};
	trigger->suffix = trigger->name + strnlen(trigger->name, HTABLE_KEY_ID_LENGTH);
	for (int i = 0; i < form->tgnargs; i++, argument += strlen(argument) + 1)
		trigger->arguments = lappend(trigger->arguments, argument);
	return trigger;
}

List *
htable_stored_key_triggers(Oid relid, const char *prefix)
{
	Relation	catalog = table_open(TriggerRelationId, AccessShareLock);
	List	   *triggers = NIL;
	NameData	bounds[2];
	ScanKeyData keys[3];
	SysScanDesc scan;
	HeapTuple	tuple;

	namestrcpy(&bounds[0], prefix);
	namestrcpy(&bounds[1], psprintf("%s~", prefix));
	ScanKeyInit(&keys[0], Anum_pg_trigger_tgrelid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	ScanKeyInit(&keys[1], Anum_pg_trigger_tgname, BTGreaterEqualStrategyNumber, F_NAMEGE, NameGetDatum(&bounds[0]));
	ScanKeyInit(&keys[2], Anum_pg_trigger_tgname, BTLessStrategyNumber, F_NAMELT, NameGetDatum(&bounds[1]));
	scan = systable_beginscan(catalog, TriggerRelidNameIndexId, true, NULL, OidIsValid(relid) ? 3 : 2,
							  OidIsValid(relid) ? keys : keys + 1);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		triggers = lappend(triggers, read_trigger(tuple, RelationGetDescr(catalog)));
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return triggers;
}

bool
htable_is_key_trigger(const char *name)
{
	return strncmp(name, HTABLE_KEY_TRIGGER_PREFIX, strlen(HTABLE_KEY_TRIGGER_PREFIX)) == 0 &&
		strlen(name) > HTABLE_KEY_ID_LENGTH;
}

static void
refuse_bypass(Oid relid, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot bypass the foreign keys of foreign table \"%s\"", get_rel_name(relid)),
			 errdetail_internal("%s", reason),
			 errhint("Drop them first. The view htable_foreign_keys lists them.")));
}

/* Has the table a foreign key, or with `only_referenced` one from another table? */
static bool
has_keys(Oid relid, bool only_referenced)
{
	ListCell   *lc;

	foreach(lc, htable_stored_key_triggers(relid, HTABLE_KEY_TRIGGER_PREFIX))
	{
		const HtableStoredTrigger *trigger = lfirst(lc);

		if (!only_referenced ||
			(strcmp(trigger->suffix, "_to") == 0 &&
			 htable_stored_key_triggers(relid, psprintf("%.*s_from", HTABLE_KEY_ID_LENGTH, trigger->name)) == NIL))
			return true;
	}
	return false;
}

/* Returns a foreign table with foreign keys on the connection's HBase table, other than `except`; or InvalidOid. */
static Oid
table_with_keys(HtableConnection *connection, const char *table_name, Oid except, bool only_referenced)
{
	ListCell   *lc;

	foreach(lc, htable_exclusive_tables())
	{
		const HtableIndexedTable *table = lfirst(lc);

		if (table->relid != except && strcmp(table->table_name, table_name) == 0 &&
			has_keys(table->relid, only_referenced) &&
			htable_compare_cluster(htable_cluster_of(connection, table_name), table->serverid) != HTABLE_OTHER_CLUSTER)
			return table->relid;
	}
	return InvalidOid;
}

void
htable_keys_before_write(HtableConnection *connection, Relation rel, const char *table_name, HtableWriteMode mode)
{
	Oid			other = table_with_keys(connection, table_name, RelationGetRelid(rel), false);

	if (OidIsValid(other))
		refuse_bypass(other, psprintf("Foreign table \"%s\" writes the same HBase table.",
									  RelationGetRelationName(rel)));
	if (mode != HTABLE_WRITE_TRANSACTION && rel->trigdesc != NULL && has_keys(RelationGetRelid(rel), false))
		refuse_bypass(RelationGetRelid(rel), "Only write mode \"transaction\" can undo a write that violates one.");
}

void
htable_keys_before_removal(HtableConnection *connection, const char *table_name, const rc_bytes *family)
{
	Oid			relid = table_with_keys(connection, table_name, InvalidOid, family == NULL);

	if (!OidIsValid(relid))
		return;
	table_close(table_open(relid, AccessShareLock), NoLock);
	if (family == NULL || htable_mapping_reads_family(htable_mapping_make(relid), *family))
		refuse_bypass(relid, "Rows would be removed without the checks and actions of a DELETE.");
}

/* The checks of a key fail while its HBase table is missing, so nothing goes wrong unnoticed. */
void
htable_keys_before_drop(HtableConnection *connection, const char *table_name)
{
	Oid			relid = table_with_keys(connection, table_name, InvalidOid, true);

	if (OidIsValid(relid))
		ereport(WARNING,
				(errmsg("rows that refer to foreign table \"%s\" lose their referenced rows", get_rel_name(relid)),
				 errhint("Drop the foreign keys, which the view htable_foreign_keys lists.")));
}
