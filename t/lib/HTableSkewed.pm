# HTableSkewed - a private PostgreSQL server for one test, whose wall clock is ahead of the machine's, or behind it.
#
#	$pg = HTableSkewed->new(%settings)	made in a temporary directory, and not yet started
#	$pg->start($ms, $speed)				starts or restarts the server with its clock $ms ahead, and $speed times as fast
#	$pg->session($database)				a DBI handle, by a Unix socket
#	$pg->single_user($sql)				runs each line as a statement in single-user mode; returns the output
#
# libfaketime shifts the wall clock and leaves the monotonic clock alone.  The server and its
# directory go away with the object.
package HTableSkewed;

use strict;
use warnings;

use DBI;
use File::Temp;
use HTableTest qw(keep_server_log wait_for);
use POSIX ();
use Scalar::Util qw(weaken);

# Seconds to wait for the server; other tests keep the machine busy.
use constant SERVER_TIMEOUT_S => 90;

my @all;

sub _library
{
	my ($library) = grep { -e }
		map { glob "$_/faketime/libfaketime.so.1" } qw(/usr/lib/* /usr/lib /usr/lib64 /usr/local/lib);
	return $library // die "libfaketime is not installed: apt install libfaketime\n";
}

# Starts a program as PostgreSQL's user, and returns its pid.
sub _spawn
{
	my ($self, @words) = @_;
	unshift @words, 'setpriv', "--reuid=$ENV{PG_OS_USER}", '--regid=' . (getpwnam $ENV{PG_OS_USER})[3], '--init-groups'
		if $> == 0;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	exec('sh', '-c', 'cd "$0" && exec "$@" >>log 2>&1 </dev/null', "$self->{home}", @words) or POSIX::_exit(1);
}

sub new
{
	my ($class, %settings) = @_;
	my $home = File::Temp->newdir('htable_skewed.XXXXXX', TMPDIR => 1);
	chown((getpwnam $ENV{PG_OS_USER})[ 2, 3 ], "$home") if $> == 0;
	%settings = (listen_addresses => '', port => 5432, unix_socket_directories => "$home", fsync => 'off',
		timezone => 'UTC', log_timezone => 'UTC', shared_preload_libraries => 'htable_fdw', %settings);
	my $self = bless { home => $home, owner => $$, settings => \%settings }, $class;
	weaken($all[@all] = $self);
	waitpid $self->_spawn(qw(initdb -D data -U postgres --auth=trust --locale=C.UTF-8 --no-sync)), 0;
	die "initdb failed:\n", $self->logged if $?;
	unlink "$home/log";
	return $self;
}

sub start
{
	my ($self, $ms, $speed) = @_;
	$self->stop;
	my @clock = $ms || $speed
		? ('LD_PRELOAD=' . _library(), sprintf('FAKETIME=%+.3f', $ms / 1000) . ($speed ? " x$speed" : ''),
			qw(FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1))
		: ();
	my $settings = $self->{settings};
	$self->{pid} = $self->_spawn('env', @clock, qw(postgres -D data),
		map { "--$_=$settings->{$_}" } sort keys %$settings);
	wait_for(SERVER_TIMEOUT_S, sub { eval { $self->session } }) or die "PostgreSQL does not start:\n", $self->logged;
	return;
}

sub stop
{
	my ($self) = @_;
	my $pid = delete $self->{pid} or return;
	kill INT => $pid;
	return if wait_for(SERVER_TIMEOUT_S, sub { waitpid $pid, POSIX::WNOHANG() });
	kill QUIT => $pid;
	waitpid $pid, 0;
	return;
}

sub session
{
	my ($self, $database) = (@_, 'postgres');
	return DBI->connect("dbi:Pg:dbname=$database;host=$self->{home};port=$self->{settings}{port}", 'postgres', '',
		{ RaiseError => 1, PrintError => 0, PrintWarn => 0, AutoInactiveDestroy => 1, pg_server_prepare => 0 });
}

sub single_user
{
	my ($self, $sql) = @_;
	waitpid $self->_spawn('sh', '-c', 'printf %s "$0" | postgres --single -D data postgres', $sql), 0;
	return $self->logged;
}

sub logged
{
	my ($self) = @_;
	open my $file, '<', "$self->{home}/log" or return '';
	local $/;
	return scalar readline $file;
}

sub DESTROY
{
	my ($self) = @_;
	local ($@, $!, $?);
	return if $self->{owner} != $$ || $self->{finished}++;
	$self->stop;
	keep_server_log($self->logged);
	return;
}

# Global destruction might remove the directory before the log has been read.
END { $_->DESTROY for grep { defined } @all }

1;
