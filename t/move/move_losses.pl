# move_losses.pl - a move says before its copy that the table loses snapshots or logical decoding, publications and
# subscriptions warn of moved tables, and a subscriber does not truncate its publisher's table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBackup qw(said);
use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('move_losses');
my $app = HTableBackup->new($t, wal_level => 'logical', wal_retrieve_retry_interval => 200, max_worker_processes => 16);
my $pg = $app->{pg};
$pg->run(q{ALTER SERVER hbase OPTIONS (truncatable 'true')});

# Creates and moves a table, and returns the notices and warnings.
sub move
{
	my ($db, $call, $table) = @_;
	$db->do("SET client_min_messages = notice; CREATE TABLE $table (id int PRIMARY KEY)");
	return messages_of($db, "$call('$table', 'hbase', '" . $app->name($table) . q{')});
}

my ($plain, $concurrent) = ('SELECT htable_move', 'CALL htable_move_concurrently');

subtest 'a move into cells says that mvcc cannot apply' => sub {
	my $notice = qr/NOTICE: [^\n]* is moved into cells, where the option "mvcc" cannot apply/;
	unlike(move($pg->db, $plain, 'item') . move($pg->db, $concurrent, 'packed'), $notice, 'a packed one does not');
	$pg->run(q{ALTER SERVER hbase OPTIONS (SET move_layout 'cells')});
	like(move($pg->db, $plain, 'cells'), $notice, 'htable_move does');
	like(move($pg->db, $concurrent, 'more_cells'), qr/$notice.*phase/s, 'a concurrent move does before its copy');
	$pg->run(q{ALTER SERVER hbase OPTIONS (SET move_layout 'packed')}, 'DROP FOREIGN TABLE packed, cells, more_cells');
};

subtest 'a move warns of the slots that lose the table' => sub {
	plan skip_all => 'this PostgreSQL lacks the plugin test_decoding' if said($pg->db, q{LOAD 'test_decoding'});
	$pg->session('postgres')->do(q{SELECT pg_create_logical_replication_slot('elsewhere', 'test_decoding')});
	$pg->run(q{SELECT pg_create_logical_replication_slot('native', 'pgoutput')});
	unlike(move($pg->db, $plain, 'first'), qr/slot/, 'not of those of pgoutput or of other databases');
	$pg->run(q{SELECT pg_create_logical_replication_slot('warehouse', 'test_decoding')});
	my $warning = qr/WARNING: +replication slot "warehouse" gets no changes/;
	like(move($pg->db, $plain, 'second'), $warning, 'htable_move warns');
	like(move($pg->db, $concurrent, 'third'), qr/$warning.*phase create/s, 'a concurrent move warns at its start');
	$pg->session('postgres')->do(q{SELECT pg_drop_replication_slot('elsewhere')});
	$pg->run('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots',
		'DROP FOREIGN TABLE first, second, third');
};

subtest 'a publication warns of the moved tables that it omits' => sub {
	$pg->run('CREATE SCHEMA apart; CREATE TABLE other (id int PRIMARY KEY)',
		q{CREATE FOREIGN TABLE shared (id int) SERVER hbase OPTIONS (key 'id', family 'd')});
	my $omitted = sub { join ' ', said($pg->db, "$_[0]; DROP PUBLICATION p") =~ /"(\w+)" are not published|(ERROR)/g };
	is($omitted->($_) =~ s/ +$//r, 'item', $_)
		for 'CREATE PUBLICATION p FOR ALL TABLES', 'CREATE PUBLICATION p FOR TABLES IN SCHEMA public',
		'CREATE PUBLICATION p; ALTER PUBLICATION p ADD TABLES IN SCHEMA public';
	is($omitted->("CREATE PUBLICATION p FOR $_"), '', "not FOR $_") for 'TABLE other', 'TABLES IN SCHEMA apart';
	like(said($pg->db, q{CREATE PUBLICATION p FOR ALL TABLES; SELECT htable_move('other', 'hbase')}),
		qr/HINT: +Subscribers never get the changes of a moved table/, "a move's refusal says so too");
	$pg->run('DROP FOREIGN TABLE shared', q{SELECT htable_add_parent('item')});
};

$pg->run('CREATE TABLE own (id int PRIMARY KEY)', 'CREATE TABLE relayed (id int PRIMARY KEY)');
my $subscriber = $app->dumped('--schema-only');
said($pg->db, 'CREATE PUBLICATION p FOR TABLE item, other, own, relayed WITH (publish_via_partition_root)');
$pg->run(q{SELECT pg_create_logical_replication_slot('s', 'pgoutput')});
$subscriber->do('DROP TABLE own');
move($subscriber, $plain, 'own');
$subscriber->do(q{SELECT htable_add_parent('own'); INSERT INTO own VALUES (1)});

subtest 'a subscription warns of foreign partitions' => sub {
	my $warning = qr/"s" will stop at the first change of foreign partition "item_hbase".*"own_hbase"/s;
	like(said($subscriber, "CREATE SUBSCRIPTION s CONNECTION 'host=$pg->{home} port=5432 dbname=app user=postgres'"
		. ' PUBLICATION p WITH (create_slot = false, copy_data = false)'), $warning, 'when it is created');
	like(said($subscriber, 'ALTER SUBSCRIPTION s REFRESH PUBLICATION'), $warning, 'when it is refreshed');
	my $locker = $pg->session($subscriber->{pg_db});
	$locker->do('BEGIN; LOCK TABLE ONLY own');
	unlike(said($subscriber, q{SET lock_timeout = '5s'; ALTER SUBSCRIPTION s ENABLE}), qr/ERROR/, 'it locks no table');
	$locker->disconnect;
};

sub is_applied
{
	my ($sql) = @_;
	$pg->run("$sql; INSERT INTO other SELECT count(*) FROM other");
	my $count = 'SELECT count(*) FROM other';
	return eventually(sub { outcome($subscriber, $count) == $pg->value($count) });
}

subtest 'a subscriber truncates only its own tables' => sub {
	ok(is_applied('TRUNCATE own'), 'a TRUNCATE of the table that it has moved is applied');
	is(outcome($subscriber, 'SELECT count(*) FROM own'), 0, '... and empties it');
	$subscriber->do(q{CREATE FUNCTION relay() RETURNS trigger LANGUAGE plpgsql}
		. q{ AS 'BEGIN TRUNCATE public.item; RETURN NULL; END';}
		. ' CREATE TRIGGER relay AFTER TRUNCATE ON relayed EXECUTE FUNCTION relay();'
		. ' ALTER TABLE relayed ENABLE ALWAYS TRIGGER relay');
	ok(is_applied('TRUNCATE relayed'), "so is that of the subscriber's trigger");
	$pg->run('TRUNCATE item; INSERT INTO item VALUES (1), (2)');
	ok(eventually(sub { $pg->logged =~ /a subscription cannot truncate/ }), "that of the publisher's table fails");
	is($pg->value('SELECT count(*) FROM item'), 2, '... which keeps its rows');
	$pg->run("ALTER DATABASE $subscriber->{pg_db} SET htable_fdw.replicated_truncate = on");
	ok(eventually(sub { outcome($pg->db, 'SELECT count(*) FROM item') eq '0' }), 'a setting allows it');
	$subscriber->do('ALTER SUBSCRIPTION s DISABLE');
};

subtest 'a physical copy has not moved the tables itself' => sub {
	$pg->run('INSERT INTO item VALUES (3)', q{SELECT pg_create_logical_replication_slot('physical', 'pgoutput')});
	my $copy = $pg->copy(HTableBackup::SETTINGS);
	said($copy->db, "CREATE SUBSCRIPTION physical CONNECTION 'host=$pg->{home} port=5432 dbname=app user=postgres'"
		. ' PUBLICATION p WITH (create_slot = false, copy_data = false)');
	$pg->run('TRUNCATE item; INSERT INTO item VALUES (1), (2)');
	ok(eventually(sub { $copy->logged =~ /a subscription cannot truncate/ }), 'it refuses the TRUNCATE');
	is($pg->value('SELECT count(*) FROM item'), 2, 'the publisher keeps its rows');
	$copy->finish;
};

$app->finish;
done_testing();
