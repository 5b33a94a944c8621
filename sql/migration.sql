--
-- Migrations, as they are written for local tables: columns that are renamed or added.
-- migration_cells.sql and migration_rows.sql have the other sub-commands.
--
\getenv quorum HTABLE_QUORUM
CREATE SCHEMA migration;
SET search_path = migration, public;
CREATE SERVER migration_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER migration_hbase;
SELECT htable_create_table('migration_hbase', 'regress_migration_' || t, '"cf"') FROM unnest(ARRAY['t', 'p']) AS t;

CREATE FOREIGN TABLE t (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, v text)
  SERVER migration_hbase OPTIONS (table_name 'regress_migration_t', family 'cf', encoding 'binary');
INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c');

-- a column that is added NOT NULL with a default has that in the rows that are there
ALTER TABLE t ADD COLUMN x int DEFAULT 5 NOT NULL;
SELECT attname, attfdwoptions FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum;
SELECT count(*) FROM t;
SELECT count(x), sum(x), min(x) FROM t;
SELECT * FROM t ORDER BY id;
SELECT x FROM t WHERE id = 1;
INSERT INTO t VALUES (4, 'd', 7), (5, 'e', DEFAULT);
UPDATE t SET v = 'new' WHERE id = 2;
UPDATE t SET x = x + 1 WHERE id = 3;
SELECT * FROM t ORDER BY id;

-- HBase tests conditions on it
EXPLAIN (VERBOSE, COSTS OFF) SELECT id FROM t WHERE x = 5;
SELECT id FROM t WHERE x = 5 ORDER BY id;
SELECT id FROM t WHERE x <> 5 ORDER BY id;
SELECT id FROM t WHERE x > 5 OR v = 'a' ORDER BY id;
SELECT id FROM t WHERE x IN (6, 7) ORDER BY id;
SELECT id FROM t WHERE x IN (5, 7) ORDER BY id;
SELECT id FROM t WHERE x IS NULL;
SELECT count(*) FROM t WHERE x IS NOT NULL;
BEGIN;
UPDATE t SET x = 5 WHERE id = 4;
SELECT id FROM t WHERE x = 5 ORDER BY id;
DELETE FROM t WHERE x = 5 RETURNING *;
ROLLBACK;

-- the default may go, or be another one later; rows keep what they had
ALTER TABLE t ALTER COLUMN x SET DEFAULT 9;
INSERT INTO t VALUES (6, 'f');
SELECT id, x FROM t WHERE id IN (1, 6) ORDER BY id;
-- NULL would be the absent cell, so ALTER TABLE allows it only when every row has the cell
ALTER TABLE t ALTER COLUMN x DROP NOT NULL;
BEGIN;
UPDATE t SET x = x;
ALTER TABLE t ALTER COLUMN x DROP NOT NULL;
UPDATE t SET x = NULL WHERE id = 1;
SELECT id, x FROM t ORDER BY id;
ROLLBACK;
ALTER FOREIGN TABLE t ALTER COLUMN x DROP NOT NULL;
UPDATE t SET x = NULL WHERE id = 1;
INSERT INTO t VALUES (7, 'g', NULL);
-- the way out that the hint names
UPDATE t SET x = x;
ALTER FOREIGN TABLE t ALTER COLUMN x OPTIONS (DROP missing);
UPDATE t SET x = NULL WHERE id = 1;
SELECT id, x FROM t ORDER BY id;

-- ALTER TABLE refuses a default that the existing rows would not get
ALTER TABLE t ADD COLUMN note text DEFAULT 'none';
ALTER TABLE t ADD COLUMN token uuid DEFAULT gen_random_uuid();
ALTER TABLE t ADD COLUMN number serial;
ALTER TABLE t ADD COLUMN number int GENERATED ALWAYS AS IDENTITY;
ALTER TABLE t ADD COLUMN twice int GENERATED ALWAYS AS (id * 2) STORED;
-- the way that the hint names for a generated column
BEGIN;
ALTER FOREIGN TABLE t ADD COLUMN twice int GENERATED ALWAYS AS (x * 2) STORED;
ALTER FOREIGN TABLE t ADD COLUMN next int GENERATED ALWAYS AS (id + 1) STORED;
UPDATE t SET x = x, id = id;
SELECT id, twice, next FROM t WHERE id < 3 ORDER BY id;
ROLLBACK;
-- an empty table takes every default
BEGIN;
DELETE FROM t;
ALTER TABLE t ADD COLUMN note text DEFAULT 'none', ADD COLUMN number serial, ADD COLUMN twice int GENERATED ALWAYS AS (id * 2) STORED;
INSERT INTO t (id) VALUES (8);
SELECT * FROM t;
ROLLBACK;
-- ALTER FOREIGN TABLE reports the difference
ALTER FOREIGN TABLE t ADD COLUMN note text DEFAULT 'none';
ALTER FOREIGN TABLE t ADD COLUMN token uuid DEFAULT gen_random_uuid();
ALTER FOREIGN TABLE t ADD COLUMN other uuid DEFAULT gen_random_uuid() NOT NULL;
ALTER FOREIGN TABLE t DROP COLUMN other;
-- IF NOT EXISTS changes nothing; options say that there are such cells
ALTER TABLE t ADD COLUMN IF NOT EXISTS v text DEFAULT 'x' NOT NULL;
ALTER FOREIGN TABLE t ADD COLUMN w text OPTIONS (column 'cf:v') DEFAULT 'x' NOT NULL;
SELECT attname, attfdwoptions FROM pg_attribute WHERE attrelid = 't'::regclass AND attname IN ('v', 'w', 'note') ORDER BY attnum;
SELECT v, w, note FROM t WHERE id = 2;

-- a column keeps its cells when either statement renames it, also to the name of another cell
ALTER TABLE t RENAME COLUMN v TO title;
SELECT id, title FROM t WHERE id < 3 ORDER BY id;
ALTER TABLE t RENAME COLUMN title TO "a:b";
ALTER FOREIGN TABLE t RENAME COLUMN note TO v;
SELECT id, "a:b", v FROM t WHERE id < 3 ORDER BY id;

-- partitions follow their parent, whoever owns them
CREATE ROLE regress_migration_owner;
CREATE FOREIGN TABLE p1 (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, "v:*" text)
  SERVER migration_hbase OPTIONS (table_name 'regress_migration_p', family 'cf', row_marker 'cf:_');
CREATE TABLE p (id int NOT NULL, "v:*" text) PARTITION BY RANGE (id);
ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (100);
CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (100) TO (200);
INSERT INTO p VALUES (1, 'a'), (101, 'b');
GRANT ALL ON SCHEMA migration TO regress_migration_owner;
ALTER FOREIGN TABLE p1 OWNER TO regress_migration_owner;
ALTER TABLE p RENAME COLUMN "v:*" TO title;
ALTER TABLE p ADD COLUMN n int DEFAULT 3 NOT NULL;
SELECT * FROM p ORDER BY id;
SELECT sum(n), count(title) FROM p WHERE n = 3;
SELECT attname, attfdwoptions FROM pg_attribute WHERE attrelid = 'p1'::regclass AND attnum > 0 ORDER BY attnum;
-- other types, and values that are escaped; a default is computed once
ALTER TABLE p ADD COLUMN s text DEFAULT E'a\\b\tÄ' NOT NULL, ADD COLUMN e text DEFAULT '' NOT NULL,
  ADD COLUMN j jsonb DEFAULT '{"a": [1]}' NOT NULL, ADD COLUMN at timestamptz DEFAULT now() NOT NULL;
SELECT count(*), count(DISTINCT at) FROM p WHERE s = E'a\\b\tÄ' AND e = '' AND j->'a' = '[1]' AND at <= now();
SELECT attname, attfdwoptions FROM pg_attribute WHERE attrelid = 'p1'::regclass AND attname IN ('s', 'e', 'j') ORDER BY attnum;

-- a table that had the column before its parent has its own cells
CREATE TABLE parent (id int NOT NULL, title text);
CREATE FOREIGN TABLE child (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, title text, k int)
  INHERITS (parent) SERVER migration_hbase OPTIONS (table_name 'regress_migration_p', family 'cf');
ALTER TABLE parent ADD COLUMN k int DEFAULT 8;
SELECT attfdwoptions FROM pg_attribute WHERE attrelid = 'child'::regclass AND attname = 'k';
SELECT id, k FROM child;

SELECT htable_drop_table('migration_hbase', 'regress_migration_' || t, disable => true) FROM unnest(ARRAY['t', 'p']) AS t;
SET client_min_messages = warning;
DROP SCHEMA migration CASCADE;
DROP SERVER migration_hbase CASCADE;
DROP ROLE regress_migration_owner;
