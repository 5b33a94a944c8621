# house.pl - tools/check-rooms lets the sources pass, and notices what breaks its rules.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");
my $copy = tempdir(CLEANUP => 1);

# What the check says of a copy of the sources.
sub complaints
{
	open(my $out, '-|', "$copy/tools/check-rooms") // die "check-rooms: $!";
	my @lines = readline $out;
	my $passed = close $out;
	return $passed ? 'none' : join('', @lines);
}

# Puts a line in front of a file, and tells what comes of it.
sub complaints_of
{
	my ($name, $line) = @_;
	open(my $in, '<', "$root/$name") // die "$name: $!";
	my $text = do { local $/; readline $in };
	open(my $changed, '>', "$copy/$name") // die "$name: $!";
	print {$changed} "$line\n$text";
	close $changed // die "$name: $!";
	my $said = complaints();
	unlink("$copy/$name") // die "$name: $!";
	system('cp', "$root/$name", "$copy/$name") == 0 or die "cp: $?";
	return $said;
}

system('cp', '-r', "$root/fdw", "$root/regionclient", "$copy/") == 0 or die "cp: $?";
system("mkdir '$copy/tools' && cp '$root/tools/check-rooms' '$copy/tools/'") == 0 or die "cp: $?";

is(complaints(), 'none', 'each source includes only what stands before its room');
like(complaints_of('fdw/codec/codec.c', '#include "fdw/plan/plan.h"'),
	qr{^fdw/codec/codec\.c:1: fdw/plan/plan\.h stands behind fdw/codec$}m, 'a room may not look back up');
like(complaints_of('regionclient/read/scanner.c', '#include "postgres.h"'),
	qr{knows nothing of PostgreSQL}, 'the client may not include headers of PostgreSQL');
like(complaints_of('regionclient/link/link.c', '#include <zookeeper/zookeeper.h>'),
	qr{only quorum\.c uses ZooKeeper}, 'ZooKeeper stays in a program of its own');
like(complaints_of('fdw/source/fetch.c', '#include "regionclient/link/link.h"'),
	qr{is the client's own}, 'the fdw sees public headers of the client only');
like(complaints_of('fdw/source/overlay.c', '#include "spool.h"'),
	qr{spool\.h belongs to another stage}, 'a stage may not include the header of another');
like(complaints_of('fdw/source/spool.c', 'ops = &htable_overlay_stage;'),
	qr{only pipeline\.c names stages}, 'only the builder of the pipeline names stages');
like(complaints_of('fdw/plan/cost.c', 'if (mapping->options->snapshot != NULL)'),
	qr{ask the capabilities of the source}, 'the planner may not test for a snapshot');
like(complaints_of('fdw/commit/sender.c', "\thtable_apply_flush(apply);"),
	qr{contains a loop}, 'the sender may not call the engine above it');

done_testing();
