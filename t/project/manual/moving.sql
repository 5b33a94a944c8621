-- before: htable_regions
SELECT count(*) = 1 AS holds FROM htable_backups WHERE obstacle IS NULL AND cardinality(snapshots) = 2;

-- at the end
SELECT count(*) = 10000 AS holds FROM orders;
SELECT string_agg(note, ' ' ORDER BY at) = 'late early' AS holds FROM event;
SELECT srvoptions @> '{updatable=true,move_layout=packed,mvcc=on,compression=GZ}' AS holds
  FROM pg_foreign_server WHERE srvname = 'hbase';
CALL htable_backup(ttl => '14 days');
SELECT obstacle IS NULL AS holds FROM htable_backups ORDER BY started_at DESC LIMIT 1;

CREATE TEMP TABLE taken AS SELECT DISTINCT snapshot FROM htable_backup.base WHERE snapshot IS NOT NULL;
SELECT htable_backup_end();
SELECT htable_drop_snapshot('hbase', snapshot) FROM taken;
