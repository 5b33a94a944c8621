/* htable_fdw 1.5: a foreign-data wrapper for Apache HBase */

-- complain if script is sourced in psql, rather than via CREATE EXTENSION
\echo Use "CREATE EXTENSION htable_fdw" to load this file. \quit

--
-- The wrapper
--

CREATE FUNCTION htable_fdw_handler()
RETURNS fdw_handler
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;

CREATE FUNCTION htable_fdw_validator(text[], oid)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;

CREATE FOREIGN DATA WRAPPER htable_fdw
  HANDLER htable_fdw_handler
  VALIDATOR htable_fdw_validator;

CREATE FUNCTION htable_fdw_version()
RETURNS text
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION htable_fdw_version() IS 'version of the loaded htable_fdw library';

CREATE FUNCTION htable_fdw_options(
  OUT context text, OUT option text, OUT type text, OUT unit text,
  OUT default_value text, OUT superuser_only boolean, OUT description text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION htable_fdw_options() IS
  'the options of servers, user mappings, foreign tables and columns, with type, unit and default';

--
-- Connections and monitoring
--

CREATE FUNCTION htable_get_connections(
  OUT server_name text, OUT user_name text, OUT hbase_user text, OUT valid boolean,
  OUT in_use boolean, OUT links integer, OUT rpcs bigint, OUT bytes_received bigint,
  OUT cluster_id text, OUT registry_reads bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_get_connections() IS
  'connections to HBase that this session holds, with their calls and bytes received';

CREATE FUNCTION htable_disconnect(server_name text)
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_disconnect(text) IS
  'closes this session''s connections to a foreign server; false when there was none or it is in use';

CREATE FUNCTION htable_disconnect_all()
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_disconnect_all() IS
  'closes all of this session''s connections to HBase; false when none could be closed';

CREATE FUNCTION htable_last_commit(
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_last_commit() IS
  'rows that the last COMMIT of this session that changed HBase tables was to write: written, not written or unknown';

CREATE FUNCTION htable_incomplete_commits(
  OUT id bigint, OUT "time" timestamptz, OUT role text, OUT tables text[], OUT local_rolled_back boolean, OUT obstacle text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_incomplete_commits() IS 'transactions that may be written to HBase in part';

CREATE VIEW htable_incomplete_commits AS SELECT * FROM htable_incomplete_commits();
GRANT SELECT ON htable_incomplete_commits TO PUBLIC;
COMMENT ON VIEW htable_incomplete_commits IS
  'transactions that may be written to HBase in part: time, role, HBase tables, and whether local changes were rolled back';

CREATE FUNCTION htable_commit_rows(id bigint,
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text, OUT last_row_key bytea,
  OUT acknowledged boolean, OUT operation text, OUT cell_names text[], OUT cell_values bytea[])
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_commit_rows(bigint) IS
  'rows of an incomplete commit: written, not written or changed since';

CREATE FUNCTION htable_commit_finish(id bigint,
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text, OUT last_row_key bytea,
  OUT acknowledged boolean, OUT operation text, OUT cell_names text[], OUT cell_values bytea[])
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_commit_finish(bigint) IS
  'writes the missing rows of an incomplete commit, and returns those that it could not write';

CREATE FUNCTION htable_commit_forget(id bigint)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_commit_forget(bigint) IS 'removes an incomplete commit from the journal';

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

--
-- Inspection of HBase.  These functions show more than foreign tables do, so they need a GRANT.
--

CREATE FUNCTION htable_describe(
  server_name text, table_name text, sample_rows integer DEFAULT 100,
  OUT part text, OUT family text, OUT qualifier text, OUT declaration text, OUT evidence text,
  OUT attributes jsonb)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_describe(text, text, integer) FROM PUBLIC;
COMMENT ON FUNCTION htable_describe(text, text, integer) IS
  'descriptor of an HBase table, its families, and columns found in a sample of its rows with a declaration for each';

CREATE FUNCTION htable_check_table(
  foreign_table regclass, sample_rows integer DEFAULT 10000,
  OUT column_name text, OUT good bigint, OUT absent bigint, OUT bad bigint, OUT reason text, OUT row_key bytea)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_check_table(regclass, integer) FROM PUBLIC;
COMMENT ON FUNCTION htable_check_table(regclass, integer) IS
  'how many values of each column of a foreign table decode as declared, with an example of those that do not';

CREATE FUNCTION htable_key_ranges(foreign_table regclass, n integer)
RETURNS SETOF text
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_key_ranges(regclass, integer) IS
  'up to n predicates on the row key that divide a foreign table into parts of similar size';

CREATE FUNCTION htable_list_tables(
  server_name text, namespace text DEFAULT NULL,
  OUT table_name text, OUT enabled boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_list_tables(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_list_tables(text, text) IS
  'tables of HBase, of one namespace or of all but HBase''s own';

CREATE FUNCTION htable_servers(
  server_name text,
  OUT role text, OUT host text, OUT port integer, OUT started timestamptz, OUT regions bigint,
  OUT requests bigint, OUT requests_per_second bigint, OUT used_heap_mb bigint, OUT max_heap_mb bigint,
  OUT version text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_servers(text) FROM PUBLIC;
COMMENT ON FUNCTION htable_servers(text) IS
  'masters and region servers of a cluster, with their load as the master knows it';

CREATE FUNCTION htable_regions(
  server_name text, table_name text,
  OUT start_key bytea, OUT end_key bytea, OUT region text, OUT state text, OUT host text, OUT port integer,
  OUT files bigint, OUT files_mb bigint, OUT memory_mb bigint, OUT reads bigint, OUT writes bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_regions(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_regions(text, text) IS
  'regions of an HBase table: their keys, where they are, and their size and load';

--
-- Administration of HBase.  Functions that change it need a GRANT.
--

CREATE FUNCTION htable_create_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_create_namespace(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_create_namespace(text, text) IS
  'makes a namespace in HBase; not rolled back';

CREATE FUNCTION htable_drop_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_namespace(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_namespace(text, text) IS
  'deletes a namespace of HBase that has no tables; not rolled back';

CREATE FUNCTION htable_split_keys(regions integer, query text DEFAULT NULL, foreign_table regclass DEFAULT NULL)
RETURNS bytea[]
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
COMMENT ON FUNCTION htable_split_keys(integer, text, regclass) IS
  'split keys for htable_create_table that divide the key space, or the rows of a query, into regions of the same size';

CREATE FUNCTION htable_create_table(
  server_name text, table_name text, families jsonb, split_keys bytea[] DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) FROM PUBLIC;
COMMENT ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) IS
  'makes a table in HBase, with regions that begin at the split keys; not rolled back';

CREATE FUNCTION htable_drop_table(server_name text, table_name text, disable boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_table(text, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_table(text, text, boolean) IS
  'deletes a table of HBase that is disabled, or that may be disabled for it; not rolled back';

CREATE FUNCTION htable_set_endpoint(server_name text, table_name text, endpoint text, enabled boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_set_endpoint(text, text, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_set_endpoint(text, text, text, boolean) IS
  'adds the coprocessor endpoint multirow or aggregate to an HBase table, or removes it; not rolled back';

CREATE FUNCTION htable_alter_family(
  server_name text, table_name text, action text, family text, attributes jsonb DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_alter_family(text, text, text, text, jsonb) FROM PUBLIC;
COMMENT ON FUNCTION htable_alter_family(text, text, text, text, jsonb) IS
  'adds, alters or drops a column family of an HBase table; not rolled back';

CREATE FUNCTION htable_split(server_name text, table_name text, split_key bytea)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_split(text, text, bytea) FROM PUBLIC;
COMMENT ON FUNCTION htable_split(text, text, bytea) IS
  'splits the region of an HBase table that holds the key';

CREATE FUNCTION htable_flush(server_name text, table_name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_flush(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_flush(text, text) IS
  'has HBase write into files what the regions of a table hold in memory';

CREATE FUNCTION htable_compact(
  server_name text, table_name text, major boolean DEFAULT false, wait boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_compact(text, text, boolean, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_compact(text, text, boolean, boolean) IS
  'has HBase merge the files of a table''s regions';

--
-- Snapshots
--

CREATE FUNCTION htable_snapshot(foreign_table regclass, name text, ttl interval DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
REVOKE ALL ON FUNCTION htable_snapshot(regclass, text, interval) FROM PUBLIC;
COMMENT ON FUNCTION htable_snapshot(regclass, text, interval) IS
  'HBase takes a snapshot of the table that a foreign table shows, and deletes it after ttl';

CREATE FUNCTION htable_drop_snapshot(server_name text, name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_snapshot(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_snapshot(text, text) IS 'HBase deletes a snapshot';

--
-- Moving tables
--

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

--
-- State of mirrors.  Only the library reads and writes these tables: row security without a policy
-- keeps out roles that are granted ALL TABLES IN SCHEMA.  They are not configuration tables, so
-- pg_dump omits their rows, and a restored copy does not take the changes away from its original.
--

CREATE TABLE htable_mirror_list (
  local_table regclass PRIMARY KEY, foreign_table regclass NOT NULL, creator regrole NOT NULL, forced boolean NOT NULL,
  peer text NOT NULL, table_name bytea NOT NULL, followed smallint[] NOT NULL, applied pg_lsn NOT NULL,
  source bigint NOT NULL, basis bigint NOT NULL, comparing boolean NOT NULL,
  changed_at timestamptz NOT NULL, compared_at timestamptz NOT NULL, healed bigint NOT NULL, warning text, error text,
  search_path text, spellings_of bigint)
USING heap;
ALTER TABLE htable_mirror_list ENABLE ROW LEVEL SECURITY;
COMMENT ON TABLE htable_mirror_list IS 'internal to htable_fdw; see the view htable_mirrors';

CREATE TABLE htable_mirror_queue (
  table_name bytea, id pg_lsn, region bytea NOT NULL, sequence bigint NOT NULL,
  written_at timestamptz NOT NULL, received_at timestamptz NOT NULL, rows integer NOT NULL, keys bytea NOT NULL,
  PRIMARY KEY (table_name, id))
USING heap WITH (vacuum_truncate = off);
ALTER TABLE htable_mirror_queue ENABLE ROW LEVEL SECURITY, ALTER keys SET STORAGE EXTERNAL;
COMMENT ON TABLE htable_mirror_queue IS 'internal to htable_fdw: keys of rows that have changed in HBase';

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

--
-- Mirrors
--

CREATE FUNCTION htable_mirror(foreign_table regclass, local_table text, force boolean DEFAULT false)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_mirror(regclass, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_mirror(regclass, text, boolean) IS
  'copies a foreign table into a local one, which then follows it; gives the rows written';

CREATE FUNCTION htable_mirror_compare(local_table regclass)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_mirror_compare(regclass) FROM PUBLIC;
COMMENT ON FUNCTION htable_mirror_compare(regclass) IS
  'reads all rows of a mirror from HBase again; gives the number of those that differed';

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

CREATE FUNCTION htable_mirror_end(local_table regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_mirror_end(regclass) FROM PUBLIC;
COMMENT ON FUNCTION htable_mirror_end(regclass) IS
  'a mirror stops following; the table stays';

CREATE FUNCTION htable_mirrors(
  OUT local_table regclass, OUT foreign_table regclass, OUT state text, OUT rows_waiting bigint, OUT delay interval,
  OUT last_change timestamptz, OUT last_comparison timestamptz, OUT rows_healed bigint, OUT peer text,
  OUT warning text, OUT last_error text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_mirrors() IS 'local tables that follow foreign ones';

CREATE VIEW htable_mirrors AS SELECT * FROM htable_mirrors();
GRANT SELECT ON htable_mirrors TO PUBLIC;
COMMENT ON VIEW htable_mirrors IS 'local tables that follow foreign ones: state, rows waiting, delay, warning, last error';

CREATE FUNCTION htable_mirror_errors(
  OUT local_table regclass, OUT row_key bytea, OUT sqlstate text, OUT error text, OUT failed_at timestamptz, OUT retries boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_mirror_errors() IS 'rows of HBase that mirrors have set aside';

CREATE VIEW htable_mirror_errors AS SELECT * FROM htable_mirror_errors();
GRANT SELECT ON htable_mirror_errors TO PUBLIC;
COMMENT ON VIEW htable_mirror_errors IS 'rows of HBase that mirrors have set aside: row key, error, and whether it is retried by itself';

--
-- Schema migrations.  They must keep the data under session_replication_role = replica, too, and
-- whichever command alters a foreign table.
--

CREATE FUNCTION htable_keep_cells()
RETURNS event_trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_keep_cells() IS
  'after ALTER TABLE, and after DROP with CASCADE: foreign tables show their rows as local tables would';

CREATE EVENT TRIGGER htable_keep_cells ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER TYPE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW', 'ALTER INDEX',
               'ALTER DOMAIN', 'CREATE VIEW', 'CREATE FOREIGN TABLE', 'CREATE SERVER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_keep_cells ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_keep_cells IS
  'ALTER TABLE keeps and verifies the data of foreign tables of htable_fdw';

CREATE EVENT TRIGGER htable_keep_dropped_cells ON sql_drop
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_keep_dropped_cells ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_keep_dropped_cells IS
  'foreign tables of htable_fdw remember the cells of columns that CASCADE drops';

CREATE EVENT TRIGGER htable_accept_using ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_accept_using ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_accept_using IS
  'foreign tables of htable_fdw accept ALTER COLUMN TYPE with a plain cast in USING';
