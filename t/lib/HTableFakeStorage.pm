# HTableFakeStorage - runs tools/fake_storage.py, which serves a directory as S3 and as WebHDFS.
package HTableFakeStorage;

use strict;
use warnings;

use File::Basename qw(dirname);
use IPC::Open2 ();

# Starts the fake server for $directory.  If @tls has a certificate and its key, the server uses TLS.
sub start
{
	my ($class, $directory, @tls) = @_;
	my $tools = dirname(__FILE__) . '/../../tools';
	my $pid = IPC::Open2::open2(my $out, my $in, "$tools/python", '-B', "$tools/fake_storage.py", "$directory", @tls);
	chomp(my $port = readline $out // die "the fake storage does not start\n");
	return bless { pid => $pid, in => $in, out => $out, address => "127.0.0.1:$port", tls => @tls ? 's' : '' }, $class;
}

sub address { return $_[0]{address} }

# Returns the options of a foreign server for 's3' or 'hdfs'.
sub options
{
	my ($self, $kind) = @_;
	return "storage 's3://bucket', endpoint 'http$self->{tls}://$self->{address}'" if $kind eq 's3';
	return "storage '$self->{tls}webhdfs://$self->{address}'";
}

sub command
{
	my ($self, @words) = @_;
	print { $self->{in} } "@words\n";
	chomp(my $answer = readline $self->{out});
	return $answer;
}

# Returns the HTTP requests received since the last call, except those to the data node after a redirect.
sub requests
{
	my ($self) = @_;
	return grep { !m{/datanode/v1} } split /\t/, $self->command('log');
}

sub DESTROY
{
	my ($self) = @_;
	local $? = 0;
	kill 'TERM', $self->{pid};
	waitpid $self->{pid}, 0;
	return;
}

1;
