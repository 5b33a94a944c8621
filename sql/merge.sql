--
-- MERGE into foreign tables, by way of a partitioned table: what says the same as an upsert.
--
\getenv quorum HTABLE_QUORUM
CREATE SCHEMA merging;
SET search_path = merging, public;
CREATE SERVER merge_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER merge_hbase;
SELECT htable_create_table('merge_hbase', 'regress_merge', '["cf"]');
CREATE TABLE t (id int NOT NULL, n int, s text NOT NULL) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE low PARTITION OF t FOR VALUES FROM (0) TO (100)
  SERVER merge_hbase OPTIONS (table_name 'regress_merge', family 'cf', row_marker 'cf:_', key_prefix 'low/');
CREATE FOREIGN TABLE high PARTITION OF t FOR VALUES FROM (100) TO (200)
  SERVER merge_hbase OPTIONS (table_name 'regress_merge', family 'cf', row_marker 'cf:_', key_prefix 'high/');
ALTER FOREIGN TABLE low ALTER id OPTIONS (column ':key', encoding 'binary');
ALTER FOREIGN TABLE high ALTER id OPTIONS (column ':key', encoding 'binary');

CREATE VIEW source AS SELECT * FROM (VALUES (1, 10, 'a'), (101, 20, 'b')) AS source (id, n, s);
MERGE INTO t USING source ON t.id = source.id
  WHEN MATCHED THEN UPDATE SET n = t.n + source.n
  WHEN NOT MATCHED THEN INSERT VALUES (source.id, source.n, source.s);
\set QUIET off
MERGE INTO t USING source AS x ON x.id = t.id
  WHEN NOT MATCHED THEN INSERT (s, n, id) VALUES (x.s, x.n, x.id)
  WHEN MATCHED AND x.n > 10 THEN UPDATE SET (s, n) = (SELECT t.s || '!', count(*) FROM t AS inner_t);
\set QUIET on
SELECT * FROM t ORDER BY id;
-- as Hibernate writes it
PREPARE h(int, int, text) AS MERGE INTO t AS t USING (SELECT cast($1 AS int) id, cast($2 AS int) n, cast($3 AS text) s) AS s ON (t.id = s.id)
  WHEN NOT MATCHED THEN INSERT (id, n, s) VALUES (s.id, s.n, s.s) WHEN MATCHED THEN UPDATE SET n = s.n, s = s.s;
EXECUTE h(1, 2, 'h');
EXECUTE h(2, 3, 'h');
SELECT * FROM t ORDER BY id;
-- what is not inserted need not be right
MERGE INTO t USING (VALUES (1, 7, NULL)) AS x (id, n, s) ON t.id = x.id
  WHEN MATCHED THEN UPDATE SET n = x.n WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, x.s);
MERGE INTO t USING (VALUES (9, 7, NULL)) AS x (id, n, s) ON t.id = x.id
  WHEN MATCHED THEN UPDATE SET n = x.n WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, x.s);
-- a key comes once
MERGE INTO t USING (VALUES (1, 1), (1, 2)) AS x (id, n) ON t.id = x.id
  WHEN MATCHED THEN UPDATE SET n = x.n WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, 'x');

-- what says something else
MERGE INTO t USING source AS x ON t.id = x.id WHEN MATCHED THEN DELETE;
MERGE INTO t USING source AS x ON t.id = x.id AND t.n = x.n
  WHEN MATCHED THEN UPDATE SET n = x.n WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, x.s);
MERGE INTO t USING source AS x ON t.id = x.id
  WHEN MATCHED THEN UPDATE SET s = x.s WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, 'new');
MERGE INTO t USING source AS x ON t.id = x.id + 1
  WHEN MATCHED THEN UPDATE SET s = x.s WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, x.s);
CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER same BEFORE INSERT ON high FOR EACH ROW EXECUTE FUNCTION same();
EXECUTE h(1, 2, 'h');
DROP TRIGGER same ON high;
MERGE INTO low AS t USING source AS x ON t.id = x.id
  WHEN MATCHED THEN UPDATE SET n = x.n WHEN NOT MATCHED THEN INSERT VALUES (x.id, x.n, x.s);
SELECT * FROM t ORDER BY id;

SELECT htable_drop_table('merge_hbase', 'regress_merge', disable => true);
SET client_min_messages = warning;
DROP SCHEMA merging CASCADE;
DROP SERVER merge_hbase CASCADE;
