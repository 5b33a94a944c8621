-- The objects that the page names, and beside them some that need no step.  full/upgrade_page.pl creates them with the
-- last release, and checks what the steps do to their rows.
CALL htable_backup(ttl => '1 day');
CREATE TABLE bill (id int PRIMARY KEY, cents int);
INSERT INTO bill VALUES (1, 100);
SELECT htable_move('bill', 'hbase');
CREATE ROLE analyst;
SELECT pg_create_physical_replication_slot('reports');

CREATE FOREIGN TABLE person (id text, age int OPTIONS (encoding 'binary'))
  SERVER hbase OPTIONS (family 'd', key 'id', row_marker 'd:_');
CREATE FOREIGN TABLE customer (id text, city text) SERVER hbase OPTIONS (family 'd', key 'id');
CREATE FOREIGN TABLE message (
  usr text OPTIONS (column ':key'), name text OPTIONS (column ':qualifier'), body text OPTIONS (column ':value')
) SERVER hbase OPTIONS (table_name 'message', family 'd', shape 'cells');
CREATE FOREIGN TABLE tag (
  usr text OPTIONS (column ':key'), name text OPTIONS (column ':qualifier'), body text OPTIONS (column ':value')
) SERVER hbase OPTIONS (table_name 'tag', family 'd', shape 'cells');
CREATE FOREIGN TABLE visits (
  usr text OPTIONS (column ':key'), page text OPTIONS (column ':qualifier'),
  "timestamp" timestamptz OPTIONS (column ':timestamp'), n text OPTIONS (column ':value')
) SERVER hbase OPTIONS (table_name 'visits', family 'd', shape 'cells');

CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file:///nowhere');
CREATE FOREIGN TABLE arrived (id text) SERVER lake OPTIONS (path '*.csv');

CREATE FOREIGN DATA WRAPPER other;
CREATE SERVER other FOREIGN DATA WRAPPER other OPTIONS (quorum 'x');
CREATE FOREIGN TABLE other (id text) SERVER other OPTIONS (path 'x', exclusive 'true');

-- at the end
DROP FOREIGN DATA WRAPPER other CASCADE;
DROP ROLE analyst;
SELECT pg_drop_replication_slot('reports');
SELECT cents = 100 AS holds FROM bill;
