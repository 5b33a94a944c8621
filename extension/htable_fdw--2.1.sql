/* htable_fdw 2.1: a foreign-data wrapper for Apache HBase */

-- complain if script is sourced in psql, rather than via CREATE EXTENSION
\echo Use "CREATE EXTENSION htable_fdw" to load this file. \quit

--
-- The wrapper
--

CREATE FUNCTION htable_fdw_handler()
RETURNS fdw_handler
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;
COMMENT ON FUNCTION htable_fdw_handler() IS
  'returns the callbacks of the foreign-data wrapper; called by PostgreSQL';

CREATE FUNCTION htable_fdw_validator(text[], oid)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;
COMMENT ON FUNCTION htable_fdw_validator(text[], oid) IS
  'validates the options in CREATE and ALTER commands; called by PostgreSQL';

CREATE FOREIGN DATA WRAPPER htable_fdw
  HANDLER htable_fdw_handler
  VALIDATOR htable_fdw_validator;

CREATE FUNCTION htable_fdw_version()
RETURNS text
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION htable_fdw_version() IS
  'returns the version of the loaded htable_fdw library';

CREATE FUNCTION htable_fdw_options(
  OUT context text, OUT option text, OUT type text, OUT unit text,
  OUT default_value text, OUT superuser_only boolean, OUT description text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION htable_fdw_options() IS
  'lists all options of htable_fdw with their types, defaults and descriptions';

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
  'lists this session''s connections to HBase, with their counters';

CREATE FUNCTION htable_disconnect(server_name text)
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_disconnect(text) IS
  'closes this session''s idle connections to a foreign server, and returns true if it closed any';

CREATE FUNCTION htable_disconnect_all()
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_disconnect_all() IS
  'closes all of this session''s idle connections, and returns true if it closed any';

CREATE FUNCTION htable_last_commit(
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_last_commit() IS
  'lists the rows of this session''s last COMMIT that changed HBase tables, and whether each was written';

CREATE FUNCTION htable_incomplete_commits(
  OUT id bigint, OUT "time" timestamptz, OUT role text, OUT tables text[], OUT local_rolled_back boolean, OUT obstacle text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_incomplete_commits() IS
  'lists the transactions that may be only partly written to HBase';

CREATE FUNCTION htable_commit_attempts(id bigint, OUT attempts integer, OUT last_error text)
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT STABLE;
COMMENT ON FUNCTION htable_commit_attempts(bigint) IS
  'counts the failed attempts to send a commit of exclusive tables; called by the view htable_incomplete_commits';

CREATE VIEW htable_incomplete_commits AS
SELECT id, "time", role, tables, local_rolled_back, obstacle,
       pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) "time" AS age,
       (htable_commit_attempts(id)).*
FROM htable_incomplete_commits();
GRANT SELECT ON htable_incomplete_commits TO PUBLIC;
COMMENT ON VIEW htable_incomplete_commits IS
  'lists the transactions that may be only partly written to HBase';

CREATE FUNCTION htable_commit_rows(id bigint,
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text, OUT last_row_key bytea,
  OUT acknowledged boolean, OUT operation text, OUT cell_names text[], OUT cell_values bytea[])
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_commit_rows(bigint) IS
  'lists the rows of an incomplete commit, and looks up in HBase whether each was written';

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
  'shows statistics about this database''s RPCs to each region server';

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

CREATE VIEW htable_stat_servers AS SELECT * FROM htable_stat_servers_1_7();
GRANT SELECT ON htable_stat_servers TO PUBLIC;
COMMENT ON VIEW htable_stat_servers IS
  'shows statistics about this database''s RPCs to each region server';

CREATE FUNCTION htable_stat_reset()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_stat_reset() FROM PUBLIC;
COMMENT ON FUNCTION htable_stat_reset() IS
  'resets the statistics in htable_stat_servers for the current database';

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
  'describes an HBase table, its column families, and the columns found in a sample of its rows';

CREATE FUNCTION htable_check_table(
  foreign_table regclass, sample_rows integer DEFAULT 10000,
  OUT column_name text, OUT good bigint, OUT absent bigint, OUT bad bigint, OUT reason text, OUT row_key bytea)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_check_table(regclass, integer) FROM PUBLIC;
COMMENT ON FUNCTION htable_check_table(regclass, integer) IS
  'counts the valid, absent and undecodable values in each column of a foreign table';

CREATE FUNCTION htable_key_ranges(foreign_table regclass, n integer)
RETURNS SETOF text
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_key_ranges(regclass, integer) IS
  'returns up to n predicates on the row key that divide a foreign table into parts of similar size';

CREATE FUNCTION htable_list_tables(
  server_name text, namespace text DEFAULT NULL,
  OUT table_name text, OUT enabled boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_list_tables(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_list_tables(text, text) IS
  'lists the HBase tables of one namespace, or all except the system tables';

CREATE FUNCTION htable_list_snapshots(
  server_name text,
  OUT name text, OUT table_name text, OUT created timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_list_snapshots(text) FROM PUBLIC;
COMMENT ON FUNCTION htable_list_snapshots(text) IS
  'lists the HBase snapshots, including those of backups';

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
  'lists the masters and region servers of a cluster, with their load';

CREATE FUNCTION htable_regions(
  server_name text, table_name text,
  OUT start_key bytea, OUT end_key bytea, OUT region text, OUT state text, OUT host text, OUT port integer,
  OUT files bigint, OUT files_mb bigint, OUT memory_mb bigint, OUT reads bigint, OUT writes bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
REVOKE ALL ON FUNCTION htable_regions(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_regions(text, text) IS
  'lists the regions of an HBase table, with their key ranges, servers, sizes and load';

--
-- Administration of HBase.  Functions that change it need a GRANT.
--

CREATE FUNCTION htable_create_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_create_namespace(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_create_namespace(text, text) IS
  'creates an HBase namespace; cannot be rolled back';

CREATE FUNCTION htable_drop_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_namespace(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_namespace(text, text) IS
  'drops an empty HBase namespace; cannot be rolled back';

CREATE FUNCTION htable_split_keys(regions integer, query text DEFAULT NULL, foreign_table regclass DEFAULT NULL)
RETURNS bytea[]
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
COMMENT ON FUNCTION htable_split_keys(integer, text, regclass) IS
  'returns split keys for htable_create_table that divide the key space, or the rows of a query, evenly';

CREATE FUNCTION htable_create_table(
  server_name text, table_name text, families jsonb, split_keys bytea[] DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) FROM PUBLIC;
COMMENT ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) IS
  'creates an HBase table; cannot be rolled back';

CREATE FUNCTION htable_drop_table(server_name text, table_name text, disable boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_table(text, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_table(text, text, boolean) IS
  'drops an HBase table with all its rows; cannot be rolled back';

CREATE FUNCTION htable_set_endpoint(server_name text, table_name text, endpoint text, enabled boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_set_endpoint(text, text, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_set_endpoint(text, text, text, boolean) IS
  'adds a coprocessor endpoint to an HBase table, or removes it; cannot be rolled back';

CREATE FUNCTION htable_alter_family(
  server_name text, table_name text, action text, family text, attributes jsonb DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_alter_family(text, text, text, text, jsonb) FROM PUBLIC;
COMMENT ON FUNCTION htable_alter_family(text, text, text, text, jsonb) IS
  'adds, alters or drops a column family of an HBase table; cannot be rolled back';

CREATE FUNCTION htable_split(server_name text, table_name text, split_key bytea)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_split(text, text, bytea) FROM PUBLIC;
COMMENT ON FUNCTION htable_split(text, text, bytea) IS
  'splits a region of an HBase table at the given row key';

CREATE FUNCTION htable_flush(server_name text, table_name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_flush(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_flush(text, text) IS
  'flushes the memstores of an HBase table to files';

CREATE FUNCTION htable_compact(
  server_name text, table_name text, major boolean DEFAULT false, wait boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_compact(text, text, boolean, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_compact(text, text, boolean, boolean) IS
  'compacts the files of an HBase table';

--
-- Snapshots
--

CREATE FUNCTION htable_snapshot(foreign_table regclass, name text, ttl interval DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
REVOKE ALL ON FUNCTION htable_snapshot(regclass, text, interval) FROM PUBLIC;
COMMENT ON FUNCTION htable_snapshot(regclass, text, interval) IS
  'takes a snapshot of the HBase table behind a foreign table; cannot be rolled back';

CREATE FUNCTION htable_drop_snapshot(server_name text, name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_drop_snapshot(text, text) FROM PUBLIC;
COMMENT ON FUNCTION htable_drop_snapshot(text, text) IS
  'deletes an HBase snapshot; cannot be rolled back';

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
  'converts a local table into a foreign table, and moves its rows into a new HBase table';

CREATE FUNCTION htable_move_back(foreign_table regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_move_back(regclass) IS
  'converts a foreign table into a local table with the same rows, and keeps the HBase table';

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
  'copies a foreign table into a local table that is then kept in sync, and returns the number of rows written';

CREATE FUNCTION htable_mirror_compare(local_table regclass)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_mirror_compare(regclass) FROM PUBLIC;
COMMENT ON FUNCTION htable_mirror_compare(regclass) IS
  'compares all rows of a mirror with HBase, repairs those that differ, and returns their number';

CREATE FUNCTION htable_mirror_retry(local_table regclass)
RETURNS bigint
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_mirror_retry(regclass) IS
  'retries the failed rows of a mirror, and returns the number of those that still fail';

CREATE FUNCTION htable_mirror_wait(local_table regclass, timeout interval DEFAULT '1 minute')
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_mirror_wait(regclass, interval) IS
  'waits until a mirror contains all changes that this database has committed to its HBase table';

CREATE FUNCTION htable_mirror_end(local_table regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_mirror_end(regclass) FROM PUBLIC;
COMMENT ON FUNCTION htable_mirror_end(regclass) IS
  'stops the replication into a mirror, and keeps the local table with its rows';

CREATE FUNCTION htable_mirrors(
  OUT local_table regclass, OUT foreign_table regclass, OUT state text, OUT rows_waiting bigint, OUT delay interval,
  OUT last_change timestamptz, OUT last_comparison timestamptz, OUT rows_healed bigint, OUT peer text,
  OUT warning text, OUT last_error text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_mirrors() IS
  'lists the mirrors, with their state and replication lag';

CREATE VIEW htable_mirrors AS SELECT * FROM htable_mirrors();
GRANT SELECT ON htable_mirrors TO PUBLIC;
COMMENT ON VIEW htable_mirrors IS
  'lists the mirrors, with their state and replication lag';

CREATE FUNCTION htable_mirror_errors(
  OUT local_table regclass, OUT row_key bytea, OUT sqlstate text, OUT error text, OUT failed_at timestamptz, OUT retries boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_mirror_errors() IS
  'lists the HBase rows that could not be applied to a mirror, with their errors';

CREATE VIEW htable_mirror_errors AS SELECT * FROM htable_mirror_errors();
GRANT SELECT ON htable_mirror_errors TO PUBLIC;
COMMENT ON VIEW htable_mirror_errors IS
  'lists the HBase rows that could not be applied to a mirror, with their errors';

--
-- Schema migrations.  They must keep the data under session_replication_role = replica, too, and
-- whichever command alters a foreign table.
--

CREATE FUNCTION htable_keep_cells()
RETURNS event_trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_keep_cells() IS
  'keeps the data of foreign tables valid when DDL changes their columns; called by event triggers';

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

CREATE EVENT TRIGGER htable_check_partitions ON ddl_command_end
  WHEN TAG IN ('CREATE TABLE', 'CREATE SCHEMA', 'CREATE PUBLICATION', 'ALTER PUBLICATION', 'CREATE SUBSCRIPTION',
               'ALTER SUBSCRIPTION')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_partitions ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_partitions IS
  'new partitions, publications and subscriptions are checked against the foreign partitions of htable_fdw';

CREATE EVENT TRIGGER htable_accept_using ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_accept_using ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_accept_using IS
  'foreign tables of htable_fdw accept ALTER COLUMN TYPE with a plain cast in USING';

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

-- ANALYZE would leave dead rows in pg_statistic, whose removal cancels queries on standbys.
ALTER TABLE htable_redo
  ALTER id SET STATISTICS 0, ALTER committed_at SET STATISTICS 0, ALTER system_id SET STATISTICS 0,
  ALTER database SET STATISTICS 0, ALTER role SET STATISTICS 0, ALTER piece SET STATISTICS 0,
  ALTER unsent SET STATISTICS 0, ALTER max_cells SET STATISTICS 0, ALTER format SET STATISTICS 0,
  ALTER has_local_changes SET STATISTICS 0, ALTER awaits_standby SET STATISTICS 0, ALTER keys SET STATISTICS 0,
  ALTER items SET STATISTICS 0;

-- The planner evaluates the predicate, and so loads the library, which keeps BYPASSRLS from showing keys and values.
CREATE INDEX htable_load_before_select ON htable_redo (format) WHERE htable_fdw_version() IS NULL;
COMMENT ON INDEX htable_load_before_select IS 'queries on htable_redo load the library htable_fdw';

-- The trigger only loads the library.  DROP EXTENSION has none, since it must work without the library's file.
CREATE EVENT TRIGGER htable_load_before_drop ON ddl_command_start
  WHEN TAG IN ('DROP SERVER', 'DROP FOREIGN DATA WRAPPER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_load_before_drop ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_load_before_drop IS
  'DROP SERVER first sends the committed rows that need a server of htable_fdw';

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

--
-- A parent with a primary key over a foreign table
--

CREATE FUNCTION htable_add_parent(foreign_table regclass, partition_name text DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
COMMENT ON FUNCTION htable_add_parent(regclass, text) IS
  'puts a partitioned table with a primary key over a foreign table, under the name of that table';

CREATE FUNCTION htable_remove_parent(parent regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_remove_parent(regclass) IS
  'drops a parent of htable_add_parent, and gives its name back to its partition';

-- In the next two functions, the source is the table that gives up its name: the foreign table, or the parent.
-- A concurrent move also asks for the obstacles of its local table.
CREATE FUNCTION htable_parent_obstacles(source regclass)
RETURNS SETOF text
LANGUAGE sql STRICT STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT 'It has a parent or children already.' FROM pg_inherits JOIN pg_class c ON c.oid = source
   WHERE inhrelid = source OR (inhparent = source AND relkind <> 'p')
  UNION ALL
  SELECT format('Its partition %s has another owner or schema.', p.oid::regclass)
    FROM pg_inherits JOIN pg_class c ON c.oid = inhparent JOIN pg_class p ON p.oid = inhrelid
   WHERE inhparent = source AND c.relkind = 'p' AND (c.relowner, c.relnamespace) <> (p.relowner, p.relnamespace)
  UNION ALL
  SELECT 'It has row security.' FROM pg_class WHERE oid = source AND (relrowsecurity OR relforcerowsecurity)
  UNION ALL
  SELECT 'It has a security label.' FROM pg_seclabel WHERE classoid = 'pg_class'::regclass AND objoid = source
  UNION ALL
  SELECT format('Its constraint %I is NOT VALID or NO INHERIT.', conname)
    FROM pg_constraint JOIN pg_class c ON c.oid = conrelid
   WHERE conrelid = source AND relkind <> 'p' AND contype IN ('c', 'n') AND (connoinherit OR NOT convalidated)
  UNION ALL
  SELECT format('Role %s has granted privileges on %s.', grantor::regrole, c.oid::regclass)
    FROM pg_class c, LATERAL (SELECT relacl UNION ALL SELECT attacl FROM pg_attribute
                               WHERE attrelid = c.oid AND NOT attisdropped) AS a (acl), aclexplode(acl)
   WHERE grantor <> relowner AND (c.oid = source OR c.oid IN (
           SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
              AND refobjid = source AND deptype = 'i'))
  UNION ALL
  SELECT format('The option "indexes" of foreign table %s names it.', ftrelid::regclass)
    FROM pg_class s JOIN pg_class c USING (relnamespace) JOIN pg_foreign_table ON ftrelid = c.oid,
         pg_options_to_table(ftoptions), regexp_split_to_table(option_value, ',') AS member
   WHERE s.oid = source AND option_name = 'indexes'
     AND btrim(member) IN (s.relname::text, '"' || s.relname || '"')
  UNION ALL
  -- Only the dependent objects that htable_parent_statements carries over, or that may stay behind, are allowed.
  SELECT format('It cannot carry over %s.', coalesce(pg_describe_object(v.tableoid, v.oid, 0),
                                                     pg_describe_object(classid, objid, objsubid)))
    FROM pg_class s JOIN pg_type y ON y.oid = s.reltype
    CROSS JOIN LATERAL (
           VALUES (s.tableoid, s.oid), (y.tableoid, y.oid), (y.tableoid, y.typarray)
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE conrelid = source
           UNION ALL SELECT classid, objid FROM pg_depend
                      WHERE classid = s.tableoid AND refclassid = classid AND refobjid = source AND deptype = 'i'
         ) AS part (class, id)
    JOIN pg_depend ON deptype <> 'i' AND (refclassid, refobjid) = (part.class, part.id)
    LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) AND rulename = '_RETURN'
    LEFT JOIN pg_class v ON v.oid = ev_class
   WHERE s.oid = source AND (classid, objid) NOT IN (
           SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = source AND refobjid = source
           UNION ALL SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = source AND tgconstraint = 0
           UNION ALL SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = source AND s.relkind <> 'p'
           UNION ALL SELECT tableoid, oid FROM pg_constraint
                      WHERE conrelid IN (SELECT relid FROM pg_partition_tree(source) UNION SELECT source)
                        AND contype IN ('c', 'n', 'p', 'u')
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND (relkind IN ('S', 'I') OR relispartition) AND refobjid = source
                        AND deptype = 'a'
           -- A function is defined anew if nothing needs it, and the table's owner can restore all its properties.
           UNION ALL SELECT p.tableoid, p.oid FROM pg_proc p JOIN pg_language l ON l.oid = prolang
                      WHERE p.oid = objid AND proowner = s.relowner AND prokind IN ('f', 'p') AND refobjsubid >= 0
                        AND CASE WHEN prokind <> 'a' THEN pg_get_functiondef(p.oid) !~* format(
                              E'\\mONLY\\M([\\s(]|/[*].*[*]/|--[^\\n]*\\n|("[^"]*"|[^\\s.]+)\\s*[.])*"?%s\\M',
                              regexp_replace(s.relname, E'\\W', '.', 'g')) END
                        AND NOT EXISTS (SELECT FROM unnest(proconfig) c, split_part(c, '=', 1) AS parameter
                                         WHERE NOT has_parameter_privilege(proowner, parameter, 'SET') AND NOT EXISTS (
                                           SELECT FROM pg_settings WHERE name = parameter AND context = 'user'))
                        AND part.id IN (s.oid, y.oid, y.typarray) AND pronamespace <> pg_my_temp_schema()
                        AND has_schema_privilege(proowner, pronamespace, 'CREATE')
                        AND has_language_privilege(proowner, prolang, 'USAGE')
                        AND (lanpltrusted AND NOT proleakproof AND prosupport = 0
                             OR (SELECT rolsuper FROM pg_roles WHERE oid = proowner))
                        AND proowner = ALL (SELECT grantor FROM aclexplode(proacl))
                        AND NOT EXISTS (SELECT FROM pg_seclabel WHERE (classoid, objoid) = (p.tableoid, p.oid))
                        AND NOT EXISTS (SELECT FROM pg_depend d WHERE (d.refclassid, d.refobjid) = (p.tableoid, p.oid)
                                           OR (d.classid, d.objid) = (p.tableoid, p.oid) AND d.deptype <> 'n')
           -- The move replaces indexes and foreign keys, and drops its copy.
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE oid = objid AND s.relkind = 'r' AND contype = 'f'
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND s.relkind = 'r'
                        AND (relkind = 'i' OR relnamespace = 'pg_catalog'::regnamespace))
     -- A view is defined anew by the table's owner.  ONLY and tableoid would change their meaning.
     AND (v.relkind = 'v' AND v.relowner = s.relowner AND v.relpersistence <> 't' AND refobjid = source
          AND refobjsubid >= 0 AND strpos(pg_get_viewdef(v.oid), 'ONLY ' || source) = 0) IS NOT TRUE
$$;
COMMENT ON FUNCTION htable_parent_obstacles(regclass) IS
  'lists the reasons for a refusal; called by htable_add_parent and htable_remove_parent';

-- After step 1 the source is called "former", and the table that takes over has its name, as have the definitions of
-- triggers, views and functions.  The key is that of a new parent.
CREATE FUNCTION htable_parent_statements(source regclass, former_name name, key int2[], key_name name)
RETURNS SETOF text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET datestyle = ISO SET intervalstyle = postgres AS $$
  WITH t AS (
    SELECT s.relname, s.relowner, s.relacl, s.relnamespace::regnamespace AS schema, p.oid::regclass AS partition,
           format('%s.%I', s.relnamespace::regnamespace, former_name) AS former,
           CASE p.relkind WHEN 'f' THEN 'FOREIGN TABLE' ELSE 'TABLE' END AS kind,
           (SELECT option_value::jsonb -> 'constraint' FROM pg_foreign_table, pg_options_to_table(ftoptions)
             WHERE ftrelid = source AND option_name = 'local_definition') AS moved_key
      FROM pg_class s LEFT JOIN pg_inherits ON inhparent = s.oid LEFT JOIN pg_class p ON p.oid = inhrelid
     WHERE s.oid = source),
  columns AS (
    SELECT attrelid, attnum, attname, attidentity, attgenerated, attacl, col_description(attrelid, attnum) AS comment,
           (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)) AS value
      FROM pg_attribute, t WHERE attrelid IN (source, partition) AND attnum > 0 AND NOT attisdropped),
  sequences AS (
    SELECT q.*, seqrelid::regclass AS name, attname, attidentity, deptype = 'i' AS is_identity, relacl
      FROM pg_depend JOIN pg_sequence q ON seqrelid = objid JOIN pg_class c ON c.oid = objid
      JOIN columns ON (attrelid, attnum) = (refobjid, refobjsubid)
     WHERE classid = c.tableoid AND refclassid = classid AND refobjid = source),
  privileges (object, attname, acl, is_new) AS (
    SELECT source, NULL::name, coalesce(relacl, acldefault('r', relowner)), partition IS NULL FROM t
    UNION ALL SELECT source, attname, attacl, NULL FROM columns WHERE attrelid = source
    UNION ALL SELECT name, NULL, coalesce(s.relacl, acldefault('s', relowner)), true FROM sequences s, t
               WHERE is_identity),
  roles (role, role_name) AS (SELECT oid, quote_ident(rolname) FROM pg_roles UNION ALL SELECT 0::oid, 'PUBLIC'),
  routines AS (
    SELECT oid, oid::regprocedure AS name, proowner, proacl FROM pg_proc p WHERE (p.tableoid, p.oid) IN (
      SELECT classid, objid FROM pg_type y JOIN pg_depend ON (refclassid, refobjid) IN (
               (y.tableoid, y.oid), (y.tableoid, typarray), ('pg_class'::regclass, typrelid)) WHERE typrelid = source)),
  steps (step, place, statements) AS (
    SELECT 0, oid::bigint, ARRAY['DROP ROUTINE ' || name] FROM routines
    UNION ALL
    SELECT 1, 0::bigint, CASE WHEN partition IS NULL THEN ARRAY[
             format('ALTER TABLE %s RENAME TO %I', source, former_name),
             -- PostgreSQL does not partition by a generated column.
             format('CREATE TABLE %s (LIKE %s INCLUDING ALL EXCLUDING IDENTITY EXCLUDING INDEXES EXCLUDING STATISTICS) '
                    'PARTITION BY RANGE (%I)', source, former,
                    (SELECT attname FROM columns WHERE attnum = ANY (key) ORDER BY attgenerated, attnum LIMIT 1))]
           ELSE ARRAY[
             format('ALTER TABLE %s DETACH PARTITION %s', source, partition),
             format('ALTER TABLE %s RENAME TO %I', source, former_name),
             format('ALTER TABLE %s RENAME TO %I', partition, relname)] END
           || format('COMMENT ON %s %s IS %L', kind, source, obj_description(source, 'pg_class'))
      FROM t
    UNION ALL
    SELECT 2, s.attnum, ARRAY[
             CASE WHEN s.value IS DISTINCT FROM p.value AND s.attgenerated = '' THEN format(
               'ALTER TABLE %s ALTER %I %s', source, attname, coalesce('SET DEFAULT ' || s.value, 'DROP DEFAULT')) END,
             format('COMMENT ON COLUMN %s.%I IS %L', source, attname, s.comment)]
      FROM columns s JOIN columns p USING (attname) WHERE s.attrelid = source AND p.attrelid <> source
    UNION ALL
    SELECT 2, 0, ARRAY[format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, source,
                              obj_description(s.oid, 'pg_constraint'))]
      FROM t, pg_constraint s JOIN pg_constraint p USING (conname) WHERE s.conrelid = source AND p.conrelid = partition
    UNION ALL
    -- An identity's sequence cannot change its table.  Renaming it waits for those who use it.
    SELECT 3, seqrelid::bigint, CASE WHEN NOT is_identity THEN ARRAY[
             format('ALTER SEQUENCE %s OWNED BY %s.%I', name, source, attname)]
           ELSE ARRAY[
             format('ALTER SEQUENCE %s RENAME TO htable_%s', name, seqrelid),
             format('ALTER TABLE %s ALTER %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s START %s INCREMENT %s '
                    'MINVALUE %s MAXVALUE %s CACHE %s %s)', source, attname,
                    CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, name, seqstart, seqincrement,
                    seqmin, seqmax, seqcache, CASE WHEN seqcycle THEN 'CYCLE' END),
             format('SELECT setval(%L, last_value, is_called) FROM %s.htable_%s', name, schema, seqrelid),
             format('COMMENT ON SEQUENCE %s IS %L', name, obj_description(seqrelid, 'pg_class')),
             format('ALTER TABLE %s ALTER %I DROP IDENTITY', former, attname)] END
      FROM sequences, t
    UNION ALL
    -- A new object has the owner's default privileges.
    SELECT 4, 0, ARRAY[format('REVOKE ALL ON %s FROM %s', object, role_name)]
      FROM t, privileges, roles
     WHERE attname IS NULL AND (role = relowner OR is_new AND role IN (
             SELECT grantee FROM pg_default_acl, aclexplode(defaclacl) WHERE defaclrole = relowner))
    UNION ALL
    -- Privileges that stayed on the partition would outlast a REVOKE on the parent.
    SELECT 5, ordinality, ARRAY[
             format('GRANT %s %s ON %s TO %s %s', privilege_type, '(' || quote_ident(attname) || ')', object, role_name,
                    CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END),
             CASE WHEN object = source AND role <> relowner THEN
               format('REVOKE ALL ON %s FROM %s', former, role_name) END]
      FROM t, privileges, aclexplode(acl) WITH ORDINALITY JOIN roles ON role = grantee
    UNION ALL
    SELECT 6, oid::bigint, ARRAY[
             format('DROP TRIGGER %I ON %s', tgname, former), pg_get_triggerdef(oid),
             format('ALTER TABLE %s %s TRIGGER %I', source, CASE tgenabled WHEN 'O' THEN 'ENABLE'
                      WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'DISABLE' END, tgname),
             format('COMMENT ON TRIGGER %I ON %s IS %L', tgname, source, obj_description(oid, 'pg_trigger'))]
      FROM t, pg_trigger WHERE tgrelid = source
    UNION ALL
    SELECT 7, v.oid::bigint, ARRAY[format('CREATE OR REPLACE VIEW %s %s AS %s', v.oid::regclass,
             (SELECT 'WITH (' || string_agg(format('%I = %L', option_name, option_value), ', ') || ')'
                FROM pg_options_to_table(reloptions)), pg_get_viewdef(v.oid))]
      FROM pg_class v WHERE v.oid IN (
             SELECT ev_class FROM pg_depend JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid)
              WHERE refclassid = v.tableoid AND refobjid = source)
    UNION ALL
    -- The key has the column order that htable_move_back will restore.
    SELECT 8, 0, CASE WHEN partition IS NOT NULL THEN ARRAY['DROP TABLE ' || former] ELSE ARRAY[
             format('ALTER TABLE %s ATTACH PARTITION %s DEFAULT', source, former),
             format('ALTER TABLE ONLY %s ADD CONSTRAINT %I PRIMARY KEY (%s)', source, key_name,
                    (SELECT string_agg(quote_ident(attname), ', ' ORDER BY n, place)
                       FROM unnest(key) WITH ORDINALITY AS k (attnum, place) JOIN columns USING (attnum)
                       LEFT JOIN jsonb_array_elements_text(moved_key -> 'columns') WITH ORDINALITY AS m (part, n)
                         ON part = place::text)),
             format('COMMENT ON CONSTRAINT %I ON %s IS %L', key_name, source, moved_key ->> 'comment')] END
      FROM t
    UNION ALL
    -- After htable_move_back the partition has indexes, whose names the parent's indexes had taken.
    SELECT 9, 0, ARRAY[format('ALTER INDEX %s RENAME TO %I', inhrelid::regclass, relname)]
      FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_inherits ON inhparent = c.oid WHERE indrelid = source
    UNION ALL
    SELECT 10, oid::bigint, ARRAY[
             pg_get_functiondef(oid), format('COMMENT ON ROUTINE %s IS %L', name, obj_description(oid, 'pg_proc'))]
           || ARRAY(SELECT format('REVOKE ALL ON ROUTINE %s FROM %s', name, role_name) FROM roles WHERE role IN (
                      SELECT grantee FROM pg_default_acl, aclexplode(defaclacl) UNION VALUES (0::oid), (proowner)))
           || ARRAY(SELECT format('GRANT EXECUTE ON ROUTINE %s TO %s %s', name, role_name,
                                  CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
                      FROM aclexplode(coalesce(proacl, acldefault('f', proowner))) JOIN roles ON role = grantee)
      FROM routines)
  SELECT statement FROM steps, unnest(statements) WITH ORDINALITY AS s (statement, n) ORDER BY step, place, n
$$;
COMMENT ON FUNCTION htable_parent_statements(regclass, name, int2[], name) IS
  'lists the statements to run; called by htable_add_parent and htable_remove_parent';

--
-- Foreign keys
--

CREATE FUNCTION htable_check_foreign_key()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_check_foreign_key() IS 'enforces a foreign key; called by its triggers';

CREATE FUNCTION htable_defined_foreign_keys(
  OUT referring_table regclass, OUT key_name text, OUT referenced_table regclass, OUT is_valid boolean,
  OUT definition text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 20;
COMMENT ON FUNCTION htable_defined_foreign_keys() IS 'lists the foreign keys; called by the view htable_foreign_keys';

CREATE VIEW htable_foreign_keys AS SELECT * FROM htable_defined_foreign_keys();
GRANT SELECT ON htable_foreign_keys TO PUBLIC;
COMMENT ON VIEW htable_foreign_keys IS 'the foreign keys from and to tables in HBase';

CREATE EVENT TRIGGER htable_accept_references ON ddl_command_start
  WHEN TAG IN ('CREATE TABLE', 'CREATE FOREIGN TABLE', 'DROP INDEX')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_accept_references ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_accept_references IS 'exclusive foreign tables of htable_fdw accept foreign keys';

CREATE EVENT TRIGGER htable_check_key_triggers ON ddl_command_end
  WHEN TAG IN ('CREATE TRIGGER', 'ALTER TRIGGER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_key_triggers ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_key_triggers IS 'only the owner of both tables may restore a foreign key';

--
-- Moves of tables that stay in use.  htable_move_concurrently requires the privilege to execute htable_move.
--

CREATE PROCEDURE htable_move_concurrently(local_table regclass, server text, table_name text DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_move_concurrently(regclass, text, text) IS
  'moves a local table to HBase while it is read and written, or resumes such a move';

-- The type of "server" makes a call without "parent" prefer the other form, so that it is not ambiguous.
CREATE PROCEDURE htable_move_concurrently(
  local_table regclass, server name, table_name text DEFAULT NULL, parent boolean DEFAULT false)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_move_concurrently(regclass, name, text, boolean) IS
  'moves a local table to HBase while it is read and written, or resumes such a move';

-- This form checks the privileges of the other, whatever the default privileges are.
GRANT EXECUTE ON PROCEDURE htable_move_concurrently(regclass, name, text, boolean) TO PUBLIC;

CREATE EVENT TRIGGER htable_resolve_grant ON ddl_command_start
  WHEN TAG IN ('GRANT', 'REVOKE')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_resolve_grant ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_resolve_grant IS 'GRANT and REVOKE may name htable_move_concurrently without arguments';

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

CREATE FUNCTION htable_move_blocking_pids(local_table regclass, mover integer)
RETURNS integer[]
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
GRANT EXECUTE ON FUNCTION htable_move_blocking_pids(regclass, integer) TO PUBLIC;
COMMENT ON FUNCTION htable_move_blocking_pids(regclass, integer) IS
  'lists the processes whose locks conflict with a switch; called by the view htable_moves';

CREATE VIEW htable_moves AS
SELECT m.*, pid, CASE WHEN phase OPERATOR(pg_catalog.=) 'switch' THEN htable_move_blocking_pids(local_table, pid) END
         AS blocking_pids
  FROM htable_moves() m LEFT JOIN LATERAL (
    SELECT pid FROM pg_catalog.pg_locks JOIN pg_catalog.pg_database d ON d.oid = database
     WHERE locktype OPERATOR(pg_catalog.=) 'object'
       AND classid OPERATOR(pg_catalog.=) 'pg_catalog.pg_class'::pg_catalog.regclass::pg_catalog.oid
       AND objid OPERATOR(pg_catalog.=) local_table::pg_catalog.oid
       AND datname OPERATOR(pg_catalog.=) pg_catalog.current_database() LIMIT 1) AS mover ON true;
GRANT SELECT ON htable_moves TO PUBLIC;
COMMENT ON VIEW htable_moves IS 'lists the unfinished concurrent moves, with their progress';

--
-- Backups of exclusive tables.  The first call creates the schema htable_backup, which is no member of the extension.
--

CREATE PROCEDURE htable_backup(ttl interval DEFAULT NULL, keep_log interval DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON PROCEDURE htable_backup(interval, interval) FROM PUBLIC;
COMMENT ON PROCEDURE htable_backup(interval, interval) IS
  'takes snapshots of the exclusive tables while they are written, and logs their later changes';

CREATE PROCEDURE htable_restore(
  namespace text DEFAULT NULL, backup text DEFAULT NULL, allow_gaps boolean DEFAULT false, force boolean DEFAULT false)
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON PROCEDURE htable_restore(text, text, boolean, boolean) FROM PUBLIC;
COMMENT ON PROCEDURE htable_restore(text, text, boolean, boolean) IS
  'gives a copy of the database its own HBase tables, with the rows of its own last COMMIT';

CREATE FUNCTION htable_backup_take_over()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON FUNCTION htable_backup_take_over() FROM PUBLIC;
COMMENT ON FUNCTION htable_backup_take_over() IS
  'lets a copy of the database use the original''s HBase tables in its place';

CREATE FUNCTION htable_backup_end()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON FUNCTION htable_backup_end() FROM PUBLIC;
COMMENT ON FUNCTION htable_backup_end() IS 'ends the logging of changes for backups, and drops the log';

CREATE FUNCTION htable_guard_backup_table()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_guard_backup_table() IS
  'keeps statements and subscriptions from falsifying the log of backups; called by triggers';

CREATE FUNCTION htable_backups(
  OUT backup text, OUT started_at timestamptz, OUT finished_at timestamptz, OUT expires_at timestamptz,
  OUT snapshots text[], OUT log_bytes bigint, OUT obstacle text, OUT fence text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE ROWS 10;
REVOKE ALL ON FUNCTION htable_backups() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION htable_backups() TO pg_monitor;
COMMENT ON FUNCTION htable_backups() IS 'lists the backups, and checks whether each could be restored';

CREATE VIEW htable_backups AS SELECT * FROM htable_backups();
GRANT SELECT ON htable_backups TO PUBLIC;
COMMENT ON VIEW htable_backups IS 'lists the backups, and checks whether each could be restored';

CREATE EVENT TRIGGER htable_mark_imported_tables ON ddl_command_end
  WHEN TAG IN ('IMPORT FOREIGN SCHEMA')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_mark_imported_tables ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_mark_imported_tables IS 'the backups and the fence of htable_fdw cover imported tables';

--
-- The old versions of rows, for the option "mvcc".  Each is deleted by the transaction that inserts it, so no query
-- sees any, and VACUUM removes it when no snapshot needs it.
--

CREATE UNLOGGED TABLE htable_undo (
  image_set bigint NOT NULL, key bytea NOT NULL, seq bigint NOT NULL, xid xid NOT NULL, clock bigint NOT NULL,
  changes_keys boolean NOT NULL, data bytea NOT NULL)
USING heap WITH (toast_tuple_target = 8000);
ALTER TABLE htable_undo ENABLE ROW LEVEL SECURITY, ALTER key SET STORAGE MAIN, ALTER data SET STORAGE EXTERNAL;
CREATE INDEX htable_undo_index ON htable_undo (image_set, key, seq DESC) INCLUDE (xid);
COMMENT ON TABLE htable_undo IS 'internal to htable_fdw; see the view htable_mvcc';

CREATE TRIGGER htable_refuse_change BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON htable_undo
EXECUTE FUNCTION htable_refuse_change();

CREATE VIEW htable_mvcc AS
SELECT pg_catalog.pg_total_relation_size('htable_undo') AS bytes,
  pg_catalog.pg_stat_get_dead_tuples('htable_undo'::pg_catalog.regclass) AS images,
  pg_catalog.pg_stat_get_last_autovacuum_time('htable_undo'::pg_catalog.regclass) AS last_autovacuum,
  oldest.xid AS oldest_xid, oldest.pid, oldest.xact_start, oldest.prepared_gid, oldest.slot_name
FROM (SELECT) AS one_row LEFT JOIN (
  SELECT * FROM (
    SELECT held, pid, xact_start, NULL::pg_catalog.text, NULL::pg_catalog.name
    FROM pg_catalog.pg_stat_activity, pg_catalog.unnest(ARRAY[backend_xmin, backend_xid]) AS held
    WHERE (datname IS NULL OR datname OPERATOR(pg_catalog.=) pg_catalog.current_database())
      AND pid OPERATOR(pg_catalog.<>) pg_catalog.pg_backend_pid()
      AND pid OPERATOR(pg_catalog.<>) ALL (SELECT pid FROM pg_catalog.pg_stat_progress_vacuum)
    UNION ALL
    SELECT transaction, NULL, prepared, gid, NULL FROM pg_catalog.pg_prepared_xacts
    WHERE database OPERATOR(pg_catalog.=) pg_catalog.current_database()
    UNION ALL
    SELECT xmin, active_pid, NULL, NULL, slot_name FROM pg_catalog.pg_replication_slots
  ) AS holders (xid, pid, xact_start, prepared_gid, slot_name)
  WHERE xid IS NOT NULL ORDER BY pg_catalog.age(xid) DESC, xact_start LIMIT 1) AS oldest ON true;
GRANT SELECT ON htable_mvcc TO PUBLIC;
COMMENT ON VIEW htable_mvcc IS 'shows the size of the old versions of rows, and the oldest transaction that keeps them';

CREATE EVENT TRIGGER htable_lock_for_mvcc ON ddl_command_end
  WHEN TAG IN ('ALTER SERVER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_lock_for_mvcc ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_lock_for_mvcc IS 'a change of a server''s option mvcc waits for its tables'' users';

--
-- Statements in many transactions
--

CREATE PROCEDURE htable_in_batches(statement text, resume boolean DEFAULT false, INOUT rows_changed bigint DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_in_batches(text, boolean, bigint) IS
  'runs an UPDATE or DELETE in many transactions, and changes each row once';

CREATE PROCEDURE htable_load_new_files(
  statement text, INOUT files_loaded bigint DEFAULT NULL, INOUT rows_loaded bigint DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_load_new_files(text, bigint, bigint) IS
  'runs an INSERT from a table of files for the files that its target has not received yet';

-- Only the run of a load has a server, which is that of its files.
CREATE TABLE htable_batch_runs (
  id bigint PRIMARY KEY, target regclass NOT NULL, statement text NOT NULL, caller regrole NOT NULL,
  started_at timestamptz NOT NULL, pid integer NOT NULL, rows_changed bigint NOT NULL, rows_left bigint NOT NULL,
  origin text NOT NULL, server text NOT NULL)
USING heap;
COMMENT ON TABLE htable_batch_runs IS 'lists the unfinished runs of htable_in_batches and htable_load_new_files';

CREATE TABLE htable_batch_keys (
  run bigint REFERENCES htable_batch_runs ON DELETE CASCADE, batch bigint, is_unknown boolean NOT NULL,
  row_keys bytea[] NOT NULL, PRIMARY KEY (run, batch))
USING heap;
COMMENT ON TABLE htable_batch_keys IS 'has the row keys or files that the unfinished runs have left';

-- Only the procedures insert and update, whatever the default privileges are.
ALTER TABLE htable_batch_runs ENABLE ROW LEVEL SECURITY;
ALTER TABLE htable_batch_keys ENABLE ROW LEVEL SECURITY;
CREATE POLICY show ON htable_batch_runs FOR SELECT
  USING (pg_catalog.pg_has_role(caller, 'USAGE') OR pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE'));
CREATE POLICY give_up ON htable_batch_runs FOR DELETE USING (pg_catalog.pg_has_role(caller, 'USAGE'));
CREATE POLICY show ON htable_batch_keys FOR SELECT
  USING (EXISTS (SELECT FROM htable_batch_runs WHERE id = run AND pg_catalog.pg_has_role(caller, 'USAGE')));
GRANT SELECT, DELETE ON htable_batch_runs TO PUBLIC;
GRANT SELECT ON htable_batch_keys TO PUBLIC;

--
-- Monitoring
--

CREATE FUNCTION htable_statement_counters(
  OUT pid integer, OUT query_start timestamptz, OUT tables text[], OUT rows_examined bigint, OUT rows_read bigint,
  OUT rows_written bigint, OUT rows_to_write bigint, OUT step text, OUT step_done bigint, OUT step_total bigint,
  OUT retrying_since timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_statement_counters() IS
  'returns the counters of each session''s latest statement; called by the view htable_stat_activity';

CREATE VIEW htable_stat_activity AS
SELECT pid, datname, usename, application_name, query_start, tables, rows_examined, rows_read, rows_written,
       rows_to_write, step, step_done, step_total, retrying_since, query
FROM htable_statement_counters() JOIN pg_catalog.pg_stat_activity USING (pid, query_start)
WHERE state OPERATOR(pg_catalog.=) 'active';
GRANT SELECT ON htable_stat_activity TO PUBLIC;
COMMENT ON VIEW htable_stat_activity IS 'shows what each running statement has read and written in HBase';

CREATE FUNCTION htable_stat_servers_2_1(
  OUT server_name text, OUT host text, OUT port integer, OUT connections bigint, OUT connects bigint,
  OUT calls bigint, OUT retries bigint, OUT errors bigint, OUT rows_read bigint, OUT rows_written bigint,
  OUT bytes_sent bigint, OUT bytes_received bigint, OUT connect_ms bigint, OUT scan_ms bigint,
  OUT get_ms bigint, OUT write_ms bigint, OUT other_ms bigint, OUT last_error text, OUT last_error_at timestamptz,
  OUT rows_examined bigint, OUT given_up_at timestamptz, OUT failing_since timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_stat_servers_2_1() IS
  'adds when an RPC last failed without a retry, and since when RPCs have failed; called by the view htable_alerts';

CREATE FUNCTION htable_backup_health(OUT log_bytes bigint, OUT obstacle text, OUT fence text, OUT renewal_error text)
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
REVOKE ALL ON FUNCTION htable_backup_health() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION htable_backup_health() TO pg_monitor;
COMMENT ON FUNCTION htable_backup_health() IS
  'checks the newest backup in bounded time; called by the view htable_alerts';

-- Each operator matches one of pg_catalog exactly, so none of the extension's schema can take its place.
CREATE VIEW htable_alerts (alert, subject, cause, remedy) WITH (security_invoker) AS
-- This part comes first, so that pg_locks is hardly newer than the snapshot.  A standby lacks the primary's locks.
SELECT 'unfinished run', pg_catalog.format('run %s on %s', id, target),
       CASE server WHEN '' THEN pg_catalog.format('A call of htable_in_batches has stopped after %s changed rows.',
                                                  rows_changed)
                   ELSE 'A call of htable_load_new_files has stopped within a group of files.' END,
       pg_catalog.format('As role %s, run CALL %s; or give it up by DELETE FROM htable_batch_runs WHERE id = %s;', caller,
                         pg_catalog.format(CASE server WHEN '' THEN 'htable_in_batches(%L, resume => true)'
                                                       ELSE 'htable_load_new_files(%L)' END, statement), id)
FROM htable_batch_runs AS run
WHERE NOT pg_catalog.pg_is_in_recovery()
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_locks WHERE pid = run.pid AND locktype = 'advisory' AND objsubid = 21
                                                    AND granted)
UNION ALL
-- Retries for a few seconds are normal when a region opens or moves.
SELECT 'failed RPCs', pg_catalog.format('%s:%s of server %s', host, port, server_name), last_error,
       'Check the log of that HBase server, and the statements that fail.'
FROM htable_stat_servers_2_1()
WHERE pg_catalog.statement_timestamp() - given_up_at < '2 minutes'
   OR (pg_catalog.statement_timestamp() - last_error_at < '2 minutes' AND last_error_at - failing_since > '30 seconds')
UNION ALL
SELECT 'retrying statement', pg_catalog.format('process %s', pid),
       pg_catalog.format('It has been retrying since %s: %s', retrying_since, query),
       'Check that ZooKeeper and HBase are reachable, and that all regions are open.'
FROM htable_stat_activity
WHERE datname = pg_catalog.current_database() AND pg_catalog.statement_timestamp() - retrying_since > '30 seconds'
UNION ALL
-- A run settles its own entries.
SELECT 'partial commit', pg_catalog.format('commit %s of %s', id, tables),
       coalesce(obstacle, 'Only some of its rows may be in HBase.'),
       pg_catalog.format('Inspect htable_commit_rows(%1$s). Then call htable_commit_finish(%1$s), '
                         'or repair the rows and call htable_commit_forget(%1$s).', id)
FROM htable_incomplete_commits
WHERE (attempts IS NULL AND obstacle IS NULL) OR obstacle !~ 'htable_in_batches'
UNION ALL
SELECT 'unsent commit', pg_catalog.format('commit %s of %s', id, tables),
       coalesce(last_error, 'No worker has tried to send it.'),
       pg_catalog.format('Remove the cause, and call htable_commit_finish(%s). Do not repeat the transaction.', id)
FROM htable_incomplete_commits
WHERE attempts IS NOT NULL AND obstacle IS NULL AND age > '5 minutes'
UNION ALL
-- The table keeps its size after VACUUM, so a young transaction is not to blame.
SELECT 'old snapshot',
       CASE WHEN slot_name IS NOT NULL THEN pg_catalog.format('replication slot %s', slot_name)
            WHEN prepared_gid IS NOT NULL THEN pg_catalog.format('prepared transaction %s', prepared_gid)
            ELSE pg_catalog.format('process %s', pid) END,
       pg_catalog.format('It keeps old versions of rows in htable_undo, which has %s.',
                         pg_catalog.pg_size_pretty(bytes)),
       'End that transaction, or let the slot advance.'
FROM htable_mvcc
WHERE bytes > pg_catalog.pg_size_bytes('1 GB') AND oldest_xid IS NOT NULL
  AND (xact_start IS NULL OR pg_catalog.statement_timestamp() - xact_start > '5 minutes')
UNION ALL
SELECT alert, pg_catalog.format('database %s', pg_catalog.current_database()), cause, remedy
FROM htable_backup_health(), LATERAL (VALUES
  ('no backup', obstacle, 'Remove the cause, and call htable_backup with your usual ttl.'),
  ('failed renewal', renewal_error,
   'Remove the cause, whose details are in the server log, and call htable_backup with your usual ttl.'),
  ('fence', fence,
   'Call htable_restore, on a standby after its promotion. '
   'Call htable_backup_take_over instead only if the original is stopped and has no later COMMIT.'),
  ('large log',
   CASE WHEN log_bytes > pg_catalog.pg_size_bytes('10 GB')
        THEN pg_catalog.format('Table htable_backup.log has %s.', pg_catalog.pg_size_pretty(log_bytes)) END,
   'The log reaches back to the last two called backups until they expire, so call htable_backup daily. '
   'VACUUM FULL htable_backup.log then returns the space, and blocks writers meanwhile.')
) AS backups (alert, cause, remedy)
WHERE cause IS NOT NULL
UNION ALL
SELECT 'failed rows', pg_catalog.format('mirror %s', local_table), last_error,
       'As its owner, correct what htable_mirror_errors lists, and call htable_mirror_retry.'
FROM htable_mirrors
WHERE state = 'incomplete'
UNION ALL
-- Brief lags and locks are normal.
SELECT 'stalled mirror', pg_catalog.format('mirror %s', local_table),
       pg_catalog.concat_ws(E'\n', pg_catalog.format('Its state is "%s".', state), last_error, warning),
       CASE state WHEN 'stopped' THEN 'Check htable_fdw.mirror_database, max_worker_processes and the server log.'
                  WHEN 'blocked' THEN 'End the transaction that locks its tables or rows.'
                  ELSE 'Remove the cause, and the mirror catches up. If you no longer need it, call htable_mirror_end.'
       END
FROM htable_mirrors
WHERE state <> 'incomplete' AND (state IN ('stopped', 'failed') OR warning IS NOT NULL OR delay > '1 minute');
GRANT SELECT ON htable_alerts TO pg_monitor;
COMMENT ON VIEW htable_alerts IS 'lists what an operator must act on, with the cause and the remedy';
