# rescan_clock.pl - correlated subqueries cost the same RPCs and rows, however fast the server's clock runs.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSkewed;
use HTableTest qw(create_extension explain_values);
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum0);
use Test::More;
use Time::HiRes ();

use constant ROWS => 20_000;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('rescan_clock', bare => 1);
my $pg = HTableSkewed->new(jit => 'off', autovacuum => 'off',
	max_parallel_workers_per_gather => 0, default_statistics_target => 1000);
my $hbase = $t->table('orders');
$pg->start(0);
my $db = $pg->session;
create_extension($db);
$t->make_server($db, 'hbase');

# Each colour occurs among the first rows.  Each seller has 100 consecutive orders, and each firm 200.
$db->do($_) for 'CREATE TABLE orders (id int PRIMARY KEY, colour int, seller int, customer int, created int)',
	'INSERT INTO orders SELECT n, n % 20, n / 100, n / 10, 3 * n FROM generate_series(0, ' . ROWS . ' - 1) n',
	'CREATE TABLE twin AS TABLE orders', (map {"CREATE INDEX by_$_ ON orders ($_)"} qw(customer created)),
	'CREATE TABLE customer AS SELECT n AS id, n / 20 AS firm FROM generate_series(0, 1999) n',
	"SELECT htable_move('orders', 'hbase', '$hbase')", 'ANALYZE orders, customer, twin';

sub for_each { my ($n, $subquery) = @_; return "SELECT x, ($subquery) FROM generate_series(0, $n - 1) x" }

my $first_of_colour = 'SELECT id FROM orders WHERE colour = x % 20 ORDER BY id LIMIT 1';
my %queries = (
	'few early matches' => for_each(20, $first_of_colour),
	'many early matches' => for_each(600, $first_of_colour),
	'ever later matches' => for_each(200, 'SELECT id FROM orders WHERE seller = x ORDER BY id LIMIT 1'),
	'pages of an index' => for_each(12, 'SELECT id FROM orders WHERE seller = x ORDER BY created DESC LIMIT 1'),
	'adaptive joins' => for_each(40,
		'SELECT o.id FROM orders o JOIN customer c ON c.id = customer WHERE firm = x ORDER BY o.id LIMIT 1'),
	'whole scans' => for_each(20, 'SELECT count(id + 1) FROM orders WHERE seller = x'));

sub cost_of
{
	my $plan = plan_of($db, $_[0]);
	return { rpcs => sum0(plan_values($plan, 'HBase RPCs')), rows => sum0(plan_values($plan, 'HBase Rows Examined')),
		kept => sum0(explain_values($plan, 'Kept Rows')) };
}

# For runs that end while their scan reads ahead.  That response normally goes uncounted, but it counts if the backend
# is descheduled right after the request.  So this returns the median of three samples.
sub usual_cost_of
{
	my ($sql) = @_;
	return (sort { $a->{rows} <=> $b->{rows} } map { cost_of($sql) } 1 .. 3)[1];
}

sub restart_at_speed
{
	$db->disconnect;
	$pg->start(0, $_[0]);
	$db = $pg->session;
	return;
}

sub costs_at_speed
{
	restart_at_speed($_[0]);
	return { map { $_ => (/adaptive/ ? \&usual_cost_of : \&cost_of)->($queries{$_}) } sort keys %queries };
}

is(outcome($db, $queries{$_}), outcome($db, $queries{$_} =~ s/orders/twin/r), "$_: the rows of a local table")
	for sort keys %queries;
my $normal = costs_at_speed(1);
note explain $normal;
cmp_ok($normal->{'few early matches'}{rows}, '<', ROWS / 4, 'a few cheap runs do not read the table');
is($normal->{$_}{kept}, ROWS, "$_: the table is cached") for 'many early matches', 'ever later matches', 'whole scans';

for my $speed (100, 0.01)
{
	my $costs = costs_at_speed($speed);
	my $began = outcome($db, 'SELECT clock_timestamp()');
	Time::HiRes::sleep(0.1);
	my $seconds = outcome($db, "SELECT extract(epoch FROM clock_timestamp() - '$began')");
	ok($speed > 1 ? $seconds >= 10 : $seconds < 0.1, "the clock has the speed $speed");
	is_deeply($costs->{$_}, $normal->{$_}, "... $_: the same costs") for sort keys %queries;
}

restart_at_speed(1);
$db->do('SET htable_fdw.examined_rows_limit = ' . ROWS * 0.9);
is(cost_of($queries{'many early matches'})->{kept}, 0, 'cheap runs stay within a budget that the table exceeds');
$db->do('SET htable_fdw.examined_rows_limit = ' . ROWS * 3.5);
is(cost_of(for_each(100, 'SELECT id FROM orders WHERE seller = 199 - x LIMIT 1'))->{kept}, ROWS,
	'late matches cache the table within a budget of a few scans');
$db->do('RESET htable_fdw.examined_rows_limit');

cmp_ok(cost_of("SELECT CASE WHEN c.id < 3 THEN ($first_of_colour) END FROM customer c, LATERAL (SELECT c.id AS x) l")
	->{rows}, '<', ROWS / 4, 'cheap runs that the plan expects, but that never happen, do not read the table');

# Makes a table with one SQL row per cell, whose values ascend with the keys.
sub make_cells
{
	my ($name, $cells_per_row) = @_;
	my $table = $t->table($name);
	$t->htool("drop\t$table", "create\t$table\td");
	$db->do($_) for qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'),
			v int OPTIONS (column ':value')) SERVER hbase OPTIONS (shape 'cells', family 'd', table_name '$table')},
		"INSERT INTO $name SELECT 100000 + n / $cells_per_row, n % $cells_per_row, n"
		. ' FROM generate_series(0, ' . ROWS . ' - 1) n', "ANALYZE $name";
	return;
}

make_cells(@$_) for [ wide => 1000 ], [ narrow => 2 ];
isnt(cost_of(for_each(20, 'SELECT k FROM wide WHERE v = 19000 + x LIMIT 1'))->{kept}, 0,
	'few HBase rows with many cells count as costly');
cmp_ok(usual_cost_of(for_each(3, 'SELECT k FROM narrow WHERE v = x LIMIT 1'))->{rows}, '<', 1000,
	'... but not narrow ones');

$db->do(q{UPDATE pg_class SET reltuples = 100 WHERE relname = 'orders';
	ALTER TABLE orders OPTIONS (use_remote_estimate 'off')});
cmp_ok(cost_of($queries{'few early matches'})->{rows}, '<', 1.5 * ROWS,
	'cheap runs do not repeat an attempt to cache a table that is far larger than its estimate');
cmp_ok(cost_of(for_each(200, 'SELECT id FROM orders WHERE seller = 25 + x % 5 ORDER BY id LIMIT 1'))->{rows}, '<',
	4 * ROWS, '... but costly runs repeat it soon');

$db->do('DROP INDEX by_customer, by_created');
$db->disconnect;
$t->finish;
done_testing();
