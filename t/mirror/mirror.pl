# mirror.pl - a local table follows a foreign one, whatever is done to either of them.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put release_is_before);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('mirror');
my $pg = HTableNode->new('follows');
my $table = $t->table('source');
$t->htool("create\t$table\ta,VERSIONS=3;b\tk5");
$t->make_server($pg->db, $_) for qw(hbase another);

my $key = q{k text OPTIONS (column ':key')};
my $columns = "$key, n int, s text, m jsonb OPTIONS (column 'b:')";

sub declaration
{
	my ($name, $of, $options) = @_;
	return "CREATE FOREIGN TABLE $name ($of) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'a', insert_mode 'upsert'" . ($options ? ", $options)" : ')');
}

$pg->run(declaration('f', $columns, "truncatable 'on'"),
	"INSERT INTO f SELECT 'k' || i, i, 'first' FROM generate_series(1, 12000) AS i", 'CREATE ROLE keeper',
	'CREATE ROLE stranger', 'GRANT CREATE ON SCHEMA public TO keeper', 'CREATE USER MAPPING FOR PUBLIC SERVER hbase');

# ---- refusals ----

my $plain = $t->connect;
$plain->do(declaration('f', $columns));
is(state_of($plain, "SELECT htable_mirror('f', 'l')"), '55000', 'a server that is not set up for mirrors refuses them');
is($plain->selectrow_array('SELECT count(*) FROM htable_mirrors'), 0, '... and shows none');

for (
	[ 'versions', declaration('x', "$key, t bigint OPTIONS (column ':timestamp'), n int", "shape 'versions'"),
		'x', qr/^0A000 .*shape/s ],
	[ 'cells', declaration('x', "$key, v bytea OPTIONS (column ':value')", "shape 'cells', raw 'on'"),
		'x', qr/^0A000 .*shape/s ],
	[ 'the past', declaration('x', $columns, "as_of '1000'"), 'x', qr/^0A000 .*as_of/s ],
	[ 'a table without key', declaration('x', 'n int'), 'x', qr/^0A000 .*row key/s ],
	[ 'a local source', 'CREATE TABLE x ()', 'x', qr/^42809/ ],
	[ 'a table that HBase lacks', "ALTER FOREIGN TABLE f OPTIONS (SET table_name 'tap_mirror_none')", 'f', qr/^HV00R/ ],
	[ 'a temporary twin', 'CREATE TEMP TABLE l (k text PRIMARY KEY)', 'f', qr/^0A000 .*temporary/s ],
	[ 'an unlogged twin', 'CREATE UNLOGGED TABLE l (k text PRIMARY KEY)', 'f', qr/^0A000 .*unlogged/s ],
	[ 'a view as twin', 'CREATE VIEW l AS SELECT 1', 'f', qr/^42809/ ],
	[ 'a twin without key', 'CREATE TABLE l (k text)', 'f', qr/^42P16 .*must be \(k\)/ ],
	[ 'a twin with another key', 'CREATE TABLE l (k text, n int PRIMARY KEY)', 'f', qr/^42P16/ ],
	[ 'a twin with other types', 'CREATE TABLE l (k text PRIMARY KEY, n text)', 'f', qr/^42804/ ],
	[ 'a transaction that only reads', 'SET TRANSACTION READ ONLY', 'f', qr/^25006/ ],
	[ 'a role without EXECUTE', 'GRANT ALL ON f TO keeper; SET ROLE keeper', 'f', qr/^42501 .*function/ ],
	[ 'a role without SELECT', 'GRANT EXECUTE ON FUNCTION htable_mirror TO keeper; SET ROLE keeper',
		'f', qr/^42501 .*foreign table/ ])
{
	my ($what, $before, $source, $pattern) = @$_;
	like($pg->refusal("$before; SELECT htable_mirror('$source', 'l')"), $pattern, "refused: $what");
}
ok(!$pg->has_peer, 'no refusal has touched HBase');

# ---- following ----

is($pg->value("SELECT htable_mirror('f', 'l')"), 12_000, 'the first copy tells its rows');
is($pg->differences('f', 'l'), 0, '... and is whole when the function returns');
like($pg->refusal("SELECT htable_mirror('f', 'l')"), qr/^42710/, 'a table follows once');
like($pg->refusal(declaration('x', $columns) =~ s/SERVER hbase/SERVER another/r . "; SELECT htable_mirror('x', 'y')"),
	qr/^0A000 .*one peer/s, 'a second server gets no second peer');

$pg->run("DELETE FROM l WHERE k IN ('k1', 'k9999')", "UPDATE l SET s = 'wrong' WHERE k = 'k2'",
	"INSERT INTO l VALUES ('stray')");
is($pg->value("SELECT htable_mirror_compare('l')"), 4, 'a comparison counts rows that are missing, wrong or too many');
is($pg->differences('f', 'l'), 0, '... and heals them');
for my $counts (qw(off on))
{
	$pg->run("SET htable_fdw.enable_mirror_row_count = $counts", "UPDATE l SET k = 'stray' WHERE k = 'k3'");
	is(join(' ', map { $pg->value("SELECT htable_mirror_compare('l')") } 1, 2), '2 0',
		"... also with as many rows as HBase has (row count $counts)");
}
$pg->run('CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NULL; END$$',
	'CREATE TRIGGER skip BEFORE INSERT ON l FOR EACH ROW EXECUTE FUNCTION skip()',
	"UPDATE l SET k = 'stray' WHERE k = 'k3'", "SELECT htable_mirror_compare('l')");
is($pg->value("SELECT count(*) FROM l WHERE k = 'stray'"), 0, '... and where a trigger keeps a row out');
$pg->run('DROP TRIGGER skip ON l', "SELECT htable_mirror_compare('l')");

my $compared = $pg->mirror('l', 'last_comparison');
$pg->run('DELETE FROM f WHERE n > 200', 'UPDATE f SET n = -n, s = NULL WHERE n < 50',
	qq{INSERT INTO f VALUES ('new', 1, 'x', '{"q": "v"}')});
ok($pg->follows('f', 'l'), 'INSERT, UPDATE and DELETE arrive');
$t->htool(put($table, 'old', 'a', 's', 'earlier', 5), put($table, 'old', 'a', 's', 'later', 9),
	put($table, 'only b', 'b', 'q', 'v'));
ok($pg->follows('f', 'l'), 'cells of other clients arrive, whatever their times');
$t->htool("delete-version\t$table\told\ta\ts\t9");
ok(eventually(sub { $pg->value("SELECT s FROM l WHERE k = 'old'") eq 'earlier' }),
	'a deleted version uncovers the one before');
$t->htool("move\t$table\tk1");
$pg->run('UPDATE f SET n = n + 1 WHERE n IS NOT NULL');
ok($pg->follows('f', 'l'), 'changes arrive from a region that was opened again');

$pg->run('CREATE TABLE seen (k text)',
	q{CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
	  $$BEGIN INSERT INTO public.seen VALUES (NEW.k); PERFORM pg_notify('changed', NEW.k); RETURN NULL; END$$},
	'CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON l INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()',
	'LISTEN changed', "UPDATE f SET s = 'first' WHERE k = 'k100'", "UPDATE f SET s = 'second' WHERE k = 'k101'");
is((eventually(sub { $pg->db->pg_notifies }) // [])->[2], 'k101',
	'a trigger of the mirror notifies sessions, also a deferred one');
is($pg->value("SELECT string_agg(k, ' ') FROM seen"), 'k101', '... and fires only for rows that differ');
$pg->run('SET htable_fdw.examined_rows_limit = -1', 'ALTER SYSTEM SET htable_fdw.examined_rows_limit = 1',
	'SELECT pg_reload_conf()', q{CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
	  $$BEGIN PERFORM FROM public.f WHERE k IN ('k100', 'k101', 'k102'); RETURN NULL; END$$},
	"UPDATE f SET s = 'third' WHERE k = 'k101'");
ok($pg->follows('f', 'l'), "the budget does not count a trigger's reads");
$pg->run('ALTER SYSTEM RESET htable_fdw.examined_rows_limit', 'SELECT pg_reload_conf()', 'DROP TRIGGER note ON l');
is($pg->mirror('l', 'last_comparison'), $compared, 'all that took no comparison');

# ---- a second mirror, of another role ----

$pg->run(declaration('g', "k int OPTIONS (column ':key'), n int", "key_prefix 'k', mvcc 'off'"),
	'GRANT ALL ON g TO keeper', 'GRANT USAGE ON FOREIGN SERVER hbase TO keeper',
	'GRANT EXECUTE ON FUNCTION htable_mirror, htable_mirror_end TO keeper', 'SET ROLE keeper',
	'CREATE TABLE parts (who name DEFAULT current_user, n int, k int PRIMARY KEY, twice int GENERATED ALWAYS'
		. ' AS (n * 2) STORED) PARTITION BY HASH (k)',
	(map { "CREATE TABLE part$_ PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER $_)" } 0, 1),
	'INSERT INTO parts (k) VALUES (-1)',
	'BEGIN ISOLATION LEVEL SERIALIZABLE', 'INSERT INTO g VALUES (701, 1)', "SELECT htable_mirror('g', 'parts')");
is($pg->value('SELECT count(*) FROM parts WHERE k IN (-1, 701)'), 0,
	'a table that is there gets the rows of HBase: not its own, nor those that wait for COMMIT');
$t->htool(put($table, 'k00700', 'a', 'n', '7'));
my $other = $pg->session;
ok(eventually(sub { $other->selectrow_array("SELECT count(*) FROM l WHERE k = 'k00700'") }),
	'a first copy holds up no other mirror');
$pg->run('COMMIT');
ok($pg->follows('g', 'parts', 'k, n'), 'what changed during a first copy arrives after its COMMIT');
is($pg->value("SELECT who || ' ' || twice FROM parts WHERE k = 700"), 'keeper 14',
	'partitions, defaults and generated columns work, under the owner');
is($pg->value("SELECT string_agg(local_table::text, ' ') FROM htable_mirrors"), 'parts', 'a role sees its own mirrors');
like($pg->refusal("SELECT htable_mirror_end('l')"), qr/^42501/, '... and ends no others');
$pg->run('RESET ROLE', 'GRANT SELECT ON ALL TABLES IN SCHEMA public TO stranger', 'SET ROLE stranger');
is($pg->value('SELECT count(*) FROM htable_mirror_list'), 0,
	'a grant of all tables does not open those of the extension');
$pg->run('RESET ROLE', "DELETE FROM f WHERE k = 'k00700'");
ok($pg->follows('g', 'parts', 'k, n'), 'a row goes whose key is written in another way');
is(scalar(grep { /^htable_follows_/ } $t->htool("peer\tlist")), 1, 'both have one peer');

$other->do('BEGIN; LOCK l');
$pg->run('UPDATE g SET n = 0 WHERE k < 10');
ok($pg->follows('g', 'parts', 'k, n'), 'a locked mirror holds up no other');
ok($pg->mirror('l', "rows_waiting >= 9 AND delay > '0'"), '... and shows what waits');
$pg->set(mirror_warn_after => 1);
like($pg->awaited('l', 'warning', qr/queue/), qr/wait in the queue/, '... with a warning');
$pg->set(mirror_warn_after => undef);
$other->do('COMMIT');
ok($pg->follows('f', 'l'), '... and catches up');

$pg->run('REVOKE SELECT ON g FROM keeper');
like($pg->awaited('parts', 'last_error', qr/./), qr/^42501/,
	'a mirror stops when its owner may not read the foreign table');
$pg->run('DROP TABLE parts');
ok(eventually(sub { $pg->value('SELECT count(*) FROM htable_mirror_list') == 1 }), 'a mirror ends with its table');

# ---- errors and declarations ----

$t->htool(put($table, 'k7', 'a', 'n', 'seven'));
like($pg->awaited('l', 'last_error', qr/./), qr/^22P02.*k7/,
	'a row with a cell that does not decode is set aside, and named');
is($pg->awaited('l', 'state', qr/incomplete/), 'incomplete', '... and the state says so');
like($pg->logged, qr/WARNING: +mirror "l" has set aside a row: 22P02/, '... also in the log');
$t->htool(put($table, 'k8', 'a', 'more', 'x'), put($table, 'k7', 'a', 'n', '77'));
ok($pg->follows('f', 'l'), '... until it is mended');

$pg->run('ALTER FOREIGN TABLE f ADD more text', "UPDATE f SET n = 5 WHERE k = 'k9'");
ok($pg->follows('f', 'l', 'k, n, s, m'), 'a column that only the foreign table has does no harm');
$pg->run('ALTER TABLE l ADD more text');
ok($pg->follows('f', 'l'), '... and is filled when the mirror gets it');
$pg->run('ALTER FOREIGN TABLE f DROP more', "UPDATE f SET n = 6 WHERE k = 'k9'");
like($pg->awaited('l', 'last_error', qr/./), qr/^42703.*more/,
	'a column that the foreign table has lost stops the mirror');
is($pg->mirror('l', 'state'), 'failed', '... which says so');
like($pg->logged, qr/WARNING: +replication into mirror "l" has stopped: 42703/, '... also in the log');
$pg->run('ALTER TABLE l DROP more');
ok($pg->follows('f', 'l'), '... until it is dropped there, too');

# ---- changes that HBase's WAL does not carry ----

$pg->run('TRUNCATE l');
ok($pg->follows('f', 'l'), 'a truncated mirror is filled again');
$t->htool("snapshot\t$table\t$table");
$pg->run('TRUNCATE f');
ok(eventually(sub { $pg->value('SELECT count(*) FROM l') == 0 }), 'TRUNCATE in HBase empties it');
SKIP:
{
	skip 'HBase 2.0 opens the regions again that a restore has removed', 1 if release_is_before('2.1');
	$t->htool("disable\t$table", "restore\t$table\t$table", "enable\t$table");
	ok($pg->follows('f', 'l') && $pg->value('SELECT count(*) FROM l') > 200, 'a restored snapshot arrives');
}
$t->htool("drop-snapshot\t$table");
$pg->run("DELETE FROM l WHERE k = 'k1'");
$pg->set(mirror_compare_interval => 1);
ok($pg->follows('f', 'l'), 'comparisons come by themselves');
ok(eventually(sub { $pg->value('SELECT count(*) FROM htable_mirror_queue') == 0 }),
	'the queue keeps nothing that is done');

$pg->run("SELECT htable_mirror_end('l')");
is($pg->differences('f', 'l'), 0, 'the table stays after its end');
like($pg->refusal("SELECT htable_mirror_compare('l')"), qr/^42809/, '... and is no mirror');
unlike($pg->logged, qr/terminated by signal|leak|was not closed|still active/, 'nothing has crashed or leaked');

$t->finish;
done_testing();
