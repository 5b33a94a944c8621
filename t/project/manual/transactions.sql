-- at the end
-- t/full/recovery.pl runs the last block in a real copy.
SELECT relkind = 'r' AS holds FROM pg_class WHERE oid = 'stock'::regclass;
