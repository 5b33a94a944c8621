# vpath_build.pl - a build outside the source directory installs the same files as a build inside it (Debian packages
# are built that way).
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");
my $work = tempdir(CLEANUP => 1);

# Builds and installs from the directory $folder with $makefile.  Returns the installed files that are not empty.
sub installed
{
	my ($folder, $makefile) = @_;
	my $place = "$work/installed-by-$folder";
	system("cd '$work/$folder' && make -j2 -f '$makefile' PG_CONFIG='$ENV{PG_CONFIG}' install DESTDIR='$place'"
		. " >'$place.log' 2>&1") == 0
		or diag(`tail -n 20 '$place.log'`);
	open(my $list, '-|', "cd '$place' && find . -type f -size +0 | sort") // die "find: $!";
	return [ readline $list ];
}

mkdir("$work/source") // die "mkdir: $!";
mkdir("$work/elsewhere") // die "mkdir: $!";
system("cp -r '$root/Makefile' '$root'/*.control '$root/fdw' '$root/regionclient' '$root/extension' '$work/source/'"
	. " && make -s -C '$work/source' PG_CONFIG='$ENV{PG_CONFIG}' clean") == 0
	or die "cp: $?";

my $elsewhere = installed('elsewhere', '../source/Makefile');
is_deeply($elsewhere, installed('source', 'Makefile'), 'both install the same files');
like(join('', @$elsewhere), qr/htable_fdw\.so/, 'the library is among them');
like(`nm -D --defined-only $work/installed-by-elsewhere\$($ENV{PG_CONFIG} --pkglibdir)/htable_fdw.so`,
	qr/ htable_fdw_handler$/m, 'and has its functions');

done_testing();
