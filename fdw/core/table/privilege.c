/*
 * privilege.c
 *		May messages and reports show the current role a row key or a value?
 *
 * A statement reads and writes more of a row than its role may select, as when it goes through
 * a view or has UPDATE on one column.  The rule is that of BuildIndexValueDescription: the role
 * needs SELECT on the table or on each of the columns, and no row security may apply to it.
 * A partition may also be read by the privileges on one of its ancestors.
 */
#include "table.h"

#include "catalog/partition.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/syscache.h"

Oid
htable_added_parent(Oid relid)
{
	if (get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE || !get_rel_relispartition(relid))
		return InvalidOid;
	if (htable_option_given(GetForeignTable(relid)->options, "added_parent") == NULL)
		return InvalidOid;
	return get_partition_parent(relid, true);
}

Oid			htable_copy_of_current_move = InvalidOid;

/* The copy has the rows of a table, but neither its row security nor, after a change, its owner. */
void
htable_refuse_copy_of_move(Oid relid)
{
	if (unlikely(htable_is_copy_of_move(relid)) && relid != htable_copy_of_current_move)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for foreign table %s", get_rel_name(relid)),
				 errdetail("It is internal to a concurrent move.")));
}

/* GRANT ON ALL TABLES reaches the partition, so its parent guards it.  Its owner needs it for moves and dumps. */
static Oid
guarding_parent(Oid relid, Oid role)
{
	Oid			parent = htable_added_parent(relid);

	if (!OidIsValid(parent) || has_privs_of_role(role, htable_owner_of_relation(relid)))
		return InvalidOid;
	return parent;
}

/* The statement may have named any ancestor. */
void
htable_check_truncate_on_parent(Oid relid)
{
	Oid			parent = guarding_parent(relid, GetUserId());

	if (!OidIsValid(parent))
		return;
	foreach_oid(ancestor_oid, get_partition_ancestors(relid))
	{
		if (pg_class_aclcheck(ancestor_oid, GetUserId(), ACL_TRUNCATE) == ACLCHECK_OK)
			return;
	}
	aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, get_rel_name(parent));
}

/* `columns` are those of the partition, as a range table has them.  The rules are those of ExecCheckOneRelPerms. */
static bool
parent_grants_columns(Oid parent, Oid relid, Oid role, AclMode mode, const Bitmapset *columns)
{
	for (int bit = -1; (bit = bms_next_member(columns, bit)) >= 0;)
	{
		AttrNumber	attnum = bit + FirstLowInvalidHeapAttributeNumber;
		AclResult	result;

		if (attnum == InvalidAttrNumber)
			result = pg_attribute_aclcheck_all(parent, role, mode, ACLMASK_ALL);
		else
			result = pg_attribute_aclcheck(parent, get_attnum(parent, get_attname(relid, attnum, false)), role, mode);
		if (result != ACLCHECK_OK)
			return false;
	}
	return !bms_is_empty(columns) || pg_attribute_aclcheck_all(parent, role, mode, ACLMASK_ANY) == ACLCHECK_OK;
}

bool
htable_statement_may_name_partition(const CompatPermission *needed, Oid role, bool raises)
{
	static const AclMode modes[] = {ACL_SELECT, ACL_INSERT, ACL_UPDATE};
	const Bitmapset *columns[] = {needed->selectedCols, needed->insertedCols, needed->updatedCols};
	Oid			parent = guarding_parent(needed->relid, role);
	AclMode		mode = needed->requiredPerms;

	if (!OidIsValid(parent))
		return true;
	for (int i = 0; i < lengthof(modes); i++)
	{
		if ((mode & modes[i]) != 0 && parent_grants_columns(parent, needed->relid, role, modes[i], columns[i]))
			mode &= ~modes[i];
	}
	return htable_may_name_partition(needed->relid, role, mode, raises);
}

bool
htable_may_name_partition(Oid relid, Oid role, AclMode mode, bool raises)
{
	Oid			parent = guarding_parent(relid, role);

	if (!OidIsValid(parent))
		return true;
	if (check_enable_rls(parent, role, true) != RLS_ENABLED)
	{
		bool		is_granted = mode == 0 || pg_class_aclmask(parent, role, mode, ACLMASK_ALL) == mode;

		if (!is_granted && raises)
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, get_rel_name(parent));
		return is_granted;
	}
	if (raises)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for foreign table %s", get_rel_name(relid)),
				 errdetail("Its parent \"%s\" has row security.", get_rel_name(parent)),
				 errhint("Name the parent instead.")));
	return false;
}

/* May the current role select the column `name`, or the whole table if `name` is NULL? */
static bool
role_may_select_column(Oid relid, const char *name)
{
	if (check_enable_rls(relid, InvalidOid, true) == RLS_ENABLED ||
		!htable_may_name_partition(relid, GetUserId(), ACL_SELECT, false))
		return false;
	return pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) == ACLCHECK_OK ||
		(name != NULL && pg_attribute_aclcheck(relid, get_attnum(relid, name), GetUserId(), ACL_SELECT) == ACLCHECK_OK);
}

static bool
may_select_via_table_or_ancestor(Oid relid, const char *name)
{
	if (role_may_select_column(relid, name))
		return true;
	foreach_oid(ancestor_oid, htable_partition_ancestors(relid))
	{
		if (role_may_select_column(ancestor_oid, name))
			return true;
	}
	return false;
}

Bitmapset *
htable_unreadable_columns(const HtableMapping *mapping)
{
	Bitmapset  *attnos = NULL;

	if (likely(may_select_via_table_or_ancestor(mapping->relid, NULL)))
		return NULL;
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && !may_select_via_table_or_ancestor(mapping->relid, mapping->columns[i]->name))
			attnos = bms_add_member(attnos, i + 1);
	}
	return attnos;
}

/* If the table has no key columns, only roles that may read the whole table may see the row key. */
bool
htable_may_read_key(const HtableMapping *mapping)
{
	if (likely(may_select_via_table_or_ancestor(mapping->relid, NULL)))
		return true;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (!may_select_via_table_or_ancestor(mapping->relid,
											  get_attname(mapping->relid, mapping->keys[i].column->attnum, true)))
			return false;
	}
	return mapping->nkeys > 0;
}

bool
htable_may_read_row_key_of_table(Oid relid)
{
	const HtableMapping *mapping;

	if (!SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)))
		return superuser();
	if (may_select_via_table_or_ancestor(relid, NULL))
		return true;
	LockRelationOid(relid, AccessShareLock);
	if (get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE)
		return false;
	mapping = htable_mapping_try(relid);
	return mapping != NULL && htable_may_read_key(mapping);
}

Oid
htable_owner_of_relation(Oid relid)
{
	return GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid));
}
