# backup_twins.pl - after an eventful history beside writers, each restore equals the local twins of its time.
#
# The history has backups, index builds, migrations, TRUNCATE, a concurrent move, splits, major compactions and crashes.
# pgBackRest recovers it to random times; a dump and a template are restored too.  Backups and restores are canceled
# and killed in each phase, and repeated.  HTABLE_TEST_ROUNDS repeats the history, and HTABLE_TEST_TARGETS is the number
# of times.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(how_many);
use HTableUtils qw(outcome state_of);
use List::Util qw(shuffle);
use POSIX ();
use Test::More;

use constant { ROWS => 2000, RATE => 30 };

srand($ENV{HTABLE_TEST_SEED} // 1);
my $rounds = how_many(HTABLE_TEST_ROUNDS => 1, 3);
my $targets = how_many(HTABLE_TEST_TARGETS => 1, 10);
my $t = HTableTest->begin('backup_twins');
my $app = HTableBackup->new($t, archive_mode => 'on', archive_command => '../pgbackrest_or_cp %p %f');
my $pg = $app->{pg};
my @tables = qw(orders ledger queue late);

# ---- the application ----

my $all = 'FROM generate_series(1, ' . ROWS . ') g';
$pg->run('CREATE TABLE customers (id serial PRIMARY KEY)', "INSERT INTO customers SELECT $all");
$app->move('orders', 'id bigint PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE, ref text UNIQUE,'
	. ' cents int', "INSERT INTO orders@ SELECT g, g, 'r' || g, 100 $all", 'CREATE INDEX ON orders@ (customer)',
	'CREATE UNIQUE INDEX ON orders@ (upper(ref)) WHERE cents <= 100');
$app->move('queue', 'id bigint PRIMARY KEY, n int');
$pg->run(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')});
$app->move('ledger', 'id bigint PRIMARY KEY, n int, note text', "INSERT INTO ledger@ SELECT g, 0 $all",
	'CREATE INDEX ON ledger@ (note)', 'CREATE INDEX ON ledger@ (id) WHERE n = 0');
$app->both('CREATE TABLE late@ (id bigint PRIMARY KEY, n int)', "INSERT INTO late@ SELECT g, 0 $all",
	'CREATE INDEX ON late@ (n)', 'CREATE UNIQUE INDEX ON late@ ((-id)) WHERE n > 10');
$pg->run(q{ALTER FOREIGN TABLE queue OPTIONS (truncatable 'true')}, <<'SQL');
CREATE FUNCTION step(k int, a bigint, b bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	c int;
	statement text := (ARRAY[
		'UPDATE orders% SET cents = cents + CASE id WHEN $1 THEN -1 ELSE 1 END WHERE id IN ($1, $2)',
		'UPDATE orders% SET ref = ''u'' || txid_current() WHERE id = $1',
		'INSERT INTO orders% (id, customer, ref, cents) VALUES ($3 + 1000000, $3, ''n'' || $3, $2)',
		'UPDATE orders% SET id = -id WHERE id = $1',
		'UPDATE ledger% SET n = n + 1, note = nullif(mod($2, 3), 0) WHERE id = $1',
		'DELETE FROM ledger% WHERE id = $1',
		'INSERT INTO ledger% (id, n) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET n = excluded.n',
		'INSERT INTO queue% VALUES ($3, $2)',
		'UPDATE late% SET n = $2 WHERE id = $1',
		'DELETE FROM customers WHERE id = $1 + 1000'])[k];
BEGIN
	-- Only a serial order gives both tables the same rows.
	PERFORM pg_advisory_xact_lock(k / 5);
	IF k = 10 THEN PERFORM pg_advisory_xact_lock(0); END IF;
	INSERT INTO customers DEFAULT VALUES RETURNING id INTO c;
	EXECUTE replace(statement, '%', '_twin') USING a, b, c;
	EXECUTE replace(statement, '%', '') USING a, b, c;
END $$
SQL

my $writers;

sub start_writers
{
	$pg->shell(q{printf '%s\n' '\set top CASE WHEN random(0, 1) = 0 THEN 30 ELSE 1000 END' '\set k random(1, 10)'}
		. q{ '\set a random(1, :top)' '\set b random(1, :top)' 'SELECT step(:k, :a, :b)' >step.sql});
	return if $writers = fork // die "fork: $!\n";
	open STDOUT, '>', '/dev/null' or POSIX::_exit(1);
	open STDERR, '>&', \*STDOUT or POSIX::_exit(1);
	return exec(qw(pgbench -n -c 3 -T 9999 --max-tries 20 -U postgres -p 5432 -R), RATE, '-h', $pg->{home},
		'-f', "$pg->{home}/step.sql", 'app') || POSIX::_exit(1);
}

sub stop_writers
{
	kill TERM => $writers;
	waitpid $writers, 0;
	undef $writers;
	return eventually(sub { !$pg->value(q{SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'}) });
}

END { kill TERM => $writers if $writers }

# Waits for ten more transactions, so that no step of the history goes without writers.
sub progress
{
	my $count = 'SELECT max(id) FROM customers';
	my $wanted = $pg->value($count) + 10;
	return eventually(sub { $pg->value($count) >= $wanted }) || die "the writers have stopped\n";
}

# ---- pgBackRest, or where its release is too old for this PostgreSQL, pg_basebackup ----

my $backrest = "pgbackrest --config=$pg->{home}/pgbackrest.conf --stanza=app";
my $has_backrest = $pg->shell(<<"SH");
printf '%s\\n' '[global]' repo1-path=\$PWD/repo lock-path=\$PWD/lock spool-path=\$PWD/spool log-level-file=off \\
	start-fast=y compress-type=lz4 repo1-retention-full=9 '[app]' pg1-path=\$PGDATA pg1-socket-path=\$PWD \\
	pg1-user=postgres >pgbackrest.conf
$backrest stanza-create
SH
die $pg->printed if !$has_backrest && $pg->printed !~ /unexpected control version/;
note $has_backrest ? 'with pgBackRest' : 'without pgBackRest';
my $archive = $has_backrest ? "$backrest archive-push \$1" : 'cp $1 ../wal/$2';
$pg->shell("mkdir wal; printf '#!/bin/sh\\n%s\\n' '$archive' >pgbackrest_or_cp; chmod +x pgbackrest_or_cp");

sub archive_wal
{
	$pg->run('SELECT txid_current()');
	my $segment = $pg->value('SELECT pg_walfile_name(pg_switch_wal())');
	return eventually(sub { $pg->value("SELECT last_archived_wal >= '$segment' FROM pg_stat_archiver") });
}

sub recovered
{
	my ($time) = @_;
	my $other = $has_backrest
		? $pg->sibling("$backrest restore --pg1-path=\$PGDATA --type=time --target='$time' --target-action=promote",
			HTableBackup::SETTINGS, archive_mode => 'off')
		: $pg->sibling("cp -a $pg->{home}/base data; touch data/recovery.signal", HTableBackup::SETTINGS,
			archive_mode => 'off', restore_command => "cp $pg->{home}/wal/%f %p", recovery_target_time => $time,
			recovery_target_action => 'promote');
	$other->start;
	eventually(sub { $other->value('SELECT NOT pg_is_in_recovery()') });
	return $other;
}

# ---- interruptions ----

# Cancels or kills a call at its first RPC of a method, and returns whether it has failed.  The proxy runs only during
# the call, so the writers must rest.
sub interrupt
{
	my ($database, $sql, $method, $signal) = @_;
	my $gate = HTableGate->for_sandbox(holds_master => 1);
	my $db = $pg->session($database);
	$gate->watch($method);
	$db->do(q{ALTER SERVER hbase OPTIONS (ADD hosts '} . $gate->hosts . q{')});
	my $pid = $db->{pg_pid};
	my ($state) = $gate->run($db, $sql, sub { kill $signal => $pid if $_[1] == 1; return });
	eventually(sub { eval { $pg->session($database)->do('ALTER SERVER hbase OPTIONS (DROP hosts)') } });
	return $state ne '' && $gate->calls($method) > 0;
}

# Returns the signals for a phase: both in the long form, and otherwise each in turn.
sub signals
{
	CORE::state $turn = 0;
	return $rounds > 1 ? qw(INT KILL) : (qw(INT KILL))[ $turn++ % 2 ];
}

# ---- the history ----

sub each_hbase_table { my ($sql) = @_; return $pg->run(map { sprintf $sql, $app->name($_) } qw(orders ledger)) }

sub crash
{
	$pg->crash($pg->db->{pg_pid});
	stop_writers();
	return start_writers();
}

sub events_of_round
{
	my ($n) = @_;
	my $key = sprintf '\x800000000000%04x', 300 * $n;
	return (
		sub { each_hbase_table(q{SELECT htable_flush('hbase', '%1$s'), htable_compact('hbase', '%1$s', true)}) },
		sub { $pg->run("CREATE INDEX CONCURRENTLY cents_$n ON orders (cents)") },
		sub { $app->both("ALTER TABLE ledger@ ADD extra_$n int DEFAULT $n") },
		sub { $app->both('TRUNCATE queue@') },
		sub { $app->both(q{SELECT pg_advisory_xact_lock(0); UPDATE orders@ SET cents = cents + 1}) },
		sub { said($pg->db, "SELECT htable_split('hbase', '" . $app->name('orders') . "', '$key')") },
		sub { $app->backup(q{ttl => '1 day'}) },
		\&crash,
		$n == 1 ? sub { $pg->run("CALL htable_move_concurrently('late', 'hbase', '" . $app->name('late') . q{')}) }
		: sub { $pg->run('DROP INDEX cents_' . ($n - 1), 'REINDEX TABLE CONCURRENTLY ledger') });
}

start_writers();
$app->backup;
$pg->shell($has_backrest ? "$backrest --type=full backup" : 'pg_basebackup -U postgres -D base -N -c fast')
	or die $pg->printed;
progress();
my $first = $pg->value('SELECT extract(epoch FROM now()) + 1');
for my $round (1 .. $rounds)
{
	for my $event (shuffle events_of_round($round))
	{
		$event->();
		progress();
	}
}
my $last = $pg->value('SELECT extract(epoch FROM now())');
my $dump = $app->dumped;
stop_writers();
is(faults($pg->db, @tables) . $app->obstacle, '', 'the original equals its twins');

for my $method (qw(GetTableState Snapshot DeleteSnapshot))
{
	for my $signal (signals())
	{
		ok(interrupt('app', 'CALL htable_backup()', $method, $signal), "a backup gets $signal at its RPC $method");
		is($app->obstacle, '', '... and the newest one stays usable');
		interrupt('app', 'CALL htable_backup()', 'Snapshot', 'INT') if $method eq 'DeleteSnapshot' && $rounds > 1;
	}
}
$app->backup;
is($pg->value(q{SELECT count(*) FILTER (WHERE kind IN ('backup', 'move')) - count(*) FILTER (WHERE kind = 'end')}
	. ' FROM htable_backup.base'), 0, 'the next backup drops those that have failed');
start_writers();
$pg->run('CREATE INDEX CONCURRENTLY ON late (id, n)');
progress();
stop_writers();

# ---- restores ----

sub is_exact
{
	my ($db, $name, $call) = @_;
	my @moved = grep { $db->selectrow_array("SELECT relkind = 'f' FROM pg_class WHERE oid = '$_'::regclass") } @tables;
	my $indexes = 'SELECT index_name, state FROM pg_foreign_table, htable_defined_indexes(ftrelid)';
	my $before = outcome($db, $indexes);
	is($call ? said($db, $call) : $app->restore($db), '', "$name is restored");
	is(faults($db, @moved) . outcome($db, $indexes), $before, '... with the rows and indexes of its time');
	is(join(' ', map { state_of($db, $_) || 'ok' } 'ALTER TABLE orders VALIDATE CONSTRAINT orders_customer_fkey',
		'INSERT INTO orders (id, ref) SELECT 0, max(ref) FROM orders_twin', 'INSERT INTO orders VALUES (0, -1)',
		'SELECT step(k, 1, 2) FROM generate_series(1, 10) k'), 'ok 23505 23503 ok', '... and its keys');
	return $rounds > 1 && $app->drop_tables("$app->{namespaces}[-1]:");
}

my $copy = $app->template;
my $call = q{CALL htable_restore('} . $app->new_namespace . q{')};
my $database = $copy->{pg_db};
for my $method (qw(RestoreSnapshot ModifyColumn Multi CreateTable))
{
	ok(interrupt($database, $call, $method, $_), "a restore gets $_ at its RPC $method") for signals();
}
is(state_of($copy = $pg->session($database), 'TABLE orders'), '55000', 'the copy is still fenced');
is_exact($copy, 'a copy from a template', $call);
is(outcome($copy, q{SELECT count(*) FROM htable_indexes WHERE state = 'unused'}), 0, '... and no leftover');
is_exact($pg->session($dump->{pg_db}), 'a dump that ran beside the writers');

if ($rounds > 1)
{
	$copy = $app->template;
	$copy->do('ALTER TABLE htable_backup.log DISABLE TRIGGER ALL; DELETE FROM htable_backup.log WHERE row_count > 0');
	$app->restore($copy);
	like(faults($copy, @tables), qr/rows differ/, 'without the log, the comparison fails');
}

$pg->run('DELETE FROM orders');
each_hbase_table(q{SELECT htable_flush('hbase', '%1$s'), htable_compact('hbase', '%1$s', true)});
archive_wal();
for my $target (map { $first + rand($last - $first) } 1 .. $targets)
{
	my $other = recovered($pg->value("SELECT to_timestamp($target)"));
	is_exact($other->db, sprintf 'a recovery to %.1f of %.1f s', $target - $first, $last - $first);
	$other->finish;
}

$app->finish;
done_testing();
