# used_families.pl - statements that omit column families equal those on a local table, also for rows that exist only
# in another family.  HTABLE_TEST_SEED changes the statements, and HTABLE_TEST_ALL runs more.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableValues qw(rnd pick chance);
use HTableUtils qw(outcome);
use Test::More;

my $rounds = $ENV{HTABLE_TEST_ALL} ? 150 : 6;
srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('used_families');
my $db = $t->connect;
$db->do($_) for 'SET client_min_messages = error',
	q{CREATE FUNCTION key(int) RETURNS text IMMUTABLE RETURN lpad($1::text, 4, '0')},
	q{CREATE FUNCTION keys(int, int, int) RETURNS text[] IMMUTABLE
		RETURN ARRAY(SELECT key(i) FROM generate_series($1, $2, $3) AS i)};

sub random_keys
{
	my $first = rnd(300);
	return sprintf 'keys(%d, %d, %d)', $first, $first + pick(5, 30, 120, 300), pick(1, 1, 2, 7);
}

sub random_predicate
{
	my $listed = 'k = ANY (' . random_keys() . ')';
	return pick(($listed) x 5, "$listed AND a IS NULL", "$listed AND n > 100", 'a = ' . rnd(7), 'n % 40 = 1',
		q{m ->> 'x' = '1'}, 'k < key(40)');
}

sub random_query
{
	my $columns = pick('k', 'k, a', 'k, a, n', 'k, c', 'k, m', q{k, m ->> 'x'}, 'k, md5(body)', 'k, a, c');
	my $order = 'ORDER BY k' . pick('', ' DESC') . pick('', '', ' LIMIT 3', ' LIMIT 70');
	return "SELECT $columns FROM unnest(" . random_keys() . ') AS k JOIN @t USING (k)' if chance(0.15);
	return "SELECT array_agg(q)::text FROM (SELECT $columns FROM \@t WHERE " . random_predicate() . " $order) AS q";
}

sub random_change
{
	my ($is_buffered) = @_;
	return 'INSERT INTO @t AS t (k, body) SELECT unnest(' . random_keys() . q{), 'new' }
		. 'ON CONFLICT (k) DO UPDATE SET n = t.n + 1 RETURNING k, a' if $is_buffered && chance(0.1);
	return 'DELETE FROM @t WHERE n = ' . rnd(300) if chance(0.1);
	return 'UPDATE @t SET ' . pick('a = 3', 'a = NULL', 'n = n + 1', 'a = NULL, n = NULL', 'c = c + 1', 'c = NULL',
		'n = a', 'c = n', q{m = '{"x": "1"}'}) . ' WHERE ' . random_predicate()
		. pick('', '', ' RETURNING k, c', ' RETURNING md5(body)');
}

sub differs
{
	my ($sql) = @_;
	my ($far, $near) = map { outcome($db, $sql =~ s/\@t/$_/r) } qw(far near);
	return $far eq $near && $far !~ /SQLSTATE/ ? () : "$sql: " . substr $far, 0, 200;
}

my $number = 0;
foreach my $options ("write_mode 'through'", "write_mode 'through', row_marker 'f:_'",
	"write_mode 'transaction', salt_buckets '3'", "write_mode 'transaction', row_marker 'f:_'",
	"write_mode 'transaction', row_marker 'f:_', exclusive 'on'")
{
	my $table = $t->table('t' . ++$number);
	my ($salt) = ($options =~ /(, salt.*)/, '');
	my $columns = q{k text OPTIONS (column ':key') COLLATE "C", a int, n int, }
		. q{c bigint OPTIONS (column 'g:c', encoding 'binary'), m jsonb OPTIONS (column 'm:'), }
		. q{body text OPTIONS (column 'd:body')};
	my $at = "SERVER hbase OPTIONS (table_name '$table', family 'f'";
	my @wrong;
	$t->htool("create\t$table\td;f;g;m");
	$db->do($_) for 'DROP FOREIGN TABLE IF EXISTS far, unmarked', 'DROP TABLE IF EXISTS near',
		"CREATE FOREIGN TABLE unmarked ($columns) $at, insert_mode 'upsert' $salt)",
		'CREATE TABLE near (k text COLLATE "C" PRIMARY KEY, a int, n int, c bigint, m jsonb, body text)',
		q{INSERT INTO near SELECT key(i), CASE WHEN i % 2 = 0 THEN i % 7 END, CASE WHEN i % 3 > 0 THEN i END,
			CASE WHEN i % 5 > 1 THEN i END, CASE WHEN i % 4 = 0 THEN '{"x": "1", "y": "2"}'::jsonb END,
			repeat(key(i), 800) FROM generate_series(1, 300) AS i WHERE i % 11 > 0},
		'INSERT INTO unmarked TABLE near', "CREATE FOREIGN TABLE far ($columns) $at, $options)";
	$db->do(q{ALTER FOREIGN TABLE far ALTER body SET NOT NULL}) if $options =~ /transaction', salt/;
	foreach my $round (1 .. $rounds)
	{
		$db->do("SELECT htable_flush('hbase', '$table')") if $round % 20 == 0;
		$db->do('BEGIN; SET LOCAL htable_fdw.enable_projection = ' . ($round % 6 ? 'on' : 'off'));
		push @wrong, differs(chance(0.3) ? random_change(scalar $options =~ /transaction/) : random_query())
			for 1 .. 10;
		$db->do('COMMIT');
		push @wrong, differs('SELECT k, a, n, c, m, md5(body) FROM @t');
		last if @wrong;
	}
	is(join("\n", @wrong), '', "random statements with $options");
}

# ---- subqueries and constraints see the columns that they need ----

my $listed = 'k = ANY (keys(1, 30, 1))';
my $correlated = 'UPDATE @t AS t SET a = 5 WHERE k IN (SELECT DISTINCT k FROM near WHERE body = t.body)';
is(join('', differs("$correlated AND $listed")), '', 'a correlated subquery sees another family');
$db->do('CREATE VIEW checked AS SELECT k, a FROM far WHERE a IS DISTINCT FROM -1 WITH CHECK OPTION');
is(outcome($db, "UPDATE checked SET a = -1 WHERE $listed"), 'SQLSTATE 44000', 'a check option is enforced');
$db->do("CREATE VIEW hiding_$_ WITH (security_barrier) AS SELECT k, a FROM $_ WHERE body = 'none'") for qw(far near);
my @hidden = map { outcome($db, "INSERT INTO hiding_$_ SELECT min(k) FROM near ON CONFLICT (k) DO UPDATE SET a = 1") }
	qw(far near);
is($hidden[0], $hidden[1], 'an upsert treats a row that its view hides as a local table does');
$db->do($_) for 'UPDATE far SET a = 1, n = NULL', 'ALTER FOREIGN TABLE far ALTER a SET NOT NULL';
is(outcome($db, "UPDATE far SET a = n WHERE $listed"), 'SQLSTATE 23502', 'NOT NULL is enforced');
$db->do('ALTER FOREIGN TABLE far ADD CHECK (body IS NOT NULL), ADD CHECK (a < 3)');
like(outcome($db, "UPDATE far SET a = a + 1 WHERE $listed"), qr/^\d\d$/, 'a CHECK on another family passes');
is(outcome($db, "UPDATE far SET a = a + 1 WHERE $listed"), 'SQLSTATE 23514', 'a CHECK is enforced');
$db->do(q{INSERT INTO unmarked (k, a) VALUES ('alone', 1)});
like(outcome($db, q{UPDATE unmarked SET a = n WHERE a = 1 AND k = 'alone'}), qr/SQLSTATE/, 'a row keeps its last cell');

$db->disconnect;
$t->finish;
done_testing();
