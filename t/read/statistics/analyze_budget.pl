# analyze_budget.pl - under a budget, ANALYZE gives a fair estimate, or fails with a remedy, however keys are spread.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many messages_of);
use Test::More;

use constant ROWS => 40_000;

my %keys = (
	hashes => 'md5(n::text)',
	counters => q{'k' || lpad(n::text, 7, '0')},
	cubes => q{lpad((n::numeric * n * n)::text, 15, '0')},
	tenants => q{md5((40000 / n)::text) || lpad(n::text, 7, '0')},
	one_tenant => q{CASE WHEN n % 10 = 0 THEN md5(n::text) ELSE md5('') || n END});
my $t = HTableTest->begin('analyze_budget');
my $db = $t->connect;

# Returns the estimated rows, or the error.
sub estimate
{
	my ($table, $budget) = @_;
	my $said = messages_of($db, "SET LOCAL htable_fdw.examined_rows_limit = $budget; ANALYZE $table");
	return $said || $db->selectrow_array("SELECT reltuples FROM pg_class WHERE oid = '$table'::regclass");
}

for my $name (sort keys %keys)
{
	my $hbase = $t->table($name);
	$t->htool("create\t$hbase\tf" . ($name =~ /cubes|one/ ? ',COMPRESSION=GZ,DATA_BLOCK_ENCODING=FAST_DIFF' : ''));
	$db->do($_) for "CREATE FOREIGN TABLE $name (k text, v text) SERVER hbase"
		. " OPTIONS (table_name '$hbase', key 'k', family 'f', insert_mode 'upsert')",
		"INSERT INTO $name SELECT $keys{$name}, repeat('x', 80) FROM generate_series(1, @{[ROWS]}) n",
		"SELECT htable_flush('hbase', '$hbase')";
	for my $budget (1.2 * ROWS, (ROWS / 4) x how_many('HTABLE_TEST_ROUNDS', 1, 10))
	{
		my $found = estimate($name, $budget);
		my $may_fail = $budget < ROWS && $name !~ /hashes|counters/;
		ok($found =~ /^\d/ ? abs(log($found / ROWS)) < log 2 : $may_fail && $found =~ /HINT: .*ANALYZE/,
			"$name under a budget of $budget: " . $found =~ s/:.*//sr);
	}
}
like(estimate('hashes', 100), qr/HINT: .*run ANALYZE after SET/, 'a tiny budget gives the remedy');
done_testing();
