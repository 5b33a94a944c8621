# computed_races.pl - racing writers make no duplicate in unique indexes with a predicate or an expression, at any
# isolation level and across crashes.  Such an index takes the RPCs of a plain one.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(how_many);
use HTableUtils qw(outcome pick state_of);
use HTableWorkers;
use Test::More;

my $statements = how_many('HTABLE_TEST_ROUNDS', 600, 10_000);
note 'HTABLE_TEST_SEED=', srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('computed_races', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off', deadlock_timeout => '20ms');
$t->make_server($pg->db, 'hbase');

sub create
{
	my ($name, @indexes) = @_;
	return $pg->run("CREATE TABLE $name (id int PRIMARY KEY, token text, state text, email text)",
		"ALTER TABLE $name ALTER email SET STORAGE EXTERNAL", map({"CREATE UNIQUE INDEX ON $name $_"} @indexes),
		"SET client_min_messages = error; SELECT htable_move('$name', 'hbase', '@{[ $t->table($name) ]}')");
}

# ---- races ----

my @indexes = (q{(token) WHERE state <> 'done'}, q{(lower(email)) WHERE state = 'open'});
my $duplicates = q{SELECT token FROM job WHERE state <> 'done' GROUP BY 1 HAVING count(token) > 1}
	. q{ UNION ALL SELECT lower(email) FROM job WHERE state = 'open' GROUP BY 1 HAVING count(email) > 1};
my %values = (token => [qw('a' 'b' 'c' NULL)], state => [qw('open' 'busy' 'done' NULL)],
	email => [qw('x' 'X' 'y' 'Y')]);
my $session;

sub statement
{
	my ($id, $column) = (int rand 12, pick(keys %values));
	my $set = "SET $column = " . pick(@{ $values{$column} });
	my $insert = "INSERT INTO job VALUES ($id, " . join(', ', map { pick(@{ $values{$_} }) } qw(token state email))
		. ')';
	return pick($insert, "$insert ON CONFLICT DO NOTHING", "$insert ON CONFLICT @{[ pick(@indexes) ]} DO UPDATE $set",
		("UPDATE job $set WHERE id = $id") x 3, "DELETE FROM job WHERE id = $id");
}

sub write_and_check
{
	$session = eval { $pg->session } if !$session || !$session->ping;
	return if !$session;
	my $level = pick('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE');
	my $state = state_of($session, join '; ', "SET TRANSACTION ISOLATION LEVEL $level",
		map { statement() } 0 .. rand 2);
	my $found = outcome($session, $duplicates);
	return 'outcome ' . ($state || 'ok'), $found =~ /^(?:SQLSTATE|$)/ ? () : "duplicate $found";
}

create('job', @indexes);
my $workers = HTableWorkers->new($pg);
my @pids = map { $workers->start("writer$_", \&write_and_check) } 1 .. 4;
for my $third (1 .. 3)
{
	eventually(sub { (() = $workers->logged('outcome')) > $third * $statements / 3 });
	$pg->crash('postmaster') if $third < 3;
}
is($workers->stop(@pids), 0, 'the writers have run to their end');
my %outcomes;
$outcomes{$_}++ for $workers->logged('outcome');
note explain \%outcomes;
cmp_ok($outcomes{$_}, '>', $statements / 20, "many transactions have ended with $_") for qw(ok 23505);
is(join(' ', grep { !/^(?:ok|23505|40001|40P01|57P0.|08...|S8006|22000)$/ } keys %outcomes), '',
	'no other error has come');
is(join(' ', $workers->logged('duplicate'), outcome($pg->db, $duplicates)), '', 'no snapshot has had a duplicate');
is($pg->value(q{SELECT sum(bad) FROM htable_check_table('job')}), 0, 'no entry is missing');

# ---- costs ----

sub rpcs_of_writes
{
	my ($name) = @_;
	my @writes = (qq{INSERT INTO $name VALUES (#, 't#', 'open')}, qq{UPDATE $name SET token = 'u#' WHERE id = #},
		qq{UPDATE $name SET email = 'e' WHERE id = #}, qq{DELETE FROM $name WHERE id = #},
		qq{INSERT INTO $name VALUES (#, 'v#', 'open') ON CONFLICT DO NOTHING});
	return join ' ', map { my $sql = $_; rpcs_of($pg->db, sub { $pg->run($sql =~ s/#/$_[0]/gr) }, server => 'hbase') }
		@writes;
}

create('plain', '(token)');
create('computed', q{(lower(token)) WHERE state <> 'done'});
like(my $rpcs = rpcs_of_writes('plain'), qr/^(?:[1-9] ?){5}$/, 'the RPCs are counted');
is(rpcs_of_writes('computed'), $rpcs, "a write takes the RPCs of a plain index: $rpcs");

$pg->finish;
$t->finish;
done_testing();
