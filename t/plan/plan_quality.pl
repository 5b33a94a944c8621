# plan_quality.pl - everyday queries get good plans before ANALYZE, after it, and after the tables have grown
# a hundredfold since.
#
# A plan is good if HBase examines at most ten times the rows of the best plan that switches can force, plus 1500.
# The three states are three schemas with foreign tables over the same HBase tables.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use HTableTwins qw(outcome);
use List::Util qw(min sum0);
use Test::More;

my $ROWS = 20_000;
my @states = qw(never_analyzed analyzed grown);

my $t = HTableTest->begin('plan_quality');
my $db = $t->connect;

# ---- tables ----

my $at = q{timestamptz '2026-01-01 00:00+00' + i * interval '1 min'};
my $tenant = 'CASE WHEN i % 4 = 0 THEN 7 ELSE i * 31 % 97 END';
my $status = q{CASE WHEN i % 5 > 0 THEN 'open' WHEN i % 1000 = 0 THEN 'held' ELSE 'done' END};
my $customer = 'CASE WHEN i % 3 = 0 THEN 1 ELSE i / 10 END';
my %tables = (
	event => [ 'at, id', 'at timestamptz NOT NULL, id int NOT NULL, kind int', "$at, i, i % 7" ],
	account => [ 'id', 'id int NOT NULL, name text', q{i, 'name ' || i} ],
	session => [ 'token', 'token text COLLATE "C" NOT NULL, account int', 'md5(i::text), i' ],
	usage => [ 'tenant, at', 'tenant int NOT NULL, at timestamptz NOT NULL, amount int', "$tenant, $at, i % 100" ],
	line => [ 'invoice, number', 'invoice int NOT NULL, number int NOT NULL, cents int', 'i / 10, i % 10, i % 89' ],
	orders => [ 'id',
		'id int NOT NULL, customer int NOT NULL, status text COLLATE "C" NOT NULL, created timestamptz NOT NULL',
		"i, $customer, $status, $at" ],
	by_customer => [ 'customer, created, id', 'customer int, created timestamptz, id int', "$customer, $at, i" ],
	by_status => [ 'status, created, id', 'status text, created timestamptz, id int', "$status, $at, i" ],
	by_created => [ 'created, id', 'created timestamptz, id int', "$at, i" ]);

sub load
{
	my ($from, $to) = @_;
	$db->do("INSERT INTO loader.$_ SELECT $tables{$_}[2] FROM generate_series($from, $to) AS i") for keys %tables;
	return;
}

$db->do($_) for 'SET max_parallel_workers_per_gather = 0', q{SET timezone = 'UTC'}, 'SET jit = off',
	map { "CREATE SCHEMA $_" } 'loader', @states;
$t->htool(map { "create\t" . $t->table($_) . "\tf" } keys %tables);
for my $schema ('loader', @states)
{
	$db->do("CREATE FOREIGN TABLE $schema.$_ ($tables{$_}[1]) SERVER hbase OPTIONS (table_name '" . $t->table($_)
		. "', key '$tables{$_}[0]', family 'f', row_marker 'f:m', encoding 'postgres', insert_mode 'upsert')")
		for keys %tables;
}
$db->do("ALTER TABLE $_.orders OPTIONS (indexes 'by_created, by_status, by_customer')") for @states;
load(1, $ROWS / 100);
$db->do("ANALYZE grown.$_") for grep { !/^by_/ } keys %tables;
load($ROWS / 100 + 1, $ROWS);
$db->do("ANALYZE analyzed.$_") for grep { !/^by_/ } keys %tables;
$db->do($_) for 'CREATE TABLE few AS SELECT i * 390 AS id, md5((i * 390)::text) COLLATE "C" AS token'
	. ' FROM generate_series(1, 50) AS i',
	'CREATE TABLE tenant AS SELECT i AS id FROM generate_series(1, 12) AS i',
	"CREATE TABLE alert AS SELECT $at AS at, i AS id FROM generate_series(100, $ROWS, 400) AS i",
	'ANALYZE few, tenant, alert';
$db->disconnect;
$db = $t->connect;
$db->do($_) for "LOAD 'htable_fdw'", 'SET max_parallel_workers_per_gather = 0', q{SET timezone = 'UTC'},
	'SET jit = off';

# ---- measuring ----

my @forced = map { join ';', map { "SET LOCAL $_ = off" } split ' ' } 'htable_fdw.enable_index', 'enable_nestloop',
	'enable_hashjoin enable_mergejoin', 'enable_hashjoin enable_mergejoin htable_fdw.enable_lookup_join',
	'enable_hashjoin enable_nestloop', 'htable_fdw.enable_skip_scan', 'htable_fdw.enable_key_order', 'enable_sort';

sub examined_so_far
{
	my ($sql) = @_;
	return sum0($t->htool(map { "examined\t" . $t->table($_) } grep { $sql =~ (/^by_/ ? qr/orders/ : qr/\b$_\b/) }
		keys %tables));
}

sub plan_of
{
	my ($sql, $options) = @_;
	return join "\n", @{ $db->selectcol_arrayref("EXPLAIN ($options) $sql") };
}

# Runs a query, and returns the rows that HBase has examined for it, and its result.
sub run
{
	my ($sql) = @_;
	my $before = examined_so_far($sql);
	my $result = outcome($db, $sql);
	return (examined_so_far($sql) - $before, $result);
}

# Returns the fewest rows that a forced plan examines, in any state.  A hopeless plan is canceled.
sub best_forced
{
	my ($sql) = @_;
	my %rows_of_plan;
	for my $state (@states)
	{
		for my $settings (@forced)
		{
			$db->do("BEGIN; SET LOCAL search_path = $state, public; $settings");
			my $plan = plan_of($sql, 'COSTS OFF');
			$db->do('SET LOCAL statement_timeout = 2000');
			my ($rows, $result) = exists $rows_of_plan{$plan} ? () : run($sql);
			$rows_of_plan{$plan} //= $result =~ /^SQLSTATE/ ? 'Inf' : $rows;
			$db->do('ROLLBACK');
		}
	}
	return min(values %rows_of_plan);
}

# Checks a query in all states.  Forced plans are run only if they could show that a plan is bad.
sub gets_good_plans
{
	my ($sql) = @_;
	my (%rows, %results);
	for my $state (@states)
	{
		$db->do("SET search_path = $state, public");
		# Planning refreshes the table's size once a minute, so one of two runs is free of that.
		($rows{$state}, my $result) = run($sql);
		$rows{$state} = min($rows{$state}, (run($sql))[0]) if $rows{$state} > 1500;
		$results{$result}++;
	}
	my $best = min(values %rows, (grep { $_ > 1500 } values %rows) ? best_forced($sql) : ());
	my @bad = grep { $rows{$_} > 10 * $best + 1500 } @states;
	ok(!@bad && keys %results == 1 && !grep({ /^SQLSTATE/ } keys %results), "$sql: @rows{@states}, best $best");
	for my $state (@bad)
	{
		$db->do("SET search_path = $state, public");
		diag("$state:\n" . plan_of($sql, 'ANALYZE'));
	}
	return;
}

# The last hour begins at row 19 940, and the first day ends at row 1440.
my ($recent, $early) = (q{'2026-01-14 20:20'}, q{'2026-01-02'});
gets_good_plans($_) for

	# time-ordered keys
	"SELECT * FROM event WHERE at > $recent",
	"SELECT kind, count(*) FROM event WHERE at BETWEEN '2026-01-09' AND '2026-01-09 06:00' GROUP BY kind",
	'SELECT * FROM event ORDER BY at DESC LIMIT 10',
	'SELECT min(at), max(at) FROM event',
	"SELECT * FROM event WHERE at > $early AND kind = 3 ORDER BY at LIMIT 20",
	'SELECT kind FROM alert JOIN event USING (at, id)',
	'SELECT id FROM alert AS a WHERE NOT EXISTS (SELECT FROM event AS e WHERE e.at = a.at)',
	"SELECT count(*) FROM alert AS a JOIN event AS e ON e.at BETWEEN a.at AND a.at + interval '2 min'",
	"SELECT name FROM event JOIN account USING (id) WHERE at > $recent",
	'SELECT name FROM few JOIN account USING (id)',
	'SELECT name FROM few JOIN account USING (id) WHERE few.token LIKE \'a%\'',
	'SELECT name FROM few JOIN account USING (id) WHERE account.id > 5000',
	'SELECT name FROM account WHERE id IN (SELECT id FROM few)',
	'SELECT * FROM account WHERE id > 15000 ORDER BY id LIMIT 25',
	'SELECT sum(few.id) FROM few LEFT JOIN account USING (id)',
	'SELECT name, kind FROM account JOIN alert USING (id) JOIN event USING (at, id)',

	# hashed keys
	q{SELECT * FROM session WHERE token = md5('77')},
	q{SELECT * FROM session WHERE token LIKE 'ab%'},
	'SELECT account FROM few JOIN session USING (token)',
	q{SELECT name FROM session JOIN account ON id = account WHERE token = md5('77')},
	q{SELECT name FROM session JOIN account ON id = account WHERE token LIKE 'ab%'},
	q{SELECT * FROM session WHERE token > 'c' ORDER BY token LIMIT 50},
	'SELECT token FROM few WHERE EXISTS (SELECT FROM session AS s WHERE s.token = few.token)',

	# tenants and other groups
	'SELECT sum(amount) FROM usage WHERE tenant = 5',
	"SELECT * FROM usage WHERE tenant = 7 AND at > $recent",
	'SELECT * FROM usage WHERE tenant = 7 ORDER BY at DESC LIMIT 10',
	"SELECT count(*) FROM usage WHERE at > $recent",
	'SELECT DISTINCT tenant FROM usage',
	'SELECT DISTINCT ON (tenant) * FROM usage ORDER BY tenant, at DESC',
	'SELECT tenant, max(at) FROM usage GROUP BY tenant',
	'SELECT tenant, min(at) FROM usage GROUP BY tenant',
	'SELECT id FROM tenant AS t WHERE EXISTS (SELECT FROM usage WHERE tenant = t.id)',
	'SELECT id FROM tenant AS t WHERE NOT EXISTS (SELECT FROM usage WHERE tenant = t.id)',
	'SELECT count(*) FROM (SELECT FROM tenant AS t JOIN usage ON tenant = t.id LIMIT 10) AS page',
	'SELECT id, (SELECT max(at) FROM usage WHERE tenant = t.id) FROM tenant AS t',
	"SELECT sum(amount) FROM tenant AS t JOIN usage ON tenant = t.id WHERE at > $recent",
	'SELECT sum(cents) FROM line WHERE invoice = 1500',
	'SELECT sum(cents) FROM few JOIN line ON invoice = id / 10',
	'SELECT name, cents FROM line JOIN account ON id = invoice WHERE invoice BETWEEN 1500 AND 1505',

	# secondary indexes
	'SELECT * FROM orders WHERE customer = 500',
	q{SELECT count(*) FROM orders WHERE status = 'held'},
	q{SELECT count(*) FROM orders WHERE status = 'open'},
	q{SELECT count(*) FROM (SELECT FROM orders WHERE status = 'open' LIMIT 10) AS page},
	q{SELECT * FROM orders WHERE status = 'open' AND id > 5000 ORDER BY id LIMIT 10},
	q{SELECT * FROM orders WHERE status = 'open' AND id BETWEEN 9000 AND 9100},
	q{SELECT * FROM orders WHERE status = 'open' AND customer = 500},
	q{SELECT * FROM orders WHERE status = 'held' AND customer = 1},
	"SELECT * FROM orders WHERE created BETWEEN $recent AND '2027-01-01'",
	"SELECT count(*) FROM orders WHERE created BETWEEN $early AND '2027-01-01'",
	"SELECT * FROM orders WHERE created > $early AND customer = 500",
	'SELECT * FROM orders ORDER BY created DESC LIMIT 10',
	'SELECT * FROM orders WHERE customer = 1 ORDER BY created DESC LIMIT 10',
	"SELECT * FROM orders WHERE created > $early ORDER BY created LIMIT 10 OFFSET 10",
	'SELECT max(created) FROM orders',
	'SELECT count(*) FROM few JOIN orders ON customer = few.id / 10',
	'SELECT id FROM tenant AS t WHERE EXISTS (SELECT FROM orders WHERE customer = t.id)',
	'SELECT o.* FROM tenant AS t, LATERAL (SELECT * FROM orders WHERE customer = t.id ORDER BY created DESC LIMIT 3) o';

$t->finish;
done_testing();
