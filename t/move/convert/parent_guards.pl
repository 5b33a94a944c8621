# parent_guards.pl - grants, partitions, samples and publications do not silently get around an added parent.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('parent_guards');
my $db = $t->connect;
my ($hbase, $role) = ($t->table('event'), 'tap_parent_guards');
$db->do($_) for "DROP ROLE IF EXISTS $role", "CREATE ROLE $role LOGIN", "CREATE USER MAPPING FOR $role SERVER hbase",
	'CREATE TABLE event (id int PRIMARY KEY, tenant int, token int UNIQUE)',
	'INSERT INTO event SELECT n, n % 10, n FROM generate_series(1, 1000) n',
	"SELECT htable_move('event', 'hbase', '$hbase')", q{SELECT htable_add_parent('event')},
	"GRANT ALL ON event_hbase TO $role", "GRANT EXECUTE ON FUNCTION htable_check_table TO $role";

sub as_role { return outcome($t->connect(user => $role), $_[0]) }
sub rolled_back { my $new = $t->connect; return messages_of($new, "BEGIN; $_[0]; ROLLBACK") }

my $count = 'SELECT count(*) FROM event_hbase';
is(as_role($_), 'SQLSTATE 42501', "a grant on the partition alone does not allow $_") for $count,
	'INSERT INTO event_hbase VALUES (0)', 'UPDATE event_hbase SET tenant = 0', 'DELETE FROM event_hbase';
$db->do("GRANT SELECT (id), UPDATE (tenant) ON event TO $role");
is(as_role($_), 1, "a grant of columns on the parent allows $_")
	for 'SELECT min(id) FROM event_hbase', 'UPDATE event_hbase SET tenant = 1 WHERE id = 1';
is(as_role($_), 'SQLSTATE 42501', "... but not $_")
	for 'SELECT token FROM event_hbase', 'SELECT e FROM event_hbase e', 'UPDATE event_hbase SET token = 0 WHERE id = 1';
$db->do("REVOKE ALL ON event_hbase FROM $role; GRANT SELECT (id) ON event_hbase TO $role");
is(as_role('SELECT min(id) FROM event_hbase'), 1, '... also with a grant of columns on the partition');
$db->do("GRANT ALL ON event, event_hbase TO $role");
is(as_role($count), 1000, 'without row security, grants on both are valid');
$db->do("REVOKE ALL ON event FROM $role");
is(as_role($count), 'SQLSTATE 42501', 'a REVOKE on the parent holds for the partition');
is(rolled_back(join('', map {"ALTER TABLE $_ OWNER TO $role;"} qw(event event_hbase))
		. " GRANT CREATE ON SCHEMA public TO $role; SET ROLE $role;"
		. " REVOKE ALL ON event FROM PUBLIC, $role; GRANT ALL ON event TO $role;"
		. ' CREATE TABLE remark (event int REFERENCES event)'), '', "... but leaves its owner's privileges");
$db->do($_) for 'CREATE TABLE top (id int NOT NULL) PARTITION BY RANGE (id)', 'CREATE TABLE low (id int PRIMARY KEY)',
	"SELECT htable_move('low', 'hbase', '@{[ $t->table('low') ]}')", q{SELECT htable_add_parent('low')},
	q{ALTER FOREIGN TABLE low_hbase OPTIONS (truncatable 'true')},
	'ALTER TABLE top ATTACH PARTITION low DEFAULT', "GRANT TRUNCATE ON low_hbase TO $role";
is(as_role('TRUNCATE low_hbase'), 'SQLSTATE 42501', 'TRUNCATE needs the privilege on the parent');
$db->do("GRANT TRUNCATE ON top TO $role");
is(state_of($t->connect(user => $role), 'TRUNCATE top'), '', '... or on the table that it names above that');
$db->do('DROP TABLE top');
$db->do("GRANT ALL ON event_hbase TO $role; GRANT SELECT (id) ON event_hbase TO $role");
is(outcome($db, "SELECT htable_remove_parent('event'); SELECT has_any_column_privilege('$role', 'event', 'SELECT')"), 0,
	"htable_remove_parent does not revive the partition's grants");
$db->do("SELECT htable_add_parent('event'); GRANT ALL ON event_hbase TO $role");
$db->do($_) for 'ALTER TABLE event ENABLE ROW LEVEL SECURITY', 'CREATE POLICY own ON event USING (tenant = 1)',
	"GRANT ALL ON event TO $role";
is(as_role('UPDATE event SET tenant = 1'), 100, 'the parent applies its policy');
is(as_role($_), 'SQLSTATE 42501', "the partition refuses $_") for 'TABLE event_hbase', 'DELETE FROM event_hbase',
	'INSERT INTO event_hbase VALUES (0)', q{SELECT htable_check_table('event_hbase')};
like(qx(echo 0 | psql -XU $role -c 'COPY event_hbase (id) FROM STDIN' $t->{database} 2>&1), qr/has row security/,
	'... and COPY');
$db->do($_) for 'DROP POLICY own ON event', 'ALTER TABLE event DISABLE ROW LEVEL SECURITY';

is(as_role('SELECT count(*) FROM event TABLESAMPLE BERNOULLI (1)'), 'SQLSTATE 0A000', 'a sample is refused');
is(as_role('SELECT count(*) FROM event TABLESAMPLE SYSTEM (100)'), 1000, '... unless it has all rows');
like(rolled_back("CREATE PUBLICATION p $_"), qr/ERROR.*"event_hbase".*allow_unpublished/s, "no publication $_")
	for 'FOR TABLE event', 'FOR ALL TABLES', '; ALTER PUBLICATION p ADD TABLES IN SCHEMA public';
like(rolled_back(q{SELECT htable_move_back('event_hbase')}), qr/HINT.*htable_remove_parent/,
	'moving back names the missing step');

my @additions = ('CREATE TABLE recent PARTITION OF event FOR VALUES FROM (%d) TO (MAXVALUE)',
	'CREATE TABLE recent (LIKE event); ALTER TABLE event ATTACH PARTITION recent FOR VALUES FROM (%d) TO (MAXVALUE)');
like(rolled_back(sprintf $_, 1001), qr/ERROR.*"event_token_key" would hold only/s, 'no partition ends UNIQUE')
	for @additions;
$db->do('ALTER TABLE event DROP CONSTRAINT event_token_key');
is(state_of($db, sprintf $_, 1000), '23514', '... or hides a row') for @additions;
like(messages_of($db, 'SET htable_fdw.examined_rows_limit = 100;' . sprintf $additions[0], 1001),
	qr/\A(?!.*ERROR).*no longer reach/s, 'another one says what changes, and reads only its range');
is(outcome($db, 'INSERT INTO event VALUES (1000), (1001), (1001) ON CONFLICT (id) DO NOTHING'), 1,
	'... and has the key');
is(as_role('SELECT count(*) FROM event TABLESAMPLE SYSTEM (0) WHERE id > 2000'), 0, '... and can be sampled');
$db->do($_) for "DROP OWNED BY $role", "DROP ROLE $role";
done_testing();
