# analyze_tenants.pl - ANALYZE finds the large tenants of a table that it does not read whole, within analyze_size.
#
# The samples have a thousand rows or more, so each bound is over six standard deviations away.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(explain_text);
use Test::More;

# 1000 tenants have LARGEST / rank rows each.
use constant { ANALYZE_SIZE => 2 * 1024 * 1024, LARGEST => 6000, TENANT => 919 };

my $t = HTableTest->begin('analyze_tenants');
my $db = $t->connect;
my $gate = HTableGate->for_sandbox;
$gate->watch('Scan');
$t->make_server($db, 'gated', hosts => $gate->hosts);
$db->do($_) for 'SET client_min_messages = error', 'SET max_parallel_workers_per_gather = 0', <<"SQL";
CREATE TABLE source AS
  SELECT rank * 7919 % 1000 AS tenant, timestamptz '2024-01-01Z' + i * interval '365 days' / n AS at, i,
    md5(i::text) || md5(rank::text) AS note
  FROM generate_series(1, 1000) AS rank, LATERAL (SELECT @{[LARGEST]} / rank AS n) AS size, generate_series(1, n) AS i
SQL
my $all = $db->selectrow_array('SELECT count(*) FROM source');

my $PARTS = q{tenant int OPTIONS (column ':key'), at timestamptz OPTIONS (column ':key'), note text};
my $KEY = q{k text OPTIONS (column ':key', encoding 'text') COLLATE "C"};
my $TEXT_KEYS = q{SELECT md5(tenant::text) || '|' || i, note FROM source};
my $BY_PART = 'tenant = ' . TENANT;
my $BY_PREFIX = "k LIKE md5('@{[TENANT]}') || '|%'";
my $ROWS = q{family 'cf', encoding 'postgres'};

sub declare
{
	my ($name, $table, $columns, $options, $server) = @_;
	return $db->do("CREATE FOREIGN TABLE $name ($columns) SERVER @{[$server // 'hbase']}"
		. " OPTIONS (table_name '@{[$t->table($table)]}', analyze_size '@{[ANALYZE_SIZE]}', $options)");
}

# Fills a foreign table, and flushes its HBase table, so that the region's size is that of a file.
sub fill
{
	my ($name, $table, $query) = @_;
	$db->do("ALTER FOREIGN TABLE $name OPTIONS (insert_mode 'upsert'); INSERT INTO $name $query");
	return $db->do("SELECT htable_flush('hbase', '@{[$t->table($table)]}')");
}

sub create
{
	my ($name, $columns, $options, $query, $family) = @_;
	$t->htool("create\t" . $t->table($name) . "\t" . ($family // 'cf'));
	declare($name, $name, $columns, $options);
	return fill($name, $name, $query);
}

sub received { return $db->selectrow_array('SELECT sum(bytes_received) FROM htable_get_connections()') // 0 }

sub expects
{
	my ($from, $rows, $factor, $name) = @_;
	my ($got) = explain_text($db, "SELECT * FROM $from", 'COSTS') =~ /rows=(\d+)/;
	return ok($got > $rows / $factor && $got < $rows * $factor, $name) || diag("$got, not about $rows");
}

sub finds_tenant
{
	my ($table, $predicate, $name, $total) = @_;
	my $before = received();
	$db->do("ANALYZE $table");
	my $bytes = received() - $before;
	expects("$table WHERE $predicate", LARGEST, 2, "ANALYZE finds the largest tenant $name");
	expects($table, $total // $all, 1.3, '... and counts all rows');
	return cmp_ok($bytes, '<=', ANALYZE_SIZE, '... within analyze_size');
}

# ---- keys and shapes ----

create('event', $PARTS, $ROWS, 'SELECT tenant, at, note FROM source');
finds_tenant('event', $BY_PART, 'of a composite key');
my $recent = q{at > '2024-11-01Z'};
expects("event WHERE $_", $db->selectrow_array("SELECT count(*) FROM source WHERE $_"), 2, "... and the rows with $_")
	for $recent, "$BY_PART AND $recent";

create('named', "$KEY, note text", $ROWS, $TEXT_KEYS);
finds_tenant('named', $BY_PREFIX, 'of a text key');
is($db->selectrow_array(q{SELECT ARRAY[b[1], b[cardinality(b)]] FROM pg_stats, CAST(histogram_bounds::text AS text[]) b}
		. q{ WHERE tablename = 'named' AND attname = 'k'}),
	$db->selectrow_array('SELECT ARRAY[min(k), max(k)] FROM named'), '... and the first and the last key');

declare('versions', 'named', "$KEY, t timestamptz OPTIONS (column ':timestamp'), note text", "$ROWS, shape 'versions'");
finds_tenant('versions', $BY_PREFIX, 'in shape versions');
declare('cells', 'named', "$KEY, name text OPTIONS (column ':qualifier')", q{shape 'cells'});
finds_tenant('cells', $BY_PREFIX, 'in shape cells');

create('salted', "$KEY, note text", "$ROWS, salt_buckets '16'", $TEXT_KEYS);
finds_tenant('salted', $BY_PREFIX, 'of a salted key');

create('expiring', $PARTS, "$ROWS, row_marker 'cf:_', row_ttl '1d'", 'SELECT tenant, at, note FROM source');
finds_tenant('expiring', $BY_PART, 'with row_ttl, which has a filter of its own');
expects("expiring WHERE $BY_PART AND $recent", LARGEST / 6, 2, '... and its recent rows');

create('lonely', "$KEY, note text", $ROWS,
	q{SELECT md5(CASE WHEN i % 3 > 0 THEN 0 ELSE i END::text) || '|' || i, repeat('x', 99)}
		. ' FROM generate_series(1, 45000) AS i');
$db->do('ANALYZE lonely');
expects(q{lonely WHERE k LIKE md5('0') || '|%'}, 30_000, 1.3, 'ANALYZE finds a tenant among many that have one row');

# ---- region sizes that mislead ----

create('packed', $PARTS, "$ROWS, key_prefix '@{['p' x 160]}'", 'SELECT tenant, at, left(note, 32) FROM source',
	'cf,DATA_BLOCK_ENCODING=FAST_DIFF');
finds_tenant('packed', $BY_PART, 'in files that are much smaller than their rows');

declare('neighbor', 'event', "$KEY, note text", "$ROWS, key_prefix 'z'");
fill('neighbor', 'event', q{SELECT i, repeat('x', 100000) FROM generate_series(1, 600) AS i});
declare('prefixed', 'event', $PARTS, "$ROWS, key_prefix 'p'");
fill('prefixed', 'event', 'SELECT tenant, at, note FROM source');
finds_tenant('prefixed', $BY_PART, 'of a key prefix that has a small part of its region');
cmp_ok($db->selectrow_array(q{SELECT n_distinct FROM pg_stats WHERE tablename = 'prefixed' AND attname = 'tenant'}),
	'>', 400, '... from a sample of the usual size');

# ---- uncommitted changes ----

$db->do($_) for "ALTER FOREIGN TABLE prefixed OPTIONS (write_mode 'transaction')", 'BEGIN',
	"UPDATE prefixed SET note = 'changed' WHERE $BY_PART",
	"INSERT INTO prefixed SELECT 1000, at, note FROM source WHERE $BY_PART", 'ANALYZE prefixed';
expects("prefixed WHERE $BY_PART", LARGEST, 1.5, 'a tenant whose rows the transaction has changed counts once');
expects('prefixed WHERE tenant = 1000', LARGEST, 1.5, '... and so does one that it has inserted');
expects('prefixed WHERE tenant = 838', LARGEST / 2, 2, '... beside the others');
$db->do('ROLLBACK');

# ---- when there is no scan ----

# Analyzes an HBase table through the gate, and returns the SQLSTATE and whether a scan for random rows was sent.
# $verdict is the gate's for such scans.
sub through_gate
{
	my ($table, $columns, $options, $verdict) = @_;
	my $scans = 0;
	$db->do('DROP FOREIGN TABLE IF EXISTS watched');
	declare('watched', $table, $columns, $ROWS, 'gated');
	$db->do("ALTER FOREIGN TABLE watched OPTIONS ($options)") if $options;
	my ($state) = $gate->run($db, 'ANALYZE watched', sub { $_[3] =~ /RandomRowFilter/ && ++$scans && $verdict });
	return ($state || 'ok') . ($scans ? ', scan' : ', no scan');
}

# Without HFiles, reads at random keys cost less than a scan, as in a table of many blocks.
sub create_unflushed
{
	my ($name, $columns, $query) = @_;
	$t->htool("create\t" . $t->table($name) . "\tcf");
	declare($name, $name, $columns, "$ROWS, insert_mode 'upsert'");
	return $db->do("INSERT INTO $name $query");
}

create_unflushed('hashed', "$KEY, note text", 'SELECT md5(tenant || at::text), note FROM source');
is(through_gate('hashed', "$KEY, note text"), 'ok, no scan', 'a table with hashes as keys is not scanned');
my $TIMED = q{at timestamptz OPTIONS (column ':key'), note text};
create_unflushed('timed', $TIMED, q{SELECT to_timestamp(1.7e9 + 60 * row_number() OVER ()), note FROM source});
is(through_gate('timed', $TIMED), 'ok, no scan', '... nor one with timestamps');
is(through_gate('event', $PARTS, "key_prefix 'p', SET analyze_size '400kB'"), 'ok, no scan',
	'... nor one whose regions exceed 128 times analyze_size');
$t->htool("flush\t" . $t->table('hashed'));
is(through_gate('hashed', "$KEY, note text"), 'ok, scan', 'a table of few blocks is scanned, whatever its keys');

$db->do("ALTER SERVER gated OPTIONS (operation_timeout '5s')");
my $HALVES = q{a text OPTIONS (column ':key', encoding 'text', length '16'), } . "$KEY, note text";
is(through_gate('hashed', $HALVES, undef, 'request'), 'ok, scan',
	'ANALYZE succeeds although its scan gets no response');
expects('watched', $all, 2, '... with a sample at random keys');

$db->disconnect;
$t->finish;
done_testing();
