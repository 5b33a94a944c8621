# Limits.pm - the regression limits and the goals of bench/limits.tsv, which all benchmarks share.
#
# A figure that the file does not list is an error, so that a renamed row cannot lose its limit.
package Bench::Limits;
use strict;
use warnings;

use File::Basename qw(dirname);

use constant EXIT_REGRESSION => 2;

our %LIMIT = read_bounds('');
our %GOAL = read_bounds('goal: ');
my $applies = 1;
our %regression;				# the keys describe the figures that are beyond their limits
our %missed;					# likewise for goals
my $finished = 0;

# Returns a hash from the name of each figure to "at most N", "at least N" or "none", for the lines with this prefix.
sub read_bounds
{
	my ($prefix) = @_;
	my $path = dirname(__FILE__) . '/../../limits.tsv';
	open(my $in, '<', $path) or die "$path: $!\n";
	return map {
		/^(goal: |)(at (?:most|least) [\d.]+|none)\t(.+)$/ or die "$path: malformed line: $_";
		$1 eq $prefix ? ($3 => $2) : ();
	} grep { !/^(?:#|$)/ } readline $in;
}

sub is_beyond
{
	my ($value, $bound) = @_;
	my (undef, $kind, $number) = split ' ', $bound // 'none';
	return $applies && defined $number && ($kind eq 'most' ? $value > $number : $value < $number);
}

# Enables the regression limits if the argument is true.  They hold only for the benchmarks' default data sizes.
sub apply_if
{
	($applies) = @_;
	return;
}

# Returns $value, and records whether it is beyond the named limit or goal.  Without a name there is neither.
# $line tells figures apart that share a name; "NAME, LINE" may have a limit and a goal of its own.
sub checked
{
	my ($name, $value, $line) = @_;
	return $value if !$name;
	my $figure = join ', ', $name, $line // ();
	my $limit = $LIMIT{$figure} // $LIMIT{$name} // die "bench/limits.tsv does not list \"$figure\"\n";
	$regression{ sprintf '%s: %.6g, but the limit is %s', $figure, $value, $limit } = 1 if is_beyond($value, $limit);
	my $goal = $GOAL{$figure} // $GOAL{$name};
	$missed{"| $figure | $goal |"} = 1 if is_beyond($value, $goal);
	return $value;
}

# Returns the lines of a table of the goals that were missed since the last call, for the end of a results page.
sub missed_goals
{
	my @rows = sort keys %missed;
	%missed = ();
	return @rows ? (q{}, '| missed goal | wanted |', '| --- | --- |', @rows) : ();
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
