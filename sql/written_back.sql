--
-- Programs that map rows to objects write every column back.  A key, a time, a
-- lifetime and a map that are as they were read say nothing then.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA wback;
SET search_path = wback, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
CREATE SERVER wback_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER wback_hbase;
SELECT htable_drop_table('wback_hbase', table_name, disable => true) FROM htable_list_tables('wback_hbase') WHERE table_name = 'regress_written_back' \g /dev/null
SELECT htable_create_table('wback_hbase', 'regress_written_back', '{"cf": {"VERSIONS": 5}, "m": {"VERSIONS": 5}}') \g /dev/null
\set ECHO all
CREATE FOREIGN TABLE t (
  k text OPTIONS (column ':key') COLLATE "C", v text, m jsonb OPTIONS (column 'm:'),
  at timestamptz OPTIONS (column ':timestamp'), ttl interval OPTIONS (column ':ttl')
) SERVER wback_hbase OPTIONS (table_name 'regress_written_back', family 'cf');
CREATE FOREIGN TABLE j (
  k text OPTIONS (column ':key') COLLATE "C", m json OPTIONS (column 'm:'), at bigint OPTIONS (column ':timestamp')
) SERVER wback_hbase OPTIONS (table_name 'regress_written_back', family 'cf');
CREATE FOREIGN TABLE c (
  k text OPTIONS (column ':key') COLLATE "C", q text OPTIONS (column ':qualifier') COLLATE "C",
  t bigint OPTIONS (column ':timestamp'), v text OPTIONS (column ':value')
) SERVER wback_hbase OPTIONS (table_name 'regress_written_back', shape 'cells');
INSERT INTO t VALUES ('a', 'first', '{"x": "1", "y": "2"}', '2001-01-01'), ('b', 'first', NULL, '2001-01-01');
SELECT * FROM t WHERE k = 'a' \gset

-- the row has a new time, the version before is kept, and the map is as it was
UPDATE t SET k = :'k', v = 'second', m = :'m', at = :'at', ttl = NULL WHERE k = 'a';
SELECT q, v, t > 978307200000 AS new FROM c WHERE k = 'a';
UPDATE t SET k = k, v = 'third', m = m, at = at, ttl = ttl WHERE k = 'a' RETURNING k, v, m, at > now() - interval '1 hour' AS new, ttl;
SELECT count(*) FROM c WHERE k = 'a' AND q = 'v';
-- nothing but what was read: nothing is written
SELECT string_agg(t::text, ' ') AS times FROM c WHERE k = 'a' \gset
UPDATE t SET k = k, m = m, at = at, ttl = NULL WHERE k = 'a' RETURNING v, m;
SELECT string_agg(t::text, ' ') = :'times' AS same FROM c WHERE k = 'a';
-- a member that changes has the map written, also as json, where blanks and order say nothing
UPDATE j SET m = '{"y" :  "2", "x":"1"}' WHERE k = 'a';
SELECT string_agg(t::text, ' ') = :'times' AS same FROM c WHERE k = 'a';
UPDATE j SET m = '{"y": "2", "x": "3"}' WHERE k = 'a';
SELECT m, (SELECT count(*) FROM c WHERE k = 'a' AND q = 'x') AS versions FROM t WHERE k = 'a';
UPDATE t SET v = 'fourth', m = NULL WHERE k = 'b';
UPDATE t SET v = 'fifth', m = '{"new": "1"}' WHERE k = 'b';
SELECT v, m FROM t WHERE k = 'b';
-- another time is meant, also for a map that stays
UPDATE t SET m = m, at = '2101-01-01' WHERE k = 'a';
SELECT DISTINCT q FROM c WHERE k = 'a' AND t = 4133980800000 ORDER BY q;
SELECT outcome($$UPDATE t SET v = 'x', at = '2001-01-01' WHERE k = 'a'$$);
SELECT outcome($$UPDATE t SET k = k, at = '2102-01-01' WHERE k = 'a'$$);
SELECT outcome($$UPDATE t SET k = k, ttl = '1 day' WHERE k = 'a'$$);
-- another key is meant, too
INSERT INTO t (k, v) VALUES ('d', 'without older versions');
SELECT outcome($$UPDATE t SET k = 'c', v = 'x', ttl = '1 day' WHERE k = 'd'$$);
SELECT k, v FROM t WHERE k IN ('c', 'd');
-- a trigger that sets what was there
CREATE FUNCTION as_before() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.at := OLD.at; NEW.m := OLD.m; RETURN NEW; END $$;
CREATE TRIGGER as_before BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION as_before();
UPDATE t SET v = 'by trigger', at = '2001-01-01', m = NULL WHERE k = 'b';
SELECT v, m, at > now() - interval '1 hour' AS new FROM t WHERE k = 'b';

\set ECHO none
SET client_min_messages = error;
SELECT htable_drop_table('wback_hbase', 'regress_written_back', disable => true) \g /dev/null
DROP SCHEMA wback CASCADE;
DROP SERVER wback_hbase CASCADE;
