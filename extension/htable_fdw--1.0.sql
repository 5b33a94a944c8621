/* htable_fdw 1.0: a foreign-data wrapper for Apache HBase */

-- complain if script is sourced in psql, rather than via CREATE EXTENSION
\echo Use "CREATE EXTENSION htable_fdw" to load this file. \quit

CREATE FUNCTION htable_fdw_handler()
RETURNS fdw_handler
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;

CREATE FUNCTION htable_fdw_validator(text[], oid)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT;

CREATE FOREIGN DATA WRAPPER htable_fdw
  HANDLER htable_fdw_handler
  VALIDATOR htable_fdw_validator;

CREATE FUNCTION htable_fdw_version()
RETURNS text
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;

COMMENT ON FUNCTION htable_fdw_version() IS 'version of the loaded htable_fdw library';

-- every option htable_fdw takes, from the table its validator uses
CREATE FUNCTION htable_fdw_options(
  OUT context text, OUT option text, OUT type text, OUT unit text,
  OUT default_value text, OUT superuser_only boolean, OUT description text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;

COMMENT ON FUNCTION htable_fdw_options() IS
  'the options of servers, user mappings, foreign tables and columns, with type, unit and default';

-- connections of this session
CREATE FUNCTION htable_get_connections(
  OUT server_name text, OUT user_name text, OUT hbase_user text, OUT valid boolean,
  OUT in_use boolean, OUT links integer, OUT rpcs bigint, OUT bytes_received bigint,
  OUT cluster_id text, OUT registry_reads bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

COMMENT ON FUNCTION htable_get_connections() IS
  'connections to HBase that this session holds, with their calls and bytes received';

CREATE FUNCTION htable_disconnect(server_name text)
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

COMMENT ON FUNCTION htable_disconnect(text) IS
  'closes this session''s connections to a foreign server; false when there was none or it is in use';

CREATE FUNCTION htable_disconnect_all()
RETURNS boolean
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

COMMENT ON FUNCTION htable_disconnect_all() IS
  'closes all of this session''s connections to HBase; false when none could be closed';

-- reads HBase, so it is nobody's who was not given it
CREATE FUNCTION htable_describe(
  server_name text, table_name text, sample_rows integer DEFAULT 100,
  OUT part text, OUT family text, OUT qualifier text, OUT declaration text, OUT evidence text,
  OUT attributes jsonb)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

REVOKE EXECUTE ON FUNCTION htable_describe(text, text, integer) FROM PUBLIC;

COMMENT ON FUNCTION htable_describe(text, text, integer) IS
  'descriptor of an HBase table, its families, and columns found in a sample of its rows with a declaration for each';

-- likewise; besides, the user must be allowed to read the table
CREATE FUNCTION htable_check_table(
  foreign_table regclass, sample_rows integer DEFAULT 10000,
  OUT column_name text, OUT good bigint, OUT absent bigint, OUT bad bigint, OUT reason text, OUT row_key bytea)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;

REVOKE EXECUTE ON FUNCTION htable_check_table(regclass, integer) FROM PUBLIC;

COMMENT ON FUNCTION htable_check_table(regclass, integer) IS
  'how many values of each column of a foreign table decode as declared, with an example of those that do not';

-- what follows asks HBase for more than rows, or changes its tables: nobody's who was not given it
CREATE FUNCTION htable_list_tables(
  server_name text, namespace text DEFAULT NULL,
  OUT table_name text, OUT enabled boolean)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C VOLATILE PARALLEL RESTRICTED;

REVOKE EXECUTE ON FUNCTION htable_list_tables(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_list_tables(text, text) IS
  'tables of HBase, of one namespace or of all but HBase''s own';

CREATE FUNCTION htable_servers(
  server_name text,
  OUT role text, OUT host text, OUT port integer, OUT started timestamptz, OUT regions bigint,
  OUT requests bigint, OUT requests_per_second bigint, OUT used_heap_mb bigint, OUT max_heap_mb bigint,
  OUT version text)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

REVOKE EXECUTE ON FUNCTION htable_servers(text) FROM PUBLIC;

COMMENT ON FUNCTION htable_servers(text) IS
  'masters and region servers of a cluster, with their load as the master knows it';

CREATE FUNCTION htable_regions(
  server_name text, table_name text,
  OUT start_key bytea, OUT end_key bytea, OUT region text, OUT state text, OUT host text, OUT port integer,
  OUT files bigint, OUT files_mb bigint, OUT memory_mb bigint, OUT reads bigint, OUT writes bigint)
RETURNS SETOF record
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;

REVOKE EXECUTE ON FUNCTION htable_regions(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_regions(text, text) IS
  'regions of an HBase table: their keys, where they are, and their size and load';

CREATE FUNCTION htable_create_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_create_namespace(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_create_namespace(text, text) IS
  'makes a namespace in HBase; not rolled back';

CREATE FUNCTION htable_drop_namespace(server_name text, namespace text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_drop_namespace(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_drop_namespace(text, text) IS
  'deletes a namespace of HBase that has no tables; not rolled back';

CREATE FUNCTION htable_create_table(
  server_name text, table_name text, families jsonb, split_keys bytea[] DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) FROM PUBLIC;

COMMENT ON FUNCTION htable_create_table(text, text, jsonb, bytea[]) IS
  'makes a table in HBase, with regions that begin at the split keys; not rolled back';

CREATE FUNCTION htable_drop_table(server_name text, table_name text, disable boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_drop_table(text, text, boolean) FROM PUBLIC;

COMMENT ON FUNCTION htable_drop_table(text, text, boolean) IS
  'deletes a table of HBase that is disabled, or that may be disabled for it; not rolled back';

CREATE FUNCTION htable_alter_family(
  server_name text, table_name text, action text, family text, attributes jsonb DEFAULT '{}')
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_alter_family(text, text, text, text, jsonb) FROM PUBLIC;

COMMENT ON FUNCTION htable_alter_family(text, text, text, text, jsonb) IS
  'adds, alters or drops a column family of an HBase table; not rolled back';

CREATE FUNCTION htable_split(server_name text, table_name text, split_key bytea)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_split(text, text, bytea) FROM PUBLIC;

COMMENT ON FUNCTION htable_split(text, text, bytea) IS
  'splits the region of an HBase table that holds the key';

CREATE FUNCTION htable_flush(server_name text, table_name text)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_flush(text, text) FROM PUBLIC;

COMMENT ON FUNCTION htable_flush(text, text) IS
  'has HBase write into files what the regions of a table hold in memory';

CREATE FUNCTION htable_compact(
  server_name text, table_name text, major boolean DEFAULT false, wait boolean DEFAULT true)
RETURNS void
AS 'MODULE_PATHNAME'
LANGUAGE C STRICT VOLATILE;

REVOKE EXECUTE ON FUNCTION htable_compact(text, text, boolean, boolean) FROM PUBLIC;

COMMENT ON FUNCTION htable_compact(text, text, boolean, boolean) IS
  'has HBase merge the files of a table''s regions';
