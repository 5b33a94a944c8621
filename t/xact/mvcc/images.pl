# images.pl - the option mvcc can be turned on and off, refuses what would bypass it, survives DDL, and keeps its images
# private and only as long as a snapshot needs them.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest qw(messages_of release_is_before);
use HTableUtils qw(outcome plan_of plan_values state_of);
use Test::More;

my $t = HTableTest->begin('images', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum_naptime => 1,
	max_prepared_transactions => 1);
my ($db, $old) = ($pg->db, $pg->session);
$t->make_server($db, 'hbase', truncatable => 'on');

sub move
{
	my ($name, $columns, $rows, $hbase_name) = @_;
	$pg->run("CREATE TABLE $name ($columns); INSERT INTO $name $rows") if $columns;
	return messages_of($db, "SELECT htable_move('$name', 'hbase', '@{[ $t->table($hbase_name // $name) ]}')");
}

# Takes a snapshot, has another session run the statements, and returns the outcome of a query in the snapshot.
sub as_before
{
	my ($query, @statements) = @_;
	$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$pg->run(@statements);
	my $result = outcome($old, $query);
	$old->do('ROLLBACK');
	return $result;
}

# ---- the option ----

my $sum = 'SELECT sum(n) FROM item';
my $add = 'UPDATE item SET n = n + 1';
my ($on, $off) = map {"ALTER SERVER hbase OPTIONS (SET mvcc '$_')"} qw(on off);
my $too_old = 'SQLSTATE 40001';
unlike(move('item', 'id int PRIMARY KEY, n int', 'SELECT g, 0 FROM generate_series(1, 10) g'), qr/mvcc/,
	'a move does not name the option');
is(as_before($sum, $add), 0, '... since a snapshot is kept by default');
$pg->run($off =~ s/SET //r);
is(as_before($sum, $add), 20, "with the server's option off, a snapshot sees later changes");
is(as_before($sum, q{ALTER FOREIGN TABLE item OPTIONS (mvcc 'on')}), $too_old,
	"the table's option turns it on, and an older snapshot is refused");
is(as_before($sum, $add), 20, '... while a newer one is kept');
$pg->run('ALTER FOREIGN TABLE item OPTIONS (DROP mvcc)');
is(as_before($sum, $on), $too_old, "so it is with the server's option");
is(as_before($sum, $off, $add, $on), $too_old, 'a time without the option fails an older snapshot');
is(as_before($sum, map {"ALTER FOREIGN TABLE item OPTIONS ($_)"} q{row_ttl '1000'}, 'DROP row_ttl'), $too_old,
	'... also if expiring rows were the reason');
is(as_before($sum, $add, q{SELECT htable_move_back('item')},
	"SELECT htable_move('item', 'hbase', '@{[ $t->table('again') ]}')", $add), $too_old, '... and so does a new move');
is(outcome($old, "BEGIN ISOLATION LEVEL REPEATABLE READ; $sum"), 60, 'the repeated transaction succeeds');
$old->do('ROLLBACK');
$old->do('BEGIN; SELECT 1');
move('other', 'id int PRIMARY KEY, n int', 'VALUES (1, 1)');
is(outcome($old, 'TABLE other'), '1,1', 'READ COMMITTED reads a table that was moved since it began');
$old->do('ROLLBACK');

# Only a table without a write_mode of its own follows the server's.
my ($through, $back) = map {"ALTER SERVER hbase OPTIONS ($_)"} q{write_mode 'through'}, 'DROP write_mode';
is(as_before('TABLE other', $through, 'UPDATE other SET n = 2', $back), '1,1',
	"a moved table keeps its snapshots whatever the server's write_mode is");
$pg->run('ALTER FOREIGN TABLE other OPTIONS (DROP write_mode)');
is(as_before('TABLE other', $through, 'UPDATE other SET n = 1', $back), $too_old,
	'a time in mode "through" fails an older snapshot');
for my $case ([ $through, 'TABLE other' ], [ $back, 'UPDATE other SET n = 1' ])
{
	my ($change, $use) = @$case;
	$old->do("BEGIN; $use");
	like($pg->refusal("SET LOCAL lock_timeout = 50; $change"), qr/^55P03/, "$change waits for $use");
	is($pg->refusal(q{SET LOCAL lock_timeout = '20s'; ALTER SERVER hbase OPTIONS (SET truncatable 'on')}), 'no error',
		'... and the change of another option does not');
	$old->do('ROLLBACK');
	$pg->run($change);
}

my $declare = sub {
	my ($name, $options) = @_;
	return "CREATE FOREIGN TABLE $name (id int OPTIONS (column ':key'), cell bytea OPTIONS (column 'd:_')) SERVER hbase"
		. " OPTIONS (table_name '@{[ $t->table('again') ]}', encoding 'postgres', $options)";
};
$pg->run($declare->('cells', q{write_mode 'transaction'}));
like($pg->refusal(q{ALTER FOREIGN TABLE cells OPTIONS (mvcc 'on')}), qr/^22023 .*exclusive/s,
	'a shared table cannot have the option');
like($pg->refusal(q{ALTER FOREIGN TABLE other OPTIONS (ADD mvcc 'on', DROP exclusive)}), qr/^22023 .*exclusive/s,
	'... nor become shared with it');

for my $table (qw(item cells))
{
	$pg->run($off);
	$old->do("BEGIN; DELETE FROM $table WHERE id = 1");
	like($pg->refusal("SET LOCAL lock_timeout = 50; $on"), qr/^55P03/, "turning it on waits for a writer of $table");
	$old->do('ROLLBACK');
	$pg->run($on);
}
$old->do("BEGIN; $sum");
like($pg->refusal("SET LOCAL lock_timeout = 50; $off"), qr/^55P03/, 'turning it off waits for readers');
$old->do('ROLLBACK');

# ---- other ways to write ----

for my $mode (qw(through bulk))
{
	like($pg->refusal("SET LOCAL htable_fdw.write_mode = $mode; INSERT INTO $_ VALUES (99)"),
		qr/^0A000 .*"$mode".*"mvcc".*HINT: +Use write mode "transaction"/s, "mode $mode is refused for $_")
		for qw(item cells);
}
is(as_before($sum, 'DELETE FROM cells WHERE id = 1'), 60, 'a write through another declaration leaves images');
$pg->run('CREATE ROLE alice LOGIN BYPASSRLS', 'CREATE USER MAPPING FOR alice SERVER hbase',
	'GRANT ALL ON htable_undo TO alice', 'GRANT pg_read_all_data TO alice', 'ALTER TABLE item OWNER TO alice');
like(messages_of($db, 'DELETE FROM cells WHERE id = 2'), qr/^WARNING: +older snapshots of foreign table "item"/,
	'... or warns, if that has another owner');
$pg->run('ALTER TABLE item OWNER TO postgres');
is(as_before('TABLE other', 'UPDATE other SET n = 2', 'TRUNCATE other', 'INSERT INTO other VALUES (1, 3), (2, 4)'), '',
	'after TRUNCATE, an older snapshot sees an empty table');

$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$pg->run('UPDATE other SET n = 5');
$old->do(q{SELECT htable_move_back('other'); COMMIT});
is(outcome($db, 'TABLE other'), '1,5; 2,5', 'moving back takes the current rows, whatever the snapshot');

# ---- DDL ----

move('doc', 'id text PRIMARY KEY, tag text, body jsonb', q{VALUES ('a', 'x', '1'), ('b', 'y', '2')});
$pg->run('ALTER TABLE doc ADD n int', q{UPDATE pg_class SET reltuples = 1e6 WHERE relname = 'doc'},
	q{ALTER FOREIGN TABLE doc OPTIONS (use_remote_estimate 'off')});
is(as_before('SELECT id, n FROM doc', 'UPDATE doc SET n = 1', 'ALTER TABLE doc ALTER n SET NOT NULL'), 'a,NULL; b,NULL',
	'a later NOT NULL hides no row');
is(as_before('SELECT id, m FROM doc', 'UPDATE doc SET n = 2', 'ALTER TABLE doc ADD m int NOT NULL DEFAULT 7'),
	'a,7; b,7', 'a later column has its default');
is(as_before('SELECT m FROM doc', 'UPDATE doc SET m = 8',
	'ALTER TABLE doc ALTER m DROP NOT NULL, ALTER n DROP NOT NULL'),
	'SQLSTATE 40001', 'a declaration that fits only the current rows fails the query');
is(as_before('SELECT n FROM doc', 'UPDATE doc SET n = NULL', 'ALTER TABLE doc ALTER n TYPE real'), 'SQLSTATE 40001',
	'... as does such a type');
$pg->run('ALTER TABLE doc ADD z int DEFAULT 7');
is(as_before('SELECT z FROM doc', 'UPDATE doc SET z = z', 'ALTER FOREIGN TABLE doc ALTER z OPTIONS (DROP missing)'),
	'SQLSTATE 40001', '... or such options');
is(as_before('ALTER TABLE doc ALTER z TYPE real; SELECT z FROM doc', 'UPDATE doc SET z = NULL'), 'SQLSTATE 40001',
	"... also if the snapshot's own transaction declares them");
$pg->run('UPDATE doc SET z = 1');
is(as_before('SELECT z FROM doc', 'UPDATE doc SET z = NULL', $off, 'ALTER TABLE doc ALTER z TYPE real', $on,
	'ALTER TABLE doc ADD y int'), 'SQLSTATE 40001', '... or if the option was off meanwhile');
is(as_before('SELECT max(y) FROM doc', 'UPDATE doc SET y = 1',
	q{ALTER FOREIGN TABLE doc OPTIONS (on_bad_value 'error')}), 'NULL', '... but other options do not');
$pg->run('ALTER TABLE doc DROP z', 'ALTER TABLE doc ADD z int', 'UPDATE doc SET z = 1', <<'SQL');
CREATE FUNCTION late() RETURNS text STABLE LANGUAGE plpgsql
	AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN (SELECT max(z) FROM doc); END'; SELECT pg_advisory_lock(1)
SQL
$old->do('SELECT late()', { pg_async => PG_ASYNC });
eventually(sub { $pg->value("SELECT pg_blocking_pids($old->{pg_pid}) <> '{}'") });
$pg->run('UPDATE doc SET z = NULL', 'ALTER TABLE doc ALTER z TYPE real', 'SELECT pg_advisory_unlock(1)');
is(eval { $old->pg_result; 'no error' } // $old->state, '40001', 'a statement in READ COMMITTED can fail likewise');
my $by_tag = q{SELECT id FROM doc WHERE tag = 'x'};
is(as_before($by_tag, q{UPDATE doc SET tag = 'z'}, 'CREATE INDEX ON doc (tag)'), 'a', 'a later index misses no row');

# ---- sizes ----

my $random = q{(SELECT string_agg(md5(g::text), '') FROM generate_series(1, %d) g)};
my ($long, $large) = map { sprintf $random, $_ } 100, 5000;
$pg->run("UPDATE doc SET tag = $long, body = to_jsonb($large) WHERE id = 'a'");
my $by_long_tag = "SELECT id, body = to_jsonb($large) FROM doc WHERE tag = $long";
like(plan_of($db, $by_long_tag), qr/found by index/, 'an index serves a long value');
is(as_before($by_long_tag, q{DELETE FROM doc WHERE id = 'a'}, 'VACUUM FULL htable_undo'), 'a,1',
	'... also for a deleted row with a large document');
is(as_before('SELECT length(id) FROM doc', q{INSERT INTO doc (id) VALUES (repeat('k', 8000))}), 1,
	'a long key works if it compresses');
like($pg->refusal("INSERT INTO doc (id) VALUES ($long)"), qr/^54000 .*option "mvcc"/s, '... and is otherwise refused');

# A walk through the versions of a hot row would visit a buffer for each.
sub buffers_of { return (plan_of($old, $_[0], q{ANALYZE, BUFFERS}) =~ /shared hit=(\d+)/)[0] }
my $before = $pg->value('SELECT n FROM item WHERE id = 5');
my $bump = sub { $pg->run('UPDATE item SET n = n + 1 WHERE id = 5') for 1 .. 1000 };
my $older = $pg->session;
$older->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$bump->();
$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$bump->();
$pg->run('BEGIN; UPDATE item SET n = 0 WHERE id = 6; COMMIT');
for my $query ('SELECT n FROM item WHERE id = 5', 'SELECT n FROM item WHERE id <= 5 ORDER BY id DESC LIMIT 1')
{
	is(join(' ', map { outcome($_, $query) - $before } $older, $old, $db), '0 1000 2000',
		'each snapshot finds its own version of a hot row');
	cmp_ok(buffers_of($query), '<', 100, '... without visiting all others');
}
is((plan_values(plan_of($old, $sum), 'Merged Images'))[0], 2, 'EXPLAIN ANALYZE counts the merged images');
unlike(plan_of($db, $sum), qr/Merged Images/, '... of which a new snapshot has none');
$_->do('ROLLBACK') for $old, $older;

SKIP:
{
	skip 'HBase lacks the endpoint', 2 if release_is_before('2.5');
	$pg->run("SELECT htable_set_endpoint('hbase', '@{[ $t->table('again') ]}', 'aggregate')");
	$_->do('SET cpu_tuple_cost = 10000') for $db, $old;
	like(plan_of($db, 'SELECT count(*) FROM item'), qr/Computed by: HBase/, 'HBase counts unchanged rows');
	is(as_before('SELECT count(*) FROM item', 'INSERT INTO item VALUES (1, 0)'), 8, '... but not changed ones');
}

# ---- privacy, the view and VACUUM ----

# The rewrite above has left TOAST chunks of deleted rows, as it does in any table.
$pg->run('VACUUM FULL htable_undo');
$old->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$pg->run("INSERT INTO doc (id, body) VALUES ('c', to_jsonb($large))", q{DELETE FROM doc WHERE id = 'c'});
$pg->run('INSERT INTO item SELECT g, 0 FROM generate_series(100, 5000) g', 'SELECT pg_stat_force_next_flush()');
my $alice = $pg->session('app', 'alice');
my $toast = $pg->value(q{SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'htable_undo'});
is(join(' ', map { $alice->do("TABLE $_") + 0 } 'htable_undo', $toast), '0 0', 'no query sees an image');
is(state_of($alice, $_), '42501', "no role may run $_") for 'TRUNCATE htable_undo', 'DELETE FROM htable_undo',
	q{INSERT INTO htable_undo VALUES (1, '', 1, '1', 1, true, '')};
my $is_held = "SELECT images > 4900 AND bytes > 300000"
	. " AND pid = $old->{pg_pid} AND xact_start < now() FROM htable_mvcc";
$pg->run('VACUUM htable_undo');
ok(eventually(sub { $pg->value($is_held) }), 'the view shows the images, and the session that holds them');
$old->do(q{SELECT pg_current_xact_id(); PREPARE TRANSACTION 'p'});
ok(eventually(sub { $pg->value(q{SELECT prepared_gid = 'p' FROM htable_mvcc}) }), '... or the prepared transaction');
$pg->run(q{ROLLBACK PREPARED 'p'});
ok(eventually(sub { $pg->value('SELECT images = 0 AND last_autovacuum IS NOT NULL FROM htable_mvcc') }),
	'autovacuum then removes them');

$pg->finish;
done_testing();
