# formats.pl - a column with the option format has one spelling, is pushed down, and behaves like that of a local table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text how_many);
use HTableUtils qw(outcome pick plan_values);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $rounds = how_many('HTABLE_TEST_ROUNDS', 12, 300);
my $t = HTableTest->begin('formats');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");
$db->do(q{SET client_min_messages = error; SET DateStyle = 'SQL, DMY';}
	. q{ SET TimeZone = 'America/Sao_Paulo';}
	. q{CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad'); CREATE DOMAIN birthday AS date});

sub cast
{
	my ($type, @values) = @_;
	return map { "'$_'::$type" } @values;
}

my $prefix = 0;

sub declare
{
	my ($name, $columns) = @_;
	return outcome($db, "DROP FOREIGN TABLE IF EXISTS $name; CREATE FOREIGN TABLE $name ($columns) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'cf', key_prefix '$prefix:', row_marker 'cf:_',"
		. " write_mode 'transaction'); SELECT FROM $name LIMIT 0");
}

sub rows_sent { return join ',', plan_values(explain_text($db, $_[0], 'ANALYZE, VERBOSE'), 'HBase Rows') }

my @days = qw(2024-01-08 2024-02-29 2018-11-04 2023-12-31);
my @old = qw(1969-12-31 1970-01-01 0001-01-01 9999-12-31);
my @seconds = qw(2024-01-01T00:00:00Z 2024-01-01T00:00:01Z 2018-11-04T03:00:00Z 2001-09-09T01:46:40Z);
my @millis = (@seconds, qw(2024-01-01T00:00:00.001Z 2024-01-01T00:00:00.5Z));
my @before = qw(1969-12-31T23:59:59Z 1970-01-01T00:00:00Z);
my @times = qw(00:00:01 00:00 23:59:59 24:00);
my $fine = '2024-01-01T00:00:00.0005Z';
my $uuid = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
my $binary = q{encoding 'binary'};

# Each case: the type, the format with other options, whether the bytes sort like the values, the bytes of the first
# value, invalid bytes, valid values, and values that the format cannot represent.
my @cases = (
	[ 'int', q{'canonical'}, 0, '7', [ qw(007 +7 -0 2147483648), ' 7', '' ], [ 7, 70, 0, -7, -2_147_483_648 ], [] ],
	[ 'bigint', q{'canonical', encoding 'hive'}, 0, '7', ['18446744073709551623'],
		[qw(7 9223372036854775807 -9223372036854775808)], [] ],
	[ 'int', q{'0000'}, 1, '0007', [qw(7 00007 -007 000G)], [ 7, 0, 70, 9999 ], [ -1, 10_000 ] ],
	[ 'bigint', q{'00000000000000000000'}, 1, '0' x 19 . '7', [ '9' x 20 ], [qw(7 0 9223372036854775807)], [-1] ],
	[ 'birthday', q{'canonical'}, 1, '2024-01-08', [qw(20240108 2024-1-8)], [ @days, @old ], ['infinity'] ],
	[ 'date', q{'YYYYMMDD'}, 1, '20240108', [qw(20230229 00000101 20241301 ????????)], [ @days, @old ],
		[ '10000-01-01', '0001-01-01 BC' ] ],
	[ 'date', q{'DD.MM.YYYY'}, 0, '08.01.2024', ['08/01/2024'], [ @days, @old ], ['-infinity'] ],
	[ 'date', q{'YYYYMM'}, 1, '202401', ['202400'], [qw(2024-01-01 2024-02-01 2023-12-01)], ['2024-01-08'] ],
	[ 'date', q{'epoch_days', length '6'}, 1, '019730', ['19730'], [ @days, '1970-01-01' ], ['1969-12-31'] ],
	[ 'date', qq{'epoch_days', $binary}, 1, '\000\000M\022', ['\177\377\377\377'], [ @days, @old ], ['infinity'] ],
	[ 'date', q{'epoch_milliseconds'}, 1, '1704672000000', ['1704672000001'], \@days, ['infinity'] ],
	[ 'time', qq{'epoch_milliseconds', $binary}, 1, '\000\000\003\350', [ '\377\377\377\377', '' ], \@times,
		['00:00:00.0001'] ],
	[ 'time', q{'HH24MISS'}, 1, '000001', [qw(240001 000060)], \@times, ['00:00:00.5'] ],
	[ 'time', q{'canonical'}, 0, '00:00:01', ['00:00:01.0'], [ @times, '10:00:00.25' ], [] ],
	[ 'timestamptz', q{'epoch_milliseconds'}, 1, '1704067200000', ['01704067200000'], \@millis, [ $fine, 'infinity' ] ],
	[ 'timestamptz', q{'epoch_microseconds'}, 1, '1704067200000000', ['01704067200000000'], [ @millis, $fine ],
		['infinity'] ],
	[ 'timestamp', qq{'epoch_microseconds', $binary}, 1, '\000\006\015\327\020\041\040\000',
		['\200\000\000\000\000\000\000\000'], [ @millis, @before, $fine ], [ '294270-01-01', '-infinity' ] ],
	[ 'time', qq{'epoch_microseconds', $binary}, 1, '\000\000\000\000\000\017\102\100', ['\000\000\003\350'],
		[ @times, '00:00:00.000001' ], [] ],
	[ 'timestamptz', q{'epoch_nanoseconds'}, 1, '1704067200000000000', [ '01704067200000000000', '9' x 19 ],
		[ @millis, $fine ], [ '2263-01-01', 'infinity' ] ],
	[ 'timestamp(3)', qq{'epoch_nanoseconds', $binary, "order" 'desc'}, 1, '\150\131\357\350\376\232\377\377', ['e'],
		[ @millis, @before ], ['1600-01-01'] ],
	[ 'date', q{'epoch_nanoseconds'}, 1, '1704672000000000000', ['1704672000000000001'], \@days, ['infinity'] ],
	[ 'timestamp(0)', q{'epoch_milliseconds'}, 1, '1704067200000', ['1704067200001'], \@seconds, ['-infinity'] ],
	[ 'timestamptz', qq{'epoch_seconds', $binary, length '4'}, 1, 'e\222\000\200', ['e'], [ @seconds, @before ],
		['2040-01-01'] ],
	[ 'timestamp', qq{'epoch_seconds', $binary, length '4', unsigned 'on', "order" 'desc'}, 1, '\232m\377\177',
		['e'], \@seconds, [ $before[0] ] ],
	[ 'timestamptz', q{'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'}, 1, '2024-01-01T00:00:00.000Z', [ $seconds[0] ],
		[ @millis, @before ], [$fine] ],
	[ 'timestamp', q{'YYYYMMDDHH24MISSUS'}, 1, '20240101000000000000', ['20240101240000000000'],
		[ @millis, @before, $fine ], ['infinity'] ],
	[ 'timestamptz', q{'canonical'}, 0, '2024-01-01 00:00:00+00', ['2024-01-01 00:00:00.50+00'],
		[ @millis, @before, $fine ], ['infinity'] ],
	[ 'uuid', q{'canonical'}, 1, $uuid, [ uc $uuid, '0' x 32 ], [ $uuid, '0' x 32, '9' x 32, 'f' x 32 ], [] ],
	[ 'numeric(5,2)', q{'canonical'}, 0, '7.00', [qw(7 7.001 -0.00)], [qw(7 6.5 0 -1 NaN)], [] ],
	[ 'char(3)', q{'canonical'}, 0, 'a  ', [ 'a', 'a   ' ], [ 'a', 'abc', '' ], [] ],
	[ 'boolean', q{'canonical'}, 0, 'true', ['t'], [qw(true false)], [] ],
	[ 'inet', q{'canonical'}, 0, '10.0.0.1', ['10.0.0.1/32'], [qw(10.0.0.1 9.0.0.1/8 ::1)], [] ],
	[ 'mood', q{'canonical'}, 0, 'ok', ['OK'], [qw(ok sad glad)], [] ]);

# Returns values of other types to compare a column of $type with, as one list for each type.
sub other_operands
{
	my ($type) = @_;
	return ([ cast('bigint', -1, 7, 10_000, 2**40) ],
		map { [ cast($_, qw(7 7.000 6.5 7.001 -0.5 1e30 NaN -Infinity)) ] } qw(numeric float8))
		if $type =~ /^(?:int|bigint|numeric)/;
	return [ cast('bpchar', 'a     ', 'abcd') ] if $type =~ /^char/;
	return if $type !~ /date|day|stamp/;
	return map { [ cast($_, @days, @old, @millis, $fine, qw(infinity -infinity 20000-01-01)) ] }
		qw(date timestamp timestamptz);
}

sub random_predicate
{
	my ($column, $operands) = @_;
	my ($x, $y) = map { pick(@$operands) } 1, 2;
	my $op = pick(qw(= = < <= > >= <>));
	return pick("$column $op $x", "$x $op $column", "$column IN ($x, $y)", "$column NOT IN ($x, $y)",
		"$column BETWEEN $x AND $y",
		"$column $op ANY (ARRAY[$x, $y])", "($column, d) $op ($x, 'a')", "($column < $x OR $column = (SELECT $y))");
}

# Returns the statements whose results differ from the local table's.
sub differences
{
	my ($key, $values, @operands) = @_;
	my @wrong;
	for (1 .. $rounds)
	{
		my ($x, $y) = map { pick(@$values) } 1, 2;
		my $column = pick(qw(k k v), $x =~ /stamp/ ? ('k::date', "date_trunc('hour', k)") : ());
		my $where = pick('', "d = 'a' AND ") . random_predicate($column, pick(@operands));
		my $write = pick("UPDATE %s SET v = $y WHERE k = $x AND d = 'a'", "UPDATE %s SET v = $y WHERE $where",
			"DELETE FROM %s WHERE k = $x AND d = 'a'",
			"INSERT INTO %s (d, k, v) VALUES ('a', $x, $y) ON CONFLICT ($key) DO UPDATE SET v = excluded.v",
			"MERGE INTO above_%s t USING (VALUES ('a', $x, $y)) s (d, k, v) ON "
				. join(' AND ', map { "t.$_ = s.$_" } split /, /, $key) . ' WHEN MATCHED THEN UPDATE SET v = s.v'
				. ' WHEN NOT MATCHED THEN INSERT (d, k, v) VALUES (s.d, s.k, s.v)');
		for my $sql ("SELECT d, k, v FROM %s WHERE $where",
			pick($write, $write, "SELECT DISTINCT k FROM %s WHERE $where",
				"SELECT ARRAY(SELECT k FROM %s WHERE $where ORDER BY k " . pick(qw(ASC DESC)) . ' LIMIT 3)::text',
				"SELECT k, v FROM (VALUES ($x), ($y)) s (x) JOIN %s ON k = x AND d = 'a'"))
		{
			my ($got, $expected) = map { outcome($db, sprintf $sql, $_) } qw(typed twin);
			push @wrong, "$sql: $got, not $expected" if $got ne $expected || $got =~ /SQLSTATE/;
		}
	}
	return join "\n", @wrong;
}

for my $case (@cases)
{
	my ($type, $format, $sorts, $bytes, $bad, $good, $unfit) = @$case;
	my @values = cast($type, @$good);
	my ($k, $v) = ("k $type OPTIONS (column ':key', format $format", "v $type OPTIONS (format $format)");
	my %layouts = (k => "$k), d text", 'd, k' => "d text OPTIONS (column ':key', terminator '_'), $k)",
		'k, d' => "$k, terminator '\\x00'), d text OPTIONS (column ':key') COLLATE \"C\"");
	for my $key (sort keys %layouts)
	{
		my $device = $key eq 'd, k' ? "d = 'a' AND" : '';
		my @ranges = $sorts ? ("k > $values[0]", "k <= $values[0]") : ();
		$prefix++;
		declare('typed', "$layouts{$key}, $v");
		$db->do("DROP TABLE IF EXISTS twin; CREATE TABLE twin (LIKE typed, PRIMARY KEY ($key));"
			. " INSERT INTO twin (d, k, v) VALUES " . join(', ', map { ("('a', $_, $_)", "('b', $_, NULL)") } @values)
			. ' ON CONFLICT DO NOTHING; INSERT INTO typed TABLE twin');
		$db->do("DROP TABLE IF EXISTS above_$_; CREATE TABLE above_$_ (LIKE $_) PARTITION BY LIST (d);"
			. " ALTER TABLE above_$_ ATTACH PARTITION $_ DEFAULT")
			for qw(typed twin);
		is_deeply([ map { rows_sent("SELECT * FROM typed WHERE $device $_") } "k = $values[0]", @ranges ],
			[ map { outcome($db, "SELECT count(*) FROM twin WHERE $device $_") } "k = $values[0]", @ranges ],
			"$type $format ($key): only matching rows are sent");
		is(rows_sent("SELECT * FROM typed WHERE $device true ORDER BY k LIMIT 1"), 1, '... in their order') if $sorts;
		is(differences($key, \@values, [ @values, cast($type, @$unfit) ], other_operands($type)), '',
			'... and results equal those of a local table');
	}
	$prefix++;
	declare('typed', "$k), $v");
	declare('raw', q{k bytea OPTIONS (column ':key'), v bytea});
	$db->do("INSERT INTO typed VALUES ($values[0], $values[0])");
	is(outcome($db, "SELECT k = '$bytes', v = k FROM raw"), '1,1', "... $good->[0] is written as $bytes");
	like(outcome($db, "UPDATE typed SET v = '$_'"), qr/^SQLSTATE 2200[38]/, "... $_ is refused") for @$unfit;
	like(outcome($db, "UPDATE raw SET v = '$_'; SELECT v FROM typed"),
		qr/^SQLSTATE 22(?:P0[23]|007)/, "... '$_' is a bad value")
		for @$bad;
}

$prefix++;
declare('typed', q{k timestamp OPTIONS (column ':key', format 'epoch_seconds'),}
	. q{ v timestamp OPTIONS (format 'epoch_seconds'), n int OPTIONS (format '000')});
declare('raw', q{k text OPTIONS (column ':key'), v text, n text});
is(outcome($db, q{INSERT INTO typed VALUES ('1999-01-01')}), 'SQLSTATE 22008',
	'a Unix time in a key has a fixed width');
is(outcome($db, "INSERT INTO typed VALUES ('2024-01-01', '$before[0]', 7); TABLE raw"), '1704067200,-1,007',
	'... but not in a cell');
is(outcome($db, 'ALTER TABLE typed ALTER n TYPE bigint; SELECT n FROM typed'), 7, 'ALTER TYPE keeps a format');
like(outcome($db, "ALTER TABLE typed ALTER $_"), qr/^SQLSTATE (?:0A000|22023)/, "... or fails: $_")
	for 'n TYPE text', 'v TYPE date', 'v TYPE timestamptz';

$prefix++;
declare('by_n', q{n int OPTIONS (column ':key', format '0000'), k date OPTIONS (column ':key', format 'DDMMYYYY')});
$prefix++;
declare('typed', q{k date OPTIONS (column ':key', format 'YYYYMMDD'), n int});
$db->do(q{INSERT INTO typed SELECT date '2024-01-01' + i, i FROM generate_series(1, 2000) i;}
	. q{ INSERT INTO by_n SELECT n, k FROM typed});
$db->do(q{ALTER FOREIGN TABLE typed OPTIONS (ADD indexes 'by_n'); ANALYZE typed, by_n});
like(explain_text($db, 'SELECT k FROM typed WHERE n = 7'), qr/by_n/, 'an index may have other formats than its table');
is(outcome($db, 'SELECT k FROM typed WHERE n = 7'), '08/01/2024', '... and finds the row');

is(declare('refused', "v $_"), 'SQLSTATE 22023', "refused: $_") for
	(map { "date OPTIONS (format '$_')" } '', 'YYYYDD', 'yyyy-MM-dd HH:mm', 'YYYYMMMM', 'YYYY"', 'HH24',
		'000', '-', '0' x 65),
	(map { "$_ OPTIONS (format 'canonical')" } qw(text float8 numeric interval int[])),
	q{int OPTIONS (format 'epoch_days')}, q{time OPTIONS (format 'epoch_days')}, "int OPTIONS (format '00', $binary)",
	"date OPTIONS (format 'epoch_days', $binary, length '9')",
	q{jsonb OPTIONS (column 'cf:', format 'canonical')}, q{int OPTIONS (format '00', length '3')};

$db->disconnect;
$t->finish;
done_testing();
