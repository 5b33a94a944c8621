\i person.sql
ALTER FOREIGN TABLE person OPTIONS (ADD past_reads 'allow');
