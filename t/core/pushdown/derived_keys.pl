# derived_keys.pl - with the option "derived", a search by the cell from which a key part was made reads only those
# keys.  Without it, and in the queries of foreign keys, a row is found whatever its key is.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use Digest::MD5 qw(md5_hex);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome plan_of plan_values state_of);
use List::Util qw(sum);
use Test::More;

my $t = HTableTest->begin('derived_keys');
my $db = $t->connect;
my $table = $t->table('all');
$db->do(qq{SELECT htable_create_table('hbase', '$table', '["f"]')});

# Declares a table with the key prefix of its name, and returns the server's messages.
sub declare
{
	my ($name, $columns, $options) = @_;
	return messages_of($db, "CREATE FOREIGN TABLE $name ($columns) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'f', key_prefix '$name#'" . ($options // q{}) . ')');
}

sub examined { my ($sql) = @_; return sum(plan_values(plan_of($db, $sql), 'HBase Rows Examined')) }

sub is_found
{
	my ($sql, $result, $most, $name) = @_;
	is(outcome($db, $sql), $result, $name);
	return cmp_ok(examined($sql), '<=', $most, '... by reading only its keys');
}

my $derived = q{column ':key', derived 'true'};
my $id = q{id int OPTIONS (column ':key', encoding 'binary')};

# ---- searches ----

declare('twit', qq{hash bytea OPTIONS ($derived, length '16') GENERATED ALWAYS AS (decode(md5(usr), 'hex')) STORED,}
	. qq{ n bigint OPTIONS (column ':key', encoding 'binary', "order" 'desc'), usr varchar(20), body text});
$db->do(q{INSERT INTO twit (n, usr, body) SELECT n, 'user' || n % 100, 'text' FROM generate_series(1, 5000) AS n});
$db->do(q{CREATE TABLE friend AS SELECT * FROM (VALUES ('user7'), ('user8'), ('nobody'), (NULL)) AS v (name)});
$db->do('ANALYZE friend');

my $one = q{SELECT count(*) FROM twit WHERE usr = 'user7'};
foreach my $statistics ('without statistics', 'after ANALYZE')
{
	is_found($one, 50, 50, "an equality finds its rows $statistics");
	is_found('SELECT count(*), count(body) FROM friend LEFT JOIN twit ON usr = name', '102,100', 100, 'so does a join');
	$db->do('ANALYZE twit');
}
is_found(q{SELECT count(*) FROM twit WHERE usr IN ('user7', 'user8', NULL)}, 100, 100, 'a list finds its rows');
is_found(q{SELECT count(*) FROM twit WHERE usr = 'user7' AND n < 1000}, 10, 10, 'a range of the next part does');
is_found(q{SELECT count(*) FROM twit WHERE (usr = 'user7' AND n < 1000) OR usr = 'user8'}, 60, 60, 'an OR does');
is_found(q{SELECT n FROM twit WHERE usr = 'user7' ORDER BY n DESC LIMIT 2}, '4807; 4907', 2, 'the newest rows come');
is_found('SELECT count(*) FROM friend WHERE EXISTS (SELECT FROM twit WHERE usr = name)', 2, 100, 'EXISTS finds them');
$db->do('SET plan_cache_mode = force_generic_plan');
$db->do('PREPARE by_users (text[]) AS SELECT count(*) FROM twit WHERE usr = ANY ($1)');
is_found(q{EXECUTE by_users ('{user7,user8}')}, 100, 100, 'a generic plan finds the rows of its parameter');
$db->do('RESET plan_cache_mode');
is(outcome($db, q{SELECT count(*) FROM twit WHERE usr = repeat('x', 50000)}), 0, 'a value too long finds nothing');
is(outcome($db, q{SELECT count(*) FROM twit WHERE usr = 'user7' OR usr > 'user98'}), 100, 'a range finds all rows');

$db->do('BEGIN');
cmp_ok(examined(q{UPDATE twit SET usr = 'other' WHERE usr = 'user7'}), '<=', 100, 'UPDATE reads only these keys');
is(outcome($db, q{SELECT count(*) FROM twit WHERE usr = 'other'}), 50, '... and moves the rows to their new keys');
cmp_ok(examined(q{DELETE FROM twit USING friend WHERE usr = name}), '<=', 200, 'DELETE reads only these keys');
is(outcome($db, 'SELECT count(*) FROM twit'), 4950, '... and removes the rows');
$db->do('ROLLBACK');

$db->do('SET htable_fdw.enable_computed_key = off');
is(examined($one), 5000, 'with the switch off the whole table is read');
$db->do('RESET htable_fdw.enable_computed_key');

declare('bill', qq{reversed bigint OPTIONS ($derived, encoding 'binary') GENERATED ALWAYS}
	. " AS (reverse(customer)::bigint) STORED, $id, customer text");
$db->do('INSERT INTO bill (id, customer) SELECT n, 100000 + n % 100 FROM generate_series(1, 300) AS n');
is_found(q{SELECT count(*) FROM bill WHERE customer IN ('n/a', '100007')}, 3, 3,
	'a value that the expression rejects finds no row');
is(messages_of($db, q{SELECT FROM bill WHERE customer = 'n/a'}), q{}, '... and gives no warning');

declare('event', qq{hash text OPTIONS ($derived, length '32') GENERATED ALWAYS AS (md5(kind || entity::text)) STORED,}
	. " $id, kind text, entity bigint");
$db->do(q{INSERT INTO event (id, kind, entity) SELECT n, 'k' || n % 2, n % 50 FROM generate_series(1, 500) AS n});
is_found(q{SELECT count(*) FROM event WHERE kind = 'k1' AND entity IN (7, 8, 9)}, 20, 20, 'two cells give one part');
is(outcome($db, 'SELECT count(*) FROM event WHERE entity = 7'), 10, '... and one of them still finds its rows');

declare('bucket', qq{part int OPTIONS ($derived, encoding 'binary') GENERATED ALWAYS AS (owner % 2) STORED, $id,}
	. q{ owner int OPTIONS (encoding 'binary')});
$db->do('INSERT INTO bucket (id, owner) SELECT n, n FROM generate_series(1, 3000) AS n');
my $correlated = 'SELECT sum((SELECT id FROM bucket WHERE owner = g)) FROM generate_series(1, 100) AS g';
foreach my $statistics ('without statistics', 'after ANALYZE')
{
	cmp_ok(examined($correlated), '<=', 5 * 3000, "a subquery does not read a bucket for each row $statistics");
	$db->do('ANALYZE bucket');
}
cmp_ok(examined($correlated =~ s/= g/= (SELECT g)/r), '<=', 5 * 3000, '... nor for a sub-select of that row');
is_found('WITH one AS MATERIALIZED (SELECT id FROM bucket WHERE owner = (SELECT 7)) TABLE one', 7, 1500,
	'a subquery that runs once reads one bucket');
is_found('SELECT sum((SELECT count(*) FROM twit WHERE usr = name)) FROM friend', 100, 100, 'each run uses a long hash');
like(plan_of($db, 'SELECT * FROM bucket WHERE owner = 7'), qr/HBase Rows: 1\n/,
	'HBase keeps back the rows of other values with the same part');
unlike(plan_of($db, 'SELECT * FROM generate_series(1, 50) AS g JOIN bucket ON owner = g'), qr/Computed Key/,
	'... and a join does not read them again for each of its rows');

# ---- a cell that another program has changed ----

$db->do('CREATE TABLE address (mail text PRIMARY KEY)');
$db->do(q{INSERT INTO address VALUES ('new'), ('old')});
declare('person', qq{hash text OPTIONS (column ':key', length '32') GENERATED ALWAYS AS (md5(mail)) STORED, $id,}
	. ' mail text');
$db->do(qq{CREATE FOREIGN TABLE stored (k bytea OPTIONS (column ':key'), mail text) SERVER hbase}
	. qq{ OPTIONS (table_name '$table', family 'f', key_prefix 'person#')});
$db->do(q{INSERT INTO person (id, mail) VALUES (1, 'old')});
$db->do(q{UPDATE stored SET mail = 'new'});
my $changed = q{SELECT id FROM person WHERE mail = 'new'};
is(outcome($db, $changed), 1, 'without the option, a row is found by its changed cell');
like(plan_of($db, $changed), qr/No Computed Key: Key column "hash" lacks the option "derived"/,
	'... and EXPLAIN VERBOSE names the option');
unlike(plan_of($db, 'SELECT mail FROM person'), qr/No Computed Key/, '... only for a search');
$db->do(q{ALTER FOREIGN TABLE person OPTIONS (ADD full_scan 'error')});
like(messages_of($db, $changed), qr/full scan.*lacks the option "derived"/s, '... as does the refusal of a full scan');
$db->do('ALTER FOREIGN TABLE person OPTIONS (DROP full_scan)');
is(state_of($db, q{ALTER TABLE person ALTER hash OPTIONS (ADD derived 'true')}), '23514',
	'ALTER TABLE refuses the option for such a row');
$db->do(q{ALTER FOREIGN TABLE person ALTER hash OPTIONS (ADD derived 'true')});
is(outcome($db, $changed), q{}, 'a user who vouches for it all the same misses the row');
is(state_of($db, q{ALTER TABLE person ALTER hash OPTIONS (SET derived 'off')}), q{}, '... and can turn the option off');
is(state_of($db, 'ALTER TABLE person ALTER hash OPTIONS (DROP derived)'), q{}, '... or drop it');
is(outcome($db, $changed), 1, '... to find it again');

my $exclusive = $t->table('exclusive');
$db->do(qq{SELECT htable_create_table('hbase', '$exclusive', '["f"]')});
$db->do(q{CREATE FOREIGN TABLE contact (hash text OPTIONS (column ':key', derived 'true', length '32') GENERATED ALWAYS}
	. " AS (md5(mail)) STORED, $id, mail text) SERVER hbase"
	. " OPTIONS (table_name '$exclusive', family 'f', exclusive 'true')");
$db->do(q{INSERT INTO contact (id, mail) VALUES (1, 'old')});
$db->do('ALTER TABLE contact ADD FOREIGN KEY (mail) REFERENCES address');
$t->htool(HTableTest::put($exclusive, md5_hex('old') . pack('N', 1), 'f', 'mail', 'new'));
is(outcome($db, q{SELECT id FROM contact WHERE mail = 'new'}), q{}, 'where a search misses a row');
is(state_of($db, q{DELETE FROM address WHERE mail = 'new'}), '23503', '... its foreign key still finds it');

$db->do(<<~'END');
	CREATE TABLE team (id int PRIMARY KEY);
	CREATE TABLE member (team int REFERENCES team ON DELETE CASCADE, name text);
	CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN DELETE FROM twit WHERE usr = OLD.name; RETURN OLD; END';
	CREATE TRIGGER forget BEFORE DELETE ON member FOR EACH ROW EXECUTE FUNCTION forget();
	INSERT INTO team VALUES (1);
	INSERT INTO member VALUES (1, 'user9');
	ALTER FOREIGN TABLE twit OPTIONS (ADD full_scan 'error');
	END
is(state_of($db, 'DELETE FROM team'), q{}, 'a trigger that a cascade fires reads only its keys');

# ---- where the option cannot apply ----

my %obstacles = (
	'v numeric(8, 2)' => qr/Equal values of column "v" of type numeric/,
	'v char(5)' => qr/Equal values of column "v" of type character/,
	q{v bytea OPTIONS (encoding 'phoenix', phoenix_type 'BINARY', length '5')} => qr/Equal values of column "v"/,
	q{v jsonb OPTIONS (column 'f:')} => qr/"v" is not a single cell/);
my $tables = 0;
foreach my $input (sort keys %obstacles)
{
	my $name = 'ignored' . ++$tables;
	like(declare($name, "hash text OPTIONS ($derived, length '32') GENERATED ALWAYS AS (md5(v::text)) STORED, $input"),
		qr/WARNING:  option "derived" cannot apply.*$obstacles{$input}/s, "the option is rejected for $input");
	like(plan_of($db, "SELECT FROM $name WHERE v IS NOT NULL"), qr/No Computed Key: .*$obstacles{$input}/,
		'... as EXPLAIN says');
}
like(declare('plain', "k text OPTIONS ($derived)"), qr/is not a stored generated column/,
	'the option is rejected for a plain key column');
like(declare('versions', "k text OPTIONS ($derived) GENERATED ALWAYS AS (md5(v)) STORED, v text",
	q{, shape 'versions'}), qr/Only in shape "row"/, '... and for a table of versions');
declare('cast_bytes', "hash text OPTIONS ($derived) GENERATED ALWAYS AS (md5(v::text)) STORED, v bytea");
like(plan_of($db, q{SELECT FROM cast_bytes WHERE v = 'a'}), qr/No Computed Key: The expression .* has a cast/,
	'EXPLAIN names an expression that a scan does not run');

my $database = 'tap_derived_keys_latin1';
$db->do($_) for "DROP DATABASE IF EXISTS $database",
	"CREATE DATABASE $database TEMPLATE template0 ENCODING latin1 LOCALE 'C'";
my $latin1 = $t->connect(database => $database);
$latin1->do('CREATE EXTENSION htable_fdw');
$t->make_server($latin1, 'hbase');
$t->htool(HTableTest::put($table, 'latin1#' . md5_hex("jos\xC3\xA9"), 'f', 'v', "jos\xC3\xA9"));
like(messages_of($latin1, "CREATE FOREIGN TABLE t (hash text OPTIONS ($derived) GENERATED ALWAYS AS (md5(v)) STORED,"
	. " v text) SERVER hbase OPTIONS (table_name '$table', family 'f', key_prefix 'latin1#')"),
	qr/has other bytes than in HBase/, 'the option is rejected for text in a database that is not UTF8');
is(outcome($latin1, q{SELECT count(*) FROM t WHERE v = U&'jos\00E9'}), 1, '... so that the hash of UTF-8 hides no row');
$latin1->disconnect;
$db->do("DROP DATABASE $database");

done_testing();
