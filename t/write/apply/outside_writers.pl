# outside_writers.pl - COMMIT does not undo another program's write between its lookup and its own write, and is hidden
# by it only as by a later write.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(put release_is_before);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('outside_writers');
my ($db, $other) = map { $t->connect } 1, 2;
my $gate = HTableGate->for_sandbox;
my $future = (time + 3600) * 1000;
my $upsert = q{INSERT INTO t VALUES %s ON CONFLICT (k) DO UPDATE SET a = EXCLUDED.a, b = EXCLUDED.b};
my ($one, $two) = (q{('@', 'mine', 'mine')}, q{('@', 'mine', 'mine'), ('@+', 'x', 'x')});
my $case = 0;
$t->make_server($db, 'gated', hosts => $gate->hosts);
$gate->watch(qw(ExecService Multi Mutate Get Scan));

# Writes two new rows at timestamp $time, by default in 1970, and returns the first key.  The second key is the first
# with "+" appended.
sub old_rows
{
	my ($table, $time) = (@_, 1000);
	my $key = 'k' . ++$case;
	$t->htool(map { (put($table, $key, 'cf', $_, 'x', $time), put($table, "$key+", 'cf', $_, 'x', $time)) } qw(a b z));
	return $key;
}

for my $kind (qw(plain atomic))
{
	my $table = $t->table($kind);
	$t->htool("create\t$table\tcf",
		$kind eq 'atomic' ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	$db->do(qq{CREATE FOREIGN TABLE $_->[0] (k text OPTIONS (column ':key') COLLATE "C", a text, b text) SERVER $_->[1]
		OPTIONS (table_name '$table', family 'cf', row_marker 'cf:z', write_mode 'transaction')})
		for [qw(t gated)], [qw(seen hbase)];

	# Test absent, old and recent rows: COMMIT sets an explicit timestamp only for a recently written row, and does not
	# guard the write of an old row.
	my @upserts = map { sprintf $upsert, $_ } $one, $two;
	my $update = q{UPDATE t SET a = 'mine', b = 'mine' WHERE k IN ('@', '@+')};
	for my $form ((map { [ absent => $_ ] } @upserts), map { ([ old => $_ ], [ recent => $_ ]) } @upserts, $update)
	{
		my ($state, $sql) = @{$form};
		next if $state ne 'absent' && release_is_before('2.3');
		my ($key, $writes) =
			($state eq 'absent' ? 'k' . ++$case : old_rows($table, $state eq 'recent' ? $future - 1 : ()), 0);
		my ($error) = $gate->run($db, $sql =~ s/@/$key/gr, sub {
			$t->htool(map { put($table, $key, 'cf', $_, 'theirs', $future + 5) } 'b', $state eq 'absent' ? 'z' : ())
				if $_[3] =~ /mine/ && !$writes++;
			return;
		});
		is($error . outcome($other, "SELECT a, b FROM seen WHERE k = '$key'") . " $writes",
			$state eq 'old' ? 'mine,theirs 1' : 'mine,mine 2',
			"$kind table, $state row: a concurrent cell of the future "
				. ($state eq 'old' ? 'counts as later than' : 'does not hide') . " $sql");
	}

	# The unrelated column A, which has a future timestamp, is the first cell of its row.
	for my $sql (release_is_before('2.3') ? ()
		: (sprintf($upsert, $one), map { "UPDATE t SET a = a || 'y' WHERE k $_" } q{= '@'}, q{IN ('@', '@+')}))
	{
		my $key = old_rows($table);
		$t->htool(put($table, $key, 'cf', 'A', 'unrelated', $future));
		my ($error) = $gate->run($db, $sql =~ s/@/$key/gr, sub { });
		$t->htool(put($table, $key, 'cf', 'a', 'later', $future - 1));
		is($error . outcome($other, "SELECT a FROM seen WHERE k = '$key'"), 'later',
			"$kind table: another column's timestamp is not taken by $sql");
	}

	if ($kind eq 'atomic' && !release_is_before('2.4.5'))
	{
		my ($key, $writes) = (old_rows($table, $future - 1), 0);
		my ($error) = $gate->run($db, "UPDATE t SET a = 'mine' WHERE k IN ('$key', '$key+')", sub {
			$t->htool(put($table, $writes < 6 ? $key : "$key+", 'cf', 'a', 'theirs', $future + 5 * $writes))
				if $_[3] =~ /mine/ && ++$writes <= 6;
			return;
		});
		is($error . outcome($other, "SELECT a FROM seen WHERE k = '$key+'") . " $writes", 'mine 7',
			'a row keeps its guard while its neighbor is changed');
	}

	# The row is changed before COMMIT looks it up, and deleted before any second attempt arrives.
	for my $sql ("INSERT INTO t VALUES $one", sprintf $upsert, $one)
	{
		my ($key, $writes, $changed) = ('k' . ++$case, 0, 0);
		my ($error) = $gate->run($db, $sql =~ s/@/$key/gr, sub {
			return 'answer' if $_[3] =~ /mine/ && !$writes++;
			$t->htool(put($table, $key, 'cf', 'a', 'theirs')) if $writes && !$changed++;
			$t->htool("delete\t$table\t$key\t-\t-\t-") if $writes > 1;
			return;
		});
		is("$error $writes", '40003 1', "$kind table: a lost response and a later change do not repeat $sql");
	}
	$db->do('DROP FOREIGN TABLE t, seen');
}

$_->disconnect for $db, $other;
$t->finish;
done_testing();
