# partition_order.pl - ORDER BY the row key with a LIMIT reads a few rows of each partition and of
# each arm of UNION ALL, and gives the rows of a local table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text memory_kb);
use HTableUtils qw(plan_values);
use List::Util qw(max);
use Test::More;

my $t = HTableTest->begin('partition_order');
my $db = $t->connect;
my ($table, $salted) = map { $t->table($_) } qw(rows salted);
$t->htool(map { "create\t$_\tcf" } $table, $salted);
$db->do($_) for 'SET client_min_messages = error', 'SET jit = off', "SET htable_fdw.write_mode = 'transaction'",
	'CREATE TABLE l AS SELECT i / 4 AS k, chr(97 + i % 4)::varchar COLLATE "C" AS s, i % 7 AS v'
		. ' FROM generate_series(0, 5999) AS i';

my %definition = (k => "k int OPTIONS (column ':key') NOT NULL",
	s => q{s varchar OPTIONS (column ':key') COLLATE "C" NOT NULL}, v => 'v int');
my $plain = 'k int NOT NULL, s varchar COLLATE "C" NOT NULL, v int';

sub foreign
{
	my ($name, $order, $options) = @_;
	$options //= "table_name '$table', key_prefix '$name#'";
	return $db->do("CREATE FOREIGN TABLE $name (" . join(', ', @definition{ split //, $order })
		. ") SERVER hbase OPTIONS (family 'cf', encoding 'phoenix', $options)");
}

# Parents with two levels of range and list partitions, with hash partitions, and with inheritance children.  The
# foreign tables order their columns differently.
foreign(@$_) for [ 'r1', 'ksv' ], [ 'r2', 'vks' ], [ 'r3', 'kvs' ], [ 'h0', 'ksv' ], [ 'h1', 'vks' ], [ 'c0', 'vks' ];
foreign('c1', 'ksv', "table_name '$salted', salt_buckets '4'");
$db->do($_) for "CREATE TABLE ranges ($plain) PARTITION BY RANGE (k)",
	"CREATE TABLE hashes ($plain) PARTITION BY HASH (v)", "CREATE TABLE parent ($plain)",
	'CREATE TABLE later PARTITION OF ranges FOR VALUES FROM (500) TO (MAXVALUE) PARTITION BY LIST (s)',
	'ALTER TABLE ranges ATTACH PARTITION r1 FOR VALUES FROM (MINVALUE) TO (500)',
	"ALTER TABLE later ATTACH PARTITION r2 FOR VALUES IN ('a', 'c')", 'ALTER TABLE later ATTACH PARTITION r3 DEFAULT',
	map({ ("ALTER TABLE hashes ATTACH PARTITION h$_ FOR VALUES WITH (MODULUS 2, REMAINDER $_)",
		"ALTER TABLE c$_ INHERIT parent", "INSERT INTO c$_ (k, s, v) SELECT * FROM l WHERE v % 2 = $_") } 0, 1),
	'INSERT INTO ranges TABLE l', 'INSERT INTO hashes TABLE l',
	'CREATE VIEW arms AS SELECT k, s, v FROM h0 UNION ALL SELECT k, s, v FROM h1',
	'CREATE VIEW filtered_arms AS SELECT k, s, v FROM h0 WHERE k >= 0 UNION ALL SELECT k, s, v FROM h1 WHERE v >= 0',
	'CREATE VIEW parted_arms AS (SELECT * FROM ranges WHERE k < 700 ORDER BY k, s)'
		. ' UNION ALL (SELECT * FROM hashes WHERE k >= 700 ORDER BY k, s)';

sub rows_of { return join ';', map { "@$_" } @{ $db->selectall_arrayref($_[0]) } }

# Paginating queries, each with the maximum number of rows that HBase may send for one scan.
my @pages = (
	[ 'SELECT * FROM @ ORDER BY k, s LIMIT 10', 10 ],
	[ 'SELECT * FROM @ ORDER BY k DESC, s DESC LIMIT 10 OFFSET 5', 15 ],
	[ 'SELECT k FROM @ WHERE k > 497 ORDER BY k LIMIT 20', 20 ],
	[ 'SELECT * FROM @ WHERE v = 3 ORDER BY k, s LIMIT 10', 10 ],
	[ 'SELECT * FROM @ WHERE (k + v) % 3 > 0 ORDER BY k, s LIMIT 10', 100 ],
	[ "SELECT * FROM @ WHERE (k, s) > (499, 'b') ORDER BY k, s LIMIT 10", 10 ]);

# Queries whose scans must not stop early at a LIMIT.
my @others = ('SELECT * FROM @ ORDER BY k, s DESC LIMIT 10', 'SELECT * FROM @ ORDER BY v, k, s LIMIT 10',
	'SELECT DISTINCT k FROM @ ORDER BY k LIMIT 10', 'SELECT k, count(*) FROM @ GROUP BY k ORDER BY k LIMIT 10',
	'SELECT k FROM @ ORDER BY k FETCH FIRST 1 ROW WITH TIES', 'SELECT min(k), max(k) FROM @',
	'SELECT * FROM @ ORDER BY k DESC, s DESC',
	'SELECT k, s FROM @ JOIN (VALUES (700), (900)) AS o (k) USING (k) ORDER BY k, s LIMIT 5',
	'SELECT x, (SELECT count(b OR NULL) FROM (SELECT v IN (SELECT generate_series(0, x)) AS b FROM @ OFFSET 0) AS q)'
		. ' FROM generate_series(1, 4) AS x',
	map { "SELECT x, (SELECT count(*) FROM (SELECT k FROM @ WHERE v > CASE WHEN 0 IN"
		. " (SELECT y % 2 FROM generate_series(x, x) AS y) THEN 1 ELSE 5 END $_) AS q)"
		. ' FROM generate_series(1, 3) AS x' } '', 'ORDER BY k LIMIT 9999');

sub compare
{
	my ($when, $bounded) = @_;
	for my $parent (qw(ranges hashes parent arms filtered_arms))
	{
		my @wrong = grep { rows_of(s/@/$parent/r) ne rows_of(s/@/l/r) } @others, map { $_->[0] } @pages;
		is(join("\n", @wrong), '', "$parent gives the rows of a local table, $when");
		next unless $bounded;
		my @long =
			grep { max(plan_values(explain_text($db, $_->[0] =~ s/@/$parent/r, 'ANALYZE, VERBOSE'), 'HBase Rows'))
				> $_->[1] + ($parent eq 'parent' ? 4 : 0) } @pages;
		is(join("\n", map { $_->[0] } @long), '', '... and reads a page of each table');
	}
	return;
}

compare('before ANALYZE', 1);
$db->do('ANALYZE ranges, hashes, parent, c0, c1');
compare('after ANALYZE', 1);
is(join(' ', plan_values(explain_text($db, 'SELECT * FROM hashes ORDER BY k LIMIT 10'), 'HBase Limit')),
	"'10'::bigint '10'::bigint", 'each partition gets the LIMIT');
for my $page ('filtered_arms ORDER BY k, s LIMIT (SELECT 10)', 'hashes ORDER BY k, s LIMIT (SELECT 10)',
	'parted_arms ORDER BY k, s LIMIT 10')
{
	cmp_ok(max(plan_values(explain_text($db, "SELECT * FROM $page", 'ANALYZE, VERBOSE'), 'HBase Bytes')),
		'<', 40_000, "$page receives a page");
	is(rows_of("SELECT * FROM $page"), rows_of('SELECT * FROM l ORDER BY k, s LIMIT 10'), '... with the right rows');
}
for my $switch (qw(key_order limit))
{
	$db->do("SET htable_fdw.enable_$switch = off");
	unlike(explain_text($db, 'SELECT * FROM hashes ORDER BY k LIMIT 10'), qr/HBase Limit/,
		"... unless enable_$switch is off");
	is(rows_of($pages[1][0] =~ s/@/filtered_arms/r), rows_of($pages[1][0] =~ s/@/l/r), '... with the same rows');
	$db->do("RESET htable_fdw.enable_$switch");
}
$db->do('BEGIN');
$db->do("DELETE FROM $_ WHERE k IN (0, 1, 499, 1499) AND s < 'd'") for qw(l ranges hashes parent);
$db->do("INSERT INTO $_ (k, s, v) VALUES (1, 'z', 4)") for qw(l ranges hashes c0);
compare('with changes that wait for COMMIT', 0);
$db->do('ROLLBACK');

# ---- a scan claims only an order that can be computed where its rows are merged ----

$db->do($_) for 'CREATE TABLE l_h0 AS SELECT k, s, v FROM h0',
	"CREATE FUNCTION in_leader(v int) RETURNS int STABLE PARALLEL RESTRICTED LANGUAGE plpgsql AS \$\$
	 BEGIN RETURN v / (pg_backend_pid() = $db->{pg_pid})::int; END \$\$",
	map { "ALTER FOREIGN TABLE $_ OPTIONS (parallel_workers '2')" } qw(h0 h1);
for my $workers (0, 2)
{
	$db->do("BEGIN; SET LOCAL max_parallel_workers_per_gather = $workers;"
		. " SET LOCAL parallel_leader_participation = off;" . join ';',
			map { "SET LOCAL $_ = 0" } qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size));
	my @queries = (
		(map { [ "SELECT $_ FROM @ WHERE k + v > 1400 ORDER BY k LIMIT 5000", 'filtered_arms', 'l' ] } 'k',
			"k, s < 'a'"),
		(map { [ "SELECT k, s, $_ FROM @ ORDER BY 1, 2, 3", 'h0', 'l_h0' ] }
			'generate_series(v, 0, -1)', 'sum(v) OVER ()', 'in_leader(v)',
			'(SELECT count(*) FROM generate_series(1, v))'));
	for (@queries)
	{
		my ($sql, @tables) = @$_;
		$db->do('SAVEPOINT query');
		my ($foreign, $local) = map { eval { rows_of($sql =~ s/@/$_/r) }
			// do { diag($@); $db->do('ROLLBACK TO query'); 'error' } } @tables;
		ok($foreign eq $local && $local ne 'error', "$workers workers: $sql");
	}
	$db->do('COMMIT');
}

# ---- many partitions ----

# All partitions show the same 3 MB of rows, of which each scan could buffer a response of 2 MB.
my $partitions = 64;
$db->do("CREATE TABLE wide (k int NOT NULL, body text)");
$db->do("CREATE FOREIGN TABLE wide$_ (k int OPTIONS (column ':key') NOT NULL, body text) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'cf', encoding 'phoenix', key_prefix 'wide#');"
	. " ALTER FOREIGN TABLE wide$_ INHERIT wide") for 1 .. $partitions;
$db->do("INSERT INTO wide1 SELECT i, repeat('x', 10000) FROM generate_series(1, 300) AS i");
my $fresh = $t->connect;
$fresh->do($_) for 'SET max_parallel_workers_per_gather = 0', 'SET enable_sort = off', 'SET jit = off';
my $merged = 'SELECT sum(length(body)) FROM (SELECT * FROM wide ORDER BY k OFFSET 0) AS q';
like(explain_text($fresh, $merged), qr/Merge Append/, 'many scans are merged');
my $before = memory_kb($fresh->{pg_pid}, 'VmHWM');
is($fresh->selectrow_array($merged), $partitions * 300 * 10_000, '... with all their rows');
cmp_ok(memory_kb($fresh->{pg_pid}, 'VmHWM') - $before, '<', $partitions * 1536, '... and share their memory');

sub calls_of { return max(plan_values(explain_text($fresh, $_[0], 'ANALYZE, VERBOSE'), 'HBase RPCs')) }
my $in_turn = join ' UNION ALL ', map { "(SELECT * FROM wide$_ ORDER BY k)" } 1 .. $partitions;
$fresh->do('SET enable_async_append = off');
is(calls_of($in_turn), calls_of('SELECT * FROM wide1 ORDER BY k'), 'scans that run in turn get whole answers');

$_->disconnect for $db, $fresh;
$t->finish;
done_testing();
