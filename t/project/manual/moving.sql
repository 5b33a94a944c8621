CREATE TABLE event (at date, id bigint, note text, PRIMARY KEY (at, id)) PARTITION BY RANGE (at);
CREATE TABLE event_2025_12 PARTITION OF event FOR VALUES FROM ('2025-12-01') TO ('2026-01-01');
CREATE TABLE event_2026_12 PARTITION OF event FOR VALUES FROM ('2026-12-01') TO ('2027-01-01');
INSERT INTO event VALUES ('2025-12-01', 1, 'old'), ('2026-12-31', 1, 'first');
SELECT htable_move('event_2025_12', 'hbase');
CREATE TABLE sample (sensor int, at timestamptz, value float8);

-- at the end
SELECT count(*) = 10000 AS holds FROM orders;
SELECT string_agg(note, ' ' ORDER BY at) = 'late early' AS holds FROM event;
