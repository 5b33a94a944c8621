/* htable_fdw 1.5 to 1.6 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.6'" to load this file. \quit

--
-- The mutations of COMMITs to exclusive tables.  Only the library reads and writes them, and pg_dump omits them.
--

CREATE TABLE htable_redo (
  id bigint NOT NULL, committed_at bigint NOT NULL, system_id bigint NOT NULL, database oid NOT NULL, role oid NOT NULL,
  piece integer NOT NULL, unsent integer NOT NULL, max_cells integer NOT NULL, format smallint NOT NULL,
  has_local_changes boolean NOT NULL, awaits_standby boolean NOT NULL, keys bytea NOT NULL, items bytea NOT NULL)
USING heap WITH (toast_tuple_target = 8000);
CREATE INDEX htable_redo_index ON htable_redo (id, piece);
ALTER TABLE htable_redo ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY NOTHING,
  ALTER keys SET STORAGE PLAIN, ALTER items SET STORAGE EXTERNAL;
COMMENT ON TABLE htable_redo IS 'internal to htable_fdw; see the view htable_incomplete_commits';

-- Row security stops neither TRUNCATE, which default privileges may grant, nor roles with BYPASSRLS.
CREATE FUNCTION htable_refuse_change()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_refuse_change() IS 'keeps statements from changing htable_redo; called by a trigger';

CREATE TRIGGER htable_refuse_change BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON htable_redo
EXECUTE FUNCTION htable_refuse_change();

--
-- CREATE INDEX and UNIQUE on exclusive tables
--

CREATE FUNCTION htable_check_index_command()
RETURNS event_trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_check_index_command() IS
  'keeps commands from skipping the indexes of foreign tables silently; called by an event trigger';

CREATE EVENT TRIGGER htable_check_index_command ON ddl_command_start
  WHEN TAG IN ('CREATE INDEX', 'DROP INDEX', 'ALTER INDEX', 'ALTER TABLE', 'ALTER FOREIGN TABLE',
               'CREATE FOREIGN TABLE')
  EXECUTE FUNCTION htable_check_index_command();
ALTER EVENT TRIGGER htable_check_index_command ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_index_command IS
  'commands on indexes in HBase fail with a hint if the library htable_fdw was not loaded';

-- If an administrator has disabled the other event triggers, this one is disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_check_index_command DISABLE;
  END IF;
END
$update$;

CREATE FUNCTION htable_defined_indexes(
  foreign_table regclass,
  OUT index_name text, OUT state text, OUT is_unique boolean, OUT is_constraint boolean, OUT definition text,
  OUT table_name text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT STABLE PARALLEL RESTRICTED ROWS 2;
COMMENT ON FUNCTION htable_defined_indexes(regclass) IS
  'lists the indexes of a table; called by the view htable_indexes';

CREATE FUNCTION htable_unused_indexes(server oid)
RETURNS SETOF text
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT STABLE ROWS 2;
COMMENT ON FUNCTION htable_unused_indexes(oid) IS 'lists leftover index tables; called by the view htable_indexes';

CREATE VIEW htable_indexes AS
  SELECT ftrelid::regclass AS foreign_table, index_name, state, is_unique, is_constraint, definition,
         srvname::text AS server_name, table_name
    FROM pg_catalog.pg_foreign_table JOIN pg_catalog.pg_foreign_server s ON s.oid = ftserver,
         htable_defined_indexes(ftrelid::regclass)
  UNION ALL
  SELECT NULL, NULL, 'unused', NULL, NULL, NULL, min(srvname::text), table_name
    FROM pg_catalog.pg_foreign_server s, htable_unused_indexes(s.oid) AS table_name
   GROUP BY table_name;
GRANT SELECT ON htable_indexes TO PUBLIC;
COMMENT ON VIEW htable_indexes IS
  'the indexes that CREATE INDEX has made in HBase, and the HBase tables that are left of former ones';
