# plan_quality.pl - everyday queries get good plans before ANALYZE, after it, and after the tables have grown
# a hundredfold since.
#
# A plan is good if HBase examines at most ten times the rows of the best plan that switches can force, plus 1500.
# Its work, which also counts RPCs, steps backward and planning, may be four times the least, plus 2500 rows, in a warm
# session and in a new one.
# The three states are three schemas with foreign tables over the same HBase tables.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_so_far);
use HTableTest;
use HTableUtils qw(outcome plan_of);
use List::Util qw(min sum0 uniq);
use Test::More;

my $ROWS = 20_000;
my ($ROWS_PER_RPC, $ROWS_PER_STEP_BACK) = (100, 15);
my %factor = (rows => 10, work => 4);
my %allowance = (rows => 1500, work => 2500);
my @states = qw(never_analyzed analyzed grown);

my $t = HTableTest->begin('plan_quality');
my $db = $t->connect;

# ---- tables ----

my $at = q{timestamptz '2026-01-01 00:00+00' + i * interval '1 min'};
my $tenant = 'CASE WHEN i % 4 = 0 THEN 7 ELSE i * 31 % 97 END';
my $status = q{CASE WHEN i % 1000 = 0 THEN 'held' WHEN i > 19400 THEN 'new'}
	. q{ WHEN i % 5 > 0 THEN 'open' ELSE 'done' END};
my $customer = 'CASE WHEN i % 3 = 0 THEN 1 ELSE i / 10 END';
my %tables = (
	event => [ 'at, id', 'at timestamptz NOT NULL, id int NOT NULL, kind int', "$at, i, i % 7" ],
	account => [ 'id', 'id int NOT NULL, name text', q{i, 'name ' || i} ],
	session => [ 'token', 'token text COLLATE "C" NOT NULL, account int', 'md5(i::text), i' ],
	usage => [ 'tenant, at', 'tenant int NOT NULL, at timestamptz NOT NULL, amount int', "$tenant, $at, i % 100" ],
	reading => [ 'device, at', 'device int NOT NULL, at timestamptz NOT NULL, value int', "i % 20, $at, i % 100" ],
	tick => [ 'ms', 'ms bigint NOT NULL, value int', "extract(epoch FROM $at) * 1000, i" ],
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
	q{CREATE TABLE calendar AS SELECT date '2026-01-01' + i AS day, i = 5 AS holiday FROM generate_series(0, 364) i},
	'ANALYZE few, tenant, alert, calendar';
$db->disconnect;

sub new_session
{
	my $session = $t->connect;
	$session->do(q{SET max_parallel_workers_per_gather = 0; SET timezone = 'UTC'; SET jit = off});
	return $session;
}

$db = new_session();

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

# Plans and runs a query.  Returns a hash with the rows that HBase has examined, the work, and the result.
sub run
{
	my ($session, $sql) = @_;
	my ($rows, $rpcs) = (examined_so_far($sql), rpcs_so_far($session));
	my $result = outcome($session, $sql);
	return { rows => 'Inf', work => 'Inf', result => $result } if $result =~ /^SQLSTATE/;
	($rows, $rpcs) = (examined_so_far($sql) - $rows, rpcs_so_far($session) - $rpcs);
	my $plan = plan_of($db, $sql, 'VERBOSE');
	my $steps_back = $plan =~ /Direction: reversed/ && $plan !~ /Direction: forward|HBase Distinct|by index/;
	return { rows => $rows, work => $rows * ($steps_back ? $ROWS_PER_STEP_BACK : 1) + $rpcs * $ROWS_PER_RPC,
		result => $result };
}

sub is_trivial { my ($run) = @_; return !grep { $run->{$_} > $allowance{$_} } keys %allowance }

# Runs a query in the warm session or in a new one.  Sizes expire once a minute, so one of two runs is free of that.
# One run will do if it takes no more work than $enough.
sub measure
{
	my ($sql, $state, $enough, $is_new) = @_;
	my @runs;
	while (@runs < 2 && !grep { $_->{work} <= $enough } @runs)
	{
		my $session = $is_new ? new_session() : $db;
		$_->do("SET search_path = $state, public") for $db, $session;
		push @runs, run($session, $sql);
		$session->disconnect if $is_new;
	}
	return { %{ (sort { $a->{work} <=> $b->{work} } @runs)[0] }, state => $state };
}

# Runs each plan that switches can force in any state.  A hopeless plan is canceled.
sub forced_runs
{
	my ($sql) = @_;
	my %run_of_plan;
	for my $state (@states)
	{
		for my $settings (@forced)
		{
			$db->do("BEGIN; SET LOCAL search_path = $state, public; $settings");
			my $plan = plan_of($db, $sql, 'COSTS OFF');
			$db->do('SET LOCAL statement_timeout = 2000');
			$run_of_plan{$plan} //= run($db, $sql);
			$db->do('ROLLBACK');
		}
	}
	return values %run_of_plan;
}

sub show_plans
{
	my ($sql, @runs) = @_;
	for my $state (uniq map { $_->{state} } @runs)
	{
		$db->do("SET search_path = $state, public");
		diag("$state:\n" . plan_of($db, $sql, 'ANALYZE, VERBOSE'));
	}
	return;
}

# Checks a query in all states, and in one of them by turns in a new session.  Forced plans are run only if they could
# show that a plan is bad.  $most_work is a further limit, for a query whose best plan no switch can force.
my $turn = 0;
sub gets_good_plans
{
	my ($sql, $most_work) = @_;
	my @runs;
	for my $state (@states, $states[ $turn++ % @states ])
	{
		my $enough = $most_work // $allowance{rows} + (min(map { $_->{work} } @runs) // 0);
		push @runs, measure($sql, $state, $enough, @runs == @states);
	}
	my @all = (@runs, !$most_work && grep({ !is_trivial($_) } @runs) ? forced_runs($sql) : ());
	my %results = map { $_->{result} => 1 } @runs;
	my @bad = grep { $most_work && $_->{work} > $most_work } @runs;
	my $figures = '';
	for my $unit (qw(rows work))
	{
		my $best = min(map { $_->{$unit} } @all);
		push @bad, grep { $_->{$unit} > $factor{$unit} * $best + $allowance{$unit} } @runs;
		$figures .= " $unit @{[ map { $_->{$unit} } @runs ]}, best $best;";
	}
	ok(!@bad && keys %results == 1 && !grep({ /^SQLSTATE/ } keys %results), "$sql:$figures");
	return show_plans($sql, @bad);
}

# Checks that a query examines at most three times the rows that it needs, plus 500, in all states.
sub reads_what_it_needs
{
	my ($needed, $sql) = @_;
	my @runs = map { measure($sql, $_, 3 * $needed + 500) } @states;
	my @bad = grep { $_->{rows} > 3 * $needed + 500 || $_->{result} ne $runs[0]{result} } @runs;
	ok(!@bad, "$sql: rows @{[ map { $_->{rows} } @runs ]}, needed $needed");
	return show_plans($sql, @bad);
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

# descending order
gets_good_plans($_, 3000) for
	"SELECT * FROM event WHERE at < $early ORDER BY at DESC",
	"SELECT * FROM event WHERE at < $early ORDER BY at DESC LIMIT 5000",
	"SELECT sum(kind) OVER (ORDER BY at DESC) FROM event WHERE at < $early";

# small groups, and a large one among them
gets_good_plans('SELECT invoice, max(number) FROM line WHERE invoice < 150 GROUP BY invoice', 6000);
my $absent = 'SELECT i FROM generate_series(1, 40) AS i WHERE NOT EXISTS';
gets_good_plans("$absent (SELECT FROM orders WHERE customer = i)", 7000);

# pages whose matches are frequent, or rare and late
gets_good_plans(q{SELECT * FROM orders WHERE status = 'open' ORDER BY id LIMIT 20}, 1200);
gets_good_plans($_, 4500) for
	q{SELECT * FROM orders WHERE status = 'new' ORDER BY id LIMIT 5},
	q{SELECT * FROM orders WHERE created BETWEEN '2026-01-13' AND '2026-01-13 12:00' ORDER BY id LIMIT 10},
	'SELECT * FROM orders WHERE id BETWEEN 1001 AND 2000 ORDER BY created DESC LIMIT 1';

# expressions of time, and range operators
my ($noon, $one, $seconds) = (q{timestamptz '2026-01-09 12:00'}, q{timestamptz '2026-01-09 13:00'}, 1_767_960_000);
reads_what_it_needs(60, "SELECT * FROM $_") for
	"event WHERE date_bin('1 h', at, '2000-01-01') = $noon",
	"event WHERE extract(epoch FROM at) BETWEEN $seconds AND $seconds + 3599",
	"event WHERE floor(date_part('epoch', at) / 3600) * 3600 = (SELECT $seconds)",
	'event WHERE extract(year FROM at) = 2025',
	q{event WHERE timestamptz '2026-01-14 21:20' - at <= interval '1 h'},
	q{event WHERE at + interval '1 mon' > '2026-02-14 20:20'},
	"event WHERE at <\@ tstzrange($noon, $one)",
	"event WHERE (SELECT tstzrange($noon, $one)) \@> at",
	"tick WHERE to_timestamp(ms / 1000.0) > $recent",
	"tick WHERE ms / 1000 BETWEEN $seconds AND $seconds + 3599",
	'account WHERE id * 2 <@ int4range(1000, 1120)',
	q{session WHERE left(token, 2) = 'ab'},
	q{reading WHERE device = 3 AND (at + interval '7 h')::date = '2026-01-09'},
	"reading WHERE device IN (1, 2) AND date_bin('1 h', at, '2000-01-01') = $noon",
	"orders WHERE date_bin('1 h', created, '2000-01-01') = $noon",
	"orders WHERE created <\@ tstzrange($noon, $one)";
reads_what_it_needs(1440, 'SELECT sum(kind) FROM calendar JOIN event ON at::date = day WHERE holiday');
reads_what_it_needs(120, "SELECT * FROM $_") for
	'calendar JOIN reading ON at::date = day WHERE holiday AND device = 3',
	"generate_series($noon, $one, '1 h') AS hour LEFT JOIN event ON date_trunc('hour', at) = hour",
	"generate_series($noon, $one, '1 h') AS hour JOIN reading ON date_trunc('hour', at) = hour AND device = 3",
	q{alert AS a JOIN event AS e ON e.at <@ tstzrange(a.at, a.at + interval '2 min')};
gets_good_plans($_) for
	'SELECT kind FROM event AS e JOIN calendar ON e.at::date = day JOIN alert AS a ON e.at = a.at',
	q{SELECT sum(kind) FROM alert AS a JOIN event AS e ON date_trunc('week', e.at) = date_trunc('week', a.at)};

# the first and last rows of groups
my $newest = 'OVER (PARTITION BY device ORDER BY at DESC) AS n FROM reading';
reads_what_it_needs(40, $_) for
	'SELECT device, min(at), max(at) FROM reading GROUP BY device',
	'SELECT max(at) FROM reading',
	'SELECT min(at), max(at) FROM reading WHERE device IN (1, 2, 3)',
	'SELECT * FROM reading WHERE device IN (1, 2, 3) ORDER BY at LIMIT 10',
	"SELECT * FROM (SELECT *, row_number() $newest) AS s WHERE n <= 2",
	"SELECT * FROM (SELECT *, row_number() $newest WHERE device = 3) AS s WHERE n <= 40",
	"SELECT * FROM (SELECT *, rank() $newest) AS s WHERE n <= 2";
reads_what_it_needs(400, 'SELECT * FROM reading ORDER BY at DESC LIMIT 20');

$t->finish;
done_testing();
