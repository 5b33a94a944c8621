/* htable_fdw 1.0 to 1.1 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.1'" to load this file. \quit

CREATE FUNCTION htable_last_commit(
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

COMMENT ON FUNCTION htable_last_commit() IS
  'rows that the last COMMIT of this session that changed HBase tables was to write: written, not written or unknown';

CREATE FUNCTION htable_stat_servers(
  OUT server_name text, OUT host text, OUT port integer, OUT connections bigint, OUT connects bigint,
  OUT calls bigint, OUT retries bigint, OUT errors bigint, OUT rows_read bigint, OUT rows_written bigint,
  OUT bytes_sent bigint, OUT bytes_received bigint, OUT connect_ms bigint, OUT scan_ms bigint,
  OUT get_ms bigint, OUT write_ms bigint, OUT other_ms bigint, OUT last_error text, OUT last_error_at timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

COMMENT ON FUNCTION htable_stat_servers() IS
  'what sessions of this database have done with each region server';

CREATE VIEW htable_stat_servers AS SELECT * FROM htable_stat_servers();

GRANT SELECT ON htable_stat_servers TO PUBLIC;

COMMENT ON VIEW htable_stat_servers IS
  'what sessions of this database have done with each region server: calls, rows, bytes, time waited, errors';

CREATE FUNCTION htable_stat_reset()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

REVOKE ALL ON FUNCTION htable_stat_reset() FROM PUBLIC;

COMMENT ON FUNCTION htable_stat_reset() IS
  'begins to count anew for htable_stat_servers, in this database';
