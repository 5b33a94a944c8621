# other_rows.pl - while a COMMIT sends its rows, statements on single keys wait only if it has one of them.
#
# The COMMITs change the even keys, and a proxy holds their first write back.  Other sessions reach HBase directly.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(wait_for);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

use constant TIMESTAMP_LIMIT => 'hbase.hregion.keyvalue.timestamp.slop.millisecs';

my $t = HTableTest->begin('other_rows', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off');
my $gate = HTableGate->for_sandbox;
my $other = $pg->session;
$gate->watch(qw(Multi ExecService));
$t->make_server($pg->db, 'hbase');

my %keys = (plain => 'id int PRIMARY KEY', wide => 'id serial PRIMARY KEY', coded => 'id int PRIMARY KEY');
for my $name (sort keys %keys)
{
	$pg->run("CREATE TABLE $name ($keys{$name}, code int, note text)",
		"INSERT INTO $name SELECT g, g, '' FROM generate_series(1, 4000) g",
		'CREATE ' . ($name eq 'coded' ? 'UNIQUE' : '') . " INDEX ON $name (code)",
		"SELECT htable_move('$name', 'hbase', '@{[ $t->table($name) ]}')");
}
$pg->run(qq{SELECT htable_create_table('hbase', '@{[ $t->table('salted') ]}', '"d"')}, <<"SQL",
CREATE FOREIGN TABLE salted (id int NOT NULL, code int OPTIONS (column 'd:_', element '1', position '1'),
	note text OPTIONS (column 'd:_', element '2'))
SERVER hbase OPTIONS (table_name '@{[ $t->table('salted') ]}', family 'd', key 'id', encoding 'postgres',
	row_marker 'd:_', salt_buckets '4', exclusive 'on', write_mode 'transaction')
SQL
	q{INSERT INTO salted SELECT g, g, '' FROM generate_series(1, 4000) g}, 'CREATE INDEX ON salted (code)',
	'ANALYZE salted');

# Runs $large through the proxy, and meanwhile the other statements.  Returns "-" for each that passes, "W" for a wait.
sub beside
{
	my ($large, @statements) = @_;
	my ($session, $found) = ($pg->session);
	$pg->run("ALTER SERVER hbase OPTIONS (hosts '@{[ $gate->hosts ]}')");
	my ($state, $error) = $gate->run($session, $large, sub {
		return if defined $found || $_[3] !~ /poison/;
		$pg->run('ALTER SERVER hbase OPTIONS (DROP hosts)');
		$found = join '', map { state_of($other, "SET LOCAL lock_timeout = '20ms'; $_") =~ s/55P03/W/r || '-' }
			@statements;
		return;
	});
	return "$found$state$error";
}

for my $table (qw(plain wide salted))
{
	my $large = "UPDATE $table SET note = 'poison' WHERE id % 2 = 0";
	my $statements = sub {
		my ($id) = @_;
		return map { s/@/$table/r } "SELECT * FROM @ WHERE id = $id",
			"SELECT * FROM @ WHERE id IN (1001, $id, 3001) ORDER BY id", "SELECT * FROM @ WHERE code = $id",
			"SELECT * FROM @ WHERE id = ANY (ARRAY(SELECT generate_series($id, $id + 400, 2)))",
			"SELECT * FROM @ JOIN (VALUES (1001), ($id)) v (id) USING (id)",
			"SELECT * FROM @ WHERE id = $id FOR KEY SHARE", "UPDATE @ SET note = 'x' WHERE id = $id",
			"UPDATE @ SET note = 'y' WHERE id IN (1001, $id)";
	};
	like(plan_of($other, "SELECT * FROM $table WHERE code = 1"), qr/found by index/, "$table: an index is used");
	is(beside($large, $statements->(2021)), '-' x 8, '... statements on other rows pass a COMMIT');
	is(beside($large, $statements->(2020)), 'W' x 8, '... and those on one of its rows wait');
}

my $large = q{UPDATE plain SET note = 'poison' WHERE id % 2 = 0};
my $read = 'SELECT * FROM plain WHERE id = 2021';
is(beside($large, 'SELECT * FROM plain WHERE id BETWEEN 2021 AND 2023', "$read OR id > 3990"), 'WW', 'a range waits');
is(beside($large, "SET LOCAL htable_fdw.enable_exact_waits = off; $read"), 'W', 'so does a key with the switch off');
is(beside("SELECT FROM plain WHERE id = 2021 FOR SHARE; $large", $read), '-', 'a row that is only locked is read');
is(beside(q{INSERT INTO plain SELECT g, g, 'poison' FROM generate_series(-2000, 0, 2) g},
	map {"SELECT * FROM plain WHERE id = $_"} -999, -1000), '-W', 'new rows are awaited, and absent ones are not');
is(beside(q{INSERT INTO coded SELECT g, g, 'poison' FROM generate_series(10000, 22000, 2) g},
	q{UPDATE coded SET note = 'x' WHERE id = 1}, 'INSERT INTO coded VALUES (15001, 15001)',
	'INSERT INTO coded VALUES (15003, 15000)'), '--W', 'an INSERT of 6000 unique values stops only writers of these');

my ($has_begun, $has_ended);
$pg->run("ALTER SERVER hbase OPTIONS (hosts '@{[ $gate->hosts ]}')");
$gate->run($pg->session, q{UPDATE plain SET code = -code, note = 'poison' WHERE id IN (10, 20)}, sub {
	$has_ended //= wait_for(10, sub { $other->pg_ready }) if $has_begun;
	return if $_[3] !~ /poison/ || $has_begun++;
	$pg->run('ALTER SERVER hbase OPTIONS (DROP hosts)');
	$other->do('SELECT * FROM plain WHERE id = 10', { pg_async => PG_ASYNC });
	eventually(sub { $pg->value("SELECT pg_blocking_pids($other->{pg_pid}) <> '{}'") });
	return;
});
$other->pg_result;
ok($has_ended, 'a reader does not wait for the removal of old index entries');

# A COMMIT locks at most 200 000 rows, unless the setting is higher.
$pg->run(q{ALTER FOREIGN TABLE wide OPTIONS (insert_mode 'upsert')}, 'DROP INDEX wide_code_idx');
my $huge = q{INSERT INTO wide SELECT g, g, 'poison' FROM generate_series(2, 400002, 2) g};
my @small = map {"SELECT * FROM wide WHERE id = $_"} 200_101, 200_100;
is(beside($huge, @small, q{UPDATE wide SET note = 'z' WHERE id = 1}), 'WWW', 'all wait for a COMMIT without row locks');
is(beside("SET htable_fdw.shared_row_locks = 200000; $huge", @small, q{UPDATE wide SET note = 'z' WHERE id = 1}), '-W-',
	'... which the setting prevents');

$t->htool(join "\t", 'attribute', $t->table('plain'), TIMESTAMP_LIMIT, -10**9);
my $committer = $pg->session;
$committer->do('SET client_min_messages = error; UPDATE plain SET note = 1 WHERE id % 2 = 0');
$committer->do('SELECT FROM coded WHERE id = 1 FOR UPDATE');
is(state_of($other, 'SELECT * FROM plain WHERE id = 2020'), 'HV000', 'an unsent row is not read when its lock is gone');
is(state_of($other, join '; ', 'BEGIN', (map {"INSERT INTO plain VALUES ($_)"} -3030 .. -3001), 'ROLLBACK'), '',
	'... but ascending INSERTs below it pass');
$t->htool(join "\t", 'attribute', $t->table('plain'), TIMESTAMP_LIMIT, 10**9);
# A statement that waits for an attempt of the worker gets its error, though it may have begun before the change.
eventually(sub { state_of($other, 'SELECT FROM plain WHERE id = 2020') eq '' });
is(outcome($other, 'SELECT note FROM plain WHERE id = 2020'), 1, '... until it can be written');

$pg->finish;
$t->finish;
done_testing();
