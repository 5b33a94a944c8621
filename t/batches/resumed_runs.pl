# resumed_runs.pl - a run of htable_in_batches continues only when its own role asks for that, where it has begun.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(messages_of sqlstate_of);
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('resumed_runs', bare => 1);
my $pg = HTableNode->new('app', HTableUnsent::SETTINGS, synchronous_commit => 'off');
my $gate = HTableGate->for_sandbox;
my %hbase = map { $_ => $t->table($_) } qw(t moved audit);
$gate->watch(qw(Multi Mutate Get ExecService));
$t->htool(map { "create\t$hbase{$_}\td" } qw(t audit));
$t->make_server($pg->db, 'hbase');
my $columns = '(id int, n int CHECK (n >= 0), note text) SERVER hbase';
my $declare = "CREATE FOREIGN TABLE t $columns"
	. " OPTIONS (table_name '$hbase{t}', family 'd', key 'id', encoding 'binary')";
$pg->run($declare,
	'INSERT INTO t SELECT generate_series(1, 2500), 0', 'CREATE TABLE step AS SELECT id, -(id / 2500) AS d FROM t',
	'CREATE ROLE clerk', 'CREATE ROLE other', 'CREATE USER MAPPING FOR PUBLIC SERVER hbase',
	'GRANT ALL ON ALL TABLES IN SCHEMA public TO clerk, other');

sub call_of { my ($sql, $resumes) = @_; return "CALL htable_in_batches(\$\$$sql\$\$" . ($resumes ? ', true)' : ')') }
sub counts { return outcome($pg->db, "SELECT n, count(*) FROM @{[ $_[0] // 't' ]} GROUP BY 1") }
sub runs { return outcome($_[0] // $pg->db, 'SELECT rows_changed, rows_left FROM htable_batch_runs') }
sub session_of { my $db = $pg->session; $db->do("SET ROLE $_[0]"); return $db }

# ---- an error in the last batch ----

my ($clerk, $other) = map { session_of($_) } qw(clerk other);
my $add = 'UPDATE t SET n = n + 1 + 2 * d FROM step WHERE step.id = t.id';
is(outcome($clerk, call_of($add, 1)), 'SQLSTATE 55000', 'nothing can be resumed before a run');
is(outcome($clerk, call_of($add)), 'SQLSTATE 23514', "a batch's error ends the call");
like($clerk->errstr, qr/has changed 2000 rows, and has 500 left.*resume => true/, '... and says how to go on');
is(outcome($clerk, call_of($add)) . ' ' . counts(), 'SQLSTATE 55000 0,500; 1,2000', 'a new call must wait for that');
is(outcome($other, call_of($add, 1)), 'SQLSTATE 55000', 'another role cannot resume it');
is(runs($other) . outcome($other, 'SELECT run FROM htable_batch_keys') . $other->do('DELETE FROM htable_batch_runs'),
	'0E0', '... nor see it, nor give it up');
is(state_of($clerk, q{INSERT INTO htable_batch_keys SELECT id, 9, false, '{}' FROM htable_batch_runs})
	. $clerk->do('UPDATE htable_batch_runs SET rows_left = 0'), '425010E0', 'no privilege lets a role change a run');
is(runs($clerk), '2000,500', 'its own role sees it');

$pg->run('UPDATE step SET d = 0', 'CHECKPOINT');
my $copy = $pg->copy(HTableUnsent::SETTINGS);
like($copy->refusal('SET ROLE clerk') . $copy->refusal(call_of($add, 1)), qr/55000 .*another database/,
	'a copy of the server cannot resume it');
$copy->finish;

$clerk->do('CREATE TRIGGER spy BEFORE UPDATE ON htable_batch_runs FOR EACH ROW'
	. ' EXECUTE FUNCTION suppress_redundant_updates_trigger()');
is(outcome($clerk, call_of($add, 1)), 'SQLSTATE 55000', "a user's trigger does not run as a superuser");
$pg->run('DROP TRIGGER spy ON htable_batch_runs');
is(outcome($clerk, call_of($add, 1)) . ' ' . counts() . runs(), '2500 1,2500', 'resuming changes the other rows');

$pg->run('UPDATE t SET n = 0', 'UPDATE step SET d = -(id / 2500)');
outcome($clerk, call_of($add));
$pg->run('UPDATE step SET d = 0', 'DROP FOREIGN TABLE t', $declare, 'GRANT ALL ON t TO clerk, other');
is(join(' ', map { state_of($clerk, call_of($add, $_)) } 0, 1) . ' ' . counts(), '55000 55000 0,500; 1,2000',
	'a table that is declared again neither repeats nor resumes the run');
$pg->run('DELETE FROM htable_batch_runs', 'UPDATE t SET n = 1');

$pg->run('REVOKE SELECT ON t FROM other', 'GRANT SELECT (n) ON t TO other');
is(outcome($other, call_of('UPDATE t SET n = n + 1')), 'SQLSTATE 42501', 'the caller must be able to read the key');

# ---- other sessions ----

$add = 'UPDATE t SET n = n + 1';
my ($holder, $caller) = map { $pg->session } 1, 2;
$holder->do('BEGIN; UPDATE t SET n = n WHERE id = 1500');
$caller->do(call_of($add), { pg_async => PG_ASYNC });
eventually(sub { $pg->value("SELECT pg_blocking_pids($caller->{pg_pid}) <> '{}'") });
is(outcome($pg->db, call_of($add, 1)), 'SQLSTATE 55006', 'one session at a time works on a run');
is($pg->value("SELECT format('%s of %s', step_done, step_total) FROM htable_stat_activity"
	. " WHERE pid = $caller->{pg_pid}"), '1000 of 2500', 'htable_stat_activity shows its progress');
my $alerts = q{SELECT count(*) FROM htable_alerts a WHERE a::text ~ 'htable_in_batches'};
is($pg->value($alerts), 0, '... and it raises no alert');
$pg->run('DELETE FROM htable_batch_runs');
$holder->do('ROLLBACK');
is(sqlstate_of($caller, sub { $caller->pg_result }) . ' ' . counts(), '55000 1,1500; 2,1000',
	'a run that is given up stops');

$pg->run('UPDATE t SET n = 0');
$holder->do(q{BEGIN; SET LOCAL deadlock_timeout = '1 min'; UPDATE t SET n = n WHERE id = 1900});
$caller->do(call_of($add), { pg_async => PG_ASYNC });
eventually(sub { $pg->value("SELECT pg_blocking_pids($caller->{pg_pid}) <> '{}'") });
$holder->do('UPDATE t SET n = n WHERE id = 1100; COMMIT');
is(sqlstate_of($caller, sub { $caller->pg_result }) . counts(), '1,2500', 'a deadlock only repeats its batch');

my $purge = 'DELETE FROM t WHERE id > 1400';
$holder->do('BEGIN; UPDATE t SET n = n WHERE id = 2450');
$caller->do(q{SET lock_timeout = '200 ms'});
is(outcome($caller, call_of($purge)) . $pg->value($alerts), 'SQLSTATE 55P031', 'an unfinished run raises an alert');
$holder->do('INSERT INTO t VALUES (9000, 1); COMMIT');
is(outcome($caller, call_of($purge)) . ' ' . counts() . runs(), '101 1,1400', 'a DELETE finds its rows anew');

# ---- a COMMIT that is interrupted ----

sub through_gate { return ($gate->run($pg->db, $_[0], $_[1] // sub { }))[0] }

# Crashes the server at the first write that contains 'cut here', of which the request or the answer is lost.
# Earlier writes end first, since one that HBase applies after the restart looks like another program's.
sub crash_in
{
	my ($sql, $lost, $role) = @_;
	my $db = session_of($role // 'NONE');
	$pg->run("ALTER SERVER hbase OPTIONS (ADD hosts '@{[ $gate->hosts ]}')");
	my $cuts = 0;
	$gate->run($db, call_of($sql), sub {
		return if $_[3] !~ /cut here/ && !$cuts;
		return 'answer' if !$cuts++ && $lost eq 'answer';
		$gate->await_answers;
		$pg->crash($db->{pg_pid}) if kill 0 => $db->{pg_pid};
		return 'request';
	});
	return $pg->run('ALTER SERVER hbase OPTIONS (DROP hosts)');
}

my $entries = 'SELECT count(*) FROM htable_incomplete_commits';
my $marked = q{UPDATE t SET n = n + 1, note = CASE id WHEN 1200 THEN 'cut here' END};
my $n = 1;
for my $lost (qw(request answer))
{
	crash_in($marked, $lost);
	like($pg->value('SELECT obstacle FROM htable_incomplete_commits'), qr/htable_in_batches/,
		"after a crash with a lost $lost, the journal has the batch");
	is(outcome($pg->db, q{SELECT alert FROM htable_alerts WHERE alert ~ 'run|commit'}), 'unfinished run',
		'... which raises no alert of its own');
	is(state_of($pg->db, "SELECT htable_commit_$_(id) FROM htable_incomplete_commits"), '55000',
		"... and is kept from htable_commit_$_") for qw(forget finish);
	$n++;
	is(outcome($pg->db, call_of($marked, 1)) . ' ' . counts() . ' ' . $pg->value($entries), "1400 $n,1400 0",
		'... so that resuming changes each row once');
}

crash_in($marked, 'request');
$t->htool(HTableTest::put($hbase{t}, pack('N', 1300), 'd', 'n', pack('N', 50)));
like(messages_of($pg->db, call_of($marked, 1)), qr/Keys: \(id\)=\(1300\)\.$/m,
	'a row that another program has written since is named as unknown');
is(outcome($pg->db, call_of($marked, 1)) . ' ' . counts(), 'SQLSTATE 40003 4,1399; 50,1',
	'... until the run is given up, and all others are changed');
$pg->run('DELETE FROM htable_batch_runs');

crash_in($marked, 'request');
$pg->run('DELETE FROM htable_batch_runs', 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits');
is(counts() . ' ' . $pg->value($entries), '5,1399; 51,1 0', 'the entry of a run that is given up is an ordinary one');

$pg->run('UPDATE t SET n = 0', 'REVOKE ALL ON t FROM clerk', 'GRANT SELECT, UPDATE (n, note) ON t TO clerk');
crash_in($marked, 'request', 'clerk');
is(outcome(session_of('clerk'), call_of($marked, 1)) . ' ' . counts(), '1400 1,1400',
	'the privileges of the statement suffice for resuming');

my $wide = q{UPDATE t SET n = n + 1, note = repeat('x', 70000) || CASE id WHEN 300 THEN 'cut here' ELSE '' END};
crash_in("$wide WHERE id <= 1000", 'request');
is(outcome($pg->db, call_of("$wide WHERE id <= 1000", 1)) . ' ' . counts(), '1000 1,400; 2,1000',
	'wide new values make smaller batches, which the journal can keep');

# ---- a moved table whose trigger writes a shared one ----

$pg->run("CREATE FOREIGN TABLE audit $columns OPTIONS (table_name '$hbase{audit}', family 'd', key 'id')",
	'CREATE TABLE moved (id int PRIMARY KEY, n int)', 'INSERT INTO moved SELECT generate_series(1, 1010), 0',
	"SELECT htable_move('moved', 'hbase', '$hbase{moved}')",
	q{CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql}
		. q{ AS $$BEGIN INSERT INTO audit VALUES (NEW.id, 1, 'cut here'); RETURN NULL; END$$},
	'CREATE TRIGGER note AFTER UPDATE ON moved FOR EACH ROW WHEN (NEW.id = 1005) EXECUTE FUNCTION note()');
crash_in('UPDATE moved SET n = n + 1', 'answer');
is(outcome($pg->db, call_of('UPDATE moved SET n = n + 1', 1)) . ' ' . counts('moved'), 'SQLSTATE 40003 0,10; 1,1000',
	'a batch whose trigger may have written a shared table does not run again');
$pg->run('DELETE FROM htable_batch_runs', 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits');
is(counts('moved') . ' ' . counts('audit'), '1,1010 1,1', '... but is repaired like any COMMIT');

$pg->run('DELETE FROM audit', q{CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql}
		. q{ AS $$BEGIN INSERT INTO audit VALUES (nextval('entries'), 1, 'cut here'); RETURN NULL; END$$},
	'CREATE SEQUENCE entries',
	'CREATE TRIGGER gone AFTER DELETE ON moved FOR EACH ROW WHEN (OLD.id = 1005) EXECUTE FUNCTION note()');
crash_in('DELETE FROM moved', 'answer');
is(outcome($pg->db, call_of('DELETE FROM moved')) . ' ' . counts('audit'), 'SQLSTATE 40003 1,1',
	'nor does such a batch of a DELETE');

$pg->finish;
$t->finish;
done_testing;
