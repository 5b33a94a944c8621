# HTableWorkers - processes that keep using an HTableNode while it crashes, and log what they see.
#
#	$w = HTableWorkers->new($pg)
#	$w->start($name, $step)		repeats $step in a new process, logs the lines that it returns, and returns the PID
#	$w->stop(@pids)				lets these end their steps, and returns how many have died instead
#	$w->direct_to($pg)			their next sessions go to this server
#	$w->logged($kind)			returns the rest of each logged line that begins with the pattern $kind
package HTableWorkers;

use strict;
use warnings;

use File::Temp;
use POSIX ();

sub new
{
	my ($class, $pg) = @_;
	my $self = bless { dir => File::Temp->newdir }, $class;
	$self->direct_to($pg);
	return $self;
}

sub direct_to
{
	my ($self, $pg) = @_;
	$self->{pg} = $pg;
	unlink "$self->{dir}/primary";
	return symlink $pg->{home}, "$self->{dir}/primary";
}

sub start
{
	my ($self, $name, $step) = @_;
	my $seed = int rand 2**31;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	my $stop = 0;
	local $SIG{TERM} = sub { $stop = 1 };
	srand $seed;
	delete $self->{pg}{db};
	$self->{pg}{home} = "$self->{dir}/primary";
	my $good = eval {
		open my $log, '>', "$self->{dir}/$name.log" or die "$name: $!\n";
		$log->autoflush(1);
		# The directory disappears if the test dies.
		print {$log} map { "$_\n" } $step->() while !$stop && -d $self->{dir};
		close $log;
	};
	return POSIX::_exit($good ? 0 : 1);
}

sub stop
{
	my ($self, @pids) = @_;
	kill TERM => @pids;
	return scalar grep { waitpid($_, 0); $? } @pids;
}

sub logged
{
	my ($self, $kind) = @_;
	local @ARGV = glob "$self->{dir}/*.log";
	return map { /^$kind (.*)\n/ } @ARGV ? <<>> : ();
}

1;
