# growth.pl - estimates and cached plans follow the size of a table, and joins read no more than they need.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(least_of rpcs_of rpcs_so_far);
use HTableTest;
use HTableUtils qw(plan_of plan_values);
use List::Util qw(sum0);
use Test::More;

my $t = HTableTest->begin('growth');
my ($db, $other) = map { $t->connect } 1, 2;

sub create_table
{
	my ($name, $columns, $key, $encoding) = @_;
	$t->htool("create\t" . $t->table($name) . "\tf");
	return $db->do("CREATE FOREIGN TABLE $name ($columns) SERVER hbase OPTIONS (table_name '" . $t->table($name)
		. "', key '$key', family 'f', row_marker 'f:m', encoding '" . ($encoding // 'postgres')
		. "', insert_mode 'upsert')");
}

sub estimate { my ($sql) = @_; return (plan_of($db, $sql, 'COSTS') =~ /rows=(\d+)/)[0] }
sub rows_sent { my ($sql) = @_; return sum0(plan_values(plan_of($db, $sql), 'HBase Rows')) }

sub is_near
{
	my ($sql, $rows, $factor, $name) = @_;
	my $estimate = estimate($sql);
	return ok($estimate <= $rows * $factor && $estimate >= $rows / $factor, "$name: $estimate for $rows");
}

sub add_accounts
{
	my ($session, $from, $to) = @_;
	return $session->do("INSERT INTO account SELECT i, md5(i::text) FROM generate_series($from, $to) AS i");
}

$db->do($_) for 'SET max_parallel_workers_per_gather = 0',
	'CREATE TABLE payment AS SELECT i * 50 AS id, i AS cents FROM generate_series(1, 20) AS i', 'ANALYZE payment';

# ---- sizes ----

create_table('account', 'id int NOT NULL, name text', 'id');
$db->do($_) for 'ANALYZE account', 'PREPARE paid AS SELECT name FROM payment JOIN account USING (id)', 'EXECUTE paid';
add_accounts($db, 1, 3000);
is(estimate('TABLE account'), 3000, 'a table that was analyzed empty has its current size');
$db->do('EXECUTE paid');
is(rows_sent('EXECUTE paid'), 20, 'a cached plan is replaced once its table has grown');

$db->do($_) for 'DELETE FROM account WHERE id > 300', 'ANALYZE account';
is(estimate('TABLE account'), 300, 'ANALYZE gives the size');
is(rpcs_of($db, sub { estimate('SELECT * FROM account WHERE id > 5') for 1 .. 3 },
	reset => 'ANALYZE account; EXPLAIN TABLE account', enough => 0), 0, 'later plans make no RPC');
my $before = rpcs_so_far($other);
$other->do('EXPLAIN SELECT * FROM account WHERE id > 5 ORDER BY id LIMIT 10');
is(rpcs_so_far($other), $before, "nor does a session's first plan for a page of keys");
add_accounts($db, 301, 3300);
is_near('TABLE account', 3300, 1.3, 'the estimate grows with the table');
is_near('SELECT * FROM account WHERE id > 2300', 1000, 2, 'keys beyond the histogram get the new rows');
is_near('SELECT * FROM account WHERE id <= 150', 150, 2, 'keys within it keep theirs');
is_near('SELECT * FROM account WHERE id = ANY (\'{' . join(',', 1 .. 1000) . '}\')', 1000, 2, 'so do lists of keys');
$db->do(q{ALTER TABLE account OPTIONS (use_remote_estimate 'off')});
is(estimate('TABLE account'), 300, 'without use_remote_estimate the size is that of ANALYZE');
$db->do(q{ALTER TABLE account OPTIONS (DROP use_remote_estimate)});

add_accounts($other, 3301, 20_000);
$other->do('ANALYZE account');
is(estimate('TABLE account'), 20_000, "another session's ANALYZE replaces the cached size");
$db->do('TRUNCATE account') if $db->do(q{ALTER TABLE account OPTIONS (truncatable 'on')});
add_accounts($db, 50_001, 52_000);
is_near('TABLE account', 2000, 3, 'the estimate shrinks with the table');
is_near('SELECT * FROM account WHERE id > 51000', 1000, 3, 'and follows keys that have all moved on');

create_table('reading', 'device int NOT NULL, at int NOT NULL, value int', 'device, at');
my $readings = 'INSERT INTO reading SELECT d, i, i FROM generate_series(%d, %d) AS d, generate_series(%d, %d) AS i';
$db->do($_) for sprintf($readings, 1, 4, 1, 200), 'ANALYZE reading', sprintf $readings, 1, 4, 201, 800;
is_near('SELECT * FROM reading WHERE device = 2 AND at > 700', 100, 5, 'a later key part may be beyond its histogram');

# ---- joins that stop early ----

$db->do($_) for sprintf($readings, 5, 10, 1, 3000), 'CREATE TABLE device AS SELECT generate_series(1, 12) AS id',
	'ANALYZE device, reading';
cmp_ok(rows_sent("SELECT id FROM device WHERE $_ (SELECT FROM reading WHERE device = id)"), '<', 2500,
	"$_ does not read whole groups") for 'EXISTS', 'NOT EXISTS';
cmp_ok(rows_sent("SELECT * FROM device $_ JOIN reading ON device = id LIMIT 10"), '<', 1000,
	"nor does LIMIT over an $_ join") for 'INNER', 'LEFT OUTER';

$db->do($_) for 'CREATE TABLE parted (LIKE account) PARTITION BY RANGE (id)',
	'CREATE TABLE older PARTITION OF parted (PRIMARY KEY (id)) FOR VALUES FROM (0) TO (50001)',
	'ALTER TABLE parted ATTACH PARTITION account DEFAULT', q{INSERT INTO older VALUES (50000, 'local')},
	'ANALYZE parted';
my $mixed = 'SELECT count(*) FROM payment AS p JOIN parted ON parted.id = p.id + 49950';
like(plan_of($db, $mixed), qr/Lookup Join.*HBase RPCs: 1\s+HBase Rows: 19\b/s,
	'a local partition leaves the others their batched lookups');
is($db->selectrow_array($mixed), 20, 'and adds its rows');

$db->do($_) for sprintf($readings, 11, 2000, 1, 2), 'INSERT INTO device SELECT generate_series(13, 90)',
	'DELETE FROM device WHERE id < 7', 'ANALYZE device, reading', 'BEGIN', 'SET LOCAL enable_hashjoin = off',
	'SET LOCAL enable_mergejoin = off', q{ALTER TABLE reading OPTIONS (write_mode 'transaction')};
my $exists = 'SELECT sum(id) FROM device WHERE EXISTS (SELECT FROM reading WHERE device = id AND at + id > %d)';
cmp_ok((plan_values(plan_of($db, sprintf $exists, 0), 'HBase RPCs'))[0], '<', 20,
	'EXISTS resumes its batch behind large groups');
$db->do('INSERT INTO reading VALUES (80, 5000, 0)');
is($db->selectrow_array(sprintf $exists, 3008), 9 + 10 + 80, 'and finds matches at their ends, and uncommitted ones');
$db->do('ROLLBACK');

# ---- descending order ----

my $descending = 'SELECT * FROM reading ORDER BY device DESC, at DESC';
unlike(plan_of($db, "$descending $_", 'VERBOSE'), qr/reversed/, "many rows are read forward: $_")
	for 'OFFSET 0', 'LIMIT 20000';
like(plan_of($db, $_, 'VERBOSE'), qr/reversed/, "a few are read backward: $_")
	for "$descending LIMIT 1000", "DECLARE c CURSOR FOR $descending",
	"WITH r AS MATERIALIZED ($descending) TABLE r LIMIT 5",
	"SELECT * FROM ($descending) r ORDER BY device DESC LIMIT 5",
	'SELECT * FROM (SELECT row_number() OVER (ORDER BY device DESC) AS n FROM reading) r WHERE n <= 5';

# ---- what an estimate costs ----

# Plans a query in a new session, and returns the RPCs that it takes.
sub rpcs_of_first_plan
{
	my ($sql) = @_;
	my $session = $t->connect;
	$session->do("EXPLAIN $sql");
	my $rpcs = rpcs_so_far($session);
	$session->disconnect;
	return $rpcs;
}

create_table($_, 'id int NOT NULL, body text', 'id') for qw(state queue document);
my $fill = q{INSERT INTO %s SELECT i, repeat('x', %d) FROM generate_series(1, %d) AS i};
$db->do($_) for sprintf($fill, 'state', 2000, 100), 'ANALYZE state', (sprintf $fill, 'state', 2000, 100) x 20;
is(estimate('TABLE state'), 100, 'overwritten rows are no growth');
is(least_of(sub { estimate('TABLE state'); rpcs_of_first_plan('TABLE state') }, enough => 0), 0,
	"a new session takes a small table's size from another");
add_accounts($db, 60_001, 60_500);
is(rpcs_of_first_plan('SELECT * FROM parted WHERE id BETWEEN 0 AND length(current_user)'), 0,
	'it does not ask for a partition that will be pruned');

$db->do($_) for sprintf($fill, 'queue', 4000, 1000), "SELECT htable_flush('hbase', '" . $t->table('queue') . "')",
	'DELETE FROM queue WHERE id <= 950', 'SELECT htable_disconnect_all()';
is(rpcs_of_first_plan('SELECT * FROM queue WHERE id > 950 ORDER BY id LIMIT 1'), 0, 'nor for a page before ANALYZE');
sub examined { return ($t->htool("examined\t" . $t->table($_[0])))[0] }
$before = examined('queue');
is_near('SELECT * FROM queue WHERE id > 950', 50, 4, "a queue's deleted rows are not taken for its last ones");
cmp_ok(examined('queue') - $before, '<', 100, 'and the estimate does not pass over them');
$db->do(sprintf $fill, 'document', 100_000, 30);
$before = examined('document');
is_near('TABLE document', 30, 3, 'large rows are estimated');
cmp_ok(examined('document') - $before, '<', 15, 'from a few');
create_table('top_heavy', 'id int NOT NULL, body text', 'id');
$db->do(sprintf $fill, 'top_heavy', @$_) for [ 10, 900 ], [ 70_000, 2 ];
is(estimate('TABLE top_heavy'), 900, 'a small table is counted although its first rows are large');

# ---- unused joins ----

create_table('spelled', 'id int NOT NULL, name text', 'id', 'text');
$t->htool(map { "put\t" . $t->table('spelled') . "\t$_\tf\tm\t-\tx" } qw(50 050));
my $unused = 'SELECT count(*) FROM payment AS p LEFT JOIN ';
unlike(plan_of($db, $unused . $_, 'COSTS'), qr/Foreign Scan/, "an unused LEFT JOIN is removed: $_")
	for 'account USING (id)', 'reading ON device = id AND at = cents';
like(plan_of($db, $unused . 'reading ON device = id', 'COSTS'), qr/Foreign Scan/, 'not if it leaves a key part open');
is($db->selectrow_array($unused . 'spelled USING (id)'), 21, 'nor if a value has several row keys');
$db->do('SET htable_fdw.enable_unique_key = off');
like(plan_of($db, $unused . 'account USING (id)', 'COSTS'), qr/Foreign Scan/, 'nor without the switch');

$other->disconnect;
$t->finish;
done_testing();
