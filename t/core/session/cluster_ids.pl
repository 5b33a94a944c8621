# cluster_ids.pl - foreign servers share row locks, indexes and unsent COMMITs if their cluster has the same ID.
#
# The server "apart" stands for another cluster under the same ZooKeeper.  Its znodes name the sandbox's servers, but
# have another cluster ID, so only that ID can tell it from "hbase".
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableNode qw(eventually);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(messages_of);
use HTableUnsent;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('cluster_ids', bare => 1);
my $u = HTableUnsent->new($t);
my $pg = $u->{pg};
my $parent = '/' . $t->table('apart');
my %servers = (bootstrapped => { HTableTest::other_address() },
	respelled => { quorum => "$ENV{HTABLE_QUORUM},$ENV{HTABLE_QUORUM}" }, apart => { znode_parent => $parent },
	unreachable => { quorum => '127.0.0.1:' . HTableNode::free_port(), connect_timeout => '200ms' });

$t->htool(HTableLiar::other_cluster($parent, 'apart'));
for my $name (sort keys %servers)
{
	$t->make_server($pg->db, $name, %{ $servers{$name} });
	$pg->run(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", note text) SERVER $name}
		. " OPTIONS (table_name '$u->{hbase}{debit}', family 'cf', row_marker 'cf:_')");
}
$pg->run(q{INSERT INTO debit VALUES ('a'), ('b')});

# ---- row locks ----

my ($holder, $db) = map { $pg->session } 1, 2;
$db->do('SET lock_timeout = 100');

# Returns the SQLSTATE of a statement while another session has an open transaction.
sub beside
{
	my ($held, $sql) = @_;
	$holder->do("BEGIN; $held");
	my $state = state_of($db, $sql);
	$holder->do('ROLLBACK');
	return $state;
}
sub lock_of { my ($table, $mode) = @_; return "SELECT FROM $table WHERE k = 'a' FOR " . ($mode // 'UPDATE') }

for (   [qw(debit bootstrapped 55P03)], [qw(bootstrapped debit 55P03)], [qw(respelled bootstrapped 55P03)],
	[qw(apart apart 55P03)], [ 'debit', 'apart', '' ], [ 'apart', 'respelled', '' ])
{
	my ($first, $second, $state) = @$_;
	is(beside(lock_of($first), lock_of($second)), $state, "a lock through $first, and then through $second");
	is(beside(map {"INSERT INTO $_ VALUES ('c'); DELETE FROM $_ WHERE k = 'c'"} $first, $second), $state,
		'... and a new row');
}
is(beside(map { lock_of($_, 'SHARE') } qw(debit respelled)), '', 'shared locks do not conflict');
is(beside('SAVEPOINT s; ' . lock_of('respelled') . '; ROLLBACK TO s', lock_of('respelled')), '',
	'ROLLBACK TO releases both names of a lock');
is(beside(lock_of('debit', 'SHARE') . '; SAVEPOINT s; ' . lock_of('respelled') . '; RELEASE s', lock_of($_, 'SHARE')),
	'55P03', "RELEASE keeps the lock against $_") for qw(debit respelled);
$pg->run('INSERT INTO debit SELECT i, i FROM generate_series(1, 9000) i');
is(state_of($db, 'SELECT FROM respelled FOR UPDATE NOWAIT'), '', 'a row counts once toward the limit of locks');
$pg->run(q{DELETE FROM debit WHERE k < 'a'});

# ---- indexes ----

sub cost_in_new_session
{
	my ($key, %options) = @_;
	return rpcs_of($pg->db, sub { $pg->session->do("INSERT INTO apart VALUES ('$key$_[0]')") }, server => 'apart',
		%options);
}

my $cost = cost_in_new_session('d');
is(beside(q{INSERT INTO apart VALUES ('e')}, 'CREATE INDEX by_note ON debit (note)'), '',
	'a build does not wait for a writer of another cluster');
my $rebuild = sub { $db->do($_) for 'DROP INDEX by_note', 'CREATE INDEX by_note ON debit (note)' };
is(cost_in_new_session('f', reset => $rebuild, enough => $cost), $cost, 'an index in another cluster adds no RPC');
is(state_of($db, q{DROP INDEX by_note; SET LOCAL htable_fdw.write_mode = through; INSERT INTO apart VALUES ('g')}), '',
	'... and its DROP does not stop writes');
is(beside(q{INSERT INTO bootstrapped VALUES ('e')}, 'CREATE INDEX by_note ON debit (note)'), '55P03',
	'a build waits for a writer of its own cluster');
$db->do('CREATE INDEX by_note ON debit (note)');
$pg->stop;
$pg->start;
$db = $pg->session;
is(state_of($db, "INSERT INTO $_ VALUES ('h')"), '0A000', "after a restart, $_ cannot bypass the index")
	for qw(bootstrapped respelled);
is(state_of($db, q{INSERT INTO debit VALUES ('h')}), '', 'an unreachable server does not stop the indexed table');
is($db->selectrow_array(q{SELECT count(*) FROM htable_get_connections() WHERE server_name = 'unreachable'}), 0,
	'... since nothing connects to it');
$db->do('DROP INDEX by_note');

# ---- unsent COMMITs ----

sub last_error { return $pg->value('SELECT last_error FROM htable_incomplete_commits') // '' }
sub leave_unsent { $u->refuse(1); $u->transfer; return $pg->run("ALTER SERVER hbase OPTIONS ($_[0])") }

leave_unsent("SET quorum '$servers{respelled}{quorum}'");
$u->refuse(0);
is(state_of($pg->db, 'TABLE credit') . $u->stored, 'debit credit', 'a COMMIT is sent after "quorum" has changed');

leave_unsent("ADD znode_parent '$parent'");
$u->refuse(0);
like(messages_of($pg->db, 'TABLE credit') . $u->stored, qr/lead to another cluster.*debit$/s,
	'... but not to another cluster');
$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '$servers{unreachable}{quorum}', ADD connect_timeout '200ms')");
ok(eventually(sub { last_error() =~ /ZooKeeper/ }), 'a cluster that cannot be located gives its own error');
$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '$ENV{HTABLE_QUORUM}', DROP znode_parent, DROP connect_timeout)");
is(state_of($pg->db, 'TABLE credit') . $u->stored, 'debit credit', 'the original cluster gets the COMMIT');

$pg->run("ALTER SERVER hbase OPTIONS (ADD znode_parent '$parent')");
$u->refuse(1);
$u->transfer;
$pg->stop;
$t->htool(HTableLiar::other_cluster($parent, 'replaced'));
$u->refuse(0);
$pg->start;
is(state_of($pg->db, 'TABLE credit') . $u->stored, '55000debit', 'a new cluster at the same address does not');
$pg->run('SELECT htable_commit_finish(id) FROM htable_incomplete_commits');
is($u->stored, 'debit credit', '... unless a superuser sends it');

$pg->finish;
done_testing();
