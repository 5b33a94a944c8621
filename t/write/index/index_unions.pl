# index_unions.pl - an OR of the row key and indexes reads only its arms' rows, and returns each row once.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(result_of);
use HTableMove qw(value);
use HTableUtils qw(outcome plan_of plan_values state_of);
use HTableTest;
use List::Util qw(sum);
use Test::More;

my $t = HTableTest->begin('index_unions');
my ($db, $writer) = map { $t->connect } 1, 2;
my $name = $t->table('t');
$_->do(q{SET client_min_messages = error}) for $db, $writer;
$db->do(<<"SQL");
CREATE TABLE twin (id int PRIMARY KEY, a int, b int, tenant int, x int);
INSERT INTO twin SELECT g, g, nullif(g % 5000, 7), g % 10, g FROM generate_series(1, 10000) g;
CREATE TABLE t (LIKE twin INCLUDING ALL); INSERT INTO t TABLE twin;
CREATE INDEX by_a ON t (a); CREATE INDEX by_b ON t (b); CREATE INDEX by_tenant ON t (tenant);
SELECT htable_move('t', 'hbase', '$name'), htable_create_table('hbase', '${name}_salted', '["d"]');
CREATE FOREIGN TABLE salted (id int, a int, b int, tenant int, x int) SERVER hbase OPTIONS (table_name '${name}_salted',
	family 'd', key 'id', encoding 'postgres', salt_buckets '4', row_marker 'd:_', write_mode 'transaction',
	exclusive 'on');
INSERT INTO salted TABLE twin
SQL
$db->do('CREATE INDEX salted_a ON salted (a); CREATE INDEX salted_b ON salted (b)');

sub examined { return sum plan_values(plan_of($db, $_[0]), 'HBase Rows Examined') }
sub search_of { return (plan_of($db, $_[0], 'COSTS OFF') =~ /Row Search: found by (.*), then/)[0] // 'scan' }

sub reads_few
{
	my ($table, $rest, $most) = @_;
	is(outcome($db, "SELECT * FROM $table $rest"), outcome($db, "SELECT * FROM twin $rest"), "$table $rest");
	return cmp_ok(examined("SELECT * FROM $table $rest"), '<=', $most // 100, '... examines few rows');
}

for my $table (qw(t salted))
{
	reads_few($table, "WHERE $_") for 'id IN (1, 2, 0) OR a = 2', 'a = 1 OR b = 1 OR a BETWEEN 5 AND 9 OR id = 20',
		'b IS NULL OR id = (SELECT 3)', '(a = 1 AND x = 2) OR (b = 4 AND x > 9)',
		'a = 9 OR b = 3 ORDER BY id DESC LIMIT 2', '(a > 2000 OR id = 1) AND a < 2005';
}
my $query = 'SELECT * FROM t WHERE id = 1 OR b = 2 OR a = 3 OR b = 4';
is(search_of($query), 'index by_a or index by_b or row key', 'EXPLAIN names all indexes');
is(search_of("SELECT * FROM t WHERE $_"), 'scan', "no union: $_")
	for 'a = 1 OR x = 1', 'id < 9 OR a = 1', 'a > 9 OR b = 1';
is(search_of('SELECT * FROM t WHERE tenant = 1 AND (a = 1 OR b = 2)'), 'index by_a or index by_b',
	'a union replaces a broad index');
is(search_of('SELECT * FROM t WHERE a = 1 AND (tenant = 1 OR b = 2)'), 'index by_a', '... but no narrow one');
cmp_ok(examined('SELECT (SELECT count(*) FROM t WHERE a = g OR b = g) FROM generate_series(1, 5) g'), '<=', 100,
	'a subquery uses it for each outer row');

# ---- wrong estimates ----

$db->do('SET plan_cache_mode = force_generic_plan;
	PREPARE wide AS SELECT count(x) FROM t WHERE a BETWEEN $1 AND $2 OR id = 1');
is(value($db, 'EXECUTE wide (2, 9999)'), 9999, 'a union that lists most rows gives them all');
cmp_ok(examined('EXECUTE wide (2, 9999)'), '<=', 13_000, '... for little more than a scan');
$db->do('PREPARE both_wide AS SELECT count(x) FROM t WHERE tenant = 1 AND (a BETWEEN $1 AND $2 OR id = 1)');
cmp_ok(examined('EXECUTE both_wide (2, 9999)'), '<=', 6000, '... or turns to another index');

# ---- settings, roles and changes ----

$db->do(q{BEGIN; SET LOCAL htable_fdw.enable_index_union = off});
is(search_of($query) . ' ' . outcome($db, $query), 'scan ' . outcome($db, $query =~ s/ t / twin /r), 'it has a switch');
$db->do(q{ROLLBACK; BEGIN; ALTER FOREIGN TABLE t OPTIONS (full_scan 'error');
	SET LOCAL htable_fdw.examined_rows_limit = 100});
is(state_of($db, $query), '', 'it is no full scan, and fits a small budget');
is(state_of($db, 'SELECT * FROM t WHERE a BETWEEN 1 AND 200 OR id = 1'), '53400', '... to which it counts');
$db->do('ROLLBACK; BEGIN');
for my $change ('INSERT INTO @ VALUES (0, 3, 0), (-1, 0, 4)', 'UPDATE @ SET b = 3, a = 0 WHERE id = 5 OR a = 3',
	'DELETE FROM @ WHERE id = 1 OR b = 4 AND x > 9', 'UPDATE @ SET id = 1 WHERE id = 77 OR a = -1')
{
	is(join(' ', map { outcome($db, $_) } $change =~ s/@/t/r, $query),
		join(' ', map { outcome($db, $_) } $change =~ s/@/twin/r, $query =~ s/ t / twin /r), "uncommitted: $change");
}
$db->do(<<'SQL');
ROLLBACK; BEGIN; SELECT htable_add_parent('t'); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON t USING (tenant <> 2); CREATE USER MAPPING FOR PUBLIC SERVER hbase; SET LOCAL ROLE pg_read_all_data
SQL
is(outcome($db, 'SELECT id FROM t WHERE id = 2 OR a = 12 OR b = 3'), '3; 5003', 'row security applies to all arms')
	if !$ENV{HTABLE_KEYTABS};
$db->do('ROLLBACK');

# Each transaction moves ten rows from one arm to the other.
$db->do('UPDATE t SET a = -1, b = 0 WHERE id <= 10');
$writer->do(q{DO $$ BEGIN LOOP UPDATE t SET a = b, b = a WHERE id <= 10; COMMIT; END LOOP; END $$},
	{ pg_async => PG_ASYNC });
my $moving = 'SELECT count(*), count(DISTINCT id) FROM t WHERE a = -1 OR b = -1';
is(search_of($moving), 'index by_a or index by_b', 'a union runs beside a writer');
is(scalar(grep { value($db, $moving) ne '10 10' } 1 .. 300), 0, '... and returns each row once');
$db->do("SELECT pg_cancel_backend($writer->{pg_pid})");
like(result_of($writer), qr/^57014/, '... while that writes');

done_testing();
