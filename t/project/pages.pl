# pages.pl - the manual has no merge conflicts, and its diagrams match their sources.
use strict;
use warnings;

use Digest::SHA qw(sha256_hex);
use File::Find;
use FindBin;
use Test::More;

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
is(join(q{ }, grep { text_of($_) =~ /^<{7} /m } @pages), q{}, 'no page has the markers of a merge conflict');

for my $source (glob 'docs/diagrams/*.dot')
{
	my ($rendered) = text_of($source =~ s/dot$/svg/r) =~ /<!-- ([0-9a-f]{64}) /;
	is($rendered, sha256_hex(text_of($source)), "tools/gen-diagrams has rendered the current $source");
}

done_testing();
