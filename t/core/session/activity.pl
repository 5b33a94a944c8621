# activity.pl - htable_stat_servers tells what sessions did with each region server, as
# EXPLAIN ANALYZE and HBase itself count it; slow calls are logged.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableTest qw(explain_text sqlstate_of);
use HTableUtils qw(plan_values state_of);
use List::Util qw(sum0);
use Test::More;
use Time::HiRes qw(sleep);

use constant ROWS => 6000;

my $t = HTableTest->begin('activity');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf\t2\t5");
$db->do("CREATE FOREIGN TABLE rows (id text OPTIONS (column ':key') COLLATE \"C\", n int OPTIONS"
	. " (encoding 'binary'), t text) SERVER hbase OPTIONS (table_name '$table', family 'cf', insert_mode 'upsert')");

# Returns the sums of htable_stat_servers for a foreign server's region servers, or for the one at $port.
sub counted
{
	my ($session, $server, $port) = @_;
	return $session->selectrow_hashref(<<'SQL', undef, $server // 'hbase', $port);
SELECT count(*) AS servers, sum(connections) AS connections, sum(calls) AS calls, sum(retries) AS retries,
	sum(errors) AS errors, sum(rows_read) AS rows_read, sum(rows_written) AS rows_written,
	sum(bytes_received) AS bytes_received, sum(scan_ms + get_ms + write_ms) AS ms,
	max(last_error) AS last_error, bool_and(last_error_at > now() - interval '1 hour') AS is_new
FROM htable_stat_servers WHERE server_name = $1 AND port = coalesce($2, port)
SQL
}

# HBase's own counts of rows read and written are fetched through a separate foreign server: listing regions reads ahead
# in hbase:meta, and that response is counted whenever it arrives.
$t->make_server($db, 'onlooker');

sub of_hbase
{
	return $db->selectrow_array('SELECT sum(reads), sum(writes) FROM htable_regions($1, $2)', undef,
		'onlooker', $table);
}

# ---- a known load ----

for my $mode (qw(through transaction))
{
	my (undef, $writes) = of_hbase();
	$db->do('SELECT htable_stat_reset()');
	$db->do("SET LOCAL htable_fdw.write_mode = $mode;"
		. " INSERT INTO rows SELECT i, i, repeat('x', i % 50) FROM generate_series(1, " . ROWS . ') AS i');
	is(counted($db)->{rows_written}, ROWS, "rows written in mode $mode are counted");
	my (undef, $written) = of_hbase();
	is($written - $writes, ROWS, '... as HBase counts them');
}

my @queries = ('SELECT * FROM rows', "SELECT * FROM rows WHERE id = '77'",
	"SELECT * FROM rows WHERE id = ANY ('{1,2,3,4,5}')",
	'SELECT t FROM rows WHERE n % 2 = 0', "SELECT * FROM rows WHERE id BETWEEN '3' AND '4'");
$db->do('ANALYZE rows');		# Otherwise planning asks for region sizes, which EXPLAIN does not count.
$db->selectall_arrayref($_) for @queries;
my ($reads) = of_hbase();
$db->do('SELECT htable_stat_reset()');
my %explained = map { $_ => 0 } 'RPCs', 'Rows', 'Bytes', 'Retries';
for my $query (@queries)
{
	my $plan = explain_text($db, $query, 'ANALYZE, VERBOSE, TIMING OFF');
	$explained{$_} += sum0(plan_values($plan, "HBase $_")) for keys %explained;
}
my $counted = counted($db);
my ($reads_after) = of_hbase();
is($counted->{calls}, $explained{RPCs}, 'calls are those of EXPLAIN ANALYZE');
is($counted->{rows_read}, $explained{Rows}, '... so are rows');
is($counted->{bytes_received}, $explained{Bytes}, '... and bytes');
is($counted->{retries} + $counted->{errors}, $explained{Retries}, '... and retries');
is($reads_after - $reads, $counted->{rows_read}, 'HBase has counted as many rows');

# ---- other sessions ----

my $alone = counted($db);
my $other = $t->connect;
$other->selectall_arrayref('SELECT * FROM rows');
my $before = counted($db);
$other->selectall_arrayref('SELECT * FROM rows');
my $with_other = counted($db);
is($with_other->{rows_read} - $before->{rows_read}, ROWS, 'other sessions are counted, too');
cmp_ok(counted($other)->{connections}, '>', $alone->{connections}, 'its connections are open');
$other->disconnect;
my $left;
for (1 .. 100)
{
	$left = counted($db)->{connections};
	last if $left == $alone->{connections};
	sleep 0.05;
}
is($left, $alone->{connections}, '... until it ends');

# ---- probes ----

$db->do($_) for 'SELECT htable_stat_reset()', 'BEGIN', "SET LOCAL htable_fdw.write_mode = 'transaction'",
	"INSERT INTO rows VALUES ('3a', 1), ('3b', 2)", 'COMMIT',
	"CREATE FOREIGN TABLE cells (f text OPTIONS (column ':family'))"
		. " SERVER hbase OPTIONS (table_name '$table', shape 'cells')",
	"SELECT * FROM cells WHERE f = 'absent'";
is(counted($db)->{errors}, 0, 'asking for an endpoint or a column family that is not there is no error');
is(counted($db)->{last_error}, undef, '... and leaves no message');
$db->do("CREATE FOREIGN TABLE misdeclared (v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'absent', use_remote_estimate 'off')");
isnt(state_of($db, 'SELECT * FROM misdeclared'), '',
	'a declared family that is not there fails the query');
cmp_ok(counted($db)->{errors}, '>', 0, '... and is an error');

# ---- faults ----

my $liar = HTableLiar->new($t);
$liar->server($db, 'troubled');
$liar->table(10, 1);
$liar->lie('exception', 'open', 2, 'org.apache.hadoop.hbase.RegionTooBusyException');
is(scalar @{ $db->selectall_arrayref('SELECT * FROM troubled') }, 10, 'a server that was busy twice gives its rows');
my $troubled = counted($db, 'troubled', $liar->{port});
is($troubled->{retries}, 2, '... and both tries are counted');
is($troubled->{errors}, 0, '... not as errors');
ok($troubled->{is_new}, '... with the time of the last');
$liar->lie('exception', 'open', 1, 'org.apache.hadoop.hbase.security.AccessDeniedException');
is(sqlstate_of($db, sub { $db->selectall_arrayref('SELECT * FROM troubled') }), '42501',
	'a server that refuses is an error');
$troubled = counted($db, 'troubled', $liar->{port});
is($troubled->{errors}, 1, '... which is counted');
isnt($troubled->{last_error}, undef, '... and told');

# The resolver rejects a name with an empty label without asking a name server.
$t->make_server($db, 'unresolved', bootstrap => 'a..b');
isnt(state_of($db, "SET statement_timeout = 500; SELECT htable_list_tables('unresolved')"), '',
	'a server whose name does not resolve fails the statement');
like(counted($db, 'unresolved')->{last_error}, qr/a\.\.b/, '... and is listed with the reason');

# ---- privileges ----

$db->do('DROP ROLE IF EXISTS tap_activity_reader');
$db->do('CREATE ROLE tap_activity_reader');
$db->do('SET ROLE tap_activity_reader');
is(counted($db)->{servers}, 0, 'who may not use a foreign server sees nothing of it');
is(state_of($db, 'SELECT htable_stat_reset()'), '42501', '... and cannot reset the counters');
$db->do('RESET ROLE');
$db->do('GRANT USAGE ON FOREIGN SERVER troubled TO tap_activity_reader');
$db->do('SET ROLE tap_activity_reader');
is(counted($db, 'troubled', $liar->{port})->{last_error}, undef,
	'messages of other sessions are for those who may read all statistics');
is(state_of($db, 'SET htable_fdw.log_min_duration = 0'), '42501', 'only a superuser sets what is logged');
$db->do('RESET ROLE');
$db->do('REVOKE ALL ON FOREIGN SERVER troubled FROM tap_activity_reader');
$db->do('DROP ROLE tap_activity_reader');

# ---- the log ----

my @logged;
$db->selectall_arrayref("SELECT * FROM rows WHERE id = '77'");
{
	local $SIG{__WARN__} = sub { push @logged, @_ };
	local $db->{PrintWarn} = 1;
	$db->do('SET client_min_messages = log');
	$db->do('SET htable_fdw.log_min_duration = 0');
	$db->selectall_arrayref("SELECT * FROM rows WHERE id = '77'");
	$db->do("SET htable_fdw.log_min_duration = '1h'");
	$db->selectall_arrayref("SELECT * FROM rows WHERE id = '78'");
	$db->do('RESET client_min_messages');
}
is(scalar @logged, 1, 'a call that takes longer than htable_fdw.log_min_duration is logged, others are not');
like($logged[0], qr/HBase server "\S+:\d+" took \d+ ms for Get\b/, '... with its server and time');
like($logged[0], qr/\b1 rows, \d+ bytes sent, \d+ bytes received, region [0-9a-f]{32} of table "\Q$table\E"/,
	'... its rows, bytes and region');

# ---- a session that ends with an unanswered lookup ----

# Listing needs a master, so it renews ZooKeeper's answer, which the lookup then puts in doubt at the exit.
my $leaving = $t->connect;
my $leaving_pid = $leaving->{pg_pid};
$liar->lie('silence', 'meta', -1);
$leaving->do('SET statement_timeout = 500');
is(state_of($leaving, 'SELECT * FROM troubled'), '57014', 'a lookup in a silent hbase:meta is canceled');
state_of($leaving, "SELECT htable_list_tables('troubled')");
$leaving->disconnect;
HTableTest::wait_for(30, sub { !-e "/proc/$leaving_pid" });
is(state_of($db, 'SELECT pg_sleep(0.1)'), '', '... and the end of its session does not disturb others');

# ---- switched off ----

$db->do('SET htable_fdw.track_calls = off');
$before = counted($db);
$db->selectall_arrayref('SELECT * FROM rows');
is(counted($db)->{calls}, $before->{calls}, 'htable_fdw.track_calls = off counts nothing');

$liar->end;
$db->disconnect;
$t->finish;
done_testing();
