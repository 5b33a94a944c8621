#!/usr/bin/env perl
# bench.pl - the benchmark tells the truth: equal answers, honest ratios, a proxy that
# changes nothing but the time.  Needs no server.
use strict;
use warnings;

use FindBin qw($Bin);
use lib "$Bin/../../bench/lib";

use File::Temp qw(tempdir);
use IO::Socket::INET;
use IPC::Open2;
use JSON::PP;
use POSIX ();
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

use Bench::Compare;
use Bench::Headlines;
use Bench::Limits;
use Bench::Plot;
use Bench::Report;
use Bench::Rounds qw(must_agree take_turns);

sub agree { return eval { must_agree('q', @_); 1 } ? 'agree' : $@ }

# ---- answers ----

is(agree([ fdw => '3|10|city|0.3' ], [ java => '3|10|city|0.30000000000000004' ]), 'agree',
	'sums of floats may depend on the order of rows');
like(agree([ fdw => '3|10|city|0.3' ], [ java => '3|11|city|0.3' ]), qr/^different answers to "q"/,
	'another sum is a different answer');
like(agree([ fdw => '3|10' ], [ java => '3|10|city' ]), qr/^different/, 'so is another number of values');
like(agree([ fdw => 'a|1' ], [ java => 'b|1' ]), qr/^different/, 'so is another text');
like(agree([ fdw => '10000000000001' ], [ java => '10000000000002' ]), qr/^different/, 'so is a close integer');

# ---- rounds ----

{
	my $taken = '';
	my $turns = take_turns(sides => [qw(a b)], rounds => 2, sample => sub {
		my ($side, $round) = @_;
		$taken .= " $side$round";
		return { ms => $side eq 'a' ? $round : 4, answer => $round };
	});
	is($taken, ' a0 b0 b1 a1 a2 b2', 'the sides take turns in going first, and may have a new answer in each round');
	is_deeply([ $turns->ratios(qw(a b)) ], [ 0.25, 0.5 ], 'a ratio compares the samples of one round');
	my $changing = sub { +{ answer => $_[1] } };
	ok(!eval { take_turns(name => 'q', sides => ['a'], rounds => 1, is_steady => 1, sample => $changing); 1 }
		&& $@ =~ /^different answers/, 'a steady answer may not change between rounds');
}

# A side that takes the times it is given, one after the other.
package Given
{
	sub new { my ($class, @ms) = @_; return bless { ms => \@ms, answer => '1|2' }, $class }
	sub sample
	{
		my ($self) = @_;
		return { ms => shift @{ $self->{ms} }, client_cpu_s => 0.1, answer => $self->{answer} };
	}
}

my $row = { name => 'q', per => 1, sides => [ fdw => {}, java => '1 q' ] };
my @slow = (1000, 1000);		# the rounds that do not count

sub compared
{
	my ($ours, $theirs, $more) = @_;
	return Bench::Compare::compare({ %$row, %{ $more // {} } },
		{ fdw => Given->new(@slow, @$ours), java => Given->new(@slow, @$theirs) }, 'near', scalar @$ours);
}

my $result = compared([ 10, 100, 30 ], [ 20, 400, 50 ]);
is($result->{ratio}{java}{median}, 0.5, 'a ratio is the median of what the rounds say, not of all times');
is($result->{sides}{fdw}{ms}{max}, 100, 'warm-up rounds do not count');
is(Bench::Compare::compare({ %$row, least_rounds => 3 }, { map { $_ => Given->new(@slow, 1, 2, 3) } qw(fdw java) },
	'near', 1)->{sides}{fdw}{ms}{max}, 3, 'a row takes its least rounds in a shorter run');
{
	my $other = Given->new(1 .. 9);
	$other->{answer} = '1|3';
	ok(!eval { Bench::Compare::compare($row, { fdw => Given->new(1 .. 9), java => $other }, 'near', 1); 1 }
		&& $@ =~ /^different answers/, 'a side that finds something else ends the run');
}

# ---- the report ----

sub text_of { return do { local (@ARGV, $/) = "$Bin/../../bench/results/$_[0]"; <> } }

{
	# A regression on the published page must not count in the checks below.
	local %Bench::Limits::regression;
	is(Bench::Report::markdown(decode_json(text_of("$_.json"))), text_of("$_.md"), "$_.md shows the recorded figures")
		for qw(latest copy/latest);
	my @reports = map { decode_json(text_of("$_.json")) } qw(latest copy/latest);
	my ($readme, $layouts, $scale_out) = map { text_of($_) } qw(../../README.md layouts.md scale-out.md);
	is(Bench::Headlines::readme($readme, @reports, $layouts, $scale_out), $readme, '... and so does the README');

	# These pages check only the figures that are listed, so a renamed row would lose its limit unnoticed.
	my %is_measured;
	for my $row (map { @{ $_->{comparisons} } } @reports)
	{
		$is_measured{ Bench::Report::ratio_name($row, $_) } = 1 for keys %{ $row->{ratio} };
	}
	$is_measured{ "$_->{name}, " . Bench::Report::place_title($_->{place}) } = 1 for map { @{ $_->{checks} } } @reports;
	my @listed = grep { /, (?:loopback|proxy)$/ } keys %Bench::Limits::LIMIT, keys %Bench::Limits::GOAL;
	is(join('; ', grep { !$is_measured{$_} } @listed), '', 'each limit and goal of these pages names a figure');

	my $headlines = sub {
		eval { Bench::Headlines::readme("<!-- bench/publish -->\n<!-- end -->\n", @reports, $_[0], $scale_out) } // $@;
	};
	my $cells = qr/^\| 5000 point queries \K.*/m;
	like($headlines->($layouts =~ s{$cells}{| 1 | 2 | 3 | 4 | 5 |}r), qr/by key, ms \| 1 \| 3 \|$/m,
		'the README gets the elapsed times');
	like($headlines->($layouts =~ s{$cells}{| failed |  |  |  |  |}r), qr/^the results lack the times/,
		'a failed statement is not published');
	like($headlines->($layouts =~ s/\d+ cores/999 cores/r), qr/^the results were not all measured on/,
		'nor are results from different hardware');
}
for my $page (map { s{.*/}{}r } glob "$Bin/../../bench/results/*.md")
{
	like(text_of($page), qr/\AMeasured .* with htable_fdw \d+\.\d+/, "$page names its release");
	unlike(text_of($page), qr/\blimit|regression/, '... and shows no limits');
	unlike(text_of($page), qr/\brelease \d/, '... and no comparison with an earlier release');
}

# Returns the exit status of a run that has checked these figures, and what it printed.
sub outcome
{
	my ($check) = @_;
	local %Bench::Limits::regression;
	local *STDERR;
	open STDERR, '>', \(my $printed = '') or die "cannot capture: $!\n";
	$check->();
	my $status = Bench::Limits::exit_status();
	return "$status $printed";
}

%Bench::Limits::LIMIT = ('q / Java, loopback' => 'at most 0.5', 'growth, loopback' => 'at most 4.6',
	rate => 'at least 100');
%Bench::Limits::GOAL = (shown => 'at most 1');
is(outcome(sub { Bench::Limits::checked('rate', 100) }), '0 ', 'a rate that reaches its lower limit keeps it');
is(outcome(sub { Bench::Limits::checked('shown', 1e9) }), '0 ', 'a figure with only a goal fails no run');
Bench::Limits::goal_lines();
is(outcome(sub { Bench::Limits::checked('rate', 99) }), "2 regression: rate: 99, but the limit is at least 100\n",
	'a lower rate is a regression, and fails the run');
ok(!eval { Bench::Limits::checked('renamed', 1); 1 }, 'to check a figure that is not listed is an error');
{
	local $Bench::Limits::GOAL{rate} = 'at least 200';
	local $Bench::Limits::LIMIT{'rate, slow'} = 'at least 10';
	is(outcome(sub { Bench::Limits::checked('rate', @$_) for [200], [ 10, 'slow' ] }), '0 ',
		'a missed goal is no regression, and a line may have its own limit');
	is_deeply([ grep { /rate/ } Bench::Limits::goal_lines() ],
		[ '| rate | 200.00 | at least 200 | met |', '| rate, slow | 10.00 | at least 200 | missed |' ],
		'the page shows each figure beside its goal');
}
Bench::Limits::apply_if(0);
is(outcome(sub { Bench::Limits::checked('rate', 99) }), '0 ', 'a run with other sizes is not judged');
Bench::Limits::apply_if(1);

my $report = { comparisons => [$result], failures => [ { what => 'other row', reason => 'broken' } ],
	checks => [ { name => 'growth', place => 'near', value => 5, unit => 'x' } ],
	setting => { map({ $_ => 1 } qw(rows regions rounds warm_up heap cores processor memory_gb kernel
		load_at_start date command release)), delay_ms => 1 } };
my $md;
is(outcome(sub { $md = Bench::Report::markdown($report) }), "2 regression: growth, loopback: 5, but the limit is at most 4.6\n",
	'of two figures, the one that exceeds its limit fails the run, and not the one that reaches it');
like($md, qr/^\| q \|.* 0\.50 \|.*^\| growth \| loopback \| 5\.00 \|/ms, 'the report shows both as plain figures');
like($md, qr/^- other row: broken$/m, '... and what could not be measured');
{
	my $beside = Bench::Compare::compare({ %$row, sides => [ fdw => {}, local => {} ] },
		{ fdw => Given->new(@slow, 30), local => Given->new(@slow, 10) }, 'near', 1);
	like(Bench::Report::markdown({ %$report, comparisons => [$beside] }),
		qr{\| local table \|.*\| / local table \|\n.*\n\| q \|.*\| 10\.0 \(10\.0-10\.0\) \|.*\| 3\.00 \|$}m,
		'... and a local table beside the other sides');
}

my $dir = tempdir(CLEANUP => 1);
{
	my $run = { %$report, checks => [ { name => 'growth', place => 'near', value => 1.00499999, unit => 'x' } ],
		setting => { %{ $report->{setting} }, postgresql => '15.20' } };
	local *Bench::Report::print_terminal = sub { };
	Bench::Report::write_all($run, "$dir/new/results");
	my ($json, $page) = map { local (@ARGV, $/) = "$dir/new/results/latest.$_"; <> } 'json', 'md';
	is(Bench::Report::markdown(decode_json($json)), $page, "a run's page can be made again from its JSON file");
	is(decode_json($json)->{setting}{postgresql}, '15.20', '... which keeps versions as they are');
}
is(system($^X, "-I$Bin/../../bench/lib", '-MBench::Limits', '-e', 'open STDERR, ">", "/dev/null"; $! = 2; die') >> 8, 1,
	'a script that dies does not exit as after a regression');
Bench::Plot::write_svg($report, "$dir/plot.svg");
my $svg = do { local (@ARGV, $/) = "$dir/plot.svg"; <> };
is(scalar(() = $svg =~ /<rect class="java near" [^>]*height="9"/g), 1, 'the plot has a bar for each ratio');

# ---- the proxy ----

$SIG{ALRM} = sub { die "the proxy keeps us waiting\n" };
alarm 60;

my $build = `cc -std=gnu2x -Wall -Wextra -Werror -O2 -o $dir/proxy $Bin/../../bench/proxy.c 2>&1`;
is($build, '', 'the proxy compiles without a warning');

my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1) or die "listen: $!";
my $pid = open2(my $out, my $in, "$dir/proxy", 20_000, '127.0.0.2', '127.0.0.1', $server->sockport);
is(readline($out), "ready\n", 'the proxy starts');
my $client = IO::Socket::INET->new(PeerAddr => '127.0.0.2', PeerPort => $server->sockport) or die "connect: $!";
my $peer = $server->accept;

my $begin = clock_gettime(CLOCK_MONOTONIC);
syswrite($client, 'ping');
sysread($peer, my $ping, 4);
syswrite($peer, 'pong');
sysread($client, my $pong, 4);
my $took = clock_gettime(CLOCK_MONOTONIC) - $begin;
is("$ping$pong", 'pingpong', 'bytes pass both ways');
cmp_ok($took, '>=', 0.04, 'a round trip takes the delay twice');

# More than a direction holds, so that it must stop reading and go on.
my $block = join('', map { chr(rand 256) } 1 .. 1 << 16);
my $blocks = 1600;
my $writer = fork // die "fork: $!";
if ($writer == 0)
{
	$peer->blocking(1);
	for (1 .. $blocks) { print $peer $block or die "write: $!" }
	close $peer;
	POSIX::_exit(0);
}
close $peer;
select(undef, undef, undef, 0.3);
my ($same, $got) = (0, '');
while (read($client, $got, length $block)) { $same++ if $got eq $block }
is($same, $blocks, 'all bytes come, in order, and then the end');
waitpid($writer, 0);
print $in "count\n";
is(readline($out), join(' ', 4, 4 + $blocks * length $block) . "\n", 'they are counted');
close $in;
waitpid($pid, 0);
is($?, 0, 'the proxy ends with its input');

done_testing();
