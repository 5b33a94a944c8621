# recovery.pl - the manual's recipes for recovery, failover and logical replication work on real copies of a server.
#
# The pages' code blocks run as printed.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Temp;
use HTableBackup qw(faults);
use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(text_of);
use POSIX ();
use Test::More;

my $t = HTableTest->begin('recovery');

# For each section of the pages, its code blocks as shell commands; and the blocks that have not run yet.
my (%recipes, %unused);
for my $page (qw(operate/recovery operate/failover operate/replication guide/transactions))
{
	my ($opening, %sections) = split /^## (.*)\n/m, text_of("$FindBin::RealBin/../../docs/$page.md");
	$sections{$page} = $opening;
	%sections = %sections{'A read-only copy'} if $page =~ /^guide/;
	while (my ($title, $text) = each %sections)
	{
		die "two sections are named $title\n" if $recipes{$title};
		while ($text =~ /^ *```(\w*)\n(.*?)^ *```\n/msg)
		{
			my $number = push @{ $recipes{$title} },
				$1 eq 'sql' ? "psql -X -v ON_ERROR_STOP=1 app <<'END'\n$2END\n" : $2;
			$unused{"$title $number"} = 1;
		}
	}
}

sub try_recipe
{
	my ($pg, $title, $number) = @_;
	delete $unused{"$title $number"};
	my $recipe = $recipes{$title}[ $number - 1 ] // die "no block $number in $title\n";
	return $pg->shell($recipe =~ s/'stock'/'orders'/r);
}

sub follow
{
	my ($pg, $title, $number) = @_;
	$number //= 1;
	return ok(try_recipe($pg, $title, $number), "$title: block $number runs") || diag($pg->printed);
}

my $initdb = 'initdb -U postgres --auth=trust --locale=C.UTF-8 --no-sync';
my @tables = ('orders', '"Sales"."Item"', 'event');
my $mirror = "SELECT htable_mirror('orders', 'orders_here')";
my $invalid = 'SELECT count(*) FROM pg_index WHERE NOT indisvalid';

# Inserts 50 rows into each table, which is more than the 32 values that a sequence logs to the WAL in advance.
sub add_rows { return $_[0]->run(map { "INSERT INTO $_ (n) SELECT generate_series(1, 50)" } @tables) }

sub inserts
{
	my ($pg) = @_;
	return join ' ', map { substr $pg->refusal("INSERT INTO $_ (n) VALUES (0)") =~ s/no error/ok/r, 0, 5 } @tables;
}

sub orders { return $_[0]->value('SELECT array_agg(o ORDER BY id)::text FROM orders o') }
sub await_primary { my ($pg) = @_; return eventually(sub { $pg->value('SELECT NOT pg_is_in_recovery()') }) }

sub advance_sequences
{
	my ($pg) = @_;
	is(inserts($pg), '23505 23505 23505', 'the sequences are behind HBase');
	follow($pg, 'Sequences');
	return is(inserts($pg), 'ok ok ok', 'INSERT works again');
}

sub rebuild
{
	my ($pg) = @_;
	follow($pg, 'Statistics and indexes');
	is($pg->value("SELECT count(*) FROM pg_stats"
		. " WHERE attname = 'n' AND tablename IN ('orders', 'Item', 'event', 'event_old')"),
		4, 'foreign tables and their parent have statistics');
	is($pg->value("SELECT indisvalid FROM pg_index WHERE indexrelid = 'event_n'::regclass"), 1,
		"the parent's index is valid");
	is($pg->value("SELECT obj_description(pg_partition_root('own'), 'pg_class') FROM pg_index"
		. " WHERE indexrelid = 'own'::regclass AND indisclustered"),
		'kept', '... with its comment, and the name and CLUSTER mark of its partition');
	$pg->run($mirror, 'UPDATE orders SET n = n + 1');
	return ok($pg->follows('orders', 'orders_here'), 'the recreated mirror follows');
}

sub end_mirror
{
	my ($pg) = @_;
	$pg->run("SELECT htable_mirror_end('orders_here')");
	return eventually(sub { !$pg->has_peer });
}

# Stops a replaced server and deletes its data, so that it cannot start again and remove the peer.
sub discard
{
	my ($pg) = @_;
	$pg->stop('immediate');
	return $pg->shell('rm -rf data');
}

# ---- a database that has declined backups ----

my $primary = HTableNode->new('app', backups => 'decline', wal_keep_size => '256MB');
$t->make_server($primary->db, 'hbase');
$primary->run('CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int)',
	'CREATE SCHEMA "Sales"', 'CREATE SEQUENCE "Sales"."Number"',
	q{CREATE DOMAIN item_id AS numeric(18) DEFAULT nextval('"Sales"."Number"')},
	'CREATE TABLE "Sales"."Item" (id item_id PRIMARY KEY, n int)',
	'CREATE TABLE event (id serial, n int) PARTITION BY RANGE (id)', 'CREATE INDEX event_n ON event (n)',
	'CREATE TABLE event_old PARTITION OF event FOR VALUES FROM (0) TO (100000)',
	'CREATE TABLE event_new PARTITION OF event DEFAULT', 'ALTER SEQUENCE event_id_seq OWNED BY NONE',
	'ALTER INDEX event_new_n_idx RENAME TO own', 'ALTER TABLE event_new CLUSTER ON own',
	"COMMENT ON INDEX event_n IS 'kept'",
	'CREATE TABLE note (said text)');
add_rows($primary);
for my $moved (@tables[ 0, 1 ], 'event_old')
{
	my $name = $t->table($moved =~ s/\W//gr);
	$t->htool("drop\t$name");
	$primary->run("SELECT htable_move('$moved', 'hbase', table_name => '$name', key => '{id}', drop_indexes => true)");
}
$primary->run($mirror);

subtest 'a staging copy leaves production alone' => sub {
	my $before = orders($primary);
	my $copy = $primary->base_backup;
	follow($copy, 'A read-only copy');
	$copy->start;
	is(orders($copy), $before, 'it reads HBase');
	like($copy->refusal($_), qr/^25006/, "refused: $_") for 'UPDATE orders SET n = 0', 'DELETE FROM event';
	follow($copy, 'A read-only copy', 2);
	is($copy->refusal('UPDATE orders SET n = 0'), 'no error', 'the local table can be changed');
	is(orders($primary), $before, "production's rows are unchanged");
	add_rows($primary);
	ok($primary->follows('orders', 'orders_here') && !$copy->listens, 'production keeps its mirror');
	discard($copy);
};

subtest 'a standby that lags takes over' => sub {
	my $standby = $primary->standby;
	add_rows($primary);
	$primary->stop('immediate');
	$standby->run('SELECT pg_promote()');
	advance_sequences($standby);
	follow($primary, 'A read-only copy');
	$primary->start;
	is(inserts($primary), '25006 25006 25006', 'the old primary starts read-only');
	ok($standby->follows('orders', 'orders_here'), 'the mirror follows');
	discard($primary);
	$primary = $standby;
};

subtest 'point-in-time recovery' => sub {
	my $copy = $primary->base_backup(restore_command => "cp $primary->{home}/data/pg_wal/%f %p",
		recovery_target_name => 'target', recovery_target_action => 'promote');
	$primary->run("INSERT INTO note VALUES ('kept')", "SELECT pg_create_restore_point('target')",
		"INSERT INTO note VALUES ('lost')");
	add_rows($primary);
	$primary->run('SELECT pg_switch_wal()');
	follow($copy, 'A read-only copy');
	$copy->shell('touch data/recovery.signal');
	$copy->start;
	await_primary($copy);
	is($copy->value('SELECT array_agg(said)::text FROM note'), '{kept}', 'local tables are rewound');
	is(orders($copy), orders($primary), 'foreign tables are not');
	discard($primary);
	$primary = $copy;
	follow($primary, 'Sequences');
	follow($primary, 'Tables without a backup');
	is(inserts($primary), 'ok ok ok', 'INSERT works again');
	ok($primary->follows('orders', 'orders_here'), 'the mirror follows');
};

subtest 'a dump is restored' => sub {
	follow($primary, 'Restoring a dump');
	my $other = $primary->sibling("$initdb; cp $primary->{home}/app.dump .");
	add_rows($primary);
	end_mirror($primary);
	discard($primary);
	$primary = $other;
	$primary->start;
	follow($primary, 'Restoring a dump', 2);
	advance_sequences($primary);
	is($primary->value($invalid), 1, "the parent's index is invalid");
	rebuild($primary);
};

subtest 'a dump with foreign data revives no rows' => sub {
	my $other =
		$primary->sibling("$initdb; pg_dump -h $primary->{home} -Fc -f app.dump --include-foreign-data=hbase app",
			shared_preload_libraries => '');
	$primary->run('DELETE FROM orders');
	$other->start;
	ok(!try_recipe($other, 'Restoring a dump', 2), 'pg_restore reports errors');
	is($other->value('SELECT count(*) FROM orders'), 0, 'the rows stay deleted');
	is($other->value('SELECT said FROM note'), 'kept', 'local tables are restored');
	discard($other);
};

subtest 'no sequence is set back' => sub {
	add_rows($primary);
	$primary->run("SELECT setval('orders_id_seq', 5000)");
	follow($primary, 'Sequences');
	cmp_ok($primary->value("SELECT nextval('orders_id_seq')"), '>', 5000, 'one that is ahead stays ahead');
};

subtest 'pg_upgrade' => sub {
	is($primary->value('SELECT count(*) FROM htable_incomplete_commits'), 0, 'the journal is empty');
	my $before = orders($primary);
	end_mirror($primary);
	$primary->run('CREATE TABLE remark (id bigint REFERENCES orders)');
	$primary->stop;
	my $other = $primary->sibling($initdb);
	ok($other->shell(qq{pg_upgrade --no-sync -b "\$(pg_config --bindir)" -d $primary->{home}/data -D data}), 'it runs')
		or diag($other->printed);
	$primary = $other;
	$primary->start;
	is(orders($primary), $before, 'the rows are there');
	is(inserts($primary), 'ok ok ok', 'INSERT works');
	like($primary->refusal('INSERT INTO remark VALUES (-1)'), qr/^23503/, 'a foreign key holds');
	rebuild($primary);
};

$primary->finish;

# ---- a database with the default set-up: no option, one backup, and no schedule ----

my $app = HTableBackup->new($t, backups => 'undecided', wal_keep_size => '256MB');
my $site = File::Temp->newdir;
my $hbase_root = "$ENV{HTABLE_SANDBOX}/hbase/data/root";
my $orders = $app->name('orders');
my %is_noted;

# Runs a block as this user, who may read HBase's jars and files, and with the test's own names in HBase.  %names maps
# further texts of the block to their replacements.
sub operate
{
	my ($pg, $title, $number, %names) = @_;
	$number //= 1;
	local @ENV{qw(PGHOST PGPORT PGUSER PGOPTIONS)} = ($pg->{home}, 5432, 'postgres', '-c client_min_messages=error');
	local $_ = $recipes{$title}[ $number - 1 ];
	delete $unused{"$title $number"};
	s{hdfs://other-site/backup}{file://$site}g;
	s{hdfs://new-cluster/hbase}{file://$hbase_root}g;
	s/htable_restore\('\K/$app->{prefix}/;
	s/'orders\b/'$orders/g;
	for my $text (keys %names) { s/\Q$text/$names{$text}/ or die "$title lacks $text\n" }
	$pg->db->disconnect;
	my $printed = qx{exec 2>&1; set -e; cd $pg->{home}; psql() { command psql -X -v ON_ERROR_STOP=1 "\$@"; }
		hbase() { java \$JAVA_OPTS -cp "\$HBASE_CLASSPATH:\$HTABLE_CLASSES/last" "\$@" \\
			--mappers 1 --no-checksum-verify; }\n$_};
	ok($? == 0, "$title: the recipe runs") or diag $printed;
	push @{ $app->{namespaces} }, grep { !$is_noted{$_}++ } map { /^(.*):/ } $app->tables($app->{prefix});
	return $printed;
}

sub namespace_of
{
	return scalar $_[0]->selectrow_array(q{SELECT substring(ftoptions::text, 'table_name=(\w+):') FROM pg_foreign_table}
		. q{ WHERE ftrelid = 'orders'::regclass});
}

# Runs code while another session keeps updating a row of orders and of its twin.
sub beside_a_writer
{
	my ($pg, $code) = @_;
	my ($stop, $counter) = ("$site/stop", 'SELECT n FROM orders_twin WHERE id = 1');
	my $before = $pg->value($counter);
	my $writer = fork // die "fork: $!\n";
	POSIX::_exit(eval {
		my $db = $pg->session;
		$db->do(join ';', map {"UPDATE $_ SET n = n + 1 WHERE id = 1"} qw(orders orders_twin)) until -e $stop;
		1;
	} ? 0 : 1) if !$writer;
	eventually(sub { $pg->value($counter) > $before });
	$code->();
	mkdir $stop;
	waitpid $writer, 0;
	is($?, 0, 'the writer has had no error');
	return rmdir $stop;
}

sub has_caught_up
{
	my ($subscriber, $publisher) = @_;
	my $end = $publisher->value('SELECT pg_current_wal_flush_lsn()');
	return eventually(sub { $subscriber->value(q{SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel}) })
		&& eventually(sub { $publisher->value("SELECT bool_and(replay_lsn >= '$end') FROM pg_stat_replication") });
}

sub recovered
{
	my ($copy, $source, %target) = @_;
	$source->run('SELECT pg_switch_wal()');
	$copy->shell(join "\n", 'touch data/recovery.signal', map {"echo \"$_ = '$target{$_}'\" >>data/postgresql.conf"}
		keys %target);
	$copy->start;
	await_primary($copy);
	return $copy;
}

$primary = $app->{pg};
$primary->run('CREATE SCHEMA htable', 'ALTER EXTENSION htable_fdw SET SCHEMA htable',
	'ALTER DATABASE app SET search_path = "$user", public, htable');
# The tests' helpers may have set these options.
$primary->refusal("ALTER SERVER hbase OPTIONS (DROP $_)") for qw(move_layout mvcc);
operate($primary, 'Backups');
$app->move('orders', 'id serial PRIMARY KEY, n int', 'CREATE INDEX ON orders@ (n)',
	'INSERT INTO orders@ (n) SELECT generate_series(1, 500)');
operate($primary, 'Exporting a backup');
$app->note_snapshots;
my @settings = (HTableBackup::SETTINGS, restore_command => "cp $primary->{home}/data/pg_wal/%f %p",
	recovery_target_action => 'promote');
my ($for_accident, $for_disaster) = map { $primary->base_backup(@settings) } 1, 2;
$app->both('UPDATE orders@ SET n = -n WHERE id % 9 = 0');

subtest 'a staging copy has its own tables' => sub {
	my @tables_before = $app->tables($app->{prefix});
	my %namespaces;
	for my $round (qw(first refreshed))
	{
		beside_a_writer($primary, sub { operate($primary, 'A staging copy') });
		my $staging = $primary->session('staging');
		my $namespace = namespace_of($staging);
		is(faults($staging, 'orders') . $staging->selectrow_array('SELECT count(*) FROM orders'), 500,
			"the $round copy has the rows");
		ok(!$namespaces{$namespace}++, '... in a new namespace');
		$staging->do('DELETE FROM orders');
		$staging->disconnect;
		operate($primary, 'A staging copy', 2, staging_20270104_020000 => $namespace);
		is_deeply([ $app->tables($app->{prefix}) ], \@tables_before, 'its tables are removed');
		is(faults($primary->db, 'orders') . $app->obstacle, '', 'production keeps its rows and its backup');
	}
};

subtest 'renewals follow the exported backup' => sub {
	for my $round (1, 2)
	{
		# The trigger would record this change as a gap.
		$primary->run('ALTER TABLE htable_backup.base DISABLE TRIGGER log_gap;'
			. q{ UPDATE htable_backup.base SET logged_at = logged_at - interval '26 hours';}
			. ' ALTER TABLE htable_backup.base ENABLE ALWAYS TRIGGER log_gap');
		ok(eventually(sub {
			# A session looks at the backup's age only once a minute.
			$primary->db->disconnect;
			$app->both('UPDATE orders@ SET n = n + 1 WHERE id = 2');
			$primary->value(q{SELECT count(finished_at) FROM htable_backups WHERE backup ^@ 'renewal_'}) >= $round;
		}), "a write starts renewal $round");
	}
	$app->note_snapshots;
};

subtest 'an accident is undone' => sub {
	$app->both('DELETE FROM orders@ WHERE id > 100');
	my ($xid) = operate($primary, 'Undoing an accident') =~ /^ *(\d+) \|.*\| +400$/m;
	recovered($for_accident, $primary, recovery_target_xid => $xid, recovery_target_inclusive => 'off');
	operate($for_accident, 'Undoing an accident', 2);
	is(faults($for_accident->db, 'orders') . $for_accident->value('SELECT count(*) FROM orders'), 500,
		'the rows are back');
	discard($for_accident);
};

subtest 'all is lost but the exported snapshots and the backup of PostgreSQL' => sub {
	$primary->run(q{SELECT pg_create_restore_point('end')});
	recovered($for_disaster, $primary, recovery_target_name => 'end');
	discard($primary);
	$primary = $app->{pg} = $for_disaster;
	$app->drop_tables($app->{prefix});
	$app->drop_snapshots(keys %{ $app->{snapshots} });
	system 'rm', '-rf', glob "$hbase_root/archive/data/default/$orders*";
	like($app->obstacle, qr/Snapshot .* does not exist/, 'the view misses the snapshots');
	operate($primary, 'The loss of everything');
	$app->note_snapshots;
	is(faults($primary->db, 'orders') . $primary->value('SELECT count(*) FROM orders'), 100, 'no transaction is lost');
};

subtest 'pg_upgrade with backups' => sub {
	$primary->stop;
	my $other = $primary->sibling($initdb, HTableBackup::SETTINGS, wal_level => 'logical');
	ok($other->shell(qq{pg_upgrade --no-sync -b "\$(pg_config --bindir)" -d $primary->{home}/data -D data}), 'it runs')
		or diag($other->printed);
	($primary = $app->{pg} = $other)->start;
	like($primary->refusal('TABLE orders'), qr/^55000 .*pg_upgrade/s, 'the new server is fenced');
	operate($primary, 'The fence');
	ok(eventually(sub { $app->obstacle eq '' }), 'a backup follows by itself');
	$app->note_snapshots;
	is(faults($primary->db, 'orders'), '', 'it has taken over');
};

subtest 'a dump with rows fills a new cluster' => sub {
	$primary->shell('pg_dump -U postgres -Fc -f app.dump --include-foreign-data=hbase app');
	$primary->db->disconnect;
	$primary->session('postgres')->do('DROP DATABASE app');
	$app->drop_tables($orders);
	$primary->{database} = 'postgres';
	operate($primary, 'A dump with rows');
	is(faults($primary->session('app'), 'orders'), '', 'it has the rows and their index');
	$primary->db->disconnect;
	$primary->{database} = 'app';
};

subtest 'an upgrade by logical replication' => sub {
	my $add = 'WITH c AS (INSERT INTO customer DEFAULT VALUES RETURNING id),'
		. ' i AS (INSERT INTO invoice (customer) TABLE c RETURNING *) INSERT INTO invoice_hbase_twin TABLE i';
	$primary->run('CREATE TABLE customer (id serial PRIMARY KEY)');
	$app->move('invoice', 'id bigserial PRIMARY KEY, customer int REFERENCES customer');
	$primary->run('ALTER TABLE invoice_twin DROP CONSTRAINT invoice_twin_customer_fkey',
		'ALTER TABLE invoice_twin RENAME TO invoice_hbase_twin', $add, "SELECT htable_add_parent('invoice')");
	my $new = $primary->sibling($initdb, HTableBackup::SETTINGS, wal_level => 'logical');
	my @old = ('host=old-server' => "host=$primary->{home} port=5432 user=postgres");
	$new->start;
	$new->{database} = 'postgres';
	beside_a_writer($primary, sub { operate($new, 'A major upgrade', 1, @old) });
	$app->note_snapshots;
	$new->db->disconnect;
	$new->{database} = 'app';
	like($new->refusal('DELETE FROM orders'), qr/^55000/, 'the subscriber is fenced');
	$primary->run(($add) x 50);
	$app->both('UPDATE orders@ SET n = n + 1000 WHERE id % 7 = 0');
	ok(has_caught_up($new, $primary), 'it catches up');
	ok(eventually(sub { $primary->value('SELECT count(*) = 0 FROM htable_incomplete_commits') }), 'all is sent');
	operate($new, 'A major upgrade', 2, @old);
	discard($primary);
	$primary = $app->{pg} = $new;
	operate($primary, 'The fence');
	operate($primary, 'Backups');
	$app->note_snapshots;
	follow($primary, 'Statistics and indexes');
	is($primary->refusal($add), 'no error', 'the sequences go on');
	is(faults($primary->db, 'orders', 'invoice_hbase') . $app->obstacle, '', 'rows, index and backup are right');
	is($primary->value('SELECT count(*) FROM invoice JOIN customer c ON c.id = customer'), 52, 'the tables agree');
	like($primary->refusal($_), qr/^23503/, "the foreign key refuses $_")
		for 'INSERT INTO invoice (customer) VALUES (-1)', 'DELETE FROM customer';
};

subtest 'PostgreSQL is lost with its last COMMITs' => sub {
	$app->both('INSERT INTO orders@ VALUES (1000, 1)');
	my $restored = $primary->base_backup(HTableBackup::SETTINGS);
	my $archived = orders($primary);
	$app->both('INSERT INTO orders@ (n) VALUES (1)', 'DELETE FROM orders@ WHERE id < 9', 'UPDATE orders@ SET n = 0');
	$primary->run('WITH c AS (INSERT INTO customer DEFAULT VALUES RETURNING id)'
		. ' INSERT INTO invoice (customer) TABLE c');
	discard($primary);
	($primary = $app->{pg} = $restored)->start;
	like($primary->refusal('TABLE orders'), qr/^55000 .*htable_restore/s, 'the restored server is fenced');
	operate($primary, 'The loss of PostgreSQL');
	$app->note_snapshots;
	is(orders($primary), $archived, 'it has the rows of its own last COMMIT');
	is(faults($primary->db, 'orders', 'invoice_hbase') . $app->obstacle, '', '... their index, no orphan, a backup');
	is($primary->refusal('INSERT INTO orders (n) VALUES (1); INSERT INTO orders_twin VALUES (lastval(), 1)'),
		'no error', 'INSERT works');
};

subtest 'the recovered server drops the abandoned tables' => sub {
	my @others = grep { index($_, $orders) != 0 } $app->tables($app->{prefix});
	is(scalar $app->tables($orders), 2, 'the original and its index exist');
	operate($primary, 'Retiring the original tables');
	is_deeply([ $app->tables($app->{prefix}) ], \@others, 'only these are gone');
	is(faults($primary->db, 'orders') . $app->obstacle, '', 'the server keeps its rows and its backup');
};

subtest 'a subscriber stores inserted rows in HBase' => sub {
	my $publisher = $primary->sibling($initdb, HTableBackup::SETTINGS, wal_level => 'logical');
	my $columns = '(id bigint PRIMARY KEY, url text)';
	$publisher->{database} = 'postgres';
	$publisher->start;
	$publisher->run("CREATE TABLE click $columns", "INSERT INTO click VALUES (1, 'copied')",
		q{CREATE PUBLICATION clicks FOR TABLE click WITH (publish = 'insert')});
	$primary->run("CREATE TABLE click_archive $columns",
		"SELECT htable_move('click_archive', 'hbase', '" . $app->name('click') . q{')});
	$app->note_snapshots;
	follow($primary, 'Subscribing');
	$primary->run("CREATE SUBSCRIPTION clicks CONNECTION 'host=$publisher->{home} port=5432 user=postgres'"
		. ' PUBLICATION clicks');
	ok(has_caught_up($primary, $publisher), 'the first copy ends');
	$publisher->run("INSERT INTO click VALUES (2, 'streamed')");
	ok(has_caught_up($primary, $publisher), 'the subscriber follows');
	$publisher->run('DELETE FROM click', "INSERT INTO click VALUES (2, 'streamed'), (3, 'later')");
	ok(has_caught_up($primary, $publisher), '... also if a row arrives again');
	is($primary->value(q{SELECT string_agg(url, ' ' ORDER BY id) FROM click_archive}), 'copied streamed later',
		'the moved table has the rows');
	is($primary->value('SELECT count(*) FROM click'), 0, 'the local table stays empty');
	$primary->run('DROP SUBSCRIPTION clicks');
	discard($publisher);
};

is(join(', ', sort keys %unused), '', 'every recipe has run');
$app->finish;
done_testing();
