# skewed_upserts.pl - an upsert in mode through is visible after a write with PostgreSQL's time, whichever clock
# is ahead.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableSkewed;
use HTableTest qw(create_extension);
use HTableUtils qw(outcome);
use Test::More;
use Time::HiRes qw(sleep);

my $t = HTableTest->begin('skewed_upserts');
my $pg = HTableSkewed->new;
my %table = map { $_ => $t->table($_) } qw(exclusive shared);
my $columns = q{k text OPTIONS (column ':key'), n int, m int};
my $through = 'SET LOCAL htable_fdw.write_mode = through;';
my $upserts_through = q{write_mode 'through', insert_mode 'upsert'};
my $rows = 0;
$t->htool(map { "create\t$_\tcf,KEEP_DELETED_CELLS=TRUE" } values %table);
$pg->start(900);
my $db = $pg->session;
create_extension($db);
$t->make_server($db, 'hbase');
$db->do("CREATE FOREIGN TABLE $_->[0] SERVER hbase OPTIONS (table_name '$table{$_->[1]}', family 'cf', $_->[2])")
	for [ "t ($columns, at bigint OPTIONS (column ':timestamp'))", 'exclusive', "exclusive 'on', mvcc 'off'" ],
	[ "other ($columns)", 'exclusive', $upserts_through ],
	[ "versions ($columns, at bigint OPTIONS (column ':timestamp'))", 'exclusive',
		"$upserts_through, shape 'versions'" ],
	[ "shared ($columns)", 'shared', $upserts_through ];

my $insert = "INSERT INTO t VALUES ('#', 1, 1)";
my @histories = ([$insert], [ $insert, "DELETE FROM t WHERE k = '#'" ], ["$through $insert"],
	[ "INSERT INTO t VALUES ('#', 1, 1, 1000)",
		"UPDATE t SET m = 3, at = 2000 WHERE k = '#'; UPDATE t SET n = NULL WHERE k = '#'" ]);
my @upserts = ("$through INSERT INTO t VALUES ('#', 2) ON CONFLICT (k) DO UPDATE SET n = EXCLUDED.n",
	"INSERT INTO versions VALUES ('#', 2)",
	map { "INSERT INTO other VALUES $_" } "('#', 2)", "('#', 2, NULL)", "('#', 3), ('#', 2)",
	"('#', NULL, 3), ('#', 2, 2)");

sub check_upserts
{
	my ($clock) = @_;
	my $second = $pg->session;
	for my $upsert (@upserts)
	{
		my @found;
		for my $history (@histories)
		{
			$rows++;
			$db->do(s/#/$rows/gr) for @$history;
			$second->do($upsert =~ s/#/$rows/gr);
			push @found, outcome($db, "SELECT n FROM t WHERE k = '$rows'");
		}
		is("@found", '2 2 2 2', "the clock is $clock: $upsert");
	}
	return $second->disconnect;
}

check_upserts('ahead');
$db->do($insert);
my @seen =
	map { sleep 0.25; $db->do("INSERT INTO other VALUES ('#', $_)"); outcome($db, "SELECT n FROM t WHERE k = '#'") }
	1 .. 10;
is_deeply(\@seen, [ 1 .. 10 ], 'further upserts stay above the first');

my $delete = sub { $db->do($_) for "INSERT INTO shared VALUES ('k', 1)", 'DELETE FROM shared' };
is(rpcs_of($db, "INSERT INTO shared VALUES ('k', 2)", before => $delete, enough => 1), 1,
	"after writes with the region server's time, an upsert is a single RPC");
is(outcome($db, 'SELECT n FROM shared'), 2, '... which the marker of a DELETE does not hide');
for my $mode (qw(through transaction))
{
	$db->do($_) for "INSERT INTO shared VALUES ('$mode', 1, 1)",
		"SET LOCAL htable_fdw.write_mode = $mode; UPDATE shared SET n = 2, m = 2 WHERE k = '$mode'",
		"INSERT INTO shared VALUES ('$mode', 3, 3)";
	is(outcome($db, "SELECT n FROM shared WHERE k = '$mode'"), 3, "it follows an UPDATE of a new row in mode $mode");
}
my $update = sub { $db->do($_) for "INSERT INTO shared VALUES ('u', 1, 1)", "UPDATE shared SET n = 2 WHERE k = 'u'" };
is(rpcs_of($db, sub { $db->do("INSERT INTO shared VALUES ('another$_[0]', 2)") }, reset => $update, enough => 1), 1,
	'... which costs the upserts of other rows nothing');

$db->disconnect;
$pg->start(-900);
$db = $pg->session;
check_upserts('behind');

$db->disconnect;
$t->finish;
done_testing();
