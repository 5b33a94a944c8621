-- Snapshots are read from their files: rows, plans, rights and refusals.  No HBase needed.
-- tools/make-snapshots has made the files.
\set SHOW_CONTEXT never
-- The server reads a copy, since it may lack access to the source directory.
\set tree `mktemp -d /tmp/htable_fdw.XXXXXX`
\setenv TREE :tree
\! cd "$PG_ABS_SRCDIR" && cp -R --parents examples/snapshot sql/fixtures/snapshots "$TREE" && chmod -R a+rX,u+w "$TREE"
-- Files that have just been changed are not cached, and would be counted again.
\! sleep 0.2
\set example file:// :tree /examples/snapshot
\set fixtures file:// :tree /sql/fixtures/snapshots
CREATE SCHEMA snapshot;
SET search_path = snapshot, public;
SET jit = off;
CREATE SERVER snapshot_example FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'example');
CREATE SERVER snapshot_fixtures FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage :'fixtures');

-- without what differs from one export, tree or PostgreSQL to the next
CREATE FUNCTION plan(query text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  line text;
BEGIN
  FOR line IN EXECUTE 'EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF, BUFFERS OFF) ' || query LOOP
    CONTINUE WHEN line ~ 'Memory|Workers Launched';
    RETURN NEXT regexp_replace(line, ' \(actual.*|(taken|Bytes:) .*', '\1');
  END LOOP;
END $$;
CREATE FUNCTION failure(query text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE query;
  RETURN 'none';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || regexp_replace(SQLERRM, '"/[^"]*"', '"..."');
END $$;

-- rows, without a user mapping
CREATE FOREIGN TABLE person (
  id text OPTIONS (column ':key') COLLATE "C", nama text NOT NULL, umur int OPTIONS (encoding 'binary'),
  source text OPTIONS (column 'attr:source'), at bigint OPTIONS (column ':timestamp')
) SERVER snapshot_example OPTIONS (table_name 'people', family 'cf', snapshot 'monday');
SELECT * FROM person WHERE id BETWEEN 'p002999' AND 'p003002';
SELECT source, count(*), sum(umur) FROM person GROUP BY 1 ORDER BY 1;
SELECT id FROM person ORDER BY id DESC LIMIT 2;
SELECT i, (SELECT nama FROM person WHERE id = 'p00' || i) FROM unnest('{3000,1001,9999,1000,3000}'::int[]) AS i;

-- keys, families and times leave files unread; conditions on cells stay here, and the LIMIT behind them
SELECT plan($$SELECT * FROM person$$);
SELECT plan($$SELECT nama FROM person WHERE id = 'p000042'$$);
SELECT plan($$SELECT * FROM person WHERE at > 1735689600000 + 3990 * 1000$$);
SELECT plan($$SELECT id FROM person WHERE umur = 42 LIMIT 2$$);
SELECT count(*), (SELECT count(*) FILTER (WHERE umur = 42) FROM person) AS the_same FROM person WHERE umur = 42;

-- the past
BEGIN;
SET LOCAL htable_fdw.as_of = '2024-06-01 00:00+00';
SELECT id, umur, at FROM person WHERE id < 'p000030';
ROLLBACK;
BEGIN;
ALTER FOREIGN TABLE person OPTIONS (ADD past_reads 'warn');
SET LOCAL htable_fdw.as_of = '2024-06-01 00:00+00';
SELECT id, umur, at FROM person WHERE id < 'p000030';
ROLLBACK;

-- workers, cursors and partitions
BEGIN ISOLATION LEVEL SERIALIZABLE;
SET LOCAL parallel_setup_cost = 0;
ALTER FOREIGN TABLE person OPTIONS (parallel_workers '2');
SELECT p FROM plan('SELECT count(*), sum(umur) FROM person') AS p WHERE p ~ 'Parallel|Rows';
SELECT count(*), sum(umur) FROM person;
DECLARE people CURSOR FOR SELECT id FROM person ORDER BY id;
FETCH people;
SELECT htable_disconnect_all(), (SELECT count(*) FROM htable_get_connections());
FETCH people;
CLOSE people;
CREATE TABLE everybody (LIKE person) PARTITION BY RANGE (id);
CREATE TABLE newcomer PARTITION OF everybody FOR VALUES FROM ('q') TO (MAXVALUE);
ALTER TABLE everybody ATTACH PARTITION person FOR VALUES FROM (MINVALUE) TO ('q');
INSERT INTO everybody VALUES ('q1', 'new');
SELECT count(*) FROM everybody;
SELECT p FROM plan('SELECT id FROM everybody ORDER BY id LIMIT 10') AS p WHERE p ~ 'Append|Foreign|Rows';
SELECT failure($$INSERT INTO everybody VALUES ('p1', 'new')$$);
ROLLBACK;

-- statistics, checks and import
ANALYZE person;
SELECT reltuples FROM pg_class WHERE oid = 'person'::regclass;
SELECT * FROM htable_check_table('person', NULL);
-- Packagers run this test in any locale, on which an import's collation and its notice would depend.
IMPORT FOREIGN SCHEMA monday FROM SERVER snapshot_example INTO snapshot OPTIONS (types 'guess', collation 'default');
SELECT * FROM people LIMIT 1;
DROP FOREIGN TABLE people;
IMPORT FOREIGN SCHEMA monday FROM SERVER snapshot_example INTO snapshot OPTIONS (columns 'maps', collation 'default');
SELECT * FROM people LIMIT 1;
ALTER FOREIGN TABLE people OPTIONS (key_prefix 'p0012');
ANALYZE people;
SELECT reltuples FROM pg_class WHERE oid = 'people'::regclass;

-- each encoding and compression, links, references and a bulk load: the cells of HBase's own scans
CREATE FOREIGN TABLE kinds (
  k text OPTIONS (column ':key'), f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'),
  at bigint OPTIONS (column ':timestamp'), type text OPTIONS (column ':type'), v text OPTIONS (column ':value')
) SERVER snapshot_fixtures OPTIONS (snapshot 'kinds', shape 'cells');
PREPARE same AS
  SELECT count(*), string_agg(concat_ws(E'\t', k, f, q, at, translate(lower(type), ' _', ''), coalesce(v, '')) || E'\n', '')
                   = lower(pg_read_file(:'tree' || '/sql/fixtures/snapshots/kinds.' || $1)) AS same FROM kinds;
EXECUTE same('dump');
ALTER FOREIGN TABLE kinds OPTIONS (raw 'on');
EXECUTE same('dump-raw');

-- what only HBase reads; other families of the same table can be read
CREATE FOREIGN TABLE refused (q text) SERVER snapshot_fixtures OPTIONS (snapshot 'refused', family 'plain');
TABLE refused;
SELECT family, failure(format('ALTER FOREIGN TABLE refused OPTIONS (SET family %L); TABLE refused', family))
  FROM unnest('{mob,behavior,acl,labels,tags,none}'::text[]) AS family;
ALTER FOREIGN TABLE refused OPTIONS (SET family 'mob');
TABLE refused;

-- nothing is written, and what is declared must fit
SELECT failure(query) FROM unnest(ARRAY[
  $$INSERT INTO person VALUES ('x', 'y')$$, $$UPDATE person SET umur = 1 WHERE id = 'p000001'$$, 'DELETE FROM person', 'TRUNCATE person',
  'TABLE person FOR UPDATE', $$SELECT htable_mirror('person', 'x')$$, $$SELECT htable_list_tables('snapshot_example')$$,
  $$ALTER FOREIGN TABLE person OPTIONS (DROP snapshot); TABLE person$$,
  $$ALTER FOREIGN TABLE person OPTIONS (SET snapshot 'tuesday'); TABLE person$$,
  $$ALTER FOREIGN TABLE person OPTIONS (SET snapshot '../monday')$$,
  $$ALTER FOREIGN TABLE person OPTIONS (DROP table_name); TABLE person$$,
  $$ALTER FOREIGN TABLE person OPTIONS (cache_blocks 'on')$$,
  $$ALTER SERVER snapshot_example OPTIONS (DROP storage); TABLE person$$,
  $$ALTER SERVER snapshot_example OPTIONS (SET storage 'hdfs://namenode/hbase')$$,
  $$ALTER SERVER snapshot_example OPTIONS (quorum 'localhost')$$,
  $$ALTER SERVER snapshot_example OPTIONS (max_response_size '64kB'); TABLE person$$,
  $$IMPORT FOREIGN SCHEMA ".." FROM SERVER snapshot_example INTO snapshot$$,
  $$IMPORT FOREIGN SCHEMA monday FROM SERVER snapshot_example INTO snapshot OPTIONS (source 'phoenix')$$]) AS query;

-- remote storages are checked without a connection, and no message quotes a URL that may have a secret
SELECT options, failure(format('CREATE SERVER snapshot_remote FOREIGN DATA WRAPPER htable_fdw OPTIONS (%s); DROP SERVER snapshot_remote', options))
  FROM unnest(ARRAY[
    $$storage 'swebhdfs://a,b:1/c', auth 'kerberos', tls_ca '/a', proxy 'http://p:3128'$$, $$storage 's3://b', region 'eu-west-1', tls_ca '/a'$$,
    $$storage 's3://b'$$, $$storage 's3://b', endpoint 'http://a', tls_ca '/a'$$, $$storage 's3://b', endpoint 'a'$$,
    $$storage 's3://b', region 'a.b/'$$, $$storage 's3://b', region 'a', auth 'kerberos'$$, $$storage 'webhdfs://a', region 'a'$$,
    $$storage 'webhdfs://a', tls 'on'$$, $$storage 'webhdfs://a', proxy 'https://a'$$, $$storage 'file:///', rpc_timeout '1s'$$,
    $$quorum 'a', proxy 'http://a'$$]) AS options;
CREATE SERVER snapshot_remote FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'hdfs://nn1:8020/hbase');
CREATE SERVER snapshot_remote FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 's3://key:secret@bucket');
CREATE SERVER snapshot_remote FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 's3://bucket', endpoint 'http://127.0.0.1:1');
CREATE USER MAPPING FOR PUBLIC SERVER snapshot_remote OPTIONS (profile 'backup');
CREATE USER MAPPING FOR PUBLIC SERVER snapshot_remote OPTIONS (credentials_file '/none');
CREATE FOREIGN TABLE remote (q text) SERVER snapshot_remote OPTIONS (snapshot 'monday', family 'a');
BEGIN;
ALTER SERVER snapshot_remote OWNER TO pg_read_server_files;
TABLE remote;
ROLLBACK;
DROP SERVER snapshot_remote CASCADE;

-- only who may read the server's files names them; GRANT does the rest
CREATE ROLE regress_snapshot_reader;
GRANT ALL ON SCHEMA snapshot TO regress_snapshot_reader;
GRANT USAGE ON FOREIGN SERVER snapshot_fixtures TO regress_snapshot_reader;
GRANT SELECT ON person TO regress_snapshot_reader;
ALTER SERVER snapshot_example OWNER TO regress_snapshot_reader;
ALTER FOREIGN TABLE people OWNER TO regress_snapshot_reader;
DROP FOREIGN TABLE kinds;
PREPARE declare AS SELECT failure(query) FROM unnest(ARRAY[
  $$ALTER SERVER snapshot_example OPTIONS (SET storage 'file:///')$$,
  $$ALTER FOREIGN TABLE people OPTIONS (DROP key_prefix)$$,
  $$CREATE FOREIGN TABLE mine () SERVER snapshot_fixtures OPTIONS (snapshot 'kinds')$$,
  $$IMPORT FOREIGN SCHEMA kinds FROM SERVER snapshot_fixtures INTO snapshot OPTIONS (collation 'default')$$]) AS query;
SET ROLE regress_snapshot_reader;
SELECT count(*) FROM person;
EXECUTE declare;
RESET ROLE;
GRANT pg_read_server_files TO regress_snapshot_reader;
SET ROLE regress_snapshot_reader;
EXECUTE declare;
RESET ROLE;

SET client_min_messages = warning;
DROP SCHEMA snapshot CASCADE;
DROP SERVER snapshot_example, snapshot_fixtures;
DROP ROLE regress_snapshot_reader;
\! rm -r "$TREE"
