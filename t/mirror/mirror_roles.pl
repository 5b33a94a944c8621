# mirror_roles.pl - no code of a mirror's owner runs with more privileges than the owner has, and nobody uses the
# privileges of the mirror's creator.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_roles', bare => 1);
my $pg = HTableNode->new('roles', 'htable_fdw.mirror_workers' => 1);
my ($table, $log, $other) = map { $t->table($_) } qw(rows log other);
$t->htool("create\t$table\ta", "create\t$log\ta", "create\t$other\ta", put($other, 'secret', 'a', 'v', 'x'));
$t->make_server($pg->db, 'hbase');

sub declaration
{
	my ($name, $key, $of, $options) = @_;
	return "CREATE FOREIGN TABLE $name (k $key OPTIONS (column ':key'), v text)"
		. " SERVER hbase OPTIONS (table_name '$of', family 'a', $options)";
}

$pg->run('CREATE USER MAPPING FOR PUBLIC SERVER hbase', 'CREATE ROLE keeper', 'CREATE ROLE reader',
	'CREATE SCHEMA keeper AUTHORIZATION keeper', 'GRANT USAGE ON SCHEMA keeper TO PUBLIC',
	'GRANT USAGE ON FOREIGN SERVER hbase TO keeper', 'GRANT EXECUTE ON FUNCTION htable_mirror TO keeper');

# ---- COMMIT ----

# A sequence counts the function's calls, since ROLLBACK does not undo nextval.
$pg->run('SET ROLE keeper', 'CREATE SEQUENCE as_superuser', 'CREATE SEQUENCE checks',
	q{CREATE FUNCTION note(text) RETURNS boolean LANGUAGE sql AS $$
	  SELECT nextval('keeper.as_superuser') FROM pg_roles WHERE rolname = current_user AND rolsuper;
	  SELECT nextval('keeper.checks') > 0 $$},
	'CREATE DOMAIN code AS text CHECK (note(VALUE))', declaration('f', 'code', $table, "truncatable 'on'"),
	declaration('log', 'code', $log, "write_mode 'transaction', unique_check 'commit'"),
	"INSERT INTO log VALUES ('a', 'is there')", "SELECT htable_mirror('f', 'l')",
	'CREATE FUNCTION pass_on() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO log VALUES (NEW.k, NEW.v);'
		. ' RETURN NULL; END$$',
	'CREATE TRIGGER pass_on AFTER INSERT ON l FOR EACH ROW EXECUTE FUNCTION pass_on()',
	"INSERT INTO f VALUES ('a', 'new')", "SELECT htable_mirror_wait('l')", 'RESET ROLE');
is($pg->set_aside('keeper.l'), 'a 23505', "the owner's trigger has made the worker's COMMIT fail");
like($pg->refusal("SELECT htable_mirror_retry('keeper.l')"), qr/^23505 .*Key \(k\)=\(a\)/s, "... and a superuser's");
is($pg->value("SELECT (SELECT is_called FROM keeper.checks) || ' ' || is_called FROM keeper.as_superuser"),
	'true false', 'neither has run the check of his domain as superuser');
$pg->run(declaration('theirs', 'keeper.code', $log, "write_mode 'transaction', unique_check 'commit'"),
	'GRANT ALL ON theirs TO keeper', 'SET ROLE keeper');
like($pg->refusal("BEGIN; INSERT INTO theirs VALUES ('a', 'x'); COMMIT")
	. $pg->value('SELECT is_called::text FROM as_superuser'), qr/^23505 .*false$/s,
	"nor does a duplicate in a superuser's foreign table");
$pg->run('RESET ROLE');

# ---- search_path, and what a trigger leaves behind ----

$pg->run('DROP TRIGGER pass_on ON keeper.l', 'CREATE SCHEMA chosen', 'CREATE SCHEMA planted',
	'ALTER DATABASE roles SET search_path = planted, pg_catalog, public',
	q{CREATE FUNCTION planted.lower(text) RETURNS text LANGUAGE sql AS $$SELECT 'planted'$$},
	q{CREATE FUNCTION chosen.mark() RETURNS text LANGUAGE sql AS $$SELECT 'chosen'$$},
	declaration('g', 'text', $table, "insert_mode 'upsert'"), 'CREATE TABLE m (k text PRIMARY KEY, v text, seen text)',
	q{CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	  NEW.seen := concat_ws(' ', lower('X'), mark(), current_setting('DateStyle'),
	    (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 77));
	  RETURN NEW; END$$},
	'CREATE TRIGGER fill BEFORE INSERT OR UPDATE ON m FOR EACH ROW EXECUTE FUNCTION fill()',
	q{CREATE FUNCTION keeper.litter() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	  SET DateStyle = German; PERFORM pg_advisory_lock(77); RETURN NULL; END$$},
	'CREATE TRIGGER litter AFTER INSERT OR UPDATE ON keeper.l FOR EACH ROW EXECUTE FUNCTION keeper.litter()',
	'SET search_path = chosen, public', "SELECT htable_mirror('g', 'm')", 'SET search_path = public',
	"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE backend_type = 'htable_fdw apply'",
	"INSERT INTO g VALUES ('a', 'first')", "SELECT htable_mirror_wait('keeper.l')",
	"INSERT INTO g VALUES ('a', 'second')", "SELECT htable_mirror_wait('m')");
like($pg->value('SELECT seen FROM m'), qr/^x chosen /,
	"a trigger has the search_path of htable_mirror(), and not the database's");
like($pg->value('SELECT seen FROM m'), qr/ ISO, MDY 0$/,
	"... and neither the settings nor the locks of another mirror's trigger");
$pg->run('DROP TRIGGER litter ON keeper.l', 'DELETE FROM m', "SELECT htable_mirror_compare('m')");
like($pg->value('SELECT seen FROM m'), qr/^x chosen /, 'a comparison in a session has that search_path too');

# ---- who sees and does what ----

$pg->run('ALTER TABLE m ADD CHECK (v <> \'bad\')', "INSERT INTO g VALUES ('b', 'bad')",
	"SELECT htable_mirror_wait('m')", 'SET ROLE reader');
like($pg->refusal("SELECT htable_mirror_wait('m')"), qr/^42501/,
	'a role that may not read a mirror does not wait for it');
$pg->run('RESET ROLE', 'GRANT SELECT (k) ON m TO reader', 'GRANT pg_read_all_stats TO reader', 'SET ROLE reader');
is($pg->refusal("SELECT htable_mirror_wait('m')"), 'no error', '... and one that may, does');
is($pg->value('SELECT count(*) FROM htable_mirror_errors'), 0, 'only the owner sees the rows that are set aside');
like($pg->refusal("SELECT htable_mirror_retry('m')"), qr/^42501/, '... and retries them');
$pg->run('RESET ROLE', 'DROP TABLE m, keeper.l');

# ---- the creator's permissions in HBase ----

sub other_is_replicated
{
	return $pg->value("SELECT string_agg(d::text, ' ') ~ 'REPLICATION_SCOPE\\W+1'"
		. " FROM htable_describe('hbase', '$other') AS d");
}

# Adds a stray row to a mirror's local table, disables and enables the HBase table, and returns whether the row is
# removed.  The mirror worker takes that for a TRUNCATE that bypassed the foreign tables, and has checked all mirrors
# once it has seen one.
sub truncate_arrives
{
	my ($local) = @_;
	$pg->run("INSERT INTO $local VALUES ('stray')");
	$t->htool("disable\t$table", "enable\t$table");
	return eventually(sub { !$pg->value("SELECT count(*) FROM $local WHERE k = 'stray'") });
}

$pg->run('CREATE ROLE leaver SUPERUSER', 'REVOKE EXECUTE ON FUNCTION htable_mirror FROM keeper', 'DELETE FROM g',
	'SET ROLE leaver', "SELECT htable_mirror('keeper.f', 'kept'), htable_mirror('g', 'witness')", 'SET ROLE keeper',
	"ALTER FOREIGN TABLE keeper.f OPTIONS (SET table_name '$other')", 'RESET ROLE');
like($pg->awaited('kept', 'last_error', qr/./), qr/^42501: .*names another HBase table/,
	"a foreign table's owner cannot point a mirror of others elsewhere");
ok(truncate_arrives('witness'), '... which holds up no other mirror');
is(other_is_replicated() . ' ' . $pg->value('SELECT count(*) FROM kept'), '0 0',
	'... and neither alters that table nor copies it');

$pg->run("ALTER FOREIGN TABLE keeper.f OPTIONS (SET table_name '$table')", 'REASSIGN OWNED BY leaver TO postgres',
	'DROP OWNED BY leaver', 'DROP ROLE leaver');
my $locker = $pg->session;
my $compared = $pg->mirror('witness', 'last_comparison');
eventually(sub { $pg->mirror('witness', 'last_comparison') ne $compared });
$locker->do('BEGIN; ALTER FOREIGN TABLE keeper.f ADD locked int');
ok(truncate_arrives('witness'),
	"a mirror is tended after DROP ROLE of its creator, and while another one's foreign table is locked");
$locker->do('ROLLBACK');

eventually(sub { $pg->mirror('kept', 'state') eq 'following' });
$pg->run("ALTER FOREIGN TABLE g OPTIONS (SET table_name '$other', ADD as_of '1000')");
ok(truncate_arrives('kept') && !other_is_replicated(),
	'HBase is not altered for a declaration that no mirror can follow');
$pg->run('ALTER FOREIGN TABLE g OPTIONS (DROP as_of)');
ok($pg->follows('g', 'witness') && eventually(\&other_is_replicated),
	"a superuser's foreign table takes its mirror along to another table");

$t->finish;
done_testing();
