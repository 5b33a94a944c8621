# upgrades.pl - an application's migrations find unbuilt indexes, keep built ones, and are refused with the reason.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(hbase_tables);
use HTableMove qw(value);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('upgrades');
my $db = $t->connect;
my $name = $t->table('t');
$db->do(q{SET client_min_messages = warning; SET timezone = 'UTC'; CREATE SCHEMA twin});

sub error_of { return state_of($db, $_[0]) . ' ' . ($db->errstr // '') }
sub both { return map { state_of($db, "SET LOCAL search_path = $_; $_[0]") } qw(twin public) }

sub indexes
{
	my ($schema) = @_;
	return outcome($db,
		"SELECT replace(indexdef, '$schema.', '') FROM pg_indexes WHERE schemaname = '$schema' AND tablename = 't'");
}

# ---- unbuilt indexes ----

both(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, tags text[], doc jsonb, "A b" text, words tsvector, at timestamp);
CREATE INDEX ON t USING gin (tags) WITH (fastupdate = off);
CREATE INDEX ON t USING gist (words tsvector_ops (siglen = 64));
CREATE INDEX ON t (at);
INSERT INTO t SELECT g, '{a}', '{}', g, '', '2020-01-01'::date + g FROM generate_series(1, 2000) g
SQL
# Under Valgrind, the switch of a concurrent move misses its deadline.
my $move = ($ENV{HTABLE_VALGRIND} ? 'SELECT htable_move' : 'CALL htable_move_concurrently') . "('t', 'hbase', '$name')";
my ($consent) = error_of($move) =~ /^0A000 .*HINT: .*?(ALTER SERVER [^;]*);/s;
is(state_of($db, "$consent"), '', "the move's refusal gives the statement that consents");
is(scalar(() = messages_of($db, $move) =~ /WARNING: +index .* only a definition/g), 2, '... and then it warns');
is(hbase_tables($db, $name), 2, 'an unbuilt index has no HBase table');
is(outcome($db, q{SELECT index_name, table_name FROM htable_indexes WHERE state = 'unbuilt'}),
	't_tags_idx,NULL; t_words_idx,NULL', 'the view shows it');

for my $sql (map({"CREATE INDEX $_"} 'ON t (lower("A b") DESC, (doc -> 0), (id + 1), id) WHERE id > 0',
	'ON t USING gin (doc jsonb_path_ops)', 'ON t (doc) INCLUDE (id)', 'ON t USING brin (at)', 'gone ON t ((id / 2))',
	'IF NOT EXISTS gone ON t ((id / 3))', 'ON t USING gin (id)', 'ON t USING gin (doc int4_ops)', 'ON t (random())',
	'ON t USING gin (tags DESC)', 'ON t USING hash (doc, id)', 'ON t USING gist (words tsvector_ops (siglen = 0))',
	'ON t USING gin (tags) WITH (fillfactor = 50)', 'ON t USING gin (absent)', 'ON t ((id + 1), xmin)'),
	'ALTER TABLE t ALTER doc TYPE json', 'ALTER TABLE IF EXISTS absent ALTER c TYPE bigint',
	'ALTER INDEX gone RENAME TO going', 'REINDEX TABLE t', 'DROP INDEX going', 'DROP INDEX going',
	'ALTER TABLE t RENAME "A b" TO b', 'ALTER TABLE t DROP tags', 'UPDATE t SET b = 0 WHERE id = 1')
{
	my ($expected, $found) = both($sql);
	is($found, $expected, "as on a local table: $sql");
}
is(state_of($db, "CREATE INDEX CONCURRENTLY by_b ON $_.t (upper(b))"), '', "CONCURRENTLY works in $_")
	for qw(twin public);
is(state_of($db, 'CREATE UNIQUE INDEX ON t (doc)'), '0A000', 'a unique index is never unbuilt');
$db->do(q{ALTER SERVER hbase OPTIONS (SET unbuilt_indexes 'off')});
like(error_of('CREATE INDEX ON t (md5(b))'), qr/^0A000 .*OPTIONS \(SET unbuilt_indexes 'on'\)/s,
	'without consent, a new one is refused');

# ---- types ----

my $id_of_index = q{SELECT table_name FROM htable_indexes WHERE state = 'valid'};
my $before = value($db, $id_of_index);
my $retype = 'ALTER TABLE t ALTER at TYPE timestamptz';
$db->do($_) for 'BEGIN', $retype, 'ROLLBACK';
is(value($db, $id_of_index), $before, 'ROLLBACK of a type change keeps the index');
is(state_of($db, "SET LOCAL timezone = 'Asia/Jakarta'; $retype"), '0A000', 'a change of the values is refused');
$db->do(q{SELECT htable_add_parent('t')});
is(join('', both("UPDATE t SET at = '2020-01-05' WHERE id = 9; $retype")), '', 'a change that keeps them is not');
is(outcome($db, q{SELECT id FROM t WHERE at = '2020-01-05'}), '4; 9', '... and the index finds all rows');
like(plan_of($db, q{SELECT id FROM t WHERE at = '2020-01-05'}), qr/found by index t_at_idx(?!.*Not Used)/s,
	'... itself');

# ---- the key of a parent ----

like(error_of('ALTER TABLE t ALTER id TYPE bigint'), qr/^0A000 .*column "id".*htable_remove_parent/s,
	"a parent's key keeps its type, for a reason that the error gives");
like(messages_of($db, 'ALTER TABLE t DROP CONSTRAINT t_pkey'), qr/WARNING.*stays unique/, 'dropping it warns');
like(error_of('ALTER TABLE t ADD PRIMARY KEY (id, b)'), qr/^42809 .*row key/s, 'another key is refused');
is(state_of($db, 'ALTER TABLE t ADD PRIMARY KEY (id) DEFERRABLE'), '42809', '... and so is a deferrable one');
is(state_of($db, 'ALTER TABLE t ADD PRIMARY KEY (id)'), '', 'the same key can be added again');
$db->do(q{SELECT htable_remove_parent('t'); SELECT htable_move_back('t')});
is(indexes('public'), indexes('twin'), 'a move back gives the indexes of the local twin, with their names');

# ---- defaults ----

hbase_tables($db, $name, 'drops');
$db->do("CREATE TYPE mood AS ENUM ('good', 'bad'); CREATE TABLE d (id int PRIMARY KEY); INSERT INTO d VALUES (1), (2);"
	. " SELECT htable_move('d', 'hbase', '$name')");
is(state_of($db, "ALTER TABLE d ADD c $_ DEFAULT 'x'"), '0A000', "a value of $_ could be taken for NULL")
	for 'bytea', '"char"';
$db->do(q{ALTER TABLE d ADD m mood DEFAULT 'bad'; UPDATE d SET m = NULL WHERE id = 1});
my $rename = q{ALTER TYPE mood RENAME VALUE 'bad' TO 'poor'};
my ($remedy) = error_of($rename) =~ /Then run (ALTER [^.]*)\./;
$db->do(q{UPDATE d SET m = 'good' WHERE m = 'bad'});
is(state_of($db, "$remedy; $rename") . outcome($db, 'TABLE d'), '1,NULL; 2,good', "the hint frees a default's label");
$db->do(q{ALTER TABLE d ADD n int NOT NULL DEFAULT 1; CREATE INDEX ON d (n)});
is(state_of($db, 'ALTER TABLE d ALTER n DROP NOT NULL'), '55000', 'an indexed column keeps its form of NULL');
$db->do(q{ALTER TABLE d ADD v varchar(5) DEFAULT 'a   '; CREATE INDEX ON d (v)});
is(state_of($db, 'ALTER TABLE d ALTER v TYPE varchar(2)'), '0A000', 'a shorter type cannot cut an indexed default');
is(state_of($db, 'ALTER TABLE d ALTER v TYPE varchar(4)'), '', '... but may keep it');
$db->do(<<'SQL');
DROP INDEX d_n_idx, d_v_idx; ALTER SERVER hbase OPTIONS (SET unbuilt_indexes 'on'); CREATE INDEX ON d (lower(v));
ALTER FOREIGN TABLE d OPTIONS (DROP exclusive); REINDEX TABLE d
SQL
unlike(value($db, 'SELECT ftoptions FROM pg_foreign_table'), qr/exclusive/, 'REINDEX does not make a table exclusive');
is(state_of($db, 'BEGIN; ALTER TABLE d OWNER TO pg_monitor; CREATE USER MAPPING FOR pg_monitor SERVER hbase;'
	. ' SET LOCAL ROLE pg_monitor; ALTER TABLE d ALTER v TYPE varchar(9)'), '',
	'a longer type needs no CREATE privilege');
$db->do('ROLLBACK');

done_testing();
