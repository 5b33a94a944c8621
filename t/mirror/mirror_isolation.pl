# mirror_isolation.pl - a blocked mirror delays no other, htable_mirrors reports it, and a session can wait for its own
# writes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_isolation', bare => 1);
my $pg = HTableNode->new('isolation');
my ($split, $whole) = map { $t->table($_) } qw(split whole);
$t->htool("create\t$split\ta,REPLICATION_SCOPE=1\tm", "create\t$whole\ta,REPLICATION_SCOPE=1");
$t->make_server($pg->db, 'hbase');

# The timeout is so long that no worker gets past a closed region by timing out.
$pg->run("ALTER SERVER hbase OPTIONS (ADD operation_timeout '10min')");
for ([ closed => $split ], map { [ $_ => $whole, ", key_prefix '$_'" ] } qw(slow free))
{
	my ($name, $table, $prefix) = @$_;
	$pg->run("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key'), v text) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'a', truncatable 'on'" . ($prefix // '') . ')',
		"SELECT htable_mirror('$name', '${name}_here')");
}
my $other = $pg->session;

sub has
{
	my ($local, $key) = @_;
	return eventually(sub { $pg->value("SELECT count(*) FROM $local WHERE k = '$key'") });
}

sub state_is { return is($pg->awaited($_[0], 'state', qr/$_[1]/), $_[1], $_[2]) }

# ---- a trigger that does not return ----

$pg->run('CREATE TABLE gate ()', q{CREATE FUNCTION doze() RETURNS trigger LANGUAGE plpgsql AS
	$$BEGIN WHILE NOT EXISTS (TABLE gate) LOOP PERFORM pg_sleep(0.1); END LOOP; RETURN NULL; END$$},
	'CREATE TRIGGER doze AFTER INSERT ON slow_here FOR EACH ROW EXECUTE FUNCTION doze()');
$t->htool(put($whole, 'slow1', 'a', 'v', 'x'));
eventually(sub { $pg->value("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") });
$t->htool(put($whole, 'free1', 'a', 'v', 'x'));
ok(has('free_here', '1'), 'a trigger that sleeps holds up no other mirror, not even one of the same HBase table');

# ---- a closed region ----

$other->do('BEGIN; LOCK closed_here IN SHARE MODE');
$t->htool(put($split, 'a', 'a', 'v', 'shipped'));
$pg->run("INSERT INTO closed VALUES ('b', 'own'), ('y', 'own')");
state_is('closed_here', 'blocked', 'a mirror whose table is locked says so');
like($pg->refusal("SELECT htable_mirror_wait('closed_here', '200 ms')"), qr/^57014 .*state is "blocked"/s,
	'... and so does a wait that times out');
eventually(sub { $pg->mirror('closed_here', 'rows_waiting') >= 3 });
$t->htool("region\t$split\ta\tclose");
$other->do('COMMIT');
$t->htool(put($split, 'z', 'a', 'v', 'x'), put($whole, 'free2', 'a', 'v', 'x'));
ok(has('free_here', '2'), 'a closed region holds up no other mirror');
ok(has('closed_here', 'y') && has('closed_here', 'z'), '... nor the other regions of its own');
state_is('closed_here', 'lagging', '... which does not claim to follow');
like($pg->awaited('closed_here', 'warning', qr/does not answer/), qr/wait for a region that does not answer/,
	'... tells why');
ok($pg->mirror('closed_here', "rows_waiting >= 2 AND delay > '0'"), '... and counts what waits');
like($pg->refusal("SELECT htable_mirror_wait('closed_here', '200 ms')"), qr/^57014/,
	'no wait returns while its row is postponed');
state_is('slow_here', 'lagging', 'the mirror with the sleeping trigger does not claim to follow either');
$pg->run('INSERT INTO gate DEFAULT VALUES');
$pg->stop;
$t->htool("region\t$split\ta\topen");
$pg->start;
ok($pg->follows('closed', 'closed_here') && $pg->follows('slow', 'slow_here'),
	'postponed changes arrive when the region is back, also after a restart');
state_is('closed_here', 'following', '... and the view says so');

$other = $pg->session;
$other->do("BEGIN; SELECT htable_mirror_compare('free_here')");
state_is('free_here', 'blocked', 'a comparison whose transaction is open blocks its mirror, and the view says so');
$other->do('COMMIT');
isnt($pg->mirror('free_here', 'state'), 'blocked', '... until the moment at which it ends');

$other->do("BEGIN; SELECT FROM free_here WHERE k = '1' FOR UPDATE");
$pg->run("UPDATE free SET v = 'y' WHERE k = '1'");
state_is('free_here', 'blocked', 'a locked row blocks its mirror, and does not fail it');
$other->do('COMMIT');

# ---- waiting for own writes, while HBase ships nothing ----

my $peer = $pg->mirror('free_here', 'peer');
$t->htool("peer\tdisable\t$peer");
for my $mode (qw(through transaction))
{
	$pg->run("SET htable_fdw.write_mode = $mode");
	for ("INSERT INTO free SELECT '$mode' || i, i FROM generate_series(1, 2500) AS i",
		"UPDATE free SET v = 'one' WHERE k = '${mode}7'",
		"UPDATE free SET v = v || '+' WHERE k LIKE '${mode}1%'", "DELETE FROM free WHERE k LIKE '${mode}2%'")
	{
		$other->do("SET htable_fdw.write_mode = $mode; $_");
		ok($pg->arrives('free', 'free_here'),
			"a wait sees the commit of another session without HBase's replication: " . substr($_, 0, 20) . " ($mode)");
	}
}
$pg->run("INSERT INTO free VALUES ('before the restart', 'x')");
$pg->crash('postmaster');
ok($pg->arrives('free', 'free_here'), '... also one from before a crash');
$pg->run('BEGIN', 'SET LOCAL htable_fdw.write_mode = through', "INSERT INTO free VALUES ('unasked', 'x')",
	'UPDATE htable_mirror_outbox SET written_at = written_at - 30000', 'COMMIT');
ok(has('free_here', 'unasked'), 'own writes that HBase has not shipped for 30 s arrive without a wait');
$pg->run('TRUNCATE closed');
ok($pg->arrives('closed', 'closed_here'), 'a wait sees TRUNCATE');
$pg->run('TRUNCATE free_here');
ok($pg->arrives('free', 'free_here'), '... and waits until a truncated mirror is filled again');

# Queue a change with a forged sequence number, as the receiver would if a client sent one.
my ($region) = $pg->value("SELECT region FROM htable_regions('hbase', '$whole')") =~ /([0-9a-f]{32})/;
$pg->run("INSERT INTO htable_mirror_queue"
	. " VALUES ('$whole', pg_current_wal_insert_lsn(), '$region', 2 ^ 62, now(), now(), 1, '\\005free1')",
	"INSERT INTO free VALUES ('behind a forged change', 'x')");
is($pg->refusal("SELECT htable_mirror_wait('free_here', '30 s')") . ' ' . $pg->differences('free', 'free_here'),
	'no error 0', 'a change whose sequence number no region has reached holds up neither the mirror nor a wait');
is($pg->value("DELETE FROM htable_mirror_queue WHERE table_name LIKE '#postponed%' RETURNING rows"),
	1, '... and is kept to be read again');

like($pg->refusal("SELECT htable_mirror_wait('free')"), qr/^42809/, 'a wait needs a mirror');
like($pg->refusal("SELECT htable_mirror_wait('free_here', '0')"), qr/^22023/, '... a timeout');
like($pg->refusal("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT htable_mirror_wait('free_here')"),
	qr/^0A000/, '... and a snapshot that can show its rows');

# ---- what HBase has not shipped ----

my $writes = 0;
ok(eventually(sub {
	$t->htool(put($whole, 'free unshipped ' . ++$writes, 'a', 'v', 'x'));
	$pg->mirror('free_here', "rows_waiting > 0 AND delay > '2 s'");
}),
	'writes of other clients count while HBase has not shipped them');
is($pg->mirror('free_here', 'state') . ' ' . $pg->value("SELECT count(*) FROM free_here WHERE k LIKE ' unshipped%'"),
	'lagging 0', '... and the state says so');
$t->htool("peer\tenable\t$peer");
ok($pg->follows('free', 'free_here'), 'they arrive when HBase ships again');
is($pg->awaited('free_here', "concat_ws(' ', state, rows_waiting, delay)", qr/following 0 00:00:00$/),
	'following 0 00:00:00', '... and count no longer');
ok(eventually(sub { $pg->value('SELECT count(*) FROM htable_mirror_outbox') == 0 }),
	'the outbox keeps nothing that is done');

$other = $pg->session;
$other->do("BEGIN; SELECT htable_mirror_end('closed_here'), htable_mirror('slow', 'closed_here'),"
	. " pg_sleep(1.5); COMMIT");
$pg->run("INSERT INTO slow VALUES ('of another table', 'x')");
ok($pg->arrives('slow', 'closed_here'), 'a wait sees a write to the table that a mirror has just been made for anew');

# ---- too few background workers for a pool ----

$pg->run('ALTER SYSTEM SET max_worker_processes = 2', 'ALTER SYSTEM SET max_logical_replication_workers = 0');
$pg->stop;
$pg->start;
$pg->run("INSERT INTO free VALUES ('two workers', 'x')");
ok($pg->arrives('free', 'free_here'), 'mirrors follow with only two background workers');
like($pg->awaited('free_here', 'warning', qr/max_worker/), qr/max_worker_processes/,
	'... and warn that they may hold each other up');

unlike($pg->logged, qr/leak|was not closed|still active/, 'nothing has leaked');

$t->finish;
done_testing();
