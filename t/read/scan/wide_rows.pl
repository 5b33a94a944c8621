# wide_rows.pl - statements by key seek to their columns in wide rows, and recent rows are read once.
#
# Blocks are counted as in cold_reads.pl.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(explain_text explain_values put release_is_before);
use Test::More;

my $t = HTableTest->begin('wide_rows');
my $db = $t->connect;
my %table = map { $_ => $t->table($_) } qw(wide days);
$t->htool("create\t$table{wide}\tf,BLOCKSIZE=4096;g", "create\t$table{days}\tf,VERSIONS=3\t0500");

sub declare
{
	my ($name, $of, $columns, @options) = @_;
	my $options = join ', ', "table_name '$table{$of}', family 'f', row_marker 'f:_0', cache_blocks 'on'", @options;
	return $db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS ($options)");
}

sub blocks
{
	my ($sql, $session) = @_;
	$t->htool("uncache\t$table{wide}");
	($session // $db)->do($sql);
	return ($t->htool("uncache\t$table{wide}"))[0];
}

sub rows { my ($sql) = @_; return join ' ', map { join '|', map { $_ // '-' } @$_ } @{ $db->selectall_arrayref($sql) } }

# Counts the RPCs of a query that should take one.  What it takes depends on the query before it.
sub rpcs { my ($sql, $previous) = @_; return rpcs_of($db, $sql, before => $previous, enough => 1) }

sub without
{
	my ($switch, $code) = @_;
	$db->do("SET htable_fdw.enable_$switch = off");
	my $result = $code->();
	$db->do("RESET htable_fdw.enable_$switch");
	return $result;
}

# ---- rows of 60 blocks; rows "bare" and "marked" have none of the plain columns ----

my $plain = 'a text, n int, note text';
my $map = q{m jsonb OPTIONS (column 'f:m*')};
declare('loader', 'wide', qq{$plain, $map, at bigint OPTIONS (column ':timestamp')}, q{insert_mode 'upsert'});
declare('plain', 'wide', $plain);
declare('through', 'wide', $plain, q{write_mode 'through'});
declare('mapped', 'wide', "$plain, $map");
$db->do(q{INSERT INTO loader SELECT 'r' || i, 'a', i, 'x',
	(SELECT jsonb_object_agg('m' || j, lpad(j::text, 20, 'v')) FROM generate_series(10001, 15000) AS j), 1000
	FROM generate_series(1, 6) AS i});
$t->htool(put($table{wide}, 'bare', 'f', 'z', 'z', 1000), put($table{wide}, 'marked', 'f', '_0', 'x', 1000));
$db->do("SELECT htable_flush('hbase', '$table{wide}'); EXPLAIN TABLE plain; EXPLAIN TABLE mapped");

my $one = q{SELECT * FROM plain WHERE k = 'r1'};
my $absent = q{SELECT * FROM plain WHERE k = 'absent'};
is(rpcs($absent, q{SELECT * FROM plain WHERE k = 'marked'}), 1,
	'an absent key takes one RPC until a row has been wide');
cmp_ok(blocks($one), '>', 50, 'the first query walks the wide row');
cmp_ok(blocks($_), '<', 12, "seeks: $_") for $one, q{SELECT * FROM plain WHERE k IN ('r1', 'r2')},
	q{SELECT m ->> 'm12000' FROM mapped WHERE k = 'r1'}, q{SELECT note FROM mapped WHERE k = 'r1'};
cmp_ok(blocks($one, $t->connect), '<', 12, 'a new session knows that the rows are wide');
cmp_ok(without('projection', sub { blocks($one) }), '>', 50, 'without enable_projection, the row is walked');
is(rpcs($one), 1, 'a row with the columns takes one RPC');
is(rpcs(q{SELECT * FROM plain WHERE k = 'missing'}, "$one; $absent"), 1, 'repeated absent keys take one RPC each');

my $keys = q{('absent', 'bare', 'marked', 'r2', 'r3', 'z')};
for my $sql (
	"SELECT * FROM plain WHERE k IN $keys ORDER BY k", "SELECT * FROM plain WHERE k IN $keys ORDER BY k DESC LIMIT 3",
	"SELECT k FROM plain WHERE k IN $keys AND n IS NULL ORDER BY k", q{SELECT a FROM plain WHERE k = 'bare'},
	"SELECT k, m ->> 'm12000', m ? 'm9' FROM mapped WHERE k IN $keys ORDER BY k",
	"SELECT k, length(m::text) FROM mapped WHERE k IN $keys ORDER BY k",
	"SELECT k, n, at FROM loader WHERE k IN $keys ORDER BY k",
	"SELECT k, n FROM unnest(ARRAY['z', 'r4', 'bare', 'r4']) AS k JOIN plain USING (k) ORDER BY k")
{
	my $expected = without('projection', sub { rows($sql) });
	$db->do(q{SELECT * FROM plain WHERE k = 'r1'; SELECT note FROM mapped WHERE k = 'r1'});
	ok($expected ne '' && rows($sql) eq $expected, "finds the same rows: $sql") or diag(rows($sql) . " / $expected");
}

$db->do(q{SELECT * FROM through WHERE k = 'r1'; SELECT * FROM plain WHERE k = 'r1'});
SKIP:
{
	skip 'conditions have no filters before HBase 2.4', 1 if release_is_before('2.4');
	cmp_ok(blocks($_), '<', 12, "seeks: $_") for q{UPDATE plain SET note = 'y' WHERE k = 'r2'},
		q{UPDATE plain SET n = n + length(a) WHERE k = 'r3'}, q{UPDATE plain SET n = n + 1 WHERE k = 'r4'},
		q{UPDATE through SET note = 'y' WHERE k = 'r5'}, q{UPDATE through SET n = n + length(a) WHERE k = 'r6'};
	$db->do('ANALYZE mapped');
	cmp_ok(blocks(q{UPDATE mapped SET n = n + length(a) WHERE k = 'r1'}), '<', 12, 'an UPDATE seeks past a large map');
}
$db->do($_) for q{UPDATE plain SET note = 'z' WHERE k IN ('absent', 'bare')}, 'BEGIN',
	q{UPDATE plain SET a = NULL, n = NULL, note = NULL WHERE k = 'r5'}, q{DELETE FROM plain WHERE k = 'r6'};
my $changed = q{SELECT * FROM plain WHERE k IN ('absent', 'bare', 'r5', 'r6') ORDER BY k};
is(rows($changed), 'bare|-|-|z r5|-|-|-', 'a transaction sees its changes of wide rows');
$db->do('COMMIT');
is(rows($changed) . rows(q{SELECT k, m ->> 'm15000' FROM mapped WHERE k > 'r5'}) . rows(
	q{SELECT right(m ->> 'm15000', 5) FROM mapped WHERE k = 'r5'}), 'bare|-|-|z r5|-|-|-15000',
	'... and COMMIT changes only the named columns, and deletes whole rows');

$t->htool(put($table{wide}, 'outside', 'g', '_', 'x'));
$db->do(qq{CREATE FOREIGN TABLE stray (k text OPTIONS (column ':key'), a text) SERVER hbase
	OPTIONS (table_name '$table{wide}', family 'f', row_marker 'g:_'); SELECT * FROM stray WHERE k = 'r1'});
is(rows(q{SELECT * FROM stray WHERE k = 'outside'}), '', 'a row marker in an undeclared family makes no row');

declare('small', 'wide', "$plain, $map");
$db->do(q{DELETE FROM loader; INSERT INTO loader (k, n, m) VALUES ('r1', 1, '{"m1": "v"}'); ANALYZE small});
is(rpcs(map {"SELECT n FROM small WHERE k = '$_'"} qw(absent r1)), 1,
	'an absent key takes one RPC if the maps are small');

# ---- 900 recent rows, of which every hundredth has an old cell, and one a deleted recent cell ----

declare('days', 'days', q{n int, v text, at bigint OPTIONS (column ':timestamp')}, q{insert_mode 'upsert'});
$db->do($_) for q{INSERT INTO days SELECT lpad(i::text, 4, '0'), 0, 'old', 1000 FROM generate_series(0, 1999, 100) i},
	q{INSERT INTO days SELECT lpad(i::text, 4, '0'), i, 'new', 5000 FROM generate_series(1, 899) i WHERE i % 100 > 0};
$t->htool((map { put($table{days}, sprintf('%04d', 100 * $_), 'f', 'n', 7, 6000) } 0 .. 8),
	"delete\t$table{days}\t0050\tf\tv\t5500");
for my $sql (map { "SELECT $_" } '* FROM days WHERE at >= 5000 ORDER BY k', 'k FROM days WHERE at >= 5000 ORDER BY k',
	'k, v FROM days WHERE at > 5000 ORDER BY k DESC', 'k, at FROM days WHERE at BETWEEN 5000 AND 5500 ORDER BY k',
	'k, v FROM days WHERE at >= 5000 AND n = 7 ORDER BY k', 'k, v FROM days WHERE at >= 5000 ORDER BY k LIMIT 3',
	'v, count(*), sum(n) FROM days WHERE at >= 5000 GROUP BY v ORDER BY v')
{
	my $expected = without('time_range', sub { rows($sql) });
	ok($expected ne '' && rows($sql) eq $expected, "finds the same rows: $sql");
}

sub received
{
	my ($order) = @_;
	return (explain_values(explain_text($db, "SELECT n, v FROM days WHERE at >= 5000 $order", 'ANALYZE, VERBOSE'),
		'HBase Rows'))[0];
}
is(received(''), 910, 'only the recent rows that lack a column are read again');
is(without('recent_rows', sub { received('') }), 1800, 'without enable_recent_rows, all are');
$db->do(q{INSERT INTO days SELECT i, 1, repeat('v', 100000), 1000 FROM generate_series(3000, 3099) i; ANALYZE days});
is(received(''), 1800, 'large rows are found by their keys alone');

$db->disconnect;
$t->finish;
done_testing();
