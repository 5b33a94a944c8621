-- t/full/recovery.pl and t/journal/crashes.pl run this page after real restores and crashes.
\i person.sql
CREATE FOREIGN TABLE orders (id text, note text) SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'orders', family 'd', key 'id');
CREATE FOREIGN TABLE counter (shop int OPTIONS (column ':key'), id int OPTIONS (column ':key'), n int NOT NULL)
  SERVER hbase OPTIONS (family 'd', encoding 'postgres', write_mode 'transaction');
