# own_rows.pl - a volatile function sees the earlier rows of the INSERT or COPY that calls it, as in a local table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('own_rows');
my $db = $t->connect;
$db->do(<<'SQL');
SET client_min_messages = error;
CREATE TABLE invoice (id int PRIMARY KEY, no int, is_last bool DEFAULT true);
CREATE FUNCTION next_no() RETURNS int LANGUAGE plpgsql AS 'BEGIN UPDATE invoice SET is_last = false WHERE is_last;
	RETURN coalesce(max(no), 0) + 1 FROM invoice; END';
CREATE FUNCTION guarded() RETURNS int LANGUAGE plpgsql
	AS 'BEGIN RETURN next_no(); EXCEPTION WHEN division_by_zero THEN RETURN 0; END';
CREATE FUNCTION counted() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM invoice; END';
CREATE FUNCTION unrelated() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM pg_am; END';
CREATE FUNCTION highest() RETURNS int LANGUAGE plpgsql
	AS 'BEGIN RETURN coalesce(max(no), 0) FROM invoice; EXCEPTION WHEN division_by_zero THEN RETURN 0; END';
CREATE VIEW quota AS SELECT * FROM invoice WHERE highest() < 3 WITH CHECK OPTION;
ALTER TABLE invoice ALTER no SET DEFAULT guarded()
SQL

sub rows_after
{
	my ($sql) = @_;
	$db->do('BEGIN');
	my $rows = outcome($db, "$sql; SELECT * FROM invoice ORDER BY id");
	$db->do('ROLLBACK');
	return $rows;
}

sub insert { my ($no) = @_; return "INSERT INTO invoice SELECT g, $no FROM generate_series(1, 5) g" }

my $late = insert('CASE WHEN g > 2 THEN next_no() ELSE g END');
my @statements = (q{COPY invoice (id) FROM PROGRAM 'seq 5'}, $late, insert('g') . ' RETURNING guarded()',
	'INSERT INTO quota VALUES (1, 1), (2, 2), (3, 3)',
	map({ ($_, "$_ ON CONFLICT DO NOTHING", "$_ ON CONFLICT (id) DO UPDATE SET no = invoice.no + 1") }
		(map { insert("$_()") } qw(next_no guarded counted)),
		map { "ALTER TABLE invoice ADD CHECK (highest() < $_); " . insert('g') } 3, 9));
my %local = map { $_ => rows_after($_) } @statements;
my $load = 'INSERT INTO invoice SELECT g, unrelated() FROM generate_series(1, 500) g';
my $hbase = $t->table('invoice');
for my $step ("htable_move('invoice', 'hbase', '$hbase')", q{htable_add_parent('invoice')})
{
	$db->do("SELECT $step");
	is(rows_after($_), $local{$_}, $_) for @statements;
	is(rows_after($_), 'SQLSTATE 0A000', "a batch that cannot be shown is refused: $_")
		for "$late ON CONFLICT DO NOTHING", $late =~ s/next_no/guarded/r;
	cmp_ok(rpcs_of($db, $load, reset => 'DELETE FROM invoice', enough => 10), '<=', 10, 'other functions keep batches');
	$db->do('DELETE FROM invoice');
}

$db->do(<<"SQL") for qw(note same_note);
CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key'), no int) SERVER hbase
	OPTIONS (table_name '@{[ $t->table('note') ]}', family 'f')
SQL
$db->do(qq{SELECT htable_create_table('hbase', '@{[ $t->table('note') ]}', '["f"]')});
$db->do(q{CREATE FUNCTION notes() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM same_note; END'});
is(outcome($db, 'INSERT INTO note SELECT g, notes() FROM generate_series(1, 3) g; SELECT no FROM note'), '0; 1; 2',
	'... also through another foreign table');
$load = 'INSERT INTO invoice SELECT g, (SELECT notes()) FROM generate_series(1, 500) g ON CONFLICT DO NOTHING';
# Without the function, the same load takes 10 or 11 RPCs.  Row by row, it takes more than 500.
cmp_ok(rpcs_of($db, $load, reset => 'DELETE FROM invoice', enough => 12), '<=', 12, 'another table keeps the batches');

$db->do(<<'SQL');
CREATE TABLE balance (month int PRIMARY KEY, total int) PARTITION BY LIST (month);
CREATE FUNCTION earlier(int) RETURNS int LANGUAGE plpgsql
	AS 'BEGIN RETURN coalesce(max(total), 0) FROM balance WHERE month = $1 - 1; END'
SQL
$db->do("CREATE TABLE balance$_ PARTITION OF balance FOR VALUES IN ($_)") for 1 .. 3;
$db->do("SELECT htable_move('balance$_', 'hbase', '@{[ $t->table(qq{balance$_}) ]}')") for 2, 3;
$db->do('INSERT INTO balance VALUES (1, 10)');
is(outcome($db, 'INSERT INTO balance SELECT g, earlier(g) + 10 FROM generate_series(2, 3) g ON CONFLICT DO NOTHING;'
	. ' SELECT total FROM balance'), '10; 20; 30', 'a function may read one partition after the other');

$t->finish;
done_testing();
