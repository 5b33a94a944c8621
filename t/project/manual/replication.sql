-- t/full/recovery.pl runs this page with real subscriptions.
CREATE FOREIGN TABLE click_archive (id text, url text) SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'click', family 'd', key 'id');

-- at the end
INSERT INTO click VALUES ('1', '/');
SELECT count(*) = 1 AND NOT EXISTS (TABLE click) AS holds FROM click_archive;
