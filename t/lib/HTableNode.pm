# HTableNode - a private PostgreSQL server for one test, which can have mirrors and may be killed.
#
#	$pg = HTableNode->new($database, %settings)	starts a server, and creates the extension
#	$pg = HTableNode->without_preloading(...)		likewise, but each session loads the library when it needs it
#	$pg->preload($on)								restarts the server with or without the preloaded library
#	$pg->run(@sql), value($sql), refusal($sql)		run SQL in a session that is reopened after restarts
#	$pg->mirror($local, $column)					returns a column of the mirror's row in htable_mirrors
#	$pg->differences($foreign, $local)				counts the rows that only one of the tables has
#	$pg->follows($foreign, $local)					waits until the tables are equal
#	$pg->arrives($foreign, $local)					returns whether they are equal after htable_mirror_wait
#	$pg->in_one_batch($locals, @sql)				the mirrors get the changes of these statements together
#	$pg->set_aside($local)							"key SQLSTATE" of each row in htable_mirror_errors
#	$pg->pid_of($part)								returns the PID of the postmaster, follower, receiver, apply or sink
#
# The setting "backups" is the database's decision, as for HTableTest's decide_backups; by default it declines them.
# When the server is finished, its replication peer is removed from HBase.
package HTableNode;

use strict;
use warnings;

use DBI;
use Exporter 'import';
use File::Temp;
use HTableTest qw(create_extension keep_server_log wait_for);
use IO::Socket::INET;
use POSIX ();

our @EXPORT_OK = qw(eventually free_port);

# Default timeout of eventually(); it is long because other tests keep the machine busy.
use constant WAIT_TIMEOUT_S => 90;

my @all;

# Calls wait_for, with longer pauses and a default timeout.
sub eventually
{
	my ($code, $seconds) = @_;
	return wait_for($seconds // WAIT_TIMEOUT_S, $code, 0.1);
}

# Returns a free TCP port below the kernel's ephemeral range, so that it stays free during a restart.
sub free_port
{
	CORE::state $port = 26_000 + $$ % 600 * 10;
	1 until IO::Socket::INET->new(Listen => 1, LocalAddr => '127.0.0.1', LocalPort => ++$port);
	return $port;
}

# Runs a program as PostgreSQL's OS user, and returns whether it succeeded.  `launcher` may wrap it.
sub _program
{
	my ($self, @words) = @_;
	unshift @words, 'setpriv', "--reuid=$ENV{PG_OS_USER}", '--regid=' . (getpwnam $ENV{PG_OS_USER})[3], '--init-groups'
		if $> == 0;
	unshift @words, @{ $self->{launcher} // [] };
	return system('sh', '-c', 'cd "$0" && exec "$@" >>programs.log 2>&1 </dev/null', $self->{home}, @words) == 0;
}

sub _make
{
	my ($class, $database) = @_;
	my $home = File::Temp->newdir('htable_mirror.XXXXXX', TMPDIR => 1);
	chown((getpwnam $ENV{PG_OS_USER})[ 2, 3 ], "$home") if $> == 0;
	push @all, bless { home => $home, database => $database, pid => $$, port => free_port() }, $class;
	return $all[-1];
}

sub _configure
{
	my ($self, %settings) = @_;
	return $self->_append_settings(listen_addresses => '', port => 5432, unix_socket_directories => $self->{home},
		fsync => 'off', timezone => 'UTC', log_timezone => 'UTC',
		shared_preload_libraries => 'htable_fdw', 'htable_fdw.mirror_database' => $self->{database},
		'htable_fdw.mirror_address' => "127.0.0.1:$self->{port}", %settings);
}

sub _append_settings
{
	my ($self, %settings) = @_;
	open my $file, '>>', "$self->{home}/data/postgresql.conf" or die "postgresql.conf: $!\n";
	print {$file} map { "$_ = '$settings{$_}'\n" } grep { defined $settings{$_} } sort keys %settings;
	close $file or die "postgresql.conf: $!\n";
	return;
}

sub new
{
	my ($class, $database, %settings) = @_;
	my $backups = delete $settings{backups};
	my $self = $class->_make($database);
	$self->_program(qw(initdb -D data -U postgres --auth=trust --locale=C.UTF-8 --no-sync)) or die "initdb failed\n";
	$self->_configure(%settings);
	$self->start;
	$self->session('postgres')->do("CREATE DATABASE $database");
	create_extension($self->db, $backups);
	return $self;
}

# The node's own session has loaded the library; one from session() has not.
sub without_preloading
{
	my ($class, $database, %settings) = @_;
	return $class->new($database, shared_preload_libraries => '', 'htable_fdw.mirror_database' => undef,
		'htable_fdw.mirror_address' => undef, %settings);
}

sub preload
{
	my ($self, $on) = @_;
	$self->stop;
	$self->_append_settings(shared_preload_libraries => $on ? 'htable_fdw' : '');
	return $self->start;
}

# Runs shell commands as the server's user, in its directory, with PGDATA and PGHOST set.  Returns whether all
# succeeded.
sub shell
{
	my ($self, $commands) = @_;
	return $self->_program('env', "PGDATA=$self->{home}/data", "PGHOST=$self->{home}", 'PGPORT=5432',
		'sh', '-ec', $commands);
}

# Returns another server, not yet started, with its own address and a data directory that $commands create.
sub sibling
{
	my ($self, $commands, %settings) = @_;
	my $other = ref($self)->_make($self->{database});
	$other->shell($commands) or die "$commands failed:\n", $other->printed;
	$other->_configure(%settings);
	return $other;
}

sub base_backup
{
	my ($self, %settings) = @_;
	return $self->sibling("pg_basebackup -D data --no-sync --checkpoint=fast -h $self->{home}", %settings);
}

# Starts and returns a standby that has the WAL up to now, and receives no more.
sub standby
{
	my ($self) = @_;
	my $other = $self->base_backup;
	$other->shell('touch data/standby.signal') or die "no standby was made\n";
	$other->start;
	return $other;
}

# Starts and returns an independent server from a base backup of this one.
sub copy
{
	my ($self, %settings) = @_;
	my $other = ref($self)->_make($self->{database});
	$other->_program(qw(pg_basebackup -D data --no-sync --checkpoint=fast -p 5432 -h), $self->{home})
		or die "no copy was made\n";
	$other->_configure(%settings);
	$other->start;
	return $other;
}

# Saves a base backup for set_back(); it stands for a snapshot of the running server's volume.
sub save
{
	my ($self) = @_;
	$self->_program(qw(pg_basebackup -D saved --no-sync --checkpoint=fast -p 5432 -h), $self->{home})
		or die "nothing was saved\n";
	return;
}

# Restores the stopped server's data directory from the backup of save().  PG_VERSION keeps its inode.
sub set_back
{
	my ($self) = @_;
	$self->_program(qw(find data -type f ! -name PG_VERSION -delete)) && $self->_program(qw(cp -a saved/. data))
		or die "nothing was restored\n";
	return;
}

# Starts the server, with retries: after a kill, the old processes take a moment to exit.
sub start
{
	my ($self) = @_;
	eventually(sub { $self->_program(qw(pg_ctl -D data -l log -w start)) })
		or die "PostgreSQL does not start:\n", $self->logged;
	return;
}

sub stop
{
	my ($self, $mode) = @_;
	return $self->_program(qw(pg_ctl -D data -w stop -m), $mode // 'fast');
}

sub _contents
{
	my ($path) = @_;
	open my $file, '<', $path or return '';
	local $/;
	return scalar readline $file;
}

sub logged { return _contents("$_[0]{home}/log") }
sub printed { return _contents("$_[0]{home}/programs.log") }
sub has_peer { return -e "$_[0]{home}/data/htable_fdw.peer" }
sub listens { return defined IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $_[0]{port}) }

sub pid_of
{
	my ($self, $part) = @_;
	return _contents("$self->{home}/data/postmaster.pid") =~ /^(\d+)/ ? $1 : 0 if $part eq 'postmaster';
	return $self->value("SELECT pid FROM pg_stat_activity WHERE backend_type = 'htable_fdw $part'") // 0
		if $part ne 'sink';
	my $receiver = $self->pid_of('receiver') or return 0;
	return (map { _contents($_) =~ /^(\d+) \(htable_sink\) [^Z] $receiver / } glob '/proc/[0-9]*/stat')[0] // 0;
}

# Sends SIGKILL to a PID or a process named as for pid_of(), and restarts a killed postmaster.  Only the end of other
# sessions shows that the postmaster has noticed the crash; a session opened earlier would be ended too.
sub crash
{
	my ($self, $part) = @_;
	my $pid = $part =~ /^\d+$/ ? $part : eventually(sub { $self->pid_of($part) }) or die "no $part runs\n";
	my @sessions = ($self->db, $self->session);
	kill KILL => $pid;
	eventually(sub { $part eq 'sink' ? !kill(0 => $pid) : !grep { $_->ping } @sessions });
	$self->start if $part eq 'postmaster';
	return;
}

# ---- SQL ----

sub session
{
	my ($self, $database, $role) = @_;
	$database //= $self->{database};
	my $db = eventually(sub {
		DBI->connect("dbi:Pg:dbname=$database;host=$self->{home};port=5432", $role // 'postgres', '',
			{ PrintError => 0, PrintWarn => 0, AutoInactiveDestroy => 1, pg_server_prepare => 0,
				pg_placeholder_dollaronly => 1 });
	}) or die "no session: $DBI::errstr\n";
	$db->{RaiseError} = 1;
	return $db;
}

sub db
{
	my ($self) = @_;
	$self->{db} = $self->session unless $self->{db} && $self->{db}->ping;
	return $self->{db};
}

sub run
{
	my ($self, @statements) = @_;
	$self->db->do($_) for @statements;
	return;
}

sub value { return scalar $_[0]->db->selectrow_array($_[1]) }

# Runs SQL, and returns the SQLSTATE and text of its error, or 'no error'.
sub refusal
{
	my ($self, $sql) = @_;
	my $db = $self->db;
	return eval { $db->do($sql); 1 } ? 'no error' : $db->state . ' ' . $db->errstr;
}

# Changes htable_fdw.$name by ALTER SYSTEM, and waits for the reload.  An undefined $value resets the setting.
sub set
{
	my ($self, $name, $value) = @_;
	my $before = $self->value('SELECT pg_conf_load_time()');
	$self->run("ALTER SYSTEM SET htable_fdw.$name = " . (defined $value ? "'$value'" : 'DEFAULT'),
		'SELECT pg_reload_conf()');
	return eventually(sub { $self->value('SELECT pg_conf_load_time()') ne $before });
}

sub mirror { return $_[0]->value("SELECT $_[2] FROM htable_mirrors WHERE local_table = '$_[1]'::regclass") // '' }

# Waits until a column of the mirror's row in htable_mirrors matches $pattern, and returns its last value.
# Dies at the timeout, unless the caller uses that value.
sub awaited
{
	my ($self, $local, $column, $pattern) = @_;
	my $seen;
	my $matches = eventually(sub { ($seen = $self->mirror($local, $column)) =~ $pattern });
	die "$column of mirror $local is still '$seen'\n" if !$matches && !defined wantarray;
	return $seen;
}

sub differences
{
	my ($self, $foreign, $local, $columns) = @_;
	$columns //= '*';
	return $self->value("WITH theirs AS (SELECT $columns FROM $foreign), ours AS (SELECT $columns FROM $local)"
		. ' SELECT count(*) FROM ((TABLE theirs EXCEPT ALL TABLE ours)'
		. ' UNION ALL (TABLE ours EXCEPT ALL TABLE theirs)) AS d');
}

sub follows
{
	my ($self, @tables) = @_;
	return 1 if eventually(sub { $self->differences(@tables) == 0 });
	warn '# ', $self->mirror($tables[1], 'htable_mirrors::text'), "\n";
	return 0;
}

sub arrives
{
	my ($self, @tables) = @_;
	return 1 if $self->value("SELECT htable_mirror_wait('$tables[1]')") && $self->differences(@tables) == 0;
	warn '# ', $self->mirror($tables[1], 'htable_mirrors::text'), "\n";
	return 0;
}

# Runs statements while the local tables are locked, so that the mirrors apply their changes in one batch.
# htable_mirror_wait times out meanwhile, but has by then moved the keys into the queue.
sub in_one_batch
{
	my ($self, $locals, @statements) = @_;
	my $other = $self->session;
	my ($first) = split /,/, $locals;
	$other->do("BEGIN; LOCK $locals IN SHARE MODE");
	$self->run(@statements);
	eventually(sub {
		$self->refusal("SELECT htable_mirror_wait('$first', '50 ms')");
		$self->value('SELECT count(*) FROM htable_mirror_outbox') == 0;
	});
	return $other->do('COMMIT');
}

sub set_aside
{
	my ($self, $local) = @_;
	return $self->value("SELECT string_agg(left(encode(row_key, 'escape'), 10) || ' ' || sqlstate, ', '"
		. " ORDER BY row_key) FROM htable_mirror_errors WHERE local_table = '$local'::regclass") // '';
}

sub finish
{
	my ($self) = @_;
	return if $self->{pid} != $$ || $self->{finished}++;
	if ($self->has_peer)
	{
		$self->stop;
		$self->start;
		warn "the peer of a mirror stays\n"
			if $self->refusal('DROP EXTENSION IF EXISTS htable_fdw CASCADE') eq 'no error'
			&& !eventually(sub { !$self->has_peer });
	}
	return $self->stop('immediate');
}

END
{
	my $code = $?;
	for my $pg (grep { $_->{pid} == $$ } @all)
	{
		warn substr($pg->logged, -4000) =~ s/^/# /gmr if $code != 0;
		$pg->finish;
		keep_server_log($pg->logged);
	}
	$? = $code;
}

# A signal must run the END block, so that no server is left behind.
@SIG{qw(INT USR2)} = (sub { exit 1 }) x 2;

# Perl defers those handlers during a query.  So at a timeout this one runs at once, and ends the query's server.
POSIX::sigaction(POSIX::SIGTERM(), POSIX::SigAction->new(sub {
	for my $pg (grep { $_->{pid} == $$ } @all)
	{
		open my $file, '<', "$pg->{home}/data/postmaster.pid" or next;
		kill QUIT => readline($file) =~ /^([1-9]\d*)/;
	}
	kill USR2 => $$;
}));

1;
