/* htable_fdw 1.5 to 1.6 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.6'" to load this file. \quit

--
-- The mutations of COMMITs to exclusive tables.  Only the library reads and writes them, and pg_dump omits them.
--

CREATE TABLE htable_redo (
  id bigint NOT NULL, committed_at bigint NOT NULL, system_id bigint NOT NULL, database oid NOT NULL, role oid NOT NULL,
  piece integer NOT NULL, unsent integer NOT NULL, max_cells integer NOT NULL, format smallint NOT NULL,
  has_local_changes boolean NOT NULL, awaits_standby boolean NOT NULL, keys bytea NOT NULL, items bytea NOT NULL)
USING heap WITH (toast_tuple_target = 8000);
CREATE INDEX htable_redo_index ON htable_redo (id, piece);
ALTER TABLE htable_redo ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY NOTHING,
  ALTER keys SET STORAGE PLAIN, ALTER items SET STORAGE EXTERNAL;
COMMENT ON TABLE htable_redo IS 'internal to htable_fdw; see the view htable_incomplete_commits';

-- Row security stops neither TRUNCATE, which default privileges may grant, nor roles with BYPASSRLS.
CREATE FUNCTION htable_refuse_change()
RETURNS trigger
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON FUNCTION htable_refuse_change() IS 'keeps statements from changing htable_redo; called by a trigger';

CREATE TRIGGER htable_refuse_change BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON htable_redo
EXECUTE FUNCTION htable_refuse_change();
