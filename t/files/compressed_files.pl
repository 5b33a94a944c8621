# compressed_files.pl - Hadoop's codecs are read whole or not at all, and other formats are refused by name.
use strict;
use warnings;

use Compress::Zlib qw(compress memGzip);
use FindBin;
use IO::Compress::Bzip2 qw(bzip2);
use lib "$FindBin::RealBin/../lib";

use HTableLanding;
use HTableTest;
use Test::More;

my $t = HTableTest->begin('compressed_files');
my $db = $t->connect;
my $lake = HTableLanding->new($db);

sub varint { my ($n) = @_; return $n < 128 ? chr $n : chr($n & 127 | 128) . varint($n >> 7) }
sub bz2 { my ($bytes) = @_; bzip2(\$bytes, \my $out); return $out }

# Returns the bytes as one block of Hadoop's snappy format, whose chunks are uncompressed literals.
sub snappy
{
	my ($bytes, $chunk) = @_;
	return pack 'N (N/a)*', length $bytes, map { varint(length) . pack('CV', 63 << 2, length() - 1) . $_ }
		unpack '(a' . ($chunk // 200_000) . ')*', $bytes;
}

sub xz
{
	my $path = $lake->directory . '/' . $lake->put('plain', $_[0]);
	return scalar qx(xz -0 -c $path);
}

sub read_file
{
	my ($name, $bytes, $query) = @_;
	my $options = $name =~ /\.avro/ ? '' : ", header 'off'" . ($name =~ /\.csv/ ? '' : ", format 'csv'");
	$lake->declare('value text', "path '" . $lake->put($name, $bytes) . "'$options");
	return $lake->outcome($query);
}

my %codecs = (deflate => sub { compress($_[0]) }, snappy => \&snappy, bz2 => \&bz2);
my $many = join '', map { "$_\n" } 1 .. 200_000;
for my $suffix (sort keys %codecs)
{
	my ($name, $codec) = ("a.csv.$suffix", $codecs{$suffix});
	my $small = $codec->("one\ntwo\n");
	is(read_file($name, $codec->($many), 'SELECT sum(value::int) FROM arrived'), 20_000_100_000,
		"$suffix: a large file is read");
	is(read_file($name, $codec->('')), '', '... an empty one has no rows');
	is(read_file($name, join '', map { $codec->($_) } '', "a\nb", '', "c\n", ''), "a\nbc", '... streams may be joined');
	is(read_file($name, "plain\n"), 'plain', '... the suffix alone means nothing');
	like(read_file($name, "${small}junk"), qr/^22P04 /, '... other bytes behind the end are an error');
	is(join(' ',
		grep { $lake->put($name, substr $small x 2, 0, $_); $lake->outcome !~ /^22P04 / } 0 .. 2 * length($small) - 1),
		length $small, '... and so is each cut within a stream');
	$lake->put("b.json.$suffix", $codec->('{"n": 7}'));
	$db->do("IMPORT FOREIGN SCHEMA $suffix FROM SERVER lake INTO public OPTIONS (path '*.json.$suffix')");
	is($lake->outcome("SELECT n + 1 FROM $suffix"), 8, '... IMPORT knows the suffix');
}
like(read_file('a.snappy', substr snappy("a\nb\n", 2), 0, 16), qr/^22P04 .*cut short/,
	'a cut between the chunks of a block is an error');
like(read_file('a.snappy', pack 'N N/a', 1 << 31, varint(1 << 31) . "\0a"), qr/^54000 /,
	'a chunk cannot demand unlimited memory');
is(read_file('a.csv', "$_\n"), $_, "a text may begin with $_") for qw(ORCID SEQ PARENT BZh9 x^2);

for my $case ([ ORC => 'a', "ORC\21\0\0\n\6" ], [ Parquet => 'a.snappy', "PAR1\x15\0" ],
	[ SequenceFile => 'a', "SEQ\6\1a\1b\0\0" ],
	[ LZ4 => 'a.csv.lz4', "\0\0\0\2\0\0\0\3 a\n" ], [ LZO => 'a', "\x89LZO\0\r\n" ], [ xz => 'a.csv.xz', xz('a') ],
	[ 'framed Snappy' => 'a.snappy', "\xff\6\0\0sNaPpY" ], [ 'gzip.*twice' => 'a.gz', memGzip(memGzip('a')) ],
	[ ORC => 'a.avro', "ORC\21\0" ])
{
	my ($format, @file) = @$case;
	like(read_file(@file), qr/^22P04 .*format of $format/, "$format is refused by name in $file[0]");
}
like($lake->outcome("IMPORT FOREIGN SCHEMA p FROM SERVER lake INTO public OPTIONS (path '*.snappy.parquet')"),
	qr/^HV00J .*Parquet.*loading.md/, '... and by the path');
like($lake->outcome("IMPORT FOREIGN SCHEMA p FROM SERVER lake INTO public OPTIONS (path 'warehouse/sales')"),
	qr/^HV00J .*Parquet and ORC are not supported/, 'a directory without a format is told of Parquet');
like(read_file('a', "SEQ\6\x31org.apache.hadoop.hbase.io.ImmutableBytesWritable"
		. "\x25org.apache.hadoop.hbase.client.Result"),
	qr/^22P04 .*Export.*Import/, "HBase's Export is told of its Import");

# ---- Avro ----

sub sized { return varint(2 * length $_[0]) . $_[0] }

# Returns an Avro container file with the given blocks, each of which holds one string.
sub avro
{
	my ($codec, @blocks) = @_;
	my $header = "Obj\1\4" . join('', map { sized($_) } 'avro.schema', '"string"', 'avro.codec', $codec) . "\0";
	return join '', map { $_ . 's' x 16 } $header, map { "\2" . sized($_) } @blocks;
}

$db->do("ALTER SERVER lake OPTIONS (max_response_size '2MB')");
for my $case ([ bzip2 => \&bz2 ], [ xz => \&xz ])
{
	my ($name, $codec) = @$case;
	my $small = $codec->(sized('one'));
	is(read_file('a.avro', avro($name, $small, $codec->(sized($many)), $small), 'SELECT length(value) FROM arrived'),
		join("\n", 3, length $many, 3), "Avro with $name is read");
	is(join(' ', grep { $lake->put('a.avro', avro($name, substr $small, 0, $_)); $lake->outcome !~ /^22P04 / }
		0 .. length($small) - 1),
		'', '... each cut of a block is an error');
	like(read_file('a.avro', avro($name, $codec->(sized('a' x 3e6)))), qr/^54000 /,
		'... and so is a block above the limit');
}
like(read_file('a.avro', avro('lz4')), qr/^0A000 .*"lz4"/, 'another codec is refused by its name');
is(read_file('a.avro.snappy', avro('null', sized('one'))), 'one', "an Avro file may have its codec's suffix");

$db->disconnect;
$t->finish;
done_testing();
