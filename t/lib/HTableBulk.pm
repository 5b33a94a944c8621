# HTableBulk - compares a table that was loaded in bulk with a twin that was loaded by upserts.
package HTableBulk;

use strict;
use warnings;

use Test::More;

# Timestamps that tests choose lie before this time (ms, in the year 2017); later ones come from a clock.
use constant CLOCK_TIMES_FROM_MS => 1_500_000_000_000;

# Makes $server stage bulk loads in the standalone HBase's root directory, through a new foreign server `staging`.
sub use_staging
{
	my ($db, $server) = @_;
	$db->do("CREATE SERVER IF NOT EXISTS staging FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://"
		. root() . "')");
	return $db->do("ALTER SERVER $server OPTIONS (ADD bulk_storage 'staging')");
}

sub root { return "$ENV{HTABLE_SANDBOX}/hbase/data/root" }

# Returns the paths that bulk loads of $table have left in HBase's staging directory.
sub leftovers
{
	my ($table) = @_;
	return grep { /__\Q$table\E__/ } glob root() . '/staging/*';
}

# Returns the cells that HBase's Java client sees by `dump` or `dump-gets`.  Of a column's cells with a timestamp from a
# clock, only the newest is returned, with "now" as its timestamp.
sub cells
{
	my ($t, $table, $command) = @_;
	my (%seen, @cells);
	for ($t->htool("$command\t$table"))
	{
		my @field = split /\t/, $_, -1;
		next if $field[3] >= CLOCK_TIMES_FROM_MS && $seen{"@field[0 .. 2]"}++;
		$field[3] = 'now' if $field[3] >= CLOCK_TIMES_FROM_MS;
		push @cells, join "\t", @field;
	}
	return \@cells;
}

# Checks that both tables have the same cells, by a scan and by a Get of every key.
sub is_like_twin
{
	my ($t, $table, $twin, $promise) = @_;
	my $wanted = cells($t, $twin, 'dump');
	local $Test::Builder::Level = $Test::Builder::Level + 1;    ## no critic (ProhibitPackageVars)
	cmp_ok(scalar @$wanted, '>', 0, "$promise: the upserts have left cells");
	is_deeply(cells($t, $table, 'dump'), $wanted, '... which a scan finds, too');
	return is_deeply(cells($t, $table, 'dump-gets'), $wanted, '... and a Get of every key');
}

1;
