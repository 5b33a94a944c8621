# concurrent_locks.pl - a move's locks make no transaction fail or wait for long, and the move gets them in the end.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(await_switch differences hbase_tables result_of stop_before_switch);
use HTableMove qw(value);
use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('concurrent_locks');
my ($db, $mover, @clients) = map { $t->connect } 1 .. 6;
$_->do(q{SET client_min_messages = error; SET search_path = s, public}) for $db, $mover, @clients;
my $name = $t->table('t');
my $call = "CALL htable_move_concurrently('t', 'hbase', '$name')";

sub start_over
{
	$db->do('DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s');
	hbase_tables($db, $name, 'drops');
	return $db->do(
		'CREATE TABLE up (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES up, n int);'
		. ' INSERT INTO t SELECT g, NULL, 0 FROM generate_series(1, 100) g; CREATE TABLE twin AS TABLE t');
}

# Moves the table while each client repeats its transaction.  Returns the results of the move and of the clients.
sub move_beside
{
	my @bodies = @_;
	start_over();
	$clients[$_]->do("DO \$\$ BEGIN LOOP $bodies[$_]; COMMIT; END LOOP; END \$\$", { pg_async => PG_ASYNC })
		for 0 .. $#bodies;
	my $result = state_of($mover, $call) || 'moved';
	$db->do("SELECT pg_cancel_backend($_->{pg_pid})") for @clients[ 0 .. $#bodies ];
	return join ' ', $result, map { substr result_of($_), 0, 5 } @clients[ 0 .. $#bodies ];
}

my $in_any_order = 'IF random() < 0.5 THEN PERFORM FROM t; ELSE DELETE FROM up; END IF; PERFORM pg_sleep(0.01);'
	. ' PERFORM FROM t; DELETE FROM up';
is(move_beside(($in_any_order) x 3), 'moved 57014 57014 57014', 'transactions may use related tables in any order');
is(move_beside('DELETE FROM up; PERFORM pg_sleep(0.7)'), 'moved 57014', '... or follow each other without a gap');
is(move_beside('FOR i IN 1 .. 11 LOOP UPDATE twin SET n = n + 1; UPDATE t SET n = n + 1; END LOOP') . ' '
	. differences($db, 't', 'twin'), 'moved 57014 0', '... or change many rows');

# ANALYZE stands for a long VACUUM.
for my $busy (qw(t up))
{
	start_over();
	await_switch($db, $mover, 't', $call);
	$clients[0]->do("BEGIN; ANALYZE $busy");
	$db->do('COMMIT');
	wait_for(60, sub { value($db, "SELECT $clients[0]{pg_pid} = ANY (pg_blocking_pids($mover->{pg_pid}))") });
	is(value($db, "SELECT count(*) FROM pg_locks WHERE pid = $mover->{pg_pid} AND granted"
		. q{ AND relation IN ('t'::regclass, 'up'::regclass)}), 0, "the move holds no table while $busy is maintained");
	is(state_of($clients[0], 'ANALYZE t, up; COMMIT') . result_of($mover), 'done', '... and causes no deadlock');
}

# The trigger stands for a region server that is silent during the first attempt.
start_over();
await_switch($db, $mover, 't', $call);
$db->do(<<'SQL');
CREATE SEQUENCE attempts;
CREATE FUNCTION stall() RETURNS event_trigger LANGUAGE plpgsql
	AS $$ BEGIN PERFORM pg_sleep(500) WHERE nextval('s.attempts') = 1; END $$;
CREATE EVENT TRIGGER stall ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION stall(); COMMIT
SQL
wait_for(60, sub { value($db, 'SELECT is_called FROM attempts') });
is(state_of($db, q{SET lock_timeout = '20s'; DELETE FROM up}) . result_of($mover), 'done',
	'a slow switch is tried again');

start_over();
$mover->do(q{SET lock_timeout = '50ms'});
await_switch($db, $mover, 't', $call);
$db->do('SELECT pg_sleep(1); ALTER TABLE t ADD CHECK (n >= 0); SELECT pg_sleep(1); COMMIT');
is(result_of($mover) . value($mover, 'SHOW lock_timeout'), 'done50ms', 'lock_timeout does not end a move that waits');
$mover->do('RESET lock_timeout');

# The trigger keeps a step from ending.
start_over();
stop_before_switch($db, $mover, 't', $call);
$db->do(<<"SQL");
CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
CREATE TRIGGER pause AFTER DELETE ON @{[ value($db, 'SELECT ftrelid::regclass FROM pg_foreign_table') ]}
	EXECUTE FUNCTION pause();
UPDATE t SET n = 1; SELECT pg_advisory_lock(1)
SQL
$mover->do($call, { pg_async => PG_ASYNC });
wait_for(60, sub { value($db, "SELECT pg_backend_pid() = ANY (pg_blocking_pids($mover->{pg_pid}))") });
is(state_of($db, q{SET LOCAL lock_timeout = '5s'; ALTER TABLE t ADD FOREIGN KEY (up) REFERENCES up}), '',
	'ALTER TABLE does not wait for a step while it holds up writers');
$db->do('SELECT pg_advisory_unlock(1)');
is(result_of($mover), 'done', '... and the move goes on');

start_over();
done_testing();
