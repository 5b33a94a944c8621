# timed_upserts.pl - upserts with timestamps of their own leave what HBase's rules say, in each write mode and in
# any order of arrival: no row deletes or hides a newer cell.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableTest qw(how_many put);
use HTableUtils qw(outcome);
use List::Util qw(max shuffle);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('timed_upserts');
my $db = $t->connect;
my $table = $t->table('rows');
my $rounds = how_many('HTABLE_TEST_ROUNDS', 4, 40);
HTableBulk::use_staging($db, 'hbase');

# A compaction drops delete markers, and so changes which later cells are hidden.
$t->htool("create\t$table\tcf,VERSIONS=100;m,VERSIONS=100", "compactions\t$table\toff");

# The model has the versions and delete markers of each column, by key and qualifier.
my %model;

# Adds a write to the model.  A NULL hides the versions before its timestamp, whenever they are written.  No two rows
# have the same timestamp.
sub record
{
	my ($key, $column, $time, $value) = @_;
	if (defined $value) { $model{$key}{$column}{versions}{$time} = $value }
	else { push @{ $model{$key}{$column}{markers} }, $time }
	return;
}

sub visible
{
	my ($column) = @_;
	my $newest = max(0, keys %{ $column->{versions} });
	return $newest > max(0, @{ $column->{markers} // [] }) ? $column->{versions}{$newest} : undef;
}

sub matches_model
{
	my ($mode, $name) = @_;
	return is_deeply($db->selectall_arrayref("SELECT k, a, b FROM t_$mode ORDER BY k"),
		[ map { [ $_, visible($model{$_}{a}), visible($model{$_}{b}) ] } sort keys %model ], "$mode: $name");
}

sub upsert_random_rows
{
	my ($mode, $share_of_nulls, @times) = @_;
	my @columns = (shuffle qw(a b))[ 0 .. rand 2 ];
	my @rows;
	for my $time (@times)
	{
		my $key = 'k' . int rand 10 * $rounds;
		my @values = map { rand() < $share_of_nulls ? undef : "$_$time" } @columns;
		record($key, $columns[$_], $time, $values[$_]) for 0 .. $#columns;
		push @rows, '(' . join(', ', map { $db->quote($_) } $key, $time, @values) . ')';
	}
	return $db->do("INSERT INTO t_$mode (k, at, " . join(', ', @columns) . ') VALUES ' . join ', ', @rows);
}

sub keep_versions
{
	my ($n) = @_;
	return $db->do(qq{SELECT htable_alter_family('hbase', '$table', 'alter', 'cf', '{"VERSIONS": $n}')});
}

my $key_and_time = q{k text OPTIONS (column ':key') COLLATE "C" NOT NULL, at bigint OPTIONS (column ':timestamp')};
for my $mode (qw(through transaction bulk))
{
	my $options = "table_name '$table', family 'cf', row_marker 'cf:_', write_mode '$mode', insert_mode 'upsert'";
	my @times = shuffle 1 .. 60 * $rounds;
	%model = ();
	$db->do("CREATE FOREIGN TABLE t_$mode ($key_and_time, a text, b text)"
		. " SERVER hbase OPTIONS ($options, key_prefix '$mode')");

	# A transaction takes several timestamps of a cell only if HBase would not keep them either.
	keep_versions(1) if $mode eq 'transaction';
	for my $round (1 .. $rounds)
	{
		$db->do('BEGIN');
		upsert_random_rows($mode, $round > 1 ? 0.4 : 0, splice @times, 0, $_) for 1, 29, 30;

		# Before COMMIT a transaction sees its own cells even where a delete marker in HBase will hide them, since scans
		# do not return markers.  So only the first rounds are compared here.
		matches_model($mode, "round $round before COMMIT") if $mode ne 'bulk' && $round <= 2;
		$db->do('COMMIT');
		matches_model($mode, "round $round");
	}
	keep_versions(100) if $mode eq 'transaction';

	$t->htool(map { put($table, "${mode}late", 'cf', @$_) } [ '_', 'x', 10 ], [ 'a', 'new', 2000 ], [ 'b', 'old', 10 ]);
	is(outcome($db, "UPDATE t_$mode SET a = NULL, b = 'x', at = 1000 WHERE k = 'late'"), 'SQLSTATE 55000',
		"$mode: an UPDATE cannot remove a newer cell");
	is(outcome($db, "SELECT a, b FROM t_$mode WHERE k = 'late'"), 'new,old', "$mode: and changes nothing");

	my $upsert = "INSERT INTO t_$mode VALUES";
	$db->do($_) for "$upsert ('apart', 1000, 'x', NULL), ('older', 10, 'x', 'old'), ('tied', 1000, 'x', 'old'),"
		. " ('late', 500, 'x', NULL)",
		"$upsert ('apart', 1000, 'x', 'new'), ('older', 1000, 'x', NULL), ('tied', 1000, 'x', NULL),"
			. " ('late', 499, 'x', 'old')", "$upsert ('older', 1000, 'x', 'new')",
		"$upsert ('together', 1000, 'x', NULL), ('together', 1000, 'x', 'new'), ('removed', 1000, 'x', 'old'),"
			. " ('removed', 1000, 'x', NULL), ('zero', 0, 'x', NULL)";
	is(outcome($db, "SELECT k, b FROM t_$mode WHERE k !~ '^k'"),
		'apart,new; late,NULL; older,new; removed,NULL; tied,NULL; together,new; zero,NULL',
		"$mode: a value fills a NULL of the same timestamp, and a NULL removes such a value");
	next if $mode eq 'bulk';

	$db->do("CREATE FOREIGN TABLE m_$mode ($key_and_time, v text, m jsonb OPTIONS (column 'm:'))"
		. " SERVER hbase OPTIONS ($options, key_prefix 'm$mode')");
	$t->htool(map { put($table, "m${mode}k", 'm', @$_) } [ 'newer', 'x', 2000 ], [ 'older', 'x', 10 ]);
	$db->do(qq{INSERT INTO m_$mode (k, at, m) VALUES ('k', 1000, '{"own": "x"}')});
	is(outcome($db, "SELECT m FROM m_$mode"), '{"own": "x", "newer": "x"}', "$mode: a map replaces only older members");
}

$db->do($_) for 'BEGIN', "INSERT INTO t_transaction (k, at, a) VALUES ('late', 1000, 'new')",
	"UPDATE t_transaction SET a = a || '!' WHERE k = 'late'";
$t->htool(put($table, 'transactionlate', 'cf', 'a', 'concurrent', 3000));
is(outcome($db, 'COMMIT'), 'SQLSTATE 40001',
	'a stored cell that is read above an older upsert is a condition of COMMIT');

for my $first ("SELECT FROM t_transaction WHERE k = '\@' FOR UPDATE",
	"SELECT * FROM t_transaction WHERE k = '\@' FOR SHARE", "UPDATE t_transaction SET b = b WHERE k = '\@'")
{
	my $key = 'beneath' . length $first;
	$db->do("INSERT INTO t_transaction VALUES ('$key', 5000, 'new', 'new')");
	is(outcome($db, $first =~ s/@/$key/r . "; INSERT INTO t_transaction (k, at, a) VALUES ('$key', 1000, 'old')")
		. outcome($db, "SELECT a, b FROM t_transaction WHERE k = '$key'"),
		'1new,new', "an upsert lies beneath newer cells after $first");
}
$db->do("INSERT INTO t_transaction VALUES ('gone', 5000, 'new', 'new')");
is(outcome($db, "$_ WHERE k = 'gone'; INSERT INTO t_transaction (k, at, a) VALUES ('gone', 1000, 'old')"),
	'SQLSTATE 55000', "... but not after $_")
	for 'UPDATE t_transaction SET a = NULL', 'DELETE FROM t_transaction';

$db->disconnect;
$t->finish;
done_testing();
