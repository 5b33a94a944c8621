# analyze_changes.pl - ANALYZE counts and samples the rows of its own transaction, and finds the
# number of rows every time, also if keys end with numbers of different lengths.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text how_many);
use Test::More;

my $t = HTableTest->begin('analyze_changes');
my $db = $t->connect;
$db->do($_) for 'SET client_min_messages = error', "ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')";
$t->htool(map { "create\t" . $t->table($_) . "\tcf" } qw(shared numbered));

sub foreign
{
	my ($name, $table, $key, $options) = @_;
	return $db->do("CREATE FOREIGN TABLE $name ($key NOT NULL, v int, body text) SERVER hbase"
		. " OPTIONS (table_name '" . $t->table($table)
		. "', family 'cf', encoding 'phoenix', row_marker 'cf:_', $options)");
}

sub analyzed
{
	my ($name) = @_;
	$db->do("ANALYZE $name");
	return $db->selectrow_array("SELECT reltuples FROM pg_class WHERE oid = '$name'::regclass");
}

sub estimate { return explain_text($db, "SELECT * FROM $_[0]", 'COSTS') =~ /rows=(\d+)/ ? $1 : undef }

sub near
{
	my ($got, $wanted, $factor, $name) = @_;
	return ok($got > $wanted / $factor && $got < $wanted * $factor, $name) || diag("$got, not about $wanted");
}

# ---- a table that is read whole ----

foreign($_, 'shared', "k int OPTIONS (column ':key')", "key_prefix '$_#'") for qw(earlier small unloaded);
$db->do($_)
	for 'BEGIN', map { "INSERT INTO $_ SELECT i, i % 3 FROM generate_series(1, 300) AS i" } qw(earlier small unloaded);
is(analyzed('small'), 300,
	'ANALYZE counts the rows that the transaction has inserted, and not those of other foreign tables');
is(estimate('small'), 300, '... and the planner does not add them again');
$db->do('INSERT INTO small SELECT i, i % 3 FROM generate_series(301, 600) AS i');
is(estimate('small'), 600, '... but those that come later');
$db->do('COMMIT');
is(estimate('small WHERE v = 1'), 100, 'the statistics last after COMMIT');

$db->do($_) for 'BEGIN', 'DELETE FROM small WHERE k % 6 = 0', 'UPDATE small SET v = 9 WHERE k % 6 = 1',
	'INSERT INTO small VALUES (0, 9)',
	'SELECT FROM small WHERE k = 2 FOR UPDATE', 'SAVEPOINT s', 'DELETE FROM small WHERE k > 100', 'ROLLBACK TO s';
is(analyzed('small'), 501, 'deleted rows do not count, and changed or locked ones count once');
is(estimate('small WHERE v = 9'), 101, '... with their new values');
is($db->selectrow_array("SELECT correlation FROM pg_stats WHERE tablename = 'small' AND attname = 'k'"),
	1, '... in the order of their keys');
$db->do('DELETE FROM small');
is(analyzed('small'), 0, 'a table that the transaction has emptied is empty');
$db->do('ROLLBACK');

$db->do($_) for 'DELETE FROM unloaded', 'CREATE TABLE parent (k int NOT NULL, v int, body text) PARTITION BY RANGE (k)',
	'CREATE TABLE near PARTITION OF parent FOR VALUES FROM (0) TO (5000)',
	'ALTER TABLE parent ATTACH PARTITION unloaded DEFAULT', 'BEGIN', 'SET LOCAL default_statistics_target = 10',
	'INSERT INTO parent SELECT i, i / 5000 FROM generate_series(0, 9999) AS i';
near(analyzed('parent'), 10_000, 1.01, 'the parent counts the rows of a partition, also more than the sample holds');
near(estimate('unloaded WHERE k < 7500'), 2500, 1.2, '... which come from all over it');
$db->do('ROLLBACK');

$db->do($_) for 'CREATE TABLE ancestor (k int NOT NULL, v int, body text)', 'ALTER TABLE earlier INHERIT ancestor',
	'ANALYZE earlier', 'BEGIN', 'INSERT INTO earlier SELECT generate_series(1001, 2000)', 'ANALYZE ancestor';
is(estimate('earlier'), 1300, 'the rows of a child still count after ANALYZE of the table from which it inherits');
$db->do('ROLLBACK');

# ---- a table that is sampled ----

foreign('numbered', 'numbered', q{k text OPTIONS (column ':key') COLLATE "C"}, "analyze_size '4MB'");
$db->do("INSERT INTO numbered SELECT 'k' || i, 1, repeat('x', 1000) FROM generate_series(1, 20000) AS i");
my $runs = how_many('HTABLE_TEST_ANALYZES', 15, 200);
my @wrong = grep { $_ < 10_000 || $_ > 40_000 } map { analyzed('numbered') } 1 .. $runs;
is("@wrong", '', "$runs runs of ANALYZE find about 20000 rows with the keys k1 to k20000");
$db->do($_) for 'BEGIN', "INSERT INTO numbered SELECT 'n' || i, 2 FROM generate_series(1, 20000) AS i";
near(analyzed('numbered'), 40_000, 1.5, 'the rows of the transaction are added to those of the sample');
near(estimate('numbered WHERE v = 2'), 20_000, 1.2, '... in proportion');
$db->do('ROLLBACK');

$db->disconnect;
$t->finish;
done_testing();
