# snapshot_reads.pl - on exclusive tables, each kind of plan shows its snapshot beside writers, VACUUM and splits.
#
# Writers change each table and its local twin in one transaction.  Readers compare the two: within one statement in
# READ COMMITTED, and in REPEATABLE READ after others have committed.  One table is salted, one has partitions, and one
# has a parent.  These are packed, though some columns have cells of their own.  Two more are in cells: one is moved,
# and one is declared without a row marker.  Small responses and windows make unordered scans leave the order of keys.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many wait_for);
use HTableUtils qw(chance outcome pick plan_of state_of);
use HTableWorkers;
use Test::More;

use constant { GROUPS => 12, IDS => 400 };

my $rounds = how_many('HTABLE_TEST_ROUNDS', 3, 40);
note 'HTABLE_TEST_SEED=', srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('snapshot_reads');
my $db = $t->connect;
my @tables = qw(plain salted parted parent cells unmarked);
my $columns = 'g int, id int, tag int, n bigint, note text COLLATE "C", rare bigint, PRIMARY KEY (g, id)';
my $rows = 'SELECT g, id, (g * id) % 500, id % 7, repeat(md5(id::text), 4), CASE WHEN id % 50 = 1 THEN id END'
	. ' FROM generate_series(1, ' . GROUPS . ') g, generate_series(1, ' . IDS . ', 2) id';

sub move
{
	my ($name) = @_;
	my $layout = $name eq 'cells' ? 'cells' : 'packed';
	return $db->do("ALTER SERVER hbase OPTIONS (SET move_layout '$layout');"
		. " SELECT htable_move('$name', 'hbase', '@{[ $t->table($name) ]}')");
}

$db->do('SET client_min_messages = error');
$db->do(q{ALTER SERVER hbase OPTIONS (fetch_bytes '4kB', scan_window '40kB')});
$db->do(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}) if !$ENV{HTABLE_TEST_LAYOUT};
$db->do("CREATE TABLE $_ ($columns)") for qw(plain parent cells), map {"${_}_twin"} @tables;
$db->do("CREATE TABLE parted ($columns) PARTITION BY RANGE (g)");
$db->do("CREATE TABLE parted$_ PARTITION OF parted FOR VALUES FROM ($_) TO ($_ + 5)") for 0, 5, 10;
$db->do("SELECT htable_create_table('hbase', '@{[ $t->table('salted') ]}', '[\"d\"]', '{\\\\x01,\\\\x03}')");
$db->do(<<"SQL");
CREATE FOREIGN TABLE salted (g int NOT NULL, id int NOT NULL,
	tag int OPTIONS (column 'd:_', element '1', position '1'),
	n bigint OPTIONS (column 'd:_', element '2', position '5'),
	note text OPTIONS (column 'd:_', element '3') COLLATE "C", rare bigint)
SERVER hbase OPTIONS (table_name '@{[ $t->table('salted') ]}', family 'd', key 'g, id', encoding 'postgres',
	row_marker 'd:_', salt_buckets '4', exclusive 'on');
SELECT htable_create_table('hbase', '@{[ $t->table('unmarked') ]}', '["d", "e"]');
CREATE FOREIGN TABLE unmarked (g int NOT NULL, id int NOT NULL, tag int, n bigint,
	note text OPTIONS (column 'e:note') COLLATE "C", rare bigint)
SERVER hbase OPTIONS (table_name '@{[ $t->table('unmarked') ]}', family 'd', key 'g, id', encoding 'postgres',
	exclusive 'on')
SQL
$db->do("INSERT INTO $_ $rows; CREATE INDEX ON $_ (tag); ANALYZE $_") for qw(plain parent salted cells);
$db->do("INSERT INTO $_ $rows; ANALYZE $_") for qw(parted unmarked), map {"${_}_twin"} @tables;
$db->do("ALTER TABLE $_ ALTER note SET STORAGE EXTERNAL") for qw(plain parted0);
move($_) for qw(plain parent parted0 parted5 cells);
$db->do("SELECT htable_split('hbase', '@{[ $t->table('plain') ]}', '\\x80000006'::bytea)");
$db->do(q{SELECT htable_add_parent('parent')});

# Statistics of a far larger table make the planner choose seeks and skip scans.
$db->do(q{UPDATE pg_class SET reltuples = 1e6 WHERE relkind = 'f'});
$db->do(q{ALTER SERVER hbase OPTIONS (use_remote_estimate 'off')});

# ---- writers ----

sub group { return 1 + int rand GROUPS }
sub id { return 1 + int rand IDS }
sub some_rows { my $id = id(); return 'g = ' . group() . " AND id BETWEEN $id AND $id + " . pick(0, 0, 5, 100) }

sub change
{
	my ($g, $id) = (group(), id());
	my $new = "SELECT $g, id, id % 500, 3, 'new' FROM generate_series($id, $id + @{[ pick(0, 3, 150) ]}) id";
	return pick('UPDATE @ SET n = n + 1 WHERE ' . some_rows(),
		'UPDATE @ SET tag = (tag + 1) % 500 WHERE ' . some_rows(),
		"UPDATE @ SET n = n + 1 WHERE g = $g AND id = $id", 'UPDATE @ SET note = NULL WHERE tag = ' . int rand 500,
		'UPDATE @ SET rare = ' . pick('NULL', 'n') . ' WHERE ' . some_rows(), 'DELETE FROM @ WHERE ' . some_rows(),
		("INSERT INTO @ $new ON CONFLICT DO NOTHING") x 2, chance(0.2) ? "DELETE FROM @ WHERE g = $g" : (),
		"UPDATE @ SET id = -id WHERE g = $g AND id = $id AND NOT EXISTS (SELECT FROM @ WHERE g = $g AND id = -$id)");
}

my $writer;

sub write_rows
{
	my $table = pick(@tables);
	my @statements = map { (s/@/${table}_twin/gr, s/@/$table/gr) } map { change() } 0 .. rand 2;
	$writer //= $t->connect;
	my $state = state_of($writer, join '; ', "SELECT pg_advisory_xact_lock(hashtext('$table'))", @statements);
	return $state ? "failed $state: " . $writer->errstr =~ tr/\n/ /r : 'committed 1';
}

sub disturb
{
	my $key = sprintf '\x8000000%x', group();
	$writer //= $t->connect;
	$writer->do('VACUUM htable_undo; ');
	state_of($writer, "SELECT htable_$_") for !chance(0.3) ? () : map {
		("compact('hbase', '$_', true)", "split('hbase', '$_', '$key'::bytea)")
	} $t->table(pick(qw(plain parent cells unmarked)));
	return $writer->do('SELECT pg_sleep(0.2)') && ();
}

# ---- readers ----

# Returns pairs of a query and the settings for it.  Only queries with ORDER BY are compared in their order.
sub queries
{
	my ($g, $id, $tag) = (group(), id(), int rand 480);
	my $keys = join ', ', map { id() } 0 .. pick(3, 80);
	my $parallel = join '; ', map {"SET LOCAL $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost);
	my $loops = join '; ', map {"SET LOCAL enable_$_ = off"} qw(hashjoin mergejoin);
	return (map({ [ $_, '' ] } 'TABLE @', 'SELECT count(*) FROM @', 'SELECT count(rare) FROM @', 'SELECT g, id FROM @',
		'SELECT * FROM @ WHERE n = 3', 'SELECT id, rare FROM @ WHERE rare IS NOT NULL',
		'SELECT id FROM @ WHERE rare > 9', q{SELECT * FROM @ WHERE note < '4'},
		'SELECT id, n FROM @ WHERE note IS NULL',
		q{SELECT id, rare FROM @ WHERE note > 'c' AND n < 5 ORDER BY g DESC, id DESC LIMIT 40},
		"SELECT * FROM @ WHERE g = $g AND id = $id", "SELECT * FROM @ WHERE g IN (2, $g) AND id IN ($keys)",
		"SELECT * FROM @ WHERE g = $g AND id IN ($keys) ORDER BY id DESC LIMIT 7",
		"SELECT * FROM @ WHERE g IN (1, 5, $g) AND id > $id", "SELECT * FROM @ WHERE id = $id",
		'SELECT * FROM @ ORDER BY g, id', 'SELECT * FROM @ ORDER BY g DESC, id DESC',
		"SELECT * FROM @ WHERE g >= $g ORDER BY g, id LIMIT 30", "SELECT * FROM @ WHERE n = 3 ORDER BY g, id LIMIT 20",
		"SELECT * FROM @ WHERE g IN (3, $g) AND id < $id ORDER BY g DESC, id DESC LIMIT 25 OFFSET 3",
		'SELECT count(*) FROM (SELECT FROM @ WHERE n = 3 LIMIT 100000) s', 'SELECT DISTINCT g FROM @',
		'SELECT g, min(id), max(id) FROM @ GROUP BY g', "SELECT * FROM @ WHERE tag = $tag",
		"SELECT * FROM @ WHERE tag BETWEEN $tag AND $tag + 2 OR (g = $g AND id = $id)",
		"SELECT * FROM @ WHERE tag > $tag ORDER BY tag, g, id LIMIT 15",
		"SELECT * FROM @ WHERE tag < $tag ORDER BY tag DESC, g DESC, id DESC LIMIT 15",
		"SELECT x, (SELECT sum(id) FROM @ WHERE n = x) FROM generate_series(0, 9) x",
		'SELECT id FROM @ WHERE g = 1 UNION ALL SELECT id FROM @ WHERE g = 2'),
		map({ [ $_, $parallel ] } 'SELECT g, sum(n), sum(hashtext(note)) FROM @ GROUP BY g',
			q{SELECT g, sum(n), sum(hashtext(note)) FROM @ WHERE note > '4' GROUP BY g},
			'SELECT * FROM @ WHERE hashint4(id) > 0 ORDER BY g DESC, id DESC'),
		map { [ $_, $loops ] } "SELECT t.* FROM generate_series(1, 200) x JOIN @ t ON g = $g AND id = 2 * x",
			'SELECT t.* FROM generate_series(1, 20) x JOIN @ t ON tag = x');
}

sub digest
{
	my ($query, $table) = @_;
	my $order = $query =~ /ORDER BY/ ? '' : 'ORDER BY q::text COLLATE "C"';
	return "SELECT count(*) || ' ' || md5(coalesce(string_agg(q::text, ';' $order), ''))"
		. " FROM (@{[ $query =~ s/@/$table/gr ]}) q";
}

my (%seen, @wrong);

sub compare
{
	my ($table, $query, $settings) = @_;
	$db->do("SAVEPOINT s; $settings");
	my $pair = outcome($db, 'SELECT (' . digest($query, $table) . '), (' . digest($query, "${table}_twin") . ')');
	push @wrong, "$table: $query: $pair @{[ $db->errstr // '' ]}" if $pair !~ /^(.+),\1$/;
	$db->do("ROLLBACK TO s; $settings");
	$seen{$_}++ for plan_of($db, digest($query, $table))
		=~ /(Merged Images|found by index|Workers Launched|Index Batches)/g;
	return $db->do('ROLLBACK TO s');
}

my $workers = HTableWorkers->new({ home => '.' });
my @pids = ((map { $workers->start("writer$_", \&write_rows) } 1, 2), $workers->start('disturber', \&disturb));
sub commits { return scalar(() = $workers->logged('committed')) }

sub compare_all
{
	my ($isolation, @compared) = @_;
	@wrong = ();
	for my $table (@compared)
	{
		my $before = commits();
		$db->do("BEGIN ISOLATION LEVEL $isolation; SELECT 1");
		wait_for(60, sub { $isolation eq 'READ COMMITTED' || commits() > $before + 20 });
		compare($table, @$_) for queries();
		$db->do('COMMIT');
	}
	return join "\n", @wrong;
}

for my $round (1 .. $rounds)
{
	is(compare_all($_, @tables), '', "round $round: all queries equal the twin in $_")
		for $round % 3 ? 'REPEATABLE READ' : 'READ COMMITTED';
}

# A cursor's regions are read long after it has begun, and rows change that it has returned already.
for my $table (@tables)
{
	my @rows;
	$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL cursor_tuple_fraction = 1;'
		. " DECLARE c CURSOR FOR TABLE $table; DECLARE twin CURSOR FOR TABLE ${table}_twin");
	while (my @some = @{ $db->selectall_arrayref('FETCH 150 FROM c') })
	{
		my $before = commits();
		push @rows, map { join ',', map { $_ // 'NULL' } @$_ } @some;
		wait_for(60, sub { commits() > $before + 2 }, 0.01);
	}
	my @groups = map { /^(\d+)/ } @rows;
	$seen{'rows out of order'}++ if $table eq 'plain' && grep { $groups[$_] < $groups[ $_ - 1 ] } 1 .. $#groups;
	ok(join('; ', sort @rows) eq outcome($db, 'FETCH ALL FROM twin'), "$table: a slow cursor has each row once");
	$db->do('COMMIT');
}

$db->do(sprintf q{ALTER SERVER hbase OPTIONS (%s mvcc 'off')}, $ENV{HTABLE_TEST_MVCC} ? 'SET' : 'ADD');
isnt(compare_all('REPEATABLE READ', 'plain'), '', 'without the option, queries differ');
is($workers->stop(@pids), 0, 'the writers have run to the end');
is(join("\n", $workers->logged('failed')), '', '... without an error');
ok($seen{$_}, "plans have shown: $_")
	for 'Merged Images', 'found by index', 'Workers Launched', 'Index Batches', 'rows out of order';
cmp_ok($db->selectrow_array("SELECT count(*) FROM htable_regions('hbase', '@{[ $t->table('plain') ]}')"), '>', 1,
	'regions have split');
done_testing();
