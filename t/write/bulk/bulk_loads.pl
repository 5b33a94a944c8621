# bulk_loads.pl - a bulk load leaves the cells of the same upserts, is undone by ROLLBACK,
# and is refused where it could differ.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableTest qw(escape explain_text how_many put sqlstate_of);
use HTableUtils qw(pick state_of);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('bulk_loads');
my $db = $t->connect;
HTableBulk::use_staging($db, 'hbase');

sub state_undone { my ($sql) = @_; my $state = state_of($db, $sql); $db->do('ROLLBACK'); return $state }
sub value { return join ' ', map { $_ // '~' } map { @$_ } @{ $db->selectall_arrayref($_[0]) } }

# ---- random loads ----

my ($loaded, $twin, $small, $other) = map { $t->table($_) } qw(loaded twin small other);
my $families =
	'a,VERSIONS=1000;b,VERSIONS=1000,COMPRESSION=GZ,DATA_BLOCK_ENCODING=FAST_DIFF,BLOCKSIZE=1024;c,BLOOMFILTER=NONE';
my @splits = ('\x00', 'a', 'a\x00b', 'n', '\xF0');
$t->htool((map { join "\t", 'create', $_, $families, @splits } $loaded, $twin), "create\t$small\tcf\tm",
	"create\t$other\tcf;mob,IS_MOB=true;new,NEW_VERSION_BEHAVIOR=true;copied,REPLICATION_SCOPE=1");

# A compaction drops delete markers, and so changes which later cells are hidden.
$t->htool(map { "compactions\t$_\toff" } $loaded, $twin);

my @keys = map { join '', map { pick("\0", "\1", 'a', 'b', 'n', "\xF0", "\xFF") } 0 .. rand 4 } 1 .. 400;
my $cells = q{x text OPTIONS (column 'a:x'), y text OPTIONS (column 'a:y'),}
	. q{ z int OPTIONS (column 'b:z', encoding 'binary'), w text OPTIONS (column 'c:\xff')};
my $at = "at bigint OPTIONS (column ':timestamp')";
my %shapes = (
	plain => [ "k bytea OPTIONS (column ':key'), $cells", "row_marker 'a:_'" ],
	timed => [ "k bytea OPTIONS (column ':key'), $at, $cells", "row_marker 'a:_', key_prefix 't'" ],
	versions => [ "k bytea OPTIONS (column ':key'), $at, x text OPTIONS (column 'a:x'), y text OPTIONS (column 'a:y'),"
		. " z int OPTIONS (column 'b:z')",
		"shape 'versions', key_prefix 'v'" ],
	salted => [ "n int OPTIONS (column ':key'), s text OPTIONS (column ':key'), x text OPTIONS (column 'a:x'),"
		. " z int OPTIONS (column 'b:z')",
		"encoding 'phoenix', salt_buckets '3', row_marker 'a:_0'" ],
	cells => [ "k bytea OPTIONS (column ':key'), $at, f text OPTIONS (column ':family'),"
		. " q text OPTIONS (column ':qualifier'), x text OPTIONS (column ':value')",
		"shape 'cells', key_prefix 'c'" ]);

# The twin must get each row as a write of its own.  Mode "transaction" would merge a statement's rows of one key.
for my $side ([ 'loaded', $loaded, "write_mode 'bulk'" ],
	[ 'twin', $twin, "insert_mode 'upsert', write_mode 'through'" ])
{
	$db->do("CREATE SCHEMA $side->[0]");
	$db->do("CREATE FOREIGN TABLE $side->[0].$_ ($shapes{$_}[0])"
		. " SERVER hbase OPTIONS (table_name '$side->[1]', $shapes{$_}[1], $side->[2])")
		for keys %shapes;
}

# Both tables begin with old cells and delete markers of all kinds, some in HFiles and some in the MemStore.
my @old;
for my $key (map { escape($_) } @keys[ 0 .. 250 ], map { "t$_" } @keys[ 0 .. 100 ])
{
	push @old, "put\tTABLE\t$key\t" . pick("a\tx", "a\ty", "a\tkept") . "\t" . int(1 + rand 50) . "\told"
		for 0 .. rand 4;
	push @old, pick("delete\tTABLE\t$key\ta\t-", "delete\tTABLE\t$key\ta\tx", "delete-version\tTABLE\t$key\ta\ty")
		. "\t" . int rand 50
		if rand() < 0.3;
	push @old, "flush\tTABLE" if rand() < 0.004;
}
$t->htool(map { my $table = $_; map { s/TABLE/$table/r } @old } $loaded, $twin);

# A version at a deleted timestamp would be refused, so rows of shape "versions" get ever later timestamps.
my $clock = 100;
my %values = (
	k => sub { "'\\x" . unpack('H*', pick(@keys)) . "'" }, n => sub { int rand 200 }, s => sub { pick("'a'", "'b'") },
	f => sub { pick("'a'", "'b'") }, q => sub { pick("'p'", "'q'", "''") }, z => sub { pick('NULL', int rand 1e6) },
	at => sub { $_[0] eq 'versions' ? int($clock += 0.4) : int(1 + rand 70) },
	map { $_ => sub { pick('NULL', "''", "'v" . int(rand 1e6) . "'", "repeat('w', 3000)") } } qw(x y w));
my %columns = (plain => 'k x? y? z? w?', timed => 'k at x? y? z?', versions => 'k at x y? z?', salted => 'n s x? z?',
	cells => 'k at f q x');

# The rows and timestamps at which a NULL was written.  A value with the same timestamp is visible after a bulk load,
# but after upserts only if that NULL met no later cell.  So such a row gets the next free timestamp.  timed_upserts.pl
# tests the equal timestamps whose outcome both write modes guarantee.
my %has_null;

sub random_row
{
	my ($shape, @names) = @_;
	my @row = map { $_ eq 'x' && $shape =~ /versions|cells/ ? "'v" . int(rand 1e6) . "'" : $values{$_}->($shape) }
		@names;
	if ($shape eq 'timed')
	{
		$row[1]++ while $has_null{"@row[0, 1]"};
		$has_null{"@row[0, 1]"} = grep { $_ eq 'NULL' } @row;
	}
	return '(' . join(', ', @row) . ')';
}

sub random_insert
{
	my $shape = pick(sort keys %columns);
	my @names = map { /(\w+)(\?)?/ && !($2 && rand() < 0.3) ? $1 : () } split ' ', $columns{$shape};
	return "INSERT INTO $shape (" . join(', ', @names) . ') VALUES '
		. join ', ', map { random_row($shape, @names) } 0 .. pick(0, 3, 150);
}

for my $round (1 .. how_many('HTABLE_TEST_ROUNDS', 3, 30))
{
	my @statements = map { random_insert() } 1 .. 12;
	$db->do("SET search_path = twin; $_") for @statements;
	$db->do('SET search_path = loaded; BEGIN');
	$db->do("SAVEPOINT s; $_; " . pick('RELEASE s', 'SAVEPOINT t; ' . random_insert() . '; ROLLBACK TO t', ''))
		for @statements;
	$db->do('COMMIT');
	HTableBulk::is_like_twin($t, $loaded, $twin, "load $round");
}
my @files = glob HTableBulk::root() . "/data/default/$loaded/*/[abc]/*_SeqId_*";
cmp_ok(scalar(grep { /\t[1-9]\d*$/ } $t->htool(join "\t", 'check-hfile', @files)), '==', @files || -1,
	"HBase's HFile tool accepts each loaded file");
$t->htool(map { ("compactions\t$_\ton", "flush\t$_", "compact\t$_") } $loaded, $twin);
HTableBulk::is_like_twin($t, $loaded, $twin, 'after a major compaction');
is(join(' ', HTableBulk::leftovers($loaded)), '', 'no staged file is left');

# ---- transactions ----

$db->do(<<"SQL");
RESET search_path;
CREATE FOREIGN TABLE small (k text OPTIONS (column ':key') COLLATE "C", v text)
	SERVER hbase OPTIONS (table_name '$small', family 'cf');
CREATE FOREIGN TABLE other (k text OPTIONS (column ':key') COLLATE "C", v text)
	SERVER hbase OPTIONS (table_name '$other', family 'cf');
SQL
my $bulk = "BEGIN; SET LOCAL htable_fdw.write_mode = 'bulk';";
my $usual = "SET LOCAL htable_fdw.write_mode = 'options';";
my $both = 'SELECT * FROM small UNION ALL SELECT * FROM other ORDER BY 1';

like(explain_text($db, "INSERT INTO loaded.plain (k) VALUES ('k')"), qr/Write Mode: bulk.*HFiles at COMMIT/s,
	'EXPLAIN shows the mode');
$db->do("$bulk INSERT INTO small VALUES ('a', '1'); ROLLBACK");
is(value($both), '', 'ROLLBACK leaves HBase untouched');
$db->do(<<"SQL");
$bulk INSERT INTO small VALUES ('a', '1');
DO \$\$ BEGIN INSERT INTO small SELECT 'gone' || i, repeat('x', 100) || 1 / (5000 - i) FROM generate_series(1, 5000) i;
	EXCEPTION WHEN division_by_zero THEN END \$\$;
COPY small FROM PROGRAM 'echo z,2' (FORMAT csv);
$usual INSERT INTO other VALUES ('o', '3'); COMMIT
SQL
is(value($both), 'a 1 o 3 z 2',
	'a failed statement loads nothing, COPY loads, and COMMIT also writes the changes of other tables');
is(state_undone("$bulk INSERT INTO small VALUES ('b', '1'); $usual
	ALTER FOREIGN TABLE other OPTIONS (unique_check 'commit'); INSERT INTO other VALUES ('o', '4'); COMMIT")
	. value($both) . HTableBulk::leftovers($small),
	'23505a 1 o 3 z 20', 'a conflict of those changes at COMMIT loads nothing, and leaves no staged file');
$db->do("$bulk INSERT INTO small SELECT k || 'x', v FROM small; UPDATE other SET v = '5'; COMMIT;"
	. " INSERT INTO small VALUES ('b', '6'); UPDATE small SET v = '7' WHERE k = 'ax'");
is(value($both), 'a 1 ax 7 b 6 o 5 z 2 zx 2',
	'a load may read its table, UPDATE works as in mode transaction, and later writes win');
is(state_undone("$bulk INSERT INTO small VALUES ('c', '1'); $_"), '55006', "refused while a load waits: $_")
	for 'TABLE small', 'SELECT count(*) FROM small', 'ANALYZE small', 'DELETE FROM small',
	"$usual INSERT INTO small VALUES ('d', '1')",
	"SET LOCAL htable_fdw.write_mode = 'through'; INSERT INTO small VALUES ('d', '1')",
	"SELECT htable_drop_table('hbase', '$small', true)";
is(state_undone("$bulk INSERT INTO small VALUES ('c', '1'); $_"), '55006', "... and $_")
	for "SELECT htable_check_table('small')", 'ALTER TABLE small ALTER v SET NOT NULL';
is(state_undone("$bulk INSERT INTO small VALUES ('c', '1'); SELECT htable_key_ranges('small', 2)"), '',
	'... but not a key sample, whose ranges cover all keys anyway');
is(state_undone("BEGIN; DELETE FROM small; $bulk INSERT INTO small VALUES ('c', '1')"), '55006',
	'... and a load while other changes of the table wait');
is(state_undone("$bulk INSERT INTO small VALUES ('c', '1'); PREPARE TRANSACTION 'x'"), '0A000',
	'... and PREPARE TRANSACTION');
is(state_undone("$bulk SAVEPOINT s; INSERT INTO small VALUES ('c', '1'); ROLLBACK TO s; TABLE small; COMMIT"),
	'', 'a load that was rolled back is in nobody\'s way');

$db->do(<<"SQL");
CREATE TABLE parted (k text COLLATE "C", v text) PARTITION BY RANGE (k);
CREATE TABLE near PARTITION OF parted DEFAULT;
CREATE FOREIGN TABLE one (k text OPTIONS (column ':key') COLLATE "C", v text)
	SERVER hbase OPTIONS (table_name '$small', family 'cf', key_prefix '1');
CREATE FOREIGN TABLE two (k text OPTIONS (column ':key') COLLATE "C", v text)
	SERVER hbase OPTIONS (table_name '$other', family 'cf', key_prefix '2');
ALTER TABLE parted ATTACH PARTITION one FOR VALUES FROM ('1') TO ('4');
ALTER TABLE parted ATTACH PARTITION two FOR VALUES FROM ('4') TO ('7');
$bulk SET LOCAL maintenance_work_mem = '1MB';
INSERT INTO parted SELECT (i * 7919 % 30000)::text, repeat('v', 50) FROM generate_series(1, 30000) i; COMMIT
SQL
is(value('SELECT count(DISTINCT k), count(DISTINCT tableoid) FROM parted'), '30000 3',
	'partitions are loaded, with a sort that does not fit into memory');

is(value('SELECT count(*) FROM htable_last_commit()'), 0,
	'htable_last_commit does not show the rows of an earlier transaction');
is(state_undone("$bulk ALTER SERVER hbase OPTIONS (ADD bulk_url 'file:///nowhere');
	ALTER SERVER staging OPTIONS (SET storage 'file:///tmp');
	INSERT INTO small VALUES ('lost', '1'); $usual INSERT INTO other VALUES ('done', '1'); COMMIT")
	&& value("SELECT count(*) FROM other WHERE k = 'done'"),
	0, "a load that fails writes none of the transaction's other changes");
is(state_undone("$bulk CREATE FUNCTION counted() RETURNS bigint LANGUAGE plpgsql PARALLEL SAFE
	AS 'BEGIN RETURN (SELECT count(*) FROM small); END';
	INSERT INTO small VALUES ('c', '1');
	SELECT set_config(name, 'on', true) FROM pg_settings WHERE name ~ '^(force|debug)_parallel_'; SELECT counted()"),
	'55006', 'no parallel worker reads past a load that waits');

# ---- wide and sparse rows ----

$t->make_server($db, 'narrow', max_response_size => '1MB', fetch_bytes => '256kB');
HTableBulk::use_staging($db, 'narrow');
$db->do("CREATE FOREIGN TABLE wide_$_ ($shapes{cells}[0])"
	. " SERVER $_ OPTIONS (table_name '$loaded', shape 'cells', key_prefix 'w', write_mode 'bulk')")
	for qw(narrow hbase);
for ([ columns => "'q' || i" ], [ versions => "'q'" ])
{
	my ($key, $qualifier) = @$_;
	my $insert = "INSERT INTO wide_narrow SELECT '$key', i, 'a', $qualifier, repeat('%s', 4000)"
		. " FROM generate_series(%s) i";
	$db->do(sprintf $insert, @$_) for [ a => '1, 600' ], [ b => '1, 600' ], [ c => '1, 600, 599' ], [ d => '7, 7' ];
	is(value("SELECT left(x, 1), count(*) FROM wide_hbase WHERE k = '$key' GROUP BY 1 ORDER BY 1"), 'b 597 c 2 d 1',
		"cells are loaded into a row whose $key exceed max_response_size");
}

my %sparse = map { $_ => $t->table("sparse_$_") } qw(bulk through);
my $columns = join ', ', map { "c$_ int" } 1 .. 50;
$db->do("CREATE TABLE sparse (k int, $columns); INSERT INTO sparse (k, c1, c7) SELECT i, i, i"
	. " FROM generate_series(1000, 3999) i");
my %size;
for my $mode (keys %sparse)
{
	$t->htool("create\t$sparse{$mode}\tcf\t2500");
	$db->do("CREATE FOREIGN TABLE sparse_$mode (k int OPTIONS (column ':key'), $columns) SERVER hbase
		OPTIONS (table_name '$sparse{$mode}', family 'cf', row_marker 'cf:_', insert_mode 'upsert', write_mode '$mode');
		INSERT INTO sparse_$mode TABLE sparse");
	$t->htool("flush\t$sparse{$mode}");
	$size{$mode} += -s for glob HTableBulk::root() . "/data/default/$sparse{$mode}/*/cf/*";
}
cmp_ok($size{bulk}, '<=', 1.5 * $size{through},
	"sparse rows take $size{bulk} bytes in an empty table, and $size{through} by upserts");
$db->do('INSERT INTO sparse_bulk (k, c2) SELECT i, i FROM generate_series(4100, 6999, 250) i');
$db->do('UPDATE sparse SET k = k + 3000; INSERT INTO sparse_bulk TABLE sparse');
is(value('SELECT count(*), count(c2) FROM sparse_bulk'), '6000 0',
	'... and NULLs remove the cells of rows between empty ranges');

# ---- omitted columns, and NULLs with a timestamp ----

my $omits = $t->table('omits');
$t->htool("create\t$omits\tcf,VERSIONS=10;m\tbulk1", "compactions\t$omits\toff");
my $prefix = 0;

# Recreates the foreign table "omits" with an unused key prefix.
sub declare_omits
{
	my ($mode, $definition, $options) = @_;
	return $db->do("SET LOCAL client_min_messages = error; DROP FOREIGN TABLE IF EXISTS omits CASCADE;
		CREATE FOREIGN TABLE omits (k text OPTIONS (column ':key') COLLATE \"C\", $definition)
		SERVER hbase OPTIONS (table_name '$omits', family 'cf',
		key_prefix '$mode" . ++$prefix . "/', insert_mode 'upsert', write_mode '$mode', "
		. ($options // "row_marker 'cf:_'") . ')');
}

sub attempt { return state_undone($_[0]) || 'ok' }

for my $mode (qw(through transaction bulk))
{
	for ([ 'a CHECK', 'b int, CHECK (a <= b)', 'omits' ],
		[ 'a generated column', 'b int, g int GENERATED ALWAYS AS (a + coalesce(b, 0)) STORED', 'omits' ],
		[ 'a check option', 'b int', 'ordered' ],
		[ 'a cell for NULL', q{b int OPTIONS ("null" 'none'), CHECK (a <= b)}, 'omits' ])
	{
		my ($what, $more, $target) = @$_;
		declare_omits($mode, "a int, $more");
		$db->do("CREATE VIEW ordered AS SELECT * FROM omits WHERE b IS NULL OR a <= b WITH CHECK OPTION;"
			. " INSERT INTO omits VALUES ('full', 1, 2), ('null', 1, NULL)");
		is(join(' ', map { attempt("INSERT INTO $target (k, a) VALUES $_") }
			"('a', 5), ('null', 6), ('z', 7), ('a', 8)", "('full', 9)")
			. ' ' . value('SELECT k, a, b FROM omits ORDER BY k'), 'ok 0A000 a 8 ~ full 1 2 null 6 ~ z 7 ~',
			"$mode: with $what, only a row that has the omitted column is refused");
	}
	declare_omits($mode, 'a int, b int, CHECK (a <= b)');
	my ($with, $without, $omitting) = map { "INSERT INTO omits $_;" } "VALUES ('k', 1, 2)", "VALUES ('k', 1, NULL)",
		"(k, a) VALUES ('k', 9)";
	is(attempt("BEGIN; $with $omitting COMMIT"), '0A000', "$mode: ... also if its own transaction has written that");
	is(attempt($with) . attempt("BEGIN; $with $without $omitting COMMIT") . value('TABLE omits'), 'okokk 9 ~',
		'... but not if it has removed it');
	if ($mode ne 'through')
	{
		my $rival = $t->connect;
		$db->do("BEGIN; $omitting");
		$rival->do("SET htable_fdw.write_mode = through; $with");
		is(attempt('COMMIT') . ' ' . value('TABLE omits'), ($mode eq 'bulk' ? '0A000' : '40001') . ' k 1 2',
			'... and COMMIT fails if another session has');
		$rival->disconnect;
	}

	declare_omits($mode, "a int, m jsonb OPTIONS (column 'm:'), CHECK (m IS NULL OR a > 0)");
	$db->do(q{SET LOCAL htable_fdw.write_mode = through; INSERT INTO omits VALUES ('full', 1, '{"x": "y"}')});
	is(join(' ', map { attempt("INSERT INTO omits (k, a) VALUES ('$_', 0)") } qw(new full)), 'ok 0A000',
		"$mode: an omitted map must have no member");

	for my $null ('', 'none')
	{
		declare_omits($mode, qq{a int, b int OPTIONS ("null" '$null'), CHECK (a <= b)});
		is(attempt($without) . attempt($omitting) . attempt("BEGIN; $without $omitting COMMIT"), 'okokok',
			"$mode: a cell '$null' that means NULL may be omitted");
	}

	declare_omits($mode, "$at, a int, b int, CHECK (a <= b)");
	$db->do("INSERT INTO omits $_") for "(k, at, a) VALUES ('k', 1000, 9)", "VALUES ('k', 500, 1, 2)";
	is(value('SELECT a, b FROM omits'), '9 ~',
		"$mode: an older row that arrives later does not fill an omitted column");

	for ($mode ne 'transaction' ? ()
		: ([ "$at, a int, b int, CHECK (a <= b)", "(k, at, a) VALUES ('k', 1000, 9)", "(k, a, b) VALUES ('k', 1, 2)" ],
			[ 'a int, b int, CHECK (a <= b)', "(k, a) VALUES ('k', 9)", "VALUES ('k', 1, 2)",
				"row_marker 'cf:_', row_ttl '3600'" ],
			[ "a int, m jsonb OPTIONS (column 'm:'), CHECK (m IS NULL OR a > 0)", "(k, a) VALUES ('k', 0)",
				q{VALUES ('k', 1, '{"x": "y"}')} ]))
	{
		my ($definition, $ours, $theirs, $options) = @$_;
		my $rival = $t->connect;
		declare_omits($mode, $definition, $options);
		$db->do("BEGIN; INSERT INTO omits $ours");
		$rival->do("INSERT INTO omits $theirs");
		is(attempt('COMMIT') . attempt("INSERT INTO omits $ours" =~ s/'k'/'new'/r), '40001ok',
			"COMMIT verifies the omitted column of $definition");
		$rival->disconnect;
	}

	declare_omits($mode, "$at, a int, b int, CHECK (a <= b)", "shape 'versions'");
	$db->do("INSERT INTO omits VALUES ('k', 5, 1, 2)");
	is(join(' ', map { attempt("BEGIN; INSERT INTO omits VALUES ('k', 7, 1, 2);"
		. " INSERT INTO omits (k, at, a) VALUES ('k', $_, 9); COMMIT") } 4 .. 7),
		'ok 0A000 ok 0A000', "$mode: of versions, only the one with that timestamp counts");
}

declare_omits('bulk', "$at, a int, b int");
sub load_b { return $db->do('INSERT INTO omits VALUES ' . join ', ', map { "('$_->[0]', $_->[1], 0, $_->[2])" } @_) }
load_b([ 'apart', 10, 'NULL' ], [ 'together', 10, 'NULL' ], [ 'together', 10, 55 ], [ 'zero', 0, 'NULL' ],
	[ 'late', 10, 'NULL' ],
	[ 'corrected', 10, 1 ], [ 'older', 9, 1 ], [ 'newer', 11, 1 ], [ 'undone', 10, 1 ], [ 'undone', 10, 'NULL' ]);
load_b([ 'apart', 10, 55 ], [ 'zero', 0, 55 ], [ 'late', 9, 1 ], map { [ $_, 10, 'NULL' ] } qw(corrected older newer));
is(value('SELECT k, b FROM omits ORDER BY k'),
	'apart 55 corrected ~ late ~ newer 1 older ~ together 55 undone ~ zero 55',
	'a NULL removes the values up to its timestamp, but not a later one with that timestamp');

# ---- refusals ----

sub refusal
{
	my ($columns, $options, $statement) = @_;
	my $state = sqlstate_of($db, sub {
		$db->do("$bulk CREATE FOREIGN TABLE refused (k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
			. " SERVER hbase OPTIONS (table_name '$other', $options);"
			. ($statement // 'INSERT INTO refused SELECT * FROM json_populate_recordset(NULL::refused, \'[]\')'));
	});
	$state .= ' ' . $db->errstr =~ s/\s+/ /gr if $state;
	$db->do('ROLLBACK');
	return $state;
}

like(refusal(@$_[ 1 .. $#$_ ]), $_->[0], "refused: @$_[ 1 .. $#$_ ]") for (
	[ qr/^0A000 .*MOB/, 'v text', "family 'mob'" ], [ qr/^0A000 .*NEW_VERSION/, 'v text', "family 'new'" ],
	[ qr/^HV005 /, 'v text', "family 'none'" ], [ qr/^0A000 .*map/, "m jsonb OPTIONS (column 'cf:')", "family 'cf'" ],
	[ qr/^0A000 .*TTL/, "v text, t interval OPTIONS (column ':ttl')", "family 'cf'" ],
	[ qr/^0A000 .*:timestamp/, 'v text', "family 'cf', shape 'versions'" ],
	[ qr/^0A000 .*ON CONFLICT/, 'v text', "family 'cf'",
		"INSERT INTO refused VALUES ('k', 'v') ON CONFLICT DO NOTHING" ],
	[ qr/^0A000 .*RETURNING/, "v text, $at", "family 'cf'", "INSERT INTO refused VALUES ('k', 'v') RETURNING at" ],
	[ qr/^23502 /, "v text, $at", "family 'cf', shape 'versions'", "INSERT INTO refused VALUES ('k', 'v')" ],
	[ qr/^22023 /, 'v text', "family 'cf'", "INSERT INTO refused VALUES ('', 'v')" ],
	[ qr/^54000 .*column "v"/s, 'v text', "family 'cf'",
		"INSERT INTO refused VALUES ('k', repeat('v', 11000000))" ],
	[ qr/^54000 .*maintenance_work_mem/, "v text, $at", "family 'cf'",
		"SET LOCAL maintenance_work_mem = '1MB'; INSERT INTO refused SELECT 'k', repeat('v', 1000000), i"
			. " FROM generate_series(1, 70) i; COMMIT" ],
	[ qr/^0A000 .*earlier time/, "v text, w text, $at", "family 'cf'",
		"INSERT INTO refused VALUES ('k', NULL, 'w', NULL), ('k', 'v', 'w', 5); COMMIT" ],
	[ qr/^HV00J .*bulk_storage/, 'v text', "family 'cf'",
		"ALTER SERVER hbase OPTIONS (DROP bulk_storage); INSERT INTO refused VALUES ('k', 'v')" ],
	[ qr/^22023 .*bulk_url/, 'v text', "family 'cf'", "ALTER SERVER staging OPTIONS (SET storage 'file:///tmp/none');"
		. " INSERT INTO refused VALUES ('k', 'v'); COMMIT" ]);
is(join(' ', HTableBulk::leftovers($other)), '', '... without staged files');

# A region server of HBase 2.4 aborts if a peer is removed while the server still asks for the peer's cluster ID.
$t->htool("znode\t/tap_bulk/hbaseid\t11111111-2222-3333-4444-666666666666", "peer\tadd\ttap_bulk\t/tap_bulk\t$other");
like(refusal('v text', "family 'copied'"), qr/^0A000 .*peer "tap_bulk".*bulk_skips_peers/,
	'a family that is replicated is refused');
is(refusal('v text', "family 'copied', bulk_skips_peers 'on'"), '', '... unless the option allows it');
$t->htool("load\t$other\torg.apache.hadoop.hbase.constraint.ConstraintProcessor", "peer\tremove\ttap_bulk",
	"drop-znode\t/tap_bulk");
like(refusal('v text', "family 'cf'"), qr/^0A000 .*coprocessor/,
	'a table whose coprocessor would not see the rows is refused');

$db->do('DROP ROLE IF EXISTS tap_loader; CREATE ROLE tap_loader;'
	. ' GRANT USAGE ON FOREIGN DATA WRAPPER htable_fdw TO tap_loader; GRANT pg_read_server_files TO tap_loader');
is(state_undone("BEGIN; SET ROLE tap_loader;"
	. " CREATE SERVER mine FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum 'x', bulk_storage 'staging')"),
	'42501', 'only a member of pg_write_server_files sets bulk_storage');
is(state_undone("$bulk ALTER SERVER staging OWNER TO tap_loader; INSERT INTO small VALUES ('k', 'v')"), '42501',
	'... or owns that server');
my $insert_only = "$bulk CREATE USER MAPPING FOR tap_loader SERVER hbase; GRANT INSERT ON small TO tap_loader;
	CREATE VIEW shown AS TABLE small;
	GRANT INSERT ON shown TO tap_loader;";
is(state_undone("$insert_only SET LOCAL ROLE tap_loader; INSERT INTO $_ VALUES ('a', 'mine')"),
	'42501', "a role without UPDATE cannot overwrite rows of $_")
	for qw(small shown);
is(state_undone("$insert_only GRANT UPDATE ON small TO tap_loader; SET LOCAL ROLE tap_loader; $_->[1]"),
	$_->[0], $_->[2])
	for [ '', "INSERT INTO small VALUES ('a', 'mine')", '... but one with it can' ],
	[ '0A000', "WITH mine AS (INSERT INTO small VALUES ('a', '1')) INSERT INTO shown VALUES ('b', '2')",
		'two roles cannot load one table together' ];
$db->do('DROP OWNED BY tap_loader; DROP ROLE tap_loader');

$db->disconnect;
$t->finish;
done_testing();
