# drops_and_restores.pl - no DROP loses a committed row, and a copy of the data directory sends none by itself.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest qw(messages_of now_ms sqlstate_of);
use HTableUnsent;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('drops_and_restores', bare => 1);
my $u = HTableUnsent->new($t, wal_keep_size => '1GB');
my $pg = $u->{pg};
my %settings = HTableUnsent::SETTINGS;

# ---- DROP ----

$pg->run('CREATE DATABASE doomed');
for my $drop ('SERVER hbase CASCADE', 'EXTENSION htable_fdw CASCADE', 'SCHEMA public CASCADE', 'DATABASE doomed')
{
	my $db = $pg->session('doomed');
	$db->do('CREATE SCHEMA IF NOT EXISTS public');
	$u->declare($db);
	$u->refuse(1);
	$u->transfer($db);
	$t->make_server($db, 'unused');
	is(state_of($db, 'BEGIN; ALTER SERVER hbase RENAME TO renamed; CREATE USER MAPPING FOR pg_monitor SERVER renamed;'
		. ' DROP USER MAPPING FOR pg_monitor SERVER renamed; DROP SERVER unused CASCADE; ROLLBACK'), '',
		'a RENAME of the server is not taken for its DROP');
	is(state_of($db, 'BEGIN; ALTER SERVER hbase RENAME TO renamed; CREATE ROLE leaver;'
		. ' CREATE USER MAPPING FOR leaver SERVER renamed; DROP OWNED BY leaver'), '', '... nor by DROP OWNED');
	like(messages_of($db, 'ALTER SERVER renamed OWNER TO leaver; DROP OWNED BY leaver CASCADE') . $db->state,
		qr/out of range.*55006$/s, "... which is refused with HBase's reason if the role owns the server");
	$db->do('ROLLBACK');
	like($db->selectrow_array('SELECT last_error FROM htable_incomplete_commits'), qr/out of range/,
		'... and makes no attempt without the user mapping');
	is(state_of($db, 'DROP SERVER unused CASCADE'), '', 'a DROP that strands nothing succeeds');
	$db = $pg->db if $drop =~ /DATABASE/;
	like(messages_of($db, "DROP $drop") . $db->state, qr/out of range.*htable_commit_forget\(\d+\).*"doomed".*55006$/s,
		"DROP $drop fails with the reason and the remedy");
	$u->refuse(0);
	is(state_of($db, "DROP $drop") . $u->stored, 'debit credit', '... or first sends the rows');
}

$pg->run('CREATE DATABASE doomed', 'CREATE ROLE leaver SUPERUSER');
my $admin = $u->declare($pg->session('doomed'));
$admin->do($_) for 'CREATE USER MAPPING FOR leaver SERVER hbase',
	q{CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN SET LOCAL jit = off; END'},
	'CREATE EVENT TRIGGER audit ON ddl_command_start EXECUTE FUNCTION audit()';
$u->refuse(1);
$u->transfer($admin);
for my $drop ('OWNED BY leaver', 'USER MAPPING FOR leaver SERVER renamed')
{
	is(state_of($admin, "BEGIN; ALTER SERVER hbase RENAME TO renamed; DROP $drop"), '',
		"an event trigger does not make DROP $drop a DROP of the server");
	like(messages_of($admin, 'DROP SERVER renamed CASCADE'), qr/out of range/, '... which is still refused');
	$admin->do('ROLLBACK');
}
$admin->do('DROP EXTENSION plpgsql CASCADE; SET ROLE leaver; CREATE EXTENSION plpgsql; RESET ROLE;'
	. ' ALTER EXTENSION plpgsql ADD SERVER hbase');
like(messages_of($admin, 'DROP OWNED BY leaver CASCADE'), qr/out of range/,
	"DROP OWNED tries to send the rows if the server is a member of the role's extension");
$u->refuse(0);
$pg->run('DROP DATABASE doomed WITH (FORCE)', 'DROP ROLE leaver');

# The reader has its turn first, and its worker needs the table htable_redo, which the DROP has locked.
$pg->run('CREATE DATABASE doomed');
my ($dropper, $open, $reader) = ($u->declare($pg->session('doomed')), $pg->session('doomed'), $pg->session);
$u->refuse(1);
$u->transfer($dropper);
$open->do(q{BEGIN; SELECT FROM debit WHERE k = 'none'});
$dropper->do('DROP EXTENSION htable_fdw CASCADE', { pg_async => PG_ASYNC });
eventually(sub { $pg->value("SELECT pg_blocking_pids($dropper->{pg_pid}) <> '{}'") });
$reader->do('TABLE credit', { pg_async => PG_ASYNC });
eventually(sub { $pg->value(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event ~* 'WorkerShutdown'}) });
$u->refuse(0);
$open->do('COMMIT');
ok(eventually(sub { $dropper->pg_ready && $reader->pg_ready }), 'DROP does not deadlock with another database');
is(join('', map { my $db = $_; sqlstate_of($db, sub { $db->pg_result }) } $dropper, $reader) . $u->stored,
	'debit credit', '... and both statements succeed');
$pg->run('DROP DATABASE doomed WITH (FORCE)');

$pg->run('CREATE DATABASE doomed');
$u->refuse(1);
$u->transfer($u->declare($pg->session('doomed')));
$pg->preload(0);
is(state_of($pg->session('doomed'), 'DROP SERVER hbase CASCADE'), '55006', 'DROP SERVER loads the library by itself');
$pg->preload(1);
$pg->session('doomed')->do('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
is(state_of($pg->db, 'DROP DATABASE doomed'), '', 'the worker does not hold up DROP DATABASE');

$pg->run('CREATE DATABASE doomed');
my $late = $u->declare($pg->session('doomed'));
$pg->db->do('DROP DATABASE doomed', { pg_async => PG_ASYNC });
eventually(sub { $late->selectrow_array(q{SELECT count(*) FROM pg_locks WHERE classid = 'pg_database'::regclass}) });
$u->transfer($late);
$late->disconnect;
is(sqlstate_of($pg->{db}, sub { $pg->{db}->pg_result }), '55006', 'a COMMIT cannot slip in behind that check');
$pg->run('ALTER DATABASE doomed ALLOW_CONNECTIONS false');
$pg->stop;
$u->refuse(0);
$pg->start;
is(state_of($pg->db, 'DROP DATABASE doomed') . $u->stored, 'debit credit', 'a closed database is searched, too');
$u->refuse(1);

# ---- copies ----

my ($older, $delayed) =
	map { $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}", %settings) } 1, 2;
$older->start;
my $first = $u->{key} + 1;
$u->transfer for 1 .. 3;
my $lsn = $pg->value(q{SELECT pg_create_restore_point('target')});
$pg->run('SELECT pg_switch_wal()');
eventually(sub { $older->value("SELECT pg_last_wal_replay_lsn() >= '$lsn'") });
# A standby does not wait for an entry in its first second.
eventually(sub { $older->value(q{SELECT min(age) > '1 s' FROM htable_incomplete_commits}) });
$older->run('SET htable_fdw.allow_current_rows = on');
my $began = now_ms();
like(messages_of($older->db, 'TABLE credit UNION ALL TABLE credit'), qr/may lack rows/, 'a standby warns');
cmp_ok(now_ms() - $began, '<', 20_000, '... after one wait for all entries');

my %copies = ('a base backup' => $pg->base_backup(%settings), 'a point-in-time recovery' => $delayed);
$delayed->shell('echo recovery_target_name = target >>data/postgresql.conf') or die "no target was set\n";
$delayed->start;
eventually(sub { $delayed->value('SELECT pg_get_wal_replay_pause_state()') eq 'paused' });
$delayed->run('SELECT pg_promote()');
$delayed->stop;
$older->stop;
$pg->save;
$pg->stop;
$copies{'a copied directory'} = $pg->sibling("cp -a $pg->{home}/data data", %settings);
$pg->set_back;
$copies{'a restore in place'} = $pg;
$u->refuse(0);
for my $name (sort keys %copies)
{
	my $copy = $copies{$name};
	$copy->start;
	like(messages_of($copy->db, 'TABLE credit') . $u->stored, qr/^WARNING: .*may lack rows.*\ndebit$/s,
		"$name sends nothing, and a read only warns");
	is($copy->value(q{SELECT count(*) FROM htable_incomplete_commits WHERE obstacle ~ 'copied or restored'}), 3,
		'... and lists the entries');
	$copy->session->do('TABLE credit');
	my $since_start = $copy->logged =~ s/.*starting PostgreSQL//sr;
	is(scalar(() = $since_start =~ /not sent, because the data directory/g), 3, '... and logs each once');
}
like(messages_of($pg->db, 'DELETE FROM credit; COMMIT; CREATE UNIQUE INDEX ON credit (note); REINDEX TABLE credit'),
	qr/^(?!.*ERROR).*may lack rows/s, 'an index build only warns, too');
$pg->run($_) for 'BEGIN; DROP SERVER hbase CASCADE; ROLLBACK',
	'BEGIN; SAVEPOINT s; DROP SERVER hbase CASCADE; ROLLBACK TO s; COMMIT';
like(messages_of($pg->db, 'TABLE credit'), qr/may lack rows/, 'a read still warns after a DROP that is rolled back');
like(messages_of($copies{'a base backup'}->db, 'DROP SERVER hbase CASCADE') . $u->stored,
	qr/^(?!.*ERROR).*can no longer be finished.*debit$/s, 'a copy may drop its server, with a warning');
my $finish = 'SELECT htable_commit_finish((SELECT min(id) FROM htable_incomplete_commits))';
is(messages_of($pg->db, $finish), '', 'an inherited COMMIT is finished without a warning');
is(state_of($pg->db, q{INSERT INTO credit VALUES ('new', 'cut here')}), '23505', '... and a newer index has its row');
like(messages_of($pg->db, $finish), qr/^WARNING: +duplicate key.*repeat REINDEX/s,
	'... or a warning reports the duplicate');
$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits', 'DROP INDEX credit_note_idx');
is($pg->value("SELECT count(*) FROM credit WHERE k >= '$first'") . $u->entries, '20',
	'an operator finishes or forgets them');

$older->shell(q{chmod -R u+r data; echo "primary_conninfo = ''" >>data/postgresql.auto.conf}) or die "no chmod\n";
$older->start;
$older->run('SELECT pg_promote()');
$older->session;
ok(eventually(sub { $u->stored eq 'debit credit' }), 'a promoted standby sends them by itself, also after chmod');

$u->refuse(1);
$u->transfer;
$pg->stop('immediate');
$u->refuse(0);
$pg->shell('chmod -R u+r data') or die "chmod has failed\n";
$pg->start;
$pg->session;
ok(eventually(sub { $u->stored eq 'debit credit' }), 'a restored server finishes its own COMMITs, also after chmod');

# The new rows come first in key order, and take the values that rows of a later batch give up.
$pg->run('DELETE FROM credit', q{INSERT INTO credit VALUES ('z', '1')}, 'CREATE UNIQUE INDEX ON credit (note)');
$u->refuse(1);
messages_of($pg->db, q{UPDATE credit SET note = '0'; INSERT INTO credit SELECT i, i FROM generate_series(1, 10001) i});
$pg->shell('rm -r saved') or die "the old backup was not removed\n";
$pg->save;
$pg->stop;
$pg->set_back;
$u->refuse(0);
$pg->start;
is(messages_of($pg->db, $finish) . $pg->value('SELECT count(DISTINCT note) FROM credit'), 10_002,
	'a value that moves within an inherited COMMIT is no duplicate');
$pg->run('DROP INDEX credit_note_idx');

$_->finish for $older, values %copies;

# Without preloading, the first session that loads the library starts the search for unsent COMMITs.
my $young = HTableNode->without_preloading('young');
$young->stop;
$young->start;
$dropper = $young->session;
$dropper->do(q{BEGIN; SET LOCAL deadlock_timeout = '10ms'; LOCK htable_redo});
$_->do(q{LOAD 'htable_fdw'}) for $dropper, $young->db;
ok(eventually(sub { $young->value('SELECT count(*) FROM pg_locks WHERE NOT granted') }, 10),
	'a search waits for a lock on htable_redo');
is(state_of($dropper, 'DROP EXTENSION htable_fdw; COMMIT') . ($young->logged =~ /deadlock/), '',
	'... and does not deadlock with DROP EXTENSION');
$young->finish;
$t->finish;
done_testing;
