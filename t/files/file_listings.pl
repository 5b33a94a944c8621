# file_listings.pl - paths find the same files in every storage, without work files, and with few listing requests.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableFakeStorage;
use HTableLanding;
use HTableTest;
use HTableYear;
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('file_listings');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $fake = HTableFakeStorage->start($lake->directory);
$db->do("CREATE SERVER $_ FOREIGN DATA WRAPPER htable_fdw OPTIONS (" . $fake->options($_) . ')') for qw(s3 hdfs);

sub files
{
	my ($path, $server, $condition) = @_;
	$lake->declare("file text, a text OPTIONS (column 'a='), b text OPTIONS (column 'b=')",
		"path '$path', format 'list'", $server);
	return $lake->outcome("SELECT substring(file FROM '/(.*)') FROM arrived WHERE " . ($condition // 'true'))
		=~ tr/\n/ /r;
}

# ---- work files and braces ----

$lake->put("in/$_", '') for qw(01/a 02/a 03/b 01/c.tmp 01/d._COPYING_ +tmp/e 01_$folder$ h=x.tmp/f {x}/g);
my $all = '01/a 02/a 03/b h=x.tmp/f {x}/g';
my %paths = (
	'in' => $all, 'in/**/*' => $all, 'in/01/*.tmp' => '01/c.tmp', 'in/01/c.tmp' => '01/c.tmp',
	'in/0*/d._COPYING_' => '01/d._COPYING_', 'in/+tmp' => '+tmp/e',
	'in/{01,02}/*' => '01/a 02/a', 'in/{0{1,1,9},03/b}' => '01/a 03/b', 'in/0{2}{,x}' => '02/a', 'in/{x}' => '{x}/g',
	'in/\{01,02}' => '', 'in/{*' => '{x}/g');
for my $server (qw(lake s3 hdfs))
{
	is(files($_, $server), $paths{$_}, "$server: path $_ has its files") for sort keys %paths;
}
like(files($_), qr/^22023 /, "braces cannot leave the storage: $_") for 'in/.{.,}/in', '{,x}/in';
like(files('{a,b}' x 30), qr/^54000 /, 'braces cannot multiply without a limit');

# ---- servers' peculiarities ----

$fake->command('fault router 99 LISTSTATUS_BATCH');
is(files('in', 'hdfs'), $all, 'a router without LISTSTATUS_BATCH lists');
$lake->put("slashes/$_", qq({"id": 1}\n)) for 'a.jsonl', '(empty)/b.jsonl', 'marked/(empty)';
for my $how ('without', 'with')
{
	$fake->command('fault denied 999 \?encoding-type') if $how eq 'with';
	for my $path ('slashes', 'slashes/*.jsonl')
	{
		$lake->declare('id int', "path '$path', format 'jsonl'", 's3');
		is($lake->outcome, "1\n1", "path $path reads a key with two slashes, $how a policy that demands a delimiter");
	}
}
$fake->command('heal');

# ---- the log of Spark's streaming sink ----

sub log_batch
{
	my ($name, @files) = @_;
	return $lake->put("sink/_spark_metadata/$name",
		join "\n", 'v1', map {qq({"path":"hdfs://elsewhere/$_.json","size":0,"action":"add"})} @files);
}

$lake->put("sink/$_.json", '') for qw(part-0 part-lost by-hand a=1/b=1/part-1 a=1/b=1/part-lost a=2/part-2);
log_batch('9.compact', 'part-0', 'a=1/b=1/part-1');
log_batch(10, 'a=2/part-2');
log_batch(11);
$lake->put("sink/_spark_metadata/$_", 'This file must not be read.') for '.12.tmp', '8', '4.compact';
my %committed = (
	'sink' => 'a=1/b=1/part-1.json a=2/part-2.json by-hand.json part-0.json', 'sink/p*' => 'part-0.json',
	'sink/a=1/b=1' => 'a=1/b=1/part-1.json', 'sin?/a=1/b=1/*.json' => 'a=1/b=1/part-1.json',
	'sink/part-lost.json' => 'part-lost.json');
for my $server (qw(lake s3 hdfs))
{
	is(files($_, $server), $committed{$_}, "$server: path $_ has the committed files") for sort keys %committed;
}
$fake->command('fault denied 999 _spark_metadata');
like(files('sink', 'hdfs'), qr/^42501 /, 'a log that the role may not read is an error');
is(files('in/01', $_), '01/a', "$_: other directories need no access to a log") for qw(s3 hdfs);
$fake->command('heal');
$lake->put('sink/a=3/part-running.json', '');
is(files('sink/a=3'), '', 'a running batch may begin a partition');
utime 1000, 1000, $lake->directory . '/sink/a=3/part-running.json';
like(files('sink'), qr/^22P04 .*part-running.*spark_log/, '... but older files alone in a partition are refused');
rename $lake->directory . '/sink/a=2/part-2.json', $lake->directory . '/sink/a=2/part-new.json';
like(files('sink/a=2'), qr/^22P04 .*part-new.*spark_log/, '... and so are new ones in the place of committed files');
$lake->put('sink/_SUCCESS', '');
like(files('sink/a=1'), qr/^22P04 .*part-lost.*spark_log/, '... and those below the marker of a batch job');
utime 1000, 1000, $lake->directory . '/sink/_SUCCESS';
is(files('sink/a=1'), 'a=1/b=1/part-1.json', '... unless that is much older');
for ([ 'use', 1 ], [ 'ignore', 2 ])
{
	$lake->declare('file text', "path 'sink/a=1', format 'list', spark_log '$_->[0]'");
	is($lake->outcome('SELECT count(*) FROM arrived'), $_->[1], "spark_log '$_->[0]' decides");
}
log_batch(13);
like(files('sink'), qr/^22P04 .*lacks a batch/, 'a log with a gap is refused');
$lake->put('sink/_spark_metadata/12', "v2\n");
like(files('sink'), qr/^22P04 .*version v1.*_spark_metadata.12/, '... and so is another version');

# ---- listings whose pages end at any key ----

my @names = qw(a=1 a=10 a=1-x x x.y _hidden);
$lake->put(join('/', 'tree', (map { $names[ rand @names ] =~ s/a/$_/r } (qw(a b c))[ 0 .. int(rand 4) - 1 ]),
	(qw(A f z))[ rand 3 ]), '') for 1 .. 100;
for my $keys (1, 3, 17)
{
	$fake->command("page $keys");
	for ([ 'tree' ], [ 'tree/*/x/*' ], [ 'tree/**/f' ], [ 'tree', "a = '1'" ], [ 'tree', "b <> '10'" ],
		[ 'tree/a*', "a = '10' OR b IS NULL" ])
	{
		my ($path, $condition) = @$_;
		my $remote = files($path, 's3', $condition);
		$db->do('SET htable_fdw.enable_file_filter = off');
		is($remote, files($path, 'lake', $condition), "pages of $keys keys give the local files: @$_");
		$db->do('RESET htable_fdw.enable_file_filter');
	}
}
$fake->command('fault unsorted 999 \?encoding-type');
is(files('tree', 's3', "a = '1'"), files('tree', 'lake', "a = '1'"),
	'a server that does not sort its keys loses no file');
$fake->command($_) for 'heal', 'page 1000';

# ---- requests ----

my $listings = 0;
for my $layout ('days', $ENV{HTABLE_TEST_ALL} ? 'months' : ())
{
	HTableYear::put($lake, $layout);
	HTableYear::check($lake, $layout, $_, $_, sub { $listings += grep { /list-type|LISTSTATUS/ } $fake->requests })
		for qw(s3 hdfs);
}

# ---- a statement that records the files that it loads ----

my $load = 'WITH new AS (INSERT INTO done SELECT * FROM listing ON CONFLICT DO NOTHING RETURNING file)'
	. ' INSERT INTO person SELECT id, nama, umur FROM arrived WHERE (file IN (SELECT file FROM new)) IS TRUE';
$lake->declare("id text, nama text, umur int, file text OPTIONS (column ':file')", "path 'landing', format 'jsonl'");
$db->do('CREATE TABLE person (id text, nama text, umur int);'
	. ' CREATE FOREIGN TABLE listing (file text, size bigint, modified timestamptz)'
	. q{ SERVER lake OPTIONS (path 'landing/*/*', format 'list');}
	. ' CREATE TABLE done (LIKE listing, UNIQUE NULLS NOT DISTINCT (file, size, modified))');
for ([ 'new', 1, 100, 1 ], [ 'unchanged', 1, 100, 0 ], [ 'longer', 10, 100, 1 ], [ 'newer', 20, 200, 1 ])
{
	my ($what, $age, $time, $rows) = @$_;
	utime $time, $time,
		$lake->directory . '/' . $lake->put('landing/day/000000_0', qq({"id": "p1", "nama": "a", "umur": $age}\n));
	is(0 + $db->do($load), $rows, "the statement loads $rows rows of a file that is $what");
}

$db->disconnect;
$t->finish;
done_testing();
