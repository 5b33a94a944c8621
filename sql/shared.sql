--
-- What one session found out about a cluster the others need not ask again.
--
\getenv quorum HTABLE_QUORUM
\getenv master HTABLE_MASTER_ADDRESS
\getenv srcdir PG_ABS_SRCDIR
\set ECHO none
\i :srcdir/sql/include/release.sql
\set ECHO all
CREATE SCHEMA shared;
SET search_path = shared, public;
-- host maps that no other test has: an entry belongs to all of the options
SELECT format('one-%s=127.0.0.1', txid_current()) AS one, format('two-%s=127.0.0.1', txid_current()) AS two \gset
CREATE SERVER shared_one FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', hosts :'one');
CREATE SERVER shared_same FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', hosts :'one');
CREATE SERVER shared_other FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', hosts :'two');
-- Before HBase 2.3 the only other way to the cluster is another list of ZooKeeper's servers.
SELECT CASE WHEN :'before_2_3' THEN format('quorum ''%s,%1$s''', :'quorum') ELSE format('bootstrap %L', :'master') END AS way \gset
CREATE SERVER shared_bootstrap FOREIGN DATA WRAPPER htable_fdw OPTIONS (:way, hosts :'one');
DO $$
DECLARE
  server text;
BEGIN
  FOREACH server IN ARRAY ARRAY['one', 'same', 'other', 'bootstrap'] LOOP
    EXECUTE format('CREATE USER MAPPING FOR CURRENT_USER SERVER shared_%s', server);
    EXECUTE format('CREATE FOREIGN TABLE scan_%s (id text OPTIONS (column '':key'') COLLATE "C", n text)
                    SERVER shared_%1$s OPTIONS (table_name ''regress_scan'', family ''cf'')', server);
  END LOOP;
END $$;
CREATE VIEW reads AS SELECT server_name, registry_reads, cluster_id IS NOT NULL AS id FROM htable_get_connections();

-- the first session asks
SELECT count(*) FROM scan_one;
SELECT * FROM reads;
-- again, with a connection that is new
SELECT htable_disconnect('shared_one') IS NOT NULL AS closed;
SELECT count(*) FROM scan_one;
SELECT * FROM reads;

-- another session does not
\c -
SET search_path = shared, public;
SELECT count(*) FROM scan_one;
SELECT * FROM reads;
-- nor for another server with the same options
SELECT count(*) FROM scan_same;
SELECT * FROM reads WHERE server_name = 'shared_same';
-- with other options it does, and with another way to the cluster
SELECT count(*) FROM scan_other;
SELECT count(*) FROM scan_bootstrap;
SELECT * FROM reads WHERE server_name IN ('shared_other', 'shared_bootstrap') ORDER BY 1;
-- nor does another user's session
CREATE ROLE regress_shared_role;
GRANT USAGE ON SCHEMA shared TO regress_shared_role;
GRANT SELECT ON scan_one, reads TO regress_shared_role;
CREATE USER MAPPING FOR regress_shared_role SERVER shared_one;
SET ROLE regress_shared_role;
SELECT count(*) FROM scan_one;
RESET ROLE;
SELECT * FROM reads WHERE server_name = 'shared_one';

SET client_min_messages = warning;
DROP SERVER shared_one, shared_same, shared_other, shared_bootstrap CASCADE;
DROP SCHEMA shared CASCADE;
DROP ROLE regress_shared_role;
