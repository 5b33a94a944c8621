# lost_updates.pl - no change of another session or program is lost, and no partial row is left, when a transaction has
# read, copied or deleted the row before that change.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSwitches qw(set_switches);
use HTableTest qw(put wait_for sqlstate_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('lost_updates');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf,VERSIONS=3;attr;unseen");
$_->do('SET client_min_messages = error') for $db, $other;
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
my $key = q{k text OPTIONS (column ':key') COLLATE "C" NOT NULL};
my $options = "table_name '$table', family 'cf', row_marker 'cf:_'";
$db->do($_) for "CREATE FOREIGN TABLE t ($key, name text, n int, note text) SERVER hbase OPTIONS ($options)",
	"CREATE FOREIGN TABLE mapped ($key, name text, m jsonb OPTIONS (column 'attr:')) SERVER hbase OPTIONS ($options)",
	"CREATE FOREIGN TABLE attrs ($key, p text, q text) SERVER hbase OPTIONS (table_name '$table', family 'attr')",
	"CREATE FOREIGN TABLE ending ($key, name text, n int, note text) SERVER hbase OPTIONS ($options, row_ttl '3600')",
	"CREATE FOREIGN TABLE cells ($key, f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'),"
	. " v text OPTIONS (column ':value')) SERVER hbase OPTIONS (table_name '$table', shape 'cells', max_versions '1')";

# Number of the current case, which is part of the prefix of its row keys.
my $case = 0;
sub prefix { return sprintf 'c%03d', $case }
sub sql { my ($text) = @_; my $prefix = prefix(); return $text =~ s/@/$prefix/gr }

sub cell
{
	my ($row, $column, $value, $time) = @_;
	return put($table, prefix() . $row, split(/:/, $column), $value, $time);
}

# Returns the cells of the current case's rows, except the row markers.
sub cells
{
	return $db->selectrow_array(
		sql(q{SELECT coalesce(string_agg(substr(k, 5) || '.' || q || '=' || v, ' ' ORDER BY k, f, q), '')}
			. q{ FROM cells WHERE k LIKE '@%' AND q <> '_'}));
}

# Begins a new case with one row, a.  Its column "name" has the case's key prefix, and n has an older version.
sub new_case
{
	$case++;
	$t->htool(cell('a', 'cf:n', 0, 1000), cell('a', 'cf:_', 'x'), cell('a', 'cf:name', prefix()), cell('a', 'cf:n', 1),
		cell('a', 'attr:p', 'p'));
	return;
}

# Runs statements in a transaction; then another program writes, and COMMIT follows.
sub commit_after
{
	my ($statements, @writes) = @_;
	$db->do(sql($_)) for 'BEGIN', @$statements;
	$t->htool(@writes) if @writes;
	return (state_of($db, 'COMMIT') || 'ok') . ': ' . cells() =~ s/name=c\d+/name/r;
}

# Runs $statement while the other session has the uncommitted $change, which is committed once the statement waits.
sub behind
{
	my ($change, $statement) = @_;
	$other->do(sql($_)) for 'BEGIN', $change;
	$db->do(sql($statement), { pg_async => PG_ASYNC });
	wait_for(10, sub { $other->selectrow_array("SELECT pg_backend_pid() = ANY (pg_blocking_pids($db->{pg_pid}))") })
		or return 'did not wait';
	$other->do('COMMIT');
	return (sqlstate_of($db, sub { $db->pg_result }) || 'ok') . ': ' . cells() =~ s/name=c\d+/name/r;
}

sub keep_versions
{
	my ($n) = @_;
	return $db->do(qq{SELECT htable_alter_family('hbase', '$table', 'alter', 'cf', '{"VERSIONS": $n}')});
}

my $add = "UPDATE t SET n = n + 1 WHERE k = '\@a'";
my $locked = "SELECT k FROM t WHERE name = '\@' ORDER BY k FOR UPDATE";

for my $switches (qw(on off))
{
	set_switches($db, $switches);
	my $check = sub { is($_[0], $_[1], "shortcuts $switches: $_[2]") };

	# ---- conditions that contradict each other ----

	for my $update ("UPDATE t SET n = n + 1 WHERE k IN ($locked)",
		"UPDATE t SET n = t.n + 1 FROM ($locked) AS s WHERE t.k = s.k",
		"WITH s AS ($locked) UPDATE t SET n = t.n + 1 FROM s WHERE t.k = s.k",
		"UPDATE t SET n = n + 1 WHERE name = '\@'")
	{
		new_case();
		like(behind($add, $update), qr/^(?:ok: a.p=p a.n=3|40001: a.p=p a.n=2) a.name$/,
			"shortcuts $switches: no addition is lost by $update");
	}
	new_case();
	$db->do(sql($_)) for 'BEGIN', "SELECT FROM t WHERE k = '\@a' FOR SHARE";
	$t->htool(cell('a', 'cf:n', 5));
	$db->do(sql("UPDATE t SET note = n WHERE k = '\@a'"));
	$t->htool(cell('a', 'cf:n', 1));
	$check->(outcome($db, 'COMMIT'), 'SQLSTATE 40001',
		'a value that has come back does not hide that two reads differed');

	new_case();
	$check->(commit_after([ "UPDATE t SET n = 2 WHERE k = '\@a'", "UPDATE attrs SET q = 'q' WHERE k = '\@a'" ],
			"delete\t$table\t" . prefix() . "a\tattr\t-\t-"),
		'40001: a.n=1 a.name', 'a row must still be there for each foreign table that has changed it');

	for my $update ("UPDATE t SET k = k WHERE name = '\@'", "UPDATE t SET k = k WHERE k = '\@a'",
		"UPDATE mapped SET m = m WHERE k = '\@a'")
	{
		new_case();
		$check->(commit_after([$update], "delete\t$table\t" . prefix() . "a\t-\t-\t-"), '40001: ',
			"$update changes nothing, but relies on the row");
	}

	# ---- a new row key ----

	# A row with older versions cannot move.
	keep_versions(1);
	for my $where ("k = '\@a'", "name = '\@'")
	{
		my @move = ("UPDATE t SET k = '\@b' WHERE $where");
		new_case();
		$check->(commit_after(\@move), 'ok: b.p=p b.n=1 b.name', "a row moves, found by $where");
		new_case();
		$check->(commit_after(\@move, cell('a', 'cf:n', 2)), '40001: a.p=p a.n=2 a.name',
			'... but not with a cell that has changed');
		new_case();
		$check->(commit_after(\@move, cell('a', 'cf:note', 'x')), '40001: a.p=p a.n=1 a.name a.note=x',
			'... without one that has come');
		new_case();
		$check->(commit_after(\@move, cell('a', 'unseen:u', 'x')), '40001: a.p=p a.n=1 a.name a.u=x',
			'... in whichever family');
		new_case();
		$check->(commit_after(\@move, cell('b', 'cf:note', 'x')), '40001: a.p=p a.n=1 a.name b.note=x',
			'... or over a row that has come');
	}
	new_case();
	$check->(behind($add, "UPDATE t SET k = '\@b' WHERE name = '\@'"), 'ok: b.p=p b.n=2 b.name',
		'a row moves with the change that it has waited for');
	new_case();
	$check->(behind($add, "UPDATE t SET k = '\@b', note = n WHERE name = '\@'"), 'ok: b.p=p b.n=2 b.name b.note=2',
		'... and SET uses the current value');
	new_case();
	$check->(commit_after([ "INSERT INTO t (k, n) VALUES ('\@b', 9)", 'COMMIT', 'BEGIN',
		"DELETE FROM t WHERE k = '\@b'", "UPDATE t SET k = '\@b' WHERE k = '\@a'" ]),
		'ok: b.p=p b.n=1 b.name', 'a row takes the key of one that its transaction has deleted');
	keep_versions(3);

	# ---- DELETE ----

	for my $where ("k = '\@a'", "name = '\@'")
	{
		for my $column (qw(cf:n cf:note))
		{
			new_case();
			$check->(commit_after([ "DELETE FROM t WHERE $where" ], cell('a', $column, 7)), 'ok: a.p=p',
				"DELETE WHERE $where also removes a new $column");
		}
	}
	new_case();
	$check->(behind("UPDATE t SET note = 'x' WHERE k = '\@a'", "DELETE FROM t WHERE name = '\@'"), 'ok: a.p=p',
		'... and what it has waited for');
	new_case();
	$check->(commit_after([ "UPDATE t SET note = NULL, n = NULL WHERE k = '\@a'" ], cell('a', 'cf:n', 7),
		cell('a', 'cf:note', 7)), 'ok: a.p=p a.name', 'SET NULL removes values that have come since');
	new_case();
	$check->(commit_after([ "UPDATE t SET n = 2 WHERE k = '\@a'" ], cell('a', 'cf:n', 7, (time + 600) * 1000)),
		'ok: a.p=p a.n=2 a.name', 'a put is not hidden by a later cell that has come since');

	# ---- maps ----

	new_case();
	$check->(commit_after([ "WITH gone AS (DELETE FROM mapped WHERE k = '\@a' RETURNING m) INSERT INTO mapped"
		. " SELECT '\@b', NULL, m FROM gone" ],
			cell('a', 'attr:q', 'q')),
		'40001: a.p=p a.q=q a.n=1 a.name', 'a map that is copied and deleted loses no new member');
	new_case();
	$check->(commit_after([ qq{UPDATE mapped SET m = '{"r": "r"}' WHERE k = '\@a'} ], cell('a', 'attr:q', 'q')),
		'40001: a.p=p a.q=q a.n=1 a.name', 'a map that is replaced keeps none');
	for my $statement ("SELECT FROM mapped WHERE k = '\@a' FOR UPDATE", "UPDATE mapped SET m = '{}' WHERE k = '\@a'")
	{
		new_case();
		$check->(commit_after([ "DELETE FROM cells WHERE k = '\@a' AND q = 'p'", $statement ]), 'ok: a.n=1 a.name',
			"a member that the transaction has deleted as a cell is no conflict: $statement");
	}
	my @extend = (qq{UPDATE mapped SET m = m || '{"r": "r"}' WHERE k = '\@a'});
	new_case();
	$check->(commit_after(\@extend, cell('a', 'attr:q', 'q')), 'ok: a.p=p a.q=q a.r=r a.n=1 a.name',
		'two add different members');
	new_case();
	$check->(commit_after(\@extend, cell('a', 'attr:r', 'q')), '40001: a.p=p a.r=q a.n=1 a.name',
		'... but not the same');
}
set_switches($db, 'on');

# ---- mode through ----

$db->do(q{CREATE FUNCTION touch(key text) RETURNS bool LANGUAGE sql AS $$ UPDATE t SET note = 'x' WHERE k = key}
	. q{ RETURNING true $$});
new_case();
$db->do("SET htable_fdw.write_mode = 'through'");
is(outcome($db, sql("DELETE FROM t WHERE k = '\@a' AND touch(k)")), 'SQLSTATE 40001',
	'in mode through a DELETE fails if a cell comes after its read');
is(cells() =~ s/name=c\d+/name/r, 'a.p=p a.n=1 a.name a.note=x', '... and leaves the whole row');
new_case();
$db->do(sql("WITH gone AS (DELETE FROM t WHERE k = '\@a') INSERT INTO t (k, n) VALUES ('\@a', 2)"
	. " ON CONFLICT (k) DO UPDATE SET n = EXCLUDED.n"));
is(cells(), 'a.p=p a.n=2', '... but not if the cell is its own statement\'s');
$db->do('RESET htable_fdw.write_mode');

# ---- row_ttl ----

sub ago { my ($minutes) = @_; return (time - 60 * $minutes) * 1000 }

$case++;
$t->htool(cell('a', 'cf:note', 'dead', ago(200)), cell('a', 'cf:_', 'x', ago(1)), cell('a', 'cf:n', 1, ago(1)),
	cell('b', 'cf:_', 'x', ago(100)), cell('b', 'cf:name', 'ended', ago(100)));
is(commit_after([ "UPDATE ending SET k = '\@b' WHERE k = '\@a'" ]), 'ok: b.n=1',
	'a row moves without its dead cells, to the key of one that has ended');

# Cells as [column, value, age].  The versions of the row marker cf:_ show that the row has existed without a break
# since cf:note was written.
my @long_lived = ([ 'cf:note', 'old', 100 ], [ 'cf:_', 'x', 100 ], [ 'cf:_', 'x', 50 ], [ 'cf:_', 'x', 1 ],
	[ 'cf:n', 1, 1 ]);
for my $try ([ "UPDATE ending SET k = '\@b' WHERE k = '\@a'", 'b.n=1 b.note=old' ],
	[ "INSERT INTO ending (k) VALUES ('\@a') ON CONFLICT (k) DO UPDATE SET note = ending.note || '+'",
		'a.n=1 a.note=old+' ])
{
	$case++;
	$t->htool(map { cell('a', $_->[0], $_->[1], ago($_->[2])) } @long_lived);
	is(commit_after([ $try->[0] ]), "ok: $try->[1]", "old cells of a row that has lived on count for $try->[0]");
}

$_->disconnect for $db, $other;
$t->finish;
done_testing();
