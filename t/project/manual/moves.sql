\i person.sql
CREATE TABLE event (id bigint, note text) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE cold (id bigint, note text) SERVER hbase OPTIONS (family 'd', key 'id', encoding 'postgres');
CREATE TABLE event_2026_12 PARTITION OF event (PRIMARY KEY (id)) FOR VALUES FROM (1000000) TO (2000000);
SET client_min_messages = error;
CREATE PUBLICATION events FOR TABLE event;
RESET client_min_messages;

-- before: ALTER FOREIGN TABLE cold ADD CHECK
DROP PUBLICATION events;
