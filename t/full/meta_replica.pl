# meta_replica.pl - while the region server of hbase:meta hangs, a new session finds its regions by a
# replica of hbase:meta, whether it knows the cluster from ZooKeeper or from a master.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableTest qw(put);
use Test::More;

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('meta_replica');
my $table = $t->table('rows');
$t->htool("create\t$table\tcf", put($table, 'k', 'cf', 'v', 'found'));
$cluster->watch_table($table, "$ENV{HTABLE_SANDBOX}/logs/meta_replica-faults.log");
$cluster->faults('settle', 2);
my $port = $cluster->faults('meta');
$cluster->faults('move', 'k') if $cluster->faults('server', 'k') == $port;
$cluster->faults('meta-replicas', 2);

my $db = $t->connect;
my %servers = (by_quorum => {}, by_bootstrap => { bootstrap => '127.0.0.1:' . $cluster->faults('master') });
for my $name (sort keys %servers)
{
	$t->make_server($db, $name, %{ $servers{$name} }, hosts => "$name-$$=127.0.0.1");
	$db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key'), v text)"
		. " SERVER $name OPTIONS (table_name '$table', family 'cf')");
}

# The region server is suspended for less time than its ZooKeeper session needs to expire.
my %found;
$db->do("SET statement_timeout = '3s'");
$cluster->while_stopped($cluster->part_at($port), sub {
	$found{$_} = eval { $db->selectrow_array("SELECT v FROM $_ WHERE k = 'k'") } // $@ for keys %servers;
});
is($found{$_}, 'found', "a row is found $_") for sort keys %servers;
is($cluster->faults('meta'), $port, '... although hbase:meta has not moved');

$cluster->faults('meta-replicas', 1);
done_testing();
