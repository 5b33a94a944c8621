# renewals.pl - backups renew themselves and close their gaps, with one worker that gets in nobody's way, and they keep
# what earlier backups need.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableNode qw(eventually);
use HTableTest;
use Test::More;

my $t = HTableTest->begin('renewals');
my $app = HTableBackup->new($t, backups => 'undecided');
my $pg = $app->{pg};
$app->backup(q{ttl => '14 days'});
$app->move($_, 'id int PRIMARY KEY, n int', "INSERT INTO $_@ SELECT g, 0 FROM generate_series(1, 10) g")
	for qw(item other);

# A session looks at the backups at its first write.
sub write_item { return $pg->session->do('UPDATE item SET n = n + 1; UPDATE item_twin SET n = n + 1') }
sub next_day { $app->age('26 hours'); write_item(); return $app->renewed }

sub renewals
{
	return $pg->value(q{SELECT count(*) FROM htable_backup.base WHERE kind = 'end' AND backup ^@ 'renewal'}
		. q{ AND logged_at > now() - interval '1 hour'});
}

sub shown { return $pg->value("SELECT $_[0] FROM htable_backups WHERE backup = '$_[1]'") }

# Returns how many renewals a statement has caused.
sub renewals_after
{
	my ($sql) = @_;
	my $before = renewals();
	said($pg->session, $sql);
	$pg->run('SELECT pg_sleep(0.5)');
	eventually(sub { !$app->workers });
	return renewals() - $before;
}

sub declare
{
	my ($name) = @_;
	return said($pg->db, "CREATE FOREIGN TABLE $name (id int, n int) SERVER hbase OPTIONS (table_name '"
		. $app->name($name) . q{', key 'id', family 'd', exclusive 'true')});
}

sub create { return qq{SELECT htable_create_table('hbase', '} . $app->name($_[0]) . q{', '"d"')} }

subtest 'age' => sub {
	$app->age('24 hours');
	is(renewals_after('UPDATE item SET n = n'), 0, 'a nightly schedule comes first');
	$app->age('30 days');
	is(renewals_after('TABLE item'), 0, 'a database without writes needs no renewal');
	my $yesterday = $app->dumped;
	write_item();
	is(shown(q{expires_at - started_at}, $app->renewed), '14 days',
		'a write renews an old backup, with its ttl');
	next_day() for 1, 2;
	is($app->restore($yesterday) . faults($yesterday, 'item'), '', 'the ttl counts from the end of the next backup');
};

subtest 'moves' => sub {
	for my $move ('SELECT htable_move', 'CALL htable_move_concurrently')
	{
		$pg->run('CREATE TABLE month (id int PRIMARY KEY)');
		$app->age('26 hours');
		my $name = $app->name(lc $move =~ s/ .*//r);
		is(renewals_after("$move('month', 'hbase', '$name')"), 1, "$move starts a renewal that is due");
		$pg->run('DROP FOREIGN TABLE month');
	}
};

# HBase checks no permissions here, so a user mapping that cannot work stands for a user whom it refuses.
subtest 'the role' => sub {
	my ($break, $repair) = map {"ALTER USER MAPPING FOR %s SERVER hbase OPTIONS ($_)"}
		q{ADD principal 'p@R', ADD keytab '/absent'}, 'DROP principal, DROP keytab';
	my $next_renewal = sub { $app->age('26 hours'); renewals_after('SET ROLE writer; UPDATE item SET n = n') };
	$pg->run(map { ("CREATE ROLE $_", "CREATE USER MAPPING FOR $_ SERVER hbase") } qw(alice writer));
	$pg->run('ALTER ROLE writer SUPERUSER', 'GRANT USAGE ON FOREIGN SERVER hbase TO alice',
		'GRANT EXECUTE ON PROCEDURE htable_backup TO alice');
	$pg->run('SET ROLE alice', q{CALL htable_backup('14 days')}, 'RESET ROLE', sprintf $break, 'postgres');
	is($next_renewal->(), 1, 'a renewal acts as the role of the last backup');
	$app->age('15 days');
	is($next_renewal->() . $next_renewal->(), 11, '... also when that has expired');
	unlike($pg->logged, qr/could not drop snapshot/, '... and drops snapshots as that role');
	$pg->run('ALTER ROLE alice RENAME TO alicia');
	is($next_renewal->(), 1, '... or the role has been renamed');

	# The lock holds the call up after its beginning.
	my $holder = $pg->session;
	$pg->run('CREATE ROLE bob SUPERUSER', 'CREATE USER MAPPING FOR bob SERVER hbase');
	my $caller = $pg->session;
	$holder->do('SET ROLE writer; BEGIN; ALTER FOREIGN TABLE item ADD x int');
	$caller->do(q{SET ROLE bob; SET lock_timeout = '100ms'});
	like(said($caller, q{CALL htable_backup('14 days')}), qr/^55P03/, "another role's call fails");
	$caller->disconnect;
	$holder->do('ROLLBACK');
	$pg->run(sprintf $break, 'bob');
	is($next_renewal->(), 1, '... and does not change the role');

	my $last_start = q{FROM htable_backup.base WHERE kind = 'backup' ORDER BY lsn DESC LIMIT 1};
	my $next_role = sub { $next_renewal->() . ' ' . $pg->value("SELECT split_part(server_name, ' ', 2) $last_start") };
	my @call = ('SET ROLE alicia', q{CALL htable_backup('14 days')}, 'RESET ROLE');
	$pg->run(sprintf($repair, 'postgres'), sprintf $break, 'alicia');
	is($next_role->(), '1 postgres', 'a superuser renews the backup if the role cannot connect');
	$pg->run(sprintf($repair, 'alicia'), @call);
	is($next_role->(), '1 alicia', '... until the role calls again');
	# The trigger would start a renewal at once, beside the change of the user mapping.
	my $interrupt = 'ALTER TABLE htable_backup.base DISABLE TRIGGER log_gap;'
		. " DELETE FROM htable_backup.base WHERE kind = 'end' AND backup = (SELECT backup $last_start);"
		. ' ALTER TABLE htable_backup.base ENABLE ALWAYS TRIGGER log_gap';
	$pg->run($interrupt, sprintf $break, 'postgres');
	is($next_role->(), '1 alicia', 'the role repeats an unfinished renewal if the superuser cannot connect');
	$pg->run($interrupt, sprintf $repair, 'postgres');
	is($next_role->(), '1 postgres', '... and otherwise the superuser does');

	$pg->run(@call);
	$pg->run('CREATE USER MAPPING FOR PUBLIC SERVER hbase',
		'DROP OWNED BY alicia, bob', 'DROP ROLE alicia, bob');
	is($next_renewal->(), 1, 'without that role, a superuser renews the backup');
	$pg->run('DROP USER MAPPING FOR PUBLIC SERVER hbase');
};

subtest 'called backups' => sub {
	my $exported = $app->backup(q{ttl => '14 days'});
	$app->backup(q{ttl => '1 hour'});
	my $newest = (map { next_day() } 1 .. 3)[-1];
	is(shown(q{expires_at - started_at > '13 days'}, $newest), 1, 'a single short ttl does not become the rule');
	is(shown('obstacle IS NULL', $exported), 1, 'renewals keep the log of a called backup');
	$app->drop_snapshots(@{ $pg->db->selectcol_arrayref(
		q{SELECT snapshot FROM htable_backup.base WHERE snapshot ^@ 'renewal'}) });
	my $copy = $app->template;
	like($app->restore($copy, "backup => '$newest'", 'allow_gaps => true'), qr/^55000 .*Import the missing/s,
		'a restore without any snapshot keeps the log');
	is($app->restore($copy) . faults($copy, qw(item other)), '', 'a restore finds the called backup');
	$app->age('14 days');
	next_day();
	is(shown('count(*)', $exported), 0, 'it expires');
	next_day();
	is($pg->value('SELECT count(table_name) FROM htable_backup.log'), 1, '... and then the log is trimmed');

	my $monthly = $app->backup(q{ttl => '20 days'});
	$app->backup(q{ttl => '2 days'}) for 1, 2;
	my $permanent = $app->backup('');
	is(shown('expires_at - started_at', next_day()), '2 days', 'two calls shorten the ttl, and one without keeps it');
	next_day() for 1 .. 3;
	is(shown('obstacle', $permanent) =~ /does not reach back/, 1, 'a backup without a ttl does not keep the log');
	$app->age('15 days');
	next_day();
	is(shown('count(*)', $monthly), 0, 'a backup expires also if those after it have');
	$app->backup(q{ttl => '14 days'});
};

subtest 'the expiry of one backup' => sub {
	my $ttl = shown('expires_at - started_at', next_day());
	for my $change ('1 hour', '7 years')
	{
		$pg->run("UPDATE htable_backup.base SET expires_at = now() + '$change' WHERE backup = '@{[ $app->renewed ]}'");
		is(shown('expires_at - started_at', next_day()), $ttl, "a change to $change does not pass to the renewals");
	}
	$app->backup('');
	$pg->run(q{UPDATE htable_backup.base SET expires_at = now() + '7 years' WHERE backup =
		(SELECT backup FROM htable_backups ORDER BY started_at DESC LIMIT 1)});
	is(shown('expires_at - started_at', next_day()), $ttl, '... nor does one of a backup without a ttl');
};

subtest 'gaps' => sub {
	$pg->run(q{ALTER FOREIGN TABLE other OPTIONS (mvcc 'off', truncatable 'true')});
	$app->age('2 hours');
	is(renewals_after('TRUNCATE other, other_twin'), 0, 'a TRUNCATE is no gap');
	is(renewals_after('BEGIN; TRUNCATE other; ROLLBACK') . $app->obstacle, 1, 'the gap of its ROLLBACK is closed');
	$pg->run(create('declared'));
	is(declare('declared'), '', 'a declaration needs no warning');
	like($app->renewed, qr/^renewal/, '... since its gap is closed');
	is(renewals_after('SET htable_fdw.write_mode = through; INSERT INTO other VALUES (1, 1)'), 0,
		'mode "through" would open its gap again, and causes no renewal');
	$pg->run('INSERT INTO other_twin VALUES (1, 1)');
	my $alter = "SELECT htable_alter_family('hbase', '" . $app->name('item') . q{', 'alter', 'd', '{"VERSIONS": 2}')};
	is(renewals_after($alter), 1, 'a third renewal in an hour');
	like(said($pg->db, $alter), qr/^WARNING.*Call htable_backup soon/s, 'a further gap gets a warning');
	$app->age('1 hour');
	write_item();
	like($app->renewed, qr/^renewal/, '... and is closed after that hour');
};

subtest 'missing tables' => sub {
	$app->age('2 hours');
	my $before = renewals();
	declare('absent');
	eventually(sub { renewals() > $before && !$app->workers });
	like(said($pg->db, q{CALL htable_backup('14 days')}), qr/^WARNING: +the backup omits .*"absent"/,
		'a table that HBase lacks stops no backup');
	is(renewals_after(create('absent')) . $app->obstacle, 1, 'its creation adds it');

	$app->age('15 days');
	next_day() for 1, 2;
	$app->both('UPDATE other@ SET n = 7');
	$app->drop_tables($app->name('other'));
	for (1 .. 3)
	{
		$app->age('26 hours');
		is(renewals_after('UPDATE item SET n = n'), 1, "renewal $_ after the loss of a table");
	}
	my $copy = $app->template;
	is($app->restore($copy) . faults($copy, qw(item other)), '', 'they keep the log that restores it');
	$app->age('15 days');
	renewals_after('UPDATE item SET n = n');
	like($app->restore($copy = $app->template, 'allow_gaps => true') . $copy->selectrow_array('SELECT id FROM other'),
		qr/"other" may be wrong.*1\z/s, '... and after the ttl its last snapshot, which allow_gaps finds');
	$pg->run('DROP FOREIGN TABLE other, absent');

	$pg->run(create('slow'), 'BEGIN');
	declare('slow');
	said($pg->session, 'DELETE FROM htable_backup.log WHERE false');
	eventually(sub { $pg->value('SELECT count(*) FROM pg_locks WHERE NOT granted') });
	$pg->run('COMMIT');
	like($app->renewed, qr/^renewal/, 'a renewal waits for a table that is being declared');
	$pg->run('DROP FOREIGN TABLE slow');
};

subtest 'the worker' => sub {
	$app->age('26 hours');
	my $migration = $pg->session;
	$migration->do('BEGIN; ALTER FOREIGN TABLE declared ADD x int');
	write_item() for 1 .. 5;
	eventually(sub { $pg->value('SELECT count(*) FROM pg_locks WHERE NOT granted') });
	is($app->workers, 1, 'there is one for each database');
	is(said($migration, 'CREATE TABLE late (id int PRIMARY KEY); SELECT pg_sleep(1.2);'
		. " SELECT htable_move('late', 'hbase', '" . $app->name('late') . q{'); COMMIT}), '',
		'it does not deadlock with a migration');
	$migration->disconnect;
	$app->renewed;

	$pg->run('CREATE ROLE application', 'GRANT USAGE ON FOREIGN SERVER hbase TO application',
		'CREATE USER MAPPING FOR application SERVER hbase', 'DROP USER MAPPING FOR postgres SERVER hbase',
		map {"ALTER TABLE $_ OWNER TO application"} qw(item declared late));
	$app->age('15 days');
	is(renewals_after('SET ROLE application; UPDATE item SET n = n'), 1, "it can use the owner's user mapping");
	unlike($pg->logged, qr/could not drop snapshot/, '... also to drop snapshots');
	$pg->run('CREATE USER MAPPING FOR postgres SERVER hbase', 'CREATE ROLE visitor',
		'ALTER DATABASE app SET role = visitor');
	$app->age('26 hours');
	is(renewals_after('SET ROLE NONE; UPDATE item SET n = n'), 1, "it does not take the database's role");
	$pg->run('ALTER DATABASE app RESET role');

	# Many snapshots take longer than CREATE DATABASE waits.
	$pg->run(('CREATE INDEX ON item (n)') x 20);
	$app->age('26 hours');
	write_item();
	eventually(sub { $app->workers });
	my $copy = eval { $app->template };
	ok($copy, 'it gives way to CREATE DATABASE');
	$app->renewed;
	is($app->restore($copy) . faults($copy, 'item'), '', '... whose copy restores');
	is($pg->value(q{SELECT count(*) FILTER (WHERE kind IN ('backup', 'move')) - count(*) FILTER (WHERE kind = 'end')}
		. ' FROM htable_backup.base'), 0, '... and no failed attempt is left');

	$pg->run('ALTER SYSTEM SET max_worker_processes = 0');
	$app->age('26 hours');
	$pg->stop;
	$pg->start;
	like(said($pg->db, 'UPDATE item SET n = n'), qr/^WARNING.*renewal.*max_worker_processes/s,
		'without a free process, the writer is warned');
};

$app->finish;
done_testing();
