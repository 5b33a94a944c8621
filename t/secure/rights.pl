# rights.pl - a user does not overwrite what HBase hides from that user, and nobody writes with the permissions of
# another user who changes the same row in one transaction.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(put sqlstate_of);
use Test::More;

my $t = HTableTest->begin('rights');
my $db = $t->connect;
$db->do('SET client_min_messages = error');
my $table = $t->table('people');
# alice may read and write family a, and only write b; clara may read all; dora may only write
$t->htool("create\t$table\ta;b", "grant\talice\t$table\ta\t-\tRW", "grant\talice\t$table\tb\t-\tW",
	"grant\tclara\t$table\t-\t-\tR", "grant\tdora\t$table\t-\t-\tW",
	map { put($table, $_, 'b', 'y', 'old') } qw(k1 k2 k3));
my %users = (tap_rights_alice => 'alice', tap_rights_clara => 'clara', tap_rights_dora => 'dora',
	tap_rights_admin => 'admin');
for my $role (sort keys %users)
{
	$db->do("DROP ROLE IF EXISTS $role");
	$db->do("CREATE ROLE $role");
	$db->do("CREATE USER MAPPING FOR $role SERVER hbase OPTIONS (user '$users{$role}')");
}
my $roles = join ', ', sort keys %users;
$db->do($_) for "CREATE SCHEMA shared AUTHORIZATION tap_rights_admin", "GRANT USAGE ON SCHEMA shared TO $roles",
	'SET search_path = shared, public',
	"CREATE FOREIGN TABLE both_families (k text OPTIONS (column ':key') COLLATE \"C\", x text OPTIONS (column 'a:x'),"
	. " y text OPTIONS (column 'b:y')) SERVER hbase OPTIONS (table_name '$table')",
	"CREATE FOREIGN TABLE person (k text OPTIONS (column ':key') COLLATE \"C\", name text, age int)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'a')",
	"GRANT ALL ON both_families, person TO $roles";

sub as
{
	my ($role, @sql) = @_;
	my $state = sqlstate_of($db, sub { $db->do($_) for "SET ROLE tap_rights_$role", @sql });
	$db->do($_) for 'ROLLBACK', 'RESET ROLE';
	return $state;
}

sub rows
{
	my ($query) = @_;
	$db->do('SET ROLE tap_rights_admin');
	my $rows = join '; ', map { join ',', map { $_ // '' } @$_ } @{ $db->selectall_arrayref($query) };
	$db->do('RESET ROLE');
	return $rows;
}

# ---- entries of an index that cannot be seen ----

my $index = $t->table('index');
$t->htool("create\t$index\ta;b", "grant\tclara\t$index\ta\t-\tR", put($index, 'oldk1', 'a', 'q', 'v'),
	put($index, 'oldk2', 'b', 'q', 'v'));
$db->do($_) for 'BEGIN', q{ALTER FOREIGN TABLE both_families OPTIONS (indexes 'by_y', use_remote_estimate 'off')},
	"CREATE FOREIGN TABLE by_y (y text OPTIONS (column ':key', length '3'), k text)"
		. " SERVER hbase OPTIONS (table_name '$index', key 'y, k')";
is(rows(q{SELECT count(*) FROM both_families WHERE y = 'old'}), 2, 'who may read an index gets the rows that it lists');
is($db->selectrow_array(q{SET ROLE tap_rights_clara; SELECT count(*) FROM both_families WHERE y = 'old'}),
	3, 'who sees a part of it scans the table');
$db->do('ROLLBACK');

# ---- a family that cannot be seen ----

is(as('alice', 'BEGIN', q{INSERT INTO person VALUES ('k1', 'Ana')}, q{UPDATE person SET k = 'k9' WHERE k = 'k1'}),
	'42501', 'a new key would leave an undeclared family behind');

my $granted = $t->table('granted');
$t->htool("create\t$granted\ta;b", "grant\talice\t$granted\t-\t-\tRW", "grant\tdora\t$granted\t-\t-\tW",
	"grant\tclara\t$granted\t-\t-\tC", (map { "grant\tclara\t$granted\t$_\t-\tRW" } qw(a b)),
	put($granted, 'k', 'a', 'q', 'v'));
$db->do($_) for "CREATE FOREIGN TABLE granted (k text OPTIONS (column ':key'), q text)"
		. " SERVER hbase OPTIONS (table_name '$granted', family 'a')",
	"CREATE FOREIGN TABLE cells (k text OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'),"
		. " v text OPTIONS (column ':value'))"
		. " SERVER hbase OPTIONS (table_name '$granted', family 'a', shape 'cells', write_mode 'through')",
	"GRANT ALL ON granted, cells TO $roles";
is(as('clara', q{UPDATE granted SET k = 'new'}), '42501', '... or one that is added after grants on each family');
is(as('alice', q{UPDATE granted SET k = 'new'}), '', '... unless the whole table may be read');
is(as('dora', q{INSERT INTO cells VALUES ('new', 'q', 'w') ON CONFLICT (k, q) DO UPDATE SET v = EXCLUDED.v})
		. rows('TABLE granted'), 'new,w', 'who may only write replaces a cell');

my $hidden = $t->table('hidden');
$t->htool("create\t$hidden\ta;b;c", "grant\talice\t$hidden\t-\t-\tC",
	(map { "grant\talice\t$hidden\t$_\t-\tR" } qw(a c)), map { put($hidden, 'k', $_, 'q', 'v') } qw(a b));
$db->do($_) for 'BEGIN', 'GRANT CREATE ON SCHEMA shared TO tap_rights_alice',
	'GRANT USAGE ON FOREIGN SERVER hbase TO tap_rights_alice', 'SET ROLE tap_rights_alice',
	qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($hidden) FROM SERVER hbase INTO shared OPTIONS (source 'hbase')};
is($db->selectrow_array("SELECT to_json(h) FROM $hidden h"), '{"id":"k","q":"v","c":null}',
	'an import declares an empty family, but not one that the user may not read');
$db->do('ROLLBACK');

# ---- rows that cannot be seen ----

for my $mode (qw(through transaction))
{
	$db->do("SET htable_fdw.write_mode = '$mode'");
	is(as('alice', "INSERT INTO both_families VALUES ('k1', 'new', 'new')"), '42501',
		"$mode: who may not read a family does not insert there");
	is(as('alice', "INSERT INTO both_families VALUES ('k2', 'new', 'new') ON CONFLICT DO NOTHING"), '42501',
		'... nor unless the row is there');
	$db->do("SET ROLE tap_rights_admin");
	$db->do('RESET ROLE');
	is(rows('SELECT * FROM both_families ORDER BY k'), 'k1,,old; k2,,old; k3,,old', '... and the rows stay');
}
$db->do("ALTER FOREIGN TABLE both_families OPTIONS (ADD insert_mode 'upsert', ADD partial_reads 'allow')");
is(as('alice', "INSERT INTO both_families (k, y) VALUES ('k1', 'new')"), '', 'who overwrites without a look may');
is(as('alice', "INSERT INTO both_families (k, x, y) VALUES ('k1', NULL, 'new')"), '42501',
	'... but not remove what he cannot see');
is(as('dora', "INSERT INTO both_families VALUES ('k2', 'dora', 'dora')"), '', 'who may read nothing overwrites, too');
is(as('dora', "INSERT INTO both_families (k, y) VALUES ('k3', 'dora') ON CONFLICT (k) DO UPDATE SET y = EXCLUDED.y"),
	'', '... also by ON CONFLICT');
is(rows('SELECT * FROM both_families ORDER BY k'), 'k1,,new; k2,dora,dora; k3,,dora', '... and the rows are written');
for my $rows (q{('k8', 'new', 'new')}, q{('k8', 'two', 'two'), ('k9', 'two', 'two')})
{
	$db->do(q{ALTER FOREIGN TABLE both_families OPTIONS (ADD row_marker 'b:_')});
	my $upsert = "INSERT INTO both_families VALUES $rows ON CONFLICT (k) DO UPDATE SET x = EXCLUDED.x, y = EXCLUDED.y";
	is(as('alice', $upsert) . '/' . as('clara', $upsert), '/42501',
		"who may write $rows, and read only a part, upserts");
	is(rows(q{DELETE FROM both_families WHERE k > 'k7' RETURNING *}),
		$rows =~ /k9/ ? 'k8,two,two; k9,two,two' : 'k8,new,new', '... and all is written');
	$db->do('ALTER FOREIGN TABLE both_families OPTIONS (DROP row_marker)');
}

my $open = $t->table('open');
$t->htool("create\t$open\ta", map { "grant\t$_\t$open\t-\t-\tRW" } qw(clara dora));
$db->do(qq{CREATE FOREIGN TABLE open (k text OPTIONS (column ':key'), at bigint OPTIONS (column ':timestamp'),
	x text, y text) SERVER hbase
	OPTIONS (table_name '$open', family 'a'); GRANT ALL ON open TO $roles;
	ALTER FOREIGN TABLE both_families ADD at bigint OPTIONS (column ':timestamp')});
my $two_tables = q{INSERT INTO open (k, x) VALUES ('@', 'x'); INSERT INTO both_families (k, y) VALUES ('k8', 'two')};
is(as('clara', $two_tables =~ s/@/clara/r) . rows('SELECT k FROM open'), '42501',
	'who may not write the second table of a transaction does not write the first');
is(as('dora', $two_tables =~ s/@/dora/r) . rows('SELECT k FROM open'), 'dora',
	'... unlike who may write it, and not read it');
for my $mode (qw(through transaction))
{
	$db->do("SET htable_fdw.write_mode = '$mode'");
	is(as('dora', map { "INSERT INTO both_families (k, x, y, at) VALUES ('t$mode', 'x', $_, 1000)" } q{'old'}, 'NULL')
		. rows("SELECT y IS NULL FROM both_families WHERE k = 't$mode'"),
		1, "$mode: who may read nothing writes a NULL with a timestamp");
}

# ---- rows that two change in one transaction ----

$db->do($_) for "SET htable_fdw.write_mode = 'transaction'", 'SET ROLE tap_rights_admin', 'DELETE FROM person',
	"INSERT INTO person VALUES ('p1', 'Ana', 30)",
	'CREATE VIEW ages AS SELECT k, age FROM person', "GRANT SELECT, UPDATE ON ages TO $roles",
	'CREATE FUNCTION set_age(key text, new int) RETURNS void LANGUAGE sql SECURITY DEFINER AS $$ UPDATE shared.person'
		. ' SET age = new WHERE k = key $$', 'RESET ROLE';
is(as('clara', 'BEGIN', "UPDATE ages SET age = 31 WHERE k = 'p1'", 'COMMIT'), '',
	'a view lets a role change what it may not change itself');
is(as('clara', 'BEGIN', "UPDATE person SET name = 'x' WHERE k = 'p1'", 'COMMIT'), '42501', '... which HBase forbids');
is(as('clara', 'BEGIN', "UPDATE person SET name = 'x' WHERE k = 'p1'", "UPDATE ages SET age = 32 WHERE k = 'p1'",
	'COMMIT'), '42501', '... also where the view changes the same row afterwards');
is(as('clara', 'BEGIN', "INSERT INTO person VALUES ('p2', 'x')", "SELECT set_age('p2', 1)", 'COMMIT'),
	'42501', '... or a function does');
is(as('clara', 'BEGIN', "DELETE FROM person WHERE k = 'p1'", "SET LOCAL ROLE tap_rights_admin",
	"INSERT INTO person VALUES ('p1', 'Eva', 1)", 'COMMIT'), '42501',
	'... or another role puts something in place of what was deleted');
is(as('alice', 'BEGIN', "UPDATE person SET name = 'Eva' WHERE k = 'p1'", "UPDATE ages SET age = 33 WHERE k = 'p1'",
	'COMMIT'), '', 'two who both may change a row do');
is(rows('SELECT * FROM person ORDER BY k'), 'p1,Eva,33', '... and nothing else is written');

# Clara and Alice have no permission on Phoenix's catalog.
{
	my @warnings;
	local $SIG{__WARN__} = sub { push @warnings, grep { /Phoenix's catalog/ } @_ };
	local $db->{PrintWarn} = 1;
	$t->htool("create\tSYSTEM.CATALOG\t0", put('SYSTEM.CATALOG', "\0\0OTHER", '0', 'TABLE_TYPE', 'u'));
	$db->do($_) for 'SET client_min_messages = warning',
		"CREATE FOREIGN TABLE encoded (k text OPTIONS (column ':key'), name text)"
			. " SERVER hbase OPTIONS (table_name '$table', family 'a', encoding 'phoenix')",
		"GRANT ALL ON encoded TO $roles";
	is(as('clara', 'TABLE encoded') . as('admin', "INSERT INTO encoded VALUES ('e0', 'x')") . @warnings, '0',
		"reads without Phoenix's catalog and writes with it give no warning");
	is(as('alice', map { "INSERT INTO encoded VALUES ('e$_', 'x')" } 1, 2) . @warnings, '1',
		'writes without it succeed, with one warning');
	$t->htool("drop\tSYSTEM.CATALOG");
}

$db->do('RESET ALL');
$db->do("DROP OWNED BY $roles CASCADE");
$db->do("DROP ROLE $roles");
$db->disconnect;
$t->finish;
done_testing();
