# sent_entries.pl - entries of htable_redo that have been sent take no room, and cancel no query on a standby.
#
# They are changed in place, so the standby compares each page that a later record of the heap or the index changes.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest;
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('sent_entries', bare => 1);
my $u = HTableUnsent->new($t, autovacuum => 'off', wal_consistency_checking => 'heap,heap2,btree',
	max_standby_streaming_delay => 0);
my $pg = $u->{pg};
my $has_amcheck = $pg->value(q{SELECT count(*) FROM pg_available_extensions WHERE name = 'amcheck'});
$has_amcheck ? $pg->run('CREATE EXTENSION amcheck') : note('without amcheck, the rows are only read');
$pg->run('CREATE TABLE local (n int)', 'VACUUM (FREEZE, ANALYZE)');
my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}",
	HTableUnsent::SETTINGS);
$standby->start;

my $rows = 0;

# Commits transactions of two rows, each with a value of this size.
sub commit
{
	my ($count, $bytes) = @_;
	$pg->run("INSERT INTO debit SELECT s || @{[ ++$rows ]}, repeat('x', $bytes) FROM unnest('{a,b}'::text[]) AS s")
		for 1 .. $count;
	return;
}

sub replayed
{
	my $lsn = $pg->value('SELECT pg_switch_wal()');
	return eventually(sub { $standby->value("SELECT pg_last_wal_replay_lsn() >= '$lsn'") });
}

sub size { return $pg->value(q{SELECT pg_total_relation_size('htable_redo')}) }

sub damage
{
	return outcome($_[0]->db, 'SELECT count(*) FROM htable_redo WHERE md5(items) IS NULL') if !$has_amcheck;
	return outcome($_[0]->db, q{SELECT count(*) || bt_index_check('htable_redo_index', true)::text}
		. q{ FROM verify_heapam('htable_redo', check_toast => true)});
}

replayed();
my $report = $standby->session;
$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE local');
for (1 .. 3)
{
	commit(200, 10);
	$pg->run('VACUUM ANALYZE htable_redo');
}
is(replayed() . state_of($report, 'TABLE local; COMMIT'), 1, 'COMMITs and VACUUM cancel no query on a standby');

my $open = $pg->session;
$open->do('BEGIN; INSERT INTO local VALUES (1)');
commit(1000, 10);
$pg->run('VACUUM htable_redo');
cmp_ok(size(), '<', 200_000, 'VACUUM frees the room of small entries beside an open transaction');
commit(10, 400_000);
commit(1, 10);
$pg->run('VACUUM htable_redo');
cmp_ok(size(), '<', 300_000, '... and of large ones');
$open->do('COMMIT');

# The entry has five pieces of 8 MB.
$pg->run(q{INSERT INTO debit SELECT 'large' || g, repeat('x', 100000) FROM generate_series(1, 400) g});
my @pieces = map { commit(1, 10); $pg->value('SELECT count(*) FROM htable_redo') } 0 .. 5;
is("@pieces", '4 3 2 1 0 0', 'small COMMITs remove a large entry piece by piece');

my @loaders = map { $pg->session } 1 .. 6;
for my $round (1 .. 4)
{
	$_->do("BEGIN; INSERT INTO debit SELECT concat($round, pg_backend_pid(), '-', g), repeat('x', 100000)"
		. ' FROM generate_series(1, 40) g') for @loaders;
	$_->do('COMMIT', { pg_async => PG_ASYNC }) for @loaders;
	$_->pg_result for @loaders;
}
cmp_ok($pg->value('SELECT count(DISTINCT id) FROM htable_redo'), '<=', scalar @loaders,
	'entries do not pile up if COMMITs begin together');
commit(1, 10);
$pg->run('DELETE FROM debit', 'VACUUM FULL htable_redo');

# VACUUM marks the pages of a large entry all-visible, and the transaction that then removes it fails.
commit(1, 400_000);
$pg->run('VACUUM FREEZE htable_redo');
$t->htool("read-only\t$u->{hbase}{credit}\ton");
is(state_of($pg->db, $u->transfer_sql), 'HV000', 'a COMMIT fails after it has removed entries');
$t->htool("read-only\t$u->{hbase}{credit}\toff");
$pg->run('VACUUM htable_redo');
is($pg->value('SELECT count(*) FROM htable_redo') . (size() < 300_000), '01', '... which stay removed');

$pg->run(q{ALTER SYSTEM SET wal_consistency_checking = 'all'});
$pg->stop;
$pg->start;
$u->refuse(1);
$u->transfer;
commit(30, $_) for 10, 10_000;
is(damage($pg) . replayed() . damage($standby), '010', 'the table is sound, also on the standby');
$pg->crash('postmaster');
commit(20, 10_000);
$pg->run('VACUUM FULL htable_redo');
commit(20, 10);
is(damage($pg) . $u->entries . $pg->value('SELECT count(*) FROM htable_redo'), '011',
	'a crash and VACUUM FULL keep exactly the unsent entry');
$u->refuse(0);
is($pg->value('SELECT count(*) FROM credit') . replayed() . damage($standby), '110', '... which can be sent');

$_->finish for $standby, $pg;
$t->finish;
done_testing;
