# HTableTest - what the TAP tests share: a database of their own, one HTool per
# file, and small readers of EXPLAIN and /proc.
#
# A test file says `HTableTest->begin('name')` first.  That waits for other runs
# of the same file, makes the database tap_<name> anew, and gives an object:
#
#	$t->connect(%attributes)	DBI handle; text comes as bytes, errors die
#	$t->htool(@lines)			runs script lines of tools/java (see Script.java) and waits
#	$t->htool_send / htool_wait	the same in two steps, for work in the background
#	$t->table($name)			an HBase table name of this file
#
# The database declines backups, unless the option "backups" says otherwise; see decide_backups.  With the option "bare"
# it has no extension.  The script is skipped if the server does not preload the library.
#
# All HBase tables, snapshots and namespaces with the prefix tap_<name> are dropped by begin, and by finish or else at
# the end of the process.
#
# With HTABLE_TEST_EXCLUSIVE, each foreign table that the test declares gets the option "exclusive".
# HTABLE_TEST_LAYOUT is the option "move_layout" of its servers, and HTABLE_TEST_MVCC their option "mvcc".
#
# Values are Perl byte strings everywhere; escape() makes them arguments of HTool.
package HTableTest;

use strict;
use warnings;

use Carp ();
use DBI;
use Exporter 'import';
use File::Basename ();
use File::Glob ();
use IO::Socket::INET ();
use IPC::Open2 ();
use Scalar::Util ();
use Test::More;
use Time::HiRes ();

our @EXPORT_OK = qw(
	escape put quote_copy sqlstate_of messages_of now_ms wait_for how_many release_is_before release_is_alpha
	explain_text explain_values memory_kb descriptors child_processes keep_server_log
	raw_reads_omit_expired_cells compare_versions create_extension decide_backups
);

our $SERVER = 'hbase';

# A drop fails while the master still changes the table, as it may for a statement that was canceled.
use constant { DROP_ATTEMPTS => 3, DROP_PAUSE_S => 2 };

my @SCRIPTS = map { m{(\w+)[.]p[ly]\z} }
	File::Glob::bsd_glob(File::Basename::dirname(__FILE__) . '/../{*,*/*}/*.p[ly]');

# Weak references to the objects that have begun.
my @all;

sub _need
{
	my ($name) = @_;
	defined $ENV{$name} or BAIL_OUT("$name is not set: run these tests with ./sandbox test");
	return $ENV{$name};
}

sub begin
{
	my ($class, $name, %options) = @_;
	my $self = bless {
		name => $name,
		database => "tap_$name",
		own_names => _pattern_of_names($name),
		pid => $$,
	}, $class;

	$SIG{PIPE} = 'IGNORE';
	_need($_) for qw(PGHOST PGPORT PGUSER HTABLE_QUORUM HBASE_CLASSPATH);
	$self->{guard} = $self->connect(database => $ENV{PGDATABASE} // 'postgres');
	plan skip_all => 'the server needs htable_fdw in shared_preload_libraries'
		if $self->{guard}->selectrow_array('SHOW shared_preload_libraries') !~ /\bhtable_fdw\b/;

	# The same file may be run twice at a time; the tables have fixed names.
	$self->{guard}->do("SELECT pg_advisory_lock(hashtext('htable_fdw tap'), hashtext('$name'))");
	push @all, $self;
	Scalar::Util::weaken($all[-1]);
	$self->_drop_from_hbase;
	$self->{guard}->do("DROP DATABASE IF EXISTS $self->{database} WITH (FORCE)");
	$self->{guard}->do("CREATE DATABASE $self->{database} TEMPLATE template0"
		. ($options{encoding} ? " ENCODING $options{encoding} LOCALE 'C'" : $self->locale_clause($options{locale})));
	unless ($options{bare})
	{
		my $db = $self->connect;
		create_extension($db, $options{backups});
		$self->make_server($db, $SERVER);
		$db->disconnect;
	}
	return $self;
}

# Makes the decision on backups that moves and exclusive tables need: 'decline' (the default), 'take' or 'undecided'.
# The extension may be in any schema.  A release without backups has nothing to decline.
sub decide_backups
{
	my ($db, $backups) = @_;
	$backups //= 'decline';
	$backups =~ /^(?:decline|take|undecided)\z/ or Carp::croak("unknown decision on backups: $backups");
	my $schema = $db->selectrow_array(
		q{SELECT pronamespace::regnamespace FROM pg_proc WHERE proname = 'htable_backup_end'});
	$db->do("SELECT $schema.htable_backup_end()") if $backups eq 'decline' && $schema;
	$db->do("CALL $schema.htable_backup(ttl => '1 day')") if $backups eq 'take';
	return;
}

sub create_extension
{
	my ($db, $backups) = @_;
	$db->do('CREATE EXTENSION htable_fdw');
	return decide_backups($db, $backups);
}

# A foreign server for the sandbox's HBase, with a mapping for the current user.  Before HBase 2.3
# it allows changes that compare several cells, unless the test says otherwise.
sub make_server
{
	my ($self, $db, $name, %options) = @_;
	$options{quorum} //= _need('HTABLE_QUORUM') unless $options{bootstrap};
	$options{weak_write_check} //= 'on' if release_is_before('2.3');
	$options{move_layout} //= $ENV{HTABLE_TEST_LAYOUT} if $ENV{HTABLE_TEST_LAYOUT};
	$options{mvcc} //= $ENV{HTABLE_TEST_MVCC} if $ENV{HTABLE_TEST_MVCC};
	%options = (auth => 'kerberos', keytab => "$ENV{HTABLE_KEYTABS}/pgsvc.keytab", principal => 'pgsvc', %options)
		if $ENV{HTABLE_KEYTABS};
	my $list = join ', ', map { "$_ " . $db->quote($options{$_}) } sort keys %options;
	$db->do("CREATE SERVER $name FOREIGN DATA WRAPPER htable_fdw OPTIONS ($list)");
	$db->do("CREATE USER MAPPING FOR CURRENT_USER SERVER $name");
	_make_tables_exclusive($db) if $ENV{HTABLE_TEST_EXCLUSIVE};
}

# Returns server options that reach the sandbox's cluster under another address.  "bootstrap" needs HBase 2.3.
sub other_address
{
	return release_is_before('2.3') ? (quorum => join ',', ($ENV{HTABLE_QUORUM}) x 3)
		: (bootstrap => "$ENV{HTABLE_RS_ADDRESS},$ENV{HTABLE_MASTER_ADDRESS}");
}

sub _make_tables_exclusive
{
	my ($db) = @_;
	return if $db->selectrow_array(q{SELECT true FROM pg_event_trigger WHERE evtname = 'make_exclusive'});
	return $db->do(<<'SQL');
CREATE FUNCTION public.make_exclusive() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
	UPDATE pg_catalog.pg_foreign_table SET ftoptions = ftoptions || 'exclusive=true'::text
	WHERE ftrelid IN (SELECT objid FROM pg_event_trigger_ddl_commands()) AND coalesce(ftoptions::text, '') !~ '[{,]"?(exclusive|path|snapshot)=';
END $$;
CREATE EVENT TRIGGER make_exclusive ON ddl_command_end WHEN TAG IN ('CREATE FOREIGN TABLE') EXECUTE FUNCTION public.make_exclusive()
SQL
}

sub connect
{
	my ($self, %attributes) = @_;
	my $database = delete $attributes{database} // $self->{database};
	my $user = delete $attributes{user} // _need('PGUSER');
	return DBI->connect(
		"dbi:Pg:dbname=$database;host=$ENV{PGHOST};port=$ENV{PGPORT};application_name=tap_$self->{name}",
		$user, '',
		{
			RaiseError => 1, PrintError => 0, PrintWarn => 0, AutoCommit => 1,
			AutoInactiveDestroy => 1, pg_enable_utf8 => 0, pg_expand_array => 0,
			pg_server_prepare => 0, pg_placeholder_dollaronly => 1,
			%attributes
		});
}

# Returns a pattern, for Perl and Java, that matches the beginning of a script's names in HBase.  A name belongs to the
# script with the longest prefix: tap_mirror_rows_a is not one of mirror.pl, which may run beside mirror_rows.pl.
sub _pattern_of_names
{
	my ($name) = @_;
	my $end = '(?![0-9A-Za-z])';
	return join '', map({"(?!tap_$_$end)"} grep { /^\Q$name\E_/ } @SCRIPTS), "tap_$name$end";
}

# HTool is ended afterwards, so that processes which the script forks do not inherit it.
sub _drop_from_hbase
{
	my ($self) = @_;
	local $@;
	for my $attempt (1 .. DROP_ATTEMPTS)
	{
		last if eval { $self->htool("drop-all\t$self->{own_names}"); 1 };
		$attempt < DROP_ATTEMPTS ? sleep DROP_PAUSE_S : diag("tables were not dropped: $@");
	}
	return $self->htool_end;
}

sub finish
{
	my ($self) = @_;
	return if $self->{pid} != $$ or $self->{finished}++;
	$self->_drop_from_hbase;
	if ($self->{guard})
	{
		local $@;
		eval { $self->{guard}->do("DROP DATABASE IF EXISTS $self->{database} WITH (FORCE)") };
		$self->{guard}->disconnect;
	}
}

sub DESTROY
{
	my ($self) = @_;
	return if $self->{pid} != $$;
	local ($@, $!, $?);
	$self->finish;
}

# DESTROY alone would be too late for an object that lives until Perl destroys all, in any order.  This block runs after
# those of the modules that use this one, which stop the script's own servers.
END { $_->DESTROY for grep { defined } reverse @all }

# How much a test tries: what the environment says under this name; else, with
# HTABLE_TEST_ALL, the larger number.
sub how_many
{
	my ($name, $few, $all) = @_;
	return $ENV{$name} // ($ENV{HTABLE_TEST_ALL} ? $all : $few);
}

# Works as <=> for versions such as '1.10' or '2.6.4-hadoop3', by their first three numbers.
sub compare_versions
{
	my @numbers = map { sprintf '%03d%03d%03d', /^(\d+)\.(\d+)/, /^\d+\.\d+\.(\d+)/ ? $1 : 0 } @_;
	return $numbers[0] <=> $numbers[1];
}

# Is the HBase under test older than a release such as '2.3' or '2.4.10'?
sub release_is_before
{
	my ($release) = @_;
	return compare_versions(_need('HTABLE_HBASE_RELEASE'), $release) < 0;
}

sub raw_reads_omit_expired_cells
{
	return release_is_before('2.5.14') || (!release_is_before('2.6') && release_is_before('2.6.5'));
}

# Returns whether PostgreSQL was built with ICU, which linguistic and nondeterministic collations need here.
sub has_icu
{
	my ($self) = @_;
	return $self->{guard}->selectrow_array("SELECT count(*) FROM pg_collation WHERE collname = 'und-x-icu'");
}

# Returns the clause of CREATE DATABASE for a language such as 'en-US'.  It is empty without a language, or without ICU.
sub locale_clause
{
	my ($self, $locale) = @_;
	return $locale && $self->has_icu ? " LOCALE_PROVIDER icu ICU_LOCALE '$locale'" : '';
}

# Is the HBase under test a preview such as 3.0.0-alpha-4?
sub release_is_alpha { return _need('HTABLE_HBASE_RELEASE') =~ /-alpha-/ ? 1 : 0 }

# ---- HTool ----

# The name of an HBase table that belongs to this file.
sub table
{
	my ($self, $name) = @_;
	my $full = "tap_$self->{name}_$name";
	Carp::croak("another script would drop table $full") if $full !~ /^$self->{own_names}/;
	return $full;
}

# A JVM of this file's own, unless one serves all files (Server.java).
sub _htool_start
{
	my ($self) = @_;
	return if $self->{htool_in};
	my ($in, $out);
	if ($ENV{HTABLE_HTOOL_PORT})
	{
		$in = $out = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $ENV{HTABLE_HTOOL_PORT})
			// die "HTool does not serve at port $ENV{HTABLE_HTOOL_PORT}: $!\n";
	}
	else
	{
		my @options = split ' ', $ENV{JAVA_OPTS} // '';
		my $class_path = _need('HBASE_CLASSPATH');
		$self->{htool_pid} = IPC::Open2::open2($out, $in, 'java', '-Xmx384m', @options,
			'-cp', $class_path, 'HTool', 'run', '-');
	}
	binmode $in;
	binmode $out;
	$in->autoflush(0);
	@$self{qw(htool_in htool_out)} = ($in, $out);
}

# Lines begin to run; htool_wait gives what they print.
sub htool_send
{
	my ($self, @lines) = @_;
	$self->_htool_start;
	# hbase:meta has one region: its line tells that all before it are done.
	print { $self->{htool_in} } map { "$_\n" } @lines, "regions\thbase:meta";
	$self->{htool_in}->flush;
	$self->{htool_waiting}++;
}

sub htool_wait
{
	my ($self) = @_;
	my @printed;
	while ($self->{htool_waiting})
	{
		my $line = readline $self->{htool_out};
		if (!defined $line)
		{
			$self->htool_end;
			$self->{htool_waiting} = 0;
			die join "\n", 'HTool ended early', @printed, '';
		}
		chomp $line;
		if ($line =~ /^\t\t[^\t]+,\d+,\d+$/)
		{
			$self->{htool_waiting}--;
			next;
		}
		push @printed, $line;
	}
	return @printed;
}

sub htool
{
	my ($self, @lines) = @_;
	$self->htool_send(@lines);
	return $self->htool_wait;
}

# Ends it when all is written that it was given.
sub htool_end
{
	my ($self) = @_;
	my ($in, $out, $pid) = delete @$self{qw(htool_in htool_out htool_pid)};
	return unless $in;
	if ($pid)
	{
		close $in;
		close $out;
		waitpid $pid, 0;
	}
	else
	{
		$in->flush;
		shutdown $in, 1;
		1 while defined readline $in;
		close $in;
	}
}

# Bytes as HTool reads them (Bytes.toBytesBinary).
sub escape
{
	my ($bytes) = @_;
	$bytes =~ s/([^0-9A-Za-z_.:,;#@ +-])/sprintf '\\x%02X', ord $1/ge;
	return $bytes;
}

# A line that puts one cell; without a time the server's clock.
sub put
{
	my ($table, $row, $family, $qualifier, $value, $time) = @_;
	return join "\t", 'put', $table, escape($row), escape($family), escape($qualifier),
		$time // '-', escape($value);
}

# ---- SQL ----

# A value in COPY's text format.
sub quote_copy
{
	my ($value) = @_;
	return '\\N' unless defined $value;
	$value =~ s/([\\\t\n\r])/{ "\\" => '\\\\', "\t" => '\\t', "\n" => '\\n', "\r" => '\\r' }->{$1}/ge;
	return $value;
}

# Loads rows (array references of bytes or undef) into a table.
sub copy_rows
{
	my ($self, $db, $table, $rows) = @_;
	$db->do("COPY $table FROM STDIN");
	$db->pg_putcopydata(join("\t", map { quote_copy($_) } @$_) . "\n") for @$rows;
	$db->pg_putcopyend;
}

# Runs code; the SQLSTATE of its failure, or '' when it did not fail.
sub sqlstate_of
{
	my ($db, $code) = @_;
	local $@;
	return '' if eval { $code->(); 1 };
	return $db->state || "no SQLSTATE: $@";
}

# Runs a statement, and returns its notices, warnings and error in full.
sub messages_of
{
	my ($db, $sql) = @_;
	my $text = '';
	local $SIG{__WARN__} = sub { $text .= shift };
	local $db->{PrintWarn} = 1;
	return eval { $db->do($sql); 1 } ? $text : $text . $db->errstr;
}

sub explain_text
{
	my ($db, $sql, $options) = @_;
	$options //= 'VERBOSE, COSTS OFF';
	return join "\n", map { $_->[0] } @{ $db->selectall_arrayref("EXPLAIN ($options) $sql") };
}

# All values of one property, in plan order: explain_values($text, 'Row Existence').
sub explain_values
{
	my ($text, $property) = @_;
	return $text =~ /^\s*\Q$property\E: (.*)$/mg;
}

# ---- clock and processes ----

sub now_ms { return Time::HiRes::clock_gettime(Time::HiRes::CLOCK_MONOTONIC()) * 1000 }

# Calls $code until it returns true, with pauses of $pause seconds, and returns its last result.  After $seconds it
# dies, unless the caller uses that result.
sub wait_for
{
	my ($seconds, $code, $pause) = @_;
	my $end = now_ms() + $seconds * 1000;
	my $result;
	Time::HiRes::sleep($pause // 0.01) until ($result = $code->()) || now_ms() > $end;
	Carp::confess("still waiting after $seconds seconds") if !$result && !defined wantarray;
	return $result;
}

# Leaves the log of a test's own PostgreSQL where the sandbox searches for crashes and leaks, also under prove.
sub keep_server_log
{
	my ($text) = @_;
	my $directory = $ENV{HTABLE_SERVER_LOGS} // ($ENV{HTABLE_SANDBOX} // return) . '/logs/servers';
	my $path = "$directory/" . ($0 =~ s{.*/}{}r) . '.log';
	mkdir $directory;
	open my $file, '>>', $path or die "$path: $!\n";
	print {$file} "---- the log of a private server ----\n", $text;
	return close $file;
}

# A field of /proc/PID/status in kB: VmRSS, VmHWM...
sub memory_kb
{
	my ($pid, $field) = @_;
	open my $file, '<', "/proc/$pid/status" or return;
	while (my $line = <$file>)
	{
		return $1 if $line =~ /^\Q$field\E:\s*(\d+) kB/;
	}
	return;
}

# How many descriptors a backend has open; undef when we may not look.  Files of
# relations do not count: the backend keeps some open and opens others whenever
# another session changes the catalogue.
sub descriptors
{
	my ($pid) = @_;
	opendir my $dir, "/proc/$pid/fd" or return;
	return scalar grep { (readlink "/proc/$pid/fd/$_" // '') !~ m{/(?:base/\d+|global)/\d} } grep { /^\d+$/ } readdir $dir;
}

# Pids of the children of a process whose command is this.  Ended ones that
# nobody waited for count only with zombies => 1.
sub child_processes
{
	my ($parent, $command, %options) = @_;
	my @found;
	opendir my $dir, '/proc' or return;
	for my $pid (grep { /^\d+$/ } readdir $dir)
	{
		open my $file, '<', "/proc/$pid/stat" or next;
		my $line = <$file> // next;
		my ($name, $state, $ppid) = $line =~ /^\d+ \((.*)\) (\S) (\d+)/ or next;
		push @found, $pid if $ppid == $parent && index($name, $command) == 0 && ($state ne 'Z' || $options{zombies});
	}
	return @found;
}

1;
