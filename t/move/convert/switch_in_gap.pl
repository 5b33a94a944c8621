# switch_in_gap.pl - a switch that gets no locks names the sessions, keeps its copy current, and ends in the first gap.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(await_switch differences result_of);
use HTableMove qw(value);
use HTableTest qw(wait_for);
use Test::More;

my $t = HTableTest->begin('switch_in_gap');
my ($db, $mover, $reader, @writers) = map { $t->connect } 1 .. 11;
$_->do(q{SET client_min_messages = warning}) for $db, $mover, @writers;
$mover->do('SET client_min_messages = notice');
my $name = $t->table('t');
my $warnings = '';
local $SIG{__WARN__} = sub { $warnings .= shift };
$mover->{PrintWarn} = 1;
$db->do('CREATE TABLE up (id int PRIMARY KEY); CREATE TABLE t (id bigint PRIMARY KEY, up int REFERENCES up, n int);'
	. ' CREATE INDEX ON t (up); INSERT INTO t SELECT g, NULL, 0 FROM generate_series(1, 3000) g;'
	. ' CREATE TABLE twin AS TABLE t; CREATE TABLE pause ()');

sub log_is_applied
{
	$db->do('UPDATE t SET n = n + 1; UPDATE twin SET n = n + 1');
	return wait_for(60, sub { value($db, 'SELECT keys_waiting FROM htable_moves') == 0 });
}

sub warnings
{
	$mover->pg_ready if $mover->{pg_async_status} == 1;
	return scalar(() = $warnings =~ /^WARNING: .* finds no moment to lock it/mg);
}

sub blockers { return value($db, q{SELECT array_to_string(blocking_pids, ' ') FROM htable_moves}) }

await_switch($reader, $mover, 't', "CALL htable_move_concurrently('t', 'hbase', '$name')");
is(blockers(), $reader->{pg_pid}, 'the view names a long report');
ok(log_is_applied(), '... during which the log is applied');
ok(wait_for(120, sub { !warnings() && $warnings =~ /still waiting.*\n.*in its way: $reader->{pg_pid}\./ }),
	'... and which a notice names');

$writers[1]->do('BEGIN; SELECT FROM pg_depend, up LIMIT 0');
$reader->do('COMMIT');
is(blockers(), $writers[1]{pg_pid}, 'the view names a dump of only a related table');
$writers[0]->do('BEGIN; ANALYZE up');
$writers[1]->do('COMMIT');
is(blockers(), $writers[0]{pg_pid}, '... and maintenance of a related table');
ok(log_is_applied() && log_is_applied(), '... during which the log is applied as well');

# Slow attempts use up the time for which the switch may hold up the application.
$db->do(<<'SQL');
CREATE TABLE slow AS SELECT 1;
CREATE FUNCTION stall() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(500) FROM public.slow; END';
CREATE EVENT TRIGGER stall ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION stall()
SQL
$writers[0]->do('COMMIT');
ok(wait_for(900, \&warnings), 'after 30 s of failed attempts, the switch warns');

# Each writer holds one table for long, and then wants the other.
for my $i (0 .. $#writers)
{
	my ($first, $second) = $i % 2 ? qw(t up) : qw(up t);
	$writers[$i]->do("DO \$\$ BEGIN WHILE NOT EXISTS (TABLE pause) LOOP DELETE FROM $first WHERE false;"
		. " PERFORM pg_sleep(1 + random()); DELETE FROM $second WHERE false; COMMIT; END LOOP; END \$\$",
		{ pg_async => PG_ASYNC });
}
wait_for(60, sub { blockers() eq join ' ', sort { $a <=> $b } map { $_->{pg_pid} } @writers });
$db->do('DELETE FROM slow');
is(scalar(grep { $db->do('SELECT pg_sleep(0.02)') && value($db, "SELECT pg_blocking_pids($mover->{pg_pid}) <> '{}'") }
	1 .. 600), 0, '... queues no more beside writers that never rest');
ok(log_is_applied(), '... and goes on applying the log');

$db->do('INSERT INTO pause DEFAULT VALUES');
is(join(' ', map { result_of($_) } @writers, $mover), join(' ', ('done') x (@writers + 1)), 'a pause ends the move');
is(differences($db, 't', 'twin'), 0, '... with all changes');
is(warnings(), 1, '... after one warning');

$db->do('DROP FOREIGN TABLE t');
done_testing();
