# links.pl - each link within the documentation leads to a file that is there, and to a
# heading or an anchor in it.  A link that leads nowhere is named with its file and line.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(dirname);
use FindBin;
use Test::More;

# Returns the lines of a page, with those of code blocks emptied.
sub lines_of
{
	my ($path) = @_;
	open(my $in, '<', $path) // die "$path: $!";
	my ($code, @lines);
	while (defined(my $line = readline $in))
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

chdir "$FindBin::RealBin/../.." or die "chdir: $!";
my @pages = glob('*.md */*.md */*/*.md');
my @faults = map { faults_of($_) } @pages;
is(join("\n", @faults), '', 'each link of ' . @pages . ' pages leads to what is there');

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
