# crashes.pl - transfers between regions keep their sum through crashes and restarts, once their COMMITs are finished.
#
# The repair is the recipe of docs/operate/commits.md.  HTABLE_TEST_CRASHES sets the number of crashes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest qw(how_many);
use POSIX ();
use Test::More;
use Time::HiRes qw(sleep);

use constant { SESSIONS => 4, ACCOUNTS => 10 };

my $t = HTableTest->begin('crashes', bare => 1);
my $pg = HTableNode->without_preloading('app', log_line_prefix => '%e ');
my @tables = qw(checking savings);
srand($ENV{HTABLE_TEST_SEED} // 1);
$t->make_server($pg->db, 'hbase');
for (@tables)
{
	$t->htool("create\t" . $t->table($_) . "\tcf\t5");
	$pg->run(
		qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C", balance bigint NOT NULL) SERVER hbase}
			. " OPTIONS (table_name '" . $t->table($_) . "', family 'cf')",
		"INSERT INTO $_ SELECT i - 1, 0 FROM generate_series(1, " . ACCOUNTS . ') i');
}
$pg->run('CREATE TABLE booked (amount int)');

my @recipe = do {
	open my $file, '<', "$FindBin::RealBin/../../../docs/operate/commits.md" or die "commits.md: $!\n";
	local $/;
	(readline($file) =~ /^## After a crash\n(.*?)^## /ms)[0] =~ /^```sql\n(.*?)^```/msg;
};

# Runs transfers until the session is killed.  Rows are locked in one order.  Every other session also writes locally.
sub transfer_until_cut
{
	my ($number) = @_;
	my $db = $pg->session;
	$db->do("SET application_name = 'writer'");
	while (1)
	{
		my $amount = 1 + int rand 1_000_000;
		my ($from,
			$to) = sort map { "$tables[rand 2] WHERE k = '" . ($_ + int rand ACCOUNTS / 2) . "'" } 0, ACCOUNTS / 2;
		$db->do(join ';', 'UPDATE ' . $from =~ s/WHERE/SET balance = balance - $amount WHERE/r,
			'UPDATE ' . $to =~ s/WHERE/SET balance = balance + $amount WHERE/r,
			$number % 2 ? "INSERT INTO booked VALUES ($amount)" : ());
	}
	return;
}

sub start_writer
{
	my ($number) = @_;
	my $seed = int rand 2**31;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	srand $seed;
	return POSIX::_exit(eval { transfer_until_cut($number); 1 } // 0);
}

my @ends = (
	[ 'kill -9 of a backend', sub { $pg->crash($pg->db->{pg_pid}) } ],
	[ 'an immediate stop', sub { $pg->stop('immediate'); $pg->start } ],
	[ 'a fast stop', sub { $pg->stop('fast'); $pg->start } ],
	[ 'kill -9 of the postmaster', sub { $pg->crash('postmaster') } ]);
my $sum = 'SELECT sum(balance) FROM (TABLE checking UNION ALL TABLE savings) a';
my $halves = 'SELECT count(*) FROM htable_incomplete_commits WHERE'
	. ' (SELECT count(DISTINCT outcome) FROM htable_commit_rows(id)) > 1';
my ($wrong_sums, $all_halves, @ids) = (0, 0);

# A short run goes on until a crash has interrupted a transfer.
my $crashes = how_many('HTABLE_TEST_CRASHES', scalar @ends, 50);
for (my $round = 1; $round <= $crashes || !$wrong_sums && $round <= 100; $round++)
{
	my ($name, $end) = @{ $ends[ $round % @ends ] };
	my $booked = $pg->value('SELECT count(*) FROM booked');
	my @writers = map { start_writer($_) } 1 .. SESSIONS;
	eventually(sub {
		$pg->value("SELECT count(*) > $booked + 5 AND"
			. " (SELECT count(*) FROM pg_stat_activity WHERE application_name = 'writer') = @{[SESSIONS]} FROM booked");
	}) or die "the writers do not run\n";
	sleep rand 0.1;
	$end->();
	waitpid $_, 0 for @writers;

	# An RPC of a dead session may still be applied.
	my ($before, $found);
	eventually(sub { ($before, $found) = map { $pg->value($_) } $sum, $halves; $before == $pg->value($sum) });
	push @ids, @{ $pg->db->selectcol_arrayref('SELECT id FROM htable_incomplete_commits') };
	$wrong_sums += $before != 0;
	$all_halves += $found;
	is($found > 0, $before != 0, "after $name, the view has a half transfer if and only if the sum is wrong");
	$pg->run(@recipe);
	is($pg->value($sum) . ' ' . $pg->value('SELECT count(*) FROM htable_incomplete_commits'),
		'0 0', '... and the recipe makes the sum right')
		or last;
}
my $log = $pg->logged;
cmp_ok($wrong_sums, '>', 0,
	"$wrong_sums crashes changed the sum, by $all_halves half transfers among " . @ids . ' entries');
is(scalar(grep { $log !~ /^40003 LOG:  commit $_ /m } @ids), 0, 'the log reports each entry with 40003');

$t->finish;
done_testing;
