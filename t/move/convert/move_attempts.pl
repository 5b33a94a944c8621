# move_attempts.pl - a failed move leaves the local table and can be repeated,
# and no move loses a row or overwrites another table.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableMove qw(dump_of value);
use HTableTest qw(create_extension put sqlstate_of wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('move_attempts');
my ($db, $other) = map { $t->connect } 1 .. 2;
my %hbase = map { $_ => $t->table($_) } qw(again foreign unused late seen keyless keyed old owned large checked);
my @messages;
local $SIG{__WARN__} = sub { push @messages, @_ };
$db->{PrintWarn} = 1;

sub move
{
	my ($name, $more) = @_;
	return "SELECT htable_move('$name', 'hbase', '$hbase{$name}'" . ($more ? ", $more" : '') . ')';
}

sub kind
{
	my ($name) = @_;
	return value($other, "SELECT relkind, (SELECT count(*) FROM $name) FROM pg_class WHERE oid = '$name'::regclass");
}

sub make
{
	my ($name) = @_;
	return "CREATE TABLE $name (id int PRIMARY KEY, v text);"
		. " INSERT INTO $name SELECT n, n FROM generate_series(1, 10) n";
}

sub delete_first_row { return $t->htool(join "\t", 'delete', $hbase{ $_[0] }, '\x80\x00\x00\x01', ('-') x 3) }

sub works
{
	my ($session, $sql, $promise) = @_;
	return is(state_of($session, $sql), '', $promise) || diag $session->errstr;
}

sub wait_until_blocked
{
	my ($session) = @_;
	return wait_for(60, sub { value($t->{guard}, "SELECT 1 WHERE pg_blocking_pids($session->{pg_pid}) <> '{}'") })
		|| die 'the session does not wait';
}

# ---- ROLLBACK, errors, cancels and lost sessions ----

$db->do('BEGIN; ' . make('again') . '; ' . move('again'));
@messages = ();
$db->do('ROLLBACK');
is("@messages", '', 'ROLLBACK of a move has nothing to warn of');
$db->do(make('again'));
my $before = dump_of($t);
works($db, 'BEGIN; SAVEPOINT s; ' . move('again') . '; ROLLBACK TO s; UPDATE again SET v = v; COMMIT',
	'a move is repeated after ROLLBACK, and undone by ROLLBACK TO');
is_deeply(dump_of($t), $before, '... which leaves the table as it was');

# The event trigger stops a move after it has loaded the rows, when it drops the primary key.
$db->do(<<'SQL');
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); END';
CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION pause();
SQL
my %interruptions = (
	57014 => sub { $other->do("SELECT pg_cancel_backend($_[0])") },
	XX001 => sub { delete_first_row('again') },
	'' => sub { $other->do("SELECT pg_terminate_backend($_[0], 60000)") });
for my $state (sort keys %interruptions)
{
	my $mover = $t->connect;
	$other->do('SELECT pg_advisory_lock(1)');
	$mover->do(move('again'), { pg_async => PG_ASYNC });
	wait_until_blocked($mover);
	$interruptions{$state}->($mover->{pg_pid});
	$other->do('SELECT pg_advisory_unlock(1)');
	like(sqlstate_of($mover, sub { $mover->pg_result }), $state ? qr/^$state$/ : qr/./,
		'a move fails ' . ($state ? "with $state" : 'with its session'));
	is(kind('again'), 'r 10', '... and leaves the local table');
}
$db->do('DROP EVENT TRIGGER pause; DELETE FROM again WHERE id > 5');
$db->do("CREATE FOREIGN TABLE peek (k bytea OPTIONS (column ':key'))"
	. " SERVER hbase OPTIONS (table_name 'default:$hbase{again}')");
is(state_of($db, move('again')), '42P07', 'what a failed move has left is not replaced while a foreign table names it');
$db->do('DROP FOREIGN TABLE peek');

$db->do("DROP DATABASE IF EXISTS $t->{database}_other");
$db->do("CREATE DATABASE $t->{database}_other TEMPLATE template0");
my $elsewhere = $t->connect(database => "$t->{database}_other");
create_extension($elsewhere);
$elsewhere->do(make('again'));
$t->make_server($elsewhere, 'hbase');
is(state_of($elsewhere, move('again')), '42P07', '... nor by another database');
$elsewhere->disconnect;
$db->do("DROP DATABASE $t->{database}_other WITH (FORCE)");

works($db, 'BEGIN; INSERT INTO again VALUES (20); ' . move('again')
	. '; INSERT INTO again VALUES (21); DELETE FROM again WHERE id = 1', 'the move is repeated');
is(value($db, 'SELECT id FROM again ORDER BY id'), '2 3 4 5 20 21',
	'its transaction uses the table before and after it, and finds no row of an earlier attempt');
is(state_of($db, "SAVEPOINT s; SELECT htable_move_back('again')"), '55006',
	'a table with uncommitted changes is not moved back');
$db->do('ROLLBACK TO s; COMMIT');
is(kind('again'), 'f 6', 'others see it after COMMIT');

# ---- tables that are never replaced ----

$db->do('ALTER TABLE again RENAME TO renamed; ' . make('again'));
is(state_of($db, move('again')), '42P07', 'the table of a completed move is not replaced after a rename');
$db->do('DROP FOREIGN TABLE renamed');
is(state_of($db, move('again')), '42P07', '... nor without its foreign table');
$t->htool("create\t$hbase{foreign}\td");
is(state_of($db, "SELECT htable_move('again', 'hbase', '$hbase{foreign}')"), '42P07',
	'nor is a table that no move has made');
$db->do(make('unused'));
is(state_of($db, move('unused') . "; SELECT htable_move_back('unused'); " . move('unused')), '42P07',
	'nor that of a move of the same transaction');
is(state_of($db, move('unused') . "; SELECT htable_drop_table('hbase', '$hbase{unused}', true)"), '55000',
	'COMMIT fails if the HBase table is gone');
is(kind('unused'), 'r 10', '... and the rows stay');

$db->do(make('late'));
# Only the COMMIT of a shared table notices another writer.
$db->do('BEGIN; ' . move('late') . q{; ALTER FOREIGN TABLE late OPTIONS (SET exclusive 'false');}
	. q{ UPDATE late SET v = v || '+' WHERE id = 1});
delete_first_row('late');
is(state_of($db, 'COMMIT'), '40001', 'a COMMIT fails after it has marked the table as complete');
is(state_of($other, move('late')), '42P07', '... which another session does not replace');
works($db, move('late'), '... but the same session does');

# ---- concurrent transactions ----

$db->do(make('seen'));
$other->do('BEGIN; INSERT INTO seen VALUES (11)');
$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$db->do(move('seen'), { pg_async => PG_ASYNC });
wait_until_blocked($db);
$other->do('COMMIT');
$db->pg_result;
$other->do('INSERT INTO seen VALUES (12)', { pg_async => PG_ASYNC });
wait_until_blocked($other);
$db->do('COMMIT');
$other->pg_result;
is(kind('seen'), 'f 12', 'a move in REPEATABLE READ loses no row of the writers before and after it');
$other->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$db->do("BEGIN; SAVEPOINT s; SELECT htable_move_back('seen'); DELETE FROM seen; ROLLBACK TO s; COMMIT");
is(value($db, "SELECT relkind, (SELECT count(*) FROM seen) FROM pg_class WHERE relname = 'seen'"), 'f 12',
	'ROLLBACK TO undoes a move back');
$db->do("SELECT htable_move_back('seen')");
is(value($other, 'SELECT count(*) FROM seen'), 12, 'an older snapshot sees the rows that were moved back');
$other->do('COMMIT');

# ---- keys and partitions ----

$db->do(<<'SQL');
CREATE TABLE keyless (rowid int, v text);
INSERT INTO keyless VALUES (1, 'a'), (1, 'a'), (NULL, NULL);
CREATE TABLE keyed (a int, b text, v int, CONSTRAINT once UNIQUE NULLS NOT DISTINCT (a, b));
ALTER TABLE keyed REPLICA IDENTITY FULL;
INSERT INTO keyed VALUES (1, 'y', 1), (2, 'x', 2);
CREATE TABLE event (at int, id int, v text) PARTITION BY RANGE (at);
CREATE INDEX ON event (lower(v)) WHERE id > 0;
CREATE TABLE old (v text, id int, at int, PRIMARY KEY (at, id));
ALTER TABLE event ATTACH PARTITION old FOR VALUES FROM (0) TO (10);
CREATE TABLE new PARTITION OF event DEFAULT;
CREATE TRIGGER same BEFORE UPDATE ON event FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
INSERT INTO event VALUES (1, 1, 'a'), (20, 2, 'b');
SQL
$before = dump_of($t);
@messages = ();
works($db, join('; ', move('keyless'), move('keyed', "'{b,a}'"), move('old', 'drop_indexes => true')),
	'tables without a primary key, and a partition, are moved');
like("@messages", qr/gets the column "rowid_".*dropping index "old_lower_idx".*CREATE INDEX/s,
	'... with notices of the key column and of the index');
is(value($db, 'SELECT tableoid::regclass, v FROM event ORDER BY at') . ' ' . kind('keyless'), 'old a new b f 3',
	'they have their rows');
is(state_of($db, "INSERT INTO keyed VALUES (1, 'y')"), '23505', 'the row key is unique');
works($db, "BEGIN; CREATE VIEW ids AS SELECT rowid_ FROM keyless; SELECT htable_move_back('keyless')",
	'a generated key that a view uses');
is(value($db,
	"SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'keyless'::regclass AND contype = 'p'"),
	'PRIMARY KEY (rowid_)', '... stays');
$db->do('ROLLBACK');
works($db, "SELECT htable_move_back(unnest('{keyless, keyed, old}'::regclass[]))", 'they are moved back');
is_deeply(dump_of($t), $before, '... and dump identically');

# ---- foreign tables that no move has made ----

$t->htool("create\t$hbase{checked}\td", put($hbase{checked}, 'a', 'd', 'n', '-1'),
	put($hbase{checked}, 'b', 'd', 'm', '1'));
for my $case ([ 'n int CHECK (n > 0), m int', '23514' ], [ 'n int NOT NULL, m int', '23502' ], [ 'n int, m int', '' ])
{
	$db->do("DROP FOREIGN TABLE IF EXISTS checked;"
		. " CREATE FOREIGN TABLE checked (k text OPTIONS (column ':key'), $case->[0]) "
		. "SERVER hbase OPTIONS (table_name '$hbase{checked}', family 'd', full_scan 'error')");
	is(state_of($db, "SELECT htable_move_back('checked')"), $case->[1],
		"moving back checks the rows against ($case->[0])");
}
is(state_of($db, "INSERT INTO checked VALUES ('a')"), '23505', 'the row key becomes the primary key');

# ---- privileges ----

my $role = 'tap_move_attempts_owner';
$db->do("DROP ROLE IF EXISTS $role; CREATE ROLE $role; GRANT CREATE ON SCHEMA public TO $role;"
	. " CREATE USER MAPPING FOR $role SERVER hbase");
$db->do(<<'SQL');
CREATE FUNCTION is_plain_role() RETURNS boolean RETURN current_user::text LIKE 'tap\_%';
CREATE DOMAIN guarded AS int CHECK (is_plain_role());
SQL
$db->do("SET ROLE $role; CREATE TABLE owned (id int PRIMARY KEY, g guarded); INSERT INTO owned VALUES (1, 1)");
is(state_of($db, move('owned')), '42501', 'htable_move must be granted');
$db->do("RESET ROLE; GRANT EXECUTE ON FUNCTION htable_move TO $role");
is(state_of($db, move('owned')), '42501', "the table's owner needs USAGE on the server");
$db->do("GRANT USAGE ON FOREIGN SERVER hbase TO $role; SET ROLE $role");
is(state_of($db, $_), '42501', "only the owner may $_") for move('unused'), "SELECT htable_move_back('late')";
$db->do('RESET ROLE');
works($db, move('owned') . "; SELECT htable_move_back('owned')",
	"a superuser's call runs the table's functions as its owner");
is(value($db, "SELECT current_user, relowner::regrole FROM pg_class WHERE relname = 'owned'"), "$ENV{PGUSER} $role",
	'... and both roles stay');
$db->do("DROP OWNED BY $role; DROP ROLE $role");

# ---- bulk loads ----

HTableBulk::use_staging($db, 'hbase');
$db->do("CREATE TABLE large (id int PRIMARY KEY, v text, w int);"
	. " INSERT INTO large SELECT n, repeat('v', 1000) FROM generate_series(1, 20000) n");
$db->do('BEGIN; SAVEPOINT s; ' . move('large') . '; ROLLBACK TO s; DELETE FROM large WHERE id = 1');
works($db, move('large') . '; UPDATE large SET w = 1 WHERE id = 2',
	'a table is moved in bulk, and used in the same transaction');
is(scalar(() = glob HTableBulk::root() . "/data/default/$hbase{large}/*/d/*_SeqId_*"), 3,
	'... as one file for each of its three regions');
$db->do('COMMIT');
is(value($other, 'SELECT count(*), sum(w) FROM large'), '19999 1', '... and has its rows');
is_deeply([ HTableBulk::leftovers($hbase{large}) ], [], 'no staged file is left');

$_->disconnect for $db, $other;
done_testing;
