# key_guards.pl - nothing undermines a foreign key in HBase: no DDL, write mode, setting or other role.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('key_guards');
my $db = $t->connect;
my ($owner, $user) = map {"key_guards_$_"} qw(owner user);
my ($hbase, $log) = map { $t->table("$_$$") } qw(entry log);
$db->do("DROP ROLE IF EXISTS $_; CREATE ROLE $_; GRANT CREATE ON SCHEMA public TO $_") for $owner, $user;
$db->do(<<"SQL");
CREATE USER MAPPING IF NOT EXISTS FOR $owner SERVER hbase;
GRANT USAGE ON FOREIGN SERVER hbase TO $owner; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO $owner;
SET ROLE $owner; SET client_min_messages = notice;
CREATE TABLE feed (id int PRIMARY KEY);
CREATE TABLE entry (id int PRIMARY KEY, feed int REFERENCES feed ON DELETE CASCADE, code text);
CREATE UNIQUE INDEX by_code ON entry (code);
CREATE TABLE file (entry int REFERENCES entry ON DELETE CASCADE);
CREATE TABLE pin (code varchar REFERENCES entry (code) ON UPDATE RESTRICT);
INSERT INTO feed VALUES (1), (2); INSERT INTO entry SELECT n, 1 + n % 2, n FROM generate_series(1, 200) n;
INSERT INTO file SELECT id FROM entry; INSERT INTO pin VALUES (1);
GRANT SELECT, DELETE, TRIGGER, REFERENCES ON feed TO $user; GRANT INSERT, TRIGGER ON file TO $user
SQL

# Returns the result of statements that are rolled back, or their SQLSTATE.
sub tried
{
	my ($sql, $session) = (@_, $db);
	$session->do('BEGIN');
	my $result = outcome($session, $sql);
	$session->do('ROLLBACK');
	return $result =~ s/^SQLSTATE //r;
}

sub fields_of
{
	state_of($db, $_[0]);
	return join "\n", map { $db->pg_error_field($_) // '' } qw(state primary detail schema table constraint);
}

# ---- the move ----

my $move = "SELECT htable_move('entry', 'hbase', '$hbase')";
like(messages_of($db, "$_->[0]; $move"), qr/$_->[1].* ON DELETE \w.*rows will stay.*DROP CONSTRAINT/s,
	"the move refuses $_->[0]")
	for [ 'CREATE TABLE x (e int REFERENCES entry MATCH FULL)', 'MATCH FULL' ],
	[ 'CREATE TABLE x (e int REFERENCES entry ON DELETE SET DEFAULT)', 'SET DEFAULT' ],
	[ 'CREATE TABLE x (e int REFERENCES entry) PARTITION BY LIST (e)', 'partitioning' ],
	[ 'CREATE UNLOGGED TABLE x (e int REFERENCES entry)', 'unlogged' ],
	[ 'CREATE TABLE x (e char(3) REFERENCES entry (code))', 'has type' ],
	[ 'RESET ROLE; CREATE TABLE x (e int REFERENCES entry)', 'different owners' ];
my @violations = ('INSERT INTO entry VALUES (500, 9)', 'INSERT INTO file VALUES (1), (998), (999)', 'DELETE FROM feed',
	q{UPDATE entry SET code = 'x' WHERE id = 1}, "SET ROLE $user; INSERT INTO file VALUES (999)");
my @fields = map { fields_of($_) } @violations;
like(messages_of($db, $move), qr/"entry_feed_fkey" .* has no index.*"feed" now depend.*"file".*"pin"/s,
	'it names unindexed keys and dependent tables');
is(fields_of($_), shift @fields, "PostgreSQL's error for $_") for @violations;
is(outcome($db, q{SELECT * FROM htable_foreign_keys WHERE referring_table = 'file'::regclass}),
	'file,file_entry_fkey,entry,1,FOREIGN KEY (entry) REFERENCES public.entry(id) ON DELETE CASCADE', 'the view');

# ---- DDL and writes ----

my $keys = 'SELECT count(*) FROM htable_foreign_keys';
sub in_mode_through
{
	my ($table) = @_;
	return "ALTER FOREIGN TABLE $table OPTIONS (mvcc 'off'); SET htable_fdw.write_mode = through";
}

my $triggers = q{SELECT count(*) FROM pg_trigger WHERE tgname ~ '^RI_htable'};
my $orphan = 'INSERT INTO file VALUES (999)';
my $cascade = 'DELETE FROM feed WHERE id = 1';
my $id = outcome($db, q{SELECT DISTINCT left(tgname, 34) FROM pg_trigger WHERE tgrelid = 'file'::regclass});
my $second = "CREATE FOREIGN TABLE x (id int, feed int) SERVER hbase OPTIONS (table_name '$hbase', key 'id',"
	. q{ family 'd', encoding 'postgres')};
my $function = 'CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS';
is(state_of($db, 'DROP INDEX CONCURRENTLY by_code'), '2BP01', 'DROP INDEX CONCURRENTLY is refused in time');
is(tried('DROP INDEX by_code'), '2BP01', '... and so is DROP INDEX');
is(outcome($db, "DROP INDEX by_code CASCADE; $keys"), 2, '... unless it cascades');
is(tried($_->[0]), $_->[1], $_->[0] =~ s/\s+/ /gr) for
	map({ [ $_, '2BP01' ] } 'DROP TABLE feed', 'DROP FOREIGN TABLE entry', 'ALTER TABLE feed DROP id',
		'ALTER TABLE feed DROP CONSTRAINT feed_pkey', map {qq{DROP TRIGGER "${id}_$_" ON file}} qw(from end)),
	map({ [ "$_; $triggers", 4 ] } 'DROP TABLE feed CASCADE', 'DROP TABLE file', 'ALTER TABLE feed DROP id CASCADE',
		'ALTER TABLE entry DROP feed', 'ALTER TABLE feed DROP CONSTRAINT feed_pkey CASCADE',
		'ALTER TABLE file RENAME CONSTRAINT file_entry_fkey TO k; ALTER TABLE file DROP CONSTRAINT k'),
	map({ [ $_, '0A000' ] } 'TRUNCATE feed', 'TRUNCATE feed CASCADE', 'ALTER TABLE feed SET UNLOGGED',
		'CREATE TABLE x () INHERITS (feed)', "$second; DELETE FROM x", 'CREATE TEMP TABLE x (e int REFERENCES entry)',
		'CREATE TABLE x (entry int) PARTITION BY LIST (entry); ALTER TABLE x ATTACH PARTITION file DEFAULT',
		q{ALTER FOREIGN TABLE entry ALTER feed OPTIONS (SET column 'd:x')},
		q{ALTER FOREIGN TABLE entry ADD at timestamptz OPTIONS (column ':timestamp')},
		map({"ALTER FOREIGN TABLE entry OPTIONS ($_)"} 'DROP exclusive', q{SET write_mode 'through'}, q{row_ttl '9'},
			q{insert_mode 'upsert'}, q{SET table_name 'x'}, q{on_bad_value 'null'}),
		map {"SET htable_fdw.write_mode = $_; INSERT INTO entry VALUES (500, 9)"} qw(through bulk)),
	map({ [ "$_; $orphan", 23503 ] } 'ALTER TABLE file DISABLE TRIGGER USER', 'ALTER TABLE file ALTER entry TYPE int8',
		'ALTER TABLE entry RENAME TO x; ALTER TABLE x RENAME id TO k', "RESET ROLE; ALTER TABLE file OWNER TO $user"),
	[ 'ALTER TABLE file ALTER entry TYPE int USING entry + 1', 23503 ],
	[ 'ALTER TABLE file ADD e int DEFAULT 999 REFERENCES entry', 23503 ],
	[ "$function 'BEGIN NEW.feed = 9; RETURN NEW; END'; CREATE TRIGGER t BEFORE UPDATE ON entry FOR EACH ROW
		EXECUTE FUNCTION f(); UPDATE entry SET code = 'x' WHERE id = 2", 23503 ],
	[ "COPY entry FROM PROGRAM 'echo 500,9,' CSV" =~ s/^/RESET ROLE;/r, 23503 ],
	[ 'CREATE TABLE x (e text REFERENCES entry)', 42804 ], [ 'CREATE TABLE x (e int REFERENCES entry (feed))', 42830 ],
	[ 'ALTER TABLE file ADD CONSTRAINT file_entry_fkey CHECK (true)', 42710 ],
	[ "CREATE TABLE IF NOT EXISTS file (entry int REFERENCES entry); $keys", 2 ],
	[ 'ALTER TABLE file DISABLE TRIGGER ALL', 42501 ], [ qq{ALTER TRIGGER "${id}_end" ON file RENAME TO x}, 42939 ],
	[ "RESET ROLE; ALTER TABLE file DISABLE TRIGGER ALL; $orphan", 1 ],
	[ "RESET ROLE; SET session_replication_role = replica; $orphan;
		ALTER TABLE file VALIDATE CONSTRAINT file_entry_fkey", 23503 ],
	[ "DELETE FROM entry; TRUNCATE feed; $keys", 2 ];
$db->do(q{ALTER FOREIGN TABLE entry OPTIONS (truncatable 'true')});
like(messages_of($db, $_), qr/cannot bypass the foreign keys/, $_)
	for 'TRUNCATE entry', 'DROP TABLE file; TRUNCATE entry',
	'DROP TABLE file, feed CASCADE; ALTER FOREIGN TABLE entry OPTIONS (DROP exclusive); TRUNCATE entry',
	"DROP TABLE file, feed CASCADE; ${\ in_mode_through('entry')}; DELETE FROM entry",
	"SELECT htable_alter_family('hbase', '$hbase', 'alter', 'd', '{\"TTL\": 5}')";
$db->do("SELECT htable_create_table('hbase', '$log', '[\"d\"]'); CREATE FOREIGN TABLE log (id int, n int)"
	. " SERVER hbase OPTIONS (table_name '$log', key 'id', family 'd', truncatable 'true');"
	. ' INSERT INTO log VALUES (1, 1)');
is(tried($_) . ' ' . outcome($db, 'TABLE log'), '0A000 1,1', 'a refused TRUNCATE empties nothing')
	for 'TRUNCATE log, feed',
	'CREATE TABLE x (id int PRIMARY KEY); ALTER TABLE entry ADD x int REFERENCES x; TRUNCATE log, x';
is(tried("$function 'BEGIN TRUNCATE log; RETURN NULL; END'; CREATE TRIGGER t AFTER TRUNCATE ON pin"
	. ' EXECUTE FUNCTION f(); TRUNCATE pin, feed') . ' ' . outcome($db, 'TABLE log'), '0A000 1,1',
	'... nor does its trigger');
is(tried('CREATE TABLE x (id int PRIMARY KEY); TRUNCATE x; ALTER TABLE entry ADD x int REFERENCES x;'
	. ' TRUNCATE log; TABLE log'), '', 'an empty table that TRUNCATE does not name is not checked');
is(tried('ALTER TABLE file ADD FOREIGN KEY (entry) REFERENCES log'), 42809, 'a shared table has no keys');
is(tried('CREATE TABLE x (e int REFERENCES entry); INSERT INTO x VALUES (999)', $t->connect), '0A000',
	'another owner is refused');

# The table "late" is named like its HBase table, and has no option table_name.
my $late = $t->table("late$$");
my $declare = "CREATE FOREIGN TABLE $late (id int NOT NULL, n int NOT NULL) SERVER hbase"
	. q{ OPTIONS (key 'id', family 'd', truncatable 'true', exclusive 'true', write_mode 'transaction')};
my $refer = "CREATE TABLE tag (id int REFERENCES $late)";
$db->do("SELECT htable_create_table('hbase', '$late', '[\"d\"]'); $declare; INSERT INTO $late VALUES (1, 1)");
is(tried("$refer; ALTER FOREIGN TABLE $late RENAME TO x; ALTER FOREIGN TABLE x RENAME n TO m; TABLE x"), '1,1',
	'a renamed table and column keep their values');
is(tried("$refer; SAVEPOINT s; DROP TABLE tag; TRUNCATE $late"), '0A000', 'ROLLBACK TO could restore a new key');
is(tried("$refer; DROP TABLE tag; TRUNCATE $late; TABLE $late"), '', '... but ROLLBACK cannot');
$db->do($refer);
is(tried("DROP TABLE tag; ALTER FOREIGN TABLE $late OPTIONS (SET family 'e');"
	. qq{ SELECT htable_alter_family('hbase', '$late', 'alter', 'd', '{"TTL": 5}')}), '0A000',
	'a former family gets no TTL while ROLLBACK could restore the key');
for ([ "TRUNCATE $late", 1 ], [ in_mode_through($late) . "; DELETE FROM $late", 1 ],
	[ "DELETE FROM $late", 0 ])
{
	my $messages = messages_of($db, "BEGIN; DROP FOREIGN TABLE $late CASCADE; $declare; $_->[0]; ROLLBACK");
	is(0 + $messages =~ /would restore foreign keys/, $_->[1], "the warning of a dropped table's keys: $_->[0]");
}
my $add = "ALTER FOREIGN TABLE $late ADD b int OPTIONS (column 'e:b')";
$db->do("SELECT htable_alter_family('hbase', '$late', 'add', 'e'); ALTER TABLE $late ALTER n DROP NOT NULL; $add;"
	. " INSERT INTO $late VALUES (9, NULL, 9)");
is(tried("ALTER FOREIGN TABLE $late $_"), '0A000', "no family is lost by $_")
	for 'DROP b', q{ALTER b OPTIONS (SET column 'd:b')};
is(tried("ALTER TABLE $late DROP b; SELECT id FROM $late"), 9, '... nor by ALTER TABLE');
is(tried("ALTER FOREIGN TABLE $late ADD z int OPTIONS (column 'typo:z'); ALTER FOREIGN TABLE $late DROP z;"
	. " SELECT id FROM $late"), 9, 'a family that HBase lacks can be removed');
is(tried("ALTER FOREIGN TABLE $late OPTIONS (extra_families 'typo');"
	. " ALTER FOREIGN TABLE $late OPTIONS (DROP extra_families); SELECT id FROM $late"), 9, '... from the option, too');
is(tried("ALTER TABLE $late DROP b; ALTER FOREIGN TABLE $late OPTIONS (DROP extra_families)"), '0A000',
	'... unlike one that exists');
my $add_column = "ALTER FOREIGN TABLE $late ADD c int OPTIONS (column 'f:c')";
my $add_family = qq{SELECT htable_alter_family('hbase', '$late', 'add', 'f', '{"TTL": 5}')};
is(tried("$add_column; $add_family"), '0A000', 'a declared family is not created with a TTL');
$db->do($add_family);
is(tried($_), '0A000', 'a family with a TTL is not declared')
	for $add_column, "ALTER FOREIGN TABLE $late OPTIONS (extra_families 'f')";

# The extension in another database does not know of the keys.
my $elsewhere = HTableTest->begin('key_guards_elsewhere');
for ([ 1000000, 1 ], [ 2147483647, 0 ])
{
	my ($ttl, $warnings) = @$_;
	$elsewhere->connect->do(qq{SELECT htable_alter_family('hbase', '$late', 'alter', 'd', '{"TTL": $ttl}')});
	is(0 + messages_of($db, 'ALTER TABLE tag VALIDATE CONSTRAINT tag_id_fkey') =~ /expire without/, $warnings,
		"warnings of the TTL $ttl, which was set elsewhere");
}
$elsewhere->finish;
$db->do("DROP TABLE tag; ALTER FOREIGN TABLE $late DROP b; ALTER TABLE $late ADD FOREIGN KEY (id) REFERENCES feed");
is(tried($add), 23503, 'the rows of a new family are checked');
$db->do("DROP FOREIGN TABLE $late");
my $with_parent = $declare =~ s/family 'd'/family 'f'/r =~ s/n int NOT NULL/n int OPTIONS (column 'd:n')/r;
$db->do("$with_parent; SELECT htable_add_parent('$late'); $refer");
like(fields_of("ALTER TABLE $late ADD c int"), qr/^0A000.*has a TTL/s, 'a parent declares no family with a TTL');
$db->do("DROP TABLE tag, $late");
is(tried("CREATE FOREIGN TABLE $late (n int) SERVER hbase OPTIONS (truncatable 'true'); TRUNCATE $late; SELECT 1"), 1,
	'TRUNCATE of a table without keys needs no valid columns');

# ---- roles and settings ----

my $files = 'RESET ROLE; RESET ALL; SELECT count(*) FROM file';
is(tried("$_; $cascade; $files"), 100, "a cascade is complete after $_" =~ s/\s+/ /gr) for
	"SET ROLE $user", q{SET htable_fdw.as_of = '1000'}, 'SET htable_fdw.write_mode = through',
	'ALTER TABLE file ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY',
	"SET ROLE $user; CREATE TEMP TABLE file (entry int); ALTER TABLE file RENAME TO entry",
	q{CREATE FUNCTION eq(a int, int) RETURNS bool RETURN a = 1; SET search_path = public, pg_catalog;
		CREATE OPERATOR = (FUNCTION = eq, LEFTARG = int, RIGHTARG = int)};
is(outcome($db, 'SELECT count(*) FROM entry'), 200, '... and is rolled back');
is(tried("RESET ROLE; SET htable_fdw.examined_rows_limit = 20; $cascade"), 53400, 'the budget fails a cascade');
like(messages_of($db, "$function 'BEGIN RAISE ''as %'', current_user; END'; CREATE TRIGGER t BEFORE DELETE ON file"
	. " FOR EACH ROW EXECUTE FUNCTION f(); SET ROLE $user; $cascade"), qr/as $owner/, 'it runs as the owner');
is(tried("$function 'BEGIN ASSERT NOT EXISTS (SELECT FROM entry WHERE feed = 1); RETURN NULL; END';"
	. " CREATE TRIGGER t AFTER DELETE ON feed FOR EACH ROW EXECUTE FUNCTION f(); $cascade"), 1,
	"the user's AFTER triggers see its effect");
my $attach = 'AFTER INSERT ON x FOR EACH ROW WHEN (NEW.id > 0) EXECUTE FUNCTION htable_check_foreign_key(1)';
is(tried("SET ROLE $user; CREATE TABLE x (id int); $_->[0]; INSERT INTO x VALUES (1)"), $_->[1], $_->[0]) for
	[ "CREATE TRIGGER t $attach", '39P01' ], [ qq{CREATE TRIGGER "${id}_to" $attach}, 42501 ],
	[ 'CREATE TRIGGER "RI_htable_' . '0' x 24 . qq{_from" $attach}, 55000 ],
	[ 'CREATE TRIGGER "RI_htable_' . '0' x 24 . qq{_to" $attach}, 1 ],
	[ qq{CREATE OR REPLACE TRIGGER "${id}_from" $attach} =~ s/ON x/ON file/r =~ s/NEW.id/NEW.entry/r, 42501 ],
	map { [ $_, 42501 ] } 'ALTER TABLE x ADD FOREIGN KEY (id) REFERENCES entry',
	'ALTER TABLE file DROP CONSTRAINT file_entry_fkey', 'ALTER TABLE file RENAME CONSTRAINT file_entry_fkey TO k';

# Returns SQL for a handmade deferred key between these columns of the tables x and y.
sub handmade
{
	my ($column) = @_;
	return join ';', map { 'CREATE OR REPLACE TRIGGER "RI_htable_' . '0' x 24 . qq{_$_->[0]" AFTER INSERT ON $_->[1]
		FOR EACH ROW WHEN (NEW.$column IS NOT NULL) EXECUTE FUNCTION htable_check_foreign_key(1, k, a, a, t, t, t)} }
		[qw(from x)], [qw(to y)];
}

my $pair = 'CREATE TABLE x (id int8, t text); CREATE TABLE y AS SELECT 1::int8 AS id, text $$a$$ AS t;';
is(state_of($db, $pair . handmade('id') . '; INSERT INTO x VALUES (1);' . handmade('t')), 55006,
	'a queued value is not read as another type');
is(tried("$pair RESET ROLE; ALTER TABLE y OWNER TO $user;" . handmade('id')), '0A000',
	"a restore does not pair a key with a stranger's table");
is(state_of($db, $pair . handmade('id') . <<'SQL'), 23505, "a deferred check's code obeys deferred constraints");
; CREATE TABLE z (n int UNIQUE INITIALLY DEFERRED);
CREATE FUNCTION act() RETURNS int LANGUAGE sql AS 'INSERT INTO z VALUES (1), (1) RETURNING 1';
CREATE FUNCTION hook() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN act(); END';
CREATE STATISTICS s ON (id + hook()) FROM y; INSERT INTO x VALUES (1)
SQL
is(tried(<<"SQL"), 23503, 'a restricted operation defers no check');
ALTER TABLE file ALTER CONSTRAINT file_entry_fkey INITIALLY DEFERRED;
CREATE FUNCTION act() RETURNS int BEGIN ATOMIC $orphan RETURNING 1; END; CREATE MATERIALIZED VIEW m AS SELECT act()
SQL

my $no_scans = q{ALTER FOREIGN TABLE entry OPTIONS (full_scan 'error')};
is(tried("$no_scans; ALTER TABLE entry VALIDATE CONSTRAINT entry_feed_fkey, ADD FOREIGN KEY (feed) REFERENCES feed;"
	. " $keys"), 3, 'keys are added and validated regardless of full_scan');
is(tried("$no_scans; ALTER TABLE entry ADD FOREIGN KEY (id) REFERENCES feed") . ' '
	. tried("$no_scans; SELECT sum(feed) FROM entry"), '23503 0A000', '... which applies again after a violation');

my $of_feed = outcome($db, q{SELECT string_agg(format('%I %L', option_name, option_value), ', ') FROM pg_attribute,}
	. q{ pg_options_to_table(attfdwoptions) WHERE attrelid = 'entry'::regclass AND attname = 'feed'});
is(tried("ALTER TABLE entry ADD again int OPTIONS ($of_feed)"), '0A000',
	'no second column may write the cell of a key');

# ---- dumps ----

my $copy = "$t->{database}_copy";
for ([ 'entry', "$cascade; TRUNCATE feed; SELECT count(*) FROM feed", 0 ],
	[ 'file', 'DELETE FROM entry WHERE id = 2; UPDATE entry SET id = 999 WHERE id = 3', 1 ])
{
	my ($without, $sql, $result) = @$_;
	$t->connect->do($_) for "DROP DATABASE IF EXISTS $copy", "CREATE DATABASE $copy";
	system('bash', '-c', 'pg_dump -T $2 $0 | psql -Xq $1 >/dev/null 2>&1', $t->{database}, $copy, $without);
	my $partial = DBI->connect("dbi:Pg:dbname=$copy", '', '', { RaiseError => 1, PrintError => 0 });
	is(tried($sql, $partial), $result, "a dump without the referring table \"$without\" leaves no key");
	my $drop = $partial->selectrow_array(q{SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass)
		FROM pg_trigger WHERE tgname ~ '_to$'
		AND replace(tgname, '_to', '_from') NOT IN (SELECT tgname FROM pg_trigger)});
	is(state_of($partial, $drop), '', '... and its remaining triggers can be dropped');
	$partial->disconnect;
}
$db->do($_) for q{SELECT htable_add_parent('entry')}, 'RESET ROLE', "DROP DATABASE IF EXISTS $copy",
	"CREATE DATABASE $copy";
is(system('bash', '-ec', 'dump=$(mktemp); trap \'rm $dump\' EXIT; pg_dump -Fc -f $dump $0; pg_restore -j4 -d $1 $dump;'
	. ' pg_restore --clean -d $1 $dump', $t->{database}, $copy), 0, 'a dump is restored in parallel, and over itself');
my $restored = DBI->connect("dbi:Pg:dbname=$copy", '', '', { RaiseError => 1, PrintError => 0 });
is(join(' ', map { tried($_, $restored) } $orphan, "$cascade; $files", "SET htable_fdw.read_only = on; $cascade"),
	'23503 100 25006', '... has the keys, and cascades unless it is read-only');
$restored->disconnect;
is(tried('MERGE INTO entry USING (VALUES (500)) v (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 9)'
	. ' WHEN MATCHED THEN UPDATE SET feed = 9'), 23503, 'MERGE is checked');
is(tried('CREATE TABLE x PARTITION OF entry FOR VALUES FROM (900) TO (990)'), '0A000', 'no second partition');
like(messages_of($db, "SELECT htable_drop_table('hbase', '$hbase', true)"), qr/lose their referenced rows/,
	'dropping the HBase table warns');
$db->do($_) for "DROP DATABASE $copy", "DROP OWNED BY $owner, $user CASCADE", "DROP ROLE $owner, $user";
done_testing();
