# new_files.pl - htable_load_new_files loads each record of each file once, as the plain INSERT would, or says why not.
use strict;
use warnings;

use DBD::Pg qw(:async);
use File::Copy qw(copy);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBulk;
use HTableFakeStorage;
use HTableLanding;
use HTableTest qw(messages_of sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('new_files');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $fake = HTableFakeStorage->start($lake->directory);
$db->do("CREATE SERVER $_ FOREIGN DATA WRAPPER htable_fdw OPTIONS (" . $fake->options($_) . ')') for qw(s3 hdfs);
$db->do('SET client_min_messages = warning');

sub call_of { return "CALL htable_load_new_files(\$\$$_[0]\$\$)" }
sub load { return outcome($_[1] // $db, call_of($_[0])) }
sub rows { return outcome($db, "SELECT id, n FROM $_[0]") }

# Writes a file with records id => n, and gives it a later time than all files before.
my $clock = time - 10_000;

sub land
{
	my ($name, @records) = @_;
	my $text = '';
	while (my ($id, $n) = splice @records, 0, 2) { $text .= qq({"id": $id, "n": $n}\n) }
	$clock++;
	return utime $clock, $clock, $lake->directory . '/' . $lake->put($name, $text);
}

# Starts a scene with its own directory, and a table of that name and kind.
sub scene
{
	my ($name, $kind, $options) = @_;
	my $table = $t->table($name);
	$lake->put("$name/_empty", '');
	$lake->declare('id int, n int, dt text', "path '$name', format 'jsonl'");
	if ($kind eq 'shared')
	{
		$t->htool("create\t$table\td");
		return $db->do("CREATE FOREIGN TABLE $name (id int, n int) SERVER hbase"
			. " OPTIONS (table_name '$table', family 'd', key 'id', encoding 'binary'" . ($options // '') . ')');
	}
	$db->do("CREATE TABLE $name (id int " . ($kind eq 'keyless' ? '' : 'PRIMARY KEY') . ', n int)');
	$db->do("SELECT htable_move('$name', 'hbase', '$table')") if $kind eq 'moved';
	return;
}

# ---- formats, storages and targets ----

$lake->put("csv/$_.csv", "nama,umur\nAna,$_\n") for 1 .. 3;
$lake->put("jsonl/$_.jsonl", qq({"nama": "Ana", "umur": $_}\n)) for 1 .. 3;
$lake->put('csv/4.csv', qq(nama,umur\n"Ana,4));
$lake->put('jsonl/4.jsonl', '{"nama": "An');
my $avro = do { local (@ARGV, $/) = "$FindBin::RealBin/../../examples/data/people.avro"; <> };
$lake->put("avro/$_.avro", $_ < 4 ? $avro : substr $avro, 0, -100) for 1 .. 4;
for my $server (qw(lake s3 hdfs))
{
	for my $format (qw(csv jsonl avro))
	{
		my $insert = 'INSERT INTO person TABLE arrived';
		$db->do('DROP TABLE IF EXISTS person; CREATE TABLE person (nama text, umur int)');
		$lake->declare('nama text, umur int', "path '$format/[123].$format'", $server);
		my $wanted = outcome($db, 'SELECT count(*), sum(umur) FROM arrived');
		$lake->declare('nama text, umur int', "path '$format/*.$format'", $server);
		my @said = map { join ' ', messages_of($db, call_of($insert)) =~ /could not load (\S+ \S+)/g } 1, 2;
		is("@said " . outcome($db, 'SELECT count(*), sum(umur) FROM person'),
			qq(file "$format/4.$format": 1 of file "$format/4.$format": 1 of $wanted),
			"$server, $format: each call names the damaged file, and the others load once");
	}
}
is(outcome($db, 'SELECT count(*) FROM htable_loaded_files'), 4, 'the log forgets tables that were dropped');
unlink $lake->directory . '/avro/4.avro';
$fake->requests;
is(load('INSERT INTO person TABLE arrived') . ' ' . scalar($fake->requests), '0,0 1',
	'a call without new files takes one listing, and succeeds once the damaged file is removed');
is(outcome($db, 'SELECT count(error) FROM htable_loaded_files'), 0, '... whose error leaves the log');

HTableBulk::use_staging($db, 'hbase');
for ([qw(in_local local)], [qw(in_shared shared)], [qw(in_moved moved)],
	[ qw(in_through shared), ", write_mode 'through'" ], [ qw(in_bulk shared), ", write_mode 'bulk'" ])
{
	my $name = $_->[0];
	my $insert = "INSERT INTO $name SELECT id, n FROM arrived";
	scene(@$_);
	is(load($insert), '0,0', "$name: an empty directory loads nothing");
	land("$name/a", 1 => 1, 2 => 2);
	land("$name/b", 3 => 3, 4 => '"bad"');
	land("$name/c", 5 => 5);
	is(load($insert) . ' ' . rows($name), 'SQLSTATE 22000 1,1; 2,2; 5,5', '... a bad file gives no row');
	$db->do("DELETE FROM $name WHERE id = 1");
	land("$name/b", 3 => 3, 4 => 4);
	is(load($insert) . ' ' . rows($name), '1,2 2,2; 3,3; 4,4; 5,5', '... and only it loads after its repair');
}
$lake->declare('id int, n int', "path 'in_moved', format 'jsonl'");
$db->do(q{SELECT htable_add_parent('in_moved')});
is(load('INSERT INTO in_moved SELECT id, n FROM arrived'), '0,0', 'an added parent keeps the files of its table');

# ---- files that change ----

scene(qw(replaced shared), ", insert_mode 'upsert'");
my $upsert = 'INSERT INTO replaced SELECT id, n FROM arrived';
land('replaced/b', 1 => 1, 2 => 1);
land('replaced/a', 1 => 2);
is(load($upsert) . ' ' . rows('replaced'), '2,3 1,2; 2,1', 'the oldest file loads first');
land('replaced/b', 2 => 3, 3 => 3);
is(load($upsert) . ' ' . rows('replaced'), '1,2 1,2; 2,3; 3,3', 'an upsert loads a changed file again');

my $declaration = 'CREATE FOREIGN TABLE replaced (id int, n int) SERVER hbase'
	. " OPTIONS (table_name '@{[ $t->table('replaced') ]}', family 'd', key 'id', encoding 'binary',"
	. q{ insert_mode 'upsert')};
$db->do("DELETE FROM replaced WHERE id = 3; DROP FOREIGN TABLE replaced; $declaration");
is(load("$upsert WHERE n > 0"), 'SQLSTATE 55000', 'a new declaration of the target does not load all files again');
$db->do($db->errstr =~ /(UPDATE .*?;)/);
is(load($upsert) . ' ' . rows('replaced'), '0,0 1,2; 2,3', '... and adopts them as the hint says');

$db->do(q{CREATE FUNCTION picky() RETURNS trigger LANGUAGE plpgsql}
	. q{ AS $$BEGIN IF NEW.id = 5 THEN RAISE SQLSTATE '55000'; END IF; RETURN NEW; END$$;}
	. ' CREATE TRIGGER picky BEFORE INSERT ON replaced FOR EACH ROW EXECUTE FUNCTION picky()');
land("replaced/$_", $_ => $_) for 5, 6;
is(load($upsert) . ' ' . rows('replaced'), 'SQLSTATE 22000 1,2; 2,3; 6,6', 'no error of one row stops other files');

$db->do('CREATE SEQUENCE numbers');
my $set = 'ON CONFLICT (id) DO UPDATE SET n =';

scene(qw(contended local));
$db->do(q{CREATE FUNCTION contend() RETURNS trigger LANGUAGE plpgsql}
	. q{ AS $$BEGIN IF NEW.n = 1 THEN RAISE serialization_failure; END IF; RETURN NEW; END$$;}
	. ' CREATE TRIGGER contend BEFORE INSERT ON contended FOR EACH ROW EXECUTE FUNCTION contend()');
land("contended/$_", 7 => $_) for 1, 2;
my $contended = "INSERT INTO contended SELECT id, n FROM arrived $set excluded.n";
is(load($contended) . ' ' . rows('contended'), 'SQLSTATE 40001 ', 'later files wait for an upsert that has conflicts');
is(outcome($db, q{SELECT file FROM htable_loaded_files WHERE file ^@ 'contended/' AND error IS NOT NULL}),
	'contended/1', '... and the log names its file');
$db->do('DROP TRIGGER contend ON contended');
is(load($contended) . ' ' . rows('contended'), '2,2 7,2', '... so the newest file wins');

# The trigger's program appends to a file that its query has listed, and has not read yet.
scene(qw(priced local));
land("prices/$_", $_ => 0) for 1, 2;
my $second_price = $lake->directory . '/prices/2';
chmod 0666, $second_price;
$db->do(<<"SQL");
CREATE FOREIGN TABLE prices (id int, n int) SERVER lake OPTIONS (path 'prices', format 'jsonl');
CREATE SEQUENCE price_reads;
CREATE FUNCTION read_prices() RETURNS trigger LANGUAGE plpgsql AS \$\$
DECLARE
    listed CURSOR FOR SELECT id FROM prices;
    first_id int;
BEGIN
    OPEN listed;
    FETCH listed INTO first_id;
    IF NEW.n = 1 AND nextval('price_reads') <= 2 THEN
        COPY (SELECT '{"id": 3, "n": 0}') TO PROGRAM 'cat >> $second_price';
    END IF;
    MOVE ALL FROM listed;
    CLOSE listed;
    RETURN NEW;
END\$\$;
CREATE TRIGGER read_prices BEFORE INSERT ON priced FOR EACH ROW EXECUTE FUNCTION read_prices()
SQL
land("priced/$_", 7 => $_) for 1, 2;
is(load("INSERT INTO priced SELECT id, n FROM arrived $set excluded.n") . ' ' . rows('priced'), '2,2 7,2',
	'a file is tried again if another table\'s file has changed under its trigger');

scene(qw(growing local));
land("growing/$_", $_ => $_) for 1 .. 3;
my $growing_file = $lake->directory . '/growing/2';
chmod 0666, $growing_file;
$db->do(<<"SQL");
CREATE SEQUENCE growths;
CREATE FUNCTION grow_file() RETURNS trigger LANGUAGE plpgsql AS \$\$
BEGIN
    IF nextval('growths') = 1 THEN
        COPY (SELECT '{"id": 4, "n": 4}') TO PROGRAM 'cat >> $growing_file';
    END IF;
    RETURN NEW;
END\$\$;
CREATE TRIGGER grow_file BEFORE INSERT ON growing FOR EACH ROW EXECUTE FUNCTION grow_file()
SQL
my $growing = "INSERT INTO growing SELECT id, n FROM arrived $set excluded.n";
is(load($growing) . ' ' . rows('growing'), 'SQLSTATE 22000 1,1; 3,3',
	'later files do not wait for one that has changed since its listing');
is(load($growing) . ' ' . rows('growing'), '1,2 1,1; 2,2; 3,3; 4,4', '... which the next call loads');

scene(qw(mixed shared), ", insert_mode 'upsert'");
$db->do('CREATE TABLE both_kinds (id int, n int) PARTITION BY RANGE (id);'
	. ' CREATE TABLE local_part PARTITION OF both_kinds FOR VALUES FROM (100) TO (200);'
	. ' ALTER TABLE both_kinds ATTACH PARTITION mixed FOR VALUES FROM (0) TO (100);'
	. ' CREATE TRIGGER contend BEFORE INSERT ON mixed FOR EACH ROW EXECUTE FUNCTION contend()');
land("mixed/$_", 7 => $_) for 1, 2;
is(load('INSERT INTO both_kinds SELECT id, n FROM arrived') . ' ' . rows('mixed'), 'SQLSTATE 40001 ',
	'they also wait if only one partition overwrites rows');

my $scenes = 0;
for ([ 'local', "id, n FROM arrived $set excluded.n", '1,1' ],
	[ 'local', "id, nextval('numbers') FROM arrived $set excluded.n", '1,1' ],
	[ 'shared', 'id, extract(year FROM now()) FROM arrived ON CONFLICT DO NOTHING', '1,0' ],
	[ 'local', "concat(id, n)::int, n FROM arrived $set coalesce(excluded.n, t.n)", '1,1' ],
	[ 'local', "id, n FROM arrived $set t.n + excluded.n" ],
	[ 'local', "id, n + (SELECT count(*) FROM THIS) FROM arrived $set excluded.n" ],
	[ 'local', "nextval('numbers'), n FROM arrived $set excluded.n" ],
	[ 'shared', 'extract(microseconds FROM now()), n FROM arrived ON CONFLICT DO NOTHING' ],
	[ 'local', "id + length(current_setting('application_name')), n FROM arrived $set excluded.n" ],
	[ 'keyless', 'id, n FROM arrived ON CONFLICT DO NOTHING' ],
	[ 'keyless', 'id, n FROM arrived' ])
{
	my ($kind, $select, $wanted) = @$_;
	my $name = 'touched' . $scenes++;
	my $insert = "INSERT INTO $name AS t SELECT " . $select =~ s/THIS/$name/r;
	scene($name, $kind);
	land("$name/a", 1 => 1);
	load($insert);
	land("$name/a", 1 => 1);
	is(load($insert) . ' ' . outcome($db, "SELECT count(*) FROM $name"), ($wanted // 'SQLSTATE 22000') . ' 1',
		"$kind: a touched file " . ($wanted ? 'loads again' : 'fails') . " with $select");
}
$db->do(q{DELETE FROM htable_loaded_files WHERE target = 'touched10'::regclass});
is(load('INSERT INTO touched10 AS t SELECT id, n FROM arrived'), '1,1', '... until its row in the log is deleted');

scene('hashed', 'local');
$db->do('ALTER TABLE hashed ADD number serial, ADD hash text GENERATED ALWAYS AS (md5(number::text)) STORED UNIQUE,'
	. ' DROP CONSTRAINT hashed_pkey');
my $hashed = 'INSERT INTO hashed SELECT id, n FROM arrived ON CONFLICT (hash) DO UPDATE SET n = excluded.n';
land('hashed/a', 1 => 1);
load($hashed);
land('hashed/a', 1 => 1);
is(load($hashed) . ' ' . outcome($db, 'SELECT count(*) FROM hashed'), 'SQLSTATE 22000 1',
	'a touched file fails if its key is generated from a sequence');

# ---- statements ----

scene(qw(days keyless));
land("days/dt=$_/a", $_ => $_, 9 => 9) for 1 .. 3;
land('days/dt=4/a', 4 => '"bad"');
$db->do('CREATE TABLE kinds AS SELECT generate_series(1, 2) AS id');
is(load(q{INSERT INTO days SELECT id, n FROM arrived WHERE dt = '1'}), '1,2', 'a predicate skips directories');
my $all = q{INSERT INTO days SELECT id, n FROM arrived WHERE dt < '4'};
is(load($all), 'SQLSTATE 55000', 'another statement must not pass over a loaded file');
$db->do(q{UPDATE htable_loaded_files SET statement = $1 WHERE target = 'days'::regclass}, undef, $all);
is(load($all) . ' ' . outcome($db, 'SELECT count(*) FROM days'), '2,4 6', '... until it has adopted that');

unlink $lake->directory . '/days/dt=4/a';
for ('a.id, n FROM arrived a JOIN kinds USING (id)', 'a.id, k.id FROM arrived a LEFT JOIN kinds k USING (id)',
	'id, n FROM arrived WHERE id NOT IN (TABLE kinds)', 'id, g FROM arrived, generate_series(1, id) g',
	'* FROM (WITH a AS MATERIALIZED (TABLE arrived), b AS (TABLE a) SELECT id, n FROM b) x',
	'id, n FROM (SELECT *, now() FROM arrived) x JOIN generate_series(1, 2) id USING (id) WHERE id > 1',
	'id, n FROM arrived JOIN (VALUES (1), (2)) v (id) USING (id), LATERAL (SELECT -n AS m) x WHERE m < 0',
	'id, n FROM arrived JOIN (WITH RECURSIVE r (id) AS (SELECT 1 UNION SELECT 2 FROM r) TABLE r) r USING (id)',
	'id, n FROM arrived WHERE false')
{
	$db->do('DROP TABLE days; CREATE TABLE days (id int, n int, number serial)');
	load("INSERT INTO days SELECT $_");
	is(rows('days'), outcome($db, "SELECT $_"), "allowed: $_");
}
my $plain = 'INSERT INTO days SELECT id, n FROM arrived';
$db->do('DROP TABLE days; CREATE TABLE days (id int, n int); TRUNCATE htable_loaded_files');
load($plain);
$db->do('CREATE TABLE copied AS TABLE days; DROP TABLE days; ALTER TABLE copied RENAME TO days');
is(load($plain), 'SQLSTATE 55000', 'a copy that has replaced the target does not get the files again');

$db->do('DROP TABLE days; CREATE TABLE days (id int, n int); CREATE UNLOGGED TABLE fleeting (id int)');
for ((map { "INSERT INTO days SELECT $_" } 'id, sum(n) FROM arrived GROUP BY 1', 'DISTINCT id, n FROM arrived',
		'id, row_number() OVER () FROM arrived', 'id, n FROM arrived LIMIT 2', 'id FROM arrived UNION ALL TABLE kinds',
		'id FROM kinds WHERE id NOT IN (SELECT id FROM arrived)', 'id, n FROM kinds LEFT JOIN arrived USING (id)',
		'id, n FROM kinds k, LATERAL (SELECT n FROM arrived WHERE dt = k.id::text) a', 'a.id FROM arrived a, arrived b',
		'* FROM (WITH a AS (TABLE arrived) SELECT a.id FROM a, a b) x', 'id FROM arrived WHERE random() < 0.5',
		'id FROM arrived WHERE n < extract(year FROM now())', 'id FROM kinds', 'id FROM arrived RETURNING id',
		'id FROM (SELECT id, n < extract(year FROM now()) AS is_due FROM arrived) x WHERE is_due',
		q{nextval('numbers'), n FROM (SELECT DISTINCT n FROM arrived) x ON CONFLICT DO NOTHING}),
	'INSERT INTO fleeting SELECT id FROM arrived', 'DELETE FROM days USING arrived')
{
	is(load($_) . ' ' . rows('days'), 'SQLSTATE 0A000 ', "refused: $_");
}
$lake->declare('id int', "path 'absent', format 'jsonl'");
is(load('INSERT INTO days TABLE arrived'), 'SQLSTATE 58P01', 'a missing directory is an error, as in a query');

# ---- roles and other sessions ----

scene(qw(guarded local));
land('guarded/a', 1 => 1);
my $insert = 'INSERT INTO guarded SELECT id, n FROM arrived';
my $role = 'tap_new_files_loader';
$db->do("DROP ROLE IF EXISTS $role; CREATE ROLE $role");
my $other = $t->connect;
$db->do("GRANT INSERT ON guarded TO $role; GRANT ALL ON htable_loaded_files TO $role");
$other->do("SET ROLE $role");
is(load($insert, $other), 'SQLSTATE 42501', 'a role that may not read the files does not list them');
$db->do("GRANT SELECT ON arrived TO $role; ALTER TABLE htable_loaded_files OWNER TO $role");
is(load($insert), 'SQLSTATE 42501', "a superuser does not run the triggers of another role's log");
is(load($insert, $other), '1,1', 'that role loads');
$db->do('ALTER TABLE htable_loaded_files OWNER TO CURRENT_USER');

land('guarded/b', 2 => 2);
my $holder = $t->connect;
$holder->do('BEGIN; INSERT INTO guarded VALUES (2, 0)');
$other->do('RESET ROLE');
$other->do(call_of($insert), { pg_async => PG_ASYNC });
wait_for(60, sub { $db->selectrow_array("SELECT pg_blocking_pids($other->{pg_pid}) <> '{}'") });
is(load($insert), 'SQLSTATE 55006', 'a second call of a running statement fails at once');
is(outcome($db, "SELECT step, step_total FROM htable_stat_activity WHERE pid = $other->{pg_pid}"), 'loading files,1',
	'htable_stat_activity shows the progress');
$db->do("SELECT pg_cancel_backend($other->{pg_pid})");
is(sqlstate_of($other, sub { $other->pg_result }) . outcome($db, 'SELECT id FROM htable_batch_runs'), '57014',
	'a cancel ends the call, and leaves no run');
$holder->do('ROLLBACK');
is(load($insert), '1,1', '... and the next call goes on');

$db->do("DROP OWNED BY $role; DROP ROLE $role");
$_->disconnect for $db, $other, $holder;
$t->finish;
done_testing;
