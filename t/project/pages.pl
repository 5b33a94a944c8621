# pages.pl - the manual stays short, and its diagrams match their sources.
use strict;
use warnings;

use Digest::SHA qw(sha256_hex);
use File::Find;
use FindBin;
use Test::More;

# Longer guides are no longer read, so details belong in the reference pages, in which readers look things up.
# Words are counted as by wc -w.
my $MAX_WORDS = 34_000;
my $REFERENCE = qr{/(?:options|functions|problems|architecture|CONTRIBUTING)\.md$};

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
my $words = map { text_of($_) =~ /\S+/ag } grep { !/$REFERENCE/ } @pages;
cmp_ok($words, '<=', $MAX_WORDS, "the README and the guides have at most $MAX_WORDS words");
is(join(q{ }, grep { text_of($_) =~ /^<{7} /m } @pages), q{}, 'no page has the markers of a merge conflict');

for my $source (glob 'docs/diagrams/*.dot')
{
	my ($rendered) = text_of($source =~ s/dot$/svg/r) =~ /<!-- ([0-9a-f]{64}) /;
	is($rendered, sha256_hex(text_of($source)), "tools/gen-diagrams has rendered the current $source");
}

done_testing();
