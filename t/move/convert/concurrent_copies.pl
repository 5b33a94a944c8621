# concurrent_copies.pl - a move survives crashes and outages, and copies of its database leave its HBase table alone.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(differences hbase_tables leftovers stop_before_switch streaming_standby);
use HTableNode qw(eventually free_port);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('concurrent_copies', bare => 1);
my $pg = HTableNode->new('app', autovacuum => 'off', 'htable_fdw.mirror_database' => '');
my $name = $t->table('t');
my $call = "CALL htable_move_concurrently('t', 'hbase', '$name')";
my $abandon = q{CALL htable_move_abandon('t')};
$t->make_server($pg->db, 'hbase');

sub begin_move
{
	$pg->run('DROP SCHEMA IF EXISTS postgres CASCADE; CREATE SCHEMA postgres');
	hbase_tables($pg->db, $name, 'drops');
	$pg->run('CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE);
		INSERT INTO t SELECT g, g FROM generate_series(1, 99) g');
	return stop_before_switch($pg->db, $pg->session, 't', $call);
}

sub promote { my ($node) = @_; $node->shell('pg_ctl -w promote') or die $node->printed; return $node }

sub in_hbase { return join ' ', hbase_tables($pg->db, $name), scalar(() = $t->htool("dump\t$name")) }

# A copy must refuse the move before and after it has abandoned its own.
sub leaves_hbase_alone
{
	my ($db, $what, $reason) = @_;
	my $before = in_hbase();
	$db->do('DELETE FROM t');
	if ($reason)
	{
		like(messages_of($db, $call), $reason, "$what does not resume the move");
		like(messages_of($db, $abandon), qr/is left in place/, '... but can abandon it');
	}
	like(messages_of($db, $_), qr/already exists/, "$what does not replace the HBase table")
		for $call, "SELECT htable_move('t', 'hbase', '$name')";
	return is(in_hbase() . ' ' . leftovers($db), "$before 0", '... which is unchanged');
}

# ---- copies ----

begin_move();
$pg->db->disconnect;
$pg->session('postgres')->do($_) for 'CREATE DATABASE cloned TEMPLATE app', 'CREATE DATABASE restored';
leaves_hbase_alone($pg->session('cloned'), 'a copied database', qr/is a copy/);
ok($pg->shell('pg_dump -Fc -f dump app; pg_restore --exit-on-error -d restored dump'), 'a dump is restored');
leaves_hbase_alone($pg->session('restored'), 'a restored database');
my $backup = $pg->copy;
leaves_hbase_alone($backup->db, 'a base backup', qr/is a copy/);
$backup->finish;

my $late = promote(streaming_standby($pg));
$pg->run('CREATE TABLE twin AS TABLE t', $call);
leaves_hbase_alone($late->db, 'after the switch, a promoted standby', qr/may have finished/);
$late->finish;
is(differences($pg->db, 't', 'twin'), 0, 'the original has moved its table');

# ---- failover ----

begin_move();
my $successor = promote(streaming_standby($pg));
$pg->run('ALTER TABLE t DROP CONSTRAINT t_v_key');
stop_before_switch($pg->db, $pg->session, 't', $call);
stop_before_switch($successor->db, $successor->session, 't', $call);
leaves_hbase_alone($pg->db, 'after a takeover, the former primary', qr/belongs to another server/);
$successor->run('UPDATE t SET v = -v; CREATE TABLE twin AS TABLE t', $call);
is(differences($successor->db, 't', 'twin'), 0, 'a promoted standby finishes the move');
like($successor->refusal('INSERT INTO t VALUES (0, -1)'), qr/^23505/, '... with an index that the primary has dropped');
$successor->finish;

begin_move();
$successor = promote(streaming_standby($pg));
$pg->run('INSERT INTO t VALUES (100, 100)');
stop_before_switch($pg->db, $pg->session, 't', $call);
like($successor->refusal($call), qr/^XX001 .*failover/s, 'it notices rows of transactions that it lacks');
$successor->run($abandon);
is(hbase_tables($pg->db, $name), 0, '... and may then drop the HBase tables');
$successor->finish;

# ---- an outage ----

begin_move();
$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '127.0.0.1:@{[ free_port() ]}', ADD operation_timeout '1s')");
like($pg->refusal($call), qr/^08/, 'a call fails without HBase');
is($pg->refusal('UPDATE t SET v = -v; TABLE htable_moves'), 'no error', '... but the application does not');
like(messages_of($pg->db, $abandon), qr/WARNING.*htable_drop_table/s, '... and the move can be abandoned');
is(leftovers($pg->db), 0, '... without a trace in PostgreSQL');
$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '$ENV{HTABLE_QUORUM}', DROP operation_timeout)");

# ---- crashes in the switch ----

# The event trigger pauses the switch beyond its deadline.  The rows that it changes there are not yet in HBase.
begin_move();
$pg->run(<<'SQL');
CREATE TABLE down (t int REFERENCES t); CREATE SEQUENCE go; CREATE SEQUENCE deadlines;
CREATE TABLE twin AS SELECT id, -v AS v FROM t WHERE id < 90;
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
	IF EXISTS (SELECT FROM t WHERE id = 99) THEN UPDATE t SET v = -v; DELETE FROM t WHERE id >= 90; END IF;
	LOOP BEGIN
		WHILE NOT (SELECT is_called FROM go) LOOP PERFORM pg_sleep(0.01); END LOOP; RETURN;
	EXCEPTION WHEN lock_not_available THEN PERFORM nextval('deadlines'); END; END LOOP;
END $$;
CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION pause()
SQL

sub waits_for
{
	my ($mover, $event) = @_;
	return eventually(sub {
		$pg->value("SELECT count(*) FROM pg_stat_activity WHERE pid = $mover->{pg_pid} AND wait_event = '$event'");
	}) || die "the move does not wait for $event\n";
}

# Returns a session whose switch is paused, and has outlived its deadline.
sub paused_mover
{
	my $before = $pg->value(q{SELECT nextval('deadlines')});
	my $mover = $pg->session;
	$mover->do($call, { pg_async => PG_ASYNC });
	eventually(sub { $pg->value('SELECT last_value FROM deadlines') > $before }) or die "the switch does not pause\n";
	return $mover;
}

my $mover = paused_mover();
$pg->crash($mover->{pg_pid});
is(outcome($pg->db, 'SELECT count(*), min(v), (SELECT phase FROM htable_moves) FROM t'), '99,1,switch',
	'a crash before the commit record leaves the local table');

$mover = paused_mover();
$pg->run(q{ALTER SYSTEM SET synchronous_standby_names = 'absent'}, 'SELECT pg_reload_conf()', 'CHECKPOINT',
	q{SET synchronous_commit = local; SELECT nextval('go')});
waits_for($mover, 'SyncRep');
$pg->run('ALTER SYSTEM RESET synchronous_standby_names');
$pg->stop('immediate');
$pg->start;
is(join(' ', differences($pg->db, 't', 'twin'), leftovers($pg->db), $pg->value('SELECT id FROM t WHERE v = -7'),
	$pg->value(q{SELECT relkind::text || reltuples FROM pg_class WHERE relname = 't'})), '0 0 7 f99',
	'after the commit record, the last rows are sent from htable_redo');

$pg->run('DROP SCHEMA postgres CASCADE');
$pg->finish;
done_testing();
