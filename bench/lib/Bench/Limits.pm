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
our %regression;				# the keys describe the figures that are beyond their limits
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

# Returns $value, and records a regression if it is beyond the named limit.  Without a name there is no limit.
# $line tells figures apart that share a limit.
sub checked
{
	my ($name, $value, $line) = @_;
	return $value if !$name;
	my (undef, $kind, $limit) = split ' ', $LIMIT{$name} // die "bench/limits.tsv does not list \"$name\"\n";
	$regression{ sprintf '%s: %.6g, but the limit is %s', join(', ', $name, $line // ()), $value, $LIMIT{$name} } = 1
		if $applies && defined $limit && ($kind eq 'most' ? $value > $limit : $value < $limit);
	return $value;
}

# Prints the regressions, which results pages do not show, and returns the benchmark's exit status.
sub exit_status
{
	$finished = 1;
	print {*STDERR} "regression: $_\n" for sort keys %regression;
	return %regression ? EXIT_REGRESSION : 0;
}

# A script that dies exits with errno, which must not look like a regression.
END { $? = 1 if $? == EXIT_REGRESSION && !$finished }

1;
