/* htable_fdw 2.0 to 2.1 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '2.1'" to load this file. \quit

-- This comment recorded that the database has had backups, and asked not to be removed.
COMMENT ON COLUMN htable_indexes.state IS NULL;

--
-- Statements in many transactions
--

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

--
-- Monitoring
--

CREATE FUNCTION htable_statement_counters(
  OUT pid integer, OUT query_start timestamptz, OUT tables text[], OUT rows_examined bigint, OUT rows_read bigint,
  OUT rows_written bigint, OUT rows_to_write bigint, OUT step text, OUT step_done bigint, OUT step_total bigint,
  OUT retrying_since timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_statement_counters() IS
  'returns the counters of each session''s latest statement; called by the view htable_stat_activity';

CREATE VIEW htable_stat_activity AS
SELECT pid, datname, usename, application_name, query_start, tables, rows_examined, rows_read, rows_written,
       rows_to_write, step, step_done, step_total, retrying_since, query
FROM htable_statement_counters() JOIN pg_catalog.pg_stat_activity USING (pid, query_start)
WHERE state OPERATOR(pg_catalog.=) 'active';
GRANT SELECT ON htable_stat_activity TO PUBLIC;
COMMENT ON VIEW htable_stat_activity IS 'shows what each running statement has read and written in HBase';
