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
  'runs an UPDATE or DELETE in many transactions, and changes each row once';

CREATE PROCEDURE htable_load_new_files(
  statement text, INOUT files_loaded bigint DEFAULT NULL, INOUT rows_loaded bigint DEFAULT NULL)
AS 'MODULE_PATHNAME'
LANGUAGE C;
COMMENT ON PROCEDURE htable_load_new_files(text, bigint, bigint) IS
  'runs an INSERT from a table of files for the files that its target has not received yet';

-- Only the run of a load has a server, which is that of its files.
CREATE TABLE htable_batch_runs (
  id bigint PRIMARY KEY, target regclass NOT NULL, statement text NOT NULL, caller regrole NOT NULL,
  started_at timestamptz NOT NULL, pid integer NOT NULL, rows_changed bigint NOT NULL, rows_left bigint NOT NULL,
  origin text NOT NULL, server text NOT NULL)
USING heap;
COMMENT ON TABLE htable_batch_runs IS 'lists the unfinished runs of htable_in_batches and htable_load_new_files';

CREATE TABLE htable_batch_keys (
  run bigint REFERENCES htable_batch_runs ON DELETE CASCADE, batch bigint, is_unknown boolean NOT NULL,
  row_keys bytea[] NOT NULL, PRIMARY KEY (run, batch))
USING heap;
COMMENT ON TABLE htable_batch_keys IS 'has the row keys or files that the unfinished runs have left';

-- Only the procedures insert and update, whatever the default privileges are.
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

CREATE FUNCTION htable_stat_servers_2_1(
  OUT server_name text, OUT host text, OUT port integer, OUT connections bigint, OUT connects bigint,
  OUT calls bigint, OUT retries bigint, OUT errors bigint, OUT rows_read bigint, OUT rows_written bigint,
  OUT bytes_sent bigint, OUT bytes_received bigint, OUT connect_ms bigint, OUT scan_ms bigint,
  OUT get_ms bigint, OUT write_ms bigint, OUT other_ms bigint, OUT last_error text, OUT last_error_at timestamptz,
  OUT rows_examined bigint, OUT given_up_at timestamptz, OUT failing_since timestamptz)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION htable_stat_servers_2_1() IS
  'adds when an RPC last failed without a retry, and since when RPCs have failed; called by the view htable_alerts';

CREATE FUNCTION htable_backup_health(OUT log_bytes bigint, OUT obstacle text, OUT fence text, OUT renewal_error text)
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
REVOKE ALL ON FUNCTION htable_backup_health() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION htable_backup_health() TO pg_monitor;
COMMENT ON FUNCTION htable_backup_health() IS
  'checks the newest backup in bounded time; called by the view htable_alerts';

-- Each operator matches one of pg_catalog exactly, so none of the extension's schema can take its place.
CREATE VIEW htable_alerts (alert, subject, cause, remedy) WITH (security_invoker) AS
-- This part comes first, so that pg_locks is hardly newer than the snapshot.  A standby lacks the primary's locks.
SELECT 'unfinished run', pg_catalog.format('run %s on %s', id, target),
       CASE server WHEN '' THEN pg_catalog.format('A call of htable_in_batches has stopped after %s changed rows.',
                                                  rows_changed)
                   ELSE 'A call of htable_load_new_files has stopped within a group of files.' END,
       pg_catalog.format('As role %s, run CALL %s; or give it up by DELETE FROM htable_batch_runs WHERE id = %s;', caller,
                         pg_catalog.format(CASE server WHEN '' THEN 'htable_in_batches(%L, resume => true)'
                                                       ELSE 'htable_load_new_files(%L)' END, statement), id)
FROM htable_batch_runs AS run
WHERE NOT pg_catalog.pg_is_in_recovery()
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_locks WHERE pid = run.pid AND locktype = 'advisory' AND objsubid = 21
                                                    AND granted)
UNION ALL
-- Retries for a few seconds are normal when a region opens or moves.
SELECT 'failed RPCs', pg_catalog.format('%s:%s of server %s', host, port, server_name), last_error,
       'Check the log of that HBase server, and the statements that fail.'
FROM htable_stat_servers_2_1()
WHERE pg_catalog.statement_timestamp() - given_up_at < '2 minutes'
   OR (pg_catalog.statement_timestamp() - last_error_at < '2 minutes' AND last_error_at - failing_since > '30 seconds')
UNION ALL
SELECT 'retrying statement', pg_catalog.format('process %s', pid),
       pg_catalog.format('It has been retrying since %s: %s', retrying_since, query),
       'Check that ZooKeeper and HBase are reachable, and that all regions are open.'
FROM htable_stat_activity
WHERE datname = pg_catalog.current_database() AND pg_catalog.statement_timestamp() - retrying_since > '30 seconds'
UNION ALL
-- A run settles its own entries.
SELECT 'partial commit', pg_catalog.format('commit %s of %s', id, tables),
       coalesce(obstacle, 'Only some of its rows may be in HBase.'),
       pg_catalog.format('Inspect htable_commit_rows(%1$s). Then call htable_commit_finish(%1$s), '
                         'or repair the rows and call htable_commit_forget(%1$s).', id)
FROM htable_incomplete_commits
WHERE (attempts IS NULL AND obstacle IS NULL) OR obstacle !~ 'htable_in_batches'
UNION ALL
SELECT 'unsent commit', pg_catalog.format('commit %s of %s', id, tables),
       coalesce(last_error, 'No worker has tried to send it.'),
       pg_catalog.format('Remove the cause, and call htable_commit_finish(%s). Do not repeat the transaction.', id)
FROM htable_incomplete_commits
WHERE attempts IS NOT NULL AND obstacle IS NULL AND age > '5 minutes'
UNION ALL
-- The table keeps its size after VACUUM, so a young transaction is not to blame.
SELECT 'old snapshot',
       CASE WHEN slot_name IS NOT NULL THEN pg_catalog.format('replication slot %s', slot_name)
            WHEN prepared_gid IS NOT NULL THEN pg_catalog.format('prepared transaction %s', prepared_gid)
            ELSE pg_catalog.format('process %s', pid) END,
       pg_catalog.format('It keeps old versions of rows in htable_undo, which has %s.',
                         pg_catalog.pg_size_pretty(bytes)),
       'End that transaction, or let the slot advance.'
FROM htable_mvcc
WHERE bytes > pg_catalog.pg_size_bytes('1 GB') AND oldest_xid IS NOT NULL
  AND (xact_start IS NULL OR pg_catalog.statement_timestamp() - xact_start > '5 minutes')
UNION ALL
SELECT alert, pg_catalog.format('database %s', pg_catalog.current_database()), cause, remedy
FROM htable_backup_health(), LATERAL (VALUES
  ('no backup', obstacle, 'Remove the cause, and call htable_backup with your usual ttl.'),
  ('failed renewal', renewal_error,
   'Remove the cause, whose details are in the server log, and call htable_backup with your usual ttl.'),
  ('fence', fence,
   'Call htable_restore, on a standby after its promotion. '
   'Call htable_backup_take_over instead only if the original is stopped and has no later COMMIT.'),
  ('large log',
   CASE WHEN log_bytes > pg_catalog.pg_size_bytes('10 GB')
        THEN pg_catalog.format('Table htable_backup.log has %s.', pg_catalog.pg_size_pretty(log_bytes)) END,
   'The log reaches back to the last two called backups until they expire, so call htable_backup daily. '
   'VACUUM FULL htable_backup.log then returns the space, and blocks writers meanwhile.')
) AS backups (alert, cause, remedy)
WHERE cause IS NOT NULL
UNION ALL
SELECT 'failed rows', pg_catalog.format('mirror %s', local_table), last_error,
       'As its owner, correct what htable_mirror_errors lists, and call htable_mirror_retry.'
FROM htable_mirrors
WHERE state = 'incomplete'
UNION ALL
-- Brief lags and locks are normal.
SELECT 'stalled mirror', pg_catalog.format('mirror %s', local_table),
       pg_catalog.concat_ws(E'\n', pg_catalog.format('Its state is "%s".', state), last_error, warning),
       CASE state WHEN 'stopped' THEN 'Check htable_fdw.mirror_database, max_worker_processes and the server log.'
                  WHEN 'blocked' THEN 'End the transaction that locks its tables or rows.'
                  ELSE 'Remove the cause, and the mirror catches up. If you no longer need it, call htable_mirror_end.'
       END
FROM htable_mirrors
WHERE state <> 'incomplete' AND (state IN ('stopped', 'failed') OR warning IS NOT NULL OR delay > '1 minute');
GRANT SELECT ON htable_alerts TO pg_monitor;
COMMENT ON VIEW htable_alerts IS 'lists what an operator must act on, with the cause and the remedy';
