# Checks.pm - what is measured of htable_fdw alone: how cost grows, first queries,
# memory, ANALYZE, partitions side by side.
#
# Each check returns measurements: { name, place, value, unit, detail }, of
# which detail may be missing.
package Bench::Checks;
use strict;
use warnings;

use List::Util qw(max min);

use Bench::Fdw;
use Bench::Measure qw(median spread peak_kb);
use Bench::Rounds qw(must_agree take_turns);
use Bench::Rows;

my $SCAN = 'SELECT count(name), sum(age), max(city), sum(score) FROM';

# The ratio of one round varies by more than a budget may cost.
use constant MIN_BUDGET_ROUNDS => 25;

# name => the tables it needs, whether it goes through the proxy too, the work
sub checks
{
	return (
		{ name => 'range touches one region', tables => ['bench'], work => \&one_region },
		{ name => 'first query of a session', tables => ['bench'], far => 1, work => \&first_query },
		{ name => 'memory over a scan', tables => ['bench'], work => \&memory },
		{ name => 'four times the rows', tables => [ 'bench', 'bench_quarter' ], work => \&growth },
		{ name => '64 regions', tables => [ 'bench', 'bench_64' ], work => \&many_regions },
		{ name => 'under a budget', tables => ['bench'], work => \&budget },
		{ name => 'ANALYZE', tables => ['bench'], far => 1, work => \&analyze },
		{ name => 'two foreign partitions', tables => [ 'bench_low', 'bench_high' ], far => 1,
			work => \&partitions },
		{ name => 'planning an OR of 800 ranges', tables => ['bench'], work => \&planning });
}

# The queries of the comparisons, under a budget of twice the table's rows and without one, in turns.
sub budget
{
	my ($run) = @_;
	my ($side, @results) = Bench::Fdw->connect('near');
	my $point = { sql => 'SELECT * FROM t WHERE id = $1', bind => ['r000000007'], times => 2000 };
	for my $row (grep { $_->{name} !~ /5 000/ } Bench::Rows::comparisons('near', $run->{rows}, []))
	{
		my $work = $row->{sides}[1]{sql} ? $row->{sides}[1] : $point;
		my %budget = (none => -1, ample => 2 * $run->{rows});
		my $turns = take_turns(sides => [qw(none ample)], rounds => max($run->{rounds}, MIN_BUDGET_ROUNDS),
			warm_up => 2, sample => sub {
				$side->db->do("SET htable_fdw.examined_rows_limit = $budget{ $_[0] }");
				return { ms => ($side->perform($work))[0] };
			});
		push @results,
			{ name => "under a budget, $row->{name}", value => $turns->ratio('ample', 'none'), unit => 'times as long' };
	}
	$side->db->disconnect;
	return @results;
}

sub one_region
{
	my ($run) = @_;
	my ($from, $to) = map { sprintf('r%09d', $_) } $run->{rows} * 0.4, $run->{rows} * 0.41;
	my $lines = $run->{near}->db->selectcol_arrayref('EXPLAIN (ANALYZE, VERBOSE, TIMING OFF)'
		. " SELECT * FROM t WHERE id >= '$from' AND id < '$to'");
	my ($regions) = map { /HBase Regions: (\d+)/ } @$lines;
	return { value => $regions // die("EXPLAIN shows no regions\n"), unit => 'regions' };
}

# The connection exists; what its first query adds is ours: loading the library,
# ZooKeeper, hbase:meta, the region server.
sub first_query
{
	my ($run, $place) = @_;
	my $turns = first_queries($place, 2 * $run->{rounds}, 1);
	return { value => $turns->median($place, 'first') - $turns->median($place, 'warm'), unit => 'ms above a warm one',
		detail => { map { ("${_}_ms" => $turns->spread($place, $_)) } qw(first warm) } };
}

# Returns rounds with the ms of the "first" query of a new session in the schema, and of a "warm" one.
sub first_queries
{
	my ($schema, $rounds, $warm_up) = @_;
	my $query = "SELECT name FROM t WHERE id = 'r000000007'";
	return take_turns(sides => [$schema], rounds => $rounds, warm_up => $warm_up, sample => sub {
		my $side = Bench::Fdw->connect($schema);
		$side->db->do('SELECT 1');
		my ($first, @again) = map { $side->milliseconds($query) } 0 .. 5;
		$side->db->disconnect;
		return { first => $first, warm => median(@again) };
	});
}

# Rows are thrown away by a cursor's MOVE, so only the scan itself can grow.
sub memory
{
	my ($run) = @_;
	my $side = Bench::Fdw->connect('near');
	my $pid = $side->client_pid;
	$side->db->begin_work;
	$side->db->do('DECLARE c NO SCROLL CURSOR FOR SELECT * FROM t');
	my $early = int(min(100_000, $run->{rows} / 10));
	$side->db->do("MOVE $early IN c");
	my $before = peak_kb($pid);
	$side->db->do('MOVE ALL IN c');
	my $after = peak_kb($pid);
	$side->db->commit;
	$side->db->disconnect;
	return { value => ($after - $before) / 1024, unit => "MB grown from row $early on",
		detail => { peak_mb => $after / 1024 } };
}

# Scans the tables in turns.  Returns the rounds, and each table's answer, which must not change.
sub scan_in_turns
{
	my ($side, $rounds, @tables) = @_;
	my %work = map { $_ => { sql => "$SCAN $_" } } @tables;
	my %answer;
	my $turns = take_turns(sides => \@tables, rounds => $rounds, sample => sub {
		my ($table) = @_;
		my ($ms, $answer) = $side->perform($work{$table});
		must_agree("$SCAN $table", [ before => $answer{$table} //= $answer ], [ now => $answer ]);
		return { ms => $ms };
	});
	return ($turns, %answer);
}

sub growth
{
	my ($run) = @_;
	my (@ratio, @runs);
	for (1 .. 3)
	{
		my ($turns) = scan_in_turns($run->{near}, 3, qw(quarter t));
		push @ratio, $turns->median('t') / $turns->median('quarter');
		push @runs, { quarter_ms => $turns->spread('quarter'), whole_ms => $turns->spread('t') };
	}
	return { value => max(@ratio), unit => 'x the time, the worst of three runs',
		detail => { runs => \@runs } };
}

sub many_regions
{
	my ($run) = @_;
	my ($turns, %answer) = scan_in_turns($run->{near}, $run->{rounds}, qw(t many));
	must_agree('64 regions', [ few => $answer{t} ], [ many => $answer{many} ]);
	return { value => $turns->ratio('many', 't'), unit => "x the time of $run->{regions} regions",
		detail => { few_ms => $turns->spread('t'), many_ms => $turns->spread('many') } };
}

# The proxy counts bytes: the share is of what a scan of the whole table receives.
sub analyze
{
	my ($run, $place) = @_;
	my $side = $run->{$place};
	my @ms = map { $side->milliseconds('ANALYZE t') } 1 .. 3;
	my ($columns) = $side->db->selectrow_array(
		"SELECT count(*) FROM pg_stats WHERE schemaname = ? AND tablename = 't'", {}, $place);
	die "ANALYZE left no statistics\n" if $columns == 0;
	my @result = ({ value => median(@ms) / 1000, unit => 's' });
	if ($place eq 'far')
	{
		my @mark = $run->{proxy}->bytes;
		$side->milliseconds($_), push @mark, $run->{proxy}->bytes for 'ANALYZE t', "$SCAN t";
		my ($part, $whole) = ($mark[1] - $mark[0], $mark[2] - $mark[1]);
		push @result, { name => 'bytes read by ANALYZE', value => 100 * $part / $whole,
			unit => '% of what a full scan receives',
			detail => { analyze_mb => $part / 1e6, scan_mb => $whole / 1e6 } };
	}
	return @result;
}

# One Append of both against the sum of each alone.
sub partitions
{
	my ($run, $place) = @_;
	my $side = $run->{$place};
	$run->{tables}->declare_partitions($side->db, $place);
	my ($turns, %answer) = scan_in_turns($side, $run->{rounds}, qw(parts low high));
	my ($both, @each) = map { (split(/\|/))[0] } @answer{qw(parts low high)};
	my @ms = map { [ $turns->figures($_) ] } qw(parts low high);
	die "different answers to partitions: $both rows, $each[0] and $each[1] alone\n"
		if $both != $each[0] + $each[1];
	my $plan = $side->plan({ sql => "$SCAN parts" });
	return { value => median(map { $ms[0][$_] / ($ms[1][$_] + $ms[2][$_]) } 0 .. $#{ $ms[0] }),
		unit => 'x the sum of the two alone',
		detail => { append_ms => spread(@{ $ms[0] }), low_ms => spread(@{ $ms[1] }),
			high_ms => spread(@{ $ms[2] }), plan => $plan } };
}

# A condition that PostgreSQL's planner gives on as a tree of so many leaves.
sub planning
{
	my ($run) = @_;
	my $db = $run->{near}->db;
	# PostgreSQL compiles such a condition for seconds, and planning is slow in what that leaves of the heap
	$db->do('SET jit = off');
	my $turns = take_turns(sides => [ 800, 8000 ], rounds => $run->{rounds}, sample => sub {
		my $or = join ' OR ', map { sprintf "id BETWEEN 'r%09d' AND 'r%09d'", $_ * 100, $_ * 100 + 10 } 1 .. $_[0];
		my $lines = $db->selectcol_arrayref("EXPLAIN (SUMMARY) SELECT FROM t WHERE $or");
		return { ms => (map { /Planning Time: ([\d.]+)/ } @$lines)[0] };
	});
	$db->do('RESET jit');
	return map { +{ name => "planning an OR of $_ ranges", value => $turns->median($_), unit => 'ms',
		detail => { planning_ms => $turns->spread($_) } } } 800, 8000;
}

1;
