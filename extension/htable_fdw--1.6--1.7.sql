/* htable_fdw 1.6 to 1.7 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.7'" to load this file. \quit

CREATE FUNCTION htable_commit_attempts(id bigint, OUT attempts integer, OUT last_error text)
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT STABLE;
COMMENT ON FUNCTION htable_commit_attempts(bigint) IS
  'counts the failed attempts to send a commit of exclusive tables; called by the view htable_incomplete_commits';

CREATE OR REPLACE VIEW htable_incomplete_commits AS
SELECT id, "time", role, tables, local_rolled_back, obstacle,
       pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) "time" AS age,
       -- A session may still have an older library, which lacks the function.  The planner then removes the calls.
       CASE WHEN htable_fdw_version() OPERATOR(pg_catalog.!~) '^1[.][0-6]$'
         THEN (htable_commit_attempts(id)).attempts END AS attempts,
       CASE WHEN htable_fdw_version() OPERATOR(pg_catalog.!~) '^1[.][0-6]$'
         THEN (htable_commit_attempts(id)).last_error END AS last_error
FROM htable_incomplete_commits();

-- The function htable_stat_servers() keeps its columns, since users' views may depend on it.
CREATE FUNCTION htable_stat_servers_1_7(
  OUT server_name text, OUT host text, OUT port integer, OUT connections bigint, OUT connects bigint,
  OUT calls bigint, OUT retries bigint, OUT errors bigint, OUT rows_read bigint, OUT rows_written bigint,
  OUT bytes_sent bigint, OUT bytes_received bigint, OUT connect_ms bigint, OUT scan_ms bigint,
  OUT get_ms bigint, OUT write_ms bigint, OUT other_ms bigint, OUT last_error text, OUT last_error_at timestamptz,
  OUT rows_examined bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION htable_stat_servers_1_7() IS
  'adds rows_examined to htable_stat_servers(); called by the view htable_stat_servers';

CREATE OR REPLACE VIEW htable_stat_servers AS
-- The planner keeps only the branch that the session's library can run.
SELECT * FROM htable_stat_servers_1_7() WHERE htable_fdw_version() OPERATOR(pg_catalog.!~) '^1[.][0-6]$'
UNION ALL
SELECT *, NULL FROM htable_stat_servers() WHERE htable_fdw_version() OPERATOR(pg_catalog.~) '^1[.][0-6]$';

-- ANALYZE would leave dead rows in pg_statistic, whose removal cancels queries on standbys.
ALTER TABLE htable_redo
  ALTER id SET STATISTICS 0, ALTER committed_at SET STATISTICS 0, ALTER system_id SET STATISTICS 0,
  ALTER database SET STATISTICS 0, ALTER role SET STATISTICS 0, ALTER piece SET STATISTICS 0,
  ALTER unsent SET STATISTICS 0, ALTER max_cells SET STATISTICS 0, ALTER format SET STATISTICS 0,
  ALTER has_local_changes SET STATISTICS 0, ALTER awaits_standby SET STATISTICS 0, ALTER keys SET STATISTICS 0,
  ALTER items SET STATISTICS 0;

-- Earlier statistics have keys and values, which pg_stats would show to a role with BYPASSRLS.
DELETE FROM pg_catalog.pg_statistic WHERE starelid OPERATOR(pg_catalog.=) 'htable_redo'::pg_catalog.regclass;

-- The planner evaluates the function, and so loads the library, which keeps BYPASSRLS from showing keys and values.
CREATE STATISTICS htable_load_before_select ON (htable_fdw_version() IS NULL OR awaits_standby) FROM htable_redo;
ALTER STATISTICS htable_load_before_select SET STATISTICS 0;
COMMENT ON STATISTICS htable_load_before_select IS 'queries on htable_redo load the library htable_fdw';

-- The trigger only loads the library.  DROP EXTENSION has none, since it must work without the library's file.
CREATE EVENT TRIGGER htable_load_before_drop ON ddl_command_start
  WHEN TAG IN ('DROP SERVER', 'DROP FOREIGN DATA WRAPPER')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_load_before_drop ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_load_before_drop IS
  'DROP SERVER first sends the committed rows that need a server of htable_fdw';

-- If an administrator has disabled the other event triggers, this one is disabled, too.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger
    WHERE evtname OPERATOR(pg_catalog.=) 'htable_keep_cells' AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_load_before_drop DISABLE;
  END IF;
END
$update$;

--
-- A parent with a primary key over a foreign table
--

CREATE FUNCTION htable_add_parent(foreign_table regclass, partition_name text DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE;
COMMENT ON FUNCTION htable_add_parent(regclass, text) IS
  'puts a partitioned table with a primary key over a foreign table, under the name of that table';

CREATE FUNCTION htable_remove_parent(parent regclass)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;
COMMENT ON FUNCTION htable_remove_parent(regclass) IS
  'drops a parent of htable_add_parent, and gives its name back to its partition';

-- In the next two functions, the source is the table that gives up its name: the foreign table, or the parent.
CREATE FUNCTION htable_parent_obstacles(source regclass)
RETURNS SETOF text
LANGUAGE sql STRICT STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT 'It has a parent or children already.' FROM pg_inherits JOIN pg_class c ON c.oid = source
   WHERE inhrelid = source OR (inhparent = source AND relkind = 'f')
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
   WHERE conrelid = source AND relkind = 'f' AND (connoinherit OR NOT convalidated)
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
    JOIN pg_depend ON deptype <> 'i' AND (refclassid, refobjid) IN (
           VALUES (s.tableoid, s.oid), (y.tableoid, y.oid), (y.tableoid, y.typarray)
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE conrelid = source
           UNION ALL SELECT classid, objid FROM pg_depend
                      WHERE classid = s.tableoid AND refclassid = classid AND refobjid = source AND deptype = 'i')
    LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) AND rulename = '_RETURN'
    LEFT JOIN pg_class v ON v.oid = ev_class
   WHERE s.oid = source AND (classid, objid) NOT IN (
           SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = source AND refobjid = source
           UNION ALL SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = source AND tgconstraint = 0
           UNION ALL SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = source AND s.relkind = 'f'
           UNION ALL SELECT tableoid, oid FROM pg_constraint
                      WHERE conrelid IN (SELECT relid FROM pg_partition_tree(source) UNION SELECT source)
                        AND contype IN ('c', 'n', 'p', 'u')
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND (relkind IN ('S', 'I') OR relispartition) AND refobjid = source
                        AND deptype = 'a')
     -- A view is defined anew by the table's owner.  ONLY and tableoid would change their meaning.
     AND (v.relkind = 'v' AND v.relowner = s.relowner AND v.relpersistence <> 't' AND refobjid = source
          AND refobjsubid >= 0 AND strpos(pg_get_viewdef(v.oid), 'ONLY ' || source) = 0) IS NOT TRUE
$$;
COMMENT ON FUNCTION htable_parent_obstacles(regclass) IS
  'lists the reasons for a refusal; called by htable_add_parent and htable_remove_parent';

-- After step 1 the source is called "former", and the table that takes over has its name, as have the definitions of
-- triggers and views.  The key is that of a new parent.
CREATE FUNCTION htable_parent_statements(source regclass, former_name name, key int2[], key_name name)
RETURNS SETOF text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET datestyle = ISO SET intervalstyle = postgres AS $$
  WITH t AS (
    SELECT s.relname, s.relowner, s.relacl, s.relnamespace::regnamespace AS schema, p.oid::regclass AS partition,
           format('%s.%I', s.relnamespace::regnamespace, former_name) AS former,
           CASE p.relkind WHEN 'f' THEN 'FOREIGN TABLE' ELSE 'TABLE' END AS kind,
           (SELECT option_value::jsonb -> 'constraint' FROM pg_foreign_table, pg_options_to_table(ftoptions)
             WHERE ftrelid = source AND option_name = 'local_definition') AS moved_key
      FROM pg_class s LEFT JOIN pg_inherits ON inhparent = s.oid LEFT JOIN pg_class p ON p.oid = inhrelid
     WHERE s.oid = source),
  columns AS (
    SELECT attrelid, attnum, attname, attidentity, attgenerated, attacl, col_description(attrelid, attnum) AS comment,
           (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)) AS value
      FROM pg_attribute, t WHERE attrelid IN (source, partition) AND attnum > 0 AND NOT attisdropped),
  sequences AS (
    SELECT q.*, seqrelid::regclass AS name, attname, attidentity, deptype = 'i' AS is_identity, relacl
      FROM pg_depend JOIN pg_sequence q ON seqrelid = objid JOIN pg_class c ON c.oid = objid
      JOIN columns ON (attrelid, attnum) = (refobjid, refobjsubid)
     WHERE classid = c.tableoid AND refclassid = classid AND refobjid = source),
  privileges (object, attname, acl, is_new) AS (
    SELECT source, NULL::name, coalesce(relacl, acldefault('r', relowner)), partition IS NULL FROM t
    UNION ALL SELECT source, attname, attacl, NULL FROM columns WHERE attrelid = source
    UNION ALL SELECT name, NULL, coalesce(s.relacl, acldefault('s', relowner)), true FROM sequences s, t
               WHERE is_identity),
  roles (role, role_name) AS (SELECT oid, quote_ident(rolname) FROM pg_roles UNION ALL SELECT 0::oid, 'PUBLIC'),
  steps (step, place, statements) AS (
    SELECT 1, 0::bigint, CASE WHEN partition IS NULL THEN ARRAY[
             format('ALTER TABLE %s RENAME TO %I', source, former_name),
             -- PostgreSQL does not partition by a generated column.
             format('CREATE TABLE %s (LIKE %s INCLUDING ALL EXCLUDING IDENTITY EXCLUDING INDEXES EXCLUDING STATISTICS) '
                    'PARTITION BY RANGE (%I)', source, former,
                    (SELECT attname FROM columns WHERE attnum = ANY (key) ORDER BY attgenerated, attnum LIMIT 1))]
           ELSE ARRAY[
             format('ALTER TABLE %s DETACH PARTITION %s', source, partition),
             format('ALTER TABLE %s RENAME TO %I', source, former_name),
             format('ALTER TABLE %s RENAME TO %I', partition, relname)] END
           || format('COMMENT ON %s %s IS %L', kind, source, obj_description(source, 'pg_class'))
      FROM t
    UNION ALL
    SELECT 2, s.attnum, ARRAY[
             CASE WHEN s.value IS DISTINCT FROM p.value AND s.attgenerated = '' THEN format(
               'ALTER TABLE %s ALTER %I %s', source, attname, coalesce('SET DEFAULT ' || s.value, 'DROP DEFAULT')) END,
             format('COMMENT ON COLUMN %s.%I IS %L', source, attname, s.comment)]
      FROM columns s JOIN columns p USING (attname) WHERE s.attrelid = source AND p.attrelid <> source
    UNION ALL
    SELECT 2, 0, ARRAY[format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, source,
                              obj_description(s.oid, 'pg_constraint'))]
      FROM t, pg_constraint s JOIN pg_constraint p USING (conname) WHERE s.conrelid = source AND p.conrelid = partition
    UNION ALL
    -- An identity's sequence cannot change its table.  Renaming it waits for those who use it.
    SELECT 3, seqrelid::bigint, CASE WHEN NOT is_identity THEN ARRAY[
             format('ALTER SEQUENCE %s OWNED BY %s.%I', name, source, attname)]
           ELSE ARRAY[
             format('ALTER SEQUENCE %s RENAME TO htable_%s', name, seqrelid),
             format('ALTER TABLE %s ALTER %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s START %s INCREMENT %s '
                    'MINVALUE %s MAXVALUE %s CACHE %s %s)', source, attname,
                    CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, name, seqstart, seqincrement,
                    seqmin, seqmax, seqcache, CASE WHEN seqcycle THEN 'CYCLE' END),
             format('SELECT setval(%L, last_value, is_called) FROM %s.htable_%s', name, schema, seqrelid),
             format('COMMENT ON SEQUENCE %s IS %L', name, obj_description(seqrelid, 'pg_class')),
             format('ALTER TABLE %s ALTER %I DROP IDENTITY', former, attname)] END
      FROM sequences, t
    UNION ALL
    -- A new object has the owner's default privileges.
    SELECT 4, 0, ARRAY[format('REVOKE ALL ON %s FROM %s', object, role_name)]
      FROM t, privileges, roles
     WHERE attname IS NULL AND (role = relowner OR is_new AND role IN (
             SELECT grantee FROM pg_default_acl, aclexplode(defaclacl) WHERE defaclrole = relowner))
    UNION ALL
    -- Privileges that stayed on the partition would outlast a REVOKE on the parent.
    SELECT 5, ordinality, ARRAY[
             format('GRANT %s %s ON %s TO %s %s', privilege_type, '(' || quote_ident(attname) || ')', object, role_name,
                    CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END),
             CASE WHEN object = source AND role <> relowner THEN
               format('REVOKE ALL ON %s FROM %s', former, role_name) END]
      FROM t, privileges, aclexplode(acl) WITH ORDINALITY JOIN roles ON role = grantee
    UNION ALL
    SELECT 6, oid::bigint, ARRAY[
             format('DROP TRIGGER %I ON %s', tgname, former), pg_get_triggerdef(oid),
             format('ALTER TABLE %s %s TRIGGER %I', source, CASE tgenabled WHEN 'O' THEN 'ENABLE'
                      WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'DISABLE' END, tgname),
             format('COMMENT ON TRIGGER %I ON %s IS %L', tgname, source, obj_description(oid, 'pg_trigger'))]
      FROM t, pg_trigger WHERE tgrelid = source
    UNION ALL
    SELECT 7, v.oid::bigint, ARRAY[format('CREATE OR REPLACE VIEW %s %s AS %s', v.oid::regclass,
             (SELECT 'WITH (' || string_agg(format('%I = %L', option_name, option_value), ', ') || ')'
                FROM pg_options_to_table(reloptions)), pg_get_viewdef(v.oid))]
      FROM pg_class v WHERE v.oid IN (
             SELECT ev_class FROM pg_depend JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid)
              WHERE refclassid = v.tableoid AND refobjid = source)
    UNION ALL
    -- The key has the column order that htable_move_back will restore.
    SELECT 8, 0, CASE WHEN partition IS NOT NULL THEN ARRAY['DROP TABLE ' || former] ELSE ARRAY[
             format('ALTER TABLE %s ATTACH PARTITION %s DEFAULT', source, former),
             format('ALTER TABLE ONLY %s ADD CONSTRAINT %I PRIMARY KEY (%s)', source, key_name,
                    (SELECT string_agg(quote_ident(attname), ', ' ORDER BY n, place)
                       FROM unnest(key) WITH ORDINALITY AS k (attnum, place) JOIN columns USING (attnum)
                       LEFT JOIN jsonb_array_elements_text(moved_key -> 'columns') WITH ORDINALITY AS m (part, n)
                         ON part = place::text)),
             format('COMMENT ON CONSTRAINT %I ON %s IS %L', key_name, source, moved_key ->> 'comment')] END
      FROM t
    UNION ALL
    -- After htable_move_back the partition has indexes, whose names the parent's indexes had taken.
    SELECT 9, 0, ARRAY[format('ALTER INDEX %s RENAME TO %I', inhrelid::regclass, relname)]
      FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_inherits ON inhparent = c.oid WHERE indrelid = source)
  SELECT statement FROM steps, unnest(statements) WITH ORDINALITY AS s (statement, n) ORDER BY step, place, n
$$;
COMMENT ON FUNCTION htable_parent_statements(regclass, name, int2[], name) IS
  'lists the statements to run; called by htable_add_parent and htable_remove_parent';
