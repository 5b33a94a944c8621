# backup_fence.pl - no recognizable copy of a database with backups changes or silently reads the original's tables,
# and no streaming standby is fenced.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('backup_fence');
my $app = HTableBackup->new($t, wal_keep_size => '128MB');
my $pg = $app->{pg};
my $item = $app->name('item');
$pg->run('CREATE TABLE owner (id int PRIMARY KEY)', 'INSERT INTO owner VALUES (1), (2)');
$app->move('item', 'id int PRIMARY KEY, owner int REFERENCES owner ON DELETE CASCADE, n int',
	'INSERT INTO item@ SELECT g, 1 + g % 2, 0 FROM generate_series(1, 20) g', 'CREATE INDEX by_n@ ON item@ (n)');
my $cells =
	"(k bytea OPTIONS (column ':key')) SERVER hbase OPTIONS (table_name '$item', family 'd', updatable 'false')";
$pg->run(q{ALTER FOREIGN TABLE item OPTIONS (truncatable 'true')}, "CREATE FOREIGN TABLE earlier $cells");
is(outcome($app->template, 'SELECT count(*) FROM item'), 20, 'before the first backup, a copy is not fenced');
$app->backup;
$pg->run("CREATE FOREIGN TABLE later $cells");
like(said($pg->db, 'CREATE FOREIGN TABLE "no name" () SERVER hbase; DROP FOREIGN TABLE "no name"'),
	qr/\AWARNING: .* cannot be queried yet.*\nDETAIL: .*\nHINT: .*\n\z/, 'a declaration may still lack a valid name');
is($app->obstacle, '', 'a second foreign table of a backed-up table is no gap');

my $parallel = $pg->db->{pg_server_version} < 160000 ? 'force_parallel_mode' : 'debug_parallel_query';
$pg->run('CREATE FUNCTION n_of(i int) RETURNS int LANGUAGE plpgsql STABLE PARALLEL SAFE'
	. q{ AS 'BEGIN RETURN (SELECT n FROM item WHERE id = i); END'});
my @fenced = ('TABLE item', 'SELECT count(*) FROM item', 'SELECT id FROM item WHERE n = 0', 'TABLE earlier',
	'TABLE later', 'ANALYZE item', 'INSERT INTO item VALUES (100)', 'UPDATE item SET n = 1 WHERE id = 1',
	'DELETE FROM item', 'TRUNCATE item', 'INSERT INTO owner VALUES (9); DELETE FROM owner',
	'CREATE INDEX ON item (owner)',
	'REINDEX TABLE item', q{SELECT htable_move_back('item')}, q{SELECT htable_snapshot('item', 's')},
	"SELECT htable_drop_table('hbase', '$item', true)", "SELECT htable_alter_family('hbase', '$item', 'add', 'e')",
	"SELECT htable_compact('hbase', '$item')", "CREATE FOREIGN TABLE new $cells; TABLE new",
	"SELECT htable_drop_table('hbase', table_name, true) FROM htable_indexes",
	q{CALL htable_backup('1 day')}, 'SELECT htable_backup_end()', "SET LOCAL $parallel = on; SELECT n_of(1)",
	"CREATE FOREIGN TABLE steps () SERVER hbase OPTIONS (table_name '$item', family 'd', updatable 'false');"
	. " ALTER TABLE steps ADD k bytea OPTIONS (column ':key'); TABLE steps");

# Only the schema htable_backup tells a copy that the original may have further tables and snapshots.
my $next = $app->name('next');
my @fenced_by_schema = (q{SELECT htable_drop_snapshot('hbase', 's')},
	qq{SELECT htable_create_table('hbase', '$next', '"d"')},
	"CREATE FOREIGN TABLE next (id int) SERVER hbase OPTIONS (table_name '$next', key 'id', family 'd',"
	. " exclusive 'true'); TABLE next");

sub is_fenced
{
	my ($db, $reason, $name) = @_;
	my @statements = (@fenced, $name =~ /without the backup tables/ ? () : @fenced_by_schema);
	is(join("\n", grep { !/: 55000 .*is a copy.*(?:$reason|declared in a copy)/s }
		map { "$_: " . said($db, $_) } @statements),
		'', "$name is fenced");
	return is(said($db, 'DROP INDEX by_n'), '', '... and drops only the definition of an index');
}

is_fenced($app->template, 'template', 'a copy from a template');
is_fenced($app->dumped, 'dump', 'a dump');
is_fenced(my $schema = $app->dumped('--schema-only'), 'dump', 'a dump of the schema');
$schema->do('DROP FOREIGN TABLE item, earlier, later CASCADE');
is(state_of($schema, "SELECT htable_drop_table('hbase', '$item', true)"), '55000',
	'... also without its foreign tables');
is_fenced($app->dumped('--exclude-schema=htable_backup'), 'dump', 'a dump without the backup tables');
my $standby_of = 'pg_basebackup -D data -R --no-sync --checkpoint=fast -U postgres -h ';
my $physical = $pg->copy(HTableBackup::SETTINGS);
is_fenced($physical->db, 'data directory', 'a base backup');
my $follower = $physical->sibling($standby_of . $physical->{home}, HTableBackup::SETTINGS);
$follower->start;
eventually(sub { $physical->value(q{SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'}) });
like(said($follower->db, 'TABLE item'), qr/^55000 .*data directory/s, 'so is its streaming standby');
$follower->run('SELECT pg_promote()');
like(said($follower->db, 'DELETE FROM item'), qr/^55000 .*data directory/s, '... also after its promotion');
$follower->finish;
$follower = $physical->sibling($standby_of . $physical->{home}, HTableBackup::SETTINGS);
$follower->start;
my $unused = "SELECT count(*) FROM htable_indexes WHERE state = 'unused'";
$app->restore($physical->db);
$physical->run('CREATE INDEX by_n ON item (n)', "CREATE FOREIGN TABLE original $cells");
is($physical->value($unused) . $pg->value($unused), '00', "it and its original do not list each other's indexes");
eventually(sub { $follower->value(q{SELECT to_regclass('original') IS NOT NULL}) });
is($follower->value($unused), 0, '... nor does a standby from before the restore');
$follower->finish;
for ([ $physical, 'DROP FOREIGN TABLE item, earlier, later CASCADE' ],
	[ $physical, q{ALTER SERVER hbase OPTIONS (updatable 'false')} ],
	[ $pg, 'DROP FOREIGN TABLE item, earlier, later CASCADE' ], [ $pg, 'SELECT htable_backup_end()' ],
	[ $pg, 'DROP SCHEMA htable_backup CASCADE' ])
{
	my ($server, $change) = @$_;
	my $other = $server == $pg ? $physical : $pg;
	my $index = $other->value(q{SELECT table_name FROM htable_indexes WHERE state = 'valid'}) // die "no index\n";
	$server->run('BEGIN', $change);
	is($server->value("$unused AND table_name = '$index'"), 0, "... nor after $change");
	$server->run('ROLLBACK');
}
$pg->session('postgres')->do('CREATE DATABASE unrelated');
my $unrelated = $pg->session('unrelated');
$unrelated->do('CREATE EXTENSION htable_fdw; SELECT htable_backup_end()');
$t->make_server($unrelated, 'hbase');
$unrelated->do('CREATE FOREIGN TABLE "no name" () SERVER hbase');
$unrelated->do($_) for 'CREATE TABLE apart (id int PRIMARY KEY, n int UNIQUE)',
	"SELECT htable_move('apart', 'hbase', '" . $app->name('apart') . "')", 'DROP FOREIGN TABLE apart';
is(outcome($unrelated, $unused), 0, '... nor does a database without backups list that of a dropped table');
$unrelated->do("SELECT htable_drop_table('hbase', '" . $app->name('apart') . "', true)");
is(outcome($unrelated, $unused), 1, '... until its HBase table is gone');
$unrelated->disconnect;
is(faults($pg->db, 'item') . $app->tables($item), 2, 'the original has all its rows and its index');

my $copy = $app->template;
is(state_of($copy, q{ALTER FOREIGN TABLE item OPTIONS (DROP backup_identity)}), '0A000', 'the identity stays');
$copy->do('SET htable_fdw.read_only = on');
like(said($copy, 'TABLE item'), qr/^WARNING.*present rows/s, 'with htable_fdw.read_only, a read only warns');
$copy->do('RESET htable_fdw.read_only');
$copy->do('DROP FOREIGN TABLE item, earlier, later CASCADE');
like(said($copy, $_), qr/^55000 .*is a copy/s, "the fence outlasts the foreign tables: $_")
	for "SELECT htable_drop_table('hbase', '$item', true)", "CREATE FOREIGN TABLE new $cells; TABLE new";

$copy = $app->template;
is($app->restore($copy), '', 'a restore ends the fence');
$copy->do('DELETE FROM owner WHERE id = 1');
is(outcome($copy, 'SELECT (SELECT count(*) FROM earlier), count(*) FROM later'), '10,10',
	'... and repoints all foreign tables');

# ---- recovery ----

my $paused = $pg->base_backup(HTableBackup::SETTINGS, restore_command => "cp $pg->{home}/data/pg_wal/%f %p",
	recovery_target_name => 'target');
my $replaying = $pg->base_backup(HTableBackup::SETTINGS, restore_command => "cp $pg->{home}/data/pg_wal/%f %p");
$pg->run(q{SELECT pg_create_restore_point('target')}, 'SELECT pg_switch_wal()');
$paused->shell('touch data/recovery.signal');
$paused->start;
eventually(sub { $paused->value('SELECT pg_is_wal_replay_paused()') });
like(said($paused->db, 'TABLE item'), qr/^55000 .*being recovered.*End the recovery/s, 'a paused recovery is fenced');
$paused->finish;

$replaying->shell('touch data/standby.signal');
$replaying->start;
$replaying->run('SET htable_fdw.allow_current_rows = on');
is(outcome($replaying->db, 'SELECT count(*) FROM item'), 20, 'a standby that replays an archive reads');
like($replaying->value('SELECT fence FROM htable_backups'), qr/not streamed/,
	'... and shows that its promotion fences');
$replaying->finish;

my $standby = $pg->sibling($standby_of . $pg->{home}, HTableBackup::SETTINGS);
$standby->start;
$app->both('UPDATE item@ SET n = 2');
eventually(sub { $standby->value('SELECT max(n) FROM item_twin') == 2 });
$standby->run('SET htable_fdw.allow_current_rows = on');
is(faults($standby->db, 'item') . $standby->value('SELECT fence IS NULL FROM htable_backups'), 1,
	'a streaming standby is not fenced');
$standby->run('SELECT pg_promote()');
$standby->stop;
$standby->start;
is(state_of($standby->db, 'UPDATE item SET n = n'), '', '... nor after its promotion and a restart');
$app->renewed($standby->db);
like($app->restore($standby->db), qr/^55000 .*force/s, '... so its restore needs force');
$standby->finish;

# The archive ends with an unsent COMMIT, whose row the original then sends and deletes.
sub refuse { return $t->htool(join "\t", 'attribute', $item, HTableUnsent::TIMESTAMP_LIMIT, ($_[0] ? -1 : 1) * 10**9) }
my $archived = $pg->base_backup(HTableBackup::SETTINGS, restore_command => 'cp ../wal/%f %p', hot_standby => 'off');
refuse(1);
messages_of($pg->db, 'INSERT INTO item VALUES (100, 1, 0)');
$pg->run('SELECT pg_switch_wal()');
$archived->shell("cp -r $pg->{home}/data/pg_wal wal; touch data/recovery.signal");
refuse(0);
$pg->run('DELETE FROM item WHERE id = 100');
$archived->start;
my $last_error = 'SELECT last_error FROM htable_incomplete_commits';
eventually(sub { eval { $archived->value($last_error) } });
like($archived->value($last_error), qr/copy/, 'a restore to the end of an archive sends no COMMIT again');
$archived->finish;

# ---- taking over ----

$pg->shell('pg_dump -U postgres -Fc -f dump app; pg_restore -U postgres --clean --if-exists -d app dump');
like(said($pg->db, 'TABLE item'), qr/^55000 .*created anew/s,
	'a dump that is restored into its own database is fenced');
$pg->run('BEGIN', 'SELECT htable_backup_take_over()');
like($app->obstacle, qr/^The log .* taken over/, 'it can take over, which leaves a gap');
$pg->run('COMMIT');
like($app->renewed, qr/^renewal/, '... that closes by itself');
$app->both('UPDATE item@ SET n = 3 WHERE id < 5');
is(faults($pg->db, 'item') . $app->obstacle, '', '... and it writes');

# Another server has lower positions in the WAL than the log that it inherits, and other OIDs for its roles.
my $new = HTableNode->new('other', HTableBackup::SETTINGS);
$_->run('CREATE ROLE alice SUPERUSER') for $pg, $new;
$pg->run('CREATE USER MAPPING FOR alice SERVER hbase', 'SET ROLE alice', 'CALL htable_backup()', 'RESET ROLE');
$new->shell("pg_dump -U postgres -h $pg->{home} -C app | psql -Xq -U postgres -v ON_ERROR_STOP=1 postgres")
	or die $new->printed;
$pg->finish;
@$new{qw(database db)} = ('app', undef);
$app->{pg} = $new;
like(said($new->db, 'TABLE item'), qr/^55000 .*another PostgreSQL cluster/s, 'another cluster is fenced');
$new->run('SELECT htable_backup_take_over()');
my $renewal = $app->renewed;
like($new->value("SELECT server_name FROM htable_backup.base WHERE backup = '$renewal' AND kind = 'backup'"),
	qr/ alice$/, 'its renewals find the role of the backups by its name');
$app->backup;
$app->both('UPDATE item@ SET n = 4 WHERE id < 9', 'DELETE FROM item@ WHERE id = 2');
is($app->restore($copy = $app->template) . faults($copy, 'item'), '', 'after its take-over, its backups are exact');

$app->finish;
done_testing();
