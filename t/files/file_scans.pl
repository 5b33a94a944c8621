# file_scans.pl - tables of files find their files, skip them by quals, share them among workers, and obey privileges.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableFakeStorage;
use HTableLanding;
use HTableTest qw(explain_text memory_kb);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('file_scans');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $directory = $lake->directory;
my $about = "file text OPTIONS (column ':file'), size bigint OPTIONS (column ':size'),"
	. " modified timestamptz OPTIONS (column ':modified')";

sub records { my ($first, $last) = @_; return join '', map { qq({"id": $_}\n) } $first .. $last }

# ---- paths ----

$lake->put("in/$_", records(1, 1))
	for qw(a.jsonl b.txt x/a.jsonl x/y/c.jsonl z/a.jsonl .a.jsonl _SUCCESS _tmp/a.jsonl x/d.jsonl._COPYING_),
	'z/[1] é.jsonl';
mkdir "$directory/empty";
my %paths = (
	'in/a.jsonl' => 'a.jsonl', './in//x/' => 'x/a.jsonl x/y/c.jsonl', 'in/*.jsonl' => 'a.jsonl',
	'in/*/a.jsonl' => 'x/a.jsonl z/a.jsonl', 'in/[xy]' => 'x/a.jsonl x/y/c.jsonl',
	'in/**/?.jsonl' => 'a.jsonl x/a.jsonl x/y/c.jsonl z/a.jsonl', 'in/**/**/c*' => 'x/y/c.jsonl',
	'in' => 'a.jsonl b.txt x/a.jsonl x/y/c.jsonl z/[1] é.jsonl z/a.jsonl', 'in/_*' => '_SUCCESS _tmp/a.jsonl',
	'in/z/*\] ?.jsonl' => 'z/[1] é.jsonl', 'in/z/\[1*' => 'z/[1] é.jsonl', 'empty' => '', 'none/*' => '');
for my $path (sort keys %paths)
{
	$lake->declare("id int, $about", "path '$path', format 'jsonl'");
	is($lake->outcome('SELECT substr(file, 4) FROM arrived') =~ tr/\n/ /r, $paths{$path}, "path $path has its files");
}
$lake->declare('id int', "path 'in/none.jsonl'");
like($lake->outcome, qr/^58P01 /, 'a missing file is an error');
is(state_of($db, 'EXPLAIN TABLE arrived'), '', '... but not of planning');
utime 1_700_000_000, 1_700_000_000, "$directory/in/a.jsonl";
for my $path ('in/a.jsonl', 'in/a.*')
{
	$lake->declare('file text, size int, modified bigint', "path '$path', format 'list'");
	is($lake->outcome, 'in/a.jsonl|10|1700000000000', "the format list shows the name, size and time of $path");
}

symlink '../in/a.jsonl', "$directory/empty/inside.jsonl";
$lake->declare('id int', "path 'empty', format 'jsonl'");
is($lake->outcome, '1', 'a symbolic link within the storage is followed');
my $elsewhere = File::Temp->new;
chmod 0644, "$elsewhere";
symlink "$elsewhere", "$directory/empty/outside.jsonl";
like($lake->outcome, qr/^42501 .*symbolic link/, '... and one that leaves it is not');
unlink "$directory/empty/outside.jsonl";
my $deep = ('d' x 250 . '/') x 9;
system('sh', '-ec', 'cd "$0"; mkdir -p ".d/$1"; ln -s ".d/$1" .half; mkdir -p ".half/$1"; ln -s "$2" ".half/$1out";'
	. ' ln -s ".half/$1out" out.jsonl', "$directory/empty", $deep, "$elsewhere");
like($lake->outcome, qr/^42501 .*symbolic link/, '... nor one whose path is too long to be resolved');
system('rm', '-rf', "$directory/empty");
$db->do("CREATE SERVER unmounted FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$directory/none')");
$lake->declare('id int', "path '*.jsonl'", 'unmounted');
like($lake->outcome, qr/^58P01 .*storage/, 'a missing storage is an error, also for a pattern');

# ---- declarations ----

for (
	[ '22023', "path '../x.csv'" ], [ '22023', "path '/etc/x.csv'" ], [ '22023', "path 'file:///x.csv'" ],
	[ 'HV00J', "path 'x'" ],
	[ '22023', "path 'x.avro', delimiter ';'" ], [ '22023', "path 'x.avro', encoding 'latin1'" ],
	[ '22023', "path 'x.csv', encoding 'none'" ], [ '22023', "path 'x.csv', delimiter '\"'" ],
	[ '22023', "path 'x.csv', delimiter ';;'" ], [ 'HV00D', "path 'x.csv', family 'cf'" ], [ 'HV00D', "format 'csv'" ])
{
	is(state_of($db, "CREATE FOREIGN TABLE bad (id int) SERVER lake OPTIONS ($_->[1])"), $_->[0], "refused: $_->[1]");
}
for ([ 'HV024', "id text OPTIONS (column ':key')" ], [ 'HV024', "id int OPTIONS (encoding 'binary')" ],
	[ 'HV004', "id int OPTIONS (column ':file')" ], [ 'HV024', "id text OPTIONS (force_null 'on')" ])
{
	$lake->declare($_->[1], "path 'in/a.jsonl'");
	like($lake->outcome, qr/^$_->[0] /, "refused: $_->[1]");
}
$lake->declare("id text OPTIONS (column ':file')", "family 'cf'", 'hbase');
like($lake->outcome, qr/^HV024 /, 'a table of HBase has no column :file');
$lake->declare('id int', "path 'in/a.jsonl'", 'hbase');
like($lake->outcome, qr/^HV00J .*"storage"/, 'a table of files needs a server with storage');
$lake->declare('id int', "path 'in/a.jsonl'");
like(state_of($db, $_), qr/^(0A000|55000)$/, "refused: $_")
	for 'INSERT INTO arrived VALUES (1)', 'UPDATE arrived SET id = 1', 'DELETE FROM arrived', 'TRUNCATE arrived';
is($lake->outcome('SELECT id FROM arrived FOR UPDATE'), '1', 'FOR UPDATE locks nothing, as with file_fdw');
$db->do("ALTER TABLE arrived ADD gone int, ADD name text; ALTER TABLE arrived DROP gone, ALTER id TYPE numeric");
is($lake->outcome('SELECT arrived, tableoid::regclass FROM arrived'), '(1,)|arrived',
	'ALTER TABLE changes only the declaration');
$db->do('ALTER FOREIGN TABLE arrived RENAME id TO renamed');
is($lake->outcome('SELECT renamed FROM arrived'), 1, '... and a renamed column keeps its field');
$db->do('ALTER TABLE arrived RENAME renamed TO id');

# ---- privileges ----

$db->do('DROP ROLE IF EXISTS tap_lander; CREATE ROLE tap_lander; GRANT CREATE ON SCHEMA public TO tap_lander;'
	. ' GRANT USAGE ON FOREIGN SERVER lake TO tap_lander');
$db->do('SET ROLE tap_lander');
is(state_of($db, $_), '42501', "without pg_read_server_files: $_")
	for "CREATE FOREIGN TABLE own (id int) SERVER lake OPTIONS (path 'in/a.jsonl')",
	"IMPORT FOREIGN SCHEMA own FROM SERVER lake INTO public OPTIONS (path 'in/a.jsonl')", 'TABLE arrived';
$db->do('RESET ROLE; GRANT SELECT ON arrived TO tap_lander; SET ROLE tap_lander');
is($lake->outcome('SELECT id FROM arrived'), '1', 'GRANT lets a role read');
$db->do('RESET ROLE; DROP OWNED BY tap_lander; DROP ROLE tap_lander');

# ---- quals on files ----

$lake->put("days/$_.jsonl", records($_ * 1000, $_ * 1000 + 999)) for 1 .. 6;
utime 1_700_000_000, 1_700_000_000, "$directory/days/2.jsonl";
$lake->declare("id int, $about", "path 'days/*.jsonl'");
$db->do("CREATE TABLE done (file text PRIMARY KEY); INSERT INTO done VALUES ('days/1.jsonl'), ('days/3.jsonl')");
for ([ "file LIKE '%2%' AND id % 2 = 0", 1 ], [ "modified < '2024-01-01' OR size = 0", 1 ],
	[ 'file NOT IN (TABLE done)', 4 ], [ 'file = ANY (ARRAY(TABLE done))', 2 ],
	[ "file = 'days/1.jsonl' OR id = 6000", 6 ], [ 'size + random() > 0', 6 ], [ '(SELECT size + random()) > 0', 6 ])
{
	my $query = "SELECT count(*), sum(id) FROM arrived WHERE $_->[0]";
	my $read = sub {
		return (explain_text($db, $query, 'ANALYZE') =~ /Files Read: (\d+)/)[0] . ' ' . $lake->outcome($query);
	};
	my $with = $read->();
	$db->do('SET htable_fdw.enable_file_filter = off');
	is($with, $read->() =~ s/^6 /$_->[1] /r,
		"$_->[0] opens $_->[1] files, and gives the rows that it gives without the filter");
	$db->do('RESET ALL');
}
is($lake->outcome('SELECT (SELECT min(id) FROM arrived a WHERE a.file = d.file) FROM done d ORDER BY 1'),
	"1000\n3000", 'a scan that runs again takes the new values');
$db->do('BEGIN; DECLARE c NO SCROLL CURSOR FOR SELECT id FROM arrived; MOVE 998 IN c');
is(join(' ', map { $lake->outcome('FETCH c') } 1 .. 3), '1998 1999 2000', 'a cursor goes on in its file');
$lake->put('days/3.jsonl', records(3000, 3001));
like($lake->outcome('FETCH ALL c'), qr/^40001 .*days\/3.jsonl/,
	'a file that has changed since the listing is an error');
$db->do('ROLLBACK');
$lake->put('days/3.jsonl', records(3000, 3999));

# arrive() adds a file during a query, after one foreign table has listed the directory and before the other does.
$db->do(<<"SQL");
CREATE SERVER same FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$directory');
CREATE FOREIGN TABLE listing (file text) SERVER same OPTIONS (path 'days/*.jsonl', format 'list');
CREATE FUNCTION arrive() RETURNS text[] LANGUAGE plpgsql
	AS \$\$ BEGIN COPY (SELECT '{"id": 7000}') TO '$directory/days/7.jsonl'; RETURN '{}'; END \$\$
SQL
chmod 0777, "$directory/days";
my $new_files = 'WITH new AS (INSERT INTO done SELECT file FROM listing ON CONFLICT DO NOTHING RETURNING file)
	SELECT count(*) FROM arrived WHERE file = ANY ((SELECT %s) || ARRAY(TABLE new))';
is($lake->outcome(sprintf $new_files, 'arrive()') . ' ' . $lake->outcome(sprintf $new_files, "'{}'::text[]"), '4000 1',
	'a file that arrives during the load of new files is loaded by the next');

# ---- with HBase ----

my $table = $t->table('loaded');
$t->htool("create\t$table\tcf");
$db->do("CREATE FOREIGN TABLE loaded (id int OPTIONS (column ':key'), file text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf', write_mode 'transaction')");
$lake->put('days/8.jsonl', '{"id": 80');
is(state_of($db, 'INSERT INTO loaded SELECT id, file FROM arrived') . ' '
	. $lake->outcome('SELECT count(*) FROM loaded'),
	'22P04 0', 'a cut file loads nothing in mode transaction');
unlink "$directory/days/8.jsonl";
$db->do('INSERT INTO loaded SELECT id, file FROM arrived');
is($lake->outcome('SELECT count(*) FROM arrived JOIN loaded USING (id, file)'), 6001,
	'one statement loads the files into HBase');
$db->do('PREPARE page (int) AS SELECT id FROM (SELECT id FROM loaded WHERE false UNION ALL SELECT id FROM arrived) AS u'
	. ' LIMIT $1; SET plan_cache_mode = force_generic_plan');
is($lake->outcome('EXECUTE page (1)'), 1000, 'both kinds of tables stand in one Append');

# ---- workers and statistics ----

$db->do('RESET ALL; SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0;'
	. ' SET parallel_leader_participation = off');
my $sum = "SELECT count(*), sum(id) FROM arrived WHERE file <> 'days/1.jsonl'";
like(explain_text($db, $sum, 'ANALYZE'),
	qr/Workers Planned: 2.*Parallel Foreign Scan.*Files Read: 6\s+Files Skipped: 1/s, 'workers share the files');
is($lake->outcome($sum), '5001|22504500', '... and read each once');
$db->do('SET enable_material = off');
is($lake->outcome("SELECT sum(n) FROM generate_series(1, 3) LEFT JOIN"
	. " (SELECT count(*) AS n FROM arrived) AS c ON true"), 18_003, '... also when the scan runs again');
$lake->put('bad.jsonl', '{"id": 1, "day": "never"}');
$db->do("CREATE FOREIGN TABLE tolerant (id int, day date) SERVER lake OPTIONS (path 'bad.jsonl', on_bad_value 'null');"
	. " CREATE TABLE big AS SELECT generate_series(1, 50000) AS id; ANALYZE big");
is($lake->outcome('SELECT * FROM tolerant WHERE id IN (SELECT id FROM big WHERE id % 7 = 1)'), '1|~',
	'a bad value is tolerated beside a parallel scan of another table');
$db->do('RESET ALL; ANALYZE arrived');
is($lake->outcome("SELECT reltuples, (SELECT n_distinct FROM pg_stats WHERE tablename = 'arrived' AND attname = 'file')"
	. " FROM pg_class WHERE relname = 'arrived'"),
	'6001|7', 'ANALYZE counts the records of small files');

# ---- sizes ----

$db->do('SET max_parallel_workers_per_gather = 0');
$lake->put("many/$_.jsonl", records($_, $_)) for 1 .. 10_000;
$lake->declare('id int', "path 'many', format 'jsonl'");
is($lake->outcome('SELECT count(*), sum(id) FROM arrived'), '10000|50005000', '10 000 files of one directory are read');
my $large = $lake->put('large.jsonl', records(1, 1000) x 1500);
$lake->declare('id int', "path '$large'");
{
	my $other = $t->connect;
	my $pid = $other->selectrow_array('SELECT pg_backend_pid()');
	$other->do('SET jit = off; BEGIN; DECLARE c NO SCROLL CURSOR FOR TABLE arrived; MOVE 100000 IN c');
	my $before = memory_kb($pid, 'RssAnon');
	$other->do('MOVE 1300000 IN c');
	cmp_ok(memory_kb($pid, 'RssAnon') - $before, '<', 500, 'memory does not grow with the size of a file');
	$other->do('COMMIT');
	$other->do("CREATE FUNCTION title() RETURNS text"
		. " LANGUAGE sql RETURN encode(pg_read_binary_file('/proc/self/cmdline'), 'escape')");
	like($other->selectrow_array('SELECT title() FROM (SELECT FROM arrived OFFSET 1400000 LIMIT 1) AS late'),
		qr{SELECT - file 1/1 1\d MB}, 'the process title shows the progress');
	$other->disconnect;
}
$db->do("ALTER SERVER lake OPTIONS (analyze_size '1MB'); ANALYZE arrived");
cmp_ok(abs($lake->outcome("SELECT reltuples::int FROM pg_class WHERE relname = 'arrived'") / 1_500_000 - 1),
	'<', 0.05, 'ANALYZE estimates the records of a large file');

# ---- faults of remote storage ----

my $fake = HTableFakeStorage->start($directory);
for my $kind (qw(s3 hdfs))
{
	$db->do("CREATE SERVER $kind FOREIGN DATA WRAPPER htable_fdw OPTIONS (" . $fake->options($kind)
		. ", use_remote_estimate 'off')");
	$lake->declare('id int', "path '$large'", $kind);
	$fake->command('fault cut 2 datanode|bytes=[1-9]');
	is($lake->outcome('SELECT count(*), sum(id) FROM arrived'), '1500000|750750000',
		"$kind: a response that breaks off loses no record");
	$fake->command('fault 404 9 offset=[1-9]|bytes=[1-9]');
	like($lake->outcome('SELECT count(*) FROM arrived'), qr/^58P01 /, "$kind: a file that vanishes is an error");
	$fake->command('heal');
	$fake->command('fault silent 9 offset=[1-9]|bytes=[1-9]');
	like($lake->outcome('SET statement_timeout = 300; SELECT count(*) FROM arrived'), qr/^(57014|08006) /,
		"$kind: a wait can be canceled");
	$fake->command('heal');
	is($lake->outcome('SELECT id FROM arrived LIMIT 1'), 1, '... and the session reads on');
}

# ---- import ----

sub imported
{
	my ($options) = @_;
	$db->do('DROP FOREIGN TABLE IF EXISTS arrived');
	return state_of($db, "IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public OPTIONS ($options)") ||
		$lake->outcome("SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)"
			. " FROM pg_attribute WHERE attrelid = 'arrived'::regclass AND attnum > 0");
}

$lake->put('sample/1.json', '[{"Id": 1, "n": 1, "at": "2024-01-02T03:04:05Z", "day": "2024-01-02", "no":'
	. ' "2024-13-45", "x": null, "a:b": true, "xmin": "s"}]');
$lake->put('sample/2.json', '{"Id": 2, "id": 3, "n": 1.5, "tags": ["a"], "xmin": 4}');
is(imported("path 'sample/*.json', \"case\" 'lower'"),
	'id bigint, n numeric, at timestamp with time zone, day date, no text, x jsonb, a:b boolean, xmin_2 text,'
		. ' id_2 bigint, tags jsonb', 'a sample of JSON declares a table');
is($lake->outcome('SELECT id, id_2, n, "a:b", xmin_2 FROM arrived'), "1|~|1|1|s\n2|3|1.5|~|4",
	'... which reads the sample');
$lake->put('s.avsc', '{"type": "record", "name": "r", "fields": [{"name": "id", "type": ["null", "int"]},'
	. ' {"name": "d", "type": {"type": "int", "logicalType": "date"}}]}');
is(imported("path 'later/*.avro', schema_file 's.avsc'"), 'id integer, d date',
	'a schema of Avro declares a table before files have arrived');
is(imported("path 'days', format 'list'"), 'file text, size bigint, modified timestamp with time zone',
	'a listing is declared');
is(imported($_->[1]), $_->[0], "import refuses $_->[1]")
	for [ 'HV00R', "path 'none/*.csv'" ], [ 'HV00R', "path 'none/*.json'" ], [ 'HV00D', "path '*.json', shape 'row'" ];

$db->disconnect;
$t->finish;
done_testing();
