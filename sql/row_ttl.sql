--
-- Rows that end as a whole, some time after they were written last: the option
-- row_ttl, as Apache Phoenix counts the TTL of its tables.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA row_ttl;
SET search_path = row_ttl, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
-- whether the library is loaded early is not asked here
SET client_min_messages = warning;
\set ECHO all
CREATE SERVER ttl_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', past_reads 'allow');
CREATE USER MAPPING FOR CURRENT_USER SERVER ttl_hbase;
SELECT htable_drop_table('ttl_hbase', table_name, disable => true) FROM htable_list_tables('ttl_hbase') WHERE table_name = 'regress_row_ttl';
-- HBase itself keeps everything
SELECT htable_create_table('ttl_hbase', 'regress_row_ttl', '{"cf": {"VERSIONS": 100}}');
CREATE FOREIGN TABLE written (id text OPTIONS (column ':key') COLLATE "C", at timestamptz OPTIONS (column ':timestamp'), v text COLLATE "C", w text, n bigint OPTIONS (encoding 'binary'))
  SERVER ttl_hbase OPTIONS (table_name 'regress_row_ttl', family 'cf', row_marker 'cf:_', insert_mode 'upsert');
CREATE FOREIGN TABLE session (id text OPTIONS (column ':key') COLLATE "C", v text COLLATE "C", w text, n bigint OPTIONS (encoding 'binary'))
  SERVER ttl_hbase OPTIONS (table_name 'regress_row_ttl', family 'cf', row_marker 'cf:_', row_ttl '1h');
CREATE FUNCTION ago(minutes int) RETURNS timestamptz LANGUAGE sql AS $$SELECT date_trunc('second', now()) - minutes * interval '1 min'$$;
INSERT INTO written VALUES ('a fresh', ago(10), 'v', 'w', 1), ('b ended', ago(120), 'v', 'w', 2), ('c kept', ago(180), 'old', 'w', 3), ('d anew', ago(300), 'old', 'w', 4);
-- a row lives on while something of it is written in time
INSERT INTO written (id, at, w) VALUES ('c kept', ago(135), 'w1');
INSERT INTO written (id, at, w) VALUES ('c kept', ago(90), 'w2');
INSERT INTO written (id, at, w) VALUES ('c kept', ago(45), 'w3');
-- else what is written later is another row
INSERT INTO written (id, at, w) VALUES ('d anew', ago(5), 'new');
SELECT id, v, w, n FROM written ORDER BY id;
SELECT * FROM session ORDER BY id;
SELECT count(*) FROM session;
SELECT id FROM session ORDER BY id DESC;
SELECT v FROM session ORDER BY v;
CREATE FUNCTION ids(condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE r text;
BEGIN
  EXECUTE 'SELECT string_agg(id, '', '' ORDER BY id) FROM session WHERE ' || condition INTO r;
  RETURN r;
END $$;
SELECT condition, ids(condition) FROM unnest(ARRAY[$$id = 'b ended'$$, $$id IN ('a fresh', 'b ended', 'd anew')$$, $$v = 'old'$$, 'v IS NULL',
  'v IS NOT NULL', $$v IS NULL OR v = 'v'$$, $$w <> 'w'$$, 'n = 4', 'n > 0', $$id > 'b' AND n IS NULL$$]) AS condition;
SELECT id FROM session WHERE w >= 'w' ORDER BY id LIMIT 1 OFFSET 1;
ANALYZE session;
SELECT reltuples FROM pg_class WHERE oid = 'session'::regclass;
SELECT column_name, absent, bad FROM htable_check_table('session');
-- the past has its own end
SELECT set_config('htable_fdw.as_of', to_char(ago(100), 'YYYY-MM-DD HH24:MI:SS') || '+00', false) IS NOT NULL AS set;
SELECT * FROM session ORDER BY id;
RESET htable_fdw.as_of;

-- changes see what queries see
UPDATE session SET v = 'changed' WHERE id = 'b ended';
UPDATE session SET n = n + 1 WHERE id IN ('a fresh', 'b ended', 'd anew') RETURNING *;
UPDATE session SET w = w || '!' WHERE v IS NULL AND n IS NULL RETURNING *;
DELETE FROM session WHERE v = 'v' AND id > 'b';
SELECT id, v, w, n FROM written ORDER BY id;
-- a row that has ended is in nobody's way, and nothing of it comes back
SELECT outcome($$INSERT INTO session VALUES ('a fresh', 'x')$$);
SELECT outcome($$INSERT INTO session VALUES ('c kept', 'x')$$);
INSERT INTO session VALUES ('b ended', 'inserted'), ('e', 'e') ON CONFLICT DO NOTHING;
SELECT id, v, w, n FROM written ORDER BY id;
SELECT outcome($$INSERT INTO session VALUES ('b ended', 'x')$$);
DELETE FROM session WHERE id = 'd anew';
DELETE FROM session WHERE w = 'w3';
SELECT id, v, w, n FROM written ORDER BY id;
SELECT * FROM session ORDER BY id;

-- cells of an earlier row are no conflict, and do not show in a locked row
INSERT INTO written VALUES ('f anew', ago(300), 'old', 'w', 4);
INSERT INTO written (id, at, w) VALUES ('f anew', ago(5), 'new');
UPDATE session SET w = w || '!' WHERE v IS NULL AND n IS NULL AND id > 'f' RETURNING *;
UPDATE session SET n = coalesce(n, 7) WHERE id = 'f anew' RETURNING *;
BEGIN;
SELECT * FROM session WHERE id = 'f anew' FOR UPDATE;
SELECT * FROM session WHERE w = 'new!' FOR UPDATE;
COMMIT;
DELETE FROM session WHERE v IS NULL AND id > 'f' RETURNING *;

-- the same in mode through, whose statements write under conditions
INSERT INTO written VALUES ('g anew', ago(300), 'old', 'w', 4), ('h ended', ago(120), 'v', 'w', 2), ('i fresh', ago(10), 'v', 'w', 1);
INSERT INTO written (id, at, w) VALUES ('g anew', ago(5), 'new');
SET htable_fdw.write_mode = 'through';
UPDATE session SET v = 'changed' WHERE id = 'h ended';
UPDATE session SET n = n + 1 WHERE id IN ('g anew', 'h ended', 'i fresh') RETURNING *;
UPDATE session SET w = w || '!' WHERE v IS NULL AND n IS NULL AND id > 'g' RETURNING *;
SELECT outcome($$INSERT INTO session VALUES ('i fresh', 'x')$$);
INSERT INTO session VALUES ('h ended', 'inserted') ON CONFLICT DO NOTHING;
SELECT id, v, w, n FROM written WHERE id > 'g' ORDER BY id;
DELETE FROM session WHERE v IS NULL AND id > 'g' RETURNING *;
RESET htable_fdw.write_mode;

CREATE FOREIGN TABLE wrong (id text OPTIONS (column ':key'), v text) SERVER ttl_hbase OPTIONS (family 'cf', row_ttl '1h');
CREATE FOREIGN TABLE wrong (id text OPTIONS (column ':key'), v text) SERVER ttl_hbase OPTIONS (family 'cf', row_marker 'cf:_', row_ttl '1h', shape 'versions');
CREATE FOREIGN TABLE wrong (id text OPTIONS (column ':key'), v text) SERVER ttl_hbase OPTIONS (family 'cf', row_marker 'cf:_', row_ttl '0');
SELECT htable_drop_table('ttl_hbase', 'regress_row_ttl', disable => true);
DROP SCHEMA row_ttl CASCADE;
DROP SERVER ttl_hbase CASCADE;
