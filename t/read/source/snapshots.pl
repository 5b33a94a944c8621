# snapshots.pl - the files of a snapshot give the cells that HBase's own scan gives, in each
# encoding and compression, after deletes, compactions, splits, merges, clones and bulk loads.
#
#	SNAPSHOT_CHANGES	the number of random changes between two flushes
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableFakeStorage;
use HTableFiles;
use HTableSnapshots;
use HTableTest qw(explain_text descriptors release_is_before);
use HTableUtils qw(plan_values state_of);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);

my $t = HTableTest->begin('snapshots');
my $db = $t->connect;
my $name = 'tap_snapshots';
my $snapshots = HTableSnapshots->new($t, $db, $name);
my $storage = $snapshots->directory;
my $keys = $t->table('keys');
my $key = $HTableSnapshots::KEY;

sub declare { return $snapshots->declare(@_) }
sub take { return $snapshots->take(@_) }
sub differing { return $snapshots->differing(@_) }

# ---- cells ----

# Each snapshot is read from another kind of storage: fake HDFS, fake S3, local files.  t/full/storage.pl reads all of
# them from real servers.
my $fake = HTableFakeStorage->start($storage);
my @storages = ((map { $fake->options($_) } qw(hdfs s3)), "storage 'file://$storage'");
$snapshots->each_stage(
	sub {
		$snapshots->use_storage(shift @storages);
		$snapshots->compare(@_);
	});

HTableFiles::check_operations('local files', "file://$storage/written", 3);

# ---- compressed tags: more different ones in a block than their dictionary holds ----

my $tags = $t->table('tags');
my @tagged = ($tags, "$key, v text, at bigint OPTIONS (column ':timestamp'), life interval OPTIONS (column ':ttl')",
	"family 'a'");
$t->htool("drop\t$tags");
$db->do(qq{SELECT htable_create_table('hbase', '$tags',}
	. qq{ '{"a": {"DATA_BLOCK_ENCODING": "FAST_DIFF", "COMPRESS_TAGS": true}}')});
declare(@tagged);
# Half of the cells get a TTL of a few seconds.  It must outlast the flush, which drops cells that have expired.
$db->do(q{INSERT INTO live (k, v, life) SELECT md5(i::text), i,
	CASE WHEN n % 2 = 0 THEN interval '1 day' ELSE interval '3 s' END + n * interval '1 ms'
	FROM generate_series(1, 3000) AS i, abs(hashint4(i) % 200) AS n});
take($tags);
declare(@tagged);
$db->do(q{SELECT pg_sleep_until(to_timestamp(max(at) / 1000 + 4.3)) FROM live});
cmp_ok(abs($db->selectrow_array('SELECT count(*) FROM kept') - 1500), '<', 200, 'cells expire by compressed tags');
is(join("\n", differing('SELECT k, v FROM TABLE ORDER BY k')), '', '... as in HBase');

# ---- MOB files are opened only for the values that a query uses ----

my $mob = $t->table('mob');
$t->htool("create\t$mob\ta,IS_MOB=true,MOB_THRESHOLD=5", "put\t$mob\tr\ta\tlong\t1\tlong value",
	"put\t$mob\tr\ta\tshort\t1\tx");
take($mob);
declare($mob, "$key, long text", "family 'a', null 'long value'");
is($db->selectrow_array('SELECT k FROM kept WHERE long IS NULL'), 'r', 'the option null applies to a snapshot');
declare($mob, "$key, long text, short text", "family 'a'");
for ([ 'on', 'short', 'x 1' ], [ 'on', 'long', 'long value 2' ], [ 'off', 'short', 'x 2' ])
{
	my ($switch, $column, $expected) = @$_;
	$db->do("SET htable_fdw.enable_projection = $switch");
	is(join(' ', $db->selectrow_array("SELECT $column FROM kept"),
		plan_values(explain_text($db, "SELECT $column FROM kept", 'ANALYZE'), 'HBase Files')),
		$expected, "with projection $switch, the $column value takes the files that it needs");
}
$db->do('RESET htable_fdw.enable_projection');

# ---- a family that only HBase reads ----

my $mixed = $t->table('mixed');
$t->htool("create\t$mixed\ta;b,NEW_VERSION_BEHAVIOR=true", map { "put\t$mixed\tr\t$_\tq\t1\tvalue" } qw(a b));
take($mixed);
for my $columns (qw(qualifiers maps))
{
	$db->do("IMPORT FOREIGN SCHEMA $name FROM SERVER files INTO public OPTIONS (columns '$columns')");
	like($db->selectrow_array("SELECT t::text FROM $mixed AS t"), qr/^\(r,[^,]*value[^,]*\)$/,
		"an import of $columns leaves out a refused family");
	$db->do("DROP FOREIGN TABLE $mixed");
}
declare($mixed, "q text NOT NULL, other text OPTIONS (column 'b:q')", "family 'a'");
is($db->selectrow_array('SELECT q FROM kept'), 'value',
	'planning does not fail for a refused family that the query does not use');

# ---- HFile 2, and Bloom filters ----

my $old = $t->table('old');
$t->htool("create\t$old\ta", "bulk-file\t$old\ta\t$FindBin::RealBin/../../../sql/fixtures/hfile2");
take($old);
declare($old, "$key, v text", "family 'a'");
is($db->selectrow_array('SELECT count(*) FROM kept')
	. join('', differing('SELECT * FROM TABLE ORDER BY k', "SELECT v FROM TABLE WHERE k = 'r0100'")),
	200, 'a file of HFile 2 is read');

# The keys have each length modulo 4, and bytes that are negative in Java.
my $odd_key = q{substr(decode(md5(i::text), 'hex'), 1, 5 + i % 8)};
my @bloom = ($old, q{k bytea OPTIONS (column ':key'), n int}, "family 'a'");
$t->htool("drop\t$old", "create\t$old\ta,BLOCKSIZE=1024,io.storefile.bloom.block.size=256", "compactions\t$old\toff");
declare(@bloom);
for my $file (0 .. 3)
{
	$db->do("INSERT INTO live SELECT $odd_key, i FROM generate_series($file * 1000, $file * 1000 + 999) AS i");
	$t->htool("flush\t$old");
}
take($old);
declare(@bloom);
my %blocks;
for my $switch (qw(off on))
{
	$db->do("SET htable_fdw.enable_bloom_filter = $switch");
	my $some = "SELECT count(n) FROM kept"
		. " WHERE k = ANY (ARRAY(SELECT $odd_key FROM generate_series(0, 4999, STEP) AS i))";
	is($db->selectrow_array($some =~ s/STEP/1/r), 4000, "with Bloom filters $switch, lookups find every key");
	($blocks{$switch}) = plan_values(explain_text($db, $some =~ s/STEP/200/r, 'ANALYZE'), 'HBase Blocks');
}
cmp_ok($blocks{on}, '<', $blocks{off} / 2, '... and the filters spare most blocks');

# ---- keys: salted, in regions that were merged ----

$t->htool("create\t$keys\ta,BLOCKSIZE=1024;b\t\\x10\t\\x20", "compactions\t$keys\toff");
my @salted = ($keys, "$key, n int NOT NULL, s text OPTIONS (column 'b:s')",
	"family 'a', salt_buckets '64', row_marker 'a:_0', row_ttl '1h'");
declare(@salted);
$db->do("ALTER FOREIGN TABLE live OPTIONS (insert_mode 'upsert');"
	. " INSERT INTO live SELECT md5(i::text), i, nullif(i % 3, 0) FROM generate_series(1, 20000) AS i");
$t->htool("merge\t$keys\t\\x10");
take($keys);
declare(@salted);
my $pid = $db->selectrow_array('SELECT pg_backend_pid()');
my @queries = ('SELECT * FROM TABLE ORDER BY k', "SELECT k FROM TABLE WHERE k > '8' ORDER BY k LIMIT 7",
	'SELECT n FROM TABLE ORDER BY k DESC LIMIT 3', 'SELECT count(*), sum(n), count(s) FROM TABLE',
	'SELECT n FROM generate_series(1, 300) AS i JOIN TABLE ON k = md5(i::text) ORDER BY k');
is(join("\n", differing(@queries)), '', 'salted keys come in order from regions that were merged');
$db->do('BEGIN; SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;'
	. ' SET LOCAL min_parallel_table_scan_size = 0');
like(explain_text($db, 'SELECT * FROM kept ORDER BY k'), qr/Gather Merge.*Parallel Foreign Scan/s,
	'workers share them');
is(join("\n", differing(@queries)), '', '... and give the same');
$db->do('COMMIT');

sub planned { return (explain_text($db, 'SELECT * FROM kept', 'COSTS') =~ /rows=(\d+)/)[0] }
cmp_ok(abs(planned() - 20_000), '<', 4000, 'the counts of files tell the planner the rows');
$db->do("ALTER FOREIGN TABLE kept OPTIONS (analyze_size '512kB'); ANALYZE kept");
cmp_ok(abs(planned() - 20_000), '<', 4000, '... and ANALYZE, which reads a part');

my $open = descriptors($pid);
is(state_of($db, 'SELECT 1 / (n - 5000) FROM kept ORDER BY k'), '22012', 'a scan of many files may fail');
is(state_of($db, 'SET LOCAL statement_timeout = 50; SELECT count(*) FROM kept AS a JOIN kept AS b ON b.k > a.k'),
	'57014', '... or be cancelled');
cmp_ok(descriptors($pid) // 0, '<=', $open // 0, '... and leaves none open');

# ---- taking and deleting ----

if (release_is_before('2.3'))
{
	is(state_of($db, "SELECT htable_snapshot('live', 'x', '1 hour')"), '0A000', 'a ttl is refused before HBase 2.3');
}
else
{
	like(do { local (@ARGV, $/) = "$storage/.hbase-snapshot/$name/.snapshotinfo"; <> }, qr/\x40\x90\x1c/,
		'HBase has the ttl in seconds');
}
is(state_of($db, "SELECT htable_snapshot('live', '$name')"), '42710', 'a snapshot is not replaced');
is(state_of($db, "SELECT htable_snapshot('live', 'a/b')"), '22023', 'its name is checked');
is(state_of($db, "SELECT htable_snapshot('live', U&'week\\2013' || 12)"), '22023',
	'... also for signs beyond ASCII, which Java\'s client refuses');
is(state_of($db, "ALTER FOREIGN TABLE live OPTIONS (SET table_name 'hbase:meta'); SELECT htable_snapshot('live', 'x')"),
	'0A000', 'a system table has no snapshot');
is(state_of($db, "SELECT htable_snapshot('live', 'x', '0')"), '22023', '... and its ttl');
is(state_of($db, "SELECT htable_snapshot('live', NULL)"), '22004', '... and NULL');
is(state_of($db, "SELECT htable_snapshot('kept', 'x')"), '0A000', 'files take no snapshot');
is(state_of($db, "SET TRANSACTION READ ONLY; SELECT htable_snapshot('live', 'x')"), '25006',
	'nor does a transaction that only reads');
is(state_of($db, "INSERT INTO live VALUES ('x', 1); SELECT htable_snapshot('live', 'x')"), '55006',
	'... or whose changes it would lack');
is(state_of($db, "ALTER FOREIGN TABLE live OPTIONS (SET table_name 'tap_none'); SELECT htable_snapshot('live', 'x')"),
	'HV00R', 'a missing table has none');
my $listed = "SELECT count(*) FROM htable_list_snapshots('hbase') WHERE name = '$name'";
is($db->selectrow_array("$listed AND created BETWEEN now() - interval '10 min' AND now() AND 'table_name=' ||"
	. " table_name IN (SELECT unnest(ftoptions) FROM pg_foreign_table WHERE ftrelid = 'live'::regclass)"),
	1, 'a snapshot is listed with its table and time');
is(state_of($db, "SET ROLE pg_monitor; $listed"), '42501', '... but not for every role');
is(state_of($db, "SELECT htable_drop_snapshot('hbase', '$name')"), '', 'a snapshot is deleted');
is($db->selectrow_array($listed), 0, '... and no longer listed');
is(state_of($db, "SELECT htable_drop_snapshot('hbase', '$name')"), '42704', '... once');

# ---- damage ----

my ($file) = sort { -s $b <=> -s $a } glob "$storage/data/default/$keys/*/a/*";
my ($hash) = $file =~ m{([^/]+)$};
unlink glob "$storage/archive/data/default/$keys/*/a/$hash";
for (
	[ 'a wrong checksum', 'XX001',
		sub { open my $out, '+<', $file or die $!; seek $out, 100_000, 0; print {$out} 'wrong'; close $out } ],
	[ 'a file cut short', 'XX001', sub { truncate $file, 50_000 } ],
	[ 'a file that may not be read', '42501', sub { chmod 0, $file } ],
	[ 'a missing file', '58P01', sub { unlink $file } ])
{
	my ($what, $state, $damage) = @$_;
	$damage->();
	like(state_of($db, 'SELECT count(*) FROM kept') . $db->errstr, qr/^$state.*$hash/,
		"$what is an error that names it");
}

$db->disconnect;
$t->finish;
done_testing();
