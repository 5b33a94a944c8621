# rows_without_marker.pl - every statement finds the rows that other programs write without Phoenix's marker _0.
#
# Each table is compared with a local twin.  Blocks are counted as in cold_reads.pl.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSnapshots;
use HTableTest qw(explain_text explain_values messages_of put);
use Test::More;

use constant { ROWS => 200, DAY_MS => 86_400_000, BODY_BYTES => 2000 };

my $t = HTableTest->begin('rows_without_marker');
my $db = $t->connect;
my $table = $t->table('rows');

# Returns the rows of a statement, or its SQLSTATE.
sub answer
{
	my ($sql) = @_;
	my $rows = eval { $db->selectall_arrayref($sql) } or return $db->state;
	return join ' ', sort map { join '|', map { $_ // '-' } @$_ } @$rows;
}

sub used
{
	my ($counter, $sql) = @_;
	my $sum = "SELECT sum($counter) FROM htable_get_connections()";
	my $before = $db->selectrow_array($sum);
	$db->do($sql);
	return $db->selectrow_array($sum) - $before;
}

sub blocks
{
	my ($sql) = @_;
	$t->htool("uncache\t$table");
	$db->do($sql);
	return ($t->htool("uncache\t$table"))[0];
}

# Every third row lacks the marker.  Of those, some have only BODY, only N, or only TOWN.  With a TTL, one has expired.
sub load
{
	my ($town, $has_ttl) = @_;
	my $old = time() * 1000 - 2 * DAY_MS;
	my @puts = $has_ttl ? map { put($table, 'k150x', 'f', $_, 'x', $old) } qw(_0 BODY N) : ();
	$db->do('DROP TABLE IF EXISTS twin;'
		. ' CREATE TABLE twin (k text COLLATE "C" PRIMARY KEY, body text, n text, town text)');
	for my $i (1 .. ROWS + 1)
	{
		my %row = (BODY => 'b' x BODY_BYTES, N => "n$i", TOWN => 't' . $i % 5);
		my $key = sprintf 'k%03d', $i;
		my $only = $i % 3 ? undef : (undef, qw(BODY N TOWN))[ $i / 3 % 4 ];
		%row = ($only => $row{$only}) if $only;
		push @puts, map { put($table, $key, $_ eq 'TOWN' ? $town : 'f', $_, $row{$_}) } keys %row;
		push @puts, put($table, $key, 'f', '_0', 'x') if $i % 3;
		$db->do('INSERT INTO twin VALUES ($1, $2, $3, $4)', undef, $key, @row{qw(BODY N TOWN)});
	}
	return $t->htool("create\t$table\tf,VERSIONS=3;w", @puts, "flush\t$table");
}

sub columns
{
	my ($town) = @_;
	return qq{k text OPTIONS (column ':key') COLLATE "C" NOT NULL, body text OPTIONS (column 'f:BODY'),
		n text OPTIONS (column 'f:N'), town text OPTIONS (column '$town:TOWN')};
}

sub declare
{
	my ($town, $options) = @_;
	return $db->do('DROP FOREIGN TABLE IF EXISTS t; CREATE FOREIGN TABLE t (' . columns($town) . ') SERVER hbase'
		. " OPTIONS (table_name '$table', encoding 'phoenix', row_marker 'f:_0', cache_blocks 'on' $options)");
}

my $list = join ', ', map { "'k$_'" } 140 .. 165, '150x', 'absent';
my @queries = (
	'SELECT count(*) FROM @', 'SELECT count(*), count(n), max(town) FROM @', 'SELECT min(k), max(k) FROM @',
	'SELECT k FROM @', 'SELECT k, n FROM @', 'SELECT k, town FROM @', 'SELECT k, length(body) FROM @',
	'SELECT k FROM @ WHERE n IS NULL', q{SELECT k FROM @ WHERE n > 'n1'}, 'SELECT count(n) FROM @',
	q{SELECT k, n FROM @ WHERE k >= 'k190'}, 'SELECT k, n FROM @ ORDER BY k DESC LIMIT 9',
	'SELECT k FROM @ WHERE n IS NULL ORDER BY k DESC LIMIT 3', 'SELECT town, count(*) FROM @ GROUP BY 1',
	"SELECT k FROM @ WHERE k IN ($list)", "SELECT k, n FROM @ WHERE k IN ($list)",
	"SELECT k, town FROM @ WHERE k IN ($list) ORDER BY k DESC LIMIT 12",
	(map { "SELECT k, n FROM @ WHERE k = '$_'" } qw(k003 k009 k150x)),
	"SELECT v FROM unnest(ARRAY[$list]) v WHERE NOT EXISTS (SELECT FROM @ WHERE k = v)",
	"SELECT v, k, n FROM unnest(ARRAY[$list]) v LEFT JOIN @ ON k = v");
my @changes = (
	q{INSERT INTO @ (k, n) VALUES ('k009', 'again')},
	q{INSERT INTO @ (k, n) VALUES ('k021', 'again'), ('k150x', 'new') ON CONFLICT DO NOTHING RETURNING k},
	q{UPDATE @ SET n = 'set' WHERE k = 'k033' RETURNING k}, q{UPDATE @ SET n = 'direct' WHERE k IN ('k045', 'k048')},
	q{UPDATE @ SET town = 'none' WHERE n IS NULL AND k < 'k100' RETURNING k},
	q{DELETE FROM @ WHERE k IN ('k105', 'k111') RETURNING k},
	q{DELETE FROM @ WHERE n IS NULL AND k > 'k170' RETURNING k});
my $upsert = q{INSERT INTO @ AS o (k, n) VALUES ('k117', 'u') ON CONFLICT (k) DO UPDATE SET n = o.town RETURNING k, n};

sub same
{
	my ($name, @statements) = @_;
	return is_deeply({ map { $_ => answer(s/\@/t/r) } @statements }, { map { $_ => answer(s/\@/twin/r) } @statements },
		$name);
}

for my $town (qw(f w))
{
	for my $ttl ('', ", row_ttl '1d'")
	{
		my $name = ($town eq 'f' ? 'one family' : 'two families') . ($ttl ? ', row_ttl' : '');
		load($town, $ttl);
		declare($town, $ttl);
		same("$name: queries find all rows", @queries);
		is(messages_of($db, 'ANALYZE t'), '', '... ANALYZE has no warning');
		same('... and so do the plans that follow it', @queries);
		cmp_ok(used(bytes_received => 'SELECT k, n FROM t'), '<', ROWS * BODY_BYTES / 10,
			'... without receiving the value of the first cell');
		my $marked = q{SELECT n FROM t WHERE k IN ('k001', 'k101')};
		$db->do($marked);
		my $blocks = blocks($marked);

		$db->do(q{ALTER FOREIGN TABLE t OPTIONS (ADD trust_row_marker 'on')});
		is($blocks, blocks($marked), '... and read no more blocks than a trusted marker for keys that have it');
		is((explain_values(explain_text($db, 'SELECT k, n FROM t'), 'Row Existence'))[0], 'row_marker',
			'trust_row_marker makes scans rely on the marker');
		like(messages_of($db, 'ANALYZE t'), qr/contradict.*Set "trust_row_marker" to off/s, '... and ANALYZE warn');

		declare($town, $ttl);
		$db->do('SET htable_fdw.write_mode = through');
		same("$name: writes of mode through find all rows", @changes[ 0 .. 3 ]);
		$db->do('RESET htable_fdw.write_mode; ANALYZE t; BEGIN');
		same('... also in a transaction', @changes[ 4 .. $#changes ], $upsert, @queries);
		$db->do('COMMIT');
		same('... and store the same rows', 'TABLE @');
	}
}

declare('w', '');
is(answer(q{ALTER TABLE t OPTIONS (ADD trust_row_marker 'on')}), '23502', 'ALTER TABLE verifies trust_row_marker');

# Another marker with row_ttl is trusted by default.  No row has this one.
declare('w', ", row_ttl '1d', trust_row_marker 'off'");
$db->do(q{ALTER FOREIGN TABLE t OPTIONS (SET row_marker 'f:_')});
same('with trust_row_marker off, queries rely on no marker', @queries);

declare('w', '');
$db->do(q{ALTER FOREIGN TABLE t DROP n, ADD m jsonb OPTIONS (column 'f:N*'); ANALYZE t});
is(answer(q{SELECT k, m ->> 'N' FROM t}), answer('SELECT k, n FROM twin'), 'members of a map keep their values');

declare('w', '');
$db->do(q{ALTER FOREIGN TABLE t ADD namesake text OPTIONS (column 'w:N')});
$db->do(q{UPDATE t SET namesake = body WHERE body IS NOT NULL; ANALYZE t});
is(answer('SELECT k, n FROM t'), answer('SELECT k, n FROM twin'), 'a column may have a namesake in another family');
cmp_ok(used(bytes_received => 'SELECT k, n FROM t'), '<', ROWS * BODY_BYTES / 10, '... whose values are not sent');
$db->do('UPDATE t SET namesake = NULL WHERE namesake IS NOT NULL');

my $snapshots = HTableSnapshots->new($t, $db, $table);
$snapshots->take($table);
for my $ttl ('', ", row_ttl '1d'")
{
	$snapshots->declare($table, columns('w'), "encoding 'phoenix', row_marker 'f:_0' $ttl");
	is_deeply([ map { answer(s/\@/kept/r) } @queries ], [ map { answer(s/\@/live/r) } @queries ],
		"a snapshot has the same rows$ttl");
}
$t->htool("drop-snapshot\t$table");

$db->disconnect;
$t->finish;
done_testing();
