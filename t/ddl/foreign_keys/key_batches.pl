# key_batches.pl - foreign keys check many rows with few RPCs, and lock them even beyond the limit of row locks.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('key_batches');
my ($db, $other) = map { $t->connect } 1, 2;
$_->do('SET htable_fdw.shared_row_locks = 0') for $db, $other;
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

my $rows = 'FROM generate_series(1, 15000, 15) n';

# Each statement, and what undoes it if it cannot be repeated.
my $listed = "ANY (ARRAY(SELECT n + 1 $rows))";
for my $case (map({ ["INSERT INTO link ($_) SELECT n $rows"] } qw(entry code late)),
	["INSERT INTO link (a, b) SELECT n, n $rows"], [ "INSERT INTO item SELECT n, 1, n + 1 $rows", 'DELETE FROM item' ],
	[ "INSERT INTO item SELECT n + 1, 1 $rows RETURNING id", "DELETE FROM item WHERE id = $listed" ],
	[ q{COPY item FROM PROGRAM 'seq -f %g,1,3 20001 21000' CSV}, 'DELETE FROM item WHERE id > 20000' ],
	[ "DELETE FROM entry WHERE id = $listed",
		"INSERT INTO entry SELECT n + 1, n + 1 $rows; INSERT INTO item SELECT n, 1, n + 1 $rows" ])
{
	my ($sql, $reset) = @$case;
	my $most = $sql =~ /DELETE/ ? 60 : 30;
	my $rpcs = rpcs_of($db, $sql, reset => $reset, enough => $most);
	cmp_ok($rpcs, '<=', $most, "$rpcs RPCs: $sql");
}
is(outcome($db, 'SELECT count(*) FROM item'), 2000, '... with its cascade');
my $upsert = 'INSERT INTO item SELECT n, CASE n WHEN %d THEN 9 ELSE 1 END FROM generate_series(20501, 21500) n'
	. ' ON CONFLICT (id) DO UPDATE SET feed = excluded.feed';
is(state_of($db, sprintf $upsert, $_), 23503, "a batch of upserts checks row $_") for 20501, 21000, 21001, 21500;
cmp_ok(rpcs_of($db, sprintf($upsert, 0), reset => 'DELETE FROM item WHERE id > 21000', enough => 30), '<=', 30,
	'... with few RPCs');
$db->do('CREATE TABLE part (entry int, n int, a int, b text, v int, PRIMARY KEY (entry, n));'
	. q{ INSERT INTO part VALUES (-1, 1, 1, '1')});
$db->do($_) for q{SELECT htable_move('part', 'hbase', '} . $t->table("part$$") . q{')},
	'ALTER TABLE part ADD FOREIGN KEY (a, b) REFERENCES pair';
my $set = 'INSERT INTO part (entry, n, %1$s) VALUES (%2$d, 1, 2) ON CONFLICT (entry, n) DO UPDATE'
	. ' SET %1$s = excluded.%1$s';
is(state_of($db, sprintf $set, 'a', -1), 23503, 'an upsert of one column of a key checks it with the stored others');
$db->do('ALTER TABLE part ADD FOREIGN KEY (entry) REFERENCES entry NOT VALID');
is(state_of($db, sprintf $set, 'v', -1) . ',' . state_of($db, sprintf $set, 'v', -2), ',23503',
	'... and checks a column of the row key only in a new row');
$db->do('DROP FOREIGN TABLE part');
is(rpcs_of($db, 'UPDATE link SET entry = entry', enough => 0), 0, 'an UPDATE that keeps the values checks nothing');
my $unbatched = "SET LOCAL htable_fdw.enable_key_batches = off; INSERT INTO link SELECT n $rows LIMIT 100";
cmp_ok(rpcs_of($db, $unbatched, runs => 1), '>=', 100,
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
for ([ 'READ COMMITTED', 7, '', 23503 ], [ 'READ COMMITTED', 8, ', (5)', 23503 ], [ 'REPEATABLE READ', 9, '', 40001 ])
{
	my ($level, $id, $more, $state) = @$_;
	$db->do("BEGIN; UPDATE entry SET code = -id WHERE id = $id");
	$other->do("SET TRANSACTION ISOLATION LEVEL $level; INSERT INTO link (code) VALUES ($id)$more",
		{ pg_async => PG_ASYNC });
	wait_for(60, sub { outcome($db, "SELECT pg_blocking_pids($other->{pg_pid}) <> '{}'") });
	$db->do('COMMIT');
	is(eval { $other->pg_result } // $other->state, $state, "a reference that has waited finds value $id gone");
}
my $load = 'INSERT INTO item SELECT n, NULL, 100 FROM generate_series(30001, 41000) n';
is(beside($load, $remove), '', 'a large load leaves locks for the rows that it refers to');
is(beside("$load; DELETE FROM entry WHERE id = 19999", $refer), '', '... and for those that it removes');
is(beside("$load; $remove", $refer), '55P03', '... which new references wait for');
is(beside($load, 'DELETE FROM entry WHERE id = 100'), '55P03', '... and the reverse');
$db->do(q{BEGIN; UPDATE entry SET note = 'filled'});
$other->do('UPDATE entry SET code = 0 WHERE id = 19990');
is(state_of($db, 'COMMIT'), '', "a backfill beyond the limit of row locks lets another session change a key's column");

$db->do(<<'SQL');
CREATE TABLE project (tenant int, id int, PRIMARY KEY (tenant, id));
CREATE TABLE task (tenant int, id int, project int, PRIMARY KEY (tenant, id),
	FOREIGN KEY (tenant, project) REFERENCES project ON DELETE CASCADE);
CREATE INDEX ON task (tenant, project);
INSERT INTO project SELECT t, p FROM generate_series(1, 3) t, generate_series(1, 500) p;
INSERT INTO task SELECT t, i, 1 + i % 500 FROM generate_series(1, 3) t, generate_series(1, 2000) i
SQL
$db->do(q{SELECT htable_move('task', 'hbase', '} . $t->table("task$$") . q{')});
is(outcome($db, 'SET LOCAL htable_fdw.examined_rows_limit = 500;'
	. ' DELETE FROM project WHERE (tenant, id) IN ((1, 3), (2, 4))'), 2, 'a batch of a composite key uses its index');
$db->do('DROP INDEX task_tenant_project_idx');

$db->do(<<"SQL");
CREATE TABLE chapter (no int PRIMARY KEY); INSERT INTO chapter VALUES (1), (2), (3), (7), (8);
CREATE TABLE page (id int, chapter int REFERENCES chapter ON UPDATE CASCADE);
INSERT INTO page VALUES (1, 1), (2, 2), (8, 8);
SELECT htable_move('chapter', 'hbase', '@{[ $t->table("chapter$$") ]}')
SQL
my $pages = q{SELECT string_agg(chapter::text, ' ' ORDER BY id) FROM page};
is(outcome($db, "UPDATE chapter SET no = no + 1; $pages"), 'SQLSTATE 23505', 'a cascade never merges two parents');
is(outcome($db, "UPDATE chapter SET no = no + 1 WHERE no > 5; $pages"), '1 2 9', '... but passes a value without rows');
is(outcome($db, "UPDATE chapter SET no = no + 10; UPDATE chapter SET no = no - 9; $pages"), '2 3 10',
	'... and one of an earlier statement');
$db->do(<<"SQL");
CREATE TABLE node (id int PRIMARY KEY, up int REFERENCES node ON UPDATE CASCADE, code numeric UNIQUE);
CREATE TABLE label (code numeric REFERENCES node (code) ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO node VALUES (1, NULL, 1), (2, 1, 2); INSERT INTO label VALUES (1), (2);
SELECT htable_move('node', 'hbase', '@{[ $t->table("node$$") ]}')
SQL
is(outcome($db, $_), 'SQLSTATE 23505', "... nor by $_")
	for 'UPDATE node SET code = code + 1.0', 'UPDATE node SET id = id + 1, up = up + 1',
	'WITH gone AS (DELETE FROM node WHERE id = 2) UPDATE node SET code = 2 WHERE id = 1';
is(outcome($db, 'UPDATE node SET code = code - 1; TABLE label'), '0; 1', 'a value that is free by then is cascaded');
$db->do(<<"SQL");
CREATE TABLE edge (a int REFERENCES node ON UPDATE CASCADE, b int REFERENCES node ON UPDATE CASCADE,
	PRIMARY KEY (a, b));
CREATE TABLE weight (a int, b int, FOREIGN KEY (a, b) REFERENCES edge ON UPDATE CASCADE);
INSERT INTO edge VALUES (1, 2); INSERT INTO weight VALUES (1, 2);
SELECT htable_move('edge', 'hbase', '@{[ $t->table("edge$$") ]}')
SQL
is(outcome($db, 'UPDATE node SET id = id + 100; TABLE weight'), '101,102', '... and so is a row that changes twice');
$db->do('INSERT INTO node VALUES (103), (104), (105); INSERT INTO edge VALUES (105, 102), (105, 103)');
$db->do('INSERT INTO weight VALUES (105, 102), (105, 103)');
is(outcome($db, 'WITH e AS (UPDATE edge SET b = b + 1 WHERE a = 105) UPDATE node SET id = 7 WHERE id = 101'),
	'SQLSTATE 23505', 'a cascade into a table does not let its WITH merge two parents');
is(outcome($db, 'WITH n AS (UPDATE node SET id = id + 100 RETURNING id) SELECT FROM n; TABLE weight'),
	'201,202; 205,202; 205,203', '... but a WITH that writes another table is cascaded');
is(outcome($db, 'WITH e AS (INSERT INTO edge VALUES (203, 204)) UPDATE node SET id = id + 100 WHERE id < 203;'
	. ' TABLE weight'), '205,203; 205,302; 301,302', '... and so is one that only inserts into that table');

$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE link');
$other->do($refer);
is(state_of($db, $remove), 23503, 'a referring row counts although the snapshot lacks it');
$db->do($_) for 'ROLLBACK', 'DROP INDEX item_entry_idx', 'ALTER TABLE entry DROP code CASCADE';
done_testing();
