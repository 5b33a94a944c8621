-- For template1: every foreign server of a database made from it logs in by Kerberos,
-- and its rows travel as HTABLE_TEST_PROTECTION and HTABLE_TEST_TLS say.  So tests of an
-- open HBase run on a secured one.
\getenv keytabs HTABLE_KEYTABS
\getenv protection HTABLE_TEST_PROTECTION
\getenv tls HTABLE_TEST_TLS
SET client_min_messages = warning;
SELECT format('ADD auth ''kerberos'', ADD keytab %L, ADD principal ''pgsvc'', ADD protection %L, ADD tls %L',
              :'keytabs' || '/pgsvc.keytab', :'protection', :'tls')
  || CASE :'tls' WHEN 'on' THEN format(', ADD tls_ca %L', :'keytabs' || '/ca.pem') ELSE '' END AS options \gset
SELECT format('CREATE OR REPLACE FUNCTION secure_options() RETURNS text LANGUAGE sql AS %L', format('SELECT %L', :'options')) \gexec
CREATE OR REPLACE FUNCTION secure_server() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$
DECLARE
  name text;
BEGIN
  FOR name IN
    SELECT s.srvname
      FROM pg_event_trigger_ddl_commands() AS c
      JOIN pg_foreign_server AS s ON c.classid = 'pg_foreign_server'::regclass AND s.oid = c.objid
      JOIN pg_foreign_data_wrapper AS w ON w.oid = s.srvfdw AND w.fdwname = 'htable_fdw'
     WHERE NOT EXISTS (SELECT FROM pg_options_to_table(s.srvoptions) WHERE option_name = 'storage')
  LOOP
    EXECUTE format('ALTER SERVER %I OPTIONS (%s)', name, public.secure_options());
  END LOOP;
END $$;
DROP EVENT TRIGGER IF EXISTS secure_server;
CREATE EVENT TRIGGER secure_server ON ddl_command_end WHEN TAG IN ('CREATE SERVER') EXECUTE FUNCTION secure_server();
