--
-- Estimates that plans go by: of joins by the row key, and of tables that the
-- session has just filled or emptied.  Shown is only whether they are near.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA estimates;
SET search_path = estimates, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\i :srcdir/sql/include/estimate.sql
\set ECHO all
CREATE SERVER estimates_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER estimates_hbase;

SELECT htable_create_table('estimates_hbase', 'regress_estimates_' || t, '"cf"') FROM unnest('{person,log,a,b}'::text[]) AS t;
CREATE FOREIGN TABLE f_person (id text OPTIONS (column ':key') COLLATE "C", name text NOT NULL, n int)
  SERVER estimates_hbase OPTIONS (table_name 'regress_estimates_person', family 'cf');
CREATE FOREIGN TABLE f_log (person text OPTIONS (column ':key', terminator '#') COLLATE "C", day text OPTIONS (column ':key') COLLATE "C", what text NOT NULL)
  SERVER estimates_hbase OPTIONS (table_name 'regress_estimates_log', family 'cf');
INSERT INTO f_person SELECT 'p' || lpad(i::text, 5, '0'), 'name ' || i, i FROM generate_series(1, 2000) AS i;
INSERT INTO f_log SELECT 'p' || lpad(i::text, 5, '0'), 'd' || d, 'x' FROM generate_series(1, 400) AS i, generate_series(1, 5) AS d;
CREATE TABLE visit (person text COLLATE "C", at int);
INSERT INTO visit SELECT 'p' || lpad(i::text, 5, '0'), i FROM generate_series(1, 2000, 20) AS i;
ANALYZE visit;

ANALYZE f_person, f_log;

-- what is estimated of a scan for each row of the other side says nothing of the
-- join, nor of those above it: joins are planned for as many rows as those of local tables
CREATE TABLE l_person AS TABLE f_person;
CREATE TABLE l_log AS TABLE f_log;
ANALYZE l_person, l_log;
SELECT join_of, CASE WHEN f BETWEEN l * 0.8 AND l * 1.25 THEN 'as local' ELSE format('%s, not %s', f, l) END AS planned
FROM unnest(ARRAY['visit JOIN f_person ON id = person',
                  'visit JOIN f_person ON id = person WHERE at <= 200',
                  'visit LEFT JOIN f_person ON id = person',
                  'f_person WHERE id IN (SELECT person FROM visit)',
                  'f_person WHERE NOT EXISTS (SELECT FROM visit WHERE person = id)',
                  'visit v JOIN f_person a ON a.id = v.person JOIN f_person b ON b.id = a.id',
                  'visit v JOIN f_person a ON a.id = v.person JOIN visit w ON w.person = a.id',
                  'visit v JOIN f_person a ON a.id = v.person JOIN f_log l ON l.person = a.id AND l.day = ''d1''',
                  'visit v JOIN f_person a ON a.id > v.person JOIN f_log l ON l.person = a.id',
                  'visit v JOIN f_log l ON l.person = v.person']) AS join_of,
     estimate('SELECT * FROM ' || join_of) AS f,
     estimate('SELECT * FROM ' || replace(join_of, 'f_', 'l_')) AS l;

-- rows that the session has written count in its next query
CREATE FOREIGN TABLE a (id text OPTIONS (column ':key') COLLATE "C", code text) SERVER estimates_hbase OPTIONS (table_name 'regress_estimates_a', family 'cf');
CREATE FOREIGN TABLE b (id text OPTIONS (column ':key') COLLATE "C", code text) SERVER estimates_hbase OPTIONS (table_name 'regress_estimates_b', family 'cf', insert_mode 'upsert');
SELECT ask('a'), ask('b');
SELECT estimate('TABLE a') AS a, estimate('TABLE b') AS b;
INSERT INTO a SELECT 'a' || i, 'code' || i FROM generate_series(1, 1000) AS i;
INSERT INTO b SELECT 'b' || i, 'code' || i FROM generate_series(1, 1000) AS i;
SELECT estimate('TABLE a') AS a, estimate('TABLE b') AS b, estimate('SELECT * FROM a WHERE id > ''a9''') < 500 AS part_of_a;
SELECT fact('SELECT count(*) FROM a JOIN b USING (code)', 'Actual Loops') < 10 AS reads_each_once;
-- ... and those that it has deleted; nobody is asked for it
SELECT rpcs AS before FROM htable_get_connections() WHERE server_name = 'estimates_hbase' \gset
SELECT estimate('TABLE a') > 500 AS many;
SELECT rpcs - :before AS calls FROM htable_get_connections() WHERE server_name = 'estimates_hbase';
DELETE FROM a WHERE id <> 'a1';
SELECT estimate('TABLE a') AS a;
-- a statement that fails leaves nothing behind
CREATE FUNCTION fails_late(i int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN IF i = 3000 THEN RAISE 'late'; END IF; RETURN 'n' || i; END $$;
SELECT outcome('INSERT INTO a SELECT fails_late(i), ''x'' FROM generate_series(1, 3000) AS i');
SELECT estimate('TABLE a') AS a;
-- what it leaves in mode through counts
SET htable_fdw.write_mode = 'through';
SET client_min_messages = error;
SELECT outcome('INSERT INTO a SELECT fails_late(i), ''x'' FROM generate_series(1, 3000) AS i');
RESET client_min_messages;
SELECT estimate('TABLE a') > 500 AS many;
RESET htable_fdw.write_mode;
ALTER FOREIGN TABLE b OPTIONS (ADD truncatable 'true');
TRUNCATE b;
SELECT ask('b');
SELECT estimate('TABLE b') AS b;

\o /dev/null
SELECT htable_drop_table('estimates_hbase', 'regress_estimates_' || t, disable => true) FROM unnest('{person,log,a,b}'::text[]) AS t;
\o
SET client_min_messages = warning;
DROP SERVER estimates_hbase CASCADE;
DROP SCHEMA estimates CASCADE;
