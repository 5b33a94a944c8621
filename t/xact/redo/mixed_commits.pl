# mixed_commits.pl - moved and local tables commit together beside shared ones, wherever their COMMIT is stopped.
#
# Each transfer changes a moved table, two shared tables and usually a local one.  A lock or a proxy holds its COMMIT
# at one step, where a crash or a cancel ends it.  The repair is the recipe of docs/operate/commits.md.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest;
use HTableUnsent;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('mixed_commits', bare => 1);

# Only the sessions that ask for it wait for the standby.  Without one, "on" would mean the same as "local".
my $pg = HTableNode->new('app', HTableUnsent::SETTINGS, backups => 'undecided', synchronous_commit => 'local',
	synchronous_standby_names => '*');
my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}",
	HTableUnsent::SETTINGS, wal_retrieve_retry_interval => '50ms');
$standby->start;
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate Get Scan));
$t->make_server($pg->db, 'hbase', hosts => $gate->hosts);

sub run
{
	for my $sql (@_)
	{
		my ($state, $error) = $gate->run($pg->db, $sql, sub { });
		die "$sql: $error\n" if $state;
	}
	return;
}
sub query { run('DISCARD TEMP', "CREATE TEMP TABLE result AS $_[0]"); return outcome($pg->db, 'TABLE result') }

my %hbase = map { $_ => $t->table($_) } qw(account credit audit);
$t->htool(map { "create\t$hbase{$_}\tcf" } qw(credit audit));
run(q{CALL htable_backup(ttl => '1 day')}, 'CREATE TABLE booked (id int)',
	'CREATE TABLE account (id int PRIMARY KEY, cents int, note text)', 'CREATE INDEX ON account (cents)',
	'INSERT INTO account SELECT generate_series(1, 200), 100',
	"SELECT htable_move('account', 'hbase', '$hbase{account}')");
run("CREATE FOREIGN TABLE $_ (id int, note text) SERVER hbase"
	. " OPTIONS (table_name '$hbase{$_}', family 'cf', key 'id')") for qw(credit audit);
my $index = query('SELECT table_name FROM htable_indexes WHERE foreign_table IS NOT NULL');

my @recipe = do {
	open my $file, '<', "$FindBin::RealBin/../../../docs/operate/commits.md" or die "commits.md: $!\n";
	local $/;
	(readline($file) =~ /^## After a crash\n(.*?)^## /ms)[0] =~ /^```sql\n(.*?)^```/msg;
};

# ---- the ways to hold a COMMIT ----

sub is_waiting_for
{
	my ($event, $pid) = @_;
	return $pg->value("SELECT wait_event = '$event' FROM pg_stat_activity WHERE pid = $pid");
}

sub lock_table
{
	my ($table) = @_;
	my $holder = $pg->session;
	$holder->do("BEGIN; LOCK $table IN SHARE MODE");
	return sub { $holder->ping && $holder->do('ROLLBACK') };
}

sub stop_standby { $standby->stop; return sub { $standby->start } }

sub pause_standby
{
	$standby->run('SELECT pg_wal_replay_pause()');
	eventually(sub { $standby->value('SELECT pg_get_wal_replay_pause_state()') eq 'paused' });
	return sub { $standby->run('SELECT pg_wal_replay_resume()') };
}

# PostgreSQL takes the lock of NOTIFY just before the commit record.  A COMMIT that waits for the standby keeps it.
sub lock_notifications
{
	my ($resume, $holder) = (pause_standby(), $pg->session);
	$holder->do('SET synchronous_commit = remote_apply; INSERT INTO booked VALUES (0); NOTIFY news',
		{ pg_async => PG_ASYNC });
	eventually(sub { is_waiting_for('SyncRep', $holder->{pg_pid}) });
	return sub { $resume->(); HTableTest::sqlstate_of($holder, sub { $holder->pg_result }) };
}

# The outcomes: the transaction has left nothing, or needs the repair, or has committed.
use constant { NOTHING => 0, REPAIR => 1, COMMITTED => 2 };

# A step either loses the `part` of each RPC that matches `rpc`, or `holds` something for which COMMIT `waits`.
my @steps = (
	{ name => 'before the lookup', holds => sub { lock_table('htable_redo') }, waits => 'relation', gives => NOTHING },
	{ name => 'in the lookup', rpc => qr/$hbase{audit}/, gives => NOTHING },
	{ name => 'at the new index entry', rpc => qr/\Q$index\E,/, gives => NOTHING },
	{ name => 'at the log', holds => sub { lock_table('htable_backup.log') }, waits => 'relation', gives => NOTHING },
	{ name => 'before the first shared row', rpc => qr/the credit/, gives => REPAIR },
	{ name => 'between the shared rows', rpc => qr/the audit/, gives => REPAIR },
	{ name => 'before the commit record', holds => \&lock_notifications, waits => 'object', gives => REPAIR,
		cancel_gives => COMMITTED },
	{ name => 'before the moved row', rpc => qr/the debit/, gives => COMMITTED },
	{ name => 'after the moved row', rpc => qr/the debit/, part => 'answer', gives => COMMITTED },
	{ name => 'at the old index entry', rpc => qr/\Q$index\E,/, after => qr/the debit/, gives => COMMITTED });

# COMMIT waits for the standby before it writes the shared tables, and after its commit record.
my @steps_of_standby = (
	{ name => 'in the first wait for the standby', holds => \&stop_standby, waits => 'SyncRep', gives => NOTHING },
	{ name => 'in the last wait for the standby', holds => \&pause_standby, after => qr/the audit/, waits => 'SyncRep',
		gives => COMMITTED });

# Commits, and calls $end with the session's PID at the step.  Returns whether that was reached.
sub commit_until
{
	my ($committer, $step, $end) = @_;
	my ($pid, $is_armed, $has_ended, $release) = ($committer->{pg_pid}, 0, 0);
	my $arm = sub { $is_armed = 1; $release = $step->{holds} && $step->{holds}->() };
	$arm->() if !$step->{after};
	local $gate->{when_quiet} = sub {
		return if !$release || $has_ended || !is_waiting_for($step->{waits}, $pid);
		$has_ended = 1;
		$end->($pid);
		$release->();
	};
	$gate->run($committer, 'COMMIT', sub {
		my $request = $_[3];
		my $is_lost = $is_armed && $step->{rpc} && $request =~ $step->{rpc};
		$arm->() if !$is_armed && $request =~ $step->{after};
		return if !$is_lost;
		$end->($pid) if !$has_ended++;
		return $step->{part} // 'request';
	});
	return $has_ended;
}

my $round = 0;

sub state_of_transfer
{
	return query("SELECT (SELECT count(*) FROM account WHERE id = $round AND cents = 90) AS moved,"
		. " (SELECT count(*) FROM booked WHERE id = $round) AS local,"
		. " (SELECT count(*) FROM (TABLE credit UNION ALL TABLE audit) s WHERE id = $round) AS shared,"
		. ' (SELECT count(*) FROM htable_incomplete_commits WHERE local_rolled_back) AS entries');
}

sub stop_transfer
{
	my ($level, $has_local, $step, $how) = @_;
	my $committer = $pg->session;
	$round++;
	my $booking = $has_local ? "INSERT INTO booked VALUES ($round)" : '';
	my $name = "synchronous_commit = $level, $has_local local rows, $how $step->{name}";
	my ($state, $error) = $gate->run($committer, "SET synchronous_commit = $level; BEGIN; $booking; NOTIFY news;"
		. " UPDATE account SET cents = cents - 10, note = 'the debit' WHERE id = $round;"
		. " INSERT INTO credit VALUES ($round, 'the credit'); INSERT INTO audit VALUES ($round, 'the audit')", sub { });
	die "$error\n" if $state;
	commit_until($committer, $step, sub { $how eq 'crash' ? $pg->crash($_[0]) : kill INT => $_[0] })
		or return fail("$name: the step is reached");

	my $outcome = $step->{"${how}_gives"} // $step->{gives};
	my $whole = "1,$has_local,2,0";
	return is(state_of_transfer(), '0,0,0,0', "$name: nothing is written") if $outcome == NOTHING;
	return is(state_of_transfer(), $whole, "$name: all is written") if $outcome == COMMITTED;
	like(state_of_transfer(), qr/^0,0,\d,1$/, "$name: the moved row is rolled back with the local one");
	run($booking || (), @recipe);
	return is(state_of_transfer(), $whole, '... and the repair completes the transfer');
}

for my $how (qw(crash cancel))
{
	stop_transfer('local', 1, $_, $how) for @steps;
	stop_transfer('off', 1, $_, $how) for @steps;
	stop_transfer('remote_apply', 1, $_, $how) for @steps_of_standby;
}
stop_transfer('on', 1, $_, 'crash') for @steps;
stop_transfer('off', 0, $_, 'crash') for @steps;
is(query(q{SELECT sum(bad) FROM htable_check_table('account', NULL)}), 0, 'the index has all rows');

# ---- a COMMIT of several batches ----

my $large = 'BEGIN; INSERT INTO booked VALUES (-1); INSERT INTO account SELECT generate_series(1001, 11500), 0;'
	. q{ INSERT INTO credit VALUES (-1, 'the credit'); INSERT INTO audit VALUES (-1, 'the audit');}
	. q{ UPDATE account SET note = 'the debit' WHERE id = 1001};
my $rows = 'SELECT (SELECT count(*) FROM account WHERE id > 1000) AS moved, (SELECT count(*) FROM booked WHERE id < 0)';
my $committer = $pg->session;
$gate->run($committer, $large, sub { });
commit_until($committer, { rpc => qr/the audit/ }, sub { kill INT => $_[0] });
like($committer->errstr, qr/Rows written: 1, unknown: 1, not written: 10500\b.*Exclusive tables are rolled back/s,
	'the error of a large COMMIT counts no moved row as written');
is(outcome($committer, 'SELECT outcome, count(*) FROM htable_last_commit() GROUP BY 1 ORDER BY 1'),
	'not written,10500; unknown,1; written,1', '... nor does htable_last_commit');
is(query($rows), '0,0', '... and none is');
run(@recipe);
is(query($rows), '10500,0', '... until the repair writes them');
run(map { "DELETE FROM $_" } 'account WHERE id > 1000', 'credit WHERE id < 0', 'audit WHERE id < 0');
$gate->run($committer, $large, sub { });
commit_until($committer, { rpc => qr/the debit/ }, sub { $pg->crash($_[0]) });
is(query($rows) . ' ' . query('SELECT count(*) FROM htable_incomplete_commits'), '10500,1 0',
	'a crash after its commit record loses no moved row, and needs no repair');

# ---- rows that go from a shared table to a moved one ----

my $archive = 'BEGIN; INSERT INTO account SELECT id, 0, note FROM credit WHERE id > 20000;'
	. q{ DELETE FROM credit WHERE id > 20000; INSERT INTO audit VALUES (-2, 'the audit')};
my $places = 'SELECT (SELECT count(*) FROM account WHERE id > 20000) AS moved,'
	. ' (SELECT count(*) FROM credit WHERE id > 20000)';
run(q{INSERT INTO credit SELECT generate_series(20001, 26000), 'mail'});
$gate->run($committer = $pg->session, $archive, sub { });
commit_until($committer, { rpc => qr/the audit/ }, sub { $pg->crash($_[0]) });
is(query($places), '0,0', 'after a crash, archived rows can be in neither table');
run(@recipe);
is(query($places), '6000,0', '... but the journal has kept them, although they are more than one batch');

run('DELETE FROM account WHERE id > 20000', 'DELETE FROM audit', 'ALTER SERVER hbase OPTIONS (DROP hosts)',
	q{INSERT INTO credit SELECT generate_series(20001, 20070), repeat('x', 1000000)});
is($pg->refusal("$archive; COMMIT") =~ s/ .*//sr . ' ' . query($places), '0A000 0,70',
	'if the journal cannot keep them, nothing is deleted');
like($pg->refusal('BEGIN; INSERT INTO account SELECT id, 0, note FROM credit WHERE id > 20000;'
	. q{ UPDATE credit SET note = '' WHERE id > 20000; COMMIT}), qr/^0A000 .*too large/, '... or overwritten');

$standby->finish;
$pg->finish;
$t->finish;
done_testing;
