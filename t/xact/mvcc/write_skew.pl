# write_skew.pl - in SERIALIZABLE, each read of a table with mvcc conflicts with the writes that change its result.
#
# A reader reads the table and writes the local table "flag".  A writer reads "flag" and writes the table.  So one of
# them must fail, whether the read comes before or after the writer's COMMIT.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(messages_of wait_for);
use HTableUtils qw(plan_of state_of);
use DBD::Pg qw(:async);
use List::Util qw(first pairs);
use Test::More;

my $t = HTableTest->begin('write_skew');
my $admin = $t->connect;
$admin->do(q{SET client_min_messages = error; ALTER SERVER hbase OPTIONS (truncatable 'on')});
my ($reader, $writer) = map { $t->connect } 1 .. 2;
$_->do("SET client_min_messages = error; SET lock_timeout = '20s'") for $reader, $writer;
my $begin = 'BEGIN ISOLATION LEVEL SERIALIZABLE';

sub move { return $admin->do("SELECT htable_move('$_[0]', 'hbase', '@{[ $t->table($_[1] // $_[0]) ]}')") }

$admin->do(<<'SQL');
CREATE TABLE flag (n int); CREATE TABLE few (id int); INSERT INTO few VALUES (7), (5001);
CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, g int, n int); CREATE INDEX ON t (g);
CREATE TABLE p (id int PRIMARY KEY, n int);
CREATE TABLE kid (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE); CREATE INDEX ON kid (t);
INSERT INTO t SELECT x, x, x % 50, 1 FROM generate_series(1, 3000) x; INSERT INTO p SELECT id, n FROM t;
INSERT INTO kid SELECT id, id FROM t WHERE id > 8; ANALYZE
SQL
move($_) for qw(t kid p);
$admin->do(q{SELECT htable_add_parent('p')});
$admin->do("SELECT htable_create_table('hbase', '@{[ $t->table('salted') ]}', '[\"d\"]')");
for my $name (qw(salted second))
{
	$admin->do(<<"SQL");
CREATE FOREIGN TABLE $name (g int NOT NULL, id int NOT NULL, n int OPTIONS (column 'd:_', element '1'))
SERVER hbase OPTIONS (table_name '@{[ $t->table('salted') ]}', family 'd', key 'g, id', encoding 'postgres',
	row_marker 'd:_', salt_buckets '4', exclusive 'on', write_mode 'transaction'
	@{[ $name eq 'second' ? ", mvcc 'off'" : '' ]})
SQL
}
$admin->do('INSERT INTO salted SELECT x % 3, x, 1 FROM generate_series(1, 3000) x; ANALYZE salted');

# Runs the steps, which are pairs of a session and SQL, and returns the first error, or 'commits'.
sub play
{
	my (@steps) = @_;
	my $state = first {$_} map { state_of(@$_) } pairs @steps;
	$_->do('ROLLBACK') for $reader, $writer;
	return $state // 'commits';
}

sub skew
{
	my ($read, $write, $reads_first) = @_;
	return play($reader => "$begin; SELECT", $reads_first ? ($reader => $read) : (),
		$writer => "$begin; SELECT FROM flag; $write; COMMIT", $reads_first ? () : ($reader => $read),
		$reader => 'INSERT INTO flag VALUES (1); COMMIT');
}

my $parallel = 'SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;'
	. q{ SET LOCAL min_parallel_table_scan_size = 0; SELECT set_config(name, 'on', true) FROM pg_settings}
	. q{ WHERE name IN ('force_parallel_mode', 'debug_parallel_query');};
my ($insert, $delete, $update) = ('INSERT INTO t VALUES (5001, 5001, 77, 1)', 'DELETE FROM t WHERE id = 7',
	'UPDATE t SET n = 9 WHERE id = 7');
my $new_key = 'UPDATE t SET id = 5001 WHERE id = 7';

# Each write is followed by the reads whose result it changes.
my @matrix = (
	$insert => [
		(map {"$parallel SELECT $_"} 'count(*) FROM t', 'g, count(*) FROM t GROUP BY g'),
		(map {"SELECT $_"} 'count(*) FROM t WHERE id > 5000', 'max(id) FROM t', 'max(u) FROM t', 'DISTINCT g FROM t',
			'count(*) FROM t WHERE g = 77', 'FROM t WHERE id = 5001 FOR UPDATE', 'FROM t WHERE id > 5000 FOR UPDATE',
			'FROM t WHERE g = 77 FOR UPDATE SKIP LOCKED LIMIT 1',
			'FROM few WHERE NOT EXISTS (SELECT FROM t WHERE t.id = few.id)'),
		'DELETE FROM t WHERE id = 5001', (map {"UPDATE t SET n = 2 WHERE $_ = 5001"} qw(id u)),
		'SAVEPOINT s; INSERT INTO t VALUES (5002); ROLLBACK TO s; SELECT FROM t WHERE id IN (5001, 5002)',
		q{COPY (TABLE t) TO '/dev/null'} ],
	$update => [
		(map {"$parallel SELECT $_"} 'sum(n) FROM t', 'n FROM t WHERE id = 7', 'n FROM t WHERE u = 7',
			't.n FROM few JOIN t USING (id)'),
		(map {"SELECT $_"} 't.n FROM few JOIN t USING (id)', 't.n FROM few JOIN t ON u = few.id',
			'(SELECT n FROM t WHERE id = 7 + 0 * x) FROM generate_series(1, 50) x', 'n FROM t ORDER BY id LIMIT 7',
			'n FROM t WHERE id <= 9 ORDER BY id DESC', 'n FROM t WHERE g = 7 OR u = 8'),
		'DELETE FROM t WHERE id = 7 AND n = 9', 'SAVEPOINT s; SELECT n FROM t WHERE id = 7; ROLLBACK TO s',
		'UPDATE t SET n = 3 WHERE id = 8; SELECT sum(n) FROM t WHERE id IN (7, 8)' ],
	$delete => [ 'SELECT count(*) FROM t', 'DECLARE c CURSOR FOR SELECT * FROM t WHERE id < 9; FETCH ALL c' ],
	$new_key => [ 'SELECT id FROM t WHERE id = 5001', 'SELECT id FROM t WHERE u = 7' ],
	"SAVEPOINT s; $update; RELEASE s" => ['SELECT n FROM t WHERE id = 7'],
	'UPDATE t SET u = -1 WHERE id = 7' => ['SELECT min(u) FROM t'],
	'UPDATE t SET u = NULL WHERE id = 7' => ['SELECT id FROM t WHERE u IS NULL'],
	q{COPY t FROM PROGRAM 'echo 5001,5001,77,1' (FORMAT csv)} => ['SELECT id FROM t WHERE u = 5001'],
	"$insert ON CONFLICT (u) DO NOTHING" => ['SELECT id FROM t WHERE u = 5001'],
	'DELETE FROM t WHERE id = 9' => ['SELECT count(*) FROM kid WHERE t = 9'],
	'UPDATE t SET id = 5001 WHERE id = 9' => ['SELECT count(*) FROM kid WHERE t = 5001'],
	'UPDATE p SET n = 9 WHERE id = 7' => ['SELECT n FROM p WHERE id = 7'],
	'INSERT INTO p VALUES (5001, 1)' => [ 'SELECT count(*) FROM p', "$parallel SELECT sum(n) FROM p" ],
	map { ("INSERT INTO $_ VALUES (1, 5001, 1)" => [ map {"SELECT n FROM salted $_"} '', 'WHERE g = 1 AND id = 5001',
		'WHERE g = 1 AND id IN (4, 5001)', 'WHERE g = 1 ORDER BY id DESC LIMIT 1', 'WHERE id = 5001' ]) }
		qw(salted second));

sub reset_rows
{
	return $admin->do('DELETE FROM t WHERE id IN (7, 9, 5001, 5002, 5003);'
		. ' INSERT INTO t VALUES (7, 7, 7, 1), (9, 9, 9, 1);'
		. ' INSERT INTO kid VALUES (9, 9); DELETE FROM p WHERE id = 5001;'
		. ' DELETE FROM salted WHERE g = 1 AND id = 5001');
}

subtest 'one of the reader and the writer fails' => sub {
	for my $row (pairs @matrix)
	{
		my ($write, $reads) = @$row;
		for my $read (@$reads)
		{
			is(join(' ', map { reset_rows(); skew($read, $write, $_) } 1, 0), '40001 40001',
				($read =~ s/\Q$parallel\E/in parallel,/r) . " | $write");
		}
	}
};

subtest 'a key that was found absent gives 40001 when it turns out to be a duplicate' => sub {
	for my $case ([ 't WHERE id = 5001', $insert ], [ 't WHERE u = 5001', $insert =~ s/\(5001/(5002/r, $insert ],
		map { [ "salted WHERE g = 1 AND $_", 'INSERT INTO salted VALUES (1, 5001, 1)' ] } 'id = 5001', 'id > 5000')
	{
		my ($read, $mine, $others) = @$case;
		reset_rows();
		is(play($reader => "$begin; SELECT FROM $read", $writer => "$begin; SELECT FROM $read",
				$writer => ($others // $mine) . '; COMMIT', $reader => "$mine; COMMIT"), '40001', $read);
	}
	is(play($reader => "$begin; INSERT INTO t VALUES (1, 0, 0, 0); COMMIT"), '23505', 'an old duplicate stays one');
};

subtest 'transactions on different rows both commit' => sub {
	my @statements = ('UPDATE t SET n = n + 1 WHERE id = 1 + @', 'UPDATE t SET n = n + 1 WHERE u = 1 + @',
		'UPDATE t SET n = n + 1 WHERE id BETWEEN 201 + @ AND 300 + @',
		'INSERT INTO t SELECT x + @, x + @, 0, 0 FROM generate_series(101, 150) x'
			. ' ON CONFLICT (id) DO UPDATE SET n = 0',
		'INSERT INTO t SELECT x + @ FROM generate_series(10001, 10050) x;'
			. ' INSERT INTO kid SELECT x + @, x + @ FROM generate_series(10001, 10050) x');
	is(play($reader => "$begin; " . s/@/0/gr, $writer => "$begin; " . s/@/1800/gr, $reader => 'COMMIT',
			$writer => 'COMMIT'), 'commits', $_) for @statements;
};

# The reader has committed when the statement in between runs, but its predicate locks remain for the writer.
sub skew_around
{
	my ($read, $ddl, $write) = @_;
	return play($writer => "$begin; SELECT FROM flag", $reader => "$begin; $read; INSERT INTO flag VALUES (1); COMMIT",
		$admin => $ddl, $writer => "$write; COMMIT");
}

subtest 'a row that ON CONFLICT leaves unchanged counts as read' => sub {
	for my $upsert (map { ("(7, 5002) ON CONFLICT $_", "(5002, 7) ON CONFLICT $_" =~ s/\(id\)/(u)/r) } 'DO NOTHING',
		'(id) DO UPDATE SET n = 1 WHERE t.n = 9')
	{
		reset_rows();
		is(skew_around("INSERT INTO t VALUES $upsert", 'SELECT', $delete), '40001', $upsert);
	}
};

my @withdrawals = map {"$_ WHERE id = 5002"} 'DELETE FROM t', 'UPDATE t SET u = -5', 'UPDATE t SET id = 5003, u = -5';

subtest 'what a write has read counts even if COMMIT writes nothing of it' => sub {
	my $upsert = 'INSERT INTO t VALUES (7) ON CONFLICT (id) DO UPDATE SET';
	for my $case ([ "$upsert id = excluded.id RETURNING n", $update ],
		[ "SAVEPOINT s; $upsert n = t.n + 1 RETURNING n; ROLLBACK TO s", $update ],
		[ "DO \$\$BEGIN $upsert n = 1 / (t.n - 1); EXCEPTION WHEN division_by_zero THEN END\$\$", $update ],
		[ "SAVEPOINT s; $insert; SELECT n FROM t WHERE id = 5001; ROLLBACK TO s", 'INSERT INTO t VALUES (5001)' ],
		[ 'SELECT FROM second WHERE g = 1 AND id = 4 FOR KEY SHARE; SELECT n FROM salted WHERE g = 1 AND id = 4',
			'UPDATE salted SET n = 9 WHERE g = 1 AND id = 4' ],
		[ "$insert; DELETE FROM t WHERE id = 5001", 'INSERT INTO t VALUES (5001)' ],
		(map { [ $_, 'INSERT INTO t VALUES (7)' ] } $delete, "$upsert id = 5001",
			map {"$upsert n = t.n - 1; $_"} "$delete AND n = 0", $new_key),
		map { [ "INSERT INTO t VALUES (5002, 5001) ON CONFLICT DO NOTHING; $_", $insert ] } @withdrawals)
	{
		reset_rows();
		is(skew_around($case->[0], 'SELECT', $case->[1]), '40001', $case->[0]);
	}
};

subtest 'a read conflicts only with the writes in its prefix, and before its LIMIT' => sub {
	reset_rows();
	is(skew('SELECT FROM salted WHERE g = 255 ORDER BY id', 'INSERT INTO salted VALUES (165, 1, 1)', 1), 'commits',
		'a prefix that ends in 0xFF');
	$admin->do('DELETE FROM salted WHERE g = 165');
	is(skew('SELECT FROM t WHERE id > 1 ORDER BY id LIMIT 1', $insert, 0), 'commits',
		'an earlier write after the LIMIT');
};

subtest 'a reader also conflicts with the transaction that has inserted a deleted key again' => sub {
	reset_rows();
	is(play($writer => "$begin; SELECT FROM flag", $admin => "$begin; INSERT INTO flag VALUES (1); COMMIT",
			$reader => "$begin; SELECT FROM flag", $admin => $delete, $writer => 'INSERT INTO t VALUES (7); COMMIT',
			$reader => 'SELECT FROM t WHERE id = 7; COMMIT'), '40001', 'the read-only anomaly');
};

subtest 'predicate locks outlast DDL' => sub {
	my ($read, $write) = ('SELECT FROM small WHERE id = 9', 'INSERT INTO small VALUES (9)');
	reset_rows();
	like(plan_of($reader, 'SELECT FROM t WHERE g = 77', 'COSTS OFF'), qr/t_g_idx/, 'the reader uses the index');
	is(skew_around('SELECT FROM t WHERE g = 77', 'DROP INDEX t_g_idx', $insert), '40001', 'DROP INDEX');
	is(skew_around('SELECT FROM salted WHERE g = 1 AND id = 4', 'SELECT', "TRUNCATE $_"), '40001', "TRUNCATE $_")
		for qw(salted second);
	is($admin->selectrow_array('SELECT count(*) FROM salted'), 3000, 'which has kept the rows');
	$admin->do('CREATE TABLE small (id int PRIMARY KEY, n int); INSERT INTO small VALUES (1, 0)');
	$reader->do('SET enable_seqscan = off');
	is(skew_around('SELECT n FROM small WHERE id = 1',
			"SELECT htable_move('small', 'hbase', '@{[ $t->table('small') ]}')",
			'UPDATE small SET n = 1 WHERE id = 1'), '40001', 'htable_move');
	is(skew_around($read, 'SELECT', 'DROP FOREIGN TABLE small'), '40001', 'DROP FOREIGN TABLE');
	is(skew_around($read, q{SELECT htable_move_back('small')}, $write), '40001', 'htable_move_back');
	$reader->do('RESET enable_seqscan');
};

sub is_waiting_for
{
	return $reader->selectrow_array("SELECT $_[0]{pg_pid} = ANY (pg_blocking_pids($admin->{pg_pid}))");
}

subtest 'predicate locks outlast index commands that admit readers or writers' => sub {
	my $read = "$begin; SELECT FROM t WHERE g = 77; INSERT INTO flag VALUES (1); COMMIT";
	my $other = $t->connect;
	$admin->do('CREATE INDEX ON t (g)');
	reset_rows();
	is(play($writer => "$begin; SELECT FROM flag", $admin => 'BEGIN; REINDEX INDEX t_g_idx', $reader => $read,
			$admin => 'COMMIT', $writer => "$insert; COMMIT"), '40001', 'REINDEX');
	for my $command (qw(REINDEX DROP))
	{
		reset_rows();
		$writer->do("$begin; SELECT FROM flag");
		$reader->do($read);
		$other->do('BEGIN; SELECT FROM t WHERE id = 1');
		$admin->do("$command INDEX CONCURRENTLY t_g_idx", { pg_async => PG_ASYNC });
		wait_for(120, sub { is_waiting_for($other) }) or die "$command does not wait for the reader\n";
		$writer->do($insert);
		$other->do('COMMIT');
		wait_for(120, sub { is_waiting_for($writer) }) or die "$command does not wait for the writer\n";
		is(play($writer => 'COMMIT'), '40001', "$command INDEX CONCURRENTLY");
		$admin->pg_result;
	}
};

subtest 'a unique value counts as read although no row lock was left for it' => sub {
	$admin->do('CREATE TABLE ballast (id int PRIMARY KEY); INSERT INTO ballast SELECT generate_series(1, 10500)');
	move('ballast');
	my $without_locks = "$begin; SET LOCAL htable_fdw.shared_row_locks = 0; SELECT FROM ballast FOR SHARE";
	for my $withdrawal (@withdrawals)
	{
		reset_rows();
		is(play($writer => "$begin; SELECT FROM flag",
				$reader => "$without_locks; INSERT INTO t VALUES (5002, 5001) ON CONFLICT DO NOTHING",
				$writer => "$insert; COMMIT", $reader => "$withdrawal; INSERT INTO flag VALUES (1); COMMIT"),
			'40001', $withdrawal);
	}
	my $load = 'INSERT INTO t SELECT x + @, x + @ FROM generate_series(20001, 20100) x;'
		. ' UPDATE t SET n = 1 WHERE id = ANY (ARRAY(SELECT generate_series(20001, 20100) + @))';
	is(play($reader => "$without_locks; " . $load =~ s/@/0/gr, $writer => "$without_locks; " . $load =~ s/@/100/gr,
			$reader => 'COMMIT', $writer => 'COMMIT'), 'commits', 'values that are kept cause no conflict');
};

subtest 'a unique value counts as read although an upsert has overwritten it' => sub {
	$admin->do('CREATE TABLE blind (id int PRIMARY KEY, u int UNIQUE)');
	move('blind');
	$admin->do(q{ALTER FOREIGN TABLE blind OPTIONS (insert_mode 'upsert')});
	is(skew_around('INSERT INTO blind VALUES (1, 1); INSERT INTO blind VALUES (1, 2)', 'SELECT',
			'INSERT INTO blind VALUES (2, 1)'), '40001', 'a later writer of the value fails');
};

subtest 'a row whose index value cannot be computed can be deleted after an update' => sub {
	$admin->do('CREATE TABLE quotient (id int PRIMARY KEY, u int, n int); INSERT INTO quotient VALUES (1, 1, 0);'
		. ' CREATE UNIQUE INDEX ON quotient ((100 / u)); CREATE TABLE zero (LIKE quotient, PRIMARY KEY (id));'
		. ' INSERT INTO zero VALUES (1, 0, 0)');
	move($_) for qw(quotient zero);
	my ($key, $cell) = $admin->selectrow_array(
		"CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'), v bytea OPTIONS (column 'd:_')) SERVER hbase"
			. " OPTIONS (table_name '@{[ $t->table('zero') ]}', family 'd', mvcc 'off'); TABLE raw");
	$t->htool(HTableTest::put($t->table('quotient'), $key, 'd', '_', $cell));
	is(play($reader => "$begin; UPDATE quotient SET n = 1 WHERE id = 1; DELETE FROM quotient WHERE id = 1; COMMIT"),
		'commits', 'as at other isolation levels');
};

subtest 'a write to a table without mvcc is refused, unless its options accept that' => sub {
	my $db = $t->connect;
	my $name = $t->table('direct');
	$t->htool("create\t$name\td");
	$t->make_server($db, 'plain');
	$db->do("CREATE FOREIGN TABLE direct (id text OPTIONS (column ':key'), n text) SERVER plain"
		. " OPTIONS (table_name '$name', family 'd')");
	my $state = sub {
		my $found = state_of($db, join '; ', @_);
		$db->do('ROLLBACK');
		return $found;
	};
	my $insert = q{INSERT INTO direct VALUES ('a', 'b')};
	$db->do(q{INSERT INTO direct VALUES ('there', 'x'); CREATE TABLE parent (id text, n text);
		ALTER TABLE direct INHERIT parent; INSERT INTO parent VALUES ('local', 'x')});
	is($state->($begin, $_), '0A000', "refused: $_") for $insert, q{UPDATE parent SET n = 'c'},
		q{UPDATE direct SET n = 'c'}, 'DELETE FROM direct';
	is($state->($begin, $_), '', "allowed: $_") for 'TABLE direct', "EXPLAIN $insert",
		q{UPDATE parent SET n = 'c' WHERE id = 'local'},
		"ALTER SERVER plain OPTIONS (mvcc 'off'); $insert",
		"ALTER FOREIGN TABLE direct OPTIONS (mvcc 'off'); $insert",
		'SET LOCAL htable_fdw.write_mode = through; DELETE FROM direct',
		"CREATE TABLE loaded (id int PRIMARY KEY); INSERT INTO loaded VALUES (1);"
			. " SELECT htable_move('loaded', 'plain', '@{[ $t->table('loaded') ]}')";
	is($state->('BEGIN ISOLATION LEVEL REPEATABLE READ', $insert), '', 'and so is REPEATABLE READ');
};

subtest 'a COMMIT that is still sending its rows counts as committed' => sub {
	my $gate = HTableGate->for_sandbox;
	$t->make_server($admin, 'gated', hosts => $gate->hosts, mvcc => 'off');
	$admin->do('CREATE TABLE control AS SELECT 1 AS day; CREATE TABLE receipt (day int);'
		. ' CREATE TABLE audit (id int PRIMARY KEY, note text)');
	$gate->watch(qw(Multi Mutate));
	$gate->run($admin, "SELECT htable_move('audit', 'gated', '@{[ $t->table('audit') ]}')", sub {'pass'});
	$writer->do("$begin; INSERT INTO receipt SELECT day FROM control");
	my $outcome;
	my ($state) = $gate->run($admin,
		"$begin; UPDATE control SET day = 2; INSERT INTO audit VALUES (1, 'closed'); COMMIT",
		sub {
			$outcome //= play($reader => "$begin READ ONLY; TABLE control", $writer => 'COMMIT',
				$reader => 'TABLE receipt; COMMIT') if $reader->selectrow_array('SELECT day = 2 FROM control');
			return 'pass';
		});
	is("$state$outcome", '40001', 'a report cannot see a closed day without its receipt');
};

subtest 'ALTER SERVER turns mvcc off and on beside writers that use the tables in any order' => sub {
	$admin->do(q{ALTER SERVER hbase OPTIONS (mvcc 'on')});
	for my $value (qw(off on))
	{
		for my $order ([qw(t p)], [qw(p t)], $value eq 'on' ? [qw(second t)] : ())
		{
			$writer->do("BEGIN; UPDATE $order->[0] SET n = 1 WHERE id = 1");
			$admin->do("ALTER SERVER hbase OPTIONS (SET mvcc '$value')", { pg_async => PG_ASYNC });
			wait_for(60, sub { $reader->selectrow_array("SELECT pg_blocking_pids($admin->{pg_pid}) <> '{}'") });
			my $state = state_of($writer, "UPDATE $order->[1] SET n = 1 WHERE id = 1; COMMIT");
			$writer->do('ROLLBACK');
			is($state . (eval { $admin->pg_result; '' } // $admin->state), '', "$value, beside @$order");
		}
	}
};

subtest 'ALTER SERVER needs no moment at which all tables are free' => sub {
	my $busy = 'DO $$BEGIN WHILE NOT EXISTS (TABLE finished) LOOP'
		. ' DELETE FROM %s WHERE id = 0; PERFORM pg_sleep(0.03); COMMIT; END LOOP; END$$';
	my @sessions = map { $t->connect } 1 .. 3;
	$admin->do('CREATE TABLE finished ()');
	$sessions[$_]->do(sprintf($busy, (qw(t p kid))[$_]), { pg_async => PG_ASYNC }) for 0 .. 2;
	is(state_of($admin, "SET LOCAL statement_timeout = '60s'; ALTER SERVER hbase OPTIONS (SET mvcc '$_')"), '', $_)
		for qw(off on);
	$admin->do('INSERT INTO finished DEFAULT VALUES');
	$_->pg_result for @sessions;
	$writer->do('BEGIN; UPDATE p SET n = 1 WHERE id = 1');
	is(state_of($admin, "SET LOCAL lock_timeout = 100; ALTER SERVER hbase OPTIONS (SET mvcc 'off')"), '55P03',
		'lock_timeout ends it');
	$writer->do('ROLLBACK');
};

done_testing();
