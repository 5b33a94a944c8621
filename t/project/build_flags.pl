# build_flags.pl - make compiles everything again when the flags change, and nothing otherwise.
#
# The Makefile runs in a tree of empty sources.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");
my $tree = tempdir(CLEANUP => 1);
delete @ENV{qw(COPT PROFILE HTABLE_COPT MAKEFLAGS)};

system('sh', '-ec', <<'SH', $root, $tree) == 0 or die "no tree was made: $?";
cd "$1"
cp "$0/Makefile" "$0/htable_fdw.control" .
mkdir -p fdw regionclient/base regionclient/cluster regionclient/link regionclient/sink regionclient/wire
touch fdw/edited.c
cd regionclient
touch base/bytes.h base/bytes.c base/core.c base/standalone.c link/address.c link/transport.c sink/sink_talk.c \
	wire/peer_master.c wire/replication.c wire/sasl.c wire/served_call.c
echo 'int main(void) { return 0; }' | tee cluster/quorum.c link/ticket.c >sink/sink.c
echo 'syntax = "proto2";' >wire/wire.proto
SH

# Runs a command in the tree, and returns the compiler's command lines that have a source file.
sub compiled
{
	my ($command) = @_;
	open(my $out, '-|', 'sh', '-c', "cd '$tree' && $command 2>&1") // die "sh: $!";
	my @lines = readline $out;
	close $out or die "$command failed:\n@lines";
	return grep { / -o .*\.c\b/ } @lines;
}

sub count { return scalar(() = compiled(@_)) }

my $install = 'make install DESTDIR=installed';
my $all = count('make');
cmp_ok($all, '>', 10, 'the first build compiles the objects and the helper programs');
is(count('make') + count($install), 0, 'a second build and an installation compile nothing');
is(count('COPT="-g1 -Werror" make'), 0, "neither do the sandbox's own flags");

for my $command ('COPT=-O0 make', q{make "CFLAGS=-O1 -fPIC -DTEXT='a #b'"}, 'make CPPFLAGS=-DNDEBUG')
{
	is(count($command), $all, "$command compiles everything");
	is(count($command), 0, '... once');
	is(count($install), 0, '... and an installation without flags keeps that build');
}

compiled('COPT=-O0 make');
utime 0, 0, "$tree/fdw/edited.o" or die "utime: $!";
like(join('', compiled($install)), qr{\A.* -O0 .*fdw/edited\.c.*\n\z},
	"an installation compiles a changed file with the build's flags");
is(count('make regionclient/htable_quorum') + count('COPT=-O0 make'), 0, 'a test that needs a program keeps the flags');
is(count('make'), $all, 'a build without flags replaces a build with flags');
is(count("$install COPT=-O1"), $all, 'so does an installation with other flags');

for my $object ('build-unit/base/core.o', 'build-unit/asan/base/core.o')
{
	is(join(' ', map { count("make $object $_") } '', '', 'HTABLE_COPT=-DOTHER'), '1 0 1', "$object follows its flags");
}

done_testing();
