# file_partitions.pl - partition directories fill columns, and predicates prune them without changing a result.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest qw(explain_text);
use Test::More;

my $t = HTableTest->begin('file_partitions');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $null = '__HIVE_DEFAULT_PARTITION__';
my @warnings;
local $SIG{__WARN__} = sub { push @warnings, @_ };
$db->{PrintWarn} = 1;
$db->do('SET client_min_messages = warning');

sub rows { my ($query) = @_; return $lake->outcome($query // 'TABLE arrived ORDER BY 1') =~ tr/\n/ /r }
sub ids { my ($condition) = @_; return rows("SELECT id FROM arrived WHERE $condition ORDER BY 1") }

# Writes one record into each directory, with ids from 1 on, and declares the foreign table `arrived` over them.
sub table
{
	my ($name, $columns, @directories) = @_;
	$lake->put("$name/$directories[$_ - 1]/part", qq({"id": $_}\n)) for 1 .. @directories;
	return $lake->declare("id int, $columns", "path '$name', format 'jsonl'");
}

sub prunes
{
	my ($query, $files) = @_;
	my $got = (explain_text($db, $query, 'ANALYZE') =~ /Files Read: (\d+)/)[0] . ' ' . rows($query);
	$db->do('SET htable_fdw.enable_file_filter = off; DISCARD PLANS');
	is($got, "$files " . rows($query), "$query reads $files files, and gives the rows that it gives without pruning");
	return $db->do('RESET htable_fdw.enable_file_filter; DISCARD PLANS');
}

# ---- values ----

table('texts', 'v text', 'v=a%2Fb%3a%25', 'v=1+1 %zz%4', "v=$null", 'v=', 'V=x=y', 'plain/v=deep/more',
	'.', '%76=name');
is(rows(), '1|a/b:% 2|1+1 %zz%4 3|~ 4| 5|x=y 6|deep 7|~ 8|name', 'escapes, NULL, letter case and mixed depths');
is(ids('v IS NULL'), '3 7', 'a file outside the partitions is not pruned');
for my $path ('texts/V=x=y', 'texts/V=x=y/part', 'texts/V=x=y/p*')
{
	$lake->declare("id int, other text OPTIONS (column 'v')", "path '$path', format 'jsonl'");
	is(rows() . ids("other = 'z'"), '5|x=y', "the literal part of $path is a partition");
}
table('flink', 'dt date', 'dt=2026-01-01', 'dt=__DEFAULT_PARTITION__');
is(rows() . ' ' . ids('dt IS NULL'), '1|2026-01-01 2|~ 2', "Flink's directory for NULL is NULL");
table('underscore', '_v int', '_v=1', '_w=2', '_temporary/_v=3');
is(rows(), '1|1 2|~', 'a partition may begin with an underscore, whether or not it is declared');
table('casts', 'code text, kind text', 'code=12/kind=num', 'code=3/kind=num', 'code=abc/kind=txt');
prunes("SELECT id FROM arrived WHERE kind = 'num' AND code::int > (SELECT count(*) + 5 FROM pg_am WHERE false)", 1);
$lake->put("headers/dt=1/part$_", "id,dt\n") for 1 .. 5;
$lake->put('headers/dt=2/part', "id,dt\n2,1\n");
$lake->declare('id int, dt int', "path 'headers', format 'csv'");
is(ids('dt = 1'), 2, 'files without records do not prove that a field is absent');
is("@warnings", '', 'partition columns cause no warning');
table('twice', 'v int', 'v=1/v=2');
like(rows(), qr/^42702 /, 'two values in one path are refused');
table('bytes', 'v text', 'v=%FF');
like(rows(), qr/^22021 /, 'a value must be UTF-8');
table('bad', 'dt date', 'dt=2026-01-01', 'dt=2026-13-01', "dt=$null");
like(ids("dt = '2026-01-01'"), qr{^22008 .*dt=2026-13-01/part.*column "dt"},
	'a bad value is an error that names the file');
is(ids('true'), '1 2 3', '... unless the column is not used');
$lake->declare("id int, dt date, error text OPTIONS (column ':error')",
	"path 'bad', format 'jsonl', on_bad_value 'null'");
is(rows('SELECT id, left(error, 11) FROM arrived WHERE dt IS NULL'), '2|column "dt" 3|~',
	'... or on_bad_value tolerates it');
$lake->declare('id int, dt text NOT NULL', "path 'bad', format 'jsonl'");
like(rows(), qr/^23502 /, 'NOT NULL is checked');
$lake->declare('id int, twice int GENERATED ALWAYS AS (2 * id) STORED', "path 'bad', format 'jsonl'");
like(rows(), qr/^0A000 /, 'a stored generated column is not left NULL');

for ([ 'off', "1,a\n", '1|7|a' ], [ 'off', "1,7,a\n", '1|7|a' ], [ 'on', "name,id\na,1\n", '1|7|a' ],
	[ 'match', "id,name\n1,a\n", '1|7|a' ], [ 'on', "id,v,name\n1,,a\n", '1|~|a' ])
{
	$lake->put('csv/v=7/part', $_->[1]);
	$lake->declare('id int, v int, name text', "path 'csv', format 'csv', header '$_->[0]'");
	is(rows(), $_->[2], "CSV with header $_->[0] gives $_->[2]");
}

# ---- fields with the name of a partition ----

$lake->put('books/year=2025/part', qq({"id": 1, "year": 1961}\n{"id": 2, "year": null}\n{"id": 3, "year": 2026}\n));
$lake->put('books/year=2026/part', qq({"id": 4, "year": 2026}\n));
$lake->declare("id int, year int, landed int OPTIONS (column 'year=')", "path 'books', format 'jsonl'");
is(rows(), '1|1961|2025 2|~|2025 3|2026|2025 4|2026|2026', 'a field overrides its directory, which "year=" shows');
prunes("SELECT id FROM arrived WHERE $_->[0]", $_->[1])
	for [ 'year = 1961', 2 ], [ 'year = 2026', 2 ], [ 'year IS NULL', 2 ], [ 'landed = 2026', 1 ];
$lake->put('books/year=2025/a', qq({"id": 5}\n) x 20);
prunes('SELECT id FROM arrived WHERE year = 2025', 3);
$lake->put('books/year=2025/a', qq({"id": 5, "year": 1}\n{"id": 6}\n));
like(rows(), qr/^42702 .*differs from the partition.*prefer/, 'a file that mixes both meanings is refused');

# A producer has sent the field only on the second day, which the sample does not reach.
$lake->put("late/dt=$_/part", qq({"id": $_}\n)) for 1, 3;
$lake->put('late/dt=2/part', qq({"id": 2, "dt": 2}\n{"id": 4, "dt": 1}\n{"id": 5, "dt": null}\n));
$lake->declare('id int, dt int', "path 'late', format 'jsonl'");
like(rows(), qr/^42702 .*prefer 'field'/, 'a field that the sample lacks must not contradict its directory');
$lake->declare("id int, dt int OPTIONS (prefer 'directory')", "path 'late', format 'jsonl'");
@warnings = ();
is(rows(), '1|1 2|2 3|3 4|2 5|2', '... unless the option prefer lets the directory win');
like("@warnings", qr/\AWARNING: +field "dt" differs(?!.*WARNING)/s, '... with one warning');
prunes("SELECT id FROM arrived WHERE dt $_->[0] ORDER BY 1", $_->[1]) for [ '= 1', 1 ], [ '= 2', 1 ], [ 'IS NULL', 0 ];

$lake->declare("id int, dt int OPTIONS (prefer 'field')", "path 'late', format 'jsonl'");
is(ids('dt = 1'), '1 4', 'the option prefer lets the field win');
$lake->declare("id int, year int OPTIONS (prefer 'directory')", "path 'books', format 'jsonl'");
prunes('SELECT id FROM arrived WHERE year = 2026', 1);
for my $with (1, 2)
{
	$lake->put("ends/dt=$_/part", $_ == $with ? qq({"id": $_, "dt": 7}) : qq({"id": $_})) for 1, 2;
	$lake->declare('id int, dt int', "path 'ends', format 'jsonl'");
	is(ids('dt = 7'), $with, "a field in directory $with of 2 overrides it");
}

srand($ENV{HTABLE_TEST_SEED} // 1);
my (@differing, $compared);
for my $round (1 .. 40)
{
	for my $file (1 .. 1 + rand 6)
	{
		my $has_field = rand() < 0.3;
		$lake->put(sprintf('random%d/a=%d/b=%d/%d', $round, rand 3, rand 2, $file), join '',
			map { sprintf qq({"id": $file$_%s}\n),
				$has_field ? sprintf(', "%s": %d', (qw(a b))[ rand 2 ], rand 3) : '' }
			1 .. rand 3);
	}
	$lake->declare('id int, a int, b int', "path 'random$round', format 'jsonl'");
	next if rows() =~ /^42702 /;
	$compared++;
	$db->do('DROP TABLE IF EXISTS whole; CREATE TEMP TABLE whole AS TABLE arrived');
	push @differing, map { "$round: $_" }
		grep { rows("SELECT * FROM arrived WHERE $_ ORDER BY 1") ne rows("SELECT * FROM whole WHERE $_ ORDER BY 1") }
		map { ("a = $_", "b = $_", "a <> $_ AND b = 1") } 0 .. 2;
}
is("@differing", '', 'with fields in random files, each predicate selects its rows of the whole table');
cmp_ok($compared, '>=', 10, '... and many such tables are not refused');

# ---- Hive's transactional tables ----

table('managed', "file text OPTIONS (column ':file')", 'delta_0000001_0000001_0000', 'base_0000002_v0000007');
like(rows($_), qr/^0A000 .*transactional table of Hive/, 'their directories are refused')
	for undef, "IMPORT FOREIGN SCHEMA m FROM SERVER lake INTO public OPTIONS (path 'managed', format 'jsonl')";
@warnings = ();
$lake->declare('id int', "path 'managed/base_0000002_v0000007', format 'jsonl'");
is(rows() . "@warnings", 2, '... unless the path names the directory');
table('ordinary', "file text OPTIONS (column ':file')", 'base_2026', 'delta_lake',
	'delta_20260101_0300', 'base_20260101', 'delta_07012026');
is(ids('true') . "@warnings", '1 2 3 4 5', 'similar names are read');

# ---- pruning ----

table('hours', 'dt date, hour int',
	map { ("dt=$_/hour=00", "dt=$_/hour=01") } qw(2020-01-01 2020-01-02 2999-01-01), $null);
prunes("SELECT * FROM arrived WHERE $_->[0]", $_->[1]) for [ "dt = '2020-01-02'", 2 ], [ 'hour = 1 AND id > 2', 4 ],
	[ 'dt > current_date', 2 ], [ 'dt IS NULL', 2 ], [ "dt + hour * interval '1 h' = '2020-01-01 01:00'", 1 ],
	[ "dt = '2020-01-01' AND id = 1 OR dt IS NULL AND hour = 1", 3 ], [ 'hour = 1 OR id = 1', 8 ],
	[ 'hour = ANY (ARRAY(SELECT 1))', 4 ], [ 'hour + random() >= 1', 8 ], [ 'hour NOT IN (SELECT 1)', 8 ],
	[ 'hour = 5', 0 ], [ 'arrived IS NOT NULL', 8 ];
prunes('SELECT (SELECT sum(id) FROM arrived WHERE hour = n) FROM generate_series(0, 2) AS n', 8);
$db->do('SET plan_cache_mode = force_generic_plan; PREPARE day (date) AS SELECT id FROM arrived WHERE dt = $1');
prunes("EXECUTE day ('$_')", 2) for '2020-01-01', '2020-01-02';
my $pruned = 'SELECT sum(id) FROM arrived WHERE hour = (SELECT 1)';
$db->do('SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0');
like(explain_text($db, $pruned, 'ANALYZE'), qr/Parallel Foreign Scan.*Directories Pruned By: hour/s,
	'a parallel scan prunes');
prunes($pruned, 4);
$db->do('RESET ALL; SET htable_fdw.enable_file_filter = off');
like(explain_text($db, $pruned, 'ANALYZE'), qr/Files Read: 8/, 'the switch turns pruning off');
$db->do('RESET ALL');
my $link = $lake->directory . '/hours/dt=2020-01-01/outside';
my $elsewhere = File::Temp->newdir;
symlink "$elsewhere", $link;
is(ids("dt = '2020-01-02'") . ' ' . substr(ids('true'), 0, 5), '3 4 42501',
	'neither planning nor the scan lists a pruned directory');
unlink $link;

# ---- privileges ----

$db->do(<<'SQL');
DROP ROLE IF EXISTS tap_pruner;
CREATE ROLE tap_pruner;
CREATE FUNCTION only_zero(int) RETURNS bool STABLE COST 1 LANGUAGE plpgsql
	AS $$ BEGIN ASSERT $1 = 0; RETURN true; END $$;
CREATE TABLE guarded (id int, dt date, hour int);
ALTER TABLE arrived INHERIT guarded;
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
CREATE POLICY odd ON guarded USING (id % 2 = 1);
GRANT SELECT ON guarded TO tap_pruner;
SET ROLE tap_pruner
SQL
like(ids('only_zero(hour)'), qr/^42501 /, 'planning shows no value to a role without privileges');
is(rows('SELECT id FROM guarded WHERE only_zero(hour)'), '1 3 5 7', 'a function sees no value that row security hides');
prunes("SELECT id FROM guarded WHERE dt = '2020-01-02'", 2);
$db->do('RESET ROLE; DROP OWNED BY tap_pruner; DROP ROLE tap_pruner');

# ---- import ----

table('kinds', 'v text', "at=2026-01-01 10%3A00%3A00/zip=01234/mixed=1/none=$null/ok=true",
	"AT=$null/zip=12345/mixed=x");
table('codes', 'v text', 'state=06/event_month=06', 'state=36/event_month=12');
$lake->put('id.avsc', '{"type": "record", "name": "r", "fields": [{"name": "id", "type": "int"}]}');
for ([ "'hours'", 'id bigint dt date hour bigint' ],
	[ "'hours', schema_file 'id.avsc'", 'id integer dt date hour bigint' ],
	[ "'later', schema_file 'id.avsc'", 'id integer' ], [ "'books'", 'id bigint year bigint' ],
	[ "'codes'", 'id bigint state text event_month bigint' ],
	[ "'kinds'", 'id bigint at timestamp without time zone zip text mixed text none text ok boolean' ])
{
	$db->do("DROP FOREIGN TABLE arrived; IMPORT FOREIGN SCHEMA arrived"
		. " FROM SERVER lake INTO public OPTIONS (format 'jsonl', path $_->[0])");
	is(rows("SELECT lower(attname) || ' ' || atttypid::regtype FROM pg_attribute"
		. " WHERE attrelid = 'arrived'::regclass AND attnum > 0 ORDER BY attnum"),
		$_->[1], "import declares the partitions of $_->[0]");
}

$lake->put("repeated/country=$_/part", qq({"Country": "$_", "id": 1}\n)) for qw(DE FR IT);
for ([ 'repeat their directory', undef, undef, 1, 'FR|1' ],
	[ 'differ from it', 'country=IT/late', qq({"Country": "FR", "id": 2}\n), 4, 'FR|1 FR|2' ],
	[ 'stand outside the directories', 'old', qq({"Country": "FR", "id": 2}\n), 2, 'FR|1 FR|2' ])
{
	my ($what, $file, $content, $files, $expected) = @$_;
	my $query = q(SELECT * FROM arrived WHERE "Country" = 'FR' ORDER BY id);
	$lake->put("repeated/$file", $content) if $file;
	$db->do('DROP FOREIGN TABLE arrived;'
		. " IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public OPTIONS (path 'repeated', format 'jsonl')");
	is(rows($query), $expected, "an imported table is right if records $what");
	prunes($query, $files);
	unlink $lake->directory . "/repeated/$file" if $file;
}
$lake->put('repeated/country=IT/late', qq({"Country": "FR", "id": 3}\n));
like(rows(), qr/^42702 .*prefer 'field'/, 'a field that differs after the import is refused');
$db->do(q{ALTER FOREIGN TABLE arrived ALTER "Country" OPTIONS (SET prefer 'directory')});
is(rows(q{SELECT "Country" FROM arrived WHERE id = 3}), 'IT', '... until the option prefer is set');

$lake->put("all/day=$_/part", qq({"id": $_, "day": $_}\n)) for 10 .. 40;
$lake->put('all/day=25/late', qq({"id": 25, "day": 25}\n) x 2000 . qq({"id": 99, "day": 24}\n));
$db->do("DROP FOREIGN TABLE arrived;"
	. " IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public OPTIONS (path 'all', format 'jsonl')");
is(ids('day = 24'), '24 99', 'an import compares all records with their directories');
$lake->put('two/a=1/b=1/part', qq({"id": 1, "a": 2}\n{"id": 2, "b": 2}\n));
$lake->declare("id int, a int OPTIONS (prefer 'directory'), b int OPTIONS (prefer 'equal')",
	"path 'two', format 'jsonl'");
like(rows(), qr/^42702 .*"b"/, "one column's warning does not hide another's error");
$lake->put('broken/year=2024/part', qq({"id": 1, "year": 1999}\n{"id": 2, "year":\n));
$lake->declare('id int, year int', "path 'broken', format 'jsonl', on_bad_value 'null'");
is(rows(), '1|1999 ~|2024', 'a malformed record is no conflict');

$db->disconnect;
$t->finish;
done_testing();
