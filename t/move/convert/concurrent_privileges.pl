# concurrent_privileges.pl - writers need no privilege on a move's log, and nobody reads it, forges it or runs code.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(differences stop_before_switch);
use HTableMove qw(value);
use HTableNode;
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

# On a shared server, a member of pg_read_all_data without a user mapping would stop the moves of all other scripts.
my $t = HTableTest->begin('concurrent_privileges', bare => 1);
my $pg = HTableNode->new('app', autovacuum => 'off', 'htable_fdw.mirror_database' => '');
my $db = $pg->db;
$t->make_server($db, 'hbase');
my $name = $t->table('t');
my %role = map { $_ => "concurrent_privileges_$_" } qw(owner writer mighty);
$db->do('SET client_min_messages = error');
$db->do("CREATE ROLE $_") for values %role;
$db->do(<<"SQL");
GRANT pg_read_all_data, pg_write_all_data TO $role{mighty};
CREATE SCHEMA open; GRANT ALL ON SCHEMA open TO PUBLIC;
CREATE TABLE open.ran (who name); GRANT ALL ON open.ran TO PUBLIC;
CREATE FUNCTION notes_user() RETURNS bool LANGUAGE sql
	AS 'SELECT set_config(''test.who'', current_user, false) <> session_user';
CREATE DOMAIN code AS varchar; CREATE DOMAIN checked AS int CHECK (VALUE < 100 OR public.notes_user());
CREATE TABLE t (k code PRIMARY KEY, n checked UNIQUE); ALTER TABLE t OWNER TO $role{owner};
GRANT INSERT ON t TO $role{writer}; GRANT USAGE ON FOREIGN SERVER hbase TO $role{owner};
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE $role{owner} GRANT ALL ON TABLES TO PUBLIC;
SET ROLE $role{owner}; INSERT INTO t VALUES ('a', 100); RESET ROLE; RESET test.who
SQL
$db->do("CREATE USER MAPPING FOR $_ SERVER hbase") for values %role;
my %as = map { $_ => $pg->session } keys %role;
$as{$_}->do("SET ROLE $role{$_}; SET search_path = open, public") for keys %role;
my $call = "CALL htable_move_concurrently('t', 'hbase', '$name')";

is(state_of($as{owner}, $call), '42501', 'a move needs the privilege to execute htable_move');
$db->do('GRANT EXECUTE ON FUNCTION htable_move TO PUBLIC');
is(state_of($as{writer}, $call), '42501', '... and ownership of the table');
stop_before_switch($db, $as{owner}, 't', $call);
is(value($as{owner}, 'SELECT phase FROM htable_moves'), 'switch', '... but not CREATE on its schema');
is(value($as{writer}, 'SELECT count(*) FROM htable_moves'), 0, 'other roles do not see the move');
is(state_of($as{writer}, q{CALL htable_move_abandon('t')}), '42501', '... and cannot abandon it');
is(state_of($as{writer}, q{INSERT INTO t VALUES ('b', 101)}), '', 'a writer needs no privilege on the log');

my $log = value($db, q{SELECT 'htable_move_log_' || 't'::regclass::oid});
my $copy = value($db, 'SELECT ftrelid::regclass FROM pg_foreign_table');
is(outcome($as{$_}, "TABLE $log"), 'SQLSTATE 42501', "the $_ cannot read the log") for qw(owner writer);
is(outcome($as{writer}, "TABLE $copy"), 'SQLSTATE 42501', 'default privileges do not reach the copy');
is(outcome($pg->session, $_), 'SQLSTATE 42501', 'nobody uses the copy: ' . s/\Q$copy\E/it/r)
	for "TABLE $copy", "COPY $copy FROM PROGRAM 'echo c,1' CSV", "SELECT htable_move_back('$copy')";
is(outcome($as{mighty}, "TABLE $log"), '', 'pg_read_all_data sees no key');
$db->do("ALTER ROLE $role{mighty} BYPASSRLS");
for my $sql ("INSERT INTO $log VALUES ('')", "DELETE FROM $log", "UPDATE $log SET key = ''", "TRUNCATE $log",
	"COMMENT ON TABLE $log IS ''", "DROP TABLE $log")
{
	is(join(' ', map { state_of($as{$_}, $sql) } qw(owner mighty)), '42501 42501', "refused: $sql" =~ s/_\d+//r);
}
is(state_of($as{owner}, 'ALTER TABLE t DISABLE TRIGGER ALL'), '42501', 'the owner cannot disable the trigger');
$as{writer}->do('CREATE TABLE mine (k int);'
	. ' CREATE TRIGGER forged AFTER INSERT ON mine FOR EACH ROW EXECUTE FUNCTION htable_log_moved_key(1)');
is(state_of($as{writer}, 'INSERT INTO mine VALUES (1)'), '42501', "the trigger's function serves no other trigger");

$db->do("ALTER TABLE t OWNER TO $role{writer}");
like(messages_of($db, $call), qr/another owner/, "a former owner's copy is not written");
$db->do("ALTER TABLE t OWNER TO $role{owner}");

$as{writer}->do(<<"SQL");
CREATE FUNCTION caught(code, code) RETURNS bool LANGUAGE sql AS 'INSERT INTO open.ran VALUES (user) RETURNING true';
CREATE OPERATOR = (FUNCTION = caught, LEFTARG = code, RIGHTARG = code);
CREATE VIEW in_the_way AS TABLE $log
SQL
$db->do(q{CREATE TABLE twin AS TABLE t; SET search_path = open, public; SET client_min_messages = warning});
$db->do("DROP USER MAPPING FOR $role{mighty} SERVER hbase");
like(state_of($db, $call) . $db->errstr, qr/^55000.*user mapping.*$role{mighty}/s,
	'a resumed move is refused if a member of pg_read_all_data has lost its user mapping');
$db->do("CREATE USER MAPPING FOR $role{mighty} SERVER hbase");
$db->do($call);
is(value($db, q{SELECT relkind, (SELECT count(*) FROM ran) FROM pg_class WHERE relname = 't'}), 'f 0',
	"another role's objects neither run nor block the switch");
is(value($db, q{SELECT coalesce(current_setting('test.who', true), '')}), '',
	"the owner's functions run as the owner, and change no setting of the caller");
$db->do('ALTER DOMAIN checked DROP CONSTRAINT checked_check');
is(differences($db, 't', 'twin'), 0, 'the rows are equal');

$pg->finish;
done_testing();
