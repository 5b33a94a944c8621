--
-- Row keys with a salt byte in front: conditions read each bucket's part of a
-- range, rows come in the order of what is behind the salt, and what is written
-- has the salt that Apache Phoenix gives it.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
SET client_min_messages = warning;
CREATE SCHEMA salted;
SET search_path = salted, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\i :srcdir/sql/include/estimate.sql
\set ECHO all
CREATE SERVER salted_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER salted_hbase;

-- rows that another program wrote, and ours with the same salts
CREATE FOREIGN TABLE t (id text OPTIONS (column ':key') COLLATE "C", n int)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted', family 'cf', salt_buckets '8');
CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'), n int) SERVER salted_hbase OPTIONS (table_name 'regress_salted', family 'cf');
SELECT * FROM t ORDER BY id;
SELECT id, n FROM t WHERE id = 'user2';
SELECT outcome('INSERT INTO t VALUES (''user1'', 0)');
DELETE FROM t WHERE id IN ('abc', 'user2', 'nothing');
INSERT INTO t VALUES ('abc', 2), ('user2', 5), ('user3', 6);
SELECT * FROM raw ORDER BY k;

-- one range becomes one for each bucket, a whole key is one Get
CREATE FOREIGN TABLE many (id text OPTIONS (column ':key') COLLATE "C", n int, t text)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_many', family 'cf', salt_buckets '8', row_marker 'cf:_');
CREATE TABLE l_many AS SELECT 'r' || lpad(i::text, 4, '0') COLLATE "C" AS id, i AS n, repeat('x', i % 10) AS t FROM generate_series(1, 2000) AS i;
INSERT INTO many TABLE l_many;
SELECT differences('TABLE many', 'TABLE l_many');
SELECT * FROM probe('many', 'l_many', ARRAY['id = ''r0100''', 'id = ''nothing''', 'id = ANY (''{r0007,r0100,r1999,nothing}'')', 'id LIKE ''r01%''',
  'id > ''r1990''', 'id <= ''r0010''', 'id BETWEEN ''r0100'' AND ''r0299''', 'id < ''r0010'' OR id = ''r0500'' OR id > ''r1998''', 'id >= ''''', 'id < ''''', 'id = ''''']);

-- their order is free, in both directions; LIMIT is a call for each bucket, and keys of a list are one for all
CREATE FUNCTION sorts(query text) RETURNS text LANGUAGE sql AS $$
  SELECT CASE WHEN plan_of(query, '')::text LIKE '%Sort%' THEN 'sort, ' ELSE '' END || shown(query, 'HBase Direction') || ', ' || shown(query, 'HBase Salt Buckets')
$$;
CREATE FUNCTION in_order(foreign_table text, local_table text, tails text[])
RETURNS TABLE (tail text, how text, same boolean, calls bigint) LANGUAGE plpgsql AS $$
DECLARE
  one text;
  other text;
BEGIN
  FOREACH tail IN ARRAY tails LOOP
    how := sorts(format('SELECT * FROM %s %s', foreign_table, tail));
    calls := fact(format('SELECT * FROM %s %s', foreign_table, tail), 'HBase RPCs');
    EXECUTE format('SELECT array_agg(t)::text FROM (SELECT * FROM %s %s) AS t', foreign_table, tail) INTO one;
    EXECUTE format('SELECT array_agg(t)::text FROM (SELECT * FROM %s %s) AS t', local_table, tail) INTO other;
    same := one IS NOT DISTINCT FROM other;
    RETURN NEXT;
  END LOOP;
END $$;
SELECT * FROM in_order('many', 'l_many', ARRAY['ORDER BY id LIMIT 10', 'ORDER BY id DESC LIMIT 10', 'WHERE id > ''r0500'' ORDER BY id LIMIT 50',
  'WHERE id < ''r0500'' ORDER BY id DESC LIMIT 50', 'WHERE id LIKE ''r01%'' ORDER BY id', 'WHERE id = ANY (''{r0100,r1999,r0007,nothing,r0008}'') ORDER BY id DESC',
  'WHERE id = ANY (''{r0100,r1999,r0007,r0008}'') ORDER BY id LIMIT 2', 'WHERE id = ''r0100'' OR id > ''r1995'' OR id < ''r0003'' ORDER BY id']);
SELECT tail, how, same FROM in_order('many', 'l_many', ARRAY['ORDER BY id', 'ORDER BY id DESC', 'ORDER BY id LIMIT 1500', 'ORDER BY id OFFSET 1990', 'WHERE n % 3 = 0 ORDER BY id DESC LIMIT 700']);
-- ... in a window that has no room for an answer of each bucket, and with answers of a few rows
ALTER FOREIGN TABLE many OPTIONS (ADD scan_window '0');
SELECT tail, how, same FROM in_order('many', 'l_many', ARRAY['ORDER BY id', 'ORDER BY id DESC']);
ALTER FOREIGN TABLE many OPTIONS (DROP scan_window);
-- who needs no order gets the buckets one by one
SELECT sorts('SELECT * FROM many WHERE id LIKE ''r01%''');
EXPLAIN (VERBOSE, COSTS OFF) SELECT * FROM many WHERE id > 'r1' ORDER BY id LIMIT 5;
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM many WHERE id > 'r01' ORDER BY id;
FETCH 3 FROM c;
MOVE 1000 FROM c;
FETCH 2 FROM c;
COMMIT;
SET enable_hashjoin = off;
SET enable_nestloop = off;
EXPLAIN (COSTS OFF) SELECT count(*) FROM many AS a JOIN many AS b USING (id);
SELECT count(*), sum(a.n - b.n) FROM many AS a JOIN many AS b USING (id);
RESET enable_hashjoin;
RESET enable_nestloop;

-- by several processes, together and in order
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
ALTER FOREIGN TABLE many OPTIONS (ADD parallel_workers '2');
SET enable_sort = off;
EXPLAIN (COSTS OFF) SELECT * FROM many WHERE n % 2 = 0 ORDER BY id;
SELECT tail, same FROM in_order('many', 'l_many', ARRAY['WHERE n % 2 = 0 ORDER BY id', 'WHERE n % 2 = 0 ORDER BY id DESC', 'WHERE id > ''r15'' AND n % 2 = 0 ORDER BY id']);
RESET enable_sort;
SELECT count(*), sum(n) FROM many;
ALTER FOREIGN TABLE many OPTIONS (DROP parallel_workers);
RESET parallel_setup_cost;
RESET parallel_tuple_cost;
RESET min_parallel_table_scan_size;
-- scans that wait together
CREATE VIEW two AS SELECT * FROM many WHERE id < 'r1' UNION ALL SELECT * FROM many WHERE id >= 'r1';
EXPLAIN (COSTS OFF) SELECT * FROM two;
SELECT count(*), sum(n) FROM two;
SELECT array_agg(id) FROM (SELECT id FROM two ORDER BY id OFFSET 997 LIMIT 4) AS t;

-- keys of several parts, in encodings of every kind: rows that HBase sends are those that are wanted
CREATE FOREIGN TABLE parts (
  tenant int OPTIONS (column ':key', encoding 'binary'), device text OPTIONS (column ':key', terminator '\x00') COLLATE "C",
  at int8 OPTIONS (column ':key', encoding 'ordered') NOT NULL, n int
) SERVER salted_hbase OPTIONS (table_name 'regress_salted_parts', family 'cf', salt_buckets '4', row_marker 'cf:_');
CREATE TABLE l_parts AS SELECT i % 5 AS tenant, ('d' || i % 7) COLLATE "C" AS device, i::int8 AS at, i AS n FROM generate_series(1, 1400) AS i;
INSERT INTO parts TABLE l_parts;
SELECT p.*, sent <= rows * 1.05 AS close FROM probe('parts', 'l_parts', ARRAY['tenant = 3', 'tenant = 3 AND device = ''d2''', 'tenant = 3 AND device LIKE ''d%''',
  'tenant = 3 AND device = ''d2'' AND at > 700', 'tenant = 3 AND device = ''d2'' AND at = 23', 'tenant IN (1, 2) AND device IN (''d1'', ''d3'')',
  'tenant > 2', '(tenant, device) > (3, ''d5'')', '(tenant, device, at) = (3, ''d2'', 23)', 'tenant = 1 AND (device, at) >= (''d6'', 700)']) AS p;
SELECT * FROM in_order('parts', 'l_parts', ARRAY['WHERE tenant = 3 ORDER BY device, at LIMIT 5', 'WHERE tenant = 3 AND (device, at) > (''d2'', 700) ORDER BY device, at LIMIT 20',
  'WHERE tenant = 3 AND (device, at) < (''d2'', 700) ORDER BY device DESC, at DESC LIMIT 20', 'WHERE tenant = 3 AND device = ''d2'' ORDER BY at DESC']);

-- a table of Phoenix's
CREATE FOREIGN TABLE phoenix (tenant text OPTIONS (column ':key') COLLATE "C", id int OPTIONS (column ':key') NOT NULL, v text)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_phoenix', family '0', encoding 'phoenix', salt_buckets '4', row_marker '0:_0');
CREATE FOREIGN TABLE phoenix_raw (k bytea OPTIONS (column ':key'), v text) SERVER salted_hbase OPTIONS (table_name 'regress_salted_phoenix', family '0');
INSERT INTO phoenix SELECT t, i, t || i FROM unnest('{acme,foo,NULL}'::text[]) AS t, generate_series(-2, 3) AS i;
SELECT * FROM phoenix_raw WHERE v = 'acme1';
SELECT tenant, array_agg(id) FROM (SELECT * FROM phoenix WHERE id <> 0 ORDER BY tenant NULLS FIRST, id) AS t GROUP BY tenant ORDER BY tenant;
SELECT * FROM phoenix WHERE tenant = 'foo' AND id > 0 ORDER BY id DESC;
SELECT fact(q, 'HBase Rows') FROM unnest(ARRAY['SELECT * FROM phoenix WHERE tenant = ''foo'' AND id > 0', 'SELECT * FROM phoenix WHERE tenant = ''foo'' AND id = 3']) AS q;

-- changes by key and by range; what was read keeps its key
UPDATE many SET n = -n WHERE id LIKE 'r000%';
UPDATE l_many SET n = -n WHERE id LIKE 'r000%';
DELETE FROM many WHERE id >= 'r1990' OR id = 'r0500';
DELETE FROM l_many WHERE id >= 'r1990' OR id = 'r0500';
INSERT INTO many VALUES ('r0500', 500, 'again'), ('r0499', 0, 'there') ON CONFLICT DO NOTHING;
INSERT INTO l_many VALUES ('r0500', 500, 'again');
SELECT differences('TABLE many', 'TABLE l_many');
-- sizes of ranges are those of the key behind the salt, before ANALYZE and after it
CREATE FUNCTION estimates(tails text[]) RETURNS TABLE (tail text, is_near boolean) LANGUAGE plpgsql AS $$
DECLARE
  plan json;
BEGIN
  FOREACH tail IN ARRAY tails LOOP
    EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) SELECT * FROM many ' || tail INTO plan;
    is_near := (plan->0->'Plan'->>'Plan Rows')::numeric / (plan->0->'Plan'->>'Actual Rows')::numeric BETWEEN 0.6 AND 1.6;
    RETURN NEXT;
  END LOOP;
END $$;
ALTER FOREIGN TABLE many OPTIONS (ADD use_remote_estimate 'on');
SELECT ask('many');
SELECT * FROM estimates(ARRAY['', 'WHERE id < ''r0400''', 'WHERE id LIKE ''r01%''', 'WHERE id >= ''r1900''', 'WHERE id BETWEEN ''r0720'' AND ''r1080''']);
ANALYZE many;
SELECT * FROM estimates(ARRAY['', 'WHERE id < ''r0400''', 'WHERE id LIKE ''r01%''', 'WHERE id >= ''r1900''', 'WHERE id BETWEEN ''r0720'' AND ''r1080''']);

-- Increments of mode through, in one bucket and all of one region
CREATE FOREIGN TABLE counter (id int OPTIONS (column ':key', encoding 'ordered'), c bigint OPTIONS (encoding 'binary'))
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_one', family 'cf', salt_buckets '256');
INSERT INTO counter SELECT i, 10 * i FROM generate_series(1, 40) AS i;
SET htable_fdw.write_mode = 'through';
EXPLAIN (COSTS OFF) UPDATE counter SET c = c + 1 WHERE id IN (3, 1, 2, 99);
UPDATE counter SET c = c + 1 WHERE id IN (3, 1, 2, 99) RETURNING *;
RESET htable_fdw.write_mode;
SELECT * FROM counter WHERE id < 5 ORDER BY id DESC;
SELECT array_agg(id) FROM (SELECT id FROM counter ORDER BY id) AS t;

-- the other shapes, and rows found by time
CREATE FOREIGN TABLE history (id text OPTIONS (column ':key') COLLATE "C", at int8 OPTIONS (column ':timestamp'), n int)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_shapes', family 'cf', salt_buckets '3', shape 'versions');
INSERT INTO history SELECT 'k' || i, 1000 + v, v FROM generate_series(1, 6) AS i, generate_series(1, 3) AS v;
SELECT id, at, n FROM history ORDER BY id, at DESC LIMIT 5;
CREATE FOREIGN TABLE newest (id text OPTIONS (column ':key') COLLATE "C", at int8 OPTIONS (column ':timestamp'), n int)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_shapes', family 'cf', salt_buckets '3');
UPDATE newest SET n = 9 WHERE id IN ('k5', 'k2', 'k4');
SELECT id, n FROM newest WHERE at > 2000 ORDER BY id DESC;
CREATE FOREIGN TABLE cells (id text OPTIONS (column ':key') COLLATE "C", q text OPTIONS (column ':qualifier') COLLATE "C", v text OPTIONS (column ':value'))
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_shapes', shape 'cells', max_versions '1', salt_buckets '3');
SELECT * FROM cells WHERE id > 'k3' ORDER BY id, q;

-- a salt that is not the key's is a bad key, wherever a range meets it; a Get looks in the right bucket only
CREATE FOREIGN TABLE bad (id text OPTIONS (column ':key') COLLATE "C", n int)
  SERVER salted_hbase OPTIONS (table_name 'regress_salted_bad', family 'cf', salt_buckets '8');
SELECT outcome(q) FROM unnest(ARRAY['SELECT * FROM bad WHERE id LIKE ''user%''', 'SELECT * FROM bad WHERE id LIKE ''user%'' ORDER BY id', 'SELECT id FROM bad WHERE id = ''user2''',
  'SELECT * FROM bad WHERE id = ''user1''', 'SELECT n FROM bad', 'SELECT id FROM bad', 'SELECT id FROM bad WHERE id < ''a''']) AS q;
ALTER FOREIGN TABLE bad OPTIONS (ADD on_bad_key 'skip');
SET client_min_messages = notice;
SELECT * FROM bad;
SELECT * FROM bad ORDER BY id DESC;
SET client_min_messages = warning;

-- declarations
SELECT outcome(format('CREATE FOREIGN TABLE x (id text OPTIONS (column '':key'')) SERVER salted_hbase OPTIONS (family ''cf'', %s)', o))
  FROM unnest(ARRAY['salt_buckets ''0''', 'salt_buckets ''257''', 'salt_buckets ''some''', 'salt_buckets ''4'', key_prefix ''u#''']) AS o;
SELECT outcome('INSERT INTO t VALUES ('''', 1)');
DROP SCHEMA salted CASCADE;
DROP SERVER salted_hbase CASCADE;
