# text_files.pl - JSON and CSV files as people save them give the rows of clean ones, or an error that names the remedy.
use strict;
use warnings;
use utf8;

use Encode qw(encode);
use FindBin;
use IO::Compress::Gzip qw(gzip);
use JSON::PP;
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest qw(how_many);
use Test::More;

use constant BOM => "\x{FEFF}";

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('text_files');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $columns = 'id int, name text, price numeric, day date';
my $rows = encode('UTF-8', "1961|Désirée|1.50|2024-02-01\n2|a \"b\", c;\n😀|~|~\n-3|~|1000|1999-12-31");

sub utf8_of { return encode('UTF-8', $_[0]) }
sub gz { my ($bytes) = @_; gzip(\$bytes, \my $out); return $out }

# Returns the bytes as a zstd frame (RFC 8878) of raw, uncompressed blocks.
sub zst
{
	my @blocks = unpack '(a100)*', $_[0];
	return "\x28\xB5\x2F\xFD\x00\x58" . join '',
		map { substr(pack('V', length($blocks[$_]) << 3 | ($_ == $#blocks)), 0, 3) . $blocks[$_] } 0 .. $#blocks;
}

sub read_file
{
	my ($name, $bytes, $options, $own) = @_;
	$lake->declare($own // $columns, "path '" . $lake->put($name, $bytes) . "'" . ($options ? ", $options" : ''));
	return $lake->outcome;
}

# ---- JSON ----

my @objects = ('{"id":1961,"name":"Désirée","price":1.50,"day":"2024-02-01"}',
	'{"id":2,"name":"a \"b\", c;\n\ud83d\ude00","price":null}',
	'{"day":"1999-12-31","other":[{"id":"]}"}],"price":1e3,"id":-3}');
my $lines = join '', map { "$_\n" } @objects;
my $array = '[' . join(',', @objects) . ']';
my $pretty = join '', map { s/^\{/{\n  /r =~ s/,"/,\n  "/gr =~ s/\}\z/\n}\n/r } @objects;
my %json = (
	'lines' => $lines,
	'a byte-order mark' => BOM . $lines,
	'a mark on each line, as in joined files' => $lines =~ s/^/\x{FEFF}/mgr,
	'line ends of Windows' => $lines =~ s/\n/\r\n/gr,
	'line ends of old Macs' => $lines =~ s/\n/\r/gr,
	'blank lines' => "\n \n" . $lines =~ s/\n/ \n\t\r\n/gr,
	'no last line end' => $lines =~ s/\n\z//r,
	'an array' => $array,
	'an array over many lines' => "[\r\n" . join(",\r\n", @objects) . "\r\n]\r\n",
	'several arrays' => "[$objects[0]]\n[]\n[$objects[1],$objects[2]]",
	'objects over many lines' => $pretty,
	'objects without anything between them' => join('', @objects),
	'whole numbers with a fraction' => $lines =~ s/1961/1961.0/r =~ s/"id":2/"id":2.000/r =~ s/:-3/:-0.3e1/r,
	'numbers as strings' => $lines =~ s/1961/" 1961.0"/r =~ s/1\.50/"1.50"/r =~ s/null/""/r,
	'names in another case, or with escapes' => $lines =~ s/"name"/"NAME"/r =~ s/"price"/"\\u0070rice"/r,
	'an exact name beside another case' => $lines =~ s/"id":2,/"ID":7,"id":2,"Id":8,/r);
for my $form (sort keys %json)
{
	is(read_file("a.$_", utf8_of($json{$form})), $rows, "$_: $form") for qw(jsonl json);
}
is(read_file('a.jsonl', encode($_, BOM . $lines)), $rows, "$_ with its mark") for qw(UTF-16LE UTF-16BE);
is(read_file('a.jsonl', encode('UTF-16BE', $lines), "encoding 'utf-16be'"), $rows,
	'UTF-16 without a mark, by the option');
is(read_file('a.jsonl', encode('cp1252', $lines), "encoding 'win1252'"), $rows, 'Windows-1252 by the option');
is(read_file('a.jsonl', utf8_of(BOM . $lines), "encoding 'win1252'"), $rows, '... which a mark overrules');
is(read_file('a.jsonl.gz', gz(utf8_of("$objects[0]\n")) . gz(utf8_of("$objects[1]\n$objects[2]")) . "\0\0"),
	$rows, 'gzip of several members');
is(read_file('a.json.zst', zst(utf8_of($array))), $rows, 'zstd');
is(read_file("a.$_", ''), '', "an empty file a.$_ has no rows") for qw(jsonl json csv avro);
is(read_file('a.json', ' [ ] '), '', '... nor has an empty array');

$db->do('CREATE TYPE place AS (city text, zip int[])');
my $nested = '{"a": {"x": [1, "é"]}, "b": [[1, 2.0], ["3", null]], "c": {"CITY": "x", "zip": []},'
	. ' "d": [true], "e": "s", "f": "\\\\x00ff", "g": true}';
is(read_file('a.json', $nested =~ s/é/\\u00e9/r, '', 'a jsonb, b int[], c place, d text, e json, f bytea, g boolean'),
	utf8_of('{"x": [1, "é"]}|{{1,2},{3,NULL}}|(x,{})|[true]|"s"|') . "\0\xff|1",
	'nested values fill jsonb, arrays and composite types');
$db->do("SET timezone = 'Asia/Jakarta'; SET datestyle = 'ISO, DMY'");
is(read_file('a.jsonl', qq({"t":"2024-01-02T03:04:05Z"}\n{"t":"2024-01-02 10:04:05+07:00"}\n)
	. qq({"t":"Tue, 02 Jan 2024 04:04:05 +0100"}), '', 't timestamptz'),
	join("\n", ('2024-01-02 10:04:05+07') x 3), 'a time with a zone is read in any session');
$db->do('RESET ALL');

my @moments = map {
	sprintf('%04d-%02d-%02d', 1 + rand 9999, 1 + rand 12, 1 + rand 28)
		. ('', map { sprintf '%s%02d:%02d:%02d%s%s', $_, rand 24, rand 60, rand 61,
			('', '.' . substr rand() . '1234567', 2, 1 + rand 8)[ rand 2 ],
			('', 'Z', '+07', '-0330', '-03:30', '+15:59', ' UTC')[ rand 7 ] }
			'T', ' ')[ rand 3 ]
} 1 .. 2000;
read_file('a.csv', join('', "m\n", map { "$_\n" } @moments, '2024-02-29', '2024-01-01 24:00:00', '2024-01-01 23:59'),
	'', join ', ', 'm text',
		map { qq("$_" $_ OPTIONS (column 'm', on_bad_value 'null')) } qw(timestamp timestamptz timestamptz(1)));
is($lake->outcome(
	q(SET timezone = 'UTC'; SELECT m FROM arrived WHERE ("timestamp", "timestamptz", "timestamptz(1)")
	IS DISTINCT FROM (m::timestamptz::timestamp, m::timestamptz, m::timestamptz(1)))),
	'', "random times equal those of PostgreSQL's input functions");
my @days = map { substr $_, 0, 10 } @moments;
is(read_file('a.csv', join("\n", 'day', @days), '', 'day date'), join("\n", @days), '... and so do random dates');
like(read_file('a.csv', "day\n$_\n"), qr/^2200[78] /, "$_ is no date")
	for '2023-02-29', '0000-01-01', '2024-13-01', '2024-01-01T25:00:00';

# ---- CSV ----

my $csv = qq(id,name,price,day\n1961,Désirée,1.50,2024-02-01\n2,"a ""b"", c;\n😀",,\n-3,,1000,1999-12-31\n);
my $ends = sub { my ($end) = @_; return $csv =~ s/(?<!;)\n/$end/gr };
my %csv = (
	'clean' => [$csv],
	'a byte-order mark' => [ BOM . $csv ],
	'line ends of Windows' => [ $ends->("\r\n") ],
	'line ends of old Macs' => [ $ends->("\r") ],
	'blank lines and mixed line ends' => [ "\n" . $ends->("\r\n \n\r") ],
	'no last line end' => [ $csv =~ s/\n\z//r ],
	'a header in another case, with blanks and quotes' => [ $csv =~ s/id,name,price/ID, Name ,"PRICE"/r ],
	'a header in another order, and a further field' =>
		[qq(day,x,price,name,id\n2024-02-01,,1.50,Désirée,1961.0\n,"1,2","","a ""b"", c;\n😀","2"\n)
			. qq(1999-12-31,\\.,1000,, -3\n)],
	'a delimiter at the end of each line' => [ $ends->(",\n") ],
	'no header' => [ $csv =~ s/.*\n//r, "header 'off'" ],
	'a header that must match' => [ $csv, "header 'match'" ],
	'a title' => [ "Report \"of\r\n\r\n$csv", "skip_lines '2'" ],
	'backslashes before quotes' => [ $csv =~ s/""b""/\\"b\\"/r, "escape '\\'" ],
	'another null string' => [ $csv =~ s/,,\n/,NULL,NULL\n/r =~ s/-3,,/-3,NULL,/r, "\"null\" 'NULL'" ],
	'the habits of Germany' =>
		[ qq(id;name;price;day\n1961,0;Désirée;1,50;01.02.2024\n2;"a ""b"", c;\n😀";;\n-3;;1000;31.12.1999\n),
			"delimiter ';', decimal_separator ',', date_order 'dmy'" ],
	'the dates of America' => [ $csv =~ s{2024-02-01}{2/1/2024}r, "date_order 'mdy'" ]);
is(read_file('a.csv', utf8_of($csv{$_}[0]), $csv{$_}[1]), $rows, "csv: $_") for sort keys %csv;
is(read_file('a.tsv', encode('UTF-16LE', BOM . $csv =~ s/,(?! c)/\t/gr)), $rows, "a spreadsheet's Unicode text");
is(read_file('a.csv', "a\n\\.\nb\n", '', 'a text'), "\\.\nb", "COPY's end marker is a value");
is(read_file('a.csv', qq(a,b,c\n,"",""\n), '',
	"a text OPTIONS (force_not_null 'on'), b text OPTIONS (force_null 'on'), c text"),
	'|~|', 'force_null and force_not_null work as in COPY');

# ---- files that are ambiguous, or contradict an option, are refused ----

my $semicolons = $csv{'the habits of Germany'}[0];
for (
	[ 'another separator', 'a.csv', $semicolons, "delimiter ','",
		qr/^22P04 .*names none.*HINT: Set the option delimiter ';'.*file "a.csv", line 1 / ],
	[ '... without a header', 'a.csv', "1;a;2;2024-01-01\n", "header 'off'",
		qr/^22P04 .*has 1 field, but the table has 4.*delimiter ';'.*record 1/ ],
	[ 'a title', 'a.csv', "Report\n\n$csv", "skip_lines '0'", qr/^22P04 .*header is in line 3.*skip_lines '2'/ ],
	[ "a spreadsheet's line sep=", 'a.csv', "sep=;\n$semicolons", "skip_lines '0'",
		qr/skip_lines '1' and delimiter ';'/ ],
	[ 'no header', 'a.csv', "1,a,2,2024-01-01\n", '', qr/^22P04 .*header 'off'/ ],
	[ 'a header that is not announced', 'a.csv', $csv, "header 'off'", qr/^22P04 .*header 'on'/ ],
	[ 'a header in another order', 'a.csv', "name,id,price,day\n", "header 'match'", qr/^22P04 .*in their order/ ],
	[ 'a name twice', 'a.csv', "id,id\n1,2\n", '', qr/^42702 .*"id" twice/ ],
	[ 'a repeated header', 'a.csv', $csv . $csv, '', qr/^22P04 .*repeats the header.*record 4, line 6 / ],
	[ 'a decimal comma', 'a.csv', $semicolons, "decimal_separator '.'",
		qr/^22P02 .*"1961,0" has a comma.*decimal_separator.*record 1, line 2, column "id"/ ],
	[ '... without quotes', 'a.csv', "id,price\n1,1,50\n", '',
		qr/^22P04 .*has 3 fields, but the header has 2.*decimal comma/ ],
	[ 'a thousands separator', 'a.csv', "id\n1.000\n", '', qr/^22P02 .*thousands separator/ ],
	[ '... beside a decimal comma', 'a.csv', "price\n1.000\n", "decimal_separator ','", qr/^22P02 .*has a point/ ],
	[ 'a stray quote', 'a.csv', qq(id,name\n1,5" disk\n2,3" disk\n), '',
		qr/^22P04 .*quote within an unquoted field.*option quote.*record 1/ ],
	[ 'a backslash before a quote', 'a.csv', qq(id,name\n1,"a \\"b\\""\n), '', qr/^22P04 .*option escape/ ],
	[ 'a fraction', 'a.jsonl', '{"id": 1961.5}', '', qr/^22P02 .*no whole number/ ],
	[ 'a huge number', 'a.jsonl', '{"id": 1e400}', '', qr/^22003 / ],
	[ 'a date that ends with its year', 'a.jsonl', '{"day": "01/02/2024"}', '', qr/^22007 .*date_order/ ],
	[ 'a year of two digits', 'a.jsonl', '{"day": "01/02/03"}', "date_order 'dmy'",
		qr/^22007 .*no year of four digits/ ],
	[ 'a number as a date', 'a.jsonl', '{"day": 1700000000}', '', qr/^22007 .*number without a unit/ ],
	[ '... also one that looks like a date', 'a.jsonl', '{"day": 20240101}', '', qr/^22007 .*number without a unit/ ],
	[ '... and one in CSV', 'a.csv', "day\n1700000000\n", '', qr/^22007 .*number without a unit/ ],
	[ '... whatever follows it', 'a.csv', "day\n01/02/03 1030\n", "date_order 'dmy'",
		qr/^22007 .*no year of four digits/ ],
	[ 'a day of the year', 'a.csv', "day\n2024.123\n", '', qr/^22007 .*number without a unit/ ],
	[ 'a date of endless length', 'a.csv', "day\n1" . '-' x 2_000_000, '', qr/^22007 .*too long/ ],
	[ 'JSON of endless width', 'a.jsonl', '[' . '1,' x 5_000_000 . "1]\n", '', qr/^54000 / ],
	[ 'a date that depends on the clock', 'a.jsonl', '{"day": "today"}', '', qr/^22007 / ],
	[ 'two names in other cases', 'a.jsonl', '{"Id": 1, "ID": 2}', '', qr/^42702 .*ambiguous/ ],
	[ 'an object as a number', 'a.jsonl', '{"id": {"a": 1}}', '', qr/^22P02 .*is an object.*jsonb/ ],
	[ 'a zero character', 'a.jsonl', '{"name": "\u0000"}', '', qr/^22P05 / ],
	[ 'records within an object', 'a.json', "{\"data\": $array}", '', qr/^22P04 .*jsonb_to_recordset/ ],
	[ 'a bad line', 'a.jsonl', "$lines\n{id: 1}\n$lines", '',
		qr/^22P02 .*invalid JSON.*on_bad_value.*record 4, line 5 / ],
	[ 'text behind an array', 'a.json', "$array x", "on_bad_value 'null'", qr/^22P02 .*expected the end of the file/ ],
	[ 'a comma before the end of an array', 'a.json', '[{},]', "on_bad_value 'null'", qr/^22P02 / ],
	[ 'JSON of endless depth', 'a.jsonl', '{"a":' . '[' x 100_000, '', qr/^54000 / ],
	[ 'Avro as text', 'a.csv', "Obj\x01\x04", '', qr/^22P04 .*format of Avro/ ],
	[ 'a spreadsheet', 'a.csv', "PK\x03\x04\x14", '', qr/^22P04 .*as CSV/ ])
{
	my ($what, $name, $text, $options, $error) = @$_;
	like(read_file($name, utf8_of($text), $options), $error, "refused: $what");
}
like(read_file('a.jsonl', encode('cp1252', "{}\n\n$lines"), "on_bad_value 'null'"),
	qr/^22021 .*"win1252".*file "a.jsonl".*line 3 /, 'refused: Latin-1');
like(read_file('a.csv', encode('UTF-16LE', $csv)), qr/^22021 .*"utf16le"/, 'refused: UTF-16 without a mark');
like(read_file('a.jsonl', '{"x": 1}', '', 'id int NOT NULL'), qr/^23502 /,
	'refused: NULL in a column that is NOT NULL');
like(read_file('a.csv', "v\n$_->[1]\n", '', "v $_->[0]"), qr/^22007 /, "refused: $_->[1] as $_->[0]")
	for [ 'time', 1030 ], [ 'interval', 90 ], [ 'date[]', '{01/02/03}' ], [ 'datemultirange', '"{[  01/02/03,)}"' ];
$db->do('CREATE DOMAIN filled AS int NOT NULL; CREATE TYPE pair AS (a filled, b int)');
like(read_file('a.jsonl', qq({"v": $_->[1]}), '', "v $_->[0]"), qr/^23502 /, "refused: NULL within $_->[0]")
	for [ 'filled[]', '[1, null]' ], [ 'pair', '{"b": 1}' ];

# ---- truncated files ----

# Truncates a file to each possible length, and returns the lengths at which it is read without an error.
sub readable_cuts
{
	my ($name, $bytes) = @_;
	read_file($name, $bytes, "on_bad_value 'null'");
	return join ' ',
		grep { $lake->put($name, substr $bytes, 0, $_); $lake->outcome !~ /^(22P04|22021) / } 0 .. length($bytes) - 1;
}

sub ends_of { my ($bytes, $end) = @_; my @at; push @at, pos $bytes while $bytes =~ /$end/g; return @at }

is(readable_cuts('a.json', utf8_of($array)), '0',
	'each cut of an array is an error, also where bad values are tolerated');
is(readable_cuts('a.jsonl', utf8_of($lines)),
	join(' ', 0, grep { $_ < length utf8_of($lines) } map { ($_ - 1, $_) } ends_of(utf8_of($lines), "\n")),
	'... and each of JSON lines within a line');
is(readable_cuts('a.csv.gz', gz(utf8_of($csv))), '', '... and each of gzip');
is(readable_cuts('a.jsonl.zst', zst(utf8_of($lines))), '', '... and each of zstd');
like(read_file('a.csv', $_, "on_bad_value 'null'"), qr/^22P04 .*cut short/,
	'a cut of CSV within quotes or before the last field is an error')
	for qq(id,name\n1,"a\n), "id,name,price\n1,a";
my $damaged = gz($lines =~ s/\P{ASCII}//gr);
substr($damaged, -6, 1) ^= "\x01";
like(read_file('a.jsonl.gz', $damaged), qr/^22P04 .*gzip/, 'a wrong checksum is an error');

# ---- separating bad records by the column ":error" ----

my $sorted = "id int, n int OPTIONS (column ':number'), l int OPTIONS (column ':line'),"
	. " r text OPTIONS (column ':record'), e text OPTIONS (column ':error')";
like(read_file('a.jsonl', qq({"id": 1}\n\n{"id": "x"}\n{"id": \n7\n{"id": 5}\n), "on_bad_value 'null'", $sorted),
	qr/\A1\|1\|1\|\{"id":\ 1\}\|~\n
		~\|2\|3\|\{"id":\ "x"\}\|column\ "id":\ .*\n
		~\|3\|4\|\{"id":\|invalid\ JSON.*\n
		~\|4\|5\|7\|.*no\ JSON\ object\n
		5\|5\|6\|.*\|~\z/x,
	'on_bad_value shows bad lines of JSON with their places and faults');
is($lake->outcome('SELECT n FROM arrived WHERE e IS NOT NULL'), "2\n3\n4", '... whichever columns the query reads');
like(read_file('a.jsonl', qq($_\n{"id": 9}\noops\n), "on_bad_value 'null'", 'id int'), qr/^9\n~\z/m,
	"a first line $_ does not change the layout")
	for '{"items": [{"x": 1}]}', '[]', '{', '{"id": 1}{"id": 2}';
like(read_file('a.csv', qq(id,x\n1,"a\r\nb"\n2,3,4\n3,5" x\ny,\n5,\n), "on_bad_value 'null'", $sorted),
	qr/\A1\|1\|2\|1,"a\r\nb"\|~\n
		~\|2\|4\|2,3,4\|record\ has\ 3.*\n
		~\|3\|5\|3,5"\ x\|.*quote.*\n
		~\|4\|6\|y,\|column.*\n
		5\|5\|7\|5,\|~\z/x,
	'... and those of CSV');
{
	my @warnings;
	local $SIG{__WARN__} = sub { push @warnings, @_ };
	local $db->{PrintWarn} = 1;
	$lake->outcome($_) for 'SELECT id FROM arrived', 'SELECT id, e FROM arrived';
	like("@warnings", qr/\AWARNING: +3 records .*record 2, line 4(?!.*WARNING)/s,
		'a query that does not see the faults gets one warning');
	@warnings = ();
	$db->do('CREATE TABLE kept AS SELECT 1 AS id; UPDATE kept SET id = arrived.id FROM arrived WHERE n = 2');
	like("@warnings", qr/had faults/, '... also if a row mark needs the whole row');
}
$db->do("ALTER SERVER lake OPTIONS (max_response_size '64kB')");
like(read_file($_->[0], $_->[1] . 'x' x 1_000_000), qr/^54000 .*max_response_size/, "a record of $_->[0] has a limit")
	for [ 'a.json', '{"a":"' ], [ 'a.csv', qq(id\n") ];
$db->do('ALTER SERVER lake OPTIONS (DROP max_response_size)');

# ---- random text across the boundaries of buffers ----

my @pieces = ('a', ' ', ',', '"', '\\', "\n", "\r\n", "\r", "\t", 'é', '漱', '😀', '{', ']', '\\.', 'x' x 300);
my @texts = map { join '', map { $pieces[ rand @pieces ] } 0 .. rand 12 }
	1 .. how_many('HTABLE_TEST_ROUNDS', 6000, 60_000);
my $wanted = utf8_of(join "\n", map { "$_|$texts[$_]" } 0 .. $#texts);
my $coder = JSON::PP->new->allow_nonref;
my @records = map { qq({"id":$_,"name":) . $coder->ascii($_ % 2)->encode($texts[$_]) . '}' } 0 .. $#texts;
my %large = (
	'a.csv' => join('', "id,name\r\n", map { qq($_,") . $texts[$_] =~ s/"/""/gr . qq("\r\n) } 0 .. $#texts),
	'a.jsonl' => join("\r\n", @records), 'a.json' => '[' . join(",\n", @records) . ']');
for my $name (sort keys %large)
{
	ok(read_file($name, utf8_of($large{$name}), '', 'id int, name text') eq $wanted,
		"$name: random text is read as it was written");
	ok(read_file("$name.gz", gz(encode('UTF-16', $large{$name})), '', 'id int, name text') eq $wanted,
		'... also as compressed UTF-16');
}

$db->disconnect;
$t->finish;
done_testing();
