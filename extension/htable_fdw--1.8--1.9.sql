/* htable_fdw 1.8 to 1.9 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.9'" to load this file. \quit

--
-- Moves of tables that stay in use.  htable_move_concurrently requires the privilege to execute htable_move.
--

CREATE PROCEDURE htable_move_concurrently(local_table regclass, server text, table_name text DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_move_concurrently(regclass, text, text) IS
  'moves a local table to HBase while it is read and written, or resumes such a move';

CREATE PROCEDURE htable_move_abandon(local_table regclass)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_move_abandon(regclass) IS
  'gives up an unfinished concurrent move, and drops what it has created';

CREATE FUNCTION htable_log_moved_key()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_log_moved_key() IS
  'records the keys of the rows that change during a concurrent move; called by a trigger';

CREATE FUNCTION htable_moves(
  OUT local_table regclass, OUT server text, OUT table_name text, OUT phase text, OUT percent_done integer,
  OUT blocks_done bigint, OUT blocks_total bigint, OUT keys_waiting bigint, OUT started_at timestamptz, OUT obstacle text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_moves() IS 'lists the unfinished concurrent moves, with their progress';

CREATE VIEW htable_moves AS
SELECT m.*, (SELECT pid FROM pg_catalog.pg_locks JOIN pg_catalog.pg_database d ON d.oid = database
              WHERE locktype = 'object' AND classid = 'pg_catalog.pg_class'::regclass::oid
                AND objid = local_table::oid AND datname = pg_catalog.current_database() LIMIT 1) AS pid
  FROM htable_moves() m;
GRANT SELECT ON htable_moves TO PUBLIC;
COMMENT ON VIEW htable_moves IS 'lists the unfinished concurrent moves, with their progress';
