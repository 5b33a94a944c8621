/* htable_fdw 1.6 to 1.7 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.7'" to load this file. \quit

CREATE FUNCTION htable_commit_attempts(id bigint, OUT attempts integer, OUT last_error text)
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT STABLE;
COMMENT ON FUNCTION htable_commit_attempts(bigint) IS
  'counts the failed attempts to send a commit of exclusive tables; called by the view htable_incomplete_commits';

CREATE OR REPLACE VIEW htable_incomplete_commits AS
SELECT id, "time", role, tables, local_rolled_back, obstacle,
       pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) "time" AS age,
       (htable_commit_attempts(id)).attempts, (htable_commit_attempts(id)).last_error
FROM htable_incomplete_commits();

-- The function htable_stat_servers() keeps its columns, since users' views may depend on it.
CREATE FUNCTION htable_stat_servers_1_7(
  OUT server_name text, OUT host text, OUT port integer, OUT connections bigint, OUT connects bigint,
  OUT calls bigint, OUT retries bigint, OUT errors bigint, OUT rows_read bigint, OUT rows_written bigint,
  OUT bytes_sent bigint, OUT bytes_received bigint, OUT connect_ms bigint, OUT scan_ms bigint,
  OUT get_ms bigint, OUT write_ms bigint, OUT other_ms bigint, OUT last_error text, OUT last_error_at timestamptz,
  OUT rows_examined bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_stat_servers_1_7() IS
  'adds rows_examined to htable_stat_servers(); called by the view htable_stat_servers';

CREATE OR REPLACE VIEW htable_stat_servers AS SELECT * FROM htable_stat_servers_1_7();

-- ANALYZE would leave dead rows in pg_statistic, whose removal cancels queries on standbys.
ALTER TABLE htable_redo
  ALTER id SET STATISTICS 0, ALTER committed_at SET STATISTICS 0, ALTER system_id SET STATISTICS 0,
  ALTER database SET STATISTICS 0, ALTER role SET STATISTICS 0, ALTER piece SET STATISTICS 0,
  ALTER unsent SET STATISTICS 0, ALTER max_cells SET STATISTICS 0, ALTER format SET STATISTICS 0,
  ALTER has_local_changes SET STATISTICS 0, ALTER awaits_standby SET STATISTICS 0, ALTER keys SET STATISTICS 0,
  ALTER items SET STATISTICS 0;

-- Earlier statistics have keys and values, which pg_stats would show to a role with BYPASSRLS.
DELETE FROM pg_catalog.pg_statistic WHERE starelid OPERATOR(pg_catalog.=) 'htable_redo'::pg_catalog.regclass;

-- The planner evaluates the function, and so loads the library, which keeps BYPASSRLS from showing keys and values.
CREATE STATISTICS htable_load_before_select ON (htable_fdw_version() IS NULL OR awaits_standby) FROM htable_redo;
ALTER STATISTICS htable_load_before_select SET STATISTICS 0;
COMMENT ON STATISTICS htable_load_before_select IS 'queries on htable_redo load the library htable_fdw';

-- The trigger only loads the library.  DROP EXTENSION has none, since it must work without the library's file.
CREATE EVENT TRIGGER htable_load_before_drop ON ddl_command_start
  WHEN TAG IN ('DROP SERVER', 'DROP FOREIGN DATA WRAPPER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_load_before_drop ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_load_before_drop IS
  'DROP SERVER first sends the committed rows that need a server of htable_fdw';

-- If an administrator has disabled the other event triggers, this one is disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_load_before_drop DISABLE;
  END IF;
END
$update$;
