/*
 * role_setting.c
 *		Settings that apply only to the statements of the role that has set them.
 *
 * A value carries its origin as the setting's "extra", which PostgreSQL saves and restores with it.
 * Another role's code gets the default of the installation or database instead.  SECURITY.md has
 * the rules.
 */
#include "base.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rls.h"
#include "utils/syscache.h"

/* Returns the role of a running SECURITY DEFINER function or maintenance command, else InvalidOid. */
static Oid
current_security_definer_role(void)
{
	if (InLocalUserIdChange() || InSecurityRestrictedOperation())
		return GetUserId();
	return InvalidOid;
}

int
htable_trigger_depth(void)
{
	LOCAL_FCINFO(call, 0);

	InitFunctionCallInfoData(*call, NULL, 0, InvalidOid, NULL, NULL);
	return DatumGetInt32(pg_trigger_depth(call));
}

/* ---- the origin of a value ---- */

bool
htable_role_setting_check(HtableRoleSetting *setting, int64 value, void **extra, GucSource source)
{
	HtableRoleValue *new = compat_guc_alloc(sizeof(HtableRoleValue));
	bool		is_defined = setting->name != NULL;

	/*
	 * Statements such as ALTER SYSTEM only validate a file's value.  A line removed from the file arrives as
	 * PGC_S_DEFAULT.
	 */
	bool		only_validates = is_defined && ActivePortal != NULL;
	GucSource	rank = Max(source, PGC_S_FILE);

	if (new == NULL)
		return false;
	*new = (HtableRoleValue) {.value = value,.source = source};
	*extra = new;
	if (source == PGC_S_SESSION && is_defined && !InitializingParallelWorker)
	{
		new->role = current_security_definer_role();
		new->trigger_depth = htable_trigger_depth();
	}
	else if (source <= PGC_S_DATABASE && rank >= setting->default_source && !only_validates)
	{
		setting->default_value = value;
		setting->default_source = rank;
	}
	return true;
}

static bool
function_has_set_clause(HeapTuple function, TupleDesc desc, const char *name)
{
	bool		isnull;
	Datum		clauses = heap_getattr(function, Anum_pg_proc_proconfig, desc, &isnull);
	const char *prefix = psprintf("%s=", name);
	Datum	   *items = NULL;
	int			n = 0;

	if (!isnull)
		deconstruct_array(DatumGetArrayTypeP(clauses), TEXTOID, -1, false, TYPALIGN_INT, &items, NULL, &n);
	for (int i = 0; i < n; i++)
	{
		if (pg_strncasecmp(TextDatumGetCString(items[i]), prefix, strlen(prefix)) == 0)
			return true;
	}
	return false;
}

/* May the function be on this call stack?  The stack shows a function as name(...) or "name", unless it is in C. */
static bool
function_may_be_on_call_stack(Form_pg_proc function, const char *stack)
{
	const char *name = NameStr(function->proname);

	return (function->prosecdef && function->prolang == ClanguageId) ||
		strstr(stack, psprintf("%s(", quote_identifier(name))) != NULL ||
		strstr(stack, psprintf("\"%s\"", name)) != NULL;
}

/*
 * Does the role's running SECURITY DEFINER function, or without a role the running trigger, have a SET clause for
 * the setting?  A caller can add names to the call stack, so all candidates must have such a clause.
 */
static bool
running_function_sets_guc(Oid role, const char *name)
{
	const char *stack = GetErrorContextStack();
	Relation	catalog = table_open(ProcedureRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	tuple;
	bool		sets = false;

	while (stack != NULL && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_proc function = (Form_pg_proc) GETSTRUCT(tuple);
		bool		is_candidate;

		if (OidIsValid(role))
			is_candidate = function->prosecdef && function->proowner == role;
		else
			is_candidate = function->prorettype == TRIGGEROID;
		if (!is_candidate || !function_may_be_on_call_stack(function, stack))
			continue;
		sets = function_has_set_clause(tuple, RelationGetDescr(catalog), name);
		if (!sets)
			break;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return sets;
}

/*
 * Completes a setting's definition.  No hook has seen who set a value before the library was loaded.  Such a value
 * counts as the session's, unless a function's SET clause explains it.
 */
void
htable_role_setting_finish_define(HtableRoleSetting *setting, const char *name)
{
	HtableRoleValue *current = setting->current;

	setting->name = name;
	if (current->source != PGC_S_SESSION || InitializingParallelWorker ||
		(!OidIsValid(current_security_definer_role()) && htable_trigger_depth() == 0))
		return;
	if (!InSecurityRestrictedOperation() && running_function_sets_guc(current_security_definer_role(), name))
	{
		current->role = current_security_definer_role();
		current->trigger_depth = htable_trigger_depth();
	}
	else
		current->origin_unknown = true;
}

/* ---- where a value applies ---- */

/*
 * Returns the role that counts as having set the value.  The session's own statements also use a value that a
 * function has left behind.
 */
static Oid
role_that_set_value(const HtableRoleValue *current)
{
	if (OidIsValid(current->role) && OidIsValid(current_security_definer_role()))
		return current->role;
	return GetOuterUserId();
}

/* Could the role have run the statement itself, without the views and rules that it came from? */
static bool
role_may_run_query_without_views(Oid role, EState *estate)
{
	foreach_ptr(RangeTblEntry, rte, estate->es_range_table)
	{
		AclMode		required = compat_required_privileges(estate, rte);

		if (required != 0 &&
			(pg_class_aclmask(rte->relid, role, required, ACLMASK_ALL) != required ||
			 check_enable_rls(rte->relid, role, true) == RLS_ENABLED))
			return false;
	}
	return estate->es_plannedstmt == NULL || estate->es_plannedstmt->canSetTag;
}

int64
htable_setting_for_current_role(const HtableRoleSetting *setting, Oid relid)
{
	HtableRoleValue *current = setting->current;
	Oid			role;

	if (likely(current->value == setting->default_value))
		return current->value;
	role = role_that_set_value(current);
	if (has_privs_of_role(role, GetUserId()) &&
		(!OidIsValid(relid) || htable_trigger_depth() <= current->trigger_depth ||
		 has_privs_of_role(role, GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid)))))
		return current->value;
	if (current->origin_unknown)
		ereport(WARNING,
				(errmsg("parameter \"%s\" is ignored in this function", setting->name),
				 errdetail("It was set before the library was loaded, so it counts as the caller's."),
				 errhint("If the function sets it, add htable_fdw to \"session_preload_libraries\".")));
	current->origin_unknown = false;
	return setting->default_value;
}

bool
htable_role_setting_applies_via_view(const HtableRoleSetting *setting, EState *estate, Oid userid)
{
	Oid			role = role_that_set_value(setting->current);

	return has_privs_of_role(role, userid) || role_may_run_query_without_views(role, estate);
}
