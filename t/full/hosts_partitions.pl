# hosts_partitions.pl - a write that is given up during a network partition destroys no acknowledged write after the
# partition has healed.
#
# The writes are large.  A partition that first drops only large packets therefore lets sessions connect and read, and
# catches their writes on PostgreSQL's host.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableHosts qw(drop_packets heal unsent_bytes figures);
use HTableNode qw(eventually);
use HTableTest;
use HTableWorkers;
use List::Util qw(sum);
use Test::More;

use constant {
	ROUNDS => 10,
	WRITES_PER_ROUND => 50,
	VALUE_BYTES => 3000,		# fills at least one packet
	PARTITION_S => 2,			# TCP then pauses for so long that later writes can overtake a retransmission.
	WRITERS => 4,
	ACCOUNTS => 8,
};

srand($ENV{HTABLE_TEST_SEED} // 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => undef);
my $large = "repeat('x', @{[ VALUE_BYTES ]})";
my @ends = qw(cancel terminate kill);
my %partitions = (
	writes => [ input => 'ip saddr pg.test meta length > 1400' ],
	closes => [ input => 'ip saddr pg.test tcp flags & fin != 0 meta length < 100' ],
	responses => [ output => 'ip daddr pg.test' ],
	all => [ input => 'ip saddr pg.test', output => 'ip daddr pg.test' ]);
HTableTest->make_server($pg->db, 'hbase', partial_reads => 'allow');

sub create_table
{
	my ($name, $options) = @_;
	return $pg->run(qq{SELECT htable_create_table('hbase', '$name', '["cf"]', '{5}')},
		qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", n int, memo text) SERVER hbase}
			. " OPTIONS (family 'cf', $options)");
}

sub partition { my ($kind) = @_; return map { drop_packets($_, @{ $partitions{$kind} }) } qw(rs1 rs2) }

sub heal_partition { return map { heal($_) } qw(rs1 rs2) }

sub caught_writes { return scalar grep { $_ >= VALUE_BYTES } unsent_bytes() }

sub running_updates
{
	return @{ $pg->db->selectcol_arrayref(
		q{SELECT pid FROM pg_stat_activity WHERE state = 'active' AND query ~ '^UPDATE'}) };
}

# Ends the running UPDATEs in one of the ways of @ends, and returns their number.
sub give_up
{
	my ($end) = @_;
	my @pids = running_updates() or die "no UPDATE is waiting\n";
	if ($end eq 'kill')
	{
		my $witness = $pg->db;
		kill KILL => @pids;
		eventually(sub { !$witness->ping });
	}
	else
	{
		$pg->run(map { "SELECT pg_${end}_backend($_)" } @pids);
	}
	return scalar @pids;
}

# Lets the kernel deliver whatever it still holds, and HBase apply it.
sub await_late_writes
{
	eventually(sub { !unsent_bytes() });
	return sleep 1;
}

# ---- overwrites in mode through ----

# The UPDATEs set one column.  Others read the row first, and their condition could stop a late write.
create_table('overwritten', q{write_mode 'through'});
$pg->run('INSERT INTO overwritten SELECT generate_series(1, ' . ROUNDS * WRITES_PER_ROUND . q{), 0, 'first'});
my (%given_up, %remaining, $acknowledged);
for my $round (0 .. ROUNDS - 1)
{
	my $end = $ends[ $round % @ends ];
	my %sessions = map { $round * WRITES_PER_ROUND + $_ => $pg->session } 1 .. WRITES_PER_ROUND;
	partition('writes');
	$sessions{$_}->do("UPDATE overwritten SET memo = $large WHERE k = '$_'", { pg_async => PG_ASYNC })
		for keys %sessions;
	eventually(sub { caught_writes() == WRITES_PER_ROUND });
	partition('all');
	$given_up{$end} += give_up($end);
	die "an UPDATE has crossed the partition\n" if grep { eval { $_->pg_result } } values %sessions;
	eventually(sub { !running_updates() });
	$remaining{$end} += unsent_bytes();
	partition('writes');		# The small overwrites must overtake any retransmission.
	$acknowledged += $pg->db->do("UPDATE overwritten SET memo = 'new' WHERE k = '$_'") for keys %sessions;
	partition('closes');		# HBase would skip most calls of a connection that it knows to be closed.
	await_late_writes();
}
heal_partition();
for my $end (@ends)
{
	figures('%s: %d writes given up, %d sockets left with unsent bytes', $end, $given_up{$end}, $remaining{$end});
	is($remaining{$end}, 0, "$end leaves no socket with unsent bytes");
}
my $kept = $pg->value(q{SELECT count(*) FROM overwritten WHERE memo = 'new'});
figures('overwrites: %d acknowledged, %d lost', $acknowledged, $acknowledged - $kept);
is($kept, ROUNDS * WRITES_PER_ROUND, 'no acknowledged overwrite is lost');

# ---- transfers on exclusive tables ----

my @tables = qw(checking savings hold);
create_table($_, q{exclusive 'true'}) for @tables;
$pg->run('CREATE TABLE receipt (id uuid DEFAULT gen_random_uuid())',
	map { "CREATE TABLE ${_}_twin (LIKE $_, PRIMARY KEY (k))" } @tables);
$pg->run("INSERT INTO $_ SELECT generate_series(1, @{[ ACCOUNTS ]}), 0") for map { ($_, "${_}_twin") } @tables;

# Makes the same transfer in the tables and their local twins.  It also inserts or deletes a row, which a late write
# could revive.
sub transfer
{
	my ($from, $to, $amount) = map { 1 + int rand $_ } ACCOUNTS, ACCOUNTS, 1000;
	my $sql = join '', map {
		"UPDATE checking$_ SET n = n - $amount, memo = $large || $amount WHERE k = '$from';"
			. "UPDATE savings$_ SET n = n + $amount WHERE k = '$to';"
			. ($amount % 2 ? "DELETE FROM hold$_ WHERE k = '$from';"
				: "INSERT INTO hold$_ VALUES ('$from', $amount, $large) ON CONFLICT DO NOTHING;")
	} '', '_twin';
	my $id = eval { $pg->value("$sql INSERT INTO receipt DEFAULT VALUES RETURNING id") };
	return defined $id ? "booked $id" : ();
}

my $workers = HTableWorkers->new($pg);
my @kinds = qw(writes responses all);
my ($interrupted, $caught, $differences);
for my $round (0 .. ROUNDS - 1)
{
	partition('writes');
	my @writers = map { $workers->start("writer$round.$_", \&transfer) } 1 .. WRITERS;
	eventually(\&caught_writes);
	partition($kinds[ $round / @ends % @kinds ]);
	sleep PARTITION_S;
	$caught += caught_writes();
	$interrupted += give_up($ends[ $round % @ends ]);
	sleep PARTITION_S;
	heal_partition();
	my $goal = $workers->logged('booked') + WRITES_PER_ROUND;
	eventually(sub { $workers->logged('booked') >= $goal });
	$workers->stop(@writers) == 0 or die "a writer has died\n";
	await_late_writes();
	$differences += sum(map { $pg->differences($_, "${_}_twin") } @tables);
}
my %stored = map { $_ => 1 } @{ $pg->db->selectcol_arrayref('TABLE receipt') };
my @booked = $workers->logged('booked');
my $lost = grep { !$stored{$_} } @booked;
figures('transfers: %d acknowledged, %d lost, %d rows differ; %d interrupted, with writes in %d sockets',
	scalar @booked, $lost, $differences, $interrupted, $caught);
is($lost, 0, 'each acknowledged transfer is committed');
is($differences, 0, 'after each partition the exclusive tables equal their twins');
is($pg->value('SELECT count(*) FROM htable_incomplete_commits'), 0, 'no COMMIT is left incomplete');

done_testing;
