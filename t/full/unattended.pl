# unattended.pl - a month without a schedule, with a failover and a weekly export, keeps the log and the snapshots
# bounded, and each dump within the ttl and each export restores exactly.
#
# Time passes by making the backups' events older.  A restore that names a backup stands for that of its export.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBackup qw(faults said);
use HTableNode qw(eventually);
use HTableTest;
use List::Util qw(max);
use Test::More;

# A day is a little longer than the age at which a backup is renewed.
use constant { DAYS => 30, DAY_HOURS => 26, TTL_DAYS => 14, FAILOVER => 11, WEEK => 7 };
use constant KEPT_DAYS => int(TTL_DAYS * 24 / DAY_HOURS);

my $t = HTableTest->begin('unattended');
my $app = HTableBackup->new($t, backups => 'undecided');
my $ttl = q{ttl => '} . TTL_DAYS . q{ days'};
$app->backup($ttl);
$app->move('item', 'id int PRIMARY KEY, n int', 'INSERT INTO item@ SELECT g, 0 FROM generate_series(1, 100) g',
	'CREATE INDEX ON item@ (n)');
my $first = $app->{pg};

sub change
{
	my ($day) = @_;
	my $sql = "UPDATE item@ SET n = n + $day WHERE id % 3 = $day % 3; DELETE FROM item@ WHERE id = $day";
	return $app->{pg}->session->do(join '; ', map { $sql =~ s/@/$_/gr } '', '_twin');
}

sub fail_over
{
	my $standby = $first->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -U postgres -h $first->{home}",
		HTableBackup::SETTINGS);
	$standby->start;
	eventually(sub { $first->value(q{SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'}) });
	$standby->run('SET htable_fdw.allow_current_rows = on', 'TABLE item');
	$first->stop;
	$standby->run('SELECT pg_promote()');
	return $app->{pg} = $standby;
}

sub restores
{
	my ($db, $name, @arguments) = @_;
	is($app->restore($db, @arguments) . faults($db, 'item'), '', "$name restores exactly");
	return $db->disconnect;
}

sub restored_dump
{
	my ($day) = @_;
	$app->{pg}->shell("createdb -U postgres day$day; pg_restore -U postgres -e -d day$day $first->{home}/dump$day")
		or die $app->{pg}->printed;
	return $app->{pg}->session("day$day");
}

my ($exported, @snapshots, @records);
for my $day (1 .. DAYS)
{
	fail_over() if $day == FAILOVER;
	my $pg = $app->{pg};
	$app->age(DAY_HOURS . ' hours') if $day != FAILOVER;
	change($day);
	$app->renewed;
	restores($app->template, "on day $day, the last export", "backup => '$exported'")
		if $exported && ($day % WEEK == 0 || $day == FAILOVER - 1);
	# The failover's gap ends the use of the last export, so the runbook exports anew.
	$exported = $app->backup($ttl) if $day % WEEK == 0 || $day == FAILOVER;
	change($day + DAYS);
	$pg->shell("pg_dump -U postgres -Fc -f $first->{home}/dump$day app") or die $pg->printed;
	restores(restored_dump($day - KEPT_DAYS), 'at the end of its ttl, the dump of day ' . ($day - KEPT_DAYS))
		if $day > KEPT_DAYS;
	$app->note_snapshots;
	push @snapshots, $pg->value('SELECT count(snapshot) FROM htable_backup.base');
	push @records, $pg->value('SELECT count(table_name) FROM htable_backup.log');
}
restores(restored_dump($_), "the dump of day $_") for DAYS - KEPT_DAYS + 1 .. DAYS;
note "snapshots: @snapshots\nrecords of the log: @records";

# Each backup has two snapshots.  Each day has two records, and the log reaches back to the last export but one.
cmp_ok(max(@snapshots), '<=', 2 * (KEPT_DAYS + 3 + 3), 'the snapshots are bounded by the ttl');
cmp_ok(max(@records), '<=', 2 * 2 * WEEK + 2, 'the log is bounded by two exports');
my @left = grep { said($app->{keeper}, "SELECT htable_drop_snapshot('hbase', '$_')") eq '' }
	keys %{ $app->{snapshots} };
is(scalar @left, $snapshots[-1], 'HBase has no other snapshots of these backups');

$app->finish;
done_testing();
