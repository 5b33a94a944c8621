# move_programs.pl - pgbench and sysbench run on their own tables after htable_move, without any option written by hand.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableMove qw(value);
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('move_programs');
my $db = $t->connect;

sub run
{
	my ($promise, @command) = @_;
	my $pid = open(my $pipe, '-|') // die "fork: $!";
	if ($pid == 0)
	{
		open STDERR, '>&', \*STDOUT or die "stderr: $!";
		exec @command or die "$command[0]: $!";
	}
	my $output = do { local $/ = undef; <$pipe> };
	ok(close $pipe, $promise) or diag $output;
	note $output;
	return $output;
}

sub move
{
	my ($name, $more) = @_;
	my $table = $t->table($name);
	$t->htool("drop\t$table");
	return is(state_of($db, "SELECT htable_move('$name', 'hbase', '$table'$more)"), '', "$name is moved")
		|| diag $db->errstr;
}

run('pgbench makes its tables', qw(pgbench -i -q), $t->{database});
move("pgbench_$_", '') for qw(accounts branches tellers history);
like(run('pgbench runs', qw(pgbench -c 4 -t 250), $t->{database}), qr{actually processed: 1000/1000},
	'... all its transactions');
my $sum = value($db, 'SELECT sum(delta) FROM pgbench_history');
my $totals = 'SELECT (SELECT count(*) FROM pgbench_history), (SELECT sum(abalance) FROM pgbench_accounts), '
	. '(SELECT sum(bbalance) FROM pgbench_branches), (SELECT sum(tbalance) FROM pgbench_tellers)';
is(value($db, $totals), "1000 $sum $sum $sum", 'the balances add up');
is(value($db, 'SELECT count(*) FROM pgbench_accounts LEFT JOIN (SELECT aid, sum(delta) FROM pgbench_history'
	. ' GROUP BY aid) h USING (aid) WHERE abalance <> coalesce(sum, 0)'), 0, '... for each account');
$db->do("SELECT htable_move_back('pgbench_$_')") for qw(accounts branches tellers history);
is(value($db, $totals), "1000 $sum $sum $sum", '... and after the tables are moved back');

my @sysbench = (qw(sysbench oltp_read_write --db-driver=pgsql --table-size=10000), "--pgsql-host=$ENV{PGHOST}",
	"--pgsql-port=$ENV{PGPORT}", "--pgsql-user=$ENV{PGUSER}", "--pgsql-db=$t->{database}");
run('sysbench makes its table', @sysbench, 'prepare');
$db->do('CREATE TABLE earlier AS TABLE sbtest1');
move('sbtest1', ', drop_indexes => true');
like(run('sysbench runs', @sysbench, qw(--threads=4 --events=500 --time=0 run)), qr/transactions:\s+500 /,
	'... all its transactions');
is(value($db, 'SELECT count(*), count(DISTINCT id), min(id), max(id) FROM sbtest1'), '10000 10000 1 10000',
	'each row is there once');
cmp_ok(value($db, 'SELECT count(*) FROM sbtest1 s JOIN earlier e USING (id) WHERE s.c <> e.c'), '>',
	100, '... and rows have changed');

$db->disconnect;
done_testing;
