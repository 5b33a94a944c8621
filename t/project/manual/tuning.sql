-- Views stand in for the three servers of t/full/scale_out.pl.
CREATE FOREIGN TABLE sale (id text, product int, cents int)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'id');
INSERT INTO sale SELECT i, i % 2, i FROM generate_series(1, 9) AS i;
CREATE SCHEMA worker1 CREATE VIEW sale AS TABLE public.sale;
CREATE SCHEMA worker2 CREATE VIEW sale AS TABLE public.sale;
CREATE SCHEMA worker3 CREATE VIEW sale AS TABLE public.sale;
-- at the end
SELECT count(*) = 6 AND sum(cents) = 45 AS holds FROM (:parts) AS parts;
