# aggregate_plans.pl - aggregates give the results of a local table wherever a plan has them: below
# and above projections, sub-selects, Gather and joins, with ORDER BY and FILTER, and run again.
#
#	HTABLE_TEST_SEED		decides which queries
#	HTABLE_TEST_ROUNDS		how many
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text how_many wait_for);
use HTableUtils qw(outcome pick);
use Test::More;

use constant MAX_FAILURES_SHOWN => 5;

my $rounds = how_many('HTABLE_TEST_ROUNDS', 150, 2000);
my $seed = $ENV{HTABLE_TEST_SEED} // 1;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('aggregate_plans');
my $db = $t->connect;
$db->do($_) for 'SET client_min_messages = error', 'SET jit = off', 'SET min_parallel_table_scan_size = 0';

# ---- tables ----

# The sum of m is too large for the endpoint, so the scan falls back to reading rows.  Without ANALYZE, the planner
# cannot foresee that.
$db->do(q{CREATE TABLE l AS SELECT i AS k, nullif(i * 7919 % 100 - 50, 3)::bigint AS n,
	CASE WHEN i % 3 > 0 THEN i::bigint << 33 END AS m,
	CASE WHEN i % 4 > 0 THEN i % 7 END AS i, CASE WHEN i % 5 > 1 THEN 'w' || i % 20 END COLLATE "C" AS t
	FROM generate_series(1, 300) AS i});
my @foreign = qw(binary phoenix);
for my $encoding (@foreign)
{
	my $table = $t->table($encoding);
	$t->htool("create\t$table\tcf");
	$db->do("CREATE FOREIGN TABLE f_$encoding (k int OPTIONS (column ':key'), n bigint OPTIONS (encoding 'binary'),"
		. " m bigint OPTIONS (encoding 'binary'), i int, t text COLLATE \"C\")"
		. " SERVER hbase OPTIONS (table_name '$table', family 'cf', encoding '$encoding', parallel_workers '2')");
	$db->do("INSERT INTO f_$encoding TABLE l");
}
$db->do($_) for 'CREATE TABLE many AS SELECT x FROM generate_series(1, 2000) AS x',
	'CREATE TABLE few AS SELECT x FROM generate_series(1, 4) AS x', 'ANALYZE l, many, few',
	q{CREATE FUNCTION costly(numeric) RETURNS text}
		. q{ LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE COST 1000 AS 'BEGIN RETURN $1::text; END'},
	q{CREATE FUNCTION volatile(numeric) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN $1::text; END'};

sub set_costs
{
	my ($row, $parallel, $leader) = @_;
	my $transfer = $parallel / 10_000;
	return $db->do("SET cpu_tuple_cost = $row; SET parallel_setup_cost = $parallel;"
		. " SET parallel_tuple_cost = $transfer; SET parallel_leader_participation = $leader");
}

# Returns whether a query, with @ for the table, gives the same rows on $foreign as on the local table.
sub agrees
{
	my ($query, $foreign) = @_;
	my ($here, $there) = map { outcome($db, $query =~ s/@/$_/gr) } 'l', $foreign;
	return 1 if $here eq $there && $here !~ /^SQLSTATE/;
	diag(substr("$query\non $foreign: $there", 0, 2000) . "\nlocal: " . substr $here, 0, 500);
	return 0;
}

# ---- given queries ----

set_costs(1000, 1_000_000, 'on');
ok(wait_for(90,
	sub { explain_text($db, 'SELECT count(*) FROM f_phoenix WHERE k > 100', 'ANALYZE') =~ /Computed by: HBase/ }),
	'HBase counts the rows of a range of keys in encoding phoenix');

my $subselect = "CASE WHEN 2 IN (SELECT y.x FROM few AS y WHERE y.x < o.x) THEN 250 ELSE 10 END";
my $unhashed = $subselect =~ s/2 IN/1 < ANY/r;
my @given = (
	[ 'a function that is put off behind ORDER BY',
		"SELECT 'all' AS part, costly(count(t)), count(*) FROM @ ORDER BY part LIMIT 10" ],
	[ '... of an aggregate that is there twice',
		"SELECT 'all' AS part, count(t), costly(count(t)), volatile(sum(n)) FROM @ ORDER BY part" ],
	[ 'ORDER BY inside an aggregate', 'SELECT sum(k ORDER BY i), count(1 ORDER BY i), max(k ORDER BY i) FROM @' ],
	[ 'a hashed sub-select in the condition', "SELECT x, (SELECT count(*) FROM @ WHERE k > $subselect) FROM few AS o" ],
	[ '... which PostgreSQL checks again',
		"SELECT x, (SELECT sum(k) FROM @ WHERE t LIKE 'w%' || ($subselect) % 9) FROM few AS o" ],
	[ 'a sub-select whose rows are materialized',
		"SELECT x, (SELECT count(*) FROM @ WHERE k > $unhashed) FROM few AS o" ],
	[ 'a long value and then none', "SELECT length(w), (SELECT count(*) FROM @ WHERE t = w)"
		. " FROM (VALUES (repeat('x', 20000)), (NULL), ('w3')) AS o (w)" ]);
for my $case (@given)
{
	ok(agrees($case->[1], "f_$_"), "$case->[0], in encoding $_") for @foreign;
}
$db->do($_) for "SET htable_fdw.write_mode = 'transaction'", 'BEGIN',
	map { "UPDATE $_ SET i = 9 WHERE k % 10 = 1" } 'l', 'f_binary';
ok(agrees($given[3][1] =~ s/k >/k </r, 'f_binary'),
	'a hashed sub-select in a condition that is tested on changed rows');
$db->do($_) for 'ROLLBACK', 'RESET htable_fdw.write_mode';
my $joined = 'SELECT count(*) FROM many JOIN (SELECT sum(m) AS s FROM @) AS q ON s = x % 2 + (30000::bigint << 33)';
like(explain_text($db, 'SELECT (SELECT sum(n) FROM f_binary WHERE k > CASE WHEN o.x IN'
	. ' (SELECT x FROM (TABLE few) AS pulled_up) THEN 1 END) FROM few AS o'),
	qr/hashed SubPlan.*key range, exact/, 'a hashed sub-select that does not change is pushed down');
for my $leader (qw(on off))
{
	set_costs(1, 0, $leader);
	like(explain_text($db, $joined =~ s/@/f_binary/r), qr/HBase Aggregates.*Gather/s,
		'a sum in HBase has a parallel plan below it');
	ok(agrees($joined, 'f_binary'), "... and is whole beside another parallel scan, leader $leader");
}

# ---- random queries ----

sub aggregate
{
	my $plain = rand() < 0.3 ? 'count(*)' : rand() < 0.4 ? 'count(' . pick(qw(n i t)) . ')'
		: pick(qw(min max sum avg)) . '(' . pick(qw(n n m)) . ')';
	return $plain if rand() < 0.85;
	my $call = pick(qw(count sum max)) . '(' . pick(qw(k n i 1));
	return pick("$call ORDER BY " . pick(qw(i t m)) . ')',
		"$call) FILTER (WHERE " . pick('i IS NULL', 't IS NOT NULL', 'k > 100') . ')', "$call)" =~ s/\(/(DISTINCT /r);
}

sub projected
{
	my $one = aggregate();

	# An aggregate of a column belongs to the query of that column, also inside a sub-select.
	my $inside = $one =~ /^\w+\([nm]\)$/ ? "(SELECT $one + x FROM few WHERE x = 2)" : $one;
	return pick($one, $one, "costly($one)", "costly($one)", "volatile($one)", "$one - " . aggregate(),
		$inside, "sum($one) OVER ()", "unnest(ARRAY[$one, 7])");
}

# Returns a random condition.  With $outer it refers to the outer row o, and so differs between rescans.
sub condition
{
	my ($outer) = @_;
	return pick('true', 'k > 100', 'k BETWEEN 20 AND 220', 'k < 0', 'i = 3', "t > 'w15'", 'n + 1 > 0') unless $outer;
	return pick('k > o.x * 50', 'k > nullif(o.x, 2) * 50', "k > $subselect", "k > $unhashed",
		"k < ($subselect)::float8", 'i = o.x', "t = 'w' || nullif(o.x, 3)",
		'k > (SELECT sum(x) * 20 FROM few WHERE x <= o.x)', 'i = o.x AND k > o.x * 20', 'o.x > 2');
}

# Returns a random aggregate query, whose aggregate columns are called a1, a2 and so on.
sub aggregation
{
	my ($outer) = @_;
	my $list = join ', ', map { projected() . " AS a$_" } 1 .. 1 + int rand 4;
	return "SELECT 'all' AS part, $list FROM @ WHERE " . condition($outer)
		. pick('', '', ' ORDER BY part', ' ORDER BY part LIMIT 10', ' ORDER BY a1', ' OFFSET 0');
}

my @places = (
	sub { aggregation(0) },
	sub { 'SELECT a1, part FROM (' . aggregation(0) . ') AS q' },
	sub {
		'SELECT count(*), min(q::text), max(q::text) FROM many JOIN (' . aggregation(0)
			. ") AS q ON length(q::text) + x > 20";
	},
	sub {
		'SELECT count(*) FROM many LEFT JOIN (SELECT ' . aggregate() . ' AS a FROM @ WHERE ' . condition(0)
			. ') AS q ON x % 7 = abs(a::numeric % 7) WHERE a IS NULL';
	},
	sub {
		'SELECT count(*) FROM many JOIN (SELECT ' . pick('sum(m)', 'avg(m)', aggregate()) . ' AS a FROM @ WHERE '
			. condition(0) . ') AS q ON x % 97 = round(abs(a::numeric)) % 97';
	},
	sub {
		'SELECT count(*) FROM many WHERE x > (SELECT ' . aggregate() . '::numeric % 2000 FROM @ WHERE '
			. condition(0) . ')';
	},
	sub { 'SELECT x, (SELECT ' . aggregate() . ' FROM @ WHERE ' . condition(1) . ') FROM few AS o' },
	sub { 'SELECT x, q.* FROM few AS o, LATERAL (' . aggregation(1) . ') AS q' },
	sub {
		'SELECT q::text FROM (' . aggregation(0) . ') AS q UNION ALL SELECT q::text FROM (' . aggregation(0) . ') AS q';
	},
	sub { 'WITH q AS MATERIALIZED (' . aggregation(0) . ') SELECT x, q.* FROM few, q' },
	sub {
		'SELECT ' . aggregate() . ', ' . aggregate() . ' FROM few AS o ' . pick('JOIN', 'LEFT JOIN')
			. ' @ ON ' . pick('i = x', 'k = x * 9');
	});

my ($wrong, $planned, $beside_gather) = (0, 0, 0);
for (1 .. $rounds)
{
	my ($query, $foreign) = (pick(@places)->(), 'f_' . pick(@foreign));
	set_costs(pick(100, 1, 0.01), pick(0, 0, 1000, 1_000_000), pick('on', 'off'));
	my $plan = eval { explain_text($db, $query =~ s/@/$foreign/gr) } // '';
	$planned++ if $plan =~ /HBase Aggregates/;
	$beside_gather++ if $plan =~ /HBase Aggregates/ && $plan =~ /Gather/;
	last if !agrees($query, $foreign) && ++$wrong == MAX_FAILURES_SHOWN;
}
is($wrong, 0, "$rounds random queries give the rows of the local table");
cmp_ok($planned, '>', $rounds / 10, "... $planned of them with aggregates in HBase");
cmp_ok($beside_gather, '>', $rounds / 50, "... and $beside_gather of those with a Gather");

$db->disconnect;
$t->finish;
done_testing();
