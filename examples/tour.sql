-- tour.sql: SQL over an HBase table, a plan with every query.
--
-- `./sandbox demo` runs it against the table "people", which load-people.sql
-- has filled from examples/data.  Its rows:
--   row key  p000001, p000002, ...
--   cf:nama  text          cf:umur  4-byte integer, with its earlier versions
--   attr:source, attr:line  text: the landing file a person came from
\set QUIET on
\set ON_ERROR_STOP on
\pset pager off
SET client_min_messages = warning;
DROP EXTENSION IF EXISTS htable_fdw CASCADE;
DROP SCHEMA IF EXISTS tour CASCADE;
CREATE SCHEMA tour;
SET search_path = tour, public;
\set QUIET off

\echo '--- 1. Declare the cluster and a table'
CREATE EXTENSION htable_fdw;
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER hbase;
-- This database is thrown away, so the guides may move tables without backups.  Step 15 shows one that has them.
SELECT htable_backup_end();

CREATE FOREIGN TABLE person (
    id     text OPTIONS (column ':key') COLLATE "C",
    nama   text,
    umur   int  OPTIONS (encoding 'binary'),
    source text OPTIONS (column 'attr:source'),
    seen   timestamptz OPTIONS (column ':timestamp')
) SERVER hbase OPTIONS (table_name 'people', family 'cf');

\echo '--- 2. One row key: a single Get'
SELECT id, nama, umur, source FROM person WHERE id = 'p000042';
EXPLAIN (COSTS OFF) SELECT id, nama, umur, source FROM person WHERE id = 'p000042';

\echo '--- 3. A range of row keys: only its part of the table is read'
SELECT id, nama, umur FROM person WHERE id BETWEEN 'p002998' AND 'p003003';
EXPLAIN (COSTS OFF, VERBOSE)
SELECT id, nama, umur FROM person WHERE id BETWEEN 'p002998' AND 'p003003';

\echo '--- 4. A prefix, and a filter on a cell: only the rows that pass are sent'
SELECT count(*), round(avg(umur), 1) AS umur FROM person WHERE id LIKE 'p0012%' AND source = 'json';
EXPLAIN (COSTS OFF, VERBOSE)
SELECT count(*), round(avg(umur), 1) AS umur FROM person WHERE id LIKE 'p0012%' AND source = 'json';

\echo '--- 5. The last rows first: a reversed scan of five rows'
SELECT id, nama FROM person ORDER BY id DESC LIMIT 5;
EXPLAIN (COSTS OFF, VERBOSE) SELECT id, nama FROM person ORDER BY id DESC LIMIT 5;

\echo '--- 6. A join with a local table: one Get for each of its rows'
CREATE TABLE visit (person_id text COLLATE "C", at date);
INSERT INTO visit VALUES ('p000007', '2026-03-01'), ('p003500', '2026-03-02'),
                         ('p003500', '2026-03-09'), ('p999999', '2026-03-04');
ANALYZE visit;
SELECT v.at, p.id, p.nama FROM visit v JOIN person p ON p.id = v.person_id ORDER BY v.at;
EXPLAIN (COSTS OFF) SELECT v.at, p.id, p.nama FROM visit v JOIN person p ON p.id = v.person_id ORDER BY v.at;

\echo '--- 7. The whole table, grouped'
SELECT source, count(*), min(umur), max(umur) FROM person GROUP BY source ORDER BY source;

\echo '--- 8. History: the same HBase table in shape "versions", a row for each timestamp'
CREATE FOREIGN TABLE person_history (
    id   text OPTIONS (column ':key') COLLATE "C",
    at   timestamptz OPTIONS (column ':timestamp'),
    nama text,
    umur int  OPTIONS (encoding 'binary')
) SERVER hbase OPTIONS (table_name 'people', family 'cf', shape 'versions');

SET timezone = 'UTC';
SELECT * FROM person_history WHERE id = 'p000020';

\echo '--- 9. A time range: HBase reads only what was written since then'
SELECT count(*), min(at), max(at) FROM person_history
 WHERE at >= '2025-01-01';
EXPLAIN (COSTS OFF, VERBOSE)
SELECT count(*), min(at), max(at) FROM person_history
 WHERE at >= '2025-01-01';

\echo '--- 10. How old was everybody, year by year?'
SELECT extract(year FROM at)::int AS year, count(umur), round(avg(umur), 2) AS average
  FROM person_history GROUP BY 1 ORDER BY 1;

\echo '--- 11. A table of our own: made in HBase, written, changed'
\o /dev/null
SELECT htable_drop_table('hbase', table_name, disable => true)
  FROM htable_list_tables('hbase') WHERE table_name = 'visits';
\o
SELECT htable_create_table('hbase', 'visits', '{"cf": {"VERSIONS": 3}}', ARRAY['p002000']::bytea[]);
CREATE FOREIGN TABLE visits (
    person_id text   OPTIONS (column ':key') COLLATE "C",
    times     bigint OPTIONS (encoding 'binary') NOT NULL
) SERVER hbase OPTIONS (table_name 'visits', family 'cf');

INSERT INTO visits SELECT person_id, count(*) FROM visit GROUP BY person_id;
UPDATE visits SET times = times + 1 WHERE person_id = 'p000007';
EXPLAIN (COSTS OFF) UPDATE visits SET times = times + 1 WHERE person_id = 'p000007';
SELECT * FROM visits;
SELECT start_key, end_key, state, writes FROM htable_regions('hbase', 'visits');

\echo '--- 12. A transaction: ROLLBACK forgets its changes, HBase has never seen them'
BEGIN;
DELETE FROM visits WHERE person_id = 'p000007';
INSERT INTO visits VALUES ('p000008', 1);
SELECT * FROM visits;
ROLLBACK;
SELECT * FROM visits;

\echo '--- 13. A local table that follows HBase takes any index: who is called about "Putry Wirawn"?'
SELECT htable_mirror('person', 'person_here');
CREATE EXTENSION IF NOT EXISTS pg_trgm;
CREATE INDEX ON person_here USING gist (nama gist_trgm_ops);
SELECT id, nama FROM person_here ORDER BY nama <-> 'Putry Wirawn' LIMIT 3;
EXPLAIN (COSTS OFF) SELECT id, nama FROM person_here ORDER BY nama <-> 'Putry Wirawn' LIMIT 3;

\echo '--- 14. What is written to HBase arrives by itself'
INSERT INTO person (id, nama) VALUES ('p900000', 'Putry Wirawan');
DO $$ BEGIN
    FOR tenths IN 1 .. 600 LOOP
        IF EXISTS (SELECT FROM person_here WHERE id = 'p900000') THEN RETURN; END IF;
        PERFORM pg_sleep(0.1);
    END LOOP;
    RAISE 'the row has not arrived';
END $$;
SELECT id, nama FROM person_here ORDER BY nama <-> 'Putry Wirawn' LIMIT 3;
SELECT local_table, state, rows_waiting FROM htable_mirrors;
SELECT htable_mirror_end('person_here');
DELETE FROM person WHERE id = 'p900000';

\echo '--- 15. A backup, and a copy of the database that gets its own rows'
\set QUIET on
\set first :DBNAME
\o /dev/null
SELECT htable_drop_table('hbase', table_name, disable => true)
  FROM htable_list_tables('hbase') WHERE table_name IN ('tour_stock', 'tour_copy:tour_stock');
DROP DATABASE IF EXISTS tour_shop;
DROP DATABASE IF EXISTS tour_copy;
CREATE DATABASE tour_shop;
\connect tour_shop
SET client_min_messages = warning;
CREATE EXTENSION htable_fdw;
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER hbase;
\o
\set QUIET off
CALL htable_backup(ttl => '1 day');
CREATE TABLE stock (item text COLLATE "C" PRIMARY KEY, n int);
INSERT INTO stock VALUES ('apple', 10), ('pear', 20);
SELECT htable_move('stock', 'hbase', 'tour_stock');
UPDATE stock SET n = n - 1 WHERE item = 'apple';
CREATE DATABASE tour_copy TEMPLATE tour_shop;
\connect tour_copy
SELECT fence FROM htable_backups;
CALL htable_restore('tour_copy');
DELETE FROM stock WHERE item = 'pear';
TABLE stock;
\connect tour_shop
TABLE stock;
\set QUIET on
\o /dev/null
SELECT htable_drop_snapshot('hbase', unnest(snapshots)) FROM htable_backups;
\connect tour_copy
SELECT htable_drop_snapshot('hbase', unnest(snapshots)) FROM htable_backups;
\o
\connect :first
