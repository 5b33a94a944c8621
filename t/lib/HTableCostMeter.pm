# HTableCostMeter - a private PostgreSQL with one release's library, which measures the statements of a declaration.
#
# RPCs and received bytes come from htable_stat_servers, which includes planning, COMMIT and background workers.
# Examined rows come from the region server's counters for the table and its indexes, so they need nothing of the
# library.  Each run has new sessions and a new HBase table, and thus inherits neither caches nor delete markers.
package HTableCostMeter;

use strict;
use warnings;

use File::Temp;
use HTableDeclarations qw(random_declaration);
use HTableLargeTables qw(enlarge);
use HTableNode;
use HTableTest qw(explain_text);
use HTableTwinRun qw(prepare_database open_sessions foreign_session create_hbase_table try_declaration clean_up
	statements_run);
use HTableUtils qw(chance outcome);
use IO::Socket::INET;
use List::Util qw(max sum0);
use POSIX ();
use Storable qw(fd_retrieve store_fd);
use Time::HiRes qw(sleep);

# Queries, writes and transactions of each declaration.  They should take longer than creating and loading its table.
use constant STEPS => 40;

# Share of the declarations that become timelines (HTableTimelines), if they can.
use constant TIMELINE_SHARE => 0.25;

# Time for HBase to finish the RPCs that a scan has sent ahead and abandoned.
use constant SETTLE_S => 0.1;

# Copies the sandbox's PostgreSQL, and installs a release's build in it.  Returns the copy and its bin directory.
sub _install
{
	my ($version) = @_;
	my $build = $ENV{ 'HTABLE_RELEASE_' . $version =~ tr/./_/r };
	my @directories = split /\n/, qx("$ENV{PG_CONFIG}" --bindir --pkglibdir --sharedir);
	my ($tree) = $directories[0] =~ m{^(.*/pgroot)/} or die "$directories[0] is not in a sandbox\n";
	my $copy = File::Temp->newdir('htable_costs.XXXXXX', TMPDIR => 1);
	my ($bin, $lib, $share) = map { $copy . substr $_, length $tree } @directories;
	system('cp', '--remove-destination', @$_) == 0 or die "cp: $?\n"
		for [ '-a', "$tree/.", "$copy" ], [ glob("'$build/lib/htable_*'"), $lib ],
		[ glob("'$build/share/extension/htable_*'"), "$share/extension" ];
	return $copy, $bin;
}

# Starts the server.  Without a $version, it has today's library.
sub new
{
	my ($class, $t, $name, $version) = @_;
	my ($copy, $bin) = $version ? _install($version) : ();
	local $ENV{PATH} = join ':', $bin // (), $ENV{PATH};
	# How parallel workers divide a scan depends on timing.
	my $pg = HTableNode->new('costs', 'htable_fdw.mirror_database' => undef, 'htable_fdw.mirror_address' => undef,
		autovacuum => 'off', max_parallel_workers_per_gather => 0);
	die "the server has not loaded $version\n" if $version && $pg->value('SELECT htable_fdw_version()') ne $version;
	$t->make_server($pg->db, 'hbase');
	prepare_database($pg->db);
	return bless { t => $t, pg => $pg, copy => $copy, version => $version, table => $t->table($name) }, $class;
}

sub _session
{
	my ($self) = @_;
	my $db = $self->{pg}->session;
	@$db{qw(pg_enable_utf8 pg_expand_array)} = (0, 0);
	return $db;
}

# Asks HTool directly, since HTableTest's htool() adds a lookup that takes longer than most statements.
sub _examined_rows
{
	my ($self, $table) = @_;
	my $htool = $self->{htool} //= IO::Socket::INET->new("127.0.0.1:$ENV{HTABLE_HTOOL_PORT}") // die "HTool: $!\n";
	print {$htool} "examined\t$table\n";
	return (readline($htool) // '') =~ /^(\d+)$/ ? $1 + 0 : die "HTool has not counted the rows of $table\n";
}

# Returns how far the counters have advanced since the last call.
sub _read_counters
{
	my ($self) = @_;
	my ($before, %now) = $self->{counters};
	@now{qw(rpcs bytes)} = $self->{observer}->selectrow_array(
		'SELECT coalesce(sum(calls), 0), coalesce(sum(bytes_received), 0) FROM htable_stat_servers');
	$now{rows} = sum0 map { $self->_examined_rows($_) } $self->{table}, @{ $self->{indexes} };
	$self->{counters} = \%now;
	return map { $_ => max(0, $now{$_} - ($before->{$_} // 0)) } keys %now;
}

sub _skip_late_work { my ($self) = @_; sleep SETTLE_S; return $self->_read_counters }

# Runs and records a statement, and returns its outcome.  EXPLAIN comes last, or it would pay for the planner's RPCs.
sub _measure
{
	my ($self, $sql, $is_suspect) = @_;
	my %statement = (sql => $sql =~ s/\Q$self->{table}\E/costs/gr);
	$statement{sql} = (statements_run())[-2] . "; $sql" if $sql =~ /^EXECUTE/;
	$self->_skip_late_work if $is_suspect;
	my $outcome = outcome(foreign_session(), $sql);
	sleep SETTLE_S if $is_suspect;
	push @{ $self->{statements} }, \%statement;
	return $outcome if $outcome =~ /^SQLSTATE (?:08|XX)/;
	# The view also lists the indexes of earlier declarations, whose counters must not be charged to this statement.
	$self->{indexes} =
		$self->{observer}->selectcol_arrayref('SELECT table_name FROM htable_indexes WHERE foreign_table IS NOT NULL')
		if $sql =~ /^(?:CREATE INDEX|ALTER)/;
	$statement{error} = $outcome =~ /^SQLSTATE (.*)/ ? $1 : '';
	%statement = (%statement, $self->_read_counters) if $is_suspect || !$self->{has_suspects};
	if ($is_suspect && !$statement{error} && $sql =~ /^(?:SELECT|INSERT|UPDATE|DELETE|EXECUTE)/)
	{
		$statement{plan} = explain_text(foreign_session(), $sql);
	}
	return $outcome;
}

sub _run
{
	my ($self, $seed, @suspects) = @_;
	my %is_suspect = map { $_ => 1 } @suspects;
	open_sessions(sub { $self->_session });
	@$self{qw(observer statements indexes has_suspects)} = ($self->_session, \my @statements, [], scalar @suspects);
	srand $seed;
	# Shape "row" has most kinds of statements and plans, so it gets a second chance.
	my @drawn = map { random_declaration(foreign_session()->{pg_server_version} >= 180_000) } 1, 2;
	my $d = enlarge($drawn[0]{shape} eq 'row' ? $drawn[0] : $drawn[1], 1, chance(TIMELINE_SHARE));
	@$d{qw(hbase_table clock)} = ($self->{table}, 1_000_000);
	$self->{t}->htool("drop\t$self->{table}");
	create_hbase_table($d, $self->{table}, chance(0.1));
	$self->_read_counters;
	my $measure = sub {
		die "enough\n" if @suspects && @statements > max @suspects;
		return $self->_measure($_[0], $is_suspect{ scalar @statements });
	};
	my $failure = eval { try_declaration($d, STEPS, $measure); 1 } || $@ eq "enough\n" ? undef : $@;
	$failure = pop(@statements)->{sql} . ";\n$failure" if $failure && @statements;
	clean_up();
	return { statements => \@statements, failure => $failure };
}

# Begins to run the declaration of a seed in a child process.  @suspects are positions of statements: only these are
# then measured, apart from the read-ahead of their predecessors.  They get a `plan`, and the run ends after the last.
sub start
{
	my ($self, @arguments) = @_;
	pipe $self->{results}, my $to_parent or die "pipe: $!\n";
	$self->{child} = fork // die "fork: $!\n";
	return if $self->{child};
	my $is_done = eval { store_fd($self->_run(@arguments), $to_parent) && close $to_parent } or warn $@;
	return POSIX::_exit($is_done ? 0 : 1);
}

# Waits for the run.  Returns its `failure`, if any, and the `statements` before that, each with `sql`, `error`, `rpcs`,
# `rows` and `bytes`.
sub result
{
	my ($self) = @_;
	my $result = eval { fd_retrieve($self->{results}) };
	waitpid $self->{child}, 0;
	return $result // die "a run on $self->{table} has ended without a result\n";
}

# Stops the server.  The crashes of a release are not today's, so the sandbox does not get its log.
sub finish
{
	my ($self) = @_;
	$self->{pg}->finish;
	return $self->{version} && unlink "$self->{pg}{home}/log";
}

1;
