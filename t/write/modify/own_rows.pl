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
ALTER TABLE invoice ALTER no SET DEFAULT next_no()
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
my @statements = (q{COPY invoice (id) FROM PROGRAM 'seq 5'}, $late,
	map { ($_, "$_ ON CONFLICT DO NOTHING", "$_ ON CONFLICT (id) DO UPDATE SET no = invoice.no + 1") }
	map { insert("$_()") } qw(next_no guarded counted));
my %local = map { $_ => rows_after($_) } @statements;
$db->do(qq{SELECT htable_move('invoice', 'hbase', '@{[ $t->table('invoice') ]}')});
is(rows_after($_), $local{$_}, $_) for @statements;
is(rows_after($_), 'SQLSTATE 0A000', "a batch that cannot be shown is refused: $_")
	for "$late ON CONFLICT DO NOTHING", $late =~ s/next_no/guarded/r;

my $load = 'INSERT INTO invoice SELECT g, unrelated() FROM generate_series(1, 500) g';
cmp_ok(rpcs_of($db, $load, reset => 'DELETE FROM invoice', enough => 10), '<=', 10, 'other functions keep the batches');

$t->finish;
done_testing();
