# listed_differences.pl - a test of the previous release passes only if each of its differences is listed with a valid
# reason.
use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = "$FindBin::RealBin/../..";
my $work = tempdir(CLEANUP => 1);

sub write_file
{
	my ($name, $text) = @_;
	open(my $file, '>', "$work/$name") or die "$name: $!";
	print {$file} $text;
	close $file or die "$name: $!";
	return "$work/$name";
}

# Runs a command.  Returns its exit status and all that it prints.
sub run
{
	my @command = @_;
	open(my $out, '-|', 'sh', '-c', 'exec "$@" 2>&1', 'sh', @command) or die "sh: $!";
	my $text = do { local $/; readline $out };
	close $out;
	return ($? >> 8, $text);
}

# Runs tools/sandbox/differences with a list.  Returns "passes" or "fails", and its output on further lines.
sub verdict
{
	my ($list, @arguments) = @_;
	my ($status, $text) = run("$root/tools/sandbox/differences", write_file('list', $list), @arguments);
	return ($status ? 'fails' : 'passes') . "\n$text";
}

# Returns the verdict on a test script with this body, given the list of permitted differences.
sub script
{
	my ($body, $list) = @_;
	my ($status, $text) = run($^X, '-e', "use Test::More; $body; done_testing()");
	return verdict($list, 'script', 'one', write_file('output', $text), $status);
}

# Returns the verdict on an SQL test with this result, given the list of permitted differences.
sub sql
{
	my ($result, $list) = @_;
	return verdict($list, 'sql', 'one', write_file('expected', "a\nb\nc\nb\n"), write_file('result', $result));
}

sub entry { return join "\n", 'test: one', 'kind: text', 'why: It is reworded.', @_, '' }

# Returns the entries that tools/sandbox/differences proposes in its output for the list of permitted differences, with
# their kind and reason filled in.
sub drafts { return join('', $_[0] =~ /^# (.*\n)/mg) =~ s/^kind:$/kind: text/mgr =~ s/^why:$/why: So./mgr }

my ($passes, $fails) = (qr/\Apasses\n(?!.*^not ok)/ms, qr/\Afails\n.*^not ok/ms);

is(verdict(entry('setting: a.b=0'), 'options', $_->[0]), "passes\n$_->[1]", "a setting is for one test: $_->[0]")
	for [ 'one', ' -c a.b=0' ], [ 'two', '' ];

subtest 'SQL tests' => sub {
	my $listed = entry('line: 2', '-b', '+x');
	like(sql("a\nb\nc\nb\n", ''), $passes, 'an equal result passes');
	like(sql("a\nx\nc\nb\n", ''), $fails, 'an unlisted hunk fails');
	like(sql("a\nx \nc\nb\n", $listed), $passes, 'a listed one passes');
	like(sql("a\ny\nc\nb\n", $listed), $fails, '... but not with another result');
	like(sql("a\nb\nc\nx\n", $listed), $fails, '... nor in another place');
	like(sql("a\nx\nc\n", $listed), $fails, '... nor beside an unlisted one');
	like(sql("a\nx\nc\nb\n", $listed =~ s/one/two/r), $fails, '... nor in another test');
	like(sql("new\na\n\nc\n", drafts(sql("new\na\n\nc\n", ''))), $passes, 'the proposed entries fit');
	my $adds = entry('adds: New:') =~ s{one}{sql/}r;
	like(sql("a\n  New: 1\nb\nc\nNew: 2\nb\n", $adds), $passes, 'a line that all tests may add passes anywhere');
	like(sql("a\nNew: 1\nc\nb\n", $adds), $fails, '... but not in place of another');
	my $rewords = entry('rewords: b => new b') =~ s{one}{sql/}r;
	like(sql("a\nnew b\nc\n new b\n", $rewords), $passes, 'a text that all tests may reword passes anywhere');
	like(sql("a\nnew b\nx\nb\n", $rewords), $fails, '... but not with another change');
	like(verdict('', 'sql', 'one', "$work/expected", "$work/none"), qr/\Afails/, 'a missing result fails');
};

subtest scripts => sub {
	my $nested = 'subtest outer => sub { pass("a"); subtest inner => sub { is(1, 2, "b") } }';
	like(script('pass("a"); TODO: { local $TODO = "later"; fail("b") }', ''), $passes,
		'a script without failures passes');
	like(script('fail("a")', ''), $fails, 'an unlisted check fails');
	like(script('fail("a")', entry('check: a')), $passes, 'a listed one passes');
	like(script('fail("ab")', entry('check: a')), $fails, 'an entry names the whole description');
	like(script('pass("a"); fail("a")', entry('check: a')), $fails, '... and one occurrence of it');
	like(script('pass("a"); fail("a")', entry('check: a [2]')), $passes, '... which may be a later one');
	like(script('fail("in 1.5 ms")', entry('check: in <n> ms')), $passes, 'a number may vary');
	like(script('fail("in 1 ms"); fail("in 2 ms")', entry('check: in <n> ms')), $fails, '... for one check');
	like(script($nested, entry('check: outer > inner > b', "shows: got: '1'")), $passes,
		'a check of a subtest can be listed');
	like(script($nested, entry('check: outer > inner > b', "shows: got: '3'")), $fails,
		'... with the way in which it fails');
	like(script($nested, entry('check: outer')), $fails, 'a whole subtest cannot');
	like(script('subtest s => sub { plan tests => 2; fail("a") }', entry('check: s > a')), $fails,
		'a subtest must meet its plan');
	like(script("$nested; fail()", drafts(script("$nested; fail()", ''))), $passes, 'the proposed entries fit');
};

subtest 'early ends' => sub {
	my @death = ('dies_after: a', 'shows: refused', 'lost: The checks of b.');
	like(script('pass("a"); die "refused"', ''), $fails, 'a script that dies fails');
	like(script('pass("a"); exit 0', ''), $fails, '... or exits');
	like(script('pass("a"); done_testing(); die', ''), $fails, '... also after its plan');
	like(script('fail("a"); die "refused"', entry('check: a')), $fails, '... also after a listed check');
	like(script('subtest s => sub { fail("a"); die "refused" }', entry('check: s > a')), $fails,
		'... also in a subtest');
	like(script('pass("a"); die "refused"', entry(@death)), qr/$passes.*^# LOST The checks of b/ms,
		'a listed end passes, and tells the loss');
	like(script('pass("a"); die "crashed"', entry(@death)), $fails, '... but not for another cause');
	like(script('pass("z"); die "refused"', entry(@death)), $fails, '... nor in another place');
	like(script('pass("a"); die "refused"', entry(@death[ 0, 1 ])), qr/\Afails.*needs "shows" and "lost"/s,
		'... nor without the loss');
};

subtest 'the list' => sub {
	my $entry = entry('check: a');
	like(script('pass("a")', $entry), qr/$passes.*^# UNUSED .*list:4: check: a$/ms,
		'a difference that has gone is reported');
	unlike(script('pass("a")', "${entry}timing: yes\n"), qr/UNUSED/, '... unless it depends on timing');
	like(verdict($entry =~ s/text/$_/r, 'validate', 'one'), $passes, "$_ is a kind")
		for qw(corrected accepted reordered cheaper text);
	like(script('fail("a")', $entry =~ s/text/incompatible/r), qr/\Afails.*list:1: the kind must be/s,
		'an unknown kind fails');
	like(verdict($entry =~ s/^why.*//mr, 'validate', 'one'), qr/\Afails.*needs "why"/s, 'a missing reason fails');
	like(verdict("${entry}chek: b\n", 'validate', 'one'), qr/\Afails.*list:5: /s, 'an unknown field fails');
	like(verdict($entry, 'validate', 'two'), qr/\Afails.*has no test one/s, 'an unknown test fails');
};

for my $list (glob "'$root/t/previous/'*[0-9].txt")
{
	my ($status, $text) = run("$root/tools/sandbox/differences", $list, 'script', 'none',
		write_file('output', "1..0\n"), 0);
	is($status, 0, ($list =~ s{.*/}{}r) . ' is well formed') or diag $text;
}

done_testing();
