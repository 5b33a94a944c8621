# locks.pl - with write_mode 'transaction', SELECT FOR UPDATE and FOR SHARE lock exactly the rows that they return, and
# these stay unchanged.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(state_of);
use POSIX ();
use Test::More;

my $workers = 4;
my $jobs = 60;

my $t = HTableTest->begin('locks');
my $db = $t->connect;
my $other = $t->connect;
my $table = $t->table('job');
$_->do('SET client_min_messages = error') for $db, $other;
$t->htool("create\t$table\tcf");
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
$db->do(qq{CREATE FOREIGN TABLE job (id text OPTIONS (column ':key') COLLATE "C", state text, n int, note text)
	SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')});
$db->do('CREATE TABLE kind (n int, name text)');
$db->do("INSERT INTO kind VALUES (1, 'one'), (2, 'two'), (3, 'three')");

sub begin_anew
{
	my @sql = @_;
	$_->do('ROLLBACK') for $db, $other;
	$db->do('DELETE FROM job');
	$db->do("INSERT INTO job VALUES ('a', 'new', 3), ('b', 'new', 2), ('c', 'new', 1)");
	$db->do($_) for @sql;
	return;
}

sub found { my ($handle, $sql) = @_; return join ',', @{ $handle->selectcol_arrayref($sql) } }

# Starts a query that must wait for a lock, and returns its rows after $then has run.
sub found_after
{
	my ($sql, $then) = @_;
	my $query = $other->prepare($sql, { pg_async => PG_ASYNC });
	$query->execute;
	ok(wait_for(10, sub {
		$db->selectrow_array("SELECT 1 FROM pg_stat_activity"
			. " WHERE pid = $other->{pg_pid} AND wait_event_type = 'Lock'");
	}), "waits: $sql");
	$then->();
	my $state = sqlstate_of($other, sub { $other->pg_result });
	return $state if $state ne '';
	return join ',', map { $_->[0] } @{ $query->fetchall_arrayref };
}

# ---- only returned rows are locked ----

my %queries = (
	'ORDER BY and LIMIT' => 'SELECT id FROM job ORDER BY n DESC LIMIT 1 FOR UPDATE',
	'a condition that is tested here' => "SELECT id FROM job WHERE left(id, 1) = 'a' FOR UPDATE",
	'a join' => "SELECT id FROM job JOIN kind USING (n) WHERE name = 'three' FOR UPDATE OF job",
	'a cursor' => 'SELECT id FROM job ORDER BY n DESC FOR UPDATE');
for my $how (sort keys %queries)
{
	begin_anew('BEGIN', "DECLARE c CURSOR FOR $queries{$how}");
	is(found($db, 'FETCH 1 FROM c'), 'a', "$how: the row");
	$other->do("UPDATE job SET state = 'changed' WHERE id <> 'a'");
	$db->do("UPDATE job SET state = 'done' WHERE id = 'a'");
	is(state_of($db, 'COMMIT'), '', '... and others may change meanwhile');
	is(found($db, 'SELECT state FROM job ORDER BY id'), 'done,changed,changed', '... all of which is there');
}

begin_anew("INSERT INTO job (id) VALUES ('n')");
is(found($db, "SELECT id FROM job WHERE $_ FOR UPDATE"), 'n', "a row of NULLs, found by $_")
	for "id = 'n'", 'n IS NULL';

# ---- rows that another session has locked ----

begin_anew('BEGIN');
is(found($db, "SELECT id FROM job WHERE state = 'new' ORDER BY n LIMIT 1 FOR UPDATE"), 'c', 'the first of a queue');
is(found($other, "SELECT id FROM job WHERE state = 'new' ORDER BY n LIMIT 1 FOR UPDATE SKIP LOCKED"),
	'b', 'SKIP LOCKED goes on to the next');
is(found($other, "SELECT id FROM job WHERE id = 'c' FOR UPDATE SKIP LOCKED"), '', '... and finds none by its key');
is(state_of($other, 'SELECT id FROM job ORDER BY n FOR UPDATE NOWAIT'), '55P03', 'NOWAIT is an error');
is(state_of($other, "SELECT id FROM job WHERE id = 'c' FOR SHARE NOWAIT"), '55P03', '... also by key');
is(found_after("SELECT id FROM job WHERE state = 'new' ORDER BY n LIMIT 1 FOR UPDATE",
	sub { $db->do("UPDATE job SET state = 'done' WHERE id = 'c'"); $db->do('COMMIT') }),
	'b', '... finds what the first has left');

begin_anew('BEGIN', "SELECT FROM job WHERE id = 'b' FOR UPDATE");
is(found_after('SELECT id FROM job ORDER BY n FOR UPDATE',
	sub { $db->do("DELETE FROM job WHERE id = 'b'"); $db->do('COMMIT') }),
	'c,a', '... leaves out what has gone');
begin_anew('BEGIN', "SELECT FROM job WHERE id = 'b' FOR UPDATE");
is(found_after("SELECT note FROM job WHERE n = 2 FOR UPDATE",
	sub { $db->do("UPDATE job SET note = 'seen' WHERE id = 'b'"); $db->do('COMMIT') }),
	'seen', '... shows the row as it is then');
begin_anew('BEGIN', "SELECT FROM job WHERE id = 'b' FOR UPDATE");
$other->do('BEGIN ISOLATION LEVEL REPEATABLE READ');
is(found_after("SELECT note FROM job WHERE n = 2 FOR UPDATE",
	sub { $db->do("UPDATE job SET note = 'seen' WHERE id = 'b'"); $db->do('COMMIT') }),
	'40001', '... and fails where the transaction wants one state of all');

# ---- FOR SHARE ----

begin_anew('BEGIN');
$other->do('BEGIN');
is(found($_, 'SELECT id FROM job ORDER BY n LIMIT 2 FOR SHARE'), 'c,b', 'FOR SHARE lets others share') for $db, $other;
is(state_of($db, "SELECT FROM job WHERE id = 'c' FOR UPDATE NOWAIT"), '55P03', '... and not change');
$db->do('ROLLBACK');
$db->do('BEGIN');
is(found($db, 'SELECT id FROM job ORDER BY n LIMIT 2 FOR SHARE'), 'c,b', '... once more');
$_->do("INSERT INTO job VALUES ('by$_->{pg_pid}', 'new', 9)") for $db, $other;
is(state_of($_, 'COMMIT'), '', '... and both commit') for $db, $other;

# ---- with other tables ----

begin_anew('DROP TABLE IF EXISTS everywhere',
	'CREATE TABLE everywhere (id text COLLATE "C", state text, n int, note text) PARTITION BY RANGE (id)',
	"CREATE TABLE here PARTITION OF everywhere FOR VALUES FROM ('k') TO ('z')",
	"INSERT INTO here VALUES ('k', 'new', 0)",
	"ALTER TABLE everywhere ATTACH PARTITION job FOR VALUES FROM ('a') TO ('k')", 'BEGIN');
is(found($db, 'SELECT id FROM everywhere ORDER BY n FOR UPDATE'), 'k,c,b,a', 'partitions here and there');
is(found($other, 'SELECT id FROM everywhere ORDER BY n FOR UPDATE SKIP LOCKED'), '', '... are locked');
$db->do("UPDATE everywhere SET state = 'done' WHERE n < 2");
$db->do('COMMIT');
is(found($other, "SELECT id FROM everywhere WHERE state = 'done' ORDER BY n"), 'k,c', '... and changed');
$db->do('ALTER TABLE everywhere DETACH PARTITION job');

# ---- a queue ----

begin_anew('DELETE FROM job', "INSERT INTO job SELECT 'j' || i, 'new', i FROM generate_series(1, $jobs) AS i",
	'CREATE TABLE done (id text, pid int)');
my $next = "SELECT id FROM job WHERE state = 'new' ORDER BY n LIMIT 1 FOR UPDATE SKIP LOCKED";

# Takes one job from the queue; returns false if none is left.
sub take_job
{
	my ($mine, $at_once) = @_;
	my $id;
	if ($at_once)
	{
		($id) = $mine->selectrow_array("UPDATE job SET state = 'done' WHERE id = ($next) RETURNING id");
	}
	else
	{
		$mine->do('BEGIN');
		($id) = $mine->selectrow_array($next);
		$mine->do(q{UPDATE job SET state = 'done' WHERE id = $1}, undef, $id) if defined $id;
		$mine->do('COMMIT');
	}
	$mine->do('INSERT INTO done VALUES ($1, pg_backend_pid())', undef, $id) if defined $id;
	return defined $id;
}

my @pids;
for my $worker (1 .. $workers)
{
	my $pid = fork // die "fork: $!";
	if (!$pid)
	{
		my $mine = $t->connect;
		my $good = eval { 1 while take_job($mine, $worker % 2); 1 };
		warn $@ if !$good;
		POSIX::_exit($good ? 0 : 1);
	}
	push @pids, $pid;
}
is(scalar(grep { waitpid($_, 0); $? } @pids), 0, "$workers sessions that work on a queue have no errors");
is($db->selectrow_array('SELECT count(*) || \' \' || count(DISTINCT id) FROM done'), "$jobs $jobs",
	'... and do each job once');
is(found($db, "SELECT id FROM job WHERE state = 'new'"), '', '... and all of them');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
