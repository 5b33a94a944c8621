# Harness.pm - the beginning and the end of every benchmark: its options, and its results page.
#
#	my %option = options(rows => 1_000_000, rounds => 5);
#	...
#	write_results(about => 'What was measured.', lines => [ head('query', 'ms'), row('scan', 12) ]);
#	exit Bench::Limits::exit_status();
#
# In between, Bench::Servers sets up foreign servers, and Bench::Rounds takes the samples.
package Bench::Harness;
use strict;
use warnings;

use Exporter 'import';
use File::Path qw(make_path);
use FindBin qw($Bin $Script);
use Getopt::Long qw(:config no_auto_abbrev);
use List::Util qw(all pairkeys);

use Bench::Limits;
use Bench::Measure qw(machine);
use Bench::Report;

our @EXPORT_OK = qw(options usage setting head row write_results);

# The limits hold only if these options have their defaults.
my @SIZES = qw(rows regions threads commits jobs cells scale);

# Each option's type for Getopt::Long.  Those that are not listed are flags.
my %TYPE = ((map { $_ => '=i' } @SIZES, qw(rounds joins quiet)), scale => '=f', seconds => '=f',
	only => '=s', layout => '=s', results => '=s', phoenix => '!', proxy => '!');

my $benchmark = $Script eq 'run' ? './sandbox bench' : "./sandbox bench --$Script";
my (@names, %default, %option, %setting);

# Dies with the reason, and with the benchmark's options and their defaults.
sub usage
{
	my ($reason) = @_;
	my @forms = map {
		my $type = $TYPE{$_} // q{};
		my $value = length $default{$_} ? $default{$_} : uc;
		$type eq '!' ? "[--no-$_]" : $type ? "[--$_ $value]" : "[--$_]";
	} @names;
	die $reason ? "$reason\n" : q{}, "usage: $benchmark @forms\n";
}

# Takes the names and defaults of the benchmark's options, and returns their values.  Each benchmark has "results".
sub options
{
	my (@defaults) = @_;
	%option = %default = (results => "$Bin/results", @defaults);
	@names = ((grep { $_ ne 'results' } pairkeys @defaults), 'results');
	my $command = join ' ', $benchmark, map { m{[^\w.,=/-]} ? "'$_'" : $_ } @ARGV;
	GetOptions(\%option, map { $_ . ($TYPE{$_} // q{}) } @names) && !@ARGV or usage();
	for my $name (grep { defined $option{$_} } @SIZES, qw(rounds seconds))
	{
		usage("--$name must be positive") if $option{$name} <= 0;
	}
	usage('only the sandbox can start the servers') if !$ENV{HTABLE_QUORUM};
	Bench::Limits::apply_if(all { $option{$_} == $default{$_} } grep { defined $default{$_} } @SIZES);
	%setting = (%{ machine() }, Bench::Report::versions(), command => $command =~ s/ --results[ =](?:'.*?'|\S+)//r);
	return %option;
}

# Returns the command, the machine at its start, and the versions of what is measured.
sub setting { return \%setting }

sub row { my (@cells) = @_; return '| ' . join(' | ', @cells) . ' |' }

# Returns the lines that begin a table.
sub head { my (@cells) = @_; return (q{}, row(@cells), row(('---') x @cells)) }

# Prints a results page, and writes it if the option "results" names a directory.
#
#	about	the sentences before those on the machine
#	lines	the rest of the page
#	method	the anchor of a section of bench/README.md, if one explains the benchmark
#	name	the file's name, if it is not the benchmark's
sub write_results
{
	my (%page) = @_;
	my $method = $page{method} ? " ([method](../README.md#$page{method}))" : q{};
	my $machine = "PostgreSQL $setting{postgresql}, HBase $setting{hbase}, $setting{cores} cores ($setting{processor})"
		. " shared by clients and servers, load $setting{load_at_start} at the start.";
	my $text = join "\n", "Measured $setting{date} by `$setting{command}` with $setting{release}$method.", q{},
		join(' ', $page{about} // (), $machine), @{ $page{lines} }, Bench::Limits::goal_lines(), q{};
	print $text;
	return if !$option{results};
	make_path($option{results});
	return Bench::Report::write_file("$option{results}/" . ($page{name} // $Script) . '.md', $text);
}

1;
