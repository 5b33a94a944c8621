-- tour-files.sql: SQL over a snapshot of an HBase table, without any HBase.
--
-- `./sandbox tour` runs it.  :'storage' is examples/snapshot, which HBase's ExportSnapshot
-- has written.  Its table "people" has the rows that tour.sql describes.
\set QUIET on
\set ON_ERROR_STOP on
\pset pager off
SET client_min_messages = warning;
SET timezone = 'UTC';
DROP SERVER IF EXISTS files CASCADE;
\set QUIET off

\echo '--- 1. Declare the directory and a table'
CREATE EXTENSION IF NOT EXISTS htable_fdw;
CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'storage');
CREATE FOREIGN TABLE person_monday (
    id     text OPTIONS (column ':key') COLLATE "C",
    nama   text,
    umur   int  OPTIONS (encoding 'binary'),
    source text OPTIONS (column 'attr:source')
) SERVER files OPTIONS (table_name 'people', family 'cf', snapshot 'monday');

\echo '--- 2. A range of row keys: the indexes of the files lead to its blocks'
SELECT * FROM person_monday WHERE id BETWEEN 'p002998' AND 'p003000';
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF)
SELECT * FROM person_monday WHERE id BETWEEN 'p002998' AND 'p003000';

\echo '--- 3. A report over all rows'
SELECT source, count(*), round(avg(umur), 1) AS umur FROM person_monday GROUP BY source ORDER BY source;

\echo '--- 4. A join with rows of PostgreSQL'
SELECT day, id, nama
  FROM (VALUES (date '2026-03-01', 'p000007'), ('2026-03-02', 'p003500')) AS visit (day, id)
  JOIN person_monday USING (id) ORDER BY day;

\echo '--- 5. History: an import declares the table with a row for each timestamp'
SELECT current_schema AS here \gset
IMPORT FOREIGN SCHEMA monday FROM SERVER files INTO :"here" OPTIONS (shape 'versions', types 'detect');
SELECT * FROM people WHERE id = 'p000020';
