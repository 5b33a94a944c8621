-- Creates the HBase table with 200 000 sales of 100 products.  One shop has half of them.
\set ON_ERROR_STOP on
SELECT htable_create_table('hbase', 'scale_out_sale', '["d"]');

INSERT INTO sale
SELECT CASE WHEN i % 2 = 0 THEN E'L''\u00C9picerie' ELSE 'Shop ' || i % 97 END,
       timestamptz '2025-01-01 00:00+00' + i * interval '1 minute', i / 2 % 100, 100 + i % 9973
FROM generate_series(1, 200000) AS i;
