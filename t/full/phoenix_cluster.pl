# phoenix_cluster.pl - Phoenix's indexes stay exact with namespace mapping, on another region server than their table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableLossy;
use HTablePhoenixLoad;
use HTableTest;
use Test::More;

use constant { TRANSACTIONS => 400, LOSS => 0.05 };

BAIL_OUT('Phoenix maps no namespaces: run ./sandbox test full/phoenix_cluster') unless $ENV{HTABLE_PHOENIX_NAMESPACES};
my $cluster = HTableCluster->new;
my %port_of = reverse %{ $cluster->{parts} };
my $t = HTableTest->begin('phoenix_cluster');

# The tables are on region server rs1; the proxy drops some of its requests and responses.
my $proxy = HTableLossy->new($ENV{HTABLE_TEST_SEED} // 1, LOSS,
	map { "127.0.0.1:$port_of{$_}" } qw(rs1 rs2 master1 master2 zookeeper));
$t->make_server($t->connect, 'lossy', hosts => $proxy->hosts);
my $load = HTablePhoenixLoad->new($t, 'TAPSPREAD', 'lossy');

sub part_of
{
	my ($name) = @_;
	return $cluster->part_at($t->connect->selectrow_array(q{SELECT port FROM htable_regions('hbase', $1)},
		undef, $load->hbase_name($name)));
}

sub place
{
	my ($part, @names) = @_;
	$t->htool(map { "move\t" . $load->hbase_name($_) . "\ta" } grep { part_of($_) ne $part } @names);
	return is_deeply([ grep { part_of($_) ne $part } @names ], [], "$part serves @names");
}

$cluster->watch_table($load->hbase_name('PLAIN'), "$ENV{HTABLE_SANDBOX}/logs/faults.log");
$cluster->faults('balance');
$cluster->faults('settle', 2);
$cluster->finish;
place('rs1', qw(PLAIN ATOMIC BARE));
place('rs2', map { ("${_}_COVERED", "${_}_UNCOVERED") } qw(PLAIN ATOMIC));

$load->round('two servers', TRANSACTIONS);
$load->round('new indexes and regions', TRANSACTIONS, sub {
	$load->create_index('BARE', 'BARE_LATE', 'salted');
	$load->split_table('PLAIN');
	place('rs2', 'ATOMIC');
	place('rs1', 'ATOMIC_COVERED');
	$load->drop_index('ATOMIC', 'ATOMIC_UNCOVERED');
});
ok(scalar $proxy->lost, 'calls were lost');
$load->finish('40003');
$proxy->finish;
$t->finish;
done_testing;
