# csv_forms.pl - CSV files with titles, other delimiters and local notations give the rows of the clean file.
# That holds for declared and imported tables, and whatever stays ambiguous gets an error that names an option.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest qw(how_many);
use List::Util qw(shuffle);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('csv_forms');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
$db->do("SET datestyle = 'ISO'; SET client_min_messages = notice");

my $options_of_table = q(SELECT array_to_string(ftoptions[2:], ' ') FROM pg_foreign_table);

# Returns the rows or the error of a query, and then its notices and warnings, in one line.
sub told
{
	my ($query) = @_;
	my @messages;
	local $SIG{__WARN__} = sub { push @messages, grep { !/does not exist, skipping/ } @_ };
	local $db->{PrintWarn} = 1;
	my $outcome = $lake->outcome("DROP FOREIGN TABLE IF EXISTS arrived; $query");
	return join(' ', $outcome, @messages) =~ s/\n(?: (?=WARNING))?/ /gr =~ s/ +\z//r;
}

# These two read a file, or with a hash of files their directory.
sub path_of
{
	my ($content) = @_;
	return $lake->put('a.csv', $content) if !ref $content;
	my $directory = 'many' . int rand 1e9;
	$lake->put("$directory/$_.csv", $content->{$_}) for keys %$content;
	return "$directory/*.csv";
}

sub declared
{
	my ($content, $columns, $options) = @_;
	return told("CREATE FOREIGN TABLE arrived ($columns) SERVER lake OPTIONS (path '" . path_of($content) . "'"
		. ($options ? ", $options" : '') . '); TABLE arrived');
}

sub imported
{
	my ($content, $options, $query) = @_;
	return told("IMPORT FOREIGN SCHEMA arrived FROM SERVER lake INTO public OPTIONS (path '" . path_of($content) . "'"
		. ($options ? ", $options" : '') . '); ' . ($query // 'TABLE arrived'));
}

# ---- each form, alone and combined ----

my $columns = 'id bigint, name text, price numeric, day date';
my @records = ([ 1, 'Lamp', '19.25', '2024-02-01' ], [ 2, 'Shelf; oak, "tall" | wide', '1.234', undef ],
	[ 3, undef, '7', '1999-12-31' ], [ 4, ' Desk, low', '-0.5', '2024-01-02' ]);
my $clean = join ' ', map { join '|', map { $_ // '~' } @$_ } @records;

# The values that each trait of a file can have.  The first is that of the clean file.
my %traits = (
	delimiter => [ ',', ';', "\t", '|' ],
	above => [ '', 'title', 'padded title', 'title with commas', 'title and blank line', 'title in column B',
		'comments', 'comment with names', 'metadata', 'two-row header' ],
	sep => [ '', 'sep=' ],
	blanks => [ '', 'after', 'around' ],
	empty_rows => [ 0, 1 ],
	decimal => [ '.', ',' ],
	numbers => [ 'plain', 'exponent', "spreadsheet's exponent", 'no zero', 'padded' ],
	dates => [ 'ymd', 'dmy', 'mdy' ],
	line_end => [ "\n", "\r\n" ],
	mark => [ '', "\xEF\xBB\xBF" ]);

sub file_with
{
	my %form = ((map { $_ => $traits{$_}[0] } keys %traits), @_);
	my $d = $form{delimiter};
	my $between = { '' => $d, after => "$d ", around => " $d " }->{ $form{blanks} };
	my $line = sub { join $between, map { !defined ? '' : /["\Q$d\E]|^ / ? '"' . s/"/""/gr . '"' : $_ } @_ };
	my $date = sub {
		my ($year, $month, $day) = split /-/, $_[0];
		return { ymd => $_[0], dmy => "$day.$month.$year", mdy => sprintf '%d/%d/%d', $month, $day, $year }
			->{ $form{dates} };
	};
	my $number = sub {
		my ($plain) = @_;
		my $digits = length($plain =~ s/^-?0?\.?|\.//gr);
		my %written = (
			'plain' => $plain,
			'exponent' => sprintf('%.*e', $digits - 1, $plain),
			"spreadsheet's exponent" => sprintf('%.*E', $digits - 1, $plain),
			'no zero' => $plain =~ s/\b0\././r,
			'padded' => "$plain  ");
		# Only plain numbers show a decimal comma to a declared table.
		return $form{decimal} eq '.' ? $written{ $form{numbers} } : $plain =~ tr/./,/r;
	};
	my %above = (
		'' => [],
		'title' => ['Sales "2026'],
		'padded title' => [ "Sales 2026$d$d$d", "$d$d$d" ],
		'title with commas' => ['Sales, all shops'],
		'title and blank line' => [ 'Sales', '' ],
		'title in column B' => ["${d}Sales$d$d"],
		'comments' => [ '# exported', '#', "#a${d}b${d}c${d}d" ],
		'comment with names' => ['# columns: id, name, price, day'],
		'metadata' => [ "Report${d}Sales", "Created${d}2026-01-01", '' ],
		'two-row header' => ["Item$d${d}Sale$d"]);
	my @empty = $form{empty_rows} ? ($between x 3) : ();
	return $form{mark} . join '', map { "$_$form{line_end}" } $form{sep} ? "sep=$d" : (), @{ $above{ $form{above} } },
		$line->(qw(id name price day)),
		map { ($line->(@$_[ 0, 1 ], $number->($_->[2]), $_->[3] && $date->($_->[3])), @empty) } @records;
}

# Returns what a form must give.  Empty rows may be rows of NULLs, so the import and the scan each warn of them.
sub expected
{
	my ($statements, %form) = @_;
	my $warning = ' WARNING:  empty rows of file "a.csv" may have been misread DETAIL:  Lines of only delimiters and'
		. " blanks are skipped. HINT:  To read them as rows, set the option null ''.";
	return $clean . ($form{empty_rows} ? $warning x $statements : '');
}

# Text would show the same rows, but has no abs and no isfinite.
my $typed_rows = 'SELECT * FROM arrived WHERE abs(id) + abs(price) > 0 AND isfinite(day) IS NOT FALSE';

for my $trait (sort keys %traits)
{
	for my $value (@{ $traits{$trait} })
	{
		my $shown = $value =~ s/([^ -~])/sprintf '\\x%02x', ord $1/ger;
		my %form = ($trait => $value);
		is(declared(file_with(%form), $columns), expected(1, %form), "declared, $trait '$shown'");
		is(imported(file_with(%form), '', $typed_rows), expected(2, %form), "imported, $trait '$shown'");
	}
}
my @wrong;
for (1 .. how_many('HTABLE_TEST_ROUNDS', 300, 5000))
{
	my %form = map { $_ => (shuffle @{ $traits{$_} })[0] } sort keys %traits;
	# Only plain numbers prove the header below a comment that is as wide.
	$form{numbers} = 'plain' if $form{above} eq 'comments';
	my $file = file_with(%form);
	my @got = (declared($file, $columns), imported($file, '', $typed_rows));
	push @wrong, map { "$file gives $got[$_]" } grep { $got[$_] ne expected($_ + 1, %form) } 0, 1;
}
is($wrong[0], undef, 'random combinations give the clean rows, both declared and imported');

# ---- the declaration ----

is(imported(file_with(), '', $options_of_table), '', 'a clean file needs no option');
is(imported(file_with(delimiter => ';', sep => 1, above => 'padded title', decimal => ',', dates => 'dmy'), '',
		$options_of_table),
	'decimal_separator=, date_order=dmy delimiter=; skip_lines=3', 'IMPORT declares the options that it has found');
my %mixed = (1 => "id,name\n1,a\n", 2 => "Title\nid;name\n2;b\n");
is(imported(\%mixed) . imported(\%mixed, '', $options_of_table), '1|a 2|b', '... and leaves them out if files differ');
is(imported("at;n\n1/13/2024 1:05 PM;1\n"), '2024-01-13 13:05:00|1', 'a local date may have a time of day');
my $names = q(SELECT attname FROM pg_attribute WHERE attrelid = 'arrived'::regclass AND attnum > 0 ORDER BY attnum);
is(imported({ 1 => "ID,Name\n1,a\n", 2 => "id,name\nx,b\n" }, $_), '1|a x|b',
	'names in another letter case are one column')
	for '', "case 'lower'";
is(imported({ 1 => "ID\n1\n", 2 => "id,ID\n2,3\n" }, '', $names), 'ID id', '... unless a record has both');

# ---- what was right stays as it was ----

my $two = 'id text, name text';
for (
	[ 'other delimiters in the values', "id,name\n1;2;3,a|b|c\n4;5;6,d|e|f\n", '1;2;3|a|b|c 4;5;6|d|e|f' ],
	[ 'a value that begins with #', "id,name\n#1,a\n#2,b\n", '#1|a #2|b' ],
	[ "the columns' names as values", "id,name\nname,id\n1,2\n", 'name|id 1|2' ],
	[ 'blanks that the header lacks', "id,name\nx, a\ny, b\n", 'x| a y| b' ],
	[ 'a second blank', "id, name\nx,  a\ny,b\n", 'x| a y|b' ],
	[ 'empty strings in quotes', qq(id,name\n"",""\n), '|' ],
	[ 'empty rows with the option null', "id,name\n,\n", '~|~', q("null" '') ],
	[ 'empty rows below a header that must match', "id,name\n,\n", '~|~', "header 'match'" ],
	[ 'empty rows without a header', "x,a\n,\n", 'x|a ~|~', "header 'off'" ])
{
	my ($what, $file, $rows, $options) = @$_;
	is(declared($file, $two, $options) . ' and ' . imported($file, $options), "$rows and $rows", "data: $what");
}
is(imported($_->[0], '', $names), $_->[1], "the header $_->[1] stays")
	for [ "#,name\n1,a\n", '# name' ], [ "# id,name\nx,a\ny,b\n", '# id name' ], [ "a, b\nx,y\n", 'a b' ];
is(imported($_->[0]), $_->[1], "pandas' index is no title")
	for [ ",a\nx,y\n", 'x|y' ], [ ",a\nx,y\nz,1\n", 'x|y z|1' ],
	[ ",name,size\na,Ann,XL\nb,Bob,38\n", 'a|Ann|XL b|Bob|38' ];
is(imported(qq(price,sizes\n1.250,"38,40"\n2.125,"40,42"\n)) =~ s/ NOTICE.*//r, '1.250|38,40 2.125|40,42',
	'a quoted list is no decimal comma beside points');
is(declared("sep=;\n", 'line text', "header 'off'"), 'sep=;', 'a table of whole lines shows all lines');
is(declared("id\n1\n" . "2\n" x 100 . "\xFF\n" . "3\n" x 100, 'id int') =~ /line (\d+)/ && $1, 103,
	'an invalid byte is reported in its line');
is($lake->outcome('CREATE FOREIGN TABLE first (id int) SERVER lake OPTIONS (path \'a.csv\'); TABLE first LIMIT 1'), 1,
	'... and only when the scan reaches it');

# ---- what is ambiguous gets a message ----

my $numbers = 'id int, price numeric, day date';
for (
	[ 'records above the header', "1,2,\n3,4,2024-01-01\nid,price,day\n5,6,\n", qr/^22P04 .*line 3.*skip_lines '2'/ ],
	[ 'sparse records above the header', "1,,\nid,price,day\n5,6,\n", qr/^22P04 .*skip_lines '1'/ ],
	[ 'text above the header', "a,,b\nid,price,day\n5,6,\n", qr/^22P04 .*skip_lines '1'/ ],
	[ 'a comma that may separate thousands', "id;price;day\n1;1,234;\n", qr/^22P02 .*decimal_separator/ ],
	[ 'a comma and a point', "id;price;day\n1;1,5;\n2;2.5;\n", qr/^22P02 .*decimal_separator/ ],
	[ 'thousands beside a decimal comma', "id;price;day\n1;1.234;\n2;2,5;\n", qr/^22P02 .*"1.234" has a point/ ],
	[ 'days up to 12', "id,price,day\n1,1,01/02/2024\n", qr/^22007 .*date_order/ ],
	[ 'both orders of dates', "id,price,day\n1,1,13/02/2024\n2,2,02/13/2024\n", qr/^22007 .*date_order/ ])
{
	like(declared($_->[1], $numbers), $_->[2], "declared: $_->[0]");
}
like(declared({ 1 => "day\n13/02/2024\n", 2 => "day\n01/02/2024\n" }, 'day date'), qr/^22007 .*2\.csv/,
	"one file's date order does not apply to the next");
for (
	[ 'a comma that may separate thousands', "id;price\n1;1,234\n", qr/^1\|1,234 NOTICE.*decimal_separator/ ],
	[ 'days up to 12', "id,day\n1,01/02/2024\n", qr{^1\|01/02/2024 NOTICE.*date_order} ],
	[ 'a title or a column of lists', "tags\na;b\nc;d\n", qr/^22P04 .*skip_lines '1' and delimiter ';'/ ],
	[ 'two delimiters that fit', "id;name;price, net\n1;Lamp;19,25\n", qr/^22P04 .*delimiter ',' or ';'/ ],
	[ 'a header of years below a title', "Sales,,\ncountry,2025,2026\nDE,1,2\n", qr/^22P04 .*skip_lines/ ],
	[ 'a title above text', "Sales,,\na,b,c\nx,y,z\n", qr/^22P04 .*skip_lines '0'.*skip_lines '1'/ ],
	[ 'a last field without a name', "a,b,\nx,y,z\nu,2,\n", qr/^22P04 .*without a name.*skip_lines '0'/ ],
	[ 'a header that lacks a name', "a,b\nx,y,z\nu,v,3\n", qr/^22P04 .*has 3 fields(?!.*line 2, set)/ ])
{
	like(imported($_->[1]), $_->[2], "imported: $_->[0]");
}

# ---- a hint leads to the rows ----

for ([ 'int', 'NA', 1 ], [ 'numeric', '#N/A', 1 ], [ 'date', 'NULL', '2024-01-01' ], [ 'boolean', 'None', 1 ])
{
	my ($type, $word, $value) = @$_;
	my @table = ("id,v\n1,$value\n2,$word\n", "v $type");
	my ($option) = declared(@table) =~ /^22... .*set the option (null '.*?')/;
	is(declared(@table, $option), "$value ~", "$word in a column of type $type");
}
is(declared("id,v\n1,NA\n", 'v text'), 'NA', '... but text keeps such a word');
for ([ 'a delimiter behind each record', "a,b\nx,1,\ny,2,\n", 'x|1|~ y|2|~' ],
	[ 'a header that lacks a name', qq("a","b"\n"r","x",1\n"s","y",2\n), 'r|x|1 s|y|2' ])
{
	my ($what, $file, $rows) = @$_;
	my @options = imported($file) =~ /^22P04 .*set the options (header 'off') and (skip_lines '\d+')/;
	is(imported($file, join ', ', @options), $rows, $what);
}
my $labels = "Source,Bank,\n\nUpdated,2024-06-28,\n\ncountry,code,2021,2022,\nNorway,NOR,1,2,\nChile,CHL,3,4,\n";
my ($skip) = imported($labels) =~ /^22P04 .*is the header, set (skip_lines '\d+')/;
is(imported($labels, "$skip, header 'on'"), 'Norway|NOR|1|2 Chile|CHL|3|4', 'labels above a header of years');

# ---- the row labels of R and pandas ----

my @several_labels = (",,,label,n\neu,web,a,new,NaN\neu,shop,b,old,3\nus,web,c,new,4\n",
	",,label\neu,a,new\neu,b,old\nus,c,new\n");
is(imported(@$_[ 0, 1 ], 'SELECT count(column1) FROM arrived'), 3, 'every record follows ' . $_->[0] =~ s/\n.*//sr)
	for [qq("","score"\n"ann",NA\n"bob",7\n"cy",9\n)], [qq("";"name"\n"a";"x"\n"b";"y"\n"c";"z"\n)],
	map { [ $_, "skip_lines '0'" ] } @several_labels;
like(imported($_), qr/^22P04 .*skip_lines '0'.*"column2"/, 'a second field without a name needs an option')
	for @several_labels;
like(imported($_), qr/^22P04 .*skip_lines '1'/, 'a title in the last field needs an option')
	for map {",,Total\n$_\n1,a,2\n2,b,3\n"} 'id,name,n', 'id,name,NA';
like(imported(",,Printed by HR\nname,dept,city\nann,it,rome\n"), qr/^22P04 .*skip_lines '1'/,
	'... also above only text');
for my $labeled (map {"$_,low,high\n2025-03-01,1,2\n2025-03-02,3,4\n"} '', "\n", "Report\n\n", "# a\n# b\n")
{
	for my $file ($labeled, $labeled =~ tr/,/;/r, $labeled =~ tr/,/\t/r)
	{
		my ($header) = imported($file) =~ /^22P04 .* line \d, set the option (.*)\. CONTEXT/;
		is(imported($file, $header && $header =~ s/ and/,/r), '2025-03-01|1|2 2025-03-02|3|4',
			'row labels get a column');
	}
}
for (
	[ 'each field without a name gets a column', ",,n,\na,b,1,c\n", 'column1 column2 n column4', 'a|b|1|c' ],
	[ '... also if its first value comes late', ",n\n,1\na,2\n", 'column1 n', '~|1 a|2' ],
	[ '... or its name is taken', ",Column1\na,1\n", 'column1_2 Column1', 'a|1' ],
	[ '... but not if it has no values', 'id,n' . ',' x 2000 . "\n1,2" . ',' x 2000 . "\n", 'id n', '1|2' ])
{
	my ($what, $file, $columns, $rows) = @$_;
	is(imported($file, "skip_lines '0'", $names) . ': ' . imported($file, "skip_lines '0'"), "$columns: $rows", $what);
}
is(declared(",column1\na,1\n", 'column1 int'), 1, 'a field with the name column1 keeps its column');
is(imported({ 1 => ",a\nx,y\n", 2 => ",a,b\nu,v,w\n" }), 'x|y|~ u|v|w', 'files of only text share their row labels');

# ---- a guess is proved or refused ----

my $wide = "id,name,age\n" . "4,d,30\n" x 9;
for (
	[ 'an earlier header with records', "id,name\n1,a\n2,b\n3,c\n" ],
	[ 'one earlier record of text', "name,city\nAl,Rome\n\n" ],
	[ 'records of one field', "name\nAl\n" ],
	[ 'records without a header', "Al,20\nBo,25\n" ],
	[ 'a wider record', "a,b,c,d\n\n" ],
	[ 'records with another delimiter', "no;city\n1;Rome\n" ],
	[ 'a record that begins with #', "#1,a,20\n" ],
	[ 'many lines', "Al\n" x 6 ])
{
	my ($what, $above) = @$_;
	like($_, qr/^22P04 .*skip_lines '/, "not dropped silently: $what")
		for declared($above . $wide, 'id int, age int'), imported($above . $wide);
}
is(declared("id,name\n1,a\nid,name,age\n4,d,30\n", 'id int, age int', "skip_lines '2'"), '4|30',
	'skip_lines settles the header');
for ("#name,city,age\nAl,Rome,NA\nBo,Oslo,30\n", "name, city, zip\nAl,London,SW1\nBo,Oslo,1234\n",
	"note\nfirst\n\ncall back; urgent\n", "note\na;b\n1;2\n")
{
	like(imported($_), qr/^22P04 .*skip_lines '0'/, 'a header that could be a title is refused');
	like(imported($_, "skip_lines '0'", 'SELECT count(*) FROM arrived'), qr/^2\b(?!.*skip_lines)/,
		'... and can be kept');
}
like(imported("# people\n#name,city,age\nAl,Rome,NA\nBo,Oslo,30\n"), qr/^22P04 .*skip_lines/,
	'... also below a comment');
is(imported("Sales 2026\nid;name\n1;a\n2;b\n"), '1|a 2|b', 'a phrase above a regular table is a title');
like(imported(qq(Rent,"1,234.50"\nFood,7\n)), qr/^22P04 .*header 'off'/, 'a record is not taken as the header');
like(imported("a,a\nb,c\n"), qr/^42702 .*skip_lines '1' only if/, 'repeated names may be a record');

is(imported("# a\n# b\n# c\n# d\nid,level\n1,20\n", '', $options_of_table), '', 'IMPORT does not count comments');
like(imported("sep=;\n1;a\n", "header 'off'", $options_of_table), qr/delimiter=;\z/, '... or sep= above records');
like(declared("# a\nid,name\n2,b\n", $two, "skip_lines '4'"), qr/^22P04 .*"skip_lines" skips the whole file/,
	'a file does not vanish silently');
is(declared('', $two, "skip_lines '4'") . declared("id,name\n", $two, "skip_lines '1', header 'off'"), '',
	'... but may have no records');

my $bank = "Rent;-500,00\nFood;-7,50\n";
like($_, qr/^22P04 .*option delimiter ';'/, 'without a header, a second delimiter that fits is refused')
	for imported($bank, "header 'off'", 'SELECT'), imported("x\n$bank", "header 'off', skip_lines '1'", 'SELECT'),
	declared($bank, $two, "header 'off'");
is(imported($bank, "header 'off', delimiter ';'"), 'Rent|-500.00 Food|-7.50', '... unless one is given');
is(imported(qq(1,"a;b"\n), "header 'off'"), '1|a;b', '... or quoted');
like($_, qr/^22P04 .*HINT: Set the option delimiter ';'/, 'a quote beside another delimiter names that')
	for declared(qq("a";"b"\n), $two), imported(qq("a";"b"\n"c"\n), "header 'off'");

like(declared($_, $two), qr/^1\|a WARNING(?!.*WARNING).*option null ''/, 'rows of NULLs or blanks are announced once')
	for "id,name\n,\n,\n1,a\n", "id,name\n1,a\n,\n", "id,name\n , \n1,a\n";
is(declared("id,name\n\n,,,\n1,a\n\n", $two), '1|a', '... unlike lines that cannot be records');
like(declared("id\n\n1\n", 'id int'), qr/^1 WARNING.*quote ''.*option null/, 'a blank line of one column is announced');
is(declared("id\n\n1\n", 'id int', "quote ''") . ' ' . declared("id\n\\N\n\n", 'id int', q("null" '\N')), '~ 1 ~',
	'... and both remedies work');

# Returns a file with a field "n" that has the given values.
sub amounts
{
	my ($delimiter, @values) = @_;
	return join '', map { "x$delimiter" . (/\Q$delimiter/ ? qq("$_") : $_) . "\n" } 'n', @values;
}

my $refused = qr/^22P04 .*option decimal_separator/;
for my $d (',', "\t")
{
	like(imported(amounts($d, '1,3', 2, '1,10')), $refused, 'lists are not imported as numbers');
	like(declared(amounts($d, @$_), 'n numeric'), $refused, 'a typing error proves no decimal comma')
		for [ '12,500', '2,50' ], [ '2,50', '3,10', ('-12,500') x 3 ], [ '2,50', (7) x 20_000, '12,500' ];
}
is(imported(amounts(',', '1,3', '1,10'), "decimal_separator '.'"), 'x|1,3 x|1,10', 'decimal_separator keeps lists');
is(declared(amounts(',', '12,500'), 'n numeric', "decimal_separator ','"), '12.500', '... and settles a fraction');
is(imported(amounts(',', '-19,25', '1200,00')), 'x|-19.25 x|1200.00', "a bank's amounts prove the decimal comma");
like(declared(amounts(';', '1.200', 950), 'n numeric'), $refused, 'semicolons put a decimal point in doubt');
is(declared(amounts(',', '1.200', 950), 'n numeric'), '1.200 950', '... but commas do not');
for my $d (';', "\t")
{
	like(declared({ $_ => amounts($d, '19,25'), 2 => amounts($d, '1.200') }, 'n float8'), $refused,
		"another file's decimal comma puts a point in doubt")
		for 1, 3;
}
my %both = (1 => amounts('|', ('19,25') x 50_000), 2 => amounts('|', ('1.200') x 50_000));
my $declare = "CREATE FOREIGN TABLE arrived (n numeric) SERVER lake OPTIONS (path '" . path_of(\%both) . "')";
like(told("$declare; ANALYZE arrived; SELECT"), $refused, '... also in ANALYZE');
like(told("$declare; SET LOCAL parallel_setup_cost = 0; SET LOCAL min_parallel_table_scan_size = 0;"
		. " SET LOCAL parallel_leader_participation = off; EXPLAIN ANALYZE SELECT sum(n) FROM arrived"),
	qr/$refused.*parallel worker/, '... and among parallel workers');

# ---- thousands separators ----

$db->do('CREATE DOMAIN amount AS numeric CHECK (VALUE <> 0)');
for ([ ',', ',', '.' ], [ ';', '.', ',' ], [ ';', "'", '.' ], map { [ ';', $_, ',' ] } ' ', "\xC2\xA0", "\xE2\x80\xAF")
{
	my ($d, $thousands, $decimal) = @$_;
	my $file = sub { amounts($d, map { s/\./$decimal/r =~ s/_/$thousands/gr } @_) };
	my $fractions = $file->('19.25', '12_500', '-1_234.5', '+1_020_450.75');
	my $rows = '19.25 12500 -1234.5 1020450.75';
	is(declared($fractions, "n $_"), $rows, "$_ reads thousands separated by 0x" . unpack 'H*', $thousands)
		for qw(numeric float8 amount);
	is(declared($file->(950, '1_200', '-1_020_450'), 'n int'), '950 1200 -1020450', '... and so does integer');
	is(declared($file->('1_200', '2.5'), 'n numeric', "decimal_separator '$decimal'"), '1200 2.5',
		'... and a table whose option the file confirms');
	is(imported($fractions, '', 'SELECT +n FROM arrived'), $rows, '... and an imported table');
}
like(declared(amounts(',', (7) x 20_000, '1,234.50', '1,200'), 'n numeric'), qr/ 1234.50 1200\z/,
	'a late proof counts for the following values');
like(declared(amounts(',', '1,234.50', $_), 'n numeric'), qr/^22P02 /, "$_ is no number beside 1,234.50")
	for '1,2,3', '1,23.5', '1234,567.5', '0,123.5', '1,234 567', '1,234,5', '1,234.', '1.234,50', '2,50';
like(declared(amounts(',', '1,234', '19.25'), 'n numeric'), qr/^22P02 /, 'unproven thousands are refused');
like(declared(amounts("\t", qw(1.250 2.375 1.250.375)), 'n numeric', "on_bad_value 'null'"),
	$refused, 'one typing error does not turn fractions into thousands');
like(declared(amounts("\t", '1,250', '2,375', '1,250,375'), 'n numeric'), $refused, '... or thousands into fractions');
like(declared(amounts(';', '1,250', '2,50', '1.250'), 'n numeric', "decimal_separator ','"), $refused,
	'... also with the option');
for my $d (',', "\t")
{
	my $file = qq(qty${d}amount\n1.200$d"1.234,50"\n2.500$d"2.000,00"\n);
	like(declared($file, 'qty numeric'), $refused, 'an undeclared field that contradicts the point is refused');
	my $is_advised = imported($file) =~ /NOTICE.*import with the option decimal_separator/;
	is(imported($file, $is_advised ? "decimal_separator ','" : '', 'SELECT +qty FROM arrived'), '1200 2500',
		"... and in an import it proves the thousands, at the latest with the notice's advice");
}
like(declared("n;note\n1,250;1,234.50\n", 'n numeric, note text'), qr/^22P02 /, 'text alone proves no thousands');
is(declared("n;total\n1.200;1.200.000\n", 'n int', "decimal_separator ','"), 1200, '... but confirms the option');

# ---- an import declares numbers ----

my $greatest = 'SELECT pg_typeof(max(n)), max(n) FROM arrived';
for (
	[ ',', [qw(9.875 21.375 104.250)], 'numeric|104.250' ], [ "\t", [qw(9.875 104.250)], 'numeric|104.250' ],
	[ ',', [qw(98000 1e+05 210000)], 'numeric|210000' ], [ ',', [qw(9.5 1e-05 .25 10.5)], 'numeric|10.5' ],
	[ ',', [qw(9.5 1.00E+05)], 'numeric|100000' ], [ ',', [qw(9 6.02E+23)], 'numeric|602' . '0' x 21 ],
	[ ',', [qw(9.5 1e5 7.)], 'numeric|100000' ], [ ',', [qw(-9 +10)], 'bigint|10' ],
	[ ',', [qw(9 10 -inf)], 'numeric|10' ], [ ',', [qw(9 NaN)], 'numeric|NaN' ], [ ',', [ '  9', ' 10' ], 'bigint|10' ],
	[ ';', [ '9,5', '1,05E+01' ], 'numeric|10.5' ], [ ';', [ 950, '1 200' ], 'numeric|1200' ],
	[ ',', [ 950, '1,020,450', '2,300,000' ], 'numeric|2300000' ], [ ';', [ '950,5', '1.234,50' ], 'numeric|1234.50' ])
{
	my ($d, $values, $expected) = @$_;
	is(imported(amounts($d, @$values), '', $greatest), $expected, "@$values are numbers");
}
is(imported("a;n\n0,5;9,875\n1,5;104,250\n", '', $greatest), 'numeric|104.250', 'another field proves a decimal comma');
is(imported("a;n\n0.5;9.875\n1.5;104\n", '', $greatest), 'numeric|104', '... or point');
is(imported(qq(n,a\n"1,200","1,234.50"\n950,7\n), '', $greatest), 'numeric|1200', '... or thousands');
like(imported("n,a\n12.500,1.200.000\n1.200,950.000\n", '', $greatest), qr/^text\|/,
	'thousands in another field make such values doubtful');
is(imported(amounts(',', 950, '1.200'), "decimal_separator '.'", $greatest), 'numeric|950', '... as does the option');
like(imported(amounts($_, 950, '1.200', '12.500')), $refused, 'whole numbers among values like 1.200 need it')
	for ',', "\t";
is(imported(amounts(',', 950, '1.200'), "decimal_separator ','"), 'x|950 x|1.200', '... and can stay text');
is(imported("$_,b\n1,2\n", '', $names), "$_ b", "$_ is still a name") for qw(Inf NaN 1. +1 1e5 1e-05);
like(imported("1.5e+03,2.5e+03\n3.5e+03,4.5e+03\n"), qr/^22P04 .*header 'off'/, '... unlike a number of NumPy');
like(imported({ 1 => "ann,+491\nbob,+492\n", 2 => "cy,+493\ndi,+494\n" }), qr/^22P04 .*header 'off'/,
	'phone numbers prove no header');

for my $codes ([qw(12E3 45E1)], [qw(123456 12e345)], [qw(+4930123 +6281234)], [qw(1. 2.)], [qw(Nan Inf)])
{
	is(imported(amounts(',', @$codes), '', 'SELECT n || NULL, n FROM arrived'), join(' ', map {"~|$_"} @$codes),
		"@$codes stay as they are written");
}
for (
	[ ',', [qw(3.17101E+15 1)], 'rounded' ], [ ',', [qw(8.96211E+19 1)], 'rounded' ],
	[ ',', [qw(192.168.100.200 10.100.200.150)], 'addresses' ],
	[ ',', [ '255,255,255', '128,128,128' ], 'lists' ],
	[ ';', [ '612 345 678', '699 111 222' ], 'codes' ], [ ';', [qw(1.200 15)], 'decimal_separator' ],
	[ ',', [ '1,200', 15 ], 'decimal_separator' ], [ ',', [ '(7.5)', 1 ], '"(7.5)"' ], [ ',', [qw(1 7.5-)], '"7.5-"' ],
	[ ',', [ 1, ' ' ], 'option "null"' ], [ ',', [ '1,200', (7) x 20_000, '1,234.50' ], 'thousands separators' ])
{
	my ($d, $values, $cause) = @$_;
	like(imported(amounts($d, @$values), '', 'SELECT pg_typeof(min(n)), count(n) FROM arrived'),
		qr/^text\|${\ scalar @$values} NOTICE.*\Q$cause/, "a notice says why $values->[0] $values->[-1] are text");
}
like(imported({ 1 => amounts(',', '1,234.50'), 2 => amounts(',', '1,200') }), qr/^x\|1,234.50 x\|1,200 NOTICE/,
	"one file's proof makes no column that the next file would fail");
like(imported(qq(n,m\n9.875,"1,200"\n104.250,7\n), '', $greatest), qr/^numeric\|104.250 NOTICE:  field "m"/,
	'a doubtful field does not make another one text');
is(imported("x,9.875\ny,104.250\n", "header 'off'", 'SELECT max(column2) FROM arrived'), '104.250',
	'numbers need no header');

# ---- what COPY writes ----

sub one_of { return $_[ rand @_ ] }

my @plain = (sub { int rand 1000 }, sub { sprintf '%.3f', rand 20 }, sub { one_of(qw(Al Rome NA), 'two words') });
my @awkward = (
	sub { one_of(undef, undef, ' ', '  ', ' a', 'b ') },
	sub { one_of('#', '#1', '# note', 'a, b', 'say "hi"', "two\nlines") },
	sub { one_of('a;b', 'call back; urgent', '1;2', ';', 'x|y', '3|4') },
	sub { join ',', map { one_of(1, 3, 10, 250, -2) } 0 .. rand 2.2 });
my (@silent, @noisy);

# Returns whether a plain file has a field of numbers like 950 and 1.200, and no field of numbers with one like 0.125.
sub may_have_thousands
{
	my (undef, @records) = map { [ split /,/ ] } split /\n/, $_[0];
	my @fields;
	for my $record (@records)
	{
		$fields[$_] .= " $record->[$_] " for 0 .. $#$record;
	}
	my @numbers = grep { !/[a-z]/i } @fields;
	return grep({ /\./ && / \d+ / } @numbers) && !grep { / 0\./ } @numbers;
}

for my $round (1 .. how_many('HTABLE_TEST_ROUNDS', 300, 5000))
{
	my $is_plain = $round % 5 == 0;
	my @kinds = (@plain, $is_plain ? () : @awkward);
	my @names = map { ($is_plain ? 'c' : one_of('c', 'c', '#c', '# c', 'my c')) . $_ } 0 .. rand 4;
	my @usual = map { one_of(@kinds) } @names;
	my $declaration = join ', ', map { qq("$_" text) } @names;
	my $values = join ', ',
		map { '(' . join(', ', map { $db->quote((rand() > 0.3 ? $_ : one_of(@kinds))->()) } @usual) . ')' } 0 .. rand 6;
	my $query = "SELECT * FROM (VALUES $values) v (" . join(', ', map { qq("$_") } @names) . ')';
	my ($file, $line) = ('', '');
	$db->do("COPY ($query) TO STDOUT CSV HEADER");
	$file .= $line while $db->pg_getcopydata($line) >= 0;
	my $rows = told($query);
	for my $got (grep { $_ ne $rows } declared($file, $declaration), imported($file))
	{
		push @noisy, "$file gives $got" if $is_plain && !(may_have_thousands($file) && $got =~ $refused);
		push @silent, "$file gives $got" if $got =~ s/ *NOTICE.*//r ne $rows
			&& $got !~ /(?:WARNING:\ +empty\ rows|ERROR).*option\ "?
				(?:null|skip_lines|delimiter|decimal_separator|header)\b/x;
	}
}
is($silent[0], undef, "COPY's random tables read back equal, or a message names the option");
is($noisy[0], undef, '... and plain ones give no message');

# ---- damaged files ----

my @pieces = (',', ';', "\t", '|', '"', '""', ' ', '#', "\n", "\r", 'sep=', 'id', 'day', '1', '13.01.2024', '-', '\\');
my @unclear = grep { declared($_, $numbers) =~ /^XX/ || imported($_) =~ /^XX/ }
	map { join '', map { $pieces[ rand @pieces ] } 0 .. rand 30 } 1 .. how_many('HTABLE_TEST_ROUNDS', 300, 5000);
is($unclear[0], undef, 'random text gives rows or an ordinary error');
ok($db->ping, '... and leaves the session usable');
$db->do("ALTER SERVER lake OPTIONS (max_response_size '64kB')");
like(declared(qq(id,name\n1,"open\n) . "2,b\n" x 500_000, $two), qr/^54000 .*quoted field has no end/,
	'the limit on records names an unclosed quote');

$db->disconnect;
$t->finish;
done_testing();
