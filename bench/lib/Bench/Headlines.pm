# Headlines.pm - the tables of figures in the project's README, from the recorded results.
package Bench::Headlines;
use strict;
use warnings;

use List::Util qw(first pairs);

use Bench::Report;

# Maps the name of each line of layouts.md to its title in the README.
my @MOVED = (
	'report on 7 columns' => 'report over all rows',
	'5000 point queries' => '5000 queries by key',
	'2000 COMMITs of one UPDATE' => '2000 COMMITs of one UPDATE',
	'INSERT of a quarter' => 'INSERT of a quarter of the rows');

# Maps the name of each comparison in latest.json and copy/latest.json to its title in the README.
# ROWS is the size of the table.
my @CACHED = (
	'full scan' => 'scan ROWS rows',
	'point query, prepared' => 'one key, prepared',
	'COPY, insert mode' => 'COPY a fifth as many new rows');

use constant NOT_RUN => 'not run';

sub median_ms
{
	my ($side) = @_;
	return NOT_RUN if !$side;
	my $ms = $side->{ms}{median};
	return sprintf $ms < 10 ? '%.2f' : '%.0f', $ms;
}

sub cached_row
{
	my ($report, $name, $title) = @_;
	my $row = first { $_->{name} eq $name } Bench::Report::rows_of($report, 'near')
		or die "the results lack \"$name\"\n";
	my ($fdw, $java, $java4, $phoenix) = map { median_ms($row->{sides}{$_}) } qw(fdw java java4 phoenix);
	$java .= " (four threads: $java4)" if $row->{sides}{java4};
	return [ $title =~ s/ROWS/$report->{setting}{rows}/r, $fdw, $java, $phoenix ];
}

# Returns the other cells of the first table row of $page whose first cell is $name.
sub cells
{
	my ($page, $name) = @_;
	my ($line) = $page =~ /^\| \Q$name\E (\|.*)/m or die "the results lack \"$name\"\n";
	return $line =~ /\| ([^|]*) /g;
}

sub moved_row
{
	my ($layouts, $name, $title) = @_;
	my %cell;
	@cell{ cells($layouts, 'statement') } = cells($layouts, $name);
	my @times = @cell{ 'local, ms', 'packed, ms' };
	die "the results lack the times of \"$name\"\n" if grep { !/^\d/ } map { $_ // q{} } @times;
	return [ "$title, ms", @times ];
}

sub moved_table
{
	my ($layouts) = @_;
	my ($rows) = $layouts =~ /^(\d+ rows of \d+ columns)\./m;
	my @sizes = $layouts =~ /table takes (\d+) MB .* cells take \d+ MB, and packed rows (\d+) MB/;
	die "the results lack the sizes\n" if !$rows || !@sizes;
	return Bench::Report::table([ $rows, 'local table', 'moved table' ], [ 'size, MB', @sizes ],
		map { moved_row($layouts, @$_) } pairs @MOVED);
}

sub load_table
{
	my ($scale_out) = @_;
	my ($table) = $scale_out =~ /^(\| load on \d+ simulated servers \|.*)/ms or die "the results lack the load\n";
	return "$table\n";
}

# Returns the README with the figures of $report and $copy (each a latest.json, decoded), and of the texts of
# layouts.md and scale-out.md.
sub readme
{
	my ($readme, $report, $copy, $layouts, $scale_out) = @_;
	my $hardware = "$report->{setting}{cores} cores ($report->{setting}{processor})";
	die "the results were not all measured on $hardware\n"
		if $layouts !~ / \Q$hardware\E/ || grep { $copy->{setting}{$_} ne $report->{setting}{$_} } qw(cores processor);
	my $figures = "Clients and servers shared $hardware.\n\n" . moved_table($layouts)
		. Bench::Report::table([ 'cached cells, ms', 'htable_fdw', 'Java, one thread', 'Phoenix' ],
			map { cached_row($_->[0] =~ /^COPY/ ? $copy : $report, @$_) } pairs @CACHED)
		. load_table($scale_out);
	$readme =~ s{^<!-- bench/publish -->\n\K.*?(?=^<!-- end -->$)}{$figures}ms
		or die "the README has no place for the figures\n";
	return $readme;
}

1;
