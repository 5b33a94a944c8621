--
-- Encoding "phoenix": cells and row keys as Apache Phoenix writes them
-- (sql/fixtures/phoenix.cells, whose bytes are those of Phoenix's own classes).
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
SET client_min_messages = warning;
CREATE SCHEMA phoenix;
SET search_path = phoenix, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER hb_phoenix FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER hb_phoenix;

-- cells of every type; columns are numbered from 11 on
CREATE FOREIGN TABLE types (
	k text OPTIONS (column ':key') COLLATE "C",
	"tinyint" int2 OPTIONS (column '0:\x80\x0B', phoenix_type 'TINYINT'),
	"smallint" int2 OPTIONS (column '0:\x80\x0C'),
	"integer" int4 OPTIONS (column '0:\x80\x0D'),
	"bigint" int8 OPTIONS (column '0:\x80\x0E'),
	utinyint int2 OPTIONS (column '0:\x80\x0F', phoenix_type 'UNSIGNED_TINYINT'),
	usmallint int2 OPTIONS (column '0:\x80\x10', phoenix_type 'UNSIGNED_SMALLINT'),
	uint int4 OPTIONS (column '0:\x80\x11', phoenix_type 'UNSIGNED_INT'),
	ulong int8 OPTIONS (column '0:\x80\x12', phoenix_type 'unsigned_long'),
	"float" float4 OPTIONS (column '0:\x80\x13'),
	"double" float8 OPTIONS (column '0:\x80\x14'),
	ufloat float4 OPTIONS (column '0:\x80\x15', phoenix_type 'UNSIGNED_FLOAT'),
	udouble float8 OPTIONS (column '0:\x80\x16', phoenix_type 'UNSIGNED_DOUBLE'),
	"decimal" numeric OPTIONS (column '0:\x80\x17'),
	"boolean" bool OPTIONS (column '0:\x80\x18'),
	"date" timestamptz OPTIONS (column '0:\x80\x19', phoenix_type 'DATE'),
	"time" timestamp OPTIONS (column '0:\x80\x1A', phoenix_type 'TIME'),
	"timestamp" timestamptz OPTIONS (column '0:\x80\x1B'),
	udate timestamptz OPTIONS (column '0:\x80\x1C', phoenix_type 'UNSIGNED_DATE'),
	utime timestamptz OPTIONS (column '0:\x80\x1D', phoenix_type 'UNSIGNED_TIME'),
	utimestamp timestamptz OPTIONS (column '0:\x80\x1E', phoenix_type 'UNSIGNED_TIMESTAMP'),
	"varchar" text OPTIONS (column '0:\x80\x1F') COLLATE "C",
	"char" char(4) OPTIONS (column '0:\x80\x20') COLLATE "C",
	"binary" bytea OPTIONS (column '0:\x80\x21', phoenix_type 'BINARY', length '3'),
	"varbinary" bytea OPTIONS (column '0:\x80\x22')
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
\x on
SELECT * FROM types WHERE k IN ('full', 'zero', 'last') ORDER BY k;
\x off
-- no bytes are NULL in every type; a row with nothing else is there by its empty cell
SELECT k, num_nulls(VARIADIC ARRAY["tinyint", "smallint"]) AS n, "varchar" IS NULL AS is_null, "timestamp" FROM types WHERE k IN ('null', 'bare', 'old') ORDER BY k;
SELECT count(*), count("varchar"), count("integer") FROM types;
EXPLAIN (VERBOSE, COSTS OFF) SELECT "integer" FROM types;
-- the same bytes as other types
CREATE FOREIGN TABLE others (
	k text OPTIONS (column ':key') COLLATE "C",
	wide int8 OPTIONS (column '0:\x80\x0B', phoenix_type 'TINYINT'),
	"date" date OPTIONS (column '0:\x80\x19'),
	"time" time OPTIONS (column '0:\x80\x1A'),
	plain timestamp OPTIONS (column '0:\x80\x1B'),
	ms timestamp(3) OPTIONS (column '0:\x80\x1B'),
	"decimal" numeric(7,3) OPTIONS (column '0:\x80\x17'),
	digits numeric(7,2) OPTIONS (column '0:\x80\x17'),
	"varchar" varchar(5) OPTIONS (column '0:\x80\x1F')
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix', encoding 'phoenix');
SELECT k, wide, "date", "time", plain, "decimal" FROM others WHERE k IN ('full', 'zero') ORDER BY k;
-- a precision is a promise: nothing is rounded
SELECT outcome('SELECT ' || c || ' FROM others WHERE k = ''full''') FROM unnest('{ms,digits,"varchar"}'::text[]) AS c;
SELECT ms FROM others WHERE k = 'zero';

-- conditions on cells, held against a copy
CREATE TABLE l_types (LIKE types);
INSERT INTO l_types SELECT * FROM types;
SELECT * FROM probe('types', 'l_types', ARRAY[
  '"tinyint" = -1', '"smallint" > 0', '"integer" <= 42', '"integer" <> 42', '"bigint" IN (0, 1234567890123)', 'utinyint < 100', 'uint > -1', 'uint < -1', 'ulong >= 42.5',
  '"float" = 0', '"float" <= 0', '"double" > 3', '"double" = ''Infinity''', 'ufloat < 0', 'ufloat <= 0', 'udouble >= 0', 'udouble > -5', '"float" = ''NaN''',
  '"decimal" = 12.3450', '"decimal" < 0', '"decimal" > -12345678901234567890123456789012345678901234567890', '"decimal" < 1e130', '"decimal" > ''-Infinity''', '"decimal" = ''NaN''', '"decimal" <> 0',
  '"boolean"', 'NOT "boolean"', '"boolean" IS FALSE', '"date" = ''2024-01-02 03:04:05.678+00''', '"date" > ''2024-01-02 03:04:05.6775+00''', '"time" < ''2000-01-01''',
  '"timestamp" = ''2024-01-02 03:04:05.678123+00''', '"timestamp" = ''2024-01-02 03:04:05.678+00''', '"timestamp" <= ''2024-01-02 03:04:05.678+00''', '"timestamp" > ''2024-01-02 03:04:05.678+00''', '"timestamp" <> ''2024-01-02 03:04:05.678+00''',
  'utimestamp < ''1960-01-01''', 'utimestamp >= ''1960-01-01''', 'udate <= ''infinity''',
  '"varchar" = ''a''', '"varchar" = ''''', '"varchar" <> ''a''', '"varchar" < ''b''', '"varchar" <= ''a''', '"varchar" >= ''''', '"varchar" LIKE ''k%''', '"varchar" LIKE ''%''', '"varchar" LIKE ''a''',
  '"char" = ''ab''', '"char" = ''ab  ''', '"char" = ''''', '"char" <> ''ab''', '"char" < ''abcd''', '"char" >= ''ab''', '"char" = ''abcdefg''', '"char" = U&''\00e9''',
  '"binary" = ''\x010200''', '"binary" = ''\x0102''', '"binary" > ''\x0102''', '"varbinary" < ''\xde''',
  '"integer" IS NULL', '"integer" IS NOT NULL', '"varchar" IS NULL', '"varchar" IS NOT NULL', '"integer" = 42 OR "varchar" = ''a''']);
SELECT k FROM others WHERE "date" = '2024-01-02' OR "date" < '1970-01-01' ORDER BY k;
SELECT k FROM others WHERE "date" > '2024-01-02' OR "date" <= '1970-01-01' ORDER BY k;
SELECT clauses('SELECT k FROM others WHERE ' || c) FROM unnest(ARRAY['"date" = ''2024-01-02''', '"time" = ''03:04:05.678''']) AS c;

-- bytes that Phoenix does not write
CREATE FOREIGN TABLE bad (
	k text OPTIONS (column ':key') COLLATE "C",
	"tinyint" int2 OPTIONS (column 'x:\x80\x0B', phoenix_type 'TINYINT'), "integer" int4 OPTIONS (column 'x:\x80\x0D'),
	uint int4 OPTIONS (column 'x:\x80\x11', phoenix_type 'UNSIGNED_INT'), ulong int8 OPTIONS (column 'x:\x80\x12', phoenix_type 'UNSIGNED_LONG'),
	"float" float4 OPTIONS (column 'x:\x80\x13'), ufloat float4 OPTIONS (column 'x:\x80\x15', phoenix_type 'UNSIGNED_FLOAT'),
	"decimal" numeric OPTIONS (column 'x:\x80\x17'), "boolean" bool OPTIONS (column 'x:\x80\x18'), "date" timestamptz OPTIONS (column 'x:\x80\x19', phoenix_type 'DATE'),
	"timestamp" timestamptz OPTIONS (column 'x:\x80\x1B'), "varchar" text OPTIONS (column 'x:\x80\x1F'), "char" char(4) OPTIONS (column 'x:\x80\x20'),
	"binary" bytea OPTIONS (column 'x:\x80\x21', phoenix_type 'BINARY', length '3')
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix', encoding 'phoenix');
SELECT k, outcome(format('SELECT %I FROM bad WHERE k = %L', c, k))
  FROM unnest('{tinyint,integer,uint,float,ufloat,decimal,decimal,boolean,date,timestamp,timestamp,timestamp,varchar,varchar,char,char,binary,ulong}'::text[]) WITH ORDINALITY AS v (c, n),
       LATERAL (SELECT 'x' || to_char(n, 'FM00') AS k) AS w ORDER BY n;
ALTER FOREIGN TABLE bad OPTIONS (ADD on_bad_value 'null');
SELECT count(*), count("tinyint"), count("integer"), count("timestamp"), count("char"), count("varchar") FROM bad;

-- row keys of every form: each key after a letter of its own; `desc` parts are in descending order
CREATE FUNCTION key_table(prefix text, parts text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  columns text;
BEGIN
  SELECT string_agg(format('k%s %s OPTIONS (column '':key''%s%s)%s', i, regexp_replace(part, ' (desc|BINARY|not null)', '', 'g'),
                           CASE WHEN part ~ 'desc' THEN ', "order" ''desc''' END, CASE WHEN part ~ 'BINARY' THEN ', phoenix_type ''BINARY'', length ''3''' END,
                           CASE WHEN part ~ 'text' THEN ' COLLATE "C"' END || CASE WHEN part ~ 'not null' THEN ' NOT NULL' ELSE '' END), ', ' ORDER BY i)
    INTO columns FROM unnest(parts) WITH ORDINALITY AS p (part, i);
  EXECUTE format('CREATE FOREIGN TABLE keys_%s (%s, n int4 OPTIONS (column ''0:\x80\x0B'')) SERVER hb_phoenix
    OPTIONS (table_name ''regress_phoenix_keys'', encoding ''phoenix'', row_marker ''0:\x00\x00\x00\x00'', key_prefix %L)', prefix, columns, prefix);
END $$;
CREATE FUNCTION keys(prefix text, parts text[]) RETURNS SETOF text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM key_table(prefix, parts);
  RETURN QUERY EXECUTE format('SELECT t::text FROM keys_%s AS t ORDER BY n', prefix);
END $$;
SELECT keys('a', '{int4,text,int8}');
SELECT keys('b', '{text,text,text}');
SELECT keys('c', '{text desc,text}');
SELECT keys('d', '{text,text desc}');
SELECT keys('e', '{text desc,int4 desc}');
SELECT keys('f', '{text,text desc,text desc}');
SELECT keys('g', '{int4 desc,numeric,char(4)}');
SELECT keys('h', '{numeric,numeric desc}');
SELECT keys('i', '{bytea BINARY,bytea}');
-- keys that end too early, go on, or lack a separator
SELECT key_table('x', '{int4,text,int8}');
SELECT outcome(format('SELECT k1 FROM keys_x WHERE k1 %s', c)) FROM unnest(ARRAY['< 1', '= 1 AND k2 IS NULL', '= 1 AND k2 = ''a'' AND k3 < 0', '= 1 AND k2 = ''a'' AND k3 >= 0']) AS c;
SELECT key_table('y', '{text desc,text desc}');
SELECT outcome(format('SELECT k1 FROM keys_y WHERE k1 %s', c)) FROM unnest(ARRAY['= ''x'' AND k2 < ''b''', '= ''x'' AND k2 = ''y''', 'IS NOT NULL']) AS c;

-- written again, cell by cell and byte by byte, the empty cell included
CREATE FOREIGN TABLE raw_read (k bytea OPTIONS (column ':key'), q bytea OPTIONS (column ':qualifier'), v bytea OPTIONS (column ':value'))
  SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_keys', shape 'cells');
CREATE FOREIGN TABLE raw_written (k bytea OPTIONS (column ':key'), q bytea OPTIONS (column ':qualifier'), v bytea OPTIONS (column ':value'))
  SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_dml', shape 'cells');
DO $$
DECLARE
  t text;
BEGIN
  FOREACH t IN ARRAY '{a,b,c,d,e,f,g,h,i}'::text[] LOOP
    EXECUTE format('CREATE TEMP TABLE l ON COMMIT DROP AS SELECT * FROM keys_%s', t);
    EXECUTE format('ALTER FOREIGN TABLE keys_%s OPTIONS (SET table_name ''regress_phoenix_dml'')', t);
    EXECUTE format('INSERT INTO keys_%s SELECT * FROM l', t);
    DROP TABLE l;
  END LOOP;
END $$;
SELECT count(*) FROM raw_written;
SELECT differences('SELECT * FROM raw_written', 'SELECT * FROM raw_read WHERE k < ''j''');
-- what no key of Phoenix can be
SELECT outcome('INSERT INTO keys_b VALUES (''x'', '''', ''z'', 1)');
SELECT outcome('INSERT INTO keys_a VALUES (NULL, ''x'', 1, 1)');
SELECT outcome('INSERT INTO keys_h VALUES (-1e125, 1, 1)');
SELECT outcome('INSERT INTO keys_h VALUES (1, 1e125, 1)');
SELECT outcome('INSERT INTO keys_h VALUES (1, 1e126, 1)');
SELECT outcome('INSERT INTO keys_g VALUES (1, 12345678901234567890123456789012345678.9, ''x'', 1)');
SELECT outcome('INSERT INTO keys_g VALUES (1, 1, ''é'', 1)');
SELECT outcome('INSERT INTO keys_i VALUES (''\x0102'', ''\x00'', 1)');

-- keys of several parts: conditions on leading parts are ranges, on all of them single keys; NULL sorts first
CREATE FOREIGN TABLE path (
	a text OPTIONS (column ':key') COLLATE "C", b text OPTIONS (column ':key', "order" 'desc') COLLATE "C",
	c numeric OPTIONS (column ':key'), n int OPTIONS (column '0:\x80\x0B')
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_path', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
CREATE TABLE l_path (a text COLLATE "C", b text COLLATE "C", c numeric, n int);
INSERT INTO l_path SELECT a, b, c, row_number() OVER (ORDER BY x, y, z)
  FROM unnest(ARRAY[NULL, U&'\0001', 'a', U&'a\0001', 'ab', 'b']) WITH ORDINALITY AS a (a, x), unnest('{NULL,xyz,xy,x,a}'::text[]) WITH ORDINALITY AS b (b, y),
       unnest('{NULL,-12.5,-12,0,0.5,1,100}'::numeric[]) WITH ORDINALITY AS c (c, z) WHERE num_nulls(a, b, c) < 3;
INSERT INTO path SELECT * FROM l_path;
SELECT outcome('INSERT INTO path VALUES (NULL, '''', NULL, 1)');
SELECT differences('TABLE path', 'TABLE l_path');
SELECT * FROM probe('path', 'l_path', ARRAY['a IS NULL', 'a IS NOT NULL', 'a = ''a''', 'a = ''''', 'a < ''ab''', 'a <= ''a''', 'a > ''a''', 'a >= ''a''', 'a >= ''''', 'a < ''''', 'a LIKE ''a%''', 'a LIKE ''%''', 'a ^@ ''ab''',
  'a = ''a'' AND b IS NULL', 'a = ''a'' AND b IS NOT NULL', 'a = ''a'' AND b = ''xy''', 'a = ''a'' AND b < ''xy''', 'a = ''a'' AND b <= ''xy''', 'a = ''a'' AND b > ''xy''', 'a = ''a'' AND b >= ''xy''', 'a = ''a'' AND b LIKE ''xy%''', 'a = ''a'' AND b LIKE ''%''',
  'a IS NULL AND b IS NULL', 'a IS NULL AND b IS NULL AND c = 0', 'a = ''a'' AND b IS NULL AND c IS NULL', 'a = ''a'' AND b = ''x'' AND c IS NULL', 'a = ''a'' AND b = ''x'' AND c IS NOT NULL', 'a = ''a'' AND b IS NULL AND c IS NOT NULL',
  'a = ''a'' AND b = ''x'' AND c = 0.50', 'a = ''a'' AND b = ''x'' AND c < 0', 'a = ''a'' AND b = ''x'' AND c >= -12.25', 'a = ''a'' AND b = ''x'' AND c > 1e200', 'a = ''a'' AND b IS NULL AND c <= 0',
  'a IN (''a'', ''b'', ''c'') AND (b IS NULL OR b = ''x'')', 'a = ''a'' AND (b IS NULL OR b > ''xy'')', 'a = ''a'' AND b = ''a'' AND (c IS NULL OR c > 0)', 'a = ''a'' AND (b = ''xy'' OR b < ''b'') AND c = 1',
  '(a, b) > (''a'', ''xy'')', '(a, b) <= (''a'', ''xy'')', '(a, b, c) > (''a'', ''xy'', 0)', '(a, b, c) <= (''a'', ''xy'', 0)', '(a, c) > (''a'', 0)', '(a, b) IN ((''a'', ''x''), (''ab'', ''a''))',
  'a IS NULL OR a = ''b''', 'a IS NULL OR a > ''ab''', 'b = ''x''', 'a = ''a'' AND c = 0']);
CREATE FUNCTION sorts(query text) RETURNS text LANGUAGE sql AS $$
  SELECT CASE WHEN plan_of(query, '')::text LIKE '%Sort%' THEN 'sort, ' ELSE '' END || shown(query, 'HBase Direction')
$$;
SELECT o, sorts('SELECT * FROM path ' || o) FROM unnest(ARRAY['ORDER BY a', 'ORDER BY a NULLS FIRST', 'ORDER BY a DESC', 'ORDER BY a DESC NULLS LAST',
  'ORDER BY a NULLS FIRST, b DESC', 'ORDER BY a NULLS FIRST, b DESC, c NULLS FIRST', 'ORDER BY a DESC NULLS LAST, b NULLS LAST, c DESC NULLS LAST', 'ORDER BY a NULLS FIRST, b', 'WHERE a = ''a'' ORDER BY b DESC', 'WHERE a = ''a'' ORDER BY b', 'WHERE a = ''a'' ORDER BY b NULLS LAST',
  'WHERE a = ''a'' AND b = ''x'' ORDER BY c NULLS FIRST']) AS o;
SELECT array_agg(n) = (SELECT array_agg(n) FROM l_path) AS in_order FROM (SELECT n FROM path ORDER BY a NULLS FIRST, b DESC, c NULLS FIRST) AS q;
SELECT array_agg(n) = (SELECT array_agg(n ORDER BY n DESC) FROM l_path) AS in_order FROM (SELECT n FROM path ORDER BY a DESC NULLS LAST, b NULLS LAST, c DESC NULLS LAST) AS q;

-- CHAR(n): SQL compares without the blanks at the end, and so do the bytes of a key
CREATE FOREIGN TABLE site (
	host char(3) OPTIONS (column ':key') COLLATE "C", day date OPTIONS (column ':key', "order" 'desc'), kind char(2) OPTIONS (column ':key', "order" 'desc') COLLATE "C",
	n int OPTIONS (column '0:\x80\x0B')
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_site', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
CREATE TABLE l_site (host char(3) COLLATE "C", day date, kind char(2) COLLATE "C", n int);
INSERT INTO l_site SELECT h, d, k, row_number() OVER (ORDER BY x, y, z) FROM unnest(ARRAY['', ' a', 'a', 'a b', 'a!', 'ab', 'abc', 'b']) WITH ORDINALITY AS h (h, x),
  unnest('{2024-02-29,1970-01-01,1969-12-31}'::date[]) WITH ORDINALITY AS d (d, y), unnest(ARRAY['x', 'a!', 'a', '']) WITH ORDINALITY AS k (k, z);
INSERT INTO site SELECT * FROM l_site;
SELECT * FROM probe('site', 'l_site', ARRAY['host = ''a''', 'host = ''a  ''', 'host < ''a''', 'host <= ''a''', 'host > ''a''', 'host >= ''a!''', 'host > ''abcd''', 'host <= ''abcd''', 'host = ''abcd''',
  'host < U&''a\0001''', 'host >= U&''a\0001''', 'host > U&''\00e9''', 'host = ''a'' AND day = ''1970-01-01''', 'host = ''a'' AND day < ''1970-01-01''', 'host = ''a'' AND day = ''1970-01-01'' AND kind = ''a''',
  'host IN (''a'', ''ab'') AND day >= ''1970-01-01''', '(host, day) > (''a'', ''1970-01-01'')']);
SELECT o, sorts('SELECT * FROM site ' || o) FROM unnest(ARRAY['ORDER BY host, day DESC', 'ORDER BY host DESC, day', 'ORDER BY host, day DESC, kind DESC', 'WHERE host = ''a'' ORDER BY day']) AS o;
SELECT array_agg(n) = (SELECT array_agg(n) FROM l_site) AS in_order FROM (SELECT n FROM site ORDER BY host, day DESC) AS q;
SELECT outcome('INSERT INTO site VALUES (U&''a\0001'', ''2024-01-01'', ''x'', 1)');

-- rows are written as Phoenix writes them: with the empty cell, and '' as NULL
CREATE FOREIGN TABLE dml (
	id int OPTIONS (column ':key') NOT NULL, name text OPTIONS (column '0:\x80\x0B') COLLATE "C", amount numeric(10,2) OPTIONS (column 'A:\x80\x0C'),
	at timestamptz(3) OPTIONS (column '0:\x80\x0D'), must text OPTIONS (column '0:\x80\x0E') DEFAULT 'x' NOT NULL
) SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_rows', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
INSERT INTO dml VALUES (1, 'a', 12.3, '2024-01-02 03:04:05.678+00'), (2, '', NULL, NULL), (-1, NULL, -1, 'epoch');
SELECT * FROM dml ORDER BY id;
SELECT outcome('INSERT INTO dml VALUES (1, ''b'')');
SELECT outcome('INSERT INTO dml VALUES (3, ''b'', 1, NULL, '''')');
SELECT outcome('INSERT INTO types (k, "date") VALUES (''n'', ''2024-01-02 03:04:05.6785+00'')');
SELECT outcome('INSERT INTO types (k, uint) VALUES (''n'', -1)');
UPDATE dml SET name = '' WHERE id = 1 RETURNING name;
UPDATE dml SET amount = amount * 2, name = 'z' WHERE amount > 0 RETURNING *;
DELETE FROM dml WHERE id < 0;
CREATE FOREIGN TABLE raw_dml (k bytea OPTIONS (column ':key'), f text OPTIONS (column ':family'), q bytea OPTIONS (column ':qualifier'), v bytea OPTIONS (column ':value'))
  SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_rows', shape 'cells');
SELECT * FROM raw_dml ORDER BY k, f, q;
EXPLAIN (VERBOSE, COSTS OFF) INSERT INTO dml VALUES (4, 'b');
EXPLAIN (VERBOSE, COSTS OFF) SELECT id, name FROM dml WHERE id = 1 AND name > 'a' AND at < now() ORDER BY id;

-- counters: in mode through HBase adds to a BIGINT or UNSIGNED_LONG that has a value, under the row's lock
CREATE FOREIGN TABLE counter (id int OPTIONS (column ':key') NOT NULL, n int8 OPTIONS (column '0:\x80\x0F'), u int8 OPTIONS (column '0:\x80\x10', phoenix_type 'UNSIGNED_LONG'))
  SERVER hb_phoenix OPTIONS (table_name 'regress_phoenix_rows', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00', write_mode 'through');
INSERT INTO counter VALUES (11, -5, 5), (12, 9223372036854775806, 9223372036854775807), (13, NULL, NULL), (14, -9223372036854775808, 0);
EXPLAIN (COSTS OFF) UPDATE counter SET n = n + 1 WHERE id = 11;
UPDATE counter SET n = n + 7 WHERE id = 11 RETURNING id, n;
UPDATE counter SET n = n - 3 WHERE id IN (11, 13, 99) RETURNING id, n;
UPDATE counter SET u = u - 5 WHERE id = 11 RETURNING u;
UPDATE counter SET n = n + 1 WHERE id IN (12, 14) RETURNING n;
SELECT outcome(format('UPDATE counter SET %s WHERE id = %s', s, id)) FROM (VALUES ('n = n + 1', 12), ('n = n - 2', 14), ('u = u + 1', 12), ('u = u - 1', 11), ('u = u - (-9223372036854775808)', 11), ('u = u + (-9223372036854775808)', 12), ('n = n - (-9223372036854775808)', 14)) AS v (s, id);
SELECT * FROM counter WHERE id > 10 ORDER BY id;

-- declarations that make no sense
CREATE FUNCTION declared(columns text, options text DEFAULT '') RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  result := outcome(format('CREATE FOREIGN TABLE declared (%s) SERVER hb_phoenix OPTIONS (family ''0'', encoding ''phoenix''%s)', columns, options));
  IF result <> '0 rows' THEN RETURN result; END IF;
  result := outcome('EXPLAIN SELECT * FROM declared');
  DROP FOREIGN TABLE declared;
  RETURN CASE WHEN result ~ '^\d+ rows' THEN 'good' ELSE result END;
END $$;
SELECT declared(c) FROM unnest(ARRAY['a int OPTIONS (phoenix_type ''BIGINT'')', 'a int OPTIONS (phoenix_type ''SERIAL'')', 'a uuid', 'a text OPTIONS (phoenix_type ''CHAR'', length ''3'')',
  'a bytea OPTIONS (phoenix_type ''BINARY'')', 'a bpchar', 'a bpchar OPTIONS (phoenix_type ''CHAR'', length ''3'')', 'a char(3) OPTIONS (phoenix_type ''CHAR'', length ''4'')', 'a int OPTIONS (encoding ''binary'', phoenix_type ''INTEGER'')',
  'a text OPTIONS (column '':key'', terminator ''#'')', 'a text OPTIONS (column '':key'', length ''4'')', 'a int OPTIONS (column '':key''), b int OPTIONS (column '':key'', encoding ''binary'')',
  'a bytea OPTIONS (column '':key''), b int OPTIONS (column '':key'')', 'a bytea OPTIONS (column '':key'', "order" ''desc'')', 'a jsonb OPTIONS (column ''0:'', phoenix_type ''VARCHAR'')']) AS c;

DROP SCHEMA phoenix CASCADE;
DROP SERVER hb_phoenix CASCADE;
