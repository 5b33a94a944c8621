# Limits.pm - the regression limits and the goals of bench/limits.tsv, which all benchmarks share.
#
# To check a figure that the file does not list is an error, so that a renamed row cannot lose its limit.
package Bench::Limits;
use strict;
use warnings;

use File::Basename qw(dirname);

use constant EXIT_REGRESSION => 2;

our %LIMIT = read_bounds('');
our %GOAL = read_bounds('goal: ');
my $applies = 1;
our %regression;				# the keys describe the figures that are beyond their limits
my %goal_row;				# for each figure with a goal, its row on the results page
my $finished = 0;

# Returns a hash from the name of each figure to "at most N" or "at least N", for the lines with this prefix.
sub read_bounds
{
	my ($prefix) = @_;
	my $path = dirname(__FILE__) . '/../../limits.tsv';
	open(my $in, '<', $path) or die "$path: $!\n";
	return map {
		/^(goal: |)(at (?:most|least) [\d.]+)\t(.+)$/ or die "$path: malformed line: $_";
		$1 eq $prefix ? ($3 => $2) : ();
	} grep { !/^(?:#|$)/ } readline $in;
}

sub is_beyond
{
	my ($value, $bound) = @_;
	my (undef, $kind, $number) = split ' ', $bound;
	return $kind eq 'most' ? $value > $number : $value < $number;
}

# Enables the limits and goals if the argument is true.  They hold only for the benchmarks' default data sizes.
sub apply_if
{
	($applies) = @_;
	return;
}

sub is_listed
{
	my ($name, $line) = @_;
	return scalar grep { $LIMIT{$_} || $GOAL{$_} } $name, join ', ', $name, $line // ();
}

# Returns $value, and records how it compares with the named limit and goal.  Without a name there is neither.
# $line tells figures apart that share a name; "NAME, LINE" may have a limit and a goal of its own.
sub checked
{
	my ($name, $value, $line) = @_;
	return $value if !$name;
	my $figure = join ', ', $name, $line // ();
	is_listed($name, $line) or die "bench/limits.tsv does not list \"$figure\"\n";
	return $value if !$applies;
	my $limit = $LIMIT{$figure} // $LIMIT{$name};
	my $goal = $GOAL{$figure} // $GOAL{$name};
	$regression{ sprintf '%s: %.6g, but the limit is %s', $figure, $value, $limit } = 1
		if $limit && is_beyond($value, $limit);
	$goal_row{$figure} = sprintf '| %s | %.2f | %s | %s |', $figure, $value, $goal,
		is_beyond($value, $goal) ? 'missed' : 'met' if $goal;
	return $value;
}

# Likewise for a table of figures of which only some have a limit or a goal.
sub checked_if_listed
{
	my ($name, $value, $line) = @_;
	return is_listed($name, $line) ? checked($name, $value, $line) : $value;
}

# Returns the lines of a table of the figures with goals since the last call, for the end of a results page.
sub goal_lines
{
	my @rows = @goal_row{ sort keys %goal_row };
	%goal_row = ();
	return @rows ? (q{}, '| figure | measured | goal | verdict |', '| --- | --- | --- | --- |', @rows) : ();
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
