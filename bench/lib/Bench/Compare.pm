# Compare.pm - one comparison: all sides in turns, medians and ratios.
package Bench::Compare;
use strict;
use warnings;

use List::Util qw(max pairkeys);

use Bench::Measure qw(spread);
use Bench::Rounds qw(take_turns);

use constant WARM_UP => 2;	# rounds: the JVMs compile, the servers' cache fills

sub sample
{
	my ($row, $side, $name) = @_;
	$row->{before}->($side, $name) if $row->{before};
	my $sample = $side->{$name}->sample({ @{ $row->{sides} } }->{$name}, $row->{per});
	$sample->{answer} = $row->{answer}->($side, $name) if $row->{answer};
	return $sample;
}

sub compare
{
	my ($row, $side, $place, $rounds) = @_;
	$row->{check}->($side) if $row->{check};
	$rounds = max($rounds, $row->{least_rounds} // ());
	my @order = grep { $side->{$_} } pairkeys @{ $row->{sides} };
	my $turns = take_turns(name => $row->{name}, sides => \@order, keeps_order => 1, is_steady => 1, rounds => $rounds,
		warm_up => $row->{warm_up} // WARM_UP, sample => sub { sample($row, $side, $_[0]) });
	my %result = (name => $row->{name}, place => $place, per => $row->{per}, rounds => $rounds, order => \@order);
	for my $name (@order)
	{
		$result{sides}{$name}{$_} = $turns->spread($name, $_) for keys %{ $turns->first_sample($name) };
		$result{ratio}{$name} = spread($turns->ratios('fdw', $name)) if $name ne 'fdw';
	}
	$result{plan} = $side->{fdw}->plan({ @{ $row->{sides} } }->{fdw}) if $row->{sides}[1]{sql};
	return \%result;
}

1;
