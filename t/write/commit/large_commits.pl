# large_commits.pl - COMMIT bounds its memory by bytes, keeps regions atomic, and checks its tables together.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(how_many memory_kb now_ms put release_is_before);
use Test::More;

use constant RPC_TIMEOUT_MS => 3000;

my $t = HTableTest->begin('large_commits');
my $db = $t->connect;
my $gate = HTableGate->for_sandbox;
$t->make_server($db, 'gated', hosts => $gate->hosts, rpc_timeout => RPC_TIMEOUT_MS);
$t->make_server($db, 'patient', hosts => $gate->hosts);

sub make
{
	my ($name, $server, $options, @splits) = @_;
	my $table = $t->table($name);
	$t->htool(join "\t", 'create', $table, 'f', @splits);
	$db->do(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", n int, v text) SERVER $server
		OPTIONS (table_name '$table', family 'f', row_marker 'f:_', write_mode 'transaction' $options)});
	return $table;
}

sub rows { my ($n, $letter) = @_; return "SELECT 10000 + i, 1, repeat('$letter', 80000) FROM generate_series(1, $n) i" }

# ---- memory ----

# Returns the MB by which a statement raises the peak memory of a new session.
sub peak
{
	my ($sql) = @_;
	my $session = $t->connect;
	$session->do(q{SELECT count(*) FROM big WHERE k = ''; SET htable_fdw.pending_memory = '4MB'; SET jit = off});
	my $before = memory_kb($session->{pg_pid}, 'VmHWM');
	$session->do($sql);
	my $mb = (memory_kb($session->{pg_pid}, 'VmHWM') - $before) / 1024;
	$session->disconnect;
	return int $mb;
}

# The rows have more than the 64 MB that COMMIT keeps in memory for its journal.
my $rows = how_many('HTABLE_TEST_ROWS', 900, 9000);
my $big = make('big', 'hbase', q{, durability 'skip_wal'});
for my $sql ('INSERT INTO big ' . rows($rows, 'a'),
	'INSERT INTO big ' . rows($rows, 'b') . ' ON CONFLICT (k) DO UPDATE SET n = big.n + 1, v = excluded.v',
	q{UPDATE big SET v = translate(left(v, 1), 'b', 'c') || v})
{
	my $mb = peak($sql);
	cmp_ok($mb, '<', 70, "$mb MB for $rows rows of 80 kB: " . substr $sql =~ s/SELECT.* i//r, 0, 40);
}
is($db->selectrow_array(q{SELECT count(*) FROM big WHERE n = 2 AND v = 'c' || repeat('b', 80000)}), $rows,
	'... and all rows are written');
$db->do(qq{ANALYZE big; SELECT htable_set_endpoint('hbase', '$big', 'multirow')});
for my $sql ('UPDATE big SET n = length(v)', "INSERT INTO big SELECT 10000 + generate_series(1, $rows)"
	. ' ON CONFLICT (k) DO UPDATE SET n = big.n + length(big.v)')
{
	my $mb = peak($sql);
	cmp_ok($mb, '<', 120, "$mb MB with the endpoint, if large values are only compared: " . substr $sql, 0, 10);
}
is($db->selectrow_array('SELECT count(*) FROM big WHERE n = 160002'), $rows, '... and all rows are written');

# ---- batches: in regions of 5.6 MB, the first 8 MB end within the second region ----

SKIP:
{
	skip 'the endpoint tests conditions from HBase 2.4.5 on', 1 if release_is_before('2.4.5');
	my $table = make('atomic', 'patient', q{, durability 'skip_wal'}, map { 10_001 + 70 * $_ } 1 .. 12);
	$db->do("SELECT htable_set_endpoint('hbase', '$table', 'multirow')");
	$gate->watch('ExecService');
	my @sizes;
	my ($state) = $gate->run($db, 'INSERT INTO atomic ' . rows(910, 'a'),
		sub { push @sizes, int length($_[3]) / 80_000 if length $_[3] > 80_000; return });
	is("$state@sizes", join(' ', (70) x 13), 'a COMMIT beyond the size of the journal writes each region by one call');

	my $is_disturbed;
	($state) = $gate->run($db, q{UPDATE atomic SET n = n + 1, v = repeat('b', 80000) WHERE k <= '10700'}, sub {
		$t->htool(put($table, '10690', 'f', 'n', 9)) if length $_[3] > 80_000 && !$is_disturbed++;
		return;
	});
	is("$state " . $db->selectrow_array('SELECT count(*) FROM htable_last_commit()'), '40003 700',
		'a COMMIT of 56 MB fails in part');
	my $id = $db->selectrow_array(q{SELECT max(id) FROM htable_incomplete_commits WHERE $1 = ANY (tables)},
		undef, $table);
	$gate->run($db, "CREATE TABLE journaled AS SELECT row_key FROM htable_commit_rows($id)", sub { });
	is($db->selectrow_array('SELECT count(*) FROM journaled'), 700, '... and the journal has each row');
	$db->do("SELECT htable_commit_forget($id)");

	$table = make('stored', 'patient', q{, exclusive 'true'}, map { 10_001 + 40 * $_ } 1 .. 3);
	$db->do("SELECT htable_set_endpoint('hbase', '$table', 'multirow')");
	@sizes = ();
	($state) = $gate->run($db, 'INSERT INTO stored ' . rows(160, 'a'),
		sub { push @sizes, int length($_[3]) / 80_000 if length $_[3] > 160_000; return });
	is("$state@sizes", '40 40 40 40', 'an exclusive table of 13 MB also writes each region by one call');
}

# ---- several tables: while the first request has no response, those of the other tables are sent ----

my @tables = map { make("small$_", 'gated', q{, exclusive 'true'}) } 1 .. 3;
my $changes = join '; ', map { "UPDATE small$_ SET n = n + 1 WHERE k = 'a'" } 1 .. 3;
$gate->run($db, $_, sub { }) for (map { "INSERT INTO small$_ VALUES ('a', 0)" } 1 .. 3), $changes;
$gate->watch(qw(Get Multi Mutate Scan));

# Returns the numbers of the tables whose lookups or probes are sent well before the first of them times out.
sub sent_together
{
	my ($of_probes) = @_;
	my (@sent, $began);
	$gate->run($db, "BEGIN; $changes; SELECT pg_sleep(0.2)", sub { });
	$gate->run($db, 'COMMIT', sub {
		my $request = $_[3];
		return if $of_probes xor $request =~ /may this be written/;
		return if now_ms() - ($began //= now_ms()) > RPC_TIMEOUT_MS * 2 / 3;
		push @sent, grep { index($request, $tables[ $_ - 1 ]) >= 0 } 1 .. 3;
		return @sent == 1 ? 'hang' : undef;
	});
	return join '', sort @sent;
}
for my $switch (qw(on off))
{
	$db->do("SET htable_fdw.enable_commit_overlap = $switch");
	is(sent_together($_), $switch eq 'on' ? '123' : '1', "with overlap $switch, the " . ($_ ? 'probes' : 'lookups'))
		for 0, 1;
}

my $session = $t->connect;
my $master = HTableGate->for_sandbox(holds_master => 1);
$master->watch('GetTableDescriptors');
$db->do("ALTER SERVER gated OPTIONS (SET hosts '@{[ $master->hosts ]}')");
$master->run($db, $changes, sub { });
my ($state) = $master->run($session, $changes, sub { });
is($state . $master->calls('GetTableDescriptors'), '0', 'a new session does not ask the master about the tables again');

$_->disconnect for $db, $session;
$t->finish;
done_testing();
