# noted_keys.pl - an INSERT or COPY that triggers make write row by row looks its keys up together.  The triggers see
# each row at once, and a duplicate key fails its own statement.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableRehearsal qw(make_schemas rehearse rehearsed_alike);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('noted_keys');
my ($db, $other) = map { $t->connect } 1, 2;
my @tables = qw(item fronted shared);

sub trigger
{
	my ($when, $table, $body) = @_;
	my $name = lc($when) . "_$table";
	return "CREATE OR REPLACE FUNCTION $name() RETURNS trigger LANGUAGE plpgsql AS \$\$BEGIN $body; END\$\$;"
		. " CREATE OR REPLACE TRIGGER $name $when INSERT ON $table FOR EACH ROW EXECUTE FUNCTION $name()";
}

make_schemas($t, $db, [
	map({"CREATE TABLE $_ (id int PRIMARY KEY, n int, s text UNIQUE)"} qw(item fronted)),
	'CREATE TABLE shared (id int PRIMARY KEY, n int, s text)'
], qw(item fronted));
my $hbase = $t->table('shared');
$t->htool("create\t$hbase\tcf");
$db->do($_) for q{SELECT htable_add_parent('fronted')}, 'DROP TABLE shared',
	q{CREATE FOREIGN TABLE shared (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, n int, s text)}
	. " SERVER hbase OPTIONS (table_name '$hbase', family 'cf', row_marker 'cf:_')";
for my $schema (qw(near far))
{
	$db->do("SET search_path = $schema, public");
	$db->do(trigger('BEFORE', $_, 'NEW.n := coalesce(NEW.n, 0) + 1; RETURN NEW')) for @tables;
	$db->do("INSERT INTO $_ VALUES (7, 0, 'old')") for @tables;
}

sub alike { my @test = @_; return rehearsed_alike($db, 'deferred_unique_check', @test) }

# Descending keys, of which the one at `$duplicate` exists.
sub keys_of { my ($count, $duplicate) = @_; return map { $_ == ($duplicate // 0) ? 7 : 9000 - $_ } 1 .. $count }

sub insert
{
	my ($table, @keys) = @_;
	return "INSERT INTO $table (id) SELECT unnest('{" . join(',', keys_of(@keys)) . "}'::int[])";
}

sub copy { my ($table, @keys) = @_; return [ "COPY $table (id) FROM STDIN", join '', map {"$_\n"} keys_of(@keys) ] }

sub rpcs
{
	my ($step, %options) = @_;
	return rpcs_of($db, sub { rehearse($db, 'far', $step) }, %options);
}

for my $table (@tables)
{
	cmp_ok(rpcs(insert($table, 1000), enough => 15), '<=', 15, "an INSERT of 1000 rows into $table takes few RPCs");
	cmp_ok(rpcs(copy($table, 1000), enough => 15), '<=', 15, '... and so does COPY');
	alike("a duplicate in $table fails its statement, wherever it is",
		map({ (insert($table, 1100, $_), copy($table, 1100, $_)) } 9, 10, 1009, 1010, 1100),
		insert($table, 30) . ' RETURNING *', insert($table, 40), "SELECT * FROM $table ORDER BY id");
}
cmp_ok(rpcs('INSERT INTO item SELECT generate_series(100, 9000)', enough => 10), '<=', 10,
	'ascending keys still need only their gap');
$db->do('INSERT INTO fronted SELECT generate_series(10000, 12000, 2)');
cmp_ok(rpcs('INSERT INTO fronted SELECT generate_series(10001, 12000, 2)', enough => 20), '<=', 20,
	'... and do not read all gaps between stored rows');
$db->do('SET htable_fdw.enable_deferred_unique_check = off');
cmp_ok(rpcs(insert('item', 200), runs => 1), '>=', 200, 'without the shortcut each key takes an RPC');
$db->do('RESET htable_fdw.enable_deferred_unique_check');

# ---- triggers ----

my $counts = trigger('BEFORE', 'item', 'IF NEW.id < 8985 THEN NEW.n := (SELECT count(*) FROM item); END IF;'
	. ' RETURN NEW; EXCEPTION WHEN OTHERS THEN RETURN NULL');
alike('a trigger with a handler sees all earlier rows, and cannot catch a duplicate', $counts, insert('item', 30, 12),
	copy('item', 30, 12), insert('item', 30) . ' RETURNING *');
alike('a duplicate is an error although a later trigger deletes it',
	trigger('BEFORE', 'item', 'DELETE FROM item WHERE id = 7 AND NEW.id = 8975; RETURN NEW'), insert('item', 30, 20));
alike('a key is free if an earlier trigger has deleted it',
	trigger('BEFORE', 'item', 'DELETE FROM item WHERE id = 7 AND NEW.id = 8985; RETURN NEW'), insert('item', 30, 20),
	'SELECT * FROM item ORDER BY id');
alike('a key may come again after a trigger has deleted its new row',
	trigger('BEFORE', 'item', 'DELETE FROM item WHERE id = NEW.id; RETURN NEW'),
	'INSERT INTO item SELECT 9000 - i % 20 FROM generate_series(1, 60) AS i', 'SELECT * FROM item ORDER BY id');
alike('the duplicate comes before the errors of AFTER triggers', trigger('AFTER', 'item', q{RAISE 'too late'}),
	insert('item', 30, 20));
alike('... also in COPY', trigger('AFTER', 'item', q{RAISE 'too late'}), copy('item', 30, 20));
alike('... and in a WITH that nobody reads', trigger('AFTER', 'item', q{RAISE 'too late'}),
	'WITH new AS (' . insert('item', 30, 20) . ') SELECT 1');
alike('a WITH that nobody reads finds its duplicate', 'WITH new AS (' . insert('item', 30, 20) . ') SELECT 1');
alike('unique columns are still checked', q{INSERT INTO item SELECT 9000 - i, 0, CASE i WHEN 20 THEN 'old' END}
	. ' FROM generate_series(1, 30) AS i');

# ---- other writers ----

for my $table (qw(item shared))
{
	for my $level ('READ COMMITTED', 'REPEATABLE READ')
	{
		$other->do("BEGIN; INSERT INTO far.$table VALUES (8980)");
		$db->do("BEGIN ISOLATION LEVEL $level; SELECT count(*) FROM $table");
		$db->do(insert($table, 30), { pg_async => PG_ASYNC });
		wait_for(60, sub { outcome($other, "SELECT cardinality(pg_blocking_pids($db->{pg_pid}))") });
		$other->do('COMMIT');
		is(eval { $db->pg_result } // $db->state, '23505', "$level: a concurrent INSERT into $table is a duplicate");
		$db->do("ROLLBACK; DELETE FROM $table WHERE id = 8980");
	}
}
$db->do('BEGIN; ' . insert('shared', 30));
$other->do(q{SET htable_fdw.write_mode = 'through'; INSERT INTO far.shared VALUES (8980)});
is(state_of($db, 'COMMIT'), '40001', 'a key that appears after its statement is a conflict of COMMIT');
$db->do('BEGIN; ' . insert('item', 30) . '; COMMIT');
is(outcome($db, 'SELECT count(*), sum(n) FROM item'), '31,31', 'COMMIT writes the rows');

$other->disconnect;
$t->finish;
done_testing();
