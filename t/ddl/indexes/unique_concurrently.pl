# unique_concurrently.pl - a unique index is built beside writers, and is valid only without duplicates.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(result_of);
use HTableMove qw(value);
use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('unique_concurrently');
my ($db, $builder, $writer) = map { $t->connect } 1 .. 3;
my $name = $t->table('t');
$_->do(q{SET client_min_messages = error}) for $db, $builder, $writer;

# Small responses make a scan last for many of the writer's transactions.
$db->do(<<"SQL");
CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, g FROM generate_series(1, 3000) g;
SELECT htable_move('t', 'hbase', '$name');
ALTER SERVER hbase OPTIONS (fetch_bytes '4kB')
SQL
my $create = 'CREATE UNIQUE INDEX CONCURRENTLY u ON t (v)';

sub states { return value($db, q{SELECT index_name, state FROM htable_indexes WHERE state <> 'unused'}) }

sub builder_waits_for
{
	my ($session) = @_;
	my $waits = "SELECT $session->{pg_pid} = ANY (pg_blocking_pids($builder->{pg_pid}))";
	return wait_for(60, sub { $builder->pg_ready || value($db, $waits) }) || die "the build does not wait\n";
}

# The first transaction delays the filling, so that the second checks its value in the empty index.
$db->do('BEGIN; UPDATE t SET v = v WHERE id = 1');
$builder->do($create, { pg_async => PG_ASYNC });
builder_waits_for($db);
is(state_of($writer, q{BEGIN; SET LOCAL lock_timeout = '20s'; INSERT INTO t VALUES (0, 1500)}), '',
	'a build blocks no writer');
$db->do('COMMIT');
builder_waits_for($writer);
$writer->do('COMMIT');
like(result_of($builder), qr/^23505 .*Key \(v\)=\(1500\) is duplicated/s, "it finds a writer's duplicate");
is(states(), 'u invalid', '... and leaves the index invalid');
is(state_of($db, 'INSERT INTO t VALUES (1, 1) ON CONFLICT (v) DO NOTHING'), '42P10', '... which is no arbiter');
$db->do('DELETE FROM t WHERE id = 0');
is(state_of($db, 'REINDEX INDEX CONCURRENTLY u') . states(), 'u valid', 'REINDEX CONCURRENTLY repairs it');

$db->do('ALTER TABLE t ADD UNIQUE USING INDEX u');
$db->do('BEGIN; UPDATE t SET v = v WHERE id = 1');
$builder->do('REINDEX INDEX CONCURRENTLY u', { pg_async => PG_ASYNC });
builder_waits_for($db);
$db->do("SELECT pg_cancel_backend($builder->{pg_pid})");
like(result_of($builder), qr/^57014/, "a constraint's REINDEX is canceled");
$db->do('COMMIT');
is(state_of($db, 'DROP INDEX t_v_ccnew') . states(), 'u valid', '... and leaves an index that can be dropped');
$db->do('ALTER TABLE t DROP CONSTRAINT u');

$writer->do(<<'SQL', { pg_async => PG_ASYNC });
DO $$ DECLARE a int; BEGIN LOOP
	a := 1 + random() * 999; UPDATE t SET v = 3001 - v WHERE id IN (a, 3001 - a); COMMIT;
END LOOP; END $$
SQL
for my $sql ($create, 'REINDEX TABLE CONCURRENTLY t')
{
	is(state_of($builder, $sql) . states(), 'u valid', "rows may exchange their values: $sql");
	is(state_of($db, 'INSERT INTO t VALUES (0, 1500)'), '23505', '... and the index refuses a duplicate');
}
$db->do("SELECT pg_cancel_backend($writer->{pg_pid})");
like(result_of($writer), qr/^57014/, 'no exchange has failed');
is(value($db, q{SELECT sum(bad) FROM htable_check_table('t')}), 0, 'the index is complete');

$db->do('DROP INDEX u');
done_testing();
