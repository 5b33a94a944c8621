# repeatable_read.pl - in REPEATABLE READ, a transaction does not overwrite what this server has committed to a shared
# table since its first query, and no other write makes it fail.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('repeatable_read');
my ($db, $other) = map { $t->connect } 1, 2;
my ($hbase, $second, $own) = map { $t->table($_) } qw(all second own);
$t->htool("create\t$hbase\td;e;inbox", "create\t$second\td", "create\t$own\td");

my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $table = "SERVER hbase OPTIONS (table_name '$hbase'";
$_->do(q{SET client_min_messages = error; SET lock_timeout = '30s'}) for $db, $other;
$db->do(<<~"END");
	CREATE FOREIGN TABLE t ($key, n int, m int) $table, family 'd');
	CREATE FOREIGN TABLE upserts ($key, n int, m int) $table, family 'd', insert_mode 'upsert');
	CREATE FOREIGN TABLE extra ($key, x int) $table, family 'e');
	CREATE FOREIGN TABLE joined ($key, n int, x int OPTIONS (column 'e:x')) $table, family 'd');
	CREATE FOREIGN TABLE c ($key, q text OPTIONS (column ':qualifier'), v text OPTIONS (column ':value'))
		$table, family 'inbox', shape 'cells');
	CREATE FOREIGN TABLE inbox ($key, a text, b text) $table, family 'inbox');
	CREATE FOREIGN TABLE second ($key, n int) SERVER hbase OPTIONS (table_name '$second', family 'd');
	CREATE FOREIGN TABLE own ($key, n int) SERVER hbase OPTIONS (table_name '$own', family 'd', exclusive 'true',
		mvcc 'off')
	END

my $row = 'r00';

# Runs statements on a new row, which @ stands for, in a transaction.  Those that begin with "other:" commit in another
# session.  Returns the first error with the first word of its statement, or "ok".
sub attempt
{
	my @statements = @_;
	$row++;
	$other->do(<<~"END");
		INSERT INTO t VALUES ('$row', 100, 0); INSERT INTO extra VALUES ('$row', 0);
		INSERT INTO c VALUES ('$row', 'a', 'old'), ('$row', 'b', 'old')
		END
	$other->do("INSERT INTO own VALUES ('$row', 100)") if grep { /\bown\b/ } @statements;
	for my $statement ('BEGIN ISOLATION LEVEL REPEATABLE READ', @statements, 'COMMIT')
	{
		my $sql = $statement =~ s/@/'$row'/gr;
		if ($sql =~ s/^other: //)
		{
			$other->do($sql);
			next;
		}
		my $state = state_of($db, $sql) or next;
		$db->do('ROLLBACK') if $sql ne 'COMMIT';
		return "$state at " . ($sql =~ s/ .*//sr);
	}
	return 'ok';
}

sub load
{
	my ($name, $prefix, $rows) = @_;
	return "other: INSERT INTO $name (k, n) SELECT '$prefix' || i, 0 FROM generate_series(1, $rows) i";
}

my $read = 'SELECT n FROM t WHERE k = @';
my $deposit = 'other: UPDATE t SET n = n + 50 WHERE k = @';
my $store = 'UPDATE t SET n = 70 WHERE k = @';
my $upsert = 'INSERT INTO t VALUES (@, 70, 0) ON CONFLICT (k) DO UPDATE SET n = EXCLUDED.n';
my $set_cell = q{INSERT INTO c VALUES (@, '%s', 'new') ON CONFLICT (k, q) DO UPDATE SET v = EXCLUDED.v};

# ---- lost updates ----

for my $change ($store, 'UPDATE t SET n = 70, m = 1 WHERE k = @', 'UPDATE t SET m = 100 WHERE k = @',
	q{UPDATE t SET k = k || 'x' WHERE k = @}, 'DELETE FROM t WHERE k = @', $upsert, "$upsert, m = EXCLUDED.m",
	'INSERT INTO upserts VALUES (@, 70, 0)')
{
	is(attempt($read, $deposit, $change), '40001 at ' . ($change =~ s/ .*//r), "refused: $change");
}
is($db->selectrow_array("SELECT n FROM t WHERE k = '$row'"), 150, 'the other change stays');
is(attempt($_, $deposit, $store), '40001 at UPDATE', "a read: $_")
	for 'SELECT count(*), sum(n) FROM t', 'SELECT FROM joined WHERE k = @', "$read FOR KEY SHARE",
	"SAVEPOINT s; SET TRANSACTION READ ONLY; $read; RELEASE s";
is(attempt($read, 'other: UPDATE extra SET x = 1 WHERE k = @', 'UPDATE joined SET n = 1 WHERE k = @'),
	'40001 at UPDATE', 'a table conflicts with writes to all its families');
is(attempt($read, 'other: UPDATE extra SET x = 1 WHERE k = @', q{UPDATE t SET k = k || 'x' WHERE k = @}),
	'40001 at UPDATE', '... and a new row key with those to any family');
is(attempt($read, 'INSERT INTO upserts VALUES (@, 70, 0)', $deposit), '40001 at COMMIT',
	'COMMIT tests the rows that their statements have not locked');
is(attempt($read, load('t', 'a', 2500) . '; UPDATE t SET n = 1 WHERE k = @', $store), '40001 at UPDATE',
	'a large COMMIT is noticed');
is(attempt('SELECT n FROM own WHERE k = @', load('own', 'a', 2) . '; UPDATE own SET n = 1 WHERE k = @',
		'UPDATE own SET n = 70 WHERE k = @'),
	'40001 at UPDATE', 'so is that of an exclusive table without snapshots');

for my $theirs (sprintf($set_cell, 'a'), q{UPDATE inbox SET a = 'new' WHERE k = @})
{
	is(attempt('TABLE c', "other: $theirs", sprintf $set_cell, 'a'), '40001 at INSERT', "a cell after: $theirs");
}
is(attempt('TABLE c', 'other: ' . sprintf($set_cell, 'a'), $_), '40001 at ' . s/ .*//r, "after a cell: $_")
	for q{DELETE FROM c WHERE k = @ AND q = 'a'}, q{UPDATE inbox SET a = 'ours' WHERE k = @};
is(attempt('TABLE c', q{DELETE FROM c WHERE k = @ AND q = 'a'}, q{other: UPDATE inbox SET a = 'x' WHERE k = @}),
	'40001 at COMMIT', 'a deleted cell that a table of rows replaces before COMMIT');

# ---- what is no conflict ----

is(attempt($deposit, $read, $store), 'ok', 'a write before the first read');
is(attempt('SELECT FROM second', $deposit, $store), 'ok', 'a read of another table');
is(attempt(q{UPDATE t SET n = 0 WHERE k = 'none'; DELETE FROM t WHERE k = 'none'}, $deposit,
		'UPDATE t SET n = n + 1 WHERE k = @'),
	'ok', 'the scans of UPDATE and DELETE');
is(attempt($read, q{other: INSERT INTO c VALUES (@, 'c', 'new'); UPDATE extra SET x = 1 WHERE k = @}, $store), 'ok',
	'writes to other families');
is(attempt('TABLE c', 'other: ' . sprintf($set_cell, 'b'), sprintf $set_cell, 'a'), 'ok', 'another cell of the row');
is(attempt('TABLE c', 'other: ' . sprintf($set_cell, 'b') . "; $store", q{DELETE FROM c WHERE k = @ AND q = 'a'},
		'UPDATE extra SET x = 1 WHERE k = @'),
	'ok', '... also beside UPDATEs of other families');
is(attempt($read, 'other: DELETE FROM t WHERE k = @', 'INSERT INTO t VALUES (@, 1, 1)', $store), 'ok',
	'an INSERT after a DELETE, and an UPDATE of the new row');
is(attempt('TABLE c', 'other: DELETE FROM c WHERE k = @', q{INSERT INTO c VALUES (@, 'a', 'new')}), 'ok',
	'... also of a cell');
is(attempt($read, load('t', 'b', 2500), $store), 'ok', 'a large COMMIT of other rows');
is(attempt('SELECT FROM own LIMIT 1', load('own', 'b', 2500), 'UPDATE own SET n = 70 WHERE k = @'), 'ok',
	'... also in an exclusive table');
is(attempt($read, 'other: BEGIN; UPDATE t SET n = 1 WHERE k = @; ROLLBACK', $store), 'ok', 'a write that is undone');

# ---- a transaction that outlasts the memory of writes ----

SKIP:
{
	skip 'it takes a million writes', 3 unless $ENV{HTABLE_TEST_ALL};
	my $flood = q{other: INSERT INTO c SELECT 'f' || i / 100, i, '' FROM generate_series(1, 1050000) i};
	is(attempt($read, $flood, q{INSERT INTO t VALUES ('new', 1, 1)}, $store), '40001 at UPDATE',
		'it may insert, but not update');
	is(attempt($read, $store), 'ok', '... until it is repeated');
	is(attempt($read, $deposit, $store), '40001 at UPDATE', 'the memory serves later transactions');
}

$t->finish;
done_testing();
