/*
 * compat_ddl.h
 *		Wrappers for the differences between PostgreSQL versions in ALTER TABLE, in generated columns, and in the
 *		catalog entries and files of relations.  Only compat.h includes this file.
 */
#ifndef HTABLE_COMPAT_DDL_H
#define HTABLE_COMPAT_DDL_H

#include "catalog/catalog.h"
#include "catalog/storage.h"
#include "executor/nodeModifyTable.h"
#include "storage/lock.h"
#include "storage/smgr.h"

/* Is the subcommand ADD COLUMN?  Before PostgreSQL 16, the recursive form had a subtype of its own. */
static inline bool
compat_is_add_column_command(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 160000
	return command->subtype == AT_AddColumn;
#else
	return command->subtype == AT_AddColumn || command->subtype == AT_AddColumnRecurse;
#endif
}

/* Is the subcommand SET EXPRESSION of a generated column?  It exists from PostgreSQL 17 on. */
static inline bool
compat_is_set_expression_command(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 170000
	return command->subtype == AT_SetExpression;
#else
	return false;
#endif
}

/* Replaces virtual generated columns in an expression by their definitions.  They exist from PostgreSQL 18 on. */
static inline Node *
compat_expand_virtual_columns(Node *expression, Relation rel)
{
#if PG_VERSION_NUM >= 180000
	return expand_generated_columns_in_expr(expression, rel, 1);
#else
	return expression;
#endif
}

/*
 * Prepares all generation expressions for INSERT.  Before PostgreSQL 16, INSERT and UPDATE share one set, which the
 * first of them initializes, and UPDATE omits some.
 */
static inline void
compat_init_generated_for_insert(ResultRelInfo *relinfo, EState *estate)
{
#if PG_VERSION_NUM < 160000
	if (relinfo->ri_GeneratedExprs == NULL)
		ExecInitStoredGenerated(relinfo, estate, CMD_INSERT);
#endif
}

/* For this, PostgreSQL 15 prepares the generation expressions, and later asserts that they are not prepared yet. */
static inline Bitmapset *
compat_updated_generated_columns(ResultRelInfo *relinfo, EState *estate)
{
	Bitmapset  *columns = ExecGetExtraUpdatedCols(relinfo, estate);

#if PG_VERSION_NUM < 160000 && defined(USE_ASSERT_CHECKING)
	relinfo->ri_GeneratedExprs = NULL;
#endif
	return columns;
}

/* Foreign tables may have TRUNCATE triggers from PostgreSQL 16 on. */
#define COMPAT_FOREIGN_TRUNCATE_TRIGGERS (PG_VERSION_NUM >= 160000)

/* Resets a pg_class row's count of all-visible pages, and from PostgreSQL 18 on that of all-frozen pages. */
static inline void
compat_reset_relallvisible(Form_pg_class form)
{
	form->relallvisible = 0;
#if PG_VERSION_NUM >= 180000
	form->relallfrozen = 0;
#endif
}

/* Allocates a relation file number.  PostgreSQL 16 renamed "relfilenode" to "relfilenumber" and "relfilelocator". */
static inline Oid
compat_new_file_number(void)
{
#if PG_VERSION_NUM >= 160000
	return GetNewRelFileNumber(InvalidOid, NULL, RELPERSISTENCE_PERMANENT);
#else
	return GetNewRelFileNode(InvalidOid, NULL, RELPERSISTENCE_PERMANENT);
#endif
}

static inline void
compat_set_database_of_file(Relation rel, Oid database)
{
#if PG_VERSION_NUM >= 160000
	rel->rd_locator.dbOid = database;
#else
	rel->rd_node.dbNode = database;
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

/*
 * Lets an invalidation discard a closed relation's relcache entry, which PostgreSQL otherwise keeps if the relation
 * or its file is new in this transaction.
 */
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

/*
 * Is moving a table between PostgreSQL and HBase tested on this PostgreSQL version?  PostgreSQL does not expect a
 * relation to change its kind, so raise the bound only after t/move/convert has passed with assertions.
 */
#define COMPAT_TABLE_MOVE_IS_TESTED (PG_VERSION_NUM < 200000)

/* Does this backend hold the lock in exactly this mode?  PostgreSQL 17 added an argument for stronger modes. */
static inline bool
compat_lock_is_held(const LOCKTAG *tag, LOCKMODE mode)
{
#if PG_VERSION_NUM >= 170000
	return LockHeldByMe(tag, mode, false);
#else
	return LockHeldByMe(tag, mode);
#endif
}

/* PostgreSQL 16 merged the functions that check ownership. */
#if PG_VERSION_NUM >= 160000
#define compat_owns_database(database)	object_ownercheck(DatabaseRelationId, database, GetUserId())
#define compat_owns_schema(schema)		object_ownercheck(NamespaceRelationId, schema, GetUserId())
#else
#define compat_owns_database(database)	pg_database_ownercheck(database, GetUserId())
#define compat_owns_schema(schema)		pg_namespace_ownercheck(schema, GetUserId())
#endif

/* PostgreSQL 17 added the privilege MAINTAIN. */
#if PG_VERSION_NUM >= 170000
#define compat_may_maintain(relid)		(pg_class_aclcheck(relid, GetUserId(), ACL_MAINTAIN) == ACLCHECK_OK)
#else
#define compat_may_maintain(relid)		false
#endif

/* PostgreSQL 18 added UNIQUE (... WITHOUT OVERLAPS). */
#if PG_VERSION_NUM >= 180000
#define compat_constraint_has_period(constraint) ((constraint)->without_overlaps)
#else
#define compat_constraint_has_period(constraint) false
#endif

/* PostgreSQL 18 added PERIOD and NOT ENFORCED to foreign keys, and gave RESTRICT its own SQLSTATE. */
#define COMPAT_RESTRICT_HAS_OWN_ERROR	(PG_VERSION_NUM >= 180000)
#if PG_VERSION_NUM >= 180000
#define CompatAlteredConstraint ATAlterConstraint
#define compat_apply_enforcement(key, attribute) ((key)->is_enforced &= (attribute) != CONSTR_ATTR_NOT_ENFORCED)
#define compat_alters_only_deferrability(altered) \
	((altered)->alterDeferrability && !(altered)->alterEnforceability && !(altered)->alterInheritability)
#define compat_is_plain_foreign_key(key) ((key)->is_enforced && !(key)->fk_with_period && !(key)->pk_with_period)
#else
#define CompatAlteredConstraint Constraint
#define compat_apply_enforcement(key, attribute) ((void) 0)
#define compat_alters_only_deferrability(altered) true
#define compat_is_plain_foreign_key(key) true
#endif

#endif							/* HTABLE_COMPAT_DDL_H */
