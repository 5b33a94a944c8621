# many_regions.pl - the locations of many regions are read in bulk, shared between sessions, corrected
# when a server falls silent, and served by a replica of hbase:meta.  The cluster is simulated.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSimulator;
use HTableTest qw(sqlstate_of);
use HTableUtils qw(state_of);
use Test::More;

use constant { SERVERS => 20, REGIONS => 2000 };

# Approximate size of all of a table's rows in hbase:meta.
use constant META_BYTES => 750 * REGIONS;

my $t = HTableTest->begin('many_regions', bare => 1);
my $sim = HTableSimulator->new($t, 'many', SERVERS, REGIONS, '--meta-replica');
$sim->set_options("ADD use_remote_estimate 'off'");
$sim->declare('upserted', 'big', "insert_mode 'upsert'");
my $plain = 'SET htable_fdw.enable_aggregate = off';
my $parallel = 'SET max_parallel_workers_per_gather = 2; SET parallel_setup_cost = 0;'
	. ' SET min_parallel_table_scan_size = 0';
my $unshared = 'SET htable_fdw.enable_shared_cache = off';
my $through = "SET htable_fdw.write_mode = 'through'";

sub point { return 'SELECT count(v) FROM big WHERE k = ' . $sim->key(@_) }

# Returns the counted calls to hbase:meta, without those to its replica, which a busy machine may cause.
sub lookups { return $_[0]{meta} - $_[0]{replica} }

sub cold
{
	my ($sql, @before) = @_;
	$sim->empty_caches;
	return $sim->count_sql($sim->session(@before), $sql);
}

# ---- in bulk ----

for my $switch ('on', 'off')
{
	my $set = "SET htable_fdw.enable_shared_cache = $switch";
	my $load = "INSERT INTO upserted SELECT k, 'new' FROM (" . $sim->scattered(5000, 'new') . ') AS new';
	my @jobs = (
		[ 'a list of keys', $sim->list_query(500), 500, SERVERS * 2 ],
		[ 'a join by key', 'SELECT count(v) FROM (' . $sim->scattered(500) . ') AS wanted JOIN big USING (k)',
			500, SERVERS * 4 ],
		[ 'a blind load', $load, 5000, SERVERS * 2, $through ],
		[ 'a load whose COMMIT reads before it writes', $load, 5000, 2 * SERVERS * 2 ],
		[ 'a reversed scan',
			"SELECT count(*) FROM (SELECT k FROM thin WHERE k < '000000025000' ORDER BY k DESC OFFSET 0) AS s",
			2500, 500 ]);
	for (@jobs)
	{
		my ($name, $sql, $rows, $calls, @mode) = @$_;
		my $c = cold($sql, $set, @mode);
		ok($c->{result} == $rows && lookups($c) <= 12 && $c->{calls} <= $calls,
			"with sharing $switch, $name finds its regions in few calls, and then calls each server seldom")
			or diag(explain($c));
	}
}
my $c = cold(point(1000));
ok($c->{result} == 1 && lookups($c) == 1 && $c->{meta_bytes} < 5000, 'a single key reads a few rows of hbase:meta')
	or diag(explain($c));
is($c->{acl}, 1, '... besides one call that looks for permissions');

# ---- shared ----

$c = cold('SELECT count(v) FROM thin', $plain, $parallel);
ok($c->{result} == 5 * REGIONS && lookups($c) <= 6, 'parallel workers use the locations that the leader has found')
	or diag(explain($c));

cold($sim->list_query(500));
is($sim->count_sql($sim->session, $sim->list_query(500))->{meta}, 0,
	'a new session uses the locations that another has found');
is($sim->count_sql($sim->session("BEGIN; CREATE ROLE many_regions_$$; SET ROLE many_regions_$$"),
	$sim->list_query(500))->{meta}, 0, 'so does another role');
cmp_ok($sim->count_sql($sim->session($unshared), $sim->list_query(500))->{meta}, '>', 0,
	'a session that turns sharing off does not');

$sim->empty_caches;
$sim->command('delay 20');
my @crowd = map { $sim->session } 1 .. 6;
$c = $sim->count(sub {
	my @queries = map { $_->prepare($sim->list_query(200), { pg_async => PG_ASYNC }) } @crowd;
	$_->execute for @queries;
	return scalar grep { $_->pg_result && ($_->fetchrow_array)[0] == 200 } @queries;
});
$sim->command('delay 0');
ok($c->{result} == 6 && $c->{meta_bytes} < 3 * META_BYTES, 'sessions that begin together do not each read hbase:meta')
	or diag(explain($c));
$_->disconnect for @crowd;

# ---- a region that is not needed ----

$sim->command('region big 1001 OPENING');
my $range = 'FROM big WHERE k >= ' . $sim->key(1000) . ' AND k < ' . $sim->key(1000, 2000);
$sim->empty_caches;
my $counting = $sim->session("BEGIN; ALTER FOREIGN TABLE big OPTIONS (ADD use_remote_estimate 'on');"
	. " SET cpu_tuple_cost = 1; SET jit = off");
like(join("\n", @{ $counting->selectcol_arrayref("EXPLAIN SELECT count(*) $range") }), qr/HBase Aggregates/,
	'the region servers count the rows of a range');
$c = $sim->count_sql($counting, "SELECT count(*) $range");
$counting->disconnect;
ok($c->{result} == 2000 && lookups($c) <= 2, 'a count in one region does not look at the next') or diag(explain($c));
is(cold("SELECT count(v) $range", $plain, $parallel)->{result}, 2000, 'nor does a parallel scan wait for it');
$sim->command('region big 1001 OPEN');

# ---- the replica of hbase:meta, which still has the first rows ----

$sim->command('server meta silent');
$c = cold(point(7), "SET statement_timeout = '20s'");
ok($c->{result} == 1 && $c->{replica} == 1, 'the replica finds a key while the server of hbase:meta is silent')
	or diag(explain($c));
is(cold($sim->list_query(500), "SET statement_timeout = '20s'")->{result}, 500, '... and a list of keys');
$sim->command('server meta dead');
is(cold(point(7))->{result}, 1, 'so it does while that server is dead');
$sim->command('server meta slow 600');
$sim->command('evacuate ' . $sim->command('where big 7'));
$c = cold(point(7));
ok($c->{replica} > 0 && $c->{calls} > 1 && $c->{result} == 1,
	'an outdated location from the replica is corrected by a slow primary')
	or diag(explain($c));
$sim->command('server meta up');

# ---- a silent server whose regions have moved ----

sub regions_of
{
	my ($server, $n) = @_;
	my @regions;
	for (my $region = 0; @regions < $n; $region++)
	{
		push @regions, $region if $sim->command("where big $region") == $server;
	}
	return @regions;
}

sub read_all
{
	my ($db, @regions) = @_;
	return $sim->count(sub { scalar grep { $db->selectrow_array(point($_)) } @regions });
}

sub lose_server
{
	my ($of_region, $db) = @_;
	my $server = $sim->command("where big $of_region");
	my @regions = regions_of($server, 8);
	read_all($db, @regions);
	$sim->command($_) for "server $server silent", "evacuate $server";
	return @regions;
}

$sim->set_options("ADD rpc_timeout '1s'");
for my $case ([ 1, 'on' ], [ 2, 'off' ])
{
	my $db = $sim->session("SET htable_fdw.enable_shared_cache = $case->[1]");
	$c = read_all($db, lose_server($case->[0], $db));
	is("$c->{result} $c->{unanswered}", '8 1',
		"with sharing $case->[1], a session waits once for a silent server, not for each region");
}
for my $case (
	[ 3, '40003,,,,,,, 7', 'of blind writes to its regions, only the first has an unknown outcome', $through ],
	[ 6, ',,,,,,, 8', 'COMMITs to its regions all succeed, since the first finds out by its read' ])
{
	my ($region, $expected, $name, @mode) = @$case;
	my $db = $sim->session(@mode);
	my @regions = lose_server($region, $db);
	my @inserts = map { 'INSERT INTO upserted VALUES (' . $sim->key($_, 1) . ", 'new')" } @regions;
	$db->do('SET client_min_messages = error');
	$c = $sim->count(sub { join ',', map { my $sql = $_; state_of($db, $sql) } @inserts });
	is("$c->{result} $c->{written} $c->{unanswered}", "$expected 1", $name);
}
$sim->set_options('DROP rpc_timeout');

# No RPC times out here, so only the cancel can warn other sessions of the silent server.
{
	my @regions = lose_server(4, $sim->session);
	my $db = $sim->session("SET statement_timeout = '700ms'");
	is(sqlstate_of($db, sub { $db->do(point($regions[0])) }), '57014',
		'a new session goes to the shared location of a silent server');
	$c = read_all($sim->session, @regions);
	is("$c->{result} $c->{unanswered}", '8 0', '... and once it is cancelled, no other does');
}

# ---- a server that refuses connections, and whose regions have moved ----

{
	my $server = $sim->command('where big 5');
	$sim->session->do(point(5));
	$sim->command($_) for "server $server refusing", "evacuate $server";
	my $db = $sim->session;
	is(sqlstate_of($db, sub { $db->do(point(5)) }), '08001', 'a final refusal at a shared location is an error');
	is($sim->session->selectrow_array(point(5)), 1, '... once, since the region is then looked up again');
}

# ---- a location that is in doubt while hbase:meta is silent ----

$sim = HTableSimulator->new($t, 'lone', 1, 8);
$sim->set_options("ADD use_remote_estimate 'off', ADD connect_timeout '1s'");
{
	my $db = $sim->session;
	$db->do(point(3));
	$sim->command($_) for 'server meta silent', 'server 0 slow 600';
	is(sqlstate_of($db, sub { $db->do("SET LOCAL statement_timeout = '300ms'; " . point(3)) }), '57014',
		'a slow statement is canceled');
	$sim->command('server 0 up');
	is($db->selectrow_array(point(3)), 1, '... and its location still serves while hbase:meta is silent');
}

done_testing();
