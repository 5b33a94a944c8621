# Rounds.pm - takes samples of several sides in turns, compares their answers, and gives medians and ratios.
#
# A sample is a hash of figures, by default "ms".  A ratio is that of two samples of one round, so that what slows the
# machine for a while slows both.
package Bench::Rounds;
use strict;
use warnings;

use Exporter 'import';

use Bench::Measure qw(now);

our @EXPORT_OK = qw(take_turns timed must_agree);

# Replaces a divisor of zero.  It is the kernel's tick in seconds, and so the least CPU time that can be measured.
use constant LEAST_DIVISOR => 0.01;

# Runs the rounds, and returns an object with their samples.  It dies if the sides of a round have different answers.
#
#	name		what is measured, for that error
#	sides		their names.  Every other round takes them backward, unless "keeps_order" is set
#	sample		gets a side and the round's number, from 0.  It returns the figures, and perhaps an "answer"
#	rounds		the number of rounds that count
#	warm_up		the number of rounds before these; 1 by default
#	is_steady	the answers must also be the same in all rounds
sub take_turns
{
	my (%how) = @_;
	my $warm_up = $how{warm_up} // 1;
	my (@rounds, $first_answer);
	for my $number (0 .. $warm_up + $how{rounds} - 1)
	{
		my @sides = $number % 2 && !$how{keeps_order} ? reverse @{ $how{sides} } : @{ $how{sides} };
		my %round;
		for my $side (@sides)
		{
			$round{$side} = $how{sample}->($side, $number);
		}
		my @answers = grep { defined $_->[1] } map { [ $_, delete $round{$_}{answer} ] } @sides;
		$first_answer = $answers[0] if !$first_answer || !$how{is_steady};
		must_agree($how{name}, $first_answer, @answers);
		push @rounds, \%round;
	}
	return bless { warm_up => [ splice @rounds, 0, $warm_up ], rounds => \@rounds }, __PACKAGE__;
}

# Runs a statement, and returns its sample.  The answer has a query's values, or else the number of changed rows.
sub timed
{
	my ($db, $sql) = @_;
	my $begin = now();
	my $result = $sql =~ /^SELECT/ ? $db->selectall_arrayref($sql) : $db->do($sql);
	my $ms = now() - $begin;
	return { ms => $ms, answer => ref $result ? join '|', map { $_ // q{} } map { @$_ } @$result : $result };
}

# Dies unless all answers are the same.  Each is a pair of a side and its values, which bars separate.
sub must_agree
{
	my ($name, $first, @others) = @_;
	for my $other (@others)
	{
		my @these = split /\|/, $first->[1];
		my @those = split /\|/, $other->[1];
		die "different answers to \"$name\": $first->[0] $first->[1], $other->[0] $other->[1]\n"
			if @these != @those || grep { !is_same_value($these[$_], $those[$_]) } keys @these;
	}
	return;
}

# A sum of floats depends on the order of its rows.
sub is_same_value
{
	my ($this, $that) = @_;
	return 1 if $this eq $that;
	return 0 if "$this$that" !~ /\./ || grep { !/^-?[\d.]+(?:e[-+]?\d+)?\z/i } $this, $that;
	return abs($this - $that) <= 1e-9 * abs($this);
}

# ---- the samples ----

sub samples { my ($self, $side) = @_; return map { $_->{$side} } @{ $self->{rounds} } }
sub first_sample { my ($self, $side) = @_; return $self->{warm_up}[0]{$side} }
sub figures { my ($self, $side, $figure) = @_; return map { $_->{ $figure // 'ms' } } $self->samples($side) }
sub median { my ($self, @which) = @_; return Bench::Measure::median($self->figures(@which)) }
sub spread { my ($self, @which) = @_; return Bench::Measure::spread($self->figures(@which)) }

# Returns, for each round, a figure of $side divided by the same figure of $other, or by its $other_figure.
sub ratios
{
	my ($self, $side, $other, $figure, $other_figure) = @_;
	my @divisors = $self->figures($other, $other_figure // $figure);
	return map { $_ / (shift @divisors || LEAST_DIVISOR) } $self->figures($side, $figure);
}

sub ratio { my ($self, @which) = @_; return Bench::Measure::median($self->ratios(@which)) }

1;
