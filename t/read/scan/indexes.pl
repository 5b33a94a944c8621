# indexes.pl - a scan by an application's index gives the rows of a local table, and reads only the candidates.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('indexes');
my $db = $t->connect;
my ($rows, $entries) = map { $t->table($_) } qw(rows entries);
my $columns = 'id int NOT NULL, customer int, name text COLLATE "C", note text';
my $common = q{family 'f', row_marker 'f:m', write_mode 'transaction'};
$db->do($_) for 'SET max_parallel_workers_per_gather = 0',
	(map { qq{SELECT htable_create_table('hbase', '$_', '{"f": {"versions": 5, "keep_deleted_cells": true}}',}
		. qq{ split_keys => '{n}')} } $rows, $entries),
	"CREATE TABLE near ($columns)",
	q{INSERT INTO near SELECT i, nullif(i % 300, 0), 'n' || nullif(i % 700, 0), 'x' FROM generate_series(1, 3000) AS i},
	"CREATE FOREIGN TABLE far ($columns)"
	. " SERVER hbase OPTIONS (table_name '$rows', key 'id', encoding 'binary', $common,"
	. q{ use_remote_estimate 'off', indexes 'by_customer, by_name')},
	"CREATE FOREIGN TABLE plain ($columns)"
		. " SERVER hbase OPTIONS (table_name '$rows', key 'id', encoding 'binary', $common)",
	"CREATE FOREIGN TABLE by_customer (id int, customer numeric)"
	. " SERVER hbase OPTIONS (table_name '$entries', key_prefix 'c', key 'customer, id', encoding 'ordered', $common)",
	q{CREATE FOREIGN TABLE by_name (name text OPTIONS (column ':key', terminator '\x00'), customer bigint,}
	. q{ id int) SERVER hbase}
	. " OPTIONS (table_name '$entries', key_prefix 'n', key 'name, customer, id', encoding 'binary', $common)",
	'INSERT INTO plain TABLE near', 'INSERT INTO by_customer SELECT id, customer FROM near WHERE customer IS NOT NULL',
	'INSERT INTO by_name SELECT name, customer, id FROM near WHERE name IS NOT NULL AND customer IS NOT NULL',
	'CREATE TABLE wanted AS SELECT nullif(i % 40, 0) AS c FROM generate_series(1, 50) AS i', 'ANALYZE wanted';

sub far_plan { my ($sql) = @_; return plan_of($db, $sql =~ s/\{T\}/far/gr) }

# Returns the name of the index that a query uses, or the reason why it uses none, or 'scan'.
sub search_of
{
	my ($sql) = @_;
	my $plan = far_plan($sql);
	return $plan =~ /Index Not Used: (.*)/ ? $1 : $plan =~ /found by index (\w+)/ ? $1 : 'scan';
}

sub same
{
	my ($sql, $search, $name) = @_;
	my ($far, $near) = map { outcome($db, $sql =~ s/\{T\}/$_/gr) } qw(far near);
	return is_deeply([ search_of($sql), $far ], [ $search, $near ], $name // $sql);
}

sub rolled_back { my ($sql, $code) = @_; $db->do('BEGIN'); $db->do($sql); $code->(); $db->do('ROLLBACK'); return }

my $one = 'SELECT * FROM {T} WHERE customer = 7';
my $join = 'SELECT c, t.* FROM wanted LEFT JOIN {T} AS t ON customer = c';

# ---- reading ----

far_plan($one);    # The regions of an earlier run may be cached.
like(far_plan($one), qr/HBase RPCs: 2\s+HBase Rows: 20\n/, 'ten rows take two RPCs and ten entries, before ANALYZE');
like(far_plan($join), qr/HBase RPCs: \d\n/, 'a join looks its rows up in batches');
$db->do('INSERT INTO by_customer VALUES (8, 7), (7, 8), (9999, 7)');
same("SELECT * FROM {T} WHERE $_", 'by_customer') for 'customer = 7', 'customer IN (7, 8, NULL)',
	'customer BETWEEN 6.5 AND 9', 'customer = 1000', 'customer = 7 AND id > 1000', 'customer = 7 OR customer = 9',
	'customer = 7 ORDER BY id DESC LIMIT 2', 'customer = (SELECT 7) FOR UPDATE';
same(q{SELECT * FROM {T} WHERE name LIKE 'n30%' AND customer <> 1}, 'by_name');
same($_, 'by_customer') for $join, 'SELECT count(*) FROM {T} WHERE customer = 7',
	'SELECT customer FROM {T} WHERE customer = 7 LIMIT 1',
	'SELECT c, (SELECT sum(id) FROM {T} WHERE customer = c) FROM wanted',
	"$one UNION ALL SELECT * FROM {T} WHERE customer = 8",
	'SELECT c FROM wanted WHERE NOT EXISTS (SELECT FROM {T} WHERE customer = c * 10 AND note = c::text)';
same("SELECT * FROM {T} WHERE $_", 'scan', "NULLs have no entries: $_")
	for 'customer IS NULL', 'customer = 7 OR customer IS NULL', q{name = 'n300'};
same("SELECT * FROM {T} WHERE $_", 'scan') for 'customer > 7', 'customer = 7 AND id = 7';

rolled_back(join(q{;}, map { "UPDATE $_ SET customer = 1007 - customer WHERE id = 7;"
	. " UPDATE $_ SET customer = 7 WHERE id = 9; DELETE FROM $_ WHERE id = 307" } qw(plain near)),
	sub {
		same($_, 'by_customer', "uncommitted changes: $_") for $one, $join, 'SELECT * FROM {T} WHERE customer = 1000';
	});

# Simulate an index entry that moves behind a running scan: to the scan it looks deleted.
$db->do('DELETE FROM by_customer WHERE customer = 100');
same("SELECT * FROM {T} WHERE customer $_", 'by_customer', "a moving entry is found: $_")
	for 'BETWEEN 99 AND 101', 'IN (99, 100)';

rolled_back('CREATE TABLE parent (note text, name text COLLATE "C", customer int, id int NOT NULL)'
		. ' PARTITION BY RANGE (id);'
		. q{ ALTER TABLE parent ATTACH PARTITION far DEFAULT},
	sub { is(search_of($_ =~ s/\{T\}/parent/r), 'by_customer', "a partition uses its index: $_") for $one, $join });

rolled_back("CREATE TABLE p ($columns) PARTITION BY LIST (note);"
		. " ALTER TABLE p ATTACH PARTITION far FOR VALUES IN ('x');"
		. q{ CREATE TABLE q (note text, c int) PARTITION BY LIST (note);}
		. q{ CREATE TABLE qx PARTITION OF q FOR VALUES IN ('x');}
		. q{ CREATE TABLE py PARTITION OF p FOR VALUES IN ('y'); CREATE TABLE qy PARTITION OF q FOR VALUES IN ('y');}
		. q{ INSERT INTO q VALUES ('x', 7), ('x', 8); INSERT INTO q SELECT 'y', generate_series(1, 9999);}
		. q{ ANALYZE q; SET enable_partitionwise_join = on}, sub {
	my $sql = 'SELECT count(*) FROM q JOIN p ON p.note = q.note AND customer = c';
	is(search_of($sql) . outcome($db, $sql), 'by_customer20', 'also in a partitionwise join');
});
same('SELECT sum((SELECT sum(id) FROM {T} WHERE customer = c)) FROM generate_series(101, 2000) AS c',
	'One scan has read the rows for all executions.');
rolled_back(q{SET max_parallel_workers_per_gather = 1; SELECT set_config(name, 'on', true) FROM pg_settings}
	. q{ WHERE name IN ('force_parallel_mode', 'debug_parallel_query')},
	sub { same($_, 'by_customer', "in a worker: $_") for $one, $join });
rolled_back(q{ALTER FOREIGN TABLE far OPTIONS (async_capable 'on')}, sub {
	my $sql = 'SELECT * FROM (TABLE {T} UNION ALL TABLE {T}) AS u WHERE customer = 7';
	like(far_plan($sql), qr/Async Foreign Scan/, 'a scan by an index may be asynchronous');
	same($sql, 'by_customer');
});

my $other = $t->connect;
$db->do('BEGIN; DECLARE locking CURSOR FOR SELECT id FROM far WHERE customer = 200 ORDER BY id FOR UPDATE;'
	. ' FETCH locking');
$other->do("UPDATE $_ SET customer = NULL WHERE id > 500 AND customer = 200; UPDATE $_ SET note = 'y' WHERE id = 500")
	for qw(plain near);
is(outcome($db, 'FETCH ALL locking'), 500, 'FOR UPDATE rechecks rows that have changed');
$db->do('ROLLBACK');
$other->disconnect;

# ---- reading only the first entries ----

my $lowest = 'SELECT customer FROM {T} WHERE customer > 20 ORDER BY customer DESC LIMIT 5';
like(far_plan($lowest), qr/Index Batches: in the order.*HBase Rows: 14\n/s, 'an index serves ORDER BY with LIMIT');
same($_, 'by_customer') for $lowest, 'SELECT max(customer) FROM {T}';
unlike(far_plan($lowest =~ s/LIMIT 5/$_/r), qr/Index Batches: in/, "not with $_")
	for 'FETCH FIRST 5 ROWS WITH TIES', 'LIMIT 5 FOR UPDATE';
same('SELECT customer FROM {T} ORDER BY customer DESC LIMIT 5', 'scan', 'nor if NULLs, which it lacks, may come first');
like(far_plan('SELECT * FROM {T} WHERE customer BETWEEN 20 AND 250 LIMIT 5'), qr/HBase Rows: 105\n/,
	'a LIMIT without an order takes one batch of entries');
like(far_plan('SELECT * FROM {T} WHERE customer BETWEEN 20 AND 50 LIMIT 2000'), qr/HBase Ranges: 310\n/,
	'which covers the LIMIT, so that a loop over the rows does not meet its own writes');
rolled_back('SET htable_fdw.enable_index_batches = off',
	sub { unlike(far_plan($lowest), qr/Index Batches/, 'the switch keeps batches from plans') });

like(far_plan("SELECT FROM generate_series(1, 5) AS c WHERE $_"), qr/Keys per Batch: 5\n/,
	"EXISTS keeps its batch unless giving it up helps: $_")
	for 'EXISTS (SELECT FROM {T} WHERE customer BETWEEN c * 10 AND c * 10 + 6)',
	q{NOT EXISTS (SELECT FROM {T} WHERE customer BETWEEN c * 20 AND c * 20 + 15 AND note = 'none')};

# ---- falling back ----

same(q{SELECT * FROM {T} WHERE customer BETWEEN 1 AND 250 AND name BETWEEN 'n30' AND 'n301'},
	'Another index lists fewer rows.');
same('SELECT * FROM {T} WHERE customer BETWEEN 1 AND 250 AND id > 2950', 'The index lists too many rows.');

$db->do("PREPARE one_$_ AS " . $one =~ s/\{T\}/$_/r . "; PREPARE join_$_ AS " . $join =~ s/\{T\}/$_/r) for qw(far near);
my $wide = 'SELECT count(*), sum(id) FROM {T} WHERE customer BETWEEN 1 AND 250';
rolled_back(q{SET work_mem = '64kB'}, sub {
	same($wide, 'The row keys exceed work_mem.');
	same('SELECT sum(id) FROM generate_series(101, 250) AS c JOIN {T} ON customer = c', 'by_customer',
		'a join takes smaller batches instead');
	$db->do(q{ALTER FOREIGN TABLE far OPTIONS (full_scan 'error')});
	same($one, 'by_customer', 'a scan by an index is no full scan');
	same($lowest, 'by_customer', 'nor are its first entries');
	is(outcome($db, "SAVEPOINT s; SELECT max(customer) FROM far WHERE note = 'none'"), 'SQLSTATE 0A000',
		'but a search through all of them is');
	$db->do('ROLLBACK TO s');
	is(outcome($db, $wide =~ s/\{T\}/far/r), 'SQLSTATE 0A000', 'and so is a fallback');
});
same("EXECUTE ${_}_{T}", 'by_customer') for qw(one join);
rolled_back('SET htable_fdw.enable_index = off', sub {
	same($one, 'scan', 'the switch keeps indexes from plans');
	like(search_of('EXECUTE join_far'), qr/^scan|is off/, 'and from cached plans');
	is(outcome($db, 'EXECUTE join_far'), outcome($db, 'EXECUTE join_near'), 'whose joins keep their rows');
});
rolled_back(q{SET htable_fdw.as_of = '2100-01-01 00:00:00+00'}, sub {
	like(search_of($_), qr/^scan|as of a point in time/, "time travel uses no index: $_") for $one, 'EXECUTE one_far';
});

my %unfit = (
	'DROP FOREIGN TABLE by_customer' => 'no other foreign table',
	'ALTER TABLE by_customer RENAME TO renamed' => 'no other foreign table',
	'ALTER TABLE by_customer OWNER TO pg_monitor' => 'another owner',
	'ALTER TABLE by_customer RENAME customer TO client' => 'no cell or key column',
	'ALTER FOREIGN TABLE by_customer ALTER customer TYPE text' => 'of type text',
	q{ALTER FOREIGN TABLE by_customer OPTIONS (SET key 'customer')} => 'lacks the table');
for my $change (sort keys %unfit)
{
	$db->do('DISCARD PLANS; EXECUTE one_far');
	rolled_back($change, sub {
		my $warnings = q{};
		local $db->{PrintWarn} = 1;
		local $SIG{__WARN__} = sub { $warnings .= shift };
		same('EXECUTE one_{T}', 'scan', "a cached plan scans after $change");
		like($warnings, qr/index "by_customer" .* is not used\nDETAIL: .*$unfit{$change}/, 'and says why');
		is(outcome($db, q{UPDATE far SET note = 'y' WHERE id = 1}), 'SQLSTATE 0A000', 'and no column can be updated');
	});
}
rolled_back(q{ALTER FOREIGN TABLE by_customer OPTIONS (SET key 'customer, id, name'), ADD name text},
	sub { same("$one AND name > ''", 'An entry of the index is malformed.') });
rolled_back('CREATE USER MAPPING FOR pg_monitor SERVER hbase; GRANT SELECT ON far, near TO pg_monitor;'
	. ' SET ROLE pg_monitor',
	sub { same($one, 'by_customer', 'a reader needs no privilege on the index') }) if !$ENV{HTABLE_KEYTABS};
is(outcome($db, q{ALTER FOREIGN TABLE far OPTIONS (SET indexes 'a,,b')}), 'SQLSTATE 22023',
	'the option is a list of names');

# ---- writing ----

for my $alias (q{jsonb OPTIONS (column 'f:')}, q{bytea OPTIONS (column 'f:name')})
{
	is(state_of($db, "ALTER FOREIGN TABLE far ADD alias $alias; UPDATE far SET alias = '{}' WHERE id = 1"),
		'0A000', "an indexed cell cannot be changed by another column: $alias");
}
is(state_of($db, $_), '0A000', "a row would lack its entry: $_")
	for 'INSERT INTO far VALUES (0, 1)',
	'UPDATE far SET customer = 1 WHERE id = 2', q{UPDATE far SET name = name || 'a'},
	'UPDATE far SET id = 0 WHERE id = 2', q{INSERT INTO far VALUES (1) ON CONFLICT (id) DO UPDATE SET note = 'y'};
same($_, 'by_customer') for q{UPDATE {T} SET note = 'z' WHERE customer = 7}, 'DELETE FROM {T} WHERE customer IN (8, 9)',
	q{UPDATE {T} SET note = 'j' FROM generate_series(20, 25) AS c WHERE customer = c};
same('TABLE {T}', 'scan', 'these have changed the right rows');

$db->do('ANALYZE far');
same($one, 'by_customer', 'after ANALYZE few rows are found by the index');
same($wide, 'scan', 'and many by a scan');

$db->do(qq{ALTER FOREIGN TABLE by_customer OPTIONS (SET table_name '${entries}_none')});
is(search_of('EXECUTE one_far'), 'The index is missing or disabled in HBase.', 'a missing HBase table means a scan');
is(outcome($db, 'EXECUTE one_far'), outcome($db, 'EXECUTE one_near'), 'with all rows');

$t->make_server($db, 'down', quorum => '127.0.0.1:1', connect_timeout => '100ms');
$db->do(q{CREATE FOREIGN TABLE lost (k int, v int)}
	. q{ SERVER down OPTIONS (key 'k', family '0', encoding 'phoenix', use_remote_estimate 'off')});
like(outcome($db, 'EXPLAIN SELECT * FROM lost WHERE v = 1'), qr/Foreign Scan/,
	q{planning does not need Phoenix's catalog});

$db->disconnect;
$t->finish;
done_testing();
