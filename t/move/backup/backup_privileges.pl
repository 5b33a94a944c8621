# backup_privileges.pl - nobody reads or forges the log of backups without a superuser's grant, and nobody's code runs
# as another role through it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('backup_privileges');
my $app = HTableBackup->new($t, wal_level => 'logical', default_transaction_isolation => 'serializable');
my $pg = $app->{pg};
my $item = $app->name('item');
$pg->run(map({"CREATE ROLE $_ LOGIN"} qw(keeper reader operator)), 'CREATE ROLE monitor LOGIN IN ROLE pg_monitor',
	'ALTER DATABASE app OWNER TO keeper', 'GRANT USAGE ON FOREIGN SERVER hbase TO keeper, operator, monitor',
	'CREATE USER MAPPING FOR PUBLIC SERVER hbase', 'GRANT EXECUTE ON FUNCTION htable_move TO keeper');
my %as = map { $_ => $pg->session('app', $_) } qw(keeper reader operator monitor);

# The domain's check fails if a superuser runs it.
$as{keeper}->do(<<'SQL');
CREATE FUNCTION as_owner() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
	IF current_setting('is_superuser')::boolean AND current_user <> 'keeper' AND current_query() ~ '^CALL' THEN
		RAISE 'run as %', current_user;
	END IF;
	RETURN true;
END $$;
CREATE DOMAIN watched AS int CHECK (public.as_owner())
SQL
$app->move('item', 'id int PRIMARY KEY, n watched, m watched', 'CREATE INDEX ON item@ (n)',
	'INSERT INTO item@ SELECT g, g, g FROM generate_series(1, 20) g', 'ALTER TABLE item@ OWNER TO keeper');

# ---- the first backup ----

for my $sql ('CALL htable_backup()', 'CALL htable_restore()', 'SELECT htable_backup_end()',
	'SELECT htable_backup_take_over()', 'TABLE htable_backups')
{
	is(state_of($as{keeper}, $sql), '42501', "the database's owner may not run $sql");
}
$pg->run('DROP SCHEMA htable_backup');
$as{keeper}->do('CREATE SCHEMA htable_backup; CREATE TABLE htable_backup.base (); CREATE TABLE htable_backup.log ()');
like(said($pg->db, 'CALL htable_backup()'), qr/^55000 .*not owned by a superuser/s,
	"an ordinary role's schema is refused");
is(said($as{keeper}, 'UPDATE item SET n = n; CREATE INDEX x ON item (m); DROP INDEX x'), '', '... and disturbs nobody');
$pg->run('SELECT htable_backup_end()');
is(state_of($as{keeper}, 'DROP SCHEMA htable_backup CASCADE'), '', '... nor is it dropped');

$pg->run('SET htable_fdw.allow_unpublished = on', 'CREATE PUBLICATION everything FOR ALL TABLES',
	'ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO reader, PUBLIC',
	'ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO reader', 'GRANT EXECUTE ON PROCEDURE htable_backup TO operator',
	'GRANT EXECUTE ON PROCEDURE htable_restore TO operator',
	q{SELECT pg_create_logical_replication_slot('s', 'pgoutput')});
for (1 .. 3)
{
	is(said($as{operator}, q{CALL htable_backup('0 s')}), '', 'a role with the grant takes a backup');
	$as{keeper}->do('UPDATE item SET n = n + 1; UPDATE item_twin SET n = n + 1');
}
is(state_of($as{operator}, 'CALL htable_restore()'), '42501', '... but only a superuser restores');
is($pg->value(q{SELECT count(*) FROM pg_logical_slot_get_binary_changes('s', NULL, NULL, 'proto_version', '1',}
	. q{ 'publication_names', 'everything') WHERE position('htable_backup' IN data) > 0}), 0, 'nothing is published');
$pg->run(q{SELECT pg_drop_replication_slot('s')}, 'DROP PUBLICATION everything');
is($app->obstacle($as{monitor}), '', 'pg_monitor sees the view');

# ---- reading and forging ----

is($pg->value(q{SELECT count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace,}
	. q{ aclexplode(relacl || nspacl) WHERE nspname = 'htable_backup' AND grantee <> 10}), 0,
	'default privileges do not apply');
for my $role (qw(keeper reader operator monitor))
{
	is(join(' ', map { state_of($as{$role}, $_) } 'TABLE htable_backup.log', 'DELETE FROM htable_backup.base',
		'DROP SCHEMA htable_backup CASCADE'), '42501 42501 42501', "$role can neither read nor change the log");
}
is(state_of($as{keeper}, "ALTER FOREIGN TABLE item OPTIONS ($_)"), '0A000', "the owner cannot run $_")
	for 'DROP backup_identity', q{SET backup_identity 'x'};
$as{keeper}->do('CREATE TABLE own (n int); CREATE TRIGGER t AFTER DELETE ON own EXECUTE FUNCTION'
	. ' htable_guard_backup_table(); DELETE FROM own');
is($app->obstacle, '', "the log's trigger function does nothing for another table");

# The next OID can be guessed, so one of these identities fits its table.
my $identity = $pg->value(q{SELECT option_value FROM pg_foreign_table, pg_options_to_table(ftoptions)}
	. q{ WHERE option_name = 'backup_identity'});
my $declare = "CREATE FOREIGN TABLE forged (k bytea OPTIONS (column ':key')) SERVER hbase OPTIONS (table_name '$item',"
	. " family 'd', updatable 'false', backup_identity '%s')";
my @oids = map {
	$as{keeper}->do(sprintf "DROP FOREIGN TABLE IF EXISTS forged; $declare", 'x');
	$pg->value(q{SELECT 'forged'::regclass::oid})
} 1, 2;
my $next = 2 * $oids[1] - $oids[0];
$as{keeper}->do(sprintf "DROP FOREIGN TABLE forged; $declare", $identity =~ s/relation \K\d+/$next/r);
is($pg->value(q{SELECT 'forged'::regclass::oid}) . ' ' . state_of($as{keeper}, 'TABLE forged'), "$next 55000",
	'a declared identity is fenced even if it fits');
is(said($as{keeper}, 'UPDATE item SET n = n + 1; UPDATE item_twin SET n = n + 1'), '', '... and stops no other table');
$as{keeper}->do('DROP FOREIGN TABLE forged');
my $other = $app->name('other');
$as{keeper}->do(sprintf $declare =~ s/$item/$other/r, $identity);
is(said($pg->db, qq{SELECT htable_create_table('hbase', '$other', '"d"')}), '', '... nor the DDL of its HBase table');
like(said($pg->db, 'CALL htable_backup()'), qr/^55000 .*"forged" is fenced.*drop it/s, 'a backup names it');
$as{keeper}->do('DROP FOREIGN TABLE forged');

$pg->run('DROP TRIGGER log_gap ON htable_backup.log');
$app->backup;
is($pg->value(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'log_gap'}), 2, 'a backup creates a missing trigger');

# ---- code ----

$as{keeper}->do('CREATE INDEX ON item (m)');
$as{keeper}->do('CREATE TABLE note (id int PRIMARY KEY, n int); CREATE TABLE note_twin (LIKE note)');
unlike(said($as{keeper}, "SET client_min_messages = notice; SELECT htable_move('note', 'hbase', '" . $app->name('note')
	. q{')}), qr/ERROR/, "an ordinary role's move joins the backup");
$as{keeper}->do(<<'SQL');
INSERT INTO note VALUES (1, 1); INSERT INTO note_twin VALUES (1, 1);
CREATE FUNCTION public.split_part(text, text, int) RETURNS text LANGUAGE sql AS 'SELECT (1 / 0)::text';
CREATE FUNCTION public.regexp_replace(text, text, text) RETURNS text LANGUAGE sql AS 'SELECT (1 / 0)::text'
SQL
$_->disconnect for values %as;
my $copy = $app->template;
$copy->do('SET search_path = public, pg_catalog');
is($app->restore($copy) . faults($copy, 'item', 'note'), '', "a restore runs none of the owner's functions");

$pg->run('GRANT SELECT ON ALL TABLES IN SCHEMA public TO keeper');
ok(!$pg->shell('pg_dump -U keeper -f dump app'), "an ordinary role's dump fails");
$pg->run('GRANT USAGE ON SCHEMA htable_backup TO keeper',
	'GRANT SELECT ON ALL TABLES IN SCHEMA htable_backup TO keeper');
ok($pg->shell('pg_dump -U keeper -f dump app'), '... until it has the announced grants');

$app->finish;
done_testing();
