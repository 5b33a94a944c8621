# kept_meaning.pl - no guess of an import or a scan changes a value of a file.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest qw(memory_kb);
use Test::More;

my $t = HTableTest->begin('kept_meaning');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
$db->do("SET timezone = 'UTC'; SET datestyle = 'ISO'");

sub import_of
{
	my ($path, $options) = @_;
	return "DROP FOREIGN TABLE IF EXISTS arrived; IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public"
		. " OPTIONS (path '$path'" . ($options ? ", $options" : '') . ');';
}

# Writes the values of a field "v" as CSV, or as strings of JSON.
sub put_values
{
	my ($format, @values) = @_;
	return $lake->put("v.$format",
		join '', $format eq 'csv' ? map({qq("$_",x\n)} 'v', @values) : map {qq({"v": "$_"}\n)} @values);
}

sub declared
{
	my ($type, $value, $options) = @_;
	$lake->declare("v $type", "path '" . put_values('csv', $value) . "'" . ($options ? ", $options" : ''));
	return $lake->outcome('SELECT v::text FROM arrived');
}

# ---- an import reads all records ----

$lake->put('late.jsonl', qq({"id": 1}\n) x 5000 . qq({"id": 2, "refund": 5}\n));
is($lake->outcome(import_of('late.jsonl') . 'SELECT sum(refund) FROM arrived'), 5, 'a late field gets a column');
like($lake->outcome(import_of('late.jsonl', "sample_rows '5000'") . 'SELECT refund FROM arrived'), qr/^42703 /,
	'... unless sample_rows ends the import before it');
$lake->put("days/$_.csv", "id\n" . ($_ == 25 ? '00501' : $_) . "\n") for 1 .. 50;
is($lake->outcome(import_of('days/*.csv') . 'SELECT min(id) FROM arrived'), '00501', 'a code in any file makes text');

my @peaks;
for my $records (100_000, 1_000_000)
{
	my $session = $t->connect;
	$lake->put('large.csv', "id,day,at\n" . "1,31.12.2024,2024-07-01 10:00 UTC\n" x $records);
	$session->do(import_of('large.csv'));
	push @peaks, memory_kb($session->{pg_pid}, 'VmHWM');
	$session->disconnect;
}
cmp_ok($peaks[1] - $peaks[0], '<', 5000, 'ten times the records take no more memory');
like($lake->outcome('SET LOCAL statement_timeout = 20; ' . import_of('large.csv')), qr/^57014 /,
	'an import can be canceled');

# ---- values that arrive after an import ----

my $noon = '2024-07-01 12:00:00';
for ([ 1, '00501' ], [ 1, '+62811' ], [ 1, '12E3' ], [ 1.5, '-01.5' ], [ $noon, "$noon+07" ], [ $noon, "${noon}Z" ],
	[ $noon, "$noon.0000001" ], [ "${noon}Z", "$noon CST" ])
{
	my ($first, $later) = @$_;
	$db->do(import_of(put_values('csv', $first)));
	put_values('csv', $first, $later);
	like($lake->outcome, qr/^22... .*"\Q$later\E".*option "inferred"/, "a column for $first refuses $later");
	$db->do('ALTER FOREIGN TABLE arrived ALTER v OPTIONS (DROP inferred)');
	like($lake->outcome('SELECT count(v) FROM arrived'), qr/^2\z/, '... until the option is dropped');
}
$db->do(import_of(put_values('csv', 1.5)));
put_values('csv', 0, '-0.50', '1.5e3', '1e-05');
is($lake->outcome('SELECT v FROM arrived'), "0\n-0.50\n1500\n0.00001", 'plain numbers are still read');
is($lake->outcome('ALTER FOREIGN TABLE arrived ALTER v TYPE real; SELECT min(v) FROM arrived'), -0.5,
	'... also as another type');
$lake->put('months/month=12/zip=1/a.jsonl', '{"id": 1}');
$db->do(import_of('months', "format 'jsonl'"));
$lake->put('months/month=01/zip=01/a.jsonl', '{"id": 1}');
is($lake->outcome('SELECT min(month) FROM arrived'), 1, 'a later month may have a leading zero');
like($lake->outcome('SELECT zip FROM arrived'), qr/^22P02 .*"01"/, '... unlike another partition');

# ---- numbers in strings of JSON ----

sub greatest_of_json
{
	my $path = $lake->put('n.jsonl', join '', map {qq({"v": $_}\n)} @_);
	return $lake->outcome(import_of($path) . 'SELECT pg_typeof(max(v)), max(v) FROM arrived');
}

is(greatest_of_json(@$_[ 1 .. $#$_ ]), $_->[0], "JSON's @$_[ 1 .. $#$_ ] give $_->[0]")
	for [ 'numeric|10.5', '"9.5"', '"10.5"' ], [ 'numeric|104.250', '"9.875"', '"104.250"' ],
	[ 'bigint|10', 9, '"10"' ], [ 'bigint|10', 9, '""', 10 ], [ 'numeric|10.5', 9.5, '"-Infinity"', 10.5 ],
	[ 'numeric|100000', 9, '1E+05' ], [ 'bigint|10', '"9", "price": "1.5"', '"10"' ], [ 'text|9', '"9"', '"10"' ],
	[ 'text|9', '"9", "price": 1.5', '"10"' ], [ 'text|9', 9, '"007"' ], [ 'text|9,5', '"9,5"', '"10,5"' ],
	[ 'text|1,234.5', '"1,234.5"' ], [ 'text|', '""' ];
like(greatest_of_json('"950"', '"1.200"'), qr/^22P04 .*decimal_separator/, 'strings that may be thousands are refused');

# ---- the types of times ----

for my $format (qw(csv jsonl))
{
	is($lake->outcome(import_of(put_values($format, "$noon$_->[0]")) . 'SELECT v FROM arrived'), $_->[1],
		"$format: an import keeps the instant of $_->[0]")
		for [ 'Z', "$noon+00" ], [ ' UTC', "$noon+00" ], [ ' GMT+00:00', "$noon+00" ], [ '.500000000Z', "$noon.5+00" ],
		map({ [ $_, '2024-07-01 05:00:00+00' ] } '+07', ' +0700', ' Asia/Jakarta'),
		map { [ $_, "$noon$_" ] } ' GMT+08:00', ' UTC-8', ' CST', ' IST', '.999999999Z';
}

# ---- times without a zone ----

is(declared('timestamptz', $noon), "$noon+00", 'a session in UTC reads a time without a zone');
$db->do("SET timezone = 'Asia/Jakarta'; CREATE DOMAIN moment AS timestamptz; CREATE TYPE event AS (at timestamptz)");
like(declared(@$_, "on_bad_value 'null'"), qr/^22007 .*no time zone.*AT TIME ZONE/, "another one refuses @$_")
	for [ 'timestamptz', $noon ], [ 'timestamptz', '2024-07-01' ], [ 'moment', 'July 1 2024 1:00 PM' ],
	[ 'timestamptz(0)', $noon ], [ 'timetz', '12:00' ], [ 'timestamptz[]', "{$noon}" ], [ 'tstzrange', "[$noon,)" ],
	[ 'event', "($noon)" ];
is(declared(@$_[ 0, 1 ]), $_->[2], "... but reads $_->[0] $_->[1]")
	for [ 'timestamp', $noon, $noon ], [ 'timestamptz', 'infinity', 'infinity' ], [ 'timetz', '12:00Z', '12:00:00+00' ],
	map { [ 'timestamptz', $_, "$noon+07" ] } '2024-07-01 01:00 EDT', '2024-07-01T05:00:00Z', '20240701T050000Z';
$db->do("SET timezone = 'Europe/London'");
like(declared('timestamptz', '2024-01-01 12:00'), qr/^22007 /, "London's winter does not hide what its summer refuses");
for my $type (qw(timestamp timestamptz))
{
	like(declared($type, $_), qr/^22007 .*sign/, "$_ is no $type")
		for "$noon GMT+8", "$noon (UTC-08:00)", "$noon WIB+7", 'Mon Jul 01 10:00:00 2024 GMT+8', '20240701T1000 GMT+8',
		'2024-07-01 10:00 PM-05', "$noon UT+8", "$noon Asia/Jakarta+07";
}
is(declared('timestamp', $_), $noon, "$_ has no such zone")
	for '1-Jul-2024 12:00', 'Jul-01-2024 12:00', '2024-07-01 04:00 Etc/GMT+8', "$noon GMT+0";

# ---- names ----

sub billed
{
	$lake->declare('id int, billed_on text', "path '" . $lake->put(@_) . "'");
	return $lake->outcome;
}

is(billed('b.csv', "Title\nID,$_\n1,x\n") . billed('b.json', qq({"id": 1, "$_": "x"})), '1|x1|x', "$_ is billed_on")
	for 'Billed On', 'billed-on', 'BILLED_ON';
like(billed('b.csv', "id,Billed On,billed-on\n1,x,y\n"), qr/^42702 /, 'two fields that match one column are an error');
is(billed('b.csv', "id,Billed On,billed_on\n1,x,y\n"), '1|y', '... unless one has its exact name');

$lake->put('nameless.jsonl', qq({"": 0, "a": 1}\n{"a": 2, "": 1}\n));
is($lake->outcome(import_of('nameless.jsonl') . 'SELECT column1, a FROM arrived'), "0|1\n1|2",
	'a JSON member without a name gets a column');

# ---- parts without a header ----

$lake->put('parts/part-0.csv', "DE,open,ann\nDE,open,bob\n");
$lake->put('parts/part-1.csv', "DE,open,cy\nFR,paid,di\n");
my $count = 'SELECT count(*) FROM arrived';
like($lake->outcome(import_of('parts/*.csv')), qr/^22P04 .*header 'off'/, 'records of only text are no headers');
is($lake->outcome(import_of('parts/*.csv', "header 'on'") . $count), 2, '... unless the option says so');
is($lake->outcome(import_of('parts/*.csv', "header 'off'") . $count), 4, "header 'off' reads them all");
for ([ 'gains a name', "a,b\nx,y\n", "B,a,c\nx,y,z\n" ], [ 'stands above a number', "a,b\nx,1\n", "a,c\nx,2\n" ])
{
	my ($what, @files) = @$_;
	$lake->put("parts/part-$_.csv", $files[$_]) for 0, 1;
	is($lake->outcome(import_of('parts/*.csv') . $count), 2, "a header that $what needs no option");
}
like($lake->outcome(import_of($lake->put('one.csv', "ann,$noon CEST\nbob,$noon CEST\n"))), qr/^22P04 .*header 'off'/,
	'a time that stays text is no name either');
like($lake->outcome(import_of(put_values('csv', '\N'))), qr/^22P04 .*option null/, 'an import asks what \N means');

$db->disconnect;
$t->finish;
done_testing();
