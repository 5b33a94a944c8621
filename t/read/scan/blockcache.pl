# blockcache.pl - short statements leave what they read in the region servers' block cache, and
# long scans do so only with the option cache_blocks.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

# Each HFile block holds several rows.  The statements use keys that lie far apart.
my ($rows, $block_bytes, $statements) = (20_000, 1024, 40);
my $apart = $rows / $statements;

my $t = HTableTest->begin('blockcache');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tf,BLOCKSIZE=$block_bytes,BLOOMFILTER=NONE", "fill\t$table\tf\t-\t0\t$rows\tk%05d\tn/1\tm%7",
	"flush\t$table");
$db->do($_) for
	"CREATE FOREIGN TABLE far (k text OPTIONS (column ':key') COLLATE \"C\", n int NOT NULL, m int) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'f', write_mode 'transaction')",
	"CREATE TABLE near AS SELECT 'k' || to_char(n, 'FM00000') AS k FROM generate_series(0, $rows - 1) AS n",
	'ANALYZE far, near', 'SET max_parallel_workers_per_gather = 0', 'SET enable_hashjoin = off',
	'SET enable_mergejoin = off';

# Returns how many of the table's blocks these statements leave in the block cache.
sub blocks_after
{
	my (@sql) = @_;
	$t->htool("uncache\t$table");
	$db->do($_) for 'BEGIN', @sql, 'ROLLBACK';
	return ($t->htool("uncache\t$table"))[0];
}

# Returns statements of the format $form, each with its own key for %1$s, and a slightly greater one for %2$s.
sub many
{
	my ($form) = @_;
	no warnings 'redundant';    ## no critic (ProhibitNoWarnings)
	return map { sprintf $form, sprintf("'k%05d'", $_ * $apart), sprintf("'k%05d'", $_ * $apart + 20) }
		0 .. $statements - 1;
}

foreach my $short (
	'SELECT * FROM far WHERE k = %1$s',
	'SELECT * FROM far WHERE k IN (%1$s, %2$s)',
	'SELECT * FROM far WHERE k BETWEEN %1$s AND %2$s',
	'SELECT * FROM far WHERE k >= %1$s ORDER BY k LIMIT 10',
	'SELECT * FROM far WHERE k <= %1$s ORDER BY k DESC LIMIT 10',
	'SELECT * FROM unnest(ARRAY[%1$s, %2$s]) AS wanted (k) JOIN far USING (k)',
	'UPDATE far SET m = 1 WHERE k = %1$s',
	'UPDATE far SET m = n WHERE k = %1$s',
	'DELETE FROM far WHERE k = %1$s',
	'INSERT INTO far VALUES (%1$s, 1) ON CONFLICT DO NOTHING')
{
	cmp_ok(blocks_after(many($short)), '>=', $statements, "fills the cache: $short");
}

# Number of blocks that a long scan may leave in the block cache.  It is not zero, since HBase always caches index
# blocks, and a join begins like a short statement.
my $some = $rows / 100;
my @long = ('SELECT sum(n) FROM far', 'SELECT * FROM far WHERE n = -1', 'SELECT * FROM far WHERE n = -1 LIMIT 1',
	'SELECT * FROM far LIMIT 10000', 'SELECT sum(n) FROM near JOIN far USING (k)');
cmp_ok(blocks_after($_), '<', $some, "leaves the cache to others: $_") for @long;
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (cache_blocks 'on')});
cmp_ok(blocks_after($_), '>', 2 * $some, "fills it with cache_blocks: $_") for @long;

$db->disconnect;
$t->finish;
done_testing();
