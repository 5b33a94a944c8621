# local_wal.pl - HBase gets no row before PostgreSQL's WAL is as durable as synchronous_commit asks.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableBulk;
use HTableNode qw(eventually);
use HTableTest;
use Test::More;

my $t = HTableTest->begin('local_wal', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off', wal_writer_delay => '10s');
my $table = $t->table('t');
my @modes = qw(through transaction bulk);
$t->htool("create\t$table\tcf");
$t->make_server($pg->db, 'hbase');
HTableBulk::use_staging($pg->db, 'hbase');
$pg->run('CREATE SEQUENCE ids', map {
	"CREATE FOREIGN TABLE by_$_ (id bigint OPTIONS (column ':key') DEFAULT nextval('ids'), n bigint) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'cf', encoding 'binary', write_mode '$_', insert_mode 'upsert',"
		. " truncatable 'on')"
} @modes);

sub is_ahead_after_crash
{
	my ($promise) = @_;
	$pg->stop('immediate');
	$pg->start;
	return ok($pg->value(q{SELECT nextval('ids') > max(id) FROM by_through}), $promise);
}

# The open transaction has logged the sequence's next values, so the INSERT has neither WAL nor a transaction ID.
for my $mode (@modes)
{
	my $open = $pg->session;
	$open->do($_) for 'CHECKPOINT', 'BEGIN', q{SELECT setval('ids', nextval('ids') + 1000), nextval('ids')};
	$pg->run("INSERT INTO by_$mode (n) VALUES (1)");
	is_ahead_after_crash("a sequence does not repeat a value that was committed in mode $mode");
}

my $loader = $pg->session;
$loader->do('INSERT INTO by_through (n) SELECT i FROM generate_series(1, 30000) i'
	. ' WHERE i < 30000 OR pg_sleep(600) IS NULL', { pg_async => PG_ASYNC });
ok(eventually(sub { $pg->value('SELECT count(*) > 1000 FROM by_through') }), 'a running statement has sent rows');
is_ahead_after_crash('... and the sequence does not repeat their values');
$loader->{InactiveDestroy} = 1;

is($pg->refusal('SELECT pg_switch_wal(); INSERT INTO by_through VALUES (1, 1)'), 'no error',
	'a write may find the WAL at the end of a page');

# ---- a synchronous standby that does not answer ----

$pg->run(q{ALTER SYSTEM SET synchronous_standby_names = 'absent'});
$pg->stop;
$pg->start;
$pg->run('CHECKPOINT');
my $checksum = q{SELECT count(*) || ' ' || sum(n) FROM by_through};
my $before = $pg->value($checksum);
for my $sql ((map { "INSERT INTO by_$_ VALUES (-1, 1)" } @modes), 'UPDATE by_through SET n = n + 1 WHERE id = 1',
	'TRUNCATE by_through', "SELECT htable_drop_table('hbase', '$table', true)")
{
	my $db = $pg->session;
	$db->do('SET client_min_messages = error; SET log_min_messages = error');
	$db->do($sql, { pg_async => PG_ASYNC });
	eventually(sub { $pg->value(q{SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'}) });
	is(HTableTest::sqlstate_of($db, sub { $db->pg_result }) . $pg->value($checksum), "57014$before",
		"a cancel of the wait leaves HBase unchanged: $sql");
}
is($pg->refusal("SET synchronous_commit = $_; INSERT INTO by_transaction VALUES (-1, 1)"),
	'no error', "synchronous_commit = $_ does not wait")
	for qw(local off);

$t->finish;
done_testing;
