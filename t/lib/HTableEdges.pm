# HTableEdges - the table behind t/core/codec/extreme_values.pl: the least, greatest, infinite and neighbouring values
# of each type, the types that it can be compared with, and which values each encoding can store.
package HTableEdges;

use strict;
use warnings;

use Exporter 'import';

our @EXPORT_OK = qw(layouts values_of comparands foreign_bytes);

my @reals =
	qw(-Infinity -3.4028235e38 -9223372036854775808 -9007199254740992 -2147483648 -1 -1e-45 -0 0 1e-45 0.5 1 32767.5
	16777216 2147483648 9007199254740992 18014398509481984 9223372036854775808 3.4028235e38 Infinity NaN);

# Edge values of timestamps.  Microseconds since 1970 overflow 64 bits just after 294247-01-10 04:00:54.775807.
my @moments = (
	'-infinity', '4714-11-24 00:00:00 BC', '4714-11-24 00:00:00.000001 BC', '4714-11-24 00:00:00.001 BC',
	'4714-11-24 12:00:00 BC', '0001-12-31 23:59:59 BC', '0001-01-01 00:00:00', '1969-12-31 23:59:59.999',
	'1969-12-31 23:59:59.999999', '1970-01-01 00:00:00',
	'1970-01-01 00:00:00.000001', '2000-01-01 00:00:00', '9999-12-31 23:59:59.999', '10000-01-01 00:00:00',
	'294247-01-10 04:00:54.775', '294247-01-10 04:00:54.775807', '294247-01-10 04:00:54.775808',
	'294247-01-10 04:00:55',
	'294276-12-31 00:00:00', '294276-12-31 12:00:00', '294276-12-31 23:59:59', '294276-12-31 23:59:59.999',
	'294276-12-31 23:59:59.999999', 'infinity');

my %values = (
	int2 => [qw(-32768 -32767 -129 -128 -1 0 1 127 128 32766 32767)],
	int4 => [qw(-2147483648 -2147483647 -32769 -1 0 1 32768 16777216 16777217 2147483646 2147483647)],
	int8 => [qw(-9223372036854775808 -9223372036854775807 -9007199254740993 -9007199254740992
		-2147483649 -1 0 1 2147483648 9007199254740991 9007199254740992 9007199254740993
		18014398509481983 18014398509481985 9223372036854775806 9223372036854775807)],
	float4 => \@reals,
	float8 => [ @reals,
		qw(-1.7976931348623157e308 -3.5e38 -5e-324 5e-324 0.1 9007199254740994 9223372036854774784 3.5e38 1e130
		1.7976931348623157e308) ],
	numeric => [ qw(-Infinity -1e130 -9.9e125 -1e123 -9223372036854775808.5 -1 -1e-126 -1e-130
		0 1e-130 1e-126 0.1 0.5 1 32767.5 9007199254740993 9223372036854775807 9223372036854775807.5
		9223372036854775808 1e123 1e124 9.9e125 1e126 1e130 Infinity NaN) ],
	'numeric(5,-2)' => [qw(-9999900 -100 0 100 9999900 NaN)],
	'numeric(2,4)' => [qw(-0.0099 -0.0001 0 0.0001 0.0099 NaN)],
	date => [ '-infinity', '4714-11-24 BC', '4714-11-25 BC', '0001-12-31 BC',
		qw(0001-01-01 1969-12-31 1970-01-01 9999-12-31 10000-01-01
		294247-01-11 294276-12-31 294277-01-01 294277-01-02 5874897-12-30 5874897-12-31 infinity) ],
	timestamp => \@moments,
	timestamptz => [ map { s/(:[\d.]+)( BC)?$/"$1+00" . ($2 \/\/ q{})/er } @moments ],
	time => [qw(00:00:00 00:00:00.000001 00:00:00.001 23:59:59.999 23:59:59.999999 24:00:00)],
	timetz => [qw(00:00:00+15:59 00:00:00-15:59 24:00:00+15:59 24:00:00-15:59)],
	interval => [ '-178956970 years -8 months', '-2147483648 days', '-2562047788:00:54.775807', '0', '0.000001 s',
		'2562047788:00:54.775807', '2147483647 days', '178956970 years 7 months' ],
	bool => [qw(false true)],
	uuid => [qw(00000000-0000-0000-0000-000000000000 7fffffff-ffff-ffff-ffff-ffffffffffff
		ffffffff-ffff-ffff-ffff-ffffffffffff)],
	text => [ q{}, "\x01", q{ }, 'a', "a\x01", 'a ', "\xF4\x8F\xBF\xBF", "\xF4\x8F\xBF\xBF" x 2 ],
	'char(2)' => [ q{}, ' !', 'a', 'a!', "\x7F\x7F" ],
	bytea => [qw(\x \x00 \x0000 \x01 \x7f \x80 \xff \xff00 \xffff)],
	'int8[]' => [ '{-9223372036854775808}', '{0,9223372036854775807}' ],
	'timestamp[]' => [ map { qq[{"$_"}] } '4714-11-24 00:00:00 BC', '2000-01-01',
		'294276-12-31 23:59:59.999999', 'infinity' ],
	'time[]' => [ '{00:00,23:59:59.999}', '{24:00}' ]);

my @kindred = ([qw(int2 int4 int8 float4 float8 numeric)], [qw(date timestamp timestamptz)]);

# Returns the key in %values of the test values for a column type.  Domains are named after their base types.
sub _listed_as
{
	my ($type) = @_;
	$type =~ s/_domain$//;
	return $values{$type} ? $type : $type =~ s/\(.*\)//r;
}

# Returns the values of a type as expressions of SQL.
sub values_of
{
	my ($type) = @_;
	return map { "'$_'::$type" } @{ $values{ _listed_as($type) } };
}

# Returns the values that a column of the type is compared with: a list for each comparable type.
sub comparands
{
	my ($type) = @_;
	my $base = $type =~ s/_domain$|\(.*\)//r;
	my ($types) = grep { grep { $_ eq $base } @{$_} } @kindred;
	return map { [ values_of($_) ] } $types ? @{$types} : _listed_as($type);
}

# SQL conditions that a storable value v meets.  Rounding to a precision can take a timestamp out of range.
my $valid = q{(v <= '294276-12-31 23:59:59.999999+00' OR NOT isfinite(v))};
my $finite = "isfinite(v) AND $valid";
my $millis = "$finite AND v::text !~ '[.]\\d{4}'";
my $number = q{v::text !~ 'N|I'};
my $four_digits = q{v >= '0001-01-01' AND v < '10000-01-01'};
my @timestamps = map { ($_, "$_(0)", "$_(3)") } qw(timestamp timestamptz);
my @integers = qw(int2 int4 int8);
my @floats = qw(float4 float8);

# Each entry: an encoding, further options, the SQL condition for the values that it can store, and column types.
my @table = (
	[ 'text', q{}, 'true', @integers, @floats,
		qw(numeric date time timetz interval bool uuid text char(2) bytea int8[] timestamp[]) ],
	[ 'text', q{}, $valid, @timestamps ],
	[ 'text', q{}, q{v::text !~ '294277'}, 'timestamp(0)[]' ],
	[ 'binary', q{}, 'true', @integers, @floats, qw(bool uuid text char(2) bytea int8_domain float4_domain) ],
	[ 'binary', q{length '1'}, 'v BETWEEN -128 AND 127', 'int2' ],
	[ 'binary', q{}, $number, 'numeric' ],
	[ 'binary', q{}, $millis, @timestamps ],
	[ 'binary', q{"order" 'desc'}, 'true', qw(int8 int8_domain) ],
	[ 'binary', q{"order" 'desc'}, $millis, @timestamps ],
	(map { [ 'binary', "unsigned 'true', length '$_'", 'v >= 0 AND v < 1::int8 << ' . 8 * $_,
		grep({ defined } @integers[ ($_ > 1) + ($_ > 3) .. 2 ]) ] } 1 .. 7),
	[ 'binary', q{unsigned 'true', length '3', "order" 'desc'}, 'v BETWEEN 0 AND 16777215', 'int4' ],
	[ 'postgres', q{}, 'true', @integers,
		qw(numeric date time time(0) timetz interval bool uuid text char(2) bytea int8[] timestamp[] int8_domain),
		'numeric(5,-2)', 'numeric(2,4)' ],
	[ 'postgres', q{}, q{v::text <> '-0'}, @floats, 'float4_domain' ],
	[ 'postgres', q{}, $valid, @timestamps, 'timestamp_domain' ],
	[ 'ordered', q{}, 'true', @integers, @floats, qw(numeric text bytea), 'numeric(5,-2)' ],
	[ 'ordered', q{}, $millis, @timestamps ],
	[ 'phoenix', q{}, 'true', @integers, @floats, qw(bool char(2) int8_domain float4_domain int8[]) ],
	[ 'phoenix', q{}, q{v <> ''}, qw(text bytea) ],
	[ 'phoenix', q{phoenix_type 'BINARY', length '2'}, 'length(v) = 2', 'bytea' ],
	[ 'phoenix', q{phoenix_type 'TINYINT'}, 'v BETWEEN -128 AND 127', qw(int2 int8) ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_TINYINT'}, 'v BETWEEN 0 AND 127', 'int2' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_SMALLINT'}, 'v BETWEEN 0 AND 32767', 'int4' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_INT'}, 'v BETWEEN 0 AND 2147483647', qw(int4 int8) ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_LONG'}, 'v >= 0', 'int8' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_FLOAT'}, 'v >= 0', 'float4' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_DOUBLE'}, 'v >= 0', 'float8' ],
	[ 'phoenix', q{}, 'v = 0 OR abs(v) >= 1e-126 AND abs(v) < 1e126', 'numeric', 'numeric(5,-2)', 'numeric(2,4)' ],
	[ 'phoenix', q{}, $finite, @timestamps, 'timestamp(5)', 'timestamp_domain' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_TIMESTAMP'}, "$finite AND v >= 'epoch'", qw(timestamp timestamptz(3)) ],
	[ 'phoenix', q{phoenix_type 'DATE'}, $millis, qw(timestamp timestamptz(0)) ],
	[ 'phoenix', q{phoenix_type 'TIME'}, $millis, 'timestamptz' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_DATE'}, "$millis AND v >= 'epoch'", 'timestamptz' ],
	[ 'phoenix', q{}, 'isfinite(v)', 'date' ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_DATE'}, q{isfinite(v) AND v >= 'epoch'}, 'date' ],
	[ 'phoenix', q{}, q{v < '24:00' AND v::text !~ '[.]\d{4}'}, qw(time time(0)) ],
	[ 'phoenix', q{phoenix_type 'UNSIGNED_TIME'}, q{v < '24:00' AND v::text !~ '[.]\d{4}'}, 'time' ],
	[ 'phoenix', q{}, q{v::text !~ 'infinity|24:00'}, qw(timestamp[] time[]) ],
	[ 'hive', q{}, 'true', @integers, @floats, qw(bool text char(2) bytea int8[]) ],
	[ 'hive', q{}, 'abs(v) < 1e38', 'numeric' ],
	[ 'hive', q{}, $four_digits, qw(date timestamp timestamptz timestamp(0)) ],
	[ 'hive_binary', q{}, 'true', @integers, @floats, qw(bool text bytea) ],
	[ 'hive_binary', q{length '1'}, 'v BETWEEN -128 AND 127', 'int2' ],
	[ 'json', q{}, 'true', @integers, qw(bool uuid text char(2) bytea int8[]) ],
	[ 'json', q{}, $number, @floats, 'numeric' ],
	[ 'json', q{}, $four_digits, 'date' ]);

# Returns all column declarations to test, in ascending and descending order where the encoding has both.
sub layouts
{
	my @layouts;
	foreach my $line (@table)
	{
		my ($encoding, $more, $stores, @types) = @{$line};
		foreach my $type (@types)
		{
			my $options = join ', ', "encoding '$encoding'", $more || ();
			my $layout = { type => $type, encoding => $encoding, options => $options, stores => $stores };
			push @layouts, $layout;
			next if $encoding !~ /ordered|phoenix/ || $type eq 'bool'
				|| ($type eq 'bytea' && $encoding eq 'phoenix' && !$more);
			push @layouts, { %{$layout}, options => qq{$options, "order" 'desc'} };
		}
	}
	return @layouts;
}

# Returns cases of bytes that other programs may write but that do not decode.  Each has a type, options, the SQLSTATE
# of reading, and the bytes in hexadecimal.
sub foreign_bytes
{
	# The limits of a 64-bit integer, and the milliseconds just outside the range of PostgreSQL's timestamps.
	my @ms = (-9223372036854775807 - 1, -210866803200001, 9224318016000000, 9223372036854775807);
	my @signed = map { unpack 'H*', pack 'q>', $_ } @ms;
	my @sorted = map { s/^(.)/sprintf '%x', hex($1) ^ 8/er } @signed;
	return (
		[ 'timestamp', q{encoding 'binary'}, '22008', @signed ],
		[ 'timestamp', q{encoding 'binary', "order" 'desc'}, '22008', map { tr/0-9a-f/fedcba9876543210/r } @sorted ],
		[ 'int4', q{encoding 'binary', unsigned 'true', length '3'}, '22P03', qw(00 0000) ],
		[ 'timestamp', q{encoding 'postgres'}, '22008', qw(0000000000000001 fffffffffffffffe) ],
		[ 'timestamptz(3)', q{encoding 'postgres'}, '22008', '8000000000000001' ],
		[ 'date', q{encoding 'postgres'}, '22008', qw(00000001 fffffffe) ],
		[ 'time', q{encoding 'postgres'}, '22008', qw(7fffffffffffffff 800000141dd76001) ],
		[ 'float4', q{encoding 'postgres'}, '22P03', qw(ffc00001 00000000) ],
		[ 'bool', q{encoding 'postgres'}, '22P03', qw(02 ff) ],
		[ 'timestamptz', q{encoding 'ordered'}, '22008', map { "2c$_" } @sorted ],
		[ 'timestamp', q{encoding 'phoenix'}, '22008', map { ("${_}00000000", "${_}000f423f") } @sorted ],
		[ 'timestamptz(3)', q{encoding 'phoenix'}, '22008', (map { "${_}00000000" } @sorted),
			'800000000000000100000001' ],
		[ 'timestamptz', q{encoding 'phoenix', phoenix_type 'DATE'}, '22008', @sorted ],
		[ 'timestamp', q{encoding 'phoenix', phoenix_type 'UNSIGNED_TIMESTAMP'}, '22P03',
			map { "${_}00000000" } @signed[ 0, 1 ] ],
		[ 'date', q{encoding 'phoenix'}, '22008', @sorted[ 0, 1, 3 ] ],
		[ 'int8', q{encoding 'phoenix', phoenix_type 'UNSIGNED_LONG'}, '22P03', qw(8000000000000000 ffffffffffffffff) ],
		[ 'float4', q{encoding 'phoenix', phoenix_type 'UNSIGNED_FLOAT'}, '22P03', qw(80000000 bf800000) ],
		[ 'numeric', q{encoding 'phoenix'}, '22P03', qw(00 7f 81 ff ffff) ],
		[ 'numeric(5,-2)', q{encoding 'phoenix'}, '22003', qw(c102 c20218 c102330b c502) ],
		[ 'bytea', q{encoding 'phoenix', phoenix_type 'BINARY', length '2'}, '22P03', qw(00 ff) ],
		[ 'numeric', q{encoding 'ordered'}, '22003', qw(22fa0fffff02) ],
		[ 'numeric', q{encoding 'binary'}, '22003', qw(8000000001 7fffffff01) ],
		[ 'int8', q{encoding 'text'}, '22003',
			map { unpack 'H*', $_ } qw(-9223372036854775809 9223372036854775808 18446744073709551616) ],
		[ 'int2', q{encoding 'json'}, '22003', map { unpack 'H*', $_ } qw(-32769 32768) ]);
}

1;
