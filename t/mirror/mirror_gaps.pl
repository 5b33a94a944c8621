# mirror_gaps.pl - changes that HBase's WAL does not carry start a comparison, which keeps to its
# range and rate, survives a restart and holds up no change.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put release_is_before release_is_alpha);
use Test::More;

my $t = HTableTest->begin('mirror_gaps', bare => 1);
my $pg = HTableNode->new('gaps');
my $table = $t->table('rows');
$t->htool("create\t$table\ta\tg\tp");
$t->make_server($pg->db, 'hbase');

# The primary key has another order than the row key, and sorts numbers where HBase sorts text.
$pg->run("CREATE FOREIGN TABLE f (part text OPTIONS (column ':key', terminator ':'), n int OPTIONS (column ':key'),"
	. " v text) SERVER hbase OPTIONS (table_name '$table', family 'a')",
	"INSERT INTO f SELECT part, n, 'first' FROM unnest('{a,h,x}'::text[]) AS part, generate_series(1, 400) AS n",
	'CREATE TABLE l (part text, n int, v text, PRIMARY KEY (n, part))', "SELECT htable_mirror('f', 'l')");
my $compared = $pg->mirror('l', 'last_comparison');

sub count_of { return $pg->value("SELECT count(*) FROM l WHERE $_[0]") }
sub is_idle { return eventually(sub { !$pg->value('SELECT comparing FROM htable_mirror_list') }) }

# A new peer gets the server's current WAL from its start, which may have the bulk load of an earlier run.
$t->htool(put($table, 'a:0', 'a', 'v', 'first'));
eventually(sub { count_of('n = 0') });
is_idle();

# Stray local rows, which only a comparison of their regions can remove.
$pg->run("INSERT INTO l VALUES ('a', 999, 'stray'), ('x', 999, 'stray')");

# ---- ranges ----

$t->htool("bulk\t$table\ta\th:0500\tv\t5\tloaded\t\th:501\tv\t5\tloaded\t");
ok(eventually(sub { count_of("v = 'loaded'") == 2 }), 'a bulk load arrives');
SKIP:
{
	skip 'HBase truncates regions from 2.6 on', 1 if release_is_before('2.6') || release_is_alpha();
	is_idle();
	$t->htool("region\t$table\th\ttruncate");
	ok(eventually(sub { count_of("part = 'h'") == 0 }), 'truncate_region empties its range of the mirror');
}
is_idle();
is(count_of("v = 'stray'") . ' ' . $pg->differences('f', 'l'), '2 2', 'no other range was compared');
is($pg->mirror('l', 'last_comparison'), $compared, '... so the last comparison of all rows is the same');

# ---- a comparison of all rows ----

# At this rate a comparison of all rows would take minutes.
$pg->set(mirror_compare_rate => 10);
$pg->run("UPDATE l SET v = 'wrong' WHERE v = 'first'", "ALTER FOREIGN TABLE f OPTIONS (ADD cache_blocks 'off')");
ok(eventually(sub { count_of("v = 'first'") >= 5 }), 'a comparison commits step by step');
$pg->run("INSERT INTO f VALUES ('z', 1, 'new')");
ok(eventually(sub { count_of("v = 'new'") }), 'changes arrive meanwhile');
cmp_ok(count_of("v = 'wrong'"), '>', 0, '... while it keeps to its rate');
like($pg->awaited('l', 'state', qr/comparing/), qr/comparing/, '... and the state tells of it');
$pg->run("UPDATE l SET v = 'passed' WHERE part = 'a' AND n = 1");
$pg->set(mirror_compare_rate => 1000);
$pg->stop;
$pg->start;
is_idle();
is(count_of("v IN ('wrong', 'stray')"), 0, 'it ends after a restart, and has deleted what HBase lacks');
is(count_of("v = 'passed'"), 1, '... without reading again what it had passed');
$pg->set(mirror_compare_rate => undef);

# ---- the limit of the queue ----

my $other = $pg->session;
$pg->set(mirror_queue_limit => 100);
$other->do('BEGIN; LOCK l IN SHARE MODE');
$pg->run("UPDATE f SET v = 'second'", "DELETE FROM f WHERE part = 'x'");
ok(eventually(sub { $pg->logged =~ /has exceeded "htable_fdw.mirror_queue_limit"/ }),
	'a queue that exceeds its limit is told of');
ok(eventually(sub {
	$pg->value('SELECT sum(rows) <= 100 AND NOT EXISTS (TABLE htable_mirror_outbox) FROM htable_mirror_queue');
}),
	'... and is cut, although its mirror is locked');
$other->do('COMMIT');
ok($pg->arrives('f', 'l'), '... and a comparison brings what was cut off');
ok(eventually(sub { $pg->value('SELECT count(*) FROM htable_mirror_queue') == 0 }),
	'the queue keeps nothing of comparisons that are done');

unlike($pg->logged, qr/terminated by signal|leak|was not closed|still active/, 'nothing has crashed or leaked');

$t->finish;
done_testing();
