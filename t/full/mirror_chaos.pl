# mirror_chaos.pl - a mirror misses no change of HBase's client, Phoenix and SQL, while its
# processes and region servers are killed, and regions split and move.
#
# Keys are drawn from a window that moves on, so no later change hides one that was lost.
# The table keeps versions and delete markers: a compaction that drops them changes rows without a
# WAL entry, as when a cell with an old timestamp was written under a marker.
# The mirror has a unique index on values that a few rows keep exchanging.
# The limit on replication lag needs a cluster whose replication sleeps briefly, as docs/guide/mirrors.md advises.
#
#	MIRROR_CHANGES		the number of changes (1000000)
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableNode qw(eventually);
use HTablePhoenix;
use HTableTest qw(put now_ms);
use List::Util qw(shuffle);
use Test::More;
use Time::HiRes ();

use constant { ROUNDS => 24, MAX_LAG_S => 10, SEATS => 40, MOVES => 20 };

my $wanted = $ENV{MIRROR_CHANGES} // 1_000_000;
my $share = int($wanted / ROUNDS / 3) + 1;		# Changes of one writer in a round, and the width of the key window.
srand($ENV{HTABLE_TEST_SEED} // 1);

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('mirror_chaos');
my $pg = HTableNode->new('chaos');
my $phoenix = HTablePhoenix->new;
my $db = $t->connect;
my $table = 'TAP_MIRROR_CHAOS';

sub key_of { return sprintf 'k%07d', $_[0] }

$phoenix->run($_) for "DROP TABLE IF EXISTS $table", "DROP TABLE IF EXISTS ${table}_NUMBERS",
	"CREATE TABLE $table (k VARCHAR PRIMARY KEY, a.x VARCHAR, b.y VARCHAR, a.u VARCHAR) COLUMN_ENCODED_BYTES = 0,"
	. " VERSIONS = 100, KEEP_DELETED_CELLS = true"
	. ' SPLIT ON (' . join(', ', map { "'" . key_of($_ * $share) . "'" } 1 .. ROUNDS) . ')',
	"CREATE TABLE ${table}_NUMBERS (i INTEGER PRIMARY KEY) COLUMN_ENCODED_BYTES = 0";
$t->htool(map { put("${table}_NUMBERS", pack('N', 0x8000_0000 + $_), '0', '_0', 'x') } 1 .. $share);
$t->make_server($pg->db, 'hbase');
$_->do("CREATE FOREIGN TABLE f (k text OPTIONS (column ':key') COLLATE \"C\", x text OPTIONS (column 'A:X'),"
	. " y text OPTIONS (column 'B:Y'), u text OPTIONS (column 'A:U'))"
	. " SERVER hbase OPTIONS (table_name '$table', insert_mode 'upsert')") for $db, $pg->db;
$pg->run("SELECT htable_mirror('f', 'l')", 'CREATE UNIQUE INDEX ON l (u)');
my $compared = $pg->mirror('l', 'last_comparison');

# ---- writers: each makes $share changes, beginning at a given key ----

# Retries $code until it returns true, since clients give up sooner than a region comes back.
sub insist
{
	my ($code) = @_;
	return eventually(sub { eval { $code->() } }, 300) || die "no success in 300 s: $@";
}

sub htool
{
	my @lines = @_;
	return insist(sub { $t->htool(@lines); 1 });
}

sub java_change
{
	my ($key) = @_;
	my $dice = rand;
	return "delete\t$table\t$key\t-\t-\t-" if $dice < 0.1;
	return "delete\t$table\t$key\tB\tY\t-" if $dice < 0.2;
	return "delete-version\t$table\t$key\tA\tX\t-" if $dice < 0.3;
	return put($table, $key, 'A', 'X', "past $dice", 1 + int rand 1000) if $dice < 0.4;
	return put($table, $key, $dice < 0.7 ? qw(A X) : qw(B Y), "java $dice");
}

sub some_keys { return sprintf "k BETWEEN '%s' AND '%s' AND u IS NULL", key_of($_[0]), key_of($_[0] + 100) }

# Rows that keep exchanging their values of the uniquely indexed column U.  They are spread over all regions, and no
# other writer touches them.  Two rows swap by way of a third value, so HBase never has a duplicate.
my @seats = map { { key => key_of(int($_ * ROUNDS * $share / SEATS)) . ' seat', value => "value $_" } } 0 .. SEATS - 1;
htool(map { put($table, $_->{key}, 'A', 'U', $_->{value}) } @seats);

sub move_values
{
	for (1 .. MOVES)
	{
		my ($one, $other) = shuffle(@seats);
		($one->{value}, $other->{value}) = ($other->{value}, $one->{value});
		htool(put($table, $_->[0], 'A', 'U', $_->[1]))
			for [ $one->{key}, 'spare' ], [ @$other{qw(key value)} ], [ @$one{qw(key value)} ];
	}
	return;
}

my @writers = (
	sub { my ($from) = @_; htool(map { java_change(key_of($from + $_)) } shuffle(1 .. $share)) },
	sub {
		my ($from) = @_;
		$phoenix->run("UPSERT INTO $table (k, x) SELECT 'k' || LPAD(TO_CHAR($from + CAST(RAND() * $share AS INTEGER),"
			. " '#'), 7, '0'), 'phoenix ' || TO_CHAR(i) FROM ${table}_NUMBERS");
		$phoenix->run("DELETE FROM $table WHERE " . some_keys($from + int rand $share));
	},
	sub {
		my ($from) = @_;
		for my $sql ("INSERT INTO f SELECT 'k' || lpad(($from + random() * $share)::int::text, 7, '0'),"
			. " 'sql ' || i, nullif(i % 3, 0) FROM generate_series(1, $share) AS i",
			"UPDATE f SET y = 'updated' WHERE " . some_keys($from + int rand $share),
			'DELETE FROM f WHERE ' . some_keys($from + int rand $share))
		{
			insist(sub { $db->do($sql) });
		}
	});

# ---- faults: each occurs while the previous writer's changes are being replicated ----

my %faults = (
	(map { my $part = $_; $part => sub { $pg->crash($part) } } qw(sink receiver follower apply postmaster)),
	split => sub { htool("split\t$table\t$_[0]") },
	move => sub { htool("move\t$table\t$_[0]") },
	server => sub {
		$cluster->revive;
		my ($port) = map {
			my ($start, $end, $server) = split /\t/;
			$start le $_[0] && $_[0] lt $end ? $server =~ /,(\d+),/ : ();
		} $t->htool("regions\t$table");
		$cluster->kill_part($cluster->part_at($port));
		$cluster->start_part_begin($cluster->part_at($port));
	});
my @plan = (map { shuffle(sort keys %faults) } 1 .. 3)[ 0 .. ROUNDS - 4 ];

for my $round (0 .. ROUNDS - 1)
{
	my ($first, @others) = shuffle(@writers);
	my $fault = shift @plan;
	note("round $round: ", $fault // 'no fault');
	$first->($round * $share);
	move_values();
	$faults{$fault}->(key_of(int(($round + 0.5) * $share))) if $fault;
	$_->($round * $share) for @others;
	move_values();
	$fault ? $cluster->revive_begin : $cluster->revive;
}

my $last = Time::HiRes::time();
Time::HiRes::sleep(MAX_LAG_S);
$pg->run('CREATE TABLE then_seen AS TABLE l');
is($pg->differences('f', 'then_seen'), 0, 'both EXCEPTs are empty ' . MAX_LAG_S . ' s after the last change');
ok($pg->follows('f', 'l'), '... and stay so');
note(sprintf '%d changes; the last arrived after %.1f s', $share * 3 * ROUNDS,
	$pg->mirror('l', 'extract(epoch FROM last_change)') - $last);
is($pg->value("SELECT string_agg(DISTINCT split_part(x, ' ', 1), ' ') FROM l"), 'java past phoenix sql',
	'the mirror has rows of every writer');
is($pg->value("SELECT string_agg(u, ' ' ORDER BY k) FROM l") . $pg->set_aside('l'),
	join(' ', map { $_->{value} } @seats), '... and every unique value where it was left');

# ---- a region server dies before it has shipped a change, which above happens only by chance ----

my $key = key_of(0);
my $unsent = "WHERE k = '$key' AND x = 'unsent'";
$pg->stop;
htool(put($table, $key, 'A', 'X', 'unsent'));
$faults{server}->($key);
$pg->start;
insist(sub { $db->selectrow_array("SELECT true FROM f $unsent") });
my $back = now_ms();
ok(eventually(sub { $pg->value("SELECT true FROM l $unsent") }),
	'a change arrives that only the log of a dead server has');
my $waited = (now_ms() - $back) / 1000;
cmp_ok($waited, '<', MAX_LAG_S, '... within ' . MAX_LAG_S . ' s after its region is back');
note(sprintf 'it arrived after %.1f s', $waited);
$cluster->revive;

# A disabled peer keeps the dead server's WAL from being shipped for as long as the test likes.
my $peer = $pg->mirror('l', 'peer');
$pg->awaited('l', 'state', qr/following/);
htool("peer\tdisable\t$peer");
$faults{server}->($key);
htool(put($table, $key, 'A', 'X', 'after'));
like($pg->awaited('l', 'warning', qr/dead region server|stopped reporting/), qr/dead region server|stopped reporting/,
	'the view tells of a dead server');
ok(eventually(sub { $pg->mirror('l', "delay > '20 s'") }), '... and counts the time for which its WAL waits');
$cluster->revive;
htool("peer\tenable\t$peer");

is($pg->mirror('l', 'last_comparison') . $pg->awaited('l', 'state', qr/following/), "${compared}following",
	'all that took no comparison');

$pg->finish;
$phoenix->run("DROP TABLE $_") for $table, "${table}_NUMBERS";
$t->finish;
done_testing();
