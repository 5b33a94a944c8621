# plans.pl - the planner chooses a lookup join by itself where that is cheaper than a scan.
#
# The foreign table has a million rows, of which local tables join with few or with most.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use Test::More;

use constant ROWS => 1_000_000;

my $t = HTableTest->begin('plans');
my $db = $t->connect;
my $table = $t->table('million');
$t->htool("create\t$table\ta\t\\x80\\x07\\x00\\x00");
$db->do("CREATE FOREIGN TABLE million (id int OPTIONS (column ':key', encoding 'binary'), n int OPTIONS"
	. " (encoding 'binary')) SERVER hbase OPTIONS (table_name '$table', family 'a', insert_mode 'upsert')");
$db->do('INSERT INTO million SELECT i, i % 100 FROM generate_series(1, ' . ROWS . ') AS i');
$t->htool("flush\t$table");

my @wanted = (10, 100, 10_000, 600_000);
for my $wanted (@wanted)
{
	$db->do("CREATE TABLE want_$wanted AS SELECT i * " . int(ROWS / $wanted)
		. " AS id FROM generate_series(1, $wanted) AS i");
	$db->do("ANALYZE want_$wanted");
}

sub plan_of
{
	my ($wanted, $join) = @_;
	return HTableTest::explain_text($db, "SELECT count(m.n) FROM want_$wanted AS w $join million AS m USING (id)");
}

for my $statistics ('without statistics', 'analyzed')
{
	$db->do('ANALYZE million') if $statistics eq 'analyzed';
	for my $join ('JOIN', 'LEFT JOIN')
	{
		my $few = join ', ', grep { plan_of($_, $join) !~ /HBase Lookup Join/ } @wanted[0 .. 2];
		is($few, '', "$join of 10, 100 and 10 000 of a million rows looks them up, $statistics");
		my $most = plan_of($wanted[3], $join);
		like($most, qr/Hash (?:Left |Right )?Join/, "$join of 600 000 is a hash join, $statistics");
	}
}
my ($sum) = $db->selectrow_array('SELECT count(m.n) FROM want_10000 JOIN million AS m USING (id)');
is($sum, 10_000, 'all of them are found');

$db->disconnect;
$t->finish;
done_testing();
