# HTableHandOver - a table that is loaded in bulk and a twin that gets the same rows by upserts, for tests of handing
# staged HFiles over to HBase.
#
#	$pair = HTableHandOver->new($t, $db, $server)	makes both; the first has four regions
#													and is the foreign table `loaded`
#	$sql = $pair->next_load							changes the twin, and returns the statement
#													that does the same in bulk
#	$pair->is_loaded($promise)						compares the two
package HTableHandOver;

use strict;
use warnings;

use HTableBulk;
use Test::More;

# The row keys are k000 to k399.
use constant ROWS => 400;

sub new
{
	my ($class, $t, $db, $server) = @_;
	my $self = bless { t => $t, db => $db, table => $t->table('loaded'), twin => $t->table('twin'), loads => 0 },
		$class;
	my $columns = q{k text OPTIONS (column ':key'), x text OPTIONS (column 'a:x'), y int OPTIONS (column 'b:y')};
	$t->htool("create\t$self->{table}\ta;b\tk100\tk200\tk300", "create\t$self->{twin}\ta;b");
	$db->do("CREATE FOREIGN TABLE loaded ($columns)"
		. " SERVER $server OPTIONS (table_name '$self->{table}', write_mode 'bulk')");
	$db->do("CREATE FOREIGN TABLE twin ($columns)"
		. " SERVER hbase OPTIONS (table_name '$self->{twin}', insert_mode 'upsert')");
	return $self;
}

sub table { return $_[0]{table} }

# Upserts new values into every row of table "twin", and returns the INSERT that bulk-loads the same values into table
# "loaded".  Which rows have a NULL changes with each call.
sub next_load
{
	my ($self) = @_;
	my $n = ++$self->{loads};
	my $rows = "SELECT 'k' || to_char(i, 'FM000'), 'load $n', CASE WHEN (i + $n) % 7 > 0 THEN i * $n END"
		. " FROM generate_series(0, " . (ROWS - 1) . ') i';
	$self->{db}->do("INSERT INTO twin $rows");
	return "INSERT INTO loaded $rows";
}

sub is_loaded
{
	my ($self, $promise) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;    ## no critic (ProhibitPackageVars)
	return HTableBulk::is_like_twin(@$self{qw(t table twin)}, $promise);
}

1;
