\i person.sql
CREATE TABLE event (id bigint, note text) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE cold (id bigint, note text) SERVER hbase OPTIONS (family 'd', key 'id', encoding 'postgres');
