# many_row_locks.pl - a transaction of many rows blocks only the sessions that touch the same rows; no update is lost,
# and deadlocks, timeouts and cancels end a wait.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableTest qw(sqlstate_of wait_for how_many);
use HTableUtils qw(state_of);
use POSIX ();
use Test::More;

my $rounds = how_many('HTABLE_TEST_ROUNDS', 15, 60);

my $t = HTableTest->begin('many_row_locks');
my ($db, $keeper, $big, $other) = map { $t->connect } 1 .. 4;
my $table = $t->table('acc');
$_->do('SET client_min_messages = error') for $db, $keeper, $big, $other;
$t->htool("create\t$table\tcf");
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
$db->do(qq{CREATE FOREIGN TABLE acc (id text OPTIONS (column ':key') COLLATE "C", t text,
	n bigint OPTIONS (encoding 'binary'))
	SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')});

$db->do(qq{CREATE FOREIGN TABLE loaded (id text OPTIONS (column ':key') COLLATE "C", t text,
	n bigint OPTIONS (encoding 'binary'))
	SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode 'upsert')});

# Rolls back all sessions, and resets the table to the rows r000 to r399.
sub begin_anew
{
	$_->do('ROLLBACK') for $db, $keeper, $big, $other;
	$db->do($_) for 'DELETE FROM acc',
		"INSERT INTO acc SELECT 'r' || lpad(i::text, 3, '0'), '', 0 FROM generate_series(0, 399) i";
	return;
}

sub begin_query { my ($handle, $sql) = @_; return $handle->do($sql, { pg_async => PG_ASYNC }) }
sub end_query { my ($handle) = @_; return sqlstate_of($handle, sub { $handle->pg_result }) }
sub values_of { return $db->selectrow_array("SELECT string_agg(t, ',' ORDER BY id) FROM acc WHERE id IN ($_[0])") }

sub waits
{
	my ($handle) = @_;
	return wait_for(10, sub {
		$db->selectrow_array("SELECT 1 FROM pg_stat_activity"
			. " WHERE pid = $handle->{pg_pid} AND wait_event_type = 'Lock'");
	});
}

# Starts an UPDATE of a key range, whose last row another session has locked.  Returns whether it waits.
sub update_many
{
	my ($handle, $from, $to) = @_;
	$handle->do('BEGIN');
	begin_query($handle, "UPDATE acc SET t = t || 'B' WHERE id BETWEEN 'r$from' AND 'r$to'");
	return waits($handle);
}

# Starts a COMMIT of upserts, which locks their rows, one of which another session has locked.  Returns whether it
# waits.
sub commit_many
{
	my ($handle, $from, $to) = @_;
	$handle->do($_) for 'BEGIN',
		"INSERT INTO loaded (id, t) SELECT 'r' || lpad(i::text, 3, '0'), 'B' FROM generate_series($from, $to) AS i";
	begin_query($handle, 'COMMIT');
	return waits($handle);
}

# ---- who waits for a transaction of many rows, and who does not ----

begin_anew();
$keeper->do($_) for 'BEGIN', "SELECT FROM acc WHERE id = 'r099' FOR UPDATE";
ok(update_many($big, '000', '099'), 'an UPDATE of 100 rows waits for the session that has locked one of them');
cmp_ok($db->selectrow_array("SELECT count(*) FROM pg_locks WHERE pid = $big->{pg_pid} AND locktype = 'advisory'"),
	'<', 10, '... and takes few places in the lock table');
$other->do("SET lock_timeout = '1s'");
is(state_of($other, $_), '', "... meanwhile another session may: $_")
	for "UPDATE acc SET t = 's' WHERE id = 'r100'", "INSERT INTO acc VALUES ('s', 's', 0)",
	"DELETE FROM acc WHERE id = 's'", "UPDATE acc SET t = 's' WHERE id BETWEEN 'r101' AND 'r199'";
is(state_of($other, "UPDATE acc SET t = 's' WHERE $_"), '55P03', "... and waits, until lock_timeout, WHERE $_")
	for "id = 'r050'", "id BETWEEN 'r098' AND 'r199'";
is(state_of($other, "SELECT FROM acc WHERE id = 'r050' FOR SHARE NOWAIT"), '55P03', '... NOWAIT fails');
is($other->selectrow_array("SELECT string_agg(id, ',')"
	. " FROM (SELECT id FROM acc WHERE id IN ('r050', 'r100') AND t <> 'x' FOR UPDATE SKIP LOCKED) s"),
	'r100', '... SKIP LOCKED goes on to the next');
$other->do('RESET lock_timeout');
begin_query($other, "UPDATE acc SET t = t || 's' WHERE id = 'r050'");
ok(waits($other), 'a third session waits for the second');
is(state_of($keeper, "UPDATE acc SET t = t || 'k' WHERE id IN ('r099', 'r200')"), '',
	'... while the first changes its row');
is(state_of($keeper, 'COMMIT'), '', '... and commits');
is(end_query($big), '', '... so that the second goes on');
is(state_of($big, 'COMMIT'), '', '... with the rows as the first has changed them');
is(end_query($other), '', '... and the last one goes on');
is(values_of("'r050', 'r099', 'r200'"), 'Bs,kB,k', '... each has what it wrote');

begin_anew();
$keeper->do($_) for 'BEGIN', "SELECT FROM acc WHERE id = 'r099' FOR UPDATE";
update_many($big, '000', '099');
begin_query($other, "UPDATE acc SET t = t || 's' WHERE id = 'r050'");
waits($other);
$keeper->do('ROLLBACK');
is(end_query($big) . state_of($big, 'COMMIT') . end_query($other), '', 'after ROLLBACK all go on');
is(values_of("'r000', 'r050', 'r100'"), 'B,Bs,', '... one after the other');

# ---- rows that only COMMIT locks ----

begin_anew();
$keeper->do($_) for 'BEGIN', "SELECT FROM acc WHERE id = 'r099' FOR UPDATE";
ok(commit_many($big, 0, 99), 'a COMMIT of upserts waits for the session that has locked one of its rows');
$other->do($_)
	for 'BEGIN', "INSERT INTO loaded (id, n) SELECT 'r' || lpad(i::text, 3, '0'), 1 FROM generate_series(99, 199) AS i";
begin_query($other, 'COMMIT');
ok(waits($other), '... as does a second one that has this row');
is(state_of($db, "UPDATE acc SET t = 'd' WHERE id BETWEEN 'r200' AND 'r299'"), '',
	'... and a third that meets none of them does not');
$keeper->do('COMMIT');
is(end_query($_), '', '... they go on') for $big, $other;
is($db->selectrow_array("SELECT t || n FROM acc WHERE id = 'r099'"), 'B1', '... and both have written the row');

# ---- ends of a wait ----

begin_anew();
$keeper->do($_) for 'BEGIN', "UPDATE acc SET t = 'k' WHERE id = 'r000'";
$big->do($_) for 'BEGIN', "UPDATE acc SET t = 'b' WHERE id = 'r300'";
commit_many($big, 0, 99);
my $state = state_of($keeper, "UPDATE acc SET t = 'k' WHERE id = 'r300'");
$keeper->do($state eq '' ? 'COMMIT' : 'ROLLBACK');
is(join(',', sort $state, end_query($big)), ',40P01', 'a deadlock ends one of the two');

begin_anew();
$keeper->do($_) for 'BEGIN', "SELECT FROM acc WHERE id = 'r000' FOR UPDATE";
$big->do($_) for 'BEGIN', "UPDATE acc SET t = 'b' WHERE id = 'r050'";
commit_many($big, 0, 99);
begin_query($other, "UPDATE acc SET t = 's' WHERE id = 'r050'");
waits($other);
$big->pg_cancel;
is(end_query($big), '57014', 'a COMMIT that waits can be cancelled');
is(end_query($other), '', '... and holds up nobody then');
is($big->selectrow_array("SELECT count(*) FROM acc WHERE t <> ''"), 1,
	'... has written nothing, and its session goes on');

begin_anew();
$keeper->do($_) for 'BEGIN', 'SAVEPOINT s', "UPDATE acc SET t = 'k' WHERE id = 'r000'";
commit_many($big, 0, 99);
$keeper->do('ROLLBACK TO s');
is(end_query($big), '', 'ROLLBACK TO lets go of rows that were locked since the savepoint');

# ---- a transaction that has locked single rows, and then has many ----

begin_anew();
$keeper->do($_) for 'BEGIN', (map { sprintf "UPDATE acc SET t = 'k' WHERE id = 'r%03d'", $_ } 0 .. 15),
	"UPDATE acc SET t = 'k' WHERE id < 'r200'";
begin_query($other, "UPDATE acc SET t = t || 's' WHERE id = 'r003'");
waits($other);
is(state_of($keeper, 'COMMIT'), '', 'a transaction that has locked some of its rows one by one writes all');
is(end_query($other), '', '... and who waits for one of them');
is(values_of("'r003', 'r199'"), 'ks,k', '... comes after it');

# ---- nothing is lost ----

begin_anew();
# Increments a few rows by key, or a range, until all rounds have succeeded.  Returns the number of increments.
sub add
{
	my ($mine, $session) = @_;
	my $added = 0;
	for my $round (1 .. $rounds)
	{
		my $from = int rand 60;
		my $many = ($session + $round) % 2;
		my @sql = $many ? sprintf "UPDATE acc SET n = n + 1 WHERE id BETWEEN 'r%03d' AND 'r%03d'", $from,
			$from + 19 + $session : map { sprintf "UPDATE acc SET n = n + 1 WHERE id = 'r%03d'", $_ } $from, $from + 7;
		my $state;
		while ($state = sqlstate_of($mine, sub { $mine->do($_) for 'BEGIN', @sql, 'COMMIT' }))
		{
			die "$state: " . $mine->errstr if $state !~ /^(?:40001|40P01)$/;
			$mine->do('ROLLBACK');
		}
		$added += $many ? 20 + $session : 2;
	}
	return $added;
}

my @sessions = map {
	my $session = $_;
	my $pid = open(my $said, '-|') // BAIL_OUT("fork: $!");
	if (!$pid)
	{
		srand $session;
		my $mine = $t->connect;
		$mine->do($_) for 'SET client_min_messages = error', "SET deadlock_timeout = '50ms'";
		my $added = eval { add($mine, $session) };
		print $added // "failed: $@";
		close STDOUT;
		POSIX::_exit(0);
	}
	$said;
} 1 .. 4;
my @added = map { my $said = $_; local $/; readline $said } @sessions;
is(scalar(grep { !/^\d+$/ } @added), 0,
	'sessions that change few rows and many, the same ones, end in success, or in nothing written')
	or diag("@added");
my $sum = 0;
$sum += $_ for grep { /^\d+$/ } @added;
is($db->selectrow_array('SELECT sum(n) FROM acc'), $sum, '... and nothing is lost');

# ---- a COMMIT that HBase holds up ----

my $liar = HTableLiar->new($t);
$liar->server($db, 'fake', rpc_timeout => '5s', write_mode => 'transaction');
$db->do("CREATE FOREIGN TABLE slow (k text OPTIONS (column ':key') COLLATE \"C\", q text)"
	. " SERVER fake OPTIONS (table_name 't', family 'f', row_marker 'f:_')");
$liar->store(100, 1, 100);
$_->do("UPDATE slow SET q = 'first' WHERE k = 'r0099'") for $big, $other;
$liar->fault('silence', 1);
$big->do($_) for 'BEGIN', "UPDATE slow SET q = 'many' WHERE k < 'r0050'";
my %asked = $liar->asked;
begin_query($big, 'COMMIT');
my $written = "SELECT 1 FROM pg_stat_activity WHERE pid = $big->{pg_pid} AND wait_event_type = 'Extension'";
ok(wait_for(5, sub { my %now = $liar->asked; $now{write} > $asked{write} && $db->selectrow_array($written) }),
	'HBase does not answer a COMMIT of many rows');
is(state_of($other, "UPDATE slow SET q = 'one' WHERE k = 'r0060'"), '', '... beside it a COMMIT of another row');
ok($db->selectrow_array($written), '... does not wait for it');
begin_query($other, "UPDATE slow SET q = q || '+one' WHERE k = 'r0049'");
ok(waits($other), '... and one of the same row does');
is(end_query($_), '', '... until it is written') for $big, $other;
my %stored = $liar->stored;
is(join(',', map { $stored{$_}[2] } qw(r0048 r0049 r0060)), 'many,many+one,one', '... in this order');
$liar->end;

$_->disconnect for $db, $keeper, $big, $other;
$t->finish;
done_testing();
