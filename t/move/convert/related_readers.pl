# related_readers.pl - moves and parents let the tables of foreign keys be read, also on a standby, and keep the keys.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(streaming_standby);
use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('related_readers', bare => 1);
my $pg = HTableNode->new('app', autovacuum => 'off', 'htable_fdw.mirror_database' => '',
	max_standby_streaming_delay => '3s');
my ($db, $reader) = ($pg->db, $pg->session);
my $name = $t->table('t');
$t->make_server($db, 'hbase');
$pg->run(<<"SQL", "SELECT htable_move('kind', 'hbase', '${name}_kind'), htable_add_parent('kind')");
CREATE TABLE up (id int PRIMARY KEY); CREATE TABLE kind (id int PRIMARY KEY);
CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES up ON DELETE CASCADE, kind int REFERENCES kind,
	boss int REFERENCES t);
CREATE TABLE down (t int REFERENCES t DEFERRABLE INITIALLY DEFERRED); COMMENT ON CONSTRAINT t_up_fkey ON t IS 'kept';
INSERT INTO up VALUES (1), (2); INSERT INTO kind VALUES (1); INSERT INTO t VALUES (1, 1, 1, 1);
INSERT INTO down VALUES (1)
SQL
my $standby = streaming_standby($pg);
my $report = $standby->session;
$report->do('SET htable_fdw.allow_current_rows = on');
$db->do(q{SET statement_timeout = '60s'});

# The reader's plans were made before the change.
$reader->do('PREPARE delete_up (int) AS DELETE FROM up WHERE id = $1; PREPARE insert_down (int) AS INSERT INTO down'
	. ' VALUES ($1); SET plan_cache_mode = force_generic_plan');

sub keys_hold
{
	my @states = map { state_of($reader, "SAVEPOINT s; $_") . ($reader->do('ROLLBACK TO s') && '') || 'ok' }
		'EXECUTE delete_up(2)', 'EXECUTE insert_down(9)', 'EXECUTE insert_down(9); SET CONSTRAINTS ALL IMMEDIATE',
		'EXECUTE delete_up(1); SET CONSTRAINTS ALL IMMEDIATE', 'DELETE FROM kind',
		map {"INSERT INTO t VALUES (2, $_)"} '9, 1, 1', '1, 9, 1', '1, 1, 9', '1, 1, 2';
	return "@states";
}

my $orphans = <<'SQL';
SELECT count(*) FROM (SELECT classid, objid FROM pg_depend UNION SELECT refclassid, refobjid FROM pg_depend
	UNION SELECT classoid, objoid FROM pg_description
	UNION SELECT 'pg_constraint'::regclass, tgconstraint FROM pg_trigger
) AS used (class, id)
WHERE class IN ('pg_trigger'::regclass, 'pg_constraint'::regclass) AND id <> 0
	AND id NOT IN (SELECT oid FROM pg_trigger UNION SELECT oid FROM pg_constraint)
SQL
my $reads = 'SELECT count(*) FROM up, down, kind';

# Waits until the standby has replayed all WAL.  The pruning of any page would cancel a query that runs meanwhile.
sub catch_up
{
	my $lsn = $pg->value(q{SELECT pg_logical_emit_message(true, 'flushed', '')});
	return eventually(sub { $standby->value("SELECT pg_last_wal_replay_lsn() >= '$lsn'") });
}

for my $change ('SELECT 1', "CALL htable_move_concurrently('t', 'hbase', '$name', true)",
	q{SELECT htable_remove_parent('t')}, q{SELECT htable_move_back('t')},
	"SELECT htable_move('t', 'hbase', '${name}_2')", q{SELECT htable_add_parent('t')})
{
	catch_up() or die "the standby lags\n";
	$_->do("BEGIN; $reads") for $report, $reader;
	$reader->do('SELECT FROM up FOR KEY SHARE');
	is(state_of($db, $change), '', "beside readers of the related tables: $change");
	is(keys_hold(), 'ok ok 23503 23503 23503 23503 23503 23503 ok', '... whose later writes obey all keys');
	ok(catch_up(), '... the standby replays it');
	is(outcome($report, $reads), 2, '... and cancels no report');
	$_->do('ROLLBACK') for $reader, $report;
	is($pg->value($orphans), 0, '... and the catalogs keep nothing of the former keys');
}
is($pg->value(q{SELECT count(*) FROM pg_description WHERE description = 'kept'}), 1, "a key's comment has survived");

$reader->do('BEGIN; DELETE FROM up WHERE false');
like($pg->refusal(q{SET LOCAL lock_timeout = 50; SELECT htable_remove_parent('t')}), qr/^55P03/, 'writers are awaited');
$reader->do('ROLLBACK');

# The lock holds the dump up between its locks and its reading of the triggers.
$pg->run(q{SELECT htable_remove_parent('t')}, 'CREATE TABLE last ()');
$reader->do('BEGIN; LOCK last');
$pg->shell('pg_dump -U postgres --schema-only -f dump.sql app >/dev/null 2>&1 &');
eventually(sub { $pg->value('SELECT count(*) FROM pg_locks WHERE NOT granted') }) or die "the dump does not wait\n";
like($pg->refusal("SET LOCAL lock_timeout = 200; SELECT htable_$_('t')"), qr/^55P03/,
	"htable_$_ waits for a dump, which would lose the key") for qw(add_parent move_back);
$reader->do('ROLLBACK');

$reader->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$pg->run('CREATE TABLE late (id int PRIMARY KEY REFERENCES late)');
is(state_of($reader, "SELECT htable_move('late', 'hbase', '${name}_late')"), '40001',
	'a key that is newer than the snapshot fails the move');
$reader->do('ROLLBACK');

$pg->run('CREATE TABLE one (id int PRIMARY KEY); CREATE TABLE many (one int REFERENCES one INITIALLY DEFERRED)');
like($pg->refusal("INSERT INTO many VALUES (9); SELECT htable_move('one', 'hbase', '${name}_one')"), qr/^55006/,
	'no move drops a key whose checks are pending');

$_->finish for $standby, $pg;
done_testing();
