--
-- What statements that write end with where HBase, or PostgreSQL, does not let
-- them: each names its reason, writes nothing, and leaves a usable session.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA wer;
SET search_path = wer, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER wer_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER wer_hbase;
CREATE FOREIGN TABLE good (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER wer_hbase OPTIONS (table_name 'regress_writeerrors', family 'cf', row_marker 'cf:_');
CREATE FOREIGN TABLE missing (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER wer_hbase OPTIONS (table_name 'regress_writeerrors_no', family 'cf');
CREATE FOREIGN TABLE no_family (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER wer_hbase OPTIONS (table_name 'regress_writeerrors', family 'nofamily');
CREATE FOREIGN TABLE disabled (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER wer_hbase OPTIONS (table_name 'regress_writeerrors_off', family 'cf');
\pset format unaligned
\pset tuples_only on

-- no such table or family, a disabled table
SELECT t || ': ' || outcome(format(s, t))
  FROM unnest(ARRAY['missing', 'no_family', 'disabled']) AS t,
       unnest(ARRAY['INSERT INTO %s VALUES (''n'', ''x'')', 'INSERT INTO %s VALUES (''n'', ''x'') ON CONFLICT DO NOTHING',
                    'UPDATE %s SET v = ''x'' WHERE k = ''a''', 'DELETE FROM %s WHERE k = ''a''']) AS s;
-- ... when nothing is looked up before it is sent: by COMMIT, or in mode through by the statement
ALTER FOREIGN TABLE missing OPTIONS (ADD insert_mode 'upsert');
ALTER FOREIGN TABLE no_family OPTIONS (ADD insert_mode 'upsert');
ALTER FOREIGN TABLE disabled OPTIONS (ADD insert_mode 'upsert');
INSERT INTO missing SELECT 'n' || i, 'x' FROM generate_series(1, 3000) AS i;
INSERT INTO no_family SELECT 'n' || i, 'x' FROM generate_series(1, 3000) AS i;
INSERT INTO disabled SELECT 'n' || i, 'x' FROM generate_series(1, 3000) AS i;
SET htable_fdw.write_mode = 'through';
SELECT t || ': ' || outcome(format('INSERT INTO %s SELECT ''n'' || i, ''x'' FROM generate_series(1, 3000) AS i', t))
  FROM unnest(ARRAY['missing', 'no_family', 'disabled']) AS t;
RESET htable_fdw.write_mode;
SELECT * FROM good;

-- what mode through refuses, and what core does
SET htable_fdw.write_mode = 'through';
SELECT outcome('INSERT INTO good VALUES (''a'', ''y'') ON CONFLICT (k) DO UPDATE SET v = ''y''');
RESET htable_fdw.write_mode;
SELECT outcome('MERGE INTO good USING (VALUES (''a'')) AS s (k) ON good.k = s.k WHEN MATCHED THEN DELETE');

-- a READ ONLY transaction writes nothing, not by a temporary foreign table either
CREATE FOREIGN TABLE pg_temp.brief (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER wer_hbase OPTIONS (table_name 'regress_writeerrors', family 'cf', row_marker 'cf:_');
BEGIN READ ONLY;
SELECT outcome(s) FROM unnest(ARRAY[$$INSERT INTO good VALUES ('ro', 'x')$$, $$INSERT INTO brief VALUES ('ro', 'x')$$, $$UPDATE brief SET v = 'x'$$, 'DELETE FROM brief', $$COPY brief FROM '/dev/null'$$]) AS s;
EXPLAIN (COSTS OFF) DELETE FROM brief WHERE k = 'a';
COMMIT;

-- a transaction that has changed rows cannot be prepared, even if it has gone back to a savepoint; one that has not can
BEGIN;
INSERT INTO good VALUES ('prepared', 'x');
PREPARE TRANSACTION 'regress_writeerrors';
BEGIN;
SAVEPOINT s;
DELETE FROM good WHERE k = 'a';
ROLLBACK TO s;
PREPARE TRANSACTION 'regress_writeerrors';
BEGIN;
DELETE FROM good WHERE k = 'nobody';
PREPARE TRANSACTION 'regress_writeerrors';
COMMIT PREPARED 'regress_writeerrors';
SELECT * FROM good;
-- the same in mode through, where what it has written stays
-- ROLLBACK warns of that, before the error or after it
SET htable_fdw.write_mode = 'through';
SET client_min_messages = error;
BEGIN;
INSERT INTO good VALUES ('prepared', 'x');
PREPARE TRANSACTION 'regress_writeerrors';
SELECT * FROM good;
BEGIN;
SAVEPOINT s;
DELETE FROM good WHERE k = 'prepared';
ROLLBACK TO s;
PREPARE TRANSACTION 'regress_writeerrors';
RESET client_min_messages;
-- one that has not can, also after those
BEGIN;
SELECT * FROM good;
DELETE FROM good WHERE k = 'nobody';
PREPARE TRANSACTION 'regress_writeerrors';
ROLLBACK PREPARED 'regress_writeerrors';
RESET htable_fdw.write_mode;
SELECT count(*) FROM htable_get_connections() WHERE in_use;
\set ECHO none
SET client_min_messages = error;
DROP SCHEMA wer CASCADE;
DROP SERVER wer_hbase CASCADE;
