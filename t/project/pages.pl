# pages.pl - the manual stays short, and its diagrams match their sources.
use strict;
use warnings;

use Digest::SHA qw(sha256_hex);
use File::Find;
use FindBin;
use Test::More;

# A longer manual is no longer read, so new text must replace old.  Words are counted as by wc -w.
my $MAX_WORDS = 46_000;

sub text_of
{
	my ($path) = @_;
	open my $file, '<', $path or die "$path: $!\n";
	local $/;
	return scalar readline $file;
}

chdir "$FindBin::RealBin/../.." or die "chdir: $!\n";
my @pages = ('README.md');
find(sub { push @pages, $File::Find::name if /\.md$/ }, 'docs');
my $words = map { text_of($_) =~ /\S+/ag } @pages;
cmp_ok($words, '<=', $MAX_WORDS, "the README and docs/ have at most $MAX_WORDS words");
is(join(q{ }, grep { text_of($_) =~ /^<{7} /m } @pages), q{}, 'no page has the markers of a merge conflict');

for my $source (glob 'docs/diagrams/*.dot')
{
	my ($rendered) = text_of($source =~ s/dot$/svg/r) =~ /<!-- ([0-9a-f]{64}) /;
	is($rendered, sha256_hex(text_of($source)), "tools/gen-diagrams has rendered the current $source");
}

done_testing();
