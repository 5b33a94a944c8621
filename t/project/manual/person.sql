-- The table that several pages take for granted.
CREATE FOREIGN TABLE person (id text OPTIONS (column ':key') COLLATE "C", nama text, umur int)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd');
INSERT INTO person VALUES ('p1', 'Ana', 30);
