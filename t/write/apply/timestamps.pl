# timestamps.pl - a committed write is visible afterwards, whatever statement made it and however late
# the cells and delete markers of its row are, and a statement of one row takes few calls.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableSwitches qw(set_switches);
use HTableTest qw(put release_is_before wait_for);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('timestamps');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");
my $columns = q{k text OPTIONS (column ':key') COLLATE "C" NOT NULL, v text, n bigint OPTIONS (encoding 'binary')};
my $options = "table_name '$table', family 'cf', row_marker 'cf:_'";
$db->do($_) for "ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')",
	"CREATE FOREIGN TABLE t ($columns) SERVER hbase OPTIONS ($options)",
	"CREATE FOREIGN TABLE late ($columns) SERVER hbase OPTIONS ($options, unique_check 'commit')",
	"CREATE FOREIGN TABLE loaded ($columns) SERVER hbase OPTIONS ($options, insert_mode 'upsert')",
	"CREATE FOREIGN TABLE timed ($columns, at bigint OPTIONS (column ':timestamp'))"
		. " SERVER hbase OPTIONS ($options, insert_mode 'upsert')",
	'CREATE TABLE parent (k text COLLATE "C" NOT NULL, v text, n bigint) PARTITION BY RANGE (k)',
	"CREATE FOREIGN TABLE part ($columns) SERVER hbase OPTIONS ($options)",
	'ALTER TABLE parent ATTACH PARTITION part DEFAULT';

my $values = "VALUES ('\@', 'new', 2)";
my @upserts = ("INSERT INTO t $values ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v, n = EXCLUDED.n",
	"INSERT INTO t $values ON CONFLICT (k) DO UPDATE SET v = 'new', n = t.n + 1",
	"INSERT INTO loaded $values", "INSERT INTO timed (k, v, n) $values RETURNING at",
	"MERGE INTO parent AS p USING ($values) AS s (k, v, n) ON p.k = s.k WHEN MATCHED THEN UPDATE SET v = s.v, n = s.n"
	. ' WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.v, s.n)');
my $moved = "INSERT INTO t VALUES ('\@-', 'new', 2); COMMIT; BEGIN; UPDATE t SET k = '\@' WHERE k = '\@-'";

# Statements for an existing row ("cell") and for a deleted one ("marker"), each with the row that it must leave.
my %forms = (
	cell => [ (map { [ $_, 'new,2' ] } @upserts, "UPDATE t SET v = 'new', n = 2 WHERE k = '\@'",
			"DELETE FROM t WHERE k = '\@'; INSERT INTO t $values", "DELETE FROM t WHERE k = '\@'; $moved"),
		[ "UPDATE t SET v = 'new' WHERE k = '\@'", 'new,1' ], [ "UPDATE t SET n = n + 1 WHERE k = '\@'", 'old,2' ],
		[ "UPDATE t SET v = NULL WHERE k = '\@'", 'NULL,1' ], [ "DELETE FROM t WHERE k = '\@'", '' ] ],
	marker => [ map { [ $_, 'new,2' ] } @upserts, "INSERT INTO t $values", "INSERT INTO late $values",
		"INSERT INTO t $values ON CONFLICT DO NOTHING", $moved ]);

my $case = 0;
for my $switches (qw(on off))
{
	set_switches($db, $switches);
	for my $kind (sort keys %forms)
	{
		for my $form (@{ $forms{$kind} })
		{
			my ($sql, $expected) = @$form;
			my @left;
			for my $ahead (1, 600)
			{
				my ($key, $time) = ('k' . ++$case, (time + 1 + $ahead) * 1000);
				$t->htool($kind eq 'marker' ? "delete\t$table\t$key\t-\t-\t$time"
					: map { put($table, $key, 'cf', @$_, $time) } [ '_', 'x' ], [ 'v', 'old' ], [ 'n', pack 'q>', 1 ]);
				$db->do(($sql =~ /;/ || $ahead > 1 ? "BEGIN; $sql; COMMIT" : $sql) =~ s/@/$key/gr);
				push @left, outcome($db, "SELECT v, n FROM t WHERE k = '$key'");
			}
			is("@left", "$expected $expected", "shortcuts $switches, over a $kind of the future: $sql");
		}
	}
}
set_switches($db, 'on');

# A family's delete marker sorts among the versions of the column with the empty qualifier.
for my $time (5000, (time + 600) * 1000)
{
	for my $sql (@upserts, "UPDATE t SET v = 'new', n = 2 WHERE k = '\@'",
		"UPDATE t SET v = coalesce(v, 'new') WHERE k = '\@'", "UPDATE t SET v = 'new' WHERE k = '\@'")
	{
		my $key = 'k' . ++$case;
		$t->htool(put($table, $key, 'cf', 'v', 'old', 1000), "delete\t$table\t$key\tcf\t-\t$time",
			map { put($table, $key, 'cf', @$_) } [ '', 'x', $time + 1 ], [ '', 'y', $time + 2 ],
				[ '_', 'x', $time + 2 ]);
		$db->do($sql =~ s/@/$key/gr);
		is(outcome($db, "SELECT v FROM t WHERE k = '$key'"), 'new',
			"over a family's marker at $time, behind a cell without a qualifier: $sql");
	}
}

for my $sql (@upserts, "UPDATE t SET v = 'new' WHERE k = '\@'", "UPDATE t SET v = 'new', n = 2 WHERE k = '\@'",
	"BEGIN; DELETE FROM t WHERE k = '\@'; INSERT INTO t $values; COMMIT")
{
	my ($key, $time) = ('k' . ++$case, (time + 600) * 1000);
	$t->htool((map { put($table, $key, 'cf', $_, 'x', $time) } qw(_ v)),
		"delete-version\t$table\t$key\tcf\tv\t" . ($time + 1));
	$db->do($sql =~ s/@/$key/gr);
	is(outcome($db, "SELECT v FROM t WHERE k = '$key'"), 'new', "over the marker of the next version: $sql");
}

# Before HBase 2.2, a raw scan with a filter would return only as many versions of a column as the family keeps.
$db->do(q{CREATE FOREIGN TABLE raw_cells (k text OPTIONS (column ':key') COLLATE "C",}
	. q{ q text OPTIONS (column ':qualifier') COLLATE "C")}
	. " SERVER hbase OPTIONS (table_name '$table', shape 'cells', raw 'true')");
$t->htool((map { put($table, 'surplus', 'cf', 'v', 'x', $_) } 1 .. 12), put($table, 'surplus', 'cf', 'w', 'x', 1));
is(outcome($db, "SELECT count(*) FROM raw_cells WHERE k = 'surplus' AND q = 'v'"), 12,
	'a raw read with a predicate has all versions');

$t->htool(put($table, 'nameless', 'cf', '', 'x', 9000), put($table, 'nameless', 'cf', '_', 'x', 1000));
is(outcome($db, "UPDATE timed SET v = 'new', at = 5000 WHERE k = 'nameless'")
	. outcome($db, "SELECT v FROM t WHERE k = 'nameless'"), '1new',
	'a cell without a qualifier is not taken for a delete marker');

$t->htool((map { put($table, 'last', 'cf', $_, 'x', (time + 600) * 1000) } qw(_ v)),
	"delete\t$table\tlast\tcf\tother\t9223372036854775806");
$db->do("UPDATE t SET v = 'new' WHERE k = 'last'");
is(outcome($db, "SELECT v FROM t WHERE k = 'last'"), 'new',
	'over a cell of the future, beside a marker with the last timestamp');

$t->htool(map { put($table, 'wide', 'cf', "column number $_", 'x') } 1 .. 5000);
$db->do("ALTER SERVER hbase OPTIONS (ADD max_response_size '64kB')");
is(outcome($db, s/@/wide/r), 1, "COMMIT reads only the columns that it writes: $_") for @upserts[ 0, 2 ];
$db->do('ALTER SERVER hbase OPTIONS (DROP max_response_size)');

# The first delete marker makes COMMIT choose an explicit timestamp, and the second one would hide that write.
$t->htool("delete\t$table\ttwice\t-\t-\t" . (time + 100) * 1000);
$db->do($_) for 'BEGIN', "INSERT INTO t VALUES ('twice', 'new', 2)";
$t->htool("delete\t$table\ttwice\t-\t-\t" . (time + 200) * 1000);
$db->do('COMMIT');
is(outcome($db, "SELECT v FROM t WHERE k = 'twice'"), 'new',
	'a delete marker that comes between INSERT and COMMIT does not hide the row');

$db->do("INSERT INTO timed VALUES ('given', 'later', 1, 2000)");
is(outcome($db, "INSERT INTO timed VALUES ('given', 'earlier', 1, 1000)") . ' '
	. outcome($db, "SELECT v FROM t WHERE k = 'given'"), '1 later', 'an upsert with a timestamp of its own keeps it');

# ---- mode through: a cell comes between the scan and the write ----

SKIP:
{
	skip 'older region servers test no guard', 2 if release_is_before('2.3');
	my $writer = $t->connect;
	for my $try ([ 'v', 3 ], [ '_', 1 ])
	{
		my ($qualifier, $rpcs) = @$try;
		my $key = 'k' . ++$case;
		$db->do($_) for "INSERT INTO t VALUES ('$key', 'old', 1)", 'SELECT pg_advisory_lock(1)';
		$writer->do("SET htable_fdw.write_mode = 'through'");
		my $update = $writer->prepare("EXPLAIN (ANALYZE, VERBOSE) UPDATE t"
			. " SET v = 'new' || pg_advisory_xact_lock(1), n = 2 WHERE k = '$key'", { pg_async => PG_ASYNC });
		$update->execute;
		wait_for(60, sub { $db->selectrow_array("SELECT pg_blocking_pids($writer->{pg_pid}) <> '{}'") });
		$t->htool(put($table, $key, 'cf', $qualifier, 'x', (time + 600) * 1000));
		$db->do('SELECT pg_advisory_unlock(1)');
		$update->pg_result;
		my ($sent) = map { $_->[0] =~ /HBase RPCs: (\d+)/ } @{ $update->fetchall_arrayref };
		is(outcome($db, "SELECT v FROM t WHERE k = '$key'") . " $sent", "new $rpcs",
			"an UPDATE prevails over a concurrent cf:$qualifier with $rpcs RPCs");
	}
	$writer->disconnect;
}

# ---- calls ----

# Before HBase 2.3 COMMIT always looks up a row that it changes.  The first change detects the server's release.
my $change = release_is_before('2.3') ? 3 : 2;
$db->do($_) for "INSERT INTO t VALUES ('warm', 'old', 1)", "DELETE FROM t WHERE k = 'warm'";
for my $try ([ "INSERT INTO t $values", 2, 3 ], [ "SELECT FROM t WHERE k = '\@'", 1, 1 ],
	[ "SELECT FROM t WHERE k = '\@' FOR UPDATE", 2, 3 ],
	map { [ $_, $change, 3 ] } "UPDATE t SET v = 'x' WHERE k = '\@'", "UPDATE t SET v = v || 'x', n = 7 WHERE k = '\@'",
	"UPDATE t SET n = n + 1 WHERE k = '\@'", @upserts[ 0, 1 ], "DELETE FROM t WHERE k = '\@'")
{
	my ($sql, @expected) = @$try;
	my @made;
	for my $switches (qw(on off))
	{
		my $prepare = sub {
			$case++;
			$db->do("INSERT INTO t VALUES ('k$case', 'old', 1)") if $sql ne "INSERT INTO t $values";
			set_switches($db, $switches);
		};
		push @made, rpcs_of($db, sub { $db->do($sql =~ s/@/k$case/gr) },
			before => $prepare, enough => $expected[@made]);
	}
	is("@made", "@expected", "calls with and without shortcuts: $sql");
}

$db->disconnect;
$t->finish;
done_testing();
