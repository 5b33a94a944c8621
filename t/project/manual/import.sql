-- before: htable_check_table
-- Without the endpoint, the check of a writable table also prints a notice that advises it.
SELECT htable_set_endpoint('hbase', 'people', 'multirow');

-- before: ADD phone
CREATE FOREIGN TABLE shop (id text OPTIONS (column ':key'), n int) SERVER hbase OPTIONS (family 'd');
INSERT INTO shop VALUES ('de#17', 1);

-- at the end
SELECT number = '17' AS holds FROM shop WHERE country = 'de';
