# Release.pm - a separate PostgreSQL server for a benchmark, with fsync on, that runs this tree's library or a
# release's; and what a statement costs there.
package Bench::Release;
use strict;
use warnings;

use Exporter 'import';
use Time::HiRes qw(sleep);

use Bench::Measure qw(now parent_of peak_kb process_cpu reaped_cpu thread_cpu);
use Bench::Servers qw(create_server);
use HTableNode;
use HTableTest qw(memory_kb);

our @EXPORT_OK = qw(metered metered_query metered_write);

# A sample repeats a query for this long, since HBase's CPU time is counted in ticks of 10 ms.
use constant QUERY_MS => 500;

# The CPU time of a parallel worker, or of a session of pgbench, counts once it has ended.  This is ample for that.
use constant EXIT_S => 0.05;

# Starts a PostgreSQL server (an HTableNode) with the database "app" and the foreign server "hbase", and returns it.
# With $release, it uses the library that the sandbox has built for that release, and that version's SQL objects.  The
# library is preloaded, and backups are declined.  The foreign server has only the option "quorum".
sub server
{
	my ($release, %settings) = @_;
	my $pg = HTableNode->without_preloading('app', fsync => 'on', autovacuum => 'off', client_min_messages => 'error',
		backups => 'undecided', %settings);
	if ($release)
	{
		my $built = $ENV{ 'HTABLE_RELEASE_' . $release =~ tr/./_/r };
		system("cp -r '$built/lib' '$pg->{home}/lib' && chmod -R a+rX '$pg->{home}/lib'") == 0
			or die "release $release is not built\n";
		$pg->run('DROP EXTENSION htable_fdw', "CREATE EXTENSION htable_fdw VERSION '$release'",
			"UPDATE pg_proc SET probin = '$pg->{home}/lib/htable_fdw' WHERE probin ~ 'htable_fdw'",
			"ALTER SYSTEM SET dynamic_library_path = '$pg->{home}/lib:\$libdir'");
	}
	$pg->preload(1);
	die "the server does not run release $release\n"
		if $release && $pg->value('SELECT htable_fdw_version()') ne $release;
	create_server($pg->db, 'hbase');
	$pg->run('SELECT htable_backup_end()');
	return $pg;
}

sub counters
{
	my ($db) = @_;
	sleep EXIT_S;
	my %counter = (own_cpu_ms => 1000 * (thread_cpu($db->{pg_pid}) + reaped_cpu(parent_of($db->{pg_pid}))));
	$counter{cpu_ms} = $counter{own_cpu_ms} + 1000 * process_cpu($ENV{HBASE_PID});
	@counter{qw(rpcs received_kb)} = $db->selectrow_array(
		'SELECT coalesce(sum(calls), 0), coalesce(sum(bytes_received), 0) / 1000.0 FROM public.htable_stat_servers');
	return %counter;
}

# Runs code that makes $times statements, by default one, and returns the costs of each.
sub metered
{
	my ($pg, $code, $times) = @_;
	my %before = counters($pg->db);
	my $begin = now();
	$code->();
	my $ms = now() - $begin;
	my %after = counters($pg->db);
	return per_statement({ ms => $ms, map { $_ => $after{$_} - $before{$_} } keys %after }, $times // 1);
}

sub per_statement
{
	my ($costs, $times) = @_;
	return { map { $_ => $costs->{$_} / $times } keys %$costs };
}

sub metered_query
{
	my ($pg, $sql, @bind) = @_;
	my ($statement, $times) = ($pg->db->prepare($sql), 0);
	my $costs = metered($pg, sub {
		my $end = now() + QUERY_MS;
		do { $statement->execute(@bind); $times++ } while now() < $end;
	});
	return per_statement($costs, $times);
}

# Measures a statement that must write these rows, if they are given.  Its costs include the session's peak memory so
# far, without shared memory, so the session should be new.
sub metered_write
{
	my ($pg, $sql, $rows) = @_;
	my $db = $pg->db;
	my $written;
	my $costs = metered($pg, sub { $written = $db->do($sql) });
	die "$sql has not written $rows rows\n" if defined $rows && $written != $rows;
	return { %$costs, peak_kb => peak_kb($db->{pg_pid}) - memory_kb($db->{pg_pid}, 'RssShmem') };
}

1;
