# passed_parts.pl - `./sandbox test --full` skips a part only if that has passed on the same commit,
# working tree, versions, settings and seed, and its total of checks is that of a run which skips nothing.
#
# A copy of the sandbox's scripts runs in a repository of its own.  Stubs replace the set-up and the
# tests of each part, so no server is needed.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");
my $work = tempdir(CLEANUP => 1);
my $tree = "$work/tree";

# The variables of the sandbox that runs this script must not reach the copy.
local %ENV = (PATH => $ENV{PATH}, HOME => $work, PG_CONFIG => "$work/pg_config");
plan(skip_all => 'git is missing') if system('git --version >/dev/null 2>&1') != 0;

sub write_file
{
	my ($name, $mode, $text) = @_;
	open(my $file, $mode, $name) // die "$name: $!";
	print {$file} $text;
	close $file or die "$name: $!";
	return;
}

sub in_tree
{
	my ($command) = @_;
	system('sh', '-c', "cd '$tree' && $command") == 0 or die "$command: $?";
	return;
}

sub commit
{
	return in_tree('git add -A && git -c user.name=t -c user.email=t commit -q --allow-empty -m change');
}

# Runs `./sandbox test --full ARGUMENTS` with these variables.  Returns its output, its last line, its
# exit status, its seed, and the sorted names of the parts that ran.
sub full
{
	my ($arguments, %variables) = @_;
	local @ENV{ keys %variables } = values %variables;
	open(my $out, '-|', 'sh', '-c', "exec '$tree/sandbox' test --full $arguments 2>&1") // die "sandbox: $!";
	my $text = do { local $/; readline $out };
	close $out;
	my ($seed) = $text =~ /HTABLE_TEST_SEED=(\d+)/;
	my ($sum) = $text =~ /(.*)\n\z/;
	return { text => $text, sum => $sum, status => $?, seed => $seed,
		ran => join(' ', sort $text =~ /^running (\w+)$/mg) };
}

# Returns the sorted names of the parts that --list shows in a state that matches.
sub listed
{
	my ($state, $arguments) = @_;
	return join ' ', sort +(full('--list ' . ($arguments // ''))->{text} =~ /^(\w+) +(?:$state) /mg);
}

system('mkdir', '-p', "$tree/tools", "$tree/t") == 0 or die "mkdir: $?";
in_tree("cp '$root/sandbox' '$root/.gitignore' ."
	. " && cp -r '$root/tools/sandbox' tools/ && cp -r '$root/t/full' '$root/t/schedule' t/");
write_file("$work/pg_config", '>',
	qq{#!/bin/sh\nif [ "\$1" = --bindir ]; then echo '$work'; else echo "\${RELEASE:-15.1}"; fi\n});
chmod(0755, "$work/pg_config") or die "chmod: $!";

# Each stub part passes two checks, and then runs the commands in the variable DO_name.
write_file("$tree/tools/sandbox/suites-full.sh", '>>', <<'STUBS');
full_install() { :; }
pgroot_config() { echo "$PG_CONFIG"; }
bring_up() { say "starting servers"; eval "${DO_servers:-}"; }
show_env() { :; }
suite_make() { :; }
htool_serve() { :; }
eval "real_$(declare -f parts_run)"
parts_run() { real_parts_run "$1" stub_part "$1"; }
stub_part() {
    local action=DO_$1
    say "running $1"
    test_left "$1" 2 0 0
    eval "${!action:-}"
}
STUBS
write_file("$tree/source", '>', "one\n");
in_tree('git init -q 2>/dev/null');
commit();

my $all = listed('-');
my $checks = 2 * grep { $_ ne 'lint' } split ' ', $all;
my $first = full('', DO_chaos => 'test_left chaos 0 1 0');
is($first->{ran}, $all, 'the first run runs each listed part once');
is($first->{sum}, "$checks passed, 1 failed", 'it counts the failure');
isnt($first->{status}, 0, 'and fails');
is(listed('-'), 'chaos', '--list shows which part has yet to pass');

my $run = full('');
is($run->{ran}, 'chaos', 'the next run runs only the part that failed');
is($run->{seed}, $first->{seed}, 'with the same seed');
like($run->{text}, qr/^part sql: skipped/m, 'it says what it skips');
is_deeply([ @{$run}{qw(sum status)} ], [ "$checks passed, 0 failed", 0 ], 'and its sum has all parts');

$run = full('');
is_deeply([ @{$run}{qw(ran sum status)} ], [ '', "$checks passed, 0 failed", 0 ], 'once all have passed, none runs');
unlike($run->{text}, qr/starting servers/, 'and no server starts');

$run = full('--fresh lint');
is_deeply([ @{$run}{qw(ran sum status)} ], [ 'lint', '0 passed, 0 failed', 0 ],
	'--fresh runs a named part again, and no other');
unlike($run->{text}, qr/starting servers/, 'a part that needs no servers starts none');
like(full('lint nonsense')->{text}, qr/there is no part nonsense/, 'an unknown part is refused');

foreach my $case (
	[ 'fails a check', DO_sql => 'test_left sql 0 1 0' ],
	[ 'has a command that fails', DO_sql => 'false; true' ],
	[ 'reports no test', DO_sql => ': >"$TESTS_TIMES"' ],
	[ 'loses a test', DO_sql => 'test_run() { exit 1; }; test_is_skipped() { false; }; tests_queue 1 lost' ],
	[ 'is killed', DO_sql => 'kill -KILL $BASHPID' ],
	[ 'is interrupted with the whole run', DO_sql => 'kill -TERM $$; sleep 30' ],
	[ 'cannot be set up', DO_servers => 'false; true' ])
{
	my ($what, %variables) = @{$case};
	isnt(full('--fresh sql', %variables)->{status}, 0, "a part that $what fails");
	is(full('sql')->{ran}, 'sql', 'and is not remembered');
}

foreach my $case (
	[ 'release of PostgreSQL', RELEASE => '15.2' ],
	[ 'release of HBase', HTABLE_HBASE_VERSION => '2.5.12-hadoop3' ],
	[ 'security setting', HTABLE_SECURE => 1 ],
	[ 'setting of the tests', HTABLE_TEST_ROUNDS => 1 ],
	[ 'seed', HTABLE_TEST_SEED => $first->{seed} + 1 ])
{
	my ($what, %variables) = @{$case};
	is(full('sql', %variables)->{ran}, 'sql', "a result does not hold for another $what");
}
is(full('sql', HTABLE_PG_PORT => 1)->{ran}, '', 'it holds for another port, and those runs have not removed it');

foreach my $case (
	[ 'a changed file', 'echo two >source' ],
	[ 'another change of the same file', 'echo six >source' ],
	[ 'a new file', 'echo one >new' ],
	[ 'a change of a file that git does not track', 'echo two >new' ],
	[ 'a changed mode', 'chmod +x source' ],
	[ 'a removed file', 'rm source' ])
{
	in_tree($case->[1]);
	is(full('sql')->{ran}, 'sql', "a result does not hold after $case->[0]");
}
in_tree('rm new && git checkout -q source && touch source.o');
is(full('sql')->{ran}, '', 'it holds again when the content is back, whatever was built');

commit();
$run = full('sql', DO_sql => 'echo two >"$ROOT/source"; echo one >"$ROOT/source"');
is($run->{ran}, 'sql', 'it does not hold for another commit');
my $again = full('sql');
is($again->{ran}, 'sql', 'a part during which a file was edited is not remembered, even if the edit was undone');

full('--fresh sql', DO_sql => 'echo "PANIC:  lost" >"$HTABLE_SERVER_LOGS/crashed.log"');
is(full('sql')->{ran}, 'sql', 'nor is one during which a server has crashed');

$run = full('--fresh');
is($run->{ran}, $all, '--fresh runs all parts');
isnt($run->{seed}, $again->{seed}, 'from a new seed');
is(full('--secure')->{ran}, listed('passed', '--secure'), 'the secured sandbox runs and remembers its own parts');
is(listed('-', '--secure'), '', 'and these are all that it lists');

in_tree('rm -rf .git');
is(join(' ', map { full('sql')->{ran} } 1, 2), 'sql sql', 'outside a checkout nothing is remembered');

done_testing();
