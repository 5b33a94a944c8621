--
-- Conditions on cells, which run on the region servers: each finds what it finds in a
-- local table, whatever versions, absent, empty and undecodable cells there are.
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA filters;
SET search_path = filters, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\getenv all HTABLE_TEST_ALL
\if :{?all}
SET filters.all_switches = on;
\endif
\set ECHO all
CREATE SERVER filters_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER filters_hbase;

-- tables f and l, with the same rows
\set server filters_hbase
\set ECHO none
\i :srcdir/sql/include/filters.sql
\set ECHO all
SELECT differences('TABLE f', 'TABLE l'), count(*), count(i2), count(i4), count(i8), count(f4), count(f8), count(bo), count(ts), count(u), count(t), count(by), count(n) FROM f;

-- the same table with few columns, where whole families are read; and wide, with a mark that all rows but three have
CREATE FOREIGN TABLE few (
  id text OPTIONS (column ':key') COLLATE "C", i4 int4 OPTIONS (column 'a:i4'), f8 float8 OPTIONS (column 'a:f8'), bo bool OPTIONS (column 'b:bo'),
  t text OPTIONS (column 'b:t') COLLATE "C", n int OPTIONS (column 'a:n', encoding 'text')
) SERVER filters_hbase OPTIONS (table_name 'regress_filters', encoding 'binary');
DO $$ BEGIN EXECUTE (
  SELECT format('CREATE FOREIGN TABLE wide (id text OPTIONS (column '':key'') COLLATE "C", i4 int4 OPTIONS (column ''a:i4''), f8 float8 OPTIONS (column ''a:f8''), bo bool OPTIONS (column ''b:bo''), t text OPTIONS (column ''b:t'') COLLATE "C", n int OPTIONS (column ''a:n'', encoding ''text''), %s) SERVER filters_hbase OPTIONS (table_name ''regress_filters'', encoding ''binary'', row_marker ''a:mark'', local_definition ''{}'')',
    string_agg(format('w%s text OPTIONS (column ''%s:w%s'')', i, CASE i % 2 WHEN 0 THEN 'a' ELSE 'b' END, i), ', ')) FROM generate_series(1, 40) AS i);
END $$;
CREATE VIEW marked AS SELECT * FROM wide WHERE id NOT IN ('r05', 'r17', 'r30');
CREATE VIEW lmarked AS SELECT * FROM l WHERE id NOT IN ('r05', 'r17', 'r30');
-- nothing but the tested column
CREATE FOREIGN TABLE narrow (id text OPTIONS (column ':key') COLLATE "C", i4 int4 OPTIONS (column 'a:i4')) SERVER filters_hbase OPTIONS (table_name 'regress_filters', encoding 'binary');
CREATE VIEW lnarrow AS SELECT id, i4 FROM l WHERE id <> 'r05' AND id <> 'r17';

-- other forms of conditions.  `wrong` names what differs from the local table: other
-- columns, a count, the other direction, reads by key, a LIMIT, a switch turned off
CREATE FUNCTION wrong_parts(f regclass, l regclass, columns text[], condition text, switches bool) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  wrong text[] := '{}';
  here text := format('SELECT id FROM %s WHERE %s', f, condition);
  there text := format('SELECT id FROM %s WHERE %s', l, condition);
  part text;
  keys text;
BEGIN
  EXECUTE format('SELECT string_agg(quote_literal(id), '', '') FROM %s', l) INTO keys;
  FOREACH part IN ARRAY columns || 'count(*)'::text LOOP
    IF differences(format('SELECT %s FROM %s WHERE %s', part, f, condition), format('SELECT %s FROM %s WHERE %s', part, l, condition)) <> 0 THEN
      wrong := wrong || part;
    END IF;
  END LOOP;
  IF differences(format('(SELECT %s FROM %s WHERE %s ORDER BY id DESC)', columns[1], f, condition), format('SELECT %s FROM %s WHERE %s', columns[1], l, condition)) <> 0 THEN wrong := wrong || 'reversed'::text; END IF;
  IF differences(format('SELECT id FROM %s WHERE id IN (%s) AND (%s)', f, keys, condition), there) <> 0 THEN wrong := wrong || 'by key'::text; END IF;
  IF differences(format('(%s ORDER BY id LIMIT 3)', here), format('(%s ORDER BY id LIMIT 3)', there)) <> 0 THEN wrong := wrong || 'limited'::text; END IF;
  FOR part IN SELECT name FROM pg_settings WHERE switches AND name LIKE 'htable\_fdw.enable\_%' AND name !~ 'mirror' ORDER BY 1 LOOP
    PERFORM set_config(part, 'off', true);
    IF differences(here, there) <> 0 THEN wrong := wrong || part; END IF;
    PERFORM set_config(part, 'on', true);
  END LOOP;
  RETURN nullif(array_to_string(wrong, ', '), '');
END $$;
-- (switches with every third condition, or HTABLE_TEST_ALL)
CREATE FUNCTION tried(f regclass, l regclass, columns text[], conditions text[], switches bool)
RETURNS TABLE (condition text, rows bigint, wrong text, sent bigint, pushed text, existence text) LANGUAGE plpgsql AS $$
DECLARE
  one text;
  number int := 0;
BEGIN
  FOREACH condition IN ARRAY conditions LOOP
    number := number + 1;
    one := format('SELECT id FROM %s WHERE %s', f, condition);
    EXECUTE format('SELECT count(*) FROM %s WHERE %s', l, condition) INTO rows;
    wrong := wrong_parts(f, l, columns, condition, switches AND (number % 3 = 0 OR current_setting('filters.all_switches', true) = 'on'));
    sent := fact(one, 'HBase Rows');
    pushed := clauses(one);
    existence := shown(one, 'Row Existence');
    RETURN NEXT;
  END LOOP;
END $$;
SELECT ARRAY['i4 = 7', 'i4 IS NULL', 'i4 IS NOT NULL', 't IS NULL', 't = ''''', 'i4 IN (7, -5)', 'i4 IN (7, NULL)', 'i4 NOT IN (7, -5)', 'i4 NOT IN (7, NULL)', 'i4 = ANY (''{}'')', 'i4 <> ALL (''{}'')',
  'i4 = ANY (NULL::int[])', 'i4 > ANY (''{0,7}'')', 'i4 > ALL (''{0,1}'')', 'i4 <> ANY (''{0,1}'')', 'i4 BETWEEN -5 AND 0', 'i4 NOT BETWEEN -5 AND 0', 'i4 > 7 AND i4 < 7',
  'i4 = 7 OR t = ''a''', 'i4 = 7 OR t IS NULL', 'i4 IS NULL OR t IS NULL', 'i4 IS NULL AND t IS NULL', 'i4 IS NULL AND t = ''a''', 'i4 IS NOT NULL AND t IS NOT NULL', 'i4 IS NULL AND f8 IS NULL AND bo IS NULL AND t IS NULL',
  '(i4 > 0 AND t > ''a'') OR (i4 < 0 AND t IS NULL) OR f8 = 0', '((i4 > 0 OR t = '''') AND (f8 > 0 OR t IS NULL)) OR i4 = -5', 'NOT (i4 = 7 OR t = ''a'')', 'NOT (i4 = 7 AND t = ''a'')', 'NOT (i4 IS NULL)',
  'NOT (i4 IS NULL AND t > ''a'')', 'bo', 'NOT bo', 'bo IS TRUE', 'bo IS FALSE', 'bo IS NOT TRUE', 'bo IS UNKNOWN', 'bo OR i4 = 7', 'NOT bo AND i4 IS NULL', 'f8 <> 0', 'f8 <> ''NaN''', 'f8 IN (0, ''NaN'')', 'f8 NOT IN (0, ''NaN'', 1.5)',
  'i4 = 7 AND id > ''r20''', 'id > ''r20'' AND t IS NULL', 'id = ''r11'' AND i4 = 7', 'id = ''r11'' AND i4 = 8', 'id = ''r05'' AND i4 IS NULL', 'id = ''r17'' OR i4 = 7', '(id = ''r17'' AND i4 IS NULL) OR (id > ''r30'' AND t = ''a'')',
  '(id > ''r20'' AND i4 = 7) OR t = ''a''', '(n = 7 AND i4 > 0) OR t = ''a''', 'n = 7', 'n IS NULL', 'n IS NULL AND i4 = 7', 'n = 7 OR i4 = 7', 'i4 = n', 'i4 IS DISTINCT FROM 7', 'i4 IS NOT DISTINCT FROM 7', 'i4 + 0 = 7', 'i4 = random()::int * 0 + 7',
  't LIKE ''a%''', 't LIKE ''a_''', 't LIKE ''a%b''', 't LIKE ''ab''', 't LIKE ''''', 't LIKE ''%''', 't LIKE ''_''', 't LIKE ''é%''', 't LIKE ''\a%''', 't ^@ ''a''', 't ^@ ''''', 'starts_with(t, ''日'')', 't NOT LIKE ''a%''', 't COLLATE "en-x-icu" LIKE ''a%''', 't LIKE ''a%'' OR i4 = 7', 't LIKE (SELECT ''a%'')', 't LIKE id', 't || '''' = ''a''', 't COLLATE "en-x-icu" > ''a''', 't COLLATE "en-x-icu" = ''a''', 't::varchar = ''a''', 't::bpchar = ''a''', 'i4::int8 = 7', 'i4::numeric = 7', 'i4::float8 > 0.5', 'coalesce(i4, 7) = 7', '(i4 = 7) IS NOT TRUE', '(i4 = 7) IS TRUE',
  'true', 'NULL::bool', 'i4 = NULL', 'i4 = (SELECT 7)', 't = (SELECT max(t) FROM l)', 'i4 = (SELECT NULL::int)'] AS conditions \gset
SELECT * FROM tried('f', 'l', '{*,id,i4,"t, bo"}', :'conditions', true);
SELECT condition, rows, wrong, sent, existence FROM tried('few', 'l', '{"t, i4",id,bo}', :'conditions', false);
-- (a condition that the planner finds never true has another plan in each version)
SELECT condition, rows, wrong, existence FROM tried('marked', 'lmarked', '{i4}', :'conditions', false)
 WHERE wrong IS NOT NULL OR existence = 'row_marker' AND condition NOT IN ('NULL::bool', 'i4 = NULL');
SELECT * FROM tried('narrow', 'lnarrow', '{*,id,i4}', '{i4 = 7,i4 IS NULL,i4 IS NOT NULL,i4 <> 7,i4 < 0,i4 = 7 OR i4 IS NULL}', true);

-- random trees of conditions: none finds other rows than in the local table
CREATE FUNCTION random_condition(depth int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  leaves text[] := ARRAY['i2 > 0', 'i4 = 7', 'i4 <> 7', 'i4 IS NULL', 'i4 IS NOT NULL', 'i4 IN (7, -5, 0)', 'i4 NOT IN (1, 7)', 'i8 < 5', 'i8 >= -5', 'i8 IS NULL', 'f4 > 0', 'f4 = 0', 'f8 < 0.5', 'f8 <> ''NaN''', 'f8 IS NULL',
    'bo', 'NOT bo', 'bo IS NULL', 'ts > ''1970-01-01''', 'ts IS NULL', 'u > ''7fffffff-ffff-ffff-ffff-fffffffffff0''', 't = ''a''', 't = ''''', 't > ''a''', 't LIKE ''a%''', 't IS NULL', 't <> ''ab''', 't IN (''a'', ''é'')', 'by < ''\x61''', 'by IS NOT NULL',
    'n = 7', 'n IS NULL', 'id > ''r20''', 'id IN (''r05'', ''r17'', ''r30'')', 'i4 = i2', 'i4 IS DISTINCT FROM 7'];
BEGIN
  IF depth = 0 OR random() < 0.2 THEN
    RETURN CASE WHEN random() < 0.2 THEN 'NOT ' ELSE '' END || leaves[1 + floor(random() * cardinality(leaves))::int];
  END IF;
  RETURN format('%s(%s %s %s)', CASE WHEN random() < 0.1 THEN 'NOT ' ELSE '' END, random_condition(depth - 1), CASE WHEN random() < 0.5 THEN 'AND' ELSE 'OR' END, random_condition(depth - 1));
END $$;
SELECT setseed(0.17);
SELECT count(*) AS conditions, string_agg(c, E'\n') FILTER (WHERE differences('SELECT id FROM f WHERE ' || c, 'SELECT id FROM l WHERE ' || c) <> 0) AS wrong,
  string_agg(c, E'\n') FILTER (WHERE differences('SELECT t, bo FROM f WHERE ' || c, 'SELECT t, bo FROM l WHERE ' || c) <> 0) AS wrong_columns
FROM (SELECT random_condition(1 + i % 4) AS c FROM generate_series(1, 300) AS i OFFSET 0) AS q;

-- trap 17: no older version passes
SELECT count(*), count(*) FILTER (WHERE i4 = -5) FROM f WHERE i4 = -5;
-- trap 23: count(*) is the number of rows
SELECT count(*), shown('SELECT count(*) FROM f WHERE i8 > 0', 'HBase Columns') FROM f WHERE i8 > 0;

-- long lists are checked here; those whose length is known only when they are used, again
SELECT format('SELECT id FROM f WHERE i4 IN (%s)', string_agg(i::text, ', ')) AS in32 FROM generate_series(1, 32) AS i \gset
SELECT format('SELECT id FROM f WHERE i4 IN (%s)', string_agg(i::text, ', ')) AS in33 FROM generate_series(1, 33) AS i \gset
SELECT format('SELECT id FROM f WHERE %s', string_agg('i4 = ' || i || ' OR t = ''' || i || '''', ' OR ')) AS or34 FROM generate_series(1, 17) AS i \gset
SELECT clauses(:'in32'), clauses(:'in33'), clauses(:'or34');
:in32;
:in33;
:or34;
-- conditions nested as deep as a filter goes, and deeper
CREATE FUNCTION nested(depth int) RETURNS text LANGUAGE sql AS $$
  SELECT 'SELECT id FROM f WHERE ' || string_agg(CASE i % 2 WHEN 0 THEN '(i4 > 0 AND ' ELSE '(t IS NULL OR ' END, '' ORDER BY i) || 'i4 = 7' || repeat(')', depth) FROM generate_series(1, depth) AS i
$$;
SELECT d, clauses(nested(d)), differences(nested(d), replace(nested(d), 'FROM f', 'FROM l')) FROM unnest('{2,3,15,16,17,30}'::int[]) AS d;

-- right sides are evaluated for each scan: parameters, outer columns, sub-selects
SET plan_cache_mode = force_generic_plan;
PREPARE by_number (int8) AS SELECT id FROM f WHERE i4 >= $1 ORDER BY id LIMIT 4;
EXECUTE by_number (7);
EXECUTE by_number (2147483648);
EXECUTE by_number (-9223372036854775808);
EXECUTE by_number (NULL);
PREPARE by_array (int8[]) AS SELECT id, i4 FROM f WHERE i4 = ANY ($1) ORDER BY id;
EXECUTE by_array ('{-5,NULL,99999999999}');
EXECUTE by_array ('{}');
EXECUTE by_array (NULL);
SELECT array_agg(i) AS many FROM generate_series(-5, 100) AS i WHERE i <> 0 \gset
EXECUTE by_array (:'many');
PREPARE by_none (int8[]) AS SELECT count(*) FROM f WHERE i4 <> ALL ($1);
EXECUTE by_none ('{}');
EXECUTE by_none ('{-5,7}');
EXECUTE by_none ('{-5,7,NULL}');
EXECUTE by_none (:'many');
PREPARE by_text (text) AS SELECT count(*) FROM f WHERE t = $1;
EXECUTE by_text ('');
EXECUTE by_text ('日本');
EXECUTE by_text (NULL);
PREPARE by_bool (bool) AS SELECT count(*) FROM f WHERE bo = $1;
EXECUTE by_bool (true);
EXECUTE by_bool (false);
SELECT clauses('EXECUTE by_number (1)'), clauses('EXECUTE by_array (NULL)'), clauses('EXECUTE by_none (NULL)'), clauses('EXECUTE by_text (NULL)'), clauses('EXECUTE by_bool (NULL)');
RESET plan_cache_mode;
SELECT l.id, (SELECT count(*) FROM f WHERE f.i4 = l.i4 AND f.t > l.t) AS same FROM l WHERE l.i2 = 7 ORDER BY 1;
SELECT l.id, s.* FROM l, LATERAL (SELECT f.id, f.i4 FROM f WHERE f.i4 > l.i2 ORDER BY f.id LIMIT 2) AS s (fid, i4) WHERE l.id < 'r03' ORDER BY 1, 2;
SELECT differences('SELECT l.id, f.id FROM l JOIN f ON f.id = l.id AND f.i4 < l.i8', 'SELECT l.id, f.id FROM l JOIN l AS f ON f.id = l.id AND f.i4 < l.i8');
SET htable_fdw.enable_lookup_join = off;
SET enable_hashjoin = off;
SET enable_mergejoin = off;
SET enable_material = off;
EXPLAIN (COSTS OFF, VERBOSE) SELECT f.id FROM (VALUES ('r01', 1), ('r02', 2)) AS v (id, i) JOIN f ON f.id = v.id AND f.i4 > v.i;
SELECT f.id FROM (VALUES ('r01', -1), ('r02', 2)) AS v (id, i) JOIN f ON f.id = v.id AND f.i4 > v.i;
RESET htable_fdw.enable_lookup_join;
RESET enable_hashjoin;
RESET enable_mergejoin;
RESET enable_material;

-- what EXPLAIN shows
EXPLAIN (COSTS OFF) SELECT id FROM f WHERE i4 = 7 AND n = 7;
EXPLAIN (COSTS OFF, VERBOSE) SELECT count(*) FROM f WHERE i4 > 7;
EXPLAIN (COSTS OFF, VERBOSE) SELECT id FROM f WHERE id > 'a' AND i4 IS NULL LIMIT 2;
EXPLAIN (COSTS OFF, VERBOSE) SELECT id FROM wide WHERE i4 IS NULL AND (t > 'a' OR i4 IN (7, 8));
SET htable_fdw.enable_value_filter = off;
EXPLAIN (COSTS OFF, VERBOSE) SELECT count(*) FROM f WHERE i4 > 7;
RESET htable_fdw.enable_value_filter;

-- a limit travels when nothing is left to check, and a full scan is one for all its filter
SELECT q AS query, coalesce(shown(q, 'HBase Limit'), '-') AS "limit", fact(q, 'HBase Rows') AS sent
FROM unnest(ARRAY['SELECT id FROM f WHERE i4 = 7 LIMIT 1', 'SELECT id FROM f WHERE i4 = 7 AND t IS NULL ORDER BY id DESC LIMIT 1', 'SELECT id FROM f WHERE i4 = 7 AND n = 7 LIMIT 1', 'SELECT id FROM f WHERE i4 = 7 LIMIT 1 OFFSET 1']) AS q;
CREATE FOREIGN TABLE guarded (id text OPTIONS (column ':key') COLLATE "C", i4 int4 OPTIONS (column 'a:i4')) SERVER filters_hbase OPTIONS (table_name 'regress_filters', encoding 'binary', full_scan 'error');
SELECT outcome('SELECT id FROM guarded LIMIT 1'), outcome('SELECT id FROM guarded WHERE i4 = 7 LIMIT 1'), outcome('SELECT id FROM guarded WHERE i4 = 7 AND id > ''r10'' LIMIT 1');

-- no condition moves before a security barrier that it might leak from
CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM f WHERE t = 'a';
SELECT clauses('SELECT id FROM barrier WHERE i4 = 7'), clauses('SELECT id FROM barrier WHERE ts < ''2020-01-01''::timestamp');

-- two columns that show one cell, and a domain
CREATE DOMAIN small AS int CHECK (VALUE < 100);
CREATE FOREIGN TABLE twice (id text OPTIONS (column ':key') COLLATE "C", i4 int4 OPTIONS (column 'a:i4'), bytes bytea OPTIONS (column 'a:i4'), d small OPTIONS (column 'a:i4'))
  SERVER filters_hbase OPTIONS (table_name 'regress_filters', encoding 'binary');
SELECT id, i4, bytes FROM twice WHERE bytes = '\x00000007' AND i4 = 7 ORDER BY id LIMIT 2;
SELECT id, i4 FROM twice WHERE bytes < '\x00000007' AND i4 > 0 ORDER BY id LIMIT 2;
SELECT count(*) FROM twice WHERE d = 7;
SELECT outcome('SELECT count(*) FROM twice WHERE d > 7'), clauses('SELECT count(*) FROM twice WHERE d > 7');

-- cells that do not decode: an error when a row with one passes, whatever is selected; else they are not looked at
CREATE FOREIGN TABLE bad (id text OPTIONS (column ':key') COLLATE "C", i int4, v varchar(3) OPTIONS (encoding 'text') COLLATE "C", t text COLLATE "C", bo bool, x bytea)
  SERVER filters_hbase OPTIONS (table_name 'regress_filters_bad', family 'cf', encoding 'binary');
SELECT c AS condition, found, found = outcome('SELECT FROM bad WHERE ' || c) AND found = outcome('SELECT FROM bad WHERE ' || c || ' LIMIT 20') AND found = outcome('SELECT x FROM bad WHERE ' || c) AS always
FROM unnest(ARRAY['i = 5', 'i > 5 AND i < 8', 'i > 5', 'i < 5', 'i <= -1', 'i BETWEEN 6 AND 100', 'i <> 5', 'i IN (5, 9)', 'i IS NULL', 'i IS NOT NULL', 'i = 5 OR i = -1', 'i = 5 OR i IS NULL', 'v = ''abc''', 'v = ''abcd''', 'v > ''b''', 'v < ''abc''', 'v <> ''b''',
  't = ''x''', 't > ''x''', 't < ''y''', 't = ''''', 't LIKE ''x%''', 'v LIKE ''a%''', 'bo', 'NOT bo', 'bo = false', 'x = ''1''', 'x IS NULL', 'v IS NULL AND i = 5']) AS c, outcome('SELECT id FROM bad WHERE ' || c) AS found;
-- read as NULL: as a local table in which they are NULL
CREATE FOREIGN TABLE forgiving (id text OPTIONS (column ':key') COLLATE "C", i int4, v varchar(3) OPTIONS (encoding 'text') COLLATE "C", t text COLLATE "C", bo bool, x bytea)
  SERVER filters_hbase OPTIONS (table_name 'regress_filters_bad', family 'cf', encoding 'binary', on_bad_value 'null');
CREATE TABLE lforgiving (id text COLLATE "C", i int4, v varchar(3) COLLATE "C", t text COLLATE "C", bo bool, x bytea);
INSERT INTO lforgiving VALUES ('a_good', 5, 'abc', 'x', true, '1'), ('b_null', NULL, NULL, NULL, NULL, '1'), ('c_empty', NULL, '', '', NULL, '1'), ('d_one', NULL, NULL, NULL, NULL, '1'), ('e_three', NULL, NULL, NULL, NULL, '1'),
  ('f_five', NULL, NULL, NULL, NULL, '1'), ('g_eight', NULL, NULL, NULL, NULL, '1'), ('h_eight', NULL, NULL, NULL, NULL, '1'), ('i_three', NULL, NULL, NULL, NULL, '1'), ('j_three', NULL, NULL, NULL, NULL, '1'),
  ('k_five', NULL, NULL, NULL, NULL, '1'), ('l_five', NULL, NULL, NULL, NULL, '1'), ('m_minus', -1, 'b', 'y', false, '1'), ('n_nine', 9, 'zz', 'z', true, '1');
SET client_min_messages = error;
SELECT * FROM tried('forgiving', 'lforgiving', '{*,id,"v, t"}', ARRAY['i = 5', 'i > 5', 'i < 5', 'i <= -1', 'i <> 5', 'i NOT IN (5, 9)', 'i IN (5, 9)', 'i IS NULL', 'i IS NOT NULL', 'i = 5 OR i IS NULL', 'i > 5 OR t > ''x''', 'v = ''abc''', 'v = ''abcd''', 'v <> ''abc''', 'v > ''b''', 'v < ''b''',
  'v IS NULL', 'v IS NOT NULL', 't = ''x''', 't > ''x''', 't < ''y''', 't <> ''x''', 't LIKE ''x%''', 't IS NULL', 'bo', 'NOT bo', 'bo IS NULL', 'x = ''1''', 'x > ''0''', 'x IS NULL', 'x IS NOT NULL', 'i IS NULL AND x = ''1'''], true);
RESET client_min_messages;

\set VERBOSITY terse
DROP SCHEMA filters CASCADE;
DROP SERVER filters_hbase CASCADE;
