# csv_forms.pl - CSV files with titles, other delimiters and local notations give the rows of the clean file.
# That holds for declared and imported tables, and whatever stays ambiguous gets a message that names an option.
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
	return join(' ', $outcome, @messages) =~ s/\n/ /gr =~ s/ +\z//r;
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
		map { ($line->(@$_[ 0, 1 ], $_->[2] =~ s/\./$form{decimal}/r, $_->[3] && $date->($_->[3])), @empty) } @records;
}

for my $trait (sort keys %traits)
{
	for my $value (@{ $traits{$trait} })
	{
		my $shown = $value =~ s/([^ -~])/sprintf '\\x%02x', ord $1/ger;
		is(declared(file_with($trait => $value), $columns), $clean, "declared, $trait '$shown'");
		is(imported(file_with($trait => $value)), $clean, "imported, $trait '$shown'");
	}
}
my @wrong;
for (1 .. how_many('HTABLE_TEST_ROUNDS', 300, 5000))
{
	my $file = file_with(map { $_ => (shuffle @{ $traits{$_} })[0] } sort keys %traits);
	push @wrong, map { "$file gives $_" } grep { $_ ne $clean } declared($file, $columns), imported($file);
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
is(imported($_->[0]), "$_->[1] NOTICE:  a field without a name gets no column", "pandas' index is no title")
	for [ ",a\nx,y\n", 'y' ], [ ",a\nx,y\nz,1\n", 'y 1' ], [ ",name,size\na,Ann,XL\nb,Bob,38\n", 'Ann|XL Bob|38' ];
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
	[ 'a title or a column of lists', "tags\na;b\nc;d\n", qr/^a;b c;d WARNING.*skip_lines '1' and delimiter ';'/ ],
	[ 'two delimiters that fit', "id;name;price, net\n1;Lamp;19,25\n", qr/WARNING.*delimiter ';'/ ],
	[ 'a header of years below a title', "Sales,,\ncountry,2025,2026\nDE,1,2\n", qr/WARNING.*skip_lines/ ],
	[ 'a title above text', "Sales,,\na,b,c\nx,y,z\n", qr/^x\|y\|z WARNING.*skip_lines '0'/ ],
	[ 'a last field without a name', "a,b,\nx,y,z\nu,2,\n", qr/^x\|y u\|2 WARNING/ ],
	[ 'a header that lacks a name', "a,b\nx,y,z\nu,v,3\n", qr/^22P04 .*has 3 fields(?!.*line 2, set)/ ])
{
	like(imported($_->[1]), $_->[2], "imported: $_->[0]");
}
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
