# detect_random.pl - types 'detect' types nine in ten columns that HBase's Java client has written,
# and changes no value, neither of these nor of the numbers of Phoenix, Protobuf, Avro and little-endian machines.
#
# Every second table is imported from a small sample.
# Only there may a value fail to decode, and its column then counts as untyped.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

# Number of HBase tables that are created at a time; the test cases use them in turn.
use constant TABLES_PER_BATCH => 8;

my $t = HTableTest->begin('detect_random');
my $db = $t->connect;
my $seed = $ENV{HTABLE_TEST_SEED} // 1;
my $tables = HTableTest::how_many('HTABLE_TEST_TABLES', 16, 200);
my (%outcomes, %other_outcomes, %kinds, @scanned);

# Returns the number of rows in which an imported column differs from the written values.  A string or number that has
# got another type must still print as it was written.
sub differences
{
	my ($table, $name, $type, $is_expected) = @_;
	my ($read, $written) = (qq{t."$name"}, qq{w."$name"});
	$written = "CASE WHEN $written ~ '^\\d+\$' THEN to_timestamp($written\::numeric / 1000)::text ELSE $written END"
		if $type eq 'timestamptz';
	$written = "($written)::$type" if $is_expected;
	return scalar $db->selectrow_array(
		"SELECT count(*) FROM $table t FULL JOIN written w USING (label)"
			. " WHERE $read\::text IS DISTINCT FROM ($written)::text");
}

sub verdict
{
	my ($table, $name, $types, $is_sampled) = @_;
	my $type = $db->selectrow_array("SELECT atttypid::regtype FROM pg_attribute"
		. " WHERE attrelid = '$table'::regclass AND attname = '$name'")
		// return 'missing';
	$type =~ s/ with(out)? time zone/$1 ? '' : 'tz'/e;
	my $is_expected = grep { $_ eq $type } split /,/, $types;
	return 'untyped' if !$is_expected && $type =~ /^(?:text|bytea)$/;
	my $differences = eval { differences($table, $name, $type, $is_expected) };
	return $is_sampled && $db->state =~ /^22/ ? 'refused' : 'wrong' unless defined $differences;
	return $differences > 0 ? 'wrong' : !$is_expected ? 'equal in another type' : $type =~ /^(?:text|bytea)$/
		? 'plain' : 'typed';
}

sub check_table
{
	my ($table, $n) = @_;
	my ($head, @rows) = $t->htool("random\t$table\t" . ($seed * 1000 + $n));
	my @columns = map { [ split m{/} ] } split /\t/, $head;
	$db->do('CREATE TEMP TABLE written (label text, ' . join(', ', map { qq{"$_->[0]" text} } @columns) . ')');
	$db->do('COPY written FROM STDIN');
	$db->pg_putcopydata("$_\n") for @rows;
	$db->pg_putcopyend;
	$db->do(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table) FROM SERVER hbase INTO public}
		. qq{ OPTIONS (source 'hbase', types 'detect'} . ($n % 2 ? q{, sample_rows '150')} : ')'));
	for my $column (@columns)
	{
		my ($name, $kind, $types) = @$column;
		my $outcome = verdict($table, $name, $types, $n % 2);
		($types eq 'other' ? \%other_outcomes : \%outcomes)->{$outcome}++;
		$kinds{"$outcome: $kind"}++ if $types ne 'other' && $outcome !~ /^(?:typed|plain)$/;
		diag("seed $seed, table $n: $name ($kind) is $outcome") if $outcome =~ /wrong|missing/;
	}
	my $key = $db->quote(scalar $db->selectrow_array("SELECT id::text FROM $table LIMIT 1"));
	$db->do("ALTER FOREIGN TABLE $table OPTIONS (full_scan 'error')");
	push @scanned, $columns[0][1] unless eval { $db->selectrow_array("SELECT label FROM $table WHERE id = $key") };
	$db->do("DROP TABLE written; DROP FOREIGN TABLE $table");
	return;
}

for my $n (0 .. $tables - 1)
{
	$t->htool(map { "create\t" . $t->table($_) . "\tcf;late" } 0 .. TABLES_PER_BATCH - 1) if $n % TABLES_PER_BATCH == 0;
	check_table($t->table($n % TABLES_PER_BATCH), $n);
}
note("$outcomes{$_} $_") for sort keys %outcomes;
note("$other_outcomes{$_} of other writers $_") for sort keys %other_outcomes;
note("$kinds{$_} $_") for sort keys %kinds;
my $columns = 0;
$columns += $_ for values %outcomes;
is($outcomes{wrong} // 0, 0, 'no value reads differently from what was written');
is(join(', ', grep { $_ ne 'untyped' } keys %other_outcomes), '', "other writers' numbers get no type of Java's");
is($outcomes{missing} // 0, 0, 'sparse columns and late families are found');
cmp_ok(($outcomes{typed} + $outcomes{plain}) / $columns, '>=', 0.9, 'nine in ten columns have their type');
is("@scanned", '', 'no lookup by key reads the whole table');

$db->disconnect;
$t->finish;
done_testing();
