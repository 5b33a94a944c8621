# transfers.pl - while region servers die, regions move and sessions are cancelled, COMMIT reports the true outcome:
# after success both rows of a transfer are written, after 40001 none is, and after 40003 just those that
# htable_last_commit() says.
#
# Four sessions move amounts between ten accounts in several regions.  Each change
# leaves the transfer's token in its row, and all versions are kept.
#
# The test is repeated in one region that has MultiRowMutationEndpoint.  There the sum must be the same in every scan
# that a fifth session makes meanwhile.
#
#	TRANSFERS_EVENTS	how many events (6), and a third as many in one region
#	TRANSFERS_SEED		the seed of the random choices; by default HTABLE_TEST_SEED
use strict;
use warnings;

use File::Temp;
use FindBin;
use POSIX ();
use lib "$FindBin::RealBin/../lib";

use HTableCluster;
use HTableEvents qw(ms one_line);
use HTableTest qw(put);
use Test::More;
use Time::HiRes qw(sleep);

use constant ACCOUNTS => 10;
use constant SESSIONS => 4;
use constant BALANCE => 1000;

my $events = $ENV{TRANSFERS_EVENTS} // 6;
my $seed = $ENV{TRANSFERS_SEED} // $ENV{HTABLE_TEST_SEED} // 20_261_220;
srand $seed;
note("seed $seed");

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('transfers');
my $db = $t->connect;
my $dir = File::Temp->newdir;

$t->make_server($db, 'patient', operation_timeout => '120s');
sub key_of { return sprintf '%03d', $_[0] * 97 }

sub make_accounts
{
	my ($name, @splits) = @_;
	my $table = $t->table($name);
	$t->htool(join("\t", 'create', $table, 'a,VERSIONS=1000000,KEEP_DELETED_CELLS=TRUE', @splits),
		@splits ? () : "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint");
	$db->do("DROP FOREIGN TABLE IF EXISTS $_") for 'account', 'history';
	$db->do("CREATE FOREIGN TABLE account (k text OPTIONS (column ':key') COLLATE \"C\", w text, n bigint"
		. " OPTIONS (encoding 'binary')) SERVER patient OPTIONS (table_name '$table', family 'a', row_marker 'a:_')");
	$db->do("CREATE FOREIGN TABLE history (k text OPTIONS (column ':key') COLLATE \"C\", at bigint OPTIONS"
		. " (column ':timestamp'), w text) SERVER patient OPTIONS (table_name '$table', family 'a', shape 'versions')");
	$db->do(sprintf "INSERT INTO account SELECT k, 'first', %d FROM unnest('{%s}'::text[]) AS k", BALANCE,
		join(',', map { key_of($_) } 1 .. ACCOUNTS));
	return $table;
}

# ---- sessions ----

my $stop = 0;

# Runs one transfer.  Returns a line for the log: the token, the SQLSTATE, each row's reported outcome, and the error.
sub transfer
{
	my ($session, $token) = @_;
	my ($from, $to) = map { key_of($_) } 1 + int(rand ACCOUNTS), 1 + int(rand ACCOUNTS);
	return if $from eq $to;
	my $good = eval {
		$session->do($_) for 'BEGIN', "UPDATE account SET n = n - 1, w = '$token' WHERE k = '$from'",
			"UPDATE account SET n = n + 1, w = '$token' WHERE k = '$to'", 'COMMIT';
		1;
	};
	my $state = $good ? 'done' : $session->state;
	my $error = $good ? '' : one_line($@);
	my %said = map { $_ => $good ? 'written' : 'not written' } $from, $to;
	$session->do('ROLLBACK') if !$good;
	if ($state eq '40003')
	{
		my $rows =
			$session->selectall_arrayref("SELECT convert_from(row_key, 'UTF8'), outcome FROM htable_last_commit()");
		%said = map { $_->[0] => $_->[1] } @$rows;
	}
	return join "\t", $token, $state, join(',', map { "$_=$said{$_}" } sort keys %said), $error;
}

# Forks a session that calls $work repeatedly until SIGTERM, and writes the lines that it returns to a log.
sub begin_session
{
	my ($number, $work) = @_;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	$SIG{TERM} = sub { $stop = 1 };
	$SIG{INT} = 'IGNORE';
	srand($seed + $number);
	my $good = eval {
		open my $log, '>', "$dir/$number" or die "$!\n";
		my $session = $t->connect;
		$session->do('SET client_min_messages = error');
		for (my $i = 1; !$stop; $i++)
		{
			my $line = $work->($session, "$number.$i") // next;
			print $log "$line\n";
		}
		close $log or die "$!\n";
		$session->disconnect;
		1;
	};
	warn $@ if !$good;
	POSIX::_exit($good ? 0 : 1);
}

sub scan { return $_[0]->selectrow_array('SELECT sum(n) FROM account') }

sub lines_of
{
	my ($number) = @_;
	open my $log, '<', "$dir/$number" or die "$!\n";
	chomp(my @lines = <$log>);
	return @lines;
}

# ---- faults ----

# Cancels the running statement of a random transferring session.
sub cancel
{
	$db->do("SELECT pg_cancel_backend(pid) FROM (SELECT pid FROM pg_stat_activity"
		. " WHERE application_name = 'tap_transfers' AND state = 'active' AND pid <> pg_backend_pid()"
		. " AND query NOT LIKE 'SELECT%' ORDER BY random() LIMIT 1) AS one");
}

sub chaos
{
	my ($table, $count, $mixture, $least) = @_;
	my @sessions = map { begin_session($_, \&transfer) } 1 .. SESSIONS;
	push @sessions, begin_session(SESSIONS + 1, \&scan) if $least == 1;
	$cluster->watch_table($table, "$dir/faults.err");
	my $trouble = HTableEvents->new(cluster => $cluster, count => $count, mixture => $mixture, least_regions => $least);
	for my $planned ($trouble->planned)
	{
		$trouble->happen($planned, key_of(1 + int rand ACCOUNTS));
		for (1 .. 20)
		{
			sleep 0.1 + rand 0.1;
			cancel();
		}
	}
	$trouble->settle;
	sleep 2;
	kill TERM => @sessions;
	is(scalar(grep { waitpid($_, 0); $? } @sessions), 0, 'the sessions lived');
	is($trouble->failures, '', 'every event was made');
	return;
}

# ---- comparing reported outcomes with the stored rows ----

# Returns what is false in a transfer's log line, given the rows in %$there that have its token.
sub lies_of
{
	my ($line, $there) = @_;
	my ($token, $state, $said, $error) = split /\t/, $line, -1;
	my %said = map { split /=/ } split /,/, $said;
	my @wrong;
	for my $key (keys %said)
	{
		my $is = $there->{$key} // 0;
		push @wrong, "$token $state: $key is $said{$key}, and there $is times ($error)"
			if $is > 1 || ($said{$key} eq 'written' && !$is) || ($said{$key} eq 'not written' && $is);
	}
	push @wrong, "$token ended with $state: $error" if $state !~ /^(done|40001|40003|40P01|57014|08...)$/;
	return @wrong;
}

sub check
{
	my (%found, %states, @wrong);
	$found{ $_->[0] }{ $_->[1] }++
		for @{ $db->selectall_arrayref("SELECT w, k FROM history WHERE w IS NOT NULL AND w <> 'first'") };
	my @lines = map { lines_of($_) } 1 .. SESSIONS;
	for (@lines)
	{
		my ($token, $state) = split /\t/;
		$states{$state}++;
		push @wrong, lies_of($_, delete $found{$token} // {});
	}
	note(join ', ', map { "$_ $states{$_}" } sort keys %states);
	cmp_ok(scalar(@lines), '>=', 200, @lines . ' transfers');
	is(join("\n", @wrong[ 0 .. ($#wrong > 20 ? 20 : $#wrong) ]), '', 'COMMIT tells what it has written');
	is(join(' ', sort keys %found), '', 'nothing is there that nobody wrote');
	return $states{40003};
}

my $table = make_accounts('accounts', 200, 400, 600, 800);
chaos($table, $events, [qw(server move split)], 3);
my $in_part = check();
is(scan($db), ACCOUNTS * BALANCE, 'the sum has stayed') if !$in_part;

$table = make_accounts('together');
chaos($table, POSIX::ceil($events / 3), [qw(server move)], 1);
check();
my @sums = lines_of(SESSIONS + 1);
is(scalar(grep { $_ != ACCOUNTS * BALANCE } @sums), 0,
	'in one region the sum never changes, in none of ' . @sums . ' scans');

$cluster->finish;
$db->disconnect;
$t->finish;
done_testing();
