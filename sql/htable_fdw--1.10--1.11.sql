/* htable_fdw 1.10 to 1.11 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.11'" to load this file. \quit

ALTER EVENT TRIGGER htable_check_partitions RENAME TO htable_check_partitions_1_10;
CREATE EVENT TRIGGER htable_check_partitions ON ddl_command_end
  WHEN TAG IN ('CREATE TABLE', 'CREATE SCHEMA', 'CREATE PUBLICATION', 'ALTER PUBLICATION', 'CREATE SUBSCRIPTION',
               'ALTER SUBSCRIPTION')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_partitions ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_partitions IS
  'new partitions, publications and subscriptions are checked against the foreign partitions of htable_fdw';

-- Whoever has disabled the event trigger keeps it so.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger WHERE evtname OPERATOR(pg_catalog.=) 'htable_check_partitions_1_10'
             AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_check_partitions DISABLE;
  END IF;
END
$update$;
DROP EVENT TRIGGER htable_check_partitions_1_10;
