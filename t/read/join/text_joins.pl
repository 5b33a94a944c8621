# text_joins.pl - in an English database, a join by a text key uses the local table's index, and has its twin's result.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_values how_many);
use HTableTextJoins qw(declare_joined_tables random_text_join);
use HTableUtils qw(outcome plan_of);
use List::Util qw(sum0);
use Test::More;

my $t = HTableTest->begin('text_joins', locale => 'en-US');
plan skip_all => 'PostgreSQL lacks ICU' unless $t->has_icu;
my ($db, $twin, $without) = map { $t->connect } 1 .. 3;
$_->do('SET jit = off; SET max_parallel_workers_per_gather = 0') for $db, $twin, $without;
declare_joined_tables($db, $t->table('sale'));
$twin->do('SET search_path = twin, public');
$without->do('SET htable_fdw.enable_local_index = off');

sub examined { return sum0 explain_values($_[0], 'HBase Rows Examined') }

my $page = 'SELECT l.n FROM sale f LEFT JOIN plain l USING (k) ORDER BY f.k LIMIT 10';
for my $sql ($page,
	map({"SELECT l.n FROM $_ USING (k) WHERE f.k LIKE 'a100%'"}
		'parent f JOIN split l', 'shown f JOIN limited l', 'sale f JOIN hashed l'),
	q{SELECT l.n FROM sale f JOIN swedish l ON l.k = f.k COLLATE "C" WHERE f.k = 'a1003'},
	q{SELECT (SELECT n FROM plain l WHERE l.k = f.k) FROM parent f WHERE k = 'a1003'},
	q{SELECT n FROM sale f WHERE k LIKE 'a100%' AND NOT EXISTS (SELECT FROM plain l WHERE l.k = f.k)},
	q{WITH f AS MATERIALIZED (SELECT k FROM sale LIMIT 3) SELECT n FROM plain WHERE k IN (TABLE f)},
	q{UPDATE plain l SET n = f.n FROM sale f WHERE l.k = f.k AND f.k = 'a1003'})
{
	like(plan_of($db, $sql), qr/Index Cond/, "the index serves $sql");
	unlike(plan_of($without, $sql), qr/Index Cond/, '... unless that is turned off');
}
cmp_ok(examined(plan_of($t->connect, $page)), '<=', 200, 'a page reads few rows, also as the first statement');
unlike(plan_of($db, $page =~ s/sale/twin.sale/r), qr/Index Cond/, 'a statement without a foreign table keeps its plan');
like(plan_of($db, q{SELECT FROM sale f JOIN paged l USING (k) WHERE f.k = 'a1003' AND (l.n, l.tag) > (5, '')}),
	qr/Index Cond: .*ROW/, 'a comparison of later columns stays in the index')
	if $db->do('CREATE TABLE paged AS TABLE plain; CREATE INDEX ON paged (k, n, tag); ANALYZE paged');

srand($ENV{HTABLE_TEST_SEED} // 1);
my (@wrong, @dearer, $improved);
for (1 .. how_many('HTABLE_TEST_JOINS', 200, 2000))
{
	my $sql = random_text_join();
	my ($found, $expected) = map { outcome($_, $sql) } $db, $twin;
	push @wrong, "$sql\n$found\n$expected" and next if $found ne $expected || $found =~ /SQLSTATE/;
	next if plan_of($db, $sql, 'VERBOSE') eq plan_of($without, $sql, 'VERBOSE');
	my ($new, $old) = map { plan_of($_, $sql) } $db, $without;
	push @dearer, "$sql\n$new\n$old" if examined($new) > examined($old);
	$improved++;
}
is(join("\n", @wrong), '', 'random joins have the results of their twins');
is(join("\n", @dearer), '', '... and examine no more rows than without the local indexes');
cmp_ok($improved, '>', 50, "... which $improved of them use");
done_testing();
