# kept_past.pl - in a column family that keeps deleted cells, a later write does not change what time travel shows.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableGate;
use HTableTest qw(messages_of put release_is_before);
use HTableUtils qw(outcome pick state_of);
use Test::More;
use Time::HiRes qw(sleep);

# Seconds by which a deletion may seem to precede its statement, in an ordinary and in an exclusive table.
use constant { WINDOW_S => 1.01, EXACT_S => 0.01 };

my $t = HTableTest->begin('kept_past');
my $db = $t->connect;
my $keeps = 'VERSIONS=2147483647,KEEP_DELETED_CELLS=TRUE';
my $at = q{at bigint OPTIONS (column ':timestamp')};
my %table = map { $_ => $t->table($_) } qw(through transaction exclusive bulk rows);
srand($ENV{HTABLE_TEST_SEED} // 1);
$t->htool(map { "create\t$_\tcf,$keeps;m,$keeps;plain" } values %table);
$db->do('SET client_min_messages = warning');
HTableBulk::use_staging($db, 'hbase');

sub declare
{
	my ($name, $table, $columns, $options) = @_;
	return $db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'cf', $options)");
}

sub clock { return outcome($db, 'SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)') }

sub as_of
{
	my ($time, $query) = @_;
	$db->do("SET htable_fdw.as_of = '$time'");
	my $rows = outcome($db, $query);
	$db->do('RESET htable_fdw.as_of');
	return $rows;
}

# ---- random changes ----

my @modes = qw(through transaction exclusive bulk);
my $columns = q{a int, b int, m jsonb OPTIONS (column 'm:')};
my $on_conflict = 'ON CONFLICT (k) DO UPDATE SET a = EXCLUDED.a, b = EXCLUDED.b';
my $new_keys = 0;
my %states;
declare("t_$_", $table{$_}, "$columns, $at", "row_marker 'cf:_', past_reads 'error', "
		. ($_ eq 'exclusive' ? "write_mode 'transaction', exclusive 'on'" : "write_mode '$_'")) for @modes;

sub random_change
{
	my ($mode) = @_;
	my ($k, $x, $y) = (int rand 8, map { pick('NULL', int rand 100, int rand 100) } 1, 2);
	my $map = pick('NULL', q{'{"p": "1"}'}, q{'{"q": "2"}'}, q{'{"p": "3", "r": "4"}'});
	my $insert = "INSERT INTO t_$mode VALUES ('$k', $x, $y, $map)";
	my $where = pick("k = '$k'", "k = '$k'", "k IN ('$k', '0')", "a % 8 = $k");
	my @changes = ("DELETE FROM t_$mode WHERE $where", "UPDATE t_$mode SET b = NULL WHERE k = '$k' RETURNING at",
		map { "UPDATE t_$mode SET $_ WHERE $where" } 'a = NULL', "a = $x, b = $y", "m = $map");
	push @changes, "UPDATE t_$mode SET k = 'n" . ++$new_keys . "' WHERE k = '$k'" if $mode ne 'through';
	push @changes, ("INSERT INTO t_$mode VALUES ('$k', $x, $y) $on_conflict") x 3,
		map { "DELETE FROM t_$mode WHERE k = '$k'; $insert $_" } '', 'RETURNING at' if $mode ne 'bulk';
	return pick(@changes);
}

sub contents { my ($name) = @_; return "SELECT string_agg((k, a, b, m)::text, ' ' ORDER BY k) FROM $name" }

# Makes changes in the foreign table and in its local twin, and records the twin's rows with the time.
sub change_and_record
{
	my ($mode, @changes) = @_;
	for my $change (@changes)
	{
		$db->do($change);
		$db->do(($change =~ s/t_$mode/local_$mode/gr)
			. ($change =~ /\(k, a, b\)/ ? " $on_conflict" : ''));
	}
	sleep EXACT_S;
	push @{ $states{$mode} }, [ clock(), outcome($db, contents("local_$mode")) ];
	return sleep EXACT_S;
}

$db->do("CREATE TABLE local_$_ (k text COLLATE \"C\" PRIMARY KEY, a int, b int, m jsonb, at bigint)") for @modes;
for my $round (1 .. HTableTest::how_many('HTABLE_TEST_ROUNDS', 4, 40))
{
	my $load = 'INSERT INTO t_bulk (k, a, b) VALUES '
		. join ', ', map { "('$_', " . pick('NULL', $round) . ', ' . pick('NULL', $round) . ')' } 0 .. 7;
	change_and_record('bulk', $load, map { random_change('bulk') } 1 .. 6);
	for my $mode (qw(through transaction))
	{
		change_and_record($mode, map { join '; ', map { random_change($mode) } 0 .. rand 3 } 1 .. 10);
	}
	change_and_record('exclusive', join '; ', map { random_change('exclusive') } 0 .. rand 3) for 1 .. 15;
	sleep WINDOW_S;
}
for my $stage ('in memory', 'in files')
{
	for my $mode (@modes)
	{
		$t->htool("flush\t$table{$mode}") if $stage eq 'in files';
		is_deeply([ map { [ $_->[0], as_of($_->[0], contents("t_$mode")) ] } @{ $states{$mode} } ], $states{$mode},
			"$mode, $stage: time travel shows each of " . @{ $states{$mode} } . ' earlier states');
	}
}

# ---- backdated writes ----

my $rows = 0;
declare('t', $table{rows}, "a int, b int, $at", "row_marker 'cf:_'");
declare('upserted', $table{rows}, "a int, b int, $at", "row_marker 'cf:_', insert_mode 'upsert'");
declare('versions', $table{rows}, "a int, b int, $at", "shape 'versions', insert_mode 'upsert'");

# Returns the key of a new row with the timestamp 1000, after a statement on it.
sub old_row_after
{
	my ($statement) = @_;
	my $key = "'r" . ++$rows . "'";
	$db->do("SET LOCAL htable_fdw.write_mode = through; INSERT INTO t VALUES ($key, 1, 1, 1000)");
	$db->do("$statement WHERE k = $key");
	return $key;
}

for my $mode (qw(through transaction bulk))
{
	$db->do("SET htable_fdw.write_mode = $mode");
	my ($deleted, $nulled, $live) = map { old_row_after($_) } 'DELETE FROM t', 'UPDATE t SET a = NULL', 'SELECT FROM t';
	is(state_of($db, $_), '55000', "$mode: a marker would hide $_")
		for (map { "INSERT INTO $_ VALUES ($deleted, 2, 2, 2000)" } qw(t upserted versions)),
		"INSERT INTO upserted VALUES ($nulled, 2, 2, 2000)", "UPDATE t SET a = 2, at = 2000 WHERE k = $nulled";
	like(messages_of($db, "INSERT INTO t VALUES ($deleted, 2, 2, 2000)"), qr/HINT: .*delete_timestamp 'cell'/,
		"$mode: the error of INSERT names the remedy");
	is(state_of($db, "INSERT INTO upserted VALUES ($deleted, 1, 1, 1000)")
			. outcome($db, "SELECT a FROM t WHERE k = $deleted"),
		'', "$mode: a repeated upsert of a deleted row has no effect");
	$db->do("INSERT INTO upserted VALUES ($live, $_)") for 'NULL, 3, 3000', '2, 2, 2000';
	is(outcome($db, "SELECT a, b FROM t WHERE k = $live"), 'NULL,3', "$mode: upserts with NULLs may come in any order");
}

$db->do('SET htable_fdw.write_mode = through');
my $few = $t->table('few');
$t->htool("create\t$few\tcf,VERSIONS=3,KEEP_DELETED_CELLS=TRUE");
declare('few', $few, "a int, b int, $at", "insert_mode 'upsert'");
$db->do("INSERT INTO few SELECT 'k', NULL, i, i * 1000 FROM generate_series(3, 7) i");
$t->htool("flush\t$few");
is(messages_of($db, "INSERT INTO few VALUES ('k', 2, 2, 2000)"), '', 'a late upsert may follow discarded versions');
$db->do("INSERT INTO few (k, b, at) SELECT 'k', i, i * 1000 FROM generate_series(8, 30) i");
like(messages_of($db, "INSERT INTO few VALUES ('k', 2, 2, 2001)"), qr/^WARNING.*later NULL/,
	'... with a warning if the NULL may be that of an UPDATE');

my $events = $t->table('events');
$t->htool("create\t$events\tcf");
declare('events', $events, "a int, $at", "write_mode 'through'");
my $replay = "INSERT INTO events VALUES ('e', 1, 1000)";
$db->do($_) for $replay, 'DELETE FROM events';
like(messages_of($db, $replay), qr/HINT: .*htable_flush and a major compaction/, 'a deleted event cannot be replayed');
$db->do($_) for "SELECT htable_flush('hbase', '$events')", "SELECT htable_compact('hbase', '$events', major => true)";
is(outcome($db, "$replay; TABLE events"), 'e,1,1000', '... until a major compaction has removed its marker');

my $bytes = 'SELECT sum(bytes_received) FROM htable_get_connections()';
$db->do("INSERT INTO versions SELECT 'long', i, i, i FROM generate_series(10, 3000) i");
my $received = outcome($db, $bytes);
$db->do("INSERT INTO versions VALUES ('long', 1, 1, 1)");
cmp_ok(outcome($db, $bytes) - $received, '<', 10_000, "a backdated upsert does not read the row's whole history");

$db->do('SET htable_fdw.write_mode = transaction');
my $key = old_row_after('BEGIN; DELETE FROM t');
$db->do("INSERT INTO t VALUES ($key, 2, NULL, 2000); COMMIT");
is(join(' ', map { as_of($_, "SELECT a, b FROM t WHERE k = $key") } 1998, 2000, clock()), '1,1 2,NULL 2,NULL',
	'one transaction can replace a row by a backdated one');

declare('two', $table{rows}, "a int, c int OPTIONS (column 'm:c'), b int, $at", "past_reads 'error'");
$db->do($_) for "INSERT INTO two VALUES ('two', 1, 1, 1, 1000)",
	"DELETE FROM two WHERE k = 'two'; INSERT INTO two VALUES ('two', 2, NULL, 2, 2000)";
is(as_of(3000, "SELECT a, c FROM two WHERE k = 'two'"), '2,NULL', '... in all its families');
for my $mode (qw(through transaction))
{
	$db->do("SET htable_fdw.write_mode = $mode");
	$key = old_row_after('UPDATE two SET b = NULL');
	is(state_of($db, "UPDATE two SET c = 2, at = 2000 WHERE k = $key")
		. outcome($db, "SELECT c FROM two WHERE k = $key"),
		2, "$mode: a NULL does not prevent a backdated UPDATE of another column");
	like(messages_of($db, "UPDATE two SET b = 2, at = 2500 WHERE k = $key"), qr/HINT: .*delete_timestamp 'cell'/,
		'... and the error for its own column names the remedy');
}

$db->do("INSERT INTO upserted SELECT 'many' || i, i, NULL, 1000 FROM generate_series(1, 10100) i");
$db->do("DELETE FROM t WHERE k LIKE 'many%'");
is(as_of(2000, "SELECT count(*) FROM t WHERE k LIKE 'many%'"), 10100, 'a COMMIT of several batches keeps the past');

# ---- which families ----

declare('wide', $table{rows}, "a int, p int OPTIONS (column 'plain:p')", "delete_timestamp 'auto'");
$db->do("CREATE FOREIGN TABLE raw (k text OPTIONS (column ':key'), f text OPTIONS (column ':family'), $at)"
	. " SERVER hbase OPTIONS (table_name '$table{rows}', shape 'cells', raw 'true')");

# Deletes a row with old cells, and returns the families whose markers have the time of the deletion.
sub families_with_late_markers
{
	my $row = 'r' . ++$rows;
	$t->htool(put($table{rows}, $row, 'cf', 'a', 1, 1000), put($table{rows}, $row, 'plain', 'p', 1, 1000));
	$db->do("DELETE FROM wide WHERE k = '$row'");

	# Before HBase 2.3, each marker is repeated at the region server's time.
	my $markers = release_is_before('2.3') ? 2 : 1;
	return outcome($db, "SELECT string_agg(f, ' ' ORDER BY f) FROM (SELECT f, row_number() OVER (PARTITION BY f) n"
		. " FROM raw WHERE k = '$row' AND at > 1000) s WHERE n >= $markers");
}

for my $case ([ 'cell', 'NULL' ], [ 'now', 'cf plain' ], [ 'auto', 'cf' ])
{
	$db->do("ALTER FOREIGN TABLE wide OPTIONS (SET delete_timestamp '$case->[0]')");
	for my $mode (qw(through transaction))
	{
		$db->do("SET htable_fdw.write_mode = $mode");
		is(families_with_late_markers(), $case->[1], "$mode: delete_timestamp '$case->[0]' chooses the families");
	}
}
$t->connect->do("SELECT htable_alter_family('hbase', '$table{rows}', 'alter', 'plain',"
	. " '{\"KEEP_DELETED_CELLS\": true}')");
is(families_with_late_markers(), 'cf plain', "an open session follows another session's change of a family");

$t->htool("create\t" . $t->table('filled') . "\tcf,$keeps;m,$keeps",
	map { put($t->table('filled'), @$_, 1) } [qw(a cf x)], [qw(b cf y)], [qw(c m z)]);
declare('filled', $t->table('filled'), q{x int, y int, z int OPTIONS (column 'm:z')}, q{write_mode 'transaction'});
my $unfilled = clock();
sleep EXACT_S;
$db->do('UPDATE filled SET y = 0; ALTER FOREIGN TABLE filled ALTER y SET NOT NULL');
is(join(' | ', map { as_of($unfilled, "SELECT $_ FROM filled") } 'count(*)', 'k, y'), '3 | a,NULL; b,1; c,NULL',
	'a later NOT NULL hides no row of the past');

my $new = $t->connect;
my $links = 'SELECT sum(links) FROM htable_get_connections()';
$key = old_row_after('SELECT FROM t');
$new->do("SELECT FROM t WHERE k = $key");
my $before = outcome($new, $links);
$new->do("DELETE FROM t WHERE k = $key");
is(outcome($new, $links), $before, "a new session's DELETE does not connect to the master");

my $gate = HTableGate->for_sandbox(holds_master => 1);
$gate->watch('GetTableDescriptors');
$key = old_row_after('SELECT FROM t');
$db->do("ALTER SERVER hbase OPTIONS (ADD past_reads 'error', ADD hosts '" . $gate->hosts . "')");
{
	my $warnings = '';
	local $SIG{__WARN__} = sub { $warnings .= shift };
	local $new->{PrintWarn} = 1;
	my ($state) = $gate->run($new, "DELETE FROM t WHERE k = $key", sub { 'hang' });
	like("$state$warnings", qr/^WARNING: .*keeps deleted cells/, 'without the master, a DELETE succeeds and warns');
}

$_->disconnect for $db, $new;
$t->finish;
done_testing();
