# one_pass.pl - ANALYZE and IMPORT make HBase read a table about once, and ANALYZE counts the rows of MOB tables.
#
# The bytes are those that HBase's process reads, so no other test may run meanwhile.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use List::Util qw(min);
use Test::More;

use constant { ROWS => 16_000, VALUE_BYTES => 1000, FILES => 4, MOST_PASSES => 1.6 };

my $t = HTableTest->begin('one_pass');
my $db = $t->connect;
$db->do('SET client_min_messages = error; SET max_parallel_workers_per_gather = 0');

sub create
{
	my ($name, $family, $options) = @_;
	my $table = $t->table($name);
	my $unmerged = 'hbase.hstore.compaction.min=100';
	$t->htool("create\t$table\t$family,$unmerged");
	return $db->do(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", v text) SERVER hbase}
		. " OPTIONS (table_name '$table', family 'f', insert_mode 'upsert', durability 'skip_wal'"
		. ($options ? ", $options)" : ')'));
}

sub flush { my ($name) = @_; return $t->htool("flush\t" . $t->table($name)) }

sub fill
{
	my ($name, $rows, $bytes, $files) = @_;
	for my $first (1 .. $files)
	{
		$db->do("INSERT INTO $name SELECT md5(i::text), repeat('v', $bytes)"
			. " FROM generate_series($first, $rows, $files) AS i");
		flush($name);
	}
	return;
}

sub bytes_read { local (@ARGV, $/) = "/proc/$ENV{HBASE_PID}/io"; return <> =~ /^rchar: (\d+)/ && $1 }

# The lower of two figures counts, since HBase also reads its classes and does chores.
sub passes
{
	my ($name, $sql) = @_;
	return min map {
		$t->htool("uncache\t" . $t->table($name));
		my $before = bytes_read();
		$db->do("BEGIN; $sql; ROLLBACK");
		(bytes_read() - $before) / (ROWS * VALUE_BYTES);
	} 1, 2;
}

sub counts_rows
{
	my ($name, $rows, $what) = @_;
	my $got = $db->selectrow_array("ANALYZE $name; SELECT reltuples FROM pg_class WHERE oid = '$name'::regclass");
	return cmp_ok(abs($got / $rows - 1), '<', 0.3, "ANALYZE counts the rows of $what");
}

sub reads_once
{
	my ($name, $what) = @_;
	my $import = qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ("@{[ $t->table($name) ]}") FROM SERVER hbase INTO public};
	cmp_ok(passes($name, $_), '<', MOST_PASSES, s/ .*//r . " reads $what about once") for "ANALYZE $name", $import;
	return counts_rows($name, $db->selectrow_array("SELECT count(*) FROM $name"), $what);
}

create('salted', 'f', "salt_buckets '4'");
fill('salted', ROWS, VALUE_BYTES, FILES);
reads_once('salted', 'overlapping files');

create('queue', 'f,BLOCKCACHE=false');
fill('queue', ROWS, VALUE_BYTES, FILES);
reads_once('queue', 'files that bypass the block cache');
$db->do(q{ALTER FOREIGN TABLE queue OPTIONS (write_mode 'transaction', exclusive 'true', DROP durability)});
$db->do(q{DELETE FROM queue WHERE k < 'f8'});
flush('queue');
reads_once('queue', 'a queue');

for my $bytes (2000, 100_000)
{
	my $rows = ROWS * VALUE_BYTES / $bytes;
	create("mob$bytes", 'f,IS_MOB=true,MOB_THRESHOLD=1000');
	fill("mob$bytes", $rows, $bytes, 1);
	counts_rows("mob$bytes", $rows, "a table with MOB values of $bytes bytes");
}

$db->disconnect;
$t->finish;
done_testing();
