# before_switch.pl - a concurrent move copies, catches up and verifies, and can then be abandoned.
#
# The switch has a deadline, which it misses under Valgrind.  So this test of that run stops each call before it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(hbase_tables leftovers stop_before_switch);
use HTableMove qw(value);
use HTableTest;
use Test::More;

my $t = HTableTest->begin('before_switch');
my ($db, $mover) = map { $t->connect } 1, 2;
my $name = $t->table('t');
my $call = "CALL htable_move_concurrently('t', 'hbase', '$name')";
$db->do(q{CREATE TABLE t (tenant text, id int, code int UNIQUE, doc text, PRIMARY KEY (tenant, id));
	INSERT INTO t SELECT 't' || g % 3, g, g, repeat('d', 999) FROM generate_series(1, 100) g});

sub progress
{
	return value($db, 'SELECT phase, keys_waiting FROM htable_moves') . ' ' . ($t->htool("count\t$name"))[0];
}

stop_before_switch($db, $mover, 't', $call);
is(progress(), 'switch 0 100', 'the rows are copied and verified');
$db->do(q{INSERT INTO t VALUES ('new', 1, 0, NULL); UPDATE t SET doc = 'x' WHERE id = 2; DELETE FROM t WHERE id > 97});
is(progress(), 'switch 5 100', 'later changes are logged');
stop_before_switch($db, $mover, 't', $call);
is(progress(), 'switch 0 98', '... and a repeated call applies them');
$db->do(q{CALL htable_move_abandon('t')});
is(leftovers($db) + hbase_tables($db, $name), 0, 'abandoning leaves nothing');

done_testing();
