# HTablePhoenix - Apache Phoenix beside the foreign tables: its types with random
# values, tables filled through JDBC, and one form of values for both sides.
#
#	my $phoenix = HTablePhoenix->new;
#	$phoenix->run($sql, @parameters)	rows as array references; dies on errors
#	$phoenix->refusal($sql)				the message of a statement that fails, or ''
#	$phoenix->verify_index($schema, $table, $index)		IndexTool's counts: {valid, invalid, missing}
#
# A value is undef, or [parameter, literal]: as tools/java/PhoenixSql.java takes it,
# and as SQL of PostgreSQL.
package HTablePhoenix;

use strict;
use warnings;

use Exporter 'import';
use IPC::Open2 ();
use POSIX ();

use HTableTest qw(escape);

our @EXPORT_OK = qw(random_value shown pick is_end);

sub pick { return $_[ int rand @_ ] }

# ---- JDBC ----

sub new
{
	my ($class, @properties) = @_;
	my $pid = IPC::Open2::open2(my $out, my $in, 'java', '-Xmx512m', split(' ', $ENV{JAVA_OPTS} // ''),
		'-cp', "$ENV{HBASE_CLASSPATH}:$ENV{HTABLE_CLASSES}/last", 'HTool', 'phoenix', @properties);
	binmode $_ for $in, $out;
	return bless { pid => $pid, in => $in, out => $out }, $class;
}

sub _ask
{
	my ($self, $sql, @parameters) = @_;
	my @rows;
	print { $self->{in} } join("\t", $sql, @parameters), "\n";
	$self->{in}->flush;
	while (defined(my $line = readline $self->{out}))
	{
		chomp $line;
		return (\@rows, '') if $line eq 'ok';
		return (undef, $1) if $line =~ /^error\t(.*)/;
		push @rows, [ split /\t/, $line, -1 ];
	}
	die "Phoenix's client ended early\n";
}

sub run
{
	my ($self, $sql, @parameters) = @_;
	my ($rows, $error) = $self->_ask($sql, @parameters);
	die "Phoenix: $error\nin: $sql @parameters\n" if $error;
	return $rows;
}

sub refusal
{
	my ($self, $sql) = @_;
	return ($self->_ask($sql))[1];
}

# Phoenix's IndexTool derives the entries from the history of the table's rows, and compares them with the index.
# It counts entries older than the lookback age apart; they are included here.
sub verify_index
{
	my ($self, $schema, $table, $index) = @_;
	my %counts;
	for my $counter (@{ $self->run('!verify', $schema, $table, $index) })
	{
		my ($kind) = $counter->[0] =~ /^BEFORE_REBUILD_(?:BEYOND_MAXLOOKBACK_)?(VALID|INVALID|MISSING)_INDEX_ROW_COUNT$/ or next;
		$counts{ lc $kind } += $counter->[1];
	}
	die "IndexTool did not count the entries of $index\n" if keys %counts != 3;
	return \%counts;
}

sub finish
{
	my ($self) = @_;
	my $pid = delete $self->{pid} or return;
	close $self->{in};
	close $self->{out};
	waitpid $pid, 0;
}

sub DESTROY
{
	my ($self) = @_;
	local ($@, $!, $?);
	$self->finish;
}

# ---- values ----

sub _number
{
	my ($letter, $number, $type) = @_;
	return [ "$letter$number", "'$number'::$type" ];
}

# The least and greatest integers that were asked for, as parameters.
my %ends;

sub is_end { return $ends{ $_[0][0] } }

sub _integer
{
	my ($low, $high, $type) = @_;
	$ends{"i$_"} = 1 for $low, $high;
	return sub {
		my $n = rand() < 0.2 ? pick($low, $high, 0) : $low + int rand($high - $low + 1);
		$n = int(rand 20) - ($low < 0 ? 10 : 0) if rand() < 0.5;
		return _number('i', $n, $type);
	};
}

# Exact in four bytes.
sub _real
{
	my ($signed, $type) = @_;
	return sub {
		my $n = int(rand 200) / 8 * (rand() < 0.2 ? 1024 : 1);
		return _number('f', $signed && $n && rand() < 0.5 ? -$n : $n, $type);
	};
}

sub _decimal
{
	my ($digits, $scale) = @_;
	return sub {
		my $n = int rand 10**(1 + int rand $digits);
		my $places = int rand($scale + 1);
		my $text = sprintf '%.*f', $places, $n / 10**$places;
		$text = "-$text" if $n && rand() < 0.5;
		return _number('d', $text, 'numeric');
	};
}

# In microseconds, of which Phoenix keeps each or each thousandth.  Parameters must be
# of the column's own type, or Phoenix finds other rows.
sub _time
{
	my ($letter, $step, $low) = @_;
	return sub {
		my $seconds = rand() < 0.5 ? 1_700_000_000 + int rand 5 : int($low + rand(4e9 - $low));
		my $micros = int(rand(1e6 / $step)) * $step;
		my $text = POSIX::strftime('%Y-%m-%d %H:%M:%S', gmtime $seconds);
		return [ sprintf('%s%d', $letter, $seconds * 1_000_000 + $micros), sprintf("'%s.%06d+00'::timestamptz", $text, $micros) ];
	};
}

sub _quote
{
	my ($text) = @_;
	$text =~ s/'/''/g;
	return "'$text'";
}

sub _text
{
	my ($longest, @letters) = @_;
	return sub {
		my $text = join '', map { pick(@letters) } 1 .. 1 + int rand $longest;
		return [ 's' . escape($text), _quote($text) . '::text' ];
	};
}

sub _bytes
{
	my ($shortest, $longest) = @_;
	return sub {
		my $n = $shortest + int rand($longest - $shortest + 1);
		my $hex = join '', map { sprintf '%02x', pick(0, 1, 0x41, 0x7F, 0x80, 0xFE, 0xFF) } 1 .. $n;
		# at the end of a key Phoenix takes FF off, and 00 at the beginning for NULL
		$hex =~ s/ff$|^00/41/g;
		return [ "x$hex", "'\\x$hex'::bytea" ];
	};
}

my @LETTERS = ('a' .. 'c', 'A', 'z', ' ', '!', '0', "\xC3\xA9", "\xE6\x97\xA5");
my %RANDOM = (
	TINYINT => _integer(-128, 127, 'int2'),
	SMALLINT => _integer(-32768, 32767, 'int2'),
	INTEGER => _integer(-2147483648, 2147483647, 'int4'),
	BIGINT => _integer(-4611686018427387904, 4611686018427387903, 'int8'),
	UNSIGNED_TINYINT => _integer(0, 127, 'int2'),
	UNSIGNED_SMALLINT => _integer(0, 32767, 'int2'),
	UNSIGNED_INT => _integer(0, 2147483647, 'int4'),
	UNSIGNED_LONG => _integer(0, 4611686018427387903, 'int8'),
	FLOAT => _real(1, 'float4'),
	DOUBLE => _real(1, 'float8'),
	UNSIGNED_FLOAT => _real(0, 'float4'),
	UNSIGNED_DOUBLE => _real(0, 'float8'),
	DECIMAL => _decimal(12, 5),
	'DECIMAL(10,2)' => _decimal(7, 2),
	BOOLEAN => sub { my $b = int rand 2; return [ "b$b", $b ? 'true' : 'false' ] },
	DATE => _time('D', 1000, -1e9),
	TIME => _time('T', 1000, -1e9),
	TIMESTAMP => _time('t', 1, -1e9),
	UNSIGNED_DATE => _time('D', 1000, 0),
	UNSIGNED_TIME => _time('T', 1000, 0),
	UNSIGNED_TIMESTAMP => _time('t', 1, 0),
	VARCHAR => _text(5, @LETTERS),
	'VARCHAR(8)' => _text(8, @LETTERS),
	'CHAR(4)' => _text(4, 'a' .. 'c', 'A', 'z', '0'),
	'BINARY(3)' => _bytes(3, 3),
	VARBINARY => _bytes(1, 5),
);

sub types { return sort keys %RANDOM }

sub random_value
{
	my ($type) = @_;
	return $RANDOM{$type}->();
}

# SQL that shows a column as the client of Phoenix does.
sub shown
{
	my ($column, $type) = @_;
	return "CASE WHEN $column IS NULL THEN '~' ELSE '{' || coalesce((SELECT string_agg(" . shown('e', $1) . ", ',' ORDER BY n) FROM unnest($column) WITH ORDINALITY AS u(e, n)), '') || '}' END"
		if $type =~ /^(.*) ARRAY$/;
	my $text = $type =~ /FLOAT/ ? "encode(float4send($column), 'hex')"
		: $type =~ /DOUBLE/ ? "encode(float8send($column), 'hex')"
		: $type =~ /DECIMAL/ ? "trim_scale($column)::text"
		: $type =~ /DATE|TIME/ ? "(extract(epoch FROM $column) * 1000000)::bigint::text"
		: $type =~ /BINARY/ ? "encode($column, 'hex')"
		: $type =~ /CHAR/ ? "escaped($column\::text)"
		: "$column\::text";
	return "coalesce($text, '~')";
}

# Bytes.toStringBinary, for `shown`.
sub define_escaped
{
	my ($db) = @_;
	$db->do(<<'SQL');
CREATE FUNCTION escaped(value text) RETURNS text LANGUAGE sql STRICT AS $$
  SELECT coalesce(string_agg(CASE WHEN b BETWEEN 32 AND 126 AND b <> 92 THEN chr(b)
                                  ELSE '\x' || upper(lpad(to_hex(b), 2, '0')) END, '' ORDER BY i), '')
  FROM (SELECT i, get_byte(convert_to(value, 'UTF8'), i) AS b
        FROM generate_series(0, octet_length(value) - 1) AS i) AS bytes
$$
SQL
}

1;
