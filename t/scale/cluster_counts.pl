# cluster_counts.pl - the calls that `bench --scale-out` publishes for 200 servers do not grow.  Each limit is the
# measured count plus 5 %.  The cluster is simulated.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableSimulator;
use HTableTest;
use Test::More;

use constant { SERVERS => 200, REGIONS => 20_000, LOADED_ROWS => 100_000, SESSIONS => 50 };

my %COUNTED = (meta => 'calls to hbase:meta', calls => 'calls to region servers', connects => 'connections');

my $t = HTableTest->begin('cluster_counts', bare => 1);
my $sim = HTableSimulator->new($t, 'counted', SERVERS, REGIONS);
$sim->declare('upserted', 'big', "insert_mode 'upsert'");

# Counts a statement of a new session with empty caches.  %most has the limits of the simulator's counters.
sub counts_at_most
{
	my ($name, $sql, $settings, %most) = @_;
	$sim->empty_caches;
	my $counts = $sim->count_sql($sim->session('SET statement_timeout = 0', @$settings), $sql);
	cmp_ok($counts->{$_}, '<=', $most{$_}, "$name: $counts->{$_} $COUNTED{$_}") for sort keys %most;
	return;
}

counts_at_most('EXPLAIN before ANALYZE', 'EXPLAIN TABLE big', [], meta => 4, connects => 14);
$sim->session('SET statement_timeout = 0')->do('ANALYZE big, thin');

counts_at_most('1000 keys', $sim->list_query(1000), [], meta => 25, calls => 214);
counts_at_most('count(*) of half a region',
	'SELECT count(*) FROM big WHERE k >= ' . $sim->key(REGIONS / 2) . ' AND k < ' . $sim->key(REGIONS / 2, 500_000),
	[], meta => 5);
counts_at_most('a parallel scan', 'SELECT max(v) FROM thin',
	[ map { "SET $_" } 'max_parallel_workers_per_gather = 4', 'parallel_setup_cost = 0',
		'min_parallel_table_scan_size = 0' ], meta => 23);

my $new_rows = "SELECT k, 'new' FROM (" . $sim->scattered(LOADED_ROWS, 'new') . ') AS new';
my $through = ["SET htable_fdw.write_mode = 'through'"];
counts_at_most('a load in mode through', "INSERT INTO big $new_rows", $through, meta => 30, calls => 7139);
counts_at_most('a load of upserts in mode through', "INSERT INTO upserted $new_rows", $through, calls => 1000);

$sim->empty_caches;
my $counts = $sim->count(sub { $sim->session->do($sim->list_query(100)) for 1 .. SESSIONS });
cmp_ok($counts->{meta}, '<=', 25, 'short sessions share the locations that the first finds');

done_testing();
