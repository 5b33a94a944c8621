# defaults.pl - with no option but "quorum", an existing table gives right results, or the statement is refused.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableGate;
use HTableLiar;
use HTableRpcs qw(rpcs_so_far);
use HTableTest qw(messages_of put);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('defaults');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\td");

sub declare
{
	my ($name, $server, $columns) = @_;
	return $db->do(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", }
		. ($columns // 'v text') . ") SERVER $server OPTIONS (table_name '$table', family 'd', truncatable 'on')");
}

declare('t', 'hbase');

subtest 'ROLLBACK and a failed statement leave the table as it was' => sub {
	$db->do(q{INSERT INTO t VALUES ('a', 'old')});
	$db->do(q{BEGIN; INSERT INTO t VALUES ('b', 'new'); UPDATE t SET v = 'new'; ROLLBACK});
	is(state_of($db, 'INSERT INTO t SELECT i, 1 / (3000 - i) FROM generate_series(1, 3000) i'), '22012', 'it fails');
	is(outcome($db, 'TABLE t'), 'a,old', 'nothing is written');
};

subtest 'a second foreign server does not miss the changes of its transaction' => sub {
	$t->htool(HTableLiar::other_cluster('/tap_defaults', 'another'));
	$t->make_server($db, 'same');
	$t->make_server($db, 'spelled', HTableTest::other_address());
	$t->make_server($db, 'another', znode_parent => '/tap_defaults');
	declare($_, $_) for qw(same spelled another);
	my $after = sub {
		my ($first, $sql) = @_;
		$db->do("BEGIN; $first");
		my $found = outcome($db, $sql);
		$db->do('ROLLBACK');
		return $found;
	};
	my $change = q{INSERT INTO t VALUES ('b', 'new')};
	is($after->($change, $_), 'SQLSTATE 55006', "refused: $_")
		for 'TABLE same', 'TABLE spelled', q{UPDATE same SET v = '' WHERE k = 'b'}, q{INSERT INTO same VALUES ('b')},
		'TRUNCATE same', 'ALTER TABLE same ALTER v SET NOT NULL';
	is(state_of($db, q{WITH one AS (INSERT INTO t VALUES ('both', '1')) INSERT INTO same VALUES ('both', '2')}),
		'55006', '... also within one statement');
	$db->do(q{ALTER FOREIGN TABLE spelled OPTIONS (write_mode 'through')});
	is(state_of($db, q{WITH one AS (INSERT INTO spelled VALUES ('both', '1')) INSERT INTO t VALUES ('both', '2')}),
		'55006', '... whatever the mode of the second');
	is($after->($change, 'TABLE another'), 'a,old', 'a table of that name in another cluster is read');
	is($after->($_, 'TABLE same'), 'a,old', "and so is this one after: $_")
		for 'SELECT FROM t FOR UPDATE', "SAVEPOINT s; $change; ROLLBACK TO s";
};

subtest "a small INSERT does not overwrite another program's row" => sub {
	my $gate = HTableGate->for_sandbox;
	$gate->watch(qw(Multi Mutate));
	$t->make_server($db, 'gated', hosts => $gate->hosts);
	declare('gated', 'gated');
	for my $rows (1, 8)
	{
		my $has_put;
		my ($state) = $gate->run($db, "INSERT INTO gated SELECT '$rows-' || i, 'mine' FROM generate_series(1, $rows) i",
			sub { $t->htool(put($table, "$rows-1", 'd', 'v', 'theirs')) if $_[3] =~ /mine/ && !$has_put++; return });
		is(outcome($db, "SELECT v FROM t WHERE k = '$rows-1'"), 'theirs', "of $rows rows: the other row stays");
		like($state, qr/^(?:40001|40003|23505)$/, '... and the COMMIT fails');
	}
};

subtest "a counter's conflict with another program names mode through" => sub {
	declare('counter', 'hbase', q{n bigint OPTIONS (encoding 'binary'), v text});
	$db->do(q{INSERT INTO counter VALUES ('n', 0, 'x')});
	for ([ 'n = n + 1', 'n', "\0" x 7 . "\5", 1 ], [ q{v = v || 'x'}, 'v', 'y', 0 ])
	{
		my ($assignment, $column, $value, $is_counter) = @$_;
		$db->do("BEGIN; UPDATE counter SET $assignment WHERE k = 'n'");
		$t->htool(put($table, 'n', 'd', $column, $value));
		is(state_of($db, 'COMMIT') . ($db->errstr =~ /write_mode 'through'/ ? 1 : 0), "40001$is_counter", $assignment);
	}
};

subtest 'a load of history keeps its versions, or is refused' => sub {
	for ([ 1, 1 ], [ 5, 'SQLSTATE 0A000' ])
	{
		my ($versions, $expected) = @$_;
		my $name = $t->table("keeps_$versions");
		$t->htool("create\t$name\td,VERSIONS=$versions");
		$db->do("CREATE FOREIGN TABLE $name (k text, at bigint OPTIONS (column ':timestamp'), v text) SERVER hbase"
			. q{ OPTIONS (family 'd', key 'k', insert_mode 'upsert')});
		is(outcome($db, "INSERT INTO $name VALUES ('j', 9, 'a'), ('j', 9, 'b'), ('k', 23, 'a');"
			. " INSERT INTO $name VALUES ('k', 40, 'b')"), $expected, "two timestamps of one key, VERSIONS $versions");
	}
	my $name = $t->table('keeps_5');
	is(outcome($db, "INSERT INTO $name VALUES $_"), 'SQLSTATE 0A000', "a timestamp beside none: $_")
		for q{('m', 10, 'a'), ('m', NULL, 'b')}, q{('m', NULL, 'b'), ('m', 10, 'a')},
		q{('m', 9000000000000, 'a'), ('m', NULL, 'b')};
	$db->do("CREATE FOREIGN TABLE other_column (k text, at bigint OPTIONS (column ':timestamp'), w text) SERVER hbase"
		. " OPTIONS (table_name '$name', family 'd', key 'k', insert_mode 'upsert')");
	is(state_of($db, "INSERT INTO $name VALUES ('p', 10, 'a'); INSERT INTO other_column VALUES ('p', NULL, 'b')"
		. " RETURNING at; INSERT INTO $name VALUES ('p', NULL, 'c')"), '0A000', '... also with RETURNING in between');
	is(state_of($db, $_), '', "no version is lost by: $_")
		for "INSERT INTO $name VALUES ('q', 10, 'a')",
		"UPDATE $name SET v = 'b' WHERE k = 'q' RETURNING at; INSERT INTO $name VALUES ('q', NULL, 'c')",
		"INSERT INTO $name VALUES ('n', 10, 'a'); INSERT INTO other_column VALUES ('n', 20, 'b')",
		"INSERT INTO $name VALUES ('o', NULL, 'a') RETURNING at; INSERT INTO $name VALUES ('o', NULL, 'b')";
};

subtest 'a large COMMIT asks once whether the range of its keys is empty' => sub {
	my $name = $t->table('loaded');
	$t->htool("create\t$name\td");
	$db->do("CREATE FOREIGN TABLE $name (k text, v text) SERVER hbase"
		. q{ OPTIONS (family 'd', key 'k', insert_mode 'upsert')});
	my $load = sub {
		my ($prefix, $switch) = @_;
		my $before = rpcs_so_far($db);
		$db->do("BEGIN; SET LOCAL htable_fdw.enable_range_filter = $switch;"
			. " INSERT INTO $name SELECT '$prefix' || i, 'new' FROM generate_series(1000, 8999) AS i; COMMIT");
		return rpcs_so_far($db) - $before;
	};
	$load->('a', 'on');
	cmp_ok($load->('b', 'on'), '<', $load->('c', 'off') - 2, 'that saves RPCs');
	my $future = (time + 3600) * 1000;
	$t->htool(put($name, 'd8999', 'd', 'v', 'old', $future), "delete\t$name\te1000\td\t-\t$future");
	$load->($_, 'on') for qw(d e);
	is(outcome($db, "SELECT count(*) FROM $name WHERE v = 'new'"), 40_000, 'no later cell or marker hides a row');
};

subtest 'times are right or refused' => sub {
	is(state_of($db, q{SET LOCAL htable_fdw.as_of = '2024-06-01 00:00Z'; TABLE t}), '0A000',
		'a past that HBase does not keep');
	$t->htool(put($table, 'us', 'd', 'v', 'x', 1_700_000_000_000_000));
	declare('timed', 'hbase', q{v text, at timestamptz OPTIONS (column ':timestamp')});
	$db->do(q{BEGIN; DECLARE c CURSOR FOR SELECT at FROM timed WHERE k >= 'us'});
	is(state_of($db, 'FETCH c'), '22008', 'a time in microseconds, before its row is returned');
	like($db->errstr, qr/CONTEXT: .*row key "us"/, '... and the error names that row');
	$db->do('ROLLBACK');
	declare('counted', 'hbase', q{since timestamptz OPTIONS (encoding 'binary')});
	is(state_of($db, $_), '22008', "such a time cannot be written: $_")
		for q{INSERT INTO timed VALUES ('far', 'x', '55840-01-01')}, q{INSERT INTO counted VALUES ('f', '55840-01-01')},
		q{UPDATE counted SET since = '55840-01-01' WHERE k = 'a'};
	like(messages_of($db, 'ANALYZE timed'), qr/^WARNING.*after the year 9999/, '... of which ANALYZE only warns');
};

subtest 'an import finds rare columns' => sub {
	my $sparse = $t->table('sparse');
	$t->htool("create\t$sparse\td", (map { put($sparse, "k$_", 'd', 'v', 'x') } 1000 .. 2999),
		put($sparse, 'k2345', 'd', 'rare', 'found'));
	$db->do(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($sparse) FROM SERVER hbase INTO public});
	is(outcome($db, "SELECT max(rare) FROM $sparse"), 'found', 'a cell that one row of 2000 has');
};

$t->finish;
done_testing();
