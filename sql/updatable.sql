--
-- What PostgreSQL tells programs of a foreign table, by pg_relation_is_updatable
-- and the information schema, is what the statements then do.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA updatable;
SET search_path = updatable, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER upd_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE SERVER upd_closed FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', updatable 'false');
CREATE USER MAPPING FOR CURRENT_USER SERVER upd_hbase;
CREATE USER MAPPING FOR CURRENT_USER SERVER upd_closed;
SELECT htable_create_table('upd_hbase', 'regress_updatable', '"cf"');

-- each with the columns that its letters stand for
CREATE FUNCTION declare(name text, columns text, options text, server text DEFAULT 'upd_hbase') RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (%s) SERVER %I OPTIONS (table_name ''regress_updatable'', %s)', name,
    (SELECT string_agg(CASE c WHEN 'k' THEN 'k text OPTIONS (column '':key'') COLLATE "C"' WHEN 'f' THEN 'f text OPTIONS (column '':family'')'
                         WHEN 'q' THEN 'q text OPTIONS (column '':qualifier'')' WHEN 't' THEN 't bigint OPTIONS (column '':timestamp'')'
                         WHEN 'v' THEN 'v text' WHEN 'V' THEN 'v text OPTIONS (column '':value'')'
                         WHEN 'K' THEN 'k text OPTIONS (column '':key'', terminator ''|'') COLLATE "C"' WHEN '2' THEN 'k2 text OPTIONS (column '':key'') COLLATE "C"'
                         WHEN 'm' THEN 'm jsonb OPTIONS (column ''cf:'')' WHEN 'p' THEN 'p timestamptz OPTIONS (column '':as_of'')'
                         WHEN 'l' THEN 'l interval OPTIONS (column '':ttl'')' WHEN '_' THEN 'v text OPTIONS (column ''cf:_'')' END, ', ')
       FROM regexp_split_to_table(columns, '') AS c), server, options);
END $$;
SELECT count(declare(name, columns, options)) FROM (VALUES
  ('rows', 'kv', $$family 'cf'$$),
  ('rows_closed', 'kv', $$family 'cf', updatable 'false'$$),
  ('rows_as_of', 'kv', $$family 'cf', as_of '1000'$$),
  ('rows_no_key', 'v', $$family 'cf'$$),
  ('rows_as_of_column', 'kvp', $$family 'cf'$$),
  ('rows_composite', 'K2v', $$family 'cf'$$),
  ('rows_ending', 'kv', $$family 'cf', row_marker 'cf:_', row_ttl '1000s'$$),
  ('rows_map', 'km', $$family 'cf'$$),
  ('rows_marker_shown', 'k_', $$row_marker 'cf:_'$$),
  ('rows_prefix', 'kv', $$family 'cf', key_prefix 'rows'$$),
  ('rows_salted', 'kv', $$family 'cf', salt_buckets '4'$$),
  ('rows_time', 'ktlv', $$family 'cf'$$),
  ('rows_upsert', 'kv', $$family 'cf', insert_mode 'upsert'$$),
  ('keys_any_family', 'k', $$batch_size '1'$$),
  ('keys_time', 'kt', $$family 'cf'$$),
  ('versions_keys', 'kt', $$family 'cf', shape 'versions'$$),
  ('versions_no_time', 'kv', $$family 'cf', shape 'versions'$$),
  ('rows_far_marker', 'kv', $$family 'cf', row_marker 'other:_'$$),
  ('keys', 'k', $$family 'cf'$$),
  ('keys_marked', 'k', $$row_marker 'cf:_'$$),
  ('versions', 'ktv', $$family 'cf', shape 'versions'$$),
  ('versions_closed', 'ktv', $$family 'cf', shape 'versions', updatable 'false'$$),
  ('versions_as_of', 'ktv', $$family 'cf', shape 'versions', as_of '1000'$$),
  ('cells', 'kfqtV', $$shape 'cells'$$),
  ('cells_one_family', 'kqV', $$shape 'cells', family 'cf'$$),
  ('cells_no_value', 'kfq', $$shape 'cells'$$),
  ('cells_no_name', 'kfV', $$shape 'cells'$$),
  ('cells_raw', 'kfqV', $$shape 'cells', raw 'true'$$),
  ('cells_as_of', 'kfqV', $$shape 'cells', as_of '1000'$$)) AS t (name, columns, options);
SELECT declare('server_closed', 'kv', $$family 'cf'$$, 'upd_closed');
SELECT declare('server_open', 'kv', $$family 'cf', updatable 'true'$$, 'upd_closed');

-- Runs each kind of statement on a row, and holds what it ends with against what is told.
CREATE FUNCTION tried(name regclass) RETURNS TABLE (told int, "INSERT" text, "UPDATE" text, "DELETE" text, as_told boolean) LANGUAGE plpgsql AS $$
DECLARE
  has text[] := (SELECT array_agg(attname::text ORDER BY attnum) FROM pg_attribute WHERE attrelid = name AND attnum > 0 AND attname NOT IN ('t', 'l', 'p'));
BEGIN
  told := pg_relation_is_updatable(name, false);
  "INSERT" := split_part(outcome(format('INSERT INTO %s (%s) VALUES (%s)', name, array_to_string(has, ', '),
    (SELECT string_agg(CASE c WHEN 'k' THEN format('%L', name) WHEN 'f' THEN '''cf''' WHEN 'q' THEN '''v''' WHEN 'm' THEN '''{"v": "x"}''' ELSE '''x''' END, ', ' ORDER BY n)
       FROM unnest(has) WITH ORDINALITY AS u (c, n)))), ':', 1);
  "UPDATE" := split_part(outcome(format('UPDATE %s SET %s', name, CASE WHEN 'v' = ANY (has) THEN 'v = ''y''' WHEN 'm' = ANY (has) THEN 'm = ''{"v": "y"}''' ELSE 'k = k' END)
    || CASE WHEN 'k' = ANY (has) THEN format(' WHERE k = %L', name) ELSE '' END), ':', 1);
  "DELETE" := split_part(outcome(format('DELETE FROM %s', name) || CASE WHEN 'k' = ANY (has) THEN format(' WHERE k = %L', name) ELSE '' END), ':', 1);
  as_told := told = (("INSERT" LIKE '% rows')::int * 8 + ("UPDATE" LIKE '% rows')::int * 4 + ("DELETE" LIKE '% rows')::int * 16);
  RETURN NEXT;
END $$;
SELECT c.oid::regclass AS name, t.* FROM pg_class AS c, tried(c.oid) AS t
  WHERE relnamespace = 'updatable'::regnamespace AND relkind = 'f' AND relname !~ '^server' ORDER BY relname COLLATE "C";
-- in a transaction of their own, which may change an HBase table through only one server
SELECT c.oid::regclass AS name, t.* FROM pg_class AS c, tried(c.oid) AS t
  WHERE relnamespace = 'updatable'::regnamespace AND relkind = 'f' AND relname ~ '^server' ORDER BY relname COLLATE "C";
SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_schema = 'updatable' AND table_name IN ('rows', 'keys', 'cells', 'cells_no_value') ORDER BY table_name COLLATE "C";

-- the reason is an error of the statement, before anything is read
\t on
\a
SELECT outcome('INSERT INTO cells_no_value VALUES (''a'', ''cf'', ''q'')');
SELECT outcome('UPDATE cells SET v = ''x'' WHERE false');
SELECT outcome('DELETE FROM keys');
SELECT outcome('EXPLAIN DELETE FROM cells_raw');
\t off
\a
-- a view goes by its table; of a partitioned table PostgreSQL says that it takes everything, whatever its partitions do
CREATE VIEW seen AS SELECT k, v FROM versions;
SELECT pg_relation_is_updatable('seen', false);
CREATE TABLE parted (k text COLLATE "C", v text) PARTITION BY LIST (k);
ALTER TABLE parted ATTACH PARTITION rows_closed DEFAULT;
SELECT pg_relation_is_updatable('parted', false);
SELECT split_part(outcome('INSERT INTO parted VALUES (''a'', ''x'')'), ':', 1) AS "INSERT";
-- columns go by their table: keys too, although mode through cannot change them
SELECT column_name, is_updatable, is_nullable FROM information_schema.columns WHERE table_schema = 'updatable' AND table_name = 'rows' ORDER BY ordinal_position;
INSERT INTO rows VALUES ('a', 'x');
SET htable_fdw.write_mode = 'through';
SELECT split_part(outcome('UPDATE rows SET k = v'), ':', 1) AS "UPDATE";
RESET htable_fdw.write_mode;
SELECT split_part(outcome('UPDATE rows SET k = v'), ':', 1) AS "UPDATE";
-- a declaration that makes no sense is told of by who uses the table, not by who asks for all tables
CREATE FOREIGN TABLE wrong (k text OPTIONS (column ':key'), k2 text OPTIONS (column ':key'), v text) SERVER upd_hbase OPTIONS (family 'cf');
SELECT count(*) FROM information_schema.tables WHERE table_schema = 'updatable' AND table_name = 'wrong';
SELECT split_part(outcome('SELECT * FROM wrong'), ':', 1) AS used;

\o /dev/null
SELECT htable_drop_table('upd_hbase', 'regress_updatable', disable => true);
\o
SET client_min_messages = warning;
DROP SERVER upd_hbase CASCADE;
DROP SERVER upd_closed CASCADE;
DROP SCHEMA updatable CASCADE;
