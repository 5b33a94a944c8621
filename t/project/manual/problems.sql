CREATE FOREIGN TABLE counter (shop int OPTIONS (column ':key'), id int OPTIONS (column ':key'), n int NOT NULL)
  SERVER hbase OPTIONS (family 'd', encoding 'postgres', write_mode 'transaction');
