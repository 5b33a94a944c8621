CREATE TABLE payment AS SELECT 'a' AS id, 5::bigint AS amount;
CREATE TABLE all_accounts (id text, balance bigint) PARTITION BY LIST (id);
CREATE FOREIGN TABLE some_accounts PARTITION OF all_accounts DEFAULT
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'account', family 'd', key 'id');
INSERT INTO all_accounts VALUES ('a', 10);

-- at the end
SELECT balance = 15 AS holds FROM all_accounts;
