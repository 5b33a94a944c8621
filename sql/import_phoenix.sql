--
-- IMPORT FOREIGN SCHEMA of tables that Apache Phoenix made: what its catalogue
-- says of them becomes the declaration (sql/fixtures/import_phoenix.cells).
-- The sandbox's locale C.UTF-8 sorts by bytes, so by default no column needs COLLATE "C".
--
\getenv quorum HTABLE_QUORUM
\getenv srcdir PG_ABS_SRCDIR
CREATE SCHEMA import_phoenix;
SET search_path = import_phoenix, public;
\set ECHO none
\i :srcdir/sql/include/common.sql
\set ECHO all
CREATE SERVER hb_import FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum :'quorum', use_remote_estimate 'off');
CREATE USER MAPPING FOR CURRENT_USER SERVER hb_import;
-- the options and columns of all foreign tables of a schema
CREATE FUNCTION declared(in_schema text) RETURNS TABLE (tab text, col text, type text, options text) LANGUAGE sql AS $$
  SELECT relname, attname, type, array_to_string(options, ', ')
  FROM (SELECT relname, attnum, attname,
               format_type(atttypid, atttypmod) || CASE WHEN attcollation = '"C"'::regcollation THEN ' COLLATE "C"' ELSE '' END ||
               CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END AS type, attfdwoptions AS options
        FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid
        WHERE relnamespace = in_schema::regnamespace AND attnum > 0 AND relkind = 'f'
        UNION ALL
        SELECT relname, 0, NULL, NULL, ftoptions
        FROM pg_class JOIN pg_foreign_table ON ftrelid = pg_class.oid WHERE relnamespace = in_schema::regnamespace) AS d
  ORDER BY relname COLLATE "C", attnum
$$;
\pset format unaligned
\pset null '-'

CREATE SCHEMA phx;
IMPORT FOREIGN SCHEMA regress FROM SERVER hb_import INTO phx OPTIONS (case 'lower');
SELECT * FROM declared('phx');

-- rows as Phoenix has them
SELECT * FROM phx.orders ORDER BY id, at DESC;
SELECT id, at, amount FROM phx.orders WHERE id = 1 AND at > '2024-02-01' ORDER BY id, at DESC;
SELECT id, more FROM phx.orders_more ORDER BY id;
\x on
SELECT * FROM phx.types;
SELECT * FROM phx.names;
\x off
SELECT * FROM phx.one_cell ORDER BY k;
-- A table with a conditional TTL was skipped, but can be declared by hand.
CREATE FOREIGN TABLE phx.defaults (
  k text OPTIONS (column ':key') NOT NULL,
  v integer OPTIONS (column '0:\x80\x0B', missing '\x80\x00\x00\x05'), w integer OPTIONS (column '0:\x80\x0C')
) SERVER hb_import OPTIONS (table_name 'REGRESS.DEFAULTS', encoding 'phoenix', row_marker '0:\x00\x00\x00\x00');
SELECT * FROM phx.defaults;
SELECT * FROM phx.indexed;
SELECT * FROM phx.key_only ORDER BY a;
SELECT * FROM phx.tenants WHERE t = 'acme';
SELECT * FROM phx.mapped;

-- A table with a ROW_TIMESTAMP is read-only, and the error says why.  Indexes leave a table writable.
SELECT outcome('INSERT INTO phx.by_time VALUES (''b'', now(), ''c'')');
SELECT outcome('UPDATE phx.by_time SET v = ''d''');
SELECT outcome('DELETE FROM phx.by_time');
SELECT outcome('TRUNCATE phx.by_time');
SELECT table_name, is_insertable_into FROM information_schema.tables WHERE table_schema = 'phx' AND table_name IN ('by_time', 'indexed') ORDER BY 1;
INSERT INTO phx.tenants VALUES ('acme', 2, 'two');
SELECT * FROM phx.tenants ORDER BY t, k;
DELETE FROM phx.tenants WHERE k = 2;

-- keys for tools that look for them in comments
SELECT format('COMMENT ON FOREIGN TABLE %s IS %L', attrelid::regclass,
              '@primaryKey ' || string_agg(quote_ident(attname), ',' ORDER BY attnum))
FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
WHERE relnamespace = 'phx'::regnamespace AND 'column=:key' = ANY (attfdwoptions)
GROUP BY attrelid ORDER BY 1 \gexec
SELECT obj_description('phx.orders'::regclass);

-- names as Phoenix has them; some tables; views in other schemas than their tables
CREATE SCHEMA kept;
IMPORT FOREIGN SCHEMA "REGRESS" LIMIT TO ("NAMES", "mapped", "none") FROM SERVER hb_import INTO kept OPTIONS (source 'phoenix');
IMPORT FOREIGN SCHEMA regress2 FROM SERVER hb_import INTO kept;
SELECT tab, col, type FROM declared('kept');
SELECT count(*) FROM kept."ELSEWHERE";

-- the collation "C" on request; a view with a condition is skipped even if it is named
CREATE SCHEMA phx_c;
IMPORT FOREIGN SCHEMA "REGRESS" LIMIT TO ("INDEXED", "ORDERS_SOME") FROM SERVER hb_import INTO phx_c OPTIONS (collation 'C');
SELECT * FROM declared('phx_c');

-- a schema that is a namespace of HBase, with a table that Phoenix does not know
CREATE SCHEMA mapped;
IMPORT FOREIGN SCHEMA regress_mapped FROM SERVER hb_import INTO mapped OPTIONS (case 'lower');
SELECT tab, options FROM declared('mapped') WHERE col IS NULL;
SELECT * FROM mapped.t;

-- tables without a schema are in "default", beside HBase's own; those of schemas are not
IMPORT FOREIGN SCHEMA "default" LIMIT TO ("REGRESS_NO_SCHEMA", "REGRESS.ORDERS", "SYSTEM.CATALOG", regress_join) FROM SERVER hb_import INTO kept;
SELECT * FROM kept."REGRESS_NO_SCHEMA";
-- all are HBase's tables
CREATE SCHEMA hbase_only;
IMPORT FOREIGN SCHEMA "default" LIMIT TO ("REGRESS.NAMES") FROM SERVER hb_import INTO hbase_only OPTIONS (source 'hbase');
SELECT * FROM declared('hbase_only');

-- what is broken, or not known here, keeps nothing else out
CREATE SCHEMA broken;
IMPORT FOREIGN SCHEMA regress_broken FROM SERVER hb_import INTO broken;
SELECT * FROM declared('broken');

-- What other programs have written reads as in Phoenix, which checks sizes only when it writes.
CREATE SCHEMA phx_shared;
IMPORT FOREIGN SCHEMA regress_shared FROM SERVER hb_import INTO phx_shared OPTIONS (case 'lower');
SELECT * FROM declared('phx_shared');
SELECT * FROM phx_shared.mapped ORDER BY k;
SELECT k, ok, seen, flags, note, code FROM phx_shared.named ORDER BY k;
CREATE FUNCTION keys_where(tab text, condition text, OUT keys text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT string_agg(k, '' '' ORDER BY k) FROM phx_shared.%I WHERE %s', tab, condition) INTO keys;
END
$$;
SELECT condition, keys_where('mapped', condition) AS mapped, keys_where('named', condition) AS named
FROM unnest(ARRAY['ok', 'NOT ok', 'ok <> true', 'ok > false', 'seen', $$note > 'longer'$$,
                  $$note = 'longer than five'$$, $$code = 'ab'$$, $$code <> 'ab'$$, $$code IN ('ab', 'x')$$,
                  $$code <= 'ab'$$, $$code >= 'ab'$$, $$code LIKE 'ab %'$$, $$code ~ '^ab '$$]) AS condition;
SELECT * FROM phx_shared.flag_key WHERE f;
-- A table keeps its scale, which rounds what is written.  The hint leads to the value.
SELECT outcome('SELECT price FROM phx_shared.named');
ALTER FOREIGN TABLE phx_shared.named ALTER price TYPE numeric;
SELECT price FROM phx_shared.named WHERE k = 'a';
-- Writes keep Phoenix's sizes and bytes.  In mode through, a condition on Phoenix's own true needs no lookup.
SELECT outcome($$INSERT INTO phx_shared.named (k, note) VALUES ('d', 'too long')$$);
INSERT INTO phx_shared.named (k, ok, note, code) VALUES ('d', true, 'short', 'x');
CREATE FOREIGN TABLE phx_shared.bytes (k text OPTIONS (column ':key'), "OK" bytea, "CODE" bytea)
  SERVER hb_import OPTIONS (table_name 'REGRESS_SHARED.NAMED', family 'd', encoding 'binary');
SELECT * FROM phx_shared.bytes WHERE k = 'd';
SET htable_fdw.write_mode = 'through';
SELECT fact($$UPDATE phx_shared.named SET note = 'taken' WHERE k = 'd' AND ok$$, 'HBase RPCs') =
       fact($$UPDATE phx_shared.named SET note = 'taken' WHERE k = 'd' AND note = 'taken'$$, 'HBase RPCs') AS as_cheap;
UPDATE phx_shared.named SET ok = false WHERE k IN ('a', 'c') AND ok;
RESET htable_fdw.write_mode;
SELECT k, ok, note FROM phx_shared.named ORDER BY k;
INSERT INTO phx_shared.arrays VALUES ('a', '{1.255}', '{abc}') RETURNING *;
SELECT outcome($$INSERT INTO phx_shared.arrays (k, tags) VALUES ('b', '{abcd}')$$);
-- The declarations of earlier releases still fit the catalog.
ALTER FOREIGN TABLE phx_shared.named ALTER note OPTIONS (DROP phoenix_type, DROP length);
ALTER FOREIGN TABLE phx_shared.named ALTER note TYPE varchar(5) COLLATE "C";
UPDATE phx_shared.named SET note = 'old' WHERE k = 'd' RETURNING note;
SELECT outcome('SELECT note FROM phx_shared.named');

-- what goes wrong
\t on
SELECT outcome('IMPORT FOREIGN SCHEMA nothing FROM SERVER hb_import INTO broken');
SELECT outcome('IMPORT FOREIGN SCHEMA nothing FROM SERVER hb_import INTO broken OPTIONS (source ''hbase'')');
SELECT outcome('IMPORT FOREIGN SCHEMA nothing FROM SERVER hb_import INTO broken OPTIONS (source ''phoenix'')');
SELECT outcome('IMPORT FOREIGN SCHEMA regress FROM SERVER hb_import INTO broken OPTIONS (source ''phoenix'', shape ''cells'')');
SELECT outcome('IMPORT FOREIGN SCHEMA regress FROM SERVER hb_import INTO broken OPTIONS (source ''hive'')');
SELECT outcome('IMPORT FOREIGN SCHEMA regress FROM SERVER hb_import INTO broken OPTIONS (case ''upper'')');
SELECT outcome('ALTER FOREIGN TABLE phx.by_time OPTIONS (SET read_only_reason '''')');
\t off

SET client_min_messages = warning;
DROP SERVER hb_import CASCADE;
DROP SCHEMA import_phoenix, phx, phx_c, kept, mapped, hbase_only, broken, phx_shared CASCADE;
