# Headlines.pm - the tables of ratios in the project's README, from the recorded results.
package Bench::Headlines;
use strict;
use warnings;

use List::Util qw(first pairs);

use Bench::Report;

# Maps the name of each comparison in the results to its title in the README.
my @SHOWN = (
	'full scan' => 'full scan',
	'point query, prepared' => 'one key, prepared',
	'join of 5 000 rows by key' => 'join by key',
	'GROUP BY city' => 'GROUP BY',
	'COPY, upsert mode' => 'COPY of upserts in mode `through`, against plain Puts',
	'COPY, insert mode' => 'COPY of inserts in mode `through`, against conditional Puts',
	'COPY, recommended configuration' => 'COPY of inserts in mode `transaction`, against conditional Puts');

# Maps the name of each line of writes.md to its title in the README.
my @WRITES = (
	'exclusive with the endpoint' => 'a transaction with the [safe recipe](docs/writing.md#a-safe-recipe), `exclusive`',
	'transaction with the endpoint' => 'the same without `exclusive`',
	'transaction' => 'the same without the `multirow` coprocessor endpoint either',
	'Phoenix' => 'Apache Phoenix, which does not check for concurrent changes');

sub ratio
{
	my ($row, $side) = @_;
	my $ratio = $side && $row->{ratio}{$side} or return q{};
	return sprintf '%.1f', $ratio->{median};
}

sub line
{
	my ($report, $name, $title) = @_;
	my $row = first { $_->{name} eq $name } Bench::Report::rows_of($report, 'near')
		or die "the results lack \"$name\"\n";

	# For inserts the Java client has only a four-thread result, so its one-thread column gets no ratio.
	return [ $title,
		map { ratio($row, $_) } $name =~ /insert|recommended/ ? (undef, 'java') : qw(java java4), 'phoenix' ];
}

# Returns the table of large transactions from the text of writes.md.
sub transactions
{
	my ($page) = @_;
	my @rows;
	for my $shown (pairs @WRITES)
	{
		my ($name, $title) = @$shown;
		my ($line) = $page =~ /^\| \Q$name\E (\|.*)/m or die "the results lack the writes \"$name\"\n";
		my ($insert, $update, undef, $delete) = $line =~ /\| ([^|]*) /g;
		push @rows, [ $title, $insert, $update, $delete ];
	}
	return Bench::Report::table([ '40 000 rows, in multiples of the time of plain Puts', qw(INSERT UPDATE DELETE) ],
		@rows);
}

# Returns the README with updated figures from $report (latest.json, decoded) and $writes (the text of writes.md).
sub readme
{
	my ($readme, $report, $writes) = @_;
	my $figures = Bench::Report::table([ 'one session', 'Java, one thread', 'Java, four threads', 'Apache Phoenix' ],
		map { line($report, @$_) } pairs @SHOWN) . transactions($writes);
	$readme =~ s{^<!-- bench/publish -->\n\K.*?(?=^<!-- end -->$)}{$figures}ms
		or die "the README has no place for the figures\n";
	return $readme;
}

1;
