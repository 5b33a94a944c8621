# append_faults.pl - the transactions of appends.pl keep their isolation level during cancels, crashes and splits.
#
#	HTABLE_TEST_TRANSACTIONS	the least number of committed transactions in each level (2000)
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableAppend;
use HTableNode;
use HTableTest;
use HTableUtils qw(chance pick);
use Test::More;

my $t = HTableTest->begin('append_faults', bare => 1);
my $pg = HTableNode->new('app', deadlock_timeout => '50ms', synchronous_commit => 'on', backups => 'undecided');
my $run = HTableAppend->new($t, $pg);
my $count = $ENV{HTABLE_TEST_TRANSACTIONS} // 2000;
my $committing = q{FROM pg_stat_activity WHERE state = 'active' AND query = 'COMMIT' LIMIT 1};

sub split_region
{
	my $sql = sprintf q{SELECT htable_split('hbase', '%s', '\x%08x'::bytea)}, pick($run->hbase_tables),
		0x8000_0000 + $run->current_key;
	return $pg->refusal($sql) eq 'no error';
}

sub kill_committing_backend
{
	my $pid = $pg->value("SELECT pid $committing") or return 0;
	$pg->crash($pid);
	return 1;
}

for my $level ('SERIALIZABLE', 'REPEATABLE READ')
{
	# These follow each other at even distances.  Each returns whether it has happened.
	my @failures = (\&split_region, \&kill_committing_backend, \&split_region, sub { $pg->crash('postmaster'); 1 });
	my ($done, $cancels, $terminations) = (0, 0, 0);
	my $found = $run->play($level, sub {
		my $committed = $run->outcomes->{committed};
		$done += $failures[$done]->() if $done < @failures && $committed >= $count * ($done + 1) / (@failures + 1);
		$cancels += $pg->value("SELECT pg_cancel_backend(pid) $committing") // 0;
		$terminations += $pg->value("SELECT pg_terminate_backend(pid) $committing") // 0 if chance(0.2);
		$pg->run('VACUUM htable_undo, htable_redo') if chance(0.1);
		return $committed < $count || $done < @failures || !$cancels || !$terminations;
	});
	my $outcomes = $run->outcomes;
	note "$level: $cancels cancels, $terminations terminations; ", join ', ', map {"$outcomes->{$_} $_"}
		sort keys %$outcomes;
	ok(!$outcomes->{XX000}, "$level has no internal error");
	is_deeply([ grep { $level eq 'SERIALIZABLE' || $_ ne 'write skew' } @$found ], [],
		"$level has no forbidden anomaly");
}
done_testing();
