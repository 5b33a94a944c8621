# HTableHttpFS - runs Hadoop's HttpFS with Kerberos on loopback, in front of the HDFS of a secure sandbox.
package HTableHttpFS;

use strict;
use warnings;

use File::Basename qw(dirname);
use File::Temp;
use HTableTest qw(wait_for);
use IO::Socket::INET;

# Writes the configuration of HttpFS, which logs in to HDFS as the proxy user pgsvc.
sub configure
{
	my ($home, $port) = @_;
	my %properties = (
		'httpfs.http.hostname' => '127.0.0.1', 'httpfs.http.port' => $port,
		'httpfs.hadoop.config.dir' => $ENV{HTABLE_HDFS_CONF}, 'httpfs.proxyuser.pgsvc.hosts' => '*',
		'httpfs.proxyuser.pgsvc.users' => '*', 'hadoop.http.temp.dir' => "$home/jetty");
	for ([ 'httpfs.hadoop', 'pgsvc', 'pgsvc' ], [ 'httpfs', 'HTTP/localhost', 'HTTP' ],
		[ 'hadoop.http', 'HTTP/localhost', 'HTTP' ])
	{
		my ($prefix, $principal, $keytab) = @$_;
		@properties{ map { "$prefix.authentication.$_" }
			qw(type kerberos.principal kerberos.keytab kerberos.name.rules) }
			= ('kerberos', "$principal\@$ENV{HTABLE_REALM}", "$ENV{HTABLE_KEYTABS}/$keytab.keytab", 'DEFAULT');
	}
	open my $out, '>', "$home/httpfs-site.xml" or die "$home: $!\n";
	print {$out} '<configuration>',
		(map { "<property><name>$_</name><value>$properties{$_}</value></property>" } keys %properties),
		'</configuration>';
	return close $out;
}

sub start
{
	my ($class) = @_;
	my $home = File::Temp->newdir;
	my $port = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)->sockport;
	my $log = "$ENV{HTABLE_SANDBOX}/logs/httpfs.log";
	configure($home, $port);
	local @ENV{qw(HTABLE_HEAP HTABLE_JAVA8 HTABLE_JAVA_MORE)} = ('256m', '',
		"$ENV{HTABLE_HDFS_CONF}:$ENV{HTABLE_HTTPFS_JARS}/*");
	local $ENV{HTABLE_JVM} = join ' ', "-Djava.security.krb5.conf=$ENV{KRB5_CONFIG}",
		map { "-Dhttpfs.$_.dir=$home" } qw(home config log temp);
	my $pid = fork // die "fork: $!\n";
	$pid or exec 'sh', '-c', 'exec bash "$@" >"$0" 2>&1', $log, dirname(__FILE__) . '/../../tools/sandbox/hbase-run.sh',
		$ENV{HTABLE_DEFAULT_JARS}, $home, "$home/pid", 'org.apache.hadoop.fs.http.server.HttpFSServerWebServer';
	my $self = bless { pid => $pid, home => $home, port => $port }, $class;
	wait_for(60, sub { IO::Socket::INET->new("127.0.0.1:$port") }) or die "HttpFS does not start; log: $log\n";
	return $self;
}

sub url { return "webhdfs://localhost:$_[0]{port}" }

sub DESTROY
{
	my ($self) = @_;
	local $? = 0;
	kill 'KILL', $self->{pid};
	waitpid $self->{pid}, 0;
	return;
}

1;
