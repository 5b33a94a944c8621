# every_option.pl - no accepted ALTER gives a table with foreign keys an orphan, or leaves an index incomplete.
#
# It adds, sets and drops each option of tables and columns that htable_fdw_options() lists, and runs other subcommands.
# The HBase tables have another row in an undeclared family.  A statement must be refused, make reads fail, or leave
# the answers right.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('every_option');
my $db = $t->connect;
$db->do('SET client_min_messages = error');
for my $table (qw(keyed indexed))
{
	my $name = $t->table("$table$$");
	my $declare = "CREATE FOREIGN TABLE $table (a text OPTIONS (column ':key', terminator '|'),"
		. " b text OPTIONS (column ':key'), r text, x text) SERVER hbase"
		. " OPTIONS (table_name '$name', family '%s', write_mode 'transaction', exclusive 'true')";
	$db->do($_) for qq{SELECT htable_create_table('hbase', '$name', '["d", "e"]')}, sprintf($declare, 'e'),
		"INSERT INTO $table VALUES ('9', '9:9', '9', '9')", "DROP FOREIGN TABLE $table", sprintf($declare, 'd'),
		"INSERT INTO $table VALUES ('1', '1:1', '1', '1'), ('2', '2:2', '2', NULL), ('3', '3:3', NULL, '3')";
}
$db->do(<<'SQL');
CREATE INDEX ON indexed (r); CREATE INDEX ON indexed (b);
CREATE TABLE up (v text PRIMARY KEY); INSERT INTO up VALUES ('1'), ('2'), ('1:1'), ('2:2'), ('3:3');
ALTER TABLE keyed ADD FOREIGN KEY (r) REFERENCES up, ADD FOREIGN KEY (b) REFERENCES up
SQL

# Returns the values of the keys, or the rows that an index does not find.  Dies if a read fails.
sub answers
{
	my ($table) = @_;
	$db->do('SET LOCAL htable_fdw.enable_index = off');
	my @rows = @{ $db->selectall_arrayref("SELECT b::text, r::text FROM $table ORDER BY 1, 2") };
	return join '; ', map { join ',', map { $_ // 'NULL' } @$_ } @rows if $table eq 'keyed';
	$db->do(q{SET LOCAL htable_fdw.enable_index = on; ALTER SERVER hbase OPTIONS (full_scan 'error')});
	my @missed;
	for my $row (@rows)
	{
		my %value = (b => $row->[0], r => $row->[1]);
		push @missed, grep { !@{ $db->selectall_arrayref("SELECT FROM indexed WHERE $_ = " . $db->quote($value{$_})) } }
			grep { defined $value{$_} } sort keys %value;
	}
	return "@missed";
}

my %values = (
	string => [ 1, ':', 'e', 'e:r', 'e:_', 'd:_', 'd:x', 'b, a', 'a', ':key', 'zeros' ],
	boolean => [qw(true false)], integer => [ 1, 2 ], time => [1], size => ['1MB'],
);
my @commands = (
	map({"ADD $_"} q{k text OPTIONS (column ':key')}, q{y text OPTIONS (column 'e:r')}, q{y text NOT NULL DEFAULT '1'},
		q{CHECK (r = '1')}),
	'DROP a', 'DROP x', 'RENAME x TO y', 'RENAME a TO y', 'ALTER x TYPE int USING x::int', 'ALTER a SET NOT NULL',
	'ALTER a TYPE int USING a::int', 'ALTER a TYPE char(2)',
	map({"ALTER r TYPE $_"} 'varchar(9)', 'char(3)', 'bytea USING r::bytea'));
for (@{ $db->selectall_arrayref(q{SELECT context, option, type FROM htable_fdw_options()
	WHERE context IN ('table', 'column')}) })
{
	my ($context, $option, $type) = @$_;
	my @changes = ("DROP \"$option\"",
		map { ("ADD \"$option\" '$_'", "SET \"$option\" '$_'") } @{ $values{$type} // [ split /, | or /, $type ] });
	for my $target ($context eq 'column' ? map {"ALTER $_ "} qw(a b r x) : '')
	{
		push @commands, map {"${target}OPTIONS ($_)"} @changes;
	}
}

# ALTER FOREIGN TABLE trusts a NOT NULL, as it does for any foreign table, so only ALTER TABLE tries that.
my @statements = ((map { ("ALTER FOREIGN TABLE @ $_", "ALTER TABLE @ $_") } @commands),
	map {"ALTER TABLE @ ALTER $_ SET NOT NULL"} qw(r x));
for my $table (qw(keyed indexed))
{
	my (%count, @wrong);
	$db->do('BEGIN');
	my $right = answers($table);
	$db->do('ROLLBACK');
	for my $sql (map {s/@/$table/r} @statements)
	{
		$db->do('BEGIN');
		my $state = state_of($db, $sql);
		my $found = $state ? undef : eval { answers($table) };
		$db->do('ROLLBACK');
		$count{ $state eq '0A000' ? 'refused' : $state ? 'invalid' : defined $found ? 'read' : 'unreadable' }++;
		push @wrong, "$sql gives $found" if defined $found && $found ne $right;
	}
	is_deeply(\@wrong, [], "no statement undermines table \"$table\"") or diag join "\n", @wrong;
	cmp_ok($count{$_}, '>', 50, "... and $count{$_} are $_") for qw(refused read);
}
is(outcome($db, 'SELECT count(*) FROM htable_foreign_keys'), 2, 'the keys are still there');
done_testing();
