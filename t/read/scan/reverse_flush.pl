# reverse_flush.pl - a reverse scan returns every row, also if a region server flushes while it builds a response.
#
# Each flush here writes a store file of two rows that are newer than the running scans: one before all other rows,
# and one after them.  With such a file, HBase 2.6 omits a row (see regionclient/read/reversecheck.c).
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put how_many);
use Test::More;

my $ROWS = 4000;
my $FLUSHES = how_many('HTABLE_TEST_FLUSHES', 12, 60);

my $t = HTableTest->begin('reverse_flush');
my $db = $t->connect;
my $table = $t->table('rows');

$t->htool("create\t$table\ta;b");
$t->make_server($db, 'large_responses', fetch_bytes => '16MB');
$db->do(qq{CREATE FOREIGN TABLE flushed (k text OPTIONS (column ':key') COLLATE "C", a int OPTIONS (column 'a:n'),
	b int OPTIONS (column 'b:n')) SERVER large_responses OPTIONS (table_name '$table', insert_mode 'upsert')});
$db->do("INSERT INTO flushed SELECT 'k' || lpad(i::text, 5, '0'), i, i FROM generate_series(1, $ROWS) i");
$t->htool("flush\t$table");
# The planner would rather read so many rows forward.
$db->do('SET enable_sort = off');

# Runs the query again and again during flushes of a family, and returns its different results or errors.
sub results_during_flushes
{
	my ($query, $family) = @_;
	my (%results, $responses);
	$t->htool_send(((map { put($table, $_, $family, 'n', 0) } 'a', 'z'), "flush\t$table") x $FLUSHES);
	vec($responses = q{}, fileno $t->{htool_out}, 1) = 1;
	do
	{
		$results{ eval { join q{ }, $db->selectrow_array($query) } // $@ } = 1;
	} until select my $ready = $responses, undef, undef, 0;
	$t->htool_wait;
	return [ sort keys %results ];
}

my $last = $ROWS - 1;
for my $case ([ 'one family', 'a', 'a', 'true', 'ALL', $ROWS ],
	[ 'two families and flushes of the first', 'a', 'a + b', 'true', 'ALL', $ROWS ],
	[ 'a filter and a limit', 'a', 'a', 'b <> 1', $last, $last ],
	[ 'two families and flushes of the second', 'b', 'a + b', 'true', 'ALL', $ROWS ])
{
	my ($what, $family, $value, $predicate, $limit, $count) = @$case;
	is_deeply(results_during_flushes("SELECT count(k) FILTER (WHERE k LIKE 'k%'), count(v) FILTER (WHERE k LIKE 'k%')
		FROM (SELECT k, $value AS v FROM flushed WHERE $predicate ORDER BY k DESC LIMIT $limit) s", $family),
		["$count $count"], "a reverse scan with $what returns every row and cell");
}

$db->disconnect;
done_testing();
