/* htable_fdw 1.4 to 1.5 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.5'" to load this file. \quit

-- The comments are also the descriptions in docs/functions.md.
COMMENT ON FUNCTION htable_fdw_version() IS
  'returns the version of the loaded htable_fdw library';
COMMENT ON FUNCTION htable_fdw_options() IS
  'lists all options of htable_fdw with their types, defaults and descriptions';
COMMENT ON FUNCTION htable_get_connections() IS
  'lists this session''s connections to HBase, with their counters';
COMMENT ON FUNCTION htable_disconnect(text) IS
  'closes this session''s idle connections to a foreign server, and returns true if it closed any';
COMMENT ON FUNCTION htable_disconnect_all() IS
  'closes all of this session''s idle connections, and returns true if it closed any';
COMMENT ON FUNCTION htable_last_commit() IS
  'lists the rows of this session''s last COMMIT that changed HBase tables, and whether each was written';
COMMENT ON FUNCTION htable_incomplete_commits() IS
  'lists the transactions that may be only partly written to HBase';
COMMENT ON VIEW htable_incomplete_commits IS
  'lists the transactions that may be only partly written to HBase';
COMMENT ON FUNCTION htable_commit_rows(bigint) IS
  'lists the rows of an incomplete commit, and looks up in HBase whether each was written';
COMMENT ON FUNCTION htable_stat_servers() IS
  'shows statistics about this database''s RPCs to each region server';
COMMENT ON VIEW htable_stat_servers IS
  'shows statistics about this database''s RPCs to each region server';
COMMENT ON FUNCTION htable_stat_reset() IS
  'resets the statistics in htable_stat_servers for the current database';
COMMENT ON FUNCTION htable_describe(text, text, integer) IS
  'describes an HBase table, its column families, and the columns found in a sample of its rows';
COMMENT ON FUNCTION htable_check_table(regclass, integer) IS
  'counts the valid, absent and undecodable values in each column of a foreign table';
COMMENT ON FUNCTION htable_key_ranges(regclass, integer) IS
  'returns up to n predicates on the row key that divide a foreign table into parts of similar size';
COMMENT ON FUNCTION htable_list_tables(text, text) IS
  'lists the HBase tables of one namespace, or all except the system tables';
COMMENT ON FUNCTION htable_servers(text) IS
  'lists the masters and region servers of a cluster, with their load';
COMMENT ON FUNCTION htable_regions(text, text) IS
  'lists the regions of an HBase table, with their key ranges, servers, sizes and load';
COMMENT ON FUNCTION htable_create_namespace(text, text) IS
  'creates an HBase namespace; cannot be rolled back';
COMMENT ON FUNCTION htable_drop_namespace(text, text) IS
  'drops an empty HBase namespace; cannot be rolled back';
COMMENT ON FUNCTION htable_split_keys(integer, text, regclass) IS
  'returns split keys for htable_create_table that divide the key space, or the rows of a query, evenly';
COMMENT ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) IS
  'creates an HBase table; cannot be rolled back';
COMMENT ON FUNCTION htable_drop_table(text, text, boolean) IS
  'drops an HBase table with all its rows; cannot be rolled back';
COMMENT ON FUNCTION htable_set_endpoint(text, text, text, boolean) IS
  'adds a coprocessor endpoint to an HBase table, or removes it; cannot be rolled back';
COMMENT ON FUNCTION htable_alter_family(text, text, text, text, jsonb) IS
  'adds, alters or drops a column family of an HBase table; cannot be rolled back';
COMMENT ON FUNCTION htable_split(text, text, bytea) IS
  'splits a region of an HBase table at the given row key';
COMMENT ON FUNCTION htable_flush(text, text) IS
  'flushes the memstores of an HBase table to files';
COMMENT ON FUNCTION htable_compact(text, text, boolean, boolean) IS
  'compacts the files of an HBase table';
COMMENT ON FUNCTION htable_snapshot(regclass, text, interval) IS
  'takes a snapshot of the HBase table behind a foreign table; cannot be rolled back';
COMMENT ON FUNCTION htable_drop_snapshot(text, text) IS
  'deletes an HBase snapshot; cannot be rolled back';
COMMENT ON FUNCTION htable_move(regclass, text, text, text[], boolean) IS
  'converts a local table into a foreign table, and moves its rows into a new HBase table';
COMMENT ON FUNCTION htable_move_back(regclass) IS
  'converts a foreign table into a local table with the same rows, and keeps the HBase table';
COMMENT ON FUNCTION htable_mirror(regclass, text, boolean) IS
  'copies a foreign table into a local table that is then kept in sync, and returns the number of rows written';
COMMENT ON FUNCTION htable_mirror_compare(regclass) IS
  'compares all rows of a mirror with HBase, repairs those that differ, and returns their number';
COMMENT ON FUNCTION htable_mirror_retry(regclass) IS
  'retries the failed rows of a mirror, and returns the number of those that still fail';
COMMENT ON FUNCTION htable_mirror_wait(regclass, interval) IS
  'waits until a mirror contains all changes that this database has committed to its HBase table';
COMMENT ON FUNCTION htable_mirror_end(regclass) IS
  'stops the replication into a mirror, and keeps the local table with its rows';
COMMENT ON FUNCTION htable_mirrors() IS
  'lists the mirrors, with their state and replication lag';
COMMENT ON VIEW htable_mirrors IS
  'lists the mirrors, with their state and replication lag';
COMMENT ON FUNCTION htable_mirror_errors() IS
  'lists the HBase rows that could not be applied to a mirror, with their errors';
COMMENT ON VIEW htable_mirror_errors IS
  'lists the HBase rows that could not be applied to a mirror, with their errors';
COMMENT ON FUNCTION htable_keep_cells() IS
  'keeps the data of foreign tables valid when DDL changes their columns; called by event triggers';
COMMENT ON FUNCTION htable_fdw_handler() IS
  'returns the callbacks of the foreign-data wrapper; called by PostgreSQL';
COMMENT ON FUNCTION htable_fdw_validator(text[], oid) IS
  'validates the options in CREATE and ALTER commands; called by PostgreSQL';
