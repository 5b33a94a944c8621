--
-- System columns: rows of foreign tables have a tableoid.  What a statement does
-- with others is refused, before anything is read or written.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA syscolumns;
SET search_path = syscolumns, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER sys_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER sys_hbase;
SELECT htable_create_table('sys_hbase', 'regress_syscolumns', '"cf"');
CREATE FOREIGN TABLE item (id int OPTIONS (column ':key', encoding 'binary'), kind text) SERVER sys_hbase OPTIONS (table_name 'regress_syscolumns', family 'cf');
CREATE FOREIGN TABLE cells (id int OPTIONS (column ':key', encoding 'binary'), v text OPTIONS (column ':value'))
  SERVER sys_hbase OPTIONS (table_name 'regress_syscolumns', shape 'cells');
INSERT INTO item SELECT i, 'k' || i % 2 FROM generate_series(1, 6) AS i;
CREATE TABLE local (id int, kind text, place tid);
INSERT INTO local SELECT i, 'l', '(0,1)' FROM generate_series(1, 3) AS i;
-- a partitioned table with a local partition and a foreign one
CREATE TABLE parent (id int, kind text) PARTITION BY LIST (kind);
CREATE TABLE child PARTITION OF parent FOR VALUES IN ('l');
CREATE FOREIGN TABLE far PARTITION OF parent FOR VALUES IN ('k0', 'k1') SERVER sys_hbase OPTIONS (table_name 'regress_syscolumns', family 'cf');
ALTER FOREIGN TABLE far ALTER COLUMN id OPTIONS (ADD column ':key', ADD encoding 'binary');
INSERT INTO child VALUES (10, 'l'), (11, 'l');

\t on
\a
SELECT query, outcome(query) FROM unnest(ARRAY[
  -- conditions
  'SELECT * FROM item WHERE ctid = (SELECT ctid FROM item WHERE id = 3)',
  'SELECT * FROM item WHERE ctid = ''(0,1)''',
  'SELECT * FROM cells WHERE ctid = ''(0,1)''',
  'SELECT * FROM item WHERE xmin = ''1''',
  'SELECT * FROM item WHERE id = 3 AND cmax = ''1''',
  'SELECT * FROM parent WHERE ctid = ''(0,1)''',
  -- joins and subqueries
  'SELECT * FROM item a JOIN item b ON a.ctid = b.ctid',
  'SELECT * FROM local JOIN item ON place = item.ctid',
  'SELECT * FROM local WHERE EXISTS (SELECT FROM item WHERE item.ctid = place)',
  'SELECT * FROM item, LATERAL (SELECT place FROM local WHERE place = item.ctid LIMIT 1) AS q',
  'SELECT (SELECT count(*) FROM local WHERE place = item.ctid) FROM item',
  'SELECT * FROM (SELECT ctid AS c, id FROM item) AS q WHERE c = ''(0,1)''',
  'WITH q AS MATERIALIZED (SELECT ctid AS c, id FROM item) SELECT * FROM q',
  -- what is made of them
  'SELECT min(ctid) FROM item',
  'SELECT count(DISTINCT ctid) FROM item',
  'SELECT DISTINCT ctid FROM item',
  'SELECT id FROM item ORDER BY ctid',
  'SELECT ctid, id FROM item ORDER BY 1',
  'SELECT count(*) FROM item GROUP BY ctid',
  'SELECT row_number() OVER (ORDER BY ctid) FROM item',
  'SELECT ctid = ''(0,1)'' FROM item',
  'SELECT ctid FROM item UNION ALL SELECT ctid FROM local',
  'SELECT xmin, id FROM item',
  'SELECT cmin, id FROM parent',
  'INSERT INTO local SELECT id, kind, ctid FROM item',
  -- statements that write: nothing is written
  'INSERT INTO item VALUES (7, ''k'') RETURNING ctid',
  'INSERT INTO item VALUES (7, ''k'') RETURNING xmin',
  'INSERT INTO parent VALUES (7, ''k0'') RETURNING cmax',
  'UPDATE item SET kind = ''x'' WHERE ctid = ''(0,1)''',
  'UPDATE item SET kind = ''x'' WHERE xmin = ''1''',
  'UPDATE item SET kind = ''x'' RETURNING xmin',
  'UPDATE item SET kind = ctid::text',
  'UPDATE local SET kind = ''x'' FROM item WHERE item.ctid = place',
  'UPDATE local SET kind = ''x'' FROM parent WHERE parent.ctid = place',
  'DELETE FROM item RETURNING cmin',
  'DELETE FROM parent WHERE ctid = ''(0,1)''',
  'DELETE FROM item USING local WHERE item.ctid = place']) AS query;
\t off
\a
SELECT id, kind FROM item ORDER BY id;

-- DuckDB's range of places gets a hint at its setting
SELECT id FROM item WHERE ctid BETWEEN '(0,0)'::tid AND '(4294967295,0)'::tid;

-- tableoid, whole rows, and places that a query only shows
SELECT tableoid::regclass, count(*) FROM parent GROUP BY 1 ORDER BY 1;
SELECT id FROM item WHERE tableoid = 'item'::regclass AND id < 3 ORDER BY id;
SELECT count(*) FROM item WHERE tableoid = 'local'::regclass;
SELECT l.id FROM local l JOIN item i ON i.id = l.id AND i.tableoid <> l.tableoid ORDER BY 1;
SELECT item, to_jsonb(item) FROM item WHERE id = 1;
SELECT count(ctid) FROM (SELECT t.*, ctid FROM local t) AS q;
SELECT outcome('SELECT t.*, ctid FROM item t LIMIT 501'), outcome('SELECT ctid::text, * FROM parent ORDER BY id');

-- PostgreSQL's own use of places: rows of a partitioned table, and of those beside the one that is changed
INSERT INTO parent VALUES (7, 'k0'), (12, 'l') RETURNING tableoid::regclass, *;
WITH u AS (UPDATE parent SET id = id + 0, kind = kind WHERE id IN (7, 12) RETURNING tableoid::regclass, *) SELECT * FROM u ORDER BY id;
UPDATE local SET kind = p.kind FROM parent AS p WHERE p.id = local.id;
SELECT id, kind FROM local ORDER BY id;
WITH d AS (DELETE FROM parent WHERE id IN (7, 11) RETURNING tableoid::regclass, id) SELECT * FROM d ORDER BY id;
DELETE FROM item USING local WHERE local.id = item.id AND item.id = 1 RETURNING item.tableoid::regclass, item;
SELECT tableoid::regclass, id FROM parent ORDER BY id;

\o /dev/null
SELECT htable_drop_table('sys_hbase', 'regress_syscolumns', disable => true);
\o
SET client_min_messages = warning;
DROP SERVER sys_hbase CASCADE;
DROP SCHEMA syscolumns CASCADE;
