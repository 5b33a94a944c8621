/* htable_fdw 1.3 to 1.4 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.4'" to load this file. \quit

CREATE FUNCTION htable_incomplete_commits(
  OUT id bigint, OUT "time" timestamptz, OUT role text, OUT tables text[], OUT local_rolled_back boolean, OUT obstacle text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_incomplete_commits() IS 'transactions that may be written to HBase in part';

CREATE VIEW htable_incomplete_commits AS SELECT * FROM htable_incomplete_commits();
GRANT SELECT ON htable_incomplete_commits TO PUBLIC;
COMMENT ON VIEW htable_incomplete_commits IS
  'transactions that may be written to HBase in part: time, role, HBase tables, and whether local changes were rolled back';

CREATE FUNCTION htable_commit_rows(id bigint,
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text, OUT last_row_key bytea,
  OUT acknowledged boolean, OUT operation text, OUT cell_names text[], OUT cell_values bytea[])
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_commit_rows(bigint) IS
  'rows of an incomplete commit: written, not written or changed since';

CREATE FUNCTION htable_commit_finish(id bigint,
  OUT server_name text, OUT table_name text, OUT row_key bytea, OUT outcome text, OUT last_row_key bytea,
  OUT acknowledged boolean, OUT operation text, OUT cell_names text[], OUT cell_values bytea[])
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE ROWS 10;
COMMENT ON FUNCTION htable_commit_finish(bigint) IS
  'writes the missing rows of an incomplete commit, and returns those that it could not write';

CREATE FUNCTION htable_commit_forget(id bigint)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_commit_forget(bigint) IS 'removes an incomplete commit from the journal';

CREATE EVENT TRIGGER htable_accept_using ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE')
  EXECUTE FUNCTION htable_keep_cells();
COMMENT ON EVENT TRIGGER htable_accept_using IS
  'foreign tables of htable_fdw accept ALTER COLUMN TYPE with a plain cast in USING';

-- The tags of a trigger cannot be altered.  If an administrator has disabled it, both triggers are disabled.
DO $update$
DECLARE
  is_disabled CONSTANT boolean := EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D');
BEGIN
  DROP EVENT TRIGGER htable_keep_cells;
  CREATE EVENT TRIGGER htable_keep_cells ON ddl_command_end
    WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER TYPE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW', 'ALTER INDEX',
                 'ALTER DOMAIN', 'CREATE VIEW', 'CREATE FOREIGN TABLE', 'CREATE SERVER')
    EXECUTE FUNCTION htable_keep_cells();
  IF is_disabled THEN
    ALTER EVENT TRIGGER htable_keep_cells DISABLE;
    ALTER EVENT TRIGGER htable_accept_using DISABLE;
  ELSE
    ALTER EVENT TRIGGER htable_keep_cells ENABLE ALWAYS;
    ALTER EVENT TRIGGER htable_accept_using ENABLE ALWAYS;
  END IF;
END
$update$;
COMMENT ON EVENT TRIGGER htable_keep_cells IS
  'ALTER TABLE keeps and verifies the data of foreign tables of htable_fdw';

CREATE FUNCTION htable_set_endpoint(server_name text, table_name text, endpoint text, enabled boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
REVOKE ALL ON FUNCTION htable_set_endpoint(text, text, text, boolean) FROM PUBLIC;
COMMENT ON FUNCTION htable_set_endpoint(text, text, text, boolean) IS
  'adds the coprocessor endpoint multirow or aggregate to an HBase table, or removes it; not rolled back';

CREATE FUNCTION htable_key_ranges(foreign_table regclass, n integer)
RETURNS SETOF text
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_key_ranges(regclass, integer) IS
  'up to n predicates on the row key that divide a foreign table into parts of similar size';
