# avro_files.pl - Avro files that Apache's Java library writes, from random schemas and with each codec, read equal.
# Files that are cut, damaged or above a limit are errors, and no value is silently wrong.
use strict;
use warnings;

use Compress::Zlib qw(compress);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableAvro;
use HTableTest qw(memory_kb);
use Test::More;

my $avro = HTableAvro->begin('avro_files');
my $db = $avro->{db};

sub record
{
	my ($name, @fields) = @_;
	return { type => 'record', name => $name,
		fields => [ map { { name => $fields[ 2 * $_ ], type => $fields[ 2 * $_ + 1 ] } } 0 .. @fields / 2 - 1 ] };
}

# ---- files of Apache's library ----

$avro->order_random;
$avro->order_fixed;
$avro->order('mixed/1.avro', 'null', record('r', id => 'int', name => 'string'), [ [ [ 1, 'a' ] ] ]);
$avro->order('mixed/2.avro', 'snappy',
	record('r', more => { type => 'array', items => 'int' }, NAME => 'string', id => 'long'), [ [ [ [7], 'b', 2 ] ] ]);
$avro->order('mixed/3.avro', 'deflate', record('r', id => 'string', Name => 'string', name => 'string'),
	[ [ [ '3', 'no', 'c' ] ] ]);
$avro->order('mixed/4.avro', 'null', [ 'null', record('a', id => 'int'), record('b', name => 'string', id => 'long') ],
	[ [ [ 1, [4] ], [ 2, [ 'e', 5 ] ], [ 0, undef ] ] ]);
$avro->order('ambiguous.avro', 'null', record('r', id => 'int', Name => 'string', NAME => 'string'),
	[ [ [ 1, 'a', 'b' ] ] ]);
$avro->order('bzip2.avro', 'bzip2', 'int', [ [1] ]);

# The jars of some HBase releases have an Avro library without zstandard, so those of the default release come first.
$avro->write_with('java', split(' ', $ENV{JAVA_OPTS} // ''), '-cp', "$ENV{HTABLE_DEFAULT_JARS}/*:$ENV{HBASE_CLASSPATH}",
	'HTool', 'avro');
$avro->check_random;
$avro->check_fixed;

$avro->declare('mixed/*.avro', "id int, name text, more int[], again text OPTIONS (column 'id')");
is($avro->answer, "1|a|NULL|1\n2|b|{7}|2\n3|c|NULL|3\n4|NULL|NULL|4\n5|e|NULL|5\nNULL|NULL|NULL|NULL",
	'each file, and each branch of a union of records, is matched to the columns by its own names');
$avro->declare('ambiguous.avro', 'id int, name text');
like($avro->answer, qr/^\w{5} ERROR.*"name"/, 'a column that matches two fields in another letter case is an error');
is($avro->answer('SELECT id FROM t'), 1, '... if the query needs it');
$avro->declare('bzip2.avro', 'value int');
is($avro->answer, 1, 'the codec bzip2 is read');

# ---- files that no library would write ----

use constant SYNC => '0123456789abcdef';

sub long
{
	my ($number) = @_;
	my $bits = $number < 0 ? ~$number << 1 | 1 : $number << 1;
	my $bytes = '';
	for (; $bits > 127; $bits >>= 7) { $bytes .= chr($bits & 127 | 128) }
	return $bytes . chr $bits;
}

sub sized { my ($bytes) = @_; return long(length $bytes) . $bytes }
sub block { my ($count, $data) = @_; return long($count) . sized($data) . SYNC }

sub header
{
	my ($schema, $codec, @more) = @_;
	return "Obj\x01" . long(2 + @more / 2)
		. join('', map { sized($_) } 'avro.schema', $schema, @more, 'avro.codec', $codec // 'null') . long(0) . SYNC;
}

sub logical
{
	my ($type, $name, $more) = @_;
	return qq({"type": "$type", "logicalType": "$name") . ($more ? ", $more}" : '}');
}

# Reads an Avro file of one value into a column of type $column, and returns the value's text or the error.
sub converted
{
	my ($schema, $data, $column, $options) = @_;
	$avro->put('one.avro', header($schema) . block(1, $data));
	$avro->declare('one.avro', "value $column", $options);
	return $avro->answer('SELECT value::text FROM t');
}

$db->do('CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TYPE pair AS (n int, b bytea)');
my $millis = logical('long', 'timestamp-millis');
my $decimal = logical('bytes', 'decimal', '"precision": 5, "scale": 2');
my $duration = logical('fixed', 'duration', '"name": "d", "size": 12');
my $pairs = '{"type": "array", "items": {"type": "record", "name": "p", "fields":'
	. ' [{"name": "n", "type": "int"}, {"name": "b", "type": "bytes"}]}}';

# Each case has a schema, its data, the column's type, and the text or the SQLSTATE that results.
for my $case (
	[ '"long"', long(2**31), 'int', qr/^22003 / ],
	[ '"int"', long(-32769), 'smallint', qr/^22003 / ],
	[ '"int"', long(7), 'numeric(3,1)', '7.0' ],
	[ '"int"', long(0), 'positive', qr/^23514 / ],
	[ '"long"', long(1700000000), 'timestamptz', qr/^22007 .*to_timestamp/s ],
	[ '"int"', long(123456), 'time', qr/^22007 / ],
	[ '"double"', pack('d<', 1e300), 'real', qr/^22003 / ],
	[ '"double"', pack('d<', 1.5), 'int', qr/^22... / ],
	[ '"float"', pack('f<', 0.1), 'numeric', '0.1' ],
	[ '"boolean"', "\1", 'text', 'true' ],
	[ '"string"', sized('2024-02-29'), 'date', '2024-02-29' ],
	[ '"string"', sized('[1]'), 'jsonb', '"[1]"' ],
	[ '"string"', sized('abc'), 'varchar(2)', qr/^22001 / ],
	[ '"string"', sized("a\xff"), 'text', qr/^22021 / ],
	[ '"string"', sized("a\xff"), 'jsonb', qr/^22021 / ],
	[ '"string"', sized("a\0"), 'text', qr/^22021 / ],
	[ '"bytes"', sized("\xc3\xa9"), 'text', "\xc3\xa9" ],
	[ '"bytes"', sized("\xe9"), 'text', qr/^22021 / ],
	[ '"bytes"', sized('12'), 'int', qr/^22P03 / ],
	[ $millis, long(1500), 'bigint', '1500' ],
	[ $millis, long(1500), 'timestamp(0)', '1970-01-01 00:00:01' ],
	[ $millis, long(-86400000), 'date', '1969-12-31' ],
	[ $millis, long(1500), 'text', '1970-01-01 00:00:01.5+00' ],
	[ $millis, long(9224318016000000), 'timestamptz', qr/^22008 / ],
	[ $millis, long(-4611686018427387904), 'jsonb', qr/^22008 / ],
	[ logical('long', 'timestamp-nanos'), long(-400), 'timestamp', '1970-01-01 00:00:00' ],
	[ logical('int', 'date'), long(1), 'timestamp', '1970-01-02 00:00:00' ],
	[ logical('int', 'date'), long(2**31 - 1), 'date', qr/^22008 / ],
	[ logical('int', 'time-millis'), long(-1), 'time', qr/^22008 / ],
	[ $duration, pack('V3', 2**31, 0, 0), 'interval', qr/^22008 / ],
	[ $decimal, sized("\xff\x85"), 'float8', '-1.23' ],
	[ $decimal, sized(''), 'numeric', qr/^22003 / ],
	[ logical('bytes', 'decimal', '"precision": 1, "scale": 2'), sized("\1"), 'jsonb', '"\\\\x01"' ],
	[ logical('bytes', 'big-decimal'), sized(sized("\x30\x39") . long(3)), 'numeric', '12.345' ],
	[ $pairs, long(1) . long(5) . sized("\xff") . long(0), 'pair[]', '{"(5,\\"\\\\\\\\xff\\")"}' ],
	[ qq({"type": "array", "items": $millis}), long(1) . long(-62198755200000) . long(0), 'timestamptz[]',
		'{"0002-01-01 00:00:00+00 BC"}' ])
{
	my ($schema, $data, $column, $expected) = @$case;
	my $name = substr($schema, 0, 60) . ' ' . unpack('H*', $data) . " as $column";
	if (!ref $expected)
	{
		is(converted($schema, $data, $column), $expected, $name);
		next;
	}
	like(converted($schema, $data, $column), $expected, "$name is a bad value");
	is(converted($schema, $data, $column, "on_bad_value 'null'"), 'NULL', '... which on_bad_value tolerates');
}

$avro->put('one.avro', header(qq({"type": "map", "values": ["string", $millis]}))
	  . block(1, long(2) . sized('s') . long(0) . sized("a\n\xff") . sized('t') . long(1)
		. long(9224318016000000) . long(0)));
$avro->declare('one.avro', "value jsonb, whole text OPTIONS (column ':record')");
like($avro->answer, qr/^22P04 .*union_branch/s, 'branches that look alike need an option');
$db->do("ALTER FOREIGN TABLE t OPTIONS (on_bad_value 'null', union_branch 'unnamed')");
is($avro->answer, 'NULL|{"s":"\\\\x610aff","t":9224318016000000}', '":record" shows bad values as they are stored');

$db->do("SET timezone = 'Asia/Tokyo'; SET datestyle = 'German'");
is(converted($millis, long(0), 'jsonb'), '"1970-01-01T00:00:00+00:00"', 'settings of the session do not change JSON');
like(converted(logical('long', 'local-timestamp-millis'), long(0), 'timestamptz'), qr/^22007 .*no time zone/,
	'a local timestamp is no instant outside UTC');
$db->do("SET timezone = 'UTC'; RESET datestyle");
like(converted($millis, long(-1), 'date'), qr/^22007 .*time of day/, 'a date does not drop a time of day');

# ---- files that arrive after an import ----

for ([ $decimal, sized("\x7d"), logical('bytes', 'decimal', '"precision": 9, "scale": 4'), sized('1'), qr/^0\.0049$/ ],
	[ '"float"', pack('f<', 1), '"double"', pack('d<', 12_345_678.91), qr/^22P02 .*"inferred"/s ])
{
	my ($schema, $data, $later_schema, $later_data, $expected) = @$_;
	$avro->put('one.avro', header($schema) . block(1, $data));
	$db->do("DROP FOREIGN TABLE t; IMPORT FOREIGN SCHEMA t FROM SERVER lake INTO public OPTIONS (path 'one.avro')");
	$avro->put('one.avro', header($later_schema) . block(1, $later_data));
	like($avro->answer, $expected, "an imported column does not round a later $later_schema");
}

# Returns the schema of a record whose fields are all of type int.
sub record_of_ints
{
	my ($name, @fields) = @_;
	return qq({"type": "record", "name": "$name", "fields": [)
		. join(', ', map {qq({"name": "$_", "type": "int"})} @fields) . ']}';
}

$avro->declare('one.avro', 'id int, zip int');
$avro->put('one.avro', header(record_of_ints(qw(r id postcode))) . block(1, long(1) . long(2)));
like($avro->answer, qr/^22P04 .*column "zip".*not used: "postcode"/s, 'a renamed field is an error');
$avro->put('one.avro', header(record_of_ints(qw(r id))) . block(1, long(1)));
is($avro->answer, '1|NULL', '... unlike one that is only missing');
$avro->put('one.avro', header('[' . record_of_ints(qw(a id zip)) . ', ' . record_of_ints(qw(b id floor)) . ']')
	. block(1, long(1) . long(1) . long(2)));
is($avro->answer, '1|NULL', '... or that belongs to another branch of a union');

my $list = '{"type": "record", "name": "l", "fields": [{"name": "value", "type": ["null", "l"]}]}';
my $deflated = substr compress(long(1)), 2, -1;
my $doubling = '"null"';
$doubling = qq({"type": "record", "name": "d$_", "fields":)
	. qq( [{"name": "a", "type": $doubling}, {"name": "b", "type": "@{[ $_ > 1 ? 'd' . ($_ - 1) : 'null' ]}"}]})
	for 1 .. 60;

$avro->declare('one.avro', 'value jsonb', "on_bad_value 'null'");
for my $case (
	[ 'text', qq({"value": 1}\n), qr/^22P04 .*not an Avro.*"format"/s ],
	[ 'a block with too few records', header('"int"') . block(2, long(1)), qr/^22P04 .*beyond the end/ ],
	[ 'a block with too many records', header('"int"') . block(1, long(1) x 2), qr/^22P04 .*behind its last record/ ],
	[ 'a block with data and no records', header('"int"') . block(0, long(1)), qr/^22P04 .*behind its last record/ ],
	[ 'a negative count', header('"int"') . block(-1, long(1)), qr/^22P04 .*negative/ ],
	[ 'a wrong sync marker', header('"int"') . block(1, long(1)) =~ s/f$/g/r, qr/^22P04 .*sync marker/ ],
	[ 'a wrong checksum behind deflate', header('"int"', 'deflate') . block(1, $deflated =~ s/.\z/x/sr),
		qr/^22P04 .*checksum/ ],
	[ 'a branch that does not exist', header('["null", "int"]') . block(1, long(2)), qr/^22P04 .*branch/ ],
	[ 'a type that is not defined', header('"integer"'), qr/^22P04 .*"integer" is not defined/ ],
	[ 'a block of a terabyte', header('"int"') . long(1) . long(2**40), qr/^54000 / ],
	[ 'endless records of size zero', header('"null"') . block(2**60, ''), qr/^22P04 .*more records/ ],
	[ 'an endless array of nulls', header('{"type": "array", "items": "null"}') . block(1, long(2**60) . long(0)),
		qr/^54000 .*size zero/ ],
	[ 'a record that doubles at each level', header($doubling) . block(1, ''), qr/^54000 .*size zero/ ],
	[ 'a value of 100000 levels', header($list) . block(1, long(1) x 100_000 . long(0)), qr/^54000 .*levels/ ],
	[ 'a schema of 100000 levels', header('[' x 100_000), qr/^54000 .*levels/ ])
{
	my ($name, $bytes, $expected) = @$case;
	$avro->put('one.avro', $bytes);
	like($avro->answer, $expected, "$name is an error, whatever on_bad_value says");
}

$avro->put('one.avro', header('"int"', 'deflate') . block(0, '') . block(1, $deflated));
is($avro->answer, 1, 'a block may be empty, and deflate may leave a part of its checksum');
$avro->put('one.avro', header($list) . block(1, long(1) x 900 . long(0)));
is($avro->answer(q{SELECT regexp_count(value::text, '\{') FROM t}), 900, 'a value of 900 levels is read');

$avro->put('r.avsc', <<'SCHEMA');
/* Java allows comments, and Python writes NaN. */
{"type": "record", "name": "r", "fields": [
	{"name": "a", "type": ["double", "null"], "default": NaN},
	{"name": "b", "type": {"type": "bytes", "logicalType": "decimal", "precision": 2000}, "default": -Infinity}]}
SCHEMA
$db->do("IMPORT FOREIGN SCHEMA s FROM SERVER lake INTO public OPTIONS (path 'later/*.avro', schema_file 'r.avsc')");
is($avro->answer("SELECT format_type(atttypid, atttypmod) FROM pg_attribute"
	. " WHERE attrelid = 's'::regclass AND attname IN ('a', 'b') ORDER BY attnum"),
	"double precision\nnumeric", 'a schema file declares a table');

my $nested = '{"type": "record", "name": "r", "fields":'
	. ' [{"name": "b", "type": {"type": "array", "items": "bytes"}}, {"name": "p", "type": {"type": "record",'
	. ' "name": "p", "fields": [{"name": "AT", "type": {"type": "long", "logicalType": "timestamp-millis"}}]}}]}';
$avro->put('one.avro', header($nested) . block(1, long(1) . sized('abc') . long(0) . long(5)));
$db->do('CREATE TYPE moment AS (at bigint, absent text)');
$avro->declare('one.avro', 'b text[], p moment');
is($avro->answer('SELECT b::text || p::text FROM t'), '{abc}(5,)', 'elements and attributes convert as columns do');
$avro->put('one.avro', header(qq([$nested, "r"])));
like($avro->answer, qr/^22P04 .*twice/, 'a union that has a record twice is refused');

$avro->put('one.avro', header('"int"') . block(1, long(1)));
like($avro->answer, qr/^22P04 .*none of the table's columns/, 'a file without any column is an error');
$avro->declare('one.avro', "b text OPTIONS (on_bad_value 'null')");
is($avro->answer('SELECT count(*) FROM t'), 1, '... unless bad values are tolerated');

# ---- the legacy calendar ----

my @legacy = ('org.apache.spark.legacyDateTime', '', 'org.apache.spark.timeZone');
$avro->declare('one.avro', 'value text');
for my $mark ([ @legacy, 'Asia/Jakarta' ], [ 'org.apache.spark.version', '2.4.8' ], [ 'writer.proleptic', 'false' ])
{
	$avro->put('one.avro',
		header(logical('int', 'date'), 'null', @$mark) . block(3, long(-719164) . long(-141428) . long(-141427)));
	is($avro->answer, "0001-01-01\n1582-10-04\n1582-10-15", "dates are rebased with $mark->[0]");
}
for my $case ([ 'UTC', qr/^0001-01-01 00:00:01\+00$/ ], [ 'Asia/Jakarta', qr/^22008 .*legacy calendar/ ])
{
	$avro->put('one.avro', header($millis, 'null', @legacy, $case->[0]) . block(1, long(-719164 * 86400000 + 1000)));
	like($avro->answer, $case->[1], "an old timestamp of $case->[0] is not shifted");
}

# ---- memory ----

my $kilobytes = block(60, sized('x' x 1000) x 60);
$avro->declare('one.avro', 'value text');
$avro->{db} = $db = $avro->{t}->connect;
$db->do('SET jit = off');			# The larger file would load LLVM.
my @peaks;
for my $blocks (200, 1200)
{
	$avro->put('one.avro', header('"string"') . $kilobytes x $blocks);
	is($avro->answer('SELECT count(value) FROM t'), 60 * $blocks, "a file of $blocks blocks is read");
	push @peaks, memory_kb($db->{pg_pid}, 'VmHWM');
}
cmp_ok($peaks[1] - $peaks[0], '<', 10_000, '... and 60 MB more of it take no more memory');

done_testing();
