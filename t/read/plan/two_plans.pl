# two_plans.pl - adaptive joins and unions of indexes return a local twin's rows in rescans, cursors, generic and
# parallel plans, and with uncommitted changes.
#
# Nothing here depends on the speed of PostgreSQL, so that it can run under Valgrind.  Each customer has ten consecutive
# orders, and each firm 20 consecutive customers.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of);
use Test::More;

my $t = HTableTest->begin('two_plans');
my $db = $t->connect;
my %hbase = map { $_ => $t->table($_) } qw(orders clients old_orders);

sub move { return "SELECT htable_move('$_[0]', 'hbase', '$hbase{$_[0]}')" }

$db->do($_) for 'SET max_parallel_workers_per_gather = 0',
	'CREATE TABLE twin (id int PRIMARY KEY, customer int NOT NULL, created int NOT NULL, buyer int, seller int,'
	. ' code text, status text, remark text)',
	q{INSERT INTO twin SELECT n, n / 10, 3 * n, n % 1000, n * 7 % 1000, 'c' || n,}
	. q{ CASE n % 2000 WHEN 5 THEN 'lost' ELSE 'done' END, repeat(md5(n::text), 4) FROM generate_series(0, 7999) n},
	'CREATE TABLE customer (id int PRIMARY KEY, firm int NOT NULL, name text)',
	q{INSERT INTO customer SELECT n, n / 20, 'customer ' || n FROM generate_series(0, 799) n},
	'CREATE TABLE clients (LIKE customer INCLUDING ALL); INSERT INTO clients TABLE customer', move('clients'),
	'CREATE TABLE mixed (LIKE twin) PARTITION BY RANGE (id)',
	'CREATE TABLE old_orders PARTITION OF mixed (PRIMARY KEY (id)) FOR VALUES FROM (0) TO (7000)',
	'CREATE TABLE new_orders PARTITION OF mixed (PRIMARY KEY (id)) DEFAULT', 'INSERT INTO mixed TABLE twin',
	(map {"CREATE INDEX ON old_orders ($_); CREATE INDEX ON new_orders ($_)"} qw(customer created buyer seller)),
	q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}, move('old_orders'),
	'CREATE TABLE orders (LIKE twin INCLUDING ALL); INSERT INTO orders TABLE twin',
	(map {"CREATE INDEX ON orders ($_)"} qw(customer created buyer seller code status)),
	q{ALTER SERVER hbase OPTIONS (DROP move_layout, ADD compression 'GZ')},
	move('orders'), 'ANALYZE twin, customer, mixed';

sub local_form { return $_[0] =~ s/\b(?:orders|mixed)\b/twin/gr =~ s/\bclients\b/customer/gr }

# Checks that each query's plan matches the pattern, and that it returns the twin's rows.
sub agree
{
	my ($pattern, @queries) = @_;
	for my $sql (@queries)
	{
		is(outcome($db, $sql), outcome($db, local_form($sql)), $sql);
		like(plan_of($db, $sql), $pattern, '... by the intended plan');
	}
	return;
}

my ($adaptive, $union) = (qr/HBase Adaptive Join/, qr/Row Search: found by .* or .*, then/);
my $join = 'FROM orders o JOIN customer c ON c.id = o.customer';
my $last = 'ORDER BY created DESC LIMIT';

agree($adaptive, (map {"SELECT o.*, c.name $join WHERE firm = $_ $last 2"} 39, 3),
	"SELECT o::text, c::text $join WHERE firm = 0 ORDER BY o.id LIMIT 2 OFFSET 1",
	"SELECT o.remark $join WHERE firm = 30 ORDER BY o.id LIMIT 1",
	"SELECT o.remark $join WHERE firm = 30 OR c.id = 799 ORDER BY created DESC, o.id + c.id LIMIT 1",
	"SELECT EXISTS (SELECT $join WHERE firm = 30)",
	"SELECT ARRAY(SELECT o.remark $join WHERE firm = f $last 1) FROM unnest(ARRAY[39, 3, 39, 99, 39]) f",
	'SELECT s.* FROM unnest(ARRAY[0, 30, 0]) f,'
	. " LATERAL (SELECT o.remark, c.name $join WHERE firm = f ORDER BY o.id LIMIT 1) s",
	"SELECT o.remark, c.name FROM orders o JOIN clients c ON c.id = o.customer WHERE firm = 3 $last 1",
	"SELECT o.remark FROM mixed o JOIN customer c ON c.id = o.customer WHERE firm = 3 $last 1",
	"SELECT id FROM (SELECT o.id $join WHERE firm = 0 ORDER BY o.id OFFSET 0) s WHERE id > 50 LIMIT 1");

my $page = "SELECT o.remark $join WHERE firm = 39 $last 2";
$db->do($_) for 'BEGIN', "DECLARE c SCROLL CURSOR WITH HOLD FOR $page", 'SAVEPOINT a', 'FETCH 1 c', 'ROLLBACK TO a',
	'COMMIT', 'FETCH ALL c';
is(outcome($db, 'FETCH BACKWARD ALL c'), outcome($db, local_form($page)), 'a held cursor scrolls');

$db->do($_) for 'CLOSE c', 'SET plan_cache_mode = force_generic_plan',
	"PREPARE orders (int) AS SELECT o.remark $join WHERE firm = \$1 $last 1",
	local_form("PREPARE orders (int) AS SELECT o.remark $join WHERE firm = \$1 $last 1");
agree($adaptive, map {"EXECUTE orders ($_)"} 39, 3);
$db->do('RESET plan_cache_mode');

is(outcome($db, "SELECT o.id $join WHERE firm = 3 AND 1 / (o.id - 7990) + c.id > -5 AND 1 / (o.id - 799) = 0 $last 1"),
	'SQLSTATE 22012', 'an error ends both plans');

$db->do('SET htable_fdw.examined_rows_limit = 3000');
agree($adaptive, "SELECT (SELECT o.id $join WHERE firm = f ORDER BY o.id LIMIT 1) FROM generate_series(60, 65) f");
$db->do('RESET htable_fdw.examined_rows_limit');

$db->do($_) for 'BEGIN', map {"UPDATE $_ SET customer = 799, buyer = 5 WHERE id = 17"} qw(orders twin);
agree($adaptive, "SELECT o.remark $join WHERE firm = 39 ORDER BY created LIMIT 1");
agree($union, q{SELECT * FROM orders WHERE buyer = 5 OR seller = 5 OR id IN (1, 2) OR code = 'c7'},
	'UPDATE orders SET buyer = 6 WHERE buyer = 5 OR id = 3',
	'SELECT id FROM orders WHERE buyer = 6 OR customer = 2 ORDER BY id DESC LIMIT 3 FOR UPDATE');
$db->do('ROLLBACK');
agree($union, 'SELECT (SELECT count(*) FROM orders WHERE buyer = g OR id = g) FROM generate_series(1, 3) g',
	q{SELECT count(*) FROM (SELECT id FROM orders WHERE status = 'lost' OR buyer < 80 LIMIT 10) s},
	'SELECT id FROM mixed WHERE buyer = 9 OR seller = 9');

$db->do($_) for 'SET max_parallel_workers_per_gather = 2',
	map {"SET $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);
agree($adaptive, "SELECT o.id $join WHERE firm = 3 $last 1");
$db->do('SET ' . ($db->{pg_server_version} < 160_000 ? 'force_parallel_mode' : 'debug_parallel_query') . ' = on');
agree(qr/Gather/, "SELECT o.id $join WHERE firm = 3 $last 1");

done_testing();
