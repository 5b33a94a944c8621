# landing.pl - examples/pipeline/load.sql takes landing files as people save them: the same
# records give the same rows, whatever stands around them; what cannot be read
# without a guess is refused as a whole.
#
# The example itself is run, with its own sample.  Only the files come from a directory
# instead of HDFS; `./sandbox pipeline` has them there.
use strict;
use warnings;
use utf8;

use Encode qw(encode);
use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";
use JSON::PP;
use POSIX qw(strftime);
use Time::Local qw(timegm);
use Unicode::Normalize qw(NFD);

use HTableBulk;
use HTableTest;
use Test::More;

use constant BOM => "\x{FEFF}";
use constant CARDS => 200;			# Card numbers that each load uses in each city.

my $example = "$FindBin::RealBin/../../examples/pipeline";
my $t = HTableTest->begin('landing', bare => 1);
my $dir = File::Temp->newdir;
chmod 0755, $dir or die "$dir: $!\n";			# the server's own user reads it

sub content
{
	my ($name, $layer, $text) = @_;
	open my $file, defined $text ? '>' : '<', $name or die "$name: $!\n";
	binmode $file, $layer;
	return join '', readline $file unless defined $text;
	print $file $text;
	close $file or die "$name: $!\n";
}

# Runs psql with these arguments.  Returns all its output, and whether it failed.
sub psql
{
	my (@arguments) = @_;
	open my $out, '-|', 'sh', '-c', 'exec psql -X -q -d tap_landing "$@" 2>&1', 'psql', @arguments or die "psql: $!\n";
	my $said = join '', readline $out;
	close $out;
	return ($said, $? != 0);
}

# ---- the sample, in tables of HBase that are the test's own ----

system("$example/landing/make", $dir) == 0 or die "the sample was not made\n";
my @days = glob "$dir/day=*";
system('java', split(' ', $ENV{JAVA_OPTS} // ''), '-cp', $ENV{HBASE_CLASSPATH}, 'HTool', 'avro',
	"$example/landing/loans.avsc", "$days[0]/loans.jsonl", "$days[0]/loans.avro") == 0 or die "Avro was not written\n";
my $tables = content("$example/tables.sql", ':raw');
$tables =~ s/'(member|loan)'/"'" . $t->table($1) . "'"/ge;
content("$dir/tables.sql", ':raw', $tables);
my ($said, $failed) = psql('-v', "quorum=$ENV{HTABLE_QUORUM}", '-f', "$dir/tables.sql");
BAIL_OUT("tables.sql: $said") if $failed;

my $db = $t->connect;
my $loads = 0;

# Returns the text with $by added to each card number.  Each load has cards of its own, because HBase takes seconds to
# empty a table.
sub renumbered
{
	my ($text, $by) = @_;
	return $text =~ s/\b(bdo|jog|sub)-(\d{4})\b/sprintf '%s-%04d', $1, $2 + $by/ger;
}

sub run_load
{
	return psql('-v', "storage=file://$dir", '-v', 'staging=file://' . HTableBulk::root(), '-f',
		"$example/load.sql");
}

# Loads members.jsonl with this text.  Returns psql's output, and whether it failed.
sub load
{
	my ($text, $encoding) = @_;
	$loads++;
	content("$days[0]/members.jsonl", ':raw', encode($encoding // 'UTF-8', renumbered($text, CARDS * $loads)));
	return run_load();
}

# Returns the rows that the last load has written, with their original card numbers.
sub rows
{
	my $rows = $db->selectcol_arrayref('SELECT h::text FROM library.member_history h
		WHERE substr(id, 5)::int / $1::int = $2 ORDER BY id, at', undef, CARDS, $loads);
	return renumbered(join("\n", @$rows), -$loads * CARDS);
}

# Returns the line numbers of the bad records, or with 'number' their record numbers.
sub bad_lines
{
	my $column = $_[0] // 'line';
	return $db->selectrow_array("SELECT string_agg(${column}::text, ' ' ORDER BY number) FROM library.rejected_member"
		. ' WHERE landed = (SELECT max(modified) FROM library.htable_loaded_files)');
}

run_load();
is(join(' ', (run_load())[0] =~ /^ +(\d+) \| +(\d+)$/mg), '0 0 0 0 0 0', 'a second load reads no file');
my $of_all_days = rows();

my $clean = join '', map { content("$_/members.jsonl", ':encoding(UTF-8)') } @days;
unlink map { "$_/members.jsonl" } @days;
my @lines = split /\n/, $clean;
($said, $failed) = load($clean);
my $rows = rows();
ok(!$failed && $rows =~ /^\(bdo-0002,"2024[^"]*","Kartika Wibowo",Bandung,1983,/m, 'the clean file is loaded')
	or diag($said);
is(bad_lines(), '101 102 301 302', '... without its bad lines');
ok($rows eq $of_all_days, '... and gives the rows of the daily files');

# ---- the same records ----

my $json = JSON::PP->new->canonical;
my @records = grep { defined } map { my $line = $_; eval { $json->decode($line) } } @lines;

# is_same PROMISE TEXT [BAD [ENCODING]]: checks that TEXT loads the clean file's rows, and reports the lines BAD.
sub is_same
{
	my ($promise, $text, $bad, $encoding) = @_;
	my ($said, $failed) = load($text, $encoding);
	$said = '' unless $failed;
	my $got = $failed ? '' : rows();
	ok($got eq $rows, "the same rows: $promise") or diag($said, first_difference($got));
	is($failed ? undef : bad_lines($text =~ /\A\W?\[/ ? 'number' : 'line'), $bad // '101 102 301 302',
		'... and the bad lines by their numbers');
}

sub first_difference
{
	my %wanted = map { $_ => 1 } split /\n/, $rows;
	my ($other) = grep { !$wanted{$_} } split /\n/, $_[0];
	return defined $other ? "instead: $other" : 'rows are missing';
}

# Returns the records as JSON lines after $change has modified the hash of each.
sub changed
{
	my ($change) = @_;
	return join '',
		map { my $record = $json->decode($json->encode($_)); $change->($record); $json->encode($record) . "\n" }
			@records;
}

# Converts a time such as 2024-01-01T20:00:00Z to 2024-01-02 03:00:00+0700.
sub in_jakarta
{
	my @t = reverse $_[0] =~ /\d+/g;
	return strftime('%Y-%m-%d %H:%M:%S+0700', gmtime(7 * 3600 + timegm(@t[0 .. 3], $t[4] - 1, $t[5])));
}

is_same('a byte-order mark', BOM . $clean);
is_same('blank lines', "\n" . join("\n \t\n", @lines[0 .. 9]) . "\n" . join("\n", @lines[10 .. $#lines]) . "\n\n\n",
	'111 112 311 312');
is_same('line ends of Windows', join "\r\n", @lines, '');
is_same('mixed line ends', join '', map { $lines[$_] . ("\n", "\r\n", "\r")[ $_ % 3 ] } 0 .. $#lines);
is_same('UTF-16 with a byte-order mark', $clean, undef, 'UTF-16');
is_same('no line end at the end', $clean =~ s/\n\z//r);

# Positions in the JSON array of the two records that are valid JSON, but that the load rejects.
my $places = '101 300';
is_same('an array in one line', $json->encode(\@records), $places);
is_same('an array, a record a line', "[\n" . join(",\n", map { $json->encode($_) } @records) . "\n]\n", $places);
is_same('an array over many lines, from Windows', BOM . $json->pretty->encode(\@records) =~ s/\n/\r\n/gr, $places);
$json->indent(0)->space_before(0)->space_after(0);

is_same('years as 1961.0', $clean =~ s/("born":\d+)/$1.0/gr);
is_same('years as text', $clean =~ s/"born":(\d+)/"born":"$1"/gr);
is_same('times of another zone', changed(sub { $_[0]{updated} = in_jakarta($_[0]{updated}) }), $places);
is_same('times without a zone, which are UTC', $clean =~ s/("updated":"[^"]*)Z"/$1"/gr);
is_same('accents as characters of their own, and more blanks in a name',
	changed(sub { $_[0]{name} = NFD(" $_[0]{name} ") =~ s/\b \b/\x{A0}/r if defined $_[0]{name} }), $places);
is_same('empty text in place of nothing', changed(sub { $_[0]{email} //= '' }), $places);

# ---- ambiguous files are refused ----

# is_refused PROMISE MESSAGE TEXT [ENCODING]: checks that the load fails with MESSAGE, and writes nothing.
sub is_refused
{
	my ($promise, $message, @text) = @_;
	my ($said, $failed) = load(@text);
	ok($failed, "refused: $promise");
	like($said, $message, '... with the reason');
	is(rows(), '', '... and nothing of it is loaded');
}

is_refused('UTF-16 without a byte-order mark', qr/WARNING: .*: text has a zero byte.*line 1 .*utf16le/s, $clean,
	'UTF-16LE');
is_refused('Windows-1252', qr/WARNING: .*: invalid byte sequence.*line 2 .*Windows-1252/s, $clean, 'cp1252');
is_refused('an array that is cut off', qr/WARNING: .*: file is cut short.*line 5 /s,
	"[\n" . join(",\n", map { $json->encode($_) } @records[0 .. 2]) . ",\n{\"id\": \"bdo");

($said, $failed) = load(join "\n", '{"id":"bdo-0001","updated":"2024-01-02T00:00:00Z","born":1961.5}',
	'{"id":"bdo-0002","updated":"01/02/2024"}', '{"id":"bdo-0003"}', '{"id":"3","updated":"2024-01-02T00:00:00Z"}',
	"\x01\x02\\.", '{"id":"bdo-0004","updated":"2024-01-02T00:00:00Z","born":1961}');
is(bad_lines(), '1 2 3 4 5', 'what can be read in two ways is a bad line') or diag($said);
is(rows(), '(bdo-0004,"2024-01-02 00:00:00+00",,,1961,)', '... and the good line beside is loaded');

$db->disconnect;
$t->finish;
done_testing();
