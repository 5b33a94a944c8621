/*
 * move_setup.c
 *		What a move needs of the database's set-up, so that neither the application nor the backups lose by it.
 */
#include "table_move.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* The backend in clients/django puts this word into the comment of django_migrations. */
#define DJANGO_MARK	"htable_django"

/*
 * Privileges on a parent also reach the table, and a group's user mapping does not serve its members.  A predefined
 * role or a superuser counts only as a grantee.
 */
static void
require_user_mappings(const HtableTableMove *move)
{
	const char *server = GetForeignServer(move->serverid)->servername;
	List	   *roles = htable_move_run_sql(move,
		"WITH RECURSIVE up (oid) AS (SELECT $1 UNION SELECT inhparent FROM pg_inherits JOIN up ON inhrelid = up.oid) "
		"SELECT string_agg(name, ', ' ORDER BY name) FROM (SELECT oid, quote_ident(rolname), rolsuper FROM pg_roles "
		"UNION ALL SELECT 0, 'PUBLIC', false) AS r (role, name, is_superuser) "
		"WHERE NOT EXISTS (SELECT FROM pg_user_mappings WHERE srvid = %u AND umuser IN (0, role)) "
		"AND EXISTS (SELECT FROM up JOIN pg_class USING (oid) WHERE role IN (SELECT grantee FROM aclexplode(relacl)) "
		"  OR name !~ '^pg_' AND NOT is_superuser AND (has_any_column_privilege(role, oid, 'SELECT, INSERT, UPDATE') "
		"    OR has_table_privilege(role, oid, 'DELETE, TRUNCATE')))", move->serverid);

	if (roles != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("roles with privileges on table \"%s\" have no user mapping for server \"%s\"",
						move->relname, server),
				 errdetail("After the move they could not use the table or its parents: %s.", (char *) linitial(roles)),
				 errhint("Create a user mapping for each of them, or run: CREATE USER MAPPING FOR PUBLIC SERVER %s;",
						 quote_identifier(server))));
}

/* A mere check has not lifted the foreign keys that are constraints. */
static bool
has_keys_besides_row_key(const HtableTableMove *move)
{
	bool		found = move->foreign_keys != NIL ||
		htable_query(move->relid, "SELECT 1 FROM pg_constraint WHERE contype = 'f' AND $1 IN (conrelid, confrelid)");

	foreach_ptr(HtableIndexDefinition, definition, move->indexes)
		found |= definition->is_unique;
	return found;
}

/* Of several tables django_migrations, the one beside the table decides, or else any with the mark. */
static void
require_django_backend(const HtableTableMove *move)
{
	List	   *unmarked = htable_move_run_sql(move,
		"SELECT name FROM (SELECT oid::regclass, concat(obj_description(oid, 'pg_class')) ~ '" DJANGO_MARK "' "
		"FROM pg_class WHERE relname = 'django_migrations' AND relpersistence <> 't' "
		"ORDER BY relnamespace <> %u, 2 DESC LIMIT 1) AS m (name, is_marked) WHERE NOT is_marked",
		get_rel_namespace(move->relid));

	if (unmarked != NIL && has_keys_besides_row_key(move))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("Django's own backend would not see the foreign keys and unique constraints of table \"%s\"",
						move->relname),
				 errdetail("A migration that changes or removes one would silently leave it in place."),
				 errhint("Install the directory clients/django of htable_fdw's source with pip, set Django's ENGINE to "
						 "\"htable_django\", and run \"migrate\". If Django does not manage the table, run: "
						 "COMMENT ON TABLE %s IS '" DJANGO_MARK "';", (char *) linitial(unmarked))));
}

void
htable_move_check_setup(const HtableTableMove *move)
{
	require_user_mappings(move);
	require_django_backend(move);
	htable_require_decision_on_backups(move->relid);
}

char *
htable_move_default_table_name(Oid relid, const char *server_name)
{
	const char *own = htable_own_namespace(get_foreign_server_oid(server_name, false));

	if (own == NULL || strcmp(own, "default") == 0)
		return get_rel_name(relid);
	return psprintf("%s:%s", htable_host_text(own), get_rel_name(relid));
}
