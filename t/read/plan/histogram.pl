# histogram.pl - estimates of key ranges follow the key's statistics, although sessions cache its histogram.
#
# The table keeps its number of rows, so that ANALYZE changes nothing but pg_statistic.  The planner does not ask HBase
# for the current keys.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use Test::More;

use constant ROWS => 500;

my $t = HTableTest->begin('histogram');
my ($db, $session) = ($t->connect, $t->connect);
my $table = $t->table('rows');
$t->htool("create\t$table\ta");
$db->do(qq{CREATE FOREIGN TABLE f (id text OPTIONS (column ':key') COLLATE "C", v int)
	SERVER hbase OPTIONS (table_name '$table', family 'a', use_remote_estimate 'off')});

sub replace_rows
{
	my ($prefix) = @_;
	$db->do($_)
		for 'DELETE FROM f', "INSERT INTO f SELECT '$prefix' || (1000 + i), i FROM generate_series(1, @{[ROWS]}) i";
	return;
}

sub rows_below_m
{
	return ($session->selectrow_array(q{EXPLAIN SELECT * FROM f WHERE id < 'm'}) =~ /rows=(\d+)/)[0];
}

replace_rows('a');
$db->do('ANALYZE f');
is(rows_below_m(), ROWS, 'a range that holds all analyzed keys is estimated to have all rows');
replace_rows('z');
is(rows_below_m(), ROWS, '... until the next ANALYZE');

$session->do($_) for 'BEGIN', 'ANALYZE f';
is(rows_below_m(), 1, "the session's own ANALYZE counts at once");
$session->do('ROLLBACK');
is(rows_below_m(), ROWS, '... and no longer after its ROLLBACK');

$db->do('ANALYZE f');
is(rows_below_m(), 1, "another session's ANALYZE counts, too");

$_->disconnect for $db, $session;
$t->finish;
done_testing();
