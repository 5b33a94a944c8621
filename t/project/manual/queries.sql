\i :demo
CREATE FOREIGN TABLE customer (country text OPTIONS (column ':key', length '2') COLLATE "C", id text COLLATE "C", name text)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'country, id');
CREATE FOREIGN TABLE measurement (device int NOT NULL, at timestamptz NOT NULL, value float8) SERVER hbase
  OPTIONS (table_name 'manual_rows', key_prefix 'measurement', family 'd', key 'device, at', encoding 'postgres');
CREATE FOREIGN TABLE document (id text COLLATE "C", title text) SERVER hbase
  OPTIONS (table_name 'manual_rows', key_prefix 'document', family 'd', key 'id');

-- at the end
DROP INDEX job_next;
