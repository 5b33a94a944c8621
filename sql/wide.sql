--
-- Rows with very many cells in mode through: what is written of one goes together,
-- and what a statement has read of it is compared to the last cell.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA wide;
SET search_path = wide, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
CREATE SERVER wide_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', write_mode 'through');
CREATE USER MAPPING FOR CURRENT_USER SERVER wide_hbase;
SELECT htable_drop_table('wide_hbase', table_name, disable => true) FROM htable_list_tables('wide_hbase') WHERE table_name = 'regress_wide' \g /dev/null
SELECT htable_create_table('wide_hbase', 'regress_wide', '{"cf": {"VERSIONS": 5000}, "m": {"VERSIONS": 5}}') \g /dev/null
-- what a statement calls: of the counts that EXPLAIN ANALYZE gives the first
CREATE FUNCTION calls(statement text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, COSTS OFF, FORMAT JSON) ' || statement INTO plan;
  RETURN jsonb_path_query_first(plan, 'strict $.**."HBase RPCs"')::bigint;
END $$;
-- what somebody else does while a statement has read its row, and not written it yet
CREATE FUNCTION meanwhile(statement text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN EXECUTE statement; RETURN 'done'; END $$;
\set ECHO all
CREATE FOREIGN TABLE t (
  k text OPTIONS (column ':key') COLLATE "C", s text, u text, m jsonb OPTIONS (column 'm:')
) SERVER wide_hbase OPTIONS (table_name 'regress_wide', family 'cf');
CREATE FOREIGN TABLE c (
  k text OPTIONS (column ':key') COLLATE "C", f text OPTIONS (column ':family') COLLATE "C",
  q text OPTIONS (column ':qualifier') COLLATE "C", t bigint OPTIONS (column ':timestamp'), v text OPTIONS (column ':value')
) SERVER wide_hbase OPTIONS (table_name 'regress_wide', shape 'cells');
CREATE FOREIGN TABLE cu (
  k text OPTIONS (column ':key') COLLATE "C", q text OPTIONS (column ':qualifier') COLLATE "C",
  t bigint OPTIONS (column ':timestamp'), v text OPTIONS (column ':value'), l interval OPTIONS (column ':ttl')
) SERVER wide_hbase OPTIONS (table_name 'regress_wide', family 'cf', shape 'cells', insert_mode 'upsert', batch_size '100');
CREATE FOREIGN TABLE v (
  k text OPTIONS (column ':key') COLLATE "C", t bigint OPTIONS (column ':timestamp'), s text, u text
) SERVER wide_hbase OPTIONS (table_name 'regress_wide', family 'cf', shape 'versions', row_marker 'cf:_');
CREATE FOREIGN TABLE vu (
  k text OPTIONS (column ':key') COLLATE "C", t bigint OPTIONS (column ':timestamp'), s text, u text
) SERVER wide_hbase OPTIONS (table_name 'regress_wide', family 'cf', shape 'versions', insert_mode 'upsert');

-- cells and versions of a row take few calls, in each mode, and all are there
-- (before HBase 2.4 each condition takes a call of its own)
SELECT CASE WHEN :'before_2_4' THEN 2040 ELSE 40 END AS few \gset
SELECT calls('INSERT INTO cu (k, q, v) SELECT ''upserted'', ''q'' || i, i FROM generate_series(1, 2000) AS i') < 5 AS few;
SELECT calls('INSERT INTO c (k, f, q, v) SELECT ''inserted'', ''cf'', ''q'' || i, i FROM generate_series(1, 2000) AS i') < :few AS few;
SELECT calls('INSERT INTO vu (k, t, s) SELECT ''v upserted'', i, i FROM generate_series(1, 2000) AS i') < 5 AS few;
SELECT calls('INSERT INTO v (k, t, s) SELECT ''v inserted'', i, i FROM generate_series(1, 2000) AS i') < :few AS few;
SELECT k, count(*), count(DISTINCT v) FROM c WHERE q <> '_' GROUP BY k ORDER BY k;
-- one change has one time
SELECT k, count(DISTINCT t) FROM c WHERE k = 'upserted' GROUP BY k;
SELECT k, count(DISTINCT t) < 10 AS few FROM c WHERE k = 'inserted' GROUP BY k;
-- conflicts are found among them
SELECT outcome('INSERT INTO c SELECT ''inserted'', ''cf'', ''q'' || i, t, v FROM generate_series(1999, 2001) AS i, (SELECT t, v FROM c WHERE k = ''inserted'' AND q = ''q2000'') AS o');
SELECT outcome('INSERT INTO v (k, t, s) SELECT ''v inserted'', i, i FROM generate_series(2000, 2500) AS i');
SELECT count(*) FROM v WHERE k = 'v inserted';
-- what is written twice is as it was written last, and cells live as long as they are told to
INSERT INTO cu VALUES ('twice', 'a', 1, 'x'), ('twice', 'b', 1, 'x'), ('twice', 'a', 1, 'y'), ('twice', 'b', 1, 'y'), ('twice', 'a', 1, 'z');
INSERT INTO vu VALUES ('twice', 5, 'x', 'x'), ('twice', 5, NULL, 'y'), ('twice', 6, 'x', NULL), ('twice', 6, 'z', 'z');
SELECT q, t, v FROM c WHERE k = 'twice';
SELECT calls('INSERT INTO cu SELECT ''short'', ''q'' || i, NULL, i, CASE WHEN i > 50 THEN interval ''1 s'' END FROM generate_series(1, 100) AS i') < 5 AS few;
SELECT pg_sleep(1.2);
SELECT count(*) FROM c WHERE k = 'short';

-- DELETE of cells: all of a row together, also where values are read
SELECT calls('DELETE FROM c WHERE k = ''upserted''') < 5 AS few;
SELECT calls('DELETE FROM c WHERE k = ''inserted'' AND v <> ''7''') < :few AS few;
SELECT calls('DELETE FROM vu WHERE k = ''v upserted'' AND s <> ''7''') < :few AS few;
SELECT k, q, v FROM c WHERE k IN ('upserted', 'inserted', 'v upserted');

-- a wide map: an UPDATE that reads a member compares that
INSERT INTO t SELECT 'w', 's', NULL, jsonb_object_agg('p' || i, 'x') FROM generate_series(1, 500) AS i;
SELECT outcome($$UPDATE t SET s = m->>'p7' || meanwhile('UPDATE t SET m = m || ''{"p8": "y", "new": "z"}'' WHERE k = ''w''') WHERE k = 'w'$$);
SELECT outcome($$UPDATE t SET s = m->>'p7' || meanwhile('UPDATE t SET m = m || ''{"p7": "y"}'' WHERE k = ''w''') WHERE k = 'w'$$);
SELECT s, m->>'p7' AS p7, m->>'p8' AS p8, m->>'new' AS new FROM t WHERE k = 'w';
-- one that reads all of it compares all that was there: a value, one that is back in an older version, none any more
CREATE FUNCTION reads_all(statement text) RETURNS text LANGUAGE sql AS
  $$ SELECT outcome(format('UPDATE t SET s = left(m::text, 0) || meanwhile(%L) WHERE k = ''w'' AND u IS NULL', statement)) $$;
SELECT reads_all('SELECT 1');
SELECT reads_all($$UPDATE t SET m = m || '{"p1": "y"}' WHERE k = 'w'$$);
SELECT reads_all($$UPDATE t SET m = m || '{"p500": ""}' WHERE k = 'w'$$);
SELECT reads_all($$UPDATE t SET m = m - 'p250' WHERE k = 'w'$$);
SELECT reads_all($$UPDATE t SET u = 'there' WHERE k = 'w'$$);
UPDATE t SET u = NULL WHERE k = 'w';
-- ... but what was not
SELECT reads_all($$UPDATE t SET m = m || '{"zzz": "added"}', s = 'other' WHERE k = 'w'$$);
SELECT s, u, (SELECT count(*) FROM jsonb_object_keys(m)) AS members, m->>'zzz' AS zzz FROM t WHERE k = 'w';
-- the map as a whole: replaced, with what it lacks
UPDATE t SET m = (SELECT jsonb_object_agg('p' || i, 'y') FROM generate_series(400, 600) AS i) WHERE k = 'w';
SELECT count(*), min(key), max(key), min(value) FROM t, jsonb_each_text(m) WHERE k = 'w';

-- cells of a row that do not come one after the other are no conflict for each other
INSERT INTO cu (k, q, v) SELECT 'apart' || r, 'q' || i, 'x' FROM generate_series(1, 3) AS r, generate_series(1, 100) AS i;
SET enable_hashjoin = off;
SET enable_nestloop = off;
SELECT outcome($$DELETE FROM c USING generate_series(1, 100) AS i WHERE k LIKE 'apart%' AND q = 'q' || i$$);

\set ECHO none
SET client_min_messages = error;
SELECT htable_drop_table('wide_hbase', 'regress_wide', disable => true) \g /dev/null
DROP SCHEMA wide CASCADE;
DROP SERVER wide_hbase CASCADE;
