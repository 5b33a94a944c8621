CREATE TABLE orders (id bigint PRIMARY KEY, note text);
INSERT INTO orders VALUES (1, 'first');
CREATE TABLE event (at date, id bigint, note text, PRIMARY KEY (at, id)) PARTITION BY RANGE (at);
CREATE TABLE event_2023 PARTITION OF event FOR VALUES FROM ('2023-01-01') TO ('2024-01-01');

-- before: htable_move('reading'
DROP FOREIGN TABLE reading;
CREATE TABLE reading (sensor int, at timestamptz, value float8);

-- at the end
SELECT note = 'first' AS holds FROM orders;
