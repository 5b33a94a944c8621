# HTableHosts - network faults on the test hosts of `./sandbox cluster hosts`.
#
# The test and its PostgreSQL servers run on host pg.  Packets are dropped on the other hosts, so pg's kernel sees no
# error, and retransmits.  A silent host still answers ARP, as a router does for a dead one.
package HTableHosts;

use strict;
use warnings;

use Exporter 'import';
use Test::More;

our @EXPORT_OK = qw(drop_packets silence heal power_off power_on count_packets_to packets_counted unsent_bytes
	set_ticket_lifetime figures);

BAIL_OUT('there are no test hosts: run ./sandbox test --full hosts') if ($ENV{HTABLE_HOSTS_STAGE} // '') ne 'inside';

sub _run
{
	my @command = @_;
	open my $output, '-|', @command or die "$command[0]: $!\n";
	my $text = join '', readline $output;
	close $output or die "@command failed\n";
	return $text;
}

# Returns the commands of nft that atomically replace a host's rules.  The keys are "input" and "output".
sub _ruleset
{
	my %rules = @_;
	return 'table ip test; delete table ip test; table ip test { '
		. join('', map { "chain $_ { type filter hook $_ priority 0; $rules{$_}; }; " } keys %rules) . '}';
}

# Makes a host drop only the packets that match these expressions of nft, for "input" and "output".
sub drop_packets
{
	my ($host, %matches) = @_;
	return _run(qw(ip netns exec), $host, 'nft', _ruleset(map { $_ => "$matches{$_} drop" } keys %matches));
}

sub silence { my ($host) = @_; return drop_packets($host, input => '', output => '') }

sub heal { my ($host) = @_; return drop_packets($host) }

sub power_off
{
	my ($host) = @_;
	silence($host);
	return _run($ENV{HTABLE_CLUSTER}, qw(cluster kill), $host);
}

sub power_on
{
	my ($host) = @_;
	heal($host);
	return _run($ENV{HTABLE_CLUSTER}, qw(cluster start), $host);
}

# Starts to count the packets that PostgreSQL and its helper programs send to a host.
sub count_packets_to
{
	my ($host) = @_;
	return _run('nft', _ruleset(output => "meta skuid $ENV{PG_OS_USER} ip daddr $host.test counter"));
}

sub packets_counted { return (_run(qw(nft list table ip test)) =~ /packets (\d+)/)[0] }

# Returns the unacknowledged bytes of each socket to a region server that has any, also if it is closed.  A SYN or a
# FIN alone counts as one byte, and is left out.
sub unsent_bytes { return grep { $_ > 1 } _run(qw(ss -Htn state connected dport = 16020)) =~ /^\S+\s+\d+\s+(\d+)/mg }

sub set_ticket_lifetime
{
	my ($principal, $lifetime) = @_;
	local $ENV{KRB5_KDC_PROFILE} = "$ENV{HTABLE_KEYTABS}/kdc.conf";
	return _run(qw(kadmin.local modprinc -maxlife), $lifetime, $principal);
}

# Logs a line that the sandbox also prints.
sub figures { my ($format, @values) = @_; return note(sprintf "figures: $format", @values) }

1;
