# writers_files.pl - files from Hadoop's writers never lose data silently, and IMPORT declares CSV.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest;
use Test::More;

my $t = HTableTest->begin('writers_files');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
$db->do("SET timezone = 'UTC'; SET client_min_messages = warning; CREATE TYPE place AS (city text, zip int)");

# Returns the rows or the error, and then the warnings, in one line.
sub told
{
	my ($query) = @_;
	my @warnings;
	local $SIG{__WARN__} = sub { push @warnings, @_ };
	local $db->{PrintWarn} = 1;
	my $outcome = $lake->outcome($query);
	return "$outcome @warnings" =~ s/\s+/ /gr =~ s/ \z//r;
}

sub check
{
	my ($what, $path, $bytes, $columns, $options, $expected, $query) = @_;
	$lake->put($path, $bytes) if defined $bytes;
	$lake->declare($columns, "path '$path'" . ($options ? ", $options" : ''));
	return ref $expected ? like(told($query), $expected, $what) : is(told($query), $expected, $what);
}

# ---- names ----

my $two = 'id int, t text';
check('a renamed CSV field is an error', 'a.csv', "id,Title\n1,a\n", $two, '',
	qr/^22P04 .*no record .*column "t" .*not used: "Title".*option "column".*on_bad_value 'null'/);
is(told('SELECT id FROM arrived'), '1', '... if the query needs it');
like(told('ANALYZE arrived; SELECT 1'), qr/^1 WARNING: no record .*"Title"/, '... but ANALYZE only warns');
check("... and so does on_bad_value 'null'", 'a.csv', undef, @$_, qr/^1\|~ WARNING: no record .*"Title"/)
	for [ $two, "on_bad_value 'null'" ], [ "id int, t text OPTIONS (on_bad_value 'null')", '' ];
check('... unless it is of another column', 'a.csv', undef, "id int OPTIONS (on_bad_value 'null'), t text", '',
	qr/^22P04 /);
$db->do('CREATE TABLE stored (id int PRIMARY KEY, t text)');
$db->do("INSERT INTO stored VALUES (1, 'kept')");
told('INSERT INTO stored TABLE arrived ON CONFLICT (id) DO UPDATE SET t = EXCLUDED.t');
is(told('TABLE stored'), '1|kept', 'an upsert from such a file erases nothing');
check('a file that only lacks a column gets a warning', 'a.csv', $_, $two, '', qr/^1\|~ WARNING(?!.*not used)/)
	for "id\n1\n", ",id\n0,1\n", "id,\n1,\n";
check('so does a renamed JSON field, since members are optional', 'a.json', '{"id":1,"Title":"a"}', $two, '',
	qr/^1\|~ WARNING: no record .*column "t" .*not used: "Title"/);
is(told('SELECT id FROM arrived'), '1', '... if the query needs it');
check('... and so does an attribute', 'a.json', '{"p":{"town":"x","zip":1}}', 'p place', '',
	qr/WARNING.*"p.city".*"town"/);
check('an optional field gets none', 'a.json', '{"id":1,"x":1}{"t":null}', $two, '', '1|~ ~|~');
check('... nor a partition column', 't=a/a.csv', "id,x\n1,2\n", $_->[0], '', $_->[1])
	for [ $two, '1|a' ], [ 't text', 'a' ];
check('a file without any column is an error', $_, '{"x":1}{"y":2}', $two, '', qr/^22P04 .*none of.*"x", "y"/)
	for 'a.json', 't=a/a.json';
$lake->put('beats/1.json', '{"id":1,"t":"a"}');
$lake->put('beats/2.json', '{"beat":true}');
check('... or a warning if bad values are tolerated', 'beats/*.json', undef, @$_,
	qr/^1\|a WARNING: file has none of.*"beat"/, 'SELECT id, t FROM arrived WHERE id > 0')
	for [ $two, "on_bad_value 'null'" ], [ "id int OPTIONS (on_bad_value 'null'), t text", '' ];
$lake->put("many/$_.csv", "id,x\n1,2\n") for 1 .. 20;
$lake->put('many/new.csv', "id,x,t\n1,2,a\n");
$db->do('SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET parallel_leader_participation = off');
for my $workers ("parallel_workers '0'", "parallel_workers '2'")
{
	my $query = 'SELECT count(t) FROM arrived';
	$lake->put('many/renamed.csv', '');
	check("an added field gets no warning, $workers", 'many/*.csv', undef, $two, $workers, '1', $query);
	$lake->put('many/renamed.csv', "id,x,title\n1,2,a\n");
	like(told($query), qr/^22P04 ERROR: some files .*not used: "title"\.(?!.*WARNING)/, '... and a renamed one fails');
}
like(told('EXPLAIN SELECT count(t) FROM arrived'), qr/Parallel Foreign Scan/,
	'... which the workers have found together');

# ---- quotes ----

my $hive = q(header 'off', delimiter E'\x01', null '\N');
check("Hive's text keeps its quotes", 'a.csv', qq(1\x01"Live\n2\x01\\N\n3\x0112"\n4\x01"a"\n), $two,
	"$hive, quote ''", '1|"Live 2|~ 3|12" 4|"a"');
check('... without the option if no field can span lines', 'a.csv', qq(1\x01"Live" now\n2\x0112"\n3\x01"a\n),
	$two, $hive, '1|"Live" now 2|12" 3|"a');
check('... also at the ends of fields', 'a.csv', qq(1\x01"a\x01b"\n2\x01"c\x01d\n), "$two, u text", $hive,
	'1|"a|b" 2|"c|d');
my $quoting = qr/^22P04 .*the quoting.*quote ''/;
check('... or is refused if they could be those of CSV', 'a.csv', "1\x01$_", $two, $hive, $quoting)
	for qq("a"\n), qq(""\n), '"a', qq("Live\n2\x01\\N\n3\x0112"\n4\x01"a"\n);
check('... unless an option decides', 'a.csv', qq(1\x01"a"\n2\x01"5"" disk"\n), $two, "$hive, quote ''",
	'1|"a" 2|"5"" disk"');
check("COPY's CSV with Hive's delimiter and NULL loses its quotes", 'a.csv',
	qq(1\x01"5"" disk"\n2\x01\\N\n3\x01"a\nb"\n4\x01"c\x01d"\n), $two, $hive,
	'1|5" disk 2|~ 3|a/b 4|c^d', q{SELECT id, translate(t, E'\n\x01', '/^') FROM arrived});
check('... also if each record has two lines', 'a.csv', qq(1\x01"a\nb"\x01c\n) x 3, "$two, u text", $hive,
	'3', 'SELECT count(u) FROM arrived');
check("Hive's text keeps its empty strings", 'a.csv', "a\n\nb\n", 't text', $hive, '3', 'SELECT count(t) FROM arrived');
check('... and may have escapes', 'a.csv', "1,a\\,b\\\\\n", $two, q(header 'off', quote '', escape '\'), '1|a,b\\');
check('... and lack an added column', 'd=5/a.csv', "1\x01a\n2\x01b\n", "$two, n int, d int", $hive,
	qr/^1\|a\|~\|5 2\|b\|~\|5 WARNING.*column "n"/);
check('... but not in single records', 'a.csv', "1\n2\x01b\n", $two, $hive, qr/^22P04 .*has 1 field/);
check('... and a hint names its options', 'a.csv', "1\x01a\n", $two, $_, qr/^22P04 .*For Hive's text/)
	for '', "header 'off'";
check("COPY's text keeps its control characters", 'a.tsv', '\b\f\n\r\t\v\\\\t\q', 't text',
	q(header 'off', quote '', escape '\'), '080c0a0d090b5c7471',
	q{SELECT encode(convert_to(t, 'UTF8'), 'hex') FROM arrived});
check('doubtful quotes are refused', 'a.tsv', $_, $two, "header 'off'", $quoting)
	for qq(1\t"a"\n), qq(1\t"a\n2\tb"\n);
check('... and so is \N', 'a.tsv', "1\t\\N\n", $two, "header 'off'", qr/^22P04 .*option null '\\N'/);
check("... unless the option is null '$_->[0]'", 'a.tsv', undef, $two, "header 'off', null '$_->[0]'", $_->[1])
	for [ '', '1|\N' ], [ '\N', '1|~' ];
check("... and so is base64 like $_", 'a.json', qq({"b":"$_"}), 'b bytea', "on_bad_value 'null'", qr/^22P02 .*base64/)
	for 'YQ==', 'AP8A/wD/', 'AP8A_wD', 'AP8A\r\nAQI=';
check("... but not $_->[0]", 'a.json', qq({"b":"$_->[0]"}), 'b bytea', '', $_->[1])
	for [ '\\\\x6162', 'ab' ], [ 'a b', 'a b' ], [ 'abcde', 'abcde' ], [ '', '' ];
check('a given quote may stand in unquoted fields', 'a.csv', qq(id,t\n1,"a, b"\n2,5" disk\n), $two, q(quote '"'),
	'1|a, b 2|5" disk');
check('an open quote spoils only its line', 'a.csv', qq(id,t\n1,"open\n2,b\n$_\n4,d\n), $two, "on_bad_value 'null'",
	qr/^~\|~ 2\|b \S+ 4\|d WARNING/)
	for '3,"c"', '3,c",x';
check('a stray quote does not make rows of the lines of earlier fields', 'a.csv',
	qq(id,t,u\n1,"note\n7,x,y\nend",5" disk\n2,b,c\n), "$two, u text",
	"on_bad_value 'null'", qr/^~\|~\|~ 2\|b\|c WARNING/);
check('... nor does a surplus field', 'a.csv', qq(id,t\n1,"a\nb\n",x\n2,b\n), $two, "on_bad_value 'null'",
	qr/^~\|~ 2\|b WARNING/);
check("Hive's text with an escape has doubtful quotes too", 'a.csv', qq(1\x01"a"\n), $two, "$hive, escape '\\'",
	$quoting);

# ---- positions ----

check('a first record may have several lines in a partition', 'd=5/a.csv', qq(1,"a,b\nc"\n2,x\n), "$two, d int",
	"header 'off'", '1|a,b c|5 2|x|5');
check("leading empty strings are rows, beside $_", 'd=5/a.csv',
	"\n\na\n\n", "t text, $_", $hive, '4', 'SELECT count(t) FROM arrived')
	for 'd int', 'n int';
check('a value with a line end does not make an older file', 'a.csv', "1\x01a\nb\x01c\n2\x01b\x01c\n",
	"$two, u text", "$hive, on_bad_value 'null'", qr/^~\|~\|~ ~\|~\|~ 2\|b\|c WARNING/);
check('... nor does another delimiter', 'a.csv', "2\tc\n3\te\n", 'id text, t text, u text', $hive,
	qr/^22P04 .*has 1 field/);
check("a field that replaces a partition's value is refused", 'd=5/a.csv', "1\x01a\x019\n", "$two, d int",
	$hive, qr/^42702 .*by its position/);
check('... also after an equal one', 'd=5/a.csv', "1\x01a\x015\n2\x01b\x019\n", "$two, d int", $hive,
	qr/^42702 .*by its position/);
check('... unless it is equal', 'd=5/a.csv', "1\x01a\x015\n", "$two, d int", $hive, '1|a|5');

# ---- JSON ----

check('joined objects are read in any line', "a.$_", qq({"id":1}\n{"id":2}{"id":3} {"id":4}\n{"id":5}),
	"id int, l int OPTIONS (column ':line')", '',
	'1|1 2|2 3|2 4|2 5|3') for qw(json jsonl);
check('... also those of several lines', 'a.json', qq({"id":1}\n{\n"id":2}{"id":\n3}), 'id int', '', '1 2 3');
check('... and beside a bad line', 'a.json', qq({"id":1}\n{"id":\n{"id":2}{"id":3}\n), 'id int', "on_bad_value 'null'",
	qr/^1 ~ 2 3 WARNING/);

# ---- values ----

$db->do("SET timezone = 'Asia/Jakarta'; CREATE TYPE stay AS (day date, gone int, until timestamp);"
	. " ALTER TYPE stay DROP ATTRIBUTE gone");
check("$_->[1] as $_->[0]", 'a.csv', qq(v\n"$_->[1]"\n), "v $_->[0]", '', $_->[2]) for
	[ 'timestamp', '2026-01-01T10:00:00+07:00', '2026-01-01 03:00:00' ],
	[ 'date', '2026-01-01T00:00:00+07', '2026-01-01' ],
	[ 'date', '2026-01-01T23:30:00', qr/^22007 .*time of day/ ],
	[ 'date[]', '{2026-01-01 10:00}', qr/^22007 .*time of day/ ],
	[ 'tsrange', '[2026-01-01 10:00+07,)', qr/^22007 .*time zone/ ], [ 'time', '10:00+07', qr/^22007 .*time zone/ ],
	[ 'time', '2026-01-01 10:00', qr/^22007 .*has a date/ ], [ 'time', '1:00 PM', '13:00:00' ],
	[ 'bigint', '3.17101E+15', qr/^22P02 .*rounded/ ], [ 'bigint', '1E+15', qr/^22P02 .*rounded/ ],
	[ 'bigint', '1.0E11', '100000000000' ],
	[ 'bigint', '1.2346e+09', qr/^22P02 .*rounded/ ], [ 'bigint', '1.25e+08', '125000000' ],
	[ 'bigint', '1.23457e+09', qr/^22P02 .*rounded/ ], [ 'time', '100000+07', qr/^22007 .*time zone/ ],
	[ 'time', '10:00 Etc/UTC', '10:00:00' ], [ 'timestamp[]', '{20260101T100000+07}', qr/^22007 .*time zone/ ],
	[ 'date[]', '{""Jan 1, 2026 10:00""}', qr/^22007 .*time of day/ ],
	[ 'stay', '(2026-01-01 10:00,)', qr/^22007 .*time of day/ ],
	[ 'stay[]', '{""(,2026-01-01 10:00+07)""}', qr/^22007 .*time zone/ ],
	[ 'stay', '(2026-01-01,2026-01-01 10:00 AD)', '(2026-01-01,"2026-01-01 10:00:00")' ];

# ---- import ----

sub imported
{
	my ($bytes, $options) = @_;
	$lake->put('i.csv', $bytes);
	$db->do('DROP FOREIGN TABLE IF EXISTS arrived');
	return told("IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public OPTIONS (path 'i.csv'"
		. ($options ? ", $options" : '') . ');'
		. " TABLE arrived; SELECT attname, atttypid::regtype FROM pg_attribute"
		. " WHERE attrelid = 'arrived'::regclass AND attnum > 0 ORDER BY attnum");
}

is(imported("id,Order Date,zip,n,k,e,b,none\n1,2026-01-02,01234,1.234,1.234,3.1E+15,true,\n-2,,12345,1.5,7,1,FALSE,\n"),
	'id|bigint Order Date|date zip|text n|numeric k|numeric e|text b|boolean none|text',
	'CSV gets a type only where its values leave no doubt');
is(imported("a,b\n"), 'a|text b|text', 'a header suffices');
is(imported("1\x01a\n\\N\x01b\n", $hive), 'column1|bigint column2|text', 'fields without a header are numbered');
like(imported(@$_[ 0, 2 ]), $_->[1], 'signs of wrong options are errors') for
	[ "1;2\n", qr/^22P04 .*delimiter/, "header 'off'" ],
	[ "1,a\n", qr/^22P04 .*header 'off'/ ], [ "a,a\n", qr/^42702 / ], [ "1\x01a\n", qr/For Hive's text/ ];
$lake->put('r.avsc', '{"type":"record","name":"r","fields":[{"name":"a","type":"int","aliases":["x"]},'
	. '{"name":"b","type":"int","default":1},{"name":"c","type":["null","int"],"default":null}]}');
like(imported('', "schema_file 'r.avsc'"), qr/WARNING: aliases and defaults.*: "a", "b"\./,
	'aliases and defaults get a warning');

$db->disconnect;
$t->finish;
done_testing();
