# mirror_set_back.pl - a mirror whose data directory was set back is not up to date until it has been compared.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_set_back', bare => 1);
my $pg = HTableNode->new('set_back');
my $table = $t->table('rows');
my $declare = "CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a')";
my $changes = 0;
$t->htool("create\t$table\ta");
$t->make_server($pg->db, 'hbase');
$pg->run($declare, "SELECT htable_mirror('f', 'l')");

sub change { return $t->htool(put($table, 'k' . ++$changes, 'a', 'n', $changes)) }

$pg->save;

# Replicate two changes: HBase ships the second only after it has the acknowledgment of the first.
for (1 .. 2)
{
	change();
	$pg->follows('f', 'l');
}
$pg->stop('immediate');
$pg->set_back;
$pg->start;
ok($pg->arrives('f', 'l'), 'htable_mirror_wait waits for the changes that the snapshot lacks');

$pg->stop;
$pg->set_back;
$pg->start;
is($pg->awaited('l', 'state', qr/following/) . $pg->differences('f', 'l'), 'following0',
	'the state is "following" only once they are there');

my $compared = $pg->mirror('l', 'last_comparison');
$pg->stop;
$pg->start;
ok($pg->arrives('f', 'l'), 'the mirror is up to date after an ordinary restart');
is($pg->mirror('l', 'last_comparison'), $compared, '... without a comparison');

$pg->run("SELECT htable_mirror_end('l')");
$t->finish;
done_testing();
