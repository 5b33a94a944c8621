# HTableLossy - a proxy on loopback that now and then loses a request to the region server, or its answer.
#
#	$proxy = HTableLossy->new($seed, $loss)	$loss is the share of writing calls that are cut
#	HTableLossy->new($seed, $loss, @servers)	for a cluster: each host:port,
#												first the region server whose calls are cut
#	$proxy->hosts							the value of the server option "hosts" that leads through the proxy
#	$proxy->lost							the writing calls cut since the last lost(): [request or answer, now_ms]
#	$proxy->finish							stops the proxy
#
# The proxy listens at the ports of the sandbox's HBase, on another loopback address.  It also delays some writing
# calls, so that other clients get between a lookup and the write that relies on it.
#
# A connection is cut only when the region server has answered all calls that were passed on.  So
# a write whose outcome is unknown has happened by the time its client hears of that, or never will.
package HTableLossy;

use strict;
use warnings;

use HTableTest qw(now_ms);
use IO::Select;
use IO::Socket::INET;
use List::Util qw(max min);
use POSIX ();
use Socket qw(AF_UNIX IPPROTO_TCP PF_UNSPEC SOCK_STREAM TCP_NODELAY);

use constant {
	PREAMBLE_BYTES => 6,     # "HBas", the version and the kind of authentication (RpcServer.java)
	HEADER_BYTES => 48,      # Length of the prefix of a frame that contains the name of the RPC's method.
	READ_CUT_DIVISOR => 8,   # Reading calls are cut less often than writing calls, by this factor.
	DELAYED_SHARE => 0.25,
	LONGEST_DELAY_MS => 8,
};

# Returns an address of loopback at which all ports are free, and a listening socket for each.
sub _listen
{
	my (@ports) = @_;
	for my $address (map { "127.0.9.$_" } 1 .. 254)
	{
		my @sockets = grep { defined }
			map { scalar IO::Socket::INET->new(Listen => 64, LocalAddr => $address, LocalPort => $_, ReuseAddr => 1) }
				@ports;
		return ($address, @sockets) if @sockets == @ports;
	}
	die "the proxy finds no free address: $!\n";
}

sub new
{
	my ($class, $seed, $loss, @servers) = @_;
	@servers = @ENV{qw(HTABLE_RS_ADDRESS HTABLE_MASTER_ADDRESS HTABLE_QUORUM)} if !@servers;
	my ($host, $port) = split /:/, $servers[0];
	my ($address, @listeners) = _listen(map { /:(\d+)$/ } @servers);
	socketpair my $control, my $inner, AF_UNIX, SOCK_STREAM, PF_UNSPEC or die "socketpair: $!\n";
	my $self = bless { host => $host, port => $port, address => $address, loss => $loss, control => $control }, $class;
	$self->{pid} = fork // die "fork: $!\n";
	return $self if $self->{pid};

	local @SIG{qw(INT TERM)} = ('DEFAULT') x 2;
	close $control;
	$inner->autoflush(1);
	srand $seed;
	eval { $self->_serve($inner, @listeners); 1 } or warn $@;
	POSIX::_exit(0);
}

sub hosts { return "$_[0]{host}=$_[0]{address}" }

sub lost
{
	my ($self) = @_;
	syswrite $self->{control}, '?';
	return map { [ split /@/ ] } split ' ', readline($self->{control}) // die "the proxy has ended\n";
}

sub finish
{
	my ($self) = @_;
	shutdown $self->{control}, 1;
	waitpid $self->{pid}, 0;
	return;
}

# ---- the proxy's process ----

# Runs the proxy until the test closes its end of $control, on which each byte asks for the list of lost calls.
sub _serve
{
	my ($self, $control, @listeners) = @_;
	my $select = $self->{select} = IO::Select->new($control, @listeners);
	my %listens = map { $_ => 1 } @listeners;
	@$self{qw(links lost)} = ({}, []);
	while (1)
	{
		my @delayed = grep { $_->{due} } values %{ $self->{links} };
		my $timeout = @delayed ? max(0, min(map { $_->{due} } @delayed) - now_ms()) / 1000 : undef;
		for my $socket ($select->can_read($timeout))
		{
			if    ($listens{$socket})             { $self->_accept($socket) }
			elsif ($socket != $control)           { $self->_receive($socket) }
			elsif (sysread $control, my $byte, 1) { print {$control} join(' ', splice @{ $self->{lost} }), "\n" }
			else                                  { return }
		}
		$self->_pass_requests($_) for grep { $_->{due} && $_->{due} <= now_ms() } @delayed;
	}
}

sub _has_regions { return $_[1] == $_[0]{port} }

sub _accept
{
	my ($self, $listener) = @_;
	my $client = $listener->accept or return;
	my $server = IO::Socket::INET->new(PeerAddr => $self->{host}, PeerPort => $listener->sockport) or return;
	my $link = { client => $client, server => $server, requests => '', answers => '', unanswered => 0,
		is_lossy => $self->_has_regions($listener->sockport) };
	for my $socket ($client, $server)
	{
		setsockopt $socket, IPPROTO_TCP, TCP_NODELAY, 1;
		$self->{links}{$socket} = $link;
		$self->{select}->add($socket);
	}
	return;
}

sub _close
{
	my ($self, $link) = @_;
	delete $link->{due};
	for my $socket (@$link{qw(client server)})
	{
		delete $self->{links}{$socket};
		$self->{select}->remove($socket);
		close $socket;
	}
	return;
}

sub _receive
{
	my ($self, $socket) = @_;
	my $link = $self->{links}{$socket} or return;
	sysread $socket, my $bytes, 65_536 or return $self->_close($link);
	my $from_client = $socket == $link->{client};
	return print { $link->{ $from_client ? 'server' : 'client' } } $bytes if !$link->{is_lossy};
	$link->{ $from_client ? 'requests' : 'answers' } .= $bytes;
	return $self->_pass_answers($link) if !$from_client;
	return $link->{due} ? () : $self->_pass_requests($link);
}

# Returns the first frame of $bytes, including its length word and the $skip bytes before that; nothing if incomplete.
sub _first_frame
{
	my ($bytes, $skip) = @_;
	return if length $bytes < $skip + 4;
	my $length = $skip + 4 + unpack 'N', substr $bytes, $skip, 4;
	return length $bytes < $length ? () : substr $bytes, 0, $length;
}

# Forwards, delays or cuts a connection's complete requests.  The first frame is its header, which gets no response.
sub _pass_requests
{
	my ($self, $link) = @_;
	while (!$link->{cut} && (my ($frame) = _first_frame($link->{requests}, $link->{greeted} ? 0 : PREAMBLE_BYTES)))
	{
		if ($link->{greeted}++)
		{
			my $writes = substr($frame, 0, HEADER_BYTES) =~ /Mutate|Multi|ExecService/;
			return $link->{due} = now_ms() + rand LONGEST_DELAY_MS
				if $writes && !delete $link->{due} && rand() < DELAYED_SHARE;
			if (rand() < $self->{loss} / ($writes ? 1 : READ_CUT_DIVISOR))
			{
				$link->{cut} = rand() < 0.5 ? 'request' : 'answer';
				push @{ $self->{lost} }, "$link->{cut}\@" . now_ms() if $writes;
				last if $link->{cut} eq 'request';
			}
			$link->{unanswered}++;
		}
		print { $link->{server} } substr $link->{requests}, 0, length $frame, '';
	}
	return $self->_pass_answers($link);
}

sub _pass_answers
{
	my ($self, $link) = @_;
	while (my ($frame) = _first_frame($link->{answers}, 0))
	{
		substr $link->{answers}, 0, length $frame, '';
		$link->{unanswered}--;
		print { $link->{client} } $frame if !$link->{cut};
	}
	$self->_close($link) if $link->{cut} && $link->{unanswered} <= 0;
	return;
}

1;
