-- t/full/recovery.pl runs this page after real restores.
\i person.sql
CREATE FOREIGN TABLE orders (id text, note text) SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'orders', family 'd', key 'id');
