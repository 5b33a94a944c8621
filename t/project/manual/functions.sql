-- An interrupted run may have left the page's namespace and snapshot.
DO $$ BEGIN PERFORM htable_drop_namespace('hbase', 'crm'); EXCEPTION WHEN OTHERS THEN NULL; END $$;
DO $$ BEGIN PERFORM htable_drop_snapshot('hbase', 'before_cleanup'); EXCEPTION WHEN OTHERS THEN NULL; END $$;
-- before: htable_drop_table('hbase', 'crm:contact'
SELECT count(*) = 4 AS holds FROM htable_regions('hbase', 'crm:contact');
-- before: CALL htable_load_new_files
CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'storage');
CREATE FOREIGN TABLE arrived (id text, nama text, umur int) SERVER lake OPTIONS (path 'data/landing/*.jsonl');
-- before: SELECT htable_backup_end()
SELECT obstacle IS NULL AS holds FROM htable_backups;
SELECT htable_drop_snapshot('hbase', unnest(snapshots)) FROM htable_backups;
-- at the end
SELECT age = 31 AS holds FROM customer_local WHERE id = 'c1';
SELECT relkind = 'r' AND (SELECT total FROM invoice) = 19.90 AS holds FROM pg_class WHERE oid = 'invoice'::regclass;
