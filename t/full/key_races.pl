# key_races.pl - racing transactions leave no row without its referenced row, while PostgreSQL crashes and HBase fails.
#
# Six sessions insert, move and delete a few rows along a local, two moved and another local table, in three isolation
# levels.  No key is used again after its deletion, so an orphan stays one.
#
#	HTABLE_TEST_TRANSACTIONS	the least number of transactions (10000)
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(chance pick);
use HTableWorkers;
use Test::More;

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('key_races', bare => 1);
my $pg = HTableNode->new('app', deadlock_timeout => '20ms');
my @tables = qw(feed entry file pin);

$t->make_server($pg->db, 'hbase', operation_timeout => '2s');
$pg->run(<<'SQL', map { "SELECT htable_move('$_', 'hbase', '" . $t->table("$_$$") . q{')} } qw(entry file));
CREATE TABLE feed (id serial PRIMARY KEY, up int);
CREATE TABLE entry (id serial PRIMARY KEY, up int REFERENCES feed ON DELETE CASCADE);
CREATE TABLE file (id serial PRIMARY KEY, up int REFERENCES entry ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE pin (id serial PRIMARY KEY, up int REFERENCES file ON DELETE CASCADE INITIALLY DEFERRED);
CREATE INDEX ON entry (up); CREATE INDEX ON file (up); CREATE INDEX ON pin (up)
SQL

# Returns a subquery for one of a table's newest keys.
sub recent { return "(SELECT id FROM $_[0] ORDER BY id DESC LIMIT 1 OFFSET " . int(rand 3) . ')' }

sub statement
{
	my $level = int rand @tables;
	my ($table, $up) = ($tables[$level], $level ? recent($tables[ $level - 1 ]) : 'NULL');
	my $row = 'WHERE id = ' . recent($table);
	return pick(("INSERT INTO $table (up) VALUES ($up)") x 4, "DELETE FROM $table $row",
		"UPDATE $table SET " . pick("up = $up", 'id = DEFAULT') . " $row");
}

sub transaction
{
	my $db = $pg->db;
	my $level = pick('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE');
	my $sql = join '; ', "SET TRANSACTION ISOLATION LEVEL $level", statement(), chance(0.5) ? statement() : ();
	return eval { $db->do($sql) } ? 'ended committed' : 'ended ' . $db->state;
}

sub orphans
{
	my $sql = 'SELECT ' . join ' + ',
		map {"(SELECT count(*) FROM $tables[$_] WHERE up NOT IN (SELECT id FROM $tables[$_ - 1]))"} 1 .. $#tables;
	return eventually(sub { eval { [ $pg->value($sql) ] } }, 300)->[0];
}

# Runs transactions, with the failures at even distances.  Returns how often each outcome has occurred.
sub race
{
	my ($count, @failures) = @_;
	my $workers = HTableWorkers->new($pg);
	my @pids = map { $workers->start("writer$_", \&transaction) } 1 .. 6;
	for my $step (1 .. @failures + 1)
	{
		my $due = $count * $step / (@failures + 1);
		eventually(sub { (grep { $_ eq 'committed' } $workers->logged('ended')) >= $due }, 900)
			or die "the writers are stuck\n";
		$failures[ $step - 1 ]->() if $step <= @failures;
	}
	is($workers->stop(@pids), 0, 'the writers have lived');
	my %outcomes;
	$outcomes{$_}++ for $workers->logged('ended');
	note join ', ', map {"$outcomes{$_} $_"} sort keys %outcomes;
	return \%outcomes;
}

my @crashes = (sub { $pg->crash($pg->db->{pg_pid}) }, sub { $pg->stop('immediate'); $pg->start });
my $outcomes = race($ENV{HTABLE_TEST_TRANSACTIONS} // 10_000, map {
	my $server = $_;
	(@crashes, sub { $cluster->stall_part($server, 3, 0.2); $crashes[0]->(); $cluster->start_part($server) }, @crashes)
} qw(rs1 rs2));
ok($outcomes->{23503} && !$outcomes->{XX000}, 'some transactions have met a key, and none an internal error');
is(orphans(), 0, 'no row has lost its referenced row');

# The cascades remain, and each statement refers to a row that it has just read.  So only a race can leave an orphan.
$pg->run(@{ $pg->db->selectcol_arrayref(q{SELECT format('ALTER TABLE %s DISABLE TRIGGER %I', tgrelid::regclass, tgname)
	FROM pg_trigger WHERE tgname ~ '^RI_htable.*from'}) });
race(1000);
cmp_ok(my $left = orphans(), '>', 0, 'without the checks, some have');
note "$left orphans";
done_testing();
