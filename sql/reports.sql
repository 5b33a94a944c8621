--
-- Reports over a table of some size read what they need: plans, filters, estimates, and the rows
-- that UPDATE and DELETE find.  The fixture must be new: rows stay.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA reports;
SET search_path = reports, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER reports_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER reports_hbase;
CREATE FOREIGN TABLE item (
  ord int OPTIONS (column ':key'), line int OPTIONS (column ':key'), n int NOT NULL, m int, u int, v int, w int, note text
) SERVER reports_hbase OPTIONS (table_name 'regress_reports', family 'cf', encoding 'phoenix', insert_mode 'upsert', analyze_size '3MB');
-- four lines of an order; of 32 numbers eight are orders
CREATE TABLE near AS
  SELECT i / 32 * 32 + i / 4 % 8 AS ord, i % 4 AS line, i % 101 AS n, i % 7 AS m, i AS u, i AS v, i AS w, repeat('x', 900) AS note
  FROM generate_series(0, 15999) AS i;
INSERT INTO item TABLE near;
SELECT htable_flush('reports_hbase', 'regress_reports');
CREATE TABLE few AS SELECT ord FROM generate_series(1, 7) AS ord;
ANALYZE item, near, few;

-- a sample has any lines of any orders
SELECT abs(n_distinct) * CASE WHEN n_distinct < 0 THEN (SELECT reltuples FROM pg_class WHERE oid = 'item'::regclass) ELSE 1 END
  BETWEEN 2000 AND 12000 AS about_4000 FROM pg_stats WHERE (schemaname, tablename, attname) = ('reports', 'item', 'ord');
SELECT n_distinct, most_common_freqs[1] < 0.4 AS evenly FROM pg_stats WHERE (schemaname, tablename, attname) = ('reports', 'item', 'line');
ALTER FOREIGN TABLE item OPTIONS (SET analyze_size '100MB');
ANALYZE item;
SET max_parallel_workers_per_gather = 0;

-- few keys are looked up, though a merge join would end early; also where one row is expected of many
SELECT fact('SELECT n FROM few JOIN item USING (ord)', 'HBase Rows');
SELECT fact('SELECT i.n FROM near AS a JOIN item AS i USING (ord, line) WHERE a.u + 0 = a.v AND a.v + 0 = a.w AND a.u < 300', 'HBase RPCs') < 10 AS few_calls;

-- a partition's order has only those parts of the key that the join can use
CREATE TABLE parted (LIKE item) PARTITION BY RANGE (ord);
ALTER TABLE parted ATTACH PARTITION item DEFAULT;
SET enable_hashjoin = off;
SET enable_nestloop = off;
SELECT c, differences(format(q, 'parted', c), format(q, 'near', c))
FROM unnest('{p.ord = 1 AND line = few.ord, p.ord = few.ord AND line = 2, p.ord = few.ord AND line = m, p.ord = few.ord AND line = p.ord}'::text[]) AS c,
  concat('SELECT n FROM few, %s AS p WHERE p.ord < 99 AND %s') AS q;
RESET enable_hashjoin;
RESET enable_nestloop;
ALTER TABLE parted DETACH PARTITION item;

-- a condition that leaves out little is not worth a filter; rows and errors are the same
\set little '(n < 30 OR n BETWEEN 35 AND 60 OR n > 65 OR u IN (1, 2, 3))'
EXPLAIN (COSTS OFF) SELECT sum(u) FROM item WHERE m = 1 AND :little;
SELECT c, shown(q, 'Cell Filter') IS NOT NULL AS here, fact(q, 'HBase Rows') AS sent, differences(q, replace(q, 'item', 'near'))
FROM unnest(ARRAY[:'little', 'm = 1 AND ' || :'little', 'n = 1 OR n = 50 OR u = 3', 'ord < 100 AND ' || :'little']) AS c,
  format('SELECT u FROM item WHERE %s', c) AS q;
SELECT differences(q, replace(q, 'item', 'near')) FROM format('SELECT (SELECT sum(u) FROM item WHERE m = few.ord AND %s) FROM few', :'little') AS q;
CREATE FOREIGN TABLE raw (ord int OPTIONS (column ':key'), line int OPTIONS (column ':key'), n int, u bytea)
  SERVER reports_hbase OPTIONS (table_name 'regress_reports', family 'cf', encoding 'phoenix', write_mode 'through');
INSERT INTO raw VALUES (9, 0, 33, 'bad');
SELECT count(u) FROM item WHERE :little;
-- what is merged of one column passes the same rows
SELECT * FROM probe('item', 'near', ARRAY(SELECT 'ord BETWEEN 32 AND 400 AND (' || c || ')' FROM unnest(ARRAY[
  'n BETWEEN 1 AND 11 OR n BETWEEN 10 AND 20 OR n BETWEEN 20 AND 30', 'n < 5 OR n > 5', 'n > 5 AND n < 5', 'n >= 5 AND n <= 5',
  'n <> 5 AND n BETWEEN 5 AND 7', 'n IN (1, 2, 50) AND n > 1 AND m < 3', 'm IS NULL OR m > 5 OR m > 4']) AS c));

-- UPDATE and DELETE read whole only the rows that they change; they report bad values, and find rows that lack a NOT NULL cell
SELECT outcome('DELETE FROM item WHERE mod(u, 1000) = 1');
UPDATE raw SET n = NULL, u = '\x80000000' WHERE ord = 9;
SELECT outcome('DELETE FROM item WHERE mod(ord, 32) = 9 AND coalesce(u, 0) = 0');
BEGIN;
SELECT s, shown(f, 'Row Search') IS NOT NULL AS found_first, fact(f, 'HBase Bytes') < 16000 * 200 AS few_bytes, outcome(format(s, 'near'))
FROM unnest(ARRAY['DELETE FROM %s WHERE mod(ord, 500) = 1', 'UPDATE %s SET u = u + 1, note = left(note, 5) WHERE mod(u, 100) = 0',
  'UPDATE %s SET v = NULL WHERE 100 / mod(u, 100) = 100', 'DELETE FROM %s WHERE coalesce(v, -1) = -1 AND line + 0 = 1',
  'UPDATE %s SET w = 0 WHERE mod(w, 500) = 3 AND ' || :'little', 'DELETE FROM %s WHERE u + floor(random()) = 77']) AS s, format(s, 'item') AS f;
COMMIT;
SELECT differences('TABLE item', 'TABLE near');

-- workers do not each read a large table; EXPLAIN counts what they read of a small part
RESET max_parallel_workers_per_gather;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SET enable_parallel_hash = off;
SET enable_nestloop = off;
SET parallel_leader_participation = off;
ALTER FOREIGN TABLE item OPTIONS (ADD parallel_workers '0');
SELECT fact('SELECT sum(length(md5(a.note))) FROM near AS a JOIN item USING (u)', 'HBase Rows') = count(*) AS once FROM near;
SELECT p @? '$.**."Workers Planned"' AS parallel, (s->'HBase Rows')::numeric / (s->'Actual Loops')::numeric = (s->'Actual Rows')::numeric AS all_counted,
  s->'Output' AS output
FROM plan_of('SELECT sum(length(md5(a.note))) FROM near AS a JOIN item USING (u) WHERE item.ord < 100', ', ANALYZE') AS p,
  jsonb_path_query(p, 'strict $.** ? (@."Node Type" == "Foreign Scan")') AS s;
SELECT shown('SELECT sum(u) FROM item', 'Output');
