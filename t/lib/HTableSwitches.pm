# HTableSwitches - the switches of the write path's shortcuts, for tests that run with and without them.
package HTableSwitches;

use strict;
use warnings;

use Exporter 'import';

our @EXPORT_OK = qw(set_switches shuffle_switches);

# MERGE has no long way, so its switch is not among them.
my @switches = qw(increment overwrite blind_upsert deferred_unique_check insert_buffer early_lock single_row_commit);

sub _set
{
	my ($db, $choose) = @_;
	my $sql = join '; ', map { "SET htable_fdw.enable_$_ = " . $choose->() } @switches;
	$db->do($sql);
	return $sql;
}

# Turns all of them 'on' or 'off'.
sub set_switches
{
	my ($db, $value) = @_;
	return _set($db, sub { $value });
}

# Turns all on, all off, or each by chance, and returns the statements that did it.
sub shuffle_switches
{
	my ($db) = @_;
	my $share = (1, 1, 0, 0.5)[ int rand 4 ];
	return _set($db, sub { rand() < $share ? 'on' : 'off' });
}

1;
