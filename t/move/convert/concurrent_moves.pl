# concurrent_moves.pl - a concurrent move gives the table that htable_move gives, or says why DDL has ended it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(await_switch differences hbase_tables leftovers result_of stop_before_switch);
use HTableMove qw(dump_of value);
use HTableTest qw(messages_of put);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('concurrent_moves');
my ($db, $mover) = map { $t->connect } 1, 2;
$_->do(q{SET client_min_messages = error; SET search_path = s, public}) for $db, $mover;
my $name = $t->table('t');
my $call = "CALL htable_move_concurrently('t', 'hbase', '$name')";
my $plain = 'CREATE TABLE t (id int PRIMARY KEY, v text, n int);'
	. q{ INSERT INTO t SELECT g, 'v' || g, g FROM generate_series(1, 300) g};

sub start_over
{
	$db->do('DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s');
	hbase_tables($db, $name, 'drops');
	return $db->do($_[0] // 'SELECT');
}

sub kind { return value($db, q{SELECT relkind FROM pg_class WHERE oid = 't'::regclass}) }
sub error_of { return state_of($_[0], $_[1]) . ' ' . ($_[0]->errstr // '') }

# Runs statements after the verification, and lets the same call go on.  Returns its result.
sub move_after
{
	my ($event) = @_;
	await_switch($db, $mover, 't', $call);
	$db->do("$event; CREATE TABLE twin AS TABLE t; COMMIT");
	return result_of($mover);
}

sub is_equal_after
{
	my ($event, $promise) = @_;
	return is(join(' ', move_after($event), kind(), differences($db, 't', 'twin'), leftovers($db)), 'done f 0 0',
		$promise);
}

# ---- the same table ----

my $shop = <<'SQL';
CREATE TABLE up (id int PRIMARY KEY); INSERT INTO up VALUES (1);
CREATE TABLE t (gone int, id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, up int REFERENCES up DEFERRABLE,
	code text UNIQUE, doc text, twice bigint GENERATED ALWAYS AS (id * 2) STORED CHECK (twice > 0))
	WITH (fillfactor = 70);
ALTER TABLE t DROP gone; CREATE INDEX by_up ON t (up DESC) WHERE up > 0; COMMENT ON INDEX by_up IS 'a comment';
CREATE TABLE down (t bigint REFERENCES t ON DELETE CASCADE); CREATE VIEW w AS TABLE t;
INSERT INTO t (up, code, doc) SELECT 1, g, repeat('d', 999) FROM generate_series(1, 50) g
SQL
my $events = 'CREATE TABLE p (id int PRIMARY KEY, v text) PARTITION BY RANGE (id); CREATE INDEX ON p (v);'
	. ' CREATE TABLE t PARTITION OF p FOR VALUES FROM (0) TO (100); CREATE TABLE u PARTITION OF p DEFAULT;'
	. q{ INSERT INTO p SELECT g, 'v' FROM generate_series(1, 200) g};
$db->do(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}) if !$ENV{HTABLE_TEST_LAYOUT};
for my $case ([ cells => 'keys and indexes', $shop ], [ packed => 'keys and indexes', $shop ],
	[ cells => 'no index', $plain ], [ packed => 'a partition', $events ])
{
	my ($layout, $what, $schema) = @$case;
	$db->do("ALTER SERVER hbase OPTIONS (SET move_layout '$layout')");
	my @dumps = map {
		start_over($schema);
		$db->do($_);
		[ sort map { s/RI_htable_[0-9a-f]+|"id": "\w+"//gr } @{ dump_of($t) } ];
	} "SELECT htable_move('t', 'hbase', '$name')", $call;
	is_deeply($dumps[1], $dumps[0], "both moves give the same table: $layout, $what");
}
$db->do("ALTER SERVER hbase OPTIONS (SET move_layout '@{[ $ENV{HTABLE_TEST_LAYOUT} // 'packed' ]}')");
is(value($db, q{SELECT reltuples FROM pg_class WHERE oid = 't'::regclass}), 99, 'the moved table is analyzed');
is(value($db, q{SELECT relpages > 0 AND EXISTS (SELECT FROM pg_statistic WHERE starelid = oid) FROM pg_class}
	. q{ WHERE oid = 't'::regclass}), 1, '... with its size in HBase and the statistics of its columns');

start_over('CREATE TABLE t (id int PRIMARY KEY, packed text, outside text, small text);'
	. ' ALTER TABLE t ALTER outside SET STORAGE external;'
	. q{ INSERT INTO t SELECT g, repeat('p', 5000), CASE WHEN g > 9 THEN repeat('o', 9000) END, 's'}
	. ' FROM generate_series(1, 20) g');
$db->do($call);
my $widths = q{SELECT array_agg(avg_width ORDER BY attname)::text FROM pg_stats WHERE tablename = 't'};
is(value($db, $widths), value($db, "ANALYZE t; $widths"), '... in which large values have their full width');

# ---- refusals ----

is(state_of($db, $call), '42809', 'a moved table is not moved again');
start_over("$plain; CREATE TABLE keyless (v text)");
is(state_of($db, "SELECT 1; $call"), '25001', 'a transaction block is refused');
is(state_of($db, q{CALL htable_move_concurrently('keyless', 'hbase')}), '0A000', '... a table without a primary key');
is(state_of($db, "CALL htable_move_concurrently($_)"), '22004', "... $_") for q{NULL, 'hbase'}, q{'t', NULL};
is(state_of($db, q{CALL htable_move_abandon('t')}), '55000', 'only a move can be abandoned');
$db->do('CREATE INDEX lowered ON t (lower(v))');
like(error_of($db, $call), qr/^0A000 .*DROP INDEX s.lowered/s, 'the obstacles are those of htable_move');
$db->do('CREATE TABLE spans (k int4range PRIMARY KEY) WITH (fillfactor = 10);'
	. ' INSERT INTO spans SELECT int4range(g, g + 1) FROM generate_series(1, 50000) g');
like(error_of($db, $call =~ s/'t'/'spans'/r), qr/^0A000 .*would scan/s, 'a large table needs a key that HBase finds');
$db->do('DROP TABLE spans');
is(leftovers($db) + hbase_tables($db, $name), 0, 'a refused call leaves nothing');

# ---- progress ----

$db->do('DROP INDEX lowered; CREATE INDEX ON t (n)');
my $before = [ sort @{ dump_of($t) } ];
await_switch($db, $mover, 't', $call);
my $other = $t->connect;
$other->do(q{SET lock_timeout = '20s'; UPDATE s.t SET n = n WHERE id <= 3});
is(value($other, 'SELECT local_table, server, table_name, phase, percent_done, blocks_done, blocks_total,'
	. ' keys_waiting, obstacle, pid FROM htable_moves'), "s.t hbase $name switch 99 2 2 3 ~ $mover->{pg_pid}",
	'the view shows a move that waits for a reader, and holds up no writer');
is(state_of($other, s/'t'/'s.t'/r), '55006', "no second call runs: $_") for $call, q{CALL htable_move_abandon('t')};
is_deeply([ sort @{ dump_of($t) } ], $before, 'a dump has no trace of the move');
$db->do("SELECT pg_cancel_backend($mover->{pg_pid}); COMMIT");
like(result_of($mover), qr/^57014 .*phase "switch"/s, 'an error names the phase');
like(error_of($db, "SELECT htable_move('t', 'hbase', 'other')"), qr/^0A000 .*is unfinished/s, 'htable_move is refused');
is(state_of($db, q{CALL htable_move_concurrently('t', 'hbase', 'other')}), '55000', '... and so is another name');
$db->do('SET client_min_messages = notice');
is(join(', ', messages_of($db, q{CALL htable_move_concurrently('t', 'hbase')}) =~ /, phase ([a-z ]+):/g),
	'catch up, verify, catch up, switch', 'a resumed call gives notice of its phases, and repeats only the check');
$db->do('SET client_min_messages = error');

# ---- changes that a move keeps ----

start_over($plain);
is_equal_after(<<'SQL', 'it keeps all kinds of writes, and new constraints');
COPY t FROM PROGRAM 'echo 900,a,1' CSV; INSERT INTO t VALUES (2) ON CONFLICT (id) DO UPDATE SET v = NULL;
MERGE INTO t USING (VALUES (1), (901)) s (i) ON id = i WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (i);
SET LOCAL session_replication_role = replica; UPDATE t SET id = -id WHERE id BETWEEN 5 AND 9;
ALTER TABLE t ADD CHECK (n > 0); CREATE TABLE r (t int REFERENCES t); CREATE VIEW w AS TABLE t
SQL
is(state_of($db, 'INSERT INTO r VALUES (5)'), '23503', '... which hold afterwards');

start_over("$plain; CREATE UNIQUE INDEX a ON t (n); CREATE INDEX b ON t (v)");
is_equal_after(q{DROP INDEX a; UPDATE t SET n = 1 WHERE id < 2000; ALTER INDEX b RENAME TO a;}
	. ' CREATE UNIQUE INDEX c ON t (n, v); INSERT INTO t SELECT generate_series(1001, 3000)',
	'it follows the indexes, and a large transaction before the switch');
is(outcome($db, q{SELECT index_name, is_unique FROM htable_indexes WHERE state = 'valid'}) . '; '
	. value($db, q{SELECT sum(bad) FROM htable_check_table('t')}), 'a,0; c,1; 0', '... which are complete');

start_over(<<'SQL');
CREATE TYPE mood AS ENUM ('good', 'bad'); CREATE DOMAIN feeling AS mood;
CREATE TABLE t (a varchar, m mood, x numeric, f feeling, PRIMARY KEY (x, a, m));
INSERT INTO t SELECT g % 7, 'good', g FROM generate_series(1, 300) g;
INSERT INTO t VALUES (repeat('k', 20000), 'bad', 0)
SQL
stop_before_switch($db, $mover, 't', $call);
is(state_of($db, q{ALTER TYPE mood RENAME VALUE 'good' TO 'fine'}), '0A000', 'a copied enum label is not renamed');
$db->do('UPDATE t SET x = x * 1.0 WHERE x = 3');
is(state_of($db, $call), '22023', 'a key that HBase cannot store is reported');
$db->do('UPDATE t SET x = 3 WHERE x = 3');
is_equal_after(q{UPDATE t SET f = 'bad' WHERE x < 9; DELETE FROM t WHERE x > 290},
	'... and after its repair, the move keeps composite and long keys');

start_over('CREATE TABLE t (k int[] PRIMARY KEY); INSERT INTO t SELECT ARRAY[g] FROM generate_series(1, 300) g');
is_equal_after('UPDATE t SET k = k || 0 WHERE k[1] < 9', 'a small table may have any key');

for ([ 'wide rows', 400, '1600' ], [ 'narrow rows before wide ones', 8200, 'CASE WHEN g > 3100 THEN 150 ELSE 0 END' ])
{
	my ($what, $rows, $hashes) = @$_;
	start_over($plain);
	stop_before_switch($db, $mover, 't', $call);
	$db->do("INSERT INTO t SELECT g, repeat(md5(g::text), $hashes) FROM generate_series(1001, 1000 + $rows) g");
	$mover->do(q{SET temp_file_limit = '16MB'; SET htable_fdw.pending_memory = '1MB'});
	is(state_of($mover, $call) . value($db, 'SELECT count(v) FROM t'), 300 + $rows,
		"waiting changes may exceed temp_file_limit: $what");
	$mover->do('RESET temp_file_limit; RESET htable_fdw.pending_memory');
}

start_over($events);
await_switch($db, $mover, 'p', $call);
$db->do('UPDATE p SET id = id + 500 WHERE id < 9; UPDATE p SET id = 1 WHERE id = 150; CREATE TABLE twin AS TABLE p');
$db->do('COMMIT');
is(result_of($mover) . differences($db, 'p', 'twin'), 'done0', 'it keeps rows that move between partitions');

start_over('CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES t ON DELETE CASCADE);'
	. ' INSERT INTO t SELECT g, nullif(g / 2, 0) FROM generate_series(1, 99) g;'
	. ' CREATE TABLE r (id int PRIMARY KEY, t int REFERENCES t DEFERRABLE)');
$db->do("SELECT htable_move('r', 'hbase', '${name}_r')");
$mover->do(q{SET default_transaction_isolation = serializable; SET htable_fdw.examined_rows_limit = 5});
is_equal_after('DELETE FROM t WHERE id = 5', 'it keeps cascades, and keys to moved tables, under any settings');
$mover->do('RESET default_transaction_isolation; RESET htable_fdw.examined_rows_limit');

# ---- changes that end a move ----

for my $case ([ 'TRUNCATE t', 'truncated' ], [ 'ALTER TABLE t ALTER n TYPE int USING n + 1', 'rewritten' ],
	[ 'ALTER TABLE t ALTER id TYPE text', 'columns' ], [ 'ALTER TABLE t DROP id', 'columns' ],
	[ 'ALTER TABLE t DISABLE TRIGGER ALL; UPDATE t SET n = 0; ALTER TABLE t ENABLE TRIGGER ALL', 'disabled' ])
{
	my ($event, $reason) = @$case;
	start_over("$plain; CREATE INDEX ON t (v)");
	like(move_after($event), qr/^55000 .*$reason.*htable_move_abandon/s, "the move ends: $event");
	is(state_of($db, q{UPDATE t SET v = 'x'}) . value($db, "SELECT obstacle ~ '$reason' FROM htable_moves"), 1,
		'... the application still writes, and the view tells why');
	$db->do(q{CALL htable_move_abandon('t')});
	is(leftovers($db) + hbase_tables($db, $name), 0, '... and abandoning leaves nothing');
}

start_over("$plain; ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, n)");
like(move_after('ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id) INCLUDE (n)'), qr/^55000 .*primary key/s,
	'a shorter key ends the move');

start_over($plain);
like(move_after('ALTER TABLE t ENABLE ROW LEVEL SECURITY'), qr/^0A000 .*row security/s, 'a new obstacle is reported');
$db->do('ALTER TABLE t DISABLE ROW LEVEL SECURITY; DROP TABLE twin');
like(move_after('CREATE VIEW w AS SELECT xmin AS x FROM t'), qr/^0A000 .*system column/s, '... also at the switch');
$t->htool(put($name, 'more', 'd', '_', ''));
$db->do('DROP VIEW w');
like(error_of($db, $call), qr/^(XX001|22P03) /, 'a row that another client has written is found');
$db->do('DROP TABLE t');
is(leftovers($db), 0, 'DROP TABLE ends the move');

start_over($plain);
$db->do(<<'SQL');
CREATE FUNCTION rewrite() RETURNS trigger LANGUAGE plpgsql
	AS 'BEGIN UPDATE s.t SET n = n + 1; PERFORM pg_sleep(0.5); RETURN NULL; END';
INSERT INTO t SELECT generate_series(301, 1200)
SQL
stop_before_switch($db, $mover, 't', $call);
my $copy = value($db, q{SELECT ftrelid::regclass FROM pg_foreign_table});
$db->do("CREATE TRIGGER busy AFTER DELETE ON $copy EXECUTE FUNCTION rewrite(); UPDATE t SET n = 0");
like(error_of($db, $call), qr/^55006 .*faster than its move/, 'the call gives up if its rounds do not shrink');

start_over($plain);
stop_before_switch($db, $mover, 't', $call);
hbase_tables($db, $name, 'drops');
like(error_of($db, $call), qr/^55000 .*does not exist/s, 'the move ends with its HBase table');
$db->do('DROP EXTENSION htable_fdw CASCADE');
is(state_of($db, 'UPDATE t SET n = 0') . leftovers($db), 0, 'DROP EXTENSION leaves an ordinary table');

done_testing();
