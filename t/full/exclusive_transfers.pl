# exclusive_transfers.pl - no transfer between exclusive tables stays half done, and none needs an operator, while
# PostgreSQL crashes or fails over, sessions are canceled, region servers die and regions split.
#
# Six sessions move amounts between accounts in two tables of several regions, and book each in a third with a serial
# key, and in a local table.  They reconnect by themselves.  An audit locks all accounts, and compares their balances
# with the bookings.  A reader looks for the bookings of the newest local rows.  Some crashes hit a large UPDATE.
#
# In the last part no statement uses a foreign table after a failure, unless the server has no worker processes, and
# HBase's Java client waits for the rows.
#
#	HTABLE_TEST_CRASHES		restarts of PostgreSQL on a quiet cluster, three in four by a crash (68)
#	HTABLE_TEST_FAILOVERS	promotions of a synchronous standby (10)
#	TRANSFERS_EVENTS		events of the cluster without crashes, and as many with them (4)
#	HTABLE_TEST_LAYOUT		"packed" packs the accounts and bookings
#	HTABLE_TEST_UNATTENDED	failures of the last part (30)
use strict;
use warnings;

use DBD::Pg qw(:async);
use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableEvents qw(one_line);
use HTableNode qw(eventually);
use HTableTest qw(decide_backups now_ms);
use HTableWorkers;
use Test::More;
use Time::HiRes qw(sleep);

use constant { SESSIONS => 6, ACCOUNTS => 20, LARGE => 50_000, BATCH => 100, PROMISED_S => 60 };

srand($ENV{HTABLE_TEST_SEED} // 1);
my $cluster = HTableCluster->new;
my $t = HTableTest->begin('exclusive_transfers', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '');
my $dir = File::Temp->newdir;
my @accounts = qw(checking savings);
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
sub key_of { return sprintf '%03d', $_[0] * 49 }

$t->make_server($pg->db, 'hbase', operation_timeout => '120s');
$t->htool(map { join "\t", 'create', $t->table($_), 'cf', 250, 500, 750 } @accounts, 'booking', 'large');
$t->htool("load\t" . $t->table('savings') . "\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint");
$pg->run('CREATE SEQUENCE ids', 'CREATE TABLE receipt (id serial PRIMARY KEY, k text)', 'CREATE TABLE raise ()');
for ((map { [ $_, "$key, balance bigint NOT NULL" ] } @accounts, 'large'),
	[ booking => "$key DEFAULT reverse(nextval('ids')::text), source text, target text, amount int NOT NULL" ])
{
	my $element = 0;
	$_->[1] =~ s/, \w+ \w+\K/" OPTIONS (column '_', encoding 'postgres', element '" . ++$element . q{')}/ge
		if ($ENV{HTABLE_TEST_LAYOUT} // '') eq 'packed';
	$pg->run("CREATE FOREIGN TABLE $_->[0] ($_->[1]) SERVER hbase OPTIONS (table_name '" . $t->table($_->[0])
		. "', family 'cf', exclusive 'true')");
}
$pg->run(map { "INSERT INTO $_ VALUES " . join ', ', map { "('" . key_of($_) . "', 0)" } 1 .. ACCOUNTS } @accounts);
$pg->run('INSERT INTO large SELECT reverse(i::text), 0 FROM generate_series(1, ' . LARGE . ') AS i');

# ---- the sessions ----

my $workers = HTableWorkers->new($pg);

# Runs one transfer, and returns the key of its booking, or its error.  Rows are locked in one order.
sub transfer
{
	my $db = $pg->db;
	my $amount = 1 + int rand 1000;
	my ($from, $to) = sort map { $accounts[ rand 2 ] . ' ' . key_of($_ + int rand ACCOUNTS / 2) } 1, 1 + ACCOUNTS / 2;
	my ($debit, $credit) = map { sprintf 'UPDATE %s SET balance = balance + %d WHERE k = %s', $_->[0] =~ s/ .*//r,
		$_->[1], $_->[0] =~ s/.* (.*)/'$1'/r }
		[ $from, -$amount ], [ $to, $amount ];
	my $booked = eval { $db->selectrow_array("$debit; $credit; WITH b AS (INSERT INTO booking (source, target, amount)"
		. " VALUES ('$from', '$to', $amount) RETURNING k) INSERT INTO receipt (k) TABLE b RETURNING k") };
	my $failure = $db->state . ' ' . one_line($@);
	return defined $booked ? "booked $booked" : $failure !~ /^57014/ && $db->ping ? "failed $failure" : 'cut';
}

sub look_for_bookings
{
	sleep 0.02;
	my $missing = eval { $pg->value('SELECT count(*) FROM (TABLE receipt ORDER BY id DESC LIMIT 3) AS r'
		. ' WHERE (SELECT amount FROM booking WHERE k = r.k) IS NULL') } // return;
	return $missing ? 'failed to find the booking of a local row' : 'found all';
}

sub interrupt_a_session
{
	my $function = rand() < 0.8 ? 'pg_cancel_backend' : 'pg_terminate_backend';
	sleep rand 0.5;
	return eval { $pg->value("SELECT $function(pid) FROM pg_stat_activity WHERE query ~ '^UPDATE (checking|savings)'"
		. ' ORDER BY random() LIMIT 1') } ? 'interrupted one' : ();
}

# Starts an UPDATE of many rows, and returns its session once it has committed.
sub start_large_update
{
	my ($db, $before) = ($pg->session, $pg->value('SELECT count(*) FROM raise'));
	$db->do('UPDATE large SET balance = balance + 1; INSERT INTO raise DEFAULT VALUES', { pg_async => PG_ASYNC });
	eventually(sub { $pg->value('SELECT count(*) FROM raise') > $before }, 300) or die "the large UPDATE has failed\n";
	return $db;
}

sub logged { my ($kind) = @_; return $workers->logged($kind) }

# Returns the sum of all balances, and how many accounts differ from their bookings.  It is retried after a crash.
sub audit
{
	my $all = join ' UNION ALL ', map { "SELECT '$_ ' || k AS name, balance FROM $_" } @accounts;
	return eventually(sub {
		my $db = $pg->session;
		eval {
			$db->do(join '; ', 'BEGIN', map { "SELECT FROM $_ ORDER BY k FOR SHARE" } @accounts);
			$db->selectrow_array("SELECT sum(balance) || ' ' || count(*) FILTER (WHERE balance <> coalesce(booked, 0))"
				. " FROM ($all) a LEFT JOIN"
				. ' (SELECT name, sum(change) AS booked FROM booking, LATERAL'
				. ' (VALUES (source, -amount), (target, amount)) v (name, change) GROUP BY 1) b USING (name)');
		};
	}, 300);
}

sub resumes
{
	my $before = logged('booked');
	return eventually(sub { logged('booked') > $before + 3 * SESSIONS });
}

sub finished { return scalar(() = $pg->logged =~ /was finished automatically/g) }

my @writers = map { $workers->start("writer$_", \&transfer) } 1 .. SESSIONS;
push @writers, $workers->start('reader', \&look_for_bookings), $workers->start('foe', \&interrupt_a_session);

# ---- crashes ----

my @ends = (
	[ 'kill -9 of a backend', sub { $pg->crash($pg->db->{pg_pid}) } ],
	[ 'an immediate stop', sub { $pg->stop('immediate'); $pg->start } ],
	[ 'a fast stop', sub { $pg->stop('fast'); $pg->start } ],
	[ 'kill -9 of the postmaster', sub { $pg->crash('postmaster') } ]);
resumes();
for my $round (1 .. $ENV{HTABLE_TEST_CRASHES} // 68)
{
	my ($name, $end) = @{ $ends[ $round % @ends ] };
	my $large = $round % 17 == 2 && start_large_update();
	sleep rand 0.1;
	$end->();
	is(resumes() . ' ' . audit(), '1 0 0', "after $name the writers resume, and no transfer is half") or last;
}
cmp_ok(finished(), '>', 0, finished() . ' commits have finished themselves');

# ---- failovers ----

sub synchronous_standby
{
	my @settings = @_;
	my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}", @settings);
	$standby->start;
	$pg->run(q{ALTER SYSTEM SET synchronous_standby_names = '*'}, 'SELECT pg_reload_conf()');
	eventually(sub { $pg->value(q{SELECT sync_state = 'sync' FROM pg_stat_replication}) }) or die "no standby\n";
	return $standby;
}

for my $round (1 .. $ENV{HTABLE_TEST_FAILOVERS} // 10)
{
	my $standby = synchronous_standby('htable_fdw.mirror_database' => '');
	resumes();
	my $large = $round == 1 && start_large_update();
	$pg->finish;
	$pg = $standby;
	$pg->run('SELECT pg_promote()');
	$workers->direct_to($pg);
	is(resumes() . ' ' . audit(), '1 0 0', 'after a failover the writers resume, and no transfer is half') or last;
}

# ---- events of the cluster ----

$cluster->watch_table($t->table('checking'), "$dir/faults.err");
for my $with_crashes (0, 1)
{
	my $trouble = HTableEvents->new(cluster => $cluster, count => $ENV{TRANSFERS_EVENTS} // 4,
		mixture => [qw(server split crowd split)], least_regions => 3);
	my @crasher = $with_crashes
		? $workers->start('crasher', sub { sleep 1 + rand 3; eval { kill KILL => $pg->session->{pg_pid} }; return })
		: ();
	for my $kind ($trouble->planned)
	{
		$trouble->happen($kind, key_of(1 + int rand ACCOUNTS));
		is(resumes() . ' ' . audit(), '1 0 0',
			"after the event $kind" . ($with_crashes ? ' and crashes' : '') . ' no transfer is half');
	}
	$workers->stop(@crasher);
	$trouble->settle;
	is($trouble->failures, '', 'every event was made');
}

is($workers->stop(@writers), 0, 'the writers have lived');
is($pg->value('SELECT count(*) FROM large WHERE balance = (SELECT count(*) FROM raise)'), LARGE,
	'no large UPDATE is half');
is($pg->value('SELECT count(*) FROM receipt AS r FULL JOIN booking AS b USING (k) WHERE r IS NULL OR b IS NULL'), 0,
	'the local table has the same bookings');
is(audit() . ' ' . $pg->value('SELECT count(*) FROM htable_incomplete_commits'), '0 0 0',
	'no commit is left incomplete');
is(join("\n", logged('failed')), '', 'no transfer has failed, except by a crash');
my %stored = map { $_ => 1 } @{ $pg->db->selectcol_arrayref('SELECT k FROM booking') };
is(join(' ', grep { !$stored{$_} } logged('booked')), '',
	'all ' . logged('booked') . ' acknowledged transfers are booked');
note(sprintf '%d sessions were interrupted; the reader has looked %d times',
	map { scalar logged($_) } qw(interrupted found));

$pg->finish;

# ---- without any statement ----

my @databases = qw(app second);
my @sides = qw(outgoing incoming);
$pg = HTableNode->new('app');
$workers = HTableWorkers->new($pg);
$t->htool(map { join "\t", 'create', $t->table($_), 'cf,REPLICATION_SCOPE=1', 250, 500, 750 } @sides);
$pg->run('CREATE DATABASE second');
for my $db (map { $pg->session($_) } @databases)
{
	$db->do('CREATE EXTENSION IF NOT EXISTS htable_fdw; CREATE TABLE receipt (k text)');
	decide_backups($db);
	$t->make_server($db, 'hbase', operation_timeout => '2s');
	$db->do("CREATE FOREIGN TABLE $_ ($key, n int) SERVER hbase OPTIONS (table_name '" . $t->table($_)
		. "', family 'cf', exclusive 'true')") for @sides;
}
$pg->run(q{SELECT htable_mirror('incoming', 'incoming_here')});

# Commits new rows in both tables.  No two transactions have overlapping key ranges, so none replays another.
sub append
{
	my ($database) = @_;
	CORE::state $number = 0;
	return sleep(0.02) && () if !-e "$dir/go";
	my $name = "$$." . ++$number . '.';
	$pg->{database} = $database;
	my $db = $pg->db;
	my $insert = "INSERT INTO %s SELECT '%03d.$name' || i, i FROM generate_series(1, @{[ BATCH ]}) AS i";
	my $sql = join ';', "INSERT INTO receipt VALUES ('$name')", map { sprintf $insert, $_, rand 1000 } @sides;
	return eval { $db->do($sql) } ? "booked $name" : ();
}

# Sessions with read_only neither send rows nor start a worker.
sub observe
{
	my ($database, $sql) = @_;
	local $ENV{PGOPTIONS} = '-c htable_fdw.read_only=on';
	return @{ $pg->session($database)->selectcol_arrayref($sql) };
}

sub receipts { return map { observe($_, 'TABLE receipt') } @databases }
sub appending { return q{FROM pg_stat_activity WHERE state = 'active' AND query ~ '^INSERT INTO receipt'} }

sub java_sees_all
{
	# A region server that has stalled for too long loses its ZooKeeper session.
	$cluster->revive_begin;
	return if observe('postgres', 'SELECT pid ' . appending());
	my $rows = BATCH * (() = receipts());
	return !grep { $_ != $rows } map { $t->htool("count\t" . $t->table($_)) } @sides;
}

# A statement sends only the COMMITs of its own database, and fails at the first one of the other.
sub send_by_statements
{
	return eventually(sub {
		!grep { !eval { $pg->session($_)->do('SELECT count(*) FROM outgoing UNION SELECT count(*) FROM incoming') } }
			@databases;
	});
}

sub set_worker_processes
{
	my ($count) = @_;
	return if $pg->value('SHOW max_worker_processes') == $count;
	$pg->run("ALTER SYSTEM SET max_worker_processes = $count");
	$pg->stop;
	return $pg->start;
}

my $standby;

sub fail_over
{
	my ($restarts) = @_;
	$pg->stop('immediate');
	($pg, $standby) = ($standby, $pg);
	$pg->stop && $pg->start if $restarts;
	$workers->direct_to($pg);
	return observe('postgres', 'SELECT pg_promote()');
}

my @failures = (
	[ 'an outage', sub { sleep 2.5 } ],
	[ 'a crash', sub { $pg->stop('immediate'); $pg->start } ],
	[ 'cancels', sub { sleep 0.2; observe('postgres', 'SELECT pg_cancel_backend(pid) ' . appending()); sleep 1.5 } ],
	[ 'a failover', \&fail_over ],
	[ "a region server's death", sub { $cluster->kill_part('rs1') } ],
	[ 'a failover to a standby made during the outage', sub {
		my $began = now_ms();
		$standby = synchronous_standby();
		$pg->run('CREATE TABLE streamed (); DROP TABLE streamed');
		fail_over(rand() < 0.5);

		# After a long stall the servers may have lost their ZooKeeper sessions, and would abort at an unknown time.
		$cluster->kill_part($_) for now_ms() - $began > 3500 ? qw(rs1 rs2) : ();
	} ]);
my ($longest, $with_entries) = (0, 0);
@writers = map { my $database = $databases[ $_ % 2 ]; $workers->start("appender$_", sub { append($database) }) } 1 .. 6;
for my $round (0 .. ($ENV{HTABLE_TEST_UNATTENDED} // 30) - 1)
{
	my ($name, $fail) = @{ $failures[ $round % @failures ] };

	# Mirrors and standbys need worker processes, so only three kinds of failures also happen without any.
	my $has_no_worker = $round % 18 >= 6 && $round % 18 <= 8;
	set_worker_processes($has_no_worker ? 0 : 8);
	$standby = synchronous_standby() if $name eq 'a failover';
	$cluster->revive;
	my $logged = length $pg->logged;
	open my $go, '>', "$dir/go" or die "go: $!\n";
	close $go;
	resumes();
	$cluster->while_stopped('rs2', sub { $cluster->while_stopped('rs1', sub { unlink "$dir/go"; $fail->() }) });
	$cluster->start_part('rs1') if $name =~ /death/;
	if ($name =~ /during the outage/)
	{
		$cluster->revive;
		$t->htool(map { "count\t" . $t->table($_) } @sides);
	}
	my $began = now_ms();
	eventually(sub { !observe('postgres', 'SELECT pid ' . appending()) });
	$pg->session('postgres');
	send_by_statements() if $has_no_worker;
	ok(eventually(\&java_sees_all, PROMISED_S) && now_ms() - $began < PROMISED_S * 1000,
		"after $name" . ($has_no_worker ? ' without workers' : '') . ' all COMMITs arrive whole') or last;
	$longest = now_ms() - $began if now_ms() - $began > $longest;
	$with_entries += substr($pg->logged, $name =~ /failover/ ? 0 : $logged) =~ /was finished automatically/;
	$standby->{finished} = 1 if $standby;
}
is($workers->stop(@writers), 0, 'the writers have lived');
cmp_ok($with_entries, '>', 0, "$with_entries failures have left unsent COMMITs");
note(sprintf 'the longest wait was %.1f s', $longest / 1000);
%stored = map { $_ => 1 } receipts();
is(join(' ', grep { !$stored{$_} } logged('booked')), '',
	'all ' . logged('booked') . ' acknowledged COMMITs are among them');
set_worker_processes(8);

# A region server may still abort after the last stall, and a query waits only two seconds for it.
ok(eventually(sub { $cluster->revive_begin; eval { $pg->differences('incoming', 'incoming_here') == 0 } }),
	'the mirror has their rows') or diag $@, $pg->mirror('incoming_here', 'htable_mirrors::text');

$cluster->finish;
$pg->finish;
$t->finish;
done_testing;
