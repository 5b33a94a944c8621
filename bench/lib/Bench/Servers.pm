# Servers.pm - sessions, foreign servers, HBase tables and pgbench, as the benchmarks set them up.
#
# Bench::Release starts a PostgreSQL server of its own.
package Bench::Servers;
use strict;
use warnings;

use DBI;
use Exporter 'import';

use Bench::Proxy;

our @EXPORT_OK = qw(session create_server address_options drop_tables pgbench pgbench_output);

# Returns a session of the sandbox's PostgreSQL, in its default database unless one is named.
sub session
{
	my ($database) = @_;
	my $db = DBI->connect('dbi:Pg:' . ($database ? "dbname=$database" : q{}), q{}, q{},
		{ RaiseError => 1, PrintError => 0 });
	$db->do('SET client_min_messages = error');
	return $db;
}

# Returns the options of a foreign server that reaches HBase directly ("near") or through the proxy ("far").
sub address_options
{
	my ($place) = @_;
	my $address = Bench::Proxy::address($place);
	my ($port) = $ENV{HTABLE_QUORUM} =~ /:(\d+)$/;
	return ("quorum '$address:$port'", "hosts '" . Bench::Proxy::NAME . "=$address'");
}

# Creates a foreign server and its user mapping, in place of any with that name.  Its default option is "quorum".
sub create_server
{
	my ($db, $name, @options) = @_;
	my $options = join(', ', @options) || "quorum '$ENV{HTABLE_QUORUM}'";
	$db->do($_) for 'CREATE EXTENSION IF NOT EXISTS htable_fdw SCHEMA public', "DROP SERVER IF EXISTS $name CASCADE",
		"CREATE SERVER $name FOREIGN DATA WRAPPER htable_fdw OPTIONS ($options)",
		"CREATE USER MAPPING FOR CURRENT_USER SERVER $name";
	return;
}

# Drops the HBase tables whose names are LIKE the pattern.
sub drop_tables
{
	my ($db, $server, $pattern) = @_;
	return $db->do("SELECT public.htable_drop_table('$server', table_name, disable => true)"
		. " FROM public.htable_list_tables('$server') WHERE table_name LIKE '$pattern'");
}

# Runs pgbench in the session's database, and returns what it prints.  The shell splits the arguments.
sub pgbench_output
{
	my ($db, @arguments) = @_;
	my $output = qx(pgbench -h $db->{pg_host} -p $db->{pg_port} -U $db->{pg_user} @arguments $db->{pg_db} 2>&1);
	die "pgbench has failed:\n$output" if $?;
	return $output;
}

# Likewise, but returns the transactions per second, and dies if one has failed.
sub pgbench
{
	my (@arguments) = @_;
	my $output = pgbench_output(@arguments);
	die "pgbench has failed:\n$output" if $output =~ /failed transactions: [1-9]/;
	return $output =~ /^tps = ([\d.]+)/m ? $1 : undef;
}

1;
