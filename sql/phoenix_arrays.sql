--
-- Encoding "phoenix": arrays, and the cells in which immutable tables keep all
-- columns of a family.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
SET client_min_messages = warning;
CREATE SCHEMA phoenix_arrays;
SET search_path = phoenix_arrays, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER hb_phoenix_arrays FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER hb_phoenix_arrays;

-- arrays have one dimension and begin at 1; elements of a varying width may be NULL
CREATE FOREIGN TABLE arrays (
	k text OPTIONS (column ':key') COLLATE "C", ints int[] OPTIONS (column '0:\x80\x0B'), texts text[] OPTIONS (column '0:\x80\x0C'),
	decimals numeric(8,2)[] OPTIONS (column '0:\x80\x0D'), chars char(3)[] OPTIONS (column '0:\x80\x0E'), n int OPTIONS (column '0:\x80\x0F')
) SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_arrays', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
SELECT * FROM arrays WHERE k < 's' ORDER BY k;
SELECT k, outcome(format('SELECT %I FROM arrays WHERE k = %L', c, k)) FROM (VALUES ('x1', 'ints'), ('x2', 'texts'), ('x3', 'texts')) AS v (k, c);
INSERT INTO arrays VALUES ('w1', '{1,2,-3}', '{a,bc}', '{1,1234}', '{a,bcd}', 1), ('w2', '{}', '{a,b,NULL,"",c,NULL}', NULL, NULL, 2);
SELECT * FROM arrays WHERE k LIKE 'w%' ORDER BY k;
CREATE FOREIGN TABLE raw_arrays (k text OPTIONS (column ':key') COLLATE "C", ints bytea OPTIONS (column '0:\x80\x0B'), texts bytea OPTIONS (column '0:\x80\x0C'), decimals bytea OPTIONS (column '0:\x80\x0D'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_arrays');
SELECT w.k, w.ints IS NOT DISTINCT FROM r.ints AS ints, w.texts = r.texts AS texts, w.decimals IS NOT DISTINCT FROM r.decimals AS decimals
  FROM raw_arrays w JOIN raw_arrays r ON r.k = replace(w.k, 'w', 'r') WHERE w.k LIKE 'w%' ORDER BY 1;
SELECT outcome(format('INSERT INTO arrays (k, ints, texts) VALUES (''no'', %L, %L)', i, t))
  FROM (VALUES ('{{1,2},{3,4}}', NULL), ('[0:1]={1,2}', NULL), ('{1,NULL}', NULL)) AS v (i, t);
UPDATE arrays SET texts = texts || 'd'::text WHERE k = 'w1' RETURNING texts;
SELECT clauses('SELECT k FROM arrays WHERE texts = ''{a}''');
-- as the last part of the key, in either order
CREATE FOREIGN TABLE key_i (k text OPTIONS (column ':key'), a int[] OPTIONS (column ':key', "order" 'desc'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_array_keys', encoding 'phoenix', key_prefix 'i', family '0', row_marker '0:\x00\x00\x00\x00');
CREATE FOREIGN TABLE key_t (k text OPTIONS (column ':key'), a text[] OPTIONS (column ':key', "order" 'desc'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_array_keys', encoding 'phoenix', key_prefix 't', family '0', row_marker '0:\x00\x00\x00\x00');
CREATE FOREIGN TABLE key_a (k int OPTIONS (column ':key'), a text[] OPTIONS (column ':key'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_array_keys', encoding 'phoenix', key_prefix 'a', family '0', row_marker '0:\x00\x00\x00\x00');
CREATE TABLE l_i AS SELECT * FROM key_i;
CREATE TABLE l_t AS SELECT * FROM key_t;
CREATE TABLE l_a AS SELECT * FROM key_a;
SELECT k, a::text FROM l_i UNION ALL SELECT k, a::text FROM l_t UNION ALL SELECT k::text, a::text FROM l_a;
ALTER FOREIGN TABLE key_i OPTIONS (SET table_name 'regress_phoenix_array_dml');
ALTER FOREIGN TABLE key_t OPTIONS (SET table_name 'regress_phoenix_array_dml');
ALTER FOREIGN TABLE key_a OPTIONS (SET table_name 'regress_phoenix_array_dml');
INSERT INTO key_i SELECT * FROM l_i;
INSERT INTO key_t SELECT * FROM l_t;
INSERT INTO key_a SELECT * FROM l_a;
CREATE FOREIGN TABLE keys_read (k bytea OPTIONS (column ':key')) SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_array_keys');
CREATE FOREIGN TABLE keys_written (k bytea OPTIONS (column ':key')) SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_array_dml');
SELECT differences('TABLE keys_read', 'TABLE keys_written'), count(*) FROM keys_written;

-- immutable tables: all columns of a family in one cell
CREATE FOREIGN TABLE single (
	k text OPTIONS (column ':key') COLLATE "C", v text OPTIONS (column '0:1', element '1') COLLATE "C", w int OPTIONS (column '0:1', element '2'),
	x text OPTIONS (column '0:1', element '3'), later text OPTIONS (column '0:1', element '4')
) SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_single', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
SELECT * FROM single WHERE k < 'x' ORDER BY k;
SELECT outcome('SELECT w FROM single WHERE k = ''x1''');
SELECT bad, left(reason, 5) AS state FROM htable_check_table('single', NULL) WHERE column_name = 'w';
SELECT k FROM single WHERE k < 'x' AND w = 2 AND v IS NULL;
EXPLAIN (VERBOSE, COSTS OFF) SELECT x FROM single WHERE w = 2 AND v IS NULL AND x IS NOT NULL;
ALTER FOREIGN TABLE single OPTIONS (SET table_name 'regress_phoenix_single_dml');
INSERT INTO single VALUES ('r1', 'a', 2, 'bc'), ('r2', 'a', NULL, 'bc'), ('r3', '', 2, 'bc'), ('r4', NULL, NULL, NULL);
SELECT * FROM single ORDER BY k;
CREATE FOREIGN TABLE single_read (k text OPTIONS (column ':key'), q bytea OPTIONS (column ':qualifier'), v bytea OPTIONS (column ':value'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_single', shape 'cells');
CREATE FOREIGN TABLE single_written (k text OPTIONS (column ':key'), q bytea OPTIONS (column ':qualifier'), v bytea OPTIONS (column ':value'))
  SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_single_dml', shape 'cells');
SELECT differences('SELECT * FROM single_written', 'SELECT * FROM single_read WHERE k < ''s''');

-- UPDATE writes the cell whole, with what it held besides, columns that are not declared too
CREATE FOREIGN TABLE single_part (
	k text OPTIONS (column ':key') COLLATE "C", w int OPTIONS (column '0:1', element '2')
) SERVER hb_phoenix_arrays OPTIONS (table_name 'regress_phoenix_single_dml', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
EXPLAIN (VERBOSE, COSTS OFF) UPDATE single_part SET w = 5;
UPDATE single_part SET w = coalesce(w, 0) + 1 WHERE k IN ('r1', 'r2', 'r4') RETURNING *;
UPDATE single SET later = 'new', v = NULL WHERE k = 'r2' RETURNING *;
UPDATE single_part SET w = NULL WHERE k = 'r3';
SELECT * FROM single ORDER BY k;
SELECT q, v FROM single_written WHERE k = 'r2';
-- a row whose cell was never written, and one that is no cell of Phoenix
ALTER FOREIGN TABLE single_written OPTIONS (ADD family '0');
INSERT INTO single_written VALUES ('r5', '\x00000000', 'x'), ('r6', '\x00000000', 'x'), ('r6', '1', 'yz');
UPDATE single SET x = 'there' WHERE k = 'r5';
SELECT outcome('UPDATE single_part SET w = 1 WHERE k = ''r6''');
ALTER FOREIGN TABLE single_part OPTIONS (ADD on_bad_value 'null');
SELECT outcome('UPDATE single_part SET w = 1 WHERE k = ''r6''');
DELETE FROM single_written WHERE k = 'r6';
SELECT * FROM single WHERE k > 'r4' ORDER BY k;
DELETE FROM single WHERE k = 'r5';
UPDATE single SET w = 2, x = 'bc' WHERE k = 'r1';

SELECT outcome('INSERT INTO single VALUES (''r1'', ''b'', 1)');
DELETE FROM single WHERE w = 2 AND k = 'r1' RETURNING *;
ALTER FOREIGN TABLE single OPTIONS (ADD insert_mode 'upsert');
SELECT outcome('INSERT INTO single (k, v) VALUES (''r2'', ''b'')');
INSERT INTO single (k, v, w, x, later) VALUES ('r2', 'b', NULL, NULL, 'new');
SELECT * FROM single ORDER BY k;

DROP SCHEMA phoenix_arrays CASCADE;
DROP SERVER hb_phoenix_arrays CASCADE;
