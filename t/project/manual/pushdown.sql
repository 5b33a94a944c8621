CREATE TABLE part AS SELECT 1 AS id, 0 AS stock;
CREATE FOREIGN TABLE item (id text, part int, quantity int)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'id');
