/* htable_fdw 2.0 to 2.1 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '2.1'" to load this file. \quit

-- This comment recorded that the database has had backups, and asked not to be removed.
COMMENT ON COLUMN htable_indexes.state IS NULL;

--
-- Statements in many transactions
--

CREATE PROCEDURE htable_in_batches(statement text, resume boolean DEFAULT false, INOUT rows_changed bigint DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_in_batches(text, boolean, bigint) IS
  'runs an UPDATE or DELETE in many transactions beside other writers, and changes each row once';

CREATE TABLE htable_batch_runs (
  id bigint PRIMARY KEY, target regclass NOT NULL, statement text NOT NULL, caller regrole NOT NULL,
  started_at timestamptz NOT NULL, pid integer NOT NULL, rows_changed bigint NOT NULL, rows_left bigint NOT NULL,
  origin text NOT NULL)
USING heap;
COMMENT ON TABLE htable_batch_runs IS 'lists the unfinished runs of htable_in_batches';

CREATE TABLE htable_batch_keys (
  run bigint REFERENCES htable_batch_runs ON DELETE CASCADE, batch bigint, is_unknown boolean NOT NULL,
  row_keys bytea[] NOT NULL, PRIMARY KEY (run, batch))
USING heap;
COMMENT ON TABLE htable_batch_keys IS 'has the row keys that the runs of htable_in_batches have left';

-- Only the procedure inserts and updates, whatever the default privileges are.
ALTER TABLE htable_batch_runs ENABLE ROW LEVEL SECURITY;
ALTER TABLE htable_batch_keys ENABLE ROW LEVEL SECURITY;
CREATE POLICY show ON htable_batch_runs FOR SELECT
  USING (pg_catalog.pg_has_role(caller, 'USAGE') OR pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE'));
CREATE POLICY give_up ON htable_batch_runs FOR DELETE USING (pg_catalog.pg_has_role(caller, 'USAGE'));
CREATE POLICY show ON htable_batch_keys FOR SELECT
  USING (EXISTS (SELECT FROM htable_batch_runs WHERE id = run AND pg_catalog.pg_has_role(caller, 'USAGE')));
GRANT SELECT, DELETE ON htable_batch_runs TO PUBLIC;
GRANT SELECT ON htable_batch_keys TO PUBLIC;
