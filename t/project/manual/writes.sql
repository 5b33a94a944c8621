\i person.sql
CREATE TABLE payment AS SELECT 'a' AS id, 5::bigint AS amount;
CREATE TABLE all_accounts (id text, balance bigint) PARTITION BY LIST (id);
CREATE FOREIGN TABLE account PARTITION OF all_accounts DEFAULT
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'account', family 'd', key 'id');
INSERT INTO account VALUES ('a', 10);

-- before: FOREACH
SET htable_fdw.write_mode = 'through';

-- at the end
SELECT (nama, umur) = ('Ana', 30) AS holds FROM person WHERE id = 'new-p1';
SELECT balance = 15 AS holds FROM account;
