/*
 * index_unbuilt.c
 *		Decides whether an index that HBase cannot build is kept as a definition, and validates it.
 *
 * A non-unique index affects no result.  Its definition lets an application's later migrations find it, and
 * htable_move_back builds it.  A table's mapping omits such indexes, so reads and writes never meet them.
 */
#include "indexes.h"

#include "access/attmap.h"
#include "access/genam.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/pg_am.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_utilcmd.h"
#include "utils/builtins.h"

#define CONSENT_OPTION	"unbuilt_indexes"

/* References to the whole row would not follow a rename of the table, and system columns are never indexed. */
bool
htable_uses_only_user_columns(Node *expression)
{
	Bitmapset  *used = NULL;

	pull_varattnos(expression, 1, &used);
	return used == NULL || bms_next_member(used, -1) + FirstLowInvalidHeapAttributeNumber > 0;
}

bool
htable_index_can_be_unbuilt(const IndexStmt *stmt)
{
	bool		can = !stmt->unique && htable_uses_only_user_columns(stmt->whereClause);

	foreach_node(IndexElem, elem, stmt->indexParams)
		can &= htable_uses_only_user_columns(elem->expr);
	return can;
}

char *
htable_missing_consent_to_unbuilt(Oid serverid)
{
	const ForeignServer *server = GetForeignServer(serverid);
	DefElem    *option = htable_option_given(server->options, CONSENT_OPTION);

	if (option != NULL && defGetBoolean(option))
		return NULL;
	return psprintf("To keep only the definition of a non-unique index, so that searches scan the table, the server's "
					"owner can run: ALTER SERVER %s OPTIONS (%s " CONSENT_OPTION " 'on');",
					quote_identifier(server->servername), option != NULL ? "SET" : "ADD");
}

typedef struct IndexTrial
{
	Oid			relid;
	IndexStmt  *stmt;
} IndexTrial;

/* Returns false, so that the table and the index are rolled back. */
static bool
create_on_empty_table(void *arg)
{
	IndexTrial *trial = arg;
	Relation	rel = table_open(trial->relid, NoLock);
	Oid			schema = RelationGetNamespace(rel);
	char	   *name = ChooseRelationName(RelationGetRelationName(rel), psprintf("%u", trial->relid), "trial", schema,
										  false);
	Oid			empty = heap_create_with_catalog(name, schema, InvalidOid, InvalidOid, InvalidOid, InvalidOid,
												 GetUserId(), HEAP_TABLE_AM_OID,
												 CreateTupleDescCopy(RelationGetDescr(rel)), NIL, RELKIND_RELATION,
												 RELPERSISTENCE_PERMANENT, false, false, ONCOMMIT_NOOP, (Datum) 0,
												 false, false, true, InvalidOid, NULL);
	AttrMap    *same_columns = make_attrmap(RelationGetNumberOfAttributes(rel));
	IndexStmt  *stmt = copyObject(trial->stmt);
	Relation	index;

	table_close(rel, NoLock);
	for (int i = 0; i < same_columns->maplen; i++)
		same_columns->attnums[i] = i + 1;
	CommandCounterIncrement();
	stmt->relation = makeRangeVar(get_namespace_name(schema), name, -1);
	stmt->idxname = NULL;
	stmt->concurrent = stmt->if_not_exists = false;
	htable_run_utility((Node *) stmt, "CREATE INDEX", true);
	index = index_open(linitial_oid(htable_query_oids(empty, "SELECT indexrelid FROM pg_index WHERE indrelid = $1")),
					   AccessShareLock);
	stmt = generateClonedIndexStmt(trial->stmt->relation, index, same_columns, NULL);
	stmt->idxname = trial->stmt->idxname;
	trial->stmt = stmt;
	index_close(index, NoLock);
	return false;
}

/* PostgreSQL itself tests the access method, the operator classes and the expressions, and qualifies their names. */
IndexStmt *
htable_validate_unbuilt_index(Oid relid, IndexStmt *stmt)
{
	IndexTrial	trial = {relid, stmt};
	ErrorData  *error = htable_attempt(create_on_empty_table, &trial, true);

	if (error != NULL)
		ReThrowError(error);
	return trial.stmt;
}
