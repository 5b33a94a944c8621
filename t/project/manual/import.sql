-- before: htable_check_table
-- Without the endpoint, the check of a writable table also prints a notice that advises it.
SELECT htable_set_endpoint('hbase', 'people', 'multirow');

-- before: ADD phone
CREATE FOREIGN TABLE shop (id text OPTIONS (column ':key'), n int) SERVER hbase OPTIONS (family 'd');
INSERT INTO shop VALUES ('de#17', 1);
CREATE FOREIGN TABLE trip (id bytea OPTIONS (column ':key'), n int) SERVER hbase OPTIONS (family 'd');
INSERT INTO trip VALUES (int8send(7) || int8send(9223372036854775807 - 1704067200000), 1);

-- at the end
SELECT at = '2024-01-01 00:00Z' AS holds FROM trip WHERE car = 7;
SELECT number = '17' AS holds FROM shop WHERE country = 'de';
