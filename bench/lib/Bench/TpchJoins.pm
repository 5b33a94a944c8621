# TpchJoins.pm - measures how well the planner chooses.  Runs random joins of TPC-H's tables with the default plan,
# and with each other plan that results from turning planner settings off.
package Bench::TpchJoins;
use strict;
use warnings;

use List::Util qw(min);

use Bench::Measure qw(now);

my @SWITCHES = ('', 'enable_hashjoin', 'enable_mergejoin', 'enable_nestloop', 'htable_fdw.enable_lookup_join',
	'enable_hashjoin enable_mergejoin', 'enable_hashjoin enable_nestloop');

my @EDGES = (
	[qw(lineitem l_orderkey orders o_orderkey)], [qw(orders o_custkey customer c_custkey)],
	[qw(lineitem l_partkey part p_partkey)], [qw(partsupp ps_partkey part p_partkey)],
	[qw(partsupp ps_suppkey supplier s_suppkey)], [qw(lineitem l_suppkey supplier s_suppkey)]);

# For each table: the first column of its row key, and one non-key column.
my %COLUMNS = (lineitem => [qw(l_orderkey l_extendedprice)], orders => [qw(o_orderkey o_totalprice)],
	customer => [qw(c_custkey c_acctbal)], part => [qw(p_partkey p_retailprice)],
	partsupp => [qw(ps_partkey ps_supplycost)], supplier => [qw(s_suppkey s_acctbal)]);

sub pick
{
	my @choices = @_;
	return $choices[ rand @choices ];
}

# Returns a random join of two or three tables.  A predicate selects between 0.01 % and all of the first table's rows.
sub random_join
{
	my ($db) = @_;
	my $first = pick(sort keys %COLUMNS);
	my %joined = ($first => 1);
	my $from = $first;
	for (1 .. pick(1, 2))
	{
		my ($one, $column, $other, $key) = @{ pick(grep { $joined{ $_->[0] } xor $joined{ $_->[2] } } @EDGES) };
		$from .= ' JOIN ' . ($joined{$one} ? $other : $one) . " ON $column = $key";
		@joined{ $one, $other } = (1, 1);
	}
	my $tested = pick(@{ $COLUMNS{$first} });
	my $bound = $db->selectrow_array(
		"SELECT percentile_disc(?::float8) WITHIN GROUP (ORDER BY $tested) FROM tpch_local.$first", undef, 10**-rand 4);
	return 'SELECT ' . join(', ', map { "sum($COLUMNS{$_}[1])" } sort keys %joined)
		. " FROM $from WHERE $tested <= $bound";
}

# Returns the time of the default plan divided by that of the fastest plan.  A plan is canceled once it cannot be
# the fastest.
sub ratio
{
	my ($db, $sql) = @_;
	my (%seen, @ms, $result);
	foreach my $switches (@SWITCHES)
	{
		$db->do('BEGIN');
		# JIT is off, since the cost penalty of a disabled plan type would trigger compilation.
		$db->do("SET LOCAL $_ = off") for 'jit', split ' ', $switches;
		if (!$seen{ join "\n", @{ $db->selectcol_arrayref("EXPLAIN (COSTS OFF) $sql") } }++)
		{
			$db->do('SET LOCAL statement_timeout = ' . (10 + int min(@ms))) if @ms;
			my $begin = now();
			my $row = eval { $db->selectrow_array("SELECT r::text FROM ($sql) AS r") };
			die "$sql: " . $db->errstr . "\n" if !defined $row && $db->state ne '57014';
			push @ms, now() - $begin if defined $row;
			die "another result without $switches: $sql\n" if defined $row && $row ne ($result //= $row);
		}
		# A timeout that fires just as a statement ends cancels the next statement.
		eval { $db->do('ROLLBACK') } or $db->do('ROLLBACK');
	}
	printf {*STDERR} "%.0f ms, %.0f at best: %s\n", $ms[0], min(@ms), $sql if $ms[0] > 2 * min(@ms);
	return $ms[0] / min(@ms);
}

# Returns the ratios of $joins random joins in ascending order.  The seed is fixed, so each run has the same joins.
sub measure
{
	my ($db, $joins) = @_;
	srand 1;
	my @ratios = sort { $a <=> $b } map { ratio($db, random_join($db)) } 1 .. $joins;
	return @ratios;
}

1;
