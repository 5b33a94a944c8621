# phoenix_concurrent.pl - Phoenix's indexes stay exact while SQL sessions and Phoenix write the same rows,
# responses are lost, regions split, and indexes are created and dropped.
#
#	HTABLE_TEST_TRANSACTIONS	how many transactions the SQL sessions run at least
#	HTABLE_TEST_SEED			chooses the statements; their timing differs from run to run
#	HTABLE_TEST_LOSS			the share of writing calls that are cut; 0 loses nothing
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableLossy;
use HTablePhoenixLoad;
use HTableTest;
use List::Util qw(pairs uniq);
use Test::More;

my $transactions = $ENV{HTABLE_TEST_TRANSACTIONS} // 2000;
my $loss = $ENV{HTABLE_TEST_LOSS} // 0.05;

my $t = HTableTest->begin('phoenix_concurrent');
my $proxy = HTableLossy->new($ENV{HTABLE_TEST_SEED} // 1, $loss);
$t->make_server($t->connect, 'lossy', hosts => $proxy->hosts);

# The region server would keep the locations of an earlier run's salted index,
# and never find an unsalted one of that name.
my $load = HTablePhoenixLoad->new($t, 'TAPRACE' . time, 'lossy');

$load->round_with_second_pass("CREATE INDEX with Phoenix's defaults", 0,
	sub { $load->create_index($_, "${_}_EARLY", 'salted') for qw(BARE ATOMIC) });
$load->drop_index($_, "${_}_EARLY") for qw(BARE ATOMIC);

my @rounds = pairs(
	'CREATE INDEX' => sub { $load->create_index($_, "${_}_LATE", 'composite') for qw(BARE PLAIN ATOMIC) },
	'splits' => sub {
		$load->split_table($_) for qw(PLAIN ATOMIC);
		$load->split_table('PLAIN_COVERED', 'a3');
	},
	'DROP INDEX, and another index of that name' => sub {
		$load->drop_index('ATOMIC', 'ATOMIC_COVERED');
		for my $table (qw(BARE PLAIN))
		{
			$load->drop_index($table, "${table}_LATE");
			$load->create_index($table, "${table}_LATE", 'salted');
		}
	});
$load->round($_->key, $transactions / @rounds, $_->value) for @rounds;

my @lost = map { $_->[0] } $proxy->lost;
is(scalar uniq(@lost), 2, 'both requests and responses were lost (' . @lost . ')') if $loss;
$load->finish('40003');
$proxy->finish;
$t->finish;
done_testing;
