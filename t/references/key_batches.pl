# key_batches.pl - foreign keys check many rows with few RPCs, and lock them even beyond the limit of row locks.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('key_batches');
my ($db, $other) = map { $t->connect } 1, 2;
$db->do(<<'SQL');
CREATE TABLE feed (id int PRIMARY KEY);
CREATE TABLE entry (id int PRIMARY KEY, code text UNIQUE, note text);
CREATE TABLE pair (a int, b text, PRIMARY KEY (a, b));
CREATE TABLE item (id int PRIMARY KEY, feed int REFERENCES feed, entry int REFERENCES entry ON DELETE CASCADE);
CREATE INDEX ON item (entry);
CREATE TABLE link (entry int REFERENCES entry, code text REFERENCES entry (code),
	late int REFERENCES entry INITIALLY DEFERRED, a int, b text, FOREIGN KEY (a, b) REFERENCES pair);
INSERT INTO feed VALUES (1);
INSERT INTO entry SELECT n, n FROM generate_series(1, 20000) n; INSERT INTO pair SELECT id, id FROM entry
SQL
$db->do("SELECT htable_move('$_', 'hbase', '" . $t->table("$_$$") . q{')}) for qw(entry pair item);

sub rpcs_of
{
	my ($sql) = @_;
	my $count = 'SELECT sum(rpcs) FROM htable_get_connections()';
	my $before = outcome($db, $count);
	$db->do($sql);
	return outcome($db, $count) - $before;
}

my $rows = 'FROM generate_series(1, 15000, 15) n';
for my $sql (map({"INSERT INTO link ($_) SELECT n $rows"} qw(entry code late)),
	"INSERT INTO link (a, b) SELECT n, n $rows", "INSERT INTO item SELECT n, 1, n + 1 $rows",
	"INSERT INTO item SELECT n + 1, 1 $rows RETURNING id", q{COPY item FROM PROGRAM 'seq -f %g,1,3 20001 21000' CSV},
	"DELETE FROM entry WHERE id = ANY (ARRAY(SELECT n + 1 $rows))")
{
	my $rpcs = rpcs_of($sql);
	cmp_ok($rpcs, '<=', $sql =~ /DELETE/ ? 60 : 30, "$rpcs RPCs: $sql");
}
is(outcome($db, 'SELECT count(*) FROM item'), 2000, '... with its cascade');
is(rpcs_of('UPDATE link SET entry = entry'), 0, 'an UPDATE that keeps the values checks nothing');
cmp_ok(rpcs_of("SET LOCAL htable_fdw.enable_key_batches = off; INSERT INTO link SELECT n $rows LIMIT 100"), '>=', 100,
	'the switch turns batches off');

# Returns the SQLSTATE of the second statement while the first one's transaction is open.
sub beside
{
	my ($first, $second) = @_;
	$db->do("BEGIN; $first");
	my $state = state_of($other, "BEGIN; SET LOCAL lock_timeout = 300; $second");
	$_->do('ROLLBACK') for $db, $other;
	return $state;
}

$db->do('TRUNCATE link');
my ($refer, $remove) = ('INSERT INTO link VALUES (20000)', 'DELETE FROM entry WHERE id = 20000');
for ([ $refer, $remove ], [ 'INSERT INTO link SELECT id FROM entry', $remove ], [ $refer, 'DELETE FROM entry' ],
	[ 'INSERT INTO link (code) VALUES (5)', 'UPDATE entry SET code = NULL WHERE id = 5' ],
	[ 'UPDATE item SET id = -id WHERE id = 2', 'SELECT FROM feed FOR UPDATE' ])
{
	is(beside(@$_) . ' ' . beside(reverse @$_), '55P03 55P03', "these wait for each other: $_->[0]; $_->[1]");
}
is(beside($refer, $_), '', "a new reference does not delay $_")
	for $refer, q{UPDATE entry SET note = 'x' WHERE id = 20000}, 'DELETE FROM entry WHERE id = 19999';
is(beside('INSERT INTO link (code) VALUES (5)', 'UPDATE entry SET code = NULL WHERE id = 6'), '',
	'... nor the change of another unique value');
for ([ 'READ COMMITTED', 7, '' ], [ 'READ COMMITTED', 8, ', (5)' ], [ 'REPEATABLE READ', 9, '' ])
{
	my ($level, $id, $more) = @$_;
	$db->do("BEGIN; UPDATE entry SET code = -id WHERE id = $id");
	$other->do("SET TRANSACTION ISOLATION LEVEL $level; INSERT INTO link (code) VALUES ($id)$more",
		{ pg_async => PG_ASYNC });
	wait_for(60, sub { outcome($db, "SELECT pg_blocking_pids($other->{pg_pid}) <> '{}'") });
	$db->do('COMMIT');
	is(eval { $other->pg_result } // $other->state, 23503, "a reference that has waited finds value $id gone");
}
$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE link');
$other->do($refer);
is(state_of($db, $remove), 23503, 'a referring row counts although the snapshot lacks it');
$db->do($_) for 'ROLLBACK', 'DROP INDEX item_entry_idx', 'ALTER TABLE entry DROP code CASCADE';
done_testing();
