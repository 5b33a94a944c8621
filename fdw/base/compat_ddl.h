/*
 * compat_ddl.h
 *		The differences between PostgreSQL versions in ALTER TABLE, in generated columns, and in the catalog entries and files of relations.
 *		Only compat.h includes it.
 */
#ifndef HTABLE_COMPAT_DDL_H
#define HTABLE_COMPAT_DDL_H

#include "catalog/catalog.h"
#include "catalog/storage.h"
#include "executor/nodeModifyTable.h"
#include "storage/lock.h"
#include "storage/smgr.h"

/* 16: that children are altered, too, is no subtype of its own */
static inline bool
compat_adds_column(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 160000
	return command->subtype == AT_AddColumn;
#else
	return command->subtype == AT_AddColumn || command->subtype == AT_AddColumnRecurse;
#endif
}

/* 17: the expression of a generated column can be changed. */
static inline bool
compat_sets_expression(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 170000
	return command->subtype == AT_SetExpression;
#else
	return false;
#endif
}

/* 18: virtual generated columns in an expression must be replaced by their definitions. */
static inline Node *
compat_expand_virtual_columns(Node *expression, Relation rel)
{
#if PG_VERSION_NUM >= 180000
	return expand_generated_columns_in_expr(expression, rel, 1);
#else
	return expression;
#endif
}

/* 16: INSERT and UPDATE have generation expressions of their own.  Before, the first to ask decides, and UPDATE omits some. */
static inline void
compat_generate_for_insert(ResultRelInfo *relinfo, EState *estate)
{
#if PG_VERSION_NUM < 160000
	if (relinfo->ri_GeneratedExprs == NULL)
		ExecInitStoredGenerated(relinfo, estate, CMD_INSERT);
#endif
}

/* 16: foreign tables may have TRUNCATE triggers. */
#define COMPAT_FOREIGN_TRUNCATE_TRIGGERS (PG_VERSION_NUM >= 160000)

/* 18: pg_class also counts the frozen pages. */
static inline void
compat_forget_visible_pages(Form_pg_class form)
{
	form->relallvisible = 0;
#if PG_VERSION_NUM >= 180000
	form->relallfrozen = 0;
#endif
}

/* 16: "relfilenode" became "relfilenumber" and "relfilelocator" in the names that the next three functions use. */
static inline Oid
compat_new_file_number(void)
{
#if PG_VERSION_NUM >= 160000
	return GetNewRelFileNumber(InvalidOid, NULL, RELPERSISTENCE_PERMANENT);
#else
	return GetNewRelFileNode(InvalidOid, NULL, RELPERSISTENCE_PERMANENT);
#endif
}

/* Creates the file that a permanent relation's entry in pg_class names. */
static inline void
compat_create_storage(Relation rel)
{
#if PG_VERSION_NUM >= 160000
	smgrclose(RelationCreateStorage(rel->rd_locator, RELPERSISTENCE_PERMANENT, true));
	RelationAssumeNewRelfilelocator(rel);
#else
	smgrclose(RelationCreateStorage(rel->rd_node, RELPERSISTENCE_PERMANENT, true));
	RelationAssumeNewRelfilenode(rel);
#endif
}

/* An invalidation discards the entry of a closed relation, unless the relation or its file is new in this transaction. */
static inline void
compat_let_relcache_discard(Relation rel)
{
	rel->rd_createSubid = InvalidSubTransactionId;
#if PG_VERSION_NUM >= 160000
	rel->rd_newRelfilelocatorSubid = rel->rd_firstRelfilelocatorSubid = InvalidSubTransactionId;
#else
	rel->rd_newRelfilenodeSubid = rel->rd_firstRelfilenodeSubid = InvalidSubTransactionId;
#endif
}

/* PostgreSQL does not expect a relation to change its kind.  Raise this only after t/move has passed with assertions. */
#define COMPAT_MOVE_IS_TESTED (PG_VERSION_NUM < 200000)

/* 17: the caller says whether stronger locks count. */
static inline bool
compat_lock_is_held(const LOCKTAG *tag, LOCKMODE mode)
{
#if PG_VERSION_NUM >= 170000
	return LockHeldByMe(tag, mode, false);
#else
	return LockHeldByMe(tag, mode);
#endif
}

#endif							/* HTABLE_COMPAT_DDL_H */
