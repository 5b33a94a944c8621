CREATE FOREIGN TABLE orders (id bigint, customer integer)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'id', encoding 'binary');

-- at the end
DROP INDEX by_city;
ALTER TABLE member DROP CONSTRAINT member_email_key;
