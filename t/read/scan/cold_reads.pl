# cold_reads.pl - key lists use Bloom filters, and statements read only the column families that they need.
#
# With the option cache_blocks, each block that a region server reads enters its cache, where it is counted.  That
# count, unlike the server's I/O, does not depend on concurrent tests.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_values);
use Test::More;

my $t = HTableTest->begin('cold_reads');
my $db = $t->connect;
my %table = map { $_ => $t->table($_) } qw(events docs);
$t->htool("create\t$table{events}\tf,BLOCKSIZE=8192", "create\t$table{docs}\tf;d");
$db->do($_) for q{CREATE FUNCTION key(int) RETURNS text IMMUTABLE RETURN lpad($1::text, 8, '0')},
	q{CREATE FUNCTION keys(int, int, int) RETURNS text[] IMMUTABLE
		RETURN ARRAY(SELECT key(i) FROM generate_series($1, $2, $3) AS i)};

sub declare
{
	my ($name, $of, $columns, @options) = @_;
	my $options = join ', ', "table_name '$table{$of}', family 'f', row_marker 'f:_', cache_blocks 'on'", @options;
	return $db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS ($options)");
}

# Returns the number of blocks that have entered the cache for the statements, and empties it.
sub blocks
{
	my ($of, $sql) = @_;
	$db->do($sql);
	return ($t->htool("uncache\t$table{$of}"))[0];
}

sub keys_read_by_scans
{
	my ($keys) = @_;
	my $plan = $db->selectcol_arrayref("EXPLAIN (ANALYZE, VERBOSE) SELECT n FROM events WHERE k = ANY ($keys)");
	return (explain_values(join("\n", @$plan), 'HBase Filtered Ranges'))[0] // 0;
}

# The cells are old, and COMMIT updates each row once, since it gives a recently written row a condition with a filter.
my $at = q{at bigint OPTIONS (column ':timestamp')};
my $docs = qq{a text, n int, c bigint OPTIONS (encoding 'binary'), body text OPTIONS (column 'd:body') NOT NULL, $at};
declare('events', 'events', "n int, v text, $at");
declare('loader', 'events', "n int, v text, $at", q{insert_mode 'upsert'});
declare('docs', 'docs', $docs);
declare('small', 'docs', 'a text, n int');
declare('moved', 'docs', $docs, q{local_definition '{}'});
$db->do($_) for
	q{INSERT INTO loader SELECT key(2 * i), 1, repeat('v', 2000), 1000 FROM generate_series(0, 9999) AS i},
	q{INSERT INTO docs SELECT key(i), 's' || i % 50, 1, 1, repeat('v', 70000), 1000 FROM generate_series(1, 150) AS i},
	map { "SELECT htable_flush('hbase', '$_')" } values %table;
$db->do('ALTER FOREIGN TABLE docs ALTER body DROP NOT NULL');
blocks($_, "EXPLAIN TABLE moved; EXPLAIN TABLE $_") for qw(events docs);

# ---- key lists, in a table of 2000 blocks ----

my $through = q{SET LOCAL htable_fdw.write_mode = 'through';};
my $absent = 'SELECT n FROM events WHERE k = ANY (keys(1, 19999, 32))';
cmp_ok(blocks('events', $_), '<', 80, "uses Bloom filters: $_") for $absent,
	'SELECT n FROM events WHERE k = ANY (keys(1, 19999, 80))',
	'SELECT n FROM unnest(keys(1, 19999, 32)) AS k JOIN events USING (k)',
	'INSERT INTO events SELECT unnest(keys(3, 19999, 32)), 1',
	"$through INSERT INTO events SELECT unnest(keys(5, 19999, 32)), 1",
	'SELECT * FROM events WHERE at > 2000';
cmp_ok(blocks('events', "ALTER FOREIGN TABLE events OPTIONS (use_remote_estimate 'off'); $absent"), '>', 500,
	'without an estimate, the same list is scanned');
$db->do('ALTER FOREIGN TABLE events OPTIONS (DROP use_remote_estimate)');
is(keys_read_by_scans('keys(0, 199, 2)'), 100, 'consecutive keys are scanned');
cmp_ok(keys_read_by_scans('keys(0, 3999, 10)'), '>', 350, 'nearby keys are scanned if they have rows');
is(keys_read_by_scans('keys(0, 19999, 80)'), 0, 'distant keys are read by Gets');
my $scanned = keys_read_by_scans('keys(0, 599, 2) || keys(1000, 19999, 120)');
ok($scanned >= 250 && $scanned <= 350, "only the dense part of a list is scanned: $scanned keys");

# ---- a family of 150 large values, each in its own block ----

my $listed = 'k = ANY (keys(1, 170, 3))';
cmp_ok(blocks('docs', $_), '<', 20, "omits the large values: $_") for
	"SELECT a, n FROM docs WHERE $listed",
	"SELECT count(*) FROM docs WHERE $listed",
	q{SELECT a, n FROM docs WHERE a = 's1'},
	q{SELECT body FROM docs WHERE a = 's1'},
	'SELECT count(*) FROM moved',
	'UPDATE moved SET n = n + 1 WHERE k = ANY (keys(1, 170, 6))',
	"UPDATE small SET a = 'x' WHERE k = ANY (keys(4, 170, 6))",
	"$through UPDATE moved SET n = n + 1 WHERE $listed",
	"$through UPDATE small SET a = 'z' WHERE $listed",
	"UPDATE docs SET n = n + 1 WHERE k = ANY (keys(2, 170, 6)); SELECT sum(n) FROM docs",
	"UPDATE docs SET a = 'y' WHERE k = ANY (keys(5, 170, 6))",
	"UPDATE docs SET c = c + 1 WHERE k = ANY (keys(78, 170, 3))",
	"INSERT INTO docs SELECT unnest(keys(3, 75, 3)) ON CONFLICT (k) DO UPDATE SET n = docs.n + 1",
	q{DELETE FROM docs WHERE a = 's3'},
	"$through DELETE FROM docs WHERE a = 's9'";
cmp_ok(blocks('docs', "SET LOCAL htable_fdw.enable_projection = off; SELECT a, n FROM docs WHERE $listed"), '>', 40,
	'without enable_projection, they are read');

$db->do('ALTER FOREIGN TABLE docs OPTIONS (DROP cache_blocks)');
cmp_ok(blocks('docs', 'SELECT max(length(body)) FROM docs'), '<', 20, 'few rows of many bytes are not cached');
cmp_ok(blocks('docs', 'SELECT max(length(body)) FROM docs WHERE k < key(40)'), '>', 30, 'a part of them is');

unlike("@{ $db->selectcol_arrayref(q{EXPLAIN VERBOSE SELECT body FROM docs WHERE a = 's1' LIMIT 1}) }",
	qr/Row Search/, 'a page does not wait for a batch of matches');
$db->do($_) for 'BEGIN', map { "SET LOCAL $_ = 0" } qw(parallel_setup_cost min_parallel_table_scan_size);
is($db->selectrow_array(q{SELECT sum(length(body)) FROM docs WHERE a = 's6'}), 140_000,
	'parallel workers find the rows of large values');
$db->do('COMMIT');

$db->do("SELECT htable_set_endpoint('hbase', '$table{docs}', 'multirow')");
SKIP:
{
	skip 'HBase has no atomic COMMIT', 1 if HTableTest::release_is_before('2.4.5');
	unlike("@{ $db->selectcol_arrayref(q{EXPLAIN (ANALYZE, VERBOSE) SELECT body FROM docs WHERE a = 's1'}) }",
		qr/Row Search/, 'where COMMIT is atomic, a query reads its range only once');
}

$db->disconnect;
$t->finish;
done_testing();
