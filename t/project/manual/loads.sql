\i person.sql
CREATE TABLE arrived AS SELECT 'p2' AS id, 'Budi' AS nama, 41 AS umur;
CREATE TABLE payment AS SELECT 'a' AS id, 5::bigint AS amount;
CREATE TABLE all_accounts (id text, balance bigint) PARTITION BY LIST (id);
CREATE FOREIGN TABLE account PARTITION OF all_accounts DEFAULT
  SERVER hbase OPTIONS (table_name 'manual_rows', key_prefix 'account', family 'd', key 'id');
INSERT INTO account VALUES ('a', 10);

-- before: FOREACH
SET htable_fdw.write_mode = 'through';

-- before: MERGE INTO
RESET htable_fdw.write_mode;

-- at the end
SELECT (nama, umur) = ('Budi', 41) AS holds FROM person WHERE id = 'new-p2';
SELECT balance = 15 AS holds FROM account;
