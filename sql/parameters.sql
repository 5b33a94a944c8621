--
-- Parameters as drivers declare them: a generic plan sends LIMIT and conditions to
-- HBase also where PostgreSQL casts the parameter, or the column.  The fixture must be
-- new: rows stay.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA parameters;
SET search_path = parameters, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
-- Runs a query of $1 (and so on) by a generic plan, once for each list of arguments, on the
-- foreign tables @... and on local ones, f... and l...: whether they agree each time, what becomes of the
-- clauses and the LIMIT, and the most rows that HBase sends.
CREATE FUNCTION run(types text, query text, VARIADIC args text[])
RETURNS TABLE (parameters text, asked text, same boolean, clauses text, "limit" text, sent bigint) LANGUAGE plpgsql AS $$
DECLARE
  a text;
  one text;
  other text;
BEGIN
  parameters := types;
  asked := query;
  same := true;
  EXECUTE format('PREPARE far (%s) AS SELECT array_agg(q)::text FROM (%s) AS q', types, replace(query, '@', 'f'));
  EXECUTE format('PREPARE near (%s) AS SELECT array_agg(q)::text FROM (%s) AS q', types, replace(query, '@', 'l'));
  FOREACH a IN ARRAY args LOOP
    EXECUTE format('EXECUTE far (%s)', a) INTO one;
    EXECUTE format('EXECUTE near (%s)', a) INTO other;
    same := same AND one IS NOT DISTINCT FROM other;
    sent := greatest(sent, fact(format('EXECUTE far (%s)', a), 'HBase Rows'));
  END LOOP;
  clauses := clauses(format('EXECUTE far (%s)', a));
  "limit" := shown(format('EXECUTE far (%s)', a), 'HBase Limit');
  DEALLOCATE far;
  DEALLOCATE near;
  RETURN NEXT;
END $$;
\set ECHO all
CREATE SERVER parameters_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER parameters_hbase;
CREATE FOREIGN TABLE f (
  id text OPTIONS (column ':key') COLLATE "C",
  i4 int OPTIONS (encoding 'binary'),
  i8 bigint OPTIONS (encoding 'binary'),
  v varchar(20) COLLATE "C",
  ts timestamp OPTIONS (encoding 'binary'),
  tz timestamptz OPTIONS (encoding 'binary')
) SERVER parameters_hbase OPTIONS (table_name 'regress_parameters', family 'cf');
-- no 4: it begins as the stand-in of a MOB family does, and is sent along when the master answers late
CREATE TABLE l AS
  SELECT 'r' || to_char(i, 'FM000') AS id, CASE i WHEN 4 THEN 2 ELSE i END AS i4, (CASE WHEN i % 10 = 0 THEN 9007199254740992 + i / 10 - 8 ELSE i END)::bigint AS i8,
    (i || '')::varchar(20) AS v, timestamp '2024-03-30 12:00' + i * interval '15 min' AS ts, timestamptz '2024-03-30 12:00+0' + i * interval '15 min' AS tz
  FROM generate_series(1, 160) AS i;
INSERT INTO f TABLE l;
CREATE FOREIGN TABLE fkey (
  ts timestamp OPTIONS (column ':key', encoding 'binary'),
  n bigint OPTIONS (column ':key', encoding 'binary'),
  s text
) SERVER parameters_hbase OPTIONS (table_name 'regress_parameters_key', family 'cf');
CREATE TABLE lkey AS SELECT ts, i8 + n AS n, i8::text AS s FROM l, generate_series(0, 1) AS n WHERE ts > '2024-03-30 23:00' AND ts < '2024-03-31 05:00';
INSERT INTO fkey TABLE lkey;
CREATE FOREIGN TABLE fday (
  d date OPTIONS (column ':key', encoding 'phoenix'),
  h date OPTIONS (encoding 'hive')
) SERVER parameters_hbase OPTIONS (table_name 'regress_parameters_day', family 'cf');
CREATE TABLE lday AS SELECT date '2024-03-25' + i AS d, date '2024-03-25' + i AS h FROM generate_series(1, 12) AS i;
INSERT INTO fday TABLE lday;
CREATE FOREIGN TABLE times (id text OPTIONS (column ':key') COLLATE "C", at timestamptz OPTIONS (column ':timestamp'), ms bigint OPTIONS (column ':as_of'))
  SERVER parameters_hbase OPTIONS (table_name 'regress_parameters', family 'cf', past_reads 'allow');
SET plan_cache_mode = force_generic_plan;

-- LIMIT and OFFSET are bigints
SELECT (run(t, 'SELECT id FROM @ ORDER BY id LIMIT $1', '3', '0')).* FROM unnest('{smallint,int,bigint,numeric,float8}'::text[]) AS t;
SELECT * FROM run('int, int', 'SELECT id FROM @ ORDER BY id LIMIT $1 OFFSET $2', '3, 2', '3, NULL');
SELECT * FROM run('int, int', 'SELECT id FROM @ ORDER BY id LIMIT $1 OFFSET $2', 'NULL, 150');
SELECT * FROM run('int, int', 'SELECT id FROM @ ORDER BY id LIMIT $1 OFFSET $1 * ($2 - 1)', '3, 1', '3, 2');
SELECT * FROM run('text', 'SELECT id FROM @ ORDER BY id LIMIT $1::int', $$'4'$$);
SELECT same, "limit" IS NOT NULL AS has_limit, sent FROM run('int', 'SELECT id FROM @ ORDER BY id LIMIT (SELECT $1 + 1)', '3');
SELECT * FROM run('int', 'SELECT n, id FROM generate_series(1, $1) AS n, LATERAL (SELECT id FROM @ ORDER BY id LIMIT n) AS r', '4');
-- what may differ from one evaluation to the next stays here, as does what would run twice
SELECT shown('SELECT id FROM f LIMIT 1 + random()', 'HBase Limit');
SELECT * FROM run('int', 'SELECT id FROM @ ORDER BY id LIMIT CASE WHEN $1 IN (SELECT i4 FROM l) THEN 2 END', '3');
PREPARE bad (int) AS SELECT id FROM f LIMIT 10 / $1;
EXECUTE bad (0);
EXECUTE bad (-1);
EXECUTE bad (5);

-- pages keep their plan; where a filter decides how much is read, each is planned for its values
RESET plan_cache_mode;
PREPARE page (text, int) AS SELECT id FROM f WHERE id > $1 ORDER BY id LIMIT $2;
PREPARE page_behind (text, int) AS SELECT upper(id) FROM f WHERE id < $1 ORDER BY id DESC LIMIT 5 OFFSET $2;
PREPARE page_filtered (text, int) AS SELECT id FROM f WHERE id > $1 AND i4 <> 7 ORDER BY id LIMIT $2;
SELECT name, sum(fact(format('EXECUTE %s (%L, 2)', name, 'r100'), 'HBase Rows')) AS sent
FROM pg_prepared_statements, generate_series(1, 8) WHERE name LIKE 'page%' GROUP BY name ORDER BY name;
SELECT name, generic_plans > 0 AS kept FROM pg_prepared_statements WHERE name LIKE 'page%' ORDER BY name;
SET plan_cache_mode = force_generic_plan;
-- what is no page: a count of the region servers, a join, tables with heirs, a union
CREATE TABLE heir () INHERITS (f);
CREATE FOREIGN TABLE fsized (id text OPTIONS (column ':key')) SERVER parameters_hbase
  OPTIONS (table_name 'regress_parameters', family 'cf', use_remote_estimate 'on');
UPDATE pg_class SET reltuples = 100000 WHERE oid = 'fsized'::regclass;
PREPARE counted (int) AS SELECT count(*) FROM fsized LIMIT $1;
PREPARE joined (int) AS SELECT a.id FROM ONLY f AS a JOIN ONLY f AS b USING (id) ORDER BY id LIMIT $1;
PREPARE inherited (int) AS SELECT id FROM f ORDER BY id LIMIT $1;
PREPARE united (int) AS SELECT id FROM ONLY f UNION ALL SELECT id FROM ONLY f ORDER BY id LIMIT $1;
EXECUTE counted (1);
EXECUTE joined (1);
EXECUTE inherited (1);
EXECUTE united (1);
DROP TABLE heir;

-- numbers; a bigint that is compared as a double is one of several
SELECT (run(t, format('SELECT id FROM @ WHERE %s %s $1', c, o), '7', '0', 'NULL', '7')).*
FROM unnest('{smallint,bigint,numeric,float4,float8}'::text[]) AS t, unnest('{i4,i8}'::text[]) AS c, unnest('{=,<}'::text[]) AS o ORDER BY c, o, t;
SELECT (run('float8', format('SELECT id FROM @ WHERE i8 %s $1', o), VARIADIC array_agg((9007199254740992 + i)::text))).*
FROM unnest('{=,<,<=,>,>=,<>}'::text[]) AS o, generate_series(-10, 12) AS i GROUP BY o ORDER BY o;
SELECT (run(t || '[]', 'SELECT id FROM @ WHERE i8 = ANY ($1)', $$'{3,4,NULL}'$$, $$'{}'$$, 'NULL', $$'{3}'$$)).*
FROM unnest('{smallint,int,numeric,float8}'::text[]) AS t;

-- strings
SELECT (run(t, format('SELECT id FROM @ WHERE %s = $1', c), $$'r007'$$, $$'7'$$, 'NULL', $$'r007'$$)).*
FROM unnest('{text,varchar}'::text[]) AS t, unnest('{id,v}'::text[]) AS c ORDER BY c, t;
SELECT (run(t || '[]', format('SELECT id FROM @ WHERE %s = ANY ($1)', c), $$'{r007,7}'$$)).*
FROM unnest('{text,varchar}'::text[]) AS t, unnest('{id,v}'::text[]) AS c ORDER BY c, t;
SELECT * FROM run('varchar', 'SELECT id FROM @ WHERE id LIKE $1', $$'r00%'$$);

-- moments, also where clocks are put forward (on 31 March), or back
SET timezone = 'Europe/Berlin';
SELECT (run(t, format('SELECT id FROM @ WHERE %s < $1', c), quote_literal('2024-03-31'), quote_literal('2024-03-30 20:00'))).*
FROM unnest('{date,timestamp,timestamptz}'::text[]) AS t, unnest('{ts,tz}'::text[]) AS c ORDER BY c, t;
SELECT (run('timestamptz', format('SELECT ts, n FROM @key WHERE ts %s $1 ORDER BY ts, n', o), VARIADIC array_agg(quote_literal(timestamptz '2024-03-31 01:00' + i * interval '15 min')))).*
FROM unnest('{=,<,<=,>,>=}'::text[]) AS o, generate_series(0, 12) AS i GROUP BY o ORDER BY o;
SELECT (run('timestamptz', format('SELECT id FROM @ WHERE ts %s $1', o), $$'-infinity'$$, $$'infinity'$$, $$'4714-11-24 00:00+00 BC'$$, $$'294276-12-31 23:59+00'$$, 'NULL')).*
FROM unnest('{=,<,>=,<>}'::text[]) AS o ORDER BY o;
SELECT (run(t, format('SELECT d FROM @day WHERE d %s $1', o), quote_literal('2024-03-31'), quote_literal('2024-03-31 12:00'))).*
FROM unnest('{date,timestamp,timestamptz}'::text[]) AS t, unnest('{=,<,<=,>,>=}'::text[]) AS o ORDER BY t, o;
SELECT (run(t, 'SELECT d FROM @day WHERE h = $1', quote_literal('2024-03-31'), quote_literal('2024-03-31 12:00'))).*
FROM unnest('{date,timestamp,timestamptz}'::text[]) AS t;
-- parts of the key behind such a condition
SELECT * FROM run('timestamptz, int', 'SELECT ts, n FROM @key WHERE ts = $1 AND n = $2 ORDER BY ts, n', $$'2024-03-31 01:00', 49$$, $$'2024-03-31 03:00', 57$$);
SELECT * FROM run('timestamptz, float8', 'SELECT ts, n FROM @key WHERE ts = $1 AND n = $2 ORDER BY ts, n', $$'2024-03-31 01:00', 49$$, $$'2024-03-31 03:00', 57$$);
SELECT * FROM run('timestamptz, int', 'SELECT ts, n FROM @key WHERE (ts, n) > ($1, $2) ORDER BY ts, n', $$'2024-03-31 01:00', 49$$, $$'2024-03-31 03:00', 57$$);
SELECT * FROM run('timestamp, float8', 'SELECT ts, n FROM @key WHERE ts = $1 AND n = $2 ORDER BY ts, n', $$'2024-03-31 01:00', 52$$);
-- the time of the cells, and the moment as of which they are read
PREPARE since (date) AS SELECT id FROM times WHERE at > $1 AND ms = 1000;
PREPARE as_of (int) AS SELECT id FROM times WHERE ms = $1;
SELECT clauses('EXECUTE since (current_date + 2)'), fact('EXECUTE since (current_date + 2)', 'HBase Rows') AS sent;
SELECT clauses('EXECUTE as_of (1000)'), fact('EXECUTE as_of (1000)', 'HBase Rows') AS sent;

-- dates of Hive against moments
SELECT (run(t, format('SELECT d FROM @day WHERE h %s $1', o), $$'2024-03-31'$$, $$'2024-03-31 12:00'$$, $$'2024-03-30 23:59'$$)).*
FROM unnest('{timestamp,timestamptz}'::text[]) AS t, unnest('{<,<=,>,>=}'::text[]) AS o ORDER BY t, o;
SELECT (run('timestamptz', format('SELECT d FROM @day WHERE h %s $1', o), $$'-infinity'$$, $$'infinity'$$, $$'4714-11-24 00:00+00 BC'$$, $$'294276-12-31 23:59+00'$$)).*
FROM unnest('{=,<,>=}'::text[]) AS o ORDER BY o;
-- a numeric that is compared as a double is one of several
CREATE FOREIGN TABLE fmixed (k numeric OPTIONS (column ':key', encoding 'ordered'), n numeric, c char(4) COLLATE "C")
  SERVER parameters_hbase OPTIONS (table_name 'regress_parameters_mixed', family 'cf', encoding 'phoenix');
CREATE TABLE lmixed AS SELECT k, k AS n, ('c' || i)::char(4) AS c
  FROM generate_series(-5, 5) AS i, generate_series(-1, 1) AS j, trim_scale(i * 0.1 + j * 1e-20) AS k;
INSERT INTO fmixed TABLE lmixed;
SELECT (run('float8', format('SELECT k FROM @mixed WHERE %s %s $1 ORDER BY k', c, o), '0.1', '-0.3', '0')).*
FROM unnest('{k,n}'::text[]) AS c, unnest('{=,<,<=,>,>=,<>}'::text[]) AS o ORDER BY c, o;
SELECT bool_and(r.same) FROM unnest('{k,n}'::text[]) AS c, unnest('{=,<,<=,>,>=}'::text[]) AS o, unnest('{float4,float8}'::text[]) AS t,
  run(t, format('SELECT k FROM @mixed WHERE %s %s $1 ORDER BY k', c, o), '0.1', '0.5', $$'NaN'$$, $$'Infinity'$$, $$'-Infinity'$$) AS r;
-- blanks at the end count in a text, but not in a char(n); current_user is a name
SELECT (run(t, format('SELECT k FROM @mixed WHERE c %s $1 ORDER BY k', o), $$'c1'$$, $$'c1 '$$, $$'c1      '$$, $$'too long'$$, $$''$$)).*
FROM unnest('{text,varchar}'::text[]) AS t, unnest('{=,<,<>,::text ~~}'::text[]) AS o ORDER BY t, o;
SELECT * FROM run('text[]', 'SELECT k FROM @mixed WHERE c = ANY ($1) ORDER BY k', $$'{c1,"c2 ",NULL}'$$);
SELECT (run('name', format('SELECT id FROM @ WHERE %s = $1', c), $$'r007'$$, $$'7'$$, 'NULL')).* FROM unnest('{id,v}'::text[]) AS c;
SELECT * FROM run('name[]', 'SELECT id FROM @ WHERE id = ANY ($1)', $$'{r007,r009}'$$);
