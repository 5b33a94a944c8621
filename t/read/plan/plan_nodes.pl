# plan_nodes.pl - the extension's plan nodes reach parallel workers intact, and EXPLAIN names what they refer to.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTablePlans qw(make_tables);
use HTableTest qw(explain_text explain_values);
use Test::More;

my $t = HTableTest->begin('plan_nodes');
my ($far, $near) = make_tables($t);

sub rows
{
	my ($db, $sql) = @_;
	return [ sort map { join '|', map { $_ // '~' } @$_ } @{ $db->selectall_arrayref($sql) } ];
}

sub plan_of { my @arguments = @_; return eval { explain_text($far, @arguments) } // $@ }

# ---- workers ----

$far->do(join '; SET LOCAL ', 'BEGIN', 'parallel_setup_cost = 0', 'parallel_tuple_cost = 0',
	map { "$_ = off" } qw(parallel_leader_participation enable_hashjoin enable_mergejoin enable_material));
my $rescans = 'SELECT count(*), sum(small.k) FROM local LEFT JOIN small ON small.m = local.m';
like(plan_of($rescans), qr/Gather.*Nested Loop.*Parallel Seq Scan.*Foreign Scan/s, 'workers rescan a foreign table');
is_deeply(rows($far, $rescans), rows($near, $rescans), '... and return its rows');
$far->do('ROLLBACK');

# ---- lookups for the rows of partitions and child tables ----

$far->do($_) for "LOAD 'auto_explain'", 'SET auto_explain.log_verbose = on', 'SET enable_hashjoin = off',
	'SET enable_mergejoin = off';

# Before PostgreSQL 17 extensions cannot plan a join that has a one-time filter.
my $one_time = $far->{pg_server_version} >= 170000 ? "current_user <> ''" : 'true';
for my $table (qw(local_parted parted mixed parent))
{
	for my $sql ("UPDATE $table w SET n = u.n FROM large u WHERE u.k = w.n * 20",
		"DELETE FROM $table w USING large u WHERE u.k = w.n * 40 AND $one_time AND w::text <> u.s")
	{
		$_->do('BEGIN') for $far, $near;
		$far->do('SET LOCAL auto_explain.log_min_duration = 0');
		my ($keys) = explain_values(plan_of($sql, 'ANALYZE, VERBOSE'), 'Keys per Batch');
		cmp_ok($keys // 0, '>', 10,
			substr($sql, 0, 6) . " of $table looks keys up in batches, under EXPLAIN VERBOSE and auto_explain");
		$far->do('RESET auto_explain.log_min_duration');
		$near->do($sql);
		is_deeply(rows($far, "TABLE $table"), rows($near, "TABLE $table"), '... and changes the right rows');
		$_->do('ROLLBACK') for $far, $near;
	}
}

# ---- parameters ----

my $inner = '(SELECT n FROM large WHERE large.k = w.n)';

# PostgreSQL 15 itself does not name the parameter of a nested loop in an InitPlan.
my @in_init_plan = $far->{pg_server_version} >= 160000 ? "SELECT FROM local w, LATERAL (TABLE local LIMIT $inner) l"
	: ();
for my $sql ("SELECT $inner FROM local w", "SELECT (SELECT max($inner) FROM local w)",
	"SELECT (SELECT $inner) FROM local w",
	"SELECT FROM local w, generate_series(1, $inner)", "SELECT * FROM local w, LATERAL (VALUES ($inner), (1)) v",
	@in_init_plan, "SELECT FROM local w FULL JOIN local l ON l.k = $inner",
	"WITH c AS MATERIALIZED (SELECT $inner FROM local w) TABLE c", "DELETE FROM local w RETURNING $inner",
	"INSERT INTO local AS w VALUES (1) ON CONFLICT (k) DO UPDATE SET n = $inner",
	"MERGE INTO local w USING small ON small.k = w.k WHEN MATCHED THEN UPDATE SET n = $inner",
	"SELECT u.n FROM local w JOIN large u ON u.k = w.k WHERE w.m < $inner")
{
	like(plan_of($sql), qr/HBase Cond: \(large\.k = w\.n\)/, "EXPLAIN names the outer column: $sql");
}
my $records = q{(SELECT jsonb_each_text('{"1": 2, "3": 4}') AS e OFFSET 0) r};
like(plan_of("SELECT (SELECT n FROM large WHERE k = (e).key::int) FROM $records"),
	qr/Clause: \(large\.k = .*\)\.key\)::integer\)/, '... and the field of a record');
like(plan_of("SELECT n FROM $records JOIN large ON k = (e).key::int"),
	$far->selectrow_array('SHOW debug_assertions') eq 'on' ? qr/Nested Loop/ : qr/HBase Lookup Join/,
	'a join by such a field is batched, unless EXPLAIN would fail an assertion of PostgreSQL');

$t->finish;
done_testing();
