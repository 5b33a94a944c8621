# functions_listed.pl - the reference explains every function, view, parameter, column and EXPLAIN label.
#
# This checks the hand-written parts.  settings_listed.pl checks the generated ones, and manual.pl runs the examples.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Find qw(find);
use HTableNode;
use HTableUtils qw(text_of);
use Test::More;

# The calls of ExplainProperty... whose label is no literal: for each argument, a pattern that finds its labels.
my %INDIRECT_LABELS = (
	'labels[i]' => qr/\blabels\[\] = \{([^}]*)\}/,
	'list_nth(modify->insert->obstacles' => qr/\bapplies\(insert,\s*("[^"]*")/,
);

# Returns the names in the first column of the tables with that header.  A row without a meaning does not count.
sub explained
{
	my ($text, $header) = @_;
	my $rows = join '', $text =~ /^\| $header \|.*\n((?:\|.*\n)+)/mg;
	return map { /`([^`]+)`/g } $rows =~ /^\| ([^|]+) \|(?:.*\|)? [^|\s][^|]* \|$/mg;
}

sub same_names
{
	my ($listed, $defined, $what) = @_;
	my %listed = map { $_ => 1 } @$listed;
	my %defined = map { $_ => 1 } @$defined;
	return is(join(', ', (map { "$_ is missing" } grep { !$listed{$_} } sort keys %defined),
		map { "$_ does not exist" } grep { !$defined{$_} } sort keys %listed), '', "the page explains $what");
}

sub labels_in_code
{
	my $code = '';
	find(sub { $code .= text_of($_) if /\.[ch]$/ }, 'fdw');
	my @labels;
	for my $argument ($code =~ /\bExplainProperty\w+\(\s*("[^"]*"(?=,)|[^,]*)/g)
	{
		my $pattern = $INDIRECT_LABELS{$argument};
		my @found = $argument =~ /^"([^"]*)"$/ ? $1 : $pattern ? map { /"([^"]*)"/g } $code =~ /$pattern/g : ();
		fail("\%INDIRECT_LABELS finds the labels of the argument $argument") if !@found;
		push @labels, @found;
	}
	return @labels;
}

chdir "$FindBin::RealBin/../.." or die "chdir: $!\n";
my $page = text_of('docs/reference/functions.md');
my %entries = $page =~ /^### (htable_\w+)\n(.*?)(?=^##|\z)/msg;
my ($internal) = $page =~ /^## Internal functions\n(.*)/ms;
my %is_common = map { $_ => 1 } explained($page =~ s/^## .*//msr, 'parameter');

# Maps the name of each function and view to its parameters and columns.
my %objects;
my $pg = HTableNode->new('listed');
my $rows = $pg->db->selectall_arrayref(<<'SQL');
WITH members AS (SELECT classid, objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
                  WHERE deptype = 'e' AND extname = 'htable_fdw')
SELECT proname, CASE WHEN mode IN ('o', 't') THEN 'column' ELSE 'parameter' END, name,
       obj_description(oid, 'pg_proc') IS NOT NULL
  FROM pg_proc JOIN members ON (classid, objid) = ('pg_proc'::regclass, oid)
  LEFT JOIN unnest(proargnames, proargmodes) AS a (name, mode) ON true
UNION ALL
SELECT relname, 'column', attname, obj_description(oid, 'pg_class') IS NOT NULL
  FROM pg_class JOIN members ON (classid, objid) = ('pg_class'::regclass, oid) JOIN pg_attribute ON attrelid = oid
 WHERE relkind = 'v'
SQL
$pg->finish;
push @{ $objects{ $_->[0] }{ $_->[1] } }, $_->[2] // () for @$rows;

same_names([keys %entries, $internal =~ /`(\w+)\(\)`/g], [keys %objects], 'all functions and views');
my %uncommented = map { $_->[0] => 1 } grep { !$_->[3] } @$rows;
is(join(', ', sort keys %uncommented), '', 'each has a comment, which is its description');
for my $name (grep { $objects{$_} } sort keys %entries)
{
	my $entry = $entries{$name};
	my ($parameters, $columns) = map { $objects{$name}{$_} // [] } qw(parameter column);
	same_names([explained($entry, 'parameter'), grep { $is_common{$_} } @$parameters], $parameters,
		"the parameters of $name");
	same_names([explained($entry, 'column')], $columns, "the columns of $name");
	ok($entry =~ /^\*\*Other privileges:\*\* \S/m, "the page gives the privileges of $name");
	ok(scalar(grep { /\b$name\b/ } $entry =~ /^```sql\n(.*?)^```/msg), "the page has an example of $name");
}

same_names([explained(text_of('docs/reference/explain.md'), 'label')], [labels_in_code()], 'all EXPLAIN labels');

done_testing();
