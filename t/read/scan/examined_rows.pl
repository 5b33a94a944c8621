# examined_rows.pl - plans and statistics show the rows that HBase examines, and a budget stops a statement.
#
# The figures are compared with the region servers' own counters of returned and filtered rows.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(explain_text explain_values how_many messages_of release_is_before);
use HTableUtils qw(state_of);
use List::Util qw(max min sum0);
use Test::More;

my $ROWS = how_many('HTABLE_TEST_ROWS', 120_000, 1_000_000);
my $REGIONS = $ROWS < 1_000_000 ? 3 : 8;
my $BUDGET = 10_000;
my $SETTING = 'htable_fdw.examined_rows_limit';

my $t = HTableTest->begin('examined_rows');
my $db = $t->connect;
my %table = map { $_ => $t->table($_) } qw(big atomic wide);
sub key { return sprintf 'k%07d', $_[0] }

# Every row has the family "d".  Two thirds of the first 30 000 rows of "big" also have "e".
my $splits = join "\t", map { key($_ * $ROWS / $REGIONS) } 1 .. $REGIONS - 1;
$t->htool("create\t$table{big}\td;e\t$splits", "create\t$table{atomic}\td", "create\t$table{wide}\td",
	"fill\t$table{big}\td\t1000\t0\t$ROWS\tk%07d\tn/1\tc%1000",
	(map { "fill\t$table{big}\te\t1000\t" . ($_ * 3000) . "\t" . ($_ * 3000 + 2000) . "\tk%07d\tx%7" } 0 .. 9),
	"put\t$table{big}\t" . key(100) . "\td\tblob\t1000\t" . 'x' x 300_000,
	"fill\t$table{atomic}\td\t1000\t0\t40000\tk%07d\tn/1\tc%1000", map { "flush\t$_" } @table{qw(big atomic)});

sub declare
{
	my ($name, $of, $columns, @options) = @_;
	my $options = join ', ', "table_name '$table{$of}', family 'd'", @options;
	return $db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS ($options)");
}
my $transaction = q{write_mode 'transaction'};
declare('big', 'big', q{n int, c int, rare text, at bigint OPTIONS (column ':timestamp')}, $transaction);
declare('two', 'big', q{n int, c int, x int OPTIONS (column 'e:x')}, $transaction);
declare('cells', 'big', q{q text OPTIONS (column ':qualifier'), v text OPTIONS (column ':value')}, q{shape 'cells'});
declare('atomic', 'atomic', 'n int, c int', $transaction);
declare('texts', 'big', 'n text, c text');
declare('wide', 'wide', 'a text, b text, c text', q{insert_mode 'upsert'});
$db->do($_) for 'ANALYZE big, two',
	'CREATE TABLE parts (k text COLLATE "C", n int, c int)',
	q{CREATE FUNCTION key(int) RETURNS text IMMUTABLE PARALLEL SAFE RETURN 'k' || lpad($1::text, 7, '0')},
	q{CREATE FUNCTION keys(int, int, int) RETURNS text[] IMMUTABLE
		RETURN ARRAY(SELECT key(i) FROM generate_series($1, $2, $3) AS i)},
	q{CREATE FUNCTION part(i int) RETURNS bigint LANGUAGE plpgsql AS
		'BEGIN RETURN (SELECT count(n) FROM big WHERE k >= key(i * 1000) AND k < key(i * 1000 + 1000)); END'},
	"CREATE TABLE few AS SELECT key(i * 25) AS k FROM generate_series(1, 4000) AS i",
	"CREATE TABLE many AS SELECT key(i * 3) AS k FROM generate_series(1, 100000) AS i", 'ANALYZE few, many';
declare("part$_", 'big', 'n int, c int', q{async_capable 'on'}) for 1 .. 16;
$db->do("ALTER FOREIGN TABLE part$_ INHERIT parts") for 1 .. 16;
my $has_endpoint = !release_is_before('2.4.5');
$db->do("SELECT htable_set_endpoint('hbase', '$table{atomic}', 'multirow')") if $has_endpoint;

my $parallel = 'SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;'
	. ' SET LOCAL min_parallel_table_scan_size = 0; SET LOCAL max_parallel_workers_per_gather = 4;';
my $serial = 'SET LOCAL max_parallel_workers_per_gather = 0;';
my $lookups = 'SET LOCAL enable_hashjoin = off; SET LOCAL enable_mergejoin = off;';

sub server_count { return sum0 $t->htool(map { "examined\t$_" } @table{qw(big atomic)}) }

# Runs code in a transaction that is rolled back.  Returns the rows that HBase has counted, and the code's results.
sub measured
{
	my ($code) = @_;
	my $before = server_count();
	$db->begin_work;
	my @results = $code->();
	$db->rollback;
	return (server_count() - $before, @results);
}

sub split_settings { return $_[0] =~ /\A((?:SET [^;]*;\s*)*)(.*)/s }

# ---- plain EXPLAIN ----

sub scan_line { return join '|', explain_values(explain_text($db, $_[0], $_[1] // 'COSTS OFF'), 'HBase Scan') }

is(scan_line("SELECT n FROM big WHERE $_"), 'full table', "EXPLAIN shows a full scan for $_")
	for 'true', 'c = 7', q{k LIKE '%77'}, q{k LIKE '%'}, q{k >= ''}, 'k IS NOT NULL', q{k < 'm' OR k >= 'm'},
	q{k >= '' AND n < extract(year FROM now())};
is(scan_line("SELECT n FROM big WHERE $_"), '', "EXPLAIN shows no full scan for $_")
	for q{k = 'a'}, q{k > 'k5' AND c = 7}, q{k LIKE 'k1%7'}, 'k = current_user::text COLLATE "C"';
is(scan_line('SELECT n FROM big ORDER BY k LIMIT 5'), 'full table, until the limit is reached', 'a first page says so');
unlike(explain_text($db, "SELECT n FROM big WHERE $_"), qr/key range/, "$_ is not called a key range")
	for q{k LIKE '%77'}, q{k LIKE '_77' AND c = 1}, q{k >= ''};
is(scan_line(q{SELECT n FROM atomic WHERE k LIKE (SELECT '%77')}, 'ANALYZE'), 'full table',
	'EXPLAIN ANALYZE shows a full scan that depends on a parameter');

# ---- plans without statistics, and with full_scan ----

declare($_, 'atomic', 'n text, c text') for qw(fresh other);
declare('guarded', 'atomic', 'n int, c int', q{full_scan 'error'});
unlike(explain_text($db, q{SELECT FROM fresh a WHERE c = '1' AND n = '1'
	AND NOT EXISTS (SELECT FROM other b WHERE b.n = a.c AND b.c = '2' AND b.n LIKE '%2')}), qr/Join Filter/,
	'a join of filtered tables without statistics does not compare every pair');
is(scan_line(q{SELECT b.n FROM fresh a JOIN other b ON b.k = a.n COLLATE "C" WHERE a.c = '1' AND a.n LIKE '%1'}),
	'full table', '... and still looks rows up by key');
sub cost_of { return explain_text($db, $_[0], 'COSTS') =~ /\.\.(\d+)/ ? $1 : undef }
cmp_ok(cost_of($_), '<', 100_000, "full_scan leaves a normal cost to $_")
	for 'SELECT n + 1 FROM guarded LIMIT 1', 'SELECT n FROM guarded ORDER BY k DESC LIMIT 50';
is(state_of($db, $_), '0A000', "full_scan still refuses $_")
	for 'SELECT n FROM guarded WHERE c = 1 LIMIT 1', 'SELECT n FROM guarded ORDER BY n LIMIT 1';
$db->do('DROP FOREIGN TABLE fresh, other, guarded');

# ---- the figures ----

my $tenth = key($ROWS / 10);
my @counted = (
	'SELECT * FROM big', 'SELECT k FROM big WHERE c = 7', 'SELECT k FROM big WHERE c = -1',
	q{SELECT k FROM big WHERE rare = 'x'}, q{SELECT k FROM big WHERE k LIKE '%777'},
	"SELECT * FROM big WHERE k < '$tenth'", "SELECT k FROM big WHERE k > '$tenth' AND n = 5",
	'SELECT * FROM big WHERE k = key(5)', 'SELECT * FROM big WHERE k = ANY (keys(1, 200000, 9000))',
	'SELECT * FROM big WHERE k = ANY (keys(1, 3000, 1))', 'SELECT * FROM big WHERE k = ANY (keys(1, 200000, 70))',
	q{SELECT * FROM big WHERE k = ANY (ARRAY(SELECT k || 'x' FROM few LIMIT 40))},
	q{SELECT * FROM big WHERE k LIKE 'k0001%' OR k LIKE 'k0020%' OR k LIKE 'k0190%'},
	'SELECT * FROM big ORDER BY k LIMIT 50', 'SELECT * FROM big ORDER BY k DESC LIMIT 50',
	(map { "$serial SELECT * FROM texts WHERE c = '500' ORDER BY k $_ LIMIT 2" } 'ASC', 'DESC'),
	'SELECT k FROM big WHERE at > 2000', "SELECT k FROM big WHERE at >= 1000 AND k < key(3000)",
	'SELECT * FROM two WHERE x = 3', "SELECT * FROM cells WHERE k < '$tenth'", q{SELECT * FROM cells WHERE q = 'none'},
	"$lookups SELECT n FROM few JOIN big USING (k)", 'SELECT count(*) FROM big a JOIN atomic b USING (n)',
	'SELECT (SELECT n FROM big WHERE big.k = few.k) FROM few LIMIT 200',
	'SELECT c, count(*) FROM big GROUP BY c', "$parallel SELECT sum(n) FROM big",
	"$parallel SELECT k FROM big WHERE c = -1", 'UPDATE big SET n = 0 WHERE c = 7 AND k < key(50000)',
	'DELETE FROM big WHERE c = -1', 'DELETE FROM big WHERE n % 1000 = 1 AND k < key(50000)');
my $worst = 0;
for my $statement (@counted)
{
	my ($settings, $sql) = split_settings($statement);
	my $view = 'SELECT coalesce(sum(rows_examined), 0) FROM htable_stat_servers';
	$db->do("EXPLAIN $sql");
	my $before = $db->selectrow_array($view);
	my ($theirs, $plan) = measured(sub { $db->do($settings) if $settings; explain_text($db, $sql, 'ANALYZE') });
	my $shown = sum0 explain_values($plan, 'HBase Rows Examined');
	my $in_view = $db->selectrow_array($view) - $before;
	my $error = max map { abs($_ - $theirs) } $shown, $in_view;

	# HBase also counts the end of a scan in each region.  A parallel scan reads a few keys to divide its ranges.
	cmp_ok($error, '<=', max(0.05 * $theirs, $theirs > $shown ? 8 : 0), "the figures agree with HBase's: $statement");
	note("plan $shown, view $in_view, HBase $theirs");
	like($plan, qr/Workers Launched: [1-9]/, '... with workers') if $settings eq "$parallel ";
	$worst = max($worst, $error / $theirs) if $theirs > 40;
}
note(sprintf 'largest deviation: %.1f %%', 100 * $worst);

# ---- the budget ----

my @heavy = (
	'SELECT count(n) FROM big', 'SELECT count(*) FROM big', 'SELECT count(*) FROM big WHERE c = -1',
	q{SELECT k FROM big WHERE rare = 'x'}, 'SELECT * FROM big WHERE c = -1 LIMIT 1',
	'SELECT * FROM big WHERE c = -1 ORDER BY k DESC LIMIT 1', q{SELECT k FROM big WHERE k LIKE '%x'},
	q{SELECT count(n) FROM big WHERE k >= 'a'}, 'SELECT n FROM big LIMIT 1000000000', 'SELECT * FROM two WHERE c = -1',
	'SELECT * FROM two WHERE x = -1 OR c = -1 LIMIT 1', q{SELECT * FROM cells WHERE q = 'none'},
	'SELECT k, rare FROM big WHERE rare IS NOT NULL ORDER BY k DESC LIMIT 1',
	q{SELECT * FROM cells WHERE q > 'zz'}, 'SELECT * FROM parts WHERE c = -1',
	'SELECT k FROM big WHERE at > 1000 - 1 AND c = -1', 'SELECT * FROM atomic WHERE c = -1',
	'SELECT count(n) FROM big WHERE k = ANY (keys(1, 200000, 2))',
	q{SELECT count(n) FROM big WHERE k LIKE ANY ('{k00%,k010%,k012%,k014%,k016%,k018%,k020%,k022%,k024%}') AND c = -1},
	"$lookups SELECT count(n) FROM many JOIN big USING (k)", 'SELECT count(*) FROM big a JOIN big b USING (n)',
	'SELECT count(*) FROM big a WHERE NOT EXISTS (SELECT FROM two b WHERE b.n = a.c AND b.c = -1)',
	"$parallel SELECT sum(n) FROM big", "$parallel SELECT k FROM big WHERE c = -1",
	"$parallel SET LOCAL parallel_leader_participation = off; SELECT count(*) FROM big a JOIN big b USING (n)",
	'SELECT k FROM big WHERE c = -1 UNION ALL SELECT k FROM two WHERE c = -2',
	'SELECT sum(part(i)) FROM generate_series(0, 300) AS i', 'DELETE FROM big WHERE c = -1', 'DELETE FROM big',
	'UPDATE big SET n = 0 WHERE n % 7 = 9', 'CREATE TABLE copied AS TABLE big',
	q{SELECT * FROM htable_check_table('big', NULL)}, q{SELECT * FROM htable_key_ranges('big', 8)},
	q{SELECT htable_move_back('big')},
	q{ALTER FOREIGN TABLE atomic OPTIONS (exclusive 'on'); CREATE INDEX ON atomic (c)},
	"IMPORT FOREIGN SCHEMA \"default\" LIMIT TO ($table{big}) FROM SERVER hbase INTO public"
		. " OPTIONS (sample_rows '100000')");
my @light = (
	'SELECT count(*), sum(n) FROM big WHERE k < key(4999)', 'SELECT count(*) FROM big WHERE k < key(4999) AND c = 7',
	"SELECT count(*) FROM big WHERE k BETWEEN key($ROWS / $REGIONS - 2000) AND key($ROWS / $REGIONS + 2900)",
	'SELECT sum(n) FROM (SELECT n FROM big ORDER BY k LIMIT 4999) AS s',
	'SELECT sum(n) FROM (SELECT n FROM big WHERE n % 2 = 0 ORDER BY k LIMIT 2490) AS s',
	'SELECT sum(n) FROM (SELECT n FROM big ORDER BY k DESC LIMIT 4999) AS s',
	'SELECT n FROM big WHERE c = 900 ORDER BY k LIMIT 5',
	q{SELECT n FROM texts WHERE c = '100' ORDER BY k DESC LIMIT 5},
	'SELECT * FROM two WHERE c = 900 ORDER BY k LIMIT 5', 'SELECT * FROM atomic WHERE c = 900 ORDER BY k LIMIT 5',
	q{SELECT count((SELECT k FROM two WHERE k >= key(i * 100) AND x IS NOT NULL AND c IS NOT NULL ORDER BY k LIMIT 1))
		FROM generate_series(0, 19) AS i, generate_series(1, 5)},
	'SELECT EXISTS (SELECT FROM big WHERE n % 5000 = 4900)', 'SELECT min(k), max(k) FROM big',
	'SELECT sum(n) FROM big WHERE k = ANY (keys(1, 4999, 1))',
	'SELECT sum(n) FROM big WHERE k = ANY (keys(1, 119900, 24))',
	'SELECT sum(n) FROM big WHERE k = ANY (keys(1, 14990, 3))', "$lookups SELECT sum(n) FROM few JOIN big USING (k)",
	'SELECT count(*) FROM (SELECT FROM big a JOIN two b USING (k) ORDER BY k LIMIT 2000) AS s',
	"$parallel SELECT sum(n) FROM big WHERE k < key(4999)", 'SELECT sum(part(i)) FROM generate_series(0, 3) AS i',
	'WITH d AS (DELETE FROM big WHERE k < key(4999) RETURNING n) SELECT sum(n) FROM d',
	'WITH d AS (DELETE FROM big WHERE k < key(4999) AND n % 10 = 0 RETURNING n) SELECT sum(n) FROM d');

# Returns the rows of a statement as one string, or its SQLSTATE, under a limit.
sub result_of
{
	my ($statement, $limit) = @_;
	my ($settings, $sql) = split_settings($statement);
	$db->do("SET LOCAL $SETTING = $limit; $settings");
	return eval { join ';', map { join '|', map { $_ // '' } @$_ } @{ $db->selectall_arrayref($sql) } } // $db->state;
}

for my $sql ('SELECT count(n) FROM big', q{SELECT count(n) FROM texts WHERE c = '7'},
	'SELECT sum(part(i)) FROM generate_series(1, 30) AS i')
{
	my ($unlimited, $limited) = map { my $limit = $_; sub { measured(sub { result_of("$serial $sql", $limit) }) } }
		-1, 10**8;
	my $most_rpcs = 1.5 * rpcs_of($db, $unlimited, runs => 2) + 5;
	cmp_ok(rpcs_of($db, $limited, enough => $most_rpcs), '<=', $most_rpcs, "a distant budget adds few RPCs to $sql");
}

my $most = 0;
for my $statement (@heavy)
{
	my ($examined, $result) = measured(sub { result_of($statement, $BUDGET) });
	is($result, '53400', "the budget stops $statement");
	cmp_ok($examined, '<', min($ROWS / $REGIONS, 10 * $BUDGET), "... within a region: $examined rows");
	$most = max($most, $examined);
}
note("most rows examined: $most");
my %light = map { my $sql = $_; $sql => [ measured(sub { result_of($sql, $BUDGET) }) ] } @light;
for my $statement (@light)
{
	my ($examined, $result) = @{ $light{$statement} };
	is($result, (measured(sub { result_of($statement, -1) }))[1], "the budget allows $statement");
	cmp_ok($examined, '<', 2 * $BUDGET, "... which examines $examined rows");
}

# Under any limit, scans end their responses early.
$db->do(q{INSERT INTO wide SELECT key(i), CASE WHEN i % 40 = 0 THEN repeat('a', 300000) ELSE 'a' END,
	repeat('b', i % 3 * 5000), CASE WHEN i % 7 = 0 THEN 'c' END FROM generate_series(1, 400) AS i});
for my $sql (
	(map { "SELECT count(*), sum(n) FROM $_" } 'big', 'big WHERE c = 7', 'big WHERE c < 500', 'two WHERE x = 3',
		'two WHERE x IS NULL AND c = 7', 'two WHERE x = 3 OR c = 7', 'atomic WHERE c IN (1, 2)',
		'big WHERE at > 999 AND k < key(30000)'),
	'SELECT count(x) FROM two', q{SELECT count(v) FROM cells WHERE q = 'c'},
	q{SELECT count(*), sum(length(v)) FROM cells WHERE q > 'm' AND k < key(20000)},
	q{SELECT n FROM texts WHERE c = '7' ORDER BY k DESC LIMIT 4},
	q{SELECT n FROM texts WHERE c = '7' ORDER BY k LIMIT 70},
	map { "SELECT k, length(a), length(b) FROM wide WHERE $_ ORDER BY k" } 'true', q{c = 'c'}, 'b IS NOT NULL')
{
	my ($needed, $expected) = measured(sub { result_of($sql, -1) });
	my ($examined, $result) = measured(sub { result_of($sql, 2 * $ROWS + 10_000) });
	is($result, $expected, "a sufficient budget changes no result: $sql");
	cmp_ok($examined, '<=', 1.1 * $needed + 5000, '... and little is read twice') if $needed > 0;
}

SKIP:
{
	skip 'no atomic COMMIT', 1 unless $has_endpoint;
	my $writer = $t->connect;
	$db->begin_work;
	$db->do("SET LOCAL $SETTING = 50000; DECLARE c CURSOR FOR SELECT n FROM atomic WHERE c = 7 OR c = 5000 ORDER BY k");
	$db->do('FETCH c');
	$writer->do('UPDATE atomic SET c = 5000 WHERE k IN (key(0), key(39999))');
	is($db->do('FETCH ALL c'), 39, 'under a budget, a scan still sees an atomic COMMIT wholly or not at all');
	$db->rollback;
}

{
	my $builder = $t->connect;
	$builder->do(q{ALTER FOREIGN TABLE wide OPTIONS (exclusive 'on', write_mode 'transaction')});
	$builder->do("SET $SETTING = 600");
	is(eval { $builder->do('CREATE INDEX CONCURRENTLY second_scan ON wide (c)'); '' } // $builder->errstr, '',
		'the budget does not stop a concurrent index build after its first commit');
	$builder->do('DROP INDEX IF EXISTS second_scan');
	$builder->disconnect;
}

# ---- what a statement is ----

sub state_under_budget
{
	my @statements = @_;
	$db->begin_work;
	$db->do("SET LOCAL $SETTING = $BUDGET");
	my $state = '';
	$state ||= state_of($db, $_) for @statements;
	$db->rollback;
	return $state;
}
my $most_of_it = 'SELECT count(n) FROM big WHERE k < key(6000)';
is(state_under_budget(($most_of_it) x 3), '', 'each statement has a budget of its own');
is(state_under_budget("$most_of_it; $most_of_it; EXPLAIN ANALYZE $most_of_it"), '', '... also within a query string');
is(state_under_budget("SELECT 1; DO 'BEGIN PERFORM part(i) FROM generate_series(0, 20) AS i; END'"), '53400',
	'a DO block has one budget');
is(state_under_budget('DECLARE c CURSOR FOR SELECT n FROM big', ('FETCH 1000 c', 'SELECT part(0)') x 20), '53400',
	'a cursor has one budget for all its fetches');
is(state_under_budget('DECLARE c CURSOR FOR SELECT n FROM big', ('FETCH 1000 c', $most_of_it) x 4), '',
	'... which other statements do not use');
my $around = "DO 'DECLARE c refcursor := ''c''; BEGIN MOVE c; PERFORM part(0), part(1), part(2); MOVE c; END'";
is(state_under_budget('DECLARE c CURSOR FOR SELECT generate_series(1, 100)', ($around) x 5), '',
	'... and to which they add nothing');

$db->do("SELECT htable_set_endpoint('hbase', '$table{atomic}', 'aggregate')");
$db->do($_) for 'ANALYZE atomic', 'PREPARE counted AS SELECT count(*) FROM atomic';
is_deeply([ explain_values(explain_text($db, 'EXECUTE counted', 'ANALYZE'), 'HBase Rows Examined') ],
	[ 'not reported by the coprocessor endpoint', 0 ], 'a pushed-down aggregate says that it has no figure');
is(state_under_budget('EXECUTE counted'), '53400', 'its cached plan is stopped, too');

$db->do("SET $SETTING = 100");
is(state_of($db, q{INSERT INTO atomic SELECT 'new' || i, i FROM generate_series(1, 3000) AS i}), '',
	'the lookups of an INSERT and its COMMIT are not limited');
is(state_of($db, 'CREATE TABLE moved AS SELECT i FROM generate_series(1, 3000) AS i;'
	. " SELECT htable_move('moved', 'hbase', '" . $t->table('moved') . "', '{i}')"), '', 'nor is htable_move');
like(messages_of($db, 'SELECT count(n) FROM big'),
	qr/"$SETTING" \(100\) in HBase table "$table{big}".*examine \d+ rows.*HINT: +Restrict the row key/s,
	'the error has the table, the count and the remedy');
$db->do("RESET $SETTING");

# ---- a role's limit ----

my $role = 'tap_examined_rows';
$db->do($_) for "DROP ROLE IF EXISTS $role", "CREATE ROLE $role LOGIN", "GRANT SELECT ON big TO $role",
	"CREATE USER MAPPING FOR $role SERVER hbase", "ALTER ROLE $role SET $SETTING = 1000";
my $limited = $t->connect(user => $role);
is(state_of($limited, "SET $SETTING = -1"), '42501', 'a role cannot set its limit');
is(state_of($limited, $most_of_it), '53400', '... nor exceed it');
$limited->disconnect;
$db->do($_) for "DROP USER MAPPING FOR $role SERVER hbase", "DROP OWNED BY $role", "DROP ROLE $role";

$db->disconnect;
$t->finish;
done_testing();
