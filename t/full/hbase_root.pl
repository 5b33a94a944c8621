# hbase_root.pl - a snapshot is read where the cluster has it in HDFS, while compactions move its files to the archive.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSnapshots;
use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('root');
my $db = $t->connect;
my $snapshots = HTableSnapshots->new($t, $db, 'tap_root');
my $root = "webhdfs://$ENV{HTABLE_WEBHDFS}/hbase";

$snapshots->use_storage("storage '$root'", "user 'hbase'");
$snapshots->each_stage(sub { $snapshots->compare(@_) });

my $large = $t->table('large');
$snapshots->make_large_table($large, 40);

sub archived
{
	my $url =
		"http://$ENV{HTABLE_WEBHDFS}/webhdfs/v1/hbase/archive/data/default/$large?op=GETCONTENTSUMMARY&user.name=hbase";
	open my $in, '-|', 'curl', '--disable', '--noproxy', '*', '--silent', $url or die $!;
	my $summary = do { local $/ = undef; <$in> };
	close $in;
	return $summary =~ /"fileCount":(\d+)/ ? $1 : 0;
}

# Compacts the table, and checks that its files are archived.  A region archives its compacted files at the latest when
# it is closed, which altering the table brings about.
sub compact
{
	is(archived(), 0, 'the files of the snapshot are in use');
	$t->htool("compactions\t$large\ton", "compact\t$large", "compactions\t$large\toff");
	return ok(wait_for(60, sub { archived() >= 8 }), 'a compaction moves them to the archive');
}

ok($snapshots->scan_survives(\&compact), '... during a scan, which gives all rows');

$t->htool("drop-snapshot\ttap_root");
is(state_of($db, 'SELECT count(*) FROM kept'), '42704', 'a snapshot that was deleted is no longer read from the cache');
$db->disconnect;
$t->finish;
done_testing();
