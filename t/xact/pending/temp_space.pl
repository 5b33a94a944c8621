# temp_space.pl - whichever temporary file reaches temp_file_limit, the statement fails,
# and the transaction commits or rolls back cleanly.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('temp_space');
my $db = $t->connect(PrintWarn => 1, pg_errorlevel => 0);
my @warnings;
local $SIG{__WARN__} = sub { push @warnings, grep { !/^NOTICE/ } @_ };
my %hbase = map { $_ => $t->table($_) } qw(wide kept moved);
$t->htool(map { "create\t$hbase{$_}\tcf" } qw(wide kept));
HTableBulk::use_staging($db, 'hbase');

sub value { my ($sql) = @_; return join ' ', $db->selectrow_array($sql) }

sub temp_kb
{
	return value(q{SELECT coalesce(sum(size), 0)::int / 1024 FROM pg_ls_tmpdir()}
		. q{ WHERE name LIKE 'pgsql_tmp' || pg_backend_pid() || '.%'});
}

# Returns a query for $count rows of about 1 kB, which do not compress.
sub rows
{
	my ($prefix, $count) = @_;
	return "SELECT '$prefix' || 1.0 / i, i, (SELECT string_agg(md5(i || '.' || j), '') FROM generate_series(1, 32) j)"
		. " FROM (SELECT generate_series(1, $count) i) s";
}

for ([qw(buffered wide transaction)], [qw(direct wide through)], [qw(loaded wide bulk)], [qw(kept kept transaction)],
	[qw(kept_loaded kept bulk)])
{
	$db->do("CREATE FOREIGN TABLE $_->[0] (k text OPTIONS (column ':key') COLLATE \"C\", n int, v text) SERVER hbase"
		. " OPTIONS (table_name '$hbase{$_->[1]}', family 'cf', write_mode '$_->[2]', insert_mode 'upsert')");
}
$db->do($_) for 'INSERT INTO direct ' . rows('old', 600), 'CREATE TABLE journal (said text)',
	'CREATE TABLE movable (k text PRIMARY KEY, n int, v text)', 'INSERT INTO movable ' . rows('m', 150),
	'ANALYZE direct', "SET work_mem = '64kB'", "SET maintenance_work_mem = '1MB'",
	"SET htable_fdw.pending_memory = '1MB'", "SET temp_file_limit = '200kB'";
my $checksum = 'SELECT count(*), sum(n), sum(hashtext(v)) FROM direct';
my $before = value($checksum);

# SQL that fills most of temp_file_limit by a cursor.  A scan caches only rows that fit the limit, and so would not
# reach it alone.
my $fill = q{SET LOCAL temp_file_limit = '4MB'; DECLARE filler CURSOR FOR SELECT *}
	. q{ FROM unnest(array_fill(repeat('x', 1000), '{3900}')); MOVE filler};
my @statements = (
	[ 'buffered changes', 'INSERT INTO buffered ' . rows('new', 3000) ],
	[ 'the rows of a bulk load', 'INSERT INTO loaded ' . rows('new', 3000) ],
	[ 'rows that were read for a change', "UPDATE buffered SET n = length(v)" ],
	[ 'postponed inserts', "INSERT INTO direct SELECT k || '+', n, v FROM direct" ],
	[ 'postponed updates', "UPDATE direct SET v = repeat(k, 100) WHERE n <= (SELECT max(n) FROM direct)" ],
	[ 'the cached rows of a rescan',
		"$fill; SELECT (SELECT max(v) FROM direct WHERE n = i) FROM generate_series(1, 50) i" ],
	[ 'the rows of a table that moves back', "SELECT htable_move_back('direct')" ],
	[ 'the HFile of a move', "SELECT htable_move('movable', 'hbase', '$hbase{moved}')" ]);
my $commits = 0;
for (@statements)
{
	my ($file, $sql) = @$_;
	@warnings = ();
	$commits++;
	$db->do("BEGIN; INSERT INTO kept VALUES ('$file', 1); SAVEPOINT s");
	is(state_of($db, $sql), '53400', "no space for $file") or diag $db->errstr;
	$db->do("ROLLBACK TO s; INSERT INTO journal VALUES ('$file')");
	is(temp_kb(), 0, '... ROLLBACK TO frees the space');
	is(state_of($db, 'COMMIT'), '', '... and the transaction commits');
	is(state_of($db, "INSERT INTO journal VALUES ('lost'); $sql"), '53400', '... or, without a savepoint, rolls back');
	is(value('SELECT (SELECT count(*) FROM kept), count(*) FROM journal') . ' ' . value($checksum),
		"$commits $commits $before", '... with the right rows');
	is("@warnings", '', '... and without a warning');
}

# ---- files that COMMIT writes or reads ----

for ([ 'the HFile', 150, '200kB' ], [ 'the sort', 2500, '3MB' ])
{
	$db->do("BEGIN; SET LOCAL temp_file_limit = '$_->[2]'; INSERT INTO kept VALUES ('lost', 1); INSERT INTO loaded "
		. rows('new', $_->[1]));
	is(state_of($db, 'COMMIT'), '53400', "COMMIT fails without space for $_->[0] of a bulk load");
	is(value('SELECT count(*) FROM kept') . ' ' . value($checksum), "$commits $before", '... and writes nothing');
}
is_deeply([ HTableBulk::leftovers($hbase{wide}) ], [], '... nor leaves staged files');

for my $table (qw(kept kept_loaded))
{
	$db->do("BEGIN; SET LOCAL htable_fdw.pending_memory = '64kB'; INSERT INTO journal VALUES ('spilled');"
		. " INSERT INTO $table " . rows($table, 70));
	cmp_ok(temp_kb(), '>', 0, "rows for $table are in a file");
	$db->do("DO \$\$ BEGIN INSERT INTO $table " . rows($table, 3000)
		. '; EXCEPTION WHEN configuration_limit_exceeded THEN END $$');
	$db->do('SET LOCAL temp_file_limit = 0') if $table eq 'kept';
	is(state_of($db, 'COMMIT'), '', '... and are committed after an EXCEPTION block has caught the limit');
	is(value("SELECT count(*), max(n) FROM kept WHERE k ~ '^$table\\d'"), '70 70', '... without those of the block');
}
$db->do(q{RESET temp_file_limit; SET work_mem = '64kB'});
like(join("\n", @{ $db->selectcol_arrayref(q{EXPLAIN (ANALYZE, BUFFERS) UPDATE direct SET v = v || 'x'}) }),
	qr/temp read=\d+ written=\d+/, 'EXPLAIN counts the blocks of temporary files');
is("@warnings", '', 'no file is left open');

$t->finish;
done_testing();
