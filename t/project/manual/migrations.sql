CREATE TABLE orders (id bigint PRIMARY KEY, note text);
INSERT INTO orders VALUES (1, 'first');
CREATE TABLE event (at date, id bigint, note text, PRIMARY KEY (at, id)) PARTITION BY RANGE (at);
CREATE TABLE event_2025_12 PARTITION OF event FOR VALUES FROM ('2025-12-01') TO ('2026-01-01');
CREATE TABLE event_2026_12 PARTITION OF event FOR VALUES FROM ('2026-12-01') TO ('2027-01-01');
INSERT INTO event VALUES ('2025-12-01', 1, 'old'), ('2026-12-31', 1, 'first');
SELECT htable_move('event_2025_12', 'hbase');
CREATE TABLE reading (sensor int, at timestamptz, value float8);
CREATE TABLE payment (id bigint PRIMARY KEY, token uuid);
INSERT INTO payment SELECT generate_series(1, 12000);

-- before: ADD born
SELECT note = 'first' AS holds FROM orders;
SELECT string_agg(note, ' ' ORDER BY at) = 'late early' AS holds FROM event;
DROP TABLE event;
\i person.sql
CREATE FOREIGN TABLE t (id text, views int) SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'views', family 'd', key 'id');
INSERT INTO t VALUES ('a', 7);
CREATE TABLE event (id bigint, note text) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE cold (id bigint, note text) SERVER hbase OPTIONS (family 'd', key 'id', encoding 'postgres');

-- at the end
SELECT views = 7 AND token IS NOT NULL AS holds FROM t;
SELECT count(DISTINCT token) = 12000 AS holds FROM payment;
