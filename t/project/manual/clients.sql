\i person.sql
CREATE TABLE visit (person text);

-- before: WRAPPER postgres_fdw
INSERT INTO visit VALUES ('p1');
SELECT count(*) = 1 AS holds FROM person, visits(person);
CREATE ROLE app LOGIN;
GRANT SELECT ON person TO app;
CREATE DATABASE application;
\c application

-- at the end
SELECT count(*) AS has_run FROM pg_foreign_server \gset
\if :has_run
SELECT nama = 'Ana' AS holds FROM person;
\endif
