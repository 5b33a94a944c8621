# own_indexes.pl - CREATE INDEX and UNIQUE keep their format, wait as local ones do, and cannot be bypassed.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of value);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(messages_of put wait_for);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('own_indexes');
my ($db, $other) = map { $t->connect } 1, 2;
my ($name, $small) = map { $t->table($_) } qw(t small);
my $copy_name = 'tap_own_indexes_copy';
$t->htool("create\t$small\tc");
$_->do(q{SET client_min_messages = warning}) for $db, $other;

sub table_of { return value($db, "SELECT table_name FROM htable_indexes WHERE index_name = '$_[0]'") }
sub entries { my ($index) = @_; return join ' ', map { (split /\t/)[0] } $t->htool("dump\t" . table_of($index)) }
sub leftovers { return value($db, q{SELECT count(*) FROM htable_indexes WHERE state = 'unused'}) }
sub violations { return value($db, q{SELECT sum(bad) FROM htable_check_table('small')}) }

# Returns the rows that a statement reads from this database's server.
sub rows_read
{
	my ($sql) = @_;
	my $sum = "SELECT sum(rows_read) FROM htable_stat_servers WHERE server_name = 'hbase'";
	my $before = value($db, $sum);
	$db->do($sql);
	return value($db, $sum) - $before;
}

# Restores the dump of a foreign table into a new database, which replaces any earlier copy.  Returns a session there.
sub restore_copy
{
	my ($dump) = @_;
	$t->{guard}->do("DROP DATABASE IF EXISTS $copy_name WITH (FORCE)");
	$t->{guard}->do("CREATE DATABASE $copy_name TEMPLATE template0");
	my $copy = $t->connect(database => $copy_name);
	HTableTest::create_extension($copy);
	$t->make_server($copy, 'hbase');
	$copy->do("$dump; RESET search_path");
	return $copy;
}

# Begins a statement in the other session, and returns once that waits for a lock.
sub begin_waiting
{
	my ($sql) = @_;
	$other->do($sql, { pg_async => PG_ASYNC });
	return wait_for(60, sub { value($db, "SELECT cardinality(pg_blocking_pids($other->{pg_pid}))") })
		|| die "$sql does not wait\n";
}
sub awaited_state { return eval { $other->pg_result; 1 } ? '' : $other->state }

# ---- the stored format ----

my $options = "SERVER hbase OPTIONS (table_name '$small', family 'c', key 'k', row_marker 'c:_', exclusive 'on',"
	. q{ write_mode 'transaction', truncatable 'on'};
my $columns = q{(k text, a int, b text, at bigint OPTIONS (column ':timestamp'))};
my $pinned = "$small.index_0000002a84004e86";
$db->do("CREATE FOREIGN TABLE small $columns $options, indexes 'index_definitions', index_definitions"
	. sprintf q< '{"format": 1, "indexes": [{"name": "ab", "id": "%s", "columns": ["a", "b"]}]}')>,
	substr $pinned, -16);
is(state_of($db, q{INSERT INTO small VALUES ('x')}), '55000', 'no row is written while its index is missing');
$t->htool("create\t$pinned\ti");
$db->do(q{INSERT INTO small VALUES ('r1', 1, 'x'), ('r2', -1, NULL), ('r3', NULL, '')});
my $format = '\x01\x7F\xFF\xFF\xFF\x02r2 \x01\x80\x00\x00\x01\x01x\x00r1 \x02\x01\x00r3';
is(entries('ab'), $format, 'format 1 keeps its definition, checksum and entries');
$db->do('REINDEX INDEX ab');
is(entries('ab'), $format, 'a build writes the same entries');
is(scalar(() = $t->htool("dump\t$pinned")), 3, 'a table that the extension has not created is not dropped');
$t->htool("drop\t$pinned");

$db->do(q{DELETE FROM small WHERE k <> 'r1'; UPDATE small SET k = 'r4', b = 'y'});
$db->do(q{ALTER TABLE small OPTIONS (insert_mode 'upsert'); INSERT INTO small (k, a) VALUES ('r4', 2)});
is(entries('ab'), '\x01\x80\x00\x00\x02\x01y\x00r4', 'DELETE, key changes and partial upserts leave no old entries');
$t->htool(put($small, 'r5', 'c', '_', 'x'));
is(violations(), 1, 'htable_check_table finds a missing entry, even that of NULLs');
$db->do('REINDEX INDEX CONCURRENTLY ab');
is(violations() . leftovers(), '00', 'REINDEX repairs it, and drops the old table');
$db->do('TRUNCATE small');
is(entries('ab'), '', 'TRUNCATE empties the index');

# ---- refusals ----

for (   q{ALTER TABLE small OPTIONS (DROP exclusive)}, q{ALTER TABLE small OPTIONS (DROP index_definitions)},
	q{ALTER TABLE small OPTIONS (SET write_mode 'through')}, q{ALTER TABLE small OPTIONS (SET table_name 'x')},
	q{ALTER TABLE small OPTIONS (row_ttl '1h')}, q{ALTER TABLE small ADD ttl bigint OPTIONS (column ':ttl')},
	q{ALTER FOREIGN TABLE small ALTER a TYPE text}, q{ALTER FOREIGN TABLE small ALTER b OPTIONS (missing 'x')},
	q{ALTER TABLE small ADD cells jsonb OPTIONS (column 'c:')}, "CREATE FOREIGN TABLE second $columns $options)",
	qq{SELECT htable_alter_family('hbase', '$small', 'alter', 'c', '{"TTL": 60}')},
	q{INSERT INTO small VALUES ('x', 1, 'x', 5)},
	map({"SET LOCAL htable_fdw.write_mode = '$_'; INSERT INTO small VALUES ('x')"} qw(through bulk)),
	q{DROP INDEX ab; SET LOCAL htable_fdw.write_mode = 'through'; INSERT INTO small VALUES ('x')},
	map({"CREATE INDEX ON small $_"} '(lower(b))', 'USING brin (a)', '(at)'),
	'CREATE UNIQUE INDEX ON small (a) NULLS NOT DISTINCT',
	'ALTER TABLE small ADD UNIQUE (a) DEFERRABLE', 'ALTER TABLE small ADD i interval UNIQUE')
{
	is(state_of($db, $_) . ($db->errstr =~ /DETAIL.*HINT/s ? '' : ' without a remedy'), '0A000', "refused: $_");
}
is(state_of($db, q{INSERT INTO small VALUES ('x', 1, repeat('x', 9000))}), '54000', 'an entry has a maximum size');
$db->do('DROP INDEX ab');
$db->do('BEGIN; CREATE INDEX ON small (a); ROLLBACK');
is(outcome($db, 'SELECT state FROM htable_indexes'), 'unused', 'the view shows what ROLLBACK leaves');
$db->do('DROP FOREIGN TABLE small');

# ---- moves and costs ----

$db->do(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, u text NOT NULL UNIQUE, a int, n int DEFAULT 0);
CREATE INDEX by_a ON t (a DESC, u text_pattern_ops) INCLUDE (n) WITH (fillfactor = 70) WHERE n >= 0 AND u <> 'n';
COMMENT ON INDEX by_a IS 'by a'; COMMENT ON CONSTRAINT t_u_key ON t IS 'by u';
ALTER TABLE t CLUSTER ON t_u_key, REPLICA IDENTITY USING INDEX t_u_key;
INSERT INTO t SELECT i, 'u' || i, i / 10 FROM generate_series(1, 5000) i
SQL
my $before = dump_of($t, '--schema-only');
$db->do("SELECT htable_move('t', 'hbase', '$name')");
my $dump = join '', @{ dump_of($t, '--table=t') };
$other->do("DROP FOREIGN TABLE t; $dump; RESET ALL");
my $copy = restore_copy($dump);
like(messages_of($copy, 'DROP INDEX by_a'), qr/WARNING.*left in place/, 'a copy warns of an old table');
$copy->do('CREATE INDEX by_n ON t (n)');
my $is_listed = q{SELECT count(*) FROM htable_list_tables('hbase') WHERE table_name = }
	. value($copy, q{SELECT quote_literal(table_name) FROM htable_indexes WHERE index_name = 'by_n'});
$copy->disconnect;
$copy = restore_copy(join '', @{ dump_of({ database => $copy_name }, '--table=t') });
is(value($copy, $is_listed), 1, 'an index table outlives its database');
$copy->do('DROP INDEX by_n');
is(value($copy, $is_listed), 0, 'a restored database drops the index table of a dropped one');
$copy->disconnect;
$t->{guard}->do("DROP DATABASE $copy_name WITH (FORCE)");
is(state_of($db, 'UPDATE t SET a = -1 WHERE id = 1'), '', 'DROP INDEX in a copy of the database spares the original');
like(messages_of($db, 'CREATE TEMP TABLE alike (LIKE t INCLUDING ALL)'), qr/WARNING.*cannot copy/,
	'LIKE warns of the indexes');
like(plan_of($db, 'SELECT * FROM t WHERE a = 7'), qr/found by index by_a(?!.*Not Used)/s, 'a restored index is used');
cmp_ok(rows_read('SELECT * FROM t WHERE a = 8'), '<=', 50, 'a search for ten rows examines at most 50');
cmp_ok(rows_read(q{DO $$ BEGIN FOR i IN 1 .. 100 LOOP UPDATE t SET u = 'v' || i WHERE u = 'u' || i;
	END LOOP; END $$}), '<=', 1000, 'a loop of searches and updates is linear');
cmp_ok(rpcs_of($db, q{INSERT INTO t SELECT i, 'u' || i FROM generate_series(4900, 5100) i
	ON CONFLICT (u) DO UPDATE SET n = 1}, server => 'hbase', reset => 'DELETE FROM t WHERE id > 5000', enough => 30),
	'<=', 30, 'ON CONFLICT looks its rows up in batches');

# ---- UNIQUE ----

is(state_of($db, q{INSERT INTO t VALUES (0, 'v1')}), '23505', 'a duplicate is refused');
is( join('|', map { $db->pg_error_field($_) } qw(primary detail schema table constraint)),
	'duplicate key value violates unique constraint "t_u_key"|Key (u)=(v1) already exists.|public|t|t_u_key',
	'with the message and fields of a local table');
is(state_of($db, q{INSERT INTO t VALUES (0, 'x'), (-1, 'x') ON CONFLICT (u) DO UPDATE SET n = 1}), '21000',
	'DO UPDATE cannot affect a row twice');
is(state_of($db, 'CREATE UNIQUE INDEX ON t (a)') . leftovers(), '235050', 'duplicates stop a build before it writes');
for (   [ q{INSERT INTO t VALUES (-1, 'w')}, 'COMMIT', q{(-2, 'w')}, '23505' ],
	[ q{INSERT INTO t VALUES (-3, 'x')}, 'ROLLBACK', q{(-4, 'x')}, '' ],
	[ 'DELETE FROM t WHERE id = -1', 'COMMIT', q{(-5, 'w')}, '' ],
	[ q{UPDATE t SET u = 'y' WHERE id = -5}, 'ROLLBACK', q{(-6, 'w')}, '23505' ],
	[   'UPDATE t SET n = 1 WHERE id = -5', 'DELETE FROM t WHERE id = -5; COMMIT',
		q{(-7, 'w') ON CONFLICT (u) DO UPDATE SET n = 2}, '' ])
{
	my ($first, $end, $second, $expected) = @$_;
	$db->do("BEGIN; $first");
	begin_waiting("INSERT INTO t VALUES $second");
	$db->do($end);
	is(awaited_state(), $expected, "$second waits for $first; $end");
}
$_->do('SET htable_fdw.shared_row_locks = 0') for $db, $other;
for my $order ([ $db, $other, 20_000 ], [ $other, $db, 30_000 ])
{
	my ($winner, $loser, $from) = @$order;
	$db->do("BEGIN; INSERT INTO t SELECT i, i FROM generate_series($from, $from + 6000) i");
	$other->do("BEGIN; INSERT INTO t VALUES (-$from, $from + 6000)");
	$winner->do('COMMIT');
	is(state_of($loser, 'COMMIT'), '23505', 'beyond the limit of locks, the second COMMIT finds the duplicate');
}

# ---- CONCURRENTLY ----

$db->do('BEGIN; UPDATE t SET n = 77 WHERE id = 1');
begin_waiting('CREATE INDEX CONCURRENTLY by_n ON t (n)');
my $writer = $t->connect;
is(state_of($writer, q{SET lock_timeout = '20s'; UPDATE t SET n = 77 WHERE id = 2}), '', 'a build blocks no writer');
is(value($writer, "SELECT phase FROM pg_stat_progress_create_index WHERE pid = $other->{pg_pid}"),
	'waiting for writers before build', 'it shows its progress');
$db->do('COMMIT');
is(awaited_state() . scalar(() = entries('by_n') =~ /(?:^| )\\x01\\x80\\x00\\x00M/g), 2, 'it indexes both writes');
$db->do('BEGIN; SELECT FROM t LIMIT 0');
begin_waiting('DROP INDEX CONCURRENTLY by_n');
$db->do("SELECT pg_cancel_backend($other->{pg_pid})");
is(awaited_state(), '57014', 'a concurrent command can be canceled');
$db->do('COMMIT');
unlike(plan_of($db, 'SELECT * FROM t WHERE n = 77'), qr/found by index/, 'an invalid index is not read');

$db->do('DROP INDEX by_n; ALTER TABLE t RENAME n TO "N n"');
$db->do(q{SELECT htable_move_back('t'); ALTER TABLE t RENAME "N n" TO n});
is_deeply(dump_of($t, '--schema-only'), $before, 'htable_move_back restores the definitions');

# ---- partitions ----

$db->do(<<'SQL');
CREATE TYPE mood AS ENUM ('good', 'bad');
CREATE TABLE p (id int, k int, e text, m mood, PRIMARY KEY (id, k), UNIQUE (e, k)) PARTITION BY LIST (k);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
CREATE INDEX by_mood ON p1 (m) WHERE m = 'bad'
SQL
$t->htool("drop\t$small");
$db->do("SELECT htable_move('p1', 'hbase', '$small')");
is(state_of($db, q{COPY p FROM PROGRAM 'echo 1,1,a,bad; echo 2,1,a,bad' CSV}), '23505',
	'a partition keeps the unique constraints of its parent, and COPY obeys them');
$db->do(q{ALTER TYPE mood RENAME VALUE 'bad' TO 'poor'});
$db->do(q{SELECT htable_move_back('p1')});
like(value($db, q{SELECT pg_get_indexdef('by_mood'::regclass)}), qr/WHERE \(m = 'poor'::mood\)/,
	'a WHERE clause follows a renamed label');
$db->do('DROP TABLE p');

$_->disconnect for $db, $other, $writer;
done_testing();
