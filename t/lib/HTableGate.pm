# HTableGate - a proxy on loopback that holds each RPC of a bulk load until a test has decided to pass or drop it.
#
#	$gate = HTableGate->new($host, \@region_servers, @others)	listens at these ports, on another loopback address
#	$gate = HTableGate->for_sandbox		does so for the sandbox's region server, master and ZooKeeper
#	$gate->hosts						the value of the server option "hosts" that leads through the proxy
#	$gate->run($db, $sql, $decide)		runs a statement, and returns its SQLSTATE and its error text
#	$gate->watch(@methods)				holds the RPCs of these methods instead
#	$gate->await_answers				in $decide, waits until HBase has answered all requests that were passed on
#	$gate->deliver_lost_request			passes the last lost request on after all, and waits for its response
#	$gate->stop_listening($port)		refuses connections, as a dead server does
#
# The proxy runs in the test's process, and only during run().  $decide gets the method, the number of calls of that
# method including this one, the server's port, and the request.  If it returns 'request' or 'answer', the request or
# the response is dropped, as in HTableLossy.  With 'hang', the request is dropped and its connection stays open.
package HTableGate;

use strict;
use warnings;

use parent 'HTableLossy';

use DBD::Pg qw(:async);
use HTableTest qw(sqlstate_of);
use IO::Select;
use IO::Socket::INET;

# Interval at which run() checks whether the statement has ended.
use constant POLL_INTERVAL_S => 0.01;

sub new
{
	my ($class, $host, $region_servers, @others) = @_;
	my ($address, @listeners) = HTableLossy::_listen(@$region_servers, @others);    ## no critic (ProtectPrivateSubs)
	return bless {
		methods => 'BulkLoadHFile|PrepareBulkLoad|CleanupBulkLoad',
		host => $host, address => $address, links => {}, select => IO::Select->new(@listeners),
		region_servers => { map { $_ => 1 } @$region_servers }, listeners => { map { $_->sockport => $_ } @listeners }
	}, $class;
}

# With holds_master, the master's RPCs can be held, too.
sub for_sandbox
{
	my ($class, %options) = @_;
	my ($host, $port) = split /:/, $ENV{HTABLE_RS_ADDRESS};
	my ($master, $zookeeper) = map { /:(\d+)$/ } @ENV{qw(HTABLE_MASTER_ADDRESS HTABLE_QUORUM)};
	return $class->new($host, $options{holds_master} ? [ $port, $master ] : ([$port], $master), $zookeeper);
}

sub watch { my ($self, @methods) = @_; return $self->{methods} = join '|', @methods }

sub run
{
	my ($self, $db, $sql, $decide) = @_;
	@$self{qw(decide counts)} = ($decide, {});
	$db->do($sql, { pg_async => PG_ASYNC });
	until (eval { $db->pg_ready } // 1)
	{
		my @readable = $self->{select}->can_read($self->POLL_INTERVAL_S);
		$self->when_quiet($db) if !@readable;
		for my $socket (@readable)
		{
			if (grep { $_ == $socket } values %{ $self->{listeners} }) { $self->_accept($socket) }
			else                                                       { $self->_receive($socket) }
		}
	}
	my $state = sqlstate_of($db, sub { $db->pg_result });
	return ($state, $state eq '' ? '' : $db->errstr);
}

# Is called while a statement runs and nothing arrives.  A test may set a callback for that.
sub when_quiet { my ($self) = @_; return $self->{when_quiet} && $self->{when_quiet}->() }

# Returns how many calls of a method the last statement has made.
sub calls { return $_[0]{counts}{ $_[1] } // 0 }

sub await_answers
{
	my ($self) = @_;
	while (my ($link) = grep { $_->{unanswered} > 0 } values %{ $self->{links} })
	{
		$self->_receive($link->{server});
	}
	return;
}

sub deliver_lost_request
{
	my ($self) = @_;
	my ($port, $bytes) = @{ delete $self->{lost_request} };
	my $server = IO::Socket::INET->new(PeerAddr => $self->{host}, PeerPort => $port) or die "the server is gone: $!\n";
	print {$server} $bytes;
	return sysread($server, my $response, 65_536) || die "the late request has no response\n";
}

sub stop_listening
{
	my ($self, $port) = @_;
	my $listener = delete $self->{listeners}{$port};
	$self->{select}->remove($listener);
	return close $listener;
}

sub _has_regions { return $_[0]{region_servers}{ $_[1] } }    ## no critic (ProhibitUnusedPrivateSubroutines)

sub _pass_requests    ## no critic (ProhibitUnusedPrivateSubroutines)
{
	my ($self, $link) = @_;
	while (!$link->{cut} && (my ($frame) = HTableLossy::_first_frame($link->{requests},
		$link->{greeted} ? 0 : HTableLossy::PREAMBLE_BYTES)))    ## no critic (ProtectPrivateSubs)
	{
		$link->{header} //= $frame;
		if ($link->{greeted}++)
		{
			my ($method) = substr($frame, 0, HTableLossy::HEADER_BYTES) =~ /($self->{methods})/;
			my $verdict = $method
				&& $self->{decide}->($method, ++$self->{counts}{$method}, $link->{client}->sockport, $frame);
			if ($verdict && $verdict eq 'hang')
			{
				substr $link->{requests}, 0, length $frame, '';
				next;
			}
			$link->{cut} = $verdict if $verdict && $verdict =~ /^(?:request|answer)$/;
			if (($link->{cut} // '') eq 'request')
			{
				$self->{lost_request} = [ $link->{client}->sockport, $link->{header} . $frame ];
				last;
			}
			$link->{unanswered}++;
		}
		print { $link->{server} } substr $link->{requests}, 0, length $frame, '';
	}
	return $self->_pass_answers($link);
}

1;
