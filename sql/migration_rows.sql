--
-- Migrations verify the existing rows: types, NOT NULL, CHECK and partition bounds.
--
\getenv quorum HTABLE_QUORUM
CREATE SCHEMA migration_rows;
SET search_path = migration_rows, public;
CREATE SERVER migration_rows_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER migration_rows_hbase;
SELECT htable_create_table('migration_rows_hbase', 'regress_migration_rows', '"cf"');

-- ---- types ----
CREATE FOREIGN TABLE t (id int OPTIONS (column ':key') NOT NULL, amount bigint, views int, n int OPTIONS (encoding 'text'),
  s varchar(10), price numeric(8,2) OPTIONS (encoding 'text'), unset int)
  SERVER migration_rows_hbase OPTIONS (table_name 'regress_migration_rows', key_prefix 't', family 'cf', encoding 'phoenix', row_marker 'cf:_');
INSERT INTO t VALUES (1, 1000, 7, 70000, 'seven', 1.26), (2, 1, 1, 1, NULL, 2);

-- bytes that would mean something else are refused, also in the key and below a parent
ALTER TABLE t ALTER amount TYPE double precision;
ALTER TABLE t ALTER views TYPE bigint;
ALTER TABLE t ALTER id TYPE bigint;
\set VERBOSITY sqlstate
ALTER TABLE t ALTER views TYPE text;
ALTER TABLE t ALTER views TYPE jsonb;
BEGIN;
CREATE TABLE parent (amount bigint);
ALTER TABLE t INHERIT parent;
ALTER TABLE parent ALTER amount TYPE double precision;
ROLLBACK;
-- a local table gives these errors
CREATE DOMAIN tiny AS int CHECK (VALUE < 5);
ALTER TABLE t ALTER s TYPE varchar(3);
ALTER TABLE t ALTER n TYPE smallint;
ALTER TABLE t ALTER views TYPE tiny;
ALTER TABLE t ALTER s TYPE int;
\set VERBOSITY default
-- bytes that mean the same are kept
ALTER TABLE t ALTER n TYPE bigint, ALTER s TYPE varchar(5) COLLATE "C", ALTER price TYPE numeric(8,1), ALTER unset TYPE real;
ALTER TABLE t ALTER n TYPE text, ALTER s TYPE text;
SELECT * FROM t ORDER BY id;
-- the digit that was rounded away must not come back
ALTER TABLE t ALTER price TYPE numeric(8,2);
-- the option `missing` is converted
ALTER TABLE t ADD level int NOT NULL DEFAULT 5, ALTER level SET DEFAULT 6;
ALTER TABLE t ALTER level TYPE bigint;
SELECT id, level FROM t ORDER BY id;
-- declarations read the same bytes
BEGIN;
ALTER FOREIGN TABLE t ALTER amount TYPE bytea;
ALTER TABLE t ALTER views TYPE bytea, ALTER views OPTIONS (ADD encoding 'binary');
SELECT amount, views FROM t WHERE id = 1;
ROLLBACK;
-- a key that reads the same but would be written otherwise is refused
CREATE FOREIGN TABLE k (id char(2) OPTIONS (column ':key'), v text)
  SERVER migration_rows_hbase OPTIONS (table_name 'regress_migration_rows', key_prefix 'k', family 'cf');
INSERT INTO k VALUES ('ab', 'x');
ALTER TABLE k ALTER id TYPE char(3);
ALTER TABLE k ALTER id TYPE text;

-- ---- NOT NULL and CHECK ----
ALTER TABLE t ALTER s SET NOT NULL;
ALTER TABLE t ADD CONSTRAINT few CHECK (views < 5);
ALTER TABLE t ADD CONSTRAINT few CHECK (views < 5) NOT VALID;
ALTER TABLE t VALIDATE CONSTRAINT few;
ALTER TABLE t DROP CONSTRAINT few;
ALTER TABLE t ADD required int NOT NULL;
ALTER TABLE t ADD positive int NOT NULL DEFAULT 0 CHECK (positive > 0);
CREATE DOMAIN present AS int NOT NULL;
ALTER TABLE t ADD required present;
ALTER TABLE t ADD CONSTRAINT whole CHECK (t IS NOT NULL);
-- no setting hides a row
SET htable_fdw.as_of = '2000-01-01 00:00:00+00';
SET constraint_exclusion = on;
SET session_replication_role = replica;
SET check_function_bodies = off;
ALTER FOREIGN TABLE t OPTIONS (ADD full_scan 'error');
ALTER TABLE t ALTER s SET NOT NULL;
ALTER TABLE t ADD CONSTRAINT never CHECK (false);
ALTER FOREIGN TABLE t OPTIONS (DROP full_scan);
RESET ALL;
SET search_path = migration_rows, public;
-- changes that wait for COMMIT count, also in functions
DO $$ BEGIN
  UPDATE t SET s = 'two' WHERE id = 2;
  ALTER TABLE t ALTER s SET NOT NULL;
  ALTER TABLE t ALTER s DROP NOT NULL;
  INSERT INTO t (id, s) SELECT i, nullif(i, 1200) FROM generate_series(3, 1200) AS i;
  RAISE NOTICE 'the first SET NOT NULL has passed';
  ALTER TABLE t ALTER s SET NOT NULL;
END $$;
-- only ALTER TABLE verifies a new declaration
BEGIN;
ALTER FOREIGN TABLE t ALTER s SET NOT NULL, ADD CHECK (false);
ALTER TABLE t ALTER unset SET NOT NULL, ALTER unset OPTIONS (ADD encoding 'binary');
ROLLBACK;
-- a NULL in a part of the key is found
CREATE FOREIGN TABLE parts (a int OPTIONS (column ':key'), b text OPTIONS (column ':key'), v text)
  SERVER migration_rows_hbase OPTIONS (table_name 'regress_migration_rows', key_prefix 'n', family 'cf', encoding 'ordered', on_bad_key 'skip');
INSERT INTO parts VALUES (1, NULL, 'x');
ALTER TABLE parts ALTER b SET NOT NULL;
-- PRIMARY KEY on a parent sets NOT NULL in its children
BEGIN;
CREATE TABLE parent (s text);
ALTER TABLE t INHERIT parent;
ALTER TABLE parent ADD PRIMARY KEY (s);
ROLLBACK;
-- other shapes are verified row by row
CREATE FOREIGN TABLE cells (k bytea OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'))
  SERVER migration_rows_hbase OPTIONS (table_name 'regress_migration_rows', key_prefix 't', shape 'cells');
ALTER TABLE cells ADD CHECK (q <> 'views');
ALTER TABLE cells ALTER q SET NOT NULL, ALTER q TYPE varchar(6);
-- an HBase table that does not exist has no rows
CREATE FOREIGN TABLE regress_migration_rows_none (v text) SERVER migration_rows_hbase OPTIONS (family 'cf');
ALTER TABLE regress_migration_rows_none ALTER v SET NOT NULL;

-- ---- partitions ----
CREATE FOREIGN TABLE cold (v text, id int OPTIONS (column ':key', encoding 'binary') NOT NULL)
  SERVER migration_rows_hbase OPTIONS (table_name 'regress_migration_rows', key_prefix 'p', family 'cf');
INSERT INTO cold VALUES ('a', 1), ('b', 15);
CREATE TABLE p (id int NOT NULL, v text) PARTITION BY RANGE (id);
CREATE TABLE middle (id int NOT NULL, v text) PARTITION BY LIST (v);
CREATE TABLE hot (id int NOT NULL, v text);
ALTER TABLE p ATTACH PARTITION cold FOR VALUES FROM (0) TO (10);
ALTER TABLE middle ATTACH PARTITION cold FOR VALUES IN ('a', 'b');
ALTER TABLE p ATTACH PARTITION middle FOR VALUES FROM (0) TO (10);
ALTER TABLE p ATTACH PARTITION middle DEFAULT;
ALTER TABLE p ATTACH PARTITION hot FOR VALUES FROM (10) TO (20);
ALTER TABLE p ATTACH PARTITION hot FOR VALUES FROM (20) TO (30);
ALTER TABLE p ADD CHECK (v = 'a');
ALTER TABLE middle DETACH PARTITION cold;

-- the rows are read with the owner's user mapping if the role has none
CREATE ROLE regress_migration_rows_owner;
ALTER FOREIGN TABLE cold OWNER TO regress_migration_rows_owner;
DROP USER MAPPING FOR CURRENT_USER SERVER migration_rows_hbase;
\set VERBOSITY sqlstate
ALTER TABLE cold ADD CHECK (v = 'a');
-- these need no rows: a declared CHECK implies the bound, and the new types hold all values
ALTER FOREIGN TABLE cold ADD CHECK (id >= 0 AND id < 20);
ALTER TABLE cold ALTER v TYPE varchar, ADD w int;
ALTER TABLE cold ALTER v TYPE text, DROP w;
ALTER TABLE p ATTACH PARTITION cold FOR VALUES FROM (0) TO (20);
CREATE USER MAPPING FOR regress_migration_rows_owner SERVER migration_rows_hbase;
ALTER TABLE cold ADD CHECK (v = 'a');
\set VERBOSITY default

CREATE USER MAPPING FOR CURRENT_USER SERVER migration_rows_hbase;
SELECT htable_drop_table('migration_rows_hbase', 'regress_migration_rows', disable => true);
SET client_min_messages = warning;
DROP SCHEMA migration_rows CASCADE;
DROP SERVER migration_rows_hbase CASCADE;
DROP ROLE regress_migration_rows_owner;
