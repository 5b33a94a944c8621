# unique_cells.pl - a table of shape "cells" without timestamps shows each cell once, and writes it like a row with a
# primary key: it is inserted once, replaced only on request, and never lost between two sessions.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('unique_cells');
my ($db, $other) = map { $t->connect } 1, 2;
my $hbase = $t->table('all');
$t->htool("create\t$hbase\tm,VERSIONS=5;d");

my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $cell = qq{$key, q text OPTIONS (column ':qualifier') COLLATE "C", v text OPTIONS (column ':value')};
my $time = q{at bigint OPTIONS (column ':timestamp')};
my $table = "SERVER hbase OPTIONS (table_name '$hbase', family 'm'";
$db->do(<<~"END");
	CREATE FOREIGN TABLE c ($cell) $table, shape 'cells');
	CREATE FOREIGN TABLE through ($cell) $table, shape 'cells', write_mode 'through');
	CREATE FOREIGN TABLE upserts ($cell) $table, shape 'cells', insert_mode 'upsert');
	CREATE FOREIGN TABLE every ($cell) $table, shape 'cells', max_versions '2147483647');
	CREATE FOREIGN TABLE history ($cell, $time) $table, shape 'cells');
	CREATE FOREIGN TABLE newest ($cell, $time) $table, shape 'cells', max_versions '1');
	CREATE FOREIGN TABLE brief ($cell, ttl interval OPTIONS (column ':ttl')) $table, shape 'cells');
	CREATE FOREIGN TABLE checked ($cell, CHECK (v <> q)) $table, shape 'cells');
	CREATE FOREIGN TABLE whole ($key, q text) $table);
	CREATE FOREIGN TABLE unread ($key, n int) SERVER hbase OPTIONS (table_name '$hbase', family 'd');
	CREATE FOREIGN TABLE versions ($key, $time, q text) $table, shape 'versions')
	END
$_->do(q{SET client_min_messages = error; SET lock_timeout = '30s'}) for $db, $other;

my $replace = 'ON CONFLICT (k, q) DO UPDATE SET v = EXCLUDED.v';
my $row = 'r00';

# Begins a case with a row of its own, which @ stands for.  Its cell q has these versions, the oldest first.
sub new_row
{
	my @values = @_;
	$row++;
	$t->htool(map { put($hbase, $row, 'm', 'q', $values[$_], 1000 + $_) } keys @values) if @values;
	return;
}

sub sql { my ($text) = @_; return $text =~ s/@/'$row'/gr }
sub run { my ($sql, $session) = @_; return outcome($session // $db, sql($sql)) }
sub stored { my ($name) = @_; return run('SELECT q, v FROM ' . ($name // 'c') . ' WHERE k = @') }

sub is_blocked { return $other->selectrow_array("SELECT pg_backend_pid() = ANY (pg_blocking_pids($db->{pg_pid}))") }

# Runs a statement that must wait for the other session's, and then ends that session's transaction.
sub behind
{
	my ($first, $end, $statement) = @_;
	$other->do(sql($_)) for 'BEGIN', $first;
	$db->do(sql($statement), { pg_async => PG_ASYNC });
	wait_for(30, sub { $db->pg_ready || is_blocked() });
	my $has_waited = !$db->pg_ready;
	$other->do($end);
	my $count;
	my $state = sqlstate_of($db, sub { $count = $db->pg_result + 0 });
	return ($has_waited ? '' : 'without a wait: ') . ($state || $count) . ', ' . stored();
}

# ---- one version ----

new_row(qw(old new));
is(stored(), 'q,new', 'a table without a timestamp shows the newest version');
is(run(q{SELECT v FROM c WHERE k = @ AND v = 'old'}), '', '... and a predicate finds no other');
is(stored($_), 'q,new; q,old', "table $_ shows all versions") for qw(every history);

# ---- one session ----

for my $name (qw(c through newest))
{
	my $insert = "INSERT INTO $name (k, q, v) VALUES";
	new_row('old');
	is(run("$insert (@, 'q', 'new')"), 'SQLSTATE 23505', "$name: an existing cell is a duplicate");
	like($db->errstr, qr/Key \(k, q\)=\($row, q\) already exists.*insert_mode 'upsert'/s,
		'... whose message names the qualifier and the remedy');
	is(run("$insert (@, 'a', '1'), (@, 'a', '2')"), 'SQLSTATE 23505', '... and so is a repeated one');
	is(run("$insert (@, 'q', 'new'), (@, 'b', '') ON CONFLICT (k, q) DO NOTHING"), 1, '... which DO NOTHING skips');
	is(run("$insert (@, 'b', 'new')"), 'SQLSTATE 23505', '... even if it is empty');
	is(stored(), 'b,; q,old', '... and nothing is replaced');
	is(run("$insert (@, 'q', 'new'), (@, 'c', 'new') $replace"), 2, 'DO UPDATE replaces or inserts');
	is(run("$insert (@, 'd', '1'), (@, 'd', '2') $replace"), 'SQLSTATE 21000', '... each cell once');
	is(stored(), 'b,; c,new; q,new', '... and leaves one row for each');
}

new_row('old');
is(run(q{INSERT INTO upserts VALUES (@, 'q', '1'), (@, 'q', '2')}) . stored(), '2q,2', 'upsert mode keeps the last');
$db->do(sql($_)) for 'BEGIN', q{INSERT INTO c VALUES (@, 'a', '1')},
	q{INSERT INTO upserts VALUES (@, 'a', '2'), (@, 'a', '3')};
is(stored(), 'a,3; q,2', '... also after an INSERT of its transaction');
$db->do('COMMIT');
is(stored(), 'a,3; q,2', '... and after COMMIT');
is(run("INSERT INTO every VALUES (@, 'q', 'new') $replace"), 'SQLSTATE 0A000', 'a table of versions has no upsert');
is(run("INSERT INTO checked VALUES (@, 'q', 'new') $replace"), 1, 'a table with a CHECK constraint has one');
is(run("INSERT INTO checked VALUES (@, 'q', 'q') $replace"), 'SQLSTATE 23514', '... which obeys it');
is(run("INSERT INTO c VALUES (@, 'q', '!') ON CONFLICT (k, q) DO UPDATE SET v = c.v || EXCLUDED.v"), 'SQLSTATE 0A000',
	'an upsert cannot use the old value');
is(run("INSERT INTO c VALUES (@, 'q', NULL) $replace"), 'SQLSTATE 23502', '... nor set it to NULL');

new_row();
run(q{INSERT INTO brief VALUES (@, 'a', 'old', '1 h')});
is(run("INSERT INTO brief VALUES (@, 'a', 'new', '2 h') $replace, ttl = EXCLUDED.ttl") . stored(), '1a,new',
	'an upsert may set the TTL');
is(run("INSERT INTO brief VALUES (@, 'a', 'newer') $replace"), 'SQLSTATE 0A000', '... but not omit it');

new_row();
$t->htool(put($hbase, $row, 'm', 'q', 'ahead', (time + 60) * 1000));
is(run("INSERT INTO through VALUES (@, 'q', 'new') $replace") . stored(), '1q,new',
	'DO UPDATE in mode through replaces a cell from the future');

for my $insert ('c SELECT * FROM d', 'c SELECT * FROM d ON CONFLICT DO NOTHING', 'upserts SELECT * FROM d')
{
	new_row('old');
	is(run("WITH d AS (DELETE FROM c WHERE k = @ RETURNING k, q, v || '!') INSERT INTO $insert") . stored(), '1q,old!',
		"a cell that WITH deletes can be inserted again: $insert");
}

new_row('old');
is(run(q{UPDATE whole SET k = k || 'x' WHERE k = @; INSERT INTO c VALUES (@, 'q', 'new')}) . stored(), '1q,new',
	'... and so can one whose row has got a new key');

new_row(qw(older old));
$db->do(sql($_)) for 'BEGIN', 'DELETE FROM c WHERE k = @', q{INSERT INTO c VALUES (@, 'q', 'new')}, 'COMMIT';
is(stored('every'), 'q,new', 'a deleted cell can be inserted again, and its old versions are gone');

# ---- two sessions ----

my $claim = q{INSERT INTO c VALUES (@, 'q', '%s')};
my @races = (
	[ 'COMMIT', '', '23505, q,first', 'the second INSERT waits, and fails' ],
	[ 'ROLLBACK', '', '1, q,second', '... or succeeds after a ROLLBACK' ],
	[ 'COMMIT', 'ON CONFLICT DO NOTHING', '0, q,first', 'DO NOTHING waits, and skips' ],
	[ 'COMMIT', $replace, '1, q,second', 'DO UPDATE waits, and replaces' ]);
for my $race (@races)
{
	my ($end, $clause, $expected, $promise) = @$race;
	new_row();
	is(behind(sprintf($claim, 'first'), $end, sprintf "$claim $clause", 'second'), $expected, $promise);
}

new_row('old');
is(behind(q{INSERT INTO c VALUES (@, 'a', '1'), (@, 'q', '1') ON CONFLICT DO NOTHING}, 'COMMIT',
		"INSERT INTO c VALUES (@, 'b', '2'), (@, 'q', '2') $replace"),
	'without a wait: 2, a,1; b,2; q,2', 'neither other cells of the row nor skipped ones are locked');

new_row();
is(behind(q{INSERT INTO every VALUES (@, 'q', 'first')}, 'ROLLBACK', q{INSERT INTO every VALUES (@, 'q', 'second')}),
	'without a wait: 1, q,second', 'an added version waits for nobody');

new_row();
$db->do(sql($_)) for 'BEGIN', q{INSERT INTO c VALUES (@, 'a', 'ours'), (@, 'q', 'ours')};
$t->htool(put($hbase, $row, 'm', 'q', 'theirs'));
is(state_of($db, 'COMMIT') . ', ' . stored(), '40001, q,theirs', "COMMIT does not replace another program's new cell");

my $delete = q{DELETE FROM c WHERE k = @ AND q = 'q'};
my $renew = "INSERT INTO c VALUES (@, 'q', 'new') $replace";
for my $race ([ $delete, 'COMMIT', $delete, '0, ', 'of two DELETEs, only the first has the cell' ],
	[ $delete, 'ROLLBACK', $delete, '1, ', '... or the second, after a ROLLBACK' ],
	[ "$delete; $renew", 'COMMIT', $delete, '1, ', '... or both, if it was inserted again' ],
	[ $renew, 'COMMIT', $delete, '1, ', 'DELETE waits for an upsert' ],
	[ $delete, 'COMMIT', $renew, '1, q,new', 'an upsert waits for DELETE' ],
	[ $delete, 'COMMIT', sprintf($claim, 'new'), '1, q,new', '... and so does an INSERT' ])
{
	new_row('old');
	is(behind(@$race[ 0 .. 2 ]), $race->[3], $race->[4]);
}

new_row('old');
run('INSERT INTO unread VALUES (@, 1)');
my $count = 'UPDATE unread SET n = n - 1 WHERE k = @';
is(behind("$delete; $count", 'COMMIT', $delete), '0, ', 'a DELETE is also known beside an UPDATE of its row');

# The lone statement has its cell, and its COMMIT waits for the row.
for my $race ([ $delete, 'old' ], [ $renew, 'old' ], [ sprintf($claim, 'new') . ' ON CONFLICT DO NOTHING' ])
{
	my ($statement, @values) = @$race;
	new_row(@values);
	run('INSERT INTO unread VALUES (@, 1)');
	$other->do(sql($_)) for 'BEGIN', $count;
	$db->do(sql($statement), { pg_async => PG_ASYNC });
	wait_for(30, sub { is_blocked() });
	is(run($statement, $other) . state_of($other, 'COMMIT') . ', ' . sqlstate_of($db, sub { $db->pg_result }),
		'1, 40001', "the holder of a row goes first, without a deadlock: $statement");
}

new_row('old');
run('INSERT INTO unread VALUES (@, 1)');
$db->do(sql($_)) for 'BEGIN', $delete;
is(run("$count; $delete", $other) . run($count) . ', ' . state_of($db, 'COMMIT'), '11, 40001',
	'... also if the first DELETE locks the row later');

new_row('old');
$db->do(sql($_)) for 'BEGIN', q{INSERT INTO c VALUES (@, 'a', '1'), (@, 'b', '2')},
	q{DELETE FROM c WHERE k = @ AND q = 'a'};
run($_, $other) for $delete, q{INSERT INTO whole VALUES (@, 'again')};
is(run($delete) . state_of($db, 'COMMIT') . ', ' . stored(), '1, b,2', 'an earlier deletion is no conflict');

new_row('old');
run(q{INSERT INTO unread VALUES (@, 1); INSERT INTO c SELECT @, i, '' FROM generate_series(1, 9) i});
$db->do(sql($_)) for 'BEGIN', $delete;
run("$count; $delete", $other);
for my $qualifier (reverse 1 .. 9)
{
	run("INSERT INTO c VALUES (@, 'other $qualifier', '')", $other);
	run("DELETE FROM c WHERE k = @ AND q = '$qualifier'");
}
is(state_of($db, 'COMMIT'), '40001', 'later DELETEs do not hide the conflict of the first');

new_row('old');
$db->do(sql($_)) for 'BEGIN', q{INSERT INTO c VALUES (@, 'b', '2')}, 'SAVEPOINT s', $delete, 'ROLLBACK TO s';
run($_, $other) for $delete, q{INSERT INTO whole VALUES (@, 'again')};
is(run($delete) . state_of($db, 'COMMIT') . ', ' . stored(), '1, b,2', 'a DELETE that was rolled back has none');

new_row('old');
run(q{INSERT INTO c VALUES (@, 'a', '1'), (@, 'b', '2')});
$db->do(sql($_)) for 'BEGIN', q{DELETE FROM c WHERE k = @ AND q = 'a'};
run($delete, $other);
is(run('UPDATE whole SET q = NULL WHERE k = @') . state_of($db, 'COMMIT') . ', ' . stored(), '1, b,2',
	'... nor is a NULL in shape row');

new_row();
$t->htool(put($hbase, $row, 'm', 'q', 'ahead', (time + 60) * 1000));
is(run(q{DELETE FROM whole WHERE k = @; INSERT INTO whole VALUES (@, 'new'); INSERT INTO c VALUES (@, 'q', 'second')}),
	'SQLSTATE 23505', 'an uncommitted cell is a duplicate, also over one from the future');

new_row('old');
$db->do(sql($_)) for 'BEGIN', $renew;
run(q{UPDATE whole SET q = q || '!' WHERE k = @}, $other);
is(state_of($db, 'COMMIT') . ', ' . stored(), '40001, q,old!', 'a later write does not hide an upsert silently');

new_row('old');
my $again = q{DELETE FROM c WHERE k = @; INSERT INTO c VALUES (@, 'q', '%s')};
is(behind(sprintf($again, 'first'), 'COMMIT', sprintf $again, 'second'), '1, q,second',
	'two sessions delete and insert one cell in turn');

# The transaction's version would lie below the marker that its COMMIT makes of the other writer's.
for my $tables ([qw(upserts upserts)], [qw(c history)], [qw(whole history)], [qw(whole versions)], [qw(whole upserts)])
{
	my ($deleted, $inserted) = @$tables;
	my $values = $inserted eq 'versions' ? '(k, q) VALUES (@,' : q{(k, q, v) VALUES (@, 'q',};
	new_row('old');
	$db->do(sql($_)) for 'BEGIN', "DELETE FROM $deleted WHERE k = @", "INSERT INTO $inserted $values 'ours')";
	$t->htool(put($hbase, $row, 'm', 'q', 'theirs'));
	like(state_of($db, 'COMMIT') . ' ' . stored(), qr/^(?: q,ours|40001 q,theirs)$/,
		"a cell that is deleted from $deleted and inserted into $inserted survives another writer");
}

new_row();
$db->do(sql($_)) for 'BEGIN', q{INSERT INTO c SELECT @, i, 'ours' FROM generate_series(1, 12000) i};
is(run(q{INSERT INTO c VALUES (@, '12000', 'theirs')}, $other), 1, 'a load borrows no locks for its cells');
is(state_of($db, 'COMMIT') . ', ' . stored(), '40001, 12000,theirs', '... and its COMMIT finds the duplicate');

run(q{INSERT INTO c SELECT @, i, '' FROM generate_series(20001, 32000) i});
$db->do(sql($_)) for 'BEGIN', 'DELETE FROM c WHERE k = @';
is(run(q{DELETE FROM c WHERE k = @ AND q = '32000'}, $other) . state_of($db, 'COMMIT'), '140001',
	'... or the second DELETE of a cell');

$t->finish;
done_testing();
