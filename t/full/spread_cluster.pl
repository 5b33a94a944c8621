# spread_cluster.pl - a large COMMIT writes to the servers of a real cluster at once, outlasts the death of one, and
# leaves exact key ranges if PostgreSQL crashes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableGate;
use HTableSpread;
use HTableUtils qw(outcome);
use Test::More;

use constant ROWS => HTableSpread::ROWS;

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('spread_cluster', bare => 1);
my %port = reverse %{ $cluster->{parts} };
my ($gate, $s, $pg);

# Each load gets a new gate, since that does not listen for a killed server again.
sub declare_on_both_servers
{
	my ($name, $options) = @_;
	$pg->finish if $pg;
	$gate = HTableGate->new('127.0.0.1', [ @port{qw(rs1 rs2)} ], @port{qw(master1 master2 zookeeper)});
	$s = HTableSpread->new($t, $gate);
	$pg = $s->{pg};
	my $table = $s->declare($name, $options, 9000, 18_000, 27_000);
	$cluster->watch_table($table, "$ENV{HTABLE_SANDBOX}/logs/spread_cluster-faults.log");
	$cluster->faults(settle => 2);
	for my $pair ([qw(00000 09000)], [qw(18000 27000)])
	{
		my ($first, $second) = map { $cluster->faults(server => $_) } @$pair;
		$cluster->faults(move => $pair->[1]) if $first == $second;
	}
	$cluster->finish;
	return is($pg->value("SELECT count(DISTINCT port) FROM htable_regions('hbase', '$table')"), 2,
		"table $name lies on two servers");
}

declare_on_both_servers('crashed', '');
$s->crash_load;
cmp_ok($pg->value('SELECT count(*) FROM htable_incomplete_commits, htable_commit_rows(id)'), '>', 50,
	'after a crash, the journal has a key range for each slice');
like($s->rows_by_outcome, qr/^not written,none; unknown,\w+; written,all; 1$/, '... and these are exact');

for ([ shared => '' ], [ exclusive => ", exclusive 'on'" ])
{
	my ($kind, $options) = @$_;
	my (%servers_of_first_batch, $killed);
	declare_on_both_servers($kind, $options);
	my ($state, $message) = $s->load(sub {
		my (undef, $port, undef, $written) = @_;
		$servers_of_first_batch{$port} = 1 if $written < ROWS / 5;
		return if $written < ROWS / 2 || $killed;
		$gate->stop_listening($port);
		$cluster->kill_part($killed = $cluster->part_at($port));
		return;
	});
	is(keys %servers_of_first_batch, 2, "the first batch of a load of the $kind table goes to both servers");
	is("$state$message", '', "... and its COMMIT outlasts the death of $killed");
	is($s->values_of, 'new value,' . ROWS, '... with all rows');
	is(outcome($pg->db, 'SELECT count(*) FROM htable_incomplete_commits'), 0, '... and nothing left to repair');
	$cluster->start_part($killed);
}

$pg->finish;
$t->finish;
done_testing();
