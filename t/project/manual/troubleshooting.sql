\i :demo
ALTER SERVER hbase OPTIONS (ADD znode_parent '/wrong');

-- before: COMMIT;   --
-- Mode "through" ignores row locks, as another program does.
\set other 'SET htable_fdw.write_mode = through; UPDATE person SET umur = 70 WHERE id = ''p000021'''
\set ignored `psql -Xq -h :'HOST' -p :PORT -U postgres -d app -c :'other'`

-- at the end
SELECT umur = 70 AS holds FROM person WHERE id = 'p000021';
