# Release.pm - a separate PostgreSQL server for a benchmark, with fsync on, that runs this tree's library or a
# release's.
package Bench::Release;
use strict;
use warnings;

use HTableNode;

# Starts a PostgreSQL server (an HTableNode) with the database "app" and the foreign server "hbase", and returns it.
# With $release, it uses the library that the sandbox has built for that release, and that version's SQL objects.  The
# library is preloaded, and backups are declined.  A release's server gets the options that are this tree's defaults.
sub server
{
	my ($release, %settings) = @_;
	my $pg = HTableNode->without_preloading('app', fsync => 'on', autovacuum => 'off', client_min_messages => 'error',
		backups => 'undecided', %settings);
	my $options = "quorum '$ENV{HTABLE_QUORUM}'";
	if ($release)
	{
		my $built = $ENV{ 'HTABLE_RELEASE_' . $release =~ tr/./_/r };
		system("cp -r '$built/lib' '$pg->{home}/lib' && chmod -R a+rX '$pg->{home}/lib'") == 0
			or die "release $release is not built\n";
		$pg->run('DROP EXTENSION htable_fdw', "CREATE EXTENSION htable_fdw VERSION '$release'",
			"UPDATE pg_proc SET probin = '$pg->{home}/lib/htable_fdw' WHERE probin ~ 'htable_fdw'",
			"ALTER SYSTEM SET dynamic_library_path = '$pg->{home}/lib:\$libdir'");
		$options .= ", write_mode 'transaction', move_layout 'packed', mvcc 'on'";
	}
	$pg->preload(1);
	die "the server does not run release $release\n"
		if $release && $pg->value('SELECT htable_fdw_version()') ne $release;
	$pg->run("CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS ($options)",
		'CREATE USER MAPPING FOR PUBLIC SERVER hbase', 'SELECT htable_backup_end()');
	return $pg;
}

1;
