CREATE FOREIGN TABLE customer (country text OPTIONS (column ':key', length '2') COLLATE "C", id text COLLATE "C", name text)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'country, id');
