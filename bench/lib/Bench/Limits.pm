# Limits.pm - the regression guards of bench/limits.tsv, which all benchmarks share.
#
# A figure that the file does not list is an error, so that a renamed row cannot lose its limit.
package Bench::Limits;
use strict;
use warnings;

use File::Basename qw(dirname);

use constant EXIT_REGRESSION => 2;

our %LIMIT = read_limits(dirname(__FILE__) . '/../../limits.tsv');
my $applies = 1;
our $regressions = 0;
my $finished = 0;

# Returns a hash from the name of each figure to its limit, "at most N", "at least N" or "none".
sub read_limits
{
	my ($path) = @_;
	open(my $in, '<', $path) or die "$path: $!\n";
	return map { /^(at (?:most|least) [\d.]+|none)\t(.+)$/ ? ($2 => $1) : die "$path: malformed line: $_" }
		grep { !/^(?:#|$)/ } readline $in;
}

# Enables the regression limits if the argument is true.  They hold only for the benchmarks' default data sizes.
sub apply_if
{
	($applies) = @_;
	return;
}

# Returns the named figure's regression limit, and "most" (upper) or "least" (lower); nothing if none applies.
sub limit_of
{
	my ($name) = @_;
	my (undef, $kind, $limit) = split ' ', $LIMIT{$name} // die "bench/limits.tsv does not list \"$name\"\n";
	return $applies && defined $limit ? ($limit, $kind) : ();
}

# Returns the note on a figure's limit for the report.  A value beyond the limit is marked and counted as a regression.
sub verdict
{
	my ($name, $value) = @_;
	my ($limit, $kind) = limit_of($name) or return '';
	return " (limit $limit)" if $kind eq 'most' ? $value <= $limit : $value >= $limit;
	$regressions++;
	return " (**regression**: limit $limit)";
}

sub exit_status
{
	$finished = 1;
	return $regressions ? EXIT_REGRESSION : 0;
}

# A script that dies exits with errno, which must not look like a regression.
END { $? = 1 if $? == EXIT_REGRESSION && !$finished }

1;
