# move_dependents.pl - objects that depend on a table keep their results after a move or prevent it, and a moved table
# can come back.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(value);
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('move_dependents');
my $db = $t->connect;
my %hbase = map { $_ => $t->table($_) } qw(planned event orders keyless twice leaf ddl_log);
my $role = "$t->{database}_role";
$db->do("DROP ROLE IF EXISTS $role; CREATE ROLE $role");

sub move
{
	my ($name, $more) = @_;
	return "htable_move('$name', 'hbase', '$hbase{$name}'" . ($more ? ", $more" : q{}) . ')';
}

sub works { my ($sql, $promise) = @_; return is(state_of($db, $sql), q{}, $promise) || diag $db->errstr }

# ---- plans that were made before ----

$db->do('CREATE TABLE planned (id int PRIMARY KEY); CREATE TABLE request (n int); CREATE TABLE answer (n text)');
$db->do('CREATE RULE archive AS ON INSERT TO request DO INSTEAD (INSERT INTO answer SELECT ' . move('planned')
	. '::text; INSERT INTO answer SELECT count(*) FROM planned)');
is(state_of($db, 'INSERT INTO request VALUES (1)'), '55006',
	'a plan for the local table is not run on the foreign one');

# ---- obstacles ----

$db->do('CREATE TABLE parted (at int NOT NULL, v text) PARTITION BY RANGE (at);'
	. ' CREATE TABLE event PARTITION OF parted (PRIMARY KEY (at)) DEFAULT');
$db->do('CREATE TABLE keyless (a int)');
foreach my $case (
	[ 'event', 'a sample of the parent', 'CREATE VIEW v AS SELECT * FROM parted TABLESAMPLE bernoulli (0)' ],
	[ 'event', 'a system column of the parent', 'CREATE VIEW v AS SELECT ctid FROM parted' ],
	[ 'event', 'a MERGE into the parent', 'CREATE FUNCTION f() RETURNS void BEGIN ATOMIC MERGE INTO parted USING'
		. ' (SELECT 1) AS s ON true WHEN MATCHED THEN DELETE; END' ],
	[ 'keyless', 'a view of whole rows', 'CREATE VIEW v AS SELECT count(DISTINCT keyless) FROM keyless' ],
	[ 'keyless', 'a child that may have NULL in the key', 'CREATE TABLE child () INHERITS (keyless)', q{key => '{a}'} ])
{
	my ($table, $name, $sql, $more) = @{$case};
	$db->do("BEGIN; $sql");
	is(state_of($db, 'SELECT ' . move($table, $more)), '0A000', "$name stops the move");
	$db->do('ROLLBACK');
}

# ---- there and back ----

# From PostgreSQL 17 on, ANALYZE checks domains with a fixed search_path.
my $check = $db->{pg_server_version} < 170_000 ? 'valid' : 'positive';
$db->do(<<"SQL");
CREATE FUNCTION positive(int) RETURNS bool IMMUTABLE RETURN \$1 > 0;
CREATE FUNCTION valid(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN positive(\$1); END';
CREATE DOMAIN amount AS int CHECK ($check(VALUE));
CREATE TABLE orders (id int PRIMARY KEY CHECK (valid(id)), n amount);
INSERT INTO orders VALUES (1, 2);
GRANT SELECT ON orders TO pg_monitor;
ALTER TABLE orders OWNER TO $role;
GRANT USAGE ON FOREIGN SERVER hbase TO $role;
CREATE USER MAPPING FOR $role SERVER hbase;
CREATE TABLE audit (tag text);
GRANT INSERT ON audit TO $role;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (tg_tag); END';
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
SQL
like(state_of($db, 'SELECT ' . move('orders')) . $db->errstr, qr/^55000.*user mapping.* pg_monitor[.,]/s,
	'a move is refused while a role with privileges could not use the table');
$db->do('CREATE USER MAPPING FOR pg_monitor SERVER hbase');
works('SELECT ' . move('orders'), "event triggers and constraints have the caller's search_path");
works('ALTER TABLE orders ADD price money; ALTER TABLE orders RENAME TO old_orders;'
	. ' CREATE TABLE orders (id int PRIMARY KEY)', 'a new column may have any type');
$db->do(q{ALTER FOREIGN TABLE old_orders OPTIONS (SET local_definition}
	. q{ '{"tablespace": "gone", "constraint": {"name": "orders_pkey", "primary": true, "columns": [1]}}')});
$db->do("SET ROLE $role");
is(state_of($db, q{SELECT htable_move_back('old_orders')}), '0A000',
	'an owner without CREATE on the schema cannot move the table back');
$db->do('RESET ROLE');
works(q{SELECT htable_move_back('old_orders')},
	'... but a superuser can, also without its tablespace and the name of its key');
is(value($db,
	q{SELECT id, n, conname FROM old_orders, pg_constraint WHERE conrelid = 'old_orders'::regclass AND contype = 'p'}),
	'1 2 old_orders_pkey', '... and it has its rows and a key');
$db->do("DROP EVENT TRIGGER audit; DROP USER MAPPING FOR $role SERVER hbase; DROP OWNED BY $role; DROP ROLE $role");

$db->do(<<'SQL');
CREATE TABLE ddl_log (id serial PRIMARY KEY);
CREATE FUNCTION log_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO ddl_log DEFAULT VALUES; END';
CREATE EVENT TRIGGER log_ddl ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION log_ddl();
SQL
is(state_of($db, 'SELECT ' . move('ddl_log')), 'XX001', 'a move does not lose the row of an event trigger');
$db->do('DROP EVENT TRIGGER log_ddl');

$db->do('CREATE TABLE twice (a int)');
works('BEGIN; SELECT ' . move('twice') . "; SET LOCAL quote_all_identifiers = on; SELECT htable_move_back('twice');"
	. " SELECT htable_drop_table('hbase', '$hbase{twice}', true);"
	. ' SELECT ' . move('twice') . "; SELECT htable_alter_family('hbase', '$hbase{twice}', 'add', 'e'); COMMIT",
	'COMMIT completes the last move, also with a new family');
is(value($db, q{SELECT attname FROM pg_attribute WHERE attrelid = 'twice'::regclass AND attnum > 0 AND NOT attisdropped}
	. q{ ORDER BY attnum}), 'a rowid', '... and the first generated key is gone');
like(value($db, q{SELECT ftoptions::text FROM pg_foreign_table WHERE ftrelid = 'twice'::regclass}), qr/generated_key/,
	'... so the key is a new one');

$db->do('CREATE TABLE top (id int NOT NULL) PARTITION BY LIST (id); CREATE TABLE middle PARTITION OF top DEFAULT'
	. ' PARTITION BY LIST (id); CREATE TABLE leaf PARTITION OF middle DEFAULT; CREATE INDEX deep ON top (id)');
$db->do("SELECT $_") for move('leaf', q{key => '{id}', drop_indexes => true}), q{htable_move_back('leaf')};
is(value($db, q{SELECT indisvalid FROM pg_partition_tree('deep') JOIN pg_index ON indexrelid = relid}),
	'1 1 1', 'a subpartition rejoins a valid index');

$db->disconnect;
done_testing;
