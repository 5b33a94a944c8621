# Backups.pm - begins and ends the backups of a benchmark's database, as the default set-up of moved tables has them.
package Bench::Backups;
use strict;
use warnings;

# The ttl outlasts every run.
sub take
{
	my ($db) = @_;
	return $db->do(q{CALL htable_backup(ttl => '1 day')});
}

# Also drops the snapshots, which would keep the files of dropped tables.
sub end
{
	my ($db, $server) = @_;
	return $db->do("SELECT htable_drop_snapshot('$server', name)"
		. ' FROM (SELECT DISTINCT unnest(snapshots) FROM htable_backups) AS s (name); SELECT htable_backup_end()');
}

1;
