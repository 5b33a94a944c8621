--
-- A scan that runs for each outer row reads HBase twice, and gives the rows that it gives when it
-- reads each time.  The fixture must be new: rows stay.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA subselects;
SET search_path = subselects, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
-- Sub-selects of @ for the 12 rows of o, on a foreign table and a local one: whether they agree,
-- the rows that are kept, and whether regions are read less often than there are outer rows.
CREATE FUNCTION run(far text, near text, VARIADIC queries text[])
RETURNS TABLE (query text, same boolean, kept bigint, few_reads boolean) LANGUAGE sql AS $$
  SELECT q, differences(f, l) = 0, (SELECT sum(j::bigint) FROM jsonb_path_query(p, 'strict $.**."Kept Rows"') AS j),
    (SELECT sum(j::bigint) < 10 FROM jsonb_path_query(p, 'strict $.**."HBase Regions"') AS j)
  FROM unnest(queries) AS q, format('SELECT x, ARRAY(%s) FROM o', replace(q, '@', far)) AS f,
    format('SELECT x, ARRAY(%s) FROM o', replace(q, '@', near)) AS l, plan_of(f, ', ANALYZE') AS p
$$;
\set ECHO all
CREATE SERVER subselects_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR PUBLIC SERVER subselects_hbase;
CREATE FOREIGN TABLE f (
  a int OPTIONS (column ':key'), b int OPTIONS (column ':key'), n int, price numeric, day date,
  digits int OPTIONS (encoding 'text'), word varchar OPTIONS (encoding 'text')
) SERVER subselects_hbase OPTIONS (table_name 'regress_subselects', family 'cf', encoding 'phoenix', insert_mode 'upsert');
CREATE TABLE l AS
  SELECT i / 10 AS a, i % 10 AS b, nullif(i % 50, 3) AS n, i % 30 * 0.5 AS price, date '2024-01-01' + i % 45 AS day, i % 35 AS digits,
    ('w' || i % 20)::varchar AS word
  FROM generate_series(0, 1999) AS i;
INSERT INTO f TABLE l;
CREATE TABLE o AS SELECT nullif(i, 8) AS x FROM generate_series(1, 12) AS i;
ANALYZE f, l, o;

-- by cells that HBase would test, by others, by a later part of the key, by several, and by none
\set queries '$$SELECT sum(a) FROM @ WHERE n = x$$, $$SELECT sum(a) FROM @ WHERE x::bigint = n$$, $$SELECT sum(a) FROM @ WHERE price = x * 0.500$$, $$SELECT sum(a) FROM @ WHERE day = make_date(2024, 1, 1) + x$$, $$SELECT sum(a) FROM @ WHERE word = chr(119) || x$$'
SELECT * FROM run('f', 'l', :queries,
  'SELECT sum(a) FROM @ WHERE digits = x', 'SELECT sum(a) FROM @ WHERE b = x', 'SELECT sum(a) FROM @ WHERE n = x AND digits = x',
  'SELECT sum(a) FROM @ WHERE n < x', 'SELECT sum(a) FROM @ WHERE n = x OR price = x', 'SELECT sum(a + x) FROM @',
  'SELECT sum(a) FROM @ WHERE n = (SELECT x + 1)');
-- conditions that do not change still go to HBase; keys that change are asked for each time
SELECT * FROM run('f', 'l', 'SELECT sum(a) FROM @ WHERE n = x AND price < 3 AND a < 100', 'SELECT sum(a) FROM @ WHERE n = x AND price < 0',
  'SELECT sum(n) FROM @ WHERE a = x', 'SELECT sum(a) FROM @ WHERE n = x AND a > x');
-- rows keep their order, and a LIMIT cuts each run, not what is kept
SELECT * FROM run('f', 'l', 'SELECT a FROM @ WHERE n = x ORDER BY a, b', 'SELECT a FROM @ WHERE n = x ORDER BY a DESC, b DESC',
  'SELECT a FROM @ WHERE n = x + 2 ORDER BY a, b LIMIT 2');
-- what changes only now and then: a key, or a cell
SELECT query, same FROM run('f', 'l',
  'SELECT (SELECT sum(a) FROM @ WHERE n = y AND a > x) FROM generate_series(1, 4) AS y',
  'SELECT s FROM generate_series(1, 4) AS y, LATERAL (SELECT sum(a) AS s FROM @ WHERE n = y AND a > x) AS q',
  'SELECT s FROM generate_series(1, 4) AS y, LATERAL (SELECT sum(a) AS s FROM @ WHERE n = y AND price < x) AS q');
-- runs that all end early keep rows when they have taken long enough, but do not become a full scan that is refused
SELECT fact('SELECT (SELECT a FROM f WHERE n = 4 + i % 40 LIMIT 1) FROM generate_series(1, 20000) AS i', 'Kept Rows');
ALTER FOREIGN TABLE f OPTIONS (ADD full_scan 'error');
SELECT fact('SELECT (SELECT a + i FROM f LIMIT 1) FROM generate_series(1, 300) AS i', 'Kept Rows');
ALTER FOREIGN TABLE f OPTIONS (DROP full_scan);

-- in temporary files, as far as they may be
SET work_mem = '64kB';
SELECT * FROM run('f', 'l', :queries, 'SELECT a FROM @ WHERE n < x ORDER BY a, b');
SET temp_file_limit = 0;
SELECT * FROM run('f', 'l', 'SELECT sum(a) FROM @ WHERE n = x');
RESET temp_file_limit;
-- ... which outlive a savepoint, and go with an error
BEGIN;
DECLARE sums CURSOR FOR SELECT x, (SELECT sum(a) FROM f WHERE n = x) / (6 - x) FROM o;
SAVEPOINT s;
FETCH 3 FROM sums;
ROLLBACK TO s;
FETCH 2 FROM sums;
FETCH sums;
ROLLBACK;
RESET work_mem;
SET htable_fdw.enable_keep_rows = off;
SELECT * FROM run('f', 'l', 'SELECT sum(a) FROM @ WHERE n = x');
RESET htable_fdw.enable_keep_rows;

-- changes that wait are seen, and a statement does not see its own
-- (SERIALIZABLE writes a table without snapshots only if its option says so)
ALTER FOREIGN TABLE f OPTIONS (ADD mvcc 'off');
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT outcome(format(s, t)) FROM unnest('{f,l}'::text[]) AS t, unnest(ARRAY['UPDATE %s SET n = 7 WHERE a = 5', 'DELETE FROM %s WHERE a = 6',
  'INSERT INTO %s VALUES (500, 1, 9)', 'UPDATE %s AS u SET n = (SELECT count(*) / 2 FROM %1$s WHERE n = u.n) WHERE a < 3']) AS s;
SELECT query, same, kept FROM run('f', 'l', 'SELECT a FROM @ WHERE n = x ORDER BY a, b', 'SELECT sum(a) FROM @ WHERE b = x',
  'SELECT a FROM @ WHERE n = x AND a < 2 ORDER BY a, b FOR UPDATE');
ROLLBACK;
ALTER FOREIGN TABLE f OPTIONS (DROP mvcc);

-- asynchronous scans, other shapes, maps, workers
SELECT * FROM run('f', 'l', 'SELECT sum(a) FROM (TABLE @ UNION ALL TABLE @) AS u WHERE n = x');
CREATE FOREIGN TABLE f_cells (k bytea OPTIONS (column ':key'), q text OPTIONS (column ':qualifier') COLLATE "C", v bytea OPTIONS (column ':value'))
  SERVER subselects_hbase OPTIONS (table_name 'regress_subselects', family 'cf', shape 'cells');
CREATE FOREIGN TABLE f_map (k bytea OPTIONS (column ':key'), m jsonb OPTIONS (column 'cf:dig*'), at bigint OPTIONS (column ':timestamp'))
  SERVER subselects_hbase OPTIONS (table_name 'regress_subselects');
CREATE TABLE l_cells AS TABLE f_cells;
CREATE TABLE l_map AS TABLE f_map;
SELECT * FROM run('f_cells', 'l_cells', $$SELECT count(*) FROM @ WHERE q = 'digits' AND v = x::text::bytea$$,
  $$SELECT count(*) FROM @ WHERE q = chr(96 + x)$$);
SELECT * FROM run('f_map', 'l_map', $$SELECT sum(at) FROM @ WHERE m->>'digits' = x::text$$);
CREATE FUNCTION in_worker(int) RETURNS numeric LANGUAGE plpgsql STABLE PARALLEL SAFE AS $$
BEGIN RETURN (SELECT sum((SELECT sum(a) FROM f WHERE n = x AND digits = x)) FROM o); END $$;
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL parallel_leader_participation = off;
SELECT in_worker(x) = (SELECT sum(a) FROM l JOIN o ON n = x AND digits = x) AS same FROM o WHERE x = 1;
COMMIT;

-- a bad value is an error in a row that passes, and in no other
CREATE FOREIGN TABLE raw (a int OPTIONS (column ':key'), b int OPTIONS (column ':key'), n bytea, digits bytea)
  SERVER subselects_hbase OPTIONS (table_name 'regress_subselects', family 'cf', encoding 'phoenix');
INSERT INTO raw VALUES (1, 20, 'bad', '1'), (1, 21, '\x8000000d', 'bad');
SELECT * FROM run('f', 'l', 'SELECT digits FROM @ WHERE n = x ORDER BY a, b');
SELECT outcome('SELECT (SELECT sum(digits) FROM f WHERE n = x + 1) FROM o');
SELECT outcome('SELECT (SELECT sum(a) FROM f WHERE n = x + 1 AND digits = x) FROM o');

-- EXPLAIN says why HBase cannot compare with such a sub-select
SELECT clauses('SELECT a FROM f WHERE n > (SELECT max(x) FROM o WHERE x < b)');
