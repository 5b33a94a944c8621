--
-- UPDATE t SET c = a value WHERE the row key is fixed: in mode through one call to HBase,
-- which changes the row if it is there, and whatever is there of it.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA ovw;
SET search_path = ovw, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER ovw_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER ovw_hbase;
SELECT htable_create_table('ovw_hbase', 'regress_overwrite', '{"a": {}, "cf": {"VERSIONS": 3}}', ARRAY['g', 'p']::bytea[]);
CREATE FOREIGN TABLE cells (
  k text OPTIONS (column ':key') COLLATE "C", f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'),
  ts bigint OPTIONS (column ':timestamp'), v text OPTIONS (column ':value')
) SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', shape 'cells');
CREATE FOREIGN TABLE plain (k text OPTIONS (column ':key') COLLATE "C", s text, n int OPTIONS (encoding 'binary'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf');
-- its marker sorts before the column, which has a namesake in a family that sorts before its own
CREATE FOREIGN TABLE marked (k text OPTIONS (column ':key') COLLATE "C", s text, n int OPTIONS (encoding 'binary'), o text OPTIONS (column 'a:s'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf', row_marker 'cf:_');

EXPLAIN (VERBOSE, COSTS OFF) UPDATE plain SET s = 'x' WHERE k = 'a';
SET htable_fdw.write_mode = 'through';
EXPLAIN (VERBOSE, COSTS OFF) UPDATE plain SET s = 'x' WHERE k = 'a';

-- calls, and what becomes of the rows: there; missing; without the column; with an empty one
INSERT INTO marked VALUES ('a', 'one', 1, 'old'), ('h', 'one', 1, 'old'), ('null', NULL, 1, 'old'), ('empty', '', 1, 'old');
-- The second argument says how many calls more it takes before HBase 2.3, where no filter can be a condition.
CREATE FUNCTION calls(query text, more int = 0) RETURNS bigint RETURN fact(query, 'HBase RPCs') - more * :'before_2_3'::boolean::int;
SELECT calls('UPDATE plain SET s = ''two'' WHERE k = ''a''') AS there,
       calls('UPDATE marked SET s = ''two'' WHERE k = ''h''', 2) AS marked,
       calls('UPDATE plain SET s = ''two'' WHERE k = ''nobody''') AS missing,
       calls('UPDATE marked SET s = ''two'' WHERE k = ''null''') AS no_cell,
       calls('UPDATE plain SET s = ''two'' WHERE k = ''empty''', 1) - :confirmations AS empty;
SELECT * FROM marked;
SELECT outcome('UPDATE marked SET s = ''three'' WHERE k IN (''a'', ''h'', ''nobody'', ''null'')');
UPDATE marked SET s = 'four' WHERE k IN ('nobody', 'a', 'z') RETURNING k, s, s || '!' AS more;
SELECT * FROM marked;
SELECT count(*) FROM cells WHERE k = 'nobody';
-- what else must be so of the row HBase tests when it writes
SELECT calls('UPDATE plain SET s = ''five'' WHERE k = ''a'' AND n = 1', 1) AS holds, calls('UPDATE marked SET s = ''six'' WHERE k = ''a'' AND s = ''five'' AND o = ''old''', 2) AS two_hold,
       calls('UPDATE marked SET s = ''seven'' WHERE k = ''a'' AND n = 7', -1) - :confirmations AS fails;
SELECT outcome('UPDATE marked SET s = ''eight'' WHERE k IN (''a'', ''h'') AND s = ''three'''), outcome('UPDATE marked SET s = ''nine'' WHERE k = ''h'' AND s = NULL');
SELECT outcome('UPDATE marked SET s = NULL WHERE k = ''null'' AND s = ''three'''), outcome('UPDATE marked SET s = ''ten'' WHERE k = ''null'' AND n = 1');
SELECT k, s FROM marked;

-- a cell, or a delete marker, of the future hides nothing
INSERT INTO cells VALUES ('future', 'cf', 's', 4102444800000, 'old'), ('future', 'cf', 'n', 1000, 'four'),
  ('gone', 'cf', 's', 4102444800000, 'old'), ('gone', 'a', 's', 1000, 'other'), ('lost', 'cf', '_', 4102444800000, 'x'), ('lost', 'cf', 's', 1000, 'old');
DELETE FROM cells WHERE (k = 'gone' AND f = 'cf') OR (k = 'lost' AND q = '_');
UPDATE marked SET s = 'new' WHERE k IN ('future', 'gone', 'lost');
SELECT k, s, o FROM marked WHERE k IN ('future', 'gone', 'lost');
SELECT k, q, ts >= 4102444800000 AS future FROM cells WHERE k IN ('future', 'gone', 'lost') AND f = 'cf' AND q <> 'n' ORDER BY k, q, ts;
UPDATE marked SET n = 1 WHERE k = 'future';
SELECT calls('UPDATE marked SET s = ''newer'' WHERE k = ''future''', 2), calls('UPDATE plain SET s = ''newest'' WHERE k = ''gone''');
SELECT k, s FROM marked WHERE k IN ('future', 'gone');

-- NULL is no cell, and may be what a parameter has
SET plan_cache_mode = force_generic_plan;
PREPARE give(text, text) AS UPDATE plain SET s = $1 WHERE k = $2;
EXPLAIN (VERBOSE, COSTS OFF) EXECUTE give('x', 'a');
EXECUTE give('by parameter', 'a');
\echo :ROW_COUNT rows
EXECUTE give('x', NULL);
\echo :ROW_COUNT rows
EXECUTE give(NULL, 'h');
\echo :ROW_COUNT rows
EXECUTE give(NULL, 'nobody');
\echo :ROW_COUNT rows
SELECT * FROM plain WHERE k IN ('a', 'h');
SELECT count(*) FROM cells WHERE k = 'h' AND f = 'cf' AND q = 's';
RESET plan_cache_mode;
CREATE FOREIGN TABLE alone (k text OPTIONS (column ':key') COLLATE "C", o text OPTIONS (column 'a:s'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite');
SELECT outcome('UPDATE alone SET o = NULL WHERE k = ''a''');
SELECT outcome('UPDATE alone SET o = NULL WHERE k = ''nobody''');
CREATE FOREIGN TABLE strict (k text OPTIONS (column ':key') COLLATE "C", s text NOT NULL, t text OPTIONS (column 'cf:t', missing 'none'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf');
SELECT outcome('UPDATE strict SET s = NULL WHERE k = ''a'''), outcome('UPDATE strict SET s = NULL WHERE k = ''nobody''');
SELECT outcome('UPDATE strict SET t = NULL WHERE k = ''a''');
UPDATE strict SET t = 'some' WHERE k = 'a' RETURNING t;
CREATE FOREIGN TABLE counted (k text OPTIONS (column ':key') COLLATE "C", c bigint OPTIONS (encoding 'binary'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf');

-- what is read besides, or has to be seen here, makes it a scan
CREATE FUNCTION by_put(query text) RETURNS boolean LANGUAGE sql AS $$
  SELECT shown(query, 'HBase Mutation') ~ 'has a value'
$$;
CREATE FUNCTION steady() RETURNS text STABLE LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT s FROM plain WHERE k = 'a'); END $$;
CREATE DOMAIN short AS text CHECK (length(VALUE) < 5);
CREATE FOREIGN TABLE typed (k text OPTIONS (column ':key') COLLATE "C", s short, v varchar(5), at timestamptz)
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf');
SELECT q, by_put(q) FROM unnest(ARRAY[
  'UPDATE plain SET s = ''x'' WHERE k = ''a''',
  'UPDATE plain SET n = 5 WHERE k IN (''a'', ''b'')',
  'UPDATE plain SET s = upper(''x'') WHERE k = ''a''',
  'UPDATE typed SET v = ''x'' WHERE k = ''a''',
  'UPDATE typed SET at = now() WHERE k = ''a''',
  'UPDATE plain SET s = s WHERE k = ''a''',
  'UPDATE plain SET s = k WHERE k = ''a''',
  'UPDATE plain SET s = ''x'', n = 5 WHERE k = ''a''',
  'UPDATE plain SET s = ''x'' WHERE k > ''a''',
  'UPDATE plain SET s = ''x'' WHERE k = ''a'' AND n = 1',
  'UPDATE plain SET s = ''x'' WHERE k = ''a'' AND n > 1',
  'UPDATE plain SET s = ''x'' WHERE k = ''a'' AND n IS NULL',
  'UPDATE plain SET s = ''x'' WHERE k = ''a'' RETURNING n',
  'UPDATE plain SET s = random()::text WHERE k = ''a''',
  'UPDATE plain SET s = steady() WHERE k = ''a''',
  'UPDATE plain SET s = (SELECT s FROM plain WHERE k = ''h'') WHERE k = ''a''',
  'UPDATE typed SET s = ''x'' WHERE k = ''a''',
  'UPDATE plain SET s = ''x'' FROM marked AS m WHERE plain.k = ''a'' AND m.k = ''h''']) AS q;
-- no row, no error
SELECT outcome('UPDATE typed SET s = ''too long'' WHERE k = ''nobody'''), outcome('UPDATE typed SET s = ''too long'' WHERE k = ''a''');
ALTER FOREIGN TABLE plain ADD CHECK (s <> 'bad');
SELECT by_put('UPDATE plain SET s = ''x'' WHERE k = ''a'''), outcome('UPDATE plain SET s = ''bad'' WHERE k = ''a''');
ALTER FOREIGN TABLE plain DROP CONSTRAINT plain_s_check;
SET htable_fdw.enable_overwrite = off;
SELECT by_put('UPDATE plain SET s = ''x'' WHERE k = ''a''');
RESET htable_fdw.enable_overwrite;
SET htable_fdw.as_of = '2001-01-01 00:00:00Z';
SELECT outcome('UPDATE plain SET s = ''x'' WHERE k = ''a'''), outcome('UPDATE counted SET c = c + 1 WHERE k = ''a''');
RESET htable_fdw.as_of;
RESET htable_fdw.write_mode;

-- in the default mode, a transaction: what it has changed before it sees, and does not read again
BEGIN;
UPDATE marked SET s = 'first' WHERE k = 'a';
SELECT calls('UPDATE marked SET s = ''second'' WHERE k = ''a''') AS again;
INSERT INTO marked VALUES ('new', 'x');
SELECT calls('UPDATE marked SET n = 2 WHERE k = ''new''') AS inserted;
UPDATE marked SET s = NULL WHERE k = 'new' RETURNING k, s;
SELECT outcome('UPDATE marked SET n = 3 WHERE k = ''a'' AND s = ''second'''), outcome('UPDATE marked SET n = 4 WHERE k = ''a'' AND s = ''first''');
DELETE FROM marked WHERE k = 'h';
UPDATE marked SET s = 'x' WHERE k = 'h';
\echo :ROW_COUNT rows
SELECT k, s, n FROM marked WHERE k IN ('a', 'h', 'new');
COMMIT;
SELECT k, s, n FROM marked WHERE k IN ('a', 'h', 'new');
BEGIN;
SELECT s FROM marked WHERE k = 'a' FOR UPDATE;
SELECT calls('UPDATE marked SET s = ''third'' WHERE k = ''a''') AS locked;
SAVEPOINT s;
UPDATE marked SET s = 'fourth' WHERE k = 'a';
ROLLBACK TO s;
COMMIT;
SELECT s FROM marked WHERE k = 'a';
CREATE FOREIGN TABLE px (k text OPTIONS (column ':key') COLLATE "C", s text OPTIONS (encoding 'phoenix'), o text OPTIONS (column 'a:s'))
  SERVER ovw_hbase OPTIONS (table_name 'regress_overwrite', family 'cf');
-- an empty string is NULL there: the cell goes, and others are left
BEGIN;
UPDATE px SET o = 'x' WHERE k = 'a';
UPDATE px SET s = '' WHERE k = 'a';
COMMIT;
SELECT * FROM px WHERE k = 'a';
\set ECHO none
SET client_min_messages = error;
SELECT htable_drop_table('ovw_hbase', 'regress_overwrite', disable => true) \g /dev/null
DROP SCHEMA ovw CASCADE;
DROP SERVER ovw_hbase CASCADE;
