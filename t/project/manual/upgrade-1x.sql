-- One server and one table of each kind that the query lists, and beside them some that need no step.
CREATE TABLE bill (id int PRIMARY KEY, cents int);
CREATE TABLE bill_shared (LIKE bill INCLUDING ALL);
INSERT INTO bill VALUES (1, 100);
SELECT htable_move('bill', 'hbase'), htable_move('bill_shared', 'hbase');
ALTER FOREIGN TABLE bill OPTIONS (DROP exclusive);
ALTER FOREIGN TABLE bill_shared OPTIONS (SET exclusive 'false');
CREATE FOREIGN TABLE ledger (id text, cents int)
  SERVER hbase OPTIONS (table_name 'manual_rows', family 'd', key 'id', exclusive 'true');
DROP SCHEMA htable_backup;

CREATE SERVER decided FOREIGN DATA WRAPPER htable_fdw
  OPTIONS (quorum :'quorum', write_mode 'through', past_reads 'warn');
CREATE FOREIGN TABLE person (id text, at timestamptz OPTIONS (column ':as_of'), nama text)
  SERVER hbase OPTIONS (table_name 'people', family 'cf', key 'id');
CREATE FOREIGN TABLE person_past (id text, nama text)
  SERVER decided OPTIONS (table_name 'people', family 'cf', key 'id', as_of '0');
CREATE FOREIGN TABLE visit (id text, attr jsonb OPTIONS (column 'cf:'))
  SERVER hbase OPTIONS (table_name 'people', family 'cf', key 'id');

CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file:///nowhere');
CREATE FOREIGN TABLE arrived (id text) SERVER lake OPTIONS (path '*.csv');

CREATE FOREIGN DATA WRAPPER other;
CREATE SERVER other FOREIGN DATA WRAPPER other;
CREATE FOREIGN TABLE other (id text) SERVER other OPTIONS (path 'x', exclusive 'true');

-- at the end
DROP FOREIGN DATA WRAPPER other CASCADE;
SELECT cents = 100 AS holds FROM bill;
