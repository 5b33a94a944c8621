# joined_row_marks.pl - a statement that changes or locks local rows reads only the columns that it uses of a joined
# foreign table, and has all of these when it rechecks a concurrently changed row.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text wait_for);
use HTableUtils qw(plan_values);
use Test::More;

my $t = HTableTest->begin('joined_row_marks');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('wide');
$t->htool("create\t$table\tf");
$db->do($_) for
	"CREATE FOREIGN TABLE far (a int OPTIONS (column ':key'), b int OPTIONS (column ':key'), n int NOT NULL,"
	. " m int, long varchar(900)) SERVER hbase OPTIONS (table_name '$table', family 'f', encoding 'phoenix')",
	"INSERT INTO far VALUES (1, 1, 10, 5, 'one'), (1, 2, 20, 6, 'two')",
	'CREATE TABLE parted (LIKE far) PARTITION BY LIST (a)',
	'ALTER TABLE parted ATTACH PARTITION far FOR VALUES IN (1)',
	'CREATE TABLE here PARTITION OF parted FOR VALUES IN (2)',
	'CREATE TABLE near (k int, x int)';

# Runs a statement that waits for a concurrent change of its row.  Returns its result, or else the row that it leaves.
sub after_waiting
{
	my ($sql) = @_;
	$other->do($_) for 'TRUNCATE near', 'INSERT INTO near VALUES (1, 0)', 'BEGIN', 'UPDATE near SET x = 100';
	my $statement = $db->prepare($sql, { pg_async => PG_ASYNC });
	$statement->execute;
	wait_for(20, sub { $other->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") })
		or die "does not wait: $sql\n";
	$other->do('COMMIT');
	$statement->pg_result;
	my $rows = $sql =~ /^MERGE/ ? $other->selectall_arrayref('SELECT x FROM near') : $statement->fetchall_arrayref;
	return join ' ', map { @{$_} } @{$rows};
}

my $on = 'a = 1 AND b = k';
my @cases = (
	[ "UPDATE near SET x = x + n FROM %s WHERE $on RETURNING x", 110, 'f:n' ],
	[ "UPDATE near SET x = x + n FROM %s WHERE $on AND m = 5 RETURNING x", 110, 'f:m, f:n' ],
	[ "DELETE FROM near USING %s WHERE $on RETURNING x, n", '100 10', 'f:n' ],
	[ "SELECT x, n FROM near, %s WHERE $on FOR UPDATE OF near", '100 10', 'f:n' ],
	[ "UPDATE near SET x = 1 FROM %s WHERE $on RETURNING to_json(f)->>'long'", 'one', 'f:' ],
	[ "UPDATE near SET x = 1 FROM %s WHERE $on RETURNING (SELECT to_json(f)->>'long')", 'one', 'f:' ],
	[ "UPDATE near SET x = 1 FROM %s WHERE $on AND f::text ~ 'one' RETURNING x", 1, 'f:' ],
	[ "SELECT j->>'long' FROM near, %s, LATERAL to_json(f) AS j WHERE $on FOR UPDATE OF near", 'one', 'f:' ],
	[ "MERGE INTO near USING %s ON $on WHEN MATCHED THEN UPDATE SET x = x + n", 110, 'f:n' ],
	[ "MERGE INTO near USING %s ON $on WHEN MATCHED THEN UPDATE SET x = x + length(to_json(f)->>'long')", 103, 'f:' ]);
foreach my $case (@cases)
{
	my ($form, $result, $columns) = @{$case};
	foreach my $sql (map { sprintf $form, "$_ AS f" } 'far', 'parted')
	{
		is(after_waiting($sql), $result, $sql);
		is((plan_values(explain_text($db, $sql), 'HBase Columns'))[0], $columns, "... reads $columns");
	}
}

$_->disconnect for $db, $other;
$t->finish;
done_testing();
