# lock_order.pl - a batch of INSERT that waits for a row holds none that a local table would lock later, so inserts and
# upserts that would only wait there do not deadlock.  Single statements in different orders do not deadlock either.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('lock_order');
my ($first, $second, $third) = map { $t->connect } 1 .. 3;
my $table = $t->table('stock');
$t->htool("create\t$table\tcf");
$_->do("SET client_min_messages = error") for $first, $second, $third;
$first->do("CREATE FOREIGN TABLE stock (id int NOT NULL, n int, m jsonb OPTIONS (column 'cf:m*')) SERVER hbase OPTIONS"
	. " (table_name '$table', family 'cf', key 'id', encoding 'postgres', row_marker 'cf:_',"
	. " write_mode 'transaction')");

my $adds = 'ON CONFLICT (id) DO UPDATE SET n = stock.n + 1';

sub insert
{
	my ($clause, @ids) = @_;
	return 'INSERT INTO stock VALUES ' . join(', ', map {"($_, 1)"} @ids) . " $clause";
}

sub waits_for
{
	my ($session, $holder) = @_;
	my $sql = "SELECT $holder->{pg_pid} = ANY (pg_blocking_pids($session->{pg_pid}))";
	return wait_for(30, sub { outcome($first, $sql) });
}

sub start_waiting
{
	my ($session, $sql, $holder) = @_;
	$session->do($sql, { pg_async => PG_ASYNC });
	return waits_for($session, $holder) || die "it does not wait: $sql\n";
}

sub result_of { my ($session) = @_; return sqlstate_of($session, sub { $session->pg_result }) }

for my $case ([ $adds, '', 2 ], [ 'ON CONFLICT (id) DO UPDATE SET n = excluded.n, m = excluded.m', '', 1 ],
	[ 'ON CONFLICT DO NOTHING', '', 1 ], [ '', '23505', 1 ])
{
	my ($clause, $state, $n) = @$case;
	for my $ids ([ 3, 2, 1 ], [ 2, 3, 1 ], [ 1, 2, 3 ])
	{
		$first->do($_) for 'DELETE FROM stock', 'BEGIN', insert($clause, $ids->[0]);
		start_waiting($second, insert($clause, @$ids), $first);
		is(state_of($first, insert($clause, @$ids[ 1, 2 ]) . '; COMMIT') . '/' . result_of($second), "/$state",
			"no deadlock in the order @$ids: INSERT $clause");
		is(outcome($first, 'ROLLBACK; SELECT n FROM stock'), "$n; $n; $n", '... and each row is right');
	}
}

$first->do($_) for 'UPDATE stock SET n = 0', 'BEGIN', insert($adds, 2);
start_waiting($second, insert($adds, 1, 2, 3), $first);
start_waiting($third, insert($adds, 3, 2, 1), $second);
$first->do('COMMIT');
is(result_of($second) . result_of($third) . outcome($first, 'SELECT id, n FROM stock'), '1,2; 2,3; 3,2',
	'single statements may have opposite orders');

# Two transactions take turns, so that one of the batch's rows is always locked.  The batch must come to hold one.
my @holders = ($first, $third);
my $turns = 0;
$first->do('BEGIN; ' . insert($adds, 1));
start_waiting($second, insert($adds, 2, 1), $first);
while ($turns < 1000 && !state_of($holders[ ($turns + 1) % 2 ],
		'BEGIN; SELECT FROM stock WHERE id = ' . (2 - $turns % 2) . ' FOR UPDATE NOWAIT'))
{
	$holders[ $turns++ % 2 ]->do('COMMIT');
	waits_for($second, $holders[ $turns % 2 ]);
}
$_->do('ROLLBACK') for @holders;
is(result_of($second), '', 'a batch gets rows that others lock in turn');
cmp_ok($turns, '<', 10, '... after a few of their transactions');

# The time is the promise: a quadratic search takes over a minute for this map.
$first->do("INSERT INTO stock SELECT 9, 0, jsonb_object_agg('m' || i, 'v') FROM generate_series(1, 100000) i");
$first->do("BEGIN; SET LOCAL statement_timeout = '20s'");
is(outcome($first, 'SELECT n FROM stock WHERE id = 9 FOR UPDATE') . state_of($first, 'COMMIT'), 0,
	'locking a wide map takes linear time');

$_->disconnect for $first, $second, $third;
done_testing();
