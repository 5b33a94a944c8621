# HTableWaits - an HTableGate that counts how often a session waits for HBase, one wait after the other.
#
#	$meter = HTableWaits->for_sandbox
#	$meter->waits($db, $sql)	runs a statement, and returns a list of the requests for each wait
#
# The proxy withholds the responses until it has all of them and the session sleeps.  So RPCs that are in flight
# together count as one wait, however fast the machine is.  The session must run on this machine.
package HTableWaits;

use strict;
use warnings;

use parent 'HTableGate';

use HTableUtils qw(text_of);
use List::Util qw(any uniq);

use constant POLL_INTERVAL_S => 0.001;

sub waits
{
	my ($self, $db, $sql) = @_;
	@$self{qw(waits requests)} = ([], []);
	$self->watch(qw(Get Scan Multi Mutate ExecService));
	my ($state, $error) = $self->run($db, $sql, sub { push @{ $self->{requests} }, $_[3]; return });
	die "$sql: $error\n" if $state;
	return @{ $self->{waits} };
}

sub _pass_answers    ## no critic (ProhibitUnusedPrivateSubroutines)
{
	my ($self, $link) = @_;
	while (my ($frame) = HTableLossy::_first_frame($link->{answers}, 0))    ## no critic (ProtectPrivateSubs)
	{
		$link->{withheld} .= substr $link->{answers}, 0, length $frame, '';
		$link->{unanswered}--;
	}
	$self->_close($link) if $link->{cut} && $link->{unanswered} <= 0;
	return;
}

sub when_quiet
{
	my ($self, $db) = @_;
	my @links = uniq values %{ $self->{links} };
	return if !(any { $_->{withheld} } @links) || any { $_->{unanswered} > 0 } @links;

	# A session that sleeps has sent all that it could.
	return if text_of("/proc/$db->{pg_pid}/stat") !~ /\) S / || $self->{select}->can_read(0);
	push @{ $self->{waits} }, [ splice @{ $self->{requests} } ];
	print { $_->{client} } delete $_->{withheld} // '' for @links;
	return;
}

1;
