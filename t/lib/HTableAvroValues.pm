# HTableAvroValues - random Avro schemas and values, each value with SQL that computes what it must read as.
#
# random_type() returns a hash:
#
#	schema		is the type in Avro's schema notation
#	column		is the type of column that IMPORT FOREIGN SCHEMA must choose
#	kind		is a label; a union must not have two branches of the same kind
#	make		returns a value in the notation of HTableAvro's jobs, and its SQL; the argument is the nesting depth
#	fields		lists the name and the type of each field of a record
#
# The SQL uses only PostgreSQL's own input functions and arithmetic, and needs the time zone UTC.
package HTableAvroValues;

use strict;
use warnings;
use utf8;

use Exporter 'import';
use HTableUtils qw(pick);
use Math::BigInt;

our @EXPORT_OK = qw(random_record);

use constant MAX_NESTING_DEPTH => 4;

my $names = 0;
my @defined;						# Named types whose definition is complete, so that later fields may refer to them.

sub random_hex { my ($bytes) = @_; return join '', map { sprintf '%02x', rand 256 } 1 .. $bytes }
sub literal { my ($text) = @_; return "'" . ($text =~ s/'/''/gr) . "'" }

sub random_text
{
	return join '',
		map { pick('a' .. 'e', ' ', qw(" \\ / ' { é 語 😀), "\n", "\t", "\x01", "\x7f") } 1 .. pick(0, 1, 3, 8, 70);
}

# Returns a random integer of any magnitude between the two bounds, and now and then a bound itself.
sub between
{
	my ($least, $greatest) = map { Math::BigInt->new($_) } @_;
	return pick($least, $greatest) . '' if rand() < 0.15;
	my $number = Math::BigInt->new(join '', pick('', '-'), map { int rand 10 } 0 .. rand length $greatest);
	$number = $least + $number % ($greatest - $least + 1) if $number < $least || $number > $greatest;
	return "$number";
}

sub twos_complement
{
	my ($number, $bytes) = @_;
	my $hex = (Math::BigInt->new($number) % Math::BigInt->new(256)**$bytes)->to_hex;
	return '0' x (2 * $bytes - length $hex) . $hex;
}

sub scalar_type
{
	my ($kind, $column, $make, %attributes) = @_;
	return { kind => $kind, column => $column, make => $make,
		schema => %attributes ? { type => $kind, %attributes } : $kind };
}

# Names a type, giving its namespace in one of Avro's three ways.  Returns the full name and the namespace.
sub give_name
{
	my ($schema, $around) = @_;
	my ($name, $space, $way) = ('T' . ++$names, pick('a', 'a.b', 'c'), int rand 3);
	$space = $around if $way == 0;
	$schema->{name} = $way == 1 ? "$space.$name" : $name;
	$schema->{namespace} = $space if $way == 2;
	return ($space eq '' ? $name : "$space.$name", $space);
}

sub named
{
	my ($type, $around) = @_;
	($type->{kind}, $type->{space}) = give_name($type->{schema}, $around);
	push @defined, $type;
	return $type;
}

sub integer_type
{
	my ($kind, $column, $least, $greatest, $sql_of, $logical) = @_;
	my $make = sub {
		my $number = between($least, $greatest);
		return ($number, '(' . $sql_of->($number) . ")::$column");
	};
	return scalar_type($kind, $column, $make, $logical ? (logicalType => $logical) : ());
}

sub real_type
{
	my ($kind, $column, $letter, $bytes) = @_;
	return scalar_type($kind, $column, sub {
		my $hex = rand() < 0.5 ? random_hex($bytes)
			: unpack 'H*', pack "$letter>", pick(0, 0.1, -1.5, 1e6, 'Inf', '-Inf', 'NaN');
		return ($hex, sprintf "'%.17g'::%s", unpack("$letter>", pack 'H*', $hex), $column);
	});
}

sub timestamp_type
{
	my ($unit, $digits, $least, $greatest) = @{ pick(
		[ 'millis', 3, '-210866803200000', '9224318015999999' ],
		[ 'micros', 6, '-210866803200000000', '9223372036854775807' ],
		[ 'nanos', 9, '-9223372036854775808', '9223372036854775807' ]) };
	my ($prefix, $column) = @{ pick([ '', 'timestamp with time zone' ], [ 'local-', 'timestamp without time zone' ]) };
	return integer_type('long', $column, $least, $greatest, sub {
		my ($seconds, $fraction) = Math::BigInt->new($_[0])->bdiv('1' . '0' x $digits);
		my ($days, $rest) = $seconds->bdiv(86400);
		return sprintf "date '1970-01-01' + %s + interval '%s s' + (time '00:00:00.%0*s' - time '00:00')",
			$days, $rest, $digits, $fraction;
	}, "${prefix}timestamp-$unit");
}

sub decimal_type
{
	my ($around) = @_;
	my $precision = pick(1, 9, 18, 19, 38, 70);
	my $scale = int rand $precision + 1;
	my $size = int($precision / 2.4) + 2;
	my $type = scalar_type(pick('bytes', 'fixed'), "numeric($precision,$scale)", sub {
		my $number = between('-' . '9' x $precision, '9' x $precision);
		return (twos_complement($number, $size), "'${number}e-$scale'::numeric($precision,$scale)");
	}, logicalType => 'decimal', precision => 0 + $precision, scale => 0 + $scale);
	return $type if $type->{kind} eq 'bytes';
	$type->{schema}{size} = 0 + $size;
	return named($type, $around);
}

# The sizes of a fixed without a logical type, in bytes.
our @FIXED_SIZES = (0, 1, 16);

sub fixed_type
{
	my ($around, $size, $column, $make, @logical) = @_;
	return named(scalar_type('fixed', $column, $make, size => 0 + $size, @logical), $around);
}

sub random_bytes { my $hex = random_hex(@_); return ($hex, "'\\x$hex'::bytea") }

sub random_duration
{
	my @parts = (between(0, 2**31 - 1), between(0, 2**31 - 1), between(0, 2**32 - 1));
	return (unpack('H*', pack 'V3', @parts), "interval '$parts[0] months $parts[1] days $parts[2] ms'");
}

sub null_type { return scalar_type('null', 'jsonb', sub { (undef, 'NULL::jsonb') }) }

my @INT = ('-2147483648', '2147483647');
my @LONG = ('-9223372036854775808', '9223372036854775807');

# Generators of scalar types; each takes the enclosing namespace.
my @SCALARS = (
	\&null_type, \&timestamp_type, \&timestamp_type, \&decimal_type, \&decimal_type,
	sub { scalar_type('boolean', 'boolean', sub { @{ pick([ 0, 'false' ], [ 1, 'true' ]) } }) },
	sub { integer_type('int', 'integer', @INT, \&literal, pick(undef, undef, 'timestamp-millis')) },
	sub { integer_type('long', 'bigint', @LONG, \&literal, pick(undef, undef, 'unheard-of')) },
	sub { real_type('float', 'real', 'f', 4) },
	sub { real_type('double', 'double precision', 'd', 8) },
	sub { scalar_type('bytes', 'bytea', sub { random_bytes(pick(0, 1, 5, 80)) }) },
	sub { scalar_type('string', 'text', sub { my $text = random_text(); ($text, literal($text) . '::text') }) },
	sub { integer_type('int', 'date', -2440588, 2145042905, sub { "date '1970-01-01' + $_[0]" }, 'date') },
	sub { integer_type('int', 'time without time zone', 0, 86399999, sub { "interval '$_[0] ms'" }, 'time-millis') },
	sub {
		integer_type('long', 'time without time zone', 0, 86399999999, sub { "interval '$_[0] us'" }, 'time-micros');
	},
	sub { my $size = pick(@FIXED_SIZES); fixed_type($_[0], $size, 'bytea', sub { random_bytes($size) }) },
	sub { fixed_type($_[0], 12, 'interval', \&random_duration, logicalType => 'duration') },
	sub {
		fixed_type($_[0], 16, 'uuid', sub { my $hex = random_hex(16); ($hex, "'$hex'::uuid") }, logicalType => 'uuid');
	},
	sub {
		scalar_type('string', 'uuid',
			sub { my $id = join '-', map { random_hex($_) } 4, 2, 2, 2, 6; ($id, "'$id'::uuid") },
			logicalType => 'uuid');
	},
	sub {
		my @symbols = map { "S$_" } 0 .. pick(0, 2, 70);
		named(scalar_type('enum', 'text', sub { my $symbol = pick(@symbols); ($symbol, "'$symbol'::text") },
			symbols => \@symbols), $_[0]);
	});

sub collection_type
{
	my ($kind, $part) = @_;
	return scalar_type($kind, 'jsonb', sub {
		my ($depth) = @_;
		my @made = map { [ $part->{make}->($depth + 1), random_text() . $_ . '.' ] }
			1 .. ($depth > MAX_NESTING_DEPTH ? 0 : pick(0, 1, 2, 4));
		return ([ map { $_->[0] } @made ], 'jsonb_build_array(' . join(', ', map { $_->[1] } @made) . ')')
			if $kind eq 'array';
		return ({ map { $_->[2] => $_->[0] } @made },
			'jsonb_build_object(' . join(', ', map { (literal($_->[2]), $_->[1]) } @made) . ')');
	}, ($kind eq 'array' ? 'items' : 'values') => $part->{schema});
}

# Returns a union of the given types.  Beyond MAX_NESTING_DEPTH its values take the first branch, so that a recursive
# record in a union with null ends.
sub union_type
{
	my @branches = @_;
	my @others = grep { $_->{kind} ne 'null' } @branches;
	my $column = @others > 1 ? 'jsonb' : (@others, @branches)[0]{column};
	my $make = sub {
		my ($depth) = @_;
		my $place = $depth > MAX_NESTING_DEPTH ? 0 : int rand @branches;
		my ($value, $sql) = $branches[$place]{make}->($depth + 1);
		return ([ $place, $value ],
			$branches[$place]{kind} eq 'null' ? "NULL::$column" : @others > 1 ? "to_jsonb($sql)" : $sql);
	};
	return { kind => 'union', column => $column, make => $make, schema => [ map { $_->{schema} } @branches ] };
}

sub random_union
{
	my ($around, $depth) = @_;
	my (@branches, %seen);
	for (0 .. rand 4)
	{
		my @before = @defined;
		my $branch = rand() < 0.3 ? null_type() : random_type($around, $depth + 1);
		if ($branch->{kind} eq 'union' || $seen{ $branch->{kind} }++) { @defined = @before }
		else { push @branches, $branch }
	}
	return union_type(@branches ? @branches : null_type());
}

sub record_type
{
	my ($around, $depth, $count) = @_;
	my $type = scalar_type('record', 'jsonb', undef, doc => random_text());
	@$type{qw(kind space)} = give_name($type->{schema}, $around);
	my @fields;
	my $whole = sub {
		my ($below) = @_;
		my @made = map { [ $_->[1]{make}->($below + 1), $_->[0] ] } @fields;
		return ([ map { $_->[0] } @made ],
			'jsonb_build_object(' . join(', ', map { ("'$_->[2]'", $_->[1]) } @made) . ')', map { $_->[1] } @made);
	};
	@$type{qw(make make_row)} = (sub { ($whole->(@_))[ 0, 1 ] }, $whole);
	@fields = map { [ "f$_", rand() < 0.05 ? union_type(null_type(), reference($type, $type->{space}))
		: random_type($type->{space}, $depth + 1) ] } 1 .. $count;
	$type->{fields} = \@fields;
	$type->{schema}{fields} = [ map { { name => $_->[0], type => $_->[1]{schema} } } @fields ];
	push @defined, $type;
	return $type;
}

sub reference
{
	my ($type, $around) = @_;
	return { %$type, schema => $type->{space} eq $around && rand() < 0.5 ? $type->{kind} =~ s/.*\.//r : $type->{kind} };
}

sub random_type
{
	my ($around, $depth) = @_;
	my $choice = $depth >= MAX_NESTING_DEPTH ? 1 : rand;
	my @visible = grep { $_->{space} ne '' || $around eq '' } @defined;
	return reference(pick(@visible), $around) if $choice < 0.08 && @visible;
	return random_union($around, $depth) if $choice < 0.25;
	return collection_type(pick('array', 'map'), random_type($around, $depth + 1)) if $choice < 0.37;
	return record_type($around, $depth, int rand 4) if $choice < 0.45;
	return pick(@SCALARS)->($around);
}

# Returns a random Avro record type.  Its generator make_row returns a random record as the generator make does,
# followed by the SQL for each field's expected value.
sub random_record
{
	@defined = ();
	return record_type('', 0, 1 + int rand 12);
}

1;
