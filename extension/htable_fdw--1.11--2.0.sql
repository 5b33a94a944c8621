/* htable_fdw 1.11 to 2.0 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '2.0'" to load this file. \quit

CREATE OR REPLACE VIEW htable_incomplete_commits AS
SELECT id, "time", role, tables, local_rolled_back, obstacle,
       pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) "time" AS age,
       (htable_commit_attempts(id)).*
FROM htable_incomplete_commits();

CREATE OR REPLACE VIEW htable_stat_servers AS SELECT * FROM htable_stat_servers_1_7();

CREATE FUNCTION htable_list_snapshots(
  server_name text,
  OUT name text, OUT table_name text, OUT created timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_list_snapshots(text) FROM PUBLIC;
COMMENT ON FUNCTION htable_list_snapshots(text) IS
  'lists the HBase snapshots, including those of backups';

-- Warns of each index whose functions or types have changed since it was built, and marks it as stale.
CREATE FUNCTION htable_mark_stale_indexes() RETURNS void AS 'MODULE_PATHNAME' LANGUAGE C;
SELECT htable_mark_stale_indexes();
DROP FUNCTION htable_mark_stale_indexes();
