--
-- "default:t" and "t" are one table of HBase, whoever names it: statements,
-- functions, and what a session remembers of it.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA ns;
SET search_path = ns, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER ns_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER ns_hbase;
SELECT htable_create_table('ns_hbase', 'default:regress_ns', '"cf"', '{b,c,d}');
CREATE FOREIGN TABLE short (id text OPTIONS (column ':key') COLLATE "C", n int OPTIONS (encoding 'binary'))
  SERVER ns_hbase OPTIONS (table_name 'regress_ns', family 'cf', scan_window '0', batch_size '10');
CREATE FOREIGN TABLE long (id text OPTIONS (column ':key') COLLATE "C", n int OPTIONS (encoding 'binary'))
  SERVER ns_hbase OPTIONS (table_name 'default:regress_ns', family 'cf', scan_window '0', batch_size '10');
INSERT INTO long SELECT 'a' || i, i FROM generate_series(101, 300) AS i;
-- a statement that reads by the one name what it writes by the other does not meet its own rows
INSERT INTO short SELECT chr(ascii(id) + 1) || id, n FROM long WHERE id < 'd';
-- ... nor in mode through, where it must write at its end
SET htable_fdw.write_mode = 'through';
INSERT INTO long SELECT 'd' || id, n FROM short WHERE id >= 'b';
RESET htable_fdw.write_mode;
SELECT left(id, 2) AS id, count(*) FROM short GROUP BY 1 ORDER BY 1;
UPDATE long SET n = long.n + 1 FROM short s WHERE s.id = long.id AND s.n = 101;
UPDATE long SET n = 0 WHERE id = 'a102';
DELETE FROM long WHERE id LIKE 'd%';
SELECT count(*), sum(n) FROM short;
ANALYZE long;
SELECT reltuples FROM pg_class WHERE oid = 'long'::regclass;
SELECT shown('SELECT * FROM long', 'HBase Table') AS explain;
-- functions
SELECT count(*) AS regions FROM htable_regions('ns_hbase', 'default:regress_ns');
SELECT count(*) > 0 AS described FROM htable_describe('ns_hbase', 'default:regress_ns', 10);
SELECT htable_flush('ns_hbase', 'default:regress_ns'), htable_split('ns_hbase', 'default:regress_ns', 'a200');
SELECT table_name FROM htable_list_tables('ns_hbase') WHERE table_name LIKE '%regress_ns';
-- what the session knows of the table under the one name is forgotten under the other
SELECT htable_drop_table('ns_hbase', 'default:regress_ns', disable => true);
SELECT htable_create_table('ns_hbase', 'regress_ns', '"cf"');
SELECT count(*) FROM short;
SELECT outcome('INSERT INTO long VALUES (''a101'', 1)');
SELECT htable_drop_table('ns_hbase', 'regress_ns', disable => true);
SET client_min_messages = warning;
DROP SERVER ns_hbase CASCADE;
DROP SCHEMA ns CASCADE;
