# alerts.pl - htable_alerts is empty on a healthy server, has a row for each fault, and answers a monitoring role
# quickly whatever is wrong.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBackup qw(said);
use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(now_ms);
use HTableUnsent;
use HTableUtils qw(text_of);
use IO::Socket::INET;
use List::Util qw(min uniq);
use Test::More;

plan skip_all => 'the monitoring role has no Kerberos principal' if $ENV{HTABLE_KEYTABS};

my (undef, %sections) = split /^## (.*)\n/m, text_of("$FindBin::RealBin/../../docs/operate/monitoring.md");
my ($statistics) = $sections{'Region server statistics'} =~ /^```sql\n(.*?)^```/ms;

my $t = HTableTest->begin('alerts');
my $app = HTableBackup->new($t, backups => 'undecided');
my $pg = $app->{pg};
my %was_raised;

# Returns a new session of the role "monitor".
sub monitor
{
	my ($node, $database) = @_;
	my $db = $node->session($database);
	$db->do('SET ROLE monitor');
	return $db;
}

# Returns the alerts as lines "alert | subject | cause | remedy".  Each pair of further arguments replaces a threshold.
sub alerts
{
	my ($db, %thresholds) = @_;
	my $query = %thresholds ? $db->selectrow_array(q{SELECT pg_get_viewdef('htable_alerts')}) : 'TABLE htable_alerts';
	$query =~ s/'\Q$_\E'/'$thresholds{$_}'/g or die "the view has no threshold $_\n" for keys %thresholds;
	my @rows = @{ $db->selectall_arrayref($query) };
	$was_raised{ $_->[0] } = 1 for @rows;
	return join "\n", sort map { join ' | ', map { tr/\n/ /r } map { $_ // die "an alert has a NULL\n" } @$_ } @rows;
}

sub raised { return alerts(monitor($pg), @_) }

# Returns the alerts once they match a pattern, or at the timeout.
sub awaited
{
	my ($node, $pattern, @thresholds) = @_;
	my $seen;
	eventually(sub { ($seen = alerts(monitor($node), @thresholds)) =~ $pattern });
	return $seen;
}

# Returns the milliseconds of the fastest of some polls.
sub poll_ms
{
	my ($polls) = @_;
	return min map { my ($db, $began) = (monitor($pg), now_ms()); alerts($db); now_ms() - $began } 1 .. $polls;
}

sub move { return $app->move($_[0], 'id int PRIMARY KEY, n int', "INSERT INTO $_[0]@ VALUES (1, 1)") }

# Unlike the role of the backup, this one keeps a user mapping that works.
sub write_item { return said($pg->session, 'SET ROLE writer; UPDATE item SET n = n + 1') }

subtest 'a healthy server' => sub {
	$pg->run('CREATE ROLE monitor IN ROLE pg_monitor', 'CREATE ROLE writer SUPERUSER', 'CREATE ROLE visitor',
		'CREATE USER MAPPING FOR writer SERVER hbase');
	is(raised(), '', 'a database without exclusive tables needs no backup');
	$pg->run('SELECT htable_backup_end()');
	move('item');
	is(raised(), '', 'nor does one that has declined backups');
	$pg->run('DROP SCHEMA htable_backup');
	like(raised(), qr/\Ano backup \| database app \| .*_item" needs a backup.*htable_backup.*\z/, 'any other does');

	$app->backup(q{ttl => '14 days'});
	move('other');
	write_item();
	is(raised(), '', 'pg_monitor suffices to see that all is well');
	$pg->run('GRANT USAGE ON FOREIGN SERVER hbase TO monitor', 'CREATE USER MAPPING FOR monitor SERVER hbase');
	is(raised(), '', 'the retries of new regions raise nothing');
	ok(scalar monitor($pg)->selectrow_array($statistics), 'the statistics show the region server');
	like(said($pg->session, 'SET ROLE visitor; TABLE htable_alerts'), qr/^42501/, 'other roles are refused');

	said($pg->session, $_) for qq{SELECT htable_create_table('hbase', '${\ $app->name('item')}', '"d"')},
		'SET statement_timeout = 100; SELECT pg_sleep(1) FROM item';
	is(raised(), '', "nor do a caller's mistake and a canceled query");

	my $migration = $pg->session;
	$migration->do('BEGIN; ALTER FOREIGN TABLE item ADD x int');
	is(raised(), '', 'a locked table does not block the view');
	$migration->do('ROLLBACK');

	$app->age('5 days');
	is(raised(), '', 'an old backup raises nothing in a database without writes');
	$app->backup(q{ttl => '14 days'});
};

subtest 'runs in batches' => sub {
	my $runner = $pg->session;
	my $statement = q{UPDATE item SET n = n + 1 WHERE id::text <> 'x'};
	$pg->db->do(q{INSERT INTO htable_batch_runs VALUES (7, 'item', $1, 'writer', now(), $2, 30, 0, '', '')}, undef,
		$statement, $runner->{pg_pid});
	my $call = 'CALL htable_in_batches(' . $runner->quote($statement) . ', resume => true)';
	like(raised(), qr/\Aunfinished run \| run 7 on item \| .* 30 .* \| As role writer, run \Q$call\E.*\z/,
		'a run that nobody works on says how to resume it');
	$runner->do('SELECT pg_advisory_lock(21), pg_advisory_lock(21, 21)');
	like(raised(), qr/\Aunfinished run/, "... also if its session holds an application's advisory lock");

	my $standby = $pg->sibling("pg_basebackup -D data --no-sync --checkpoint=fast -R -h $pg->{home}",
		HTableBackup::SETTINGS);
	$standby->start;
	is(awaited($standby, qr/\A\z/), '', 'a standby, which cannot see who works on a run, raises nothing');
	$standby->finish;

	$pg->run(raised() =~ /(DELETE .*);/);
	is(raised(), '', 'the remedy gives the run up');
};

subtest 'old snapshots' => sub {
	my $reader = $pg->session;
	$reader->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE item');
	write_item();
	is(raised('1 GB' => '1 kB'), '', 'a young transaction is not blamed for a large htable_undo');
	like(raised('1 GB' => '1 kB', '00:05:00' => '0'), qr/\Aold snapshot \| process $reader->{pg_pid} /,
		'an old one is named');
	$reader->do('ROLLBACK');
};

subtest 'renewals' => sub {
	my $mapping = 'ALTER USER MAPPING FOR postgres SERVER hbase OPTIONS';
	$pg->run("$mapping (ADD principal 'p\@R', ADD keytab '/absent')");
	$app->age('26 hours');
	write_item();
	like(awaited($pg, qr/failed renewal/), qr/\Afailed renewal \| database app \| At .*(?:keytab|principal).*\z/,
		'a failed renewal shows its error');
	$pg->run("$mapping (DROP principal, DROP keytab)");
	$app->backup(q{ttl => '14 days'});
	is(raised(), '', '... until a backup has succeeded');

	$pg->run('ALTER SYSTEM SET max_worker_processes = 0');
	$app->age('26 hours');
	$pg->stop;
	$pg->start;
	write_item();
	like(raised(), qr/\Afailed renewal .*max_worker_processes.*\z/, 'a renewal that cannot start shows, too');
	said($pg->db, 'DELETE FROM htable_backup.log WHERE false');
	unlike(raised(), qr/no backup/, 'a renewal has some minutes to close a gap');
	$app->age('6 minutes');
	like(raised(), qr/^no backup .* has a gap/m, '... and then the gap shows');
	$app->backup(q{ttl => '14 days'});
	is(raised(), '', 'the remedy ends both');
};

subtest 'backups that cannot be restored' => sub {
	$pg->run(q{ALTER FOREIGN TABLE other OPTIONS (ADD mvcc 'off')});
	said($pg->session, q{SET htable_fdw.write_mode = 'through'; UPDATE other SET n = 4});
	like(raised(), qr/\Ano backup .*_other" has a gap.*\z/, 'a gap that no renewal closes shows at once');
	my $backup = $app->backup(q{ttl => '14 days'});
	$app->drop_snapshots($pg->value("SELECT min(snapshot) FROM htable_backup.base WHERE backup = '$backup'"));
	like(raised(), qr/\Ano backup .*Snapshot .* does not exist/, 'so does a dropped snapshot');
	$app->backup(q{ttl => '14 days'});
	$pg->run('TRUNCATE htable_backup.log');
	like(raised(), qr/\Ano backup .*does not reach back/, '... a truncated log');
	$app->backup(q{ttl => '14 days'});
	$pg->run('ALTER TABLE htable_backup.base RENAME TO gone');
	like(raised(), qr/\Ano backup .*htable_backup.base does not exist/, '... and a missing table');
	$pg->run('ALTER TABLE htable_backup.gone RENAME TO base');

	my $copy = $app->template;
	$copy->do('SET ROLE monitor');
	like(alerts($copy), qr/\Afence \| database copy1 \| .*template.*htable_restore.*\z/, 'a copy is fenced');
};

subtest 'a log of a million rows' => sub {
	write_item();
	$pg->run('INSERT INTO htable_backup.log SELECT log.* FROM generate_series(1, 1000000),'
		. ' (SELECT * FROM htable_backup.log WHERE table_name IS NOT NULL LIMIT 1) AS log');
	is(raised(), '', 'it raises nothing');
	my $ms = poll_ms(5);
	cmp_ok($ms, '<', 1000, sprintf 'a new session gets the answer within a second (%d ms)', $ms);
	like(raised('10 GB' => '50 MB'), qr/\Alarge log \| database app \| .* has \d+ MB/,
		'beyond its threshold, it shows');
};

subtest 'an unreachable cluster' => sub {
	my $silent = IO::Socket::INET->new(Listen => 100, LocalAddr => '127.0.0.1') or die "no socket: $!\n";
	$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '127.0.0.1:" . $silent->sockport . q{')});
	like(raised(), qr/\Ano backup .*could not be checked.*\z/, 'a silent cluster gives a row');
	cmp_ok(poll_ms(1), '<', 10_000, '... after a few seconds');
	$pg->run("ALTER SERVER hbase OPTIONS (SET quorum '$ENV{HTABLE_QUORUM}')");
};

subtest 'failed RPCs' => sub {
	my $table = $app->name('item');
	my $declare = sub {
		$pg->run("CREATE FOREIGN TABLE $_[0] (id text, n text) SERVER $_[1]"
			. " OPTIONS (table_name '$table', family '$_[2]', key 'id')");
	};
	$declare->('misdeclared', 'hbase', 'absent');
	$pg->refusal('TABLE misdeclared');
	like(raised(), qr/\Afailed RPCs \| \S+ of server hbase \| .*absent.*\z/,
		'an RPC that is not retried shows at once');
	$pg->run('SELECT htable_stat_reset()');
	is(raised(), '', '... until the statistics are reset');

	# The gate's address refuses connections to the region server.
	my $gate = HTableGate->for_sandbox;
	$gate->stop_listening($ENV{HTABLE_RS_ADDRESS} =~ /:(\d+)$/);
	$t->make_server($pg->db, 'dead', hosts => $gate->hosts);
	$pg->run('GRANT USAGE ON FOREIGN SERVER dead TO monitor');
	$declare->('unreachable', 'dead', 'd');
	my ($reader, $began, $first, $later) = ($pg->session, now_ms());
	$gate->{when_quiet} = sub {
		return if $later || now_ms() - $began < 3000;
		$first //= raised();
		my $seen = raised('00:00:30' => '5 seconds');
		$later = $seen if $seen =~ /^failed RPCs.*^retrying/ms || now_ms() - $began > 60_000;
		$pg->run("SELECT pg_cancel_backend($reader->{pg_pid})") if $later;
	};
	$gate->run($reader, 'TABLE unreachable', sub { });
	is($first, '', 'the first retries raise nothing');
	like($later, qr/\Afailed RPCs \| \S+ of server dead .*\nretrying statement \| process $reader->{pg_pid} .*\z/,
		'lasting ones name the region server and the statement');
};
$pg->finish;

subtest 'commits' => sub {
	my $unsent = HTableUnsent->new($t);
	my $node = $unsent->{pg};
	$node->run('CREATE ROLE monitor IN ROLE pg_monitor');
	$unsent->refuse(1);
	$unsent->transfer($node->db);
	is(alerts(monitor($node)), '', 'the worker has some minutes to send a COMMIT');
	like(alerts(monitor($node), '00:05:00' => '0'), qr/\Aunsent commit \| commit \d+ of .*_credit.*\z/,
		'... and then it shows');
	$unsent->refuse(0);
	is(awaited($node, qr/\A\z/, '00:05:00' => '0'), '', '... until it is sent');

	$node->run(map {"ALTER FOREIGN TABLE $_ OPTIONS (SET exclusive 'off')"} qw(debit credit));
	$unsent->refuse(1);
	said($node->db, q{INSERT INTO debit VALUES ('x'); INSERT INTO credit VALUES ('x')});
	my $alert = alerts(monitor($node));
	like($alert, qr/\Apartial commit \| commit \d+ of .*_debit.*\z/, 'a partial COMMIT shows at once');
	$unsent->refuse(0);
	$node->run('SELECT ' . ($alert =~ /(htable_commit_finish\(\d+\))/)[0]);
	is(alerts(monitor($node)), '', '... until its remedy has finished it');
	$node->finish;
};

subtest 'mirrors' => sub {
	my ($node, $table) = (HTableNode->new('app'), $t->table('mirrored'));
	$t->make_server($node->db, 'hbase');
	$node->run('CREATE ROLE monitor IN ROLE pg_monitor', qq{SELECT htable_create_table('hbase', '$table', '"d"')},
		"CREATE FOREIGN TABLE far (id text, n int) SERVER hbase OPTIONS (table_name '$table', family 'd', key 'id')",
		q{SELECT htable_mirror('far', 'near')}, 'ALTER TABLE near ADD CONSTRAINT positive CHECK (n > 0)');
	$node->awaited('near', 'state', qr/following/);
	is(alerts(monitor($node)), '', 'a mirror that follows raises nothing');
	$node->run(q{INSERT INTO far VALUES ('a', -1)});
	like(awaited($node, qr/failed rows/), qr/\Afailed rows \| mirror near \| .*positive.*\z/, 'a failed row shows');
	$node->run('ALTER TABLE near DROP CONSTRAINT positive', q{SELECT htable_mirror_retry('near')});
	is(awaited($node, qr/\A\z/), '', '... until its remedy');
	$node->run('ALTER TABLE near DROP id CASCADE', q{INSERT INTO far VALUES ('b', 1)});
	like(awaited($node, qr/"failed"/), qr/\Astalled mirror \| mirror near \| Its state is "failed". \S/,
		'a failed mirror shows its error');
	$node->finish;
};

my $definition = $app->{keeper}->selectrow_array(q{SELECT pg_get_viewdef('htable_alerts')});
my @defined = sort(uniq($definition =~ /(?:SELECT |VALUES \(|\), \()'([\w ]+)'::text/g));
is_deeply([ sort keys %was_raised ], \@defined, 'each alert of the view has been raised');
is_deeply([ sort map { /`([^`]+)`/g } $sections{Alerts} =~ /^\| (`[^|]+) \|/mg ], \@defined, '... and is on the page');

$app->finish;
done_testing();
