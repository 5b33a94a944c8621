# reruns.pl - a scan that runs again, in a sub-select or because a statement has waited for a row,
# gives the rows of a local table, and copies a table only where that pays and is allowed.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text explain_values wait_for);
use HTableUtils qw(outcome plan_values);
use List::Util qw(sum0);
use Test::More;

use constant ROWS => 2000;

my $t = HTableTest->begin('reruns');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");
$db->do($_) for 'SET client_min_messages = error', 'SET jit = off',
	"ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')";

# Makes a foreign table, and a local one whose name begins with l instead of f.
sub twins
{
	my ($name, $columns) = @_;
	$db->do("CREATE TABLE l$name ($columns); CREATE FOREIGN TABLE f$name ($columns) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', encoding 'phoenix', key_prefix '$name#')");
	return $db->do("ALTER FOREIGN TABLE f$name ALTER k OPTIONS (column ':key')");
}

twins('', 'k int, n int, kind int, body text');
$db->do("INSERT INTO $_ SELECT i, i % 50, i % 3, repeat('x', 100) FROM generate_series(1, " . ROWS . ') AS i')
	for qw(f l);
$db->do($_) for 'CREATE TABLE two AS SELECT generate_series(1, 2) AS x',
	'CREATE TABLE forty AS SELECT generate_series(1, 40) AS x',
	'CREATE TABLE unknown WITH (autovacuum_enabled = off) AS TABLE two', 'ANALYZE f, two, forty';

# ---- when rows are cached for rescans ----

# Runs sub-selects for each row of $outer, and returns the sums of EXPLAIN's counters.
sub facts
{
	my ($outer, $subselects) = @_;
	my $list = join ', ', ('(SELECT max(body) FROM f WHERE n = x)') x ($subselects // 1);
	my $plan = explain_text($db, "SELECT $list FROM $outer", 'ANALYZE, VERBOSE');
	return { map({ $_ => sum0(plan_values($plan, $_)) } 'HBase Rows', 'HBase RPCs'),
		'Kept Rows' => sum0(explain_values($plan, 'Kept Rows')),
		too_large => scalar($plan =~ /Too Large to Keep/) };
}

is(facts($_)->{'HBase Rows'}, 2 * ROWS / 50, "two outer rows do not copy the table: $_")
	for 'two', 'unknown', 'generate_series(1, 2) AS x', 'forty LIMIT 2',
	'jsonb_to_recordset($$[{"x": 1}, {"x": 2}]$$) AS j (x int)';
is(facts('forty')->{'HBase Rows'}, ROWS / 50 + ROWS, 'the second run copies it if statistics promise many outer rows');
my $unplanned = facts('generate_series(1, 40) AS x');
is($unplanned->{'Kept Rows'}, ROWS, 'without statistics the rows are kept as well');
cmp_ok($unplanned->{'HBase Rows'}, '<', ROWS + 10 * ROWS / 50, '... after a few runs');

$db->do("SET htable_fdw.keep_rows_limit = '100kB'");
my $limited = facts('forty');
is($limited->{'HBase Rows'}, 40 * ROWS / 50, 'a copy that is expected to exceed keep_rows_limit is not begun');
ok($limited->{too_large}, '... and EXPLAIN says so');
$db->do("SET htable_fdw.keep_rows_limit = '600kB'");
is(facts('forty', 3)->{'Kept Rows'}, ROWS, 'the limit is for all scans together');
like(outcome($db, 'SELECT (SELECT max(body) FROM f WHERE n = x), 1 / (x - 30) FROM forty'), qr/22012/,
	'a query fails while it keeps rows');
is(facts('forty')->{'Kept Rows'}, ROWS, '... and they count no longer');
$db->do($_) for 'BEGIN', "UPDATE f SET body = repeat('y', 1000)";
$limited = facts('forty');
ok($limited->{too_large} && !$limited->{'Kept Rows'}, 'a copy that turns out to exceed the limit is given up');
is(outcome($db, 'SELECT sum((SELECT sum(length(body)) FROM f WHERE n = x)) FROM forty'), 40 * ROWS / 50 * 1000,
	'... and the rows are all there');
$db->do($_) for 'ROLLBACK', 'SET htable_fdw.keep_rows_limit = -1';
is(facts('forty', 3)->{'Kept Rows'}, 3 * ROWS, '-1 is no limit');

# ---- beside changes that wait for COMMIT ----

$db->do('BEGIN');
$db->do("UPDATE $_ SET n = n + 1 WHERE k <= 500; DELETE FROM $_ WHERE k % 7 = 0;"
	. " INSERT INTO $_ VALUES (0, 3, 1, 'new')") for qw(f l);
is(facts('generate_series(1, 40) AS x')->{'HBase RPCs'}, facts('generate_series(1, 20) AS x')->{'HBase RPCs'},
	'changed rows are not read again for each outer row');
for my $query ('k FROM @ WHERE n = x ORDER BY k', 'k FROM @ WHERE n = x AND kind = 1 ORDER BY k DESC',
	'k FROM @ WHERE n < x AND k < 99 ORDER BY k LIMIT 5')
{
	my ($here, $there) = map { outcome($db, 'SELECT x, ARRAY(SELECT ' . $query =~ s/@/$_/r . ') FROM forty') } qw(l f);
	is($there, $here, "... and are in their places: $query");
}
$db->do('ROLLBACK');

# ---- cached rows are matched as the operator compares ----

if ($t->has_icu)
{
	$db->do("CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)");
	$db->do('CREATE TYPE login AS (who name COLLATE any_case)');
	twins('_login', 'k int, as_text text COLLATE any_case, as_name name COLLATE any_case,'
		. ' as_names name[] COLLATE any_case, as_logins login[]');
	$db->do("ALTER FOREIGN TABLE f_login ALTER $_ OPTIONS (encoding 'text')") for qw(as_name as_names as_logins);
	$db->do("INSERT INTO ${_}_login"
		. " SELECT x, 'User' || x, 'User' || x, ARRAY['User' || x], ARRAY[ROW('User' || x)::login] FROM forty")
		for qw(f l);
	for my $condition (map({ "$_ COLLATE any_case" } "as_text = ('user' || x)", "as_text = ('user' || x)::name",
		"as_name = ('user' || x)", "as_name = ('user' || x)::name", "as_names = ARRAY['user' || x]::name[]"),
		"as_logins = ARRAY[ROW('user' || x)::login]")
	{
		my ($here, $there) = map { outcome($db, "SELECT x, (SELECT k FROM ${_}_login WHERE $condition) FROM forty") }
			qw(l f);
		ok($there eq $here && $here !~ /NULL|SQLSTATE/, "$condition under a nondeterministic collation");
	}
}

# ---- EvalPlanQual ----

$db->do('CREATE TABLE job AS SELECT x AS id, 0 AS kind, 0 AS changes, NULL::text AS seen'
	. ' FROM generate_series(1, 12) AS x');

# Returns the outcome of a statement that waits for a change of all rows of job, and then rechecks them.
sub after_waiting
{
	my ($sql) = @_;
	$other->do($_) for 'BEGIN', 'UPDATE job SET changes = changes + 1, seen = NULL';
	my $statement = $db->prepare($sql, { pg_async => PG_ASYNC });
	$statement->execute;
	wait_for(30, sub { $other->selectrow_array("SELECT cardinality(pg_blocking_pids($db->{pg_pid}))") })
		or die "it does not wait: $sql\n";
	$other->do('COMMIT');
	return eval {
		$db->pg_result;
		join '; ', sort map { join ',', map { $_ // 'NULL' } @$_ } @{ $statement->fetchall_arrayref };
	} // $@;
}

sub same_after_waiting
{
	my ($sql, $name) = @_;
	my ($here, $there) = map { after_waiting($sql =~ s/@/$_/gr) } qw(l f);
	return ok($there eq $here && $here =~ /^\d/, $name) || diag("local: $here\nforeign: $there");
}

same_after_waiting('SELECT q, next.* FROM generate_series(1, 12) AS q, LATERAL (SELECT (SELECT sum(k)'
	. ' FROM @ AS t WHERE t.n = q AND t.kind = job.kind) FROM job WHERE id = q LIMIT 1 FOR UPDATE) AS next',
	'a sub-select in a recheck sees the values of a query further out');
same_after_waiting('UPDATE job SET seen = (SELECT count(*) FROM @ WHERE k > id) RETURNING id, seen',
	'an aggregate in a recheck');

# The parent tables have a dropped column.  Their children order the columns differently, and one has an extra column.
twins('_swapped', 'k int, b int, a int, s text');
twins('_shifted', 's text, a int, k int, b int');
twins('_child', 'more text, s text, b int, a int, k int');
for my $side (qw(l f))
{
	$db->do($_)
		for map({ "CREATE TABLE ${side}_$_" } 'parts (gone text, k int, a int, b int, s text) PARTITION BY RANGE (k)',
			'parent (gone text, k int, a int, b int, s text)'),
		map({ "ALTER TABLE ${side}_$_ DROP gone" } qw(parts parent)),
		"ALTER TABLE ${side}_parts ATTACH PARTITION ${side}_swapped FOR VALUES FROM (0) TO (5)",
		"ALTER TABLE ${side}_parts ATTACH PARTITION ${side}_shifted FOR VALUES FROM (5) TO (9)",
		"CREATE TABLE ${side}_local PARTITION OF ${side}_parts FOR VALUES FROM (9) TO (99)",
		"ALTER TABLE ${side}_child INHERIT ${side}_parent",
		map { "INSERT INTO ${side}_$_ (k, a, b, s) SELECT x, x * 10, x * 100, repeat('s', x)"
			. " FROM generate_series(1, 11) AS x" } qw(parts child);
}
for my $parent (qw(parts parent))
{
	same_after_waiting("UPDATE job SET seen = format('%s %s %s', a, b, s) FROM \@_$parent AS p WHERE k = id"
		. " RETURNING id, seen",
		"a recheck has the values of the right columns of $parent");
	same_after_waiting("UPDATE job SET seen = a FROM \@_$parent AS p WHERE k = id AND b > 250 RETURNING id, seen",
		'... also in the conditions of HBase');
	same_after_waiting("SELECT id, p, substr(p.tableoid::regclass::text, 2) FROM job"
		. " LEFT JOIN \@_$parent AS p ON k = id FOR UPDATE OF job",
		'... and in whole rows, with their tableoid');
}
same_after_waiting('SELECT id, f, f.tableoid > 0 FROM job JOIN @ AS f ON k = id AND f.kind = 1 FOR UPDATE OF job',
	'a recheck of a table without a parent');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
