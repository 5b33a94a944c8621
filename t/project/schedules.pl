# schedules.pl - every test has a unique name and an entry in t/schedule or sql/schedule, and SQL tests that run side by
# side share nothing.
use strict;
use warnings;

use FindBin;
use Test::More;

my $root = "$FindBin::RealBin/../..";

sub lines_of
{
	my ($name) = @_;
	open(my $in, '<', "$root/$name") // die "$name: $!";
	my @lines = readline $in;
	chomp @lines;
	return @lines;
}

# Returns the sorted names of the files that match $pattern, without their directory and $ending.
sub names_of
{
	my ($pattern, $ending) = @_;
	my @names = sort map { m{([^/]+)\Q$ending\E$} } glob "$root/$pattern";
	return @names;
}

# Returns the names of the tables, schemas, servers, roles and extensions of an SQL test that other tests also see.
sub shared_names
{
	my ($test) = @_;
	my $text = join "\n", lines_of("sql/$test.sql");
	my %names = map { $_ => 1 } $text =~ /\b(regress_\w+)/g,
		map { lc } $text =~ /\bCREATE\s+((?:SCHEMA|SERVER|ROLE|EXTENSION)\s+\w+)/gi;
	delete $names{regress_no_such_table};
	return keys %names;
}

is(join(' ', map { s{.*/}{}r } glob "$root/t/*.p[lym]"), '', 'no script lies directly in t/');

# The scripts of t/full and t/secure have their directory in their names, and no schedule.
my @files = grep { !m{^t/(?:full|secure|lib)/} } map { substr $_, length "$root/" }
	glob "$root/t/*/*.p[ly] $root/t/*/*/*.pl";
my %files_of = (lint => ['tools/lint']);
push @{ $files_of{ s{.*/|[.]\w+$}{}gr } }, $_ foreach @files;
is(join("\n", map { "@{$_}" } grep { @{$_} > 1 } @files_of{ sort keys %files_of }), '',
	'no two scripts have the same name');

my @scripts = map { /^([a-z]\w*)/ } lines_of('t/schedule');
is(join(' ', sort @scripts), join(' ', sort map { m{([^/]+)[.]pl$} } @files), 'each script is in t/schedule, once');

open(my $list, '-|', "$root/tools/list-tests") // die "list-tests: $!";
my %quick_in = map { m{^(\S+)/\w+\tquick\t} ? ($1 => 1) : () } readline $list;
my %subjects = map { m{^t/(.+)/\w+[.]pl$} ? ($1 => 1) : () } @files;
is(join(' ', grep { !$quick_in{$_} } sort keys %subjects), '', 'the quick run has a script of each directory');

is(join(' ', map { /^\[(\w+)\] [1-9] / } lines_of('t/schedule')),
	'quick repository busy fakes waiting serial long analyzers test_tools alone alone_long',
	't/schedule has the groups that the sandbox runs');

my ($last_group) = join("\n", lines_of('t/schedule')) =~ /^\[alone\] (.*)/ms;
my %alone = map { $_ => 1 } $last_group =~ /^([a-z]\w*)/mg;
my @stopping = grep { join("\n", map { lines_of($_) } @{ $files_of{$_} // [] }) =~ /\bkill\W+STOP\b/ } @scripts;
is(join(' ', grep { !$alone{$_} } @stopping), '', 'scripts that stop HBase run alone');

my @groups = map { [ split ' ' ] } map { /^test:\s*(.*)/ } lines_of('sql/schedule');
is(join(' ', sort map { @{$_} } @groups), join(' ', names_of('sql/*.sql', '.sql')),
	'each SQL test is in sql/schedule, once');

my @clashes;
foreach my $group (@groups)
{
	my %user;
	foreach my $test (@{$group})
	{
		push @clashes, map { "$test and $user{$_}: $_" } grep { $user{$_} } my @names = shared_names($test);
		@user{@names} = ($test) x @names;
	}
}
is(join("\n", @clashes), '', 'SQL tests that run side by side share no table, schema, server or role');

done_testing();
