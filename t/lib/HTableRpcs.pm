# HTableRpcs - counts the RPCs of statements, without those that only the passing of time has caused.
#
#	rpcs_of($db, $work, %options)	the RPCs of SQL, or of code, which gets the number of the run
#	least_of($count, %options)		the same for code that runs the work and returns its count
#	rpcs_so_far($db)				the session's counter, for work that no cache concerns or that allows for them
#
# A session renews its caches when it next needs them: Phoenix's definition of a table after 1 or 5 seconds, HBase's
# features after 10, and sizes, families and endpoints after 60.  No statement renews them all, and some renewals look
# like any other RPC.  But time only ever adds RPCs, and a renewed answer lasts.  So the work runs several times in a
# row, and the lowest count is its own.  An RPC that it always sends is in every count.
#
#	enough => N			stops at a count of N or less, since no later one can change the check's verdict
#	runs => N			replaces RUNS
#	before, after		SQL or code around each run, which is not counted
#	reset				likewise before each repetition.  It must restore what the check is about, or else a
#						repetition hides what only the first run costs.
#	server => NAME		counts the RPCs of all sessions to this foreign server
#
# HTABLE_TEST_RECOUNT repeats all work at least once, and takes only the repetitions' counts, which tests `reset`.
package HTableRpcs;

use strict;
use warnings;

use Exporter 'import';
use List::Util qw(min);
use Test::More ();

our @EXPORT_OK = qw(least_of rpcs_of rpcs_so_far);

# One run renews what has expired before, and two more may each meet a pause or the end of another cache's lifetime.
use constant RUNS => 4;

sub rpcs_so_far
{
	my ($db, $server) = @_;
	return scalar $db->selectrow_array(defined $server
		? "SELECT coalesce(sum(calls), 0) FROM htable_stat_servers WHERE server_name = '$server'"
		: 'SELECT coalesce(sum(rpcs), 0) FROM htable_get_connections()');
}

sub least_of
{
	my ($count, %options) = @_;
	my @counts;
	for my $run (1 .. $options{runs} // RUNS)
	{
		my $rpcs = $count->($run);
		next if $run == 1 && $ENV{HTABLE_TEST_RECOUNT} && !$options{runs};
		push @counts, $rpcs;
		last if defined $options{enough} && $rpcs <= $options{enough};
	}
	Test::More::note("RPCs of each run: @counts") if @counts > 1;
	return min @counts;
}

sub rpcs_of
{
	my ($db, $work, %options) = @_;
	return least_of(sub {
		my ($run) = @_;
		my $do = sub { my ($step) = @_; ref $step ? $step->($run) : $db->do($step) if defined $step };
		$do->($options{reset}) if $run > 1;
		$do->($options{before});
		my $before = rpcs_so_far($db, $options{server});
		$do->($work);
		my $rpcs = rpcs_so_far($db, $options{server}) - $before;
		$do->($options{after});
		return $rpcs;
	}, %options);
}

1;
