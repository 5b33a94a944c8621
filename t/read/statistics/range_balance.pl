# range_balance.pl - none of 8 key ranges of 1 000 000 rows has more than twice its share, and HBase sends
# each row once, also with skewed keys, in snapshots, and where the sizes of regions replace a scan.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSnapshots;
use HTableTest qw(explain_text now_ms);
use HTableUtils qw(plan_values);
use List::Util qw(max sum);
use Test::More;

use constant { ROWS => 1_000_000, RANGES => 8 };

my $t = HTableTest->begin('range_balance');
my $db = $t->connect;
$db->do('SET max_parallel_workers_per_gather = 0');

sub bytes_received { return scalar $db->selectrow_array('SELECT sum(bytes_received) FROM htable_get_connections()') }

# Checks the balance of a table's key ranges, and returns the bytes received to compute them.
sub check_ranges
{
	my ($table, $name) = @_;
	my ($began, $before) = (now_ms(), bytes_received());
	my $predicates = $db->selectcol_arrayref("SELECT htable_key_ranges('$table', @{[RANGES]})");
	my ($ms, $bytes) = (now_ms() - $began, bytes_received() - $before);
	my @plans = map { explain_text($db, "SELECT v FROM $table WHERE $_", 'ANALYZE, VERBOSE, TIMING OFF') }
		@{$predicates};
	my @rows = map { /actual rows=(\d+)/ } @plans;
	my $shares = max(@rows) * RANGES / ROWS;
	is(@rows . q{ } . sum(@rows), RANGES . q{ } . ROWS, "$name: the ranges add up to the table");
	cmp_ok($shares, '<=', 2, sprintf '... the largest has %.2f shares; found in %.0f ms', $shares, $ms);
	is(sum(map { plan_values($_, 'HBase Rows') } @plans), ROWS, '... HBase sends each row once') if $table eq 'live';
	return $bytes;
}

my @designs = (
	{ name => 'hashes', columns => 'a text', options => q{key 'a'}, key => 'md5(i::text)',
		splits => [ map { sprintf '%02x', 4 * $_ } 1 .. 32, map { 2 * $_ } 17 .. 31 ] },
	{ name => 'signed_cubes', columns => 'a bigint', options => q{key 'a', encoding 'binary'},
		key => '(i - 300000) * (i - 300000) * (i - 300000)' },
	{ name => 'zipf_with_nulls', columns => q{a int, b bigint OPTIONS ("order" 'desc')},
		options => q{key 'a, b', encoding 'ordered'}, key => 'nullif(1000000 / i, 1), i' },
	{ name => 'large_tenant',
		columns => q{a text OPTIONS (column ':key', terminator '|'), b int OPTIONS (format '0000000')},
		options => q{key 'a, b'}, key => 'md5((CASE WHEN i % 10 < 7 THEN 0 ELSE i % 5000 END)::text)::uuid, i' },
	{ name => 'salted_crowd', columns => 'a text', options => q{key 'a', salt_buckets '16'},
		key => q{CASE WHEN i % 10 < 8 THEN '7f/user/' || i ELSE md5(i::text) END} });

for my $design (@designs)
{
	my $table = $t->table($design->{name});
	my $snapshots = HTableSnapshots->new($t, $db, $table);
	my @declaration = ($table, "$design->{columns}, v text", "family 'f', $design->{options}");
	$t->htool(join "\t", 'create', $table, 'f', @{ $design->{splits} // [] });
	$snapshots->declare(@declaration);
	$db->do(q{ALTER FOREIGN TABLE live OPTIONS (insert_mode 'upsert', durability 'skip_wal')});
	$db->do("INSERT INTO live SELECT $design->{key}, repeat('v', 80) FROM generate_series(1::bigint, @{[ROWS]}) AS i");
	$snapshots->take($table);
	$t->htool("drop-snapshot\t$table");
	$snapshots->declare(@declaration);
	$db->do('ANALYZE live');
	check_ranges('live', $design->{name});
	check_ranges('kept', "a snapshot of $design->{name}");
	if ($design->{splits})
	{
		$db->do(q{ALTER FOREIGN TABLE live OPTIONS (analyze_size '64kB')});
		cmp_ok(check_ranges('live', 'many regions of different sizes'), '<', ROWS, '... the keys are not scanned');
		$db->do("SELECT htable_alter_family('hbase', '$table', 'add', 'sparse');"
			. " ALTER FOREIGN TABLE live OPTIONS (SET family 'sparse')");
		$db->do(q{INSERT INTO live SELECT CASE WHEN i % 10 > 0 THEN 'ff' ELSE '' END || md5(i::text), 'v'}
			. q{ FROM generate_series(1, 2000) AS i});
		is(max(map { $db->selectrow_array("SELECT count(*) FROM live WHERE $_") }
			@{ $db->selectcol_arrayref(q{SELECT htable_key_ranges('live', 4)}) }),
			500, '... unless the sizes include an undeclared family');
	}
	$t->htool("drop\t$table");
}

$db->disconnect;
$t->finish;
done_testing();
