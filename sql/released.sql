--
-- A function that fails gives its connection back, also in a subtransaction.
--
\getenv quorum HTABLE_QUORUM
\set VERBOSITY sqlstate
CREATE SERVER released_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum');
CREATE USER MAPPING FOR CURRENT_USER SERVER released_hbase;
SELECT * FROM htable_describe('released_hbase', 'released_missing');
SELECT in_use FROM htable_get_connections();
-- in an exception block, and in a cursor that is older than the savepoint
BEGIN;
DO $$ BEGIN PERFORM htable_describe('released_hbase', 'released_missing'); EXCEPTION WHEN fdw_table_not_found THEN END $$;
SELECT in_use FROM htable_get_connections();
DECLARE c CURSOR FOR SELECT * FROM htable_describe('released_hbase', 'released_missing');
SAVEPOINT s;
FETCH c;
ROLLBACK TO s;
SELECT in_use FROM htable_get_connections();
COMMIT;
-- the abort closes a connection that the session does not keep
ALTER SERVER released_hbase OPTIONS (ADD keep_connections 'off');
SELECT * FROM htable_describe('released_hbase', 'released_missing');
SELECT count(*) FROM htable_get_connections();
DROP USER MAPPING FOR CURRENT_USER SERVER released_hbase;
DROP SERVER released_hbase;
