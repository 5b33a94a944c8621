# many_rows.pl - concurrent regions, stored lookups, scans and joint calls change no outcome of a write of many rows.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(put);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('many_rows');
my ($db, $other) = map { $t->connect } 1, 2;
my $gate = HTableGate->for_sandbox;
my $table = $t->table('t');
my $future = (time + 3600) * 1000;
$t->make_server($db, 'gated', hosts => $gate->hosts);
$t->htool("create\t$table\tcf\t110100\t110200",
	"load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint");
$db->do(qq{CREATE FOREIGN TABLE $_->[0] (k text OPTIONS (column ':key') COLLATE "C", n int) SERVER $_->[1]
	OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', write_mode '$_->[2]')})
	for [qw(buffered gated transaction)], [qw(through gated through)], [qw(seen hbase transaction)];
$gate->watch(qw(ExecService Multi Scan));

# The first two digits of the row keys; each check uses its own.
my $area = 10;
sub key { return $area * 10_000 + $_[0] }

sub insert
{
	my ($into, $n) = @_;
	return "INSERT INTO $into SELECT i, 1 FROM generate_series(@{[ key(0) ]}, @{[ key($n - 1) ]}) i";
}

sub here { return "WHERE k >= '$area'" }

sub counts
{
	return join ' ',
		@{ $other->selectcol_arrayref("SELECT count(*) || 'x' || n FROM seen @{[ here() ]} GROUP BY n ORDER BY n") };
}

# Runs SQL, and calls $code before the first conditional write of row $row.  The conditional request that probes a
# server's capabilities is not mistaken for it, since that names only a region's first row.
sub disturbed
{
	my ($sql, $row, $code) = @_;
	my ($key, $done) = key($row);
	my @result = $gate->run($db, $sql, sub {
		$_[0] ne 'Scan' && $_[3] =~ /$key/ && $_[3] =~ /BinaryComparator/ && !$done++ ? scalar $code->() : undef;
	});
	return $done ? "@result" : 'the row was not sent';
}

sub writes
{
	my ($row, $value, $time) = @_;
	return sub { $t->htool(map { put($table, key($row), 'cf', $_, $value, $time) } qw(_ n)); return };
}

SKIP:
{
	skip 'the endpoint tests conditions from HBase 2.4.5 on', 1 if HTableTest::release_is_before('2.4.5');
	$area++;
	is(disturbed(insert('buffered', 300), 150, sub { 'answer' }) . counts(), ' 300x1',
		'a COMMIT settles the lost responses of several regions');
	is(disturbed('UPDATE buffered SET n = n + 1', 150, sub { 'request' }) . counts(), ' 300x2',
		'... also if only some of them are written');
	like(disturbed('UPDATE buffered SET n = n + 1', 50, writes(50, 9, $future)),
		qr/^40003 .*written: 200, unknown: 0, not written: 100\./s,
		'regions are written concurrently, so a late conflict in the first leaves the others written');
	is(counts(), '99x2 200x3 1x9', '... and all of its own rows as they were');

	is(disturbed("UPDATE buffered SET n = n + 1 WHERE k < '110200'", 50,
		sub { $t->htool("merge\t$table\t110000"); writes(170, 8, $future)->() }) =~ s/ .*//sr
		. ' ' . counts(), '40001 99x2 199x3 1x8 1x9',
		'the rows of regions that are merged meanwhile are written together, or not at all');

	for my $switch (qw(on off))
	{
		$area++;
		$db->do("SET htable_fdw.enable_joint_writes = $switch");
		is(disturbed(insert('through', 600) . ' ON CONFLICT DO NOTHING', 400, writes(400, 9)) . counts(), ' 599x1 1x9',
			"with joint writes $switch, a key that appears meanwhile concerns only its own row");
		is($gate->calls('ExecService') > 0, $switch eq 'on', '... and the switch decides on the endpoint');
		$t->htool(map { put($table, key($_), 'cf', 'n', 1, 5) } 600 .. 700);
		is(disturbed('UPDATE through SET n = n + 1 ' . here(), 650, writes(650, 1, $future)) . counts(), ' 700x2 1x10',
			'... an UPDATE is not hidden by an equal value of the future');
		like(disturbed('DELETE FROM through ' . here(), 400, writes(400, 7, $future)), qr/^40001 .*@{[ key(400) ]}/s,
			'... and a DELETE names the row that has changed');
		like(counts(), qr/\b1x7$/, '... which stays');
	}
	$area++;
	$db->do('RESET htable_fdw.enable_joint_writes');
	$gate->run($db, insert('through', 50), sub { });
	is($gate->calls('ExecService') . ' ' . counts(), '0 50x1', 'a small statement does not use the endpoint');

	$area++;
	my $probes = 0;
	$db->do('ALTER FOREIGN TABLE buffered ADD t text');
	$gate->run($db, insert('buffered', 1000) =~ s/i, 1/i, 1, repeat('x', 30000)/r,
		sub { $probes += $_[0] eq 'Multi' && length $_[3] < 200; return });
	cmp_ok($probes, '>=', 2, 'a large COMMIT sends empty writes, which a region server with full memstores delays');
	$gate->run($db, 'DELETE FROM buffered ' . here(), sub { });
	$db->do('ALTER FOREIGN TABLE buffered DROP t');
}

for my $switch (qw(on off))
{
	$area += 2;
	$db->do("SET htable_fdw.enable_range_filter = $switch");
	$t->htool(map { ("delete\t$table\t@{[ key($_) ]}\tcf\t-\t$future",
		"delete\t$table\t@{[ key($_ + 1) ]}\tcf\tn\t$future") } 0, 777, 10_000, 14_050);
	my ($state) = $gate->run($db, insert('buffered', 14_100), sub { });
	is($state . counts(), '14100x1', "with scans $switch, COMMIT writes above delete markers in every batch");
	is($gate->calls('Scan') > 10, $switch eq 'on', '... and the switch decides on scans');
	like(disturbed('UPDATE buffered SET n = n + 1 ' . here(), 5, writes(10_500, 9, $future)),
		qr/^40003 .*written: 14099\. Rows left out.*: 1\./s, '... a conflict in the second batch is raised at the end');
	is(counts(), '14099x2 1x9', '... and all other rows are written');
}

# Count the reads of a row: they are the RPCs that contain its key but not the value being written.
$db->do(q{SET htable_fdw.enable_range_filter = off; ALTER FOREIGN TABLE buffered ADD t text});
$area += 2;
for ([ INSERT => 'first', '' ], [ 'a blind upsert' => 'second', 'ON CONFLICT (k) DO UPDATE SET t = EXCLUDED.t' ])
{
	my ($name, $value, $conflict) = @$_;
	my ($key, $reads, $conditions) = (key(10_007), 0, 0);
	$db->do('SELECT pg_sleep(1.1)') if $conflict;
	my ($state) = $gate->run($db, insert('buffered (k, t)', 10_100) =~ s/i, 1/i, '$value'/r . " $conflict", sub {
		$reads += $_[3] =~ /$key/ && $_[3] !~ /$value/;
		$conditions += $_[3] =~ /$value/ && $_[3] =~ /Comparator|Filter/;
		return;
	});
	is("$state $reads", ' 1', "a large COMMIT of $name looks each row up once");
	is($conditions, 0, '... and sends old rows without a condition') if $conflict;
}

# An upsert locks nothing before COMMIT.
$area += 2;
$db->do(q{ALTER FOREIGN TABLE buffered OPTIONS (ADD insert_mode 'upsert')});
$other->do('INSERT INTO seen VALUES (' . key(10_050) . ', 1)');
my $waited;
$gate->run($db, insert('buffered (k, n)', 10_100), sub {
	$waited //= state_of($other, "SELECT FROM seen WHERE k = '@{[ key(10_050) ]}' FOR UPDATE NOWAIT")
		if $_[0] eq 'Multi';
	return;
});
is($waited, '55P03', 'a large COMMIT has locked the rows of its later batches before it looks one up');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
