--
-- hbase:meta as a foreign table: its keys have an order of their own, and yet no
-- row of a range may be missing; nor a region whose start key holds commas.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA meta;
SET search_path = meta, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
CREATE SERVER meta_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER meta_hbase;
\o /dev/null
SELECT htable_drop_table('meta_hbase', table_name, disable => true)
FROM htable_list_tables('meta_hbase') WHERE table_name ~ '^regress_meta';
SELECT htable_create_table('meta_hbase', 'regress_meta', '"cf"',
  ARRAY['\x00', '\x002c', '!', ',', ',,', 'a', 'a!', 'a,', 'a,b', 'a,b,99999999999999', '\xff2c']::bytea[]);
SELECT htable_create_table('meta_hbase', 'regress_meta-x', '"cf"', ARRAY[',']::bytea[]);
SELECT htable_create_table('meta_hbase', 'regress_meta.x', '"cf"');
\o
\set ECHO all
CREATE FOREIGN TABLE meta (id bytea OPTIONS (column ':key'), state text OPTIONS (column 'info:state'))
  SERVER meta_hbase OPTIONS (table_name 'hbase:meta');
CREATE TABLE local AS SELECT * FROM meta WHERE id::text COLLATE "C" ~ encode('regress_meta', 'hex');
SELECT count(*), count(state) FROM local;
SELECT count(*) FROM htable_regions('meta_hbase', 'regress_meta');
-- each row by its key, and every range between two of them
SELECT count(*) FROM local AS l WHERE (SELECT state FROM meta WHERE meta.id = l.id) IS DISTINCT FROM state;
CREATE FUNCTION ids(relation regclass, low bytea, high bytea) RETURNS bytea[] LANGUAGE plpgsql AS $$
DECLARE
  ids bytea[];
BEGIN
  EXECUTE format('SELECT array_agg(id ORDER BY id) FROM %s WHERE id > $1 AND id <= $2', relation) USING low, high INTO ids;
  RETURN ids;
END $$;
SELECT count(*) AS ranges, count(*) FILTER (WHERE ids('meta', a.id, b.id) IS DISTINCT FROM ids('local', a.id, b.id)) AS wrong
FROM local AS a JOIN local AS b ON a.id < b.id;
-- all regions of one table
SELECT count(*) FROM meta WHERE id >= 'regress_meta,' AND id < 'regress_meta-';
-- also where the region server would be the cheaper place to count
SET cpu_tuple_cost = 1000;
SELECT count(*) FROM meta WHERE id >= 'regress_meta,' AND id < 'regress_meta-';
CREATE FOREIGN TABLE prefixed (id bytea OPTIONS (column ':key'), state text OPTIONS (column 'info:state'))
  SERVER meta_hbase OPTIONS (table_name 'hbase:meta', key_prefix 'regress_meta,');
SELECT count(*) FROM prefixed;
RESET cpu_tuple_cost;
SELECT count(*) FROM (SELECT FROM meta WHERE id >= 'regress_meta,' LIMIT 5) AS q;
-- in the order of bytes, which is not the table's
SELECT array(SELECT id FROM meta WHERE id >= 'regress_meta' AND id < 'regress_metb' ORDER BY id)
  = array(SELECT id FROM local ORDER BY id) AS ordered;
SELECT array(SELECT id FROM meta WHERE id >= 'regress_meta' AND id < 'regress_metb' ORDER BY id DESC LIMIT 4)
  = array(SELECT id FROM local ORDER BY id DESC LIMIT 4) AS ordered;
-- a search by timestamp finds the keys in the table's order, and then reads their rows
ALTER FOREIGN TABLE meta ADD at timestamptz OPTIONS (column ':timestamp');
SELECT array(SELECT id FROM (SELECT id FROM meta WHERE at > '2020-01-01' AND id >= 'regress_meta' AND id < 'regress_metb' LIMIT 1000) AS q ORDER BY id)
  = array(SELECT id FROM local ORDER BY id) AS found;
-- rows of those regions find their way, and are found: with what was learned, and anew
CREATE FOREIGN TABLE t (k bytea OPTIONS (column ':key'), v text) SERVER meta_hbase OPTIONS (table_name 'regress_meta', family 'cf');
CREATE TABLE rows AS
  SELECT DISTINCT start_key || tail AS k FROM htable_regions('meta_hbase', 'regress_meta'), unnest('{"",\\x00,",",0,\\xff}'::bytea[]) AS tail
  WHERE length(start_key || tail) > 0;
INSERT INTO t SELECT k, encode(k, 'hex') FROM rows;
SELECT count(*) FROM rows WHERE (SELECT v FROM t WHERE t.k = rows.k) IS DISTINCT FROM encode(k, 'hex');
SELECT htable_disconnect('meta_hbase') IS NOT NULL AS closed;
SELECT count(*) FROM rows WHERE (SELECT v FROM t WHERE t.k = rows.k) IS DISTINCT FROM encode(k, 'hex');
SELECT htable_disconnect('meta_hbase') IS NOT NULL AS closed;
SELECT array(SELECT k FROM t ORDER BY k DESC) = array(SELECT k FROM rows ORDER BY k DESC) AS whole;
\set ECHO none
\o /dev/null
SELECT htable_drop_table('meta_hbase', table_name, disable => true)
FROM htable_list_tables('meta_hbase') WHERE table_name ~ '^regress_meta';
\o
SET client_min_messages = warning;
DROP SCHEMA meta CASCADE;
DROP SERVER meta_hbase CASCADE;
