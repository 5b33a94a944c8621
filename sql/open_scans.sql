--
-- Writes while a cursor or a loop is still reading the same HBase table.  In mode
-- through, who might be fed by its own rows is told.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA open_scans;
SET search_path = open_scans, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER open_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER open_hbase;
SELECT htable_create_table('open_hbase', 'regress_open_scans', '"cf"', '{m}');
CREATE FOREIGN TABLE t (k text OPTIONS (column ':key') COLLATE "C" NOT NULL, v text)
  SERVER open_hbase OPTIONS (table_name 'regress_open_scans', family 'cf', row_marker 'cf:_');
CREATE FOREIGN TABLE same (k text OPTIONS (column ':key') COLLATE "C" NOT NULL, v text)
  SERVER open_hbase OPTIONS (table_name 'default:regress_open_scans', family 'cf', row_marker 'cf:_');
INSERT INTO t SELECT 'd' || i, 'old' FROM generate_series(1, 9) AS i;

-- by default a scan does not see later changes, so there is nothing to say
BEGIN;
DECLARE up CURSOR FOR SELECT k FROM t WHERE k < 'd6';
FETCH 2 FROM up;
INSERT INTO t VALUES ('d4a', 'between');
FETCH ALL FROM up;
ROLLBACK;

SET htable_fdw.write_mode = 'through';
-- a key that the scan may still come to: said once for each scan
BEGIN;
DECLARE up CURSOR FOR SELECT k FROM t WHERE k < 'x';
DECLARE down CURSOR FOR SELECT k FROM t WHERE k < 'x' ORDER BY k DESC;
DECLARE never CURSOR FOR SELECT k FROM t;
FETCH 2 FROM up;
FETCH 2 FROM down;
INSERT INTO t VALUES ('d5a', 'between');
INSERT INTO t VALUES ('d5b', 'between');
INSERT INTO t VALUES ('d5c', 'between');
ROLLBACK;
-- by another foreign table of the same HBase table, and by COPY
BEGIN;
DECLARE up CURSOR FOR SELECT k FROM t;
FETCH 2 FROM up;
COPY same FROM stdin;
e1	copied
e2	copied
\.
ROLLBACK;
-- behind it, out of its range, after its end, after it was closed, before it begins: nothing to say
BEGIN;
DECLARE up CURSOR FOR SELECT k FROM t WHERE k < 'x' ORDER BY k;
FETCH 2 FROM up;
INSERT INTO t VALUES ('a1', 'behind'), ('x1', 'outside');
MOVE ALL FROM up;
INSERT INTO t VALUES ('f1', 'after the end');
DECLARE down CURSOR FOR SELECT k FROM t ORDER BY k DESC;
FETCH 2 FROM down;
INSERT INTO t VALUES ('x2', 'behind');
CLOSE down;
INSERT INTO t VALUES ('a2', 'after it was closed');
DECLARE late CURSOR FOR SELECT k FROM t;
INSERT INTO t VALUES ('a3', 'before it begins');
ROLLBACK;
-- a statement that reads what it writes waits for its own end
INSERT INTO t SELECT 'g' || k, v FROM t;
SELECT count(*) FROM t;

-- loops and functions
DO $$
DECLARE
  r record;
BEGIN
  FOR r IN SELECT k, v FROM t WHERE k < 'd3' LOOP
    INSERT INTO t VALUES ('d2' || r.k, r.v);
    EXIT;
  END LOOP;
END $$;
CREATE FUNCTION copied(k text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO t VALUES ('c' || k, 'copied');
  RETURN k;
END $$;
SELECT copied(k) FROM t WHERE k < 'd2' LIMIT 1;
SELECT copied(k) FROM t WHERE k = 'd4';
-- an upsert of the row that a loop is at says nothing; of others it does where the order is known
ALTER FOREIGN TABLE same OPTIONS (ADD insert_mode 'upsert');
DO $$
DECLARE
  r record;
BEGIN
  FOR r IN SELECT k, v FROM same LOOP
    INSERT INTO same VALUES (r.k, 'upserted');
  END LOOP;
  FOR r IN SELECT k, v FROM same WHERE k > 'd' ORDER BY k LOOP
    INSERT INTO same VALUES ('zz', 'upserted');
    EXIT;
  END LOOP;
END $$;
-- as the hint says
DO $$
DECLARE
  one text;
BEGIN
  FOREACH one IN ARRAY ARRAY(SELECT k FROM t WHERE k LIKE 'd%') LOOP
    INSERT INTO t VALUES ('zz' || one, 'copied');
  END LOOP;
END $$;

-- a scan that an error has ended is forgotten
DO $$
BEGIN
  PERFORM copied('y') FROM t WHERE 1 / length(v) > 0 AND 1 / (length(k) - 3) > 0;
EXCEPTION WHEN division_by_zero THEN
  INSERT INTO t VALUES ('zy', 'after an error');
END $$;

-- with salted keys, in their order and in the order of buckets
SELECT htable_create_table('open_hbase', 'regress_open_salted', '"cf"');
CREATE FOREIGN TABLE salted (k text OPTIONS (column ':key') COLLATE "C" NOT NULL, v text)
  SERVER open_hbase OPTIONS (table_name 'regress_open_salted', family 'cf', row_marker 'cf:_', salt_buckets '4');
INSERT INTO salted SELECT 'd' || i, 'old' FROM generate_series(1, 9) AS i;
BEGIN;
DECLARE up CURSOR FOR SELECT k FROM salted ORDER BY k;
FETCH 2 FROM up;
INSERT INTO salted SELECT 'b' || i, 'behind' FROM generate_series(1, 9) AS i;
INSERT INTO salted VALUES ('e1', 'ahead');
DECLARE buckets CURSOR FOR SELECT k FROM salted WHERE k > 'd';
FETCH 2 FROM buckets;
INSERT INTO salted SELECT 'c' || i, 'outside' FROM generate_series(1, 9) AS i;
INSERT INTO salted SELECT 'f' || i, 'some ahead' FROM generate_series(1, 9) AS i;
ROLLBACK;

RESET htable_fdw.write_mode;
SELECT htable_drop_table('open_hbase', 'regress_open_salted', disable => true);
SELECT htable_drop_table('open_hbase', 'regress_open_scans', disable => true);
DROP SCHEMA open_scans CASCADE;
DROP SERVER open_hbase CASCADE;
