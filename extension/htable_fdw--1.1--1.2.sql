/* htable_fdw 1.1 to 1.2 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.2'" to load this file. \quit

CREATE FUNCTION htable_keep_cells()
RETURNS event_trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;

COMMENT ON FUNCTION htable_keep_cells() IS
  'after ALTER TABLE ... RENAME COLUMN and ADD COLUMN: foreign tables show their rows as local tables would';

CREATE EVENT TRIGGER htable_keep_cells ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE')
  EXECUTE FUNCTION htable_keep_cells();

COMMENT ON EVENT TRIGGER htable_keep_cells IS
  'foreign tables of htable_fdw keep their data when columns are renamed or added';

-- Mirrors.  Only the library reads and writes these two tables: row security without a
-- policy keeps out those who are granted ALL TABLES IN SCHEMA.  pg_dump leaves out their
-- rows, so that a restored copy does not take the changes away from its original.

CREATE TABLE htable_mirror_list (
  local_table regclass PRIMARY KEY, foreign_table regclass NOT NULL, creator regrole NOT NULL, forced boolean NOT NULL,
  peer text NOT NULL, table_name bytea NOT NULL, followed smallint[] NOT NULL, applied pg_lsn NOT NULL,
  source bigint NOT NULL, basis bigint NOT NULL, comparing boolean NOT NULL,
  changed_at timestamptz NOT NULL, compared_at timestamptz NOT NULL, healed bigint NOT NULL, warning text, error text)
USING heap;

CREATE TABLE htable_mirror_queue (
  table_name bytea, id pg_lsn, region bytea NOT NULL, sequence bigint NOT NULL,
  written_at timestamptz NOT NULL, received_at timestamptz NOT NULL, rows integer NOT NULL, keys bytea NOT NULL,
  PRIMARY KEY (table_name, id))
USING heap WITH (vacuum_truncate = off);

ALTER TABLE htable_mirror_list ENABLE ROW LEVEL SECURITY;
ALTER TABLE htable_mirror_queue ENABLE ROW LEVEL SECURITY, ALTER keys SET STORAGE EXTERNAL;

COMMENT ON TABLE htable_mirror_list IS 'internal to htable_fdw; see the view htable_mirrors';
COMMENT ON TABLE htable_mirror_queue IS 'internal to htable_fdw: keys of rows that have changed in HBase';

CREATE FUNCTION htable_mirror(foreign_table regclass, local_table text, force boolean DEFAULT false)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

CREATE FUNCTION htable_mirror_compare(local_table regclass)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

CREATE FUNCTION htable_mirror_end(local_table regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE ALL ON FUNCTION htable_mirror(regclass, text, boolean), htable_mirror_compare(regclass), htable_mirror_end(regclass) FROM PUBLIC;

COMMENT ON FUNCTION htable_mirror(regclass, text, boolean) IS
  'copies a foreign table into a local one, which then follows it; gives the rows written';
COMMENT ON FUNCTION htable_mirror_compare(regclass) IS
  'reads all rows of a mirror from HBase again; gives the number of those that differed';
COMMENT ON FUNCTION htable_mirror_end(regclass) IS
  'a mirror stops following; the table stays';

CREATE FUNCTION htable_mirrors(
  OUT local_table regclass, OUT foreign_table regclass, OUT state text, OUT rows_waiting bigint, OUT delay interval,
  OUT last_change timestamptz, OUT last_comparison timestamptz, OUT rows_healed bigint, OUT peer text,
  OUT warning text, OUT last_error text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;

CREATE VIEW htable_mirrors AS SELECT * FROM htable_mirrors();

GRANT SELECT ON htable_mirrors TO PUBLIC;

COMMENT ON FUNCTION htable_mirrors() IS 'local tables that follow foreign ones';
COMMENT ON VIEW htable_mirrors IS 'local tables that follow foreign ones: state, rows waiting, delay, warning, last error';

-- Snapshots.

CREATE FUNCTION htable_snapshot(foreign_table regclass, name text, ttl interval DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;

CREATE FUNCTION htable_drop_snapshot(server_name text, name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE ALL ON FUNCTION htable_snapshot(regclass, text, interval), htable_drop_snapshot(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_snapshot(regclass, text, interval) IS
  'HBase takes a snapshot of the table that a foreign table shows, and deletes it after ttl';
COMMENT ON FUNCTION htable_drop_snapshot(text, text) IS 'HBase deletes a snapshot';
