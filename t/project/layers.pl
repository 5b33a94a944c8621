# layers.pl - tools/check-layers lets the sources and their objects pass, and notices what breaks its rules.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");
my $sandbox = $ENV{HTABLE_SANDBOX} // '';
my $build = $sandbox =~ m{-(?:assert|coverage)[^/]*$} ? abs_path($sandbox) . '/build' : $root;

# Trees of links to the sources and to the objects, in which single files are replaced.
my $copy = tempdir(CLEANUP => 1);
my $objects = tempdir(CLEANUP => 1);

sub run
{
	system(@_) == 0 or die "@_: $?";
	return;
}

# Returns the output of the check if it fails, and otherwise 'none'.
sub complaints
{
	open(my $out, '-|', "$copy/tools/check-layers", $_[0] // $objects) or die "check-layers: $!";
	my @lines = readline $out;
	my $passed = close $out;
	return $passed ? 'none' : join('', @lines);
}

sub put_file
{
	my ($path, $text) = @_;
	unlink $path;
	open(my $out, '>', $path) or die "$path: $!";
	print {$out} $text;
	close $out or die "$path: $!";
	return;
}

# Returns what tools/check-layers reports when $lines are prepended to a copy of the source file $name.
sub complaints_of
{
	my ($name, $lines) = @_;
	open(my $in, '<', "$root/$name") or die "$name: $!";
	put_file("$copy/$name", "$lines\n" . do { local $/; readline $in });
	my $said = complaints();
	run('ln', '-sf', "$root/$name", "$copy/$name");
	return $said;
}

# Compiles fdw/core/base/NAME.c, which includes nothing, and whose function NAME calls another.
sub add_caller
{
	my ($name, $callee) = @_;
	put_file("$copy/fdw/core/base/$name.c", "void $callee(void);\nvoid $name(void) { $callee(); }\n");
	run('cc', '-c', '-o', "$objects/fdw/core/base/$name.o", "$copy/fdw/core/base/$name.c");
	return;
}

run('cp', '-rs', "$root/fdw", "$root/regionclient", "$root/tools", "$root/docs", $copy);
run('cp', '-rs', "$build/fdw", "$build/regionclient", $objects);

is(complaints($build), 'none', 'the sources and objects keep to the layers, and have only the known cycles');

like(complaints_of('fdw/core/codec/codec.c', '#include "fdw/read/plan/plan.h"'),
	qr{^fdw/core/codec/codec\.c:1: fdw/read/plan/plan\.h stands behind fdw/core/codec$}m,
	'a layer may not look back up');
like(complaints_of('fdw/read/plan/cost.c', '#include "fdw/files/files.h"'),
	qr{group read may not use fdw/files/files\.h$}m, 'a group includes only the groups below it in the picture');
like(complaints_of('regionclient/read/scanner.c', '#include "postgres.h"'),
	qr{knows nothing of PostgreSQL}, 'the client may not include headers of PostgreSQL');
like(complaints_of('regionclient/link/link.c', '#include <zookeeper/zookeeper.h>'),
	qr{only quorum\.c uses ZooKeeper}, 'ZooKeeper stays in a program of its own');
like(complaints_of('fdw/read/source/fetch.c', '#include "regionclient/link/link.h"'),
	qr{is the client's own}, 'the fdw sees public headers of the client only');
like(complaints_of('fdw/read/source/overlay.c', '#include "spool.h"'),
	qr{spool\.h belongs to another stage}, 'a stage may not include the header of another');
like(complaints_of('fdw/read/source/spool.c', 'ops = &htable_overlay_stage;'),
	qr{only pipeline\.c names stages}, 'only the builder of the pipeline names stages');
like(complaints_of('fdw/read/plan/cost.c', 'if (mapping->options->snapshot != NULL)'),
	qr{ask the capabilities of the source}, 'the planner may not test for a snapshot');
like(complaints_of('fdw/read/source/source.h', $_), qr{does not list the pointer htable_later2$}m,
	"a pointer that could call a later layer must be listed: $_")
	for 'extern void (*htable_later2) (int n);', 'extern const HtableCallbacks *htable_later2;',
	'extern HtableCallback htable_later2;', 'extern void (*htable_later2[2]) (int n);';
like(complaints_of('docs/dev/internals.md', "### Calls to later layers\n| `htable_gone` | A reason. |"),
	qr{there is no pointer htable_gone$}m, '... and a listed one must exist');

add_caller('ping', 'htable_apply_flush');
like(complaints(), qr{^ping\.c uses htable_apply_flush of fdw/write/apply, which stands behind fdw/core/base$}m,
	'a call of a later layer is found although no include shows it');
is(complaints_of('tools/known-cycles', "ping.c uses htable_apply_flush\n\tA reason.\n"), 'none',
	'... unless it is listed');

put_file("$copy/docs/diagrams/groups.dot", "xact -> files\n");
like(complaints(), qr{group xact may not use fdw/core/}, 'the picture decides which groups those are');
run('ln', '-sf', "$root/docs/diagrams/groups.dot", "$copy/docs/diagrams/groups.dot");

my $entry = "ping.c pong.c\n\tA reason.\n";
add_caller('ping', 'pong');
add_caller('pong', 'ping');
like(complaints(), qr{^new cycle: ping\.c uses pong of pong\.c$}m, 'a new cycle is found');
is(complaints_of('tools/known-cycles', $entry), 'none', '... unless it is listed');
like(complaints_of('tools/known-cycles', "ping.c pong.c\n"), qr{ping\.c has no reason}, '... with a reason');

add_caller('pong', 'pang');
add_caller('pang', 'ping');
like(complaints_of('tools/known-cycles', $entry), qr{^the cycle of ping\.c has grown: pong\.c uses pang of pang\.c$}m,
	'a listed cycle may not gain a file');

unlink "$copy/fdw/core/base/pang.c" or die "pang.c: $!";
is(complaints(), 'none', 'an object without a source is ignored');
like(complaints_of('tools/known-cycles', $entry), qr{pong\.c is no longer in the cycle}, 'an entry must be a cycle');
like(complaints_of('tools/known-cycles', "ping.c uses htable_apply_flush\n\tA reason.\n"),
	qr{no longer against the layers}, '... or a use that still exists');

utime(0, 0, "$objects/fdw/core/base/ping.o") or die "ping.o: $!";
like(complaints(), qr{ping\.o is missing or older than its source}, 'an outdated object fails the check');
unlink "$objects/fdw/core/base/ping.o" or die "ping.o: $!";
like(complaints(), qr{ping\.o is missing}, '... and so does a missing one');

done_testing();
