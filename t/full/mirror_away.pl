# mirror_away.pl - a mirror catches up after its PostgreSQL was down under load, and another peer keeps replicating
# meanwhile.
#
#	MIRROR_AWAY		the downtime in seconds (60).  In an hour the WAL outgrows the 256 MB that
#					the peers of a region server share.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put now_ms);
use List::Util qw(max);
use Test::More;

use constant { ROWS => 100, KEYS => 200_000, MAX_LAG_MS => 30_000 };

my $seconds = $ENV{MIRROR_AWAY} // 60;
my $t = HTableTest->begin('mirror_away', bare => 1);
my $table = $t->table('rows');
$t->htool("create\t$table\ta\t3\t6");
my ($away, $stays) = map { HTableNode->new($_) } qw(away stays);
for my $pg ($away, $stays)
{
	$t->make_server($pg->db, 'hbase');
	$pg->run("CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n int, s text) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'a', insert_mode 'upsert')", "SELECT htable_mirror('f', 'l')");
}
my $compared = $away->mirror('l', 'last_comparison');
$away->stop;

# Each second, write rows of 1 kB and the round's number, which shows the other peer's replication lag.
my @written = (now_ms());
my $delay = 0;
while (now_ms() < $written[0] + $seconds * 1000)
{
	my $round = @written;
	$stays->run(sprintf("INSERT INTO f SELECT (random() * %d)::int, $round, repeat(md5(i::text), 32)"
		. " FROM generate_series(1, %d) AS i", KEYS, ROWS),
		"DELETE FROM f WHERE k = '" . int(rand KEYS) . "'");
	# HBase's client writes the number, since the database's own writes would reach its mirror without replication.
	$t->htool(put($table, 'round', 'a', 'n', $round));
	push @written, now_ms();
	sleep 1;
	$delay = max($delay, now_ms() - $written[ $stays->value("SELECT n FROM l WHERE k = 'round'") // 0 ]);
}
note(sprintf '%d rows were written in %d s; the other peer was at most %.1f s behind', $#written * ROWS,
	$seconds, $delay / 1000);
cmp_ok($delay, '<', MAX_LAG_MS, 'the other peer goes on');

my $back = now_ms();
$away->start;
ok(eventually(sub { sleep 2; $away->differences('f', 'l', 'k, n, hashtext(s)') == 0 }, 600),
	'nothing is missing after the return');
note(sprintf 'equal after %.0f s', (now_ms() - $back) / 1000);
is($away->mirror('l', 'last_comparison'), $compared, '... without a comparison');
ok($stays->follows('f', 'l', 'k, n, hashtext(s)'), '... nor in the other peer');

$_->finish for $away, $stays, $t;
done_testing();
