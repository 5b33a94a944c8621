# bulk_order.pl - a bulk load comes wholly before or after each other write, also if clocks differ.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableGate;
use HTableSkewed;
use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('bulk_order');
my ($db, $reader, $early) = map { $t->connect } 1 .. 3;
my $gate = HTableGate->for_sandbox;
my $table = $t->table('t');
$t->htool("create\t$table\tcf");

sub declare
{
	my ($session, $server) = @_;
	my $columns = q{k text OPTIONS (column ':key') COLLATE "C", n bigint OPTIONS (encoding 'binary'), s text};
	my $options =
		"SERVER $server OPTIONS (table_name '$table', family 'cf', insert_mode 'upsert', truncatable 'on', write_mode";
	HTableBulk::use_staging($session, $server);
	$session->do("CREATE FOREIGN TABLE ${server}_$_ ($columns) $options '$_')") for qw(bulk through transaction);
	return $session->do(
		"CREATE FOREIGN TABLE ${server}_timed ($columns, at bigint OPTIONS (column ':timestamp')) $options 'bulk')");
}

sub row { return scalar $reader->selectrow_array("SELECT (n, s)::text FROM hbase_through WHERE k = '$_[0]'") }

sub is_blocked
{
	my ($session) = @_;
	return wait_for(60, sub { $reader->selectrow_array("SELECT pg_blocking_pids($session->{pg_pid}) <> '{}'") });
}

$t->make_server($db, 'gated', hosts => $gate->hosts);
declare($db, $_) for qw(hbase gated);

# ---- writers of the same server ----

my %writes = (
	update => [ "UPDATE hbase_transaction SET n = n + 1 WHERE k = 'update'", '(101,loaded)' ],
	increment => [ "UPDATE hbase_through SET n = n + 1 WHERE k = 'increment'", '(101,loaded)' ],
	upsert => [ "INSERT INTO hbase_through VALUES ('upsert', 2, NULL)", '(2,)' ],
	delete => [ "DELETE FROM hbase_through WHERE k = 'delete'", undef ],
	load => [ "INSERT INTO hbase_bulk VALUES ('load', 2, NULL)", '(2,)' ]);
my $keys = "unnest('{early," . join(',', keys %writes) . "}'::text[])";
my %writers = map { $_ => $t->connect } keys %writes;
$early->do("BEGIN; INSERT INTO hbase_through SELECT $keys, 1, 'old';"
	. " UPDATE hbase_transaction SET n = n + 1 WHERE k = 'early'");
my ($state) = $gate->run($db, "INSERT INTO gated_bulk SELECT $keys, 100, 'loaded'", sub {
	return if $_[0] ne 'BulkLoadHFile' || $_[1] > 1;
	$early->do('COMMIT', { pg_async => PG_ASYNC });
	ok(is_blocked($early), "the COMMIT of an earlier change waits for a load's COMMIT");
	$writers{$_}->do($writes{$_}[0], { pg_async => PG_ASYNC }) for keys %writes;
	ok(is_blocked($writers{$_}), "... as does this: $_") for sort keys %writes;
	is(state_of($reader, 'SET LOCAL lock_timeout = 10; TRUNCATE hbase_through'),
		'55P03', '... and TRUNCATE, until lock_timeout');
	is(row('early'), '(1,old)', '... but no reader');
	return;
});
is($state, '', 'a load does not wait for an idle transaction that has written');
is(sqlstate_of($early, sub { $early->pg_result }) . row('early'), '40001(100,loaded)',
	'... which fails if it relied on a replaced value');
$_->pg_result for values %writers;
is(row($_), $writes{$_}[1], "the waiting $_ follows the load") for sort keys %writes;

$gate->watch(qw(Mutate Multi));
$gate->run($db, "UPDATE gated_through SET s = s || '!' WHERE k = 'early'", sub {
	return if $early->{pg_async_status};
	$early->do("INSERT INTO hbase_bulk VALUES ('early', 3, NULL)", { pg_async => PG_ASYNC });
	return ok(is_blocked($early), 'a load waits for a statement that is writing');
});
$early->pg_result;
is(row('early'), '(3,)', '... and follows it');

my ($stream, $second) = @writers{qw(upsert load)};
$reader->do('SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock(3)');
$stream->do("INSERT INTO hbase_through SELECT 'stream', i, pg_advisory_xact_lock(i)::text || pg_sleep(0.02)"
	. " FROM generate_series(1, 3) i", { pg_async => PG_ASYNC });
my $load = "SET LOCAL lock_timeout = '60s'; INSERT INTO hbase_timed VALUES ('beside', 1, 's', 5)";
is(is_blocked($stream) && state_of($early, $load), '',
	'a load does not wait for an INSERT that has no row yet');
$reader->do('SELECT pg_advisory_unlock(1)');
wait_for(60,
	sub { $reader->selectrow_array("SELECT count(*) FROM pg_locks WHERE pid = $stream->{pg_pid} AND objid = 2") });
$early->do($load, { pg_async => PG_ASYNC });
$reader->do('SELECT pg_advisory_unlock(2)') if is_blocked($early);
is(sqlstate_of($early, sub { $early->pg_result }), '', '... and one that has begun to write gives way before its end');
$reader->do('SELECT pg_advisory_unlock_all()');
$stream->pg_result;

my $beside = $t->table('beside');
$t->htool("create\t$beside\tcf");
$db->do("CREATE FOREIGN TABLE beside (k text OPTIONS (column ':key'), n int) SERVER hbase
	OPTIONS (table_name '$beside', family 'cf', insert_mode 'upsert', write_mode 'transaction');
	INSERT INTO beside VALUES ('k', 1)");
$second->do('BEGIN; UPDATE beside SET n = 2');
$early->do("$load; INSERT INTO beside VALUES ('k', 3)", { pg_async => PG_ASYNC });
is(is_blocked($early)
	&& state_of($second, "INSERT INTO hbase_transaction VALUES ('beside', 2); COMMIT")
	. sqlstate_of($early, sub { $early->pg_result }),
	'', 'a COMMIT that waits for a row does not lock the table that it loads');

# ---- another PostgreSQL server ----

my $pg = HTableSkewed->new;
$pg->start(0);
my $far = $pg->session;
$far->do('CREATE EXTENSION htable_fdw');
$t->make_server($far, 'hbase');
declare($far, 'hbase');

# Run two bulk loads at once: HBase gives a load no sequence number if another load is flushing the same region.
my @loaders = ($early, $far);
for my $round (1, 2)
{
	$db->do("SET LOCAL htable_fdw.write_mode = 'through';"
		. " INSERT INTO hbase_timed (k, s, at) SELECT i, repeat('x', 200), 5 FROM generate_series(0, 30000) i");
	$loaders[$_]->do("INSERT INTO hbase_timed (k, s, at) VALUES ('$_', 'new', 5)", { pg_async => PG_ASYNC }) for 0, 1;
	$_->pg_result for @loaders;
	is(row(0) . row(1), '(,new)(,new)', 'a load replaces a cell of its timestamp, also while the region is flushed');
}
$far->disconnect;

for my $ms (-950, 950)
{
	$pg->start($ms);
	my $skewed = $pg->session;
	$skewed->do($_) for "INSERT INTO hbase_through VALUES ('put$ms', 1, 'old')",
		"INSERT INTO hbase_bulk VALUES ('put$ms', 2, NULL)";
	is(row("put$ms"), '(2,)', "with a clock $ms ms ahead, a load replaces the previous write");
	$skewed->do($_) for "INSERT INTO hbase_through VALUES ('gone$ms', 1, 'old')",
		"DELETE FROM hbase_through WHERE k = 'gone$ms'", "INSERT INTO hbase_bulk VALUES ('gone$ms', 2, 'loaded')",
		"INSERT INTO hbase_through (k, n) VALUES ('gone$ms', 3)";
	is(row("gone$ms"), '(3,loaded)', '... and lies between the previous DELETE and the next upsert');
	sleep 3;
	$skewed->do($_) for "INSERT INTO hbase_bulk VALUES ('idle$ms', 1, 'first')",
		"INSERT INTO hbase_bulk (k, n) VALUES ('idle$ms', 2)",
		"INSERT INTO hbase_through (k, s) VALUES ('idle$ms', 'last')";
	is(row("idle$ms"), '(2,last)', '... also in a table that was idle');
	$skewed->disconnect;
}

# ---- the load's timestamp ----

# COMMIT of a load returns only when the load's timestamp is a second old.
my $at = q{at timestamptz OPTIONS (column ':timestamp')};
my $number = 0;
for ([ 'cf', undef, 1, 'a load into an idle table takes a time that every clock has passed, and so does not wait' ],
	[ 'cf,VERSIONS=2', undef, 0, '... unless its versions serve time travel' ],
	[ 'cf,KEEP_DELETED_CELLS=TRUE', undef, 0, '... or its deleted cells do' ],
	[ 'cf', 'idle', 0, '... or its foreign table shows the timestamp' ],
	[ 'cf', 'other', 0, '... or another foreign table does' ])
{
	my ($family, $shows, $is_earlier, $promise) = @$_;
	my $idle = $t->table('idle' . ++$number);
	$t->htool("create\t$idle\t$family");
	$db->do("CREATE FOREIGN TABLE $_$number (k text OPTIONS (column ':key'), n int, m int) SERVER hbase
		OPTIONS (table_name '$idle', family 'cf', write_mode 'bulk')") for qw(idle other);
	$db->do("ALTER FOREIGN TABLE $shows$number ADD $at") if $shows;
	$db->do("BEGIN; INSERT INTO idle$number (k, n) VALUES ('k', 1)");
	my $before = $db->selectrow_array('SELECT clock_timestamp()');
	$db->do("COMMIT; ALTER FOREIGN TABLE idle$number ADD IF NOT EXISTS $at");
	is($db->selectrow_array("SELECT at < '$before' FROM idle$number"), $is_earlier, $promise);
}
$db->do("INSERT INTO idle1 (k, at, m) VALUES ('mixed', date_trunc('milliseconds', clock_timestamp()), 1),"
	. " ('mixed', NULL, 2)");
is($db->selectrow_array("SELECT m FROM idle1 WHERE k = 'mixed'"), 2,
	"... or a row's own timestamp would prevail over a later row");

$_->disconnect for $db, $reader, $early, values %writers;
$t->finish;
done_testing();
