# kept_values.pl - what a write does not change stays right: key parts and cells keep another program's bytes,
# and the columns that an upsert omits keep their constraints and generated columns true.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('kept_values');
my $db = $t->connect;
my $table = $t->table('rows');
my $key = q{k text OPTIONS (column ':key') COLLATE "C" NOT NULL};
$t->htool("create\t$table\tcf");
HTableBulk::use_staging($db, 'hbase');

sub declare
{
	my ($name, $columns, $options) = @_;
	return $db->do("SET client_min_messages = error; DROP FOREIGN TABLE IF EXISTS $name; RESET client_min_messages;"
			. " CREATE FOREIGN TABLE $name ($columns)"
			. " SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', $options)");
}

# ---- cells ----

my $time = '2024-01-08T10:00:00.123456789Z';
for my $mode (qw(through transaction))
{
	my $options = "key_prefix 'cells $mode', write_mode '$mode'";
	my $given = qq{flag = true, n = 7, at = '$time', doc = '{"a": 2, "b": 1}'};
	my @statements = ("UPDATE typed SET flag = flag, n = n, at = at, doc = doc, v = 'new'",
		"UPDATE typed SET $given, v = 'new' WHERE k = 'a'",
		"UPDATE typed SET $given, v = s.v FROM (VALUES ('a', 'new'), ('b', 'new')) AS s (k, v) WHERE typed.k = s.k",
		"UPDATE typed SET flag = true WHERE k = 'a'; UPDATE typed SET v = 'new'",
		"UPDATE typed SET v = 'new'; UPDATE typed SET at = '$time' WHERE k = 'a'",
		"INSERT INTO typed (k, flag, n, at, v) VALUES ('a', true, 7, '$time', 'new') ON CONFLICT (k) DO UPDATE SET "
			. join(', ', map { "$_ = EXCLUDED.$_" } qw(flag n at v)));
	push @statements, "INSERT INTO typed (k) VALUES ('a') ON CONFLICT (k) DO UPDATE SET $given, v = 'new'",
		"UPDATE typed SET $given, v = 'new', k = 'b'; UPDATE typed SET k = 'a'"
		if $mode eq 'transaction';
	declare('bytes', "$key, flag text, n text, at text, doc text, v text", $options);
	declare('typed', "$key, flag boolean, n int, at timestamptz, doc jsonb, v text", $options);
	for my $sql (@statements)
	{
		$db->do($_) for 'DELETE FROM bytes',
			qq{INSERT INTO bytes VALUES ('a', 'Y', '007', '$time', '{"b":1,"a":2}', 'old')}, $sql;
		is(outcome($db, 'SELECT * FROM bytes'), qq{a,Y,007,$time,{"b":1,"a":2},new},
			"$mode: cells keep their bytes: $sql");
	}
	$db->do('UPDATE typed SET flag = false, n = n + 1');
	is(outcome($db, 'SELECT flag, n FROM bytes'), 'false,8', "$mode: other values are encoded");
}

$db->do($_) for 'BEGIN', "UPDATE typed SET n = 8, v = 'mine'";
$t->htool(HTableTest::put($table, 'cells transactiona', 'cf', 'n', '9'));
$db->do('COMMIT');
is(outcome($db, 'SELECT n, v FROM bytes'), '8,mine', 'a value that is written back is written, and is no condition');

$db->do($_) for "UPDATE bytes SET n = '008', v = repeat('x', 100000)",
	"ALTER SERVER hbase OPTIONS (ADD max_response_size '64kB')";
is(outcome($db, "UPDATE typed SET n = 8 WHERE k = 'a'"), 1, 'an UPDATE of one column reads no other value');
$db->do($_) for 'ALTER SERVER hbase OPTIONS (DROP max_response_size)',
	"ALTER FOREIGN TABLE typed ADD s text OPTIONS (column 'cf:n')";
is(outcome($db, "UPDATE typed SET n = 8, s = '8'"), 1, 'two columns of one cell may respell it');

declare('bytes', "$key, v text", "key_prefix 'null'");
declare('typed', "$key, v text", "key_prefix 'null', encoding 'hive'");
$db->do(q{INSERT INTO bytes VALUES ('a', '\N')});
for my $set ('v = v', 'v = NULL', "v = NULL WHERE k = 'a'")
{
	$db->do("UPDATE typed SET $set");
	is(outcome($db, 'SELECT v FROM bytes'), '\N', "a stored NULL keeps its bytes: $set");
}

declare('bytes', "$key, v text", "key_prefix 'deleted'");
declare('typed', "$key, v numeric(5,1)", "key_prefix 'deleted', write_mode 'transaction'");
$db->do($_) for q{INSERT INTO bytes VALUES ('a', '1.04')},
	q{DELETE FROM typed; INSERT INTO typed VALUES ('a', 1) ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v};
is(outcome($db, 'SELECT v FROM bytes'), '1.0', 'an upsert does not bring back the bytes of a deleted row');

# ---- row keys ----

declare('bytes', "$key, v text", "key_prefix 'keys'");
declare('typed', q{a text OPTIONS (column ':key', terminator '#'), n int OPTIONS (column ':key', length '3'),}
	. q{ d date OPTIONS (column ':key'), v text},
	"key_prefix 'keys', write_mode 'transaction'");
$db->do("INSERT INTO bytes VALUES ('phone#00720240108', 'x')");
$db->do('SET client_min_messages = warning');
is(outcome($db, "SELECT column_name, good, bad, reason, encode(row_key, 'escape') FROM htable_check_table('typed')"
	. " WHERE reason IS NOT NULL AND column_name <> 'n'"),
	'd,1,0,"20240108" is valid, but an INSERT of its value writes "2024-01-08",keysphone#00720240108',
	'htable_check_table reports another spelling of a key');
for my $step ([ "a = 'watch'", 'watch#00720240108' ], [ "a = 'ring', n = 7, d = '2024-01-08'", 'ring#00720240108' ],
	[ 'd = d + 1', 'ring#0072024-01-09' ])
{
	$db->do("UPDATE typed SET $step->[0]");
	is(outcome($db, 'SELECT k FROM bytes'), $step->[1], "the other key parts keep their bytes: SET $step->[0]");
}

$db->do("INSERT INTO typed VALUES ('taken', 7, '2024-01-09', 'y')");
is(outcome($db, "UPDATE typed SET a = 'taken' WHERE a = 'ring'"), 'SQLSTATE 23505',
	'a key that keeps its spelling conflicts with the usual one');

# ---- omitted columns ----

my $refused = 'SQLSTATE 0A000';
for my $mode (qw(through transaction bulk))
{
	my $case = 0;
	for my $try (
		[ 'b int, g int GENERATED ALWAYS AS (a * b) STORED', [ 'a', 9, $refused ], [ 'v', 0, 'k,0,2,3,6' ],
			[ 'a, b', '4, NULL', 'k,0,4,NULL,NULL' ] ],
		[ 'b int, g int GENERATED ALWAYS AS (coalesce(a, 0)) STORED', [ 'v', 0, $refused ], [ 'a', 9, 'k,1,9,3,9' ] ],
		[ 'b int DEFAULT 5, g int GENERATED ALWAYS AS (a * b) STORED', [ 'a', 9, 'k,1,9,5,45' ], [ 'v', 0, $refused ] ],
		[ 'b int, CHECK (a <= b)', [ 'a', 9, $refused ], [ 'v', 0, 'k,0,2,3' ] ],
		[ 'b int, CHECK (a > length(k) AND b > 0)', [ 'a', 9, 'k,1,9,3' ] ])
	{
		my ($columns, @upserts) = @$try;
		declare('partial', "$key, v int, a int, $columns",
			"key_prefix '$mode" . ++$case . "', write_mode '$mode', insert_mode 'upsert'");
		$db->do("INSERT INTO partial VALUES ('k', 1, 2, 3)");
		for my $upsert (@upserts)
		{
			my ($named, $values, $expected) = @$upsert;
			my $result = outcome($db, "INSERT INTO partial (k, $named) VALUES ('k', $values)");
			is($result eq '1' ? outcome($db, 'SELECT * FROM partial') : $result, $expected,
				"$mode: an upsert of $named with $columns");
		}
	}
}

declare('partial', "$key, a int, b int, g int GENERATED ALWAYS AS (nullif(b, 0)) STORED",
	"key_prefix 'view', insert_mode 'upsert'");
$db->do($_) for "INSERT INTO partial VALUES ('k', 1, 2)",
	'CREATE VIEW ordered AS SELECT * FROM partial WHERE b IS NULL OR a < b WITH CHECK OPTION';
is(outcome($db, "INSERT INTO ordered (k, a) VALUES ('k', 9)"), $refused, 'a check option needs the omitted column');
is(outcome($db, "INSERT INTO partial (k, a) VALUES ('k', 0) RETURNING g"), $refused,
	'so does RETURNING of a generated column');
$db->do($_) for 'ALTER VIEW ordered ALTER b SET DEFAULT 0', "INSERT INTO ordered (k, a) VALUES ('k', -1)";
is(outcome($db, 'TABLE partial'), 'k,-1,0,NULL', "a generated column follows a view's default");

$db->disconnect;
$t->finish;
done_testing();
