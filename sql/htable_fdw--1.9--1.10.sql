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

--
-- The old versions of rows, for the option "mvcc".  Each is deleted by the transaction that inserts it, so no query
-- sees any, and VACUUM removes it when no snapshot needs it.
--

CREATE UNLOGGED TABLE htable_undo (
  image_set bigint NOT NULL, key bytea NOT NULL, seq bigint NOT NULL, xid xid NOT NULL, clock bigint NOT NULL,
  changes_keys boolean NOT NULL, data bytea NOT NULL)
USING heap WITH (toast_tuple_target = 8000);
ALTER TABLE htable_undo ENABLE ROW LEVEL SECURITY, ALTER key SET STORAGE MAIN, ALTER data SET STORAGE EXTERNAL;
CREATE INDEX htable_undo_index ON htable_undo (image_set, key, seq DESC) INCLUDE (xid);
COMMENT ON TABLE htable_undo IS 'internal to htable_fdw; see the view htable_mvcc';

CREATE TRIGGER htable_refuse_change BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON htable_undo
EXECUTE FUNCTION htable_refuse_change();

CREATE VIEW htable_mvcc AS
SELECT pg_catalog.pg_total_relation_size('htable_undo') AS bytes,
  pg_catalog.pg_stat_get_dead_tuples('htable_undo'::pg_catalog.regclass) AS images,
  pg_catalog.pg_stat_get_last_autovacuum_time('htable_undo'::pg_catalog.regclass) AS last_autovacuum,
  oldest.xid AS oldest_xid, oldest.pid, oldest.xact_start, oldest.prepared_gid, oldest.slot_name
FROM (SELECT) AS one_row LEFT JOIN (
  SELECT * FROM (
    SELECT held, pid, xact_start, NULL::pg_catalog.text, NULL::pg_catalog.name
    FROM pg_catalog.pg_stat_activity, pg_catalog.unnest(ARRAY[backend_xmin, backend_xid]) AS held
    WHERE (datname IS NULL OR datname OPERATOR(pg_catalog.=) pg_catalog.current_database())
      AND pid OPERATOR(pg_catalog.<>) pg_catalog.pg_backend_pid()
      AND pid OPERATOR(pg_catalog.<>) ALL (SELECT pid FROM pg_catalog.pg_stat_progress_vacuum)
    UNION ALL
    SELECT transaction, NULL, prepared, gid, NULL FROM pg_catalog.pg_prepared_xacts
    WHERE database OPERATOR(pg_catalog.=) pg_catalog.current_database()
    UNION ALL
    SELECT xmin, active_pid, NULL, NULL, slot_name FROM pg_catalog.pg_replication_slots
  ) AS holders (xid, pid, xact_start, prepared_gid, slot_name)
  WHERE xid IS NOT NULL ORDER BY pg_catalog.age(xid) DESC, xact_start LIMIT 1) AS oldest ON true;
GRANT SELECT ON htable_mvcc TO PUBLIC;
COMMENT ON VIEW htable_mvcc IS 'shows the size of the old versions of rows, and the oldest transaction that keeps them';

CREATE EVENT TRIGGER htable_lock_for_mvcc ON ddl_command_end
  WHEN TAG IN ('ALTER SERVER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_lock_for_mvcc ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_lock_for_mvcc IS 'a change of a server''s option mvcc waits for its tables'' users';

-- If an administrator has disabled the other event triggers, this one is disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_mark_imported_tables DISABLE;
    ALTER EVENT TRIGGER htable_lock_for_mvcc DISABLE;
  END IF;
END
$update$;
