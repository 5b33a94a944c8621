# aggregates.pl - aggregates that HBase's endpoint computes are those of the rows, to the
# last digit, errors included: with deleted rows, older versions, NULLs, cells that have
# expired or do not decode, and numbers whose sum is greater than bigint; while regions
# split and move, too.
#
#	HTABLE_TEST_SEED		decides which aggregates
#	HTABLE_TEST_AGGREGATES	how many
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put explain_text how_many wait_for);
use HTableUtils qw(pick);
use Test::More;

use constant ROWS => 3000;

# Timeout for waiting until an aggregate is pushed down.  After a slow response of the master or the endpoint, a session
# reads the rows instead for up to a minute.
use constant PUSHDOWN_WAIT_S => 90;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_220;
my $aggregates = how_many('HTABLE_TEST_AGGREGATES', 40, 500);
my $most_shown = 5;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('aggregates');
my $db = $t->connect;
$db->do('SET client_min_messages = error');

# ---- tables ----

my $table = $t->table('amounts');
$t->htool(join "\t", 'create', $table, 'a,VERSIONS=3', 'r0500', 'r1000', 'r2000');
my $columns = q{k text OPTIONS (column ':key') COLLATE "C", n bigint OPTIONS (encoding 'binary'),}
	. q{ m bigint OPTIONS (encoding 'binary'), i int OPTIONS (encoding 'binary'), t text};
$db->do("CREATE FOREIGN TABLE amounts ($columns)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a', row_marker 'a:_')");
# "bare" shows the same cells without a row marker, so a row exists as long as it has any cell.
$db->do("CREATE FOREIGN TABLE bare ($columns) SERVER hbase OPTIONS (table_name '$table', family 'a')");
$db->do(sprintf q{INSERT INTO amounts SELECT 'r' || lpad(i::text, 4, '0'), nullif(i * 7919 %% 1000 - 500, 3),
	CASE WHEN i %% 3 > 0 THEN i::bigint * i * i * 1000 - 5 END, nullif(i %% 50, 9),
	CASE WHEN i %% 4 > 0 THEN 'é' || i %% 20 END
	FROM generate_series(1, %d) AS i}, ROWS);
$db->do("UPDATE amounts SET n = n * 2 WHERE k LIKE 'r1%'");
$db->do("UPDATE amounts SET m = NULL WHERE k LIKE 'r22%'");
$db->do("DELETE FROM amounts WHERE k LIKE 'r07%'");
# The cells written through "brief" have expired by the time they are counted.
$db->do(q{CREATE FOREIGN TABLE brief (k text OPTIONS (column ':key') COLLATE "C", n bigint OPTIONS (encoding 'binary'),}
	. qq{ ttl interval OPTIONS (column ':ttl')) SERVER hbase OPTIONS (table_name '$table', family 'a')});
$db->do(q{INSERT INTO brief SELECT 's' || i, i, '1 second' FROM generate_series(1, 50) AS i});
sleep 2;

# ---- the same with and without the endpoint ----

my @conditions = (q{k > 'r1500'}, q{k LIKE 'r1%'}, q{k BETWEEN 'r0400' AND 'r2100'}, q{k < 'a'}, q{t = 'é7'},
	'n > 100', 'i = 3 AND n < 0', 'm IS NULL', q{k > 'r0900' AND t IN ('é1', 'é2')});
my @of_numbers = ('count(%s)', 'min(%s)', 'max(%s)', 'sum(%s)', 'avg(%s)', 'sum(%s) / 7');

sub query
{
	my @wanted = map { rand() < 0.3 ? pick('count(*)', 'count(t)', 'count(i)', '1 + count(*)')
		: sprintf pick(@of_numbers), pick('n', 'm') } 1 .. 1 + int rand 4;
	@wanted = ('count(*)') if rand() < 0.2;
	return 'SELECT ' . join(', ', @wanted) . ' FROM ' . pick('amounts', 'bare')
		. (rand() < 0.5 ? ' WHERE ' . pick(@conditions) : '');
}

sub result_of
{
	my ($sql, $switch) = @_;
	$db->do("SET htable_fdw.enable_aggregate = $switch");
	my $row = eval { $db->selectrow_arrayref($sql) };
	return $row ? join '|', map { $_ // 'NULL' } @$row : 'failed with ' . $db->state;
}

my ($computed, $failed) = (0, 0);

sub compare
{
	my ($n, $name, $between) = @_;
	my $wrong = 0;
	for my $number (1 .. $n)
	{
		$between->($number) if $between;
		my $sql = query();
		my ($here, $there) = map { result_of($sql, $_) } 'off', 'on';
		$failed++ if $here =~ /failed/;
		$computed++
			if $number % 5 == 0 && $here !~ /failed/ && explain_text($db, $sql, 'ANALYZE') =~ /Computed by: HBase/;
		next if $here eq $there;
		diag("$sql\nby rows: $here\nby HBase: $there") if $wrong++ < $most_shown;
	}
	is($wrong, 0, "$n aggregates $name");
}

# These costs make the planner push aggregates down, however few the rows are.
$db->do("SET $_ = 100") for 'cpu_tuple_cost', 'cpu_operator_cost';
compare($aggregates * 0.6, 'are those of the rows');
cmp_ok($computed, '>', $aggregates * 0.6 / 5 / 3,
	"... of which HBase computed $computed of " . int($aggregates * 0.6 / 5));
is($failed, 0, '... and none failed');
for my $condition (q{t = 'é7'}, 'n > 100', 'i = 3 AND n < 0')
{
	ok(wait_for(PUSHDOWN_WAIT_S, sub {
		explain_text($db, "SELECT count(*) FROM amounts WHERE $condition", 'ANALYZE') =~ /Computed by: HBase/;
	}), "... WHERE $condition, too");
}

# The reduced cost that a parameterized LIMIT gets for pagination applies only to scans, not to aggregates.
$db->do($_) for 'SET plan_cache_mode = force_generic_plan',
	'PREPARE counted (int) AS SELECT count(*) FROM amounts LIMIT $1';
ok(wait_for(PUSHDOWN_WAIT_S,
		sub { explain_text($db, 'EXECUTE counted (1)', 'ANALYZE') =~ /Limit.*Computed by: HBase/s }),
	'... and below a LIMIT that is a parameter');
$db->do('RESET plan_cache_mode');

# ---- regions split and move ----

my @events = (map({ "split\t$table\tr$_" } '0250', '1500', '2500', '0750'),
	map { "move\t$table\tr$_" } '0100', '0600', '1600', '2600');
my $under_way = 0;
compare($aggregates * 0.2, 'while regions split and move', sub {
	return if $_[0] % 8 != 1 || !@events;
	$t->htool_wait if $under_way++;
	$t->htool_send(shift @events);
});
$t->htool_wait if $under_way;

# ---- cells that do not decode ----

$t->htool(put($table, 'r1800', 'a', 'n', 'abc'), put($table, 'r2100', 'a', 't', "\xC3"),
	put($table, 'r2200', 'a', 'i', '12345678'));
compare($aggregates * 0.2, 'with cells that do not decode');
cmp_ok($failed, '>', $aggregates * 0.2 / 8, "... for which $failed failed");

# ---- uncommitted rows ----

$db->do("SET htable_fdw.write_mode = 'transaction'");
$db->do('SET htable_fdw.enable_aggregate = on');
$db->do('BEGIN');
my $before = $db->selectrow_array('SELECT count(*) FROM amounts');
$db->do("INSERT INTO amounts (k) VALUES ('r0000'), ('r9999')");
is($db->selectrow_array('SELECT count(*) FROM amounts'), $before + 2, 'changes that wait for COMMIT count');
like(explain_text($db, 'SELECT count(*) FROM amounts', 'ANALYZE'), qr/Computed by: PostgreSQL/,
	'... so the rows are read');
$db->do('ROLLBACK');

$db->disconnect;
$t->finish;
done_testing();
