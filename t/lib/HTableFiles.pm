# HTableFiles - checks that a storage lists, writes, reads and deletes files, by the program rc_files.
package HTableFiles;

use strict;
use warnings;

use Digest::MD5 qw(md5_hex);
use File::Temp;
use HTableUtils qw(build);
use Test::More;

# Checks all file operations on the storage at $url.  $mb is the size of the large file; @options go to rc_files.
sub check_operations
{
	my ($kind, $url, $mb, @options) = @_;
	build('build-unit/rc_files');
	my $input = File::Temp->new;
	my $run = sub {
		my ($operation, $path, $content) = @_;
		open my $out, '>:raw', "$input" or die $!;
		print {$out} $content // '';
		close $out;
		open my $in, '-|:raw', 'sh', '-c', 'exec "$@" <"$0" 2>&1', "$input",
			'build-unit/rc_files', $url, $operation, $path, @options
			or die $!;
		my $printed = do { local $/ = undef; <$in> };
		return close $in ? $printed : "failed: $printed";
	};
	my $names = sub { return join ', ', map { join ' ', (split /\t/)[ 0, 1 ] } split /\n/, $run->('list', $_[0]) };
	my $odd = "a b+c=%41&\xC3\xA4?";
	my $large = join '', map { pack('N', $_) x 256 } 1 .. $mb * 1024;

	is(join('', map { $run->('write', "some/$_->[0]", $_->[1]) } [ $odd, 'old' ], [ $odd, 'content' ],
		[ 'empty', '' ], [ 'deep/large', $large ]),
		'', "$kind: files are written, with their directories");
	is($run->('read', "some/$odd") . $run->('read', 'some/empty'), 'content',
		"$kind: ... and read, also with odd names");
	is(md5_hex($run->('read', 'some/deep/large')), md5_hex($large), "$kind: ... and $mb MB");
	# On HDFS a write goes directly to its final name, which is safe for staged files because their names are new.
	is($run->('abandon', 'some/deep/' . ($kind eq 'hdfs' ? 'new' : 'large'), reverse($large) . ''), '',
		"$kind: a write is abandoned");
	is(md5_hex($run->('read', 'some/deep/large')), md5_hex($large), "$kind: ... and leaves the file as it was");
	is($names->('some') . '; ' . $names->('some/deep'), "$odd 7, deep/ 0, empty 0; large " . length $large,
		"$kind: listings show these files and no leftovers");
	cmp_ok(abs((split /\t/, $run->('list', 'some/deep'))[2] / 1000 - time), '<', 300, "$kind: ... with their times");
	is(join('', map { $run->('delete', "some/$_") } $odd, $odd, 'empty', 'deep/large'), '',
		"$kind: files are deleted, also twice");
	like($run->('stat', 'some/empty'), qr/^failed.*RC_FILE_MISSING/, "$kind: ... and are missing then");
	return $run;
}

1;
