\i :demo
DROP FOREIGN TABLE person;
\i person.sql
ALTER FOREIGN TABLE person OPTIONS (ADD past_reads 'allow');
