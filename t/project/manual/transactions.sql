-- t/journal/crashes.pl runs the repair of this page after real crashes.
CREATE FOREIGN TABLE counter (shop int OPTIONS (column ':key'), id int OPTIONS (column ':key'), n int NOT NULL)
  SERVER hbase OPTIONS (family 'd', encoding 'postgres', write_mode 'transaction');
CREATE TABLE payment AS SELECT 'a' AS id, 5::bigint AS amount;
CREATE TABLE all_accounts (id text, balance bigint) PARTITION BY LIST (id);
CREATE FOREIGN TABLE some_accounts PARTITION OF all_accounts DEFAULT
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'account', family 'd', key 'id');
INSERT INTO all_accounts VALUES ('a', 10);

-- at the end
BEGIN;
DELETE FROM account;
ROLLBACK;
SELECT sum(balance) = 15 AS holds FROM account;
SELECT balance = 15 AS holds FROM all_accounts;
