/*
 * index_parse.h
 *		The parts of a utility statement that concern own indexes.  Private to this directory.
 */
#ifndef HTABLE_INDEX_PARSE_H
#define HTABLE_INDEX_PARSE_H

#include "indexes.h"

/* An action on an existing index. */
typedef struct IndexAction
{
	enum
	{
		DROP, REBUILD, RENAME, MAKE_CONSTRAINT, COMMENT_ON
	}			kind;
	Oid			relid;
	const char *name;			/* NULL for all indexes of the table. */
	char	   *argument;		/* The new name, or the comment. */
	bool		names_constraint;
	bool		missing_ok;
	Oid			dropped_on;		/* The partitioned table whose index takes this one along, or InvalidOid. */
} IndexAction;

struct HtableIndexCommand
{
	const char *tag;			/* NULL if no own index is concerned. */
	bool		concurrently;
	List	   *actions;
	Node	   *rest;
	List	   *builds;			/* IndexStmts, before parse analysis. */
	Oid			relid;			/* The table of CREATE INDEX or ALTER TABLE. */
	const char *hidden;			/* An own index that a relation with the same name hides from the statement. */
	bool		is_shown;		/* A parent shows the index that table_of_index has found last. */
};

extern Oid	htable_table_under_parent(Oid parent);
extern Oid	htable_parent_over_table(Oid relid);
extern bool htable_has_index_named(Oid relid, const char *name);
extern HtableIndexCommand htable_parse_index_command(const Node *stmt);

/* index_commands.c.  The lock of a table follows that of its added parent. */
extern void htable_lock_indexed_table(Oid relid, LOCKMODE mode, bool needs_ownership);
extern void htable_check_table_not_in_use(Oid relid, const char *tag);
extern void htable_rebuild_indexes(const HtableIndexCommand *command, Oid relid, List *indexes);

#endif
