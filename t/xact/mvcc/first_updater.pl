# first_updater.pl - on a moved table, a statement that meets another transaction's change ends as on a local one.
#
# Each change is crossed with each statement, on a local table and on a moved one.  In REPEATABLE READ the change has
# committed after the snapshot, or commits while the statement waits.  In READ COMMITTED it commits meanwhile.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('first_updater');
my ($db, $other, $admin) = map { $t->connect } 1 .. 3;
$_->do('SET client_min_messages = error') for $db, $other, $admin;
for my $name (qw(twin item))
{
	$admin->do("CREATE TABLE $name (id int PRIMARY KEY, u int UNIQUE, n int, doc jsonb);"
		. " CREATE TABLE ${name}_line (id int PRIMARY KEY, item int REFERENCES $name ON DELETE CASCADE);"
		. " CREATE TABLE ${name}_plain (id int PRIMARY KEY, n int)");
}
$admin->do("SELECT htable_move('$_', 'hbase', '@{[ $t->table($_) ]}')") for qw(item item_line item_plain);

my $reset = q{DELETE FROM @; DELETE FROM @_plain; INSERT INTO @ VALUES (1, 1, 0, '1'), (3, 3, 0, NULL);}
	. ' INSERT INTO @_plain VALUES (1, 0)';
my @changes = ('UPDATE @ SET n = 5 WHERE id = 1', 'UPDATE @ SET n = n WHERE id = 1', 'UPDATE @ SET u = 9 WHERE id = 1',
	q{UPDATE @ SET doc = '2' WHERE id = 1}, 'DELETE FROM @ WHERE id = 1', 'INSERT INTO @ VALUES (2, 2, 0)',
	'SELECT FROM @ WHERE id = 1 FOR UPDATE', 'INSERT INTO @_line VALUES (1, 1)');
my @statements = ('UPDATE @ SET n = n + 1 WHERE id = 1', 'UPDATE @ SET n = n + 1 WHERE n = 0',
	'UPDATE @ SET n = 7 WHERE n = 5', 'UPDATE @ SET n = 7 WHERE id IN (1, 2) AND n = 5',
	'UPDATE @ SET n = 1 WHERE u = 1',
	q{UPDATE @ SET doc = '3' WHERE id = 1}, 'UPDATE @ SET n = 1 WHERE id IN (2, 3)', 'DELETE FROM @ WHERE id < 3',
	(map {"SELECT * FROM @ WHERE id = 1 FOR $_"} 'UPDATE', 'SHARE'), 'SELECT * FROM @ WHERE n = 0 FOR NO KEY UPDATE',
	(map {"INSERT INTO @ VALUES ($_, $_, 8)"} 1, 2), 'INSERT INTO @_line VALUES (2, 1)',
	'INSERT INTO @_line VALUES (2, 2)',
	map { ("INSERT INTO @ VALUES (1, 1, 8) ON CONFLICT $_", "INSERT INTO @ VALUES (2, 2, 8) ON CONFLICT $_") }
		'DO NOTHING', '(id) DO NOTHING', '(id) DO UPDATE SET n = 8', '(u) DO UPDATE SET n = 8');

# Returns the outcomes of the statement and of COMMIT, and the rows afterwards.
sub play
{
	my ($table, $isolation, $change, $statement, $overlaps) = @_;
	s/@/$table/g for $change, $statement, my $start = $reset;
	$admin->do($start);
	$db->do("BEGIN ISOLATION LEVEL $isolation; SELECT 1");
	$other->do("BEGIN; $change" . ($overlaps ? '' : '; COMMIT'));
	my $query = $db->prepare($statement, { pg_async => PG_ASYNC });
	$query->execute;
	wait_for(60, sub { $db->pg_ready || $admin->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") },
		0.002);
	$other->do('COMMIT') if $overlaps;
	my $result = eval { $db->pg_result + 0 } // 'SQLSTATE ' . $db->state;
	$result = join '; ', sort map {"@$_[ 0 .. 2 ]"} @{ $query->fetchall_arrayref }
		if "$statement $result" =~ /^SELECT.* \d$/;
	return join ' | ', $result, state_of($db, 'COMMIT'),
		map { outcome($admin, "TABLE $table$_") } '', '_line', '_plain';
}

my %seen;

sub differences
{
	my ($isolation, $overlaps, $changes, $statements) = @_;
	my @found;
	for my $change (@$changes)
	{
		for my $statement (@$statements)
		{
			my ($local, $moved) = map { play($_, $isolation, $change, $statement, $overlaps) } qw(twin item);
			$seen{$1}++ if $moved =~ /^SQLSTATE (\w+)/;
			push @found, "$change / $statement: $moved, not $local" if $moved ne $local;
		}
	}
	return join "\n", @found;
}

is(differences('REPEATABLE READ', 0, \@changes, \@statements), '', 'REPEATABLE READ, after the change');
# A taken unique value does not make DO NOTHING wait for an update of other columns.  It then acts as the earlier one.
is(differences('REPEATABLE READ', 1, [ @changes[ 0, 4, 5 ] ], [ grep { !/1, 8\) ON CONFLICT DO/ } @statements ]), '',
	'... and beside it');
is(differences('READ COMMITTED', 1, [ @changes[ 0, 4, 5 ] ], \@statements), '', 'READ COMMITTED');
is(differences('SERIALIZABLE', 0, [ $changes[0] ], [ @statements[ 0, 7, 8 ] ]), '', 'SERIALIZABLE');
is(differences('REPEATABLE READ', 0, \@changes,
	[ map {"SELECT * FROM @ WHERE $_ FOR KEY SHARE"} 'id = 1', 'n = 0' ]), '', 'FOR KEY SHARE');
is(differences('REPEATABLE READ', 0, [ 'UPDATE @_plain SET n = 1', 'DELETE FROM @_plain' ],
	['INSERT INTO @_plain VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET n = excluded.n']), '', 'a blind upsert');
is(differences('REPEATABLE READ', 0, [ $changes[0] ],
	[ 'INSERT INTO @_line VALUES (2, 1); SELECT * FROM @', 'INSERT INTO @_line VALUES (2, 1); UPDATE @ SET n = 1' ]),
	'',
	'a row that a foreign key has locked keeps its version');
cmp_ok($seen{$_}, '>', 5, "statements have failed with $_") for qw(40001 23505 23503);

# ---- what a local table has no counterpart for ----

sub after_change
{
	my ($change, @sql) = @_;
	$admin->do($reset =~ s/@/item/gr);
	$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$other->do($change) if $change;
	return join ' ', map { /^other: (.*)/ ? state_of($other, $1) || 'ok' : state_of($db, $_) || 'ok' } @sql, 'COMMIT';
}

is(after_change('DELETE FROM item WHERE id = 1', 'INSERT INTO item VALUES (1, 1, 1)',
	'UPDATE item SET n = 2 WHERE id = 1'), 'ok ok ok',
	'a transaction may insert and update a key that was deleted since');
$admin->do(q{ALTER FOREIGN TABLE item_plain OPTIONS (insert_mode 'upsert')});
is(after_change('UPDATE item_plain SET n = 1', 'INSERT INTO item_plain VALUES (1, 2)'), '40001 ok',
	'upsert mode overwrites no newer row');
is(after_change('', 'INSERT INTO item_plain SELECT g, 2 FROM generate_series(1, 50) g',
	'other: UPDATE item_plain SET n = 1'), 'ok ok 40001', '... nor one that changes before COMMIT');
done_testing();
