/* htable_fdw 1.10 to 1.11 */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION htable_fdw UPDATE TO '1.11'" to load this file. \quit

ALTER EVENT TRIGGER htable_check_partitions RENAME TO htable_check_partitions_1_10;
CREATE EVENT TRIGGER htable_check_partitions ON ddl_command_end
  WHEN TAG IN ('CREATE TABLE', 'CREATE SCHEMA', 'CREATE PUBLICATION', 'ALTER PUBLICATION', 'CREATE SUBSCRIPTION',
               'ALTER SUBSCRIPTION')
  EXECUTE FUNCTION htable_keep_cells();
ALTER EVENT TRIGGER htable_check_partitions ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER htable_check_partitions IS
  'new partitions, publications and subscriptions are checked against the foreign partitions of htable_fdw';

-- Whoever has disabled the event trigger keeps it so.
DO $update$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_event_trigger WHERE evtname OPERATOR(pg_catalog.=) 'htable_check_partitions_1_10'
             AND evtenabled OPERATOR(pg_catalog.=) 'D') THEN
    ALTER EVENT TRIGGER htable_check_partitions DISABLE;
  END IF;
END
$update$;
DROP EVENT TRIGGER htable_check_partitions_1_10;

-- A parent carries over the functions that use its row type.
CREATE OR REPLACE FUNCTION htable_parent_obstacles(source regclass)
RETURNS SETOF text
LANGUAGE sql STRICT STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT 'It has a parent or children already.' FROM pg_inherits JOIN pg_class c ON c.oid = source
   WHERE inhrelid = source OR (inhparent = source AND relkind <> 'p')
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
   WHERE conrelid = source AND relkind <> 'p' AND contype IN ('c', 'n') AND (connoinherit OR NOT convalidated)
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
    CROSS JOIN LATERAL (
           VALUES (s.tableoid, s.oid), (y.tableoid, y.oid), (y.tableoid, y.typarray)
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE conrelid = source
           UNION ALL SELECT classid, objid FROM pg_depend
                      WHERE classid = s.tableoid AND refclassid = classid AND refobjid = source AND deptype = 'i'
         ) AS part (class, id)
    JOIN pg_depend ON deptype <> 'i' AND (refclassid, refobjid) = (part.class, part.id)
    LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) AND rulename = '_RETURN'
    LEFT JOIN pg_class v ON v.oid = ev_class
   WHERE s.oid = source AND (classid, objid) NOT IN (
           SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = source AND refobjid = source
           UNION ALL SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = source AND tgconstraint = 0
           UNION ALL SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = source AND s.relkind <> 'p'
           UNION ALL SELECT tableoid, oid FROM pg_constraint
                      WHERE conrelid IN (SELECT relid FROM pg_partition_tree(source) UNION SELECT source)
                        AND contype IN ('c', 'n', 'p', 'u')
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND (relkind IN ('S', 'I') OR relispartition) AND refobjid = source
                        AND deptype = 'a'
           -- A function is defined anew if nothing needs it, and the table's owner can restore all its properties.
           UNION ALL SELECT p.tableoid, p.oid FROM pg_proc p JOIN pg_language l ON l.oid = prolang
                      WHERE p.oid = objid AND proowner = s.relowner AND prokind IN ('f', 'p') AND refobjsubid >= 0
                        AND CASE WHEN prokind <> 'a' THEN pg_get_functiondef(p.oid) !~* format(
                              E'\\mONLY\\M([\\s(]|/[*].*[*]/|--[^\\n]*\\n|("[^"]*"|[^\\s.]+)\\s*[.])*"?%s\\M',
                              regexp_replace(s.relname, E'\\W', '.', 'g')) END
                        AND NOT EXISTS (SELECT FROM unnest(proconfig) c, split_part(c, '=', 1) AS parameter
                                         WHERE NOT has_parameter_privilege(proowner, parameter, 'SET') AND NOT EXISTS (
                                           SELECT FROM pg_settings WHERE name = parameter AND context = 'user'))
                        AND part.id IN (s.oid, y.oid, y.typarray) AND pronamespace <> pg_my_temp_schema()
                        AND has_schema_privilege(proowner, pronamespace, 'CREATE')
                        AND has_language_privilege(proowner, prolang, 'USAGE')
                        AND (lanpltrusted AND NOT proleakproof AND prosupport = 0
                             OR (SELECT rolsuper FROM pg_roles WHERE oid = proowner))
                        AND proowner = ALL (SELECT grantor FROM aclexplode(proacl))
                        AND NOT EXISTS (SELECT FROM pg_seclabel WHERE (classoid, objoid) = (p.tableoid, p.oid))
                        AND NOT EXISTS (SELECT FROM pg_depend d WHERE (d.refclassid, d.refobjid) = (p.tableoid, p.oid)
                                           OR (d.classid, d.objid) = (p.tableoid, p.oid) AND d.deptype <> 'n')
           -- The move replaces indexes and foreign keys, and drops its copy.
           UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE oid = objid AND s.relkind = 'r' AND contype = 'f'
           UNION ALL SELECT tableoid, oid FROM pg_class
                      WHERE oid = objid AND s.relkind = 'r'
                        AND (relkind = 'i' OR relnamespace = 'pg_catalog'::regnamespace))
     -- A view is defined anew by the table's owner.  ONLY and tableoid would change their meaning.
     AND (v.relkind = 'v' AND v.relowner = s.relowner AND v.relpersistence <> 't' AND refobjid = source
          AND refobjsubid >= 0 AND strpos(pg_get_viewdef(v.oid), 'ONLY ' || source) = 0) IS NOT TRUE
$$;

CREATE OR REPLACE FUNCTION htable_parent_statements(source regclass, former_name name, key int2[], key_name name)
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
  routines AS (
    SELECT oid, oid::regprocedure AS name, proowner, proacl FROM pg_proc p WHERE (p.tableoid, p.oid) IN (
      SELECT classid, objid FROM pg_type y JOIN pg_depend ON (refclassid, refobjid) IN (
               (y.tableoid, y.oid), (y.tableoid, typarray), ('pg_class'::regclass, typrelid)) WHERE typrelid = source)),
  steps (step, place, statements) AS (
    SELECT 0, oid::bigint, ARRAY['DROP ROUTINE ' || name] FROM routines
    UNION ALL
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
      FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_inherits ON inhparent = c.oid WHERE indrelid = source
    UNION ALL
    SELECT 10, oid::bigint, ARRAY[
             pg_get_functiondef(oid), format('COMMENT ON ROUTINE %s IS %L', name, obj_description(oid, 'pg_proc'))]
           || ARRAY(SELECT format('REVOKE ALL ON ROUTINE %s FROM %s', name, role_name) FROM roles WHERE role IN (
                      SELECT grantee FROM pg_default_acl, aclexplode(defaclacl) UNION VALUES (0::oid), (proowner)))
           || ARRAY(SELECT format('GRANT EXECUTE ON ROUTINE %s TO %s %s', name, role_name,
                                  CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
                      FROM aclexplode(coalesce(proacl, acldefault('f', proowner))) JOIN roles ON role = grantee)
      FROM routines)
  SELECT statement FROM steps, unnest(statements) WITH ORDINALITY AS s (statement, n) ORDER BY step, place, n
$$;
