# many_servers.pl - statements work on more region servers than a backend has file descriptors, keep
# many of them busy, and send each its rows in few calls.  The cluster is simulated.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSimulator;
use HTableTest qw(sqlstate_of memory_kb);
use Test::More;

use constant { SERVERS => 640, ROLES => 10 };

# RPCs for a long list of keys: one for each server, after those for two rows that show how large the rows are.
use constant LIST_CALLS => SERVERS + 2;

my $t = HTableTest->begin('many_servers', bare => 1);
my $sim = HTableSimulator->new($t, 'wide', SERVERS, SERVERS);
$sim->set_options("ADD use_remote_estimate 'off'");
$sim->declare('upserted', 'big', "insert_mode 'upsert'");
my $db = $sim->session;
my $through = "SET LOCAL htable_fdw.write_mode = 'through'";
my $new_rows = "SELECT k, 'new' FROM (" . $sim->scattered(2000, 'new') . ') AS new';

# ---- more servers than descriptors ----

my $c = $sim->count_sql($db, $sim->list_query(2000));
is($c->{result}, 2000, 'a list of keys is read from all servers');
cmp_ok($c->{open}, '<', SERVERS / 2, '... although the backend cannot have a connection to each');
cmp_ok($c->{calls}, '<=', LIST_CALLS, '... by one call of each');
is($sim->count_sql($db, "INSERT INTO big $new_rows")->{written}, 2000, 'an INSERT writes all of its rows');
is($sim->count_sql($db, "$through; INSERT INTO big $new_rows")->{written}, 2000, '... also in mode through');
is($sim->count_sql($db, "BEGIN; INSERT INTO upserted $new_rows; COMMIT")->{written}, 2000, 'so does a COMMIT');
my $update = "UPDATE big SET v = v || 'x' WHERE k = ANY (ARRAY(" . $sim->scattered(2000) . '))';
is($sim->count_sql($db, "BEGIN; $update; COMMIT")->{written}, 2000,
	'... also of changes with conditions, for which each server is probed');

# For lack of file descriptors the RPCs go out in three waves, the last of which waits longer than rpc_timeout.
$sim->set_options("ADD rpc_timeout '2s'");
$sim->command('delay 800');
$c = $sim->count_sql($db, $sim->list_query(2000));
is($c->{result}, 2000, 'calls that wait for a descriptor are answered');
cmp_ok($c->{calls}, '<=', LIST_CALLS, '... and their timeouts begin only when they have one');
$sim->set_options('DROP rpc_timeout');

$sim->command('delay 0');
$db->selectrow_array($sim->list_query(2000));
$sim->command('delay 1000');
$db->do("SET statement_timeout = '300ms'");
is(sqlstate_of($db, sub { $db->do($sim->list_query(2000)) }), '57014',
	'a statement whose calls wait for descriptors can be cancelled');
$db->do('RESET statement_timeout');
$sim->command('delay 0');
$c = $sim->count_sql($db, 'SELECT count(v) FROM small WHERE k = ' . $sim->key(0));
is($c->{result}, 1, '... and the session goes on');
cmp_ok($c->{calls}, '<', 5, '... without sending them');

# ---- one budget for all roles ----

$db->do('BEGIN');
$db->do("CREATE ROLE many_servers_${$}_$_") for 1 .. ROLES;
$db->do('CREATE EXTENSION dblink SCHEMA public');
is_deeply([ map { $db->do("SET ROLE many_servers_${$}_$_"); $db->selectrow_array('SELECT count(v) FROM thin') }
	1 .. ROLES ],
	[ (5 * SERVERS) x ROLES ], 'ten roles scan all servers in one session');
$db->do('RESET ROLE');
is($db->selectrow_array('SELECT count(*) FROM (SELECT v FROM small UNION ALL SELECT v FROM small) AS twice'), 2000,
	'an asynchronous Append works after them');
my $here = "host=$ENV{PGHOST} port=$ENV{PGPORT} user=$ENV{PGUSER} dbname=postgres";
is($db->selectrow_array("SELECT count(dblink_connect('link' || i, \$1)) FROM generate_series(1, 5) AS i", undef, $here),
	5, 'so does dblink');
$db->do("SELECT dblink_disconnect('link' || i) FROM generate_series(1, 5) AS i");

# The RPCs for the cursor's second batch of keys are in flight while the cursor is idle.
$db->do('DECLARE resting CURSOR FOR SELECT v FROM big WHERE k = ANY (ARRAY(' . $sim->scattered(6000) . '))');
$db->do('MOVE 1500 FROM resting');
$db->do("SET ROLE many_servers_${$}_1");
is($db->selectrow_array($sim->list_query(1000)), 1000, "one role's open cursor leaves descriptors to another");
$db->do('RESET ROLE');
is($db->do('MOVE ALL FROM resting'), 4500, '... and then goes on to its end');
$db->do('ROLLBACK');
$db->disconnect;

# ---- many servers at a time ----

sub width
{
	my ($sql, @before) = @_;
	my $session = $sim->session(@before);
	$sim->command('delay 100');
	my $counted = $sim->count_sql($session, $sql);
	$sim->command('delay 0');
	return $counted;
}

my $scan = 'SELECT count(v) FROM thin';
my $plain = 'SET htable_fdw.enable_aggregate = off';
$c = width($scan, $plain);
is($c->{result}, 5 * SERVERS, 'a scan of many small regions gives all rows');
cmp_ok($c->{at_once}, '>=', 32, '... and keeps 32 servers busy');
cmp_ok($c->{at_once}, '<=', 64, '... but no more than the window has room for');
is(width("$scan WHERE k < '000000000200'", $plain,
	"BEGIN; ALTER FOREIGN TABLE thin OPTIONS (ADD scan_window '1MB')")->{at_once},
	1, 'a scan_window below fetch_bytes reads one region at a time');
cmp_ok(width($scan, $plain, "BEGIN; ALTER FOREIGN TABLE thin OPTIONS (ADD scan_window '64MB')")->{at_once}, '>', 128,
	'a larger scan_window keeps more of them busy');
$c = width('SELECT count(*) FILTER (WHERE k > before)'
	. ' FROM (SELECT k, lag(k) OVER () AS before FROM (SELECT k FROM thin ORDER BY k) AS s) AS o');
is($c->{result}, 5 * SERVERS - 1, 'a scan in key order keeps the order');
cmp_ok($c->{at_once}, '>=', 32, '... and becomes as wide once its regions prove small');

# Large regions fill the window, so that only a scan that leaves the order of keys keeps its servers busy.
my $two_regions = 'k BETWEEN ' . $sim->key(0, 970_000) . ' AND ' . $sim->key(1, 30_000);
$sim->set_options("ADD fetch_bytes '128kB'");
my ($in_order, $off, $on) = map {
	width("SELECT count(*) FROM big WHERE $two_regions AND random() < 2",
		"BEGIN; SET htable_fdw.enable_any_order = $_->[0]; ALTER FOREIGN TABLE big OPTIONS (row_marker 'f:v',"
		. " element_widths '', exclusive 'on', mvcc '$_->[1]', scan_window '1MB')")
} [qw(off off)], [qw(on off)], [qw(on on)];
$sim->set_options('DROP fetch_bytes');
note map {"$_->{rounds} rounds, $_->{calls} calls\n"} $in_order, $off, $on;
cmp_ok($in_order->{rounds}, '>', 1.3 * $off->{rounds}, 'a scan of large regions gains by leaving the order of keys');
cmp_ok($on->{rounds}, '<=', 1.1 * $off->{rounds}, 'the option mvcc leaves a scan its concurrency');
cmp_ok($on->{calls}, '<=', 1.1 * $off->{calls}, '... and its calls');

# The table has too many rows to be read, so only the region servers can have counted them.
$c = width('SELECT count(*) FROM big', "BEGIN; ALTER FOREIGN TABLE big OPTIONS (ADD use_remote_estimate 'on')");
is($c->{result}, SERVERS * 1_000_000, 'an aggregate is computed by all servers');
cmp_ok($c->{at_once}, '>', 64, '... in calls that grow with their number');

# ---- batches ----

$sim = HTableSimulator->new($t, 'batched', 100, 400);
$sim->set_options("ADD use_remote_estimate 'off'");
$sim->declare('upserted', 'big', "insert_mode 'upsert'");
$sim->declare('by_thousands', 'big', "batch_size '1000'");
$db = $sim->session;

# Returns the calls of the INSERT, and those of its whole transaction.
sub load
{
	my ($table, $rows, @mode) = @_;
	$db->do($_) for 'BEGIN', @mode;
	my $statement = $sim->count_sql($db,
		"INSERT INTO $table SELECT k, 'new' FROM (" . $sim->scattered($rows, 'new') . ') AS new');
	my $commit = $sim->count_sql($db, 'COMMIT');
	is((@mode ? $statement : $commit)->{written}, $rows,
		"$rows scattered rows are written to $table by " . (@mode ? 'the statement' : 'COMMIT'));
	return { statement => $statement->{calls}, all => $statement->{calls} + $commit->{calls} };
}

cmp_ok(load('upserted', 40000, $through)->{all}, '<=', 4 * 100,
	'... in a few calls of each server, although they exceed the window');
cmp_ok(load('big', 6400, $through)->{all}, '<=', 5 * 100, '... in batches that grow with the servers');
cmp_ok(load('by_thousands', 6400, $through)->{all}, '>=', 7 * 100, '... in batches of the size that the option gives');

cmp_ok(load('upserted', 40000)->{all}, '<=', 4 * 2 * 100, '... by a read and a write of each server for 10000 rows');
cmp_ok(load('big', 6400)->{statement}, '<=', 3 * 100, '... after lookups in batches that grow with the servers');
cmp_ok(load('by_thousands', 6400)->{statement}, '>=', 7 * 100, '... after lookups of the size that the option gives');

# ---- wide rows ----

sub growth_mb
{
	my ($session, $sql) = @_;
	my $before = memory_kb($session->{pg_pid}, 'VmHWM');
	$session->do($sql);
	return (memory_kb($session->{pg_pid}, 'VmHWM') - $before) / 1024;
}

$sim->command('values 100000');
cmp_ok(growth_mb($sim->session, $sim->list_query(800)), '<', 50, 'a list of keys does not hold 80 MB of rows at once');
$sim->command('values 0');

# Only the statement is measured, since COMMIT holds the changes several times over.
my $wide_rows = "INSERT INTO small SELECT 'n' || i, repeat(md5(i::text), 500) FROM generate_series(1, 3200) AS i"
	. ' ON CONFLICT DO NOTHING';
for my $case ([ 'the rows that PostgreSQL buffers for ON CONFLICT do not grow with the servers' ],
	[ '... nor in mode through', $through ])
{
	my ($name, @mode) = @$case;
	$db = $sim->session($sim->list_query(1000), 'BEGIN', @mode);
	cmp_ok(growth_mb($db, $wide_rows), '<', 110, $name);
	$db->do('ROLLBACK');
}

done_testing();
