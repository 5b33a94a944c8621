# import.pl - an import reads of each table no more than its sample, however large
# the tables are, and finds Phoenix's catalogue by either of its names.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use Test::More;

use constant TABLES => 6;
use constant ROWS => 3000;
use constant SAMPLE => 20;
use constant ROW_BYTES => 200;			# at most, as HBase sends a row of these

my $t = HTableTest->begin('import');
my $db = $t->connect;

sub sent
{
	return $db->selectrow_array('SELECT rpcs, bytes_received FROM htable_get_connections()');
}

# ---- the bound ----

my @tables = map { $t->table("many$_") } 1 .. TABLES;
$t->htool(map { ("create\t$_\tcf\tk1000\tk2000", "fill\t$_\tcf\t1000\t0\t" . ROWS . "\tk%04d\ta/1\tb/7\tc%9") } @tables);
my $import = "IMPORT FOREIGN SCHEMA \"default\" LIMIT TO (" . join(', ', @tables)
	. ") FROM SERVER $HTableTest::SERVER INTO public OPTIONS (sample_rows '" . SAMPLE . "', source 'hbase')";
$db->do("$import");
is($db->selectrow_array('SELECT count(*) FROM information_schema.foreign_tables'), TABLES, 'all tables are imported');
$db->do("DROP FOREIGN TABLE $_") for @tables;

# what the connection itself needs was sent the first time
my ($rpcs, $bytes) = sent();
$db->do($import);
my ($more_rpcs, $more_bytes) = sent();
cmp_ok($more_bytes - $bytes, '<', TABLES * SAMPLE * ROW_BYTES, 'of each table no more is sent than its sample');
cmp_ok($more_rpcs - $rpcs, '<=', TABLES * 2 * 3 + 2, 'by at most two calls for each of its regions');

# ---- the other name of the catalogue ----

open my $fixture, '<', "$FindBin::RealBin/../../sql/fixtures/import_phoenix.cells" or die "import_phoenix.cells: $!";
chomp(my @commands = grep { /^\w/ } <$fixture>);
close $fixture;
my @catalogue = grep { /^\w+\tSYSTEM\.CATALOG\t/ } @commands;

# The catalogue describes tables of the fixture, which no SQL test need have loaded.
$t->htool(@commands);
$t->htool("drop\tSYSTEM.CATALOG", "namespace\tSYSTEM", map { s/SYSTEM\.CATALOG/SYSTEM:CATALOG/r } @catalogue);
$db->do("IMPORT FOREIGN SCHEMA regress LIMIT TO (names) FROM SERVER $HTableTest::SERVER INTO public OPTIONS (case 'lower')");
is($db->selectrow_array('SELECT lower FROM names'), 'lower', "the catalogue is found in Phoenix's own namespace");
$t->htool("drop\tSYSTEM:CATALOG", @catalogue);

$db->disconnect;
$t->finish;
done_testing();
