# index_order.pl - a page in the order of an index reads few rows below joins, and has each of its rows once, in order.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum);
use Test::More;

my $t = HTableTest->begin('index_order');
my ($db, $other) = map { $t->connect } 1, 2;
my $hbase = $t->table('message');
$db->do($_) for q{ALTER SERVER hbase OPTIONS (write_mode 'transaction')}, 'SET max_parallel_workers_per_gather = 0',
	'CREATE TABLE message (id int PRIMARY KEY, room int, place int, author int); CREATE INDEX ON message (room, place)',
	'INSERT INTO message SELECT n * 7919 % 12007, n % 4, n, n % 50 FROM generate_series(1, 12000) n',
	'CREATE TABLE author AS SELECT id, md5(id::text) AS name FROM generate_series(0, 49) id',
	'ALTER TABLE author ADD PRIMARY KEY (id)', 'CREATE TABLE twin AS TABLE message', 'ANALYZE author, twin',
	"SELECT htable_move('message', 'hbase', '$hbase')", q{SELECT htable_add_parent('message')},
	'CREATE FUNCTION pause() RETURNS bool LANGUAGE plpgsql COST 1 AS'
	. q{ 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN true; END'};

sub places { return "@{ $db->selectcol_arrayref($_[0]) }" }
sub examined { return sum plan_values(plan_of($db, $_[0]), 'HBase Rows Examined') }
sub of_twin { return $_[0] =~ s/message/twin/gr }

for my $order ('place', 'place DESC', 'place, id')
{
	my $sql = "SELECT place FROM message WHERE room IN (0, 2, 3, 7) AND place > 100 ORDER BY $order LIMIT 9";
	is(places($sql), places(of_twin($sql)), "the entries of an IN list are merged for ORDER BY $order");
	cmp_ok(examined($sql), '<', 400, '... and few are read');
}
my $poll = 'SELECT place FROM message WHERE room IN (1, 2) ORDER BY place LIMIT 3 FOR UPDATE SKIP LOCKED';
$db->do('BEGIN');
is(places($poll) . ", @{ $other->selectcol_arrayref($poll) }", '1 2 5, 6 9 10', 'two polls get the first rows');
cmp_ok(examined($poll), '<', 100, '... and read few');
$db->do('ROLLBACK');

$db->do('CREATE TABLE job (id int PRIMARY KEY, is_taken bool DEFAULT false)');
$db->do("SELECT htable_move('job', 'hbase', '@{[ $t->table('job') ]}')");
my $claim = 'UPDATE job SET is_taken = true WHERE id IN'
	. ' (SELECT id FROM job WHERE NOT is_taken ORDER BY id LIMIT 3 FOR UPDATE SKIP LOCKED)';
$db->do($claim);
unlike(plan_of($db, 'SELECT FROM job a JOIN job b USING (is_taken)'), qr/Nested Loop/, 'an empty table may be filled');
$other->do('INSERT INTO job SELECT generate_series(1, 50)');
is($db->do($claim), 3, 'a poll keeps its LIMIT in a table that the session last saw empty');
$db->do($_) for 'DELETE FROM job WHERE id > 1', 'ANALYZE job', $claim;
$other->do('INSERT INTO job SELECT generate_series(2, 50)');
is($db->do($claim), 3, '... or analyzed with one row');
my $poll = 'SELECT id FROM job WHERE NOT is_taken ORDER BY id';
for my $taken ("($poll LIMIT 3 FOR UPDATE SKIP LOCKED)", "(SELECT * FROM ($poll FOR UPDATE SKIP LOCKED) p LIMIT 3)")
{
	is($db->do("WITH c AS (SELECT id FROM job WHERE id IN $taken) UPDATE job SET is_taken = true FROM c"
		. ' WHERE job.id = c.id'), 3, "... also inside a WITH: $taken");
}
is($db->do("UPDATE job SET is_taken = true FROM (SELECT id, row_number() OVER () FROM ($poll LIMIT 3 FOR UPDATE) p) q"
	. ' WHERE job.id = q.id'), 3, '... or below another subquery');
unlike(plan_of($db, 'DELETE FROM job WHERE id IN (SELECT id FROM job WHERE random() < 0.3 LIMIT 3)', 'COSTS OFF'),
	qr/Nested Loop Semi Join/, 'a volatile subquery with a LIMIT is not repeated');

my $join = 'SELECT m.place FROM message m JOIN author a ON a.id = m.author WHERE room = 0';
my $page = 'ORDER BY m.place DESC LIMIT 5';
for my $sql ("$join $page", "$join $page OFFSET 7", "$join ORDER BY place DESC, name LIMIT 5",
	"SELECT place FROM message m WHERE room = 1 AND EXISTS (SELECT FROM author WHERE id = author AND name > '8') $page",
	"SELECT place FROM message m WHERE room = 1 AND author NOT IN (SELECT id FROM author WHERE name > '8') $page",
	"SELECT m.place + r.place FROM message m JOIN message r ON r.id = m.author WHERE m.room = 2 $page",
	"SELECT place FROM generate_series(0, 3) r, LATERAL ($join + r $page) p")
{
	is(places($sql), places(of_twin($sql)), $sql);
	cmp_ok(examined($sql), '<', 400, '... reads few rows');
}
is(places("$join ORDER BY place $_"), places(of_twin("$join ORDER BY place $_")), $_)
	for 'LIMIT 2 OFFSET NULL', 'LIMIT (SELECT 9223372036854775807) OFFSET 2998', 'LIMIT (SELECT NULL::int) OFFSET 2998';
is(outcome($db, "$join $page OFFSET (SELECT -1)"), 'SQLSTATE 2201X', 'a negative OFFSET has its usual error');
$db->do('BEGIN; SET LOCAL htable_fdw.enable_index_batches = off');
cmp_ok(examined("$join $page"), '>=', 3000, 'without batches, the whole room is read');
$db->do('ROLLBACK');

# The query pauses in its first batch.  Meanwhile unread rows move ahead and back, and its first row moves back.
my $slow = "$join AND (m.place + a.id - m.author) % 40 < pause()::int $page";
like(plan_of($db, $slow), qr/Index Batches: in the order/, 'the paused query has the order of the index');
for ([ 'off', '20000 12000 11880 11840 11800' ], [ 'on', '12000 11960 11920 11880 11840' ])
{
	my ($mvcc, $expected) = @$_;
	$db->do('ALTER SERVER hbase OPTIONS (' . ($mvcc eq 'off' ? "mvcc 'off'" : 'DROP mvcc') . ')');
	$other->do('SELECT pg_advisory_lock(1)');
	my $query = $db->prepare($slow, { pg_async => PG_ASYNC });
	$query->execute;
	wait_for(60, sub { $other->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
	$other->do("UPDATE message SET place = $_->[1] WHERE room = 0 AND place = $_->[0]")
		for [ 11_920, 20_000 ], [ 11_960, 40 ], [ 12_000, 11_840 ];
	$other->do('SELECT pg_advisory_unlock(1)');
	$query->pg_result;
	is("@{[ map {@$_} @{ $query->fetchall_arrayref } ]}", $expected,
		"mvcc $mvcc: concurrent updates neither hide, repeat nor misplace a row");
	$db->do('UPDATE message m SET place = t.place FROM twin t WHERE t.id = m.id AND t.place >= 11920');
}
$db->do('DROP INDEX message_room_place_idx');
done_testing();
