# HTableRehearsal - runs statements on moved tables and on their local twins, in transactions that are rolled back.
#
#	make_schemas($t, $db, \@sql, @moved)			runs the SQL in "near" and "far", and moves these tables of "far"
#	rehearse($db, $schema, @steps)					each step's rows in their order, its count or its SQLSTATE
#	rehearsed_alike($db, $switch, $name, @steps)	checks that both schemas agree, with a switch on and off
#
# A step is a statement, or a COPY FROM STDIN and its data in an array.  One that fails is undone by a savepoint.
package HTableRehearsal;

use strict;
use warnings;

use Exporter 'import';
use Test::More;

our @EXPORT_OK = qw(make_schemas rehearse rehearsed_alike);

sub make_schemas
{
	my ($t, $db, $sql, @moved) = @_;
	$db->do('SET client_min_messages = error');
	for my $schema (qw(near far))
	{
		$db->do($_) for "CREATE SCHEMA $schema", "SET search_path = $schema, public", @$sql;
	}
	$db->do("SELECT htable_move('$_', 'hbase', '" . $t->table($_) . "')") for @moved;
	return;
}

sub _run_step
{
	my ($db, $step) = @_;
	if (ref $step)
	{
		$db->do($step->[0]);
		$db->pg_putcopydata($step->[1]);
		return $db->pg_putcopyend;
	}
	my $statement = $db->prepare($step);
	my $count = $statement->execute;
	return $count + 0 if !$statement->{NUM_OF_FIELDS};
	return join '; ', map { join ',', map { $_ // 'NULL' } @$_ } @{ $statement->fetchall_arrayref };
}

sub rehearse
{
	my ($db, $schema, @steps) = @_;
	my @outcomes;
	$db->do("BEGIN; SET LOCAL search_path = $schema, public");
	for my $step (@steps)
	{
		$db->do('SAVEPOINT step');
		my $outcome = eval { _run_step($db, $step) };
		push @outcomes, $outcome // 'SQLSTATE ' . $db->state;
		$db->do(defined $outcome ? 'RELEASE step' : 'ROLLBACK TO step');
	}
	$db->do('ROLLBACK');
	return @outcomes;
}

sub rehearsed_alike
{
	my ($db, $switch, $name, @steps) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @wanted = rehearse($db, 'near', @steps);
	die "$name: a statement is invalid: @wanted\n" if grep { /^SQLSTATE (42(?!501)|0A)/ } @wanted;
	for my $value (qw(off on))
	{
		$db->do("SET htable_fdw.enable_$switch = $value");
		my @seen = rehearse($db, 'far', @steps);
		my ($first) = grep { $seen[$_] ne $wanted[$_] } 0 .. $#steps;
		ok(!defined $first, "$switch $value: $name")
			or diag(sprintf "%s\ngives %.300s\ninstead of %.300s", $steps[$first], $seen[$first], $wanted[$first]);
	}
	return;
}

1;
