# redo_worker.pl - a committed transaction reaches HBase without a statement, and meanwhile holds up nothing else.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(messages_of sqlstate_of);
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('redo_worker', bare => 1);
my $u = HTableUnsent->new($t, max_connections => 12, max_worker_processes => 4, max_wal_senders => 1,
	max_logical_replication_workers => 0, autovacuum_max_workers => 1);
my $pg = $u->{pg};
my $workers = q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'htable_fdw finisher'};

sub arrives { return ok(eventually(sub { $u->stored eq 'debit credit' }), $_[0]) }
sub admin { return $pg->session('postgres') }
sub attempts { return $pg->value('SELECT max(attempts) FROM htable_incomplete_commits') }

# Leaves a transfer unsent in a stopped server, while HBase accepts writes again.
sub strand_and_crash
{
	my ($db, %settings) = @_;
	$pg->run(map { "ALTER SYSTEM SET $_ = $settings{$_}" } keys %settings);
	$u->refuse(1);
	$u->transfer($db);
	$pg->stop('immediate');
	$u->refuse(0);
	return $pg->start;
}

# ---- the worker ----

$u->refuse(1);
like($u->transfer, qr/WARNING:  the transaction has committed.*retried automatically/s, 'COMMIT warns');
eventually(sub { attempts() > 2 });
like(outcome($pg->db, q{SELECT age BETWEEN '1 s' AND '1 h', last_error FROM htable_incomplete_commits}),
	qr/^1,.*Timestamp for KV out of range/, 'the view shows the age, the attempts and the last error');
$pg->run('CREATE ROLE stranger');
is($pg->value('SET LOCAL ROLE stranger; SELECT count(last_error) FROM htable_commit_attempts('
	. $pg->value('SELECT id FROM htable_incomplete_commits') . ')'), 0, '... but not to other roles');
for my $object ('SYSTEM', 'DATABASE app')
{
	$u->refuse(1);
	$u->transfer if $object ne 'SYSTEM';
	$pg->run("ALTER $object SET htable_fdw.read_only = on", 'SELECT pg_reload_conf()');
	eventually(sub { $pg->value('SELECT last_error FROM htable_incomplete_commits') =~ /read_only/ });
	$u->refuse(0);
	my $before = attempts();
	eventually(sub { attempts() > $before });
	is($u->stored, 'debit', "the worker obeys read_only of the $object");
	$pg->run("ALTER $object RESET htable_fdw.read_only", 'SELECT pg_reload_conf()');
	arrives('... and sends the rest by itself afterwards');
}
ok(eventually(sub { $pg->value($workers) == 0 }), 'it exits when it is done');

$pg->run('CREATE DATABASE second');
$u->declare($pg->session('second'));
strand_and_crash($pg->session('second'));
admin();
arrives('after a crash, one connection to another database suffices');

strand_and_crash($pg->session('second'), max_worker_processes => 1);
my $bystander = admin();
ok(eventually(sub { $bystander->do('SELECT'); $u->stored eq 'debit credit' }),
	'with one free process, its transactions do');
strand_and_crash($pg->db, max_worker_processes => 0);
$pg->session->do('SELECT');
is($u->stored, 'debit', 'without a free process, a login does not contact HBase');
is($pg->value("SELECT note FROM credit WHERE k = '$u->{key}'"), 'cut here', '... but a statement that needs the rows');
like(messages_of($pg->session, 'TABLE debit'), qr/WARNING.*other databases.*max_worker_processes/s,
	'... and each session learns that other databases were not searched');
$pg->run('ALTER SYSTEM RESET max_worker_processes');
$pg->stop;
$pg->start;

$pg->run(q{ALTER SYSTEM SET synchronous_standby_names = 'absent'}, 'SELECT pg_reload_conf()');
my $committer = $pg->session;
eventually(sub { $committer->selectrow_array('SHOW synchronous_standby_names') });
$pg->run('CHECKPOINT');
$committer->do($u->transfer_sql, { pg_async => PG_ASYNC });
my $waiting = q{FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type};
eventually(sub { $pg->value("SELECT pg_cancel_backend(pid) $waiting = 'client backend'") });
$committer->pg_result;
eventually(sub { $pg->value("SELECT pid $waiting = 'htable_fdw finisher'") });
is(state_of($pg->db, q{SET LOCAL lock_timeout = '30s'; SELECT htable_commit_forget(id) FROM htable_incomplete_commits}),
	'', 'a worker that waits for a standby does not keep an operator from forgetting the COMMIT');
$pg->run('ALTER SYSTEM RESET synchronous_standby_names', 'SELECT pg_reload_conf()');
eventually(sub { $pg->value($workers) == 0 });
is($u->stored, '', '... and then sends nothing');
$committer->disconnect;

# ---- an outage of one table ----

my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate));
$t->make_server($pg->db, 'gated', hosts => $gate->hosts);
$pg->run(qq{CREATE FOREIGN TABLE far (k text OPTIONS (column ':key') COLLATE "C", note text) SERVER gated}
	. " OPTIONS (table_name '$u->{hbase}{credit}', family 'cf', row_marker 'cf:_', exclusive 'on')");
sub lose { return $_[3] =~ /cut here/ ? 'request' : undef }
sub serve { return $gate->run($pg->db, 'SELECT pg_sleep(0.1)', $_[0]) }

# Commits a transfer whose first write hangs, and cancels the wait.
sub strand_by_cancel
{
	my ($db, $key) = ($pg->session, ++$u->{key});
	$gate->run($db, "INSERT INTO far VALUES ('$key', 'cut here'); INSERT INTO debit VALUES ('$key')",
		sub { lose(@_) && kill(INT => $db->{pg_pid}) && 'hang' });
	$db->disconnect;
	return eventually(sub { $pg->value($workers) });
}

strand_by_cancel();
$pg->db->disconnect;
is(state_of(admin(), 'CREATE DATABASE copied TEMPLATE app'), '', 'a worker that waits for HBase yields its database');
ok(eventually(sub { serve(sub { }); $u->stored eq 'debit credit' }), '... and its successor sends the rows');
strand_by_cancel();
ok($pg->stop('fast'), 'it does not hold up a shutdown');
$pg->start;
ok(eventually(sub { serve(sub { }); $u->stored eq 'debit credit' }), '... and sends the rows after the restart');

$pg->run(q{ALTER SERVER gated OPTIONS (operation_timeout '3s')});
strand_by_cancel();
eventually(sub { serve(\&lose); $u->stored eq 'debit' });
is(state_of($pg->db, "UPDATE debit SET note = 'free' WHERE k = '$u->{key}'"), '',
	"an unavailable table does not keep back the COMMIT's other table");

my @readers = map { $pg->session } 1 .. 5;
my $before = attempts();
$_->do("SELECT FROM credit WHERE k = '$u->{key}'", { pg_async => PG_ASYNC }) for @readers;
eventually(sub { serve(\&lose); !grep { !$_->pg_ready } @readers });
my @states = map { my $db = $_; sqlstate_of($db, sub { $db->pg_result }) } @readers;
is(scalar(grep { /^08/ } @states), 5, 'readers of the missing row fail') or diag("@states");
cmp_ok(attempts() - $before, '<', 4, '... after one attempt for all of them');
$_->disconnect for @readers;
eventually(sub { serve(sub { }); $u->entries == 0 });

$u->refuse(1);
my ($said, $commits) = ('', 0);
$said = messages_of($pg->db, "INSERT INTO credit VALUES ('a$commits'), ('b$commits')")
	while $said !~ /^ERROR/ && ++$commits < 200;
like($said, qr/too many committed transactions/, "a table that keeps failing refuses its ${commits}th COMMIT");
is(messages_of($pg->db, q{INSERT INTO debit VALUES ('a'), ('b')}), '', '... while other tables commit');
$u->refuse(0);
ok(eventually(sub { $u->entries == 0 }), '... and all its COMMITs arrive');

$pg->finish;
$t->finish;
done_testing;
