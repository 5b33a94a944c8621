/*
 * index_like.c
 *		Refuses a CREATE TABLE whose LIKE clause would silently omit the keys and indexes that its source has in HBase.
 *
 * The object access hook calls the check.  By then PostgreSQL has made its own checks and has locked the sources, so
 * none of them is being moved, and the new table does not yet hide a source with its name.
 */
#include "index_parse.h"
#include "fdw/write/apply/apply.h"

#include "access/relation.h"
#include "catalog/namespace.h"

/* A parent shows the row key and the indexes that are not unique, and PostgreSQL copies these. */
static bool
like_would_omit_indexes(Oid source)
{
	Oid			under_parent = htable_table_under_parent(source);
	bool		is_parent = OidIsValid(under_parent);
	Oid			relid = is_parent ? under_parent : source;
	const HtableMapping *mapping;
	bool		omits;

	if (!htable_is_hbase_foreign_table(relid))
		return false;
	omits = !is_parent && (mapping = htable_mapping_try(relid)) != NULL && htable_key_constraint_name(mapping) != NULL;
	foreach_ptr(HtableIndexDefinition, definition, htable_load_index_definitions(relid))
		omits |= !is_parent || definition->is_unique;
	return omits;
}

/* PostgreSQL notes the table in the clause, but transforms a copy of a cached statement. */
static Oid
source_of_like(const TableLikeClause *like)
{
	return OidIsValid(like->relationOid) ? like->relationOid : RangeVarGetRelid(like->relation, NoLock, true);
}

/* The system caches do not show the new table yet. */
static bool
new_table_is_temporary(Oid relid)
{
	Relation	rel = relation_open(relid, AccessShareLock);
	bool		is_temporary = RelationUsesLocalBuffers(rel);

	relation_close(rel, AccessShareLock);
	return is_temporary;
}

/* A temporary table usually only stages rows for the original, which checks them. */
void
htable_refuse_uncopied_indexes(Oid relid, const List *elements)
{
	foreach_ptr(const TableLikeClause, like, elements)
	{
		bool		is_temporary;

		if (!IsA(like, TableLikeClause) || !(like->options & CREATE_TABLE_LIKE_INDEXES) ||
			!like_would_omit_indexes(source_of_like(like)))
			continue;
		is_temporary = new_table_is_temporary(relid);
		ereport(is_temporary ? WARNING : ERROR,
				(errcode(is_temporary ? ERRCODE_WARNING : ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot copy the keys and indexes that table \"%s\" has in HBase", like->relation->relname),
				 errhint("Add EXCLUDING INDEXES, and create them yourself. The view htable_indexes has the "
						 "definitions of all but the row key.")));
	}
}
