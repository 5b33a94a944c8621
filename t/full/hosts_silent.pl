# hosts_silent.pl - after a host falls silent, old and new sessions work again about as soon as HBase's Java client.
#
# Each kind of client repeats an operation until it succeeds, beside a Java client with the same timeouts.  An old
# client has run it before the fault; a new one connects for each attempt.  A short one has a statement_timeout, or in
# Java an operation timeout, below the other timeouts.  Each kind has its own PostgreSQL server, so that it cannot
# profit from what another kind has left in shared memory.
#
# The script leaves the cluster without a master, so it runs last.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableHosts qw(silence heal power_off power_on count_packets_to packets_counted set_ticket_lifetime figures);
use HTableNode;
use HTableTest qw(now_ms wait_for);
use IPC::Open2 qw(open2);
use POSIX ();
use Test::More;

use constant {
	ALLOWED_DELAY_MS => 15_000,
	RPC_MS => 10_000,			# also the timeout of connects, whose default it is in both clients
	OPERATION_MS => 60_000,
	SHORT_MS => 3000,
	PAUSE_MS => 500,			# between attempts
	LIMIT_MS => 120_000,		# no attempt begins later
	BRIEF_TICKET_S => 10,
	ZOOKEEPER_ROUNDS => 20,		# Clients choose a member at random; one of so many rounds meets the silent one.
};

my @old = qw(old old_short);
my @new = qw(new new_short);
my $java_pid = open2(my $from_java, my $to_java, 'java', '-Xmx384m', split(' ', $ENV{JAVA_OPTS}),
	'-cp', $ENV{HBASE_CLASSPATH}, 'HTool', 'probes', RPC_MS, PAUSE_MS, LIMIT_MS);
my %pg = map { $_ => HTableNode->new('app', 'htable_fdw.mirror_database' => undef, autovacuum => 'off') } @old, @new;

# The HBase table, the server and further options of each foreign table.
my %tables = (known => [qw(known hbase)], unread => [qw(unread hbase)], expiring => [qw(known brief)],
	allowed => [ qw(known hbase), q{partial_reads 'allow'} ]);

# ---- the clients ----

sub result_of
{
	my ($output) = @_;
	my %result;
	@result{qw(client ms attempts value)} = split ' ', readline($output) // die "a client has died\n";
	return \%result;
}

sub administer
{
	my ($command) = @_;
	print {$to_java} "new_admin @{[ OPERATION_MS ]} $command\n";
	my $value = result_of($from_java)->{value};
	return $value ne 'failed' ? $value : die "$command failed\n";
}

sub sql_of
{
	my ($client, $verb, $table) = @_;
	return q{SELECT string_agg(table_name, ',' ORDER BY table_name) FROM htable_list_tables('hbase')} if !$table;
	return ($verb eq 'write' ? "UPDATE $table SET v = 'value' WHERE k = '$client'; " : '')
		. "SELECT v FROM $table WHERE k = '$client'";
}

# Starts a process that does in SQL what Probes.java does, and returns its output.  It borrows an old client's session.
sub start_probe
{
	my ($client, $sql) = @_;
	my $kept = $client =~ /^old/ && $pg{$client}->db;
	my $pid = open(my $output, '-|') // die "fork: $!\n";
	return $output if $pid;
	my ($begin, $attempts, %seen) = (now_ms(), 0);
	my $value = wait_for(LIMIT_MS / 1000, sub {
		my $db = $kept || $pg{$client}->session;
		$attempts++;
		$db->do('SET statement_timeout = ' . ($client =~ /short/ ? SHORT_MS : LIMIT_MS));
		my $found = eval { $db->selectrow_array($sql) };
		diag("$client: ", $db->errstr) if $@ && !$seen{ $db->errstr }++;
		return $found;
	}, PAUSE_MS / 1000);
	syswrite STDOUT, sprintf "%s %d %d %s\n", $client, now_ms() - $begin, $attempts, $value // 'failed';
	return POSIX::_exit(0);
}

# Runs the operations for the keys "old" and "new" concurrently.  Returns our result and Java's for each client.
sub probe
{
	my %operations = @_;
	my @outputs;
	for my $client (@old, @new)
	{
		my ($verb, $table) = split ' ', $operations{ $client =~ s/_short//r } // next;
		printf {$to_java} "%s %d %s %s\n", $client, $client =~ /short/ ? SHORT_MS : OPERATION_MS, $verb,
			$table ? $tables{$table}[0] : '';
		push @outputs, start_probe($client, sql_of($client, $verb, $table));
	}
	my %java = map { $_->{client} => $_ } map { result_of($from_java) } @outputs;
	return map { [ $_, $java{ $_->{client} } ] } map { result_of($_) } @outputs;
}

sub warm_up
{
	my @operations = @_;
	die "a client fails without a fault\n" if grep { $_->{value} eq 'failed' } map { @$_ } probe(@operations);
	return;
}

sub describe
{
	my ($result) = @_;
	return sprintf '%5.1f s, attempt %2d%s', $result->{ms} / 1000, $result->{attempts},
		$result->{value} eq 'failed' ? ' failed' : '';
}

# Java need not recover with a short timeout.  Our session is then compared with Java's other client of that age.
sub compare
{
	my ($fault, @operations) = @_;
	my $reference;
	for (probe(@operations))
	{
		my ($ours, $java) = @$_;
		$reference = $java if $java->{value} ne 'failed' || $java->{client} !~ /short/;
		figures('%-24s %-10s %s; Java %s', $fault, $ours->{client}, describe($ours), describe($java));
		ok($ours->{value} ne 'failed' && $ours->{value} eq $reference->{value}
			&& $ours->{ms} <= $reference->{ms} + ALLOWED_DELAY_MS,
			"$fault: $ours->{client} gets Java's result in time");
	}
	return;
}

# Ends the tickets and locations that new sessions share.
sub restart_servers_of_new_clients
{
	$_->stop && $_->start for @pg{@new};
	return;
}

sub compare_after_power_off
{
	my ($host, $fault, @operations) = @_;
	power_off($host);
	count_packets_to($host);
	compare($fault, @operations);
	return ok(packets_counted(), "$fault: PostgreSQL has tried the silent host");
}

# ---- the tables ----

my %timeouts = (connect_timeout => RPC_MS, rpc_timeout => RPC_MS, operation_timeout => OPERATION_MS);
for my $pg (values %pg)
{
	HTableTest->make_server($pg->db, 'hbase', %timeouts);
	HTableTest->make_server($pg->db, 'brief', %timeouts, principal => 'brief',
		keytab => "$ENV{HTABLE_KEYTABS}/brief.keytab");
	for my $name (keys %tables)
	{
		my ($table, $server, @options) = @{ $tables{$name} };
		$pg->run(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER $server}
			. ' OPTIONS (' . join(', ', "table_name '$table', family 'cf'", @options) . ')');
	}
}
for my $table (qw(known unread))
{
	$pg{old}->run("SELECT htable_create_table('hbase', '$table', '[\"cf\"]')",
		"INSERT INTO $table VALUES " . join ', ', map { "('$_', 'value')" } @old, @new, 'java');
}
administer("move $_ rs1.test") for qw(hbase:meta hbase:acl hbase:namespace unread);
administer('move known rs2.test');
my @usual = (old => 'write known', new => 'read known');
warm_up(@usual);

# ---- one ZooKeeper of three ----

silence('zk1');
count_packets_to('zk1');
compare('ZooKeeper', @usual);
for (1 .. ZOOKEEPER_ROUNDS)
{
	restart_servers_of_new_clients();
	compare('ZooKeeper, no cache', new => 'read known');
	last if packets_counted();
}
ok(packets_counted(), 'PostgreSQL has tried the silent ZooKeeper');
heal('zk1');

# ---- the first KDC of two ----

set_ticket_lifetime(brief => BRIEF_TICKET_S . ' seconds');
warm_up(old => 'write expiring', new => 'read expiring');
set_ticket_lifetime(brief => '1 day');
silence('kdc1');
sleep BRIEF_TICKET_S + 1;
count_packets_to('kdc1');
compare('KDC, expired tickets', old => 'write expiring', new => 'read expiring');
ok(packets_counted(), 'PostgreSQL has tried the silent KDC');
restart_servers_of_new_clients();
compare('KDC, no tickets', new => 'read known');
heal('kdc1');

# ---- region servers ----

warm_up(@usual);
compare_after_power_off('rs2', 'region server', @usual);
power_on('rs2');

# The old clients' table is now beside hbase:meta.  The new ones need that host only to locate theirs.
administer('move unread rs2.test');
compare_after_power_off('rs1', 'hbase:meta', old => 'write known', new => 'read unread');

# ---- the masters ----

power_on('master2');
warm_up(@usual);
warm_up(old => 'list', new => 'list');
compare_after_power_off('master1', 'active master, listing', old => 'list', new => 'list');
compare('after the failover', @usual);

$pg{$_}->run('ALTER FOREIGN TABLE known ALTER v SET STATISTICS 10') for @old;	# invalidates the cached permissions
compare_after_power_off('master2', 'no master', old => 'write known', new => 'read allowed');
is($pg{old}->refusal(q{ANALYZE known; INSERT INTO known VALUES ('more', 'value'); TABLE known}), 'no error',
	'without a master, an old session also analyzes, inserts and scans');
like($pg{old}->logged, qr/WARNING: +could not confirm the permissions/, '... and warns about its permissions');
is($pg{new}->session->selectrow_array(sql_of(qw(new read known))), 'value', 'a new session uses the answers of others');
for ([ new => 0, '08' ], [ new_short => SHORT_MS, '57014' ])
{
	my ($client, $timeout, $state) = @$_;
	$pg{$client}->stop;		# forgets those answers
	$pg{$client}->start;
	$pg{$client}->run("SET statement_timeout = $timeout");
	my $begin = now_ms();
	my $error = $pg{$client}->refusal(sql_of($client, qw(read known)));
	figures('%-24s %-10s %5.1f s until error %.5s', 'no master, no "allow"', $client,
		(now_ms() - $begin) / 1000, $error);
	like($error, qr/^$state.*"partial_reads" is "allow"/s, "without a master, the error of $client names the option");
}

close $to_java;
waitpid $java_pid, 0;
done_testing;
