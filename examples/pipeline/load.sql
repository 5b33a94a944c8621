-- load.sql - landing files in HDFS become rows in HBase.
--
-- Wants :storage, webhdfs://namenode:port/directory, and :staging, a URL like it that contains HBase's root
-- directory.  The role needs pg_read_server_files and pg_write_server_files to declare them.
-- The files of each day are in a directory such as day=2025-06-01.  Each run loads the new and the changed ones.
\set ON_ERROR_STOP on
SET client_min_messages = warning;
DROP SCHEMA IF EXISTS landing CASCADE;
DROP SERVER IF EXISTS landing, staging CASCADE;
CREATE SCHEMA landing;
CREATE SERVER landing FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'storage');
CREATE SERVER staging FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'staging');

-- 1. What the files hold.  Fields may be missing.  A record that does not fit has the reason in "problem".
CREATE DOMAIN landing.card AS text CONSTRAINT "three letters, dash, four digits" CHECK (VALUE ~ '^[a-z]{3}-[0-9]{4}$');
CREATE DOMAIN landing.year AS int
    CONSTRAINT "1900 to this year" CHECK (VALUE BETWEEN 1900 AND extract(year FROM current_date));
CREATE TYPE landing.address AS (city text);
CREATE FOREIGN TABLE landing.member (
    id landing.card, name text, born landing.year, email text, address landing.address, updated timestamptz,
    day     date,
    landed  timestamptz OPTIONS (column ':modified'),
    number  int  OPTIONS (column ':number'),
    line    int  OPTIONS (column ':line'),
    record  text OPTIONS (column ':record'),
    problem text OPTIONS (column ':error')
) SERVER landing OPTIONS (path 'day=*/members.jsonl', on_bad_value 'null');

-- An Avro file has its schema in it and is whole or broken, so nothing is sorted out there.
CREATE FOREIGN TABLE landing.loan (member text, at timestamptz, days int, book jsonb, day date)
    SERVER landing OPTIONS (path 'day=*/loans.avro');

-- What people typed, as it is compared: plain blanks and none around it, accents as part of
-- their letters.  An empty text says nothing, as in Phoenix.
CREATE FUNCTION landing.tidy(typed text) RETURNS text
LANGUAGE sql IMMUTABLE RETURN nullif(btrim(normalize(replace(typed, E'\u00A0', ' '))), '');

CREATE VIEW landing.checked_member AS
    SELECT *, coalesce(problem, CASE WHEN id IS NULL THEN 'no id' WHEN updated IS NULL THEN 'no time' END) AS reason
      FROM landing.member;

-- 2. Good records go to HBase as HFiles, and all others are kept with the reason.  A file that is cut short
-- loads nothing.  Its call fails, but only after the other files, and the other calls still run.
SET htable_fdw.write_mode = 'bulk';
\set ON_ERROR_STOP off

-- A row is what was known at that time: a field that is missing writes nothing, and keeps the
-- value it had.
CALL htable_load_new_files($$
    INSERT INTO library.member_history (id, at, name, city, born, email)
    SELECT id, updated, landing.tidy(name), landing.tidy((address).city), born, landing.tidy(email)
      FROM landing.checked_member WHERE reason IS NULL$$);

CALL htable_load_new_files($$
    INSERT INTO library.rejected_member
    SELECT day, landed, number, line, reason, record FROM landing.checked_member WHERE reason IS NOT NULL
        ON CONFLICT (day, landed, number) DO NOTHING$$);

CALL htable_load_new_files($$
    INSERT INTO library.loan (member, at, title, author, days)
    SELECT member, at, book ->> 'title', book ->> 'author', days FROM landing.loan$$);

\set ON_ERROR_STOP on
SELECT day, number, line, problem, left(record, 60) AS record FROM library.rejected_member ORDER BY day, landed, number;

-- psql's exit status tells a scheduler of a failure.
SELECT $$DO 'BEGIN RAISE ''a load has failed''; END'$$ WHERE :'LAST_ERROR_SQLSTATE' <> '00000' \gexec
