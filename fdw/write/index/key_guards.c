/*
 * key_guards.c
 *		Keeps rows from changing without the triggers of their foreign keys (foreign_keys/foreign_keys.h).
 *
 * Not noticed, as for indexes: other databases and programs.  VALIDATE CONSTRAINT warns of a TTL that they set.
 */
#include "maintain.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_trigger.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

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
	trigger->suffix = trigger->name + HTABLE_KEY_ID_LENGTH;
	for (int i = 0; i < form->tgnargs; i++, argument += strlen(argument) + 1)
		trigger->arguments = lappend(trigger->arguments, argument);
	return trigger;
}

/* Reads the current triggers, or with SnapshotAny those that a rollback may restore. */
static List *
read_triggers(Oid relid, const char *prefix, Snapshot snapshot)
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
	if (OidIsValid(relid))
		scan = systable_beginscan(catalog, TriggerRelidNameIndexId, true, snapshot, 3, keys);
	else
		scan = systable_beginscan(catalog, TriggerRelidNameIndexId, true, snapshot, 2, keys + 1);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		if (htable_is_key_trigger(NameStr(((Form_pg_trigger) GETSTRUCT(tuple))->tgname)) &&
			(snapshot != SnapshotAny || htable_rollback_may_restore(tuple)))
			triggers = lappend(triggers, read_trigger(tuple, RelationGetDescr(catalog)));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return triggers;
}

List *
htable_stored_key_triggers(Oid relid, const char *prefix)
{
	return read_triggers(relid, prefix, NULL);
}

bool
htable_is_key_trigger(const char *name)
{
	int			len = strlen(HTABLE_KEY_TRIGGER_PREFIX);

	if (strncmp(name, HTABLE_KEY_TRIGGER_PREFIX, len) != 0 ||
		len + strspn(name + len, "0123456789abcdef") != HTABLE_KEY_ID_LENGTH)
		return false;
	name += HTABLE_KEY_ID_LENGTH;
	return strcmp(name, "_from") == 0 || strcmp(name, "_to") == 0 || strcmp(name, "_end") == 0;
}

bool
htable_fkey_has_referring_table(const char *trigger_name)
{
	const char *name = psprintf("%.*s_from", HTABLE_KEY_ID_LENGTH, trigger_name);

	return read_triggers(InvalidOid, name, NULL) != NIL;
}

/* Any role can declare a table with keys.  So they refuse only a `writer` that their owner could drop, or warn. */
static void
refuse_bypass(Oid relid, Relation writer, const char *reason)
{
	bool		refuses = writer == NULL ||
		has_privs_of_role(GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid)),
						  writer->rd_rel->relowner);

	ereport(refuses ? ERROR : WARNING,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s the foreign keys of foreign table \"%s\"", refuses ? "cannot bypass" : "the statement bypasses",
					get_rel_name(relid)),
			 errdetail_internal("%s", reason),
			 errhint("Drop them in an earlier transaction. The view htable_foreign_keys lists them.")));
}

/* Has the table a foreign key, or with `only_referenced` one from another table?  ROLLBACK may bring one back. */
static bool
has_keys(Oid relid, bool only_referenced)
{
	List	   *triggers = htable_stored_key_triggers(relid, HTABLE_KEY_TRIGGER_PREFIX);
	List	   *names = NIL;

	foreach_ptr(HtableStoredTrigger, trigger,
				list_concat(triggers, read_triggers(relid, HTABLE_KEY_TRIGGER_PREFIX, SnapshotAny)))
		names = lappend(names, trigger->name);
	foreach_ptr(const char, name, names)
	{
		const char *from = psprintf("%.*s_from", HTABLE_KEY_ID_LENGTH, name);

		if (htable_list_has_name(names, from))
		{
			if (!only_referenced)
				return true;
		}
		else if (strcmp(name + HTABLE_KEY_ID_LENGTH, "_to") == 0 &&
				 (htable_fkey_has_referring_table(name) || read_triggers(InvalidOid, from, SnapshotAny) != NIL))
			return true;
	}
	return false;
}

/*
 * Returns the OIDs of the foreign tables with foreign keys on the connection's HBase table, other than `except`.  For a
 * change that no rollback undoes, it warns of such a table that the transaction has dropped.
 */
static List *
tables_with_keys(HtableConnection *connection, const char *table_name, Oid except, bool only_referenced, bool is_final)
{
	List	   *found = NIL;
	bool		has_dropped = false;

	foreach_ptr(const HtableIndexedTable, table, htable_exclusive_tables())
	{
		if (table->relid == except || strcmp(table->table_name, table_name) != 0 ||
			!has_keys(table->relid, only_referenced) ||
			htable_compare_cluster(htable_cluster_of(connection, table_name), table->serverid) == HTABLE_OTHER_CLUSTER)
			continue;
		if (get_rel_relkind(table->relid) == RELKIND_FOREIGN_TABLE)
			found = list_append_unique_oid(found, table->relid);
		else
			has_dropped = true;
	}
	if (has_dropped && is_final)
		ereport(WARNING,
				(errmsg("ROLLBACK would restore foreign keys that have not checked this change of HBase table \"%s\"",
						htable_host_text(table_name)),
				 errhint("After a rollback, run ALTER TABLE ... VALIDATE CONSTRAINT for the keys from and to the "
						 "foreign table that was dropped.")));
	return found;
}

void
htable_fkeys_before_write(HtableConnection *connection, Relation rel, const char *table_name, HtableWriteMode mode)
{
	List	   *others = tables_with_keys(connection, table_name, RelationGetRelid(rel), false,
										  mode != HTABLE_WRITE_TRANSACTION);

	foreach_oid(keyed_relid, others)
		refuse_bypass(keyed_relid, rel,
					  psprintf("Foreign table \"%s\" writes the same HBase table.", RelationGetRelationName(rel)));
	if (mode != HTABLE_WRITE_TRANSACTION && rel->rd_rel->relhastriggers && has_keys(RelationGetRelid(rel), false))
		refuse_bypass(RelationGetRelid(rel), rel, "Only write mode \"transaction\" can undo a violation.");
}

void
htable_fkeys_before_truncate(HtableConnection *connection, Relation rel)
{
	const char *table_name = htable_hbase_table_of(RelationGetRelid(rel));

	foreach_oid(keyed_relid, tables_with_keys(connection, table_name, InvalidOid, true, true))
		refuse_bypass(keyed_relid, rel, "TRUNCATE would leave the referring rows, unlike DELETE.");
}

void
htable_fkeys_before_family_loss(HtableConnection *connection, const char *table_name, rc_bytes family)
{
	foreach_oid(keyed_relid, tables_with_keys(connection, table_name, InvalidOid, false, true))
	{
		table_close(table_open(keyed_relid, AccessShareLock), NoLock);
		if (htable_mapping_reads_family(htable_mapping_make(keyed_relid), family))
			refuse_bypass(keyed_relid, NULL, "A TTL or the loss of a column family removes rows without checks.");
		if (read_triggers(keyed_relid, HTABLE_KEY_TRIGGER_PREFIX, SnapshotAny) != NIL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot drop a family or set a TTL in HBase table \"%s\" after a change of its "
							"foreign keys", htable_host_text(table_name)),
					 errdetail("ROLLBACK could restore a key that needs the column family."),
					 errhint("End the transaction first.")));
	}
}

/* The checks of a key fail while its HBase table is missing, so nothing goes wrong unnoticed. */
void
htable_fkeys_before_drop(HtableConnection *connection, const char *table_name)
{
	foreach_oid(keyed_relid, tables_with_keys(connection, table_name, InvalidOid, true, true))
		ereport(WARNING,
				(errmsg("rows that refer to foreign table \"%s\" lose their referenced rows",
						get_rel_name(keyed_relid)),
				 errhint("Drop the foreign keys, which the view htable_foreign_keys lists.")));
}
