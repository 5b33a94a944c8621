# records.pl - cells that fastavro and Google's Protobuf library write, from random schemas, read as these read them.
# That includes cut cells, merged messages, and messages from a writer with a newer schema.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(how_many);
use JSON::PP;
use Test::More;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run this test with ./sandbox test full/records');
my $schemas = how_many('HTABLE_TEST_ROUNDS', 200, 200);
my $t = HTableTest->begin('full_records');
my $db = $t->connect;
my $table = $t->table('cells');
$t->htool("create\t$table\tcf");

open my $cases, '-|', $python, "$FindBin::RealBin/../lib/write_records.py", $ENV{HTABLE_TEST_SEED} // 1, $schemas
	or die "$python: $!\n";
my @cases = map { decode_json($_) } readline $cases;
ok(close $cases, 'the libraries have written their cells');

my (%count, %wrong);
for my $number (0 .. $#cases)
{
	my ($options, $cells) = @{ $cases[$number] }{qw(options cells)};
	my $list = join ', ', "column 'r'", map { "$_ " . $db->quote($options->{$_}) } sort keys %$options;
	my $shared = exists $options->{schema} ? ', schema ' . $db->quote($options->{schema}) : '';
	my $by_table = $list =~ s/schema E?'.*/schema ':table'/sr;
	$db->do("DROP FOREIGN TABLE IF EXISTS t; CREATE FOREIGN TABLE t (k int OPTIONS (column ':key'), r bytea,"
		. " expected jsonb, as_jsonb jsonb OPTIONS ($list), as_json json OPTIONS ($by_table)) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'cf', key_prefix '$number:', on_bad_value 'null'$shared);"
		. ' INSERT INTO t (k, r, expected) VALUES '
		. join ', ', map { "($_, '\\x$cells->[$_][0]', " . $db->quote($cells->[$_][1]) . ')' } 0 .. $#$cells);
	my $differing = $db->selectall_arrayref('SELECT r::text, expected, as_jsonb, as_json FROM t'
		. ' WHERE as_jsonb IS DISTINCT FROM expected OR as_json::jsonb::text IS DISTINCT FROM as_jsonb::text');
	$count{ $options->{encoding} }{ defined $_->[1] ? 'valid' : 'invalid' }++ for @$cells;
	push @{ $wrong{ $options->{encoding} } }, map { [ $list, @$_ ] } @$differing;
}
for my $encoding (qw(avro protobuf))
{
	my ($valid, $invalid) = @{ $count{$encoding} }{qw(valid invalid)};
	ok($valid > $schemas && $invalid > $schemas,
		"$encoding: $schemas schemas have $valid valid and $invalid bad cells");
	is(scalar @{ $wrong{$encoding} }, 0, '... which read as the library reads them')
		or diag explain $wrong{$encoding}[0];
}

$db->disconnect;
$t->finish;
done_testing();
