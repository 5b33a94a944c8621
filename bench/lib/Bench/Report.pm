# Report.pm - the results: a table on the terminal, latest.json and latest.md.
package Bench::Report;
use strict;
use warnings;

use Exporter 'import';
use File::Basename qw(dirname);
use File::Path qw(make_path);
use FindBin;
use JSON::PP;

use Bench::Limits;

our @EXPORT_OK = qw(side_title place_title);

my %SIDE = (fdw => 'htable_fdw', java => 'Java', java4 => 'Java, 4 threads', phoenix => 'Phoenix',
	local => 'local table');
my @SIDES = qw(fdw java java4 phoenix);
my %PLACE = (near => 'loopback', far => 'proxy');

sub side_title { return $SIDE{ $_[0] } }
sub place_title { return $PLACE{ $_[0] } }

# What is compared, by version.
sub versions
{
	my ($postgresql) = `postgres --version` =~ /\) (\S+)/ or die "postgres does not tell its version\n";
	my %version = (postgresql => $postgresql,
		java => `java -version 2>&1` =~ /"([^"]+)"/ ? $1 : 'unknown');
	for my $jar (glob("$ENV{HBASE_JARS}/*.jar"))
	{
		$version{hbase} = $1 if $jar =~ m{/hbase-server-(\d.*)\.jar$};
		$version{phoenix} = $1 if $jar =~ m{/phoenix-core-server-(\d.*)\.jar$};
	}
	my $commit = `git -C "$FindBin::Bin" describe --always --dirty --abbrev=10 2>/dev/null`;
	chomp $commit;
	my $control = do { local (@ARGV, $/) = dirname(__FILE__) . '/../../../htable_fdw.control'; <> };
	my ($release) = $control =~ /^default_version = '(.*)'/m;
	$version{release} = "htable_fdw $release" . ($commit ne '' ? " ($commit)" : '');
	return %version;
}

sub milliseconds { return sprintf($_[0] < 10 ? '%.3f' : $_[0] < 100 ? '%.1f' : '%.0f', $_[0]) }

sub time_of
{
	my ($spread) = @_;
	return '' if !$spread;
	return sprintf('%s (%s-%s)', map { milliseconds($spread->{$_}) } qw(median min max));
}

# This is the ratio's name in bench/limits.tsv.
sub ratio_name
{
	my ($row, $side) = @_;
	return "$row->{name} / $SIDE{$side}, $PLACE{ $row->{place} }";
}

sub ratio_of
{
	my ($row, $side) = @_;
	my $ratio = $row->{ratio}{$side} or return '';
	return sprintf('%.2f', Bench::Limits::checked_if_listed(ratio_name($row, $side), $ratio->{median}));
}

sub number { return abs($_[0]) < 10 ? sprintf('%.2f', $_[0]) : sprintf('%.1f', $_[0]) }

sub value_of
{
	my ($check) = @_;
	return number(Bench::Limits::checked_if_listed("$check->{name}, $PLACE{ $check->{place} }", $check->{value}));
}

sub table
{
	my ($head, @rows) = @_;
	return join('', map { '| ' . join(' | ', @$_) . " |\n" } $head, [map { '---' } @$head], @rows) . "\n";
}

sub rows_of
{
	my ($report, $place) = @_;
	return grep { $_->{place} eq $place } @{ $report->{comparisons} };
}

# ---- Markdown ----

# Returns the path from a run's page to bench/.  The page of --copy lies one directory deeper.
sub path_to_bench { return $_[0]{command} =~ /--copy/ ? '../..' : '..' }

sub md_heading
{
	my ($s) = @_;
	my @version = map { $s->{$_->[0]} ? "$_->[1] $s->{$_->[0]}" : () } [ postgresql => 'PostgreSQL' ],
		[ hbase => 'HBase' ], [ phoenix => 'Phoenix' ], [ java => 'Java' ];
	return "Measured $s->{date} by `$s->{command}` with $s->{release}.\n\n"
		. "$s->{rows} rows x 4 cells in $s->{regions} regions, all in the block cache; HBase's heap $s->{heap}; "
		. join(', ', @version) . ". $s->{cores} cores ($s->{processor}) shared by clients and servers, "
		. "$s->{memory_gb} GB, Linux $s->{kernel}, load $s->{load_at_start} at the start. "
		. "Medians (and extremes) of $s->{rounds} rounds in which the sides take turns, after $s->{warm_up} "
		. "that do not count. A ratio is htable_fdw's time divided by the other's in the same round: "
		. "below 1 htable_fdw is faster. [The benchmark](@{[ path_to_bench($s) ]}/README.md) explains the rows.\n\n";
}

sub md_times
{
	my ($report, $place) = @_;
	my @rows = rows_of($report, $place) or return '';
	my $title = $place eq 'near' ? 'Loopback'
		: "Through a proxy that adds $report->{setting}{delay_ms} ms each way";
	my @sides = (@SIDES, (grep { $_->{sides}{local} } @rows) ? 'local' : ());
	my @longer = map { qq{ "$_->{name}" has $_->{rounds} rounds.} }
		grep { ($_->{rounds} // 0) > $report->{setting}{rounds} } @rows;
	return join(q{}, "## $title\n\nTimes in ms; the point query and LIMIT for one of many.", @longer, "\n\n")
		. table([ 'what', map({ $SIDE{$_} } @sides), map({ "/ $SIDE{$_}" } @sides[1 .. $#sides]) ],
			map { my $row = $_;
				[ $row->{name}, map({ time_of($row->{sides}{$_}{ms}) } @sides),
					map({ ratio_of($row, $_) } @sides[1 .. $#sides]) ] } @rows);
}

# Says how much of Java's time for the sorted load is HBase's own work, below which no client of Puts can get.
sub md_floor
{
	my ($report) = @_;
	my ($load) = grep { $_->{name} eq 'COPY, upsert mode' } rows_of($report, 'near') or return '';
	my ($java, $setting) = ($load->{sides}{java}, $report->{setting});
	my $share = 1000 * $java->{server_cpu_s}{median} / $setting->{cores} / $java->{ms}{median};
	return sprintf("For the sorted load by Puts, HBase's own CPU time on %d cores is %.2f of Java's time, "
		. "before any work of the client. The way to half of Java's time is [mode `bulk`](%s), which writes HFiles.\n\n",
		$setting->{cores}, $share, path_to_bench($setting) . '/../docs/guide/loading.md#bulk-loads-with-hfiles');
}

# What else was measured of each side; small figures are below the kernel's ticks.
sub md_costs
{
	my ($report, $place) = @_;
	my @rows = rows_of($report, $place) or return '';
	my @figure = ([ client_cpu_s => 'client CPU', 1000 ], [ server_cpu_s => 'server CPU', 1000 ],
		[ peak_mb => 'peak memory', 1 ], $place eq 'far' ? [ received_mb => 'received', 1 ] : ());
	my @lines;
	for my $row (@rows)
	{
		for my $name (@{ $row->{order} })
		{
			push @lines, [ $row->{name}, $SIDE{$name}, map { my ($key, undef, $unit) = @$_;
				my $figure = $row->{sides}{$name}{$key};
				$figure ? number($unit * $figure->{median}) : '' } @figure ];
		}
	}
	return "### Processor time (ms), memory and bytes (MB), $PLACE{$place}\n\n"
		. table([ 'what', 'side', map { $_->[1] } @figure ], @lines);
}

# What a check's value was made of; plans and single runs are in the JSON only.
sub parts_of
{
	my ($detail) = @_;
	my @parts;
	for my $key (grep { ref $detail->{$_} ne 'ARRAY' } sort keys %$detail)
	{
		my ($what, $unit) = $key =~ /^(.*)_([a-z]+)$/;
		my $value = $detail->{$key};
		push @parts, "$what " . (ref $value ? time_of($value) : number($value))
			. ' ' . ($unit eq 'mb' ? 'MB' : $unit);
	}
	return join(', ', @parts);
}

sub md_checks
{
	my ($report) = @_;
	my @checks = @{ $report->{checks} } or return '';
	return "## htable_fdw alone\n\n"
		. table([ 'what', 'over', 'measured', 'unit', 'details' ],
			map { [ $_->{name}, $PLACE{ $_->{place} }, value_of($_), $_->{unit},
				parts_of($_->{detail} // {}) ] } @checks);
}

sub md_failures
{
	my ($report) = @_;
	my @failures = @{ $report->{failures} } or return '';
	return "## Not measured\n\n" . join('', map { "- $_->{what}: $_->{reason}\n" } @failures) . "\n";
}

sub markdown
{
	my ($report) = @_;
	my $md = md_heading($report->{setting}) . "![ratios](latest.svg)\n\n"
		. md_times($report, 'near') . md_floor($report) . md_times($report, 'far') . md_checks($report)
		. md_costs($report, 'near') . md_costs($report, 'far') . md_failures($report);
	return join "\n", $md =~ s/\n+\z//r, Bench::Limits::goal_lines(), q{};
}

# ---- the terminal ----

sub print_terminal
{
	my ($report) = @_;
	for my $row (@{ $report->{comparisons} })
	{
		printf "%-28s %-9s %s\n", $row->{name}, $PLACE{ $row->{place} },
			join('  ', map { my $side = $row->{sides}{$_};
				$_ eq 'fdw' ? milliseconds($side->{ms}{median}) . ' ms'
					: sprintf('%s %s (%s)', $SIDE{$_}, milliseconds($side->{ms}{median}),
						ratio_of($row, $_)) } @{ $row->{order} });
	}
	printf "%-28s %-9s %s %s\n", $_->{name}, $PLACE{ $_->{place} }, value_of($_), $_->{unit}
		for @{ $report->{checks} };
	print "not measured: $_->{what}: $_->{reason}\n" for @{ $report->{failures} };
}

sub write_file
{
	my ($file, $text) = @_;
	open(my $out, '>', $file) or die "$file: $!\n";
	print $out $text;
	close $out or die "$file: $!\n";
}

# The figures are rounded in place first, so that the page can be made again from the JSON file.  Versions are no figures.
sub write_all
{
	my ($report, $dir) = @_;
	make_path($dir);
	$report->{$_} = rounded($report->{$_}) for grep { $_ ne 'setting' } keys %$report;
	write_file("$dir/latest.json", JSON::PP->new->canonical->pretty->indent_length(1)->encode($report));
	write_file("$dir/latest.md", markdown($report));
	print_terminal($report);
}

# Six digits are more than was measured.
sub rounded
{
	my ($v) = @_;
	return { map { $_ => rounded($v->{$_}) } keys %$v } if ref $v eq 'HASH';
	return [map { rounded($_) } @$v] if ref $v eq 'ARRAY';
	return defined $v && $v =~ /^-?\d+(\.\d+)?(e[-+]?\d+)?$/ ? 0 + sprintf('%.6g', $v) : $v;
}

1;
