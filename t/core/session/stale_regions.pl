# stale_regions.pl - a new session gets exact results from locations that another session has shared,
# whatever HBase's other clients have done to the table since.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('stale_regions');
my $table = $t->table('rows');
my @keys = 'a' .. 'h';
$t->htool("create\t$table\tcf", map { put($table, $_, 'cf', 'v', 'old') } @keys);
$t->connect->do("CREATE FOREIGN TABLE rows (k text OPTIONS (column ':key') COLLATE \"C\", v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf', use_remote_estimate 'off')");

# Returns the keys that a new session reads, and how many of its calls had to be repeated.
sub read_anew
{
	my ($where) = @_;
	my $db = $t->connect;
	my $retries = "SELECT coalesce(sum(retries), 0) FROM htable_stat_servers WHERE server_name = 'hbase'";
	my $before = $db->selectrow_array($retries);
	my $keys = $db->selectrow_array("SELECT string_agg(k, '' ORDER BY k) FROM rows WHERE $where");
	return ($keys, $db->selectrow_array($retries) - $before);
}

read_anew('true');
$t->htool("split\t$table\te");
my ($keys, $retries) = read_anew('true');
is($keys, 'abcdefgh', 'a scan reads both daughters of a region that was split');
cmp_ok($retries, '>', 0, '... after it has tried the shared location of their parent');
is((read_anew('true'))[1], 0, 'the next session has the corrected locations');

$t->htool("drop\t$table", "create\t$table\tcf", put($table, 'z', 'cf', 'v', 'new'));
is((read_anew("k IN ('a', 'z')"))[0], 'z', 'keys are read from a table that was dropped and created again');

$t->htool("disable\t$table");
my $db = $t->connect;
is(state_of($db, 'TABLE rows'), '55000', 'a table that was disabled is reported as such');

done_testing();
