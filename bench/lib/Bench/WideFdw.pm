# WideFdw.pm - the side of htable_fdw in bench/wide: a prepared statement with other parameters each time.
#
# Its answer has all values of all rows, in the form of tools/java/BenchWide.java.
package Bench::WideFdw;
use strict;
use warnings;
use parent 'Bench::Fdw';

use POSIX qw(strftime);
use Time::Local qw(timegm_modern);

use Bench::Measure qw(now);

sub connect
{
	my ($class, @arguments) = @_;
	my $self = $class->SUPER::connect(@arguments);
	$self->db->do('SET timezone = UTC; SET datestyle = ISO');
	return $self;
}

# These two convert between milliseconds since 1970 and the text of a timestamptz.
sub timestamp_of
{
	my ($ms) = @_;
	return strftime('%Y-%m-%d %H:%M:%S', gmtime int($ms / 1000)) . sprintf('.%03d+00', $ms % 1000);
}

sub milliseconds_of
{
	my ($text) = @_;
	my ($year, $month, $day, $hour, $minute, $second, $fraction) =
		$text =~ /^(\d+)-(\d+)-(\d+) (\d+):(\d+):(\d+)(\.\d+|)\+00\z/ or die "not a time in UTC: $text\n";
	return sprintf '%.0f', 1000 * (timegm_modern($second, $minute, $hour, $day, $month - 1, $year) + "0$fraction");
}

# WORK: { sql, binds, is_unordered }.  A query's first column is a time.  Unordered rows are sorted by it afterwards.
sub perform
{
	my ($self, $work) = @_;
	my $statement = $self->db->prepare_cached($work->{sql});
	my @rows;
	my $begin = now();
	for my $bind (@{ $work->{binds} })
	{
		$statement->execute(@$bind);
		push @rows, @{ $statement->fetchall_arrayref } if $statement->{NUM_OF_FIELDS};
	}
	my $ms = now() - $begin;
	$_->[0] = milliseconds_of($_->[0]) for @rows;
	@rows = sort { $a->[0] <=> $b->[0] } @rows if $work->{is_unordered};
	return ($ms, join '|', map { @$_ } @rows);
}

1;
