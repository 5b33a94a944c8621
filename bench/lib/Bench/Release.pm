# Release.pm - a separate PostgreSQL server for a benchmark, with fsync on, that runs this tree's library or a
# release's.
package Bench::Release;
use strict;
use warnings;

use HTableNode;

# Starts a PostgreSQL server (an HTableNode) with the database "app" and the foreign server "hbase", and returns it.
# With $release, it uses the library that the sandbox has built for that release, and that version's SQL objects.
sub server
{
	my ($release, %settings) = @_;
	my $pg = HTableNode->new('app', shared_preload_libraries => '', fsync => 'on', autovacuum => 'off',
		client_min_messages => 'error', %settings);
	my $library = 'htable_fdw';
	if ($release)
	{
		my $built = $ENV{ 'HTABLE_RELEASE_' . $release =~ tr/./_/r };
		system("cp -r '$built/lib' '$pg->{home}/lib' && chmod -R a+rX '$pg->{home}/lib'") == 0
			or die "release $release is not built\n";
		$library = "$pg->{home}/lib/htable_fdw";
		$pg->run('DROP EXTENSION htable_fdw', "CREATE EXTENSION htable_fdw VERSION '$release'",
			"UPDATE pg_proc SET probin = '$library' WHERE probin ~ 'htable_fdw'");
	}
	$pg->run("ALTER DATABASE app SET session_preload_libraries = '$library'");
	$pg->db->disconnect;
	die "the server does not run release $release\n"
		if $release && $pg->value('SELECT htable_fdw_version()') ne $release;
	$pg->run("CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw"
		. " OPTIONS (quorum '$ENV{HTABLE_QUORUM}', write_mode 'transaction')",
		'CREATE USER MAPPING FOR PUBLIC SERVER hbase');
	return $pg;
}

1;
