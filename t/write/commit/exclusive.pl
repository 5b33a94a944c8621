# exclusive.pl - COMMIT writes an exclusive table without conditions,
# and no writer of this server loses an update by that.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableBulk;
use HTableGate;
use HTableLiar;
use HTableTest qw(create_extension explain_text explain_values how_many messages_of put release_is_before
	sqlstate_of wait_for);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('exclusive');
my ($db, $other, $watcher) = map { $t->connect } 1 .. 3;
my $gate = HTableGate->for_sandbox;
my $columns = q{k text OPTIONS (column ':key') COLLATE "C", n bigint OPTIONS (encoding 'binary'), v text};
my $exclusive = q{write_mode 'transaction', exclusive 'true'};
my $future = (time + 3600) * 1000;
my ($table, $key, $case);
$t->make_server($db, 'gated', hosts => $gate->hosts, release_is_before('2.3') ? (weak_write_check => 'off') : ());
# This server shares no row locks with the others, since it seems to lead to another cluster.
$t->htool(HTableLiar::other_cluster('/tap_exclusive', 'spelled'));
$t->make_server($db, 'spelled', znode_parent => '/tap_exclusive');
HTableBulk::use_staging($db, 'hbase');
$gate->watch(qw(ExecService Multi Mutate Get Scan));

$t->{guard}->do($_) for 'DROP DATABASE IF EXISTS tap_exclusive_neighbor WITH (FORCE)',
	'CREATE DATABASE tap_exclusive_neighbor TEMPLATE template0';
my $neighbor = $t->connect(database => 'tap_exclusive_neighbor');
create_extension($neighbor);
$t->make_server($neighbor, 'hbase');

sub declare
{
	my ($session, $name, $server, $options, $more) = @_;
	return $session->do("DROP FOREIGN TABLE IF EXISTS $name; CREATE FOREIGN TABLE $name ($columns" . ($more // '')
		. ") SERVER $server OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', $options)");
}

# In SQL, "@" stands for the prefix of a case's row keys.  Each case begins with the rows @a and @b.
sub sql { return $_[0] =~ s/@/$key/gr }
sub rows { return outcome($watcher, sql(q{SELECT right(k, 1), n, v FROM shared WHERE k LIKE '@%'})) }

sub begin_case
{
	$key = 'key' . ++$case . '.';
	return $watcher->do(sql(q{INSERT INTO shared VALUES ('@a', 1, 'old'), ('@b', 1, 'old')}));
}

# Returns whether an RPC writes a row of the current test case.  A read names each row key once, whereas a write repeats
# it in its cells, or in the coprocessor call.  Requests that test the server's release have no cell.
sub is_write
{
	my ($method, $request) = @_;
	my %times;
	return $method =~ /Multi|Mutate|ExecService/ && $request =~ /\x02cf/
		&& grep { ++$times{$_} > 1 } $request =~ /\Q$key\E(\w)/g;
}

# Runs SQL through the proxy $gate, and calls $before_write before the first writing RPC.  Returns the SQLSTATE, and a
# letter for each RPC: r for a read, w for an unconditional write, and c for a conditional one.  Probes get none, since
# they depend on the time since the last one.
sub run
{
	my ($sql, $before_write) = @_;
	my $calls = '';
	my ($state) = $gate->run($db, sql($sql), sub {
		my ($method, undef, undef, $request) = @_;
		return if $request =~ /may this be written/ || ($method eq 'Multi' && $request !~ /\Q$key\E/);
		$calls .= !is_write($method, $request) ? 'r' : $request =~ /Comparator|Filter/ ? 'c' : 'w';
		return $before_write && $calls =~ /^r*[wc]$/ ? $before_write->() : undef;
	});
	return wantarray ? ($state, $calls) : $state;
}

sub set_mvcc
{
	my ($value) = @_;
	my $change = $value ? "ADD mvcc '$value'" : 'DROP mvcc';
	$watcher->do(join ';', map {"ALTER SERVER $_ OPTIONS ($change)"} qw(hbase gated spelled));
	# The new connection repeats its first requests.
	begin_case();
	return run(q{UPDATE t SET n = 2 WHERE k = '@a'});
}

sub start { my ($session, $sql) = @_; return $session->do(sql($sql), { pg_async => PG_ASYNC }) }
sub result { my ($session) = @_; return sqlstate_of($session, sub { $session->pg_result }) }

sub waits_for
{
	my ($waiter, $holder) = @_;
	return wait_for(30,
		sub { $watcher->selectrow_array("SELECT $holder->{pg_pid} = ANY (pg_blocking_pids($waiter->{pg_pid}))") });
}

my $add = q{UPDATE t SET n = n + 1 WHERE k IN ('@a', '@b')};
my $add_one = q{UPDATE t SET n = n + 1 WHERE k = '@a'};
my @statements = (
	[ q{INSERT INTO t VALUES ('@c', 3), ('@d', 4)}, 'a,1,old; b,1,old; c,3,NULL; d,4,NULL' ],
	[ $add, 'a,2,old; b,2,old' ],
	[ q{UPDATE t SET v = NULL, n = 5 WHERE k LIKE '@%'}, 'a,5,NULL; b,5,NULL' ],
	[ q{DELETE FROM t WHERE k LIKE '@%'}, '' ],
	[ q{DELETE FROM t WHERE k LIKE '@%'; INSERT INTO t VALUES ('@a', 7)}, 'a,7,NULL' ],
	[ q{UPDATE t SET k = '@z' WHERE k = '@a'}, 'b,1,old; z,1,old' ],
	[ q{INSERT INTO t VALUES ('@a', 2), ('@c', 3) ON CONFLICT (k) DO UPDATE SET n = t.n + excluded.n},
		'a,3,old; b,1,old; c,3,NULL' ],
	[ q{INSERT INTO t VALUES ('@a', 2), ('@c', 3) ON CONFLICT (k) DO UPDATE SET n = excluded.n, v = excluded.v},
		'a,2,NULL; b,1,old; c,3,NULL' ],
	[ q{MERGE INTO parent p USING (VALUES ('@a'), ('@c')) s (k) ON p.k = s.k WHEN MATCHED THEN UPDATE SET n = p.n + 1
		WHEN NOT MATCHED THEN INSERT VALUES (s.k, 9)}, 'a,2,old; b,1,old; c,9,NULL' ],
	[ q{COPY parent (k) FROM PROGRAM 'echo @c; echo @d'}, 'a,1,old; b,1,old; c,NULL,NULL; d,NULL,NULL' ],
	[ q{SELECT FROM t WHERE k = '@b' FOR UPDATE; } . $add_one, 'a,2,old; b,1,old' ]);
my @single = (
	[ $add_one, 'a,2,old; b,1,old' ],
	[ q{UPDATE t SET v = NULL WHERE k = '@a'}, 'a,1,NULL; b,1,old' ],
	[ q{DELETE FROM t WHERE k = '@a'}, 'b,1,old' ],
	[ q{INSERT INTO t VALUES ('@c', 3)}, 'a,1,old; b,1,old; c,3,NULL' ],
	[ q{BEGIN; INSERT INTO t VALUES ('@c', 3); COMMIT}, 'a,1,old; b,1,old; c,3,NULL' ]);
sub short { return substr $_[0] =~ s/\s+/ /gr, 0, 110 }

for my $kind (qw(plain atomic))
{
	$table = $t->table($kind);
	$t->htool("create\t$table\tcf,VERSIONS=10\tm",
		$kind eq 'atomic' ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	$db->do('DROP TABLE IF EXISTS parent');
	declare($db, @$_) for [ t => gated => $exclusive ], [ part => gated => $exclusive ],
		[ direct => hbase => $exclusive ], [ spelled => spelled => $exclusive ],
		[ shared => hbase => "write_mode 'transaction'" ], [ loaded => hbase => "write_mode 'bulk'" ],
		[ through => hbase => "write_mode 'through', exclusive 'true'" ],
		[ history => hbase => "$exclusive, shape 'versions'", q{, at bigint OPTIONS (column ':timestamp')} ];
	declare($neighbor, shared => hbase => "write_mode 'transaction'");
	begin_case();
	run('CREATE TABLE parent (LIKE t) PARTITION BY RANGE (k);'
		. ' ALTER TABLE parent ATTACH PARTITION part FOR VALUES FROM (MINVALUE) TO (MAXVALUE)');
	run($add);

	# ---- what is sent ----

	for (@statements)
	{
		my ($sql, $wanted) = @$_;
		begin_case();
		like(join(' ', run($sql), rows()), qr/^ r+w \Q$wanted\E$/,
			"$kind table: no condition is sent for " . short($sql));
		next if release_is_before('2.3');
		begin_case();
		like(join(' ', run("SET LOCAL htable_fdw.enable_exclusive = off; $sql"), rows()), qr/^ r+c \Q$wanted\E$/,
			'... and with the switch off it has the same result');
	}
	for (release_is_before('2.3') ? () : @single)
	{
		my ($sql, $wanted) = @$_;
		begin_case();
		like(join(' ', run($sql), rows()), qr/^ rr?w \Q$wanted\E$/, "$kind table: three RPCs do for $sql");
		set_mvcc('off');
		begin_case();
		like(join(' ', run($sql), rows()), qr/^ rr?w \Q$wanted\E$/, '... also without mvcc');
		set_mvcc();
	}

	# ---- lost requests and responses ----

	for my $lost (qw(request answer))
	{
		for (@statements[ 0 .. 5 ], @single)
		{
			my ($sql, $wanted) = @$_;
			begin_case();
			is(run($sql, sub { $lost }) . rows(), $wanted, "$kind table: a lost $lost does not fail " . short($sql));
			next if $lost ne 'request';
			$watcher->do(sql(q{DELETE FROM direct WHERE k LIKE '@%'}));
			$gate->deliver_lost_request;
			is(rows(), '', '... and its late arrival revives no deleted row');
		}
	}
	begin_case();
	run($add, sub { 'answer' });
	is(outcome($watcher, sql(q{SELECT n FROM history WHERE k = '@a'})), '1; 2', 'a repeated write adds no version');
}

# ---- a single row that another writer has changed since it was read ----

# The option mvcc would refuse the writers in modes through and bulk.
set_mvcc('off');
for my $writer (release_is_before('2.3') ? () : qw(through spelled))
{
	for my $lost ('', qw(request answer))
	{
		begin_case();
		run("BEGIN; $add_one");
		$other->do(sql("UPDATE $writer SET n = n + 1 WHERE k = '\@a'; SELECT pg_sleep(0.005)"));
		$other->do('SELECT pg_sleep(0.005)');
		is(run('COMMIT', sub { $lost }) . ' ' . rows(), '40001 a,2,old; b,1,old',
			"an equal value from table $writer is a conflict" . ($lost && ", also after a lost $lost"));
	}
}

begin_case();
run(q{BEGIN; INSERT INTO t VALUES ('@c', 3)});
declare($other, timed => hbase => "write_mode 'through', insert_mode 'upsert'",
	q{, at bigint OPTIONS (column ':timestamp')});
$other->do(sql($_)) for "INSERT INTO timed VALUES ('\@c', 0, NULL, $future)", q{DELETE FROM through WHERE k = '@c'};
is(run('COMMIT') . rows(), 'a,1,old; b,1,old; c,3,NULL', 'no delete marker of mode through hides a single new row');

# ---- other writers of this server ----

for ([ 'mode through', $other, q{UPDATE through SET n = n + 10 WHERE k = '@a'}, ' a,12,old' ],
	[ 'a bulk load', $other, q{INSERT INTO loaded (k, n) VALUES ('@a', 50)}, ' a,50,old' ],
	[ 'a foreign table without the option', $other, q{UPDATE shared SET n = n + 10 WHERE k = '@a'}, ' a,12,old' ],
	[ 'another database', $neighbor, q{UPDATE shared SET n = n + 10 WHERE k = '@a'}, ' a,12,old' ],
	[ 'a server with other row locks', $other, q{UPDATE spelled SET n = n + 10 WHERE k = '@a'}, '40001 a,2,old' ])
{
	my ($name, $session, $sql, $wanted) = @$_;
	my $waits;
	begin_case();
	is(run($add, sub { start($session, $sql); $waits = waits_for($session, $db); return }) . $waits,
		'1', "$name waits for a COMMIT between its lookup and its write");
	is(result($session) . ' ' . rows(), "$wanted; b,2,old", '... and no update is lost');
}

begin_case();
my $beside;
run($add, sub { $beside = outcome($other, sql(q{INSERT INTO direct VALUES ('@c', 3), ('@d', 4)})); return });
is($beside, 2, 'COMMITs of other rows run beside each other');

$db->do("CREATE OR REPLACE FUNCTION pause() RETURNS int LANGUAGE sql AS 'SELECT pg_advisory_xact_lock(1); SELECT 10'");
my $long = q{UPDATE through SET n = n + pause(), v = v WHERE k = '@b'};
begin_case();
$watcher->do('SELECT pg_advisory_lock(1)');
start($other, $long);
waits_for($other, $watcher);
like(messages_of($db, sql(q{SET LOCAL lock_timeout = 50; UPDATE direct SET n = 2 WHERE k = '@a'})),
	qr/lock timeout.*waiting for other writers of HBase table "$table"/s,
	'a COMMIT that waits for mode through obeys lock_timeout');
start($db, q{UPDATE direct SET n = 3 WHERE k = '@a'});
ok(waits_for($db, $other), '... and shows in pg_blocking_pids');
start($neighbor, q{SET LOCAL htable_fdw.write_mode = through; UPDATE shared SET n = n * 2 WHERE k = '@a'});
ok(waits_for($neighbor, $db), '... and later writers queue behind it');
$watcher->do('SELECT pg_advisory_unlock(1)');
is(join('', map { result($_) } $other, $db, $neighbor) . rows(), 'a,6,old; b,11,old',
	'... and all succeed in that order');

# Two sessions write two HBase tables in opposite order; each uses the option "exclusive" for only one of them.
$table = $t->table('plain');
declare($db, @$_) for [ direct_2 => hbase => $exclusive ], [ shared_2 => hbase => "write_mode 'transaction'" ];
$table = $t->table('atomic');
begin_case();
start($_->[0], "DO \$\$BEGIN FOR i IN 1 .. 100 LOOP INSERT INTO $_->[1] VALUES ('\@$_->[1]' || i), ('\@$_->[1]+' || i);"
	. " INSERT INTO $_->[2] VALUES ('\@$_->[2]' || i); COMMIT; END LOOP; END\$\$")
	for [ $db, qw(direct shared_2) ], [ $other, qw(direct_2 shared) ];
is(result($db) . result($other), '', 'COMMITs with opposite table locks cause no deadlock');

# ---- other programs write, although the table is declared exclusive ----

set_mvcc();

sub outside { my ($row, $n, $time) = @_; return $t->htool(put($table, sql($row), 'cf', 'n', pack('q>', $n), $time)) }

begin_case();
run("BEGIN; $add");
outside('@b', 9);
is(run('COMMIT') . ' ' . rows(), '40001 a,1,old; b,9,old', "another program's change before COMMIT is a conflict");
begin_case();
outside('@b', 9, $future);
is(run($add) . rows(), 'a,2,old; b,10,old', 'COMMIT writes above its cell of the future');
begin_case();
is(run($add, sub { $other->do('SELECT pg_sleep(0.005)'); outside('@b', 9); return }) . rows(), 'a,2,old; b,9,old',
	'its Put after the lookup counts as later');

# ---- what prevents exclusive writes ----

sub explained
{
	my ($name) = @_;
	my $plan = explain_text($other, "DELETE FROM $name");
	return join ': ', map { explain_values($plan, $_) } 'Write Mode', 'No Exclusive Write';
}

is(explained('direct'), 'transaction, exclusive', 'EXPLAIN shows the option');
like(explain_text($other, q{UPDATE direct SET n = 1 WHERE k = 'a'}, 'COSTS OFF'),
	qr/Write Mode: transaction, exclusive/, '... also of a direct UPDATE');
is(explained('shared'), 'transaction', '... and nothing without it');
like(explained('through'), qr/^through: The write mode is not/, 'it needs mode transaction');
like(explained('history'), qr/^transaction: .*shape "row"/, '... and shape row');

if (!release_is_before('2.3'))
{
	declare($db, part_shared => gated => "write_mode 'transaction'");
	begin_case();
	like(join(' ', run("$add; INSERT INTO part_shared VALUES ('\@c')")), qr/^ r+c$/,
		'a table that the transaction also writes without the option gets conditions');
}
begin_case();
like(join(' ', run("$add; INSERT INTO direct VALUES ('\@c')"), rows()), qr/^55006 r+ a,1,old; b,1,old$/,
	'a transaction cannot write the table through a second foreign server');

begin_case();
run("BEGIN; $add");
start($other, q{ALTER FOREIGN TABLE t OPTIONS (DROP exclusive)});
waits_for($other, $db);
like(join(' ', run('COMMIT'), result($other), rows()), qr/^ r+w  a,2,old; b,2,old$/,
	'ALTER waits for the transactions that use the option');
like(join(' ', run($add)), qr/^ r+c$/, '... and later ones have conditions') if !release_is_before('2.3');

$table = $t->table('ordered');
$db->do(qq{SELECT htable_create_table('hbase', '$table', '{"cf": {"NEW_VERSION_BEHAVIOR": true}}')});
declare($db, t => gated => $exclusive);
declare($db, ordered => hbase => $exclusive);
like(explained('ordered'), qr/^transaction: .*NEW_VERSION_BEHAVIOR/,
	'a family with NEW_VERSION_BEHAVIOR is an obstacle');
like(join(' ', run(q{INSERT INTO t VALUES ('@c'), ('@d')})), qr/^ r+c+$/, '... also for COMMIT');
like(join(' ', run(q{UPDATE t SET n = 1 WHERE k = '@c'})), qr/^ r+c$/, '... even of a single row');

# ---- large transactions ----

for my $count (12_000, how_many('HTABLE_TEST_BEYOND_LOCKS', 0, 1) ? 200_001 : ())
{
	$table = $t->table("rows_$count");
	$t->htool("create\t$table\tcf");
	declare($db, @$_) for [ t => gated => $exclusive ], [ spelled => spelled => $exclusive ];
	my ($has_waited, $conditions, $mode) = (0, 0);
	my ($state) = $gate->run($db,
		"INSERT INTO t SELECT to_char(i, 'FM000000'), i, 'large' FROM generate_series(1, $count) i", sub {
			return if $_[3] !~ /large/;
			$conditions += $_[3] =~ /Comparator/;
			return if $has_waited;
			$mode = $watcher->selectrow_array("SELECT mode FROM pg_locks"
				. " WHERE pid = $db->{pg_pid} AND locktype = 'advisory' AND objsubid = 9");
			start($other, "INSERT INTO spelled VALUES (to_char($count, 'FM000000'), 0)");
			$has_waited = waits_for($other, $db);
			return 'answer';
		});
	is("$state$conditions $mode", $count > 200_000 ? '0 ExclusiveLock' : '0 ShareLock',
		"$count rows are written without conditions, despite a lost answer");
	is(result($other) . ' ' . outcome($other, 'SELECT count(*), sum(n) FROM spelled'),
		"23505 $count," . $count * ($count + 1) / 2, '... and a writer of their last key waits');
	$other->do('UPDATE spelled SET n = n + 1');
	is(outcome($other, 'DELETE FROM spelled') . ' ' . outcome($other, 'SELECT count(*) FROM spelled'),
		"$count 0", '... and a DELETE removes all their versions');
}

# Rolled-back rows still count toward the size of the write buffer until it spills to disk, here during COMMIT.
if (how_many('HTABLE_TEST_BEYOND_LOCKS', 0, 1))
{
	my $has_waited;
	run(q{BEGIN; INSERT INTO t SELECT to_char(i, 'FM000000'), i, 'large' FROM generate_series(1, 199990) i;
		SAVEPOINT s; INSERT INTO t SELECT 'gone' || i FROM generate_series(1, 20) i; ROLLBACK TO s});
	$gate->run($db, 'COMMIT', sub {
		return if $_[3] !~ /large/ || defined $has_waited;
		start($other, q{INSERT INTO spelled VALUES ('199990', 0)});
		$has_waited = waits_for($other, $db) // 0;
		return;
	});
	is("$has_waited " . result($other), '1 23505',
		'a COMMIT near the limit of row locks has either those or the whole table');
}

$_->disconnect for $db, $other, $watcher, $neighbor;
$t->{guard}->do('DROP DATABASE tap_exclusive_neighbor WITH (FORCE)');
$t->finish;
done_testing;
