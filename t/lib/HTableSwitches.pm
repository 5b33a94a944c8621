# HTableSwitches - the switches of the write path's shortcuts, for tests that run with and without them.
package HTableSwitches;

use strict;
use warnings;

use Exporter 'import';

our @EXPORT_OK = qw(set_switches shuffle_switches);

# The htable_fdw.enable_* settings to vary.  merge_as_upsert is left out, since MERGE is refused without it.
my @switches = qw(increment overwrite blind_upsert deferred_unique_check insert_buffer insert_gap early_lock
	returning_batches single_row_commit);

sub _set
{
	my ($db, $choose) = @_;
	my $sql = join '; ', map { "SET htable_fdw.enable_$_ = " . $choose->() } @switches;
	$db->do($sql);
	return $sql;
}

# Sets all switches to $value, which is 'on' or 'off'.
sub set_switches
{
	my ($db, $value) = @_;
	return _set($db, sub { $value });
}

# Turns all switches on, all off, or each at random, and returns the SET statements.
sub shuffle_switches
{
	my ($db) = @_;
	my $share = (1, 1, 0, 0.5)[ int rand 4 ];
	return _set($db, sub { rand() < $share ? 'on' : 'off' });
}

1;
