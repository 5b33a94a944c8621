# index_races.pl - six racing sessions leave no duplicate and no missing index entry through crashes of PostgreSQL,
# killed region servers, splits and a concurrent build; updates of one row by its unique column give no 40001
# unless its key changes.
#
# The sessions compete for a few "hot" keys and unique values.  Their next changes would repair a fault there, so an
# audit follows each event, and a reader looks for duplicates in between.  They also change "cold" rows, each of them
# rarely, and append rows that never change.  Row 0 is a counter.  A local table records appends and increments.
#
#	HTABLE_TEST_CRASHES		crashes of PostgreSQL (25)
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableEvents qw(one_line);
use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(chance pick plan_of);
use HTableWorkers;
use Test::More;
use Time::HiRes qw(sleep);

use constant { SESSIONS => 6, HOT_KEYS => 30, UNIQUE_VALUES => 20, PLAIN_VALUES => 10, FIRST_COLD => 100 };
use constant { COLD_ROWS => 2000, FIRST_APPENDED => 10_000, CRASHES => $ENV{HTABLE_TEST_CRASHES} // 25 };

# Writers share this advisory lock, and an audit takes it alone.
use constant AUDIT_LOCK => 1;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $cluster = HTableCluster->new;
my $t = HTableTest->begin('index_races', bare => 1);
my $pg = HTableNode->new('app', deadlock_timeout => '20ms');
my $dir = File::Temp->newdir;
my $table = $t->table('item');
my @indexed = qw(u a);

$t->make_server($pg->db, 'hbase', operation_timeout => '120s');
$t->htool("create\t$table\tcf\t" . '\x80\x00\x00\x0A');
$pg->run('CREATE SEQUENCE ids START ' . FIRST_APPENDED, 'CREATE TABLE receipt (id int)',
	'CREATE FOREIGN TABLE item (id int, u text COLLATE "C", a int, b int, n int NOT NULL DEFAULT 0) SERVER hbase'
		. " OPTIONS (table_name '$table', family 'cf', key 'id', encoding 'postgres', exclusive 'true')",
	q{INSERT INTO item VALUES (0, 'counter')},
	sprintf(q{INSERT INTO item SELECT i, 'cold' || i, i, i FROM generate_series(%d, %d) AS i},
		FIRST_COLD, FIRST_COLD + COLD_ROWS - 1),
	'ALTER TABLE item ADD CONSTRAINT by_u UNIQUE (u)', 'CREATE INDEX by_a ON item (a)');

# ---- the sessions ----

sub hot_key { return 1 + int rand HOT_KEYS }
sub cold_key { return FIRST_COLD + int rand COLD_ROWS }
sub unique_value { return sprintf q{'u%02d'}, rand UNIQUE_VALUES }
sub plain_value { return int rand PLAIN_VALUES }
sub or_null { my ($value) = @_; return chance(0.1) ? 'NULL' : $value }
sub plain_values { return join ', ', map { or_null(plain_value()) } qw(a b) }
sub hot_row { return sprintf '(%d, %s, %s)', hot_key(), or_null(unique_value()), plain_values() }
sub one_hot_row { return pick('id = ' . hot_key(), 'u = ' . unique_value()) }
sub with_receipt { my ($sql) = @_; return "WITH done AS ($sql RETURNING id) INSERT INTO receipt TABLE done" }

my %statements = (
	insert => sub { 'INSERT INTO item VALUES ' . hot_row() },
	insert_or_skip => sub { sprintf 'INSERT INTO item VALUES %s, %s ON CONFLICT DO NOTHING', hot_row(), hot_row() },
	upsert => sub { 'INSERT INTO item VALUES ' . hot_row() . ' ON CONFLICT (u) DO UPDATE SET a = EXCLUDED.a' },
	set_unique => sub { sprintf 'UPDATE item SET u = %s WHERE id = %d', or_null(unique_value()), hot_key() },
	set_by_unique => sub { sprintf 'UPDATE item SET (a, b) = (%s) WHERE u = %s', plain_values(), unique_value() },
	set_key => sub { sprintf 'UPDATE item SET id = %d WHERE %s', hot_key(), one_hot_row() },
	set_several => sub {
		sprintf 'UPDATE item SET (a, b) = (%s) WHERE a = %d AND id <= %d', plain_values(), plain_value(), HOT_KEYS;
	},
	set_cold => sub { sprintf 'UPDATE item SET (a, b) = (%s) WHERE id = %d', plain_values(), cold_key() },
	delete => sub { 'DELETE FROM item WHERE ' . one_hot_row() },
	append => sub { with_receipt('INSERT INTO item SELECT i, i, ' . plain_values() . q{ FROM nextval('ids') AS i}) },
	increment => sub { with_receipt(q{UPDATE item SET n = n + 1 WHERE u = 'counter'}) });
my @kinds = sort keys %statements;

# Runs one statement, or several as the kind "mixed".  Returns the outcome, the kind, and the row count or the error.
sub run_transaction
{
	my $db = $pg->db;
	my @chosen = map { pick(@kinds) } 1 .. pick(1, 1, 1, 1, 2, 4);
	# The counter is locked first, or a session in its queue could be the victim of a deadlock between two others.
	@chosen = ((grep { $_ eq 'increment' } @chosen), grep { $_ ne 'increment' } @chosen);
	my $kind = @chosen > 1 ? 'mixed' : $chosen[0];
	my $sql = join '; ', 'SELECT pg_advisory_xact_lock_shared(' . AUDIT_LOCK . ')', map { $statements{$_}->() } @chosen;
	my $rows = eval { $db->do($sql) };
	return ($rows > 0 ? 'committed' : 'idle') . " $kind $rows" if defined $rows;
	my $failure = $db->state . ' ' . one_line($@);
	return ($db->ping ? 'failed' : 'cut') . " $kind $failure";
}

sub duplicates_where
{
	my ($condition) = @_;
	return "SELECT format('%s is in the rows %s', u, array_agg(id)) FROM item WHERE $condition"
		. ' GROUP BY u HAVING count(u) > 1';
}

sub look_for_duplicates
{
	sleep 0.1;
	my $found = eval {
		$pg->db->selectcol_arrayref('SET htable_fdw.consistent_reads = on; ' . duplicates_where('id <= ' . HOT_KEYS));
	} // return;
	return 'looked once', map { "duplicate $_" } @$found;
}

my $workers = HTableWorkers->new($pg);
sub count_of { my ($kind) = @_; return scalar $workers->logged($kind) }

sub await_commits
{
	my $before = count_of('committed');
	return eventually(sub { count_of('committed') > $before + 20 * SESSIONS }) || die "the writers do not resume\n";
}

# ---- audits ----

# Compares searches of a column's index with the full scan in the table "scanned", and returns the faults.
sub faults_of_searches
{
	my ($db, $column) = @_;
	my @faults;
	for my $value ($column eq 'u' ? map { sprintf q{'u%02d'}, $_ } 0 .. UNIQUE_VALUES - 1 : 0 .. PLAIN_VALUES - 1)
	{
		my $plan = plan_of($db, "CREATE TEMP TABLE found AS SELECT * FROM item WHERE $column = $value");
		my $expected = "SELECT * FROM scanned WHERE $column = $value";
		push @faults, $plan if $plan !~ /found by index by_$column/ || $plan =~ /Index Not Used/;
		push @faults, map { "a search for $column = $value differs in row $_" } @{ $db->selectcol_arrayref(
			"(TABLE found EXCEPT ALL $expected) UNION ALL ($expected EXCEPT ALL TABLE found)") };
		$db->do('DROP TABLE found');
	}
	return @faults;
}

# Returns the faults of the table and its indexes, a line each.  The writers wait meanwhile.
sub audit
{
	my $db = $pg->session;
	$db->do('BEGIN; SELECT pg_advisory_xact_lock(' . AUDIT_LOCK . '); CREATE TEMP TABLE scanned AS TABLE item');
	my @faults = map { @{ $db->selectcol_arrayref($_) } } duplicates_where('true'),
		q{SELECT c::text FROM htable_check_table('item', NULL) AS c WHERE bad > 0};
	push @faults, map { faults_of_searches($db, $_) } @indexed;
	$db->do('ROLLBACK');
	return join "\n", @faults;
}

sub survives
{
	my ($event) = @_;
	await_commits();
	return is(audit(), '', "after $event there is no duplicate and no missing entry");
}

my @pids = map { $workers->start("writer$_", \&run_transaction) } 1 .. SESSIONS;
push @pids, $workers->start('reader', \&look_for_duplicates);
survives('races alone');

# ---- a concurrent build ----

my $before_build = count_of('committed');
$pg->run('CREATE INDEX CONCURRENTLY by_b ON item (b)');
my $during_build = count_of('committed') - $before_build;
push @indexed, 'b';
cmp_ok($during_build, '>', 2 * SESSIONS, "$during_build transactions have committed during the build");
survives('the build');

# ---- crashes ----

my @crashes = (
	[ 'kill -9 of a backend', sub { $pg->crash($pg->db->{pg_pid}) } ],
	[ 'an immediate stop', sub { $pg->stop('immediate'); $pg->start } ],
	[ 'kill -9 of the postmaster', sub { $pg->crash('postmaster') } ]);
for my $round (1 .. CRASHES)
{
	my ($name, $crash) = @{ $crashes[ $round % @crashes ] };
	sleep 0.1 + rand 0.3;
	$crash->();
	survives($name) or last;
}
is(scalar(() = $pg->logged =~ /automatic recovery in progress/g), CRASHES, 'PostgreSQL has recovered from each crash');
my $finished = () = $pg->logged =~ /was finished automatically/g;
cmp_ok($finished, '>', 0, "$finished commits were interrupted, and have finished themselves");

# ---- events of the cluster ----

my %tables = (item => $table,
	map { @$_ } @{ $pg->db->selectall_arrayref('SELECT index_name, table_name FROM htable_indexes') });
my $trouble;

# Each key is amid the hot rows or their entries.
for ((map { [ $_ => '\x01\x80\x00\x00\x05' ] } qw(by_a by_b)), [ by_u => '\x01u10', 'crowd' ],
	[ item => '\x80\x00\x00\x14', 'server' ])
{
	my ($name, $key, @kill) = @$_;
	$cluster->watch_table($tables{$name}, "$dir/faults.err");
	my $regions = $cluster->faults('regions');
	$trouble //= HTableEvents->new(cluster => $cluster, count => 0, mixture => []);
	for my $kind ('split', @kill)
	{
		$trouble->happen($kind, $key);
		survives("the event $kind of $name");
	}
	$trouble->settle;
	is($trouble->failures . $cluster->faults('regions'), $regions + 1, "every event of $name was made");
	$cluster->finish;
}

# ---- the outcome ----

is($workers->stop(@pids), 0, 'the sessions have lived');
is(audit() . $pg->value('SELECT count(*) FROM htable_incomplete_commits'), 0, 'no commit is left incomplete');
is(join("\n", $workers->logged('duplicate')), '', 'the reader has seen no duplicate');
cmp_ok(count_of('looked'), '>', 100, '... in ' . count_of('looked') . ' reads');
is(join("\n", $workers->logged('(?:failed|idle) increment')), '', 'no increment by the unique column fails or misses');

# No statement follows a row to a new key (docs/reference/writes.md), with or without an index.
is(join("\n", grep { !/^\w+ (?:23505|40P01|40001 .* has changed the row key) / } $workers->logged('failed')), '',
	'other transactions fail only by duplicates, deadlocks and concurrent key changes');
is($pg->value('SELECT n FROM item WHERE id = 0'), $pg->value('SELECT count(*) FROM receipt WHERE id = 0'),
	'no increment is lost');
is($pg->differences('item WHERE id >= ' . FIRST_APPENDED, 'receipt WHERE id > 0', 'id'), 0, 'no appended row is lost');
for my $kind (@kinds, 'mixed')
{
	cmp_ok(count_of("committed $kind"), '>=', 30, "$kind: " . count_of("committed $kind") . ' commits; errors: '
		. join ', ', map { count_of("failed $kind $_") . " of $_" } qw(23505 40P01 40001));
}
my $refused = grep { /23505 .*"by_u"/ } $workers->logged('failed');
cmp_ok($refused, '>', 100, "the unique index has refused $refused duplicates");
note(sprintf '%d transactions have changed rows, %d have found none, %d have failed, and %d were cut off by crashes',
	map { count_of($_) } qw(committed idle failed cut));

$t->htool("drop\t$tables{by_a}", "create\t$tables{by_a}\ti");
like(audit(), qr/by_a.*a search for a = \d+ differs/s, 'both checks of an audit notice missing entries');

$t->htool(map { "drop\t$_" } values %tables);
$pg->finish;
$t->finish;
done_testing;
