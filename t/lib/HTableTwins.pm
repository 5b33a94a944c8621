# HTableTwins - the same tables in two schemas of one database.  In "near" all are local; in "far" some are foreign
# tables in write mode "transaction".  A statement must have the same outcome in both schemas.
#
#	one, two	foreign in far
#	here		local in both
#	p			partitions p1 (0 to 99) and p2 (to 199), foreign in far, and p3 (to 299), local
package HTableTwins;

use strict;
use warnings;

use Exporter 'import';
use HTableUtils qw(outcome);

our @EXPORT_OK = qw(make_twins drop_twins look);

my @foreign = qw(one two p1 p2);
my @tables = qw(one two here p);

# Creates both schemas and a role that may use them.  Returns a hash from each schema's name to a session in it.
sub make_twins
{
	my ($t, $role, $key_of_here) = @_;
	my $admin = $t->connect;
	$admin->do('SET client_min_messages = error');
	$admin->do($_) for 'CREATE SCHEMA near', 'CREATE SCHEMA far',
		"DROP ROLE IF EXISTS $role", "CREATE ROLE $role",
		"CREATE USER MAPPING FOR $role SERVER hbase", "GRANT USAGE ON SCHEMA near, far TO $role";
	my $columns = 'id int NOT NULL, n int, s text';
	for my $name (@foreign)
	{
		my $table = $t->table($name);
		$t->htool("create\t$table\tcf");
		$admin->do("CREATE TABLE near.$name ($columns, PRIMARY KEY (id))");
		$admin->do("CREATE FOREIGN TABLE far.$name ($columns)"
			. " SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')");
		$admin->do("ALTER FOREIGN TABLE far.$name ALTER id OPTIONS (column ':key', encoding 'binary')");
	}
	$admin->disconnect;
	my %db;
	for my $schema (qw(near far))
	{
		my $db = $db{$schema} = $t->connect;
		$db->do($_) for 'SET client_min_messages = error', "SET search_path = $schema, public",
			"CREATE TABLE here (id int $key_of_here, n int, s text)",
			'CREATE TABLE p (id int NOT NULL, n int, s text) PARTITION BY RANGE (id)',
			'ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (100)',
			'ALTER TABLE p ATTACH PARTITION p2 FOR VALUES FROM (100) TO (200)',
			'CREATE TABLE p3 PARTITION OF p FOR VALUES FROM (200) TO (300)';
	}
	return %db;
}

# Finishes the test, and drops the role after the database in which it has privileges.
sub drop_twins
{
	my ($t, $role, %db) = @_;
	$db{near}->do("DROP OWNED BY $role");
	$_->disconnect for values %db;
	$t->finish;
	my $last = $t->connect(database => $ENV{PGDATABASE} // 'postgres');
	$last->do("DROP ROLE $role");
	$last->disconnect;
	return;
}

# Returns the rows of all tables as one string.
sub look
{
	my ($db) = @_;
	return outcome($db, join ' UNION ALL ', map { "SELECT '$_' AS t, id, n, s FROM $_" } @tables);
}

1;
