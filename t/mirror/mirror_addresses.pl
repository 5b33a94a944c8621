# mirror_addresses.pl - a mirror reaches ZooKeeper at the same addresses as queries do.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_addresses', bare => 1);
my $pg = HTableNode->new('addresses');
my $table = $t->table('rows');
my ($port) = $ENV{HTABLE_QUORUM} =~ /:(\d+)$/;
$t->htool("create\t$table\ta,REPLICATION_SCOPE=1", put($table, 1, 'a', 'v', 'first'));

# No resolver accepts this name, so only the option hosts knows it.  test_registry.c checks the default port.
$t->make_server($pg->db, 'hbase', quorum => " zk..one:$port", hosts => 'zk..one=127.0.0.1');
$pg->run("CREATE FOREIGN TABLE f (k int OPTIONS (column ':key'), v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a')",
	'CREATE TABLE l (k int PRIMARY KEY, v text)', "SELECT htable_mirror('f', 'l')");

# HBase sends a further batch only after the previous one was acknowledged, which needs the position in ZooKeeper.
for my $row (2 .. 4)
{
	$t->htool(put($table, $row, 'a', 'v', 'later'));
	ok($pg->follows('f', 'l', 'k, v'), "row $row arrives") or last;
}
is($pg->mirror('l', 'last_error'), '', 'the mirror reports no error');

$t->finish;
done_testing();
