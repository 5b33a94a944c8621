-- t/write/journal/crashes.pl runs the repair of this page after real crashes.
CREATE FOREIGN TABLE counter (shop int OPTIONS (column ':key'), id int OPTIONS (column ':key'), n int NOT NULL)
  SERVER hbase OPTIONS (family 'd', encoding 'postgres');
