# rights.pl - pushed-down aggregates tell a role nothing that reading the rows would not, also where HBase checks
# permissions without Kerberos.  A COMMIT of exclusive tables without a permission fails before it commits.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(explain_text put);
use Test::More;

my $t = HTableTest->begin('aggregate_rights');
my $db = $t->connect;
$db->do('SET client_min_messages = error');
my $table = $t->table('rows');
# User "alice" may read family a, which few rows have; user "nobody" may read nothing.
$t->htool("create\t$table\ta;b", "grant\talice\t$table\ta\t-\tR");
$db->do("CREATE FOREIGN TABLE rows (k text OPTIONS (column ':key') COLLATE \"C\", x text OPTIONS (column 'a:x'),"
	. " y text OPTIONS (column 'b:y')) SERVER hbase OPTIONS (table_name '$table')");
$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER hbase OPTIONS (ADD user 'admin')");
$db->do(q{INSERT INTO rows SELECT 'k' || i, CASE WHEN i <= 10 THEN 'x' END, 'y' FROM generate_series(1, 50000) AS i});
for my $who (qw(alice nobody))
{
	$db->do($_) for "DROP ROLE IF EXISTS tap_rights_$who", "CREATE ROLE tap_rights_$who",
		"GRANT ALL ON rows TO tap_rights_$who",
		"CREATE USER MAPPING FOR tap_rights_$who SERVER hbase OPTIONS (user '$who')";
}

# Returns a role's result of a counting query, or its SQLSTATE, with aggregate pushdown set to $computed.
sub counted
{
	my ($role, $computed, $query) = @_;
	$db->do($_) for "SET htable_fdw.enable_aggregate = $computed", "SET ROLE $role";
	my $count = eval { $db->selectrow_array($query) } // $db->state;
	$db->do($_) for 'RESET ROLE', 'RESET htable_fdw.enable_aggregate';
	return $count;
}

for my $query ('SELECT count(*) FROM rows', 'SELECT count(x) FROM rows', 'SELECT count(y) FROM rows',
	'SELECT min(y) FROM rows')
{
	for my $who (qw(alice nobody))
	{
		my $read = counted("tap_rights_$who", 'off', $query);
		is(counted("tap_rights_$who", 'on', $query), $read, "$query: $who learns $read, whoever counts");
	}
}
is(counted('NONE', 'on', 'SELECT count(*) FROM rows'), 50000, 'who may read all counts all');

my $index = $t->table('index');
$t->htool("create\t$index\ta", put($index, 'xk1', 'a', 'q', 'v'));
$db->do("CREATE FOREIGN TABLE by_x (x text OPTIONS (column ':key', length '1'), k text)"
	. " SERVER hbase OPTIONS (table_name '$index', key 'x, k')");
$db->do(q{ALTER FOREIGN TABLE rows OPTIONS (indexes 'by_x', partial_reads 'allow')});
is(counted('NONE', 'off', q{SELECT count(*) FROM rows WHERE x = 'x'}), 1,
	'who may read an index gets the rows that it lists');
is(counted('tap_rights_alice', 'off', q{SELECT count(*) FROM rows WHERE x = 'x'}), 10, 'who may not scans the table');

my $own = $t->table('own');
$t->htool("create\t$own\ta");
$db->do("CREATE FOREIGN TABLE own (k text, v text) SERVER hbase OPTIONS (table_name '$own', key 'k', family 'a',"
	. " insert_mode 'upsert', exclusive 'true'); GRANT ALL ON own TO PUBLIC");
# With mvcc, COMMIT reads the rows that it replaces.
for ([ '', '42501 0' ], [ R => '42501 0' ], [ W => '42501 0' ], [ W => 'a 2', q{mvcc 'off'} ])
{
	my ($permission, $expected, $option) = @$_;
	$db->do("ALTER FOREIGN TABLE own OPTIONS ($option)") if $option;
	my $who = $permission eq 'R' ? 'alice' : 'nobody';
	$t->htool("grant\t$who\t$own\ta\t-\t$permission") if $permission;
	is(counted("tap_rights_$who", 'off', q{INSERT INTO own VALUES ('a', 'x'), ('b', 'x') RETURNING k}) . ' '
		. counted('NONE', 'off', 'SELECT count(*) FROM own'), $expected,
		"permission '$permission' blocks nobody" . ($option ? " with $option" : ''));
}

$db->do('DROP OWNED BY tap_rights_alice, tap_rights_nobody');
$db->disconnect;
$t->finish;
{
	my $last = $t->connect(database => $ENV{PGDATABASE} // 'postgres');
	$last->do('DROP ROLE tap_rights_alice, tap_rights_nobody');
	$last->disconnect;
}
done_testing();
