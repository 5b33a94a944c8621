# import.pl - an import reads of each table no more than its sample, however large
# the tables are, and finds Phoenix's catalogue by either of its names.  Reads notice
# when the catalog contradicts a declaration.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

use constant TABLES => 6;
use constant ROWS => 3000;
use constant SAMPLE => 20;
use constant ROW_BYTES => 200;			# at most, as HBase sends a row of these
use constant PROBE_BYTES => 450;		# eight keys, to find a row's place

my $t = HTableTest->begin('import');
my $db = $t->connect;

sub sent
{
	return $db->selectrow_array('SELECT rpcs, bytes_received FROM htable_get_connections()');
}

# ---- the bound ----

my @tables = map { $t->table("many$_") } 1 .. TABLES;
$t->htool(map { ("create\t$_\tcf\tk1000\tk2000", "fill\t$_\tcf\t1000\t0\t" . ROWS . "\tk%04d\ta/1\tb/7\tc%9") } @tables);
my $import = "IMPORT FOREIGN SCHEMA \"default\" LIMIT TO (" . join(', ', @tables)
	. ") FROM SERVER $HTableTest::SERVER INTO public OPTIONS (sample_rows '" . SAMPLE . "', source 'hbase')";
$db->do("$import");
is($db->selectrow_array('SELECT count(*) FROM information_schema.foreign_tables'), TABLES, 'all tables are imported');
$db->do("DROP FOREIGN TABLE $_") for @tables;

# what the connection itself needs was sent the first time
my (undef, $before_list) = sent();
$db->do($import =~ s/LIMIT TO \(.*?\)/LIMIT TO (none_of_them)/r);
my ($rpcs, $bytes) = sent();
# An import also receives the names of all tables, including those of other tests.
my $list_bytes = $bytes - $before_list;
$db->do($import);
my ($more_rpcs, $more_bytes) = sent();
cmp_ok($more_bytes - $bytes - $list_bytes, '<', TABLES * SAMPLE * (ROW_BYTES + PROBE_BYTES), 'of each table no more is sent than its sample and the keys that place it');
cmp_ok($more_rpcs - $rpcs, '<=', TABLES * 2 * (3 + SAMPLE) + 2, 'by at most two calls for each of its regions and sampled rows');

# ---- the other name of the catalogue ----

open my $fixture, '<', "$FindBin::RealBin/../../../sql/fixtures/import_phoenix.cells" or die "import_phoenix.cells: $!";
chomp(my @commands = grep { /^\w/ } <$fixture>);
close $fixture;
my @catalogue = grep { /^\w+\tSYSTEM\.CATALOG\t/ } @commands;

# The catalogue describes tables of the fixture, which no SQL test need have loaded.
$t->htool(@commands);
$t->htool("drop\tSYSTEM.CATALOG", "namespace\tSYSTEM", map { s/SYSTEM\.CATALOG/SYSTEM:CATALOG/r } @catalogue);
$db->do("IMPORT FOREIGN SCHEMA regress LIMIT TO (names) FROM SERVER $HTableTest::SERVER INTO public OPTIONS (case 'lower')");
is($db->selectrow_array('SELECT lower FROM names'), 'lower', "the catalogue is found in Phoenix's own namespace");

# ---- declarations and the catalog ----

$db->do("IMPORT FOREIGN SCHEMA $_ FROM SERVER $HTableTest::SERVER INTO public OPTIONS (case 'lower', source 'phoenix')")
	for 'regress EXCEPT (names, "NAMES")', 'regress_mapped', '"default"';

# An import skips this table, whose TTL is a condition.
$db->do(<<"SQL");
CREATE FOREIGN TABLE defaults (k text OPTIONS (column ':key') NOT NULL,
	v integer OPTIONS (column '0:\\x80\\x0B', missing '\\x80\\x00\\x00\\x05'), w integer OPTIONS (column '0:\\x80\\x0C'))
SERVER $HTableTest::SERVER OPTIONS (table_name 'REGRESS.DEFAULTS', encoding 'phoenix',
	row_marker '0:\\x00\\x00\\x00\\x00', phoenix_imported 'on')
SQL

# Returns the SQLSTATE and message of a statement, or ''.  What it changes is rolled back.
sub failure
{
	my ($sql) = @_;
	$db->do('BEGIN');
	my $failure = eval { $db->do($sql); '' } // $db->state . ' ' . $db->errstr;
	$db->do('ROLLBACK');
	return $failure;
}

is(failure("TABLE $_"), '', "the imported table $_ fits") for qw(orders orders_less orders_most types one_cell defaults mapped t regress_no_schema);
for (
	[ orders => q{OPTIONS (SET salt_buckets '5')}, qr/4 salt buckets/ ],
	[ orders => 'OPTIONS (DROP salt_buckets)', qr/4 salt buckets/ ],
	[ orders => q{ALTER at OPTIONS (DROP "order")}, qr/Key column "at".*TIMESTAMP DESC/ ],
	[ orders => q{OPTIONS (SET row_marker '0:_0')}, qr/row marker/ ],
	[ orders => q{ALTER name OPTIONS (SET column '0:\x80\x20')}, qr/replaced its column "NAME"/ ],
	[ orders => q{ADD gone text OPTIONS (column '0:\x80\x20')}, qr/"gone" was dropped/ ],
	[ one_cell => q{ALTER w OPTIONS (SET element '3')}, qr/replaced its column "W"/ ],
	[ defaults => q{ALTER w OPTIONS (phoenix_type 'UNSIGNED_INT')}, qr/has the type INTEGER/ ],
	[ defaults => q{ALTER v OPTIONS (SET missing '\x80\x00\x00\x06')}, qr/the default 5/ ],
	[ names => q{OPTIONS (SET row_ttl '5s')}, qr/a TTL of 2147483646 s/ ],
	[ names => 'OPTIONS (DROP row_ttl)', qr/"row_ttl" is not set/ ],
	[ t => q{OPTIONS (row_ttl '5s')}, qr/no TTL/ ],
	[ regress_no_schema => q{OPTIONS (row_ttl '5s')}, qr/no TTL/ ],
	[ names => q{OPTIONS (SET row_ttl '2147483647')} ],
	[ names => q{ADD dynamic integer OPTIONS (column '0:DY')} ],
	[ orders => 'OPTIONS (DROP row_marker)' ],
	[ orders => 'RENAME name TO title' ],
	[ orders => 'DROP amount' ])
{
	my ($table, $change, $detail) = @$_;
	like(failure("TABLE $table; ALTER FOREIGN TABLE $table $change; TABLE $table"), $detail ? qr/^55000 .*$detail/s : qr/^$/,
		"$table " . ($detail ? 'is refused' : 'is read') . " after $change");
}

like(failure($_), qr/^0A000 .*TTL is a condition/s, "a table with a conditional TTL is not written: $_")
	for q{INSERT INTO defaults (k) VALUES ('z')}, 'UPDATE defaults SET w = 1';

# The catalog now says that a cell and two key columns have the type VARBINARY_ENCODED, whose number is 9000.
my @escaped = ("ONE_KEY\0K", "TWO_KEYS\0K", "TWO_KEYS\0V\0" . '0');
my %catalog_cells = (
	(map { $_ => { TABLE_TYPE => 'u' } } qw(ONE_KEY TWO_KEYS)),
	(map { $_ => { DATA_TYPE => "\x80\0\x23\x28", KEY_SEQ => "\x80\1" } } @escaped),
	"TWO_KEYS\0L" => { DATA_TYPE => "\x80\0\0\x0C", KEY_SEQ => "\x80\2", ORDINAL_POSITION => "\x80\0\0\2" });
for my $row (sort keys %catalog_cells)
{
	$t->htool(map { HTableTest::put('SYSTEM:CATALOG', "\0ESCAPED\0$row", '0', $_, $catalog_cells{$row}{$_}) }
		keys %{ $catalog_cells{$row} });
}
$t->htool(map { "create\tESCAPED.$_\t0" } qw(ONE_KEY TWO_KEYS));
for (
	[ ONE_KEY => q{k bytea OPTIONS (column ':key')}, 'K' ],
	[ ONE_KEY => q{k bytea OPTIONS (column ':key', encoding 'binary')} ],
	[ TWO_KEYS => q{k bytea OPTIONS (column ':key')} ],
	[ TWO_KEYS => q{k bytea OPTIONS (column ':key'), v bytea OPTIONS (column '0:V')}, 'V' ],
	[ TWO_KEYS => q{k bytea OPTIONS (column ':key'), v bytea OPTIONS (column '0:V', encoding 'binary')} ])
{
	my ($table, $columns, $refused) = @$_;
	like(failure("CREATE FOREIGN TABLE escaped ($columns) SERVER $HTableTest::SERVER OPTIONS (table_name"
			. " 'ESCAPED.$table', encoding 'phoenix', family '0', row_marker '0:_0'); TABLE escaped"),
		$refused ? qr/^55000 .*"$refused" has the unsupported type VARBINARY_ENCODED/s : qr/^$/,
		"$table with VARBINARY_ENCODED " . ($refused ? 'is refused' : 'is read') . " as $columns");
}
$t->htool(map { "drop\tESCAPED.$_" } qw(ONE_KEY TWO_KEYS));

# A refresh of this table reads its rows of the catalog and its descriptor, at most once a second.
{
	my $reader = $t->connect;
	my $read = sub { $reader->selectrow_array(q{SELECT (SELECT w FROM defaults WHERE k = 'a'), (SELECT rpcs FROM htable_get_connections())}) };
	my ($start, $before) = (HTableTest::now_ms(), ($read->())[1]);
	my $after;
	$after = ($read->())[1] for 1 .. 50;
	cmp_ok($after - $before, '<=', 50 + 2 * int((HTableTest::now_ms() - $start + 1) / 1000), 'a warm statement makes no RPC for the check');
	$reader->disconnect;
}

$t->htool("put\tSYSTEM:CATALOG\t\\x00REGRESS\\x00TENANTS\t0\tTRANSACTIONAL\t-\t\\x01",
	"put\tSYSTEM:CATALOG\t\\x00REGRESS\\x00DEFAULTS\t0\tPHYSICAL_TABLE_NAME\t-\tKEY_ONLY");
like(HTableTest::wait_for(30, sub { failure('TABLE defaults') }), qr/^55000 .*"REGRESS.KEY_ONLY"/s, 'an open session notices that a table has moved');
like(failure('TABLE key_only'), qr/^55000 .*column "K"/s, 'a table is found by its physical name');
like(failure($_), qr/^55000 .*transactional/s, "a transactional table is refused: $_")
	for 'TABLE tenants', 'SELECT count(*) FROM tenants', 'ANALYZE tenants', q{SELECT htable_check_table('tenants')};
like(failure("DROP FOREIGN TABLE tenants; IMPORT FOREIGN SCHEMA regress LIMIT TO (tenants) FROM SERVER $HTableTest::SERVER INTO public"
	. " OPTIONS (case 'lower'); TABLE tenants"), qr/^42P01/, '... and is not imported');

like(failure(q{INSERT INTO t VALUES ('z')}), qr/^0A000 .*TV_W/s, q{the index of a view is found without SYSTEM.CHILD_LINK});
like(failure(q{ALTER FOREIGN TABLE by_time OPTIONS (DROP updatable, DROP read_only_reason); DELETE FROM by_time}), qr/^0A000 .*column "D"/s,
	'a table with a ROW_TIMESTAMP is not written');

$db->do('TABLE indexed');
$t->htool("disable\tSYSTEM:CATALOG");
sleep 2;
is(failure('TABLE indexed'), '', 'tables are read while the catalog is disabled');
like(failure(q{INSERT INTO indexed VALUES ('b')}), qr/^55000 .*disabled/, '... but not written');
$t->htool("drop\tSYSTEM:CATALOG", @catalogue);

$db->disconnect;
$t->finish;
done_testing();
