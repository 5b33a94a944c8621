# detect.pl - an import finds all families and the maps, leaves ambiguous values untyped, and says what it has done.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

my $t = HTableTest->begin('detect');
my $db = $t->connect(PrintWarn => 1);
my ($typed, $late, $maps, $wide) = map { $t->table($_) } qw(typed Late maps wide);
$db->do('SET client_min_messages = notice');
$t->htool("create\t$typed\tcf", "create\t$late\tcf;rare;unused", "create\t$maps\tdays;mixed;tags",
	"create\t$wide\ta;b");

# Returns the notices and the error of a statement.
sub said
{
	my ($sql) = @_;
	my $said = '';
	local $SIG{__WARN__} = sub { $said .= shift };
	eval { $db->do($sql); 1 } or $said .= $db->state . ' ' . $db->errstr;
	return $said;
}

sub value { return join '|', map { $_ // 'NULL' } $db->selectrow_array($_[0]) }

sub cell
{
	my ($table, $row, $column, $value) = @_;
	return join "\t", 'put', $table, $row, split(/:/, $column), '-', HTableTest::escape($value);
}

sub imported
{
	my ($table, @options) = @_;
	said(qq{DROP FOREIGN TABLE IF EXISTS "$table"});
	return said(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ("$table") FROM SERVER hbase INTO public OPTIONS (}
		. join(', ', "source 'hbase'", @options) . ')');
}

# ---- types: each case has a column, the type to detect, and code for its values in rows 1 to 60 ----

my @columns = (
	[ zeros => 'bytea', sub { pack 'q>', 0 } ],
	[ discount => 'float8', sub { pack 'd>', $_ < 60 ? 0 : 0.15 } ],
	[ special => 'float8', sub { $_ % 2 ? pack 'H*', '7ff8000000000000' : pack 'd>', -$_ / 7 } ],
	[ mixed => 'bytea', sub { pack $_ % 2 ? 'd>' : 'q>', $_ } ],
	[ billion => 'bytea', sub { pack 'N', 1_100_000_000 + $_ * 1_000_003 } ],
	[ address => 'bytea', sub { pack 'C4', 192, 168, $_, 1 } ],
	[ padded => 'bytea', sub { pack 'a8', (qw(Anna Bert Cleo Dora Emil))[ $_ % 5 ] } ],
	[ protobuf => 'bytea', sub { "\x08" . chr } ],
	[ prefixed => 'bytea', sub { pack 'N/a', 'x' x (1 + $_ % 9) } ],
	[ tagged => 'bytea', sub { '1' . pack 'q>', $_ } ],
	[ cpu_time => 'int8', sub { pack 'q>', 200_000_000_000 + $_ * 5_000_000_011 } ],
	[ limits => 'int4', sub { pack 'l>', (-2**31, 2**31 - 1, -1, 7)[ $_ % 4 ] } ],
	[ flink => 'int4', sub { $_ % 2 ? '' : pack 'N', $_ } ],
	[ remark => 'text', sub { $_ % 2 ? 'null' : 'secret' } ],
	[ created_at => 'timestamptz', sub { pack 'q>', 1_704_067_200_000 + $_ } ],
	[ created_by => 'int8', sub { pack 'q>', 1_704_067_200_000 + $_ } ],
	[ ts => 'timestamptz', sub { 1_704_067_200_000 + $_ } ],
	[ token => 'uuid', sub { pack 'Nnnna6', $_ * 9973, 7, 0x4001, 0x8001, 'abcdef' } ],
	[ quantity => 'int8', sub { $_ } ],
	[ phone_number => 'text', sub { 5_550_000 + $_ } ],
	[ dotted => 'text', sub { "1.$_" } ],
	[ day => 'date', sub { 20240101 + $_ % 28 } ],
	[ no_day => 'text', sub { '2023-02-' . (28 + $_ % 2) } ],
	[ nanos => 'text', sub { '2024-01-01T00:00:00.123' . ($_ == 60 ? '456789Z' : 'Z') } ],
	[ zones => 'text', sub { '2024-01-01T00:00:00' . ($_ == 60 ? 'Z' : '') } ]);
for my $column (@columns)
{
	$t->htool(map { cell($typed, "u$_#20240108", "cf:$column->[0]", $column->[2]->()) } 1 .. 60);
}
my $notice = imported($typed, "types 'detect'");
is(value("SELECT udt_name FROM information_schema.columns WHERE table_name = '$typed' AND column_name = '$_->[0]'"),
	$_->[1], "$_->[0] is $_->[1]")
	for @columns;
is(value("SELECT count(flink), count(remark), max(discount), bool_and(ts = created_at), count(t) FROM $typed t"),
	'30|30|0.15|1|60', 'the values are read');
like($notice, qr/^remark text: "secret"/m, 'the notice shows examples');
is(value("SELECT count(*), count(*) FILTER (WHERE description ~ 'secret|2024|1704') FROM pg_description"
	. " WHERE objoid = '$typed'::regclass"),
	@columns + 1 . '|0', 'each column has a comment without values');
said("BEGIN; " . ($notice =~ /run: (ALTER FOREIGN TABLE \S+ DROP id.*?;)/s)[0]);
is(value("SELECT quantity FROM $typed WHERE key1 = 'u7' AND key2 = date '2024-01-08'"), 7,
	'the proposed key parts work');
said('ROLLBACK');
my $logins = $t->table('logins');
$t->htool("create\t$logins\tcf",
	map { cell($logins, sprintf('%08x-12ab-4cde-8f01-23456789abcd', $_ * 9973), 'cf:city', "\xC3\x89vora") } 1 .. 60);
$notice = imported($logins, "types 'detect'");
like($notice, qr/^city text: "[^[:ascii:]]+vora"/m, 'text is shown as text');
unlike($notice, qr/terminator/, 'a UUID is not split');
said("ALTER FOREIGN TABLE $typed RENAME TO detected");
imported($typed, "types 'guess'");
$t->htool(cell($typed, 'u1#20240108', 'cf:quantity', '02134'));
like(said('SELECT quantity FROM detected'), qr/^22P02/, 'a leading zero outside the sample is not lost');
is(value("SELECT count(*) FROM $typed WHERE quantity = 2134"), 1, '... and a guessed integer is found in any spelling');

# ---- hints ----

for (
	[ 'created_by bigint', qr/type bigint with encoding 'binary'/ ],
	[ 'created_by text', qr/type bigint with encoding 'binary'/ ],
	[ 'zeros bigint', qr/encoding 'binary'/ ],
	[ "limits bigint OPTIONS (encoding 'binary')", qr/type integer/ ],
	[ "quantity bigint OPTIONS (encoding 'binary')", qr/encoding 'text'/ ],
	[ "ts numeric OPTIONS (encoding 'binary')", qr/encoding 'text'/ ],
	[ "billion timestamptz OPTIONS (encoding 'binary')", qr/format 'epoch_seconds' and length '4'/ ],
	[ "flink int OPTIONS (encoding 'binary')", qr/null ''/ ],
	[ "m jsonb OPTIONS (column 'cf:')", qr/map_encoding/ ])
{
	like(said("CREATE FOREIGN TABLE wrong (id bytea OPTIONS (column ':key'), $_->[0])"
		. " SERVER hbase OPTIONS (table_name '$typed', family 'cf'); TABLE wrong"),
		qr/ERROR.*HINT.*$_->[1]/s, "$_->[0] fails with a hint");
}

# ---- the sample ----

$t->htool("fill\t$late\tcf\t1000\t0\t3000\tk%04d\ta/1", "fill\t$late\tcf\t1000\t1500\t2100\tk%04d\tmiddle/1",
	cell($late, 'k1234x', 'rare:b', 'b'));
like(imported($late), qr/a map for column family "unused"/, 'an empty family is named');
is(value(qq{SELECT count(*), count(middle), count(b) FROM "$late"}), '3001|600|1',
	'the middle of a region and a family of one row are sampled');
like(imported($_), qr/matches no table.*meant "$late"/s, "$_ matches nothing") for lc $late, "default:$late";
like(said(q{IMPORT FOREIGN SCHEMA f EXCEPT (g) FROM SERVER hbase INTO public OPTIONS (path 'x')}),
	qr/"g" in EXCEPT matches no table/, 'nor does this for files');

# ---- maps ----

$t->htool(map {
	(cell($maps, "k$_", 'days:' . (20240100 + $_), pack 'q>', -$_), cell($maps, "k$_", 'mixed:name', 'n'),
		cell($maps, "k$_", 'tags:owner', 'o'), cell($maps, "k$_", 'mixed:d_' . (20240100 + $_), pack 'q>', $_),
		cell($maps, "k$_", 'tags:' . ('a' .. 'zz')[$_], 'x'))
} 1 .. 30);
like(imported($maps), qr/families "days", .* seem to be data/, 'a plain import names qualifiers that are data');
imported($maps, "types 'detect'");
is(value("SELECT * FROM $maps WHERE days->>'20240102' = '-2'"),
	'k2|n|o|{"20240102": -2}|{"d_20240102": 2}|{"c": "x", "owner": "o"}', 'they become maps');
like(said("UPDATE $maps SET tags = NULL"), qr/ERROR.*includes the cell of column "owner"/s,
	'a map that would erase a column is not written');
said("ALTER FOREIGN TABLE $maps DROP tags, OPTIONS (DROP updatable, DROP read_only_reason)");
is(said(qq{UPDATE $maps SET days = days || '{"z": 9223372036854775807}', owner = 'p' WHERE id = 'k2'}),
	'', 'a counter is written');
is(value("SELECT days->'z', owner FROM $maps WHERE days->>'z' LIKE '92%'"), '9223372036854775807|p', '... and read');
like(said(qq{UPDATE $maps SET days = '{"z": $_}' WHERE id = 'k2'}), qr/^22/, "$_ is no counter")
	for '1.5', '"1"', '1e19';
$t->htool(cell($maps, 'k3', 'days:z', 'abc'));
like(said("TABLE $maps"), qr/^22P03/, 'nor are three bytes');
said("ALTER FOREIGN TABLE $maps OPTIONS (on_bad_value 'null'); SET client_min_messages = error");
is(value("SELECT count(*) FROM $maps WHERE days->>'z' IS NOT NULL"), 1, '... which may be null instead');
is(value("SELECT count(*) FROM $maps WHERE days->>'z' IS NULL"), 29, '... also for IS NULL');

# ---- wide rows ----

$t->htool((map { cell($wide, 'k', "a:q$_", 'x' x 600) } 10_000 .. 13_000), cell($wide, 'k', 'b:name', 'n'));
said(q{ALTER SERVER hbase OPTIONS (max_response_size '1MB')});
is(imported($wide, "types 'detect'"), '', 'a row above max_response_size is sampled');
is(value("SELECT name, a->>'q13000' = repeat('x', 600) FROM $wide WHERE name = 'n'"), 'n|1',
	'... with all its families');
like(said("TABLE $wide"), qr/^54000/, '... although it cannot be read whole');

$db->disconnect;
$t->finish;
done_testing();
