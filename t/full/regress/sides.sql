-- What a database of the comparison needs; run.py replaces {side} ('l' local, 'f' foreign)
-- and {quorum}.  An event trigger looks at each new table.
--
--   its primary key (or a unique key of NOT NULL columns) becomes the row key; else it gets
--   a column htk, from a sequence, as its last one; or, where nothing needs the table itself,
--   a view of its name hides that column (then the local side has no such column either).
--
-- Local tables lose what foreign tables cannot have: foreign keys, other unique constraints.
--
-- Settings of the database: reg.encoding (text, binary, ordered), reg.real (names of tables
-- that cannot be views), reg.local (names of tables that stay local), reg.hbase (HBase tables:
-- there are 40 of this name and a number, which foreign tables take in turn, each with a key_prefix;
-- one for all would make statements read the HBase table that they write), reg.run (part of the prefix).

CREATE SCHEMA reg;
GRANT USAGE ON SCHEMA reg TO PUBLIC;
CREATE SEQUENCE reg.htk;
GRANT ALL ON SEQUENCE reg.htk TO PUBLIC;
CREATE SEQUENCE reg.no;
CREATE TABLE reg.keys (relname name PRIMARY KEY, cols name[]);   -- row keys chosen by hand
CREATE TABLE reg.roots (root oid PRIMARY KEY, cols name[]);      -- row keys of partitioned tables
CREATE TABLE reg.views (view oid PRIMARY KEY, base oid);         -- foreign tables behind views
GRANT SELECT ON ALL TABLES IN SCHEMA reg TO PUBLIC;

CREATE FUNCTION reg.side() RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT '{side}' $$;

CREATE FUNCTION reg.listed(setting text, rel name) RETURNS boolean LANGUAGE sql STABLE AS $$
  SELECT coalesce(rel = ANY (string_to_array(current_setting('reg.' || setting, true), ',')), false)
$$;

-- The columns that can be a table's row key.
CREATE FUNCTION reg.key_columns(o oid) RETURNS name[] LANGUAGE plpgsql AS $$
DECLARE
  found name[];
BEGIN
  SELECT k.cols INTO found FROM reg.keys k JOIN pg_class c ON c.oid = o AND c.relname = k.relname;
  IF found IS NOT NULL OR reg.listed('nokey', (SELECT relname FROM pg_class WHERE oid = o)) THEN
    RETURN found;
  END IF;
  SELECT array_agg(a.attname ORDER BY k.ord) INTO found
    FROM (SELECT conkey, conrelid FROM pg_constraint
           WHERE conrelid = o AND contype IN ('p', 'u') AND NOT condeferrable
           ORDER BY contype, oid LIMIT 1) AS c,
         unnest(c.conkey) WITH ORDINALITY AS k (num, ord), pg_attribute a
   WHERE a.attrelid = c.conrelid AND a.attnum = k.num
  HAVING bool_and(a.attnotnull);
  RETURN found;
END $$;

-- The OPTIONS of a column: place 0 is none of the key, 1 a part of it, 2 its last part.
CREATE FUNCTION reg.column_options(typ oid, place int, num int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  base regtype := typ;
  how text := coalesce(nullif(current_setting('reg.encoding', true), ''), 'binary');
  kind text;
BEGIN
  WHILE (SELECT typtype = 'd' FROM pg_type WHERE oid = base) LOOP
    SELECT typbasetype INTO base FROM pg_type WHERE oid = base;
  END LOOP;
  IF place > 0 THEN
    kind := CASE WHEN base IN ('int2'::regtype, 'int4', 'int8', 'float4', 'float8') THEN 'ordered'
                 WHEN base = 'uuid'::regtype THEN 'binary'
                 WHEN base = 'bytea'::regtype AND place = 1 THEN 'ordered'
                 ELSE 'text' END;
    RETURN format('column '':key'', encoding %L', kind) ||
           CASE WHEN place = 1 AND kind = 'text' THEN ', terminator ''\x00''' ELSE '' END;
  END IF;
  kind := CASE WHEN how = 'binary' AND base IN ('int2'::regtype, 'int4', 'int8', 'float4', 'float8', 'bool', 'uuid') THEN 'binary'
               WHEN how = 'ordered' AND base IN ('int2'::regtype, 'int4', 'int8', 'float4', 'float8', 'text', 'varchar', 'bytea') THEN 'ordered'
               ELSE 'text' END;
  RETURN format('column %L, encoding %L', 'c' || num, kind);
END $$;

-- Makes a foreign table of a local one that was just created.  Its rows go along.
CREATE FUNCTION reg.make_foreign(o oid, keys name[], hidden boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  r record; c record; s record;
  no int := nextval('reg.no');
  schema text; name text; base text; bases text; cols text := ''; after text := ''; names text := '';
  parents text; decl text; opts text; seqs text[] := '{}'; own text[] := '{}'; checks text[]; chk text;
  old regclass; new regclass; has_rows boolean; keyplace int; ident text;
BEGIN
  SELECT cl.relname, cl.relowner::regrole AS owner, cl.relispartition, cl.relpersistence, n.nspname,
         pg_get_expr(cl.relpartbound, cl.oid) AS bound INTO r
    FROM pg_class cl JOIN pg_namespace n ON n.oid = cl.relnamespace WHERE cl.oid = o;
  schema := CASE WHEN r.relpersistence = 't' THEN 'pg_temp' ELSE quote_ident(r.nspname) END;
  name := schema || '.' || quote_ident(r.relname);
  base := CASE WHEN hidden THEN schema || '.' || quote_ident('reg' || no || '_' || left(r.relname, 40)) ELSE name END;
  SELECT string_agg(inhparent::regclass::text, ', ' ORDER BY inhseqno) INTO parents FROM pg_inherits WHERE inhrelid = o;

  FOR c IN SELECT a.*, format_type(a.atttypid, a.atttypmod) AS typ, t.typcollation,
                  pg_get_expr(d.adbin, d.adrelid) AS def, array_position(keys, a.attname) AS part
             FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
                  LEFT JOIN pg_attrdef d ON d.adrelid = o AND d.adnum = a.attnum
            WHERE a.attrelid = o AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum LOOP
    keyplace := CASE WHEN c.part IS NULL THEN 0 WHEN c.part = array_length(keys, 1) THEN 2 ELSE 1 END;
    opts := reg.column_options(c.atttypid, keyplace, c.attnum);
    -- From PostgreSQL 18 on, NOT NULL is a constraint with a name, which is inherited or declared below.
    c.attnotnull := c.attnotnull AND current_setting('server_version_num')::int < 180000;
    IF c.attislocal AND NOT r.relispartition THEN
      decl := format('%I %s OPTIONS (%s)', c.attname, c.typ, opts);
      IF c.attcollation <> c.typcollation THEN
        decl := decl || ' COLLATE ' || c.attcollation::regcollation::text;
      END IF;
      IF c.attnotnull THEN
        decl := decl || ' NOT NULL';
      END IF;
      IF c.attidentity <> '' THEN
        SELECT format(' GENERATED %s AS IDENTITY (START %s INCREMENT %s MINVALUE %s MAXVALUE %s CACHE %s %s)',
                      CASE c.attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, seqstart, seqincrement, seqmin,
                      seqmax, seqcache, CASE WHEN seqcycle THEN 'CYCLE' ELSE 'NO CYCLE' END)
          INTO ident
          FROM pg_sequence q JOIN pg_depend d ON d.objid = q.seqrelid AND d.deptype = 'i'
         WHERE d.refobjid = o AND d.refobjsubid = c.attnum;
        decl := decl || ident;
      ELSIF c.attgenerated <> '' THEN
        decl := decl || format(' GENERATED ALWAYS AS (%s) STORED', c.def);
      ELSIF c.def IS NOT NULL THEN
        decl := decl || ' DEFAULT ' || c.def;
      END IF;
      cols := cols || CASE WHEN cols = '' THEN '' ELSE ', ' END || decl;
    ELSE
      after := after || CASE WHEN after = '' THEN '' ELSE ', ' END || format('ALTER %I OPTIONS (%s)', c.attname, opts);
      IF c.def IS NOT NULL AND c.attgenerated = '' THEN
        after := after || format(', ALTER %I SET DEFAULT %s', c.attname, c.def);
      END IF;
      IF c.attnotnull THEN
        after := after || format(', ALTER %I SET NOT NULL', c.attname);
      END IF;
    END IF;
    IF NOT (hidden AND c.attname = ANY (keys)) THEN
      names := names || CASE WHEN names = '' THEN '' ELSE ', ' END || quote_ident(c.attname);
    END IF;
  END LOOP;

  SELECT concat_ws(', ', nullif(cols, ''), string_agg(format('CONSTRAINT %I %s', conname, pg_get_constraintdef(oid)), ', ' ORDER BY oid))
    INTO cols FROM pg_constraint WHERE conrelid = o AND contype = 'n' AND conislocal;
  SELECT array_agg(format('ADD CONSTRAINT %I %s', conname, pg_get_constraintdef(oid)) ORDER BY oid) INTO checks
    FROM pg_constraint WHERE conrelid = o AND contype = 'c' AND conislocal;
  FOR s IN SELECT d.objid::regclass AS seq, a.attname FROM pg_depend d JOIN pg_attribute a ON a.attrelid = o AND a.attnum = d.refobjsubid
            WHERE d.refobjid = o AND d.deptype = 'a' AND d.classid = 'pg_class'::regclass
              AND (SELECT relkind FROM pg_class WHERE oid = d.objid) = 'S' LOOP
    EXECUTE format('ALTER SEQUENCE %s OWNED BY NONE', s.seq);
    seqs := seqs || s.seq::text;
    own := own || s.attname::text;
  END LOOP;

  EXECUTE format('SELECT EXISTS (SELECT FROM ONLY %s)', o::regclass) INTO has_rows;
  IF has_rows THEN
    EXECUTE format('ALTER TABLE %s RENAME TO %I', o::regclass, 'reg_old');
    old := o;
  ELSE
    EXECUTE format('DROP TABLE %s', o::regclass);
  END IF;

  opts := format('SERVER reg_hbase OPTIONS (table_name %L, family ''f'', row_marker ''f:_'', key_prefix %L)',
                 current_setting('reg.hbase') || no % current_setting('reg.pool')::int, current_setting('reg.run') || '/' || no || '#');
  IF r.relispartition THEN
    EXECUTE format('CREATE FOREIGN TABLE %s PARTITION OF %s %s %s %s', base, parents, '(' || nullif(cols, '') || ')', r.bound, opts);
  ELSE
    EXECUTE format('CREATE FOREIGN TABLE %s (%s) %s %s', base, cols,
                   CASE WHEN parents IS NULL THEN '' ELSE format('INHERITS (%s)', parents) END, opts);
  END IF;
  new := base::regclass;
  IF after <> '' THEN
    EXECUTE format('ALTER FOREIGN TABLE %s %s', base, after);
  END IF;
  IF checks IS NOT NULL THEN
    FOREACH chk IN ARRAY checks LOOP
      EXECUTE format('ALTER FOREIGN TABLE %s %s', base, chk);
    END LOOP;
  END IF;
  EXECUTE format('ALTER FOREIGN TABLE %s OWNER TO %s', base, r.owner);
  FOR i IN 1 .. cardinality(seqs) LOOP
    EXECUTE format('ALTER SEQUENCE %s OWNED BY %s.%I', seqs[i], base, own[i]);
  END LOOP;
  IF hidden THEN
    EXECUTE format('CREATE VIEW %s AS SELECT %s FROM %s', name, names, base);
    EXECUTE format('ALTER VIEW %s OWNER TO %s', name, r.owner);
    -- UPDATE … SET c = DEFAULT asks the view
    FOR c IN SELECT attname, pg_get_expr(adbin, adrelid) AS def FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
              WHERE adrelid = new AND attgenerated = '' AND attname <> ALL (keys) LOOP
      EXECUTE format('ALTER VIEW %s ALTER %I SET DEFAULT %s', name, c.attname, c.def);
    END LOOP;
    INSERT INTO reg.views VALUES (name::regclass, new);
  END IF;
  IF has_rows THEN
    SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) INTO names
      FROM pg_attribute WHERE attrelid = old AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    EXECUTE format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM %s ORDER BY ctid', base, names, old);
    EXECUTE format('DROP TABLE %s', old);
  END IF;
END $$;

CREATE FUNCTION reg.new_table(o oid, tag text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  r record; c record;
  keys name[]; htk name; hidden boolean := false; family boolean;
BEGIN
  SELECT relname, relkind, relispartition, relpersistence INTO r FROM pg_class WHERE oid = o;
  IF r.relkind NOT IN ('r', 'p') OR reg.listed('local', r.relname) THEN
    RETURN;
  END IF;
  IF r.relpersistence = 't' AND r.relkind = 'r' AND current_query() ~* 'on\s+commit\s+(drop|delete)' THEN
    RETURN;
  END IF;
  family := EXISTS (SELECT FROM pg_inherits WHERE inhrelid = o);
  IF (SELECT reloftype <> 0 FROM pg_class WHERE oid = o) THEN
    EXECUTE format('ALTER TABLE %s NOT OF', o::regclass);
  END IF;

  IF r.relispartition THEN
    SELECT cols INTO keys FROM reg.roots WHERE root = pg_partition_root(o);
  ELSE
    keys := reg.key_columns(o);
    IF keys IS NULL AND family AND NOT r.relispartition THEN     -- the parent's
      SELECT array_agg(attname) INTO keys FROM pg_attribute
       WHERE attrelid = o AND attname = 'htk' AND attinhcount > 0;
    END IF;
  END IF;

  -- what foreign tables cannot have
  FOR c IN SELECT conname, contype, conkey FROM pg_constraint
            WHERE conrelid = o AND contype IN ('f', 'u', 'x', 'p') AND conparentid = 0 LOOP
    IF c.contype IN ('p', 'u') AND reg.side() = 'l' AND keys IS NOT NULL
       AND (SELECT array_agg(attname ORDER BY attname) FROM pg_attribute WHERE attrelid = o AND attnum = ANY (c.conkey))
           = (SELECT array_agg(k ORDER BY k) FROM unnest(keys) AS k) THEN
      CONTINUE;
    END IF;
    IF reg.side() = 'f' AND r.relkind = 'r' AND c.contype <> 'f' THEN
      CONTINUE;                                                  -- goes with the table
    END IF;
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I CASCADE', o::regclass, c.conname);
  END LOOP;

  IF keys IS NULL AND NOT r.relispartition THEN
    hidden := r.relkind = 'r' AND NOT family AND NOT reg.listed('real', r.relname)
              AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = o AND attnum > 0);
    IF tag = 'CREATE TABLE' AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = o AND attname = 'htk') THEN
      hidden := false;                                           -- LIKE another table
      EXECUTE format('ALTER TABLE %s ALTER htk SET DEFAULT nextval(''reg.htk''), ALTER htk SET NOT NULL', o::regclass);
      keys := '{htk}';
    ELSIF NOT hidden OR reg.side() = 'f' THEN
      htk := 'htk';
      WHILE EXISTS (SELECT FROM pg_attribute WHERE attrelid = o AND attname = htk) LOOP
        htk := htk || 'k';
      END LOOP;
      EXECUTE format('ALTER TABLE %s ADD COLUMN %I bigint NOT NULL DEFAULT nextval(''reg.htk'')', o::regclass, htk);
      keys := ARRAY[htk];
    END IF;
  END IF;
  IF r.relkind = 'p' THEN
    IF NOT r.relispartition THEN
      INSERT INTO reg.roots VALUES (o, keys);
    END IF;
    RETURN;
  END IF;
  IF reg.side() = 'l' THEN
    IF array_length(keys, 1) = 1 AND keys[1] ~ '^htkk*$' THEN
      EXECUTE format('CREATE UNIQUE INDEX ON %s (%I)', o::regclass, keys[1]);   -- HBase has each key once
    END IF;
    RETURN;
  END IF;
  BEGIN
    PERFORM reg.make_foreign(o, keys, hidden);
  EXCEPTION WHEN OTHERS THEN
    RAISE WARNING 'REG: % stays local: % %', r.relname, SQLSTATE, SQLERRM;
    IF hidden THEN
      EXECUTE format('ALTER TABLE %s DROP COLUMN %I', o::regclass, htk);
    END IF;
  END;
END $$;

CREATE FUNCTION reg.on_create() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET client_min_messages = warning AS $$
DECLARE
  c record;
BEGIN
  FOR c IN SELECT * FROM pg_event_trigger_ddl_commands()
            WHERE object_type = 'table' AND command_tag IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO') LOOP
    IF c.schema_name IS DISTINCT FROM 'reg' AND NOT c.in_extension THEN
      PERFORM reg.new_table(c.objid, c.command_tag);
    END IF;
  END LOOP;
END $$;

-- What COPY and ANALYZE take in place of a name: the foreign table behind a view, else itself.
CREATE FUNCTION reg.target(name text) RETURNS text LANGUAGE sql AS $$
  SELECT coalesce((SELECT base::regclass FROM reg.views WHERE view = c.oid), c.oid::regclass)::text FROM pg_class AS c
   WHERE c.oid = to_regclass(name) AND (c.relkind <> 'v' OR EXISTS (SELECT FROM reg.views WHERE view = c.oid))
$$;

-- Its columns without the row key that was added.
CREATE FUNCTION reg.columns(name text) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
   WHERE attrelid = to_regclass(name) AND attnum > 0 AND NOT attisdropped AND attname !~ '^htkk*$' AND attgenerated = ''
$$;

CREATE FUNCTION reg.drop_table(names text[], lenient boolean, cascades boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  n text; o regclass; kind "char"; b regclass; all_kinds text[] := '{}'; how text := CASE WHEN cascades THEN ' CASCADE' ELSE '' END;
  locals text[] := '{}'; foreigns text[] := '{}'; views text[] := '{}';
BEGIN
  FOREACH n IN ARRAY names LOOP
    o := to_regclass(n);
    SELECT relkind INTO kind FROM pg_class WHERE oid = o;
    SELECT base INTO b FROM reg.views WHERE view = o;
    IF b IS NOT NULL AND kind = 'v' THEN
      views := views || n;
      foreigns := foreigns || b::text;
    ELSIF kind = 'f' THEN
      foreigns := foreigns || n;
    ELSE
      locals := locals || n;            -- also what is not there: DROP TABLE says so
    END IF;
  END LOOP;
  IF cardinality(views) > 0 THEN
    EXECUTE 'DROP VIEW ' || array_to_string(views, ', ') || how;
  END IF;
  -- partitions and children before their parents
  IF cardinality(foreigns) > 0 THEN
    EXECUTE 'DROP FOREIGN TABLE ' || array_to_string(foreigns, ', ') || how;
  END IF;
  IF cardinality(locals) > 0 THEN
    EXECUTE 'DROP TABLE ' || CASE WHEN lenient THEN 'IF EXISTS ' ELSE '' END || array_to_string(locals, ', ') || how;
  END IF;
END $$;

-- Foreign tables that share an HBase table cannot be truncated: their rows are deleted.
CREATE FUNCTION reg.truncate_table(names text[], how text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  n text; p regclass;
BEGIN
  FOREACH n IN ARRAY names LOOP
    IF (SELECT relkind FROM pg_class WHERE oid = to_regclass(replace(n, 'only ', ''))) IN ('f', 'v', 'p')
       OR EXISTS (SELECT FROM pg_inherits WHERE inhparent = to_regclass(n)) THEN
      EXECUTE 'DELETE FROM ' || n;
    ELSE
      EXECUTE 'TRUNCATE ' || n || how;
    END IF;
  END LOOP;
END $$;

CREATE EVENT TRIGGER reg_on_create ON ddl_command_end WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO')
  EXECUTE FUNCTION reg.on_create();
