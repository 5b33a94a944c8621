# time_windows.pl - both ends of a time window reach HBase where that is safe, and a search that finds many rows is
# given up, also in joins, rescans, parallel and salted scans, and old snapshots.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(release_is_before);
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum);
use Test::More;

use constant { ROWS => 10_000, ROWS_A_DAY => 100 };

my $t = HTableTest->begin('time_windows');
my $db = $t->connect;
my $columns = q{k text OPTIONS (column ':key') COLLATE "C", at timestamptz OPTIONS (column ':timestamp'), v text};
$db->do(q{SET timezone = 'UTC'; SET jit = off; ALTER SERVER hbase OPTIONS (write_mode 'transaction')});
$db->do('CREATE FUNCTION hide(t timestamptz) RETURNS timestamptz STABLE PARALLEL SAFE LANGUAGE plpgsql'
	. q{ AS 'BEGIN RETURN t; END'});

sub declare
{
	my ($name, $table, $options) = @_;
	return $db->do("CREATE FOREIGN TABLE $name ($columns) SERVER hbase OPTIONS (table_name '" . $t->table($table)
		. "', family 'd', insert_mode 'upsert'" . ($options ? ", $options)" : ')'));
}

# Makes a table with 100 rows for each of 100 days from 1 January 2020, in shape row and, with a suffix, in the others.
sub load
{
	my ($name, $family, $options) = @_;
	$t->htool(join "\t", 'create', $t->table($name), "d,$family", $options ? ('\x01', '\x02') : (4, 8, 'c'));
	declare($name, $name, $options);
	declare("${name}_versions", $name, q{shape 'versions'}) unless $options;
	$db->do("INSERT INTO $name SELECT md5(i::text), '2020-01-01'::timestamptz + i * interval '864 s', i % 100"
		. ' FROM generate_series(0, ' . (ROWS - 1) . ') i');
	$t->htool("flush\t" . $t->table($name));
	return $db->do("ANALYZE $name");
}

# "@" stands for the timestamp.  Checks the result against one without pushdown, the rows received, and the plan.
sub receives
{
	my ($most, $pattern, $sql, $name) = @_;
	my $plan = plan_of($db, $sql =~ s/@/at/gr);
	my $result = outcome($db, $sql =~ s/@/at/gr);
	return subtest $name => sub {
		ok($result ne '' && $result !~ /^SQLSTATE/ && $result eq outcome($db, $sql =~ s/@/hide(at)/gr), 'its result');
		cmp_ok(sum(plan_values($plan, 'HBase Rows')), '<=', $most, 'the rows from HBase');
		like($plan, $pattern, 'its plan');
	};
}

my ($in_read, $in_search, $not_sent) = map {qr/Upper Time Bound: $_\n(?!.*Given Up)/s} 'sent with the read',
	'sent with a search for keys', 'not sent';
my $given_up = qr/Search by Time Given Up: true/;
my $day = q{@ >= '2020-01-05' AND @ < '2020-01-06'};
my $most_days = q{@ < '2020-04-09'};

load('t', 'VERSIONS=1000');
load('endless', 'VERSIONS=2147483647');
load('newer', 'NEW_VERSION_BEHAVIOR=true');
load('salted', 'VERSIONS=1', q{salt_buckets '3'});

receives(2 * ROWS_A_DAY, $in_search, "SELECT * FROM $_->[0] WHERE $_->[1]", "@$_")
	for [ t => $day ], [ t => q{@ < '2020-01-02'} ], [ t => q{@::date = '2020-01-05'} ], [ t_versions => $day ],
	[ t => q{@ = '2020-01-05'} ], [ t => q{date_trunc('day', @) = '2020-01-05'} ],
	[ t => "$day AND v = '7'" ], [ salted => $day ];
SKIP:
{
	skip 'the multi-row endpoint needs a later HBase', 1 if release_is_before('2.5');
	$db->do(q{SELECT htable_set_endpoint('hbase', '} . $t->table('salted') . q{', 'multirow')});
	receives(2 * ROWS_A_DAY, $in_search, "SELECT * FROM salted WHERE @ < '2020-01-02'", 'with the multi-row endpoint');
}
receives(ROWS_A_DAY, $in_read, "SELECT * FROM endless_versions WHERE $day", 'all versions take one read');
receives(ROWS, $not_sent, "SELECT * FROM $_->[0] WHERE $_->[1]", "not sent: @$_")
	for [ newer => q{@ < '2020-01-02'} ], [ t => q{@ < '2020-01-20' AND v = '7'} ],
	[ t => q{@ BETWEEN '2020-04-01' AND now() - interval '1 day'} ], [ t => "k = md5('1') AND $most_days" ];
$db->do('BEGIN; SET LOCAL htable_fdw.enable_time_window = off');
receives(ROWS, qr/local, htable_fdw.enable_time_window is off/, "SELECT * FROM t WHERE $day", 'the switch');
$db->do('ROLLBACK; BEGIN');
cmp_ok(sum(plan_values(plan_of($db, q{DELETE FROM t WHERE at < '2020-01-02'}), 'HBase Rows')), '<=', 2 * ROWS_A_DAY,
	'a purge receives only its rows');
is(outcome($db, 'SELECT count(*) FROM t'), ROWS - ROWS_A_DAY, '... and deletes them');
$db->do('ROLLBACK');

subtest 'a search that finds many rows is given up' => sub {
	for my $name (qw(t t_versions salted))
	{
		receives(1.5 * ROWS, $given_up, "SELECT array_agg(k) FROM (SELECT k FROM $name WHERE $most_days ORDER BY $_) s",
			"$name ORDER BY $_") for 'k', 'k DESC';
	}
	receives(1.5 * ROWS, $given_up, "SELECT * FROM salted WHERE $most_days", 'salted, in any order');
	receives(0.4 * ROWS, $given_up, q{SELECT * FROM t WHERE @ >= '2020-01-02' AND v = '7'}, 'for a filter');
	receives(0.2 * ROWS, qr/^(?!.*Given Up)/s, q{SELECT * FROM t WHERE @ >= '2020-03-31' AND v <> '7'},
		'but not for one that rejects little');
	$db->do(q{BEGIN; SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;}
		. q{ ALTER FOREIGN TABLE t OPTIONS (parallel_workers '1')});
	receives(1.7 * ROWS, qr/Parallel Foreign.*$given_up/s, "SELECT * FROM t WHERE $most_days", 'in parallel');
	$db->do('ROLLBACK');
};

subtest 'a budget that suffices without the upper bound suffices with it' => sub {
	$db->do('BEGIN; SET LOCAL htable_fdw.examined_rows_limit = ' . 1.1 * ROWS);
	is(outcome($db, "SELECT count(v) FROM t WHERE $most_days" =~ s/@/at/r), 99 * ROWS_A_DAY, 'a wide window');
	is(outcome($db, "SELECT count(v) FROM $_ WHERE at >= '2020-02-21' AND at < '2020-04-05'"), 44 * ROWS_A_DAY,
		"both bounds on $_") for qw(t t_versions);
	$db->do('ROLLBACK');
};

subtest 'joins and rescans' => sub {
	$db->do(q{CREATE TABLE days AS SELECT a, a + interval '1 day' AS b}
		. q{ FROM generate_series('2020-01-01'::timestamptz, '2020-04-09', '1 day') a; ANALYZE days});
	my $join = 'SELECT a, count(v) FROM (SELECT * FROM days ORDER BY a LIMIT %d) d'
		. ' JOIN t ON @ >= a AND @ < b GROUP BY a';
	$db->do(q{SET work_mem = '64kB'});
	receives(1.05 * ROWS, qr/^(?!.*Lookup)/s, sprintf($join, $_), "a join of $_ days") for 1, 3, 100;
	$db->do('RESET work_mem');
	$db->do('CREATE TABLE grown AS TABLE days LIMIT 2; ANALYZE grown; INSERT INTO grown TABLE days LIMIT 10');
	receives(1.05 * ROWS, qr/Foreign Scan/, 'SELECT a, count(v) FROM grown JOIN t ON @ >= a GROUP BY a',
		'a join by a lower bound, with more outer rows than estimated');
	receives(6 * ROWS_A_DAY, $in_search, "SELECT (SELECT count(v) FROM t WHERE $_) FROM days WHERE a < '2020-01-04'",
		"a sub-select with $_") for '@ >= a AND @ < b', '@ < b AND @ >= a';
	receives(1.2 * ROWS, qr/Kept Rows/, "SELECT (SELECT count(v) FROM t WHERE $_) FROM days WHERE a < '2020-01-20'",
		"the rescan cache serves $_") for '@ < b', q{date_bin('1 day', @, a) < '2020-01-03'};
};

subtest 'trust_time_range' => sub {
	declare("trusted_$_", $_, q{shape 'versions', trust_time_range 'cells'}) for qw(t newer);
	receives(ROWS_A_DAY, $in_read, "SELECT * FROM trusted_t WHERE $day", 'cells vouches for a limit on versions');
	receives(ROWS, $not_sent, "SELECT * FROM trusted_newer WHERE $day", "the master's answer overrules it");
	$db->do(q{SELECT htable_alter_family('hbase', '} . $t->table('t')
		. q{', 'alter', 'd', '{"KEEP_DELETED_CELLS": true}')});
	receives(2 * ROWS_A_DAY, $in_search, "SELECT * FROM trusted_t WHERE $day", '... also for deleted cells');
};

subtest 'without the master' => sub {
	my $gate = HTableGate->for_sandbox(holds_master => 1);
	my ($session, $requests) = ($t->connect, 0);
	my $silent = sub { $requests++; return 'hang' };
	my $way = sub {
		$gate->run($session, "CREATE TEMP TABLE plan AS SELECT plan_of(\$\$SELECT * FROM $_[0] WHERE $day\$\$)"
			=~ s/@/at/gr, $silent);
		my $plan = outcome($session, 'TABLE plan');
		$session->do('DROP TABLE plan');
		return $plan =~ /Actual Rows": 100[,.].*Upper Time Bound": "([^"]*)/s ? $1 : $plan;
	};
	$gate->watch('GetTableDescriptors');
	$t->make_server($db, 'silent', hosts => $gate->hosts, use_remote_estimate => 'off');
	$db->do(q{CREATE FUNCTION plan_of(sql text) RETURNS json LANGUAGE plpgsql AS $$DECLARE plan json; BEGIN}
		. q{ EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT JSON) ' || sql INTO plan; RETURN plan; END$$});
	$db->do("CREATE FOREIGN TABLE by_$_ ($columns) SERVER silent OPTIONS (table_name '" . $t->table('endless')
		. "', family 'd', shape 'versions', trust_time_range '$_')") for qw(auto keys cells);
	is($way->('by_auto'), 'not sent', 'a query succeeds without its upper bound');
	my $asked = $requests;
	ok($asked > 0, '... after it has asked');
	is($way->('by_keys'), 'sent with a search for keys', 'the option keys allows a search');
	is($way->('by_cells'), 'sent with the read', 'the option cells allows one read');
	is($requests, $asked, 'the session does not wait again');
	$db->do(q{ALTER FOREIGN TABLE by_auto OPTIONS (SET shape 'row')});
	$gate->run($session, q{DELETE FROM by_auto WHERE k = md5('1')}, sub { $requests++; return '' });
	cmp_ok($requests, '>', $asked, 'a DELETE still asks');
	$session->disconnect;
};

subtest 'an old snapshot' => sub {
	my $moved = $t->table('moved');
	$t->htool("drop\t$moved");
	$t->make_server($db, 'packed');
	$db->do($_) for 'CREATE TABLE moved (id int PRIMARY KEY, v int)',
		'INSERT INTO moved SELECT i, 0 FROM generate_series(1, 5000) i',
		"SELECT htable_move('moved', 'packed', '$moved')",
		q{ALTER FOREIGN TABLE moved ADD at timestamptz OPTIONS (column ':timestamp')};
	my $window = outcome($db, q{SELECT format('@ BETWEEN %L AND %L', min(at), max(at)) FROM moved});
	$db->do(q{SELECT pg_sleep(0.01 + extract(epoch FROM max(at) - min(at))) FROM moved});
	my $writer = $t->connect;
	$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM moved');
	$writer->do('UPDATE moved SET v = 1 WHERE id % 7 = 0; DELETE FROM moved WHERE id % 11 = 0');
	$writer->disconnect;
	receives(10_000, qr/$given_up/, "SELECT id, v FROM moved WHERE $window", 'has its rows in a window');
	is(outcome($db, "SELECT count(*), sum(v) FROM moved WHERE $window" =~ s/@/at/r), '5000,0', '... as they were');
	$db->do('ROLLBACK');
};

$db->disconnect;
$t->finish;
done_testing();
