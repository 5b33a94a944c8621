--
-- INSERT … ON CONFLICT on the row key, and UPDATE of it.
--
\getenv quorum HTABLE_QUORUM
CREATE SCHEMA conflict;
SET search_path = conflict, public;
CREATE SERVER conflict_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER conflict_hbase;
SELECT htable_create_table('conflict_hbase', 'regress_conflict', '["cf", "other"]');
CREATE FOREIGN TABLE t (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, n int, s text DEFAULT 'x')
  SERVER conflict_hbase OPTIONS (table_name 'regress_conflict', family 'cf', row_marker 'cf:_');

INSERT INTO t VALUES (1, 10, 'a') ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n;
INSERT INTO t VALUES (1, 20, 'b'), (2, 5, 'c') ON CONFLICT (id) DO UPDATE SET n = t.n + EXCLUDED.n RETURNING *;
TABLE t;
INSERT INTO t VALUES (1, 20, 'b'), (2, 5, 'c') ON CONFLICT (id) DO UPDATE SET s = EXCLUDED.s WHERE t.n > 20 RETURNING *;
INSERT INTO t VALUES (2, 20, 'b') ON CONFLICT (id) DO UPDATE SET id = EXCLUDED.id, n = NULL RETURNING *;
INSERT INTO t VALUES (2, 20, 'b') ON CONFLICT (id) DO NOTHING;
-- a key comes once
INSERT INTO t VALUES (3, 20, 'b'), (3, 5, 'c') ON CONFLICT (id) DO UPDATE SET s = EXCLUDED.s;
INSERT INTO t VALUES (3, 20, 'b'), (3, 5, 'c') ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n, s = EXCLUDED.s;
-- what is no key
INSERT INTO t VALUES (2, 20, 'b') ON CONFLICT (n) DO UPDATE SET s = EXCLUDED.s;
INSERT INTO t VALUES (2, 20, 'b') ON CONFLICT (id, n) DO NOTHING;
-- one's own rows
BEGIN;
INSERT INTO t SELECT i, i, 'bulk' FROM generate_series(1, 5) AS i ON CONFLICT (id) DO UPDATE SET s = t.s || EXCLUDED.s, n = (SELECT count(*) FROM t);
INSERT INTO t SELECT i, i, '!' FROM generate_series(4, 6) AS i ON CONFLICT (id) DO UPDATE SET s = t.s || EXCLUDED.s;
TABLE t;
ROLLBACK;
-- prepared, and in WITH
PREPARE up(int, text) AS INSERT INTO t (id, s) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET s = EXCLUDED.s RETURNING s;
EXECUTE up(1, 'prepared');
WITH new AS (INSERT INTO t VALUES (1, 0, 'with') ON CONFLICT (id) DO UPDATE SET s = EXCLUDED.s RETURNING *) SELECT * FROM new;

-- triggers see what happens to each row
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% % % % %', TG_WHEN, TG_OP, TG_LEVEL, CASE WHEN TG_LEVEL = 'ROW' AND TG_OP = 'UPDATE' THEN to_jsonb(OLD) END, CASE TG_LEVEL WHEN 'ROW' THEN to_jsonb(NEW) END;
  RETURN NEW;
END $$;
CREATE TRIGGER b BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER a AFTER INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER s AFTER INSERT OR UPDATE ON t FOR EACH STATEMENT EXECUTE FUNCTION tell();
INSERT INTO t VALUES (1, 1, 'trig'), (9, 9, 'new') ON CONFLICT (id) DO UPDATE SET s = EXCLUDED.s;
DROP TRIGGER b ON t; DROP TRIGGER a ON t; DROP TRIGGER s ON t;

-- mode through: only what needs no look
SET htable_fdw.write_mode = 'through';
INSERT INTO t VALUES (1, 1, 'put') ON CONFLICT (id) DO UPDATE SET n = t.n + 1;
ALTER FOREIGN TABLE t ALTER s DROP DEFAULT;
INSERT INTO t VALUES (1, 1, 'put'), (10, 1, 'put') ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n, s = EXCLUDED.s;
INSERT INTO t VALUES (11, 1, 'put'), (11, 2, 'put') ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n, s = EXCLUDED.s;
UPDATE t SET id = 20 WHERE id = 10;
RESET htable_fdw.write_mode;
TABLE t;

-- a row gets another key, with all that HBase has of it
CREATE FOREIGN TABLE others (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, o text)
  SERVER conflict_hbase OPTIONS (table_name 'regress_conflict', family 'other');
DELETE FROM t WHERE id > 3;
INSERT INTO others VALUES (1, 'one'), (2, 'two');
UPDATE t SET id = 7, n = 70 WHERE id = 1 RETURNING *;
TABLE t;
TABLE others;
INSERT INTO t VALUES (3, 3, 'three'), (4, 4, 'four');
UPDATE t SET id = id + 1;
TABLE t;
UPDATE t SET id = 5 WHERE id = 4;
UPDATE t SET id = 5 WHERE id > 4;
BEGIN;
UPDATE t SET id = 11 - id;
TABLE t;
UPDATE t SET id = id + 100 WHERE id > 5;
SELECT id, o FROM others;
COMMIT;
TABLE t;
TABLE others;
-- many rows, each of which takes the key of the next
DELETE FROM t;
INSERT INTO t SELECT i, i, 'many' FROM generate_series(1, 500) AS i;
UPDATE t SET id = id + 1;
SELECT count(*), min(id), max(id), bool_and(n = id - 1) FROM t;

SELECT htable_drop_table('conflict_hbase', 'regress_conflict', disable => true);
SET client_min_messages = warning;
DROP SCHEMA conflict CASCADE;
DROP SERVER conflict_hbase CASCADE;
