# appends.pl - random transactions on moved tables are serializable in SERIALIZABLE, and have snapshot isolation in
# REPEATABLE READ.  The set-up is the default one, with backups.
#
#	HTABLE_TEST_TRANSACTIONS	the least number of committed transactions in each level (500)
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableAppend;
use HTableNode;
use HTableTest;
use Test::More;

subtest 'the checker tells the anomalies apart' => sub {
	# A transaction is written as its steps: "x+1" appends 1 to x, and "x=1" sees that list.  With "!" it fails.
	my $step = sub {
		my ($key, $kind, $number) = $_[0] =~ /(\w)([+=])(\d*)/;
		return { key => $key, $kind eq '+' ? (appends => $number) : (sees => $number && " $number") };
	};
	my $check = sub {
		my ($lists, @transactions) = @_;
		my @history = map {
			+{ began => 0, ended => 1, outcome => /!/ ? '40001' : 'committed', steps => [ map { $step->($_) } split ] }
		} @transactions;
		return join ', ', @{ HTableAppend::anomalies(\@history, $lists) };
	};
	is($check->({ x => [1], y => [2] }, 'x+1 y=', 'x=1 y+2'), '', 'a serial history');
	is($check->({ x => [1], y => [2] }, 'x+1 y=', 'x= y+2'), 'write skew', 'write skew');
	is($check->({ x => [1], y => [2] }, 'x+1 y+2', 'x= y=2'), 'cycle that snapshot isolation forbids', 'read skew');
	is($check->({ x => [1] }, 'x+1', 'x+2'), 'lost write', 'a lost write');
	is($check->({ x => [1] }, '!x+1'), 'failed transaction stored', 'a stored failure');
	is($check->({}, '!x+1', 'x=1'), 'read of a list that was never committed', 'a dirty read');
	is($check->({ x => [1] }, 'x+1 x='), 'own write missing', 'a missing own write');
};

my $t = HTableTest->begin('appends', bare => 1);
my $pg = HTableNode->new('app', deadlock_timeout => '50ms', backups => 'undecided');
my $run = HTableAppend->new($t, $pg);

sub anomalies_in
{
	my ($level) = @_;
	my $found = $run->play($level, sub { $run->outcomes->{committed} < ($ENV{HTABLE_TEST_TRANSACTIONS} // 500) });
	my $outcomes = $run->outcomes;
	note "$level: ", join ', ', map {"$outcomes->{$_} $_"} sort keys %$outcomes;
	is_deeply([ grep { !/^(?:committed|40001|40P01|23505)$/ } keys %$outcomes ], [],
		"$level has only the usual errors");
	return @$found;
}

is_deeply([ anomalies_in('SERIALIZABLE') ], [], 'SERIALIZABLE has no anomaly');

# REPEATABLE READ differs only by its lack of predicate locks.  Nearly every run has write skew.
my @found;
for (1 .. 10) { @found = anomalies_in('REPEATABLE READ') if !@found }
is_deeply(\@found, ['write skew'], 'REPEATABLE READ has write skew, and nothing else');
is($pg->value('SELECT count(*) FROM htable_backups WHERE obstacle IS NULL'), 1, 'the backup has no gap');
done_testing();
