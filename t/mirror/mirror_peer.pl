# mirror_peer.pl - HBase has a peer just as long as a mirror needs it, and no crash loses a change.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put);
use HTableUtils qw(state_of);
use IO::Socket::INET;
use Test::More;

my $t = HTableTest->begin('mirror_peer', bare => 1);
my $pg = HTableNode->new('peers');
my $table = $t->table('rows');
my $mirror = "SELECT htable_mirror('f', 'l')";
my $changes = 0;
$t->htool("create\t$table\ta");

sub declare
{
	$t->make_server($pg->db, 'hbase');
	return $pg->run("CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n int)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'a')");
}

# Writes a new row each time, so that no later change hides a lost one.
sub change { return $t->htool(put($table, 'k' . ++$changes, 'a', 'n', $changes)) }
sub peers { return join ' ', map { /^(htable_peers_\w+)/ } $t->htool("peer\tlist") }

sub nothing_is_left
{
	return eventually(sub {
		!$pg->has_peer && !$pg->listens
			&& !$pg->value("SELECT count(*) FROM pg_stat_activity WHERE backend_type LIKE 'htable%'");
	})
		&& peers() eq '';
}

declare();
change();
ok(nothing_is_left(), 'without a mirror nothing runs or listens');
is($pg->value('SELECT count(*) FROM htable_stat_servers'), 0, '... and HBase was asked nothing');

# ---- htable_mirror fails ----

{
	my $taken = IO::Socket::INET->new(Listen => 1, ReuseAddr => 1, LocalAddr => '127.0.0.1', LocalPort => $pg->{port})
		// die "$!\n";
	like($pg->refusal($mirror), qr/^55000 .*could not listen at/s, 'no peer is added whose port is taken');
}
ok(nothing_is_left(), '... and nothing is left');
$pg->set(mirror_address => '');
like($pg->refusal($mirror), qr/^55000 .*mirror_address/, 'an address is needed');
like($pg->refusal("ALTER SYSTEM SET htable_fdw.mirror_address = 'here'"), qr/^22023/, '... with a port');
$pg->set(mirror_address => undef);

$t->htool("znode\t/$table/hbaseid\t11111111-2222-3333-4444-555555555555", "peer\tadd\t$table\t/$table\t$table");
like($pg->refusal($mirror), qr/^55000 .*peer "$table" would get it/, 'no other peer is given a family unasked');
$pg->run('BEGIN');
is($pg->value("SELECT htable_mirror('f', 'l', force => true)"), 1, '... but by force');
$t->htool("peer\tremove\t$table", "drop-znode\t/$table");
isnt(peers(), '', 'the peer is there before COMMIT');
$pg->run('ROLLBACK');
ok(nothing_is_left(), 'ROLLBACK takes it away');
$pg->run('BEGIN', $mirror);
$pg->crash('postmaster');
ok(nothing_is_left(), 'so does a crash before COMMIT');

# ---- faults ----

$pg->run($mirror);
my $peer = $pg->mirror('l', 'peer');
my $compared = $pg->mirror('l', 'last_comparison');
is(peers(), $peer, 'the view names the peer');
for my $part (qw(sink receiver follower apply postmaster))
{
	change();
	$pg->crash($part);
	change();
	ok($pg->follows('f', 'l'), "no change is lost with the $part");
}
$pg->run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type LIKE 'htable%'");
change();
ok($pg->follows('f', 'l'), 'workers that are terminated come back');

my $other = $pg->session;
$other->do('BEGIN; LOCK l');
change();
$t->htool("split\t$table\tk5");
change();
$other->do('COMMIT');
ok($pg->follows('f', 'l'), 'changes of a region arrive after it was split');

$other->do('BEGIN; LOCK htable_mirror_queue IN SHARE MODE');
$pg->set(mirror_warn_after => 1);
change();
like($pg->awaited('l', 'warning', qr/must keep/), qr/HBase must keep its changes: 55P03/,
	'changes that cannot be stored are refused');
like($pg->awaited('l', 'warning', qr/keeps its logs/), qr/HBase keeps its logs.*remove_peer '$peer'/,
	'the view warns of what HBase keeps, with the way out');
like($pg->logged, qr/WARNING: .*HBase keeps its logs/, '... and so does the log');
$other->do('COMMIT');
$pg->set(mirror_warn_after => undef);
ok($pg->follows('f', 'l'), '... and they come again');

my $lost = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $pg->{port});
my $mute = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $pg->{port});
print {$lost} "GET / HTTP/1.0\r\n\r\n";
is(scalar readline $lost, undef, 'the sink hangs up on who speaks no RPC');
change();
ok($pg->follows('f', 'l'), 'a caller who says nothing holds up no other');
is($pg->mirror('l', 'last_comparison'), $compared, 'all that took no comparison');

# ---- what operators do ----

$t->htool("peer\tdisable\t$peer");
like($pg->awaited('l', 'warning', qr/disabled/), qr/is disabled, and HBase keeps all logs/,
	'a disabled peer is a warning');
is($pg->mirror('l', 'state'), 'lagging', '... and its mirror does not claim to follow');
$pg->run('DELETE FROM l', "INSERT INTO l VALUES ('stray')");
$t->htool("peer\tremove\t$peer");
ok($pg->follows('f', 'l'), 'after remove_peer all rows are compared');
is(peers(), $peer, '... and the peer is back');
$other = $pg->session('postgres');
is(state_of($other, 'DROP DATABASE peers WITH (FORCE)'), '55006', 'a database is not dropped with its peer');

my $standby = $pg->standby;
like($standby->refusal("SELECT htable_mirror('f', 'other')"), qr/^25006/, 'a standby begins no mirror');
ok(!$standby->listens, '... and does not listen');
change();
$pg->follows('f', 'l');
$pg->stop;
$pg = $standby;
is($pg->differences('f', 'l'), 1, 'it lacks a change that HBase is done with');
$pg->run('SELECT pg_promote()');
ok($pg->follows('f', 'l'), 'after its promotion it finds that');
change();
ok($pg->follows('f', 'l'), '... and follows at its own address');
is(peers(), $peer, '... by the same peer');

# ---- ending a mirror ----

$pg->run('BEGIN', "SELECT htable_mirror_end('l')", 'ROLLBACK');
change();
ok($pg->follows('f', 'l'), 'an end that is rolled back is none');
$pg->run("SELECT htable_mirror_end('l')");
is(peers(), '', 'the peer goes with the last mirror, at once');
$pg->run($mirror, 'DROP SERVER hbase CASCADE');
ok(nothing_is_left(), '... with DROP SERVER');
declare();
$pg->run($mirror, 'DROP EXTENSION htable_fdw CASCADE');
ok(nothing_is_left(), '... and with DROP EXTENSION');

$t->finish;
done_testing();
