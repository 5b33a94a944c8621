CREATE FOREIGN TABLE sale_bytes (id text OPTIONS (column ':key'), event bytea)
  SERVER hbase OPTIONS (table_name 'sale_event', family 'd');
INSERT INTO sale_bytes VALUES ('s1', '\x0652696f54');
-- at the end
SELECT (shop, cents) = ('Rio', 42) AS holds FROM sale;
SELECT count(*) = 1 AS holds FROM sale_event_here WHERE event->>'shop' = 'Rio';
