# json_syntax.pl - JSON files are valid where PostgreSQL's parser says so, and may also have NaN and the infinities.
use strict;
use warnings;

use FindBin;
use List::Util qw(shuffle);
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest qw(how_many);
use HTableUtils qw(pick);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('json_syntax');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $tolerant = ", on_bad_value 'null'";
my $error = "error text OPTIONS (column ':error')";

sub read_lines
{
	my ($text, $columns, $options, $query) = @_;
	$lake->declare($columns, "path '" . $lake->put('a.jsonl', $text) . "'" . ($options // ''));
	return $lake->outcome($query);
}

# ---- the grammar ----

sub random_value
{
	my ($depth) = @_;
	my $space = pick('', '', ' ', "\t");
	return $space . pick(qw(0 -0 12 -3.25 1e5 2E-3 0.5e+10 true false null "" "a" "NaN" "\"\\\\\/\b\f\n\r\t"),
		'"\u00e9\uD83D"', qq("\xC3\xA9\x7F !#")) if $depth == 0 || rand(3) < 1;
	my @values = map { random_value($depth - 1) . $space } 1 .. rand 4;
	return '[' . join(',', @values) . "$space]" if rand(2) < 1;
	return '{' . join(',', map {qq($space"k"$space:$_)} @values) . '}';
}

# Records are arrays, since the reader takes two objects in a line as two records.
sub random_record
{
	my $record = random_value(3);
	utf8::decode($record);
	substr($record, rand length $record, rand 2) = pick('', split(//, qq({}[]",:\\/-+.019eEuaftn_ \t\f\x01\x1F\xE9)))
		for 1 .. rand 3;
	utf8::encode($record);
	return "[$record]";
}

$db->do(<<'SQL');
CREATE FUNCTION is_json(record text) RETURNS boolean LANGUAGE plpgsql AS
$$ BEGIN PERFORM record::json; RETURN true; EXCEPTION WHEN invalid_text_representation THEN RETURN false; END $$
SQL
my $records = how_many('HTABLE_TEST_ROUNDS', 20_000, 200_000);
my ($valid, $invalid, $disputed) = split /\|/,
	read_lines(join('', map { "$_\n" } '{}', '{}', map { random_record() } 1 .. $records),
		"record text OPTIONS (column ':record'), $error", $tolerant,
		'SELECT count(*) - count(error), count(error), min(record) FILTER (WHERE is_json(record) <> (error IS NULL))'
			. ' FROM arrived'), 3;
is($disputed, '~', "a random record is accepted exactly if PostgreSQL's parser accepts it");
ok($valid > $records / 5 && $invalid > $records / 5, 'many of these records are valid, and many are not');

is(read_lines('{"a":' . '[' x 999 . ']' x 999 . ',"id":1}', 'id int'), 1, '1000 levels are read');
like(read_lines('{"a":' . '[' x 1000 . ']' x 1000 . ',"id":1}', 'id int'), qr/^54000 /, '1001 levels are refused');

# ---- names and numbers ----

my (@lines, @rows);
for my $id (1 .. 500)
{
	my @names = grep { rand(5) > 1 } $id % 3 ? qw(a b ab AB other) : shuffle qw(a b ab AB other), map {"x$_"} 1 .. 20;
	my %value = map { ($_ => int rand 1000) } @names;
	push @lines, '{' . join(',', map { '"' . (/^b$/ ? pick(qw(b B \u0062)) : $_) . "\":$value{$_}" } @names) . "}\n";
	push @rows, join '|', map { $_ // '~' } @value{qw(b a a ab AB)};
}
is(read_lines(join('', @lines), q{b int, a int, again int OPTIONS (column 'a'), ab int, "AB" int}), join("\n", @rows),
	'fields find their columns whatever the previous record had');

my @numbers = (qw(0 -0 -0.0 .5 -.5 5. 007 0.1 999999999999999 9007199254740993 0.000000000001),
	map { pick('', '-') . int(rand 10**rand 10) . '.' . join '', map { int rand 10 } 0 .. rand 9 } 1 .. $records);
is(read_lines(join('', map {qq({"n":"$_"}\n)} @numbers), q{n float8, spelled text OPTIONS (column 'n')}, '',
	'SELECT count(*) FROM arrived WHERE float8send(n) = float8send(spelled::float8)'), scalar @numbers,
	'decimals are rounded as by the input function of double precision');
like(read_lines(qq({"n":"$_"}), 'n float8'), qr/^22P02 /, "\"$_\" is no double precision")
	for qw(- . -. 1.2.3 1..2 1-2);

# ---- NaN and the infinities ----

my $tokens = qq({"id":1,"v":NaN}\n{"id":2,"v": Infinity }\n{"v":-Infinity,"id":3}\n);
is(read_lines($tokens, "v $_"), "NaN\nInfinity\n-Infinity", "the tokens fill $_")
	for 'text', 'numeric';
is(read_lines($tokens, "v $_", '', 'SELECT v::text FROM arrived'), "NaN\nInfinity\n-Infinity", "the tokens fill $_")
	for 'real', 'float8';
is(read_lines($tokens, 'id int, v jsonb', '', 'SELECT id FROM arrived'), "1\n2\n3",
	'a token in a member that the query does not need is no error');
$db->do('CREATE TYPE reading AS (low float8, high numeric)');
my $nested = '{"a":[1.5,NaN],"r":{"low":-Infinity,"high":Infinity,"other":NaN}}';
is(read_lines($nested, q{a real[], r reading, t text OPTIONS (column 'a')}, '', 'SELECT a::text, r, t FROM arrived'),
	'{1.5,NaN}|(-Infinity,Infinity)|[1.5,NaN]', 'the tokens fill arrays and composite types, and show in their text');
for my $type (qw(integer boolean date timestamptz interval bytea json jsonb float8[] reading))
{
	like(read_lines(qq({"v":$_}), "v $type"), qr/^22P02 .*cannot hold NaN or Infinity: $_ HINT: Only floating-point/,
		"$_ is a bad value of $type") for qw(NaN Infinity -Infinity);
}
is(read_lines($nested, "a $_, r reading", $tolerant), '~|(-Infinity,Infinity)',
	"a nested token makes only its column of $_ NULL with on_bad_value") for qw(int[] json jsonb jsonb[]);
like(read_lines($tokens, "record $_ OPTIONS (column ':record')"), qr/^22P02 .*type $_ cannot hold NaN.* HINT: /,
	"a token is a bad value of :record as $_") for qw(json jsonb);
is(read_lines($tokens, "id int, record jsonb OPTIONS (column ':record')", $tolerant), "1|~\n2|~\n3|~",
	'a token makes only :record NULL with on_bad_value');
is(read_lines('{"v":["NaN","-Infinity"]}', 'v jsonb'), '["NaN", "-Infinity"]', 'strings are not taken for the tokens');
like(read_lines(qq({"v":$_}\n), 'v float8'), qr/^22P02 .*invalid JSON: Token "\Q$_\E" is invalid/, "$_ is no token")
	for qw(nan NAN -NaN Inf -Inf infinity NaN1 NaN_ Infinityy);
like(read_lines(qq({"v":NaN,"w":oops}\n), 'v float8'), qr/^22P02 .*Token "oops" is invalid/,
	'an error after a token is reported, and not the token');
like(read_lines(qq({"v":1}\n{"v":$_), 'v float8', $tolerant), qr/^22P04 .*file is cut short/,
	"a file that ends in $_ is cut short") for 'NaN', 'NaN,"w":', '-Infin';

$lake->put('sampled.jsonl', qq({"n":1,"m":NaN,"a":[NaN]}\n{"n":-Infinity,"m":2.5,"a":[1,Infinity]}\n{"a":[2]}\n));
$db->do("IMPORT FOREIGN SCHEMA sampled FROM SERVER lake INTO public OPTIONS (path 'sampled.jsonl')");
is($lake->outcome('SELECT *, pg_typeof(n), pg_typeof(m) FROM sampled'),
	"1|NaN|[NaN]|numeric|numeric\n-Infinity|2.5|[1,Infinity]|numeric|numeric\n~|~|[2]|numeric|numeric",
	'an import reads all sampled tokens');

$db->disconnect;
$t->finish;
done_testing();
