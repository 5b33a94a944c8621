/*
 * foreign_keys.h
 *		Foreign keys from and to exclusive tables.
 *
 * PostgreSQL cannot restore a foreign key constraint of a foreign table, so such a key is a set of ordinary triggers.
 * They are its only stored state: PostgreSQL follows renames, and pg_dump restores them.  Read key_triggers.c for
 * their format, and key_events.c for what they do.  The refusals of writes are in index/key_guards.c.
 */
#ifndef HTABLE_FOREIGN_KEYS_H
#define HTABLE_FOREIGN_KEYS_H

#include "fdw/ddl/indexes/indexes.h"

#include "commands/event_trigger.h"
#include "executor/spi.h"

/* One of a key's two tables.  For a table with an added parent, it is the parent. */
typedef struct HtableFkeyEnd
{
	Oid			relid;
	List	   *columns;		/* The names, as String nodes.  Both ends have as many. */
	Oid			trigger;		/* The row trigger, once the key is stored. */
} HtableFkeyEnd;

typedef struct HtableForeignKey
{
	char	   *id;				/* The common beginning of the triggers' names. */
	char	   *name;
	HtableFkeyEnd from;			/* The referring table. */
	HtableFkeyEnd to;			/* The referenced table. */
	char		on_delete;		/* FKCONSTR_ACTION_... */
	char		on_update;
	bool		is_deferrable;
	bool		is_deferred;	/* INITIALLY DEFERRED. */
	bool		is_valid;
	char	   *comment;
} HtableForeignKey;

/* ---- key_triggers.c ---- */

/* Returns the triggers' function, or InvalidOid if the database lacks it. */
extern Oid	htable_fkey_function(void);

/* Return the table that stores the rows of a key's table, and its owner. */
extern Oid	htable_fkey_storage(Oid relid);
extern Oid	htable_fkey_owner(Oid relid);

/* Return a new ID that sorts as the OID does, and the ID in a trigger's name. */
extern char *htable_new_key_id(Oid age);
extern char *htable_fkey_id_of(const char *trigger_name);

/* Return the key with this ID, or the table's referring key with this name; NULL if none has both its row triggers. */
extern HtableForeignKey *htable_load_key(const char *id);
extern HtableForeignKey *htable_fkey_named(Oid relid, const char *name);

/* Returns the keys from and to a table, or with InvalidOid all. */
extern List *htable_fkeys_of_table(Oid relid);

/* Create the triggers; store a change of name, timing or validity; and drop the triggers, whoever owns their tables. */
extern void htable_store_key(const HtableForeignKey *key);
extern void htable_store_key_arguments(const HtableForeignKey *key);
extern void htable_drop_key_triggers(const char *id);

/* If so, dropping a key of the table takes ACCESS EXCLUSIVE, and thus waits for the dump. */
extern bool htable_table_may_be_dumped(Oid relid);

/* Drops PostgreSQL's own constraint between two ordinary tables.  As with the triggers, only writers are locked out. */
extern void htable_drop_key_constraint(const HtableForeignKey *key, Oid constraint);

/* Return SQL: the qualified name of a table, an action, and what follows a constraint's name. */
extern char *htable_fkey_table_sql(Oid relid);
extern const char *htable_fkey_action_sql(char action);
extern char *htable_fkey_definition_sql(const HtableForeignKey *key);

/* ---- key_queries.c ---- */

typedef enum HtableFkeyQuery
{
	HTABLE_KEY_LOCK_REFERENCED,
	HTABLE_KEY_FIND_REFERRING,
	HTABLE_KEY_DELETE_REFERRING,
	HTABLE_KEY_SET_NULL,
	HTABLE_KEY_SET_NEW_VALUES,
	HTABLE_KEY_QUERIES
} HtableFkeyQuery;

/* A row trigger of a key, on the table that stores the rows.  It lasts at least until the transaction ends. */
typedef struct HtableFkeyTrigger
{
	HtableForeignKey *key;
	const HtableFkeyEnd *end;	/* &key->from or &key->to. */
	Oid			storage;
	List	   *attnums;		/* Of the end's columns in `storage`. */
	List	   *types;			/* Their types, without domains.  Serialized values are read only as these. */
	List	   *row_key;		/* The attnums of the row key, if `storage` is in HBase. */
	bool		refers_to_hbase;
	SPIPlanPtr	plans[HTABLE_KEY_QUERIES];	/* For the values of one row. */
} HtableFkeyTrigger;

/* Returns NULL if the trigger has been dropped, or its key has no referring table.  Raises 55000 for other gaps. */
extern HtableFkeyTrigger *htable_fkey_trigger(Oid trigger);

/* Returns the condition that "t" and `alias` are equal in these columns.  No search_path affects its meaning. */
extern char *htable_fkey_join_sql(const HtableFkeyEnd *end, const char *alias);

/* Appends the values of these columns in the form that the next two functions take.  Equal bytes mean equal values. */
extern void htable_serialize_key_values(StringInfo into, TupleTableSlot *slot, const List *attnums);

/*
 * Runs a query for a list of serialized values, and returns the number of rows that it has met.  SET_NEW_VALUES takes
 * one member, in which the new values follow the old.  `sees_latest` overrides the transaction's snapshot.
 */
extern uint64 htable_run_key_query(HtableFkeyTrigger *trigger, HtableFkeyQuery query, const List *rows,
								   bool sees_latest);
extern void htable_raise_key_violation(const HtableFkeyTrigger *trigger, char *values, bool restricts);

/* Raise 23503 if a row violates the key, and 0A000 if the referring table has any row. */
extern void htable_validate_key(const HtableForeignKey *key);
extern void htable_check_key_after_truncate(const HtableForeignKey *key);

/* The OIDs of the innermost TRUNCATE's tables.  NULL if none is running, or if it has loaded the library. */
extern List **htable_truncated_tables;

/* Checks the local tables of a TRUNCATE before it empties these Relations, which cannot be undone. */
extern void htable_check_keys_within_truncate(const List *foreign_tables);

/* ---- key_events.c ---- */

/* SET CONSTRAINTS for one key, or with NULL for all. */
extern void htable_set_key_deferred(const char *id, bool is_deferred);

/* Runs the deferred checks of one key, or with NULL of all. */
extern void htable_run_deferred_key_checks(const char *id);

/* Runs the key's deferred checks, and drops it. */
extern void htable_drop_key(const HtableForeignKey *key);

/* Call before a statement with a data-modifying WITH runs. */
extern void htable_fkeys_note_modifying_cte(const PlannedStmt *statement, CommandId command);

extern void htable_fkeys_before_commit(bool is_prepare);

/* Forgets what an aborted subtransaction has done, or with InvalidSubTransactionId the ended transaction. */
extern void htable_forget_key_events(SubTransactionId since);

/* ---- key_rules.c ---- */

/* Resolves a constraint's columns and name, with PostgreSQL's errors. */
extern HtableForeignKey *htable_fkey_of_constraint(Oid from, Oid to, const Constraint *constraint);

/* Return why triggers cannot enforce the constraint, or why the table can have no key; or NULL. */
extern const char *htable_why_key_is_unsupported(const HtableForeignKey *key, const Constraint *constraint);
extern const char *htable_why_table_cannot_have_keys(Oid relid);
extern void htable_refuse_key(const char *name, const char *reason) pg_attribute_noreturn();

/* Are the referenced columns unique, even without the index of this name? */
extern bool htable_fkey_has_unique_index(const HtableForeignKey *key, const char *without);

/* Raises 42710 if the table has a constraint or key of this name. */
extern void htable_claim_key_name(Oid relid, const char *name);

/* Asks the master, and warns if the referenced table, which must be in HBase and locked, has been given a TTL. */
extern void htable_warn_if_referenced_rows_expire(const HtableForeignKey *key);

/* Raises 0A000 if an altered table splits the row key around a key's column anew, or has a second column for it. */
extern void htable_check_changed_columns(const HtableMapping *before, const HtableForeignKey *key);

/* Raises 0A000 if an altered table has lost a column family, or gained one with a TTL.  Has it gained any other? */
extern bool htable_check_changed_families(const HtableMapping *before, const char *key_name);

/* Checks and stores a key, without reading rows.  The constraint is NULL if the key has been stored before. */
extern void htable_add_key(const HtableForeignKey *key, const Constraint *constraint);

/* ---- key_commands.c ---- */

/* Runs the part of a statement that needs the utility hook, and returns the rest, or NULL. */
extern Node *htable_fkeys_before_utility(Node *stmt);

/* Raises an error if the statement has undermined a key. */
extern void htable_verify_keys_after(const Node *stmt);

extern void htable_fkeys_on_ddl_event(const EventTriggerData *event);
extern void htable_fkey_commands_before_commit(void);
extern void htable_forget_key_commands(SubTransactionId since);

#endif
