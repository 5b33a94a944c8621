# snapshots.pl - the files of a snapshot give the cells that HBase's own scan gives, in each
# encoding and compression, after deletes, compactions, splits, merges, clones and bulk loads.
#
#	SNAPSHOT_CHANGES	between two flushes
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableStore qw(family row_key changes bulk_load @QUALIFIERS @TIMES);
use HTableTest qw(how_many sqlstate_of explain_text descriptors release_is_before);
use Test::More;

my $changes = how_many('SNAPSHOT_CHANGES', 3000, 40_000);
my $families = 25;
my $rows = $changes / 30;
srand($ENV{HTABLE_TEST_SEED} // 1);

my $t = HTableTest->begin('snapshots');
my $db = $t->connect;
my $storage = File::Temp->newdir;
my ($table, $clone, $keys) = map { $t->table($_) } qw(rows clone keys);
my $name = 'tap_snapshots';
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $time = q{at bigint OPTIONS (column ':timestamp')};
$db->do("CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$storage'); SET client_min_messages = error");

# The same foreign table twice: "live" and "kept".
sub declare
{
	my ($of, $columns, $options) = @_;
	return $db->do("DROP FOREIGN TABLE IF EXISTS live, kept;"
		. " CREATE FOREIGN TABLE live ($columns) SERVER hbase OPTIONS (table_name '$of', $options);"
		. " CREATE FOREIGN TABLE kept ($columns) SERVER files OPTIONS (table_name '$of', snapshot '$name', $options)");
}

# A copy, since PostgreSQL's user may not be able to enter the sandbox.  Files move to the archive, so that comes last.
sub take
{
	my ($of) = @_;
	$t->htool("drop-snapshot\t$name");
	declare($of, $key, "shape 'row'");
	$db->do("SELECT htable_snapshot('live', '$name', " . (release_is_before('2.3') ? 'NULL' : "'1 hour'") . ')');
	return system('sh', '-c', 'cd "$0/hbase/data/root" && cp -ru --parents .hbase-snapshot/$2 data/default/$2* archive/data/default/$2* "$1" 2>/dev/null;'
		. ' chmod -R a+rX "$1"', $ENV{HTABLE_SANDBOX}, $storage, $name);
}

sub lines { return [ map { join "\t", map { $_ // '-' } @$_ } @{ $db->selectall_arrayref($_[0]) } ] }

# The queries, with TABLE for the foreign table, that give other rows.
sub differing
{
	return grep { "@{ lines(s/TABLE/live/gr) }" ne "@{ lines(s/TABLE/kept/gr) }" } @_;
}

sub random_queries
{
	my @k = sort map { "'" . row_key($rows) . "'" } 1 .. 6;
	my ($from, $to) = map { $TIMES[ rand @TIMES ] } 1, 2;
	return map { "SELECT * FROM TABLE WHERE $_ ORDER BY k, at DESC" } 'true', "k > $k[1] AND k <= $k[3] OR k >= $k[5]",
		'k IN (' . join(', ', @k) . ')', "at >= $from", "past = $to", "past = $to AND at >= $from AND k < $k[4]", "p = 'same'";
}

my $cells = 0;

sub compare
{
	my ($of, $when) = @_;
	take($of);
	for my $raw (0, 1)
	{
		declare($of, "$key, f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'), $time, type text OPTIONS (column ':type'),"
			. " v text OPTIONS (column ':value')", "shape 'cells', raw '$raw'");
		my @theirs = map { lc } $t->htool(($raw ? 'dump-raw' : 'dump') . "\t$of");
		my $ours = lines("SELECT k, f, q, at, translate(lower(type), ' _', ''), CASE WHEN type ~* 'put' THEN v ELSE '' END FROM kept");
		my ($first) = grep { ($ours->[$_] // '') ne ($theirs[$_] // '') } 0 .. @theirs;
		ok(@theirs && !defined $first, "$when: " . @theirs . ' cells are those of Java\'s ' . ($raw ? 'raw scan' : 'scan'))
			or diag("ours: $ours->[$first]\ntheirs: $theirs[$first]");
		$cells += @theirs unless $raw;
	}
	for my $shape (qw(row versions))
	{
		my @wrong;
		for my $family (map { sprintf 'f%02d', $_ } grep { $ENV{HTABLE_TEST_ALL} || rand() < 0.25 } 0 .. $families - 1)
		{
			declare($of, join(', ', $key, $time, "past bigint OPTIONS (column ':as_of')", map { "$_ text" } @QUALIFIERS), "family '$family', shape '$shape'");
			push @wrong, map { "$family: $_" } differing(map { s/\*/k, at, p, q, qq/r } random_queries());
		}
		is(join("\n", @wrong), '', "$when: shape $shape gives the same by keys and times");
	}
	return;
}

sub some_changes { return changes($_[0], $rows, $families, $changes) }

# ---- cells ----

$t->htool("drop\t$clone", join("\t", 'create', $table, join ';', map { family($_) } 0 .. $families - 1), "compactions\t$table\toff",
	some_changes($table), "flush\t$table", some_changes($table), (map { bulk_load($table, $rows, $_, $rows) } 0 .. 4), some_changes($table));
compare($table, 'flushes and bulk loads');
$t->htool("restore\t$clone\t$name", "split\t$clone\tr4", some_changes($clone));
compare($clone, 'a clone that was split');
$t->htool("compactions\t$table\ton", "compact\t$table", "compactions\t$table\toff", some_changes($table), "split\t$table\tr6");
compare($table, 'a compaction and a split');
note("$cells cells");

# ---- keys: salted, in regions that were merged ----

$t->htool("create\t$keys\ta,BLOCKSIZE=1024;b\t\\x10\t\\x20", "compactions\t$keys\toff");
my @salted = ($keys, "$key, n int NOT NULL, s text OPTIONS (column 'b:s')", "family 'a', salt_buckets '64', row_marker 'a:_0', row_ttl '1h'");
declare(@salted);
$db->do("ALTER FOREIGN TABLE live OPTIONS (insert_mode 'upsert'); INSERT INTO live SELECT md5(i::text), i, nullif(i % 3, 0) FROM generate_series(1, 20000) AS i");
$t->htool("merge\t$keys\t\\x10");
take($keys);
declare(@salted);
my $pid = $db->selectrow_array('SELECT pg_backend_pid()');
my @queries = ('SELECT * FROM TABLE ORDER BY k', "SELECT k FROM TABLE WHERE k > '8' ORDER BY k LIMIT 7", 'SELECT n FROM TABLE ORDER BY k DESC LIMIT 3',
	'SELECT count(*), sum(n), count(s) FROM TABLE', 'SELECT n FROM generate_series(1, 300) AS i JOIN TABLE ON k = md5(i::text) ORDER BY k');
is(join("\n", differing(@queries)), '', 'salted keys come in order from regions that were merged');
$db->do('BEGIN; SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0; SET LOCAL min_parallel_table_scan_size = 0');
like(explain_text($db, 'SELECT * FROM kept ORDER BY k'), qr/Gather Merge.*Parallel Foreign Scan/s, 'workers share them');
is(join("\n", differing(@queries)), '', '... and give the same');
$db->do('COMMIT');

sub planned { return (explain_text($db, 'SELECT * FROM kept', 'COSTS') =~ /rows=(\d+)/)[0] }
cmp_ok(abs(planned() - 20_000), '<', 4000, 'the counts of files tell the planner the rows');
$db->do("ALTER FOREIGN TABLE kept OPTIONS (analyze_size '512kB'); ANALYZE kept");
cmp_ok(abs(planned() - 20_000), '<', 4000, '... and ANALYZE, which reads a part');

my $open = descriptors($pid);
is(sqlstate_of($db, sub { $db->do('SELECT 1 / (n - 5000) FROM kept ORDER BY k') }), '22012', 'a scan of many files may fail');
is(sqlstate_of($db, sub { $db->do('SET LOCAL statement_timeout = 50; SELECT count(*) FROM kept AS a JOIN kept AS b ON b.k > a.k') }), '57014',
	'... or be cancelled');
cmp_ok(descriptors($pid) // 0, '<=', $open // 0, '... and leaves none open');

# ---- taking and deleting ----

sub state_of { my ($sql) = @_; return sqlstate_of($db, sub { $db->do($sql) }) }

if (release_is_before('2.3'))
{
	is(state_of("SELECT htable_snapshot('live', 'x', '1 hour')"), '0A000', 'a ttl is refused before HBase 2.3');
}
else
{
	like(do { local (@ARGV, $/) = "$storage/.hbase-snapshot/$name/.snapshotinfo"; <> }, qr/\x40\x90\x1c/, 'HBase has the ttl in seconds');
}
is(state_of("SELECT htable_snapshot('live', '$name')"), '42710', 'a snapshot is not replaced');
is(state_of("SELECT htable_snapshot('live', 'a/b')"), '22023', 'its name is checked');
is(state_of("SELECT htable_snapshot('live', 'x', '0')"), '22023', '... and its ttl');
is(state_of("SELECT htable_snapshot('live', NULL)"), '22004', '... and NULL');
is(state_of("SELECT htable_snapshot('kept', 'x')"), '0A000', 'files take no snapshot');
is(state_of("SET TRANSACTION READ ONLY; SELECT htable_snapshot('live', 'x')"), '25006', 'nor does a transaction that only reads');
is(state_of("SET LOCAL htable_fdw.write_mode = transaction; INSERT INTO live VALUES ('x', 1); SELECT htable_snapshot('live', 'x')"), '55006',
	'... or whose changes it would lack');
is(state_of("ALTER FOREIGN TABLE live OPTIONS (SET table_name 'tap_none'); SELECT htable_snapshot('live', 'x')"), 'HV00R', 'a missing table has none');
is(state_of("SELECT htable_drop_snapshot('hbase', '$name')"), '', 'a snapshot is deleted');
is(state_of("SELECT htable_drop_snapshot('hbase', '$name')"), '42704', '... once');

# ---- damage ----

my ($file) = sort { -s $b <=> -s $a } glob "$storage/data/default/$keys/*/a/*";
my ($hash) = $file =~ m{([^/]+)$};
unlink glob "$storage/archive/data/default/$keys/*/a/$hash";
for (
	[ 'a wrong checksum', 'XX001', sub { open my $out, '+<', $file or die $!; seek $out, 100_000, 0; print {$out} 'wrong'; close $out } ],
	[ 'a file cut short', 'XX001', sub { truncate $file, 50_000 } ],
	[ 'a file that may not be read', '42501', sub { chmod 0, $file } ],
	[ 'a missing file', '58P01', sub { unlink $file } ])
{
	my ($what, $state, $damage) = @$_;
	$damage->();
	like(state_of('SELECT count(*) FROM kept') . $db->errstr, qr/^$state.*$hash/, "$what is an error that names it");
}

$db->disconnect;
$t->finish;
done_testing();
