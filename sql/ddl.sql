--
-- Functions that make, change and show HBase's tables.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA ddl;
SET search_path = ddl, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
-- what an earlier run has left
CREATE SERVER ddl_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER ddl_hbase;
\o /dev/null
SELECT htable_drop_table('ddl_hbase', table_name, disable => true)
FROM htable_list_tables('ddl_hbase') WHERE table_name ~ '^regress_ddl[_:]';
SELECT outcome($$SELECT htable_drop_namespace('ddl_hbase', 'regress_ddl')$$);
\o
-- families with those of their attributes that are asked for
CREATE FUNCTION families(table_name text, VARIADIC names text[]) RETURNS TABLE (family text, attributes jsonb) LANGUAGE sql AS $$
  SELECT family, (SELECT jsonb_object_agg(key, value) FROM jsonb_each(attributes) WHERE key = ANY (names))
  FROM htable_describe('ddl_hbase', table_name) WHERE part = 'family' ORDER BY family COLLATE "C"
$$;
\set ECHO all
-- tables
SELECT htable_create_table('ddl_hbase', 'regress_ddl_a', '"cf"');
SELECT htable_create_table('ddl_hbase', 'regress_ddl_b',
  '{"cf": {"versions": 3, "TTL": "7 days", "COMPRESSION": "gz", "BLOOMFILTER": "ROWCOL", "DATA_BLOCK_ENCODING": "FAST_DIFF",
           "KEEP_DELETED_CELLS": true, "MIN_VERSIONS": 1, "BLOCKSIZE": "32kB", "configuration": {"hbase.hstore.blockingStoreFiles": 20}},
    "attr": {}}', ARRAY['p', 'g', '\x00ff']::bytea[]);
SELECT * FROM families('regress_ddl_b', 'VERSIONS', 'TTL', 'COMPRESSION', 'BLOOMFILTER', 'DATA_BLOCK_ENCODING',
  'KEEP_DELETED_CELLS', 'MIN_VERSIONS', 'BLOCKSIZE');
SELECT start_key, end_key, length(region), state, host IS NOT NULL AS served, files FROM htable_regions('ddl_hbase', 'regress_ddl_b');
SELECT * FROM htable_list_tables('ddl_hbase') WHERE table_name LIKE 'regress\_ddl\_%';
SELECT * FROM htable_list_tables('ddl_hbase', 'hbase') WHERE table_name = 'hbase:meta';
SELECT outcome($$SELECT * FROM htable_list_tables('ddl_hbase', 'regress_no')$$);
-- they are there for reading and writing at once
CREATE FOREIGN TABLE b (k text OPTIONS (column ':key') COLLATE "C", v text)
  SERVER ddl_hbase OPTIONS (table_name 'regress_ddl_b', family 'cf');
INSERT INTO b VALUES ('a', '1'), ('h', '2'), ('q', '3');
-- families: the next statement sees what became of them
ALTER FOREIGN TABLE b ADD COLUMN n text OPTIONS (column 'new:n');
SELECT outcome($$INSERT INTO b VALUES ('z', '4', 'n')$$);
SELECT htable_alter_family('ddl_hbase', 'regress_ddl_b', 'add', 'new', '{"VERSIONS": 2}');
INSERT INTO b VALUES ('z', '4', 'n');
SELECT htable_alter_family('ddl_hbase', 'regress_ddl_b', 'alter', 'cf', '{"VERSIONS": 5, "TTL": "forever"}');
SELECT htable_alter_family('ddl_hbase', 'regress_ddl_b', 'drop', 'attr');
SELECT * FROM families('regress_ddl_b', 'VERSIONS', 'TTL', 'COMPRESSION', 'BLOCKSIZE');
SELECT * FROM b;
-- what the session has been told of the past is forgotten, too
SELECT htable_create_table('ddl_hbase', 'regress_ddl_past', '{"cf": {"VERSIONS": 2147483647, "KEEP_DELETED_CELLS": true}}');
CREATE FOREIGN TABLE past (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER ddl_hbase
  OPTIONS (table_name 'regress_ddl_past', family 'cf', as_of '1000', past_reads 'error');
SELECT * FROM past;
SELECT htable_alter_family('ddl_hbase', 'regress_ddl_past', 'alter', 'cf', '{"VERSIONS": 2}');
SELECT outcome('SELECT * FROM past');
-- regions
SELECT htable_split('ddl_hbase', 'regress_ddl_a', 'm');
SELECT start_key, end_key, state FROM htable_regions('ddl_hbase', 'regress_ddl_a');
SELECT outcome($$SELECT htable_split('ddl_hbase', 'regress_ddl_a', 'm')$$);
SELECT outcome($$SELECT htable_split('ddl_hbase', 'regress_ddl_a', '')$$);
-- namespaces
SELECT htable_create_namespace('ddl_hbase', 'regress_ddl');
SELECT outcome($$SELECT htable_create_namespace('ddl_hbase', 'regress_ddl')$$);
SELECT htable_create_table('ddl_hbase', 'regress_ddl:t', '"cf"');
SELECT * FROM htable_list_tables('ddl_hbase', 'regress_ddl');
SELECT outcome($$SELECT htable_drop_namespace('ddl_hbase', 'regress_ddl')$$);
SELECT htable_drop_table('ddl_hbase', 'regress_ddl:t', disable => true);
SELECT htable_drop_namespace('ddl_hbase', 'regress_ddl');
SELECT outcome(format('SELECT %s', call)) FROM unnest(ARRAY[
  $$htable_drop_namespace('ddl_hbase', 'regress_ddl')$$,
  $$htable_drop_namespace('ddl_hbase', 'default')$$,
  $$htable_create_namespace('ddl_hbase', 'hbase')$$,
  $$htable_create_namespace('ddl_hbase', 'regress-ddl')$$,
  $$htable_create_namespace('ddl_hbase', '')$$]) AS call;
-- files: each flush makes one, a major compaction makes one of them
SELECT htable_create_table('ddl_hbase', 'regress_ddl_files', '["cf"]');
CREATE FOREIGN TABLE files (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER ddl_hbase
  OPTIONS (table_name 'regress_ddl_files', family 'cf');
INSERT INTO files VALUES ('a', '1');
SELECT htable_flush('ddl_hbase', 'regress_ddl_files');
INSERT INTO files VALUES ('b', '2');
SELECT htable_flush('ddl_hbase', 'regress_ddl_files');
SELECT files FROM htable_regions('ddl_hbase', 'regress_ddl_files');
SELECT htable_compact('ddl_hbase', 'regress_ddl_files');
SELECT files FROM htable_regions('ddl_hbase', 'regress_ddl_files');
SELECT htable_compact('ddl_hbase', 'regress_ddl_files', major => true);
SELECT files FROM htable_regions('ddl_hbase', 'regress_ddl_files');
SELECT htable_compact('ddl_hbase', 'regress_ddl_files', wait => false);
SELECT * FROM files;
-- HBase's own table of regions, and a table that is disabled
SELECT start_key, end_key, state, host IS NOT NULL AS served, files IS NOT NULL AS told FROM htable_regions('ddl_hbase', 'hbase:meta');
SELECT enabled FROM htable_list_tables('ddl_hbase') WHERE table_name = 'regress_off';
SELECT state, files FROM htable_regions('ddl_hbase', 'regress_off');
-- servers
SELECT role, host IS NOT NULL AS host, port > 0 AS port, started < now() AS started, regions > 0 AS regions,
       requests > 0 AS requests, max_heap_mb >= used_heap_mb AS heap, version ~ '^\d+\.' AS version
FROM htable_servers('ddl_hbase') WHERE role <> 'dead region server' ORDER BY role;
-- what HBase refuses
SELECT outcome($$SELECT htable_create_table('ddl_hbase', 'regress_ddl_a', '"cf"')$$);
SELECT outcome($$SELECT htable_create_table('ddl_hbase', 'regress_no:t', '"cf"')$$);
SELECT outcome($$SELECT htable_create_table('ddl_hbase', 'regress_ddl_c', '{"cf": {"MIN_VERSIONS": 9}}')$$);
SELECT outcome($$SELECT htable_alter_family('ddl_hbase', 'regress_ddl_a', 'add', 'cf')$$);
SELECT outcome($$SELECT htable_alter_family('ddl_hbase', 'regress_ddl_a', 'alter', 'no', '{"VERSIONS": 3}')$$);
SELECT outcome($$SELECT htable_alter_family('ddl_hbase', 'regress_ddl_a', 'drop', 'cf')$$);
SELECT outcome($$SELECT htable_drop_table('ddl_hbase', 'regress_ddl_a')$$);
SELECT outcome(format('SELECT %s', call)) FROM unnest(ARRAY[
  $$htable_drop_table('ddl_hbase', 'regress_ddl_no', true)$$,
  $$htable_alter_family('ddl_hbase', 'regress_ddl_no', 'add', 'cf')$$,
  $$htable_split('ddl_hbase', 'regress_ddl_no', 'm')$$,
  $$htable_flush('ddl_hbase', 'regress_ddl_no')$$,
  $$htable_compact('ddl_hbase', 'regress_ddl_no')$$,
  $$htable_regions('ddl_hbase', 'regress_ddl_no')$$]) AS call;
-- a disabled table has no regions to work on, but families
SELECT outcome($$SELECT htable_split('ddl_hbase', 'regress_off', 'm')$$);
SELECT outcome($$SELECT htable_flush('ddl_hbase', 'regress_off')$$);
SELECT htable_alter_family('ddl_hbase', 'regress_off', 'alter', 'cf', '{"VERSIONS": 2}');
-- what it is not asked
SELECT outcome(format('SELECT htable_create_table(%L, %L, %L, %L)', 'ddl_hbase', name, families, splits)) FROM (VALUES
  ('regress ddl', '"cf"', '{}'),
  ('regress_ddl_c', '{}', '{}'),
  ('regress_ddl_c', '3', '{}'),
  ('regress_ddl_c', '["cf", "cf"]', '{}'),
  ('regress_ddl_c', '"c:f"', '{}'),
  ('regress_ddl_c', '{"cf": 3}', '{}'),
  ('regress_ddl_c', '{"cf": {"VERSION": 3}}', '{}'),
  ('regress_ddl_c', '{"cf": {"VERSIONS": 0}}', '{}'),
  ('regress_ddl_c', '{"cf": {"VERSIONS": null}}', '{}'),
  ('regress_ddl_c', '{"cf": {"VERSIONS": 1, "versions": 2}}', '{}'),
  ('regress_ddl_c', '{"cf": {"TTL": "1 month"}}', '{}'),
  ('regress_ddl_c', '{"cf": {"COMPRESSION": "ZIP"}}', '{}'),
  ('regress_ddl_c', '{"cf": {"BLOCKSIZE": "1GB"}}', '{}'),
  ('regress_ddl_c', '{"cf": {"IN_MEMORY": "maybe"}}', '{}'),
  ('regress_ddl_c', '{"cf": {"CONFIGURATION": 1}}', '{}'),
  ('regress_ddl_c', '{"cf": {"CONFIGURATION": {"a": 1, "b": 2}, "configuration": {"c": 3}}}', '{}'),
  ('regress_ddl_c', '"cf"', '{a,a}'),
  ('regress_ddl_c', '"cf"', '{a,""}'),
  ('regress_ddl_c', '"cf"', '{a,NULL}')) AS v (name, families, splits);
SELECT outcome($$SELECT htable_drop_table('ddl_hbase', 'hbase:meta', true)$$);
SELECT outcome($$SELECT htable_alter_family('ddl_hbase', 'regress_ddl_a', 'remove', 'cf')$$);
SELECT outcome($$SELECT htable_alter_family('ddl_hbase', 'regress_ddl_a', 'drop', 'cf', '{"TTL": 1}')$$);
SELECT table_name FROM htable_list_tables('ddl_hbase') WHERE table_name LIKE 'regress\_ddl\_%';
-- who may
BEGIN READ ONLY;
SELECT outcome(format('SELECT %s', call)) FROM unnest(ARRAY[
  $$htable_create_namespace('ddl_hbase', 'regress_ddl')$$,
  $$htable_drop_namespace('ddl_hbase', 'regress_ddl')$$,
  $$htable_create_table('ddl_hbase', 'regress_ddl_c', '"cf"')$$,
  $$htable_drop_table('ddl_hbase', 'regress_ddl_a', true)$$,
  $$htable_alter_family('ddl_hbase', 'regress_ddl_a', 'add', 'new')$$,
  $$htable_split('ddl_hbase', 'regress_ddl_a', 'x')$$,
  $$htable_flush('ddl_hbase', 'regress_ddl_a')$$,
  $$htable_compact('ddl_hbase', 'regress_ddl_a')$$]) AS call;
SELECT count(*) FROM htable_regions('ddl_hbase', 'regress_ddl_a');
COMMIT;
ALTER SERVER ddl_hbase OPTIONS (ADD updatable 'false');
SELECT outcome($$SELECT htable_drop_table('ddl_hbase', 'regress_ddl_a', true)$$);
ALTER SERVER ddl_hbase OPTIONS (DROP updatable);
CREATE ROLE ddl_user;
GRANT USAGE ON SCHEMA ddl TO ddl_user;
SET ROLE ddl_user;
SELECT outcome($$SELECT * FROM htable_servers('ddl_hbase')$$);
RESET ROLE;
SELECT count(*) FILTER (WHERE has_function_privilege('ddl_user', oid, 'EXECUTE')) AS allowed, count(*) AS functions
FROM pg_proc WHERE proname ~ '^htable_(list_tables|servers|regions|create_table|drop_table|alter_family|split|flush|compact)$';
GRANT EXECUTE ON FUNCTION htable_list_tables(text, text), htable_drop_table(text, text, boolean) TO ddl_user;
SET ROLE ddl_user;
SELECT outcome($$SELECT * FROM htable_list_tables('ddl_hbase')$$);
RESET ROLE;
GRANT USAGE ON FOREIGN SERVER ddl_hbase TO ddl_user;
CREATE USER MAPPING FOR ddl_user SERVER ddl_hbase;
SET ROLE ddl_user;
SELECT table_name FROM htable_list_tables('ddl_hbase') WHERE table_name = 'regress_ddl_a';
-- it is not rolled back
BEGIN;
SELECT htable_drop_table('ddl_hbase', 'regress_ddl_a', disable => true);
ROLLBACK;
RESET ROLE;
SELECT table_name FROM htable_list_tables('ddl_hbase') WHERE table_name LIKE 'regress\_ddl\_%';
SELECT htable_drop_table('ddl_hbase', 'regress_ddl_b', disable => true);
SELECT outcome('SELECT * FROM b');
SELECT htable_create_table('ddl_hbase', 'regress_ddl_b', '["cf", "new"]');
SELECT * FROM b;
\set ECHO none
SET client_min_messages = error;
\o /dev/null
SELECT htable_drop_table('ddl_hbase', table_name, disable => true)
FROM htable_list_tables('ddl_hbase') WHERE table_name LIKE 'regress\_ddl\_%';
\o
DROP SCHEMA ddl CASCADE;
DROP SERVER ddl_hbase CASCADE;
REVOKE ALL ON FUNCTION htable_list_tables(text, text), htable_drop_table(text, text, boolean) FROM ddl_user;
DROP ROLE ddl_user;
