# Headlines.pm - the table of ratios in the project's README, from the recorded results.
package Bench::Headlines;
use strict;
use warnings;

use List::Util qw(first pairs);

use Bench::Limits;
use Bench::Report qw(ratio_name);

# Maps the name of each comparison in the results to its title in the README.
my @SHOWN = (
	'full scan' => 'full scan',
	'point query, prepared' => 'one key, prepared',
	'join of 5 000 rows by key' => 'join by key',
	'GROUP BY city' => 'GROUP BY',
	'COPY, upsert mode' => 'COPY of upserts in mode `through`, against plain Puts',
	'COPY, insert mode' => 'COPY of inserts in mode `through`, against conditional Puts',
	'COPY, recommended configuration' => 'the same in the recommended configuration, as above');

sub ratio
{
	my ($row, $side) = @_;
	my $ratio = $side && $row->{ratio}{$side} or return q{};
	my ($limit) = Bench::Limits::limit_of(ratio_name($row, $side));
	return sprintf('%.1f', $ratio->{median}) . ($ratio->{median} > $limit ? " (beyond limit $limit)" : q{});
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

sub exact_writes
{
	my ($page) = @_;
	my ($line) = $page =~ /^\| exclusive (\|.*)/m or die "the results lack writes to an exclusive table\n";
	my ($insert, $update, undef, $delete) = map { s/ \(limit .*//r =~ s/\*\*regression\*\*:/beyond/r }
		$line =~ /\| ([^|]+) /g;
	return "In a transaction on an [exclusive table](docs/writing.md#exclusive-tables), a large INSERT takes $insert,"
		. " UPDATE $update and DELETE $delete [times as long as plain Puts](bench/results/writes.md).\n";
}

# Returns the README with updated figures from $report (latest.json, decoded) and $writes (the text of writes.md).
sub readme
{
	my ($readme, $report, $writes) = @_;
	my $figures = Bench::Report::table([ 'one session', 'Java, one thread', 'Java, four threads', 'Apache Phoenix' ],
		map { line($report, @$_) } pairs @SHOWN) . exact_writes($writes);
	$readme =~ s{^<!-- bench/publish -->\n\K.*?(?=^<!-- end -->$)}{$figures}ms
		or die "the README has no place for the figures\n";
	return $readme;
}

1;
