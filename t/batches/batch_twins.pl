# batch_twins.pl - htable_in_batches gives what the plain statement gives on a local twin, or refuses before it changes
# a row.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick state_of);
use Test::More;

my $t = HTableTest->begin('batch_twins');
my $db = $t->connect;
srand($ENV{HTABLE_TEST_SEED} // 1);
$db->do('SET client_min_messages = warning');

my $rows = 'SELECT i % 5 - 2 AS a, i - 500 AS id, i % 7 AS n, 0 AS hits FROM generate_series(1, 2400) i';
$db->do("CREATE TABLE list AS SELECT a, id FROM ($rows) r, (VALUES (1), (2)) v WHERE id <= 1700;"
	. ' CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);'
	. q{ CREATE FUNCTION top() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT max(n) FROM t); END';}
	. ' CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN 2 * $1; CREATE TABLE audit (n int); ANALYZE list');

my @kinds = qw(shared salted moved parent);
for my $kind (@kinds)
{
	my $table = $t->table($kind);
	$db->do("CREATE SCHEMA $kind; CREATE SCHEMA ${kind}_twin; CREATE TABLE ${kind}_twin.t AS $rows");
	if ($kind =~ /moved|parent/)
	{
		$db->do($_) for "CREATE TABLE $kind.t AS $rows",
			"ALTER TABLE $kind.t ADD PRIMARY KEY (a, id); CREATE INDEX ON $kind.t (n)",
			"SELECT htable_move('$kind.t', 'hbase', '$table')";
		$db->do(q{SELECT htable_add_parent('parent.t')}) if $kind eq 'parent';
	}
	else
	{
		$t->htool("create\t$table\td");
		$db->do("CREATE FOREIGN TABLE $kind.t (a int, id int, n int, hits int) SERVER hbase"
			. " OPTIONS (table_name '$table', family 'd', key 'a, id', encoding 'binary'"
			. ($kind eq 'salted' ? q{, salt_buckets '4'} : '') . "); INSERT INTO $kind.t $rows");
	}
	$db->do("CREATE VIEW $_.v AS SELECT * FROM $_.t WHERE n <> 2; ANALYZE $_.t") for $kind, "${kind}_twin";
}

sub call { my ($sql) = @_; return outcome($db, "CALL htable_in_batches(\$\$$sql\$\$)") }

sub differences
{
	my ($kind) = @_;
	return outcome($db, "SELECT count(*) FROM $kind.t x FULL JOIN ${kind}_twin.t y USING (a, id)"
		. ' WHERE (x.n, x.hits) IS DISTINCT FROM (y.n, y.hits)');
}

sub compare
{
	my ($kind, $sql, $settings) = @_;
	$db->do("SET search_path = ${kind}_twin, public");
	my $wanted = $db->do($sql) + 0;
	$db->do("SET search_path = $kind, public; $settings");
	my $changed = call($sql);
	$db->do('RESET enable_hashjoin; RESET enable_mergejoin; RESET enable_nestloop');
	return is("$changed, " . differences($kind), "$wanted, 0", "$kind: $settings$sql");
}

# ---- statements that must work ----

my @conditions = ('true', 'n < 5', 't.a IN (-2, 0, 1)', 't.id BETWEEN -300 AND 1500', '(n = 3 OR t.a < 0 OR t.id = 7)',
	'(t.a, t.id) > (-2, 40)', 't.id IN (-3, 7, 1200, 9999)', '(t.a, t.id) IN (TABLE list)', 'n = 4',
	't.a IN (SELECT a FROM list WHERE a <> 0)', 't.id = ANY (ARRAY(SELECT id FROM list WHERE id < 900))',
	'NOT EXISTS (SELECT FROM list WHERE list.id = t.id + 1500)', 'twice(n) > 3', 'false');
my @assignments = ('hits = hits + 1', 'hits = 7', 'n = (n + 1) % 7, hits = hits + 1', 'hits = hits + twice(n)',
	'(hits, n) = (SELECT hits + 1, 6 - n)', 'hits = (SELECT count(*) FROM list WHERE id < -490) + hits');
my @settings = ('', 'SET enable_hashjoin = off; SET enable_mergejoin = off; ',
	'SET enable_hashjoin = off; SET enable_nestloop = off; ');

sub random_statement
{
	my $where = join ' AND ', map { pick(@conditions) } 0 .. rand 2;
	my $target = chance(0.2) ? 'v t' : 't';
	my ($other, $join) = chance(0.25) ? ('list l', ' AND (l.a, l.id) = (t.a, t.id)') : ('', '');
	return "DELETE FROM $target" . ($other && " USING $other") . " WHERE $where$join AND t.id % 97 = " . int rand 97
		if chance(0.2);
	return "UPDATE $target SET " . pick(@assignments) . ($other && " FROM $other") . " WHERE $where$join";
}

for my $kind (@kinds)
{
	compare($kind, 'UPDATE t SET hits = hits + 1, n = n + 1 WHERE n < 5', '');
	compare($kind, random_statement(), pick(@settings)) for 1 .. how_many('HTABLE_TEST_STATEMENTS', 12, 150);
	compare($kind, 'DELETE FROM t WHERE id < 1000', '');
}

# ---- statements that must not ----

$db->do('SET search_path = shared, public');
$db->do('CREATE FOREIGN TABLE alias (a int, id int, n int) SERVER hbase'
	. " OPTIONS (table_name '@{[ $t->table('shared') ]}', family 'd', key 'a, id', encoding 'binary');"
	. 'CREATE TABLE parent (LIKE t) PARTITION BY LIST (a); CREATE TABLE child PARTITION OF parent DEFAULT');
for ('UPDATE t SET n = (SELECT max(n) FROM t) + 1', 'UPDATE t SET n = (SELECT max(n) FROM alias) + 1',
	'UPDATE t SET n = top() + 1', 'UPDATE t SET n = t.n + b.n FROM t b WHERE b.id = t.id - 100',
	'UPDATE t SET id = id + 10000', 'WITH note AS (INSERT INTO audit VALUES (1)) UPDATE t SET n = n + 1',
	'UPDATE t SET n = 0 RETURNING id', 'DELETE FROM t WHERE random() < 0.5', 'UPDATE t SET n = (SELECT 9 * random())',
	'DELETE FROM t WHERE id IN (SELECT id FROM list TABLESAMPLE BERNOULLI (20))',
	q{UPDATE t SET n = length(query_to_xml('TABLE t', false, false, '')::text)},
	'UPDATE t SET n = (SELECT total(id) FROM list)',
	'UPDATE list SET id = 0', 'UPDATE parent SET n = 0', 'INSERT INTO t VALUES (9, 9)', 'TRUNCATE t',
	'DELETE FROM t; DELETE FROM t', '')
{
	is(call($_) . ' ' . differences('shared'), 'SQLSTATE 0A000 0', "refused: $_");
}
is(call('UPDATE t SET absent = 1') . ' ' . $db->pg_error_field('internal_position'), 'SQLSTATE 42703 14',
	"an error's position is in the statement");
is(state_of($db, 'CALL htable_in_batches(NULL)'), '22004', 'the statement cannot be null');
is(state_of($db, 'SELECT 1; CALL htable_in_batches($$DELETE FROM t$$)'), '25001', 'a transaction block is refused');

# ---- volatile values, triggers and foreign keys ----

$db->do('CREATE SEQUENCE numbers');
is(call(q{UPDATE t SET n = nextval('numbers')}) . ' ' . outcome($db, 'SELECT count(DISTINCT n), max(n) FROM t'),
	outcome($db, q{SELECT format('%s %1$s,%1$s', count(*)) FROM t}), 'each row draws one number');

$db->do(q{CREATE FUNCTION run_sql() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE TG_ARGV[0]; RETURN NEW; END'});

my $said;

# Calls the statement while the table has this trigger, which runs SQL.  Keeps its error in $said.
sub with_trigger
{
	my ($trigger, $action, $sql) = @_;
	$db->do("CREATE $trigger EXECUTE FUNCTION shared.run_sql(" . $db->quote($action) . ')');
	my $outcome = call($sql);
	$said = $db->errstr;
	$db->do('DROP TRIGGER acts ON t');
	return $outcome;
}
my $for_rows = 'TRIGGER acts AFTER UPDATE ON t FOR EACH ROW';
is(with_trigger($for_rows, 'SELECT', 'UPDATE t SET n = 0'), 'SQLSTATE 0A000', 'a shared table may have no trigger');

$db->do("SET search_path = moved, public; DELETE FROM t; INSERT INTO t $rows");
my $add = 'UPDATE t SET hits = hits + 1';
is(with_trigger($for_rows, 'INSERT INTO audit VALUES (1)', $add) . ' ' . outcome($db, 'SELECT count(*) FROM audit'),
	'2400 2400', 'the row trigger of a moved table fires once for each row');
is(with_trigger('TRIGGER acts AFTER UPDATE ON t', 'SELECT', $add), 'SQLSTATE 0A000', 'a statement trigger is refused');
$db->do('CREATE TABLE relay (); CREATE CONSTRAINT TRIGGER late AFTER INSERT ON relay INITIALLY DEFERRED'
	. q{ FOR EACH ROW EXECUTE FUNCTION shared.run_sql('INSERT INTO audit VALUES (1)')});
my $reads_audit = 'UPDATE t SET hits = (SELECT count(*) FROM audit)';
for ([ $for_rows, 'INSERT INTO audit VALUES (1)', $reads_audit ],
	[ $for_rows, 'INSERT INTO relay DEFAULT VALUES', $reads_audit ],
	[ "$for_rows WHEN (NEW.id = -495)", 'UPDATE t SET hits = 50 WHERE (a, id) = (2, 1899)', $add ])
{
	is(with_trigger(@$_) . ' ' . outcome($db, 'SELECT max(hits), (SELECT count(*) FROM htable_batch_runs) FROM t'),
		'SQLSTATE 0A000 1,0', "a trigger may not change the statement's input: $_->[1]");
}
with_trigger("$for_rows WHEN (NEW.a = 2)", 'DELETE FROM audit', "$add WHERE EXISTS (TABLE audit)");
like($said, qr/"audit", which it reads.*has changed 1000 rows, and has 1400 left/s,
	'... and a refusal after the first batch says what was changed');
$db->do('DELETE FROM htable_batch_runs');

$db->do('CREATE TABLE line (a int, id int, FOREIGN KEY (a, id) REFERENCES t ON DELETE CASCADE);'
	. ' INSERT INTO line SELECT a, id FROM t');
is(call('DELETE FROM t WHERE (a, id) IN (TABLE line)'), 'SQLSTATE 0A000', 'nor may a cascade');
is(call('DELETE FROM t WHERE id > -400') . ' ' . outcome($db, 'SELECT count(*) FROM line'), '2300 100',
	'other cascades work');
$db->do('DELETE FROM line WHERE id < -450');
is(call('DELETE FROM t WHERE NOT EXISTS (SELECT FROM line WHERE line.id = t.id)'), 49,
	'... and so does one that finds no row of a table that the statement reads');

my $bucketed = $t->table('bucketed');
$t->htool("create\t$bucketed\td");
$db->do(q{CREATE SCHEMA bucketed; SET search_path = bucketed, public; CREATE FOREIGN TABLE t (
	bucket int OPTIONS (column ':key') GENERATED ALWAYS AS (id % 8) STORED, id int OPTIONS (column ':key'), hits int)}
	. " SERVER hbase OPTIONS (table_name '$bucketed', family 'd', encoding 'binary', exclusive 'on');"
	. ' INSERT INTO t (id, hits) SELECT generate_series(1, 20), 0');
my $before_rows = 'TRIGGER acts BEFORE UPDATE ON t FOR EACH ROW';
is(with_trigger($before_rows, 'SELECT', $add), 20, 'a generated key part is no obstacle beside a BEFORE trigger');
is(with_trigger($before_rows, 'SELECT', 'UPDATE t SET id = -id'), 'SQLSTATE 0A000', '... unless its input is set');

$db->do('SET search_path = parent, public');
is(with_trigger('TRIGGER acts AFTER UPDATE ON t', 'SELECT', $add), 'SQLSTATE 0A000',
	"a parent's statement trigger is refused too");

$db->do(q{SET default_transaction_isolation = 'repeatable read'});
is(state_of($db, q{DO $do$ DECLARE n bigint; BEGIN CALL htable_in_batches('DELETE FROM t', false, n);}
	. q{ ASSERT current_setting('transaction_isolation') = 'repeatable read'; END $do$}), '',
	"a procedure goes on at the session's isolation level");

$db->disconnect;
$t->finish;
done_testing;
