# sharing.pl - sessions share what one of them found out about a cluster: many that
# begin at once ask once, and one that asks and goes away leaves the others to ask.
# Where nothing can be shared, each asks by itself, but not its parallel workers.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use IO::Select;
use IO::Socket::INET;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(child_processes put wait_for);
use Test::More;

use constant SESSIONS => 20;

my $t = HTableTest->begin('sharing');
my $control = $t->connect;
my $by_file = $control->{pg_server_version} < 170000;

my $table = $t->table('small');
$t->htool("create\t$table\ta", put($table, 'k', 'a', 'v', 'x'));

# Nobody listens to what a mute ZooKeeper says.
my $mute = IO::Socket::INET->new(Proto => 'tcp', Listen => 50, LocalAddr => '127.0.0.1', LocalPort => 0)
	or BAIL_OUT("no socket: $!");

# Host maps that no other run has: an entry belongs to all of the options.
$t->make_server($control, 'crowded', hosts => "crowd-$$=127.0.0.1");
$t->make_server($control, 'mute', quorum => '127.0.0.1:' . $mute->sockport, hosts => "mute-$$=127.0.0.1",
	connect_timeout => '60s');
for my $server ('crowded', 'mute')
{
	$control->do("CREATE FOREIGN TABLE on_$server (k text OPTIONS (column ':key') COLLATE \"C\", v text)"
		. " SERVER $server OPTIONS (table_name '$table', family 'a')");
}

# ---- many at once ----

my @crowd = map { $t->connect } 1 .. SESSIONS;
$_->do('SELECT * FROM on_crowded', { pg_async => PG_ASYNC }) for @crowd;
is(scalar(grep { $_->pg_result == 1 } @crowd), SESSIONS, 'sessions that begin at once all read');
my $asked = 0;
$asked += $_->selectrow_array("SELECT registry_reads FROM htable_get_connections() WHERE server_name = 'crowded'") for @crowd;
is($asked, 1, 'one of them asked where the cluster is');
$_->disconnect for @crowd;

# ---- parallel workers ----

# Passes on to ZooKeeper what one connection after the other says, until it is killed.
sub start_door
{
	my $door = IO::Socket::INET->new(Proto => 'tcp', Listen => 5, LocalAddr => '127.0.0.1', LocalPort => 0) or BAIL_OUT("no socket: $!");
	my $pid = fork() // BAIL_OUT("cannot fork: $!");
	return ($pid, $door->sockport) if $pid;
	$SIG{TERM} = 'DEFAULT';
	while (my $client = $door->accept)
	{
		my $server = IO::Socket::INET->new(Proto => 'tcp', PeerAddr => $ENV{HTABLE_QUORUM}) or next;
		my $both = IO::Select->new($client, $server);
		PASS: while (1)
		{
			for my $from ($both->can_read)
			{
				sysread $from, my $bytes, 65536 or last PASS;
				syswrite $from == $client ? $server : $client, $bytes;
			}
		}
	}
}

{
	my ($pid, $port) = start_door();
	$t->make_server($control, 'door', quorum => "127.0.0.1:$port", connect_timeout => '5s', use_remote_estimate => 'off');
	$control->do("CREATE FOREIGN TABLE on_door (k text OPTIONS (column ':key') COLLATE \"C\", v text)"
		. " SERVER door OPTIONS (table_name '$table', family 'a', parallel_workers '2')");
	my $leader = $t->connect;
	is($leader->selectrow_array('SELECT count(*) FROM on_door'), 1, 'a session finds the cluster');
	kill TERM => $pid;
	waitpid $pid, 0;
	$leader->do($_) for 'SET parallel_setup_cost = 0', 'SET parallel_tuple_cost = 0', 'SET parallel_leader_participation = off';
	my $plan = join "\n", @{ $leader->selectcol_arrayref('EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) SELECT * FROM on_door') };
	like($plan, qr/^Gather \(actual rows=1\b[\s\S]*Workers Launched: [12]\b[\s\S]*Parallel Foreign Scan on on_door/, 'its workers need not ask');
	$leader->disconnect;
}

# ---- one that asks, and others that wait for it ----

sub begin_reading
{
	my $db = $t->connect;
	$db->do('SELECT * FROM on_mute', { pg_async => PG_ASYNC });
	return $db;
}

sub asks { my ($db) = @_; return child_processes($db->{pg_pid}, 'htable_quorum') > 0 }

sub waits
{
	my ($db) = @_;
	return !asks($db) && $control->selectrow_array("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $db->{pg_pid}");
}

{
	my $asks = begin_reading();
	ok(wait_for(10, sub { asks($asks) }), 'a session asks a ZooKeeper that does not answer');
	my $second = begin_reading();
	my $third = begin_reading();
	ok(wait_for(10, sub { waits($second) && waits($third) }), 'others wait for it');
	$asks->pg_cancel;
	eval { $asks->pg_result };
	my $asking = wait_for(10, sub { (grep { asks($_) } $second, $third)[0] });
	my $waiting = $asking && $asking == $second ? $third : $second;
	ok($asking && waits($waiting), 'it is cancelled: one of the others asks');
	$control->do('SELECT pg_terminate_backend(' . $asking->{pg_pid} . ')');
	ok(wait_for(10, sub { asks($waiting) }), 'that one is terminated: the other asks');
	$waiting->pg_cancel;
	eval { $waiting->pg_result };
	is($waiting->selectrow_array('SELECT 1'), 1, 'its session goes on');
	$_->disconnect for $asks, $waiting;
}

# ---- the file that leads to what is shared, before PostgreSQL 17 ----

SKIP:
{
	skip 'PostgreSQL has a registry of shared memory', 9 unless $by_file;

	my $file = 'pg_stat_tmp/htable_fdw_clusters_2.place';
	my $shell = sub { $control->do("COPY (SELECT WHERE false) TO PROGRAM '$_[0]'") };
	my $asks = sub {
		my $session = $t->connect;
		my $found = $session->selectrow_array('SELECT count(*) FROM on_crowded');
		my ($reads) = $session->selectrow_array("SELECT registry_reads FROM htable_get_connections() WHERE server_name = 'crowded'");
		$session->disconnect;
		return "$found $reads";
	};
	is($asks->(), '1 0', 'a session finds what is shared');
	is($control->selectrow_array("SELECT size < 100 FROM pg_stat_file('$file')"), 1, 'a small file leads earlier releases there');
	my %harm = ('is cut short' => "truncate -s 20 $file", 'is empty' => "truncate -s 0 $file", 'has other bytes' => "head -c 56 /dev/urandom > $file",
		'cannot be read' => "chmod 0 $file", 'is gone' => "rm $file");
	$shell->("cp $file $file.saved");
	for my $how (sort keys %harm)
	{
		$shell->("rm -f $file && cp $file.saved $file");
		$shell->($harm{$how});
		is(join(',', $asks->(), $asks->()), '1 0,1 0', "where it $how, sessions still share the location");
	}
	$shell->("rm -f $file && mkdir $file");
	is(join(',', $asks->(), $asks->()), '1 0,1 0', '... also where it cannot be written');
	$shell->("rmdir $file && mv $file.saved $file");
	is($control->selectrow_array("SELECT count(*) FROM pg_ls_dir('pg_stat_tmp') AS name WHERE name LIKE '%.new'"), 0, 'nothing is left behind');
}

# ---- row locks need no file ----

{
	my @sessions = ($t->connect, $t->connect);
	my $lock = 'SELECT count(*) FROM (SELECT FROM on_crowded FOR UPDATE SKIP LOCKED) AS locked';
	$_->do("BEGIN; SET LOCAL lock_timeout = '20s'; SET LOCAL htable_fdw.write_mode = 'transaction'") for @sessions;
	is($sessions[0]->selectrow_array($lock), 1, 'a session locks a row');
	$control->do("COPY (SELECT WHERE false) TO PROGRAM 'rm -f pg_stat_tmp/htable*lock*'");
	is($sessions[1]->selectrow_array($lock), 0, 'it stays locked for a new session when the files in pg_stat_tmp are deleted');
	$_->disconnect for @sessions;
}

$control->disconnect;
$t->finish;
done_testing();
