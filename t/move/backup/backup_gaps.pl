# backup_gaps.pl - a restore is exact, or refuses: after each change that bypasses the log, and with each kind of
# incomplete log.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableBulk ();
use HTableNode qw(eventually);
use HTableTest;
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('backup_gaps');
my $app = HTableBackup->new($t, wal_level => 'logical');
my $pg = $app->{pg};
my ($item, $shared) = map { $app->name($_) } qw(item shared);
my $warning = qr/cannot be restored to a time between now and the next backup/;
$app->move('item', 'id int PRIMARY KEY, code text, n int',
	q{INSERT INTO item@ SELECT g, 'c' || g, 0 FROM generate_series(1, 100) g});
$pg->run(q{ALTER FOREIGN TABLE item OPTIONS (truncatable 'true')},
	qq{SELECT htable_create_table('hbase', '$shared', '"d"')},
	"CREATE FOREIGN TABLE shared (id int, n int) SERVER hbase OPTIONS (table_name '$shared', family 'd', key 'id')");
$pg->run(q{ALTER FOREIGN TABLE item OPTIONS (mvcc 'off')});
$app->backup;
$app->use_up_renewals;

# Returns the warnings or error of a restore in a new copy, and then its faults.
sub restored
{
	my ($db, @arguments) = @_;
	my $said = $app->restore($db, @arguments) =~ s/WARNING: +foreign tables that are not exclusive.*?'false'\.\n//sr;
	return $said =~ /ERROR/ ? $said : $said . faults($db, 'item');
}

# ---- changes that the log has ----

is(said($pg->db, 'UPDATE item SET n = 1 WHERE id < 30; UPDATE item_twin SET n = 1 WHERE id < 30;'
	. ' INSERT INTO shared VALUES (1, 1)'), '', 'a COMMIT that also writes a shared table leaves no gap');
$pg->run('CREATE INDEX ON htable_backup.log (lsn)', 'CREATE INDEX ON htable_backup.base (table_name)');
$app->both('DELETE FROM item@ WHERE id > 90');
$pg->run('CLUSTER htable_backup.log USING log_lsn_idx');
my $copy = $app->template;
like($app->restore($copy), qr/not exclusive still write.*shared/s, 'a restore warns of shared tables');
is(faults($copy, 'item'), '', '... and has that COMMIT, also if the log has an index');

$app->both('TRUNCATE item@', q{INSERT INTO item@ SELECT g, 'c' || g, 2 FROM generate_series(51, 150) g});
is(restored($app->template), '', 'TRUNCATE is replayed');
$app->backup;

# ---- incomplete logs ----

$app->both('UPDATE item@ SET n = 3 WHERE id < 70', 'UPDATE item@ SET n = 4 WHERE id > 140');
like(restored($app->dumped("--exclude-table-data='*.log'")), qr/^55000 .*does not reach back/s,
	'a dump without the log');
like(restored($app->dumped("--exclude-table-data='*.base'")), qr/^55000 .*no backup/s, '... or without the backups');
like(restored($app->dumped('--exclude-schema=htable_backup')), qr/^55000 .*no backup/s, '... or without both');
my $last = 'WHERE lsn = (SELECT max(lsn) FROM htable_backup.log)';
my $unseen = 'ALTER TABLE htable_backup.log DISABLE TRIGGER ALL; UPDATE htable_backup.log SET';
for (
	[ 'TRUNCATE htable_backup.log', 'does not reach back' ],
	[ "SET session_replication_role = replica; DELETE FROM htable_backup.log $last", 'a statement has changed' ],
	[ q{DELETE FROM htable_backup.base WHERE kind = 'truncate'}, 'a statement has changed' ],
	[ "$unseen items = set_byte(items, length(items) - 1, 99) $last", 'is damaged' ],
	[ "$unseen items = NULL $last", 'is damaged' ],
	[ "$unseen lsn = '0/1' $last", 'is damaged' ],
	[ "$unseen format = 2 $last", 'another release' ],
	[ 'ALTER TABLE htable_backup.log ADD note text', 'has been altered' ],
	[ 'ALTER TABLE htable_backup.log SET UNLOGGED', 'has been altered' ])
{
	my ($sql, $reason) = @$_;
	said($copy = $app->template, $sql);
	like($app->obstacle($copy) . restored($copy), qr/$reason.*55000 .*$reason/s,
		"the view and the restore tell of: $sql");
}
is(scalar $app->tables($app->name('n')), 2, 'the refused restores have created no table');

$pg->run('CREATE ROLE plain');
for ('OWNER TO plain', 'RENAME TO old')
{
	$pg->run('BEGIN', "ALTER TABLE htable_backup.log $_", 'UPDATE item SET n = 5 WHERE id = 60');
	like(said($pg->db, 'COMMIT'), qr/^55000 .*cannot use the log/s, "nothing is written unlogged after $_");
}
is(faults($pg->db, 'item'), '', '... not even in HBase');

my $subscriber = $app->dumped('--schema-only');
$pg->run('SET htable_fdw.allow_unpublished = on', 'CREATE PUBLICATION everything FOR ALL TABLES',
	q{SELECT pg_create_logical_replication_slot('s', 'pgoutput')});
$subscriber->do("CREATE SUBSCRIPTION s CONNECTION 'host=$pg->{home} dbname=app user=postgres port=5432'"
	. ' PUBLICATION everything WITH (create_slot = false)');
eventually(sub { $subscriber->selectrow_array(q{SELECT bool_and(srsubstate IN ('r', 's')) FROM pg_subscription_rel}) });
$subscriber->do('DROP SUBSCRIPTION s');
$pg->run('DROP PUBLICATION everything');
like(restored($subscriber), qr/^55000 .*no backup/s, 'a subscriber, whose log would be stale, gets none');

# ---- gaps ----

sub leaves_gap
{
	my ($sql, $reason) = @_;
	like(said($pg->db, $sql), qr/$warning.*$reason/s, "a warning: $sql");
	like($app->obstacle, qr/has a gap from \d{4}-.*$reason/, '... and the view shows the gap');
	$app->backup;
	return is($app->obstacle, '', '... until the next backup');
}

my $through = 'SET LOCAL htable_fdw.write_mode = through; UPDATE item SET n = n WHERE id = 60';
like(said($pg->db, "$through; $through"), qr/\A[^\n]*$warning(?!.*$warning)/s, 'a transaction warns once');
is(said($pg->session, $through), '', '... and no other while the gap is open');
like(restored($app->template), qr/^55000 .*mode "through".*allow_gaps/s, 'a restore refuses the gap');
$app->backup;
leaves_gap('SET LOCAL htable_fdw.enable_exclusive = off; UPDATE item SET n = n WHERE id < 60', 'as a shared table');
$pg->run("CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://" . HTableBulk::root() . q{')},
	q{ALTER SERVER hbase OPTIONS (bulk_storage 'lake')}, 'INSERT INTO item_twin VALUES (1000)');
leaves_gap('SET LOCAL htable_fdw.write_mode = bulk; INSERT INTO item VALUES (1000)', 'loaded in bulk');
leaves_gap("SELECT htable_alter_family('hbase', '$item', 'add', 'e')", 'column families');

my $running = $pg->session;
said($running, "BEGIN; $through");
is($app->obstacle, '', 'an unlogged change is no gap while its transaction runs');
my $before = $pg->copy(HTableBackup::SETTINGS);
said($running, 'ROLLBACK');
$running->disconnect;
is($app->obstacle($before->db), '', '... nor in a recovery to that time');
$before->finish;
like(restored($app->template), qr/^55000 .*mode "through"/s, '... but after its ROLLBACK, which HBase does not follow');
$app->backup;
$app->both('TRUNCATE item@');
said($pg->db, 'BEGIN; SAVEPOINT s; TRUNCATE item; ROLLBACK TO s; COMMIT');
like($app->obstacle, qr/TRUNCATE has failed or was rolled back/, '... as after that of a TRUNCATE');
$app->both(q{INSERT INTO item@ SELECT g, 'c' || g, 2 FROM generate_series(1, 100) g});
$app->backup;

my $create = join '; ', map {qq{SELECT htable_create_table('hbase', '$_', '"d"')}} $app->name('new'), $item;
like(said($pg->db, $create) . $app->obstacle, qr/^42P07 (?!.*a gap)/s,
	'a change that HBase refuses is no gap');
my $alter = $pg->session;
$alter->do(qq{SELECT htable_alter_family('hbase', '$item', 'alter', 'e', '{"VERSIONS": "2"}')}, { pg_async => 1 });
eventually(sub { $pg->value(q{SELECT count(*) FROM htable_backup.base WHERE kind = 'attempt' AND gap ~ 'families'}) });
$pg->run("SELECT pg_terminate_backend($alter->{pg_pid}, 10000)");
$alter->{InactiveDestroy} = 1;
like($app->obstacle, qr/column families/, 'one whose session ends is a gap, since HBase completes it');
$app->backup;
for my $sql ('DROP FOREIGN TABLE item', q{ALTER FOREIGN TABLE item OPTIONS (SET table_name 'other')})
{
	said($pg->db, qq{BEGIN; $sql; SELECT htable_alter_family('hbase', '$item', 'alter', 'e', '{"TTL": "9"}');}
		. ' ROLLBACK');
	like($app->obstacle, qr/column families/, "... as is one before the ROLLBACK of $sql");
	$app->backup;
}

my $bare = $app->name('bare');
$pg->run(qq{SELECT htable_create_table('hbase', '$bare', '"d"')});
said($pg->db, "CREATE FOREIGN TABLE $bare (id int) SERVER hbase OPTIONS (family 'd', key 'id', exclusive 'true')");
$app->backup;
said($pg->db, "BEGIN; ALTER TABLE $bare RENAME TO other; SELECT htable_drop_table('hbase', '$bare', true); ROLLBACK");
like($app->obstacle, qr/it was dropped/, '... or of the RENAME of a table without the option table_name');
$pg->run("DROP FOREIGN TABLE $bare");

# ---- allow_gaps ----

like(said($pg->db, q{ALTER FOREIGN TABLE shared OPTIONS (exclusive 'true')}), $warning, 'a new exclusive table warns');
like($app->obstacle, qr/"$shared" is not in the backup/, '... and is an obstacle');
$pg->run("SELECT htable_alter_family('hbase', '$item', 'add', 'f')",
	q{ALTER FOREIGN TABLE item ADD note text OPTIONS (column 'f:note')}, 'ALTER TABLE item_twin ADD note text',
	'SET htable_fdw.write_mode = through', 'DELETE FROM item WHERE id = 1', 'RESET htable_fdw.write_mode',
	'DELETE FROM item_twin WHERE id = 1', 'CREATE UNIQUE INDEX by_code ON item (code)');
$app->both(q{INSERT INTO item@ VALUES (200, 'c1', 0, 'new')});
like(restored($copy = $app->template, 'allow_gaps => true'),
	qr/"by_code" is invalid.*"item" may be wrong.*"shared" is not restored.*item: 1 rows differ/s,
	'allow_gaps restores what it can, and names the rest');
is(state_of($copy, 'DELETE FROM shared'), '55000', 'the table without a snapshot stays fenced');
is(said($copy, 'DELETE FROM item WHERE id = 1') . said($copy, 'REINDEX INDEX by_code') . faults($copy, 'item'), '',
	'the other one can be repaired');

# ---- missing snapshots ----

$pg->run('DROP FOREIGN TABLE shared');
my $previous = $app->backup;
$app->both(q{UPDATE item@ SET code = 'd' || id WHERE id < 10});
my $newest = $app->backup;
$app->drop_snapshots(@{ $pg->db->selectcol_arrayref("SELECT snapshot FROM htable_backup.base WHERE backup = '$newest'"
	. " AND snapshot IS NOT NULL OR backup = '$previous' AND table_name ~ 'index'") });
like(restored($copy = $app->template, "backup => '$newest'"), qr/^55000 .*does not exist.*Import/s,
	'a missing snapshot');
is(restored($copy), '', 'the previous backup serves, and an index without a snapshot is built');

# The lock stops the restore between its checks and its first clone.
($previous, $newest) = map { $app->backup } 1, 2;
my $namespace = $app->new_namespace;
my $blocker = $pg->session(($copy = $app->template)->{pg_db});
$blocker->do('BEGIN; LOCK htable_redo');
$copy->do("CALL htable_restore('$namespace')", { pg_async => 1 });
eventually(sub { $pg->value('SELECT count(*) FROM pg_locks WHERE NOT granted') });
$app->drop_snapshots(
	$pg->value("SELECT snapshot FROM htable_backup.base WHERE backup = '$newest' AND table_name = '$item'"));
$blocker->do('COMMIT');
ok(!eval { $copy->pg_result }, 'a restore fails if its snapshot vanishes');
$pg->run(qq{SELECT htable_create_table('hbase', '$namespace:$item', '"d"')});
$app->restore($copy, "backup => '$previous'");
is(scalar $app->tables("$namespace:$item"), 1, '... and the next one keeps a table that has taken the name since');

my $nightly = $app->backup(q{keep_log => '1 day'});
$app->backup(q{ttl => '0 s'});
$app->move('late', 'id int PRIMARY KEY');
$app->backup(q{ttl => '0 s'}) for 1, 2;
is($pg->value("SELECT obstacle IS NULL FROM htable_backups WHERE backup = '$nightly'"), 1,
	'the snapshot of a move stays for an earlier backup');
$pg->run('DROP FOREIGN TABLE late');

# ---- incomplete commits ----

sub refuse { return $t->htool(join "\t", 'attribute', $item, HTableUnsent::TIMESTAMP_LIMIT, ($_[0] ? -1 : 1) * 10**9) }

$app->backup;
refuse(1);
like(said($pg->db, 'UPDATE item SET n = 9 WHERE id = 2; UPDATE item_twin SET n = 9 WHERE id = 2'),
	qr/not yet completely/,
	'a COMMIT stays unsent');
my $other = $pg->copy(HTableBackup::SETTINGS);
like(said($pg->db, 'SELECT htable_commit_forget(id) FROM htable_incomplete_commits'), qr/$warning.*given up/s,
	'giving it up is a gap');
refuse(0);
like(said($other->db, 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits'), qr/^55000 .*is a copy/s,
	'a copy does not send it to the original');
is(restored($other->db) . $other->value('SELECT count(*) FROM htable_incomplete_commits'), 0,
	'its restore has the COMMIT, and forgets the entry');
$other->finish;

# ---- failover ----

$pg->run('UPDATE item SET n = 9 WHERE id = 2');
$app->backup;
my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -U postgres -h $pg->{home}",
	HTableBackup::SETTINGS);
$standby->start;
$app->both('UPDATE item@ SET n = 10 WHERE id = 3');
eventually(sub { $standby->value('SELECT n FROM item_twin WHERE id = 3') == 10 });
$pg->stop;
$standby->run('SELECT pg_promote()');
like(said($standby->db, 'UPDATE item SET n = n WHERE id = 3'), qr/$warning.*promoted/s, 'a failover is a gap');
like($app->obstacle($standby->db), qr/promoted/, '... in the view');
$app->backup('', $standby->db);
is(said($standby->db, 'UPDATE item SET n = n WHERE id = 3') . $app->obstacle($standby->db), '', '... until the backup');

$app->finish;
done_testing();
