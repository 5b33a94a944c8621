# production.pl - the main features work together on servers with the settings of production.
#
# The database is English, has no schema "public", and keeps the extension outside search_path.  An ordinary role owns
# the tables.  Each step has a new session, since the server ends idle ones.  Add new features to this story.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableProduction qw(start_production_servers production_htool may_mount);
use HTableTest qw(release_is_before);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('production', bare => 1);
plan skip_all => 'its HBase is the default release, which needs a current client' if release_is_before('2.5');
my ($pg, $quorum) = start_production_servers();
SKIP:
{
	skip 'needs a privilege: the limits on /dev/shm and /tmp need a mount namespace', 1 unless may_mount();
	like($pg->value(q{SELECT pg_read_file('/proc/self/mounts')}), qr{ /dev/shm tmpfs \S*size=65536k.* /tmp \S+ ro\b}s,
		'the server has a small /dev/shm and a read-only /tmp');
}

# Runs statements as a role.  Returns the last one's result, or the first error.
sub run_as
{
	my ($role, @statements) = @_;
	my $db = $pg->session('app', $role);
	my $result;
	for (@statements)
	{
		$result = outcome($db, $_);
		return "$result: " . $db->errstr if $result =~ /^SQLSTATE/;
	}
	return $result;
}

sub step
{
	my ($name, $role, $expected, @statements) = @_;
	return like(run_as($role, @statements), ref $expected ? $expected : qr/^\Q$expected\E\z/, $name);
}

sub set_timestamp_limit
{
	return production_htool("attribute\tevent\thbase.hregion.keyvalue.timestamp.slop.millisecs\t$_[0]");
}

$pg->run('CREATE ROLE owner LOGIN', 'CREATE ROLE reader LOGIN IN ROLE owner',
	'ALTER ROLE reader SET default_transaction_read_only = on',
	"CREATE TABLESPACE space OWNER owner LOCATION '$pg->{home}/space'",
	map({ "CREATE DATABASE $_ OWNER owner TEMPLATE template0" . $t->locale_clause('en-US') } qw(app restored)),
	map {"ALTER DATABASE app SET $_"} 'default_tablespace = space', 'search_path = shop');
$pg->session('app')->do(<<"SQL");
DROP SCHEMA public; CREATE SCHEMA ext; CREATE SCHEMA shop AUTHORIZATION owner;
CREATE EXTENSION htable_fdw SCHEMA ext;
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw
	OPTIONS (quorum '$quorum', znode_parent '/hbase-unsecure', write_mode 'transaction');
CREATE USER MAPPING FOR PUBLIC SERVER hbase;
GRANT USAGE ON SCHEMA ext TO owner; GRANT USAGE ON FOREIGN SERVER hbase TO owner;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA ext TO owner;
SELECT ext.htable_create_table('hbase', 'stock', '["cf"]', '{k13,k16}')
SQL

# ---- a shared table ----

step('a large COMMIT', owner => 32_012_000,
	q{CREATE FOREIGN TABLE item (k text COLLATE "C", n int, v text) SERVER hbase
		OPTIONS (table_name 'stock', key 'k', family 'cf')},
	q{INSERT INTO item SELECT 'k' || 10000 + n, n, repeat(md5(n::text), 10) FROM generate_series(1, 8000) n},
	'UPDATE item SET n = n + 1', q{SELECT ext.htable_flush('hbase', 'stock')}, 'SELECT sum(n) FROM item');
step('an import', owner => 8000,
	q{IMPORT FOREIGN SCHEMA "default" LIMIT TO (stock) FROM SERVER hbase INTO shop OPTIONS (types 'detect')},
	'ANALYZE stock, item', 'SELECT count(v) FROM stock');
step('a list of keys', reader => 2000,
	q{SELECT count(v) FROM item WHERE k = ANY (ARRAY(SELECT 'k' || generate_series(10001, 18000, 4)))});
step('a time window', owner => 8000,
	q{CREATE FOREIGN TABLE dated (k text COLLATE "C", n int, at timestamptz OPTIONS (column ':timestamp')) SERVER hbase
		OPTIONS (table_name 'stock', key 'k', family 'cf')},
	q{SELECT count(n) FROM dated WHERE at BETWEEN now() - interval '1 h' AND now() + interval '1 min'});
step('a parallel scan', reader => 256_000,
	map({"SET $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size)),
	'SELECT sum(length(md5(v))) FROM item');
step('a page joined to a local table', postgres => '17999; 18000',
	q{CREATE TABLE price AS SELECT 'k' || n AS id, n AS cents FROM generate_series(1, 30000) n},
	'ALTER TABLE price ADD PRIMARY KEY (id); ANALYZE price; SET htable_fdw.examined_rows_limit = 500',
	'SELECT cents FROM stock LEFT JOIN price USING (id) ORDER BY stock.id DESC LIMIT 2');

step('a page of a wide row', owner => '4999; 5000', q{SELECT ext.htable_create_table('hbase', 'wide', '["cf"]')},
	q{CREATE FOREIGN TABLE tally (k text OPTIONS (column ':key'),
		q bigint OPTIONS (column ':qualifier', encoding 'binary', "order" 'desc'),
		n bigint OPTIONS (column ':value', encoding 'binary'))
		SERVER hbase OPTIONS (table_name 'wide', family 'cf', shape 'cells', write_mode 'through')},
	q{INSERT INTO tally SELECT 'a', n, n FROM generate_series(1, 5000) n},
	q{SELECT n FROM tally WHERE k = 'a' ORDER BY q DESC LIMIT 2});
step('... and its counters', owner => '2; 9', q{INSERT INTO tally VALUES ('a', 7, 2), ('b', 7, 2)
	ON CONFLICT (k, q) DO UPDATE SET n = tally.n + excluded.n RETURNING n});

step('a change in batches', owner => 8000, q{CALL ext.htable_in_batches('UPDATE item SET v = upper(v)')});

$pg->session('app')->do(<<"SQL");
COPY (SELECT 'f' || n AS k, n FROM generate_series(1, 2000) n) TO '$pg->{home}/landed.csv' (FORMAT csv, HEADER);
CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$pg->{home}');
CREATE FOREIGN TABLE arrived (k text, n int) SERVER lake OPTIONS (path '*.csv');
GRANT SELECT ON arrived TO owner
SQL
step('a load of new files', owner => '1,2000',
	q{CALL ext.htable_load_new_files('INSERT INTO item SELECT k, n FROM arrived')});
step('... and their purge', owner => 2000, q{CALL ext.htable_in_batches($$DELETE FROM item WHERE k < 'k'$$)});

# ---- an exclusive table ----

step('the first backup', postgres => 0, q{CALL ext.htable_backup(ttl => '14 days')},
	'SELECT count(obstacle) FROM ext.htable_backups');
step('a move, and an upsert through a parent', owner => 3,
	'CREATE TABLE event (id bigint PRIMARY KEY, at timestamptz, body text); CREATE INDEX ON event (at)',
	q{INSERT INTO event SELECT n, timestamptz '2026-10-25' + n * interval '1 h', repeat('x', 3000)
		FROM generate_series(1, 300) n},
	q{SELECT ext.htable_move('event', 'hbase', 'event')}, q{SELECT ext.htable_add_parent('event')},
	q{INSERT INTO event VALUES (1, '2026-10-26'), (301, '2026-10-26') ON CONFLICT (id) DO UPDATE SET at = excluded.at},
	q{SELECT count(*) FROM event WHERE at = '2026-10-26'});
step('the day on which clocks go back', reader => 25, q{SELECT count(*) FROM event WHERE at::date = '2026-11-01'});
step("a COMMIT above HBase's limit on requests", owner => 1300,
	q{INSERT INTO event SELECT n, '2020-01-01', repeat('x', 6000) FROM generate_series(1001, 2000) n},
	'ANALYZE event', 'SELECT count(body) FROM event');
step('a foreign key to a moved table', owner => qr/^SQLSTATE 23503/,
	'CREATE TABLE remark (event bigint REFERENCES event ON UPDATE CASCADE INITIALLY DEFERRED)',
	'INSERT INTO remark VALUES (2), (1001)', 'INSERT INTO remark VALUES (502)');
set_timestamp_limit(-10**9);
step('an unsent COMMIT', postgres => 1,
	'INSERT INTO event VALUES (500), (501); UPDATE event SET body = 0 WHERE id = 2',
	'SELECT count(*) FROM ext.htable_incomplete_commits');
step('... fails the check of a key that cannot send it', postgres => qr/^SQLSTATE 55006/,
	'SET htable_fdw.read_only = on', 'ALTER TABLE remark VALIDATE CONSTRAINT remark_event_fkey');
set_timestamp_limit(2000);
step('... arrives', reader => 1303, 'SELECT count(*) FROM event');

step('an upsert beside a moved partition', owner => '1,2; 11,2',
	'CREATE TABLE visit (id int PRIMARY KEY, n int DEFAULT 1) PARTITION BY RANGE (id)',
	'CREATE TABLE old PARTITION OF visit FOR VALUES FROM (0) TO (10); CREATE TABLE recent PARTITION OF visit DEFAULT',
	'INSERT INTO visit VALUES (1), (11)', q{SELECT ext.htable_move('old', 'hbase')},
	'INSERT INTO visit VALUES (1), (11) ON CONFLICT (id) DO UPDATE SET n = visit.n + 1 RETURNING *');

$pg->session('app')->do(q{ALTER SERVER hbase OPTIONS (compression 'GZ', unbuilt_indexes 'on')});
step('a concurrent move', owner => '1,3; 11,3',
	q{CALL ext.htable_move_concurrently('recent', 'hbase')}, 'UPDATE visit SET n = n + 1 RETURNING *');
step('an upgrade of a packed table', owner => 3000,
	'CREATE TABLE part (id int PRIMARY KEY, code varchar(9), name text); CREATE INDEX ON part (lower(name))',
	q{INSERT INTO part SELECT n, 'c' || n, repeat('x', 2000) FROM generate_series(1, 3000) n},
	q{SELECT ext.htable_move('part', 'hbase')}, 'CREATE UNIQUE INDEX CONCURRENTLY ON part (code)',
	'ALTER TABLE part ADD stock int DEFAULT 1', 'ALTER TABLE part ALTER code TYPE text', 'SELECT sum(stock) FROM part');
step('... and an OR of its key and index', postgres => '7; 8', 'SET htable_fdw.examined_rows_limit = 500',
	q{SELECT id FROM part WHERE id = 7 OR code = 'c8' ORDER BY id});

step('a concurrent move with a parent, and a wider key', owner => 3_000_000_000,
	'CREATE TABLE ticket (id serial PRIMARY KEY, price int); INSERT INTO ticket (price) VALUES (1), (2)',
	q{CALL ext.htable_move_concurrently('ticket', 'hbase', parent => true)},
	q{SELECT ext.htable_remove_parent('ticket')}, 'ALTER TABLE ticket ALTER id TYPE bigint',
	'INSERT INTO ticket VALUES (3000000000, 3) RETURNING id');
my $report = $pg->session('app', 'reader');
$report->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL idle_in_transaction_session_timeout = 0; TABLE ticket');
step('a writer beside a report', owner => 60, 'UPDATE ticket SET price = 10 * price', 'SELECT sum(price) FROM ticket');
is(outcome($report, 'SELECT sum(price) FROM ticket'), 6, '... which keeps its snapshot');
$report->disconnect;

step('an upsert by a unique index with a predicate and an expression', owner => '1,f',
	'CREATE TABLE job (id int PRIMARY KEY, name text, state text, body text)',
	q{CREATE UNIQUE INDEX ON job (lower(name)) WHERE state = 'new'},
	q{INSERT INTO job SELECT n, 'J' || n, 'new', CASE WHEN n < 9 THEN repeat(md5(n::text), 200) END
		FROM generate_series(1, 15000) n},
	q{SELECT ext.htable_move('job', 'hbase')},
	q{INSERT INTO job VALUES (0, 'j1', 'new') ON CONFLICT (lower(name)) WHERE state = 'new'
		DO UPDATE SET name = excluded.name RETURNING id, CASE WHEN xmax = 0 THEN 't' ELSE 'f' END});
step('a purge with borrowed row locks', owner => 14_000, 'DELETE FROM job WHERE id > 1000');
my @rivals = map { $pg->session('app', 'owner') } 1 .. 2;
$_->do('BEGIN ISOLATION LEVEL SERIALIZABLE; SET LOCAL idle_in_transaction_session_timeout = 0;'
	. q{ SELECT FROM job WHERE lower(name) IN ('j1', 'j2') AND state = 'new'}) for @rivals;
like(join(' ', map { outcome($rivals[ $_ - 1 ], "UPDATE job SET state = 'done' WHERE id = $_; COMMIT") } 1 .. 2),
	qr/^0 SQLSTATE 40001$/, 'write skew fails in SERIALIZABLE');
$_->disconnect for @rivals;

step('a poll of a queue', owner => '3; 4', 'CREATE INDEX ON job (state, id)',
	q{SELECT id FROM job WHERE state IN ('new', 'retry') AND id > 2 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED});
my $norm = 'CREATE OR REPLACE FUNCTION norm(t text) RETURNS text IMMUTABLE RETURN';
step('an index follows its function', owner => qr/^SQLSTATE 23505/, "$norm lower(t)",
	'CREATE UNIQUE INDEX ON job (norm(name))', "$norm lower(btrim(t))", q{INSERT INTO job VALUES (0, ' j3')});

step('a cascade', owner => '1001; 502', 'UPDATE event SET id = 502 WHERE id = 2', 'TABLE remark');

# ---- copies ----

step('a mirror', postgres => 2000, q{SELECT ext.htable_mirror('item', 'item_here')},
	q{UPDATE item SET n = -1 WHERE k <= 'k12000'}, 'BEGIN ISOLATION LEVEL READ COMMITTED',
	q{SELECT ext.htable_mirror_wait('item_here', '55 s')}, 'SELECT count(*) FROM item_here WHERE n = -1');
ok($pg->shell('pg_dump -Fc -f dump app; PGOPTIONS=--htable_fdw.read_only=on pg_restore -d restored dump'),
	'a dump is restored') or diag $pg->printed;
my ($copy, $day) = ($pg->session('restored'), q{SELECT count(*) FROM shop.event WHERE at = '2026-10-26'});
is(outcome($copy, $day), 'SQLSTATE 55000', '... and fenced');
is(outcome($copy, "SET htable_fdw.read_only = on; $day"), 3, '... but read with read_only');
step('the end of the mirror', postgres => '', q{SELECT ext.htable_mirror_end('item_here')});
step('a backup', postgres => 'NULL', 'CALL ext.htable_backup()',
	'SELECT obstacle FROM ext.htable_backups ORDER BY started_at DESC LIMIT 1');
step('... logs a COMMIT', owner => 1, 'UPDATE part SET stock = 2 WHERE id = 1 RETURNING id');
step("... and two that together exceed HBase's limit on requests", owner => 2_600_000,
	map {"UPDATE event SET body = repeat('x', $_) WHERE id = 1 RETURNING length(body)"} 1_800_000, 2_600_000);
step('... and is restored', postgres => 3001, q{CALL ext.htable_restore('restored', force => true)},
	'SELECT sum(stock) FROM part');
step('... with its partial index', owner => qr/^SQLSTATE 23505/, q{INSERT INTO job VALUES (0, 'j2', 'new')});
step('moving back', owner => 1303, map({"SELECT ext.htable_$_('event')"} qw(remove_parent move_back)),
	'SELECT count(*) FROM event');

# The replication peer ends with this HBase.
$pg->stop;
$pg->shell('rm -f data/htable_fdw.peer');
done_testing();
