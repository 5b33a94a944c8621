-- load-people.sql: landing files become the HBase table "people", which tour.sql describes.
--
-- Wants :quorum, ZooKeeper of the cluster, and :storage, the URL of a directory with the files of examples/data.
-- It replaces the HBase table.
\set QUIET on
\set ON_ERROR_STOP on
SET client_min_messages = warning;
DROP EXTENSION IF EXISTS htable_fdw CASCADE;
DROP TABLE IF EXISTS htable_loaded_files;
CREATE EXTENSION htable_fdw;
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER hbase;
CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'storage');

CREATE FOREIGN TABLE people_json (nama text, umur int, line int OPTIONS (column ':number')) SERVER lake OPTIONS (path 'people.jsonl');
CREATE FOREIGN TABLE people_avro (nama text, umur int, line int OPTIONS (column ':number')) SERVER lake OPTIONS (path 'people.avro');

SELECT htable_drop_table('hbase', table_name, disable => true) FROM htable_list_tables('hbase') WHERE table_name = 'people' \g /dev/null
-- Time travel needs families that discard nothing.
SELECT htable_create_table('hbase', 'people', jsonb_build_object('cf', history, 'attr', history), '{p001001,p002001,p003001}')
  FROM CAST('{"VERSIONS": 2147483647, "KEEP_DELETED_CELLS": true}' AS jsonb) AS history \g /dev/null

-- A row of this table is what was known of a person at a time.
CREATE FOREIGN TABLE people_seen (
    id     text OPTIONS (column ':key'),
    at     timestamptz OPTIONS (column ':timestamp'),
    nama   text,
    umur   int  OPTIONS (encoding 'binary'),
    source text OPTIONS (column 'attr:source'),
    line   int  OPTIONS (column 'attr:line')
) SERVER hbase OPTIONS (table_name 'people', family 'cf', shape 'versions', insert_mode 'upsert');

-- Every tenth person was also seen in each of the two years before, and was younger then.
-- The people of the Avro file get the numbers after the 3000 of the JSON file.
SELECT format('CALL htable_load_new_files(%L)', format($$
    INSERT INTO people_seen
    SELECT 'p' || to_char(n, 'FM000000'), make_timestamptz(2025 - back, 1, 1, 0, 0, 0, 'UTC') + n * interval '1 second',
           CASE back WHEN 0 THEN nama END, greatest(umur - back, 0), CASE back WHEN 0 THEN %L END, CASE back WHEN 0 THEN line END
      FROM (SELECT line + %s AS n, * FROM %I) AS person, generate_series(0, CASE mod(n, 10) WHEN 0 THEN 2 ELSE 0 END) AS back
    $$, source, before, 'people_' || source))
  FROM (VALUES ('json', 0), ('avro', 3000)) AS files (source, before) \gexec

SELECT source, count(*) AS people FROM people_seen WHERE source IS NOT NULL GROUP BY source ORDER BY source DESC;
DROP SERVER hbase, lake CASCADE;
DROP TABLE htable_loaded_files;
