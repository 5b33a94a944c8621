/* htable_fdw 1.9 to 1.10 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.10'" to load this file. \quit

--
-- Backups of exclusive tables.  The first call creates the schema htable_backup, which is no member of the extension.
--

CREATE PROCEDURE htable_backup(ttl interval DEFAULT NULL, keep_log interval DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON PROCEDURE htable_backup(interval, interval) FROM PUBLIC;
COMMENT ON PROCEDURE htable_backup(interval, interval) IS
  'takes snapshots of the exclusive tables while they are written, and logs their later changes';

CREATE PROCEDURE htable_restore(
  namespace text DEFAULT NULL, backup text DEFAULT NULL, allow_gaps boolean DEFAULT false, force boolean DEFAULT false)
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON PROCEDURE htable_restore(text, text, boolean, boolean) FROM PUBLIC;
COMMENT ON PROCEDURE htable_restore(text, text, boolean, boolean) IS
  'gives a copy of the database its own HBase tables, with the rows of its own last COMMIT';

CREATE FUNCTION htable_backup_take_over()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON FUNCTION htable_backup_take_over() FROM PUBLIC;
COMMENT ON FUNCTION htable_backup_take_over() IS
  'lets a copy of the database use the original''s HBase tables in its place';

CREATE FUNCTION htable_backup_end()
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C;
REVOKE ALL ON FUNCTION htable_backup_end() FROM PUBLIC;
COMMENT ON FUNCTION htable_backup_end() IS 'ends the logging of changes for backups, and drops the log';

CREATE FUNCTION htable_guard_backup_table()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_guard_backup_table() IS
  'keeps statements and subscriptions from falsifying the log of backups; called by triggers';

CREATE FUNCTION htable_backups(
  OUT backup text, OUT started_at timestamptz, OUT finished_at timestamptz, OUT expires_at timestamptz,
  OUT snapshots text[], OUT log_bytes bigint, OUT obstacle text, OUT fence text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE ROWS 10;
REVOKE ALL ON FUNCTION htable_backups() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION htable_backups() TO pg_monitor;
COMMENT ON FUNCTION htable_backups() IS 'lists the backups, and checks whether each could be restored';

CREATE VIEW htable_backups AS SELECT * FROM htable_backups();
GRANT SELECT ON htable_backups TO PUBLIC;
COMMENT ON VIEW htable_backups IS 'lists the backups, and checks whether each could be restored';

CREATE EVENT TRIGGER htable_mark_imported_tables ON ddl_command_end
  WHEN TAG IN ('IMPORT FOREIGN SCHEMA')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_mark_imported_tables ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_mark_imported_tables IS 'the backups and the fence of htable_fdw cover imported tables';

-- If an administrator has disabled the other event triggers, this one is disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_mark_imported_tables DISABLE;
  END IF;
END
$update$;
