# history.pl - concurrent transactions lose no committed change, show no aborted one, and leave no
# half row and no duplicate key, also with skewed clocks and lost answers.
#
# Eight SQL sessions and HBase's Java client work on a few rows with every form of statement.  They
# do so in rounds, each on keys of its own, and HTableHistory checks what they have recorded.
# PostgreSQL's clock is ahead of the region server's, equal to it, and behind it, by up to a second.
# Every other round uses a table with MultiRowMutationEndpoint.  Before HBase 2.3 those rounds have
# weak_write_check and no Java client, if row locks protect the sessions from each other.  In the
# others a change may be refused (0A000).
#
# Each round belongs to a workload, which has one write mode.  In mode "through" a transaction is a
# single statement, and the anomalies that HTableRaces explains are counted apart.
#
# The workload "exclusive" has that option on its tables, and no Java client.  In each round some of
# its sessions are one of this server's other writers instead, and no race is excused.
#
#	HTABLE_TEST_MODES			some of 'transaction,through,exclusive'
#	HTABLE_TEST_TRANSACTIONS	how many transactions the SQL sessions run at least, in each mode
#	HTABLE_TEST_SEED			chooses the statements; their timing differs from run to run
#	HTABLE_TEST_FORMS			a pattern for the forms that run, such as 'locked_|insert'
#	HTABLE_TEST_SKEWS			by how many ms PostgreSQL's clock is ahead, such as '300,-1000'
#	HTABLE_TEST_LOSS			the share of writing calls that are cut; 0 loses nothing
#	HTABLE_TEST_RACES			a pattern for the known races that do not fail the test, such as 'INSERT' or 'none'
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use File::Temp;
use HTableAnomalies qw(test_checker);
use HTableClients qw(run_sql run_java java_forms);
use HTableHistory qw(anomalies);
use HTableLossy;
use HTableRaces qw(allow_race @RACES);
use HTableSkewed;
use HTableStatements qw(sql_forms);
use HTableTest qw(create_extension how_many release_is_before);
use IO::Select;
use IPC::Open2 ();
use List::Util qw(any min sum0);
use POSIX ();
use Storable ();
use Test::More;

use constant {
	ENDPOINT => 'org.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint',
	SESSIONS => 8,
	KEYS => 6,
	LONGEST_ROUND => 60,        # Maximum transactions of a session in a round; a key's delete markers accumulate.
	SPARE_ROUNDS => 60,         # Maximum number of extra rounds, which run until all expected events have occurred.
	SPARE_LENGTH => 15,         # Transactions of a session in an extra round.
	MIN_OCCURRENCES => 3,       # How often each expected form and event must occur.
	MAX_ANOMALIES_SHOWN => 3,   # Maximum number of anomalies of each kind that are explained.
};

plan skip_all => 'the proxy cannot tell the calls of a secured HBase apart' if $ENV{HTABLE_KEYTABS};

my @KINDS = ('lost change', 'aborted change seen', 'half row', 'duplicate key', 'half transaction');

my %transactions = (transaction => how_many('HTABLE_TEST_TRANSACTIONS', 600, 20_000),
	through => how_many('HTABLE_TEST_TRANSACTIONS', 400, 20_000),
	exclusive => how_many('HTABLE_TEST_TRANSACTIONS', 600, 10_000));
my $seed = $ENV{HTABLE_TEST_SEED} // 1;
my $loss = $ENV{HTABLE_TEST_LOSS} // 0.05;
my $tests_one_cell = release_is_before('2.3');
my $pattern = $ENV{HTABLE_TEST_FORMS} || '.';
my $allowed_races = $ENV{HTABLE_TEST_RACES} || ($tests_one_cell ? '.' : 'INSERT');
my @modes = split /,/, $ENV{HTABLE_TEST_MODES} || 'transaction,through,exclusive';

# The workloads of each write mode.  A workload runs "share" of the mode's transactions, with the kinds of statements
# whose names match "forms".  Each of those kinds and each of its "events" must occur.  If it has events, lost RPCs must
# occur too.
my %WORKLOADS = (
	transaction => [ { name => 'transaction', share => 1, forms => qr/./,
		events => [ '40001', '23505', 'ROLLBACK', 'ROLLBACK TO' ] } ],
	exclusive => [ { name => 'exclusive', share => 1, forms => qr/./,
		events => [ '40001', '23505', 'ROLLBACK', 'ROLLBACK TO' ] } ],
	through => [
		{ name => 'through', share => 0.8, forms => qr/^(?!blind_)/, events => [ '40001', '23505' ],
			races => [ grep { /$allowed_races/ } @RACES ] },

		# Any later timestamp hides a blind write, and a concurrent cell survives its NULL.  So these
		# forms run only where the region server chooses all timestamps.
		{ name => 'through, blind', share => 0.2, forms => qr/^(?:blind_|read_|java_update)/, events => [],
			without_nulls => 1 },
	],
);

# Groups of sessions that write without the option "exclusive", or with another spelling of "quorum", in an exclusive
# round.  Only one is in mode "through", since two would race with each other.
my @OTHER_WRITERS = (
	[ { mode => 'through', forms => [ grep { /$pattern/ && !/^blind_/ } sql_forms('through') ] } ],
	[ ({ mode => 'transaction' }) x 2 ],
	[ ({ mode => 'transaction', database => 'spelled' }) x 3 ]);
my %EXCLUSIVE_SESSION = (mode => 'transaction', database => 'exclusive');

my @workloads;
for my $mode (@modes)
{
	for my $workload (@{ $WORKLOADS{$mode} // BAIL_OUT("there is no write mode $mode") })
	{
		my ($sql, $java) = map { [ grep { /$pattern/ && /$workload->{forms}/ } @$_ ] }
			[ sql_forms($mode =~ s/exclusive/transaction/r) ], [ $mode eq 'exclusive' ? () : java_forms() ];
		push @workloads, { %$workload, mode => $mode, sql_forms => $sql, java_forms => $java,
			map { $_ => {} } qw(outcomes happened anomalies unexpected) }
			if any { !/^read_/ } @$sql;
	}
}
BAIL_OUT("no form of SQL statement that writes matches $pattern") if !@workloads;

# Clock skews in ms between PostgreSQL and HBase.  htable_fdw tolerates up to a second, and smaller skews take other
# code paths.
my @skews = split /,/, $ENV{HTABLE_TEST_SKEWS} // '1000,300,0,-300,-1000';

# ---- the servers and the Java client ----

# A signal must not leave the server and its directory behind.
local @SIG{qw(INT TERM)} = (sub { exit 1 }) x 2;

my $t = HTableTest->begin('history', bare => 1);
my $proxy = HTableLossy->new($seed, $loss);
my $java = IPC::Open2::open2(my $from_java, my $to_java, 'java', '-Xmx256m', split(' ', $ENV{JAVA_OPTS} // ''),
	'-cp', $ENV{HBASE_CLASSPATH}, 'HTool', 'rows');
my %tables = map { $_ => $t->table($_) } qw(plain atomic);
$t->htool_send((map { "create\t$_\tcf" } values %tables), "load\t$tables{atomic}\t" . ENDPOINT);
my $pg = HTableSkewed->new(deadlock_timeout => '20ms', statement_timeout => '120s',
	log_min_messages => 'fatal', log_min_error_statement => 'fatal');
test_checker();
$t->htool_wait;

sub ask_java
{
	my ($table, $command, @arguments) = @_;
	print {$to_java} join("\t", $command, $tables{$table}, @arguments), "\n";
	my $answer = readline($from_java) // die "the Java client has ended\n";
	chomp $answer;
	return $answer;
}

# MERGE takes no foreign table, so each HBase table is also the only partition of a parent.
sub declare_tables
{
	my ($db, $options, $quorum) = @_;
	create_extension($db);
	$t->make_server($db, 'hbase', hosts => $proxy->hosts, quorum => $quorum);
	for my $name (sort keys %tables)
	{
		my $columns = q{(k text OPTIONS (column ':key') COLLATE "C", id text, g text, a text, b text,}
			. q{ c text, n bigint OPTIONS (encoding 'binary'))};
		$db->do("CREATE FOREIGN TABLE $_ $columns"
			. " SERVER hbase OPTIONS (table_name '$tables{$name}', family 'cf', row_marker 'cf:_'$options)")
			for $name, "${name}_part", "${name}_upsert";
		$db->do("ALTER FOREIGN TABLE ${name}_upsert OPTIONS (insert_mode 'upsert')");
		$db->do("CREATE TABLE ${name}_parent (LIKE $name) PARTITION BY RANGE (k)");
		$db->do("ALTER TABLE ${name}_parent ATTACH PARTITION ${name}_part FOR VALUES FROM (MINVALUE) TO (MAXVALUE)");
	}
	$db->do(q{CREATE FUNCTION tell(anyelement) RETURNS void LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE ''%'', $1; END'});
	return;
}

# Checks the clock skew: the region server stamps a cell between two readings of PostgreSQL's clock.
sub check_skew
{
	my ($db, $skew) = @_;
	my $now = 'SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)';
	ask_java(plain => get => 'clock');
	my ($before, $server, $after) = ($db->selectrow_array($now), ask_java(plain => clock => 'clock'),
		$db->selectrow_array($now));
	my ($least, $most) = ($before - $server, $after - $server);
	return ok($least <= $skew + 1 && $skew - 1 <= $most,
		"PostgreSQL's clock is $skew ms ahead (measured: $least to $most)");
}

# ---- a round ----

# Runs code in a process of its own, and returns a function that waits for what it has returned.
sub in_background
{
	my ($seed_of_client, $code) = @_;
	my $file = File::Temp::tempfile();
	my $pid = fork // die "fork: $!\n";
	if (!$pid)
	{
		local @SIG{qw(INT TERM)} = ('DEFAULT') x 2;
		srand $seed_of_client;
		eval { Storable::store_fd([ $code->() ], $file) && close $file } or print {*STDERR} "# $@";
		POSIX::_exit($@ ? 1 : 0);
	}
	return sub {
		waitpid $pid, 0;
		die "a client has failed; PostgreSQL's log:\n", $pg->logged if $?;
		seek $file, 0, 0;
		return @{ Storable::fd_retrieve($file) };
	};
}

# Returns the history of a round.  It ends with a read of all rows, when nobody writes any more.
sub run_round
{
	my ($workload, $round, $table, $count, $skew) = @_;
	my ($mode, $sql_forms, $java_forms) = @$workload{qw(mode sql_forms java_forms)};
	my @keys = map { sprintf '%04d%s', $round, chr(ord('a') + $_) } 0 .. KEYS - 1;
	my $maker = sub {
		HTableStatements->new(table => $table, keys => \@keys, number => $_[0], name => $round . chr(ord('A') + $_[0]),
			%$workload{without_nulls});
	};
	my $is_weak = $tests_one_cell && $table eq 'atomic' && $mode eq 'transaction';
	my @sessions = $mode ne 'exclusive' ? ({ mode => $mode }) x SESSIONS
		: (@{ $OTHER_WRITERS[ $workload->{rounds} % @OTHER_WRITERS ] }, (\%EXCLUSIVE_SESSION) x SESSIONS);
	$pg->session->do(sprintf q{ALTER SERVER hbase OPTIONS (SET weak_write_check '%s')}, $is_weak ? 'on' : 'off')
		if $tests_one_cell;
	my $seed_of = sub { ($seed * 7919 + $round * 10 + $_[0]) % 2**31 };

	# Before HBase 2.3 a concurrent cell with a future timestamp survives a DELETE, unless row locks keep it out.
	$sql_forms = [ 'read_key', grep { !/^(?:delete_|read_key)/ } @$sql_forms ]
		if $tests_one_cell && $mode eq 'through' && $skew > 0;

	# The sessions hold this pipe open, and the Java client works until they have all ended.
	pipe my $ended, my $running or die "pipe: $!\n";
	my @clients = map {
		my $number = $_;
		my ($database, $forms, $write_mode) = @{ $sessions[$number] }{qw(database forms mode)};
		in_background($seed_of->($number), sub {
			map { +{ %$_, database => $database, mode => $write_mode } }
				run_sql($pg->session($database // ()), $maker->($number), $forms // $sql_forms, $count, $write_mode);
		});
	} 0 .. SESSIONS - 1;
	close $running;
	push @clients, in_background($seed_of->(9), sub {
		run_java(sub { ask_java($table, @_) }, $maker->(9), $java_forms, $skew,
			sub { !IO::Select->new($ended)->can_read(0) });
	}) if !$is_weak && $mode ne 'exclusive';
	my @history = map { $_->() } @clients;
	return @history,
		map { +{ %$_, is_extra => 1 } } run_sql($pg->session, $maker->(SESSIONS), ['read_all'], 1, 'transaction');
}

# ---- counting events ----

# Returns whether a transaction's outcome is unknown because the RPC for its single new row was lost while a writer with
# another spelling of "quorum" inserted that key.  The request could still succeed after a DELETE.
sub is_contested_insert
{
	my ($transaction) = @_;
	return keys %{ $transaction->{rows} } == 1
		&& $transaction->{message} =~ /The reason: could not commit .* due to concurrent update/
		&& any { $_->{do} =~ /^(?:insert|upsert)$/ } map { @{ $_->{steps} // [] } } @{ $transaction->{statements} };
}

sub count
{
	my ($workload, $transaction) = @_;
	my ($outcomes, $happened, $unexpected) = @$workload{qw(outcomes happened unexpected)};
	my ($outcome, $error, $statements) = @$transaction{qw(outcome error statements)};
	my $is_sql = $transaction->{who} ne 'Java';
	if ($is_sql ? !$transaction->{is_extra} : $statements->[0]{steps})
	{
		my $kind = $workload->{mode} eq 'exclusive' ? $transaction->{database} // "shared, mode $transaction->{mode},"
			: 'SQL';
		$outcomes->{ $is_sql ? $kind : 'Java' }{ $outcome . ($error ? " $error" : '') }++;
		$happened->{ $error // 'ROLLBACK' }++ if $is_sql && $outcome ne 'committed';
	}
	push @{ $workload->{unknown} }, join "\n", map { $_->{text} . ($_->{message} // '') } @$statements
		if $transaction->{database} && $outcome eq 'unknown' && !is_contested_insert($transaction);
	for my $statement (@$statements)
	{
		$unexpected->{ $statement->{error} } //= "$statement->{text}\n$statement->{message}"
			if $statement->{error} && $statement->{error} !~ /^(?:40001|40003|40P01|23505)$/
			&& !($tests_one_cell && $statement->{message} =~ /requires HBase 2\.3/);
		next if $outcome ne 'committed' || !$statement->{form};
		my $did = $statement->{form} =~ /^read_/ ? any { $_->{row} } @{ $statement->{reads} // [] }
			: any { $_->{do} ne 'lock' } @{ $statement->{steps} // [] };
		$happened->{ $statement->{undone} ? 'ROLLBACK TO' : $statement->{form} }++ if $did;
	}
	return;
}

# Returns the kinds of statements and the events that a workload has had fewer than MIN_OCCURRENCES times.  A run that
# HTABLE_TEST_FORMS restricts to some statements needs no conflicts.
sub too_rare
{
	my ($workload) = @_;
	my @expected = map { @$_ } @$workload{ qw(sql_forms java_forms), $ENV{HTABLE_TEST_FORMS} ? () : 'events' };
	return grep { ($workload->{happened}{$_} // 0) < MIN_OCCURRENCES } @expected,
		$loss && @{ $workload->{events} } ? ('lost request', 'lost answer') : ();
}

sub listed
{
	my ($counts) = @_;
	return join ', ', map { "$_: $counts->{$_}" } sort keys %$counts;
}

# ---- the run ----

for my $workload (@workloads)
{
	my $per_session = $transactions{ $workload->{mode} } * $workload->{share} / (@skews * SESSIONS);
	$workload->{rounds_per_skew} = POSIX::ceil($per_session / LONGEST_ROUND);
	$workload->{round_length} = POSIX::ceil($per_session / $workload->{rounds_per_skew});
}
my $round = 0;

sub check_round
{
	my ($workload, $skew, $length) = @_;
	my $table = ++$workload->{rounds} % 2 ? 'plain' : 'atomic';
	my @history = run_round($workload, ++$round, $table, $length, $skew);
	count($workload, $_) for @history;
	for my $cut ($proxy->lost)
	{
		my ($what, $time) = @$cut;
		$workload->{happened}{"lost $what"}++;
		$_->{lost_calls}++ for grep { $_->{who} ne 'Java' && $_->{from} <= $time && $time <= $_->{to} } @history;
	}

	# Only COMMIT counts a row that has the intended values as written after a lost RPC; mode "through" does not.
	$_->{cut} = $_->{lost_calls} for grep { ($_->{mode} // '') eq 'transaction' } @history;
	my @found = anomalies(\@history, atomic => $table eq 'atomic' && !release_is_before('2.4.5'));
	for my $race (@{ $workload->{races} // [] })
	{
		my $before = @found or last;
		allow_race($race, \@history);
		@found = anomalies(\@history);
		$workload->{raced}{$race} += $before - @found;
	}
	push @{ $workload->{anomalies}{ $_->{kind} } }, "Round $round, table $table, skew $skew ms: $_->{text}" for @found;
	return;
}

for my $skew (@skews)
{
	$pg->start($skew);
	if (!$round)
	{
		$pg->session->do("CREATE DATABASE $_") for qw(exclusive spelled);
		declare_tables($pg->session, '');
		declare_tables($pg->session('exclusive'), ", exclusive 'true'");
		declare_tables($pg->session('spelled'), ", exclusive 'true'", "$ENV{HTABLE_QUORUM},$ENV{HTABLE_QUORUM}");
	}
	check_skew($pg->session, $skew);
	for my $workload (@workloads)
	{
		check_round($workload, $skew, $workload->{round_length}) for 1 .. $workload->{rounds_per_skew};
	}
}
for (1 .. SPARE_ROUNDS)
{
	check_round($_, $skews[-1], SPARE_LENGTH) for grep { too_rare($_) } @workloads;
}
$pg->stop;
close $to_java;
waitpid $java, 0;
$proxy->finish;

note "seed $seed, $round rounds";
for my $workload (@workloads)
{
	my ($name, $outcomes) = @$workload{qw(name outcomes)};
	note "$name: ", sum0(values %{ $outcomes->{$_} }), " $_ transactions: ", listed($outcomes->{$_})
		for sort keys %$outcomes;
	note "$name: how often each form took effect, and each failure happened: ", listed($workload->{happened});
	diag "$name: rows with an anomaly that a known race explains: ", listed($workload->{raced}) if $workload->{raced};
	for my $kind (@KINDS)
	{
		my @found = @{ $workload->{anomalies}{$kind} // [] };
		is(scalar @found, 0, "$name: no $kind") or diag join "\n", @found[ 0 .. min($#found, MAX_ANOMALIES_SHOWN - 1) ];
	}
	is(join("\n", values %{ $workload->{unexpected} }), '',
		"$name: statements fail only by conflicts, deadlocks, duplicate keys and unknown outcomes");
	is(join("\n\n", @{ $workload->{unknown} // [] }), '', "$name: a lost call leaves no outcome unknown")
		if $name eq 'exclusive';
	is(join(', ', too_rare($workload)), '', "$name: each form has taken effect, and each kind of failure has happened");
}

$t->finish;
done_testing;
