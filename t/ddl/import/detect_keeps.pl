# detect_keeps.pl - a detected type keeps the values, operators and pushdown of the default import.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

use constant ROWS => 200;

my $t = HTableTest->begin('detect_keeps');
my $db = $t->connect(PrintWarn => 1);
my $table = $t->table('t');
$db->do('SET client_min_messages = notice');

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

sub type_of { return value("SELECT pg_typeof($_[0]) FROM t LIMIT 1") }

sub rows_sent
{
	my ($query) = @_;
	my $plan = join "\n", @{ $db->selectcol_arrayref("EXPLAIN (ANALYZE, VERBOSE) $query") };
	return $plan =~ /HBase Rows: (\d+)/ ? $1 : die "no rows are counted in $plan\n";
}

sub cell
{
	my ($row, $column, $value, $time) = @_;
	return join "\t", 'put', $table, HTableTest::escape($row), split(/:/, $column), $time // '-',
		HTableTest::escape($value);
}

# Replaces the HBase table by these cells, imports it as t, and returns the notices.
sub detect
{
	my ($options, @cells) = @_;
	$t->htool("create\t$table\tcf,VERSIONS=5000;other", @cells) if @cells;
	said('DROP FOREIGN TABLE IF EXISTS t');
	return said(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table) FROM SERVER hbase INTO public}
		. " OPTIONS (source 'hbase', types 'detect'$options); ALTER FOREIGN TABLE $table RENAME TO t");
}

# Runs the statement that the notices suggest for the parts of the key.
sub split_key
{
	my ($notices) = @_;
	return said('ALTER FOREIGN TABLE t ' . ($notices =~ /(DROP id,.*?;)/s)[0]);
}

# Returns the cells of columns, each given by a name and code for its value in row $_.
sub cells_of
{
	my (%columns) = @_;
	my @cells;
	for my $name (sort keys %columns) { push @cells, map { cell("r$_", "cf:$name", $columns{$name}->()) } 1 .. ROWS }
	return @cells;
}

sub time_of { return sprintf '2024-01-01T00:%02d:%02d', $_[0] / 60, $_[0] % 60 }

sub uuid_of { return sprintf '%08x-0000-4000-8000-00000000abcd', $_[0] * 9973 }

# ---- keys ----

my %keys = (
	'digits of one width' => sub { 20240105120000 + $_ },
	'digits of any width' => sub { $_ },
	'UUIDs' => sub { uuid_of($_) },
	"Hive's times" => sub { time_of($_) =~ tr/T/ /r . ($_ % 2 ? '.5' : '') },
	'ISO times' => sub { time_of($_) . '.250Z' },
	'epoch milliseconds' => sub { 1_704_067_200_000 + $_ * 3_600_000 },
	'binary integers' => sub { pack 'l>', $_ - 50 },
	'binary times' => sub { pack 'q>', 1_704_067_200_000 + $_ * 3_600_000 },
	'binary doubles' => sub { pack 'd>', $_ + 0.5 });
for my $kind (sort keys %keys)
{
	detect('', map { cell($keys{$kind}->(), 'cf:v', 'x') } 1 .. ROWS);
	my ($low, $high) = map { $db->quote(value("SELECT id::text FROM t ORDER BY t.id OFFSET $_ LIMIT 1")) } 100, 106;
	my @queries = ("SELECT * FROM t WHERE id >= $low AND id < $high", 'SELECT * FROM t ORDER BY id DESC LIMIT 5');
	push @queries, 'SELECT max(id) FROM t' if type_of('id') ne 'bytea';
	is(join('; ', grep { rows_sent($_) > 20 } @queries), '', "keys of $kind keep ranges, order and max");
}
split_key(detect('', map { cell("pump#" . (1_704_067_200 + $_) . "#$_", 'cf:v', 'x') } 1 .. ROWS));
cmp_ok(rows_sent("SELECT * FROM t WHERE key1 = 'pump' ORDER BY key2 DESC, key3 DESC LIMIT 1"), '<=', 20,
	'proposed key parts keep their order');

# Each case has the last part of the sampled keys, and that of a later key.
my %later = ('a counter that gains a digit' => [ sub { 998_000 + $_ }, 1_000_000 ],
	'a shorter number' => [ sub { 998_000 + $_ }, 7 ],
	'single digits' => [ sub { $_ % 10 }, 10 ],
	'ten digits that gain one' => [ sub { 9_999_999_000 + $_ }, 10_000_000_000 ],
	'ten digits after fewer' => [ sub { 1_000_000_000 + $_ }, 999_999_999 ],
	'a padded number that outgrows its width' => [ sub { sprintf '%03d', $_ }, 1000 ],
	"Java's time at a whole second" => [ sub { time_of($_) . '.250Z' }, time_of(1) . 'Z' ],
	"Java's time at a whole minute" => [ sub { time_of(60 * int($_ / 10) + 30) }, '2024-01-01T01:00' ],
	"Java's time after whole minutes" => [ sub { substr time_of(60 * ($_ % 60)), 0, 16 }, '2024-01-01T01:00:30' ],
	"Python's time at a whole second" => [ sub { time_of($_) . '.000250' }, time_of(1) ]);
for my $case (sort keys %later)
{
	my ($sampled, $part) = @{ $later{$case} };
	split_key(detect('', map { cell("shop$_#" . $sampled->(), 'cf:v', 'x') } 1 .. ROWS));
	$t->htool(cell("shop#$part", 'cf:v', 'later'));
	is(value("SELECT v FROM t WHERE key1 = 'shop' AND key2 = '$part'"), 'later', "proposed key parts find $case");
}
for my $ending (sub { $_ % 2 ? '.250Z' : '.000Z' }, sub {''})
{
	like(detect('', map { cell('shop#' . time_of($_) . $ending->(), 'cf:v', 'x') } 1 .. ROWS),
		qr/ADD key2 timestamp/, 'a last field that is zero supports the format of a time');
}
like(detect('', map { cell(time_of($_) . '.250Z', 'cf:v', 'x') } 1 .. ROWS), qr/ id timestamp.*omits fields/,
	'a whole key that lacks this proof gets a remark');

# ---- cells as text ----

my @texts = (
	# column, its values, a later spelling, and what the hint adds to DROP format
	[ amount => sub { sprintf '%.2f', $_ / 4 }, '1.125', 'numeric' ],
	[ flag => sub { $_ == 7 ? 'true' : 'false' }, 'True' ],
	[ quantity => sub { $_ }, '007' ],
	[ seen => sub { time_of($_) . '.000123' }, time_of(1) ],
	[ token => sub { uuid_of($_) }, uc uuid_of(1) ],
	[ ts => sub { 1_704_067_200_000 + $_ }, '1704067200000.5', 'numeric' ],
	[ doc => sub { qq({"a": $_}) } ],
	[ list => sub { "[$_]" } ]);
like(detect('', cells_of(map { @$_[ 0, 1 ] } @texts)), qr/^doc text: .*json or jsonb\?/m, 'JSON is text with a doubt');
is(value('SELECT count(*) FROM (SELECT DISTINCT * FROM t) d'), ROWS, 'all types have equality');
for my $name (map { $_->[0] } @texts)
{
	my $value = $db->quote(value("SELECT $name\::text FROM t WHERE id = 'r7'"));
	is(rows_sent("SELECT * FROM t WHERE $name = $value"), 1, "equality of $name is a filter");
}
for (grep { defined $_->[2] } @texts)
{
	my ($name, undef, $spelling, $type) = @$_;
	$t->htool(cell('r1', "cf:$name", $spelling));
	like(said("SELECT $name FROM t"), qr/^22.*HINT.*DROP format\)@{[ $type ? ' and' : '\.' ]}/s,
		"the error about $spelling names its remedy");
	said("ALTER FOREIGN TABLE t ALTER $name OPTIONS (DROP format)" . ($type ? ", ALTER $name TYPE $type" : ''));
	is(value("SELECT $name = '$spelling' FROM t WHERE id = 'r1'"), 1, '... which works');
}

# ---- other writers; detect_random.pl has more ----

my %others = (
	avro_null_last => sub { pack 'C2', 0, 2 * ($_ % 60) },
	avro_string => sub { "\2\4" . ('aa' .. 'zz')[$_] },
	little_digit => sub { pack 'V', $_ % 10 },
	little_like_float => sub { pack 'V', 63 + $_ % 4 },
	little_pages => sub { pack 'Q<', 4096 * $_ },
	phoenix_sign => sub { pack 'N', 2**31 - $_ % 2 },
	protobuf_one_of => sub { pack 'C2', $_ % 2 ? 0x18 : 0x10, $_ % 100 },
	recent_billion => sub { pack 'N', 1_300_000_000 - $_**3 * 37 });
detect('', cells_of(%others));
is(type_of($_), 'bytea', "$_ gets no type") for sort keys %others;

like(detect('', cells_of(level => sub { pack 'c', $_ % 200 - 100 })), qr/^level bytea: .*smallint with length '1'\?/m,
	'the remark on single bytes names their type');

# These bytes are also Phoenix's of small negative numbers.
my @ambiguous = cells_of(price => sub { pack 'd>', 1000 * sqrt($_ + 0.3) });
detect('', @ambiguous);
is(type_of('price'), 'double precision', "positive doubles are Java's");
$t->htool(cells_of(_0 => sub { 'x' }));
like(detect(", shape 'versions'"), qr/^price bytea: .*encoding phoenix\?/m, "... but not beside Phoenix's row marker");

detect(", shape 'cells'", cells_of(java => sub { pack 'n', $_ }, avro => $others{avro_null_last}));
is(type_of('value'), 'bytea', "in shape cells, one qualifier of another writer keeps all untyped");

# ---- versions ----

$t->htool("create\t$table\tcf,VERSIONS=5000;other", map { (cell("r$_", 'cf:n', 'n/a', 1), cell("r$_", 'cf:n', $_, 2)) }
	1 .. 20);
for my $shape (qw(versions cells))
{
	like(detect(", shape '$shape'"), qr/from all rows/, "shape $shape is sampled completely");
	is(value('SELECT count(v) FROM (TABLE t) v'), 40, '... and its old versions are read');
}
$t->htool((map { cell('r1', 'cf:a', $_, $_) } 1 .. 2100), cell('r1', 'cf:z', 'last'));
like(detect(", shape 'versions'"), qr/from a sample.*^z text/ms, 'many versions hide no qualifier, and are a sample');

# ---- undeclared cells ----

detect(", columns 'qualifiers'", cells_of(n => sub { $_ }, m_1 => sub { 'x' }, _ => sub { 'x' }));
said(q{ALTER FOREIGN TABLE t DROP m_1, ADD m jsonb OPTIONS (column 'cf:m_*')});
my $check = "SELECT * FROM htable_check_table('t', NULL)";
unlike(said($check), qr/no column/, 'columns, maps and the row marker are declared cells');
$db->do('SET client_min_messages = warning');
my $before = $db->selectall_arrayref($check);
$t->htool(cell('r99', 'cf:late', 'x'), cell('r98', 'cf:late', 'x'), cell('r99', 'other:n', 'x'));
is_deeply($db->selectall_arrayref($check), $before, 'other cells do not change the result of htable_check_table');
$db->do('SET client_min_messages = notice');
like(said($check), qr/NOTICE: .*no column.*Cells: "cf:late" "other:n"$/ms, '... but a notice names them');
said('DROP ROLE IF EXISTS tap_checker; CREATE ROLE tap_checker; GRANT SELECT ON t TO tap_checker;'
	. " CREATE USER MAPPING FOR tap_checker SERVER hbase; GRANT EXECUTE ON FUNCTION htable_check_table TO tap_checker");
unlike(said("SET ROLE tap_checker; $check; RESET ROLE"), qr/no column|ERROR/, '... only to the owner');
$db->do('DROP USER MAPPING FOR tap_checker SERVER hbase; DROP OWNED BY tap_checker; DROP ROLE tap_checker');
$t->htool(map { cell('r1', "other:q$_", '') } 10_000 .. 10_100);
like(said($check), qr/\ANOTICE: .*"other:q10000" .* \.\.\.$/ms, '... or the first ones of many');

$db->disconnect;
$t->finish;
done_testing();
