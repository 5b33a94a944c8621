# series_loads.pl - a load of wide rows is linear in any order, and has the results, errors and locks of a local table.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLanding;
use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

# A transaction locks its first 10 000 cells, and only later ones are sorted.
use constant { USERS => 20, CELLS => 30_000 };

my $t = HTableTest->begin('series_loads');
my ($db, $other) = map { $t->connect } 1, 2;
my %table = map { $_ => $t->table($_) } qw(cells versions early late);
$t->htool((map {"create\t$table{$_}\tf"} qw(cells early late)), "create\t$table{versions}\tf,VERSIONS=1000000");
$_->do(q{SET client_min_messages = error; SET lock_timeout = '60s'}) for $db, $other;

my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $cell = qq{$key, q int OPTIONS (column ':qualifier', encoding 'binary'), v int OPTIONS (column ':value')};
my $version = qq{$key, gone int, q bigint OPTIONS (column ':timestamp'), v int NOT NULL};
my %of = map { $_ => "SERVER hbase OPTIONS (table_name '$table{$_}', family 'f', truncatable 'on'" } keys %table;
$db->do(<<~"END");
	CREATE TABLE twin (k text COLLATE "C", q int, v int, PRIMARY KEY (k, q));
	CREATE FOREIGN TABLE cells ($cell) $of{cells}, shape 'cells');
	CREATE FOREIGN TABLE upserts ($cell) $of{cells}, shape 'cells', insert_mode 'upsert');
	CREATE FOREIGN TABLE versions ($version) $of{versions}, shape 'versions');
	ALTER FOREIGN TABLE versions DROP gone;
	CREATE TABLE parted (v int, k text COLLATE "C", q int) PARTITION BY RANGE (k);
	CREATE FOREIGN TABLE early ($cell) $of{early}, shape 'cells');
	CREATE FOREIGN TABLE late ($cell) $of{late}, shape 'cells');
	ALTER TABLE parted ATTACH PARTITION early FOR VALUES FROM (MINVALUE) TO ('u2');
	ALTER TABLE parted ATTACH PARTITION late FOR VALUES FROM ('u2') TO (MAXVALUE)
	END

# Returns a query for the cells $first to $last in the order of time.  Cell i has the value $value.
sub series
{
	my ($first, $last, $value) = @_;
	return sprintf q{SELECT 'u' || i %% %d, 1 + i / %1$d, %s FROM generate_series(%d, %d) i}, USERS, $value // 'i',
		$first, $last;
}

sub contents
{
	my ($name) = @_;
	return outcome($db, "SELECT count(*), sum(hashtext(concat_ws(' ', k, q, v))) FROM $name");
}

# Runs statements, in which "@" is the table, and rolls them back.  Returns their outcomes and the table's contents.
sub tried
{
	my ($name, @statements) = @_;
	$db->do('BEGIN');
	my @outcomes = ((map { outcome($db, s/@/$name/gr) } @statements), contents($name));
	$db->do('ROLLBACK');
	return join ' | ', @outcomes;
}

my $insert = 'INSERT INTO @ (k, q, v)';
my $all = series(0, CELLS - 1);
my $skip = 'ON CONFLICT DO NOTHING';
my $replace = 'ON CONFLICT (k, q) DO UPDATE SET v = EXCLUDED.v';

# ---- what a load costs ----

# Returns the bytes of all copies of uncommitted cells that a load leaves.
sub buffered_bytes
{
	my ($name, $sql) = @_;
	$db->do($_) for 'BEGIN', q{SET LOCAL htable_fdw.pending_memory = '1GB'}, $sql =~ s/@/$name/r;
	my $bytes = $db->selectrow_array(q{SELECT sum(used_bytes) FROM pg_backend_memory_contexts
		WHERE name = 'htable_fdw changes in memory'});
	$db->do('ROLLBACK');
	return $bytes;
}

my $many = series(0, 199_999);
for my $load ([ 'cells', '' ], [ 'cells', $skip ], [ 'cells', $replace ], [ 'upserts', '' ], [ 'versions', '' ],
	[ 'versions', $skip ], [ 'parted', $skip ])
{
	my ($name, $clause) = @$load;
	cmp_ok(buffered_bytes($name, "$insert $many $clause"), '<', 200_000 * 80,
		"a load by time copies few cells: $name $clause");
}
cmp_ok(buffered_bytes('cells', "$insert $many ORDER BY hashint4(i)"), '<', 200_000 * 80, '... also if it is shuffled');
cmp_ok(buffered_bytes('cells', "$insert SELECT 'u', i, i FROM generate_series(1, 100000) i"), '<', 100_000 * 100,
	'... or has a single row');

# ---- results ----

# Cells from before and after the sort's beginning are stored.
my $stored = series(0, CELLS - 1, -1) . ' WHERE i % 997 = 0';
my $twice = "$all UNION ALL " . series(CELLS / 2, CELLS + 999, '-i');
for my $name (qw(cells versions parted))
{
	for my $case ([ 'a load', "$insert $all" ],
		[ 'DO NOTHING keeps the first value, and counts exactly', "$insert $stored", "$insert $twice $skip" ],
		[ 'a repeated cell is a duplicate', "$insert $all UNION ALL " . series(CELLS - 5000, CELLS - 5000) ],
		[ 'a savepoint undoes only its load', "$insert " . series(0, 99), 'SAVEPOINT s',
			"$insert " . series(100, CELLS) . ' UNION ALL ' . series(0, 0), 'ROLLBACK TO s',
			"$insert " . series(100, CELLS) ])
	{
		my ($promise, @statements) = @$case;
		is(tried($name, @statements), tried('twin', @statements), "$name: $promise");
	}
}
my @upsert = ("$insert $stored", "$insert $all $replace");
is(tried('cells', @upsert), tried('twin', @upsert), 'DO UPDATE replaces cells');
like(tried('cells', "$insert $twice $replace"), qr/^SQLSTATE 21000/, '... each only once');
is(tried('upserts', "$insert $twice") =~ s/.*\| //r,
	tried('twin', "$insert $all", "$insert " . series(CELLS / 2, CELLS + 999, '-i') . " $replace") =~ s/.*\| //r,
	'upsert mode keeps the last value');

my $expected = tried('twin', "$insert $twice $skip");
is(tried('cells', 'SET LOCAL work_mem = 64', "$insert $twice $skip"), "0 | $expected", 'the sort may use files');
my $few = "$insert " . series(0, 299) . ' UNION ALL ' . series(200, 399) . " $skip";
is(tried('cells', 'SET LOCAL htable_fdw.enable_insert_buffer = off', $few), '0 | ' . tried('twin', $few),
	'"enable_insert_buffer" changes no result');

$db->do("INSERT INTO $_ (k, q, v) " . series(CELLS - 3000, CELLS - 3000)) for qw(cells versions twin);
for my $name (qw(cells versions twin))
{
	is(outcome($db, "INSERT INTO $name (k, q, v) $all"), 'SQLSTATE 23505', "$name: a stored cell is a duplicate");
	is(outcome($db, "INSERT INTO $name (k, q, v) $all $skip"), CELLS - 1, '... which DO NOTHING skips');
}
is(contents($_), contents('twin'), "COMMIT has written all of $_") for qw(cells versions);

my $received = 'SELECT sum(bytes_received) FROM htable_get_connections()';
my $before = $db->selectrow_array($received);
is(outcome($db, "INSERT INTO versions (k, q, v) $all $skip"), 0, 'a repeated load of versions adds nothing');
cmp_ok($db->selectrow_array($received) - $before, '<', CELLS * 50 * 5, '... and reads the histories only a few times');
$db->do($_) for 'TRUNCATE twin', 'TRUNCATE cells', 'TRUNCATE versions';

# ---- errors of COPY ----

sub copy_error
{
	my ($name, $line, $bad_row) = @_;
	my @rows = map { [ 'u' . $_ % USERS, 1 + int($_ / USERS), $_ ] } 0 .. CELLS - 1;
	$rows[ $line - 1 ] = $bad_row;
	return eval { $t->copy_rows($db, "$name (k, q, v)", \@rows); 1 } ? 'no error' : $@;
}

like(copy_error('cells', 25_123, [ '', 1, 1 ]), qr/line 25123\b/, 'an empty key keeps its line of COPY');
like(copy_error('versions', 25_123, [ 'u1', -5, 1 ]), qr/line 25123\b/, '... and so does a bad timestamp');
like(copy_error('cells', 25_123, [ 'u1', 1, 1 ]), qr/Key \(k, q\)=\(u1, 1\) already exists/, 'a duplicate is named');

$db->do(qq{CREATE FOREIGN TABLE brief ($version, ttl interval OPTIONS (column ':ttl'))
	$of{versions}, shape 'versions')});
like(tried('brief', "INSERT INTO @ (k, q, v, ttl) SELECT *, NULL::interval FROM ($all) s UNION ALL "
			. q{SELECT 'brief', extract(epoch FROM clock_timestamp()) * 1000, 0, '1 s' UNION ALL }
			. q{SELECT 'last', 1, 0, NULL FROM pg_sleep(1.2)}),
	qr/^30002 /, 'a row does not fail because it has expired while it was sorted');

# ---- files ----

my $lake = HTableLanding->new($db);
my $records = join '', map { sprintf "u%d,%d,%d\n", $_ % USERS, 1 + $_ / USERS, $_ } 0 .. CELLS - 1;
$lake->put("series/$_.csv", "k,q,v\n$records") for qw(first again);
$db->do(q{CREATE FOREIGN TABLE files (k text, q int, v int) SERVER lake OPTIONS (path 'series/*.csv')});
is(outcome($db, "CALL htable_load_new_files('INSERT INTO cells TABLE files $skip')"), '2,' . CELLS,
	'htable_load_new_files counts the written cells');
is(contents('cells'), tried('twin', "$insert $all") =~ s/.*\| //r, '... and writes them all');
$db->do('TRUNCATE cells');

# ---- functions ----

$db->do(<<~'END');
	CREATE FUNCTION so_far(name text) RETURNS int LANGUAGE plpgsql AS $$
	DECLARE n int; BEGIN EXECUTE 'SELECT count(*) FROM ' || name INTO n; RETURN n; END$$;
	CREATE FUNCTION guarded(name text) RETURNS int LANGUAGE plpgsql AS $$
	BEGIN RETURN so_far(name); EXCEPTION WHEN OTHERS THEN RETURN -1; END$$;
	CREATE FUNCTION doubled(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END'
	END
for my $case ([ 'so_far', 20_123, '' ], [ 'so_far', 20_123, $skip ], [ 'so_far', 20_123, $replace ],
	[ 'guarded', 20_000, '' ])
{
	my ($function, $at, $clause) = @$case;
	my $sql = "$insert " . series(0, 20_200, "CASE i WHEN $at THEN $function('\@') ELSE i END") . " $clause";
	is(tried('cells', $sql), tried('twin', $sql), "function $function sees all rows before its own: $clause");
}
cmp_ok(buffered_bytes('cells', "$insert " . series(0, 199_999, 'doubled(i) + (random() > 2)::int')), '<', 200_000 * 80,
	'functions that cannot see rows do not prevent the sort');

# ---- two sessions ----

sub sees_waiting
{
	my ($observer, $waiter) = @_;
	return $observer->selectrow_array("SELECT pg_blocking_pids($waiter->{pg_pid}) <> '{}'");
}

sub result_of
{
	my ($session) = @_;
	my $count;
	return sqlstate_of($session, sub { $count = $session->pg_result + 0 }) || $count;
}

# The other session stops amid its load.  In a local table it then holds all earlier cells, and none of the later.
for my $race ([ '', 'ROLLBACK', 8000 ], [ '', 'COMMIT', '23505' ], [ $skip, 'COMMIT', 0 ], [ $replace, 'COMMIT', 8000 ])
{
	my ($clause, $end, $outcome) = @$race;
	my $gatekeeper = $t->connect;
	my $pause = 'CASE i WHEN 7500 THEN length(pg_advisory_xact_lock_shared(1)::text) ELSE i END';
	$gatekeeper->do('SELECT pg_advisory_lock(1)');
	$other->do('BEGIN');
	$other->do('INSERT INTO cells ' . series(0, CELLS - 1, $pause) . " $clause", { pg_async => PG_ASYNC });
	wait_for(30, sub { sees_waiting($gatekeeper, $other) });
	$db->do('INSERT INTO cells ' . series(6000, 13_999) . " $clause", { pg_async => PG_ASYNC });
	wait_for(30, sub { $db->pg_ready || sees_waiting($gatekeeper, $db) });
	$gatekeeper->disconnect;
	is(result_of($other) . state_of($other, $end) . ' ' . result_of($db), CELLS . " $outcome",
		"loads of the same cells take turns, without a deadlock: $clause $end");
	$db->do('TRUNCATE cells');
}

$other->do($_) for 'BEGIN', 'INSERT INTO cells ' . series(25_000, 25_000, -1);
$db->do("INSERT INTO cells $all $skip", { pg_async => PG_ASYNC });
wait_for(30, sub { $db->pg_ready || sees_waiting($other, $db) });
$other->do('COMMIT');
is(result_of($db), CELLS - 1, 'a sorted cell waits for its holder, and is then skipped');
$db->do('TRUNCATE cells');

$t->finish;
done_testing();
