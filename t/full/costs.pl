# costs.pl - no random statement takes over twice the RPCs, examined rows or received bytes of the previous release.
#
# Both libraries run the same declarations and statements, each beside a twin.  The comparison of a declaration ends
# where the previous release fails, or where only one library refuses a statement.  Caches expire and scans read ahead,
# so a suspect statement is measured again, from a new table: its lowest new cost counts against its highest old one.
#
#	HTABLE_PREVIOUS_RELEASE		the old side; the last release by default
#	HTABLE_NEW_RELEASE			a release in place of today's library
#	HTABLE_TEST_SEED			decides the declarations and statements
#	HTABLE_TEST_DECLARATIONS	how many declarations
#	HTABLE_TEST_FIRST			the number of the first
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCostMeter;
use HTableCostReasons qw(read_reasons find_reason);
use HTableDeclarations qw(restrict_to_release);
use HTableTest;
use List::Util qw(first max min uniqnum);
use Test::More;

# An increase fails if RUNS runs show it.  Each failure thus takes time, so the test ends after MAX_FAILURES.
use constant { FACTOR => 2, RUNS => 5, MAX_FAILURES => 10 };

# What a statement may cost beyond FACTOR: enough to refresh the session's caches, or for a scan's first response.
my %allowance = (rpcs => 10, rows => 200, bytes => 64 * 1024);
my @measures = qw(rpcs rows bytes);

my ($old_version, $new_version) = @ENV{qw(HTABLE_PREVIOUS_RELEASE HTABLE_NEW_RELEASE)};
plan skip_all => 'run it with ./sandbox test full/costs' unless $old_version;
restrict_to_release($_) for $old_version, $new_version // ();

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
my $first = $ENV{HTABLE_TEST_FIRST} // 1;
my $declarations = $ENV{HTABLE_TEST_DECLARATIONS} // 60;
my @reasons = read_reasons("$FindBin::RealBin/../previous/$old_version-costs.txt");
my $t = HTableTest->begin('costs', bare => 1);
my %meters = (old => HTableCostMeter->new($t, 'old', $old_version),
	new => HTableCostMeter->new($t, 'new', $new_version));
my %total;

# Runs a declaration on both sides.  Returns the `old` and `new` statements, and how many are `comparable`.
sub run_both
{
	my ($number, @suspects) = @_;
	$_->start($seed * 100_003 + $number, @suspects) for values %meters;
	my %results = map { $_ => $meters{$_}->result } keys %meters;
	my ($old, $new) = map { $_->{statements} } @results{qw(old new)};
	die join ";\n", (map { $_->{sql} } @$new), $results{new}{failure} if $results{new}{failure};
	note "declaration $number ends early in $old_version: ", substr $results{old}{failure}, -200
		if $results{old}{failure} && !@suspects;
	my $count = min(scalar @$old, scalar @$new);
	my $parting = first { "@{ $old->[$_] }{qw(sql error)}" ne "@{ $new->[$_] }{qw(sql error)}" } 0 .. $count - 1;
	return { old => $old, new => $new, comparable => $parting // $count };
}

sub figures { my ($runs, $side, $at, $measure) = @_; return map { $_->{$side}[$at]{$measure} } @$runs }

# Returns the statement at a position, or the whole transaction if it is a COMMIT.
sub statement_at
{
	my ($sql, $at) = @_;
	my $from = $sql->[$at] eq 'COMMIT' ? first { $sql->[$_] eq 'BEGIN' } reverse 0 .. $at : $at;
	return join '; ', @$sql[ $from .. $at ];
}

# Describes the statement at a position if all runs show an increase of its cost, and otherwise returns nothing.
sub increase_at
{
	my ($runs, $at) = @_;
	$runs = [ grep { $at < $_->{comparable} } @$runs ];

	# The first run charges a statement's abandoned read-ahead to the next one.
	shift @$runs if @$runs > 1;
	my %lowest = map { $_ => min figures($runs, 'new', $at, $_) } @measures;
	my @grown = grep { $lowest{$_} > FACTOR * max(figures($runs, 'old', $at, $_)) + $allowance{$_} } @measures;
	return unless @grown;
	my @sql = map { $_->{sql} } @{ $runs->[0]{new} }[ 0 .. $at ];
	return { at => $at, runs => $runs, excess => { %lowest{@grown} }, statement => statement_at(\@sql, $at),
		table => join(";\n", grep {/^(?:CREATE|ALTER|DROP|ANALYZE|SELECT htable_flush)/} @sql),
		map { ("${_}_plan" => $runs->[-1]{$_}[$at]{plan} // '') } qw(old new) };
}

sub is_permitted
{
	my ($increase) = @_;
	my $reason = find_reason($increase, @reasons);
	return $reason && ++$reason->{uses};
}

sub report
{
	my ($increase) = @_;
	my ($runs, $at) = @$increase{qw(runs at)};
	my @lines = map {
		sprintf '%-5s old: %s; new: %s%s', $_, join(' ', figures($runs, 'old', $at, $_)),
			join(' ', figures($runs, 'new', $at, $_)), $increase->{excess}{$_} ? '  <- too many' : ''
	} @measures;
	return join "\n", "statement $at: $increase->{statement}", @lines,
		map({"$_:\n$increase->{$_}"} grep { $increase->{$_} } qw(table old_plan new_plan)), '';
}

sub add_to_total
{
	my ($run) = @_;
	$total{statements} += @{ $run->{new} };
	$total{compared} += $run->{comparable};
	for my $side (qw(old new))
	{
		for my $statement (@{ $run->{$side} }[ 0 .. $run->{comparable} - 1 ])
		{
			$total{"$side $_"} += $statement->{$_} for @measures;
		}
	}
	return;
}

# Dies with a report if a statement of the declaration costs too much, or has a wrong result.
sub compare
{
	my ($number) = @_;
	my @runs = run_both($number);
	add_to_total($runs[0]);
	my @increases = map { increase_at(\@runs, $_) } 0 .. $runs[0]{comparable} - 1;
	while (@increases && @runs < RUNS)
	{
		my @suspects = uniqnum map { max(0, $_->{at} - (@runs == 1)) .. $_->{at} } @increases;
		push @runs, run_both($number, @suspects);
		@increases = map { increase_at(\@runs, $_) } @suspects;
		$total{ 'suspects cleared by run ' . @runs } += @suspects - @increases;
		@increases = grep { !is_permitted($_) } @increases;
	}
	return unless @increases;
	note map {"/* $_ */ $runs[0]{new}[$_]{sql};\n"} 0 .. $increases[-1]{at};
	die join "\n", map { report($_) } @increases;
}

my $failures = 0;
for my $number ($first .. $first + $declarations - 1)
{
	my $report = eval { compare($number); '' } // $@;
	next if ok(!$report, "declaration $number has right results, and no unexplained increase in cost");
	diag($report, join ' ', 'To repeat it:', "HTABLE_PREVIOUS_RELEASE=$old_version",
		$new_version ? "HTABLE_NEW_RELEASE=$new_version" : (),
		"HTABLE_TEST_SEED=$seed HTABLE_TEST_FIRST=$number HTABLE_TEST_DECLARATIONS=1 ./sandbox test full/costs");
	last if ++$failures == ($ENV{HTABLE_TEST_FAILURES} // MAX_FAILURES);
}
note explain \%total;
note 'permitted ', $_->{uses} // 0, " times: $_->{why}" for @reasons;
cmp_ok($total{compared} // 0, '>', ($total{statements} // 0) / 2, 'most statements were compared')
	if $declarations >= 20;
ok($total{"old $_"} && $total{"new $_"}, "both sides have counted $_") for @measures;
$_->finish for values %meters;
done_testing();
