# Compare.pm - one comparison: all sides in turns, medians and ratios.
#
# A ratio is that of samples of one round, taken one after the other, so that what
# slows the machine for a while slows both; the median is over the rounds.
package Bench::Compare;
use strict;
use warnings;

use List::Util qw(max pairkeys pairs);

use Bench::Measure qw(spread);
use Bench::Rows;

use constant WARM_UP => 2;	# rounds: the JVMs compile, the servers' cache fills

# All sides in turns; the samples of each.
sub take_turns
{
	my ($row, $side, $rounds) = @_;
	my %samples;
	my $proven;
	for my $round (-WARM_UP .. $rounds - 1)
	{
		my @answers;
		for my $pair (grep { $side->{ $_->[0] } } pairs @{ $row->{sides} })
		{
			my ($name, $work) = @$pair;
			$row->{before}->($side, $name) if $row->{before};
			my $sample = $side->{$name}->sample($work, $row->{per});
			my $answer = delete $sample->{answer};
			$answer = $row->{answer}->($side, $name) if $row->{answer};
			push @answers, [ $name => $answer ] if defined $answer;
			push @{ $samples{$name} }, $sample if $round >= 0;
		}
		$proven //= $answers[0];
		Bench::Rows::must_agree($row->{name}, $proven, @answers) if $proven;
	}
	return \%samples;
}

sub compare
{
	my ($row, $side, $place, $rounds) = @_;
	$row->{check}->($side) if $row->{check};
	$rounds = max($rounds, $row->{least_rounds} // ());
	my $samples = take_turns($row, $side, $rounds);
	my %result = (name => $row->{name}, place => $place, per => $row->{per}, rounds => $rounds,
		order => [grep { $samples->{$_} } pairkeys @{ $row->{sides} }]);
	for my $name (@{ $result{order} })
	{
		my @all = @{ $samples->{$name} };
		for my $figure (sort keys %{ $all[0] })
		{
			$result{sides}{$name}{$figure} = spread(map { $_->{$figure} } @all);
		}
		next if $name eq 'fdw';
		my $ours = $samples->{fdw};
		$result{ratio}{$name} = spread(map { $ours->[$_]{ms} / $all[$_]{ms} } 0 .. $#all);
	}
	$result{plan} = $side->{fdw}->plan({ @{ $row->{sides} } }->{fdw}) if $row->{sides}[1]{sql};
	return \%result;
}

1;
