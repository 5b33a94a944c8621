CREATE FOREIGN TABLE job (id text COLLATE "C", state text)
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix :'page', family 'd', key 'id');
INSERT INTO job VALUES ('j1', 'new');

-- at the end
SELECT state = 'done' AS holds FROM job;
BEGIN;
DELETE FROM account;
ROLLBACK;
SELECT sum(balance) = 15 AS holds FROM account;
