# snapshot_failures.pl - with the option mvcc, no snapshot shows half of a COMMIT that stalls, fails or is cut short by
# a crash.  A standby, which has no snapshots, refuses to read unless a setting allows it.
#
# The writer's server leads through a proxy.  Readers use other foreign tables, which do not.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('snapshot_failures', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off');
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate));
$t->make_server($pg->db, $_) for qw(gated direct);
$t->htool(map { "create\t" . $t->table($_) . "\td" } qw(debit credit shared));
for my $name (qw(debit credit shared))
{
	$pg->run("CREATE FOREIGN TABLE $name$_->[0] (id int, note text OPTIONS (column 'd:_', element '1')) SERVER $_->[1]"
		. " OPTIONS (table_name '@{[ $t->table($name) ]}', key 'id', encoding 'postgres', row_marker 'd:_'"
		. ($name eq 'shared' ? ')' : q{, exclusive 'on')})) for [ '', 'gated' ], [ '_seen', 'direct' ];
	$pg->run("INSERT INTO $name VALUES (1, '$name 0')");
}

# The background worker is read-only, so that the test decides when a COMMIT is finished.
$ENV{PGOPTIONS} .= ' -c htable_fdw.read_only=off';
$pg->run('ALTER DATABASE app SET htable_fdw.read_only = on',
	"ALTER SERVER gated OPTIONS (hosts '@{[ $gate->hosts ]}', rpc_timeout '1s')");

my ($round, $writer) = (0);
my $both = 'SELECT substr(d.note, 7) AS d, substr(c.note, 8) AS c FROM debit_seen d, credit_seen c';

sub begin_snapshot
{
	my $db = $pg->session;
	$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	return $db;
}

# Updates the tables, and returns the SQLSTATE of COMMIT.  The first write of the last table gets no response.  When it
# is repeated, the others have had a second, and $then decides.
sub commit_with_stall
{
	my ($then, @tables) = @_;
	my $attempts = 0;
	$round++;
	$gate->run($writer = $pg->session, join('; ', 'BEGIN', map {"UPDATE $_ SET note = '$_ $round'"} @tables), sub { });
	return ($gate->run($writer, 'COMMIT',
		sub { $_[3] !~ /$tables[-1] $round/ ? undef : $attempts++ == 0 ? 'hang' : $then->() }))[0];
}

sub read_through_gate
{
	my ($db) = @_;
	$gate->run($db, "CREATE TEMP TABLE result AS $both", sub { });
	return outcome($db, 'TABLE result');
}

my ($old, $new, @seen) = (begin_snapshot(), $pg->session);
commit_with_stall(sub {
	return if @seen;
	@seen = map { state_of($new, "SET LOCAL statement_timeout = '50ms'; SELECT FROM credit_seen $_") } '',
		'FOR UPDATE SKIP LOCKED';
	push @seen, outcome($old, "SET LOCAL statement_timeout = '500ms'; $both");
	$new->do("CREATE TEMP TABLE result AS $both", { pg_async => PG_ASYNC });
	return;
}, qw(debit credit));
is("@seen[ 0, 1 ]", '57014 57014', 'a snapshot that sees a COMMIT waits for its last table');
$new->pg_result;
is(outcome($new, 'TABLE result'), '1,1', '... and then finds all rows');
is($seen[2], '0,0', 'an older snapshot does not wait, and sees none');

$old = begin_snapshot();
commit_with_stall(sub { kill INT => $writer->{pg_pid}; 'hang' }, qw(debit credit));
is(read_through_gate($pg->session) . ' ' . outcome($old, $both), '2,2 1,1',
	'an unsent COMMIT shows whole or not at all');

commit_with_stall(sub { $pg->crash($writer->{pg_pid}); 'request' }, qw(debit credit));
$old = begin_snapshot();
is($pg->value('SELECT count(*) FROM htable_incomplete_commits'), 1, 'a crash leaves half of a COMMIT');
is(read_through_gate($old), '3,3', '... and a snapshot from before its replay sees all of it');

# If the write of a shared table fails, only the journal has the exclusive rows, and a user finishes the commit.
$old->do('COMMIT');
commit_with_stall(sub { $pg->crash($writer->{pg_pid}); 'request' }, qw(debit shared));
$old = begin_snapshot();
$gate->run($pg->session, 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits', sub { });
is(outcome($old, $both) . ' ' . outcome($pg->session, $both), '3,3 4,3', 'htable_commit_finish leaves images');

# Images survive a clean restart, and must then not pass for newer ones.
$gate->run($pg->session, "UPDATE credit SET note = 'credit $_'", sub { }) for 5 .. 7;
$pg->stop;
$pg->start;
$old = begin_snapshot();
$gate->run($pg->session, q{UPDATE credit SET note = 'credit 8'}, sub { });
is(outcome($old, $both), '4,7', 'snapshots work after a restart');

$pg->run(<<"SQL");
CREATE TABLE event (id int, note text) PARTITION BY RANGE (id);
CREATE TABLE hot PARTITION OF event FOR VALUES FROM (100) TO (200);
CREATE FOREIGN TABLE cold PARTITION OF event FOR VALUES FROM (0) TO (100) SERVER direct
	OPTIONS (table_name '@{[ $t->table('debit') ]}', key 'id', encoding 'postgres', row_marker 'd:_', exclusive 'on',
		past_reads 'allow');
ALTER FOREIGN TABLE cold ALTER note OPTIONS (column 'd:_', element '1');
CREATE INDEX ON hot (id);
INSERT INTO hot VALUES (100)
SQL
my $standby = $pg->standby;
my $reader = $standby->session;
my $repeatable = 'BEGIN ISOLATION LEVEL REPEATABLE READ';
my $parallel = 'SET LOCAL parallel_setup_cost = 0; SET LOCAL min_parallel_table_scan_size = 0';
for my $sql ($both, 'SELECT note FROM debit_seen WHERE id = 1', 'SELECT count(*) FROM debit_seen',
	'SELECT max(id) FROM debit_seen', 'SELECT note FROM generate_series(1, 2) id JOIN debit_seen USING (id)',
	"$parallel; TABLE debit_seen", 'TABLE event', "$repeatable; $both")
{
	like(state_of($reader, $sql) . $reader->errstr, qr/^0A000.*on a standby/, "a standby refuses $sql");
}
my ($setting) = $reader->errstr =~ /HINT: .*(htable_fdw\.\w+)/s;
$reader->do('ROLLBACK');
is(messages_of($reader, "$repeatable; TABLE shared_seen; COMMIT"), '', '... but not a table without mvcc');
is(outcome($reader, 'SELECT id FROM event ORDER BY id DESC LIMIT 1'), 100, '... nor a partition that it does not open');
is(state_of($reader, "EXPLAIN $both"), '', '... nor a plan');
is(state_of($reader, 'SET LOCAL htable_fdw.as_of = 1000; TABLE cold'), '', '... nor time travel');
is(messages_of($reader, "SET $setting = on; $both"), '', 'with the setting of the hint, it reads without a warning');
is(outcome($reader, "$repeatable; $both"), '4,8', '... also in REPEATABLE READ');
$reader->do('ROLLBACK');
is(outcome($reader, 'SELECT images FROM htable_mvcc'), 0, 'it has the view');

$standby->finish;
$pg->finish;
done_testing();
