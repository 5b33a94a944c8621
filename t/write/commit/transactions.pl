# transactions.pl - with write_mode 'transaction', a transaction's changes are seen by itself, by others after COMMIT,
# and by nobody after ROLLBACK; a concurrent change ends it with 40001, and nothing is written.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(least_of rpcs_of);
use HTableTest qw(put sqlstate_of explain_text wait_for how_many release_is_before);
use HTableUnsent;
use HTableUtils qw(state_of);
use File::Temp;
use POSIX ();
use Test::More;

my $rounds = how_many('HTABLE_TEST_ROUNDS', 20, 50);

my $t = HTableTest->begin('transactions');
my $db = $t->connect;
my $other = $t->connect;
my $table = $t->table('acc');
$_->do('SET client_min_messages = error') for $db, $other;
my $create = "create\t$table\tcf,VERSIONS=5;attr\tb";
$t->htool($create);
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");

my $columns = q{id text OPTIONS (column ':key') COLLATE "C", t text, n bigint OPTIONS (encoding 'binary')};
sub declare
{
	my ($name, $list, @given) = @_;
	my %options = (table_name => $table, family => 'cf', @given);
	$db->do("CREATE FOREIGN TABLE $name ($list) SERVER hbase OPTIONS ("
		. join(', ', map { "$_ " . $db->quote($options{$_}) } sort keys %options) . ')');
}
declare('acc', $columns, row_marker => 'cf:_');
declare('wide', "$columns, m jsonb OPTIONS (column 'attr:')", row_marker => 'cf:_');
declare('history', "id text OPTIONS (column ':key') COLLATE \"C\", at timestamptz OPTIONS (column ':timestamp'),"
	. " n bigint OPTIONS (encoding 'binary')", shape => 'versions');

# ---- helpers ----

# Returns the rows of the table as one string.
sub rows
{
	my ($handle) = @_;
	return $handle->selectrow_array("SELECT coalesce(string_agg(id || n, ',' ORDER BY id), '') FROM acc");
}

sub begin_anew
{
	my @sql = @_;
	$db->do('ROLLBACK');
	$db->do("SET htable_fdw.write_mode = 'through'");
	$db->do('DELETE FROM wide');
	$db->do("INSERT INTO acc VALUES ('a', 'x', 1), ('b', 'x', 2), ('c', 'x', 3)");
	$db->do('RESET htable_fdw.write_mode');
	$db->do($_) for @sql;
}

# ---- commit, rollback, savepoints ----

my @changes = ("INSERT INTO acc VALUES ('d', 'x', 4)", "UPDATE acc SET n = 9 WHERE id = 'a'",
	"DELETE FROM acc WHERE id = 'b'");
begin_anew('BEGIN', @changes);
is(rows($db), 'a9,c3,d4', 'a transaction sees its changes');
is(rows($other), 'a1,b2,c3', '... and nobody else does');
$db->do('ROLLBACK');
is(rows($db), 'a1,b2,c3', 'ROLLBACK forgets them');
begin_anew('BEGIN', @changes, 'COMMIT');
is(rows($other), 'a9,c3,d4', 'COMMIT writes them');

begin_anew('BEGIN', 'SAVEPOINT s', "UPDATE acc SET n = 9 WHERE id = 'a'", 'ROLLBACK TO s',
	"UPDATE acc SET t = 'y' WHERE id = 'a'", 'COMMIT');
is_deeply($db->selectall_arrayref("SELECT * FROM acc WHERE id = 'a'"), [ [ 'a', 'y', 1 ] ],
	'ROLLBACK TO undoes what came after the savepoint');

begin_anew(q{DO $$ BEGIN FOR i IN 1..3 LOOP BEGIN INSERT INTO acc VALUES ('k' || i, 'x', i);
	IF i = 2 THEN RAISE 'no'; END IF; EXCEPTION WHEN raise_exception THEN END; END LOOP; END $$});
is(rows($other), 'a1,b2,c3,k11,k33', '... and so does an EXCEPTION block');

begin_anew('BEGIN', "INSERT INTO acc SELECT id || '1', t, n FROM acc");
is($db->do("INSERT INTO acc SELECT id || '2', t, n FROM acc"), 6,
	'INSERT ... SELECT from the table reads what was there before');

begin_anew('BEGIN', 'DECLARE c CURSOR WITH HOLD FOR SELECT id FROM acc ORDER BY id',
	"INSERT INTO acc VALUES ('aa', 'x', 0)", 'COMMIT');
is(join(',', map { $_->[0] } @{ $db->selectall_arrayref('FETCH ALL c') }), 'a,b,c',
	'a cursor sees what was there when it was opened');
$db->do('CLOSE c');

{
	my $new = $t->connect;
	$new->do('SET client_min_messages = error');
	$new->do($_) for 'BEGIN', 'SAVEPOINT s', "INSERT INTO acc VALUES ('first', 'x', -1)", 'ROLLBACK TO s',
		"INSERT INTO acc VALUES ('second', 'x', -1)",
		'SAVEPOINT s', "INSERT INTO acc VALUES ('third', 'x', -1)", 'RELEASE s', 'COMMIT';
	is($db->selectrow_array("SELECT string_agg(id, ',') FROM acc WHERE n = -1"), 'second,third',
		'... also where a session begins with one');
	$new->disconnect;
}

# ---- reading ----

sub ids
{
	my ($where) = @_;
	return join ',', map { $_->[0] } @{ $db->selectall_arrayref("SELECT id FROM acc $where") };
}

begin_anew('BEGIN', "UPDATE acc SET n = 20 WHERE id = 'a'");
is(ids('WHERE n = 1'), '', 'conditions look at changed rows as they are: not at what HBase has');
is(ids('WHERE n = 20'), 'a', '... but at the change');
is(ids("WHERE n < 10 AND id >= 'a' ORDER BY id"), 'b,c', '... also in ranges');
is(ids("WHERE id IN ('a', 'c') AND n > 10"), 'a', '... and of lists of keys');
is($db->selectrow_array('SELECT count(*) FROM acc'), 3, '... and count(*) counts them once');

begin_anew();
my $salted = $t->table('salted');
$t->htool("create\t$salted\tcf");
declare('salted', $columns, table_name => $salted, row_marker => 'cf:_', salt_buckets => 4);
for my $name ('acc', 'salted')
{
	begin_anew('DELETE FROM salted', "INSERT INTO salted VALUES ('a', 'x', 1), ('b', 'x', 2), ('c', 'x', 3)", 'BEGIN',
		"DELETE FROM $name WHERE id < 'c'", "INSERT INTO $name VALUES ('bb', 'x', 5)");
	my $found = sub { return join ',', @{ $db->selectcol_arrayref("SELECT id FROM $name ORDER BY id $_[0]") } };
	is($found->('LIMIT 1'), 'bb', "$name: LIMIT finds rows in their order");
	is($found->('DESC LIMIT 2'), 'c,bb', '... and from the end');
}

begin_anew('BEGIN', 'SAVEPOINT s');
is(state_of($db, "INSERT INTO acc VALUES ('a', 'x', 0)"), '23505', 'a key that is there is an error at once');
$db->do($_) for 'ROLLBACK TO s', "INSERT INTO acc VALUES ('d', 'x', 0)", 'SAVEPOINT s';
is(state_of($db, "INSERT INTO acc VALUES ('d', 'x', 0)"), '23505', '... also if this transaction has inserted it');
$db->do('ROLLBACK TO s');
is($db->do("INSERT INTO acc VALUES ('d', 'x', 0) ON CONFLICT DO NOTHING") + 0, 0,
	'... and ON CONFLICT DO NOTHING skips it');

my $kept = 0;
for my $i (1 .. 100)
{
	begin_anew() if $i == 1;
	$db->do($_) for 'BEGIN', "DELETE FROM acc WHERE id = 'a'", "INSERT INTO acc VALUES ('a', 'x', $i)", 'COMMIT';
	$kept++ if $db->selectrow_array("SELECT n FROM acc WHERE id = 'a'") == $i;
}
is($kept, 100, 'a row that is deleted and inserted is there');

# ---- other writers ----

begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 1), ('e', 'x', 1)");
$t->htool(put($table, 'd', 'cf', '_', 'x'), put($table, 'd', 'cf', 'n', "\0\0\0\0\0\0\0\2"));
is(state_of($db, 'COMMIT'), '40001', 'a key that another program has inserted meanwhile ends the transaction');
is(rows($other), 'a1,b2,c3,d2', '... and nothing of it is written');

begin_anew('BEGIN', "UPDATE acc SET n = n * 2 WHERE id = 'a'");
$t->htool(put($table, 'a', 'cf', 'n', "\0\0\0\0\0\0\0\7"));
is(state_of($db, 'COMMIT'), '40001', 'so does a row that another program has changed');
is(rows($other), 'a7,b2,c3', '... whose change stays');

# Returns true once the session $handle waits for a lock, or false after ten seconds.
sub waits
{
	my ($handle) = @_;
	return wait_for(10, sub {
		$db->selectrow_array("SELECT 1 FROM pg_stat_activity"
			. " WHERE pid = $handle->{pg_pid} AND wait_event_type = 'Lock'");
	});
}

begin_anew('BEGIN', "UPDATE acc SET n = n * 2 WHERE id = 'a'");
$other->do("UPDATE acc SET n = n + 5 WHERE id = 'a'", { pg_async => PG_ASYNC });
ok(waits($other), 'who changes the same row waits');
$db->do('COMMIT');
$other->pg_result;
is(rows($other), 'a7,b2,c3', '... and builds upon the first change');

begin_anew('BEGIN');
is($db->selectrow_array("SELECT n FROM acc WHERE id = 'a' FOR UPDATE"), 1, 'SELECT ... FOR UPDATE reads a row');
$t->htool(put($table, 'a', 'cf', 'n', "\0\0\0\0\0\0\0\7"));
$db->do("UPDATE acc SET n = 2 WHERE id = 'a'");
is(state_of($db, 'COMMIT'), '40001', '... which must be the same at COMMIT');
begin_anew('BEGIN', "UPDATE acc SET n = 2 WHERE id = 'a'");
$t->htool(put($table, 'a', 'cf', 'n', "\0\0\0\0\0\0\0\7"));
$db->do('COMMIT');
is(rows($other), 'a2,b2,c3', '... and without it the last change counts');

begin_anew();
my @pids;
for my $session (1 .. 4)
{
	my $pid = fork // die "fork: $!";
	if (!$pid)
	{
		my $mine = $t->connect;
		my $good = eval {
			for (1 .. $rounds)
			{
				$mine->do($_) for 'BEGIN', "UPDATE acc SET n = n + 1 WHERE id = 'a'",
					"UPDATE acc SET n = n + 1 WHERE id = 'b'", 'COMMIT';
			}
			1;
		};
		warn $@ if !$good;
		POSIX::_exit($good ? 0 : 1);
	}
	push @pids, $pid;
}
is(scalar(grep { waitpid($_, 0); $? } @pids), 0, 'four sessions that change the same two rows have no errors');
is(rows($other), 'a' . (1 + 4 * $rounds) . ',b' . (2 + 4 * $rounds) . ',c3', '... and lose nothing');

# ---- several foreign tables ----

begin_anew();
$t->htool(put($table, 'd', 'attr', 'q', '1'));
$db->do($_) for 'BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)";
is_deeply($db->selectall_arrayref("SELECT * FROM wide WHERE id = 'd'"), [ [ 'd', 'x', 4, '{"q": "1"}' ] ],
	'another foreign table shows the change with what HBase has');
$db->do("DELETE FROM acc WHERE id = 'd'");
is_deeply($db->selectall_arrayref("SELECT * FROM wide WHERE id = 'd'"), [ [ 'd', undef, undef, '{"q": "1"}' ] ],
	'... and keeps what the first does not show');
$db->do($_) for "UPDATE wide SET m = '{\"p\": \"1\", \"r\": \"2\"}' WHERE id = 'a'",
	"UPDATE wide SET m = m - 'p' || '{\"q\": \"1\"}' WHERE id = 'a'";
my $map = [ [ '{"q": "1", "r": "2"}' ] ];
is_deeply($db->selectall_arrayref("SELECT m FROM wide WHERE id = 'a'"), $map, 'maps change member by member');
$db->do('COMMIT');
is_deeply($db->selectall_arrayref("SELECT m FROM wide WHERE id = 'a'"), $map, '... and are written so');

begin_anew();
my $versions = $db->selectrow_array("SELECT count(*) FROM history WHERE id = 'a'");
$db->do($_) for 'BEGIN', (map { "UPDATE acc SET n = $_ WHERE id = 'a'" } 11 .. 13), 'COMMIT';
is($db->selectrow_array("SELECT count(*) FROM history WHERE id = 'a'"), $versions + 1,
	'a transaction makes one version of a cell');

# ---- statements in autocommit ----

begin_anew();
is(state_of($db, "INSERT INTO acc SELECT 'k' || i, 'x', 1 / (900 - i) FROM generate_series(1, 900) i"),
	'22012', 'a statement alone that fails');
is(rows($other), 'a1,b2,c3', '... has written nothing');
is(state_of($db, "UPDATE acc SET n = 1 / (3 - n)"), '22012', '... nor has an UPDATE');
is(rows($other), 'a1,b2,c3', '... of any row');
is(state_of($db, "INSERT INTO acc SELECT 'k' || i, 'x', 1 / (20000 - i) FROM generate_series(1, 20000) i"),
	'22012', '... nor has one of more rows than a batch');
is(rows($other), 'a1,b2,c3', '... also where it had come to the last');
is(state_of($db,
	"INSERT INTO acc SELECT 'k' || i, 'x', i FROM generate_series(1, 20000) i UNION ALL SELECT 'c', 'x', 0"),
	'23505', 'nor one with a key that is there');
is(rows($other), 'a1,b2,c3', '... which COMMIT finds before it writes');
{
	my $script = File::Temp->new;
	print $script "\\startpipeline\n", (map { "INSERT INTO acc VALUES ('$_', 'x', 4);\n" } qw(d e a)),
		"\\endpipeline\n";
	close $script or die "$!\n";
	my $said = `pgbench -n -t 1 -M extended -f $script $db->{pg_db} 2>&1`;
	like($said, qr/duplicate row key/, 'a pipeline whose last INSERT fails');
	is(rows($other), 'a1,b2,c3', '... has written nothing');
}
$db->do("INSERT INTO acc SELECT 'k' || i, 'x', i FROM generate_series(1, 10) i");
like(explain_text($db, "UPDATE acc SET n = 0 WHERE id = 'a'"), qr/Write Mode: transaction/,
	'EXPLAIN shows when changes are written');

begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)", "DELETE FROM acc WHERE id = 'a'", 'COMMIT');
is_deeply($db->selectall_arrayref("SELECT server_name, table_name, convert_from(row_key, 'UTF8'), outcome"
	. " FROM htable_last_commit()"),
	[ map { [ 'hbase', $table, $_, 'written' ] } qw(a d) ], 'htable_last_commit() lists the rows of a transaction');
$db->do($_) for 'BEGIN', 'UPDATE acc SET n = n + 1';
$other->do($_) for "SET htable_fdw.write_mode = 'through'", "UPDATE acc SET n = 77 WHERE id = 'b'",
	'RESET htable_fdw.write_mode';
is(state_of($db, 'COMMIT'), '40001', 'after a COMMIT that fails before it writes');
is($db->selectrow_array(q{SELECT count(*) FROM htable_last_commit() WHERE outcome = 'written'}), 0,
	'... it does not list the rows of the previous one');

# ---- a COMMIT that takes long ----

# Begins a COMMIT of 60000 rows, and interrupts it once the first are visible.  Returns its SQLSTATE, its error text,
# and the number of rows that stay.
sub interrupt
{
	my ($how) = @_;
	my $writer = $t->connect;
	$writer->do($_) for 'SET client_min_messages = error', 'BEGIN',
		"INSERT INTO acc SELECT 'z' || i, 'x', i FROM generate_series(1, 60000) i";
	$writer->do('COMMIT', { pg_async => PG_ASYNC });
	wait_for(60, sub { $other->selectrow_array("SELECT 1 FROM acc WHERE id >= 'z' LIMIT 1") });
	$other->do("SELECT $how($writer->{pg_pid})");
	my $state = sqlstate_of($writer, sub { $writer->pg_result });
	my $said = $writer->errstr // '';
	wait_for(60, sub {
		!$other->selectrow_array("SELECT 1 FROM pg_stat_activity WHERE pid = $writer->{pg_pid} AND state = 'active'");
	});
	my $count = $other->selectrow_array("SELECT count(*) FROM acc WHERE id >= 'z'");
	# Deleting the rows would take long, and every later scan would read their delete markers.
	$t->htool($create);
	return ($state, $said, $count);
}
begin_anew();
is(join('', interrupt('pg_cancel_backend')), 60000, 'a cancel comes too late for a COMMIT that is writing');
begin_anew();
is((interrupt('pg_terminate_backend'))[2], 60000, '... and so does the end of its session');
begin_anew();

SKIP:
{
	skip 'only with HTABLE_TEST_ALL', 2 if !$ENV{HTABLE_TEST_ALL};
	my $many = $t->table('many');
	$t->htool("create\t$many\tcf");
	declare('many', $columns, table_name => $many, insert_mode => 'upsert');

	# COMMIT cannot foresee that a table refuses all timestamps.  Its shape makes the COMMIT shared in any case.
	my $refusing = $t->table('refusing');
	$t->htool("create\t$refusing\tcf", join "\t", 'attribute', $refusing, HTableUnsent::TIMESTAMP_LIMIT, -10**9);
	$t->make_server($db, 'second');
	$db->do(q{CREATE FOREIGN TABLE refusing (id text OPTIONS (column ':key'), at bigint OPTIONS (column ':timestamp'),}
		. " t text) SERVER second OPTIONS (table_name '$refusing', family 'cf', shape 'versions')");
	$db->do($_) for 'BEGIN', "INSERT INTO many SELECT i, 'x' FROM generate_series(1, 115000) i",
		"INSERT INTO refusing VALUES ('1', extract(epoch FROM now()) * 1000, 'y')";
	is(state_of($db, 'COMMIT'), '40003', 'a COMMIT fails after more than 100 000 rows');
	is($db->selectrow_array("SELECT outcome FROM htable_last_commit() AS c (server) WHERE server = 'second'"),
		'not written', '... and lists the row that has failed');
}

# ---- many regions, many partitions ----

# The plan must not depend on when the session's cached size of the table expires.
$db->do($_) for "ALTER FOREIGN TABLE acc OPTIONS (ADD parallel_workers '2', ADD use_remote_estimate 'off')",
	'SET parallel_setup_cost = 0', 'SET parallel_tuple_cost = 0', 'SET htable_fdw.enable_aggregate = off',
	'SET min_parallel_table_scan_size = 0';
begin_anew("INSERT INTO acc SELECT 'n' || i, 'x', i FROM generate_series(1, 2000) i", 'ANALYZE acc',
	'PREPARE counted AS SELECT count(*) FROM acc');
my $launched = sub {
	return explain_text($db, 'EXECUTE counted', 'ANALYZE, COSTS OFF, TIMING OFF') =~ /Workers Launched: (\d+)/
		? $1 : 'none';
};
is($launched->(), 2, 'a scan has workers');
$db->do($_) for 'BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)";
is($db->selectrow_array('EXECUTE counted'), 2004, 'with changes that wait all rows are counted');
is($launched->(), 0, '... without workers, who do not know them');
$db->do('COMMIT');
is($launched->(), 2, '... which come again after COMMIT');
$db->do($_) for 'DEALLOCATE counted', 'RESET parallel_setup_cost', 'RESET parallel_tuple_cost',
	'RESET min_parallel_table_scan_size', 'RESET htable_fdw.enable_aggregate',
	'ALTER FOREIGN TABLE acc OPTIONS (DROP use_remote_estimate)';

$db->do('CREATE TABLE parted (id text COLLATE "C", n bigint) PARTITION BY RANGE (id)');
for my $part ([ 'a', 'h' ], [ 'h', 'p' ], [ 'p', 'z' ])
{
	my $part_table = $t->table("part_$part->[0]");
	$t->htool("create\t$part_table\tcf");
	$db->do("CREATE FOREIGN TABLE part_$part->[0] (id text OPTIONS (column ':key') COLLATE \"C\", n bigint OPTIONS"
		. " (encoding 'binary')) SERVER hbase OPTIONS (table_name '$part_table', family 'cf', row_marker 'cf:_')");
	$db->do("ALTER TABLE parted ATTACH PARTITION part_$part->[0] FOR VALUES FROM ('$part->[0]') TO ('$part->[1]')");
}
$db->do($_) for "INSERT INTO parted SELECT chr(97 + i % 25) || i, i FROM generate_series(1, 300) i", 'BEGIN',
	"DELETE FROM part_h WHERE n > 100", "INSERT INTO part_h VALUES ('hh', 0)";
my $parts = $db->selectcol_arrayref('SELECT id FROM parted ORDER BY id');
my %once = map { $_ => 1 } @$parts;
ok(@$parts == keys %once && exists $once{hh} && "@$parts" eq join(' ', sort @$parts),
	'partitions that are read side by side show each row once, in order');
is($db->selectrow_array('SELECT count(*) FROM parted'), scalar @$parts, '... and count them');
$db->do('ROLLBACK');
is($db->selectrow_array('SELECT count(*) FROM parted'), 300, '... and all after ROLLBACK');

# ---- numbers of RPCs ----

# Checks that statements take at most so many RPCs.  A repetition begins anew, with the row "null".
# In SQL, # is the number of the run, since a key that was deleted costs more; in the name, it is the count.
my $null = "INSERT INTO acc (id, n) VALUES ('null', 4)";

sub takes_at_most
{
	my ($most, $name, @steps) = @_;
	my $made = rpcs_of($db, sub { ref $_ ? $_->() : $db->do(s/#/$_[0]/r) for @steps },
		reset => sub { begin_anew($null) }, enough => $most);
	return cmp_ok($made, '<=', $most, $name =~ s/#/$made/r);
}

# Before HBase 2.3 COMMIT always looks up a row that it changes, and before 2.4 each condition takes a call.
my $lookup = release_is_before('2.3') ? 1 : 0;
my $per_row = release_is_before('2.4') ? 1 : 0;

# The first DELETE fetches the column families.
begin_anew("DELETE FROM acc WHERE id = 'b'");
begin_anew();
my %single = (INSERT => [ 2, "INSERT INTO acc VALUES ('d', 'x', 1)" ],
	UPDATE => [ 2 + $lookup, "UPDATE acc SET t = 'y' WHERE id = 'a'" ],
	DELETE => [ 2 + $lookup, "DELETE FROM acc WHERE id = 'b'" ],
	# This UPDATE needs a read before COMMIT, to know whether the row exists.
	counter => [ 2 + $lookup, "UPDATE acc SET n = n + 1 WHERE id = 'a'" ]);
for my $of (sort keys %single)
{
	my ($most, $sql) = @{ $single{$of} };
	takes_at_most($most, "$of alone takes no more calls than without transactions", $sql);
}
takes_at_most(2, '... nor does an INSERT with parameters',
	sub { $db->do('INSERT INTO acc VALUES ($1, $2, $3)', undef, 'e', 'x', 1) });
begin_anew($null);
for my $case ([ 2, 'an INSERT', "INSERT INTO acc VALUES ('f#', 'x', 1)" ],
	[ 2 + $lookup, 'an UPDATE by key', "UPDATE acc SET t = 'z' WHERE id = 'a'" ],
	[ 2 + $lookup, '... of a column without a value', "UPDATE acc SET t = 'z' WHERE id = 'null'" ],
	[ 3, '... and another of the same row', "UPDATE acc SET t = 'z' WHERE id = 'a'",
		"UPDATE acc SET n = 5 WHERE id = 'a'" ],
	[ 3, '... and SELECT ... FOR UPDATE before it', "SELECT 1 FROM acc WHERE id = 'a' FOR UPDATE",
		"UPDATE acc SET t = 'z' WHERE id = 'a'" ])
{
	my ($most, $name, @sql) = @$case;
	takes_at_most($most, "$name takes $most calls in a transaction", 'BEGIN', @sql, 'COMMIT');
}
begin_anew();
takes_at_most(1030 + 1000 * $per_row, '1000 INSERTs in a transaction take # calls',
	'BEGIN', (map { "INSERT INTO acc VALUES ('i$_', 'x', $_)" } 1 .. 1000), 'COMMIT');
declare('upserted', $columns, row_marker => 'cf:_', insert_mode => 'upsert');
takes_at_most(20, '1000 upserts take #',
	'BEGIN', (map { "INSERT INTO upserted VALUES ('u$_', 'x', $_)" } 1 .. 1000), 'COMMIT');
declare('late', $columns, row_marker => 'cf:_', unique_check => 'commit');
begin_anew();
takes_at_most(20 + 1000 * $per_row, '1000 INSERTs that leave the look to COMMIT take #',
	'BEGIN', (map { "INSERT INTO late VALUES ('l$_', 'x', $_)" } 1 .. 1000), 'COMMIT');
begin_anew();
{
	my $script = File::Temp->new(SUFFIX => '.sql');
	my $calls = '(SELECT sum(rpcs) FROM htable_get_connections())';

	# The calls by which a new session finds its servers vary, so a first INSERT makes them.
	print $script join "\n", q{INSERT INTO acc VALUES ('warm', 'x', 0);},
		"CREATE TABLE pipeline_calls AS SELECT $calls AS n;",
		'\startpipeline', (map { "INSERT INTO acc VALUES ('p$_', 'x', $_);" } 1 .. 500), '\endpipeline',
		"UPDATE pipeline_calls SET n = $calls - n;", '';
	close $script;
	my ($most, $said, $status) = (20 + 500 * $per_row);
	my $made = least_of(sub {
		begin_anew('DROP TABLE pipeline_calls') if $_[0] > 1;
		$said = `pgbench -n -t 1 -M extended -f $script $db->{pg_db} 2>&1`;
		return ($status = $?) ? 0 : $db->selectrow_array('SELECT n FROM pipeline_calls');
	}, enough => $most);
	is($status, 0, '500 INSERTs in a pipeline') or diag($said);
	is($db->selectrow_array("SELECT count(*) FROM acc WHERE id LIKE 'p%'"), 500, '... are written');
	cmp_ok($made, '<=', $most, "... by $made calls");
}
begin_anew('BEGIN', "INSERT INTO late VALUES ('e', 'x', 0), ('a', 'x', 0)");
is(state_of($db, 'COMMIT'), '23505', '... which finds a key that is there');
is(rows($other), 'a1,b2,c3', '... and writes nothing');

# ---- refusals, and failures elsewhere ----

$db->do($_) for 'CREATE TABLE parent (id int PRIMARY KEY)',
	'CREATE TABLE child (id int REFERENCES parent DEFERRABLE INITIALLY DEFERRED)';
begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)", 'INSERT INTO child VALUES (0)');
is(state_of($db, 'COMMIT'), '23503', 'a constraint that fails at COMMIT');
is(rows($other), 'a1,b2,c3', '... leaves HBase as it was');

$db->do("ALTER FOREIGN TABLE acc OPTIONS (ADD truncatable 'true')");
begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)");
is(state_of($db, 'TRUNCATE acc'), '55006', 'TRUNCATE would pass over changes that wait');
begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)");
is(state_of($db, "PREPARE TRANSACTION 'p'"), '0A000', 'a transaction with changes cannot be prepared');
begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)", "SET LOCAL htable_fdw.write_mode = 'through'");
is(state_of($db, "INSERT INTO acc VALUES ('e', 'x', 4)"), '55006', 'what is written at once would pass over them, too');
for my $call ("drop_table('hbase', '$table', true)", "alter_family('hbase', '$table', 'drop', 'attr')")
{
	begin_anew('BEGIN', "INSERT INTO acc VALUES ('d', 'x', 4)");
	is(state_of($db, "SELECT htable_$call"), '55006', "so would htable_$call");
}
begin_anew();
is(rows($other), 'a1,b2,c3', 'none of them has written anything');

$t->finish;
done_testing();
