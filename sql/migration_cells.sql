--
-- Migrations keep the cells of columns apart: a new column never shows a former column's values.
--
\getenv quorum HTABLE_QUORUM
CREATE SCHEMA migration_cells;
SET search_path = migration_cells, public;
CREATE SERVER migration_cells_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER migration_cells_hbase;
SELECT htable_create_table('migration_cells_hbase', 'regress_migration_cells', '["cf", "b"]');
CREATE FUNCTION options_of(regclass) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT o FROM pg_foreign_table, unnest(ftoptions) AS o WHERE ftrelid = $1 AND o ~ '^(former|extra|family)'
  UNION ALL
  (SELECT attname || ': ' || regexp_replace(attfdwoptions::text, '_[0-9a-f]{8}', '_RANDOM') FROM pg_attribute
   WHERE attrelid = $1 AND attnum > 1 AND NOT attisdropped AND attfdwoptions IS NOT NULL ORDER BY attnum) $$;
CREATE PROCEDURE declare_table(name text, columns text, options text = ', family ''cf''') LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE format($f$CREATE FOREIGN TABLE %I (id int OPTIONS (column ':key') NOT NULL, %s) SERVER migration_cells_hbase
    OPTIONS (table_name 'regress_migration_cells', key_prefix %L, encoding 'phoenix' %s)$f$, name, columns, left(name, 1), options);
END $$;

-- a former name gets a cell of its own, after RENAME, after DROP, and in one statement
CALL declare_table('t', 'state text, admin boolean, unseen text', ', family ''cf'', row_marker ''cf:_''');
INSERT INTO t VALUES (1, 'draft', true, 'there');
ALTER TABLE t RENAME state TO old_state;
ALTER TABLE t ADD state text;
UPDATE t SET state = 'new';
ALTER TABLE t DROP admin;
ALTER TABLE t ADD admin boolean NOT NULL DEFAULT false;
SELECT * FROM t;
ALTER TABLE t DROP state, ADD state text, ADD _ text;
SELECT * FROM t;
SELECT regexp_replace(o, '_[0-9a-f]{8}', '_RANDOM') FROM options_of('t') AS o;
-- names are swapped, also as a replica
SET session_replication_role = replica;
ALTER TABLE t RENAME unseen TO swapped;
ALTER TABLE t RENAME old_state TO unseen;
ALTER TABLE t RENAME swapped TO old_state;
RESET session_replication_role;
SELECT old_state, unseen FROM t;

-- a name that the table has never used shows its cell; declarations show the same bytes again
CALL declare_table('t2', 'state text');
ALTER TABLE t2 ADD unseen text, ADD admin boolean;
ALTER FOREIGN TABLE t2 DROP unseen;
ALTER FOREIGN TABLE t2 ADD unseen text;
ALTER TABLE t2 DROP admin;
ALTER TABLE t2 ADD admin bytea OPTIONS (encoding 'binary');
SELECT * FROM t2;
-- the former name of a column that showed another cell, and names with separators
CALL declare_table('t3', 'state text OPTIONS (column ''x''), "a,b:*" text');
UPDATE t3 SET "a,b:*" = 'odd';
ALTER TABLE t3 RENAME state TO x;
ALTER TABLE t3 DROP "a,b:*";
ALTER TABLE t3 ADD state text, ADD "a,b:*" text;
SELECT * FROM t3;
SELECT options_of('t3');

-- CASCADE records the cell too
CREATE DOMAIN label AS text;
CALL declare_table('t4', 'x text, state label');
DROP DOMAIN label CASCADE;
ALTER TABLE t4 ADD state text;
SELECT * FROM t4;
-- without a record, as after version 1.2, a cell that has values is refused
CALL declare_table('t5', 'x text, state text');
ALTER FOREIGN TABLE t5 DROP state;
ALTER FOREIGN TABLE t5 OPTIONS (DROP former_columns);
ALTER TABLE t5 ADD state text;
ALTER TABLE t5 ADD fresh text;
ALTER FOREIGN TABLE t5 OPTIONS (ADD former_columns 'cf:state');
ALTER TABLE t5 ADD state text, ADD unseen text;
SELECT * FROM t5;

-- a map leaves no cell for a new column, and a dropped map keeps its cells
CALL declare_table('m', 'tags jsonb OPTIONS (column ''cf:tag*'')');
INSERT INTO m VALUES (1, '{"tag1": "red"}');
ALTER TABLE m ADD tag1 text;
ALTER TABLE m ADD note text;
ALTER TABLE m DROP tags, ADD tag1 text;
SELECT * FROM m;

-- rows stay when the last column of a family is dropped, and DELETE still removes its cells
CALL declare_table('f', 'v text OPTIONS (column ''cf:v''), w text OPTIONS (column ''b:w'') NOT NULL, typo text OPTIONS (column ''none:x'')', '');
ALTER TABLE f DROP typo;
INSERT INTO f VALUES (1, NULL, 'only'), (2, 'v', 'w');
ALTER TABLE f DROP w;
SELECT * FROM f ORDER BY id;
DELETE FROM f WHERE id = 1;
INSERT INTO f VALUES (1, 'again');
CALL declare_table('f2', 'v text, w text OPTIONS (column ''b:w'')');
SELECT * FROM f2 ORDER BY id;
ALTER FOREIGN TABLE f2 DROP w;
SELECT options_of('f2');
-- a new column gets a family, and an encoding that can hold it
ALTER TABLE f ADD u uuid, ADD e text NOT NULL DEFAULT '';
ALTER TABLE f ADD price money;
SELECT * FROM f ORDER BY id;
SELECT options_of('f');
ALTER FOREIGN TABLE f OPTIONS (SET extra_families 'b,');
ALTER FOREIGN TABLE f OPTIONS (SET former_columns 'a\b');

-- the row key cannot be dropped, nor can the cells that make rows of shape "versions"
ALTER TABLE f DROP id;
CALL declare_table('f3', 'v text, at bigint OPTIONS (column '':timestamp'')', ', family ''cf'', shape ''versions''');
ALTER TABLE f3 DROP v;
ALTER TABLE f3 ADD n int NOT NULL DEFAULT 1;
ALTER TABLE f3 DROP at;
CALL declare_table('f4', 'q text OPTIONS (column '':qualifier'')', ', shape ''cells''');
ALTER TABLE f4 ADD n int;

-- RENAME TO and SET SCHEMA keep the HBase table
CREATE FOREIGN TABLE regress_migration_cells (id int OPTIONS (column ':key'), state text)
  SERVER migration_cells_hbase OPTIONS (key_prefix 't', family 'cf', encoding 'phoenix');
BEGIN;
ALTER FOREIGN TABLE regress_migration_cells RENAME TO regress_migration_cells_none;
SELECT * FROM regress_migration_cells_none;
ROLLBACK;
BEGIN;
ALTER TABLE regress_migration_cells RENAME TO "not for HBase";
ALTER TABLE "not for HBase" SET SCHEMA public;
SELECT * FROM public."not for HBase";
ROLLBACK;

-- a declaration gets its own cell if another column has that of its name, and warns if a map has it
CALL declare_table('G', 'qty int, total int, s text');
INSERT INTO "G" VALUES (1, 2, 777, 'kept');
ALTER TABLE "G" RENAME total TO old_total;
ALTER FOREIGN TABLE "G" ADD total int GENERATED ALWAYS AS (qty * 10) STORED;
UPDATE "G" SET qty = qty;
ALTER TABLE "G" RENAME s TO old_s;
ALTER TABLE "G" ADD s text OPTIONS (encoding 'text');
SELECT * FROM "G";
ALTER TABLE "G" ADD n int OPTIONS (column 'n2') NOT NULL DEFAULT 1;
CALL declare_table('M', 'qty int, rest jsonb OPTIONS (column ''cf:t*'')');
ALTER FOREIGN TABLE "M" ADD total int GENERATED ALWAYS AS (qty * 10) STORED;
ALTER FOREIGN TABLE "M" RENAME total TO old_total;
ALTER FOREIGN TABLE "M" ADD total int;

-- ALTER FOREIGN TABLE keeps the values of renamed columns too: with swapped names, and beside a new one of the old name
CALL declare_table('R', 'a text, b text');
CALL declare_table('Reader', 'a text, b text');
INSERT INTO "R" VALUES (1, 'first', 'second');
ALTER FOREIGN TABLE "R" RENAME a TO c;
ALTER FOREIGN TABLE "R" RENAME b TO a;
ALTER FOREIGN TABLE "R" RENAME c TO b;
SELECT a, b FROM "R";
ALTER FOREIGN TABLE "R" RENAME b TO old;
ALTER FOREIGN TABLE "R" RENAME a TO older;
ALTER FOREIGN TABLE "R" ADD a text, ADD b text;
UPDATE "R" SET a = 'new', b = 'new', old = upper(old);
TABLE "R";
TABLE "Reader";

-- a new column adds no rows, by its family or by its versions
CALL declare_table('O', 'v text');
CALL declare_table('Other', 'w text OPTIONS (column ''b:w'')');
CALL declare_table('Old', 'w text', ', family ''cf'', shape ''versions''');
INSERT INTO "Other" VALUES (3, 'mine');
BEGIN;
ALTER TABLE "Other" ADD x int;
ROLLBACK;
INSERT INTO "O" VALUES (1, 'a');
ALTER TABLE "Other" ADD x int;
ALTER TABLE "Old" ADD v text;
ALTER TABLE "Old" ADD unused text;

-- a type change keeps the option `missing`, the bad values, and the key unique
CREATE FOREIGN TABLE typed (id int OPTIONS (column ':key') NOT NULL, v text) SERVER migration_cells_hbase
  OPTIONS (table_name 'regress_migration_cells', key_prefix 'T', family 'cf', on_bad_value 'null');
ALTER TABLE typed ADD s varchar(10) NOT NULL DEFAULT 'new';
INSERT INTO typed VALUES (1, 'too long', 'a');
ALTER TABLE typed ALTER s TYPE varchar(5);
SELECT options_of('typed');
ALTER TABLE typed ALTER s TYPE varchar(2);
SELECT options_of('typed');
ALTER FOREIGN TABLE typed ALTER v TYPE varchar(3);
ALTER TABLE typed ALTER v TYPE text;
ALTER TABLE typed ALTER id TYPE float8;
ALTER TABLE typed ALTER id TYPE numeric;

-- other commands that PostgreSQL lets alter a foreign table
CREATE TYPE shape AS (id int, v text, n bigint);
CREATE TABLE shaped OF shape PARTITION BY RANGE (id);
CALL declare_table('S', 'v text, n bigint');
ALTER TABLE shaped ATTACH PARTITION "S" DEFAULT;
INSERT INTO shaped VALUES (1, 'x', 1000);
ALTER TYPE shape RENAME ATTRIBUTE v TO w CASCADE;
ALTER TYPE shape ALTER ATTRIBUTE n TYPE float8 CASCADE;
ALTER TYPE shape DROP ATTRIBUTE n CASCADE;
ALTER TYPE shape ADD ATTRIBUTE v text CASCADE, ADD ATTRIBUTE n bigint CASCADE;
SELECT * FROM shaped;
SELECT options_of('"S"');
ALTER VIEW "O" RENAME v TO w;
SELECT * FROM "O";
BEGIN;
ALTER INDEX regress_migration_cells RENAME TO renamed;
SELECT * FROM renamed;
ROLLBACK;

-- tables of a wrapper without a handler are not touched
BEGIN;
CREATE FOREIGN DATA WRAPPER migration_cells_dummy;
CREATE SERVER migration_cells_none FOREIGN DATA WRAPPER migration_cells_dummy;
CREATE FOREIGN TABLE dummy (a int) SERVER migration_cells_none;
ALTER TABLE dummy ADD b int NOT NULL, DROP a;
ALTER TABLE dummy RENAME b TO c;
ROLLBACK;

SELECT htable_drop_table('migration_cells_hbase', 'regress_migration_cells', disable => true);
SET client_min_messages = warning;
DROP SCHEMA migration_cells CASCADE;
DROP SERVER migration_cells_hbase CASCADE;
