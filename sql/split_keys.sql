--
-- htable_split_keys divides the key space, or the rows of a query, into regions
-- of about the same size, and htable_create_table takes its result.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
SET client_min_messages = warning;
CREATE SCHEMA split_keys;
SET search_path = split_keys, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER split_keys_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER split_keys_hbase;
CREATE FOREIGN TABLE salted (v int, host text OPTIONS (column ':key', terminator '/') COLLATE "C", n bigint OPTIONS (column ':key', encoding 'binary'))
  SERVER split_keys_hbase OPTIONS (table_name 'regress_split_keys', family 'cf', salt_buckets '4', insert_mode 'upsert');
CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'), v int) SERVER split_keys_hbase OPTIONS (table_name 'regress_split_keys', family 'cf');
CREATE FOREIGN TABLE prefixed (price numeric(5, 1) OPTIONS (column ':key'))
  SERVER split_keys_hbase OPTIONS (table_name 'regress_split_keys', family 'cf', key_prefix 'p:');

-- A number alone divides all byte strings, those behind a prefix, or the salt buckets.
SELECT n, htable_split_keys(n) FROM generate_series(1, 4) AS n;
SELECT htable_split_keys(4, foreign_table => 'prefixed');
SELECT n, htable_split_keys(n, foreign_table => 'salted') FROM unnest('{1, 2, 3, 4, 8}'::int[]) AS n;
SELECT count(DISTINCT k), bool_and(k <> '') FROM unnest(htable_split_keys(100000)) AS k;

-- A query gives quantiles in the order of bytes, and no empty regions.
SELECT htable_split_keys(4, $$SELECT chr(c) FROM generate_series(104, 97, -1) AS c$$);
SELECT htable_split_keys(2, $$VALUES ('\xff00'::bytea), ('\x00'), ('\x80'), ('\x7f')$$);
SELECT htable_split_keys(8, $$SELECT unnest('{a, a, a, a, a, b, b, c}'::varchar[])$$);
SELECT htable_split_keys(8, $$SELECT 'a' WHERE false$$) AS none, htable_split_keys(8, $$SELECT 'a'$$) AS one;

-- A foreign table encodes the keys after the casts of INSERT.
SELECT encode(k, 'escape') FROM unnest(htable_split_keys(3, 'VALUES (1), (2.26), (3)', 'prefixed')) AS k;

-- A sample stands for sorted input that is far larger than its memory.
SET maintenance_work_mem = '1MB';
SELECT i, abs(left(encode(k, 'escape'), 6)::int - i * 25000) < 2500 AS close
FROM unnest(htable_split_keys(4, $$SELECT to_char(n, 'FM000000') || repeat('x', 100) FROM generate_series(1, 100000) AS n$$))
  WITH ORDINALITY AS u (k, i);
-- After 20 MB of keys, the query divides by zero if the sample has exceeded its memory.
SELECT htable_split_keys(1, $$
  SELECT repeat('x', 5000) FROM generate_series(1, 4000) AS n
  WHERE n < 4000 OR 1 / (SELECT (total_bytes < 1.2e6)::int FROM pg_backend_memory_contexts WHERE name = 'htable_fdw split keys') = 1$$);
RESET maintenance_work_mem;

-- The rows of the query then fill the regions evenly, with a composite key and a salt.
CREATE TABLE staged AS SELECT n AS v, 'host' || n % 7 AS host, n * n - 1000 AS n FROM generate_series(1, 600) AS n;
SELECT htable_create_table('split_keys_hbase', 'regress_split_keys', '"cf"', htable_split_keys(6, 'SELECT host, n FROM staged', 'salted'));
INSERT INTO salted TABLE staged;
WITH loaded AS MATERIALIZED (SELECT k FROM raw)
SELECT count(*) FROM htable_regions('split_keys_hbase', 'regress_split_keys') AS r
  JOIN loaded ON k >= coalesce(start_key, '') AND (end_key IS NULL OR k < end_key)
GROUP BY start_key;
SELECT htable_drop_table('split_keys_hbase', 'regress_split_keys', disable => true);

-- Bad arguments and rows are refused.
SELECT outcome(format('SELECT htable_split_keys(%s)', arguments)) FROM (VALUES
  ('NULL'), ('0'), ('100001'),
  ($$2, NULL, 'staged'$$),
  ($$2, 'SELECT 1'$$),
  ($$2, 'SELECT host, host FROM staged'$$),
  ($$2, 'SELECT NULL::text'$$),
  ($$2, 'SELECT repeat(''x'', 0)'$$),
  ($$2, 'SELECT repeat(''x'', 32768)'$$),
  ($$2, 'SELECT host FROM staged', 'salted'$$),
  ($$2, 'SELECT n, host FROM staged', 'salted'$$),
  ($$2, 'SELECT NULL, 1', 'salted'$$),
  ($$2, 'SELECT 123456', 'prefixed'$$),
  ($$2, 'TABLE staged; TABLE staged'$$),
  ($$2, 'DROP TABLE staged'$$),
  ($$2, 'DELETE FROM staged RETURNING host'$$)) AS t (arguments);

-- Everybody may call it, with their own privileges.
CREATE ROLE regress_split_keys_plain;
GRANT USAGE ON SCHEMA split_keys TO regress_split_keys_plain;
SET ROLE regress_split_keys_plain;
SELECT htable_split_keys(2, $$VALUES ('a'), ('b')$$);
SELECT outcome($$SELECT htable_split_keys(2, 'SELECT host FROM staged')$$);
SELECT outcome($$SELECT htable_split_keys(2, foreign_table => 'salted')$$);
RESET ROLE;

DROP SCHEMA split_keys CASCADE;
DROP SERVER split_keys_hbase CASCADE;
DROP ROLE regress_split_keys_plain;
