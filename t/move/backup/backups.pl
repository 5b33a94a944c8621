# backups.pl - a copy of a database gets its own tables, with the rows of its time, and the original keeps its own.
#
# This is the test of backups that also runs with Kerberos, on the cluster and on older releases of HBase.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('backups');
my $app = HTableBackup->new($t, backups => 'undecided');
my $pg = $app->{pg};

my $undecided = qr/^55000 .*no backups.*CALL htable_backup\(ttl.*htable_backup_end/s;
my $declare = q{CREATE FOREIGN TABLE own (id int, n int) SERVER hbase OPTIONS (key 'id', family 'd'};
$pg->run('CREATE TABLE waiting (id int PRIMARY KEY)', 'CREATE ROLE plain');
like(said($pg->db, $_), $undecided, "without a decision on backups, refused: $_")
	for q{SELECT htable_move('waiting', 'hbase')}, q{CALL htable_move_concurrently('waiting', 'hbase')},
	"$declare, exclusive 'true')", "$declare); ALTER FOREIGN TABLE own OPTIONS (exclusive 'true')",
	"$declare, exclusive 'true', updatable 'false'); ALTER FOREIGN TABLE own OPTIONS (DROP updatable)",
	"ALTER SERVER hbase OPTIONS (updatable 'false'); $declare, exclusive 'true');"
	. ' ALTER SERVER hbase OPTIONS (DROP updatable)',
	"CREATE SCHEMA htable_backup AUTHORIZATION plain; $declare, exclusive 'true')";
is(said($pg->db, "$_; DROP FOREIGN TABLE own"), '', "... but not: $_")
	for "$declare)", "$declare, exclusive 'false')", "$declare, exclusive 'true', updatable 'false')",
	"$declare, local_definition '{}'); ALTER FOREIGN TABLE own OPTIONS (exclusive 'true')";
$pg->run('SELECT htable_backup_end()', 'ALTER DATABASE app OWNER TO plain', 'ALTER ROLE plain LOGIN',
	'DROP TABLE waiting');
ok($pg->shell('pg_dump -U plain -f dump app'), 'a database that declines backups can be dumped by its owner');
is(said($app->dumped, "$declare, exclusive 'true')"), '', '... and a dump keeps the decision');

$app->move('item', 'id int PRIMARY KEY, code text UNIQUE, n int',
	q{INSERT INTO item@ SELECT g, 'c' || g, 0 FROM generate_series(1, 100) g});
$t->htool(join "\t", 'grant', 'alice', $app->name('item'), '-', '-', 'R') if $ENV{HTABLE_KEYTABS};

like(said($pg->db, 'CALL htable_restore()'), qr/^55000 .*has no backup/s, 'a restore needs a backup');
is(outcome($pg->db, 'SELECT count(*) FROM htable_backups'), 0, '... and the view shows none');
is(state_of($pg->db, $_), '22023', "refused: $_") for map { "CALL htable_backup($_ => '-1 day')" } qw(ttl keep_log);
like(said($pg->db, 'CALL htable_backup()'), qr/^22023 .*first backup needs.*ttl/s, 'the first backup needs a ttl');
like(said($pg->db, 'BEGIN; CALL htable_backup()'), qr/^25001 /, 'a backup cannot run in a transaction block');
$pg->run('ROLLBACK');

my $first = $app->backup;
$app->both(q{UPDATE item@ SET code = 'x' || id WHERE id <= 10}, 'DELETE FROM item@ WHERE id BETWEEN 11 AND 20',
	q{INSERT INTO item@ VALUES (11, 'c1', 5)});
$pg->run(map { ("UPDATE $_ SET n = n + 1 WHERE id = 50") x 3 } qw(item item_twin));
is(outcome($pg->db, 'SELECT backup, cardinality(snapshots), log_bytes > 0, obstacle IS NULL, fence IS NULL'
	. ' FROM htable_backups'), "$first,2,1,1,1", 'the view shows the backup, with the snapshots of table and index');
like($app->restore($pg->db), qr/^55000 .*not known to be a copy.*force/s, 'the original is not restored by mistake');

my $copy = $app->template;
$app->both('DELETE FROM item@ WHERE id > 60');
like(said($copy, 'TABLE item'), qr/^55000 .*template.*htable_restore.*htable_backup_take_over/s,
	'a copy is fenced, with the reason and both ways out');
like(said($copy, 'CALL htable_restore()'), qr/^42P07 /, 'a restore overwrites no table');
like($app->restore($copy, q{backup => 'none'}), qr/^42704 /, '... and needs a backup that exists');
is(state_of($copy, "CALL htable_restore('$_->[0]')"), $_->[1], "the namespace $_->[0] is refused")
	for [ 'a:b', '22023' ], [ 'hbase', '0A000' ];
is($app->restore($copy), '', 'the copy is restored');
is(faults($copy, 'item') . outcome($copy, 'SELECT count(*) FROM item'), 91, '... to its own time');
is(outcome($copy, q{SELECT backup ^@ 'renewal', obstacle IS NULL, cardinality(snapshots),}
	. q{ expires_at - started_at BETWEEN '23:59' AND '24:00' FROM htable_backups}), '1,1,2,1',
	'... and has a backup of its own, with the same ttl');
is(state_of($copy, q{INSERT INTO item VALUES (200, 'x1')}), '23505', '... with its unique index');
if ($ENV{HTABLE_KEYTABS})
{
	$copy->do(q{CREATE ROLE alice SUPERUSER; CREATE USER MAPPING FOR alice SERVER hbase OPTIONS (user 'alice');}
		. ' SET ROLE alice');
	is(outcome($copy, 'SELECT count(*) FROM item') . ' ' . state_of($copy, 'DELETE FROM item'), '91 42501',
		"... and with HBase's permissions");
	$copy->do('RESET ROLE');
}
is(said($copy, 'UPDATE item SET n = -1; ALTER TABLE item DROP CONSTRAINT item_code_key'), '', 'it can be changed');
is(scalar $app->tables($app->{namespaces}[-1]), 1, '... and drops its own index');
is(faults($pg->db, 'item'), '', 'the original is unchanged');

# ---- HBase loses the tables of a running database ----

$app->move('late', 'id int PRIMARY KEY', 'INSERT INTO late@ VALUES (1)');
$app->drop_tables($app->name($_)) for qw(item late);
like(said($pg->db, 'CALL htable_restore()'), qr/\AWARNING.* may have existed before\nDETAIL.*\nHINT.*\n\z/,
	'a restore warns of reusing their names');
is(faults($pg->db, qw(item late)), '', 'lost tables return under their names');
$pg->run('DROP FOREIGN TABLE late');
is(state_of($pg->db, "SELECT htable_move('late_twin', 'hbase', '" . $app->name('late') . "')"), '42P07',
	'... and are not taken for those of failed moves');

# ---- a restore beside an old snapshot ----

my $report = $pg->session;
$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE item_twin');
$app->both('UPDATE item@ SET n = n + 1');
$app->restore($pg->db, 'force => true');
like(said($report, 'TABLE item'), qr/^40001 .*snapshot/s, 'a snapshot from before a restore is refused');
$report->disconnect;

# ---- old backups ----

sub backups { return outcome($pg->db, 'SELECT backup, obstacle IS NULL FROM htable_backups') }
sub snapshot_exists { return said($app->{keeper}, "SELECT htable_drop_snapshot('hbase', '$_[0]')") eq '' ? 1 : 0 }

$pg->run('ALTER TABLE item DROP CONSTRAINT item_code_key', 'SELECT htable_backup_end()');
my @names = $app->backup(q{ttl => '0 s'});
my $expiring = $pg->value('SELECT snapshots[1] FROM htable_backups');
push @names, $app->backup(q{keep_log => '1 day'});
is(backups(), "$names[0],1; $names[1],1", 'the newest two backups stay, even after their ttl');
push @names, map { $app->backup('') } 1 .. 2;
is(backups(), "$names[1],1; $names[2],1; $names[3],1", 'an older one is dropped after it');
is(snapshot_exists($expiring), 0, '... with its snapshots');
$pg->run("UPDATE htable_backup.base SET expires_at = logged_at WHERE backup = '$names[1]'");
is($app->backup('') && backups() =~ /^\Q$names[1],1/, 1, 'keep_log outlasts the ttl');
$app->age('24 hours');
splice @names, 2, 2, split /,\d(?:; )?/, backups() =~ s/^.*?; //r;
$app->both('UPDATE item@ SET n = 7');
push @names, map { $app->backup('') } 1 .. 2;
is(backups(), "$names[2],0; $names[3],0; $names[4],0; $names[5],1; $names[6],1",
	'without a ttl, snapshots outlast their log');
is($pg->value('SELECT count(table_name) FROM htable_backup.log'), 0, 'the old log is deleted');

like(said($pg->db, 'SET client_min_messages = notice; SELECT htable_backup_end()'), qr/snapshot "\Q$names[5]/,
	'the end of the backups names the snapshots that stay');
is(outcome($pg->db, q{SELECT to_regclass('htable_backup.log') IS NULL, ftoptions::text ~ 'backup_identity'}
	. ' FROM pg_foreign_table'), '1,0', '... and leaves neither log nor identity');
$pg->run(q{ALTER FOREIGN TABLE item OPTIONS (mvcc 'off')}, 'BEGIN', 'UPDATE item SET n = 8 WHERE id = 1');
my $next = 'SELECT pg_snapshot_xmax(pg_current_snapshot())';
my $before = $pg->value($next);
$pg->run('COMMIT');
cmp_ok($pg->value($next), '>', $before, 'without backups and mvcc, PostgreSQL still decides a COMMIT of one row');

# ---- a dump of 1.11, which did not follow a replaced function ----

my $norm = 'CREATE OR REPLACE FUNCTION norm(text) RETURNS text IMMUTABLE RETURN %s($1)';
$pg->run(sprintf($norm, 'lower'), 'CREATE UNIQUE INDEX by_norm ON item (norm(code))',
	'CREATE UNIQUE INDEX by_lower ON item (lower(code))');
$app->backup(q{ttl => '1 day'});
my $rename = q{UPDATE pg_foreign_table SET ftoptions = ARRAY(SELECT replace(o, '%s(', '%s(') FROM unnest(ftoptions) o)};
for ([ sprintf($norm, 'upper'), 'CALL htable_restore(' . $pg->db->quote($app->new_namespace) . ')' ],
	[ $norm =~ s/RETURN %s.*/LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'/r, 'SELECT htable_backup_take_over()' ])
{
	my ($replacement, $call) = @$_;
	$copy = $app->dumped;
	$copy->do(join '; ', sprintf($rename, 'norm', 'gone'), $replacement, sprintf $rename, 'gone', 'norm');
	like(said($copy, $call), qr/index "by_norm" .* is stale/, 'a dump shows the index whose function was replaced');
	is(outcome($copy, q{SELECT index_name FROM htable_indexes WHERE state = 'stale'}), 'by_norm', '... and only that');
}

$app->finish;
done_testing();
