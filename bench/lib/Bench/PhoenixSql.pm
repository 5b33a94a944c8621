# PhoenixSql.pm - runs statements on Apache Phoenix through a long-lived JVM (tools/java/PhoenixSql.java).
package Bench::PhoenixSql;
use strict;
use warnings;

use IPC::Open2;

use Bench::Jvm;

sub start
{
	my ($class, $timeout_ms, @properties) = @_;
	my $self = bless {}, $class;
	$self->{pid} = open2($self->{out}, $self->{in}, Bench::Jvm::java('-Duser.timezone=UTC'), 'phoenix',
		"phoenix.query.timeoutMs=$timeout_ms", @properties);
	return $self;
}

# Runs a statement.  Returns its rows, each a list of values; or undef and the error message.
sub ask
{
	my ($self, $sql) = @_;
	my @rows;
	print { $self->{in} } $sql =~ s/\s+/ /gr, "\n";
	while (my $line = readline $self->{out})
	{
		chomp $line;
		return \@rows if $line eq 'ok';
		my @values = split /\t/, $line, -1;
		return (undef, $values[1]) if $values[0] eq 'error';
		push @rows, [ map { $_ eq '~' ? undef : s/\\x([[:xdigit:]]{2})/chr hex $1/ger } @values ];
	}
	die "Phoenix ended in: $sql\n";
}

sub must
{
	my ($self, $sql) = @_;
	my ($rows, $error) = $self->ask($sql);
	return $rows // die "Phoenix: $sql: $error\n";
}

sub stop
{
	my ($self) = @_;
	close $self->{in};
	waitpid $self->{pid}, 0;
	return;
}

1;
