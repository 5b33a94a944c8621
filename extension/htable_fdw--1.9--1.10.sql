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

--
-- Moves of tables that stay in use.
--

-- The type of "server" makes a call without "parent" prefer the other form, so that it is not ambiguous.
CREATE PROCEDURE htable_move_concurrently(
  local_table regclass, server name, table_name text DEFAULT NULL, parent boolean DEFAULT false)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_move_concurrently(regclass, name, text, boolean) IS
  'moves a local table to HBase while it is read and written, or resumes such a move';

-- This form checks the privileges of the other, whatever the default privileges are.
GRANT EXECUTE ON PROCEDURE htable_move_concurrently(regclass, name, text, boolean) TO PUBLIC;

CREATE EVENT TRIGGER htable_resolve_grant ON ddl_command_start
  WHEN TAG IN ('GRANT', 'REVOKE')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_resolve_grant ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_resolve_grant IS 'GRANT and REVOKE may name htable_move_concurrently without arguments';

CREATE FUNCTION htable_move_blocking_pids(local_table regclass, mover integer)
RETURNS integer[]
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
GRANT EXECUTE ON FUNCTION htable_move_blocking_pids(regclass, integer) TO PUBLIC;
COMMENT ON FUNCTION htable_move_blocking_pids(regclass, integer) IS
  'lists the processes whose locks conflict with a switch; called by the view htable_moves';

CREATE OR REPLACE VIEW htable_moves AS
SELECT m.*, pid, CASE WHEN phase OPERATOR(pg_catalog.=) 'switch' THEN htable_move_blocking_pids(local_table, pid) END
         AS blocking_pids
  FROM htable_moves() m LEFT JOIN LATERAL (
    SELECT pid FROM pg_catalog.pg_locks JOIN pg_catalog.pg_database d ON d.oid = database
     WHERE locktype OPERATOR(pg_catalog.=) 'object'
       AND classid OPERATOR(pg_catalog.=) 'pg_catalog.pg_class'::pg_catalog.regclass::pg_catalog.oid
       AND objid OPERATOR(pg_catalog.=) local_table::pg_catalog.oid
       AND datname OPERATOR(pg_catalog.=) pg_catalog.current_database() LIMIT 1) AS mover ON true;

CREATE OR REPLACE FUNCTION htable_parent_obstacles(source regclass)
RETURNS SETOF text
LANGUAGE sql STRICT STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT 'It has a parent or children already.' FROM pg_inherits JOIN pg_class c ON c.oid = source
   WHERE inhrelid = source OR (inhparent = source AND relkind <> 'p')
  UNION ALL
  SELECT format('Its partition %s has another owner or schema.', p.oid::regclass)
    FROM pg_inherits JOIN pg_class c ON c.oid = inhparent JOIN pg_class p ON p.oid = inhrelid
   WHERE inhparent = source AND c.relkind = 'p' AND (c.relowner, c.relnamespace) <> (p.relowner, p.relnamespace)
  UNION ALL
  SELECT 'It has row security.' FROM pg_class WHERE oid = source AND (relrowsecurity OR relforcerowsecurity)
  UNION ALL
  SELECT 'It has a security label.' FROM pg_seclabel WHERE classoid = 'pg_class'::regclass AND objoid = source
  UNION ALL
  SELECT format('Its constraint %I is NOT VALID or NO INHERIT.', conname)
    FROM pg_constraint JOIN pg_class c ON c.oid = conrelid
   WHERE conrelid = source AND relkind <> 'p' AND contype IN ('c', 'n') AND (connoinherit OR NOT convalidated)
  UNION ALL
  SELECT format('Role %s has granted privileges on %s.', grantor::regrole, c.oid::regclass)
    FROM pg_class c, LATERAL (SELECT relacl UNION ALL SELECT attacl FROM pg_attribute
                               WHERE attrelid = c.oid AND NOT attisdropped) AS a (acl), aclexplode(acl)
   WHERE grantor <> relowner AND (c.oid = source OR c.oid IN (
           SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
              AND refobjid = source AND deptype = 'i'))
  UNION ALL
  SELECT format('The option "indexes" of foreign table %s names it.', ftrelid::regclass)
    FROM pg_class s JOIN pg_class c USING (relnamespace) JOIN pg_foreign_table ON ftrelid = c.oid,
         pg_options_to_table(ftoptions), regexp_split_to_table(option_value, ',') AS member
   WHERE s.oid = source AND option_name = 'indexes'
     AND btrim(member) IN (s.relname::text, '"' || s.relname || '"')
  UNION ALL
  -- Only the dependent objects that htable_parent_statements carries over, or that may stay behind, are allowed.
  SELECT format('It cannot carry over %s.', coalesce(pg_describe_object(v.tableoid, v.oid, 0),
                                                     pg_describe_object(classid, objid, objsubid)))
    FROM pg_class s JOIN pg_type y ON y.oid = s.reltype
    CROSS JOIN LATERAL (
           VALUES (s.tableoid, s.oid), (y.tableoid, y.oid), (y.tableoid, y.typarray)
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE conrelid = source
           UNION ALL SELECT classid, objid FROM pg_depend
                      WHERE classid = s.tableoid AND refclassid = classid AND refobjid = source AND deptype = 'i'
         ) AS part (class, id)
    JOIN pg_depend ON deptype <> 'i' AND (refclassid, refobjid) = (part.class, part.id)
    LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) AND rulename = '_RETURN'
    LEFT JOIN pg_class v ON v.oid = ev_class
   WHERE s.oid = source AND (classid, objid) NOT IN (
           SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = source AND refobjid = source
           UNION ALL SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = source AND tgconstraint = 0
           UNION ALL SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = source AND s.relkind <> 'p'
           UNION ALL SELECT tableoid, oid FROM pg_constraint
                      WHERE conrelid IN (SELECT relid FROM pg_partition_tree(source) UNION SELECT source)
                        AND contype IN ('c', 'n', 'p', 'u')
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND (relkind IN ('S', 'I') OR relispartition) AND refobjid = source
                        AND deptype = 'a'
           -- The move replaces indexes and foreign keys, and drops its copy.
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE oid = objid AND s.relkind = 'r' AND contype = 'f'
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND s.relkind = 'r'
                        AND (relkind = 'i' OR relnamespace = 'pg_catalog'::regnamespace))
     -- A view is defined anew by the table's owner.  ONLY and tableoid would change their meaning.
     AND (v.relkind = 'v' AND v.relowner = s.relowner AND v.relpersistence <> 't' AND refobjid = source
          AND refobjsubid >= 0 AND strpos(pg_get_viewdef(v.oid), 'ONLY ' || source) = 0) IS NOT TRUE
$$;

-- If an administrator has disabled the other event triggers, the new ones are disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_mark_imported_tables DISABLE;
    ALTER EVENT TRIGGER htable_lock_for_mvcc DISABLE;
    ALTER EVENT TRIGGER htable_resolve_grant DISABLE;
  END IF;
END
$update$;
