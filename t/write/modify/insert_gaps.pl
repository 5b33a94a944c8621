# insert_gaps.pl - single INSERTs with ascending keys share their lookups, and still find each duplicate themselves.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest;
use HTableUtils qw(outcome pick state_of);
use Test::More;

my $t = HTableTest->begin('insert_gaps');
my ($db, $other) = map { $t->connect } 1, 2;
my $hbase = $t->table('item');
$db->do($_) for 'SET client_min_messages = error', 'CREATE TABLE item (id int PRIMARY KEY, note text)',
	'CREATE TABLE twin (id int PRIMARY KEY, note text)', "SELECT htable_move('item', 'hbase', '$hbase')",
	q{ALTER FOREIGN TABLE item OPTIONS (truncatable 'true')};
$t->htool("split\t$hbase\t\\x80\\x00\\x00\\x64");

sub inserts { my ($from, $n) = @_; return join '; ', map {"INSERT INTO item VALUES ($_)"} $from .. $from + $n - 1 }

my $next = 0;
my $batch = sub { $db->do('BEGIN; ' . inserts($next += 1000, 1000) . '; COMMIT') };
cmp_ok(rpcs_of($db, $batch, enough => 60), '<=', 60, '1000 INSERTs take few RPCs');
$db->do('SET htable_fdw.enable_insert_gap = off');
cmp_ok(rpcs_of($db, $batch, runs => 1), '>', 1000, '... but one each without the shortcut');
$db->do('RESET htable_fdw.enable_insert_gap; TRUNCATE item');

# Each transaction inserts ascending keys, also across the regions' boundary at 100.  Another session commits keys ahead
# of it, or deletes them.  Returns the first statement whose outcome differs from the twin's.
sub first_difference
{
	my ($level) = @_;
	my $id = 40 + int rand 50;
	$db->do("BEGIN ISOLATION LEVEL $level");
	for (1 .. 70)
	{
		my $ahead = ($id += pick(1, 1, 1, 2)) + int rand 4;
		my $change = pick(('') x 9, "INSERT INTO {T} VALUES ($ahead) ON CONFLICT DO NOTHING",
			"DELETE FROM {T} WHERE id = $ahead");
		$other->do(join '; ', map { $change =~ s/\{T\}/$_/r } qw(item twin)) if $change;
		my $sql = "INSERT INTO {T} VALUES ($id)"
			. ($level eq 'READ COMMITTED' ? pick('', ' ON CONFLICT DO NOTHING') : '');
		my $end = pick(('RELEASE s') x 5, 'ROLLBACK TO s');
		my @outcomes;
		for my $table (qw(item twin))
		{
			$db->do('SAVEPOINT s');
			push @outcomes, outcome($db, $sql =~ s/\{T\}/$table/r);
			$db->do($outcomes[-1] =~ /SQLSTATE/ ? 'ROLLBACK TO s' : $end);
		}
		return "$sql: @outcomes" if $outcomes[0] ne $outcomes[1];
	}
	return state_of($db, 'COMMIT');
}

note 'HTABLE_TEST_SEED=', srand($ENV{HTABLE_TEST_SEED} // 1);
for my $level ('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE')
{
	for my $stored ('none', 'a few')
	{
		is(first_difference($level) . outcome($db, 'TABLE item'), outcome($db, 'TABLE twin'),
			"$level, with $stored stored: each INSERT ends as on a local table");
		$db->do("DELETE FROM $_ WHERE id % 23 > 0") for qw(item twin);
	}
	$db->do("TRUNCATE $_") for qw(item twin);
}

$t->finish;
done_testing();
