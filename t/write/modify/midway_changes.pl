# midway_changes.pl - a statement completes although statistics or settings change while it runs.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('midway_changes');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('docs');
$t->htool("create\t$table\tcf");
$_->do(q{SET client_min_messages = error}) for $db, $other;
$db->do($_) for qq{CREATE FOREIGN TABLE docs (k int OPTIONS (column ':key'), n int, body text NOT NULL) SERVER hbase
		OPTIONS (table_name '$table', family 'cf', encoding 'postgres', write_mode 'transaction')},
	q{INSERT INTO docs SELECT i, 0, repeat('x', 100000) FROM generate_series(1, 5) i}, 'ANALYZE docs',
	q{INSERT INTO docs SELECT i, 0, 'short' FROM generate_series(6, 200) i},
	'CREATE TABLE barrier (k int) PARTITION BY LIST (k)', 'CREATE TABLE one PARTITION OF barrier FOR VALUES IN (1)',
	'CREATE TABLE rest PARTITION OF barrier DEFAULT', 'INSERT INTO barrier VALUES (1), (2)',
	q{CREATE FUNCTION pause() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM FROM barrier; RETURN 1; END'},
	q{CREATE FUNCTION switch_mode() RETURNS int STABLE LANGUAGE plpgsql
		AS $$BEGIN PERFORM set_config('htable_fdw.write_mode', 'transaction', false); RETURN 1; END$$};

$other->do('BEGIN; LOCK barrier');
$db->do(q{INSERT INTO docs SELECT i, CASE i WHEN 100 THEN pause() ELSE 1 END, 'new' FROM generate_series(1, 3000) i
	ON CONFLICT (k) DO UPDATE SET n = docs.n + 1, body = excluded.body}, { pg_async => PG_ASYNC });
wait_for(60, sub { outcome($other, "SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") }) or die "it does not wait\n";
$other->do('ANALYZE docs; COMMIT');
is(sqlstate_of($db, sub { $db->pg_result }) . outcome($db, 'SELECT sum(n) FROM docs'), 3000,
	'an upsert survives an ANALYZE that finds smaller rows');

# Partition pruning calls the function after the scan has begun, and before ModifyTable does.
$db->do($_) for 'ANALYZE barrier',
	'PREPARE u AS UPDATE docs SET n = 2 FROM barrier b WHERE b.k = switch_mode() AND docs.k + 0 = b.k + 0',
	'SET enable_nestloop = off', 'EXPLAIN EXECUTE u', 'RESET enable_nestloop', 'SET htable_fdw.write_mode = through';
is(state_of($db, 'EXECUTE u') . outcome($db, 'SELECT n FROM docs WHERE k = 1'), 2,
	'an UPDATE survives a change of the write mode while it begins');

$db->do('BEGIN; DECLARE c CURSOR FOR SELECT n FROM docs WHERE k < 9 ORDER BY k FOR UPDATE; FETCH c;'
	. ' SET LOCAL htable_fdw.write_mode = through');
$other->do('UPDATE docs SET n = 3 WHERE k = 2');
is(outcome($db, 'FETCH c'), 3, 'a cursor rechecks a row in the write mode with which it began');
$db->do('ROLLBACK');

$db->do('BEGIN; DECLARE c CURSOR FOR SELECT (SELECT n FROM docs WHERE k = rest.k) FROM rest FOR UPDATE;'
	. q{ SET LOCAL htable_fdw.as_of = '2001-01-01 00:00+00'});
$other->do('UPDATE rest SET k = k');
is(outcome($db, 'FETCH c'), 3, '... and as of the time with which it began');
$db->do('ROLLBACK');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
