# published_counts.pl - the RPCs, bytes and WAL that the benchmarks publish for small statements do not grow.
#
# Each limit is the measured count plus 5 %.  The server is private, since other tests would add to its WAL and to its
# write stamps.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use HTableRpcs qw(least_of rpcs_of);
use HTableTest;
use HTableUtils qw(plan_of plan_values);
use List::Util qw(sum);
use Test::More;

use constant { ROWS => 20_000, IMAGES => 1000, POSTS => 5000, DOCUMENTS => 250 };

my $t = HTableTest->begin('published_counts', bare => 1);
my $pg = HTableNode->new('app', backups => 'take', autovacuum => 'off', client_min_messages => 'error', jit => 'off',
	max_parallel_workers_per_gather => 0);
my $db = $pg->db;
$t->make_server($db, 'hbase');

sub move
{
	my ($name, @statements) = @_;
	return $pg->run(@statements, "SELECT htable_move('$name', 'hbase', '" . $t->table($name) . q{')});
}

sub in_transaction { my (@statements) = @_; return $db->do(join '; ', 'BEGIN', @statements, 'COMMIT') }

sub rpcs_at_most
{
	my ($work, $limit, $name) = @_;
	return cmp_ok(rpcs_of($db, $work, enough => $limit), '<=', $limit, $name);
}

# Returns by how much the value of a query grows while the code runs.
sub growth
{
	my ($query, $code) = @_;
	my $before = $pg->value($query);
	$code->();
	return $pg->value($query) - $before;
}

# ---- a shared table: ./sandbox bench ----

$pg->run(qq{SELECT htable_create_table('hbase', '@{[ $t->table('shared') ]}', '"cf"', '{g,p}')},
	qq{CREATE FOREIGN TABLE shared (id text OPTIONS (column ':key') COLLATE "C", name text) SERVER hbase
		OPTIONS (table_name '@{[ $t->table('shared') ]}', family 'cf', row_marker 'cf:_', insert_mode 'upsert')});
rpcs_at_most(sub { in_transaction(map { "INSERT INTO shared VALUES ('h$_[0]$_', 'x')" } 1000 .. 1999) }, 6,
	'1000 upserts in a transaction share their RPCs');
is(sum(plan_values(plan_of($db, q{SELECT * FROM shared WHERE id >= 'h' AND id < 'i'}), 'HBase Regions')), 1,
	'a range inside one region reads only that');

# ---- a moved table: --backup, --layouts and --mvcc ----

my $rows = q{SELECT n, n, n, n, current_date, md5(n::text), 'open', 'note ' || n FROM generate_series(%d, %d) n};
for my $name (qw(moved twin))
{
	$pg->run("CREATE TABLE $name (id bigint PRIMARY KEY, a int, b int, c bigint, d date, e text, f text, g text)",
		"INSERT INTO $name " . sprintf $rows, 1, ROWS);
}
move('moved');
rpcs_at_most('SELECT * FROM moved WHERE id = 7', 1, 'a query by key takes one RPC');
rpcs_at_most(sub { $db->do("UPDATE moved SET a = a + 1 WHERE id = $_[0]") }, 3,
	'a transaction that updates one row takes three');

my ($local_wal, $moved_wal) = map {
	my $insert = "INSERT INTO $_ " . sprintf $rows, ROWS + 1, 2 * ROWS;
	growth(q{SELECT pg_current_wal_insert_lsn() - '0/0'}, sub { $db->do($insert) });
} qw(twin moved);
cmp_ok($moved_wal / $local_wal, '<=', 1.37, 'with backups, a large INSERT writes a third more WAL than a local one');

# ---- a job queue: --queue ----

move('item', 'CREATE TABLE item (id bigserial PRIMARY KEY, note text)');
rpcs_at_most(sub { in_transaction((q{INSERT INTO item (note) VALUES ('x')}) x 1000) }, 17,
	'1000 INSERTs with ascending keys share their lookups');

move('job', 'CREATE TABLE job (id bigint PRIMARY KEY, state text NOT NULL, queue text NOT NULL,'
		. ' priority smallint NOT NULL, due timestamptz NOT NULL, args jsonb NOT NULL)',
	'CREATE INDEX ON job (state, queue, priority, due, id)',
	q{INSERT INTO job SELECT n, CASE WHEN n > 6000 THEN 'available' ELSE 'completed' END, 'default', 1,}
		. q{ '2020-01-01'::date + n * interval '1 s', '{}' FROM generate_series(1, 9000) n});
$pg->run('ANALYZE job');
my $poll = q{WITH locked AS (SELECT * FROM job WHERE state = 'available' AND queue = 'default' AND due <= now()}
	. ' ORDER BY priority, due, id LIMIT 50 FOR UPDATE SKIP LOCKED)'
	. q{ UPDATE job SET state = 'running' FROM locked WHERE job.id = locked.id RETURNING job.*};
cmp_ok(sum(plan_values(plan_of($db, $poll), 'HBase Rows Examined')), '<=', 215,
	'the poll of the library River examines about four rows for each job that it takes');

# ---- counters beside documents of 100 kB: --mvcc ----

move('post', 'CREATE TABLE post (id int PRIMARY KEY, views int, tag text COLLATE "C", body text)',
	'ALTER TABLE post ALTER tag SET STORAGE EXTERNAL, ALTER body SET STORAGE EXTERNAL',
	"INSERT INTO post SELECT i, 0, 't' || i % 100, (SELECT string_agg(md5(i || '.' || j), '')"
		. " FROM generate_series(1, CASE WHEN i <= @{[DOCUMENTS]} THEN 3200 ELSE 1 END) j)"
		. " FROM generate_series(1, @{[POSTS]}) i");
$pg->run("SELECT htable_flush('hbase', '@{[ $t->table('post') ]}')");
sub count_view { my ($id) = @_; return $db->do("UPDATE post SET views = views + 1 WHERE id = $id") }
my $received = least_of(sub {
	my ($id) = @_;
	return growth('SELECT sum(bytes_received) FROM htable_get_connections()', sub { count_view($id) });
});
cmp_ok($received, '<=', 298, 'the UPDATE of a counter does not receive the document');

# The old snapshot keeps the images.
my $report = $pg->session;
$pg->run('VACUUM FULL htable_undo');
$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM post WHERE id = 1');
my $stored = growth(q{SELECT pg_total_relation_size('htable_undo')},
	sub { count_view(1 + $_ % DOCUMENTS) for 1 .. IMAGES });
cmp_ok($stored / IMAGES, '<=', 223, '... nor keep it in its image');

$pg->run('UPDATE post SET views = views + 1');
for my $case ([ q{tag = 't7'}, 5 ], [ q{tag = 't7' AND views < 100}, 191 ])
{
	my ($where, $limit) = @$case;
	my $query = "SELECT sum(views), max(body) FROM post WHERE $where";
	my $rpcs = least_of(sub { sum plan_values(plan_of($report, $query), 'HBase RPCs') }, enough => $limit);
	cmp_ok($rpcs, '<=', $limit, "an old snapshot of changed rows takes few RPCs for $where");
}
$report->disconnect;

done_testing();
