# moved_partitions.pl - a partitioned table keeps its key while partitions are created, moved, moved back and dropped.
#
# HTABLE_TEST_STEPS sets the number of such changes, and HTABLE_TEST_PARTITIONS that of the moved partitions beside
# which a local one must work without HBase.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of);
use HTableTest qw(how_many messages_of wait_for);
use HTableUtils qw(outcome pick state_of);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('moved_partitions');
my ($db, $twin, @writers) = map { $t->connect } 1 .. 4;
$twin->do('CREATE SCHEMA twin; SET search_path = twin');
$db->do('CREATE SCHEMA app');
$_->do('SET search_path = app, public') for $db, @writers;
my ($last, $moves, %is_moved, @differences) = (0, 0);

sub both
{
	my ($sql) = @_;
	my ($found, $expected) = map { outcome($_, $sql) } $db, $twin;
	push @differences, "$sql: $found, not $expected " . ($db->errstr // '') if $found ne $expected;
	return;
}

sub move_statement { return "SELECT htable_move('$_[0]', 'hbase', '" . $t->table($$ . '_' . ++$moves) . q{')} }
sub schema_of { return join '', map {s/\b$_[0]\b/s/gr} @{ dump_of($t, '-s', '-n', $_[0]) } }

# ---- a twin ----

# The first three months are on a second level.
sub create_month
{
	my $parent = ++$last <= 3 ? 'early' : 'event';
	$is_moved{$last} = 0;
	return both("CREATE TABLE m$last PARTITION OF $parent FOR VALUES FROM ($last) TO ($last + 1)");
}

sub toggle
{
	my ($month) = @_;
	return $db->do(($is_moved{$month} ^= 1) ? move_statement("m$month") : "SELECT htable_move_back('m$month')");
}

sub drop_month
{
	my ($month) = @_;
	$twin->do("DROP TABLE m$month");
	return $db->do('DROP ' . (delete $is_moved{$month} ? 'FOREIGN' : '') . " TABLE m$month");
}

sub month { return pick(sort keys %is_moved) }
sub rows { return 'VALUES ' . join ', ', map { '(' . join(', ', month(), int rand 8, int rand 9) . ')' } 0 .. rand 4 }

sub random_statement
{
	my $target = pick('(id, month)', 'ON CONSTRAINT event_pkey');
	return pick('INSERT INTO event ' . rows(), 'TABLE event', 'UPDATE event SET n = n + 1 WHERE id = ' . int rand 8,
		'DELETE FROM event WHERE n % 3 = 0 AND month = ' . month(),
		map { 'INSERT INTO event ' . rows() . " ON CONFLICT $_ RETURNING *" } 'DO NOTHING', "$target DO NOTHING",
		"$target DO UPDATE SET n = excluded.n", "$target DO UPDATE SET n = event.n + excluded.n WHERE event.n > 2");
}

# Two sessions add to the same rows while the code runs.  Like applications, they repeat after 40001.
sub beside_upserts
{
	my ($code) = @_;
	my $loop = sprintf q{DO $$ DECLARE i int := 0; BEGIN WHILE i < 25 LOOP BEGIN
		INSERT INTO event SELECT unnest(ARRAY[%s]), 100 + i / 5, 1
		ON CONFLICT (month, id) DO UPDATE SET n = event.n + 1;
		i := i + 1; EXCEPTION WHEN serialization_failure THEN END; COMMIT; END LOOP; END $$},
		join ',', sort keys %is_moved;
	$_->do($loop, { pg_async => PG_ASYNC }) for @writers;
	$code->();
	$_->pg_result, $twin->do($loop) for @writers;
	return both('TABLE event');
}

sub dump_and_restore
{
	local $ENV{PGDATABASE} = $t->{database};
	return system('bash', '-ec', 'dump=$(pg_dump -n app); psql -Xq -v ON_ERROR_STOP=1 -o /dev/null'
		. ' -c "SET client_min_messages = error; DROP SCHEMA app CASCADE" -f - <<<"$dump"') == 0 || die "no restore\n";
}

both($_) for 'CREATE TABLE event (month int, id int, n int, PRIMARY KEY (month, id)) PARTITION BY RANGE (month)',
	'CREATE TABLE early PARTITION OF event FOR VALUES FROM (1) TO (4) PARTITION BY RANGE (month)',
	'CREATE VIEW grouped AS SELECT n FROM event GROUP BY month, id';
create_month() for 1 .. 4;
for my $step (1 .. how_many('HTABLE_TEST_STEPS', 10, 60))
{
	beside_upserts($step % 4 == 2 ? \&create_month : sub { toggle(month()) });
	drop_month(month()) if $step % 5 == 0;
	dump_and_restore() if $step % 8 == 3;
	both(random_statement()) for 1 .. 30;
}
is(join("\n", @differences), '', 'random statements and concurrent upserts have the results of a local table');
my $invalid = 'SELECT count(*) FROM pg_index WHERE NOT indisvalid';
toggle($_) for grep { $is_moved{$_} } sort keys %is_moved;
is(outcome($db, $invalid), 0, 'moving back makes the key valid');
is(schema_of('app'), schema_of('twin'), '... and gives the original schema');

# ---- the first move, and the end of the last moved partition ----

create_month() for 1, 2;
my $upsert = 'INSERT INTO event VALUES (%d, 1, 1) ON CONFLICT (month, id) DO UPDATE SET n = 2';
$db->do('BEGIN; ' . move_statement("m$last"));
is(state_of($writers[0], q{SET LOCAL lock_timeout = '20s';} . sprintf $upsert, $last - 1), '',
	'a move does not delay upserts of other partitions');
$writers[0]->do(sprintf($upsert, $last), { pg_async => PG_ASYNC });
wait_for(60, sub { $twin->selectrow_array("SELECT pg_blocking_pids($writers[0]{pg_pid}) <> '{}'") });
$db->do('COMMIT');
is(eval { $writers[0]->pg_result } // $writers[0]->state, '40001', 'an upsert that has waited for it can be repeated');

sub rolled_back { $db->do('BEGIN'); my $result = outcome($db, $_[0]); $db->do('ROLLBACK'); return $result }

is(rolled_back("$_; $invalid"), 0, "the key is valid after $_")
	for "DROP FOREIGN TABLE m$last", "ALTER TABLE event DETACH PARTITION m$last";
is(rolled_back("CREATE UNIQUE INDEX ON m@{[ $last - 1 ]} (n);" . sprintf $upsert, $last), 'SQLSTATE 42P10',
	'another unique index does not become an arbiter');

# ---- other unique constraints, and DETACH ----

$db->do('CREATE TABLE token (month int, id int, n int, PRIMARY KEY (month, id), CONSTRAINT once UNIQUE (month, n))'
	. ' PARTITION BY LIST (month); CREATE TABLE t1 PARTITION OF token FOR VALUES IN (1);' . move_statement('t1'));
my $twice = 'INSERT INTO token VALUES (1, 1, 7), (1, 2, 7); SELECT count(*) FROM token';
is(rolled_back($twice), 'SQLSTATE 23505', "a parent's unique constraint holds in HBase");
is(state_of($db, 'ALTER TABLE t1 DROP CONSTRAINT t1_month_n_key'), '42P16', '... cannot be dropped there');
is(rolled_back("ALTER TABLE token DROP CONSTRAINT once; $twice"), 2, "... and ends with the parent's");
like(HTableTest::messages_of($db, 'ALTER TABLE token DETACH PARTITION t1'), qr/cannot be attached/, 'DETACH warns');
$db->do('ALTER TABLE t1 DROP CONSTRAINT t1_month_n_key');
is(state_of($db, 'ALTER TABLE IF EXISTS gone DETACH PARTITION t0'), '', '... and skips a missing table');

# ---- local statements without HBase ----

my $months = how_many('HTABLE_TEST_PARTITIONS', 2, 100);
$db->do('DROP TABLE event CASCADE; CREATE TABLE event (month int, id int, n int) PARTITION BY RANGE (month)');
for my $month (1 .. $months + 1)
{
	$db->do("CREATE TABLE m$month PARTITION OF event (PRIMARY KEY (month, id))"
		. " FOR VALUES FROM ($month) TO ($month + 1); INSERT INTO event VALUES ($month, 1, 1)");
	$db->do('CREATE INDEX ON m1 (n)') if $month == 1;
	$db->do(move_statement("m$month")) if $month <= $months;
}

# The upgrade page has these steps.
my $now = $months + 1;
$db->do("ALTER TABLE ONLY event ADD PRIMARY KEY (month, id); ALTER INDEX event_pkey ATTACH PARTITION m${now}_pkey"
	=~ s/^/ALTER TABLE event ALTER month SET NOT NULL, ALTER id SET NOT NULL;/r);
$db->do("CREATE FUNCTION this_month() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN $now; END'");
my @local = (sprintf($upsert, $now), 'SELECT FROM event ORDER BY month DESC, id DESC LIMIT 1',
	map { ("SELECT count(*) FROM event WHERE $_ AND n = 2", "UPDATE event SET n = n + 1 WHERE $_",
		"DELETE FROM event WHERE $_ AND id = 2") } map {"month >= $_"} $now, 'this_month()', "(SELECT $now)");
for my $sql (@local)
{
	my $new = $t->connect;
	$new->do("SET search_path = app, public; $sql");
	is(outcome($new, 'SELECT count(*) FROM htable_get_connections() c WHERE rpcs > 0'), 0, "no RPC: $sql");
}
$db->do('SET htable_fdw.allow_unpublished = on');
my $publish = 'CREATE PUBLICATION p FOR TABLE event WITH (publish_via_partition_root%s)';
for ([ sprintf($publish, ''), 1 ], [ sprintf($publish, q{, publish = 'insert'}), 0 ],
	[ sprintf($publish, ' = off'), 0 ], [ 'ALTER TABLE event REPLICA IDENTITY FULL;' . sprintf($publish, ''), 0 ])
{
	is(0 + messages_of($db, "BEGIN; SET LOCAL client_min_messages = warning; $_->[0]; ROLLBACK") =~ /subscribers will/,
		$_->[1], "the warning of a lost replica identity: $_->[0]");
}
$db->do('BEGIN; ' . sprintf $publish, '');
is(state_of($db, move_statement("m$now")), '0A000', 'a published partition is not moved');
like($db->errstr, qr/HINT: +Subscribers never get/, '... and the hint warns of a gap');
$db->do('ROLLBACK');
like(messages_of($db, 'BEGIN; SET LOCAL client_min_messages = warning; ' . sprintf($publish, '')
	. q{; SELECT htable_move_back('m1'); ROLLBACK}), qr/sends all rows of table "m1"/, 'moving one back warns');
$db->do('DROP INDEX m1_n_idx');
$db->do(q{ALTER SERVER hbase OPTIONS (SET quorum '127.0.0.1:1', operation_timeout '1s')});
is(join("\n", grep { state_of($db, $_) } @local), '', 'they work while HBase cannot be reached');
done_testing();
