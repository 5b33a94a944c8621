# live_tables.pl - htable_in_batches changes each row once or names it, while another program increments the same cells,
# and across cancels, terminations, crashes, lost responses and a split.
#
# The other program is a session of the sandbox's server in mode "through", which sends Increments of 1000.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLossy;
use HTableNode qw(eventually);
use HTableTest qw(how_many messages_of sqlstate_of);
use HTableUnsent;
use HTableUtils qw(outcome);
use Test::More;
use Time::HiRes qw(sleep);

use constant ROWS => how_many('HTABLE_TEST_ROWS', 10_000, 100_000);

my $t = HTableTest->begin('live_tables');
my $seed = $ENV{HTABLE_TEST_SEED} // 1;
srand $seed;
my $pg = HTableNode->new('app', HTableUnsent::SETTINGS);
my $proxy = HTableLossy->new($seed, 0.08);
my ($other, $watcher) = map { $t->connect } 1, 2;
$t->make_server($pg->db, 'direct');
$t->make_server($pg->db, 'lossy', hosts => $proxy->hosts);
$watcher->do('CREATE TABLE stop (); CREATE TABLE increments (done int)');

sub declare
{
	my ($db, $table, $server, $options) = @_;
	return $db->do('SET client_min_messages = warning; DROP FOREIGN TABLE IF EXISTS t;'
		. qq{ CREATE FOREIGN TABLE t (id text COLLATE "C", n bigint) SERVER $server}
		. " OPTIONS (table_name '$table', family 'd', key 'id', encoding 'binary'" . ($options // '') . ')');
}

sub start_increments
{
	$watcher->do('TRUNCATE stop, increments');
	$other->do(q{DO $$ DECLARE done int := 0; key text; BEGIN WHILE NOT EXISTS (TABLE stop) LOOP}
		. " key := lpad(ceil(random() * @{[ROWS]})::text, 6, '0'); UPDATE t SET n = n + 1000 WHERE id = key;"
		. q{ done := done + 1; PERFORM pg_sleep(0.003); END LOOP; INSERT INTO increments VALUES (done); END $$},
		{ pg_async => PG_ASYNC });
	return eventually(sub { $watcher->selectrow_array('SELECT sum(n) > 0 FROM t') });
}

sub lost_increments
{
	$watcher->do('INSERT INTO stop DEFAULT VALUES');
	$other->pg_result;
	return outcome($watcher, 'SELECT (TABLE increments) - sum(n / 1000) FROM t');
}

sub call_of { return 'CALL htable_in_batches($$UPDATE t SET n = n + 1$$' . ($_[0] ? ', resume => true)' : ')') }
sub rows_left { return $pg->value('SELECT rows_left FROM htable_batch_runs') }

my @faults = (sub { kill INT => $_[0] }, sub { kill TERM => $_[0] }, sub { $pg->crash($_[0]) });

# Ends a call by the fault, at a random moment after it has committed a batch.
sub interrupt
{
	my ($fault) = @_;
	my ($db, $before) = ($pg->session, rows_left());
	my $pid = $db->{pg_pid};
	$db->do(call_of(defined $before), { pg_async => PG_ASYNC });
	my $has_ended = sub { eval { $db->pg_ready } // 1 };
	HTableTest::wait_for(90, sub { $has_ended->() || (rows_left() // ROWS) < ($before // ROWS) }, 0.005);
	sleep rand 0.1;
	$fault->($pid) if !$has_ended->();
	sqlstate_of($db, sub { $db->pg_result });
	$db->disconnect;
	return eventually(sub { !$pg->value("SELECT count(*) FROM pg_stat_activity WHERE pid = $pid") });
}

# Resumes until no row is left, and returns the keys that the call names as unknown.
sub resume_to_end
{
	my $said = '';
	$said = messages_of($pg->db, call_of(1)) while rows_left();
	$said = messages_of($pg->db, call_of(1)) if defined rows_left();
	$pg->run('DELETE FROM htable_batch_runs');
	return map { /\(id\)=\((\d+)\)/g } $said =~ /^DETAIL:  Keys: (.*)/mg;
}

for my $kind (qw(plain atomic))
{
	my $table = $t->table($kind);
	$t->htool("create\t$table\td",
		$kind eq 'atomic' ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	declare($other, $table, 'hbase', q{, write_mode 'through'});
	declare($pg->db, $table, 'direct');
	$pg->run("INSERT INTO t SELECT to_char(i, 'FM000000'), 0 FROM generate_series(1, @{[ROWS]}) i");

	start_increments();
	is(outcome($pg->db, call_of()), ROWS, "$kind table: the call finishes beside the other program");
	is(lost_increments() . ' ' . outcome($watcher, 'SELECT count(*) FROM t WHERE n % 1000 <> 1'), '0 0',
		'... changes each row once, and loses no increment');

	for my $has_writer (0, 1)
	{
		declare($pg->db, $table, 'direct');
		$pg->run('UPDATE t SET n = 0');
		declare($pg->db, $table, 'lossy');
		start_increments() if $has_writer;
		for my $round (0 .. how_many('HTABLE_TEST_FAULTS', 5, 30))
		{
			interrupt($faults[ $round % @faults ]);
			last if !rows_left();
			$t->htool("split\t$table\t" . sprintf '%06d', ROWS * 3 / 4) if $has_writer && $round == 1;
		}
		my %unknown = map { $_ => 1 } resume_to_end();
		my $name = "$kind table, " . ($has_writer ? 'beside the other program' : 'alone');
		is(lost_increments(), 0, "$name: no increment is lost") if $has_writer;
		is(scalar keys %unknown, 0, "$name: no row is unknown") if !$has_writer;
		my $wrong = $watcher->selectall_arrayref('SELECT id, n % 1000 FROM t WHERE n % 1000 <> 1');
		is(join(' ', map { "@$_" } grep { $_->[1] > 1 || !$unknown{ $_->[0] } } @$wrong), '',
			"$name: each row has changed once, or is among the " . keys(%unknown) . ' unknown ones');
		is($pg->value('SELECT count(*) FROM htable_incomplete_commits'), 0, '... and the journal is empty');
	}
}
cmp_ok(scalar(() = $proxy->lost), '>', 0, 'requests and responses were lost');
like($pg->logged, qr/commit \d+ in database \d+ is incomplete/, 'batches were interrupted in their COMMIT');

$proxy->finish;
$_->disconnect for $other, $watcher;
$pg->finish;
$t->finish;
done_testing;
