# spark.pl - random partitioned tables that Apache Spark writes as JSON, CSV and Avro, with each codec,
# read as Spark reads them.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";
use JSON::PP;

use HTableLanding;
use HTableTest;
use Test::More;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run this test with ./sandbox test full/spark');
my $t = HTableTest->begin('spark');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
$db->do("SET timezone = 'UTC'");

# Returns up to four rows that only the foreign table has, or only Spark's result.
sub differences
{
	my ($columns, $condition) = @_;
	my ($ours, $sparks) = map { "SELECT $columns FROM $_ WHERE $condition" } qw(arrived expected);
	return $lake->outcome("SELECT 'ours', * FROM ($ours EXCEPT ALL $sparks) AS o UNION ALL SELECT 'Spark', *"
		. " FROM ($sparks EXCEPT ALL $ours) AS s ORDER BY 2 LIMIT 4");
}

open my $spark, '-|', $python, '-B', "$FindBin::RealBin/../lib/write_spark.py",
	$lake->directory, $ENV{HTABLE_TEST_SEED} // 1, $ENV{TEST_SPARK_AVRO}
	or die "$python: $!\n";
my @tables = map { [ split /\t/ ] } readline $spark;
ok(close($spark) && @tables == 16, 'Spark writes a table for each format and codec');

for (@tables)
{
	my ($table, $rows) = (decode_json($_->[0]), $_->[1]);
	my $is_csv = $table->{format} eq 'csv';
	my $options = "path '$table->{name}', format '$table->{format}'"
		. ($is_csv ? ", escape '\\', header '" . ($table->{header} ? 'on' : 'off') . "'" : '');

	# Spark reads a quoted empty field as NULL.
	$lake->declare(join(', ', map { "@$_" . ($is_csv ? " OPTIONS (force_null 'on')" : '') } @{ $table->{columns} }),
		$options);
	$db->do('CREATE TABLE expected (LIKE arrived)');
	is($db->do('INSERT INTO expected SELECT * FROM json_populate_recordset(NULL::expected, $1)', undef, $rows),
		$table->{written}, "$table->{name}: Spark reads all rows");
	is(differences('*', $_), '', "... and the table has the same where $_")
		for 'true', 'p0 IS NULL', map { "$_ = (SELECT $_ FROM expected WHERE id = 0)" } qw(p0 p1);
	if (!$is_csv || $table->{header})
	{
		$db->do("DROP FOREIGN TABLE arrived; IMPORT FOREIGN SCHEMA arrived"
			. " FROM SERVER lake INTO public OPTIONS ($options)");
		is(differences(join(', ', map { "$_->[0]::$_->[1]" } grep { $_->[0] =~ /^(id|p\d)$/ } @{ $table->{columns} }),
			'true'), '', '... and an import has its partitions');
	}
	$db->do('DROP TABLE expected');
}

$db->disconnect;
$t->finish;
done_testing();
