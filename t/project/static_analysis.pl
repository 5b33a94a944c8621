# static_analysis.pl - Clang's analyzer and javac -Xlint find nothing in the newer files, but do find planted faults.
use strict;
use warnings;

use File::Temp;
use FindBin;
use Test::More;

my $tools = "$FindBin::RealBin/../../tools";

# Returns what a tool says about a file with this text, or '' if it accepts the file.
sub complaint
{
	my ($command, $suffix, $text) = @_;
	my $file = File::Temp->new(SUFFIX => $suffix);
	print {$file} $text;
	close $file or die "$file: $!\n";
	my $said = qx('$tools'/$command '$file' 2>&1);
	return $? ? $said : '';
}

my $null = 'int planted(int *p) { return p == NULL ? *p : 0; }';
like(complaint('analyze', '.c', qq{#include "$_"\n$null\n}), qr/core\.NullDereference/,
	"a use of NULL is found after $_") for 'fdw/core/base/base.h', 'regionclient/wire/wire.pb-c.h';
like(complaint('analyze', '.c', qq{#include "absent.h"\n}), qr/file not found/, 'a file that cannot be parsed fails');
like(complaint('javac-lint .', '.java', 'class Planted { java.util.List raw; }'), qr/rawtypes/,
	'a warning of javac fails');

my $said = qx('$tools/analyze' 2>&1);
is($?, 0, 'the newer files pass') ? note($said) : diag($said);

done_testing();
