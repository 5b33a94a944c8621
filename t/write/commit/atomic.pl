# atomic.pl - what a transaction promises where the HBase table has the endpoint
# MultiRowMutationEndpoint: of the rows of one region COMMIT writes all or none, and
# nobody sees a part.  Without the endpoint, and while regions move and split, each row is
# written whole.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(put how_many);
use HTableUtils qw(state_of);
use POSIX ();
use Test::More;

use constant ENDPOINT => 'org.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint';

my $rounds = how_many('HTABLE_TEST_ROUNDS', 20, 50);
my $t = HTableTest->begin('atomic');
my $db = $t->connect;
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");

# Creates an HBase table, optionally with the endpoint, and a foreign table over it; returns the HBase table's name.
sub make
{
	my ($name, $endpoint, @splits) = @_;
	my $table = $t->table($name);
	$t->htool(join("\t", 'create', $table, 'cf,VERSIONS=3', @splits), $endpoint ? "load\t$table\t" . ENDPOINT : ());
	$db->do("CREATE FOREIGN TABLE $name (id text OPTIONS (column ':key') COLLATE \"C\", t text, n bigint"
		. " OPTIONS (encoding 'binary')) SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')");
	return $table;
}

my $rows = join ', ', map { sprintf "('r%03d', 'x', 0)", $_ } 0 .. 499;

# ---- all or none ----

my $one = make('one', 1);
$db->do("INSERT INTO one VALUES $rows");

$db->do($_) for 'BEGIN', 'UPDATE one SET t = NULL, n = n + 1', "DELETE FROM one WHERE id < 'r100'",
	"INSERT INTO one SELECT 'r0' || i, 'y', 1 FROM generate_series(10, 59) i", 'COMMIT';
is_deeply($db->selectall_arrayref('SELECT count(*), count(t), sum(n) FROM one'), [ [ 450, 50, 450 ] ],
	'rows are inserted, changed and deleted by one transaction');

# Runs transactions while another program keeps changing one of their rows, also between COMMIT's lookup and its write.
# Returns the counts of their outcomes, and the distinct values that the rows have then.
sub disturbed
{
	my ($name, $table) = @_;
	$db->do("DELETE FROM $name");
	$db->do("INSERT INTO $name VALUES $rows");
	$t->htool_send(map { (put($table, 'r250', 'cf', 't', $_), "sleep\t100") } 1 .. 2 * $rounds);
	my %ends;
	for (1 .. $rounds)
	{
		$db->do($_) for 'BEGIN', "UPDATE $name SET n = n + 1 WHERE t <> ''";
		$ends{ state_of($db, 'COMMIT') || 'ok' }++;
	}
	$t->htool_wait;
	return (\%ends, $db->selectall_arrayref("SELECT DISTINCT n FROM $name"));
}

my ($ends, $values) = disturbed('one', $one);
my $shown = join ', ', map { "$_: $ends->{$_}" } sort keys %$ends;
is(join(',', grep { $_ ne 'ok' && $_ ne '40001' } keys %$ends), '',
	"transactions that another program disturbs write all or none ($shown)");
is_deeply($values, [ [ $ends->{ok} // 0 ] ], '... of 500 rows');

# ---- more rows than one lookup covers ----

my $needed = rpcs_of($db, "INSERT INTO one SELECT 'l' || i, 'x', i FROM generate_series(1, 12000) i",
	reset => "DELETE FROM one WHERE id LIKE 'l%'", enough => 99);
cmp_ok($needed, '<', 100, "a large transaction writes thousands of rows together ($needed calls)");
is($db->selectrow_array("SELECT count(*) FROM one WHERE id LIKE 'l%'"), 12_000, '... and all of them');

# ---- readers see no partial transaction ----

my $accounts = 10;

# Forks sessions that move money between accounts, in key order, since deadlocks are not the subject here.
sub transfer
{
	my ($name) = @_;
	my @pids;
	for my $session (1 .. 4)
	{
		my $pid = fork // die "fork: $!";
		if (!$pid)
		{
			my $mine = $t->connect;
			my $good = eval {
				srand $session;
				for (1 .. $rounds)
				{
					my $from = int rand $accounts - 1;
					my $to = $from + 1 + int rand $accounts - 1 - $from;
					$mine->do($_) for 'BEGIN', "UPDATE $name SET n = n - 7 WHERE id = 'a$from'",
						"UPDATE $name SET n = n + 7 WHERE id = 'a$to'", 'COMMIT';
				}
				1;
			};
			warn $@ if !$good;
			POSIX::_exit($good ? 0 : 1);
		}
		push @pids, $pid;
	}
	return @pids;
}

# Reads the sum of all accounts until the processes @pids have ended.  Returns how many failed, and the sums seen.
sub watch
{
	my ($name, @pids) = @_;
	my %sums;
	my $failed = 0;
	while (@pids)
	{
		$sums{ $db->selectrow_array("SELECT sum(n) FROM $name") }++;
		@pids = grep { waitpid($_, POSIX::WNOHANG()) == 0 || ($failed += $? != 0, 0) } @pids;
	}
	return ($failed, sort keys %sums);
}

sub open_accounts
{
	my ($name) = @_;
	$db->do($_) for 'BEGIN', "DELETE FROM $name",
		"INSERT INTO $name SELECT 'a' || i, 'x', 100 FROM generate_series(0, $accounts - 1) i", 'COMMIT';
}

open_accounts('one');
is_deeply([ watch('one', transfer('one')) ], [ 0, 1000 ],
	'while four sessions move money, who adds all up always gets the same');

# ---- regions move, and the endpoint is removed ----

open_accounts('one');
my @pids = transfer('one');
$t->htool("move\t$one\ta0", "split\t$one\ta5", "move\t$one\ta7");
my ($failed) = watch('one', @pids);
is($failed, 0, 'no transaction fails while regions move and split');
is($db->selectrow_array('SELECT sum(n) FROM one'), 1000, '... and nothing is lost');

open_accounts('one');
$t->htool("unload\t$one\t" . ENDPOINT);
open_accounts('one');
is($db->selectrow_array('SELECT sum(n) FROM one'), 1000, 'a session writes on when the endpoint is gone');

my $plain = make('plain', 0);
open_accounts('plain');
($failed) = watch('plain', transfer('plain'));
is($failed, 0, 'without the endpoint each row is written for itself');
is($db->selectrow_array('SELECT sum(n) FROM plain'), 1000, '... and nothing is lost');

$t->finish;
done_testing();
