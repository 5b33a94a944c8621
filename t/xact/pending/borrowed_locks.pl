# borrowed_locks.pl - a large transaction borrows row locks from the server's allowance, so that it succeeds beside
# writers of its rows, and stops no statement on other rows.
#
# Shared memory is kept in files here, which shows its size.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(outcome state_of);
use HTableWorkers;
use List::Util qw(sum);
use Test::More;

use constant { ROWS => 100_000, OWN_LIMIT => 10_000 };

my $t = HTableTest->begin('borrowed_locks', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', dynamic_shared_memory_type => 'mmap',
	autovacuum => 'off');
my ($large, $rival, $small) = map { $pg->session } 1 .. 3;
$t->make_server($pg->db, 'hbase');

# The large transactions change the even keys, and statements on other rows the odd ones.
$pg->run('CREATE TABLE item (id int PRIMARY KEY, visits int, token int, code int)',
	'INSERT INTO item SELECT g, 0, 0, g FROM generate_series(1, ' . 2 * ROWS . ') g WHERE g % 2 = 0 OR g % 1000 = 1',
	'CREATE INDEX ON item (code)', "SELECT htable_move('item', 'hbase', '@{[ $t->table('item') ]}')");

sub shared_bytes { return sum(map {-s} glob "$pg->{home}/data/pg_dynshmem/*") }
sub first_rows { my ($count) = @_; return "id % 2 = 0 AND id <= 2 * ($count)" }

sub is_locked
{
	my ($nth) = @_;
	return state_of($small, "SELECT FROM item WHERE id = 2 * ($nth) FOR UPDATE NOWAIT") eq '55P03' ? 1 : 0;
}

# ---- the allowance ----

$_->do('SET htable_fdw.shared_row_locks = 15000') for $large, $rival;
$large->do('BEGIN; UPDATE item SET token = 1 WHERE ' . first_rows(25_001));
is(join('', map { is_locked($_) } OWN_LIMIT + 1, 25_000, 25_001), '110', 'a transaction borrows up to the setting');
$rival->do('BEGIN; UPDATE item SET token = 2 WHERE id % 2 = 0 AND id BETWEEN 100002 AND 120002');
is(join('', map { is_locked($_) } 60_000, 60_001), '10', '... and another then has only its own locks');
is(state_of($large, 'SAVEPOINT s; SELECT FROM item WHERE id = 1 FOR UPDATE NOWAIT'), '54000', 'NOWAIT is refused');
like($large->errstr, qr/HINT: .*"htable_fdw.shared_row_locks"/, '... with a hint at the setting');
$large->do('ROLLBACK');
$rival->do('UPDATE item SET token = 2 WHERE id = 140000');
is(is_locked(70_000), 0, 'a transaction that was refused borrows no more');

my $explains = qr/^40001 .*more rows than it can lock.*htable_in_batches.*"htable_fdw.shared_row_locks"/s;
for my $level ('READ COMMITTED', 'REPEATABLE READ')
{
	$rival->do("ROLLBACK; BEGIN ISOLATION LEVEL $level; SET LOCAL htable_fdw.shared_row_locks = 0;"
		. ' UPDATE item SET token = 3 WHERE ' . first_rows(OWN_LIMIT + 1));
	$small->do('UPDATE item SET token = token + 1 WHERE id = 2 * ' . (OWN_LIMIT + 1));
	like(state_of($rival, 'COMMIT') . ' ' . $rival->errstr, $explains,
		"$level: an unlocked row's conflict is explained");
}

for my $end ('COMMIT', 'ROLLBACK', 'SELECT pg_terminate_backend(pg_backend_pid())')
{
	my $session = $pg->session;
	$session->do('BEGIN; SELECT FROM item WHERE id = 1 FOR UPDATE; SAVEPOINT s; UPDATE item SET token = 4 WHERE '
		. first_rows(21_000));
	state_of($session, $end);
	eventually(sub { !$pg->value("SELECT count(*) FROM pg_locks WHERE pid = $session->{pg_pid}") });
	$large->do('BEGIN; UPDATE item SET token = 5 WHERE ' . first_rows(25_000));
	is(is_locked(25_000), 1, "the locks are returned by $end");
	$large->do('ROLLBACK');
}
$_->do('RESET htable_fdw.shared_row_locks') for $large, $rival;
$pg->run('CREATE ROLE alice');
is(state_of($rival, 'SET LOCAL ROLE alice; SET htable_fdw.shared_row_locks = 1000000'), '42501',
	'only a superuser raises the setting');

$pg->run('CREATE TABLE link (item int REFERENCES item)');
$large->do('BEGIN; DELETE FROM item WHERE ' . first_rows(25_000));
is(join(' ', map { state_of($small, "BEGIN; SET LOCAL lock_timeout = '20ms'; INSERT INTO link VALUES ($_)")
	. ($small->do('ROLLBACK') && '.') } 1, 50_000), '. 55P03.', 'a purge stops only the references to its own rows');
$large->do('ROLLBACK');
$pg->run('DROP TABLE link');

# ---- beside an application ----

my $workers = HTableWorkers->new($pg);
my $session;

# The workers run in a new session each time, so that their plans do without a cached size.
sub use_other_rows
{
	my $id = 1 + 1000 * int rand 2 * ROWS / 1000;
	$session = $pg->session;
	my $state = state_of($session, "SET lock_timeout = '1ms'; SELECT FROM item WHERE id IN ($id, $id + 2);"
		. " SELECT FROM item WHERE code = $id; UPDATE item SET visits = visits + 1 WHERE id = $id");

	# Two sessions may extend htable_undo at once, and that lock concerns no row.
	return 'skipped 1' if $state eq '55P03' && $session->errstr =~ /storing the old version/;
	return $state ? "failed $state: " . $session->errstr =~ tr/\n/ /r : 'passed 1';
}

# The rows at which a transaction borrows are chosen most often.
sub visit_row
{
	my $id = 2 * (rand() < 0.5 ? 1 + OWN_LIMIT * int rand ROWS / OWN_LIMIT : 1 + int rand ROWS);
	$session //= $pg->session;
	my $count = eval { $session->do("UPDATE item SET visits = visits + 1 WHERE id = $id") };
	return defined $count ? 'visited ' . ($count + 0) : 'failed ' . $session->errstr =~ tr/\n/ /r;
}

sub beside_application
{
	my ($sql) = @_;
	my @pids = ($workers->start('other', \&use_other_rows), map { $workers->start("same$_", \&visit_row) } 1 .. 3);
	my $before = () = $workers->logged('visited');
	eventually(sub { (() = $workers->logged('visited')) > $before + 20 });
	my $count = eval { $large->do($sql) } // $large->errstr;
	is($workers->stop(@pids), 0, 'the application has run to its end');
	is($count, ROWS, "... beside $sql");
	return is(join("\n", $workers->logged('failed')), '', '... without an error, and without a wait for other rows');
}

beside_application('UPDATE item SET token = id WHERE id % 2 = 0');
is(outcome($small, 'SELECT count(*), sum(visits) FROM item WHERE token = id AND id % 2 = 0'),
	ROWS . ',' . sum($workers->logged('visited')), '... and no change is lost');

# ---- memory ----

# Each session stays connected, and uses no row lock afterwards.
my @sizes = map {
	$_->do('UPDATE item SET token = 0 WHERE id % 2 = 0');
	shared_bytes();
} $large, $rival, $small;

# The locks of each take over 10 MB.  PostgreSQL frees and adds segments of up to 4 MB as they become empty or full.
cmp_ok($sizes[-1] - $sizes[0], '<', 8e6, 'further large transactions reuse the shared memory') or diag "@sizes";
$pg->run('CREATE UNIQUE INDEX ON item (code)');
beside_application('DELETE FROM item WHERE id % 2 = 0');
is($pg->value('SELECT count(*) FROM item WHERE id % 2 = 0'), 0,
	'... which leaves no row, although each has a unique value');

$pg->finish;
$t->finish;
done_testing();
