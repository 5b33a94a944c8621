# Headlines.pm - the table of elapsed times in the project's README, from the recorded results.
package Bench::Headlines;
use strict;
use warnings;

use List::Util qw(first max min pairs);

use Bench::Report;

# Maps the name of each comparison in latest.json to its title in the README.  ROWS is the size of the table.
my @CACHED = (
	'full scan' => 'cached: scan ROWS rows',
	'point query, prepared' => 'cached: one key, prepared',
	'COPY, upsert mode' => 'COPY ROWS upserts, mode `through`');

# Maps the name of each line of cold.md to its title in the README.
my @UNCACHED = (
	'events: 500 scattered keys' => 'uncached: 500 scattered keys',
	'days: 1250 recent rows' => 'uncached: recent rows by timestamp',
	'events: DELETE 500, through' => 'uncached: DELETE 500 keys, mode `through`',
	'events: UPDATE 500, transaction' => 'uncached transaction: UPDATE 500 scattered keys',
	'events: UPDATE 500, exclusive' => 'the same, `exclusive`',
	'wide: UPDATE 1, transaction' => 'uncached transaction: UPDATE a row of 20000 cells');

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

sub uncached_row
{
	my ($cold, $name, $title) = @_;
	my %cell;
	@cell{ cells($cold, 'statement') } = cells($cold, $name);
	my ($fdw, $java, $phoenix) = split m{ / }, $cell{'elapsed, ms'} // q{};
	die "the results lack the times of \"$name\"\n" if !defined $java;
	return [ $title, $fdw, $java, $phoenix // NOT_RUN ];
}

# Returns a sentence rather than rows, because writes.md records ratios and has no Java client.
sub large_transactions
{
	my ($writes) = @_;
	my ($plain, $with_endpoint, $exclusive) = map { min(@$_) . ' to ' . max(@$_) }
		map { [ map { cells($writes, $_) } @$_ ] }
		['transaction'], ['transaction with the endpoint'], [ 'exclusive', 'exclusive with the endpoint' ];
	return "Large transactions take $plain times as long as upserts in mode `through`, which do not check for"
		. " conflicts; $with_endpoint times with HBase's [multi-row endpoint]"
		. "(docs/guide/transactions.md#atomic-commit-within-a-region); and $exclusive times on exclusive tables.\n";
}

# Returns the README with the figures of $report (latest.json, decoded), and of the texts of cold.md and writes.md.
sub readme
{
	my ($readme, $report, $cold, $writes) = @_;
	my $hardware = "$report->{setting}{cores} cores ($report->{setting}{processor})";
	die "the results were not all measured on $hardware\n" if grep { !/ \Q$hardware\E/ } $cold, $writes;
	my $figures = "Clients and servers shared $hardware; uncached means outside HBase's block cache,"
		. " without waits for a disk.\n\n"
		. Bench::Report::table([ 'milliseconds', 'htable_fdw', 'Java, one thread', 'Phoenix' ],
			(map { cached_row($report, @$_) } pairs @CACHED), (map { uncached_row($cold, @$_) } pairs @UNCACHED))
		. large_transactions($writes);
	$readme =~ s{^<!-- bench/publish -->\n\K.*?(?=^<!-- end -->$)}{$figures}ms
		or die "the README has no place for the figures\n";
	return $readme;
}

1;
