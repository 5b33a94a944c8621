-- before: IMPORT FOREIGN SCHEMA
CREATE FOREIGN TABLE writer (id text, site text, floor int OPTIONS (encoding 'binary'))
  SERVER hbase OPTIONS (table_name 'device', family 'd', key 'id');
INSERT INTO writer VALUES ('pump7', 'Bergen', 2), ('pump8', 'Porto', 3), ('pump9', 'Graz', 1);
DROP FOREIGN TABLE writer;

-- at the end
-- The declaration reads the bytes that the text describes.
CREATE FOREIGN TABLE writer (id bytea, value bytea) SERVER hbase OPTIONS (table_name 'reading', family 'd', key 'id');
INSERT INTO writer VALUES ('pump7#'::bytea || int8send(1767225600000), float8send(1.5));
DROP FOREIGN TABLE writer;
SELECT at = '2026-01-01 00:00Z' AND value = 1.5 AS holds FROM reading
 WHERE device = 'pump7' AND at >= '2026-01-01' AND written > now() - interval '1 hour';
