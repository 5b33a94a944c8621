# returning_batches.pl - an upsert with RETURNING takes few RPCs, and returns and stores what a local table does.  It
# goes row by row if anything could tell the difference, and EXPLAIN says why.
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRehearsal qw(make_schemas rehearse rehearsed_alike);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(explain_text memory_kb wait_for);
use HTableUtils qw(outcome);
use DBD::Pg qw(:async);
use Test::More;

my $t = HTableTest->begin('returning_batches');
my $db = $t->connect;
my $columns = 'id int PRIMARY KEY, gone int, n int, s text';
my @tables = qw(item fronted doubled account monthly);

# "fronted" gets a parent with another column layout.  Of the partitions of "monthly", the third stays local.
make_schemas($t, $db, [
	'CREATE TABLE team (id int PRIMARY KEY); INSERT INTO team VALUES (1), (2)',
	map({"CREATE TABLE $_ ($columns); ALTER TABLE $_ DROP gone"} qw(item fronted)),
	'CREATE TABLE doubled (id int PRIMARY KEY, n int, s text, twice int GENERATED ALWAYS AS (n * 2) STORED)',
	'CREATE TABLE account (id int PRIMARY KEY, n int CHECK (n < 90000), s text, mail text UNIQUE,'
		. ' team int REFERENCES team, boss int REFERENCES account)',
	'CREATE TABLE monthly (id int PRIMARY KEY, n int, s text) PARTITION BY RANGE (id)',
	'CREATE TABLE month1 PARTITION OF monthly FOR VALUES FROM (0) TO (500)',
	'CREATE TABLE month2 (s text, n int, id int NOT NULL)',
	'ALTER TABLE monthly ATTACH PARTITION month2 FOR VALUES FROM (500) TO (3000)',
	'CREATE TABLE month3 PARTITION OF monthly FOR VALUES FROM (3000) TO (4000)',
	map({"INSERT INTO $_ (id, n, s) SELECT 2 * i, i, 'old' FROM generate_series(1, 700) AS i"} @tables),
	q{UPDATE account SET mail = 'm' || id},
	q{CREATE FUNCTION next_n() RETURNS int LANGUAGE plpgsql}
		. q{ AS 'BEGIN RETURN (SELECT max(n) + 1 FROM item); EXCEPTION WHEN OTHERS THEN RETURN -1; END'},
	q{CREATE FUNCTION stable_n() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN next_n(); END'},
	q{CREATE FUNCTION halve(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / 2; END'},
	q{CREATE FUNCTION extension_uuid() RETURNS uuid PARALLEL SAFE LANGUAGE internal AS 'gen_random_uuid'},
	'CREATE DOMAIN newest AS int CHECK (VALUE < 9000 OR VALUE = next_n())'
], qw(item fronted doubled account month1 month2));
$db->do(q{SELECT htable_add_parent('fronted')});

sub alike { my @test = @_; return rehearsed_alike($db, 'returning_batches', @test) }

sub rpcs_in_transaction
{
	my ($sql, %options) = @_;
	return rpcs_of($db, $sql, before => 'BEGIN', after => 'ROLLBACK', %options);
}

my $add = 'ON CONFLICT (id) DO UPDATE SET n = t.n + EXCLUDED.n';
my $skip = 'ON CONFLICT DO NOTHING';

sub shuffled
{
	my ($table, $count) = @_;
	return "INSERT INTO $table AS t (id, n, s)"
		. " SELECT 1 + i * 7 % $count, i, 'new' FROM generate_series(1, $count) AS i";
}

# ---- RPCs ----

for my $sql (
	map({ (shuffled($_, 2500) . " $add", shuffled($_, 2500) . " $skip") } qw(item fronted doubled account)),
	"INSERT INTO monthly AS t SELECT i, i FROM generate_series(1, 3500) AS i $add",
	"INSERT INTO account AS t (id, mail, team) SELECT 9000 - i, 'm' || i, 1 FROM generate_series(1, 2500) AS i"
		. ' ON CONFLICT (mail) DO UPDATE SET team = EXCLUDED.team',
	"INSERT INTO item SELECT 2500 - i, halve(i), extension_uuid() FROM generate_series(1, 2500) AS i $skip",
	'INSERT INTO item SELECT 2500 - i, (SELECT count(*) FROM team WHERE id < i), random()'
		. " FROM generate_series(1, 2500) AS i $skip")
{
	cmp_ok(rpcs_in_transaction("$sql RETURNING *", enough => 40), '<=', 40, "few RPCs: $sql");
}
$db->do('SET htable_fdw.enable_returning_batches = off');
cmp_ok(rpcs_in_transaction(shuffled('item', 200) . " $add RETURNING id", runs => 1), '>=', 200,
	'... but one for each row without the shortcut');
$db->do('RESET htable_fdw.enable_returning_batches');

# ---- results ----

for my $table (@tables)
{
	alike("$table returns its rows in order",
		shuffled($table, 1100) . " $add WHERE t.n % 3 > 0 RETURNING *, t, t.tableoid::regclass::text LIKE '$table%'",
		"INSERT INTO $table (id, n) SELECT 1050 + i * 7 % 101, i FROM generate_series(1, 150) AS i $skip RETURNING *",
		"SELECT * FROM $table ORDER BY id");
	alike('... and refuses to update one twice',
		"INSERT INTO $table AS t VALUES (1, 1), (3, 1), (5, 1), (3, 1) $add RETURNING id");
}
alike('xmax tells new rows from updated ones', shuffled('item', 20) . " $add RETURNING id, xmax = 0",
	shuffled('item', 30) . " $skip RETURNING id, xmax = 0");
alike('rows alternate between partitions',
	"INSERT INTO monthly AS t SELECT i + (ARRAY[0, 600, 3000])[1 + i / 3 % 3], i FROM generate_series(1, 40) AS i $add"
		. ' RETURNING *, tableoid::regclass',
	"INSERT INTO monthly VALUES (101), (103), (105), (4000) $skip RETURNING id", 'SELECT * FROM monthly ORDER BY id');
alike('a row may take the key that an earlier one has left',
	'INSERT INTO item AS t VALUES (2, 1), (4, 1), (2, 5), (7, 1) ON CONFLICT (id) DO UPDATE SET id = t.id + 5000'
		. ' RETURNING *');
alike('a unique column finds the rows',
	"INSERT INTO account (id, mail, n) SELECT 9000 - i, 'm' || i, i FROM generate_series(1, 30) AS i"
		. ' ON CONFLICT (mail) DO UPDATE SET n = EXCLUDED.n RETURNING *',
	"INSERT INTO account (id, mail) SELECT 8000 - i, 'm' || nullif(i % 40, 7) FROM generate_series(1, 90) AS i $skip"
		. ' RETURNING *');
for my $action ($skip, 'ON CONFLICT (id) DO UPDATE SET team = EXCLUDED.team, boss = EXCLUDED.boss')
{
	alike("constraints hold with $action",
		map({"INSERT INTO account (id, n, team, boss) VALUES $_ $action RETURNING *"}
			'(1, 1, 1, 5), (2, 1, 2, 1), (5, 1, 1, 2)', '(7, 1, 1, 2), (9, 1, 3, 2), (11, 1, 1, 2)',
			'(7, 1, 1, 2), (4, 1, 3, 2), (11, 1, 1, 2)', '(13, 1, 1, 2), (15, 90000, 1, 2)'),
		'SELECT * FROM account WHERE id < 20 ORDER BY id');
}
alike('the source does not see the written rows',
	"INSERT INTO item AS t SELECT id + 1 + id % 4 / 2, n FROM item ORDER BY id $add RETURNING *");
alike('large rows make short batches',
	"INSERT INTO item AS t SELECT i, 1, repeat(md5(i::text), 30000) FROM generate_series(12, 1, -1) AS i"
		. ' ON CONFLICT (id) DO UPDATE SET s = t.s || EXCLUDED.s RETURNING id, md5(s)');
alike('a cursor writes all rows at its first fetch',
	q{DO $$DECLARE c refcursor; r record; BEGIN OPEN c FOR } . shuffled('item', 20)
		. qq{ $add RETURNING id; FETCH c INTO r; CLOSE c; END\$\$}, 'SELECT sum(n) FROM item');

# ---- what could notice a batch ----

my $five = 'INSERT INTO item AS t SELECT i, 8000 + i FROM generate_series(1, 9, 2) AS i';
my $trigger = q{CREATE TABLE log (n int); CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql}
	. q{ AS 'BEGIN INSERT INTO log VALUES (next_n()); RETURN NEW; END'; CREATE TRIGGER log};
my $sequence = 'CREATE SEQUENCE serial START 5000';
my $numbered = "INSERT INTO item AS t SELECT nextval('serial') FROM generate_series(1, 5) $skip";
sub late { my ($value) = @_; return "INSERT INTO item VALUES (1, 8001), (3, 8999), (5, $value), (7, $value) $skip" }

for my $try (
	[ 'Function next_n()', 'SELECT', late('next_n()') . ' RETURNING *' ],
	[ 'Function stable_n()', 'SELECT', late('stable_n()') . ' RETURNING *' ],
	[ 'Function next_n()', 'ALTER TABLE item ALTER n SET DEFAULT next_n()', late('DEFAULT') . ' RETURNING *' ],
	[ 'Function next_n()', 'SELECT', "$five $add RETURNING next_n()" ],
	[ 'Function next_n()', 'SELECT', "$five $add RETURNING (SELECT next_n() + t.id)" ],
	[ 'Function next_n()', 'SELECT',
		"INSERT INTO item SELECT 2 * i + 1, (8997 + i)::newest FROM generate_series(1, 4) AS i $skip RETURNING *" ],
	[ 'Function next_n()', 'CREATE DOMAIN busy AS text CHECK (next_n() > 0); ALTER TABLE item ADD extra busy',
		"$five $skip RETURNING id" ],
	[ 'Function next_n()', 'ALTER TABLE item ADD CHECK (n < 9000 OR n = next_n()) NOT VALID',
		"INSERT INTO item VALUES (1, 8001), (3, 8999), (5, 9000), (7, 9001) $skip RETURNING *" ],
	[ 'Function next_n()', "$trigger AFTER INSERT ON item FOR EACH ROW WHEN (next_n() < 8005) EXECUTE FUNCTION log()",
		"$five $skip RETURNING *", 'TABLE log' ],
	[ 'Function currval(regclass)', $sequence, "$numbered RETURNING (SELECT currval('serial') + t.id)" ],
	[ 'Function nextval(regclass)', $sequence, "$numbered RETURNING id, nextval('serial')" ],
	[ 'A BEFORE trigger', "$trigger BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION log()",
		"$five $skip RETURNING *", 'TABLE log' ],
	[ 'DO UPDATE fires', "$trigger BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION log()",
		shuffled('item', 9) . " $add RETURNING *", 'TABLE log' ],
	[ 'DO UPDATE calls', 'SELECT', shuffled('item', 9) . ' ON CONFLICT (id) DO UPDATE SET n = next_n() RETURNING *' ],
	[ 'A policy or a view', 'CREATE VIEW small AS SELECT * FROM item WHERE n < 5 WITH CHECK OPTION',
		"INSERT INTO small VALUES (1, 1), (3, 9) $skip RETURNING *" ],
	[ 'The statement has a data-modifying WITH', 'SELECT', "WITH new AS ($five $add RETURNING *) TABLE new LIMIT 2",
		'SELECT sum(n) FROM item' ],
	[ 'The new values of unique index', 'SELECT', q{INSERT INTO account (id, mail) VALUES (2, 'A'), (4, 'B')}
		. ' ON CONFLICT (id) DO UPDATE SET mail = lower(excluded.mail) RETURNING *' ],
	[ 'The statement locks', 'SELECT', "INSERT INTO item SELECT id FROM team FOR UPDATE $skip RETURNING id" ])
{
	my ($obstacle, $setup, $sql, @checks) = @$try;
	alike("$obstacle: $sql", $setup, $sql, @checks);
	like((rehearse($db, 'far', $setup, "EXPLAIN VERBOSE $sql"))[1], qr/No Upsert Batch: \Q$obstacle/,
		'... and EXPLAIN names that');
}

$db->do(q{CREATE TABLE far.member (id int PRIMARY KEY, card bigint UNIQUE, mail text,
	folded text GENERATED ALWAYS AS (lower(mail)) STORED UNIQUE)});
$db->do("SELECT htable_move('far.member', 'hbase', '" . $t->table('member') . "')");
my $members = q{INSERT INTO far.member AS t (id, card, mail) VALUES (1, 1, 'A'), (2, 2, 'B')}
	. ' ON CONFLICT (id) DO UPDATE';
unlike(explain_text($db, "$members SET card = excluded.card, mail = excluded.mail RETURNING id", 'VERBOSE'),
	qr/No Upsert Batch/, 'unique numbers and generated columns allow batches if they follow the proposed row');
like(explain_text($db, "$members SET mail = t.mail || excluded.mail RETURNING id", 'VERBOSE'),
	qr/No Upsert Batch: The new values of unique index "member_folded_key"/, '... but not if SET computes an input');

$t->htool("create\t" . $t->table('noted') . "\td");
$db->do(q{CREATE FOREIGN TABLE far.noted (id text OPTIONS (column ':key') NOT NULL, mail text OPTIONS ("null" 'NA'))}
	. " SERVER hbase OPTIONS (table_name '" . $t->table('noted') . q{', family 'd', row_marker 'd:_', exclusive 'on');
	CREATE UNIQUE INDEX ON far.noted (mail); INSERT INTO far.noted VALUES ('a', 'x')});
is(outcome($db, q{INSERT INTO far.noted AS t VALUES ('a', 'NA'), ('b', 'y') ON CONFLICT (id)}
	. ' DO UPDATE SET mail = t.mail RETURNING id, mail'), 'a,x; b,y',
	'a value that is not written need not be storable');

unlike(explain_text($db, "$five $add RETURNING *", 'VERBOSE'), qr/No Upsert Batch/, 'a batch has no obstacle');
like((rehearse($db, 'far', "EXPLAIN ANALYZE $five $add RETURNING *"))[0], qr/Function Scan.* rows=5(\.00)? /,
	'... and its source counts its rows as usual');
alike('a sequence may number the rows of a batch', $sequence, "$numbered RETURNING id", "SELECT currval('serial')");
alike('a trigger of a local partition sees the rows before its own', $sequence,
	q{CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN}
		. q{ NEW.s := currval('serial') || '/' || (SELECT sum(n) FROM monthly); RETURN NEW; END$$},
	'CREATE TRIGGER look BEFORE INSERT ON month3 FOR EACH ROW EXECUTE FUNCTION look()',
	"INSERT INTO monthly AS t SELECT i + 3000 * (i % 5 = 0)::int, nextval('serial') FROM generate_series(1, 20) AS i"
		. " $add RETURNING *");
alike('AFTER triggers fire for the inserted rows', "$trigger AFTER INSERT ON item FOR EACH ROW EXECUTE FUNCTION log()",
	shuffled('item', 20) . " $skip RETURNING id", 'TABLE log');
alike('a cached plan learns of a new constraint of a domain', 'CREATE DOMAIN later AS int CHECK (VALUE > 0)',
	q{CREATE FUNCTION add_from(first int) RETURNS SETOF item LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan}
		. q{ AS $$BEGIN RETURN QUERY INSERT INTO item SELECT first + i, (first + i)::later}
		. qq{ FROM generate_series(0, 4) AS i $skip RETURNING *; END\$\$},
	'SELECT * FROM add_from(5000)', 'ALTER DOMAIN later ADD CHECK (VALUE < 9000 OR VALUE = next_n())',
	'SELECT * FROM add_from(8998)');

# ---- a caller that limits the returned rows ----

my $folder = File::Temp->newdir;
chmod 0755, $folder or die "chmod: $!\n";
chomp(my $headers = qx{'$ENV{PG_CONFIG}' --includedir-server});
open my $compiler, '|-', qw(cc -shared -fPIC -x c -), "-I$headers", '-o', "$folder/limited.so" or die "cc: $!\n";
print {$compiler} <<'C';
#include "postgres.h"
#include "executor/spi.h"
#include "utils/builtins.h"

PG_MODULE_MAGIC;
PG_FUNCTION_INFO_V1(run_limited);

Datum
run_limited(PG_FUNCTION_ARGS)
{
	SPI_connect();
	SPI_execute(text_to_cstring(PG_GETARG_TEXT_PP(0)), false, PG_GETARG_INT32(1));
	SPI_finish();
	PG_RETURN_VOID();
}
C
close $compiler or die "cc has failed\n";
chmod 0755, "$folder/limited.so" or die "chmod: $!\n";
$db->do("CREATE FUNCTION public.run_limited(text, int) RETURNS void LANGUAGE c AS '$folder/limited.so'");
for my $table (qw(item fronted))
{
	alike("SPI writes no more rows of $table than it fetches",
		'SELECT run_limited($$' . shuffled($table, 20) . " $add RETURNING id\$\$, 3)",
		"SELECT * FROM $table WHERE id <= 20 ORDER BY id");
}

# ---- PostgreSQL 17 and 18 ----

SKIP:
{
	skip 'RETURNING has OLD and NEW from PostgreSQL 18 on', 4 if $db->{pg_server_version} < 180000;
	alike('RETURNING shows OLD and NEW', shuffled('item', 20) . " $skip RETURNING old.id, old, new.*, new",
		shuffled('fronted', 20) . " $add RETURNING new.*, new");
	alike('MERGE returns columns of its source',
		'MERGE INTO fronted AS t USING (SELECT i, -i AS extra FROM generate_series(1, 20) AS i ORDER BY i) AS s'
			. ' ON t.id = s.i WHEN MATCHED THEN UPDATE SET n = t.n + 1 WHEN NOT MATCHED THEN INSERT VALUES (s.i, 1)'
			. ' RETURNING t.id + s.extra');
}

# ---- other writers ----

# The upsert meets a locked row four times, and so gives up waiting for all rows to be free.  If it then locked them in
# key order, it would hold row 2 while it waits for row 6, whose holder has the statement's order.
my @holders = map { $t->connect } 0 .. 3;
my $observer = $t->connect;

sub waits_for
{
	my ($holder) = @_;
	return wait_for(60, sub {
		outcome($observer, "SELECT $holder->{pg_pid} = ANY (pg_blocking_pids($db->{pg_pid}))")
	});
}

sub lock_row { my ($holder, $id) = @_; return outcome($holder, "UPDATE far.item SET n = 0 WHERE id = $id") }

$_->do('BEGIN') for @holders;
lock_row($holders[$_], 12 - 2 * $_) for 0 .. 3;
$db->do("INSERT INTO item AS t VALUES (12, 1), (10, 1), (8, 1), (6, 1), (2, 1) $add RETURNING id",
	{ pg_async => PG_ASYNC });
for my $i (0 .. 2)
{
	waits_for($holders[$i]);
	$holders[$i]->do('COMMIT');
}
waits_for($holders[3]);
$holders[3]->do(q{SET LOCAL lock_timeout = '500ms'});
is(lock_row($holders[3], 2), 1, 'a batch that is never free as a whole locks its rows in the order of the statement');
$holders[3]->do('COMMIT');
is($db->pg_result, 5, '... and ends');
is(outcome($db, 'SELECT id, n FROM item WHERE id IN (2, 12)'), '12,1; 2,1', "... with the others' values");

# The first row waits for a unique value, whose holder then changes the second.
$holders[0]->do('BEGIN; UPDATE far.account SET mail = NULL WHERE id = 20');
$db->do(q{INSERT INTO account AS t (id, mail) VALUES (2, 'm20'), (4, NULL)}
	. ' ON CONFLICT (id) DO UPDATE SET mail = excluded.mail RETURNING id', { pg_async => PG_ASYNC });
waits_for($holders[0]);
$holders[0]->do(q{SET LOCAL lock_timeout = '500ms'});
is(outcome($holders[0], 'UPDATE far.account SET n = 0 WHERE id = 4'), 1,
	'an upsert that waits for a unique value holds no later row');
$holders[0]->do('COMMIT');
is($db->pg_result, 2, '... and ends');
$_->disconnect for @holders, $observer;

# ---- memory ----

$db->do(q{CREATE TABLE letter (id int PRIMARY KEY, n int, body bytea, extra bytea);
	INSERT INTO letter SELECT i, 0, repeat('b', 200000)::bytea, repeat('e', 5000)::bytea
		FROM generate_series(1, 600) i});
$db->do("SELECT htable_move('letter', 'hbase', '" . $t->table('letter') . "')");
my $reader = $t->connect;
$reader->do(q{SET jit = off; SELECT FROM far.letter WHERE id = 0; BEGIN});
my $before = memory_kb($reader->{pg_pid}, 'VmHWM');
$reader->do("INSERT INTO far.letter AS t SELECT generate_series(1, 600), 1 $add RETURNING length(body)");
my $mb = int((memory_kb($reader->{pg_pid}, 'VmHWM') - $before) / 1024);
cmp_ok($mb, '<', 200, "an upsert that returns the lengths of 120 MB of stored values takes $mb MB");
$reader->disconnect;

$t->finish;
done_testing();
