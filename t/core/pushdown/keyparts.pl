# keyparts.pl - predicates on a row key part give the rows of a local table, whatever part precedes it: each type in
# each encoding, including values that have several encoded forms.  So do key filters, on such a part and behind it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text);
use HTableUtils qw(outcome);
use Test::More;

my @reals = qw(-Infinity -1.5 -0 0 1.5 Infinity NaN);
my @moments = ('1969-12-31 23:59:59', '1970-01-01', '1970-01-01 00:00:01', '2024-02-29 12:00');

# For each type: the values in the rows, followed by other types that predicates compare the column with.
my %types = (
	int2 => [ [qw(-32768 -1 0 1 32767)], qw(int8 numeric float8) ],
	int8 => [ [qw(-1 0 9007199254740992 9007199254740993)], qw(numeric float8) ],
	float4 => [ \@reals, 'float8' ],
	float8 => [ \@reals, 'float4' ],
	numeric => [ [qw(-1.5 0 1 1.5)], 'float8' ],
	bool => [ [qw(false true)] ],
	'text COLLATE "C"' => [ [qw(a ab b)], 'name' ],
	'char(2) COLLATE "C"' => [ [qw(a ab b)], 'text' ],
	bytea => [ [qw(a ab b)] ],
	date => [ [qw(1969-12-31 1970-01-01 2024-02-29)], qw(timestamp timestamptz) ],
	map { $_ => [ \@moments, qw(date timestamp timestamptz) ] }
		qw(timestamp timestamptz timestamptz(0) timestamptz(3)));

my @numbers = qw(int2 int8 float4 float8 timestamp timestamptz timestamptz(0) timestamptz(3));
my @sorted = (@numbers, 'numeric', 'text COLLATE "C"');
my @cases = (
	(map { [ $_, 'binary' ] } @numbers, 'bool'),
	(map { [ $_, 'binary', q{, terminator '#'} ] } 'text COLLATE "C"', 'bytea'),
	(map { ([ $_, 'ordered' ], [ $_, 'ordered', q{, "order" 'desc'} ]) } @sorted, 'bytea'),
	(map { ([ $_, 'phoenix' ], [ $_, 'phoenix', q{, "order" 'desc'} ]) } @sorted, 'char(2) COLLATE "C"', 'date'),
	(map { [ $_, 'binary', q{, "order" 'desc'} ] } qw(int8 timestamptz)),
	[ 'int8', 'binary', q{, unsigned 'true', length '7'}, [qw(0 9007199254740992 9007199254740993)] ],
	[ 'text COLLATE "C"', 'text', q{, length_prefix 'zigzag'} ],
	[ 'float8', 'postgres', q{}, [ grep { $_ ne '-0' } @reals ] ],
	(map { [ $_, 'postgres' ] } $ENV{HTABLE_TEST_ALL} ? grep { !/float/ } sort keys %types : qw(numeric date)),
	[ 'bool', 'phoenix' ],
	[ 'float4', 'phoenix', q{, phoenix_type 'UNSIGNED_FLOAT'}, [qw(0 1.5 Infinity)] ],
	[ 'date', 'hive' ]);

my $t = HTableTest->begin('keyparts');
my $db = $t->connect;
my $table = $t->table('keys');
$t->htool("create\t$table\tf");

# Runs a statement on the foreign table and on the local one, and returns both results.
sub answers
{
	my ($sql) = @_;
	my @answers;
	foreach my $name (qw(far near))
	{
		$db->begin_work;
		my $rows = eval { $db->selectall_arrayref($sql =~ s/\{T\}/$name/gr) };
		my @lines = $rows ? map { "@{$_}" } @{$rows} : $db->errstr;
		$db->rollback;
		push @answers, join ', ', $sql =~ /ORDER BY/ ? @lines : sort @lines;
	}
	return @answers;
}

sub wrong_answers
{
	my @statements = @_;
	return map {
		my ($far, $near) = answers($_);
		$far ne $near || $near =~ /ERROR/ ? "$_: $far, not $near" : ()
	} @statements;
}

sub statements
{
	my ($value, $other) = @_;
	return (
		map({ "SELECT n FROM {T} WHERE $_" } "a = $value AND b = 2", "a = $value AND b > 1",
			"a = ANY (ARRAY[$value, $other]) AND b < 3",
			"(a = $value OR a = $other) AND b = 3", "(a, b) > ($value, 2)", "(a, b) <= ($value, 1)"),
		"SELECT b FROM {T} WHERE a = $value ORDER BY b LIMIT 2",
		"SELECT count(*) FROM {T} WHERE a = $value AND b >= 2",
		"UPDATE {T} SET n = 0 WHERE a = $value AND b = 2 RETURNING b",
		"DELETE FROM {T} WHERE a = $value AND b < 2 RETURNING n");
}

my $filtered = 0;
foreach my $number (0 .. $#cases)
{
	my ($declared, $encoding, $options, $stored) = @{ $cases[$number] };
	my ($type, $collation) = $declared =~ /^(\S+)(.*)/;
	my ($values, @others) = @{ $types{$declared} };
	my $second = $encoding eq 'phoenix' ? 'phoenix' : 'binary';
	$options //= q{};
	my $create =
		"CREATE FOREIGN TABLE far (a $type OPTIONS (column ':key', encoding '$encoding'$options) $collation NOT NULL,"
		. " b int OPTIONS (column ':key', encoding '$second') NOT NULL, n int NOT NULL) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'f', write_mode 'transaction', use_remote_estimate 'off'";
	$db->do($_) for 'DROP FOREIGN TABLE IF EXISTS far', 'DROP TABLE IF EXISTS near', "$create, key_prefix '$number#')",
		'CREATE TABLE near (LIKE far)',
		"INSERT INTO near SELECT a::$type, b, 10 * i + b FROM unnest(ARRAY["
		. join(', ', map { "'$_'" } @{ $stored // $values }) . '])'
		. ' WITH ORDINALITY AS v (a, i), generate_series(1, 3) AS b',
		'INSERT INTO far SELECT * FROM near';
	my @wrong;
	foreach my $as ($type, @others)
	{
		push @wrong, wrong_answers(map { statements("'$_'::$as", "'$values->[-1]'::$as") } @{$values});
	}
	push @wrong, wrong_answers(map { "SELECT n FROM {T} WHERE $_" } 'b = 2', 'b IN (1, 3)', 'b > 1');
	is(join("\n", grep { defined } @wrong[ 0 .. 4 ]), q{}, "behind $type in encoding $encoding$options");

	$db->do($_) for 'DROP FOREIGN TABLE far', "$create, key 'b, a', key_prefix '$number%')",
		'INSERT INTO far SELECT * FROM near';
	@wrong = wrong_answers(map { ("SELECT n FROM {T} WHERE a = $_", "SELECT n FROM {T} WHERE a >= $_",
		"SELECT n FROM {T} WHERE a < $_") } map { "'$_'::$type" } @{$values});
	is(join("\n", grep { defined } @wrong[ 0 .. 4 ]), q{}, '... and on it as the last part');
	$filtered++ if explain_text($db, "SELECT n FROM far WHERE a = '$values->[0]'") =~ /Key Filter/;
}
cmp_ok($filtered, '>', 0.8 * @cases, 'most of these parts have a key filter');

# An UPDATE by key needs no scan, unless the value corresponds to more row keys than can be listed.
foreach my $encoding (qw(binary ordered phoenix))
{
	$db->do($_) for 'DROP FOREIGN TABLE far', 'DROP TABLE near',
		"CREATE FOREIGN TABLE far (a float8 OPTIONS (column ':key', encoding '$encoding'), n int NOT NULL) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'f', key_prefix '$encoding#', write_mode 'transaction')",
		"CREATE TABLE near AS SELECT a, 1 AS n FROM unnest('{" . join(q{,}, @reals) . "}'::float8[]) AS a",
		'INSERT INTO far SELECT * FROM near';
	foreach my $value (qw(0 NaN))
	{
		my ($far, $near) = answers("UPDATE {T} SET n = 2 WHERE a = '$value' RETURNING a::text, n");
		is($far, $near, "an UPDATE finds the key $value in encoding $encoding");
	}
	my $direct = explain_text($db, 'UPDATE far SET n = 2 WHERE a = 1.5') =~ /Foreign Update/ ? 'without' : 'by';
	is($direct, $encoding eq 'binary' ? 'by' : 'without', "... $direct a scan");
}

# An UPDATE of a counter cannot fall back to a scan, since concurrent sessions would then conflict.
$db->do("CREATE FOREIGN TABLE counters (a float8 OPTIONS (column ':key', encoding 'binary'),"
	. " n bigint OPTIONS (encoding 'binary'))"
	. " SERVER hbase OPTIONS (table_name '$table', family 'f', key_prefix 'counters#', write_mode 'through')");
$db->do(q{INSERT INTO counters VALUES ('0', 1), ('-0', 2), ('NaN', 3)});
my $add = q{UPDATE counters SET n = n + 10 WHERE a = '%s' RETURNING a::text, n};
is(outcome($db, sprintf $add, 0), '-0,12; 0,11', 'the counters of both zeros are added to');
is(outcome($db, sprintf $add, 'NaN'), 'SQLSTATE 54000', 'that of a NaN is refused');
$db->do('SET htable_fdw.enable_increment = off');
is(outcome($db, sprintf $add, 'NaN'), 'NaN,13', '... and found by a scan');

$db->disconnect;
$t->finish;
done_testing();
