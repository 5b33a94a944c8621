# silent_zookeepers.pl - the cluster is found while some members of ZooKeeper are silent, and while all are slow.
use strict;
use warnings;

use IO::Select;
use IO::Socket::INET;
use IPC::Open2 qw(open2);
use POSIX ();
use Test::More;

use constant {
	TIMEOUT_MS => 20_000,
	LOOKUPS => 20,		# The order of the members is random.  In every fifth, the first two are silent.
	SLOW_S => 4			# More than a sixth of the timeout.
};

chomp(my $installed = qx{'$ENV{PG_CONFIG}' --pkglibdir});
my ($live) = split /,/, $ENV{HTABLE_QUORUM};

sub listener { return IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 128) // die "listen: $!\n" }

sub addresses { return map { '127.0.0.1:' . $_->sockport } @_ }

# Runs htable_quorum $n times at once, and returns each output.
sub outputs
{
	my ($n, $members, $input, @arguments) = @_;
	my @runs;
	for (1 .. $n)
	{
		my $pid = open2(my $out, my $in, "$installed/htable_quorum", join(',', @$members), '/hbase', TIMEOUT_MS,
			@arguments);
		print {$in} $input;
		close $in;
		push @runs, [ $pid, $out ];
	}
	local $/;
	my @outputs = map { readline($_->[1]) // '' } @runs;
	waitpid $_->[0], 0 for @runs;
	return @outputs;
}

# Passes one connection on to ZooKeeper, after a delay.
sub forward_late
{
	my ($listener) = @_;
	my $client = $listener->accept;
	sleep SLOW_S;
	my $server = IO::Socket::INET->new($live) // return;
	while (my ($from) = IO::Select->new($client, $server)->can_read)
	{
		sysread $from, my $bytes, 65_536 or last;
		syswrite $from == $client ? $server : $client, $bytes;
	}
	return;
}

sub failures { return join '', grep { !/^meta-region-server / } @_ }

my @silent = map { listener() } 1 .. 3;
my $half_silent = [ addresses(@silent), ($live) x 3 ];
is(failures(outputs(LOOKUPS, $half_silent, '')), '', 'all lookups succeed while three of six addresses are silent');

# The keeper answers the request 0 with the position, which is 0 without a mirror.
my $zero = pack 'Q', 0;
is(scalar(grep { $_ eq $zero } outputs(LOOKUPS, $half_silent, $zero, 'position')), LOOKUPS,
	"... and so does the keeper of a mirror's position");

my $slow = listener();
my @forwarders = map {
	my $pid = fork // die "fork: $!\n";
	if ($pid == 0) { alarm 60; forward_late($slow); POSIX::_exit(0) }
	$pid;
} 1 .. 8;
is(failures(outputs(1, [ (addresses($slow)) x 6 ], '')), '', 'a member may take longer than its share of the timeout');
kill KILL => @forwarders;
waitpid $_, 0 for @forwarders;

done_testing();
