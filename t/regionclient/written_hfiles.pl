# written_hfiles.pl - HBase's own classes read the HFiles that regionclient writes.
#
# rc_hfile (regionclient/tests/rc_hfile.c) writes random cells in every form.  One
# JVM (tools/java/HFiles.java) then scans each file, seeks every key, asks the Bloom
# filter for every row, verifies the checksums, and runs HBase's HFile tool.
use strict;
use warnings;

use File::Copy qw(copy);
use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(release_is_alpha);
use HTableUtils qw(build pick);
use Test::More;

my $root = "$FindBin::RealBin/../..";
my $class_path = $ENV{HBASE_CLASSPATH} // BAIL_OUT('HBASE_CLASSPATH is not set: run these tests with ./sandbox test');
build('build-unit/rc_hfile');
srand($ENV{HTABLE_TEST_SEED} // 1);

# The family check of the HFile tool looks for the family's name in the path.
my $FAMILY = 'family';
my $directory = tempdir(CLEANUP => 1) . "/$FAMILY";
mkdir $directory or BAIL_OUT("$directory: $!");

# These are the codes of KeyValue.Type: Put, Delete, DeleteFamilyVersion, DeleteColumn and DeleteFamily.
my $PUT = 4;
my @MARKERS = (8, 10, 12, 14);

# The jars of HBase 3.0.0-alpha-4 lack SNAPPY and LZ4.  That release also overlooks the middle key of an index with
# several levels, since it takes the end of the root block for a checksum.
my $is_alpha = release_is_alpha();
my @COMPRESSIONS = (qw(NONE GZ), $is_alpha ? () : qw(SNAPPY LZ4));

# Number of rows in one chunk of a Bloom filter.
my $CHUNK_ROWS = 109_306;

# ---- cells ----

sub random_bytes
{
	my ($length) = @_;
	return join '', map { pick("\0", 'a', "\x7F", "\x80", "\xFF", chr rand 256) } 1 .. $length;
}

sub sorted_set { my @items = @_; my %seen = map { $_ => 1 } @items; my @sorted = sort keys %seen; return @sorted }

# Returns a cell in the format of KeyValueCodec.
sub cell
{
	my ($row, $qualifier, $time, $type, $value) = @_;
	my $key = pack 'n/a C/a a* Q> C', $row, $FAMILY, $qualifier, $time, $type;
	return pack 'N/a', pack('N N', length $key, length $value) . $key . $value;
}

# Returns the cells of a row, with several versions and markers.
# Neighbors often share a timestamp, a length or a value.
sub random_row
{
	my ($row) = @_;
	my $cells = '';
	for my $qualifier (sorted_set(map { pick('', 'q', random_bytes(rand 4), 'q' x 130 . random_bytes(1)) } 0 .. rand 3))
	{
		my @times = map { pack 'Q>', pick(0, 1_700_000_000_000 + int rand 3, 1 + int rand 2**(rand 50), (1 << 63) - 2) }
			0 .. rand 2;
		for my $time (map { unpack 'Q>', $_ } reverse sorted_set(@times))
		{
			my @markers = grep { rand() < 0.1 && ($qualifier eq '' || $_ == 8 || $_ == 12) } reverse @MARKERS;
			$cells .= cell($row, $qualifier, $time, $_, '') for @markers;
			$cells .= cell($row, $qualifier, $time, $PUT, pick('', 'same', random_bytes(4), 'v' x rand 300))
				if !@markers || rand() < 0.5;
		}
	}
	return $cells;
}

# Returns the encoded cells of up to $rows random rows, in key order.  Some row keys are so long that both bytes of
# their length differ from a neighbor's.
sub random_cells
{
	my ($rows) = @_;
	return join '', map { random_row($_) }
		sorted_set(map { random_bytes(1 + rand 9) . pick('', '', '', 'r' x rand 300) } 1 .. $rows);
}

# ---- files ----

my @files;

# Writes an HFile, and records in @files what HBase must find in it besides its cells.
sub write_file
{
	my ($name, $cells, $attributes, %expected) = @_;
	my $path = "$directory/" . @files;
	open my $out, '>:raw', "$path.cells" or BAIL_OUT("$path.cells: $!");
	print $out $cells;
	close $out or BAIL_OUT("$path.cells: $!");
	system("$root/build-unit/rc_hfile", "$path.cells", $path, split ' ', $attributes) == 0
		or BAIL_OUT("rc_hfile failed for $name");
	my $count = 0;
	for (my $at = 0; $at < length $cells; $at += 4 + unpack 'N', substr $cells, $at, 4) { $count++ }
	push @files, { name => $name, path => $path,
		expected => { entries => $count, tool_cells => $count, bloom => 'ROW', %expected } };
	return $path;
}

# Each entry: the number of rows, the block size, and the levels of the index, whose root block holds 128 kB.
my @sizes = $ENV{HTABLE_TEST_ALL} ? ([ 5000, 100, 2 ], [ 5000, 300, 2 ], [ 5000, 16_384, 1 ])
	: ([ 300, 300, 1 ], [ 300, 1024, 1 ], [ 300, 8192, 1 ]);
my $noise = pack 'N*', map { rand 2**32 } 1 .. 75_000;
for my $compression (@COMPRESSIONS)
{
	for my $encoding (qw(NONE FAST_DIFF))
	{
		my ($rows, $block_size, $levels) = @{ pick(@sizes) };
		write_file("$compression, $encoding", random_cells($rows),
			"COMPRESSION=$compression DATA_BLOCK_ENCODING=$encoding BLOCKSIZE=$block_size",
			compression => $compression, encoding => $encoding, levels => $levels);
	}
	my $value = $noise x ($compression =~ /SNAPPY|LZ4/ ? 35 : 2);
	write_file("$compression, a large cell that does not compress",
		cell('a', 'q', 1, $PUT, 'v') . cell('b', 'q', 1, $PUT, $value),
		"COMPRESSION=$compression", compression => $compression);
}

write_file('ZSTD, PREFIX and ROWCOL are replaced', random_cells(20),
	'COMPRESSION=ZSTD DATA_BLOCK_ENCODING=PREFIX BLOOMFILTER=ROWCOL', compression => 'GZ', encoding => 'FAST_DIFF');
write_file('no Bloom filter', random_cells(20), 'BLOOMFILTER=NONE',
	bloom => 'NONE', compression => 'NONE', encoding => 'NONE');
write_file('only a marker', cell("\xFF", '', 5, $MARKERS[-1], ''), '', blocks => 1);
write_file('only Puts', cell('a', 'q', 7, $PUT, '') . cell('b', 'q', 5, $PUT, ''), 'BLOCKSIZE=1', blocks => 2);
write_file('one row in many blocks', join('', map { cell('row', 'q' x 200 . pack('n', $_), 5, $PUT, 'v') } 1 .. 2000),
	'BLOCKSIZE=1 DATA_BLOCK_ENCODING=DIFF', levels => 2, blocks => 2000);
write_file("keys of 32 kB, $_", join('', map { cell('k' x 32_765 . pack('n', 601 * $_), 'q', 5, $PUT, $_) } 1 .. 100),
	"BLOCKSIZE=1024 $_", levels => 3, blocks => 100)
	for 'COMPRESSION=NONE', "COMPRESSION=$COMPRESSIONS[-1] DATA_BLOCK_ENCODING=FAST_DIFF";
write_file('several Bloom chunks',
	join('', map { cell(substr(pack('N', 131 * $_), 1), '', 5, $PUT, '') } 1 .. $CHUNK_ROWS + 500),
	'BLOCKSIZE=256', bloom_chunks => 2, bloom_rows => $CHUNK_ROWS + 500, levels => 2);

# The last byte of the value is changed in a copy, to show that checksums are verified here.
my $intact = write_file('one cell', cell('row', 'q', 5, $PUT, 'intact'), '');
my $damaged = "$directory/damaged";
copy("$intact.cells", "$damaged.cells") or BAIL_OUT("$damaged.cells: $!");
{
	open my $in, '<:raw', $intact or BAIL_OUT("$intact: $!");
	my $bytes = do { local $/ = undef; <$in> };
	close $in;
	open my $out, '>:raw', $damaged or BAIL_OUT("$damaged: $!");
	print $out $bytes =~ s/intact/intacT/r;
	close $out or BAIL_OUT("$damaged: $!");
}

# ---- what HBase finds ----

open my $lines, '-|', 'java', '-Xmx512m', split(' ', $ENV{JAVA_OPTS} // ''), '-cp', $class_path, 'HTool',
	'compare-hfile',
	(map { $_->{path} } @files), $damaged or BAIL_OUT("java: $!");
my %found = map { my ($path, @facts) = split /[\t\n]/; ($path => { map { split /=/, $_, 2 } @facts }) } <$lines>;
ok(close $lines, 'HBase reads the files');

for my $file (@files)
{
	my $facts = $found{ $file->{path} };
	my %expected = (%{ $file->{expected} }, error => undef,
		map { $_ => 0 } qw(wrong_scanned wrong_seeks wrong_ends wrong_info checksum_failures));
	$expected{bloom_missed} = 0 if $expected{bloom} eq 'ROW';
	is_deeply({ map { $_ => $facts->{$_} } keys %expected }, \%expected, $file->{name}) or diag explain $facts;
	cmp_ok(abs(2 * $facts->{blocks_before_middle} - $facts->{blocks}), '<=', 2,
		'... and its region would split at the middle block')
		unless $is_alpha && $facts->{levels} > 1;
	cmp_ok($facts->{bloom_false_share}, '<', 0.03, '... and its Bloom filter rejects other rows')
		if $expected{bloom} eq 'ROW' && $expected{entries} > 500;
}
cmp_ok($found{$damaged}{checksum_failures}, '>', 0, 'a damaged block fails its checksum');
done_testing();
