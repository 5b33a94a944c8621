CREATE FOREIGN TABLE person (id text, nama text) SERVER hbase OPTIONS (table_name 'people', family 'cf', key 'id');
