# rechecks.pl - in READ COMMITTED, UPDATE and DELETE continue with the current version of a row, as on a local table.
#
# HTABLE_TEST_STATEMENTS sets the number of random interleavings, and HTABLE_TEST_TRANSACTIONS that of each workload's
# transactions.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(how_many put);
use HTableUtils qw(chance outcome pick plan_of);
use List::Util qw(sum0);
use Test::More;
use Time::HiRes qw(sleep);

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('rechecks');
my $admin = $t->connect;
my %hbase = map { $_ => $t->table($_) } qw(small large other);
$t->htool(map { "create\t$_\tf;g" } values %hbase);
$admin->do(q{SET client_min_messages = error; ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')});

# ---- tables ----

my $columns = 'cart int NOT NULL, line int NOT NULL, tag text COLLATE "C", n int, note text';
my %sessions = map { my $side = $_; $side => [ map { $t->connect } 1 .. 4 ] } qw(near far);
my @tables = qw(plain exclusive families indexed triggered parted shown);

sub foreign_table
{
	my ($name, $definition, $key, $stored_in) = @_;
	return "CREATE FOREIGN TABLE $name ($definition) SERVER hbase OPTIONS (table_name '$hbase{$stored_in // 'small'}',"
		. " key_prefix '$name.', key '$key', family 'f', row_marker 'f:_', encoding 'postgres')";
}

for my $side (keys %sessions)
{
	my $db = $sessions{$side}[0];
	$_->do("SET search_path = $side, public; SET client_min_messages = error; SET jit = off")
		for @{ $sessions{$side} };
	$db->do("CREATE SCHEMA $side");
	for my $name (qw(plain exclusive families indexed triggered part1 part2 source))
	{
		my $definition = $name eq 'part2' ? join ', ', reverse split /, /, $columns :
			$name eq 'triggered' ? "$columns, twice int GENERATED ALWAYS AS (n * 2) STORED" : $columns;
		$db->do($side eq 'far' ? foreign_table($name, $definition, 'cart, line') :
			"CREATE TABLE $name ($definition, PRIMARY KEY (cart, line))");
	}
	$db->do(<<"SQL");
CREATE TABLE parted ($columns) PARTITION BY LIST (cart);
ALTER TABLE parted ATTACH PARTITION part1 FOR VALUES IN (1);
ALTER TABLE parted ATTACH PARTITION part2 FOR VALUES IN (2);
CREATE TABLE part3 PARTITION OF parted FOR VALUES IN (3);
CREATE VIEW shown WITH (security_barrier) AS SELECT * FROM plain WHERE tag <> 'x';
CREATE TABLE initial AS SELECT cart, line, 't' || line % 2 AS tag, line AS n, 'old' AS note
	FROM generate_series(1, 3) AS cart, generate_series(1, 4) AS line;
INSERT INTO source TABLE initial;
CREATE TABLE calls (call text);
CREATE FUNCTION log_call() RETURNS trigger LANGUAGE plpgsql AS
	'BEGIN INSERT INTO calls VALUES (concat(TG_WHEN, TG_OP, OLD, NEW.n)); RETURN coalesce(NEW, OLD); END';
CREATE TRIGGER a BEFORE UPDATE OR DELETE ON triggered FOR EACH ROW EXECUTE FUNCTION log_call();
CREATE TRIGGER b AFTER UPDATE OR DELETE ON triggered FOR EACH ROW EXECUTE FUNCTION log_call();
ANALYZE initial
SQL
}
my ($first, $second) = @{ $sessions{far} };
$first->do($_) for q{ALTER TABLE exclusive OPTIONS (exclusive 'true')},
	q{ALTER TABLE families ALTER note OPTIONS (column 'g:note')},
	foreign_table('by_line', 'line int, cart int', 'line, cart'), 'INSERT INTO by_line SELECT line, cart FROM initial',
	foreign_table('indexed', $columns, 'cart, line') =~ s/indexed/unindexed/r,
	q{ALTER TABLE indexed OPTIONS (indexes 'by_line', use_remote_estimate 'off')};
$sessions{near}[0]->do('CREATE VIEW unindexed AS TABLE indexed');
like(plan_of($first, 'UPDATE indexed SET n = n + 1 WHERE line = 2', 'VERBOSE'), qr/by_line/, 'an index finds rows');

# ---- interleavings ----

# Sends a statement, and returns when it has ended or waits for a lock.
sub start
{
	my ($db, $sql) = @_;
	my $statement = $db->prepare($sql, { pg_async => PG_ASYNC });
	$statement->execute;
	sleep 0.001 until $db->pg_ready || $admin->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'");
	return $statement;
}

sub result_of
{
	my ($statement) = @_;
	my $count = eval { $statement->pg_result } // return 'SQLSTATE ' . $statement->state;
	return join '; ', $count + 0, $statement->{NUM_OF_FIELDS} ?
		sort map { join ',', map { $_ // 'NULL' } @$_ } @{ $statement->fetchall_arrayref } : ();
}

sub refill
{
	my ($db, $table) = @_;
	$table = { shown => 'plain', indexed => 'unindexed' }->{$table} // $table;
	$db->do("DELETE FROM $table; INSERT INTO $table TABLE initial; DELETE FROM calls");
	return $table;
}

# Runs $sql while other sessions hold changes, which they then end one by one.  Returns all that can be observed.
sub race
{
	my ($side, $table, $settings, $sql, @holders) = @_;
	my ($db, @others) = @{ $sessions{$side} };
	my $stored = refill($db, $table);
	$others[$_]->do("BEGIN; $holders[$_][0]" =~ s/\bT\b/$stored/gr) for 0 .. $#holders;
	$db->do("BEGIN; $settings");
	my $statement = start($db, $sql =~ s/\bT\b/$table/gr);
	$others[$_]->do($holders[$_][1] // 'COMMIT') for 0 .. $#holders;
	return join "\n", result_of($statement), map { outcome($db, $_) } 'COMMIT', "TABLE $stored", 'TABLE calls';
}

# Without a snapshot, a statement may find rows that only begin to qualify.  So these changes make no row qualify.
sub random_change
{
	my ($where) = @_;
	my $change = pick('DELETE FROM T', map { "UPDATE T SET $_" } 'n = n + 10', 'n = n + 10', 'n = NULL', 'n = n',
		q{tag = 'x'}, q{note = 'new'}, 'note = NULL');
	return [ "$change WHERE $where", chance(0.1) ? 'ROLLBACK' : 'COMMIT' ];
}

sub random_statement
{
	my $source = pick(qw(source initial));
	my $where = join ' AND ', map {
		pick('t.cart = 1', 't.cart < 3', 't.line = 2', q{t.tag = 't0'}, q{t.tag LIKE 't%'}, 't.n < 4', 't.n * t.n < 50',
			q{t.note = 'old'}, "t.n IN (SELECT n FROM $source WHERE line > 1)",
			"(t.cart, t.line) IN (SELECT cart, line FROM $source WHERE n < 4)",
			"NOT EXISTS (SELECT FROM $source AS e WHERE e.n + 10 = t.n OFFSET 0)",
			"EXISTS (SELECT FROM $source AS e WHERE e.n = t.n % 9 AND e.cart = t.cart FOR KEY SHARE)",
			"t.n <= (SELECT max(n) FROM $source AS e WHERE e.cart = t.cart)")
	} 1 .. pick(1, 1, 2);
	my $join = pick('', '', "$source AS s WHERE (s.cart, s.line) = (t.cart, t.line)", "$source AS s WHERE s.n = t.n",
		"$source AS s WHERE s.cart = t.cart AND s.line = 1", 'unnest(ARRAY[1, 2, 2]) AS s(n) WHERE s.n = t.cart');
	my $set = pick('n = t.n * 2', 'n = 0', 'n = NULL', 'note = t.note || t.n', 'note = NULL',
		"n = t.n + (SELECT count(*) FROM $source AS e WHERE e.n >= t.n)", $join ? 'n = t.n + s.n' : ());
	my ($verb, $from) = chance(0.3) ? ('DELETE FROM T AS t', 'USING') : ("UPDATE T AS t SET $set", 'FROM');
	my $sql = $join ? "$verb $from $join AND $where" : "$verb WHERE $where";
	return pick($sql, "$sql RETURNING t.*", "$sql RETURNING t.n", "WITH w AS ($sql RETURNING t.note) TABLE w",
		"WITH w AS ($sql) SELECT 1");
}

my ($races, $differences) = (how_many('HTABLE_TEST_STATEMENTS', 80, 2000), 0);
for (1 .. $races)
{
	my @holders = map { random_change($_) } @{ pick(['true'], ['line = 2'], [ 'line > 2', 'line <= 2' ],
		[ 'cart = 1', 'cart > 1' ]) };
	my $settings = join ';', map { "SET LOCAL enable_$_ = " . pick(qw(on off)) } qw(hashjoin mergejoin material);
	my @race = (pick(@tables), $settings, random_statement());
	my ($local, $foreign) = map { race($_, @race, @holders) } qw(near far);
	diag join "\n", @race, (map { "@$_" } @holders), "foreign: $foreign", "local: $local"
		if ($foreign ne $local || $local =~ /SQLSTATE/) && ++$differences <= 5;
}
is($differences, 0, "$races interleavings give the rows, results and trigger calls of local tables");

my ($add, $double) = map { "UPDATE T SET n = $_ WHERE tag = 't0'" } 'n + 10', 'n * 2';
for ([ 'a new key takes the current row along', 'UPDATE T SET line = n + 100 WHERE cart = 1', [$add] ],
	[ '... also after waiting for KEY SHARE', 'UPDATE T SET line = n + 100 WHERE cart = 1 AND line = 2',
		[ 'SELECT FROM T FOR KEY SHARE', "$add; COMMIT" =~ s/\bT\b/plain/r ] ],
	[ 'a COMMIT between the read and the lock is noticed',
		'UPDATE T SET n = n + 1 + length(pg_advisory_xact_lock(1)::text)', ["$add; SELECT pg_advisory_xact_lock(1)"] ])
{
	my ($promise, @race) = @$_;
	is(race(far => 'plain', '', @race), race(near => 'plain', '', @race), $promise);
}

my @pruned = ('parted', 'SET LOCAL enable_material = off', 'UPDATE T AS t SET n = t.n * 2 FROM source AS s'
	. ' WHERE s.cart = t.cart AND s.line = 1 AND t.n IN (SELECT n FROM source WHERE line > 1)'
	. ' AND (t.cart, t.line) IN (SELECT cart, line FROM source WHERE n < 4)', [q{UPDATE T SET note = 'new'}]);
is(race(far => @pruned), race(near => @pruned), "a recheck does not prune its row's partition");

# ---- conflicts that remain ----

$t->connect->do(q{ALTER SERVER hbase OPTIONS (ADD mvcc 'off')});
like(race(far => 'plain', $_, $double, [$add]), qr/SQLSTATE 40001/, "the conflict remains after $_")
	for 'SET LOCAL htable_fdw.enable_recheck = off',
	map { "SET TRANSACTION ISOLATION LEVEL $_" } 'REPEATABLE READ', 'SERIALIZABLE';
like(race(far => 'plain', '', $double, ['UPDATE T SET line = 9 WHERE cart = 1 AND line = 2']), qr/^SQLSTATE 40001/,
	'a row with a new key is not skipped silently');
my $moves = ['UPDATE T SET line = 9 WHERE cart = 1 AND line = 2'];
for my $table (qw(plain exclusive parted))
{
	like(race(far => $table, '', "SELECT line FROM T WHERE cart = 1 AND $_", $moves), qr/^SQLSTATE 40001/,
		"$table: nor by $_") for 'n = 2 FOR UPDATE', 'n = 2 FOR KEY SHARE', 'line IN (2, 9) FOR SHARE';
	my $locks = 'SELECT line FROM T WHERE cart = 1 AND';
	is(race(far => $table, '', @$_), race(near => $table, '', @$_), "$table: it is skipped by $_->[0] after $_->[1][0]")
		for (map { [ "$locks $_", $moves ] } 'line = 2 FOR UPDATE', 'line IN (2, 3) FOR UPDATE',
			'n < 4 FOR UPDATE SKIP LOCKED'), [ "$locks n < 4 FOR UPDATE", ['DELETE FROM T WHERE line = 2'] ];
}
refill($first, 'plain');
$first->do(q{BEGIN; UPDATE plain SET n = 0 WHERE note = 'old'});
$t->htool(put($hbase{small}, "plain.\x80\0\0\1\x80\0\0\1", 'f', 'note', 'outside'));
is(outcome($first, 'COMMIT'), 'SQLSTATE 40001', 'COMMIT still detects another program');

# ---- costs ----

# Returns the RPCs of an UPDATE of 3000 rows, during which another session commits $change.  The options are those of
# rpcs_of.  %runs counts the runs beside each change.
my %runs;

sub rpcs_beside
{
	my ($change, %options) = @_;
	my $sql = q{UPDATE large SET n = n + 1 + length(pg_advisory_xact_lock(1)::text) + 0 * nextval('evaluations')};
	my $begin = sub {
		$runs{$change}++;
		$second->do("BEGIN; SELECT pg_advisory_xact_lock(1); $change");
		$first->do("BEGIN; PREPARE change AS $sql WHERE k <= 3000; EXPLAIN EXECUTE change");
	};
	return rpcs_of($first, sub {
		my $statement = start($first, 'EXECUTE change');
		$second->do('COMMIT');
		result_of($statement);
	}, before => $begin, after => 'COMMIT; DEALLOCATE change', %options);
}

$first->do(foreign_table($_, 'k int, n int', 'k', $_) . "; INSERT INTO $_ SELECT generate_series(1, 6000), 0")
	for qw(large other);
$first->do('CREATE SEQUENCE evaluations');
my $alone = rpcs_beside('', runs => 1);
my $batched = $alone + 25;
cmp_ok(rpcs_beside('UPDATE other SET n = 1; UPDATE large SET n = 1 WHERE k = 6000', enough => $alone), '<=', $alone,
	'a large COMMIT on another table causes no second read');
cmp_ok(rpcs_beside('UPDATE large SET n = 1 WHERE k > 3000', enough => $batched), '<=', $batched,
	'one on the same table causes batches');
is(outcome($first, 'SELECT last_value FROM evaluations'), 3000 * sum0(values %runs),
	'... and unchanged rows are evaluated once');
my $raise = 'UPDATE large SET n = n + 10 WHERE';
cmp_ok(rpcs_beside("$raise $_", enough => $batched), '<=', $batched, "rows changed WHERE $_ come in batches")
	for 'true', 'k % 10 = 0';
is(outcome($first, 'SELECT sum(n) FROM large WHERE k <= 3000'),
	3000 * sum0(values %runs) + 10 * (3000 * $runs{"$raise true"} + 300 * $runs{"$raise k % 10 = 0"}),
	'no change is lost');

# ---- workloads without retries ----

# Each statement changes the sum of n by what it returns.  # stands for a random number from 1 to 3.
my $refill = q{INSERT INTO job SELECT 'u#/' || i, #, 'e' || i, 1, false FROM nextval('jobs') AS i RETURNING n};
my $count = 'UPDATE job SET n = n + 1';
my %workloads = (
	'the first key column' => ['UPDATE plain SET n = n + 1 WHERE cart = # RETURNING 1'],
	'a key prefix' => ["$count WHERE id LIKE 'u#/%' RETURNING 1"],
	'an e-mail address' => ["$count WHERE email = 'e#' RETURNING 1"],
	'an array of keys' => ["$count FROM unnest(ARRAY(SELECT 'u#/' || generate_series(10, 19))) AS k WHERE id = k"
		. ' RETURNING 1'],
	'a subquery' => ["$count WHERE id IN (SELECT id FROM job WHERE owner = # ORDER BY id) RETURNING 1"],
	'a filter' => ["$count WHERE owner = # RETURNING 1"],
	'a flag' => [ "$count, seen = true WHERE owner = # AND NOT seen RETURNING 1",
		'UPDATE job SET seen = false WHERE owner = # RETURNING 0' ],
	'a DELETE of a range of values' => [ 'DELETE FROM job WHERE owner <= # RETURNING -n', $refill ],
	'a DELETE by a filter' => [ 'DELETE FROM job WHERE owner = # RETURNING -n', $refill ]);
my $each = how_many('HTABLE_TEST_TRANSACTIONS', 60, 2000) / @{ $sessions{far} };
my $sum = 'SELECT sum(n) FROM (SELECT n FROM job UNION ALL SELECT n FROM plain) AS s';
$first->do(foreign_table('job', 'id text COLLATE "C", owner int, email text, n int, seen bool', 'id'));
$first->do(<<'SQL');
CREATE SEQUENCE jobs START 100;
CREATE PROCEDURE work(statements text[], count int, INOUT total bigint) LANGUAGE plpgsql AS $$
DECLARE change int;
BEGIN
	FOR i IN 1..count LOOP
		FOR change IN EXECUTE replace(statements[1 + i % cardinality(statements)], '#', ceil(random() * 3)::text) LOOP
			total := total + change;
		END LOOP;
		COMMIT;
	END LOOP;
END $$
SQL
for my $name (sort keys %workloads)
{
	$first->do(q{DELETE FROM job; INSERT INTO job SELECT 'u' || u || '/' || i, u, 'e' || i - 10, 1, false}
		. ' FROM generate_series(1, 3) AS u, generate_series(10, 19) AS i');
	my $expected = outcome($first, $sum);
	my $statements = join ', ', map { $first->quote($_) } @{ $workloads{$name} };
	my @calls = map { $_->prepare("CALL work(ARRAY[$statements], $each, 0)", { pg_async => PG_ASYNC }) }
		@{ $sessions{far} };
	$_->execute for @calls;
	my @results = map { result_of($_) } @calls;
	$expected += $_ for map { /; (-?\d+)$/ } @results;
	is(join(' ', outcome($first, $sum), grep { /SQLSTATE/ } @results), $expected, "$name: no error, and the right sum");
}
$_->disconnect for $admin, map { @$_ } values %sessions;
$t->finish;
done_testing();
