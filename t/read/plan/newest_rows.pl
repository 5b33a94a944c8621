# newest_rows.pl - the newest rows that pass a filter are found by seeks if they are near, and else by a forward scan.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum);
use Test::More;

use constant ROWS => 12_000;

my $t = HTableTest->begin('newest_rows');
my $db = $t->connect;
my $hbase = $t->table('readings');
my $time = q{written timestamptz(3) OPTIONS (column ':timestamp')};
my $cells = "kind text, note text, $time";
my %tables = (
	plain => [ $cells, q{row_marker 'f:m', insert_mode 'upsert'} ],
	expiring => [ $cells, q{row_marker 'f:m', row_ttl '86400'} ],
	versions => [ $cells, q{shape 'versions'} ],
	cells => [ qq{q text OPTIONS (column ':qualifier'), kind text OPTIONS (column ':value'), $time},
		q{shape 'cells'} ]);
$t->htool("create\t$hbase\tf");
$db->do("CREATE FOREIGN TABLE $_ (device int NOT NULL, at int NOT NULL, $tables{$_}[0]) SERVER hbase"
	. " OPTIONS (table_name '$hbase', key 'device, at', family 'f', encoding 'binary', $tables{$_}[1])")
	for keys %tables;

# Only the older half of each device's rows has the kind "old", a note and a recent time.
$db->do($_) for 'SET max_parallel_workers_per_gather = 0', q{INSERT INTO plain
	SELECT d, n * 4 + d, CASE WHEN n < 1500 THEN 'old' ELSE 'k' || n % 4 END, CASE WHEN n < 1500 THEN 'x' END,
		now() - (n >= 1500)::int * interval '2 h' FROM generate_series(0, 3) d, generate_series(0, 2999) n};

# Checks a query's result, and returns the rows that it examines.  A walk backward would examine half of the table.
sub examined
{
	my ($sql) = @_;
	my $found = outcome($db, $sql);
	is($found =~ s/SQLSTATE//r, outcome($db, $sql =~ s/FROM (\w+)/FROM (TABLE $1 OFFSET 0) t/r), $sql);
	return sum plan_values(plan_of($db, $sql), 'HBase Rows Examined');
}

my @queries = ('SELECT max(at) FROM %s', 'SELECT at FROM %s ORDER BY at DESC LIMIT 3',
	map {"SELECT DISTINCT ON (device) at FROM %s ORDER BY device $_, at DESC"} qw(ASC DESC));
for my $table (sort keys %tables)
{
	for my $filter (q{kind = 'old'}, q{written > now() - interval '1 h'}, $table eq 'cells' ? () : 'note IS NOT NULL')
	{
		cmp_ok(examined(sprintf $_, "$table WHERE $filter"), '>', 0.9 * ROWS, '... scans forward') for @queries[ 0, 3 ];
	}
	for my $step ('SELECT', "ANALYZE $table")
	{
		$db->do($step);
		cmp_ok(examined(sprintf $_, "$table WHERE kind = 'k1'"), '<', ROWS / 20, "... seeks after $step") for @queries;
	}
}
$db->do(q{ALTER FOREIGN TABLE expiring OPTIONS (SET row_ttl '3600')});
cmp_ok(examined('SELECT max(at) FROM expiring'), '>', 0.9 * ROWS, '... scans forward past expired rows');
$db->do('UPDATE plain SET note = at / 4 WHERE at / 4 IN (100, 2500)');
for ([ 0.75, 2500, 'no scan begins that would exceed the budget' ],
	[ 1.1, 100, 'seeks keep a budget that a scan keeps' ])
{
	my ($share, $note, $name) = @$_;
	$db->do('SET htable_fdw.examined_rows_limit = ' . $share * ROWS);
	is(outcome($db, "SELECT max(at) FROM plain WHERE note = '$note'"), 4 * $note + 3, $name);
}
done_testing();
