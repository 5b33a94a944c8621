# pages.pl - each link to a page of the manual leads to an existing file and heading, from other pages and from hints,
# comments and package files.  The pages have no merge conflicts, and the diagrams match their sources.
use strict;
use warnings;

use Cwd qw(abs_path);
use Digest::SHA qw(sha256_hex);
use File::Basename qw(dirname);
use File::Find qw(find);
use FindBin;
use Test::More;

sub text_of
{
	my ($path) = @_;
	open my $file, '<', $path or die "$path: $!\n";
	local $/;
	return scalar readline $file;
}

# Returns the lines of a page, with those of code blocks emptied.
sub lines_of
{
	my ($path) = @_;
	my ($code, @lines);
	for my $line (split /^/, text_of($path))
	{
		my $fence = $line =~ /^\s*(?:```|~~~)/;
		$code = !$code if $fence;
		push @lines, $code || $fence ? '' : $line;
	}
	return @lines;
}

# Returns a heading's anchor as GitHub makes it: lower case, no punctuation, hyphens for spaces.
sub anchor_of
{
	my ($heading) = @_;
	$heading =~ s/\[([^\]]*)\]\([^)]*\)/$1/g;
	$heading = lc $heading;
	$heading =~ s/[^\w\s-]//g;
	$heading =~ s/\s/-/g;
	return $heading;
}

my %anchors;

sub has_anchor
{
	my ($path, $anchor) = @_;
	$anchors{$path} //= do {
		my (%here, %times);
		for my $line (lines_of($path))
		{
			$here{$1} = 1 while $line =~ /<a (?:id|name)="([^"]+)"/g;
			next if $line !~ /^#+\s+(.*?)\s*#*\s*$/;
			my $name = anchor_of($1);
			my $times = $times{$name}++;
			$here{ $times ? "$name-$times" : $name } = 1;
		}
		\%here;
	};
	return $anchors{$path}{$anchor};
}

# Returns why a link on the page is broken, or nothing if it works.
sub fault_of
{
	my ($page, $link) = @_;
	return if $link =~ /^[a-z]+:/;
	my ($file, $anchor) = split /#/, $link, 2;
	my $path = length $file ? dirname($page) . "/$file" : $page;
	return 'no such file' if !-e $path;
	return 'no such heading' if defined $anchor && $path =~ /\.md$/ && !has_anchor(abs_path($path), $anchor);
	return;
}

# Returns the broken links of a page.
sub faults_of
{
	my ($page) = @_;
	my ($number, @faults) = (0);
	for my $line (lines_of($page))
	{
		$number++;
		$line =~ s/`[^`]*`//g;
		while ($line =~ /\]\(\s*<?([^)\s>]+)|^\[[^\]]+\]:\s*(\S+)/g)
		{
			my $link = $1 // $2;
			my $why = fault_of($page, $link);
			push @faults, "$page:$number: $link: $why" if $why;
		}
	}
	return @faults;
}

# Returns the broken references of any text file: paths from the root, with an anchor or a quoted heading.
sub faults_of_source
{
	my ($path) = @_;
	my ($text, @faults) = text_of($path);
	while ($text =~ m{\b(docs/[\w/-]+\.md)(?:#([\w-]+)|, "([\w ]+)"\))?}g)
	{
		my ($file, $heading) = ($1, $2 // $3);
		my $why = fault_of('README.md', defined $heading ? "$file#" . anchor_of($heading) : $file);
		push @faults, "$path: $file: $why" if $why;
	}
	return @faults;
}

chdir "$FindBin::RealBin/../.." or die "chdir: $!";
my @pages = glob('*.md */*.md */*/*.md');
my @faults = map { faults_of($_) } @pages;
is(join("\n", @faults), '', 'each link of ' . @pages . ' pages leads to what is there');

# A released script cannot be corrected.
my %is_frozen = map { $_ => 1 } text_of('extension/frozen.sha256') =~ m{([^/\s]+)$}mg;
my @sources = qw(META.json Makefile htable_fdw.control sandbox);
find(sub {
	$File::Find::prune = 1 if $_ eq 'node_modules';
	push @sources, $File::Find::name if -f && !/\.(?:md|d)$/ && !$is_frozen{$_} && -T;
}, grep { -d } qw(.ci .github bench debian docker examples expected extension fdw regionclient sql t tools));
is(join("\n", map { faults_of_source($_) } @sources), '', 'so does each reference in ' . @sources . ' other files');

is(join(q{ }, grep { text_of($_) =~ /^<{7} /m } @pages), q{}, 'no page has the markers of a merge conflict');

my $cause = qr/default|option|fault|program/i;
my @unexplained = grep { /^- / && !/^- \*$cause(?: (?:and|or) $cause)?:\* / } lines_of('docs/limits.md');
is(join('', @unexplained), '', 'each limit says whether it needs an option, a fault or another program');

# manual.pl compares the results with those of the statements.
for my $guide (glob 'docs/guide/*.md')
{
	my $opening = join '', grep { defined } (split /^/, text_of($guide))[ 0 .. 39 ];
	like($opening, qr/^```sql\n(?:(?!```).*\n)+```\n\n```text\n(?:(?!```).*\n)+```$/m,
		"$guide shows a statement and its result in its first 40 lines");
}

for my $source (glob 'docs/diagrams/*.dot')
{
	my ($rendered) = text_of($source =~ s/dot$/svg/r) =~ /<!-- ([0-9a-f]{64}) /;
	is($rendered, sha256_hex(text_of($source)), "tools/gen-diagrams has rendered the current $source");
}

# Users search for these terms, and a search begins with the README.
for my $term ('change data capture', 'secondary index', 'time travel', 'latency', 'privilege', 'pagination',
	'predicate', 'monitoring', 'troubleshooting')
{
	my ($line) = grep { /\Q$term/i } lines_of('README.md');
	my ($anchor) = ($line // '') =~ /\[[^\]]*\Q$term\E[^\]]*\]\([^)#]*#([^)]*)\)/i;
	like($anchor, qr/\Q${\ anchor_of($term)}/,
		"the README's first mention of \"$term\" links to a section with it in its heading");
}

done_testing();
