# ReleaseWrites.pm - the writes that bench/last-release compares: many rows, one hot row, and small transactions.
package Bench::ReleaseWrites;
use strict;
use warnings;

use File::Temp;
use List::Util qw(pairs);
use Time::HiRes qw(sleep);

use Bench::Backups;
use Bench::Release qw(metered metered_write);
use Bench::Servers qw(drop_tables pgbench);

use constant { REGIONS => 4, SESSIONS => 8, STATEMENTS => 150, PGBENCH_TRANSACTIONS => 800 };

# Seconds to wait for cells to age.  Cells count as old after a second, and are then written without a timestamp.
use constant AGEING_S => 1.1;

my $table = "bench_release_writes_$$";
my $marker = "row_marker 'f:_'";
my $through = "$marker, write_mode 'through'";

# Creates the HBase table and its foreign tables.  A statement on t first reads the integer n to preserve its stored
# representation.  In u the same cell is text, which has only one representation.
sub create_table
{
	my ($pg, $options, $has_endpoint, @splits) = @_;
	my $families = $has_endpoint ? '"f"' : '{"f": {}, ":multirow": false}';
	my $all_options = join ', ', "table_name '$table', family 'f'", $options || ();
	$pg->run("SELECT htable_create_table('hbase', '$table', '$families', '{@{[ join ',', @splits ]}}')");
	$pg->db->disconnect;
	my %columns = (t => 'n int', u => 'n text', timed => q{at timestamptz OPTIONS (column ':timestamp'), n text});
	return $pg->run(map { qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C",
		$columns{$_}, name text, note text)
		SERVER hbase OPTIONS ($all_options); TABLE $_} } keys %columns);
}

sub drop_table
{
	my ($pg) = @_;
	$pg->run('DROP FOREIGN TABLE t, u, timed');
	return drop_tables($pg->db, 'hbase', $table);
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
		push @figures, $name => metered_write($pg, $sql =~ s/#/$rows/r, $rows);
	}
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
		push @figures, $name => metered($pg,
			sub { pgbench($pg->db, '-n -c', SESSIONS, '-t', STATEMENTS, "-f $script") }, SESSIONS * STATEMENTS);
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
	create_table($pg, $marker, 0, 'm');
	$pg->run('CREATE TABLE IF NOT EXISTS booked (n int)',
		"INSERT INTO t SELECT side || i, 0 FROM unnest('{a,z}'::text[]) side, generate_series(1, @{[STATEMENTS]}) i");
	for ([ 'one row', $debit ], [ 'two rows', "$debit; $credit" ],
		[ 'two rows and a local one', "$debit; $credit; INSERT INTO booked VALUES (1)" ])
	{
		my ($name, $sql) = @$_;
		sleep AGEING_S;
		my $db = $pg->db;
		push @figures, $name => metered($pg, sub { $db->do($sql =~ s/#/$_/gr) for 1 .. STATEMENTS }, STATEMENTS);
	}
	drop_table($pg);
	return @figures;
}

# Runs pgbench's own script on moved tables with backups.  Its history has no key, and stays local.
sub pgbench_script
{
	my ($pg) = @_;
	my @names = qw(accounts tellers branches);
	my @figures;
	pgbench($pg->db, '-i');
	Bench::Backups::take($pg->db);
	$pg->run("SELECT htable_move('pgbench_$_', 'hbase', '${table}_$_')") for @names;
	for my $clients (1, 4)
	{
		push @figures, "a transaction, -c $clients" => metered($pg,
			sub { pgbench($pg->db, '-n -c', $clients, '-t', PGBENCH_TRANSACTIONS / $clients) }, PGBENCH_TRANSACTIONS);
	}
	Bench::Backups::end($pg->db, 'hbase');
	$pg->run("DROP FOREIGN TABLE pgbench_$_") for @names;
	drop_tables($pg->db, 'hbase', "${table}_%");
	return @figures;
}

# ---- the workloads ----

# Each has a name, the tables' options, whether the HBase table has the endpoint, and the statements.
my @large = (
	[ 'defaults', q{}, 1, @exact ],
	[ 'plain Puts', "$through, insert_mode 'upsert'", 0, @exact[ 0, 1 ] ],
	[ 'through with the endpoint', $through, 1, @exact ],
	[ 'through', $through, 0, @blind ],
	[ 'recommended configuration', "$marker, encoding 'postgres'", 1, @exact ],
	[ 'exclusive', "$marker, encoding 'postgres', exclusive 'true'", 1, @exact ],
	[ 'marker', $marker, 0, @exact[ 0 .. 3 ], @adding, @exact[ 4, 5 ] ],
	[ 'marker', $marker, 0, @blind ],
	[ 'marker and endpoint', $marker, 1, @exact[ 0 .. 3 ], @adding, @exact[ 4, 5 ] ],
	[ 'marker and endpoint', $marker, 1, @blind ]);

# Returns the workloads, as bench/last-release describes them.  A large write has these rows.
sub workloads
{
	my ($rows) = @_;
	my $counter = q{UPDATE t SET n = n + 1 WHERE k = 'hot'};
	return (
		(map { my ($name, @how) = @$_; [ "$rows rows, $name", sub { many_rows($_[0], $rows, @how) } ] } @large),
		[ SESSIONS . ' sessions on one row, through', sub { one_row($_[0], $through, @hot) } ],
		[ SESSIONS . ' sessions on one row', sub { one_row($_[0], $marker, @hot, counter => $counter) } ],
		[ 'small transactions', \&small_transactions ],
		[ pgbench => \&pgbench_script ]);
}

1;
