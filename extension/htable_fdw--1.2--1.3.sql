/* htable_fdw 1.2 to 1.3 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.3'" to load this file. \quit

-- Early builds of version 1.2 lacked the objects of snapshots, or those of mirrors too.  This
-- script creates each missing object as htable_fdw--1.1--1.2.sql does, and leaves the others
-- untouched.
--
-- An object counts as present only if it is a member of the extension.  If a user's object has
-- its name, CREATE fails and the update is rolled back: the library must never trust a table or
-- function that somebody else has defined.

DO $update$
DECLARE
  extension_path CONSTANT pg_catalog.text := pg_catalog.current_setting('search_path');
  relations pg_catalog.name[];
  functions pg_catalog.name[];
  lacks_list boolean;
  lacks_queue boolean;
  lacks_mirror boolean;
  lacks_compare boolean;
  lacks_end boolean;
  lacks_mirrors boolean;
  lacks_view boolean;
  lacks_snapshot boolean;
  lacks_drop_snapshot boolean;
BEGIN
  -- Users may have defined operators and functions in the extension's schema, so every
  -- expression is evaluated while that schema is not in the search path.
  PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);

  SELECT array_remove(array_agg(c.relname), NULL), array_remove(array_agg(p.proname), NULL) INTO relations, functions
  FROM pg_extension AS e
    JOIN pg_depend AS d ON d.refclassid = 'pg_extension'::regclass AND d.refobjid = e.oid AND d.deptype = 'e'
    LEFT JOIN pg_class AS c ON d.classid = 'pg_class'::regclass AND c.oid = d.objid
    LEFT JOIN pg_proc AS p ON d.classid = 'pg_proc'::regclass AND p.oid = d.objid
  WHERE e.extname = 'htable_fdw';

  lacks_list := 'htable_mirror_list' <> ALL (relations);
  lacks_queue := 'htable_mirror_queue' <> ALL (relations);
  lacks_mirror := 'htable_mirror' <> ALL (functions);
  lacks_compare := 'htable_mirror_compare' <> ALL (functions);
  lacks_end := 'htable_mirror_end' <> ALL (functions);
  lacks_mirrors := 'htable_mirrors' <> ALL (functions);
  lacks_view := 'htable_mirrors' <> ALL (relations);
  lacks_snapshot := 'htable_snapshot' <> ALL (functions);
  lacks_drop_snapshot := 'htable_drop_snapshot' <> ALL (functions);

  PERFORM set_config('search_path', extension_path, true);

  IF lacks_list THEN
    CREATE TABLE htable_mirror_list (
      local_table regclass PRIMARY KEY, foreign_table regclass NOT NULL, creator regrole NOT NULL, forced boolean NOT NULL,
      peer text NOT NULL, table_name bytea NOT NULL, followed smallint[] NOT NULL, applied pg_lsn NOT NULL,
      source bigint NOT NULL, basis bigint NOT NULL, comparing boolean NOT NULL,
      changed_at timestamptz NOT NULL, compared_at timestamptz NOT NULL, healed bigint NOT NULL, warning text, error text)
    USING heap;
    ALTER TABLE htable_mirror_list ENABLE ROW LEVEL SECURITY;
    COMMENT ON TABLE htable_mirror_list IS 'internal to htable_fdw; see the view htable_mirrors';
  END IF;

  IF lacks_queue THEN
    CREATE TABLE htable_mirror_queue (
      table_name bytea, id pg_lsn, region bytea NOT NULL, sequence bigint NOT NULL,
      written_at timestamptz NOT NULL, received_at timestamptz NOT NULL, rows integer NOT NULL, keys bytea NOT NULL,
      PRIMARY KEY (table_name, id))
    USING heap WITH (vacuum_truncate = off);
    ALTER TABLE htable_mirror_queue ENABLE ROW LEVEL SECURITY, ALTER keys SET STORAGE EXTERNAL;
    COMMENT ON TABLE htable_mirror_queue IS 'internal to htable_fdw: keys of rows that have changed in HBase';
  END IF;

  IF lacks_mirror THEN
    CREATE FUNCTION htable_mirror(foreign_table regclass, local_table text, force boolean DEFAULT false)
    RETURNS bigint
    AS 'MODULE_PATHNAME'
    LANGUAGE C STRICT VOLATILE;
    REVOKE ALL ON FUNCTION htable_mirror(regclass, text, boolean) FROM PUBLIC;
    COMMENT ON FUNCTION htable_mirror(regclass, text, boolean) IS
      'copies a foreign table into a local one, which then follows it; gives the rows written';
  END IF;

  IF lacks_compare THEN
    CREATE FUNCTION htable_mirror_compare(local_table regclass)
    RETURNS bigint
    AS 'MODULE_PATHNAME'
    LANGUAGE C STRICT VOLATILE;
    REVOKE ALL ON FUNCTION htable_mirror_compare(regclass) FROM PUBLIC;
    COMMENT ON FUNCTION htable_mirror_compare(regclass) IS
      'reads all rows of a mirror from HBase again; gives the number of those that differed';
  END IF;

  IF lacks_end THEN
    CREATE FUNCTION htable_mirror_end(local_table regclass)
    RETURNS void
    AS 'MODULE_PATHNAME'
    LANGUAGE C STRICT VOLATILE;
    REVOKE ALL ON FUNCTION htable_mirror_end(regclass) FROM PUBLIC;
    COMMENT ON FUNCTION htable_mirror_end(regclass) IS
      'a mirror stops following; the table stays';
  END IF;

  IF lacks_mirrors THEN
    CREATE FUNCTION htable_mirrors(
      OUT local_table regclass, OUT foreign_table regclass, OUT state text, OUT rows_waiting bigint, OUT delay interval,
      OUT last_change timestamptz, OUT last_comparison timestamptz, OUT rows_healed bigint, OUT peer text,
      OUT warning text, OUT last_error text)
    RETURNS SETOF record
    AS 'MODULE_PATHNAME'
    LANGUAGE C STRICT VOLATILE ROWS 10;
    COMMENT ON FUNCTION htable_mirrors() IS 'local tables that follow foreign ones';
  END IF;

  IF lacks_view THEN
    CREATE VIEW htable_mirrors AS SELECT * FROM htable_mirrors();
    GRANT SELECT ON htable_mirrors TO PUBLIC;
    COMMENT ON VIEW htable_mirrors IS 'local tables that follow foreign ones: state, rows waiting, delay, warning, last error';
  END IF;

  IF lacks_snapshot THEN
    CREATE FUNCTION htable_snapshot(foreign_table regclass, name text, ttl interval DEFAULT NULL)
    RETURNS void
    AS 'MODULE_PATHNAME'
    LANGUAGE C VOLATILE;
    REVOKE ALL ON FUNCTION htable_snapshot(regclass, text, interval) FROM PUBLIC;
    COMMENT ON FUNCTION htable_snapshot(regclass, text, interval) IS
      'HBase takes a snapshot of the table that a foreign table shows, and deletes it after ttl';
  END IF;

  IF lacks_drop_snapshot THEN
    CREATE FUNCTION htable_drop_snapshot(server_name text, name text)
    RETURNS void
    AS 'MODULE_PATHNAME'
    LANGUAGE C STRICT VOLATILE;
    REVOKE ALL ON FUNCTION htable_drop_snapshot(text, text) FROM PUBLIC;
    COMMENT ON FUNCTION htable_drop_snapshot(text, text) IS 'HBase deletes a snapshot';
  END IF;
END
$update$;

-- Mirrors that exist keep PostgreSQL's default search path.

ALTER TABLE htable_mirror_list ADD search_path text, ADD spellings_of bigint;

CREATE TABLE htable_mirror_failures (
  local_table regclass, key_hash bigint, row_key bytea NOT NULL, error text NOT NULL, failed_at timestamptz NOT NULL,
  retry "char" NOT NULL,
  PRIMARY KEY (local_table, key_hash))
USING heap WITH (vacuum_truncate = off);
ALTER TABLE htable_mirror_failures ENABLE ROW LEVEL SECURITY;
COMMENT ON TABLE htable_mirror_failures IS 'internal to htable_fdw; see the view htable_mirror_errors';

CREATE TABLE htable_mirror_spellings (
  local_table regclass, value_hash bigint, key_hash bigint, row_key bytea NOT NULL,
  PRIMARY KEY (local_table, value_hash, key_hash))
USING heap WITH (vacuum_truncate = off);
ALTER TABLE htable_mirror_spellings ENABLE ROW LEVEL SECURITY;
COMMENT ON TABLE htable_mirror_spellings IS 'internal to htable_fdw: row keys of mirrors that are not the encoding of their value';

CREATE TABLE htable_mirror_outbox (
  table_name bytea NOT NULL, written_at bigint NOT NULL, acknowledged_at bigint NOT NULL, rows integer NOT NULL, keys bytea NOT NULL)
USING heap WITH (vacuum_truncate = off);
ALTER TABLE htable_mirror_outbox ENABLE ROW LEVEL SECURITY, ALTER keys SET STORAGE EXTERNAL;
COMMENT ON TABLE htable_mirror_outbox IS 'internal to htable_fdw: keys of rows that this database has written to mirrored HBase tables';

CREATE FUNCTION htable_mirror_errors(
  OUT local_table regclass, OUT row_key bytea, OUT sqlstate text, OUT error text, OUT failed_at timestamptz, OUT retries boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_mirror_errors() IS 'rows of HBase that mirrors have set aside';

CREATE VIEW htable_mirror_errors AS SELECT * FROM htable_mirror_errors();
GRANT SELECT ON htable_mirror_errors TO PUBLIC;
COMMENT ON VIEW htable_mirror_errors IS 'rows of HBase that mirrors have set aside: row key, error, and whether it is retried by itself';

CREATE FUNCTION htable_mirror_retry(local_table regclass)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_mirror_retry(regclass) IS
  'reads the rows that a mirror has set aside from HBase again; returns the number of those that still fail';

CREATE FUNCTION htable_mirror_wait(local_table regclass, timeout interval DEFAULT '1 minute')
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_mirror_wait(regclass, interval) IS
  'waits until a mirror has what this database has committed to its HBase table; returns false if rows are set aside';

CREATE FUNCTION htable_split_keys(regions integer, query text DEFAULT NULL, foreign_table regclass DEFAULT NULL)
RETURNS bytea[]
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
COMMENT ON FUNCTION htable_split_keys(integer, text, regclass) IS
  'split keys for htable_create_table that divide the key space, or the rows of a query, into regions of the same size';

CREATE FUNCTION htable_move(
  local_table regclass, server text, table_name text DEFAULT NULL, key text[] DEFAULT NULL, drop_indexes boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
REVOKE ALL ON FUNCTION htable_move(regclass, text, text, text[], boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_move(regclass, text, text, text[], boolean) IS
  'turns a local table into a foreign table, with its rows in a new HBase table';

CREATE FUNCTION htable_move_back(foreign_table regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_move_back(regclass) IS
  'turns a foreign table into a local table with its rows; the HBase table stays';

-- Migrations must keep the data under session_replication_role = replica, too, and whichever
-- command alters a foreign table.  A trigger that an administrator has disabled stays disabled.

CREATE EVENT TRIGGER htable_keep_dropped_cells ON sql_drop
  EXECUTE FUNCTION htable_keep_cells();

DO $update$
DECLARE
  is_disabled CONSTANT boolean := EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D');
BEGIN
  DROP EVENT TRIGGER htable_keep_cells;
  CREATE EVENT TRIGGER htable_keep_cells ON ddl_command_end
    WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER TYPE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW', 'ALTER INDEX')
    EXECUTE FUNCTION htable_keep_cells();
  IF is_disabled THEN
    ALTER EVENT TRIGGER htable_keep_cells DISABLE;
    ALTER EVENT TRIGGER htable_keep_dropped_cells DISABLE;
  ELSE
    ALTER EVENT TRIGGER htable_keep_cells ENABLE ALWAYS;
    ALTER EVENT TRIGGER htable_keep_dropped_cells ENABLE ALWAYS;
  END IF;
END
$update$;

COMMENT ON FUNCTION htable_keep_cells() IS
  'after ALTER TABLE, and after DROP with CASCADE: foreign tables show their rows as local tables would';
COMMENT ON EVENT TRIGGER htable_keep_cells IS
  'ALTER TABLE keeps and verifies the data of foreign tables of htable_fdw';
COMMENT ON EVENT TRIGGER htable_keep_dropped_cells IS
  'foreign tables of htable_fdw remember the cells of columns that CASCADE drops';
