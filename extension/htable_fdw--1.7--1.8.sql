/* htable_fdw 1.7 to 1.8 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.8'" to load this file. \quit

-- An index replaces this statistics object, which ALTER EXTENSION ... SET SCHEMA may have left in another schema.
DO $update$
DECLARE
  home pg_catalog.regnamespace;
BEGIN
  FOR home IN SELECT stxnamespace FROM pg_catalog.pg_statistic_ext
    WHERE stxrelid OPERATOR(pg_catalog.=) 'htable_redo'::pg_catalog.regclass
      AND stxname OPERATOR(pg_catalog.=) 'htable_load_before_select'
  LOOP
    EXECUTE pg_catalog.format('DROP STATISTICS %s.htable_load_before_select', home);
  END LOOP;
END
$update$;

-- The planner evaluates the predicate, and so loads the library, which keeps BYPASSRLS from showing keys and values.
CREATE INDEX htable_load_before_select ON htable_redo (format) WHERE htable_fdw_version() IS NULL;
COMMENT ON INDEX htable_load_before_select IS 'queries on htable_redo load the library htable_fdw';

CREATE EVENT TRIGGER htable_check_partitions ON ddl_command_end
  WHEN TAG IN ('CREATE TABLE', 'CREATE SCHEMA', 'CREATE PUBLICATION', 'ALTER PUBLICATION')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_partitions ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_partitions IS
  'new partitions and publications are checked against the foreign partitions of htable_fdw';

--
-- Foreign keys
--

CREATE FUNCTION htable_check_foreign_key()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_check_foreign_key() IS 'enforces a foreign key; called by its triggers';

CREATE FUNCTION htable_defined_foreign_keys(
  OUT referring_table regclass, OUT key_name text, OUT referenced_table regclass, OUT is_valid boolean,
  OUT definition text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 20;
COMMENT ON FUNCTION htable_defined_foreign_keys() IS 'lists the foreign keys; called by the view htable_foreign_keys';

CREATE VIEW htable_foreign_keys AS SELECT * FROM htable_defined_foreign_keys();
GRANT SELECT ON htable_foreign_keys TO PUBLIC;
COMMENT ON VIEW htable_foreign_keys IS 'the foreign keys from and to tables in HBase';

CREATE EVENT TRIGGER htable_accept_references ON ddl_command_start
  WHEN TAG IN ('CREATE TABLE', 'CREATE FOREIGN TABLE', 'DROP INDEX')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_accept_references ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_accept_references IS 'exclusive foreign tables of htable_fdw accept foreign keys';

CREATE EVENT TRIGGER htable_check_key_triggers ON ddl_command_end
  WHEN TAG IN ('CREATE TRIGGER', 'ALTER TRIGGER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_key_triggers ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_key_triggers IS 'only the owner of both tables may restore a foreign key';

-- Whoever has disabled the event triggers keeps it so, except for the one that checks privileges.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
             WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_check_partitions DISABLE;
    ALTER EVENT TRIGGER htable_accept_references DISABLE;
  END IF;
END
$update$;
