# large_values.pl - writes fetch no large value that they do not use, and detect the same conflicts as if they did.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put release_is_before);
use HTableUtils qw(plan_of state_of);
use Test::More;

use constant VALUE_BYTES => 50_000;

my $t = HTableTest->begin('large_values');
my $db = $t->connect;
my %mode = (through => q{write_mode 'through'}, buffered => q{write_mode 'transaction'},
	exclusive => q{exclusive 'true'});
my %table = map { $_ => $t->table($_) } keys %mode;
$t->htool(map {"create\t$_\tf"} values %table);
$db->do($_) for 'CREATE TABLE twin (k text COLLATE "C" PRIMARY KEY, n int, s text, body text)',
	map { qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C", n int, s text, body text) SERVER hbase
		OPTIONS (table_name '$table{$_}', family 'f', row_marker 'f:_', $mode{$_})} } keys %mode;

sub fill
{
	my ($into, $first, $last) = @_;
	return $db->do("DELETE FROM $into; INSERT INTO $into SELECT i, 1, CASE WHEN i % 2 = 0 THEN 'even' END,"
		. " repeat(i::text, @{[ VALUE_BYTES / 2 ]}) FROM generate_series($first, $last) AS i");
}

sub contents
{
	my ($of) = @_;
	return $db->selectrow_array(
		"SELECT string_agg(format('%s|%s|%s|%s', k, n, s, md5(body)), ' ' ORDER BY k) FROM $of");
}

sub received
{
	my ($sql) = @_;
	my $bytes = 'SELECT sum(bytes_received) FROM htable_get_connections()';
	my $before = $db->selectrow_array($bytes);
	$db->do($sql);
	return $db->selectrow_array($bytes) - $before;
}

fill($_, 10, 29) for keys %mode;
$db->do('ANALYZE ' . join ', ', keys %mode);

my @sparing = (
	q{UPDATE @ SET n = n + 1 WHERE k = '11'}, q{UPDATE @ SET n = n + 1, s = NULL WHERE k > '15'},
	q{UPDATE @ SET s = n::text WHERE s IS NULL}, q{UPDATE @ SET n = n + v FROM (VALUES ('12', 5)) j (i, v) WHERE k = i},
	q{INSERT INTO @ (k, n) SELECT i, 5 FROM generate_series(25, 34) i ON CONFLICT (k) DO UPDATE SET n = @.n + 1},
	q{UPDATE @ SET s = 'set' WHERE k IN ('12', '13') AND s = 'even'},
	q{INSERT INTO @ (k, n) VALUES ('13', 1), ('40', 1) ON CONFLICT DO NOTHING},
	q{DELETE FROM @ WHERE k < '15' AND n > 1}, q{DELETE FROM @ WHERE k = '20' RETURNING n, s});
my @using = (
	q{UPDATE @ SET n = length(body) WHERE k = '21'}, q{UPDATE @ SET body = body || n WHERE k = '22'},
	q{UPDATE @ SET k = '50' WHERE k = '23'}, q{UPDATE @ SET body = NULL, n = n + 1 WHERE k = '24'},
	q{WITH d AS (DELETE FROM @ WHERE k = '25' RETURNING body) INSERT INTO @ SELECT '51', 0, 'x', body FROM d},
	q{WITH d AS (DELETE FROM @ AS r WHERE k = '28' RETURNING r) INSERT INTO @ SELECT '52', 0, 'x', (r).body FROM d},
	q{DELETE FROM @ AS r WHERE EXISTS (SELECT WHERE left(r.body, 2) = '29' OFFSET 0)},
	q{INSERT INTO @ (k) VALUES ('26') ON CONFLICT (k) DO UPDATE SET s = left(@.body, 4)},
	q{UPDATE @ SET n = n + 1 WHERE k = '27'; UPDATE @ SET s = left(body, n) WHERE k = '27'});
for my $mode (sort keys %mode)
{
	my $is_possible = sub { $mode ne 'through' || $_[0] !~ /DO UPDATE|SET k/ };
	fill($_, 10, 29) for 'twin', $mode;
	for my $sql (grep { $is_possible->($_) } @sparing)
	{
		$db->do($sql =~ s/@/twin/gr);
		my $bytes = received($sql =~ s/@/$mode/gr);
		# With mvcc, a deleted row is read whole for older snapshots.
		next if $mode eq 'exclusive' && $sql =~ /^DELETE/;
		# Old servers test one cell, so the weak check of a NULL or a DELETE reads the row again.
		next if $mode eq 'through' ? $sql =~ /IS NULL|DELETE/ && release_is_before('2.3') : release_is_before('2.4');
		cmp_ok($bytes, '<', VALUE_BYTES, "$mode: $sql");
	}
	$db->do($_) for map { (s/@/twin/gr, s/@/$mode/gr) } grep { $is_possible->($_) } @using;
	is(contents($mode), contents('twin'), "$mode: the rows equal those of a local table");
}

# ---- other declarations, each in a new session ----

my $other = $t->table('other');
$t->htool("create\t$other\tf;g");
$db->do($_) for qq{CREATE FOREIGN TABLE other (k text OPTIONS (column ':key') COLLATE "C", n int, limits int,
		c bigint OPTIONS (encoding 'binary'),
		u int, body text NOT NULL, o text OPTIONS (column 'g:o'), m jsonb OPTIONS (column 'f:m*')) SERVER hbase
		OPTIONS (table_name '$other', family 'f', row_marker 'f:_', $mode{exclusive}, mvcc 'off')},
	q{INSERT INTO other SELECT i, 1, 9, 0, i, repeat('x', 50000), 'o',
		CASE WHEN i % 2 = 0 THEN '{"mx": "keep"}'::jsonb END
		FROM generate_series(10, 19) AS i}, 'ANALYZE other', 'CREATE UNIQUE INDEX ON other (u)';
# The estimate measures two rows, which take two responses of two values each, and then counts all ten.
$db->disconnect;
$db = $t->connect;
$db->do(q{SET htable_fdw.enable_shared_cache = off; SELECT n FROM through WHERE k = ''});
cmp_ok(received('EXPLAIN TABLE other'), '<', 15 * VALUE_BYTES, 'a size estimate requests no rows in advance');
for my $sql (q{DELETE FROM other WHERE k >= '18' AND n = 1}, q{UPDATE other SET n = n + 1 WHERE k < '13'},
	q{UPDATE other SET u = u + 10 WHERE k = '10'}, q{UPDATE other SET c = c + 1 WHERE k IN ('10', '11')},
	q{INSERT INTO other (k, body, u) VALUES ('30', '', 11) ON CONFLICT (u) DO UPDATE SET n = other.n + 1})
{
	$db->disconnect;
	$db = $t->connect;
	$db->do(q{EXPLAIN TABLE other; SELECT n FROM other WHERE k = ''});
	my $bytes = received($sql);
	cmp_ok($bytes, '<', VALUE_BYTES, "with two families and an index: $sql")
		if !release_is_before('2.4');
}
is($db->selectrow_array(q{DELETE FROM other WHERE k = '16' AND m ? 'mx' RETURNING m ->> 'mx'}), 'keep',
	"a DELETE returns a map's member");
$db->do(q{UPDATE other SET o = 'p'; DELETE FROM other WHERE coalesce(m ->> 'mx', '') <> 'keep' AND k > '11'});
is($db->selectrow_array(q{SELECT string_agg(concat(k, ':', n, ':', u), ' ' ORDER BY k) FROM other}),
	'10:2:20 11:3:11 12:2:12 14:1:14', '... and tests it');
$db->do('ALTER FOREIGN TABLE other ADD CHECK (n < limits)');
is(state_of($db, q{UPDATE other SET n = 9 WHERE k = '14'}), '23514', 'a CHECK constraint is still enforced');

$db->do('SET htable_fdw.enable_projection = off');
cmp_ok(received(q{UPDATE buffered SET n = n + 1 WHERE k = '27'}), '>', VALUE_BYTES,
	'without enable_projection, the values are fetched');

# ---- many small cells ----

$db->do('RESET htable_fdw.enable_projection');
my $members = q{(SELECT jsonb_object_agg('m' || i, repeat('v', %d)) FROM generate_series(1, %d) i)};
$db->do(qq{DROP INDEX other_u_idx; DELETE FROM other});
$db->do(qq{CREATE FOREIGN TABLE maps (k text OPTIONS (column ':key'), n int, m jsonb OPTIONS (column 'f:m*'))
	SERVER hbase OPTIONS (table_name '$other', family 'f', $mode{buffered})});
my $ten = 'FROM generate_series(1, 10) k';
sub fill_maps { return $db->do(sprintf "DELETE FROM maps; INSERT INTO maps SELECT k, 1, $members $ten", @_) }
sub strips { return plan_of($db, 'UPDATE maps SET n = n * 2', 'VERBOSE') =~ /without unused values/ ? 1 : 0 }
fill_maps(1, 300);
$db->do('ANALYZE maps');
is(strips(), 0, 'HBase is spared the filter for a large map of small values');
fill_maps(2000, 5);
$db->do('ANALYZE maps');
is(strips(), 1, '... but strips large values of a map');
for my $sql ('UPDATE maps SET n = n * 2',
	qq{INSERT INTO maps SELECT k, 1 $ten ON CONFLICT (k) DO UPDATE SET n = maps.n + 1})
{
	is(join('', map { fill_maps(@$_); $db->do($sql); strips() } [ 1, 300 ], [ 2000, 5 ]), '01',
		"the size of the cells is learned without ANALYZE: $sql");
	$db->do('ANALYZE maps');
}
$db->do($_) for sprintf("INSERT INTO maps VALUES ('a', 1, $members)", 1, 300),
	q{DELETE FROM maps WHERE k = 'a' AND n = 1};
is(strips(), 1, '... but not from one unusual row');
fill_maps(1, 300);
sub upsert { return $db->do("INSERT INTO maps VALUES ($_[0], 1) ON CONFLICT (k) DO UPDATE SET n = maps.n + 1") }
upsert($_) for 1 .. 10;
is(strips(), 0, 'the rows of several statements add up');
fill_maps(2000, 5);
upsert(1);
is(strips(), 1, '... and one row with large values ends the hint');
fill_maps(1, 300);
upsert($_) for 1 .. 10;
is(strips(), 1, '... which then needs more rows to return');

# ---- another program changes the row before COMMIT ----

my $table = $table{buffered};
my %outside = (
	'n' => put($table, '10', 'f', 'n', 7), 'n to the same' => put($table, '10', 'f', 'n', 1),
	'body' => put($table, '10', 'f', 'body', 'other'), 'a new cell' => put($table, '10', 'f', 'z', 'z'),
	'no s' => "delete\t$table\t10\tf\ts\t-", 'no row' => "delete\t$table\t10\tf\t-\t-");
my %seen;
for my $sql (q{UPDATE buffered SET n = n + 1 WHERE k = '10'}, q{UPDATE buffered SET n = n + 1 WHERE s IS NOT NULL},
	q{DELETE FROM buffered WHERE n = 1},
	q{INSERT INTO buffered (k) VALUES ('10'), ('11') ON CONFLICT (k) DO UPDATE SET n = buffered.n + 1})
{
	for my $change (sort keys %outside)
	{
		my %outcome;
		for my $switch (qw(on off))
		{
			$db->do("SET htable_fdw.enable_projection = $switch");
			fill('buffered', 10, 12);
			$db->do("BEGIN; $sql; SELECT pg_sleep(0.005)");
			$t->htool($outside{$change});
			my $state = state_of($db, 'COMMIT');
			$seen{$state}++;
			$outcome{$switch} = "$state " . (contents('buffered') // '');
		}
		is($outcome{on}, $outcome{off}, "the same outcome after a change of $change: $sql");
	}
}
is(join(',', sort keys %seen), ',40001', 'some of these changes conflict, and some do not');

$db->disconnect;
$t->finish;
done_testing();
