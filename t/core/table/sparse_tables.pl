# sparse_tables.pl - statements work if a table lacks what most have: a cell column, an ordered first key part, a column
# for a map's member, or all versions of a family.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('sparse_tables');
my $db = $t->connect;
my $table = $t->table('rows');
my ($x, $y) = (q{x int OPTIONS (column 'a:x')}, q{y int OPTIONS (column 'b:y')});
my $at = q{at bigint OPTIONS (column ':timestamp')};
my $prefix = 0;
$t->htool("create\t$table\ta,VERSIONS=3;b,VERSIONS=1;c,VERSIONS=3");
$db->do('SET client_min_messages = error');

sub declare
{
	my ($name, $columns, $options) = @_;
	return $db->do("DROP FOREIGN TABLE IF EXISTS $name; CREATE FOREIGN TABLE $name ($columns) SERVER hbase"
		. " OPTIONS (table_name '$table', key_prefix '$prefix#', $options)");
}

for my $mode (qw(through transaction))
{
	$prefix++;
	$db->do("SET htable_fdw.write_mode = $mode");
	declare('t', "k text, $x, m jsonb OPTIONS (column 'b:')", "key 'k'");
	$db->do(q{INSERT INTO t VALUES ('one', 0, '{"owner": "ann"}'), ('two', 0, '{"owner": "bob"}')});
	is(outcome($db, "UPDATE t SET x = 1 WHERE k IN ('one', 'two') AND m->>'owner' = 'ann' RETURNING k"), 'one',
		"$mode: an UPDATE by key tests a member of a map");
	is(outcome($db, "ALTER TABLE t DROP x, DROP m; TABLE t"), 'one; two', "$mode: two families need no column");

	for my $case ([ 'b', '' ], [ 'c', ", max_versions '1'" ])
	{
		my $columns = "k text, $at, $x, " . $y =~ s/b:/$case->[0]:/r;
		$prefix++;
		declare('t', $columns, "key 'k', insert_mode 'upsert'");
		declare('history', $columns, "key 'k', shape 'versions'$case->[1]");
		$db->do("INSERT INTO t (k, at, x, y) VALUES ('a', 1000, 1, 1), ('b', 1000, 1, 1)");
		$db->do("INSERT INTO t (k, at, y) VALUES ('a', 2000, 2), ('b', 2000, 2)");
		is(outcome($db, "DELETE FROM history WHERE k = 'a' AND x = 1 RETURNING at, y"), '1000,NULL',
			"$mode: a version that the scan of family $case->[0] omits is no conflict");
		is(outcome($db, "DELETE FROM history WHERE k = 'b' RETURNING at, y"), '1000,NULL; 2000,2',
			'... also if the newer one is deleted first');
		is(outcome($db, "SELECT y FROM history WHERE k = 'b'"), $case->[1] ? 1 : '',
			'... and it remains only if its family keeps it');
	}
}

$prefix++;
declare('history', "k text, $at, $x, z int", "key 'k', family 'a', shape 'versions', insert_mode 'upsert'");
$db->do($_) for "INSERT INTO history VALUES ('a', 1000, 1, NULL), ('a', 2000, 2, 2)", 'BEGIN',
	'DELETE FROM history WHERE z IS NULL';
$t->connect->do("INSERT INTO history (k, at, z) VALUES ('a', 1000, 7)");
is(outcome($db, 'COMMIT'), 'SQLSTATE 40001', 'a concurrent write of an older version is a conflict');

for my $type (qw(int bool))
{
	$prefix++;
	declare('t', "customer $type OPTIONS (column ':key', terminator '#'), item text OPTIONS (column ':key'), $x",
		"family 'a'");
	$db->do("INSERT INTO t SELECT (i % 7)::$type, 'item ' || i, i FROM generate_series(100, 399) i; ANALYZE t");
	is(outcome($db, 'SELECT max(item), (SELECT count(*) FROM t WHERE item IS NOT NULL) FROM t'), 'item 399,300',
		"the statistics of a first key part of type $type need no order");
}

my $columns = "k text, $x, moment bigint";
$db->do("CREATE TABLE parent (k text, x int, moment bigint) PARTITION BY LIST (k)");
$prefix++;
declare('part', "$columns OPTIONS (column ':as_of')", "key 'k', past_reads 'allow'");
$db->do("INSERT INTO part VALUES ('a', 1); ALTER TABLE parent ATTACH PARTITION part DEFAULT");
is(outcome($db, 'SELECT k FROM parent ORDER BY moment'), 'a', 'sorting partitions by their :as_of column is no join');

$db->disconnect;
done_testing();
