\i person.sql
CREATE FOREIGN TABLE t (id text, views int) SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'views', family 'd', key 'id');
INSERT INTO t VALUES ('a', 7);
CREATE TABLE event (id bigint, note text) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE cold (id bigint, note text) SERVER hbase OPTIONS (family 'd', key 'id', encoding 'postgres');

-- at the end
SELECT views = 7 AND token IS NOT NULL AS holds FROM t;
