-- For template1: an event trigger adds the options in the psql variable "options" to every
-- foreign server of a database that is made from it.
SET client_min_messages = warning;
SELECT format('CREATE OR REPLACE FUNCTION added_options() RETURNS text LANGUAGE sql AS %L', format('SELECT %L', :'options')) \gexec
CREATE OR REPLACE FUNCTION add_options() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$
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
    EXECUTE format('ALTER SERVER %I OPTIONS (%s)', name, public.added_options());
  END LOOP;
END $$;
-- A sandbox that an older checkout has set up has the trigger under this name.
DROP EVENT TRIGGER IF EXISTS secure_server;
DROP EVENT TRIGGER IF EXISTS add_options;
CREATE EVENT TRIGGER add_options ON ddl_command_end WHEN TAG IN ('CREATE SERVER') EXECUTE FUNCTION add_options();
