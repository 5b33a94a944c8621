# leftovers_dropped.pl - a script leaves nothing in HBase, however it ends, and drops nothing of another script.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use Test::More;

my $t = HTableTest->begin('leftovers_dropped');

# The inner script's name is a prefix of this one's.
my $kept = $t->table('kept');
my $similar = 'tap_leftovers2';
$t->htool(map {"create\t$_\tf"} $kept, $similar);

# Runs Perl code as the script "leftovers", and returns its output and exit status.
sub run_script
{
	my ($code) = @_;
	open my $out, '-|', $^X, "-I$FindBin::RealBin/../lib", '-MHTableTest', '-e',
		'our $t = HTableTest->begin("leftovers", bare => 1);' . $code or die "perl: $!\n";
	my $output = join '', readline $out;
	close $out;
	return "$output$?";
}

sub remaining { return join ', ', sort $t->htool("list-all\t(tap_leftovers|backup_of_leftovers)") }

my $others = "table $similar, table $kept";
my $create = <<'PERL';
my $table = $t->table('a');
$t->htool("namespace\t$table", map({"create\t$_\tf"} $table, "$table.index_1", "$table:b"), "disable\t$table",
	"snapshot\t$table\tbackup_of_leftovers");
PERL

run_script($create . 'kill KILL => $$');
is(remaining(), "namespace tap_leftovers_a, snapshot backup_of_leftovers, table $similar, table tap_leftovers_a,"
	. " table tap_leftovers_a.index_1, table tap_leftovers_a:b, table $kept", 'a killed script leaves its tables');
is(run_script('print scalar(() = $t->htool("list-all\ttap_leftovers_a")), " "'), '0 0',
	'its next run drops them first');
is(run_script($create . 'fork || exit; wait; print $t->htool("count\t$table:b"), " "; exit 3'), '0 ' . (3 << 8),
	"the end of a fork drops nothing, and the script's own end keeps its exit status");
is(remaining(), $others, "without finish, only other scripts' tables remain");
like(run_script('eval { $t->table("dropped") }; print $@'), qr/another script/, "another script's name is refused");

# Returns the failures that the sandbox reports at the end of a run.
sub sandbox_failures
{
	local @ENV{qw(ROOT LEFT)} = ("$FindBin::RealBin/../..", join '', @_);
	open my $out, '-|', 'bash', '-c', <<'SH' or die "bash: $!\n";
set -euo pipefail
LOGS=$(mktemp -d); trap 'rm -r "$LOGS"' EXIT
. "$ROOT/tools/sandbox/tests.sh"; . "$ROOT/tools/sandbox/suites.sh"
say() { :; }; htool() { cat >/dev/null; echo "$LEFT"; }
if [ -z "${SEES_SCRIPTS:-}" ]; then scripts_are_running() { false; }; fi
tests_begin; leftovers_check 2>&1; tests_sum "$TESTS_TIMES"
SH
	return join '', readline $out;
}
like(sandbox_failures('table tap_a'), qr/left in HBase: table tap_a\n0 passed, 1 failed/, 'a leftover fails the run');
is(sandbox_failures(), "0 passed, 0 failed\n", '... and nothing else does');
{
	local $ENV{SEES_SCRIPTS} = 1;
	like(sandbox_failures('table tap_a'), qr/not checked\n0 passed, 0 failed/, "... not even a running script's table");
}

$t->htool("drop\t$similar");
done_testing();
