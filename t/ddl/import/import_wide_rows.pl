# import_wide_rows.pl - an import makes no columns of qualifiers that are data, keeps real ones, and hides no cell from
# DELETE.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

use constant DETECT => "types 'detect'";
use constant NOW_MS => 1_704_067_200_000;
use constant LONG_MAX => 9_223_372_036_854_775_807;
use constant SCREEN_BYTES => 3000;

my $t = HTableTest->begin('import_wide_rows');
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

sub cell
{
	my ($row, $family, $qualifier, $value, $time) = @_;
	return join "\t", 'put', $table, $row, $family, HTableTest::escape($qualifier), $time // '-',
		HTableTest::escape($value);
}

# Returns the cells of a family.  The code gets the numbers of the row and the cell, and returns the qualifier.
sub cells
{
	my ($family, $rows, $width, $qualifier, $value) = @_;
	my @cells;
	for my $row (1 .. $rows)
	{
		push @cells, map { cell("r$row", $family, $qualifier->($row, $_), $value // pack 'q>', $_) } 1 .. $width;
	}
	return @cells;
}

sub fill { return $t->htool("create\t$table\td,VERSIONS=3;p", @_) }

# Imports the table as t, and returns the notices.
sub imported
{
	said('DROP FOREIGN TABLE IF EXISTS t');
	return said(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table) FROM SERVER hbase INTO public OPTIONS (}
		. join(', ', "source 'hbase'", @_) . "); ALTER FOREIGN TABLE $table RENAME TO t");
}

sub columns
{
	return value(q{SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute}
		. q{ WHERE attrelid = 't'::regclass AND attnum > 0});
}

sub width { return scalar split ' ', columns() }

sub word { return ('aaa' .. 'czz')[ $_[0] ] }

my @people = cells('p', 20, 2, sub { (qw(name mail))[ $_[1] - 1 ] }, 'text');

# ---- only data ----

for (
	# name, rows, cells of a row, their qualifier; the detected type, and the least value in UTC
	[ 'offsets', 3, 2100, sub { pack 'N', 10 * $_[1] }, 'integer|10' ],
	[ 'hours', 5, 100, sub { pack 'n', $_[1] }, 'smallint|1' ],
	[ 'reversed times', 20, 10, sub { pack 'q>', LONG_MAX - NOW_MS - 1000 * $_[0] - $_[1] },
		'timestamp with time zone|2024-01-01 00:00:01.001+00' ],
	[ 'reversed numbers', 20, 10, sub { pack 'q>', LONG_MAX - 1000 * $_[0] - $_[1] }, 'bigint|1001' ],
	[ 'seconds, some of which are text', 5, 300, sub { pack 'N', 0x65924041 + 997 * $_[1] }, 'integer|1704084518' ],
	[ 'days', 5, 84, sub { sprintf '2024-%02d-%02d', 1 + $_[1] % 3, 1 + $_[1] % 28 }, 'date|2024-01-01' ],
	[ 'milliseconds as text', 5, 60, sub { NOW_MS + $_[1] }, 'timestamp with time zone|2024-01-01 00:00:00.001+00' ],
	[ 'numbers as text', 5, 300, sub { $_[1] }, 'text|1' ],
	[ 'tags', 100, 5, sub { word(5 * $_[0] + $_[1]) }, 'text|aag' ],
	[ 'tags of few rows', 2, 150, sub { word(150 * $_[0] + $_[1]) }, 'text|afv' ],
	[ 'floats', 5, 60, sub { pack 'd>', $_[1] + 0.5 }, 'bytea|\x3ff8000000000000' ])
{
	my ($name, $rows, $width, $qualifier, $least) = @$_;
	fill(cells('d', $rows, $width, $qualifier));
	for my $types ("types 'safe'", DETECT)
	{
		cmp_ok(length imported($types), '<', SCREEN_BYTES, "$name, $types: the notices are short");
		is(columns() . ' ' . value('SELECT count(t::text) FROM t'),
			'id family qualifier value ' . $rows * $width, '... and shape cells shows all cells');
	}
	$db->do(q{SET timezone = 'UTC'});
	is(value('SELECT pg_typeof(value), pg_typeof(qualifier), qualifier::text FROM t ORDER BY t.qualifier LIMIT 1'),
		"bigint|$least", '... with their types');
}

fill(cells('d', 5, 60, sub { 20240000 + $_[1] }), cell('r1', 'd', 20240001, 'old', 1));
imported(DETECT);
is(value('SELECT pg_typeof(value), count(value) FROM t GROUP BY 1'), 'bigint|300', 'older versions do not count');
imported(DETECT, "shape 'cells'");
is(value('SELECT count(value) FROM t'), 301, "shape 'cells' shows them, and the type of the value fits them");
imported(DETECT, "shape 'row'");
is(columns(), 'id d p', "shape 'row' keeps maps");
imported("columns 'qualifiers'");
is(width(), 61, "columns 'qualifiers' keeps columns");
is(value("SELECT count(declaration) FROM htable_describe('hbase', '$table') WHERE part = 'column'"), 60,
	'htable_describe shows each qualifier');

# ---- real columns ----

for (
	[ 'words', 300, sub { word($_[1]) } ],
	[ 'numbered names', 300, sub { sprintf 'col%04d', $_[1] } ],
	[ 'a few binary numbers', 10, sub { pack 'n', $_[1] } ])
{
	my ($name, $width, $qualifier) = @$_;
	fill(cells('d', 5, $width, $qualifier, '{"a": 1}'));
	for my $types ("types 'safe'", DETECT)
	{
		cmp_ok(length imported($types), '<', SCREEN_BYTES, "$name in all rows, $types: the notices are short");
		is(width(), $width + 2, '... and they stay columns');
	}
}
fill(cells('d', 5, 80, sub { pack 'n', 0x800A + $_[1] }), cells('d', 5, 1, sub { "\0\0\0\0" }, 'x'));
imported();
is(width(), 82, "so do Phoenix's encoded names");

# ---- both ----

fill(@people, cells('d', 20, 5, sub { word(5 * $_[0] + $_[1]) }, ''));
imported();
is(columns(), 'id mail name d', 'tags beside columns become a map');
for my $family (qw(d p))
{
	fill(@people, cells($family, 20, 5, sub { pack 'N', 1000 * $_[0] + $_[1] }));
	like(imported(), qr/left out qualifiers .* family "$family"/, "binary data in family $family is reported");
	is(value('SELECT count(name), count(mail) FROM t'), '20|20', '... the columns stay');
	like(said('DELETE FROM t'), qr/^0A000 .*left out qualifiers/s, '... and DELETE is refused');
}

# ---- an empty family ----

fill(@people);
imported();
$t->htool(cell('r1', 'd', 'passport', "\xFF"), cell('other', 'd', 'total', '9'));
is(value(q{SELECT d FROM t WHERE name IS NULL}), '{"total": "\\\\x39"}', 'later cells of an empty family are shown');
said(q{DELETE FROM t WHERE id = 'r1'});
imported("shape 'cells'");
is(value(q{SELECT count(*) FROM t WHERE id = 'r1'}), 0, '... and deleted');

$t->htool("create\t$table\t" . join(';', 'p', map { "empty$_" } 1 .. 40), @people);
cmp_ok(length imported(DETECT), '<', SCREEN_BYTES, 'many empty families share a notice');

my $latin_name = 'tap_import_wide_rows_latin';
$db->do($_) for "DROP DATABASE IF EXISTS $latin_name",
	"CREATE DATABASE $latin_name TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'";
$t->htool("drop\t$table");
$db->do($_) for qq{SELECT htable_create_table('hbase', '$table', '["\xE4\xB8\xAD"]')},
	q{CREATE FOREIGN TABLE far (k text OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'),}
	. qq{ v text OPTIONS (column ':value')) SERVER hbase OPTIONS (table_name '$table', family '\xE4\xB8\xAD',}
	. q{ shape 'cells')}, "INSERT INTO far SELECT i % 20, @{[NOW_MS]} + i, 'v' FROM generate_series(1, 1000) i";
my $latin = $t->connect(database => $latin_name);
$latin->do('CREATE EXTENSION htable_fdw');
$t->make_server($latin, 'hbase');
$latin->do(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table) FROM SERVER hbase INTO public});
is(scalar $latin->selectrow_array("SELECT count(value) FROM $table"), 1000,
	"a family whose name the database's encoding lacks is imported");
$latin->disconnect;
$db->do("DROP DATABASE $latin_name");

$db->disconnect;
$t->finish;
done_testing();
