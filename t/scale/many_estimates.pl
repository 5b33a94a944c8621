# many_estimates.pl - the size of a table of many regions is estimated from a sample, despite a silent
# server, and shared only with those who may know it.  The cluster is simulated.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSimulator;
use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

use constant { SERVERS => 100, REGIONS => 3000, ROWS_OF_REGION => 1_000_000 };

my $t = HTableTest->begin('many_estimates', bare => 1);
my $sim = HTableSimulator->new($t, 'sampled', SERVERS, REGIONS);
$sim->declare('prefixed', 'big', "key_prefix '00250'");

# Plans a query, and returns the simulator's counters, with the estimated rows as "result".
sub planning
{
	my ($db, $query) = @_;
	return $sim->count(sub { ($db->selectrow_array("EXPLAIN $query") =~ / rows=(\d+)/)[0] });
}

sub is_near { return $_[0] >= $_[1] / 3 && $_[0] <= $_[1] * 3 }

# Checks a query's row estimate, in up to four attempts: planning gives up after a second, which a busy machine may
# need.
sub expects
{
	my ($query, $rows, $name) = @_;
	my ($c, $db);
	for (1 .. 4)
	{
		$sim->empty_caches;
		$c = planning($db = $sim->session, $query);
		last if is_near($c->{result}, $rows);
	}
	ok(is_near($c->{result}, $rows), $name) or diag("$c->{result} rows are expected of $rows");
	return ($c, $db);
}

# ---- from a sample ----

my $all = REGIONS * ROWS_OF_REGION;
my ($c, $db) = expects('TABLE big', $all, 'the rows of a table of many regions are estimated');
ok($c->{meta} <= 4 && $c->{connects} <= 16 && $c->{sizes} + $c->{calls} <= 30, '... by a few calls')
	or diag(explain($c));
ok(wait_for(10, sub { $sim->command('counts open') <= $c->{connects} - $c->{sizes} }),
	'... whose connections for sizes are closed');
ok(is_near(planning($db, 'SELECT * FROM big WHERE k >= ' . $sim->key(2000) . ' AND k < ' . $sim->key(2500))->{result},
	500 * ROWS_OF_REGION),
	'so are those of a range behind the regions that were listed');
expects('TABLE prefixed', ROWS_OF_REGION, '... and those of a key prefix');
($c) = expects('TABLE thin', 5 * REGIONS, '... and those of nearly empty regions');
ok($c->{meta} <= 4 && $c->{connects} <= 16 && $c->{sizes} + $c->{calls} <= 30, '... by as few calls')
	or diag(explain($c));

$c = $sim->count(sub { $db->selectcol_arrayref(q{SELECT htable_key_ranges('big', 6)}) });
is(join(q{ }, map { />= '(\d{5})/ ? sprintf '%.0f', $1 / 500 : () } @{ $c->{result} }),
	'1 2 3 4 5', 'key ranges divide the regions evenly')
	or diag(explain($c));
cmp_ok($c->{calls}, '<', 200, '... without a scan');

# ---- shared ----

my $role = "BEGIN; CREATE ROLE guest_$$; SET ROLE guest_$$";
($c) = expects('TABLE big', $all, 'a session asks for a size');
my $taken = planning($sim->session, 'TABLE big');
is("$taken->{result} $taken->{connects}", "$c->{result} 0", 'another takes it without a connection to HBase');
is(planning($sim->session($role), 'TABLE big')->{connects}, 0, 'so does another role, where HBase has no permissions');
cmp_ok(planning($sim->session('SET htable_fdw.enable_shared_cache = off'), 'TABLE big')->{sizes}, '>', 0,
	'a session that turns sharing off asks by itself');
expects('TABLE small', 1000, 'a small table is estimated');
cmp_ok(planning($sim->session, 'TABLE small')->{sizes}, '>', 0, '... by each session anew');

sub asks_after_insert
{
	my ($rows) = @_;
	$sim->session("INSERT INTO thin SELECT i || 'new', 'new' FROM generate_series(1, $rows) AS i");
	return planning($sim->session, 'TABLE thin')->{sizes};
}

expects('TABLE thin', 5 * REGIONS, 'the size of a table of few rows on many servers is shared');
is(asks_after_insert(200), 0, '... and outlasts a small INSERT');
cmp_ok(asks_after_insert(REGIONS), '>', 0, '... but not one that adds a fifth');

$sim->command("deny guest_$$");
expects('TABLE big', $all, 'a user who may read a table gets its size');
is(planning($sim->session, 'TABLE big')->{connects}, 0, '... also in another session');
cmp_ok(planning($sim->session($role), 'TABLE big')->{result}, '<', $all / 1000,
	'one who may not does not get it from there');

# ---- faults ----

$sim = HTableSimulator->new($t, 'troubled', 20, 100);
$all = 100 * ROWS_OF_REGION;
$sim->command('region big 20 OPENING');
expects('TABLE big', $all, 'a region that is being opened does not spoil the estimate');
$sim->command('region big 20 OPEN');

# Silence a region server that the planner's estimate asks both for region sizes and for sample rows.
my $silent = $sim->command('where big 99');
$sim->command("server $silent silent");
($c, $db) = expects('TABLE big', $all, 'nor does a silent server');
cmp_ok($c->{unanswered}, '>', 0, '... that was asked');
ok(is_near(planning($db, 'TABLE small')->{result}, 1000), '... and the session still estimates other tables');

my @warnings;
{
	local $SIG{__WARN__} = sub { push @warnings, @_ };
	$db = $sim->session('SET default_statistics_target = 2');
	$db->{PrintWarn} = 1;
	$db->do('ANALYZE big');
}
like("@warnings", qr/the sample of HBase table "big" lacks regions that do not answer/,
	'ANALYZE skips a silent server with a warning');
my $reltuples = "SELECT reltuples FROM pg_class WHERE oid = 'big'::regclass";
my $analyzed = $db->selectrow_array($reltuples);
ok(is_near($analyzed, $all), '... and counts about the right rows') or diag($analyzed);

$db->do(q{CREATE FOREIGN TABLE parts (a text OPTIONS (column ':key', length '6'), b text OPTIONS (column ':key'),}
	. q{ v text) SERVER troubled OPTIONS (table_name 'big', family 'f', analyze_size '1000MB')});
$db->{PrintWarn} = 0;
is(state_of($db, 'ANALYZE parts'), '', '... also of a table that it would otherwise scan');

$sim->command("server $_ silent") for 5 .. 19;
is(state_of($db, 'ANALYZE big'), '08006', 'ANALYZE fails if most servers are silent');
is($db->selectrow_array($reltuples), $analyzed, '... and keeps the statistics');

done_testing();
