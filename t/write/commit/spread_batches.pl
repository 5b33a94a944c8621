# spread_batches.pl - a COMMIT whose batches come from all over the keys writes each row, keeps small regions atomic,
# and journals exactly what a failure has left.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableSpread;
use HTableTest qw(put release_is_before);
use HTableUtils qw(outcome state_of);
use Test::More;

use constant ROWS => HTableSpread::ROWS;

plan skip_all => 'the multi-row endpoint tests no conditions' if release_is_before('2.4.5');
my $t = HTableTest->begin('spread_batches', bare => 1);
my $s = HTableSpread->new($t, HTableGate->for_sandbox, 'htable_fdw.enable_commit_spread' => 'always');
my $pg = $s->{pg};
my $all_rows = 'new value,' . ROWS;
my @large_regions = (12_000, 24_000);

sub with_endpoint { return $pg->run("SELECT htable_set_endpoint('hbase', '$_[0]', 'multirow')") }

# ---- loads ----

$s->declare('empty', '', @large_regions);
my $last_of_first_batch = 0;
my ($state) = $s->load(sub {
	my (undef, undef, $keys, $written) = @_;
	$last_of_first_batch = $keys->[-1] if $written < ROWS / 4 && $keys->[-1] > $last_of_first_batch;
	return;
});
is($state . $s->values_of, $all_rows, 'a load writes all rows');
cmp_ok($last_of_first_batch, '>', 24_000, '... of which the first batch has some in the last region');
cmp_ok($s->{lookups}, '<', ROWS / 50, "... and in an empty table it looks up only the bounds of ranges: $s->{lookups}");

$s->declare('begun', ", insert_mode 'upsert'", @large_regions);
$pg->run(q{INSERT INTO seen SELECT to_char(i, 'FM00000'), 'old' FROM generate_series(0, 2999) i});
is(($s->load)[0] . $s->values_of, $all_rows, 'a load overwrites the rows at the start of a table');
cmp_ok($s->{lookups}, '<', 3000 + ROWS / 50, "... and looks up only their keys: $s->{lookups}");

my $table = $s->declare('taken', '', @large_regions);
my $db = $pg->session;
$db->do("BEGIN; INSERT INTO seen SELECT to_char(i, 'FM00000'), 'new value' FROM generate_series(0, @{[ROWS - 1]}) i");
$t->htool(put($table, '35999', 'd', 'v', 'theirs'));
is(state_of($db, 'COMMIT') . ' ' . $s->values_of, '40001 theirs,1',
	'a key that is taken in the last slice stops it all');

with_endpoint($s->declare('atomic', '', map { 3000 * $_ } 1 .. 7));
my @small_calls;
($state) = $s->load(sub { push @small_calls, scalar @{ $_[2] } if $_[2][0] < 21_000; return });
is("$state@small_calls", join(' ', (3000) x 7), 'with the endpoint, each region of 3000 rows takes one call');
is($s->values_of, $all_rows, '... and the large region beside them is written too');

# Returns the methods by which a load writes its two small regions, and those for the large third one.
sub methods_of_regions
{
	my ($name, $options) = @_;
	my %methods;
	with_endpoint($s->declare($name, $options, 100, 3000));
	$s->load(sub { $methods{ $_[2][0] < 3000 ? 'small' : 'large' }{ $_[4] } = 1; return });
	return join '; ', (map { join ' ', sort keys %$_ } @methods{qw(small large)}), $s->values_of;
}

is(methods_of_regions('upserts', ", insert_mode 'upsert'"), "ExecService; Multi; $all_rows",
	'upserts bypass the endpoint only in a region that is too large to be atomic');
like(methods_of_regions('stored', ", exclusive 'on'"), qr/^ExecService; (ExecService )?Multi; $all_rows$/,
	'... and so do batches of an exclusive table');
with_endpoint($s->declare('tiny', ", insert_mode 'upsert'", 100));
my @methods_of_tiny;
$s->load(sub { push @methods_of_tiny, $_[4] if $_[2][0] < 100; return });
is("@methods_of_tiny", 'ExecService', '... but not a region that shares its slice with a large one');
$pg->set(enable_plain_writes => 'off');
is(methods_of_regions('joined', ", insert_mode 'upsert'"), "ExecService; ExecService; $all_rows",
	'no region bypasses the endpoint if that is turned off');
$pg->set(enable_plain_writes => 'on');

# ---- failures ----

$s->declare('crashed', '', @large_regions);
$s->crash_load;
like($s->rows_by_outcome, qr/^not written,none; unknown,\w+; written,all; 1$/,
	'after a crash, the key ranges in the journal are exact');

$table = $s->declare('skipped', '', @large_regions);
my @taken = qw(01700 13400 35999);
my $has_written;
($state) = $s->load(sub {
	$t->htool(map { put($table, $_, 'd', 'v', 'theirs') } @taken) if !$has_written++;
	return;
});
is("$state " . $s->values_of, '40003 new value,' . (ROWS - @taken) . '; theirs,3',
	'rows that another program takes after the first write are skipped');
is(outcome($pg->db, q{SELECT encode(row_key, 'escape') FROM htable_incomplete_commits, htable_commit_rows(id)
	WHERE outcome <> 'written'}), join('; ', @taken), '... and only they are missing in the journal');
$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');

# ---- exclusive tables ----

with_endpoint($s->declare('exclusive', ", exclusive 'on'", @large_regions));
$s->crash_load;
$pg->run("ALTER SERVER gated OPTIONS (DROP hosts)");
is(outcome($pg->db, "SELECT v FROM t WHERE id = '35999'"), 'new value',
	'a reader of an unsent slice replays the COMMIT');
is(outcome($pg->db, 'SELECT v, count(*) FROM t GROUP BY 1'), $all_rows, '... which has all rows');

$pg->run('DROP FOREIGN TABLE seen', q{UPDATE t SET v = id}, 'CREATE UNIQUE INDEX ON t (v)');
my $reverse = "UPDATE t SET v = 'x' || to_char(@{[ROWS - 1]} - id::int, 'FM00000')";
my $old = $pg->session;
$old->do(q{BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t WHERE id = '00000'});
is(state_of($pg->db, "BEGIN ISOLATION LEVEL REPEATABLE READ; $reverse; COMMIT"), '',
	'a COMMIT in REPEATABLE READ takes its own earlier batches for no conflict');
is(outcome($pg->db, "SELECT id FROM t WHERE v IN ('x00000', 'x20000', '00007')"), '15999; 35999',
	'... and maintains an index');
is(outcome($old, 'SELECT count(*) FROM t WHERE v = id'), ROWS, '... while an older snapshot keeps all rows');

$_->disconnect for $db, $old;
$pg->finish;
$t->finish;
done_testing();
