# key_filters.pl - region servers test predicates on later row key parts: few bytes are received, the rows are those of
# a local table, and the rows that the filter passes over count toward the budget.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(min sum0);
use Test::More;

use constant { ROWS => 20_000, USERS => 500, BYTES_OF_ROW => 250, BYTES_OF_RESPONSES => 1024, BYTES_OF_FILTER => 100 };

my $t = HTableTest->begin('key_filters');
my $db = $t->connect;
my ($events, $others, $sparse, $shards) = map { $t->table($_) } qw(events others sparse shards);
$db->do($_) for 'SET client_min_messages = error', 'SET max_parallel_workers_per_gather = 0',
	qq{SELECT htable_create_table('hbase', '$events', '{"e": {"versions": 3}}')},
	map {qq{SELECT htable_create_table('hbase', '$_', '{"e": {}, "g": {}}')}} $others, $sparse, $shards;

my $key = q{at int8 OPTIONS (column ':key', encoding 'binary', unsigned 'true', length '7') NOT NULL,}
	. q{ usr text OPTIONS (column ':key') COLLATE "C" NOT NULL};
my $on = "SERVER hbase OPTIONS (table_name '$events', family 'e'";
$db->do($_) for "CREATE FOREIGN TABLE far ($key, page text, n int OPTIONS (encoding 'binary')) $on)",
	"CREATE FOREIGN TABLE versions ($key, ts int8 OPTIONS (column ':timestamp'), page text) $on, shape 'versions')",
	"CREATE FOREIGN TABLE cells ($key, q text OPTIONS (column ':qualifier') COLLATE \"C\","
	. " v bytea OPTIONS (column ':value')) $on, shape 'cells')",
	'CREATE TABLE near (LIKE far)',
	q{INSERT INTO near SELECT i, 'u' || i % } . USERS . q{, repeat('p', 100), i}
	. ' FROM generate_series(1, ' . ROWS . ') i',
	'INSERT INTO far TABLE near', "SELECT htable_flush('hbase', '$events')";

sub counted { my ($sql, $label) = @_; return sum0 plan_values(plan_of($db, $sql), "HBase $label") }
sub filters { my ($sql) = @_; return plan_of($db, $sql) =~ /HBase Key Filter: (.*)/ ? $1 : 'none' }

sub same
{
	my ($sql, $name) = @_;
	my ($far, $near) = map { outcome($db, $sql =~ s/\{T\}/$_/gr) } qw(far near);
	return is($far, $near =~ /SQLSTATE/ ? 'no error' : $near, $name);
}

sub receives_only_matches
{
	my ($sql, $name) = @_;
	my $matches = @{ $db->selectall_arrayref($sql) };
	return cmp_ok(counted($sql, 'Bytes'), '<=', $matches * BYTES_OF_ROW + BYTES_OF_RESPONSES, $name);
}

# ---- bytes ----

my $search = q{SELECT page FROM far WHERE usr = 'u7'};
receives_only_matches($search, 'a table without statistics sends only the matches');
$db->do('ANALYZE far');
is(filters($search), 'usr', 'EXPLAIN shows the filter');
like(plan_of($db, $search, 'VERBOSE'), qr/key filter, superset/, '... and that it is rechecked');
foreach my $condition (q{usr = 'u7'}, q{usr IN ('u7', 'u70', NULL, '')}, q{usr LIKE 'u49%'}, q{usr ^@ ANY ('{u49,v}')},
	q{usr BETWEEN 'u10' AND 'u101'}, q{usr = (SELECT 'u7')}, q{at > 10000 AND usr = 'u7'},
	q{usr = ANY (ARRAY(SELECT 'u' || generate_series(1, 100)))})
{
	same("SELECT n FROM {T} WHERE $condition", $condition);
	receives_only_matches("SELECT page FROM far WHERE $condition", '... receives only its rows');
}
$db->do(q{SET plan_cache_mode = force_generic_plan; PREPARE search AS SELECT page FROM far WHERE usr = $1});
receives_only_matches(q{EXECUTE search ('u7')}, 'so does a parameter');
is(counted('EXECUTE search (NULL)', 'RPCs'), 0, '... and NULL reads nothing');
same(q{SELECT count(*) FROM {T} WHERE usr = ANY (ARRAY(SELECT 'u' || generate_series(1, 400)))},
	'a list that is too long for a filter gives all rows');
same("SELECT count(*) FROM {T} WHERE usr > 'u7' || repeat('0', $_)", "so does a bound of $_ bytes") for 250, 30_000;
$db->do('SET htable_fdw.enable_key_filter = off');
is(filters($search) . ', ' . counted($search, 'Rows'), 'none, ' . ROWS, 'with the switch off all rows are received');
$db->do('RESET htable_fdw.enable_key_filter');

# ---- plans ----

same(q{SELECT count(*), max(n) FROM {T} WHERE usr = 'u7'}, 'aggregates');
same(q{SELECT count(*) FROM {T} WHERE usr LIKE 'u1%' AND n > 9000}, '... beside a value filter');
same(q{SELECT array_agg(n) FROM (SELECT n FROM {T} WHERE usr = 'u7' ORDER BY at DESC LIMIT 3) s}, 'a reverse scan');
cmp_ok(counted("$search LIMIT 1", 'Rows Examined'), '<', USERS, 'a LIMIT ends the search at its first match');
my $ranges = join ' OR ', map { 'at BETWEEN ' . 100 * $_ . ' AND ' . (100 * $_ + 9) } 1 .. 150;
foreach my $direction (qw(ASC DESC))
{
	my $sql = "SELECT n FROM {T} WHERE ($ranges) AND usr = 'u7' ORDER BY at $direction LIMIT 100";
	same("SELECT array_agg(n) FROM ($sql) s", "many key ranges beside the filter, $direction");
	cmp_ok(counted($sql =~ s/\{T\}/far/r, 'Rows Examined'), '<', ROWS / 4, '... and HBase skips their gaps');
}
same(q{SELECT (SELECT sum(n) FROM {T} WHERE usr = 'u' || i) FROM generate_series(1, 30) i},
	'the rescan cache serves other values');
$db->do(q{SET htable_fdw.keep_rows_limit = '1MB'});
cmp_ok(counted(q{SELECT (SELECT max(page) FROM far WHERE usr = 'u7' AND n + 0 > i) FROM generate_series(1, 20) i},
	'Rows Examined'), '<', 5 * ROWS, '... and keeps the matches of a table that would not fit');
$db->do('RESET htable_fdw.keep_rows_limit');
cmp_ok(counted(q{SELECT (SELECT max(page) FROM far WHERE usr = 'u' || i) FROM generate_series(1, 30) i},
	'Rows Examined'), '<=', 5 * ROWS, '... and a filter that changes does not delay it');
same(q{SELECT n FROM generate_series(1, 30) i JOIN {T} ON at BETWEEN 500 * i AND 500 * i + 40 AND usr = 'u' || i},
	'a join reads for each outer value');
$db->do(q{BEGIN; SET LOCAL max_parallel_workers_per_gather = 2; SET LOCAL parallel_setup_cost = 0;}
	. q{ SET LOCAL parallel_tuple_cost = 0; ALTER FOREIGN TABLE far OPTIONS (ADD parallel_workers '2')});
like(plan_of($db, $search), qr/Parallel Foreign Scan.*Key Filter/s, 'workers have the filter');
same(q{SELECT n FROM {T} WHERE usr = 'u7'}, '... and read all rows');
$db->do('ROLLBACK');

# ---- the budget ----

foreach my $sql ($search, q{SELECT page FROM far WHERE usr = 'x'},
	q{SELECT page FROM far WHERE usr = 'x' ORDER BY at DESC LIMIT 1}, q{SELECT page FROM versions WHERE usr = 'x'},
	q{SELECT v FROM cells WHERE usr = 'x'})
{
	my $examined = 'SELECT sum(rows_examined) FROM htable_stat_servers';
	my $before = $db->selectrow_array($examined);
	$db->do('SET htable_fdw.examined_rows_limit = 2000');
	is(outcome($db, $sql), 'SQLSTATE 53400', "exceeds the budget: $sql");
	$db->do('RESET htable_fdw.examined_rows_limit');
	cmp_ok($db->selectrow_array($examined) - $before, '<', ROWS / 2, '... and stops early');
}
$db->do('SET htable_fdw.examined_rows_limit = ' . 2 * ROWS);
same(q{SELECT n FROM {T} WHERE usr = 'u7'}, 'a sufficient budget gives only the matches');
cmp_ok(counted($search, 'Rows'), '<', ROWS / 10, '... and still spares most rows');
$db->do('RESET htable_fdw.examined_rows_limit');

# ---- changes, and other shapes ----

$db->do('BEGIN');
same($_, "in a transaction: $_")
	for q{INSERT INTO {T} VALUES (0, 'u7', 'new', 0), (0, 'u8', 'new', 0) RETURNING n},
	q{UPDATE {T} SET page = 'second' WHERE usr = 'u7' RETURNING n}, q{DELETE FROM {T} WHERE usr = 'u8' RETURNING n},
	q{UPDATE {T} SET usr = 'u8' WHERE usr = 'u9' RETURNING n}, q{SELECT * FROM {T} WHERE usr IN ('u7', 'u8')};
$db->do('COMMIT');
foreach my $sql (q{SELECT * FROM versions WHERE usr = 'u7'}, q{SELECT * FROM cells WHERE usr = 'u7'},
	q{SELECT * FROM cells WHERE usr = 'u7' AND q > 'o'}, q{SELECT * FROM cells WHERE usr = 'u7' AND q = 'n'})
{
	is(outcome($db, $sql), outcome($db, $sql =~ s/usr =/usr || '' =/r), $sql);
	receives_only_matches($sql, '... receives only its rows');
}

$db->do("CREATE FOREIGN TABLE dated ($key, ts int8 OPTIONS (column ':timestamp'), page text) $on)");
cmp_ok(counted(q{SELECT page FROM dated WHERE usr = 'u7' AND ts < 1000 FOR UPDATE}, 'Rows Examined'), '<', ROWS / 10,
	'a past time window still skips files');
unlike(plan_of($db, q{SELECT n FROM far WHERE page || '' = 'x' AND n + 0 = 1 ORDER BY at DESC LIMIT 1000}),
	qr/Sort Key/, 'a descending page is not sorted because few matches are expected');

$db->do($_) for "CREATE FOREIGN TABLE sparse ($key, page text, tags int[] OPTIONS (column 'g:tags',"
	. " encoding 'postgres')) SERVER hbase OPTIONS (table_name '$sparse', family 'e')",
	q{INSERT INTO sparse SELECT at, usr, page, CASE WHEN n % 100 = 7 THEN ARRAY[n] END FROM near WHERE n <= 5000},
	'ANALYZE sparse';
cmp_ok(counted(q{UPDATE sparse SET page = 'x' WHERE usr = 'u7' AND tags = '{7}'}, 'Rows Examined'), '<', 500,
	'an UPDATE still finds its rows by a sparse column');
cmp_ok(counted(q{SELECT page FROM generate_series(1, 1000) i JOIN far ON at = i WHERE usr LIKE 'u7%'}, 'Rows Examined'),
	'<', ROWS / 4, 'a join still looks its keys up');

# ---- where there is no filter ----

# Expensive rows make the planner try a skip scan in a small table.
$db->do($_) for "CREATE FOREIGN TABLE shards ($key, n int) SERVER hbase OPTIONS (table_name '$shards', family 'e')",
	'SET cpu_tuple_cost = 100; SET jit = off',
	q{INSERT INTO shards SELECT i % 2, 'u' || i, i FROM generate_series(1, 5000) i};
my $skipping = q{SELECT n FROM shards WHERE usr = 'u7'};
my ($with_filter, $without) = map {
	$db->do("SET htable_fdw.enable_key_filter = $_");
	min map {
		my $sent = 'SELECT sum(bytes_sent) FROM htable_stat_servers';
		my $before = $db->selectrow_array($sent);
		$db->do($skipping);
		$db->selectrow_array($sent) - $before;
	} 1 .. 3;
} qw(on off);
$db->do('RESET htable_fdw.enable_key_filter');
like(plan_of($db, $skipping), qr/^(?=.*Skip Scan)(?=.*Key Filter)/s, 'a skip scan without statistics plans a filter');
cmp_ok($with_filter - $without, '<', BYTES_OF_FILTER, '... but sends none if it has found all prefixes');
is(outcome($db, $skipping), 7, '... and finds the row');
my $page = q{SELECT n FROM shards WHERE usr LIKE 'u1%' AND n IS NOT NULL LIMIT 500};
my $rpcs = counted($page, 'RPCs');
$db->do('SET htable_fdw.enable_key_filter = off');
is($rpcs, counted($page, 'RPCs'), '... and reads a page in as few RPCs as without a filter');
$db->do('RESET htable_fdw.enable_key_filter');
my $split_key = $key =~ s/usr text/head text OPTIONS (column ':key', length '2') COLLATE "C" NOT NULL, tail text/r;
$db->do("CREATE FOREIGN TABLE split ($split_key, n int) SERVER hbase OPTIONS (table_name '$shards', family 'e')");
my $with_or = q{SELECT n FROM split WHERE (head = 'u7' OR at = 1) AND tail = '77'};
like(plan_of($db, $with_or), qr/Skip Scan/, 'a skip scan serves an OR over other key parts');
cmp_ok(counted($with_or, 'Rows'), '<', 20, '... and keeps the filter');
$db->do(q{INSERT INTO shards SELECT i, 'v' || i, i FROM generate_series(2, 5000) i});
$db->do('SET cpu_tuple_cost = 10');
is(counted($skipping, 'Rows') - counted($skipping, 'Skip Probes'), 1, 'one that gives up keeps the filter');
my $binary_key = $key =~ s/int8 OPTIONS .*?length/bytea OPTIONS (column ':key', length/r;
$db->do("CREATE FOREIGN TABLE bytes ($binary_key, n int) SERVER hbase OPTIONS (table_name '$shards', family 'e')");
my $bound = q{'\x00000000000bb8'};
my $in_ranges = "SELECT n FROM bytes WHERE (at <= $bound OR at > $bound AND usr = 'u8') AND usr = 'u7'";
cmp_ok(counted($in_ranges, 'Rows'), '<', 1000, '... also in the ranges of an OR');
ok(counted($in_ranges, 'Skip Probes') > 0 && outcome($db, $in_ranges) == 7, '... in which it finds the row');
$db->do('RESET cpu_tuple_cost; RESET jit');

my $newest = "$search ORDER BY at DESC LIMIT 1";
$db->do('SET enable_sort = off');
is(filters($newest), 'usr', 'a short reverse scan has the filter');
$db->do(q{UPDATE pg_class SET reltuples = 1e6 WHERE oid = 'far'::regclass});
like(plan_of($db, $newest, 'VERBOSE'), qr/local, a long descending scan/, '... and a long one does not');
$db->do(qq{CREATE FOREIGN TABLE two ($key, n int OPTIONS (encoding 'binary'), m int OPTIONS (column 'g:m'))}
	. " SERVER hbase OPTIONS (table_name '$others', family 'e')");
is(filters(q{SELECT m FROM two WHERE usr = 'u7'}), 'usr', 'a table of two families has the filter');
is(filters(q{SELECT m FROM two WHERE usr = 'u7' AND n = 1}), 'none', '... unless a value filter spares one of them');
$db->do(q{CREATE FOREIGN TABLE counted (a text OPTIONS (column ':key', length_prefix '1'),}
	. qq{ b text OPTIONS (column ':key'), n int) SERVER hbase OPTIONS (table_name '$others', family 'e')});
is(filters(q{SELECT n FROM counted WHERE b = 'x'}), 'none', 'no pattern finds a part behind a length prefix');

$db->disconnect;
$t->finish;
done_testing();
