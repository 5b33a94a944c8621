# late_loading.pl - without preloading, what a session has set before it loads the library counts as usual, and
# gains a role nothing.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode;
use HTableTest qw(create_extension explain_values messages_of put);
use HTableUtils qw(outcome plan_of state_of);
use List::Util qw(sum0);
use Test::More;

plan skip_all => "the test's roles have no permissions in a secured HBase" if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('late_loading', bare => 1);
my $pg = HTableNode->without_preloading('app');
my $table = $t->table('rows');
my $LIMIT = 'htable_fdw.examined_rows_limit';
my $workers = q{SELECT set_config(name, 'on', false) FROM pg_settings WHERE name ~ '_parallel_(mode|query)$'};
my $declare = q{CREATE FOREIGN TABLE f (k text OPTIONS (column ':key') COLLATE "C" NOT NULL, n int) SERVER hbase}
	. " OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', past_reads 'allow')";
$t->htool("create\t$table\tcf,VERSIONS=3", "fill\t$table\tcf\t1000\t0\t6000\tk%04d\tn/1",
	put($table, 'later', 'cf', 'n', 1, 9000));
$t->make_server($pg->db, 'hbase');
$pg->run($declare, 'CREATE ROLE clerk LOGIN; GRANT ALL ON f TO clerk; CREATE USER MAPPING FOR PUBLIC SERVER hbase',
	"CREATE FOREIGN TABLE dated (k text OPTIONS (column ':key'), n int, at int8 OPTIONS (column ':as_of'))"
		. " SERVER hbase OPTIONS (table_name '$table', family 'cf', past_reads 'allow')");

# Returns a new session that has run these statements.
sub after
{
	my (@statements) = @_;
	my $db = $pg->session;
	$db->do($_) for @statements;
	return $db;
}

sub clerk_with
{
	my ($options, @statements) = @_;
	local $ENV{PGOPTIONS} = $options;
	my $db = $pg->session('app', 'clerk');
	$db->do($_) for @statements;
	return $db;
}

my $count = 'SELECT count(n) FROM f';

# ---- switches ----

my $db = after('SET htable_fdw.enable_key_range = perhaps');
like(messages_of($db, $count) . outcome($db, 'SHOW htable_fdw.enable_key_range'), qr/^WARNING.*Boolean.*on\z/s,
	'an invalid value gives a warning, and the default');
like(messages_of(after('SET htable_fdw.enable_nothing = on'), $count), qr/^WARNING.*enable_nothing.*reserved prefix/s,
	'an unknown name is removed');
$db = after('SET htable_fdw.enable_limit = off; SET htable.before = 1; SET "HTABLE_later.x" = 2', $count);
is(outcome($db, q{SELECT count(*), current_setting('htable_fdw.enable_limit'), current_setting('htable.before'),}
	. q{ current_setting('htable_later.x') FROM pg_settings}
	. q{ WHERE current_setting(name, true) IS NULL OR name !~ '^[a-zA-Z]'}), '0,off,1,2',
	'every setting keeps its value, and is found by its name');

# ---- as_of ----

is(outcome(after(q{SET htable_fdw.as_of = '1970-01-01 00:00:05Z'}), $count), 6000, 'as_of counts');
$db = after(q{SET htable_fdw.as_of = '1970-01-01 00:00:05'});
like(state_of($db, $count) . $db->errstr, qr/^22023.*names no time zone/s, 'an invalid moment is not the present');
is(outcome($db, q{SELECT n FROM dated WHERE at = 5000 AND k = 'k0007'}), 7, '... but a query may name its own');
$db->do($workers);
is(outcome($db, 'SELECT count(*) FROM generate_series(1, 3)'), 3, '... and workers of other queries take it over');
$db->do('SET htable_fdw.as_of = 5000');
is(outcome($db, $count), 6000, '... until it is corrected');
after(q{ALTER ROLE clerk SET htable_fdw.as_of = 'last week'});
is(state_of(clerk_with(''), $count), '22023', "a role's invalid moment is not the present either");

# ---- read_only ----

my $write = 'DELETE FROM f WHERE false';
$pg->run('ALTER ROLE clerk RESET ALL; ALTER ROLE clerk SET htable_fdw.read_only = on');
for my $options ('', '-c htable_fdw.read_only=off', '-c htable_fdw.read_only=')
{
	$db = clerk_with($options, 'SET htable_fdw.read_only = off');
	is(state_of($db, $write), '25006', "a user cannot turn read_only off (options '$options')");
	is(state_of($db, 'SET htable_fdw.read_only = off'), '42501', '... nor afterwards');
}
is(state_of(after("BEGIN; $_->[0] htable_fdw.read_only = on; COMMIT"), $write), $_->[1],
	"$_->[0] lasts as long as usual") for [ 'SET LOCAL', '' ], [ 'SET', '25006' ];

# ---- examined_rows_limit ----

$pg->run("ALTER ROLE clerk RESET ALL; ALTER ROLE clerk SET $LIMIT = 1000",
	q{CREATE FUNCTION in_worker(stop text) RETURNS bigint PARALLEL SAFE LANGUAGE plpgsql AS
		'BEGIN RETURN (SELECT count(n) FROM f WHERE k < stop); END'});
for my $attempt ([ 'as it is', '' ], [ 'by SET', '', "SET $LIMIT = -1" ], [ 'by a connection option', "-c $LIMIT=-1" ],
	[ 'by an empty option', "-c $LIMIT=" ])
{
	my ($how, @session) = @$attempt;
	$db = clerk_with(@session);
	is(state_of($db, $count), '53400', "a role cannot exceed its limit: $how");
	is(state_of($db, $count), '53400', '... nor in its next statement');
	is(state_of($db, "SET $LIMIT = -1"), '42501', '... nor set it');
}

# The library is loaded only within a parallel query.
for my $attempt ([ 'in the leader', 'SET max_parallel_workers = 0', 'k0010', '' ],
	[ 'in a worker', 'SELECT', 'k0010', '' ], [ 'in a worker, after SET', "SET $LIMIT = -1", 'z', '53400' ])
{
	my ($where, $sql, $stop, $state) = @$attempt;
	$db = clerk_with('', "$workers; $sql");
	is(state_of($db, "SELECT in_worker('$stop')"), $state, "the limit applies if the library is loaded $where");
	is(state_of($db, $count), '53400', '... and later');
	is(outcome($db, "SHOW $LIMIT"), 1000, '... and is unchanged');
}

# ---- the first statement ----

SKIP:
{
	skip 'PostgreSQL has no ICU', 1 unless $t->has_icu;
	$pg->run('CREATE DATABASE english TEMPLATE template0' . $t->locale_clause('en-US'));
	$db = $pg->session('english');
	create_extension($db);
	$t->make_server($db, 'hbase');
	$db->do("$declare; CREATE TABLE l AS SELECT 'k' || lpad(n::text, 5, '0') AS k, n FROM generate_series(1, 20000) n;"
		. ' CREATE INDEX ON l (k); ANALYZE l, f');
	my $plan = plan_of($pg->session('english'), 'SELECT l.n FROM f LEFT JOIN l USING (k) ORDER BY f.k LIMIT 10');
	ok($plan =~ /Index Cond/ && sum0(explain_values($plan, 'HBase Rows Examined')) <= 200,
		"a join by a text key uses the local table's index") or diag $plan;
}

my $upsert = q{INSERT INTO f VALUES ('later', 1) ON CONFLICT (k) DO UPDATE SET n = f.n + 1};
my $check = q{SELECT htable_check_table('f')};
my $server = "BEGIN; CREATE SERVER s FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '$ENV{HTABLE_QUORUM}'); ROLLBACK";
is(state_of(after(), $upsert), '42P10', 'an upsert is refused where nothing has loaded the library');
like(messages_of(after(), $check), qr/shared_preload_libraries/, '... and htable_check_table says how to load it');
is(scalar(() = messages_of(after(), $server) =~ /shared_preload_libraries/g), 1, '... as does CREATE SERVER, once');
$pg->run('ALTER DATABASE app SET session_preload_libraries = htable_fdw');
is(state_of(after(), $upsert), '', 'it works where the database loads the library');
unlike(messages_of(after(), $check), qr/preload/, '... and nothing is said then');

$pg->finish;
$t->finish;
done_testing();
