# list_filters.pl - a list stays in HBase's filter if it rejects most rows, however few rows the planner expects.
#
# Estimates below one row are common for correlated columns, and say little about the rows that are sent.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(plan_of);
use Test::More;

my $t = HTableTest->begin('list_filters');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\ta");
$db->do($_) for qq{CREATE FOREIGN TABLE f (id int OPTIONS (column ':key'), a int, b int, u int)
	SERVER hbase OPTIONS (table_name '$table', family 'a', encoding 'binary', insert_mode 'upsert')},
	'INSERT INTO f SELECT i, i % 200, i % 200, i FROM generate_series(1, 10500) AS i', 'ANALYZE f',
	'SET max_parallel_workers_per_gather = 0';

like(plan_of($db, 'SELECT id FROM f WHERE a = 7 AND b = 7 AND u IN (6, 7, 8)'), qr/HBase Rows: 1$/m,
	'a selective list is pushed down');
like(plan_of($db, 'SELECT id FROM f WHERE a = 7 AND (u < 300 OR u > 400 OR b = 3)'), qr/Cell Filter/,
	'an OR that rejects few rows is not');

$t->finish;
done_testing();
