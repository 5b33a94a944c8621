# Transactions.pm - many small statements in one transaction, compared with mode "through", which writes each at
# once; and the latency of a small transaction while another transaction writes many rows.
#
# The modes alternate in one session.  Each round uses new keys, and the row count is verified at the end.
package Bench::Transactions;
use strict;
use warnings;

use DBD::Pg qw(:async);

use Bench::Fdw;
use Bench::Measure qw(median now spread);
use Bench::Rounds qw(take_turns);
use Bench::Servers qw(drop_tables);

use constant ROWS => 1000;

sub checks
{
	return (
		(map {
			my $mode = $_;
			{ name => ROWS . " ${mode}s in a transaction", tables => [], far => 1, work => sub { compare($mode, @_) } }
		} qw(insert upsert)),
		map {
			my $rows = $_;
			{ name => "one row beside a COMMIT of $rows", tables => [], work => sub { beside($rows, @_) } }
		} 5000, 100_000);
}

sub declare
{
	my ($db, $place, $mode) = @_;
	my $table = "bench_transaction_${place}_$mode";
	drop_tables($db, $place, $table);
	$db->do(q{SELECT public.htable_create_table(?, ?, '"cf"')}, undef, $place, $table);
	$db->do("CREATE FOREIGN TABLE $table (id text OPTIONS (column ':key') COLLATE \"C\", name text)"
		. " SERVER $place OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode '$mode')");
	return $table;
}

sub calls { return $_[0]->selectrow_array('SELECT sum(rpcs) FROM public.htable_get_connections()') }

# Measures the latency of single-row UPDATEs that begin while another session commits $rows rows.
sub beside
{
	my ($rows, $run, $place) = @_;
	my $db = $run->{$place}->db;
	my $table = declare($db, $place, 'upsert');
	my $other = Bench::Fdw->connect($place)->db;
	my $update = $other->prepare("UPDATE $table SET name = name || 'y' WHERE id = 'one'");
	my (@ms, @alone);
	$db->do("INSERT INTO $table VALUES ('one', 'x')");
	for my $round (0 .. $run->{rounds})
	{
		$db->do('BEGIN');
		$db->do("INSERT INTO $table SELECT 'r' || i, 'x' FROM generate_series(1, $rows) i");
		for my $samples (\@alone, \@ms)
		{
			$db->do('COMMIT', { pg_async => PG_ASYNC }) if $samples == \@ms;
			for (my $i = 0; $samples == \@ms ? !$db->pg_ready : $i < 20; $i++)
			{
				my $begin = now();
				$update->execute;
				push @$samples, now() - $begin if $round > 0;
			}
		}
		$db->pg_result;
	}
	$other->disconnect;
	$db->do("DROP FOREIGN TABLE $table");
	drop_tables($db, $place, $table);
	return { value => median(@ms), unit => 'ms', detail => { beside_ms => spread(@ms), alone_ms => spread(@alone) } };
}

sub compare
{
	my ($kind, $run, $place) = @_;
	my $db = $run->{$place}->db;
	my $table = declare($db, $place, $kind);
	my $insert = $db->prepare("INSERT INTO $table VALUES (?, 'x')");
	my $key = 0;
	my @modes = qw(through transaction);
	my $turns = take_turns(sides => \@modes, rounds => $run->{rounds}, sample => sub {
		$db->do("SET htable_fdw.write_mode = '$_[0]'");
		my ($before, $begin) = (calls($db), now());
		$db->begin_work;
		$insert->execute(sprintf('%09d', ++$key)) for 1 .. ROWS;
		$db->commit;
		return { ms => now() - $begin, calls => calls($db) - $before };
	});
	my $found = $db->selectrow_array("SELECT count(*) FROM $table");
	die "different answers: $found rows in place of $key\n" if $found != $key;
	$db->do('RESET htable_fdw.write_mode');
	$db->do("DROP FOREIGN TABLE $table");
	drop_tables($db, $place, $table);
	return { value => $turns->ratio('transaction', 'through'), unit => 'x the time of mode through',
		detail => { map { ("${_}_ms" => $turns->spread($_), "${_}_calls" => $turns->median($_, 'calls')) } @modes } };
}

1;
