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
