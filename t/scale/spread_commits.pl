# spread_commits.pl - a large COMMIT keeps many region servers busy in few round trips, and costs one server no more
# calls.  The clusters are simulated.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSimulator;
use HTableTest;
use Test::More;

use constant { SERVERS => 10, ROWS => 100_000 };

my $t = HTableTest->begin('spread_commits', bare => 1);

sub simulate
{
	my ($name, $servers, $regions) = @_;
	my $sim = HTableSimulator->new($t, $name, $servers, $regions);
	$sim->set_options("ADD use_remote_estimate 'off'");
	$sim->declare('upserted', 'big', "insert_mode 'upsert'");
	$sim->declare('exclusive', 'atomic', "insert_mode 'upsert', exclusive 'on'");
	return $sim;
}

# Returns the counts of the COMMIT of so many shuffled new rows, in a new session with these settings.
sub commit_of
{
	my ($sim, $table, $rows, @settings) = @_;
	my $db = $sim->session("SET statement_timeout = '5min'", @settings, 'BEGIN',
		"INSERT INTO $table SELECT k, repeat('x', 100) FROM (" . $sim->scattered($rows, 'new') . ') AS new');
	my $counts = $sim->count_steps($db, 'COMMIT');
	$db->disconnect;
	return { %$counts, busy => $counts->{written} / $counts->{busiest} };
}

my $key_order = 'SET htable_fdw.enable_commit_spread = off';
my $many = simulate('many', SERVERS, SERVERS);
my $c = commit_of($many, 'upserted', ROWS);
is($c->{written}, ROWS, 'a large COMMIT sends each row once');
cmp_ok($c->{steps}, '<=', 30, "... in $c->{steps} round trips in a row");
cmp_ok($c->{busy}, '>=', 8, sprintf '... to %.1f of 10 servers at a time', $c->{busy});
cmp_ok($c->{meta}, '<=', 2, '... whose regions it locates together');
$c = commit_of($many, 'upserted', ROWS, $key_order);
cmp_ok($c->{busy}, '<', 2, sprintf '... but to %.1f in key order', $c->{busy});

$c = commit_of($many, 'exclusive', ROWS);
cmp_ok($c->{busy}, '>=', 8, sprintf 'an exclusive table with the endpoint keeps %.1f servers busy', $c->{busy});

my $one = simulate('one', 1, 3);
my @calls = map { commit_of($one, 'upserted', 30_000, "SET htable_fdw.enable_commit_spread = $_")->{calls} }
	qw(off on always);
cmp_ok($calls[1], '<=', $calls[0], "one server gets no more calls than in key order: $calls[1]");
cmp_ok($calls[2], '>', $calls[1], "... where spread batches would take $calls[2]");

$t->finish;
done_testing();
