CREATE FOREIGN TABLE orders (id bigint, customer integer)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'id', encoding 'binary');
