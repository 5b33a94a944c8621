--
-- Families whose long values HBase keeps in files of their own (IS_MOB): once
-- flushed, its filters see something else in their place.  Conditions hold all
-- the same, and changes find the rows as they were read.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA mob;
SET search_path = mob, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER mob_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER mob_hbase;
SELECT htable_drop_table('mob_hbase', table_name, disable => true) FROM htable_list_tables('mob_hbase') WHERE table_name = 'regress_mob';
-- no value is short enough: whatever has bytes is kept elsewhere
SELECT htable_create_table('mob_hbase', 'regress_mob', '{"cf": {"IS_MOB": true, "MOB_THRESHOLD": 0}, "later": {}}');
CREATE FOREIGN TABLE doc (
  id text OPTIONS (column ':key') COLLATE "C",
  body text COLLATE "C",
  raw bytea,
  n int OPTIONS (encoding 'binary'),
  total bigint OPTIONS (encoding 'binary'),
  counter bigint OPTIONS (encoding 'phoenix', phoenix_type 'UNSIGNED_LONG'),
  note text OPTIONS (column 'later:note') COLLATE "C"
) SERVER mob_hbase OPTIONS (table_name 'regress_mob', family 'cf', row_marker 'cf:_');
CREATE FOREIGN TABLE map (id text OPTIONS (column ':key') COLLATE "C", cf jsonb OPTIONS (column 'cf:'))
  SERVER mob_hbase OPTIONS (table_name 'regress_mob');
CREATE FOREIGN TABLE history (id text OPTIONS (column ':key') COLLATE "C", at int8 OPTIONS (column ':timestamp'), body text COLLATE "C", n int OPTIONS (encoding 'binary'))
  SERVER mob_hbase OPTIONS (table_name 'regress_mob', family 'cf', shape 'versions');
CREATE FOREIGN TABLE cell (id text OPTIONS (column ':key') COLLATE "C", q text OPTIONS (column ':qualifier') COLLATE "C", at int8 OPTIONS (column ':timestamp'), v bytea OPTIONS (column ':value'))
  SERVER mob_hbase OPTIONS (table_name 'regress_mob', family 'cf', shape 'cells');
CREATE TABLE local (LIKE doc);
INSERT INTO local
SELECT 'd' || i, CASE i % 5 WHEN 4 THEN NULL ELSE chr(97 + i) || repeat('x', i * 10) END, decode(lpad(to_hex(i), 2, '0') || 'ff', 'hex'),
       i - 4, (i - 4) * 10000000000, i, CASE WHEN i % 2 = 0 THEN repeat(chr(97 + i), 20) END
FROM generate_series(0, 9) AS i;
INSERT INTO doc SELECT * FROM local;
CREATE TABLE conditions (condition text);
INSERT INTO conditions VALUES
  ($$body = 'bxxxxxxxxxx'$$), ($$body <> 'bxxxxxxxxxx'$$), ($$body LIKE 'b%'$$), ($$body < 'c'$$), ($$body >= 'c'$$), ($$body BETWEEN 'b' AND 'd'$$),
  ($$body IN ('a', 'bxxxxxxxxxx', 'z')$$), ($$body <> ALL (ARRAY['a', 'z'])$$), ($$body IS NULL$$), ($$body IS NOT NULL$$),
  ($$body = 'a' OR n = 3$$), ($$(body > 'b' AND n > 0) OR total < 0$$), ($$raw = '\x03ff'$$), ($$raw > '\x03'$$), ($$raw < '\x03'$$),
  ('n = 4'), ('n = -4'), ('n > 2'), ('n < -1'), ('n <> 4'), ('total = 10000000000'), ('total >= 0'), ('total < -10000000000'),
  ('counter = 8'), ('counter > 5'), ('counter <= 5'), ($$note = 'aaaaaaaaaaaaaaaaaaaa'$$), ($$note > 'b'$$);
CREATE FUNCTION ids(relation text, condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE r text;
BEGIN
  EXECUTE format('SELECT string_agg(id, '' '' ORDER BY id) FROM %s WHERE %s', relation, condition) INTO r;
  RETURN r;
END $$;
-- what differs from a local table
CREATE VIEW wrong AS SELECT condition, ids('doc', condition) AS here, ids('local', condition) AS there FROM conditions
  WHERE ids('doc', condition) IS DISTINCT FROM ids('local', condition);
SELECT * FROM wrong;
SELECT htable_flush('mob_hbase', 'regress_mob');
SELECT * FROM wrong;
SELECT ids('map', $$cf->>'body' LIKE 'b%'$$), ids('map', $$cf ? 'body' AND cf->>'body' < 'b'$$);
SELECT ids('history', $$body = 'a'$$), ids('history', 'n < 0'), ids('cell', $$q = 'body' AND v > 'h'$$);
-- rows that HBase lets pass for nothing do not count
SELECT id FROM doc WHERE body >= 'h' LIMIT 2;
SELECT id FROM doc WHERE body < 'd' ORDER BY id DESC LIMIT 1;
SELECT id FROM doc WHERE id IN ('d1', 'd2', 'd3') AND n > -2 LIMIT 1;
EXPLAIN (COSTS OFF) SELECT id FROM doc WHERE body >= 'h' AND note = 'x' AND id > 'a' LIMIT 2;

-- a family that becomes one, by whomever, needs no new session
SELECT htable_alter_family('mob_hbase', 'regress_mob', 'alter', 'later', '{"IS_MOB": true, "MOB_THRESHOLD": 5}');
INSERT INTO doc (id, note) VALUES ('e', repeat('e', 20));
INSERT INTO local (id, note) VALUES ('e', repeat('e', 20));
SELECT htable_flush('mob_hbase', 'regress_mob');
SELECT * FROM wrong;
SELECT ids('doc', $$note = 'eeeeeeeeeeeeeeeeeeee'$$);

-- a scan that is taken for a long one goes by what the family is, unless that changes
CREATE FOREIGN TABLE long_scan (id text OPTIONS (column ':key') COLLATE "C", word text OPTIONS (column 'third:word') COLLATE "C")
  SERVER mob_hbase OPTIONS (table_name 'regress_mob', use_remote_estimate 'false');
SELECT htable_alter_family('mob_hbase', 'regress_mob', 'add', 'third', '{}');
INSERT INTO long_scan VALUES ('w1', 'apple'), ('w2', 'pear');
CREATE FUNCTION make_mob(word text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM htable_alter_family('mob_hbase', 'regress_mob', 'alter', 'third', '{"IS_MOB": true, "MOB_THRESHOLD": 0}');
  PERFORM htable_flush('mob_hbase', 'regress_mob');
  RETURN word;
END $$;
SELECT id FROM long_scan WHERE word > 'b';
SELECT make_mob(word) FROM long_scan WHERE word > 'b';
SELECT make_mob(word) FROM long_scan WHERE word > 'b';
SELECT id FROM long_scan WHERE word > 'b';
DELETE FROM long_scan WHERE word > 'a';

-- changes
CREATE FUNCTION as_local(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE a int; b int;
BEGIN
  EXECUTE format(statement, 'doc');
  GET DIAGNOSTICS a = ROW_COUNT;
  EXECUTE format(statement, 'local');
  GET DIAGNOSTICS b = ROW_COUNT;
  RETURN format('%s rows, %s; then %s differ', a, b, (SELECT count(*) FROM (TABLE doc EXCEPT ALL TABLE local) AS x));
EXCEPTION WHEN OTHERS THEN
  RETURN format('%s: %s', SQLSTATE, SQLERRM);
END $$;
SELECT as_local($$UPDATE %s SET body = body || '.', n = n + 1$$);
SELECT htable_flush('mob_hbase', 'regress_mob');
SELECT as_local($$UPDATE %s SET body = 'new', note = NULL WHERE body LIKE 'b%%' AND n < 0$$);
SELECT as_local($$UPDATE %s SET n = 7 WHERE n = 6 AND total > 0 AND note IS NULL$$);
SELECT as_local($$DELETE FROM %s WHERE body < 'a'$$);
SELECT as_local($$DELETE FROM %s WHERE body > 'h' AND n > 0$$);
INSERT INTO doc (id, body, n) VALUES ('v', 'of one time', 1);
INSERT INTO local (id, body, n) VALUES ('v', 'of one time', 1);
SELECT htable_flush('mob_hbase', 'regress_mob');
SELECT as_local($$UPDATE %s SET total = total + 1 WHERE id = 'd3'$$), as_local($$UPDATE %s SET counter = counter + 1 WHERE id = 'd3'$$);
SELECT as_local($$UPDATE %s SET counter = counter - 2 WHERE id IN ('d3', 'd5', 'nobody')$$);
UPDATE doc SET total = 9223372036854775807 WHERE id = 'd3';
SELECT htable_flush('mob_hbase', 'regress_mob');
SELECT outcome($$UPDATE doc SET total = total + 1 WHERE id = 'd3'$$);
SELECT outcome($$INSERT INTO doc (id, n) VALUES ('d3', 1)$$);
INSERT INTO doc (id, n) VALUES ('d3', 1) ON CONFLICT DO NOTHING;
DELETE FROM history WHERE body = 'of one time' AND n = 1;
DELETE FROM cell WHERE q IN ('body', 'raw') AND v >= 'dx' AND v < 'dy';
SELECT id, body, n FROM doc WHERE id IN ('d1', 'd3', 'v') ORDER BY id;
-- a row that somebody has changed indeed; in mode through a function can play that part
CREATE FUNCTION meanwhile(key text) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO upsert VALUES (key, 'somebody else''s');
  RETURN 1;
END $$;
CREATE FOREIGN TABLE upsert (id text OPTIONS (column ':key') COLLATE "C", body text) SERVER mob_hbase
  OPTIONS (table_name 'regress_mob', family 'cf', insert_mode 'upsert');
SET htable_fdw.write_mode = 'through';
SELECT outcome($$UPDATE doc SET body = body || '!', n = n + meanwhile(id) WHERE id = 'd2'$$);
RESET htable_fdw.write_mode;
SELECT id, body FROM doc WHERE id = 'd2';
SELECT htable_drop_table('mob_hbase', 'regress_mob', disable => true);
DROP SCHEMA mob CASCADE;
DROP SERVER mob_hbase CASCADE;
