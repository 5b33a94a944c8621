# HTableMerge - runs an upsert or MERGE on foreign tables and on local ones with a primary key,
# and compares the two.
#
# Each comparison makes its tables in a transaction that is rolled back.  A table is described by:
#
#	columns		the columns of table t; k is the row key unless `key` names others
#	encoding	the encoding of the row key's columns
#	layout		statements that partition t; LEAF(name, parent, bounds) makes a foreign or local partition
#	by			the partition key of t
#	no_index	true if the local table can have no primary key
#	setup		statements that run after t is made, for the local and the foreign variant
package HTableMerge;
use strict;
use warnings;

use Exporter 'import';
use HTableUtils qw(outcome);
use Test::More;

our @EXPORT_OK = qw(begin_merging make_table same refused);

my ($db, $hbase_table);

# Creates the HBase table, and returns the session in which all comparisons run.
sub begin_merging
{
	my ($t) = @_;
	$hbase_table = $t->table('rows');
	$t->htool("create\t$hbase_table\tcf");
	$db = $t->connect;
	$db->do($_) for 'SET client_min_messages = error',
		q{ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')};
	return $db;
}

sub _leaf
{
	my ($table, $is_foreign, $name, $parent, $bounds) = @_;
	return "CREATE TABLE $name PARTITION OF $parent $bounds" unless $is_foreign;
	my $encoding = $table->{encoding} // 'text';
	return "CREATE FOREIGN TABLE $name PARTITION OF $parent $bounds SERVER hbase"
		. " OPTIONS (table_name '$hbase_table', family 'cf', row_marker 'cf:_', key_prefix '$name/')"
		. join '', map { "; ALTER FOREIGN TABLE $name ALTER $_ OPTIONS (column ':key', encoding '$encoding')" }
			split /, /, $table->{key} // 'k';
}

sub make_table
{
	my ($table, $is_foreign) = @_;
	my $key = $table->{key} // 'k';
	my $index = $is_foreign || $table->{no_index} ? '' : ", UNIQUE NULLS NOT DISTINCT ($key)";
	$db->do("CREATE TABLE t ($table->{columns}$index) PARTITION BY " . ($table->{by} // "RANGE ($key)"));
	$db->do(($table->{layout} // 'LEAF(leaf, t, DEFAULT)')
		=~ s/LEAF\((\w+), (\w+), ([^;]*)\)/_leaf($table, $is_foreign, $1, $2, $3)/ger);
	$db->do($table->{setup}) if $table->{setup};
	return;
}

# Returns the outcome of the statement followed by the rows of t, and the text of its error.
sub _run
{
	my ($table, $is_foreign, $sql) = @_;
	$db->do('BEGIN');
	make_table($table, $is_foreign);
	my $outcome = outcome($db, $sql);
	my $error = $db->errstr // '';
	$outcome .= ' | ' . outcome($db, $table->{show} // 'SELECT * FROM t') unless $error;
	$db->do('ROLLBACK');
	return ($outcome, $error);
}

# Checks that a statement has the same outcome on local and foreign tables: success, or else the given SQLSTATE.
sub same
{
	my ($name, $table, $sql, $sqlstate) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($local, $local_error) = _run($table, 0, $sql);
	my ($foreign, $error) = _run($table, 1, $sql);
	my $as_meant = $sqlstate ? $local eq "SQLSTATE $sqlstate" : !$local_error;
	return ok($as_meant && $foreign eq $local, $name)
		|| diag("$sql\nlocal:   $local $local_error\nforeign: $foreign $error");
}

# Checks that foreign tables refuse the statement with 0A000 and a message that matches $reason.
sub refused
{
	my ($name, $table, $sql, $reason) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($foreign, $error) = _run($table, 1, $sql);
	return like("$foreign $error", qr/^SQLSTATE 0A000 .*$reason/s, "refused: $name");
}

1;
