# skipped_rows.pl - a large COMMIT that meets a conflict after its first write writes all other rows, and journals
# those that it has left.  The hint of each conflict names what helps.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode;
use HTableTest qw(put release_is_before);
use HTableUnsent;
use HTableUtils qw(outcome);
use Test::More;

use constant { ROWS => 20_100, ENDPOINT_PROBE_MAX_BYTES => 1000 };

plan skip_all => 'the multi-row endpoint tests no conditions' if release_is_before('2.4.5');
my $t = HTableTest->begin('skipped_rows', bare => 1);
my $pg = HTableNode->new('app', HTableUnsent::SETTINGS);
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate ExecService));
$t->make_server($pg->db, 'hbase');
$t->make_server($pg->db, 'gated', hosts => $gate->hosts);
my $table;

sub declare
{
	my ($kind, $more_columns, $options) = @_;
	$table = $t->table($kind);
	$t->htool("create\t$table\td,VERSIONS=3",
		$kind eq 'atomic' ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	return $pg->run('SET client_min_messages = warning', map {
		("DROP FOREIGN TABLE IF EXISTS $_->[0]", qq{CREATE FOREIGN TABLE $_->[0] (id text COLLATE "C", v text}
			. ($more_columns // '') . ") SERVER $_->[1] OPTIONS (table_name '$table', family 'd', key 'id'"
			. ($options // '') . ')')
	} [qw(t gated)], [qw(seen hbase)]);
}

sub fill { return $pg->run("INSERT INTO seen SELECT to_char(i, 'FM00000'), 'old'" . ($_[0] // '')
	. " FROM generate_series(1, @{[ROWS]}) i") }

# Runs SQL, whose writes contain 'new value' or a condition.  Before its first write, another program changes these
# rows.  If the session writes $fatal_key, it crashes.  Returns the SQLSTATE and the message.
sub beside_writer
{
	my ($sql, $keys, $time, $fatal_key) = @_;
	my ($db, $has_written) = ($pg->session, 0);
	return $gate->run($db, $sql, sub {
		return if $_[3] !~ /new value|Comparator/ || $_[3] =~ /may this be written/ || $_[3] !~ /\d{5}/;
		return if $_[0] eq 'ExecService' && length $_[3] < ENDPOINT_PROBE_MAX_BYTES;
		$t->htool(map { put($table, $_, 'd', 'v', 'theirs', $time) } @$keys) if !$has_written++;
		return if !$fatal_key || $_[3] !~ /$fatal_key/;
		$pg->crash($db->{pg_pid});
		return 'request';
	});
}

sub values_of { return outcome($pg->db, 'SELECT v, count(*) FROM seen GROUP BY 1') }

sub of_items
{
	my ($columns, $condition) = @_;
	return outcome($pg->db, "SELECT $columns FROM htable_incomplete_commits, htable_commit_rows(id) WHERE $condition");
}

# Returns the entry's items that are not written, and forgets it.
sub missing
{
	my $items = of_items(q{encode(row_key, 'escape'), coalesce(encode(last_row_key, 'escape'), 'NULL'), outcome},
		q{outcome <> 'written'});
	$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
	return $items;
}
sub left_out { return join '; ', map { "$_,NULL,changed since" } @_ }

my $update = q{UPDATE t SET v = 'new value' WHERE v || '' = 'old'};
for my $kind (qw(plain atomic))
{
	declare($kind);
	fill();
	my @keys = qw(09000 15000 20100);
	my ($state, $message) = beside_writer($update, \@keys);
	like("$state $message", qr/^40003 .*Rows written: 20097\. .*: 3\..*htable_commit_rows.*htable_in_batches/s,
		"$kind table: the error counts the rows that were left, and says how to list them");
	is(values_of(), 'new value,20097; theirs,3', '... all others are written');
	is(missing(), left_out(@keys), '... and the journal has exactly their keys');
}

$pg->run(q{UPDATE seen SET v = 'old'});
like(join(' ', beside_writer($update, [qw(00001 05001)]), values_of(), missing()),
	qr/^40001 .*HINT: .*CALL htable_in_batches.* old,20098; theirs,2 $/s,
	'a conflict before the first write fails the whole COMMIT, and its hint names the call');

declare('crashed');
fill();
beside_writer($update, ['09000'], undef, '20050');
is(missing(), left_out('09000') . '; 20001,20100,unknown', 'the keys that were left survive a crash');

declare('versions', q{, at bigint OPTIONS (column ':timestamp')}, q{, shape 'versions'});
fill(', 1000');
is((beside_writer(q{DELETE FROM t WHERE v || '' = 'old'}, ['15000'], 1000))[0] . ' ' . values_of() . ' ' . missing(),
	'40003 theirs,1 ' . left_out('15000'), 'single versions are skipped too');

declare('inserted');
my $insert = "INSERT INTO t SELECT to_char(i, 'FM00000'), 'new value' FROM generate_series(1, @{[ROWS]}) i";
is((beside_writer($insert, ['15000']))[0] . ' ' . values_of(), '40003 new value,20099; theirs,1',
	'so is a key that another program has inserted');
is(of_items('count(*)', q{'new value' = ANY (cell_values)}) . ' ' . missing(), '1 ' . left_out('15000'),
	'... and the journal keeps its values, whose source the transaction may have deleted');

declare('wide');
my $wide = $insert =~ s/'new value'\K/ || repeat('x', 30000 * (i BETWEEN 15001 AND 15300)::int)/r;
like(join(' ', beside_writer($wide, [ map { sprintf '%05d', $_ } 15_001 .. 15_300, 20_050 ])),
	qr/Rows written: 19799\. .*: 301\./, 'a COMMIT goes on if the journal has no room for more values');
is(scalar(() = missing() =~ /changed since/g), 301, '... and keeps the keys');

$pg->run(q{UPDATE seen SET v = 'old' WHERE id <= '00003'});
like(join(' ', beside_writer("$update AND id <= '00003'", ['00002'])),
	qr/^40003 .*HINT: .*Repeat the change of these alone.*htable_set_endpoint/s,
	'the hint of a small COMMIT names a retry of the row, and the endpoint');
is(outcome($pg->db, q{SELECT count(*) FROM seen WHERE v = 'old'}), 0, '... which is the only one left');

$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
beside_writer(q{UPDATE t SET v = 'new value 2' WHERE id IN ('00001', '00003')}, ['00009'], undef, '00003');
my $reader = $pg->session;
$reader->do(q{BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM seen WHERE id = '00003'});
$gate->run($pg->db, 'SELECT count(*) FROM htable_incomplete_commits, htable_commit_finish(id)', sub { });
is(outcome($reader, q{UPDATE seen SET v = 'stale' WHERE id = '00003'}) . ' '
	. outcome($pg->db, q{SELECT v FROM seen WHERE id = '00003'}), 'SQLSTATE 40001 new value 2',
	'REPEATABLE READ does not overwrite what the repair of a COMMIT has written');
$reader->disconnect;

$pg->finish;
$t->finish;
done_testing;
