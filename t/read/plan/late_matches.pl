# late_matches.pl - a query that needs only its first rows reads few, also if its matches lie at the far end.
#
# Each customer has ten consecutive orders, and each firm 20 consecutive customers.  Only the newest orders are open.
# The tables are in cells, since at this size a scan of packed rows is hardly slower than the lookups.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum);
use Test::More;

use constant ROWS => 12_000;

my $t = HTableTest->begin('late_matches');
my $db = $t->connect;
my $hbase = $t->table('orders');
$db->do($_) for q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}, 'SET max_parallel_workers_per_gather = 0',
	'CREATE TABLE orders (id int PRIMARY KEY, customer int NOT NULL, seller int NOT NULL, shop int NOT NULL,'
	. ' created int NOT NULL, status text NOT NULL, remark text)',
	'INSERT INTO orders SELECT n, n / 10, n / 80, 0, 3 * n,'
	. q{ CASE WHEN n >= 11500 THEN 'open' WHEN n >= 8000 THEN 'sent' ELSE 'done' END, md5(n::text)}
	. ' FROM generate_series(0, ' . ROWS . ' - 1) n',
	'CREATE TABLE twin AS TABLE orders', (map {"CREATE INDEX by_$_ ON orders ($_)"} qw(customer created status)),
	'CREATE TABLE customer (id int PRIMARY KEY, firm int NOT NULL)',
	'INSERT INTO customer SELECT n, n / 20 FROM generate_series(0, 1199) n',
	"SELECT htable_move('orders', 'hbase', '$hbase')", 'ANALYZE customer, twin';

sub reads_at_most
{
	my ($rows, $sql) = @_;
	is(outcome($db, $sql), outcome($db, $sql =~ s/\borders\b/twin/gr), $sql);
	my $plan = plan_of($db, $sql);
	return cmp_ok(sum(plan_values($plan, 'HBase Rows Examined')), '<=', $rows, "... examines at most $rows rows")
		|| diag $plan;
}

sub with
{
	my ($setup, $test) = @_;
	$db->do("BEGIN; $setup");
	subtest $setup => $test;
	return $db->do('ROLLBACK');
}

my $join = 'FROM orders o JOIN customer c ON c.id = o.customer';
my $last = 'ORDER BY created DESC LIMIT 1';

sub check_joins
{
	reads_at_most(1500, $_) for "SELECT o.id $join WHERE firm = 3 $last",
		"SELECT id FROM orders o WHERE EXISTS (SELECT FROM customer WHERE id = customer AND firm = 3) $last",
		"SELECT o.id $join WHERE firm = 3 ORDER BY o.id DESC LIMIT 1",
		"SELECT EXISTS (SELECT $join WHERE firm = 55)",
		"SELECT EXISTS (SELECT $join WHERE (firm = 55 OR firm = 99) AND c.firm IS NOT NULL)",
		"SELECT (SELECT o.id $join WHERE firm = f $last) FROM generate_series(3, 4) f";
	reads_at_most(300, "SELECT o.id $join $_ ORDER BY created DESC LIMIT 20") for '', 'WHERE firm % 2 = 1 OR firm > 30';
	reads_at_most(300, "SELECT o.id $join WHERE firm % 2 = 0 ORDER BY o.id LIMIT 1");
	return;
}

subtest 'a filter on the joined table, before ANALYZE' => \&check_joins;
$db->do('ANALYZE orders');
subtest '... and after it' => \&check_joins;
with('SET LOCAL htable_fdw.examined_rows_limit = 3000',
	sub { reads_at_most(3000, "SELECT o.id $join WHERE firm < 2 $last") });
with('SET LOCAL htable_fdw.examined_rows_limit = 300',
	sub { reads_at_most(300, "SELECT o.id $join WHERE firm = 59 $last") });

sub fallbacks
{
	return plan_of($db, $_[0]) =~ /Fallbacks: (\d+)/ ? $1 : 'no adaptive join';
}

# Firm 59 has the newest orders, and firm 0 the oldest.
my @early = ("SELECT o.id $join WHERE firm = 59 $last", "SELECT o.id $join WHERE firm = 0 ORDER BY o.id LIMIT 5",
	"SELECT EXISTS (SELECT $join WHERE firm = 0)");
subtest 'a join whose matches come first reads no more than its scan alone' => sub {
	for my $sql (@early)
	{
		$db->do('SET htable_fdw.enable_adaptive_join = off');
		is(fallbacks($sql), 'no adaptive join', 'the setting leaves only the scan');
		my $rows = sum(plan_values(plan_of($db, $sql), 'HBase Rows Examined'));
		$db->do('RESET htable_fdw.enable_adaptive_join');
		is(fallbacks($sql), 0, 'the lookups are planned, but do not run');
		reads_at_most($rows, $sql);
	}
};
with('SET LOCAL htable_fdw.examined_rows_limit = 3000', sub { is(fallbacks($early[0]), 0, 'the scan is still tried') });

my $both_ends = "$join WHERE firm IN (29, 30) OR c.id IN (0, 1199)";
subtest 'a join returns the rows of only one of its plans' => sub {
	for my $order ('created DESC', 'o.id', 'o.id DESC', 'created DESC, o.id + c.id')
	{
		my $sql = "SELECT o.id, firm + 1 $both_ends ORDER BY $order LIMIT 3 OFFSET 8";
		is(fallbacks($sql), 1, 'the scan finds only ten rows');
		reads_at_most($order eq 'o.id' ? ROWS * 0.75 : 1500, $sql);
	}
	my $each = "SELECT ARRAY(SELECT o.id $join WHERE firm = f ORDER BY created DESC LIMIT n)"
		. ' FROM (VALUES (59, 2), (3, 2), (59, 3), (99, 1), (59, NULL), (59, 0), (3, 1)) v (f, n)';
	is(outcome($db, $each), outcome($db, $each =~ s/orders/twin/r), 'each execution decides anew');
	my $ordered = "SELECT o.id $join WHERE firm = 0 ORDER BY o.id OFFSET 0";
	is(outcome($db, "SELECT id FROM ($ordered) s WHERE id > 150 LIMIT 2"),
		'151; 152', 'a caller gets more rows than it has announced');
};

$db->do('CREATE SEQUENCE runs');
is(outcome($db, "SELECT nextval('runs') $both_ends ORDER BY created DESC LIMIT 11"),
	join('; ', sort 1 .. 11), 'volatile columns are not computed for discarded rows');
is(fallbacks("SELECT o.id $join WHERE firm = 3 AND $_ > o.shop - c.id $last"), 'no adaptive join',
	"a join with the condition $_ runs only once") for q{nextval('runs')}, q{(SELECT nextval('runs') + o.id)};

subtest 'a recursive query follows its whole chain' => sub {
	my $next = 'JOIN orders o ON o.customer = chain.id';
	my @pages = ($last, 'ORDER BY o.id DESC LIMIT 1', 'ORDER BY o.id LIMIT 2');
	for my $step ((map {"SELECT o.id FROM chain $next $_"} @pages),
		"SELECT o.id / 10 * 10 FROM chain $next LIMIT 1",
		"WITH seen AS MATERIALIZED (TABLE chain) SELECT o.id FROM seen chain $next $last")
	{
		my $sql = "WITH RECURSIVE chain AS (SELECT 4 AS id UNION ALL ($step)) TABLE chain";
		is(outcome($db, $sql), outcome($db, $sql =~ s/orders/twin/r), $step);
	}
};

subtest 'only a relation that can be read twice gets two plans' => sub {
	my $page = sub {"SELECT o.id FROM $_[0] JOIN orders o ON o.customer = c.id $last"};
	my $xml = sub {
		"(SELECT * FROM XMLTABLE('/a' PASSING xmlelement(NAME a, $_[0]) COLUMNS id int PATH '.') WHERE id < 999) c";
	};
	my $sample = '(SELECT * FROM customer TABLESAMPLE BERNOULLI (100) %s WHERE firm = 3) c';
	my $has_xml = outcome($db, q{SELECT '<a/>'::xml}) eq '<a/>';
	is(fallbacks($page->($_)), 1, $_) for 'generate_series(60, 79) c (id)',
		'(VALUES ' . join(', ', map {"($_)"} 60 .. 79) . ') c (id)', sprintf($sample, 'REPEATABLE (1)'),
		$has_xml ? $xml->(60) : ();
	is(fallbacks('WITH c AS MATERIALIZED (SELECT id FROM customer WHERE firm = 3) ' . $page->('c')), 1, 'a WITH query');
	is(fallbacks($page->($_)), 'no adaptive join', $_) for sprintf($sample, ''),
		$has_xml ? $xml->(q{nextval('runs')}) : (), q{unnest(ARRAY[60, nextval('runs')::int]) c (id)};
	is(fallbacks('SELECT (' . $page->(q{unnest(ARRAY[60, (SELECT nextval('runs')::int + n)]) c (id)})
		. ') FROM generate_series(1, 2) n'), 'no adaptive join', 'a function with a correlated subquery');

	return if outcome($db, q{SELECT count(*) FROM pg_available_extensions WHERE name ~ '^(file|postgres)_fdw$'}) != 2;
	$db->do(q{BEGIN; CREATE EXTENSION file_fdw; CREATE SERVER files FOREIGN DATA WRAPPER file_fdw;
		CREATE FOREIGN TABLE piped (id int) SERVER files OPTIONS (program 'seq 60 79'); ANALYZE piped;
		CREATE TABLE heir (id int);
		CREATE EXTENSION postgres_fdw; CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw;
		CREATE USER MAPPING FOR PUBLIC SERVER remote; CREATE FOREIGN TABLE remote (id int) SERVER remote});
	is(fallbacks($page->('piped c')), 'no adaptive join', "another wrapper's table");
	$db->do('ANALYZE heir; ALTER FOREIGN TABLE piped INHERIT heir');
	is(fallbacks($page->('heir c')), 'no adaptive join', '... also as a child');
	like(plan_of($db, $page->('(SELECT * FROM remote WHERE id < 80 AND id > 59) c'), 'COSTS OFF'), qr/Adaptive Join/,
		'... except for that of postgres_fdw');
	$db->do('ROLLBACK');
};

with('SET LOCAL htable_fdw.examined_rows_limit = 5000', sub {
	reads_at_most(5000, $_)
		for "SELECT (SELECT o.id $join WHERE firm = f ORDER BY o.id LIMIT 1) FROM generate_series(20, 55, 5) f",
		"SELECT o.id $join WHERE firm = 50 OR c.id = 0 ORDER BY o.id, o.id + c.id LIMIT 10";
});

with('SET LOCAL htable_fdw.examined_rows_limit = 12000', sub {
	reads_at_most(8000, "SELECT count((SELECT o.id $join WHERE firm = f $last))"
		. ' FROM unnest(array_fill(50, ARRAY[8]) || array_fill(59, ARRAY[50])) f');
});

# No firm above 59 has customers, so their lookups cost nothing.  The budget is too small for caching the table.
with('SET LOCAL htable_fdw.examined_rows_limit = 11000', sub {
	my $first = "SELECT count((SELECT o.id $join WHERE firm = f ORDER BY o.id LIMIT 1))";
	reads_at_most(3000, "$first FROM generate_series(60, 259) f");
	reads_at_most(8000, "$first FROM unnest(ARRAY(SELECT n % 2 * 99 FROM generate_series(1, 60) n)) f");
	reads_at_most(11000, ($first =~ s/WHERE/WHERE c.id >= 5 AND/r)
		. ' FROM unnest(array_fill(3, ARRAY[4]) || array_fill(0, ARRAY[40])) f');
});

with('SET LOCAL htable_fdw.examined_rows_limit = 30000; SET LOCAL htable_fdw.enable_keep_rows = off', sub {
	is(fallbacks("SELECT count((SELECT o.id $join WHERE firm = f ORDER BY o.id LIMIT 1))"
		. ' FROM unnest(array_fill(50, ARRAY[9]) || 1) f'), 9, 'a budget of two whole scans leaves the trials whole');
});

# The cheapest plan for all rows is then a Gather, which displaces the lookups after they have become the fallback.
with(join('; ', 'SET LOCAL max_parallel_workers_per_gather = 2',
	map {"SET LOCAL $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size)), sub {
	is(outcome($db, $_), outcome($db, s/orders/twin/r), $_) for "SELECT o.id, o.created $join WHERE firm = 3 $last",
		"SELECT firm $join WHERE firm = 55 LIMIT 1", "SELECT EXISTS (SELECT $join WHERE firm = 55)";
});

subtest 'a page that is read many times' => sub {
	my $each = 'FROM generate_series(0, 11) s';
	reads_at_most(3 * ROWS, $_) for "SELECT (SELECT id FROM orders WHERE seller = s $last) $each",
		"SELECT (SELECT max(created) FROM orders WHERE seller = s) $each",
		# The planner expects two thirds of the rows to match, and so cannot know how late they come.
		"SELECT (SELECT id FROM orders WHERE seller <= s $last) $each",
		"SELECT (SELECT id FROM orders WHERE seller = s AND created < 36000 - s $last) $each";
	reads_at_most(500, "SELECT ARRAY(SELECT id FROM orders WHERE seller <> s ORDER BY created DESC LIMIT 5) $each");
};
with('SET LOCAL htable_fdw.examined_rows_limit = 9000', sub {
	reads_at_most(9000,
		"SELECT (SELECT id FROM orders WHERE seller = 149 - s % 3 $last) FROM generate_series(1, 15) s");
});

sub check_existence
{
	reads_at_most(300, $_) for (map {"SELECT 1 FROM orders WHERE status = '$_' LIMIT 1"} qw(open sent done lost)),
		q{SELECT EXISTS (SELECT FROM orders WHERE status = 'open')},
		q{SELECT 1 FROM orders WHERE status = (SELECT 'open') LIMIT 1};
	return;
}

subtest 'any matching row' => sub {
	check_existence();
	reads_at_most(1500, $_) for q{SELECT status FROM orders WHERE status = 'open' LIMIT 1 FOR UPDATE},
		"SELECT 1 $join WHERE status = 'open' LIMIT 1";
	reads_at_most(300, "SELECT 1 FROM orders WHERE created $_ AND id BETWEEN 9000 AND 11000 LIMIT 1")
		for '> (SELECT 5)', 'BETWEEN (SELECT 5) AND (SELECT 90000)';
	unlike(plan_of($db, q{SELECT 1 FROM orders WHERE status = 'done' LIMIT 1}), qr/by index/,
		'a value that most rows have takes no RPC for the index');
};
with($_, \&check_existence) for q{SET LOCAL work_mem = '64kB'}, q{ALTER TABLE orders OPTIONS (full_scan 'warn')};

$db->do($_) for 'CREATE SEQUENCE calls', 'BEGIN',
	q{DECLARE page CURSOR FOR SELECT id, nextval('calls') FROM orders ORDER BY created DESC LIMIT 30};
is(outcome($db, 'FETCH 2 FROM page'), '11998,2; 11999,1', 'a page has a volatile column');
is(outcome($db, q{SELECT currval('calls')}), 2, '... which is computed only for the rows that are fetched');
$db->do('COMMIT');
reads_at_most(300, "SELECT o.id, random() < 2 $join ORDER BY created DESC LIMIT 20");

subtest 'the scans of partitions share a trial' => sub {
	my @tables = map { $t->table("part_$_") } 0, 1;
	$t->htool("drop\t$_") for @tables;
	$db->do($_) for 'CREATE TABLE parted (LIKE twin) PARTITION BY RANGE (id)', map({ (
		"CREATE TABLE part_$_ PARTITION OF parted (PRIMARY KEY (id)) FOR VALUES FROM ($_ * 6000) TO ($_ * 6000 + 6000)",
		"CREATE INDEX ON part_$_ (customer); CREATE INDEX ON part_$_ (created)",
		"INSERT INTO part_$_ SELECT * FROM twin WHERE id / 6000 = $_",
		"SELECT htable_move('part_$_', 'hbase', '$tables[$_]')") } 0, 1), 'ANALYZE parted';
	my $from = $join =~ s/orders/parted/r;
	for my $sql (map { ("SELECT o.id $from WHERE firm = $_ $last", "SELECT firm $from WHERE firm = $_ LIMIT 2") } 0, 25)
	{
		is(outcome($db, $sql), outcome($db, $sql =~ s/parted/twin/r), $sql);
	}
	is(fallbacks("SELECT o.id $from WHERE firm = $_ $last"), $_ == 59 ? 0 : 1, "fallbacks for firm $_") for 25, 59;
	$db->do("DROP INDEX part_${_}_customer_idx, part_${_}_created_idx") for 0, 1;
};

# Customer 7 has a quarter of these orders, and has placed the last one 150 orders ago.
subtest 'the page of a large customer costs no more than the scan alone' => sub {
	my @tables = map { $t->table("skewed_$_") } 0, 1;
	$t->htool("drop\t$_") for @tables;
	$db->do($_) for 'CREATE TABLE skewed (LIKE twin) PARTITION BY RANGE (id)', map({ (
		"CREATE TABLE skewed_$_ PARTITION OF skewed (PRIMARY KEY (id))"
			. " FOR VALUES FROM ($_ * 6000) TO ($_ * 6000 + 6000)",
		"CREATE INDEX skewed_${_}_customer ON skewed_$_ (customer)",
		"CREATE INDEX skewed_${_}_created ON skewed_$_ (created)",
		"INSERT INTO skewed_$_ SELECT id, CASE WHEN (12850 - id) / 250 % 4 = 0 THEN 7 ELSE customer END, seller, shop,"
			. " created, status FROM twin WHERE id / 6000 = $_",
		"SELECT htable_move('skewed_$_', 'hbase', '$tables[$_]')") } 0, 1), 'ANALYZE skewed';
	for my $table (qw(skewed_1 skewed))
	{
		my $sql = "SELECT o.id $join WHERE firm = 0 $last" =~ s/orders/$table/r;
		is(outcome($db, $sql) . ' ' . fallbacks($sql), '11850 0', "$table: the trial finds the order");
		is(fallbacks($sql =~ s/firm = 0/firm = 31/r), 1, '... and still ends for a former customer');
	}
	my $from = $join =~ s/orders/skewed_1/r;
	my $first = "SELECT o.id $from WHERE firm = f ORDER BY o.id LIMIT 1";
	$db->do($_) for "CREATE FUNCTION first_order(f int) RETURNS int LANGUAGE sql STABLE AS '$first'",
		'SET htable_fdw.examined_rows_limit = 13000';
	is(outcome($db, "SELECT $_ FROM generate_series(52, 57) f"), '10400; 10600; 10851; 11000; 11200; 11400',
		"a statement's trials share their extra rows: $_") for "($first)", 'first_order(f)';
	is(fallbacks("SELECT (SELECT o.id $from WHERE firm = f $last) FROM unnest(ARRAY[0, 59, 0]) f"), 0,
		'... and take only what they need');
	$db->do("BEGIN; DECLARE pages CURSOR FOR SELECT ($first) FROM generate_series(52, 57) f");
	is(join(' ', map { outcome($db, 'FETCH 1 FROM pages') } 1 .. 6), '10400 10600 10851 11000 11200 11400',
		'... as do the fetches of a cursor');
	$db->do('ROLLBACK');
	$db->do('RESET htable_fdw.examined_rows_limit');
	$db->do('CREATE TABLE tenant AS SELECT *, 0 AS shop FROM customer; CREATE TABLE shops AS SELECT 0 AS id;'
		. ' ANALYZE tenant, shops');
	is(fallbacks("SELECT o.id $_ WHERE firm = 3 $last"), 1, "a join column with one value prolongs no trial: $_")
		for 'FROM orders o JOIN tenant c ON c.id = o.customer AND c.shop = o.shop',
		"$join JOIN shops s ON s.id = o.shop";
	$db->do("DROP INDEX skewed_${_}_customer, skewed_${_}_created") for 0, 1;
};

$db->do('UPDATE pg_class SET reltuples = -1 WHERE oid = $1::regclass', undef, 'orders');
with(q{ALTER TABLE orders OPTIONS (use_remote_estimate 'off')}, sub {
	reads_at_most(4 * ROWS, "SELECT (SELECT id FROM orders WHERE seller = c.id $last) FROM customer c WHERE id < 12");
});

$db->do($_) for 'ANALYZE orders', 'DROP INDEX by_created', 'CREATE INDEX by_shop ON orders (shop, created)';
with(q{SET LOCAL work_mem = '64kB'; ALTER TABLE orders OPTIONS (full_scan 'error')}, sub {
	reads_at_most(ROWS, "SELECT o.id $join WHERE shop = 0 AND firm < 9 $last");
	reads_at_most(10, "SELECT o.id $join WHERE shop = 0 AND firm > 50 $last");
});
$db->do('DROP INDEX by_shop, by_customer, by_status');
$db->do($_) for q{ALTER SERVER hbase OPTIONS (DROP move_layout)}, q{SELECT htable_move_back('orders')},
	(map {"CREATE INDEX ON orders ($_)"} qw(customer created)),
	"SELECT htable_move('orders', 'hbase', '@{[ $t->table('packed') ]}')", 'ANALYZE orders';
like(plan_of($db, "SELECT o.id $both_ends ORDER BY o.id DESC LIMIT 11"), qr/Fallbacks: 1.*Direction: forward/s,
	'a packed table is not read far backward');
with('SET LOCAL htable_fdw.examined_rows_limit = 3000',
	sub { reads_at_most(3000, "SELECT o.id $join WHERE firm < 2 $last") });

done_testing();
