# ReleaseWrites.pm - the writes that bench/last-release compares: many rows, one hot row, and small transactions.
package Bench::ReleaseWrites;
use strict;
use warnings;

use File::Temp;
use List::Util qw(pairs);
use Time::HiRes qw(sleep);

use Bench::Backups;
use Bench::Measure qw(now);
use HTableUtils qw(text_of);

use constant { REGIONS => 4, SESSIONS => 8, STATEMENTS => 150 };

# Seconds to wait for cells to age.  Cells count as old after a second, and are then written without a timestamp.
use constant AGEING_S => 1.1;

my $table = "bench_release_writes_$$";

# Creates the HBase table and its foreign tables.  A statement on t first reads the integer n to preserve its stored
# representation.  In u the same cell is text, which has only one representation.
sub create_table
{
	my ($pg, $options, $has_endpoint, @splits) = @_;
	$pg->run(qq{SELECT htable_create_table('hbase', '$table', '{"f": {}, ":multirow": false}',}
		. qq{ '{@{[ join ',', @splits ]}}')});
	$pg->run("SELECT htable_set_endpoint('hbase', '$table', 'multirow')") if $has_endpoint;
	$pg->db->disconnect;
	my %columns = (t => 'n int', u => 'n text', timed => q{at timestamptz OPTIONS (column ':timestamp'), n text});
	return $pg->run(map { qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C",
		$columns{$_}, name text, note text)
		SERVER hbase OPTIONS (table_name '$table', family 'f', row_marker 'f:_', $options); TABLE $_} } keys %columns);
}

sub drop_table
{
	my ($pg) = @_;
	return $pg->run("DROP FOREIGN TABLE t, u, timed; SELECT htable_drop_table('hbase', '$table', true)");
}

# ---- many rows ----

my $insert = q{INSERT INTO t SELECT to_char(i, 'FM00000000'), i, 'name ' || i, md5(i::text)}
	. q{ FROM generate_series(1, #) i};
my $blind = "$insert ON CONFLICT (k) DO UPDATE SET n = excluded.n, name = excluded.name, note = excluded.note";
my @exact = (INSERT => $insert, UPDATE => 'UPDATE t SET n = n + 1', DELETE => 'DELETE FROM t');
my @adding = ('adding upsert' => "$insert ON CONFLICT (k) DO UPDATE SET n = t.n + excluded.n");
my @blind = ('blind upsert of new rows' => $blind =~ s/INTO t/INTO u/r,
	'blind upsert of old rows' => $blind =~ s/INTO t/INTO u/r, 'blind upsert of old rows, spelled' => $blind);

sub many_rows
{
	my ($pg, $rows, $options, $has_endpoint, @statements) = @_;
	my @figures;
	create_table($pg, $options, $has_endpoint, map { sprintf '%08d', $rows * $_ / REGIONS } 1 .. REGIONS - 1);
	for (pairs @statements)
	{
		my ($name, $sql) = @$_;
		sleep AGEING_S if $name =~ /old rows/;
		my $begin = now();
		$pg->db->do($sql =~ s/#/$rows/r) == $rows or die "$name has not written $rows rows\n";
		push @figures, [ $name, now() - $begin ];
	}
	my %kb = text_of('/proc/' . $pg->db->{pg_pid} . '/status') =~ /^(\w+):\s+(\d+) kB/mg;
	push @figures, [ 'peak memory without shared, MB', ($kb{VmHWM} - $kb{RssShmem}) / 1024 ] if $options =~ /exclusive/;
	drop_table($pg);
	return @figures;
}

# ---- one row ----

my @hot = ('UPDATE of one column' => 'u SET n = :v', 'UPDATE of one column, spelled' => 't SET n = :v',
	'UPDATE of two columns' => 't SET n = :v, name = :v');
@hot = map { $_->[0] => "UPDATE $_->[1] WHERE k = 'hot'" } pairs @hot;
push @hot, 'UPDATE that returns its timestamp' => q{UPDATE timed SET n = :v WHERE k = 'hot' RETURNING at},
	'blind upsert' => q{INSERT INTO u (k, n) VALUES ('hot', :v) ON CONFLICT (k) DO UPDATE SET n = excluded.n};

sub one_row
{
	my ($pg, $options, @statements) = @_;
	my @figures;
	create_table($pg, $options, 0);
	$pg->run(q{INSERT INTO t VALUES ('hot', 0, '', '')});
	for (pairs @statements)
	{
		my ($name, $sql) = @$_;
		my $script = File::Temp->new;
		$script->printflush("\\set v random(1, 1000000000)\n$sql\n");
		my $said =
			qx{pgbench -n -c @{[SESSIONS]} -t @{[STATEMENTS]} -f $script -h $pg->{home} -p 5432 -U postgres app 2>&1};
		my ($rate) = $said =~ /^tps = ([\d.]+)/m;
		die "$name has failed:\n$said" if $? || $said =~ /failed transactions: [1-9]/;
		push @figures, [ $name, 1000 * SESSIONS * STATEMENTS / $rate ];
	}
	drop_table($pg);
	return @figures;
}

# ---- small transactions ----

sub small_transactions
{
	my ($pg) = @_;
	my ($debit, $credit) = (q{UPDATE t SET n = n - 1 WHERE k = 'a#'}, q{UPDATE t SET n = n + 1 WHERE k = 'z#'});
	my @figures;
	create_table($pg, "write_mode 'transaction'", 0, 'm');
	$pg->run('CREATE TABLE IF NOT EXISTS booked (n int)',
		"INSERT INTO t SELECT side || i, 0 FROM unnest('{a,z}'::text[]) side, generate_series(1, @{[STATEMENTS]}) i");
	for ([ 'one row', $debit ], [ 'two rows', "$debit; $credit" ],
		[ 'two rows and a local one', "$debit; $credit; INSERT INTO booked VALUES (1)" ])
	{
		my ($name, $sql) = @$_;
		sleep AGEING_S;
		my ($db, $begin) = ($pg->db, now());
		$db->do($sql =~ s/#/$_/gr) for 1 .. STATEMENTS;
		push @figures, [ $name, (now() - $begin) / STATEMENTS ];
	}
	drop_table($pg);
	return @figures;
}

# Runs pgbench's own script on moved tables with backups.  Its history has no key, and stays local.
sub pgbench
{
	my ($pg) = @_;
	my ($where, @names) = ("-h $pg->{home} -p 5432 -U postgres app 2>&1", qw(accounts tellers branches));
	my @figures;
	qx{pgbench -i $where};
	Bench::Backups::take($pg->db);
	$pg->run("SELECT htable_move('pgbench_$_', 'hbase', '${table}_$_')") for @names;
	for my $clients (1, 4)
	{
		my ($rate) = qx{pgbench -n -c $clients -T 3 $where} =~ /^tps = ([\d.]+)/m;
		die "pgbench has failed\n" if $?;
		push @figures, [ "a transaction, -c $clients", 1000 / $rate ];
	}
	Bench::Backups::end($pg->db, 'hbase');
	$pg->run("DROP FOREIGN TABLE pgbench_$_", "SELECT htable_drop_table('hbase', '${table}_$_', true)") for @names;
	return @figures;
}

# ---- the workloads ----

sub of_size
{
	my ($rows) = @_;
	my @groups = ([ "$rows rows, plain Puts", "write_mode 'through', insert_mode 'upsert'", 0, @exact[ 0, 1 ] ],
		[ "$rows rows, through with the endpoint", "write_mode 'through'", 1, @exact ],
		[ "$rows rows, through", "write_mode 'through'", 0, @blind ],
		[ "$rows rows, recommended configuration", "write_mode 'transaction', encoding 'postgres'", 1, @exact ],
		# Release 1.11 has no mvcc for a table in cells.
		[ "$rows rows, exclusive", "write_mode 'transaction', encoding 'postgres', exclusive 'true', mvcc 'off'", 1,
			@exact ]);
	for my $has_endpoint (0, 1)
	{
		my @head = ("$rows rows, transaction" . ($has_endpoint ? ' with the endpoint' : q{}),
			"write_mode 'transaction'", $has_endpoint);
		push @groups, [ @head, @exact[ 0 .. 3 ], @adding, @exact[ 4, 5 ] ], [ @head, @blind ];
	}
	return map { my ($name, @how) = @$_; [ $name, sub { many_rows($_[0], $rows, @how) } ] } @groups;
}

my @hot_groups = map {
	my $mode = $_;
	[ SESSIONS . " sessions on one row, $mode", sub {
		one_row($_[0], "write_mode '$mode'", @hot,
			$mode eq 'transaction' ? (counter => q{UPDATE t SET n = n + 1 WHERE k = 'hot'}) : ());
	} ]
} qw(through transaction);

# Returns a name and a function for each workload.  The function returns a name and the ms for each statement.
sub workloads
{
	my ($rows) = @_;
	return of_size($rows), @hot_groups, [ 'small transactions', \&small_transactions ], [ pgbench => \&pgbench ];
}

1;
